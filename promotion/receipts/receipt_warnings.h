#ifndef PROMOTION_RECEIPTS_RECEIPT_WARNINGS_H
#define PROMOTION_RECEIPTS_RECEIPT_WARNINGS_H

#include "base/bytes.h"

#include <jansson.h>

/* Warnings for changes of pipelines that withdraw receipts (promotion/receipts/stage_receipts.h),
 * after which admission control refuses the images. */

struct catalog_txn;
struct pipeline;

/* Appends one sentence for each stage whose images lose receipts. pipeline is the new document, or
 * NULL for a deletion. Images are only counted if a stage's setting changes. */
void receipt_warnings_add(struct catalog_txn *txn, struct bytes name,
                          const struct pipeline *pipeline, json_t *warnings);

#endif
