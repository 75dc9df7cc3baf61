#ifndef PROMOTION_RELEASES_MIGRATIONS_BUILD_NAME_H
#define PROMOTION_RELEASES_MIGRATIONS_BUILD_NAME_H

#include "promotion/releases/releases.h"

/* A build is identified by the name that its team gave it, because a digest cannot do that: a job
 * that runs again may build a new digest, and a revert may build an old one. The name is the
 * build's version, or else the commit ID in one of its tags. These rules run in apply, and no build
 * has a name below LEVEL_11. */

/* Both texts are borrowed from a tag, and empty if the build has no name. */
struct build_name {
    struct bytes tag;
    struct bytes commit; /* The part of the tag that is the name. Empty: the tag is a version. */
};

/* The name under which the item enters the stage. Only the tags that it sets count. */
struct build_name build_name_of(struct catalog_txn *txn, const struct stage *stage,
                                const struct promotion_item *item);
/* The name of a tag that is no version. */
struct build_name build_name_of_commit(struct bytes tag);

/* What a repository's history says about a name. */
struct build_history {
    /* The first time that an image got the name; 0: none did, and the other members are zero. */
    uint64_t arrival_ms;
    struct tag_interval last; /* The last time, borrowed from the transaction. */
    /* The current release that has this name, and has got no later one. Algorithm 0: none. */
    struct digest current;
    struct bytes current_tag; /* By which it has the name, borrowed from the transaction. */
};

/* A commit ID can be in many tags, such as main-1a2b3c4-TIME. This searches the 500 tags before the
 * name's own, and the 500 after it. Those are the tags that begin alike, or else the builds of that
 * time. */
struct build_history build_name_history(const struct releases *releases, struct build_name name);

/* When an image of the repository first got the name. 0: it has not had the name. */
uint64_t build_name_arrival_ms(struct catalog_txn *txn, struct bytes repository,
                               struct build_name name);

/* Compares two commit IDs by their first arrival in the repository, whose stage may be NULL. If it
 * got them by promotions, the earliest stage that has had both decides, because jobs overtake each
 * other on the way. Returns false if none has. Otherwise *order is negative, 0 or positive if a is
 * earlier than b, the same, or later. */
bool build_commits_compare(struct catalog_txn *txn, const struct stage *stage,
                           struct bytes repository, struct build_name a, struct build_name b,
                           int *order);

/* Returns the version if it is not empty, and otherwise the one that the image has in the item's
 * source, which is borrowed from the transaction. A stage that gets only channels needs that. */
struct bytes build_version_or_source(struct catalog_txn *txn, const struct stage *stage,
                                     const struct promotion_item *item, struct bytes version,
                                     const struct digest *digest);

#endif
