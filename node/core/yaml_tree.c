#include "node/core/yaml_tree.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/nearest.h"
#include "node/core/yaml_typos.h"

#include <errno.h>
#include <search.h>
#include <stdlib.h>
#include <string.h>
#include <yaml.h>

#define TAG_PREFIX "tag:yaml.org,2002:"

/* --- the core schema -------------------------------------------------------------------------- */

static bool consists_of(const char *text, const char *digits)
{
    return text[0] != '\0' && text[strspn(text, digits)] == '\0';
}

static enum yaml_kind number_kind(const char *text)
{
    static const char *const infinite[] = {".inf", ".Inf", ".INF", NULL};
    static const char *const none[] = {".nan", ".NaN", ".NAN", NULL};
    static const char digits[] = "0123456789";
    const char *at = text + strspn(text, "+-");
    size_t n;

    if (at > text + 1) {
        return YAML_KIND_TEXT;
    }
    if (consists_of(at, digits) ||
        (strncmp(text, "0o", 2) == 0 && consists_of(text + 2, "01234567")) ||
        (strncmp(text, "0x", 2) == 0 && consists_of(text + 2, "0123456789abcdefABCDEF"))) {
        return YAML_KIND_INTEGER;
    }
    if (name_is_listed(at, infinite) || name_is_listed(text, none)) {
        return YAML_KIND_REAL;
    }
    n = strspn(at, digits);
    at += n;
    if (*at == '.') {
        size_t fraction = strspn(at + 1, digits);

        n += fraction;
        at += 1 + fraction;
    }
    if (n > 0 && (*at == 'e' || *at == 'E')) {
        at += 1 + (at[1] == '+' || at[1] == '-');
        return consists_of(at, digits) ? YAML_KIND_REAL : YAML_KIND_TEXT;
    }
    return n > 0 && *at == '\0' ? YAML_KIND_REAL : YAML_KIND_TEXT;
}

/* The type of a plain scalar, which has neither quotes nor a tag. */
static enum yaml_kind plain_kind(const char *text, size_t size)
{
    static const char *const nulls[] = {"", "~", "null", "Null", "NULL", NULL};
    static const char *const bools[] = {"true", "True", "TRUE", "false", "False", "FALSE", NULL};

    if (strlen(text) != size) {
        return YAML_KIND_TEXT;
    }
    return name_is_listed(text, nulls)   ? YAML_KIND_NULL
           : name_is_listed(text, bools) ? YAML_KIND_BOOL
                                         : number_kind(text);
}

bool yaml_node_integer(const struct yaml_node *node, int64_t *out)
{
    bool is_octal = strncmp(node->text, "0o", 2) == 0;
    int base = is_octal ? 8 : strncmp(node->text, "0x", 2) == 0 ? 16 : 10;

    PRE(node->kind == YAML_KIND_INTEGER);
    errno = 0;
    *out = strtoll(is_octal ? node->text + 2 : node->text, NULL, base);
    return errno == 0;
}

/* The type given by a tag such as !!str; false: the tag is unknown, or does not fit the scalar. */
static bool tagged_kind(const char *tag, const struct yaml_node *node, enum yaml_kind *out)
{
    static const char *const names[] = {"null", "bool", "int", "float", "str"};
    enum yaml_kind kind = plain_kind(node->text, node->size);

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (strncmp(tag, TAG_PREFIX, strlen(TAG_PREFIX)) == 0 &&
            strcmp(tag + strlen(TAG_PREFIX), names[i]) == 0) {
            *out = (enum yaml_kind)i;
            return *out == kind || *out == YAML_KIND_TEXT ||
                   (*out == YAML_KIND_REAL && kind == YAML_KIND_INTEGER);
        }
    }
    *out = YAML_KIND_TEXT;
    return strcmp(tag, "!") == 0;
}

/* --- reading ---------------------------------------------------------------------------------- */

struct reader {
    yaml_parser_t parser;
    yaml_event_t event;
    struct bytes text;
    bool ignores_tags;
    struct yaml_tree *tree;
    struct yaml_cost cost; /* So far. */
    void *anchors;         /* Nodes by their anchors, for tsearch(). */
    unsigned depth;
    bool is_prose; /* This describes the next scalar. */
    enum error error;
    struct reason *why;
};

static void refuse(struct reader *in, const char *text)
{
    in->error = fail(in->why, ERROR_INVALID, "%s", text);
    in->tree->line = in->event.start_mark.line + 1;
}

