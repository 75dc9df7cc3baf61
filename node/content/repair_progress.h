#ifndef NODE_CONTENT_REPAIR_PROGRESS_H
#define NODE_CONTENT_REPAIR_PROGRESS_H

#include "base/error.h"

#include <stdbool.h>
#include <stdint.h>

/* The progress of the repair, and its rate. Private to the repair. */

struct repair;
struct repair_fetch;

/* Bytes received by the running fetches; *coming: bytes that they still expect. */
uint64_t repair_bytes_in_flight(const struct repair *repair, uint64_t *coming);

/* The rate for moving content. If other content lacks copies, it has to wait for the moves, which
 * then run at the rate of repairs. */
uint64_t repair_move_rate(const struct repair *repair, bool lacks_copies);

/* Log why the fetch failed. If it was this node's disk, the status tells too. */
void repair_say_failure(struct repair *repair, const struct repair_fetch *fetch, enum error error);

/* Update the status, about once a second, from the catalog. */
void repair_count(struct repair *repair, uint64_t now);

#endif
