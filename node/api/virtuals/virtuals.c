#include "node/api/virtuals/virtuals.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/pack.h"
#include "base/text/document.h"
#include "node/api/json_body.h"
#include "node/api/operation.h"
#include "node/api/setting.h"
#include "node/http/exchange.h"
#include "store/catalog/name.h"
#include "store/catalog/stamps.h"
#include "store/catalog/virtuals/virtuals.h"

#define PLACE "the virtual repository"

/* --- showing ---------------------------------------------------------------------------------- */

static json_t *virtual_json(struct catalog_txn *txn, const struct virtual_record *record)
{
    json_t *members = json_array(), *claims = json_object();

    for (size_t i = 0; i < record->n_members; i++) {
        const struct virtual_member *member = &record->members[i];
        json_t *list = json_array(), *name = json_of_text(member->name);
        struct bytes claim;

        NAME_FOR_EACH (claim, member->claims) {
            json_array_append_new(list, json_of_text(claim));
        }
        if (json_array_size(list) > 0) {
            json_object_set(claims, json_string_value(name), list);
        }
        json_decref(list);
        json_array_append_new(members, name);
    }
    return json_pack("{s:o, s:o, s:o, s:o, s:o}", "name", json_of_text(record->name), "members",
                     members, "claims", claims, "push", json_of_text_or_null(record->push),
                     "changed", stamp_json(txn, record->changed_ms));
}

static enum error virtual_show(struct api_call *call)
{
    struct virtual_record record;

    if (catalog_virtual(call->txn, call->name, &record) != OK) {
        return api_not_found(call, "virtual repository", "virtual");
    }
    call->answer = virtual_json(call->txn, &record);
    return OK;
}

static enum error virtual_list(struct api_call *call)
{
    json_t *all = json_array();
    struct virtual_record record;

    VIRTUAL_FOR_EACH (record, call->txn) {
        json_array_append_new(all, virtual_json(call->txn, &record));
    }
    call->answer = json_pack("{s:o}", "virtuals", all);
    return OK;
}

static json_t *virtuals_export(struct catalog_txn *txn)
{
    json_t *list = json_array();
    struct virtual_record record;

    VIRTUAL_FOR_EACH (record, txn) {
        json_t *object = virtual_json(txn, &record);

        json_object_del(object, "changed");
        if (record.push.size == 0) {
            json_object_del(object, "push");
        }
        if (json_object_size(json_object_get(object, "claims")) == 0) {
            json_object_del(object, "claims");
        }
        json_array_append_new(list, object);
    }
    return list;
}

/* --- changing --------------------------------------------------------------------------------- */

/* An array of texts; other values were refused earlier. */
static void pack_claims(struct buffer *out, const json_t *claims)
{
    json_t *claim;
    size_t i;

    pack_array(out, json_array_size(claims));
    json_array_foreach(claims, i, claim)
    {
        pack_string(out, bytes_of(json_string_value(claim), json_string_length(claim)));
    }
}

static void write_put(struct api_call *call)
{
    const json_t *body = call->body, *members = json_object_get(body, "members"), *member;
    struct virtual_record record = {.name = call->name, .push = json_member_bytes(body, "push")};
    struct buffer claims[VIRTUAL_MEMBERS_MAX];

    for (; record.n_members < json_array_size(members); record.n_members++) {
        struct virtual_member *one = &record.members[record.n_members];

        member = json_array_get(members, record.n_members);
        one->name = bytes_of(json_string_value(member), json_string_length(member));
        buffer_init(&claims[record.n_members], API_BODY_MAX);
        pack_claims(&claims[record.n_members],
                    json_object_get(json_object_get(body, "claims"), json_string_value(member)));
        one->claims = buffer_view(&claims[record.n_members]);
    }
    command_virtual_put(call->command, call->id, call->actor, &record);
    for (size_t i = 0; i < record.n_members; i++) {
        buffer_release(&claims[i]);
    }
}

