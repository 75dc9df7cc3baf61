#ifndef NODE_API_CLUSTER_CLIENT_ADDRESSES_H
#define NODE_API_CLUSTER_CLIENT_ADDRESSES_H

#include <stdint.h>

struct catalog;
struct resolved;

/* The response to a member's ping has the port on which the node listens for clients. */
#define CLIENT_PORT_HEADER "X-Client-Port"

/* Finds the addresses at which a member may serve clients: those of its own host, with the port
 * that it listens on (0: unknown), and those that it advertises. An address that other members
 * advertise too belongs to a load balancer, and says nothing about this one.
 *
 * out->n is 0 for a witness, which need not serve clients. It never waits, and leaves out a
 * name that has no address yet. */
void client_addresses_find(struct catalog *catalog, uint64_t member, unsigned port,
                           struct resolved *out);

#endif
