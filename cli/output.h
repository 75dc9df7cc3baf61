#ifndef CLI_OUTPUT_H
#define CLI_OUTPUT_H

#include "base/error.h"
#include "cli/cli.h"

#include <jansson.h>

/* The form of a command's results: -o table, wide, json or yaml, and -q. */

extern const struct cli_option cli_output_options[];
/* After the options are set. CLI_OK, or CLI_USAGE after a message. */
[[nodiscard]] int cli_output_ready(void);
/* For an action with formats of its own. Its rows for -o and --output hide the common ones, and it
 * passes their value (or NULL) on. own: its formats, for the check and its message: "text, html".
 * Returns like cli_output_ready(). */
[[nodiscard]] int cli_output_take(const char *format, const char *own);

/* -o json or -o yaml: stdout gets one call of cli_print_data(), and nothing else. */
bool cli_wants_data(void);
bool cli_wants_yaml(void);
/* -o wide: tables show all columns, whatever the width of the terminal. */
bool cli_wants_wide(void);
/* A person at a terminal gets the short form: what is current or changes, and a count of the rest.
 * Pipes, -o wide, -o json and -q get everything. */
bool cli_is_brief(void);
/* -q: stdout gets only names or ids, one in each line. -o json and -o yaml win over it. */
bool cli_is_quiet(void);

/* Print a document on stdout: as YAML for -o yaml, otherwise as JSON, indented and sorted. */
void cli_print_data(const json_t *document);

#endif
