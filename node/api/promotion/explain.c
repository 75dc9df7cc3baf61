#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/duration.h"
#include "node/api/operation.h"
#include "node/api/promotion/excerpts.h"
#include "node/api/promotion/layers.h"
#include "node/api/promotion/promotion.h"
#include "node/api/promotion/visible.h"
#include "node/api/promotion/withdrawn.h"
#include "node/content/upkeep/upkeep.h"
#include "node/core/log_time.h"
#include "node/core/worker.h"
#include "node/http/handler/at_leader.h"
#include "node/http/response.h"
#include "node/scans/queue.h"
#include "node/scans/scheduler.h"
#include "promotion/evaluation/evaluate.h"
#include "promotion/record/promotion.h"
#include "promotion/scans/scan_wanted.h"
#include "promotion/views/view.h"
#include "promotion/wording/sentence.h"
#include "store/catalog/access/account_name.h"

#include <inttypes.h>
#include <stdio.h>

/* Why a promotion has not happened: its gates, with a summary. A gate knows that it waits for a
 * scan, but only the leader's queue knows for how long, so the leader answers for such a
 * promotion. */

static void explain(struct api_call *call, struct promotion *promotion)
{
    uint64_t now_ms = agreed_time_ms(call->worker);
    struct evaluation evaluation;

    evaluate_stored(call->txn, promotion, now_ms, &evaluation);
    if (excerpts_are_awaited(call, promotion, &evaluation)) {
        return;
    }
    call->answer = json_pack("{s:o, s:s, s:s, s:o, s:o, s:o}", "id", json_of_text(promotion->id),
                             "state", view_state(promotion, &evaluation), "code", evaluation.code,
                             "summary", view_summary(promotion, &evaluation), "plan_hash",
                             json_of_digest(&promotion->plan_hash), "gates",
                             view_gates_in_full(call->txn, promotion, now_ms, &evaluation));
    promotion_add_advice(call->exchange, call->txn, promotion, &evaluation, call->answer);
    layers_explain(call->worker, &evaluation, call->answer);
    view_add_leaving(promotion, call->answer);
    withdrawn_describe(call->exchange, call->txn, promotion, call->answer);
    promotion_hide_texts(call->exchange, call->txn, promotion, call->answer);
}

enum error promotion_explain(struct api_call *call)
{
    struct promotion promotion;
    bool is_visible = false;

    if (promotion_load(call->txn, call->name, &promotion) == OK) {
        is_visible = promotion_is_visible(call->exchange, call->txn, &promotion);
        if (is_visible) {
            explain(call, &promotion);
        }
        promotion_destroy(&promotion);
    }
    return is_visible ? OK : fail(call->why, ERROR_NOT_FOUND, PROMOTION_UNKNOWN);
}

/* --- the wait for a scan ---------------------------------------------------------------------- */

/* The scan that will take longest among those that a gate waits for. */
struct slowest {
    struct scan_visit *visit;
    struct bytes gate;
    char scanner[ACCOUNT_NAME_MAX + 1]; /* "": there is none. */
    struct scan_place place;
};

static bool is_slower(const struct scan_place *a, const struct scan_place *b)
{
    if ((a->absent_since_ms != 0) != (b->absent_since_ms != 0)) {
        return a->absent_since_ms != 0;
    }
    return a->wait_ms != b->wait_ms ? a->wait_ms > b->wait_ms : a->position > b->position;
}

static void visit_wanted(void *data, const struct scan_wanted *wanted)
{
    struct slowest *slowest = data;
    struct scan_place place;
    struct scheduler_view view;

    if (!bytes_equal_string(slowest->gate, wanted->gate) ||
        !scan_visit_view(slowest->visit, wanted->scanner, &view)) {
        return;
    }
    place = scan_view_place(&view, wanted->digest);
    if (slowest->scanner[0] == '\0' || is_slower(&place, &slowest->place)) {
        snprintf(slowest->scanner, sizeof slowest->scanner, BYTES_FMT, BYTES_ARG(wanted->scanner));
        slowest->place = place;
    }
}

static uint64_t wait_seconds(const struct scan_place *place)
{
    return (place->wait_ms + 999) / 1000;
}

static void describe_place(const struct slowest *slowest, struct buffer *out)
{
    const struct scan_place *place = &slowest->place;
    char time[CLOCK_TEXT_MAX], wait[DURATION_TEXT_MAX];

    if (place->absent_since_ms != 0) {
        clock_format(place->absent_since_ms, time);
        buffer_print(out, "; no worker of %s has requested a job since %s (SCANNER_ABSENT)",
                     slowest->scanner, time);
        return;
    }
    if (place->is_running) {
        buffer_append_string(out, "; a worker is scanning it now");
    } else if (place->position > 0) {
        buffer_print(out, "; number %" PRIu64 " in the queue", place->position);
    }
    if (place->wait_ms > 0) {
        duration_format(wait_seconds(place) * 1000, wait);
        buffer_print(out, ", about %s remaining", wait);
    }
}

static void add_place(const struct slowest *slowest, json_t *gate)
{
    const struct scan_place *place = &slowest->place;
    struct buffer detail;

    buffer_init(&detail, 2 * SENTENCE_SIZE);
    buffer_append(&detail, json_member_bytes(gate, "detail"));
    describe_place(slowest, &detail);
    json_object_set_new(gate, "detail", json_of_text(buffer_view(&detail)));
    buffer_release(&detail);
    json_object_set_new(
        gate, "scan",
        json_pack("{s:s, s:b, s:I, s:o, s:o}", "scanner", slowest->scanner, "is_running",
                  (int)place->is_running, "position", (json_int_t)place->position, "wait_seconds",
                  place->wait_ms > 0 ? json_integer((json_int_t)wait_seconds(place)) : json_null(),
                  "absent_since", json_of_time(place->absent_since_ms)));
    if (place->absent_since_ms != 0) {
        json_object_set_new(gate, "fix",
                            json_sprintf("start a worker of %s; `caisson scan list` shows the "
                                         "workers",
                                         slowest->scanner));
    }
}

static bool waits_for_scan(const json_t *gate)
{
    struct bytes code = json_member_bytes(gate, "code");

    return bytes_equal_string(code, "SCAN_WAITING") || bytes_equal_string(code, "SCAN_OVERDUE");
}

/* The queue takes a view of the catalog of its own, so this cannot be part of a step. */
static void add_places(struct api_call *call, json_t *gates)
{
    struct promotion promotion;
    struct scan_visit visit;
    json_t *gate;
    size_t i;

    scan_queue_enter(call->worker->upkeep->scans, &visit);
    if (promotion_load(&visit.txn, call->name, &promotion) == OK) {
        json_array_foreach(gates, i, gate)
        {
            struct slowest slowest = {.visit = &visit, .gate = json_member_bytes(gate, "id")};

            if (waits_for_scan(gate)) {
                scan_wanted_of(&visit.txn, &promotion, visit.now_ms, visit_wanted, &slowest);
            }
            if (slowest.scanner[0] != '\0') {
                add_place(&slowest, gate);
            }
        }
        promotion_destroy(&promotion);
    }
    scan_queue_leave(&visit);
}

void promotion_explain_answer(struct api_call *call)
{
    json_t *gates = json_object_get(call->answer, "gates");
    size_t i = 0;

    while (i < json_array_size(gates) && !waits_for_scan(json_array_get(gates, i))) {
        i++;
    }
    if (i < json_array_size(gates)) {
        if (goes_to_leader(call->exchange)) {
            return;
        }
        add_places(call, gates);
    }
    exchange_answer_json(call->exchange, 200, json_incref(call->answer));
}
