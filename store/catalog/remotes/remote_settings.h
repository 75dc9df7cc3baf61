#ifndef STORE_CATALOG_REMOTES_REMOTE_SETTINGS_H
#define STORE_CATALOG_REMOTES_REMOTE_SETTINGS_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>
#include <stdint.h>

/* The settings of a remote in the catalog, a JSON object. Times are in milliseconds and sizes in
 * bytes; people write "1m" and "200GiB", which the API translates. Missing members have the values
 * of remote_settings_default().
 *
 *   {"upstream": "https://registry-1.docker.io", "preset": "docker-hub", "serves": ["docker.io"],
 *    "credentials": "hub", "auth_hosts": ["auth.docker.io"], "fresh_ms": 60000,
 *    "fixed": ["#.#.#"], "allow": ["library/ **"], "deny": [], "rate": 0, "copies": 2,
 *    "direct": true, "offline": false,
 *    "keep": {"unused_ms": 2592000000, "bytes": 214748364800, "gone_ms": 7776000000}} */

constexpr unsigned REMOTE_NAMES_MAX = 64;
constexpr unsigned REMOTE_TEXT_MAX = 400;
constexpr uint64_t REMOTE_FOR_EVER = UINT64_MAX; /* For times and sizes: no limit. */

/* A list of texts; the settings own them. */
struct remote_names {
    const char *items[REMOTE_NAMES_MAX];
    size_t n;
};

struct remote_settings {
    /* Scheme, host and port, and a path if it has one; no '/' at the end. */
    const char *upstream;
    const char *preset;              /* "generic", "docker-hub", ... */
    const char *credentials;         /* A file in remote_credentials; "": none. */
    struct remote_names serves;      /* The remote is a mirror for these hosts: "docker.io". */
    struct remote_names auth_hosts;  /* Other hosts that may get the credentials. */
    struct remote_names fixed;       /* Patterns of tags that never move; '#': digits. */
    struct remote_names allow, deny; /* Patterns of upstream names; allow empty: all. */
    uint64_t fresh_ms;               /* How long a tag is cached. */
    uint64_t unused_ms;              /* Evict images not pulled for this long. */
    uint64_t max_bytes;              /* Beyond this, evict the least recently pulled. */
    uint64_t gone_ms;                /* How long to keep a tag that is gone upstream. */
    uint64_t rate;                   /* Bytes a second from the upstream; 0: no limit. */
    unsigned copies;                 /* How many copies of its content the cluster keeps. */
    bool is_direct;                  /* May people pull from it, or only promotions? */
    bool is_offline;                 /* Never contact the upstream. */
    json_t *json;                    /* Private: owns the texts. */
};

/* All texts are "": the caller must set upstream. */
void remote_settings_default(struct remote_settings *out);
/* Strict: unknown members, wrong types and values out of range are ERROR_INVALID with a sentence.
 * Release *out if it is OK. */
enum error remote_settings_read(struct bytes json, struct remote_settings *out, struct reason *why);
void remote_settings_release(struct remote_settings *settings);
/* Append the JSON for remote_settings_read(). */
void remote_settings_write(struct buffer *out, const struct remote_settings *settings);

/* May the remote have this upstream name ("library/nginx")? A pattern of deny wins over all of
 * allow; '*' stops at a slash, '**' does not. At Docker Hub, patterns match short names, too. */
bool remote_settings_allow(const struct remote_settings *settings, struct bytes upstream_name);
/* The same for `apply`, at the cluster's feature level. */
bool remote_settings_allow_at(unsigned level, const struct remote_settings *settings,
                              struct bytes upstream_name);
/* Does the remote serve this host? docker.io, index.docker.io and registry-1.docker.io are one. */
bool remote_settings_serve(const struct remote_settings *settings, struct bytes host);
/* The part of a served host that a remote with this upstream stands for: "acme" for the host
 * ghcr.io and "https://ghcr.io/acme". Empty: all of it. Borrowed from upstream. */
struct bytes remote_served_path(const char *upstream, struct bytes host);
/* Append the whole name of a repository of the remote: for Docker Hub, "hub/nginx" is
 * "hub/library/nginx". Use it before checking rights, cache and quotas. */
void remote_repository_whole(const struct remote_settings *settings, struct bytes repository,
                             struct buffer *out);
/* The upstream's name of a repository of a remote: "library/nginx" for "hub/library/nginx". */
struct bytes remote_upstream_name(struct bytes repository);

/* --- for other settings of the catalog -------------------------------------------------------- */

/* Refuse members of object that are not in allowed, which ends with NULL. place: the object's name
 * in errors, "the remote". */
enum error remote_check_members(const json_t *object, const char *place, const char *const *allowed,
                                struct reason *why);
/* Read a member that is a list of texts, borrowed from object; a missing one adds nothing. */
enum error remote_take_names(const json_t *object, const char *place, const char *key,
                             struct remote_names *out, struct reason *why);
void remote_put_names(json_t *object, const char *key, const struct remote_names *names);

#endif
