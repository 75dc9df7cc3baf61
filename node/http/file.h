#ifndef NODE_HTTP_FILE_H
#define NODE_HTTP_FILE_H

#include <stdint.h>
#include <uv.h>

struct exchange;
struct file_check;

/* After exchange_start(): send the rest of the body from a file, and end the exchange. With a
 * check, the caller owns the descriptor until release() is called; without one (NULL), it is taken.
 * Data that is not in the page cache is read in the pool. A read error or a failed check cuts the
 * connection before the last byte. */
void exchange_send_file(struct exchange *exchange, int fd, uint64_t offset, uint64_t length,
                        const struct file_check *check);
/* Takes the descriptor and closes it in the pool. Use this on a loop for a large file that may have
 * no name any more, because the last close of such a file frees all its pages and blocks. */
void file_close_in_pool(uv_loop_t *loop, int fd);

#endif
