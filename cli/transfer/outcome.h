#ifndef CLI_TRANSFER_OUTCOME_H
#define CLI_TRANSFER_OUTCOME_H

#include "cli/transfer/copy.h"
#include "cli/transfer/plan.h"

/* The final report of `caisson image import`. */

/* Print both digests of each image, a summary, and all that was left out. Returns the exit code:
 * CLI_FAILED if something could not be copied, CLI_CONFLICT if something here is newer, CLI_WAITING
 * if something waits for approval. */
int outcome_print(const struct plan *plan, const char *source, const struct copy_result *result);

#endif
