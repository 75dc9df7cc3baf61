#include "node/api/access/name_page.h"

#include "base/bytes.h"
#include "base/error.h"
#include "node/api/list_page.h"
#include "node/api/operation.h"
#include "node/http/exchange.h"
#include "store/catalog/command.h"

enum error name_page_view(struct api_call *call, enum table table, const char *key,
                          json_t *(*show)(struct api_call *call, struct bytes name))
{
    size_t size = 0, size_max = list_size_max(call->exchange);
    struct bytes text, after = api_query(call, "after");
    uint64_t n_most = 0; /* All. */
    json_t *items;

    if (exchange_query(call->exchange, "n", 0, &text) &&
        (bytes_to_uint(text, &n_most) != OK || n_most == 0 || n_most > NAME_PAGE_MAX)) {
        return fail(call->why, ERROR_INVALID, "n must be a number from 1 to %u", NAME_PAGE_MAX);
    }
    if (after.size > ACTOR_MAX) {
        return fail(call->why, ERROR_INVALID, "after must be the last name of the previous page");
    }
    call->answer = json_object();
    items = json_array();
    ROW_FOR_EACH (row, table_cursor_after(call->txn, table, after, 0)) {
        size_t n = json_array_size(items);
        json_t *item;

        if (n_most > 0 && (n == n_most || size > size_max)) {
            json_object_set(call->answer, "next",
                            json_object_get(json_array_get(items, n - 1), "name"));
            break;
        }
        item = show(call, row.key);
        if (item != NULL) {
            size += list_add_item(items, item);
        }
    }
    json_object_set_new(call->answer, key, items);
    return OK;
}
