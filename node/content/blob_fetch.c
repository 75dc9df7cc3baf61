/* Small content is read and checked completely first. For larger content, if all of it was
 * requested, the last piece is sent only if the digest of the whole is right, so that a client
 * never gets a complete wrong body. The fetch frees itself and the answer when the read ends. */

#include "node/content/blob_fetch.h"

#include "base/assert.h"
#include "base/log.h"
#include "base/memory.h"
#include "node/content/blob_answer.h"
#include "node/content/blob_parts.h"
#include "node/content/holder_read.h"
#include "node/core/peers/request.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/response.h"

#include <inttypes.h>
#include <stdlib.h>

/* The bytes that may wait for a slow client. The socket's own buffer keeps its link busy, and a
 * rollout has hundreds of such clients. */
constexpr unsigned FETCH_QUEUE_FULL = 128 * 1024;

struct blob_fetch {
    struct blob_answer *answer;
    struct holder_read read;
    bool is_small, has_begun, waits_for_room;
    size_t n_wrong;
    struct buffer content; /* Small content. */
    struct hasher hasher;
};

static void fetch_drained(struct exchange *exchange)
{
    struct blob_fetch *fetch = exchange_data(exchange);

    if (fetch != NULL) {
        fetch->waits_for_room = false;
        holder_read_pause(&fetch->read, false);
    }
}

/* Only the holder can check a range. */
static bool fetch_is_right(const struct blob_fetch *fetch)
{
    struct digest actual;

    hasher_peek(&fetch->hasher, &actual);
    return fetch->read.range.is_partial || digest_equal(&actual, &fetch->read.digest);
}

static void fetch_piece(struct holder_read *read, struct bytes piece)
{
    struct blob_fetch *fetch = container_of(read, struct blob_fetch, read);
    struct exchange *exchange = fetch->answer->exchange;

    if (!read->range.is_partial) {
        hasher_update(&fetch->hasher, piece);
    }
    if (fetch->is_small) {
        buffer_append(&fetch->content, piece);
    } else if (exchange_is_gone(exchange)) {
        holder_read_cancel(read);
    } else if (read->received < read->range.length || fetch_is_right(fetch)) {
        if (!fetch->has_begun) {
            fetch->has_begun = true;
            blob_answer_begin(fetch->answer, peer_answer_header(&read->request, "Content-Type"));
        }
        exchange_write(exchange, piece);
        if (!exchange_is_gone(exchange) && exchange_queued(exchange) > FETCH_QUEUE_FULL &&
            !fetch->waits_for_room) {
            fetch->waits_for_room = true;
            holder_read_pause(read, true);
            exchange_on_drained(exchange, fetch_drained);
        }
    }
}

static void fetch_done(struct holder_read *read, enum error error, const struct reason *why)
{
    struct blob_fetch *fetch = container_of(read, struct blob_fetch, read);
    bool is_whole = error == OK && fetch_is_right(fetch);
    struct blob_answer *answer = fetch->answer;

    if (error == OK && !is_whole && !fetch->has_begun && ++fetch->n_wrong < HOLDERS_MAX) {
        hasher_init(&fetch->hasher, read->digest.algorithm);
        buffer_clear(&fetch->content);
        holder_read_start(read);
        return;
    }
    exchange_set_data(answer->exchange, NULL, NULL);
    if (is_whole && fetch->is_small) {
        blob_answer_content(answer, buffer_view(&fetch->content));
    } else if (is_whole) {
        exchange_end(answer->exchange);
        blob_answer_over(answer);
    } else if (fetch->has_begun) {
        LOG_WARN("reading a blob from another node failed after %" PRIu64 " of %" PRIu64
                 " bytes, so the client was disconnected",
                 read->received, read->range.length);
        exchange_abort(answer->exchange);
        blob_answer_over(answer);
    } else {
        blob_answer_fail(answer, error != OK ? error : ERROR_UNAVAILABLE, why);
    }
    buffer_release(&fetch->content);
    free(fetch);
}

void blob_fetch_start(struct blob_answer *answer)
{
    uint64_t size = answer->record.size;
    struct blob_fetch *fetch;

    PRE(!answer->local_only);
    if (!exchange_make_room(answer->exchange,
                            size <= BLOB_CHECKED_MAX ? (size_t)size : FETCH_QUEUE_FULL)) {
        blob_answer_over(answer);
        return;
    }
    fetch = memory_zero(sizeof *fetch);
    fetch->answer = answer;
    fetch->is_small = size <= BLOB_CHECKED_MAX;
    fetch->read = (struct holder_read){.peers = answer->worker->peers,
                                       .digest = answer->digest,
                                       .record = answer->record,
                                       .range = answer->range,
                                       .piece = fetch_piece,
                                       .done = fetch_done};
    if (fetch->is_small) {
        fetch->read.range = (struct blob_range){.length = size};
    } else if (answer->parts != NULL) { /* The holder parses the header like this node. */
        fetch->read.range = (struct blob_range){0, blob_parts_length(answer->parts), true};
        fetch->read.ranges = exchange_header(answer->exchange, "Range");
    }
    buffer_init(&fetch->content, BLOB_CHECKED_MAX);
    hasher_init(&fetch->hasher, answer->digest.algorithm);
    exchange_set_data(answer->exchange, fetch, NULL);
    holder_read_start(&fetch->read);
}
