#include "store/catalog/content/evictable.h"

#include "base/bytes.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/caches.h"
#include "store/catalog/content/quota.h"
#include "store/catalog/matching.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/table.h"

void catalog_remote_usage(struct catalog_txn *txn, struct bytes name, struct usage *out)
{
    struct bytes repository;
    struct table_key prefix;

    *out = (struct usage){};
    if (name.size == 0 || name.size > REMOTE_NAME_MAX) {
        return;
    }
    prefix = remote_prefix(name);
    REPOSITORY_FOR_EACH_UNDER (repository, txn, table_key_view(&prefix)) {
        struct usage usage;

        catalog_usage(txn, repository, &usage);
        out->bytes += usage.bytes;
        out->tags += usage.tags;
        out->unnamed += usage.unnamed;
    }
}

bool repository_is_evictable(struct catalog_txn *txn, struct bytes repository)
{
    return remote_of_repository(txn, repository, NULL) || catalog_is_cache(txn, repository);
}

bool evictable_may_match(struct catalog_txn *txn, struct bytes glob)
{
    ptrdiff_t star = bytes_find(glob, '*'), slash = bytes_find(glob, '/');

    return table_count(txn, TABLE_CACHES) > 0 ||
           (table_count(txn, TABLE_REMOTES) > 0 &&
            ((star >= 0 && (slash < 0 || star < slash)) || remote_of_repository(txn, glob, NULL)));
}

struct usage evictable_usage(struct catalog_txn *txn, struct bytes glob)
{
    struct usage sum = {}, usage;
    struct bytes repository;
    struct quota quota;

    if (catalog_has_cache(txn, glob) && catalog_quota(txn, glob, &quota) == OK) {
        /* All of it, except matching stages. */
        return (struct usage){.bytes = quota.used.bytes - quota.used.unnamed,
                              .tags = quota.used.tags};
    }
    if (!evictable_may_match(txn, glob)) {
        return sum;
    }
    REPOSITORY_FOR_EACH_MATCH (repository, txn, glob) {
        if (repository_is_evictable(txn, repository)) {
            catalog_usage(txn, repository, &usage);
            sum.bytes += usage.bytes - usage.unnamed;
            sum.tags += usage.tags;
        }
    }
    return sum;
}
