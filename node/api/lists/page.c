#include "node/api/lists/page.h"

#include "base/bytes.h"
#include "base/error.h"
#include "node/api/operation.h"
#include "store/catalog/content/newest.h"

#include <ctype.h>
#include <inttypes.h>

enum error page_read(struct api_call *call, uint64_t n_default, uint64_t n_max, struct page *out)
{
    *out = (struct page){.q = api_query(call, "q"), .last = api_query(call, "last")};
    return api_query_uint(call, "n", n_default, n_max, &out->n);
}

enum error page_order(struct api_call *call, const char *const *names, size_t *out)
{
    struct bytes order = api_query(call, "order");
    struct buffer list;

    for (*out = 0; names[*out] != NULL; ++*out) {
        if (order.size == 0 || bytes_equal_string(order, names[*out])) {
            return OK;
        }
    }
    buffer_init(&list, 256);
    for (size_t i = 0; names[i] != NULL; i++) {
        buffer_print(&list, "%s%s", i > 0 ? ", " : "", names[i]);
    }
    reason_set(call->why, "order must be one of %s", buffer_string(&list));
    buffer_release(&list);
    return ERROR_INVALID;
}

enum error page_invalid(struct api_call *call)
{
    return fail(call->why, ERROR_INVALID, "last must be the \"last\" of the previous response");
}

enum error repository_unknown(struct api_call *call, struct bytes named)
{
    return fail(call->why, ERROR_REPOSITORY_UNKNOWN,
                "there is no repository " BYTES_FMT ": see `caisson repository list`",
                BYTES_ARG(named));
}

json_t *place_json(const struct newest_place *place)
{
    return json_sprintf("%" PRIu64 ":" BYTES_FMT, place->since_ms, BYTES_ARG(place->name));
}

bool place_read(struct bytes text, struct newest_place *out)
{
    ptrdiff_t colon = bytes_find(text, ':');

    *out = (struct newest_place){0, BYTES_NONE};
    if (text.size == 0) {
        return true;
    }
    if (colon < 0 || bytes_to_uint(bytes_slice(text, 0, (size_t)colon), &out->since_ms) != OK) {
        return false;
    }
    out->name = bytes_slice(text, (size_t)colon + 1, text.size);
    return out->name.size > 0;
}

static bool begins_with(const uint8_t *text, struct bytes part)
{
    size_t i = 0;

    while (i < part.size && tolower(text[i]) == tolower(part.data[i])) {
        i++;
    }
    return i == part.size;
}

/* Removes the start of the text, up to the end of the first such piece. False: it has none. */
static bool skip_past(struct bytes *text, struct bytes piece)
{
    for (size_t i = 0; i + piece.size <= text->size; i++) {
        if (begins_with(text->data + i, piece)) {
            *text = bytes_slice(*text, i + piece.size, text->size);
            return true;
        }
    }
    return false;
}

bool text_contains(struct bytes text, struct bytes part)
{
    while (part.size > 0) {
        ptrdiff_t star = bytes_find(part, '*');
        size_t size = star < 0 ? part.size : (size_t)star;

        if (size > 0 && !skip_past(&text, bytes_slice(part, 0, size))) {
            return false;
        }
        part = bytes_slice(part, size + (star >= 0), part.size);
    }
    return true;
}
