#ifndef BASE_MEMORY_H
#define BASE_MEMORY_H

#include <stddef.h>

/* Allocation that does not fail: callers limit every size, so running out of memory means a bug or
 * a dying machine. Either way the process stops, and the other nodes take over. */

[[gnu::malloc, gnu::returns_nonnull]] void *memory_alloc(size_t size);
[[gnu::malloc, gnu::returns_nonnull]] void *memory_zero(size_t size);
[[gnu::returns_nonnull]] void *memory_resize(void *old, size_t size);
[[gnu::malloc, gnu::returns_nonnull]] void *memory_copy(const void *data, size_t size);
[[gnu::malloc, gnu::returns_nonnull]] char *memory_string(const char *text);
/* The same for n elements of this size. A product that does not fit also stops the process, where
 * a multiplication by the caller would wrap around and allocate too little. */
[[gnu::malloc, gnu::returns_nonnull]] void *memory_alloc_array(size_t n, size_t size);
[[gnu::malloc, gnu::returns_nonnull]] void *memory_zero_array(size_t n, size_t size);
[[gnu::returns_nonnull]] void *memory_resize_array(void *old, size_t n, size_t size);
/* Overwrite with zeros in a way the compiler keeps, for keys and passwords. */
void memory_wipe(void *data, size_t size);

#endif
