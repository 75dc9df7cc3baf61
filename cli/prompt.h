#ifndef CLI_PROMPT_H
#define CLI_PROMPT_H

/* Ask the user at the terminal, even if standard input and output are redirected; is_secret: do not
 * echo the answer. The caller wipes and free()s the answer, which is not empty. NULL, without a
 * message: there is no terminal, or no answer. */
char *cli_ask(const char *question, bool is_secret);

#endif
