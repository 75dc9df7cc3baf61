#include "base/map.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/hash.h"
#include "base/list.h"
#include "base/memory.h"
#include "base/random.h"

#include <stdlib.h>

void map_init(struct map *map, size_t n_buckets)
{
    map_init_with_seed(map, n_buckets, random_u64());
}

void map_init_with_seed(struct map *map, size_t n_buckets, uint64_t seed)
{
    PRE(n_buckets > 0 && (n_buckets & (n_buckets - 1)) == 0);
    *map = (struct map){memory_alloc_array(n_buckets, sizeof *map->buckets), n_buckets, seed};
    for (size_t i = 0; i < n_buckets; i++) {
        list_init(&map->buckets[i]);
    }
}

void map_release(struct map *map)
{
    for (size_t i = 0; i < map->n_buckets; i++) {
        PRE(list_is_empty(&map->buckets[i]));
    }
    free(map->buckets);
}

uint64_t map_hash(const struct map *map, struct bytes first, struct bytes second)
{
    uint64_t hash = hash_bytes(map->seed, first);

    return second.size > 0 ? hash_bytes(hash, second) : hash;
}

static struct list *bucket_of(const struct map *map, uint64_t hash)
{
    return &map->buckets[hash & (map->n_buckets - 1)];
}

void map_add(struct map *map, struct map_link *link, uint64_t hash)
{
    link->hash = hash;
    list_append(bucket_of(map, hash), &link->chain);
}

void map_remove(struct map_link *link)
{
    list_remove(&link->chain);
}

static struct map_link *find_from(const struct map *map, struct list *item, uint64_t hash)
{
    for (; item != bucket_of(map, hash); item = item->next) {
        struct map_link *link = container_of(item, struct map_link, chain);

        if (link->hash == hash) {
            return link;
        }
    }
    return NULL;
}

struct map_link *map_first(const struct map *map, uint64_t hash)
{
    return find_from(map, bucket_of(map, hash)->next, hash);
}

struct map_link *map_next(const struct map *map, const struct map_link *link)
{
    return find_from(map, link->chain.next, link->hash);
}
