#ifndef CLI_LISTS_H
#define CLI_LISTS_H

#include "base/error.h"

#include <stddef.h>

/* What several list commands share: --limit, and headings that differ in a pipe. */

/* Read the value of --limit, which is NULL if the option is absent. *most is then 0, which means
 * no limit, as in struct cli_call. CLI_OK, or CLI_USAGE after a message. */
int cli_limit_read(const char *text, size_t *most) MUST_USE;

/* Choose a heading. Scripts read the headings in a pipe, so only a terminal gets a reworded one. */
const char *cli_heading(const char *at_terminal, const char *in_pipe);

#endif
