#ifndef PROMOTION_CHANGES_POLICY_DELETE_H
#define PROMOTION_CHANGES_POLICY_DELETE_H

#include "base/bytes.h"

/* The end of a pipeline. Its repositories keep their images and become ordinary ones, and its open
 * promotions are cancelled. Images are no longer kept for rollbacks. Its documents, ended
 * promotions and revisions stay, and go on if a pipeline of that name is created again. With
 * "changes" it waits for their people (promotion/changes/vote.h). */

struct command_context;
struct command_id;
struct digest;
struct outcome;

/* ERROR_NOT_FOUND; ERROR_CONFLICT: a hold names the pipeline, or freezes one of its stages. The
 * result is empty, or a policy_result that waits. */
void command_pipeline_delete(struct buffer *out, const struct command_id *id, struct bytes actor,
                             struct bytes name);
/* In apply. approved: as in struct pending_change. */
void policy_delete_apply(const struct command_context *context, struct bytes body,
                         const struct digest *approved, struct outcome *outcome);

#endif
