#include "node/content/manifest_load.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/list.h"
#include "base/map.h"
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
 * The cache belongs to one worker, so it needs no lock. Its keys are digests, so entries never
 * become stale; the least recently used go when it has MANIFEST_CACHE_BYTES. It knows nothing of
 * rights or deletions: pullable_find() decides about those first. */

/* --- the cache -------------------------------------------------------------------------------- */

#define READS_MAX 16 /* Concurrent reads, each with up to MANIFEST_SIZE_MAX in memory. */

struct cached {
    struct map_link link;
    struct list age;
    struct digest digest;
    size_t size;
    uint8_t content[];
};

struct manifest_cache {
    struct map map;
    struct list ages; /* Oldest first. */
    size_t bytes;
    struct list waiting; /* Waiting for a read from the disk. */
    unsigned n_reading;
};

struct manifest_cache *manifest_cache_open(void)
{
    struct manifest_cache *cache = memory_zero(sizeof *cache);

    map_init(&cache->map, 1024);
    list_init(&cache->ages);
    list_init(&cache->waiting);
    return cache;
}

static void evict(struct manifest_cache *cache, struct cached *entry)
{
    map_remove(&entry->link);
    list_remove(&entry->age);
    CHECK(cache->ages.next != &entry->age);
    cache->bytes -= sizeof *entry + entry->size;
    free(entry);
}

void manifest_cache_close(struct manifest_cache *cache)
{
    while (!list_is_empty(&cache->ages)) {
        evict(cache, container_of(cache->ages.next, struct cached, age));
    }
    POST(cache->bytes == 0);
    map_release(&cache->map);
    free(cache);
}

static uint64_t hash_of(const struct manifest_cache *cache, const struct digest *digest)
{
    return map_hash(&cache->map, bytes_of(digest->raw, digest->size), BYTES_NONE);
}

static struct cached *cache_find(struct manifest_cache *cache, const struct digest *digest)
{
    MAP_FOR_EACH (link, &cache->map, hash_of(cache, digest)) {
        struct cached *entry = container_of(link, struct cached, link);

        if (digest_equal(&entry->digest, digest)) {
            list_remove(&entry->age);
            list_append(&cache->ages, &entry->age);
            return entry;
        }
    }
    return NULL;
}

static void cache_add(struct manifest_cache *cache, const struct digest *digest,
                      struct bytes content)
{
    struct cached *entry;

    if (content.size > MANIFEST_CACHE_BYTES / 8 || cache_find(cache, digest) != NULL) {
        return;
    }
    entry = memory_alloc(sizeof *entry + content.size);
    entry->digest = *digest;
    entry->size = content.size;
    memcpy(entry->content, content.data, content.size);
    map_add(&cache->map, &entry->link, hash_of(cache, digest));
    list_append(&cache->ages, &entry->age);
    cache->bytes += sizeof *entry + content.size;
    while (cache->bytes > MANIFEST_CACHE_BYTES) {
        evict(cache, container_of(cache->ages.next, struct cached, age));
    }
}

/* --- loading ---------------------------------------------------------------------------------- */

static void load_over(struct manifest_load *load, enum error error)
{
    struct buffer content = load->content;

    load->content = (struct buffer){0};
    if (error == OK) {
        cache_add(load->worker->content->manifests, &load->digest, buffer_view(&content));
    }
    load->cb(load, error, buffer_view(&content));
    buffer_release(&content);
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

static void fetch_done(struct peer_request *request, enum error error, const struct reason *why)
{
    struct manifest_load *load = request->data;
    struct digest digest;

    (void)why;
    if (error == OK && peer_status(request) == 200 && buffer_status(&load->content) == OK) {
        digest_of((enum digest_algorithm)load->digest.algorithm, buffer_view(&load->content),
                  &digest);
        if (digest_equal(&digest, &load->digest)) {
            load_over(load, OK);
            return;
        }
    }
    buffer_clear(&load->content);
    fetch_next(load);
}

static const struct peer_events fetch_events = {.piece = fetch_piece, .done = fetch_done};

static void fetch_next(struct manifest_load *load)
{
    char target[64 + DIGEST_TEXT_MAX], digest[DIGEST_TEXT_MAX];

    while (load->next_holder < load->n_holders) {
        uint64_t holder = load->holders[load->next_holder++];

        if (holder != peers_self(load->worker->peers)) {
            digest_format(&load->digest, digest);
            snprintf(target, sizeof target, "/internal/v1/blobs/%s", digest);
            peer_request_init(&load->request, holder, "GET", target, &fetch_events);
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

    load->status =
        blob_load(load->worker->content->blobs, &load->digest, load->limit, &load->content, NULL);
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

void pullable_load_start(struct worker *worker, struct manifest_load *load,
                         const struct pullable *content, size_t limit, manifest_load_cb cb)
{
    const struct cached *entry = cache_find(worker->content->manifests, &content->digest);

    PRE(limit > 0 && cb != NULL);
    load->worker = worker;
    load->digest = content->digest;
    load->limit = limit;
    load->cb = cb;
    load->n_holders = load->next_holder = 0;
    load->cold.size = 0;
    if (entry != NULL) {
        cb(load, OK, bytes_of(entry->content, entry->size));
        return;
    }
    buffer_init(&load->content, limit);
    if (!load_unfiled(load)) {
        list_append(&worker->content->manifests->waiting, &load->link);
        read_next(worker->content->manifests);
    }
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
