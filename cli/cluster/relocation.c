#include "cli/cluster/relocation.h"

#include "base/address.h"
#include "base/assert.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/random.h"
#include "base/resolver.h"
#include "base/text/shell_word.h"
#include "cli/certificate_options.h"
#include "cli/cli.h"
#include "cli/cluster/first_token.h"
#include "cli/cluster/label_options.h"
#include "cli/cluster/local_change.h"
#include "cli/installed.h"
#include "cli/installed_config.h"
#include "cli/installed_service.h"
#include "cli/place.h"
#include "cli/report.h"
#include "node/cluster/data_state.h"
#include "node/cluster/files.h"
#include "node/cluster/init.h"
#include "node/cluster/label_json.h"
#include "node/cluster/member_probe.h"
#include "node/core/own_address.h"
#include "node/serve/identity.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/utsname.h>
#include <unistd.h>

enum relocation_kind {
    RELOCATION_CREATES, /* A new registry, in an empty directory or in place of an untouched one. */
    RELOCATION_MOVES, /* The member gets new addresses or labels, or a token while it is stopped. */
    RELOCATION_REPEATS, /* The member stays as it is, except for the files of the plan. */
};

struct relocation {
    const struct relocation_request *request;
    struct installed node;
    struct data_state data_state;
    enum relocation_kind kind;
    struct installed_plan plan;
    struct cluster_init init; /* Its files describe the node after the change. It gets the token. */
    uint64_t n_members;       /* It is at most 1 unless `cluster init` is repeated after a join. */
    bool has_valid_token;     /* init.token is that of an earlier run, and still works. */
};

/* --- the plan --------------------------------------------------------------------------------- */

static enum error check_directory(struct relocation *relocation, struct reason *why)
{
    struct data_state *data_state = &relocation->data_state;

    installed_data_state(&relocation->node, data_state);
    if (data_state->kind == DATA_MEMBER) {
        member_probe_if_moved(data_state);
    }
    return data_state->kind == DATA_MEMBER ||
                   (data_state->kind == DATA_EMPTY && !relocation->request->is_move)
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
    if (old == NULL || address_is_loopback(old) ||
        (relocation->request->is_move && !address_is_name(old))) {
        return own_address_only(plan->host, why);
    }
    memcpy(plan->host, plan->old_host, sizeof plan->host);
    return OK;
}

/* The package creates a registry on a loopback address. A machine image copies it, and clusters
 * that kept it would share their id, their keys and the password of 'admin'. */
static enum error choose_kind(struct relocation *relocation, struct reason *why)
{
    const struct installed_plan *plan = &relocation->plan;
    const struct data_state *data_state = &relocation->data_state;
    enum error error;

    relocation->kind = data_state->kind == DATA_EMPTY ? RELOCATION_CREATES : RELOCATION_MOVES;
    if (data_state->kind == DATA_EMPTY || relocation->request->is_move ||
        !address_is_loopback(data_state->identity.raft_address) ||
        strcmp(plan->host, plan->old_host) == 0 || access(relocation->node.folder, W_OK) != 0) {
        return OK;
    }
    error = installed_check_untouched(&relocation->node, data_state, why);
    if (error == OK) {
        relocation->kind = RELOCATION_CREATES;
    }
    return error == ERROR_EXISTS ? OK : error;
}

/* It keeps the ports of a member that it replaces, but not the host name of a machine image. */
static enum error plan_creation(struct relocation *relocation, struct reason *why)
{
    struct node_identity old = relocation->data_state.identity;
    bool replaces = relocation->data_state.kind == DATA_MEMBER;
    struct utsname machine;
    enum error error;

