/* The releaser: a periodic job of the first worker that gives up copies which other nodes hold now.
 * While files are being removed, the pool owns the batch.
 *
 * One batch at a time:
 *
 *   IDLE --> CONFIRMING --evidence--> TELLING --in the log--> WAITING --applied--> REMOVING
 *     ^          |                       |                                            |
 *     +-- none --+-- refused, no quorum -+--------------------------------------------+
 *
 * A copy whose other copies could not be confirmed stays, and is passed over for a growing time.
 *
 * A file is removed only if the record says that this node released its copy, and no push has
 * claimed it since (blob_collect()). At the start, and after a proposal with an unknown outcome,
 * the node catches up with the log and examines all records for files that were not removed. */

#include "node/content/upkeep/releaser.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/log.h"
#include "base/memory.h"
#include "node/content/confirmation.h"
#include "node/content/content.h"
#include "node/content/copy_time.h"
#include "node/content/repair.h"
#include "node/content/wanted_copies.h"
#include "node/core/control/batch_pause.h"
#include "node/core/control/control.h"
#include "node/core/peers/peers.h"
#include "node/core/periodic.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "promotion/lifecycle/release_migration.h"
#include "raft/consensus.h"
#include "store/blobs/marks.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/copy_rule.h"
#include "store/catalog/content/history_move.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/newest.h"
#include "store/catalog/content/replication.h"
#include "store/catalog/content/settings.h"
#include "store/catalog/content/wanted_copies.h"
#include "store/catalog/level.h"
#include "store/catalog/machine/catalog.h"
#include "store/catalog/placement.h"
#include "store/catalog/repositories/blob_commands.h"
#include "store/catalog/table.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define RELEASE_POLL_MS  1000
#define RELEASE_SCAN_MAX 4096u /* Records examined in one turn of the loop. */
/* Confirmations at a time. Holders read whole files, while the bucket is mostly waited for. */
#define SURPLUS_AT_ONCE 4u
#define CACHE_AT_ONCE   16u
#define CONFIRM_MS      2000u /* Then a batch begins no more, so that its evidence stays fresh. */
#define DELAYS_MAX      4096u
#define DELAY_MIN_MS    1000u
#define DELAY_MAX_MS    60000u
/* After a batch, for each of its failures: this bounds the requests if many blobs fail. */
#define FAILURE_PAUSE_MS 20u
#define WARN_EVERY_MS    60000u

enum release_kind { RELEASE_SURPLUS, RELEASE_CACHE, RELEASE_KINDS };

enum releaser_state {
    RELEASER_IDLE,
    RELEASER_CONFIRMING,
    RELEASER_TELLING,
    RELEASER_WAITING,
    RELEASER_REMOVING
};

struct release {
    struct digest digest;
    uint64_t time_ms; /* The time when the log released it; 0: it did not. */
    enum error status;
    /* While the batch is being confirmed. */
    struct releaser *releaser;
    struct confirmation *confirmation; /* NULL: none is under way. */
    bool is_confirmed;
    struct copy_evidence evidence;
};

/* A blob whose confirmation failed. */
struct delay {
    uint64_t key; /* See delay_key(). */
    uint64_t wait_ms, until_ms;
};

struct releaser {
    struct worker *worker;
    struct repair *repair;
    enum releaser_state state;
    struct periodic job;
    struct control_propose propose;
    struct control_read read;
    uv_work_t work;
    struct release batch[RELEASE_BATCH];
    size_t n;
    uint64_t index;    /* The awaited entry. */
    uint64_t bytes;    /* Bytes removed by this batch. */
    uint64_t as_of_ms; /* The time as of which copies that were claimed again exist. */
    struct digest cursor;
    /* catalog_replication_stamp() and the setting when there was nothing to release. */
    uint64_t idle_stamp;
    unsigned idle_copies;
    bool is_caught_up;      /* The catalog has all releases that this node has asked for. */
    bool is_swept;          /* All records were examined. */
    struct table_key place; /* Where the search for surplus copies goes on. */
    /* Confirming. */
    enum release_kind kind;
    size_t n_begun, n_confirming, n_failed;
    uint64_t begun_ms, paused_until_ms[RELEASE_KINDS], quiet_until_ms;
    struct delay delays[DELAYS_MAX]; /* By key; a newer one takes the place of another. */
};

/* --- removing --------------------------------------------------------------------------------- */

