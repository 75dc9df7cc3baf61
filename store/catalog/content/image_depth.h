#ifndef STORE_CATALOG_CONTENT_IMAGE_DEPTH_H
#define STORE_CATALOG_CONTENT_IMAGE_DEPTH_H

#include "base/bytes.h"
#include "base/error.h"

/* From LEVEL_8 on, an index enters a repository only if the cursor can walk all that the
 * repository has of it (store/catalog/content/image_cursor.h). Commands that add one manifest use
 * manifest_admit(). Those that add a whole image check its root, once. Only the restore of a
 * deleted image is exempt, because the repository had it before. */

struct catalog_txn;
struct command_context;
struct digest;
struct manifest_record;
struct outcome;

/* Check the longest path through the stored indexes of an image. ERROR_TOO_LARGE: why, which may be
 * NULL, names the limit. Always OK below LEVEL_8. */
enum error image_check_depth(struct catalog_txn *txn, struct bytes repository,
                             const struct digest *root, struct reason *why);

/* manifest_make() with that check. An index that the repository already has is not checked, so that
 * it can still be tagged and repaired. False: the outcome has failed, which undoes the command. */
[[nodiscard]] bool manifest_admit(const struct command_context *context, struct bytes repository,
                                  const struct digest *digest, const struct manifest_record *facts,
                                  struct outcome *outcome);

#endif
