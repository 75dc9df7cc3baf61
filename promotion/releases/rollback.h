#ifndef PROMOTION_RELEASES_ROLLBACK_H
#define PROMOTION_RELEASES_ROLLBACK_H

#include "base/bytes.h"
#include "base/error.h"

/* Which tags a rollback sets, and which releases it restores and withdraws. It undoes promotions,
 * and not the work of retention rules: their images may be gone, and the rule would remove the tags
 * again. These functions make the preview, outside of apply. The request then lists each image. */

struct catalog_txn;
struct digest;
struct environment_instant;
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

/* is_restored: it becomes current again; otherwise it is withdrawn. */
typedef void (*rollback_visit)(void *data, const struct digest *digest, bool is_restored);
/* Visit once each release of a repository whose state a rollback to the instant changes.
 * ERROR_MANIFEST_UNKNOWN with a sentence: it would withdraw what the repository has now, and none
 * of the releases of that time is left. */
enum error rollback_find_releases(struct catalog_txn *txn, const struct stage *stage,
                                  struct bytes repository,
                                  const struct environment_instant *instant, rollback_visit visit,
                                  void *data, struct reason *why);
/* The same for the rollback of one current release, which leaves other releases as they are.
 * is_retag: as in struct rollback_choice. */
enum error rollback_find_replaced(struct catalog_txn *txn, const struct stage *stage,
                                  struct bytes repository,
                                  const struct environment_instant *instant,
                                  const struct digest *bad, bool is_retag, rollback_visit visit,
                                  void *data, struct reason *why);

#endif
