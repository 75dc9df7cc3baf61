#include "node/cluster/init.h"
#include "base/address.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/text/shell_word.h"
#include "cli/certificate_options.h"
#include "cli/cli.h"
#include "cli/cluster/label_options.h"
#include "cli/cluster/local_change.h"
#include "cli/cluster/relocation.h"
#include "cli/input.h"
#include "cli/installed_config.h"
#include "cli/output.h"
#include "cli/place.h"
#include "cli/report.h"
#include "node/cluster/data_state.h"
#include "node/cluster/files.h"
#include "node/core/config.h"
#include "store/catalog/access/joining.h"
#include "store/catalog/member_labels.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* `caisson cluster init`: creates the first node of a cluster in its own data directory, or makes
 * the installed node reachable for others. `caisson node move`: gives the installed node a new
 * address, also if the cluster has other members. */

static struct {
    struct cli_place place;
    struct cli_labels labels;
    struct cli_certificate tls;
    struct cli_list peers;
    const char *password_file, *ttl, *address, *config, *token_uses;
    struct cli_list token_nodes;
    bool is_plain_on_loopback;
} given;

static const char *const init_usage =
    "Usage: caisson cluster init [--address HOST] [--config FILE] [OPTIONS]\n"
    "       caisson cluster init --data-dir DIR --name NAME [--address HOST]\n"
    "           [OPTIONS]\n"
    "\n"
    "  --address HOST           the host name or IP address at which other machines\n"
    "                           reach this one (default: the node's address; if that\n"
    "                           is loopback, the machine's only other address)\n"
    "  --token-ttl DURATION     lifetime of the join token, such as 30m or 7d; 0\n"
    "                           never expires (default 24h)\n"
    "  --site SITE              the name of the active site (default 'main')\n"
    "  --zone ZONE              the rack or availability zone of the machine; copies\n"
    "                           go to different zones (default: a zone of its own)\n"
    "  --weight N               its disk size relative to the other nodes, from 1 to\n"
    "                           100 (default 1)\n"
    "  --votes yes              the first node always votes\n"
    "  --tls-name NAME          add a name, such as registry.example, to the\n"
    "                           certificates of the nodes; repeatable\n"
    "  --plain-http             serve clients without TLS\n"
    "\n"
    "Unless you provide a certificate, the nodes serve TLS with certificates from the\n"
    "cluster's own CA. The command prints the CA's file and fingerprint, and a join\n"
    "token that admits two more nodes.\n"
    "\n"
    "The first form lets other nodes join the registry that is installed on this\n"
    "machine. A registry that has been used is kept. An unused one gets a new cluster\n"
    "ID, new keys and a new admin password, because it may come from a machine image.\n"
    "The command restarts the service, waits until it is ready, and prints the\n"
    "command to run on the other machines. To correct the address, repeat it.\n"
    "\n"
    "Repeating either form with the same values changes nothing, and \"changed\" in\n"
    "its JSON is false. A new certificate is installed without a restart.\n"
    "\n"
    "  --config FILE            the configuration file of the installed node (default\n"
    "                           /etc/caisson/caisson.yaml)\n"
    "  --tls-certificate FILE   serve TLS with this certificate; the file is copied\n"
    "  --tls-key FILE           the key of that certificate; the file is copied\n"
    "\n"
    "The second form creates a cluster in a directory, with a certificate authority,\n"
    "this node's certificate, the user 'admin' and a join token, and prints the\n"
    "commands that start it and join other machines. The node listens on --address,\n"
    "which defaults to 127.0.0.1.\n"
    "\n"
    "  --data-dir DIR           an empty directory for the node\n"
    "  --name NAME              the name of the node\n"
    "  --listen ADDRESS         host:port for clients (default: port 5000)\n"
    "  --advertise ADDRESS      the host:port that clients use (default: from\n"
    "                           --address, or else --listen)\n"
    "  --raft-listen ADDRESS    host:port for Raft traffic (default: port 5100)\n"
    "  --data-listen ADDRESS    host:port for content transfers between nodes\n"
    "                           (default: port 5200)\n"
    "  --admin-password-file F  read the admin password from this file ('-' for\n"
    "                           stdin; default: generate a password)\n"
    "  --token-node NAME        the token admits only a node with this name, even in\n"
    "                           place of an existing one; repeatable\n"
    "  --token-uses N           how many joins the token allows (default: 2, or one\n"
    "                           for each --token-node)\n"
    "  --plain-on-loopback      serve plain HTTP as long as the node listens only on\n"
    "                           loopback, like the registry of the package\n"
    "\n"
    "Examples:\n"
    "  caisson cluster init\n"
    "  caisson cluster init --data-dir /srv/caisson --name node-1 --address 10.0.0.1\n";

