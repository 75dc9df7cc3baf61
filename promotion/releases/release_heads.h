#ifndef PROMOTION_RELEASES_RELEASE_HEADS_H
#define PROMOTION_RELEASES_RELEASE_HEADS_H

#include <stdint.h>

/* Keeps the list of current releases in step with the ledger. Private to promotion/releases/. */

struct ledger;
struct promotion;
struct releases;

/* Applies a planned promotion or rollback to the ledger, and then to releases->list, as a commit at
 * time_ms would. Both are open for the same repository. Returns false if the list stays the same.
 */
bool release_heads_advance(struct releases *releases, struct ledger *ledger,
                           const struct promotion *promotion, uint64_t time_ms);
/* Makes the head of the ledger's main channel the leading release. */
void release_heads_copy(struct releases *releases, struct ledger *ledger);

#endif
