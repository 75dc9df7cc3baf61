#include "node/cluster/join.h"
#include "base/address.h"
#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/text/shell_word.h"
#include "base/tls/tls_chain.h"
#include "cli/cli.h"
#include "cli/cluster/certificate_options.h"
#include "cli/cluster/keep_content.h"
#include "cli/cluster/label_options.h"
#include "cli/cluster/local_change.h"
#include "cli/input.h"
#include "cli/installed.h"
#include "cli/own_address.h"
#include "cli/place.h"
#include "cli/preview.h"
#include "cli/report.h"
#include "node/cluster/discovery.h"
#include "node/cluster/file_modes.h"
#include "node/cluster/files.h"
#include "node/cluster/join_token.h"
#include "node/core/config.h"
#include "store/catalog/member_labels.h"

#include <errno.h>
#include <ftw.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>
#include <unistd.h>

/* `caisson cluster join`: creates a new member with a token or the shared secret and the help of an
 * existing member, in its own data directory or in place of the unused registry that is installed
 * here. */

static struct {
    struct cli_place place;
    struct cli_labels labels;
    struct cli_certificate tls;
    struct cli_list peers;
    const char *token, *token_file, *secret_file, *timeout;
    const char *address, *config_file; /* For the installed node. */
    bool is_witness, keeps_content;
} given;

static const char *const join_usage =
    "Usage: caisson cluster join --token TOKEN --peer ADDRESS [OPTIONS]\n"
    "       caisson cluster join --token TOKEN --peer ADDRESS --data-dir DIR\n"
    "           [OPTIONS]\n"
    "\n"
    "  --token TOKEN          the join token from `cluster init` or `join-token\n"
    "                         create`\n"
    "  --token-file FILE      read the join token from a file\n"
    "  --secret-file FILE     instead of a token, use the secret that the nodes have\n"
    "                         in their join.secret_file\n"
    "  --peer ADDRESS         the data address of an existing node, as HOST:PORT\n"
    "                         (usually port 5200, not the client port); repeatable\n"
    "  --timeout DURATION     how long to keep trying (default 30s)\n"
    "  --address HOST         the host name or IP address at which other nodes reach\n"
    "                         this machine (default: the one that reaches the first\n"
    "                         peer)\n"
    "  --name NAME            the name of the node (default: the host name)\n"
    "  --witness              join as a witness: a small node that votes, and stores\n"
    "                         content only while another node is down\n"
    "  --site SITE            a site of `caisson site list` (default: the active\n"
    "                         site); required if there are two and 'main' is not\n"
    "                         active\n"
    "  --zone ZONE            the rack or availability zone of the machine; copies go\n"
    "                         to different zones (default: a zone of its own)\n"
    "  --weight N             its disk size relative to the other nodes, from 1 to\n"
    "                         100 (default 1)\n"
    "  --votes yes|no         no: store content without enlarging the quorum\n"
    "  --keep-content         after a take-over or recovery, rejoin this machine's\n"
    "                         stopped node, and keep its blobs, name and labels.\n"
    "                         First prints and saves the changes that the new cluster\n"
    "                         lacks\n"
    "\n"
    "The first form joins the node that is installed on this machine to the cluster,\n"
    "and restarts the service. Its registry must be unused, with no content and no\n"
    "users other than 'admin'.\n"
    "\n"
    "  --config FILE          the configuration file of the installed node (default\n"
    "                         /etc/caisson/caisson.yaml)\n"
    "  --tls-certificate FILE\n"
    "                         serve HTTPS with this certificate, and require a login\n"
    "                         for metrics; the file is copied\n"
    "  --tls-key FILE         the key of that certificate; the file is copied\n"
    "\n"
    "The second form creates a node in a directory. The node listens on --address.\n"
    "\n"
    "  --data-dir DIR         an empty directory for the node\n"
    "  --listen ADDRESS       host:port for clients (default: port 5000)\n"
    "  --advertise ADDRESS    the host:port that clients use (default: from\n"
    "                         --address, or else --listen)\n"
    "  --raft-listen ADDRESS  host:port for Raft traffic (default: port 5100)\n"
    "  --data-listen ADDRESS  host:port for content transfers between nodes (default:\n"
    "                         port 5200)\n"
    "\n"
    "The node gets its vote once it has caught up. It replaces an existing node with\n"
    "the same name, and keeps that node's site, zone, weight and vote unless you\n"
    "specify them. A dry run checks only this machine, not whether the cluster would\n"
    "accept it.\n"
    "\n"
    "Examples:\n"
    "  caisson cluster join --peer 10.0.0.1:5200 --token-file token\n"
    "  caisson cluster join --peer 10.0.0.1:5200 --token-file token \\\n"
    "      --data-dir /srv/caisson --name node-2 --address 10.0.0.2\n";

