#include "raft/slow_disk.h"

#include "base/error.h"
#include "base/log.h"
#include "raft/consensus.h"
#include "raft/core.h"
#include "raft/health.h"

/* The highest index that a majority without this member has stored; 0: there is no such
 * majority. */
static uint64_t others_have(const struct consensus *consensus)
{
    const struct raft *raft = &consensus->raft;
    const struct raft_configuration *configuration = &raft->configuration;
    size_t needed = core_voters(consensus) / 2 + 1;
    uint64_t highest = 0;

    for (unsigned i = 0; i < configuration->n; i++) {
        uint64_t index = raft->leader_state.progress[i].match_index;
        size_t n = 0;

        for (unsigned k = 0; k < configuration->n; k++) {
            n += configuration->servers[k].role == RAFT_VOTER &&
                 configuration->servers[k].id != consensus->id &&
                 raft->leader_state.progress[k].match_index >= index;
        }
        highest = n >= needed && index > highest ? index : highest;
    }
    return highest;
}

static void hand_over(struct consensus *consensus, uint64_t waited_ms)
{
    struct reason why = {""};

    if (consensus_transfer(consensus, 0, &why) == OK) {
        LOG_WARN("this node's disk is slow: the other nodes waited %llu ms for the last log sync, "
                 "and also for earlier ones; transferring leadership",
                 (unsigned long long)waited_ms);
    } else {
        LOG_WARN("this node's disk is slow, but leadership cannot be transferred: %s", why.text);
    }
}

/* The others have waited for one sync. */
static void count_wait(struct consensus *consensus, uint64_t now, uint64_t waited_ms)
{
    struct slow_disk *slow = &consensus->slow_disk;

    if (waited_ms < SLOW_DISK_MS || now - slow->led_ms < SLOW_DISK_LED) {
        return;
    }
    if (slow->times == 0 || now - slow->first_ms > SLOW_DISK_WITHIN) {
        slow->times = 0;
        slow->first_ms = now;
    }
    slow->times += 1 + (unsigned)(waited_ms / SLOW_DISK_MORE);
    if (slow->times >= SLOW_DISK_TIMES) {
        slow->times = 0;
        hand_over(consensus, waited_ms);
    }
}

/* Also as a new leader, whose first entry may never be stored. */
static void hand_over_if_sick(struct consensus *consensus, uint64_t now)
{
    const struct health *health = &consensus->health;
    bool should_go = health->own == HEALTH_WORKER_HANGS ||
                     (health_has_bad_disk(health->own) && health->is_dispensable);
    struct reason why;

    if (consensus->raft.state == RAFT_LEADER && should_go && now >= consensus->slow_disk.again_ms &&
        consensus_transfer(consensus, 0, &why) == OK) {
        consensus->slow_disk.again_ms = now + 2 * (uint64_t)consensus->election_timeout_ms;
        LOG_WARN("this node is stepping down as leader, because %s", health_text(health->own));
    }
}

void slow_disk_forget_wait(struct consensus *consensus)
{
    consensus->slow_disk.index = 0;
}

void slow_disk_tick(struct consensus *consensus)
{
    struct slow_disk *slow = &consensus->slow_disk;
    uint64_t stored = consensus->raft.last_stored, now = core_now(consensus), index;

    hand_over_if_sick(consensus, now);
    if (!core_leads(consensus)) {
        *slow = (struct slow_disk){.again_ms = slow->again_ms};
        return;
    }
    slow->led_ms = slow->led_ms != 0 ? slow->led_ms : now;
    if (slow->index != 0 && stored >= slow->index) {
        slow->index = 0;
        count_wait(consensus, now, now - slow->since_ms);
    }
    index = others_have(consensus);
    if (slow->index == 0 && index > stored) {
        slow->index = index;
        slow->since_ms = now;
    }
}
