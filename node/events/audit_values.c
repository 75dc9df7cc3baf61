#include "node/events/audit_values.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/nearest.h"
#include "base/text/byte_size.h"
#include "base/text/duration.h"
#include "base/text/letters.h"
#include "node/events/audit_lists.h"
#include "node/events/sentence.h"
#include "store/catalog/audit/trail.h"

#include <stdio.h>
#include <string.h>

constexpr int LABEL_SIZE = 200;
constexpr int TEXT_SIZE = 120;
constexpr size_t ITEMS_SHOWN = 5;
constexpr size_t NAMED_MAX = 64; /* Named items are matched in pairs, so their number is bounded. */

struct clauses {
    struct buffer *out;
    size_t start; /* Where the first one begins. */
};

/* Where a value is. */
struct place {
    const char *key;
    char label[LABEL_SIZE]; /* "stage prod, gate soak, for". */
};

/* --- labels ----------------------------------------------------------------------------------- */

static bool key_ends_with(const char *key, const char *end)
{
    return bytes_ends_with(bytes_of_string(key), bytes_of_string(end));
}

/* A label has no unit, since its value shows one. "settings" says nothing, and is left out. */
static struct place place_of_member(const struct place *parent, const char *key)
{
    struct place place = {.key = key};
    const char *name = strcmp(key, "milliseconds") == 0 ? "duration"
                       : strcmp(key, "settings") == 0   ? ""
                                                        : key;
    size_t size = strlen(name) -
                  (key_ends_with(name, "_milliseconds") ? strlen("_milliseconds") : 0);

    snprintf(place.label, sizeof place.label, "%.120s%s%.*s", parent->label,
             parent->label[0] != '\0' && size > 0 ? ", " : "", (int)(size < 70 ? size : 70), name);
    return place;
}

/* The item "prod" of "stages" is "stage prod". */
static struct place place_of_item(const struct place *list, const char *name)
{
    struct place place = {.key = list->key};
    size_t size = strlen(list->label) - key_ends_with(list->label, "s");

    snprintf(place.label, sizeof place.label, "%.*s %.70s", (int)(size < 120 ? size : 120),
             list->label, name);
    return place;
}

static void begin_clause(const struct clauses *clauses, const char *text)
{
    buffer_print(clauses->out, "%s%s", clauses->out->size > clauses->start ? "; " : "", text);
}

/* --- values ----------------------------------------------------------------------------------- */

/* The name of a stage, a gate or a member of a virtual repository; NULL for other items. */
static const char *name_of(const json_t *item)
{
    static const char *const keys[] = {"name", "id", "member"};
    const char *name = NULL;

    for (size_t i = 0; i < sizeof keys / sizeof keys[0] && name == NULL; i++) {
        name = json_member_string(item, keys[i]);
    }
    return name;
}

static bool is_empty(const json_t *value)
{
    return value == NULL || json_is_null(value) ||
           (json_is_string(value) && json_string_length(value) == 0) ||
           (json_is_array(value) && json_array_size(value) == 0) ||
           (json_is_object(value) && json_object_size(value) == 0);
}

static void add_text(struct buffer *out, const char *text)
{
    char cut[TEXT_SIZE];

    snprintf(cut, sizeof cut, "%s", text);
    letters_mark_cut(cut, sizeof cut);
    buffer_append_string(out, cut);
}

static void add_integer(struct buffer *out, const char *key, json_int_t n)
{
    char duration[DURATION_TEXT_MAX], size[BYTE_SIZE_TEXT_MAX];

    if (n == 0 && strcmp(key, "milliseconds") == 0) {
        buffer_append_string(out, "forever");
    } else if (n >= 0 && key_ends_with(key, "milliseconds")) {
        duration_format_exact((uint64_t)n, duration);
        buffer_append_string(out, duration);
    } else if (n >= 0 && key_ends_with(key, "bytes")) {
        byte_size_format((uint64_t)n, size);
        buffer_append_string(out, size);
    } else {
        buffer_print(out, "%" JSON_INTEGER_FORMAT, n);
    }
}

static void add_value(struct buffer *out, const char *key, const json_t *value);

