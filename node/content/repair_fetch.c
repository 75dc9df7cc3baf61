/* Fetching one content:
 *
 *   local copy? --no--> ask a holder --complete---> commit --> OK
 *                         ^   |                       +-- wrong content: the next holder
 *                         |   +-- interrupted: the next holder, for the rest
 *
 * The local copy is checked first, since it may belong to a push whose entry does not list this
 * node yet. A full or broken disk ends the fetch at once. The fetch also ends if no holder sends
 * any more data; as long as transfers make progress, interruptions by slow machines and bad lines
 * do not end it. The request and one append may be in progress at the same time; fetch_next()
 * checks both. After the holders, a download from the bucket makes the local copy.
 *
 * A fetch that ends for want of a source leaves its upload in the owner's parts, from which the
 * next fetch of that content takes it. */

#include "node/content/repair_fetch.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/piece.h"
#include "node/content/cold.h"
#include "node/content/content.h"
#include "node/content/copy_time.h"
#include "node/content/fetch_call.h"
#include "node/content/repair_parts.h"
#include "node/content/transfer_rate.h"
#include "node/core/peers/peers.h"
#include "node/core/peers/request.h"
#include "node/core/worker.h"
#include "store/blobs/marks.h"
#include "store/blobs/upload.h"
#include "store/catalog/content/holders.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

constexpr unsigned FETCH_PENDING_MAX = 4 * PIECE_SIZE;

struct verify_work {
    uv_work_t work;
    struct repair_fetch *fetch;
    enum error status;
};

static void fetch_ask(struct repair_fetch *fetch);
static void fetch_verify(struct repair_fetch *fetch);

static void fetch_drop_pending(struct repair_fetch *fetch)
{
    piece_queue_clear(&fetch->pending);
    piece_release(fetch->filling);
    fetch->filling = NULL;
}

static void fetch_discard(struct repair_fetch *fetch)
{
    if (fetch->upload != NULL) {
        upload_discard(fetch->upload, &fetch->worker->loop);
        fetch->upload = NULL;
    }
    fetch->is_resumed = false;
}

static void fetch_over(struct repair_fetch *fetch, enum error error, uint64_t bytes)
{
    PRE(!fetch->is_asking && !fetch->is_appending);
    if (error != OK && !fetch->is_canceled && fetch->upload != NULL &&
        upload_size(fetch->upload) > 0) {
        repair_parts_keep(fetch->parts, &fetch->digest, fetch->upload);
        fetch->upload = NULL;
    }
    fetch_discard(fetch);
    fetch_drop_pending(fetch);
    fetch->cb(fetch, error, bytes);
}

static void fetch_commit_cb(struct upload *upload, void *data, enum error error,
                            const struct reason *why)
{
    struct repair_fetch *fetch = data;
    uint64_t bytes = upload_size(upload);

    if (error != ERROR_DIGEST) {
        if (error != OK) {
            fetch->write_failure = *why;
        }
        fetch_discard(fetch);
        fetch_over(fetch, error, bytes);
        return;
    }
    fetch->outcome = error;
    fetch->n_fruitless = 0; /* Otherwise the holder of a small blob would count twice. */
    /* Wrong bytes in an earlier part say nothing about the holders that were asked now. */
    if (!fetch->is_resumed) {
        fetch->n_wrong++;
    }
    fetch_discard(fetch);
    fetch_ask(fetch); /* The holder's copy is wrong: ask the next. */
}

static void fetch_next(struct repair_fetch *fetch);

static void fetch_append_cb(struct upload *, void *data, enum error error, const struct reason *why)
{
    struct repair_fetch *fetch = data;

    PRE(fetch->is_appending);
    fetch->is_appending = false;
    piece_queue_skip(&fetch->pending, piece_queue_first(&fetch->pending).size);
    if (error != OK) {
        fetch->write_failure = *why;
    } else if (!fetch->is_wanted(fetch)) {
        fetch->is_needless = true;
        error = ERROR_NOT_FOUND;
    }
    if (error != OK) {
        fetch->status = error;
        fetch_discard(fetch);
        if (fetch->is_asking) {
            peer_cancel(&fetch->request);
        }
    }
    fetch_next(fetch);
}

/* Must the transfer wait for the disk or the rate limit? */
static bool fetch_must_wait(const struct repair_fetch *fetch)
{
    return fetch->pending.size >= FETCH_PENDING_MAX ||
           transfer_limit_is_reached(fetch->limit, clock_monotonic_ms());
}

