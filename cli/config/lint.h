#ifndef CLI_CONFIG_LINT_H
#define CLI_CONFIG_LINT_H

#include "base/error.h"

#include <jansson.h>

/* What can be said about files of settings without a server. */

struct config_files;

/* Runs the server's parsers. CLI_OK, or CLI_USAGE after a message. */
[[nodiscard]] int config_check_files(const struct config_files *files);
/* Also checks the repository patterns, and appends the sentences of node/api/lint.h to
 * warnings. `caisson apply` leaves both to the server, which knows what is stored already. */
[[nodiscard]] int config_lint(const struct config_files *files, json_t *warnings);

#endif
