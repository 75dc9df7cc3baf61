#ifndef NODE_ACCESS_LOGIN_CACHE_H
#define NODE_ACCESS_LOGIN_CACHE_H

#include "base/bytes.h"
#include "base/error.h"

#include <stdint.h>

/* Caches a directory's answers about passwords (node/access/directory_login.h), by their HMAC:
 *
 *   right: fresh --DIRECTORY_RIGHT_MS--> stale --older than the "offline" setting--> expired
 *   wrong: fresh --LOGINS_WRONG_MS--> expired
 *
 * A stale entry counts only while the directory does not answer. A right one counts only while its
 * account is unchanged, and is stale once the group mappings change. The cache is direct-mapped:
 * any entry may be replaced by another. Entries are copied in and out; thread-safe. */

struct login_check;
struct login_cache;

struct login_cache *login_cache_open(void);
void login_cache_close(struct login_cache *cache);

/* For a right password, check->credentials.user is the account. offline_ms: how long it counts
 * while the directory is silent. */
void login_cache_put(struct login_cache *cache, const struct login_check *check, bool is_right,
                     uint64_t offline_ms);
/* OK: the password was right, and the account is set in the check. ERROR_UNAUTHORIZED: it was
 * wrong. ERROR_CANCELED: a miss. is_offline: accept a stale entry. */
enum error login_cache_get(struct login_cache *cache, struct login_check *check, bool is_offline);

/* Continue the check as this account; the password is wiped. */
void login_become(struct login_check *check, struct bytes user, uint64_t revision);

#endif
