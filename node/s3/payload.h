#ifndef NODE_S3_PAYLOAD_H
#define NODE_S3_PAYLOAD_H

#include "base/error.h"
#include "node/s3/s3.h"

/* The body of a request, from memory or a file. Files are read, and all is hashed, off the loop. */

struct payload;

/* Takes body, is_file, fd, offset, size and md5 of the ask. ready_cb runs from the loop whenever
 * more is at hand, or reading has failed. */
struct payload *payload_open(uv_loop_t *loop, const struct s3_ask *ask,
                             void (*ready_cb)(void *data), void *data);
/* ready_cb is not called any more. Accepts NULL. */
void payload_close(struct payload *payload);
/* OK: it can be sent. ERROR_BUSY: its MD5 is not known yet. ERROR_IO. */
enum error payload_status(const struct payload *payload, struct reason *why);
uint64_t payload_size(const struct payload *payload);
const uint8_t *payload_md5(const struct payload *payload);
/* Copy at most size bytes from offset on, and return their number. 0: wait for ready_cb. */
size_t payload_read(struct payload *payload, uint64_t offset, uint8_t *out, size_t size);

#endif
