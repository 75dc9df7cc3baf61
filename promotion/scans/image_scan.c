#include "promotion/scans/image_scan.h"
#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "promotion/evidence/advisories.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/scan_gaps.h"
#include "promotion/evidence/severity.h"
#include "promotion/gates/evidence.h"
#include "promotion/gates/fact_summary.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/vulnerabilities.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/findings.h"
#include "promotion/record/image_walk.h"
#include "promotion/record/scan_exceptions.h"
#include "promotion/record/scan_search.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/scans/scanners.h"
#include "store/catalog/scans/scans.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <string.h>

constexpr size_t COST_MAX = 8 * 1024 * 1024; /* The cost limit for one image. */
constexpr size_t LIST_MAX = 7 * 1024 * 1024; /* Bytes of the listed findings. */
constexpr unsigned MANIFEST_COST = 4096;
constexpr unsigned WALK_COST = 256;
constexpr unsigned ENTRY_COST = 32;
constexpr unsigned ENTRIES_MAX = 500000; /* That are read from blobs for one image. */
constexpr unsigned UNPACKED_MAX = 16;    /* Blobs whose advisories are read for one image. */

/* --- platforms that are not here -------------------------------------------------------------- */

size_t image_scan_absent(struct catalog_txn *txn, struct bytes repository,
                         const struct manifest_record *manifest, json_t *names)
{
    struct manifest_record child;
    struct reference ref;
    size_t n = 0;

    REFERENCE_FOR_EACH (ref, manifest) {
        /* BuildKit lists its attestations as "unknown/unknown". */
        if (ref.kind != REFERENCE_MANIFEST || strcmp(ref.platform, "unknown/unknown") == 0 ||
            catalog_manifest(txn, repository, &ref.digest, &child) == OK) {
            continue;
        }
        n++;
        if (names != NULL) {
            json_array_append_new(names, ref.platform[0] != '\0'
                                             ? json_of_text(bytes_of_string(ref.platform))
                                             : json_of_digest(&ref.digest));
        }
    }
    return n;
}

struct absent_search {
    struct catalog_txn *txn;
    struct bytes repository;
    json_t *names;
};

static void add_absent(void *data, const struct image_manifest *manifest)
{
    const struct absent_search *search = data;

    image_scan_absent(search->txn, search->repository, manifest->record, search->names);
}

json_t *image_scan_absent_json(struct catalog_txn *txn, struct bytes repository,
                               const struct digest *root)
{
    struct absent_search search = {txn, repository, json_array()};

    (void)image_walk_present(txn, repository, root, add_absent, &search);
    return search.names;
}

/* --- the reports about an image --------------------------------------------------------------- */

struct report {
    const struct image_manifest *manifest;
    struct bytes signer;
    const json_t *details;            /* Only the summary, if the result has blobs. */
    const struct kept_result *result; /* NULL: the report is attached. */
    bool is_deleted;
    const struct digest *layer; /* NULL unless the report is attached. */
};

struct reading {
    const struct image_scan *scan;
    void (*take)(struct reading *reading, const struct report *report);
    size_t cost, n_unverified;
    bool is_cut;
};

static bool has_blob(const struct report *report)
{
    return report->result != NULL && report->result->findings.algorithm != 0;
}

static bool has_keys(const struct image_scan *scan)
{
    return scan->pipeline != NULL && scan->pipeline->trust != NULL;
}

static void take_fact(struct reading *reading, const struct evidence_case *one,
                      const struct evidence_fact *fact, struct report report)
{
    json_t *details = fact_summary(one, fact);

    report.signer = fact->signer;
    report.details = details;
    report.layer = &fact->blob;
    /* If a report was too long to store, only its scanner is known. */
    reading->is_cut = reading->is_cut || json_object_get(details, "vulnerabilities") == NULL;
    reading->take(reading, &report);
    json_decref(details);
}