/* The time when the member released its copy; 0: it did not, or holds it again. */
static uint64_t released_ms(const struct blob_record *blob, uint64_t member)
{
    for (size_t i = 0; i < blob->n_releases; i++) {
        if (blob->releases[i].member == member) {
            return blob->releases[i].time_ms;
        }
    }
    return 0;
}

/* Remove the file, unless a push that never reached the log has claimed it since. Then it counts as
 * a normal copy if it is good. Claim it again, since its mark may be older than the time that the
 * log is about to record. */
static enum error release_remove(struct releaser *releaser, const struct release *release)
{
    struct blob_store *blobs = releaser->worker->content->blobs;
    uint64_t size = 0;
    enum error error = blob_collect(blobs, &release->digest, release->time_ms, &size, NULL);

    if (error == ERROR_EXISTS) {
        error = blob_claim(blobs, &release->digest, NULL);
        return error == OK ? ERROR_EXISTS : ERROR_NOT_FOUND;
    }
    releaser->bytes += error == OK ? size : 0;
    return error;
}

static void remove_work(uv_work_t *work)
{
    struct releaser *releaser = container_of(work, struct releaser, work);

    releaser->bytes = 0;
    for (size_t i = 0; i < releaser->n; i++) {
        struct release *release = &releaser->batch[i];

        release->status = release->time_ms == 0 ? ERROR_NOT_FOUND
                                                : release_remove(releaser, release);
    }
}

static void remove_work_cb(uv_work_t *work, int result)
{
    struct releaser *releaser = container_of(work, struct releaser, work);
    uint64_t self = peers_self(releaser->worker->peers);
    size_t n_removed = 0;

    CHECK(result == 0);
    releaser->state = RELEASER_IDLE;
    if (!periodic_end(&releaser->job)) {
        return;
    }
    for (size_t i = 0; i < releaser->n; i++) {
        n_removed += releaser->batch[i].status == OK;
        if (releaser->batch[i].status == ERROR_EXISTS) {
            repair_note_holder(releaser->repair, self, &releaser->batch[i].digest,
                               releaser->as_of_ms);
        }
    }
    if (n_removed > 0) {
        LOG_DEBUG("removed %zu blobs, %" PRIu64 " bytes, that other nodes now store", n_removed,
                  releaser->bytes);
    }
    /* A tick must come between two offers, or a busy cache would hold up all else. */
    periodic_after(&releaser->job,
                   releaser->n == RELEASE_BATCH || n_removed > 0 ? 0 : RELEASE_POLL_MS);
}

static void remove_start(struct releaser *releaser)
{
    releaser->state = RELEASER_REMOVING;
    periodic_begin(&releaser->job);
    releaser->as_of_ms = copy_time_begin(releaser->worker);
    CHECK(uv_queue_work(&releaser->worker->loop, &releaser->work, remove_work, remove_work_cb) ==
          0);
}

/* Find out which copies of the batch the log has released. */
static void batch_read(struct releaser *releaser)
{
    uint64_t self = peers_self(releaser->worker->peers);
    struct catalog_txn txn;

    catalog_read(releaser->worker->catalog, &txn);
    for (size_t i = 0; i < releaser->n; i++) {
        struct blob_record blob;

        if (catalog_blob(&txn, &releaser->batch[i].digest, &blob) == OK) {
            releaser->batch[i].time_ms = released_ms(&blob, self);
        }
    }
    catalog_read_end(&txn);
}

/* --- telling ---------------------------------------------------------------------------------- */

static void told_cb(struct control_propose *propose, enum error error,
                    const struct command_result *result)
{
    struct releaser *releaser = container_of(propose, struct releaser, propose);
    bool is_told = error == OK && result->error == OK;

    releaser->state = is_told ? RELEASER_WAITING : RELEASER_IDLE;
    releaser->index = is_told ? result->index : 0;
    if (error != OK && releaser->n > 0) {
        releaser->is_caught_up = false;
    }
    if (!periodic_end(&releaser->job)) {
        return; /* The next start removes the released copies. */
    }
    if (!is_told) {
        periodic_after(&releaser->job, RELEASE_POLL_MS);
    } else { /* Without a batch of copies, it was a step of propose_step(). */
        periodic_after(&releaser->job, releaser->n == 0 ? batch_pause_ms(propose) : 0);
    }
}

