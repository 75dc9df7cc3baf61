/* `caisson cluster prepare`: look at the volume, the secret and the peers, decide, act, and look
 * again, until the data directory has a node that may start. */

#include "base/bytes.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/hex.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/random.h"
#include "cli/cli.h"
#include "cli/kubernetes/api.h"
#include "cli/kubernetes/identity_secret.h"
#include "cli/prepare/ca_secret.h"
#include "cli/prepare/decision.h"
#include "cli/prepare/labels.h"
#include "cli/prepare/steps.h"
#include "cli/prepare/volume.h"
#include "cli/report.h"
#include "node/cluster/discovery.h"
#include "node/cluster/files.h"
#include "node/cluster/placeholder.h"
#include "node/cluster/shared_secret.h"
#include "node/core/config.h"
#include "node/serve/addresses.h"
#include "node/serve/identity.h"

#include <libgen.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* A first install should be quick, and a long wait should spare the API server. */
constexpr unsigned PAUSE_STEP_MS = 50;
constexpr unsigned PAUSE_MIN_MS = 200;
constexpr unsigned PAUSE_MAX_MS = 3000;

static struct {
    const char *config, *name, *address, *secret, *cluster_id, *first, *password_file;
    const char *recover_of, *recover_node, *backup, *ca_secret;
    struct prepare_labels labels;
    bool found;
} given;

static const char *const usage =
    "Usage: caisson cluster prepare --config FILE [OPTIONS]\n"
    "\n"
    "  --config FILE               the node's configuration file, with join.peers and\n"
    "                              join.secret_file\n"
    "  --name NAME                 the name of this node, as for `caisson serve`\n"
    "  --address HOST              the address at which other nodes reach it\n"
    "  --kubernetes-secret NAME    keep the cluster's ID, the join secret and the\n"
    "                              initial admin password in this secret\n"
    "  --ca-secret NAME            copy the certificate of the cluster's CA to the\n"
    "                              key ca.crt of this Kubernetes secret\n"
    "  --cluster-id ID             start and join only this cluster; never bootstrap\n"
    "                              a new one\n"
    "  --first NAME                the only node that may bootstrap a cluster\n"
    "  --found                     allow bootstrapping without --kubernetes-secret\n"
    "  --admin-password-file FILE  the admin password for a new or restored cluster\n"
    "                              (default: generate a password)\n"
    "  --recover-of ID             the cluster to replace, which has lost its\n"
    "                              majority\n"
    "  --recover-node NAME         the node whose data the new cluster uses; without\n"
    "                              this option, each node only reports its data\n"
    "  --backup PLACE              restore the newest backup in PLACE on the node\n"
    "                              named by --recover-node\n"
    "  --machine NAME              the Kubernetes Node that runs this pod\n"
    "  --zone-label KEY            the label of that Node whose value is this node's\n"
    "                              zone; the command fails if it cannot be read\n"
    "  --voters N                  join without a vote if the number at the end of\n"
    "                              this node's name is N or higher\n"
    "\n"
    "Prepares a node's data directory. Run this command in an init container before\n"
    "each start of the node. It joins, bootstraps, recovers or restores a cluster, or\n"
    "logs what it is waiting for. It exits when the data directory belongs to the\n"
    "correct cluster.\n"
    "\n"
    "It bootstraps a cluster only if the secret is missing and all peers report that\n"
    "they are empty. It never deletes data.\n"
    "\n"
    "Exit codes: 0 on success; 4 if the directory or the secret belongs to another\n"
    "cluster.\n"
    "\n"
    "Example:\n"
    "  caisson cluster prepare --config /etc/caisson/caisson.yaml --name caisson-1 \\\n"
    "      --first caisson-0 --kubernetes-secret caisson-identity\n";

struct preparing {
    struct config config;
    char addresses[CONFIG_LIST_MAX][80]; /* The addresses of the peers. */
    struct discovered peers[CONFIG_LIST_MAX];
    struct volume volume;
    struct zone_file zone;
    struct identity_secret secret; /* If unused, only its join secret, from the file. */
    struct reason trouble;         /* Why that could not be read. */
    struct prepare_facts facts;
    struct prepare_decision decision;
    struct placeholder *placeholder;
    char told[1024]; /* The last thing that was waited for. */
    unsigned n_pauses;
    bool is_done;
};

