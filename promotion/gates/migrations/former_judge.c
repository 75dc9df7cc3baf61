#include "promotion/gates/migrations/former_judge.h"

#include "base/assert.h"
#include "base/bytes_trim.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/text/letters.h"
#include "promotion/evidence/evidence.h"
#include "promotion/gates/evidence.h"
#include "promotion/gates/fact_summary.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/gates.h"
#include "promotion/gates/migrations/former_vex.h"
#include "promotion/gates/scan_judge.h"
#include "promotion/gates/scan_judgement.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/promotion.h"
#include "promotion/record/scan_exceptions.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"
#include "store/catalog/scans/exceptions.h"
#include "store/catalog/scans/scans.h"
#include "store/catalog/stamps.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr int ENTRY_MAX = 240;
constexpr unsigned ALIASES_MAX = 64; /* With more, exceptions cover a finding only by its own id. */
constexpr int HASH_SIZE = 32;

/* A report that is being judged. Each id is looked up once, since a report may have thousands of
 * entries about one id, which may have thousands of aliases. */
struct judging {
    struct judgement out;
    struct scan_limits limits;
    const json_t *details;
    const json_t *aliases; /* NULL: members with older versions ignore them. */
    struct former_vex *vex;
    json_t *denied, *ignored; /* The names in the settings, by key. */
    json_t *accepted;         /* From scan_exceptions_for(), for the target; may be NULL. */
    json_t *known;            /* Results of look_up(), by id. */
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
                  struct former_vex *vex)
{
    const struct vulnerabilities_settings *settings = one->input->gate->settings;
    unsigned level = catalog_level(one->input->txn);
    const json_t *name;
    size_t i;

    *judging = (struct judging){
        .limits = *vulnerabilities_limits(one->input->txn, settings),
        .details = details,
        .aliases = level >= EVIDENCE_ALIASES_LEVEL ? json_object_get(details, "aliases") : NULL,
        .vex = vex,
        .denied = json_object(),
        .ignored = json_object(),
        .accepted = scan_exceptions_for(one->input->txn, one->item->target, one->input->now_ms),
        .known = json_object(),
        .out.used = json_object(),
        .is_current = level >= EVIDENCE_REPORTS_LEVEL};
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
    json_decref(judging->out.used);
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
static struct former_package read_package(const struct judging *judging, const char *entry,
                                          char text[ENTRY_MAX])
{
    struct former_package package = {.name = text,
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
        package.version = former_version(version + 1);
    }
    package.modules = json_object_get(json_object_get(judging->details, "modules"), text);
    return package;
}

/* True if a trusted signer says that the image is not affected. */
static bool is_excused(struct judging *judging, const json_t *known, const char *entry)
{
    const json_t *cves = json_object_get(known, "cves"), *cve;
    char text[ENTRY_MAX];
    struct former_package package;
    enum scan_verdict answer;
    json_t *own;
    size_t i;

    if (former_vex_is_empty(judging->vex)) {
        return false;
    }
    package = read_package(judging, entry, text);
    if (json_array_size(cves) < 2) {
        return former_vex_ask(judging->vex, json_object_get(known, "ids"), &package) ==
               VERDICT_EXEMPT;
    }
    own = json_pack("[O]", json_array_get(json_object_get(known, "ids"), 0));
    answer = former_vex_ask(judging->vex, own, &package);
    json_decref(own);
    if (answer != VERDICT_SILENT) {
        return answer == VERDICT_EXEMPT;
    }
    json_array_foreach(cves, i, cve)
    {
        own = json_pack("[O]", cve);
        answer = former_vex_ask(judging->vex, own, &package);
        json_decref(own);
        if (answer != VERDICT_EXEMPT) {
            return false;
        }
    }
    return true;
}

/* --- counting --------------------------------------------------------------------------------- */

static void tally_add(struct tally *tally, const char *entry)
{
    tally->n++;
    tally_name(tally, entry);
}

static void note_ignored(struct judging *judging, const char *id, size_t severity,
                         const json_t *hits)
{
    for (size_t i = 0; i < json_array_size(hits); i++) {
        json_t *cve = json_array_get(hits, i), *more = json_pack("{s:O}", "cve", cve);

        judgement_note(&judging->out, "ignore", id, severity, json_string_value(cve), more);
        json_decref(more);
    }
}

/* The name of the first exception for exactly this id that covers the package. Borrowed. */
static json_t *find_name(const json_t *set, const char *id, const char *package)
{
    char key[EXCEPTION_TEXT_MAX + 1];
    const json_t *list;

    if (id == NULL || strlen(id) >= sizeof key) {
        return NULL;
    }
    snprintf(key, sizeof key, "%s", id);
    letters_to_capitals(key);
    list = json_object_get(set, key);
    for (size_t i = 0; i < json_array_size(list); i++) {
        struct bytes only = json_member_bytes(json_array_get(list, i), "package");

        if (only.size == 0 || bytes_equal_string(only, package)) {
            return json_object_get(json_array_get(list, i), "name");
        }
    }
    return NULL;
}

static bool is_cve(const char *id)
{
    char prefix[sizeof "CVE-"];

    snprintf(prefix, sizeof prefix, "%.4s", id != NULL ? id : "");
    letters_to_capitals(prefix);
    return strcmp(prefix, "CVE-") == 0;
}

static json_t *match_exceptions(const json_t *set, const char *id, const json_t *aliases,
                                const char *package)
{
    json_t *name = find_name(set, id, package), *of_cves;
    size_t n_cves = is_cve(id);

    if (name != NULL || json_array_size(aliases) > ALIASES_MAX) {
        return name != NULL ? json_pack("[O]", name) : NULL;
    }
    of_cves = json_array();
    for (size_t i = 0; i < json_array_size(aliases); i++) {
        const char *alias = json_string_value(json_array_get(aliases, i));
        json_t *found = find_name(set, alias, package);

        n_cves += is_cve(alias);
        name = name != NULL ? name : found;
        if (found != NULL && is_cve(alias)) {
            json_array_append(of_cves, found);
        }
    }
    if (n_cves > 1 && json_array_size(of_cves) == n_cves) {
        return of_cves;
    }
    json_decref(of_cves);
    return n_cves <= 1 && name != NULL ? json_pack("[O]", name) : NULL;
}

/* True if exceptions of the catalog cover the entry. They are then noted as used. */
static bool use_accepted(struct judging *judging, const char *id, size_t severity,
                         const char *entry)
{
    const json_t *aliases = json_object_get(judging->details, "aliases");
    char text[ENTRY_MAX];
    json_t *names;

    if (judging->accepted == NULL) {
        return false;
    }
    names = match_exceptions(judging->accepted, id, json_object_get(aliases, id),
                             read_package(judging, entry, text).name);
    for (size_t i = 0; i < json_array_size(names); i++) {
        json_t *name = json_array_get(names, i), *more = json_pack("{s:O}", "name", name);

        judgement_note(&judging->out, "exception", id, severity, json_string_value(name), more);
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
            (void)judgement_object(&judging->out, DENIED, entry);
        }
        if (json_is_true(json_object_get(known, "ignored"))) {
            note_ignored(judging, id, severity, json_object_get(known, "hits"));
        } else if (is_excused(judging, known, entry)) {
            judgement_note(&judging->out, "vex", id, severity,
                           json_member_string(judging->vex->origin, "document"),
                           judging->vex->origin);
        } else if (!use_accepted(judging, id, severity, entry)) {
            tally_add(some, entry);
            tally_add(all, entry);
        }
    }
}

