#include "raft/slow_disk.h"

#include "base/error.h"
#include "base/log.h"
#include "raft/consensus.h"
#include "raft/core.h"
#include "raft/disk/storage.h"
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

static void step_down(struct consensus *consensus, uint64_t now, const char *cause)
{
    struct reason why;

    if (consensus->raft.state == RAFT_LEADER && now >= consensus->slow_disk.again_ms &&
        consensus_transfer(consensus, 0, &why) == OK) {
        consensus->slow_disk.again_ms = now + 2 * (uint64_t)consensus->election_timeout_ms;
        LOG_WARN("this node is stepping down as leader, because %s", cause);
    }
}

/* Also as a new leader, whose first entry may never be stored. */
static void hand_over_if_sick(struct consensus *consensus, uint64_t now)
{
    const struct health *health = &consensus->health;

    if (health->own == HEALTH_WORKER_HANGS ||
        (health_has_bad_disk(health->own) && health->is_dispensable)) {
        step_down(consensus, now, health_text(health->own));
    }
}

/* Only a new entry is chosen, since the others' time for an older one is not known. */
static void observe_entry(struct consensus *consensus, uint64_t now)
{
    struct slow_disk *slow = &consensus->slow_disk;
    uint64_t stored = consensus->raft.last_stored, last = raft_last_index(&consensus->raft);

    if (slow->entry.index <= stored) {
        bool is_new = slow->last_index != 0 && last > slow->last_index && last > stored;

        slow->entry = (struct slow_entry){.index = is_new ? last : 0, .seen_ms = now};
    }
    slow->last_index = last;
    if (slow->entry.index != 0 && slow->entry.others_ms == 0 &&
        others_have(consensus) >= slow->entry.index) {
        slow->entry.others_ms = now;
    }
}

/* The write's age comes from the log's thread, so a busy loop does not add to it. */
static void hand_over_if_hung(struct consensus *consensus, uint64_t now)
{
    const struct slow_entry *entry = &consensus->slow_disk.entry;
    uint64_t limit_ms = (uint64_t)consensus->election_timeout_ms * SLOW_DISK_HUNG_PERCENT / 100;
    uint64_t wait_ms = entry->others_ms != 0 ? storage_wait_ms(consensus->io.storage) : 0;

    if (wait_ms >= limit_ms && wait_ms >= SLOW_DISK_HUNG_MS &&
        wait_ms >= HEALTH_FASTER_TIMES * (entry->others_ms - entry->seen_ms)) {
        step_down(consensus, now, "its write to the log hangs, while the others' have ended");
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
    observe_entry(consensus, now);
    if (slow->index != 0 && stored >= slow->index) {
        slow->index = 0;
        count_wait(consensus, now, now - slow->since_ms);
    }
    index = others_have(consensus);
    if (slow->index == 0 && index > stored) {
        slow->index = index;
        slow->since_ms = now;
    }
    hand_over_if_hung(consensus, now);
}
