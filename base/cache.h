#ifndef BASE_CACHE_H
#define BASE_CACHE_H

#include "base/bytes.h"
#include "base/list.h"

#include <stddef.h>
#include <stdint.h>

/* Caches of values that never change and that their owner can make again. All caches of a process
 * share one budget. When it is used up, the least recently used entry gives way, whichever cache
 * has it, as far as the rules in struct cache_kind allow. Any thread may call any function.
 *
 * A search locks only its own cache. A thread that has a cache to itself therefore meets another
 * one only while that makes room for a new entry. */

constexpr size_t CACHE_MIB = 1024 * 1024;
constexpr size_t CACHE_BUDGET = 64 * CACHE_MIB;

struct cache;
struct digest;

/* The rules for one use of caches. Its owner defines it as a static variable. Sizes are bytes. */
struct cache_kind {
    size_t limit; /* The most that one cache of this kind may hold. */
    /* Other kinds evict nothing of this kind while all its caches together hold at most this much.
     * They may use what it does not need. docs/internals/performance.md lists all reserves, whose
     * sum must stay within half of the budget. */
    size_t reserve;
    /* For values that are visited in the same order again and again. If they do not all fit, the
     * least recently used one is always the next that is needed. A new entry therefore evicts only
     * entries that were unused for this long, except to fill the reserve. */
    uint64_t idle_ms;
    size_t n_buckets; /* A power of two, about the usual number of entries. */
    /* Private. */
    struct list link, caches;
    size_t size;
    struct cache *_Atomic shared;
};

/* A cache has at most one entry for each name, and finds it only with the same version. The version
 * is compared but not hashed, so it may be long. */
struct cache_key {
    struct bytes name, version;
};

/* Returns a key without a version, which borrows the digest. */
struct cache_key cache_key_of_digest(const struct digest *digest);

/* --- values ----------------------------------------------------------------------------------- */

/* Returns size zeroed bytes with one reference, which the caller owns. release may be NULL. It
 * frees what the value owns when the last reference ends, on any thread. */
void *cache_value_new(size_t size, void (*release)(void *value));
/* The same for a copy of the content. */
void *cache_value_copy(struct bytes content);
/* Returns the value with its size. It is borrowed while the caller has a reference. */
struct bytes cache_value_bytes(const void *value);
/* Ends one reference. Accepts NULL. */
void cache_value_release(void *value);

/* --- caches ----------------------------------------------------------------------------------- */

/* Returns the cache of this kind that all threads share. It is never closed. */
struct cache *cache_shared(struct cache_kind *kind);
/* Returns a new, empty cache. */
struct cache *cache_open(struct cache_kind *kind);
/* References to its values stay valid. */
void cache_close(struct cache *cache);

/* Returns a reference that the caller owns, or NULL. It stays valid if the entry is evicted. */
void *cache_find(struct cache *cache, struct cache_key key);
/* Adds an entry with a copy of the key and its own reference to the value, unless it exists or no
 * room can be made. Another version with the same name is removed in any case. owned_size is the
 * number of bytes that the value owns elsewhere. Nobody may change the value afterwards. */
void cache_add(struct cache *cache, struct cache_key key, void *value, size_t owned_size);
/* The same for a copy of the content. */
void cache_add_copy(struct cache *cache, struct cache_key key, struct bytes content);

/* --- the budget ------------------------------------------------------------------------------- */

/* For a cache with rules of its own: tells that something in it has changed its size, in bytes.
 * Entries of these caches give way to it, but their reserves stay. Its owner must keep it within
 * half of the budget. */
void cache_count_outside(size_t old_size, size_t new_size);
/* Returns the number of bytes that count against the budget. */
size_t cache_total_size(void);

#endif
