/* Receives the body of one upload request:
 *
 *   pieces -> held in memory -----------------------------+
 *                +-- too many: all of them                v
 *                +-> disk and relay -> the end -> relay_finish() -> stored -> the caller answers
 *                                         +-- cut short, or wrong size: undo it, answer
 *
 * If a write fails, the session is spent, and the request answers. The session is checked out to
 * the request until then. Events (a piece arrived, the disk has written one, the relay has space,
 * the body ended) only update the state; upload_request_next() decides. */

#include "node/content/upload_request.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/piece.h"
#include "node/content/copies.h"
#include "node/content/relay.h"
#include "node/content/relay_targets.h"
#include "node/content/uploads.h"
#include "node/core/log_time.h"
#include "node/core/route.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/handler/cut_upload.h"
#include "node/http/response.h"
#include "store/blobs/upload.h"
#include "store/catalog/cached/quota_room.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/table.h"

#include <inttypes.h>
#include <stdlib.h>

constexpr unsigned QUOTA_STEP = 8 * 1024 * 1024;

static void upload_request_next(struct upload_request *request);

static void upload_request_destroy(void *data)
{
    struct upload_request *request = data;

    CHECK(request->session == NULL);
    piece_release(request->filling);
    piece_queue_clear(&request->pending);
    piece_queue_clear(&request->held);
    buffer_release(&request->content);
    free(request);
}

struct upload_request *upload_request_create(struct exchange *exchange, struct session *session)
{
    struct upload_request *request = memory_zero(sizeof *request);

    PRE(session->is_busy); /* Checked out to the caller. */
    request->exchange = exchange;
    request->worker = exchange_worker(exchange);
    request->session = session;
    request->size = session->upload != NULL ? session_size(session) : 0;
    piece_queue_init(&request->pending);
    piece_queue_init(&request->held);
    buffer_init(&request->content, UPLOAD_KEPT_MAX);
    exchange_set_data(exchange, request, upload_request_destroy);
    exchange_hold(exchange);
    return request;
}

/* Release everything except the exchange. */
static void upload_request_leave(struct upload_request *request)
{
    PRE(!request->is_over);
    request->is_over = true;
    if (request->relay != NULL) {
        relay_abort(request->relay);
        request->relay = NULL;
    }
    relay_checkin(request->worker, request->session);
    request->session = NULL;
}

void upload_request_fail(struct upload_request *request, enum error error, const struct reason *why)
{
    struct reason text = *why; /* why may point into the request. */

    upload_request_leave(request);
    exchange_fail(request->exchange, error, &text);
    exchange_release(request->exchange);
}

void upload_request_answer(struct upload_request *request, unsigned status)
{
    upload_request_leave(request);
    exchange_answer(request->exchange, status, NULL, BYTES_NONE);
    exchange_release(request->exchange);
}

/* --- undoing a body --------------------------------------------------------------------------- */

static void rewind_cb(struct upload *, void *data, enum error error, const struct reason *why)
{
    struct upload_request *request = data;

    if (error != OK) {
        request->session->state = SESSION_SPENT;
        upload_request_fail(request, error, why);
        return;
    }
    if (exchange_method(request->exchange) == HTTP_POST_) {
        request->session->state = SESSION_SPENT; /* No client knows the session's id. */
    }
    if (request->cut != OK) {
        request->session->is_cut = true;
        upload_request_leave(request);
        cut_upload_answer(request->exchange, request->cut);
        exchange_release(request->exchange);
        return;
    }
    upload_request_leave(request);
    exchange_fail_as(request->exchange, 400, "SIZE_INVALID", NULL,
                     "the body does not have the %" PRIu64
                     " bytes of Content-Range; it was discarded",
                     request->announced);
    exchange_release(request->exchange);
}

/* --- the body -------------------------------------------------------------------------------- */

