/* Forwards one client request to the other holders. Each target has a lane:
 *
 *   OPEN --all is sent--> ENDED --answered 202--> DONE
 *     +---------------------+-- failed, refused or silent --> DROPPED
 *
 * An open lane gets each piece as it arrives, unless it is behind. It then reads the upload's file,
 * and must send CATCH_UP bytes for each byte of the client. The client thus keeps moving, and its
 * last request does not wait for a whole copy.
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
#include "node/content/relay_targets.h"
#include "node/content/slow_members.h"
#include "node/content/upload_request.h"
#include "node/content/uploads.h"
#include "node/core/peers/body.h"
#include "node/core/peers/peers.h"
#include "node/core/peers/request.h"
#include "node/core/worker.h"
#include "node/http/file.h"
#include "store/blobs/upload.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

constexpr int RELAY_TICK_MS = 100;
constexpr int RELAY_HELD_MS = 1000; /* A member that keeps a client waiting for so long is slow. */
constexpr unsigned CATCH_UP = 32;

enum lane_state { LANE_OPEN, LANE_ENDED, LANE_DONE, LANE_DROPPED };

/* The transfer to one target. */
struct lane {
    struct relay *relay;
    struct peer_request request;
    enum lane_state state;
    bool is_running;
    size_t target; /* Index in session->targets. */
    uint64_t member;
    uint64_t begun_ms, begun_at;
    uint64_t sent;      /* The offset in the upload of the next byte to queue. */
    uint64_t owed;      /* Bytes to catch up before the client may go on. */
    uint64_t held_ms;   /* Total time that it kept the client waiting. */
    uint64_t silent_ms; /* Current time without progress on the queued bytes. */
    uint64_t taken;     /* The offset that the member had reached at the last tick. */
    uv_fs_t read;
    char *piece; /* Not NULL while the file is being read. */
};

struct relay {
    struct worker *worker;
    struct session *session; /* NULL once aborted. */
    struct lane lanes[UPLOAD_TARGETS_MAX];
    size_t n_lanes;
    size_t n_running;          /* Requests, and reads of the file. */
    uint64_t received, stored; /* The size of the upload, and that of its file. */
    int fd;                    /* The file; -1 until a lane needs it. */
    bool is_last, is_finishing;
    uv_timer_t timer;
    const struct relay_events *events;
    void (*done)(void *data);
    void *data;
};

static void relay_timer_close_cb(uv_handle_t *handle)
{
    free(container_of((uv_timer_t *)handle, struct relay, timer));
}

static void relay_next(struct relay *relay);

static void relay_free_when_over(struct relay *relay)
{
    if (relay->session == NULL && relay->n_running == 0 &&
        !uv_is_closing((uv_handle_t *)&relay->timer)) {
        if (relay->fd >= 0) {
            file_close_in_pool(&relay->worker->loop, relay->fd);
        }
        uv_close((uv_handle_t *)&relay->timer, relay_timer_close_cb);
    }
}

/* --- one lane --------------------------------------------------------------------------------- */

static bool lane_is_over(const struct lane *lane)
{
    return lane->state == LANE_DONE || lane->state == LANE_DROPPED;
}

/* Does it get the client's next piece from memory? A stalled lane falls behind. */
static bool lane_keeps_up(const struct lane *lane)
{
    return lane->sent == lane->relay->received && lane->silent_ms < RELAY_HELD_MS;
}

/* is_avoided: use other members for the next uploads. */
static void lane_drop(struct lane *lane, const char *text, bool is_avoided)
{
    struct relay *relay = lane->relay;

    if (lane_is_over(lane)) {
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
        relay->session->n_vacant++;
        LOG_WARN("upload %s: %s gets its copy later: %s", relay->session->uuid,
                 peers_name(relay->worker->peers, lane->member).text, text);
        forget_upload_at(relay->worker, lane->member,
                         relay->session->targets[lane->target].id.text);
    }
}

static void lane_note_speed(const struct lane *lane)
{
    uint64_t now = clock_monotonic_ms();

    if (lane->held_ms >= RELAY_HELD_MS) {
        slow_members_note(&lane->relay->worker->content->slow, lane->member,
                          (lane->sent - lane->begun_at) * 1000 / (now - lane->begun_ms + 1), now);
    }
}

