#include "node/api/promotion/promotion.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/instant.h"
#include "base/text/name.h"
#include "node/api/list_page.h"
#include "node/api/operation.h"
#include "node/api/promotion/visible.h"
#include "node/api/promotion/you.h"
#include "node/core/log_time.h"
#include "node/http/exchange.h"
#include "node/http/remote_name.h"
#include "promotion/evaluation/evaluate.h"
#include "promotion/lifecycle/commands.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/promotion.h"
#include "promotion/views/view.h"
#include "store/catalog/name.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

/* GET /promotions: those that the caller may see, filtered, in either order. */

constexpr int LIST_DEFAULT = 100;
constexpr int LIST_MAX = 1000;
/* Promotions to examine for one answer, since only a few of many thousand may match. A list in the
 * default order that is filtered at most by state and pipeline has no such limit. */
constexpr unsigned EXAMINED_MAX = 5000;
/* An id begins with the time at which a node proposed the promotion. The record's time is that of
 * its log entry, which is later by the delay of the proposal and by the error of that node's clock.
 */
constexpr uint64_t ID_EARLIER_MAX_MS = 10 * 60 * 1000;
constexpr int ID_TIME_DIGITS = 10;

struct listing {
    struct exchange *exchange;
    struct catalog_txn *txn;
    struct bytes pipeline, stage, state, repository, requester; /* Empty: no such filter. */
    struct bytes resolved; /* What repository means today; promotions keep the names they had. */
    bool waits_for_me;
    bool adds_next_rollbacks;             /* Those in a target of repository are wanted, too. */
    uint64_t since_ms;                    /* 0: no such filter. */
    char id_floor[PROMOTION_ID_SIZE + 1]; /* Lower ids are older than since_ms; may be empty. */
    struct promotion_range range;
};

/* --- filters ---------------------------------------------------------------------------------- */

static bool is_about(const struct promotion *promotion, struct bytes repository)
{
    for (size_t i = 0; i < promotion_size(promotion); i++) {
        if (bytes_equal(promotion->items[i].source, repository) ||
            bytes_equal(promotion->items[i].target, repository)) {
            return true;
        }
    }
    return false;
}

/* Does the rollback change the repository to which its stage promotes images from this one? */
static bool is_next_rollback(struct catalog_txn *txn, const struct promotion *promotion,
                             struct bytes repository)
{
    struct pipeline *pipeline = NULL;
    const struct stage *stage;
    struct buffer target;
    bool is_next;

    if (!promotion_is(promotion, KIND_ROLLBACK) ||
        policy_load(txn, promotion->pipeline, &pipeline, NULL) != OK) {
        return false;
    }
    stage = pipeline_stage(pipeline, promotion->to);
    buffer_init(&target, NAME_MAX_SIZE + 1);
    is_next = stage != NULL && stage->from != NULL &&
              repository_pattern_map(&stage->from->repos, &stage->repos, repository, &target,
                                     NULL) == OK &&
              is_about(promotion, buffer_view(&target));
    buffer_release(&target);
    pipeline_release(pipeline);
    return is_next;
}

static bool has_repository(const struct listing *listing, const struct promotion *promotion)
{
    return is_about(promotion, listing->repository) || is_about(promotion, listing->resolved) ||
           (listing->adds_next_rollbacks &&
            is_next_rollback(listing->txn, promotion, listing->resolved));
}

/* Check the filters that need no evaluation, except for the pipeline. */
static bool is_wanted(const struct listing *listing, const struct promotion *promotion)
{
    return (listing->stage.size == 0 || bytes_equal(listing->stage, promotion->to)) &&
           promotion->created_ms >= listing->since_ms &&
           (listing->requester.size == 0 ||
            bytes_equal(listing->requester, promotion->requester)) &&
           (listing->repository.size == 0 || has_repository(listing, promotion)) &&
           (!listing->waits_for_me ||
            login_lets_approve(listing->exchange, listing->txn, promotion)) &&
           promotion_is_visible(listing->exchange, listing->txn, promotion);
}

static bool is_in_state(const struct listing *listing, const struct promotion *promotion,
                        const struct evaluation *evaluation)
{
    return listing->state.size == 0 ||
           bytes_equal_string(listing->state, view_state(promotion, evaluation)) ||
           bytes_equal_string(listing->state, promotion_state_name(promotion->state));
}

/* Does the promotion need an approval that the caller may give? */
static bool waits_for_me(const struct listing *listing, const struct promotion *promotion,
                         const struct evaluation *evaluation)
{
    struct pipeline *pipeline = NULL;
    struct promotion_you you = {.is_awaited = false};

    if (policy_load(listing->txn, promotion->pipeline, &pipeline, NULL) == OK) {
        promotion_you_find(listing->exchange, listing->txn, pipeline, promotion, evaluation, &you);
    }
    pipeline_release(pipeline);
    return you.is_awaited;
}

/* NULL: the filters leave it out. */
static json_t *promotion_json(const struct listing *listing, struct bytes id)
{
    struct evaluation evaluation;
    struct promotion promotion;
    json_t *document = NULL;

    if ((listing->pipeline.size > 0 &&
         !promotion_is_in_pipeline(listing->txn, id, listing->pipeline)) ||
        promotion_load(listing->txn, id, &promotion) != OK) {
        return NULL;
    }
    if (is_wanted(listing, &promotion)) {
        evaluate_stored(listing->txn, &promotion,
                        agreed_time_ms(exchange_worker(listing->exchange)), &evaluation);
        if (is_in_state(listing, &promotion, &evaluation) &&
            (!listing->waits_for_me || waits_for_me(listing, &promotion, &evaluation))) {
            document =
                promotion_visible_view(listing->exchange, listing->txn, &promotion, &evaluation);
        }
    }
    promotion_destroy(&promotion);
    return document;
}

