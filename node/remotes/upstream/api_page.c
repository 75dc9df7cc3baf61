#include "node/remotes/upstream/api_page.h"

#include "base/escape.h"
#include "base/json.h"
#include "base/json_span.h"
#include "node/remotes/upstream/location.h"

#include <inttypes.h>
#include <string.h>

constexpr size_t VALUES_MAX = 2000000;
/* Bytes. A node parses a page on its loop, where it cannot wait for memory. */
constexpr size_t TREE_MAX = 96 * 1024 * 1024;

/* Append url to out, with "name=" as its last parameter. Returns the value that it had. */
static struct bytes move_to_end(const char *url, const char *name, struct buffer *out)
{
    const char *at = url + strcspn(url, "?");
    struct bytes old = BYTES_NONE;
    size_t size = strlen(name);

    buffer_print(out, "%.*s?", (int)(at - url), url);
    while (*at != '\0') {
        size_t n = strcspn(++at, "&");

        if (strncmp(at, name, size) == 0 && at[size] == '=') {
            old = bytes_of(at + size + 1, n - size - 1);
        } else {
            buffer_print(out, "%.*s&", (int)n, at);
        }
        at += n;
    }
    buffer_print(out, "%s=", name);
    return old;
}

static enum error find_next(const struct page_form *form, const char *url, struct bytes link,
                            const json_t *page, size_t n, struct buffer *next)
{
    struct bytes cursor = form->cursor != NULL ? json_member_bytes(page, form->cursor) : BYTES_NONE;
    uint64_t number;

    if (link.size > 0) {
        if (location_next_page(url, link, next, NULL) != OK) {
            return ERROR_INVALID;
        }
    } else if (cursor.size > 0) {
        (void)move_to_end(url, form->cursor, next);
        escape_append(next, cursor);
    } else if ((form->full > 0 && n >= form->full) ||
               (form->more != NULL && json_is_true(json_object_get(page, form->more)))) {
        if (bytes_to_uint(move_to_end(url, "page", next), &number) != OK) {
            number = 1;
        }
        buffer_print(next, "%" PRIu64, number + 1);
    }
    if (strcmp(buffer_string(next), url) != 0) {
        return buffer_status(next) == OK ? OK : ERROR_INVALID;
    }
    buffer_clear(next);
    return n == 0 ? OK : ERROR_INVALID;
}

enum error api_page_read(const struct page_form *form, const char *url, struct bytes link,
                         struct bytes body, json_t **items, struct buffer *next)
{
    json_t *page = NULL, *list;
    enum error error = ERROR_INVALID;

    *items = NULL;
    if (form->member == NULL &&
        (bytes_equal_string(body, "null") || bytes_equal_string(body, "null\n"))) {
        body = BYTES_LITERAL("[]");
    }
    if (json_tree_size(body) > TREE_MAX ||
        json_parse_foreign(body, API_PAGE_MAX, VALUES_MAX, &page, NULL) != OK) {
        return ERROR_INVALID;
    }
    if (form->is_single) {
        *items = json_pack("[o]", page);
        return OK;
    }
    list = form->member != NULL ? json_object_get(page, form->member) : page;
    if (json_is_array(list) || json_is_null(list)) { /* Go writes an empty list as null. */
        error = find_next(form, url, link, page, json_array_size(list), next);
    }
    if (error == OK) {
        *items = json_is_array(list) ? json_incref(list) : json_array();
    }
    json_decref(page);
    return error;
}
