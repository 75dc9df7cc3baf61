#include "promotion/lifecycle/replan.h"

#include "base/assert.h"
#include "base/json.h"
#include "promotion/plans/candidate.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/stage_tags.h"
#include "promotion/record/item_tags.h"
#include "promotion/record/promotion.h"
#include "promotion/releases/build_name.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/command.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/replay.h"

/* Writes the commit ID of the item's image if that is a current release, and the item has none. */
static void find_commit_tag(struct catalog_txn *txn, const struct stage *stage,
                            const struct promotion_item *item, char out[TAG_MAX_SIZE + 1])
{
    struct releases target UNCLEARED;

    releases_open_stored(txn, stage, item->target, &target);
    if (release_list_find(&target.list, &item->root) != NULL &&
        build_name_of(txn, stage, item).tag.size == 0) {
        tag_copy(out, releases_commit_tag_of(&target, &item->root));
    }
    releases_close(&target);
}

bool replan_repeat_version(struct catalog_txn *txn, const struct stage *stage,
                           struct promotion_item *item, char name[TAG_MAX_SIZE + 1])
{
    struct promotion_tag tag = {.expect = item->root};
    struct tag_record record;
    struct reason why;
    const char *code;

    releases_version_after(txn, stage, item, name);
    if (name[0] == '\0' && stage->is_forward_only && !replays_below(txn, LEVEL_11)) {
        find_commit_tag(txn, stage, item, name);
    }
    tag.name = bytes_of_string(name);
    return tag.name.size > 0 && item_tag(item, tag.name) == NULL &&
           catalog_tag(txn, item->target, tag.name, &record) == OK &&
           digest_equal(&record.digest, &item->root) &&
           stage_tag_check(txn, stage, item, tag.name, &code, &why) == OK &&
           item_add_tag(item, &tag);
}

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
                 json_pack("{s:s, s:s, s:s, s:s}", "gate", "plan", "code", code, "text", text,
                           "plan_hash", plan));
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
