#include "raft/pace.h"

#include "raft/consensus.h"
#include "raft/core.h"

#include <raft.h>

static void timer_cb(uv_timer_t *timer)
{
    struct consensus *consensus = timer->data;

    consensus->pace.has_put_off = false;
    consensus_publish(consensus);
    pace_want(consensus, consensus->raft.commit_index);
    core_schedule(consensus);
}

/* False: nothing may be put off now. */
static bool put_off(struct consensus *consensus)
{
    struct pace *pace = &consensus->pace;

    if (!pace->is_busy || consensus->life != LIFE_RUNNING) {
        return false;
    }
    if (!pace->has_put_off) {
        pace->has_put_off = true;
        uv_timer_start(&pace->timer, timer_cb, PACE_MS, 0);
    }
    return true;
}

void pace_init(struct consensus *consensus)
{
    uv_timer_init(consensus->loop, &consensus->pace.timer);
    consensus->pace.timer.data = consensus;
}

void pace_tick(struct consensus *consensus)
{
    struct pace *pace = &consensus->pace;

    consensus_publish(consensus);
    pace->is_busy = consensus->machine.publish != NULL &&
                    pace->n_entries * PACE_MS >= (uint64_t)PACE_ENTRIES * consensus->heartbeat_ms;
    pace->n_entries = 0;
}

/* --- at a follower: publishing ---------------------------------------------------------------- */

bool pace_holds(struct consensus *consensus, uint64_t index)
{
    struct pace *pace = &consensus->pace;

    pace->n_entries++;
    /* Where the state's hash is recorded, the machine must have published exactly that entry. */
    if (consensus->raft.state != RAFT_FOLLOWER || index % DIVERGENCE_INTERVAL == 0 ||
        !put_off(consensus)) {
        pace->held_from = 0; /* The machine publishes the earlier ones with this one. */
        return false;
    }
    if (pace->held_from == 0) {
        pace->held_from = index;
    }
    return true;
}

uint64_t pace_published(const struct consensus *consensus)
{
    uint64_t held_from = consensus->pace.held_from;

    return held_from != 0 ? held_from - 1 : consensus->raft.last_applied;
}

void consensus_publish(struct consensus *consensus)
{
    if (consensus->pace.held_from != 0) {
        consensus->pace.held_from = 0;
        consensus->machine.publish(consensus->machine.data);
    }
}

/* --- at the leader: announcing ---------------------------------------------------------------- */

void pace_want(struct consensus *consensus, uint64_t index)
{
    if (index > consensus->pace.wanted) {
        consensus->pace.wanted = index;
    }
}

bool pace_puts_off(struct consensus *consensus, uint64_t told)
{
    return told >= consensus->pace.wanted && put_off(consensus);
}
