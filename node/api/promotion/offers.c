#include "node/api/promotion/offers.h"

#include "base/json.h"
#include "base/memory.h"
#include "node/api/promotion/body.h"
#include "node/api/promotion/sight.h"
#include "node/api/promotion/withdrawn.h"
#include "node/http/exchange.h"
#include "promotion/evaluation/evaluate.h"
#include "promotion/evaluation/history_check.h"
#include "promotion/gates/gate.h"
#include "promotion/lifecycle/create.h"
#include "promotion/lifecycle/repetition.h"
#include "promotion/plans/plan.h"
#include "promotion/policy/repository_map.h"
#include "promotion/record/hold_records.h"
#include "promotion/record/rejections.h"
#include "promotion/releases/release_tags.h"
#include "promotion/releases/rollback_preview.h"
#include "promotion/views/view.h"
#include "promotion/wording/sentence.h"
#include "store/catalog/content/read_only.h"
#include "store/catalog/name.h"
#include "store/catalog/stamps.h"

#include <stdlib.h>
#include <string.h>

/* The functions named is_... or may_... write the reason into the action if they rule it out. */

static json_t *add_action(const struct offers *offers, const char *name, const struct stage *to)
{
    json_t *action = json_pack("{s:s, s:s*}", "action", name, "to", to != NULL ? to->name : NULL);

    json_array_append_new(offers->list, action);
    return action;
}

/* Takes the text. */
static void rule_out(json_t *action, const char *code, json_t *text)
{
    json_object_update_new(action, json_pack("{s:s, s:o}", "code", code, "why_not", text));
}

static void rule_out_by(json_t *action, const char *code, const struct reason *why)
{
    rule_out(action, code, json_of_text(bytes_of_string(why->text)));
}

/* --- what all requests need ------------------------------------------------------------------- */

/* name: that of the actions, for the reason. */
static bool may_do(const struct offers *offers, unsigned actions, const char *name, json_t *action)
{
    const struct bytes repository = offers->image->repository;

    if (!access_view_may(&offers->access, actions, repository)) {
        rule_out(
            action, "DENIED",
            json_sprintf("you need the permission %s on " BYTES_FMT, name, BYTES_ARG(repository)));
        return false;
    }
    return true;
}

static bool may_request(const struct offers *offers, enum promotion_kind kind, struct bytes target,
                        json_t *action)
{
    struct read_only read_only;
    struct reason why;

    if (!may_do(offers, promotion_request_actions(kind),
                kind == KIND_ROLLBACK ? "promote or approve" : "promote", action)) {
        return false;
    }
    if (catalog_is_read_only(offers->image->txn, target, &read_only)) {
        (void)read_only_refuse(target, &read_only, &why);
        rule_out_by(action, "READ_ONLY", &why);
        return false;
    }
    return true;
}

/* A request waits for the end of a freeze. No other failed check ends by itself. */
static void judge_plan(const struct offers *offers, const struct stage *to,
                       const struct promotion *plan, json_t *action)
{
    const struct placed_image *image = offers->image;
    struct evaluation *evaluation = memory_alloc(sizeof *evaluation);
    json_t *gates, *document;

    evaluate_without_gates(image->txn, image->pipeline, plan, offers->now_ms, evaluation);
    gates = view_gates(evaluation);
    document = json_pack("{s:o}", "gates", gates);
    view_add_briefs(image->txn, to, plan, offers->now_ms, evaluation, gates);
    promotion_hide_texts(image->exchange, image->txn, plan, document);
    for (size_t i = evaluation->n_gates; i-- > 0;) {
        const struct gate_outcome *outcome = &evaluation->gates[i];
        json_t *detail = json_object_get(json_array_get(gates, i), "detail");

        if (outcome->result != GATE_FAIL) {
            continue;
        }
        if (strcmp(outcome->type, hold_kind_name(HOLD_FREEZE)) == 0) {
            json_object_set(action, "delay", detail);
        } else {
            rule_out(action, outcome->code, json_incref(detail));
        }
    }
    json_decref(document);
    free(evaluation);
}

static void rule_out_as_arrived(json_t *action, const struct stage *to)
{
    rule_out(action, "ARRIVED", json_sprintf("already in %s", to->name));
}

/* A requester who may not pull from the target learns this from the answer to the request too. */
static bool is_achieved(const struct offers *offers, const struct stage *to,
                        const struct promotion *plan, json_t *action)
{
    const struct placed_image *image = offers->image;
    char id[PROMOTION_ID_SIZE + 1];

    if (access_view_may(&offers->access, ACTION_PULL, plan->items[0].target) ||
        !repetition_find_achieved(image->txn, image->pipeline, plan, offers->now_ms, id)) {
        return false;
    }
    rule_out_as_arrived(action, to);
    return true;
}

static bool is_repeated(struct catalog_txn *txn, const struct promotion *plan, json_t *action)
{
    struct promotion open;

    if (!repetition_load_identical(txn, plan, &open)) {
        return false;
    }
    rule_out(action, "REQUESTED", json_string("the same request is open"));
    json_object_set_new(action, "promotion", json_of_text(open.id));
    promotion_destroy(&open);
    return true;
}

