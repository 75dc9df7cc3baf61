/* Pulled manifests wait in a queue, and the home worker takes one in each tick:
 *
 *   a platform --> queue the indexes that name it
 *   an index ----> load it --> fetch the missing attestations of its cached platforms, one by one
 *
 * The lock protects the queue and the recent pulls. Everything else belongs to the home worker. */

#include "node/remotes/images/attestations.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/list.h"
#include "base/log.h"
#include "base/memory.h"
#include "node/core/control/periodic.h"
#include "node/core/worker.h"
#include "node/http/handler/naming.h"
#include "node/remotes/images/image_fetch.h"
#include "node/remotes/images/image_platforms.h"
#include "node/remotes/manifests.h"
#include "node/remotes/private.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/table.h"

#include <stdlib.h>
#include <string.h>

constexpr unsigned QUEUE_MAX = 1024;
constexpr unsigned RECENT_N = 4096;
constexpr unsigned RECENT_MS = 10 * 60 *
                               1000; /* Further pulls of a manifest are ignored for this long. */
constexpr unsigned DELAY_MS = 1000;  /* Time for this node's catalog to get the pulled manifest. */
constexpr unsigned SEARCHED_MAX = 50000; /* Manifests and references to search for a platform. */

struct pulled {
    struct list link;
    char *repository;
    struct digest digest;
    uint64_t due_ms;
};

struct attestations {
    struct worker *home;
    struct periodic job;
    uv_mutex_t lock;
    struct list queue;
    size_t n_queued;
    /* Each key has a fixed place. If two share one, they are only looked at more often. */
    struct recent {
        uint64_t key, until_ms;
    } recent[RECENT_N];
    struct pulled *index; /* The index that is being worked on; NULL: none. */
    json_t *document;     /* Its content, once it is loaded. */
    size_t next;          /* The next of its entries. */
    struct remote_manifest load;
    struct image_fetch fetch;
};

/* --- the queue -------------------------------------------------------------------------------- */

/* The caller holds the lock. False: the queue is full. */
static bool queue_add(struct attestations *attestations, struct bytes repository,
                      const struct digest *digest, uint64_t due_ms)
{
    struct pulled *pulled;

    if (attestations->n_queued == QUEUE_MAX) {
        return false;
    }
    pulled = memory_alloc(sizeof *pulled);
    *pulled = (struct pulled){
        .repository = bytes_to_string(repository), .digest = *digest, .due_ms = due_ms};
    list_append(&attestations->queue, &pulled->link);
    attestations->n_queued++;
    return true;
}

/* The first manifest if it is due by then, or NULL. The caller frees it. */
static struct pulled *queue_take(struct attestations *attestations, uint64_t now_ms)
{
    struct pulled *taken = NULL;

    uv_mutex_lock(&attestations->lock);
    if (!list_is_empty(&attestations->queue)) {
        struct pulled *first = container_of(attestations->queue.next, struct pulled, link);

        if (first->due_ms <= now_ms) {
            taken = first;
            list_remove(&taken->link);
            attestations->n_queued--;
        }
    }
    uv_mutex_unlock(&attestations->lock);
    return taken;
}

static void pulled_free(struct pulled *pulled)
{
    free(pulled->repository);
    free(pulled);
}

void attestations_want(struct worker *worker, struct bytes repository, const struct digest *digest)
{
    struct attestations *attestations = worker->remotes->attestations;
    uint64_t now_ms = clock_monotonic_ms(), key;
    struct recent *recent;

    memcpy(&key, digest->raw, sizeof key);
    for (size_t i = 0; i < repository.size; i++) {
        key = key * 31 + repository.data[i];
    }
    recent = &attestations->recent[key % RECENT_N];
    uv_mutex_lock(&attestations->lock);
    if ((recent->key != key || recent->until_ms <= now_ms) &&
        queue_add(attestations, repository, digest, now_ms + DELAY_MS)) {
        *recent = (struct recent){key, now_ms + RECENT_MS};
    }
    uv_mutex_unlock(&attestations->lock);
}

/* --- an index --------------------------------------------------------------------------------- */

static bool is_cached(struct catalog_txn *txn, struct bytes repository, const struct digest *digest)
{
    struct manifest_record manifest;
    struct reference reference;

    if (catalog_manifest(txn, repository, digest, &manifest) != OK) {
        return false;
    }
    REFERENCE_FOR_EACH (reference, &manifest) {
        if (!reference.external && reference.size > 0 &&
            catalog_link(txn, repository, &reference.digest) != OK) {
            return false;
        }
    }
    return true;
}

/* Advances to the next attestation that is missing for a cached platform. False: there is none. */
static bool next_missing(struct attestations *attestations, struct digest *out)
{
    const json_t *entries = json_object_get(attestations->document, "manifests");
    struct bytes repository = bytes_of_string(attestations->index->repository);
    struct manifest_record manifest;
    struct digest platform;
    struct catalog_txn txn;
    bool is_missing = false;

    catalog_read(attestations->home->catalog, &txn);
    while (!is_missing && attestations->next < json_array_size(entries)) {
        const json_t *entry = json_array_get(entries, attestations->next++);

        is_missing = platform_is_attestation(entry) &&
                     digest_parse(platform_attested(entry), &platform) == OK &&
                     digest_parse(json_member_bytes(entry, "digest"), out) == OK &&
                     catalog_manifest(&txn, repository, &platform, &manifest) == OK &&
                     !is_cached(&txn, repository, out);
    }
    catalog_read_end(&txn);
    return is_missing;
}

