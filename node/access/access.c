#include "node/access/access.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"
#include "node/access/activity.h"
#include "node/access/logins.h"
#include "node/access/provider_failures.h"
#include "node/access/refusals.h"
#include "node/access/signature_cache.h"
#include "node/access/wanted.h"
#include "node/core/control/control.h"
#include "node/core/worker.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/members.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <stdlib.h>

struct access_cache {
    uv_mutex_t lock; /* Protects everything below. */
    enum open_access open;
    struct activity *activity;
    struct logins *logins;
    struct provider_failures *provider_failures;
    struct refusals *refusals;
    struct wanted *wanted;
    struct signature_cache *signature_cache;
    unsigned n_refreshing;
    uint64_t join_due_ms; /* When recent failed joins no longer count. */
};

struct access_cache *access_cache_open(enum open_access open)
{
    struct access_cache *cache = memory_zero(sizeof *cache);

    CHECK(uv_mutex_init(&cache->lock) == 0);
    cache->open = open;
    cache->activity = activity_open();
    cache->logins = logins_open();
    cache->provider_failures = provider_failures_open();
    cache->refusals = refusals_open();
    cache->wanted = wanted_open();
    cache->signature_cache = signature_cache_open();
    return cache;
}

enum open_access access_openness(const struct access_cache *cache)
{
    return cache->open;
}

struct activity *access_activity(struct access_cache *cache)
{
    return cache->activity;
}

struct logins *access_logins(struct access_cache *cache)
{
    return cache->logins;
}

struct provider_failures *access_provider_failures(struct access_cache *cache)
{
    return cache->provider_failures;
}

struct refusals *access_refusals(struct access_cache *cache)
{
    return cache->refusals;
}

struct wanted *access_wanted(struct access_cache *cache)
{
    return cache->wanted;
}

struct signature_cache *access_signature_cache(struct access_cache *cache)
{
    return cache->signature_cache;
}

void access_cache_close(struct access_cache *cache)
{
    PRE(cache->n_refreshing == 0);
    activity_close(cache->activity);
    logins_close(cache->logins);
    provider_failures_close(cache->provider_failures);
    refusals_close(cache->refusals);
    wanted_close(cache->wanted);
    signature_cache_close(cache->signature_cache);
    uv_mutex_destroy(&cache->lock);
    free(cache);
}

/* --- identities ------------------------------------------------------------------------------- */

void identity_clear(struct identity *identity)
{
    *identity = (struct identity){.kind = IDENTITY_ANONYMOUS};
    identity->size = (size_t)snprintf(identity->name, sizeof identity->name, "anonymous");
}

void identity_node(struct identity *identity, uint64_t node)
{
    *identity = (struct identity){.kind = IDENTITY_NODE};
    identity->size = (size_t)snprintf(identity->name, sizeof identity->name, "node/%llu",
                                      (unsigned long long)node);
}

enum error identity_from_actor(struct identity *identity, struct bytes actor)
{
    size_t i;

    if (actor.size == 0 || actor.size > ACTOR_MAX) {
        return ERROR_INVALID;
    }
    for (i = 0; i < actor.size; i++) {
        if (actor.data[i] <= 0x20 || actor.data[i] == 0x7f) {
            return ERROR_INVALID;
        }
    }
    *identity = (struct identity){
        .kind = bytes_equal_string(actor, "anonymous")             ? IDENTITY_ANONYMOUS
                : bytes_starts_with(actor, BYTES_LITERAL("node/")) ? IDENTITY_NODE
                                                                   : IDENTITY_USER,
        .size = actor.size};
    memcpy(identity->name, actor.data, actor.size);
    return OK;
}

/* --- deciding again --------------------------------------------------------------------------- */

static void refreshed_cb(struct control_read *read, enum error error)
{
    struct access_refresh *refresh = container_of(read, struct access_refresh, read);
    struct access_cache *cache = read->data;

    uv_mutex_lock(&cache->lock);
    cache->n_refreshing--;
    uv_mutex_unlock(&cache->lock);
    refresh->status = error;
    refresh->cb(refresh);
}

bool access_refresh(struct worker *worker, struct access_refresh *refresh, access_refresh_cb cb)
{
    struct access_cache *cache = worker->access;
    bool may;

    if (worker->control == NULL) { /* In unit tests. */
        return false;
    }
    uv_mutex_lock(&cache->lock);
    may = cache->n_refreshing < ACCESS_REFRESHES_MAX;
    cache->n_refreshing += may;
    uv_mutex_unlock(&cache->lock);
    if (may) {
        refresh->cb = cb;
        refresh->read.data = cache;
        control_read(worker, &refresh->read, refreshed_cb);
    }
    return may;
}

bool access_join_attempt(struct access_cache *cache)
{
    uint64_t now = clock_monotonic_ms(), due;
    bool may;

    uv_mutex_lock(&cache->lock);
    due = cache->join_due_ms > now ? cache->join_due_ms : now;
    may = due - now <= (uint64_t)(ACCESS_JOIN_BURST - 1) * ACCESS_JOIN_MS;
    if (may) {
        cache->join_due_ms = due + ACCESS_JOIN_MS;
    }
    uv_mutex_unlock(&cache->lock);
    return may;
}

/* --- members ---------------------------------------------------------------------------------- */

bool access_is_member(struct worker *worker, uint64_t node)
{
    struct member_record member;
    struct catalog_txn txn;
    bool is_member;

    if (worker->catalog == NULL) { /* In unit tests. */
        return true;
    }
    catalog_read(worker->catalog, &txn);
    is_member = catalog_member(&txn, node, &member) == OK;
    catalog_read_end(&txn);
    return is_member;
}
