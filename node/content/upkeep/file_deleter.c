/* The file deleter: a periodic job of each node's first worker that removes the files of collected
 * blobs, and finds files that the catalog does not know. Other threads only read the status.
 *
 * It has one task or proposal at a time, and reads drops only once it has caught up with the log:
 *
 *   drops listed? --yes--> remove a batch of files --> propose doubtful ones as dropped again
 *         +--no, interval over--> walk one directory --> propose unknown files as dropped
 *
 * A drop is doubtful if a push may have claimed the file since, for example before this start. The
 * push's entry may still be on its way, so no view of the catalog can rule that out. A new drop
 * does: apply ignores it if the entry came first, and otherwise refuses the entry.
 *
 * A later walk finds the files that could not be removed, and those of a refused proposal. */

#include "node/content/upkeep/file_deleter.h"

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
#include "node/core/control/periodic.h"
#include "node/core/log_time.h"
#include "node/core/peers/peers.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "store/blobs/blob_store.h"
#include "store/blobs/marks.h"
#include "store/blobs/read.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/content/grace.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/replication.h"
#include "store/catalog/machine/catalog.h"
#include "store/catalog/placement.h"
#include "store/catalog/table.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

constexpr unsigned DELETER_TICK_MS = 100;
constexpr unsigned DELETER_BATCH = 64; /* Files removed in one task. */
constexpr unsigned UNKNOWN_MAX = 256;  /* Per directory; a later walk finds the rest. */
constexpr unsigned STRAYS_MAX = 16;    /* The same, but each one is hashed. */
constexpr unsigned LOST_MAX = 4096;    /* Lost blobs whose files one walk looks for. */

struct file_deleter {
    struct worker *worker;
    uint64_t interval_ms, next_walk_ms;
    unsigned quarantine_days;
    struct periodic job;
    struct control_read read;
    bool is_reading, is_caught_up;
    struct drop cursor;       /* The last drop handled. */
    struct drop batch_cursor; /* The same before the present batch. */
    uint64_t awaited_index;   /* The entry that repeats doubtful drops. */
    unsigned shard, failed_shard;
    bool is_working;
    struct periodic_proposal propose;
    uv_work_t work; /* While it runs, the pool owns the fields below. */
    struct drop drops[DELETER_BATCH];
    size_t n_drops;
    uint64_t files, bytes;
    struct reason why;                     /* The text is empty unless the work failed. */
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
    struct file_deleter_status status;
};

static_assert(DELETER_BATCH <= UNKNOWN_MAX, "every drop of a batch may be doubtful");

static void file_deleter_next(struct file_deleter *deleter);

void file_deleter_status(struct file_deleter *deleter, struct file_deleter_status *out)
{
    uv_mutex_lock(&deleter->lock);
    *out = deleter->status;
    uv_mutex_unlock(&deleter->lock);
}

static void set_behind(struct file_deleter *deleter, bool is_behind)
{
    uv_mutex_lock(&deleter->lock);
    deleter->status.is_behind = is_behind;
    uv_mutex_unlock(&deleter->lock);
}

static bool may_use_log(struct file_deleter *deleter)
{
    return !periodic_is_closing(&deleter->job) && !deleter->worker->self->is_stopping;
}

/* Encode the command that drops the unknown files. */
static void unknown_encode(struct file_deleter *deleter)
{
    char actor[32];

    snprintf(actor, sizeof actor, "node/%016" PRIx64, peers_self(deleter->worker->peers));
    command_drop_unknown(periodic_command(&deleter->propose), &deleter->propose.id,
                         bytes_of_string(actor), deleter->unknown, deleter->n_unknown);
}

/* --- drops ------------------------------------------------------------------------------------ */

/* Read the next batch, without the content that the catalog has again. False: the list has no
 * further drops. */
static bool drops_read(struct file_deleter *deleter)
{
    bool is_awaiting = catalog_applied_index(deleter->worker->catalog) < deleter->awaited_index;
    struct blob_record record;
    struct catalog_txn txn;
    struct drop drop;
    size_t n_read = 0;

    deleter->n_drops = 0;
    deleter->batch_cursor = deleter->cursor;
    catalog_read(deleter->worker->catalog, &txn);
    DROP_FOR_EACH (drop, &txn, &deleter->batch_cursor) {
        if (catalog_blob(&txn, &drop.digest, &record) != OK) {
            deleter->drops[deleter->n_drops++] = drop;
        }
        deleter->cursor = drop;
        if (++n_read == DELETER_BATCH) {
            break;
        }
    }
    catalog_read_end(&txn);
    set_behind(deleter, n_read > 0 || is_awaiting);
    return n_read > 0;
}

