#ifndef STORE_CATALOG_CONTENT_PLATFORMS_H
#define STORE_CATALOG_CONTENT_PLATFORMS_H

#include "base/bytes.h"
#include "base/digest.h"

/* The runnable platforms below an index, found by its digest alone: in whichever repository it is,
 * and also after its deletion, until it is collected. Unlike image_cursor.h, this has no limit for
 * the depth, and can go on later where the catalog did not know a manifest yet. */

struct catalog_txn;
struct manifest_record;

/* The lists here are packed digests, one after the other. */
#define DIGEST_LIST_FOR_EACH(digest, list)                                                         \
    for (struct bytes rest_of_##digest = (list); digest_list_take(&rest_of_##digest, &(digest));)
bool digest_list_take(struct bytes *list, struct digest *out);

struct platforms {
    /* The platforms. An entry of an index whose manifest is unknown counts as one, unless the index
     * marks it as an attestation. */
    struct buffer found;
    /* What may lead to more: the digests that the catalog does not know as manifests, and those
     * that were left after IMAGE_ENTRIES_MAX entries. */
    struct buffer unread;
};

/* Walk down from each digest of the list `unread`. The result begins with the list `known`, and
 * repeats none of it. It borrows nothing; release it. */
void platforms_find(struct catalog_txn *txn, struct bytes known, struct bytes unread,
                    struct platforms *out);
void platforms_release(struct platforms *platforms);

/* A hash of the digests of an image's config and layers, in their order. Manifests that differ only
 * in annotations or media types have the same. False: it has no image's config, or no layer. */
bool image_fingerprint(const struct manifest_record *manifest, struct digest *out);
/* For each image of the list `images` that the catalog knows, append its fingerprint to the list
 * `fingerprints`, unless it is there already. */
void image_fingerprints_add(struct catalog_txn *txn, struct bytes images,
                            struct buffer *fingerprints);

#endif
