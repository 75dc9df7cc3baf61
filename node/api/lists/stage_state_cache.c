#include "node/api/lists/stage_state_cache.h"

#include "base/bytes.h"
#include "base/cache.h"
#include "base/digest.h"

/* The cache for `image list --stage` and `stage diff` takes up to 16 MiB of the memory for caches.
 * Results that do not fit are read again for each list. */
static struct cache_kind values = {.limit = 16 * CACHE_MIB,
                                   .reserve = 2 * CACHE_MIB,
                                   .idle_ms = (uint64_t)2 * 60 * 1000,
                                   .n_buckets = 8192};

bool stage_cache_find(const struct digest *key, struct buffer *out)
{
    void *value = cache_find(cache_shared(&values), cache_key_of_digest(key));

    if (value == NULL) {
        return false;
    }
    buffer_append(out, cache_value_bytes(value));
    cache_value_release(value);
    return true;
}

void stage_cache_add(const struct digest *key, struct bytes value)
{
    cache_add_copy(cache_shared(&values), cache_key_of_digest(key), value);
}
