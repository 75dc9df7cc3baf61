#include "cli/installed.h"

#include "base/address.h"
#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/tls/tls.h"
#include "base/tls/tls_clock.h"
#include "base/tls/tls_context.h"
#include "cli/own_address.h"
#include "cli/report.h"
#include "node/cluster/file_modes.h"
#include "node/cluster/files.h"
#include "node/core/client_tls.h"
#include "node/core/config.h"
#include "node/core/config_edit.h"
#include "node/core/config_tls.h"
#include "node/core/secret_file.h"

#include <errno.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define CONFIG_FILE_MAX  (64u * 1024)
#define PEM_MAX          (1u << 20)
#define CERTIFICATE_FILE "tls.crt"
#define KEY_FILE         "tls.key"
#define SERVICE          "caisson.service"
#define START_WAIT_MS    60000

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

    /* A wildcard does not tell clients where the node is. Unlike advertise, address has no port, so
     * it stays correct when the user changes the port in listen. */
    if (error == OK && (listeners.new != places->new || config->address[0] != '\0' ||
                        (config->advertise[0] == '\0' && address_is_wildcard(config->listen)))) {
        error = set(node, text, "address", places->new, why);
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

/* --- the certificate for clients -------------------------------------------------------------- */

/* Is path the file with this name next to the configuration file? */
static bool is_own_file(const struct installed *node, const char *path, const char *name)
{
    char directory[PATH_MAX], own[2 * PATH_MAX];

    (void)split(node, directory);
    snprintf(own, sizeof own, "%s/%s", directory, name);
    return strcmp(path, own) == 0;
}

static enum error check_is_usable(const struct config *trial, struct tls_context *context,
                                  struct reason *why)
{
    struct tls_period period;
    struct buffer hosts;
    bool has_hosts;

    tls_context_hosts(context, &hosts);
    has_hosts = hosts.size > 0;
    buffer_release(&hosts);
    if (!has_hosts) {
        return fail(why, ERROR_INVALID,
                    "the certificate %s is not valid for any host name, so clients reject it: use "
                    "the registry's certificate, not that of its CA",
                    trial->tls_certificate);
    }
    if (!client_tls_is_late(trial, context, why)) {
        return OK;
    }
    tls_context_period(context, &period);
    if (tls_period_has_ended(&period, tls_clock_ms())) {
        return ERROR_INVALID;
    }
    cli_note("warning: %s", why->text);
    return OK;
}

enum error installed_use_certificate(struct installed *node, const char *certificate,
                                     const char *key, struct reason *why)
{
    struct tls_context *context = NULL;
    struct config trial;
    enum error error;

    /* A repeated command finds the files of its first attempt. */
    if (config_has_tls(&node->config) &&
        !(is_own_file(node, node->config.tls_certificate, CERTIFICATE_FILE) &&
          is_own_file(node, node->config.tls_key, KEY_FILE))) {
        return fail(why, ERROR_EXISTS,
                    "%s already configures TLS: omit --tls-certificate and --tls-key", node->path);
    }
    config_init(&trial);
    error = config_set(&trial, "tls.certificate", certificate, why);
    error = error != OK ? error : config_set(&trial, "tls.key", key, why);
    error = error != OK ? error : client_tls_open(&trial, &context, why);
    if (error != OK) {
        return error;
    }
    error = check_is_usable(&trial, context, why);
    tls_context_release(context);
    if (error != OK) {
        return error;
    }
    node->certificate = certificate;
    node->key = key;
    return OK;
}

/* Copy a file next to the configuration file, with the node's group. The copy is private until it
 * has that group. */
static enum error copy_in(const struct installed *node, const char *source, const char *name,
                          mode_t mode, struct reason *why)
{
    char directory[PATH_MAX], path[2 * PATH_MAX];
    struct buffer content;
    enum error error = durable_read("", source, PEM_MAX, &content, why);

    (void)split(node, directory);
    snprintf(path, sizeof path, "%s/%s", directory, name);
    error = error != OK ? error : durable_write(directory, name, 0600, buffer_view(&content), why);
    secret_release(&content);
    if (error == OK && (chown(path, (uid_t)-1, node->gid) != 0 || chmod(path, mode) != 0)) {
        error = fail_errno(why, errno, "cannot let the node read %s", path);
    }
    return error;
}

static enum error set_certificate(struct installed *node, struct buffer *text, struct reason *why)
{
    char directory[PATH_MAX], section[3 * PATH_MAX];
    enum error error = copy_in(node, node->certificate, CERTIFICATE_FILE, 0644, why);

    error = error != OK ? error : copy_in(node, node->key, KEY_FILE, 0640, why);
    if (error != OK || config_has_tls(&node->config)) {
        return error;
    }
    (void)split(node, directory);
    snprintf(section, sizeof section,
             "{certificate: '%s/" CERTIFICATE_FILE "', key: '%s/" KEY_FILE "'}", directory,
             directory);
    error = config_edit_set(text, "tls", section, why);
    if (error != OK) {
        reason_prefix(why, "%s: cannot set tls", node->path);
        return error;
    }
    return set(node, text, "metrics_login", "true", why);
}

/* --- all changes ------------------------------------------------------------------------------ */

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
    if (error == OK && node->certificate != NULL) {
        error = set_certificate(node, &text, why);
    }
    if (error == OK && !bytes_equal(buffer_view(&text), buffer_view(&old))) {
        error = durable_replace(directory, file, buffer_view(&text), why);
    }
    buffer_release(&text);
    buffer_release(&old);
    return error;
}