static enum error join_peers(const struct cli_list *list, struct config *config, struct reason *why)
{
    enum error error = OK;

    config_init(config);
    if (list->n == 0) {
        return fail(why, ERROR_INVALID,
                    "--peer is required: specify the data address of an existing node");
    }
    for (size_t i = 0; error == OK && i < list->n; i++) {
        error = config_set(config, "join.peers", list->items[i], why);
    }
    return error;
}

struct join_request {
    struct config config; /* Its join_peers hold the checked addresses. */
    struct cluster_files files;
    struct join_options join;
    char cluster[33]; /* The one to join, for the installed node; "": not known yet. */
    bool is_dry_run;
};

static bool is_installed(void)
{
    const struct cli_place *place = &given.place;

    return place->data_dir == NULL && place->listen == NULL && place->advertise == NULL &&
           place->raft_listen == NULL && place->data_listen == NULL;
}

/* Like the installed node, one in a directory has the machine's name by default, and the address
 * that reaches the first peer unless an option names a listener. With --keep-content, the defaults
 * are those of the old member. */
static enum error find_place(struct join_request *request, struct reason *why)
{
    struct cli_place place = given.place;
    const char *peer = request->config.join_peers.items[0];
    struct utsname machine;
    struct node_identity old;
    char host[HOST_MAX];
    bool has_old = given.keeps_content && place.data_dir != NULL &&
                   cluster_files_identity(place.data_dir, &old, why) == OK;
    bool has_address = place.address != NULL || place.listen != NULL || place.advertise != NULL ||
                       place.raft_listen != NULL || place.data_listen != NULL;
    enum error error = OK;

    if (given.keeps_content && !has_old && place.name == NULL) {
        return fail(why, ERROR_INVALID,
                    "--keep-content needs the --data-dir of a node. If an earlier attempt was "
                    "interrupted, also specify the node's --name and addresses");
    }
    if (place.name == NULL && has_old) {
        place.name = old.name;
    } else if (place.name == NULL) {
        CHECK(uname(&machine) == 0);
        place.name = machine.nodename;
    }
    if (has_address || !has_old) {
        error = cli_place_towards(&place, peer, host, why);
    }
    error = error != OK ? error : cli_place_files(&place, &request->files, why);
    if (error == OK && !has_address && has_old) {
        memcpy(old.name, request->files.identity.name, sizeof old.name);
        request->files.identity = old;
        address_listener(old.client_address, request->files.client_listen);
    }
    return error;
}

static enum error check_request(struct join_request *request, struct reason *why)
{
    enum error error;

    if ((given.token != NULL) + (given.token_file != NULL) + (given.secret_file != NULL) != 1) {
        return fail(why, ERROR_INVALID,
                    "specify exactly one of --token, --token-file and --secret-file");
    }
    error = join_peers(&given.peers, &request->config, why);
    if (error == OK && !is_installed()) {
        error = find_place(request, why);
    }
    if (error == OK) {
        error = cli_labels_read(&given.labels, &request->files.labels, why);
    }
    if (error == OK && given.is_witness && request->files.labels.votes == VOTES_NO) {
        error = fail(why, ERROR_INVALID, "a witness must vote: omit --witness or --votes");
    }
    if (error == OK) {
        error = cli_parse_duration(given.timeout == NULL ? "30s" : given.timeout,
                                   &request->join.timeout_ms, why);
    }
    request->join.is_witness = given.is_witness;
    request->join.peers = (const char(*)[80])request->config.join_peers.items;
    request->join.n_peers = request->config.join_peers.n;
    return error;
}

/* --- the installed node ----------------------------------------------------------------------- */

/* An earlier attempt may have joined already. */
static bool is_member_already(const struct installed *node, struct join_request *request)
{
    struct node_identity *identity = &request->files.identity;
    struct reason why;
    bool is_member;

    installed_as_owner(node);
    is_member = cluster_files_identity(node->config.data_dir, identity, &why) == OK &&
                strcmp(identity->cluster, request->cluster) == 0;
    installed_as_self(node);
    return is_member;
}

