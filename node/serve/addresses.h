#ifndef NODE_SERVE_ADDRESSES_H
#define NODE_SERVE_ADDRESSES_H

/* The addresses where this node listens, and where other nodes reach it.
 *
 * It listens where the configuration says, otherwise where it did at its last start. If that was
 * at its own network address, the listeners follow a new one. Other nodes reach it
 *   at the host in the configuration (address), with the ports of its listeners;
 *   otherwise, if a listener's address has changed since the last start, there: the node has moved;
 *   otherwise at the same address as before. A listener may have had a different address from the
 *   beginning, for instance in a container with published ports. */

struct config;
struct node_identity;

/* For a new member, using only the configuration. */
void addresses_first(const struct config *config, struct node_identity *identity);
/* Sets recorded_plain_http from the node in the data directory. Returns false, and changes nothing,
 * if its identity cannot be read. */
bool addresses_recall_scheme(struct config *config);
/* Call it before config_check(). It calls addresses_recall_scheme(). If the configuration does not
 * say where to listen for clients, this sets the listener that the node in its data directory
 * remembers. It does nothing for an open node, which only its configuration may expose, or if the
 * node's identity cannot be read. */
void addresses_recall(struct config *config);
/* For a member that starts. True: the identity changed, and node.json must be written. */
bool addresses_settle(const struct config *config, struct node_identity *identity);

#endif
