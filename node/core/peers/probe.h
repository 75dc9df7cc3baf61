#ifndef NODE_CORE_PEERS_PROBE_H
#define NODE_CORE_PEERS_PROBE_H

#include <stdint.h>

/* Tells slow members from dead ones, by a probe on a connection of its own. */

struct peer_events;
struct peer_request;
struct peers;

/* peer_request_init() for a request that only shows whether the member is reached.
 * is_fresh: on a new connection. */
void peer_ping_init(struct peer_request *ping, uint64_t member, bool is_fresh,
                    const struct peer_events *events);

/* Ask the member on a new connection whether it is alive. Does nothing while a probe is in
 * progress. */
void peers_probe(struct peers *peers, uint64_t member);
/* True if for PEER_SILENT_MS nothing has moved and the member has answered no probe. */
bool peer_request_is_silent(const struct peer_request *request, uint64_t now);

#endif
