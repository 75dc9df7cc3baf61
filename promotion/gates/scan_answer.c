#include "promotion/gates/scan_answer.h"

#include "base/controls.h"
#include "base/json.h"
#include "base/text/letters.h"
#include "base/text/package_url.h"
#include "promotion/gates/scan_judgement.h"
#include "promotion/gates/vex_claims.h"
#include "promotion/record/scan_exceptions.h"
#include "promotion/reports/scan_match.h"

#include <stdio.h>
#include <string.h>

/* After this many comparisons, nothing more is exempt. 20,000 findings stay below it even if each
 * has to be compared with 1,000 statements. */
constexpr size_t STEPS_MAX = 50000000;
constexpr size_t NAMED_MAX = 32;  /* The findings of a tally that may be named. */
constexpr size_t NAME_SIZE = 160; /* For one of them. */

struct judging {
    const struct scan_report *report;
    struct scan_limits limits;
    const json_t *denied, *ignored, *accepted; /* Borrowed from the question. */
    struct vex_claims vex;
    size_t n_steps; /* Besides those in vex. */
    struct judgement out;
};

/* --- names ------------------------------------------------------------------------------------ */

static bool read_url(const struct scan_package *package, struct package_url *out)
{
    return package_url_read_normal(scan_texts_or_unknown(package->purls).first, out);
}

/* What else in the report could be mistaken for a finding. */
struct lookalikes {
    bool has_id;       /* The package has another finding with its ID, but with another CVE. */
    bool has_version;  /* Another version of the package has findings. */
    bool has_namesake; /* So has another package with its name. */
};

static struct lookalikes find_lookalikes(const struct scan_report *report,
                                         const struct scan_finding *finding)
{
    const struct scan_package *package = finding->package;
    struct package_url own, url;
    bool has_url = read_url(package, &own);
    struct lookalikes found = {};

    for (size_t i = 0; i < report->n_findings; i++) {
        const struct scan_finding *other = &report->findings[i];

        if (other->package == package) {
            found.has_id |= other != finding && strcmp(other->ids.first, finding->ids.first) == 0;
        } else if (!found.has_namesake && strcmp(other->package->name, package->name) == 0) {
            found.has_version = true;
            found.has_namesake = has_url && (!read_url(other->package, &url) ||
                                             strcmp(url.type, own.type) != 0 ||
                                             strcmp(url.name, own.name) != 0);
        }
    }
    return found;
}

/* "CVE-1 openssl", or if needed "CVE-1 openssl@3.0.1" or "CVE-1 pkg:npm/openssl@3.0.1". */
static void write_name(const struct scan_report *report, const struct scan_finding *finding,
                       char out[NAME_SIZE])
{
    const struct scan_package *package = finding->package;
    struct lookalikes lookalikes = find_lookalikes(report, finding);
    const char *id = lookalikes.has_id ? scan_finding_name(finding) : finding->ids.first;
    bool shows_version = lookalikes.has_version && package->version[0] != '\0';
    char text[2 * NAME_SIZE], purl[PACKAGE_URL_TEXT_MAX];
    struct package_url url;
    int size;

    if (lookalikes.has_namesake && read_url(package, &url)) {
        package_url_write(&url, purl);
        size = snprintf(text, sizeof text, "%s %s", id, purl);
    } else if (package->name[0] == '\0') {
        size = snprintf(text, sizeof text, "%s", id);
    } else {
        size = snprintf(text, sizeof text, "%s %s%s%s", id, package->name, shows_version ? "@" : "",
                        shows_version ? package->version : "");
    }
    letters_copy(out, NAME_SIZE, text, strlen(text));
    if ((size_t)size >= NAME_SIZE) {
        letters_mark_cut(out, strlen(out) + 1);
    }
    controls_hide(out);
}

/* --- one finding ------------------------------------------------------------------------------ */

/* The first text of the list that is one of the IDs, borrowed; NULL: none. */
static json_t *find_id(const json_t *list, struct scan_texts ids)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        json_t *id = json_array_get(list, i);

        if (scan_finding_has_id(&(struct scan_finding){.ids = ids}, json_string_value(id))) {
            return id;
        }
    }
    return NULL;
}

/* A finding in one of its modules. */
struct place {
    struct judging *judging;
    const char *module;
    bool asks_vex;
    json_t *used; /* For all places, by kind and name: {"kind", "name", "more"}. */
};

/* Takes over more. */
static enum scan_verdict exempt_by(struct place *place, const char *kind, json_t *name,
                                   json_t *more)
{
    json_t *key = json_sprintf("%s %s", kind, json_string_value(name));

    json_object_set_new(place->used, json_string_value(key),
                        json_pack("{s:s, s:O, s:o}", "kind", kind, "name", name, "more", more));
    json_decref(key);
    return VERDICT_EXEMPT;
}

