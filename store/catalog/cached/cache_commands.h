#ifndef STORE_CATALOG_CACHED_CACHE_COMMANDS_H
#define STORE_CATALOG_CACHED_CACHE_COMMANDS_H

#include "base/bytes.h"

/* Creating and ending caches (store/catalog/content/caches.h). */

struct command_id;

constexpr unsigned CACHES_MAX = 100;

/* Turn the repositories of a pattern into a cache of at most max_bytes in total, or change its
 * size. Excess content is evicted at once, as far as one entry can, and the rest with the next
 * pushes. ERROR_INVALID: no pattern, or no size. ERROR_DENIED: there are CACHES_MAX already, or the
 * repositories have more than CACHE_BEGIN_MAX manifests. */
void command_cache_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                       struct bytes glob, uint64_t max_bytes);
/* Turn them into ordinary repositories again, without a quota for that pattern. ERROR_NOT_FOUND. */
void command_cache_delete(struct buffer *out, const struct command_id *id, struct bytes actor,
                          struct bytes glob);

#endif
