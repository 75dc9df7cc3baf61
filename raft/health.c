#include "raft/health.h"

#include "base/disk_watch.h"
#include "base/log.h"
#include "raft/core.h"
#include "raft/disk/storage.h"
#include "raft/gossip.h"

#include <inttypes.h>
#include <string.h>

constexpr unsigned STALL_TIMEOUTS = 4; /* Election time-outs. */
constexpr unsigned BEHIND_STALLS = 2;
constexpr unsigned HANG_STALLS = 3;
constexpr unsigned TICK_COUNTS_MS = 500; /* A longer gap between two ticks counts only as this. */
constexpr unsigned SNAPSHOT_AGAIN_MS =
    5000; /* After a snapshot that did not replace the lost files. */

static_assert(HEALTH_STALL_MS > DISK_WATCH_MS + GOSSIP_MS, "see HEALTH_STALL_MS");

static const struct {
    const char *name, *text;
} words[HEALTH_N] = {
    [HEALTH_UNKNOWN] = {"unknown", "it has not reported its health recently"},
    [HEALTH_GOOD] = {"good", "it is storing and applying changes"},
    [HEALTH_DISK_SLOW] = {"disk_slow", "its disk is slow"},
    [HEALTH_BEHIND] = {"behind", "it is catching up with the log"},
    [HEALTH_DISK_HANGS] = {"disk_hangs", "its disk hangs or is very slow"},
    [HEALTH_DISK_FAILS] = {"disk_fails", "its disk fails to write or to read"},
    [HEALTH_STUCK] = {"stuck", "its log has stopped advancing, probably because its disk hangs"},
    [HEALTH_WORKER_HANGS] = {"worker_hangs", "its first worker thread has stopped responding"},
};

const char *health_name(enum member_health health)
{
    return words[health].name;
}

enum member_health health_of_name(const char *name)
{
    for (enum member_health health = HEALTH_UNKNOWN; health < HEALTH_N; health++) {
        if (strcmp(words[health].name, name) == 0) {
            return health;
        }
    }
    return HEALTH_UNKNOWN;
}

const char *health_text(enum member_health health)
{
    return words[health].text;
}

bool health_is_reported(enum member_health health)
{
    return health != HEALTH_UNKNOWN && health != HEALTH_STUCK;
}

bool health_has_bad_disk(enum member_health health)
{
    return health == HEALTH_DISK_HANGS || health == HEALTH_DISK_FAILS || health == HEALTH_STUCK;
}

bool health_is_sick(enum member_health health)
{
    return health_has_bad_disk(health) || health == HEALTH_BEHIND || health == HEALTH_WORKER_HANGS;
}

/* --- the decision ----------------------------------------------------------------------------- */

static bool has_better_disk(const struct health_of_other *other, const struct health_evidence *own)
{
    uint64_t wait_ms = own->is_failing ? UINT64_MAX : own->disk_wait_ms;

    if (other->health == HEALTH_UNKNOWN || health_has_bad_disk(other->health)) {
        return false;
    }
    /* It must have finished a probe after this member's wait began. */
    return other->disk_wait_ms <= wait_ms / HEALTH_FASTER_TIMES &&
           other->disk_wait_ms + other->told_ms_ago + DISK_WATCH_MS < wait_ms;
}

/* A slow disk normally counts as hung only if a majority of the voters have disks that are four
 * times as fast. Now suppose that two of three nodes have slow disks. The fast node is not a
 * majority on its own, so the cluster still needs a slow node. A slow node then reports itself
 * not ready only when its disk takes three times as long as the limit (stall_ms). The same
 * applies to a node that hears no other voter. */
