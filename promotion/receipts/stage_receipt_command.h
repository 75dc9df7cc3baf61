#ifndef PROMOTION_RECEIPTS_STAGE_RECEIPT_COMMAND_H
#define PROMOTION_RECEIPTS_STAGE_RECEIPT_COMMAND_H

#include "base/bytes.h"
#include "store/catalog/content/manifests.h"

/* stage.receipt, with which the leader does the work of promotion/receipts/stage_receipts.h. */

struct command_id;
struct stage_receipt_wanted;
struct stage_receipts_work;

/* Settle the unsettled images, and search some revisions of a stage for images. */
void command_stage_receipts_settle(struct buffer *out, const struct command_id *id,
                                   const struct stage_receipts_work *work);

enum stage_receipt_piece { RECEIPT_CONFIG, RECEIPT_ENVELOPE, RECEIPT_MANIFEST, RECEIPT_PIECES };
/* Store a receipt, unless it is there, is no longer wanted, or was signed with a former key. Of the
 * two blobs' facts only the size counts. Errors as for a push. */
void command_stage_receipt_store(struct buffer *out, const struct command_id *id,
                                 const struct stage_receipt_wanted *wanted,
                                 const struct made_manifest pieces[RECEIPT_PIECES]);

#endif