/* request: it has one item. */
static void try_out(const struct offers *offers, const struct stage *to,
                    struct promotion_request request, json_t *action)
{
    const struct placed_image *image = offers->image;
    struct promotion plan;
    struct reason why;

    request.pipeline = bytes_of_string(image->pipeline->name);
    request.to = bytes_of_string(to->name);
    promotion_init(&plan, 1);
    plan.requester = exchange_actor(image->exchange);
    plan.created_ms = plan.updated_ms = stamp_now(image->txn, offers->now_ms);
    if (plan_make(image->txn, image->pipeline, &request, &plan, &why) != OK ||
        create_foresee(image->txn, image->pipeline, &plan, offers->now_ms, &why) != OK) {
        rule_out_by(action, "REFUSED", &why);
    } else if (!is_achieved(offers, to, &plan, action) && !is_repeated(image->txn, &plan, action)) {
        judge_plan(offers, to, &plan, action);
    }
    promotion_destroy(&plan);
}

/* --- promotions ------------------------------------------------------------------------------- */

static bool is_requested(const struct offers *offers, const struct promotion_item *item,
                         const struct stage *to, json_t *action)
{
    char id[PROMOTION_ID_SIZE + 1];

    if (!repetition_find_bringing(offers->image->txn, item, id)) {
        return false;
    }
    rule_out(action, "REQUESTED", json_sprintf("its promotion to %s is open", to->name));
    json_object_set_new(action, "promotion", json_string(id));
    return true;
}

static void add_rejection(const struct placed_image *image, struct bytes target, json_t *action)
{
    struct promotion rejected;
    json_t *texts;

    if (rejection_load(image->txn, target, &image->digest, &rejected) != OK) {
        return;
    }
    texts = json_pack("{s:o}", "end_reason", view_stored_text(&rejected));
    promotion_hide_texts(image->exchange, image->txn, &rejected, texts);
    json_object_set_new(action, "rejection",
                        json_pack("{s:o, s:o, s:O, s:o}", "id", json_of_text(rejected.id), "by",
                                  json_of_text(rejection_actor(&rejected)), "reason",
                                  json_object_get(texts, "end_reason"), "since",
                                  stamp_json(image->txn, rejected.updated_ms)));
    json_decref(texts);
    promotion_destroy(&rejected);
}

/* Also adds what the target's record has against the image, if that only warns. */
static bool is_overruled(const struct offers *offers, const struct promotion_item *item,
                         const struct stage *to, json_t *action)
{
    struct catalog_txn *txn = offers->image->txn;
    struct gate_outcome outcome;
    bool is_ruled_out;

    if (!history_check_foresee(txn, to, item, &outcome, &is_ruled_out)) {
        return false;
    }
    history_check_add_warning(&outcome, action);
    sentence_restore_details(action);
    if (strcmp(outcome.code, "WAS_REJECTED") == 0) {
        add_rejection(offers->image, item->target, action);
    }
    if (is_ruled_out) {
        rule_out(action, "RULED_OUT",
                 json_incref(json_object_get(json_object_get(action, "warning"), "text")));
        json_object_set_new(action, "withdrawal",
                            withdrawn_by_json(txn, &offers->access, item->target, &item->root));
    }
    return is_ruled_out;
}

static bool is_held_back(const struct offers *offers, json_t *action)
{
    if (offers->state == RELEASE_WITHDRAWN) {
        rule_out(action, "WITHDRAWN",
                 json_sprintf("it is withdrawn from %s", offers->image->stage->name));
    } else if (json_array_size(offers->quarantines) > 0) {
        rule_out(action, "QUARANTINED", json_string("it is in quarantine"));
    }
    return json_object_get(action, "code") != NULL;
}

static void judge_promotion(const struct offers *offers, const struct promotion_item *item,
                            const struct stage *to, json_t *action)
{
    struct promotion_request_item requested = {.source = item->source, .tag = offers->tag};

    if (!is_held_back(offers, action) && may_request(offers, KIND_PROMOTE, item->target, action)) {
        try_out(offers, to,
                (struct promotion_request){.kind = KIND_PROMOTE, .items = &requested, .n_items = 1},
                action);
    }
}

static void add_promotion(const struct offers *offers, const struct stage *to, struct bytes target,
                          enum situation_actions actions)
{
    const struct promotion_item item = {.source = offers->image->repository,
                                        .target = target,
                                        .root = offers->image->digest,
                                        .tags = {{.name = offers->tag}},
                                        .n_tags = 1};
    const bool sees_target = access_view_may(&offers->access, ACTION_PULL, target);
    json_t *action = add_action(offers, "promote", to);

    if (sees_target && release_is_current(offers->image->txn, to, target, &item.root)) {
        rule_out_as_arrived(action, to);
        if (actions == SITUATION_ALL_ACTIONS) {
            judge_promotion(offers, &item, to, add_action(offers, "retag", to));
        }
    } else if ((!sees_target || !is_overruled(offers, &item, to, action)) &&
               !is_requested(offers, &item, to, action)) {
        judge_promotion(offers, &item, to, action);
    }
}