void health_decide(const struct health_evidence *evidence, struct health *health)
{
    uint64_t wait_ms = evidence->disk_wait_ms;
    bool is_slow = wait_ms >= evidence->stall_ms;
    size_t n_better = 0, n_heard = 0, n_working = 0;

    for (size_t i = 0; i < evidence->n_others; i++) {
        n_better += has_better_disk(&evidence->others[i], evidence);
        n_working += evidence->others[i].has_fresh_report &&
                     !health_is_sick(evidence->others[i].health);
        n_heard += evidence->others[i].health != HEALTH_UNKNOWN;
    }
    health->disk_wait_ms = wait_ms;
    health->is_dispensable = n_better > evidence->n_voters / 2;
    if (evidence->is_failing) {
        health->own = HEALTH_DISK_FAILS;
    } else if ((is_slow && health->is_dispensable) ||
               (wait_ms >= HANG_STALLS * evidence->stall_ms && (n_better > 0 || n_heard == 0))) {
        health->own = HEALTH_DISK_HANGS;
    } else if (evidence->silent_ms >= HANG_STALLS * evidence->stall_ms + wait_ms && n_working > 0) {
        health->own = HEALTH_WORKER_HANGS;
    } else if (evidence->behind_ms >= BEHIND_STALLS * (evidence->stall_ms + wait_ms)) {
        health->own = HEALTH_BEHIND;
    } else {
        health->own = is_slow ? HEALTH_DISK_SLOW : HEALTH_GOOD;
    }
}

/* --- the evidence ----------------------------------------------------------------------------- */

uint64_t health_stall_ms(const struct consensus *consensus)
{
    uint64_t stall_ms = (uint64_t)STALL_TIMEOUTS * consensus->election_timeout_ms;

    return stall_ms > HEALTH_STALL_MS ? stall_ms : HEALTH_STALL_MS;
}

enum member_health health_of(const struct consensus *consensus, uint64_t id)
{
    const struct gossip_state *state = gossip_of(consensus, id);

    if (id == consensus->id) {
        return consensus->health.own;
    }
    return state != NULL && state->heard_ms != 0 &&
                   core_now(consensus) - state->heard_ms <= GOSSIP_MS + health_stall_ms(consensus)
               ? state->health
               : HEALTH_UNKNOWN;
}

/* Returns the highest commit index that another voter has reported lately. */
static uint64_t look_at_others(const struct consensus *consensus, struct health_evidence *out)
{
    const struct raft_configuration *configuration = &consensus->raft.configuration;
    uint64_t committed = 0;

    for (unsigned i = 0; i < configuration->n && i < CONSENSUS_MEMBERS_MAX; i++) {
        const struct raft_server *server = &configuration->servers[i];
        const struct gossip_state *state = gossip_of(consensus, server->id);
        enum member_health health = health_of(consensus, server->id);
        uint64_t told_ms_ago;

        if (server->role != RAFT_VOTER || server->id == consensus->id || health == HEALTH_UNKNOWN) {
            continue;
        }
        told_ms_ago = core_now(consensus) - state->heard_ms;
        out->others[out->n_others++] = (struct health_of_other){
            health, state->disk_wait_ms, told_ms_ago,
            state->links.has_report && !state->is_leaving &&
                state->links.reported_ms_ago + told_ms_ago <= out->stall_ms};
        if (state->progress.commit_index > committed) {
            committed = state->progress.commit_index;
        }
    }
    return committed;
}

static uint64_t time_behind(struct consensus *consensus, uint64_t committed)
{
    struct health *health = &consensus->health;
    uint64_t now = core_now(consensus), own = consensus->raft.commit_index;

    /* The member that reported the entry may have stopped for good, because all others were
     * restored to an earlier state. Then the entry never comes. */
    if (health->due_index > committed && health->due_index > own) {
        health->due_index = committed > own ? committed : own;
    }
    /* Without a leader nothing can be applied, and that is no fault of this member. */
    if (raft_last_applied(&consensus->raft) >= health->due_index || consensus->leader == 0) {
        health->due_index = committed;
        health->due_ms = now;
    }
    return now - health->due_ms;
}