static void read_attached(struct reading *reading, const struct image_manifest *manifest)
{
    static const struct evidence_rule rule = {.is_any_signer = true, .min = 1};
    const struct image_scan *scan = reading->scan;
    /* All stages have the same keys. */
    const struct gate_input input = {
        .txn = scan->txn, .stage = &scan->pipeline->stages[0], .now_ms = scan->now_ms};
    struct parsed_facts parsed = {.n = 0};
    struct evidence_case one = {.input = &input,
                                .rule = &rule,
                                .subject = manifest->digest,
                                .platform = manifest->platform,
                                .parsed = &parsed};
    const struct findings *findings = &one.findings;

    findings_load(scan->txn, scan->repository, manifest->digest, manifest->index,
                  &scan->pipeline->trust_revision, scan->now_ms, &one.findings);
    vulnerabilities_keep_reports(&one);
    for (size_t i = 0; i < findings->n_facts; i++) {
        take_fact(reading, &one, &findings->facts[i], (struct report){.manifest = manifest});
    }
    for (size_t i = 0; i < findings->n_withdrawn; i++) {
        take_fact(reading, &one, &findings->withdrawn[i],
                  (struct report){.manifest = manifest, .is_deleted = true});
    }
    reading->n_unverified += findings->n_unverified;
    reading->is_cut = reading->is_cut || findings->is_too_much;
    reading->cost += findings->details;
    findings_release(&one.findings);
    parsed_facts_release(&parsed);
}

static void read_results(struct reading *reading, const struct image_manifest *manifest)
{
    struct scan_record row;

    SCAN_FOR_EACH(row, reading->scan->txn, manifest->digest)
    {
        if (row.has_result) {
            struct bytes text = row.result.details;
            json_t *details = json_loadb((const char *)text.data, text.size, 0, NULL);

            reading->is_cut = reading->is_cut ||
                              json_object_get(details, "vulnerabilities") == NULL;
            reading->take(reading, &(struct report){manifest, row.scanner, details, &row.result,
                                                    false, NULL});
            reading->cost += text.size;
            json_decref(details);
        }
    }
}

/* Take each report about the manifest. False: it is no part to scan, or there is too much. */
static bool read_reports(struct reading *reading, const struct image_manifest *manifest)
{
    if (image_is_attestation(manifest)) {
        return false;
    }
    if (reading->cost > COST_MAX) {
        reading->is_cut = true;
        return false;
    }
    reading->cost += MANIFEST_COST;
    read_results(reading, manifest);
    if (has_keys(reading->scan)) {
        read_attached(reading, manifest);
    }
    return true;
}

/* --- their sum -------------------------------------------------------------------------------- */

struct sum {
    struct reading reading;
    bool is_scanned, is_root_scanned; /* is_scanned: the current manifest. */
    const char *platform;             /* The current manifest's. */
    size_t n_waiting;
    size_t most[SEVERITIES];     /* In one report; long ones count more than they name. */
    json_t *entries[SEVERITIES]; /* For the list: by id, package and version. */
    json_t *counted[SEVERITIES]; /* By id and package: platforms may differ in the version. */
    json_t *reports, *unscanned, *absent, *failures;
    json_t *exceptions;    /* For the list: from scan_exceptions_for(); may be NULL. */
    const json_t *details; /* The current report. */
    size_t n_read;         /* Entries of blobs. */
    json_t *to_count;      /* Without a list: the numbers of entries of the blobs, by digest. */
    json_t *advisories;    /* NULL: they were not asked for. */
    size_t n_unpacked;
    bool is_incomplete, is_unreadable;
};

/* The reports about one platform follow each other. */
static void add_platform(json_t *platforms, const char *platform)
{
    const char *last = json_string_value(json_array_get(platforms, json_array_size(platforms) - 1));

    if (platform[0] != '\0' && (last == NULL || strcmp(last, platform) != 0)) {
        json_array_append_new(platforms, json_string(platform));
    }
}

