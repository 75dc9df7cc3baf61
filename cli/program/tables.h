#ifndef CLI_PROGRAM_TABLES_H
#define CLI_PROGRAM_TABLES_H

struct cli_command;

/* All tables of commands, with NULL at the end. */
extern const struct cli_command *const cli_tables[];

#endif
