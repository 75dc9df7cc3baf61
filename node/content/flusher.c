/* A round:
 *
 *   catch up -> choose content, write and sync its files (in the pool) -> report, some at a time
 *
 * Nothing here has to survive a crash: until the log knows enough holders, the catalog keeps the
 * bytes, and the next round finds them again. */

#include "node/content/flusher.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/pool.h"
#include "node/content/content.h"
#include "node/content/copy_time.h"
#include "node/content/failing_shards.h"
#include "node/content/repair.h"
#include "node/content/uploads.h"
#include "node/core/control/control.h"
#include "node/core/control/periodic.h"
#include "node/core/log_time.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "store/blobs/place.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/replication.h"
#include "store/catalog/content/settings.h"
#include "store/catalog/content/unfiled.h"
#include "store/catalog/members.h"
#include "store/catalog/placement.h"
#include "store/catalog/repositories/blob_commands.h"
#include "store/catalog/table.h"

#include <stdlib.h>

constexpr unsigned TICK_MS = 100;
/* After a sync of the whole file system: the more files share one, the less each costs. */
constexpr unsigned BUSY_MS = 500;
constexpr unsigned RETRY_MS = 1000;
constexpr unsigned ROUND_FILES = 4096;
constexpr unsigned ROUND_BYTES = 8 * 1024 * 1024;
/* Digests in one command, which holds up all others while it is applied. */
constexpr unsigned REPORT_MAX = 256;

/* The pool has it until written_cb(). */
struct round {
    uint64_t now_ms, as_of_ms;
    struct buffer contents;
    struct small_blob files[ROUND_FILES];
    size_t n_files;
    struct digest held[ROUND_FILES]; /* To report. */
    size_t n_held, n_reported;
    bool is_full; /* There is more to do. */
    bool has_space, is_refused;
    enum error error; /* The first, of a file that is not saved. */
    struct reason why;
};

struct flusher {
    struct periodic job;
    struct worker *worker;
    struct round *round; /* NULL: none is in progress. */
    struct control_read read;
    struct pool_work work;
    struct periodic_proposal propose;
    size_t n_proposed;
    struct failing_shards failing; /* The pool has it with the round. */
    bool is_failing;               /* That was logged. */
};

/* --- choosing and writing, in the pool -------------------------------------------------------- */

static bool round_has_room(struct round *round, uint64_t size)
{
    round->is_full = round->n_files + round->n_held == ROUND_FILES ||
                     round->contents.size + size > ROUND_BYTES;
    return !round->is_full;
}

static void round_choose(struct round *round, struct catalog_txn *txn, uint64_t self,
                         struct failing_shards *failing)
{
    struct replication_setting setting;
    struct placement placement;
    struct blob_record blob;
    struct digest digest;

    catalog_setting(txn, BYTES_NONE, &setting);
    catalog_placement_of(txn, self, &placement);
    UNFILED_FOR_EACH(digest, txn)
    {
        enum error error = catalog_blob(txn, &digest, &blob);

        CHECK(error == OK);
        if (!round_has_room(round, blob.size)) {
            break;
        }
        if (!blob_is_due_for_filing(&placement, &blob, setting.copies, self, round->now_ms)) {
            continue;
        }
        if (members_contain(blob.holders, blob.n_holders, self)) {
            round->held[round->n_held++] = digest;
        } else if (failing_shards_admit(failing, &digest) &&
                   catalog_unfiled_read(txn, &digest, &round->contents)) {
            round->files[round->n_files++] =
                (struct small_blob){.digest = digest, .content.size = (size_t)blob.size};
        }
    }
}

static void round_write(struct round *round, struct content *content)
{
    struct bytes rest = buffer_view(&round->contents);

    CHECK(buffer_status(&round->contents) == OK);
    for (size_t i = 0; i < round->n_files; i++) {
        size_t size = round->files[i].content.size;

        round->files[i].content = bytes_slice(rest, 0, size);
        rest = bytes_slice(rest, size, rest.size);
    }
    round->error = uploads_check_last_space(content->uploads, &round->why);
    round->has_space = round->error == OK;
    if (round->has_space) {
        FAILPOINT("flusher.before_write");
        round->error = blob_save_many(content->blobs, round->files, round->n_files, &round->why);
        FAILPOINT("flusher.after_write");
    }
    for (size_t i = 0; i < round->n_files; i++) {
        if (round->files[i].is_saved) {
            round->held[round->n_held++] = round->files[i].digest;
        }
    }
}

static void round_work(struct pool_work *work)
{
    struct flusher *flusher = container_of(work, struct flusher, work);
    struct round *round = flusher->round;
    struct catalog_txn txn;

    round->as_of_ms = copy_time_begin(flusher->worker);
    catalog_read(flusher->worker->catalog, &txn);
    round_choose(round, &txn, flusher->worker->self->id, &flusher->failing);
    catalog_read_end(&txn);
    if (round->n_files > 0) {
        round_write(round, flusher->worker->content);
    }
    buffer_release(&round->contents);
}

/* --- reporting, on the loop ------------------------------------------------------------------- */

