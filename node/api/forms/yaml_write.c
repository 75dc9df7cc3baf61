#include "node/api/forms/yaml_write.h"

#include "base/bytes.h"
#include "base/json.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

constexpr unsigned INDENT = 2;
constexpr unsigned FLOW_MAX = 80; /* Longest list, in bytes, that is written in one line. */

/* --- texts ------------------------------------------------------------------------------------ */

/* Without quotes, some YAML parsers would read these words as other values. */
static bool is_word_of_yaml(const char *text)
{
    static const char *const words[] = {"true", "false", "null", "yes", "no",
                                        "on",   "off",   "y",    "n"};

    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        if (strcasecmp(text, words[i]) == 0) {
            return true;
        }
    }
    return false;
}

/* Can it be written without quotes, also within a list in one line? */
static bool is_plain(const char *text, size_t size)
{
    if (size == 0 || strlen(text) != size ||
        (!isalpha((unsigned char)text[0]) && text[0] != '/' && text[0] != '_')) {
        return false;
    }
    for (size_t i = 0; i < size; i++) {
        if (!isalnum((unsigned char)text[i]) && strchr("/._*@+-", text[i]) == NULL) {
            return false;
        }
    }
    return !is_word_of_yaml(text);
}

static void write_text(struct buffer *out, const char *text, size_t size)
{
    if (is_plain(text, size)) {
        buffer_append(out, bytes_of(text, size));
    } else {
        json_escape(out, bytes_of(text, size));
    }
}

/* Can it be written as a block of lines? Certificates, for example, are more readable that way. */
static bool is_block(const char *text, size_t size)
{
    if (size < 2 || strlen(text) != size || text[0] == ' ' || text[0] == '\n' ||
        strchr(text, '\n') == NULL || (text[size - 1] == '\n' && text[size - 2] == '\n')) {
        return false;
    }
    for (size_t i = 0; i < size; i++) {
        if (text[i] != '\n' && (text[i] < ' ' || text[i] > '~')) {
            return false;
        }
    }
    return true;
}

static void write_spaces(struct buffer *out, unsigned n)
{
    buffer_print(out, "%*s", (int)n, "");
}

static void write_block(struct buffer *out, const char *text, size_t size, unsigned indent)
{
    buffer_append_string(out, text[size - 1] == '\n' ? " |\n" : " |-\n");
    while (*text != '\0') {
        size_t n = strcspn(text, "\n");

        if (n > 0) {
            write_spaces(out, indent);
            buffer_append(out, bytes_of(text, n));
        }
        buffer_append_byte(out, '\n');
        text += n + (text[n] == '\n');
    }
}

/* --- values ----------------------------------------------------------------------------------- */

static void write_scalar(struct buffer *out, const json_t *value)
{
    switch (json_typeof(value)) {
    case JSON_STRING:
        write_text(out, json_string_value(value), json_string_length(value));
        break;
    case JSON_INTEGER:
        buffer_print(out, "%" JSON_INTEGER_FORMAT, json_integer_value(value));
        break;
    case JSON_REAL:
        json_write(out, value); /* JSON keeps 7.0 a real number. */
        break;
    case JSON_OBJECT: /* Empty. */
        buffer_append_string(out, "{}");
        break;
    case JSON_ARRAY:
        buffer_append_string(out, "[]");
        break;
    case JSON_TRUE:
    case JSON_FALSE:
    case JSON_NULL:
        buffer_append_string(out, json_is_null(value)   ? "null"
                                  : json_is_true(value) ? "true"
                                                        : "false");
        break;
    }
}

/* Is it a short list of short texts, such as [pull, push]? */
static bool is_flow(const json_t *list)
{
    size_t size = 0, i;
    json_t *item;

    json_array_foreach(list, i, item)
    {
        size += json_string_length(item) + 2;
        if (!json_is_string(item) || !is_plain(json_string_value(item), json_string_length(item)) ||
            size > FLOW_MAX) {
            return false;
        }
    }
    return true;
}

static void write_flow(struct buffer *out, const json_t *list)
{
    json_t *item;
    size_t i;

    buffer_append_string(out, " [");
    json_array_foreach(list, i, item)
    {
        buffer_append_string(out, i > 0 ? ", " : "");
        write_scalar(out, item);
    }
    buffer_append_string(out, "]\n");
}

static void write_value(struct buffer *out, const json_t *value, unsigned indent);

static void write_member(struct buffer *out, const char *key, const json_t *value, unsigned indent,
                         bool *is_beside)
{
    if (*is_beside) {
        buffer_append_byte(out, ' ');
    } else {
        write_spaces(out, indent);
    }
    *is_beside = false;
    write_text(out, key, strlen(key));
    buffer_append_byte(out, ':');
    write_value(out, value, indent + INDENT);
}

/* is_beside: the first member continues the current line, after the dash of a list. */
static void write_object(struct buffer *out, const json_t *object, unsigned indent, bool is_beside)
{
    static const char *const names[] = {"kind", "name", "id", "type", "pipeline", "repositories"};
    const size_t n_names = sizeof names / sizeof names[0];
    const char *key;
    json_t *value;

    for (size_t i = 0; i < n_names; i++) {
        value = json_object_get(object, names[i]);
        if (value != NULL) {
            write_member(out, names[i], value, indent, &is_beside);
        }
    }
    json_object_foreach((json_t *)(uintptr_t)object, key, value)
    {
        bool is_name = false;

        for (size_t i = 0; i < n_names; i++) {
            is_name = is_name || strcmp(key, names[i]) == 0;
        }
        if (!is_name) {
            write_member(out, key, value, indent, &is_beside);
        }
    }
}

static void write_list(struct buffer *out, const json_t *list, unsigned indent)
{
    json_t *item;
    size_t i;

    json_array_foreach(list, i, item)
    {
        write_spaces(out, indent);
        buffer_append_byte(out, '-');
        if (json_object_size(item) > 0) {
            write_object(out, item, indent + INDENT, true);
        } else {
            write_value(out, item, indent + INDENT);
        }
    }
}

/* Write a value after "key:" or "-". indent: of the lines below. */
static void write_value(struct buffer *out, const json_t *value, unsigned indent)
{
    if (json_object_size(value) > 0) {
        buffer_append_byte(out, '\n');
        write_object(out, value, indent, false);
    } else if (json_array_size(value) > 0 && is_flow(value)) {
        write_flow(out, value);
    } else if (json_array_size(value) > 0) {
        buffer_append_byte(out, '\n');
        write_list(out, value, indent);
    } else if (json_is_string(value) &&
               is_block(json_string_value(value), json_string_length(value))) {
        write_block(out, json_string_value(value), json_string_length(value), indent);
    } else {
        buffer_append_byte(out, ' ');
        write_scalar(out, value);
        buffer_append_byte(out, '\n');
    }
}

void yaml_write(struct buffer *out, const json_t *value)
{
    if (json_object_size(value) > 0) {
        write_object(out, value, 0, false);
    } else if (json_array_size(value) > 0) {
        write_list(out, value, 0);
    } else {
        write_scalar(out, value);
        buffer_append_byte(out, '\n');
    }
}
