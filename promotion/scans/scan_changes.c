#include "promotion/scans/scan_changes.h"

#include "base/bytes.h"
#include "base/json.h"
#include "base/text/letters.h"
#include "promotion/reports/scan_match.h"
#include "promotion/reports/scan_report.h"
#include "promotion/reports/severity.h"

constexpr size_t TEXT_MAX = 300;            /* Bytes of each text in a change. */
constexpr size_t LIST_MAX = 64;             /* The most aliases or paths of a change. */
constexpr size_t LIST_SIZE_MAX = 16 * 1024; /* The most bytes of either list, as text. */
/* Results that were stored below LEVEL_12 may have cut names and versions of these sizes. */
constexpr size_t CUT_NAME_MIN = 87;
constexpr size_t CUT_VERSION_MIN = 34;

/* What the result before has said of a finding. */
struct rating {
    size_t severity; /* SEVERITIES: it did not have the finding. */
    bool is_fixable;
};

/* How much that result tells of a finding's package. Without a version, the finding counts as known
 * for all versions, and without a name for all packages. */
enum detail { NO_NAME, NO_VERSION, WHOLE, DETAILS };

struct comparison {
    json_t *known[DETAILS]; /* Sets of findings, with 2 * severity + is_fixable as values. */
    bool is_only_counted[SEVERITIES]; /* The result before did not name all of this severity. */
    json_t *told;                     /* The names of the vulnerabilities so far, as keys. */
    json_t *changes;
    size_t size; /* The bytes of the changes as text. */
    size_t n_unnamed[SEVERITIES];
};

/* --- what was known --------------------------------------------------------------------------- */

static enum detail detail_of(const struct scan_package *package)
{
    if (package->purls.first != package->purls.end) {
        return WHOLE;
    }
    if (package->name[0] == '\0' || strlen(package->name) >= CUT_NAME_MIN) {
        return NO_NAME;
    }
    return package->version[0] == '\0' || strlen(package->version) >= CUT_VERSION_MIN ? NO_VERSION
                                                                                      : WHOLE;
}

/* The finding as a set of this detail has it, under only one of its IDs. */
static struct scan_finding reduced(const struct scan_finding *finding, const char *id,
                                   enum detail detail)
{
    static const struct scan_package any = {.name = "", .version = ""};

    return (struct scan_finding){.ids = scan_texts_of(id),
                                 .package = detail == NO_NAME ? &any : finding->package};
}

static enum scan_likeness likeness_of(enum detail detail)
{
    return detail == WHOLE ? SAME_VERSION : SAME_PACKAGE;
}

/* The rating so far, together with the one that the set of this detail has for the finding. */
static struct rating add_known(struct rating rating, const struct comparison *comparison,
                               const struct scan_finding *finding, enum detail detail)
{
    const json_t *set = comparison->known[detail];
    const json_t *value =
        json_object_size(set) > 0 ? scan_set_find(set, finding, likeness_of(detail)) : NULL;
    size_t known = value != NULL ? (size_t)json_integer_value(value) : (size_t)2 * SEVERITIES;

    return (struct rating){known / 2 < rating.severity ? known / 2 : rating.severity,
                           rating.is_fixable || known % 2 == 1};
}

/* It is known by each of its IDs, since its name changes when a database adds a CVE to it. */
static void note_known(struct comparison *comparison, const struct scan_finding *finding)
{
    enum detail detail = detail_of(finding->package);

    SCAN_TEXT_FOR_EACH (id, finding->ids) {
        struct scan_finding key = reduced(finding, id, detail);
        struct rating sum = add_known((struct rating){finding->severity, finding->is_fixable},
                                      comparison, &key, detail);

        scan_set_put(comparison->known[detail], &key, likeness_of(detail),
                     json_integer(2 * (json_int_t)sum.severity + sum.is_fixable));
    }
}

static void note_before(struct comparison *comparison, const json_t *summary,
                        const struct scan_report *before)
{
    size_t n_named[SEVERITIES] = {};

    for (size_t i = 0; i < before->n_findings; i++) {
        note_known(comparison, &before->findings[i]);
        n_named[before->findings[i].severity]++;
    }
    for (size_t i = 0; before->is_partial && i < SEVERITIES; i++) {
        comparison->is_only_counted[i] = scan_summary_total(summary, i) > n_named[i];
    }
}

static struct rating rating_before(const struct comparison *comparison,
                                   const struct scan_finding *finding)
{
    const char *const ids[] = {scan_finding_name(finding), finding->ids.first};
    struct rating rating = {SEVERITIES, false};

    for (size_t i = 0; i < (ids[0] == ids[1] ? 1 : 2); i++) {
        for (enum detail detail = 0; detail < DETAILS; detail++) {
            struct scan_finding key = reduced(finding, ids[i], detail);

            rating = add_known(rating, comparison, &key, detail);
        }
    }
    return rating;
}

