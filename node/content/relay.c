/* Forwards one client request to the other holders. Each target has a lane:
 *
 *   OPEN --answered 202 at the end--> DONE
 *     +-- failed, refused or silent --> DROPPED
 *
 * A relay lives until its last peer request has ended, perhaps longer than its caller. A timer
 * measures how long a full lane (or, at the end, an unfinished one) makes no progress. A slow lane
 * that makes progress may keep the client waiting, but the next uploads go to other members. */

#include "node/content/relay.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/log.h"
#include "base/memory.h"
#include "node/content/content.h"
#include "node/content/forget.h"
#include "node/content/slow_members.h"
#include "node/content/uploads.h"
#include "node/content/wanted_copies.h"
#include "node/core/control/control.h"
#include "node/core/peers/body.h"
#include "node/core/peers/peers.h"
#include "node/core/peers/request.h"
#include "node/core/worker.h"
#include "raft/consensus.h"
#include "store/catalog/content/settings.h"
#include "store/catalog/members.h"
#include "store/catalog/placement.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define RELAY_TICK_MS 100
#define RELAY_HELD_MS 1000 /* A member that keeps a client waiting for so long is slow. */

enum lane_state { LANE_OPEN, LANE_DONE, LANE_DROPPED };

/* The transfer to one target. */
struct lane {
    struct relay *relay;
    struct peer_request request;
    enum lane_state state;
    bool is_running;
    size_t target; /* Index in session->targets. */
    uint64_t member;
    uint64_t begun_ms, bytes;
    uint64_t held_ms;   /* Total time that it kept the client waiting. */
    uint64_t silent_ms; /* Current time without progress on the queued bytes. */
    size_t queued;      /* Bytes queued at the last tick. */
};

struct relay {
    struct worker *worker;
    struct session *session; /* NULL once aborted. */
    struct lane lanes[UPLOAD_TARGETS_MAX];
    size_t n_lanes, n_running;
    bool is_finishing;
    uv_timer_t timer;
    const struct relay_events *events;
    void (*done)(void *data);
    void *data;
};

/* The first candidate that has not delayed uploads recently, or else the fastest. */
static size_t choose_one(struct worker *worker, const uint64_t *ids, size_t n)
{
    uint64_t now = clock_monotonic_ms(), best = 0;
    size_t found = n;

    for (size_t i = 0; i < n; i++) {
        uint64_t rate = slow_members_rate(&worker->content->slow, ids[i], now);

        if (ids[i] != 0 && !peers_avoids(worker->peers, ids[i]) && (found == n || rate > best)) {
            found = i;
            best = rate;
        }
    }
    return found;
}

/* Like choose_one(), but a member in a second zone comes first. covered lists the members that
 * already count. A second zone that is only preferred is not worth a member that has just failed.
 */
static size_t choose_next(struct worker *worker, const struct placement *placement,
                          size_t zones_needed, const uint64_t *covered, size_t n_covered,
                          const uint64_t *ids, size_t n)
{
    uint64_t preferred[MEMBERS_MAX], now = clock_monotonic_ms();
    size_t found;

    for (size_t i = 0; i < n; i++) {
        bool is_preferred =
            placement_prefers(placement, covered, n_covered, zones_needed, ids[i]) &&
            (zones_needed > 1 || slow_members_rate(&worker->content->slow, ids[i], now) > 0);

        preferred[i] = is_preferred ? ids[i] : 0;
    }
    found = choose_one(worker, preferred, n);
    return found < n ? found : choose_one(worker, ids, n);
}

/* A new copy would prolong the stop of a member, or its removal. */
static void leave_out_leaving(struct worker *worker, uint64_t *ids, size_t n)
{
    uint64_t departing = member_departing(worker);
    struct consensus_status log;

    control_status(worker->control, &log);
    for (size_t i = 0; i < n; i++) {
        const struct member_status *member = consensus_find_member(&log, ids[i]);

        if (ids[i] == departing || (member != NULL && member->is_leaving)) {
            ids[i] = 0;
        }
    }
}

