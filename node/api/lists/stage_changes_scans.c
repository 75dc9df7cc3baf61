#include "node/api/lists/stage_changes.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/map.h"
#include "base/memory.h"
#include "node/api/lists/scan_reader.h"
#include "node/api/lists/stage_state_cache.h"
#include "promotion/evidence/severity.h"
#include "promotion/record/image_walk.h"
#include "promotion/record/scan_exceptions.h"
#include "promotion/record/scan_search.h"
#include "promotion/scans/image_scan.h"
#include "store/catalog/scans/scans.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The vulnerabilities that an image adds and fixes when it replaces another. A finding is added
 * unless the old image has it in the same package, and at least as severe. A vulnerability is fixed
 * if no package has it anymore. Each id is counted once, with its worst severity. */

constexpr unsigned LISTED_MAX =
    1000; /* The most added findings that are listed, and the most fixed ones. */
constexpr unsigned COUNTED_MAX = 20000; /* Findings of both images that compare_blobs() takes. */
constexpr unsigned BLOBS_MAX = 16;      /* The same for the results of one image. */
constexpr size_t KEY_TEXT_MAX = 1024 * 1024;
#define NOT_CONFIRMED "the new image was not scanned by the same scanner with a database as recent"

struct tally {
    uint32_t added[SEVERITIES], fixed[SEVERITIES];
    uint32_t excepted; /* Added ids, of which exceptions cover every added finding. */
    bool is_fixed_known;
};

/* --- the inputs of a comparison --------------------------------------------------------------- */

/* The results of the registry's scanners for both images. The arrays have the old image first. */
struct inputs {
    struct catalog_txn *txn;
    struct buffer text; /* Everything that a tally depends on, unless reports are attached. */
    struct digest key;  /* Its hash, for the cache. */
    struct digest blobs[2][BLOBS_MAX];
    size_t n_blobs[2], side;
    bool has_more; /* Some findings are not in these blobs. */
};

static void add_results(void *data, const struct image_manifest *manifest)
{
    struct inputs *inputs = data;
    size_t *n = &inputs->n_blobs[inputs->side];
    struct scan_record row;

    if (image_is_attestation(manifest)) {
        return;
    }
    buffer_print(&inputs->text, "manifest %d\n", (int)manifest->is_index);
    SCAN_FOR_EACH(row, inputs->txn, manifest->digest)
    {
        char blob[DIGEST_TEXT_MAX] = "";

        if (!row.has_result) {
            continue;
        }
        if (row.result.findings.algorithm != 0) {
            digest_format(&row.result.findings, blob);
        }
        if (blob[0] != '\0' && *n < BLOBS_MAX) {
            inputs->blobs[inputs->side][(*n)++] = row.result.findings;
        } else {
            inputs->has_more = true;
        }
        buffer_print(&inputs->text, BYTES_FMT " %llu %s ", BYTES_ARG(row.scanner),
                     (unsigned long long)row.result.database_ms, blob);
        buffer_append(&inputs->text, row.result.details);
    }
}

/* False: they are not complete, and the comparison cannot be cached. */
static bool find_inputs(const struct change_pair *pair, struct inputs *out)
{
    json_t *exceptions = scan_exceptions_for(pair->txn, pair->before.repository, pair->now_ms);
    bool is_whole;

    *out = (struct inputs){.txn = pair->txn};
    buffer_init(&out->text, KEY_TEXT_MAX);
    if (exceptions != NULL) {
        json_write(&out->text, exceptions);
        json_decref(exceptions);
    }
    is_whole =
        pair->before.digest.algorithm == 0 ||
        image_walk(pair->txn, pair->before.repository, &pair->before.digest, add_results, out);
    buffer_append_string(&out->text, "\nis replaced by\n");
    out->side = 1;
    is_whole = is_whole &&
               image_walk(pair->txn, pair->after.repository, &pair->after.digest, add_results, out);
    is_whole = is_whole && buffer_status(&out->text) == OK;
    if (is_whole) {
        digest_of(DIGEST_SHA256, buffer_view(&out->text), &out->key);
    }
    buffer_release(&out->text);
    return is_whole;
}

