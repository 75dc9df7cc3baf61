/* The repair: a periodic job of the first worker; other threads use only the fields under its lock.
 * It walks the catalog for content that this node should hold but does not:
 *
 *   walk --missing--> queue --a free slot--> fetch --OK--> note --> the log, in batches
 *                       ^                      +-- failed: left to the next walk, with its part
 *                       +-- urgent: a reader found it missing or damaged
 *
 * At most `concurrency` fetches run at a time. Copies that other members finished late are reported
 * in the same batches, each for one member. A walk that fills the queue continues later where it
 * stopped. Content with enough copies elsewhere is moved here only while no content lacks copies, a
 * few blobs at a time, with a separate rate limit.
 *
 * In a standby site, the walk is how all new content arrives, and its delay is the site's lag. So
 * there it runs at every tick, and also while fetches run, since a large layer may take minutes.
 * More fetches run at a time, too, because each one waits for a long round trip. */

#include "node/content/repair.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/list.h"
#include "base/log.h"
#include "base/memory.h"
#include "node/content/content.h"
#include "node/content/damage_report.h"
#include "node/content/far_fetch.h"
#include "node/content/fetch_call.h"
#include "node/content/holder_updates.h"
#include "node/content/last_copy.h"
#include "node/content/repair_fetch.h"
#include "node/content/repair_parts.h"
#include "node/content/transfer_rate.h"
#include "node/content/uploads.h"
#include "node/content/wanted_copies.h"
#include "node/core/control/periodic.h"
#include "node/core/peers/peers.h"
#include "node/core/worker.h"
#include "store/blobs/blob_store.h"
#include "store/blobs/read.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/replication.h"
#include "store/catalog/content/wanted_copies.h"
#include "store/catalog/machine/catalog.h"
#include "store/catalog/members.h"
#include "store/catalog/placement.h"
#include "store/catalog/repositories/blob_commands.h"
#include "store/catalog/sites.h"
#include "store/catalog/table.h"

#include <inttypes.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <uv.h>

constexpr int REPAIR_TICK_MS = 250;
constexpr int REPAIR_QUEUE_MAX = 256; /* Blobs waiting for a fetch. */
constexpr int REPAIR_FETCHES_MAX = 16;
constexpr int REPAIR_COUNT_MS = 1000;
constexpr int REPAIR_RETRY_MS = 5000; /* Pause after a failed fetch. */
/* Content to move at a time, so that content without enough copies does not wait long behind it. */
constexpr unsigned MOVE_QUEUE_BYTES = 32 * 1024 * 1024;

struct want {
    struct list link;
    struct digest digest;
    bool is_urgent;  /* Requested by a reader: fetch it even if the log lists this node. */
    bool is_note;    /* A peer found it missing: only correct the log. */
    uint64_t due_ms; /* Just pushed: do not fetch it earlier. 0: all others. */
};

/* A state of the catalog, and the number of copies it was examined for. */
struct repair_view {
    uint64_t stamp;  /* catalog_replication_stamp() */
    unsigned copies; /* 0: not examined. */
};

/* A blob whose fetch has failed, and that waits for its next attempt. */
struct setback {
    struct digest digest;
    uint64_t until_ms;
};

struct fetch_slot {
    struct repair *repair;
    struct repair_fetch fetch;
    bool is_busy;
};

struct repair {
    struct worker *worker;
    uint64_t interval_ms, free_min, next_walk_ms, next_count_ms;
    uint64_t move_bytes_per_second;
    struct transfer_limit repairing, moving;
    uint64_t told_index; /* Index of the last reported facts; do not walk an older catalog. */
    unsigned concurrency;
    bool is_standby; /* This node's site, as of the last tick. */
    struct periodic job;
    struct list queue; /* Wants, on the loop only. */
    size_t n_queue;
    enum placement_duty walked; /* The duty of the queue's content. */
    struct table_key cursor, move_cursor;
    struct repair_view idle;    /* State in which a walk found nothing to do. */
    struct repair_view counted; /* State of the following counts: */
    struct replication_count replication;
    struct member_share share;
    struct fetch_slot slots[REPAIR_FETCHES_MAX];
    unsigned n_busy;
    struct repair_parts parts;
    struct setback setbacks[REPAIR_FETCHES_MAX];
    struct far_watch far;
    struct periodic_proposal propose;
    atomic_bool is_quiet, expects_disk;
    struct holder_updates notes;
    struct damage_report damage;
    struct transfer_rate rate;
    struct digest unwritten; /* The content of status.write_failure; algorithm 0: none. */
    uv_mutex_t lock;         /* Guards the fields below. */
    struct list urgent;
    size_t n_urgent;
    struct repair_status status;
};

