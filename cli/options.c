#include "cli/options.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/memory.h"
#include "base/nearest.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/duration_option.h"
#include "cli/output.h"
#include "cli/report.h"
#include "store/catalog/access/account_name.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The start of a command. Unknown options, missing values and repeated options are errors. */

static struct cli_client client; /* All actions that are not standalone use this client. */
static const struct cli_option common_options[] = {CLI_CLIENT_OPTIONS(client), {}};

static struct cli_args started;
static const struct cli_option change_options[] = {
    CLI_OPTION("--dry-run", started.is_dry_run),
    CLI_OPTION("--yes", started.is_sure),
    CLI_OPTION("-y", started.is_sure),
    {},
};

const struct cli_option *cli_option_find(const struct cli_action *action, const char *argument)
{
    const struct cli_option *tables[CLI_TABLES_MAX];

    argument = strcmp(argument, "-u") == 0 ? "--user" : argument; /* As in docker and curl. */
    size_t size = strncmp(argument, "--", 2) == 0 ? strcspn(argument, "=") : strlen(argument);

    cli_option_tables(action, tables);
    for (size_t i = 0; tables[i] != NULL; i++) {
        for (const struct cli_option *option = tables[i]; option->name != NULL; option++) {
            if (strlen(option->name) == size && strncmp(option->name, argument, size) == 0) {
                return option;
            }
        }
    }
    return NULL;
}

/* The target may hold a default, so `given` lists the options that were set already; NULL ends
 * it. */
static bool set_option(const struct cli_option *option, const char *value,
                       const struct cli_option **given)
{
    const char **text = option->target;
    struct cli_list *list = option->target;

    if (option->kind == CLI_LIST) {
        if (list->n == CLI_LIST_MAX) {
            cli_fail(CLI_USAGE, "%s can be given at most %d times", option->name, CLI_LIST_MAX);
            return false;
        }
        list->items[list->n++] = value;
        return true;
    }
    while (*given != NULL) {
        if ((*given++)->target == option->target) {
            cli_fail(CLI_USAGE, "%s is given twice", option->name);
            return false;
        }
    }
    *given = option;
    *text = value;
    return true;
}

/* The format in "-ojson" or "-o=yaml", as people write it for kubectl; NULL: it is none such. */
static const char *attached_format(const char *argument)
{
    const char *format = argument + (strncmp(argument, "-o=", 3) == 0 ? 3 : 2);

    return argument[1] == 'o' &&
                   name_is_listed(format, (const char *const[]){"json", "yaml", "wide", NULL})
               ? format
               : NULL;
}

int cli_common_option_words(const char *argument)
{
    const struct cli_option *option =
        cli_option_find(&(const struct cli_action){.changes = true}, argument);

    if (option == NULL) {
        return argument[0] == '-' && attached_format(argument) != NULL ? 1 : 0;
    }
    return option->kind == CLI_FLAG || strchr(argument, '=') != NULL ? 1 : 2;
}

/* Names an option that continues the unknown one, such as --token-file for --token. The value is
 * left out, because it may be a secret: --password=... */
static void refuse_option(const struct cli_command *command, const char *argument)
{
    const struct cli_option *tables[CLI_TABLES_MAX];
    size_t size = strcspn(argument, "=");
    const char *advice = "use --help to list its options";
    char guess[128];

    cli_option_tables(command->action, tables);
    for (size_t i = 0; tables[i] != NULL; i++) {
        for (const struct cli_option *option = tables[i]; option->name != NULL; option++) {
            if (strncmp(option->name, argument, size) == 0 && option->name[size] == '-') {
                snprintf(guess, sizeof guess, "did you mean %s? Use --help to list its options",
                         option->name);
                advice = guess;
            }
        }
    }
    cli_fail(CLI_USAGE, "'%s' has no option %.*s; %s", command->name, (int)size, argument, advice);
}

/* Read the option at argv[*i]. Advances *i if the value is an argument of its own. */
static bool take_option(int argc, char **argv, int *i, const struct cli_command *command,
                        const struct cli_option **given)
{
    const char *format = attached_format(argv[*i]), *equals = strchr(argv[*i], '=');
    const struct cli_option *option =
        cli_option_find(command->action, format != NULL ? "-o" : argv[*i]);

    if (option == NULL) {
        refuse_option(command, argv[*i]);
        return false;
    }
    if (format != NULL) {
        return set_option(option, format, given);
    }
    if (option->kind == CLI_FLAG) {
        if (equals != NULL) {
            cli_fail(CLI_USAGE, "%s does not accept a value", option->name);
            return false;
        }
        *(bool *)option->target = true;
        return true;
    }
    if (equals != NULL && strncmp(argv[*i], "--", 2) == 0) {
        return set_option(option, cli_duration_option(option, equals + 1), given);
    }
    if (cli_wait_is_bare(command, option->name, *i + 1 < argc ? argv[*i + 1] : NULL)) {
        return set_option(option, CLI_WAIT_DEFAULT, given);
    }
    if (*i + 1 >= argc) {
        cli_fail(CLI_USAGE, "%s needs a value", option->name);
        return false;
    }
    *i += 1;
    return set_option(option, cli_duration_option(option, argv[*i]), given);
}

