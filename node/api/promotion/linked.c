#include "node/api/promotion/linked.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/text/document.h"
#include "node/api/promotion/call.h"
#include "node/api/promotion/visible.h"
#include "node/api/promotion/you.h"
#include "node/core/log_time.h"
#include "node/core/worker.h"
#include "node/http/dry_run.h"
#include "node/http/exchange.h"
#include "promotion/lifecycle/commands.h"
#include "promotion/lifecycle/linked_decide.h"
#include "promotion/plans/linked.h"
#include "promotion/record/promotion.h"
#include "promotion/views/linked_view.h"
#include "promotion/wording/migrations/remedy.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct linked_call *linked_call_make(size_t n)
{
    struct linked_call *linked = memory_zero(sizeof *linked);

    linked->n = n;
    linked->promotions = json_array();
    linked->results = json_array();
    return linked;
}

void linked_call_release(struct linked_call *linked)
{
    if (linked != NULL) {
        json_decref(linked->promotions);
        json_decref(linked->results);
        free(linked);
    }
}

/* --- requesting ------------------------------------------------------------------------------- */

void linked_call_begin_create(struct promotion_call *call)
{
    call->linked = linked_call_make(call->body.stages.n);
}

static int compare_ids(const void *a, const void *b)
{
    return memcmp(a, b, PROMOTION_ID_SIZE);
}

void linked_call_write_create(const struct promotion_call *call, const struct command_id *id,
                              struct bytes key, struct buffer *out)
{
    const struct promotion_body *body = &call->body;
    uint64_t now_ms = agreed_stamp_ms(exchange_worker(call->exchange));
    char ids[LINKED_MAX * PROMOTION_ID_SIZE + 1];

    for (size_t i = 0; i < body->stages.n; i++) {
        promotion_id_make(now_ms, ids + i * PROMOTION_ID_SIZE);
    }
    /* Lists are sorted by id, and should show the stages in the order of the request. */
    qsort(ids, body->stages.n, PROMOTION_ID_SIZE, compare_ids);
    command_promotion_create_linked(out, id, exchange_actor(call->exchange),
                                    bytes_of(ids, body->stages.n * PROMOTION_ID_SIZE),
                                    &body->request, &body->stages, key, &body->hash);
}

/* --- deciding --------------------------------------------------------------------------------- */

/* Returns ERROR_NOT_FOUND without a message if the caller may not see the promotion. */
static enum error check_linked(const struct promotion_call *call, struct bytes id,
                               struct reason *why)
{
    struct promotion promotion = {};
    struct catalog_txn txn;
    enum error error;
    bool is_shown;

    catalog_read(exchange_worker(call->exchange)->catalog, &txn);
    is_shown = promotion_load(&txn, id, &promotion) == OK &&
               promotion_is_visible(call->exchange, &txn, &promotion);
    catalog_read_end(&txn);
    error = is_shown
                ? login_check_decision(call->exchange, &promotion, call->kind == CALL_CANCEL, why)
                : ERROR_NOT_FOUND;
    promotion_destroy(&promotion);
    return error;
}

/* Unlike the promotion in the path, a linked one has no default plan, so that nobody approves a
 * plan without having asked for it. */
static enum error add_entry(const struct promotion_call *call, const struct promotion *promotion,
                            const json_t *entry, struct reason *why)
{
    static const char *const vote[] = {"id", "plan_hash", NULL}, *const cancel[] = {"id", NULL};
    struct linked_decision *decision = &call->linked->decision;
    bool is_vote = call->kind == CALL_DECIDE;
    struct bytes id = json_member_bytes(entry, "id");
    enum error error = document_check_members(entry, "linked", is_vote ? vote : cancel, NULL, why);

    if (error != OK) {
        return error;
    }
    if (id.size != PROMOTION_ID_SIZE ||
        (is_vote && digest_parse(json_member_bytes(entry, "plan_hash"),
                                 &decision->plan_hashes[decision->n]) != OK)) {
        return fail(why, ERROR_INVALID, "linked: each entry requires the id%s of a promotion",
                    is_vote ? " and the plan_hash" : "");
    }
    error = linked_has(promotion->linked, id) ? check_linked(call, id, why) : ERROR_NOT_FOUND;
    if (error == ERROR_NOT_FOUND) {
        return fail(why, ERROR_NOT_FOUND,
                    "linked: entry %zu is not a promotion that is linked to this one, or it was "
                    "deleted",
                    decision->n);
    }
    decision->ids[decision->n++] = id;
    return error;
}

enum error linked_call_begin_decision(struct promotion_call *call,
                                      const struct promotion *promotion, struct reason *why)
{
    const json_t *list = json_object_get(call->decision, "linked");
    bool is_cancel = call->kind == CALL_CANCEL;
    enum error error = OK;

    if (list != NULL && (!json_is_array(list) || json_array_size(list) >= LINKED_MAX)) {
        return fail(why, ERROR_INVALID, "linked must be a list of at most %d promotions",
                    LINKED_MAX - 1);
    }
    if (json_array_size(list) == 0) {
        return OK;
    }
    call->linked = linked_call_make(json_array_size(list) + 1);
    call->linked->decision = (struct linked_decision){
        .verb = is_cancel           ? LINKED_CANCEL
                : call->is_approval ? LINKED_APPROVE
                                    : LINKED_REJECT,
        .comment = json_member_bytes(call->decision, is_cancel ? "reason" : "comment"),
        .n = 1};
    for (size_t i = 0; i < json_array_size(list) && error == OK; i++) {
        error = add_entry(call, promotion, json_array_get(list, i), why);
    }
    return error;
}

