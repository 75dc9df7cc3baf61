#include "node/api/forms/form_file.h"

#include "node/api/forms/form.h"
#include "node/core/yaml_tree.h"

#include <string.h>

/* Walk through the YAML and its JSON side by side. */
static size_t find(const struct yaml_node *node, const json_t *value,
                   const struct form_place *place)
{
    size_t line = 0, i = 0;

    for (const struct yaml_item *item = node->items; item != NULL && line == 0;
         item = item->next, i++) {
        const char *key = item->key != NULL ? item->key->text : NULL;

        if (value != place->parent) {
            line = find(item->value,
                        key != NULL ? json_object_get(value, key) : json_array_get(value, i),
                        place);
        } else if (key != NULL && place->key != NULL) {
            line = strcmp(key, place->key) == 0 ? item->key->line : 0;
        } else {
            line = i == place->index ? item->value->line : 0;
        }
    }
    return line;
}

/* From 1; 0: unknown. It parses the text again, so use it only for an error. */
static size_t line_of(const struct form_file *file, const struct form_place *place)
{
    struct yaml_tree tree;
    struct reason unused;
    size_t line = 0;

    if (yaml_tree_read_all(file->text, &tree, &unused) == OK && tree.root != NULL) {
        line = find(tree.root, file->documents, place);
    }
    yaml_tree_release(&tree);
    return line;
}

enum error form_file_translate(const struct form_file *file, const struct form_kind *kind,
                               const json_t *document, json_t **out, struct reason *why)
{
    struct form_place empty;

    *out = NULL;
    if (form_check_gate_types(kind, document, why) != OK) {
        return ERROR_INVALID;
    }
    /* Only files are checked for empty values: `null` must keep meaning "omitted" in the API. */
    if (form_check_empty(kind, document, &empty, why) != OK) {
        size_t line = line_of(file, &empty);

        if (line > 0) {
            reason_prefix(why, "line %zu", line);
        }
        return ERROR_INVALID;
    }
    return form_check(kind, document, why) != OK ? ERROR_INVALID
                                                 : form_read(kind, document, out, why);
}
