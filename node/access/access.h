#ifndef NODE_ACCESS_ACCESS_H
#define NODE_ACCESS_ACCESS_H

#include "base/bytes.h"
#include "base/error.h"
#include "node/core/config.h"
#include "node/core/control/control.h"
#include "node/core/route.h"
#include "store/catalog/access/users.h"
#include "store/catalog/command.h"

#include <jansson.h>
#include <uv.h>

/* Authentication and authorization. This module identifies the caller and decides on access,
 * which is denied by default. node/access/logins.h checks passwords, and node/access/decision.h
 * checks permissions.
 *
 * If this node's catalog denies a request, the node catches up with the log and decides again,
 * because another node may just have acknowledged the user, password or permission. */

struct catalog_txn;
struct logins;
struct worker;

/* The limit of concurrent refreshes. Beyond it, a denial is final. */
constexpr int ACCESS_REFRESHES_MAX = 64;

struct access_cache; /* One per node, shared by its workers. */

struct access_cache *access_cache_open(enum open_access open);
enum open_access access_openness(const struct access_cache *cache);
struct provider_failures;
struct provider_failures *access_provider_failures(struct access_cache *cache);
struct refusals;
struct refusals *access_refusals(struct access_cache *cache);
struct wanted;
struct wanted *access_wanted(struct access_cache *cache);
struct signature_cache;
struct signature_cache *access_signature_cache(struct access_cache *cache);
struct activity;
struct activity *access_activity(struct access_cache *cache);
struct logins *access_logins(struct access_cache *cache); /* Borrowed. */
/* Call this only when no check is in progress. */
void access_cache_close(struct access_cache *cache);

/* IDENTITY_TRUSTED is an anonymous caller whom the configuration allows to do everything. Its
 * name is also "anonymous". */
enum identity_kind { IDENTITY_ANONYMOUS, IDENTITY_TRUSTED, IDENTITY_USER, IDENTITY_NODE };

struct identity {
    enum identity_kind kind;
    size_t size; /* The length of name, in bytes. */
    char name[ACTOR_MAX + 1];
    bool is_offline; /* The user's directory does not answer: see access_decide(). */
    /* The limits of the token (node/access/token.h), or NULL. Borrowed. */
    const json_t *scope;
    const uint8_t *key; /* The hash of the key whose limits apply, or NULL. Borrowed. */
    /* The transaction that decisions read (borrowed). If it is NULL, they read the current
     * catalog. */
    struct catalog_txn *txn;
    /* Unless this is NULL, decisions append each permission that they grant
     * (store/catalog/access/auth_context.h). The buffer is borrowed. */
    struct buffer *rights;
};

/* Sets the identity to "anonymous". This function and the next two set no scope and no
 * transaction. */
void identity_clear(struct identity *identity);
/* Reads the identity that a peer sent in X-Caisson-Actor. Returns ERROR_INVALID and leaves
 * identity unchanged if actor is empty, is too long, or contains control characters. */
enum error identity_from_actor(struct identity *identity, struct bytes actor);
void identity_node(struct identity *identity, uint64_t node);

/* access_refresh() lets this node catch up with the log before a second decision. The caller
 * embeds the struct. If too many refreshes are in progress, the function returns false and does
 * not call the callback. Otherwise the callback runs on the worker's loop, even if the cluster
 * does not respond in time and the catalog is unchanged. */
struct access_refresh;
typedef void (*access_refresh_cb)(struct access_refresh *refresh);
struct access_refresh {
    void *data;        /* For the caller's use. */
    enum error status; /* For the callback: OK, or why this node may still be behind. */
    /* Private. */
    struct control_read read;
    access_refresh_cb cb;
};
bool access_refresh(struct worker *worker, struct access_refresh *refresh, access_refresh_cb cb);

/* Limits the rate at which join tokens can be guessed. access_join_attempt() returns false if
 * too many recent joins had an unknown token. The caller then rejects the join without
 * contacting the cluster. After a burst, one attempt is allowed every ACCESS_JOIN_MS. */
constexpr int ACCESS_JOIN_BURST = 20;
constexpr int ACCESS_JOIN_MS = 3000;
bool access_join_attempt(struct access_cache *cache);

/* Is the node currently a member? Certificates outlive membership: a node that was removed, or lost
 * its disk, may still have one. */
bool access_is_member(struct worker *worker, uint64_t node);

#endif
