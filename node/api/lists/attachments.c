#include "node/api/lists/lists.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "node/api/image_digest.h"
#include "node/api/lists/attached.h"
#include "node/api/lists/page.h"
#include "node/content/background_read.h"
#include "node/core/log_time.h"
#include "node/core/worker.h"
#include "node/http/background.h"
#include "node/http/exchange.h"
#include "node/http/handler/fresh.h"
#include "node/http/handler/pull_rule.h"
#include "node/http/response.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/reading.h"
#include "promotion/record/scan_search.h"
#include "promotion/reports/scan_report.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/scans/scans.h"

#include <stdlib.h>

/* GET /repositories/{name}/images/{digest}/attachments, and .../{attachment}: load the attached
 * manifests one by one, then layers: the wanted one, or for the list those whose kind nothing else
 * tells. All of them are read and parsed on background threads. .../{attachment}/document finds its
 * layer in the same way. */

constexpr int ITEMS_PAGE_MAX =
    10000; /* Each page reads the whole document, so exports take large ones. */

constexpr unsigned GROWTH = 2; /* The content, and the payload of an envelope. */
constexpr size_t ADVISORIES_SIZE_MAX = 7 * 1024 * 1024; /* Bytes, to fit into one answer. */

struct request {
    struct exchange *exchange;
    struct bytes repository, wanted, q; /* wanted empty: the list. */
    bool is_download;                   /* Respond with the document in the wanted layer. */
    uint64_t n, skipped;
    struct attached attached;
    size_t next_manifest, next_entry;
    size_t left; /* Bytes that it may still read. */
    struct background_read read;
    /* The layer that is being read. */
    json_t *entry;
    struct digest subject;
    bool lacks_packages;       /* The scanner's list is not whole, as from a worker of 0.11. */
    uint64_t n_items, n_found; /* Its items, and those that match q. */
    struct reason problem;
    json_t *advisories;   /* What the wanted scan report adds to its reading; NULL: nothing. */
    struct buffer answer; /* The wanted entry, as JSON, or its document. */
};

static void request_free(void *data)
{
    struct request *request = data;

    attached_release(&request->attached);
    json_decref(request->advisories);
    buffer_release(&request->answer);
    free(request);
}

static struct digest digest_member(const json_t *object, const char *key)
{
    struct digest digest;

    CHECK(digest_parse(json_member_bytes(object, key), &digest) == OK);
    return digest;
}

static void give_up(struct request *request, enum error error, const char *sentence)
{
    struct reason why;

    exchange_fail(request->exchange, fail(&why, error, "%s", sentence), &why);
    exchange_release(request->exchange);
}

static void finish(struct request *request, json_t *document)
{
    exchange_answer_json(request->exchange, 200, document);
    exchange_release(request->exchange);
}

/* --- reading ---------------------------------------------------------------------------------- */

static bool is_needed(struct background_read *read)
{
    return !exchange_is_abandoned(((struct request *)read->data)->exchange);
}

/* Ends the request if a read was refused, or if the client has left. */
static bool ends_with(struct request *request, enum error error)
{
    if (error != ERROR_BUSY && error != ERROR_CANCELED) {
        return false;
    }
    exchange_fail_busy(request->exchange);
    exchange_release(request->exchange);
    return true;
}

/* Starts request->read for content of the repository. Returns the errors of pullable_find(). */
static enum error read_pullable(struct request *request, enum pullable_kind kind,
                                const struct digest *digest, size_t limit)
{
    struct worker *worker = exchange_worker(request->exchange);
    struct pullable content;
    struct catalog_txn txn;
    enum error error;

    catalog_read(worker->catalog, &txn);
    error = pullable_find(worker, &txn, request->repository, kind, digest, &content, NULL);
    catalog_read_end(&txn);
    if (error == OK) {
        background_read_start(worker, &request->read, digest, limit);
    }
    return error;
}

/* --- a page of items -------------------------------------------------------------------------- */

static bool item_matches(json_t *item, struct bytes q)
{
    const char *key;
    json_t *value;

    json_object_foreach(item, key, value)
    {
        if (text_contains(json_bytes(value), q)) {
            return true;
        }
    }
    return false;
}

/* The list of attachments shows no items. */
static bool is_on_page(void *data, json_t *item)
{
    struct request *request = data;

    request->n_items++;
    if (request->wanted.size == 0 || !item_matches(item, request->q)) {
        return false;
    }
    request->n_found++;
    return request->n_found > request->skipped && request->n_found - request->skipped <= request->n;
}

