#include "store/catalog/content/awaited.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/hash.h"
#include "base/list.h"
#include "base/map.h"
#include "base/memory.h"
#include "base/pack.h"
#include "store/catalog/catalog_state.h"
#include "store/catalog/content/content.h"
#include "store/catalog/table.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

constexpr unsigned BUCKETS = 4096;
#define ANONYMOUS BYTES_LITERAL("anonymous")

struct wait {
    struct map_link link; /* Its hash also tells users apart. */
    struct list by_age;
    uint64_t stamp_ms;
    struct digest digest;
    size_t repository_size;
    uint8_t repository[];
};

struct awaited {
    pthread_mutex_t lock;
    struct map map;
    struct list by_age; /* Oldest first. */
    size_t n;
    uint64_t replaced_ms; /* The newest stamp of an entry that had to make room. */
};

static struct bytes repository_of(const struct wait *wait)
{
    return bytes_of(wait->repository, wait->repository_size);
}

static uint64_t hash_of(const struct awaited *awaited, struct bytes user,
                        const struct content_name *name)
{
    struct bytes digest = bytes_of(name->digest.raw, name->digest.size);

    return hash_bytes(map_hash(&awaited->map, name->repository, digest), user);
}

static void wait_free(struct awaited *awaited, struct wait *wait)
{
    map_remove(&wait->link);
    list_remove(&wait->by_age);
    awaited->n--;
    free(wait);
}

/* Remove the entry if there is one. The caller holds the lock. */
static void forget(struct awaited *awaited, uint64_t hash, const struct content_name *name)
{
    MAP_FOR_EACH (link, &awaited->map, hash) {
        struct wait *wait = container_of(link, struct wait, link);

        if (digest_equal(&wait->digest, &name->digest) &&
            bytes_equal(repository_of(wait), name->repository)) {
            wait_free(awaited, wait);
            return;
        }
    }
}

struct awaited *awaited_open(void)
{
    struct awaited *awaited = memory_zero(sizeof *awaited);

    pthread_mutex_init(&awaited->lock, NULL);
    map_init(&awaited->map, BUCKETS);
    list_init(&awaited->by_age);
    return awaited;
}

void awaited_close(struct awaited *awaited)
{
    LIST_FOR_EACH (item, &awaited->by_age) {
        wait_free(awaited, container_of(item, struct wait, by_age));
    }
    map_release(&awaited->map);
    pthread_mutex_destroy(&awaited->lock);
    free(awaited);
}

void awaited_note(struct catalog_txn *txn, struct bytes user, const struct content_name *name,
                  uint64_t stamp_ms)
{
    struct awaited *awaited = txn->catalog->awaited;
    struct wait *wait = memory_zero(sizeof *wait + name->repository.size);
    uint64_t hash = hash_of(awaited, user, name);

    PRE(name->repository.size > 0);
    wait->stamp_ms = stamp_ms;
    wait->digest = name->digest;
    wait->repository_size = name->repository.size;
    memcpy(wait->repository, name->repository.data, name->repository.size);
    pthread_mutex_lock(&awaited->lock);
    forget(awaited, hash, name);
    if (awaited->n == AWAITED_MAX) {
        struct wait *oldest = container_of(awaited->by_age.next, struct wait, by_age);

        if (oldest->stamp_ms > awaited->replaced_ms) {
            awaited->replaced_ms = oldest->stamp_ms;
        }
        wait_free(awaited, oldest);
    }
    map_add(&awaited->map, &wait->link, hash);
    list_append(&awaited->by_age, &wait->by_age);
    awaited->n++;
    pthread_mutex_unlock(&awaited->lock);
}

void awaited_end(struct catalog_txn *txn, struct bytes user, const struct content_name *name)
{
    struct awaited *awaited = txn->catalog->awaited;
    uint64_t hash = hash_of(awaited, user, name);
    /* Where everybody may pull, some clients log in only after their HEAD requests. */
    uint64_t anonymous_hash = hash_of(awaited, ANONYMOUS, name);

    pthread_mutex_lock(&awaited->lock);
    forget(awaited, hash, name);
    forget(awaited, anonymous_hash, name);
    pthread_mutex_unlock(&awaited->lock);
}

bool awaited_list(struct catalog_txn *txn, uint64_t since_ms, struct buffer *out)
{
    struct awaited *awaited = txn->catalog->awaited;
    bool is_complete;

    pthread_mutex_lock(&awaited->lock);
    LIST_FOR_EACH (item, &awaited->by_age) {
        const struct wait *wait = container_of(item, struct wait, by_age);

        if (wait->stamp_ms > since_ms) {
            pack_array(out, 2);
            pack_string(out, repository_of(wait));
            pack_digest(out, &wait->digest);
        }
    }
    is_complete = awaited->replaced_ms <= since_ms;
    pthread_mutex_unlock(&awaited->lock);
    return is_complete;
}
