#ifndef CLI_CLI_H
#define CLI_CLI_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The command line: tables of commands (cli/program/tables.c), and the types that they share. A
 * command is `caisson NOUN VERB` (docs/decisions/0062-grammar.md). It prints its results on stdout
 * and errors on stderr, each as one sentence, and returns an exit code of this list. */

struct cli_client;
struct cli_setting;

enum cli_exit {
    CLI_OK = 0,
    CLI_FAILED = 1,    /* Any failure without its own code. */
    CLI_BLOCKED = 2,   /* Refused by a gate, a rule or a missing right. */
    CLI_WAITING = 3,   /* Accepted, but not finished yet. */
    CLI_CONFLICT = 4,  /* Changed meanwhile, or exists already. */
    CLI_NO_QUORUM = 5, /* The cluster has no majority, or no node answered. */
    CLI_UNSAFE = 6,    /* A drill saw a lost write or a stale read. */
    CLI_USAGE = 64,    /* The command line, or a file that it names, is wrong. */
};

/* --- options ---------------------------------------------------------------------------------- */

#define CLI_LIST_MAX 64

/* Values of an option that may be given more than once. */
struct cli_list {
    const char *items[CLI_LIST_MAX];
    size_t n;
};

enum cli_option_kind { CLI_FLAG = 1, CLI_TEXT, CLI_LIST };

/* One option of a command; tables end with a row of zeros. */
struct cli_option {
    const char *name; /* "--grant"; a short form such as "-o" is a row of its own. */
    enum cli_option_kind kind;
    void *target;
    bool is_old; /* Still works, but only the name that replaced it is offered. */
};

/* The variable's type decides the kind: bool for a flag, const char * for a value that may be given
 * once, struct cli_list for one that may repeat. A process runs one command, so the variables are
 * static: by custom they are the members of a struct `given` in the command's file. */
/* clang-format off */
#define CLI_OPTION_KIND(variable)                                                                  \
    _Generic(variable, bool: CLI_FLAG, const char *: CLI_TEXT, struct cli_list: CLI_LIST)
#define CLI_OPTION(name, variable)     {name, CLI_OPTION_KIND(variable), &(variable), false}
#define CLI_OLD_OPTION(name, variable) {name, CLI_OPTION_KIND(variable), &(variable), true}
/* clang-format on */

/* --- commands --------------------------------------------------------------------------------- */

/* The arguments that a command accepts beside its options. All zero: none. */
struct cli_arity {
    size_t least, most;
    const char *hint;                    /* The message for wrong ones: "name one mirror". */
    bool (*is_valid)(const char *first); /* Checks the first, if there is one; NULL: any. */
    bool shows_first;                    /* The message ends with the first. */
};

#define CLI_ANY SIZE_MAX /* For most: no limit. */
/* No arguments, with the message "WHO takes no argument 'x'". */
#define CLI_NONE(who) {.hint = who " takes no argument", .shows_first = true}

/* Scripts rely on what was released, so only new spellings may ask, or follow newer conventions. */
enum cli_spelling {
    CLI_NEW,  /* Asks before it destroys, and exits with CLI_USAGE for all that is invalid. */
    CLI_KEPT, /* Was released, and fits the grammar. Keeps its exit codes, and never asks. */
    CLI_OLD,  /* The same, but another has replaced it: help and completion leave it out. */
};

/* A command line that has passed the checks of its action. */
struct cli_args {
    char *const *items; /* The arguments, without options. */
    size_t n;
    size_t n_options;                  /* How many of the action's own options were given. */
    const struct cli_client *client;   /* Ready for requests; NULL if the action is standalone. */
    const char *hint;                  /* Of the arity, for cli_usage(). */
    const struct cli_setting *setting; /* Of the action. */
    enum cli_spelling spelling;
    bool is_dry_run; /* --dry-run: show what would change, and change nothing. */
    bool is_sure;    /* --yes. */
};

/* What a command does. cli_start() sets its options, checks its arguments, prepares the client, and
 * only then calls run. */
struct cli_action {
    int (*run)(const struct cli_args *args);
    struct cli_arity arity;
    const struct cli_option *options; /* Beside those of the client; NULL: none. */
    /* It gets no client and none of its options: it needs no server, or prepares a client of its
     * own. */
    bool is_standalone;
    bool changes; /* It takes --dry-run and --yes, and must heed them (cli/change.h). */
    const struct cli_setting *setting; /* For the steps of cli/config/setting.h. */
    bool has_no_results;               /* It takes neither -o nor -q. */
    bool is_hidden;                    /* Only programs call it, so no list names it. */
};

/* An action that only one row leads to. */
#define CLI_ACTION(...) (&(const struct cli_action){__VA_ARGS__})

/* A row of a table of commands: a spelling of an action, and its help. Several rows may lead to one
 * action. Tables end with a row of zeros. */
struct cli_command {
    const char *name; /* One or two words: "serve", "cluster init". */
    enum cli_spelling spelling;
    const char *summary; /* One line without a full stop. CLI_OLD: the name of its successor. */
    const char *usage;   /* For `caisson X --help`: synopsis, options, examples. Ends with \n. */
    const struct cli_action *action;
};

/* The row of an old spelling. Its help names the successor, and the options of the action. remark:
 * for exit codes of its own, ending with \n; or "". */
#define CLI_OLD_SPELLING(name, successor, remark, ...)                                             \
    {name, CLI_OLD, successor, remark, __VA_ARGS__}

#endif
