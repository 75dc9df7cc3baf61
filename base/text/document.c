#include "base/text/document.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/nearest.h"
#include "base/reason_code.h"
#include "base/text/byte_size.h"
#include "base/text/duration.h"
#include "base/text/field_name.h"

#include <stdio.h>
#include <string.h>

/* Append "a, b, c". */
static void append_names(const char *const *names, char *text, size_t size)
{
    size_t used = strlen(text);

    for (; names != NULL && *names != NULL && used < size; names++) {
        used += (size_t)snprintf(text + used, size - used, "%s%s", used > 0 ? ", " : "",
                                 field_name(*names));
    }
}

enum error document_check_members(const json_t *object, const char *place,
                                  const char *const *allowed, const char *const *others,
                                  struct reason *why)
{
    void *iterator = json_object_iter((json_t *)(uintptr_t)object);
    char list[256] = "";

    if (!json_is_object(object)) {
        return fail(why, ERROR_INVALID, "%s must be an object", place);
    }
    for (; iterator != NULL;
         iterator = json_object_iter_next((json_t *)(uintptr_t)object, iterator)) {
        const char *key = json_object_iter_key(iterator), *meant;

        if (name_is_listed(key, allowed) || name_is_listed(key, others)) {
            continue;
        }
        append_names(allowed, list, sizeof list);
        append_names(others, list, sizeof list);
        meant = nearest_name(key, allowed, others);
        reason_set(why, "%s: unknown field \"%.64s\"; allowed here: %s%s%s%s", place,
                   field_name(key), list, meant != NULL ? "; did you mean " : "",
                   meant != NULL ? field_name(meant) : "", meant != NULL ? "?" : "");
        reason_set_code(why, REASON_FIELD_UNKNOWN);
        return ERROR_INVALID;
    }
    return OK;
}

enum error document_duration_as(const json_t *object, const char *place, const char *key,
                                unsigned rules, uint64_t *ms, struct reason *why)
{
    const json_t *value = json_object_get(object, key);
    enum error error;

    if (value == NULL) {
        return ERROR_NOT_FOUND;
    }
    if ((rules & DURATION_OR_ZERO) && json_is_integer(value) && json_integer_value(value) == 0) {
        *ms = 0;
        return OK;
    }
    if (!json_is_string(value)) {
        return fail(why, ERROR_INVALID, "%s: %s must be a duration such as \"24h\"", place,
                    field_name(key));
    }
    error = duration_parse_as(json_bytes(value), rules, ms, why);
    if (error != OK) {
        reason_prefix(why, "%s: %s", place, field_name(key));
    }
    return error;
}

enum error document_duration(const json_t *object, const char *place, const char *key, uint64_t *ms,
                             struct reason *why)
{
    return document_duration_as(object, place, key, 0, ms, why);
}

enum error document_bool(const json_t *object, const char *place, const char *key, bool *value,
                         struct reason *why)
{
    const json_t *member = json_object_get(object, key);

    if (member != NULL && !json_is_boolean(member)) {
        return fail(why, ERROR_INVALID, "%s: %s must be true or false", place, field_name(key));
    }
    if (member != NULL) {
        *value = json_is_true(member);
    }
    return OK;
}

enum error document_number(const json_t *object, const char *place, const char *key, uint64_t min,
                           uint64_t max, uint64_t *value, struct reason *why)
{
    const json_t *member = json_object_get(object, key);

    if (member == NULL) {
        return OK;
    }
    if (!json_is_integer(member) || json_integer_value(member) < 0 ||
        (uint64_t)json_integer_value(member) < min || (uint64_t)json_integer_value(member) > max) {
        return fail(why, ERROR_INVALID, "%s: %s must be a number from %llu to %llu", place,
                    field_name(key), (unsigned long long)min, (unsigned long long)max);
    }
    *value = (uint64_t)json_integer_value(member);
    return OK;
}

enum error document_string(const json_t *object, const char *place, const char *key,
                           const char **value, struct reason *why)
{
    const json_t *member = json_object_get(object, key);

    if (member == NULL) {
        return OK;
    }
    if (!json_is_string(member) || json_string_length(member) == 0) {
        return fail(why, ERROR_INVALID, "%s: %s must be a non-empty string", place,
                    field_name(key));
    }
    *value = json_string_value(member);
    return OK;
}

