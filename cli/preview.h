#ifndef CLI_PREVIEW_H
#define CLI_PREVIEW_H

#include "base/error.h"

#include <jansson.h>

/* The first half of cli_change(), for changes that take several requests or have no dry run at the
 * server. */

struct cli_args;

/* Print these changes as cli_change() prints a dry run. */
void cli_preview_print(json_t *changes);
/* Show the changes (cli/difference.h) for --dry-run, or else before the question (NULL: none), if
 * the command asks. CLI_OK: unless this is a dry run, go on. */
[[nodiscard]] int cli_preview(const struct cli_args *args, json_t *changes, const char *question);

#endif