/* The size of "CVE-2026-" or "GHSA-" in an id. */
static size_t prefix_size(const char *id)
{
    size_t n = strcspn(id, "-"), year = strspn(id + n + (id[n] != '\0'), "0123456789");

    return id[n] == '\0' ? 0 : year == 4 && id[n + 5] == '-' ? n + 6 : n + 1;
}

/* Fail if one of the vulnerabilities that a long report only counts is denied. */
static void check_unnamed(struct judging *judging)
{
    const json_t *unnamed = json_object_get(judging->details, "unnamed"), *name;
    char prefix[ENTRY_MAX], wanted[ENTRY_MAX + 2];
    const char *key, *ids;

    json_object_foreach(judging->denied, key, name)
    {
        size_t n = prefix_size(key);

        snprintf(prefix, sizeof prefix, "%.*s", (int)n, key);
        snprintf(wanted, sizeof wanted, " %s ", key + n);
        ids = json_member_string(unnamed, prefix);
        if (ids != NULL &&
            (strncmp(ids, wanted + 1, strlen(wanted) - 1) == 0 || strstr(ids, wanted) != NULL)) {
            (void)judgement_object(&judging->out, DENIED, json_string_value(name));
            return;
        }
    }
    if (unnamed == NULL && json_object_size(judging->denied) > 0) {
        (void)judgement_object(&judging->out, DENY_UNCHECKED, "");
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
                (void)judgement_object(&judging->out, DENY_UNCHECKED, "");
            }
        } else {
            count_entries(judging, severity, list, &some, &all);
        }
        judgement_check_limit(&judging->out, &judging->limits, kind, severity, &some);
    }
    judgement_check_limit(&judging->out, &judging->limits, ANY_FIX, severity, &all);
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

/* --- questions -------------------------------------------------------------------------------- */

static int compare_hashes(const void *a, const void *b)
{
    return memcmp(a, b, HASH_SIZE);
}

