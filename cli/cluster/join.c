#include "node/cluster/join.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/text/shell_word.h"
#include "base/tls/tls_chain.h"
#include "cli/certificate_options.h"
#include "cli/cli.h"
#include "cli/cluster/certificate_warning.h"
#include "cli/cluster/join_plan.h"
#include "cli/cluster/keep_content.h"
#include "cli/cluster/label_options.h"
#include "cli/cluster/local_change.h"
#include "cli/input.h"
#include "cli/installed.h"
#include "cli/installed_config.h"
#include "cli/installed_service.h"
#include "cli/place.h"
#include "cli/prompt.h"
#include "cli/report.h"
#include "cli/service_user.h"
#include "node/cluster/files.h"
#include "node/cluster/member_probe.h"
#include "node/core/config.h"
#include "raft/disk/numbers.h"
#include "store/catalog/member_labels.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

/* `caisson cluster join`: creates a new member with a token or the shared secret and the help of an
 * existing member, in a data directory of its own or as the installed node. cli/cluster/resident.h
 * decides what becomes of a node that is already there. */

constexpr unsigned ROOM_LEAST = 2 * LOG_SEGMENT_LEAST;

static struct {
    struct cli_place place;
    struct cli_labels labels;
    struct cli_certificate tls;
    struct cli_list peers;
    const char *token_file, *secret_file, *timeout;
    const char *config_file; /* For the installed node. */
    bool is_witness, keeps_content, is_forced;
} given;

static const char *const join_usage =
    "Usage: caisson cluster join --peer ADDRESS [OPTIONS]\n"
    "       caisson cluster join --peer ADDRESS --data-dir DIR [OPTIONS]\n"
    "\n"
    "  --token-file FILE      the join token from `cluster init` or `join-token\n"
    "                         create` (default: ask for it, or read standard input)\n"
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
    "  --keep-content         bring back a node that was deleted, rolled back,\n"
    "                         cloned, damaged or shut out, and keep its blobs, name\n"
    "                         and address. After a take-over or recovery, first\n"
    "                         prints and saves the changes that the new cluster lacks\n"
    "  --force                also replace a working node, or discard the registry of\n"
    "                         an unrelated cluster\n"
    "  --tls-name NAME        add a name to the node's certificate, besides the names\n"
    "                         of the cluster; repeatable\n"
    "  --plain-http           serve clients without TLS (default: as the peer does)\n"
    "\n"
    "The first form joins the node that is installed on this machine to the cluster,\n"
    "restarts the service, and waits until it is ready. Its registry must be unused,\n"
    "with no content and no users other than 'admin'. Repeating a join changes\n"
    "nothing, and \"changed\" in its JSON is false. A new certificate is installed\n"
    "without a restart.\n"
    "\n"
    "  --config FILE          the configuration file of the installed node (default\n"
    "                         /etc/caisson/caisson.yaml)\n"
    "  --tls-certificate FILE\n"
    "                         serve TLS with this certificate; the file is copied\n"
    "  --tls-key FILE         the key of that certificate; the file is copied\n"
    "\n"
    "The second form creates a node in a directory. The node listens on --address.\n"
    "\n"
    "  --data-dir DIR         the directory for the node\n"
    "  --listen ADDRESS       host:port for clients (default: port 5000)\n"
    "  --advertise ADDRESS    the host:port that clients use (default: from\n"
    "                         --address, or else --listen)\n"
    "  --raft-listen ADDRESS  host:port for Raft traffic (default: port 5100)\n"
    "  --data-listen ADDRESS  host:port for content transfers between nodes (default:\n"
    "                         port 5200)\n"
    "\n"
    "The node gets its vote once it has caught up. To replace an existing node, use\n"
    "its name, and a token that was created for that name. The new node keeps its\n"
    "site, zone, weight and vote unless you specify them. A dry run checks neither\n"
    "the ports, nor whether the cluster would accept the node.\n"
    "\n"
    "Examples:\n"
    "  caisson cluster join --peer 10.0.0.1:5200\n"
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

static bool is_installed(void)
{
    const struct cli_place *place = &given.place;

    return place->data_dir == NULL && place->listen == NULL && place->advertise == NULL &&
           place->raft_listen == NULL && place->data_listen == NULL;
}

static enum error check_request(struct join_request *request, struct config *peers,
                                struct reason *why)
{
    struct label_change labels = {.votes = VOTES_KEEP};
    enum error error;

