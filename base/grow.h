#ifndef BASE_GROW_H
#define BASE_GROW_H

#include "base/memory.h"

/* Returns the array, perhaps moved, with room for more than its n elements of this size. */
static inline void *array_grow(void *array, size_t n, size_t *capacity, size_t size)
{
    if (n < *capacity) {
        return array;
    }
    *capacity = n * 2 + 16;
    return memory_resize_array(array, *capacity, size);
}

#endif
