#include "cli/config/lines.h"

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

size_t config_line_of(const struct config_text *file, const struct form_place *place)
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
