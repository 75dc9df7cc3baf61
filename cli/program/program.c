#include "cli/program/program.h"

#include "cli/cli.h"
#include "cli/login/credential_helper.h"
#include "cli/options.h"
#include "cli/program/grammar.h"
#include "cli/program/help.h"
#include "cli/program/topics.h"
#include "cli/proxy.h"
#include "cli/report.h"
#include "cli/terminal.h"
#include "node/core/build.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Finds the command in the tables, and handles --help and --version. */

static const struct cli_command *commands;

static int run_completion(const struct cli_args *args)
{
    return cli_completion_print(commands, args->items[0]);
}

const struct cli_command cli_program_commands[] = {
    {"completion", "print a shell completion script",
     "Usage: caisson completion SHELL\n"
     "\n"
     "  bash   for the current shell: source <(caisson completion bash)\n"
     "  zsh    for the current shell: source <(caisson completion zsh)\n"
     "  fish   for the current shell: caisson completion fish | source\n"
     "\n"
     "Installing Caisson also installs these scripts for each shell. They complete\n"
     "commands and options, and ask the registry for images, stages, pipelines,\n"
     "accounts and promotions. If it does not answer within 2 seconds, or you are not\n"
     "logged in, they offer no names.\n"
     "\n"
     "Example:\n"
     "  mkdir -p ~/.local/share/bash-completion/completions\n"
     "  caisson completion bash > ~/.local/share/bash-completion/completions/caisson\n",
     CLI_ACTION(run_completion, {1, 1, "specify the shell: bash, zsh or fish"},
                .is_standalone = true, .has_no_results = true)},
    {},
};

/* argv[i], unless that is an option or the end. */
static const char *word_at(int argc, char **argv, int i)
{
    return i < argc && argv[i][0] != '-' ? argv[i] : NULL;
}

static int print_help_of(const char *first, const char *second)
{
    const struct cli_command *command = cli_command_meant(commands, first, second);
    const struct cli_word *noun = cli_noun_meant(commands, first);

    if (command != NULL) {
        cli_help_command(command);
    } else if (noun != NULL && second == NULL) {
        cli_help_noun(commands, noun, stdout);
    } else {
        return cli_unknown_command(commands, first, second);
    }
    return CLI_OK;
}

static bool means_all(const char *word)
{
    return strcmp(word, "--all") == 0 || strcmp(word, "all") == 0;
}

/* argv: what follows `help`. */
static int run_help(int argc, char **argv)
{
    if (argc == 0 || strcmp(argv[0], "--help") == 0 || strcmp(argv[0], "help") == 0) {
        cli_help_overview(commands);
    } else if (means_all(argv[0])) {
        cli_help_all(commands);
    } else if (strcmp(argv[0], "--man") == 0) {
        cli_man_print(commands);
    } else if (strcmp(argv[0], "--markdown") == 0) {
        cli_markdown_print(commands);
    } else if (cli_topic_named(argv[0]) != NULL) {
        cli_topic_named(argv[0])->print();
    } else if (strcmp(argv[0], "--completion") == 0) {
        return cli_completion_print(commands, argc == 2 ? argv[1] : "");
    } else if (strcmp(argv[0], "--complete") == 0) {
        return cli_complete_line(commands, argc - 1, argv + 1);
    } else if (argv[0][0] == '-') {
        return cli_fail(CLI_USAGE,
                        "'help' accepts a command, a noun, a topic, --all, --man or --markdown");
    } else {
        return print_help_of(argv[0], word_at(argc, argv, 1));
    }
    return CLI_OK;
}

static bool wants_help(int argc, char **argv)
{
    for (int i = 1; i < argc && strcmp(argv[i], "--") != 0; i++) {
        if (strcmp(argv[i], "--help") == 0 || strcmp(argv[i], "-h") == 0) {
            return true;
        }
    }
    return false;
}

/* The number of arguments, from argv[1] on, that are common options or their values. Before the
 * command, --url stands for --server, like the variable CAISSON_URL: *url is its index, or 0. */
