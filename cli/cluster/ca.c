#include "cli/change.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/options.h"
#include "cli/table.h"

#include <string.h>

/* `caisson ca`: the CA of the certificates between members. */

static struct {
    bool is_forced;
} given;

static const char *const show_usage =
    "Usage: caisson ca show\n"
    "\n"
    "Shows the cluster's current certificate authority (CA), the previous CAs that\n"
    "are still trusted, and the nodes that have a certificate from each. Nodes use\n"
    "these certificates to authenticate each other, and renew the certificates and\n"
    "the CA automatically.\n"
    "\n"
    "Example:\n"
    "  caisson ca show\n";

static const char *const rotate_usage =
    "Usage: caisson ca rotate\n"
    "\n"
    "Creates a new CA, for example if the key of the old one may have leaked with a\n"
    "stolen disk or backup. All nodes get new certificates within seconds, without\n"
    "downtime. The old CA remains trusted, for nodes that are down, until you run\n"
    "`caisson ca forget`.\n"
    "\n"
    "Example:\n"
    "  caisson ca rotate\n";

static const char *const forget_usage =
    "Usage: caisson ca forget [--force]\n"
    "\n"
    "  --force    continue even if a node still depends on a previous CA; that node\n"
    "             must then join again\n"
    "\n"
    "Stops trusting the previous CAs. The cluster then rejects older join tokens, and\n"
    "nodes that have been down since `caisson ca rotate`.\n"
    "\n"
    "Example:\n"
    "  caisson ca forget\n";

static void print_authorities(const json_t *body)
{
    static const struct cli_column columns[] = {
        {"ID", "id", cli_cell_short},
        {"STATE", "state"},
        {"ENDS", "ends", cli_cell_time, .at_terminal = "EXPIRES"},
        {"REPLACED", "replaced", cli_cell_age, .absent = "-"},
        {"NODES", "nodes", cli_cell_list, .blank = "-"},
        {0},
    };

    cli_table_list(columns, json_object_get(body, "authorities"));
}

static int run_show(const struct cli_args *args)
{
    return cli_get(args->client, "/api/v1/cluster/ca", print_authorities);
}

static int run_rotate(const struct cli_args *args)
{
    const struct cli_change change = {
        .call = {.method = "POST", .path = "/api/v1/cluster/ca"},
        .done = "Created a new CA. Each node will get a certificate from it."};

    return cli_change(args, &change);
}

static int run_forget(const struct cli_args *args)
{
    const struct cli_change change = {
        .call = {.method = "DELETE",
                 .path =
                     CLI_PATH("/api/v1/cluster/ca/former%s", given.is_forced ? "?force=true" : "")},
        .done = "Only the current CA is trusted now.",
        .question = "Stop trusting the nodes and join tokens of the previous CAs?"};

    return cli_change(args, &change);
}

static int run_cluster_ca(const struct cli_args *args)
{
    if (strcmp(args->items[0], "replace") == 0 && !given.is_forced) {
        return run_rotate(args);
    }
    return strcmp(args->items[0], "forget") == 0 ? run_forget(args) : cli_usage(args);
}

static const struct cli_option force_options[] = {CLI_OPTION("--force", given.is_forced), {0}};

const struct cli_command cli_ca_commands[] = {
    {"ca show", CLI_NEW, "show the trusted CAs and the nodes that use them", show_usage,
     CLI_ACTION(run_show)},
    {"ca rotate", CLI_NEW, "replace the CA that nodes use with each other", rotate_usage,
     CLI_ACTION(run_rotate, .changes = true)},
    {"ca forget", CLI_NEW, "stop trusting the previous CAs", forget_usage,
     CLI_ACTION(run_forget, .options = force_options, .changes = true)},
    CLI_OLD_SPELLING("cluster ca", "ca rotate",
                     "Its argument \"forget\" is now `caisson ca forget`.\n",
                     CLI_ACTION(run_cluster_ca,
                                {1, 1, "use `caisson ca rotate` or `caisson ca forget [--force]`"},
                                force_options, .changes = true)),
    {0},
};