static void batch_tell(struct releaser *releaser)
{
    struct copy_evidence *evidence = memory_alloc(releaser->n * sizeof *evidence);
    uint64_t self = peers_self(releaser->worker->peers);
    struct digest digests[RELEASE_BATCH];
    struct catalog_txn txn;
    struct command_id id;

    for (size_t i = 0; i < releaser->n; i++) {
        digests[i] = releaser->batch[i].digest;
        evidence[i] = releaser->batch[i].evidence;
    }
    command_id_make(&id);
    buffer_init(&releaser->propose.bytes, COMMAND_SIZE_MAX);
    catalog_read(releaser->worker->catalog, &txn);
    if (catalog_level(&txn) >= LEVEL_VERIFIED) {
        command_blob_release_confirmed(&releaser->propose.bytes, &id, self, digests, evidence,
                                       releaser->n);
    } else {
        command_blob_release(&releaser->propose.bytes, &id, self, digests, releaser->n);
    }
    catalog_read_end(&txn);
    free(evidence);
    releaser->state = RELEASER_TELLING;
    periodic_begin(&releaser->job);
    control_propose(releaser->worker, &releaser->propose, told_cb);
}

/* --- confirming ------------------------------------------------------------------------------- */

/* The number of wanted copies is about to change. Until the recount is done, no node releases any,
 * or some would have to be fetched back. */
static bool is_due(struct releaser *releaser, bool (*ask)(struct catalog_txn *txn))
{
    struct catalog_txn txn;
    bool is_due;

    catalog_read(releaser->worker->catalog, &txn);
    is_due = ask(&txn);
    catalog_read_end(&txn);
    return is_due;
}

/* A new object ends the delay of its blob. */
static uint64_t delay_key(const struct digest *digest, uint64_t object)
{
    uint64_t start;

    memcpy(&start, digest->raw, sizeof start);
    return start ^ object;
}

bool releaser_is_delayed(const struct releaser *releaser, const struct digest *digest,
                         uint64_t object)
{
    uint64_t key = delay_key(digest, object);
    const struct delay *delay = &releaser->delays[key % DELAYS_MAX];

    return delay->key == key && uv_now(&releaser->worker->loop) < delay->until_ms;
}

static bool is_paused(const struct releaser *releaser, enum release_kind kind)
{
    return uv_now(&releaser->worker->loop) < releaser->paused_until_ms[kind];
}

static void note_failure(struct releaser *releaser, const struct digest *digest,
                         const struct reason *why)
{
    uint64_t now_ms = uv_now(&releaser->worker->loop), key = 0, wait_ms = DELAY_MIN_MS;
    char text[DIGEST_TEXT_MAX];
    struct blob_record blob;
    struct catalog_txn txn;
    struct delay *delay;

    catalog_read(releaser->worker->catalog, &txn);
    if (catalog_blob(&txn, digest, &blob) == OK) {
        key = delay_key(digest, blob.object);
    }
    catalog_read_end(&txn);
    delay = &releaser->delays[key % DELAYS_MAX];
    if (delay->key == key && now_ms < delay->until_ms + DELAY_MAX_MS) {
        wait_ms = 2 * delay->wait_ms < DELAY_MAX_MS ? 2 * delay->wait_ms : DELAY_MAX_MS;
    }
    *delay = (struct delay){key, wait_ms, now_ms + wait_ms};
    releaser->n_failed++;
    if (now_ms >= releaser->quiet_until_ms) {
        releaser->quiet_until_ms = now_ms + WARN_EVERY_MS;
        digest_format(digest, text);
        LOG_WARN("this node keeps its copy of %s for now, because %s", text, why->text);
    }
}

/* Go on with those of the batch that were confirmed. */
static void confirming_end(struct releaser *releaser)
{
    size_t n = 0;

    for (size_t i = 0; i < releaser->n_begun; i++) {
        if (releaser->batch[i].is_confirmed) {
            releaser->batch[n++] = releaser->batch[i];
        }
    }
    releaser->n = n;
    releaser->paused_until_ms[releaser->kind] = uv_now(&releaser->worker->loop) +
                                                releaser->n_failed * FAILURE_PAUSE_MS;
    if (n > 0 && !releaser->worker->self->is_stopping &&
        !is_due(releaser, catalog_copies_are_due)) {
        batch_tell(releaser);
    } else {
        releaser->state = RELEASER_IDLE;
        periodic_soon(&releaser->job, RELEASE_POLL_MS);
    }
}

static void confirm_more(struct releaser *releaser);

static void confirmed_cb(void *data, const struct copy_evidence *evidence, const struct reason *why)
{
    struct release *release = data;
    struct releaser *releaser = release->releaser;

    release->confirmation = NULL;
    releaser->n_confirming--;
    if (!periodic_end(&releaser->job)) {
        return;
    }
    if (evidence != NULL) {
        release->is_confirmed = true;
        release->evidence = *evidence;
    } else {
        note_failure(releaser, &release->digest, why);
    }
    confirm_more(releaser);
}

