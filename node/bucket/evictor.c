/* The evictor only chooses; the copy trimmer confirms the objects, asks the log, whose apply has
 * the last word, and removes the files.
 *
 *   tick --too much--> the pool reads the times of a sample --> the trimmer has its oldest --> tick
 *
 * A large cache is not sorted as a whole: each round takes the next SAMPLE_MAX blobs, whose digests
 * say nothing about their age, and releases at most a tenth of that many. */

#include "node/bucket/evictor.h"

#include "base/assert.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/text/byte_size.h"
#include "node/bucket/bucket.h"
#include "node/content/content.h"
#include "node/content/upkeep/copy_trimmer.h"
#include "node/content/upkeep/upkeep.h"
#include "node/content/uploads.h"
#include "node/content/wanted_copies.h"
#include "node/core/config.h"
#include "node/core/control/periodic.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "store/blobs/blob_store.h"
#include "store/blobs/read_times.h"
#include "store/catalog/bucket/objects.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/placement.h"

#include <stdio.h>
#include <stdlib.h>

constexpr int POLL_MS = 250;
constexpr int TRIMMER_MS = 10; /* Between looks at whether the copy trimmer is done. */
constexpr size_t SAMPLE_MAX = (size_t)10 * RELEASE_BATCH;

struct candidate {
    struct digest digest;
    uint64_t size, read_ms;
};

struct cache_evictor {
    struct worker *home;
    struct periodic job;
    struct table_key place; /* Where the next sample begins. */
    struct digest offered;  /* The first of the last batch; algorithm 0: its outcome is known. */
    uv_work_t work;         /* While it runs, the pool owns the sample. */
    struct candidate *sample;
    size_t n;
};

uint64_t cache_limit(struct worker *worker)
{
    struct blob_store_space space;
    struct placement placement;

    placement_now(worker, &placement);
    if (placement_is_witness(&placement, worker->self->id)) {
        return 0;
    }
    if (worker->self->config->bucket_cache > 0) {
        return worker->self->config->bucket_cache;
    }
    blob_store_space(worker->content->blobs, &space);
    return space.total_bytes / 2;
}

/* --- how much --------------------------------------------------------------------------------- */

/* The bytes by which the disk is too full for the next pushes; 1 if it is only short of files. */
static uint64_t shortage(struct worker *home)
{
    uint64_t kept = 2 * uploads_kept_free(home->content->uploads);
    struct blob_store_space space;

    if (blob_store_has_room(home->content->blobs, kept, 0, NULL) == OK) {
        return 0;
    }
    blob_store_space(home->content->blobs, &space);
    return kept > space.free_bytes ? kept - space.free_bytes : 1;
}

/* While the bucket is down, no object can be confirmed. */
static bool can_evict(struct worker *home, struct reason *why)
{
    return bucket_may_evict(home->bucket, why) && bucket_check_up(home->bucket, why) == OK;
}

/* The bytes to release now. A tenth of what stays goes too, so that not every push or pull causes
 * an entry in the log. */
static uint64_t excess(struct worker *home)
{
    uint64_t cached, limit, over;
    struct catalog_txn txn;

    catalog_read(home->catalog, &txn);
    cached = catalog_count_cache(&txn, home->self->id).bytes;
    catalog_read_end(&txn);
    if (cached == 0 || !can_evict(home, NULL)) {
        return 0;
    }
    over = shortage(home);
    limit = cache_limit(home);
    if (cached > limit && cached - limit > over) {
        over = cached - limit;
    }
    return over == 0 || over >= cached ? over : over + (cached - over) / 10;
}

/* A push that finds the disk full must learn that the bucket is the cause. */
static void explain_shortage(struct worker *home)
{
    char waiting[BYTE_SIZE_TEXT_MAX], note[UPLOADS_NOTE_MAX] = "";
    struct objects_count count = {};
    struct bucket_status status;
    struct catalog_txn txn;
    struct reason why;

    if (bucket_current(home->bucket) != NULL &&
        (shortage(home) > 0 || !bucket_may_write(home->bucket, NULL))) {
        catalog_read(home->catalog, &txn);
        catalog_count_objects(&txn, &count);
        catalog_read_end(&txn);
    }
    if (count.waiting.blobs > 0) {
        bucket_status(home->bucket, &status);
        byte_size_format(count.waiting.bytes, waiting);
        if (bucket_may_write(home->bucket, &why)) {
            why = status.write_failure;
        }
        snprintf(note, sizeof note, "%s are waiting to be written to the bucket: %.200s", waiting,
                 why.text[0] != '\0' ? why.text : "try again later");
    } else if (count.cold.blobs > 0 && !can_evict(home, &why)) {
        snprintf(note, sizeof note, "no content is being moved to the bucket: %.200s", why.text);
    }
    uploads_set_note(home->content->uploads, note);
}

/* --- which ------------------------------------------------------------------------------------ */

