#ifndef STORE_CATALOG_ACCESS_AUTH_CONTEXT_H
#define STORE_CATALOG_ACCESS_AUTH_CONTEXT_H

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/access/keys.h"
#include "store/catalog/access/providers.h"
#include "store/catalog/access/sessions.h"

/* An auth context states why a node let a request through: the caller, the credential that was
 * presented, and the rights that the node relied on. From LEVEL_7 on, each command that a
 * client causes carries one, and apply checks it before the command runs. So login and rights count
 * at the command's place in the log, however slow the request was and however far its node was
 * behind. */

struct catalog_txn;
struct user_record;

constexpr unsigned USER_MARK_SIZE = 8;
constexpr size_t AUTH_CONTEXT_RIGHTS_MAX = 256 * 1024;
constexpr size_t AUTH_CONTEXT_NAMES_MAX = 224 * 1024;
constexpr size_t AUTH_CONTEXT_OWNERS_MAX = 128 * 1024;
/* The owners take the room of the names, which commands about settings do not have. */
constexpr size_t AUTH_CONTEXT_SIZE_MAX = AUTH_CONTEXT_RIGHTS_MAX + AUTH_CONTEXT_NAMES_MAX + 1024;

/* What must stay true for a login to count. It holds no secret. Members that are zero demand
 * nothing; the account must exist in any case, and must not be blocked. */
struct credential {
    uint64_t ends_ms;
    uint64_t revision; /* The user's revision. Tokens expire with any change of the record. */
    uint8_t mark[USER_MARK_SIZE];       /* user_mark(), for passwords and sessions. */
    uint8_t key[KEY_HASH_SIZE];         /* The hash of a person's or a robot's key. */
    uint8_t session[SESSION_ID_SIZE];   /* The id of a browser's session. */
    char issuer[PROVIDER_NAME_MAX + 1]; /* The issuer of a client's certificate... */
    uint64_t issuer_revision;           /* ...and the revision of its settings. */
};

struct auth_context {
    struct bytes user; /* Empty: a caller without a login. */
    struct credential credential;
    struct bytes rights; /* Written by auth_context_add_right(). */
    /* Written by name_resolution_pack(), and checked by name_resolutions_check(): the repositories
     * that the request's names stood for (store/catalog/repositories/resolution.h). */
    struct bytes names;
    /* The command was made from the settings at this index, and only counts if they have not
     * changed since (store/catalog/config/bundle.h); 0: no such condition. */
    uint64_t settings_seen;
    /* From LEVEL_12 on, for store/catalog/config/owners.h. */
    struct bytes owners; /* Written by owners_state(). */
    bool is_delegated; /* A route of settings has admitted a caller without admin on the cluster. */
};

/* A value that changes only with the account and its password. */
void user_mark(const struct user_record *user, uint8_t mark[USER_MARK_SIZE]);

/* Note that one of the actions (enum action) is needed on the repository, or on the cluster itself
 * (empty), unless rights says so already. rights has the limit AUTH_CONTEXT_RIGHTS_MAX. */
void auth_context_add_right(struct buffer *rights, unsigned actions, struct bytes repository);

/* The hash of the key that was presented, borrowed from auth. Empty: there was none. */
struct bytes auth_context_key(const struct auth_context *auth);

void auth_context_pack(struct buffer *out, const struct auth_context *auth);
/* out borrows from packed. ERROR_INVALID. */
enum error auth_context_unpack(struct bytes packed, struct auth_context *out);

/* Does the auth context hold in this view, at this time? ERROR_UNAUTHORIZED: the login has ended,
 * or a caller without one has lost a right. ERROR_DENIED: the user has lost a right. */
enum error auth_context_check(struct catalog_txn *txn, const struct auth_context *auth,
                              uint64_t now_ms, struct reason *why);
/* For an effect that comes later than its command: does the actor still have the account that it
 * had at then_ms, and these rights (auth_context_add_right())? The credential no longer matters.
 * True if there are no rights: in an open cluster, anybody could have sent the command. */
bool auth_context_rights_last(struct catalog_txn *txn, struct bytes actor, uint64_t then_ms,
                              struct bytes rights);

#endif
