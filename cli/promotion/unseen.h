#ifndef CLI_PROMOTION_UNSEEN_H
#define CLI_PROMOTION_UNSEEN_H

#include "base/error.h"

#include <jansson.h>

/* A decision that names only an image or a pipeline applies to whatever waits when it is sent. If
 * that has replaced an earlier proposal, its user may have read the other one, and is asked first.
 *
 * Call these functions after the subject was printed. They ask only a person who can read it: not
 * with --yes, --dry-run, -o or -q, and not if a standard stream is redirected. They return CLI_OK
 * to go on, or an exit code after a message. verb: "approve", "reject" or "override". */

struct cli_args;

/* The first argument is the image by which the promotion was found. */
[[nodiscard]] int cli_unseen_confirm_promotion(const struct cli_args *args, const json_t *promotion,
                                               const char *verb);
/* Asks if the stage's record speaks against one of the promotions that an approval is for. */
[[nodiscard]] int cli_unseen_confirm_warning(const struct cli_args *args, const json_t *promotions);
/* change: as GET /api/v1/pipelines/NAME/change returns it. */
[[nodiscard]] int cli_unseen_confirm_change(const struct cli_args *args, const json_t *change,
                                            const char *verb);

#endif
