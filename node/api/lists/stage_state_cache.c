#include "node/api/lists/stage_state_cache.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/cache.h"
#include "base/digest.h"
#include "base/json.h"
#include "promotion/record/image_walk.h"
#include "promotion/scans/image_scan.h"
#include "store/catalog/scans/scans.h"

#include <stdlib.h>

/* The cache for `image list --stage` and `stage diff` takes up to 16 MiB of the memory for caches.
 * Results that do not fit are read again for each list. */
static struct cache_kind values = {.limit = 16 * CACHE_MIB,
                                   .reserve = 2 * CACHE_MIB,
                                   .idle_ms = (uint64_t)2 * 60 * 1000,
                                   .n_buckets = 8192};

void stage_cache_key(json_t *inputs_taken, struct digest *out)
{
    char *text = json_dumps(inputs_taken, JSON_COMPACT);

    CHECK(text != NULL);
    digest_of(DIGEST_SHA256, bytes_of_string(text), out);
    free(text);
    json_decref(inputs_taken);
}

json_t *stage_cache_report(const struct image_report *report)
{
    return json_pack("[o, o, o, O, I, b]", json_of_digest(report->manifest->digest),
                     json_of_digest(&report->stored.digest), json_of_text(report->signer),
                     report->summary,
                     (json_int_t)(report->result != NULL ? report->result->database_ms : 0),
                     (int)report->is_deleted);
}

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
