#include "node/cluster/init.h"
#include "base/address.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/resolver.h"
#include "base/text/shell_word.h"
#include "cli/certificate_options.h"
#include "cli/cli.h"
#include "cli/cluster/label_options.h"
#include "cli/cluster/local_change.h"
#include "cli/input.h"
#include "cli/installed.h"
#include "cli/installed_config.h"
#include "cli/installed_service.h"
#include "cli/output.h"
#include "cli/place.h"
#include "cli/report.h"
#include "node/cluster/data_state.h"
#include "node/cluster/files.h"
#include "node/cluster/label_json.h"
#include "node/cluster/member_probe.h"
#include "node/core/config.h"
#include "node/core/own_address.h"
#include "node/serve/addresses.h"
#include "node/serve/identity.h"
#include "store/catalog/member_labels.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define REPEAT "repeat this command with the right --address"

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
    "machine, and keeps its content. It restarts the service, waits until it is\n"
    "ready, and prints the command to run on the other machines. To correct the\n"
    "address, repeat it.\n"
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

static int make_cluster(struct cluster_init *init, struct reason *why)
{
    enum error error = cluster_init(init, why);

    if (error == OK) {
        cli_place_note_forwarding(&init->files.identity, REPEAT);
        cli_place_warn_of_ports(&init->files);
        print_init(init);
    }
    cluster_files_release(&init->files);
    return error == OK ? CLI_OK : cli_fail_with(error, why);
}

/* --- the installed node ----------------------------------------------------------------------- */

struct relocation {
    struct installed node;
    struct data_state data_state;
    struct installed_plan plan;
    struct cluster_init init; /* Its files describe the node after the change. It gets the token. */
    bool is_move;             /* Create no token. */
    bool is_dry_run;
};

/* `cluster init` is only for a single node: in a larger cluster, the other members know its
 * address, and `join-token create` creates tokens. */
static enum error check_is_alone(const struct relocation *relocation, struct reason *why)
{
    struct catalog_counts counts;
    enum error error;

    /* It was alone when it got these commands, and has not worked since. */
    if (cluster_files_has_bootstrap(relocation->data_state.directory)) {
        return OK;
    }
    error = installed_peek(&relocation->node, &relocation->data_state, &counts, why);
    if (error == OK && counts.members > 1) {
        error = fail(why, ERROR_EXISTS,
                     "this cluster already has %" PRIu64
                     " nodes; to add another, create a token with `caisson join-token create`",
                     counts.members);
    }
    return error;
}

static enum error check_directory(struct relocation *relocation, struct reason *why)
{
    struct data_state *data_state = &relocation->data_state;

    installed_data_state(&relocation->node, data_state);
    if (data_state->kind == DATA_MEMBER) {
        member_probe_if_moved(data_state);
    }
    if (data_state->kind == DATA_MEMBER) {
        return relocation->is_move ? OK : check_is_alone(relocation, why);
    }
    return data_state->kind == DATA_EMPTY && !relocation->is_move
               ? OK
               : data_state_fail(data_state, relocation->node.config.file, why);
}

/* The host of the node, unless given. By default, a name stays; `node move` and a node on a
 * loopback address take the machine's only address; other addresses stay. */
static enum error find_host(struct relocation *relocation, struct reason *why)
{
    const char *old =
        relocation->data_state.has_identity ? relocation->data_state.identity.raft_address : NULL;
    struct installed_plan *plan = &relocation->plan;

    if (old != NULL) {
        address_host(old, plan->old_host);
    }
    if (plan->host[0] != '\0') {
        return OK;
    }
    if (old == NULL || address_is_loopback(old) || (relocation->is_move && !address_is_name(old))) {
        return own_address_only(plan->host, why);
    }
    memcpy(plan->host, plan->old_host, sizeof plan->host);
    return OK;
}

