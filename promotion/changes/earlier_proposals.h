#ifndef PROMOTION_CHANGES_EARLIER_PROPOSALS_H
#define PROMOTION_CHANGES_EARLIER_PROPOSALS_H

#include <stdint.h>

/* Tells a voter whether a waiting change has taken the place of another one, which the voter may
 * have read instead. Proposals that have ended are not stored, so the answer comes from the audit
 * trail. It is never used in apply. */

struct catalog_txn;
struct pipeline;
struct policy_change;

constexpr unsigned EARLIER_RECORDS_MAX = 10000; /* The audit records that one search reads. */

enum replacement { REPLACES_NOTHING, REPLACES_EARLIER, REPLACES_UNKNOWN };

/* A change replaces a proposal that has ended without effect, and had not expired when the change
 * was proposed, if both have the same subject, or if no change of the pipeline took effect since.
 * The second case is an author who withdraws one proposal and makes another.
 *
 * pipeline: the one in force. change: one that waits in it at now_ms. */
enum replacement change_find_replacement(struct catalog_txn *txn, const struct pipeline *pipeline,
                                         const struct policy_change *change, uint64_t now_ms);

#endif
