#ifndef RAFT_PACE_H
#define RAFT_PACE_H

#include <stdint.h>
#include <uv.h>

/* While entries come quickly, two things that nobody waits for are put off for PACE_MS, so that
 * several entries share their cost:
 *
 * - A follower holds applied entries back from the machine's readers, because publishing costs more
 *   than applying. To them it looks like a follower that is a little behind, as any may be.
 * - The leader does not announce a commit (raft/announce.h), because the next entry will.
 *
 * consensus_read_index(), proposals and consensus_propose_announced() never wait for this,
 * consensus_wait_applied() only for a commit that another member was asked for. A machine without
 * publish() is not paced. */

struct consensus;

constexpr unsigned PACE_MS = 8;
/* The log is busy if so many entries come in PACE_MS, on average over a heartbeat interval. */
constexpr unsigned PACE_ENTRIES = 2;

struct pace {
    uv_timer_t timer;
    uint64_t n_entries; /* Applied since the last tick. */
    uint64_t held_from; /* The first entry that may not be published yet; 0: none. */
    uint64_t wanted;    /* Followers must learn of commits up to this index at once. */
    bool is_busy;
    bool has_put_off; /* The timer runs. */
};

/* The owner closes the timer. */
void pace_init(struct consensus *consensus);
/* Each heartbeat interval, before status and gossip tell the applied index: it also publishes. */
void pace_tick(struct consensus *consensus);

/* This entry is applied next. True: the machine may hold it back until consensus_publish(). */
bool pace_holds(struct consensus *consensus, uint64_t index);
/* The machine's readers see all entries up to this index. */
uint64_t pace_published(const struct consensus *consensus);

/* A follower was given this index in an answer, and will wait for it. */
void pace_want(struct consensus *consensus, uint64_t index);
/* A follower knows of commits up to told, and there are more. True: it can be told later. */
bool pace_puts_off(struct consensus *consensus, uint64_t told);

#endif
