#ifndef PROMOTION_RELEASES_MIGRATIONS_PRECEDENT_H
#define PROMOTION_RELEASES_MIGRATIONS_PRECEDENT_H

#include "base/digest.h"
#include "promotion/record/promotion.h"
#include "promotion/releases/migrations/build_name.h"
#include "promotion/releases/objection.h"
#include "store/catalog/name.h"

/* Compares an image that would enter a repository with the record of that repository. CI systems
 * repeat jobs, so a request may be an old decision that was overruled since. The rules go by what
 * happened in the stage, and know a build by its name (promotion/releases/migrations/build_name.h)
 * if it has one. They run in apply, so a change to them needs a feature level. */

struct catalog_txn;
struct stage;

/* The item belongs to a planned or stored promotion to the stage. In a stage that accepts pushes,
 * only withdrawals, rejections and the item's tags are compared, because it stores no releases. */
void precedent_find(struct catalog_txn *txn, const struct stage *stage,
                    const struct promotion_item *item, struct objection *out);
/* Would the item move this tag from a higher version that is not withdrawn? */
bool precedent_lowers_version(struct catalog_txn *txn, const struct stage *stage,
                              const struct promotion_item *item, struct bytes tag);

#endif
