#ifndef BASE_TEXT_SHELL_WORD_H
#define BASE_TEXT_SHELL_WORD_H

/* Paths and addresses in commands that the user will paste into a shell. */

constexpr int SHELL_WORD_MAX = 1024; /* Bytes, including the NUL. */

/* The result lasts until the end of the enclosing block. */
#define SHELL_WORD(text) shell_word(text, (char[SHELL_WORD_MAX]){})

/* Returns text as one word for sh, bash and zsh: text itself if it needs no quotes, otherwise out.
 * If the quoted text does not fit, returns the placeholder "PATH", because a part of a path could
 * name another file. */
const char *shell_word(const char *text, char out[SHELL_WORD_MAX]);

#endif