static int is_file(const char *path, const struct stat *status, int kind, struct FTW *place)
{
    (void)path, (void)status, (void)place;
    return kind == FTW_F;
}

/* A node that was stopped while it replayed its log may have blobs that its catalog does not list
 * yet. */
static bool holds_content(const char *data_dir)
{
    char path[PATH_MAX];

    snprintf(path, sizeof path, "%s/blobs", data_dir);
    return nftw(path, is_file, 16, FTW_PHYS) == 1;
}

static enum error check_is_unused(const struct installed *node, struct reason *why)
{
    enum cluster_files_state state;
    struct catalog_counts counts;
    enum error error;
    bool is_used;

    if (given.keeps_content) {
        return OK;
    }
    installed_as_owner(node);
    error = cluster_files_state(node->config.data_dir, &state, why);
    is_used = holds_content(node->config.data_dir);
    installed_as_self(node);
    if (error != OK || state == CLUSTER_FILES_EMPTY) {
        return error;
    }
    error = installed_peek(node, &counts, why);
    if (error != OK || (!is_used && counts.members <= 1 && counts.users <= 1 &&
                        counts.repositories == 0 && counts.blobs == 0 && counts.pipelines == 0)) {
        return error;
    }
    return fail(why, ERROR_EXISTS,
                "the registry in %s is in use (%" PRIu64 " repositor%s, %" PRIu64
                " user%s, %" PRIu64
                " node%s), and joining would abandon that data. To keep it, run `caisson cluster "
                "init` here and join the other machines to this one. To discard it, stop the "
                "service and empty that directory first",
                node->config.data_dir, counts.repositories, counts.repositories == 1 ? "y" : "ies",
                counts.users, cli_plural((int64_t)counts.users), counts.members,
                cli_plural((int64_t)counts.members));
}

/* A listener as installed_configure() will set it. */
static void listen_at(const char *host, const char *configured, const char *address,
                      char out[ADDRESS_MAX])
{
    if (configured[0] != '\0' && !address_is_loopback(configured)) {
        snprintf(out, ADDRESS_MAX, "%s", configured);
    } else {
        address_at(address_listen_host(host), address, out);
    }
}

/* Fill in name, directory, addresses and labels of the new member. */
static enum error fill_identity(struct join_request *request, const struct installed *node,
                                char host[HOST_MAX], struct reason *why)
{
    struct node_identity *identity = &request->files.identity;
    struct config scratch;
    struct utsname machine;
    const char *name = given.place.name;
    const char *raft = node->config.raft_listen, *data = node->config.data_listen;
    enum error error = given.address != NULL
                           ? own_address_parse(given.address, host, why)
                           : own_address_towards(request->join.peers[0], host, why);

    if (error != OK) {
        return error;
    }
    CHECK(uname(&machine) == 0);
    name = name != NULL                   ? name
           : node->config.name[0] != '\0' ? node->config.name
                                          : machine.nodename;
    config_init(&scratch);
    error = config_set(&scratch, "name", name, why);
    if (error != OK) {
        return error;
    }
    memcpy(identity->name, scratch.name, sizeof identity->name);
    memcpy(request->files.directory, node->config.data_dir, sizeof request->files.directory);
    address_at(host, raft[0] != '\0' ? raft : "127.0.0.1:5100", identity->raft_address);
    address_at(host, data[0] != '\0' ? data : "127.0.0.1:5200", identity->data_address);
    address_at(host, node->config.listen, identity->client_address);
    listen_at(host, raft, identity->raft_address, identity->raft_listen);
    listen_at(host, data, identity->data_address, identity->data_listen);
    error = config_labels(&node->config, &request->files.labels, why);
    return error == OK ? cli_labels_read(&given.labels, &request->files.labels, why) : error;
}

/* The password of the old registry is removed with it. Rename its file before the join, so that a
 * later attempt does not confuse it with the cluster's own password file, which may have the same
 * path. */
static void set_password_aside(const struct installed *node, bool is_aside)
{
    char password[PATH_MAX], aside[PATH_MAX + 8];

    (void)installed_password(node, password);
    snprintf(aside, sizeof aside, "%s.old", password);
    if (rename(is_aside ? password : aside, is_aside ? aside : password) != 0 && errno != ENOENT) {
        fprintf(stderr, "caisson: %s belongs to the old registry: %m\n", password);
    }
}

