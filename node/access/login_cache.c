#include "node/access/login_cache.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/password.h"
#include "node/access/directory_login.h"
#include "node/access/logins.h"
#include "node/core/worker.h"
#include "store/catalog/access/users.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/changes.h"
#include "store/catalog/command.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

constexpr unsigned SLOTS = 8192;

/* A remembered password. */
struct slot {
    uint8_t mac[32];
    char user[ACTOR_MAX + 1]; /* The account; "" for a wrong one. */
    uint64_t revision;        /* The account's revision. */
    uint64_t until_ms;
    uint64_t offline_until_ms; /* Until when it counts while the directory is silent. */
    uint64_t mappings;         /* login_check.mappings of the check. */
    bool must_change;          /* login_check.must_change of a refused one. */
};

struct login_cache {
    uv_mutex_t lock;
    struct slot right[SLOTS], wrong[SLOTS]; /* Separate, since strangers can fill wrong. */
};

struct login_cache *login_cache_open(void)
{
    struct login_cache *cache = memory_zero(sizeof *cache);

    CHECK(uv_mutex_init(&cache->lock) == 0);
    return cache;
}

void login_cache_close(struct login_cache *cache)
{
    uv_mutex_destroy(&cache->lock);
    memory_wipe(cache, sizeof *cache);
    free(cache);
}

static struct slot *slot_of(struct slot *slots, const uint8_t mac[32])
{
    return &slots[(mac[0] * 256u + mac[1]) % SLOTS];
}

void login_cache_put(struct login_cache *cache, const struct login_check *check, bool is_right,
                     uint64_t offline_ms)
{
    uint64_t now_ms = clock_monotonic_ms();
    struct slot *slot;

    PRE(!is_right || check->credentials.user.size > 0); /* No name marks a wrong one. */
    uv_mutex_lock(&cache->lock);
    slot = slot_of(cache->right, check->key);
    if (!is_right && password_hash_equal(slot->mac, check->key)) {
        *slot = (struct slot){.until_ms = 0}; /* It no longer works. */
    }
    slot = is_right ? slot : slot_of(cache->wrong, check->key);
    *slot = (struct slot){.until_ms = now_ms + (is_right ? DIRECTORY_RIGHT_MS : LOGINS_WRONG_MS)};
    slot->must_change = check->must_change;
    memcpy(slot->mac, check->key, sizeof slot->mac);
    if (is_right) {
        snprintf(slot->user, sizeof slot->user, BYTES_FMT, BYTES_ARG(check->credentials.user));
        slot->revision = check->revision;
        slot->mappings = check->mappings;
        slot->offline_until_ms = now_ms + offline_ms;
    }
    uv_mutex_unlock(&cache->lock);
}

void login_become(struct login_check *check, struct bytes user, uint64_t revision)
{
    credentials_become(&check->credentials, user);
    check->revision = revision;
}

/* Does the account still exist as it was when the password was right? */
static bool is_unchanged(const struct login_check *check, const struct slot *slot)
{
    struct user_record user;
    struct catalog_txn txn;
    bool is_same;

    catalog_read(check->worker->catalog, &txn);
    is_same = catalog_user(&txn, bytes_of_string(slot->user), &user) == OK &&
              user.revision == slot->revision && !user.is_blocked;
    catalog_read_end(&txn);
    return is_same;
}

enum error login_cache_get(struct login_cache *cache, struct login_check *check, bool is_offline)
{
    uint64_t now_ms = clock_monotonic_ms();
    struct slot slot;

    if (!is_offline) {
        check->mappings = catalog_last_change(check->worker->catalog, TABLE_MAPPINGS);
    }
    uv_mutex_lock(&cache->lock);
    slot = *slot_of(cache->right, check->key);
    if (!password_hash_equal(slot.mac, check->key)) {
        slot = *slot_of(cache->wrong, check->key);
    }
    uv_mutex_unlock(&cache->lock);
    if (!password_hash_equal(slot.mac, check->key) ||
        now_ms >= (is_offline ? slot.offline_until_ms : slot.until_ms)) {
        return ERROR_CANCELED;
    }
    if (slot.user[0] == '\0') {
        check->must_change = slot.must_change;
        return ERROR_UNAUTHORIZED;
    }
    if (!is_unchanged(check, &slot) || (!is_offline && slot.mappings != check->mappings)) {
        return ERROR_CANCELED;
    }
    login_become(check, bytes_of_string(slot.user), slot.revision);
    check->until_ms = slot.until_ms;
    return OK;
}
