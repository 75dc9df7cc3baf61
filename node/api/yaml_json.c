#include "node/api/yaml_json.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/nearest.h"
#include "base/text/odd_character.h"
#include "node/core/yaml_tree.h"

#include <stdlib.h>

/* The types that an unquoted scalar may become, by the names of the members around it. */
enum scalars {
    SCALARS_USUAL, /* No real numbers. */
    SCALARS_TYPED, /* All types. */
    SCALARS_TEXT,
};

struct conversion {
    unsigned depth;
    enum error error;
    struct reason *why;
};

static json_t *refuse(struct conversion *in, const struct yaml_node *node, const char *text)
{
    in->error = fail(in->why, ERROR_INVALID, "line %zu: %s", node->line, text);
    return NULL;
}

/* An integer that does not fit into 64 bits becomes a real number, as in JSON. */
static json_t *integer(const struct yaml_node *node)
{
    int64_t number;

    return yaml_node_integer(node, &number) ? json_integer(number)
                                            : json_real(strtod(node->text, NULL));
}

static json_t *scalar(struct conversion *in, const struct yaml_node *node, enum scalars scalars)
{
    json_t *value;

    if (node->kind == YAML_KIND_NULL) {
        return json_null();
    }
    if (node->kind == YAML_KIND_BOOL && scalars != SCALARS_TEXT) {
        return json_boolean(node->text[0] == 't' || node->text[0] == 'T');
    }
    if (node->kind == YAML_KIND_INTEGER && scalars != SCALARS_TEXT) {
        value = integer(node);
    } else if (node->kind == YAML_KIND_REAL && scalars == SCALARS_TYPED) {
        bool is_number = strpbrk(node->text, "nN") == NULL; /* Not .inf or .nan. */

        value = is_number ? json_real(strtod(node->text, NULL)) : NULL;
    } else {
        value = strlen(node->text) == node->size ? json_stringn(node->text, node->size) : NULL;
    }
    return value != NULL                  ? value
           : node->kind == YAML_KIND_TEXT ? refuse(in, node, "a string must not contain a NUL byte")
                                          : refuse(in, node, "JSON cannot represent this number");
}

static enum scalars scalars_of(enum scalars outer, const char *name, enum yaml_kind kind)
{
    static const char *const maps[] = {"require",     "deny",         "annotations",
                                       "x509Subject", "x509_subject", NULL};
    static const char *const single[] = {"tag", "reason", NULL};
    static const char *const lists[] = {"require", "deny", "tags", "channels", "versions", NULL};

    if (outer == SCALARS_TYPED || strcmp(name, "value") == 0) {
        return SCALARS_TYPED;
    }
    if (kind == YAML_KIND_MAP    ? name_is_listed(name, maps)
        : kind == YAML_KIND_LIST ? name_is_listed(name, lists)
                                 : name_is_listed(name, single) || outer == SCALARS_TEXT) {
        return SCALARS_TEXT;
    }
    return SCALARS_USUAL;
}

static json_t *value_of(struct conversion *in, const struct yaml_node *node, enum scalars scalars);

static json_t *list(struct conversion *in, const struct yaml_node *node, enum scalars scalars)
{
    json_t *array = json_array();

    for (const struct yaml_item *item = node->items; item != NULL; item = item->next) {
        bool is_scalar = item->value->kind <= YAML_KIND_TEXT;
        json_t *value = value_of(in, item->value,
                                 is_scalar || scalars == SCALARS_TYPED ? scalars : SCALARS_USUAL);

        if (value == NULL) {
            json_decref(array);
            return NULL;
        }
        json_array_append_new(array, value);
    }
    return array;
}

static bool add_pair(struct conversion *in, const struct yaml_item *item, enum scalars scalars,
                     json_t *object)
{
    const struct yaml_node *key = item->key;
    json_t *value;

    if (key->kind > YAML_KIND_TEXT || strlen(key->text) != key->size) {
        (void)refuse(in, key, "a key must be a plain string");
        return false;
    }
    if (json_object_get(object, key->text) != NULL) {
        in->error = fail(in->why, ERROR_INVALID, "line %zu: the key \"%.64s\" appears twice",
                         key->line, key->text);
        return false;
    }
    value = value_of(in, item->value, scalars_of(scalars, key->text, item->value->kind));
    return value != NULL && json_object_set_new(object, key->text, value) == 0;
}

static json_t *map(struct conversion *in, const struct yaml_node *node, enum scalars scalars)
{
    json_t *object = json_object();

    for (const struct yaml_item *item = node->items; item != NULL; item = item->next) {
        if (!add_pair(in, item, scalars, object)) {
            json_decref(object);
            return NULL;
        }
    }
    return object;
}

/* NULL after an error. */
static json_t *value_of(struct conversion *in, const struct yaml_node *node, enum scalars scalars)
{
    json_t *value;

    if (node->kind <= YAML_KIND_TEXT) {
        return scalar(in, node, scalars);
    }
    if (++in->depth > JSON_DEPTH_MAX) {
        return refuse(in, node, "nested too deeply");
    }
    value = node->kind == YAML_KIND_MAP ? map(in, node, scalars) : list(in, node, scalars);
    in->depth--;
    return value;
}

static enum error read_yaml(struct bytes text, bool takes_all, json_t **out, struct reason *why)
{
    struct conversion in = {.error = OK, .why = why};
    struct yaml_tree tree;

    in.error = takes_all ? yaml_tree_read_all(text, &tree, why) : yaml_tree_read(text, &tree, why);
    if (in.error != OK) {
        if (!tree.names_line) {
            reason_prefix(why, "line %zu", tree.line);
        }
    } else if (tree.root == NULL) {
        in.error = fail(why, ERROR_INVALID, "the file is empty");
    } else {
        *out = value_of(&in, tree.root, SCALARS_USUAL);
        ERGO(*out == NULL, in.error != OK);
    }
    yaml_tree_release(&tree);
    return in.error;
}

static struct bytes skip_space(struct bytes text)
{
    size_t i = 0;

    while (i < text.size && text.data[i] != '\0' && strchr(" \t\r\n", text.data[i]) != NULL) {
        i++;
    }
    return bytes_slice(text, i, text.size);
}

static enum error read_text(struct bytes text, bool takes_all, json_t **out, struct reason *why)
{
    struct bytes start = skip_space(bytes_slice(
        text, bytes_starts_with(text, BYTES_LITERAL("\xef\xbb\xbf")) ? 3 : 0, text.size));
    struct reason json_why = {""};
    enum error error;

    *out = NULL;
    if (start.size == 0 || (start.data[0] != '{' && start.data[0] != '[')) {
        return read_yaml(text, takes_all, out, why);
    }
    /* YAML flow mappings start with a brace, too, but allow unquoted names. */
    if (json_parse(text, text.size, out, &json_why) == OK) {
        *out = takes_all ? json_pack("[o]", *out) : *out;
        return OK;
    }
    error = read_yaml(text, takes_all, out, why);
    start = skip_space(bytes_slice(start, 1, start.size));
    if (error != OK && start.size > 0 && strchr("\"{[", start.data[0]) != NULL && why != NULL &&
        odd_character_find(start, 0).kind == ODD_NONE) {
        *why = json_why;
    }
    return error;
}

enum error yaml_to_json(struct bytes text, json_t **out, struct reason *why)
{
    return read_text(text, false, out, why);
}

enum error yaml_all_to_json(struct bytes text, json_t **out, struct reason *why)
{
    return read_text(text, true, out, why);
}
