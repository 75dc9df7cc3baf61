#include "promotion/evaluation/migrations/level_11.h"

#include "promotion/evaluation/history_check.h"
#include "promotion/evaluation/release_check.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gates.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/promotion.h"
#include "promotion/releases/migrations/kept_tags.h"
#include "promotion/releases/migrations/rebuilds.h"
#include "promotion/releases/migrations/rollback_forward.h"
#include "promotion/releases/migrations/rollback_rest.h"
#include "store/catalog/replay.h"

#include <stdio.h>

static void refuse(struct gate_outcome *out, const char *text, const char *next)
{
    release_check_refuse(out, MESSAGE(SAY_NOTHING), MESSAGE(SAY_QUOTE, next));
    snprintf(out->text, sizeof out->text, "%s", text);
}

/* The request passed this rule, but a withdrawal or the setting may have come since. */
bool level_10_has_turned_back(struct catalog_txn *txn, const struct promotion *rollback,
                              struct gate_outcome *out)
{
    const struct stage *stage = NULL;
    struct pipeline *pipeline = NULL;
    struct reason why = {""};

    if (policy_load(txn, rollback->pipeline, &pipeline, NULL) == OK) {
        stage = pipeline_stage(pipeline, rollback->to);
    }
    if (stage != NULL && rollback_check_forward(txn, stage, rollback, &why) != OK) {
        refuse(out, why.text, "see caisson stage history");
    }
    pipeline_release(pipeline);
    return why.text[0] != '\0';
}

/* The image stays in the source after a rollback that only undoes a later tag of it. That tag is
 * then held back like a withdrawn release, unless somebody has requested it since. */
bool level_11_has_undone_tag(struct catalog_txn *txn, const struct promotion *promotion,
                             const struct promotion_item *item, struct gate_outcome *out)
{
    for (size_t i = 0; i < item->n_tags; i++) {
        uint64_t undone_ms = kept_tag_undone_ms(txn, item->source, item->tags[i].name, &item->root);

        if (undone_ms != 0 && !promotion_is_requested_after(promotion, undone_ms)) {
            refuse(out, "",
                   "to promote it all the same, request a new promotion with caisson promote");
            snprintf(out->text, sizeof out->text,
                     "the promotion that set " BYTES_FMT ":" BYTES_FMT " was rolled back",
                     BYTES_ARG(item->source), BYTES_ARG(item->tags[i].name));
            return true;
        }
    }
    return false;
}

/* The rebuild would count as the fix, and close the rollback. */
static bool rebuilds_bad_release(struct catalog_txn *txn, const struct stage *stage,
                                 const struct promotion *promotion, struct gate_outcome *out)
{
    char id[PROMOTION_ID_SIZE + 1];

    for (size_t i = 0; i < promotion->n_items; i++) {
        if (rebuilds_find_rollback(txn, stage, &promotion->items[i], id)) {
            refuse(out, "", "release a fix under " HISTORY_NEW_NAME ", or cancel that rollback");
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

bool level_11_release_blocks(struct catalog_txn *txn, const struct stage *stage,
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
    refuse(out, why.text,
           "cancel this rollback, and run caisson rollback with the bad release as REPOSITORY:TAG");
    return true;
}