static void describe_page(const struct request *request, json_t *reading)
{
    uint64_t end = request->skipped + json_array_size(json_object_get(reading, "items"));

    json_object_update_new(
        reading, json_pack("{s:I, s:I, s:o}", "total", (json_int_t)request->n_items, "found",
                           (json_int_t)request->n_found, "last",
                           end < request->n_found ? json_sprintf("%llu", (unsigned long long)end)
                                                  : json_null()));
}

/* --- layers ----------------------------------------------------------------------------------- */

static void read_next(struct request *request);

/* Completes the entry. Without a reading, problem says why. */
static void describe(struct request *request, json_t *reading_taken)
{
    json_t *entry = request->entry;

    if (reading_taken == NULL) {
        json_object_set_new(entry, "problem", json_of_text(bytes_of_string(request->problem.text)));
        if (json_member_string(entry, "kind") == NULL) {
            json_object_set_new(entry, "kind", json_string("other"));
        }
    } else {
        json_object_set(entry, "kind", json_object_get(reading_taken, "kind"));
        json_object_set(entry, "type", json_object_get(reading_taken, "type"));
    }
    if (request->wanted.size > 0 && !request->is_download) {
        json_t *whole = json_copy(entry);

        if (reading_taken != NULL) {
            describe_page(request, reading_taken);
            json_object_update(whole, reading_taken);
        }
        if (request->advisories != NULL) {
            json_object_update_new(whole, request->advisories);
            request->advisories = NULL;
        }
        response_write_json(request->exchange, whole, &request->answer);
    }
    json_decref(reading_taken);
}

static void describe_packages(struct request *request, struct bytes blob,
                              const struct reading_filter *filter)
{
    struct scan_report *report = scan_report_open(blob);
    json_t *reading = report != NULL ? reading_of_packages(report, filter) : NULL;

    if (reading == NULL) {
        reason_set(&request->problem, "the scanner's list cannot be read");
    } else if (request->lacks_packages) {
        json_object_set_new(reading, "is_cut", json_true());
    }
    describe(request, reading);
    scan_report_close(report);
}

static void layer_run(struct background_read *read, struct buffer *content)
{
    struct request *request = read->data;
    const struct reading_filter filter = {is_on_page, request};
    json_t *reading = NULL;

    if (request->is_download) {
        buffer_init(&request->answer, EVIDENCE_BLOB_MAX);
        /* After an error, problem says why. */
        (void)!reading_unwrap(buffer_view(content), &request->subject, &request->answer,
                              &request->problem);
    } else if (json_object_get(request->entry, "scanner") != NULL) {
        describe_packages(request, buffer_view(content), &filter);
    } else if (reading_make(buffer_view(content), &request->subject, &filter, &reading,
                            &request->problem) == OK) {
        describe(request, reading);
    } else {
        describe(request, NULL);
    }
}

static void send_document(struct request *request)
{
    exchange_set_pushed(request->exchange);
    exchange_answer(request->exchange, 200, "application/octet-stream",
                    buffer_view(&request->answer));
    exchange_release(request->exchange);
}

/* error: why the layer could not be loaded. */
static void end_layer(struct request *request, enum error error)
{
    if (request->is_download && request->problem.text[0] != '\0') {
        reason_prefix(&request->problem, "the attachment cannot be read");
        give_up(request, error != OK ? error : ERROR_INVALID, request->problem.text);
    } else if (request->is_download) {
        send_document(request);
    } else if (request->wanted.size > 0) {
        exchange_answer_json_text(request->exchange, 200, &request->answer);
        exchange_release(request->exchange);
    } else {
        read_next(request);
    }
}

static void layer_done(struct background_read *read, enum error error)
{
    struct request *request = read->data;

    if (ends_with(request, error)) {
        return;
    }
    if (error != OK) {
        reason_set(&request->problem, "%s",
                   json_object_get(request->entry, "scanner") != NULL
                       ? "no node can provide the scanner's list now"
                   : error == ERROR_DENIED
                       ? "a quarantine blocks it"
                       : "no node can currently provide it with its declared size");
        describe(request, NULL);
    }
    end_layer(request, error);
}

