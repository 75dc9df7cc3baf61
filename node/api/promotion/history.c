#include "node/api/promotion/promotion.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "node/access/decision.h"
#include "node/api/list_page.h"
#include "node/api/operation.h"
#include "node/api/promotion/body.h"
#include "node/api/promotion/visible.h"
#include "node/http/exchange.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/promotion.h"
#include "promotion/record/revisions.h"
#include "promotion/releases/environment.h"
#include "promotion/releases/list_changes.h"
#include "store/catalog/history_lifetimes.h"
#include "store/catalog/name.h"
#include "store/catalog/prune_marks.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>

/* GET /environments/{stage}/history: the revisions of a stage, newest first. */

constexpr int HISTORY_DEFAULT = 50;
constexpr int HISTORY_MAX = 500;

/* The approvals or overrides that apply to the committed plan. */
static json_t *of_the_plan(const json_t *list)
{
    json_t *kept = json_array(), *entry;
    size_t i;

    json_array_foreach(list, i, entry)
    {
        const char *decision = json_member_string(entry, "decision");

        if (json_is_true(json_object_get(entry, "is_for_this_plan")) &&
            (decision == NULL || strcmp(decision, "approve") == 0)) {
            json_array_append(kept, entry);
        }
    }
    return kept;
}

/* {REPOSITORY: "change" or "follow_up"} for those whose releases the revision changed. */
static json_t *changes_json(const struct exchange *exchange, struct catalog_txn *txn,
                            const struct promotion *promotion)
{
    const struct environment_instant instant = {.time_ms = promotion->committed_ms};
    json_t *changes = json_object();
    char name[NAME_MAX_SIZE + 1];
    struct access_view access;

    exchange_view_access(exchange, txn, &access);
    for (size_t i = 0; i < promotion_size(promotion); i++) {
        const struct promotion_item *item = &promotion->items[i];
        struct list_change change;
        bool is_stored = list_change_find(txn, item->target, &instant, &change) &&
                         change.time_ms == instant.time_ms;

        /* A stage that accepts pushes stores no lists. */
        if ((is_stored || promotion->n_leaving > 0) && promotion_item_is_visible(&access, item)) {
            snprintf(name, sizeof name, BYTES_FMT, BYTES_ARG(item->target));
            json_object_set_new(
                changes, name,
                json_string(is_stored && change.is_follow_up ? "follow_up" : "change"));
        }
    }
    return changes;
}

static json_t *revision_json(struct exchange *exchange, struct catalog_txn *txn,
                             const struct promotion *promotion)
{
    json_t *document = promotion_visible_view(exchange, txn, promotion, NULL), *value;

    value = json_pack(
        "{s:I, s:o, s:o, s:O, s:o, s:o, s:O, s:I, s:O}", "revision",
        (json_int_t)promotion->stage_revision, "promotion", json_of_text(promotion->id), "kind",
        json_of_text(promotion->kind), "time", json_object_get(document, "committed"), "requester",
        json_of_text(promotion->requester), "committer", json_of_text(promotion->committer),
        "reason", json_object_get(document, "reason"), "raft_index",
        (json_int_t)promotion->commit_index, "moved", json_object_get(document, "moved"));
    json_object_set_new(value, "approvals", of_the_plan(json_object_get(document, "approvals")));
    json_object_set_new(value, "overrides", of_the_plan(json_object_get(document, "overrides")));
    json_object_set_new(value, "changed_releases", changes_json(exchange, txn, promotion));
    json_object_set(value, "withdrawn", json_object_get(document, "withdrawn"));
    json_object_set(value, "deleted_tags", json_object_get(document, "deleted_tags"));
    json_decref(document);
    return value;
}

/* Would going back to before the revision change a repository that the caller may roll back? */
static bool may_undo(const struct access_view *access, const struct promotion *promotion)
{
    for (size_t i = 0; i < promotion_size(promotion); i++) {
        if (access_view_may(access, promotion_request_actions(KIND_ROLLBACK),
                            promotion->items[i].target)) {
            return true;
        }
    }
    return false;
}

/* At most n revisions before this one (0: from the newest). */
static json_t *history_json(struct api_call *call, const char *pipeline, const char *stage,
                            uint64_t before, uint64_t n)
{
    struct bytes name = bytes_of_string(pipeline), to = bytes_of_string(stage);
    const struct prune_mark mark = catalog_prune_mark(call->txn, HISTORY_PROMOTIONS, BYTES_NONE);
    /* The walk begins with the revision after the first listed one, which tells what may be undone.
     */
    uint64_t revision =
        promotion_revision_before(call->txn, name, to, before > 0 ? before + 1 : UINT64_MAX);
    size_t size = 0, size_max = list_size_max(call->exchange);
    json_t *list = json_array();
    struct access_view access;
    bool may_roll_back = false;

    exchange_view_access(call->exchange, call->txn, &access);
    for (; revision > 0 && json_array_size(list) < n && size <= size_max;
         revision = promotion_revision_before(call->txn, name, to, revision)) {
        struct promotion promotion;
        struct bytes id;

        if (promotion_of_revision(call->txn, name, to, revision, &id) != OK ||
            promotion_load(call->txn, id, &promotion) != OK) {
            continue;
        }
        if (revision != before && promotion_is_visible(call->exchange, call->txn, &promotion)) {
            json_t *entry = revision_json(call->exchange, call->txn, &promotion);

            json_object_set_new(entry, "may_roll_back", json_boolean(may_roll_back));
            size += list_add_item(list, entry);
        }
        may_roll_back = may_roll_back || may_undo(&access, &promotion);
        promotion_destroy(&promotion);
    }
    return json_pack("{s:s, s:s, s:o, s:o, s:o*}", "pipeline", pipeline, "stage", stage,
                     "revisions", list, "last",
                     revision > 0 ? json_integer((json_int_t)revision + 1) : json_null(),
                     "cut_until", mark.n > 0 ? stamp_json(call->txn, mark.time_ms) : NULL);
}

enum error environment_history(struct api_call *call)
{
    const struct stage *stage = NULL;
    struct pipeline *pipeline = NULL;
    struct environment_instant instant = {.is_now = true};
    uint64_t n, before = 0;
    enum error error = api_query_uint(call, "n", HISTORY_DEFAULT, HISTORY_MAX, &n);

    error = error != OK ? error : api_query_uint(call, "before", 0, INT64_MAX, &before);
    error = error != OK ? error : query_stage(call, &pipeline, &stage);
    error = error != OK ? error : query_instant(call, pipeline, stage, &instant);
    if (error == OK && before == 0 && !instant.is_now) {
        uint64_t last = environment_revision(call->txn, pipeline, stage, &instant);

        before = last != ENVIRONMENT_REVISION_UNKNOWN ? last + 1 : 1;
    }
    if (error == OK) {
        call->answer = history_json(call, pipeline->name, stage->name, before, n);
    }
    pipeline_release(pipeline);
    return error;
}
