#include "promotion/plans/plan_restoring.h"

#include "promotion/policy/pipeline.h"
#include "promotion/record/notes.h"
#include "promotion/record/promotion.h"
#include "promotion/releases/releases.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"

/* then: the rollback's revision. Without one, any earlier time counts. */
static bool has_named(struct catalog_txn *txn, const struct promotion_item *item, struct bytes tag,
                      const struct environment_instant *then)
{
    struct tag_interval interval;

    INTERVAL_FOR_EACH_BACK (interval, txn, item->target, tag, SIZE_MAX) {
        if (digest_equal(&interval.digest, &item->root) &&
            (then->time_ms == 0 || environment_is_at(&interval, then))) {
            return true;
        }
    }
    return false;
}

/* A stage that accepts pushes stores no lists, and its gates do not keep anything out. */
static bool was_current(struct catalog_txn *txn, const struct stage *stage,
                        const struct promotion_item *item, const struct environment_instant *then)
{
    struct releases releases;
    bool is_found;

    if (!stage->is_promotion_only) {
        return true;
    }
    releases_open(txn, stage, item->target, then, &releases);
    is_found = release_list_find(&releases.list, &item->root) != NULL;
    releases_close(&releases);
    return is_found;
}

static enum error check_tag(struct catalog_txn *txn, const struct promotion_item *item,
                            struct bytes tag, const struct environment_instant *then,
                            struct reason *why)
{
    char digest[DIGEST_TEXT_MAX];

    if (has_named(txn, item, tag, then)) {
        return OK;
    }
    digest_format(&item->root, digest);
    return fail(why, ERROR_INVALID,
                "a rollback only restores tags, and " BYTES_FMT ":" BYTES_FMT
                " did not name %.19s %s: to set this tag, use caisson promote",
                BYTES_ARG(item->target), BYTES_ARG(tag), digest,
                then->time_ms != 0 ? "at that revision" : "before");
}

/* is_checked: its tags passed at the request, and the plan may have dropped some since. */
static enum error check_item(struct catalog_txn *txn, const struct stage *stage,
                             const struct promotion_item *item, bool is_checked,
                             const struct environment_instant *then, struct reason *why)
{
    bool is_added = words_have(item->notes, NOTE_ADDED, BYTES_NONE);
    char digest[DIGEST_TEXT_MAX];
    enum error error = OK;
    size_t n_tags = 0;

    digest_format(&item->root, digest);
    /* That image passed the gates of its time. Where images are pushed, any may be the next head.
     */
    if (!stage_ever_had(txn, item) && (stage->is_promotion_only || !is_added)) {
        return fail(why, ERROR_INVALID,
                    "%s was never promoted to %.*s, so that there is nothing to go back to: see "
                    "caisson env",
                    digest, BYTES_ARG(item->target));
    }
    /* The ledger vouches for what the plan has added. */
    if (replays_below(txn, LEVEL_11) || is_checked || is_added) {
        return OK;
    }
    for (size_t i = 0; i < item->n_tags && error == OK; i++) {
        if (!words_have(item->notes, NOTE_ADDED, item->tags[i].name)) {
            error = check_tag(txn, item, item->tags[i].name, then, why);
            n_tags++;
        }
    }
    WORD_FOR_EACH (note, item->notes) {
        if (note.data[0] == NOTE_WISH && error == OK) {
            error = check_tag(txn, item, word_unmarked(note), then, why);
            n_tags++;
        }
    }
    if (n_tags == 0 && (then->time_ms == 0 || !was_current(txn, stage, item, then))) {
        return fail(why, ERROR_INVALID,
                    "the rollback restores no tag of " BYTES_FMT
                    "@%.19s, so it must name a revision at which that image was current: see "
                    "caisson stage history",
                    BYTES_ARG(item->target), digest);
    }
    return error;
}

enum error plan_restoring_check(struct catalog_txn *txn, const struct stage *stage,
                                const struct promotion *rollback, struct reason *why)
{
    const struct environment_instant then = {.time_ms = rollback->rollback.restores_ms};
    bool is_checked = catalog_level(txn) >= LEVEL_12 &&
                      rollback->created_ms > catalog_level_since(txn, LEVEL_12);
    enum error error = OK;

    for (size_t i = 0; i < rollback->n_items && error == OK; i++) {
        error = check_item(txn, stage, &rollback->items[i], is_checked, &then, why);
    }
    return error;
}
