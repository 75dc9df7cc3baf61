/* The sweep: a periodic job of each node's first worker that removes the files of collected blobs,
 * and finds files that the catalog does not know. Other threads only read the status.
 *
 * The pool has one task at a time:
 *
 *   drops listed? --yes--> remove a batch of files --> again
 *         +--no, interval over--> walk one directory --> propose unknown files as dropped
 *
 * A file that cannot be removed stays until the next start. If a proposal fails, a later walk finds
 * its files again. */

#include "node/content/upkeep/sweep.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/log.h"
#include "base/memory.h"
#include "node/content/content.h"
#include "node/content/copy_time.h"
#include "node/content/repair.h"
#include "node/content/uploads.h"
#include "node/core/control/control.h"
#include "node/core/log_time.h"
#include "node/core/peers/peers.h"
#include "node/core/periodic.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "raft/consensus.h"
#include "store/blobs/blob_store.h"
#include "store/blobs/marks.h"
#include "store/blobs/read.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/leases.h"
#include "store/catalog/content/replication.h"
#include "store/catalog/placement.h"
#include "store/catalog/table.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define SWEEP_TICK_MS 100u
#define SWEEP_BATCH   64u   /* Files removed in one task. */
#define UNKNOWN_MAX   256u  /* Per directory; a later walk finds the rest. */
#define STRAYS_MAX    16u   /* The same, but each one is hashed. */
#define LOST_MAX      4096u /* Lost blobs whose files one walk looks for. */

struct sweep {
    struct worker *worker;
    uint64_t interval_ms, next_walk_ms;
    unsigned quarantine_days;
    struct periodic job;
    struct drop cursor; /* The last drop handled. */
    unsigned shard;
    bool is_working, is_proposing; /* Both may be in flight at once. */
    struct control_propose propose;
    uv_work_t work; /* While it runs, the pool owns the fields below. */
    struct drop drops[SWEEP_BATCH];
    size_t n_drops;
    uint64_t files, bytes;
    uint64_t before_ms, touched_before_ms; /* Files are old if marked and touched before. */
    struct digest unknown[UNKNOWN_MAX];
    size_t n_unknown;
    /* Copies of known content that the log does not know: their writers never got an answer. */
    struct digest strays[REPAIR_BATCH_MAX];
    size_t n_strays;
    uint64_t as_of_ms;
    struct table_key lost_place; /* Where the search for lost content goes on. */
    bool seeks_lost;
    bool is_short;   /* The disk is full. */
    uv_mutex_t lock; /* Guards the status. */
    struct sweep_status status;
};

static void sweep_next(struct sweep *sweep);

void sweep_status(struct sweep *sweep, struct sweep_status *out)
{
    uv_mutex_lock(&sweep->lock);
    *out = sweep->status;
    uv_mutex_unlock(&sweep->lock);
}

/* --- drops ------------------------------------------------------------------------------------ */

static bool drops_read(struct sweep *sweep)
{
    struct catalog_txn txn;
    struct drop drop;

    sweep->n_drops = 0;
    catalog_read(sweep->worker->catalog, &txn);
    DROP_FOR_EACH (drop, &txn, &sweep->cursor) {
        sweep->drops[sweep->n_drops++] = drop;
        if (sweep->n_drops == SWEEP_BATCH) {
            break;
        }
    }
    catalog_read_end(&txn);
    if (sweep->n_drops > 0) {
        sweep->cursor = sweep->drops[sweep->n_drops - 1];
    }
    uv_mutex_lock(&sweep->lock);
    sweep->status.is_behind = sweep->n_drops > 0;
    uv_mutex_unlock(&sweep->lock);
    return sweep->n_drops > 0;
}

static void drops_work(uv_work_t *work)
{
    struct sweep *sweep = container_of(work, struct sweep, work);

    sweep->files = sweep->bytes = 0;
    for (size_t i = 0; i < sweep->n_drops; i++) {
        struct reason why = {""};
        uint64_t size = 0;
        enum error error = blob_collect(sweep->worker->content->blobs, &sweep->drops[i].digest,
                                        sweep->drops[i].time_ms, &size, &why);

        if (error == OK) {
            sweep->files++;
            sweep->bytes += size;
        } else if (error != ERROR_NOT_FOUND && error != ERROR_EXISTS) {
            LOG_WARN("a deleted blob remains on the disk until the next start: %s", why.text);
        }
    }
}

static void drops_work_cb(uv_work_t *work, int result)
{
    struct sweep *sweep = container_of(work, struct sweep, work);

    CHECK(result == 0);
    sweep->is_working = false;
    periodic_end(&sweep->job);
    uv_mutex_lock(&sweep->lock);
    sweep->status.files += sweep->files;
    sweep->status.bytes += sweep->bytes;
    uv_mutex_unlock(&sweep->lock);
    sweep_next(sweep);
}

/* --- the walk --------------------------------------------------------------------------------- */

