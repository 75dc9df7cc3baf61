#ifndef CLI_DRILL_HEALTH_H
#define CLI_DRILL_HEALTH_H

#include "base/error.h"

#include <stdint.h>

/* Waits for states of the cluster, as its nodes report them. Only for the thread of drill_run().
 * With a timeout of 0, each function asks once. ERROR_IO: the time is up, and why says what is
 * missing. ERROR_CANCELED: a signal arrived. */

struct drill_setup;

constexpr int DRILL_HEALTH_SIZE = 400;

/* Returns ERROR_IO within seconds if this machine cannot connect to a node of the active site,
 * unless the other nodes lose it, too. */
enum error drill_check_addresses(const struct drill_setup *setup, struct reason *why);

/* Wait until every node of the active site has a quorum, all of them reach each other, and those
 * that should vote do so. When the time is up, this one returns ERROR_TIMEOUT, and what has the
 * obstacle alone. */
enum error drill_wait_ready(const struct drill_setup *setup, uint64_t timeout_ms,
                            char what[DRILL_HEALTH_SIZE], struct reason *why);
/* Wait until all other nodes say that they cannot reach this set of nodes (cli/drill/nodes.h). */
enum error drill_wait_unreachable(const struct drill_setup *setup, uint32_t nodes,
                                  uint64_t timeout_ms, struct reason *why);
/* Wait until the cluster says that it can lose a zone. */
enum error drill_wait_zone_safe(const struct drill_setup *setup, uint64_t timeout_ms,
                                struct reason *why);
/* Wait until all content from before this call has its copies. */
enum error drill_wait_copies(const struct drill_setup *setup, uint64_t timeout_ms,
                             struct reason *why);
/* Wait until every node of this set (cli/drill/nodes.h) is ready, has a quorum, and reports that
 * all nodes of the standby site are up. */
enum error drill_wait_standby(const struct drill_setup *setup, uint32_t nodes, uint64_t timeout_ms,
                              struct reason *why);
/* Wait until the nodes of this set report that the site is active, has all the votes, and has had
 * two copies of all content. */
enum error drill_wait_active(const struct drill_setup *setup, const char *site, uint32_t nodes,
                             uint64_t timeout_ms, struct reason *why);

#endif
