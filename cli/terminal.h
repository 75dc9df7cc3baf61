#ifndef CLI_TERMINAL_H
#define CLI_TERMINAL_H

#include <stdint.h>
#include <stdio.h>

/* What commands print may come from other users, registries and files. cli_main() puts a guard
 * before stdout and stderr, so that none of it can steer a terminal, whichever function prints it.
 */

/* Writing takes no memory, since a failed assertion is printed this way too. */
struct terminal_guard {
    int errnum; /* The errno of the first write that failed; 0: none did. */
    /* Private. */
    FILE *to;
    bool is_terminal;
    uint8_t text[BUFSIZ];
    size_t size; /* Between writes: the start of a character whose end has not come yet. */
};

/* A stream that writes to `to`, with each control character (base/controls.h) but newline and tab
 * as \u009b. JSON stays the same document that way. buffering: as for setvbuf(). The guard must
 * outlive the stream. Closing the stream leaves `to` open. */
FILE *terminal_guard(struct terminal_guard *guard, FILE *to, int buffering);

/* The width of the terminal behind a file descriptor; 0: it is none. */
size_t terminal_columns(int fd);

/* --- the status line, for cli/progress.h ------------------------------------------------------ */

constexpr int TERMINAL_STATUS_MAX = 1024;

/* Is stderr a terminal that can erase a line? */
bool terminal_has_status(void);
/* From any thread: show text in the last line of such a terminal, cut to its width; "" erases it.
 * So does all that a guard writes to a terminal. */
void terminal_status(const char *text);

#endif