/* "a, b, c, d, e and 4 more". */
static void add_items(struct buffer *out, const json_t *list)
{
    size_t n = audit_list_shown(list), n_all = audit_list_size(list);

    n = n < ITEMS_SHOWN ? n : ITEMS_SHOWN;
    for (size_t i = 0; i < n; i++) {
        const json_t *item = json_array_get(list, i);

        buffer_append_string(out, i > 0 ? ", " : "");
        if (name_of(item) != NULL) {
            add_text(out, name_of(item));
        } else {
            add_value(out, "", item);
        }
    }
    if (n_all > n) {
        buffer_print(out, " and %zu more", n_all - n);
    }
}

static void add_value(struct buffer *out, const char *key, const json_t *value)
{
    if (is_empty(value)) {
        buffer_append_string(out, "none");
    } else if (json_is_string(value)) {
        if (!event_sentence_time(out, json_bytes(value))) {
            add_text(out, json_string_value(value));
        }
    } else if (json_is_boolean(value)) {
        buffer_append_string(out, json_is_true(value) ? "yes" : "no");
    } else if (json_is_integer(value)) {
        add_integer(out, key, json_integer_value(value));
    } else if (json_is_real(value)) {
        buffer_print(out, "%g", json_real_value(value));
    } else if (json_is_array(value)) {
        add_items(out, value);
    } else {
        buffer_append_byte(out, '(');
        audit_values_list(out, value);
        buffer_append_byte(out, ')');
    }
}

/* Identity providers and trust rules have a document as a string. The caller owns the result. */
static json_t *member_of(const json_t *object, const char *key)
{
    static const char *const documents[] = {"settings", "claims", NULL};
    json_t *value = json_object_get(object, key), *parsed;

    return json_is_string(value) && name_is_listed(key, documents) &&
                   json_parse(json_bytes(value), AUDIT_DETAILS_MAX, &parsed, NULL) == OK
               ? parsed
               : json_incref(value);
}

/* --- one version ------------------------------------------------------------------------------ */

/* Records have false and 0 for what was not stated, except for these keys. */
static bool is_set(const char *key, const json_t *value)
{
    static const char *const stated[] = {"max_bytes", "max_tags", "milliseconds", "votes", NULL};
    bool is_zero = json_is_false(value) ||
                   (json_is_integer(value) && json_integer_value(value) == 0);

    return !is_empty(value) && (!is_zero || name_is_listed(key, stated));
}

static void list_members(const struct clauses *clauses, const struct place *parent,
                         const json_t *object)
{
    const char *key;
    json_t *stored;

    json_object_foreach((json_t *)(uintptr_t)object, key, stored)
    {
        const struct place place = place_of_member(parent, key);
        json_t *value = member_of(object, key);

        if (json_is_object(value) && place.label[0] == '\0') {
            list_members(clauses, &place, value);
        } else if (is_set(key, value)) {
            begin_clause(clauses, place.label);
            buffer_append_string(clauses->out, ": ");
            add_value(clauses->out, key, value);
        }
        json_decref(value);
    }
}

void audit_values_list(struct buffer *out, const json_t *object)
{
    list_members(&(struct clauses){out, out->size}, &(struct place){}, object);
}

/* --- two versions ----------------------------------------------------------------------------- */

static void compare_members(const struct clauses *clauses, const struct place *parent,
                            const json_t *before, const json_t *after);

/* The position of the item with this name, which may be NULL. The list's size: there is none. */
static size_t find_named(const json_t *list, const char *name)
{
    for (size_t i = 0; name != NULL && i < json_array_size(list); i++) {
        const char *own = name_of(json_array_get(list, i));

        if (own != NULL && strcmp(own, name) == 0) {
            return i;
        }
    }
    return json_array_size(list);
}

/* Compares the items that have one name in both lists, and takes them out of the lists. */
static void compare_named(const struct clauses *clauses, const struct place *place, json_t *lost,
                          json_t *gained)
{
    for (size_t i = 0; i < json_array_size(gained) && json_array_size(lost) <= NAMED_MAX;) {
        const char *name = name_of(json_array_get(gained, i));
        size_t k = find_named(lost, name);

        if (k == json_array_size(lost)) {
            i++;
            continue;
        }
        const struct place item = place_of_item(place, name);

        compare_members(clauses, &item, json_array_get(lost, k), json_array_get(gained, i));
        json_array_remove(lost, k);
        json_array_remove(gained, i);
    }
}

