#include "promotion/releases/migrations/rollback_forward.h"

#include "promotion/policy/pipeline.h"
#include "promotion/policy/stage_tags.h"
#include "promotion/record/promotion.h"
#include "promotion/releases/environment.h"
#include "promotion/releases/list_changes.h"
#include "promotion/releases/releases.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/replay.h"

#include <stdio.h>
#include <string.h>

constexpr unsigned CHANGES_MAX =
    1000; /* The most changes of a repository that are searched for a rollback. */
constexpr unsigned UNDOINGS_MAX = 32; /* The most withdrawals of one image that are traced back. */

/* --- undoing a rollback ----------------------------------------------------------------------- */

/* Each of these functions writes the id of the earlier rollback if it returns true. */
static bool readmits(struct catalog_txn *txn, const struct promotion_item *item,
                     const struct environment_instant *then, char id[PROMOTION_ID_SIZE + 1])
{
    struct withdrawals withdrawals = {.txn = txn, .repository = item->target};
    const struct withdrawal now = withdrawal_find(txn, item->target, &item->root);
    const struct withdrawal wanted = withdrawals_find(&withdrawals, &item->root, then);

    withdrawals_close(&withdrawals);
    memcpy(id, now.promotion, sizeof now.promotion);
    return withdrawal_is_in_force(&now) && !withdrawal_is_in_force(&wanted);
}

static bool returns_tag(struct catalog_txn *txn, const struct promotion_item *item,
                        char id[PROMOTION_ID_SIZE + 1])
{
    struct tag_interval interval;
    enum promotion_kind kind;

    for (size_t i = 0; i < item->n_tags; i++) {
        if (tag_last_named(txn, item->target, item->tags[i].name, &item->root, &interval) &&
            promotion_read_kind(txn, interval.to_promotion, &kind) == OK && kind == KIND_ROLLBACK) {
            snprintf(id, PROMOTION_ID_SIZE + 1, BYTES_FMT, BYTES_ARG(interval.to_promotion));
            return true;
        }
    }
    return false;
}

/* The image's release in the stored list of the instant; all zeros if that does not have it. */
static struct release stored_release(struct catalog_txn *txn, const struct promotion_item *item,
                                     const struct environment_instant *instant)
{
    const struct release *release = NULL;
    struct list_change change;
    struct release_list list;

    if (list_change_find(txn, item->target, instant, &change)) {
        list_change_read(&change, &list);
        release = release_list_find(&list, &item->root);
    }
    return release != NULL ? *release : (struct release){.entered_ms = 0};
}

/* The rollback of a retag withdraws nothing and moves no tag. Only the list shows it. */
static bool repeats_retag(struct catalog_txn *txn, const struct promotion_item *item,
                          const struct environment_instant *then, char id[PROMOTION_ID_SIZE + 1])
{
    const struct release now = stored_release(txn, item, &ENVIRONMENT_NOW);
    const struct environment_instant restored = {.time_ms = now.restored_ms};
    struct list_change change;

    if (now.restored_ms <= then->time_ms ||
        stored_release(txn, item, then).entered_ms <= now.entered_ms ||
        !list_change_find(txn, item->target, &restored, &change)) {
        return false;
    }
    snprintf(id, PROMOTION_ID_SIZE + 1, BYTES_FMT, BYTES_ARG(change.promotion));
    return true;
}

/* If the withdrawal came from undoing the rollback that restored the image, this returns the time
 * of that rollback and writes the time to which the undoing returned. Otherwise it returns 0. */
static uint64_t undone_restore_ms(struct catalog_txn *txn, const struct promotion_item *item,
                                  const struct withdrawal *withdrawal,
                                  struct environment_instant *goal)
{
    const struct environment_instant instant = {.time_ms = withdrawal->time_ms - 1};
    struct promotion undoing;
    struct release before;

