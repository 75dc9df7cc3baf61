#ifndef STORE_CATALOG_CONTENT_CACHES_H
#define STORE_CATALOG_CONTENT_CACHES_H

#include "base/bytes.h"
#include "store/catalog/table.h"

#include <stdint.h>

/* Cache repositories are for content that can be recreated, such as layers that one build keeps for
 * the next. Their content has one copy, and is evicted to make room, least recently pushed or
 * pulled first (store/catalog/cached/evictions.h). Losing a copy does not count as damage
 * (is_replaceable in struct blob_record).
 *
 * A cache is a pattern of repositories with a size, which is the quota of the same pattern
 * (store/catalog/content/quota.h). Repositories of a pipeline and of remotes are never caches, even
 * if a pattern matches them: their content must stay. */

struct outcome;

/* The most existing manifests when a pattern becomes a cache: one entry has to visit them all. */
constexpr unsigned CACHE_BEGIN_MAX = 10000;

/* Is the repository a cache? Cheap while there are none. */
bool catalog_is_cache(struct catalog_txn *txn, struct bytes repository);
/* Does the pattern of any cache match the repository? It may still belong to a pipeline. */
bool cache_pattern_matches(struct catalog_txn *txn, struct bytes repository);
/* Is there a cache with exactly this pattern? */
bool catalog_has_cache(struct catalog_txn *txn, struct bytes glob);

/* The patterns of all caches, in bytewise order, each with the time since when it is one. */
#define CACHE_FOR_EACH(glob, since_ms, txn)                                                        \
    PAIR_FOR_EACH (glob, since_ms, table_cursor_under(txn, TABLE_CACHES, BYTES_NONE), cache_next)
bool cache_next(struct table_cursor *cursor, struct bytes *glob, uint64_t *since_ms);

/* --- for the catalog's own files -------------------------------------------------------------- */

/* For a new cache: put the existing manifests of its repositories into the order of evictions.
 * False: there are more than CACHE_BEGIN_MAX. */
bool caches_enqueue(struct catalog_txn *txn, struct bytes glob);
/* For a change of a pipeline's patterns. Repositories that the pipeline releases may become caches:
 * then their images enter the order of evictions, up to CACHE_BEGIN_MAX; others enter it with the
 * next push or pull. Before the change, caches_note_leaving() stores in *leaving the repositories
 * that match a cache and an old pattern of the pipeline, but none of its n new patterns. After it,
 * caches_take_freed() handles those that are caches now, and releases *leaving. */
void caches_note_leaving(struct catalog_txn *txn, struct bytes pipeline,
                         const struct bytes *patterns, size_t n, struct buffer *leaving);
void caches_take_freed(struct catalog_txn *txn, struct buffer *leaving);

/* May the pattern's quota get this size (QUOTA_NONE: none)? False: a cache needs one, and the
 * outcome has failed. */
bool cache_check_quota(struct catalog_txn *txn, struct bytes glob, uint64_t max_bytes,
                       struct outcome *outcome);

#endif
