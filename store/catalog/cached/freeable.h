#ifndef STORE_CATALOG_CACHED_FREEABLE_H
#define STORE_CATALOG_CACHED_FREEABLE_H

#include "base/bytes.h"
#include "store/catalog/content/quota.h"

/* The room that eviction (store/catalog/cached/evictions.h) could make under a quota. */

struct catalog_txn;
struct command_context;
struct quota_breach;
struct reference;

/* Content that is about to be pushed. */
struct arrival {
    struct bytes repository;
    /* A manifest's references. They stay, whoever else has them. */
    const struct reference *references;
    size_t n_references;
};

/* The bytes and tags of the matching remotes and caches, without blobs that no manifest names, and
 * without images that stay: leased ones, mirrored ones, and tagged ones of a frozen remote. arrival
 * may be NULL. now_ms: the time of day, for leases. Walks the repositories, and the images that
 * stay; a repository in which such a walk stops short offers no room. */
struct usage freeable_usage(struct catalog_txn *txn, struct bytes glob,
                            const struct arrival *arrival, uint64_t now_ms);
/* In apply: would the eviction of more images than one command may evict satisfy the quota? */
bool breach_can_be_repaired(const struct command_context *context,
                            const struct quota_breach *breach);

#endif
