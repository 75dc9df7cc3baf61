#include "base/memory.h"

#include "base/assert.h"

#include <stdckdint.h>
#include <stdlib.h>
#include <string.h>

static void *checked(void *memory, size_t size)
{
    if (memory == NULL) {
        fail_stop("out of memory while allocating %zu bytes", size);
    }
    return memory;
}

void *memory_alloc(size_t size)
{
    return checked(malloc(size > 0 ? size : 1), size);
}

void *memory_zero(size_t size)
{
    return checked(calloc(1, size > 0 ? size : 1), size);
}

void *memory_resize(void *old, size_t size)
{
    return checked(realloc(old, size > 0 ? size : 1), size);
}

static size_t array_size(size_t n, size_t size)
{
    size_t total;

    CHECK(!ckd_mul(&total, n, size));
    return total;
}

void *memory_alloc_array(size_t n, size_t size)
{
    return memory_alloc(array_size(n, size));
}

void *memory_zero_array(size_t n, size_t size)
{
    return memory_zero(array_size(n, size));
}

void *memory_resize_array(void *old, size_t n, size_t size)
{
    return memory_resize(old, array_size(n, size));
}

void *memory_copy(const void *data, size_t size)
{
    void *copy = memory_alloc(size);

    if (size > 0) {
        memcpy(copy, data, size);
    }
    return copy;
}

char *memory_string(const char *text)
{
    return memory_copy(text, strlen(text) + 1);
}

void memory_wipe(void *data, size_t size)
{
    if (size > 0) { /* An empty buffer has no data, and the C library takes no NULL. */
        explicit_bzero(data, size);
    }
}
