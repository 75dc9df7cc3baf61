#ifndef BASE_STREAM_STREAM_WRITE_H
#define BASE_STREAM_STREAM_WRITE_H

#include "base/bytes.h"

struct stream;

/* Queue a copy of bytes; allowed from ready on, ignored after stream_shutdown() and stream_close().
 * Past STREAM_QUEUE_MAX the stream is closed with ERROR_TOO_LARGE. */
void stream_write(struct stream *stream, struct bytes bytes);

/* The same for several parts; with TLS, one write to the kernel. */
void stream_write_parts(struct stream *stream, const struct bytes *parts, size_t n);

/* Bytes that the kernel has not taken yet. */
size_t stream_queued(const struct stream *stream);
/* The same, plus what waits in the kernel if its bound was raised (stream_bound_unsent()): a large
 * buffer would hide a slow reader's progress for minutes. */
size_t stream_unsent(const struct stream *stream);
/* True if the stream failed or was closed, perhaps by the last call: it accepts no more data, and
 * closed follows. */
bool stream_is_closing(const struct stream *stream);

/* Send the queued bytes, then our FIN (close_notify first); reading goes on. Before ready there is
 * nothing to send yet: the same as stream_close(). */
void stream_shutdown(struct stream *stream);

/* Write bytes unencrypted: as many as the kernel takes now, the rest is queued. */
void stream_write_raw(struct stream *stream, struct bytes bytes);
/* Encrypt all parts, then write. out is a scratch buffer that a series of writes shares; empty
 * before and after. */
void stream_write_encrypted(struct stream *stream, const struct bytes *parts, size_t n,
                            struct buffer *out);
/* Append a copy of bytes (not empty) to the queue. */
void stream_queue(struct stream *stream, struct bytes bytes);

#endif
