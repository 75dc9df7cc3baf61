/* A blob that is not on this node, streamed from a holder within the client's request. Holders are
 * asked in turn until one begins to answer. If that answer breaks off, the holders are asked for
 * the rest as a range; the client's connection is cut only if none of them gives more. Small
 * content is read and checked completely first. For larger content, if all of it was requested, the
 * last piece is sent only if the digest of the whole is right, no matter how many holders sent it,
 * so that a client never gets a complete wrong body.
 *
 * The fetch owns itself and the answer, and frees both when its last request has ended. */

#include "node/content/blob_fetch.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/log.h"
#include "base/memory.h"
#include "node/content/blob_answer.h"
#include "node/content/blob_parts.h"
#include "node/core/peers/content_range.h"
#include "node/core/peers/peers.h"
#include "node/core/peers/request.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/response.h"
#include "store/catalog/content/holders.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define FETCH_QUEUE_FULL (512u * 1024)
#define REFUSAL_READ     (64 * 1024) /* Limit for reading the body of a refusal. */

struct blob_fetch {
    struct blob_answer *answer;
    struct peer_request request;
    uint64_t order[HOLDERS_MAX];
    size_t n, next;
    bool is_small, has_begun, is_wrong, is_refused, waits_for_room, has_hasher;
    struct buffer content; /* Small content. */
    struct hasher hasher;
    uint64_t received, expected;
    uint64_t asked_at; /* The value of received when the current request began. */
    struct reason why;
};

static void fetch_next(struct blob_fetch *fetch);

/* Start a round through the other holders. Those that are down or have a bad disk come after the
 * others, and the one that has just failed (or 0) comes last. */
static void fetch_order(struct blob_fetch *fetch, uint64_t failed)
{
    const struct blob_record *record = &fetch->answer->record;
    const struct peers *peers = fetch->answer->worker->peers;
    bool is_avoided[HOLDERS_MAX];

    /* The verdict may change at any moment, so ask only once for each holder. */
    for (size_t i = 0; i < record->n_holders; i++) {
        is_avoided[i] = peers_avoids(peers, record->holders[i]);
    }
    fetch->n = fetch->next = 0;
    for (int rank = 0; rank <= 2; rank++) {
        for (size_t i = 0; i < record->n_holders; i++) {
            uint64_t id = record->holders[i];

            if (id != peers_self(peers) && (id == failed ? 2 : is_avoided[i]) == rank) {
                fetch->order[fetch->n++] = id;
            }
        }
    }
}

static void fetch_free(struct blob_fetch *fetch)
{
    if (fetch->has_hasher) {
        hasher_release(&fetch->hasher);
    }
    buffer_release(&fetch->content);
    free(fetch);
}

/* --- pieces ---------------------------------------------------------------------------------- */

static void fetch_drained(struct exchange *exchange)
{
    struct blob_answer *answer = exchange_data(exchange);
    struct blob_fetch *fetch = answer != NULL ? answer->work : NULL;

    if (fetch != NULL && fetch->waits_for_room) {
        fetch->waits_for_room = false;
        peer_resume(&fetch->request);
    }
}

static bool fetch_is_right(struct blob_fetch *fetch)
{
    struct digest actual;

    if (!fetch->has_hasher) {
        return true;
    }
    hasher_peek(&fetch->hasher, &actual);
    return digest_equal(&actual, &fetch->answer->digest);
}

static void fetch_forward(struct blob_fetch *fetch, struct bytes piece)
{
    struct exchange *exchange = fetch->answer->exchange;

    if (fetch->has_hasher) {
        hasher_update(&fetch->hasher, piece);
    }
    if (fetch->received == fetch->expected && !fetch_is_right(fetch)) {
        fetch->is_wrong = true;
        return;
    }
    exchange_write(exchange, piece);
    if (exchange_is_gone(exchange)) {
        peer_cancel(&fetch->request);
    } else if (exchange_queued(exchange) > FETCH_QUEUE_FULL && !fetch->waits_for_room) {
        fetch->waits_for_room = true;
        peer_pause(&fetch->request);
        exchange_on_drained(exchange, fetch_drained);
    }
}

