#include "node/api/lists/stage_state_image.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "node/api/lists/stage_state_cache.h"
#include "promotion/evaluation/regate.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/scan_judge.h"
#include "promotion/record/scan_exceptions.h"
#include "promotion/reports/severity.h"
#include "promotion/scans/image_scan.h"
#include "store/catalog/scans/scanners.h"

constexpr unsigned FINDINGS_LISTED = 1000;
constexpr size_t VALUE_MAX = 4 * 1024 * 1024; /* In bytes, of a value in the cache. */

struct reading {
    const struct image_question *question;
    bool is_unreadable, is_cut;
};

/* --- vulnerabilities -------------------------------------------------------------------------- */

/* It has no source, and so reads only the summaries. */
static struct image_scan scan_of(const struct image_question *question)
{
    return (struct image_scan){.txn = question->image.txn,
                               .pipeline = question->pipeline,
                               .repository = question->image.repository,
                               .now_ms = question->image.now_ms};
}

static void add_input(void *inputs, const struct image_report *report)
{
    if (report->has_findings) {
        json_array_append_new(inputs, stage_cache_report(report));
    }
}

/* Returns false if some findings are missing, so that nothing may be cached. */
static bool key_of_details(const struct image_question *question, size_t n_listed,
                           struct digest *out)
{
    const struct regate *image = &question->image;
    struct image_scan scan = scan_of(question);
    json_t *inputs = json_pack(
        "[s, I, o?]", "details", (json_int_t)n_listed,
        n_listed > 0 ? scan_exceptions_for(image->txn, image->repository, image->now_ms) : NULL);
    bool is_whole = image_scan_visit(&scan, image->digest, add_input, inputs);

    stage_cache_key(inputs, out);
    return is_whole;
}

static json_t *find_cached(const struct digest *key)
{
    struct buffer text;
    json_t *value = NULL;

    buffer_init(&text, VALUE_MAX);
    if (stage_cache_find(key, &text) &&
        json_parse(buffer_view(&text), VALUE_MAX, &value, NULL) != OK) {
        value = NULL;
    }
    buffer_release(&text);
    return value;
}

static void add_cached(const struct digest *key, const json_t *value)
{
    struct buffer text;

    buffer_init(&text, VALUE_MAX);
    json_write(&text, value);
    if (buffer_status(&text) == OK) {
        stage_cache_add(key, buffer_view(&text));
    }
    buffer_release(&text);
}

/* {"counts", "list"} from the reports themselves; the caller owns it. Exceptions are only named,
 * since the key of the cache does not cover their reasons. */
static json_t *read_details(struct reading *reading, size_t n_listed)
{
    struct image_scan scan = scan_of(reading->question);
    json_t *whole, *details, *finding;
    size_t i;

    scan.source = reading->question->source;
    scan.has_list = n_listed > 0;
    scan.n_severities = n_listed;
    scan.list_max = FINDINGS_LISTED;
    whole = image_scan_json(&scan, reading->question->image.digest);
    reading->is_unreadable = json_is_true(json_object_get(whole, "is_unreadable"));
    reading->is_cut = json_is_true(json_object_get(whole, "is_cut"));
    json_array_foreach(json_object_get(whole, "list"), i, finding)
    {
        json_t *name = json_object_get(json_object_get(finding, "exception"), "name");

        if (name != NULL) {
            json_object_set(finding, "exception", name);
        }
        json_object_del(finding, "platforms");
    }
    details = json_pack("{s:O, s:O*}", "counts", json_object_get(whole, "counts"), "list",
                        json_object_get(whole, "list"));
    json_decref(whole);
    return details;
}

static void take_counts(struct image_state *state, const json_t *document)
{
    for (size_t i = 0; i < SEVERITIES; i++) {
        state->counts[i] =
            json_member_int(json_object_get(document, "counts"), severity_names[i], 0);
    }
}

/* Replace the counts of the summaries, and list the findings of n_listed severities. */
static void add_details(struct reading *reading, size_t n_listed, struct image_state *state)
{
    struct digest key;
    bool has_key = key_of_details(reading->question, n_listed, &key);
    json_t *details = has_key ? find_cached(&key) : NULL, *finding;
    size_t i;

    if (details == NULL) {
        details = read_details(reading, n_listed);
        if (has_key && !reading->is_cut && !reading->is_unreadable) {
            add_cached(&key, details);
        }
    }
    take_counts(state, details);
    json_array_foreach(json_object_get(details, "list"), i, finding)
    {
        const char *name = json_member_string(finding, "exception");

        if (name != NULL) {
            json_object_set_new(finding, "exception",
                                scan_exception_json(reading->question->image.txn, name));
        }
        json_array_append(state->findings, finding);
    }
    json_decref(details);
}

/* The summaries have the highest count of any report. That is enough unless findings are to be
 * listed, or several reports may share some. */
