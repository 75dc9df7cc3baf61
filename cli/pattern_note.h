#ifndef CLI_PATTERN_NOTE_H
#define CLI_PATTERN_NOTE_H

#include <jansson.h>

/* What the server says about the repository patterns of a change (node/api/pattern_matches.h). */

/* Print a warning on stderr, unless this process has printed it already, as for a dry run before
 * the change. note is borrowed, and may be NULL. */
void cli_print_pattern_note(const json_t *note);

#endif
