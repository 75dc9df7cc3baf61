#include "cli/installed.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/durable.h"
#include "cli/report.h"
#include "node/cluster/data_path.h"
#include "node/cluster/data_state.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PASSWORD_FILE "admin-password"

enum error installed_open(struct installed *node, const char *path, struct reason *why)
{
    const char *file = path != NULL ? path : INSTALLED_CONFIG, *slash;
    enum error error;

    *node = (struct installed){.is_service = path == NULL && service_user_has_unit(file)};
    if (realpath(file, node->path) == NULL) {
        return fail_errno(why, errno, "%s", file);
    }
    slash = strrchr(node->path, '/');
    CHECK(slash != NULL);
    snprintf(node->folder, sizeof node->folder, "%.*s",
             slash == node->path ? 1 : (int)(slash - node->path), node->path);
    if (access(node->folder, W_OK) != 0 && (path == NULL || access(node->path, R_OK) != 0)) {
        return fail(why, ERROR_DENIED, "this command changes %s: run it as root", node->path);
    }
    config_init(&node->config);
    error = config_load(&node->config, file, why);
    if (error == OK) {
        error = (node->is_service ? service_user_of_package
                                  : service_user_of_files)(node->config.data_dir, &node->user, why);
    }
    return error == ERROR_NOT_FOUND ? ERROR_INVALID : error; /* A file that it names is missing. */
}

/* --- its registry ----------------------------------------------------------------------------- */

void installed_data_state(const struct installed *node, struct data_state *out)
{
    service_user_enter(node->user);
    data_state_read(node->config.data_dir, out);
    service_user_leave();
}

enum error installed_peek(const struct installed *node, const struct data_state *data_state,
                          struct catalog_peek *peek, struct reason *why)
{
    char directory[DATA_PATH_SIZE];
    /* Read before the catalog: the bootstrap file is removed once its commands are in the
     * catalog. */
    bool is_new = cluster_files_has_bootstrap(node->config.data_dir);
    enum error error;

    data_path_join(node->config.data_dir, "meta", directory);
    service_user_enter(node->user);
    error = catalog_peek(directory, data_state->is_running, peek, why);
    service_user_leave();
    if (error == OK && peek->members == 0 && !is_new) {
        error = fail(why, ERROR_UNAVAILABLE,
                     "the node in %s has not read its log yet, or has not reached its cluster: "
                     "start it, and try again when it is ready",
                     node->config.data_dir);
    }
    return error;
}

/* After OK, *is_untouched says whether no client has changed it at all. */
static enum error check_unused(const struct installed *node, const struct data_state *data_state,
                               bool *is_untouched, struct reason *why)
{
    const char *directory = node->config.data_dir;
    /* A node that was stopped while it replayed its log may have blobs that its catalog does not
     * list yet. */
    bool has_blobs = data_path_has_files(directory, "blobs");
    struct catalog_peek counts = {};
    enum error error;

    PRE(data_state_has_member(data_state));
    if (data_state->kind != DATA_MEMBER) {
        return fail(why, ERROR_EXISTS, "%s has a node that was in use (%.300s)", directory,
                    data_state->finding.text);
    }
    if (!has_blobs && cluster_files_never_ran(directory)) {
        *is_untouched = true;
        return OK;
    }
    error = installed_peek(node, data_state, &counts, why);
    *is_untouched = counts.is_untouched;
    if (error != OK || (!has_blobs && counts.members <= 1 && counts.users <= 1 &&
                        counts.repositories == 0 && counts.blobs == 0 && counts.pipelines == 0)) {
        return error;
    }
    return fail(why, ERROR_EXISTS,
                "the registry in %s is in use (%" PRIu64 " repositor%s, %" PRIu64
                " user%s, %" PRIu64 " node%s)",
                directory, counts.repositories, counts.repositories == 1 ? "y" : "ies",
                counts.users, cli_plural((int64_t)counts.users), counts.members,
                cli_plural((int64_t)counts.members));
}

enum error installed_check_unused(const struct installed *node, const struct data_state *data_state,
                                  struct reason *why)
{
    bool is_untouched;

    return check_unused(node, data_state, &is_untouched, why);
}

enum error installed_check_untouched(const struct installed *node,
                                     const struct data_state *data_state, struct reason *why)
{
    bool is_untouched = false;
    enum error error = check_unused(node, data_state, &is_untouched, why);

    if (error == OK && !is_untouched) {
        return fail(why, ERROR_EXISTS, "the registry in %s has been changed by a client",
                    node->config.data_dir);
    }
    return error;
}

/* --- the first password ----------------------------------------------------------------------- */

bool installed_password(const struct installed *node, char path[PATH_MAX])
{
    return snprintf(path, PATH_MAX, "%s/" PASSWORD_FILE, node->folder) < PATH_MAX &&
           access(path, F_OK) == 0;
}

enum error installed_password_write(const struct installed *node, const char *password,
                                    struct reason *why)
{
    return durable_write(node->folder, PASSWORD_FILE, 0600, bytes_of_string(password), why);
}

/* to: NULL removes the file. */
static void move_password(const struct installed *node, const char *from, const char *to)
{
    char source[2 * PATH_MAX], target[2 * PATH_MAX];

    snprintf(source, sizeof source, "%s/%s", node->folder, from);
    snprintf(target, sizeof target, "%s/%s", node->folder, to != NULL ? to : "");
    if (access(source, F_OK) == 0 && (to != NULL ? rename(source, target) : unlink(source)) != 0) {
        cli_note("%s belongs to the old registry: %s", source, strerror(errno));
    }
}

void installed_password_set_aside(const struct installed *node)
{
    move_password(node, PASSWORD_FILE, PASSWORD_FILE ".old");
}

void installed_password_put_back(const struct installed *node)
{
    move_password(node, PASSWORD_FILE ".old", PASSWORD_FILE);
}

void installed_password_forget(const struct installed *node)
{
    move_password(node, PASSWORD_FILE ".old", NULL);
}
