#ifndef NODE_CORE_PEERS_RETRY_AFTER_H
#define NODE_CORE_PEERS_RETRY_AFTER_H

#include "base/bytes.h"

#include <stdint.h>

/* Parses a Retry-After header (RFC 9110, 10.2.3). Pure. */

constexpr uint64_t RETRY_AFTER_MAX_MS = 24 * 3600 * 1000;

/* Read seconds, or a time in any of HTTP's formats; wall_ms is the current time. Numbers from
 * 1,000,000,000 on are times in seconds since 1970, which some servers send. At most
 * RETRY_AFTER_MAX_MS; 0 for a time in the past. False: another format. */
bool retry_after_read(struct bytes value, uint64_t wall_ms, uint64_t *wait_ms);

#endif