static void append_cb(struct upload *, void *data, enum error error, const struct reason *why)
{
    struct upload_request *request = data;

    PRE(request->is_appending);
    request->is_appending = false;
    piece_queue_skip(&request->pending, piece_queue_first(&request->pending).size);
    if (error != OK) {
        request->error = error;
        request->why = *why;
    } else if (request->relay != NULL) {
        relay_note_stored(request->relay);
    }
    upload_request_next(request);
}

/* Pass the piece to the disk and the relay. */
static void pass_on(void *data, struct piece *piece)
{
    struct upload_request *request = data;

    if (request->relay != NULL) {
        relay_write(request->relay, piece);
    }
    piece_queue_add(&request->pending, piece);
}

static void upload_request_spill(struct upload_request *request);

/* Finish the current piece, and queue or keep it. */
static void upload_request_seal(struct upload_request *request)
{
    struct piece *piece = request->filling;

    if (piece == NULL) {
        return;
    }
    if (request->is_holding &&
        !session_reserve(request->session, request->session->kept.size + request->held.size +
                                               piece_view(piece).size)) {
        upload_request_spill(request);
    }
    if (request->is_holding) {
        piece_queue_add(&request->held, piece);
    } else {
        pass_on(request, piece);
    }
    piece_release(piece);
    request->filling = NULL;
}

static void relay_changed(void *data)
{
    upload_request_next(data);
}

static void relay_hungry(void *data)
{
    struct upload_request *request = data;

    if (request->error == OK) { /* After a cancellation, do not wait for the client's next bytes. */
        request->error = session_check(request->session, &request->why);
    }
    upload_request_seal(data);
    upload_request_next(data);
}

static void relay_done(void *data)
{
    struct upload_request *request = data;

    request->relay = NULL;
    request->stored(request);
}

static void start_relay(struct upload_request *request)
{
    static const struct relay_events events = {.changed = relay_changed, .hungry = relay_hungry};

    if (request->is_relayed) {
        request->relay = relay_start(request->worker, request->session,
                                     exchange_has_body(request->exchange),
                                     request->digest.algorithm != 0, &events, request);
    }
}

static void finish_relay(struct upload_request *request)
{
    if (request->relay != NULL) {
        relay_finish(request->relay, relay_done, request);
    } else {
        request->stored(request);
    }
}

/* Without Content-Length, only the end shows whether the body has the size announced by
 * Content-Range. */
static bool has_wrong_size(const struct upload_request *request)
{
    return request->announced > 0 && request->received != request->announced;
}

/* Send all of the upload to the disk and the relay from now on. The session's pieces stay in memory
 * until the end, so that the upload still has them if the body is cut short. */
static void upload_request_spill(struct upload_request *request)
{
    request->is_holding = false;
    start_relay(request);
    piece_queue_visit(&request->session->kept, pass_on, request);
    piece_queue_visit(&request->held, pass_on, request);
    piece_queue_clear(&request->held);
    /* From now on, back-pressure limits the queue. */
    CHECK(session_reserve(request->session, request->session->kept.size));
}

static void copy_piece(void *data, struct piece *piece)
{
    struct piece *copy = NULL;

    piece_fill(&copy, piece_view(piece));
    piece_queue_add(data, copy);
    piece_release(copy);
}

static void upload_request_undo(struct upload_request *request)
{
    struct session *session = request->session;

    if (request->relay != NULL) {
        relay_abort(request->relay);
        request->relay = NULL;
    }
    if (!request->is_holding) {
        /* Copy the pieces: requests to the targets end later, and pieces must stay on one thread,
         * but the next request of this upload may arrive on another. */
        struct piece_queue own;

        piece_queue_init(&own);
        piece_queue_visit(&session->kept, copy_piece, &own);
        piece_queue_clear(&session->kept);
        piece_queue_share(&session->kept, &own);
        piece_queue_clear(&own);
    }
    /* Return the rest of the reserved memory. */
    CHECK(session_reserve(session, session->kept.size));
    upload_rewind(session->upload, &request->worker->loop, rewind_cb, request);
}

