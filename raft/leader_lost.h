#ifndef RAFT_LEADER_LOST_H
#define RAFT_LEADER_LOST_H

#include <stdint.h>

struct consensus;

/* The link to the leader broke, so its process has probably ended. A follower does not wait for the
 * rest of its election time-out, during which it would also refuse the pre-votes of others. It
 * forgets the leader and soon asks for pre-votes. The voters take turns in the order of the
 * configuration, so that they do not split the vote. This is safe whatever the reason: if the
 * leader is alive, the others refuse the pre-vote, and its heartbeats count again once the link is
 * up. */
void leader_lost(struct consensus *consensus);
/* Term and vote are durable now, which took so many milliseconds. That time does not count towards
 * the election time-out. A candidate also waits as long as the others may need to store their
 * votes. */
void election_on_vote_stored(struct consensus *consensus, uint64_t took_ms);
/* At every tick: on a slow link, heartbeats wait behind entries. While these move, a follower
 * counts its leader as heard, and a leader its follower. A leader also counts a follower that is
 * busy, or that answers while the leader is (transport_send_busy()). */
void leader_check_transfers(struct consensus *consensus);
/* The member id says that it leads in this term and is busy (raft/busy.h). This counts as a
 * heartbeat if it is the leader that this member follows in the same term. */
void leader_on_busy(struct consensus *consensus, uint64_t id, uint64_t term);
/* At every tick: a pre-vote binds nobody, so ask again soon after a refusal, but only after all
 * other voters had their turn. A voter may refuse only because it has not noticed yet that the
 * leader is gone. */
void election_check_pre_vote(struct consensus *consensus);
/* At every tick: forget a leader that was silent for an election time-out, even on a member that is
 * not a voter. A configuration that has not reached it yet may make it one, and then it must not
 * refuse its vote for ever. */
void leader_check_timeout(struct consensus *consensus);
/* At every tick: after some seconds without a majority or without a leader, look for the others at
 * further addresses (transport_set_lost()). A majority alone does not end the search: if it lacks
 * the leader, the leader may not know where this member is either. */
void leader_check_search(struct consensus *consensus);

#endif