static const char *or_none(const char *text)
{
    return text != NULL ? text : "";
}

/* --- looking ---------------------------------------------------------------------------------- */

static void read_secret(struct preparing *preparing)
{
    struct identity_secret *secret = &preparing->secret;
    struct prepare_facts *facts = &preparing->facts;
    struct reason why = {""};
    enum error error;

    if (given.secret == NULL) {
        error = shared_secret_read(preparing->config.join_secret_file, secret->join_secret, &why);
        facts->secret = SECRET_UNUSED;
    } else {
        error = identity_secret_read(given.secret, secret, &why);
        facts->secret = error != OK                  ? SECRET_UNKNOWN
                        : secret->version[0] == '\0' ? SECRET_MISSING
                                                     : SECRET_PRESENT;
    }
    preparing->trouble = error != OK ? why : (struct reason){""};
    facts->has_join_secret = secret->join_secret[0] != '\0';
}

/* All nodes have the same join.peers, which include their own address. */
static void ask_peers(struct preparing *preparing)
{
    const struct config *config = &preparing->config;
    struct prepare_facts *facts = &preparing->facts;
    struct node_identity own = {.name = ""};

    addresses_first(config, &own);
    for (size_t i = 0; i < config->join_peers.n; i++) {
        struct discovered *peer = &preparing->peers[facts->n_peers];
        const char *address = config->join_peers.items[i];

        if (strcmp(address, own.data_address) == 0) {
            continue;
        }
        discovery_ask(address, facts->has_join_secret ? preparing->secret.join_secret : NULL, peer);
        memcpy(preparing->addresses[facts->n_peers++], address, sizeof preparing->addresses[0]);
        if (peer->state == PEER_SILENT && preparing->trouble.text[0] == '\0') {
            preparing->trouble = peer->why;
            reason_prefix(&preparing->trouble, "%s", address);
        }
    }
}

/* A usual start asks no peer: those that are away would delay it. */
static enum error look(struct preparing *preparing, struct reason *why)
{
    struct prepare_facts *facts = &preparing->facts;
    struct prepare_decision *decision = &preparing->decision;
    enum error error = volume_read(&preparing->config, &preparing->volume, why);

    if (error != OK) {
        return error;
    }
    facts->volume = preparing->volume.state;
    facts->data = preparing->volume.data_state.kind;
    facts->finding = preparing->volume.data_state.finding.text;
    facts->n_peers = 0;
    read_secret(preparing);
    prepare_decide(facts, decision);
    if (decision->action != PREPARE_START && decision->action != PREPARE_STOP) {
        ask_peers(preparing);
        prepare_decide(facts, decision);
    }
    return OK;
}

/* --- acting ----------------------------------------------------------------------------------- */

/* Say it if it is new, and pause. detail often differs in a number, so it makes nothing new. */
static enum error wait_for(struct preparing *preparing, const char *text, const char *detail,
                           struct reason *why)
{
    unsigned pause_ms = PAUSE_MIN_MS + PAUSE_STEP_MS * preparing->n_pauses;
    enum error error =
        preparing->placeholder != NULL
            ? OK
            : placeholder_open(&preparing->config, text, &preparing->placeholder, why);

    if (error != OK) {
        return error;
    }
    if (strcmp(text, preparing->told) != 0) {
        LOG_WARN(detail[0] != '\0' ? "%s (%s)" : "%s%s", text, detail);
        placeholder_tell(preparing->placeholder, text);
        snprintf(preparing->told, sizeof preparing->told, "%s", text);
    }
    preparing->n_pauses += pause_ms < PAUSE_MAX_MS;
    usleep(pause_ms * 1000);
    return OK;
}

