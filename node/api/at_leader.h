#ifndef NODE_API_AT_LEADER_H
#define NODE_API_AT_LEADER_H

#include "node/api/operation.h"
#include "node/core/route.h"

/* Like API_ROUTE(), for steps that use what only the leader has in its memory. They may change
 * that, so there are no dry runs. */
#define LEADER_ROUTE(methods, pattern, access, ...)                                                \
    ROUTE_ROW(methods, pattern, access, api_run_at_leader,                                         \
              (&(const struct api_operation){__VA_ARGS__}), false)

/* The handler of such rows. */
void api_run_at_leader(struct exchange *exchange);

#endif
