#include "cli/backup/restore_installed.h"

#include "cli/backup/restore.h"
#include "cli/installed_service.h"
#include "cli/place.h"
#include "node/cluster/data_state.h"

#include <string.h>

static enum error check_directory(struct installed_restore *restore,
                                  const struct data_state *data_state, struct reason *why)
{
    struct reason use;
    enum error error;

    if (!data_state_has_member(data_state)) {
        return data_state_is_vacant(data_state) || data_state->kind == DATA_RESTORING
                   ? OK
                   : data_state_fail(data_state, restore->node.config.file, why);
    }
    error = installed_check_unused(&restore->node, data_state, &use);
    restore->is_unused = error == OK;
    if (error == OK || restore->is_forced) {
        return OK;
    }
    return fail(why, error,
                "%.350s. To replace it with the backup, add --force. To change only its address, "
                "run `caisson node move`",
                use.text);
}

static enum error find_host(struct installed_restore *restore, const struct node_identity *old,
                            struct reason *why)
{
    struct installed_plan *plan = &restore->plan;

    if (restore->address != NULL) {
        return own_address_parse(restore->address, plan->host, why);
    }
    if (old != NULL && cli_place_keeps_host(old, NULL)) {
        memcpy(plan->host, plan->old_host, sizeof plan->host);
        return OK;
    }
    return own_address_only(plan->host, why);
}

enum error installed_restore_plan(struct installed_restore *restore, struct reason *why)
{
    struct cluster_files *files = &restore->restoring->cluster.files;
    const struct node_identity *old = NULL;
    struct data_state data_state;
    struct config named;
    enum error error;

    cluster_files_init(files);
    installed_data_state(&restore->node, &data_state);
    error = check_directory(restore, &data_state, why);
    if (data_state.has_identity) {
        address_host(data_state.identity.raft_address, restore->plan.old_host);
        old = restore->is_unused || data_state.kind == DATA_CLONED ? NULL : &data_state.identity;
    }
    error = error != OK ? error : find_host(restore, old, why);
    if (error == OK && restore->name != NULL) {
        config_init(&named);
        error = config_set(&named, "name", restore->name, why);
        memcpy(restore->plan.name, named.name, sizeof restore->plan.name);
    }
    error = error != OK ? error
                        : installed_plan_member(&restore->node, old, &restore->plan, files, why);
    /* A restored cluster starts with one site and no zones, whatever this machine had. */
    files->labels = (struct label_change){.votes = VOTES_KEEP};
    return error;
}

/* Only the node's user can judge the member, so that user gives it up. */
static enum error give_up_member(const struct installed_restore *restore, struct reason *why)
{
    const struct installed *node = &restore->node;
    struct data_state data_state;
    struct cluster_files files;
    enum error error = OK;

    installed_data_state(node, &data_state);
    if (!data_state_has_member(&data_state)) {
        return OK;
    }
    if (!restore->is_forced) { /* Its service was running until now. */
        error = installed_check_unused(node, &data_state, why);
    }
    cluster_files_init(&files);
    memcpy(files.directory, node->config.data_dir, sizeof files.directory);
    files.gives_up = true;
    service_user_enter(node->user);
    error = error != OK ? error : cluster_files_claim(&files, why);
    service_user_leave();
    cluster_files_release(&files);
    if (error == OK && restore->is_unused) {
        installed_password_set_aside(node);
    }
    return error;
}

/* It runs as root, because the node's user may not be able to read the backup. */
static enum error run(void *data, struct reason *why)
{
    struct installed_restore *restore = data;
    const struct installed *node = &restore->node;
    struct reason later;
    enum error error = give_up_member(restore, why), of_owner;

    error = error != OK ? error
                        : backup_restoring_run(restore->restoring, &restore->n_missing, why);
    cluster_restore_release(&restore->restoring->cluster);
    of_owner =
        service_user_hand_over(node->user, node->config.data_dir, error == OK ? why : &later);
    error = error != OK ? error : of_owner;
    error = error != OK ? error : installed_configure(node, &restore->plan, why);
    if (error == OK && restore->restoring->cluster.admin_password != NULL) {
        installed_password_set_aside(node);
    }
    if (error == OK) {
        installed_password_forget(node);
    }
    return error;
}

enum error installed_restore_run(struct installed_restore *restore, struct reason *why)
{
    struct installed_change change = {.config = &restore->plan.config,
                                      .identity = &restore->restoring->cluster.files.identity,
                                      .run = run,
                                      .data = restore,
                                      .is_long = true,
                                      .ready_ms = INSTALLED_READY_MS};
    enum error error = backup_restoring_check(restore->restoring, why);

    error = error != OK ? error : installed_change(&restore->node, &change, why);
    restore->is_restored = change.is_made;
    restore->is_started = change.is_started;
    return error;
}