void relay_choose(struct worker *worker, struct session *session, bool is_for_all)
{
    const struct replication_setting setting =
        replication_setting_of(worker, bytes_of_string(session->repository));
    unsigned slot = placement_slot(bytes_of_string(session->uuid));
    uint64_t ids[MEMBERS_MAX], covered[UPLOAD_TARGETS_MAX + 1], self = peers_self(worker->peers);
    size_t wanted = is_for_all ? setting.copies : setting.write_quorum;
    size_t n, n_covered = 0, zones_needed;
    struct placement placement;

    placement_now(worker, &placement);
    zones_needed = placement_zones_needed(&placement, setting.write_quorum);
    n = placement_rank(&placement, slot, ids);
    session->is_own = members_contain(ids, n < setting.copies ? n : setting.copies, self);
    /* This node's own copy counts. If one copy is enough and belongs elsewhere, store it there. */
    if (session->is_own || (!is_for_all && wanted > 1)) {
        covered[n_covered++] = self;
        wanted--;
    }
    wanted = wanted < UPLOAD_TARGETS_MAX ? wanted : UPLOAD_TARGETS_MAX;
    n = members_beside(worker, &placement, slot, setting.copies, 1, ids);
    leave_out_leaving(worker, ids, n);
    for (session->n_targets = 0; session->n_targets < wanted;) {
        size_t chosen = choose_next(worker, &placement, zones_needed, covered, n_covered, ids, n);

        if (chosen == n) {
            break;
        }
        session->targets[session->n_targets++] = (struct session_target){ids[chosen], true};
        covered[n_covered++] = ids[chosen];
        ids[chosen] = 0;
    }
}

void relay_checkin(struct worker *worker, struct session *session)
{
    struct session_target targets[UPLOAD_TARGETS_MAX];
    char uuid[UPLOAD_UUID_SIZE + 1];
    size_t n = session->n_targets;

    /* Other threads may use the session's other fields. */
    memcpy(targets, session->targets, sizeof targets);
    memcpy(uuid, session->uuid, sizeof uuid);
    if (session_checkin(session, &worker->loop)) {
        for (size_t i = 0; i < n; i++) {
            if (targets[i].is_alive) {
                forget_upload_at(worker, targets[i].member, uuid);
            }
        }
    }
}

/* --- one client request ----------------------------------------------------------------------- */

static void relay_timer_close_cb(uv_handle_t *handle)
{
    free(container_of((uv_timer_t *)handle, struct relay, timer));
}

/* Call after each change: tells the caller, if it still waits. */
static void relay_next(struct relay *relay)
{
    bool is_open = false;

    for (size_t i = 0; i < relay->n_lanes; i++) {
        is_open |= relay->lanes[i].state == LANE_OPEN;
    }
    if (relay->session != NULL && relay->is_finishing && !is_open) {
        relay->session = NULL;
        relay->done(relay->data);
    } else if (relay->session != NULL && !relay->is_finishing) {
        relay->events->changed(relay->data);
    }
}

static void relay_free_when_over(struct relay *relay)
{
    if (relay->session == NULL && relay->n_running == 0 &&
        !uv_is_closing((uv_handle_t *)&relay->timer)) {
        uv_close((uv_handle_t *)&relay->timer, relay_timer_close_cb);
    }
}

/* is_avoided: use other members for the next uploads. */
static void lane_drop(struct lane *lane, const char *text, bool is_avoided)
{
    struct relay *relay = lane->relay;

    if (lane->state != LANE_OPEN) {
        return;
    }
    lane->state = LANE_DROPPED;
    if (lane->is_running) {
        peer_cancel(&lane->request);
    }
    if (relay->session != NULL && is_avoided) {
        slow_members_note(&relay->worker->content->slow, lane->member, 0, clock_monotonic_ms());
    }
    if (relay->session != NULL) {
        relay->session->targets[lane->target].is_alive = false;
        LOG_WARN("upload %s: %s gets its copy later: %s", relay->session->uuid,
                 peers_name(relay->worker->peers, lane->member).text, text);
        forget_upload_at(relay->worker, lane->member, relay->session->uuid);
    }
}

static void lane_note_speed(const struct lane *lane)
{
    uint64_t now = clock_monotonic_ms();

    if (lane->held_ms >= RELAY_HELD_MS) {
        slow_members_note(&lane->relay->worker->content->slow, lane->member,
                          lane->bytes * 1000 / (now - lane->begun_ms + 1), now);
    }
}

static void lane_done_cb(struct peer_request *request, enum error error, const struct reason *why)
{
    struct lane *lane = container_of(request, struct lane, request);
    struct relay *relay = lane->relay;
    unsigned answer = error == OK ? peer_status(request) : 0;

    lane->is_running = false;
    relay->n_running--;
    if (lane->state == LANE_OPEN && answer == 202 && relay->is_finishing) {
        lane->state = LANE_DONE;
        lane_note_speed(lane);
    } else if (answer != 0) {
        char text[40];

        snprintf(text, sizeof text, "it responded with status %u", answer);
        /* 409: the target is still undoing an earlier request that was cut. */
        lane_drop(lane, text, answer >= 500);
    } else {
        lane_drop(lane, why->text, true);
    }
    relay_next(relay);
    relay_free_when_over(relay);
}

static void lane_taken_cb(struct peer_request *request)
{
    struct lane *lane = container_of(request, struct lane, request);

    if (lane->relay->session != NULL && lane->state == LANE_OPEN) {
        relay_next(lane->relay);
    }
}