static bool is_too_old(const struct listing *listing, struct bytes id)
{
    return bytes_compare(id, bytes_of_string(listing->id_floor)) < 0;
}

static json_t *page_json(const struct listing *listing, uint64_t n)
{
    bool is_limited = listing->repository.size > 0 || listing->requester.size > 0 ||
                      listing->stage.size > 0 || listing->since_ms > 0 ||
                      listing->range.is_newest_first;
    uint64_t left = is_limited ? EXAMINED_MAX : UINT64_MAX;
    size_t size = 0, size_max = list_size_max(listing->exchange);
    struct bytes id, examined = listing->range.last;
    json_t *list = json_array(), *last = NULL;

    PROMOTION_FOR_EACH (id, listing->txn, &listing->range) {
        json_t *document;

        if (is_too_old(listing, id)) { /* The end of a list that begins with the newest. */
            break;
        }
        if (json_array_size(list) == n || left == 0 || size > size_max) {
            last = examined.size > 0 ? json_of_text(examined) : NULL;
            break;
        }
        left--;
        examined = id;
        document = promotion_json(listing, id);
        size += document != NULL ? list_add_item(list, document) : 0;
    }
    return json_pack("{s:o, s:o?}", "promotions", list, "last", last);
}

/* --- the query -------------------------------------------------------------------------------- */

/* An unknown state must not give an empty list. */
static enum error read_state(struct api_call *call, struct listing *listing)
{
    static const char *const open[] = {"open", "evaluating", "awaiting_approval", "blocked",
                                       "ready"};

    listing->state = api_query(call, "state");
    if (listing->state.size > 0 && !view_state_is_known(listing->state)) {
        return fail(call->why, ERROR_INVALID,
                    "state must be one of: open, evaluating, awaiting_approval, blocked, "
                    "ready, committed, rejected, cancelled, superseded");
    }
    for (size_t i = 0; i < sizeof open / sizeof open[0]; i++) {
        listing->range.is_open |= bytes_equal_string(listing->state, open[i]);
    }
    return OK;
}

static enum error read_choices(struct api_call *call, struct listing *listing)
{
    struct bytes waits_for = api_query(call, "waits_for"), order = api_query(call, "order");
    struct bytes rollbacks = api_query(call, "rollbacks");

    listing->adds_next_rollbacks = bytes_equal_string(rollbacks, "next");
    if (rollbacks.size > 0 && !listing->adds_next_rollbacks) {
        return fail(call->why, ERROR_INVALID,
                    "rollbacks must be next: also those of the repository in the next stage");
    }
    if (waits_for.size > 0 && !bytes_equal_string(waits_for, "me")) {
        return fail(call->why, ERROR_INVALID,
                    "waits_for must be me: the promotions that the caller may approve");
    }
    listing->waits_for_me = waits_for.size > 0;
    listing->range.is_open |= listing->waits_for_me;
    listing->range.is_newest_first = bytes_equal_string(order, "newest");
    if (order.size > 0 && !listing->range.is_newest_first && !bytes_equal_string(order, "oldest")) {
        return fail(call->why, ERROR_INVALID, "order must be oldest or newest");
    }
    return OK;
}

static enum error read_stage(struct api_call *call, struct listing *listing)
{
    if (exchange_query(call->exchange, "stage", 0, &listing->stage) &&
        !pipeline_name_is_valid(listing->stage)) {
        return fail(call->why, ERROR_INVALID, "stage must be the name of a stage, such as prod");
    }
    return OK;
}

/* Ids sort by time, so older records are not read. Call this after the order is known. */
static enum error read_since(struct api_call *call, struct listing *listing)
{
    struct bytes text;

    if (!exchange_query(call->exchange, "since", 0, &text)) {
        return OK;
    }
    if (instant_parse(text, agreed_time_ms(exchange_worker(call->exchange)), &listing->since_ms,
                      NULL) != OK) {
        return fail(call->why, ERROR_INVALID,
                    "since must be a date such as 2026-11-23, a time such as "
                    "2026-11-23T18:00:00+01:00, or a duration such as 7d");
    }
    listing->since_ms = stamp_at(call->txn, listing->since_ms);
    if (listing->since_ms > ID_EARLIER_MAX_MS) {
        promotion_id_make(listing->since_ms - ID_EARLIER_MAX_MS, listing->id_floor);
        listing->id_floor[ID_TIME_DIGITS] = '\0';
    }
    if (!listing->range.is_newest_first && is_too_old(listing, listing->range.last)) {
        listing->range.last = bytes_of_string(listing->id_floor);
    }
    return OK;
}

enum error promotion_list(struct api_call *call)
{
    struct listing listing = {.exchange = call->exchange,
                              .txn = call->txn,
                              .pipeline = api_query(call, "pipeline"),
                              .repository = api_query(call, "repository"),
                              .requester = api_query(call, "requester"),
                              .range = {.last = api_query(call, "last")}};
    uint64_t n;
    enum error error = api_query_uint(call, "n", LIST_DEFAULT, LIST_MAX, &n);

    error = error != OK ? error : read_state(call, &listing);
    error = error != OK ? error : read_choices(call, &listing);
    error = error != OK ? error : read_stage(call, &listing);
    error = error != OK ? error : read_since(call, &listing);
    if (error == OK) {
        listing.resolved = exchange_repository(call->exchange, listing.repository);
        call->answer = page_json(&listing, n);
    }
    return error;
}
