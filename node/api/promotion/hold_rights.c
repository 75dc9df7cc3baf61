#include "node/api/promotion/hold_rights.h"

#include "base/json.h"
#include "node/access/decision.h"
#include "node/api/operation.h"
#include "node/api/readable.h"
#include "node/http/caller.h"
#include "node/http/exchange.h"
#include "promotion/record/hold_records.h"
#include "promotion/record/promotion.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/content/wanted_copies.h"
#include "store/catalog/glob_pairs.h"
#include "store/catalog/stage_rules.h"
#include "store/catalog/table.h"

static bool is_cluster_admin(const struct exchange *exchange, struct catalog_txn *txn)
{
    return exchange_may_in(exchange, txn, ACTION_ADMIN, BYTES_NONE);
}

/* --- seeing ----------------------------------------------------------------------------------- */

bool hold_is_visible(struct settings_viewer *viewer, struct catalog_txn *txn,
                     const struct hold *hold)
{
    struct stage_rule rule;

    if (!setting_is_visible(viewer, ACTIONS_ALL, hold->repositories)) {
        return false;
    }
    if (viewer->sees_all || (hold->pipeline.size == 0 && hold->stage.size == 0)) {
        return true;
    }
    if (hold->pipeline.size > 0) {
        return pipeline_is_visible(viewer, hold->pipeline);
    }
    STAGE_RULE_FOR_EACH (rule, txn) {
        if (bytes_equal(rule.stage, hold->stage) && pipeline_is_visible(viewer, rule.pipeline)) {
            return true;
        }
    }
    return hold->repositories.size > 0;
}

/* --- setting and lifting ---------------------------------------------------------------------- */

/* A hold that names only a stage also covers future pipelines, so no team has rights on all of it.
 */
static bool may_in_scope(const struct exchange *exchange, struct catalog_txn *txn, unsigned actions,
                         const struct hold *hold)
{
    struct access_view view;
    struct stage_rule rule;
    size_t n = 0;

    exchange_view_access(exchange, txn, &view);
    if (access_view_may_all(&view, actions, hold->repositories)) {
        return true;
    }
    if (hold->pipeline.size == 0) {
        return false;
    }
    STAGE_RULE_FOR_EACH_OF (rule, txn, hold->pipeline) {
        /* The repository for receipts is in no stage. */
        if (rule.stage.size == 0 ||
            (hold->stage.size > 0 && !bytes_equal(rule.stage, hold->stage))) {
            continue;
        }
        if (!access_view_may_all(&view, actions, rule.pattern)) {
            return false;
        }
        n++;
    }
    return n > 0;
}

bool hold_may_set(const struct exchange *exchange, struct catalog_txn *txn, const struct hold *hold)
{
    return is_cluster_admin(exchange, txn) || may_in_scope(exchange, txn, ACTION_ADMIN, hold);
}

bool hold_may_lift(const struct exchange *exchange, struct catalog_txn *txn,
                   const struct hold *hold)
{
    unsigned actions = hold->kind == HOLD_AUTOMATIC ? ACTION_PROMOTE | ACTION_APPROVE
                                                    : ACTION_ADMIN;

    return is_cluster_admin(exchange, txn) ||
           (hold->is_of_team && may_in_scope(exchange, txn, actions, hold));
}

enum error hold_check_lift(struct api_call *call, struct bytes id)
{
    enum error error = exchange_check_online(call->exchange, call->why);
    struct hold hold = {.is_of_team = false};
    struct bytes record;
    bool is_there = id.size == PROMOTION_ID_SIZE &&
                    table_get(call->txn, TABLE_HOLDS, id, &record) == OK;

    if (error != OK) {
        return error;
    }
    if (is_there) {
        hold_read(id, record, &hold);
    }
    if (!hold_may_lift(call->exchange, call->txn, &hold)) {
        return fail(call->why, ERROR_DENIED,
                    BYTES_FMT
                    " may not administer the cluster, and can lift only holds that a team has "
                    "set on repositories that " BYTES_FMT " is responsible for",
                    BYTES_ARG(call->actor), BYTES_ARG(call->actor));
    }
    return is_there ? OK
                    : fail(call->why, ERROR_NOT_FOUND,
                           "there is no active freeze or quarantine with this id");
}

struct admin_search {
    struct access_view view;
    bool is_found;
};

static void find_admin(void *data, struct bytes glob, unsigned actions)
{
    struct admin_search *search = data;

    search->is_found = search->is_found || ((actions & ACTION_ADMIN) != 0 &&
                                            access_view_may(&search->view, ACTION_ADMIN, glob));
}

enum error hold_check_caller(struct api_call *call)
{
    struct admin_search search = {.is_found = is_cluster_admin(call->exchange, call->txn)};

    exchange_view_access(call->exchange, call->txn, &search.view);
    access_view_patterns(&search.view, find_admin, &search);
    return search.is_found
               ? exchange_check_online(call->exchange, call->why)
               : fail(call->why, ERROR_DENIED,
                      BYTES_FMT " may not administer the cluster or any repository with this "
                                "login; an administrator can grant it",
                      BYTES_ARG(call->actor));
}

enum error hold_check_new(struct api_call *call, struct hold *hold)
{
    hold->is_of_team = !is_cluster_admin(call->exchange, call->txn);
    if (!hold_may_set(call->exchange, call->txn, hold)) {
        return fail(call->why, ERROR_DENIED,
                    BYTES_FMT " may not administer all repositories that this hold would cover: "
                              "limit it to your own, with %s --repositories PATTERN",
                    BYTES_ARG(call->actor),
                    hold->kind == HOLD_FREEZE ? "caisson hold create" : "the option");
    }
    return OK;
}

/* --- a caller's own patterns ------------------------------------------------------------------ */

struct pattern_list {
    struct access_view view;
    json_t *patterns;
};

/* The first pattern of the list that covers the name or glob, or NULL. It is borrowed. */
static json_t *find_match(const json_t *patterns, struct bytes name)
{
    for (size_t i = 0; i < json_array_size(patterns); i++) {
        if (repository_glob_covers(json_bytes(json_array_get(patterns, i)), name)) {
            return json_array_get(patterns, i);
        }
    }
    return NULL;
}

static void add_pattern(void *data, struct bytes glob, unsigned actions)
{
    struct pattern_list *list = data;

    if ((actions & ACTION_ADMIN) != 0 && find_match(list->patterns, glob) == NULL &&
        access_view_may_all(&list->view, ACTION_ADMIN, glob)) {
        json_array_append_new(list->patterns, json_of_text(glob));
    }
}

json_t *hold_rights_patterns(const struct exchange *exchange, struct catalog_txn *txn)
{
    struct pattern_list list = {.patterns = json_array()};

    exchange_view_access(exchange, txn, &list.view);
    access_view_patterns(&list.view, add_pattern, &list);
    return list.patterns;
}

json_t *hold_rights_patterns_of(const struct exchange *exchange, struct catalog_txn *txn,
                                const struct digest *digest)
{
    json_t *own = hold_rights_patterns(exchange, txn), *chosen = json_array();
    struct bytes repository;

    CONTENT_USER_FOR_EACH (repository, txn, digest) {
        json_t *pattern = find_match(own, repository);

        /* A grant with a deny rule inside it is no usable pattern, so the name stands in for it. */
        if (find_match(chosen, repository) == NULL &&
            (pattern != NULL || exchange_may_in(exchange, txn, ACTION_ADMIN, repository))) {
            json_array_append_new(chosen, pattern != NULL ? json_incref(pattern)
                                                          : json_of_text(repository));
        }
    }
    json_decref(own);
    return chosen;
}