    if (given.token_file != NULL && given.secret_file != NULL) {
        return fail(why, ERROR_INVALID, "specify only one of --token-file and --secret-file");
    }
    if (!is_installed() && given.place.data_dir == NULL) {
        return fail(why, ERROR_INVALID, "--data-dir is required with these options");
    }
    error = join_peers(&given.peers, peers, why);
    error = error != OK ? error : cli_labels_read(&given.labels, &labels, why);
    if (error == OK && given.is_witness && labels.votes == VOTES_NO) {
        error = fail(why, ERROR_INVALID, "a witness must vote: omit --witness or --votes");
    }
    if (error == OK) {
        error = cli_parse_duration(given.timeout == NULL ? "30s" : given.timeout,
                                   &request->join.timeout_ms, why);
    }
    request->join.is_witness = given.is_witness;
    request->join.peers = (const char (*)[80])peers->join_peers.items;
    request->join.n_peers = peers->join_peers.n;
    return error;
}

/* --- joining ---------------------------------------------------------------------------------- */

static enum error save_last_changes(struct join_request *request, struct reason *why)
{
    struct reason failure = {""};
    enum error error = keep_content_prepare(&request->files, &request->join, request->cluster,
                                            request->is_dry_run, &failure);

    if (error != ERROR_NOT_FOUND && error != ERROR_FOREIGN && error != ERROR_DENIED) {
        *why = failure;
        return error;
    }
    if (given.is_forced) {
        cli_note("the last changes of this node are not saved: %s", failure.text);
        return OK;
    }
    resident_describe_unrelated(&request->resident, failure.text, why);
    return error;
}

/* Runs as the node's user. */
static enum error join_or_stay(struct join_request *request, struct reason *why)
{
    enum error error = request->fate == RESIDENT_FORKED ? save_last_changes(request, why) : OK;

    if (error == OK && request->fate != RESIDENT_STAYS) {
        error = join_cluster(&request->files, &request->join, why);
        cluster_files_release(&request->files);
    }
    if (error == ERROR_DENIED && request->fate == RESIDENT_REPLACED_UNLESS_REPEATED) {
        cli_note("the node was not replaced: %s", why->text);
        request->fate = RESIDENT_STAYS;
        error = OK;
    }
    if (request->fate == RESIDENT_STAYS) {
        request->files.identity = request->resident.data_state.identity;
    }
    return error;
}

static enum error change_installed(void *data, struct reason *why)
{
    struct join_request *request = data;
    const struct resident *resident = &request->resident;
    const struct installed *node = request->node;
    bool loses_password = request->fate == RESIDENT_REPLACED && resident->data_state.has_identity &&
                          !resident->is_ours;
    struct statvfs disk;
    enum error error = OK;

    if (request->fate != RESIDENT_STAYS && statvfs(node->config.data_dir, &disk) == 0 &&
        (uint64_t)disk.f_bavail * disk.f_frsize < ROOM_LEAST) {
        return fail(why, ERROR_FULL,
                    "the disk of %s has no room for a new Raft log: free at least %u MiB, and "
                    "repeat this command",
                    node->config.data_dir, ROOM_LEAST >> 20);
    }
    if (resident->is_unused) { /* It may have got content while its service was still running. */
        struct data_state stopped;

        installed_data_state(node, &stopped);
        error = given.is_forced ? OK : installed_check_unused(node, &stopped, why);
    }
    if (error == OK && loses_password) {
        installed_password_set_aside(node);
    }
    if (error == OK) {
        service_user_enter(node->user);
        error = join_or_stay(request, why);
        service_user_leave();
        if (error != OK && loses_password) {
            installed_password_put_back(node);
        }
    }
    error = error != OK ? error : installed_configure(node, &request->plan, why);
    if (error == OK) {
        installed_password_forget(node);
    }
    return error;
}

/* A new member is replaced without notice if another machine joins under its name before it has
 * reached the cluster. */
static enum error check_not_replaced(void *data, struct reason *why)
{
    const struct join_request *request = data;
    struct data_state data_state = {.directory = request->node->config.data_dir,
                                    .kind = DATA_MEMBER,
                                    .is_running = true,
                                    .identity = request->files.identity};
    bool is_working;

    if (member_probe(&data_state, request->join.peers, request->join.n_peers, &is_working, why) !=
            OK ||
        data_state.kind != DATA_DELETED) {
        return OK;
    }
    return fail(why, ERROR_EXISTS,
                "%s was removed right after it joined, probably because another machine has joined "
                "under the same name. Repeat this command with --keep-content and another --name",
                data_state.identity.name);
}