static void sum_entry(void *data, const struct scan_entry *entry)
{
    const struct sum *sum = data;
    json_t *entries = sum->entries[entry->severity], *known;
    char key[3 * (SCAN_QUERY_MAX + 1)];

    snprintf(key, sizeof key, "%s %s", entry->id, entry->package);
    json_object_set_new(sum->counted[entry->severity], key, json_true());
    if (!sum->reading.scan->has_list) {
        return;
    }
    snprintf(key, sizeof key, "%s %s %.*s", entry->id, entry->package, (int)SCAN_QUERY_MAX,
             entry->version != NULL ? entry->version : "");
    known = json_object_get(entries, key);
    if (known == NULL) {
        known = scan_entry_json(entry);
        json_object_set_new(known, "platforms", json_array());
        scan_exceptions_mark(sum->reading.scan->txn, sum->exceptions, sum->details, known);
        json_object_set_new(entries, key, known);
    }
    add_platform(json_object_get(known, "platforms"), sum->platform);
}

/* Add the n entries of a blob. */
static void sum_blob(struct sum *sum, const struct digest *blob, size_t n)
{
    struct scan_source *source = sum->reading.scan->source;

    if (sum->n_read + n > ENTRIES_MAX) {
        sum->reading.is_cut = true;
        return;
    }
    sum->n_read += n;
    sum->details = source->findings(source, blob);
    sum->is_unreadable = sum->is_unreadable || sum->details == NULL;
    scan_each(sum->details, sum_entry, sum);
    if (sum->advisories != NULL && sum->n_unpacked++ < UNPACKED_MAX) {
        advisories_unpack(sum->advisories, json_object_get(sum->details, "advisories"));
    }
}

/* Summaries have the numbers, but do not tell which entries two reports have in common. */
static void count_blobs(struct sum *sum)
{
    bool has_others = json_object_size(sum->to_count) > 1;
    struct digest blob;
    const char *key;
    json_t *n;

    for (size_t i = 0; i < SEVERITIES; i++) {
        has_others = has_others || json_object_size(sum->counted[i]) > 0;
    }
    json_object_foreach(has_others ? sum->to_count : NULL, key, n)
    {
        CHECK(digest_parse(bytes_of_string(key), &blob) == OK);
        sum_blob(sum, &blob, (size_t)json_integer_value(n));
    }
}

static const char *outcome_name(bool is_incomplete, size_t n_findings)
{
    return is_incomplete ? "incomplete" : n_findings > 0 ? "findings" : "clean";
}

/* The document takes counts and gaps. */
static json_t *report_json(struct catalog_txn *txn, const struct report *report, json_t *counts,
                           json_t *gaps)
{
    const struct kept_result *result = report->result;
    const json_t *details = report->details;
    json_t *document = json_pack(
        "{s:o, s:s?, s:o, s:s?, s:s?, s:s?, s:o, s:b, s:b}", "platform",
        json_of_text_or_null(bytes_of_string(report->manifest->platform)), "scanner",
        json_member_string(details, "scanner"), "signer", json_of_text(report->signer), "time",
        json_member_string(details, "time"), "database_time", json_member_string(details, "dbTime"),
        "nothing", json_member_string(details, "nothing"), "counts", counts, "is_deleted",
        (int)report->is_deleted, "is_attached", (int)(result == NULL));

    json_object_set_new(document, "incomplete", gaps);
    if (result != NULL) {
        json_object_set_new(document, "time", stamp_json(txn, result->time_ms));
        json_object_set_new(document, "database_time", json_of_time(result->database_ms));
        json_object_set_new(document, "system", json_of_text_or_null(result->system));
        json_object_set_new(document, "packages", json_integer((json_int_t)result->n_packages));
    }
    return document;
}

