/* The copy trimmer: a periodic job of the first worker that gives up copies which other nodes hold
 * now. While files are being removed, the pool owns the batch.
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

#include "node/content/upkeep/copy_trimmer.h"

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
#include "node/core/control/control.h"
#include "node/core/control/periodic.h"
#include "node/core/peers/peers.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "promotion/migrations/release_migration.h"
#include "store/blobs/marks.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/copy_rule.h"
#include "store/catalog/content/history_move.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/migrations/tag_order.h"
#include "store/catalog/content/newest.h"
#include "store/catalog/content/replication.h"
#include "store/catalog/content/wanted_copies.h"
#include "store/catalog/machine/catalog.h"
#include "store/catalog/migrations/releases_cursor.h"
#include "store/catalog/placement.h"
#include "store/catalog/repositories/blob_commands.h"
#include "store/catalog/table.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

constexpr int RELEASE_POLL_MS = 1000;
constexpr unsigned RELEASE_SCAN_MAX = 4096; /* Records examined in one turn of the loop. */
/* Confirmations at a time. Holders read whole files, while the bucket is mostly waited for. */
constexpr unsigned SURPLUS_AT_ONCE = 4;
constexpr unsigned CACHE_AT_ONCE = 16;
constexpr unsigned CONFIRM_MS =
    2000; /* Then a batch begins no more, so that its evidence stays fresh. */
constexpr unsigned DELAYS_MAX = 4096;
constexpr unsigned DELAY_MIN_MS = 1000;
constexpr unsigned DELAY_MAX_MS = 60000;
/* After a batch, for each of its failures: this bounds the requests if many blobs fail. */
constexpr unsigned FAILURE_PAUSE_MS = 20;
constexpr unsigned WARN_EVERY_MS = 60000;

enum release_kind { RELEASE_SURPLUS, RELEASE_CACHE, RELEASE_KINDS };

enum copy_trimmer_state {
    TRIMMER_IDLE,
    TRIMMER_CONFIRMING,
    TRIMMER_TELLING,
    TRIMMER_WAITING,
    TRIMMER_REMOVING
};

struct release {
    struct digest digest;
    uint64_t time_ms; /* The time when the log released it; 0: it did not. */
    enum error status;
    /* While the batch is being confirmed. */
    struct copy_trimmer *trimmer;
    struct confirmation *confirmation; /* NULL: none is under way. */
    bool is_confirmed;
    struct copy_evidence evidence;
};

/* A blob whose confirmation failed. */
struct delay {
    uint64_t key; /* See delay_key(). */
    uint64_t wait_ms, until_ms;
};

struct copy_trimmer {
    struct worker *worker;
    struct repair *repair;
    enum copy_trimmer_state state;
    struct periodic job;
    struct periodic_proposal propose;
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

/* Remove the file, unless a push that has not reached the log may have claimed it since. Then it
 * counts as a normal copy if it is good, and can be released again. Claim it again, since its mark
 * may be older than the time that the log is about to record. */
static enum error release_remove(struct copy_trimmer *trimmer, const struct release *release)
{
    struct blob_store *blobs = trimmer->worker->content->blobs;
    uint64_t size = 0;
    enum error error = blob_collect(blobs, &release->digest, release->time_ms, &size, NULL);