    if (withdrawal->state != WITHDRAWAL_BY_ROLLBACK ||
        promotion_load(txn, bytes_of_string(withdrawal->promotion), &undoing) != OK) {
        return 0;
    }
    *goal = (struct environment_instant){.time_ms = undoing.rollback.restores_ms};
    promotion_destroy(&undoing);
    before = stored_release(txn, item, &instant);
    return before.entered_ms <= goal->time_ms && goal->time_ms < before.restored_ms
               ? before.restored_ms
               : 0;
}

/* The image may have been withdrawn at the goal of the undoing too. Then that withdrawal decides.
 */
uint64_t rollback_undone_restore_ms(struct catalog_txn *txn, struct bytes repository,
                                    const struct digest *digest)
{
    const struct promotion_item item = {.target = repository, .root = *digest};
    struct withdrawals withdrawals = {.txn = txn, .repository = repository};
    struct environment_instant goal = ENVIRONMENT_NOW;
    uint64_t restored_ms = 0;

    for (size_t n = 0; !replays_below(txn, LEVEL_11); n++) {
        const struct withdrawal withdrawal = withdrawals_find(&withdrawals, digest, &goal);

        if (!withdrawal_is_in_force(&withdrawal)) {
            break;
        }
        restored_ms = n < UNDOINGS_MAX ? undone_restore_ms(txn, &item, &withdrawal, &goal) : 0;
        if (restored_ms == 0) {
            break;
        }
    }
    withdrawals_close(&withdrawals);
    return restored_ms;
}

static enum error refuse_undoing(struct catalog_txn *txn, const struct promotion *rollback,
                                 struct bytes repository, const char *id, struct reason *why)
{
    char revision[24] = "N";

    if (replays_below(txn, LEVEL_11)) {
        return fail(why, ERROR_CONFLICT,
                    "this would undo the rollback %s of " BYTES_FMT
                    ", and the pipeline is forward_only: to do that, choose a revision with "
                    "--to-revision; to go further back, name the release before it as "
                    "REPOSITORY:TAG (both need version 0.10)",
                    id, BYTES_ARG(repository));
    }
    if (rollback->rollback.revision != 0) {
        snprintf(revision, sizeof revision, "%llu",
                 (unsigned long long)rollback->rollback.revision);
    }
    return fail(why, ERROR_CONFLICT,
                "this would undo the rollback %s of " BYTES_FMT
                ", and the pipeline is forward_only: to do that, choose the revision yourself "
                "(--to-revision %s); to go further back, roll back the current release by its "
                "name (REPOSITORY:TAG)",
                id, BYTES_ARG(repository), revision);
}

static enum error check_undoing(struct catalog_txn *txn, const struct promotion *rollback,
                                struct reason *why)
{
    /* Without a revision, this is the empty start of the log. */
    const struct environment_instant then = {.time_ms = rollback->rollback.restores_ms};
    char id[PROMOTION_ID_SIZE + 1];

    for (size_t i = 0; i < rollback->n_items; i++) {
        const struct promotion_item *item = &rollback->items[i];

        /* This goes back to before a rollback and its undoing, which cancel each other out. */
        if (then.time_ms != 0 &&
            then.time_ms < rollback_undone_restore_ms(txn, item->target, &item->root)) {
            continue;
        }
        if (readmits(txn, item, &then, id) || returns_tag(txn, item, id) ||
            repeats_retag(txn, item, &then, id)) {
            return refuse_undoing(txn, rollback, item->target, id, why);
        }
    }
    return OK;
}

/* --- repeating a rollback --------------------------------------------------------------------- */

static bool withdraws(const struct promotion *rollback, const struct promotion_item *item)
{
    for (size_t i = rollback->n_items; i < promotion_size(rollback); i++) {
        if (bytes_equal(rollback->items[i].target, item->target) &&
            digest_equal(&rollback->items[i].root, &item->root)) {
            return true;
        }
    }
    return false;
}

