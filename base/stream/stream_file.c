/* Bytes of a file into a stream.
 *
 * Plain: sendfile, which copies nothing and holds no memory for a client that reads slowly, except
 * one small queued piece whose drained event says when to continue. TLS: read and encrypt in pieces
 * of a few records, larger ones while the kernel takes all of them, since each piece wakes the
 * other side. An unreadable file is reported to the caller; a connection that cannot be written to
 * ends in stream_fail(). */

#include "base/stream/stream_file.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/stream/stream.h"
#include "base/stream/stream_write.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/sendfile.h>
#include <unistd.h>

constexpr unsigned PLAIN_PIECE = 8 * 1024;
constexpr unsigned TLS_PIECE = 32 * 1024;
constexpr unsigned TLS_PIECE_MAX = 64 * 1024;

static enum error read_piece(int fd, uint64_t offset, uint8_t *data, size_t size, size_t *got,
                             struct reason *why)
{
    ssize_t n;

    do {
        n = pread(fd, data, size, (off_t)offset);
    } while (n < 0 && errno == EINTR);
    if (n < 0) {
        return fail_errno(why, errno, "cannot read the file at %" PRIu64, offset);
    }
    if (n == 0) {
        return fail(why, ERROR_CORRUPT, "the file ends unexpectedly at byte %" PRIu64, offset);
    }
    *got = (size_t)n;
    return OK;
}

static bool is_file_error(int errnum)
{
    return errnum == EIO || errnum == EINVAL || errnum == EOVERFLOW || errnum == ENOMEM;
}

/* The kernel is full. */
static enum error queue_piece(struct stream *stream, int fd, uint64_t offset, size_t size,
                              size_t *taken, struct reason *why)
{
    uint8_t data[PLAIN_PIECE];
    enum error error =
        read_piece(fd, offset, data, size < sizeof data ? size : sizeof data, &size, why);

    if (error == OK) {
        stream_queue(stream, bytes_of(data, size));
        *taken += size;
    }
    return error;
}

static enum error send_plain(struct stream *stream, int fd, uint64_t offset, size_t size,
                             size_t *taken, struct reason *why)
{
    uv_os_fd_t to;

    CHECK(uv_fileno((const uv_handle_t *)&stream->tcp, &to) == 0);
    while (*taken < size) {
        off_t at = (off_t)(offset + *taken);
        ssize_t n = sendfile(to, fd, &at, size - *taken);

        if (n > 0) {
            *taken += (size_t)n;
        } else if (n == 0) {
            return fail(why, ERROR_CORRUPT, "the file ends unexpectedly at byte %" PRIu64,
                        offset + *taken);
        } else if (errno == EAGAIN) {
            return queue_piece(stream, fd, offset + *taken, size - *taken, taken, why);
        } else if (is_file_error(errno)) {
            return fail_errno(why, errno, "cannot send the file from %" PRIu64, offset + *taken);
        } else if (errno != EINTR) {
            stream_fail_uv(stream, -errno, "cannot send");
            return OK;
        }
    }
    return OK;
}

static enum error send_encrypted(struct stream *stream, int fd, uint64_t offset, size_t size,
                                 size_t *taken, struct reason *why)
{
    size_t piece_max = size < TLS_PIECE_MAX ? size : TLS_PIECE_MAX;
    uint8_t *data = memory_alloc(piece_max);
    size_t piece = TLS_PIECE;
    enum error error = OK;
    struct buffer out;

    buffer_init(&out, (size_t)2 * TLS_PIECE_MAX);
    buffer_reserve(&out, piece_max + piece_max / 256 + 1024); /* Growing it would copy it. */
    while (error == OK && *taken < size && stream->queued == 0 && !stream_is_closing(stream)) {
        size_t n = size - *taken < piece ? size - *taken : piece;

        error = read_piece(fd, offset + *taken, data, n, &n, why);
        if (error == OK) {
            const struct bytes part = bytes_of(data, n);

            stream_write_encrypted(stream, &part, 1, &out);
            *taken += n;
        }
        piece = piece < TLS_PIECE_MAX ? 2 * piece : piece;
    }
    buffer_release(&out);
    free(data);
    return error;
}

enum error stream_send_file(struct stream *stream, int fd, uint64_t offset, size_t size,
                            size_t *taken, struct reason *why)
{
    PRE(stream->state >= STREAM_OPEN);
    *taken = 0;
    if (stream_is_closing(stream) || stream->shutting_down || stream->queued > 0) {
        return OK;
    }
    if (stream->tls != NULL) {
        return send_encrypted(stream, fd, offset, size, taken, why);
    }
    return send_plain(stream, fd, offset, size, taken, why);
}
