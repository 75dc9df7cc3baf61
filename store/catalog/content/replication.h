#ifndef STORE_CATALOG_CONTENT_REPLICATION_H
#define STORE_CATALOG_CONTENT_REPLICATION_H

#include "store/catalog/placement.h"
#include "store/catalog/table.h"

/* Replication: finds and counts the content to copy, move or drop, from the catalog alone. copies
 * is the cluster's setting (store/catalog/content/settings.h), for content whose repositories have
 * no setting; if there are fewer members, all of them hold it. A call takes one step per group of
 * content with the same slot and holders: some thousand at most, however many blobs there are. */

struct blob_record;
struct digest;
struct holder_group;

/* A number above 0 that changes whenever holders, members or sites change, which is all that the
 * counts and walks below depend on, besides `copies`. Read it before you open the transaction. Any
 * thread.
 */
uint64_t catalog_replication_stamp(struct catalog *catalog);

/* The number of members that should hold the blob; copies: the cluster's setting. 0 for cold
 * content (blob_is_cold()). */
unsigned blob_copies(const struct blob_record *blob, unsigned copies);
/* placement_duty() for the blob; placement is that of the member's site. If no member holds it, it
 * is repaired from its object. */
enum placement_duty blob_duty(const struct placement *placement, const struct blob_record *blob,
                              unsigned copies, uint64_t member);

/* For unfiled content (store/catalog/content/unfiled.h), which the repair leaves alone; now_ms is
 * the log's time. Should the member write its file, or, as a holder, report it again, so that the
 * catalog stops waiting for the others? */
bool blob_is_due_for_filing(const struct placement *placement, const struct blob_record *blob,
                            unsigned copies, uint64_t member, uint64_t now_ms);
/* Has it enough holders for its bytes to leave the catalog? */
bool catalog_blob_is_filed(struct catalog_txn *txn, const struct blob_record *blob,
                           uint64_t now_ms);

/* The most blobs for one blob.copies: store/catalog/content/wanted_copies.h. */
constexpr unsigned COPIES_RECOUNT_MAX = 500;

/* The content for which the member has that duty, in no particular order. Resumes after *place
 * (size 0: from the start), and keeps it at the current one. */
#define BLOB_DUE_FOR_EACH(digest, txn, member, duty, copies, place)                                \
    WALK_FOR_EACH (digest, group_walk, group_walk_due(txn, member, duty, copies, place))
/* The content that too few members hold: under_replicated below. */
#define BLOB_LACKING_FOR_EACH(digest, txn, copies)                                                 \
    WALK_FOR_EACH (digest, group_walk, group_walk_lacking(txn, copies))
/* The content that no member holds, except replaceable content and what has an object. */
#define BLOB_LOST_FOR_EACH(digest, txn) BLOB_LACKING_FOR_EACH (digest, txn, 0)
/* The same, with a place as for BLOB_DUE_FOR_EACH. */
#define BLOB_LOST_FROM_FOR_EACH(digest, txn, place)                                                \
    WALK_FOR_EACH (digest, group_walk, group_walk_lost(txn, place))
/* The content with DUTY_REPAIR for the member that exists only on disks of members, one of which is
 * not among those away. away is borrowed. */
#define BLOB_OWED_FOR_EACH(digest, txn, member, copies, away, n_away)                              \
    WALK_FOR_EACH (digest, group_walk, group_walk_owed(txn, member, copies, away, n_away))
struct group_walk {
    /* Private. */
    struct table_cursor groups, blobs;
    struct placement placement;
    unsigned copies;
    uint64_t member;
    enum placement_duty duty;
    const uint64_t *away;
    size_t n_away;
    struct table_key *place; /* NULL: the walk cannot resume. */
    bool (*selects)(const struct group_walk *walk, const struct holder_group *group);
};
struct group_walk group_walk_lost(struct catalog_txn *txn, struct table_key *place);
struct group_walk group_walk_due(struct catalog_txn *txn, uint64_t member, enum placement_duty duty,
                                 unsigned copies, struct table_key *place);
struct group_walk group_walk_lacking(struct catalog_txn *txn, unsigned copies);
struct group_walk group_walk_owed(struct catalog_txn *txn, uint64_t member, unsigned copies,
                                  const uint64_t *away, size_t n_away);
/* For the loops of store/catalog/bucket/objects.h. */
struct group_walk group_walk_unwritten(struct catalog_txn *txn, uint64_t member,
                                       const uint64_t *away, size_t n_away,
                                       struct table_key *place);
struct group_walk group_walk_cached(struct catalog_txn *txn, uint64_t member,
                                    struct table_key *place);
bool group_walk_next(struct group_walk *walk, struct digest *out);
void group_walk_close(struct group_walk *walk);

/* Content that only remotes use counts in blobs and bytes, but never as missing copies, because it
 * can be fetched again. Content that is unfiled or has an object is never lost or single, and cold
 * content wants no copy. */
struct replication_count {
    uint64_t blobs;            /* Content of all kinds. */
    uint64_t bytes;            /* The total size, counting one copy of each. */
    uint64_t under_replicated; /* On fewer members than wanted and possible. */
    uint64_t misplaced;        /* On enough members, but some must still copy or drop it. */
    uint64_t lost;             /* On no member. */
    uint64_t single;           /* On one member, though there are others. */
    uint64_t in_one_zone;      /* On members of only one zone, however many zones there are. */
};

void catalog_count_replication(struct catalog_txn *txn, unsigned copies,
                               struct replication_count *out);

struct blobs_count {
    uint64_t blobs, bytes;
};

/* A member's content according to the log, and its duties. */
struct member_share {
    struct blobs_count held;
    struct blobs_count missing; /* DUTY_REPAIR */
    struct blobs_count moving;  /* DUTY_MOVE */
    struct blobs_count surplus; /* DUTY_RELEASE */
};

void catalog_count_share(struct catalog_txn *txn, uint64_t member, unsigned copies,
                         struct member_share *out);

/* The number of other copies that content needs when one of its holders leaves: others_min, or less
 * if its own number of copies (0: the cluster's) is small. */
unsigned other_copies_wanted(unsigned copies, unsigned others_min);

/* The number of the member's blobs that fewer than others_min other members hold, without those
 * that only remotes use or that have an object. If a repository's setting wants fewer copies, one
 * less than that is enough, but at least one. */
uint64_t catalog_count_depending(struct catalog_txn *txn, uint64_t member, unsigned others_min);
/* How many of them were pushed after this stamp. It takes a step for each of those blobs. */
uint64_t catalog_count_depending_since(struct catalog_txn *txn, uint64_t member,
                                       unsigned others_min, uint64_t after_ms);
/* The holders that would count without the member, which is in the site of placement. The active
 * site never relies on copies in the standby site, but the standby site may rely on the active one.
 */
size_t copies_without(const struct placement *placement, const uint64_t *holders, size_t n,
                      uint64_t member);

#endif