static void find_vulnerabilities(struct reading *reading, const json_t *summaries,
                                 struct image_state *state)
{
    size_t n_reports = json_array_size(json_object_get(summaries, "reports"));
    size_t n_listed = reading->question->n_listed, n;

    state->has_counts = n_reports > 0;
    state->findings = n_listed > 0 ? json_array() : NULL;
    take_counts(state, summaries);
    if (image_state_count(state, n_listed) > 0) {
        add_details(reading, n_listed, state);
    } else if (n_reports > 1 && image_state_count(state, SEVERITIES) > 0) {
        add_details(reading, 0, state);
    }
    n = json_array_size(state->findings);
    state->is_cut = (int64_t)n < image_state_count(state, n_listed) || n == FINDINGS_LISTED;
}

/* --- what is not known ------------------------------------------------------------------------ */

/* A result from an old database says nothing about the vulnerabilities of today. */
static bool is_outdated(const struct regate *image, const json_t *report)
{
    struct scanner_record scanner;
    uint64_t database_ms;

    if (json_is_true(json_object_get(report, "is_attached"))) {
        return false;
    }
    return catalog_scanner(image->txn, json_member_bytes(report, "signer"), &scanner) != OK ||
           clock_parse(json_member_bytes(report, "database_time"), &database_ms) != OK ||
           database_ms < scanner.newest_database_ms ||
           (scanner.database_max_age_ms > 0 &&
            image->now_ms > database_ms + scanner.database_max_age_ms);
}

/* scan was read without a source. NULL: nothing is missing. */
static const char *gap_of(const struct reading *reading, const json_t *scan, bool is_image)
{
    const json_t *reports = json_object_get(scan, "reports"), *report;
    bool is_unverified = json_member_int(scan, "unverified", 0) > 0, is_old = false;
    bool is_incomplete = reading->is_cut ||
                         bytes_equal_string(json_member_bytes(scan, "outcome"), "incomplete");
    size_t i;

    if (json_array_size(reports) == 0) {
        return !is_image ? NULL : is_unverified ? "unverified" : "not_scanned";
    }
    json_array_foreach(reports, i, report)
    {
        is_old |= is_outdated(&reading->question->image, report);
    }
    return reading->is_unreadable ? "unreadable"
           : is_incomplete        ? "incomplete"
           : is_unverified        ? "unverified"
           : is_old               ? "outdated"
                                  : NULL;
}

/* --- gates ------------------------------------------------------------------------------------ */

/* Computes the excerpt that the leader would write to the log for a real promotion. */
static bool answer_gate(void *data, const struct scan_question *question, struct buffer *excerpt)
{
    struct reading *reading = data;
    struct scan_source *source = reading->question->source;
    const struct scan_report *report;
    struct digest key;

    stage_cache_key(json_pack("[s, o, o]", "excerpt", json_of_digest(&question->report),
                              json_of_digest(&question->digest)),
                    &key);
    if (stage_cache_find(&key, excerpt)) {
        return true;
    }
    report = source->report(source, &(struct scan_stored){.digest = question->report});
    if (report == NULL) {
        reading->is_unreadable = true;
        return false;
    }
    scan_judge_answer(question->text, report, excerpt);
    if (buffer_status(excerpt) != OK) {
        return false;
    }
    stage_cache_add(&key, buffer_view(excerpt));
    return true;
}

/* --- the image -------------------------------------------------------------------------------- */

int64_t image_state_count(const struct image_state *state, size_t n)
{
    int64_t sum = 0;

    for (size_t i = 0; i < n; i++) {
        sum += state->counts[i];
    }
    return sum;
}

bool image_state_has_warning(const struct image_state *state)
{
    const json_t *gate;
    size_t i;

    json_array_foreach(state->gates, i, gate)
    {
        if (bytes_equal_string(json_member_bytes(gate, "result"), gate_result_name(GATE_WARN))) {
            return true;
        }
    }
    return false;
}

void image_state_find(const struct image_question *question, struct image_state *out)
{
    struct reading reading = {.question = question};
    /* A promotion requires only that the scanner covers the source repository. */
    const struct scan_asker asker = {
        .data = &reading, .answer = answer_gate, .takes_any_result = true};
    struct image_scan scan = scan_of(question);
    json_t *summaries = image_scan_json(&scan, question->image.digest);
    struct regate image = question->image;

    *out = (struct image_state){.is_image = regate_is_image(&image), .gates = json_array()};
    find_vulnerabilities(&reading, summaries, out);
    image.asker = &asker;
    out->result = regate_decide(&image, out->gates);
    out->unknown = gap_of(&reading, summaries, out->is_image);
    if (out->unknown == NULL && out->result == REGATE_UNKNOWN) {
        out->unknown = "undecided";
    }
    json_decref(summaries);
}

void image_state_release(struct image_state *state)
{
    json_decref(state->gates);
    json_decref(state->findings);
}
