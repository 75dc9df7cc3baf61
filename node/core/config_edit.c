#include "node/core/config_edit.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"

#include <string.h>
#include <yaml.h>

/* libyaml reports the exact position of a value, whatever its quotes and number of lines, so that
 * only those bytes are replaced. It counts characters, starting after the byte order mark. */

#define MARK_SIZE 3 /* EF BB BF. */

/* The text to replace, and its replacement. */
struct edit {
    size_t start, end;
    const char *before, *after; /* To write around the value. */
    char indent[32];
    const char *key; /* Write this key first; NULL: it exists. */
};

static size_t mark_size(struct bytes text)
{
    return text.size >= MARK_SIZE && memcmp(text.data, "\xef\xbb\xbf", MARK_SIZE) == 0 ? MARK_SIZE
                                                                                       : 0;
}

static size_t offset_of(struct bytes text, size_t characters)
{
    size_t at = mark_size(text);

    while (at < text.size && characters > 0) {
        at++;
        while (at < text.size && (text.data[at] & 0xc0) == 0x80) {
            at++;
        }
        characters--;
    }
    return at;
}

static const char *line_end(struct bytes text)
{
    const uint8_t *end = text.size == 0 ? NULL : memchr(text.data, '\n', text.size);

    return end != NULL && end > text.data && end[-1] == '\r' ? "\r\n" : "\n";
}

/* Insert a new line after the line that contains offset at. */
static void after_line(struct bytes text, size_t at, struct edit *edit)
{
    const uint8_t *end = at == text.size ? NULL : memchr(text.data + at, '\n', text.size - at);
    bool is_last = end == NULL && text.size > mark_size(text) && text.data[text.size - 1] != '\n';

    edit->start = edit->end = end == NULL ? text.size : (size_t)(end - text.data) + 1;
    edit->before = is_last ? line_end(text) : "";
    edit->after = is_last ? "" : line_end(text);
}

static bool is_key(const yaml_node_t *node, const char *key)
{
    return node->type == YAML_SCALAR_NODE && node->data.scalar.length == strlen(key) &&
           memcmp(node->data.scalar.value, key, strlen(key)) == 0;
}

/* True if a new line can follow this pair: the content of a section begins on the next line. */
static bool is_one_value(const yaml_node_t *value)
{
    return value->type == YAML_SCALAR_NODE &&
           value->data.scalar.style != YAML_LITERAL_SCALAR_STYLE &&
           value->data.scalar.style != YAML_FOLDED_SCALAR_STYLE;
}

/* Place a new line after the last single value, or before the first key. */
static void place(struct bytes text, const yaml_node_t *first, size_t last, struct edit *edit)
{
    memset(edit->indent, ' ', first->start_mark.column);
    if (last > 0) {
        after_line(text, last, edit);
        return;
    }
    edit->start = edit->end = offset_of(text, first->start_mark.index - first->start_mark.column);
    edit->after = line_end(text);
}

/* Find the key's value, or a place for a new line. */
static enum error find(yaml_document_t *document, struct bytes text, const char *key,
                       struct edit *edit, struct reason *why)
{
    yaml_node_t *root = yaml_document_get_root_node(document);
    const yaml_node_t *first = NULL;
    size_t last = 0;

    *edit = (struct edit){.before = "", .after = "", .key = key};
    if (root == NULL || (root->type == YAML_SCALAR_NODE && root->data.scalar.length == 0)) {
        after_line(text, text.size, edit);
        return OK;
    }
    if (root->type != YAML_MAPPING_NODE) {
        return fail(why, ERROR_INVALID, "the file is not a mapping of keys to values");
    }
    for (yaml_node_pair_t *pair = root->data.mapping.pairs.start;
         pair < root->data.mapping.pairs.top; pair++) {
        const yaml_node_t *name = yaml_document_get_node(document, pair->key);
        const yaml_node_t *value = yaml_document_get_node(document, pair->value);

        if (is_key(name, key)) {
            edit->start = offset_of(text, value->start_mark.index);
            edit->end = offset_of(text, value->end_mark.index);
            edit->key = NULL;
            return OK;
        }
        last = is_one_value(value) ? offset_of(text, value->end_mark.index) : last;
        first = first == NULL ? name : first;
    }
    if (first == NULL || root->data.mapping.style == YAML_FLOW_MAPPING_STYLE ||
        first->start_mark.column >= sizeof edit->indent) {
        return fail(why, ERROR_INVALID, "it uses flow style (braces) or is indented too far");
    }
    place(text, first, last, edit);
    return OK;
}

static enum error look(struct bytes text, const char *key, struct edit *edit, struct reason *why)
{
    yaml_document_t document;
    yaml_parser_t parser;
    enum error error;

    CHECK(yaml_parser_initialize(&parser) == 1);
    yaml_parser_set_input_string(&parser, text.size > 0 ? text.data : (const uint8_t *)"",
                                 text.size);
    if (yaml_parser_load(&parser, &document) != 1) {
        error = fail(why, ERROR_INVALID, "line %zu: %s", parser.problem_mark.line + 1,
                     parser.problem == NULL ? "not YAML" : parser.problem);
    } else {
        error = parser.encoding == YAML_UTF8_ENCODING
                    ? find(&document, text, key, edit, why)
                    : fail(why, ERROR_INVALID, "it is not in UTF-8");
        yaml_document_delete(&document);
    }
    yaml_parser_delete(&parser);
    return error;
}

enum error config_edit_set(struct buffer *text, const char *key, const char *value,
                           struct reason *why)
{
    struct bytes old = buffer_view(text);
    struct edit edit;
    struct buffer out;
    enum error error;

    CHECK(key != NULL && value != NULL);
    error = look(old, key, &edit, why);
    if (error != OK) {
        return error;
    }
    buffer_init(&out, text->limit);
    buffer_append(&out, bytes_slice(old, 0, edit.start));
    buffer_append_string(&out, edit.before);
    if (edit.key != NULL) {
        buffer_print(&out, "%s%s: ", edit.indent, key);
    }
    /* Without quotes, [::]:5000 would be a list. */
    buffer_print(&out, value[0] == '[' ? "\"%s\"" : "%s", value);
    buffer_append_string(&out, edit.after);
    buffer_append(&out, bytes_slice(old, edit.end, old.size));
    error = buffer_status(&out);
    if (error == OK) { /* The old value may have had an anchor with references. */
        error = look(buffer_view(&out), key, &edit, why);
    }
    if (error == OK) {
        buffer_clear(text);
        buffer_append(text, buffer_view(&out));
        error = buffer_status(text);
    }
    buffer_release(&out);
    return error;
}
