#include "cli/program/program.h"

#include "base/assert.h"
#include "base/memory.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/login/credential_helper.h"
#include "cli/options.h"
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

#define COMMANDS_MAX 512

static const char *const examples =
    "Start:\n"
    "  caisson serve                                  a one-node registry on 127.0.0.1:5000\n"
    "  caisson cluster init --data-dir D --name n1    the first of several nodes\n"
    "\n"
    "`caisson COMMAND --help` shows the options and examples of a command.\n"
    "The manual page: caisson help --man | man -l -\n"
    "Completion for bash and zsh: source <(caisson help --completion bash)\n"
    "Completion for fish: caisson help --completion fish | source\n";

static void print_help(const struct cli_command *commands)
{
    printf("Caisson, a highly available container registry.\n\n"
           "Usage: caisson COMMAND [OPTIONS]\n");
    for (const struct cli_command *command = commands; command->name != NULL; command++) {
        printf("  %-24s %s\n", command->name, command->summary);
    }
    printf("\n%s\n%s", cli_client_usage, examples);
}

/* Is the command's name two words, starting with this one? */
static bool is_in_group(const struct cli_command *command, const char *first)
{
    size_t head = strcspn(command->name, " ");

    return command->name[head] == ' ' && strlen(first) == head &&
           strncmp(command->name, first, head) == 0;
}

/* The command that these words begin with, preferably one of two words. second may be NULL. */
static const struct cli_command *find_command(const struct cli_command *commands, const char *first,
                                              const char *second)
{
    const struct cli_command *found = NULL;

    for (const struct cli_command *command = commands; command->name != NULL; command++) {
        if (is_in_group(command, first) && second != NULL &&
            strcmp(command->name + strlen(first) + 1, second) == 0) {
            return command;
        }
        if (strchr(command->name, ' ') == NULL && strcmp(command->name, first) == 0) {
            found = command;
        }
    }
    return found;
}

/* The number of insertions, deletions or changes between a and b, for suggestions; 99 for long
 * words. */
static size_t edit_distance(const char *a, const char *b)
{
    size_t row[33];
    size_t size = strlen(b);

    if (strlen(a) > 32 || size > 32) {
        return 99;
    }
    for (size_t j = 0; j <= size; j++) {
        row[j] = j;
    }
    for (size_t i = 1; a[i - 1] != '\0'; i++) {
        size_t corner = row[0];
        row[0] = i;
        for (size_t j = 1; j <= size; j++) {
            size_t above = row[j];
            size_t best = corner + (a[i - 1] == b[j - 1] ? 0 : 1);
            best = above + 1 < best ? above + 1 : best;
            row[j] = row[j - 1] + 1 < best ? row[j - 1] + 1 : best;
            corner = above;
        }
    }
    return row[size];
}

/* Print the commands whose two-word name begins with this word. False: there are none. */
static bool print_group(const struct cli_command *commands, const char *first, FILE *to)
{
    size_t n = 0;

    for (const struct cli_command *command = commands; command->name != NULL; command++) {
        if (is_in_group(command, first)) {
            if (n++ == 0) {
                fprintf(to, "caisson %s: say which:\n", first);
            }
            fprintf(to, "  %-24s %s\n", command->name, command->summary);
        }
    }
    return n > 0;
}

/* Print the commands that begin with first, or that resemble words. False: there are none. */
static bool suggest(const struct cli_command *commands, const char *first, const char *words)
{
    size_t n = 0;

    for (const struct cli_command *command = commands; command->name != NULL; command++) {
        if (is_in_group(command, first) || edit_distance(words, command->name) <= 2) {
            fprintf(stderr, "%s  caisson %s\n", n++ == 0 ? "Did you mean:\n" : "", command->name);
        }
    }
    return n > 0;
}

static int unknown_command(const struct cli_command *commands, const char *first,
                           const char *second)
{
    bool has_second = second != NULL && second[0] != '-';
    char words[64];

    snprintf(words, sizeof words, "%s%s%s", first, has_second ? " " : "", has_second ? second : "");
    fprintf(stderr, "caisson: there is no command '%s'.\n", words);
    if (!suggest(commands, first, words)) {
        (void)suggest(commands, first, first);
    }
    fprintf(stderr, "`caisson --help` lists all commands.\n");
    return CLI_USAGE;
}

