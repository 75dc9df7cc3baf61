#ifndef NODE_API_REMOTES_HEALTH_H
#define NODE_API_REMOTES_HEALTH_H

#include "base/bytes.h"

#include <jansson.h>
#include <stdint.h>

/* The health of the registries behind remotes. The repository determines the node that contacts the
 * registry (node/download/fetch_owner.h), and each node knows only the results of its own requests
 * in the last hour. Therefore the results of several nodes are merged:
 *
 *   {"hub": {"up", "trouble", "local", "age_ms", "good_age_ms", "limit_remaining"}}
 *
 * age_ms is the age of the last result, good_age_ms that of the last success, if there was one.
 * They are not timestamps, since the nodes' clocks may differ. "local" is true if the failure may
 * be that node's own. Between members:
 *
 *   GET /internal/v1/remotes   the results of this node */

struct exchange;
struct worker;

/* The health that this node knows. Thread-safe; the caller owns the object (json_decref). */
json_t *health_here(struct worker *worker);
/* Add the results of the named node, which may be any JSON, to health, which may be an empty
 * object. The latest result counts, except that a local failure does not while another node gets
 * through. */
void health_merge(json_t *health, const char *node, json_t *theirs);
/* Set the results of probe.h: [{"node", "ok", "trouble"}]. */
void health_set_nodes(json_t *health, const char *remote, json_t *nodes_taken);
/* For exchange_set_data(). */
void health_free(void *health);
/* Add "nodes", "failing_nodes", "up", "trouble", "limit_remaining" and "answered", the time of the
 * last success, to the state of a remote in the API; nothing if no node has a result. */
void health_show(const json_t *health, struct bytes remote, uint64_t now_ms, json_t *state);
void health_get_for_peer(struct exchange *exchange);

#endif