/* With the copy, the node admits others, and can write the secret again. */
static enum error copy_join_secret(const struct preparing *preparing, struct reason *why)
{
    const char *path = preparing->config.join_secret_file, *secret = preparing->secret.join_secret;
    char old[SHARED_SECRET_MAX + 1], directory[CONFIG_TEXT_MAX], name[CONFIG_TEXT_MAX];
    bool is_there = shared_secret_read(path, old, why) == OK && strcmp(old, secret) == 0;

    memory_wipe(old, sizeof old);
    if (is_there || given.secret == NULL || secret[0] == '\0') {
        return OK;
    }
    memcpy(directory, path, sizeof directory);
    memcpy(name, path, sizeof name);
    return durable_write(dirname(directory), basename(name), 0600, bytes_of_string(secret), why);
}

/* A node that has run also starts on a full disk, and without the API server. */
static enum error finish(struct preparing *preparing, struct reason *why)
{
    struct reason inner = {""};
    enum error error = prepare_labels_save(preparing->config.data_dir, &preparing->zone, why);

    if (error != OK) {
        return error;
    }
    if (preparing->trouble.text[0] != '\0' && !preparing->facts.has_join_secret) {
        LOG_WARN("starting without the secret: %s", preparing->trouble.text);
    }
    if (copy_join_secret(preparing, &inner) != OK) {
        LOG_WARN("this node may be unable to admit other nodes, because join.secret_file was not "
                 "written: %s",
                 inner.text);
    }
    if (given.ca_secret != NULL && preparing->facts.secret != SECRET_UNKNOWN) {
        ca_secret_write(given.ca_secret, preparing->config.data_dir);
    }
    FAILPOINT("prepare.before_settle");
    preparing->is_done = true;
    return volume_settle(preparing->config.data_dir, why);
}

/* A new cluster starts only after its ID is in the Secret. A bootstrap, recovery or restore writes
 * three things in order: a marker in the data directory (the note of cli/prepare/volume.h), the
 * node's files, and the Secret. After a crash, the marker lets the pod finish these steps without
 * deleting anything. If another pod writes the Secret first, the slower pod stops. */
static enum error write_secret(struct preparing *preparing, struct reason *why)
{
    const struct volume *volume = &preparing->volume;
    struct identity_secret *secret = &preparing->secret;
    struct reason inner = {""};
    enum error error;

    memcpy(secret->cluster, volume->cluster, sizeof secret->cluster);
    if (secret->join_secret[0] == '\0' &&
        shared_secret_read(preparing->config.join_secret_file, secret->join_secret, &inner) != OK) {
        random_hex(secret->join_secret, SHARED_SECRET_MIN);
    }
    if (volume->sets_password) {
        memcpy(secret->password, volume->password, sizeof volume->password);
    }
    FAILPOINT("prepare.before_secret");
    error = identity_secret_write(given.secret, secret, &inner);
    FAILPOINT("prepare.after_secret");
    if (error == OK) {
        LOG_INFO("the secret %s names cluster %s now", given.secret, volume->cluster);
        preparing->trouble.text[0] = '\0';
        return finish(preparing, why);
    }
    if (error == ERROR_CONFLICT || volume->state == VOLUME_NEW_NODE) {
        return wait_for(preparing, "waiting until Kubernetes accepts the secret", inner.text, why);
    }
    preparing->trouble = inner;
    memory_wipe(secret, sizeof *secret);
    preparing->facts.has_join_secret = false;
    return finish(preparing, why);
}

static enum error join(struct preparing *preparing, struct reason *why)
{
    const char *cluster = preparing->decision.cluster;
    enum error error = ERROR_UNAVAILABLE;
    struct reason inner = {""};
    char text[sizeof preparing->told];

    for (size_t i = 0; i < preparing->facts.n_peers && error == ERROR_UNAVAILABLE; i++) {
        if (prepare_peer_admits(&preparing->peers[i], cluster)) {
            error = prepare_join(&preparing->config, &preparing->addresses[i],
                                 preparing->peers[i].token, &inner);
        }
    }
    if (error == OK) {
        return finish(preparing, why);
    }
    if (error != ERROR_UNAVAILABLE && error != ERROR_DENIED) {
        return fail(why, error, "%s", inner.text);
    }
    snprintf(text, sizeof text,
             "waiting for cluster %s to admit this node, which needs a majority of its nodes. If "
             "the majority is permanently lost, recover from a remaining volume (recovery.of, "
             "recovery.node)." PREPARE_MANUAL,
             cluster);
    return wait_for(preparing, text, inner.text, why);
}

