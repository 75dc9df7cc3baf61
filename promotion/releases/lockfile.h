#ifndef PROMOTION_RELEASES_LOCKFILE_H
#define PROMOTION_RELEASES_LOCKFILE_H

#include "base/bytes.h"
#include "base/digest.h"
#include "store/catalog/name.h"

/* Chooses the image of one repository for a stage's lockfile. */

struct catalog_txn;
struct environment_part;

struct lockfile_rules {
    struct bytes tag;  /* Take the image with this tag, whatever its state. Empty: a release. */
    bool wants_leader; /* Instead of the current release that entered last. */
    bool omits_charts;
};

struct lockfile_choice {
    struct bytes tag; /* Its version if it has that tag; borrowed from the transaction. */
    struct digest digest;
    bool is_withdrawn;             /* It has the wanted tag, or no other image has any. */
    char leader[TAG_MAX_SIZE + 1]; /* The version or tag of the leader, if that is another image. */
};

/* part->only is the repository. Returns false if it has no image that the rules allow. */
bool lockfile_choose(struct catalog_txn *txn, const struct environment_part *part,
                     const struct lockfile_rules *rules, struct lockfile_choice *out);

#endif
