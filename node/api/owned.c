#include "node/api/owned.h"

#include "base/assert.h"
#include "base/json.h"
#include "node/access/decision.h"
#include "node/access/owner_rights.h"
#include "node/api/operation.h"
#include "node/api/readable.h"
#include "node/api/setting.h"
#include "node/http/caller.h"
#include "node/http/exchange.h"
#include "promotion/policy/policy.h"
#include "store/catalog/command.h"
#include "store/catalog/level.h"
#include "store/catalog/name.h"
#include "store/catalog/scans/exceptions.h"
#include "store/catalog/table.h"

/* --- showing ---------------------------------------------------------------------------------- */

json_t *owned_show(struct catalog_txn *txn, enum owned_kind kind, struct bytes name, json_t *object)
{
    struct bytes owner = object != NULL ? catalog_owner(txn, kind, name) : BYTES_NONE;

    if (owner.size > 0) {
        json_object_set_new(object, "owner", json_of_text(owner));
    }
    return object;
}

json_t *owned_find(struct catalog_txn *txn, const struct setting_handler *handler,
                   struct bytes name)
{
    PRE(handler->owned != OWNED_NONE);
    return name.size > 0 && name.size <= NAME_MAX_SIZE
               ? owned_show(txn, handler->owned, name, handler->find(txn, name))
               : NULL;
}

static json_t *list_all(struct catalog_txn *txn, const struct setting_handler *handler)
{
    const char *key = form_api_name(handler->kind->fields);
    json_t *list = handler->list(txn), *object;
    size_t i;

    json_array_foreach(list, i, object)
    {
        owned_show(txn, handler->owned, json_member_bytes(object, key), object);
    }
    return list;
}

static void add_if_reviewed(json_t *list, struct catalog_txn *txn,
                            const struct setting_handler *handler,
                            const struct owner_reader *reader, struct bytes name)
{
    if (owner_reader_reviews(reader, handler->owned, name)) {
        json_array_append_new(list, owned_find(txn, handler, name));
    }
}

json_t *owned_list(struct catalog_txn *txn, const struct setting_handler *handler,
                   const struct owner_reader *reader)
{
    static const enum table by_name[] = {[OWNED_GROUP] = TABLE_GROUPS,
                                         [OWNED_ROBOT] = TABLE_ROBOTS,
                                         [OWNED_WEBHOOK] = TABLE_WEBHOOKS,
                                         [OWNED_RETENTION] = TABLE_RETENTION_RULES,
                                         [OWNED_EXCEPTION] = TABLE_EXCEPTIONS};
    struct policy_record policy;
    json_t *list;

    if (reader->reads_all) {
        return list_all(txn, handler);
    }
    list = json_array();
    if (handler->owned == OWNED_PIPELINE) {
        POLICY_FOR_EACH (policy, txn) {
            add_if_reviewed(list, txn, handler, reader, policy.name);
        }
    } else if (handler->owned != OWNED_NONE) {
        TABLE_FOR_EACH (row, txn, by_name[handler->owned]) {
            add_if_reviewed(list, txn, handler, reader, row.key);
        }
    }
    return list;
}

void owned_open_reader(const struct api_call *call, struct owner_reader *out)
{
    struct access_view view;

    exchange_view_access(call->exchange, call->txn, &view);
    owner_reader_open(out, &view);
}

static bool applies_to_caller(const struct exchange *exchange, struct catalog_txn *txn,
                              enum owned_kind kind, struct bytes name)
{
    struct exception_record exception;
    struct settings_viewer viewer;

    settings_viewer_init(&viewer, exchange, txn);
    if (kind == OWNED_PIPELINE) {
        return pipeline_is_visible(&viewer, name);
    }
    return kind == OWNED_EXCEPTION && catalog_exception(txn, name, &exception) == OK &&
           setting_is_visible(&viewer, ACTION_PULL, exception.repositories);
}

bool owned_is_readable(const struct exchange *exchange, struct catalog_txn *txn,
                       enum owned_kind kind, struct bytes name)
{
    struct owner_reader reader;
    struct access_view view;
    bool is_readable;

    exchange_view_access(exchange, txn, &view);
    owner_reader_open(&reader, &view);
    is_readable = owner_reader_sees(&reader, kind, name);
    owner_reader_close(&reader);
    return is_readable || applies_to_caller(exchange, txn, kind, name);
}

/* --- requests --------------------------------------------------------------------------------- */

enum error owned_read_owner(struct catalog_txn *txn, const json_t *body, struct bytes *out,
                            struct reason *why)
{
    const json_t *owner = json_object_get(body, "owner");

    *out = BYTES_NONE;
    if (owner == NULL || json_is_null(owner)) {
        return OK;
    }
    if (!json_is_string(owner) || json_string_length(owner) > NAME_MAX_SIZE) {
        return fail(why, ERROR_INVALID, "owner must be one repository pattern, such as */shop/**");
    }
    if (owner_check_form(json_bytes(owner), why) != OK) {
        return ERROR_INVALID;
    }
    if (catalog_level(txn) >= LEVEL_12) {
        *out = bytes_of(json_string_value(owner), json_string_length(owner));
    } else if (json_string_length(owner) > 0) {
        return fail(why, ERROR_INVALID,
                    "a node runs an older version that does not support owners of settings: "
                    "upgrade that node first");
    }
    return OK;
}

