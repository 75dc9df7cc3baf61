/* One job consists of the local copy, and a slot for each other member with these states:
 *
 *   IDLE -> COMMITTING -> DONE     (has the bytes; on failure back to IDLE, to be sent them whole)
 *        -> SENDING    -> DONE | FAILED   (IDLE after a first failure on the way: tried again last)
 *
 * copies_next() checks everything after every event, starts missing copies, and reports once enough
 * are durable or nothing is left to try. The job frees itself when the last member has answered. */

#include "node/content/copies.h"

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
#include "node/content/copy_send.h"
#include "node/content/copy_time.h"
#include "node/content/repair.h"
#include "node/content/replicate.h"
#include "node/content/slow_members.h"
#include "node/content/uploads.h"
#include "node/content/wanted_copies.h"
#include "node/core/control/control.h"
#include "node/core/peers/peers.h"
#include "node/core/peers/request.h"
#include "node/core/traffic/counts.h"
#include "node/core/traffic/traffic.h"
#include "node/core/worker.h"
#include "raft/consensus.h"
#include "store/blobs/marks.h"
#include "store/blobs/place.h"
#include "store/blobs/upload.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/settings.h"
#include "store/catalog/members.h"
#include "store/catalog/placement.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <stdlib.h>

enum slot_state { SLOT_IDLE, SLOT_COMMITTING, SLOT_SENDING, SLOT_DONE, SLOT_FAILED };

struct copies;

/* Retry, since a busy member may be silent for so long that it seems dead. */
constexpr int SEND_TRIES = 2;
/* How long to wait for the first members before others are asked, too. */
constexpr int HEDGE_MS = 200;
/* The same for a witness, which should get nothing from members that are only busy. */
constexpr int HEDGE_WITNESS_MS = 1000;

struct slot {
    struct copies *job;
    enum slot_state state;
    uint64_t member;
    bool is_down;  /* Seems dead, or departs: ask it last. */
    unsigned sent; /* How often it was sent. */
    struct peer_request commit;
    struct copy_send send;
};

struct copies {
    struct worker *worker;
    struct digest digest;
    struct buffer content;
    bool is_upload, has_content, is_local_pending, is_local_done, is_reported;
    bool is_unnamed;
    bool is_full; /* A copy failed because of a full disk. */
    enum error local_status;
    struct reason why;     /* The failure to report. */
    struct pool_work save; /* The pool uses only the next two fields; slots continue meanwhile. */
    enum error save_status;
    struct reason save_why;
    struct placement placement; /* The active site's placement when the job started. */
    bool is_local_counted;      /* This node is not in the standby site. */
    uint64_t departing; /* A member whose copy is the last resort (store/catalog/departure.h). */
    size_t needed, zones_needed, wanted, in_flight;
    size_t n_hedged;  /* Further members to ask if the first ones are slow. */
    uv_timer_t hedge; /* Runs until then. */
    bool is_hedged;
    size_t late_bytes; /* This job's part of the worker's late_bytes. */
    uint64_t as_of_ms;
    struct upload *spared; /* Not needed here unless another member fails. */
    size_t n_known;        /* Other holders in the log: they count, but are not reported again. */
    uint64_t holders[REPLICATE_HOLDERS];
    size_t n_holders;
    struct slot slots[PEERS_MAX];
    size_t n_slots;
    copies_cb cb;
    void *data;
};

static void copies_next(struct copies *job);

/* --- one member ------------------------------------------------------------------------------ */

static void copies_holder(struct copies *job, uint64_t member)
{
    CHECK(job->n_holders < REPLICATE_HOLDERS);
    job->holders[job->n_holders++] = member;
    if ((job->is_reported || job->is_unnamed) && job->worker->content->repair != NULL) {
        repair_note_holder(job->worker->content->repair, member, &job->digest, job->as_of_ms);
    }
}