/* The body has ended, and all of it is on the disk or in memory. */
static void upload_request_stored(struct upload_request *request)
{
    struct session *session = request->session;

    request->is_stored = true;
    if (request->cut != OK || has_wrong_size(request)) {
        upload_request_undo(request);
        return;
    }
    if (request->is_holding) {
        request->error = session_take_room(session, request->held.size, &request->why);
        if (request->error != OK) {
            session->state = SESSION_SPENT;
            upload_request_fail(request, request->error, &request->why);
            return;
        }
        piece_queue_share(&session->kept, &request->held);
        piece_queue_clear(&request->held);
    } else {
        session_drop_kept(session);
    }
    finish_relay(request);
}

static void upload_request_throttle(struct upload_request *request)
{
    bool is_full = request->pending.size >= UPLOAD_PENDING_MAX ||
                   (request->relay != NULL && relay_is_full(request->relay));

    if (is_full && !request->is_paused) {
        request->is_paused = true;
        exchange_pause_body(request->exchange);
    } else if (!is_full && request->is_paused) {
        request->is_paused = false;
        exchange_resume_body(request->exchange);
    }
}

static void caught_up_cb(struct control_read *read, enum error error)
{
    struct upload_request *request = read->data;

    (void)error; /* Without a quorum, the push fails later. */
    PRE(request->is_catching_up);
    request->is_catching_up = false;
    request->has_caught_up = true;
    request->again(request);
}

bool upload_request_fits(struct upload_request *request, uint64_t size, upload_request_cb again)
{
    const struct digest *digest = request->digest.algorithm != 0 ? &request->digest : NULL;
    struct catalog_txn txn;
    enum error error;

    catalog_read(request->worker->catalog, &txn);
    error = catalog_quota_room(&txn, exchange_parameter(request->exchange, "name"), digest, size,
                               agreed_time_ms(request->worker), &request->why);
    catalog_read_end(&txn);
    if (error != OK && !request->has_caught_up) {
        request->is_catching_up = true;
        request->again = again;
        request->read.data = request;
        control_read(request->worker, &request->read, caught_up_cb);
        return false;
    }
    request->has_caught_up = false; /* For the next check. */
    request->error = error;
    return error == OK;
}

/* Stop reading a body as soon as a quota has no room for it, or for the part received. */
static bool has_quota_room(struct upload_request *request, uint64_t more)
{
    uint64_t size = upload_size(request->session->upload) + more;
    int64_t length = exchange_content_length(request->exchange);

    /* If the length is known, check only once. */
    if (length > 0 && size < request->size + (uint64_t)length) {
        size = request->size + (uint64_t)length;
    }
    if (exchange_parameter(request->exchange, "name").size == 0 || /* An upload of another node. */
        size < request->quota_size + QUOTA_STEP) {
        return true;
    }
    if (!upload_request_fits(request, size, upload_request_next)) {
        return false;
    }
    request->quota_size = size;
    return true;
}

/* Even a body of unknown length must leave space for the log, the catalog and the quotas. */
static bool has_room(struct upload_request *request, uint64_t more)
{
    if (!has_quota_room(request, more)) {
        return false;
    }
    request->error = session_take_room(request->session, more, &request->why);
    return request->error == OK;
}

static void upload_request_next(struct upload_request *request)
{
    struct bytes next = piece_queue_first(&request->pending);

    if (request->is_over || request->is_stored || request->is_appending ||
        request->is_catching_up) {
        if (!request->is_over && !request->is_stored && !request->is_ended) {
            upload_request_throttle(request);
        }
        return;
    }
    if (request->error != OK) {
        request->session->state = SESSION_SPENT;
        upload_request_fail(request, request->error, &request->why);
        return;
    }
    if (next.size > 0 && request->cut == OK) {
        if (!has_room(request, next.size)) {
            upload_request_next(request); /* Answers, or waits for the second check. */
            return;
        }
        request->is_appending = true;
        upload_append(request->session->upload, &request->worker->loop, next, append_cb, request);
    } else if (request->is_ended) {
        upload_request_stored(request);
        return;
    }
    if (!request->is_ended) {
        upload_request_throttle(request);
    }
}