static struct prepare_order order_of(const struct preparing *preparing)
{
    return (struct prepare_order){
        .config = &preparing->config,
        .password_file = given.password_file,
        .makes_password = given.secret != NULL,
        .recover_of = preparing->decision.action == PREPARE_FOUND ? "" : or_none(given.recover_of),
        .backup = given.backup,
    };
}

static enum error make_cluster(const struct preparing *preparing, struct reason *why)
{
    enum prepare_action action = preparing->decision.action;
    const struct prepare_order order = order_of(preparing);

    LOG_INFO("%s", preparing->decision.text);
    return action == PREPARE_FOUND     ? prepare_found(&order, why)
           : action == PREPARE_RECOVER ? prepare_recover(&order, why)
                                       : prepare_restore(&order, why);
}

static enum error act(struct preparing *preparing, struct reason *why)
{
    const struct prepare_decision *decision = &preparing->decision;
    enum error error;

    switch (decision->action) {
    case PREPARE_START:
        LOG_INFO("%s", decision->text);
        return finish(preparing, why);
    case PREPARE_STOP:
    case PREPARE_COMPARE:
        error = decision->action == PREPARE_COMPARE ? prepare_compare(&preparing->config, why) : OK;
        return error == OK ? fail(why, ERROR_EXISTS, "%.511s", decision->text) : error;
    case PREPARE_WAIT:
        return wait_for(preparing, decision->text, preparing->trouble.text, why);
    case PREPARE_WRITE_SECRET:
        return write_secret(preparing, why);
    case PREPARE_JOIN:
        return join(preparing, why);
    default:
        return make_cluster(preparing, why);
    }
}

/* --- the command ------------------------------------------------------------------------------ */

/* Process 1 ignores a signal that it has no handler for. Every step survives a sudden end. */
static void stop_cb(int number)
{
    _exit(128 + number);
}

static enum error prepare(struct preparing *preparing, struct reason *why)
{
    int lock;
    enum error error = volume_lock(preparing->config.data_dir, &lock, why);

    for (bool is_first = true; error == OK && !preparing->is_done; is_first = false) {
        error = look(preparing, why);
        /* Later, the volume may have been replaced by this run, which has printed the report. */
        if (error == OK && is_first && prepare_has_nothing_to_replace(&preparing->facts)) {
            const struct prepare_order order = order_of(preparing);

            prepare_repeat_report(&order, preparing->volume.cluster);
        }
        if (error == OK) {
            error = act(preparing, why);
        }
    }
    placeholder_close(preparing->placeholder);
    if (lock >= 0) {
        close(lock);
    }
    return error;
}

static enum error show_dry_run(struct preparing *preparing, struct reason *why)
{
    enum error error = look(preparing, why);

    if (error == OK && preparing->decision.action == PREPARE_STOP) {
        return act(preparing, why);
    }
    if (error == OK) {
        cli_line("Next: %s.", preparing->decision.text);
        cli_line("This was a dry run: nothing was changed.");
    }
    return error;
}

static bool is_id_or_absent(const char *text)
{
    uint8_t id[16];

    return text == NULL || hex_parse(bytes_of_string(text), id, sizeof id);
}

/* NULL: they are good. */
static const char *fault_of_options(void)
{
    if (given.config == NULL) {
        return "--config is required: specify the same file as for `caisson serve`";
    }
    if (!is_id_or_absent(given.cluster_id) || !is_id_or_absent(given.recover_of)) {
        return "--cluster-id and --recover-of must be cluster IDs of 32 lowercase hex digits";
    }
    if ((given.recover_node != NULL && given.recover_of == NULL) ||
        (given.backup != NULL && given.recover_node == NULL)) {
        return "--recover-node needs --recover-of, and --backup needs both";
    }
    if (given.secret != NULL && !kubernetes_is_name(given.secret)) {
        return "--kubernetes-secret must be a secret name of lower-case letters, digits, '-' and "
               "'.'";
    }
    if (given.found && given.secret == NULL && given.password_file == NULL) {
        return "--found requires --admin-password-file, because there is no secret to store a "
               "generated password in";
    }
    return NULL;
}

