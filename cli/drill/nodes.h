#ifndef CLI_DRILL_NODES_H
#define CLI_DRILL_NODES_H

#include "base/error.h"

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>

/* Sets of a drill's nodes, and their votes and zones. In a set, bit i stands for setup->nodes[i].
 * Pure. */

struct drill_setup;

#define DRILL_NODE(i) ((uint32_t)1 << (i))
constexpr uint32_t DRILL_NO_NODES = 0;
constexpr uint32_t DRILL_ALL_NODES = UINT32_MAX;
constexpr int DRILL_NAMES_SIZE = 160;

/* Fills in the cluster, its nodes and its sites from a response of /api/v1/cluster. scheme is
 * "http" or "https". Without with_standby, the members of a standby site are left out. */
enum error drill_nodes_read(struct drill_setup *setup, const json_t *view, const char *scheme,
                            bool with_standby, struct reason *why);

bool drill_nodes_have(uint32_t nodes, unsigned node);
/* The number of nodes of both sites. */
size_t drill_count_nodes(const struct drill_setup *setup);
/* The sets of the nodes that were in each site when the drill began. */
uint32_t drill_active_nodes(const struct drill_setup *setup);
uint32_t drill_standby_nodes(const struct drill_setup *setup);
size_t drill_count_voters(const struct drill_setup *setup, uint32_t nodes);
/* Writes "node-1, node-4" to out, cut off if it is too long, and returns out. */
const char *drill_nodes_text(const struct drill_setup *setup, uint32_t nodes,
                             char out[DRILL_NAMES_SIZE]);

/* Finds the nodes that a zone drill kills while this node leads: those of setup->zone, or else
 * those of the leader's zone. ERROR_UNSUPPORTED: the leader has no zone, there is no such zone, or
 * the other nodes have no majority of the votes; why says what to do. */
enum error drill_zone_choose(const struct drill_setup *setup, unsigned leader, uint32_t *out,
                             struct reason *why);
/* Checks that drill_zone_choose() succeeds whichever node leads. */
enum error drill_zone_check(const struct drill_setup *setup, struct reason *why);

#endif