bool owned_changes_owner(const struct api_call *call, enum owned_kind kind)
{
    const json_t *owner = json_object_get(call->body, "owner");

    return json_is_string(owner) &&
           !bytes_equal(json_bytes(owner), catalog_owner(call->txn, kind, call->name));
}

static bool may_change(const struct api_call *call, struct bytes owner)
{
    struct access_view view;

    exchange_view_access(call->exchange, call->txn, &view);
    return owner_may_change(&view, owner);
}

static bool explain_obstacle(struct api_call *call, struct bytes owner)
{
    struct access_view view;

    exchange_view_access(call->exchange, call->txn, &view);
    return owner.size > 0 && owner_explain_obstacle(&view, owner, call->why);
}

static enum error refuse_unknown(struct api_call *call, const struct form_kind *kind,
                                 struct bytes name)
{
    return fail(call->why, ERROR_NOT_FOUND,
                "there is no %s " BYTES_FMT " that you may read: see `caisson %s list`",
                form_kind_one(kind), BYTES_ARG(bytes_slice(name, 0, 64)), kind->noun);
}

static enum error refuse_name(struct api_call *call, const struct form_kind *kind,
                              struct bytes name)
{
    return fail(call->why, ERROR_DENIED,
                "the name " BYTES_FMT " is taken by another team's or the cluster's %s: choose "
                "another name",
                BYTES_ARG(name), form_kind_one(kind));
}

/* For a setting that the caller may read, but not change. */
static enum error refuse_change(struct api_call *call, const struct form_kind *kind,
                                struct bytes name, struct bytes owner)
{
    if (explain_obstacle(call, owner)) {
        return ERROR_DENIED;
    }
    if (owner.size == 0) {
        return fail(call->why, ERROR_DENIED,
                    "the %s " BYTES_FMT " has no owner, so only an administrator of the cluster "
                    "may change it: ask one to do that, or to make your team its owner",
                    form_kind_one(kind), BYTES_ARG(name));
    }
    return fail(call->why, ERROR_DENIED,
                "changing the %s " BYTES_FMT " needs admin on all of its owner " BYTES_FMT
                ": ask a lead of that team, or an administrator",
                form_kind_one(kind), BYTES_ARG(name), BYTES_ARG(owner));
}

enum error owned_check_online(struct api_call *call)
{
    return exchange_check_online(call->exchange, call->why);
}

bool owned_reads_own_account(const struct api_call *call)
{
    struct access_view view;

    exchange_view_access(call->exchange, call->txn, &view);
    return bytes_equal(call->name, call->actor) && caller_reads_self(&view);
}

enum error owned_check_read(struct api_call *call, const struct setting_handler *handler,
                            struct bytes name)
{
    if (exchange_may_in(call->exchange, call->txn, ACTION_AUDIT, BYTES_NONE) ||
        (owned_exists(call->txn, handler->owned, name) &&
         owned_is_readable(call->exchange, call->txn, handler->owned, name))) {
        return OK;
    }
    return refuse_unknown(call, handler->kind, name);
}

enum error owned_check_name(struct api_call *call, const struct setting_handler *handler,
                            struct bytes name)
{
    return !owned_exists(call->txn, handler->owned, name) ||
                   owned_is_readable(call->exchange, call->txn, handler->owned, name)
               ? OK
               : refuse_name(call, handler->kind, name);
}

enum error owned_check_change(struct api_call *call, const struct setting_handler *handler,
                              struct bytes name)
{
    struct bytes owner = catalog_owner(call->txn, handler->owned, name);

    if (may_change(call, owner)) {
        return OK;
    }
    return owned_exists(call->txn, handler->owned, name) &&
                   owned_is_readable(call->exchange, call->txn, handler->owned, name)
               ? refuse_change(call, handler->kind, name, owner)
               : refuse_unknown(call, handler->kind, name);
}

/* For a lead. stated: from owned_read_owner(). */
static enum error check_new(struct api_call *call, const struct setting_handler *handler,
                            struct bytes stated)
{
    if (handler->owned == OWNED_PIPELINE) {
        return fail(call->why, ERROR_DENIED,
                    "only an administrator of the cluster may create a pipeline: ask one to apply "
                    "this file, with your team's pattern as its owner");
    }
    if (stated.data == NULL || may_change(call, stated)) {
        return OK;
    }
    if (explain_obstacle(call, stated)) {
        return ERROR_DENIED;
    }
    return fail(call->why, ERROR_DENIED,
                "the owner of your new %s must be a pattern on all of which you have admin: see "
                "`caisson access list`",
                form_kind_one(handler->kind));
}

enum error owned_check_put(struct api_call *call, const struct setting_handler *handler)
{
    struct bytes stated;
    enum error error = owned_read_owner(call->txn, call->body, &stated, call->why);

    if (error == OK && !may_change(call, BYTES_NONE)) {
        error = owned_exists(call->txn, handler->owned, call->name)
                    ? owned_check_change(call, handler, call->name)
                    : check_new(call, handler, stated);
    }
    if (error == ERROR_NOT_FOUND) {
        return refuse_name(call, handler->kind, call->name);
    }
    if (error == OK && stated.data != NULL) {
        exchange_state_owner(call->exchange, handler->owned, call->name, stated);
    }
    return error;
}
