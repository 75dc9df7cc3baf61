#include "cli/cli.h"
#include "cli/program/grammar.h"
#include "cli/program/help.h"
#include "cli/program/program.h"
#include "cli/program/topics.h"

#include <stdio.h>
#include <string.h>

/* `caisson help --markdown` prints the whole reference, from the same tables as --help.
 * scripts/command-reference splits it at its headings into the pages of the manual. */

static const char introduction[] =
    "# Commands\n"
    "\n"
    "This reference is generated from `caisson help --markdown`. `caisson help COMMAND` and\n"
    "`man caisson` show the same texts.\n"
    "\n"
    "## Grammar\n"
    "\n"
    "```text\n"
    "caisson NOUN VERB [NAME] [OPTIONS]\n"
    "caisson COMMAND [OPTIONS]\n"
    "```\n"
    "\n"
    "- `list`, `show`, `create`, `update` and `delete` mean the same for every noun. `create`\n"
    "  fails if the name already exists, and `update` changes only the settings that you specify.\n"
    "- Nouns may be plural; `repo`, `ls` and `rm` stand for `repository`, `list` and `delete`.\n"
    "- Results go to standard output and errors to standard error. In scripts, use `-o json`\n"
    "  or `-q`.\n"
    "- [Common options](#common-options) can come before or after the command.\n"
    "- At a terminal, tables hide the columns that do not fit, and long lists show what is\n"
    "  current, newest first. `-o wide` shows everything. Times are in UTC.\n"
    "- Sizes, durations and times use [the same "
    "formats](configuration.md#sizes-durations-and-times)\n"
    "  everywhere.\n"
    "\n"
    "## Nouns\n"
    "\n"
    "The most common commands, such as `serve`, `login` and `promote`, have no noun: see\n"
    "[Commands of one word](#commands-of-one-word).\n";

static bool is_new_section(const struct cli_word *noun)
{
    return noun == cli_nouns || strcmp(noun->section, noun[-1].section) != 0;
}

static void print_contents(void)
{
    for (const struct cli_word *noun = cli_nouns; noun->name != NULL; noun++) {
        if (is_new_section(noun)) {
            printf("\n### %s\n\n", noun->section);
        }
        printf("- [%s](#caisson-%s): %s\n", noun->name, noun->name, noun->meaning);
    }
}

static void print_conventions(void)
{
    printf("\n"
           "## Common options\n"
           "\n"
           "A command's line `Common options:` lists which of these options it accepts.\n"
           "Without that line, it accepts all except `--dry-run` and `--yes`.\n"
           "\n"
           "```text\n"
           "%s```\n",
           cli_common_usage);
    printf("\n## Environment\n\n| variable | meaning |\n|---|---|\n");
    for (const struct cli_variable_help *row = cli_variables_help; row->names != NULL; row++) {
        printf("| `%s` | %s |\n", row->names, row->meaning);
    }
    printf("\n## Exit codes\n\n```text\n%s```\n", cli_exit_usage);
    printf("\n## Help topics\n\n| command | shows |\n|---|---|\n");
    for (const struct cli_topic *topic = cli_topics; topic->name != NULL; topic++) {
        printf("| `caisson help %s` | %s |\n", topic->name, topic->summary);
    }
}

static void print_link(const char *name)
{
    printf("[`%s`](#caisson-", name);
    for (; *name != '\0'; name++) {
        putchar(*name == ' ' ? '-' : *name);
    }
    putchar(')');
}

static void print_command(const struct cli_command *command, const char *level)
{
    const struct cli_word *single = cli_word_find(cli_single_words, command->name);

    printf("\n%s caisson %s\n\n", level, command->name);
    if (single != NULL && single->meaning != NULL) {
        printf("Short for ");
        print_link(single->meaning);
        printf(": %s.\n", command->summary);
        return;
    }
    printf("```text\n%s\n\n", command->summary);
    cli_help_briefly(command);
    printf("```\n");
}

static void print_commands(const struct cli_command *commands)
{
    const struct cli_command *command;

    printf("\n## Commands of one word\n");
    for (command = commands; command->name != NULL; command++) {
        if (cli_command_is_offered(command) && cli_word_find(cli_nouns, command->name) == NULL) {
            print_command(command, "###");
        }
    }
    for (const struct cli_word *noun = cli_nouns; noun->name != NULL; noun++) {
        if (is_new_section(noun)) {
            printf("\n## %s\n", noun->section);
        }
        printf("\n### caisson %s\n\n`%s`: %s.\n", noun->name, noun->name, noun->meaning);
        for (command = commands; command->name != NULL; command++) {
            if (cli_command_is_offered(command) &&
                cli_word_find(cli_nouns, command->name) == noun) {
                print_command(command, "####");
            }
        }
    }
}

void cli_markdown_print(const struct cli_command *commands)
{
    fputs(introduction, stdout);
    print_contents();
    print_conventions();
    print_commands(commands);
}
