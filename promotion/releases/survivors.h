#ifndef PROMOTION_RELEASES_SURVIVORS_H
#define PROMOTION_RELEASES_SURVIVORS_H

#include "base/bytes.h"

/* After the rollback of a named release, a channel may still serve the image that the name stands
 * for: the image has entered again under another name, the stage never had it under this one, or
 * the channel had no earlier release. The rollback must then not report success. */

struct catalog_txn;
struct stage;

struct survivor {
    struct bytes channel; /* Empty for a main channel without a tag. */
    struct bytes release; /* The name of its head. Empty: it has none, and its tag has not moved. */
};

/* The survivor is borrowed for the call. */
typedef void (*survivor_visit)(void *data, const struct survivor *survivor);

/* Visits each such channel as it is now, from LEVEL_12 on. name: a tag, or the start of a digest. A
 * revert does not count, because its image was released before it got that name. */
void survivors_find(struct catalog_txn *txn, const struct stage *stage, struct bytes repository,
                    struct bytes name, survivor_visit visit, void *data);

#endif
