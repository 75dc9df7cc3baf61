#include "node/content/holder_read.h"

#include "base/assert.h"
#include "base/clock.h"
#include "base/log.h"
#include "node/core/peers/content_range.h"
#include "node/core/peers/request.h"

#include <inttypes.h>
#include <stdio.h>

constexpr int REFUSAL_READ = 64 * 1024; /* Limit for reading the body of a refusal. */

static void ask_next(struct holder_read *read);

/* Start a round through the other holders. Those that are down or have a bad disk come after the
 * others, and the one that has just failed (or 0) comes last. */
static void begin_round(struct holder_read *read, uint64_t failed)
{
    struct blob_record *record = &read->record;
    bool is_avoided[HOLDERS_MAX];

    peers_near_first(read->peers, record->holders, record->n_holders);
    /* The answer may change at any moment, so ask only once for each holder. */
    for (size_t i = 0; i < record->n_holders; i++) {
        is_avoided[i] = peers_avoids(read->peers, record->holders[i]);
    }
    read->n = read->next = 0;
    for (int rank = 0; rank <= 2; rank++) {
        for (size_t i = 0; i < record->n_holders; i++) {
            uint64_t id = record->holders[i];

            if (id != peers_self(read->peers) && (id == failed ? 2 : is_avoided[i]) == rank) {
                read->order[read->n++] = id;
            }
        }
    }
}

static bool is_partial(const struct holder_read *read)
{
    return read->range.is_partial || read->asked_at > 0;
}

/* Does the holder answer with exactly the bytes that are missing? */
static bool is_as_asked(const struct holder_read *read)
{
    const struct peer_request *request = &read->request;
    struct content_range range;

    if (peer_status(request) != (is_partial(read) ? 206 : 200) ||
        peer_content_length(request) != (int64_t)(read->range.length - read->asked_at)) {
        return false;
    }
    return read->asked_at == 0 ||
           (content_range_read(peer_answer_header(request, "Content-Range"), &range) &&
            range.first == read->range.first + read->asked_at);
}

static void header_cb(struct peer_request *request)
{
    struct holder_read *read = container_of(request, struct holder_read, request);

    read->is_refused = !is_as_asked(read);
    if (read->is_refused) {
        reason_set(&read->why, "it responded with status %u", peer_status(request));
        /* Canceling closes the connection, and the next request would need a new one. */
        if (peer_content_length(request) < 0 || peer_content_length(request) > REFUSAL_READ) {
            peer_cancel(request);
        }
    }
}

static void check_pace(struct holder_read *read, size_t size)
{
    uint64_t now = clock_monotonic_ms();

    if (read->is_paused || read->ranges.size > 0 || read->verdict != PACE_GO_ON) {
        return;
    }
    pace_count(&read->pace, now, size);
    read->verdict = pace_judge(&read->pace, now, read->range.length - read->received,
                               read->n > 1 ? PACE_OTHER_SOURCE : PACE_SAME_SOURCE);
    if (read->verdict != PACE_GO_ON) {
        peer_cancel(&read->request);
    }
}

static void piece_cb(struct peer_request *request, struct bytes piece)
{
    struct holder_read *read = container_of(request, struct holder_read, request);

    read->is_refused |= piece.size > read->range.length - read->received;
    if (!read->is_refused) {
        read->received += piece.size;
        check_pace(read, piece.size);
        read->piece(read, piece);
    }
}

/* Only progress starts a new round, so the attempts come to an end. Several ranges cannot be
 * continued, because each holder chooses its own boundary between the parts. */
static void done_cb(struct peer_request *request, enum error error, const struct reason *why)
{
    struct holder_read *read = container_of(request, struct holder_read, request);

    if (read->received == read->range.length) {
        read->done(read, OK, why);
        return;
    }
    read->why = read->is_refused ? read->why : *why;
    if (read->verdict != PACE_GO_ON) {
        reason_set(&read->why, PACE_TEXT, peer_name_of(request).text, read->pace.rate);
    }
    if (read->is_canceled || peers_is_closing(read->peers) || read->verdict == PACE_GIVE_UP ||
        (error == ERROR_CANCELED && !read->is_refused && read->verdict == PACE_GO_ON) ||
        (read->received > 0 && read->ranges.size > 0)) {
        read->next = read->n;
    } else if (read->received > read->asked_at) {
        LOG_WARN("reading a blob from %s failed after %" PRIu64 " of %" PRIu64
                 " bytes: requesting the rest from the nodes that have it (%s)",
                 peer_name_of(request).text, read->received, read->range.length, read->why.text);
        begin_round(read, read->order[read->next - 1]);
    }
    ask_next(read);
}

static void ask_next(struct holder_read *read)
{
    static const struct peer_events events = {
        .header = header_cb, .piece = piece_cb, .done = done_cb};
    char target[40 + DIGEST_TEXT_MAX], text[DIGEST_TEXT_MAX];

    if (read->next == read->n) {
        struct reason why = {
            "this blob is lost, because no node has a good copy: push it again to repair it"};

        if (read->record.n_holders > 0) {
            reason_set(&why,
                       "no node that has a good copy of this blob can be reached now (%.300s)",
                       read->why.text);
        }
        read->done(read, read->record.n_holders > 0 ? ERROR_UNAVAILABLE : ERROR_CORRUPT, &why);
        return;
    }
    digest_format(&read->digest, text);
    snprintf(target, sizeof target, "/internal/v1/blobs/%s", text);
    read->asked_at = read->received;
    read->is_refused = false;
    read->verdict = PACE_GO_ON;
    pace_reconnect(&read->pace);
    peer_request_init(&read->request, read->order[read->next++], "GET", target, &events);
    if (is_partial(read)) {
        snprintf(text, sizeof text, "bytes=%" PRIu64 "-%" PRIu64,
                 read->range.first + read->asked_at, read->range.first + read->range.length - 1);
        peer_request_header(&read->request, "Range",
                            read->ranges.size > 0 ? read->ranges : bytes_of_string(text));
    }
    if (read->is_paused) {
        peer_pause(&read->request);
    }
    peer_request_start(read->peers, &read->request);
}

void holder_read_start(struct holder_read *read)
{
    if (read->next == 0) {
        begin_round(read, 0);
    }
    read->received = 0;
    ask_next(read);
}

void holder_read_pause(struct holder_read *read, bool is_paused)
{
    read->is_paused = is_paused;
    pace_interrupt(&read->pace, clock_monotonic_ms());
    (is_paused ? peer_pause : peer_resume)(&read->request);
}

void holder_read_cancel(struct holder_read *read)
{
    read->is_canceled = true;
    peer_cancel(&read->request);
}
