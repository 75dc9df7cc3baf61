#ifndef NODE_API_LISTS_CURRENT_RELEASE_H
#define NODE_API_LISTS_CURRENT_RELEASE_H

#include "base/bytes.h"
#include "base/digest.h"

/* Decides which image is the current release of a repository, for all views of stages. If the image
 * of the newest tag has a version, it is the highest comparable version that was not rolled back,
 * so that a hotfix for an old release line does not replace it. Otherwise it is the image of the
 * newest tag. A pre-release is passed over once a release was tagged after it. */

#define OTHER_RELEASES_MAX 8u

struct catalog_txn;

struct tagged_image {
    struct bytes tag; /* Borrowed from the transaction. */
    struct digest digest;
};

struct current_release {
    struct tagged_image current, newest;
    struct tagged_image highest; /* Differs from current only if the newest image has no version. */
    /* Hotfixes that were tagged after the current release, and higher pre-releases that were passed
     * over: the most recent one of each release line. */
    struct tagged_image others[OTHER_RELEASES_MAX];
    size_t n_others;
};

/* Reads the newest 1,000 tags. False: there is no tagged image among them, and *out is zero. */
bool current_release_find(struct catalog_txn *txn, struct bytes repository,
                          struct current_release *out);
/* True if both are versions that can be compared, and the first one is higher. */
bool tag_is_higher(struct bytes tag, struct bytes other);

#endif