static void print_result(const struct join_request *request, json_t *more_taken)
{
    const struct node_identity *identity = &request->files.identity;
    const struct node_identity *old = &request->resident.data_state.identity;
    struct label_change labels = {.votes = VOTES_KEEP};
    bool stays = request->fate == RESIDENT_STAYS;
    bool has_labels = cli_labels_read(&given.labels, &labels, NULL) == OK &&
                      (given.is_witness || !label_change_is_empty(&labels));

    if (stays && has_labels) {
        cli_note("%s keeps the site, zone, weight, vote and kind that it has. To change them, use "
                 "`caisson node update`",
                 identity->name);
    }
    if (request->resident.data_state.kind == DATA_DELETED && !has_labels) {
        cli_note("a deleted node loses its zone, its weight and the role of a witness: check "
                 "`caisson node show %s`",
                 SHELL_WORD(identity->name));
    }
    if (!stays && request->resident.is_ours && request->resident.data_state.kind != DATA_CLONED &&
        request->resident.data_state.kind != DATA_DELETED &&
        strcmp(old->name, identity->name) != 0) {
        cli_note("unless another machine has replaced %s, remove it with `caisson node delete %s`",
                 old->name, SHELL_WORD(old->name));
    }
    cli_certificate_warn(buffer_string(request->join.tls_hosts), identity->name,
                         request->node != NULL ? request->node->path : NULL);
    if (cli_node_print_for_scripts(identity, more_taken)) {
        return;
    }
    printf("%s is %snode %016" PRIx64 " of cluster %s.%s\n", identity->name,
           stays ? "already " : "", identity->member, identity->cluster,
           request->node != NULL && !stays ? " The cluster's users and passwords now apply." : "");
    if (request->node == NULL) {
        cli_place_print_start(&request->files);
    } else if (!request->node->is_service && !(stays && request->resident.data_state.is_running)) {
        printf("Start it with:    caisson serve --config %s\n", SHELL_WORD(request->node->path));
    }
}

static int join_installed(struct join_request *request, struct reason *why)
{
    const struct installed *node = request->node;
    uint64_t timeout_ms = request->join.timeout_ms;
    struct installed_change change = {
        .config = &request->plan.config,
        .identity = &request->files.identity,
        .run = change_installed,
        .check = check_not_replaced,
        .data = request,
        .ready_ms = timeout_ms > INSTALLED_READY_MS ? timeout_ms : INSTALLED_READY_MS};
    enum error error;

    if (request->fate == RESIDENT_STAYS && request->resident.data_state.is_running &&
        !request->plan.changes_config) {
        request->files.identity = request->resident.data_state.identity;
        error = installed_refresh(node, &request->plan, change.ready_ms, why);
    } else {
        error = installed_change(node, &change, why);
    }
    if (error == ERROR_UNAVAILABLE && change.is_made) {
        return cli_fail(
            CLI_NO_QUORUM,
            "%s has joined, but %s. The other nodes must reach it at %s and %s: open "
            "these ports, or repeat this command with the right --address. If you "
            "joined with a token, use a new one from `caisson join-token create --node %s`",
            change.identity->name, why->text, change.identity->raft_address,
            change.identity->data_address, change.identity->name);
    }
    if (error != OK) {
        return cli_fail_with(error, why);
    }
    print_result(request,
                 json_pack("{s:b, s:b}", "started", node->is_service, "changed",
                           request->fate != RESIDENT_STAYS || change.is_started ||
                               request->plan.changes_config || request->plan.changes_certificate));
    return CLI_OK;
}

static int join_in_directory(struct join_request *request, struct reason *why)
{
    enum error error;

    if (request->fate != RESIDENT_STAYS && !request->resident.data_state.is_running) {
        cli_place_warn_of_ports(&request->files);
    }
    service_user_enter(request->user);
    error = join_or_stay(request, why);
    service_user_leave();
    if (error != OK) {
        return cli_fail_with(error, why);
    }
    print_result(request, json_pack("{s:b}", "changed", request->fate != RESIDENT_STAYS));
    return CLI_OK;
}

static int show_dry_run(struct join_request *request, struct reason *why)
{
    enum error error = OK;

    if (request->fate == RESIDENT_STAYS) {
        const char *name = request->resident.data_state.identity.name;

        cli_note("%s is already a node of this cluster", name);
        return cli_show_same_node(name, &request->plan);
    }
    if (request->fate == RESIDENT_FORKED && request->node != NULL &&
        request->resident.data_state.is_running) {
        cli_note("to see the changes that the new cluster lacks, stop the node before the dry run");
    } else if (request->fate == RESIDENT_FORKED) {
        service_user_enter(request->user);
        error = save_last_changes(request, why);
        service_user_leave();
    }
    return error == OK ? cli_show_new_node(&request->files) : cli_fail_with(error, why);
}

