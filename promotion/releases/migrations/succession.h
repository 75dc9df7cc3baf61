#ifndef PROMOTION_RELEASES_MIGRATIONS_SUCCESSION_H
#define PROMOTION_RELEASES_MIGRATIONS_SUCCESSION_H

#include "promotion/releases/releases.h"

/* What the rules of succession say about an image that has not entered its stage yet. In each
 * function, the item belongs to a promotion that waits to enter that stage. */

/* Compares two items for the same repository by their versions, or else by the arrival of their
 * commit IDs in the source. Positive: a is later. 0: they are the same, or the order is unknown. */
int succession_compare(struct catalog_txn *txn, const struct stage *stage,
                       const struct promotion_item *a, const struct promotion_item *b);

/* Would the commit of `next` at time_ms succeed the item, if the item had entered just before?
 * releases: those of the item's target before that commit. They are the same afterwards. */
bool succession_would_succeed(struct releases *releases, const struct promotion *next,
                              const struct promotion *waiting, const struct promotion_item *item,
                              uint64_t time_ms);

/* Find a current release that was requested after the item, and that would have replaced it if the
 * item had entered at the time of its request. A release of a higher line does not overtake a
 * backport. If there is a later request, this reads the releases of that earlier time. */
bool succession_find_overtaker(struct catalog_txn *txn, const struct stage *stage,
                               const struct promotion *waiting, const struct promotion_item *item,
                               struct release *out);

#endif
