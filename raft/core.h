#ifndef RAFT_CORE_H
#define RAFT_CORE_H

#include "base/bytes.h"
#include "raft/busy.h"
#include "raft/catch_up.h"
#include "raft/checkpoint.h"
#include "raft/consensus.h"
#include "raft/divergence.h"
#include "raft/envelope.h"
#include "raft/gossip.h"
#include "raft/guard.h"
#include "raft/health.h"
#include "raft/io.h"
#include "raft/links/frame.h"
#include "raft/membership.h"
#include "raft/pace.h"
#include "raft/propose.h"
#include "raft/read_index.h"
#include "raft/replay.h"
#include "raft/shrink.h"
#include "raft/slow_disk.h"
#include "raft/snapshot_watch.h"

#include <raft.h>

/* Shared by the files behind raft/consensus.h: libraft between the guard and the machine, and the
 * turn of the loop, which makes all calls that libraft does not allow from its own callbacks.
 * Private to raft/. */

struct peer_message;

enum consensus_life {
    LIFE_OPEN,     /* Files and listener are open, nothing runs. */
    LIFE_RUNNING,  /* raft_start() was called. */
    LIFE_HANDOVER, /* Stopping: another member is taking over leadership. */
    LIFE_CLOSING,  /* raft_close() was called, */
    LIFE_CLOSED    /* and is done; handles close. */
};

struct consensus {
    uv_loop_t *loop;
    uint64_t id;
    char cluster[HELLO_CLUSTER_MAX + 1];
    char address[HELLO_ADDRESS_MAX + 1];
    struct machine machine;
    struct disk_watch *disk_watch;
    bool (*is_retired)(void *data, uint64_t id);
    void (*advise)(void *data, enum exclusion kind, struct reason *out);
    void *data;
    _Atomic bool has_seceded;
    bool was_damaged; /* It started with EXCLUSION_DAMAGED. */
    unsigned election_timeout_ms, heartbeat_ms, snapshot_threshold, snapshot_trailing;
    enum consensus_life life;

    struct io io;
    struct guard guard;
    struct raft raft;
    struct raft_fsm fsm;
    void *view; /* The machine's frozen view of the snapshot under way. */
    bool wants_snapshot;
    uint64_t n_unsaved;         /* Commands applied since the last snapshot began. */
    uint64_t unsaved_bytes;     /* The size of their entries. */
    uint64_t snapshot_began_ms; /* The last snapshot, and how long it took. */
    uint64_t snapshot_took_ms;
    bool is_log_full, is_machine_full, is_low_space; /* is_low_space: one of the two. */
    /* Results of the last applied entry, for libraft's next callback. */
    struct buffer results[ENVELOPE_COMMANDS_MAX];
    size_t n_results;
    uint64_t n_commands; /* Applied since the start; a snapshot counts as COMMANDS_REMEMBERED. */

    uv_check_t check; /* The turn: after each poll of the loop, */
    uv_idle_t idle;   /* which does not sleep while this is active. */
    uv_timer_t timer; /* Deadlines, membership, status; each heartbeat. */
    unsigned open_handles;
    uint64_t stop_at_ms;
    void (*closed_cb)(void *data);
    void *closed_data;

    struct proposals proposals;
    struct reads reads;
    struct membership membership;
    struct gossip gossip;
    struct divergence divergence;
    struct health health;
    struct slow_disk slow_disk;
    struct replay replay;
    struct pace pace;
    struct busy busy;
    struct shrink shrink;
    struct checkpoint checkpoint;
    struct snapshot_watch snapshot_watch;
    struct catch_up catch_up;
    char *directory;
    uint64_t low_space_ms; /* When is_low_space changed. */
    uint64_t cut_off_ms;   /* When the majority became unreachable; 0: it is reachable. */
    uint64_t search_ms;    /* When to look for members elsewhere; 0: has majority and leader. */
    uint64_t alone_ms; /* When it began to wait for a first leader; 0: not waiting, or logged. */

    /* As last logged. */
    uint64_t leader, term;
    int state;
    uint64_t last_leader; /* The last known one, */
    uint64_t lost_ms;     /* and when the link to it broke. */
    /* The commit index that each member was told (raft/announce.h). */
    struct announced {
        uint64_t id, index;
    } announced[CONSENSUS_MEMBERS_MAX];
    bool has_moved; /* Role, leader or term changed; handled in the next turn. */

    uv_mutex_t status_lock; /* Guards the rest. */
    struct consensus_status status;
    uint64_t status_ms; /* When it was published, on the monotonic clock. */
    struct member_report report;
    uint64_t report_ms; /* Likewise; 0: there is none. */
};

/* Without a reachable majority, requests fail after waiting this long. */
constexpr unsigned CUT_OFF_PATIENCE_MS = 1000;

/* Schedule a run of the core. */
void core_schedule(struct consensus *consensus);
/* Append an entry without commands. False: libraft does not take it now. */
bool core_barrier(struct consensus *consensus);
/* This member leads, its term has a committed entry, and no hand-over is under way. */
bool core_leads(const struct consensus *consensus);
/* The known leader, which may be this member; 0: none. */
uint64_t core_leader(const struct consensus *consensus);
uint64_t core_now(const struct consensus *consensus);
/* Send an application frame. False: dropped. */
bool core_send(struct consensus *consensus, uint64_t to, unsigned kind,
               const struct peer_message *message);
/* The same for one of many frames. Call core_flush() after the last, before returning to the loop.
 */
bool core_gather(struct consensus *consensus, uint64_t to, unsigned kind,
                 const struct peer_message *message);
void core_flush(struct consensus *consensus);
/* The member's entry in the current configuration, or NULL. */
const struct raft_server *core_server(const struct consensus *consensus, uint64_t id);
size_t core_voters(const struct consensus *consensus);
bool core_is_voter(const struct consensus *consensus, uint64_t id);

#endif
