#include "cli/drill/nodes.h"

#include "base/error.h"
#include "cli/drill/drill.h"

#include <stdio.h>
#include <string.h>

_Static_assert(DRILL_NODES_MAX <= 32, "a set of nodes has 32 bits");

bool drill_nodes_have(uint32_t nodes, unsigned node)
{
    return (nodes & DRILL_NODE(node)) != 0;
}

size_t drill_count_voters(const struct drill_setup *setup, uint32_t nodes)
{
    size_t n = 0;

    for (unsigned i = 0; i < setup->n_nodes; i++) {
        n += drill_nodes_have(nodes, i) && !setup->nodes[i].is_nonvoting;
    }
    return n;
}

const char *drill_nodes_text(const struct drill_setup *setup, uint32_t nodes,
                             char out[DRILL_NAMES_SIZE])
{
    out[0] = '\0';
    for (unsigned i = 0; i < setup->n_nodes; i++) {
        size_t used = strlen(out);

        if (drill_nodes_have(nodes, i)) {
            snprintf(out + used, DRILL_NAMES_SIZE - used, "%s%s", used > 0 ? ", " : "",
                     setup->nodes[i].name);
        }
    }
    return out;
}

/* zone NULL: the nodes that have any zone. */
static uint32_t nodes_in(const struct drill_setup *setup, const char *zone)
{
    uint32_t nodes = DRILL_NO_NODES;

    for (unsigned i = 0; i < setup->n_nodes; i++) {
        const char *own = setup->nodes[i].zone;

        if (own[0] != '\0' && (zone == NULL || strcmp(own, zone) == 0)) {
            nodes |= DRILL_NODE(i);
        }
    }
    return nodes;
}

enum error drill_zone_choose(const struct drill_setup *setup, unsigned leader, uint32_t *out,
                             struct reason *why)
{
    const char *zone = setup->zone != NULL ? setup->zone : setup->nodes[leader].zone;
    size_t voters = drill_count_voters(setup, DRILL_ALL_NODES), left;

    *out = nodes_in(setup, zone);
    if (nodes_in(setup, NULL) == DRILL_NO_NODES) {
        return fail(why, ERROR_UNSUPPORTED,
                    "this cluster has no zones: give each node one with `caisson node update NAME "
                    "--zone ZONE`");
    }
    if (setup->nodes[leader].zone[0] == '\0') {
        return fail(why, ERROR_UNSUPPORTED,
                    "%s has no zone: give it one with `caisson node update %s --zone ZONE`",
                    setup->nodes[leader].name, setup->nodes[leader].name);
    }
    if (*out == DRILL_NO_NODES) {
        return fail(why, ERROR_UNSUPPORTED,
                    "no node is in the zone '%.64s': `caisson status` shows the zones", zone);
    }
    left = drill_count_voters(setup, ~*out);
    if (left <= voters / 2) {
        return fail(why, ERROR_UNSUPPORTED,
                    "this cluster cannot lose the zone %s: %zu of its %zu voters would remain, "
                    "which is no majority. Spread the voters evenly over three zones",
                    zone, left, voters);
    }
    return OK;
}

enum error drill_zone_check(const struct drill_setup *setup, struct reason *why)
{
    enum error error = OK;
    uint32_t nodes;

    for (unsigned i = 0; error == OK && i < setup->n_nodes; i++) {
        error = drill_zone_choose(setup, i, &nodes, why);
    }
    return error;
}