static uint64_t pause_after(const struct round *round)
{
    if (round->is_refused) {
        return RETRY_MS;
    }
    if (round->is_full) {
        return 0;
    }
    /* Also after mere reminders, which change nothing while the log's time is behind. */
    return round->n_files >= BLOBS_SYNCED_AT_ONCE || round->n_held > round->n_files ? BUSY_MS
                                                                                    : TICK_MS;
}

static void round_end(struct flusher *flusher)
{
    periodic_after(&flusher->job, pause_after(flusher->round));
    free(flusher->round);
    flusher->round = NULL;
}

static void report(struct flusher *flusher);

static void reported_cb(struct periodic_proposal *propose, enum error error,
                        const struct command_result *result)
{
    struct flusher *flusher = container_of(propose, struct flusher, propose);

    if (periodic_is_closing(&flusher->job)) {
        return;
    }
    if (error != OK) {
        periodic_after(&flusher->job, TICK_MS); /* The files stay; only the report is repeated. */
    } else if (result->error != OK) {
        flusher->round->is_refused = true; /* This member has left the cluster. */
        round_end(flusher);
    } else {
        flusher->round->n_reported += flusher->n_proposed;
        report(flusher);
    }
}

static void report(struct flusher *flusher)
{
    struct round *round = flusher->round;
    size_t left = round->n_held - round->n_reported;

    /* While leadership moves, a proposal would delay the stop. */
    if (left == 0 || self_is_draining(flusher->worker->self)) {
        round_end(flusher);
        return;
    }
    flusher->n_proposed = left < REPORT_MAX ? left : REPORT_MAX;
    command_blob_holders(periodic_command(&flusher->propose), &flusher->propose.id,
                         flusher->worker->self->id, round->held + round->n_reported,
                         flusher->n_proposed, true, round->as_of_ms);
    periodic_propose(&flusher->job, &flusher->propose, "record the files of small content",
                     reported_cb);
}

/* A lack of space has its own reports. */
static void note_failure(const struct round *round, struct repair *repair)
{
    for (size_t i = 0; i < round->n_files && round->has_space; i++) {
        if (!round->files[i].is_saved) {
            repair_note_write_failure(repair, &round->files[i].digest, &round->why);
            return;
        }
    }
}

static void written_cb(struct pool_work *work)
{
    struct flusher *flusher = container_of(work, struct flusher, work);
    const struct round *round = flusher->round;

    if (round->error != OK && !flusher->is_failing) {
        LOG_WARN("small content remains in the Raft log, or is stored on other nodes: %s",
                 round->why.text);
    }
    flusher->is_failing =
        failing_shards_end(&flusher->failing, round->files, round->n_files, clock_monotonic_ms());
    note_failure(round, flusher->worker->content->repair);
    if (periodic_end(&flusher->job)) {
        report(flusher);
    }
}

/* In an older state, such as one during the replay of the log or before its own last report, a
 * round would write files again that are long there, or collected. */
static void caught_up_cb(struct control_read *read, enum error error)
{
    struct flusher *flusher = container_of(read, struct flusher, read);

    if (!periodic_end(&flusher->job)) {
        return;
    }
    if (error != OK) {
        periodic_after(&flusher->job, TICK_MS);
        return;
    }
    flusher->round = memory_zero(sizeof *flusher->round);
    flusher->round->now_ms = agreed_stamp_ms(flusher->worker);
    buffer_init(&flusher->round->contents, ROUND_BYTES);
    /* So large a block goes back to the system. A smaller one would stay with each pool thread. */
    buffer_reserve(&flusher->round->contents, ROUND_BYTES);
    failing_shards_begin(&flusher->failing, clock_monotonic_ms());
    periodic_begin(&flusher->job);
    pool_start(&flusher->worker->loop, &flusher->work, round_work, written_cb);
}

static bool is_round_due(const struct flusher *flusher)
{
    struct catalog_txn txn;
    bool is_due;

    catalog_read(flusher->worker->catalog, &txn);
    is_due = catalog_has_unfiled(&txn);
    catalog_read_end(&txn);
    return is_due && !self_is_draining(flusher->worker->self) && !FAILPOINT_FAILS("flusher.round");
}

static void tick(struct periodic *job)
{
    struct flusher *flusher = container_of(job, struct flusher, job);

    if (flusher->round != NULL) {
        report(flusher);
    } else if (is_round_due(flusher)) {
        periodic_begin(job);
        control_read(flusher->worker, &flusher->read, caught_up_cb);
    } else {
        periodic_after(job, TICK_MS);
    }
}

/* --- life ------------------------------------------------------------------------------------- */

static void release(struct periodic *job)
{
    struct flusher *flusher = container_of(job, struct flusher, job);

    free(flusher->round);
    free(flusher);
}

struct flusher *flusher_open(struct worker *worker)
{
    struct flusher *flusher = memory_zero(sizeof *flusher);

    PRE(worker->number == 0);
    flusher->worker = worker;
    periodic_open(&flusher->job, JOB_SMALL_CONTENT, worker, tick, release);
    periodic_after(&flusher->job, TICK_MS);
    return flusher;
}

void flusher_close(struct flusher *flusher, void (*closed_cb)(void *data), void *data)
{
    periodic_close(&flusher->job, closed_cb, data);
}
