#ifndef CLI_LIMIT_OPTION_H
#define CLI_LIMIT_OPTION_H

#include "base/error.h"

#include <stddef.h>

/* The option --limit of the commands that print long lists. */

/* Read the value of --limit, which is NULL if the option is absent. *most is then 0, which means
 * no limit, as in struct cli_call. CLI_OK, or CLI_USAGE after a message. */
int cli_limit_read(const char *text, size_t *most) MUST_USE;

#endif
