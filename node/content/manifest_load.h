#ifndef NODE_CONTENT_MANIFEST_LOAD_H
#define NODE_CONTENT_MANIFEST_LOAD_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/list.h"
#include "base/pool.h"
#include "node/content/cold.h"
#include "node/core/peers/peers.h"
#include "node/http/handler/pull_rule.h"
#include "store/catalog/content/holders.h"

#include <uv.h>

/* Loads the bytes of a manifest or a small blob from the worker's cache, this node's disk,
 * another holder or the bucket, and always checks them against their digest. Only what
 * pullable_find() finds can be loaded. The caller must have checked the right to the repository. */

struct manifest_load;
struct worker;

struct manifest_cache; /* One per worker; evicts the least recently used manifest. */

struct manifest_cache *manifest_cache_open(void);
void manifest_cache_close(struct manifest_cache *cache);
/* content is borrowed for the call. ERROR_UNAVAILABLE: no holder could be reached. */
typedef void (*manifest_load_cb)(struct manifest_load *load, enum error error,
                                 struct bytes content);

struct manifest_load {
    void *data; /* The owner's. */
    /* Private. */
    struct worker *worker;
    struct list link; /* In the queue for a read. */
    struct digest digest;
    struct buffer content;
    struct buffer *lent; /* During the callback: the content, unless it is from the cache. */
    size_t limit;
    bool is_beginning; /* Only the first `limit` bytes are wanted. */
    enum error status;
    struct pool_work work;
    struct peer_request request;
    uint64_t holders[HOLDERS_MAX];
    size_t n_holders, next_holder;
    struct cold_fetch cold; /* size 0: the bucket does not have it. */
    manifest_load_cb cb;
};

/* Load at most limit bytes. The callback may be called before this returns (on a cache hit). */
void pullable_load_start(struct worker *worker, struct manifest_load *load,
                         const struct pullable *content, size_t limit, manifest_load_cb cb);
/* The same for the first BLOB_BEGINNING_SIZE bytes of a blob, or more. Those of a longer blob are
 * not checked against its digest, and do not come from the bucket. */
constexpr size_t BLOB_BEGINNING_SIZE = 64 * 1024;
void pullable_load_beginning(struct worker *worker, struct manifest_load *load,
                             const struct pullable *blob, manifest_load_cb cb);

/* In the callback, after a success: keep the content, without copying it if it is large. The caller
 * frees the result, which is never NULL. */
uint8_t *manifest_load_take(struct manifest_load *load, struct bytes content);

/* These two call pullable_find() first, so no transaction may be open; the callback also gets its
 * errors. */
void manifest_load_start(struct worker *worker, struct manifest_load *load, struct bytes repository,
                         const struct digest *digest, manifest_load_cb cb);
void blob_load_start(struct worker *worker, struct manifest_load *load, struct bytes repository,
                     const struct digest *digest, size_t limit, manifest_load_cb cb);

#endif
