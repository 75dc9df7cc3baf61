#ifndef RAFT_ANNOUNCE_H
#define RAFT_ANNOUNCE_H

#include <stdint.h>

struct consensus;

/* Tell followers of a commit at once. With libraft alone they learn it from the next entry or
 * heartbeat, so that a write through a follower sees its own result only a heartbeat later. Each
 * follower is told once it has stored the committed entry, because libraft forgets a commit index
 * that arrives earlier. Call it once a turn, at the leader; it sends nothing while an entry that
 * carries the commit index is on its way, and in a busy log only what somebody waits for
 * (raft/pace.h). */
void announce_commit(struct consensus *consensus);
/* At the leader: tell the followers that have stored this committed entry, however busy the log
 * is. */
void announce_now(struct consensus *consensus, uint64_t index);

#endif
