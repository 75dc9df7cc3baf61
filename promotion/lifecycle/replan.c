#include "promotion/lifecycle/replan.h"

#include "base/assert.h"
#include "base/json.h"
#include "promotion/plans/candidate.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/promotion.h"
#include "promotion/wording/message.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/command.h"

/* A record that ends gives up its leases and its reservations, including those of the items that
 * the new plan no longer has. */
static void end_old_plan(struct catalog_txn *txn, struct bytes id)
{
    struct promotion old;

    CHECK(promotion_load(txn, id, &old) == OK);
    old.state = PROMOTION_SUPERSEDED;
    promotion_save(txn, &old);
    promotion_destroy(&old);
}

void replan_save(const struct command_context *context, const struct pipeline *pipeline,
                 struct promotion *promotion, const char *code, const char *text)
{
    char plan[DIGEST_TEXT_MAX];
    struct candidate candidate;

    PRE(promotion->state == PROMOTION_OPEN && promotion_size(promotion) > 0);
    end_old_plan(context->txn, promotion->id);
    promotion->candidate = (struct digest){};
    if (promotion->n_items > 0) {
        candidate_of(pipeline, promotion, &candidate);
        promotion->candidate = candidate.id;
        candidate_keep(context, promotion->pipeline, &candidate);
        candidate_release(&candidate);
    }
    promotion->plans++;
    promotion->updated_ms = context->stamp_ms;
    promotion->code = promotion->text = BYTES_LITERAL("");
    promotion_save(context->txn, promotion);
    digest_format(&promotion->plan_hash, plan);
    audit_append(context, "promotion.replanned", promotion->pipeline, promotion->id,
                 json_pack("{s:s, s:s, s:o, s:s}", "gate", "plan", "code", code, "text",
                           message_to_json(bytes_of_string(text)), "plan_hash", plan));
}

void audit_left_out(const struct command_context *context, struct bytes pipeline,
                    struct bytes stage, struct bytes repository, struct bytes tag, const char *code,
                    const char *text)
{
    audit_append(context, "promotion.left-out", pipeline, BYTES_NONE,
                 json_pack("{s:s%, s:s%, s:s%, s:s, s:o}", "stage", stage.data, stage.size,
                           "repository", repository.data, repository.size, "tag", tag.data,
                           tag.size, "code", code, "text", json_of_text(bytes_of_string(text))));
}
