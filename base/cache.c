#include "base/cache.h"

#include "base/assert.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/map.h"
#include "base/memory.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

/* The budget's lock protects all sizes and the lists of kinds and caches. A cache's lock protects
 * its map and the order of its entries. Adding or removing an entry needs both, the budget's first,
 * so an entry stays valid for whoever holds either. Entries are freed without a lock. */

struct value {
    atomic_size_t n_references;
    size_t size;
    void (*release)(void *value);
    alignas(max_align_t) uint8_t data[];
};

struct entry {
    struct map_link link;
    struct list by_use;
    uint64_t used_ms;
    struct value *value;
    size_t size; /* What it counts against the budget. */
    size_t name_size, version_size;
    uint8_t key[]; /* The name, and then the version. */
};

struct cache {
    struct cache_kind *kind;
    struct list link; /* In its kind's list. */
    size_t size;
    pthread_mutex_t lock;
    struct map entries;
    struct list by_use; /* The least recently used entry is first. */
};

static struct {
    pthread_mutex_t lock;
    struct list kinds;
    size_t size; /* It includes outside_size. */
    size_t outside_size;
} budget = {.lock = PTHREAD_MUTEX_INITIALIZER, .kinds = {&budget.kinds, &budget.kinds}};

static void lock(pthread_mutex_t *mutex)
{
    CHECK(pthread_mutex_lock(mutex) == 0);
}

static void unlock(pthread_mutex_t *mutex)
{
    CHECK(pthread_mutex_unlock(mutex) == 0);
}

struct cache_key cache_key_of_digest(const struct digest *digest)
{
    return (struct cache_key){.name = bytes_of(digest->raw, digest->size)};
}

/* --- values ----------------------------------------------------------------------------------- */

static struct value *value_of(const void *data)
{
    return (struct value *)((uintptr_t)data - offsetof(struct value, data));
}

void *cache_value_new(size_t size, void (*release)(void *value))
{
    struct value *value = memory_zero(sizeof *value + size);

    atomic_init(&value->n_references, 1);
    value->size = size;
    value->release = release;
    return value->data;
}

void *cache_value_copy(struct bytes content)
{
    void *value = cache_value_new(content.size, NULL);

    if (content.size > 0) {
        memcpy(value, content.data, content.size);
    }
    return value;
}

struct bytes cache_value_bytes(const void *value)
{
    return bytes_of(value, value_of(value)->size);
}

void cache_value_release(void *value)
{
    struct value *whole = value != NULL ? value_of(value) : NULL;

    if (whole != NULL && atomic_fetch_sub(&whole->n_references, 1) == 1) {
        if (whole->release != NULL) {
            whole->release(value);
        }
        free(whole);
    }
}

/* --- entries ---------------------------------------------------------------------------------- */

static struct entry *entry_new(struct cache_key key, void *value, size_t owned_size)
{
    size_t size = sizeof(struct entry) + key.name.size + key.version.size;
    struct entry *entry = memory_zero(size);

    entry->value = value_of(value);
    atomic_fetch_add(&entry->value->n_references, 1);
    entry->size = size + sizeof(struct value) + entry->value->size + owned_size;
    entry->name_size = key.name.size;
    entry->version_size = key.version.size;
    if (key.name.size > 0) {
        memcpy(entry->key, key.name.data, key.name.size);
    }
    if (key.version.size > 0) {
        memcpy(entry->key + key.name.size, key.version.data, key.version.size);
    }
    return entry;
}

static bool has_version(const struct entry *entry, struct bytes version)
{
    return bytes_equal(bytes_of(entry->key + entry->name_size, entry->version_size), version);
}

static struct entry *entry_named(const struct cache *cache, struct bytes name, uint64_t hash)
{
    MAP_FOR_EACH (link, &cache->entries, hash) {
        struct entry *entry = container_of(link, struct entry, link);

        if (bytes_equal(bytes_of(entry->key, entry->name_size), name)) {
            return entry;
        }
    }
    return NULL;
}