/* Once all bytes are taken, only the answer is missing: node/core/peers/probe.h then detects
 * whether the member is dead. */
static void lane_tick(struct lane *lane)
{
    size_t queued = lane->state == LANE_OPEN ? peer_queued(&lane->request) : 0;
    bool is_moving = queued == 0 || queued != lane->queued;

    lane->queued = queued;
    if (lane->state != LANE_OPEN || (!lane->relay->is_finishing && queued < RELAY_FULL)) {
        return;
    }
    lane->held_ms += RELAY_TICK_MS;
    lane->silent_ms = is_moving ? 0 : lane->silent_ms + RELAY_TICK_MS;
    if (lane->silent_ms >= RELAY_SILENT_MS) {
        lane_drop(lane, "it accepts no data", true);
    }
}

static void relay_tick_cb(uv_timer_t *timer)
{
    struct relay *relay = container_of(timer, struct relay, timer);

    if (relay->session != NULL && !relay->is_finishing) {
        relay->events->hungry(relay->data);
    }
    if (relay->session == NULL) {
        return;
    }
    for (size_t i = 0; i < relay->n_lanes; i++) {
        lane_tick(&relay->lanes[i]);
    }
    relay_next(relay);
    relay_free_when_over(relay);
}

static void lane_start(struct relay *relay, size_t target, uint64_t offset)
{
    static const struct peer_events events = {.taken = lane_taken_cb, .done = lane_done_cb};
    struct lane *lane = &relay->lanes[relay->n_lanes++];
    char path[128];

    snprintf(path, sizeof path, "/internal/v1/uploads/%s?offset=%" PRIu64, relay->session->uuid,
             offset);
    lane->relay = relay;
    lane->target = target;
    lane->member = relay->session->targets[target].member;
    lane->begun_ms = clock_monotonic_ms();
    lane->is_running = true;
    relay->n_running++;
    peer_request_init(&lane->request, lane->member, "PUT", path, &events);
    peer_request_header(&lane->request, UPLOAD_USER_HEADER, bytes_of_string(relay->session->actor));
    peer_request_stream(&lane->request, -1);
    peer_request_start(relay->worker->peers, &lane->request);
}

struct relay *relay_start(struct worker *worker, struct session *session, uint64_t offset,
                          const struct relay_events *events, void *data)
{
    struct relay *relay;
    bool any = false;

    PRE(session->is_busy); /* Checked out to the caller. */
    for (size_t i = 0; i < session->n_targets; i++) {
        any |= session->targets[i].is_alive;
    }
    if (!any) {
        return NULL;
    }
    relay = memory_zero(sizeof *relay);
    relay->worker = worker;
    relay->session = session;
    relay->events = events;
    relay->data = data;
    CHECK(uv_timer_init(&worker->loop, &relay->timer) == 0);
    CHECK(uv_timer_start(&relay->timer, relay_tick_cb, RELAY_TICK_MS, RELAY_TICK_MS) == 0);
    for (size_t i = 0; i < session->n_targets; i++) {
        if (session->targets[i].is_alive) {
            lane_start(relay, i, offset);
        }
    }
    return relay;
}

void relay_write(struct relay *relay, struct piece *piece)
{
    PRE(!relay->is_finishing);
    for (size_t i = 0; i < relay->n_lanes; i++) {
        if (relay->lanes[i].state == LANE_OPEN) {
            relay->lanes[i].bytes += piece_view(piece).size;
            peer_write_piece(&relay->lanes[i].request, piece);
        }
    }
}

bool relay_is_full(const struct relay *relay)
{
    for (size_t i = 0; i < relay->n_lanes; i++) {
        if (relay->lanes[i].state == LANE_OPEN &&
            peer_queued(&relay->lanes[i].request) >= RELAY_FULL) {
            return true;
        }
    }
    return false;
}

void relay_finish(struct relay *relay, void (*done)(void *data), void *data)
{
    PRE(!relay->is_finishing);
    relay->is_finishing = true;
    relay->done = done;
    relay->data = data;
    for (size_t i = 0; i < relay->n_lanes; i++) {
        if (relay->lanes[i].state == LANE_OPEN) {
            peer_end(&relay->lanes[i].request);
        }
    }
    /* If all lanes were dropped already, done must still come from the loop. */
    if (relay->n_running == 0) {
        CHECK(uv_timer_start(&relay->timer, relay_tick_cb, 0, RELAY_TICK_MS) == 0);
    }
}

void relay_abort(struct relay *relay)
{
    relay->session = NULL;
    for (size_t i = 0; i < relay->n_lanes; i++) {
        lane_drop(&relay->lanes[i], "the request was cut short", false);
    }
    relay_free_when_over(relay);
}
