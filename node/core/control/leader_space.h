#ifndef NODE_CORE_CONTROL_LEADER_SPACE_H
#define NODE_CORE_CONTROL_LEADER_SPACE_H

#include <stdint.h>

/* Disk space and leadership: a leader with a full disk, or a witness, hands over to a member with
 * free space. */

struct blob_store;
struct catalog;
struct consensus;
struct consensus_status;
struct member_status;
struct placement;

/* Has the member less free space than its own free_space_mark? One without a report may have space.
 */
bool member_is_full(const struct member_status *member);
/* The reachable and healthy member with the most free space above its mark that is no witness and
 * not about to stop; 0: none. to_lead: consider only members that could take over from this leader
 * now. */
uint64_t member_with_most_space(const struct consensus_status *log, const struct placement *members,
                                bool to_lead);

/* Hands over leadership when this disk is full, so that the remaining space is used for catching up
 * instead of new entries; and on a witness, whose machine is small. On the control thread. */
struct leader_room {
    /* Private. */
    struct consensus *consensus;
    struct catalog *catalog;
    struct blob_store *blobs;
    uint64_t kept, next_ms, again_ms;
    bool is_full;
};

void leader_room_init(struct leader_room *room, struct consensus *consensus,
                      struct catalog *catalog, struct blob_store *blobs, uint64_t kept);
/* Check the disk, at most once a second. */
void leader_room_tick(struct leader_room *room);

#endif
