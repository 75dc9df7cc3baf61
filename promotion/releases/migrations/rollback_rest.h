#ifndef PROMOTION_RELEASES_MIGRATIONS_ROLLBACK_REST_H
#define PROMOTION_RELEASES_MIGRATIONS_ROLLBACK_REST_H

#include "base/error.h"

#include <stdint.h>

/* What is left of an open rollback after other changes to its repositories. It leaves alone what
 * they brought, and drops what they have made needless. It never withdraws a further image. These
 * rules run in apply, from LEVEL_11 on. */

struct catalog_txn;
struct digest;
struct promotion;
struct releases;
struct stage;

enum rollback_rest {
    ROLLBACK_REST_ALL,
    ROLLBACK_REST_CHANGED, /* Its items have changed, or an image that it withdraws has a new tag.
                            */
    ROLLBACK_REST_NONE,    /* Nothing is left to do. Its items stay as they were. */
};

/* Bring the items of a loaded open promotion up to date, before it is planned again. Other kinds
 * stay as they are. Unless the result is ROLLBACK_REST_ALL, `why` has a clause that names the
 * change. */
enum rollback_rest rollback_rest_find(struct catalog_txn *txn, const struct stage *stage,
                                      struct promotion *rollback, struct reason *why);

/* ERROR_CONFLICT with a clause: after a withdrawal since its request, the rollback would bring back
 * the withdrawn release, or leave a repository without a current one. */
enum error rollback_rest_check(struct catalog_txn *txn, const struct stage *stage,
                               const struct promotion *rollback, struct reason *why);

/* Has a release entered since the request that would have succeeded this restored image, if the
 * rollback had committed at once? */
bool rollback_is_overtaken(const struct releases *now, const struct promotion *rollback,
                           const struct digest *digest);

/* When an image that the stored rollback withdraws last got a tag. 0: not since the request. */
uint64_t rollback_retagged_ms(struct catalog_txn *txn, const struct promotion *rollback);

#endif
