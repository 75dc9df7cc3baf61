#ifndef CLI_TRANSFER_RELEASE_H
#define CLI_TRANSFER_RELEASE_H

#include "cli/client.h"
#include "cli/transfer/plan.h"
#include "cli/transfer/target.h"
#include "cli/transfer/target_check.h"

/* `caisson image import --as-release`: nobody can push into promotion-only stages. So what a stage
 * lacks first goes into temporary repositories, and from there into the stage, in one step for each
 * repository:
 *
 * release_begin() --> compare with NAME --> copy into caisson-import/NAME --> release_finish() */

/* Give a repository of a stage its temporary one. ERROR_INVALID: that name would be too long. */
enum error release_begin(struct plan_repository *repository, const struct target_verdict *verdict,
                         struct reason *why);
/* Bring the staged images into their stages, and remove the temporary repositories. If the target
 * pretends, only ask whether that would succeed. Failures, and imports that wait for a vote, are
 * recorded in the plan, and so is the advice for an import that lacked --as-release. */
void release_finish(const struct cli_client *client, struct target *target, struct plan *plan);
/* In place of that, after an error: record that no staged image has arrived. */
void release_abandon(struct plan *plan);

#endif