static bool find_cached(const struct digest *key, struct tally *out)
{
    struct buffer value;
    bool is_found;

    buffer_init(&value, sizeof *out);
    is_found = stage_cache_find(key, &value) && buffer_view(&value).size == sizeof *out;
    if (is_found) {
        memcpy(out, buffer_view(&value).data, sizeof *out);
    }
    buffer_release(&value);
    return is_found;
}

void change_expect(const struct change_pair *pair, struct scan_reader *reader)
{
    struct inputs inputs;
    struct tally tally;

    if (!pair->before.is_known || !pair->after.is_known || pair->after.digest.algorithm == 0 ||
        !find_inputs(pair, &inputs) || find_cached(&inputs.key, &tally)) {
        return;
    }
    if (pair->before.digest.algorithm != 0) {
        scan_reader_expect(reader, pair->txn, pair->before.repository, &pair->before.digest, 0);
    }
    scan_reader_expect(reader, pair->txn, pair->after.repository, &pair->after.digest, 0);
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
static const json_t *no_findings(struct scan_source *, const struct digest *)
{
    return json_null();
}

/* Fails unless the image has complete scans. Appends its reports to the list all. ERROR_NOT_FOUND:
 * it has no scan at all. */
static enum error check_scanned(const struct change_pair *pair, const struct change_side *side,
                                json_t *all, struct reason *why)
{
    struct scan_source source = {.findings = no_findings};
    struct image_scan scan = scan_of(pair, side);
    json_t *document, *reports;
    enum error error = OK;

    if (!side->is_known) {
        return fail(why, ERROR_DENIED,
                    "the image in " BYTES_FMT " is unknown, or you may not pull it",
                    BYTES_ARG(side->repository));
    }
    if (side->digest.algorithm == 0) {
        return side == &pair->before ? OK
                                     : fail(why, ERROR_INVALID, BYTES_FMT " has no image",
                                            BYTES_ARG(side->repository));
    }
    scan.source = &source;
    scan.has_list = false;
    document = image_scan_json(&scan, &side->digest);
    reports = json_object_get(document, "reports");
    if (json_array_size(reports) == 0 && json_member_int(document, "unverified", 0) > 0) {
        error = fail(why, ERROR_UNAVAILABLE,
                     "the image in " BYTES_FMT " has no verified scan, but attachments that are "
                     "not verified yet",
                     BYTES_ARG(side->repository));
    } else if (json_array_size(reports) == 0) {
        error = fail(why, ERROR_NOT_FOUND, "the image in " BYTES_FMT " is not scanned",
                     BYTES_ARG(side->repository));
    } else if (bytes_equal_string(json_member_bytes(document, "outcome"), "incomplete")) {
        error = fail(why, ERROR_UNAVAILABLE, "the image in " BYTES_FMT " is not scanned completely",
                     BYTES_ARG(side->repository));
    }
    json_array_extend(all, reports);
    json_decref(document);
    return error;
}

static bool has_attached(const json_t *reports)
{
    for (size_t i = 0; i < json_array_size(reports); i++) {
        if (json_is_true(json_object_get(json_array_get(reports, i), "is_attached"))) {
            return true;
        }
    }
    return false;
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

/* A vulnerability in one package. The first one of each id also sums up all of its packages. */
struct id {
    struct map_link link;
    struct bytes text, package;
    size_t old; /* Its severity in the old image; SEVERITIES: it is not there. */
    struct id *first;
    size_t worst_old, worst_added;
    bool remains, lacks_exception, is_listed;
};

/* Collects the findings of the old image, and then those of the new one. It borrows their texts. */
struct ids {
    struct map map;
    struct id *all;
    size_t n, capacity;
};

static void ids_init(struct ids *ids, size_t n_findings)
{
    size_t n_buckets = 1;

    while (n_buckets < n_findings) {
        n_buckets *= 2;
    }
    *ids = (struct ids){.all = memory_alloc_array(n_findings + 1, sizeof *ids->all),
                        .capacity = n_findings};
    map_init(&ids->map, n_buckets);
}

static void ids_release(struct ids *ids)
{
    for (size_t i = 0; i < ids->n; i++) {
        map_remove(&ids->all[i].link);
    }
    free(ids->all);
    map_release(&ids->map);
}

static struct id *find_id(struct ids *ids, struct bytes text, struct bytes package)
{
    uint64_t hash = map_hash(&ids->map, text, BYTES_NONE);
    struct id *id = &ids->all[ids->n], *first = id;

    MAP_FOR_EACH (link, &ids->map, hash) {
        struct id *known = container_of(link, struct id, link);

        if (bytes_equal(known->text, text)) {
            if (bytes_equal(known->package, package)) {
                return known;
            }
            first = known->first;
        }
    }
    CHECK(ids->n++ < ids->capacity);
    *id = (struct id){.text = text,
                      .package = package,
                      .old = SEVERITIES,
                      .first = first,
                      .worst_old = SEVERITIES,
                      .worst_added = SEVERITIES};
    map_add(&ids->map, &id->link, hash);
    return id;
}

static size_t worse_of(size_t a, size_t b)
{
    return a < b ? a : b;
}

static void note_old(struct id *id, size_t severity)
{
    id->old = worse_of(id->old, severity);
    id->first->worst_old = worse_of(id->first->worst_old, severity);
}

/* Returns true if the new image adds this finding. */
static bool note_new(struct id *id, size_t severity)
{
    id->first->remains = true;
    if (severity >= id->old) {
        return false;
    }
    id->first->worst_added = worse_of(id->first->worst_added, severity);
    return true;
}

/* A vulnerability that the new image's list lacks is only fixed if everybody who scanned the old
 * image would have found it again. That is the same for all of them, so one is checked.
 * id is NULL if there is none. */
static bool is_confirmed(const struct change_pair *pair, const json_t *old_reports, const char *id)
{
    struct image_scan scan = scan_of(pair, &pair->after);
    const json_t *report;
    size_t i;

    json_array_foreach(id != NULL ? old_reports : NULL, i, report)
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

static void sum_ids(const struct change_pair *pair, const struct ids *ids,
                    const json_t *old_reports, struct tally *tally)
{
    const struct id *gone = NULL; /* The worst of the fixed ones. */
    char *name;

    for (const struct id *id = ids->all; id < ids->all + ids->n; id++) {
        if (id->worst_added != SEVERITIES) {
            tally->added[id->worst_added]++;
            tally->excepted += !id->lacks_exception;
        } else if (id == id->first && !id->remains) {
            tally->fixed[id->worst_old]++;
            gone = gone == NULL || id->worst_old < gone->worst_old ? id : gone;
        }
    }
    name = gone != NULL ? bytes_to_string(gone->text) : NULL;
    tally->is_fixed_known = is_confirmed(pair, old_reports, name);
    free(name);
}

/* --- from the lists of findings --------------------------------------------------------------- */

static struct id *id_of_finding(struct ids *ids, const json_t *finding)
{
    return find_id(ids, json_member_bytes(finding, "vulnerability"),
                   json_member_bytes(finding, "package"));
}

/* Images list their worst findings first, so this lists the worst one of each vulnerability. */
static void list_once(json_t *list, const struct id *id, json_t *finding)
{
    if (!id->first->is_listed && json_array_size(list) < LISTED_MAX) {
        json_array_append(list, finding);
    }
    id->first->is_listed = true;
}

static void add_lists(struct ids *ids, const json_t *old, const json_t *new, json_t *lists[2])
{
    json_t *finding;
    size_t i;

    json_array_foreach(old, i, finding)
    {
        note_old(id_of_finding(ids, finding), severity_of(json_member_string(finding, "severity")));
    }
    lists[0] = json_array();
    json_array_foreach(new, i, finding)
    {
        struct id *id = id_of_finding(ids, finding);

        if (note_new(id, severity_of(json_member_string(finding, "severity")))) {
            id->first->lacks_exception |= !json_is_object(json_object_get(finding, "exception"));
            list_once(lists[0], id, finding);
        }
    }
    lists[1] = json_array();
    json_array_foreach(old, i, finding)
    {
        const struct id *id = id_of_finding(ids, finding);

        if (!id->first->remains) {
            list_once(lists[1], id, finding);
        }
    }
}

/* False: the findings could not be read in full. lists: the added and the fixed ones, which the
 * caller releases. */
static bool compare_lists(const struct change_pair *pair, struct tally *tally, json_t *lists[2])
{
    struct image_scan old = scan_of(pair, &pair->before), new = scan_of(pair, &pair->after);
    json_t *before =
        pair->before.digest.algorithm != 0 ? image_scan_json(&old, &pair->before.digest) : NULL;
    json_t *after = image_scan_json(&new, &pair->after.digest);
    const json_t *old_list = json_object_get(before, "list"),
                 *new_list = json_object_get(after, "list");
    bool is_read = (before == NULL || is_listed_in_full(before)) && is_listed_in_full(after);
    struct ids ids;

    if (is_read) {
        ids_init(&ids, json_array_size(old_list) + json_array_size(new_list));
        add_lists(&ids, old_list, new_list, lists);
        sum_ids(pair, &ids, json_object_get(before, "reports"), tally);
        ids_release(&ids);
    }
    json_decref(before);
    json_decref(after);
    return is_read;
}

/* --- from the blobs --------------------------------------------------------------------------- */

/* A list has an object for each finding, which takes too long for hundreds of services. The numbers
 * only require the entries in the blobs. */

/* The entry is a text such as "CVE-2026-1111 openssl" or "CVE-2026-1111 openssl@3.0.1". */
static struct id *id_of_entry(struct ids *ids, const char *entry)
{
    struct bytes text = bytes_of(entry, strcspn(entry, " "));
    const char *name = entry + text.size + (entry[text.size] == ' '), *at = strrchr(name, '@');

    return find_id(ids, text,
                   bytes_of(name, at != NULL && at != name ? (size_t)(at - name) : strlen(name)));
}

static bool has_exception(const json_t *exceptions, const json_t *report, const struct id *id)
{
    char name[SCAN_QUERY_MAX + 1], package[SCAN_QUERY_MAX + 1];
    json_t *names;
    bool is_covered;

    snprintf(name, sizeof name, BYTES_FMT, BYTES_ARG(id->text));
    snprintf(package, sizeof package, BYTES_FMT, BYTES_ARG(id->package));
    names = scan_exceptions_match(exceptions, report, name, package);
    is_covered = names != NULL;
    json_decref(names);
    return is_covered;
}

static void add_blob(struct ids *ids, const json_t *report, bool is_new, const json_t *exceptions)
{
    const json_t *lists = json_object_get(report, "vulnerabilities");

    for (size_t i = 0; i < 2 * (size_t)SEVERITIES; i++) {
        const json_t *entries = json_object_get(json_object_get(lists, severity_names[i / 2]),
                                                i % 2 == 0 ? "unfixable" : "fixable");

        for (size_t k = 0; k < json_array_size(entries); k++) {
            const char *entry = json_string_value(json_array_get(entries, k));
            struct id *id = entry != NULL ? id_of_entry(ids, entry) : NULL;

            if (id != NULL && !is_new) {
                note_old(id, i / 2);
            } else if (id != NULL && note_new(id, i / 2)) {
                id->first->lacks_exception |= exceptions == NULL ||
                                              !has_exception(exceptions, report, id);
            }
        }
    }
}

/* The number of findings in all blobs. SIZE_MAX: one is not available, or only counts some. */
static size_t read_blobs(const struct change_pair *pair, const struct inputs *inputs,
                         const json_t *findings[2][BLOBS_MAX])
{
    bool is_whole = true;
    size_t n = 0;

    for (size_t side = 0; side < 2; side++) {
        for (size_t i = 0; i < inputs->n_blobs[side]; i++) {
            findings[side][i] = pair->source->findings(pair->source, &inputs->blobs[side][i]);
            is_whole = is_whole && findings[side][i] != NULL;
            for (size_t k = 0; k < SEVERITIES; k++) {
                is_whole = is_whole && !scan_is_only_counted(findings[side][i], k);
                n += scan_count(findings[side][i], k);
            }
        }
    }
    return is_whole ? n : SIZE_MAX;
}

/* False: the blobs are not enough, and compare_lists() has to decide. */
static bool compare_blobs(const struct change_pair *pair, const struct inputs *inputs,
                          const json_t *old_reports, struct tally *tally)
{
    const json_t *findings[2][BLOBS_MAX] = {{NULL}};
    size_t n = inputs->has_more ? SIZE_MAX : read_blobs(pair, inputs, findings);
    json_t *exceptions;
    struct ids ids;

    if (n > COUNTED_MAX) {
        return false;
    }
    exceptions = scan_exceptions_for(pair->txn, pair->before.repository, pair->now_ms);
    ids_init(&ids, n);
    for (size_t side = 0; side < 2; side++) {
        for (size_t i = 0; i < inputs->n_blobs[side]; i++) {
            add_blob(&ids, findings[side][i], side == 1, exceptions);
        }
    }
    sum_ids(pair, &ids, old_reports, tally);
    ids_release(&ids);
    json_decref(exceptions);
    return true;
}

/* --- the row ---------------------------------------------------------------------------------- */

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
    return json_pack("{s:n, s:n, s:s?}", "added", "fixed", "unknown", reason);
}

static enum error find_tally(const struct change_pair *pair, const struct scan_reader *reader,
                             struct tally *tally, json_t *lists[2], struct reason *why)
{
    json_t *old_reports = json_array(), *new_reports = json_array();
    enum error error = check_scanned(pair, &pair->after, new_reports, why);
    struct inputs inputs;
    bool has_key;

    error = error != OK ? error : check_scanned(pair, &pair->before, old_reports, why);
    has_key = error == OK && !pair->has_details && !has_attached(old_reports) &&
              !has_attached(new_reports) && find_inputs(pair, &inputs);
    if (error == OK && !(has_key && find_cached(&inputs.key, tally))) {
        if (!(has_key && compare_blobs(pair, &inputs, old_reports, tally)) &&
            (scan_reader_lacks(reader) || !compare_lists(pair, tally, lists))) {
            error = fail(why, ERROR_UNAVAILABLE, "the findings could not be read in full");
        }
        /* A blob that could not be read also leaves the fixes unconfirmed, but only for now. */
        if (error == OK && has_key && scan_reader_has_all(reader)) {
            stage_cache_add(&inputs.key, bytes_of(tally, sizeof *tally));
        }
    }
    json_decref(old_reports);
    json_decref(new_reports);
    return error;
}

/* If the images cannot be compared, add the known findings of the new one to the result as "found".
 * An incomplete scan without findings tells nothing. */
static void add_found(const struct change_pair *pair, const struct scan_reader *reader,
                      json_t *result)
{
    struct change_pair alone = *pair;
    struct tally tally = {.is_fixed_known = false};
    json_t *lists[2] = {NULL, NULL};

    /* The findings name the exceptions of the target. */
    if (!pair->before.is_known || !pair->after.is_known || pair->after.digest.algorithm == 0 ||
        scan_reader_lacks(reader)) {
        return;
    }
    alone.before.digest = (struct digest){};
    if (find_tally(&alone, reader, &tally, lists, NULL) == OK ||
        (!scan_reader_lacks(reader) && compare_lists(&alone, &tally, lists) &&
         json_array_size(lists[0]) > 0)) {
        json_t *found = group_json(tally.added, pair->has_details ? lists[0] : NULL);

        json_object_set_new(found, "excepted", json_integer(tally.excepted));
        json_object_set_new(result, "found", found);
    }
    json_decref(lists[0]);
    json_decref(lists[1]);
}

json_t *change_vulnerabilities(const struct change_pair *pair, const struct scan_reader *reader)
{
    json_t *lists[2] = {NULL, NULL}, *result;
    struct tally tally = {.is_fixed_known = false};
    struct reason why = {""};
    enum error error;

    if (!pair->has_details && pair->after.digest.algorithm != 0 &&
        digest_equal(&pair->before.digest, &pair->after.digest)) {
        return unknown_json(NULL);
    }
    error = find_tally(pair, reader, &tally, lists, &why);
    if (error != OK) {
        bool has_content = !change_has_no_content(pair);

        result = unknown_json(has_content ? why.text : NULL);
        json_object_set_new(result, "is_unscanned",
                            json_boolean(has_content && error == ERROR_NOT_FOUND));
        add_found(pair, reader, result);
        json_object_set_new(result, "has_scanners",
                            json_boolean(table_count(pair->txn, TABLE_SCANNERS) > 0));
        return result;
    }
    result = json_pack("{s:o, s:o, s:s?}", "added",
                       group_json(tally.added, pair->has_details ? lists[0] : NULL), "fixed",
                       tally.is_fixed_known
                           ? group_json(tally.fixed, pair->has_details ? lists[1] : NULL)
                           : json_null(),
                       "unknown", tally.is_fixed_known ? NULL : NOT_CONFIRMED);
    json_object_set_new(json_object_get(result, "added"), "excepted", json_integer(tally.excepted));
    json_decref(lists[0]);
    json_decref(lists[1]);
    return result;
}