/* The address to listen on: the configured one, or else one that fits the new host. */
static void listen_at(const char *host, const char *configured, const char *old,
                      char out[ADDRESS_MAX])
{
    if (configured[0] != '\0') {
        snprintf(out, ADDRESS_MAX, "%s", configured);
    } else {
        address_at(address_listen_host(host), old, out);
    }
}

static enum error plan_move(struct relocation *relocation, struct reason *why)
{
    const struct node_identity *old = &relocation->data_state.identity;
    struct cluster_files *files = &relocation->init.files;
    struct node_identity *new = &files->identity;
    struct installed_plan *plan = &relocation->plan;
    enum error error;

    memcpy(plan->name, old->name, sizeof plan->name);
    error = installed_plan(&relocation->node, plan, why);
    *new = *old;
    address_at(plan->host, old->raft_address, new->raft_address);
    address_at(plan->host, old->data_address, new->data_address);
    address_at(plan->host, old->client_address, new->client_address);
    addresses_keep_number(old->raft_address, new);
    snprintf(new->listen, sizeof new->listen, "%s", plan->config.listen);
    listen_at(plan->host, plan->config.raft_listen, old->raft_address, new->raft_listen);
    listen_at(plan->host, plan->config.data_listen, old->data_address, new->data_listen);
    return error != OK || relocation->is_move ? error
                                              : config_labels(&plan->config, &files->labels, why);
}

static enum error make_plan(struct relocation *relocation, struct reason *why)
{
    struct installed *node = &relocation->node;
    struct cluster_files *files = &relocation->init.files;
    enum error error = check_directory(relocation, why);

    cluster_files_init(files);
    error = error != OK ? error : cluster_check_name(&node->config, &relocation->data_state, why);
    error = error != OK ? error : find_host(relocation, why);
    error = error != OK ? error
                        : cli_certificate_use(&given.tls, node, relocation->is_dry_run, why);
    if (error == OK) {
        error = relocation->data_state.kind == DATA_EMPTY
                    ? installed_plan_member(node, NULL, &relocation->plan, files, why)
                    : plan_move(relocation, why);
    }
    return error == OK ? cli_labels_read(&given.labels, &files->labels, why) : error;
}

/* Add the token first: with a new address but no token, the user could not continue. Change the
 * identity last: it tells which addresses in the configuration are outdated. After a crash between
 * two steps, the next attempt completes the rest. */
static enum error move(void *data, struct reason *why)
{
    struct relocation *relocation = data;
    struct cluster_init *init = &relocation->init;
    const struct installed *node = &relocation->node;
    struct cluster_files files;
    enum error error;

    service_user_enter(node->user);
    error = cluster_files_open(node->config.data_dir, &files, why);
    if (error == OK && !relocation->is_move) {
        files.labels = init->files.labels;
        error = cluster_add_labels(&files, why);
        error = error != OK ? error
                            : cluster_add_token(&files, init->token_ttl_ms, init->token, why);
    }
    service_user_leave();
    error = error != OK ? error : installed_configure(node, &relocation->plan, why);
    files.identity = init->files.identity;
    service_user_enter(node->user);
    error = error != OK ? error : cluster_files_move(&files, why);
    service_user_leave();
    cluster_files_release(&files);
    return error;
}

static enum error create(void *data, struct reason *why)
{
    struct relocation *relocation = data;
    struct cluster_init *init = &relocation->init;
    const struct installed *node = &relocation->node;
    enum error error;

    service_user_enter(node->user);
    error = cluster_init(init, why);
    service_user_leave();
    cluster_files_release(&init->files);
    error = error != OK ? error : installed_password_write(node, init->password, why);
    memory_wipe(init->password, sizeof init->password);
    return error == OK ? installed_configure(node, &relocation->plan, why) : error;
}

