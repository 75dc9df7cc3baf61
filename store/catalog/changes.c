#include "store/catalog/changes.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/hash.h"
#include "base/list.h"
#include "base/memory.h"
#include "store/catalog/catalog_state.h"
#include "store/catalog/keys.h"
#include "store/catalog/table.h"

#include <pthread.h>
#include <stdlib.h>

constexpr unsigned DIGEST_HEAD = 33; /* Algorithm and 32 bytes: enough to tell digests apart. */

/* No secret is needed, because a collision only costs an extra lookup. */
uint64_t change_key(struct bytes key)
{
    return hash_bytes(0, key);
}

/* Packed digests begin with the number of their algorithm, names with a printable character. */
uint64_t change_head(struct bytes key)
{
    ptrdiff_t end = bytes_find(key, 0);

    if (key.size >= DIGEST_HEAD && key.data[0] < ' ') {
        return change_key(bytes_slice(key, 0, DIGEST_HEAD));
    }
    return change_key(end < 0 ? key : bytes_slice(key, 0, (size_t)end));
}

/* The keys of these tables begin with a repository and a digest. */
static struct digest manifest_of(enum table table, struct bytes key)
{
    struct digest digest = {};

    if (table == TABLE_REPOSITORY_MANIFESTS || table == TABLE_TAGS_BY_DIGEST ||
        table == TABLE_LEASES) {
        (void)key_take_name(&key);
        key_take_digest(&key, &digest);
    }
    return digest;
}

void changes_init(struct changes *changes)
{
    *changes = (struct changes){.first = 1, .end = 1};
    list_init(&changes->listeners);
    changes->pending = memory_alloc_array(CHANGES_KEPT, sizeof *changes->pending);
    changes->ring = memory_alloc_array(CHANGES_KEPT, sizeof *changes->ring);
}

void changes_release(struct changes *changes)
{
    free(changes->pending);
    free(changes->ring);
}

void changes_note(struct changes *changes, enum table table, struct bytes key)
{
    if (table == TABLE_COMMANDS || table == TABLE_COMMAND_ORDER || table == TABLE_META ||
        table == TABLE_PULLS || table == TABLE_PULL_ORDER || table == TABLE_TAG_ORDER ||
        table == TABLE_REPOSITORY_ORDER || table == TABLE_CACHE_ORDER ||
        table == TABLE_STATISTICS || table == TABLE_LAST_USES) {
        return;
    }
    if (table == TABLE_EVENTS) {
        if (changes->has_event) {
            return;
        }
        changes->has_event = true;
    }
    if (changes->n_pending == CHANGES_KEPT) {
        changes->is_cut = true;
        return;
    }
    changes->pending[changes->n_pending++] = (struct change){.table = table,
                                                             .head = change_head(key),
                                                             .key = change_key(key),
                                                             .manifest = manifest_of(table, key)};
    if (table == TABLE_TAGS || table == TABLE_REFERRERS) {
        struct bytes name = bytes_slice(key_take_name(&key), 0, CHANGE_NAME_MAX);

        memcpy(changes->pending[changes->n_pending - 1].repository, name.data, name.size);
    }
}

static void forget(struct changes *changes)
{
    /* Skip a number, so that a reader at the end notices too. */
    changes->end++;
    changes->first = changes->end;
    for (size_t i = 0; i < TABLE_N; i++) {
        changes->last[i] = changes->end;
    }
}

static void publish(struct changes *changes, uint64_t time_ms)
{
    size_t i;

    if (changes->is_cut) {
        forget(changes);
    } else {
        for (i = 0; i < changes->n_pending; i++) {
            changes->pending[i].time_ms = time_ms;
            changes->last[changes->pending[i].table] = changes->end + 1;
            changes->ring[changes->end++ % CHANGES_KEPT] = changes->pending[i];
        }
        if (changes->end - changes->first > CHANGES_KEPT) {
            changes->first = changes->end - CHANGES_KEPT;
        }
    }
    changes_drop_pending(changes);
}

/* Call those who listen to a table that has changed since the end was at start. */
static void tell_listeners(const struct changes *changes, uint64_t start)
{
    LIST_FOR_EACH (item, &changes->listeners) {
        const struct change_listener *listener = container_of(item, struct change_listener, link);
        bool is_concerned = listener->n_tables == 0;

        for (size_t i = 0; i < listener->n_tables; i++) {
            is_concerned = is_concerned || changes->last[listener->tables[i]] > start;
        }
        if (is_concerned) {
            listener->cb(listener->data);
        }
    }
}

void changes_publish(struct catalog *catalog)
{
    struct changes *changes = &catalog->changes;
    uint64_t start;

    if (changes->n_pending == 0) {
        return;
    }
    pthread_mutex_lock(&catalog->lock);
    start = changes->end;
    publish(changes, catalog->state.stamp_ms);
    tell_listeners(changes, start);
    pthread_mutex_unlock(&catalog->lock);
}

void changes_drop_pending(struct changes *changes)
{
    changes->n_pending = 0;
    changes->is_cut = changes->has_event = false;
}

void changes_forget(struct catalog *catalog)
{
    struct changes *changes = &catalog->changes;

    pthread_mutex_lock(&catalog->lock);
    forget(changes);
    changes_drop_pending(changes);
    tell_listeners(changes, 0);
    pthread_mutex_unlock(&catalog->lock);
}

bool catalog_changes(struct catalog *catalog, uint64_t *cursor, change_visit visit, void *data)
{
    struct changes *changes = &catalog->changes;
    bool is_known;

    pthread_mutex_lock(&catalog->lock);
    is_known = *cursor >= changes->first;
    if (!is_known) {
        *cursor = changes->end;
    }
    for (; *cursor < changes->end; (*cursor)++) {
        visit(data, &changes->ring[*cursor % CHANGES_KEPT]);
    }
    pthread_mutex_unlock(&catalog->lock);
    return is_known;
}

uint64_t catalog_last_change(struct catalog *catalog, enum table table)
{
    uint64_t last;

    pthread_mutex_lock(&catalog->lock);
    last = catalog->changes.last[table];
    pthread_mutex_unlock(&catalog->lock);
    return last;
}

void catalog_listen(struct catalog *catalog, struct change_listener *listener)
{
    pthread_mutex_lock(&catalog->lock);
    list_append(&catalog->changes.listeners, &listener->link);
    pthread_mutex_unlock(&catalog->lock);
}

void catalog_unlisten(struct catalog *catalog, struct change_listener *listener)
{
    pthread_mutex_lock(&catalog->lock);
    list_remove(&listener->link);
    pthread_mutex_unlock(&catalog->lock);
}
