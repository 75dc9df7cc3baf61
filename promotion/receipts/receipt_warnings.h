#ifndef PROMOTION_RECEIPTS_RECEIPT_WARNINGS_H
#define PROMOTION_RECEIPTS_RECEIPT_WARNINGS_H

#include "base/bytes.h"

#include <jansson.h>

/* Warnings for changes of pipelines that withdraw receipts (promotion/receipts/stage_receipts.h),
 * after which admission control refuses the images. They are made from the state before the change,
 * so they also hold for a change that waits for a vote.
 *
 * Each function returns a list with one sentence for each stage whose images lose receipts, or NULL
 * if there is none. The caller owns it. Images are only counted if a stage's setting changes. */

struct catalog_txn;

/* For a new document of the pipeline, in the words of the log; BYTES_NONE: for its deletion. */
json_t *receipt_warnings_of_document(struct catalog_txn *txn, struct bytes name,
                                     struct bytes document);
/* For any encoded command, also a bundle of settings. */
json_t *receipt_warnings_of_command(struct catalog_txn *txn, struct bytes command);

#endif