/* Wrong content is the reason to report, and otherwise a full disk, whatever failed after them. */
static void copies_note_failure(struct copies *job, enum error error, const struct reason *why)
{
    if (error == ERROR_DIGEST || (job->local_status != ERROR_DIGEST && !job->is_full)) {
        job->why = *why;
    }
    job->is_full |= error == ERROR_FULL;
}

static void count_copy(struct worker *worker, bool is_made)
{
    struct traffic_counts *counts = traffic_counts_of(worker->traffic);

    if (counts != NULL) {
        traffic_counts_copy(counts, is_made);
    }
}

static void slot_over(struct slot *slot, enum error error, const struct reason *why,
                      enum slot_state otherwise)
{
    struct copies *job = slot->job;

    CHECK(job->in_flight > 0);
    job->in_flight--;
    count_copy(job->worker, error == OK);
    if (error == OK) {
        copies_holder(job, slot->member);
    } else if (slot->state != SLOT_FAILED) { /* Otherwise the copy was left to the repair. */
        if (!slot->is_down) {                /* Otherwise this was just logged. */
            LOG_WARN("no copy on %s: %s", peers_name(job->worker->peers, slot->member).text,
                     why->text);
        }
        copies_note_failure(job, error, why);
        slot->is_down = slot->is_down || slot->state == SLOT_SENDING;
    }
    slot->state = error == OK ? SLOT_DONE : otherwise;
    copies_next(job);
}

static void slot_send_cb(struct copy_send *send, enum error error, const struct reason *why)
{
    struct slot *slot = container_of(send, struct slot, send);
    bool is_cut = error == ERROR_TIMEOUT || error == ERROR_PEER || error == ERROR_UNAVAILABLE;
    bool is_tried_again = is_cut && slot->state == SLOT_SENDING && slot->sent < SEND_TRIES;

    slot_over(slot, error, why, is_tried_again ? SLOT_IDLE : SLOT_FAILED);
}

static void slot_send(struct slot *slot)
{
    struct copies *job = slot->job;

    slot->state = SLOT_SENDING;
    slot->sent++;
    job->in_flight++;
    copy_send_start(&slot->send, job->worker, slot->member, &job->digest,
                    job->has_content && job->content.size > 0 ? buffer_view(&job->content)
                    : job->has_content                        ? BYTES_LITERAL("")
                                                              : BYTES_NONE,
                    slot_send_cb);
}

static void slot_commit_done(struct peer_request *request, enum error error,
                             const struct reason *why)
{
    struct reason refused;

    if (error == OK && peer_status(request) != 201) {
        error = copy_send_refused(request, &refused);
        why = &refused;
    }
    slot_over(container_of(request, struct slot, commit), error, why, SLOT_IDLE);
}

/* size: bytes that the member must read if the digest is not SHA-256. */
static void slot_commit(struct slot *slot, const char *uuid, uint64_t size)
{
    static const struct peer_events events = {.done = slot_commit_done};
    char target[256], text[DIGEST_TEXT_MAX];

    digest_format(&slot->job->digest, text);
    snprintf(target, sizeof target, "/internal/v1/uploads/%s/commit?digest=%s", uuid, text);
    slot->state = SLOT_COMMITTING;
    slot->job->in_flight++;
    peer_request_init(&slot->commit, slot->member, "POST", target, &events);
    slot->commit.idle_ms = PEER_READ_MS(size);
    slot->commit.patience_ms = PEER_PATIENCE_MS(size);
    copy_time_send(slot->job->worker, &slot->commit);
    peer_request_start(slot->job->worker->peers, &slot->commit);
}

/* --- this node ------------------------------------------------------------------------------- */

static void copies_local_over(struct copies *job, enum error error, const struct reason *why)
{
    job->is_local_pending = false;
    job->local_status = error;
    if (error == OK) {
        job->is_local_done = true;
        copies_holder(job, peers_self(job->worker->peers));
    } else {
        copies_note_failure(job, error, why);
    }
    copies_next(job);
}