/* --- notes: reporting holders to the log ------------------------------------------------------ */

void repair_note_holder(struct repair *repair, uint64_t node, const struct digest *digest,
                        uint64_t as_of_ms)
{
    holder_updates_add(&repair->notes, node, digest, true, as_of_ms);
}

void repair_note_write_failure(struct repair *repair, const struct digest *digest,
                               const struct reason *why)
{
    repair->unwritten = *digest;
    uv_mutex_lock(&repair->lock);
    repair->status.write_failure = *why;
    uv_mutex_unlock(&repair->lock);
}

/* Most places are reserved for readers, since the walk also finds pushed content. */
static void request(struct repair *repair, struct want wanted)
{
    size_t n_places = wanted.due_ms == 0 ? REPAIR_QUEUE_MAX : REPAIR_QUEUE_MAX / 4;
    struct want *want = memory_zero(sizeof *want);

    *want = wanted;
    uv_mutex_lock(&repair->lock);
    if (repair->n_urgent < n_places) {
        list_append(&repair->urgent, &want->link);
        repair->n_urgent++;
        want = NULL;
    }
    uv_mutex_unlock(&repair->lock);
    free(want);
}

void repair_request(struct repair *repair, const struct digest *digest)
{
    request(repair, (struct want){.digest = *digest, .is_urgent = true});
}

void repair_note_missing(struct repair *repair, const struct digest *digest)
{
    request(repair, (struct want){.digest = *digest, .is_urgent = true, .is_note = true});
}

void repair_request_pushed(struct repair *repair, const struct digest *digest)
{
    request(repair, (struct want){.digest = *digest,
                                  .due_ms = clock_monotonic_ms() + REPAIR_AFTER_PUSH_MS});
}

void repair_expect_disk(struct repair *repair, bool is_expected)
{
    atomic_store(&repair->expects_disk, is_expected);
}

void repair_note_findings(struct repair *repair, struct file_findings findings)
{
    uv_mutex_lock(&repair->lock);
    repair->status.files = findings;
    uv_mutex_unlock(&repair->lock);
}

bool repair_is_behind(struct repair *repair)
{
    size_t n;

    uv_mutex_lock(&repair->lock);
    n = repair->n_urgent;
    uv_mutex_unlock(&repair->lock);
    return n >= REPAIR_QUEUE_MAX / 2 ||
           holder_updates_count(&repair->notes) >= HOLDER_NOTES_MAX / 2;
}

void repair_status(struct repair *repair, struct repair_status *out)
{
    uv_mutex_lock(&repair->lock);
    *out = repair->status;
    uv_mutex_unlock(&repair->lock);
}

static void repair_tell(struct repair *repair);
static void walk_if_due(struct repair *repair, uint64_t now);

static void repair_propose_cb(struct periodic_proposal *propose, enum error error,
                              const struct command_result *result)
{
    struct repair *repair = container_of(propose, struct repair, propose);

    holder_updates_done(&repair->notes, error == OK);
    if (error != OK || result->error != OK) {
        return; /* The next tick tries again. */
    }
    repair->told_index = result->index;
    /* While clients keep pushing, each tick finds new notes: only now may there be none. */
    walk_if_due(repair, clock_monotonic_ms());
    repair_tell(repair);
}

/* Drop outdated notes: if a push or a fetch has restored a copy, it must not be removed from the
 * log, which may already have that push. */
static size_t still_missing(struct repair *repair, struct digest *digests, size_t n)
{
    size_t kept = 0;

    for (size_t i = 0; i < n; i++) {
        if (!blob_exists(repair->worker->content->blobs, &digests[i])) {
            digests[kept++] = digests[i];
        }
    }
    return kept;
}

static void repair_tell(struct repair *repair)
{
    struct digest digests[REPAIR_BATCH_MAX];
    bool is_present = true;
    uint64_t node = 0, as_of_ms = 0;
    size_t n;

    /* While leadership moves, a proposal would delay the stop. Later walks find unreported facts
     * again. */
    if (repair->propose.is_pending || periodic_is_closing(&repair->job) ||
        atomic_load(&repair->is_quiet)) {
        return;
    }
    n = holder_updates_take(&repair->notes, REPAIR_BATCH_MAX, &node, &is_present, &as_of_ms,
                            digests);
    if (!is_present) {
        n = still_missing(repair, digests, n);
    }
    if (n == 0) {
        holder_updates_done(&repair->notes, true);
        return; /* The next tick takes the other notes. */
    }
    command_blob_holders(periodic_command(&repair->propose), &repair->propose.id, node, digests, n,
                         is_present, as_of_ms);
    periodic_propose(&repair->job, &repair->propose, "record the locations of blobs",
                     repair_propose_cb);
}

