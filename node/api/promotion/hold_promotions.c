#include "node/api/promotion/hold_promotions.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "node/api/list_page.h"
#include "node/api/operation.h"
#include "node/api/promotion/hold_rights.h"
#include "node/api/promotion/visible.h"
#include "node/core/log_time.h"
#include "node/http/exchange.h"
#include "promotion/evaluation/commit_order.h"
#include "promotion/evaluation/evaluate.h"
#include "promotion/gates/gate.h"
#include "promotion/holds/hold_check.h"
#include "promotion/holds/holds.h"
#include "promotion/lifecycle/supersede.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/hold_records.h"
#include "promotion/record/promotion.h"
#include "store/catalog/content/read_only.h"
#include "store/catalog/table.h"

constexpr unsigned LIST_MAX = 1000;
/* Limits of one page: the promotions that are evaluated, and the bytes of those that are listed. */
constexpr unsigned EXAMINED_MAX = 100;
constexpr size_t PAGE_SIZE_MAX = 1024 * 1024;

/* The state after some holds are lifted. */
struct lifting {
    struct catalog_txn *txn;
    struct bytes lifted;
    uint64_t now_ms;
    const struct stage *stage; /* The target of the promotion in question; NULL: it is gone. */
};

/* promotion: after its evaluation. */
static bool is_released(const struct lifting *lifting, const struct promotion *promotion)
{
    struct hold hold;

    return lifting->stage != NULL && !hold_find_blocking(lifting->txn, lifting->stage, promotion,
                                                         lifting->now_ms, lifting->lifted, &hold);
}

static bool is_held(const struct evaluation *evaluation)
{
    for (size_t i = 0; i < evaluation->n_gates; i++) {
        if (hold_is_outcome(&evaluation->gates[i]) && evaluation->gates[i].result == GATE_FAIL) {
            return true;
        }
    }
    return false;
}

/* What stops the promotion apart from holds. */
static json_t *find_waits(struct catalog_txn *txn, const struct promotion *promotion,
                          const struct evaluation *evaluation)
{
    json_t *waits = json_array();
    struct read_only read_only;

    for (size_t i = 0; i < evaluation->n_gates; i++) {
        const struct gate_outcome *gate = &evaluation->gates[i];

        if (!hold_is_outcome(gate) && !gate_result_passes(gate->result)) {
            json_array_append_new(waits, json_string(gate->id));
        }
    }
    for (size_t i = 0; i < promotion_size(promotion); i++) {
        if (catalog_is_read_only(txn, promotion->items[i].target, &read_only)) {
            json_array_append_new(waits, json_string("read-only"));
            break;
        }
    }
    return waits;
}

static bool will_be_ready(void *data, struct promotion *promotion)
{
    const struct lifting *lifting = data;
    struct evaluation evaluation;
    json_t *waits;
    bool is_ready;

    evaluate_alone(lifting->txn, promotion, lifting->now_ms, &evaluation);
    waits = find_waits(lifting->txn, promotion, &evaluation);
    is_ready = json_array_size(waits) == 0 && is_released(lifting, promotion);
    json_decref(waits);
    return is_ready;
}

static void add_order(struct lifting *lifting, const struct promotion *promotion, bool commits,
                      json_t *entry)
{
    char id[PROMOTION_ID_SIZE + 1];
    bool gives_way = commits && commit_order_find_first(lifting->txn, lifting->stage, promotion,
                                                        will_be_ready, lifting, id);
    struct promotion first;

    json_object_set_new(entry, "gives_way", json_boolean(gives_way));
    if (gives_way && promotion_load(lifting->txn, bytes_of_string(id), &first) == OK) {
        json_object_set_new(
            entry, "follows",
            json_boolean(supersede_spares(lifting->txn, lifting->stage, &first, promotion)));
        promotion_destroy(&first);
    }
}

/* False if the promotion is outside the scopes of all lifted holds. That saves its evaluation. */
static bool may_concern(const struct lifting *lifting, const struct promotion *promotion)
{
    struct hold hold;

    HOLD_FOR_EACH_PLANNED (hold, lifting->txn, lifting->now_ms) {
        if (hold_is_among(&hold, lifting->lifted) && hold_has_in_scope(&hold, promotion)) {
            return true;
        }
    }
    return false;
}

/* NULL: lifting the holds does not release this promotion. */
static json_t *released_json(struct api_call *call, struct bytes id, struct bytes lifted)
{
    struct lifting lifting = {call->txn, lifted, agreed_time_ms(call->worker)};
    struct pipeline *pipeline = NULL;
    struct evaluation evaluation;
    struct promotion promotion;
    json_t *entry = NULL;

    if (promotion_load(call->txn, id, &promotion) != OK) {
        return NULL;
    }
    if (!may_concern(&lifting, &promotion)) {
        promotion_destroy(&promotion);
        return NULL;
    }
    evaluate_stored(call->txn, &promotion, lifting.now_ms, &evaluation);
    if (is_held(&evaluation) && policy_load(call->txn, promotion.pipeline, &pipeline, NULL) == OK) {
        lifting.stage = pipeline_stage(pipeline, promotion.to);
    }
    if (is_released(&lifting, &promotion)) {
        json_t *waits = find_waits(call->txn, &promotion, &evaluation);

        /* A hidden promotion is counted, or the list would say that nothing commits. */
        entry = json_pack("{s:b}", "commits", json_array_size(waits) == 0);
        if (promotion_is_visible(call->exchange, call->txn, &promotion)) {
            json_object_set(entry, "waits_for", waits);
            add_order(&lifting, &promotion, json_array_size(waits) == 0, entry);
            json_object_set_new(
                entry, "promotion",
                promotion_visible_view(call->exchange, call->txn, &promotion, &evaluation));
        }
        json_decref(waits);
    }
    pipeline_release(pipeline);
    promotion_destroy(&promotion);
    return entry;
}

static json_t *page_json(struct api_call *call, struct bytes lifted, uint64_t n_max)
{
    const struct promotion_range range = {.is_open = true, .last = api_query(call, "last")};
    json_t *list = json_array(), *last = NULL;
    struct bytes id, examined = BYTES_NONE;
    size_t n = 0, size = 0;

    PROMOTION_FOR_EACH (id, call->txn, &range) {
        json_t *entry;

        if (n++ == EXAMINED_MAX || json_array_size(list) == n_max || size > PAGE_SIZE_MAX) {
            last = json_of_text(examined);
            break;
        }
        examined = id;
        entry = released_json(call, id, lifted);
        size += entry != NULL ? list_add_item(list, entry) : 0;
    }
    return json_pack("{s:o, s:o?}", "promotions", list, "last", last);
}

enum error hold_promotions_list(struct api_call *call)
{
    struct bytes id = call->name;
    struct buffer lifted;
    size_t i = 0;
    uint64_t n;
    enum error error = api_query_uint(call, "n", EXAMINED_MAX, LIST_MAX, &n);

    if (error == OK && n == 0) {
        error = fail(call->why, ERROR_INVALID, "n must be at least 1");
    }
    if (error != OK) {
        return error;
    }
    buffer_init(&lifted, SIZE_MAX / 8);
    do {
        error = hold_check_lift(call, id);
        buffer_append(&lifted, id);
    } while (error == OK && exchange_query(call->exchange, "with", i++, &id));
    if (error == OK) {
        call->answer = page_json(call, buffer_view(&lifted), n);
    }
    buffer_release(&lifted);
    return error;
}