static void local_commit_cb(struct upload *, void *data, enum error error, const struct reason *why)
{
    copies_local_over(data, error, why);
}

static void local_save(struct pool_work *work)
{
    struct copies *job = container_of(work, struct copies, save);

    job->save_status = uploads_check_last_space(job->worker->content->uploads, &job->save_why);
    if (job->save_status == OK) {
        job->save_status = blob_save(job->worker->content->blobs, &job->digest,
                                     buffer_view(&job->content), &job->save_why);
    }
}

static void local_save_cb(struct pool_work *work)
{
    struct copies *job = container_of(work, struct copies, save);

    copies_local_over(job, job->save_status, &job->save_why);
}

/* --- all members ------------------------------------------------------------------------------ */

static size_t copies_made(const struct copies *job)
{
    return job->n_holders + job->n_known - (job->is_local_done && !job->is_local_counted);
}

/* In an upload, earlier holders count only once a member has confirmed that the bytes are the same:
 * a client must not get access to content that it does not have by naming its digest. */
static size_t copies_count(const struct copies *job)
{
    return job->is_upload && job->n_holders == 0 ? 0 : copies_made(job);
}

/* The members that have a durable copy, and with is_coming those that are getting one. */
static size_t copies_list(const struct copies *job, bool is_coming, uint64_t out[PEERS_MAX + 1])
{
    size_t n = 0;

    if (job->is_local_done || (is_coming && job->is_local_pending)) {
        out[n++] = peers_self(job->worker->peers);
    }
    for (size_t i = 0; i < job->n_slots; i++) {
        enum slot_state state = job->slots[i].state;

        if (state == SLOT_DONE ||
            (is_coming && (state == SLOT_COMMITTING || state == SLOT_SENDING))) {
            out[n++] = job->slots[i].member;
        }
    }
    return n;
}

static bool copies_lack_zone(const struct copies *job, bool is_coming)
{
    uint64_t members[PEERS_MAX + 1];

    return job->zones_needed > 1 &&
           placement_zones_of(&job->placement, members, copies_list(job, is_coming, members)) <
               job->zones_needed;
}

static bool copies_are_enough(const struct copies *job)
{
    return copies_count(job) >= job->needed && !copies_lack_zone(job, false);
}

/* Would there be too few copies once the departing member has left? */
static bool copies_need_departing(const struct copies *job, bool is_coming)
{
    uint64_t members[PEERS_MAX + 1];
    size_t n = job->departing != 0 ? copies_list(job, is_coming, members) : 0;

    return members_contain(members, n, job->departing) &&
           placement_count_members(&job->placement, members, n) <= job->needed;
}

/* Copies that the log knows need not be sent again, whether or not their bytes were compared yet.
 * If no comparison is in progress, one more member must make it. */
static bool copies_are_missing(const struct copies *job)
{
    size_t coming = job->in_flight + (job->is_local_pending && job->is_local_counted);

    return copies_made(job) + coming < job->wanted || copies_need_departing(job, true) ||
           (job->in_flight == 0 && !job->is_local_pending && copies_count(job) == 0);
}

/* The member to send to next, or NULL if no further copy would help. Members that are up come
 * first, and among them one in a second zone. */
static struct slot *copies_candidate(struct copies *job)
{
    bool is_any_useful = copies_are_missing(job);
    uint64_t covered[PEERS_MAX + 1];
    struct slot *best = NULL;
    unsigned best_merit = 0;
    size_t n_covered;

    if (!is_any_useful && !copies_lack_zone(job, true)) {
        return NULL;
    }
    n_covered = copies_list(job, true, covered);
    for (size_t i = 0; i < job->n_slots; i++) {
        struct slot *slot = &job->slots[i];
        bool is_preferred =
            placement_prefers(&job->placement, covered, n_covered, job->zones_needed, slot->member);
        unsigned merit = 1 + (slot->is_down ? 0 : 2) + (is_preferred && job->needed > 1);

        if (slot->state == SLOT_IDLE && (is_any_useful || is_preferred) && merit > best_merit) {
            best = slot;
            best_merit = merit;
        }
    }
    return best;
}

