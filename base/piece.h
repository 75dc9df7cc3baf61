#ifndef BASE_PIECE_H
#define BASE_PIECE_H

#include "base/bytes.h"
#include "base/list.h"

/* Content on its way through a node, in pieces that several readers share: the disk, and each other
 * node that gets a copy. The receiver fills a piece and then adds it to the queue of each reader;
 * it is freed once the last of them has read it. Pieces are large, because each costs every reader
 * a wake-up. Make all calls on one thread; any thread may read the bytes of a piece while it holds
 * a reference. */

constexpr unsigned PIECE_SIZE = 256 * 1024;

struct piece {
    /* Private. */
    uint8_t *data;
    size_t size, capacity;
    unsigned references;
};

/* Copy as much of bytes as fits into *filling, which is allocated when NULL and owned by the
 * caller. Returns the rest. */
struct bytes piece_fill(struct piece **filling, struct bytes bytes);
static inline struct bytes piece_view(const struct piece *piece)
{
    return bytes_of(piece->data, piece->size);
}

static inline bool piece_is_full(const struct piece *piece)
{
    return piece->size == PIECE_SIZE;
}
/* NULL is fine. */
void piece_release(struct piece *piece);

struct piece_queue {
    size_t size; /* Unread bytes. */
    /* Private. */
    struct list items;
    size_t taken; /* The bytes already read from the first piece. */
};

void piece_queue_init(struct piece_queue *queue);
/* Drop all waiting pieces. */
void piece_queue_clear(struct piece_queue *queue);
/* Append the piece; the queue takes its own reference. Do not fill the piece any further. */
void piece_queue_add(struct piece_queue *queue, struct piece *piece);
/* Append all pieces of another queue, which keeps them; none of them may have been read. */
void piece_queue_share(struct piece_queue *queue, const struct piece_queue *from);
/* Call visit for each piece of a queue of which nothing was read. */
void piece_queue_visit(const struct piece_queue *queue,
                       void (*visit)(void *data, struct piece *piece), void *data);
/* The unread part of the first piece, valid until it is skipped; empty when no piece waits. */
struct bytes piece_queue_first(const struct piece_queue *queue);
/* Mark n bytes of the first piece as read. */
void piece_queue_skip(struct piece_queue *queue, size_t n);

#endif
