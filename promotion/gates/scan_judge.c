#include "promotion/gates/scan_judge.h"

#include "base/assert.h"
#include "base/bytes_trim.h"
#include "base/error.h"
#include "base/json.h"
#include "base/pack.h"
#include "base/text/letters.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/scan_list.h"
#include "promotion/evidence/scan_result.h"
#include "promotion/gates/evidence.h"
#include "promotion/gates/fact_summary.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/gates.h"
#include "promotion/gates/scan_evidence.h"
#include "promotion/gates/vex.h"
#include "promotion/gates/vulnerabilities.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/promotion.h"
#include "promotion/record/scan_exceptions.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"
#include "store/catalog/scans/scans.h"
#include "store/catalog/stamps.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr int ENTRY_MAX = 240;
/* Bytes of JSON; the rest of an excerpt is for the objection. */
constexpr unsigned EXCEPTIONS_SIZE_MAX = SCAN_EXCERPT_MAX - 512u;
/* How long an automatic promotion waits for an excerpt if the gate only warns. */
constexpr unsigned WARN_WAIT_MS = 30000;

/* In excerpts: append only. */
enum objection : uint8_t { NO_OBJECTION, DENIED, TOO_LARGE, OVER_LIMIT };

/* The first thing that a gate refuses in a report. */
struct judgement {
    enum objection objection;
    size_t severity, kind, n; /* The details of OVER_LIMIT; kind is an enum fixable. */
    char names[ENTRY_MAX];    /* The denied entry, or the first ones that were counted. */
};

/* A report that is being judged. Each id is looked up once, since a report may have thousands of
 * entries about one id, which may have thousands of aliases. */
struct judging {
    struct judgement out;
    int64_t limits[FIX_KINDS][SEVERITIES];
    const json_t *details;
    const json_t *aliases; /* NULL: members with older versions ignore them. */
    struct vex *vex;
    json_t *denied, *ignored; /* The names in the settings, by key. */
    json_t *accepted;         /* From scan_exceptions_for(), for the target; may be NULL. */
    json_t *known;            /* Results of look_up(), by id. */
    json_t *used;             /* The exceptions that applied, by a key that tells them apart. */
    bool is_current;          /* All members have this version's rules. */
};

static void write_key(const struct judging *judging, const char *id, char key[ENTRY_MAX])
{
    snprintf(key, ENTRY_MAX, "%s", id);
    if (judging->is_current) {
        letters_to_capitals(key);
    }
}

static void add_key(const struct judging *judging, json_t *keys, const char *id)
{
    char key[ENTRY_MAX];

    write_key(judging, id, key);
    json_object_set_new(keys, key, json_string(id));
}

static void start(struct judging *judging, const struct evidence_case *one, const json_t *details,
                  struct vex *vex)
{
    const struct vulnerabilities_settings *settings = one->input->gate->settings;
    unsigned level = catalog_level(one->input->txn);
    const json_t *name;
    size_t i;

    *judging = (struct judging){
        .details = details,
        .aliases = level >= EVIDENCE_ALIASES_LEVEL ? json_object_get(details, "aliases") : NULL,
        .vex = vex,
        .denied = json_object(),
        .ignored = json_object(),
        .accepted = scan_exceptions_for(one->input->txn, one->item->target, one->input->now_ms),
        .known = json_object(),
        .used = json_object(),
        .is_current = level >= EVIDENCE_REPORTS_LEVEL};
    memcpy(judging->limits, settings->limits, sizeof judging->limits);
    json_array_foreach(settings->deny, i, name)
    {
        struct bytes text = bytes_of_string(json_string_value(name));
        char *id = bytes_to_string(level >= LEVEL_8 ? bytes_trim(text) : text);

        add_key(judging, judging->denied, id);
        free(id);
    }
    for (i = 0; i < settings->n_ignored; i++) {
        if (one->input->now_ms < settings->ignored[i].until_ms) {
            add_key(judging, judging->ignored, settings->ignored[i].cve);
        }
    }
}

static void finish(struct judging *judging)
{
    json_decref(judging->denied);
    json_decref(judging->ignored);
    json_decref(judging->accepted);
    json_decref(judging->known);
    json_decref(judging->used);
}

