#ifndef CLI_TRANSFER_RELEASE_H
#define CLI_TRANSFER_RELEASE_H

#include "cli/client.h"
#include "cli/transfer/names.h"
#include "cli/transfer/plan.h"
#include "cli/transfer/target.h"

/* `caisson image import --as-release`: nobody can push into promotion-only stages. So the images
 * first go into temporary repositories, and from there into the stage, in one step for each
 * repository:
 *
 * release_begin() --> copy into caisson-import/NAME --> release_finish() --> NAME
 *
 * If the stage has images of a repository already, as after a vote or an interrupted run, the
 * repository is only compared. */

/* Map all names to temporary repositories. ERROR_INVALID: a name is too long. */
enum error release_begin(struct names *names, struct reason *why);
/* For repositories that already have images in their stage, put their final names into the plan,
 * and remove the rest of their temporary repositories. Errors of plan_list_tags(). */
enum error release_find_filled(struct target *target, struct plan *plan, struct reason *why);
/* Bring every other completely copied repository into its stage under its final name, and remove
 * the temporary one. Failures, and imports that wait for a vote, are recorded in the plan. */
void release_finish(const struct cli_client *client, struct target *target, struct plan *plan);

#endif
