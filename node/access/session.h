#ifndef NODE_ACCESS_SESSION_H
#define NODE_ACCESS_SESSION_H

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/access/auth_context.h"
#include "store/catalog/access/sessions.h"
#include "store/catalog/command.h"

#include <stdint.h>

/* Sessions of browsers. A session is a text in a cookie, sealed by the cluster, so that every node
 * accepts it without storing it. It ends after SESSION_LIFE_MS without use, after SESSION_MOST_MS
 * in any case, when the key with which it began is forgotten, and when the user is removed, changes
 * the password, or logs out (store/catalog/access/sessions.h). */

struct catalog;

constexpr uint64_t SESSION_LIFE_MS = 12 * 3600 * 1000;
constexpr uint64_t SESSION_RENEW_MS = 1 * 3600 * 1000; /* Older sessions get a new text. */
constexpr int SESSION_TEXT_MAX = 512;

struct session_login {
    uint8_t id[SESSION_ID_SIZE];
    uint8_t user[ACTOR_MAX];
    size_t user_size;
    uint8_t mark[USER_MARK_SIZE]; /* The user's, after session_read(). */
    uint64_t ends_ms;
};

/* Start a session. now_ms: agreed_time_ms(). */
void session_begin(struct session_login *session, struct bytes user, uint64_t stamp_ms);
/* Extend the session, and append its text to out. ERROR_UNAUTHORIZED: the user was removed;
 * ERROR_UNAVAILABLE. */
enum error session_write(struct catalog *catalog, struct session_login *session, uint64_t now_ms,
                         struct buffer *out);
/* ERROR_UNAUTHORIZED: the session is not valid, or no longer. */
enum error session_read(struct catalog *catalog, struct bytes text, uint64_t now_ms,
                        struct session_login *out);
bool session_wants_renewal(const struct session_login *session, uint64_t now_ms);
struct bytes session_user(const struct session_login *session);
/* What must stay true for a session that was read. */
struct credential session_credential(const struct session_login *session);

#endif
