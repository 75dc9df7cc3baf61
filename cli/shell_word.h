#ifndef CLI_SHELL_WORD_H
#define CLI_SHELL_WORD_H

#include <limits.h>

/* Paths and addresses in commands that the user will paste into a shell. */

/* Enough for any path, even one that consists of apostrophes. */
#define SHELL_WORD_MAX (4 * PATH_MAX)

/* The result lasts until the end of the enclosing block. */
#define CLI_SHELL(text) shell_word(text, (char[SHELL_WORD_MAX]){0})

/* Returns text as one word for sh, bash and zsh: text itself if it needs no quotes, otherwise out.
 * text must be shorter than PATH_MAX. */
const char *shell_word(const char *text, char out[SHELL_WORD_MAX]);

#endif
