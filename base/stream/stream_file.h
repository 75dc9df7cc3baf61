#ifndef BASE_STREAM_STREAM_FILE_H
#define BASE_STREAM_STREAM_FILE_H

#include "base/error.h"

#include <stddef.h>
#include <stdint.h>

struct stream;

/* Send up to size bytes of a file, as many as the kernel takes now; *taken of them are on their way
 * and need not be sent again. Plain connections copy nothing. When *taken < size, wait for drained
 * and continue; nothing is taken while other data is queued. Reads the file on the loop: bytes that
 * are not in the page cache (base/page_cache.h) block all its connections. ERROR_IO and
 * ERROR_CORRUPT (the file is too short) are faults of the file; the stream is unchanged. */
enum error stream_send_file(struct stream *stream, int fd, uint64_t offset, size_t size,
                            size_t *taken, struct reason *why);

#endif
