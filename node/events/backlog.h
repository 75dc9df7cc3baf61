#ifndef NODE_EVENTS_BACKLOG_H
#define NODE_EVENTS_BACKLOG_H

#include <stdint.h>

/* How far a webhook is behind. Only events count that match its patterns, and for which its format
 * has a body. */

struct catalog_txn;
struct webhook_record;

/* The most work for one count, as in struct event_walk. A stored position that is further behind
 * the real one than this makes counts partial. */
constexpr unsigned BACKLOG_WORK_MAX = 2000;

struct backlog {
    uint64_t waiting;   /* Events that it has yet to get. */
    bool is_partial;    /* The count ended early: there may be more. */
    uint64_t oldest_ms; /* The time of the first of them; 0: none was found. */
    uint64_t gone;      /* Events after the position that have left the log, wanted or not. */
};

/* What follows the event with the number `position`. */
struct backlog backlog_count(struct catalog_txn *txn, const struct webhook_record *webhook,
                             uint64_t position);
/* Only its oldest_ms. This stops at the first event that waits. */
uint64_t backlog_oldest_ms(struct catalog_txn *txn, const struct webhook_record *webhook,
                           uint64_t position);

#endif