void repair_fetch_resume(struct repair_fetch *fetch)
{
    if (fetch->is_paused && fetch->is_asking && !fetch_must_wait(fetch)) {
        fetch->is_paused = false;
        peer_resume(&fetch->request);
    }
}

static void fetch_next(struct repair_fetch *fetch)
{
    if (fetch->is_appending) {
        return;
    }
    if (fetch->status == OK && fetch->pending.size > 0) {
        fetch->is_appending = true;
        upload_append(fetch->upload, &fetch->worker->loop, piece_queue_first(&fetch->pending),
                      fetch_append_cb, fetch);
        repair_fetch_resume(fetch);
        return;
    }
    if (fetch->is_asking) {
        return;
    }
    if (fetch->status != OK) {
        fetch_over(fetch, fetch->status, 0);
    } else if (fetch->outcome == OK || fetch->received == fetch->size) {
        upload_commit(fetch->upload, &fetch->worker->loop, &fetch->digest, fetch_commit_cb, fetch);
    } else {
        fetch_ask(fetch);
    }
}

/* Queue the piece being filled for the disk. */
static void fetch_seal(struct repair_fetch *fetch)
{
    if (fetch->filling != NULL) {
        piece_queue_add(&fetch->pending, fetch->filling);
        piece_release(fetch->filling);
        fetch->filling = NULL;
    }
}

static bool fetch_is_answered(const struct repair_fetch *fetch)
{
    return peer_status(&fetch->request) == (fetch->begun_at > 0 ? 206 : 200);
}

/* Returns the part of a piece that fits into the content's size. More would fill the disk before
 * the digest is checked: the transfer ends there, and the digest decides about the part
 * received. */
static struct bytes fetch_within_size(struct repair_fetch *fetch, struct bytes piece)
{
    uint64_t left = fetch->size - fetch->received;
    char text[DIGEST_TEXT_MAX];

    if (piece.size <= left) {
        return piece;
    }
    digest_format(&fetch->digest, text);
    LOG_ERROR("%s sends more than the %" PRIu64 " bytes of %s: its copy is wrong",
              peer_name_of(&fetch->request).text, fetch->size, text);
    peer_cancel(&fetch->request);
    return bytes_slice(piece, 0, (size_t)left);
}

static void fetch_piece(struct peer_request *request, struct bytes piece)
{
    struct repair_fetch *fetch = container_of(request, struct repair_fetch, request);

    if (!fetch_is_answered(fetch) || fetch->status != OK) {
        return;
    }
    piece = fetch_within_size(fetch, piece);
    fetch->received += piece.size;
    transfer_limit_take(fetch->limit, clock_monotonic_ms(), piece.size);
    while (piece.size > 0) {
        piece = piece_fill(&fetch->filling, piece);
        if (piece_is_full(fetch->filling)) {
            fetch_seal(fetch);
        }
    }
    if (!fetch->is_paused && fetch_must_wait(fetch)) {
        fetch->is_paused = true;
        peer_pause(request);
    }
    fetch_next(fetch);
}

static void fetch_done(struct peer_request *request, enum error error, const struct reason *why)
{
    struct repair_fetch *fetch = container_of(request, struct repair_fetch, request);

    PRE(fetch->is_asking);
    fetch->peer_failure = error != OK ? *why : (struct reason){""};
    fetch->is_asking = false;
    if (error == OK && fetch->can_wait && peer_status(request) == FETCH_LATER) {
        fetch->is_put_off = true;
        fetch->status = ERROR_BUSY;
    }
    fetch->can_wait = false; /* What has begun goes on. */
    fetch_seal(fetch);
    fetch->outcome = error == OK && !fetch_is_answered(fetch) ? ERROR_PEER : error;
    fetch->n_fruitless = fetch->received - fetch->begun_at >= PIECE_SIZE ? 0
                                                                         : fetch->n_fruitless + 1;
    fetch_next(fetch);
}

static void cold_cb(struct cold_fetch *cold, enum error error)
{
    struct repair_fetch *fetch = container_of(cold, struct repair_fetch, cold);

    if (error == OK) {
        fetch_discard(fetch);
        fetch->is_downloaded = true;
        fetch->received = fetch->size;
        transfer_limit_take(fetch->limit, clock_monotonic_ms(), fetch->size);
        fetch_verify(fetch);
    } else {
        fetch_over(fetch, error, 0);
    }
}

/* Others share the download, so it is not slowed down: later fetches wait for the limit instead. */
static void fetch_from_bucket(struct repair_fetch *fetch)
{
    fetch->has_object = false;
    fetch->cold = (struct cold_fetch){.digest = fetch->digest, .size = fetch->size, .cb = cold_cb};
    fetch->worker->content->cold->fetch(fetch->worker, &fetch->cold);
}

