#ifndef NODE_ACCESS_DIRECTORY_LOGIN_H
#define NODE_ACCESS_DIRECTORY_LOGIN_H

#include "base/error.h"

/* Checks passwords of people whom a company's directory knows
 * (node/access/directory/directories.h).
 *
 *   cache --miss--> search, groups --> lockout guard --> bind --> store the account --> cache
 *
 * A right password is cached for DIRECTORY_RIGHT_MS, a wrong one for LOGINS_WRONG_MS, both as
 * an HMAC. Simultaneous logins with the same password share one request. While the directory is
 * silent, a password that was recently right at this node still counts for the directory's
 * "offline" time.
 *
 * The replicated account is created or updated only if something changed
 * (store/catalog/access/external_identities.h). */

struct directories;
struct lockout_guard;
struct directory_logins; /* One per node, in its access cache. */
struct login_check;
struct login_counts;

constexpr unsigned DIRECTORY_RIGHT_MS = 300 * 1000;

struct directory_logins *directory_logins_open(void);
/* Call only when no login is in progress. */
void directory_logins_close(struct directory_logins *logins);
/* Call before the workers start. Borrowed; without it, no directory is asked. */
void directory_logins_use(struct directory_logins *logins, struct directories *directories);
struct directories *directory_logins_directories(const struct directory_logins *logins);
struct lockout_guard *directory_logins_guard(const struct directory_logins *logins); /* Borrowed. */

/* Are there directories? */
bool directory_login_may(const struct login_check *check);
/* Check check->credentials, whose HMAC is check->key. True: *status is the result. False: check->cb
 * will be called on the worker's loop. OK: check->credentials.user is the account, and
 * check->revision that of its record. ERROR_UNAUTHORIZED, ERROR_BUSY (check->retry_ms);
 * ERROR_DENIED and ERROR_UNAVAILABLE with check->why. */
bool directory_login_start(struct login_check *check, enum error *status);

struct login_counts *directory_logins_counts(const struct directory_logins *logins);

#endif