static const char *const move_usage =
    "Usage: caisson node move [--address HOST] [--peer ADDRESS]... [--config FILE]\n"
    "\n"
    "  --address HOST    the new host name or IP address of this machine (default:\n"
    "                    its only address)\n"
    "  --peer ADDRESS    the new data address of another node, as HOST:PORT (usually\n"
    "                    port 5200); repeatable. It replaces join.peers\n"
    "  --config FILE     the configuration file of the installed node (default\n"
    "                    /etc/caisson/caisson.yaml)\n"
    "\n"
    "Changes the address of a node. Run this command on the machine whose address has\n"
    "changed. It restarts the service, and the node keeps its content and announces\n"
    "its new address to the other nodes.\n"
    "\n"
    "If several machines have new addresses at once, name the others with --peer.\n"
    "Otherwise, wait until `caisson status` reports no problems before you move the\n"
    "next node. If you use a host name, later changes of the IP address do not\n"
    "require this command.\n"
    "\n"
    "Examples:\n"
    "  caisson node move --address 10.0.0.12\n"
    "  caisson node move --peer 10.0.1.2:5200 --peer 10.0.1.3:5200\n";

/* --- a new cluster ---------------------------------------------------------------------------- */

/* On loopback, the second node needs a directory, a name and an address of its own. */
static void print_join(const struct cluster_init *init)
{
    const struct cluster_files *files = &init->files;
    const char *peer = files->identity.data_address;
    bool is_local = address_is_loopback(peer);
    size_t size = strlen(files->directory);
    char directory[sizeof files->directory + 2];

    while (size > 1 && files->directory[size - 1] == '/') {
        size--;
    }
    snprintf(directory, sizeof directory, "%.*s%s", (int)size, files->directory,
             is_local ? "-2" : "");
    printf("%s:\n\n    caisson cluster join --peer %s --data-dir %s",
           is_local ? "Only this machine can reach the node (see --address). To add a node here, "
                      "run this\nand enter the token"
                    : "Then run this on each additional machine, and enter the token",
           SHELL_WORD(peer), SHELL_WORD(directory));
    if (is_local) {
        printf(" --name %.60s-2 --address 127.0.0.%d", files->identity.name,
               strncmp(peer, "127.0.0.2:", 10) == 0 ? 3 : 2);
    }
    printf("\n");
}

static void print_init(const struct cluster_init *init)
{
    json_t *more = cli_certificate_ca(init->files.directory, NULL);

    json_object_update_new(more, json_pack("{s:b, s:s, s:s*}", "changed", true, "token",
                                           init->token, "password",
                                           init->password[0] != '\0' ? init->password : NULL));
    if (cli_node_print_for_scripts(&init->files.identity, more)) {
        if (!cli_wants_data() && init->password[0] != '\0') { /* Nobody could log in without it. */
            cli_note("admin password (shown only once): %s", init->password);
        }
        return;
    }
    printf("Cluster %s has its first node, %s (%016" PRIx64 ").\n", init->files.identity.cluster,
           init->files.identity.name, init->files.identity.member);
    if (init->password[0] != '\0') {
        printf("Admin password:   %s\n", init->password);
    }
    printf("Join token:       %s\n", init->token);
    printf("%s shown again. ", init->password[0] != '\0' ? "Neither is" : "The token is not");
    cli_place_print_start(&init->files);
    cli_certificate_print_ca(init->files.directory, NULL);
    print_join(init);
}

