#include "node/core/config_edit.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"

#include <string.h>
#include <yaml.h>

/* libyaml reports the exact position of a value, whatever its quotes and number of lines, so that
 * only those bytes are replaced. It counts characters, starting after the byte order mark. */

constexpr int MARK_SIZE = 3; /* EF BB BF. */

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

/* --- a list in a section ---------------------------------------------------------------------- */

static const yaml_node_pair_t *find_pair(yaml_document_t *document, const yaml_node_t *mapping,
                                         const char *key)
{
    for (const yaml_node_pair_t *pair = mapping->data.mapping.pairs.start;
         pair < mapping->data.mapping.pairs.top; pair++) {
        if (is_key(yaml_document_get_node(document, pair->key), key)) {
            return pair;
        }
    }
    return NULL;
}

/* A section may stand twice. Returns the one that has the key, or else any with keys, or NULL. */
static const yaml_node_t *find_section(yaml_document_t *document, const char *name, const char *key)
{
    const yaml_node_t *root = yaml_document_get_root_node(document), *found = NULL;

    if (root == NULL || root->type != YAML_MAPPING_NODE) {
        return NULL;
    }
    for (const yaml_node_pair_t *pair = root->data.mapping.pairs.start;
         pair < root->data.mapping.pairs.top; pair++) {
        const yaml_node_t *section = yaml_document_get_node(document, pair->value);

        if (is_key(yaml_document_get_node(document, pair->key), name) &&
            section->type == YAML_MAPPING_NODE &&
            section->data.mapping.pairs.start < section->data.mapping.pairs.top &&
            (found == NULL || find_pair(document, section, key) != NULL)) {
            found = section;
        }
    }
    return found;
}

/* For libyaml, a list with dashes goes on until the next key, across comments and empty lines. */
static size_t end_of(yaml_document_t *document, const yaml_node_t *value)
{
    if (value->type == YAML_SEQUENCE_NODE &&
        value->data.sequence.style == YAML_BLOCK_SEQUENCE_STYLE) {
        value = yaml_document_get_node(document, value->data.sequence.items.top[-1]);
    }
    return value->end_mark.index;
}

/* Finds the text of the key and its value, or a place before the first key of the section. Returns
 * false if there is no section with keys. */
static bool find_in_section(yaml_document_t *document, struct bytes text, const char *name,
                            const char *key, struct edit *edit)
{
    const yaml_node_t *section = find_section(document, name, key), *first;
    const yaml_node_pair_t *pair;

    if (section == NULL) {
        return false;
    }
    *edit = (struct edit){.before = "", .after = "", .key = key};
    pair = find_pair(document, section, key);
    first = yaml_document_get_node(document,
                                   (pair != NULL ? pair : section->data.mapping.pairs.start)->key);
    edit->start = edit->end = offset_of(text, first->start_mark.index);
    if (pair != NULL) {
        edit->end =
            offset_of(text, end_of(document, yaml_document_get_node(document, pair->value)));
    } else if (section->data.mapping.style == YAML_FLOW_MAPPING_STYLE) {
        edit->after = ", ";
    } else if (first->start_mark.column < sizeof edit->indent) {
        place(text, first, 0, edit);
    }
    return true;
}

/* --- changing the text ------------------------------------------------------------------------ */

/* After OK, the caller calls yaml_document_delete(). */
static enum error load(struct bytes text, yaml_document_t *document, struct reason *why)
{
    yaml_parser_t parser;
    enum error error = OK;

    CHECK(yaml_parser_initialize(&parser) == 1);
    yaml_parser_set_input_string(&parser, text.size > 0 ? text.data : (const uint8_t *)"",
                                 text.size);
    if (yaml_parser_load(&parser, document) != 1) {
        error = fail(why, ERROR_INVALID, "line %zu: %s", parser.problem_mark.line + 1,
                     parser.problem == NULL ? "not YAML" : parser.problem);
    } else if (parser.encoding != YAML_UTF8_ENCODING) {
        error = fail(why, ERROR_INVALID, "it is not in UTF-8");
        yaml_document_delete(document);
    }
    yaml_parser_delete(&parser);
    return error;
}

static enum error look(struct bytes text, const char *key, struct edit *edit, struct reason *why)
{
    yaml_document_t document;
    enum error error = load(text, &document, why);

    if (error == OK) {
        error = find(&document, text, key, edit, why);
        yaml_document_delete(&document);
    }
    return error;
}

/* top_key is the key at the top level that the edit changes. */
static enum error apply(struct buffer *text, const char *top_key, const struct edit *edit,
                        const char *quote, const char *value, struct reason *why)
{
    struct bytes old = buffer_view(text);
    struct edit again;
    struct buffer out;
    enum error error;

    buffer_init(&out, text->limit);
    buffer_append(&out, bytes_slice(old, 0, edit->start));
    buffer_append_string(&out, edit->before);
    if (edit->key != NULL) {
        buffer_print(&out, "%s%s: ", edit->indent, edit->key);
    }
    buffer_print(&out, "%s%s%s%s", quote, value, quote, edit->after);
    buffer_append(&out, bytes_slice(old, edit->end, old.size));
    error = buffer_status(&out);
    if (error == OK) { /* The old value may have had an anchor with references. */
        error = look(buffer_view(&out), top_key, &again, why);
    }
    if (error == OK) {
        buffer_clear(text);
        buffer_append(text, buffer_view(&out));
        error = buffer_status(text);
    }
    buffer_release(&out);
    return error;
}

enum error config_edit_set(struct buffer *text, const char *key, const char *value,
                           struct reason *why)
{
    struct edit edit;
    enum error error;

    CHECK(key != NULL && value != NULL);
    error = look(buffer_view(text), key, &edit, why);
    /* Without quotes, [::]:5000 would be a list. */
    return error == OK ? apply(text, key, &edit, value[0] == '[' ? "\"" : "", value, why) : error;
}

enum error config_edit_set_list(struct buffer *text, const char *section, const char *key,
                                const char *list, struct reason *why)
{
    yaml_document_t document;
    struct buffer mapping;
    struct edit edit;
    bool has_section;
    enum error error = load(buffer_view(text), &document, why);

    if (error != OK) {
        return error;
    }
    has_section = find_in_section(&document, buffer_view(text), section, key, &edit);
    yaml_document_delete(&document);
    if (has_section) {
        return apply(text, section, &edit, "", list, why);
    }
    buffer_init(&mapping, text->limit);
    buffer_print(&mapping, "{%s: %s}", key, list);
    error = config_edit_set(text, section, buffer_string(&mapping), why);
    buffer_release(&mapping);
    return error;
}