/* Did the same user, with the same reason, choose the same revision or take out the same image? */
static bool is_same_request(struct catalog_txn *txn, const struct promotion *rollback,
                            const struct promotion_item *item, struct bytes id)
{
    const struct rollback_terms *terms = &rollback->rollback;
    enum promotion_kind kind;
    struct promotion earlier;
    bool is_same;

    if (promotion_read_kind(txn, id, &kind) != OK || kind != KIND_ROLLBACK ||
        promotion_load(txn, id, &earlier) != OK) {
        return false;
    }
    is_same = bytes_equal(earlier.requester, rollback->requester) &&
              bytes_equal(earlier.reason, rollback->reason) &&
              earlier.rollback.is_chosen == terms->is_chosen &&
              (terms->is_chosen ? earlier.rollback.revision == terms->revision
                                : withdraws(&earlier, item));
    promotion_destroy(&earlier);
    return is_same;
}

/* The parts of a large rollback are no repetitions. They have the same preview. */
static enum error check_repeating(struct catalog_txn *txn, const struct promotion *rollback,
                                  const struct promotion_item *item, struct reason *why)
{
    struct list_change change;
    size_t n = 0;

    LIST_CHANGE_FOR_EACH_BACK (change, txn, item->target, UINT64_MAX) {
        if (n++ == CHANGES_MAX) {
            break;
        }
        if (change.preview_index != rollback->rollback.preview_index &&
            is_same_request(txn, rollback, item, change.promotion)) {
            return fail(why, ERROR_CONFLICT,
                        "this repeats the rollback " BYTES_FMT " of " BYTES_FMT
                        ", and the pipeline is forward_only: if this is a new decision, give "
                        "another --reason",
                        BYTES_ARG(change.promotion), BYTES_ARG(item->target));
        }
    }
    return OK;
}

/* Does the item take out an image that was withdrawn before, and has come back? */
static bool has_returned(struct catalog_txn *txn, const struct promotion *rollback, size_t index)
{
    const struct promotion_item *item = &rollback->items[index];

    return index >= rollback->n_items &&
           withdrawal_find(txn, item->target, &item->root).state == WITHDRAWAL_LIFTED;
}

enum error rollback_check_forward(struct catalog_txn *txn, const struct stage *stage,
                                  const struct promotion *rollback, struct reason *why)
{
    bool is_chosen = rollback->rollback.is_chosen;
    enum error error;

    if (!stage_is_forward_only(txn, stage) || !promotion_is(rollback, KIND_ROLLBACK) ||
        replays_below(txn, LEVEL_10)) {
        return OK;
    }
    error = is_chosen ? OK : check_undoing(txn, rollback, why);
    for (size_t i = 0; i < promotion_size(rollback) && error == OK; i++) {
        if (is_chosen ? promotion_begins_target(rollback, i) : has_returned(txn, rollback, i)) {
            error = check_repeating(txn, rollback, &rollback->items[i], why);
        }
    }
    return error;
}

/* Without a current release, the lockfile and the diff would have no image for the service. */
enum error rollback_check_release_stays(struct catalog_txn *txn, const struct stage *stage,
                                        const struct promotion *promotion, struct bytes repository,
                                        struct reason *why)
{
    struct releases releases;
    char digest[DIGEST_TEXT_MAX] = "";
    bool had_one, has_one;

    releases_open(txn, stage, repository, &ENVIRONMENT_NOW, &releases);
    had_one = releases.list.n > 0;
    /* Without the release, the advice could undo an earlier rollback instead. */
    if (had_one && !replays_below(txn, LEVEL_11)) {
        digest_format(&release_list_leader(&releases.list)->digest, digest);
    }
    (void)releases_advance(&releases, promotion, 0);
    has_one = releases.list.n > 0;
    releases_close(&releases);
    if (has_one || !had_one) {
        return OK;
    }
    return fail(why, ERROR_CONFLICT,
                BYTES_FMT " would have no current release left: to return to the one before, run "
                          "caisson rollback " BYTES_FMT
                          "%s%.19s; to retire the service, run caisson image withdraw " BYTES_FMT
                          " --delete-tags",
                BYTES_ARG(repository), BYTES_ARG(repository), digest[0] != '\0' ? "@" : "", digest,
                BYTES_ARG(repository));
}