static void sum_report(struct reading *reading, const struct report *report)
{
    struct sum *sum = container_of(reading, struct sum, reading);
    json_t *gaps = scan_gaps_json(report->details, report->result != NULL);
    json_t *counts = json_object(),
           *document = report_json(reading->scan->txn, report, counts, gaps);
    bool is_incomplete = json_array_size(gaps) > 0 ||
                         json_object_get(report->details, "nothing") != NULL ||
                         json_object_get(report->details, "vulnerabilities") == NULL;
    char key[DIGEST_TEXT_MAX];
    size_t total = 0;

    for (size_t i = 0; i < SEVERITIES; i++) {
        size_t n = scan_count(report->details, i);

        total += n;
        sum->most[i] = n > sum->most[i] ? n : sum->most[i];
        json_object_set_new(counts, severity_names[i], json_integer((json_int_t)n));
    }
    if (!has_blob(report)) {
        sum->details = report->details;
        scan_each(sum->details, sum_entry, sum);
    } else if (total > 0 && reading->scan->has_list) {
        sum_blob(sum, &report->result->findings, total);
    } else if (total > 0) {
        digest_format(&report->result->findings, key);
        json_object_set_new(sum->to_count, key, json_integer((json_int_t)total));
    }
    if (sum->advisories != NULL && report->layer != NULL && !report->is_deleted) {
        json_object_set_new(document, "attachment", json_of_digest(report->layer));
    }
    json_object_set_new(document, "outcome", json_string(outcome_name(is_incomplete, total)));
    json_array_append_new(sum->reports, document);
    sum->is_incomplete = sum->is_incomplete || is_incomplete;
    sum->is_scanned = sum->is_scanned || !report->is_deleted;
}

/* The scans of a runnable manifest that failed, or have yet to happen. */
static void sum_missing(struct sum *sum, const struct image_manifest *manifest)
{
    const struct image_scan *scan = sum->reading.scan;
    struct scanner_record scanner;
    struct scan_record row;

    SCANNER_FOR_EACH (scanner, scan->txn) {
        if (scanner.tool == SCANNER_NO_TOOL) {
            continue;
        }
        if (catalog_scan(scan->txn, manifest->digest, scanner.name, &row) != OK) {
            sum->n_waiting += scanner_covers(scan->txn, &scanner, scan->repository);
        } else if (row.has_failure) {
            json_array_append_new(
                sum->failures, json_pack("{s:o, s:o, s:o, s:o}", "platform",
                                         json_of_text_or_null(bytes_of_string(manifest->platform)),
                                         "signer", json_of_text(row.scanner), "time",
                                         stamp_json(scan->txn, row.failure.time_ms), "cause",
                                         json_of_text(row.failure.cause)));
        }
    }
}

static void sum_manifest(void *data, const struct image_manifest *manifest)
{
    struct sum *sum = data;
    const struct image_scan *scan = sum->reading.scan;

    sum->is_scanned = false;
    sum->platform = manifest->platform;
    if (!read_reports(&sum->reading, manifest)) {
        return;
    }
    if (manifest_is_runnable(manifest->record)) {
        sum_missing(sum, manifest);
    }
    if (manifest->is_root) {
        sum->is_root_scanned = sum->is_scanned;
    } else if (!sum->is_root_scanned && !manifest->is_index && !sum->is_scanned) {
        json_array_append_new(sum->unscanned, json_of_text(bytes_of_string(manifest->platform)));
    }
    if (manifest->is_index && !sum->is_root_scanned) {
        sum->reading.cost += WALK_COST * image_scan_absent(scan->txn, scan->repository,
                                                           manifest->record, sum->absent);
    }
}

/* The worst first, and no more than fit into one answer. The counts include the rest. */
static json_t *list_json(const struct sum *sum)
{
    json_t *list = json_array(), *entry;
    const char *key;
    size_t size = 0;

    for (size_t i = 0; i < SEVERITIES; i++) {
        json_object_foreach(sum->entries[i], key, entry)
        {
            size += json_dumpb(entry, NULL, 0, JSON_COMPACT);
            if (size > LIST_MAX) {
                return list;
            }
            json_array_append(list, entry);
        }
    }
    return list;
}

