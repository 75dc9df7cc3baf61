#ifndef PROMOTION_CHANGES_IMPORT_H
#define PROMOTION_CHANGES_IMPORT_H

#include "base/bytes.h"

#include <jansson.h>

/* Importing the old content of a promotion-only repository from another registry: an administrator
 * does this once, and it becomes one revision of the stage. It is a pending change
 * (promotion/changes/vote.h). */

struct catalog_txn;
struct command_context;
struct command_id;
struct digest;
struct evidence_wanted;
struct outcome;

constexpr unsigned IMPORT_TAGS_MAX = 10000;

/* Give target all tags of source, a repository of the cluster that holds the images. promotion: the
 * id of the revision's record, from promotion_id_make(). The result is a promotion_result.
 * ERROR_INVALID: target takes pushes; ERROR_EXISTS: it has or had tags; ERROR_NOT_FOUND: source has
 * none; ERROR_CONFLICT: a blob of its images is lost; and the errors of stage_admit()
 * (promotion/evaluation/link.h). */
void command_stage_import(struct buffer *out, const struct command_id *id, struct bytes actor,
                          struct bytes promotion, struct bytes source, struct bytes target);
/* Find the layers of attachments that a node has to read before that command can succeed. There are
 * none if it would fail for another reason. Always release the result. */
void import_find_unread(struct catalog_txn *txn, struct bytes source, struct bytes target,
                        struct evidence_wanted *out);

/* Apply the body of that command if its vote passes. approved: as in struct pending_change. */
void import_apply(const struct command_context *context, struct bytes body,
                  const struct digest *approved, struct outcome *outcome);
/* For those who vote: {"from": source, "tags": {tag: digest, ...}}. tags is null if the source no
 * longer has exactly the tags and attachments of this revision. */
json_t *import_view(struct catalog_txn *txn, struct bytes body, const struct digest *revision);

#endif
