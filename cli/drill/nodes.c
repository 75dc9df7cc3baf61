#include "cli/drill/nodes.h"

#include "base/error.h"
#include "base/json.h"
#include "cli/answers.h"
#include "cli/drill/drill.h"
#include "cli/member_labels.h"

#include <stdio.h>
#include <string.h>

static_assert(DRILL_NODES_MAX < 32, "a set of nodes has 32 bits");

static enum error read_site(struct drill_setup *setup, const json_t *view, const char *scheme,
                            bool is_standby, struct reason *why)
{
    const json_t *member;
    size_t i;

    json_array_foreach(json_object_get(view, "members"), i, member)
    {
        const char *name = json_member_string(member, "name");
        const char *id = json_member_string(member, "id");
        const char *address = json_member_string(member, "address");
        struct drill_node *node;

        if (cli_member_is_standby(member) != is_standby) {
            continue;
        }
        if (name == NULL || id == NULL || address == NULL ||
            drill_count_nodes(setup) == DRILL_NODES_MAX) {
            return fail(why, ERROR_UNSUPPORTED, "cannot read the cluster's list of nodes");
        }
        node = &setup->nodes[drill_count_nodes(setup)];
        snprintf(node->name, sizeof node->name, "%s", name);
        snprintf(node->id, sizeof node->id, "%s", id);
        snprintf(node->url, sizeof node->url, "%s://%s", scheme, address);
        snprintf(node->zone, sizeof node->zone, "%s", cli_text_or(member, "zone", ""));
        node->is_nonvoting = json_is_false(json_object_get(member, "votes"));
        snprintf(is_standby ? setup->standby_site : setup->active_site, sizeof setup->active_site,
                 "%s", cli_text_or(member, "site", ""));
        setup->n_standby += is_standby;
        setup->n_nodes += !is_standby;
    }
    return OK;
}

enum error drill_nodes_read(struct drill_setup *setup, const json_t *view, const char *scheme,
                            bool with_standby, struct reason *why)
{
    enum error error;

    snprintf(setup->cluster, sizeof setup->cluster, "%s", cli_text_or(view, "cluster", ""));
    setup->n_nodes = setup->n_standby = 0;
    error = read_site(setup, view, scheme, false, why);
    if (error == OK && setup->n_nodes == 0) {
        error = fail(why, ERROR_UNAVAILABLE, "the cluster has no nodes");
    }
    return error == OK && with_standby ? read_site(setup, view, scheme, true, why) : error;
}

bool drill_nodes_have(uint32_t nodes, unsigned node)
{
    return (nodes & DRILL_NODE(node)) != 0;
}

size_t drill_count_nodes(const struct drill_setup *setup)
{
    return setup->n_nodes + setup->n_standby;
}

uint32_t drill_active_nodes(const struct drill_setup *setup)
{
    return DRILL_NODE(setup->n_nodes) - 1;
}

uint32_t drill_standby_nodes(const struct drill_setup *setup)
{
    return (DRILL_NODE(setup->n_standby) - 1) << setup->n_nodes;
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
    for (unsigned i = 0; i < drill_count_nodes(setup); i++) {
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
