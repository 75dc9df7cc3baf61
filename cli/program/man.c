#include "cli/cli.h"
#include "cli/program/grammar.h"
#include "cli/program/help.h"
#include "cli/program/program.h"

#include <stdio.h>
#include <string.h>

/* `caisson help --man`: the manual page caisson(1), from the same tables as --help, so that both
 * agree. */

/* Print a line for roff, with escapes for backslashes, dashes, and a leading dot or quote. */
static void print_line(const char *line, size_t size)
{
    size_t i;

    if (size > 0 && (line[0] == '.' || line[0] == '\'')) {
        fputs("\\&", stdout);
    }
    for (i = 0; i < size; i++) {
        if (line[i] == '\\') {
            fputs("\\e", stdout);
        } else if (line[i] == '-') {
            fputs("\\-", stdout);
        } else {
            putchar(line[i]);
        }
    }
    putchar('\n');
}

static void print_text(const char *text)
{
    while (*text != '\0') {
        size_t size = strcspn(text, "\n");

        print_line(text, size);
        text += size + (text[size] == '\n');
    }
}

static void print_verbatim(const char *text)
{
    printf(".nf\n");
    print_text(text);
    printf(".fi\n");
}

static void print_command(const struct cli_command *command)
{
    printf(".TP\n.B caisson ");
    print_line(command->name, strlen(command->name));
    print_text(command->summary);
    printf(".sp\n");
    print_verbatim(command->usage);
}

void cli_man_print(const struct cli_command *commands)
{
    printf(".TH CAISSON 1 \"\" \"Caisson %s\" \"User Commands\"\n", CAISSON_VERSION);
    printf(".SH NAME\ncaisson \\- a highly available container registry with promotion gates\n");
    printf(".SH SYNOPSIS\n.B caisson\n.I COMMAND\n[\\fIOPTIONS\\fR]\n");
    printf(".br\n.B caisson\n.I NOUN VERB\n[\\fINAME\\fR] [\\fIOPTIONS\\fR]\n");
    printf(".SH DESCRIPTION\n");
    print_text("caisson is both the registry server (caisson serve) and the client for its API.\n"
               "Three nodes form a cluster that survives the loss of any one node. Images are\n"
               "promoted between stages, and every node enforces the gates of each stage.");
    printf(".SH COMMON OPTIONS\n");
    print_verbatim(cli_common_usage);
    printf(".SH COMMANDS\n");
    for (const struct cli_command *command = commands; command->name != NULL; command++) {
        if (cli_command_is_offered(command)) {
            print_command(command);
        }
    }
    printf(".SH ENVIRONMENT\n");
    for (const struct cli_variable_help *row = cli_variables_help; row->names != NULL; row++) {
        printf(".TP\n.B %s\n", row->names);
        print_text(row->meaning);
    }
    printf(".SH EXIT STATUS\n");
    print_verbatim(cli_exit_usage);
}
