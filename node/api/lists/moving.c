#include "node/api/lists/moving.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/grow.h"
#include "base/json.h"
#include "base/memory.h"
#include "node/access/decision.h"
#include "node/api/promotion/again.h"
#include "node/api/promotion/obstacles.h"
#include "node/api/promotion/visible.h"
#include "node/api/promotion/you.h"
#include "node/content/image_version.h"
#include "node/core/log_time.h"
#include "node/http/exchange.h"
#include "promotion/evaluation/evaluate.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/promotion.h"
#include "promotion/views/release_effect.h"
#include "promotion/views/view.h"
#include "store/catalog/stamps.h"

#include <stdlib.h>
#include <string.h>

constexpr unsigned OPEN_MAX = 2000; /* Number of promotions; older ones are ignored. */

struct one {
    struct promotion promotion;
    json_t *state; /* The members that evaluate() sets; NULL: not evaluated yet. */
    json_t *gates; /* Their views, from which obstacles borrows. */
    struct obstacles obstacles;
};

struct moving {
    struct exchange *exchange;
    struct catalog_txn *txn;
    struct access_view access;
    const struct pipeline *pipeline;
    struct pipeline *target_pipeline; /* release_effect_json() keeps it for its next call. */
    struct one *list;                 /* The latest request first. */
    size_t n, capacity;
    json_t *by_target; /* {"prod/shop/web": [[promotion, item], ...]}, as indexes. */
};

/* --- search ----------------------------------------------------------------------------------- */

static void note_target(struct moving *moving, const struct promotion_item *item, size_t number,
                        size_t i)
{
    const char *name = (const char *)item->target.data;
    json_t *list = json_object_getn(moving->by_target, name, item->target.size);

    if (!promotion_item_is_visible(&moving->access, item)) {
        return;
    }
    if (list == NULL) {
        list = json_array();
        json_object_setn_new(moving->by_target, name, item->target.size, list);
    }
    json_array_append_new(list, json_pack("[I, I]", (json_int_t)number, (json_int_t)i));
}

static void add_promotion(struct moving *moving, struct bytes id)
{
    struct promotion promotion;

    if (promotion_load(moving->txn, id, &promotion) != OK) {
        return;
    }
    if (!bytes_equal_string(promotion.pipeline, moving->pipeline->name)) {
        promotion_destroy(&promotion);
        return;
    }
    moving->list = array_grow(moving->list, moving->n, &moving->capacity, sizeof *moving->list);
    /* What leaves a repository is listed with the first of its items. */
    for (size_t i = 0; i < promotion_size(&promotion); i++) {
        if (i < promotion.n_items || promotion_begins_target(&promotion, i)) {
            note_target(moving, &promotion.items[i], moving->n, i);
        }
    }
    moving->list[moving->n++] = (struct one){.promotion = promotion};
}

struct moving *moving_open(struct exchange *exchange, struct catalog_txn *txn,
                           const struct pipeline *pipeline)
{
    static const struct promotion_range range = {.is_open = true, .is_newest_first = true};
    struct moving *moving = memory_zero(sizeof *moving);
    struct bytes id;

    moving->exchange = exchange;
    moving->txn = txn;
    moving->pipeline = pipeline;
    moving->by_target = json_object();
    exchange_view_access(exchange, txn, &moving->access);
    PROMOTION_FOR_EACH (id, txn, &range) {
        if (moving->n == OPEN_MAX) {
            break;
        }
        add_promotion(moving, id);
    }
    return moving;
}

void moving_close(struct moving *moving)
{
    for (size_t i = 0; i < moving->n; i++) {
        promotion_destroy(&moving->list[i].promotion);
        json_decref(moving->list[i].state);
        json_decref(moving->list[i].gates);
        obstacles_release(&moving->list[i].obstacles);
    }
    pipeline_release(moving->target_pipeline);
    json_decref(moving->by_target);
    free(moving->list);
    free(moving);
}

json_t *moving_targets(const struct moving *moving)
{
    return moving->by_target;
}

bool moving_leads_to(const struct moving *moving, struct bytes target)
{
    return json_object_getn(moving->by_target, (const char *)target.data, target.size) != NULL;
}

/* --- state ------------------------------------------------------------------------------------ */

static void evaluate(struct moving *moving, struct one *one)
{
    const struct stage *stage = pipeline_stage(moving->pipeline, one->promotion.to);
    uint64_t now_ms = agreed_time_ms(exchange_worker(moving->exchange));
    struct evaluation evaluation;
    struct promotion_you you;
    json_t *document, *gates, *warned = json_array();

    evaluate_stored(moving->txn, &one->promotion, now_ms, &evaluation);
    promotion_you_find(moving->exchange, moving->txn, moving->pipeline, &one->promotion,
                       &evaluation, &you);
    gates = one->gates = view_gates(&evaluation);
    view_add_briefs(moving->txn, stage, &one->promotion, now_ms, &evaluation, gates);
    document = json_pack("{s:O}", "gates", gates);
    promotion_hide_texts(moving->exchange, moving->txn, &one->promotion, document);
    obstacles_find(&(struct gate_input){moving->txn, stage, NULL, &one->promotion, now_ms},
                   &evaluation, &moving->access, gates, &one->obstacles);
    one->state = json_pack("{s:s, s:b}", "state", view_state(&one->promotion, &evaluation),
                           "waits_for_you", (int)you.is_awaited);
    for (size_t i = 0; i < evaluation.n_gates; i++) {
        const json_t *gate = json_array_get(gates, i);

        if (strcmp(evaluation.gates[i].type, HISTORY_CHECK) == 0) {
            json_object_set_new(one->state, "warning",
                                json_pack("{s:s, s:O}", "code", evaluation.gates[i].code, "text",
                                          json_object_get(gate, "detail")));
        } else if (evaluation.gates[i].result == GATE_WARN) {
            json_array_append(warned, json_object_get(gate, "id"));
        }
    }
    json_object_set_new(one->state, "warned", warned);
    json_decref(document);
}

