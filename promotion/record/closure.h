#ifndef PROMOTION_RECORD_CLOSURE_H
#define PROMOTION_RECORD_CLOSURE_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "store/catalog/name.h"

/* The closure of a manifest in a repository: all content that must move with it. It depends only on
 * replicated facts, so any node finds the same closure at the same log index.
 *
 * From the root: the children of an index, configs, layers, and for every manifest on the way its
 * referrers and attachments by the tag schemes (sha256-<hex>, sha256-<hex>.sig, .att, .sbom), again
 * with their closures. Foreign layers that were never pushed are left out, and BuildKit's
 * attestations count only as children (store/catalog/content/index_parts.h). The result does not
 * depend on the order of the search: entries are sorted by digest and carry the union of the roles
 * in which they were found. */

struct catalog_txn;
struct manifest_record;

/* Room for the largest manifest that a push takes, and for the largest index with six digests for
 * each of its images. A proof stores them all in one record (promotion/record/proof.c). */
constexpr int CLOSURE_DIGESTS_MAX = 60000;
/* The limit below LEVEL_7. */
constexpr int CLOSURE_DIGESTS_BEFORE = 5000;
/* The limit on references to follow, however few digests they lead to: all other commands wait
 * while apply follows them. The images of a promotion share the limit. */
constexpr int CLOSURE_EDGES_MAX = 100000;
/* They also share this limit on the manifests that each gate checks. One costs a gate as much as a
 * hundred references. */
constexpr int CLOSURE_VISITS_MAX = 10000;

enum closure_role : uint8_t {
    CLOSURE_MANIFEST = 1, /* A manifest; otherwise a blob. */
    CLOSURE_CHILD = 2,    /* Named by an index. */
    CLOSURE_CONFIG = 4,
    CLOSURE_LAYER = 8,
    CLOSURE_REFERRER = 16,
    CLOSURE_ATTACHMENT = 32, /* By a tag of the tag schemes. */
};

struct closure_entry {
    struct digest digest;
    uint64_t size;
    unsigned roles;
    bool is_unread; /* Set by closure_check_images(). */
};

/* A tag of the tag schemes that moves along. */
struct closure_tag {
    char name[TAG_MAX_SIZE + 1];
    struct digest digest;
};

struct closure {
    struct closure_entry *entries; /* By digest. */
    size_t n;
    struct closure_tag *tags; /* By name. */
    size_t n_tags;
    uint64_t bytes;     /* Sum of the sizes. */
    struct digest hash; /* Over entries and tags: equal closures, equal hash. */
    size_t edges;       /* References followed to find it. */
    size_t n_unread;    /* Entries with is_unread. */
    /* Private. */
    size_t capacity, tags_capacity;
    size_t *slots; /* Open-addressed index from digest to entry, while it is built. */
};

/* ERROR_MANIFEST_UNKNOWN: the repository does not hold root. ERROR_MANIFEST_BLOB_UNKNOWN: a part of
 * the closure is not in the repository (the sentence names it). ERROR_TOO_LARGE: it exceeds the
 * limits. Release with closure_release() only after OK. */
enum error closure_find(struct catalog_txn *txn, struct bytes repository, const struct digest *root,
                        struct closure *out, struct reason *why);
void closure_release(struct closure *closure);
/* Let a further tag move along. This changes neither the order of the others nor the hash. */
void closure_add_tag(struct closure *closure, const char *name, const struct digest *digest);

/* True if some engine would run the manifest, provided that its layers are archives. */
bool closure_has_image_config(const struct manifest_record *manifest);

/* Gates check only the images that the root names. Everything else in the closure must be evidence,
 * not runnable images; otherwise ERROR_INVALID with a sentence. Content that the target already
 * holds is allowed. root NULL: gates check none of it. The manifests that each gate checks are
 * added to *n_visits, unless that is NULL. ERROR_TOO_LARGE: as for image_check_depth().
 *
 * From LEVEL_12 on, the content of layers decides, too (layer_forms.h). Those that a node still has
 * to read are marked with is_unread, and the closure must not move while there are any. */
enum error closure_check_images(struct catalog_txn *txn, struct bytes source, struct bytes target,
                                const struct digest *root, struct closure *closure,
                                size_t *n_visits, struct reason *why);

#endif
