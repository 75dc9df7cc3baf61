#include "node/api/lists/lists.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/pool.h"
#include "node/api/image_digest.h"
#include "node/api/lists/attached.h"
#include "node/api/lists/page.h"
#include "node/content/manifest_load.h"
#include "node/core/log_time.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/handler/fresh.h"
#include "node/http/response.h"
#include "node/scans/blob_load.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/reading.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/scans/scans.h"

#include <stdatomic.h>
#include <stdlib.h>

/* GET /repositories/{name}/images/{digest}/attachments, and .../{attachment}: load the attached
 * manifests one by one, then read layers in libuv's pool: the wanted one, or for the list those
 * whose kind nothing else tells. */

#define ITEMS_PAGE_MAX 10000 /* Each page reads the whole document, so exports take large ones. */

/* Pushes need the pool too, and parsing takes several times a document's size. A node reads at most
 * READING_MAX bytes at once, in which each document counts for at least READING_LEAST. */
#define READING_MAX   ((size_t)80 * 1024 * 1024)
#define READING_LEAST ((size_t)2 * 1024 * 1024)

static atomic_size_t reading_bytes;

struct request {
    struct exchange *exchange;
    struct bytes repository, wanted, q; /* wanted empty: the list. */
    uint64_t n, skipped;
    struct attached attached;
    size_t next_manifest, next_entry;
    size_t left; /* Bytes that it may still read. */
    struct manifest_load load;
    /* The layer that is being read. */
    json_t *entry, *reading;
    size_t reserved;
    struct digest subject;
    struct buffer content;
    struct reason problem;
    struct pool_work work;
};