static enum scan_verdict ask_statements(void *data, struct scan_texts ids,
                                        const struct scan_package *package)
{
    struct place *place = data;
    struct judging *judging = place->judging;
    enum scan_verdict verdict = VERDICT_SILENT;
    json_t *name = find_id(judging->ignored, ids), *origin = NULL;

    if (++judging->n_steps + judging->vex.n_steps > STEPS_MAX) {
        return VERDICT_AFFECTED;
    }
    if (name != NULL) {
        return exempt_by(place, "ignore", name, json_pack("{s:O}", "cve", name));
    }
    if (place->asks_vex) {
        verdict = vex_claims_ask(&judging->vex, ids, package, place->module, &origin);
    }
    if (verdict == VERDICT_EXEMPT) {
        return exempt_by(place, "vex", json_object_get(origin, "document"), json_incref(origin));
    }
    name = scan_exceptions_find(judging->accepted, ids, package);
    return name != NULL ? exempt_by(place, "exception", name, json_pack("{s:O}", "name", name))
                        : verdict;
}

static bool is_exempt_everywhere(const struct scan_finding *finding, struct place *place)
{
    /* Only OpenVEX tells modules apart. */
    struct scan_texts modules = place->asks_vex ? scan_texts_or_unknown(finding->package->modules)
                                                : scan_texts_of("");

    SCAN_TEXT_FOR_EACH (module, modules) {
        place->module = module;
        if (!scan_finding_is_exempt(finding, ask_statements, place)) {
            return false;
        }
    }
    return true;
}

/* If it is exempt, the statements that say so are noted as used. */
static bool try_to_exempt(struct judging *judging, const struct scan_finding *finding,
                          bool asks_vex)
{
    struct place place = {.judging = judging, .asks_vex = asks_vex, .used = json_object()};
    bool is_exempt = is_exempt_everywhere(finding, &place);
    const char *key;
    json_t *used;

    if (!is_exempt) {
        json_object_clear(place.used);
    }
    json_object_foreach(place.used, key, used)
    {
        judgement_note(&judging->out, json_member_string(used, "kind"), finding->ids.first,
                       finding->severity, json_member_string(used, "name"),
                       json_object_get(used, "more"));
    }
    json_decref(place.used);
    return is_exempt;
}

/* OpenVEX against an advisory does not keep people from accepting each of its CVEs. */
static bool is_exempt(struct judging *judging, const struct scan_finding *finding)
{
    return (vex_claims_mention(&judging->vex, finding->ids) &&
            try_to_exempt(judging, finding, true)) ||
           try_to_exempt(judging, finding, false);
}

/* --- the report ------------------------------------------------------------------------------- */

/* The findings of one severity and kind that are not exempt. */
struct counted {
    size_t n;
    const struct scan_finding *first[NAMED_MAX];
};

static void count(struct counted *counted, const struct scan_finding *finding)
{
    if (counted->n < NAMED_MAX) {
        counted->first[counted->n] = finding;
    }
    counted->n++;
}

static void check_limit(struct judging *judging, size_t kind, size_t severity,
                        const struct counted *counted)
{
    struct tally tally = {.n = counted->n};
    char name[NAME_SIZE];

    /* Each name takes a pass over the report. */
    if (judging->out.objection != NO_OBJECTION ||
        !scan_limit_is_exceeded(&judging->limits, kind, severity, counted->n)) {
        return;
    }
    for (size_t i = 0; i < counted->n && i < NAMED_MAX; i++) {
        write_name(judging->report, counted->first[i], name);
        tally_name(&tally, name);
    }
    judgement_check_limit(&judging->out, &judging->limits, kind, severity, &tally);
}

static void check_severity(struct judging *judging, size_t severity)
{
    struct counted counted[FIX_KINDS] = {};
    char name[NAME_SIZE];

    for (size_t i = 0; i < judging->report->n_findings; i++) {
        const struct scan_finding *finding = &judging->report->findings[i];

        if (finding->severity != severity) {
            continue;
        }
        if (judging->out.objection == NO_OBJECTION &&
            find_id(judging->denied, finding->ids) != NULL) {
            write_name(judging->report, finding, name);
            (void)judgement_object(&judging->out, DENIED, name);
        }
        if (!is_exempt(judging, finding)) {
            count(&counted[finding->is_fixable ? FIXABLE : UNFIXABLE], finding);
            count(&counted[ANY_FIX], finding);
        }
    }
    for (size_t kind = 0; kind < FIX_KINDS; kind++) {
        check_limit(judging, kind, severity, &counted[kind]);
    }
}

void scan_answer(const json_t *question, const struct scan_report *report, struct buffer *out)
{
    const json_t *limits = json_object_get(question, "limits");
    struct judging judging = {.report = report,
                              .denied = json_object_get(question, "denied"),
                              .ignored = json_object_get(question, "ignored"),
                              .accepted = json_object_get(question, "accepted"),
                              .out.used = json_object()};

    for (size_t i = 0; i < (size_t)FIX_KINDS * SEVERITIES; i++) {
        judging.limits.max[i / SEVERITIES][i % SEVERITIES] =
            json_integer_value(json_array_get(limits, i));
    }
    vex_claims_open(json_object_get(question, "vex"), report, &judging.vex);
    for (size_t i = 0; i < SEVERITIES && judging.out.objection == NO_OBJECTION; i++) {
        check_severity(&judging, i);
    }
    judgement_pack(&judging.out, out);
    vex_claims_close(&judging.vex);
    json_decref(judging.out.used);
}
