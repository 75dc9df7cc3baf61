#ifndef NODE_API_CLUSTER_REACH_H
#define NODE_API_CLUSTER_REACH_H

#include "base/error.h"
#include "node/core/route.h"

/* Can this node and the other members send each other requests? A quorum does not tell: for that,
 * the leader is enough, and the log has another port. So this node asks each member to call back.
 *
 *   GET /internal/v1/reach/{member}   204: that member answered on a new connection; 502 and why */

struct consensus_status;
struct roll_call;

/* Ends with a row of zeros. */
extern const struct route routes_reach_of_peers[];

void reach_ask(struct roll_call *call);
/* Is the reply of a running member still to come? */
bool reach_awaits_running(const struct roll_call *call, const struct consensus_status *log);
/* ERROR_UNAVAILABLE names the first member that is running, but for which one way fails. log: NULL
 * if all count as running. */
enum error reach_judge(const struct roll_call *call, const struct consensus_status *log,
                       struct reason *why);

#endif