/* --- progress and rates ----------------------------------------------------------------------- */

/* Bytes received by the running and the interrupted fetches; *coming: bytes that the running ones
 * still expect. */
static uint64_t repair_bytes_in_flight(const struct repair *repair, uint64_t *coming)
{
    uint64_t received = 0, size = 0;

    for (size_t i = 0; i < REPAIR_FETCHES_MAX; i++) {
        received += repair->slots[i].is_busy ? repair->slots[i].fetch.received : 0;
        size += repair->slots[i].is_busy ? repair->slots[i].fetch.size : 0;
    }
    *coming = size > received ? size - received : 0;
    return received + repair_parts_bytes(&repair->parts, NULL);
}

/* The rate for moving content. If other content lacks copies, it has to wait for the moves, which
 * then run at the rate of repairs. */
static uint64_t repair_move_rate(const struct repair *repair, bool lacks_copies)
{
    uint64_t rate = repair->move_bytes_per_second, most = repair->repairing.bytes_per_second;

    return lacks_copies || rate == 0 || (most > 0 && most < rate) ? most : rate;
}

/* Update the catalog's counts, if they may have changed. */
static void count_catalog(struct repair *repair)
{
    unsigned copies = cluster_copies(repair->worker);
    uint64_t stamp = catalog_replication_stamp(repair->worker->catalog);
    struct catalog_txn txn;

    if (repair->counted.copies == copies && repair->counted.stamp == stamp) {
        return;
    }
    catalog_read(repair->worker->catalog, &txn);
    catalog_count_share(&txn, peers_self(repair->worker->peers), copies, &repair->share);
    catalog_count_replication(&txn, copies, &repair->replication);
    repair->counted = (struct repair_view){stamp, copies};
    catalog_read_end(&txn);
}

/* Might the missing file be the last copy, on a disk that is not mounted yet? While the node
 * waits for that disk, the metadata still lists this node's copy of a missing blob. The copy is
 * removed from the metadata only if it cannot be the last one: another node must have the blob,
 * and that node must report no missing files. It is also enough that the catalog, the bucket or
 * a remote has the content (node/content/last_copy.h).
 *
 * The wait ends when a check finds nothing missing, or when an administrator starts a scrub or
 * repair. Finding a damaged file also ends the wait, because it proves that the disk is mounted. */
static bool waits_for_disk(struct repair *repair, const struct digest *digest)
{
    struct worker *worker = repair->worker;

    return atomic_load(&repair->expects_disk) &&
           blob_store_quarantined(worker->content->blobs) == 0 && is_held_here(worker, digest) &&
           may_be_last_copy(worker, digest);
}

/* Log why the fetch failed. If it was this node's disk, the status tells too. */
static void report_fetch_failure(struct repair *repair, const struct repair_fetch *fetch,
                                 enum error error)
{
    char text[DIGEST_TEXT_MAX];

    digest_format(&fetch->digest, text);
    if (fetch->write_failure.text[0] != '\0') {
        LOG_WARN("%s could not be stored on this node: %s", text, fetch->write_failure.text);
        repair_note_write_failure(repair, &fetch->digest, &fetch->write_failure);
    } else if (!waits_for_disk(repair,
                               &fetch->digest)) { /* The file watch logs those in one line. */
        LOG_WARN("%s could not be fetched from the nodes that have it: %s", text,
                 fetch->peer_failure.text[0] != '\0' ? fetch->peer_failure.text
                                                     : error_text(error));
    }
}

/* Will the flusher or the repair try to write the content again? */
static bool is_still_due(struct worker *worker, const struct digest *digest)
{
    unsigned copies = cluster_copies(worker);
    uint64_t self = peers_self(worker->peers);
    struct placement placement;
    struct blob_record blob;
    struct catalog_txn txn;
    bool is_due = false;

    catalog_read(worker->catalog, &txn);
    if (catalog_blob(&txn, digest, &blob) == OK &&
        !members_contain(blob.holders, blob.n_holders, self)) {
        catalog_placement_of(&txn, self, &placement);
        is_due = blob.is_unfiled || blob_duty(&placement, &blob, copies, self) != DUTY_NONE;
    }
    catalog_read_end(&txn);
    return is_due;
}

