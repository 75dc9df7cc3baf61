#ifndef CLI_PROMOTION_BOARD_H
#define CLI_PROMOTION_BOARD_H

#include "base/error.h"

/* `caisson stage show` without a stage prints what the web UI opens on: the promotions that wait
 * for the user, those that are blocked, and the version of each service in each stage. */

struct cli_client;

/* pipeline: as the user wrote it, or NULL for all. Returns CLI_OK, or an exit code after a message.
 */
[[nodiscard]] int cli_board_show(const struct cli_client *client, const char *pipeline);

#endif