static void add_promotions(const struct offers *offers, enum situation_actions actions)
{
    const struct placed_image *image = offers->image;
    struct buffer target;

    buffer_init(&target, NAME_MAX_SIZE);
    for (size_t i = 0; i < image->pipeline->n_stages; i++) {
        const struct stage *to = &image->pipeline->stages[i];

        buffer_clear(&target);
        if (to->from == image->stage &&
            repository_pattern_map(&image->stage->repos, &to->repos, image->repository, &target,
                                   NULL) == OK) {
            add_promotion(offers, to, buffer_view(&target), actions);
        }
    }
    buffer_release(&target);
}

/* --- rollbacks and withdrawals ---------------------------------------------------------------- */

/* With the reason of an earlier rollback, it would be refused as an old job. A person can give a
 * new one. */
static void try_leaving(const struct offers *offers, struct promotion_request_item *leaving,
                        enum rollback_hold hold, json_t *action)
{
    try_out(offers, offers->image->stage,
            (struct promotion_request){.kind = KIND_ROLLBACK,
                                       .reason = BYTES_LITERAL("(a new reason)"),
                                       .items = leaving,
                                       .n_leaving = 1,
                                       .rollback.hold = hold},
            action);
}

static void add_rollback(const struct offers *offers)
{
    const struct placed_image *image = offers->image;
    json_t *action = add_action(offers, "rollback", image->stage);
    /* A tag that is no name may stand for another image by the time of the request. */
    json_t *release = offers->is_tag_its_name ? json_of_text(offers->tag)
                                              : json_of_digest(&image->digest);
    const struct rollback_wish wish = {.pipeline = image->pipeline,
                                       .stage = image->stage,
                                       .repository = image->repository,
                                       .release = json_bytes(release),
                                       .seen = {.is_now = true},
                                       .is_visible = promotion_item_is_visible,
                                       .access = &offers->access};
    struct rollback_choice choice;
    struct reason why;

    json_object_set_new(action, "release", release);
    if (!may_request(offers, KIND_ROLLBACK, image->repository, action)) {
        return;
    }
    if (rollback_choose(image->txn, &wish, &choice, &why) != OK) {
        rule_out_by(action, "REFUSED", &why);
    } else if (choice.outcome == ROLLBACK_FIRST) {
        rule_out(action, "FIRST_RELEASE",
                 json_sprintf("%s has no earlier release to go back to", image->stage->name));
    } else if (choice.outcome != ROLLBACK_POSSIBLE) {
        rule_out(action, "REFUSED", json_string("choose a revision of the stage instead"));
    } else if (choice.is_predicted) {
        struct promotion_request_item leaving = {.source = image->repository,
                                                 .root = choice.digest,
                                                 .release = bytes_of_string(choice.name)};

        try_leaving(offers, &leaving, ROLLBACK_HOLDS_REPOSITORY, action);
    }
}

static void add_withdrawal(const struct offers *offers)
{
    const struct placed_image *image = offers->image;
    struct promotion_request_item leaving = {.source = image->repository, .root = image->digest};
    json_t *action = add_action(offers, "withdraw", image->stage);

    if (may_request(offers, KIND_ROLLBACK, image->repository, action)) {
        try_leaving(offers, &leaving, ROLLBACK_HOLDS_NONE, action);
    }
}

/* It is a part of a withdrawal, or follows one. */
static void add_tag_deletion(const struct offers *offers)
{
    json_t *action = add_action(offers, "delete_tags", offers->image->stage);

    (void)(may_do(offers, ACTION_DELETE, "delete", action) &&
           may_request(offers, KIND_ROLLBACK, offers->image->repository, action));
}

/* --- quarantines ------------------------------------------------------------------------------ */

/* One that is limited to some repositories, or lets pulls through, can be followed by another. */
static void add_quarantine(const struct offers *offers)
{
    for (size_t i = 0; i < json_array_size(offers->quarantines); i++) {
        const json_t *hold = json_array_get(offers->quarantines, i);

        if (json_member_bytes(hold, "repositories").size == 0 &&
            strcmp(json_member_string(hold, "mode"), "block-pull") == 0) {
            return;
        }
    }
    (void)may_do(offers, ACTION_ADMIN, "admin", add_action(offers, "quarantine", NULL));
}

void offers_add(const struct offers *offers, enum situation_actions actions)
{
    if (offers->tag.size > 0) {
        add_promotions(offers, actions);
    }
    if (actions == SITUATION_PROMOTIONS) {
        return;
    }
    /* Nothing was promoted into a first stage, so nothing can be taken back there. */
    if (offers->tag.size > 0 && offers->image->stage->from != NULL) {
        if (offers->state == RELEASE_CURRENT) {
            add_rollback(offers);
        }
        if (offers->state != RELEASE_WITHDRAWN) {
            add_withdrawal(offers);
        }
        add_tag_deletion(offers);
    }
    add_quarantine(offers);
}