static bool has_scanner(const struct image_scan *scan)
{
    struct scanner_record scanner;

    SCANNER_FOR_EACH (scanner, scan->txn) {
        if (scanner_covers(scan->txn, &scanner, scan->repository)) {
            return true;
        }
    }
    return false;
}

/* Is anything known to be missing, or not known to be there? */
static bool lacks_something(const struct sum *sum)
{
    return sum->is_incomplete || sum->is_unreadable || sum->reading.is_cut || sum->n_waiting > 0 ||
           json_array_size(sum->reports) == 0 || json_array_size(sum->unscanned) > 0 ||
           json_array_size(sum->failures) > 0;
}

json_t *image_scan_json(struct image_scan *scan, const struct digest *root)
{
    struct sum sum = {.reading = {.scan = scan, .take = sum_report}};
    json_t *counts, *document;
    bool is_covered = has_keys(scan) || has_scanner(scan);
    size_t total = 0;

    if (!is_covered && table_count(scan->txn, TABLE_SCANS) == 0) {
        return json_null();
    }
    sum.reports = json_array();
    sum.unscanned = json_array();
    sum.absent = json_array();
    sum.failures = json_array();
    for (size_t i = 0; i < SEVERITIES; i++) {
        sum.entries[i] = json_object();
        sum.counted[i] = json_object();
    }
    sum.to_count = json_object();
    if (scan->has_list) {
        sum.exceptions = scan_exceptions_for(
            scan->txn, scan->target.size > 0 ? scan->target : scan->repository, scan->now_ms);
        sum.advisories = scan->has_advisories ? json_object() : NULL;
    }
    if (!image_walk_present(scan->txn, scan->repository, root, sum_manifest, &sum)) {
        sum.reading.is_cut = true;
    }
    json_array_extend(sum.unscanned, sum.absent);
    count_blobs(&sum);
    json_decref(sum.to_count);
    json_decref(sum.exceptions);
    scan->cost += sum.reading.cost + sum.n_read * ENTRY_COST;
    counts = json_object();
    document = json_pack(
        "{s:o, s:o, s:o, s:o, s:I, s:I, s:b, s:b, s:o*, s:o*}", "counts", counts, "reports",
        sum.reports, "unscanned", sum.unscanned, "failures", sum.failures, "waiting",
        (json_int_t)sum.n_waiting, "unverified", (json_int_t)sum.reading.n_unverified, "is_cut",
        (int)(sum.reading.is_cut || sum.is_unreadable), "is_unreadable", (int)sum.is_unreadable,
        "list", scan->has_list ? list_json(&sum) : NULL, "advisories", sum.advisories);
    for (size_t i = 0; i < SEVERITIES; i++) {
        size_t n = json_object_size(sum.counted[i]);

        json_object_set_new(counts, severity_names[i],
                            json_integer((json_int_t)(n > sum.most[i] ? n : sum.most[i])));
        total += n + sum.most[i];
        json_decref(sum.entries[i]);
        json_decref(sum.counted[i]);
    }
    json_object_set_new(document, "absent", sum.absent);
    json_object_set_new(document, "outcome",
                        json_string(outcome_name(lacks_something(&sum), total)));
    /* Without a scanner here, it may still have been scanned in another repository. */
    if (!is_covered && json_array_size(sum.reports) == 0) {
        json_decref(document);
        return json_null();
    }
    return document;
}

/* --- the absence of a vulnerability ----------------------------------------------------------- */

struct absence {
    struct reading reading;
    struct scan_query query;
    char entry[SCAN_QUERY_MAX + 3]; /* How its entries begin in the text of details. */
    const struct scan_witness *witness;
    bool is_witnessed, is_root_witnessed; /* is_witnessed: the current manifest. */
    bool has_image, is_refuted;
};