/* Until its first start, a registry has nothing to lose, and the same command with other addresses
 * replaces it. */
static bool is_correction(const struct cluster_files *files)
{
    const struct node_identity *new = &files->identity;
    struct node_identity old;

    return cluster_files_never_ran(files->directory) &&
           cluster_files_identity(files->directory, &old, NULL) == OK &&
           strcmp(old.name, new->name) == 0 &&
           (strcmp(old.raft_address, new->raft_address) != 0 ||
            strcmp(old.data_address, new->data_address) != 0);
}

/* Does the directory have a usable member with the name and the addresses of files? */
static bool is_repeated(const struct cluster_files *files, struct data_state *present)
{
    const struct node_identity *new = &files->identity, *old = &present->identity;

    data_state_read(files->directory, present);
    return present->kind == DATA_MEMBER && strcmp(old->name, new->name) == 0 &&
           strcmp(old->raft_address, new->raft_address) == 0 &&
           strcmp(old->data_address, new->data_address) == 0 &&
           strcmp(old->client_address, new->client_address) == 0;
}

static int print_repeated(const struct node_identity *identity, bool is_dry_run)
{
    if (is_dry_run) {
        return cli_show_same_node(identity->name, &(struct installed_plan){});
    }
    if (!cli_node_print_for_scripts(identity, json_pack("{s:b}", "changed", false))) {
        cli_line(
            "%s is already a node of cluster %s. Nothing was changed, including its admin "
            "password, TLS, site, zone and weight. To add a node, run `caisson join-token create`.",
            identity->name, identity->cluster);
    }
    return CLI_OK;
}

static int make_cluster(struct cluster_init *init, struct reason *why)
{
    enum error error = cluster_init(init, why);

    if (error == OK) {
        cli_place_note_forwarding(&init->files.identity, REPEAT_WITH_ADDRESS);
        cli_place_warn_of_ports(&init->files);
        print_init(init);
    }
    cluster_files_release(&init->files);
    return error == OK ? CLI_OK : cli_fail_with(error, why);
}

/* --- the installed node ----------------------------------------------------------------------- */

static int run_installed(struct relocation_request *request)
{
    request->config_file = given.config;
    request->address = given.address;
    request->labels = &given.labels;
    request->tls = &given.tls;
    return relocation_run(request);
}

static const struct cli_option move_options[] = {
    CLI_OPTION("--address", given.address),
    CLI_OPTION("--peer", given.peers),
    CLI_OPTION("--config", given.config),
    {},
};

static int run_move(const struct cli_args *args)
{
    struct relocation_request request = {.is_move = true, .is_dry_run = args->is_dry_run};
    struct reason why = {""};
    struct config checked;

    config_init(&checked);
    for (size_t i = 0; i < given.peers.n; i++) {
        if (config_set(&checked, "join.peers", given.peers.items[i], &why) != OK) {
            return cli_fail(CLI_USAGE, "%s", why.text);
        }
    }
    request.peers = checked.join_peers;
    return run_installed(&request);
}

/* --- the command ------------------------------------------------------------------------------ */

/* init borrows from nodes. */
static enum error read_token_options(struct cluster_init *init, struct buffer *nodes,
                                     struct reason *why)
{
    enum error error =
        cli_parse_duration(given.ttl == NULL ? "24h" : given.ttl, &init->token_ttl_ms, why);

    for (size_t i = 0; error == OK && i < given.token_nodes.n; i++) {
        error = join_token_add_node(nodes, given.token_nodes.items[i], why);
    }
    init->token_nodes = buffer_view(nodes);
    init->token_uses = given.token_nodes.n;
    if (error == OK && given.token_uses != NULL &&
        (bytes_to_uint(bytes_of_string(given.token_uses), &init->token_uses) != OK ||
         init->token_uses == 0 || init->token_uses > UINT32_MAX)) {
        error = fail(why, ERROR_INVALID, "--token-uses must be a number of at least 1, not '%s'",
                     given.token_uses);
    }
    return error;
}

