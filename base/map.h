#ifndef BASE_MAP_H
#define BASE_MAP_H

#include "base/bytes.h"
#include "base/list.h"

#include <stddef.h>
#include <stdint.h>

/* An intrusive hash map. An entry embeds a link and keeps its own key; several may have the same.
 * The map never grows, since every owner limits its entries, so only map_init() allocates. Its hash
 * has a secret seed, since keys come from clients. The owner locks, if it must.
 *
 *     MAP_FOR_EACH (link, &map, map_hash(&map, name, BYTES_NONE)) {
 *         struct entry *entry = container_of(link, struct entry, link);
 *
 *         if (bytes_equal(entry->name, name)) ... */

struct map_link {
    /* Private. */
    struct list chain;
    uint64_t hash;
};

struct map {
    /* Private. */
    struct list *buckets;
    size_t n_buckets;
    uint64_t seed;
};

/* n_buckets: a power of two, about the usual number of entries. */
void map_init(struct map *map, size_t n_buckets);
/* The same with a seed that the caller has chosen, and keeps secret. */
void map_init_with_seed(struct map *map, size_t n_buckets, uint64_t seed);
/* The map must be empty. */
void map_release(struct map *map);

/* The hash of a key of one or two parts. Needs no lock. */
uint64_t map_hash(const struct map *map, struct bytes first, struct bytes second);
void map_add(struct map *map, struct map_link *link, uint64_t hash);
/* The link must be in a map. */
void map_remove(struct map_link *link);

/* The oldest link with this hash, and the one after link; NULL: there is none. */
struct map_link *map_first(const struct map *map, uint64_t hash);
struct map_link *map_next(const struct map *map, const struct map_link *link);

/* The links with this hash, whose keys the body compares. After removing one, leave the loop. */
/* NOLINTBEGIN(bugprone-macro-parentheses): link is a name to declare. */
#define MAP_FOR_EACH(link, map, hash)                                                              \
    for (struct map_link *link = map_first(map, hash); link != NULL; link = map_next(map, link))
/* NOLINTEND(bugprone-macro-parentheses) */

#endif
