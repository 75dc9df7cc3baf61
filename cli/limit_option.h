#ifndef CLI_LIMIT_OPTION_H
#define CLI_LIMIT_OPTION_H

#include "base/error.h"

#include <jansson.h>
#include <stddef.h>

/* The length of lists that grow without end. Without the option --limit, the short form of
 * cli_is_brief() has the first CLI_BRIEF_ROWS, so such a list must have its newest items first.
 * `limit` is the value of the option, and NULL if it is absent or the command has none. */

constexpr int CLI_BRIEF_ROWS = 30;

struct cli_column;

/* The number of items to read without --limit; 0 means all, as in struct cli_call. The short form
 * needs one more than it shows, to know that there are others. */
size_t cli_limit_default(void);
/* Set *most to the number of items to read. CLI_OK, or CLI_USAGE after a message. */
[[nodiscard]] int cli_limit_read(const char *limit, size_t *most);

/* The number of the list's items to show. */
size_t cli_limit_rows(const json_t *list, const char *limit);
/* If that is not all of them, say how to see the rest. */
void cli_limit_note(const json_t *list, const char *limit);
/* Like cli_table_list(), with both of these. */
void cli_limited_list(const struct cli_column *columns, const json_t *list, const char *limit);
/* The same for the end of a log, which has its oldest entry first. */
void cli_limited_log(const struct cli_column *columns, const json_t *log, const char *limit);

#endif
