#include "promotion/lifecycle/automatic_open.h"

#include "base/assert.h"
#include "base/memory.h"
#include "promotion/evaluation/history_check.h"
#include "promotion/lifecycle/create.h"
#include "promotion/lifecycle/migrations/displace.h"
#include "promotion/lifecycle/replan.h"
#include "promotion/lifecycle/supersede.h"
#include "promotion/plans/migrations/plan_channel.h"
#include "promotion/plans/plan.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/repository_map.h"
#include "promotion/policy/stage_tags.h"
#include "promotion/record/item_tags.h"
#include "promotion/releases/migrations/precedent.h"
#include "promotion/releases/migrations/stage_channel.h"
#include "promotion/releases/objection.h"
#include "promotion/releases/withdrawals.h"
#include "store/catalog/command.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/level.h"
#include "store/catalog/name.h"
#include "store/catalog/origins.h"
#include "store/catalog/replay.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* An item of the request as a plan would have it, with the memory for its names. */
struct wanted {
    struct promotion_item item;
    char target[NAME_MAX_SIZE + 1], version[TAG_MAX_SIZE + 1];
};

struct arrival {
    const struct command_context *context;
    const struct pipeline *pipeline;
    const struct stage *stage;
    const struct promotion_request *request;
    struct automatic_opening *opening;
    struct wanted *wanted; /* One for each item of the request. */
};

static struct digest image_under(struct catalog_txn *txn, struct bytes repository, struct bytes tag)
{
    struct tag_record record;

    return catalog_tag(txn, repository, tag, &record) == OK ? record.digest : (struct digest){};
}

/* Returns false if the item is not valid. Planning then says why. */
static bool read_wanted(const struct arrival *arrival, const struct promotion_request_item *item,
                        struct wanted *out)
{
    const struct stage *stage = arrival->stage;
    struct buffer target;
    struct reason why;
    bool is_valid;

    buffer_init(&target, NAME_MAX_SIZE);
    is_valid = item->root.algorithm != 0 && item->n_tags > 0 && stage != NULL &&
               stage->from != NULL &&
               repository_pattern_map(&stage->from->repos, &stage->repos, item->source, &target,
                                      &why) == OK;
    if (is_valid) {
        snprintf(out->target, sizeof out->target, BYTES_FMT, BYTES_ARG(buffer_view(&target)));
    }
    buffer_release(&target);
    out->item = (struct promotion_item){
        .source = item->source, .target = bytes_of_string(out->target), .root = item->root};
    for (size_t i = 0; i < item->n_tags && is_valid; i++) {
        out->item.tags[out->item.n_tags++] = (struct promotion_tag){
            item->tags[i], image_under(arrival->context->txn, out->item.target, item->tags[i])};
    }
    return is_valid;
}

/* The promotion's item with the same image and target, or NULL. */
static struct promotion_item *same_image(const struct promotion *promotion,
                                         const struct promotion_item *item)
{
    for (size_t i = 0; i < promotion->n_items; i++) {
        if (bytes_equal(promotion->items[i].target, item->target) &&
            digest_equal(&promotion->items[i].root, &item->root)) {
            return &promotion->items[i];
        }
    }
    return NULL;
}

/* --- what is left out ------------------------------------------------------------------------- */

/* False if the stage has replaced or withdrawn this build. */
static bool is_new_release(struct catalog_txn *txn, const struct stage *stage,
                           const struct promotion_item *item)
{
    struct objection objection;

    objection_find(txn, stage, NULL, item, &objection);
    return objection.kind < OBJECTION_RETURNS_TAG || !objection_goes_back(&objection);
}