struct walk {
    struct sweep *sweep;
    struct catalog_txn txn;
};

/* Collect old files that the log does not list for this node. Their writers had the time of a lease
 * to report them. The mark alone does not prove the age: the first push after a quiet night marks
 * its files with the time of the evening's last entry. A mistake costs a refused push, never
 * content. */
static void walk_visit(void *data, const struct digest *digest)
{
    struct walk *walk = data;
    struct sweep *sweep = walk->sweep;
    struct blob_record record;
    uint64_t mark_ms, touched_ms;
    bool is_known = catalog_blob(&walk->txn, digest, &record) == OK;

    if ((is_known &&
         members_contain(record.holders, record.n_holders, peers_self(sweep->worker->peers))) ||
        !blob_mark(sweep->worker->content->blobs, digest, &mark_ms, &touched_ms) ||
        mark_ms >= sweep->before_ms || touched_ms >= sweep->touched_before_ms) {
        return;
    }
    if (!is_known && sweep->n_unknown < UNKNOWN_MAX) {
        sweep->unknown[sweep->n_unknown++] = *digest;
    } else if (is_known && sweep->n_strays < STRAYS_MAX) {
        sweep->strays[sweep->n_strays++] = *digest;
    }
}

/* The disk of a replaced or removed member may come back with the last copies. They must not wait
 * for the turn of their directory: until they are recorded, nothing keeps this node from being
 * removed with them. */
static void lost_seek(struct walk *walk)
{
    struct sweep *sweep = walk->sweep;
    struct digest digest;
    size_t n = 0;

    BLOB_LOST_FROM_FOR_EACH(digest, &walk->txn, &sweep->lost_place)
    {
        if (blob_exists(sweep->worker->content->blobs, &digest)) {
            sweep->strays[sweep->n_strays++] = digest;
        }
        if (++n == LOST_MAX || sweep->n_strays == REPAIR_BATCH_MAX) {
            return;
        }
    }
    sweep->lost_place.size = 0;
}

/* Claim them, like a push that finds its content here. */
static void strays_claim(struct sweep *sweep)
{
    size_t n = 0;

    for (size_t i = 0; i < sweep->n_strays; i++) {
        if (blob_claim(sweep->worker->content->blobs, &sweep->strays[i], NULL) == OK) {
            sweep->strays[n++] = sweep->strays[i];
        }
    }
    sweep->n_strays = n;
}

/* True if the damaged file is dispensable: there is a good copy, or the catalog does not know the
 * content. Whether this node has a good one is checked on the disk, since the log may not know of
 * the damage yet. */
static bool is_spare(void *data, const struct digest *digest)
{
    struct walk *walk = data;
    const struct worker *worker = walk->sweep->worker;
    struct blob_record record;
    bool is_elsewhere = false;

    if (catalog_blob(&walk->txn, digest, &record) != OK) {
        return true;
    }
    for (size_t i = 0; i < record.n_holders; i++) {
        is_elsewhere |= record.holders[i] != peers_self(worker->peers);
    }
    return is_elsewhere || blob_exists(worker->content->blobs, digest);
}

/* Damaged files are kept for inspection, but must not take the space of good ones. */
static void quarantine_sweep(struct walk *walk)
{
    const struct sweep *sweep = walk->sweep;
    uint64_t kept_ms = (uint64_t)sweep->quarantine_days * 24 * 3600 * 1000;
    uint64_t now_ms = clock_wall_ms();
    unsigned n = blob_store_forget_quarantined(sweep->worker->content->blobs,
                                               now_ms > kept_ms ? now_ms - kept_ms : 0,
                                               sweep->is_short ? is_spare : NULL, walk);

    if (n > 0) {
        LOG_INFO("removed %u damaged files from quarantine/: %s", n,
                 sweep->is_short ? "the disk has no room for them"
                                 : "they are older than quarantine_days");
    }
}

static void walk_work(uv_work_t *work)
{
    struct sweep *sweep = container_of(work, struct sweep, work);
    struct walk walk = {.sweep = sweep};
    struct reason why;

    sweep->n_unknown = sweep->n_strays = 0;
    catalog_read(sweep->worker->catalog, &walk.txn);
    if (blob_shard_visit(sweep->worker->content->blobs, sweep->shard, walk_visit, &walk, &why) !=
        OK) {
        LOG_WARN("the disk sweep skipped a directory: %s", why.text);
    }
    if (sweep->seeks_lost) {
        lost_seek(&walk);
    }
    if (sweep->shard == 0 || sweep->is_short) {
        quarantine_sweep(&walk);
    }
    catalog_read_end(&walk.txn);
    strays_claim(sweep);
}

static void proposed_cb(struct control_propose *propose, enum error error,
                        const struct command_result *result)
{
    struct sweep *sweep = container_of(propose, struct sweep, propose);

    sweep->is_proposing = false;
    periodic_end(&sweep->job);
    if (error != OK || result->error != OK) {
        LOG_DEBUG("files that are not in the metadata database are left for the next sweep");
    }
    sweep_next(sweep);
}