enum error document_text(const json_t *object, const char *place, const char *key,
                         struct bytes *out, struct reason *why)
{
    const json_t *value = json_object_get(object, key);

    if (value == NULL || json_is_null(value)) {
        return OK;
    }
    if (!json_is_string(value)) {
        return fail(why, ERROR_INVALID, "%s: %s must be a string: put it in quotes", place,
                    field_name(key));
    }
    *out = json_bytes(value);
    return OK;
}

enum error document_int(const json_t *object, const char *place, const char *key, int64_t least,
                        int64_t most, int64_t *out, struct reason *why)
{
    const json_t *value = json_object_get(object, key);

    if (value == NULL || json_is_null(value)) {
        return OK;
    }
    if (!json_is_integer(value) || json_integer_value(value) < least ||
        json_integer_value(value) > most) {
        return fail(why, ERROR_INVALID, "%s: %s must be a whole number from %lld to %lld", place,
                    field_name(key), (long long)least, (long long)most);
    }
    *out = json_integer_value(value);
    return OK;
}

enum error document_time_count(const json_t *object, const char *place, const char *key,
                               uint64_t unit_ms, int64_t least, int64_t most, int64_t *out,
                               struct reason *why)
{
    uint64_t count = 0;

    if (duration_parse_count(json_member_bytes(object, key), unit_ms, &count) == OK &&
        count <= (uint64_t)most && (int64_t)count >= least) {
        *out = (int64_t)count;
        return OK;
    }
    return document_int(object, place, key, least, most, out, why);
}

enum error document_size(const json_t *object, const char *place, const char *key, int64_t least,
                         int64_t *out, struct reason *why)
{
    const json_t *value = json_object_get(object, key);
    uint64_t size = 0;

    if (!json_is_string(value)) {
        return document_int(object, place, key, least, INT64_MAX, out, why);
    }
    if (byte_size_parse(json_bytes(value), INT64_MAX, &size, why) != OK) {
        reason_prefix(why, "%s: %s", place, field_name(key));
        return ERROR_INVALID;
    }
    if ((int64_t)size < least) {
        return fail(why, ERROR_INVALID, "%s: %s must be at least %lld", place, field_name(key),
                    (long long)least);
    }
    *out = (int64_t)size;
    return OK;
}

enum error document_choice(const json_t *object, const char *place, const char *key,
                           const char *const *names, size_t *choice, struct reason *why)
{
    const json_t *member = json_object_get(object, key);
    char list[256] = "";
    size_t i;

    if (member == NULL) {
        return OK;
    }
    for (i = 0; names[i] != NULL; i++) {
        if (json_is_string(member) && strcmp(names[i], json_string_value(member)) == 0) {
            *choice = i;
            return OK;
        }
    }
    append_names(names, list, sizeof list);
    return fail(why, ERROR_INVALID, "%s: %s must be one of: %s", place, field_name(key), list);
}

enum error document_names(const json_t *list, const char *place, const char *what,
                          struct reason *why)
{
    size_t n = json_array_size(list), i, j;

    if (!json_is_array(list) || n == 0 || n > DOCUMENT_NAMES_MAX) {
        return fail(why, ERROR_INVALID, "%s must be a list of 1 to %d %s", place,
                    DOCUMENT_NAMES_MAX, what);
    }
    for (i = 0; i < n; i++) {
        const char *name = json_string_value(json_array_get(list, i));

        if (name == NULL || name[0] == '\0') {
            return fail(why, ERROR_INVALID, "%s must be a list of %s, as strings", place, what);
        }
        for (j = 0; j < i; j++) {
            if (strcmp(name, json_string_value(json_array_get(list, j))) == 0) {
                return fail(why, ERROR_INVALID, "%s lists %.64s twice", place, name);
            }
        }
    }
    return OK;
}

enum error document_list(const json_t *object, const char *place, const char *key, const char *what,
                         const json_t **list, struct reason *why)
{
    char place_of_list[360];

    *list = json_object_get(object, key);
    snprintf(place_of_list, sizeof place_of_list, "%s: %s", place, field_name(key));
    return *list == NULL ? OK : document_names(*list, place_of_list, what, why);
}