static int print_command_help(const struct cli_command *commands, int argc, char **argv)
{
    const char *first = argv[0], *second = argc > 1 ? argv[1] : NULL;
    const struct cli_command *found = find_command(commands, first, second);

    if (found == NULL) {
        return (second == NULL || second[0] == '-') && print_group(commands, first, stdout)
                   ? CLI_OK
                   : unknown_command(commands, first, second);
    }
    printf("caisson %s: %s.\n\n%s", found->name, found->summary, found->usage);
    /* Commands on a data directory contact no server, and some describe these options
     * themselves. */
    if (strstr(found->usage, "--data-dir") == NULL &&
        strstr(found->usage, "--server URL") == NULL) {
        printf("\n%s", cli_client_usage);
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

static int run_command(const struct cli_command *commands, int argc, char **argv)
{
    const struct cli_command *found;
    const char *second = argc > 2 ? argv[2] : NULL;
    int words;

    if (argc > 0 && credential_helper_is_meant(argv[0])) {
        return credential_helper_run(argc, argv);
    }
    if (argc < 2 || strcmp(argv[1], "--help") == 0 || strcmp(argv[1], "-h") == 0) {
        print_help(commands);
        return argc < 2 ? CLI_USAGE : CLI_OK;
    }
    if (strcmp(argv[1], "--version") == 0 || strcmp(argv[1], "version") == 0) {
        bool has_commit = build_commit[0] != '\0';
        printf("caisson %s%s%s%s\n", CAISSON_VERSION, has_commit ? " (commit " : "", build_commit,
               has_commit ? ")" : "");
        return CLI_OK;
    }
    if (strcmp(argv[1], "help") == 0) {
        if (argc == 3 && strcmp(argv[2], "--man") == 0) {
            cli_man_print(commands);
            return CLI_OK;
        }
        if (argc > 2 && strcmp(argv[2], "--completion") == 0) {
            return cli_completion_print(commands, argc == 4 ? argv[3] : "");
        }
        if (argc > 2) {
            return print_command_help(commands, argc - 2, argv + 2);
        }
        print_help(commands);
        return CLI_OK;
    }
    found = find_command(commands, argv[1], second);
    if (found == NULL && wants_help(argc - 1, argv + 1)) {
        return print_command_help(commands, argc - 1, argv + 1);
    }
    if (found == NULL) {
        return second == NULL && print_group(commands, argv[1], stderr)
                   ? CLI_USAGE
                   : unknown_command(commands, argv[1], second);
    }
    words = strchr(found->name, ' ') != NULL ? 2 : 1;
    if (wants_help(argc - words, argv + words)) {
        return print_command_help(commands, argc - 1, argv + 1);
    }
    cli_environment_clean();
    return cli_start(found, argc - words, argv + words);
}

/* The rows of all tables as one, which the caller free()s. */
static struct cli_command *join_tables(const struct cli_command *const *tables)
{
    struct cli_command *commands = memory_zero((COMMANDS_MAX + 1) * sizeof *commands);
    size_t n = 0;

    for (size_t i = 0; tables[i] != NULL; i++) {
        for (const struct cli_command *command = tables[i]; command->name != NULL; command++) {
            CHECK(n < COMMANDS_MAX);
            commands[n++] = *command;
        }
    }
    return commands;
}

int cli_main(const struct cli_command *const *tables, int argc, char **argv)
{
    static struct terminal_guard out, err;
    struct cli_command *commands = join_tables(tables);
    int code;

    stdout = terminal_guard(&out, stdout, isatty(STDOUT_FILENO) == 1 ? _IOLBF : _IOFBF);
    stderr = terminal_guard(&err, stderr, _IONBF);
    code = run_command(commands, argc, argv);
    free(commands);
    (void)fflush(stdout);
    /* `caisson lock > FILE` on a full disk must not leave half a list and succeed. A reader that
     * has seen enough is no failure of commands that outlive it, such as a drill. */
    if (code == CLI_OK && out.errnum != 0 && out.errnum != EPIPE) {
        return cli_fail(CLI_FAILED, "the output is incomplete: it could not be written: %s",
                        strerror(out.errnum));
    }
    return code;
}
