#ifndef PROMOTION_RECORD_SIZE_H
#define PROMOTION_RECORD_SIZE_H

struct catalog_txn;
struct promotion;

/* Is the promotion so large that one gate, or its commit, can take 50 ms or more? That is so beyond
 * 1,000 manifests for gates to check, or a similar amount of layers. Such a promotion is evaluated
 * outside of the event loops, and only the leader's promoter commits it, with a rest after each.
 * The answer takes a small part of that time. apply must not depend on it. */
bool promotion_is_large(struct catalog_txn *txn, const struct promotion *promotion);

#endif
