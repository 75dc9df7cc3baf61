#include "store/catalog/cached/freeable.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/digest_set.h"
#include "base/error.h"
#include "store/catalog/cached/evictions.h"
#include "store/catalog/catalog_state.h"
#include "store/catalog/command.h"
#include "store/catalog/content/content.h"
#include "store/catalog/content/evictable.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/image_cursor.h"
#include "store/catalog/content/leases.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/matching.h"
#include "store/catalog/mirrors/mirrored_tags.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"
#include "store/catalog/untagged_lifetime.h"

constexpr unsigned DEPTH_BEFORE = 7; /* The depth limit below LEVEL_8. */

/* What stays in one repository. */
struct staying {
    struct catalog_txn *txn;
    struct bytes repository;
    struct digest_set manifests, blobs; /* Images share content, which counts once. */
    bool has_manifests;
    bool is_partial; /* A walk stopped short, so more may stay than usage says. */
    struct usage usage;
};

static void keep_blob(struct staying *staying, const struct digest *digest)
{
    struct blob_record blob;

    if (reference_count(staying->txn, staying->repository, digest) > 0 &&
        catalog_linked_blob(staying->txn, staying->repository, digest, &blob) == OK &&
        digest_set_add(&staying->blobs, digest)) {
        staying->usage.bytes += blob.size;
    }
}

static void keep_manifest(struct staying *staying, const struct digest *digest)
{
    struct image_cursor cursor;
    struct reference reference;

    image_cursor_open(&cursor, staying->txn, staying->repository, digest, IMAGE_WITH_REFERRERS);
    image_cursor_keep_old_limit(&cursor, DEPTH_BEFORE);
    while (image_cursor_next(&cursor)) {
        if (!digest_set_add(&staying->manifests, &cursor.at->digest)) {
            image_cursor_skip(&cursor);
            continue;
        }
        staying->has_manifests = true;
        staying->usage.bytes += cursor.at->record.size;
        staying->usage.tags +=
            catalog_count_tags(staying->txn, staying->repository, &cursor.at->digest, SIZE_MAX);
        REFERENCE_FOR_EACH (reference, &cursor.at->record) {
            if (reference.kind != REFERENCE_MANIFEST) {
                keep_blob(staying, &reference.digest);
            }
        }
    }
    staying->is_partial |= image_cursor_close(&cursor, NULL) != OK;
}

static void keep_reference(struct staying *staying, const struct reference *reference)
{
    if (reference->kind == REFERENCE_MANIFEST) {
        keep_manifest(staying, &reference->digest);
    } else {
        keep_blob(staying, &reference->digest);
    }
}

/* Keep the images of a remote's mirrored tags or, while it is frozen, of all its ordinary tags. */
static void keep_tagged(struct staying *staying)
{
    struct remote_record remote;
    struct tag_record record;
    struct digest subject;
    struct bytes tag;

    if (!remote_of_repository(staying->txn, staying->repository, &remote) ||
        (remote.frozen_ms == 0 && table_count(staying->txn, TABLE_MIRRORS) == 0)) {
        return;
    }
    TAG_RECORD_FOR_EACH (tag, record, staying->txn, staying->repository) {
        if (!tag_subject(tag, &subject) &&
            (remote.frozen_ms > 0 || tag_is_mirrored(staying->txn, staying->repository, tag))) {
            keep_manifest(staying, &record.digest);
        }
    }
}

/* Keep what tags attach to the manifests that stay. */
static void keep_attached(struct staying *staying)
{
    struct tag_record record;
    struct digest subject;
    struct bytes tag;

    TAG_RECORD_FOR_EACH (tag, record, staying->txn, staying->repository) {
        if (tag_subject(tag, &subject) && digest_set_has(&staying->manifests, &subject)) {
            keep_manifest(staying, &record.digest);
        }
    }
}

static struct usage staying_usage(struct catalog_txn *txn, struct bytes repository,
                                  const struct arrival *arrival, uint64_t now_ms)
{
    struct staying staying = {.txn = txn, .repository = repository};
    struct lease lease;

    LEASE_FOR_EACH (lease, txn, repository, NULL, now_ms) {
        keep_manifest(&staying, &lease.digest);
    }
    keep_tagged(&staying);
    if (staying.has_manifests) {
        keep_attached(&staying);
    }
    if (arrival != NULL && bytes_equal(arrival->repository, repository)) {
        for (size_t i = 0; i < arrival->n_references; i++) {
            keep_reference(&staying, &arrival->references[i]);
        }
    }
    digest_set_release(&staying.manifests);
    digest_set_release(&staying.blobs);
    if (staying.is_partial) { /* Nothing is evicted for room that may not exist. */
        catalog_usage(txn, repository, &staying.usage);
    }
    return staying.usage;
}

struct usage freeable_usage(struct catalog_txn *txn, struct bytes glob,
                            const struct arrival *arrival, uint64_t now_ms)
{
    struct bytes repository;
    struct usage sum = {};

    if (!evictable_may_match(txn, glob)) {
        return sum;
    }
    REPOSITORY_FOR_EACH_MATCH (repository, txn, glob) {
        struct usage all, staying;

        if (!repository_is_evictable(txn, repository)) {
            continue;
        }
        catalog_usage(txn, repository, &all);
        staying = staying_usage(txn, repository, arrival, now_ms);
        all.bytes -= all.unnamed;
        sum.bytes += all.bytes > staying.bytes ? all.bytes - staying.bytes : 0;
        sum.tags += all.tags > staying.tags ? all.tags - staying.tags : 0;
    }
    return sum;
}

bool breach_can_be_repaired(const struct command_context *context,
                            const struct quota_breach *breach)
{
    struct bytes glob = bytes_of(breach->glob, breach->size);
    struct usage room;

    if (breach->short_bytes + breach->short_tags == 0) {
        return false;
    }
    room = !replays_below(context->txn, LEVEL_7)
               ? freeable_usage(context->txn, glob, NULL, context->now_ms)
               : evictable_usage(context->txn, glob);
    return room.bytes >= breach->short_bytes && room.tags >= breach->short_tags;
}
