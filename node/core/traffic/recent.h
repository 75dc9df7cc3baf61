#ifndef NODE_CORE_TRAFFIC_RECENT_H
#define NODE_CORE_TRAFFIC_RECENT_H

#include "base/bytes.h"

#include <jansson.h>

/* The last requests that this node answered, by id, in memory only, to find out later how a request
 * was handled. Failed requests are stored separately, so that many successful ones do not displace
 * them. Thread-safe. */

constexpr unsigned RECENT_MAX = 8192;
constexpr unsigned RECENT_FAILED_MAX = 2048;
constexpr unsigned RECENT_ANSWER_MAX = 32; /* Requests returned for one id. */

struct recent;
struct request_facts;

struct recent *recent_open(void);
void recent_close(struct recent *recent);
void recent_add(struct recent *recent, const struct request_facts *request);
/* Append the requests with this id, oldest first, as objects: node (as given), time, user, method,
 * path, status, ms, received, sent, and, if they apply, because (the client's error message), cut
 * and peer. */
void recent_find(struct recent *recent, struct bytes id, const char *node, json_t *out);

#endif