static void forget_password(const struct installed *node)
{
    char password[PATH_MAX], aside[PATH_MAX + 8];

    (void)installed_password(node, password);
    snprintf(aside, sizeof aside, "%s.old", password);
    (void)unlink(aside);
}

/* Replace the old registry once the cluster has accepted the new member. */
static enum error replace(struct join_request *request, struct installed *node, struct reason *why)
{
    char host[HOST_MAX];
    enum error error = OK;

    cluster_files_init(&request->files);
    if (!is_member_already(node, request)) {
        error = check_is_unused(node, why);
        if (error == OK) {
            error = fill_identity(request, node, host, why);
        }
        if (error == OK && given.keeps_content) {
            installed_as_owner(node);
            error =
                keep_content_prepare(&request->files, &request->join, request->cluster, false, why);
            error = error != OK ? error : join_cluster(&request->files, &request->join, why);
            cluster_files_release(&request->files);
            installed_as_self(node);
        } else if (error == OK) {
            request->files.gives_up = true;
            set_password_aside(node, true);
            installed_as_owner(node);
            error = join_cluster(&request->files, &request->join, why);
            cluster_files_release(&request->files);
            installed_as_self(node);
            if (error != OK) {
                set_password_aside(node, false);
            }
        }
    }
    if (error == OK) {
        address_host(request->files.identity.raft_address, host);
        error = installed_configure(node, "", host, request->files.identity.name, why);
    }
    if (error == OK) {
        forget_password(node);
    }
    return error;
}

static int show_replacement(struct join_request *request, const struct installed *node,
                            struct reason *why)
{
    char host[HOST_MAX];
    enum error error;

    cluster_files_init(&request->files);
    request->files.gives_up = true;
    error = fill_identity(request, node, host, why);
    return error == OK ? cli_show_new_node(&request->files) : cli_fail_with(error, why);
}

static int show_no_change(const struct node_identity *identity)
{
    json_t *changes = json_array();

    cli_note("%s is already a node of this cluster", identity->name);
    cli_preview_print(changes);
    json_decref(changes);
    return CLI_OK;
}

static enum error check_invitation(struct join_request *request, struct reason *why)
{
    struct join_token parsed;
    enum error error;

    if (request->join.token == NULL) {
        return shared_secret_check(bytes_of_string(request->join.secret), why);
    }
    error = join_token_parse(request->join.token, &parsed, why);
    memcpy(request->cluster, parsed.cluster, sizeof request->cluster);
    memory_wipe(&parsed, sizeof parsed);
    return error;
}

/* A shared secret does not name its cluster, as a token does. */
static void discover_cluster(struct join_request *request)
{
    for (size_t i = 0; request->cluster[0] == '\0' && i < request->join.n_peers; i++) {
        struct discovered peer;

        discovery_ask(request->join.peers[i], request->join.secret, &peer);
        if (peer.is_proven) {
            memcpy(request->cluster, peer.cluster, sizeof request->cluster);
        }
        memory_wipe(&peer, sizeof peer);
    }
}

static int join_installed(struct join_request *request, struct reason *why)
{
    const struct node_identity *identity = &request->files.identity;
    struct reason inner = {""};
    struct installed node;
    bool is_started = false, is_member;
    enum error error = installed_open(&node, given.config_file, why);

    if (error == ERROR_NOT_FOUND && given.config_file == NULL) {
        return cli_fail(CLI_USAGE,
                        "no node is installed here (%s): --data-dir and --name are required",
                        why->text);
    }
    error = error != OK ? error : check_invitation(request, why);
    error = error != OK ? error : cli_certificate_use(&given.tls, &node, request->is_dry_run, why);
    if (error == OK) {
        discover_cluster(request);
    }
    is_member = error == OK && is_member_already(&node, request);
    if (error == OK && !is_member) {
        /* Check before the service stops. */
        error = check_is_unused(&node, why);
    }
    if (error != OK) {
        return cli_fail_with(error, why);
    }
    if (request->is_dry_run) {
        return is_member ? show_no_change(identity) : show_replacement(request, &node, why);
    }
    error = installed_stop(&node, why);
    if (error == OK) {
        error = replace(request, &node, why);
    }
    if (installed_start(&node, &is_started, &inner) != OK && error == OK) {
        error = fail(why, ERROR_UNAVAILABLE, "%s", inner.text);
    }
    if (error != OK) {
        return cli_fail_with(error, why);
    }
    cli_certificate_warn(buffer_string(request->join.tls_hosts), identity->name, node.path);
    if (cli_node_print_for_scripts(identity, json_pack("{s:b}", "started", is_started))) {
        return CLI_OK;
    }
    printf("%s is node %016" PRIx64
           " of cluster %s. The cluster's users and passwords now apply.\n",
           identity->name, identity->member, identity->cluster);
    if (!is_started) {
        printf("Start it with:    caisson serve --config %s\n", SHELL_WORD(node.path));
    }
    return CLI_OK;
}