static void fetched_cb(struct image_fetch *fetch);

static void fetch_next(struct attestations *attestations)
{
    struct digest digest;

    if (!periodic_is_closing(&attestations->job) && next_missing(attestations, &digest)) {
        image_fetch_start_attestation(attestations->home, &attestations->fetch,
                                      bytes_of_string(attestations->index->repository), &digest,
                                      fetched_cb);
        return;
    }
    json_decref(attestations->document);
    pulled_free(attestations->index);
    attestations->document = NULL;
    attestations->index = NULL;
    (void)periodic_end(&attestations->job);
}

static void fetched_cb(struct image_fetch *fetch)
{
    struct attestations *attestations = container_of(fetch, struct attestations, fetch);

    if (fetch->error != OK) {
        LOG_INFO("%s: an attestation is not cached: %s", attestations->index->repository,
                 fetch->why.text);
    }
    fetch_next(attestations);
}

static void loaded_cb(struct remote_manifest *load, struct bytes content)
{
    struct attestations *attestations = container_of(load, struct attestations, load);
    struct reason why;

    if (load->error != OK || json_parse_foreign(content, content.size, JSON_TOKENS_MAX,
                                                &attestations->document, &why) != OK) {
        attestations->document = NULL;
    }
    attestations->next = 0;
    fetch_next(attestations);
}

/* --- a pulled manifest ------------------------------------------------------------------------ */

static bool is_index(const struct manifest_record *manifest)
{
    struct reference reference;

    REFERENCE_FOR_EACH (reference, manifest) {
        if (reference.kind == REFERENCE_MANIFEST) {
            return true;
        }
    }
    return false;
}

static void queue_indexes(struct attestations *attestations, struct catalog_txn *txn,
                          const struct pulled *platform)
{
    struct naming naming = {.digest = &platform->digest, .is_child = true, .left = SEARCHED_MAX};
    struct bytes repository = bytes_of_string(platform->repository);
    struct manifest_record manifest;
    struct digest index;

    NAMING_FOR_EACH (index, manifest, txn, repository, &naming) {
        uv_mutex_lock(&attestations->lock);
        (void)queue_add(attestations, repository, &index, 0);
        uv_mutex_unlock(&attestations->lock);
    }
}

static void tick(struct periodic *job)
{
    struct attestations *attestations = container_of(job, struct attestations, job);
    struct worker *home = attestations->home;
    struct manifest_record manifest;
    struct bytes repository;
    struct catalog_txn txn;
    struct pulled *pulled;

    pulled = attestations->index == NULL ? queue_take(attestations, clock_monotonic_ms()) : NULL;
    if (pulled == NULL) {
        return;
    }
    repository = bytes_of_string(pulled->repository);
    catalog_read(home->catalog, &txn);
    if (catalog_manifest(&txn, repository, &pulled->digest, &manifest) != OK) {
        /* The client has only asked for the digest of a tag. */
    } else if (is_index(&manifest)) {
        attestations->index = pulled;
    } else if (manifest_is_runnable(&manifest) &&
               catalog_is_referred(&txn, repository, &pulled->digest)) {
        queue_indexes(attestations, &txn, pulled);
    }
    catalog_read_end(&txn);
    if (attestations->index == NULL) {
        pulled_free(pulled);
        return;
    }
    periodic_begin(job);
    remote_manifest_load(home, &attestations->load, repository, &pulled->digest, loaded_cb);
}

/* --- life ------------------------------------------------------------------------------------- */

void attestations_open(struct remotes *remotes)
{
    struct attestations *attestations = memory_zero(sizeof *attestations);

    remotes->attestations = attestations;
    attestations->home = remotes->home;
    CHECK(uv_mutex_init(&attestations->lock) == 0);
    list_init(&attestations->queue);
    periodic_init(&attestations->job, &remotes->home->loop, tick, NULL);
    periodic_every(&attestations->job, REMOTES_TICK_MS);
}

void attestations_close(struct remotes *remotes, void (*closed_cb)(void *data), void *data)
{
    struct attestations *attestations = remotes->attestations;

    periodic_close(&attestations->job, closed_cb, data);
    if (attestations->document != NULL) {
        image_fetch_give_up(&attestations->fetch);
    }
}

void attestations_release(struct remotes *remotes)
{
    struct attestations *attestations = remotes->attestations;
    struct pulled *pulled;

    PRE(attestations->index == NULL);
    while ((pulled = queue_take(attestations, UINT64_MAX)) != NULL) {
        pulled_free(pulled);
    }
    uv_mutex_destroy(&attestations->lock);
    free(attestations);
}
