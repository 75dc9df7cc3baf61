#include "cli/cli.h"
#include "cli/client.h"
#include "cli/options.h"

#include <string.h>

/* `caisson cluster remove`: removes a member. */

static struct {
    struct cli_client client;
    bool is_forced;
} given;

static const char *const remove_usage =
    "Usage: caisson cluster remove NAME [--lose-data] [CLIENT OPTIONS]\n"
    "\n"
    "  --lose-data    remove it even if no other node has some of its blobs\n"
    "\n"
    "Removes a dead or surplus node from the cluster for good. This is refused if the other\n"
    "nodes would have no quorum, or if content would be lost. The node's process ends by itself.\n"
    "Its data directory cannot be used again, but the machine can join with an empty one\n"
    "(`caisson cluster join`). A node that is replaced by one of the same name need not be\n"
    "removed.\n"
    "\n"
    "Example:\n"
    "  caisson cluster remove node-4 --user admin --password-file pw\n";

static const struct cli_option remove_options[] = {
    CLI_OPTION("--lose-data", given.is_forced),
    CLI_CLIENT_OPTIONS(given.client),
    {0},
};

static int run_remove(const struct cli_args *args)
{
    const struct cli_call call = {.method = "DELETE",
                                  .path = CLI_PATH("/api/v1/cluster/members/%.64s%s",
                                                   args->items[0],
                                                   given.is_forced ? "?lose_data=true" : "")};
    int code = cli_client_ready(&given.client);

    return code == CLI_OK ? cli_send_and_say(&given.client, &call, "%s is not a member any more.",
                                             args->items[0])
                          : code;
}

/* `caisson cluster ca`: the CA of the certificates between members. */

static const char *const ca_usage =
    "Usage: caisson cluster ca CHANGE [--force] [CLIENT OPTIONS]\n"
    "\n"
    "  --force    with forget: even if a node still needs the old CA; it then has to join again\n"
    "\n"
    "Nodes identify each other by certificates of the cluster's own CA. They renew the\n"
    "certificates and the CA automatically. If the CA's key may have leaked, for example with a\n"
    "stolen disk or backup:\n"
    "\n"
    "  replace    creates a new CA; all nodes get new certificates within seconds, without an\n"
    "             interruption. The old CA stays valid, for nodes that are off now\n"
    "  forget     ends that: nodes that were off since then, and older join tokens, are refused\n"
    "\n"
    "Example:\n"
    "  caisson cluster ca replace --user admin --password-file pw\n";

static const struct cli_option ca_options[] = {
    CLI_OPTION("--force", given.is_forced),
    CLI_CLIENT_OPTIONS(given.client),
    {0},
};

static int run_ca(const struct cli_args *args)
{
    const struct cli_call make = {.method = "POST", .path = "/api/v1/cluster/ca"};
    const struct cli_call forget = {
        .method = "DELETE",
        .path = CLI_PATH("/api/v1/cluster/ca/former%s", given.is_forced ? "?force=true" : "")};
    bool is_replace = strcmp(args->items[0], "replace") == 0 && !given.is_forced;
    int code = is_replace || strcmp(args->items[0], "forget") == 0 ? cli_client_ready(&given.client)
                                                                   : cli_usage(args);

    if (code != CLI_OK) {
        return code;
    }
    return is_replace ? cli_send_and_say(&given.client, &make,
                                         "There is a new CA; each node gets a certificate of it.")
                      : cli_send_and_say(&given.client, &forget,
                                         "Only the present CA counts from now on.");
}

const struct cli_command cli_member_commands[] = {
    {"cluster remove", CLI_KEPT, "remove a node from the cluster", remove_usage,
     CLI_ACTION(run_remove, {1, 1, "which node? `caisson cluster status`"}, remove_options,
                .is_standalone = true)},
    {"cluster ca", CLI_KEPT, "replace the CA between nodes", ca_usage,
     CLI_ACTION(run_ca,
                {1, 1, "it is `caisson cluster ca replace`, or `forget`, which may be forced"},
                ca_options, .is_standalone = true)},
    {0},
};
