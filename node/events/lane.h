#ifndef NODE_EVENTS_LANE_H
#define NODE_EVENTS_LANE_H

#include "node/events/event.h"
#include "node/events/post.h"
#include "store/catalog/events/webhooks.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* What the leader knows of one webhook beyond its stored state: the event whose turn it is, when to
 * try it, and the progress that is yet to be stored. No clock and no network: the sender has those.
 * A lane starts as zeros, and holds two events at most, however far behind it is. */

struct catalog_txn;

#define LANE_PAUSE_MIN_MS 1000u
#define LANE_PAUSE_MAX_MS 300000u
#define LANE_ASKED_MAX_MS 3600000u /* Of Retry-After. */
/* A position that only passed unwanted events is stored after this many: seldom, but long before
 * the next leader would think that they were dropped. */
#define LANE_UNSTORED_MAX 1000u

struct lane_skip {
    uint64_t number, time_ms;
    char why[WEBHOOK_ERROR_MAX + 1];
};

struct lane {
    uint64_t due_ms; /* On the steady clock: no attempt before. */
    /* Private. */
    bool is_loaded;
    uint64_t generation, revision;
    uint64_t position; /* As in struct webhook_state, like the next three. */
    uint64_t dropped, failing_since_ms;
    char error[WEBHOOK_ERROR_MAX + 1];
    uint64_t examined; /* The events up to this number are done, unwanted, or in next. */
    uint64_t to_store; /* The stored position must get this far: past all wanted events. */
    struct event next[2];
    size_t n_next;
    unsigned failures; /* In a row. */
    struct lane_skip skips[WEBHOOK_SKIPPED_MAX];
    size_t n_skips;
};

/* Release the lane, which is then as new. */
void lane_forget(struct lane *lane);
/* Call it first in each transaction. True: the lane is new, or the webhook was changed or set to
 * another position, so an attempt that is under way no longer counts, and the next one is due. */
bool lane_follow(struct lane *lane, const struct webhook_record *webhook,
                 const struct webhook_state *stored);

/* The event whose turn it is, borrowed until the lane changes. NULL: there is none, unless *work is
 * used up (see struct event_walk). */
const struct event *lane_next(struct lane *lane, struct catalog_txn *txn,
                              const struct webhook_record *webhook, size_t *work);
/* That event needs no request. */
void lane_pass(struct lane *lane);
/* An attempt to send that event has ended. True: this is news, a skip or another error than before,
 * or the end of one. */
bool lane_settle(struct lane *lane, const struct post_outcome *outcome, uint64_t steady_ms,
                 uint64_t time_ms);

/* True if there is progress worth storing, which out then borrows from the lane. */
bool lane_progress(const struct lane *lane, const struct webhook_state *stored,
                   struct webhook_state *out);

#endif
