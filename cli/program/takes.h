#ifndef CLI_PROGRAM_TAKES_H
#define CLI_PROGRAM_TAKES_H

#include <stddef.h>
#include <stdint.h>

/* The options and arguments of a command, for shell completion. Combines the option tables of the
 * command with the text of its --help. */

struct cli_command;

enum cli_value {
    CLI_VALUE_NONE, /* A flag. */
    CLI_VALUE_ANY,
    CLI_VALUE_FILE,
    CLI_VALUE_DIRECTORY,
    CLI_VALUE_WORDS,
};

struct cli_taken {
    const char *name; /* "--config". */
    uintptr_t target; /* The same for both names of one option. */
    bool may_repeat;
    enum cli_value value;
    unsigned names;  /* What its value may name in the registry (cli/program/complete_names.h). */
    char words[160]; /* CLI_VALUE_WORDS: separated by spaces. */
    char about[200]; /* From --help; may be empty. */
};

constexpr int CLI_TAKES_MAX = 64;
constexpr size_t CLI_ARGUMENTS_MAX = 4;

struct cli_takes {
    struct cli_taken options[CLI_TAKES_MAX];
    size_t n;
    char words[200]; /* Known arguments, separated by spaces: "handover kill-leader". */
    /* What each argument may name in the registry. The last stands for all further ones. */
    unsigned arguments[CLI_ARGUMENTS_MAX];
};

void cli_takes_read(const struct cli_command *command, struct cli_takes *takes);
/* Has this text of a --help a row for the option? */
bool cli_usage_describes(const char *usage, const char *name);

#endif
