#include "node/cluster/init.h"
#include "base/address.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/text/shell_word.h"
#include "cli/cli.h"
#include "cli/cluster/certificate_options.h"
#include "cli/cluster/label_options.h"
#include "cli/cluster/local_change.h"
#include "cli/input.h"
#include "cli/installed.h"
#include "cli/output.h"
#include "cli/own_address.h"
#include "cli/place.h"
#include "cli/report.h"
#include "node/cluster/files.h"
#include "node/cluster/label_json.h"
#include "node/core/config.h"
#include "node/serve/addresses.h"
#include "store/catalog/member_labels.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define TOKEN_WAIT_MS 60000

/* `caisson cluster init`: creates the first node of a cluster in its own data directory, or makes
 * the installed node reachable for others. `caisson node move`: gives the installed node a new
 * address, also if the cluster has other members. */

static struct {
    struct cli_place place;
    struct cli_labels labels;
    struct cli_certificate tls;
    const char *password_file, *ttl, *address, *config;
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
    "\n"
    "The first form lets other nodes join the registry that is installed on this\n"
    "machine, and keeps its content. It restarts the service and prints the command\n"
    "to run on the other machines.\n"
    "\n"
    "  --config FILE            the configuration file of the installed node (default\n"
    "                           /etc/caisson/caisson.yaml)\n"
    "  --tls-certificate FILE   serve HTTPS with this certificate, and require a\n"
    "                           login for metrics; the file is copied\n"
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
    "\n"
    "Examples:\n"
    "  caisson cluster init\n"
    "  caisson cluster init --data-dir /srv/caisson --name node-1 --address 10.0.0.1\n";

static const char *const move_usage =
    "Usage: caisson node move [--address HOST] [--config FILE]\n"
    "\n"
    "  --address HOST    the new host name or IP address of this machine (default:\n"
    "                    its only address)\n"
    "  --config FILE     the configuration file of the installed node (default\n"
    "                    /etc/caisson/caisson.yaml)\n"
    "\n"
    "Changes the address of a node. Run this command on the machine whose address has\n"
    "changed. It restarts the service, and the node keeps its content and announces\n"
    "its new address to the other nodes.\n"
    "\n"
    "Move one node at a time, because a moved node looks for the others at their old\n"
    "addresses. Wait until `caisson status` reports no problems before you move the\n"
    "next node. If you use a host name, later changes of the IP address do not\n"
    "require this command.\n"
    "\n"
    "Example:\n"
    "  caisson node move --address 10.0.0.12\n";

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
    printf("%s:\n\n    caisson cluster join --peer %s --token %s --data-dir %s",
           is_local
               ? "Only this machine can reach the node (see --address). To add a node here, run"
               : "Then run this on each additional machine",
           SHELL_WORD(peer), init->token, SHELL_WORD(directory));
    if (is_local) {
        printf(" --name %.60s-2 --address 127.0.0.%d", files->identity.name,
               strncmp(peer, "127.0.0.2:", 10) == 0 ? 3 : 2);
    }
    printf("\n");
}