static int count_leading_options(int argc, char **argv, int *url)
{
    int i = 1;

    *url = 0;
    while (i < argc) {
        bool is_url = strcmp(argv[i], "--url") == 0;
        int words = is_url ? 2 : cli_common_option_words(argv[i]);

        if (words == 0 || i + words > argc) {
            break;
        }
        *url = is_url ? i : *url;
        i += words;
    }
    return i - 1;
}

/* argv: the program, n_leading options, the words of the command, and the rest. */
static int start(const struct cli_command *command, int argc, char **argv, int n_leading, int url)
{
    static char server[] = "--server";
    int words = strchr(command->name, ' ') != NULL ? 2 : 1;
    char *last_word = argv[n_leading + words];

    if (url > 0) {
        /* A wrong guess would send the password to the address of a webhook or a bucket. */
        if (cli_option_find(command->action, "--url") != NULL) {
            return cli_fail(CLI_USAGE,
                            "'%s' has its own --url, which must come after the command; use "
                            "--server for the address of the registry",
                            command->name);
        }
        argv[url] = server;
    }
    memmove(argv + 1 + words, argv + 1, (size_t)n_leading * sizeof *argv);
    argv[words] = last_word;
    cli_environment_clean();
    return cli_start(command, argc - words, argv + words);
}

static int run_command(int n_all, char **all)
{
    int url, n_leading = count_leading_options(n_all, all, &url), argc = n_all - n_leading;
    char **argv = all + n_leading; /* argv[1] is the first word of the command. */
    const char *second = word_at(argc, argv, 2);
    const struct cli_command *command;
    const struct cli_word *noun;

    if (n_all > 0 && credential_helper_is_meant(all[0])) {
        return credential_helper_run(n_all, all);
    }
    if (argc < 2 || strcmp(argv[1], "--help") == 0 || strcmp(argv[1], "-h") == 0) {
        if (argc > 2 && means_all(argv[2])) {
            cli_help_all(commands);
        } else {
            cli_help_overview(commands);
        }
        return argc < 2 ? CLI_USAGE : CLI_OK;
    }
    if (strcmp(argv[1], "--version") == 0 || strcmp(argv[1], "version") == 0) {
        bool has_commit = build_commit[0] != '\0';
        printf("caisson %s%s%s%s%s\n", CAISSON_VERSION, has_commit ? " (commit " : "", build_commit,
               has_commit ? ")" : "", CAISSON_IS_RELEASE ? "" : " - development version");
        return CLI_OK;
    }
    if (strcmp(argv[1], "help") == 0) {
        return run_help(argc - 2, argv + 2);
    }
    if (wants_help(argc - 1, argv + 1)) {
        return print_help_of(argv[1], second);
    }
    command = cli_command_meant(commands, argv[1], second);
    if (command != NULL) {
        return start(command, n_all, all, n_leading, url);
    }
    noun = cli_noun_meant(commands, argv[1]);
    if (noun == NULL || second != NULL) {
        return cli_unknown_command(commands, argv[1], second);
    }
    if (argc > 2) {
        (void)cli_fail(CLI_USAGE, "the verb must follow '%s' directly; put %.64s after the verb",
                       argv[1], argv[2]);
    }
    cli_help_noun(commands, noun, stderr);
    return CLI_USAGE;
}

int cli_main(const struct cli_command *const *tables, int argc, char **argv)
{
    static struct terminal_guard out, err;
    struct cli_command *joined = cli_commands_join(tables);
    int code;

    commands = joined;
    stdout = terminal_guard(&out, stdout, isatty(STDOUT_FILENO) == 1 ? _IOLBF : _IOFBF);
    stderr = terminal_guard(&err, stderr, _IONBF);
    code = run_command(argc, argv);
    free(joined);
    (void)fflush(stdout);
    /* Output to a file on a full disk must not leave half a list and succeed. A reader that
     * has seen enough is no failure of commands that outlive it, such as a drill. */
    if (code == CLI_OK && out.errnum != 0 && out.errnum != EPIPE) {
        return cli_fail(CLI_FAILED, "the output is incomplete because it could not be written: %s",
                        strerror(out.errnum));
    }
    return code;
}