/* Hash the value under its name. Lists count as sets. */
static void hash_value(const char *name, const json_t *value, uint8_t out[HASH_SIZE])
{
    size_t n = 0, i;
    uint8_t *parts =
        memory_alloc_array(json_array_size(value) + json_object_size(value) + 1, HASH_SIZE);
    char head[48];
    struct hasher hasher;
    struct digest digest;
    const char *key;
    json_t *part;

    json_array_foreach(value, i, part)
    {
        hash_value("", part, parts + HASH_SIZE * n++);
    }
    json_object_foreach((json_t *)(uintptr_t)value, key, part)
    {
        hash_value(key, part, parts + HASH_SIZE * n++);
    }
    qsort(parts, n, HASH_SIZE, compare_hashes);
    snprintf(head, sizeof head, "%d %lld %zu ", (int)json_typeof(value),
             (long long)json_integer_value(value), strlen(name));
    hasher_init(&hasher, DIGEST_SHA256);
    hasher_update(&hasher, bytes_of_string(head));
    hasher_update(&hasher, bytes_of_string(name));
    hasher_update(&hasher,
                  json_is_string(value) ? json_bytes(value) : bytes_of(parts, n * HASH_SIZE));
    hasher_peek(&hasher, &digest);
    free(parts);
    memcpy(out, digest.raw, HASH_SIZE);
}

/* {"denied", "ignored", "limits": {"0": .., by kind and severity}, "vex"}, and "accepted" if the
 * target has exceptions. The limits have keys, because hash_value() ignores the order of a
 * list. */
static json_t *question_of(const struct judging *judging)
{
    json_t *limits = json_object();
    char key[24];

    for (size_t i = 0; i < (size_t)FIX_KINDS * SEVERITIES; i++) {
        snprintf(key, sizeof key, "%zu", i);
        json_object_set_new(limits, key,
                            json_integer(judging->limits.max[i / SEVERITIES][i % SEVERITIES]));
    }
    return json_pack("{s:O, s:O, s:o, s:o, s:O*}", "denied", judging->denied, "ignored",
                     judging->ignored, "limits", limits, "vex", former_vex_json(judging->vex),
                     "accepted", judging->accepted);
}

void former_judge_answer(const json_t *question, struct bytes blob, struct buffer *out)
{
    struct former_vex vex = former_vex_of_json(json_object_get(question, "vex"));
    struct judging judging = {.out.used = json_object(),
                              .vex = &vex,
                              .denied = json_incref(json_object_get(question, "denied")),
                              .ignored = json_incref(json_object_get(question, "ignored")),
                              .accepted = json_incref(json_object_get(question, "accepted")),
                              .known = json_object(),
                              .is_current = true};
    json_t *details = NULL;
    char key[24];

    CHECK(json_parse_foreign(blob, SCAN_REPORT_MAX, SCAN_REPORT_MAX, &details, NULL) == OK);
    judging.details = details;
    judging.aliases = json_object_get(details, "aliases");
    for (size_t i = 0; i < (size_t)FIX_KINDS * SEVERITIES; i++) {
        snprintf(key, sizeof key, "%zu", i);
        judging.limits.max[i / SEVERITIES][i % SEVERITIES] =
            json_member_int(json_object_get(question, "limits"), key, 0);
    }
    check_report(&judging);
    judgement_pack(&judging.out, out);
    finish(&judging);
    json_decref(details);
}

static void judge_by_excerpt(struct evidence_case *one, const struct scan_record *row,
                             const struct judging *judging)
{
    struct scan_question question = {.report = row->result.findings,
                                     .digest = {.algorithm = DIGEST_SHA256, .size = HASH_SIZE},
                                     .text = question_of(judging),
                                     .row = row};
    uint64_t created_ms = one->input->promotion->created_ms;
    uint64_t since_ms = row->result.time_ms > created_ms ? row->result.time_ms : created_ms;
    struct bytes excerpt = BYTES_NONE;

    hash_value("", question.text, question.digest.raw);
    (void)scan_excerpt_find(&row->result, &question.digest, &excerpt);
    if (!judgement_settle(one, &question, excerpt)) {
        judgement_await(one, stamp_time(one->input->txn, since_ms));
    }
    json_decref(question.text);
}

void former_judge(struct evidence_case *one, const struct evidence_fact *fact,
                  const struct scan_record *row, struct vex *vex)
{
    json_t *details = fact_summary(one, fact);
    struct former_vex claims;
    struct judging judging;

    if (json_object_get(details, "vulnerabilities") == NULL) {
        evidence_fail(one, "SCAN_TOO_LARGE", MESSAGE(SAY_TOO_MANY_FINDINGS),
                      MESSAGE(FIX_TOO_MANY_FINDINGS));
    }
    if (one->out->result == GATE_PASS) {
        former_vex_open(one->input->txn, vex, &claims);
        start(&judging, one, details, &claims);
        check_report(&judging);
        /* Exceptions only lower the counts, so a summary without an objection is enough. */
        if (row != NULL && judging.out.objection != NO_OBJECTION) {
            judge_by_excerpt(one, row, &judging);
        } else {
            judgement_apply(&judging.out, one);
        }
        finish(&judging);
        former_vex_close(&claims, vex);
    }
    json_decref(details);
}
