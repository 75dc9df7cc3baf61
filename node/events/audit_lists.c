#include "node/events/audit_lists.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"

constexpr size_t SHOWN_MAX = 100; /* A part of this size may end before the differences do. */

static size_t count_left_out(const json_t *list)
{
    struct bytes last = json_bytes(json_array_get(list, json_array_size(list) - 1));
    struct bytes start = BYTES_LITERAL("... and "), end = BYTES_LITERAL(" more");
    uint64_t n;

    return last.size > start.size + end.size && bytes_starts_with(last, start) &&
                   bytes_ends_with(last, end) &&
                   bytes_to_uint(bytes_slice(last, start.size, last.size - start.size - end.size),
                                 &n) == OK
               ? n
               : 0;
}

size_t audit_list_shown(const json_t *list)
{
    return json_array_size(list) - (count_left_out(list) > 0);
}

size_t audit_list_size(const json_t *list)
{
    return audit_list_shown(list) + count_left_out(list);
}

/* Two parts leave out the same items, unless the other one was cut at its limit. */
static bool can_tell_absence(const json_t *list, const json_t *other)
{
    return count_left_out(other) == 0 ||
           (count_left_out(list) > 0 && audit_list_shown(other) < SHOWN_MAX);
}

static const char *key_of(const json_t *item, struct buffer *key)
{
    buffer_clear(key);
    json_write(key, item);
    return buffer_string(key);
}

json_t *audit_list_extra(const json_t *list, const json_t *other)
{
    json_t *extra = json_array(), *known;
    struct buffer key;

    if (!can_tell_absence(list, other)) {
        return extra;
    }
    known = json_object();
    buffer_init(&key, SIZE_MAX / 8);
    for (size_t i = 0, n = audit_list_shown(other); i < n; i++) {
        json_object_set_new(known, key_of(json_array_get(other, i), &key), json_true());
    }
    for (size_t i = 0, n = audit_list_shown(list); i < n; i++) {
        if (json_object_get(known, key_of(json_array_get(list, i), &key)) == NULL) {
            json_array_append(extra, json_array_get(list, i));
        }
    }
    buffer_release(&key);
    json_decref(known);
    return extra;
}