static void drops_work(uv_work_t *work)
{
    struct file_deleter *deleter = container_of(work, struct file_deleter, work);

    deleter->files = deleter->bytes = 0;
    deleter->n_unknown = 0;
    deleter->why.text[0] = '\0';
    for (size_t i = 0; i < deleter->n_drops; i++) {
        struct reason why = {""};
        uint64_t size = 0;
        enum error error = blob_collect(deleter->worker->content->blobs, &deleter->drops[i].digest,
                                        deleter->drops[i].time_ms, &size, &why);

        if (error == OK) {
            deleter->files++;
            deleter->bytes += size;
        } else if (error == ERROR_UNAVAILABLE) {
            deleter->unknown[deleter->n_unknown++] = deleter->drops[i].digest;
        } else if (error != ERROR_NOT_FOUND && error != ERROR_EXISTS) {
            deleter->why = why;
        }
    }
}

static void repeated_cb(struct periodic_proposal *propose, enum error error,
                        const struct command_result *result)
{
    struct file_deleter *deleter = container_of(propose, struct file_deleter, propose);

    if (error != OK) {
        deleter->cursor = deleter->batch_cursor; /* The next tick tries again. */
        return;
    }
    for (size_t i = 0; i < deleter->n_unknown && result->error == OK; i++) {
        char text[DIGEST_TEXT_MAX];

        digest_format(&deleter->unknown[i], text);
        LOG_INFO("repeating the deletion of %s: its file was still here after its collection",
                 text);
    }
    deleter->awaited_index = result->index;
    file_deleter_next(deleter);
}

static void drops_work_cb(uv_work_t *work, int result)
{
    struct file_deleter *deleter = container_of(work, struct file_deleter, work);

    CHECK(result == 0);
    deleter->is_working = false;
    periodic_end(&deleter->job);
    periodic_record(&deleter->job, "delete a file",
                    deleter->why.text[0] != '\0' ? deleter->why.text : NULL);
    uv_mutex_lock(&deleter->lock);
    deleter->status.files += deleter->files;
    deleter->status.bytes += deleter->bytes;
    uv_mutex_unlock(&deleter->lock);
    if (deleter->n_unknown == 0 || !may_use_log(deleter)) {
        file_deleter_next(deleter);
        return;
    }
    unknown_encode(deleter);
    periodic_propose(&deleter->job, &deleter->propose, "repeat deletions", repeated_cb);
}

/* --- the walk --------------------------------------------------------------------------------- */

struct walk {
    struct file_deleter *deleter;
    struct catalog_txn txn;
};

/* Collect old files that the log does not list for this node. Their writers had the time of a grace
 * period to report them. The mark alone does not prove the age: the first push after a quiet night
 * marks its files with the time of the evening's last entry. Both times only delay the proposal,
 * and apply decides, so a wrong one costs a refused push, never content. */
static void walk_visit(void *data, const struct digest *digest)
{
    struct walk *walk = data;
    struct file_deleter *deleter = walk->deleter;
    struct blob_record record;
    uint64_t mark_ms, touched_ms;
    bool is_known = catalog_blob(&walk->txn, digest, &record) == OK;

    if ((is_known &&
         members_contain(record.holders, record.n_holders, peers_self(deleter->worker->peers))) ||
        !blob_mark(deleter->worker->content->blobs, digest, &mark_ms, &touched_ms) ||
        mark_ms >= deleter->before_ms || touched_ms >= deleter->touched_before_ms) {
        return;
    }
    if (!is_known && deleter->n_unknown < UNKNOWN_MAX) {
        deleter->unknown[deleter->n_unknown++] = *digest;
    } else if (is_known && deleter->n_strays < STRAYS_MAX) {
        deleter->strays[deleter->n_strays++] = *digest;
    }
}

/* The disk of a replaced or removed member may come back with the last copies. They must not wait
 * for the turn of their directory: until they are recorded, nothing keeps this node from being
 * removed with them. */
