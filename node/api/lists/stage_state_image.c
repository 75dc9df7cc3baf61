#include "node/api/lists/stage_state_image.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "node/api/lists/stage_state_cache.h"
#include "promotion/evaluation/regate.h"
#include "promotion/evidence/severity.h"
#include "promotion/gates/scan_judge.h"
#include "promotion/record/scan_exceptions.h"
#include "promotion/scans/image_scan.h"
#include "store/catalog/scans/scanners.h"
#include "store/catalog/scans/scans.h"

#include <stdlib.h>

constexpr unsigned FINDINGS_LISTED = 1000;
constexpr size_t VALUE_MAX = 4 * 1024 * 1024; /* In bytes, of a value in the cache. */

struct reading {
    const struct image_question *question;
    struct scan_source source; /* The one that image_scan_json() gets. */
    json_t *blobs;             /* The digests that note_blob() was asked for. */
    json_t *part;              /* The last result of read_worst(). */
    bool is_unreadable, is_cut;
};

/* --- vulnerabilities -------------------------------------------------------------------------- */

/* Pretends that the blob has no findings. */
static const json_t *note_blob(struct scan_source *source, const struct digest *blob)
{
    struct reading *reading = container_of(source, struct reading, source);

    json_array_append_new(reading->blobs, json_of_digest(blob));
    return json_null();
}

/* Hides the severities that are not listed, which usually have most of the findings. */
static const json_t *read_worst(struct scan_source *source, const struct digest *blob)
{
    struct reading *reading = container_of(source, struct reading, source);
    const struct image_question *question = reading->question;
    const json_t *details = question->source->findings(question->source, blob);
    json_t *lists;

    if (details == NULL) {
        return NULL;
    }
    lists = json_copy(json_object_get(details, "vulnerabilities"));
    for (size_t i = question->n_listed; i < SEVERITIES; i++) {
        json_object_del(lists, severity_names[i]);
    }
    json_decref(reading->part);
    reading->part = json_copy((json_t *)(uintptr_t)details);
    json_object_set_new(reading->part, "vulnerabilities", lists);
    return reading->part;
}

static json_t *read_scan(const struct image_question *question, struct scan_source *source,
                         bool has_list)
{
    struct image_scan scan = {.txn = question->image.txn,
                              .pipeline = question->pipeline,
                              .repository = question->image.repository,
                              .source = source,
                              .now_ms = question->image.now_ms,
                              .has_list = has_list};

    return image_scan_json(&scan, question->image.digest);
}

/* The scan as far as the catalog has it. The blobs that it lacks are then in reading->blobs. */
static json_t *read_without_blobs(struct reading *reading, bool has_list)
{
    json_array_clear(reading->blobs);
    reading->source.findings = note_blob;
    return read_scan(reading->question, &reading->source, has_list);
}

