#include "store/catalog/content/read_only.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/document.h"
#include "node/api/config/config.h"
#include "node/api/operation.h"
#include "node/api/pattern.h"
#include "node/api/readable.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/stamps.h"

static enum error read_only_list(struct api_call *call)
{
    json_t *list = json_array();
    struct read_only mode;
    struct settings_viewer viewer;

    settings_viewer_init(&viewer, call->exchange, call->txn);
    READ_ONLY_FOR_EACH (mode, call->txn) {
        if (setting_is_visible(&viewer, ACTIONS_ALL, mode.glob)) {
            json_array_append_new(list, json_pack("{s:o, s:o, s:o, s:o}", "repositories",
                                                  json_of_text(mode.glob), "text",
                                                  json_of_text(mode.text), "since",
                                                  stamp_json(call->txn, mode.since_ms), "by",
                                                  json_of_text(mode.actor)));
        }
    }
    call->answer = json_pack("{s:o, s:b}", "read_only", list, "is_complete", !viewer.is_cut);
    return OK;
}

static enum error read_only_put(struct api_call *call)
{
    static const char *const allowed[] = {"repositories", "text", NULL};
    static const char place[] = "read-only mode";
    struct bytes glob = BYTES_NONE, text = BYTES_LITERAL("");
    enum error error = api_check_members(call, place, allowed);

    error = error != OK ? error : repositories_read(call, place, &glob);
    error = error != OK ? error : document_text(call->body, place, "text", &text, call->why);
    if (error != OK) {
        return error;
    }
    if (text.size > READ_ONLY_TEXT_MAX) {
        return fail(call->why, ERROR_INVALID, "the text is longer than %u bytes",
                    READ_ONLY_TEXT_MAX);
    }
    glob = glob.size > 0 ? glob : BYTES_LITERAL(READ_ONLY_ALL);
    command_read_only_put(call->command, call->id, call->actor, glob, text);
    call->answer =
        json_pack("{s:o, s:o}", "repositories", json_of_text(glob), "text", json_of_text(text));
    return OK;
}

static enum error read_only_delete(struct api_call *call)
{
    struct bytes glob = api_query(call, "repositories");
    enum error error = repositories_check(glob, call->why);

    if (error == OK) {
        command_read_only_delete(call->command, call->id, call->actor,
                                 glob.size > 0 ? glob : BYTES_LITERAL(READ_ONLY_ALL));
    }
    return error;
}

const struct route routes_read_only[] = {
    API_ROUTE(HTTP_GET_, "/api/v1/read-only", ACCESS_LOGIN, .view = read_only_list),
    API_ROUTE(HTTP_PUT_, "/api/v1/read-only", ACCESS_ADMIN, .body = API_BODY_OPTIONAL,
              .patterns = "read-only", .change = read_only_put),
    API_ROUTE(HTTP_DELETE_, "/api/v1/read-only", ACCESS_ADMIN, .change = read_only_delete),
    {},
};