static bool next(struct reader *in)
{
    size_t since = in->event.end_mark.line;
    struct yaml_place place;
    struct reason what;

    yaml_event_delete(&in->event);
    if (yaml_parser_parse(&in->parser, &in->event) == 1) {
        return true;
    }
    memset(&in->event, 0, sizeof in->event);
    place = (struct yaml_place){in->parser.problem_mark.line, in->parser.problem_mark.column};
    if (in->parser.error == YAML_READER_ERROR) {
        in->tree->line =
            yaml_typo_in_bytes(in->text, in->parser.problem_offset, &in->tree->names_line, &what);
    } else {
        in->tree->line = place.line + 1;
        yaml_typo_in_syntax(in->text,
                            in->parser.problem != NULL ? in->parser.problem : "this is not YAML",
                            since, place, &what);
    }
    in->error = fail(in->why, ERROR_INVALID, "%s", what.text);
    return false;
}

/* Count a value, or all that an alias stands for. */
static void count(struct reader *in, struct yaml_cost cost)
{
    const char *advice =
        in->event.type == YAML_ALIAS_EVENT
            ? "each alias (*...) is counted at its expanded size, so use fewer aliases"
            : "remove some, or split the settings into several files";
    size_t most = in->text.size / 4 > YAML_VALUES_MAX ? in->text.size / 4 : YAML_VALUES_MAX;

    in->cost.values += cost.values;
    in->cost.text += cost.text;
    if (in->cost.values > most) {
        in->error =
            fail(in->why, ERROR_TOO_LARGE, "too many values, more than %zu: %s", most, advice);
    } else if (in->cost.text > YAML_TEXT_MAX) {
        in->error = fail(in->why, ERROR_TOO_LARGE, "too much text, more than %zu MiB: %s",
                         YAML_TEXT_MAX / 1024 / 1024, advice);
    } else {
        return;
    }
    in->tree->line = in->event.start_mark.line + 1;
}

static struct yaml_node *add_node(struct reader *in, enum yaml_kind kind)
{
    struct yaml_node *node = memory_zero(sizeof *node);

    node->kind = kind;
    node->line = in->event.start_mark.line + 1;
    node->older = in->tree->newest;
    in->tree->newest = node;
    count(in, (struct yaml_cost){.values = 1});
    return node;
}

static bool has_typo(const struct reader *in, const struct yaml_node *node, struct reason *why)
{
    yaml_scalar_style_t style = in->event.data.scalar.style;
    const struct yaml_word word = {.value = bytes_of(node->text, node->size),
                                   .line = in->event.start_mark.line,
                                   .is_quoted = style == YAML_SINGLE_QUOTED_SCALAR_STYLE};

    return !in->is_prose && (style == YAML_PLAIN_SCALAR_STYLE || word.is_quoted) &&
           yaml_typo_in_word(in->text, &word, why);
}

static struct yaml_node *read_scalar(struct reader *in)
{
    const char *tag = (const char *)in->event.data.scalar.tag;
    struct yaml_node *node = add_node(in, YAML_KIND_TEXT);
    struct reason typo;

    node->size = in->event.data.scalar.length;
    count(in, (struct yaml_cost){.text = node->size});
    node->text = memory_zero(node->size + 1);
    memcpy(node->text, in->event.data.scalar.value, node->size);
    if (has_typo(in, node, &typo)) {
        refuse(in, typo.text);
        in->tree->names_line = true;
    } else if (tag != NULL) {
        if (!in->ignores_tags && !tagged_kind(tag, node, &node->kind)) {
            refuse(in, "this tag (!...) is not supported, or does not match the value");
        }
    } else if (in->event.data.scalar.style == YAML_PLAIN_SCALAR_STYLE) {
        node->kind = plain_kind(node->text, node->size);
    }
    return node;
}

static int compare_anchors(const void *a, const void *b)
{
    return strcmp(((const struct yaml_node *)a)->anchor, ((const struct yaml_node *)b)->anchor);
}

/* A later anchor replaces an earlier one of the same name. */
static void add_anchor(struct reader *in, const struct yaml_node *node)
{
    const struct yaml_node **place = tsearch(node, &in->anchors, compare_anchors);

    CHECK(place != NULL);
    *place = node;
}

static const struct yaml_node *read_alias(struct reader *in)
{
    const struct yaml_node wanted = {.anchor = (char *)in->event.data.alias.anchor};
    const struct yaml_node *const *place = tfind(&wanted, &in->anchors, compare_anchors);

    if (place == NULL) {
        refuse(in, "this alias (*...) needs an anchor (&...) that is complete before it");
        return NULL;
    }
    count(in, (*place)->cost);
    return *place;
}

