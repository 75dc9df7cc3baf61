#ifndef PROMOTION_EVALUATION_MERGE_H
#define PROMOTION_EVALUATION_MERGE_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"

/* Merging attachments. If source and target each have attachments that the other lacks under the
 * same tag of the tag schemes, a node writes a manifest with all of them (such manifests contain
 * signatures and are not signed themselves). The source gets it before the promotion continues, so
 * nothing is lost, and the plan that people approve includes it. */

struct catalog_txn;
struct command_id;
struct manifest_put;
struct promotion;

struct attachment_merge {
    struct bytes promotion;
    struct bytes source, target, tag;
    struct digest ours, theirs; /* The manifests under the tag in source and target. */
    /* The new manifest's digest, size, types, annotations, subject, references and holders. */
    const struct manifest_put *put;
};

/* Find the first tag of a planned promotion where neither side has all attachments. Fills in
 * everything but the promotion and the manifest, borrowed from the promotion. Returns false if
 * there is none. */
bool merge_find(struct catalog_txn *txn, const struct promotion *promotion,
                struct attachment_merge *out);

/* A merge brings the target's attachments back into the source. If that is promotion-only, they
 * enter it like anything else: the errors of stage_admit() (promotion/evaluation/link.h),
 * ERROR_GATE if the target accepts pushes, and ERROR_INVALID if a runnable image would enter. Reads
 * the source, the target, ours and theirs. */
enum error merge_admit(struct catalog_txn *txn, const struct promotion *promotion,
                       const struct attachment_merge *merge, uint64_t now_ms, struct reason *why);

/* The result is a promotion_result. ERROR_CONFLICT: a tag has moved meanwhile, or merge_admit()
 * refuses. ERROR_INVALID: the manifest is not the union of both. */
void command_attachment_merge(struct buffer *out, const struct command_id *id, struct bytes actor,
                              const struct attachment_merge *merge);

#endif