static void confirm_more(struct releaser *releaser)
{
    size_t at_once = releaser->kind == RELEASE_CACHE ? CACHE_AT_ONCE : SURPLUS_AT_ONCE;

    while (releaser->n_begun < releaser->n && releaser->n_confirming < at_once &&
           uv_now(&releaser->worker->loop) - releaser->begun_ms < CONFIRM_MS) {
        struct release *release = &releaser->batch[releaser->n_begun++];

        releaser->n_confirming++;
        periodic_begin(&releaser->job);
        release->releaser = releaser;
        release->confirmation = confirmation_start(
            &(struct confirmation_options){.worker = releaser->worker,
                                           .digest = release->digest,
                                           .member = peers_self(releaser->worker->peers),
                                           .exit = COPY_RELEASE,
                                           .cb = confirmed_cb,
                                           .data = release});
    }
    if (releaser->n_confirming == 0) {
        confirming_end(releaser);
    }
}

static void batch_confirm(struct releaser *releaser, enum release_kind kind)
{
    PRE(releaser->state == RELEASER_IDLE && releaser->n > 0);
    releaser->state = RELEASER_CONFIRMING;
    releaser->kind = kind;
    releaser->n_begun = releaser->n_failed = 0;
    releaser->begun_ms = uv_now(&releaser->worker->loop);
    confirm_more(releaser);
}

/* --- finding copies to release ---------------------------------------------------------------- */

/* The search goes on where it stopped, so that copies which must stay hold up no others. */
static void poll_due(struct releaser *releaser)
{
    bool is_from_start = releaser->place.size == 0, is_at_end = true;
    uint64_t stamp = catalog_replication_stamp(releaser->worker->catalog);
    unsigned copies = cluster_copies(releaser->worker);
    struct catalog_txn txn;
    struct digest digest;
    size_t n_due = 0;

    releaser->n = 0;
    if ((releaser->idle_stamp == stamp && releaser->idle_copies == copies) ||
        is_paused(releaser, RELEASE_SURPLUS)) {
        return;
    }
    catalog_read(releaser->worker->catalog, &txn);
    BLOB_DUE_FOR_EACH (digest, &txn, peers_self(releaser->worker->peers), DUTY_RELEASE, copies,
                       &releaser->place) {
        struct blob_record blob;

        if (catalog_blob(&txn, &digest, &blob) == OK &&
            !releaser_is_delayed(releaser, &digest, blob.object)) {
            releaser->batch[releaser->n++] = (struct release){.digest = digest};
        }
        if (++n_due == RELEASE_SCAN_MAX || releaser->n == RELEASE_BATCH) {
            is_at_end = false;
            break;
        }
    }
    if (is_at_end) {
        releaser->place.size = 0;
    }
    releaser->idle_stamp = n_due == 0 && is_from_start ? stamp : 0;
    releaser->idle_copies = copies;
    catalog_read_end(&txn);
}

static void caught_up_cb(struct control_read *read, enum error error)
{
    struct releaser *releaser = container_of(read, struct releaser, read);

    releaser->state = RELEASER_IDLE;
    releaser->is_caught_up = error == OK;
    if (periodic_end(&releaser->job)) {
        periodic_after(&releaser->job, error == OK ? 0 : RELEASE_POLL_MS);
    }
}

static void catch_up(struct releaser *releaser)
{
    releaser->is_swept = false;
    releaser->cursor = (struct digest){0};
    releaser->state = RELEASER_TELLING;
    periodic_begin(&releaser->job);
    control_read(releaser->worker, &releaser->read, caught_up_cb);
}

static void sweep(struct releaser *releaser)
{
    uint64_t self = peers_self(releaser->worker->peers);
    struct blob_record blob;
    struct catalog_txn txn;
    struct digest digest;
    size_t checked = 0;

    releaser->n = 0;
    releaser->is_swept = true;
    catalog_read(releaser->worker->catalog, &txn);
    BLOB_FOR_EACH (digest, blob, &txn, &releaser->cursor) {
        uint64_t time_ms = released_ms(&blob, self);

        releaser->cursor = digest;
        if (time_ms > 0) {
            releaser->batch[releaser->n++] = (struct release){.digest = digest, .time_ms = time_ms};
        }
        if (releaser->n == RELEASE_BATCH || ++checked == RELEASE_SCAN_MAX) {
            releaser->is_swept = false;
            break;
        }
    }
    catalog_read_end(&txn);
}

