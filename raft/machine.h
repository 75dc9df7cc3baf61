#ifndef RAFT_MACHINE_H
#define RAFT_MACHINE_H

#include <raft.h>
#include <stdint.h>

/* Translates libraft's state machine calls to struct machine (raft/consensus.h): unpacks entries,
 * skips those that the machine already has, and turns snapshots into frozen views and files. */

struct consensus;

/* data of the result is consensus. */
struct raft_fsm machine_fsm(struct consensus *consensus);
/* An entry that is in the log, borrowed until the log changes. */
const struct raft_entry *machine_entry(const struct consensus *consensus, uint64_t index);
/* The term of an entry in the log. */
uint64_t machine_term_of(const struct consensus *consensus, uint64_t index);
/* Drop the results of the last applied entry. */
void machine_forget_results(struct consensus *consensus);
/* How many entries stay behind a snapshot at index, for members that lag: of those in memory, as
 * many as configured, or as reach bytes_max, and more for a member that is catching up
 * (raft/catch_up.h). Never 0, which marks the leader's snapshot. */
unsigned machine_trailing(const struct consensus *consensus, uint64_t index, uint64_t bytes_max);
/* Tells libraft that the newest snapshot has this index, and drops all but `trailing` of the
 * entries up to it from memory. */
void machine_note_snapshot(struct consensus *consensus, uint64_t index, unsigned trailing);

#endif