static void lost_seek(struct walk *walk)
{
    struct file_deleter *deleter = walk->deleter;
    struct digest digest;
    size_t n = 0;

    BLOB_LOST_FROM_FOR_EACH(digest, &walk->txn, &deleter->lost_place)
    {
        if (blob_exists(deleter->worker->content->blobs, &digest)) {
            deleter->strays[deleter->n_strays++] = digest;
        }
        if (++n == LOST_MAX || deleter->n_strays == REPAIR_BATCH_MAX) {
            return;
        }
    }
    deleter->lost_place.size = 0;
}

/* Claim them, like a push that finds its content here. */
static void strays_claim(struct file_deleter *deleter)
{
    size_t n = 0;

    for (size_t i = 0; i < deleter->n_strays; i++) {
        if (blob_claim(deleter->worker->content->blobs, &deleter->strays[i], NULL) == OK) {
            deleter->strays[n++] = deleter->strays[i];
        }
    }
    deleter->n_strays = n;
}

/* True if the damaged file is dispensable: there is a good copy, or the catalog does not know the
 * content. Whether this node has a good one is checked on the disk, since the log may not know of
 * the damage yet. */
static bool is_spare(void *data, const struct digest *digest)
{
    struct walk *walk = data;
    const struct worker *worker = walk->deleter->worker;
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

/* Damaged files are kept for inspection, but must not take the space of good ones. The last trace
 * of content stays, however old it is. */
static void delete_quarantined(struct walk *walk)
{
    const struct file_deleter *deleter = walk->deleter;
    uint64_t kept_ms = (uint64_t)deleter->quarantine_days * 24 * 3600 * 1000;
    uint64_t now_ms = clock_wall_ms();
    uint64_t before_ms = now_ms > kept_ms ? now_ms - kept_ms : 0;
    unsigned n = blob_store_forget_quarantined(deleter->worker->content->blobs,
                                               deleter->is_short ? UINT64_MAX : before_ms, is_spare,
                                               walk);

    if (n > 0) {
        LOG_INFO("removed %u damaged files from quarantine/: %s", n,
                 deleter->is_short ? "the disk has no room for them"
                                   : "they are older than quarantine_days");
    }
}

static void walk_work(uv_work_t *work)
{
    struct file_deleter *deleter = container_of(work, struct file_deleter, work);
    struct walk walk = {.deleter = deleter};

    deleter->n_unknown = deleter->n_strays = 0;
    catalog_read(deleter->worker->catalog, &walk.txn);
    if (blob_shard_visit(deleter->worker->content->blobs, deleter->shard, walk_visit, &walk,
                         &deleter->why) == OK) {
        deleter->why.text[0] = '\0';
    }
    if (deleter->seeks_lost) {
        lost_seek(&walk);
    }
    if (deleter->shard == 0 || deleter->is_short) {
        delete_quarantined(&walk);
    }
    catalog_read_end(&walk.txn);
    strays_claim(deleter);
}

static void proposed_cb(struct periodic_proposal *propose, enum error error,
                        const struct command_result *)
{
    (void)error; /* The next walk finds the files again. */
    file_deleter_next(container_of(propose, struct file_deleter, propose));
}

static void walk_work_cb(uv_work_t *work, int result)
{
    struct file_deleter *deleter = container_of(work, struct file_deleter, work);

    CHECK(result == 0);
    deleter->is_working = false;
    periodic_end(&deleter->job);
    if (deleter->why.text[0] != '\0') {
        deleter->failed_shard = deleter->shard;
    }
    if (deleter->shard == deleter->failed_shard) { /* Other directories must not hide a failure. */
        periodic_record(&deleter->job, "search a directory for unknown files",
                        deleter->why.text[0] != '\0' ? deleter->why.text : NULL);
    }
    deleter->shard = (deleter->shard + 1) % BLOB_SHARDS;
    /* It then counts as a normal copy: kept, or released if there are enough. */
    for (size_t i = 0; i < deleter->n_strays && !periodic_is_closing(&deleter->job); i++) {
        repair_note_holder(deleter->worker->content->repair, peers_self(deleter->worker->peers),
                           &deleter->strays[i], deleter->as_of_ms);
    }
    if (deleter->n_unknown == 0 || !may_use_log(deleter)) {
        file_deleter_next(deleter);
        return;
    }
    uv_mutex_lock(&deleter->lock);
    deleter->status.unknown += deleter->n_unknown;
    uv_mutex_unlock(&deleter->lock);
    unknown_encode(deleter);
    periodic_propose(&deleter->job, &deleter->propose, "record unknown files", proposed_cb);
}

static void walk_start(struct file_deleter *deleter)
{
    uint64_t now_ms = log_time_now(deleter->worker->log_time), wall_ms = clock_wall_ms();
    struct collection_setting setting;
    struct repair_status repair;
    struct catalog_txn txn;

    repair_status(deleter->worker->content->repair, &repair);
    deleter->seeks_lost = repair.lost > 0;
    deleter->is_short = repair.is_full ||
                        uploads_check_space(deleter->worker->content->uploads, NULL) != OK;
    catalog_read(deleter->worker->catalog, &txn);
    catalog_collection_setting(&txn, &setting);
    catalog_read_end(&txn);
    deleter->before_ms = now_ms > setting.grace_ms ? now_ms - setting.grace_ms : 0;
    deleter->touched_before_ms = wall_ms > setting.grace_ms ? wall_ms - setting.grace_ms : 0;
    deleter->as_of_ms = copy_time_begin(deleter->worker);
    deleter->is_working = true;
    periodic_begin(&deleter->job);
    CHECK(uv_queue_work(&deleter->worker->loop, &deleter->work, walk_work, walk_work_cb) == 0);
}

/* --- the next step ---------------------------------------------------------------------------- */

static void tick(struct periodic *job)
{
    file_deleter_next(container_of(job, struct file_deleter, job));
}

static void caught_up_cb(struct control_read *read, enum error error)
{
    struct file_deleter *deleter = container_of(read, struct file_deleter, read);

    deleter->is_reading = false;
    if (periodic_end(&deleter->job) && error == OK) {
        copy_time_caught_up(deleter->worker);
        deleter->is_caught_up = true;
    }
}

/* Runs after every task, and by the timer. */
static void file_deleter_next(struct file_deleter *deleter)
{
    uint64_t now = clock_monotonic_ms();

    if (periodic_is_closing(&deleter->job) || deleter->is_working || deleter->propose.is_pending) {
        return;
    }
    if (!deleter->is_caught_up && !deleter->is_reading && may_use_log(deleter)) {
        deleter->is_reading = true;
        periodic_begin(&deleter->job);
        control_read(deleter->worker, &deleter->read, caught_up_cb);
    }
    if (deleter->is_caught_up && drops_read(deleter)) {
        deleter->is_working = true;
        periodic_begin(&deleter->job);
        CHECK(uv_queue_work(&deleter->worker->loop, &deleter->work, drops_work, drops_work_cb) ==
              0);
    } else if (now >= deleter->next_walk_ms) {
        deleter->next_walk_ms = now + deleter->interval_ms;
        walk_start(deleter);
    }
}

/* --- life ------------------------------------------------------------------------------------- */

static void release(struct periodic *job)
{
    struct file_deleter *deleter = container_of(job, struct file_deleter, job);

    uv_mutex_destroy(&deleter->lock);
    free(deleter);
}

void file_deleter_open(const struct file_deleter_options *options, struct file_deleter **out)
{
    struct file_deleter *deleter = memory_zero(sizeof *deleter);
    uint64_t tick_ms;

    PRE(options->worker->number == 0 && options->interval_ms > 0);
    deleter->worker = options->worker;
    deleter->interval_ms = options->interval_ms;
    deleter->quarantine_days = options->quarantine_days;
    deleter->next_walk_ms = clock_monotonic_ms() + options->interval_ms;
    deleter->status.is_behind = true;
    CHECK(uv_mutex_init(&deleter->lock) == 0);
    periodic_open(&deleter->job, JOB_FILE_DELETION, options->worker, tick, release);
    tick_ms = options->interval_ms < DELETER_TICK_MS ? options->interval_ms : DELETER_TICK_MS;
    periodic_every(&deleter->job, tick_ms);
    *out = deleter;
}

void file_deleter_close(struct file_deleter *deleter, void (*closed_cb)(void *data), void *data)
{
    periodic_close(&deleter->job, closed_cb, data);
}
