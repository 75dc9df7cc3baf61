#ifndef CLI_TRANSFER_COUNTED_H
#define CLI_TRANSFER_COUNTED_H

#include <stdint.h>

struct progress_item;
struct source_stream;

/* A stream that moves the progress line as it is read. It takes over inner, which begins at this
 * offset of the item, and borrows item. */
struct source_stream *counted_stream(struct source_stream *inner, uint64_t offset,
                                     struct progress_item *item);

#endif
