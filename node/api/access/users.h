#ifndef NODE_API_ACCESS_USERS_H
#define NODE_API_ACCESS_USERS_H

#include "base/bytes.h"
#include "base/error.h"
#include "node/core/route.h"

#include <jansson.h>

/* Users. The table ends with a row of zeros.
 *
 *   GET    /api/v1/users                        {"users": [{"name", "bindings": [...]}]}
 *   GET    /api/v1/users/{user}
 *   PUT    /api/v1/users/{user}                 {"password", "bindings": [{"repositories": GLOB,
 *                                               "actions": ["pull", ...]}], "deny", "person"};
 *                                               omitted members stay; 201 when new, else 200
 *   PUT    /api/v1/users/{user}/password        {"password"}: by the user or an admin; 204
 *   PUT    /api/v1/users/{user}/password-hash   {"password_hash", "bindings"}: a new user from
 *                                               another registry; 201 {"name"}, 409 if it exists
 *   DELETE /api/v1/users/{user}                 204 */
extern const struct route routes_users[];

/* Files have no passwords: a new user gets one by `caisson user update`. */
extern const struct setting_handler user_handler;

/* --- for robots and links: the account of a robot is a user's --------------------------------- */

struct api_call;
struct catalog_txn;
struct user_record;

/* Is the account a setting? Not if it belongs to a trust rule, or to somebody from a directory or
 * an issuer who got no rights here. */
bool account_is_listed(struct catalog_txn *txn, const struct user_record *user);
/* The users or the robots that are settings. */
json_t *account_list(struct catalog_txn *txn, bool wants_robots);
/* One of them as a new object, even if it is not listed. NULL: there is none. */
json_t *account_find(struct catalog_txn *txn, struct bytes name, bool wants_robot);
/* user_put() for either kind. is_robot only matters for files, which must not confuse the two. */
enum error account_put(struct api_call *call, bool is_robot);
/* A check step. ERROR_DENIED: the caller may not set the password of the user call->name. */
enum error account_check_password_change(struct api_call *call);

#endif
