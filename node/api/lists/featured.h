#ifndef NODE_API_LISTS_FEATURED_H
#define NODE_API_LISTS_FEATURED_H

#include "base/bytes.h"

struct catalog_txn;
struct worker;

/* The tag that stands for a repository, in the commands that fetch it and for its README. The
 * newest tag would often be a backport or a withdrawn release, so this is the first of:
 *
 *   1. in a promotion-only stage, a tag of the main channel's head;
 *   2. if the newest tag is a chart's, the highest version, and a final one if there is any;
 *   3. the newest tag.
 *
 * The last two must be listed, and their images not blocked. The tag is borrowed from the
 * transaction. Empty: there is none. */
struct bytes featured_tag(struct worker *worker, struct catalog_txn *txn, struct bytes repository);

#endif