bool automatic_is_withdrawn(struct catalog_txn *txn, const struct stage *stage,
                            const struct promotion_item *item, struct reason *why)
{
    const struct bytes repositories[] = {item->source, item->target};
    bool goes_by_name = stage_is_forward_only(txn, stage) && !replays_below(txn, LEVEL_11);

    for (size_t i = 0; i < 2 && !replays_below(txn, LEVEL_9); i++) {
        const struct withdrawal withdrawal = withdrawal_find(txn, repositories[i], &item->root);

        if (withdrawal_is_in_force(&withdrawal) &&
            !(i == 1 && goes_by_name && is_new_release(txn, stage, item))) {
            reason_set(
                why, "promotion %s withdrew the image from " BYTES_FMT ": to bring it back, %s",
                withdrawal.promotion, BYTES_ARG(repositories[i]),
                goes_by_name ? "release it under " HISTORY_NEW_NAME : "use `caisson promote`");
            return true;
        }
    }
    return false;
}

/* A later tag such as "latest" has no name of its own, and joins the promotion that has one. */
static bool is_waiting(const struct arrival *arrival, const struct promotion_item *item)
{
    struct catalog_txn *txn = arrival->context->txn;
    bool is_found = false;
    struct promotion other;
    struct bytes id;

    OPEN_PROMOTION_FOR_EACH (id, txn) {
        if (promotion_leads_to(txn, id, arrival->request->pipeline, arrival->request->to) &&
            promotion_load(txn, id, &other) == OK) {
            is_found |= promotion_is(&other, KIND_AUTOMATIC) && same_image(&other, item) != NULL;
            promotion_destroy(&other);
        }
    }
    return is_found;
}

static void leave_out(const struct arrival *arrival, struct promotion_request_item *item,
                      size_t index, const char *code, const char *text)
{
    audit_left_out(arrival->context, arrival->request->pipeline, arrival->request->to, item->source,
                   item->tags[index], code, text);
    item->n_tags--;
    memmove(&item->tags[index], &item->tags[index + 1],
            (item->n_tags - index) * sizeof *item->tags);
}

/* Returns false if the item has lost all its tags. An old job keeps them, so that its promotion
 * shows the refusal. */
static bool sift_item(const struct arrival *arrival, struct promotion_request_item *item)
{
    struct catalog_txn *txn = arrival->context->txn;
    const struct stage *stage = arrival->stage;
    struct wanted wanted;
    struct reason why;

    if (!read_wanted(arrival, item, &wanted)) {
        return true;
    }
    if (automatic_is_withdrawn(txn, stage, &wanted.item, &why) &&
        !is_waiting(arrival, &wanted.item)) {
        while (item->n_tags > 0) {
            leave_out(arrival, item, 0, "WITHDRAWN", why.text);
        }
        return false;
    }
    /* From LEVEL_12 on, the plan leaves out the channels of higher versions. */
    if (catalog_level(txn) >= LEVEL_12 || !stage_keeps_order(txn, stage) ||
        (stage_is_forward_only(txn, stage) && !is_new_release(txn, stage, &wanted.item))) {
        return true;
    }
    for (size_t i = item->n_tags; i-- > 0;) {
        if (stage_channel_yields(txn, stage, true, item->tags[i]) &&
            precedent_lowers_version(txn, stage, &wanted.item, item->tags[i])) {
            leave_out(arrival, item, i, "OLDER_RELEASE", "the tag stays on a higher version");
        }
    }
    return item->n_tags > 0;
}

/* Copies the items that may enter. The caller frees out->items. */
static void sift_request(const struct arrival *arrival, struct promotion_request *out)
{
    const struct promotion_request *request = arrival->request;
    bool is_sifted = request->kind == KIND_AUTOMATIC &&
                     !replays_below(arrival->context->txn, LEVEL_11);

    *out = *request;
    out->items = memory_alloc_array(request->n_items, sizeof *out->items);
    out->n_items = 0;
    for (size_t i = 0; i < request->n_items; i++) {
        out->items[out->n_items] = request->items[i];
        out->n_items += !is_sifted || sift_item(arrival, &out->items[out->n_items]);
    }
}

/* Below LEVEL_11, one withdrawn image keeps the whole request out. */
static bool leave_out_withdrawn(const struct arrival *arrival)
{
    const struct promotion_request *request = arrival->request;
    struct reason why;

    if (!replays_below(arrival->context->txn, LEVEL_11)) {
        return false;
    }
    for (size_t i = 0; i < request->n_items; i++) {
        const struct promotion_item *item = &arrival->wanted[i].item;

        if (automatic_is_withdrawn(arrival->context->txn, arrival->stage, item, &why)) {
            audit_left_out(arrival->context, request->pipeline, request->to, item->source,
                           item->tags[0].name, "WITHDRAWN", why.text);
            return true;
        }
    }
    return false;
}

