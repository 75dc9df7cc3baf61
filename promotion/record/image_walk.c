#include "promotion/record/image_walk.h"

#include "base/bytes.h"
#include "base/capped.h"
#include "base/digest_set.h"
#include "base/error.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/image_cursor.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/content/walk_budget.h"
#include "store/catalog/replay.h"

constexpr int DEPTH_BEFORE = 3;               /* The depth limit below LEVEL_8. */
constexpr int MANIFESTS_MAX = REFERENCES_MAX; /* The largest index, and its images. */
constexpr int MANIFESTS_BEFORE = 1000;        /* Below LEVEL_7. */
constexpr int EDGES_MAX = 100000; /* In all manifests. Each costs a look-up, also in apply. */

struct walk {
    struct catalog_txn *txn;
    struct bytes repository;
    image_visit visit;
    void *data;
    bool skips_absent;
    bool skips_repeats;
    size_t n, n_max, n_references, n_free;
    struct digest_set entries, indexes; /* Those that were visited, and those that were entered. */
};

uint64_t image_reference_size(struct catalog_txn *txn, struct bytes repository,
                              const struct reference *ref)
{
    struct blob_record blob;
    enum error error = !replays_below(txn, LEVEL_7)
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

        if (++walk->n_references > EDGES_MAX || !walk_steps(walk->txn, &walk->n_free, 1)) {
            return false;
        }
        if (ref.kind == REFERENCE_MANIFEST) {
            manifest->is_index = true;
            continue;
        }
        size = image_reference_size(walk->txn, walk->repository, &ref);
        manifest->bytes = capped_add(manifest->bytes, size);
        manifest->has_external = manifest->has_external || ref.external;
        if (ref.kind == REFERENCE_LAYER) {
            manifest->layers++;
            manifest->layer_bytes = size > manifest->layer_bytes ? size : manifest->layer_bytes;
        }
    }
    return true;
}

static bool has_gap(const struct walk *walk, const struct image_cursor *cursor)
{
    return cursor->is_too_deep || (cursor->has_missing && !walk->skips_absent);
}

/* A gate's verdict depends on the platform, and on the attestations in the index, so only an entry
 * that repeats both can be left out. */
static bool is_repeat(struct walk *walk, const struct image_cursor *cursor)
{
    struct {
        uint8_t index[DIGEST_RAW_MAX], manifest[DIGEST_RAW_MAX];
        char platform[PLATFORM_TEXT_MAX + 1];
    } entry = {};
    struct digest key;

    if (!walk->skips_repeats || cursor->depth == 0) {
        return false;
    }
    memcpy(entry.index, cursor->parent->digest.raw, cursor->parent->digest.size);
    memcpy(entry.manifest, cursor->at->digest.raw, cursor->at->digest.size);
    memcpy(entry.platform, cursor->at->platform, strlen(cursor->at->platform));
    digest_of(DIGEST_SHA256, bytes_of(&entry, sizeof entry), &key);
    return !digest_set_add(&walk->entries, &key);
}

static bool is_entered_again(struct walk *walk, const struct image_cursor *cursor)
{
    return walk->skips_repeats && cursor->depth > 0 &&
           !digest_set_add(&walk->indexes, &cursor->at->digest);
}

/* Ends at the first gap, and returns false then: a part is missing, or a limit is exceeded. */
static bool walk_image(struct walk *walk, const struct digest *root)
{
    struct image_cursor cursor;
    bool is_whole = false;

    walk->n_free = WALK_FREE_STEPS;
    walk->skips_repeats = !replays_below(walk->txn, LEVEL_11);
    image_cursor_open(&cursor, walk->txn, walk->repository, root, IMAGE_EVERY_PATH);
    image_cursor_keep_old_limit(&cursor, DEPTH_BEFORE);
    while (image_cursor_next(&cursor)) {
        struct image_manifest manifest = {.digest = &cursor.at->digest,
                                          .record = &cursor.at->record,
                                          .index = cursor.depth > 0 ? &cursor.parent->record : NULL,
                                          .platform = cursor.at->platform,
                                          .is_root = cursor.depth == 0};

        if (is_repeat(walk, &cursor)) {
            image_cursor_skip(&cursor);
            continue;
        }
        is_whole = !has_gap(walk, &cursor) && ++walk->n <= walk->n_max && measure(walk, &manifest);
        if (!is_whole) {
            break;
        }
        walk->visit(walk->data, &manifest);
        if (!manifest.is_index || is_entered_again(walk, &cursor)) {
            image_cursor_skip(&cursor);
        }
    }
    digest_set_release(&walk->entries);
    digest_set_release(&walk->indexes);
    return image_cursor_close(&cursor, NULL) == OK && is_whole && !has_gap(walk, &cursor);
}

bool image_walk(struct catalog_txn *txn, struct bytes repository, const struct digest *root,
                image_visit visit, void *data)
{
    struct walk walk = {.txn = txn, .repository = repository, .visit = visit, .data = data};

    walk.n_max = replays_below(txn, LEVEL_7) ? MANIFESTS_BEFORE : MANIFESTS_MAX;
    return walk_image(&walk, root);
}

bool image_walk_present(struct catalog_txn *txn, struct bytes repository, const struct digest *root,
                        image_visit visit, void *data)
{
    struct walk walk = {
        .txn = txn, .repository = repository, .visit = visit, .data = data, .n_max = MANIFESTS_MAX};
    struct write_rule rule;

    catalog_write_rule(txn, repository, &rule);
    walk.skips_absent = rule.remote.size > 0;
    return walk_image(&walk, root);
}

bool image_search(struct catalog_txn *txn, struct bytes repository, const struct digest *root,
                  image_visit visit, void *data)
{
    struct image_cursor cursor;

    if (replays_below(txn, LEVEL_8)) {
        (void)image_walk(txn, repository, root, visit, data);
        return true;
    }
    image_cursor_open(&cursor, txn, repository, root, 0);
    while (image_cursor_next(&cursor)) {
        visit(data,
              &(struct image_manifest){.digest = &cursor.at->digest, .record = &cursor.at->record});
    }
    return image_cursor_close(&cursor, NULL) == OK;
}

bool image_is_attestation(const struct image_manifest *manifest)
{
    return !manifest->is_index && strcmp(manifest->platform, "unknown/unknown") == 0 &&
           !manifest_is_runnable(manifest->record);
}