/* On the leader: propose the next step of a recount, or of other work that goes through the whole
 * catalog in small commands. Returns true if it proposed one. */
static bool propose_step(struct releaser *releaser,
                         void (*encode)(struct buffer *out, const struct command_id *id,
                                        struct bytes actor))
{
    struct consensus_status status;
    struct command_id id;

    control_status(releaser->worker->control, &status);
    if (status.role != ROLE_LEADER) {
        return false;
    }
    releaser->n = 0;
    command_id_make(&id);
    buffer_init(&releaser->propose.bytes, COMMAND_SIZE_MAX);
    encode(&releaser->propose.bytes, &id, BYTES_LITERAL("caisson"));
    releaser->state = RELEASER_TELLING;
    periodic_begin(&releaser->job);
    control_propose(releaser->worker, &releaser->propose, told_cb);
    return true;
}

static void tick(struct periodic *job)
{
    struct releaser *releaser = container_of(job, struct releaser, job);

    switch (releaser->state) {
    case RELEASER_IDLE:
        if (!releaser->is_caught_up) {
            if (releaser->worker->self->is_stopping) {
                break;
            }
            catch_up(releaser);
            return;
        }
        if (!releaser->is_swept) {
            sweep(releaser);
            remove_start(releaser);
            return;
        }
        if (!releaser->worker->self->is_stopping) {
            if (is_due(releaser, catalog_copies_are_due)) {
                if (propose_step(releaser, command_blob_copies)) {
                    return;
                }
                break;
            }
            if (is_due(releaser, catalog_order_is_due) &&
                propose_step(releaser, command_tag_order)) {
                return;
            }
            if (is_due(releaser, catalog_history_is_due) &&
                propose_step(releaser, command_history_move)) {
                return;
            }
            if (is_due(releaser, catalog_releases_are_due) &&
                propose_step(releaser, command_releases_migrate)) {
                return;
            }
            poll_due(releaser);
            if (releaser->n > 0) {
                batch_confirm(releaser, RELEASE_SURPLUS);
                return;
            }
        }
        break;
    case RELEASER_WAITING:
        if (catalog_applied_index(releaser->worker->catalog) >= releaser->index) {
            if (releaser->n == 0) { /* It was a step of such work: continue. */
                releaser->state = RELEASER_IDLE;
                periodic_after(&releaser->job, 0);
                return;
            }
            batch_read(releaser);
            remove_start(releaser);
            return;
        }
        periodic_after(&releaser->job, 10);
        return;
    case RELEASER_CONFIRMING:
    case RELEASER_TELLING:
    case RELEASER_REMOVING:
        return; /* A confirmation, the log or the pool continues. */
    }
    periodic_after(&releaser->job, RELEASE_POLL_MS);
}

bool releaser_is_busy(const struct releaser *releaser)
{
    return releaser->state != RELEASER_IDLE;
}

bool releaser_offer(struct releaser *releaser, const struct digest *digests, size_t n)
{
    PRE(n > 0 && n <= RELEASE_BATCH);
    if (releaser_is_busy(releaser) || releaser->worker->self->is_stopping ||
        is_paused(releaser, RELEASE_CACHE) || is_due(releaser, catalog_copies_are_due)) {
        return false;
    }
    for (releaser->n = 0; releaser->n < n; releaser->n++) {
        releaser->batch[releaser->n] = (struct release){.digest = digests[releaser->n]};
    }
    batch_confirm(releaser, RELEASE_CACHE);
    return true;
}

/* --- life ------------------------------------------------------------------------------------- */

static void release(struct periodic *job)
{
    free(container_of(job, struct releaser, job));
}

struct releaser *releaser_open(struct worker *worker, struct repair *repair)
{
    struct releaser *releaser = memory_zero(sizeof *releaser);

    PRE(worker->number == 0);
    releaser->worker = worker;
    releaser->repair = repair;
    periodic_init(&releaser->job, &worker->loop, tick, release);
    periodic_after(&releaser->job, RELEASE_POLL_MS);
    return releaser;
}

void releaser_close(struct releaser *releaser, void (*closed_cb)(void *data), void *data)
{
    periodic_close(&releaser->job, closed_cb, data);
    for (size_t i = 0; i < releaser->n; i++) {
        if (releaser->batch[i].confirmation != NULL) {
            confirmation_cancel(releaser->batch[i].confirmation);
        }
    }
}
