#include "node/api/retention/scanners.h"

#include "base/bytes.h"
#include "base/error.h"
#include "node/api/json_body.h"
#include "node/api/operation.h"
#include "promotion/view.h"
#include "store/catalog/scans/scanners.h"

#define PLACE "the scanner"

json_t *scanners_export(struct catalog_txn *txn)
{
    json_t *list = json_array();
    struct scanner_record scanner;

    SCANNER_FOR_EACH (scanner, txn) {
        json_array_append_new(list, json_pack("{s:o}", "name", view_text(scanner.name)));
    }
    return list;
}

static enum error scanner_list(struct api_call *call)
{
    call->answer = json_pack("{s:o}", "scanners", scanners_export(call->txn));
    return OK;
}

enum error scanner_put(struct api_call *call)
{
    static const char *const allowed[] = {"name", NULL};
    enum error error = api_check_members(call, PLACE, allowed);

    error = error != OK ? error : json_body_check_name(call->body, PLACE, call->name, call->why);
    if (error == OK) {
        command_scanner_set(call->command, call->id, call->actor, call->name, true);
    }
    return error;
}

enum error scanner_delete(struct api_call *call)
{
    command_scanner_set(call->command, call->id, call->actor, call->name, false);
    return OK;
}

const struct route routes_scanners[] = {
    API_ROUTE(HTTP_GET_, "/api/v1/scanners", ACCESS_ADMIN, .view = scanner_list),
    API_ROUTE(HTTP_PUT_, "/api/v1/scanners/{account}", ACCESS_ADMIN, .body = API_BODY_JSON,
              .change = scanner_put, .waits_for_all = true),
    API_ROUTE(HTTP_DELETE_, "/api/v1/scanners/{account}", ACCESS_ADMIN, .change = scanner_delete,
              .waits_for_all = true),
    {0},
};