static void print_init(const struct cluster_init *init)
{
    if (cli_node_print_for_scripts(&init->files.identity,
                                   json_pack("{s:s, s:s*}", "token", init->token, "password",
                                             init->password[0] != '\0' ? init->password : NULL))) {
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
    print_join(init);
}

static int make_cluster(struct cluster_init *init, struct reason *why)
{
    enum error error = cluster_init(init, why);

    if (error == OK) {
        print_init(init);
    }
    cluster_files_release(&init->files);
    return error == OK ? CLI_OK : cli_fail_with(error, why);
}

/* --- the installed node ----------------------------------------------------------------------- */

struct relocation {
    struct installed node;
    struct node_identity identity; /* Before the change, then after it. */
    char old_host[HOST_MAX], host[HOST_MAX];
    bool is_move; /* Create no token. */
    bool is_dry_run;
    uint64_t token_ttl_ms;
    struct label_change labels;
    char token[JOIN_TOKEN_MAX]; /* Result. */
};

/* `cluster init` is only for a single node: in a larger cluster, the other members know its
 * address, and `join-token create` creates tokens. */
static enum error check_is_alone(const struct installed *node, struct reason *why)
{
    struct catalog_counts counts;
    enum error error = installed_peek(node, &counts, why);

    if (error == OK && counts.members > 1) {
        error = fail(why, ERROR_EXISTS,
                     "this cluster already has %" PRIu64
                     " nodes; to add another, create a token with `caisson join-token create`",
                     counts.members);
    }
    return error;
}

/* The host of the node, unless given. By default, a name stays; `node move` and a node on a
 * loopback address take the machine's only address; other addresses stay. */
static enum error find_host(struct relocation *relocation, const char *address, struct reason *why)
{
    enum error error;

    installed_as_owner(&relocation->node);
    error = cluster_files_identity(relocation->node.config.data_dir, &relocation->identity, why);
    installed_as_self(&relocation->node);
    if (error != OK) {
        return error;
    }
    address_host(relocation->identity.raft_address, relocation->old_host);
    if (address != NULL) {
        return own_address_parse(address, relocation->host, why);
    }
    if ((relocation->is_move && !address_is_name(relocation->identity.raft_address)) ||
        address_is_loopback(relocation->identity.raft_address)) {
        return own_address_only(relocation->host, why);
    }
    memcpy(relocation->host, relocation->old_host, sizeof relocation->host);
    return OK;
}

static enum error add_token(struct relocation *relocation, struct reason *why)
{
    struct cluster_files files;
    enum error error;

    installed_as_owner(&relocation->node);
    error = cluster_files_open(relocation->node.config.data_dir, &files, why);
    if (error == OK) {
        files.labels = relocation->labels;
        error = cluster_add_labels(&files, why);
    }
    if (error == OK) {
        error = cluster_add_token(&files, relocation->token_ttl_ms, relocation->token, why);
    }
    cluster_files_release(&files);
    installed_as_self(&relocation->node);
    return error;
}

/* The address to listen on: the configured one, or else one that fits the new host. */
static void listen_at(const struct relocation *relocation, const char *configured, const char *old,
                      char out[ADDRESS_MAX])
{
    if (configured[0] != '\0') {
        snprintf(out, ADDRESS_MAX, "%s", configured);
    } else {
        address_at(address_listen_host(relocation->host), old, out);
    }
}

static enum error move(struct relocation *relocation, struct reason *why)
{
    const struct config *config = &relocation->node.config;
    const struct node_identity *old = &relocation->identity;
    struct cluster_files files;
    enum error error;

    installed_as_owner(&relocation->node);
    error = cluster_files_open(relocation->node.config.data_dir, &files, why);
    if (error == OK) {
        address_at(relocation->host, old->raft_address, files.identity.raft_address);
        address_at(relocation->host, old->data_address, files.identity.data_address);
        address_at(relocation->host, old->client_address, files.identity.client_address);
        addresses_keep_number(old->raft_address, &files.identity);
        listen_at(relocation, config->raft_listen, old->raft_address, files.identity.raft_listen);
        listen_at(relocation, config->data_listen, old->data_address, files.identity.data_listen);
        error = cluster_files_move(&files, why);
        relocation->identity = files.identity;
    }
    cluster_files_release(&files);
    installed_as_self(&relocation->node);
    return error;
}

/* The token is valid once the node has proposed it to the cluster. */
static enum error wait_for_token(const struct relocation *relocation, struct reason *why)
{
    uint64_t end_ms = clock_monotonic_ms() + TOKEN_WAIT_MS;
    struct cluster_files files;
    size_t n = 1;

    cluster_files_init(&files);
    snprintf(files.directory, sizeof files.directory, "%s", relocation->node.config.data_dir);
    while (n > 0 && clock_monotonic_ms() < end_ms) {
        struct bytes commands[BOOTSTRAP_COMMANDS_MAX];
        struct buffer text;
        enum error error;

        usleep(50 * 1000);
        installed_as_owner(&relocation->node);
        error = cluster_files_bootstrap(&files, &text, commands, &n, why);
        installed_as_self(&relocation->node);
        buffer_release(&text);
        if (error != OK) {
            return error;
        }
    }
    return n == 0 ? OK
                  : fail(why, ERROR_UNAVAILABLE,
                         "the node was started, but is not ready after %d s; see journalctl -u "
                         "caisson for the cause",
                         TOKEN_WAIT_MS / 1000);
}

static void print_relocation(const struct relocation *relocation, bool is_started)
{
    char password[PATH_MAX];

    if (cli_node_print_for_scripts(&relocation->identity,
                                   json_pack("{s:b, s:s*}", "started", is_started, "token",
                                             relocation->is_move ? NULL : relocation->token))) {
        return;
    }
    printf("%s is reachable at %s. Its content was kept.\n", relocation->identity.name,
           relocation->host);
    if (!is_started) {
        printf("Start it:\n\n    caisson serve --config %s\n\n", SHELL_WORD(relocation->node.path));
    }
    if (relocation->is_move) {
        return;
    }
    printf("On each additional machine, install Caisson%s and run:\n\n    caisson cluster join "
           "--peer %s --token %s",
           given.tls.certificate != NULL ? ", copy the certificate and its key," : "",
           SHELL_WORD(relocation->identity.data_address), relocation->token);
    cli_certificate_print(&given.tls);
    printf("\n\n");
    if (installed_password(&relocation->node, password)) {
        printf("Clients on other machines log in as 'admin'; the password is in %s.\n", password);
    }
}

/* Add the token first: with a new address but no token, the user could not continue. Change the
 * identity last: it tells which addresses in the configuration are outdated. After a crash between
 * two steps, the next attempt completes the rest. */
static enum error change(struct relocation *relocation, struct reason *why)
{
    enum error error = relocation->is_move ? OK : add_token(relocation, why);

    if (error == OK) {
        error =
            installed_configure(&relocation->node, relocation->old_host, relocation->host, "", why);
    }
    return error == OK ? move(relocation, why) : error;
}

static int relocate(struct relocation *relocation, struct reason *why)
{
    bool is_started = false;
    struct reason inner = {""};
    enum error error = installed_stop(&relocation->node, why);

    if (error == OK) {
        error = change(relocation, why);
    }
    if (installed_start(&relocation->node, &is_started, &inner) != OK && error == OK) {
        error = fail(why, ERROR_UNAVAILABLE, "%s", inner.text);
    }
    if (error == OK && is_started && !relocation->is_move) {
        error = wait_for_token(relocation, why);
    }
    if (error != OK) {
        return cli_fail_with(error, why);
    }
    print_relocation(relocation, is_started);
    return CLI_OK;
}

static int run_installed(struct relocation *relocation, const char *config, const char *address)
{
    struct reason why = {""};
    enum error error;

    if (address != NULL && own_address_parse(address, relocation->host, &why) != OK) {
        return cli_fail(CLI_USAGE, "%s", why.text);
    }
    error = installed_open(&relocation->node, config, &why);
    if (error == ERROR_NOT_FOUND && config == NULL) {
        return cli_fail(CLI_USAGE, "no node is installed here (%s)%s", why.text,
                        relocation->is_move ? "" : ": --data-dir and --name are required");
    }
    if (error == OK && !relocation->is_move) {
        error = check_is_alone(&relocation->node, &why);
        error = error != OK ? error
                            : config_labels(&relocation->node.config, &relocation->labels, &why);
        error = error != OK ? error : cli_labels_read(&given.labels, &relocation->labels, &why);
    }
    if (error == OK) {
        error = find_host(relocation, address, &why);
    }
    if (error == OK) {
        error = cli_certificate_use(&given.tls, &relocation->node, relocation->is_dry_run, &why);
    }
    if (error == OK && relocation->is_dry_run) {
        json_t *after = json_pack("{s:s, s:s*}", "host", relocation->host, "join-token",
                                  relocation->is_move ? NULL : "(new)");

        json_object_update_new(after, label_change_json(&relocation->labels));
        return cli_show_local_dry_run("node", relocation->identity.name,
                                      json_pack("{s:s}", "host", relocation->old_host), after);
    }
    return error == OK ? relocate(relocation, &why) : cli_fail_with(error, &why);
}

static const struct cli_option move_options[] = {
    CLI_OPTION("--address", given.address),
    CLI_OPTION("--config", given.config),
    {0},
};

static int run_move(const struct cli_args *args)
{
    struct relocation relocation = {.is_move = true, .is_dry_run = args->is_dry_run};

    return run_installed(&relocation, given.config, given.address);
}

/* --- the command ------------------------------------------------------------------------------ */

static int run_new(const struct cli_place *place, const char *password_file, const char *ttl,
                   bool is_dry_run)
{
    struct cluster_init init = {0};
    struct reason why = {""};
    char *password = NULL;
    int code;

    if (cli_place_files(place, &init.files, &why) != OK ||
        cli_labels_read(&given.labels, &init.files.labels, &why) != OK ||
        cli_parse_duration(ttl == NULL ? "24h" : ttl, &init.token_ttl_ms, &why) != OK) {
        return cli_fail(CLI_USAGE, "%s", why.text);
    }
    if (password_file != NULL) {
        password = cli_read_new_password(password_file);
        if (password == NULL) {
            return CLI_FAILED;
        }
    }
    init.admin_password = password;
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
    CLI_OPTION("--address", given.address),
    CLI_OPTION("--config", given.config),
    CLI_CERTIFICATE_OPTIONS(given.tls),
    CLI_LABEL_OPTIONS(given.labels),
    CLI_OPTION("--site", given.labels.site),
    {0},
};

static int run_init(const struct cli_args *args)
{
    struct relocation relocation = {.is_dry_run = args->is_dry_run};
    bool is_installed = given.password_file == NULL && cli_place_is_empty(&given.place);
    struct reason why = {""};

    if (cli_certificate_check(&given.tls, is_installed) != CLI_OK) {
        return CLI_USAGE;
    }
    if (cli_labels_read(&given.labels, &relocation.labels, &why) != OK) {
        return cli_fail(CLI_USAGE, "%s", why.text);
    }
    if (relocation.labels.votes == VOTES_NO) {
        return cli_fail(CLI_USAGE, "the first node of a cluster must vote: omit --votes, and run "
                                   "`caisson node update` when other nodes have joined");
    }
    if (is_installed) {
        return cli_parse_duration(given.ttl == NULL ? "24h" : given.ttl, &relocation.token_ttl_ms,
                                  &why) == OK
                   ? run_installed(&relocation, given.config, given.address)
                   : cli_fail(CLI_USAGE, "%s", why.text);
    }
    if (given.config != NULL) {
        return cli_fail(CLI_USAGE, "--config applies to the installed node and cannot be combined "
                                   "with --data-dir or related options");
    }
    given.place.address = given.address;
    return run_new(&given.place, given.password_file, given.ttl, args->is_dry_run);
}

static const struct cli_action move_action = {run_move, .options = move_options,
                                              .is_standalone = true, .changes = true};

const struct cli_command cli_cluster_init_commands[] = {
    {"cluster init", CLI_KEPT, "create a cluster from a new or an installed node", init_usage,
     CLI_ACTION(run_init, .options = init_options, .is_standalone = true, .changes = true)},
    {"node move", CLI_NEW, "change the address of this machine's node", move_usage, &move_action},
    CLI_OLD_SPELLING(
        "cluster move", "node move",
        "This command does not contact a server, so --server, --user, --password-file and\n"
        "--ca-file do not apply.\n",
        &move_action),
    {0},
};