/* The packages that a scanner of the registry saw. */
static void read_scanned(struct request *request, json_t *entry)
{
    struct worker *worker = exchange_worker(request->exchange);
    struct digest subject = digest_member(entry, "subject");
    struct catalog_txn txn;
    struct scan_record row;
    struct digest blob;
    bool is_there;

    request->entry = entry;
    catalog_read(worker->catalog, &txn);
    is_there = catalog_scan(&txn, &subject, json_member_bytes(entry, "scanner"), &row) == OK &&
               row.has_result && scan_text_report(row.result.details, &blob);
    request->lacks_packages = is_there && !scan_text_lists_packages(row.result.details);
    catalog_read_end(&txn);
    if (!is_there) {
        give_up(request, ERROR_NOT_FOUND, "the scanner's result no longer exists");
    } else {
        request->read.growth = SCAN_REPORT_GROWTH;
        background_read_start(worker, &request->read, &blob, SCAN_REPORT_MAX);
    }
}

static void read_layer(struct request *request, json_t *entry)
{
    struct digest digest = digest_member(entry, "id");
    int64_t claimed = json_member_int(entry, "bytes", 0);
    enum error error;

    request->entry = entry;
    request->subject = digest_member(entry, "subject");
    if (claimed > 0 && claimed <= (int64_t)request->left) {
        request->left -= (size_t)claimed;
        error = read_pullable(request, PULLABLE_BLOB, &digest, (size_t)claimed);
        if (error != OK) {
            layer_done(&request->read, error);
        }
        return;
    }
    if (claimed <= 0) {
        reason_set(&request->problem, "it is empty");
    } else {
        reason_set(&request->problem,
                   "it is too large: one request reads at most %zu MiB of attachments",
                   EVIDENCE_BLOB_MAX >> 20);
    }
    describe(request, NULL);
    end_layer(request, ERROR_INVALID);
}

static void advisories_run(struct background_read *read, struct buffer *content)
{
    struct request *request = read->data;
    struct scan_report *report = scan_report_open(buffer_view(content));
    json_t *set = json_object();
    size_t size = 0, i = 0;

    for (; report != NULL && i < report->n_findings && size < ADVISORIES_SIZE_MAX; i++) {
        size += scan_advisory_add(set, report->findings[i].ids.first, &report->findings[i]);
    }
    request->advisories = json_pack("{s:o, s:b}", "advisories", set, "is_cut",
                                    report == NULL || i < report->n_findings);
    scan_report_close(report);
}

static void advisories_done(struct background_read *read, enum error error)
{
    struct request *request = read->data;

    if (ends_with(request, error)) {
        return;
    }
    if (error != OK) {
        request->advisories = json_pack("{s:{}, s:b}", "advisories", "is_cut", true);
    }
    read->growth = GROWTH;
    read->run = layer_run;
    read->done = layer_done;
    read_layer(request, request->entry);
}

/* The titles, scores and links of a verified scan report are in the blob that was made of it. */
static void read_attachment(struct request *request, json_t *entry)
{
    const json_t *report =
        json_object_get(request->attached.reports, json_member_string(entry, "id"));
    struct digest blob;

    if (request->wanted.size == 0 || request->is_download ||
        digest_parse(json_bytes(report), &blob) != OK) {
        read_layer(request, entry);
        return;
    }
    request->entry = entry;
    request->read.growth = SCAN_REPORT_GROWTH;
    request->read.run = advisories_run;
    request->read.done = advisories_done;
    background_read_start(exchange_worker(request->exchange), &request->read, &blob,
                          SCAN_REPORT_MAX);
}

static void read_next(struct request *request)
{
    json_t *list = request->attached.list, *entry;

    while ((entry = json_array_get(list, request->next_entry++)) != NULL &&
           !exchange_is_gone(request->exchange)) {
        if (request->wanted.size > 0 ? !bytes_equal(json_member_bytes(entry, "id"), request->wanted)
                                     : json_member_string(entry, "kind") != NULL) {
            continue;
        }
        if (json_object_get(entry, "scanner") == NULL) {
            read_attachment(request, entry);
        } else if (request->is_download) {
            give_up(request, ERROR_NOT_FOUND, "a scanner's list is at the image's path /sbom");
        } else {
            read_scanned(request, entry);
        }
        return;
    }
    if (request->wanted.size > 0) {
        give_up(request, ERROR_NOT_FOUND, "the image has no such attachment");
    } else {
        finish(request, json_pack("{s:O, s:b}", "attachments", list, "is_cut",
                                  (int)request->attached.is_cut));
    }
}

/* --- manifests -------------------------------------------------------------------------------- */

static void load_next(struct request *request);

