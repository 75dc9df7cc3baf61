#ifndef NODE_API_REMOTES_PROBE_H
#define NODE_API_REMOTES_PROBE_H

#include <stdint.h>

/* Finds out whether each node can reach the upstream of each remote now, and can log in there.
 * Between members:
 *
 *   GET /internal/v1/remote/probes   {"hub": TROUBLE}, where "" means that there is none */

struct exchange;
struct worker;

/* Let all nodes probe all remotes that are not offline, and add the results to the exchange's data,
 * which is the health of health.h. Holds the exchange until next(). */
void probes_gather(struct exchange *exchange, void (*next)(struct exchange *exchange));
void probes_get_for_peer(struct exchange *exchange);

/* False for a member that never contacts upstreams, such as a witness. */
bool member_contacts_upstreams(struct worker *worker, uint64_t member);

#endif
