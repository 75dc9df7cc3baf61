#ifndef BASE_BYTES_H
#define BASE_BYTES_H

#include "base/error.h"

#include <stddef.h>
#include <stdint.h>
#include <string.h>

/* A borrowed sequence of bytes. It is not NUL-terminated. */
struct bytes {
    const uint8_t *data;
    size_t size;
};

/* A byte string that grows up to a fixed limit. An append over the limit is ignored and remembered,
 * so that a series of appends needs only one check at its end, buffer_status(). */
struct buffer {
    uint8_t *data; /* NUL-terminated unless it is NULL. size does not include the NUL. */
    size_t size;
    /* Private. */
    size_t capacity;
    size_t limit;
    bool overrun;
};

#define BYTES_FMT        "%.*s"
#define BYTES_ARG(b)     (int)(b).size, (const char *)(b).data
#define BYTES_LITERAL(s) ((struct bytes){(const uint8_t *)(s), sizeof(s) - 1})
#define BYTES_NONE       ((struct bytes){NULL, 0})

static inline struct bytes bytes_of(const void *data, size_t size)
{
    return (struct bytes){data, size};
}

static inline struct bytes bytes_of_string(const char *text)
{
    return (struct bytes){(const uint8_t *)text, strlen(text)};
}

static inline bool bytes_equal(struct bytes a, struct bytes b)
{
    return a.size == b.size && (a.size == 0 || memcmp(a.data, b.data, a.size) == 0);
}

/* Compares like memcmp(). If one is a prefix of the other, the shorter sorts first, as keys do
 * in LMDB. */
int bytes_compare(struct bytes a, struct bytes b);
bool bytes_equal_string(struct bytes a, const char *text);
bool bytes_starts_with(struct bytes a, struct bytes prefix);
bool bytes_ends_with(struct bytes a, struct bytes suffix);
/* Returns at most size bytes of a, starting at offset. The range is clamped to the end of a. */
struct bytes bytes_slice(struct bytes a, size_t offset, size_t size);
/* Returns the first position of byte, or -1 if it does not occur. */
ptrdiff_t bytes_find(struct bytes a, uint8_t byte);
/* Returns a NUL-terminated copy, which the caller must free(). An embedded NUL ends the string. */
[[gnu::malloc, gnu::returns_nonnull]] char *bytes_to_string(struct bytes a);
/* Parses decimal digits without a sign. Returns ERROR_INVALID if a is empty or contains other
 * bytes, and ERROR_RANGE if the number exceeds UINT64_MAX. */
enum error bytes_to_uint(struct bytes a, uint64_t *out);

/* Initializes an empty buffer that never holds more than limit bytes. */
void buffer_init(struct buffer *buffer, size_t limit);
void buffer_release(struct buffer *buffer);
/* Empties the buffer and clears an overrun. The buffer keeps its memory and its limit. */
void buffer_clear(struct buffer *buffer);
/* Allocates space for n more bytes in advance, within the limit, so that appending them in
 * pieces does not allocate. */
void buffer_reserve(struct buffer *buffer, size_t n);
void buffer_append(struct buffer *buffer, struct bytes bytes);
void buffer_append_string(struct buffer *buffer, const char *text);
void buffer_append_byte(struct buffer *buffer, uint8_t byte);
[[gnu::format(printf, 2, 3)]]
void buffer_print(struct buffer *buffer, const char *format, ...);
/* Shortens the content to size bytes, or extends it over bytes that the caller has written into
 * space from buffer_reserve(). */
void buffer_set_size(struct buffer *buffer, size_t size);
/* Drop the first n bytes. */
void buffer_skip(struct buffer *buffer, size_t n);
/* Returns ERROR_TOO_LARGE if an append exceeded the limit since the buffer was initialized or
 * cleared, and OK otherwise. */
enum error buffer_status(const struct buffer *buffer);
struct bytes buffer_view(const struct buffer *buffer);
/* Returns the content as a C string ("" if empty), which is valid until the buffer changes. */
const char *buffer_string(const struct buffer *buffer);
/* Transfers the memory to the caller, who must free() it. The buffer is empty afterwards. */
uint8_t *buffer_take(struct buffer *buffer, size_t *size);

#endif
