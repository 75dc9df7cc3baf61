#ifndef BASE_PACK_H
#define BASE_PACK_H

#include "base/bytes.h"
#include "base/error.h"

/* msgpack, the one binary encoding of the tree: commands, catalog records, peer frames.
 * Writing goes through msgpack-c into a buffer; the buffer's limit is checked once, at the end.
 * Reading is a cursor that allocates nothing and checks every count against the bytes that are left
 * (a 5-byte array header can ask for 2^32 values). Its first error sticks: later reads give zero
 * values, and unpack_end() reports it. */

struct digest;

void pack_array(struct buffer *out, size_t n);
/* Add one to the length of the array at the start of out, which has fewer than 15 values; the
 * caller then packs the new value at the end. */
void pack_array_extend(struct buffer *out);
void pack_uint(struct buffer *out, uint64_t value);
void pack_bool(struct buffer *out, bool value);
void pack_nil(struct buffer *out);
void pack_string(struct buffer *out, struct bytes text);
void pack_text(struct buffer *out, const char *text);
void pack_bin(struct buffer *out, struct bytes bytes);
/* Like pack_bin(), in the packed form of base/digest.h; nil for a digest with algorithm 0. */
void pack_digest(struct buffer *out, const struct digest *digest);

constexpr int UNPACK_DEPTH_MAX = 16;

struct unpacker {
    /* Private. */
    struct bytes rest;
    enum error error;
};

void unpack_start(struct unpacker *in, struct bytes bytes);
/* The number of values that follow; never more than the bytes that are left. */
size_t unpack_array(struct unpacker *in);
/* Like unpack_array(), but an error unless there are exactly n. */
void unpack_array_of(struct unpacker *in, size_t n);
/* A reader at the first value of packed, which is one array and nothing else, or empty. Reading
 * past its last value fails, which ends a loop. */
struct unpacker unpack_items(struct bytes packed);
uint64_t unpack_uint(struct unpacker *in);
/* The same n times, but faster. */
void unpack_uints(struct unpacker *in, uint64_t *out, size_t n);
/* For an enum whose type is uint8_t. A larger number is an error, where a cast would make it
 * another valid value. */
uint8_t unpack_uint8(struct unpacker *in);
bool unpack_bool(struct unpacker *in);
/* If the next value is nil, skip it and return true; otherwise read nothing. */
bool unpack_nil(struct unpacker *in);
/* Borrowed from the input. unpack_string refuses bin and the reverse; over max is an error. */
struct bytes unpack_string(struct unpacker *in, size_t max);
struct bytes unpack_bin(struct unpacker *in, size_t max);
void unpack_digest(struct unpacker *in, struct digest *out);
/* Skip one value of any kind, nested at most UNPACK_DEPTH_MAX deep. */
void unpack_skip(struct unpacker *in);
/* Skip the next value and return its bytes, for another part of the tree to decode. */
struct bytes unpack_raw(struct unpacker *in);
enum error unpack_status(const struct unpacker *in);
/* OK if no read failed and nothing is left. ERROR_INVALID otherwise. */
enum error unpack_end(const struct unpacker *in);

/* NOLINTBEGIN(bugprone-macro-parentheses): item is the name of a variable. */
/* A loop over a packed array (see unpack_items()). bool next(struct unpacker *, TYPE *item) reads
 * one value into the caller's variable; the first that does not decode ends the loop. */
#define PACKED_FOR_EACH(item, packed, next)                                                        \
    for (struct unpacker item##_in = unpack_items(packed); next(&item##_in, &item);)
/* NOLINTEND(bugprone-macro-parentheses) */

#endif