/* --- a data directory of its own -------------------------------------------------------------- */

static int join_new(struct join_request *request, struct reason *why)
{
    const struct node_identity *identity = &request->files.identity;
    enum error error = request->is_dry_run || given.keeps_content ? check_invitation(request, why)
                                                                  : OK;

    if (error == OK && given.keeps_content) {
        error = file_modes_become_owner(request->files.directory, why);
        error = error != OK ? error
                            : keep_content_prepare(&request->files, &request->join,
                                                   request->cluster, request->is_dry_run, why);
    }
    if (request->is_dry_run) {
        return error == OK ? cli_show_new_node(&request->files) : cli_fail_with(error, why);
    }
    error = error != OK ? error : join_cluster(&request->files, &request->join, why);
    if (error == OK) {
        cli_certificate_warn(buffer_string(request->join.tls_hosts), identity->name, NULL);
    }
    if (error == OK && !cli_node_print_for_scripts(identity, NULL)) {
        printf("%s is node %016" PRIx64 " of cluster %s.\n", identity->name, identity->member,
               identity->cluster);
        cli_place_print_start(&request->files);
    }
    cluster_files_release(&request->files);
    return error == OK ? CLI_OK : cli_fail_with(error, why);
}

static int join_with(struct join_request *request, const char *text, struct reason *why)
{
    struct buffer tls_hosts;
    int code;

    if (given.secret_file != NULL) {
        request->join.secret = text;
    } else {
        request->join.token = text;
    }
    buffer_init(&tls_hosts, TLS_HOSTS_MAX);
    request->join.tls_hosts = &tls_hosts;
    code = is_installed() ? join_installed(request, why) : join_new(request, why);
    request->join.tls_hosts = NULL;
    buffer_release(&tls_hosts);
    return code;
}

static const struct cli_option options[] = {
    CLI_PLACE_OPTIONS(given.place),
    CLI_CERTIFICATE_OPTIONS(given.tls),
    CLI_LABEL_OPTIONS(given.labels),
    CLI_OPTION("--site", given.labels.site),
    CLI_OPTION("--token", given.token),
    CLI_OPTION("--token-file", given.token_file),
    CLI_OPTION("--secret-file", given.secret_file),
    CLI_OPTION("--peer", given.peers),
    CLI_DURATION_OPTION("--timeout", given.timeout),
    CLI_OPTION("--address", given.address),
    CLI_OPTION("--witness", given.is_witness),
    CLI_OPTION("--keep-content", given.keeps_content),
    CLI_OPTION("--config", given.config_file),
    {0},
};

static int run_join(const struct cli_args *args)
{
    struct join_request request = {.is_dry_run = args->is_dry_run};
    struct reason why = {""};
    enum error error;
    char *secret;
    int code;

    if (!is_installed() && given.config_file != NULL) {
        return cli_fail(CLI_USAGE, "--config applies to the installed node and cannot be combined "
                                   "with --data-dir or related options");
    }
    if (cli_certificate_check(&given.tls, is_installed()) != CLI_OK) {
        return CLI_USAGE;
    }
    given.place.address = given.address;
    error = check_request(&request, &why);
    if (error == ERROR_UNAVAILABLE || error == ERROR_TIMEOUT) {
        return cli_fail_with(ERROR_UNAVAILABLE, &why);
    }
    if (error != OK) {
        return cli_fail(CLI_USAGE, "%s", why.text);
    }
    if (given.token != NULL) {
        return join_with(&request, given.token, &why);
    }
    secret = cli_read_secret(given.token_file != NULL ? given.token_file : given.secret_file);
    if (secret == NULL) {
        return CLI_FAILED;
    }
    code = join_with(&request, secret, &why);
    memory_wipe(secret, strlen(secret));
    free(secret);
    return code;
}

const struct cli_command cli_cluster_join_commands[] = {
    {"cluster join", CLI_KEPT, "join this machine to a cluster", join_usage,
     CLI_ACTION(run_join, .options = options, .is_standalone = true, .changes = true)},
    {0},
};