static void fetch_ask(struct repair_fetch *fetch)
{
    static const struct peer_events events = {.piece = fetch_piece, .done = fetch_done};
    bool has_asked_all = fetch->n_fruitless + fetch->n_wrong >= fetch->n;
    char target[40 + DIGEST_TEXT_MAX], text[DIGEST_TEXT_MAX];

    PRE(!fetch->is_asking && !fetch->is_appending);
    if (has_asked_all && fetch->has_object && !fetch->is_canceled) {
        fetch_from_bucket(fetch);
        return;
    }
    if (has_asked_all || fetch->is_canceled) {
        fetch_over(fetch, fetch->outcome != OK ? fetch->outcome : ERROR_UNAVAILABLE, 0);
        return;
    }
    digest_format(&fetch->digest, text);
    snprintf(target, sizeof target, "/internal/v1/blobs/%s", text);
    if (fetch->upload == NULL) {
        fetch->upload = upload_create(fetch->worker->content->blobs);
        upload_expect(fetch->upload, fetch->digest.algorithm);
        fetch->received = 0;
    }
    fetch->begun_at = fetch->received;
    fetch->is_paused = false;
    fetch->is_asking = true;
    peer_request_init(&fetch->request, fetch->holders[fetch->next], "GET", target, &events);
    fetch->next = (fetch->next + 1) % fetch->n;
    /* The holder may have to verify its copy first. */
    fetch->request.idle_ms = PEER_READ_MS(fetch->size);
    if (fetch->begun_at > 0) {
        snprintf(text, sizeof text, "bytes=%" PRIu64 "-", fetch->begun_at);
        peer_request_header(&fetch->request, "Range", bytes_of_string(text));
    }
    if (fetch->can_wait) {
        peer_request_header(&fetch->request, FETCH_CAN_WAIT_HEADER, BYTES_LITERAL("1"));
    }
    peer_request_start(fetch->worker->peers, &fetch->request);
}

static void verify_work(uv_work_t *work)
{
    struct verify_work *verify = container_of(work, struct verify_work, work);

    verify->status =
        blob_claim(verify->fetch->worker->content->blobs, &verify->fetch->digest, NULL);
}

static void verify_work_cb(uv_work_t *work, int result)
{
    struct verify_work *verify = container_of(work, struct verify_work, work);
    struct repair_fetch *fetch = verify->fetch;
    enum error error = verify->status;

    CHECK(result == 0);
    free(verify);
    if (error == OK) {
        fetch_over(fetch, OK, fetch->received);
    } else if (error == ERROR_NOT_FOUND && fetch->is_downloaded) {
        /* A download that was already complete for a client only now becomes a blob. */
        fetch->is_put_off = true;
        fetch_over(fetch, ERROR_BUSY, 0);
    } else {
        fetch_ask(fetch);
    }
}

static void fetch_verify(struct repair_fetch *fetch)
{
    struct verify_work *verify = memory_zero(sizeof *verify);

    verify->fetch = fetch;
    CHECK(uv_queue_work(&fetch->worker->loop, &verify->work, verify_work, verify_work_cb) == 0);
}

void repair_fetch_start(struct repair_fetch *fetch, struct worker *worker,
                        const struct digest *digest, const uint64_t *holders, size_t n,
                        repair_fetch_cb cb)
{
    PRE(n <= HOLDERS_MAX && fetch->limit != NULL && fetch->parts != NULL);
    *fetch = (struct repair_fetch){.limit = fetch->limit,
                                   .parts = fetch->parts,
                                   .size = fetch->size,
                                   .has_object = fetch->has_object,
                                   .can_wait = fetch->can_wait,
                                   .is_wanted = fetch->is_wanted,
                                   .digest = *digest,
                                   .worker = worker,
                                   .cb = cb};
    fetch->n = n;
    fetch->as_of_ms = copy_time_begin(worker);
    memcpy(fetch->holders, holders, n * sizeof holders[0]);
    piece_queue_init(&fetch->pending);
    fetch->upload = repair_parts_take(fetch->parts, digest);
    if (fetch->upload != NULL) {
        upload_distrust(fetch->upload); /* The file may have waited for days. */
        fetch->received = upload_size(fetch->upload);
        fetch->is_resumed = true;
    }
    fetch_verify(fetch);
}

void repair_fetch_cancel(struct repair_fetch *fetch)
{
    fetch->is_canceled = true;
    if (fetch->is_asking) {
        peer_cancel(&fetch->request);
    }
}
