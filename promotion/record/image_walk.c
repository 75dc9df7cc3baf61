#include "promotion/record/image_walk.h"

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/level.h"

#define LEVELS_MAX       4
#define MANIFESTS_MAX    REFERENCES_MAX /* The largest index, and its images. */
#define MANIFESTS_BEFORE 1000           /* Below LEVEL_GUARANTEES. */
#define EDGES_MAX        100000         /* In all manifests. Each costs a look-up, also in apply. */

struct walk {
    struct catalog_txn *txn;
    struct bytes repository;
    image_visit visit;
    void *data;
    unsigned level;
    bool skips_absent;
    size_t n, n_max, n_references;
};

uint64_t image_reference_size(struct catalog_txn *txn, struct bytes repository,
                              const struct reference *ref)
{
    struct blob_record blob;
    enum error error = catalog_level(txn) >= LEVEL_GUARANTEES
                           ? catalog_linked_blob(txn, repository, &ref->digest, &blob)
                           : catalog_blob(txn, &ref->digest, &blob);

    return error == OK ? blob.size : ref->size;
}

/* Fill in what the manifest's references add up to. False: the image has too many. */
static bool measure(struct walk *walk, struct image_manifest *manifest)
{
    struct reference ref;

    manifest->bytes = manifest->record->size;
    REFERENCE_FOR_EACH (ref, manifest->record) {
        uint64_t size;

        if (++walk->n_references > EDGES_MAX) {
            return false;
        }
        if (ref.kind == REFERENCE_MANIFEST) {
            manifest->is_index = true;
            continue;
        }
        size = image_reference_size(walk->txn, walk->repository, &ref);
        manifest->bytes = size < UINT64_MAX - manifest->bytes ? manifest->bytes + size : UINT64_MAX;
        manifest->has_external = manifest->has_external || ref.external;
        if (ref.kind == REFERENCE_LAYER) {
            manifest->layers++;
            manifest->layer_bytes = size > manifest->layer_bytes ? size : manifest->layer_bytes;
        }
    }
    return true;
}

static bool is_skipped(const struct walk *walk, const struct digest *child)
{
    struct manifest_record record;

    return walk->skips_absent &&
           catalog_manifest(walk->txn, walk->repository, child, &record) != OK;
}

/* False: a part is missing, or a limit is exceeded. */
static bool walk_manifest(struct walk *walk, const struct manifest_record *index,
                          const struct digest *digest, const char *platform)
{
    struct manifest_record record;
    struct image_manifest manifest = {.digest = digest,
                                      .record = &record,
                                      .index = index,
                                      .platform = platform,
                                      .is_root = walk->n == 0};
    struct reference ref;

    if (walk->level == LEVELS_MAX || ++walk->n > walk->n_max ||
        catalog_manifest(walk->txn, walk->repository, digest, &record) != OK ||
        !measure(walk, &manifest)) {
        return false;
    }
    walk->visit(walk->data, &manifest);
    walk->level++;
    REFERENCE_FOR_EACH (ref, &record) {
        if (ref.kind == REFERENCE_MANIFEST && !is_skipped(walk, &ref.digest) &&
            !walk_manifest(walk, &record, &ref.digest, ref.platform)) {
            return false;
        }
    }
    walk->level--;
    return true;
}

bool image_walk(struct catalog_txn *txn, struct bytes repository, const struct digest *root,
                image_visit visit, void *data)
{
    struct walk walk = {.txn = txn, .repository = repository, .visit = visit, .data = data};

    walk.n_max = catalog_level(txn) >= LEVEL_GUARANTEES ? MANIFESTS_MAX : MANIFESTS_BEFORE;
    return walk_manifest(&walk, NULL, root, "");
}

bool image_walk_present(struct catalog_txn *txn, struct bytes repository, const struct digest *root,
                        image_visit visit, void *data)
{
    struct walk walk = {
        .txn = txn, .repository = repository, .visit = visit, .data = data, .n_max = MANIFESTS_MAX};
    struct write_rule rule;

    catalog_write_rule(txn, repository, &rule);
    walk.skips_absent = rule.remote.size > 0;
    return walk_manifest(&walk, NULL, root, "");
}

bool image_is_attestation(const struct image_manifest *manifest)
{
    return !manifest->is_index && strcmp(manifest->platform, "unknown/unknown") == 0 &&
           !manifest_is_runnable(manifest->record);
}