/* Send to further members, once this node has the content in memory or durably. */
static void copies_send_missing(struct copies *job)
{
    struct slot *slot;

    if (!job->has_content && !job->is_local_done) {
        return;
    }
    while ((slot = copies_candidate(job)) != NULL) {
        slot_send(slot);
    }
}

static void copies_report(struct copies *job)
{
    enum error error = OK;
    struct reason why = {""};

    if (!copies_are_enough(job) || job->local_status == ERROR_DIGEST) {
        char last[300];

        snprintf(last, sizeof last, "%.299s", job->why.text);
        error = job->local_status == ERROR_DIGEST ? ERROR_DIGEST
                : job->is_full                    ? ERROR_FULL
                                                  : ERROR_UNAVAILABLE;
        why = job->why;
        if (error != ERROR_DIGEST && copies_count(job) >= job->needed) {
            reason_set(
                &why,
                "copies could be stored in only one zone, but a push requires two zones; try "
                "again when nodes of another zone %s (%s)",
                job->is_full ? "have room" : "are up", last);
        } else if (error != ERROR_DIGEST) {
            reason_set(
                &why,
                "only %zu of the %zu required copies could be stored; try again when more nodes "
                "%s (%s)",
                copies_count(job), job->needed, job->is_full ? "have room" : "are up", last);
        }
    }
    FAILPOINT("copies.before_report");
    job->is_reported = true;
    job->spared = NULL; /* Belongs to the caller again. */
    job->wanted = 0;
    job->cb(job->data, error, job->holders, job->n_holders, &why);
}

/* The client has its answer, but the content stays in memory for slow members. If this takes too
 * much memory, cancel the newest transfers, so that earlier ones can finish. */
static void copies_bound_late(struct copies *job)
{
    size_t bytes = sizeof *job + job->content.size;

    if (job->worker->content->late_bytes + bytes <= COPIES_LATE_MAX) {
        job->late_bytes = bytes;
        job->worker->content->late_bytes += bytes;
        return;
    }
    for (size_t i = 0; i < job->n_slots; i++) {
        struct slot *slot = &job->slots[i];

        if (slot->state == SLOT_SENDING) {
            slot->state = SLOT_FAILED;
            copy_send_cancel(&slot->send);
            LOG_WARN("%s gets its copy later: too much data is queued for slow nodes",
                     peers_name(job->worker->peers, slot->member).text);
        }
    }
}

static void local_commit(struct copies *job, struct upload *upload)
{
    job->is_local_pending = true;
    upload_commit(upload, &job->worker->loop, &job->digest, local_commit_cb, job);
}

static void copies_freed_cb(uv_handle_t *handle)
{
    free(container_of((uv_timer_t *)handle, struct copies, hedge));
}

static void copies_free(struct copies *job)
{
    buffer_release(&job->content);
    if (job->is_hedged) {
        uv_close((uv_handle_t *)&job->hedge, copies_freed_cb);
    } else {
        free(job);
    }
}

static void copies_next(struct copies *job)
{
    bool is_wrong = job->local_status == ERROR_DIGEST;

    if (job->spared != NULL && !job->is_reported && job->in_flight == 0 &&
        !copies_are_enough(job)) {
        struct upload *upload = job->spared;

        job->spared = NULL; /* A member failed: store the content here, and send it from here. */
        local_commit(job, upload);
    }

    if (!job->is_reported && !is_wrong) {
        copies_send_missing(job);
    }
    if (!job->is_reported && !job->is_local_pending &&
        (is_wrong || job->in_flight == 0 ||
         (copies_are_enough(job) && !copies_need_departing(job, false)))) {
        copies_report(job);
        if (job->has_content && job->in_flight > 0) {
            copies_bound_late(job);
        }
    }
    if (job->is_reported && job->in_flight == 0) {
        CHECK(job->worker->content->copies_pending > 0);
        CHECK(job->worker->content->late_bytes >= job->late_bytes);
        job->worker->content->copies_pending--;
        job->worker->content->copies_bytes -= job->content.size;
        job->worker->content->late_bytes -= job->late_bytes;
        copies_free(job);
    }
}