/* --- what has changed ------------------------------------------------------------------------- */

/* NULL: none. */
static const char *change_of(const struct comparison *comparison, struct rating old,
                             const struct scan_finding *finding)
{
    if (old.severity == SEVERITIES) {
        return comparison->is_only_counted[finding->severity] ? NULL : "new";
    }
    if (finding->severity < old.severity) {
        return "more_severe";
    }
    return finding->is_fixable && !old.is_fixable ? "fixable" : NULL;
}

static json_t *start_of(struct bytes text)
{
    return json_of_text_or_null(letters_start(text, TEXT_MAX));
}

/* All texts but one. NULL: there are none, or too many. */
static json_t *list_of(struct scan_texts texts, const char *but)
{
    json_t *list = json_array();

    SCAN_TEXT_FOR_EACH (text, texts) {
        if (strcmp(text, but) != 0 && json_array_size(list) <= LIST_MAX) {
            json_array_append_new(list, json_string(text));
        }
    }
    if (json_array_size(list) == 0 || json_array_size(list) > LIST_MAX ||
        json_dumpb(list, NULL, 0, JSON_COMPACT) > LIST_SIZE_MAX) {
        json_decref(list);
        return NULL;
    }
    return list;
}

static json_t *change_json(const struct scan_finding *finding, const char *change,
                           struct rating old)
{
    const struct scan_package *package = finding->package;
    const char *name = scan_finding_name(finding), *purl = package->purls.first;
    bool has_purl = purl != package->purls.end && strlen(purl) <= TEXT_MAX;
    json_t *fixed = scan_texts_joined(finding->fixed);
    json_t *row =
        json_pack("{s:o, s:o*, s:o, s:o, s:s*, s:o*, s:s, s:b, s:o, s:s, s:s*}", "vulnerability",
                  start_of(bytes_of_string(name)), "aliases", list_of(finding->ids, name),
                  "package", start_of(bytes_of_string(package->name)), "version",
                  start_of(bytes_of_string(package->version)), "purl", has_purl ? purl : NULL,
                  "paths", list_of(package->paths, ""), "severity",
                  severity_names[finding->severity], "is_fixable", (int)finding->is_fixable,
                  "fixed_in", start_of(json_bytes(fixed)), "change", change, "previous_severity",
                  strcmp(change, "more_severe") == 0 ? severity_names[old.severity] : NULL);

    json_decref(fixed);
    return row;
}

static void note_now(struct comparison *comparison, const struct scan_finding *finding)
{
    const char *name = scan_finding_name(finding), *change;
    struct rating old;
    json_t *row;

    if (json_object_get(comparison->told, name) != NULL) {
        return;
    }
    old = rating_before(comparison, finding);
    change = change_of(comparison, old, finding);
    if (change == NULL) {
        return;
    }
    json_object_set_new(comparison->told, name, json_null());
    /* One change takes less than a quarter of the limit. */
    if (json_array_size(comparison->changes) == SCAN_CHANGES_NAMED_MAX ||
        comparison->size > SCAN_CHANGES_MAX / 4 * 3) {
        comparison->n_unnamed[finding->severity]++;
        return;
    }
    row = change_json(finding, change, old);
    comparison->size += json_dumpb(row, NULL, 0, JSON_COMPACT) + 1;
    json_array_append_new(comparison->changes, row);
}

json_t *scan_changes(const json_t *summary, const struct scan_report *before,
                     const struct scan_report *now)
{
    struct comparison comparison = {.changes = json_array()};

    if (json_object_get(summary, "nothing") != NULL) {
        return comparison.changes;
    }
    comparison.told = json_object();
    for (size_t i = 0; i < DETAILS; i++) {
        comparison.known[i] = json_object();
    }
    note_before(&comparison, summary, before);
    for (size_t i = 0; i < now->n_findings; i++) {
        note_now(&comparison, &now->findings[i]);
    }
    for (size_t i = 0; i < SEVERITIES; i++) {
        if (comparison.n_unnamed[i] > 0) {
            json_array_append_new(comparison.changes,
                                  json_pack("{s:s, s:I}", "severity", severity_names[i], "count",
                                            (json_int_t)comparison.n_unnamed[i]));
        }
    }
    for (size_t i = 0; i < DETAILS; i++) {
        json_decref(comparison.known[i]);
    }
    json_decref(comparison.told);
    return comparison.changes;
}