static void print_relocation(const struct relocation *relocation, bool is_started)
{
    const struct node_identity *identity = &relocation->init.files.identity;
    char password[PATH_MAX], resolved[RESOLVED_MAX];
    struct reason why;

    cli_place_note_forwarding(identity, REPEAT);
    if (address_is_name(identity->data_address) &&
        resolver_wait(identity->data_address, resolved, &why) != OK) {
        cli_note("warning: %s. If the name is mistyped, " REPEAT ".", why.text);
    }
    if (cli_node_print_for_scripts(
            identity, json_pack("{s:b, s:s*}", "started", is_started, "token",
                                relocation->is_move ? NULL : relocation->init.token))) {
        return;
    }
    printf("%s is reachable at %s. %s\n", identity->name, relocation->plan.host,
           relocation->data_state.kind == DATA_EMPTY ? "It has a new, empty registry."
                                                     : "Its content was kept.");
    if (!is_started) {
        printf("Start it:\n\n    caisson serve --config %s\n\n", SHELL_WORD(relocation->node.path));
    }
    if (relocation->is_move) {
        return;
    }
    printf("On each additional machine, install Caisson%s and run:\n\n    caisson cluster join "
           "--peer %s --token %s",
           given.tls.certificate != NULL ? ", copy the certificate and its key," : "",
           SHELL_WORD(identity->data_address), relocation->init.token);
    cli_certificate_print(&given.tls);
    printf("\n\n");
    if (installed_password(&relocation->node, password)) {
        printf("Clients on other machines log in as 'admin'; the password is in %s.\n", password);
    }
}

static int show_relocation(const struct relocation *relocation)
{
    const struct cluster_files *files = &relocation->init.files;
    json_t *after;

    if (relocation->data_state.kind == DATA_EMPTY) {
        return cli_show_new_node(files);
    }
    after = json_pack("{s:s, s:s*}", "host", relocation->plan.host, "join-token",
                      relocation->is_move ? NULL : "(new)");
    json_object_update_new(after, label_change_json(&files->labels));
    return cli_show_local_dry_run("node", files->identity.name,
                                  json_pack("{s:s}", "host", relocation->plan.old_host), after);
}

/* A node is ready only when the cluster has its new token. A move may be what a cluster without a
 * quorum needs, so it does not wait for that. */
static int relocate(struct relocation *relocation)
{
    struct installed_change change = {.config = &relocation->plan.config,
                                      .identity = &relocation->init.files.identity,
                                      .run = relocation->data_state.kind == DATA_EMPTY ? create
                                                                                       : move,
                                      .data = relocation,
                                      .ready_ms = relocation->is_move ? 0 : INSTALLED_READY_MS};
    struct reason why = {""};
    enum error error = installed_change(&relocation->node, &change, &why);

    if (error != OK) {
        return cli_fail_with(error, &why);
    }
    print_relocation(relocation, change.is_started);
    return CLI_OK;
}

static int run_installed(struct relocation *relocation)
{
    struct reason why = {""};
    enum error error;

    if (given.address != NULL &&
        own_address_parse(given.address, relocation->plan.host, &why) != OK) {
        return cli_fail(CLI_USAGE, "%s", why.text);
    }
    error = installed_open(&relocation->node, given.config, &why);
    if (error == ERROR_NOT_FOUND && given.config == NULL) {
        return cli_fail(CLI_USAGE, "no node is installed here (%s)%s", why.text,
                        relocation->is_move ? "" : ": --data-dir and --name are required");
    }
    error = error != OK ? error : make_plan(relocation, &why);
    if (error != OK) {
        return cli_fail_with(error, &why);
    }
    return relocation->is_dry_run ? show_relocation(relocation) : relocate(relocation);
}

static const struct cli_option move_options[] = {
    CLI_OPTION("--address", given.address),
    CLI_OPTION("--config", given.config),
    {0},
};

static int run_move(const struct cli_args *args)
{
    struct relocation relocation = {.is_move = true, .is_dry_run = args->is_dry_run};

    return run_installed(&relocation);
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
    struct label_change labels = {.votes = VOTES_KEEP};
    struct reason why = {""};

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
        return cli_parse_duration(given.ttl == NULL ? "24h" : given.ttl,
                                  &relocation.init.token_ttl_ms, &why) == OK
                   ? run_installed(&relocation)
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
