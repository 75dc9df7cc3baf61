#include "promotion/plans/plan_restoring.h"

#include "promotion/policy/pipeline.h"
#include "promotion/record/promotion.h"
#include "promotion/releases/releases.h"
#include "store/catalog/content/tags.h"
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

static enum error check_item(struct catalog_txn *txn, const struct stage *stage,
                             const struct promotion_item *item,
                             const struct environment_instant *then, struct reason *why)
{
    char digest[DIGEST_TEXT_MAX];

    digest_format(&item->root, digest);
    /* That image passed the gates of its time. */
    if (!stage_ever_had(txn, item)) {
        return fail(why, ERROR_INVALID,
                    "%s was never promoted to %.*s, so that there is nothing to go back to: see "
                    "caisson env",
                    digest, BYTES_ARG(item->target));
    }
    if (replays_below(txn, LEVEL_11)) {
        return OK;
    }
    for (size_t i = 0; i < item->n_tags; i++) {
        if (!has_named(txn, item, item->tags[i].name, then)) {
            return fail(why, ERROR_INVALID,
                        "a rollback only restores tags, and " BYTES_FMT ":" BYTES_FMT
                        " did not name %.19s %s: to set this tag, use caisson promote",
                        BYTES_ARG(item->target), BYTES_ARG(item->tags[i].name), digest,
                        then->time_ms != 0 ? "at that revision" : "before");
        }
    }
    if (item->n_tags == 0 && (then->time_ms == 0 || !was_current(txn, stage, item, then))) {
        return fail(why, ERROR_INVALID,
                    "the rollback restores no tag of " BYTES_FMT
                    "@%.19s, so it must name a revision at which that image was current: see "
                    "caisson stage history",
                    BYTES_ARG(item->target), digest);
    }
    return OK;
}

enum error plan_restoring_check(struct catalog_txn *txn, const struct stage *stage,
                                const struct promotion *rollback, struct reason *why)
{
    const struct environment_instant then = {.time_ms = rollback->rollback.restores_ms};
    enum error error = OK;

    for (size_t i = 0; i < rollback->n_items && error == OK; i++) {
        error = check_item(txn, stage, &rollback->items[i], &then, why);
    }
    return error;
}