/* Discards the parts of content that is no longer wanted, and those that keep pushes from having
 * enough space. */
static void prune_parts(struct repair *repair)
{
    struct blob_store_space space;

    if (repair->parts.n == 0) {
        return;
    }
    for (size_t i = repair->parts.n; i-- > 0;) {
        if (!is_still_due(repair->worker, &repair->parts.items[i].digest)) {
            repair_parts_drop(&repair->parts, i);
        }
    }
    blob_store_space(repair->worker->content->blobs, &space);
    if (space.free_bytes < repair->free_min) {
        repair_parts_free(&repair->parts, repair->free_min - space.free_bytes, NULL);
    }
}

/* Update the status, about once a second, from the catalog. */
static void update_status(struct repair *repair, uint64_t now)
{
    uint64_t coming, in_flight = repair_bytes_in_flight(repair, &coming), lost_before;
    const struct member_share *share = &repair->share;

    count_catalog(repair);
    /* Other content that still fails says so at its next attempt. */
    if (repair->unwritten.algorithm != 0 && !is_still_due(repair->worker, &repair->unwritten)) {
        repair_note_write_failure(repair, &(struct digest){}, &(struct reason){""});
    }
    repair->moving.bytes_per_second = repair_move_rate(repair, share->missing.blobs > 0);
    uv_mutex_lock(&repair->lock);
    transfer_rate_add(&repair->rate, now, repair->status.fetched_bytes + in_flight);
    lost_before = repair->status.lost;
    repair->status.missing = share->missing.blobs;
    repair->status.missing_bytes =
        share->missing.bytes > in_flight ? share->missing.bytes - in_flight : 0;
    repair->status.moving = share->moving.blobs;
    repair->status.moving_bytes = share->moving.bytes;
    repair->status.is_full &= share->missing.blobs + share->moving.blobs > 0;
    repair->status.lost = repair->replication.lost;
    repair->status.bytes_per_second = transfer_rate_of(&repair->rate, now);
    uv_mutex_unlock(&repair->lock);
    if (repair->replication.lost > lost_before) {
        LOG_ERROR("blobs with no intact copy on any node: %" PRIu64 ". Push them again, run "
                  "`caisson backup repair`, or bring back the disk of a node that had them",
                  repair->replication.lost);
    }
}

/* --- the walk -------------------------------------------------------------------------------- */

/* Is the content queued, or being fetched? */
static bool is_wanted(struct repair *repair, const struct digest *digest)
{
    for (size_t i = 0; i < REPAIR_FETCHES_MAX; i++) {
        if (repair->slots[i].is_busy && digest_equal(&repair->slots[i].fetch.digest, digest)) {
            return true;
        }
    }
    LIST_FOR_EACH (item, &repair->queue) {
        if (digest_equal(&container_of(item, struct want, link)->digest, digest)) {
            return true;
        }
    }
    return false;
}

static void enqueue(struct repair *repair, const struct digest *digest)
{
    if (!is_wanted(repair, digest)) {
        struct want *want = memory_zero(sizeof *want);

        want->digest = *digest;
        list_append(&repair->queue, &want->link);
        repair->n_queue++;
    }
}

static void repair_walk_for(struct repair *repair, enum placement_duty duty, unsigned copies,
                            struct table_key *cursor)
{
    bool is_full = false; /* The queue is full: continue later. */
    struct blob_record blob;
    struct catalog_txn txn;
    struct digest digest;
    uint64_t bytes = 0;

    repair->walked = duty;
    catalog_read(repair->worker->catalog, &txn);
    BLOB_DUE_FOR_EACH (digest, &txn, peers_self(repair->worker->peers), duty, copies, cursor) {
        enqueue(repair, &digest);
        if (duty == DUTY_MOVE && catalog_blob(&txn, &digest, &blob) == OK) {
            bytes += blob.size;
        }
        is_full = repair->n_queue >= REPAIR_QUEUE_MAX || bytes >= MOVE_QUEUE_BYTES;
        if (is_full) {
            break;
        }
    }
    catalog_read_end(&txn);
    if (!is_full) {
        cursor->size = 0; /* At the end: start again next time. */
    }
}

/* Each walk examines all groups of content, and can find nothing new while holders and members are
 * unchanged. Content that could not be fetched is still found. */
