#include "cli/login/docker_config.h"

#include "base/base64.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "cli/cli.h"
#include "cli/json_file.h"
#include "cli/options.h"
#include "cli/report.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

constexpr size_t AUTH_MAX = 16 * 1024;

static void docker_path(char path[PATH_MAX])
{
    const char *directory = cli_variable("DOCKER_CONFIG"), *home = cli_variable("HOME");

    if (directory != NULL) {
        snprintf(path, PATH_MAX, "%s/config.json", directory);
    } else {
        snprintf(path, PATH_MAX, "%s/.docker/config.json", home != NULL ? home : "");
    }
}

static void podman_path(char path[PATH_MAX])
{
    const char *file = cli_variable("REGISTRY_AUTH_FILE"), *run = cli_variable("XDG_RUNTIME_DIR");
    const char *home = cli_variable("HOME");

    if (file != NULL) {
        snprintf(path, PATH_MAX, "%s", file);
    } else if (run != NULL) {
        snprintf(path, PATH_MAX, "%s/containers/auth.json", run);
    } else {
        snprintf(path, PATH_MAX, "%s/.config/containers/auth.json", home != NULL ? home : "");
    }
}

/* --- one file --------------------------------------------------------------------------------- */

/* A member that is an object; created if need be. */
static json_t *member(json_t *config, const char *name)
{
    json_t *object = json_object_get(config, name);

    if (!json_is_object(object)) {
        object = json_object();
        json_object_set_new(config, name, object);
    }
    return object;
}

/* Set the file's entries for the host. helper, auth: NULL removes the entry. */
static void set_host(json_t *config, const char *host, const char *helper, const char *auth)
{
    if (helper != NULL) {
        json_object_set_new(member(config, "credHelpers"), host, json_string(helper));
    } else {
        (void)json_object_del(json_object_get(config, "credHelpers"), host);
    }
    if (auth != NULL) {
        json_object_set_new(member(config, "auths"), host, json_pack("{s:s}", "auth", auth));
    } else {
        (void)json_object_del(json_object_get(config, "auths"), host);
    }
}

/* Remove the file's entries for the host that have these values. */
static void unset_host(json_t *config, const char *host, const char *helper, const char *auth)
{
    json_t *helpers = json_object_get(config, "credHelpers"),
           *auths = json_object_get(config, "auths");
    const char *its_helper = json_member_string(helpers, host);
    const char *its_auth = json_member_string(json_object_get(auths, host), "auth");

    if (its_helper != NULL && strcmp(its_helper, helper) == 0) {
        (void)json_object_del(helpers, host);
    }
    if (its_auth != NULL && auth != NULL && strcmp(its_auth, auth) == 0) {
        (void)json_object_del(auths, host);
    }
}

static bool has_host(const char *path, const char *host)
{
    json_t *config = NULL;
    bool has = json_file_exists(path) && json_file_read(path, &config) == CLI_OK &&
               (json_object_get(json_object_get(config, "credHelpers"), host) != NULL ||
                json_object_get(json_object_get(config, "auths"), host) != NULL);

    json_decref(config);
    return has;
}

/* The arguments of set_host(), or of unset_host(). */
struct entry {
    const char *host, *helper, *auth;
    bool is_removed;
};

static int change_locked(const char *path, const struct entry *entry)
{
    bool stores_key = entry->auth != NULL && !entry->is_removed;
    json_t *config, *before;
    int code = json_file_read(path, &config);

    if (code != CLI_OK) {
        return code;
    }
    before = json_deep_copy(config);
    if (stores_key && json_member_string(config, "credsStore") != NULL) {
        /* Docker would ignore the entry. */
        code =
            cli_fail(CLI_FAILED,
                     "%s keeps logins in '%s': link this program as docker-credential-" HELPER_NAME
                     " into a directory of PATH, and log in without --store",
                     path, json_member_string(config, "credsStore"));
    } else {
        (entry->is_removed ? unset_host : set_host)(config, entry->host, entry->helper,
                                                    entry->auth);
    }
    if (code == CLI_OK && !json_equal(config, before)) {
        if (stores_key) { /* Otherwise an existing file would keep its mode. */
            (void)chmod(path, 0600);
        }
        code = json_file_write(path, config);
    }
    json_decref(before);
    json_decref(config);
    return code;
}

static int change_file(const char *path, const struct entry *entry)
{
    int lock, code;

    if (entry->is_removed && !json_file_exists(path)) {
        return CLI_OK;
    }
    code = json_file_lock(path, &lock);
    if (code == CLI_OK) {
        code = change_locked(path, entry);
        json_file_unlock(lock);
    }
    return code;
}

/* --- both files ------------------------------------------------------------------------------- */

static int change_files(const struct entry *entry)
{
    char path[PATH_MAX];
    int code;

    docker_path(path);
    code = change_file(path, entry);
    podman_path(path);
    /* With REGISTRY_AUTH_FILE, podman reads no other file. */
    if (code == CLI_OK &&
        (cli_variable("REGISTRY_AUTH_FILE") != NULL || has_host(path, entry->host))) {
        code = change_file(path, entry);
    }
    return code;
}

/* The same, with this login as the entry's auth. */
static int change_login(struct entry entry, const char *user, const char *password)
{
    struct buffer plain, auth;
    int code;

    buffer_init(&plain, AUTH_MAX);
    buffer_init(&auth, 2 * AUTH_MAX);
    buffer_print(&plain, "%s:%s", user, password);
    base64_encode(buffer_view(&plain), &auth);
    entry.auth = buffer_string(&auth);
    code = buffer_status(&plain) == OK
               ? change_files(&entry)
               : cli_fail(CLI_FAILED, "the key of %s is too long", entry.host);
    memory_wipe(plain.data, plain.size);
    memory_wipe(auth.data, auth.size);
    buffer_release(&plain);
    buffer_release(&auth);
    return code;
}

int docker_config_use_helper(const char *host)
{
    return change_files(&(struct entry){.host = host, .helper = HELPER_NAME});
}

int docker_config_store(const char *host, const char *user, const char *password)
{
    return change_login((struct entry){.host = host}, user, password);
}

int docker_config_forget(const char *host, const char *user, const char *password)
{
    const struct entry entry = {.host = host, .helper = HELPER_NAME, .is_removed = true};

    return password != NULL ? change_login(entry, user, password) : change_files(&entry);
}

bool docker_config_has(const char *host)
{
    char docker[PATH_MAX], podman[PATH_MAX];

    docker_path(docker);
    podman_path(podman);
    return has_host(docker, host) || has_host(podman, host);
}

bool docker_config_find(const char *host, char **user, char **password)
{
    char path[PATH_MAX];
    struct buffer plain;
    const char *auth = NULL;
    json_t *config = NULL;
    ptrdiff_t colon = -1;

    docker_path(path);
    if (json_file_exists(path) && json_file_read(path, &config) == CLI_OK) {
        auth = json_member_string(json_object_get(json_object_get(config, "auths"), host), "auth");
    }
    buffer_init(&plain, AUTH_MAX);
    if (auth != NULL && base64_decode(bytes_of_string(auth), BASE64_LOOSE, &plain) == OK) {
        colon = bytes_find(buffer_view(&plain), ':');
    }
    if (colon > 0) {
        *user = bytes_to_string(bytes_slice(buffer_view(&plain), 0, (size_t)colon));
        *password =
            bytes_to_string(bytes_slice(buffer_view(&plain), (size_t)colon + 1, plain.size));
    }
    memory_wipe(plain.data, plain.size);
    buffer_release(&plain);
    json_decref(config);
    return colon > 0;
}