/* A pause of the whole process or machine does not count, because it stops the ticks as well. */
static uint64_t time_silent(struct consensus *consensus)
{
    struct health *health = &consensus->health;
    uint64_t now = core_now(consensus), gap_ms = now - health->tick_ms, report_ms;

    uv_mutex_lock(&consensus->status_lock);
    report_ms = consensus->report_ms;
    uv_mutex_unlock(&consensus->status_lock);
    health->silent_ms += gap_ms < TICK_COUNTS_MS ? gap_ms : TICK_COUNTS_MS;
    if (report_ms == 0 || report_ms != health->report_ms || consensus->gossip.is_leaving) {
        health->silent_ms = 0;
    }
    health->report_ms = report_ms;
    health->tick_ms = now;
    return health->silent_ms;
}

static void log_change(const struct health *health, enum member_health before,
                       const struct disk_state *disk)
{
    if (health->own == HEALTH_DISK_FAILS && disk->failure == 0) {
        LOG_ERROR("this node is not ready, because it cannot replace lost files of its log");
    } else if (health->own == HEALTH_DISK_FAILS) {
        LOG_ERROR("this node is not ready, because a test of its disk fails: %s: %s",
                  disk->directory, strerror(disk->failure));
    } else if (health->own == HEALTH_DISK_HANGS) {
        LOG_ERROR("this node is not ready, because its disk hangs or is very slow: it has waited "
                  "%" PRIu64 " ms for a write or a read",
                  health->disk_wait_ms);
    } else if (health->own == HEALTH_DISK_SLOW) {
        LOG_WARN("this node's disk is slow: a write or a read has taken %" PRIu64 " ms",
                 health->disk_wait_ms);
    } else if (health->own == HEALTH_WORKER_HANGS) {
        LOG_ERROR("this node is not ready, because %s", health_text(health->own));
    } else if (health->own == HEALTH_BEHIND) {
        LOG_WARN("this node is not ready until it has caught up with the log");
    } else if (before != HEALTH_UNKNOWN) {
        LOG_INFO("this node is healthy again");
    }
}

static enum storage_files look_at_files(struct consensus *consensus)
{
    enum storage_files files = storage_files(consensus->io.storage);
    struct health *health = &consensus->health;
    uint64_t now = core_now(consensus);

    if (now >= health->check_ms || files == STORAGE_FILES_NEED_CHECK) {
        health->check_ms = now + DISK_WATCH_MS;
        storage_check_files(consensus->io.storage);
    }
    if (files == STORAGE_FILES_NEED_SNAPSHOT && now >= health->snapshot_ms &&
        consensus_snapshot(consensus) == OK) {
        health->snapshot_ms = now + SNAPSHOT_AGAIN_MS;
    }
    if (files == STORAGE_FILES_WHOLE) {
        health->snapshot_ms = 0;
    }
    health->has_lost_files = files != STORAGE_FILES_WHOLE;
    return files;
}

void health_tick(struct consensus *consensus)
{
    struct health_evidence evidence = {.stall_ms = health_stall_ms(consensus),
                                       .n_voters = core_voters(consensus)};
    struct health *health = &consensus->health;
    enum member_health before = health->own;
    uint64_t log_wait_ms = storage_wait_ms(consensus->io.storage);
    struct disk_state disk = {.wait_ms = 0};

    if (consensus->disk_watch != NULL) {
        disk = disk_watch_look(consensus->disk_watch);
        evidence.is_failing = look_at_files(consensus) == STORAGE_FILES_BLOCKED ||
                              disk.failure != 0;
    }
    evidence.disk_wait_ms = disk.wait_ms > log_wait_ms ? disk.wait_ms : log_wait_ms;
    evidence.behind_ms = time_behind(consensus, look_at_others(consensus, &evidence));
    evidence.silent_ms = time_silent(consensus);
    health_decide(&evidence, health);
    consensus->guard.is_log_stalled = log_wait_ms >= evidence.stall_ms;
    if (health->own != before) {
        log_change(health, before, &disk);
        gossip_hurry(consensus);
    }
}