/* False: there was an objection already, which stays. */
static bool object(struct judging *judging, enum objection objection, const char *names)
{
    if (judging->out.objection != NO_OBJECTION) {
        return false;
    }
    judging->out.objection = objection;
    snprintf(judging->out.names, sizeof judging->out.names, "%s", names);
    return true;
}

/* --- one vulnerability ------------------------------------------------------------------------ */

/* {"ids": [..], "cves": [..], "denied": "CVE-..", "ignored": true, "hits": [..]} for an id and its
 * aliases; the hits are entries of ignore. A distribution's advisory may cover several CVEs, which
 * are not aliases of each other: it is ignored only by its own id, or if all of its CVEs are. */
static const json_t *look_up(struct judging *judging, const char *id)
{
    const json_t *others = json_object_get(judging->aliases, id), *denied = NULL, *name;
    size_t n = json_array_size(others), n_cve_hits = 0, i;
    json_t *ids, *cves, *hits, *known = json_object_get(judging->known, id);
    bool is_ignored = false;
    char key[ENTRY_MAX];

    if (known != NULL) {
        return known;
    }
    ids = json_array();
    cves = json_array();
    hits = json_array();
    for (i = 0; i <= n; i++) {
        bool is_hit;

        name = i == 0 ? NULL : json_array_get(others, i - 1);
        write_key(judging, i == 0 ? id : json_is_string(name) ? json_string_value(name) : "", key);
        denied = denied != NULL ? denied : json_object_get(judging->denied, key);
        is_hit = json_object_get(judging->ignored, key) != NULL;
        is_ignored = is_ignored || (i == 0 && is_hit);
        if (is_hit) {
            json_array_append(hits, json_object_get(judging->ignored, key));
        }
        json_array_append_new(ids, json_string(key));
        if (strncmp(key, "CVE-", 4) == 0) {
            json_array_append_new(cves, json_string(key));
            n_cve_hits += is_hit;
        }
    }
    is_ignored = is_ignored || (json_array_size(cves) > 1
                                    ? judging->is_current && n_cve_hits == json_array_size(cves)
                                    : json_array_size(hits) > 0);
    known = json_pack("{s:o, s:o, s:o, s:O*, s:b}", "ids", ids, "hits", hits, "cves", cves,
                      "denied", (json_t *)(uintptr_t)denied, "ignored", is_ignored);
    /* The id may be cut within a character. */
    json_object_set_new_nocheck(judging->known, id, known);
    return known;
}

/* Read what follows the id in an entry: "openssl" or, from the second version on, "openssl@3.0.1".
 * The result borrows from text. */
static struct vex_package read_package(const struct judging *judging, const char *entry,
                                       char text[ENTRY_MAX])
{
    struct vex_package package = {.name = text,
                                  .arch = json_member_string(judging->details, "arch")};
    const json_t *versions;
    char *version;

    entry += strcspn(entry, " ");
    snprintf(text, ENTRY_MAX, "%s", entry + (*entry == ' '));
    versions = json_object_get(json_object_get(judging->details, "versions"), text);
    version = strrchr(text, '@');
    if (json_array_size(versions) == 1) {
        package.version = json_string_value(json_array_get(versions, 0));
    } else if (versions == NULL && version != NULL && version != text) {
        *version = '\0';
        package.version = scan_version(version + 1);
    }
    package.modules = json_object_get(json_object_get(judging->details, "modules"), text);
    return package;
}

/* True if a trusted signer says that the image is not affected. */
static bool is_excused(struct judging *judging, const json_t *known, const char *entry)
{
    const json_t *cves = json_object_get(known, "cves"), *cve;
    char text[ENTRY_MAX];
    struct vex_package package;
    enum vex_answer answer;
    json_t *own;
    size_t i;

    if (vex_is_empty(judging->vex)) {
        return false;
    }
    package = read_package(judging, entry, text);
    if (json_array_size(cves) < 2) {
        return vex_ask(judging->vex, json_object_get(known, "ids"), &package) == VEX_EXCUSED;
    }
    own = json_pack("[O]", json_array_get(json_object_get(known, "ids"), 0));
    answer = vex_ask(judging->vex, own, &package);
    json_decref(own);
    if (answer != VEX_SILENT) {
        return answer == VEX_EXCUSED;
    }
    json_array_foreach(cves, i, cve)
    {
        own = json_pack("[O]", cve);
        answer = vex_ask(judging->vex, own, &package);
        json_decref(own);
        if (answer != VEX_EXCUSED) {
            return false;
        }
    }
    return true;
}

