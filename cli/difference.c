#include "cli/difference.h"

#include "base/bytes.h"
#include "base/controls.h"
#include "base/memory.h"
#include "cli/answers.h"

#include <stdlib.h>
#include <string.h>

constexpr int PATH_MAX_SIZE = 512;

/* Takes each value that only one side has. path: "stages[prod].gates". */
struct visitor {
    void (*visit)(struct visitor *visitor, char sign, const char *path, const json_t *value,
                  bool is_item);
    FILE *to;
    bool removes;
};

/* --- comparing -------------------------------------------------------------------------------- */

static bool is_empty(const json_t *value)
{
    return value == NULL || json_is_null(value) ||
           (json_is_string(value) && json_string_length(value) == 0) ||
           (json_is_array(value) && json_array_size(value) == 0) ||
           (json_is_object(value) && json_object_size(value) == 0);
}

/* On one line, and a text without quotes. The caller free()s it. */
static char *text_of(const json_t *value)
{
    char *text = json_is_string(value) ? memory_string(json_string_value(value))
                                       : json_dumps(value, JSON_ENCODE_ANY | JSON_SORT_KEYS);

    return text != NULL ? text : memory_string("?");
}

/* The name of an item that is an object, such as a stage or a gate; NULL: it has none. */
static const json_t *name_of(const json_t *item)
{
    const json_t *name = json_object_get(item, "name");

    return name != NULL ? name : json_object_get(item, "id");
}

/* What makes an item the same one in another list. The caller free()s it. */
static char *identity_of(const json_t *item)
{
    return text_of(name_of(item) != NULL ? name_of(item) : item);
}

/* {IDENTITY: ITEM}, so that long lists are compared in linear time. */
static json_t *index_of(const json_t *list)
{
    json_t *index = json_object();

    for (size_t i = 0; i < json_array_size(list); i++) {
        char *identity = identity_of(json_array_get(list, i));

        json_object_set(index, identity, json_array_get(list, i));
        free(identity);
    }
    return index;
}

static void compare(struct visitor *visitor, const char *path, const json_t *before,
                    const json_t *after);

/* Visit the items that the other list lacks; with '+', also compare those that both have. Returns
 * whether any item differs. */
static bool compare_items(struct visitor *visitor, char sign, const char *path, const json_t *list,
                          const json_t *other)
{
    json_t *index = index_of(other);
    bool differs = false;

    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *item = json_array_get(list, i);
        char *identity = identity_of(item);
        const json_t *same = json_object_get(index, identity);
        char inner[PATH_MAX_SIZE];

        snprintf(inner, sizeof inner, "%.400s[%.100s]", path, identity);
        differs = differs || !json_equal(item, same);
        if (same == NULL) {
            visitor->visit(visitor, sign, path, name_of(item) == NULL ? item : name_of(item), true);
        }
        if (sign == '+' && name_of(item) != NULL) {
            compare(visitor, inner, same, item);
        }
        free(identity);
    }
    json_decref(index);
    return differs;
}

static void compare_members(struct visitor *visitor, const char *path, const json_t *before,
                            const json_t *after)
{
    json_t *keys = json_object(), *value;
    const char *key;

    json_object_update(keys, (json_t *)(uintptr_t)after);
    json_object_update(keys, (json_t *)(uintptr_t)before);
    json_object_foreach(keys, key, value)
    {
        char inner[PATH_MAX_SIZE];

        /* The heading or the path already names an object that is added or removed. */
        if ((before != NULL && after != NULL) ||
            (value != name_of(before == NULL ? after : before) && !is_empty(value))) {
            snprintf(inner, sizeof inner, "%.400s%s%.100s", path, path[0] != '\0' ? "." : "", key);
            compare(visitor, inner, json_object_get(before, key), json_object_get(after, key));
        }
    }
    json_decref(keys);
}

static void compare(struct visitor *visitor, const char *path, const json_t *before,
                    const json_t *after)
{
    if (json_equal(before, after)) {
        return;
    }
    if (is_empty(before) && is_empty(after)) { /* An empty list may mean more than none. */
        if (json_is_array(before) || json_is_array(after)) {
            visitor->visit(visitor, json_is_array(after) ? '+' : '-', path,
                           json_is_array(after) ? after : before, false);
        }
        return;
    }
    before = is_empty(before) && !json_is_object(before) ? NULL : before;
    after = is_empty(after) && !json_is_object(after) ? NULL : after;
    if ((before == NULL || json_is_object(before)) && (after == NULL || json_is_object(after))) {
        compare_members(visitor, path, before, after);
        return;
    }
    if ((before == NULL || json_is_array(before)) && (after == NULL || json_is_array(after))) {
        bool differs = compare_items(visitor, '-', path, before, after);

        if (compare_items(visitor, '+', path, after, before) || differs) {
            return;
        }
        /* Only the order differs, which may matter: show both lists. */
    }
    if (before != NULL) {
        visitor->visit(visitor, '-', path, before, false);
    }
    if (after != NULL) {
        visitor->visit(visitor, '+', path, after, false);
    }
}

static char sign_of(const json_t *change)
{
    const char *action = cli_text(change, "action");

    if (strcmp(action, "remove") == 0) {
        return '-';
    }
    return strcmp(action, "add") == 0 ? '+' : '~';
}

static void compare_change(struct visitor *visitor, const json_t *change)
{
    compare(visitor, "", json_object_get(change, "before"), json_object_get(change, "after"));
}

/* --- uses ------------------------------------------------------------------------------------- */

/* The line breaks of PEM mean nothing, and would show as '?'. */
static void join_pem(char *text)
{
    if (bytes_starts_with(bytes_of_string(text), BYTES_LITERAL("-----BEGIN "))) {
        for (char *at = strchr(text, '\n'); at != NULL; at = strchr(at, '\n')) {
            *at = at[1] != '\0' ? ' ' : '\0';
        }
    }
}

static void print_value(struct visitor *visitor, char sign, const char *path, const json_t *value,
                        bool is_item)
{
    char *text = text_of(value), *place = memory_string(path);

    (void)is_item;
    join_pem(text);
    controls_hide(text);
    controls_hide(place);
    fprintf(visitor->to, "    %c %s: %s\n", sign, place, text);
    free(place);
    free(text);
}

void cli_difference_print(FILE *to, const json_t *changes)
{
    struct visitor visitor = {print_value, .to = to};

    for (size_t i = 0; i < json_array_size(changes); i++) {
        const json_t *change = json_array_get(changes, i);
        const char *name = cli_text(change, "name");
        char heading[2 * PATH_MAX_SIZE];

        snprintf(heading, sizeof heading, "%c %s %s", sign_of(change),
                 cli_text_or(change, "kind", "?"), name[0] != '\0' ? name : "(cluster)");
        controls_hide(heading);
        fprintf(to, "%s\n", heading);
        compare_change(&visitor, change);
    }
}

static void note_removal(struct visitor *visitor, char sign, const char *path, const json_t *value,
                         bool is_item)
{
    (void)path;
    (void)value;
    visitor->removes = visitor->removes || (sign == '-' && is_item);
}

bool cli_difference_removes(const json_t *changes)
{
    struct visitor visitor = {note_removal};

    for (size_t i = 0; i < json_array_size(changes) && !visitor.removes; i++) {
        visitor.removes = sign_of(json_array_get(changes, i)) == '-';
        compare_change(&visitor, json_array_get(changes, i));
    }
    return visitor.removes;
}
