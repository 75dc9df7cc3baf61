#ifndef CLI_REPORT_H
#define CLI_REPORT_H

#include "base/error.h"
#include "cli/cli.h"

#include <stdint.h>

/* Messages and exit codes of commands. */

/* Print a line on stdout. Names and reasons may come from other users, so bytes that could control
 * a terminal are shown as '?'. */
[[gnu::format(printf, 1, 2)]]
void cli_line(const char *format, ...);
/* Print "caisson: ..." on stderr, cleaned like cli_line(). */
[[gnu::format(printf, 1, 2)]]
void cli_note(const char *format, ...);
/* Print like cli_note(), and return code. */
[[gnu::format(printf, 2, 3)]]
int cli_fail(enum cli_exit code, const char *format, ...);
/* Print the reason and return the exit code of the error. */
int cli_fail_with(enum error error, const struct reason *why);
/* The plural ending for the number n: "s", or "" after 1. */
const char *cli_plural(int64_t n);

#endif
