#ifndef CLI_PROGRAM_PROGRAM_H
#define CLI_PROGRAM_PROGRAM_H

struct cli_command;

/* The whole program: finds and runs the command, and returns its exit code. tables: all tables of
 * commands, with NULL at the end. */
int cli_main(const struct cli_command *const *tables, int argc, char **argv);

/* For the other files of this folder. commands: all of them, with a row of zeros at the end. */

/* Say that these words are no command, and what was probably meant. second may be NULL. Returns
 * CLI_USAGE. */
int cli_unknown_command(const struct cli_command *commands, const char *first, const char *second);
/* Print the manual page. */
void cli_man_print(const struct cli_command *commands);
/* Print the reference of all commands in Markdown. */
void cli_markdown_print(const struct cli_command *commands);
/* Print the script that completes commands in this shell; returns the exit code. */
int cli_completion_print(const struct cli_command *commands, const char *shell);
/* Print the names in the registry that the last word may become. argv: a command line without the
 * program. It reports no error, and returns CLI_FAILED if it has no names. */
int cli_complete_line(const struct cli_command *commands, int argc, char **argv);

#endif