    CHECK(uname(&machine) == 0);
    snprintf(old.name, sizeof old.name, "%.63s", machine.nodename);
    error = installed_plan_member(&relocation->node, replaces ? &old : NULL, &relocation->plan,
                                  &relocation->init.files, why);
    relocation->init.files.gives_up = replaces;
    return error;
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
    snprintf(new->listen, sizeof new->listen, "%s", plan->config.listen);
    listen_at(plan->host, plan->config.raft_listen, old->raft_address, new->raft_listen);
    listen_at(plan->host, plan->config.data_listen, old->data_address, new->data_listen);
    /* `cluster init` makes a cluster of a registry that served only its own machine. */
    if (!relocation->request->is_move &&
        (old->plain_http == PLAIN_HTTP_LOOPBACK ||
         (address_is_loopback(old->raft_address) && !address_is_loopback(new->raft_address)))) {
        new->plain_http = PLAIN_HTTP_NEVER;
    }
    return error != OK || relocation->request->is_move
               ? error
               : config_labels(&plan->config, &files->labels, why);
}

static enum error refuse_change(const struct relocation *relocation, bool is_moved,
                                struct reason *why)
{
    return fail(why, ERROR_EXISTS,
                "this cluster already has %" PRIu64 " nodes; to change the %s of %s, run `caisson "
                "node %s`",
                relocation->n_members, is_moved ? "address" : "zone or weight",
                relocation->data_state.identity.name, is_moved ? "move" : "update");
}

/* Compares what `cluster init` wants with what the member has. Only a member that is alone may
 * change, because the others know its address and its labels. */
static enum error compare(struct relocation *relocation, struct reason *why)
{
    const struct data_state *data_state = &relocation->data_state;
    const struct node_identity *old = &data_state->identity,
                               *new = &relocation->init.files.identity;
    bool is_moved = strcmp(old->raft_address, new->raft_address) != 0 ||
                    strcmp(old->data_address, new->data_address) != 0;
    /* Such a member was alone when it got these commands, and has not applied them yet. */
    bool is_pending = cluster_files_has_bootstrap(data_state->directory), has_labels;
    struct label_change labels = {.votes = VOTES_KEEP};
    uint8_t token_sha256[32] = {};
    struct catalog_peek peek = {
        .member = old->member, .labels = &labels, .token_sha256 = token_sha256};
    bool has_token = first_token_read(&relocation->node, old, relocation->init.token, token_sha256);
    enum error error = cli_labels_read(relocation->request->labels, &labels, why);

    if (error == OK && !is_pending) {
        error = installed_peek(&relocation->node, data_state, &peek, why);
    }
    if (error != OK) {
        return error;
    }
    relocation->n_members = peek.members;
    relocation->has_valid_token = has_token &&
                                  (is_pending || peek.token_expires_ms > clock_wall_ms());
    has_labels = label_change_is_empty(&labels) || peek.has_labels;
    if (is_moved || !has_labels) {
        return peek.members > 1 ? refuse_change(relocation, is_moved, why) : OK;
    }
    if (old->plain_http != new->plain_http && peek.members <= 1) {
        return OK;
    }
    /* A stopped node gets a token through its files. */
    if (relocation->has_valid_token || peek.members > 1 || data_state->is_running) {
        relocation->kind = RELOCATION_REPEATS;
    }
    return OK;
}

static enum error make_plan(struct relocation *relocation, struct reason *why)
{
    const struct relocation_request *request = relocation->request;
    struct installed *node = &relocation->node;
    struct cluster_files *files = &relocation->init.files;
    enum error error = check_directory(relocation, why);

    cluster_files_init(files);
    error = error != OK ? error : find_host(relocation, why);
    error = error != OK ? error : choose_kind(relocation, why);
    error = error != OK ? error : cli_certificate_use(request->tls, node, request->is_dry_run, why);
    if (error == OK && relocation->kind == RELOCATION_CREATES) {
        error = plan_creation(relocation, why);
    } else if (error == OK) {
        error = cluster_check_name(&node->config, &relocation->data_state, why);
        error = error != OK ? error : plan_move(relocation, why);
        error = error != OK || request->is_move ? error : compare(relocation, why);
    }
    return error == OK ? cli_labels_read(request->labels, &files->labels, why) : error;
}

/* A node that is alone is of no use to other machines without a token. */
static bool needs_token(const struct relocation *relocation)
{
    return !relocation->request->is_move && relocation->n_members <= 1 &&
           !(relocation->kind == RELOCATION_REPEATS && relocation->has_valid_token);
}

