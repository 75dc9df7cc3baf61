/* `caisson help --complete WORD...`, which the scripts of completion.c run. The words are those
 * after "caisson", up to the one at the cursor, which may be empty. It prints one name on each
 * line, with a tab before its description, if it has one. */

#include "base/bytes.h"
#include "base/error.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/options.h"
#include "cli/program/complete_names.h"
#include "cli/program/grammar.h"
#include "cli/program/program.h"
#include "cli/program/takes.h"
#include "cli/proxy.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

constexpr unsigned PATIENCE_S = 2;

struct line {
    struct cli_takes takes;
    struct cli_client client;
    const char *pipeline;
    size_t n_arguments;
    /* The option that the next word is the value of, or NULL. */
    const struct cli_taken *waiting;
    bool is_over; /* There was a "--". */
};

/* word: "--name" or "--name=value". NULL: the command has no such option. */
static const struct cli_taken *option_of(const struct line *line, const char *word)
{
    struct bytes name = strcmp(word, "-u") == 0 ? BYTES_LITERAL("--user")
                                                : bytes_of(word, strcspn(word, "="));

    for (size_t i = 0; i < line->takes.n; i++) {
        if (bytes_equal_string(name, line->takes.options[i].name)) {
            return &line->takes.options[i];
        }
    }
    return NULL;
}

/* The names must come from the registry and the login that the command would use. */
static void take_value(struct line *line, const struct cli_taken *option, const char *value)
{
    const struct cli_option known[] = {CLI_CLIENT_OPTIONS(line->client),
                                       CLI_OPTION("--pipeline", line->pipeline)};

    for (size_t i = 0; i < sizeof known / sizeof known[0]; i++) {
        if (strcmp(known[i].name, option->name) == 0) {
            *(const char **)known[i].target = value;
        }
    }
}

static void take_word(struct line *line, const char *word)
{
    const struct cli_taken *option = option_of(line, word);
    const char *equals = strchr(word, '=');

    if (line->waiting != NULL) {
        take_value(line, line->waiting, word);
        line->waiting = NULL;
    } else if (line->is_over || word[0] != '-') {
        line->n_arguments++;
    } else if (strcmp(word, "--") == 0) {
        line->is_over = true;
    } else if (option != NULL && equals != NULL) {
        take_value(line, option, equals + 1);
    } else if (option != NULL && option->value != CLI_VALUE_NONE) {
        line->waiting = option;
    }
}

/* What the last word may name. *typed loses the option in front of it. */
static unsigned names_at_cursor(const struct line *line, const char **typed)
{
    const struct cli_taken *option = option_of(line, *typed);
    const char *equals = strchr(*typed, '=');

    if (line->waiting != NULL) {
        return line->waiting->names;
    }
    if (line->is_over || **typed != '-') {
        return line->takes.arguments[line->n_arguments < CLI_ARGUMENTS_MAX ? line->n_arguments
                                                                           : CLI_ARGUMENTS_MAX - 1];
    }
    if (option == NULL || equals == NULL) {
        return 0;
    }
    *typed = equals + 1;
    return option->names;
}

static void give_up(int)
{
    _exit(CLI_FAILED);
}

/* The user is typing, so there must be no message, no question and no long wait. Without a terminal
 * on stderr, the client asks for no password. One timer covers all that may hang, including name
 * lookups, retries and files. */
static bool hush(void)
{
    int nowhere = open("/dev/null", O_RDWR | O_CLOEXEC);
    bool is_hushed = nowhere >= 0 && dup2(nowhere, STDIN_FILENO) >= 0 &&
                     dup2(nowhere, STDERR_FILENO) >= 0 && signal(SIGALRM, give_up) != SIG_ERR;

    if (nowhere > STDERR_FILENO) {
        close(nowhere);
    }
    alarm(PATIENCE_S);
    return is_hushed;
}

static int print_names(struct line *line, unsigned kinds, const char *typed)
{
    struct name_search search = {&line->client, typed, line->pipeline};
    const char *name;
    json_t *about;
    int code;

    cli_environment_clean();
    if (!hush() || cli_client_ready(&line->client) != CLI_OK) {
        return CLI_FAILED;
    }
    search.found = json_object();
    cli_names_find(&search, kinds);
    alarm(0);
    json_object_foreach(search.found, name, about)
    {
        printf("%s%s%s\n", name, json_string_length(about) > 0 ? "\t" : "",
               json_string_value(about));
    }
    code = json_object_size(search.found) > 0 ? CLI_OK : CLI_FAILED;
    json_decref(search.found);
    return code;
}

int cli_complete_line(const struct cli_command *commands, int argc, char **argv)
{
    const struct cli_command *command =
        argc < 2
            ? NULL
            : cli_command_meant(commands, argv[0], argc > 2 && argv[1][0] != '-' ? argv[1] : NULL);
    struct line line = {.n_arguments = 0};
    const char *typed;
    unsigned kinds;

    if (command == NULL) {
        return CLI_FAILED;
    }
    cli_takes_read(command, &line.takes);
    for (int i = strchr(command->name, ' ') != NULL ? 2 : 1; i < argc - 1; i++) {
        take_word(&line, argv[i]);
    }
    typed = argv[argc - 1];
    kinds = names_at_cursor(&line, &typed);
    return kinds != 0 ? print_names(&line, kinds, typed) : CLI_FAILED;
}
