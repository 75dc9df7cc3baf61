/* A round:
 *
 *   catch up -> choose content, write and sync its files (in the pool) -> report, some at a time
 *
 * Nothing here has to survive a crash: until the log knows enough holders, the catalog keeps the
 * bytes, and the next round finds them again. */

#include "node/content/filer.h"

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

#define TICK_MS 100u
/* After a sync of the whole file system: the more files share one, the less each costs. */
#define BUSY_MS     500u
#define RETRY_MS    1000u
#define ROUND_FILES 4096u
#define ROUND_BYTES (8u * 1024 * 1024)
/* Digests in one command, which holds up all others while it is applied. */
#define REPORT_MAX 256u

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

struct filer {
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
        FAILPOINT("filer.before_write");
        round->error = blob_save_many(content->blobs, round->files, round->n_files, &round->why);
        FAILPOINT("filer.after_write");
    }
    for (size_t i = 0; i < round->n_files; i++) {
        if (round->files[i].is_saved) {
            round->held[round->n_held++] = round->files[i].digest;
        }
    }
}

static void round_work(struct pool_work *work)
{
    struct filer *filer = container_of(work, struct filer, work);
    struct round *round = filer->round;
    struct catalog_txn txn;

    round->as_of_ms = copy_time_begin(filer->worker);
    catalog_read(filer->worker->catalog, &txn);
    round_choose(round, &txn, filer->worker->self->id, &filer->failing);
    catalog_read_end(&txn);
    if (round->n_files > 0) {
        round_write(round, filer->worker->content);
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

static void round_end(struct filer *filer)
{
    periodic_after(&filer->job, pause_after(filer->round));
    free(filer->round);
    filer->round = NULL;
}

static void report(struct filer *filer);

static void reported_cb(struct periodic_proposal *propose, enum error error,
                        const struct command_result *result)
{
    struct filer *filer = container_of(propose, struct filer, propose);

    if (periodic_is_closing(&filer->job)) {
        return;
    }
    if (error != OK) {
        periodic_after(&filer->job, TICK_MS); /* The files stay; only the report is repeated. */
    } else if (result->error != OK) {
        filer->round->is_refused = true; /* This member has left the cluster. */
        round_end(filer);
    } else {
        filer->round->n_reported += filer->n_proposed;
        report(filer);
    }
}

static void report(struct filer *filer)
{
    struct round *round = filer->round;
    size_t left = round->n_held - round->n_reported;

    /* While leadership moves, a proposal would delay the stop. */
    if (left == 0 || self_is_draining(filer->worker->self)) {
        round_end(filer);
        return;
    }
    filer->n_proposed = left < REPORT_MAX ? left : REPORT_MAX;
    command_blob_holders(periodic_command(&filer->propose), &filer->propose.id,
                         filer->worker->self->id, round->held + round->n_reported,
                         filer->n_proposed, true, round->as_of_ms);
    periodic_propose(&filer->job, &filer->propose, "record the files of small content",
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
    struct filer *filer = container_of(work, struct filer, work);
    const struct round *round = filer->round;

    if (round->error != OK && !filer->is_failing) {
        LOG_WARN("small content remains in the Raft log, or is stored on other nodes: %s",
                 round->why.text);
    }
    filer->is_failing =
        failing_shards_end(&filer->failing, round->files, round->n_files, clock_monotonic_ms());
    note_failure(round, filer->worker->content->repair);
    if (periodic_end(&filer->job)) {
        report(filer);
    }
}

/* In an older state, such as one during the replay of the log or before its own last report, a
 * round would write files again that are long there, or collected. */
static void caught_up_cb(struct control_read *read, enum error error)
{
    struct filer *filer = container_of(read, struct filer, read);

    if (!periodic_end(&filer->job)) {
        return;
    }
    if (error != OK) {
        periodic_after(&filer->job, TICK_MS);
        return;
    }
    filer->round = memory_zero(sizeof *filer->round);
    filer->round->now_ms = agreed_stamp_ms(filer->worker);
    buffer_init(&filer->round->contents, ROUND_BYTES);
    /* So large a block goes back to the system. A smaller one would stay with each pool thread. */
    buffer_reserve(&filer->round->contents, ROUND_BYTES);
    failing_shards_begin(&filer->failing, clock_monotonic_ms());
    periodic_begin(&filer->job);
    pool_start(&filer->worker->loop, &filer->work, round_work, written_cb);
}

static bool is_round_due(const struct filer *filer)
{
    struct catalog_txn txn;
    bool is_due;

    catalog_read(filer->worker->catalog, &txn);
    is_due = catalog_has_unfiled(&txn);
    catalog_read_end(&txn);
    return is_due && !self_is_draining(filer->worker->self) && !FAILPOINT_FAILS("filer.round");
}

static void tick(struct periodic *job)
{
    struct filer *filer = container_of(job, struct filer, job);

    if (filer->round != NULL) {
        report(filer);
    } else if (is_round_due(filer)) {
        periodic_begin(job);
        control_read(filer->worker, &filer->read, caught_up_cb);
    } else {
        periodic_after(job, TICK_MS);
    }
}

/* --- life ------------------------------------------------------------------------------------- */

static void release(struct periodic *job)
{
    struct filer *filer = container_of(job, struct filer, job);

    free(filer->round);
    free(filer);
}

struct filer *filer_open(struct worker *worker)
{
    struct filer *filer = memory_zero(sizeof *filer);

    PRE(worker->number == 0);
    filer->worker = worker;
    periodic_open(&filer->job, JOB_SMALL_CONTENT, worker, tick, release);
    periodic_after(&filer->job, TICK_MS);
    return filer;
}

void filer_close(struct filer *filer, void (*closed_cb)(void *data), void *data)
{
    periodic_close(&filer->job, closed_cb, data);
}
