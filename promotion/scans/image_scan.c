#include "promotion/scans/image_scan.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/grow.h"
#include "base/json.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/report.h"
#include "promotion/gates/evidence.h"
#include "promotion/gates/fact_summary.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/refused_reports.h"
#include "promotion/gates/vulnerabilities.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/findings.h"
#include "promotion/record/image_walk.h"
#include "promotion/record/scan_exceptions.h"
#include "promotion/record/scan_search.h"
#include "promotion/reports/scan_gaps.h"
#include "promotion/reports/severity.h"
#include "promotion/scans/finding_list.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/scans/scanners.h"
#include "store/catalog/scans/scans.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr size_t COST_MAX = 8 * 1024 * 1024;      /* The cost limit for one image. */
constexpr size_t PAGE_SIZE_MAX = 7 * 1024 * 1024; /* Bytes of rows and advisories. */
constexpr unsigned MANIFEST_COST = 4096;
constexpr unsigned WALK_COST = 256;
constexpr unsigned FINDING_COST = 32;
constexpr unsigned FINDINGS_READ_MAX = 1000000; /* In all reports about one image. */
constexpr int STAMP_DIGITS = 16;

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

bool scan_stored_of(struct bytes details, const struct kept_result *result, struct scan_stored *out)
{
    *out = (struct scan_stored){};
    if (scan_text_report(details, &out->digest)) {
        return true;
    }
    out->is_former = true;
    if (result != NULL && result->findings.algorithm != 0) {
        out->digest = result->findings;
        return true;
    }
    if (!scan_text_has_findings(details)) {
        return false;
    }
    out->text = details;
    digest_of(DIGEST_SHA256, details, &out->digest);
    return true;
}

struct reading {
    const struct image_scan *scan;
    void (*take)(void *data, const struct image_report *report);
    void *data;
    json_t *refused; /* Collects the refused reports, unless it is NULL. */
    size_t cost, n_unverified;
    bool is_cut;
};

static bool has_keys(const struct image_scan *scan)
{
    return scan->pipeline != NULL && scan->pipeline->trust != NULL;
}

static void take_report(struct reading *reading, struct bytes details, struct image_report report)
{
    report.details = details;
    report.has_findings = scan_stored_of(details, report.result, &report.stored);
    reading->is_cut = reading->is_cut || !report.has_findings;
    reading->take(reading->data, &report);
}

static void take_fact(struct reading *reading, const struct evidence_case *one,
                      const struct evidence_fact *fact, struct image_report report)
{
    json_t *summary = fact_summary(one, fact);

    report.signer = fact->signer;
    report.summary = summary;
    report.layer = &fact->blob;
    take_report(reading, fact->details, report);
    json_decref(summary);
}

static bool read_refusal(struct reading *reading, const struct evidence_case *one)
{
    struct finding_refusal refusal;

    if (!refused_reports_find(one, &refusal)) {
        return false;
    }
    if (reading->refused != NULL) {
        json_array_append_new(reading->refused,
                              json_pack("{s:o, s:o, s:o}", "platform",
                                        json_of_text_or_null(bytes_of_string(one->platform)),
                                        "digest", json_of_digest(&refusal.evidence), "cause",
                                        json_of_text(refusal.text)));
    }
    return true;
}

static struct scan_doubts read_attached(struct reading *reading,
                                        const struct image_manifest *manifest)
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
    struct scan_doubts doubts;

    findings_load(scan->txn, scan->repository, manifest->digest, manifest->index,
                  &scan->pipeline->trust_revision, scan->now_ms, &one.findings);
    vulnerabilities_keep_reports(&one);
    for (size_t i = 0; i < findings->n_facts; i++) {
        take_fact(reading, &one, &findings->facts[i], (struct image_report){.manifest = manifest});
    }
    for (size_t i = 0; i < findings->n_withdrawn; i++) {
        take_fact(reading, &one, &findings->withdrawn[i],
                  (struct image_report){.manifest = manifest, .is_deleted = true});
    }
    doubts = (struct scan_doubts){.is_unverified = findings->n_unverified > 0,
                                  .is_refused = read_refusal(reading, &one),
                                  .is_too_much = findings->is_too_much};
    reading->n_unverified += findings->n_unverified;
    reading->is_cut = reading->is_cut || doubts.is_refused || doubts.is_too_much;
    reading->cost += findings->details;
    findings_release(&one.findings);
    parsed_facts_release(&parsed);
    return doubts;
}