static int join(struct join_request *request, struct reason *why)
{
    struct installed *node = request->node;
    enum error error = node != NULL ? installed_open(node, given.config_file, why) : OK;

    if (error == ERROR_NOT_FOUND && given.config_file == NULL) {
        return cli_fail(CLI_USAGE,
                        "no node is installed here (%s): --data-dir and --name are required",
                        why->text);
    }
    if (error == OK && node != NULL) {
        error = cli_certificate_use(&given.tls, node, request->is_dry_run, why);
    }
    error = error != OK ? error : join_plan_examine(request, why);
    if (error != OK) {
        return cli_fail_with(error, why);
    }
    error = join_plan_member(request, why);
    if (error == ERROR_INVALID && node == NULL) {
        return cli_fail(CLI_USAGE, "%s", why->text);
    }
    error = error != OK ? error
                        : resident_decide(&request->resident, &request->files.identity,
                                          &request->fate, why);
    if (error != OK) {
        return cli_fail_with(error, why);
    }
    if (node == NULL) {
        cli_certificate_record(&given.tls, &request->files.identity);
    } else {
        request->join.config = &request->plan.config;
    }
    request->files.gives_up = request->fate != RESIDENT_NONE;
    if (request->fate != RESIDENT_STAYS) {
        cli_place_note_forwarding(&request->files.identity,
                                  "repeat this command with the right --address");
    }
    return request->is_dry_run ? show_dry_run(request, why)
           : node != NULL      ? join_installed(request, why)
                               : join_in_directory(request, why);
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
    code = join(request, why);
    request->join.tls_hosts = NULL;
    buffer_release(&tls_hosts);
    return code;
}

/* The caller wipes and frees the token or the shared secret. NULL after a message. */
static char *read_invitation(void)
{
    const char *path = given.secret_file != NULL ? given.secret_file : given.token_file;
    char *token;

    if (path != NULL && strcmp(path, "-") != 0) {
        return cli_read_secret(path);
    }
    if (isatty(STDIN_FILENO) == 1) {
        token = cli_ask(given.secret_file != NULL ? "Join secret: " : "Join token: ", true);
        if (token != NULL) {
            return token;
        }
    } else if (ungetc(getchar(), stdin) != EOF) { /* That fails if the input is empty. */
        return cli_read_secret("-");
    }
    (void)cli_fail(CLI_FAILED, "a join token is required: enter it at a terminal, or pass it on "
                               "standard input or with --token-file FILE");
    return NULL;
}

static const struct cli_option options[] = {
    CLI_PLACE_OPTIONS(given.place),
    CLI_CERTIFICATE_OPTIONS(given.tls),
    CLI_LABEL_OPTIONS(given.labels),
    CLI_OPTION("--site", given.labels.site),
    CLI_OPTION("--token-file", given.token_file),
    CLI_OPTION("--secret-file", given.secret_file),
    CLI_OPTION("--peer", given.peers),
    CLI_DURATION_OPTION("--timeout", given.timeout),
    CLI_OPTION("--address", given.place.address),
    CLI_OPTION("--witness", given.is_witness),
    CLI_OPTION("--keep-content", given.keeps_content),
    CLI_OPTION("--force", given.is_forced),
    CLI_OPTION("--config", given.config_file),
    {},
};

static int run_join(const struct cli_args *args)
{
    struct installed node;
    struct config peers; /* Its join_peers hold the checked addresses. */
    struct join_request request = {.place = &given.place,
                                   .labels = &given.labels,
                                   .node = is_installed() ? &node : NULL,
                                   .keeps_content = given.keeps_content,
                                   .is_forced = given.is_forced,
                                   .is_dry_run = args->is_dry_run};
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
    error = check_request(&request, &peers, &why);
    if (error != OK) {
        return cli_fail(CLI_USAGE, "%s", why.text);
    }
    secret = read_invitation();
    if (secret == NULL) {
        return CLI_FAILED;
    }
    code = join_with(&request, secret, &why);
    memory_wipe(secret, strlen(secret));
    free(secret);
    return code;
}

const struct cli_command cli_cluster_join_commands[] = {
    {"cluster join", "join this machine to a cluster", join_usage,
     CLI_ACTION(run_join, .options = options, .is_standalone = true, .changes = true)},
    {},
};
