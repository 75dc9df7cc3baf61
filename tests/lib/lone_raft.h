#ifndef TESTS_LIB_LONE_RAFT_H
#define TESTS_LIB_LONE_RAFT_H

/* One libraft under the guard, with a raft_io that records its calls. The test plays the other
 * members and the disk. */

#include "base/assert.h"
#include "raft/guard.h"
#include "raft/guard_io.h"
#include "tests/lib/test.h"

#include <string.h>

constexpr int SERVERS = 3;

/* A state machine without state, for struct raft_fsm. */
int machine_apply(struct raft_fsm *fsm, const struct raft_buffer *buffer, void **result);
int machine_snapshot(struct raft_fsm *fsm, struct raft_buffer **buffers, unsigned *n);
int machine_restore(struct raft_fsm *fsm, struct raft_buffer *buffer);

struct recorder {
    struct raft_io io;
    struct raft_message sent[64];
    size_t n_sent;
    struct raft_io_append *appends[8];
    size_t n_appends;
    struct raft_io_snapshot_put *put;
    raft_io_tick_cb tick;
    raft_io_recv_cb recv;
    raft_io_close_cb close_cb;
    raft_time now;
    bool refuses;
    /* The result of load(): SERVERS voters at index 1, or in a snapshot of index 9, followed by
     * this many entries, each with one more voter. */
    unsigned more_voters;
    bool is_behind_snapshot;
    bool is_learner; /* The first server, which is under test. */
};

/* Voters with the ids 1..n. The caller closes the configuration. */
void voters_make(struct raft_configuration *configuration, unsigned n);

/* An entry with that configuration; is_learner: server 1 is a standby. The caller owns its buffer.
 */
struct raft_entry voters_entry(raft_term term, unsigned n, bool is_learner);

struct lone {
    struct recorder recorder;
    struct guard guard;
    struct raft raft;
    struct raft_fsm machine;
    raft_term entry_term; /* The term of lone_receive()'s entries; 0: that of their leader. */
};

/* Start the server. The arguments choose what the recorder loads: see its members. */
void lone_open_as(struct lone *lone, bool is_behind_snapshot, unsigned more_voters,
                  bool is_learner);
void lone_open_with(struct lone *lone, bool is_behind_snapshot, unsigned more_voters);
void lone_open(struct lone *lone);

/* Complete the oldest pending append. */
void lone_stored(struct lone *lone);

/* Complete all appends, and close the server. */
void lone_close(struct lone *lone);

/* Server 2 leads this term, and sends n commands of it after index previous of previous_term. */
void lone_receive(struct lone *lone, raft_term term, raft_index previous, raft_term previous_term,
                  unsigned n, size_t length, raft_index commit);

/* The last message that was sent, which must be the result of an AppendEntries. */
const struct raft_append_entries_result *last_result(const struct lone *lone);

#endif
