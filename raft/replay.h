#ifndef RAFT_REPLAY_H
#define RAFT_REPLAY_H

#include <stdint.h>

/* libraft applies all committed entries in one go. For a member that was restarted, these are all
 * commands since its newest snapshot: for seconds it answers no vote, stores nothing for the leader
 * and, as the leader, is not heard. If another member fails then, the cluster takes no writes. So
 * each turn of the loop applies entries for a limited time, and the next one continues.
 *
 * libraft also applies nothing before a leader reports the commit index. Until then, a member that
 * restarts without a majority would show an empty registry, so it begins with the entries that it
 * knew to be committed before it stopped (raft/disk/commit_mark.h). */

struct consensus;
struct raft_append_entries;

struct replay {
    /* Private. */
    uint64_t committed;             /* libraft's real commit index, if greater. */
    uint64_t barrier, barrier_term; /* The last entry proposed to continue. */
    uint64_t noted, due_ms;         /* The last index recorded on disk; when to check again. */
};

/* Before the machine applies the entry at index: make it the last one of this turn if the turn has
 * lasted long enough. */
void replay_limit(struct consensus *consensus, uint64_t index);
/* After raft_start(): restore the commit index that was known before the last stop. */
void replay_begin(struct consensus *consensus);
/* From time to time, record the commit index on disk. */
void replay_note(struct consensus *consensus);
/* In every turn: continue. */
void replay_turn(struct consensus *consensus);
/* The highest index known to be committed. */
uint64_t replay_committed(const struct consensus *consensus);
/* True if the request would replace a committed entry that is not applied yet. libraft checks only
 * those up to its own commit index. */
bool replay_is_contradicted(const struct consensus *consensus,
                            const struct raft_append_entries *request);
/* Many committed entries still wait to be applied here: others can lead sooner. */
bool replay_is_behind(const struct consensus *consensus);

#endif