static void entry_insert(struct cache *cache, struct entry *entry, uint64_t hash)
{
    lock(&cache->lock);
    entry->used_ms = clock_monotonic_ms();
    map_add(&cache->entries, &entry->link, hash);
    list_append(&cache->by_use, &entry->by_use);
    unlock(&cache->lock);
    cache->size += entry->size;
    cache->kind->size += entry->size;
    budget.size += entry->size;
}

/* Moves the entry to the list removed. */
static void entry_remove(struct cache *cache, struct entry *entry, struct list *removed)
{
    lock(&cache->lock);
    map_remove(&entry->link);
    list_remove(&entry->by_use);
    unlock(&cache->lock);
    list_append(removed, &entry->by_use);
    CHECK(cache->size >= entry->size);
    cache->size -= entry->size;
    cache->kind->size -= entry->size;
    budget.size -= entry->size;
}

static void free_entries(struct list *removed)
{
    LIST_FOR_EACH (item, removed) {
        struct entry *entry = container_of(item, struct entry, by_use);

        cache_value_release(entry->value->data);
        free(entry);
    }
}

/* --- making room, with the budget's lock ------------------------------------------------------ */

struct victim {
    struct cache *cache;
    struct entry *entry; /* NULL: nothing may be evicted. */
    uint64_t used_ms;
};

/* Makes the cache's least recently used entry the victim, if it is older than the present one and
 * was unused for idle_ms. */
static void consider(struct cache *cache, uint64_t idle_ms, struct victim *victim)
{
    lock(&cache->lock);
    if (!list_is_empty(&cache->by_use)) {
        struct entry *entry = container_of(cache->by_use.next, struct entry, by_use);

        if ((victim->entry == NULL || entry->used_ms < victim->used_ms) &&
            (idle_ms == 0 || clock_monotonic_ms() - entry->used_ms >= idle_ms)) {
            *victim = (struct victim){cache, entry, entry->used_ms};
        }
    }
    unlock(&cache->lock);
}

/* Chooses among all caches for a new entry of this size and kind. own is NULL for memory outside
 * the caches. */
static struct victim choose_victim(const struct cache_kind *own, size_t size)
{
    uint64_t idle_ms = own != NULL ? own->idle_ms : 0;
    bool is_in_reserve = own != NULL && own->size + size <= own->reserve;
    struct victim victim = {.entry = NULL};

    LIST_FOR_EACH (item, &budget.kinds) {
        struct cache_kind *kind = container_of(item, struct cache_kind, link);

        if (kind == own ? is_in_reserve : kind->size <= kind->reserve) {
            continue;
        }
        LIST_FOR_EACH (link, &kind->caches) {
            consider(container_of(link, struct cache, link), is_in_reserve ? 0 : idle_ms, &victim);
        }
    }
    return victim;
}

static bool evict(struct victim victim, struct list *removed)
{
    if (victim.entry != NULL) {
        entry_remove(victim.cache, victim.entry, removed);
    }
    return victim.entry != NULL;
}

/* Returns the number of bytes that an entry of this kind cannot take. */
static size_t protected_size(const struct cache_kind *own)
{
    size_t size = budget.outside_size;

    LIST_FOR_EACH (item, &budget.kinds) {
        const struct cache_kind *kind = container_of(item, struct cache_kind, link);

        if (kind != own) {
            size += kind->size < kind->reserve ? kind->size : kind->reserve;
        }
    }
    return size;
}

static bool make_room(struct cache *cache, size_t size, struct list *removed)
{
    const struct cache_kind *kind = cache->kind;
    bool may_fit = size <= kind->limit && protected_size(kind) + size <= CACHE_BUDGET;

    while (may_fit && cache->size + size > kind->limit) {
        struct victim victim = {.entry = NULL};

        consider(cache, kind->idle_ms, &victim);
        may_fit = evict(victim, removed);
    }
    while (may_fit && budget.size + size > CACHE_BUDGET) {
        may_fit = evict(choose_victim(kind, size), removed);
    }
    return may_fit;
}

/* --- caches ----------------------------------------------------------------------------------- */

/* Call this with the budget's lock. */
static struct cache *cache_new(struct cache_kind *kind)
{
    struct cache *cache = memory_zero(sizeof *cache);
    uint64_t seed;

