#ifndef CLI_REMOTES_NODES_H
#define CLI_REMOTES_NODES_H

#include <jansson.h>

/* The results of a test of an upstream on every node, for `remote test` and `doctor`. */

/* Formats that take the names of nodes. */
#define REMOTE_NODE_ADVICE                                                                         \
    "On %s, compare DNS, the firewall, outbound_proxy, remote_networks, remote_ca and the files "  \
    "in remote_credentials with those of the other nodes. These fetch the images in the meantime."
#define REMOTE_NODE_UNKNOWN                                                                        \
    "the result on %s is unknown, because a node that is down cannot be asked"

constexpr int REMOTE_NODES_TEXT_MAX = 256;

struct remote_nodes {
    char failed[REMOTE_NODES_TEXT_MAX], unknown[REMOTE_NODES_TEXT_MAX]; /* Names; "": none. */
    const char *trouble; /* The first failed node's cause, borrowed from the list. */
    bool has_good;
};

/* nodes: [{"node", "ok", "trouble"}], or NULL. */
void remote_nodes_read(const json_t *nodes, struct remote_nodes *out);

#endif
