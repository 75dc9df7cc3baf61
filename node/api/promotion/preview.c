#include "node/api/promotion/preview.h"

#include "base/bytes.h"
#include "base/json.h"
#include "node/access/decision.h"
#include "node/api/promotion/sight.h"
#include "node/api/version_tags.h"
#include "promotion/gates/checklist.h"
#include "promotion/lifecycle/supersede.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/promotion.h"
#include "promotion/releases/releases.h"
#include "store/catalog/access/rights.h"

constexpr size_t OPEN_SETS_MAX = 3;

/* --- choices ---------------------------------------------------------------------------------- */

/* A stage without rules for its tags takes any, so the target's own channels are offered. */
static json_t *channels_json(struct catalog_txn *txn, const struct access_view *access,
                             const struct stage *stage, const struct promotion *promotion)
{
    const struct bytes target = promotion->items[0].target;
    json_t *names, *channels;
    struct releases releases;

    if (stage->channels != NULL) {
        return json_deep_copy(stage->channels);
    }
    names = json_array();
    if (stage->version != NULL || promotion->n_items != 1 ||
        !access_view_may(access, ACTION_PULL, target)) {
        return names;
    }
    releases_open(txn, stage, target, &ENVIRONMENT_NOW, &releases);
    channels = repository_channels_json(&(struct tags_view){txn, access, target}, &releases);
    releases_close(&releases);
    for (size_t i = 0; i < json_array_size(channels); i++) {
        json_array_append(names, json_object_get(json_array_get(channels, i), "tag"));
    }
    json_decref(channels);
    return names;
}

static json_t *choices_json(struct catalog_txn *txn, const struct access_view *access,
                            const struct pipeline *pipeline, const struct stage *stage,
                            const struct promotion *promotion)
{
    json_t *stages = json_array(), *questions = json_array();

    for (size_t i = 0; i < pipeline->n_stages; i++) {
        const struct stage *other = &pipeline->stages[i];

        if (other != stage && other->from != NULL && other->from == stage->from) {
            json_array_append_new(stages, json_string(other->name));
        }
    }
    for (size_t i = 0; i < stage->n_gates; i++) {
        checklist_list_questions(&stage->gates[i], questions);
    }
    return json_pack("{s:o, s:o, s:o}", "channels", channels_json(txn, access, stage, promotion),
                     "stages", stages, "questions", questions);
}

/* --- sets that the request would split -------------------------------------------------------- */

static bool has_target(const struct promotion *promotion, struct bytes target)
{
    for (size_t i = 0; i < promotion->n_items; i++) {
        if (bytes_equal(promotion->items[i].target, target)) {
            return true;
        }
    }
    return false;
}

/* Does the request have a service of the set, but not all of them? */
static bool is_split(const struct access_view *access, const struct promotion *request,
                     const struct promotion *set)
{
    bool shares_one = false, lacks_one = false;

    for (size_t i = 0; i < set->n_items; i++) {
        const bool is_shared = has_target(request, set->items[i].target);

        shares_one |= is_shared && promotion_item_is_visible(access, &set->items[i]);
        lacks_one |= !is_shared;
    }
    return shares_one && lacks_one;
}

static void add_open_sets(struct catalog_txn *txn, const struct access_view *access,
                          const struct stage *stage, const struct promotion *request,
                          json_t *document)
{
    static const struct promotion_range range = {.is_open = true, .is_newest_first = true};
    json_t *sets = json_array();
    struct promotion set;
    struct bytes id;

    PROMOTION_FOR_EACH (id, txn, &range) {
        if (json_array_size(sets) == OPEN_SETS_MAX) {
            break;
        }
        if (!promotion_leads_to(txn, id, request->pipeline, request->to) ||
            promotion_load(txn, id, &set) != OK) {
            continue;
        }
        if (promotion_is(&set, KIND_PROMOTE) && is_split(access, request, &set)) {
            json_array_append_new(sets,
                                  json_pack("{s:o, s:b}", "id", json_of_text(id), "is_superseded",
                                            (int)supersede_foresee(txn, stage, request, &set)));
        }
        promotion_destroy(&set);
    }
    if (json_array_size(sets) > 0) {
        json_object_set(document, "open_sets", sets);
    }
    json_decref(sets);
}

void preview_add(struct catalog_txn *txn, const struct access_view *access,
                 const struct pipeline *pipeline, const struct promotion *promotion,
                 json_t *document)
{
    const struct stage *stage = pipeline_stage(pipeline, promotion->to);

    if (stage == NULL) {
        return;
    }
    json_object_set_new(document, "choices", choices_json(txn, access, pipeline, stage, promotion));
    if (promotion->state == PROMOTION_OPEN) {
        add_open_sets(txn, access, stage, promotion, document);
    }
}
