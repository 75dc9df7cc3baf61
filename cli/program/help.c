#include "cli/program/help.h"

#include "cli/cli.h"
#include "cli/duration_option.h"
#include "cli/options.h"
#include "cli/program/grammar.h"
#include "cli/program/takes.h"
#include "cli/program/topics.h"

#include <string.h>

constexpr int COLUMNS = 80;
constexpr int OPTION_NAME_SIZE = 32;

const char cli_common_usage[] =
    "  --dry-run             show what would change, without changing anything\n"
    "  -y, --yes             do not ask for confirmation\n"
    "  -o, --output FORMAT   table (the default), wide (everything), json or yaml\n"
    "  -q, --quiet           print only names or ids\n"
    "  --server URL          any node; default: CAISSON_URL, or your last login\n"
    "  --user NAME           the user; default: CAISSON_USER, or the logged-in user\n"
    "  --password-file FILE  a file with the password; default: CAISSON_PASSWORD\n"
    "  --ca-file FILE        the server's CA certificate; default: CAISSON_CA_FILE\n";

const char cli_exit_usage[] =
    "  0    success\n"
    "  1    any other failure, including a declined confirmation or a failed check\n"
    "  2    denied by a gate or a rule, or a permission is missing\n"
    "  3    accepted, but not finished yet\n"
    "  4    conflict: the object was changed by someone else, or already exists\n"
    "  5    the cluster has no quorum, or no node responded\n"
    "  6    a drill found a lost write or a stale read\n"
    "  64   the command line, or a file that it refers to, is invalid\n"
    "\n"
    "If a command uses different exit codes, its --help lists them.\n";

const struct cli_variable_help cli_variables_help[] = {
    {"CAISSON_URL", "The server (--server): a node or a load balancer."},
    {"CAISSON_USER", "The user (--user)."},
    {"CAISSON_PASSWORD", "The password or key. --password-file reads it from a file instead."},
    {"CAISSON_CA_FILE", "The CA of the server's certificate (--ca-file)."},
    {"CAISSON_DATA_DIR", "Administer the running node with this data directory."},
    {"CAISSON_ID_TOKEN, CAISSON_ID_TOKEN_FILE",
     "The token that a CI job logs in with, or a file that contains it."},
    {"HTTPS_PROXY, http_proxy, ALL_PROXY, NO_PROXY",
     "Proxies, as for curl or Go programs. Local connections never use one."},
    {"SSL_CERT_FILE, SSL_CERT_DIR",
     "Override the system's CA bundle and CA directory, as in OpenSSL."},
    {"BROWSER", "The program that opens the page for single sign-on."},
    {"DOCKER_CONFIG, REGISTRY_AUTH_FILE", "Where docker and podman keep their logins."},
    {"XDG_STATE_HOME", "Where the server of the last login is stored; default: ~/.local/state."},
    {"XDG_RUNTIME_DIR", "Where login keys are stored; default: XDG_STATE_HOME."},
    {"TMPDIR", "Where backups and transfers write temporary files; default: /var/tmp."},
    {},
};

/* Print the heading of a word's section, unless it is the last one printed. */
static void begin_section(const struct cli_word *word, const char **last)
{
    if (*last == NULL || strcmp(*last, word->section) != 0) {
        *last = word->section;
        printf("\n%s\n", word->section);
    }
}

static void print_single_words(const struct cli_command *commands, int width)
{
    const char *section = NULL;

    for (const struct cli_word *word = cli_single_words; word->name != NULL; word++) {
        const struct cli_command *command = cli_command_named(commands, word->name, NULL);

        if (command != NULL) {
            begin_section(word, &section);
            printf("  %-*s  %s\n", width, command->name, command->summary);
        }
    }
}

static void print_topic_names(void)
{
    for (const struct cli_topic *topic = cli_topics; topic->name != NULL; topic++) {
        printf("%s%s", topic != cli_topics ? "  " : "", topic->name);
    }
}

void cli_help_overview(const struct cli_command *commands)
{
    printf("Caisson, a container registry that stays up when a server dies.\n\n"
           "Usage: caisson COMMAND [OPTIONS]      caisson NOUN VERB [NAME] [OPTIONS]\n");
    print_single_words(commands, 12);
    printf("\nCommon nouns, with verbs such as list, show, create, update and delete\n");
    for (const struct cli_word *noun = cli_nouns; noun->name != NULL; noun++) {
        if (noun->is_common && cli_noun_meant(commands, noun->name) != NULL) {
            printf("  %-12s  %s\n", noun->name, noun->meaning);
        }
    }
    printf("\n"
           "More help\n"
           "  caisson help NOUN       the verbs of a noun\n"
           "  caisson help COMMAND    the options of a command, with examples\n"
           "  caisson help --all      all commands, such as those for groups and retention\n"
           "  caisson help TOPIC      ");
    print_topic_names();
    printf("\n");
}

