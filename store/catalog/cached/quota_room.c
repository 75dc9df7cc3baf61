#include "store/catalog/cached/quota_room.h"

#include "base/capped.h"
#include "base/digest.h"
#include "store/catalog/cached/freeable.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/content/grace.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/quota.h"
#include "store/catalog/matching.h"

constexpr unsigned QUOTA_NAMES_MAX = 1000;
constexpr uint64_t UNNAMED_MIN = 1 << 30;

/* Content that a client wants to add to a repository. */
struct addition {
    struct arrival arrival;
    uint64_t size, now_ms;
    bool is_named; /* By a manifest in the same push. */
};

/* Limits unnamed content, so that it cannot fill the disks: to the size of the quota, but at least
 * UNNAMED_MIN. */
static enum error check_unnamed(struct catalog_txn *txn, uint64_t size, struct bytes glob,
                                const struct quota *quota, struct reason *why)
{
    uint64_t more = quota->max_bytes > UNNAMED_MIN ? quota->max_bytes : UNNAMED_MIN;
    struct collection_setting setting;

    if (quota->used.bytes + size <= capped_add(quota->max_bytes, more)) {
        return OK;
    }
    catalog_collection_setting(txn, &setting);
    return fail(why, ERROR_DENIED,
                "the repositories that match " BYTES_FMT
                " hold %llu bytes, most of which no manifest references. That content is removed "
                "automatically, which frees space within %llu minutes",
                BYTES_ARG(glob), (unsigned long long)quota->used.bytes,
                (unsigned long long)(setting.grace_ms / 40000 + 1));
}

static enum error check_quotas(struct catalog_txn *txn, const struct addition *addition,
                               struct reason *why)
{
    GLOB_ROW_FOR_EACH (row, txn, TABLE_QUOTAS, addition->arrival.repository, BYTES_NONE) {
        struct bytes glob = row.key;
        struct quota quota;
        enum error error;
        uint64_t bytes;

        quota_unpack(row.value, &quota);
        bytes = quota.used.bytes - quota.used.unnamed + addition->size;
        if (bytes > quota.max_bytes) {
            bytes -= freeable_usage(txn, glob, &addition->arrival, addition->now_ms).bytes;
        }
        if (bytes > quota.max_bytes) {
            return quota_refuse_bytes(txn, glob, &quota, bytes, why);
        }
        error = addition->is_named ? OK : check_unnamed(txn, addition->size, glob, &quota, why);
        if (error != OK) {
            return error;
        }
    }
    return OK;
}

/* `docker push` sends the digest only after the upload. Until then, the blob might be one that the
 * repository already has, which needs no quota. The exception is a blob that is larger than
 * everything in the repository together, because such a blob must be new. */
static bool may_be_there(struct catalog_txn *txn, struct bytes repository,
                         const struct digest *digest, uint64_t size)
{
    struct usage usage;

    if (digest != NULL) {
        return catalog_link(txn, repository, digest) == OK;
    }
    catalog_usage(txn, repository, &usage);
    return size <= usage.bytes;
}

enum error catalog_quota_room(struct catalog_txn *txn, struct bytes repository,
                              const struct digest *digest, uint64_t size, uint64_t now_ms,
                              struct reason *why)
{
    const struct addition blob = {
        .arrival = {.repository = repository}, .size = size, .now_ms = now_ms};

    return size == 0 || may_be_there(txn, repository, digest, size) ? OK
                                                                    : check_quotas(txn, &blob, why);
}

/* Bytes of the repository that begin to count once a manifest refers to them. */
static uint64_t named_bytes(struct catalog_txn *txn, struct bytes repository,
                            const struct reference *references, size_t n)
{
    uint64_t bytes = 0;

    if (n > QUOTA_NAMES_MAX) {
        return 0;
    }
    for (size_t i = 0; i < n; i++) {
        const struct digest *digest = &references[i].digest;
        size_t k = 0;

        while (k < i && !digest_equal(&references[k].digest, digest)) {
            k++;
        }
        if (k == i) {
            bytes += grace_unnamed(txn, repository, digest);
        }
    }
    return bytes;
}

enum error catalog_quota_manifest_room(struct catalog_txn *txn, struct bytes repository,
                                       uint64_t size, const struct reference *references, size_t n,
                                       uint64_t now_ms, struct reason *why)
{
    const struct addition manifest = {.arrival = {repository, references, n},
                                      .size = size + named_bytes(txn, repository, references, n),
                                      .now_ms = now_ms,
                                      .is_named = true};

    return check_quotas(txn, &manifest, why);
}