static void manifest_run(struct background_read *read, struct buffer *content)
{
    struct request *request = read->data;
    struct attached *attached = &request->attached;

    request->left -= content->size;
    attached_add_layers(attached, json_array_get(attached->manifests, request->next_manifest),
                        buffer_view(content));
}

static void manifest_done(struct background_read *read, enum error error)
{
    struct request *request = read->data;

    if (ends_with(request, error)) {
        return;
    }
    request->attached.is_cut = request->attached.is_cut || error != OK;
    request->next_manifest = error == ERROR_TOO_LARGE ? json_array_size(request->attached.manifests)
                                                      : request->next_manifest + 1;
    load_next(request);
}

static void load_next(struct request *request)
{
    const json_t *manifest = json_array_get(request->attached.manifests, request->next_manifest);
    struct digest digest;
    enum error error;

    if (manifest == NULL || exchange_is_gone(request->exchange)) {
        request->left = EVIDENCE_BLOB_MAX;
        request->read.run = layer_run;
        request->read.done = layer_done;
        read_next(request);
        return;
    }
    digest = digest_member(manifest, "manifest");
    error = request->left > 0 ? read_pullable(request, PULLABLE_MANIFEST, &digest, request->left)
                              : ERROR_TOO_LARGE;
    if (error != OK) {
        manifest_done(&request->read, error);
    }
}

/* --- the request ------------------------------------------------------------------------------ */

static struct bytes query_text(const struct exchange *exchange, const char *key)
{
    struct bytes text;

    return exchange_query(exchange, key, 0, &text) ? text : BYTES_NONE;
}

static enum error read_query(struct request *request, struct reason *why)
{
    struct bytes n = query_text(request->exchange, "n");
    struct bytes last = query_text(request->exchange, "last");

    request->q = query_text(request->exchange, "q");
    request->n = PAGE_DEFAULT;
    if (n.size > 0 &&
        (bytes_to_uint(n, &request->n) != OK || request->n == 0 || request->n > ITEMS_PAGE_MAX)) {
        return fail(why, ERROR_INVALID, "n must be a number from 1 to %d", ITEMS_PAGE_MAX);
    }
    if (last.size > 0 && bytes_to_uint(last, &request->skipped) != OK) {
        return fail(why, ERROR_INVALID, "last must be the \"last\" of the previous response");
    }
    return OK;
}

static enum error find_attached(struct request *request)
{
    struct exchange *exchange = request->exchange;
    struct worker *worker = exchange_worker(exchange);
    uint64_t now_ms = agreed_time_ms(worker);
    struct manifest_record record;
    struct catalog_txn txn;
    struct digest root;
    enum error error;

    catalog_read(worker->catalog, &txn);
    error =
        image_digest_find(&txn, request->repository, exchange_parameter(exchange, "digest"), &root);
    if (error == OK) {
        error = catalog_manifest(&txn, request->repository, &root, &record);
    }
    if (error == OK) {
        attached_find(&txn, request->repository, &root, query_text(exchange, "platform"), now_ms,
                      &request->attached);
    }
    catalog_read_end(&txn);
    return error;
}

static void begin(struct exchange *exchange, bool is_download)
{
    struct request *request = memory_zero(sizeof *request);
    struct reason why = {""};
    enum error error;

    request->exchange = exchange;
    request->repository = exchange_parameter(exchange, "name");
    request->wanted = exchange_parameter(exchange, "attachment");
    request->is_download = is_download;
    request->left = MANIFEST_SIZE_MAX;
    request->read = (struct background_read){.data = request,
                                             .client = exchange_background_client(exchange),
                                             .growth = GROWTH,
                                             .n_values = READING_VALUES_MAX,
                                             .is_needed = is_needed,
                                             .run = manifest_run,
                                             .done = manifest_done};
    exchange_set_data(exchange, request, request_free);
    error = read_query(request, &why);
    if (error == OK) {
        error = find_attached(request);
    }
    if (error != OK) {
        exchange_fail(exchange, error, why.text[0] != '\0' ? &why : NULL);
        return;
    }
    exchange_hold(exchange);
    load_next(request);
}

static void answer(struct exchange *exchange)
{
    begin(exchange, false);
}

static void answer_with_document(struct exchange *exchange)
{
    begin(exchange, true);
}

void attachments_get(struct exchange *exchange)
{
    exchange_read_fresh(exchange, FRESH_LATEST, answer);
}

void attachment_document_get(struct exchange *exchange)
{
    exchange_read_fresh(exchange, FRESH_LATEST, answer_with_document);
}