/* Does the current request have a Range? Small content is always fetched whole. */
static bool is_partial(const struct blob_fetch *fetch)
{
    return !fetch->is_small &&
           (fetch->answer->range.is_partial || fetch->answer->parts != NULL || fetch->asked_at > 0);
}

/* Does the holder answer with exactly the bytes that are missing? */
static bool is_as_asked(const struct blob_fetch *fetch)
{
    const struct peer_request *request = &fetch->request;
    struct content_range range;

    if (peer_status(request) != (is_partial(fetch) ? 206 : 200) ||
        peer_content_length(request) != (int64_t)(fetch->expected - fetch->asked_at)) {
        return false;
    }
    return fetch->asked_at == 0 ||
           (content_range_read(peer_answer_header(request, "Content-Range"), &range) &&
            range.first == fetch->answer->range.first + fetch->asked_at);
}

static void fetch_header(struct peer_request *request)
{
    struct blob_fetch *fetch = container_of(request, struct blob_fetch, request);

    if (!is_as_asked(fetch) || exchange_is_gone(fetch->answer->exchange)) {
        fail(&fetch->why, ERROR_PEER, "it responded with status %u", peer_status(request));
        fetch->is_refused = true;
        /* Canceling closes the connection, and the next request would need a new one. */
        if (peer_content_length(request) < 0 || peer_content_length(request) > REFUSAL_READ) {
            peer_cancel(request);
        }
        return;
    }
    if (!fetch->is_small && !fetch->has_begun) {
        fetch->has_begun = true;
        blob_answer_begin(fetch->answer, peer_answer_header(request, "Content-Type"));
    }
}

static void fetch_piece(struct peer_request *request, struct bytes piece)
{
    struct blob_fetch *fetch = container_of(request, struct blob_fetch, request);

    if (fetch->is_refused) {
        return;
    }
    fetch->received += piece.size;
    if (fetch->received > fetch->expected || fetch->is_wrong) {
        fetch->is_wrong = true;
    } else if (fetch->is_small) {
        buffer_append(&fetch->content, piece);
    } else {
        fetch_forward(fetch, piece);
    }
}

/* --- the end --------------------------------------------------------------------------------- */

static bool small_is_right(struct blob_fetch *fetch)
{
    struct digest actual;

    digest_of(fetch->answer->digest.algorithm, buffer_view(&fetch->content), &actual);
    return digest_equal(&actual, &fetch->answer->digest);
}

/* The client has already received data: finish, or cut the connection. */
static void fetch_finish(struct blob_fetch *fetch, bool is_whole)
{
    struct exchange *exchange = fetch->answer->exchange;

    if (is_whole) {
        exchange_end(exchange);
    } else {
        LOG_WARN("reading a blob from another node failed after %" PRIu64 " of %" PRIu64
                 " bytes, so the client was disconnected",
                 fetch->received, fetch->expected);
        exchange_abort(exchange);
    }
    exchange_set_data(exchange, NULL, NULL);
    blob_answer_over(fetch->answer);
    fetch_free(fetch);
}

/* After the answer has begun: can a holder send the rest? With several ranges none can, because
 * each holder chooses its own boundary between the parts. Only progress starts a new round, so the
 * attempts come to an end. */
static bool fetch_prepare_rest(struct blob_fetch *fetch, enum error error)
{
    bool is_stopped = error == ERROR_CANCELED && !fetch->is_refused;

    if (is_stopped || fetch->is_wrong || fetch->received >= fetch->expected ||
        fetch->answer->parts != NULL || exchange_is_gone(fetch->answer->exchange)) {
        return false;
    }
    if (fetch->received > fetch->asked_at) {
        uint64_t failed = fetch->order[fetch->next - 1];

        LOG_WARN("reading a blob from %s failed after %" PRIu64 " of %" PRIu64
                 " bytes: requesting the rest from the nodes that have it",
                 peers_name(fetch->answer->worker->peers, failed).text, fetch->received,
                 fetch->expected);
        fetch_order(fetch, failed);
    }
    return fetch->next < fetch->n;
}

