#include "node/api/access/subject_actions.h"

#include "base/json.h"
#include "node/access/bindings.h"
#include "node/access/owner_rights.h"
#include "node/api/access/groups.h"
#include "node/api/access/robots.h"
#include "node/api/access/subjects.h"
#include "node/api/access/users.h"
#include "node/api/access/void_denials.h"
#include "node/api/operation.h"
#include "node/api/owned.h"
#include "node/http/caller.h"
#include "node/http/exchange.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/robots.h"
#include "store/catalog/access/users.h"
#include "store/catalog/command.h"
#include "store/catalog/config/lead_accounts.h"
#include "store/catalog/config/lead_commands.h"
#include "store/catalog/config/leads.h"

constexpr uint64_t DAY_MS = 24 * 3600 * 1000;

static bool is_administrator(const struct exchange *exchange, struct catalog_txn *txn)
{
    return exchange_may_in(exchange, txn, ACTION_ADMIN, BYTES_NONE);
}

/* The members that bound a form's choices. */
static json_t *limits_json(bool is_admin, bool is_anonymous)
{
    unsigned actions = is_admin ? ACTIONS_ALL : ACTIONS_ALL & ~ACTIONS_NOT_FOR_LEADS;
    uint64_t life_ms = is_admin ? ROBOT_KEY_LIFE_MAX : ROBOT_KEY_LIFE_DEFAULT;

    return json_pack("{s:o, s:I}", "grantable", action_names(is_anonymous ? ACTION_PULL : actions),
                     "key_days", (json_int_t)(life_ms / DAY_MS));
}

json_t *subject_actions_for_new(const struct exchange *exchange, struct catalog_txn *txn)
{
    bool is_admin = is_administrator(exchange, txn);
    json_t *object = limits_json(is_admin, false);
    struct access_view view;
    const char *reads = "own", *creates = "none";

    exchange_view_access(exchange, txn, &view);
    if (owner_may_read(&view, BYTES_NONE)) {
        reads = "all";
    } else if (owner_rights_exist(&view, ACTION_AUDIT)) {
        reads = "teams";
    }
    if (is_admin) {
        creates = "all";
    } else if (owner_rights_exist(&view, ACTION_ADMIN)) {
        creates = "teams";
    }
    json_object_set_new(object, "reads", json_string(reads));
    json_object_set_new(object, "creates", json_string(creates));
    return object;
}

/* --- one subject ------------------------------------------------------------------------------ */

/* obstacle: NULL if the action can work. */
static void offer(json_t *actions, const char *action, const struct reason *obstacle)
{
    json_t *entry = json_pack("{s:b}", "available", obstacle == NULL);

    if (obstacle != NULL) {
        json_object_set_new(entry, "why", json_of_text(bytes_of_string(obstacle->text)));
    }
    json_object_set_new(actions, action, entry);
}

static void offer_account_removal(struct api_call *call, json_t *actions)
{
    struct reason why;

    offer(actions, "remove",
          account_delete_check(call->txn, call->actor, call->name, &why) == OK ? NULL : &why);
}

static void offer_to_administrator(struct api_call *call, const struct ownership *setting,
                                   json_t *actions)
{
    struct reason why;

    offer(actions, "grants", NULL);
    offer(actions, "add_deny",
          void_denials_check_subject(call->txn, call->name, &why) == OK ? NULL : &why);
    offer(actions, "remove_deny", NULL);
    if (bytes_equal_string(setting->name, SUBJECT_ANONYMOUS)) {
        return;
    }
    if (setting->kind == OWNED_GROUP) {
        offer(actions, "members", NULL);
        offer(actions, "remove", NULL);
    } else {
        offer(actions, "keys", NULL);
        offer_account_removal(call, actions);
    }
    if (owned_exists(call->txn, setting->kind, setting->name)) {
        offer(actions, "owner", NULL);
        if (setting->kind == OWNED_ROBOT) {
            offer(actions, "person", NULL);
        }
    }
}

/* ERROR_DENIED: the caller can change nothing of this group or robot. */
static enum error offer_to_lead(struct api_call *call, const struct ownership *setting,
                                json_t *actions)
{
    const struct command_context context = {.txn = call->txn, .actor = call->actor};
    bool is_group = setting->kind == OWNED_GROUP;
    struct outcome outcome = {.error = OK};
    bool may_move;

    if (owned_check_change(call, is_group ? &group_handler : &robot_handler, setting->name) != OK) {
        return ERROR_DENIED;
    }
    if (!lead_may_change(&context, setting, &outcome)) {
        *call->why = outcome.why;
        return ERROR_DENIED;
    }
    offer(actions, "grants", NULL);
    if (!is_group) {
        offer(actions, "person", NULL);
        offer(actions, "keys", NULL);
        offer_account_removal(call, actions);
        return OK;
    }
    may_move = lead_may_change_members(&context, setting, &outcome);
    offer(actions, "members", may_move ? NULL : &outcome.why);
    offer(actions, "remove", may_move ? NULL : &outcome.why);
    return OK;
}

json_t *subject_actions_json(struct api_call *call)
{
    bool is_admin = is_administrator(call->exchange, call->txn);
    json_t *you = limits_json(is_admin, bytes_equal_string(call->name, SUBJECT_ANONYMOUS));
    json_t *actions = json_object();
    struct ownership setting = {};
    struct access_view view;

    setting.kind = owned_subject(call->name, &setting.name);
    exchange_view_access(call->exchange, call->txn, &view);
    if (is_admin) {
        offer_to_administrator(call, &setting, actions);
    } else if (owned_exists(call->txn, setting.kind, setting.name)) {
        setting.owner = catalog_owner(call->txn, setting.kind, setting.name);
        /* Only leads need the reason, including those whom a deny rule disqualifies. */
        if (offer_to_lead(call, &setting, actions) != OK &&
            (owner_rights_exist(&view, ACTION_ADMIN) ||
             owner_explain_obstacle(&view, setting.owner, call->why))) {
            json_object_set_new(you, "read_only", json_of_text(bytes_of_string(call->why->text)));
        }
    }
    if (subject_has_password(call->txn, call->name) && account_check_password_change(call) == OK) {
        offer(actions, "password", NULL);
    }
    json_object_set_new(you, "actions", actions);
    return you;
}
