#include "node/content/manifest_load.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/cache.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/list.h"
#include "base/memory.h"
#include "base/pool.h"
#include "node/content/cold.h"
#include "node/content/content.h"
#include "node/content/repair.h"
#include "node/core/peers/peers.h"
#include "node/core/peers/request.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "store/blobs/read.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/unfiled.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <stdlib.h>

/* A load tries five sources, and its owner keeps struct manifest_load until the callback:
 *
 *   the cache --> the catalog --filed--> queue --> this disk --> each holder --> the bucket
 *
 * Each worker has a cache of its own, so that pulls do not wait for each other. Its keys are
 * digests, so entries never become stale. It knows nothing of rights or deletions: pullable_find()
 * decides about those first. */

/* --- the cache -------------------------------------------------------------------------------- */

constexpr int READS_MAX = 16; /* Concurrent reads, each with up to MANIFEST_SIZE_MAX in memory. */
constexpr size_t CACHED_MAX = 2 * CACHE_MIB; /* Larger content would evict too much else. */

/* The cache takes up to 16 MiB of the memory for caches, for each thread that serves clients. */
static struct cache_kind manifests = {
    .limit = 16 * CACHE_MIB, .reserve = 8 * CACHE_MIB, .n_buckets = 4096};

struct manifest_cache {
    struct cache *contents;
    struct list waiting; /* Waiting for a read from the disk. */
    unsigned n_reading;
};

struct manifest_cache *manifest_cache_open(void)
{
    struct manifest_cache *cache = memory_zero(sizeof *cache);

    cache->contents = cache_open(&manifests);
    list_init(&cache->waiting);
    return cache;
}

void manifest_cache_close(struct manifest_cache *cache)
{
    cache_close(cache->contents);
    free(cache);
}

/* --- loading ---------------------------------------------------------------------------------- */

static void load_over(struct manifest_load *load, enum error error)
{
    struct buffer content = load->content;

    load->content = (struct buffer){};
    if (error == OK && content.size <= CACHED_MAX && !load->is_beginning) {
        cache_add_copy(load->worker->content->manifests->contents,
                       cache_key_of_digest(&load->digest), buffer_view(&content));
    }
    /* cppcheck-suppress autoVariables ; only the callback uses it, and may free the load. */
    load->lent = &content;
    load->cb(load, error, buffer_view(&content));
    buffer_release(&content);
}

uint8_t *manifest_load_take(struct manifest_load *load, struct bytes content)
{
    size_t size;

    return load->lent != NULL && content.size > 0 ? buffer_take(load->lent, &size)
                                                  : memory_copy(content.data, content.size);
}

/* --- from the bucket --- */

static void cold_cb(struct cold_fetch *fetch, enum error error)
{
    load_over(container_of(fetch, struct manifest_load, cold),
              error == OK ? OK : ERROR_UNAVAILABLE);
}

static void cold_start(struct manifest_load *load)
{
    const struct cold *cold = load->worker->content->cold;

    if (cold == NULL || load->cold.size == 0 || load->cold.size > load->limit) {
        load_over(load, ERROR_UNAVAILABLE);
        return;
    }
    load->cold.digest = load->digest;
    load->cold.content = &load->content;
    load->cold.cb = cold_cb;
    cold->fetch(load->worker, &load->cold);
}

/* --- from a peer --- */

static void fetch_next(struct manifest_load *load);

static void fetch_piece(struct peer_request *request, struct bytes piece)
{
    struct manifest_load *load = request->data;

    buffer_append(&load->content, piece);
    if (buffer_status(&load->content) != OK) {
        peer_cancel(request);
    }
}

static bool is_fetched(const struct manifest_load *load)
{
    struct digest digest;

    if (load->is_beginning) {
        return peer_status(&load->request) == 206 && load->content.size == load->limit;
    }
    digest_of(load->digest.algorithm, buffer_view(&load->content), &digest);
    return peer_status(&load->request) == 200 && digest_equal(&digest, &load->digest);
}

static void fetch_done(struct peer_request *request, enum error error, const struct reason *)
{
    struct manifest_load *load = request->data;

    if (error == OK && buffer_status(&load->content) == OK && is_fetched(load)) {
        load_over(load, OK);
        return;
    }
    buffer_clear(&load->content);
    fetch_next(load);
}

static const struct peer_events fetch_events = {.piece = fetch_piece, .done = fetch_done};

static void fetch_next(struct manifest_load *load)
{
    char target[64 + DIGEST_TEXT_MAX], digest[DIGEST_TEXT_MAX], range[32];

    while (load->next_holder < load->n_holders) {
        uint64_t holder = load->holders[load->next_holder++];

        if (holder != peers_self(load->worker->peers)) {
            digest_format(&load->digest, digest);
            snprintf(target, sizeof target, "/internal/v1/blobs/%s", digest);
            peer_request_init(&load->request, holder, "GET", target, &fetch_events);
            if (load->is_beginning) {
                snprintf(range, sizeof range, "bytes=0-%zu", load->limit - 1);
                peer_request_header(&load->request, "Range", bytes_of_string(range));
            }
            load->request.data = load;
            peer_request_start(load->worker->peers, &load->request);
            return;
        }
    }
    cold_start(load);
}

