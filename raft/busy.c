/* See busy.h. consensus_note_progress() usually runs inside libraft's apply callback, so it only
 * reads libraft's state. A link that fails in one of its writes reports that in a later turn. */

#include "raft/busy.h"

#include "base/clock.h"
#include "base/log.h"
#include "raft/consensus.h"
#include "raft/core.h"
#include "raft/gossip.h"
#include "raft/io.h"
#include "raft/links/transport.h"
#include "raft/slow_disk.h"
#include "raft/status.h"

#include <inttypes.h>

static void set_busy_since(struct consensus *consensus, uint64_t since_ms)
{
    consensus->busy.since_ms = since_ms;
    consensus->io.is_timer_held = since_ms != 0;
    if (consensus->io.transport != NULL) {
        transport_set_unread_since(consensus->io.transport, since_ms);
    }
}

static void send_signs(struct consensus *consensus, uint64_t now)
{
    const struct raft *raft = &consensus->raft;
    struct busy *busy = &consensus->busy;

    transport_send_busy(consensus->io.transport,
                        raft->state == RAFT_LEADER ? raft->current_term : 0);
    status_renew(consensus);
    if (now - busy->report_ms >= GOSSIP_MS) {
        busy->report_ms = now;
        gossip_while_busy(consensus);
    }
}

void consensus_note_progress(struct consensus *consensus)
{
    struct busy *busy = &consensus->busy;
    uint64_t began_ms = busy->is_this_turn ? busy->since_ms : core_now(consensus);
    uint64_t now = clock_monotonic_ms();

    if (now < began_ms + consensus->heartbeat_ms ||
        (consensus->life != LIFE_RUNNING && consensus->life != LIFE_HANDOVER)) {
        return;
    }
    if (!busy->is_this_turn) {
        busy->is_this_turn = true;
        set_busy_since(consensus, began_ms);
        slow_disk_forget_wait(consensus);
        busy->sign_ms = busy->report_ms = began_ms;
    }
    if (now - busy->sign_ms < consensus->heartbeat_ms) {
        return;
    }
    if (now - began_ms <= busy->limit_ms) {
        send_signs(consensus, now);
    } else if (busy->sign_ms - began_ms <= busy->limit_ms) {
        LOG_WARN("changing the metadata has blocked this node's Raft log for %" PRIu64
                 " ms; the other nodes will treat this node as failed until that ends",
                 now - began_ms);
    }
    busy->sign_ms = now;
}

/* If the member id was heard in the busy turn, moves *heard_ms to when its bytes were last read. */
static void correct_time(const struct consensus *consensus, uint64_t id, uint64_t *heard_ms)
{
    uint64_t now = core_now(consensus);
    struct transport_peer peer;

    if (*heard_ms >= consensus->busy.since_ms &&
        transport_peer(consensus->io.transport, id, &peer) && peer.heard_ms > *heard_ms) {
        *heard_ms = peer.heard_ms < now ? peer.heard_ms : now;
    }
}

/* The loop's time stands still within a turn, so messages that were read after the long work were
 * noted with the time before it. The next poll may find no newer ones. */
static void correct_times(struct consensus *consensus)
{
    struct raft *raft = &consensus->raft;
    uint64_t heard_ms = consensus->guard.heard;

    for (size_t i = 0; i < GOSSIP_STATES_MAX; i++) {
        struct gossip_state *state = &consensus->gossip.members[i];

        correct_time(consensus, state->id, &state->heard_ms);
    }
    if (raft->state == RAFT_FOLLOWER) {
        correct_time(consensus, raft->follower_state.current_leader.id, &heard_ms);
        consensus->guard.heard = heard_ms;
        if (heard_ms > raft->election_timer_start) {
            raft->election_timer_start = heard_ms;
        }
    }
}

bool busy_puts_off_tick(struct consensus *consensus)
{
    consensus->busy.is_tick_due = consensus->busy.since_ms != 0;
    if (consensus->busy.is_tick_due && consensus->life == LIFE_RUNNING) {
        correct_times(consensus);
    }
    return consensus->busy.is_tick_due;
}

bool busy_after_poll(struct consensus *consensus)
{
    struct busy *busy = &consensus->busy;
    bool is_due = busy->is_tick_due;

    if (busy->since_ms == 0) {
        return false;
    }
    /* If this turn was busy too, the tick can run as long as the loop's time is still that of the
     * poll. A new connection updates that time. */
    if (!busy->is_this_turn) {
        set_busy_since(consensus, 0);
    } else if (core_now(consensus) != busy->since_ms) {
        core_schedule(consensus);
        return false;
    }
    busy->is_tick_due = false;
    return is_due;
}

void busy_end_turn(struct consensus *consensus)
{
    consensus->busy.is_this_turn = false;
}
