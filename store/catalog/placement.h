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
 * A member with a weight draws that many scores for a slot and keeps the highest, so it is first
 * in proportion to its weight. If members have zones, the order takes the best member of each zone,
 * then the second best of each, and so on. A member without a zone is a zone of its own, so a
 * cluster without labels has the plain order of the scores.
 *
 * Each site (store/catalog/sites.h) has a placement of its own, with only its own members.
 *
 * A witness is last in the order of every slot, and should hold nothing. So it gets a copy only in
 * place of a member that is away, and releases it when that member has the content.
 *
 * Content is placed by slot and not by digest, because an upload's bytes go to their holders as
 * they arrive, before the digest is known (docs/decisions/0020-placement.md). Pure functions:
 * apply, the nodes and the simulator use the same ones. */

struct catalog_txn;
struct digest;

constexpr unsigned PLACEMENT_SLOTS = 4096;
constexpr unsigned COPIES_MAX = 9;

/* The members of one site at one moment. */
struct placement {
    uint64_t ids[MEMBERS_MAX];
    uint64_t keys[MEMBERS_MAX]; /* From the name, so a node that returns with an empty disk keeps
                                 * its place. */
    bool is_witness[MEMBERS_MAX];
    uint8_t weights[MEMBERS_MAX];
    uint8_t zones[MEMBERS_MAX]; /* The index of the first member in the same zone. */
    size_t n, n_witnesses;
    bool has_shared_zone; /* Some zone has more than one member. */
    /* Content that needs two copies needs them in two zones: see placement_zones_needed(). */
    bool needs_two_zones;
    bool is_standby;
    unsigned copies_max;       /* The standby site's limit; 0: none. */
    uint64_t far[MEMBERS_MAX]; /* The members of the other site. */
    size_t n_far;
};

/* With so many zones, one can be lost and a push still finds two. */
constexpr unsigned ZONES_FOR_PROMISE = 3;

/* The slot of new content: from its upload, or from its digest if that is already known. */
unsigned placement_slot(struct bytes upload);
unsigned placement_slot_of_digest(const struct digest *digest);

/* The placement of n members. Newcomers (store/catalog/newcomers.h) do not count for
 * needs_two_zones, so that a join that is never finished stops no push. newcomers may be NULL. */
void placement_make(const struct member_record *members, size_t n, const uint64_t *newcomers,
                    size_t n_newcomers, struct placement *out);
bool placement_is_witness(const struct placement *placement, uint64_t member);
/* The number of members that should hold content: copies, or all but the witnesses if these are
 * fewer, and at most copies_max. Witnesses count if there is nobody else. */
size_t placement_wanted(const struct placement *placement, unsigned copies);
/* The placement of the active site, which alone counts for pushes, gates and the cluster's status.
 */
void catalog_placement(struct catalog_txn *txn, struct placement *out);
/* The placement of either site. That of a standby site that does not exist has no members. */
void catalog_site_placement(struct catalog_txn *txn, bool is_standby, struct placement *out);
/* The same if the members were these, which may be of both sites. */
void catalog_placement_with(struct catalog_txn *txn, const struct member_walk *members,
                            bool is_standby, struct placement *out);
/* The placement of the member's own site, which decides what it should hold. */
void catalog_placement_of(struct catalog_txn *txn, uint64_t member, struct placement *out);
/* How many of the listed ids are members of this site, and how many of the other one. */
size_t placement_count_members(const struct placement *placement, const uint64_t *ids, size_t n);
size_t placement_count_far(const struct placement *placement, const uint64_t *ids, size_t n);
/* Are copies on the listed members enough for a push with this write quorum, in number and in
 * zones? */
bool placement_has_quorum(const struct placement *placement, const uint64_t *holders, size_t n,
                          unsigned write_quorum);
/* Rank all members; those that should hold the slot come first. Returns their number. */
size_t placement_rank(const struct placement *placement, unsigned slot, uint64_t out[MEMBERS_MAX]);

/* Is the member one of those that should hold the slot? */
bool placement_wants(const struct placement *placement, unsigned slot, unsigned copies,
                     uint64_t member);

/* The number of zones of the listed members. Ids that are no members do not count. */
size_t placement_zones_of(const struct placement *placement, const uint64_t *members, size_t n);
/* Should a push that has copies on the listed members prefer this member for the next one, because
 * it would be the first in a second zone? A witness is preferred only if zones_needed is 2. Always
 * false in a cluster where no members share a zone. */
bool placement_prefers(const struct placement *placement, const uint64_t *members, size_t n,
                       size_t zones_needed, uint64_t member);
/* The number of zones that must have a push before it is acknowledged: 2 if the write quorum is at
 * least 2 and the cluster has ZONES_FOR_PROMISE zones, including that of a witness. Otherwise 1. */
size_t placement_zones_needed(const struct placement *placement, unsigned write_quorum);
/* Does every majority of these voters have members in two zones? */
bool placement_majorities_span_zones(const struct placement *placement, const uint64_t *voters,
                                     size_t n);

/* Counts for each member, in the order of ids[], how many of the PLACEMENT_SLOTS slots it should
 * hold. This ranks every slot, which takes up to some milliseconds. */
void placement_count_slots(const struct placement *placement, unsigned copies,
                           unsigned out[MEMBERS_MAX]);

/* The state of content in a slot, from its holders in the log, in any order; holders that are not
 * members do not count. */
struct placement_state {
    size_t wanted; /* Members that should hold it: see placement_wanted(). */
    size_t right;  /* Members among them that do. */
    size_t live;   /* All members of the site that hold it. */
    size_t zones;  /* Their zones. */
    size_t far;    /* The holders in the other site. */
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
