#ifndef NODE_CLUSTER_SUCCESSOR_H
#define NODE_CLUSTER_SUCCESSOR_H

#include <stddef.h>

/* A node that starts without its volume joins on the bare mount point, and that member replaces the
 * real one. When the volume is back, its directory belongs to a member that has left. Before it
 * starts, a node that could join therefore asks its peers:
 *
 *   GET /internal/v1/discovery/successor?member=HEX&name=NAME&raft_address=ADDRESS
 *   200 {"is_absent": the member has left, and one with that name and address is not connected}
 *
 * So a node that was removed on purpose, or replaced by a machine at another address, stays out. */

#define SUCCESSOR_PATH "/internal/v1/discovery/successor"

struct cluster_files;

/* Does a member of the cluster, known by its certificate, say so about the member in files, which
 * is open? peers: data addresses. False if none answers. Blocks for at most a second for each. */
bool successor_is_absent(const struct cluster_files *files, const char (*peers)[80],
                         size_t n_peers);

#endif