static void hedge_cb(uv_timer_t *timer)
{
    struct copies *job = container_of(timer, struct copies, hedge);

    if (!job->is_reported) {
        /* wanted may already include one more, for this node: see copies_plan(). */
        job->wanted += job->n_hedged;
        copies_next(job);
    }
}

/* While the client waits, this node sends only one stream, as with large uploads. */
static void copies_hedge(struct copies *job, size_t n_more, uint64_t after_ms)
{
    job->wanted = job->needed;
    job->n_hedged = n_more;
    job->is_hedged = true;
    CHECK(uv_timer_init(&job->worker->loop, &job->hedge) == 0);
    CHECK(uv_timer_start(&job->hedge, hedge_cb, after_ms, 0) == 0);
}

/* A client that sends the bytes again must not be left with only one copy that can be read. */
static void forget_dead_holders(struct worker *worker, struct blob_record *known)
{
    struct consensus_status log;
    size_t n = 0;

    control_status(worker->control, &log);
    for (size_t i = 0; i < known->n_holders; i++) {
        const struct member_status *member = consensus_find_member(&log, known->holders[i]);

        if ((member == NULL || member->connected) &&
            !peers_avoids(worker->peers, known->holders[i])) {
            known->holders[n++] = known->holders[i];
        }
    }
    known->n_holders = n;
}

/* Find the members that should have the content, and its known holders, which need not get it
 * again. */
static unsigned copies_place(struct copies *job, const struct copies_options *options,
                             struct blob_record *known)
{
    struct catalog_txn txn;
    bool is_known;

    *known = (struct blob_record){};
    catalog_read(job->worker->catalog, &txn);
    is_known = catalog_blob(&txn, &job->digest, known) == OK;
    catalog_read_end(&txn);
    if (is_known && options->uuid != NULL) {
        forget_dead_holders(job->worker, known);
    }
    return is_known                ? known->slot
           : options->uuid != NULL ? placement_slot(bytes_of_string(options->uuid))
                                   : placement_slot_of_digest(&job->digest);
}

static void copies_plan(struct copies *job, const struct copies_options *options)
{
    const struct replication_setting setting =
        replication_setting_of(job->worker, options->repository);
    struct blob_record known;
    uint64_t ids[MEMBERS_MAX];
    size_t n, n_staged = 0; /* Only current members. */
    uint64_t now = clock_monotonic_ms(), self = peers_self(job->worker->peers);

    placement_now(job->worker, &job->placement);
    job->is_local_counted = placement_count_far(&job->placement, &self, 1) == 0;
    n = placement_rank(&job->placement, copies_place(job, options, &known), ids);
    job->needed = setting.write_quorum;
    job->zones_needed = placement_zones_needed(&job->placement, setting.write_quorum);
    job->wanted = job->has_content ? setting.copies : job->needed;
    if (job->has_content && job->placement.n_witnesses > 0 && setting.copies == job->needed) {
        copies_hedge(job, 1, HEDGE_WITNESS_MS);
    } else if (job->is_upload && options->content.size > COPIES_AT_ONCE) {
        copies_hedge(job, setting.copies - job->needed, HEDGE_MS);
    }
    for (size_t i = 0; i < n; i++) {
        n_staged += members_contain(options->staged, options->n_staged, ids[i]);
    }
    job->spared = n_staged >= setting.copies ? options->upload : NULL;
    for (size_t i = 0; i < n; i++) {
        struct slot *slot = &job->slots[job->n_slots];

        if (ids[i] == self) {
            job->spared = i >= setting.copies ? job->spared : NULL;
            /* One more, since this node need not store it. */
            job->wanted += job->has_content && i >= setting.copies;
            continue;
        }
        job->n_slots++;
        slot->job = job;
        slot->member = ids[i];
        slot->is_down = peers_avoids(job->worker->peers, ids[i]) ||
                        slow_members_rate(&job->worker->content->slow, ids[i], now) == 0;
        if (members_contain(known.holders, known.n_holders, ids[i]) &&
            !members_contain(options->staged, options->n_staged, ids[i])) {
            slot->state = SLOT_DONE;
            job->n_known++;
            job->spared = NULL; /* The bytes must still be compared. */
        }
    }
}

