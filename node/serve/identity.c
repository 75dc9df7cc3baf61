#include "node/serve/identity.h"

#include "base/address.h"
#include "base/assert.h"
#include "base/error.h"
#include "base/log.h"
#include "base/memory.h"
#include "node/cluster/files.h"
#include "node/cluster/init.h"
#include "node/cluster/join.h"
#include "node/cluster/placeholder.h"
#include "node/cluster/shared_secret.h"
#include "node/cluster/successor.h"
#include "node/core/config.h"
#include "node/core/control/level_file.h"
#include "node/serve/addresses.h"
#include "node/serve/greeting.h"

#include <stdio.h>
#include <string.h>

#define JOIN_TIMEOUT_MS (600u * 1000)
/* Short, so that the operator soon sees the damage: a supervisor restarts the node. */
#define AGAIN_TIMEOUT_MS (60u * 1000)

void cluster_files_of(const struct config *config, struct cluster_files *files)
{
    struct node_identity *identity = &files->identity;

    cluster_files_init(files);
    memcpy(files->directory, config->data_dir, sizeof files->directory);
    snprintf(identity->name, sizeof identity->name, "%s",
             config->name[0] != '\0' ? config->name : "node-1");
    addresses_first(config, identity);
    CHECK(config_labels(config, &files->labels, NULL) == OK);
}

enum error cluster_check_joining(const struct config *config, struct reason *why)
{
    struct node_identity identity = {.name = ""};

    addresses_first(config, &identity);
    if (config->name[0] == '\0' || config->raft_listen[0] == '\0' ||
        config->data_listen[0] == '\0') {
        return fail(why, ERROR_INVALID,
                    "to join, a node needs name, raft_listen and data_listen in its configuration");
    }
    if (address_is_wildcard(identity.raft_address) || address_is_wildcard(identity.data_address)) {
        return fail(why, ERROR_INVALID,
                    "to join, a node that listens on all addresses needs address in its "
                    "configuration: the name or IP address at which the others reach it");
    }
    return OK;
}

static enum error join_vacant(const struct config *config, struct cluster_files *files,
                              struct join_options options, struct reason *why)
{
    struct node_identity before;
    struct placeholder *placeholder;
    struct reason unread;
    enum error error = placeholder_open(
        config, "this node is waiting to be admitted to the cluster: see its log for details",
        &placeholder, why);

    /* A damaged node keeps its blobs, which another cluster would take for garbage. */
    if (files->gives_up && cluster_files_identity(config->data_dir, &before, &unread) == OK) {
        options.cluster = before.cluster;
    }
    if (error == OK) {
        error = join_cluster(files, &options, why);
        placeholder_close(placeholder);
    }
    return error;
}

static enum error start_by_joining(const struct config *config, struct cluster_files *files,
                                   struct reason *why)
{
    const struct join_options options = {
        .token = config->join_token[0] != '\0' ? config->join_token : NULL,
        .secret_file = config->join_secret_file,
        .peers = config->join_peers.items,
        .n_peers = config->join_peers.n,
        .timeout_ms = files->gives_up ? AGAIN_TIMEOUT_MS : JOIN_TIMEOUT_MS,
        .is_witness = config->join_witness,
    };
    enum error error = cluster_check_joining(config, why);

    if (error != OK) {
        return error;
    }
    LOG_INFO("%s is %s: joining a cluster as %s", config->data_dir,
             files->gives_up ? "damaged or replaced" : "empty", config->name);
    error = options.token != NULL ? join_cluster(files, &options, why)
                                  : join_vacant(config, files, options, why);
    if (error == OK) {
        LOG_INFO("joined cluster %s as member %016llx", files->identity.cluster,
                 (unsigned long long)files->identity.member);
    }
    return error;
}

static enum error start_by_init(struct cluster_files *files, struct reason *why)
{
    struct cluster_init init = {.files = *files};
    enum error error = cluster_init(&init, why);

    *files = init.files;
    if (error == OK) {
        LOG_INFO("%s was empty: created a single-node registry, cluster %s", files->directory,
                 files->identity.cluster);
        greeting_keep_password(init.password);
    }
    memory_wipe(init.password, sizeof init.password);
    return error;
}

static enum error start_member(const struct config *config, struct cluster_files *files,
                               struct reason *why)
{
    enum error error = cluster_files_open(config->data_dir, files, why);

    if (error == OK && config->name[0] != '\0' && strcmp(config->name, files->identity.name) != 0) {
        error = fail(why, ERROR_FOREIGN,
                     "%s belongs to node '%s', but the configuration is for '%s'. If it is another "
                     "node's directory, correct `name` or `data_dir`. Otherwise its " IDENTITY_FILE
                     " is damaged: correct the name there, or move the directory aside and let "
                     "this node join again",
                     config->data_dir, files->identity.name, config->name);
    }
    return error;
}

enum error cluster_start_again(const struct config *config, struct cluster_files *files,
                               const struct reason *damage, struct reason *why)
{
    struct reason inner = {""};

    if (config->join_peers.n == 0) {
        return fail(why, ERROR_CORRUPT, "%s", damage->text);
    }
    LOG_ERROR("%s", damage->text);
    cluster_files_of(config, files);
    files->gives_up = true;
    if (start_by_joining(config, files, &inner) != OK) {
        LOG_ERROR("this node could not join again: %s", inner.text);
        return fail(why, ERROR_CORRUPT, "%s", damage->text);
    }
    files->gives_up = false;
    return OK;
}