/* For tdestroy(): the nodes belong to the tree. */
static void keep_node(void *)
{
}

/* --- merge keys (https://yaml.org/type/merge.html) -------------------------------------------- */

static bool is_merge_key(const yaml_event_t *event)
{
    return event->type == YAML_SCALAR_EVENT && event->data.scalar.tag == NULL &&
           event->data.scalar.style == YAML_PLAIN_SCALAR_STYLE &&
           strcmp((const char *)event->data.scalar.value, "<<") == 0;
}

static int compare_keys(const void *a, const void *b)
{
    const struct yaml_node *first = a, *second = b;

    return bytes_compare(bytes_of(first->text, first->size), bytes_of(second->text, second->size));
}

/* Adds a key to a tree of tsearch(). Returns false if it had that key already. */
static bool is_new_key(void **keys, const struct yaml_node *key)
{
    bool is_new = tfind(key, keys, compare_keys) == NULL;

    CHECK(tsearch(key, keys, compare_keys) != NULL);
    return is_new;
}

/* Appends the items of source whose keys are new. Returns the new end of the list. */
static struct yaml_item **merge_map(struct reader *in, const struct yaml_node *source, void **keys,
                                    struct yaml_item **end)
{
    if (source->kind != YAML_KIND_MAP) {
        refuse(in, "a merge key (<<) needs a map or a list of maps, as in <<: *name");
        in->tree->line = source->line;
        return end;
    }
    for (const struct yaml_item *item = source->items; item != NULL; item = item->next) {
        if (is_new_key(keys, item->key)) {
            *end = memory_alloc(sizeof **end);
            **end = (struct yaml_item){.key = item->key, .value = item->value};
            end = &(*end)->next;
        }
    }
    return end;
}

/* A map's own keys win, and then those of the earlier sources. source: one map, or a list of them.
 * It was counted at its expanded size when it was read. */
static void merge(struct reader *in, struct yaml_node *map, const struct yaml_node *source)
{
    struct yaml_item **end = &map->items;
    void *keys = NULL;

    for (; *end != NULL; end = &(*end)->next) {
        (void)is_new_key(&keys, (*end)->key);
    }
    if (source->kind != YAML_KIND_LIST) {
        (void)merge_map(in, source, &keys, end);
    }
    for (const struct yaml_item *item = source->kind == YAML_KIND_LIST ? source->items : NULL;
         item != NULL; item = item->next) {
        end = merge_map(in, item->value, &keys, end);
    }
    tdestroy(keys, keep_node);
}

/* --- collections and documents ---------------------------------------------------------------- */

static const struct yaml_node *read_node(struct reader *in);

/* Read the items of a list or map, starting with the current event. */
static struct yaml_node *read_items(struct reader *in, enum yaml_kind kind, const char *tag)
{
    static const char *const tags[] = {"!", TAG_PREFIX "seq", TAG_PREFIX "map", NULL};
    struct yaml_node *node = add_node(in, kind);
    struct yaml_item **end = &node->items;
    const struct yaml_node *merged = NULL;

    if (tag != NULL && !in->ignores_tags && !name_is_listed(tag, tags)) {
        refuse(in, "this tag (!...) is not supported");
    }
    while (in->error == OK && next(in) && in->event.type != YAML_SEQUENCE_END_EVENT &&
           in->event.type != YAML_MAPPING_END_EVENT) {
        struct yaml_item *item;

        if (kind == YAML_KIND_MAP && is_merge_key(&in->event)) {
            if (merged != NULL) {
                refuse(in, "the merge key (<<) appears twice: write <<: [*first, *second]");
            } else if (next(in)) {
                merged = read_node(in);
            }
            continue;
        }
        item = *end = memory_zero(sizeof *item);
        end = &item->next;
        in->is_prose = false;
        item->value = read_node(in);
        if (kind == YAML_KIND_MAP && in->error == OK && next(in)) {
            item->key = item->value;
            in->is_prose = item->key->kind == YAML_KIND_TEXT &&
                           yaml_key_takes_prose(item->key->text);
            item->value = read_node(in);
            in->is_prose = false;
        }
    }
    if (merged != NULL && in->error == OK) {
        merge(in, node, merged);
    }
    return node;
}

static struct yaml_node *read_collection(struct reader *in, enum yaml_kind kind, const char *tag)
{
    struct yaml_node *node;