/* Do without a departing member if enough others are up. */
static void copies_avoid_departing(struct copies *job)
{
    uint64_t departing = member_departing(job->worker);
    size_t n_up = job->is_local_counted && departing != peers_self(job->worker->peers);

    for (size_t i = 0; i < job->n_slots; i++) {
        n_up += job->slots[i].member != departing && !job->slots[i].is_down;
    }
    if (n_up < job->needed || placement_count_members(&job->placement, &departing, 1) == 0) {
        return;
    }
    job->departing = departing;
    for (size_t i = 0; i < job->n_slots; i++) {
        job->slots[i].is_down |= job->slots[i].member == departing;
    }
}

static void copies_commit_staged(struct copies *job, const struct copies_options *options)
{
    for (size_t i = 0; i < options->n_staged; i++) {
        for (size_t k = 0; k < job->n_slots; k++) {
            if (job->slots[k].member == options->staged[i]) {
                slot_commit(&job->slots[k], options->staged_ids[i], upload_size(options->upload));
            }
        }
    }
}

/* Even if the copy is here already, the callback must come from the loop, never from inside
 * copies_start(). */
static void local_there(struct pool_work *work)
{
    struct copies *job = container_of(work, struct copies, save);

    job->save_status = blob_claim(job->worker->content->blobs, &job->digest, &job->save_why);
}

bool copies_are_many(const struct worker *worker)
{
    return worker->content->copies_pending >= COPIES_MANY ||
           worker->content->copies_bytes >= COPIES_MANY_BYTES;
}

void copies_start(struct worker *worker, const struct copies_options *options, copies_cb cb,
                  void *data)
{
    struct copies *job = memory_zero(sizeof *job);

    PRE(cb != NULL);
    PRE(options->upload == NULL || options->content.size == 0); /* There is only one source. */
    PRE(options->n_staged == 0 || options->uuid != NULL);
    job->worker = worker;
    worker->content->copies_pending++;
    job->digest = options->digest;
    job->as_of_ms = copy_time_begin(worker);
    job->cb = cb;
    job->data = data;
    job->has_content = options->upload == NULL && options->content.data != NULL;
    job->is_unnamed = options->is_unnamed;
    job->is_upload = options->upload != NULL || (job->has_content && options->uuid != NULL);
    buffer_init(&job->content, REPLICATE_LARGE_MAX);
    copies_plan(job, options);
    copies_avoid_departing(job);
    job->is_local_pending = job->spared == NULL;
    if (job->has_content) {
        buffer_append(&job->content, options->content);
        CHECK(buffer_status(&job->content) == OK);
        worker->content->copies_bytes += job->content.size;
        pool_start(&worker->loop, &job->save, local_save, local_save_cb);
        copies_send_missing(job);
    } else if (options->upload != NULL) {
        if (job->spared == NULL) {
            local_commit(job, options->upload);
        }
        copies_commit_staged(job, options);
    } else {
        pool_start(&worker->loop, &job->save, local_there, local_save_cb);
    }
}
