#include "node/api/promotion/situation.h"

#include "base/json.h"
#include "node/access/decision.h"
#include "node/api/promotion/hold_covering.h"
#include "node/api/promotion/hold_json.h"
#include "node/api/promotion/hold_rights.h"
#include "node/api/promotion/offers.h"
#include "node/api/promotion/withdrawn.h"
#include "node/api/readable.h"
#include "node/core/log_time.h"
#include "node/http/exchange.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/stage_sources.h"
#include "promotion/record/hold_records.h"
#include "promotion/releases/release_tags.h"
#include "promotion/releases/releases.h"
#include "store/catalog/glob_pairs.h"

#include <string.h>

/* --- holds ------------------------------------------------------------------------------------ */

struct hold_list {
    struct exchange *exchange;
    struct catalog_txn *txn;
    struct settings_viewer viewer;
    uint64_t now_ms;
    json_t *holds;
};

static void hold_list_init(struct hold_list *list, struct exchange *exchange,
                           struct catalog_txn *txn)
{
    *list = (struct hold_list){exchange, txn, .now_ms = agreed_time_ms(exchange_worker(exchange)),
                               .holds = json_array()};
    settings_viewer_init(&list->viewer, exchange, txn);
}

static void add_hold(void *data, const struct hold *hold)
{
    struct hold_list *list = data;

    if (hold_is_visible(&list->viewer, list->txn, hold)) {
        json_t *object = hold_json(list->txn, hold, list->now_ms);

        json_object_set_new(object, "may_lift",
                            json_boolean(hold_may_lift(list->exchange, list->txn, hold)));
        json_array_append_new(list->holds, object);
    }
}

/* --- an image --------------------------------------------------------------------------------- */

/* Adds "tag", "state" and "withdrawal", and notes what the actions depend on. */
static void add_release(struct offers *offers, json_t *situation)
{
    const struct placed_image *image = offers->image;
    struct releases releases;

    releases_open(image->txn, image->stage, image->repository, &ENVIRONMENT_NOW, &releases);
    offers->tag = release_tag_of(&releases, &image->digest);
    offers->is_tag_its_name =
        bytes_equal(offers->tag, releases_name_of(&releases, &image->digest, NULL, 0));
    offers->state = releases_state_of(&releases, &image->digest);
    releases_close(&releases);
    if (offers->tag.size > 0) {
        json_object_set_new(situation, "tag", json_of_text(offers->tag));
    }
    /* A platform, or an image that was pushed without a tag, is no release. */
    if (offers->tag.size > 0 || offers->state == RELEASE_WITHDRAWN) {
        json_object_set_new(situation, "state", json_string(release_state_name(offers->state)));
    }
    if (offers->state == RELEASE_WITHDRAWN) {
        json_object_set_new(
            situation, "withdrawal",
            withdrawn_by_json(image->txn, &offers->access, image->repository, &image->digest));
    }
}

json_t *situation_json(const struct placed_image *image, enum situation_actions actions)
{
    struct offers offers = {.image = image, .list = json_array()};
    struct hold_list quarantines;
    json_t *situation;

    exchange_view_access(image->exchange, image->txn, &offers.access);
    hold_list_init(&quarantines, image->exchange, image->txn);
    offers.now_ms = quarantines.now_ms;
    offers.quarantines = quarantines.holds;
    /* If its content cannot be listed, the plans of the actions fail for the same reason. */
    (void)quarantines_of_image(image->txn, image->repository, &image->digest, offers.now_ms,
                               add_hold, &quarantines);
    situation = json_pack("{s:o, s:o, s:o, s:o}", "repository", json_of_text(image->repository),
                          "digest", json_of_digest(&image->digest), "holds", quarantines.holds,
                          "actions", offers.list);
    if (image->stage != NULL) {
        json_object_update_new(situation, json_pack("{s:s, s:s}", "pipeline", image->pipeline->name,
                                                    "stage", image->stage->name));
        add_release(&offers, situation);
    }
    offers_add(&offers, actions);
    return situation;
}

const json_t *situation_action(const json_t *situation, const char *action, const char *to)
{
    const json_t *actions = json_object_get(situation, "actions");

    for (size_t i = 0; i < json_array_size(actions); i++) {
        const json_t *one = json_array_get(actions, i);

        if (strcmp(json_member_string(one, "action"), action) == 0 &&
            (to == NULL || bytes_equal_string(json_member_bytes(one, "to"), to))) {
            return one;
        }
    }
    return NULL;
}

/* --- a stage ---------------------------------------------------------------------------------- */

/* The parts of the stage that the caller may freeze. */
static json_t *own_patterns_json(struct exchange *exchange, struct catalog_txn *txn,
                                 const struct stage *stage)
{
    json_t *patterns = hold_rights_patterns(exchange, txn);

    for (size_t i = json_array_size(patterns); i-- > 0;) {
        if (!repository_globs_overlap(json_bytes(json_array_get(patterns, i)), stage->repos.text)) {
            json_array_remove(patterns, i);
        }
    }
    return patterns;
}

json_t *stage_situation_json(struct exchange *exchange, struct catalog_txn *txn,
                             const struct pipeline *pipeline, const struct stage *stage)
{
    const struct hold whole = {.kind = HOLD_FREEZE,
                               .pipeline = bytes_of_string(pipeline->name),
                               .stage = bytes_of_string(stage->name)};
    struct access_view access;
    struct hold_list freezes;
    struct hold hold;
    json_t *situation;

    exchange_view_access(exchange, txn, &access);
    hold_list_init(&freezes, exchange, txn);
    HOLD_FOR_EACH_PLANNED (hold, txn, freezes.now_ms) {
        if (hold_covers_stage(&hold, whole.pipeline, stage)) {
            add_hold(&freezes, &hold);
        }
    }
    situation = json_pack("{s:s, s:s?, s:o, s:o, s:b, s:b, s:o}", "name", stage->name, "from",
                          stage->from != NULL ? stage->from->name : NULL, "repositories",
                          json_of_text(stage->repos.text), "freezes", freezes.holds, "may_pull_all",
                          access_view_may_all(&access, ACTION_PULL, stage->repos.text),
                          "may_freeze", hold_may_set(exchange, txn, &whole), "may_freeze_in",
                          own_patterns_json(exchange, txn, stage));
    stage_add_also_from(stage, situation);
    return situation;
}
