#include "node/core/control/leader_space.h"

#include "base/clock.h"
#include "base/error.h"
#include "base/log.h"
#include "raft/consensus.h"
#include "store/blobs/blob_store.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/placement.h"
#include "store/catalog/table.h"

constexpr int LOOK_MS = 1000;
constexpr int AGAIN_MS = 10000; /* Minimum time between two handovers. */
/* Writes wait until the successor has the whole log; and one with a slow disk would hand back. */
constexpr int SUCCESSOR_LAG_MAX = 1000;
constexpr int SUCCESSOR_SYNC_MAX_US = 200000;

bool member_is_full(const struct member_status *member)
{
    return member->has_told && member->free_bytes < member->kept_free;
}

static bool could_lead(const struct consensus_status *log, const struct member_status *member,
                       bool is_witness)
{
    return member->role == MEMBER_VOTER &&
           (!is_witness || (member->match_index + SUCCESSOR_LAG_MAX >= log->progress.last_index &&
                            member->fsync_p99_us <= SUCCESSOR_SYNC_MAX_US));
}

uint64_t member_with_most_space(const struct consensus_status *log, const struct placement *members,
                                bool to_lead)
{
    bool is_witness = placement_is_witness(members, log->id);
    uint64_t best = 0, most = 0;

    for (size_t i = 0; i < log->n_members; i++) {
        const struct member_status *member = &log->members[i];

        if (member->member.id != log->id && member->connected && member->has_told &&
            member->health != HEALTH_UNKNOWN && !health_is_sick(member->health) &&
            !member->is_leaving && !member_is_full(member) &&
            member->free_bytes - member->kept_free > most &&
            !placement_is_witness(members, member->member.id) &&
            placement_count_far(members, &member->member.id, 1) == 0 &&
            (!to_lead || could_lead(log, member, is_witness))) {
            best = member->member.id;
            most = member->free_bytes - member->kept_free;
        }
    }
    return best;
}

void leader_room_init(struct leader_room *room, struct consensus *consensus,
                      struct catalog *catalog, struct blob_store *blobs, uint64_t kept)
{
    *room = (struct leader_room){
        .consensus = consensus, .catalog = catalog, .blobs = blobs, .kept = kept};
}

static void say_change(struct leader_room *room, bool is_full, const char *why)
{
    if (is_full && !room->is_full) {
        LOG_ERROR("this node is not accepting uploads: %s; free up disk space", why);
    } else if (!is_full && room->is_full) {
        LOG_INFO("there is room for uploads again");
    }
    room->is_full = is_full;
}

static void hand_over(struct leader_room *room, const struct placement *members, uint64_t now)
{
    struct consensus_status log;
    struct reason why = {""};
    uint64_t to;

    consensus_status(room->consensus, &log);
    if (log.role != ROLE_LEADER || !(room->is_full || placement_is_witness(members, log.id))) {
        return;
    }
    to = member_with_most_space(&log, members, true);
    if (to == 0) {
        return;
    }
    if (consensus_transfer(room->consensus, to, &why) != OK) {
        LOG_WARN("%s, but: %s",
                 room->is_full ? "this node's disk is full" : "a witness should not lead",
                 why.text);
        return;
    }
    room->again_ms = now + AGAIN_MS;
    if (room->is_full) {
        LOG_WARN(
            "this node's disk is full, so a node with more free space takes over as the leader");
    } else {
        LOG_INFO("this node is a witness, so another node takes over as the leader");
    }
}

void leader_room_tick(struct leader_room *room)
{
    uint64_t now = clock_monotonic_ms();
    struct reason why = {""};
    struct placement members;
    struct catalog_txn txn;

    if (now < room->next_ms) {
        return;
    }
    room->next_ms = now + LOOK_MS;
    say_change(room, blob_store_has_room(room->blobs, room->kept, 0, &why) != OK, why.text);
    catalog_read(room->catalog, &txn);
    catalog_placement(&txn, &members);
    catalog_read_end(&txn);
    if ((room->is_full || members.n_witnesses > 0) && now >= room->again_ms) {
        hand_over(room, &members, now);
    }
}