/* --- joining an open promotion ---------------------------------------------------------------- */

static bool competes(const struct arrival *arrival, const struct promotion *promotion)
{
    for (size_t i = 0; i < arrival->request->n_items; i++) {
        for (size_t k = 0; k < promotion->n_items; k++) {
            if (items_compete(&arrival->wanted[i].item, &promotion->items[k])) {
                return true;
            }
        }
    }
    return false;
}

/* Such a promotion is about to be superseded. */
static bool has_moved_tag(struct catalog_txn *txn, const struct promotion *promotion)
{
    for (size_t i = 0; i < promotion->n_items; i++) {
        const struct promotion_item *item = &promotion->items[i];

        for (size_t k = 0; k < item->n_tags; k++) {
            const struct digest now = image_under(txn, item->target, item->tags[k].name);

            if (!digest_equal(&now, &item->tags[k].expect)) {
                return true;
            }
        }
    }
    return false;
}

static struct bytes holders_in(struct bytes packed)
{
    struct image_origin origin;
    enum error error = origin_read(packed, &origin);

    CHECK(error == OK);
    return origin.holders;
}

/* It must have every image, so that a release set stays together. New tags must come from its
 * requester, because any other user could then approve a tag of their own. */
static bool may_join(const struct arrival *arrival, const struct promotion *promotion)
{
    bool is_own = bytes_equal(promotion->requester, arrival->opening->requester) &&
                  bytes_equal(holders_in(promotion->origin), holders_in(arrival->opening->origin));

    for (size_t i = 0; i < arrival->request->n_items; i++) {
        const struct promotion_item *item = &arrival->wanted[i].item;
        const struct promotion_item *same = same_image(promotion, item);

        if (same == NULL || (!is_own && !item_includes(same, item))) {
            return false;
        }
    }
    return !has_moved_tag(arrival->context->txn, promotion);
}

/* Write the id of the promotion to join, or an empty text. A later request for one of the tags
 * rules out the earlier ones, because it would seem to be the newer of the two. */
static void find_open(const struct arrival *arrival, char out[PROMOTION_ID_SIZE + 1])
{
    const struct promotion_request *request = arrival->request;
    struct catalog_txn *txn = arrival->context->txn;
    struct promotion other;
    struct bytes id;

    out[0] = '\0';
    OPEN_PROMOTION_FOR_EACH (id, txn) {
        if (!promotion_leads_to(txn, id, request->pipeline, request->to) ||
            promotion_load(txn, id, &other) != OK) {
            continue;
        }
        if (promotion_is(&other, KIND_AUTOMATIC) && competes(arrival, &other)) {
            out[0] = '\0';
        } else if (promotion_is(&other, KIND_AUTOMATIC) && may_join(arrival, &other)) {
            snprintf(out, PROMOTION_ID_SIZE + 1, BYTES_FMT, BYTES_ARG(id));
        }
        promotion_destroy(&other);
    }
}

/* Returns false if they do not fit. */
static bool add_tags(const struct arrival *arrival, struct promotion *promotion, size_t *n_added)
{
    for (size_t i = 0; i < arrival->request->n_items; i++) {
        const struct promotion_item *item = &arrival->wanted[i].item;
        struct promotion_item *same = same_image(promotion, item);

        for (size_t k = 0; k < item->n_tags; k++) {
            if (item_tag(same, item->tags[k].name) != NULL) {
                continue;
            }
            if (!item_add_tag(same, &item->tags[k])) {
                return false;
            }
            ++*n_added;
        }
    }
    return true;
}

