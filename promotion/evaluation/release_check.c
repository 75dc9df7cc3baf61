#include "promotion/evaluation/release_check.h"
#include "promotion/releases/adopting.h"
#include "promotion/releases/withdrawing.h"

#include "promotion/evaluation/history_check.h"
#include "promotion/evaluation/migrations/level_11.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gates.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/stage_sources.h"
#include "promotion/policy/stage_tags.h"
#include "promotion/record/promotion.h"
#include "promotion/releases/environment.h"
#include "promotion/releases/list_changes.h"
#include "promotion/releases/withdrawals.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"

void release_check_refuse(struct gate_outcome *out, struct message text, struct message next)
{
    *out = (struct gate_outcome){.id = "releases", .type = "releases"};
    gate_fail(out, "RELEASE_CHANGED", text, next);
}

/* The parts of a large rollback have the same preview, and do not supersede each other. From
 * LEVEL_11 on, a rollback follows the changes after its request (rollback_rest.h). */
static bool changed_since_preview(struct catalog_txn *txn, const struct promotion *rollback,
                                  struct bytes repository, struct gate_outcome *out)
{
    uint64_t preview_index = rollback->rollback.preview_index;
    const struct environment_instant until = {.is_now = replays_below(txn, LEVEL_11) ||
                                                        rollback->created_ms == 0,
                                              .time_ms = rollback->created_ms};
    struct list_change last;

    if (preview_index == 0 || !list_change_find(txn, repository, &until, &last) ||
        last.index <= preview_index || last.preview_index == preview_index ||
        last.promotion.size == 0) {
        return false;
    }
    release_check_refuse(out, MESSAGE(SAY_CHANGED_SINCE_PREVIEW, last.promotion, repository),
                         MESSAGE(FIX_PREVIEW_AGAIN));
    return true;
}

/* A dry run has no id, and stands for a request that comes after everything in the log. */
bool promotion_is_requested_after(const struct promotion *promotion, uint64_t time_ms)
{
    return promotion_is(promotion, KIND_PROMOTE) &&
           (promotion->id.size == 0 || promotion->created_ms > time_ms);
}

/* Does the check "history" decide, by the image's name, whether a withdrawn image may return? */
static bool goes_by_name(struct catalog_txn *txn, const struct promotion_item *item)
{
    struct pipeline *pipeline = NULL;
    const struct stage *stage = repository_stage(txn, item->target, &pipeline);
    bool is_so = stage != NULL && stage_is_forward_only(txn, stage) &&
                 !replays_below(txn, LEVEL_11);

    pipeline_release(pipeline);
    return is_so;
}

static bool would_lift_withdrawal(struct catalog_txn *txn, const struct promotion *promotion,
                                  const struct promotion_item *item, struct gate_outcome *out)
{
    const struct withdrawal withdrawal = withdrawal_find(txn, item->target, &item->root);
    bool is_by_name;

    /* An upgrade must not end a request that was still valid after an earlier rollback. */
    if (!withdrawal_is_in_force(&withdrawal) ||
        promotion_is_requested_after(promotion, withdrawal.time_ms) ||
        (promotion_is(promotion, KIND_PROMOTE) &&
         withdrawal.time_ms < catalog_level_since(txn, LEVEL_9))) {
        return false;
    }
    is_by_name = goes_by_name(txn, item);
    if (is_by_name && promotion->created_ms > withdrawal.time_ms) {
        return false;
    }
    release_check_refuse(
        out, MESSAGE(SAY_WITHDRAWN_SINCE, item->target, &item->root, withdrawal.promotion),
        MESSAGE(is_by_name ? FIX_NEW_NAME : FIX_NEW_REQUEST));
    return true;
}

/* Jobs that name one release at the same moment must not each add a revision and a hold. */
static bool has_nothing_left(struct catalog_txn *txn, const struct stage *stage,
                             const struct promotion *rollback, struct gate_outcome *out)
{
    bool is_done = rollback->n_items == 0 && rollback->created_ms != 0;
    struct ledger ledger;

    for (size_t i = 0; i < rollback->n_leaving && is_done; i++) {
        is_done = rollback->items[i].n_tags == 0;
        if (is_done && promotion_begins_target(rollback, i)) {
            ledger_open(txn, stage, rollback->items[i].target, 0, &ledger);
            is_done = withdrawing_is_done(&ledger, rollback);
            ledger_close(&ledger);
        }
    }
    if (is_done) {
        release_check_refuse(out, MESSAGE(SAY_ALL_WITHDRAWN), MESSAGE(FIX_NOTHING));
        out->code = "WAS_WITHDRAWN";
    }
    return is_done;
}

bool release_check_fails(struct catalog_txn *txn, const struct stage *stage,
                         const struct promotion *promotion, struct gate_outcome *out)
{
    if (replays_below(txn, LEVEL_9) || promotion_is(promotion, KIND_SYNC)) {
        return false;
    }
    for (size_t i = 0; i < promotion_size(promotion); i++) {
        const struct promotion_item *item = &promotion->items[i];

        if (promotion_is(promotion, KIND_ROLLBACK)
                ? changed_since_preview(txn, promotion, item->target, out)
                : would_lift_withdrawal(txn, promotion, item, out) ||
                      (catalog_level(txn) < LEVEL_12 &&
                       level_11_has_undone_tag(txn, promotion, item, out))) {
            gate_is_about(out, promotion, item);
            return true;
        }
    }
    if (!promotion_is(promotion, KIND_ROLLBACK)) {
        return false;
    }
    return catalog_level(txn) >= LEVEL_12
               ? has_nothing_left(txn, stage, promotion, out)
               : replays_below(txn, LEVEL_11) && level_10_has_turned_back(txn, promotion, out);
}

bool release_check_blocks(struct catalog_txn *txn, const struct stage *stage,
                          const struct promotion *promotion, struct gate_outcome *out)
{
    return catalog_level(txn) < LEVEL_12 && level_11_release_blocks(txn, stage, promotion, out);
}

bool release_check_depends_on(const struct pipeline *pipeline, const struct stage *stage,
                              const struct promotion *promotion, const struct promotion_item *item,
                              struct buffer *out)
{
    const struct stage *target = pipeline_stage(pipeline, promotion->to), *source;
    bool depends = target == stage;

    if (target == NULL || promotion_is(promotion, KIND_ROLLBACK) ||
        promotion_is(promotion, KIND_SYNC)) {
        return false;
    }
    for (size_t i = 0; (source = stage_source_at(target, i)) != NULL; i++) {
        depends |= source == stage;
    }
    return depends &&
           repository_pattern_map(&target->repos, &stage->repos, item->target, out, NULL) == OK;
}
