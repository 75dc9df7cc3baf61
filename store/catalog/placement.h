#ifndef STORE_CATALOG_PLACEMENT_H
#define STORE_CATALOG_PLACEMENT_H

#include "base/bytes.h"
#include "store/catalog/members.h"

/* Placement assigns content to members if there are more members than wanted copies. It uses
 * rendezvous hashing: each blob or manifest permanently belongs to one of PLACEMENT_SLOTS slots,
 * each slot ranks the members in its own order, and the first `copies` of them should hold its
 * content. A member that joins or leaves does not change the order of the others, so only its own
 * share moves.
 *
 * A witness is last in the order of every slot, and should hold nothing. So it gets a copy only in
 * place of a member that is away, and releases it when that member has the content.
 *
 * Content is placed by slot and not by digest, because an upload's bytes go to their holders as
 * they arrive, before the digest is known (docs/decisions/0020-placement.md). Pure functions:
 * apply, the nodes and the simulator use the same ones. */

struct catalog_txn;
struct digest;

#define PLACEMENT_SLOTS 4096u
#define COPIES_MAX      9u

/* The members at one moment. */
struct placement {
    uint64_t ids[MEMBERS_MAX];
    uint64_t keys[MEMBERS_MAX]; /* From the name, so a node that returns with an empty disk keeps
                                 * its place. */
    bool is_witness[MEMBERS_MAX];
    size_t n, n_witnesses;
};

/* The slot of new content: from its upload, or from its digest if that is already known. */
unsigned placement_slot(struct bytes upload);
unsigned placement_slot_of_digest(const struct digest *digest);

void placement_add(struct placement *placement, uint64_t id, struct bytes name);
void placement_add_witness(struct placement *placement, uint64_t id, struct bytes name);
bool placement_is_witness(const struct placement *placement, uint64_t member);
/* The number of members that should hold content: copies, or all but the witnesses if these are
 * fewer. Witnesses count if there is nobody else. */
size_t placement_wanted(const struct placement *placement, unsigned copies);
/* The placement of the members in the catalog. */
void catalog_placement(struct catalog_txn *txn, struct placement *out);
/* Rank all members; those that should hold the slot come first. Returns their number. */
size_t placement_rank(const struct placement *placement, unsigned slot, uint64_t out[MEMBERS_MAX]);

/* Is the member one of those that should hold the slot? */
bool placement_wants(const struct placement *placement, unsigned slot, unsigned copies,
                     uint64_t member);

/* The state of content in a slot, from its holders in the log, in any order; holders that are not
 * members do not count. */
struct placement_state {
    size_t wanted; /* Members that should hold it: see placement_wanted(). */
    size_t right;  /* Members among them that do. */
    size_t live;   /* All members that hold it. */
};
void placement_evaluate(const struct placement *placement, unsigned slot, unsigned copies,
                        const uint64_t *holders, size_t n_holders, struct placement_state *out);

/* A member's duty for content in a slot, given its holders. */
enum placement_duty {
    DUTY_NONE,    /* Nothing: it has the content and should, or neither. */
    DUTY_REPAIR,  /* Fetch it: it should have it, and too few members do. */
    DUTY_MOVE,    /* Fetch it: it should have it; enough members do, but some of them need not. */
    DUTY_RELEASE, /* Drop it: its copy is surplus, and every member that should have it does. */
};

enum placement_duty placement_duty(const struct placement *placement, unsigned slot,
                                   unsigned copies, const uint64_t *holders, size_t n_holders,
                                   uint64_t member);

/* Is the member in the list? */
bool members_contain(const uint64_t *members, size_t n, uint64_t member);

#endif
