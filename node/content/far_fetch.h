#ifndef NODE_CONTENT_FAR_FETCH_H
#define NODE_CONTENT_FAR_FETCH_H

#include "raft/consensus.h"

/* Content crosses the link between two sites once: the first member in the site's order of the slot
 * fetches it from the other site, and the other members of the site then fetch it from that one. A
 * member is passed over unless its own recent report shows that it can do so.
 *
 * The members notice at different moments that the link has failed or returned. So a member that
 * does not reach the other site, or is behind with the log, is passed over only after that has
 * lasted for FAR_PATIENCE_MS while this node had the link. */

struct blob_record;
struct worker;

/* Enough for an attempt to connect that began during the outage, the next one, and a probe. */
constexpr unsigned FAR_PATIENCE_MS = 10000;

/* What this node has seen of the other members. It starts zeroed. */
struct far_watch {
    /* Private. The places are those of the members in the log's status. */
    struct far_straggler {
        uint64_t id; /* 0 if the member keeps up with this node. */
        uint64_t since_ms;
        bool is_overdue;
    } members[CONSENSUS_MEMBERS_MAX];
};

/* Updates the watch. Call it several times a second, with the monotonic time. */
void far_fetch_tick(struct worker *worker, struct far_watch *watch, uint64_t now_ms);
/* Returns true if this node should not fetch the blob yet, because its site has no copy that can be
 * read, and either the link is down or another member of the site is about to get one. Always false
 * without a second site. */
bool far_fetch_must_wait(struct worker *worker, const struct far_watch *watch,
                         const struct blob_record *blob);

/* The pure parts of these two. far lists the n_far members of the other site. */
void far_watch_update(struct far_watch *watch, const struct consensus_status *log,
                      const uint64_t *far, size_t n_far, uint64_t now_ms);
/* Returns true if the member can fetch the blob from the other site, or is likely to soon. */
bool far_watch_relies_on(const struct far_watch *watch, const struct consensus_status *log,
                         uint64_t id, const struct blob_record *blob);

#endif
