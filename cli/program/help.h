#ifndef CLI_PROGRAM_HELP_H
#define CLI_PROGRAM_HELP_H

#include <stdio.h>

/* The help, made from the tables of commands and of nouns (cli/program/grammar.h). Each line has at
 * most 80 columns. */

struct cli_command;
struct cli_word;

/* The rows for options that many commands take, in the form of a command's own. */
extern const char cli_common_usage[];
/* The one table of exit codes. */
extern const char cli_exit_usage[];

/* Variables of the environment; the table ends with a row of zeros. */
struct cli_variable_help {
    const char *names, *meaning;
};
extern const struct cli_variable_help cli_variables_help[];

/* The first screen. */
void cli_help_overview(const struct cli_command *commands);
/* One line for each command that is offered. */
void cli_help_all(const struct cli_command *commands);
void cli_help_noun(const struct cli_command *commands, const struct cli_word *noun, FILE *to);
void cli_help_command(const struct cli_command *command);
/* Print the usage of an offered command, without what the reference says once for all commands. */
void cli_help_briefly(const struct cli_command *command);

#endif
