#ifndef NODE_EVENTS_AUDIT_VOTE_H
#define NODE_EVENTS_AUDIT_VOTE_H

#include <jansson.h>

struct audit_record;
struct catalog_txn;

/* The actor of a change that needed a vote is its last approver. This finds the others.
 *
 * Returns {"proposer": NAME, "approvers": [NAME, ...]}, which the caller owns, or NULL unless the
 * record is of a change that took effect by the approval of someone other than its proposer. */
json_t *audit_vote_json(struct catalog_txn *txn, const struct audit_record *record);

#endif
