#include "node/api/promotion/visible.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/json.h"
#include "node/access/decision.h"
#include "node/api/promotion/layers.h"
#include "node/api/promotion/obstacles.h"
#include "node/api/promotion/withdrawn.h"
#include "node/api/promotion/you.h"
#include "node/api/version_tags.h"
#include "node/core/log_time.h"
#include "node/http/exchange.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/plans/linked.h"
#include "promotion/policy/pipeline.h"
#include "promotion/receipts/stage_receipts.h"
#include "promotion/record/promotion.h"
#include "promotion/views/release_effect.h"
#include "promotion/views/view.h"
#include "store/catalog/access/rights.h"

#include <stdio.h>

constexpr int MOVED_NAME_MAX = 512;

/* The name of the item's tag in the member "moved". */
static void moved_name(const struct promotion_item *item, size_t i, char name[MOVED_NAME_MAX])
{
    snprintf(name, MOVED_NAME_MAX, "%.*s:%.*s", BYTES_ARG(item->target),
             BYTES_ARG(item->tags[i].name));
}

static void drop_moved(const struct promotion_item *item, json_t *moved)
{
    char name[MOVED_NAME_MAX];

    for (size_t i = 0; i < item->n_tags; i++) {
        moved_name(item, i, name);
        json_object_del(moved, name);
    }
}

json_t *promotion_item_version(struct catalog_txn *txn, const struct access_view *access,
                               const struct promotion_item *item)
{
    struct version_choice choice = {.in = {txn, access, item->target}, .digest = &item->root};
    bool sees_target = promotion_target_is_visible(access, item->target);
    json_t *version;

    if (!sees_target) {
        choice.in.repository = item->source;
    }
    for (size_t i = 0; i < item->n_tags; i++) {
        version_choice_add(&choice, item->tags[i].name);
    }
    version = version_choice_json(&choice);
    if (json_is_null(version) && sees_target && candidate_image_is_visible(access, item->source)) {
        json_decref(version);
        version = image_version_json(&(struct tags_view){txn, access, item->source}, &item->root);
    }
    return version;
}

/* Name the image of an item, and those that its tags leave. view: of the item. */
static void add_versions(struct catalog_txn *txn, const struct access_view *access,
                         const struct promotion_item *item, json_t *view, json_t *moved)
{
    const struct tags_view target = {txn, access, item->target};
    json_t *version = promotion_item_version(txn, access, item);
    bool sees_target = promotion_target_is_visible(access, item->target);
    char name[MOVED_NAME_MAX];

    for (size_t i = 0; i < item->n_tags; i++) {
        json_object_set_new(json_array_get(json_object_get(view, "tags"), i), "expect_version",
                            sees_target ? image_version_json(&target, &item->tags[i].expect)
                                        : json_null());
        moved_name(item, i, name);
        json_object_set(json_object_get(moved, name), "version", version);
    }
    json_object_set_new(view, "version", version);
}

void promotion_add_advice(struct exchange *exchange, struct catalog_txn *txn,
                          const struct promotion *promotion, const struct evaluation *evaluation,
                          json_t *document)
{
    view_add_advice(txn, promotion, agreed_time_ms(exchange_worker(exchange)), evaluation,
                    exchange_may_in(exchange, txn, ACTION_ADMIN, BYTES_NONE),
                    json_object_get(document, "gates"));
}

/* For an open promotion, after its evaluation. It hides the texts that the caller may not see, so
 * it comes after everything else that adds texts. */
static void finish_open(struct exchange *exchange, struct catalog_txn *txn,
                        const struct access_view *access, const struct promotion *promotion,
                        const struct evaluation *evaluation, json_t *document)
{
    struct gate_input input = {txn, NULL, NULL, promotion,
                               agreed_time_ms(exchange_worker(exchange))};
    json_t *gates = json_object_get(document, "gates");
    struct pipeline *pipeline = NULL;
    struct obstacles obstacles;
    struct promotion_you you;

    if (policy_load(txn, promotion->pipeline, &pipeline, NULL) == OK) {
        input.stage = pipeline_stage(pipeline, promotion->to);
    }
    view_add_briefs(txn, input.stage, promotion, input.now_ms, evaluation, gates);
    promotion_add_advice(exchange, txn, promotion, evaluation, document);
    if (promotion->id.size > 0) { /* Not a dry run. */
        promotion_you_find(exchange, txn, pipeline, promotion, evaluation, &you);
        json_object_set_new(document, "you", promotion_you_json(&you));
    }
    layers_explain(exchange_worker(exchange), evaluation, document);
    json_object_set_new(document, "plan_number", json_integer((json_int_t)promotion->plans));
    promotion_hide_texts(exchange, txn, promotion, document);
    obstacles_find(&input, evaluation, access, gates, &obstacles);
    obstacles_add(&obstacles, document);
    obstacles_release(&obstacles);
    pipeline_release(pipeline);
}