    if (error == ERROR_EXISTS || error == ERROR_UNAVAILABLE) {
        error = blob_claim(blobs, &release->digest, NULL);
        return error == OK ? ERROR_EXISTS : ERROR_NOT_FOUND;
    }
    trimmer->bytes += error == OK ? size : 0;
    return error;
}

static void remove_work(uv_work_t *work)
{
    struct copy_trimmer *trimmer = container_of(work, struct copy_trimmer, work);

    trimmer->bytes = 0;
    for (size_t i = 0; i < trimmer->n; i++) {
        struct release *release = &trimmer->batch[i];

        release->status = release->time_ms == 0 ? ERROR_NOT_FOUND
                                                : release_remove(trimmer, release);
    }
}

static void remove_work_cb(uv_work_t *work, int result)
{
    struct copy_trimmer *trimmer = container_of(work, struct copy_trimmer, work);
    uint64_t self = peers_self(trimmer->worker->peers);
    size_t n_removed = 0;

    CHECK(result == 0);
    trimmer->state = TRIMMER_IDLE;
    if (!periodic_end(&trimmer->job)) {
        return;
    }
    for (size_t i = 0; i < trimmer->n; i++) {
        n_removed += trimmer->batch[i].status == OK;
        if (trimmer->batch[i].status == ERROR_EXISTS) {
            repair_note_holder(trimmer->repair, self, &trimmer->batch[i].digest, trimmer->as_of_ms);
        }
    }
    if (n_removed > 0) {
        LOG_DEBUG("removed %zu blobs, %" PRIu64 " bytes, that other nodes now store", n_removed,
                  trimmer->bytes);
    }
    /* A tick must come between two offers, or a busy cache would hold up all else. */
    periodic_after(&trimmer->job,
                   trimmer->n == RELEASE_BATCH || n_removed > 0 ? 0 : RELEASE_POLL_MS);
}

static void remove_start(struct copy_trimmer *trimmer)
{
    trimmer->state = TRIMMER_REMOVING;
    periodic_begin(&trimmer->job);
    trimmer->as_of_ms = copy_time_begin(trimmer->worker);
    CHECK(uv_queue_work(&trimmer->worker->loop, &trimmer->work, remove_work, remove_work_cb) == 0);
}

/* Find out which copies of the batch the log has released. */
static void batch_read(struct copy_trimmer *trimmer)
{
    uint64_t self = peers_self(trimmer->worker->peers);
    struct catalog_txn txn;

    catalog_read(trimmer->worker->catalog, &txn);
    for (size_t i = 0; i < trimmer->n; i++) {
        struct blob_record blob;

        if (catalog_blob(&txn, &trimmer->batch[i].digest, &blob) == OK) {
            trimmer->batch[i].time_ms = released_ms(&blob, self);
        }
    }
    catalog_read_end(&txn);
}

/* --- telling ---------------------------------------------------------------------------------- */

static void told_cb(struct periodic_proposal *propose, enum error error,
                    const struct command_result *result)
{
    struct copy_trimmer *trimmer = container_of(propose, struct copy_trimmer, propose);
    bool is_told = error == OK && result->error == OK;

    trimmer->state = is_told ? TRIMMER_WAITING : TRIMMER_IDLE;
    trimmer->index = is_told ? result->index : 0;
    if (error != OK && trimmer->n > 0) {
        trimmer->is_caught_up = false;
    }
    /* If the job is closing, no tick comes, and the next start removes the released copies. */
    periodic_after(&trimmer->job, is_told ? 0 : RELEASE_POLL_MS);
}

static void batch_tell(struct copy_trimmer *trimmer)
{
    struct copy_evidence *evidence = memory_alloc_array(trimmer->n, sizeof *evidence);
    uint64_t self = peers_self(trimmer->worker->peers);
    struct digest digests[RELEASE_BATCH];

    for (size_t i = 0; i < trimmer->n; i++) {
        digests[i] = trimmer->batch[i].digest;
        evidence[i] = trimmer->batch[i].evidence;
    }
    command_blob_release_confirmed(periodic_command(&trimmer->propose), &trimmer->propose.id, self,
                                   digests, evidence, trimmer->n);
    free(evidence);
    trimmer->state = TRIMMER_TELLING;
    periodic_propose(&trimmer->job, &trimmer->propose, "give up surplus copies", told_cb);
}

/* --- confirming ------------------------------------------------------------------------------- */

/* The number of wanted copies is about to change. Until the recount is done, no node releases any,
 * or some would have to be fetched back. */
static bool is_due(struct copy_trimmer *trimmer, bool (*ask)(struct catalog_txn *txn))
{
    struct catalog_txn txn;
    bool is_due;

    catalog_read(trimmer->worker->catalog, &txn);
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

bool copy_trimmer_is_delayed(const struct copy_trimmer *trimmer, const struct digest *digest,
                             uint64_t object)
{
    uint64_t key = delay_key(digest, object);
    const struct delay *delay = &trimmer->delays[key % DELAYS_MAX];

    return delay->key == key && uv_now(&trimmer->worker->loop) < delay->until_ms;
}

static bool is_paused(const struct copy_trimmer *trimmer, enum release_kind kind)
{
    return uv_now(&trimmer->worker->loop) < trimmer->paused_until_ms[kind];
}

static void note_failure(struct copy_trimmer *trimmer, const struct digest *digest,
                         const struct reason *why)
{
    uint64_t now_ms = uv_now(&trimmer->worker->loop), key = 0, wait_ms = DELAY_MIN_MS;
    char text[DIGEST_TEXT_MAX];
    struct blob_record blob;
    struct catalog_txn txn;
    struct delay *delay;

    catalog_read(trimmer->worker->catalog, &txn);
    if (catalog_blob(&txn, digest, &blob) == OK) {
        key = delay_key(digest, blob.object);
    }
    catalog_read_end(&txn);
    delay = &trimmer->delays[key % DELAYS_MAX];
    if (delay->key == key && now_ms < delay->until_ms + DELAY_MAX_MS) {
        wait_ms = 2 * delay->wait_ms < DELAY_MAX_MS ? 2 * delay->wait_ms : DELAY_MAX_MS;
    }
    *delay = (struct delay){key, wait_ms, now_ms + wait_ms};
    trimmer->n_failed++;
    if (now_ms >= trimmer->quiet_until_ms) {
        trimmer->quiet_until_ms = now_ms + WARN_EVERY_MS;
        digest_format(digest, text);
        LOG_WARN("this node keeps its copy of %s for now, because %s", text, why->text);
    }
}

/* Go on with those of the batch that were confirmed. */
static void confirming_end(struct copy_trimmer *trimmer)
{
    size_t n = 0;

    for (size_t i = 0; i < trimmer->n_begun; i++) {
        if (trimmer->batch[i].is_confirmed) {
            trimmer->batch[n++] = trimmer->batch[i];
        }
    }
    trimmer->n = n;
    trimmer->paused_until_ms[trimmer->kind] = uv_now(&trimmer->worker->loop) +
                                              trimmer->n_failed * FAILURE_PAUSE_MS;
    if (n > 0 && !trimmer->worker->self->is_stopping && !is_due(trimmer, catalog_copies_are_due)) {
        batch_tell(trimmer);
    } else {
        trimmer->state = TRIMMER_IDLE;
        periodic_soon(&trimmer->job, RELEASE_POLL_MS);
    }
}

static void confirm_more(struct copy_trimmer *trimmer);

static void confirmed_cb(void *data, const struct copy_evidence *evidence, const struct reason *why)
{
    struct release *release = data;
    struct copy_trimmer *trimmer = release->trimmer;

    release->confirmation = NULL;
    trimmer->n_confirming--;
    if (!periodic_end(&trimmer->job)) {
        return;
    }
    if (evidence != NULL) {
        release->is_confirmed = true;
        release->evidence = *evidence;
    } else {
        note_failure(trimmer, &release->digest, why);
    }
    confirm_more(trimmer);
}

static void confirm_more(struct copy_trimmer *trimmer)
{
    size_t at_once = trimmer->kind == RELEASE_CACHE ? CACHE_AT_ONCE : SURPLUS_AT_ONCE;

    while (trimmer->n_begun < trimmer->n && trimmer->n_confirming < at_once &&
           uv_now(&trimmer->worker->loop) - trimmer->begun_ms < CONFIRM_MS) {
        struct release *release = &trimmer->batch[trimmer->n_begun++];

        trimmer->n_confirming++;
        periodic_begin(&trimmer->job);
        release->trimmer = trimmer;
        release->confirmation = confirmation_start(
            &(struct confirmation_options){.worker = trimmer->worker,
                                           .digest = release->digest,
                                           .member = peers_self(trimmer->worker->peers),
                                           .exit = COPY_RELEASE,
                                           .cb = confirmed_cb,
                                           .data = release});
    }
    if (trimmer->n_confirming == 0) {
        confirming_end(trimmer);
    }
}

static void batch_confirm(struct copy_trimmer *trimmer, enum release_kind kind)
{
    PRE(trimmer->state == TRIMMER_IDLE && trimmer->n > 0);
    trimmer->state = TRIMMER_CONFIRMING;
    trimmer->kind = kind;
    trimmer->n_begun = trimmer->n_failed = 0;
    trimmer->begun_ms = uv_now(&trimmer->worker->loop);
    confirm_more(trimmer);
}

/* --- finding copies to release ---------------------------------------------------------------- */

/* The search goes on where it stopped, so that copies which must stay hold up no others. */
static void poll_due(struct copy_trimmer *trimmer)
{
    bool is_from_start = trimmer->place.size == 0, is_at_end = true;
    uint64_t stamp = catalog_replication_stamp(trimmer->worker->catalog);
    unsigned copies = cluster_copies(trimmer->worker);
    struct catalog_txn txn;
    struct digest digest;
    size_t n_due = 0;

    trimmer->n = 0;
    if ((trimmer->idle_stamp == stamp && trimmer->idle_copies == copies) ||
        is_paused(trimmer, RELEASE_SURPLUS)) {
        return;
    }
    catalog_read(trimmer->worker->catalog, &txn);
    BLOB_DUE_FOR_EACH (digest, &txn, peers_self(trimmer->worker->peers), DUTY_RELEASE, copies,
                       &trimmer->place) {
        struct blob_record blob;

        if (catalog_blob(&txn, &digest, &blob) == OK &&
            !copy_trimmer_is_delayed(trimmer, &digest, blob.object)) {
            trimmer->batch[trimmer->n++] = (struct release){.digest = digest};
        }
        if (++n_due == RELEASE_SCAN_MAX || trimmer->n == RELEASE_BATCH) {
            is_at_end = false;
            break;
        }
    }
    if (is_at_end) {
        trimmer->place.size = 0;
    }
    trimmer->idle_stamp = n_due == 0 && is_from_start ? stamp : 0;
    trimmer->idle_copies = copies;
    catalog_read_end(&txn);
}

static void caught_up_cb(struct control_read *read, enum error error)
{
    struct copy_trimmer *trimmer = container_of(read, struct copy_trimmer, read);

    trimmer->state = TRIMMER_IDLE;
    trimmer->is_caught_up = error == OK;
    if (error == OK) {
        copy_time_caught_up(trimmer->worker);
    }
    if (periodic_end(&trimmer->job)) {
        periodic_after(&trimmer->job, error == OK ? 0 : RELEASE_POLL_MS);
    }
}

static void catch_up(struct copy_trimmer *trimmer)
{
    trimmer->is_swept = false;
    trimmer->cursor = (struct digest){};
    trimmer->state = TRIMMER_TELLING;
    periodic_begin(&trimmer->job);
    control_read(trimmer->worker, &trimmer->read, caught_up_cb);
}

static void sweep(struct copy_trimmer *trimmer)
{
    uint64_t self = peers_self(trimmer->worker->peers);
    struct blob_record blob;
    struct catalog_txn txn;
    struct digest digest;
    size_t checked = 0;

    trimmer->n = 0;
    trimmer->is_swept = true;
    catalog_read(trimmer->worker->catalog, &txn);
    BLOB_FOR_EACH (digest, blob, &txn, &trimmer->cursor) {
        uint64_t time_ms = released_ms(&blob, self);

        trimmer->cursor = digest;
        if (time_ms > 0) {
            trimmer->batch[trimmer->n++] = (struct release){.digest = digest, .time_ms = time_ms};
        }
        if (trimmer->n == RELEASE_BATCH || ++checked == RELEASE_SCAN_MAX) {
            trimmer->is_swept = false;
            break;
        }
    }
    catalog_read_end(&txn);
}

/* On the leader: propose the next step of a recount, or of other work that goes through the whole
 * catalog in small commands. Returns true if it proposed one. */
static bool propose_step(struct copy_trimmer *trimmer,
                         void (*encode)(struct buffer *out, const struct command_id *id,
                                        struct bytes actor))
{
    if (!periodic_leads(&trimmer->job)) {
        return false;
    }
    trimmer->n = 0;
    encode(periodic_command(&trimmer->propose), &trimmer->propose.id, BYTES_LITERAL("caisson"));
    trimmer->state = TRIMMER_TELLING;
    periodic_propose(&trimmer->job, &trimmer->propose, "convert or recount the metadata", told_cb);
    return true;
}

static void tick(struct periodic *job)
{
    struct copy_trimmer *trimmer = container_of(job, struct copy_trimmer, job);

    switch (trimmer->state) {
    case TRIMMER_IDLE:
        if (!trimmer->is_caught_up) {
            if (trimmer->worker->self->is_stopping) {
                break;
            }
            catch_up(trimmer);
            return;
        }
        if (!trimmer->is_swept) {
            sweep(trimmer);
            remove_start(trimmer);
            return;
        }
        if (!trimmer->worker->self->is_stopping) {
            if (is_due(trimmer, catalog_copies_are_due)) {
                if (propose_step(trimmer, command_blob_copies)) {
                    return;
                }
                break;
            }
            if (is_due(trimmer, catalog_order_is_due) && propose_step(trimmer, command_tag_order)) {
                return;
            }
            if (is_due(trimmer, catalog_history_is_due) &&
                propose_step(trimmer, command_history_move)) {
                return;
            }
            if (is_due(trimmer, catalog_releases_are_due) &&
                propose_step(trimmer, command_releases_migrate)) {
                return;
            }
            poll_due(trimmer);
            if (trimmer->n > 0) {
                batch_confirm(trimmer, RELEASE_SURPLUS);
                return;
            }
        }
        break;
    case TRIMMER_WAITING:
        if (catalog_applied_index(trimmer->worker->catalog) >= trimmer->index) {
            if (trimmer->n == 0) { /* It was a step of such work: continue. */
                trimmer->state = TRIMMER_IDLE;
                periodic_after(&trimmer->job, 0);
                return;
            }
            batch_read(trimmer);
            remove_start(trimmer);
            return;
        }
        periodic_after(&trimmer->job, 10);
        return;
    case TRIMMER_CONFIRMING:
    case TRIMMER_TELLING:
    case TRIMMER_REMOVING:
        return; /* A confirmation, the log or the pool continues. */
    }
    periodic_after(&trimmer->job, RELEASE_POLL_MS);
}

bool copy_trimmer_is_busy(const struct copy_trimmer *trimmer)
{
    return trimmer->state != TRIMMER_IDLE;
}

bool copy_trimmer_offer(struct copy_trimmer *trimmer, const struct digest *digests, size_t n)
{
    PRE(n > 0 && n <= RELEASE_BATCH);
    if (copy_trimmer_is_busy(trimmer) || trimmer->worker->self->is_stopping ||
        is_paused(trimmer, RELEASE_CACHE) || is_due(trimmer, catalog_copies_are_due)) {
        return false;
    }
    for (trimmer->n = 0; trimmer->n < n; trimmer->n++) {
        trimmer->batch[trimmer->n] = (struct release){.digest = digests[trimmer->n]};
    }
    batch_confirm(trimmer, RELEASE_CACHE);
    return true;
}

/* --- life ------------------------------------------------------------------------------------- */

static void release(struct periodic *job)
{
    free(container_of(job, struct copy_trimmer, job));
}

struct copy_trimmer *copy_trimmer_open(struct worker *worker, struct repair *repair)
{
    struct copy_trimmer *trimmer = memory_zero(sizeof *trimmer);

    PRE(worker->number == 0);
    trimmer->worker = worker;
    trimmer->repair = repair;
    periodic_open(&trimmer->job, JOB_SURPLUS_COPIES, worker, tick, release);
    periodic_after(&trimmer->job, RELEASE_POLL_MS);
    return trimmer;
}

void copy_trimmer_close(struct copy_trimmer *trimmer, void (*closed_cb)(void *data), void *data)
{
    periodic_close(&trimmer->job, closed_cb, data);
    for (size_t i = 0; i < trimmer->n; i++) {
        if (trimmer->batch[i].confirmation != NULL) {
            confirmation_cancel(trimmer->batch[i].confirmation);
        }
    }
}
