#ifndef NODE_ACCESS_REFUSALS_H
#define NODE_ACCESS_REFUSALS_H

#include "base/bytes.h"

/* This node's last REFUSALS_MAX refusals with their reasons, by request id, in memory only.
 * Thread-safe. */

constexpr unsigned REFUSALS_MAX = 10000;
constexpr unsigned REFUSAL_SIZE_MAX = 4096;

struct refusals;

struct refusals *refusals_open(void);
void refusals_close(struct refusals *refusals);
/* Store a text (JSON) under the request's id (base/log.h), replacing the oldest. An account that
 * has more than half of all loses its oldest first. Texts over REFUSAL_SIZE_MAX are ignored. */
void refusals_add(struct refusals *refusals, uint64_t account, const char *request,
                  struct bytes text);
/* Append the newest text for the request. False: there is none. */
bool refusals_find(struct refusals *refusals, struct bytes request, struct buffer *out);

#endif