/* Continue the walk for that many blobs, or until it ends. Returns how many it has passed. */
static size_t sample_fill(struct cache_evictor *evictor, struct catalog_txn *txn, size_t wanted)
{
    struct digest digest;
    size_t n = 0;

    BLOB_CACHED_FOR_EACH(digest, txn, evictor->home->self->id, &evictor->place)
    {
        struct blob_record blob;

        if (catalog_blob(txn, &digest, &blob) == OK &&
            !copy_trimmer_is_delayed(evictor->home->upkeep->trimmer, &digest, blob.object)) {
            evictor->sample[evictor->n++] = (struct candidate){.digest = digest, .size = blob.size};
        }
        if (++n == wanted) {
            return n;
        }
    }
    evictor->place.size = 0;
    return n;
}

static void sample_take(struct cache_evictor *evictor)
{
    struct catalog_txn txn;
    uint64_t cached;
    size_t wanted;

    catalog_read(evictor->home->catalog, &txn);
    cached = catalog_count_cache(&txn, evictor->home->self->id).blobs;
    wanted = cached < SAMPLE_MAX ? (size_t)cached : SAMPLE_MAX;
    evictor->sample = memory_alloc_array(SAMPLE_MAX, sizeof *evictor->sample);
    evictor->n = 0;
    for (unsigned i = 0; i < 2 && wanted > 0; i++) { /* To the end, then from the start. */
        wanted -= sample_fill(evictor, &txn, wanted);
    }
    catalog_read_end(&txn);
}

static int compare_times(const void *a, const void *b)
{
    const struct candidate *x = a, *y = b;

    return (x->read_ms > y->read_ms) - (x->read_ms < y->read_ms);
}

static void sort_work(uv_work_t *work)
{
    struct cache_evictor *evictor = container_of(work, struct cache_evictor, work);

    for (size_t i = 0; i < evictor->n; i++) {
        struct candidate *one = &evictor->sample[i];

        one->read_ms = blob_read_ms(evictor->home->content->blobs, &one->digest);
    }
    qsort(evictor->sample, evictor->n, sizeof *evictor->sample, compare_times);
}

static void offer_oldest(struct cache_evictor *evictor)
{
    struct digest digests[RELEASE_BATCH];
    uint64_t wanted = excess(evictor->home), bytes = 0; /* The sample may have taken long. */
    size_t n;

    for (n = 0; n < evictor->n && n < RELEASE_BATCH && bytes < wanted; n++) {
        digests[n] = evictor->sample[n].digest;
        bytes += evictor->sample[n].size;
    }
    if (n > 0 && copy_trimmer_offer(evictor->home->upkeep->trimmer, digests, n)) {
        evictor->offered = digests[0];
        periodic_after(&evictor->job, TRIMMER_MS);
    } else {
        periodic_after(&evictor->job, POLL_MS);
    }
}

static void sort_work_cb(uv_work_t *work, int result)
{
    struct cache_evictor *evictor = container_of(work, struct cache_evictor, work);

    CHECK(result == 0);
    if (periodic_end(&evictor->job)) {
        offer_oldest(evictor);
    }
    free(evictor->sample);
    evictor->sample = NULL;
}

/* --- rounds ----------------------------------------------------------------------------------- */

/* Did the log keep the last batch as it was? Then the next round would fail, too. */
static bool was_refused(struct cache_evictor *evictor)
{
    struct blob_record blob;
    struct catalog_txn txn;
    bool is_held;

    if (evictor->offered.algorithm == 0) {
        return false;
    }
    catalog_read(evictor->home->catalog, &txn);
    is_held = catalog_blob(&txn, &evictor->offered, &blob) == OK &&
              members_contain(blob.holders, blob.n_holders, evictor->home->self->id);
    catalog_read_end(&txn);
    evictor->offered = (struct digest){};
    return is_held;
}

static void tick(struct periodic *job)
{
    struct cache_evictor *evictor = container_of(job, struct cache_evictor, job);
    struct worker *home = evictor->home;
    bool has_bucket = bucket_current(home->bucket) != NULL;

    if (periodic_is_busy(job)) {
        return; /* The pool continues. */
    }
    if (evictor->offered.algorithm != 0 && copy_trimmer_is_busy(home->upkeep->trimmer)) {
        periodic_after(job, TRIMMER_MS);
        return;
    }
    blob_store_keep_read_times(home->content->blobs, has_bucket);
    explain_shortage(home);
    if (!has_bucket) {
        return;
    }
    if (was_refused(evictor) || excess(home) == 0) {
        periodic_after(job, POLL_MS);
        return;
    }
    sample_take(evictor);
    periodic_begin(job);
    CHECK(uv_queue_work(&home->loop, &evictor->work, sort_work, sort_work_cb) == 0);
}

/* --- life ------------------------------------------------------------------------------------- */

static void release(struct periodic *job)
{
    free(container_of(job, struct cache_evictor, job));
}

struct cache_evictor *cache_evictor_open(struct worker *home)
{
    struct cache_evictor *evictor = memory_zero(sizeof *evictor);

    evictor->home = home;
    periodic_open(&evictor->job, JOB_BUCKET_CACHE, home, tick, release);
    return evictor;
}

void cache_evictor_wake(struct cache_evictor *evictor)
{
    periodic_soon(&evictor->job, POLL_MS);
}

void cache_evictor_close(struct cache_evictor *evictor, void (*closed_cb)(void *data), void *data)
{
    periodic_close(&evictor->job, closed_cb, data);
}
