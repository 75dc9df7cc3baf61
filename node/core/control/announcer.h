#ifndef NODE_CORE_CONTROL_ANNOUNCER_H
#define NODE_CORE_CONTROL_ANNOUNCER_H

#include "base/bytes.h"
#include "raft/consensus.h"
#include "store/catalog/member_labels.h"

/* Keeps this member's entry in the catalog up to date: its version (store/catalog/level.h) and its
 * addresses, which change with an upgrade, a move or a new configuration. Runs on the control
 * thread, with one proposal at a time; after a failure it pauses and tries again. */

struct catalog;
struct consensus;

/* This member's identity, and its addresses for members and clients ("host:port", may be names). */
struct own_member {
    uint64_t id;
    const char *raft_address, *data_address, *client_address;
    char zone[ZONE_NAME_MAX + 1]; /* If it is not empty, it replaces the member's zone. */
};

struct announcer {
    /* Private. */
    struct consensus *consensus;
    struct catalog *catalog;
    struct own_member self; /* client address "": a wildcard, which is not announced. */
    struct proposal proposal;
    bool is_proposing;
    uint64_t not_before_ms;
};

/* The texts in self are borrowed. */
void announcer_init(struct announcer *announcer, struct consensus *consensus,
                    struct catalog *catalog, const struct own_member *self);
/* Append the command by which the member of this id and name announces this program. */
void announcer_pack(struct buffer *out, const struct catalog *catalog, uint64_t member,
                    struct bytes name);
/* Compare the catalog with this member, and propose the difference. */
void announcer_tick(struct announcer *announcer);

#endif