/* Takes ownership of inputs. */
static void key_of(json_t *inputs, struct digest *key)
{
    char *text = json_dumps(inputs, JSON_COMPACT);

    CHECK(text != NULL);
    digest_of(DIGEST_SHA256, bytes_of_string(text), key);
    free(text);
    json_decref(inputs);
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

/* Notes what a scan that was read with its blobs lacks. The value is cached only if it is whole. */
static void keep(struct reading *reading, const struct digest *key, const json_t *scan,
                 const json_t *value)
{
    struct buffer text;

    reading->is_unreadable |= json_is_true(json_object_get(scan, "is_unreadable"));
    if (json_is_true(json_object_get(scan, "is_cut"))) {
        reading->is_cut = true;
        return;
    }
    buffer_init(&text, VALUE_MAX);
    json_write(&text, value);
    if (buffer_status(&text) == OK) {
        stage_cache_add(key, buffer_view(&text));
    }
    buffer_release(&text);
}

/* The key for a value that is computed from the blobs that scan lacks. It covers the image's other
 * reports through their findings, so scan must have its list. */
static void key_of_scan(const struct reading *reading, const json_t *scan, json_t *more_taken,
                        struct digest *key)
{
    key_of(json_pack("[O, O, O, o]", reading->blobs, json_object_get(scan, "counts"),
                     json_object_get(scan, "list"), more_taken),
           key);
}

/* Several reports may share findings, so their sum requires the blobs. The caller owns it. */
static json_t *counts_of(struct reading *reading, const json_t *scan)
{
    json_t *counts, *whole;
    struct digest key;

    if (json_array_size(reading->blobs) == 0) {
        return json_incref(json_object_get(scan, "counts"));
    }
    whole = read_without_blobs(reading, true);
    key_of_scan(reading, whole, json_string("counts"), &key);
    json_decref(whole);
    counts = find_cached(&key);
    if (counts == NULL) {
        whole = read_scan(reading->question, reading->question->source, false);
        counts = json_incref(json_object_get(whole, "counts"));
        keep(reading, &key, whole, counts);
        json_decref(whole);
    }
    return counts;
}

/* A new list of the findings with the requested severities. An exception is only named. */
static json_t *worst_of(const struct reading *reading, const json_t *scan)
{
    json_t *worst = json_array(), *finding;
    size_t i;

    json_array_foreach(json_object_get(scan, "list"), i, finding)
    {
        json_t *name = json_object_get(json_object_get(finding, "exception"), "name");

        if (i == FINDINGS_LISTED ||
            severity_of(json_member_string(finding, "severity")) >= reading->question->n_listed) {
            break;
        }
        if (name != NULL) {
            json_object_set(finding, "exception", name);
        }
        json_object_del(finding, "platforms");
        json_array_append(worst, finding);
    }
    return worst;
}

static json_t *findings_of(struct reading *reading)
{
    const struct regate *image = &reading->question->image;
    json_t *scan = read_without_blobs(reading, true), *findings, *finding;
    struct digest key;
    size_t i;

    key_of_scan(reading, scan,
                json_pack("[I, o?]", (json_int_t)reading->question->n_listed,
                          scan_exceptions_for(image->txn, image->repository, image->now_ms)),
                &key);
    findings = json_array_size(reading->blobs) == 0 ? worst_of(reading, scan) : find_cached(&key);
    if (findings == NULL) {
        json_decref(scan);
        reading->source.findings = read_worst;
        scan = read_scan(reading->question, &reading->source, true);
        findings = worst_of(reading, scan);
        keep(reading, &key, scan, findings);
    }
    json_decref(scan);
    json_array_foreach(findings, i, finding)
    {
        json_t *exception =
            scan_exception_json(image->txn, json_member_string(finding, "exception"));

        if (exception != NULL) {
            json_object_set_new(finding, "exception", exception);
        }
    }
    return findings;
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

/* scan was read without blobs. NULL: nothing is missing. */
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
static bool answer_gate(void *data, const struct scan_record *row, const json_t *question,
                        const struct digest *digest, struct buffer *excerpt)
{
    struct reading *reading = data;
    struct scan_source *source = reading->question->source;
    const json_t *findings;
    struct digest key;

    key_of(json_pack("[o, o]", json_of_digest(&row->result.findings), json_of_digest(digest)),
           &key);
    if (stage_cache_find(&key, excerpt)) {
        return true;
    }
    findings = source->findings(source, &row->result.findings);
    if (findings == NULL) {
        reading->is_unreadable = true;
        return false;
    }
    scan_judge_answer(question, findings, excerpt);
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

void image_state_find(const struct image_question *question, struct image_state *out)
{
    struct reading reading = {.question = question, .blobs = json_array()};
    /* A promotion requires only that the scanner covers the source repository. */
    const struct scan_asker asker = {
        .data = &reading, .answer = answer_gate, .takes_any_result = true};
    json_t *scan = read_without_blobs(&reading, false), *counts = counts_of(&reading, scan);
    struct regate image = question->image;
    int64_t n_wanted;

    *out = (struct image_state){.is_image = regate_is_image(&image),
                                .has_counts = json_array_size(json_object_get(scan, "reports")) > 0,
                                .gates = json_array()};
    for (size_t i = 0; i < SEVERITIES; i++) {
        out->counts[i] = json_member_int(counts, severity_names[i], 0);
    }
    n_wanted = image_state_count(out, question->n_listed);
    if (question->n_listed > 0) {
        out->findings = n_wanted > 0 ? findings_of(&reading) : json_array();
        out->is_cut = (int64_t)json_array_size(out->findings) < n_wanted ||
                      json_array_size(out->findings) == FINDINGS_LISTED;
    }
    image.asker = &asker;
    out->result = regate_decide(&image, out->gates);
    out->unknown = gap_of(&reading, scan, out->is_image);
    if (out->unknown == NULL && out->result == REGATE_UNKNOWN) {
        out->unknown = "undecided";
    }
    json_decref(counts);
    json_decref(scan);
    json_decref(reading.blobs);
    json_decref(reading.part);
}

void image_state_release(struct image_state *state)
{
    json_decref(state->gates);
    json_decref(state->findings);
}
