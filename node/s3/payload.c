#include "node/s3/payload.h"

#include "base/assert.h"
#include "base/memory.h"
#include "base/pool.h"
#include "node/s3/md5.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

constexpr size_t CHUNK_SIZE = 256 * 1024;

struct chunk {
    uint8_t *data;
    uint64_t offset; /* In the body. */
    size_t size;
};

struct payload {
    uv_loop_t *loop;
    void (*ready_cb)(void *data); /* NULL: closed. */
    void *data;
    int fd; /* -1: all of it is in front. */
    uint64_t start, size;
    struct chunk front; /* Is being sent. */
    bool is_busy, has_md5;
    int error;
    /* The pool's while is_busy. */
    struct pool_work work;
    struct chunk back;
    uint8_t md5[S3_MD5_SIZE];
    int work_error;
};

static void payload_free(struct payload *payload)
{
    if (payload->fd >= 0) {
        close(payload->fd);
    }
    free(payload->front.data);
    free(payload->back.data);
    free(payload);
}

/* --- on the pool ------------------------------------------------------------------------------ */

static void fill_run(struct pool_work *work)
{
    struct payload *payload = container_of(work, struct payload, work);
    struct chunk *chunk = &payload->back;
    uint64_t left = payload->size - chunk->offset;
    ssize_t n;

    if (chunk->data == NULL) {
        chunk->data = memory_alloc(payload->size < CHUNK_SIZE ? (size_t)payload->size : CHUNK_SIZE);
    }
    do {
        n = pread(payload->fd, chunk->data, left < CHUNK_SIZE ? (size_t)left : CHUNK_SIZE,
                  (off_t)(payload->start + chunk->offset));
    } while (n < 0 && errno == EINTR);
    chunk->size = n > 0 ? (size_t)n : 0;
    payload->work_error = n > 0 ? 0 : n == 0 ? ENODATA : errno;
}

static void hash_run(struct pool_work *work)
{
    struct payload *payload = container_of(work, struct payload, work);
    struct md5 *md5 = md5_begin();

    md5_add(md5, bytes_of(payload->front.data, payload->front.size));
    for (uint64_t at = payload->front.size; at < payload->size && payload->work_error == 0;
         at += payload->back.size) {
        payload->back.offset = at;
        fill_run(work);
        md5_add(md5, bytes_of(payload->back.data, payload->back.size));
    }
    md5_end(md5, payload->md5);
}

/* --- on the loop ------------------------------------------------------------------------------ */

static void work_done(struct pool_work *work)
{
    struct payload *payload = container_of(work, struct payload, work);

    payload->is_busy = false;
    payload->has_md5 = true;
    payload->error = payload->work_error;
    if (payload->ready_cb == NULL) {
        payload_free(payload);
    } else {
        payload->ready_cb(payload->data);
    }
}

static void work_start(struct payload *payload, void (*run)(struct pool_work *work))
{
    payload->is_busy = true;
    pool_start(payload->loop, &payload->work, run, work_done);
}

struct payload *payload_open(uv_loop_t *loop, const struct s3_ask *ask,
                             void (*ready_cb)(void *data), void *data)
{
    struct payload *payload = memory_zero(sizeof *payload);

    payload->loop = loop;
    payload->ready_cb = ready_cb;
    payload->data = data;
    payload->fd = -1;
    if (ask->is_file) {
        payload->fd = fcntl(ask->fd, F_DUPFD_CLOEXEC, 0);
        payload->error = payload->fd < 0 ? errno : 0;
        payload->start = ask->offset;
        payload->size = ask->size;
    } else if (ask->body.size > 0) {
        payload->front.data = memory_copy(ask->body.data, ask->body.size);
        payload->size = payload->front.size = ask->body.size;
    }
    if (ask->md5 != NULL) {
        memcpy(payload->md5, ask->md5, sizeof payload->md5);
        payload->has_md5 = true;
    } else if (payload->error == 0) {
        work_start(payload, hash_run);
    }
    return payload;
}

void payload_close(struct payload *payload)
{
    if (payload != NULL && payload->is_busy) {
        payload->ready_cb = NULL;
    } else if (payload != NULL) {
        payload_free(payload);
    }
}

enum error payload_status(const struct payload *payload, struct reason *why)
{
    if (payload->error != 0) {
        (void)fail_errno(why, payload->error, "read the file to send");
        return ERROR_IO;
    }
    return payload->has_md5 ? OK : ERROR_BUSY;
}

uint64_t payload_size(const struct payload *payload)
{
    return payload->size;
}

const uint8_t *payload_md5(const struct payload *payload)
{
    return payload->md5;
}

static bool has(const struct chunk *chunk, uint64_t offset)
{
    return offset >= chunk->offset && offset - chunk->offset < chunk->size;
}

size_t payload_read(struct payload *payload, uint64_t offset, uint8_t *out, size_t size)
{
    struct chunk *front = &payload->front;
    uint64_t next = offset;
    size_t n = 0;

    if (!payload->is_busy && !has(front, offset) && has(&payload->back, offset)) {
        struct chunk sent = *front;

        *front = payload->back;
        payload->back = sent;
    }
    if (has(front, offset)) {
        next = front->offset + front->size;
        n = next - offset < size ? (size_t)(next - offset) : size;
        memcpy(out, front->data + (offset - front->offset), n);
    }
    if (!payload->is_busy && payload->error == 0 && next < payload->size &&
        !has(&payload->back, next)) {
        payload->back.offset = next;
        work_start(payload, fill_run);
    }
    return n;
}
