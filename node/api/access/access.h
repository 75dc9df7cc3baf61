#ifndef NODE_API_ACCESS_ACCESS_H
#define NODE_API_ACCESS_ACCESS_H

#include "base/error.h"
#include "node/core/route.h"

#include <jansson.h>

/* The routes about logins and rights that have no header of their own. */

struct exchange;

/* Logins of the web page. The table ends with a row of zeros.
 *
 *   POST   /api/v1/session   {"name", "password"}: sets the session's cookie; answers like GET
 *   GET    /api/v1/session   {"name", "person", "groups": [...], "has_password",
 *                            "administrator", "sees_totals"(, "expires", "key", "job")}:
 *                            the caller, for any kind of login
 *   DELETE /api/v1/session   204: ends the session at all nodes */
extern const struct route routes_session[];

/* GET and POST /token: tokens for clients of /v2 (node/access/token.h). Ends with a row of zeros.
 */
extern const struct route routes_token[];

/* Keys of people (store/catalog/access/keys.h). The table ends with a row of zeros.
 *
 *   GET    /api/v1/access/keys          {"keys": [{"name", "owner", "made", "expires", "valid"(,
 *                                       "limits")}]}: their own; for auditors all, or those
 *                                       of ?user=NAME
 *   POST   /api/v1/access/keys          {"name": "laptop"(, "expires": "12h", "limits": [...])}
 *                                       201 {"name": "alice@laptop", "username", "password",
 *                                       "expires"}
 *                                       409 if a valid key has the name, unless ?replace=true
 *   DELETE /api/v1/access/keys/{key}    204; by the owner or an administrator. "this": the one that
 *                                       the request logged in with
 *
 * limits has the form of a user's bindings: a key with limits can pull and push within them, and
 * nothing else. */
extern const struct route routes_keys[];

/* Make a key with this text (node/access/robot_key.h) for a user who logged in by other means
 * (exchange_log_in_as()), and answer like POST. Each text works once. body: that of POST; taken. */
void keys_answer_new(struct exchange *exchange, json_t *body, const char *text);
/* Check the member "limits" of such a body, before a login is used up. ERROR_INVALID. */
enum error keys_check_limits(const json_t *body, struct reason *why);

/* Explains why a user may or may not do something. The table ends with a row of zeros.
 *
 *   GET /api/v1/access/explain?user=&action=&repository=   {"allowed", "because", "grants",
 *                                                          "way_out"}: node/access/explain.h
 *   GET /api/v1/access/explain?request=ID                  the outcome of a request, and why:
 *                                                          node/api/service/trace.c
 *
 * Users may ask about themselves, administrators about everybody. */
extern const struct route routes_explain[];

/* Who may do what with a repository. It needs audit on that repository. The table ends with a row
 * of zeros.
 *
 *   GET /api/v1/access/repository?repository=NAME   {"accounts": [{"name", "kind", "actions",
 *                                                   "grants", "deny"}], "anonymous", "repository",
 *                                                   "pipeline", "stage", "accepts_pushes",
 *                                                   "open_to"}, in pages by name */
extern const struct route routes_repository_access[];

#endif
