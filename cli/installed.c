#include "cli/installed.h"

#include "base/address.h"
#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/durable.h"
#include "base/error.h"
#include "cli/own_address.h"
#include "node/cluster/file_modes.h"
#include "node/cluster/files.h"
#include "node/core/config.h"
#include "node/core/config_edit.h"

#include <errno.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define CONFIG_FILE_MAX (64u * 1024)
#define SERVICE         "caisson.service"
#define START_WAIT_MS   60000

/* --- the directory and its owner -------------------------------------------------------------- */

/* The directory of the configuration file; returns the file's name in it. */
static const char *split(const struct installed *node, char directory[PATH_MAX])
{
    const char *slash = strrchr(node->path, '/');

    CHECK(slash != NULL);
    snprintf(directory, PATH_MAX, "%.*s", slash == node->path ? 1 : (int)(slash - node->path),
             node->path);
    return slash + 1;
}

enum error installed_open(struct installed *node, const char *path, struct reason *why)
{
    bool is_default = path == NULL;
    char directory[PATH_MAX];
    struct stat owner;
    enum error error;

    *node = (struct installed){0};
    if (realpath(is_default ? INSTALLED_CONFIG : path, node->path) == NULL) {
        return fail_errno(why, errno, "%s", is_default ? INSTALLED_CONFIG : path);
    }
    (void)split(node, directory);
    if (access(directory, W_OK) != 0) {
        return fail(why, ERROR_DENIED, "this command changes %s: run it as root", node->path);
    }
    config_init(&node->config);
    error = config_load(&node->config, node->path, why);
    if (error != OK) {
        return error;
    }
    error = file_modes_owner(node->config.data_dir, &owner, why);
    if (error != OK) {
        return error;
    }
    node->uid = owner.st_uid;
    node->gid = owner.st_gid;
    node->is_service = is_default && access("/run/systemd/system", F_OK) == 0;
    return OK;
}

/* Changes only the effective user, so that root can change back. */
void installed_as_owner(const struct installed *node)
{
    if (getuid() == 0) {
        CHECK(setegid(node->gid) == 0 && seteuid(node->uid) == 0);
    }
}

void installed_as_self(const struct installed *node)
{
    (void)node;
    if (getuid() == 0) {
        CHECK(seteuid(0) == 0 && setegid(getgid()) == 0);
    }
}

bool installed_password(const struct installed *node, char path[PATH_MAX])
{
    char directory[PATH_MAX];

    (void)split(node, directory);
    return snprintf(path, PATH_MAX, "%s/admin-password", directory) < PATH_MAX &&
           access(path, F_OK) == 0;
}

/* --- the service ------------------------------------------------------------------------------ */

/* ERROR_BUSY: a process uses the data directory. */
static enum error check_lock(const struct installed *node, struct reason *why)
{
    enum error error;
    int lock = -1;

    installed_as_owner(node);
    error = durable_lock(node->config.data_dir, &lock, why);
    if (lock >= 0) {
        close(lock);
    }
    installed_as_self(node);
    return error;
}

/* Run systemctl VERB caisson.service, which may block. */
static enum error run_systemctl(const char *verb, const char *option, struct reason *why)
{
    char program[] = "systemctl", service[] = SERVICE, words[2][16];
    char *const arguments[] = {program, words[0], words[1], service, NULL};
    int status = 0, rv;
    pid_t pid;

    snprintf(words[0], sizeof words[0], "%s", verb);
    snprintf(words[1], sizeof words[1], "%s", option);
    rv = posix_spawnp(&pid, program, NULL, NULL, arguments, environ);
    if (rv != 0) {
        return fail_errno(why, rv, "systemctl");
    }
    while (waitpid(pid, &status, 0) < 0 && errno == EINTR) {
    }
    return WIFEXITED(status) && WEXITSTATUS(status) == 0
               ? OK
               : fail(why, ERROR_UNAVAILABLE,
                      "systemctl %s " SERVICE " failed; run journalctl -u caisson to see why",
                      verb);
}

enum error installed_peek(const struct installed *node, struct catalog_counts *out,
                          struct reason *why)
{
    char directory[PATH_MAX];
    /* Read before the catalog: the bootstrap file is removed once its commands are in the
     * catalog. */
    bool is_new = cluster_files_has_bootstrap(node->config.data_dir);
    enum error error = check_lock(node, why);

    if (error != OK && error != ERROR_BUSY) {
        return error;
    }
    snprintf(directory, sizeof directory, "%s/meta", node->config.data_dir);
    installed_as_owner(node);
    error = catalog_peek(directory, error == ERROR_BUSY, out, why);
    installed_as_self(node);
    if (error == OK && out->members == 0 && !is_new) {
        error = fail(why, ERROR_UNAVAILABLE,
                     "the node in %s has not read its log yet, or has not reached its cluster: "
                     "start it, and try again when it is ready",
                     node->config.data_dir);
    }
    return error;
}

/* Ignore signals while the service is stopped, because nobody else would start it again. */
static void hold_signals(bool is_held)
{
    static const int signals[] = {SIGINT, SIGTERM, SIGHUP};

    for (size_t i = 0; i < sizeof signals / sizeof signals[0]; i++) {
        CHECK(signal(signals[i], is_held ? SIG_IGN : SIG_DFL) != SIG_ERR);
    }
}

enum error installed_stop(struct installed *node, struct reason *why)
{
    enum error error;