static void repair_walk(struct repair *repair, uint64_t now)
{
    unsigned copies = cluster_copies(repair->worker);
    bool is_whole = repair->cursor.size == 0 && repair->move_cursor.size == 0;
    uint64_t stamp = catalog_replication_stamp(repair->worker->catalog);

    if (repair->idle.copies == copies && repair->idle.stamp == stamp) {
        return;
    }
    /* These come first, or each outage during a long backlog would leave more of them. */
    for (size_t i = 0; i < repair->parts.n && repair->is_standby; i++) {
        enqueue(repair, &repair->parts.items[i].digest);
    }
    repair_walk_for(repair, DUTY_REPAIR, copies, &repair->cursor);
    if (repair->n_queue > 0 || repair->n_busy > 0 ||
        transfer_limit_is_reached(&repair->moving, now)) {
        return;
    }
    repair_walk_for(repair, DUTY_MOVE, copies, &repair->move_cursor);
    if (is_whole && repair->n_queue == 0) {
        repair->idle = (struct repair_view){stamp, copies};
    }
}

/* Walk only if the queue is empty and the catalog has all reported facts: otherwise it would list
 * content as missing that is here. */
static bool may_walk(struct repair *repair, uint64_t now)
{
    return list_is_empty(&repair->queue) && (repair->n_busy == 0 || repair->is_standby) &&
           !repair->propose.is_pending &&
           (now >= repair->next_walk_ms || repair->cursor.size > 0 ||
            repair->move_cursor.size > 0) &&
           holder_updates_count(&repair->notes) == 0 &&
           catalog_applied_index(repair->worker->catalog) >= repair->told_index;
}

static void walk_if_due(struct repair *repair, uint64_t now)
{
    if (!periodic_is_closing(&repair->job) && may_walk(repair, now)) {
        repair->next_walk_ms = now + (repair->is_standby ? 0 : repair->interval_ms);
        repair_walk(repair, now);
    }
}

/* --- fetching -------------------------------------------------------------------------------- */

static void repair_fill(struct repair *repair);

/* In a standby site, a pause of the walks would delay all new content. So only the blob waits
 * there, unless many fail. */
static void pause_after_failure(struct repair *repair, const struct digest *digest)
{
    uint64_t now = clock_monotonic_ms();

    for (size_t i = 0; i < REPAIR_FETCHES_MAX && repair->is_standby; i++) {
        if (repair->setbacks[i].until_ms <= now) {
            repair->setbacks[i] = (struct setback){*digest, now + REPAIR_RETRY_MS};
            return;
        }
    }
    repair->next_walk_ms = now + REPAIR_RETRY_MS;
}

static bool has_setback(const struct repair *repair, const struct digest *digest)
{
    uint64_t now = clock_monotonic_ms();

    for (size_t i = 0; i < REPAIR_FETCHES_MAX; i++) {
        if (repair->setbacks[i].until_ms > now &&
            digest_equal(&repair->setbacks[i].digest, digest)) {
            return true;
        }
    }
    return false;
}

/* The file of collected content would arrive after its drop, and stay until the deleter's slow walk
 * finds it. */
static bool is_still_known(const struct repair_fetch *fetch)
{
    const struct fetch_slot *slot = container_of(fetch, struct fetch_slot, fetch);
    struct blob_record record;
    struct catalog_txn txn;
    bool is_known;

    catalog_read(slot->repair->worker->catalog, &txn);
    is_known = catalog_blob(&txn, &fetch->digest, &record) == OK;
    catalog_read_end(&txn);
    return is_known;
}

static void slot_cb(struct repair_fetch *fetch, enum error error, uint64_t bytes)
{
    struct fetch_slot *slot = container_of(fetch, struct fetch_slot, fetch);
    struct repair *repair = slot->repair;

    slot->is_busy = false;
    repair->n_busy--;
    uv_mutex_lock(&repair->lock);
    repair->status.fetched += error == OK;
    repair->status.failed += error != OK && !fetch->is_put_off && !fetch->is_needless;
    repair->status.fetched_bytes += bytes;
    uv_mutex_unlock(&repair->lock);
    if (error == OK) {
        repair_note_holder(repair, peers_self(repair->worker->peers), &fetch->digest,
                           fetch->as_of_ms);
    } else if (fetch->is_put_off) {
        repair_request_pushed(repair, &fetch->digest);
    } else if (!fetch->is_needless) {
        report_fetch_failure(repair, fetch, error);
        pause_after_failure(repair, &fetch->digest);
    }
    if (!periodic_end(&repair->job)) {
        return;
    }
    repair_tell(repair);
    repair_fill(repair);
}

