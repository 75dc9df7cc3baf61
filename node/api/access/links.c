#include "node/api/access/links.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/text/document.h"
#include "node/api/access/users.h"
#include "node/api/operation.h"
#include "node/api/setting.h"
#include "node/http/exchange.h"
#include "store/catalog/access/external_identities.h"
#include "store/catalog/access/robots.h"
#include "store/catalog/access/users.h"

static json_t *link_json(const struct external_identity *person)
{
    return json_pack("{s:o}", "link",
                     json_sprintf(BYTES_FMT ":" BYTES_FMT, BYTES_ARG(person->provider),
                                  BYTES_ARG(person->user)));
}

/* False: not the name of a link. */
static bool read_name(struct bytes name, struct bytes *provider, struct bytes *user)
{
    ptrdiff_t colon = bytes_find(name, ':');

    if (colon <= 0 || (size_t)colon + 1 == name.size) {
        return false;
    }
    *provider = bytes_slice(name, 0, (size_t)colon);
    *user = bytes_slice(name, (size_t)colon + 1, name.size);
    return true;
}

static json_t *links_export(struct catalog_txn *txn)
{
    struct external_identity person;
    json_t *list = json_array();

    EXTERNAL_IDENTITY_FOR_EACH_FROM (person, txn, BYTES_NONE) {
        struct user_record user;

        if (catalog_user(txn, person.user, &user) == OK && !catalog_is_robot(txn, user.name) &&
            account_is_listed(txn, &user)) {
            json_array_append_new(list, link_json(&person));
        }
    }
    return list;
}

static json_t *link_find(struct catalog_txn *txn, struct bytes name)
{
    struct external_identity person;
    struct bytes provider, user;

    return read_name(name, &provider, &user) &&
                   catalog_external_identity(txn, user, provider, &person) == OK
               ? link_json(&person)
               : NULL;
}

static enum error link_put(struct api_call *call)
{
    struct bytes user = call->name, provider = BYTES_NONE, id = BYTES_NONE;
    enum error error = setting_check_call(KIND_LINK, call, "the link");

    error = error != OK ? error : document_text(call->body, "the link", "id", &id, call->why);
    if (error != OK) {
        return error;
    }
    if (id.size > EXTERNAL_ID_MAX) {
        return fail(call->why, ERROR_INVALID, "\"id\" has more than %u bytes", EXTERNAL_ID_MAX);
    }
    if (call->exchange != NULL) {
        provider = exchange_parameter(call->exchange, "source");
    } else if (!read_name(call->name, &provider, &user)) {
        return fail(call->why, ERROR_INVALID,
                    "a link must be a directory or issuer and a user name, such as \"corp:ann\"");
    }
    command_external_link(call->command, call->id, call->actor, user, provider, id);
    return OK;
}

static enum error link_delete(struct api_call *call)
{
    command_external_unlink(call->command, call->id, call->actor, call->name,
                            exchange_parameter(call->exchange, "source"));
    return OK;
}

const struct setting_handler link_handler = {&form_kinds[KIND_LINK], links_export, link_put,
                                             .hidden = link_find};

const struct route routes_links[] = {
    API_ROUTE(HTTP_PUT_, "/api/v1/users/{user}/sources/{source}", ACCESS_ADMIN,
              .body = API_BODY_JSON, .change = link_put, .waits_for_all = true),
    API_ROUTE(HTTP_DELETE_, "/api/v1/users/{user}/sources/{source}", ACCESS_ADMIN,
              .change = link_delete, .waits_for_all = true),
    {},
};
