#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/options.h"
#include "cli/report.h"
#include "cli/table.h"

#include <jansson.h>

/* `caisson retention ignore`: accounts whose pulls do not count as use. */

static struct {
    bool is_undone;
} given;

static const char *const usage =
    "Usage: caisson retention ignore [ACCOUNT [--undo]] [CLIENT OPTIONS]\n"
    "\n"
    "  --undo   count the account's pulls again\n"
    "\n"
    "Makes a user or robot a scanner: its pulls do not count as use, so they keep no image from\n"
    "retention rules, or in a cache. Without ACCOUNT, lists the scanners.\n"
    "\n"
    "Example:\n  caisson retention ignore trivy\n";

static const struct cli_option options[] = {
    CLI_OPTION("--undo", given.is_undone),
    {0},
};

static void print_scanners(const json_t *body)
{
    static const struct cli_column columns[] = {{"SCANNER", "name"}, {0}};

    cli_table_list(columns, json_object_get(body, "scanners"));
}

static int run_ignore(const struct cli_args *args)
{
    struct cli_call call = {.method = given.is_undone ? "DELETE" : "PUT"};

    if (args->n == 0) {
        return given.is_undone ? cli_usage(args)
                               : cli_get(args->client, "/api/v1/scanners", print_scanners);
    }
    call.path = CLI_PATH("/api/v1/scanners/%s", args->items[0]);
    call.body = given.is_undone ? NULL : json_object();
    return cli_send_and_say(args->client, &call, "pulls by %s %s as use", args->items[0],
                            given.is_undone ? "count" : "no longer count");
}

const struct cli_command cli_scanner_commands[] = {
    {"retention ignore", CLI_KEPT, "do not count the pulls of a scanner as use", usage,
     CLI_ACTION(run_ignore, {0, 1, "name one user or robot"}, options)},
    {0},
};
