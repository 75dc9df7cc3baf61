#include "store/catalog/content/image_cursor.h"

#include "base/assert.h"
#include "store/catalog/content/walk_budget.h"
#include "store/catalog/replay.h"

#include <string.h>

bool manifest_has_index_type(const struct manifest_record *manifest)
{
    return bytes_equal(manifest->media_type,
                       BYTES_LITERAL("application/vnd.oci.image.index.v1+json")) ||
           bytes_equal(manifest->media_type,
                       BYTES_LITERAL("application/vnd.docker.distribution.manifest.list.v2+json"));
}

enum error image_fail_too_deep(struct reason *why)
{
    return fail(why, ERROR_TOO_LARGE,
                "the image is nested too deeply: the limit is %u levels of indexes",
                IMAGE_DEPTH_MAX);
}

/* --- the cursor ------------------------------------------------------------------------------- */

void image_cursor_open(struct image_cursor *cursor, struct catalog_txn *txn,
                       struct bytes repository, const struct digest *root, unsigned flags)
{
    *cursor = (struct image_cursor){.txn = txn,
                                    .repository = repository,
                                    .root = *root,
                                    .flags = flags,
                                    .n_free = WALK_FREE_STEPS,
                                    .depth_max = IMAGE_DEPTH_MAX};
}

void image_cursor_keep_old_limit(struct image_cursor *cursor, unsigned depth_max)
{
    PRE(!cursor->has_started && depth_max <= IMAGE_DEPTH_MAX);
    if (replays_below(cursor->txn, LEVEL_8)) {
        cursor->has_old_limit = true;
        cursor->depth_max = depth_max;
        cursor->flags |= IMAGE_EVERY_PATH;
    }
}

/* Make the manifest the current one. Returns false if the walk passes over it. */
static bool push_frame(struct image_cursor *cursor, const struct reference *manifest)
{
    const struct digest *digest = &manifest->digest;
    /* The root stays out of the set, so that a walk over a single manifest allocates nothing. */
    bool is_tracked = cursor->n_frames > 0 && (cursor->flags & IMAGE_EVERY_PATH) == 0;
    struct manifest_record record;
    struct image_frame *frame;

    if (is_tracked &&
        (digest_equal(digest, &cursor->root) || digest_set_has(&cursor->seen, digest))) {
        return false;
    }
    if (catalog_manifest(cursor->txn, cursor->repository, digest, &record) != OK) {
        cursor->has_missing = true;
        return false;
    }
    if (cursor->n_frames > cursor->depth_max) {
        cursor->is_too_deep = true;
        return false;
    }
    if (is_tracked) {
        digest_set_add(&cursor->seen, digest);
    }
    cursor->depth = cursor->n_frames++;
    frame = &cursor->frames[cursor->depth];
    frame->digest = *digest;
    frame->record = record;
    memcpy(frame->platform, manifest->platform, sizeof frame->platform);
    frame->is_index = manifest_has_index_type(&record);
    frame->references = unpack_items(record.references);
    if ((cursor->flags & IMAGE_WITH_REFERRERS) != 0) {
        frame->referrers = referrer_cursor(cursor->txn, cursor->repository, digest);
    }
    cursor->at = frame;
    cursor->parent = cursor->depth > 0 ? frame - 1 : NULL;
    return true;
}

static void pop_frame(struct image_cursor *cursor)
{
    PRE(cursor->n_frames > 0);
    cursor->n_frames--;
    if ((cursor->flags & IMAGE_WITH_REFERRERS) != 0) {
        table_cursor_close(&cursor->frames[cursor->n_frames].referrers);
    }
}

/* Read the frame's next reference, or after these its next referrer. Returns false at the end. */
static bool read_entry(const struct image_cursor *cursor, struct image_frame *frame,
                       struct reference *out)
{
    struct manifest_record referrer;

    if (reference_next(&frame->references, out)) {
        return true;
    }
    *out = (struct reference){.kind = REFERENCE_MANIFEST};
    return (cursor->flags & IMAGE_WITH_REFERRERS) != 0 &&
           manifest_record_next(&frame->referrers, &out->digest, &referrer);
}

bool image_cursor_next(struct image_cursor *cursor)
{
    if (!cursor->has_started) {
        cursor->has_started = true;
        return push_frame(cursor, &(struct reference){.digest = cursor->root});
    }
    while (cursor->n_frames > 0 && !cursor->is_too_large) {
        struct image_frame *frame = &cursor->frames[cursor->n_frames - 1];
        struct reference entry;

        if (!read_entry(cursor, frame, &entry)) {
            pop_frame(cursor);
            continue;
        }
        /* An index may also list blobs, as BuildKit's caches do. The layers of images are free. */
        cursor->n_entries += frame->is_index || entry.kind == REFERENCE_MANIFEST;
        if (!walk_steps(cursor->txn, &cursor->n_free, 1) ||
            (cursor->n_entries > IMAGE_ENTRIES_MAX && !cursor->has_old_limit)) {
            cursor->is_too_large = true;
        } else if (entry.kind == REFERENCE_MANIFEST && push_frame(cursor, &entry)) {
            return true;
        }
    }
    return false;
}

void image_cursor_skip(struct image_cursor *cursor)
{
    PRE(cursor->n_frames == cursor->depth + 1);
    pop_frame(cursor);
}

enum error image_cursor_close(struct image_cursor *cursor, struct reason *why)
{
    while (cursor->n_frames > 0) {
        pop_frame(cursor);
    }
    digest_set_release(&cursor->seen);
    if (cursor->is_too_deep && !cursor->has_old_limit) {
        return image_fail_too_deep(why);
    }
    if (cursor->is_too_large && walk_budget_is_spent(cursor->txn)) {
        return walk_budget_fail(why);
    }
    if (cursor->is_too_large) {
        return fail(why, ERROR_TOO_LARGE,
                    "the nested indexes of the image have more than %u entries together",
                    IMAGE_ENTRIES_MAX);
    }
    return OK;
}

bool image_is_large(struct catalog_txn *txn, struct bytes repository, const struct digest *root)
{
    const struct walk_budget outer = walk_budget_begin(txn, 1);
    struct image_cursor cursor;

    image_cursor_open(&cursor, txn, repository, root, 0);
    while (image_cursor_next(&cursor)) {
    }
    (void)(image_cursor_close(&cursor, NULL) == OK);
    return !walk_budget_end(txn, outer);
}