    if (node->is_service) {
        hold_signals(true);
        node->is_stopped = true;
        error = run_systemctl("stop", "--quiet", why);
        if (error != OK) {
            return error;
        }
    }
    error = check_lock(node, why);
    return error != ERROR_BUSY ? error
                               : fail(why, ERROR_BUSY,
                                      "the node in %s is running, but not under systemd: stop it, "
                                      "repeat this command, then start it again",
                                      node->config.data_dir);
}

/* systemd restarts a failing node forever, so `systemctl start` might never return. */
static enum error wait_until_active(struct reason *why)
{
    uint64_t end_ms = clock_monotonic_ms() + START_WAIT_MS;

    while (run_systemctl("is-active", "--quiet", why) != OK) {
        if (clock_monotonic_ms() >= end_ms) {
            return fail(why, ERROR_UNAVAILABLE,
                        "the node failed to start; run journalctl -u caisson to see why");
        }
        usleep(100 * 1000);
    }
    return OK;
}

enum error installed_start(struct installed *node, bool *is_started, struct reason *why)
{
    enum error error = node->is_service ? run_systemctl("start", "--no-block", why) : OK;

    if (node->is_stopped) {
        hold_signals(false);
        node->is_stopped = false;
    }
    if (error == OK && node->is_service) {
        error = wait_until_active(why);
    }
    *is_started = node->is_service && error == OK;
    return error;
}

/* --- the configuration ------------------------------------------------------------------------ */

/* Set one key, both in the file's text and in the parsed configuration. */
static enum error set(struct installed *node, struct buffer *text, const char *key,
                      const char *value, struct reason *why)
{
    enum error error = config_set(&node->config, key, value, why);

    if (error == OK) {
        error = config_edit_set(text, key, value, why);
    }
    if (error != OK) {
        reason_prefix(why, "%s: cannot set %s: %s", node->path, key, value);
    }
    return error;
}

/* The node's old and new host. */
struct places {
    const char *old, *new;
};

static bool is_outdated(const char *address, const struct places *places)
{
    char host[HOST_MAX];

    if (address[0] == '\0') {
        return false;
    }
    address_host(address, host);
    return address_is_loopback(address) || strcmp(host, places->old) == 0;
}

/* Change the host of an address in the file, if the address is set and outdated. */
static enum error move(struct installed *node, struct buffer *text, const char *key,
                       const char *present, const struct places *places, struct reason *why)
{
    char address[ADDRESS_MAX];

    if (!is_outdated(present, places)) {
        return OK;
    }
    address_at(places->new, present, address);
    return set(node, text, key, address, why);
}

/* Open the listener to other machines. Clients on this machine keep their access. */
static enum error open_listener(struct installed *node, struct buffer *text,
                                const struct places *places, struct reason *why)
{
    char address[ADDRESS_MAX];
    enum error error = OK;

    address_at(places->new, node->config.listen, address);
    if (!address_is_loopback(node->config.listen) || address_is_loopback(address)) {
        return move(node, text, "listen", node->config.listen, places, why);
    }
    if (node->config.open) {
        error = set(node, text, "open", "loopback", why);
    }
    address_at(places->new[0] == '[' ? "[::]" : "0.0.0.0", node->config.listen, address);
    return error == OK ? set(node, text, "listen", address, why) : error;
}

/* A host name goes into the key "address", and the node then listens on all addresses. */
static enum error set_addresses(struct installed *node, struct buffer *text,
                                const struct places *places, struct reason *why)
{
    const struct places listeners = {places->old, address_listen_host(places->new)};
    const struct config *config = &node->config;
    enum error error = open_listener(node, text, &listeners, why);

    if (error == OK && (listeners.new != places->new || config->address[0] != '\0')) {
        error = set(node, text, "address", places->new, why);
    }
    if (error == OK && config->address[0] == '\0' && config->advertise[0] == '\0' &&
        address_is_wildcard(config->listen)) {
        char address[ADDRESS_MAX];

        address_at(places->new, config->listen, address);
        error = set(node, text, "advertise", address, why);
    }
    if (error == OK) {
        error = move(node, text, "advertise", config->advertise, places, why);
    }
    if (error == OK) {
        error = move(node, text, "raft_listen", config->raft_listen, &listeners, why);
    }
    return error == OK ? move(node, text, "data_listen", config->data_listen, &listeners, why)
                       : error;
}

enum error installed_configure(struct installed *node, const char *old_host, const char *host,
                               const char *name, struct reason *why)
{
    const struct places places = {old_host, host};
    const struct config *config = &node->config;
    char directory[PATH_MAX];
    const char *file = split(node, directory);
    struct buffer text, old;
    enum error error = durable_read(directory, file, CONFIG_FILE_MAX, &old, why);

    buffer_init(&text, CONFIG_FILE_MAX);
    buffer_append(&text, buffer_view(&old));
    if (error == OK) {
        error = set_addresses(node, &text, &places, why);
    }
    if (error == OK && name[0] != '\0' && config->name[0] != '\0' &&
        strcmp(name, config->name) != 0) {
        error = set(node, &text, "name", name, why);
    }
    if (error == OK && !bytes_equal(buffer_view(&text), buffer_view(&old))) {
        error = durable_replace(directory, file, buffer_view(&text), why);
    }
    buffer_release(&text);
    buffer_release(&old);
    return error;
}