    PRE(kind->limit > 0 && kind->reserve <= kind->limit);
    /* A shared cache outlives a run of the simulator. If its first use called random_u64(), that
     * run would differ from one with the same seed that finds the cache open. */
    CHECK(getentropy(&seed, sizeof seed) == 0);
    map_init_with_seed(&cache->entries, kind->n_buckets, seed);
    CHECK(pthread_mutex_init(&cache->lock, NULL) == 0);
    list_init(&cache->by_use);
    cache->kind = kind;
    if (kind->link.next == NULL) {
        list_init(&kind->caches);
        list_append(&budget.kinds, &kind->link);
    }
    list_append(&kind->caches, &cache->link);
    return cache;
}

struct cache *cache_shared(struct cache_kind *kind)
{
    if (atomic_load(&kind->shared) == NULL) {
        lock(&budget.lock);
        if (atomic_load(&kind->shared) == NULL) {
            atomic_store(&kind->shared, cache_new(kind));
        }
        unlock(&budget.lock);
    }
    return atomic_load(&kind->shared);
}

struct cache *cache_open(struct cache_kind *kind)
{
    struct cache *cache;

    lock(&budget.lock);
    cache = cache_new(kind);
    unlock(&budget.lock);
    return cache;
}

void cache_close(struct cache *cache)
{
    struct list removed;

    PRE(cache != atomic_load(&cache->kind->shared));
    list_init(&removed);
    lock(&budget.lock);
    LIST_FOR_EACH (item, &cache->by_use) {
        entry_remove(cache, container_of(item, struct entry, by_use), &removed);
    }
    POST(cache->size == 0);
    list_remove(&cache->link);
    unlock(&budget.lock);
    free_entries(&removed);
    map_release(&cache->entries);
    CHECK(pthread_mutex_destroy(&cache->lock) == 0);
    free(cache);
}

void *cache_find(struct cache *cache, struct cache_key key)
{
    uint64_t hash = map_hash(&cache->entries, key.name, BYTES_NONE);
    struct entry *entry;
    void *value = NULL;

    lock(&cache->lock);
    entry = entry_named(cache, key.name, hash);
    if (entry != NULL && has_version(entry, key.version)) {
        entry->used_ms = clock_monotonic_ms();
        list_remove(&entry->by_use);
        list_append(&cache->by_use, &entry->by_use);
        atomic_fetch_add(&entry->value->n_references, 1);
        value = entry->value->data;
    }
    unlock(&cache->lock);
    return value;
}

void cache_add(struct cache *cache, struct cache_key key, void *value, size_t owned_size)
{
    uint64_t hash = map_hash(&cache->entries, key.name, BYTES_NONE);
    struct entry *entry = entry_new(key, value, owned_size), *old;
    struct list removed;

    list_init(&removed);
    lock(&budget.lock);
    old = entry_named(cache, key.name, hash);
    if (old != NULL && !has_version(old, key.version)) {
        entry_remove(cache, old, &removed);
        old = NULL;
    }
    if (old == NULL && make_room(cache, entry->size, &removed)) {
        entry_insert(cache, entry, hash);
    } else {
        list_append(&removed, &entry->by_use);
    }
    unlock(&budget.lock);
    free_entries(&removed);
}

void cache_add_copy(struct cache *cache, struct cache_key key, struct bytes content)
{
    void *value = cache_value_copy(content);

    cache_add(cache, key, value, 0);
    cache_value_release(value);
}

/* --- the budget ------------------------------------------------------------------------------- */

void cache_count_outside(size_t old_size, size_t new_size)
{
    struct list removed;

    if (old_size == new_size) {
        return;
    }
    list_init(&removed);
    lock(&budget.lock);
    PRE(budget.outside_size >= old_size);
    budget.outside_size = budget.outside_size - old_size + new_size;
    budget.size = budget.size - old_size + new_size;
    for (bool has_evicted = true; has_evicted && budget.size > CACHE_BUDGET;) {
        has_evicted = evict(choose_victim(NULL, 0), &removed);
    }
    unlock(&budget.lock);
    free_entries(&removed);
}

size_t cache_total_size(void)
{
    size_t size;

    lock(&budget.lock);
    size = budget.size;
    unlock(&budget.lock);
    return size;
}