static void fetch_done(struct peer_request *request, enum error error, const struct reason *why)
{
    struct blob_fetch *fetch = container_of(request, struct blob_fetch, request);
    bool is_whole = error == OK && fetch->received == fetch->expected && !fetch->is_wrong &&
                    !fetch->is_refused;

    if (fetch->has_begun && !fetch_prepare_rest(fetch, error)) {
        fetch_finish(fetch, is_whole);
        return;
    }
    if (fetch->is_small && is_whole && small_is_right(fetch)) {
        exchange_set_data(fetch->answer->exchange, NULL, NULL);
        blob_answer_content(fetch->answer, buffer_view(&fetch->content));
        fetch_free(fetch);
        return;
    }
    if (error != OK && error != ERROR_CANCELED) {
        fetch->why = *why;
    }
    fetch_next(fetch);
}

static void fetch_next(struct blob_fetch *fetch)
{
    static const struct peer_events events = {
        .header = fetch_header, .piece = fetch_piece, .done = fetch_done};
    struct blob_answer *answer = fetch->answer;
    char target[40 + DIGEST_TEXT_MAX], text[DIGEST_TEXT_MAX];

    if (fetch->next == fetch->n || exchange_is_gone(answer->exchange)) {
        enum error error = ERROR_UNAVAILABLE;
        struct reason why;

        CHECK(!fetch->has_begun); /* See fetch_prepare_rest(). */
        if (answer->record.n_holders == 0) {
            error = fail(
                &why, ERROR_CORRUPT,
                "this blob is lost, because no node has a good copy: push it again to repair it");
        } else {
            fail(&why, error,
                 "no node that has a good copy of this blob can be reached now (%.300s)",
                 fetch->why.text);
        }
        exchange_set_data(answer->exchange, NULL, NULL);
        fetch_free(fetch);
        blob_answer_fail(answer, error, &why);
        return;
    }
    digest_format(&answer->digest, text);
    snprintf(target, sizeof target, "/internal/v1/blobs/%s", text);
    fetch->asked_at = fetch->received = fetch->has_begun ? fetch->received : 0;
    fetch->is_refused = false;
    buffer_clear(&fetch->content);
    peer_request_init(&fetch->request, fetch->order[fetch->next++], "GET", target, &events);
    if (is_partial(fetch) && answer->parts != NULL) { /* The holder parses it like this node. */
        peer_request_header(&fetch->request, "Range", exchange_header(answer->exchange, "Range"));
    } else if (is_partial(fetch)) {
        snprintf(text, sizeof text, "bytes=%" PRIu64 "-%" PRIu64,
                 answer->range.first + fetch->asked_at,
                 answer->range.first + answer->range.length - 1);
        peer_request_header(&fetch->request, "Range", bytes_of_string(text));
    }
    if (fetch->waits_for_room) {
        peer_pause(&fetch->request);
    }
    peer_request_start(answer->worker->peers, &fetch->request);
}

void blob_fetch_start(struct blob_answer *answer)
{
    const struct blob_record *record = &answer->record;
    struct blob_fetch *fetch;

    PRE(answer->work == NULL && !answer->local_only);
    if (!exchange_make_room(answer->exchange, record->size < BLOB_CHECKED_MAX ? (size_t)record->size
                                                                              : BLOB_CHECKED_MAX)) {
        blob_answer_over(answer);
        return;
    }
    fetch = memory_zero(sizeof *fetch);
    fetch->answer = answer;
    fetch->is_small = record->size <= BLOB_CHECKED_MAX;
    fetch->expected = fetch->is_small         ? record->size
                      : answer->parts != NULL ? blob_parts_length(answer->parts)
                                              : answer->range.length;
    buffer_init(&fetch->content, BLOB_CHECKED_MAX);
    if (!fetch->is_small && !is_partial(fetch)) {
        fetch->has_hasher = true;
        hasher_init(&fetch->hasher, answer->digest.algorithm);
    }
    peers_near_first(answer->worker->peers, answer->record.holders, answer->record.n_holders);
    fetch_order(fetch, 0);
    answer->work = fetch;
    exchange_set_data(answer->exchange, answer, NULL);
    fetch_next(fetch);
}