    if (++in->depth > JSON_DEPTH_MAX) {
        refuse(in, "nested too deeply");
    }
    node = read_items(in, kind, tag);
    in->depth--;
    return node;
}

/* Read the value that begins with the current event; check in->error. */
static const struct yaml_node *read_node(struct reader *in)
{
    const yaml_event_t event = in->event;
    const struct yaml_cost before = in->cost;
    const yaml_char_t *name;
    struct yaml_node *node;
    char *anchor;

    if (event.type == YAML_ALIAS_EVENT) {
        return read_alias(in);
    }
    name = event.type == YAML_SCALAR_EVENT          ? event.data.scalar.anchor
           : event.type == YAML_MAPPING_START_EVENT ? event.data.mapping_start.anchor
                                                    : event.data.sequence_start.anchor;
    anchor = name != NULL ? memory_string((const char *)name) : NULL;
    if (event.type == YAML_SCALAR_EVENT) {
        node = read_scalar(in);
    } else if (event.type == YAML_MAPPING_START_EVENT) {
        node = read_collection(in, YAML_KIND_MAP, (const char *)event.data.mapping_start.tag);
    } else {
        node = read_collection(in, YAML_KIND_LIST, (const char *)event.data.sequence_start.tag);
    }
    /* Known only now that it is complete, so that no node can contain itself. */
    if (anchor != NULL) {
        node->anchor = anchor;
        node->cost.values = in->cost.values - before.values;
        node->cost.text = in->cost.text - before.text;
        add_anchor(in, node);
    }
    return node;
}

/* Read a document; the current event is the one before it. False: an error, or there is none. */
static bool read_document(struct reader *in, const struct yaml_node **root)
{
    if (!next(in) || in->event.type != YAML_DOCUMENT_START_EVENT || !next(in)) {
        return false;
    }
    *root = read_node(in);
    return in->error == OK && next(in);
}

static bool is_empty(const struct yaml_node *node)
{
    return node->kind == YAML_KIND_NULL && node->size == 0;
}

/* The documents that are not empty, as a list. */
static const struct yaml_node *read_documents(struct reader *in)
{
    struct yaml_node *list = add_node(in, YAML_KIND_LIST);
    struct yaml_item **end = &list->items;
    const struct yaml_node *root;

    while (read_document(in, &root)) {
        if (!is_empty(root)) {
            *end = memory_zero(sizeof **end);
            (*end)->value = root;
            end = &(*end)->next;
        }
    }
    return list;
}

static enum error read_all(struct bytes text, bool ignores_tags, struct yaml_tree *out,
                           struct reason *why)
{
    struct reader in = {.text = text, .ignores_tags = ignores_tags, .tree = out, .why = why};

    *out = (struct yaml_tree){.root = NULL};
    CHECK(yaml_parser_initialize(&in.parser) == 1);
    yaml_parser_set_input_string(&in.parser, text.size > 0 ? text.data : (const uint8_t *)"",
                                 text.size);
    if (next(&in)) {
        const struct yaml_node *documents = read_documents(&in);

        out->root = in.error == OK ? documents : NULL;
    }
    yaml_event_delete(&in.event);
    yaml_parser_delete(&in.parser);
    tdestroy(in.anchors, keep_node);
    return in.error;
}

enum error yaml_tree_read_all(struct bytes text, struct yaml_tree *out, struct reason *why)
{
    return read_all(text, false, out, why);
}

enum error yaml_tree_read_foreign(struct bytes text, struct yaml_tree *out, struct reason *why)
{
    return read_all(text, true, out, why);
}

enum error yaml_tree_read(struct bytes text, struct yaml_tree *out, struct reason *why)
{
    enum error error = yaml_tree_read_all(text, out, why);
    const struct yaml_item *first = out->root != NULL ? out->root->items : NULL;

    out->root = NULL;
    if (first != NULL && first->next != NULL) {
        out->line = first->next->value->line;
        return fail(why, ERROR_INVALID,
                    "a second document begins here, but the file may have only one: remove the "
                    "\"---\" before it, or remove the extra document");
    }
    out->root = first != NULL ? first->value : NULL;
    return error;
}

void yaml_tree_release(struct yaml_tree *tree)
{
    while (tree->newest != NULL) {
        struct yaml_node *node = tree->newest;

        tree->newest = node->older;
        while (node->items != NULL) {
            struct yaml_item *item = node->items;

            node->items = item->next;
            free(item);
        }
        free(node->text);
        free(node->anchor);
        free(node);
    }
    tree->root = NULL;
}
