#include "node/api/lists/stage_changes.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "node/api/lists/scan_reader.h"
#include "promotion/evidence/severity.h"
#include "promotion/record/image_walk.h"
#include "promotion/record/scan_search.h"
#include "promotion/scans/image_scan.h"
#include "store/catalog/scans/scans.h"
#include "store/catalog/table.h"

#include <pthread.h>
#include <string.h>

/* The vulnerabilities that an image adds and fixes when it replaces another. Each id is counted
 * once, with its worst severity, however many packages and platforms have it. */

#define LISTED_MAX    1000u /* Of the added ones, and of the fixed ones. */
#define MEMORY_SETS   1024u
#define MEMORY_WAYS   4u
#define KEY_TEXT_MAX  ((size_t)1024 * 1024)
#define NOT_CONFIRMED "the new image was not scanned by the same scanner with a database as recent"

struct tally {
    uint32_t added[SEVERITIES], fixed[SEVERITIES];
    bool is_fixed_known;
};

/* --- earlier comparisons ---------------------------------------------------------------------- */

/* Reading the findings of hundreds of services takes seconds, so the node remembers the numbers.
 * The key is a hash of everything that they depend on, and so no entry gets stale. */
struct remembered {
    struct digest key;
    struct tally tally;
};

static struct remembered memory[MEMORY_SETS][MEMORY_WAYS];
static pthread_mutex_t memory_lock = PTHREAD_MUTEX_INITIALIZER;

static struct remembered *set_of(const struct digest *key)
{
    return memory[(key->raw[0] * 256u + key->raw[1]) % MEMORY_SETS];
}

static bool recall(const struct digest *key, struct tally *out)
{
    const struct remembered *set = set_of(key);
    bool is_found = false;

    pthread_mutex_lock(&memory_lock);
    for (size_t i = 0; i < MEMORY_WAYS && !is_found; i++) {
        is_found = digest_equal(&set[i].key, key);
        if (is_found) {
            *out = set[i].tally;
        }
    }
    pthread_mutex_unlock(&memory_lock);
    return is_found;
}

static void remember(const struct digest *key, const struct tally *tally)
{
    struct remembered *set = set_of(key);

    pthread_mutex_lock(&memory_lock);
    memmove(set + 1, set, (MEMORY_WAYS - 1) * sizeof *set);
    set[0] = (struct remembered){*key, *tally};
    pthread_mutex_unlock(&memory_lock);
}

struct key_text {
    struct catalog_txn *txn;
    struct buffer text;
};

static void add_results(void *data, const struct image_manifest *manifest)
{
    struct key_text *key = data;
    char blob[DIGEST_TEXT_MAX] = "";
    struct scan_record row;

    buffer_print(&key->text, "manifest %d %d\n", (int)manifest->is_index,
                 (int)image_is_attestation(manifest));
    SCAN_FOR_EACH(row, key->txn, manifest->digest)
    {
        if (!row.has_result) {
            continue;
        }
        if (row.result.findings.algorithm != 0) {
            digest_format(&row.result.findings, blob);
        }
        buffer_print(&key->text, BYTES_FMT " %llu %s ", BYTES_ARG(row.scanner),
                     (unsigned long long)row.result.database_ms, blob);
        buffer_append(&key->text, row.result.details);
    }
}

/* False: the comparison cannot be remembered. */
static bool key_of(const struct change_pair *pair, struct digest *out)
{
    struct key_text key = {.txn = pair->txn};
    bool is_whole;

    buffer_init(&key.text, KEY_TEXT_MAX);
    is_whole =
        pair->before.digest.algorithm == 0 ||
        image_walk(pair->txn, pair->before.repository, &pair->before.digest, add_results, &key);
    buffer_append_string(&key.text, "\nis replaced by\n");
    is_whole = is_whole && image_walk(pair->txn, pair->after.repository, &pair->after.digest,
                                      add_results, &key);
    is_whole = is_whole && buffer_status(&key.text) == OK;
    if (is_whole) {
        digest_of(DIGEST_SHA256, buffer_view(&key.text), out);
    }
    buffer_release(&key.text);
    return is_whole;
}

/* --- one image -------------------------------------------------------------------------------- */

static struct image_scan scan_of(const struct change_pair *pair, const struct change_side *side)
{
    return (struct image_scan){.txn = pair->txn,
                               .pipeline = pair->pipeline,
                               .repository = side->repository,
                               .source = pair->source,
                               .now_ms = pair->now_ms,
                               .has_list = true,
                               .target = pair->before.repository};
}

/* Whether an image is scanned completely does not depend on the content of its blobs. */
static const json_t *no_findings(struct scan_source *source, const struct digest *blob)
{
    (void)source;
    (void)blob;
    return json_null();
}

/* Fails unless the image has complete scans. Sets *has_attached if a report is an attachment. */
static enum error check_scanned(const struct change_pair *pair, const struct change_side *side,
                                bool *has_attached, struct reason *why)
{
    struct scan_source source = {.findings = no_findings};
    struct image_scan scan = scan_of(pair, side);
    json_t *document, *reports, *report;
    enum error error = OK;
    size_t i;

    if (!side->is_known) {
        return fail(why, ERROR_DENIED,
                    "the image in " BYTES_FMT " is unknown, or you may not pull it",
                    BYTES_ARG(side->repository));
    }
    if (side->digest.algorithm == 0) {
        return side == &pair->before ? OK
                                     : fail(why, ERROR_NOT_FOUND, BYTES_FMT " has no image",
                                            BYTES_ARG(side->repository));
    }
    scan.source = &source;
    scan.has_list = false;
    document = image_scan_json(&scan, &side->digest);
    reports = json_object_get(document, "reports");
    if (json_array_size(reports) == 0 ||
        bytes_equal_string(json_member_bytes(document, "outcome"), "incomplete")) {
        error = fail(why, ERROR_NOT_FOUND, "the image in " BYTES_FMT " is not %s",
                     BYTES_ARG(side->repository),
                     json_array_size(reports) == 0 ? "scanned" : "scanned completely");
    }
    json_array_foreach(reports, i, report)
    {
        *has_attached = *has_attached || json_is_true(json_object_get(report, "is_attached"));
    }
    json_decref(document);
    return error;
}