static void compare_lists(const struct clauses *clauses, const struct place *place,
                          const json_t *before, const json_t *after)
{
    json_t *lost = audit_list_extra(before, after), *gained = audit_list_extra(after, before);
    size_t n_before = audit_list_size(before), n_after = audit_list_size(after);
    struct buffer *out = clauses->out;
    size_t start = out->size;
    bool is_whole = n_before + json_array_size(gained) == n_after + json_array_size(lost);

    compare_named(clauses, place, lost, gained);
    if (!is_empty(gained) || !is_empty(lost)) {
        begin_clause(clauses, place->label);
    }
    if (!is_empty(gained)) {
        buffer_append_string(out, " gained ");
        add_items(out, gained);
    }
    if (!is_empty(lost)) {
        buffer_append_string(out, is_empty(gained) ? " lost " : " and lost ");
        add_items(out, lost);
    }
    if (!is_whole) {
        begin_clause(clauses, "the number of ");
        buffer_print(out, "%s from %zu to %zu", place->label, n_before, n_after);
    } else if (out->size == start) {
        begin_clause(clauses, place->label);
        buffer_append_string(out,
                             audit_list_shown(after) == n_after ? " in another order" : " changed");
    }
    json_decref(lost);
    json_decref(gained);
}

/* Two values can be the same once they are rounded or shortened. */
static void compare_plain(const struct clauses *clauses, const struct place *place,
                          const json_t *before, const json_t *after)
{
    struct buffer from, to;

    buffer_init(&from, AUDIT_DETAILS_MAX);
    buffer_init(&to, AUDIT_DETAILS_MAX);
    add_value(&from, place->key, before);
    add_value(&to, place->key, after);
    begin_clause(clauses, place->label);
    if (!bytes_equal(buffer_view(&from), buffer_view(&to))) {
        buffer_print(clauses->out, " from %s to %s", buffer_string(&from), buffer_string(&to));
    } else if (json_is_integer(before) && json_is_integer(after)) {
        buffer_print(clauses->out, " from %" JSON_INTEGER_FORMAT " to %" JSON_INTEGER_FORMAT,
                     json_integer_value(before), json_integer_value(after));
    } else {
        buffer_append_string(clauses->out, " changed");
    }
    buffer_release(&from);
    buffer_release(&to);
}

/* In place of a secret that was replaced, the newer version has "changed". */
static const char *words_for_secret(const char *key, const json_t *before, const json_t *after)
{
    if (before != NULL || !bytes_equal_string(json_bytes(after), "changed")) {
        return NULL;
    }
    return strcmp(key, "password") == 0    ? "a new password"
           : strcmp(key, "secret") == 0    ? "a new secret"
           : strcmp(key, "whole_url") == 0 ? "a new URL"
                                           : NULL;
}

static void compare(const struct clauses *clauses, const struct place *place, const json_t *before,
                    const json_t *after)
{
    const char *secret = words_for_secret(place->key, before, after);

    if (json_equal(before, after) || (is_empty(before) && is_empty(after))) {
        return;
    }
    if (secret != NULL) {
        begin_clause(clauses, secret);
    } else if (json_is_object(before) && json_is_object(after)) {
        compare_members(clauses, place, before, after);
    } else if ((json_is_array(before) || before == NULL) &&
               (json_is_array(after) || after == NULL)) {
        compare_lists(clauses, place, before, after);
    } else {
        compare_plain(clauses, place, before, after);
    }
}

static void compare_member(const struct clauses *clauses, const struct place *place,
                           const json_t *before, const json_t *after)
{
    json_t *old = member_of(before, place->key), *new = member_of(after, place->key);

    compare(clauses, place, old, new);
    json_decref(old);
    json_decref(new);
}

static void compare_members(const struct clauses *clauses, const struct place *parent,
                            const json_t *before, const json_t *after)
{
    struct place place;
    const char *key;
    json_t *value;

    json_object_foreach((json_t *)(uintptr_t)after, key, value)
    {
        place = place_of_member(parent, key);
        compare_member(clauses, &place, before, after);
    }
    json_object_foreach((json_t *)(uintptr_t)before, key, value)
    {
        if (json_object_get(after, key) == NULL) {
            place = place_of_member(parent, key);
            compare_member(clauses, &place, before, after);
        }
    }
}

void audit_values_compare(struct buffer *out, const json_t *before, const json_t *after)
{
    compare_members(&(struct clauses){out, out->size}, &(struct place){}, before, after);
}
