#ifndef PROMOTION_CHANGES_POLICY_WARNINGS_H
#define PROMOTION_CHANGES_POLICY_WARNINGS_H

#include "base/bytes.h"

#include <jansson.h>

/* Warnings for changes of pipelines: about receipts that are withdrawn, and about stages that are
 * renamed, removed or reordered. They are made from the state before the change, so they also hold
 * for a change that waits for a vote.
 *
 * Each function returns a list of sentences, which the caller owns, or NULL if there are none. */

struct catalog_txn;

/* For a new document of the pipeline, in the words of the log; BYTES_NONE: for its deletion. */
json_t *policy_warnings_of_document(struct catalog_txn *txn, struct bytes name,
                                    struct bytes document);
/* For any encoded command, also a bundle of settings. Sets *withdraws_receipts in any case. */
json_t *policy_warnings_of_command(struct catalog_txn *txn, struct bytes command,
                                   bool *withdraws_receipts);

#endif
