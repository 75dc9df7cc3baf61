#ifndef CLI_REPOSITORIES_STAGE_IMAGES_H
#define CLI_REPOSITORIES_STAGE_IMAGES_H

#include "base/error.h"

/* `caisson image list --stage`: the state of a stage today. */

struct cli_client;

/* The options as they were given. pipeline and severity may be NULL. */
struct cli_stage_images {
    const char *stage, *pipeline, *severity;
    bool is_failing, is_all;
};

/* Prints the list, and returns the exit code. */
[[nodiscard]] int cli_stage_images_list(const struct cli_client *client,
                                        const struct cli_stage_images *given);

#endif
