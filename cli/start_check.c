#include "cli/start_check.h"

#include "base/address.h"
#include "base/memory.h"
#include "base/tls/algorithms.h"
#include "cli/service_user.h"
#include "node/cluster/data_path.h"
#include "node/cluster/member_probe.h"
#include "node/cluster/shared_secret.h"
#include "node/core/config.h"
#include "node/core/control/level_file.h"
#include "node/serve/addresses.h"
#include "node/serve/identity.h"
#include "store/catalog/level.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

enum error start_check_ports(const struct config *config, const struct node_identity *identity,
                             struct reason *why)
{
    struct node_identity settled = *identity;
    const char *const listeners[] = {config->listen, settled.raft_listen, settled.data_listen,
                                     config->mirror_listen, config->acme_listen};
    enum error error = OK;

    (void)addresses_settle(config, &settled);
    for (size_t i = 0; error == OK && i < sizeof listeners / sizeof listeners[0]; i++) {
        error = listeners[i][0] != '\0' ? stream_address_is_free(listeners[i], why) : OK;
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

static enum error refuse(const struct config *config, struct start_check *check, struct reason *why)
{
    data_state_advise(&check->data_state, config->file, &check->advice);
    *why = check->data_state.finding;
    return check->data_state.error;
}

/* identity gets the addresses of the node that a start would create. */
static enum error check_vacant(const struct config *config, struct start_check *check,
                               struct node_identity *identity, struct reason *why)
{
    const struct data_state *data_state = &check->data_state;
    struct config joining = *config;
    enum error error = config_check_vacant(config, why);

    if (config_can_join(config)) {
        error = cluster_complete_config(
            &joining, data_state->has_identity ? &data_state->identity : NULL, why);
        error = error != OK || config->join_token[0] != '\0' ? error : check_secret(config, why);
    } else if (error == OK && !config->may_init) {
        error = refuse(config, check, why);
    }
    addresses_first(&joining, identity);
    return error;
}

/* The keys under `join` are needed on the day when the disk, and with it the identity, is lost. */
static void warn_of_other_name(const struct config *config, struct start_check *check)
{
    const char *name = check->data_state.identity.name;
    struct config joining = *config;
    struct reason why;

    /* Only the name matters here, and a check must not wait for a name server. */
    if (config_can_join(config) && config_set(&joining, "address", "127.0.0.1", &why) == OK &&
        (cluster_complete_config(&joining, NULL, &why) != OK || strcmp(joining.name, name) != 0)) {
        reason_set(&check->warning,
                   "after the loss of its disk, this node would not join again as %s: add the line "
                   "`name: %s` to its configuration",
                   name, name);
    }
}

/* A stopped node cannot tell whether the others are stopped too, as its upgrade needs. A node that
 * has never run, or has a new cluster's commands, has no level yet. */
static enum error check_floor(const struct config *config, struct start_check *check,
                              struct reason *why)
{
    if (level_file_has_floor(config->data_dir) || cluster_files_has_bootstrap(config->data_dir) ||
        !data_path_exists(config->data_dir, "log/vote")) {
        return OK;
    }
    if (check->data_state.is_running) {
        return member_probe_level(&check->data_state, why);
    }
    reason_set(&check->warning,
               "this node's cluster seems older than version 0.%u. The node then serves no clients "
               "until all nodes are upgraded, so stop and upgrade them all now",
               LEVEL_FLOOR);
    return OK;
}

static enum error check_member(const struct config *config, struct start_check *check,
                               struct reason *why)
{
    struct data_state *data_state = &check->data_state;
    enum error error = cluster_check_name(config, data_state, why);

    error = error != OK ? error : level_file_check(config->data_dir, why);
    if (error == OK && data_state->kind == DATA_MEMBER) {
        error = check_floor(config, check, why);
        member_probe_if_moved(data_state);
    }
    if (error != OK) {
        return error;
    }
    if (data_state->kind == DATA_MEMBER) {
        warn_of_other_name(config, check);
    } else if (cluster_joins_again(config, data_state)) {
        reason_set(&check->warning,
                   "%.400s. When it starts, the node joins again, if the other nodes have a quorum",
                   data_state->finding.text);
    } else {
        return refuse(config, check, why);
    }
    return OK;
}

static enum error check_files(const struct config *config, struct start_check *check,
                              struct node_identity *identity, struct reason *why)
{
    data_state_read(config->data_dir, &check->data_state);
    *identity = check->data_state.identity;
    if (algorithms_check(why) != OK) {
        return ERROR_UNSUPPORTED;
    }
    if (config->file[0] != '\0' && faccessat(AT_FDCWD, config->file, R_OK, AT_EACCESS) != 0 &&
        errno == EACCES) {
        return fail(why, ERROR_DENIED,
                    "user %u, who runs the node, may not read %s: correct its owner or mode",
                    geteuid(), config->file);
    }
    if (data_state_is_vacant(&check->data_state)) {
        return check_vacant(config, check, identity, why);
    }
    return data_state_has_member(&check->data_state) ? check_member(config, check, why)
                                                     : refuse(config, check, why);
}

enum error start_check_run(const struct config *config, struct start_check *out, struct reason *why)
{
    const struct data_state *data_state = &out->data_state;
    struct node_identity identity;
    struct reason port;
    enum error error, of_ports;

    out->advice = out->warning = (struct reason){""};
    service_user_enter(service_user_of_start(config));
    error = check_files(config, out, &identity, why);
    service_user_leave();
    /* A used port would prevent any first start, too. The service may use ports below 1024. */
    if ((error != OK && error != ERROR_NOT_FOUND) || data_state->is_running ||
        (data_state_has_member(data_state) && !data_state->has_identity)) {
        return error;
    }
    of_ports = start_check_ports(config, &identity, &port);
    if (of_ports == OK) {
        return error;
    }
    *why = port;
    out->advice = (struct reason){""};
    if (of_ports != ERROR_BUSY && data_state->kind == DATA_MEMBER) {
        reason_set(
            &out->advice,
            "If the address of this machine has changed, run `caisson node move`, or correct "
            "the configuration");
    }
    return of_ports == ERROR_NOT_FOUND ? ERROR_IO : of_ports;
}