static void fetch_start(struct manifest_load *load)
{
    struct worker *worker = load->worker;
    struct catalog_txn txn;
    struct blob_record blob;

    buffer_clear(&load->content);
    catalog_read(worker->catalog, &txn);
    if (catalog_blob(&txn, &load->digest, &blob) == OK) {
        load->n_holders = catalog_live_holders(&txn, &blob, load->holders);
        load->cold.size = blob.has_object ? blob.size : 0;
        if (worker->content->repair != NULL) {
            repair_request(worker->content->repair, &load->digest);
        }
    }
    catalog_read_end(&txn);
    if (worker->peers == NULL) {
        load_over(load, ERROR_UNAVAILABLE);
        return;
    }
    peers_near_first(worker->peers, load->holders, load->n_holders);
    fetch_next(load);
}

/* --- from the disk --- */

/* Runs in libuv's pool. */
static void read_work(struct pool_work *work)
{
    struct manifest_load *load = container_of(work, struct manifest_load, work);

    load->status = (load->is_beginning ? blob_load_beginning : blob_load)(
        load->worker->content->blobs, &load->digest, load->limit, &load->content, NULL);
}

static void read_done_cb(struct pool_work *work);

static void read_next(struct manifest_cache *cache)
{
    while (!list_is_empty(&cache->waiting) && cache->n_reading < READS_MAX) {
        struct manifest_load *load = container_of(cache->waiting.next, struct manifest_load, link);

        list_remove(&load->link);
        cache->n_reading++;
        pool_start(&load->worker->loop, &load->work, read_work, read_done_cb);
    }
}

static void read_done_cb(struct pool_work *work)
{
    struct manifest_load *load = container_of(work, struct manifest_load, work);
    struct manifest_cache *cache = load->worker->content->manifests;

    if (load->status == OK) {
        load_over(load, OK);
    } else {
        fetch_start(load);
    }
    CHECK(cache->n_reading > 0);
    cache->n_reading--;
    read_next(cache);
}

static bool load_unfiled(struct manifest_load *load)
{
    struct catalog_txn txn;
    bool is_unfiled;

    catalog_read(load->worker->catalog, &txn);
    is_unfiled = catalog_unfiled_read(&txn, &load->digest, &load->content);
    catalog_read_end(&txn);
    if (is_unfiled) { /* Content beyond the limit fails as it does from any other source. */
        load_over(load, buffer_status(&load->content) == OK ? OK : ERROR_UNAVAILABLE);
    }
    return is_unfiled;
}

static void load_start(struct worker *worker, struct manifest_load *load,
                       const struct pullable *content, size_t limit, manifest_load_cb cb)
{
    void *cached =
        cache_find(worker->content->manifests->contents, cache_key_of_digest(&content->digest));

    PRE(limit > 0 && cb != NULL);
    load->worker = worker;
    load->digest = content->digest;
    load->limit = limit;
    load->lent = NULL;
    load->cb = cb;
    load->n_holders = load->next_holder = 0;
    load->cold.size = 0;
    if (cached != NULL) {
        cb(load, OK, cache_value_bytes(cached));
        cache_value_release(cached);
        return;
    }
    buffer_init(&load->content, limit);
    if (!load_unfiled(load)) {
        list_append(&worker->content->manifests->waiting, &load->link);
        read_next(worker->content->manifests);
    }
}

void pullable_load_start(struct worker *worker, struct manifest_load *load,
                         const struct pullable *content, size_t limit, manifest_load_cb cb)
{
    load->is_beginning = false;
    load_start(worker, load, content, limit, cb);
}

void pullable_load_beginning(struct worker *worker, struct manifest_load *load,
                             const struct pullable *blob, manifest_load_cb cb)
{
    static_assert(BLOB_BEGINNING_SIZE >= UNFILED_SIZE_MAX, "the catalog has only whole blobs");

    load->is_beginning = blob->blob.size > BLOB_BEGINNING_SIZE;
    load_start(worker, load, blob, BLOB_BEGINNING_SIZE, cb);
}

static void find_and_load(struct worker *worker, struct manifest_load *load,
                          struct bytes repository, enum pullable_kind kind,
                          const struct digest *digest, size_t limit, manifest_load_cb cb)
{
    struct pullable content;
    struct catalog_txn txn;
    enum error error;

    catalog_read(worker->catalog, &txn);
    error = pullable_find(worker, &txn, repository, kind, digest, &content, NULL);
    catalog_read_end(&txn);
    if (error == OK) {
        pullable_load_start(worker, load, &content, limit, cb);
    } else {
        cb(load, error, BYTES_NONE);
    }
}

void manifest_load_start(struct worker *worker, struct manifest_load *load, struct bytes repository,
                         const struct digest *digest, manifest_load_cb cb)
{
    find_and_load(worker, load, repository, PULLABLE_MANIFEST, digest, MANIFEST_SIZE_MAX, cb);
}

void blob_load_start(struct worker *worker, struct manifest_load *load, struct bytes repository,
                     const struct digest *digest, size_t limit, manifest_load_cb cb)
{
    find_and_load(worker, load, repository, PULLABLE_BLOB, digest, limit, cb);
}