static int run_new(const struct cli_place *place, const char *password_file,
                   struct buffer *token_nodes, bool is_dry_run)
{
    struct cluster_init init = {};
    struct reason why = {""};
    struct data_state present;
    char *password = NULL;
    int code;

    if (cli_place_files(place, &init.files, &why) != OK ||
        cli_labels_read(&given.labels, &init.files.labels, &why) != OK ||
        read_token_options(&init, token_nodes, &why) != OK) {
        return cli_fail(CLI_USAGE, "%s", why.text);
    }
    cli_certificate_record(&given.tls, &init.files.identity);
    if (given.is_plain_on_loopback && !given.tls.is_plain) {
        init.files.identity.plain_http = PLAIN_HTTP_LOOPBACK;
    }
    if (is_repeated(&init.files, &present)) {
        return print_repeated(&present.identity, is_dry_run);
    }
    if (password_file != NULL) {
        password = cli_read_new_password(password_file);
        if (password == NULL) {
            return CLI_FAILED;
        }
    }
    init.admin_password = password;
    init.files.gives_up = given.address != NULL && is_correction(&init.files);
    code = is_dry_run ? cli_show_new_node(&init.files) : make_cluster(&init, &why);
    if (password != NULL) {
        memory_wipe(password, strlen(password));
        free(password);
    }
    return code;
}

static const struct cli_option init_options[] = {
    CLI_PLACE_OPTIONS(given.place),
    CLI_OPTION("--admin-password-file", given.password_file),
    CLI_DURATION_OPTION("--token-ttl", given.ttl),
    CLI_OPTION("--token-node", given.token_nodes),
    CLI_OPTION("--token-uses", given.token_uses),
    CLI_OPTION("--plain-on-loopback", given.is_plain_on_loopback),
    CLI_OPTION("--address", given.address),
    CLI_OPTION("--config", given.config),
    CLI_CERTIFICATE_OPTIONS(given.tls),
    CLI_LABEL_OPTIONS(given.labels),
    CLI_OPTION("--site", given.labels.site),
    {},
};

static int run_init(const struct cli_args *args)
{
    struct relocation_request request = {.is_dry_run = args->is_dry_run};
    bool is_installed = given.password_file == NULL && given.token_uses == NULL &&
                        given.token_nodes.n == 0 && !given.is_plain_on_loopback &&
                        cli_place_is_empty(&given.place);
    struct label_change labels = {.votes = VOTES_KEEP};
    struct reason why = {""};
    struct buffer token_nodes;
    int code;

    if (cli_certificate_check(&given.tls, is_installed) != CLI_OK) {
        return CLI_USAGE;
    }
    if (cli_labels_read(&given.labels, &labels, &why) != OK) {
        return cli_fail(CLI_USAGE, "%s", why.text);
    }
    if (labels.votes == VOTES_NO) {
        return cli_fail(CLI_USAGE, "the first node of a cluster must vote: omit --votes, and run "
                                   "`caisson node update` when other nodes have joined");
    }
    if (is_installed) {
        return cli_parse_duration(given.ttl == NULL ? "24h" : given.ttl, &request.token_ttl_ms,
                                  &why) == OK
                   ? run_installed(&request)
                   : cli_fail(CLI_USAGE, "%s", why.text);
    }
    if (given.config != NULL) {
        return cli_fail(CLI_USAGE, "--config applies to the installed node and cannot be combined "
                                   "with --data-dir or related options");
    }
    given.place.address = given.address;
    buffer_init(&token_nodes, JOIN_TOKEN_NODES_MAX);
    code = run_new(&given.place, given.password_file, &token_nodes, args->is_dry_run);
    buffer_release(&token_nodes);
    return code;
}

const struct cli_command cli_cluster_init_commands[] = {
    {"cluster init", "create a cluster from a new or an installed node", init_usage,
     CLI_ACTION(run_init, .options = init_options, .is_standalone = true, .changes = true)},
    {"node move", "change the address of this machine's node", move_usage,
     CLI_ACTION(run_move, .options = move_options, .is_standalone = true, .changes = true)},
    {},
};