/* Returns false, and changes nothing, if the request needs a promotion of its own. */
static bool join(const struct arrival *arrival)
{
    const struct command_context *context = arrival->context;
    char *id = arrival->opening->result;
    struct promotion promotion;
    size_t n_added = 0;
    struct reason why;
    const char *code;
    bool is_joined;

    find_open(arrival, id);
    if (id[0] == '\0' || promotion_load(context->txn, bytes_of_string(id), &promotion) != OK) {
        return false;
    }
    is_joined = add_tags(arrival, &promotion, &n_added);
    if (is_joined && n_added > 0) {
        is_joined = (catalog_level(context->txn) >= LEVEL_12 ||
                     plan_channel_add(context->txn, arrival->stage, arrival->request, &promotion,
                                      &why) == OK) &&
                    plan_again(context->txn, arrival->pipeline, &promotion, &why) == OK &&
                    stage_tags_check(context->txn, arrival->stage, &promotion, &code, &why) == OK &&
                    (history_check_fails(context->txn, arrival->stage, &promotion) ||
                     stage_supersede(context, arrival->stage, &promotion, &why) == OK);
    }
    if (is_joined && n_added > 0) {
        replan_save(context, arrival->pipeline, &promotion, "TAG_ADDED",
                    "an image of this promotion got another tag");
    }
    promotion_destroy(&promotion);
    return is_joined;
}

/* --- a new promotion -------------------------------------------------------------------------- */

static enum error open_new(const struct arrival *arrival, const struct promotion_request *request,
                           struct reason *why)
{
    struct automatic_opening *opening = arrival->opening;
    struct promotion promotion;
    enum error error;

    promotion_init(&promotion, request->n_items);
    promotion.id = opening->id;
    promotion.key = opening->key;
    promotion.requester = opening->requester;
    promotion.origin = opening->origin;
    error = apply_open(arrival->context, arrival->pipeline, request, &promotion, why);
    promotion_destroy(&promotion);
    snprintf(opening->result, sizeof opening->result, BYTES_FMT,
             BYTES_ARG(error == OK ? opening->id : BYTES_LITERAL("")));
    return error;
}

static enum error open_with_versions(const struct arrival *arrival, struct reason *why)
{
    struct promotion_request request = *arrival->request;
    enum error error;

    request.items = memory_alloc_array(request.n_items, sizeof *request.items);
    for (size_t i = 0; i < request.n_items; i++) {
        struct promotion_request_item *item = &request.items[i];
        struct wanted *wanted = &arrival->wanted[i];

        *item = arrival->request->items[i];
        if (catalog_level(arrival->context->txn) < LEVEL_12 &&
            replan_repeat_version(arrival->context->txn, arrival->stage, &wanted->item,
                                  wanted->version)) {
            item->tags[item->n_tags++] = bytes_of_string(wanted->version);
        }
    }
    error = open_new(arrival, &request, why);
    free(request.items);
    return error;
}

static enum error open_or_join(const struct arrival *arrival, struct reason *why)
{
    const struct promotion_request *request = arrival->request;
    bool is_grouped = request->kind == KIND_AUTOMATIC &&
                      !replays_below(arrival->context->txn, LEVEL_9);

    for (size_t i = 0; i < request->n_items && is_grouped; i++) {
        is_grouped = read_wanted(arrival, &request->items[i], &arrival->wanted[i]);
    }
    if (!is_grouped) {
        return open_new(arrival, request, why);
    }
    if (leave_out_withdrawn(arrival) || join(arrival)) {
        return OK;
    }
    return open_with_versions(arrival, why);
}

enum error automatic_open(const struct command_context *context, const struct pipeline *pipeline,
                          const struct promotion_request *request,
                          struct automatic_opening *opening, struct reason *why)
{
    struct arrival arrival = {.context = context,
                              .pipeline = pipeline,
                              .stage = pipeline_stage(pipeline, request->to),
                              .request = request,
                              .opening = opening,
                              .wanted = memory_zero_array(request->n_items, sizeof(struct wanted))};
    struct promotion_request rest;
    enum error error;

    opening->result[0] = '\0';
    sift_request(&arrival, &rest);
    arrival.request = &rest;
    error = rest.n_items > 0 ? open_or_join(&arrival, why) : OK;
    free(rest.items);
    free(arrival.wanted);
    return error;
}