static enum error check_texts(const json_t *list, const char *what, struct reason *why)
{
    json_t *text;
    size_t i;

    if (!json_is_array(list)) {
        return fail(why, ERROR_INVALID, PLACE ": %s must be a list of strings", what);
    }
    json_array_foreach(list, i, text)
    {
        if (!json_is_string(text)) {
            return fail(why, ERROR_INVALID, PLACE ": %s must be a list of strings", what);
        }
    }
    return OK;
}

/* Does the claim name a listed member? */
static bool is_listed(const json_t *members, const char *name)
{
    json_t *member;
    size_t i;

    json_array_foreach(members, i, member)
    {
        if (strcmp(json_string_value(member), name) == 0) {
            return true;
        }
    }
    return false;
}

static enum error check_claims(const json_t *members, const json_t *claims, struct reason *why)
{
    enum error error = OK;
    const char *name;
    json_t *list;

    if (claims == NULL || json_is_null(claims)) {
        return OK;
    }
    if (!json_is_object(claims)) {
        return fail(why, ERROR_INVALID,
                    PLACE ": claims must have a list of patterns for each member, such as "
                          "{\"apps\": [\"acme/**\"]}");
    }
    json_object_foreach((json_t *)(uintptr_t)claims, name, list)
    {
        error = error != OK ? error : check_texts(list, "each member's claims", why);
        if (error == OK && !is_listed(members, name)) {
            error = fail(why, ERROR_INVALID, PLACE ": %.64s has claims, but is not a member", name);
        }
    }
    return error;
}

static enum error check_body(struct bytes virtual_name, const json_t *body, struct reason *why)
{
    const json_t *members = json_object_get(body, "members");
    enum error error = setting_check_members(KIND_VIRTUAL, body, PLACE, why);
    struct bytes push = BYTES_NONE;

    error = error != OK ? error : json_body_check_name(body, PLACE, virtual_name, why);
    error = error != OK ? error : document_text(body, PLACE, "push", &push, why);
    error = error != OK ? error : check_texts(members, "members", why);
    if (error == OK && json_array_size(members) > VIRTUAL_MEMBERS_MAX) {
        return fail(why, ERROR_INVALID, PLACE " can have at most %u members", VIRTUAL_MEMBERS_MAX);
    }
    return error != OK ? error : check_claims(members, json_object_get(body, "claims"), why);
}

static enum error virtual_put(struct api_call *call)
{
    enum error error = check_body(call->name, call->body, call->why);

    if (error == OK) {
        write_put(call);
    }
    return error;
}

static enum error virtual_delete(struct api_call *call)
{
    command_virtual_delete(call->command, call->id, call->actor, call->name);
    return OK;
}

const struct setting_handler virtual_handler = {&form_kinds[KIND_VIRTUAL], virtuals_export,
                                                virtual_put, virtual_delete,
                                                .has_more = virtual_delete_has_more};

const struct route routes_virtuals[] = {
    API_ROUTE(HTTP_GET_, "/api/v1/virtuals", ACCESS_AUDIT, .view = virtual_list),
    API_ROUTE(HTTP_GET_, "/api/v1/virtuals/{virtual}", ACCESS_AUDIT, .view = virtual_show),
    API_ROUTE(HTTP_PUT_, "/api/v1/virtuals/{virtual}", ACCESS_ADMIN, .body = API_BODY_JSON,
              .setting = &virtual_handler, .change = virtual_put, .waits_for_all = true,
              .view = virtual_show),
    API_ROUTE(HTTP_DELETE_, "/api/v1/virtuals/{virtual}", ACCESS_ADMIN, .change = virtual_delete,
              .has_more = virtual_delete_has_more, .waits_for_all = true),
    API_ROUTE(HTTP_GET_, "/api/v1/virtuals/{virtual}/explain", ACCESS_LOGIN,
              .view = virtual_explain),
    {},
};
