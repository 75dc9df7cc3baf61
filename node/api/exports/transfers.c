#include "node/api/exports/exports.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "node/api/json_body.h"
#include "node/api/operation.h"
#include "node/core/route.h"
#include "node/http/exchange.h"
#include "node/http/remote_name.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/audit/transfers.h"
#include "store/catalog/name.h"

static struct bytes name_at(const json_t *list, size_t i)
{
    const json_t *name = json_array_get(list, i);

    return bytes_of(json_string_value(name), json_string_length(name));
}

static enum error check_body(const json_t *body, struct reason *why)
{
    static const char *const texts[] = {"kind", "source", NULL};
    static const char *const others[] = {"repositories", NULL};
    struct bytes kind = json_member_bytes(body, "kind"), source = json_member_bytes(body, "source");
    const json_t *list = json_object_get(body, "repositories");
    enum error error = json_body_check_texts(body, "the transfer", texts, others, why);
    size_t n = 0;

    if (error != OK) {
        return error;
    }
    if (!bytes_equal_string(kind, "import") && !bytes_equal_string(kind, "restore")) {
        return fail(why, ERROR_INVALID, "kind must be import or restore");
    }
    if (source.size == 0 || source.size > TRANSFER_TEXT_MAX) {
        return fail(why, ERROR_INVALID, "source must be a string of 1 to %u bytes",
                    TRANSFER_TEXT_MAX);
    }
    while (n < TRANSFER_ITEMS_MAX && repository_name_is_valid(name_at(list, n))) {
        n++;
    }
    return n > 0 && n == json_array_size(list)
               ? OK
               : fail(why, ERROR_INVALID, "repositories must be a list of 1 to %u names",
                      TRANSFER_ITEMS_MAX);
}

static enum error transfer_post(struct api_call *call)
{
    const json_t *body = call->body, *list = json_object_get(body, "repositories");
    bool is_import = bytes_equal_string(json_member_bytes(body, "kind"), "import");
    struct bytes names[TRANSFER_ITEMS_MAX];
    const struct transfer_note note = {.kind = is_import ? TRANSFER_IMPORT : TRANSFER_RESTORE,
                                       .object = json_member_bytes(body, "source"),
                                       .items = names,
                                       .n = json_array_size(list)};
    enum error error = check_body(body, call->why);

    for (size_t i = 0; i < note.n && error == OK; i++) {
        names[i] = name_at(list, i);
        if (!exchange_may_in(call->exchange, call->txn, ACTIONS_UPLOAD,
                             exchange_repository(call->exchange, names[i]))) {
            error = fail(call->why, ERROR_DENIED, "you may not push to " BYTES_FMT,
                         BYTES_ARG(names[i]));
        }
    }
    if (error == OK) {
        command_transfer_note(call->command, call->id, call->actor, &note);
    }
    return error;
}

const struct route routes_transfers[] = {
    API_ROUTE(HTTP_POST_, "/api/v1/transfers", ACCESS_LOGIN, .body = API_BODY_JSON,
              .change = transfer_post, .reads_first = true),
    {},
};
