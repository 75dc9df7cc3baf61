#include "cli/cli.h"
#include "cli/program/grammar.h"
#include "cli/program/help.h"
#include "cli/program/program.h"
#include "cli/report.h"

#include <stdio.h>
#include <string.h>

/* The answer to words that are no command. People run what is suggested, so it names only what is
 * offered, and a change only if the words were one slip away from it. */

constexpr int WORD_MAX = 32;
constexpr int FAR = 99;

static size_t least(size_t a, size_t b)
{
    return a < b ? a : b;
}

/* The number of insertions, deletions, changes and swaps that turn the typed word into the first
 * word of text. FAR if that is more than two, or more than a third of the word. */
static size_t slips(const char *typed, const char *text)
{
    size_t cost[WORD_MAX + 1][WORD_MAX + 1];
    size_t n = strlen(typed), m = strcspn(text, " ");

    if (n > WORD_MAX || m > WORD_MAX) {
        return FAR;
    }
    for (size_t i = 0; i <= n; i++) {
        for (size_t j = 0; j <= m; j++) {
            size_t best = i + j;

            if (i > 0 && j > 0) {
                best = least(cost[i - 1][j], cost[i][j - 1]) + 1;
                best = least(best, cost[i - 1][j - 1] + (typed[i - 1] != text[j - 1]));
            }
            if (i > 1 && j > 1 && typed[i - 1] == text[j - 2] && typed[i - 2] == text[j - 1]) {
                best = least(best, cost[i - 2][j - 2] + 1);
            }
            cost[i][j] = best;
        }
    }
    return cost[n][m] <= least(2, n / 3) ? cost[n][m] : FAR;
}

/* What a verb of other programs is called here. */
static const char *translate(const char *verb)
{
    static const char *const pairs[][2] = {
        {"get", "show"},   {"describe", "show"}, {"inspect", "show"},
        {"view", "show"},  {"add", "create"},    {"new", "create"},
        {"set", "update"}, {"edit", "update"},   {"remove", "delete"},
    };

    for (size_t i = 0; i < sizeof pairs / sizeof pairs[0]; i++) {
        if (strcmp(verb, pairs[i][0]) == 0) {
            return pairs[i][1];
        }
    }
    return cli_verb_meant(verb);
}

static size_t slips_of_noun(const struct cli_command *commands, const char *typed, const char *name)
{
    const struct cli_word *noun = cli_noun_meant(commands, typed);

    return slips(noun != NULL ? noun->name : typed, name);
}

static size_t slips_of_line(const struct cli_command *commands, const struct cli_command *command,
                            const char *first, const char *second)
{
    const char *space = strchr(command->name, ' ');

    if (space == NULL) {
        return cli_noun_meant(commands, first) == NULL ? slips(first, command->name) : FAR;
    }
    if (second == NULL) {
        return FAR;
    }
    /* The verb may come first, as for kubectl. */
    return least(
        slips_of_noun(commands, first, command->name) + slips(translate(second), space + 1),
        slips_of_noun(commands, second, command->name) + slips(translate(first), space + 1));
}

/* Print the commands that are this many slips away, and return how many. */
static size_t suggest_commands(const struct cli_command *commands, const char *first,
                               const char *second, size_t distance)
{
    size_t n = 0;

    for (const struct cli_command *command = commands; command->name != NULL; command++) {
        if (cli_command_is_offered(command) && (distance <= 1 || !command->action->changes) &&
            slips_of_line(commands, command, first, second) == distance) {
            fprintf(stderr, "%s  caisson %s\n", n++ == 0 ? "Did you mean:\n" : "", command->name);
        }
    }
    return n;
}

/* "get users", as for kubectl. */
static bool wants_list(const struct cli_command *commands, const char *first, const char *second)
{
    const struct cli_word *noun = second != NULL ? cli_noun_meant(commands, second) : NULL;

    return strcmp(first, "get") == 0 && noun != NULL && strlen(second) > strlen(noun->name);
}

int cli_unknown_command(const struct cli_command *commands, const char *first, const char *second)
{
    const struct cli_word *noun = cli_noun_meant(commands, first);
    size_t n = 0;

    if (first[0] == '-') {
        return cli_fail(CLI_USAGE,
                        "%.*s must come after the command; only common options such as --server "
                        "URL and -o FORMAT can come before it",
                        (int)strcspn(first, "="), first);
    }
    cli_note("there is no command '%s%s%s'.", first, second != NULL ? " " : "",
             second != NULL ? second : "");
    for (size_t distance = 0; distance <= 2 && n == 0; distance++) {
        n = suggest_commands(commands, wants_list(commands, first, second) ? "list" : first, second,
                             distance);
    }
    if (n == 0 && noun != NULL) {
        fprintf(stderr, "\n");
        cli_help_noun(commands, noun, stderr);
        return CLI_USAGE;
    }
    for (noun = cli_nouns; n == 0 && noun->name != NULL; noun++) {
        if (slips(first, noun->name) != FAR) {
            fprintf(stderr, "Did you mean:\n  caisson help %s\n", noun->name);
            n++;
        }
    }
    if (n == 0 && cli_command_named(commands, "user", translate(first)) != NULL) {
        fprintf(stderr, "Commands start with a noun: caisson NOUN %s\n", translate(first));
    }
    fprintf(stderr, "`caisson --help` lists the commands and nouns.\n");
    return CLI_USAGE;
}
