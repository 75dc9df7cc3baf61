#include "base/text/user_value.h"

#include "base/text/byte_size.h"
#include "base/text/duration.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

static_assert(USER_VALUE_TEXT_MAX >= DURATION_TEXT_MAX, "a rewritten duration must fit");

enum error user_bool_parse(struct bytes text, bool *value, struct reason *why)
{
    static const char *const words[] = {"false", "true", "no", "yes"};

    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        if (text.size == strlen(words[i]) &&
            strncasecmp((const char *)text.data, words[i], text.size) == 0) {
            *value = i % 2 == 1;
            return OK;
        }
    }
    return fail(why, ERROR_INVALID, "must be true or false (or yes or no), not '" BYTES_FMT "'",
                BYTES_ARG(bytes_slice(text, 0, 64)));
}

struct bytes user_duration_rewrite(struct bytes text, char rewritten[USER_VALUE_TEXT_MAX])
{
    uint64_t ms;

    if (bytes_find(text, 'y') < 0 ||
        duration_parse_as(text, DURATION_OR_ZERO | DURATION_CENTURY | DURATION_YEARS, &ms, NULL) !=
            OK) {
        return text;
    }
    duration_format_exact(ms, rewritten);
    return bytes_of_string(rewritten);
}

struct bytes user_size_rewrite(struct bytes text, char rewritten[USER_VALUE_TEXT_MAX])
{
    uint64_t size;

    if (!bytes_ends_with(text, BYTES_LITERAL("i")) || text.size + 2 > USER_VALUE_TEXT_MAX) {
        return text;
    }
    snprintf(rewritten, USER_VALUE_TEXT_MAX, BYTES_FMT "B", BYTES_ARG(text));
    return strlen(rewritten) == text.size + 1 &&
                   byte_size_parse(bytes_of_string(rewritten), UINT64_MAX, &size, NULL) !=
                       ERROR_INVALID
               ? bytes_of_string(rewritten)
               : text;
}

enum error user_size_parse(struct bytes text, uint64_t most, uint64_t *size, struct reason *why)
{
    char rewritten[USER_VALUE_TEXT_MAX], start[41];
    enum error error = byte_size_parse(user_size_rewrite(text, rewritten), most, size, why);
    int n, letter;

    if (error != ERROR_INVALID) {
        return error;
    }
    snprintf(start, sizeof start, BYTES_FMT, BYTES_ARG(text));
    n = (int)strspn(start, "0123456789");
    if (n == 0 || strspn(start + n, "kKmMgGtT") != 1 ||
        start[(size_t)n + 1 + strspn(start + n + 1, "iIbB")] != '\0') {
        return error;
    }
    letter = toupper((unsigned char)start[n]);
    return fail(why, error, "\"%s\" is not a valid size: write %.*s%ciB or %.*s%cB", start, n,
                start, letter, n, start, letter == 'K' ? 'k' : letter);
}

json_t *user_list_read(json_t *value)
{
    return json_is_string(value) ? json_pack("[O]", value) : json_deep_copy(value);
}

void user_list_read_member(json_t *object, const char *key)
{
    json_t *value = json_object_get(object, key);

    if (json_is_string(value)) {
        json_object_set_new(object, key, user_list_read(value));
    }
}

json_t *user_text_read(json_t *value)
{
    json_t *first = json_array_get(value, 0);

    return json_incref(json_array_size(value) == 1 && json_is_string(first) ? first : value);
}