uint64_t image_scan_known_ms(const json_t *details)
{
    uint64_t time_ms;

    return clock_parse(json_member_bytes(details, "dbTime"), &time_ms) == OK ||
                   clock_parse(json_member_bytes(details, "time"), &time_ms) == OK
               ? time_ms
               : 0;
}

static void check_report(struct reading *reading, const struct report *report)
{
    struct absence *absence = container_of(reading, struct absence, reading);
    const json_t *details = report->details;
    uint64_t known_ms = report->result != NULL ? report->result->database_ms
                                               : image_scan_known_ms(details);
    /* A witness of an earlier version has found the vulnerability with the same blind spots. */
    unsigned gaps = scan_gaps_of(details, report->result != NULL) &
                    ~SCAN_GAP_BIT(SCAN_GAP_OLD_WORKER);
    json_t *matches = json_array();
    /* may_be_in_results() has searched the blobs. */
    bool has_all_ids = has_blob(report) || scan_query_match(&absence->query, details, matches);

    if (json_array_size(matches) > 0) {
        absence->is_refuted = true;
    } else if (bytes_equal(report->signer, absence->witness->signer) &&
               known_ms >= absence->witness->known_ms && has_all_ids && !report->is_deleted &&
               gaps == 0 && json_object_get(details, "nothing") == NULL) {
        absence->is_witnessed = true;
    }
    json_decref(matches);
}

/* When a vulnerability is new, every release has it. This spares parsing them all. A blob that
 * cannot be read may have it. */
static bool may_be_in_results(const struct absence *absence, const struct digest *digest)
{
    const struct image_scan *scan = absence->reading.scan;
    struct scan_record row;

    SCAN_FOR_EACH(row, scan->txn, digest)
    {
        const struct kept_result *result = &row.result;

        if (row.has_result && (result->findings.algorithm != 0
                                   ? scan->source->find(scan->source, &result->findings,
                                                        &absence->query) != SCAN_ABSENT
                                   : memmem(result->details.data, result->details.size,
                                            absence->entry, strlen(absence->entry)) != NULL)) {
            return true;
        }
    }
    return false;
}

static void check_manifest(void *data, const struct image_manifest *manifest)
{
    struct absence *absence = data;
    const struct image_scan *scan = absence->reading.scan;

    absence->is_witnessed = false;
    absence->is_refuted = absence->is_refuted || may_be_in_results(absence, manifest->digest);
    if (absence->is_refuted || !read_reports(&absence->reading, manifest)) {
        return;
    }
    if (manifest->is_root) {
        absence->is_root_witnessed = absence->is_witnessed;
    }
    if (!manifest->is_index) {
        absence->has_image = true;
        absence->is_refuted = absence->is_refuted ||
                              !(absence->is_witnessed || absence->is_root_witnessed);
    } else if (!absence->is_root_witnessed) {
        absence->is_refuted = absence->is_refuted || image_scan_absent(scan->txn, scan->repository,
                                                                       manifest->record, NULL) > 0;
    }
}

bool image_scan_lacks(struct image_scan *scan, const struct digest *root, const char *id,
                      const struct scan_witness *witness)
{
    struct absence absence = {.reading = {.scan = scan, .take = check_report}, .witness = witness};
    bool is_whole;

    if (scan_query_read(bytes_of_string(id), BYTES_NONE, &absence.query, NULL) != OK) {
        return false;
    }
    snprintf(absence.entry, sizeof absence.entry, "\"%.*s ", (int)SCAN_QUERY_MAX, id);
    is_whole = image_walk_present(scan->txn, scan->repository, root, check_manifest, &absence);
    scan->cost += WALK_COST + absence.reading.cost;
    return is_whole && absence.has_image && !absence.is_refuted && !absence.reading.is_cut;
}
