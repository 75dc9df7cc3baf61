#ifndef NODE_API_SERVICE_SERVICE_H
#define NODE_API_SERVICE_SERVICE_H

#include "base/bytes.h"
#include "node/core/route.h"

/* What a node says about the requests that it answered. */

struct exchange;
struct worker;

/* Metrics of client requests to this node, and of quotas that are nearly full, in Prometheus text
 * format 0.0.4. Names of users, repositories and quotas are left out: they have no bound. */
void service_metrics(struct worker *worker, struct buffer *out);

/* The outcome of one request, from all nodes that handled part of it. Between members:
 *
 *   GET /internal/v1/refusals/{request}             why this node refused it
 *   GET /internal/v1/refusals/{request}?handled=1   also its records: "handled", as in
 *                                                   node/core/traffic/recent.h
 *   GET /internal/v1/remotes/{remote}/wanted        like GET /api/v1/remotes/{remote}/wanted,
 *                                                   for this node
 *
 * The table ends with a row of zeros. */

/* Answer with the facts about the request: {"allowed", "because", "grants", "way_out", "request",
 * "time", "user", "path", "message", "handled"}. Only administrators see requests of others. */
void trace_answer(struct exchange *exchange, struct bytes request);

extern const struct route routes_refusals_of_peers[];

#endif