struct scan_doubts
image_scan_visit_attached(const struct image_scan *scan, const struct digest *digest,
                          void (*visit)(void *data, const struct image_report *report), void *data)
{
    return read_attached(&(struct reading){.scan = scan, .take = visit, .data = data},
                         &(struct image_manifest){.digest = digest, .platform = ""});
}

static void read_results(struct reading *reading, const struct image_manifest *manifest)
{
    struct scan_record row;

    SCAN_FOR_EACH(row, reading->scan->txn, manifest->digest)
    {
        if (row.has_result) {
            struct bytes text = row.result.details;
            json_t *summary = json_loadb((const char *)text.data, text.size, 0, NULL);

            take_report(reading, text,
                        (struct image_report){.manifest = manifest,
                                              .signer = row.scanner,
                                              .summary = summary,
                                              .result = &row.result});
            reading->cost += text.size;
            json_decref(summary);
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
        (void)read_attached(reading, manifest);
    }
    return true;
}

static void visit_manifest(void *reading, const struct image_manifest *manifest)
{
    (void)read_reports(reading, manifest);
}

bool image_scan_visit(struct image_scan *scan, const struct digest *root,
                      void (*visit)(void *data, const struct image_report *report), void *data)
{
    struct reading reading = {.scan = scan, .take = visit, .data = data};
    bool is_whole = image_walk_present(scan->txn, scan->repository, root, visit_manifest, &reading);

    scan->cost += reading.cost;
    return is_whole && !reading.is_cut;
}

/* --- their sum -------------------------------------------------------------------------------- */

/* A report that has findings. */
struct found {
    struct scan_stored stored;
    json_t *platform;
    size_t counts[SEVERITIES], total;
};

struct sum {
    struct reading reading;
    bool is_scanned, is_root_scanned; /* is_scanned: the current manifest. */
    size_t n_waiting;
    json_t *reports, *unscanned, *absent, *failures;
    struct found *found;
    size_t n_found, room;
    struct finding_list list;
    size_t counts[SEVERITIES]; /* In the list. */
    size_t most[SEVERITIES];   /* In one report whose findings are not all in the list. */
    bool is_incomplete, is_unreadable;
};

static const char *outcome_name(bool is_incomplete, size_t n_findings)
{
    return is_incomplete ? "incomplete" : n_findings > 0 ? "findings" : "clean";
}

/* The document takes counts and gaps. */
static json_t *report_json(struct catalog_txn *txn, const struct image_report *report,
                           json_t *counts, json_t *gaps)
{
    const struct kept_result *result = report->result;
    const json_t *details = report->summary;
    json_t *document = json_pack(
        "{s:o, s:s?, s:o, s:s?, s:s?, s:s?, s:o, s:b, s:b}", "platform",
        json_of_text_or_null(bytes_of_string(report->manifest->platform)), "scanner",
        json_member_string(details, "scanner"), "signer", json_of_text(report->signer), "time",
        json_member_string(details, "time"), "database_time", json_member_string(details, "dbTime"),
        "nothing", json_member_string(details, "nothing"), "counts", counts, "is_deleted",
        (int)report->is_deleted, "is_attached", (int)(result == NULL));

    json_object_set_new(document, "incomplete", gaps);
    if (bytes_equal_string(json_member_bytes(details, "time"), REPORT_TIME_UNREADABLE)) {
        json_object_set_new(document, "time", json_null());
    }
    if (bytes_equal_string(json_member_bytes(details, "dbTime"), REPORT_TIME_UNREADABLE)) {
        json_object_set_new(document, "database_time", json_null());
    }
    if (result != NULL) {
        json_object_set_new(document, "time", stamp_json(txn, result->time_ms));
        json_object_set_new(document, "database_time", json_of_time(result->database_ms));
        json_object_set_new(document, "system", json_of_text_or_null(result->system));
        json_object_set_new(document, "packages", json_integer((json_int_t)result->n_packages));
    }
    return document;
}

static void sum_report(void *data, const struct image_report *report)
{
    struct sum *sum = data;
    const struct image_scan *scan = sum->reading.scan;
    json_t *gaps = scan_gaps_json(report->summary, report->result != NULL);
    json_t *counts = json_object(), *document = report_json(scan->txn, report, counts, gaps);
    bool is_incomplete = json_array_size(gaps) > 0 || !report->has_findings ||
                         json_object_get(report->summary, "nothing") != NULL;
    struct found found = {.stored = report->stored};

    for (size_t i = 0; i < SEVERITIES; i++) {
        found.counts[i] = scan_summary_total(report->summary, i);
        found.total += found.counts[i];
        json_object_set_new(counts, severity_names[i], json_integer((json_int_t)found.counts[i]));
    }
    if (found.total > 0 && report->has_findings) {
        found.platform = json_of_text(bytes_of_string(report->manifest->platform));
        sum->found = array_grow(sum->found, sum->n_found, &sum->room, sizeof found);
        sum->found[sum->n_found++] = found;
    }
    if (!report->has_findings) {
        json_object_set_new(document, "is_too_large", json_true());
    }
    if (scan->has_advisories && report->layer != NULL && !report->is_deleted) {
        json_object_set_new(document, "attachment", json_of_digest(report->layer));
    }
    json_object_set_new(document, "outcome", json_string(outcome_name(is_incomplete, found.total)));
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

/* --- their findings --------------------------------------------------------------------------- */

/* Summaries have the numbers, but do not tell which findings two reports have in common. */
static bool needs_findings(const struct sum *sum)
{
    const struct image_scan *scan = sum->reading.scan;
    bool has_others = false;

    for (size_t i = 1; i < sum->n_found; i++) {
        has_others |= !digest_equal(&sum->found[i].stored.digest, &sum->found[0].stored.digest);
    }
    return scan->source != NULL && (scan->has_list || has_others);
}

/* Returns false if the list lacks some of them. */
static bool add_findings(struct sum *sum, const struct found *found, size_t *n_read)
{
    struct scan_source *source = sum->reading.scan->source;
    const struct scan_report *report;

    if (*n_read + found->total > FINDINGS_READ_MAX) {
        sum->reading.is_cut = true;
        return false;
    }
    *n_read += found->total;
    report = source->report(source, &found->stored);
    if (report == NULL) {
        sum->is_unreadable = true;
        return false;
    }
    (void)finding_list_add(&sum->list, report, json_string_value(found->platform));
    sum->reading.is_cut = sum->reading.is_cut || report->is_partial;
    return !report->is_partial;
}

static void sum_findings(struct sum *sum)
{
    bool is_needed = needs_findings(sum);
    size_t n_read = 0;

    for (const struct found *found = sum->found; found != NULL && found < sum->found + sum->n_found;
         found++) {
        if (!is_needed || !add_findings(sum, found, &n_read)) {
            for (size_t i = 0; i < SEVERITIES; i++) {
                sum->most[i] = found->counts[i] > sum->most[i] ? found->counts[i] : sum->most[i];
            }
        }
        json_decref(found->platform);
    }
    finding_list_count(&sum->list, sum->counts);
    finding_list_sort(&sum->list);
    sum->reading.cost += n_read * FINDING_COST;
}

/* A position is the stamp of the reports and the number of a row, so that the pages of a list
 * cannot come from different scans. */
static void write_stamp(const struct sum *sum, char out[STAMP_DIGITS + 1])
{
    char text[DIGEST_TEXT_MAX];
    struct buffer digests;
    struct digest stamp;

    buffer_init(&digests, (sum->n_found + 1) * DIGEST_TEXT_MAX);
    for (size_t i = 0; i < sum->n_found; i++) {
        digest_format(&sum->found[i].stored.digest, text);
        buffer_append_string(&digests, text);
    }
    buffer_print(&digests, "%zu", sum->list.n); /* It is less while a report is unreadable. */
    digest_of(DIGEST_SHA256, buffer_view(&digests), &stamp);
    buffer_release(&digests);
    digest_format(&stamp, text);
    snprintf(out, STAMP_DIGITS + 1, "%.*s", STAMP_DIGITS, strchr(text, ':') + 1);
}

/* SIZE_MAX: the position is not of this list. */
static size_t first_row(struct bytes last, const char *stamp)
{
    uint64_t row = 0;

    return last.size == 0 || (bytes_starts_with(last, bytes_of_string(stamp)) &&
                              bytes_to_uint(bytes_slice(last, STAMP_DIGITS, last.size), &row) == OK)
               ? row
               : SIZE_MAX;
}

static size_t end_row(const struct image_scan *scan, const struct finding_list *list)
{
    size_t end = 0;

    for (size_t i = 0; i < SEVERITIES && (scan->n_severities == 0 || i < scan->n_severities); i++) {
        end += list->counts[i];
    }
    return scan->list_max > 0 && scan->list_max < end ? scan->list_max : end;
}

static void add_list(struct image_scan *scan, const struct sum *sum, json_t *document)
{
    const struct finding_list *list = &sum->list;
    json_t *exceptions = scan_exceptions_for(
        scan->txn, scan->target.size > 0 ? scan->target : scan->repository, scan->now_ms);
    json_t *rows = json_array(), *advisories = scan->has_advisories ? json_object() : NULL;
    size_t i = 0, end = end_row(scan, list), size = 0;
    char stamp[STAMP_DIGITS + 1] = "";

    if (scan->is_paged) {
        write_stamp(sum, stamp);
        i = first_row(scan->last, stamp);
        scan->is_stale = i == SIZE_MAX;
    }
    for (; i < end && size < PAGE_SIZE_MAX; i++) {
        json_t *row = finding_list_json(list, i);

        json_object_set_new(row, "platforms", finding_list_platforms(list, i));
        finding_list_mark(list, i, scan->txn, exceptions, row);
        if (advisories != NULL) {
            size += finding_list_add_advisory(list, i, advisories, row);
        }
        size = scan->is_paged ? size + json_dumpb(row, NULL, 0, JSON_COMPACT) : 0;
        json_array_append_new(rows, row);
    }
    json_object_update_new(document,
                           json_pack("{s:o, s:o*}", "list", rows, "advisories", advisories));
    if (scan->is_paged) {
        json_object_set_new(document, "last",
                            i < end ? json_sprintf("%s%zu", stamp, i) : json_null());
    }
    json_decref(exceptions);
}

/* --- the document ----------------------------------------------------------------------------- */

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
    return (sum->reading.scan->doubts_unverified && sum->reading.n_unverified > 0) ||
           sum->is_incomplete || sum->is_unreadable || sum->reading.is_cut || sum->n_waiting > 0 ||
           json_array_size(sum->reports) == 0 || json_array_size(sum->unscanned) > 0 ||
           json_array_size(sum->failures) > 0;
}

/* The document takes the lists of the sum. */
static json_t *sum_json(const struct sum *sum)
{
    json_t *counts = json_object();
    size_t total = 0;

    for (size_t i = 0; i < SEVERITIES; i++) {
        size_t n = sum->counts[i] > sum->most[i] ? sum->counts[i] : sum->most[i];

        json_object_set_new(counts, severity_names[i], json_integer((json_int_t)n));
        total += n;
    }
    return json_pack("{s:o, s:o, s:o, s:o, s:I, s:I, s:b, s:b, s:o, s:o, s:s}", "counts", counts,
                     "reports", sum->reports, "unscanned", sum->unscanned, "failures",
                     sum->failures, "waiting", (json_int_t)sum->n_waiting, "unverified",
                     (json_int_t)sum->reading.n_unverified, "is_cut",
                     (int)(sum->reading.is_cut || sum->is_unreadable), "is_unreadable",
                     (int)sum->is_unreadable, "absent", sum->absent, "refused",
                     sum->reading.refused, "outcome", outcome_name(lacks_something(sum), total));
}

json_t *image_scan_json(struct image_scan *scan, const struct digest *root)
{
    struct sum sum = {.reading = {.scan = scan, .take = sum_report, .data = &sum}};
    bool is_covered = has_keys(scan) || has_scanner(scan);
    json_t *document;

    if (!is_covered && table_count(scan->txn, TABLE_SCANS) == 0) {
        return json_null();
    }
    sum.reports = json_array();
    sum.unscanned = json_array();
    sum.absent = json_array();
    sum.failures = json_array();
    sum.reading.refused = json_array();
    if (!image_walk_present(scan->txn, scan->repository, root, sum_manifest, &sum)) {
        sum.reading.is_cut = true;
    }
    json_array_extend(sum.unscanned, sum.absent);
    sum_findings(&sum);
    document = sum_json(&sum);
    if (json_array_size(sum.reports) == 0) {
        json_object_set_new(document, "has_scanner", json_boolean(has_scanner(scan)));
    }
    if (scan->has_list && scan->source != NULL) {
        add_list(scan, &sum, document);
    }
    scan->cost += sum.reading.cost;
    finding_list_release(&sum.list);
    free(sum.found);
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
    const struct scan_witness *witness;
    bool is_witnessed, is_root_witnessed; /* is_witnessed: the current manifest. */
    bool has_image, is_refuted;
};

struct scan_witness scan_witness_of(struct bytes signer, struct bytes scanner, uint64_t known_ms)
{
    struct scan_witness witness = {.signer = signer, .known_ms = known_ms};

    digest_of(DIGEST_SHA256, scan_tool_of(scanner), &witness.tool);
    return witness;
}

/* The time of an attached report's database, or else of its scan; 0: it has neither. */
static uint64_t known_ms_of(const json_t *summary)
{
    uint64_t time_ms;

    return clock_parse(json_member_bytes(summary, "dbTime"), &time_ms) == OK ||
                   clock_parse(json_member_bytes(summary, "time"), &time_ms) == OK
               ? time_ms
               : 0;
}

struct scan_witness scan_witness_of_report(struct bytes signer, const json_t *summary,
                                           const struct kept_result *result)
{
    return scan_witness_of(signer, json_member_bytes(summary, "scanner"),
                           result != NULL ? result->database_ms : known_ms_of(summary));
}

static bool would_find_again(const struct image_report *report, const struct scan_witness *witness)
{
    struct scan_witness own =
        scan_witness_of_report(report->signer, report->summary, report->result);

    return bytes_equal(own.signer, witness->signer) && digest_equal(&own.tool, &witness->tool) &&
           own.known_ms >= witness->known_ms;
}

/* A report that cannot be read may have it. */
static bool may_have(const struct absence *absence, const struct scan_stored *stored)
{
    struct scan_source *source = absence->reading.scan->source;

    return source->find(source, stored, &absence->query) != SCAN_ABSENT;
}

static void check_report(void *data, const struct image_report *report)
{
    struct absence *absence = data;
    const json_t *summary = report->summary;
    /* A witness of an earlier version has found the vulnerability with the same blind spots. */
    unsigned gaps = scan_gaps_of(summary, report->result != NULL) &
                    ~SCAN_GAP_BIT(SCAN_GAP_OLD_WORKER);

    if (!report->has_findings || (report->result == NULL && may_have(absence, &report->stored))) {
        absence->is_refuted = true;
    } else if (would_find_again(report, absence->witness) && !report->is_deleted && gaps == 0 &&
               json_object_get(summary, "nothing") == NULL) {
        absence->is_witnessed = true;
    }
}

/* When a vulnerability is new, every release has it. This spares parsing all their summaries. */
static bool may_be_in_results(const struct absence *absence, const struct digest *digest)
{
    struct scan_stored stored;
    struct scan_record row;

    SCAN_FOR_EACH(row, absence->reading.scan->txn, digest)
    {
        if (row.has_result && (!scan_stored_of(row.result.details, &row.result, &stored) ||
                               may_have(absence, &stored))) {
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
    struct absence absence = {.reading = {.scan = scan, .take = check_report, .data = &absence},
                              .witness = witness};
    bool is_whole;

    if (scan_query_read(bytes_of_string(id), BYTES_NONE, &absence.query, NULL) != OK) {
        return false;
    }
    is_whole = image_walk_present(scan->txn, scan->repository, root, check_manifest, &absence);
    scan->cost += WALK_COST + absence.reading.cost;
    return is_whole && absence.has_image && !absence.is_refuted && !absence.reading.is_cut;
}
