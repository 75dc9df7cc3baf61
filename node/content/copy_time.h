#ifndef NODE_CONTENT_COPY_TIME_H
#define NODE_CONTENT_COPY_TIME_H

#include <stdint.h>

/* The time from which a copy counts: the log's time before the copy was made or found. The command
 * that names the holders contains it, so that a collection in between is noticed
 * (store/catalog/content/collection.h). */

struct peer_request;
struct worker;

/* Returns the log's current time in milliseconds, and tells it to the blob store. Copies made or
 * found from now on count from this time. */
uint64_t copy_time_begin(struct worker *worker);

/* Call this after a control_read() has succeeded. Copies that earlier runs of this node reported
 * count from the log's current time at the latest, and the blob store learns that. */
void copy_time_caught_up(struct worker *worker);

/* Send the member this time, before it reports a copy. */
#define LOG_TIME_HEADER "Caisson-Log-Time"
void copy_time_send(struct worker *worker, struct peer_request *request);

#endif
