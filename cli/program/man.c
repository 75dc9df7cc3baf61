
#include "cli/cli.h"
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

static void print_command(const struct cli_command *command)
{
    printf(".TP\n.B caisson ");
    print_line(command->name, strlen(command->name));
    print_text(command->summary);
    printf(".sp\n.nf\n");
    print_text(command->usage);
    printf(".fi\n");
}

void cli_man_print(const struct cli_command *commands)
{
    printf(".TH CAISSON 1 \"\" \"Caisson %s\" \"User Commands\"\n", CAISSON_VERSION);
    printf(".SH NAME\ncaisson \\- a highly available container registry with promotion gates\n");
    printf(".SH SYNOPSIS\n.B caisson\n.I COMMAND\n[\\fIOPTIONS\\fR]\n");
    printf(".SH DESCRIPTION\n");
    print_text("One program: the server (serve), and the commands that talk to one over its API.\n"
               "Three servers make a cluster that survives the loss of any of them; images move\n"
               "between stages by promotion, through gates that the replicated state decides.");
    printf(".SH COMMANDS\n");
    for (const struct cli_command *command = commands; command->name != NULL; command++) {
        print_command(command);
    }
    printf(".SH ENVIRONMENT\n");
    printf(".TP\n.B CAISSON_URL\nThe server (\\-\\-server): a node or a load balancer.\n");
    printf(".TP\n.B CAISSON_USER\nThe user (\\-\\-user).\n");
    printf(".TP\n.B CAISSON_PASSWORD\nThe password; or name a file with \\-\\-password\\-file.\n");
    printf(".TP\n.B CAISSON_CA_FILE\nThe CA of the server's certificate (\\-\\-ca\\-file).\n");
    printf(".TP\n.B HTTPS_PROXY, http_proxy, ALL_PROXY, NO_PROXY\nProxies, as for "
           "curl(1). Connections to this machine never use one.\n");
    printf(".SH EXIT STATUS\n");
    printf(".TP\n.B 0\nDone.\n.TP\n.B 1\nAny other failure.\n");
    printf(".TP\n.B 2\nRefused by a gate, a rule or a missing right.\n");
    printf(".TP\n.B 3\nAccepted, but not finished yet.\n");
    printf(".TP\n.B 4\nChanged meanwhile, or exists already.\n");
    printf(".TP\n.B 5\nThe cluster has no majority, or no node answered.\n");
    printf(".TP\n.B 6\nA drill found a lost write or a stale read.\n");
    printf(".TP\n.B 64\nThe command line itself is wrong.\n");
}
