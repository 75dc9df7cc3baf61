#include "node/core/yaml_json.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "node/core/yaml_tree.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

struct conversion {
    bool is_typed;
    unsigned depth;
    enum error error;
    struct reason *why;
};

static json_t *refuse(struct conversion *in, const struct yaml_node *node, const char *text)
{
    in->error = fail(in->why, ERROR_INVALID, "line %zu: %s", node->line, text);
    return NULL;
}

/* NULL: the scalar is a text, or a number that JSON lacks, such as .inf. An integer that does not
 * fit into 64 bits becomes a real number, as in JSON. */
static json_t *typed_scalar(const struct yaml_node *node)
{
    int64_t number;

    if (node->kind == YAML_KIND_BOOL) {
        return json_boolean(node->text[0] == 't' || node->text[0] == 'T');
    }
    if (node->kind == YAML_KIND_INTEGER && yaml_node_integer(node, &number)) {
        return json_integer(number);
    }
    return node->kind != YAML_KIND_TEXT && strpbrk(node->text, "nN") == NULL
               ? json_real(strtod(node->text, NULL))
               : NULL;
}

static json_t *scalar(struct conversion *in, const struct yaml_node *node)
{
    json_t *value;

    if (node->kind == YAML_KIND_NULL) {
        return json_null();
    }
    value = in->is_typed ? typed_scalar(node) : NULL;
    if (value == NULL && strlen(node->text) == node->size) {
        value = json_stringn(node->text, node->size);
    }
    return value != NULL ? value : refuse(in, node, "a string must not contain a NUL byte");
}

static json_t *value_of(struct conversion *in, const struct yaml_node *node);

static json_t *list(struct conversion *in, const struct yaml_node *node)
{
    json_t *array = json_array();

    for (const struct yaml_item *item = node->items; item != NULL; item = item->next) {
        json_t *value = value_of(in, item->value);

        if (value == NULL) {
            json_decref(array);
            return NULL;
        }
        json_array_append_new(array, value);
    }
    return array;
}

static bool add_pair(struct conversion *in, const struct yaml_item *item, json_t *object)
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
    value = value_of(in, item->value);
    return value != NULL && json_object_set_new(object, key->text, value) == 0;
}

static json_t *map(struct conversion *in, const struct yaml_node *node)
{
    json_t *object = json_object();

    for (const struct yaml_item *item = node->items; item != NULL; item = item->next) {
        if (!add_pair(in, item, object)) {
            json_decref(object);
            return NULL;
        }
    }
    return object;
}

/* NULL after an error. */
static json_t *value_of(struct conversion *in, const struct yaml_node *node)
{
    json_t *value;

    if (node->kind <= YAML_KIND_TEXT) {
        return scalar(in, node);
    }
    if (++in->depth > JSON_DEPTH_MAX) {
        return refuse(in, node, "nested too deeply");
    }
    value = node->kind == YAML_KIND_MAP ? map(in, node) : list(in, node);
    in->depth--;
    return value;
}

static enum error read_yaml(struct bytes text, enum yaml_reading reading, struct yaml_json *out,
                            struct reason *why)
{
    struct conversion in = {.error = OK, .why = why};
    struct yaml_tree tree;

    in.error = reading == YAML_READ_ONE   ? yaml_tree_read(text, &tree, why)
               : reading == YAML_READ_ALL ? yaml_tree_read_all(text, &tree, why)
                                          : yaml_tree_read_foreign(text, &tree, why);
    if (in.error != OK) {
        if (!tree.names_line) {
            reason_prefix(why, "line %zu", tree.line);
        }
    } else if (tree.root == NULL) {
        in.error = fail(why, ERROR_INVALID, "the file is empty");
    } else {
        out->written = value_of(&in, tree.root);
        in.is_typed = true;
        out->typed = out->written != NULL ? value_of(&in, tree.root) : NULL;
        ERGO(out->typed == NULL, in.error != OK);
    }
    yaml_tree_release(&tree);
    return in.error;
}

/* A copy in which integers and booleans are texts. */
static json_t *written_of(json_t *value)
{
    json_t *copy, *item;
    const char *key;
    size_t i;

    if (json_is_integer(value)) {
        return json_sprintf("%" JSON_INTEGER_FORMAT, json_integer_value(value));
    }
    if (json_is_boolean(value)) {
        return json_string(json_is_true(value) ? "true" : "false");
    }
    copy = json_copy(value);
    json_array_foreach(value, i, item)
    {
        json_array_set_new(copy, i, written_of(item));
    }
    json_object_foreach(value, key, item)
    {
        json_object_set_new(copy, key, written_of(item));
    }
    return copy;
}

enum error yaml_json_read(const char *path, struct bytes text, enum yaml_reading reading,
                          struct yaml_json *out, struct reason *why)
{
    const char *ending = strrchr(path, '.');
    enum error error;

    *out = (struct yaml_json){};
    if (ending == NULL || strcasecmp(ending, ".json") != 0) {
        return read_yaml(text, reading, out, why);
    }
    error = json_parse_foreign(text, text.size, YAML_VALUES_MAX + text.size / 4, &out->typed, why);
    if (error == OK) {
        out->typed = reading == YAML_READ_ONE ? out->typed : json_pack("[o]", out->typed);
        out->written = written_of(out->typed);
    }
    return error;
}

void yaml_json_release(struct yaml_json *file)
{
    json_decref(file->written);
    json_decref(file->typed);
    *file = (struct yaml_json){};
}

enum error yaml_to_json(struct bytes text, json_t **out, struct reason *why)
{
    struct yaml_json file = {};
    enum error error = read_yaml(text, YAML_READ_ONE, &file, why);

    *out = json_incref(file.typed);
    yaml_json_release(&file);
    return error;
}
