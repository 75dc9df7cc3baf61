#ifndef NODE_REMOTES_MIRRORS_QUARANTINES_H
#define NODE_REMOTES_MIRRORS_QUARANTINES_H

#include "base/bytes.h"
#include "base/error.h"
#include "node/core/control/control.h"
#include "node/remotes/ask.h"
#include "promotion/holds/followed_holds.h"

/* Gets the quarantines of the Caisson that a mirror follows, and sets and lifts their copies here
 * (promotion/holds/followed_holds.h). Runs on the home worker (node/remotes/remotes.h). */

struct quarantines_fetch;
struct worker;

typedef void (*quarantines_fetch_cb)(struct quarantines_fetch *fetch);

/* Kept by its owner until the callback. */
struct quarantines_fetch {
    void *data; /* The owner's. */
    /* OK even if the other cluster refuses its list, which is logged: then nothing changes. */
    enum error error;
    struct reason why;
    /* Private. */
    struct worker *worker;
    quarantines_fetch_cb cb;
    struct hold_follower follower;
    struct buffer changes; /* struct hold_change, ... */
    size_t next;
    struct remote_ask ask;
    struct control_propose propose;
    bool is_canceled;
    bool has_failed; /* The log has refused a change. */
};

/* remote: needed only during the call; the follower's texts until the callback, which never runs
 * inside the call. */
void quarantines_fetch_start(struct worker *worker, struct quarantines_fetch *fetch,
                             struct bytes remote, const struct hold_follower *follower,
                             quarantines_fetch_cb cb);
/* The node is stopping: end it as soon as the current request has ended. */
void quarantines_fetch_cancel(struct quarantines_fetch *fetch);

#endif