/* "withdrawn" and "deleted_tags", for one repository of a rollback. */
static void add_leaving(struct moving *moving, const struct promotion *promotion,
                        struct bytes target, json_t *value)
{
    const struct tags_view in = {moving->txn, &moving->access, target};
    json_t *withdrawn = json_array(), *deleted = json_array();

    for (size_t i = promotion->n_items; i < promotion_size(promotion); i++) {
        const struct promotion_item *item = &promotion->items[i];

        if (!bytes_equal(item->target, target)) {
            continue;
        }
        if (!item->keeps_release) {
            json_array_append_new(withdrawn,
                                  json_pack("{s:o, s:o}", "digest", json_of_digest(&item->root),
                                            "version", image_version_json(&in, &item->root)));
        }
        for (size_t k = 0; k < item->n_tags; k++) {
            json_array_append_new(deleted,
                                  json_pack("{s:o, s:o}", "digest", json_of_digest(&item->root),
                                            "tag", json_of_text(item->tags[k].name)));
        }
    }
    json_object_set_new(value, "withdrawn", withdrawn);
    json_object_set_new(value, "deleted_tags", deleted);
}

/* False if the caller may not know. */
static bool leaves_unchanged(struct moving *moving, const struct promotion *promotion,
                             struct bytes target)
{
    json_t *effect;
    bool is_none;

    if (!promotion_target_is_visible(&moving->access, target) ||
        !release_effect_may_be_none(promotion, target)) {
        return false;
    }
    effect = release_effect_json(moving->txn, promotion, target, &moving->target_pipeline);
    is_none = release_effect_is_none(promotion, target, effect);
    json_decref(effect);
    return is_none;
}

/* later: the entries of later requests for the same repository, which may already bring the fix. */
static void add_fix(struct moving *moving, const struct promotion *promotion,
                    const struct promotion_item *item, const json_t *later, json_t *value)
{
    json_t *fix = again_fix_json(moving->txn, &moving->access,
                                 pipeline_stage(moving->pipeline, promotion->to), promotion, item);
    bool is_new = fix != NULL;

    for (size_t i = 0; i < json_array_size(later) && is_new; i++) {
        is_new = !json_equal(json_object_get(json_array_get(later, i), "digest"),
                             json_object_get(fix, "digest"));
    }
    if (is_new) {
        json_object_set(value, "fix", fix);
    }
    json_decref(fix);
}

static json_t *promotion_json(struct moving *moving, struct one *one, size_t i, const json_t *later)
{
    const struct promotion *promotion = &one->promotion;
    const struct promotion_item *item;
    json_t *value, *tags = json_array();
    size_t n_tags;

    if (one->state == NULL) {
        evaluate(moving, one);
    }
    item = &promotion->items[i]; /* The evaluation may have created a new plan. */
    n_tags = i < promotion->n_items ? item->n_tags : 0; /* The others are deleted, not set. */
    value = json_pack("{s:o, s:o, s:o, s:o, s:o, s:o}", "id", json_of_text(promotion->id), "kind",
                      json_of_text(promotion->kind), "tag",
                      n_tags > 0 ? json_of_text(item->tags[0].name) : json_null(), "digest",
                      json_of_digest(&item->root), "requester", json_of_text(promotion->requester),
                      "since", stamp_json(moving->txn, promotion->created_ms));
    json_object_set_new(value, "version",
                        promotion_item_version(moving->txn, &moving->access, item));
    for (size_t k = 0; k < n_tags; k++) {
        json_array_append_new(tags, json_of_text(item->tags[k].name));
    }
    json_object_set_new(value, "tags", tags);
    if (leaves_unchanged(moving, promotion, item->target)) {
        json_object_set_new(value, "is_unchanged", json_true());
    }
    if (promotion->n_leaving > 0 && promotion_begins_target(promotion, i)) {
        add_leaving(moving, promotion, item->target, value);
    }
    json_object_update(value, one->state);
    if (obstacles_add_for_image(&one->obstacles, item, value)) {
        add_fix(moving, promotion, item, later, value);
    }
    return value;
}

json_t *moving_into(struct moving *moving, struct bytes target)
{
    const json_t *numbers =
        json_object_getn(moving->by_target, (const char *)target.data, target.size);
    json_t *list = json_array();
    const json_t *entry;
    size_t i;

    json_array_foreach(numbers, i, entry)
    {
        size_t number = (size_t)json_integer_value(json_array_get(entry, 0));
        size_t item = (size_t)json_integer_value(json_array_get(entry, 1));

        json_array_append_new(list, promotion_json(moving, &moving->list[number], item, list));
    }
    return list;
}
