#include "cli/change.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/table.h"

/* `caisson ca`: the CA for connections between members, and the keys replaced with it. */

static struct {
    bool is_forced;
} given;

#define CA "/api/v1/cluster/ca"

static const char *const show_usage =
    "Usage: caisson ca show\n"
    "\n"
    "Shows the cluster's current certificate authority (CA), the previous CAs that\n"
    "are still trusted, and the nodes that have a certificate from each. Nodes use\n"
    "these certificates to authenticate each other, and renew the certificates and\n"
    "the CA automatically. The CA also signs the certificates for clients, unless\n"
    "the nodes were given one.\n"
    "\n"
    "Example:\n"
    "  caisson ca show\n";

static const char *const rotate_usage =
    "Usage: caisson ca rotate\n"
    "\n"
    "Creates a new CA, and new keys for sessions, tokens and stored secrets. Use it\n"
    "if the old ones may have leaked with a disk or a backup. All nodes get new\n"
    "certificates within seconds, without downtime. The old CA and the old keys\n"
    "remain trusted until you run `caisson ca forget`. Until then, clients that trust\n"
    "the old CA keep working. Give them the new tls/ca.crt of any node.\n"
    "\n"
    "Example:\n"
    "  caisson ca rotate\n";

static const char *const forget_usage =
    "Usage: caisson ca forget [--force]\n"
    "\n"
    "  --force    continue even if a node still depends on a previous CA; that node\n"
    "             must then join again\n"
    "\n"
    "Stops trusting the previous CAs and the keys that were replaced with them. The\n"
    "cluster then rejects nodes that have been down since `caisson ca rotate`. It\n"
    "also rejects sessions, tokens, join tokens and keys of CI jobs from before the\n"
    "rotation. Passwords, the keys of users and robots, and stored secrets keep\n"
    "working. Unless the nodes were given a certificate, clients that trust only a\n"
    "previous CA can no longer connect.\n"
    "\n"
    "Example:\n"
    "  caisson ca forget\n";

static void print_authorities(const json_t *body)
{
    static const struct cli_column columns[] = {
        {"ID", "id", cli_cell_short},
        {"STATE", "state"},
        {"EXPIRES", "ends", cli_cell_time},
        {"REPLACED", "replaced", cli_cell_age, .absent = "-"},
        {"NODES", "nodes", cli_cell_list, .blank = "-"},
        {},
    };

    cli_table_list(columns, json_object_get(body, "authorities"));
}

static int run_show(const struct cli_args *args)
{
    return cli_get(args->client, CA, print_authorities);
}

/* Makes the change, with the warning unless the cluster reports the fact as true. */
static int change_or_warn(const struct cli_args *args, struct cli_change *change, const char *fact,
                          const char *warning)
{
    json_t *body;
    int code = cli_fetch(args->client, &(struct cli_call){.method = "GET", .path = CA}, &body);

    if (code == CLI_OK && !json_is_true(json_object_get(body, fact))) {
        change->warnings = json_pack("[s]", warning);
    }
    json_decref(body);
    return code != CLI_OK ? code : cli_change(args, change);
}

static int run_rotate(const struct cli_args *args)
{
    struct cli_change change = {
        .call = {.method = "POST", .path = CA},
        .done = "Created a new CA. Each node will get a certificate from it."};

    return change_or_warn(args, &change, "rotates_keys",
                          "The keys for sessions, tokens and stored secrets are not replaced, "
                          "because the cluster's version is too old. After the upgrade, run "
                          "`caisson ca rotate` again.");
}

static int run_forget(const struct cli_args *args)
{
    struct cli_change change = {
        .call = {.method = "DELETE",
                 .path = CLI_PATH(CA "/former%s", given.is_forced ? "?force=true" : "")},
        .done = "Only the current CA is trusted now.",
        .question = "Stop trusting the previous CAs, and the nodes, logins and join tokens that "
                    "depend on them? Clients that trust only a previous CA will be cut off."};

    return change_or_warn(args, &change, "has_former_keys",
                          "There are no former keys for sessions and tokens to forget, so no login "
                          "ends. To replace these keys, run `caisson ca rotate` first.");
}

static const struct cli_option force_options[] = {CLI_OPTION("--force", given.is_forced), {}};

const struct cli_command cli_ca_commands[] = {
    {"ca show", "show the trusted CAs and the nodes that use them", show_usage,
     CLI_ACTION(run_show)},
    {"ca rotate", "replace the CA and the keys for logins and secrets", rotate_usage,
     CLI_ACTION(run_rotate, .changes = true)},
    {"ca forget", "stop trusting the previous CAs and keys", forget_usage,
     CLI_ACTION(run_forget, .options = force_options, .changes = true)},
    {},
};