void cli_help_all(const struct cli_command *commands)
{
    const char *section = NULL;

    printf("Usage: caisson COMMAND [OPTIONS]      caisson NOUN VERB [NAME] [OPTIONS]\n");
    print_single_words(commands, 20);
    for (const struct cli_command *command = commands; command->name != NULL; command++) {
        const struct cli_word *noun = cli_word_find(cli_nouns, command->name);

        if (cli_command_is_offered(command) &&
            cli_word_find(cli_single_words, command->name) == NULL) {
            noun = noun != NULL ? noun : &(const struct cli_word){.section = "Others"};
            begin_section(noun, &section);
            printf("  %-20s  %s\n", command->name, command->summary);
        }
    }
    printf("\nTopics of `caisson help TOPIC`:  ");
    print_topic_names();
    printf("\n\n"
           "Common options\n"
           "%s\n"
           "Nouns may be plural; repo, ls and rm stand for repository, list and delete.\n"
           "Common options can come before or after the command.\n"
           "More: caisson help COMMAND, caisson completion SHELL, caisson --version\n"
           "The manual page: caisson help --man | man -l -\n",
           cli_common_usage);
}

void cli_help_noun(const struct cli_command *commands, const struct cli_word *noun, FILE *to)
{
    fprintf(to, "caisson %s: %s.\n\nUsage: caisson %s VERB [OPTIONS]\n\n", noun->name,
            noun->meaning, noun->name);
    for (const struct cli_command *command = commands; command->name != NULL; command++) {
        if (cli_command_is_offered(command) && cli_command_verb(command, noun->name) != NULL) {
            fprintf(to, "  %-20s  %s\n", command->name, command->summary);
        }
    }
    fprintf(to, "\n`caisson %s VERB --help` shows options and examples.\n", noun->name);
}

static void print_wait_default(const struct cli_command *command)
{
    const struct cli_option *wait = cli_option_find(command->action, "--wait");

    if (wait != NULL && wait->kind == CLI_TEXT) {
        printf("\n--wait without a duration means --wait " CLI_WAIT_DEFAULT ".\n");
    }
}

/* Does the command accept the option in this row of cli_common_usage, without describing it
 * itself? Also stores the long name of the option. */
static bool accepts_common(const struct cli_command *command, const char *row,
                           char name[OPTION_NAME_SIZE])
{
    const char *start = strstr(row, "--");

    snprintf(name, OPTION_NAME_SIZE, "%.*s", (int)strcspn(start, " "), start);
    return cli_option_find(command->action, name) != NULL &&
           !cli_usage_describes(command->usage, name);
}

static void print_common_options(const struct cli_command *command)
{
    bool is_first = true;
    char name[OPTION_NAME_SIZE];

    print_wait_default(command);
    for (const char *row = cli_common_usage; *row != '\0'; row = strchr(row, '\n') + 1) {
        if (accepts_common(command, row, name)) {
            printf("%s%.*s\n", is_first ? "\nCommon options:\n" : "", (int)strcspn(row, "\n"), row);
            is_first = false;
        }
    }
}

/* Print nothing for the usual set, which the reference explains once: all common options except
 * --dry-run and --yes. */
static void print_common_option_names(const struct cli_command *command)
{
    bool has_all = true, has_any = false, is_usual = true;
    char name[OPTION_NAME_SIZE];

    for (const char *row = cli_common_usage; *row != '\0'; row = strchr(row, '\n') + 1) {
        bool is_accepted = accepts_common(command, row, name);
        bool is_for_changes = strcmp(name, "--dry-run") == 0 || strcmp(name, "--yes") == 0;

        has_all = has_all && is_accepted;
        has_any = has_any || is_accepted;
        is_usual = is_usual && is_accepted != is_for_changes;
    }
    if (is_usual) {
        return;
    }
    printf("\nCommon options:%s", has_all ? " all" : has_any ? "" : " none");
    for (const char *row = cli_common_usage; *row != '\0'; row = strchr(row, '\n') + 1) {
        if (!has_all && accepts_common(command, row, name)) {
            printf(" %s", name);
        }
    }
    putchar('\n');
}

void cli_help_command(const struct cli_command *command)
{
    const struct cli_word *single = cli_word_find(cli_single_words, command->name);

    printf("caisson %s\n  %s\n", command->name, command->summary);
    if (single != NULL && single->meaning != NULL) {
        printf("  (short for `caisson %s`)\n", single->meaning);
    }
    printf("\n%s", command->usage);
    print_common_options(command);
}

/* Leave out a final example that only repeats the name of the command. */
static void print_usage_briefly(const struct cli_command *command)
{
    size_t size = strlen(command->usage);
    const char *found;
    char example[2 * COLUMNS];

    snprintf(example, sizeof example, "\nExample:\n  caisson %s\n", command->name);
    found = strstr(command->usage, example);
    if (found != NULL && strcmp(found, example) == 0) {
        size -= strlen(example);
    }
    printf("%.*s", (int)size, command->usage);
}

void cli_help_briefly(const struct cli_command *command)
{
    print_usage_briefly(command);
    print_wait_default(command);
    print_common_option_names(command);
}
