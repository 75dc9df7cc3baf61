#include "raft/heap.h"

#include "base/assert.h"
#include "base/memory.h"

#include <malloc.h>
#include <raft.h>
#include <stdint.h>
#include <stdlib.h>

/* libraft never fills the one word of a barrier, which goes to the disk and to other members. */
static void *heap_malloc(void *, size_t size)
{
    return size <= sizeof(uint64_t) ? memory_zero(size) : memory_alloc(size);
}

static void heap_free(void *, void *memory)
{
    free(memory);
}

static void *heap_calloc(void *, size_t n, size_t size)
{
    return memory_zero_array(n, size);
}

static void *heap_realloc(void *, void *memory, size_t size)
{
    return memory_resize(memory, size);
}

static void *heap_aligned_alloc(void *, size_t alignment, size_t size)
{
    void *memory = aligned_alloc(alignment, size);

    if (memory == NULL) {
        fail_stop("out of memory asking for %zu bytes", size);
    }
    return memory;
}

static void heap_aligned_free(void *, size_t alignment, void *memory)
{
    (void)alignment;
    free(memory);
}

void heap_install(void)
{
    static struct raft_heap heap = {
        .malloc = heap_malloc,
        .free = heap_free,
        .calloc = heap_calloc,
        .realloc = heap_realloc,
        .aligned_alloc = heap_aligned_alloc,
        .aligned_free = heap_aligned_free,
    };

    raft_heap_set(&heap);
}

void heap_trim(void)
{
    (void)malloc_trim(0);
}
