/* Who may do what with one repository. Each account's actions come from the functions that decide
 * its requests; the grants are only shown. */

#include "node/api/access/access.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "node/access/access.h"
#include "node/access/bindings.h"
#include "node/access/decision.h"
#include "node/api/access/name_page.h"
#include "node/api/operation.h"
#include "node/core/log_time.h"
#include "node/core/worker.h"
#include "node/http/caller.h"
#include "node/http/exchange.h"
#include "node/http/remote_name.h"
#include "promotion/gates/approvals.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/key_holders.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/access/robots.h"
#include "store/catalog/access/trust.h"
#include "store/catalog/name.h"
#include "store/catalog/table.h"

struct question {
    struct bytes repository;
    const struct stage *stage; /* NULL: it is in no pipeline. */
    unsigned possible;         /* The actions that the repository does not refuse to everybody. */
};

/* --- grants ----------------------------------------------------------------------------------- */

struct grant_search {
    struct bytes repository;
    bool is_for_anonymous;
    bool has_own; /* Not all that were found are those of everybody. */
    json_t *object;
};

static void add_matching(void *data, struct bytes through, struct bytes grants)
{
    struct grant_search *search = data;
    bool is_public = bytes_equal_string(through, SUBJECT_ANONYMOUS);
    struct grant grant;

    GRANT_FOR_EACH (grant, grants) {
        bool denies = (grant.bits & GRANT_DENIES) != 0;

        /* A deny rule for anonymous callers takes nothing from an account's own grants. */
        if (rights_match(grant.glob, grant.bits, search->repository) &&
            (search->is_for_anonymous || !is_public || !denies)) {
            json_array_append_new(
                json_object_get(search->object, denies ? "deny" : "grants"),
                grant_with_source_json(&grant, search->is_for_anonymous ? BYTES_NONE : through));
            search->has_own |= !is_public;
        }
    }
}

/* --- actions ---------------------------------------------------------------------------------- */

static const unsigned each_action[] = {
#define X(name, action) action,
    ACTION_NAMES(X)
#undef X
};

/* Those that pass the steps from first to last. */
static unsigned passing_actions(struct api_call *call, struct bytes subject,
                                enum decision_step first, enum decision_step last)
{
    const struct question *question = call->state;
    struct identity identity;
    struct access_view view;
    struct decision decision = {
        .view = &view, .repository = question->repository, .now_ms = agreed_time_ms(call->worker)};
    unsigned actions = 0;

    if (identity_from_actor(&identity, subject) != OK || identity.kind == IDENTITY_NODE) {
        return 0;
    }
    identity.key = robot_demoted_key(call->txn, subject, decision.now_ms).data;
    access_view_open(&view, call->worker, &identity, call->txn);
    for (size_t i = 0; i < sizeof each_action / sizeof each_action[0]; i++) {
        decision.action = each_action[i];
        actions |= decision_take(&decision, first, last) == DECISION_STEPS ? each_action[i] : 0;
    }
    return actions;
}

static unsigned actions_of(struct api_call *call, struct bytes subject)
{
    const struct question *question = call->state;
    unsigned actions = passing_actions(call, subject, STEP_CALLER, STEP_GRANTS) &
                       question->possible;

    if ((actions & ACTION_APPROVE) != 0 &&
        (question->stage == NULL ||
         !gates_accept_approver(call->txn, question->stage, question->repository, subject))) {
        actions &= ~(unsigned)ACTION_APPROVE;
    }
    return actions;
}

/* --- the answer ------------------------------------------------------------------------------- */

static const char *kind_of(struct catalog_txn *txn, struct bytes subject)
{
    struct trust_rule rule;

    return bytes_equal_string(subject, SUBJECT_ANONYMOUS)  ? "everybody"
           : catalog_trust_rule(txn, subject, &rule) == OK ? "trust"
           : catalog_is_robot(txn, subject)                ? "robot"
                                                           : "user";
}

