#ifndef RAFT_SNAPSHOT_ALONE_H
#define RAFT_SNAPSHOT_ALONE_H

/* libraft 0.15 takes a snapshot only after it has applied an entry. A member without a leader gets
 * none, but it needs a snapshot most urgently then: if its files are lost or damaged, its memory
 * may hold the last copy of the state. So it takes the snapshot that consensus_snapshot() has asked
 * for by itself, and notes it in libraft's fields as if libraft had taken it. */

struct consensus;

void snapshot_alone_tick(struct consensus *consensus);

#endif
