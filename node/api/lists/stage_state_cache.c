#include "node/api/lists/stage_state_cache.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/list.h"
#include "base/map.h"
#include "base/memory.h"

#include <stdlib.h>
#include <string.h>
#include <uv.h>

#define MEMORY_MAX ((size_t)16 * 1024 * 1024)
#define BUCKETS    8192u
/* Walks visit images in the same order. If their values do not fit, evicting the least recently
 * used entry would always evict what is needed next. Only idle entries are therefore evicted. */
#define IDLE_MS (2u * 60 * 1000)

struct entry {
    struct map_link link;
    struct list by_use;
    struct digest key;
    uint64_t used_ms;
    size_t size;
    uint8_t value[];
};

static struct {
    uv_mutex_t lock;
    struct map entries;
    struct list by_use; /* The least recently used first. */
    size_t memory;      /* In bytes. */
} cache;

static uv_once_t cache_once = UV_ONCE_INIT;

static void cache_init(void)
{
    CHECK(uv_mutex_init(&cache.lock) == 0);
    map_init(&cache.entries, BUCKETS);
    list_init(&cache.by_use);
}

static uint64_t hash_of(const struct digest *key)
{
    return map_hash(&cache.entries, bytes_of(key->raw, key->size), BYTES_NONE);
}

static struct entry *entry_of(const struct digest *key)
{
    MAP_FOR_EACH (link, &cache.entries, hash_of(key)) {
        struct entry *entry = container_of(link, struct entry, link);

        if (digest_equal(&entry->key, key)) {
            return entry;
        }
    }
    return NULL;
}

static bool make_room(size_t size, uint64_t now_ms)
{
    LIST_FOR_EACH (item, &cache.by_use) {
        struct entry *entry = container_of(item, struct entry, by_use);

        if (cache.memory + size <= MEMORY_MAX || now_ms - entry->used_ms < IDLE_MS) {
            break;
        }
        cache.memory -= sizeof *entry + entry->size;
        map_remove(&entry->link);
        list_remove(item);
        free(entry);
    }
    return cache.memory + size <= MEMORY_MAX;
}

bool stage_cache_find(const struct digest *key, struct buffer *out)
{
    struct entry *entry;

    uv_once(&cache_once, cache_init);
    uv_mutex_lock(&cache.lock);
    entry = entry_of(key);
    if (entry != NULL) {
        entry->used_ms = clock_monotonic_ms();
        list_remove(&entry->by_use);
        list_append(&cache.by_use, &entry->by_use);
        buffer_append(out, bytes_of(entry->value, entry->size));
    }
    uv_mutex_unlock(&cache.lock);
    return entry != NULL;
}

void stage_cache_add(const struct digest *key, struct bytes value)
{
    size_t size = sizeof(struct entry) + value.size;
    uint64_t now_ms;

    PRE(value.size > 0);
    uv_once(&cache_once, cache_init);
    uv_mutex_lock(&cache.lock);
    now_ms = clock_monotonic_ms();
    if (entry_of(key) == NULL && make_room(size, now_ms)) {
        struct entry *entry = memory_zero(size);

        entry->key = *key;
        entry->used_ms = now_ms;
        entry->size = value.size;
        memcpy(entry->value, value.data, value.size);
        cache.memory += size;
        map_add(&cache.entries, &entry->link, hash_of(key));
        list_append(&cache.by_use, &entry->by_use);
    }
    uv_mutex_unlock(&cache.lock);
}
