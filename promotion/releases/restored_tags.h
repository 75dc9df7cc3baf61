#ifndef PROMOTION_RELEASES_RESTORED_TAGS_H
#define PROMOTION_RELEASES_RESTORED_TAGS_H

#include "base/bytes.h"

/* Which tags a rollback to a revision sets. It undoes promotions, and not the work of retention
 * rules: their images may be gone, and the rule would remove the tags again. */

struct catalog_txn;
struct stage;
struct tag_interval;

enum rollback_effect {
    ROLLBACK_SAME,     /* The tag names the same image now. */
    ROLLBACK_RESTORES, /* It gets its image back. */
    ROLLBACK_LEAVES,   /* It was removed or pushed over, and stays as it is. */
    ROLLBACK_BARRED,   /* The stage's rules for tags no longer let it move. */
    ROLLBACK_FAILS,    /* A promotion moved it, and its image is gone. */
    ROLLBACK_UNGATED,  /* A promotion moved it, and its image came by no promotion. */
};

/* The effect on a tag of a rollback to an instant in the interval `then`. */
enum rollback_effect rollback_effect_of(struct catalog_txn *txn, const struct stage *stage,
                                        struct bytes repository, struct bytes tag,
                                        const struct tag_interval *then);

#endif
