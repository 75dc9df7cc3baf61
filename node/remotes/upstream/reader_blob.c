/* A blob has two buffers. The loop fills one, and pauses the request when it is full; the caller
 * empties the other, and then swaps them. */

#include "node/remotes/upstream/reader_blob.h"

#include "base/assert.h"
#include "base/memory.h"
#include "node/remotes/upstream/login.h"
#include "node/remotes/upstream/reader_call.h"
#include "node/remotes/upstream/transfer.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/* The request pauses when a blob's buffer holds this much. */
constexpr size_t FULL_BYTES = 384 * 1024;
constexpr size_t WORTH_BYTES = 128 * 1024; /* Fewer wake the caller only after SLOW_NS. */
constexpr uint64_t SLOW_NS = 200 * 1000 * 1000;

struct reader_blob {
    struct reader_call call;
    struct task resume, close;
    uint64_t position, size; /* position: of the caller's next byte. */
    struct buffer reading;   /* The caller's, who has read `taken` bytes of it. */
    size_t taken;
    /* Guarded by call.lock. */
    struct buffer filling;
    bool is_paused, is_resuming;
};

/* --- on the loop ------------------------------------------------------------------------------ */

static struct reader_blob *blob_of(const struct upstream_request *request)
{
    return container_of((struct reader_call *)request->data, struct reader_blob, call);
}

static void header_cb(struct upstream_request *request)
{
    struct reader_blob *blob = blob_of(request);
    int64_t size = request->answer.size;
    struct reason why;

    if (size >= 0 && (uint64_t)size != blob->size) {
        upstream_cancel(request);
        reason_set(&why, "the content has %" PRId64 " bytes, but the manifest says %" PRIu64, size,
                   blob->size);
        reader_call_end(&blob->call, ERROR_CORRUPT, &why);
    }
}

static void piece_cb(struct upstream_request *request, struct bytes piece)
{
    struct reader_blob *blob = blob_of(request);

    uv_mutex_lock(&blob->call.lock);
    buffer_append(&blob->filling, piece);
    CHECK(buffer_status(&blob->filling) == OK);
    if (blob->filling.size >= FULL_BYTES) {
        blob->is_paused = true;
        upstream_pause(request);
    }
    if (blob->filling.size >= WORTH_BYTES) {
        uv_cond_signal(&blob->call.changed);
    }
    uv_mutex_unlock(&blob->call.lock);
}

static void blob_done_cb(struct upstream_request *request, enum error error,
                         const struct reason *why)
{
    reader_call_end(request->data, error, why);
}

static void blob_cb(struct task *task)
{
    static const struct upstream_events events = {
        .header = header_cb, .piece = piece_cb, .done = blob_done_cb};
    struct reader_call *call = container_of(task, struct reader_call, task);
    const struct reader_blob_ask *wanted = call->ask;
    const struct upstream_ask ask = {.kind = UPSTREAM_BLOB,
                                     .repository = wanted->path != NULL ? LOGIN_API
                                                                        : wanted->repository,
                                     .reference = wanted->digest,
                                     .offset = wanted->offset};
    struct upstream_transfer *transfer =
        upstream_begin(call->reader->registry, &call->request, &ask, &events);

    if (wanted->path != NULL) {
        transfer->is_hasty = true;
        transfer_aim(transfer, wanted->path);
    }
}

static void resume_cb(struct task *task)
{
    struct reader_blob *blob = container_of(task, struct reader_blob, resume);

    uv_mutex_lock(&blob->call.lock);
    blob->is_paused = blob->is_resuming = false;
    uv_mutex_unlock(&blob->call.lock);
    upstream_resume(&blob->call.request);
}

/* The last task of a blob, so that the loop frees it. */
static void close_cb(struct task *task)
{
    struct reader_blob *blob = container_of(task, struct reader_blob, close);

    upstream_cancel(&blob->call.request);
    reader_call_release(&blob->call);
    buffer_release(&blob->reading);
    buffer_release(&blob->filling);
    free(blob);
}

/* --- for the caller --------------------------------------------------------------------------- */

/* Wait for more bytes, and take them. */
static enum error refill(struct reader_blob *blob, struct reason *why)
{
    struct reader_call *call = &blob->call;
    struct buffer empty = blob->reading;
    enum error error;
    bool resumes;

    buffer_clear(&empty);
    uv_mutex_lock(&call->lock);
    while (blob->filling.size == 0 && !call->is_done) {
        (void)uv_cond_timedwait(&call->changed, &call->lock, SLOW_NS);
    }
    blob->reading = blob->filling;
    blob->filling = empty;
    resumes = blob->is_paused && !blob->is_resuming;
    blob->is_resuming = blob->is_paused;
    error = call->error;
    uv_mutex_unlock(&call->lock);
    blob->taken = 0;
    if (resumes) {
        mailbox_post(&call->reader->mailbox, &blob->resume);
    }
    if (blob->reading.size > 0 || (error == OK && blob->position == blob->size)) {
        return OK;
    }
    return error != OK ? reader_call_result(call, why)
                       : fail(why, ERROR_CORRUPT,
                              "the content has %" PRIu64 " bytes, but the manifest says %" PRIu64,
                              blob->position, blob->size);
}

enum error reader_blob_open(struct reader *reader, const struct reader_blob_ask *ask,
                            struct reader_blob **out, struct reason *why)
{
    enum error error = ask->path == NULL ? reader_call_check(ask->repository, why) : OK;
    struct reader_blob *blob;

    if (error != OK) {
        return error;
    }
    if (ask->offset > 0 && ask->offset >= ask->size) {
        return fail(why, ERROR_RANGE, "the content has only %" PRIu64 " bytes", ask->size);
    }
    blob = memory_zero(sizeof *blob);
    blob->call.ask = ask;
    blob->resume.run = resume_cb;
    blob->close.run = close_cb;
    blob->position = ask->offset;
    blob->size = ask->size;
    buffer_init(&blob->reading, 2 * FULL_BYTES);
    buffer_init(&blob->filling, 2 * FULL_BYTES);
    reader_call_post(&blob->call, reader, blob_cb);
    error = refill(blob, why);
    if (error != OK) {
        reader_blob_close(blob);
        return error;
    }
    *out = blob;
    return OK;
}

enum error reader_blob_read(struct reader_blob *blob, void *data, size_t size, size_t *n,
                            struct reason *why)
{
    uint64_t left = blob->size - blob->position;
    enum error error = left > 0 && blob->taken == blob->reading.size ? refill(blob, why) : OK;
    struct bytes piece =
        bytes_slice(buffer_view(&blob->reading), blob->taken, left < size ? (size_t)left : size);

    if (piece.size > 0) {
        memcpy(data, piece.data, piece.size);
    }
    blob->taken += piece.size;
    blob->position += piece.size;
    *n = piece.size;
    return error;
}

void reader_blob_close(struct reader_blob *blob)
{
    mailbox_post(&blob->call.reader->mailbox, &blob->close);
}
