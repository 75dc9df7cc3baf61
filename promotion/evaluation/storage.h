#ifndef PROMOTION_EVALUATION_STORAGE_H
#define PROMOTION_EVALUATION_STORAGE_H

#include "base/bytes.h"

#include <jansson.h>
#include <stdint.h>

/* The check that the images of a promotion can be pulled, and are stored as their targets require.
 * Every promotion has it, under the name "replicated", and nobody can override it.
 *
 * From LEVEL_8 on, the record of an object in the bucket counts as no copy, because the
 * object may be gone or out of reach. An open promotion reserves such content
 * (store/catalog/content/wanted_copies.h). The repair of the nodes then fetches it, which checks
 * its digest, and no cache drops it. The reservations last until the promotion ends or a gate
 * fails, so that blocked promotions cannot fill the disks. From LEVEL_11 on, it also reserves
 * cached content that lacks copies, so that more nodes fetch it. Pure, like all evaluation. */

#define STORAGE_CODE_FETCHING "LAYERS_FETCHING"
/* What a node's check of the content (node/content/pull_check.h) waits for is noted in the
 * promotion's code and text, so that every node can explain it. */
#define STORAGE_CODE_UNCONFIRMED "COPIES_UNCONFIRMED" /* No holder has shown a readable file. */
#define STORAGE_CODE_DELAYED     "BUCKET_DELAYED"     /* The bucket does not deliver a layer. */

struct catalog_txn;
struct evaluation;
struct gate_outcome;
struct promotion;

bool storage_code_is_note(struct bytes code);

/* Decide the check for a planned promotion. out has passed so far. */
void storage_check(struct catalog_txn *txn, const struct promotion *promotion,
                   struct gate_outcome *out);
/* Add what only a stored promotion has to its finished evaluation: reservations, and notes. */
void storage_conclude(struct catalog_txn *txn, const struct promotion *promotion,
                      struct evaluation *evaluation);
/* The blobs of findings that the receipt of a planned promotion would keep if it committed now: the
 * keys of a new object (promotion/record/kept_scans.h). */
json_t *storage_kept_findings(struct catalog_txn *txn, const struct promotion *promotion,
                              uint64_t now_ms);
/* In apply: reserve the content of a planned, open promotion. promotion_save() ends that. */
void storage_reserve(struct catalog_txn *txn, const struct promotion *promotion);

#endif