static void walk_work_cb(uv_work_t *work, int result)
{
    struct sweep *sweep = container_of(work, struct sweep, work);
    struct command_id id;
    char actor[32];

    CHECK(result == 0);
    sweep->is_working = false;
    periodic_end(&sweep->job);
    sweep->shard = (sweep->shard + 1) % BLOB_SHARDS;
    /* It then counts as a normal copy: kept, or released if there are enough. */
    for (size_t i = 0; i < sweep->n_strays && !periodic_is_closing(&sweep->job); i++) {
        repair_note_holder(sweep->worker->content->repair, peers_self(sweep->worker->peers),
                           &sweep->strays[i], sweep->as_of_ms);
    }
    if (sweep->n_unknown == 0 || periodic_is_closing(&sweep->job) ||
        sweep->worker->self->is_stopping) {
        sweep_next(sweep);
        return;
    }
    uv_mutex_lock(&sweep->lock);
    sweep->status.unknown += sweep->n_unknown;
    uv_mutex_unlock(&sweep->lock);
    command_id_make(&id);
    snprintf(actor, sizeof actor, "node/%016" PRIx64, peers_self(sweep->worker->peers));
    buffer_init(&sweep->propose.bytes, COMMAND_SIZE_MAX);
    command_drop_unknown(&sweep->propose.bytes, &id, bytes_of_string(actor), sweep->unknown,
                         sweep->n_unknown);
    sweep->is_proposing = true;
    periodic_begin(&sweep->job);
    control_propose(sweep->worker, &sweep->propose, proposed_cb);
}

static void walk_start(struct sweep *sweep)
{
    uint64_t now_ms = log_time_now(sweep->worker->log_time), wall_ms = clock_wall_ms();
    struct collection_setting setting;
    struct repair_status repair;
    struct catalog_txn txn;

    repair_status(sweep->worker->content->repair, &repair);
    sweep->seeks_lost = repair.lost > 0;
    sweep->is_short = repair.is_full ||
                      uploads_check_space(sweep->worker->content->uploads, NULL) != OK;
    catalog_read(sweep->worker->catalog, &txn);
    catalog_collection_setting(&txn, &setting);
    catalog_read_end(&txn);
    sweep->before_ms = now_ms > setting.lease_ms ? now_ms - setting.lease_ms : 0;
    sweep->touched_before_ms = wall_ms > setting.lease_ms ? wall_ms - setting.lease_ms : 0;
    sweep->as_of_ms = copy_time_begin(sweep->worker);
    sweep->is_working = true;
    periodic_begin(&sweep->job);
    CHECK(uv_queue_work(&sweep->worker->loop, &sweep->work, walk_work, walk_work_cb) == 0);
}

/* --- the next step ---------------------------------------------------------------------------- */

static void tick(struct periodic *job)
{
    sweep_next(container_of(job, struct sweep, job));
}

/* Runs after every task, and by the timer. */
static void sweep_next(struct sweep *sweep)
{
    uint64_t now = clock_monotonic_ms();

    if (periodic_is_closing(&sweep->job) || sweep->is_working) {
        return;
    }
    if (drops_read(sweep)) {
        sweep->is_working = true;
        periodic_begin(&sweep->job);
        CHECK(uv_queue_work(&sweep->worker->loop, &sweep->work, drops_work, drops_work_cb) == 0);
    } else if (!sweep->is_proposing && now >= sweep->next_walk_ms) {
        sweep->next_walk_ms = now + sweep->interval_ms;
        walk_start(sweep);
    }
}

/* --- life ------------------------------------------------------------------------------------- */

static void release(struct periodic *job)
{
    struct sweep *sweep = container_of(job, struct sweep, job);

    uv_mutex_destroy(&sweep->lock);
    free(sweep);
}

void sweep_open(const struct sweep_options *options, struct sweep **out)
{
    struct sweep *sweep = memory_zero(sizeof *sweep);
    uint64_t tick_ms;

    PRE(options->worker->number == 0 && options->interval_ms > 0);
    sweep->worker = options->worker;
    sweep->interval_ms = options->interval_ms;
    sweep->quarantine_days = options->quarantine_days;
    sweep->next_walk_ms = clock_monotonic_ms() + options->interval_ms;
    CHECK(uv_mutex_init(&sweep->lock) == 0);
    periodic_init(&sweep->job, &options->worker->loop, tick, release);
    tick_ms = options->interval_ms < SWEEP_TICK_MS ? options->interval_ms : SWEEP_TICK_MS;
    periodic_every(&sweep->job, tick_ms);
    *out = sweep;
}

void sweep_close(struct sweep *sweep, void (*closed_cb)(void *data), void *data)
{
    periodic_close(&sweep->job, closed_cb, data);
}
