#ifndef CLI_CLI_H
#define CLI_CLI_H

#include <stddef.h>
#include <stdint.h>

/* The types that the tables of CLI commands share (cli/program/tables.c). A command has the form
 * `caisson NOUN VERB` (docs/decisions/0062-grammar.md). It prints results on stdout and errors
 * on stderr, one sentence for each error, and returns an exit code from enum cli_exit. */

struct cli_client;
struct cli_setting;

enum cli_exit {
    CLI_OK = 0,
    CLI_FAILED = 1,    /* Any failure without its own code. */
    CLI_BLOCKED = 2,   /* Denied by a gate, a rule or a missing permission. */
    CLI_WAITING = 3,   /* Accepted, but not finished yet. */
    CLI_CONFLICT = 4,  /* The object was changed concurrently, or already exists. */
    CLI_NO_QUORUM = 5, /* The cluster has no majority, or no node answered. */
    CLI_UNSAFE = 6,    /* A drill saw a lost write or a stale read. */
    CLI_USAGE = 64,    /* The command line, or a file that it names, is wrong. */
};

/* --- options ---------------------------------------------------------------------------------- */

constexpr int CLI_LIST_MAX = 64;

/* Values of an option that may be given more than once. */
struct cli_list {
    const char *items[CLI_LIST_MAX];
    size_t n;
};

enum cli_option_kind { CLI_FLAG = 1, CLI_TEXT, CLI_LIST };

/* One option of a command; tables end with a row of zeros. */
struct cli_option {
    const char *name; /* Such as "--grant". A short form such as "-o" has its own row. */
    enum cli_option_kind kind;
    void *target;
    bool is_duration; /* Its value is a duration, or may be one (cli/duration_option.h). */
};

/* The type of the variable determines the kind of option: bool for a flag, const char * for a
 * value that may be given once, and struct cli_list for a value that may be repeated. The
 * variables are static, because a process runs only one command. By convention, they are fields
 * of a struct named `given` in the command's file. */
/* clang-format off */
#define CLI_OPTION_KIND(variable)                                                                  \
    _Generic(variable, bool: CLI_FLAG, const char *: CLI_TEXT, struct cli_list: CLI_LIST)
#define CLI_OPTION(name, variable)     {name, CLI_OPTION_KIND(variable), &(variable)}
#define CLI_DURATION_OPTION(name, variable)                                                        \
    {name, CLI_OPTION_KIND(variable), &(variable), .is_duration = true}
/* clang-format on */

/* --- commands --------------------------------------------------------------------------------- */

/* The positional arguments that a command accepts. If all fields are zero, it accepts none. */
struct cli_arity {
    size_t least, most;
    /* The message for wrong arguments, such as "name one mirror". */
    const char *hint;
    /* Validates the first argument, if there is one. NULL accepts any value. */
    bool (*is_valid)(const char *first);
    bool shows_first; /* Append the first argument to the message. */
};

constexpr size_t CLI_ANY = SIZE_MAX; /* As the value of most, this means no limit. */
/* No arguments, with the message "WHO takes no argument 'x'". */
#define CLI_NONE(who) {.hint = who " takes no argument", .shows_first = true}

/* A command line that has passed the checks of its action. */
struct cli_args {
    char *const *items; /* The arguments, without options. */
    size_t n;
    size_t n_options;                  /* How many of the action's own options were given. */
    const struct cli_client *client;   /* Ready for requests, or NULL for a standalone action. */
    const char *hint;                  /* The hint of the action's arity, for cli_usage(). */
    const struct cli_setting *setting; /* The action's setting. */
    bool is_dry_run;                   /* --dry-run: show what would change, and change nothing. */
    bool is_sure;                      /* --yes was given. */
};

/* What a command does. cli_start() sets its options, checks its arguments, prepares the client, and
 * only then calls run. */
struct cli_action {
    int (*run)(const struct cli_args *args);
    struct cli_arity arity;
    const struct cli_option *options; /* In addition to those of the client. May be NULL. */
    /* The action gets neither a client nor the client's options, because it needs no server or
     * prepares its own client. */
    bool is_standalone;
    bool changes; /* It accepts --dry-run and --yes, and must honor them (cli/change.h). */
    const struct cli_setting *setting; /* For the steps of cli/config/setting.h. */
    bool has_no_results;               /* It accepts neither -o nor -q. */
    bool is_hidden;                    /* Only programs call it, so no list shows it. */
};

/* Defines an action inline, for use by a single row. */
#define CLI_ACTION(...) (&(const struct cli_action){__VA_ARGS__})

/* A row in a table of commands gives an action a name and a help text. Several rows may share
 * one action. Each table ends with a row of zeros. */
struct cli_command {
    const char *name;    /* One or two words: "serve", "cluster init". */
    const char *summary; /* One line without a final period. */
    /* The synopsis, options and examples for `caisson X --help`. It ends with \n. */
    const char *usage;
    const struct cli_action *action;
};

#endif
