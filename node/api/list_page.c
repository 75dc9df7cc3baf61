#include "node/api/list_page.h"

#include "base/bytes.h"
#include "base/error.h"
#include "node/api/operation.h"
#include "node/http/exchange.h"
#include "store/catalog/name.h"

#include <inttypes.h>

constexpr unsigned N_MAX = 1000;
constexpr size_t PAGE_MAX_SIZE = 4 * 1024 * 1024;

size_t list_size_max(struct exchange *exchange)
{
    struct bytes n;

    return exchange_query(exchange, "n", 0, &n) ? PAGE_MAX_SIZE : SIZE_MAX;
}

size_t list_add_item(json_t *list, json_t *item_taken)
{
    size_t size = json_dumpb(item_taken, NULL, 0, JSON_COMPACT);

    json_array_append_new(list, item_taken);
    return size;
}

/* Split off the text before the next colon. False: there is none. */
static bool take_part(struct bytes *text, struct bytes *part)
{
    ptrdiff_t colon = bytes_find(*text, ':');

    if (colon < 0) {
        return false;
    }
    *part = bytes_slice(*text, 0, (size_t)colon);
    *text = bytes_slice(*text, (size_t)colon + 1, text->size);
    return true;
}

bool list_position_read(struct bytes text, size_t name_max, struct list_position *out)
{
    struct bytes number;

    out->name = text;
    return take_part(&out->name, &number) && bytes_to_uint(number, &out->number) == OK &&
           take_part(&out->name, &out->repository) && repository_name_is_valid(out->repository) &&
           out->name.size > 0 && out->name.size <= name_max;
}

json_t *list_position_json(const struct list_position *position)
{
    return json_sprintf("%" PRIu64 ":" BYTES_FMT ":" BYTES_FMT, position->number,
                        BYTES_ARG(position->repository), BYTES_ARG(position->name));
}

enum error list_page_begin(struct api_call *call, uint64_t n_default, size_t name_max,
                           struct list_page *out)
{
    struct bytes n, last = api_query(call, "last");

    *out = (struct list_page){.left = n_default};
    if (exchange_query(call->exchange, "n", 0, &n) &&
        (bytes_to_uint(n, &out->left) != OK || out->left == 0 || out->left > N_MAX)) {
        return fail(call->why, ERROR_INVALID, "n must be a number from 1 to %u", N_MAX);
    }
    return last.size == 0 || list_position_read(last, name_max, &out->after)
               ? OK
               : list_page_invalid(call);
}

enum error list_page_invalid(struct api_call *call)
{
    return fail(call->why, ERROR_INVALID, "last must be the value from the previous page");
}

void list_page_end(struct api_call *call, struct list_page *page, json_t *document_taken)
{
    json_object_set(document_taken, "last", page->has_more ? page->last : json_null());
    json_decref(page->last);
    page->last = NULL;
    call->answer = document_taken;
}

bool list_page_take(struct list_page *page, const struct list_position *position)
{
    page->has_more = page->left == 0;
    if (!page->has_more && --page->left == 0) {
        page->last = list_position_json(position);
    }
    return !page->has_more;
}

bool list_page_is_full(const struct list_page *page)
{
    return page->has_more;
}