/* --- counting --------------------------------------------------------------------------------- */

/* A count of vulnerabilities that are not ignored, with the names of the first ones. */
struct tally {
    size_t n;
    char names[200];
};

static void tally_add(struct tally *tally, const char *entry)
{
    size_t used = strlen(tally->names);

    tally->n++;
    if (used + strlen(entry) + 3 < sizeof tally->names) {
        snprintf(tally->names + used, sizeof tally->names - used, "%s%s", used > 0 ? ", " : "",
                 entry);
    }
}

/* more: further members of the exception, borrowed. name tells apart those about one id. */
static void note_exception(struct judging *judging, const char *kind, const char *id,
                           size_t severity, const char *name, json_t *more)
{
    json_t *exception = json_pack("{s:s, s:o, s:s}", "kind", kind, "id",
                                  json_of_text(bytes_of_string(id)), "severity",
                                  severity_names[severity]);
    char key[2 * ENTRY_MAX + 32];

    json_object_update(exception, more);
    snprintf(key, sizeof key, "%s %zu %s %s", kind, severity, id, name != NULL ? name : "");
    json_object_set_new_nocheck(judging->used, key, exception);
}

static void note_ignored(struct judging *judging, const char *id, size_t severity,
                         const json_t *hits)
{
    for (size_t i = 0; i < json_array_size(hits); i++) {
        json_t *cve = json_array_get(hits, i), *more = json_pack("{s:O}", "cve", cve);

        note_exception(judging, "ignore", id, severity, json_string_value(cve), more);
        json_decref(more);
    }
}

/* True if exceptions of the catalog cover the entry. They are then noted as used. */
static bool use_accepted(struct judging *judging, const char *id, size_t severity,
                         const char *entry)
{
    char text[ENTRY_MAX];
    json_t *names;

    if (judging->accepted == NULL) {
        return false;
    }
    names = scan_exceptions_match(judging->accepted, judging->details, id,
                                  read_package(judging, entry, text).name);
    for (size_t i = 0; i < json_array_size(names); i++) {
        json_t *name = json_array_get(names, i), *more = json_pack("{s:O}", "name", name);

        note_exception(judging, "exception", id, severity, json_string_value(name), more);
        json_decref(more);
    }
    if (names == NULL) {
        return false;
    }
    json_decref(names);
    return true;
}

static void count_entries(struct judging *judging, size_t severity, const json_t *entries,
                          struct tally *some, struct tally *all)
{
    const json_t *value, *known;
    char id[ENTRY_MAX];
    size_t i;

    json_array_foreach(entries, i, value)
    {
        const char *entry = json_string_value(value);

        snprintf(id, sizeof id, "%.*s", (int)strcspn(entry, " "), entry);
        known = look_up(judging, id);
        if (json_object_get(known, "denied") != NULL) {
            (void)object(judging, DENIED, entry);
        }
        if (json_is_true(json_object_get(known, "ignored"))) {
            note_ignored(judging, id, severity, json_object_get(known, "hits"));
        } else if (is_excused(judging, known, entry)) {
            note_exception(judging, "vex", id, severity,
                           json_member_string(judging->vex->origin, "document"),
                           judging->vex->origin);
        } else if (!use_accepted(judging, id, severity, entry)) {
            tally_add(some, entry);
            tally_add(all, entry);
        }
    }
}

