#ifndef PROMOTION_RELEASES_LOCKFILE_H
#define PROMOTION_RELEASES_LOCKFILE_H

#include "base/bytes.h"
#include "base/digest.h"

/* Chooses the image of one repository for a stage's lockfile. */

struct catalog_txn;
struct environment_part;

struct lockfile_rules {
    struct bytes tag; /* The channel, or any other tag. Empty: the main channel. */
    bool omits_charts;
    uint64_t now_ms; /* The time of day, for quarantines. */
};

enum lockfile_outcome {
    LOCKFILE_PINNED,
    LOCKFILE_OMITTED, /* The repository has no tag, or only those of charts that are omitted. */
    /* A deployment would get no digest for the service, or a bad one. */
    LOCKFILE_NO_TAG,
    LOCKFILE_WITHDRAWN,
    LOCKFILE_QUARANTINED,
};

struct lockfile_choice {
    struct bytes tag; /* Its version if it has that tag; borrowed from the transaction. */
    struct digest digest;
    /* When the tag was set, by whom, and in which promotion, if any. They are borrowed too. */
    uint64_t since_ms;
    struct bytes actor, promotion;
};

/* part->only is the repository. *out is set if it is pinned or quarantined. */
enum lockfile_outcome lockfile_choose(struct catalog_txn *txn, const struct environment_part *part,
                                      const struct lockfile_rules *rules,
                                      struct lockfile_choice *out);

#endif
