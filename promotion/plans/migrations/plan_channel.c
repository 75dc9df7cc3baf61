#include "promotion/plans/migrations/plan_channel.h"

#include "promotion/plans/plan.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/item_tags.h"
#include "promotion/releases/migrations/stage_channel.h"

/* Somebody who asks for "canary" does not want "stable" to move too. The tags of an automatic
 * promotion, such as "latest", only came with the build. */
static bool has_chosen_channel(const struct stage *stage, const struct promotion_request *request,
                               struct bytes source)
{
    for (size_t i = 0; i < request->n_items && request->kind == KIND_PROMOTE; i++) {
        const struct promotion_request_item *item = &request->items[i];

        for (size_t k = 0; k < item->n_tags && bytes_equal(item->source, source); k++) {
            if (tag_is_channel(stage->channels, item->tags[k], false)) {
                return true;
            }
        }
    }
    return false;
}

/* Chooses among the items of one repository. NULL: none of them needs the channel. */
static struct promotion_item *choose_item(const struct releases *target,
                                          struct promotion *promotion)
{
    struct promotion_item *chosen = NULL;

    for (size_t i = 0; i < promotion->n_items; i++) {
        struct promotion_item *item = &promotion->items[i];

        if (!bytes_equal(item->target, target->repository)) {
            continue;
        }
        if (item_tag(item, bytes_of_string(target->stage->channel)) != NULL) {
            return NULL;
        }
        if (stage_channel_moves_to(target, item) &&
            (chosen == NULL || stage_channel_prefers(target, item, chosen))) {
            chosen = item;
        }
    }
    return chosen;
}

static enum error add_to_repository(struct catalog_txn *txn, const struct stage *stage,
                                    struct promotion *promotion, struct bytes repository,
                                    struct reason *why)
{
    struct promotion_tag tag = {.name = bytes_of_string(stage->channel)};
    struct releases target UNCLEARED;
    struct promotion_item *item;
    struct tag_record record;

    releases_open(txn, stage, repository, &ENVIRONMENT_NOW, &target);
    item = choose_item(&target, promotion);
    releases_close(&target);
    if (catalog_tag(txn, repository, tag.name, &record) == OK) {
        tag.expect = record.digest;
    }
    if (item == NULL || item_add_tag(item, &tag)) {
        return OK;
    }
    return fail(why, ERROR_INVALID,
                BYTES_FMT ": at most %d tags are allowed besides the stage's channel %s",
                BYTES_ARG(item->source), PROMOTION_TAGS_MAX - 1, stage->channel);
}

enum error plan_channel_add(struct catalog_txn *txn, const struct stage *stage,
                            const struct promotion_request *request, struct promotion *promotion,
                            struct reason *why)
{
    enum error error = OK;

    if (stage->channel == NULL || !promotion_is_release(promotion)) {
        return OK;
    }
    for (size_t i = 0; i < promotion->n_items && error == OK; i++) {
        const struct promotion_item *item = &promotion->items[i];

        if (promotion_begins_target(promotion, i) &&
            !has_chosen_channel(stage, request, item->source)) {
            error = add_to_repository(txn, stage, promotion, item->target, why);
        }
    }
    return error;
}
