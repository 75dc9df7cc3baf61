#include "base/piece.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/list.h"
#include "base/memory.h"

#include <stdlib.h>

/* Usually more data follows this much at once: allocate a whole piece instead of doubling. */
constexpr unsigned MUCH = 16 * 1024;

struct item {
    struct list link;
    struct piece *piece;
};

static struct piece *piece_create(void)
{
    struct piece *piece = memory_zero(sizeof *piece);

    piece->references = 1;
    return piece;
}

static void make_room(struct piece *piece, size_t n)
{
    size_t wanted = piece->size + n;

    if (wanted <= piece->capacity) {
        return;
    }
    if (n >= MUCH || 2 * wanted > PIECE_SIZE) {
        wanted = PIECE_SIZE;
    } else if (piece->size > 0) {
        wanted *= 2;
    }
    piece->data = memory_resize(piece->data, wanted);
    piece->capacity = wanted;
}

struct bytes piece_fill(struct piece **filling, struct bytes bytes)
{
    struct piece *piece = *filling != NULL ? *filling : piece_create();
    struct bytes part = bytes_slice(bytes, 0, PIECE_SIZE - piece->size);

    PRE(piece->references == 1);
    *filling = piece;
    if (part.size > 0) {
        make_room(piece, part.size);
        memcpy(piece->data + piece->size, part.data, part.size);
        piece->size += part.size;
    }
    return bytes_slice(bytes, part.size, bytes.size);
}

void piece_release(struct piece *piece)
{
    if (piece != NULL && --piece->references == 0) {
        free(piece->data);
        free(piece);
    }
}

void piece_queue_init(struct piece_queue *queue)
{
    *queue = (struct piece_queue){};
    list_init(&queue->items);
}

static void drop(struct list *link)
{
    struct item *item = container_of(link, struct item, link);

    list_remove(link);
    piece_release(item->piece);
    free(item);
}

void piece_queue_clear(struct piece_queue *queue)
{
    LIST_FOR_EACH (link, &queue->items) {
        drop(link);
    }
    queue->size = queue->taken = 0;
}

/* Shrink a piece that will not be filled further, so that a slow reader's queue uses about as much
 * memory as its size says. */
static void give_back_room(struct piece *piece)
{
    if (piece->references == 1 && piece->capacity > 2 * piece->size) { /* No reader has it yet. */
        piece->data = memory_resize(piece->data, piece->size);
        piece->capacity = piece->size;
    }
}

void piece_queue_add(struct piece_queue *queue, struct piece *piece)
{
    struct item *item;

    if (piece->size == 0) {
        return;
    }
    give_back_room(piece);
    item = memory_alloc(sizeof *item);
    item->piece = piece;
    piece->references++;
    list_append(&queue->items, &item->link);
    queue->size += piece->size;
}

void piece_queue_visit(const struct piece_queue *queue,
                       void (*visit)(void *data, struct piece *piece), void *data)
{
    PRE(queue->taken == 0);
    LIST_FOR_EACH (link, &queue->items) {
        visit(data, container_of(link, struct item, link)->piece);
    }
}

static void share_one(void *data, struct piece *piece)
{
    piece_queue_add(data, piece);
}

void piece_queue_share(struct piece_queue *queue, const struct piece_queue *from)
{
    piece_queue_visit(from, share_one, queue);
}

struct bytes piece_queue_first(const struct piece_queue *queue)
{
    const struct piece *piece;

    if (list_is_empty(&queue->items)) {
        return BYTES_NONE;
    }
    piece = container_of(queue->items.next, struct item, link)->piece;
    return bytes_of(piece->data + queue->taken, piece->size - queue->taken);
}

void piece_queue_skip(struct piece_queue *queue, size_t n)
{
    struct bytes first = piece_queue_first(queue);

    PRE(n <= first.size);
    queue->taken += n;
    queue->size -= n;
    if (n > 0 && n == first.size) {
        drop(queue->items.next);
        queue->taken = 0;
    }
}