static void request_free(void *data)
{
    struct request *request = data;

    attached_release(&request->attached);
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

/* Leave only the items of the requested page. */
static void keep_page(const struct request *request, json_t *reading)
{
    json_t *all = json_object_get(reading, "items"), *page = json_array(), *item;
    uint64_t n_found = 0, end;
    size_t i;

    json_array_foreach(all, i, item)
    {
        if (item_matches(item, request->q) && n_found++ >= request->skipped &&
            json_array_size(page) < request->n) {
            json_array_append(page, item);
        }
    }
    end = request->skipped + json_array_size(page);
    json_object_update_new(
        reading,
        json_pack("{s:I, s:I, s:o, s:o}", "total", (json_int_t)json_array_size(all), "found",
                  (json_int_t)n_found, "items", page, "last",
                  end < n_found ? json_sprintf("%llu", (unsigned long long)end) : json_null()));
}

/* --- layers ----------------------------------------------------------------------------------- */

static void read_next(struct request *request);

/* In libuv's pool. */
static void read_work(struct pool_work *work)
{
    struct request *request = container_of(work, struct request, work);

    if (json_object_get(request->entry, "scanner") != NULL) {
        request->reading = reading_of_installed(buffer_view(&request->content));
        keep_page(request, request->reading);
    } else if (reading_make(buffer_view(&request->content), &request->subject, &request->reading,
                            &request->problem) == OK) {
        keep_page(request, request->reading);
    }
    buffer_release(&request->content);
}

/* Without a reading, problem says why. */
static void end_layer(struct request *request)
{
    json_t *entry = request->entry, *reading = request->reading;

    atomic_fetch_sub(&reading_bytes, request->reserved);
    request->reserved = 0;
    request->reading = NULL;
    if (reading == NULL) {
        json_object_set_new(entry, "problem", json_of_text(bytes_of_string(request->problem.text)));
        if (json_member_string(entry, "kind") == NULL) {
            json_object_set_new(entry, "kind", json_string("other"));
        }
    } else if (request->wanted.size > 0) {
        json_object_update(entry, reading);
    } else {
        json_object_set(entry, "kind", json_object_get(reading, "kind"));
        json_object_set(entry, "type", json_object_get(reading, "type"));
    }
    json_decref(reading);
    if (request->wanted.size > 0) {
        finish(request, json_incref(entry));
    } else {
        read_next(request);
    }
}

static void read_cb(struct pool_work *work)
{
    end_layer(container_of(work, struct request, work));
}

static void layer_cb(struct manifest_load *load, enum error error, struct bytes content)
{
    struct request *request = load->data;

    if (error != OK) {
        (void)fail(&request->problem, error, "%s",
                   error == ERROR_DENIED
                       ? "a quarantine blocks it"
                       : "no node can currently provide it with its declared size");
        end_layer(request);
        return;
    }
    buffer_init(&request->content, EVIDENCE_BLOB_MAX);
    buffer_append(&request->content, content);
    pool_start(&exchange_worker(request->exchange)->loop, &request->work, read_work, read_cb);
}

/* False: the request was answered. */
static bool reserve(struct request *request, size_t size)
{
    size_t cost = size > READING_LEAST ? size : READING_LEAST;

    if (atomic_fetch_add(&reading_bytes, cost) + cost > READING_MAX) {
        atomic_fetch_sub(&reading_bytes, cost);
        give_up(request, ERROR_UNAVAILABLE, "the node is reading other attachments; try again");
        return false;
    }
    request->reserved = cost;
    return true;
}

static void names_cb(struct manifest_load *load, enum error error, struct bytes content)
{
    struct request *request = load->data;

    if (error != OK) {
        (void)fail(&request->problem, error, "no node can provide the scanner's list now");
        end_layer(request);
    } else if (reserve(request, content.size)) {
        layer_cb(load, OK, content);
    }
}

/* The packages that a scanner of the registry saw. */
static void read_scanned(struct request *request, json_t *entry)
{
    struct worker *worker = exchange_worker(request->exchange);
    struct digest subject = digest_member(entry, "subject");
    struct catalog_txn txn;
    struct scan_record row;
    struct buffer names;
    bool is_there;

    request->entry = entry;
    buffer_init(&names, EVIDENCE_BLOB_MAX);
    catalog_read(worker->catalog, &txn);
    is_there = catalog_scan(&txn, &subject, json_member_bytes(entry, "scanner"), &row) == OK &&
               row.has_result;
    buffer_append(&names, is_there ? row.result.installed : BYTES_NONE);
    catalog_read_end(&txn);
    if (!is_there) {
        give_up(request, ERROR_NOT_FOUND, "the scanner's result no longer exists");
    } else if (row.result.names.algorithm != 0) {
        scan_blob_load(worker, &request->load, &row.result.names, names_cb);
    } else {
        names_cb(&request->load, OK, buffer_view(&names));
    }
    buffer_release(&names);
}

static void read_layer(struct request *request, json_t *entry)
{
    struct digest digest = digest_member(entry, "id");
    int64_t claimed = json_member_int(entry, "bytes", 0);

    request->entry = entry;
    request->subject = digest_member(entry, "subject");
    if (claimed <= 0 || claimed > (int64_t)request->left) {
        (void)fail(&request->problem, ERROR_TOO_LARGE, "it is %s",
                   claimed <= 0 ? "empty" : "too large to read here");
        end_layer(request);
        return;
    }
    if (reserve(request, (size_t)claimed)) {
        request->left -= (size_t)claimed;
        blob_load_start(exchange_worker(request->exchange), &request->load, request->repository,
                        &digest, (size_t)claimed, layer_cb);
    }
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
        if (json_object_get(entry, "scanner") != NULL) {
            read_scanned(request, entry);
        } else {
            read_layer(request, entry);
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

static void manifest_cb(struct manifest_load *load, enum error error, struct bytes content)
{
    struct request *request = load->data;
    struct attached *attached = &request->attached;
    const json_t *manifest = json_array_get(attached->manifests, request->next_manifest++);

    if (error == OK && content.size <= request->left) {
        request->left -= content.size;
        attached_add_layers(attached, manifest, content);
    } else {
        attached->is_cut = true;
        if (error == OK) { /* Loading the others could take hundreds of megabytes, for nothing. */
            request->next_manifest = json_array_size(attached->manifests);
        }
    }
    load_next(request);
}

static void load_next(struct request *request)
{
    const json_t *manifest = json_array_get(request->attached.manifests, request->next_manifest);
    struct digest digest;

    if (manifest == NULL || exchange_is_gone(request->exchange)) {
        request->left = EVIDENCE_BLOB_MAX;
        read_next(request);
        return;
    }
    digest = digest_member(manifest, "manifest");
    manifest_load_start(exchange_worker(request->exchange), &request->load, request->repository,
                        &digest, manifest_cb);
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

static void answer(struct exchange *exchange)
{
    struct request *request = memory_zero(sizeof *request);
    struct reason why = {""};
    enum error error;

    request->exchange = exchange;
    request->repository = exchange_parameter(exchange, "name");
    request->wanted = exchange_parameter(exchange, "attachment");
    request->left = MANIFEST_SIZE_MAX; /* Manifests are parsed on the loop. */
    request->load.data = request;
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

void attachments_get(struct exchange *exchange)
{
    exchange_read_fresh(exchange, FRESH_LATEST, answer);
}
