#include "node/content/failing_shards.h"

#include "base/digest.h"
#include "store/blobs/blob_store.h"
#include "store/blobs/place.h"

#include <string.h>

static unsigned shard_of(const struct digest *digest)
{
    return (digest->algorithm == DIGEST_SHA256 ? 0 : BLOB_SHARDS / 2) + digest->raw[0];
}

void failing_shards_begin(struct failing_shards *shards, uint64_t now_ms)
{
    memset(shards->n_offered, 0, sizeof shards->n_offered);
    shards->is_retry = now_ms >= shards->retry_ms;
}

bool failing_shards_admit(struct failing_shards *shards, const struct digest *digest)
{
    unsigned shard = shard_of(digest);
    uint32_t number = shards->n_offered[shard]++, n_waiting = shards->n_waiting[shard];

    return n_waiting == 0 || (shards->is_retry && number == shards->turn % n_waiting);
}

bool failing_shards_end(struct failing_shards *shards, const struct small_blob *blobs, size_t n,
                        uint64_t now_ms)
{
    bool is_failing = false;

    if (shards->is_retry) {
        memset(shards->n_waiting, 0, sizeof shards->n_waiting);
        shards->turn++;
        shards->retry_ms = now_ms + FAILING_RETRY_MS;
    }
    for (size_t i = 0; i < n; i++) {
        unsigned shard = shard_of(&blobs[i].digest);

        if (!blobs[i].is_saved) {
            shards->n_waiting[shard] = shards->n_offered[shard];
        }
    }
    for (unsigned shard = 0; shard < BLOB_SHARDS; shard++) {
        is_failing |= shards->n_waiting[shard] > 0;
    }
    return is_failing;
}