/* Should this node fetch the content? If a reader found it missing or bad: yes if it belongs here,
 * even if the log still lists this node. Content that is only streamed to a client: no. */
static bool is_due(struct repair *repair, struct catalog_txn *txn, const struct want *want,
                   const struct blob_record *record)
{
    uint64_t self = peers_self(repair->worker->peers);
    unsigned copies = cluster_copies(repair->worker);
    struct placement placement;
    enum placement_duty duty;

    catalog_placement_of(txn, self, &placement);
    if (want->is_urgent) {
        return placement_wants(&placement, record->slot, blob_copies(record, copies), self);
    }
    duty = blob_duty(&placement, record, copies, self);
    return duty == DUTY_REPAIR || duty == DUTY_MOVE;
}

/* The other current holders in the order of members_beside(), then those of the other site, but
 * those that seem down last. Content that is not due has neither holders nor an object. */
static size_t want_holders(struct repair *repair, const struct want *want,
                           uint64_t out[HOLDERS_MAX], struct blob_record *blob)
{
    unsigned copies = cluster_copies(repair->worker);
    uint64_t live[HOLDERS_MAX], others[MEMBERS_MAX];
    struct blob_record record = {};
    struct placement placement;
    struct catalog_txn txn;
    size_t n = 0, n_live = 0, n_others;

    catalog_read(repair->worker->catalog, &txn);
    if (catalog_blob(&txn, &want->digest, &record) == OK && is_due(repair, &txn, want, &record)) {
        n_live = catalog_live_holders(&txn, &record, live);
    } else {
        record.has_object = false;
    }
    catalog_read_end(&txn);
    *blob = record;
    placement_here(repair->worker, &placement);
    n_others = members_beside(repair->worker, &placement, record.slot,
                              (unsigned)placement_wanted(&placement, blob_copies(&record, copies)),
                              -1, others);
    /* The slot spreads the fetches over the holders in the other site. */
    for (size_t i = 0; i < placement.n_far; i++) {
        others[n_others++] = placement.far[(record.slot + i) % placement.n_far];
    }
    for (int down = 0; down <= 1; down++) {
        for (size_t i = 0; i < n_others; i++) {
            if (members_contain(live, n_live, others[i]) &&
                peers_avoids(repair->worker->peers, others[i]) == (down == 1)) {
                out[n++] = others[i];
            }
        }
    }
    return n;
}

/* Content that a promotion waits for is about to be kept, so it may use the room for uploads. */
static bool is_only_cached(struct repair *repair, const struct digest *digest,
                           const struct blob_record *blob)
{
    struct catalog_txn txn;
    bool is_cached;

    catalog_read(repair->worker->catalog, &txn);
    is_cached = blob->is_replaceable && !catalog_is_reserved_by_any(&txn, digest);
    catalog_read_end(&txn);
    return is_cached;
}

/* Is there space for it? A completely full disk would stop the node. */
static bool has_room(struct repair *repair, uint64_t size, bool is_cached)
{
    struct blob_store *blobs = repair->worker->content->blobs;
    struct reason why;
    uint64_t coming;
    bool has_room;

    (void)repair_bytes_in_flight(repair, &coming);
    has_room = blob_store_has_room(blobs, repair->free_min, size + coming, &why) == OK;
    uv_mutex_lock(&repair->lock);
    if (!has_room && !repair->status.is_full) {
        LOG_ERROR("repair is paused on this node: %s; a blob of %" PRIu64 " bytes is missing",
                  why.text, size);
    }
    repair->status.is_full = !has_room;
    uv_mutex_unlock(&repair->lock);
    if (has_room && is_cached) { /* No alarm for this: eviction soon makes room. */
        coming += UPLOADS_ROOM(repair->free_min);
        return blob_store_has_room(blobs, repair->free_min, size + coming, NULL) == OK;
    }
    return has_room;
}

/* Discards the parts of other blobs if that gives this one the size bytes that it needs, because
 * their holders may never return. The space is free only a moment later. */
static void make_room(struct repair *repair, const struct digest *digest, uint64_t size)
{
    uint64_t others = repair_parts_bytes(&repair->parts, NULL) -
                      repair_parts_bytes(&repair->parts, digest);
    struct blob_store_space space;
    uint64_t needed = repair->free_min + size;

    blob_store_space(repair->worker->content->blobs, &space);
    if (space.free_bytes < needed && needed - space.free_bytes <= others) {
        repair_parts_free(&repair->parts, needed - space.free_bytes, digest);
    }
}