/* NULL for an account that has only what everybody has. */
static json_t *show_subject(struct api_call *call, struct bytes subject)
{
    const struct question *question = call->state;
    struct grant_search search = {
        .repository = question->repository,
        .is_for_anonymous = bytes_equal_string(subject, SUBJECT_ANONYMOUS),
        .object = json_pack("{s:[], s:[]}", "grants", "deny")};
    json_t *object = NULL;

    subject_walk(call->txn, subject, add_matching, &search);
    if (search.has_own || search.is_for_anonymous) {
        object = json_pack("{s:o, s:s, s:o}", "name", json_of_text(subject), "kind",
                           kind_of(call->txn, subject), "actions",
                           action_names(actions_of(call, subject)));
        json_object_update(object, search.object);
        if (robot_demoted_key(call->txn, subject, agreed_time_ms(call->worker)).size > 0) {
            json_object_set_new(object, "pull_only", json_true());
        }
    }
    json_decref(search.object);
    return object;
}

static json_t *show_repository(struct api_call *call, const struct pipeline *pipeline)
{
    static const char *const openness[] = {
        [OPEN_NOBODY] = "nobody", [OPEN_EVERYBODY] = "everybody", [OPEN_LOOPBACK] = "loopback"};
    const struct question *question = call->state;

    return json_pack("{s:o, s:s?, s:s?, s:b, s:s, s:o}", "repository",
                     json_of_text(question->repository), "pipeline",
                     question->stage != NULL ? pipeline->name : NULL, "stage",
                     question->stage != NULL ? question->stage->name : NULL, "accepts_pushes",
                     (question->possible & ACTION_PUSH) != 0, "open_to",
                     openness[access_openness(call->worker->access)], "anonymous",
                     show_subject(call, BYTES_LITERAL(SUBJECT_ANONYMOUS)));
}

static void add_accounts(struct api_call *call, struct bytes after, uint64_t n)
{
    json_t *accounts = json_array();

    ROW_FOR_EACH (row, table_cursor_after(call->txn, TABLE_USERS, after, 0)) {
        json_t *account;

        if (json_array_size(accounts) == n) {
            json_object_set_new(call->answer, "next", json_of_text(after));
            break;
        }
        account = show_subject(call, row.key);
        if (account != NULL) {
            json_array_append_new(accounts, account);
        }
        after = row.key;
    }
    json_object_set_new(call->answer, "accounts", accounts);
}

static enum error repository_view(struct api_call *call)
{
    struct question *question = call->state;
    struct bytes named = api_query(call, "repository"), after = api_query(call, "after");
    struct pipeline *pipeline = NULL;
    uint64_t n;
    enum error error = exchange_check_online(call->exchange, call->why);

    if (error != OK) {
        return error;
    }
    if (api_query_uint(call, "n", NAME_PAGE_MAX, NAME_PAGE_MAX, &n) != OK || n == 0) {
        return fail(call->why, ERROR_INVALID, "n must be a number from 1 to %u", NAME_PAGE_MAX);
    }
    if (after.size > ACTOR_MAX) {
        return fail(call->why, ERROR_INVALID, "after must be the next of the previous page");
    }
    if (!repository_name_is_valid(named)) {
        return fail(call->why, ERROR_INVALID, "repository must be a name such as prod/shop/web");
    }
    question->repository = exchange_repository(call->exchange, named);
    if (!exchange_may_in(call->exchange, call->txn, ACTION_AUDIT, question->repository)) {
        return fail(call->why, ERROR_DENIED,
                    "to see who has access to " BYTES_FMT ", you need audit or admin on it",
                    BYTES_ARG(named));
    }
    question->stage = repository_stage(call->txn, question->repository, &pipeline);
    question->possible = passing_actions(call, call->actor, STEP_STAGE, STEP_READ_ONLY);
    if (!remote_lets_pull(call->txn, question->repository)) {
        question->possible &= ~(unsigned)ACTION_PULL;
    }
    call->answer = show_repository(call, pipeline);
    add_accounts(call, after, n);
    pipeline_release(pipeline);
    return OK;
}

const struct route routes_repository_access[] = {
    API_ROUTE(HTTP_GET_ | HTTP_HEAD_, "/api/v1/access/repository", ACCESS_LOGIN,
              .view = repository_view, .state_size = sizeof(struct question), .is_long = true),
    {},
};
