#ifndef NODE_HTTP_HANDLER_APPLIED_WAIT_H
#define NODE_HTTP_HANDLER_APPLIED_WAIT_H

#include <stdint.h>

/* Waits until all live members have applied an entry. Reads by digest use the entries that their
 * node has applied, without a round in the log. A delete therefore waits before its 202, so that no
 * node serves the content afterwards. The standby site is not waited for, and follows with its lag.
 */

struct worker;

constexpr int APPLIED_WAIT_MS = 2000;

/* Calls cb once each member has applied index or failed to answer: members that are down, or silent
 * for APPLIED_WAIT_MS, are not waited for. Cannot fail. cb is never called before this returns. */
void applied_wait_start(struct worker *worker, uint64_t index, void (*cb)(void *data), void *data);

#endif