/* --- the changes, while the node is stopped --------------------------------------------------- */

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
    if (error == OK && needs_token(relocation)) {
        files.labels = init->files.labels;
        error = cluster_add_labels(&files, why);
        error = error != OK ? error
                            : cluster_add_token(&files, init->token_ttl_ms, init->token, why);
    }
    service_user_leave();
    if (error == OK && needs_token(relocation)) {
        error = first_token_write(node, init->token, why);
    }
    error = error != OK ? error : installed_configure(node, &relocation->plan, why);
    files.identity = init->files.identity;
    service_user_enter(node->user);
    error = error != OK ? error : cluster_files_move(&files, why);
    service_user_leave();
    cluster_files_release(&files);
    return error;
}

/* The password is written first, so that no crash leaves a registry whose password nobody has. */
static enum error create_registry(struct relocation *relocation, struct reason *why)
{
    struct cluster_init *init = &relocation->init;
    const struct installed *node = &relocation->node;
    char password[PASSWORD_MADE_MAX];
    enum error error;

    random_hex(password, (sizeof password - 1) / 2);
    installed_password_set_aside(node);
    error = installed_password_write(node, password, why);
    init->admin_password = password;
    service_user_enter(node->user);
    error = error != OK ? error : cluster_init(init, why);
    service_user_leave();
    init->admin_password = NULL;
    memory_wipe(password, sizeof password);
    cluster_files_release(&init->files);
    if (error == OK) {
        installed_password_forget(node);
    } else {
        installed_password_put_back(node);
    }
    return error;
}

static enum error create(void *data, struct reason *why)
{
    struct relocation *relocation = data;
    const struct installed *node = &relocation->node;
    struct data_state stopped;
    enum error error = OK;

    if (relocation->init.files.gives_up) { /* Its service was running until now. */
        installed_data_state(node, &stopped);
        error = installed_check_untouched(node, &stopped, why);
    }
    if (error == ERROR_EXISTS) {
        reason_prefix(why, "repeat this command, which then keeps the registry");
    }
    error = error != OK ? error : create_registry(relocation, why);
    error = error != OK ? error : first_token_write(node, relocation->init.token, why);
    return error == OK ? installed_configure(node, &relocation->plan, why) : error;
}

static enum error configure(void *data, struct reason *why)
{
    const struct relocation *relocation = data;

    return installed_configure(&relocation->node, &relocation->plan, why);
}

/* --- the output ------------------------------------------------------------------------------- */

static void print_join(const struct relocation *relocation)
{
    const struct cli_certificate *tls = relocation->request->tls;
    char password[PATH_MAX];

    if (!needs_token(relocation) && !relocation->has_valid_token) {
        printf("To add a node, create a token with `caisson join-token create`.\n");
        return;
    }
    printf("Join token:       %s\n", relocation->init.token);
    printf("On up to two more machines, install Caisson,%s run this, and enter the token:\n\n"
           "    caisson cluster join --peer %s",
           tls->certificate != NULL ? " copy the certificate and its key," : "",
           SHELL_WORD(relocation->init.files.identity.data_address));
    cli_certificate_print(tls);
    printf("\n\n");
    if (installed_password(&relocation->node, password)) {
        printf("Clients on other machines log in as 'admin'; the %spassword is in %s.\n",
               relocation->init.files.gives_up ? "new " : "", password);
    }
}

static const char *describe_result(const struct relocation *relocation, bool is_changed)
{
    if (relocation->kind == RELOCATION_CREATES) {
        return "It has a new, empty registry.";
    }
    return is_changed ? "Its content was kept." : "Nothing was changed.";
}