static enum error fail_empty(const struct config *config, struct reason *why)
{
    return fail(
        why, ERROR_NOT_FOUND,
        "%s contains no node (is the disk mounted?); create one with `caisson cluster init` or "
        "`cluster join`, or start a single-node registry with `caisson serve --init`",
        config->data_dir);
}

/* The node may run even if this file cannot be updated, for instance on a full disk. */
static void settle_addresses(const struct config *config, struct cluster_files *files)
{
    const struct node_identity before = files->identity, *identity = &files->identity;
    struct reason why;

    if (addresses_settle(config, &files->identity) && cluster_files_move(files, &why) != OK) {
        LOG_WARN("this node's addresses were not saved: %s", why.text);
    }
    if (strcmp(before.raft_address, identity->raft_address) != 0 ||
        strcmp(before.data_address, identity->data_address) != 0) {
        LOG_INFO("the other nodes reach this one at %s and %s from now on, not at %s and %s",
                 identity->raft_address, identity->data_address, before.raft_address,
                 before.data_address);
    } else if (config->address[0] == '\0' &&
               strcmp(identity->raft_listen, identity->raft_address) != 0) {
        LOG_INFO("the other nodes reach this one at %s and %s: to change that, set address in the "
                 "configuration",
                 identity->raft_address, identity->data_address);
    }
}

/* ERROR_CORRUPT: the member has to be given up like a damaged one, and its blobs stay. */
static enum error check_is_current(const struct config *config, const struct cluster_files *files,
                                   struct reason *why)
{
    if (!successor_is_absent(files, config->join_peers.items, config->join_peers.n)) {
        return OK;
    }
    return fail(why, ERROR_CORRUPT,
                "the node in %s was replaced by another node at the same address, probably because "
                "it was started without this volume. That start left files under the mount point",
                config->data_dir);
}

enum error cluster_start(const struct config *config, struct cluster_files *files,
                         struct reason *why)
{
    struct reason damage = {""};
    enum cluster_files_state state;
    enum error error;

    cluster_files_of(config, files);
    error = cluster_files_state(config->data_dir, &state, why);
    if (error != OK) {
        return error;
    }
    if (state == CLUSTER_FILES_MEMBER) {
        error = start_member(config, files, &damage);
        error = error == OK ? check_is_current(config, files, &damage) : error;
        if (error == OK) {
            settle_addresses(config, files);
            return OK;
        }
        if (error != ERROR_CORRUPT) {
            return fail(why, error, "%s", damage.text);
        }
        cluster_files_release(files);
        return cluster_start_again(config, files, &damage, why);
    }
    if (config->join_peers.n > 0) {
        return start_by_joining(config, files, why);
    }
    if (config->may_init) {
        return start_by_init(files, why);
    }
    return fail_empty(config, why);
}

static enum error check_ports(const struct config *config, struct node_identity *identity,
                              struct reason *why)
{
    enum error error = stream_address_is_free(config->listen, why);

    (void)addresses_settle(config, identity);
    if (error == OK) {
        error = stream_address_is_free(identity->raft_listen, why);
    }
    if (error == OK) {
        error = stream_address_is_free(identity->data_listen, why);
    }
    if (error == OK && config->mirror_listen[0] != '\0') {
        error = stream_address_is_free(config->mirror_listen, why);
    }
    if (error == OK && config->acme_listen[0] != '\0') {
        error = stream_address_is_free(config->acme_listen, why);
    }
    return error;
}

static enum error check_secret(const struct config *config, struct reason *why)
{
    char secret[SHARED_SECRET_MAX + 1];
    enum error error = shared_secret_read(config->join_secret_file, secret, why);

    memory_wipe(secret, sizeof secret);
    return error == OK ? OK : ERROR_INVALID; /* Not "there is no node". */
}

/* A used port would prevent any first start. */
static enum error check_empty(const struct config *config, struct reason *why)
{
    struct node_identity identity = {.raft_listen = ""};
    enum error error;

    addresses_first(config, &identity);
    error = check_ports(config, &identity, why);
    if (error == OK && config->join_peers.n > 0 && config->join_token[0] == '\0') {
        error = check_secret(config, why);
    }
    return error != OK || config->join_peers.n > 0 || config->may_init ? error
                                                                       : fail_empty(config, why);
}

enum error cluster_check(const struct config *config, struct reason *why)
{
    bool can_join = config->join_peers.n > 0;
    enum cluster_files_state state;
    struct cluster_files files;
    enum error error = cluster_files_state(config->data_dir, &state, why);

    if (error == OK && state == CLUSTER_FILES_EMPTY) {
        return check_empty(config, why);
    }
    error = error != OK ? error : level_file_check(config->data_dir, why);
    if (error != OK) {
        return error;
    }
    error = start_member(config, &files, why);
    if (error == OK) {
        error = check_ports(config, &files.identity, why);
    } else if (error == ERROR_BUSY || (error == ERROR_CORRUPT && can_join)) {
        error = OK; /* The node is running on these ports, or will join again. */
    }
    cluster_files_release(&files);
    return error;
}