/* Take the options out of argv, and leave the arguments in argv[1..]. Returns their number, or -1
 * after a message. */
static int take_options(int argc, char **argv, const struct cli_command *command)
{
    const struct cli_option **given;
    int n = 0;
    bool is_over = false, is_valid = true;

    PRE(argc >= 1);
    given = memory_zero_array((size_t)argc + 1, sizeof(struct cli_option *));
    for (int i = 1; i < argc && is_valid; i++) {
        if (!is_over && strcmp(argv[i], "--") == 0) {
            is_over = true;
        } else if (!is_over && argv[i][0] == '-' && argv[i][1] != '\0') {
            is_valid = take_option(argc, argv, &i, command, given);
        } else {
            argv[++n] = argv[i];
        }
    }
    free(given);
    POST(n < argc);
    return is_valid ? n : -1;
}

void cli_option_tables(const struct cli_action *action,
                       const struct cli_option *tables[CLI_TABLES_MAX])
{
    size_t n = 0;

    if (action->options != NULL) {
        tables[n++] = action->options;
    }
    if (action->changes) {
        tables[n++] = change_options;
    }
    if (!action->is_standalone) {
        tables[n++] = common_options;
    }
    if (!action->has_no_results) {
        tables[n++] = cli_output_options;
    }
    tables[n] = NULL;
}

static size_t count_given(const struct cli_option *options)
{
    size_t n = 0;

    for (; options != NULL && options->name != NULL; options++) {
        n += options->kind == CLI_FLAG   ? *(const bool *)options->target
             : options->kind == CLI_TEXT ? *(const char *const *)options->target != NULL
                                         : ((const struct cli_list *)options->target)->n > 0;
    }
    return n;
}

static int check_arity(const struct cli_command *command, const struct cli_args *args)
{
    const struct cli_arity *arity = &command->action->arity;

    if (args->n >= arity->least && args->n <= arity->most &&
        (args->n == 0 || arity->is_valid == NULL || arity->is_valid(args->items[0]))) {
        return CLI_OK;
    }
    if (arity->most == 0 && (arity->hint == NULL || arity->shows_first)) {
        return cli_fail(CLI_USAGE, "%s does not accept the argument '%s'", command->name,
                        args->items[0]);
    }
    return arity->shows_first ? cli_fail(CLI_USAGE, "%s '%s'", arity->hint, args->items[0])
                              : cli_usage(args);
}

int cli_start(const struct cli_command *command, int argc, char **argv)
{
    const struct cli_action *action = command->action;
    int n, code;

    PRE(action->arity.hint != NULL || action->arity.most == 0);
    client = (struct cli_client){};
    started = (struct cli_args){.items = argv + 1,
                                .hint = action->arity.hint != NULL
                                            ? action->arity.hint
                                            : "invalid usage; run the command with --help",
                                .setting = action->setting};
    n = take_options(argc, argv, command);
    if (n < 0) {
        return CLI_USAGE;
    }
    started.n = (size_t)n;
    started.n_options = count_given(action->options);
    code = check_arity(command, &started);
    code = code == CLI_OK ? cli_output_ready() : code;
    if (code == CLI_OK && !action->is_standalone) {
        code = cli_client_ready(&client);
        started.client = &client;
    }
    return code == CLI_OK ? action->run(&started) : code;
}

int cli_usage(const struct cli_args *args)
{
    return cli_fail(CLI_USAGE, "%s", args->hint);
}

bool cli_is_plain(const char *text, const char *more, size_t most)
{
    static const char letters[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._";
    size_t size = 0;

    while (text[size] != '\0' &&
           (strchr(letters, text[size]) != NULL || strchr(more, text[size]) != NULL)) {
        size++;
    }
    return text[size] == '\0' && size > 0 && size <= most;
}

bool cli_is_name(const char *text)
{
    return account_name_is_plain(bytes_of_string(text));
}

const char *cli_variable(const char *name)
{
    const char *value = getenv(name);

    return value != NULL && value[0] != '\0' ? value : NULL;
}

const char *cli_scratch_directory(void)
{
    const char *directory = cli_variable("TMPDIR");

    return directory != NULL ? directory : "/var/tmp";
}
