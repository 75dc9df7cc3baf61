#ifndef CLI_INSTALLED_H
#define CLI_INSTALLED_H

#include "base/error.h"
#include "node/core/config.h"
#include "store/catalog/catalog_read.h"

#include <limits.h>
#include <stdbool.h>
#include <sys/types.h>

/* The node that a package installed on this machine: its configuration file, data directory and
 * service. For commands that root runs to change the node as a whole:
 *
 * installed_open --> look --> installed_stop --> change --> installed_start
 *
 * Between installed_as_owner() and installed_as_self(), files in the data directory are read and
 * written as its owner. */

#define INSTALLED_CONFIG "/etc/caisson/caisson.yaml"

struct installed {
    char path[PATH_MAX]; /* The configuration file's path, with symbolic links resolved. */
    struct config config;
    /* Private. */
    uid_t uid;
    gid_t gid;
    bool is_service;               /* systemd runs it. */
    bool is_stopped;               /* By installed_stop(). */
    const char *certificate, *key; /* From installed_use_certificate(), or NULL. */
};

/* path: NULL for INSTALLED_CONFIG. ERROR_NOT_FOUND: the file does not exist; ERROR_DENIED: this
 * user may not change it; ERROR_INVALID. */
enum error installed_open(struct installed *node, const char *path, struct reason *why) MUST_USE;
void installed_as_owner(const struct installed *node);
void installed_as_self(const struct installed *node);

/* Count the content of its catalog (see catalog_peek()), whether the node runs or not.
 * ERROR_UNAVAILABLE also if the catalog is empty although the registry is not new. */
enum error installed_peek(const struct installed *node, struct catalog_counts *out,
                          struct reason *why) MUST_USE;
/* After OK, no process uses the data directory, and signals to this process are ignored until
 * installed_start(). ERROR_BUSY: the node runs without systemd, so the user has to stop it. */
enum error installed_stop(struct installed *node, struct reason *why) MUST_USE;
/* Checks a certificate for clients and its key, and changes nothing yet. installed_configure() then
 * copies the two files next to the configuration file, and turns on TLS and metrics_login unless
 * TLS is on already. The paths are borrowed until then. ERROR_EXISTS: the configuration names
 * another source of certificates. Other errors: the files cannot be used. */
enum error installed_use_certificate(struct installed *node, const char *certificate,
                                     const char *key, struct reason *why) MUST_USE;
/* Set the host at which clients and members reach the node, and its name ("": keep it). Addresses
 * at old_host change to host. Loopback listeners are opened to the network, and "open: true" then
 * becomes "open: loopback". Other settings stay. */
enum error installed_configure(struct installed *node, const char *old_host, const char *host,
                               const char *name, struct reason *why) MUST_USE;
/* Start the service, also after a failed change. Without systemd, *is_started is false.
 * ERROR_UNAVAILABLE. */
enum error installed_start(struct installed *node, bool *is_started, struct reason *why) MUST_USE;
/* The path of the file with the first password of 'admin', which the package wrote. False: there is
 * none. */
bool installed_password(const struct installed *node, char path[PATH_MAX]);

#endif