/* Fail if one of the vulnerabilities that a long report only counts is denied. */
static void check_unnamed(struct judging *judging)
{
    const json_t *unnamed = json_object_get(judging->details, "unnamed"), *name;
    char prefix[ENTRY_MAX], wanted[ENTRY_MAX + 2];
    const char *key, *ids;

    json_object_foreach(judging->denied, key, name)
    {
        size_t n = scan_id_prefix(key);

        snprintf(prefix, sizeof prefix, "%.*s", (int)n, key);
        snprintf(wanted, sizeof wanted, " %s ", key + n);
        ids = json_member_string(unnamed, prefix);
        if (ids != NULL &&
            (strncmp(ids, wanted + 1, strlen(wanted) - 1) == 0 || strstr(ids, wanted) != NULL)) {
            (void)object(judging, DENIED, json_string_value(name));
            return;
        }
    }
    if (unnamed == NULL && json_object_size(judging->denied) > 0) {
        (void)object(judging, TOO_LARGE, "");
    }
}

static void check_limit(struct judging *judging, size_t kind, size_t severity,
                        const struct tally *tally)
{
    int64_t limit = judging->limits[kind][severity];

    if (limit >= 0 && tally->n > (size_t)limit && object(judging, OVER_LIMIT, tally->names)) {
        judging->out.severity = severity;
        judging->out.kind = kind;
        judging->out.n = tally->n;
    }
}

static void check_severity(struct judging *judging, size_t severity)
{
    static const char *const lists[] = {"fixable", "unfixable"};
    const json_t *entries = json_object_get(json_object_get(judging->details, "vulnerabilities"),
                                            severity_names[severity]);
    struct tally all = {0, ""};
    size_t kind;

    for (kind = FIXABLE; kind <= UNFIXABLE; kind++) {
        const json_t *list = json_object_get(entries, lists[kind]);
        struct tally some = {0, ""};

        if (json_is_integer(list)) {
            some.n = (size_t)json_integer_value(list);
            all.n += some.n;
            /* A summary has no names at all. */
            if (some.n > 0 && json_object_size(judging->denied) > 0 &&
                json_object_get(judging->details, "truncated") == NULL) {
                (void)object(judging, TOO_LARGE, "");
            }
        } else {
            count_entries(judging, severity, list, &some, &all);
        }
        check_limit(judging, kind, severity, &some);
    }
    check_limit(judging, ANY_FIX, severity, &all);
}

static void check_report(struct judging *judging)
{
    if (json_is_true(json_object_get(judging->details, "truncated"))) {
        check_unnamed(judging);
    }
    for (size_t i = 0; i < SEVERITIES && judging->out.objection == NO_OBJECTION; i++) {
        check_severity(judging, i);
    }
}

/* --- the outcome ------------------------------------------------------------------------------ */

static void fail_over_limit(struct evidence_case *one, const struct judgement *judgement)
{
    static const char *const fix_names[] = {" fixable", " unfixable", ""};
    const struct vulnerabilities_settings *settings = one->input->gate->settings;
    /* Older versions always wrote the colon. */
    bool has_colon = *judgement->names != '\0' ||
                     replays_below(one->input->txn, EVIDENCE_REPORTS_LEVEL);

    evidence_fail(one, "VULNERABILITY_THRESHOLD",
                  "build it with the fixes and scan that, or ignore one in the gate, with a "
                  "reason and an end",
                  "%zu %s%s, at most %u%s%s", judgement->n, severity_names[judgement->severity],
                  fix_names[judgement->kind],
                  (unsigned)settings->limits[judgement->kind][judgement->severity],
                  has_colon ? ": " : "", judgement->names);
}

static void set_outcome(struct evidence_case *one, const struct judgement *judgement)
{
    switch (judgement->objection) {
    case NO_OBJECTION:
        break;
    case DENIED:
        evidence_fail(one, "VULNERABILITY_DENIED", "build it without, and promote that",
                      "%.*s is denied", gate_width(one->out, 160), judgement->names);
        break;
    case TOO_LARGE:
        evidence_fail(one, "SCAN_TOO_LARGE", "build it with fewer vulnerabilities",
                      "the report names more vulnerabilities than are kept, so that those of deny "
                      "may be among them");
        break;
    case OVER_LIMIT:
        fail_over_limit(one, judgement);
        break;
    }
}

/* --- questions and excerpts ------------------------------------------------------------------- */