void linked_call_write_decision(const struct promotion_call *call, const struct command_id *id,
                                const struct digest *plan_hash, struct buffer *out)
{
    struct linked_decision decision = call->linked->decision;

    decision.ids[0] = bytes_of_string(call->id);
    decision.plan_hashes[0] = *plan_hash;
    command_promotion_decide_linked(out, id, exchange_actor(call->exchange), &decision);
}

static json_t *result_json(struct exchange *exchange, const struct promotion_result *result)
{
    char shown[REMEDY_SIZE];
    struct reason why;

    if (result->status == OK) {
        return json_pack("{s:b}", "is_recorded", true);
    }
    reason_set(&why, BYTES_FMT, BYTES_ARG(result->text));
    promotion_hide_refusal(exchange, result->id, result->status, &why);
    remedy_respell_in_error(why.text, shown, sizeof shown);
    return json_pack("{s:b, s:s, s:o}", "is_recorded", false, "code",
                     result->status == ERROR_NOT_ELIGIBLE ? "NOT_ELIGIBLE" : "CONFLICT", "message",
                     json_of_text(bytes_of_string(shown)));
}

enum error linked_call_read_results(struct promotion_call *call, struct bytes body,
                                    struct promotion_result *out)
{
    struct promotion_result results[LINKED_MAX];
    size_t n;

    if (linked_results_read(body, results, &n) != OK ||
        (results[0].status == OK && n != call->linked->n)) {
        return ERROR_INVALID;
    }
    *out = results[0];
    for (size_t i = 1; i < n; i++) {
        json_array_append_new(call->linked->results, result_json(call->exchange, &results[i]));
        if (exchange_is_dry_run(call->exchange) && out->status == OK) {
            *out = results[i];
        }
        out->is_repeat = out->is_repeat && results[i].is_repeat;
    }
    return OK;
}

/* --- answering -------------------------------------------------------------------------------- */

size_t linked_call_index(const struct promotion_call *call)
{
    return call->linked != NULL ? json_array_size(call->linked->promotions) : 0;
}

/* For an idempotency key from before level 10, the stored result has only the first id, so the
 * others are read from the record. If that was just removed, the id is empty, and the call answers
 * that it is unknown. */
static void find_next_created(struct promotion_call *call, size_t index)
{
    struct promotion promotion = {};
    struct bytes id = BYTES_LITERAL("");
    struct catalog_txn txn;

    catalog_read(exchange_worker(call->exchange)->catalog, &txn);
    if (index < linked_count(bytes_of_string(call->linked->ids))) {
        id = linked_id(bytes_of_string(call->linked->ids), index);
    } else if (promotion_load(&txn, bytes_of_string(call->id), &promotion) == OK &&
               index < linked_count(promotion.linked)) {
        id = linked_id(promotion.linked, index);
    }
    catalog_read_end(&txn);
    snprintf(call->id, sizeof call->id, "%.*s", BYTES_ARG(id));
    promotion_destroy(&promotion);
}

static json_t *decision_view(const struct linked_call *linked)
{
    json_t *view = json_incref(json_array_get(linked->promotions, 0));

    linked_view_update(linked->promotions);
    for (size_t i = 1; i < linked->n; i++) {
        json_object_set(json_array_get(linked->results, i - 1), "promotion",
                        json_array_get(linked->promotions, i));
    }
    json_object_set(view, "linked_decisions", linked->results);
    return view;
}

bool linked_call_collect(struct promotion_call *call, struct promotion_answer *answer)
{
    struct linked_call *linked = call->linked;
    struct promotion_answer *all = &linked->answer;
    size_t next = linked_call_index(call) + 1;

    PRE(next <= linked->n);
    if (linked->commit_error.text[0] != '\0' && answer->commit_index == 0) {
        char shown[REMEDY_SIZE];

        remedy_respell_in_error(linked->commit_error.text, shown, sizeof shown);
        json_object_set_new(answer->document, "commit_error", json_of_text(bytes_of_string(shown)));
    }
    linked->commit_error.text[0] = '\0';
    json_array_append_new(linked->promotions, answer->document);
    /* The first error decides. Without one, the status is 202 if any promotion is open. */
    if (all->code == NULL && answer->status > all->status) {
        all->status = answer->status;
        all->code = answer->code;
    }
    if (answer->commit_index > all->commit_index) {
        all->commit_index = answer->commit_index;
    }
    if (next == linked->n) {
        *answer = *all;
        answer->document = call->kind == CALL_CREATE ? linked_view(linked->promotions)
                                                     : decision_view(linked);
        return true;
    }
    if (call->kind != CALL_CREATE) {
        snprintf(call->id, sizeof call->id, "%.*s", BYTES_ARG(linked->decision.ids[next]));
    } else if (!call->body.is_dry_run) {
        find_next_created(call, next);
    }
    return false;
}