static void body_piece(struct exchange *exchange, struct bytes bytes)
{
    struct upload_request *request = exchange_data(exchange);

    if (request->is_over || request->error != OK) {
        return;
    }
    request->received += bytes.size;
    while (bytes.size > 0) {
        bytes = piece_fill(&request->filling, bytes);
        if (piece_is_full(request->filling)) {
            upload_request_seal(request);
        }
    }
    upload_request_next(request);
}

static void body_end(struct exchange *exchange, enum error error)
{
    struct upload_request *request = exchange_data(exchange);

    if (request->is_over) {
        return;
    }
    request->is_ended = true;
    request->cut = error;
    if (request->cut != OK && request->relay != NULL) {
        relay_abort(request->relay);
        request->relay = NULL;
    }
    if (request->cut == OK) {
        upload_request_seal(request);
    }
    upload_request_next(request);
}

/* A node that hangs or has lost power does not end the request with which it sends a copy. */
static bool body_is_given_up(struct exchange *exchange)
{
    const struct upload_request *request = exchange_data(exchange);

    return !request->is_over && request->session->is_wanted;
}

/* A small upload of a client only stays in memory on a node that should have its content. While
 * many copies are sent from memory, further ones are staged, which leaves out nodes that are too
 * slow. */
static bool may_hold(const struct upload_request *request)
{
    const struct session *session = request->session;

    return session->kept.size > 0 ||
           (upload_size(session->upload) == 0 &&
            exchange_content_length(request->exchange) <= (int64_t)UPLOAD_KEPT_MAX &&
            (!request->is_relayed || (session->is_own && !copies_are_many(request->worker))));
}

void upload_take_algorithm(struct session *session, struct exchange *exchange)
{
    struct bytes name;

    if (exchange_query(exchange, UPLOAD_ALGORITHM_QUERY, 0, &name) &&
        bytes_equal_string(name, digest_algorithm_name(DIGEST_SHA512))) {
        upload_expect(session->upload, DIGEST_SHA512);
    }
}

void upload_request_body(struct upload_request *request, bool is_relayed, upload_request_cb stored)
{
    static const struct exchange_sink sink = {
        .piece = body_piece, .end = body_end, .is_given_up = body_is_given_up};

    PRE(request->session->state == SESSION_OPEN);
    request->stored = stored;
    request->is_relayed = is_relayed;
    if (request->digest.algorithm != 0) {
        upload_expect(request->session->upload, request->digest.algorithm);
    }
    if (!exchange_has_body(request->exchange)) {
        request->is_ended = request->is_stored = true;
        start_relay(request); /* A target may still be behind. */
        finish_relay(request);
        return;
    }
    upload_checkpoint(request->session->upload);
    request->is_holding = may_hold(request);
    if (!request->is_holding) {
        upload_request_spill(request);
    }
    if (exchange_is_gone(request->exchange)) {
        body_end(request->exchange, ERROR_PEER);
        return;
    }
    exchange_stream_body(request->exchange, &sink);
}

bool upload_request_is_small(const struct upload_request *request)
{
    const struct exchange *exchange = request->exchange;

    return request->session->state == SESSION_OPEN && request->size == 0 &&
           exchange_has_body(exchange) && exchange_content_length(exchange) > 0 &&
           exchange_content_length(exchange) <= (int64_t)UPLOAD_KEPT_MAX;
}

static void add_to_content(void *data, struct piece *piece)
{
    buffer_append(data, piece_view(piece));
}

struct bytes upload_request_content(struct upload_request *request)
{
    const struct piece_queue *kept = &request->session->kept;
    struct bytes first = piece_queue_first(kept);

    if (first.size == kept->size) {
        return first;
    }
    if (request->content.size == 0) {
        piece_queue_visit(kept, add_to_content, &request->content);
        CHECK(buffer_status(&request->content) == OK);
    }
    return buffer_view(&request->content);
}
