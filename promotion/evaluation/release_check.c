#include "promotion/evaluation/release_check.h"

#include "promotion/evaluation/history_check.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gates.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/stage_sources.h"
#include "promotion/record/promotion.h"
#include "promotion/releases/environment.h"
#include "promotion/releases/kept_tags.h"
#include "promotion/releases/list_changes.h"
#include "promotion/releases/rebuilds.h"
#include "promotion/releases/rollback_forward.h"
#include "promotion/releases/rollback_rest.h"
#include "promotion/releases/withdrawals.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"

#include <stdio.h>

static void refuse(struct gate_outcome *out, const char *next)
{
    *out = (struct gate_outcome){
        .id = "releases", .type = "releases", .result = GATE_FAIL, .code = "RELEASE_CHANGED"};
    snprintf(out->next, sizeof out->next, "%s", next);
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
    refuse(out, "run the command again to see what it would change now");
    snprintf(out->text, sizeof out->text,
             "promotion " BYTES_FMT " changed the releases of " BYTES_FMT " after this was planned",
             BYTES_ARG(last.promotion), BYTES_ARG(repository));
    return true;
}

/* The request passed this rule, but a withdrawal or the setting may have come since. */
static bool has_turned_back(struct catalog_txn *txn, const struct promotion *rollback,
                            struct gate_outcome *out)
{
    const struct stage *stage = NULL;
    struct pipeline *pipeline = NULL;
    struct reason why = {""};

    if (policy_load(txn, rollback->pipeline, &pipeline, NULL) == OK) {
        stage = pipeline_stage(pipeline, rollback->to);
    }
    if (stage != NULL && rollback_check_forward(txn, stage, rollback, &why) != OK) {
        refuse(out, "see caisson stage history");
        snprintf(out->text, sizeof out->text, "%s", why.text);
    }
    pipeline_release(pipeline);
    return why.text[0] != '\0';
}

/* A dry run has no id, and stands for a request that comes after everything in the log. */
static bool is_requested_after(const struct promotion *promotion, uint64_t time_ms)
{
    return promotion_is(promotion, KIND_PROMOTE) &&
           (promotion->id.size == 0 || promotion->created_ms > time_ms);
}

/* Does the check "history" decide, by the image's name, whether a withdrawn image may return? */
static bool goes_by_name(struct catalog_txn *txn, const struct promotion_item *item)
{
    struct pipeline *pipeline = NULL;
    const struct stage *stage = repository_stage(txn, item->target, &pipeline);
    bool is_so = stage != NULL && stage->is_forward_only && !replays_below(txn, LEVEL_11);

    pipeline_release(pipeline);
    return is_so;
}

static bool would_lift_withdrawal(struct catalog_txn *txn, const struct promotion *promotion,
                                  const struct promotion_item *item, struct gate_outcome *out)
{
    const struct withdrawal withdrawal = withdrawal_find(txn, item->target, &item->root);
    char digest[DIGEST_TEXT_MAX];
    bool is_by_name;

    /* An upgrade must not end a request that was still valid after an earlier rollback. */
    if (!withdrawal_is_in_force(&withdrawal) || is_requested_after(promotion, withdrawal.time_ms) ||
        (promotion_is(promotion, KIND_PROMOTE) &&
         withdrawal.time_ms < catalog_level_since(txn, LEVEL_9))) {
        return false;
    }
    is_by_name = goes_by_name(txn, item);
    if (is_by_name && promotion->created_ms > withdrawal.time_ms) {
        return false;
    }
    digest_format(&item->root, digest);
    refuse(out, is_by_name
                    ? "to bring the image back, release it under " HISTORY_NEW_NAME
                    : "to bring the image back, request a new promotion with caisson promote");
    snprintf(out->text, sizeof out->text, BYTES_FMT "@%.19s was withdrawn by promotion %s",
             BYTES_ARG(item->target), digest, withdrawal.promotion);
    return true;
}

/* The image stays in the source after a rollback that only undoes a later tag of it. That tag is
 * then held back like a withdrawn release, unless somebody has requested it since. */
static bool has_undone_tag(struct catalog_txn *txn, const struct promotion *promotion,
                           const struct promotion_item *item, struct gate_outcome *out)
{
    for (size_t i = 0; i < item->n_tags; i++) {
        uint64_t undone_ms = kept_tag_undone_ms(txn, item->source, item->tags[i].name, &item->root);

        if (undone_ms != 0 && !is_requested_after(promotion, undone_ms)) {
            refuse(out, "to promote it all the same, request a new promotion with caisson promote");
            snprintf(out->text, sizeof out->text,
                     "the promotion that set " BYTES_FMT ":" BYTES_FMT " was rolled back",
                     BYTES_ARG(item->source), BYTES_ARG(item->tags[i].name));
            return true;
        }
    }
    return false;
}

bool release_check_fails(struct catalog_txn *txn, const struct promotion *promotion,
                         struct gate_outcome *out)
{
    if (replays_below(txn, LEVEL_9) || promotion_is(promotion, KIND_SYNC)) {
        return false;
    }
    for (size_t i = 0; i < promotion_size(promotion); i++) {
        const struct promotion_item *item = &promotion->items[i];

        if (promotion_is(promotion, KIND_ROLLBACK)
                ? changed_since_preview(txn, promotion, item->target, out)
                : would_lift_withdrawal(txn, promotion, item, out) ||
                      has_undone_tag(txn, promotion, item, out)) {
            gate_is_about(out, promotion, item);
            return true;
        }
    }
    return promotion_is(promotion, KIND_ROLLBACK) && replays_below(txn, LEVEL_11) &&
           has_turned_back(txn, promotion, out);
}

/* The rebuild would count as the fix, and close the rollback. */
static bool rebuilds_bad_release(struct catalog_txn *txn, const struct stage *stage,
                                 const struct promotion *promotion, struct gate_outcome *out)
{
    char id[PROMOTION_ID_SIZE + 1];

    for (size_t i = 0; i < promotion->n_items; i++) {
        if (rebuilds_find_rollback(txn, stage, &promotion->items[i], id)) {
            refuse(out, "release a fix under " HISTORY_NEW_NAME ", or cancel that rollback");
            gate_is_about(out, promotion, &promotion->items[i]);
            snprintf(out->text, sizeof out->text,
                     "this rebuilds the release of " BYTES_FMT
                     " that the rollback %s is waiting to withdraw",
                     BYTES_ARG(promotion->items[i].target), id);
            return true;
        }
    }
    return false;
}

bool release_check_blocks(struct catalog_txn *txn, const struct stage *stage,
                          const struct promotion *promotion, struct gate_outcome *out)
{
    struct reason why = {""};

    if (replays_below(txn, LEVEL_11)) {
        return false;
    }
    if (promotion_is_release(promotion)) {
        return rebuilds_bad_release(txn, stage, promotion, out);
    }
    if (rollback_rest_check(txn, stage, promotion, &why) == OK &&
        rollback_check_forward(txn, stage, promotion, &why) == OK) {
        return false;
    }
    refuse(out, "cancel this rollback, and run caisson rollback with the bad release as "
                "REPOSITORY:TAG");
    snprintf(out->text, sizeof out->text, "%s", why.text);
    return true;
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