/* {"denied", "ignored", "limits": {"0": .., by kind and severity}, "vex"}, and "accepted" if the
 * target has exceptions. The limits have keys, because scan_fingerprint() ignores the order of a
 * list. */
static json_t *question_of(const struct judging *judging)
{
    json_t *limits = json_object();
    char key[24];

    for (size_t i = 0; i < (size_t)FIX_KINDS * SEVERITIES; i++) {
        snprintf(key, sizeof key, "%zu", i);
        json_object_set_new(limits, key,
                            json_integer(judging->limits[i / SEVERITIES][i % SEVERITIES]));
    }
    return json_pack("{s:O, s:O, s:o, s:o, s:O*}", "denied", judging->denied, "ignored",
                     judging->ignored, "limits", limits, "vex", vex_to_json(judging->vex),
                     "accepted", judging->accepted);
}

/* The first ones as JSON, which are the most severe, and the number of the others. */
static void pack_exceptions(json_t *used, struct buffer *out)
{
    json_t *named = json_array(), *exception;
    size_t size = 2;
    const char *key;
    char *text;

    json_object_foreach(used, key, exception)
    {
        size += json_dumpb(exception, NULL, 0, JSON_COMPACT) + 1;
        if (size > EXCEPTIONS_SIZE_MAX) {
            break;
        }
        json_array_append(named, exception);
    }
    text = json_dumps(named, JSON_COMPACT);
    CHECK(text != NULL);
    pack_text(out, text);
    pack_uint(out, json_object_size(used) - json_array_size(named));
    free(text);
    json_decref(named);
}

void scan_judge_answer(const json_t *question, const json_t *findings, struct buffer *out)
{
    struct vex vex = vex_of_json(json_object_get(question, "vex"));
    struct judging judging = {.details = findings,
                              .aliases = json_object_get(findings, "aliases"),
                              .vex = &vex,
                              .denied = json_incref(json_object_get(question, "denied")),
                              .ignored = json_incref(json_object_get(question, "ignored")),
                              .accepted = json_incref(json_object_get(question, "accepted")),
                              .known = json_object(),
                              .used = json_object(),
                              .is_current = true};
    char key[24];

    for (size_t i = 0; i < (size_t)FIX_KINDS * SEVERITIES; i++) {
        snprintf(key, sizeof key, "%zu", i);
        judging.limits[i / SEVERITIES][i % SEVERITIES] =
            json_member_int(json_object_get(question, "limits"), key, 0);
    }
    check_report(&judging);
    pack_array(out, 7);
    pack_uint(out, judging.out.objection);
    pack_uint(out, judging.out.severity);
    pack_uint(out, judging.out.kind);
    pack_uint(out, judging.out.n);
    pack_text(out, judging.out.names);
    pack_exceptions(judging.used, out);
    finish(&judging);
}

/* Also notes its exceptions in the case. False: it is unreadable, which is the same as missing. */
static bool read_excerpt(struct evidence_case *one, struct bytes excerpt, struct judgement *out)
{
    struct unpacker in;
    uint64_t objection, n_omitted;
    struct bytes names, exceptions;
    json_t *list = NULL;

    unpack_start(&in, excerpt);
    unpack_array_of(&in, 7);
    objection = unpack_uint(&in);
    out->severity = unpack_uint(&in);
    out->kind = unpack_uint(&in);
    out->n = unpack_uint(&in);
    names = unpack_string(&in, sizeof out->names - 1);
    exceptions = unpack_string(&in, EXCEPTIONS_SIZE_MAX);
    n_omitted = unpack_uint(&in);
    if (unpack_end(&in) != OK || objection > OVER_LIMIT || out->severity >= SEVERITIES ||
        out->kind >= FIX_KINDS || json_parse(exceptions, EXCEPTIONS_SIZE_MAX, &list, NULL) != OK) {
        return false;
    }
    for (size_t i = 0; i < json_array_size(list); i++) {
        scan_evidence_add_exception(one, json_incref(json_array_get(list, i)));
    }
    scan_evidence_omit(one, n_omitted);
    json_decref(list);
    out->objection = (enum objection)objection;
    snprintf(out->names, sizeof out->names, BYTES_FMT, BYTES_ARG(names));
    return true;
}

