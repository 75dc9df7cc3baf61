#ifndef RAFT_HEALTH_H
#define RAFT_HEALTH_H

#include "raft/consensus.h"

/* Each member decides its own enum member_health, and tells the others (raft/gossip.h), so that all
 * say the same about it. The evidence is the disk's probe (base/disk_watch.h), the age of the log's
 * write under way, and how long committed entries have waited to be applied.
 *
 * A slow disk makes a member sick only in comparison: if the others are as slow, moving leadership
 * or clients to them would only add an outage. The limits grow with the election time-out, which
 * operators of slow machines raise.
 *
 * The leader's duties run on the worker that calls consensus_report(). If its report is overdue,
 * that worker hangs, whatever the reason. This too is a sickness only beside a healthy voter whose
 * report is fresh, so a single node and a cluster that is busy everywhere stay as they are.
 *
 * A member also looks whether the files of its log are still there, and takes a snapshot to replace
 * lost ones. It stays healthy meanwhile, since it has their content, and stores new entries. */

struct consensus;
struct gossip_state;

/* The least limit. It exceeds the pause between two probes plus that between two reports, so that a
 * stall of all disks shows in the others' reports before any member compares itself with them. */
constexpr unsigned HEALTH_STALL_MS = 2500;
/* Only a disk that is this many times as fast counts as better. */
constexpr unsigned HEALTH_FASTER_TIMES = 4;

struct health {
    enum member_health own;
    uint64_t disk_wait_ms;
    bool is_dispensable; /* A majority without this member has much faster disks. */
    bool has_lost_files; /* The log or its snapshot is incomplete on the disk. */
    /* Private. */
    uint64_t check_ms, snapshot_ms; /* When to look for lost files, and to replace them, again. */
    uint64_t due_index, due_ms;     /* A committed entry that is not applied yet, and since when. */
    uint64_t report_ms, tick_ms, silent_ms; /* The last report and tick, and see the evidence. */
};

/* What the decision depends on. Times are in milliseconds. */
struct health_evidence {
    uint64_t stall_ms; /* health_stall_ms() */
    uint64_t disk_wait_ms, behind_ms;
    uint64_t silent_ms; /* How long the log has run since the last consensus_report(). */
    bool is_failing;
    size_t n_voters;
    struct health_of_other {
        enum member_health health; /* HEALTH_UNKNOWN if its report is old. */
        uint64_t disk_wait_ms, told_ms_ago;
        bool has_fresh_report;       /* Its worker has reported within stall_ms. */
    } others[CONSENSUS_MEMBERS_MAX]; /* The other voters. */
    size_t n_others;
};

/* Pure. Sets own, disk_wait_ms and is_dispensable. */
void health_decide(const struct health_evidence *evidence, struct health *health);
/* At every tick. */
void health_tick(struct consensus *consensus);
/* A disk that keeps a member waiting for so long is slow. */
uint64_t health_stall_ms(const struct consensus *consensus);
/* Return the health of any member, or HEALTH_UNKNOWN if its last report is old. */
enum member_health health_of(const struct consensus *consensus, uint64_t id);

#endif
