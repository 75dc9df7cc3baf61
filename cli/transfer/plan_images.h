#ifndef CLI_TRANSFER_PLAN_IMAGES_H
#define CLI_TRANSFER_PLAN_IMAGES_H

#include "base/digest_set.h"
#include "base/error.h"
#include "cli/transfer/names.h"
#include "cli/transfer/plan.h"
#include "cli/transfer/source.h"

/* Which images of one repository an import copies. Whether an untagged manifest is an image of its
 * own, and whether an attachment belongs to a chosen image, shows only while others are copied. */

struct endpoint;

/* Fill in the chosen tags and untagged images, as PLAN_DUE. After an error, those that are known
 * are there all the same. cluster is asked for the images of repository->staging. */
enum error plan_images_list(struct source *source, struct endpoint *cluster,
                            const struct names *names, struct plan_repository *repository,
                            struct reason *why);
/* Take over what the previous round knows, and release its images. */
void plan_images_inherit(struct plan_repository *repository, struct plan_repository *before);
/* Does anything depend on the platforms and referrers of the images? */
bool plan_images_want_parts(const struct plan_repository *repository);
/* parts: the platforms and referrers that were copied so far; gets the images of tags. Untagged
 * manifests among them become PLAN_PART, and the tags of their attachments PLAN_DUE. */
void plan_images_settle(struct plan_repository *repository, struct digest_set *parts);
/* Remove the tags that are still PLAN_UNCHOSEN, and give back spare memory. */
void plan_images_finish(struct plan_repository *repository);

#endif
