#ifndef PROMOTION_RECORD_REJECTIONS_H
#define PROMOTION_RECORD_REJECTIONS_H

#include "base/bytes.h"
#include "base/error.h"

/* Finds the last rejected promotion of an image into a repository with one lookup. Rejections are
 * indexed from LEVEL_9 on, for as long as their promotion is in the history. A rejected
 * rollback or sync says nothing against its images, and is not indexed. */

struct catalog_txn;
struct digest;
struct promotion;

/* In apply: index a promotion that was just rejected. */
void rejections_store(struct catalog_txn *txn, const struct promotion *promotion);
/* In apply: call it for each promotion that is cut from the history. */
void rejections_delete(struct catalog_txn *txn, const struct promotion *promotion);

/* Release *out with promotion_destroy(). ERROR_NOT_FOUND: there is none. */
enum error rejection_load(struct catalog_txn *txn, struct bytes target, const struct digest *digest,
                          struct promotion *out);
/* The person who rejected the promotion, borrowed from it. Their comment is its text. */
struct bytes rejection_actor(const struct promotion *promotion);

#endif