/* Linked promotions that are hidden, or were removed from the history, are only counted. */
static void add_linked(const struct exchange *exchange, struct catalog_txn *txn,
                       const struct promotion *promotion, json_t *document)
{
    json_t *list = json_array();
    size_t n = linked_count(promotion->linked);

    for (size_t i = 0; i < n; i++) {
        struct bytes id = linked_id(promotion->linked, i);
        struct promotion other;

        if (bytes_equal(id, promotion->id) || promotion_load(txn, id, &other) != OK) {
            continue;
        }
        if (promotion_is_visible(exchange, txn, &other)) {
            json_array_append_new(list, json_pack("{s:o, s:o, s:s}", "id", json_of_text(id), "to",
                                                  json_of_text(other.to), "state",
                                                  promotion_state_name(other.state)));
        }
        promotion_destroy(&other);
    }
    json_object_set_new(document, "linked_omitted",
                        json_integer((json_int_t)(n - 1 - json_array_size(list))));
    json_object_set_new(document, "linked", list);
}

/* items: their views, still one for each item of the promotion. */
static void mark_unchanged(const struct promotion *promotion, struct bytes target, json_t *items)
{
    for (size_t i = 0; i < promotion->n_items; i++) {
        if (bytes_equal(promotion->items[i].target, target)) {
            json_object_set_new(json_array_get(items, i), "is_unchanged", json_true());
        }
    }
}

/* "releases": what the promotion does in each of its repositories that the caller may see. The
 * items of those that it leaves as they are get "is_unchanged". */
static void add_effects(struct catalog_txn *txn, const struct access_view *access,
                        const struct promotion *promotion, json_t *document)
{
    struct pipeline *pipeline = NULL;
    json_t *effects = json_array();

    for (size_t i = 0; i < promotion_size(promotion); i++) {
        struct bytes target = promotion->items[i].target;
        json_t *effect;

        if (!promotion_begins_target(promotion, i) ||
            !promotion_target_is_visible(access, target)) {
            continue;
        }
        effect = release_effect_json(txn, promotion, target, &pipeline);
        if (release_effect_is_none(promotion, target, effect)) {
            mark_unchanged(promotion, target, json_object_get(document, "items"));
        }
        if (effect != NULL) {
            json_array_append_new(effects, effect);
        }
    }
    json_object_set_new(document, "releases", effects);
    pipeline_release(pipeline);
}

json_t *promotion_visible_view(struct exchange *exchange, struct catalog_txn *txn,
                               const struct promotion *promotion,
                               const struct evaluation *evaluation)
{
    json_t *document = view_promotion(txn, promotion, evaluation);
    json_t *items = json_object_get(document, "items"), *moved = json_object_get(document, "moved");
    struct access_view access;
    size_t i;

    if (promotion->state != PROMOTION_OPEN && promotion->state != PROMOTION_COMMITTED) {
        json_object_set_new(document, "end_reason", view_stored_text(promotion));
    }
    if (promotion->linked.size > 0) {
        add_linked(exchange, txn, promotion, document);
    }
    if (stage_receipts_are_pending(txn, promotion->id)) {
        json_object_set_new(document, "receipts_pending", json_true());
    }
    exchange_view_access(exchange, txn, &access);
    add_effects(txn, &access, promotion, document);
    for (i = promotion->n_items; i-- > 0;) {
        if (!promotion_item_is_visible(&access, &promotion->items[i])) {
            json_array_remove(items, i);
            drop_moved(&promotion->items[i], moved);
        } else {
            add_versions(txn, &access, &promotion->items[i], json_array_get(items, i), moved);
        }
    }
    withdrawn_describe(exchange, txn, promotion, document);
    if (evaluation != NULL && promotion->state == PROMOTION_OPEN) {
        finish_open(exchange, txn, &access, promotion, evaluation, document);
    } else {
        promotion_hide_texts(exchange, txn, promotion, document);
    }
    return document;
}
