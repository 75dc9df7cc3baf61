#ifndef NODE_CLUSTER_MEMBER_PROBE_H
#define NODE_CLUSTER_MEMBER_PROBE_H

#include "base/error.h"

#include <stddef.h>

/* What only the network can tell about a member whose files look usable, because it has not run
 * since something happened to it. The functions take a state of DATA_MEMBER, ask with the
 * member's certificate, and change the state if they learn better. They store nothing, and each
 * request blocks for at most three seconds. */

struct data_state;

/* If the member's own listener is not on this machine, asks whether it still runs at its old
 * address. The directory is then a copy. A usual start therefore costs no request. */
void member_probe_if_moved(struct data_state *data_state);
/* May this program take the place of the process that runs in the directory? ERROR_UNSUPPORTED: the
 * cluster is below the floor (store/catalog/level.h), or does not tell, and has other members, so
 * the node would stop serving. */
enum error member_probe_level(const struct data_state *data_state, struct reason *why);
/* Asks the member's own address, and then the peers, which are data addresses. *is_working says
 * that it runs in this directory and follows a leader. Returns ERROR_UNAVAILABLE if nobody can
 * tell whether it is still a member. */
enum error member_probe(struct data_state *data_state, const char (*peers)[80], size_t n_peers,
                        bool *is_working, struct reason *why);

#endif