static struct transfer_limit *limit_of(struct repair *repair, const struct want *want)
{
    return repair->walked == DUTY_MOVE && !want->is_urgent && want->due_ms == 0
               ? &repair->moving
               : &repair->repairing;
}

/* Start one fetch, unless it is no longer needed. */
static void repair_begin(struct repair *repair, const struct want *want)
{
    uint64_t holders[HOLDERS_MAX];
    struct blob_record blob;
    size_t n = want_holders(repair, want, holders, &blob), i = 0;
    bool has_object = blob.has_object && repair->worker->content->cold != NULL;
    bool can_wait = !want->is_urgent && fetch_can_wait(repair->worker, &blob, holders, n);
    uint64_t rest;

    if ((n == 0 && !has_object) || (!want->is_urgent && has_setback(repair, &want->digest)) ||
        far_fetch_must_wait(repair->worker, &repair->far, &blob)) {
        return;
    }
    if (can_wait && uploads_are_streaming(repair->worker->content->uploads)) {
        repair_request_pushed(repair, &want->digest);
        return;
    }
    rest = blob.size - repair_parts_bytes(&repair->parts, &want->digest);
    if (!has_room(repair, rest, is_only_cached(repair, &want->digest, &blob))) {
        make_room(repair, &want->digest, rest);
        repair->next_walk_ms = clock_monotonic_ms() + REPAIR_RETRY_MS;
        return;
    }
    while (repair->slots[i].is_busy) {
        i++;
    }
    CHECK(i < REPAIR_FETCHES_MAX);
    repair->slots[i].is_busy = true;
    repair->slots[i].fetch.size = blob.size;
    repair->slots[i].fetch.has_object = has_object;
    repair->slots[i].fetch.can_wait = can_wait;
    repair->slots[i].fetch.is_wanted = is_still_known;
    repair->slots[i].fetch.limit = limit_of(repair, want);
    repair->n_busy++;
    periodic_begin(&repair->job);
    repair_fetch_start(&repair->slots[i].fetch, repair->worker, &want->digest, holders, n, slot_cb);
}

static void repair_fill(struct repair *repair)
{
    LIST_FOR_EACH (item, &repair->queue) {
        struct want *want = container_of(item, struct want, link);

        if (repair->n_busy >= (repair->is_standby ? REPAIR_FETCHES_MAX : repair->concurrency)) {
            return;
        }
        if (transfer_limit_is_reached(limit_of(repair, want), clock_monotonic_ms())) {
            continue;
        }
        list_remove(item);
        repair->n_queue--;
        repair_begin(repair, want);
        free(want);
    }
}

/* The log lists this node as a holder, but the copy is gone (lost, or in quarantine/): correct the
 * log, so that other members do not rely on it. This must precede the fetch, whose own fact must
 * come later in the log. */
static void repair_disown(struct repair *repair, const struct digest *digest)
{
    struct worker *worker = repair->worker;

    if (is_held_here(worker, digest) && !blob_exists(worker->content->blobs, digest) &&
        !waits_for_disk(repair, digest)) {
        holder_updates_add(&repair->notes, peers_self(worker->peers), digest, false, 0);
    }
}

static bool is_moving(struct repair *repair)
{
    for (size_t i = 0; i < REPAIR_FETCHES_MAX; i++) {
        if (repair->slots[i].is_busy && repair->slots[i].fetch.limit == &repair->moving) {
            return true;
        }
    }
    LIST_FOR_EACH (item, &repair->queue) {
        if (limit_of(repair, container_of(item, struct want, link)) == &repair->moving) {
            return true;
        }
    }
    return false;
}

static void repair_take_urgent(struct repair *repair, uint64_t now)
{
    /* A walk waits for an empty queue, which steady pushes would never allow. But moves are slow on
     * purpose, and pushed content must not wait for a walk that waits for them. */
    bool is_walk_late = now > repair->next_walk_ms + REPAIR_RETRY_MS && !is_moving(repair);
    struct list urgent;

    list_init(&urgent);
    uv_mutex_lock(&repair->lock);
    LIST_FOR_EACH (item, &repair->urgent) {
        if (container_of(item, struct want, link)->due_ms <= now) {
            list_remove(item);
            list_append(&urgent, item);
            repair->n_urgent--;
        }
    }
    uv_mutex_unlock(&repair->lock);
    LIST_FOR_EACH (item, &urgent) {
        struct want *want = container_of(item, struct want, link);

        list_remove(item);
        if (is_wanted(repair, &want->digest)) {
            free(want);
            continue;
        }
        if (want->is_urgent) {
            repair_disown(repair, &want->digest);
        }
        if (!want->is_note && repair->n_queue < 2 * REPAIR_QUEUE_MAX &&
            (want->is_urgent || !is_walk_late)) {
            list_append(&repair->queue, item);
            repair->n_queue++;
        } else {
            free(want); /* The next walk finds it, if it belongs here. */
        }
    }
}

