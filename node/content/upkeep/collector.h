#ifndef NODE_CONTENT_UPKEEP_COLLECTOR_H
#define NODE_CONTENT_UPKEEP_COLLECTOR_H

#include <stdint.h>

/* Garbage collection, the leader's part (store/catalog/content/collection.h): when grace periods
 * have ended, it proposes gc.collect, a few grace periods at a time and at a bounded rate. One per
 * node, on the loop of worker 0; its timer runs on every member, since leadership moves. Apply
 * decides which content is removed. */

struct collector;
struct worker;

struct collector_options {
    struct worker *worker;
    uint64_t interval_ms; /* Between two checks. */
    uint64_t rate;        /* Grace periods per second. */
};

void collector_open(const struct collector_options *options, struct collector **out);
void collector_close(struct collector *collector, void (*closed_cb)(void *data), void *data);

/* Any thread may call the functions below. */

/* Collect now, without waiting for the interval. Grace periods that have ended, but not for certain
 * yet (store/catalog/content/grace_watch.h), follow as soon as they have. */
void collector_start(struct collector *collector);
struct collector_status {
    uint64_t due;      /* Ended grace periods, not yet collected; at most COLLECTOR_DUE_MAX. */
    uint64_t lag_ms;   /* Time since the first of them ended. */
    uint64_t waits_ms; /* Time until this node would collect them; 0: now. */
    /* Collected by this node as the leader, since its start. */
    uint64_t manifests, links, blobs, bytes;
};
constexpr unsigned COLLECTOR_DUE_MAX = 1000;

void collector_status(struct collector *collector, struct collector_status *out);

#endif
