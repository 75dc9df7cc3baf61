#include "base/text/json_condition.h"

#include "base/error.h"
#include "base/text/document.h"
#include "base/text/wildcard.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr int POINTER_MAX = 256;

static const char *const operators[] = {"==", "!=", "<",       "<=",     ">",
                                        ">=", "in", "matches", "exists", NULL};

static void describe(const json_t *value, char *text, size_t size)
{
    char *written = value == NULL ? NULL : json_dumps(value, JSON_ENCODE_ANY | JSON_COMPACT);

    snprintf(text, size, "%s", written != NULL ? written : "nothing");
    free(written);
}

enum error json_condition_parse(const json_t *object, const char *place, struct json_condition *out,
                                struct reason *why)
{
    static const char *const members[] = {"pointer", "op", "value", NULL};
    const json_t *pointer = json_object_get(object, "pointer");
    size_t operator = JSON_EQUAL;
    bool fits = true;
    enum error error = document_check_members(object, place, members, NULL, why);

    if (error == OK) {
        error = document_choice(object, place, "op", operators, &operator, why);
    }
    if (error != OK) {
        return error;
    }
    *out = (struct json_condition){.pointer = json_string_value(pointer),
                                   .operator = (enum json_operator)operator,
                                   .value = json_object_get(object, "value")};
    if (out->pointer == NULL || json_string_length(pointer) > POINTER_MAX ||
        (out->pointer[0] != '/' && out->pointer[0] != '\0')) {
        return fail(why, ERROR_INVALID, "%s: pointer must be a JSON pointer, such as \"/result\"",
                    place);
    }
    switch (out->operator) {
    case JSON_EQUAL:
    case JSON_UNEQUAL:
        fits = out->value != NULL;
        break;
    case JSON_LESS:
    case JSON_AT_MOST:
    case JSON_MORE:
    case JSON_AT_LEAST:
        fits = json_is_number(out->value) || json_is_string(out->value);
        break;
    case JSON_IN:
        fits = json_is_array(out->value);
        break;
    case JSON_MATCHES:
        fits = json_is_string(out->value);
        break;
    case JSON_EXISTS:
        fits = out->value == NULL || json_is_boolean(out->value);
        break;
    }
    if (!fits) {
        return fail(why, ERROR_INVALID, "%s: value is not valid for the operator %s", place,
                    operators[operator]);
    }
    return OK;
}

/* Follow one token of a pointer: "~1" stands for '/', "~0" for '~'. */
static const json_t *step(const json_t *value, const char *token, size_t size)
{
    char key[POINTER_MAX + 1], *end;
    size_t n = 0, i;
    unsigned long index;

    for (i = 0; i < size; i++) {
        bool is_escape = token[i] == '~' && i + 1 < size;

        key[n++] = !is_escape ? token[i] : token[i + 1] == '1' ? '/' : '~';
        i += is_escape;
    }
    key[n] = '\0';
    if (!json_is_array(value)) {
        return json_object_get(value, key);
    }
    if (n == 0 || n > 9 || strspn(key, "0123456789") != n || (key[0] == '0' && n > 1)) {
        return NULL;
    }
    index = strtoul(key, &end, 10);
    return json_array_get(value, index);
}

static const json_t *find(const struct json_condition *condition, const json_t *document)
{
    const char *at = condition->pointer;

    while (document != NULL && *at == '/') {
        size_t size = strcspn(++at, "/");

        document = step(document, at, size);
        at += size;
    }
    return document;
}

/* Returns false if they cannot be compared. */
static bool compare(const json_t *a, const json_t *b, int *order)
{
    if (json_is_number(a) && json_is_number(b)) {
        double x = json_number_value(a), y = json_number_value(b);

        *order = (x > y) - (x < y);
        return true;
    }
    if (json_is_string(a) && json_is_string(b)) {
        *order = strcmp(json_string_value(a), json_string_value(b));
        return true;
    }
    return false;
}

static bool is_equal(const json_t *a, const json_t *b)
{
    int order;

    return compare(a, b, &order) ? order == 0 : json_equal(a, b);
}

static bool is_in(const json_t *value, const json_t *list)
{
    const json_t *entry;
    size_t i;

    json_array_foreach(list, i, entry)
    {
        if (is_equal(value, entry)) {
            return true;
        }
    }
    return false;
}

bool json_condition_holds(const struct json_condition *condition, const json_t *document)
{
    const json_t *value = find(condition, document);
    int order = 0;
    bool is_comparable = value != NULL && compare(value, condition->value, &order);

    switch (condition->operator) {
    case JSON_EXISTS:
        return (value != NULL) == !json_is_false(condition->value);
    case JSON_EQUAL:
        return value != NULL && is_equal(value, condition->value);
    case JSON_UNEQUAL:
        return value != NULL && !is_equal(value, condition->value);
    case JSON_LESS:
        return is_comparable && order < 0;
    case JSON_AT_MOST:
        return is_comparable && order <= 0;
    case JSON_MORE:
        return is_comparable && order > 0;
    case JSON_AT_LEAST:
        return is_comparable && order >= 0;
    case JSON_IN:
        return value != NULL && is_in(value, condition->value);
    case JSON_MATCHES:
        return json_is_string(value) &&
               wildcard_matches(json_string_value(condition->value), json_string_value(value));
    }
    return false;
}

const char *json_condition_operator(const struct json_condition *condition)
{
    return operators[condition->operator];
}

void json_condition_wanted(const struct json_condition *condition, char *text, size_t size)
{
    text[0] = '\0';
    if (condition->value != NULL) {
        describe(condition->value, text, size);
    }
}

void json_condition_value(const struct json_condition *condition, const json_t *document,
                          char *text, size_t size)
{
    describe(find(condition, document), text, size);
}
