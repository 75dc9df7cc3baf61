#include "cli/remotes/nodes.h"

#include "cli/answers.h"

#include <stdio.h>
#include <string.h>

static void add_name(char names[REMOTE_NODES_TEXT_MAX], const json_t *node)
{
    size_t n = strlen(names);

    snprintf(names + n, REMOTE_NODES_TEXT_MAX - n, "%s%s", n > 0 ? ", " : "",
             cli_text(node, "node"));
}

void remote_nodes_read(const json_t *nodes, struct remote_nodes *out)
{
    *out = (struct remote_nodes){.trouble = NULL};
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *node = json_array_get(nodes, i), *ok = json_object_get(node, "ok");

        if (json_is_true(ok)) {
            out->has_good = true;
        } else if (json_is_false(ok)) {
            out->trouble = out->trouble != NULL ? out->trouble : cli_text(node, "trouble");
            add_name(out->failed, node);
        } else {
            add_name(out->unknown, node);
        }
    }
}
