#ifndef CLI_RECOVERY_LOST_H
#define CLI_RECOVERY_LOST_H

#include <jansson.h>

/* Follows the advice to push an image again in order to repair it. crane skips manifests that the
 * repository has, and promotion-only repositories refuse pushes. */
#define LOST_PUSH_NOTE                                                                             \
    "Push every platform of an image. If the push uploads nothing or is refused, push to a new "   \
    "repository. That repairs all repositories."

/* Print a line for each image with content that no node has: "images" of GET /api/v1/lost
 * (node/http/handler/lost.h). LOST_PUSH_NOTE follows the last one. */
void cli_lost_print(const json_t *images);
/* The same for its "receipts", with the remedy. */
void cli_lost_receipts_print(const json_t *receipts);

#endif