static enum error read_config(struct config *config, struct reason *why)
{
    enum error error;

    config_init(config);
    config->may_init = true; /* So data_dir may be missing. */
    error = config_load(config, given.config, why);
    if (error == OK && given.name != NULL) {
        error = config_set(config, "name", given.name, why);
    }
    if (error == OK && given.address != NULL) {
        error = config_set(config, "address", given.address, why);
    }
    if (error == OK) {
        error = config_check(config, why);
    }
    if (error == OK && (config->name[0] == '\0' || config->join_secret_file[0] == '\0')) {
        error = fail(why, ERROR_INVALID,
                     "%s needs join.secret_file, and name unless --name is given", given.config);
    }
    return error == OK ? cluster_complete_config(config, NULL, why) : error;
}

static struct prepare_facts first_facts(const struct preparing *preparing)
{
    return (struct prepare_facts){
        .name = preparing->config.name,
        .is_first = strcmp(preparing->config.name, or_none(given.first)) == 0,
        .may_found = given.found,
        .cluster_id = or_none(given.cluster_id),
        .recover_of = or_none(given.recover_of),
        .recover_node = or_none(given.recover_node),
        .has_backup = given.backup != NULL,
        .volume_cluster = preparing->volume.cluster,
        .replaces = preparing->volume.replaces,
        .secret_name = or_none(given.secret),
        .secret_cluster = preparing->secret.cluster,
        .peers = preparing->peers,
        .addresses = preparing->addresses,
    };
}

static int run_prepare(const struct cli_args *args)
{
    const char *fault = fault_of_options();
    struct preparing *preparing;
    struct reason why = {""};
    enum error error;

    if (fault != NULL) {
        return cli_fail(CLI_USAGE, "%s", fault);
    }
    (void)signal(SIGTERM, stop_cb);
    (void)signal(SIGINT, stop_cb);
    (void)signal(SIGPIPE, SIG_IGN);
    preparing = memory_zero(sizeof *preparing);
    error = read_config(&preparing->config, &why);
    if (error == OK) {
        preparing->facts = first_facts(preparing);
        log_setup(preparing->config.log_level, preparing->config.name);
        log_set_text(preparing->config.log_format != LOG_FORMAT_JSON);
        error = prepare_labels_learn(&given.labels, &preparing->config, &preparing->zone, &why);
    }
    if (error == OK) {
        error = args->is_dry_run ? show_dry_run(preparing, &why) : prepare(preparing, &why);
    }
    memory_wipe(preparing, sizeof *preparing);
    free(preparing);
    return error == OK ? CLI_OK : cli_fail_with(error, &why);
}

static const struct cli_option options[] = {
    CLI_OPTION("--config", given.config),
    CLI_OPTION("--name", given.name),
    CLI_OPTION("--address", given.address),
    CLI_OPTION("--kubernetes-secret", given.secret),
    CLI_OPTION("--ca-secret", given.ca_secret),
    CLI_OPTION("--cluster-id", given.cluster_id),
    CLI_OPTION("--first", given.first),
    CLI_OPTION("--found", given.found),
    CLI_OPTION("--admin-password-file", given.password_file),
    CLI_OPTION("--recover-of", given.recover_of),
    CLI_OPTION("--recover-node", given.recover_node),
    CLI_OPTION("--backup", given.backup),
    CLI_OPTION("--machine", given.labels.machine),
    CLI_OPTION("--zone-label", given.labels.zone_label),
    CLI_OPTION("--voters", given.labels.voters),
    {},
};

const struct cli_command cli_prepare_commands[] = {
    {"cluster prepare", "bootstrap, join or recover before a pod starts", usage,
     CLI_ACTION(run_prepare, CLI_NONE("cluster prepare"), options, .is_standalone = true,
                .changes = true, .has_no_results = true)},
    {},
};