static void print_relocation(const struct relocation *relocation, bool is_started, bool is_changed)
{
    const struct node_identity *identity = &relocation->init.files.identity;
    const char *token = relocation->init.token;
    const struct config *config = &relocation->plan.config;
    json_t *more = cli_certificate_ca(config->data_dir, config);
    char resolved[RESOLVED_MAX];
    struct reason why;

    cli_place_note_forwarding(identity, REPEAT_WITH_ADDRESS);
    if (address_is_name(identity->data_address) &&
        resolver_wait(identity->data_address, resolved, &why) != OK) {
        cli_note("warning: %s. If the name is mistyped, " REPEAT_WITH_ADDRESS ".", why.text);
    }
    json_object_update_new(more, json_pack("{s:b, s:b, s:s*}", "changed", is_changed, "started",
                                           is_started, "token", token[0] != '\0' ? token : NULL));
    if (cli_node_print_for_scripts(identity, more)) {
        return;
    }
    printf("%s is reachable at %s. %s\n", identity->name, relocation->plan.host,
           describe_result(relocation, is_changed));
    if (!is_started && !relocation->data_state.is_running) {
        printf("Start it:\n\n    caisson serve --config %s\n\n", SHELL_WORD(relocation->node.path));
    }
    if (!relocation->request->is_move) {
        cli_certificate_print_ca(config->data_dir, config);
        print_join(relocation);
    }
}

static int show_relocation(const struct relocation *relocation)
{
    const struct cluster_files *files = &relocation->init.files;
    json_t *after;

    if (relocation->kind == RELOCATION_CREATES) {
        return cli_show_new_node(files);
    }
    if (relocation->kind == RELOCATION_REPEATS && !needs_token(relocation)) {
        cli_note("%s is already a node of cluster %s", files->identity.name,
                 files->identity.cluster);
        return cli_show_same_node(files->identity.name, &relocation->plan);
    }
    after = json_pack("{s:s, s:s*}", "host", relocation->plan.host, "join-token",
                      needs_token(relocation) ? "(new)" : NULL);
    json_object_update_new(after, label_change_json(&files->labels));
    return cli_show_local_dry_run("node", files->identity.name,
                                  json_pack("{s:s}", "host", relocation->plan.old_host), after);
}

/* --- the command ------------------------------------------------------------------------------ */

/* A node is ready only when the cluster has its new token. A move may be what a cluster without a
 * quorum needs, so it does not wait for that. */
static int relocate(struct relocation *relocation)
{
    static enum error (*const runs[])(void *data, struct reason *why) = {
        [RELOCATION_CREATES] = create, [RELOCATION_MOVES] = move, [RELOCATION_REPEATS] = configure};
    const struct installed *node = &relocation->node;
    const struct installed_plan *plan = &relocation->plan;
    struct cluster_init *init = &relocation->init;
    bool repeats = relocation->kind == RELOCATION_REPEATS;
    struct installed_change change = {
        .config = &plan->config,
        .identity = &init->files.identity,
        .run = runs[relocation->kind],
        .data = relocation,
        .ready_ms = relocation->request->is_move ? 0 : INSTALLED_READY_MS};
    struct reason why = {""};
    enum error error = repeats && relocation->data_state.is_running && !plan->changes_config
                           ? installed_refresh(node, plan, change.ready_ms, &why)
                           : installed_change(node, &change, &why);
    int code = error == OK ? CLI_OK : cli_fail_with(error, &why);

    if (code == CLI_OK && repeats && needs_token(relocation)) {
        code = first_token_renew(node, &plan->config, init->token_ttl_ms, init->token);
    }
    if (code == CLI_OK) {
        print_relocation(relocation, node->is_service,
                         !repeats || change.is_started || needs_token(relocation) ||
                             plan->changes_config || plan->changes_certificate);
    }
    return code;
}

int relocation_run(const struct relocation_request *request)
{
    struct relocation relocation = {.request = request,
                                    .plan.peers = request->peers,
                                    .init.token_ttl_ms = request->token_ttl_ms};
    struct reason why = {""};
    enum error error;

    if (request->address != NULL &&
        own_address_parse(request->address, relocation.plan.host, &why) != OK) {
        return cli_fail(CLI_USAGE, "%s", why.text);
    }
    error = installed_open(&relocation.node, request->config_file, &why);
    if (error == ERROR_NOT_FOUND && request->config_file == NULL) {
        return cli_fail(CLI_USAGE, "no node is installed here (%s)%s", why.text,
                        request->is_move ? "" : ": --data-dir and --name are required");
    }
    error = error != OK ? error : make_plan(&relocation, &why);
    if (error != OK) {
        return cli_fail_with(error, &why);
    }
    return request->is_dry_run ? show_relocation(&relocation) : relocate(&relocation);
}
