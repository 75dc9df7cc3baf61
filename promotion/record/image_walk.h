#ifndef PROMOTION_RECORD_IMAGE_WALK_H
#define PROMOTION_RECORD_IMAGE_WALK_H

#include "base/bytes.h"
#include "base/error.h"

/* The manifests that make up an image: its root and, if that is an index, its children down to the
 * images. Attachments are left out: promotion/record/closure.h finds all content that moves. */

struct catalog_txn;
struct digest;
struct manifest_record;
struct reference;

/* The feature level from which gates check each image of an index where they used to check only the
 * index, and see the attestations that BuildKit puts into it. */
constexpr unsigned IMAGE_PARTS_LEVEL = 3;

struct image_manifest {
    const struct digest *digest;
    const struct manifest_record *record;
    const struct manifest_record *index; /* The index that names it; NULL for the root. */
    /* The platform in the index: "linux/arm64"; "": none, or this is the root. */
    const char *platform;
    bool is_index; /* It names other manifests. */
    bool is_root;
    uint64_t bytes;       /* The total size of the manifest, its config and its layers. */
    uint64_t layer_bytes; /* Size of the largest layer. */
    size_t layers;
    bool has_external; /* It has a foreign layer, which need not be pushed. */
};

/* The size of the stored blob, not the one that the manifest claims, unless the repository lacks
 * the blob (a foreign layer, or one that a remote has not fetched). */
uint64_t image_reference_size(struct catalog_txn *txn, struct bytes repository,
                              const struct reference *ref);

typedef void (*image_visit)(void *data, const struct image_manifest *manifest);

/* Visit the root first, then each manifest once for each index and platform that it is listed with
 * (below LEVEL_11: for each path to it); down to IMAGE_DEPTH_MAX, and at most 10,000 manifests and
 * 100,000 references. Returns false if a part of the image is missing, or it exceeds these limits
 * or the budget (store/catalog/content/walk_budget.h). */
bool image_walk(struct catalog_txn *txn, struct bytes repository, const struct digest *root,
                image_visit visit, void *data);

/* The same, but in the repository of a remote it skips the children that nobody has fetched. */
bool image_walk_present(struct catalog_txn *txn, struct bytes repository, const struct digest *root,
                        image_visit visit, void *data);

/* For questions of the form "does any manifest ...?": visit each one that the repository has, once,
 * with only digest and record set. Returns false if the walk stopped short, so that the answer is
 * unknown. Below LEVEL_8 it visits what image_walk() does, and returns true. */
[[nodiscard]] bool image_search(struct catalog_txn *txn, struct bytes repository,
                                const struct digest *root, image_visit visit, void *data);

/* True for a manifest of BuildKit's attestations, which an index lists like images. */
bool image_is_attestation(const struct image_manifest *manifest);

#endif
