#ifndef NODE_CORE_TRAFFIC_TRAFFIC_H
#define NODE_CORE_TRAFFIC_TRAFFIC_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* Client requests to this node: counts them, writes them to the access log, and remembers them for
 * a while. One per node; thread-safe. The functions below that workers call accept NULL, since
 * workers in unit tests have none. */

struct config;
struct request_facts;
struct traffic;
struct traffic_counts; /* node/core/traffic/counts.h */

/* node: the name of this member, copied. */
struct traffic *traffic_open(const char *node);
/* Call after the last worker has ended. */
void traffic_close(struct traffic *traffic);
/* Apply access_log, requests_per_user and requests_per_network, and reopen the access log's file
 * even if its name is the same. After an error, the log continues as before, but the limits are
 * those of config. One caller at a time. */
enum error traffic_use(struct traffic *traffic, const struct config *config, struct reason *why);

/* A request has ended. Requests between members do not count, and health checks are not
 * remembered. */
void traffic_note(struct traffic *traffic, const struct request_facts *request);
/* Append this node's requests with this id, as in node/core/traffic/recent.h. */
void traffic_find(struct traffic *traffic, struct bytes id, json_t *out);

/* Called when a client sends a request. Returns 0 if it is allowed, otherwise the seconds after
 * which to try again. user: empty for callers without a login; network: as in
 * node/http/network.h. */
unsigned traffic_limit(struct traffic *traffic, struct bytes user, const uint8_t network[16],
                       bool *is_user);

/* NULL if traffic is NULL. */
struct traffic_counts *traffic_counts_of(struct traffic *traffic);
/* All metrics of this module, as text for /metrics. */
void traffic_print(struct traffic *traffic, struct buffer *out);

#endif
