/* cache.put: [pattern, max bytes]; cache.delete: [pattern]. */

#include "store/catalog/cached/cache_commands.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/apply.h"
#include "store/catalog/cached/evictions.h"
#include "store/catalog/catalog_state.h"
#include "store/catalog/command.h"
#include "store/catalog/content/caches.h"
#include "store/catalog/content/quota.h"
#include "store/catalog/content/wanted_copies.h"
#include "store/catalog/name.h"
#include "store/catalog/table.h"

#include <string.h>

void command_cache_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                       struct bytes glob, uint64_t max_bytes)
{
    command_begin(out, COMMAND_CACHE_PUT, id, actor);
    pack_array(out, 2);
    pack_string(out, glob);
    pack_uint(out, max_bytes);
}

void command_cache_delete(struct buffer *out, const struct command_id *id, struct bytes actor,
                          struct bytes glob)
{
    command_begin(out, COMMAND_CACHE_DELETE, id, actor);
    pack_array(out, 1);
    pack_string(out, glob);
}

/* Make the pattern a cache. False: the outcome has failed. */
static bool cache_begin(const struct command_context *context, struct bytes glob,
                        struct outcome *outcome)
{
    if (table_count(context->txn, TABLE_CACHES) >= CACHES_MAX) {
        (void)outcome_fail(outcome, ERROR_DENIED, "the limit of %u caches is reached", CACHES_MAX);
        return false;
    }
    number_put(context->txn, TABLE_CACHES, glob, context->stamp_ms);
    if (!caches_enqueue(context->txn, glob)) {
        (void)outcome_fail(
            outcome, ERROR_DENIED,
            "the repositories that match " BYTES_FMT
            " have more than %u images: delete some first, or use a new name for the cache",
            BYTES_ARG(glob), CACHE_BEGIN_MAX);
        return false;
    }
    copies_recount(context->txn);
    return true;
}

void apply_cache_put(const struct command_context *context, struct unpacker *body,
                     struct outcome *outcome)
{
    struct quota quota;
    uint64_t max_bytes;
    struct bytes glob;

    unpack_array_of(body, 2);
    glob = unpack_string(body, NAME_MAX_SIZE);
    max_bytes = unpack_uint(body);
    if (!body_check(body, outcome)) {
        return;
    }
    if (glob.size == 0 || bytes_find(glob, '\0') >= 0 || max_bytes == 0 ||
        max_bytes == QUOTA_NONE) {
        (void)outcome_fail(outcome, ERROR_INVALID,
                           "a cache requires a repository pattern and a size");
        return;
    }
    if (!catalog_has_cache(context->txn, glob) && !cache_begin(context, glob, outcome)) {
        return;
    }
    if (catalog_quota(context->txn, glob, &quota) != OK) { /* Otherwise keep its limit of tags. */
        quota = (struct quota){.max_tags = QUOTA_NONE};
    }
    quota.max_bytes = max_bytes;
    if (quota_set(context, glob, &quota, outcome)) {
        struct quota_breach breach = {.size = glob.size};

        memcpy(breach.glob, glob.data, glob.size);
        (void)evict_for_quota(context, &breach, &quota);
    }
}

void apply_cache_delete(const struct command_context *context, struct unpacker *body,
                        struct outcome *outcome)
{
    struct bytes glob;
    enum error error;

    unpack_array_of(body, 1);
    glob = unpack_string(body, NAME_MAX_SIZE);
    if (!body_check(body, outcome)) {
        return;
    }
    if (!catalog_has_cache(context->txn, glob)) {
        (void)outcome_fail(outcome, ERROR_NOT_FOUND, "there is no cache " BYTES_FMT,
                           BYTES_ARG(glob));
        return;
    }
    error = table_delete(context->txn, TABLE_CACHES, glob);
    CHECK(error == OK);
    error = table_delete(context->txn, TABLE_QUOTAS, glob);
    CHECK(error == OK); /* The quota ends with the cache. */
    copies_recount(context->txn);
}