static void tick(struct periodic *job)
{
    struct repair *repair = container_of(job, struct repair, job);
    uint64_t now = clock_monotonic_ms();
    struct catalog_txn txn;

    catalog_read(repair->worker->catalog, &txn);
    repair->is_standby = catalog_member_is_standby(&txn, peers_self(repair->worker->peers));
    catalog_read_end(&txn);
    far_fetch_tick(repair->worker, &repair->far, now);
    repair_take_urgent(repair, now);
    walk_if_due(repair, now);
    if (now >= repair->next_count_ms) {
        repair->next_count_ms = now + REPAIR_COUNT_MS;
        prune_parts(repair);
        update_status(repair, now);
    }
    repair_fill(repair);
    for (size_t i = 0; i < REPAIR_FETCHES_MAX; i++) {
        if (repair->slots[i].is_busy) {
            repair_fetch_resume(&repair->slots[i].fetch);
        }
    }
    repair_tell(repair);
    if (!atomic_load(&repair->is_quiet)) {
        damage_report_tick(&repair->damage);
    }
}

/* --- life ------------------------------------------------------------------------------------ */

void repair_set_rates(struct repair *repair, uint64_t bytes_per_second,
                      uint64_t move_bytes_per_second)
{
    repair->repairing.bytes_per_second = bytes_per_second;
    repair->move_bytes_per_second = move_bytes_per_second;
    repair->moving.bytes_per_second = repair_move_rate(repair, false);
}

static void wants_free(struct list *wants)
{
    LIST_FOR_EACH (item, wants) {
        list_remove(item);
        free(container_of(item, struct want, link));
    }
}

static void release(struct periodic *job)
{
    struct repair *repair = container_of(job, struct repair, job);

    wants_free(&repair->queue);
    wants_free(&repair->urgent);
    holder_updates_release(&repair->notes);
    uv_mutex_destroy(&repair->lock);
    free(repair);
}

struct repair *repair_open(const struct repair_options *options)
{
    struct repair *repair = memory_zero(sizeof *repair);

    PRE(options->worker->number == 0);
    repair->worker = options->worker;
    repair->interval_ms = options->interval_ms > 0 ? options->interval_ms : 1000;
    repair->concurrency = options->concurrency > 0 ? options->concurrency : 4;
    if (repair->concurrency > REPAIR_FETCHES_MAX) {
        repair->concurrency = REPAIR_FETCHES_MAX;
    }
    repair_set_rates(repair, options->bytes_per_second, options->move_bytes_per_second);
    repair->free_min = options->free_min;
    list_init(&repair->queue);
    holder_updates_init(&repair->notes);
    damage_report_init(&repair->damage, options->worker, &repair->job);
    list_init(&repair->urgent);
    for (size_t i = 0; i < REPAIR_FETCHES_MAX; i++) {
        repair->slots[i].repair = repair;
        repair->slots[i].fetch.parts = &repair->parts;
    }
    repair->parts.loop = &options->worker->loop;
    CHECK(uv_mutex_init(&repair->lock) == 0);
    periodic_open(&repair->job, JOB_REPAIR, options->worker, tick, release);
    periodic_every(&repair->job, REPAIR_TICK_MS);
    return repair;
}

void repair_stop_proposing(struct repair *repair)
{
    atomic_store(&repair->is_quiet, true);
}

/* Waits for fetches and proposals, which peers_close() and the end of the control thread finish. */
void repair_close(struct repair *repair, void (*closed_cb)(void *data), void *data)
{
    periodic_close(&repair->job, closed_cb, data);
    repair_parts_free(&repair->parts, UINT64_MAX, NULL);
    for (size_t i = 0; i < REPAIR_FETCHES_MAX; i++) {
        if (repair->slots[i].is_busy) {
            repair_fetch_cancel(&repair->slots[i].fetch);
        }
    }
}
