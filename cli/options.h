#ifndef CLI_OPTIONS_H
#define CLI_OPTIONS_H

#include "base/error.h"

#include <stddef.h>

struct cli_action;
struct cli_args;
struct cli_command;
struct cli_option;

/* Run a command with this command line, and return its exit code. argv[0] is its last word.
 * Options are "--name value" or "--name=value", and "--" ends them. Reorders argv. */
[[nodiscard]] int cli_start(const struct cli_command *command, int argc, char **argv);
/* For commands with further checks: print the hint of their arity, and return CLI_USAGE. */
int cli_usage(const struct cli_args *args);

/* All tables of options that an action takes, with NULL after the last. */
constexpr int CLI_TABLES_MAX = 5;
void cli_option_tables(const struct cli_action *action,
                       const struct cli_option *tables[CLI_TABLES_MAX]);
/* The option of an action that "--name" or "--name=value" sets; NULL: none. */
const struct cli_option *cli_option_find(const struct cli_action *action, const char *argument);
/* If the argument is one of the common options, the number of arguments that it occupies with its
 * value: 1 or 2. Otherwise 0. */
int cli_common_option_words(const char *argument);

/* Can the text stand in a path or a query without encoding? True for 1 to `most` letters, digits,
 * '.', '_', '-' and characters of `more`. */
bool cli_is_plain(const char *text, const char *more, size_t most);
/* account_name_is_plain(), for robots, groups and issuers. Users: cli/account_argument.h. */
bool cli_is_name(const char *text);
/* The arity of one such name. */
#define CLI_ONE_NAME(kind) {1, 1, "name one " kind ": letters, digits and '._-@~'", cli_is_name}

/* A variable of the environment; NULL if it is unset or empty. */
const char *cli_variable(const char *name);
/* The place for large temporary files: $TMPDIR, or /var/tmp. */
const char *cli_scratch_directory(void);

#endif
