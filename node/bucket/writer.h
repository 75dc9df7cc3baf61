#ifndef NODE_BUCKET_WRITER_H
#define NODE_BUCKET_WRITER_H

#include <stdint.h>

/* Writes the content that wants an object, and that this node is the first to hold, to the bucket.
 * A job of node/bucket/bucket.c. */

struct bucket;
struct writer;

struct writer *writer_open(struct bucket *bucket);
/* Look for work; once a second while there is a bucket. */
void writer_tick(struct writer *writer);
void writer_set_rate(struct writer *writer, uint64_t bytes_per_second);
void writer_close(struct writer *writer, void (*closed_cb)(void *data), void *data);

#endif
