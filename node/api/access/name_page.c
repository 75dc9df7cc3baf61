#include "node/api/access/name_page.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "node/access/owner_rights.h"
#include "node/api/list_page.h"
#include "node/api/operation.h"
#include "node/api/owned.h"
#include "node/http/exchange.h"
#include "node/http/response.h"
#include "store/catalog/command.h"

/* Each item is written at once, because a tree of all of them would take ten times the memory of
 * the text. */
enum error name_page_view(struct api_call *call, enum table table, enum owned_kind kind,
                          const char *key, name_page_show show)
{
    size_t n = 0, size_max = list_size_max(call->exchange);
    struct bytes text, after = api_query(call, "after"), last = BYTES_NONE;
    uint64_t n_most = 0; /* All. */
    struct buffer *out = &call->content;
    struct owner_reader reader;
    bool has_more = false;

    if (exchange_query(call->exchange, "n", 0, &text) &&
        (bytes_to_uint(text, &n_most) != OK || n_most == 0 || n_most > NAME_PAGE_MAX)) {
        return fail(call->why, ERROR_INVALID, "n must be a number from 1 to %u", NAME_PAGE_MAX);
    }
    if (after.size > ACTOR_MAX) {
        return fail(call->why, ERROR_INVALID, "after must be the last name of the previous page");
    }
    call->content_type = "application/json";
    response_init_json(out);
    buffer_print(out, "{\"%s\":[", key);
    owned_open_reader(call, &reader);
    ROW_FOR_EACH (row, table_cursor_after(call->txn, table, after, 0)) {
        json_t *item;

        if (!owner_reader_sees(&reader, kind, row.key)) {
            continue;
        }
        has_more = n_most > 0 && (n == n_most || out->size > size_max);
        if (has_more) {
            break;
        }
        item = show(call, &reader, row.key);
        if (item != NULL) {
            buffer_append_string(out, n++ > 0 ? "," : "");
            json_write(out, item);
            json_decref(item);
            last = row.key;
        }
    }
    owner_reader_close(&reader);
    buffer_append_byte(out, ']');
    if (has_more) {
        json_t *next = json_of_text(last);

        buffer_append_string(out, ",\"next\":");
        json_write(out, next);
        json_decref(next);
    }
    buffer_append_byte(out, '}');
    return OK;
}
