#ifndef PROMOTION_RECORD_PLAN_CHANGE_H
#define PROMOTION_RECORD_PLAN_CHANGE_H

#include <stddef.h>
#include <stdint.h>

/* Tells people what has changed in the plan of a promotion. Earlier plans are not stored, so the
 * answer comes from the times at which the present content arrived. */

struct catalog_txn;
struct promotion;

/* Write a message such as "sha256:... was attached in dev/web by ci" about the newest attachment of
 * a planned promotion that came after since_ms. If none came, it says that one was removed. */
void plan_change_describe(struct catalog_txn *txn, const struct promotion *promotion,
                          uint64_t since_ms, char *text, size_t size);

#endif