static void lane_done_cb(struct peer_request *request, enum error error, const struct reason *why)
{
    struct lane *lane = container_of(request, struct lane, request);
    struct relay *relay = lane->relay;
    unsigned answer = error == OK ? peer_status(request) : 0;

    lane->is_running = false;
    relay->n_running--;
    if (lane->state == LANE_ENDED && answer == 202) {
        relay->session->targets[lane->target].size = lane->sent;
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

static void lane_read_cb(uv_fs_t *read)
{
    struct lane *lane = container_of(read, struct lane, read);
    size_t n = read->result > 0 ? (size_t)read->result : 0;

    uv_fs_req_cleanup(read);
    if (n == 0) {
        lane_drop(lane, "the upload's file cannot be read", false);
    } else if (lane->state == LANE_OPEN) {
        peer_write(&lane->request, bytes_of(lane->piece, n));
        lane->sent += n;
        lane->owed = lane->owed > n && lane->sent < lane->relay->received ? lane->owed - n : 0;
    }
    free(lane->piece);
    lane->piece = NULL;
    lane->relay->n_running--;
    relay_next(lane->relay);
    relay_free_when_over(lane->relay);
}

/* Ends the lane's request, or reads the next bytes that it lacks. */
static void lane_next(struct lane *lane)
{
    struct relay *relay = lane->relay;
    uint64_t lacking = lane->sent < relay->stored ? relay->stored - lane->sent : 0;

    if (lane->state != LANE_OPEN || lane->piece != NULL) {
        return;
    }
    if (relay->is_finishing && (lacking == 0 || (!relay->is_last && lane->owed == 0))) {
        lane->state = LANE_ENDED;
        peer_end(&lane->request);
    } else if (lacking > 0 && peer_queued(&lane->request) < RELAY_FULL) {
        uv_buf_t piece = {.len = lacking < PIECE_SIZE ? (size_t)lacking : PIECE_SIZE};

        piece.base = lane->piece = memory_alloc(piece.len);
        relay->fd = relay->fd < 0 ? upload_share(relay->session->upload) : relay->fd;
        relay->n_running++;
        CHECK(uv_fs_read(&relay->worker->loop, &lane->read, relay->fd, &piece, 1,
                         (int64_t)lane->sent, lane_read_cb) == 0);
    }
}

/* Once all bytes are taken, only the answer is missing: node/core/peers/probe.h then detects
 * whether the member is dead. */
static void lane_tick(struct lane *lane)
{
    size_t queued = peer_queued(&lane->request);
    uint64_t patience_ms = PEER_PATIENCE_MS(lane->sent);
    bool is_awaited = lane->relay->is_finishing || queued >= RELAY_FULL;
    bool is_silent = is_awaited && queued > 0 && lane->taken == lane->sent - queued;

    lane->request.patience_ms = patience_ms;
    lane->request.idle_ms = patience_ms > PEER_IDLE_MS ? patience_ms : PEER_IDLE_MS;
    lane->taken = lane->sent - queued;
    lane->held_ms += is_awaited ? RELAY_TICK_MS : 0;
    lane->silent_ms = is_silent ? lane->silent_ms + RELAY_TICK_MS : 0;
    if (lane->silent_ms >= RELAY_SILENT_MS && lane->silent_ms >= patience_ms) {
        lane_drop(lane, "it accepts no data", true);
    } else if (lane->silent_ms >= RELAY_HELD_MS) {
        lane->owed = 0; /* Meanwhile, the client may send one piece in each tick. */
    }
}

static void lane_start(struct relay *relay, size_t target)
{
    static const struct peer_events events = {.taken = lane_taken_cb, .done = lane_done_cb};
    struct lane *lane = &relay->lanes[relay->n_lanes++];
    char path[160];

    lane->relay = relay;
    lane->target = target;
    lane->member = relay->session->targets[target].member;
    lane->begun_at = lane->sent = relay->session->targets[target].size;
    lane->begun_ms = clock_monotonic_ms();
    lane->is_running = true;
    relay->n_running++;
    snprintf(path, sizeof path,
             "/internal/v1/uploads/%s?offset=%" PRIu64 "&" UPLOAD_ALGORITHM_QUERY "=%s",
             relay->session->targets[target].id.text, lane->sent,
             digest_algorithm_name(upload_algorithm(relay->session->upload)));
    peer_request_init(&lane->request, lane->member, "PUT", path, &events);
    peer_request_header(&lane->request, UPLOAD_USER_HEADER, bytes_of_string(relay->session->actor));
    peer_request_header(&lane->request, UPLOAD_REPOSITORY_HEADER,
                        bytes_of_string(relay->session->repository));
    peer_request_stream(&lane->request, -1);
    peer_request_start(relay->worker->peers, &lane->request);
}

/* --- all lanes -------------------------------------------------------------------------------- */

/* Returns false if all lanes are over. */
static bool lanes_next(struct relay *relay)
{
    bool is_open = false;

    for (size_t i = 0; i < relay->n_lanes; i++) {
        lane_next(&relay->lanes[i]);
        is_open |= !lane_is_over(&relay->lanes[i]);
    }
    return is_open;
}

/* Call after each change: tells the caller, if it still waits. */
static void relay_next(struct relay *relay)
{
    bool is_open = lanes_next(relay);

    if (relay->session != NULL && relay->is_finishing && !is_open) {
        relay->session = NULL;
        relay->done(relay->data);
    } else if (relay->session != NULL && !relay->is_finishing) {
        relay->events->changed(relay->data);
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
        if (!lane_is_over(&relay->lanes[i])) {
            lane_tick(&relay->lanes[i]);
        }
    }
    relay_next(relay);
    relay_free_when_over(relay);
}

struct relay *relay_start(struct worker *worker, struct session *session, bool has_body,
                          bool is_last, const struct relay_events *events, void *data)
{
    uint64_t size = upload_size(session->upload);
    bool any = has_body && session->n_vacant > 0;
    struct relay *relay;

    PRE(session->is_busy); /* Checked out to the caller. */
    for (size_t i = 0; i < session->n_targets; i++) {
        any |= session->targets[i].is_alive && (has_body || session->targets[i].size < size);
    }
    if (!any) {
        return NULL;
    }
    relay = memory_alloc(sizeof *relay);
    *relay = (struct relay){.worker = worker,
                            .session = session,
                            .received = size,
                            .stored = size,
                            .fd = -1,
                            .is_last = is_last,
                            .events = events,
                            .data = data};
    CHECK(uv_timer_init(&worker->loop, &relay->timer) == 0);
    CHECK(uv_timer_start(&relay->timer, relay_tick_cb, RELAY_TICK_MS, RELAY_TICK_MS) == 0);
    for (size_t i = 0; i < session->n_targets; i++) {
        if (session->targets[i].is_alive) {
            lane_start(relay, i);
        }
    }
    return relay;
}

void relay_write(struct relay *relay, struct piece *piece)
{
    struct session *session = relay->session;
    size_t size = piece_view(piece).size, n_targets = session->n_targets;

    PRE(!relay->is_finishing);
    /* A smaller upload is soon copied at its end, so it gets no further targets. */
    if (session->n_vacant > 0 && relay->received >= UPLOAD_LARGE) {
        relay_choose_more(relay->worker, session);
    }
    while (n_targets < session->n_targets) {
        lane_start(relay, n_targets++);
    }
    for (struct lane *lane = relay->lanes; lane < relay->lanes + relay->n_lanes; lane++) {
        if (lane->state == LANE_OPEN && lane_keeps_up(lane)) {
            lane->sent += size;
            peer_write_piece(&lane->request, piece);
        } else {
            lane->owed += (uint64_t)CATCH_UP * size;
        }
    }
    relay->received += size;
}

void relay_note_stored(struct relay *relay)
{
    relay->stored = upload_size(relay->session->upload);
    (void)lanes_next(relay);
}

bool relay_is_full(const struct relay *relay)
{
    for (const struct lane *lane = relay->lanes; lane < relay->lanes + relay->n_lanes; lane++) {
        if (lane->state == LANE_OPEN &&
            (lane_keeps_up(lane) ? peer_queued(&lane->request) : lane->owed) >= RELAY_FULL) {
            return true;
        }
    }
    return false;
}

void relay_finish(struct relay *relay, void (*done)(void *data), void *data)
{
    PRE(!relay->is_finishing && relay->stored == relay->received);
    relay->is_finishing = true;
    relay->done = done;
    relay->data = data;
    /* If all lanes were dropped already, done must still come from the loop. */
    if (!lanes_next(relay)) {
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