/* A gate that only warns lets a promotion commit at once, and its receipt would lack the judgement.
 * A request has the findings read before that; an automatic promotion has to wait for it. */
static void hold_briefly(struct evidence_case *one, const struct scan_record *row)
{
    const struct gate_input *input = one->input;
    uint64_t created_ms = input->promotion->created_ms;
    uint64_t until_ms = stamp_time(input->txn, row->result.time_ms > created_ms
                                                   ? row->result.time_ms
                                                   : created_ms) +
                        WARN_WAIT_MS;

    if (input->gate->mode != GATE_ENFORCE && promotion_is(input->promotion, KIND_AUTOMATIC) &&
        input->now_ms < until_ms) {
        one->out->ready_ms = until_ms;
    }
}

/* Like read_excerpt(), for an excerpt that the asker computes instead of the leader. */
static bool read_answer(struct evidence_case *one, const struct scan_record *row,
                        const json_t *question, const struct digest *digest, struct judgement *out)
{
    const struct scan_asker *asker = one->input->asker;
    struct buffer excerpt;
    bool is_read;

    buffer_init(&excerpt, SCAN_EXCERPT_MAX);
    is_read = asker != NULL && asker->answer != NULL &&
              asker->answer(asker->data, row, question, digest, &excerpt) &&
              read_excerpt(one, buffer_view(&excerpt), out);
    buffer_release(&excerpt);
    return is_read;
}

static void judge_by_excerpt(struct evidence_case *one, const struct scan_record *row,
                             const struct judging *judging)
{
    const struct scan_asker *asker = one->input->asker;
    json_t *question = question_of(judging);
    struct judgement judgement;
    struct bytes excerpt;
    struct digest digest;

    scan_fingerprint(question, &digest);
    if ((scan_excerpt_find(&row->result, &digest, &excerpt) &&
         read_excerpt(one, excerpt, &judgement)) ||
        read_answer(one, row, question, &digest, &judgement)) {
        set_outcome(one, &judgement);
    } else if (asker != NULL && asker->ask != NULL) {
        asker->ask(asker->data, row, question, &digest);
    } else {
        evidence_fail(one, "EVIDENCE_UNVERIFIED",
                      "wait: the leader does that by itself within seconds, if a member that has "
                      "them answers",
                      "its findings are still to be read");
        one->out->result = GATE_PENDING;
        hold_briefly(one, row);
    }
    json_decref(question);
}

/* --- judging ---------------------------------------------------------------------------------- */

/* row: the fact's details are its summary; NULL: they are all that there is. */
static void judge(struct evidence_case *one, const struct evidence_fact *fact,
                  const struct scan_record *row, struct vex *vex)
{
    json_t *details = fact_summary(one, fact), *exception;
    struct judging judging;
    const char *key;

    if (json_object_get(details, "vulnerabilities") == NULL) {
        evidence_fail(one, "SCAN_TOO_LARGE", "build it with fewer vulnerabilities",
                      "the report names more vulnerabilities than are kept");
    }
    if (one->out->result == GATE_PASS) {
        start(&judging, one, details, vex);
        check_report(&judging);
        /* Exceptions only lower the counts, so a summary without an objection is enough. */
        if (row != NULL && judging.out.objection != NO_OBJECTION) {
            judge_by_excerpt(one, row, &judging);
        } else {
            set_outcome(one, &judging.out);
            json_object_foreach(judging.used, key, exception)
            {
                scan_evidence_add_exception(one, json_incref(exception));
            }
        }
        finish(&judging);
    }
    json_decref(details);
}

void scan_judge(struct evidence_case *one, const struct evidence_fact *fact, struct vex *vex)
{
    judge(one, fact, NULL, vex);
}

void scan_judge_row(struct evidence_case *one, const struct scan_record *row, struct vex *vex)
{
    struct evidence_fact fact = {.subject = *one->subject, .details = row->result.details};

    judge(one, &fact, row->result.findings.algorithm != 0 ? row : NULL, vex);
}
