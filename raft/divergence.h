#ifndef RAFT_DIVERGENCE_H
#define RAFT_DIVERGENCE_H

#include <stdint.h>

/* Finds members whose state differs: at the same applied index all must have the same one. With its
 * gossip (raft/gossip.h) each member sends hashes of its state at points that all of them pass
 * (every DIVERGENCE_INTERVAL entries) and at its current index. If a majority of the voters agree
 * on another state than this member's, it stops (fail_stop), because it would give answers that the
 * cluster never decided. If fewer differ, it cannot know which side is right: it logs the
 * difference and continues. A member neither sends nor compares hashes until it knows that its log
 * is the leader's. Points are kept in memory only. */

struct buffer;
struct consensus;
struct unpacker;

constexpr unsigned DIVERGENCE_INTERVAL = 1024;
constexpr unsigned STATE_HASH_SIZE = 65; /* 64 hex digits and NUL. */
/* The number of own points that are kept, to compare with members ahead or behind, and that are
 * sent. */
constexpr unsigned STATE_POINTS_OWN = 16;
constexpr unsigned STATE_POINTS_TOLD = 4;

struct state_point {
    uint64_t index; /* 0: none. */
    char hash[STATE_HASH_SIZE];
};

/* The last points received from one member. */
struct told_points {
    struct state_point points[STATE_POINTS_TOLD];
    uint64_t agrees_at;  /* The newest index at which it is known to have this member's state. */
    uint64_t differs_at; /* A later index at which it differs; 0: none. */
};

struct divergence {
    /* Private. */
    struct state_point own[STATE_POINTS_OWN]; /* A ring. */
    unsigned next;
};

/* The machine has applied the entry at index. */
void divergence_applied(struct consensus *consensus, uint64_t index);
/* The machine's state was replaced: the points of the old one no longer count. */
void divergence_forget(struct consensus *consensus);

/* Add the current point, then append the newest ones as one value, [index, hash, ...]. */
void divergence_pack(struct consensus *consensus, struct buffer *out);
/* Read that value. False: unpack_status() reports an error, or the content is ill-formed. */
bool divergence_unpack(struct unpacker *in, struct told_points *out);
/* Compare, after either side has new points; stops the process if a majority has another state. */
void divergence_check(struct consensus *consensus);
/* Number of members whose newest known state differs from this one's. */
unsigned divergence_count(const struct consensus *consensus);

#endif