/* Does the list name every finding? Long attached reports only count some. */
static bool is_listed_in_full(const json_t *document)
{
    json_int_t total = 0;

    for (size_t i = 0; i < SEVERITIES; i++) {
        total += json_member_int(json_object_get(document, "counts"), severity_names[i], 0);
    }
    return json_is_false(json_object_get(document, "is_cut")) &&
           (json_int_t)json_array_size(json_object_get(document, "list")) >= total;
}

/* --- two images ------------------------------------------------------------------------------- */

/* The first finding, which is the worst, of each vulnerability that only the first image has. */
static json_t *only_in(const json_t *image, const json_t *other, uint32_t counts[SEVERITIES])
{
    json_t *seen = json_object(), *only = json_array(), *finding;
    size_t i;

    json_array_foreach(json_object_get(other, "list"), i, finding)
    {
        json_object_set_new(seen, json_member_string(finding, "vulnerability"), json_true());
    }
    json_array_foreach(json_object_get(image, "list"), i, finding)
    {
        const char *id = json_member_string(finding, "vulnerability");

        if (json_object_get(seen, id) == NULL) {
            json_object_set_new(seen, id, json_true());
            counts[severity_of(json_member_string(finding, "severity"))]++;
            if (json_array_size(only) < LISTED_MAX) {
                json_array_append(only, finding);
            }
        }
    }
    json_decref(seen);
    return only;
}

/* A vulnerability that the new image's list lacks is only fixed if everybody who scanned the old
 * image would have found it again. That is the same for all of them, so one is checked. */
static bool is_confirmed(const struct change_pair *pair, const json_t *before, const json_t *gone)
{
    const char *id = json_member_string(json_array_get(gone, 0), "vulnerability");
    struct image_scan scan = scan_of(pair, &pair->after);
    const json_t *report;
    size_t i;

    json_array_foreach(id != NULL ? json_object_get(before, "reports") : NULL, i, report)
    {
        struct scan_witness witness = {json_member_bytes(report, "signer"), 0};

        if ((clock_parse(json_member_bytes(report, "database_time"), &witness.known_ms) != OK &&
             clock_parse(json_member_bytes(report, "time"), &witness.known_ms) != OK) ||
            !image_scan_lacks(&scan, &pair->after.digest, id, &witness)) {
            return false;
        }
    }
    return true;
}

/* False: the findings could not be read in full. lists: the added and the fixed ones, which the
 * caller releases. */
static bool compare(const struct change_pair *pair, struct tally *tally, json_t *lists[2])
{
    struct image_scan old = scan_of(pair, &pair->before), new = scan_of(pair, &pair->after);
    json_t *before =
        pair->before.digest.algorithm != 0 ? image_scan_json(&old, &pair->before.digest) : NULL;
    json_t *after = image_scan_json(&new, &pair->after.digest);
    bool is_read = (before == NULL || is_listed_in_full(before)) && is_listed_in_full(after);

    if (is_read) {
        lists[0] = only_in(after, before, tally->added);
        lists[1] = only_in(before, after, tally->fixed);
        tally->is_fixed_known = is_confirmed(pair, before, lists[1]);
    }
    json_decref(before);
    json_decref(after);
    return is_read;
}

static json_t *group_json(const uint32_t counts[SEVERITIES], json_t *list)
{
    json_t *by_severity = json_object();
    json_int_t total = 0;

    for (size_t i = 0; i < SEVERITIES; i++) {
        json_object_set_new(by_severity, severity_names[i], json_integer(counts[i]));
        total += counts[i];
    }
    return json_pack("{s:I, s:o, s:O*}", "total", total, "counts", by_severity, "list", list);
}

static json_t *unknown_json(const char *reason)
{
    return json_pack("{s:n, s:n, s:s}", "added", "fixed", "unknown", reason);
}

json_t *change_vulnerabilities(const struct change_pair *pair, const struct scan_reader *reader)
{
    json_t *lists[2] = {NULL, NULL}, *result;
    struct tally tally = {.is_fixed_known = false};
    struct reason why = {""};
    bool has_attached = false, has_key;
    struct digest key;

    if (check_scanned(pair, &pair->after, &has_attached, &why) != OK ||
        check_scanned(pair, &pair->before, &has_attached, &why) != OK) {
        return unknown_json(why.text);
    }
    has_key = !pair->has_details && !has_attached && key_of(pair, &key);
    if (!has_key || !recall(&key, &tally)) {
        if (!compare(pair, &tally, lists)) {
            return unknown_json("the findings could not be read in full");
        }
        if (has_key && !scan_reader_lacks(reader)) {
            remember(&key, &tally);
        }
    }
    result = json_pack("{s:o, s:o, s:s?}", "added",
                       group_json(tally.added, pair->has_details ? lists[0] : NULL), "fixed",
                       tally.is_fixed_known
                           ? group_json(tally.fixed, pair->has_details ? lists[1] : NULL)
                           : json_null(),
                       "unknown", tally.is_fixed_known ? NULL : NOT_CONFIRMED);
    json_decref(lists[0]);
    json_decref(lists[1]);
    return result;
}
