#include "node/api/promotion/excerpts.h"

#include "base/bytes.h"
#include "base/memory.h"
#include "node/api/operation.h"
#include "node/core/log_time.h"
#include "node/core/route.h"
#include "node/http/exchange.h"
#include "node/promoter/verify.h"
#include "promotion/changes/import.h"
#include "promotion/plans/plan.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/promotion.h"

#include <stdlib.h>

static void made_cb(struct verify *verify, size_t n_recorded)
{
    struct api_call *call = verify->data;

    ((struct excerpts_state *)call->state)->has_recorded = n_recorded > 0;
    free(verify);
    if (exchange_route(call->exchange)->operation->change != NULL) {
        api_resume(call);
    } else {
        api_resume_view(call);
    }
}

static void make(struct api_call *call)
{
    struct excerpts_state *state = call->state;
    struct verify *verify = memory_zero(sizeof *verify);

    verify->data = call;
    verify_start(call->worker, verify, &state->wanted, made_cb);
}

static bool begins_to_look(struct api_call *call)
{
    struct excerpts_state *state = call->state;
    bool goes_on = state->n_rounds == 0 ||
                   (state->has_recorded && state->n_rounds < VERIFY_ROUNDS_MAX);

    state->n_rounds++;
    state->has_recorded = false;
    return goes_on;
}

bool excerpts_are_awaited(struct api_call *call, const struct promotion *promotion,
                          const struct evaluation *evaluation)
{
    struct excerpts_state *state = call->state;

    if (promotion->state != PROMOTION_OPEN || !begins_to_look(call)) {
        return false;
    }
    evidence_wanted_find_excerpts(call->txn, promotion, evaluation, agreed_time_ms(call->worker),
                                  &state->wanted);
    call->wait = state->wanted.n > 0 ? make : NULL;
    return call->wait != NULL;
}

void excerpts_release(void *state)
{
    evidence_wanted_release(&((struct excerpts_state *)state)->wanted);
}

void excerpts_prepare_trial(struct api_call *call, const struct pipeline *pipeline)
{
    struct excerpts_state *state = call->state;
    struct promotion promotion;
    struct reason why;
    struct bytes id;

    if (!begins_to_look(call)) {
        return;
    }
    OPEN_PROMOTION_FOR_EACH (id, call->txn) {
        if (promotion_load(call->txn, id, &promotion) != OK) {
            continue;
        }
        if (bytes_equal_string(promotion.pipeline, pipeline->name) &&
            plan_again(call->txn, pipeline, &promotion, &why) == OK) {
            evidence_wanted_add_excerpts(call->txn, pipeline, &promotion,
                                         agreed_time_ms(call->worker), &state->wanted);
        }
        promotion_destroy(&promotion);
    }
    call->wait = state->wanted.n > 0 ? make : NULL;
}

bool excerpts_prepare_import(struct api_call *call, const struct import_request *request)
{
    struct excerpts_state *state = call->state;

    if (!begins_to_look(call)) {
        return false;
    }
    import_find_unread(call->txn, request, &state->wanted);
    call->wait = state->wanted.n > 0 ? make : NULL;
    return call->wait != NULL;
}
