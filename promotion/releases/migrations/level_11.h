#ifndef PROMOTION_RELEASES_MIGRATIONS_LEVEL_11_H
#define PROMOTION_RELEASES_MIGRATIONS_LEVEL_11_H

#include <stdint.h>

/* Below LEVEL_12 there is no ledger, and the rules in this folder derive a release's name and a
 * rollback's goal from tags. They serve only old logs and clusters with nodes of version 0.11. They
 * are frozen, because every node must get the same results. */

struct promotion;
struct releases;

/* releases_advance() below LEVEL_12. */
bool level_11_advance(struct releases *releases, const struct promotion *promotion,
                      uint64_t time_ms);

#endif
