#ifndef CLI_PROMOTION_PIPELINE_CHANGE_H
#define CLI_PROMOTION_PIPELINE_CHANGE_H

#include "base/error.h"

/* Changes of a pipeline that wait for approvals. */

struct cli_args;

#define ONE_PIPELINE {1, 1, "specify one pipeline", cli_is_pipeline_name}

/* Print those of the pipeline that the first argument names; revision NULL: all. Returns the exit
 * code. */
[[nodiscard]] int cli_pipeline_show_pending(const struct cli_args *args, const char *revision);

#endif
