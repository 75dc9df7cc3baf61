#include "store/catalog/content/image_depth.h"

#include "base/digest_set.h"
#include "store/catalog/command.h"
#include "store/catalog/content/image_cursor.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/replay.h"

enum error image_check_depth(struct catalog_txn *txn, struct bytes repository,
                             const struct digest *root, struct reason *why)
{
    /* An index that fits at one depth may not fit further down, so it is read once for each depth
     * at which it occurs. Reading it for each path would take exponential time. */
    struct digest_set seen_at[IMAGE_DEPTH_MAX + 1] = {};
    struct image_cursor cursor;

    if (replays_below(txn, LEVEL_8)) {
        return OK;
    }
    image_cursor_open(&cursor, txn, repository, root, IMAGE_EVERY_PATH);
    while (image_cursor_next(&cursor) && !cursor.is_too_deep) {
        if (!cursor.at->is_index ||
            (cursor.depth > 0 && !digest_set_add(&seen_at[cursor.depth], &cursor.at->digest))) {
            image_cursor_skip(&cursor);
        }
    }
    for (size_t i = 0; i <= IMAGE_DEPTH_MAX; i++) {
        digest_set_release(&seen_at[i]);
    }
    return image_cursor_close(&cursor, why);
}

bool manifest_admit(const struct command_context *context, struct bytes repository,
                    const struct digest *digest, const struct manifest_record *facts,
                    struct outcome *outcome)
{
    struct manifest_record present;
    bool is_new_index = manifest_has_index_type(facts) &&
                        (catalog_manifest(context->txn, repository, digest, &present) != OK ||
                         !manifest_has_index_type(&present));

    manifest_make(context->txn, repository, digest, facts, context->stamp_ms);
    if (is_new_index && image_check_depth(context->txn, repository, digest, &outcome->why) != OK) {
        outcome->error = ERROR_TOO_LARGE;
        return false;
    }
    return true;
}
