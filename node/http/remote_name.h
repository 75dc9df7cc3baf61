#ifndef NODE_HTTP_REMOTE_NAME_H
#define NODE_HTTP_REMOTE_NAME_H

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/repositories/resolution.h"

/* The names that clients use for repositories of remotes (store/catalog/remotes/remotes.h):
 *
 *   /v2/hub/library/nginx/...                  the full name
 *   /v2/hub/nginx/...                          the same: Docker Hub calls it "nginx", too
 *   /mirror/v2/library/nginx/...?ns=docker.io  the remote that serves the host docker.io
 *   /mirror/hub/v2/library/nginx/...           the remote hub
 *   /v2/library/nginx/... at a mirror's port   like /mirror/v2/..., default: ns=docker.io
 *
 * name_resolve() (store/catalog/repositories/resolution.h) also replaces names in virtual
 * repositories, and old names.
 *
 * The request's route gets the full name before rights are checked, so that the rest of the program
 * only sees one name for each repository. node/http/view.h says when names are resolved. */

struct catalog_txn;
struct exchange;

/* The path for finding a route: the client's, unless the port is a mirror (mirror_listen). The
 * exchange owns it. False: a mirror does not have this path. */
bool remote_mirror_path(struct exchange *exchange, struct bytes *path);
/* After the route was found: set its full name, and determine whether a remote owns it.
 * ERROR_NOT_FOUND: the client wants a mirror of a registry that no remote serves, and will continue
 * with its next mirror. ERROR_INVALID: the full name is too long. */
enum error remote_name_resolve(struct exchange *exchange, struct reason *why);
/* The full name of a repository that is named in the query or the body; valid as long as the
 * exchange. Call it only in a view: in a callback of exchange_read_fresh() or
 * exchange_read_body_fresh(), or in the handler of a route with {name}. Text that is not a name is
 * returned as it is. */
struct bytes exchange_repository(struct exchange *exchange, struct bytes named);
/* The rest of the request does not depend on what those names mean by then. */
void exchange_forget_repositories(struct exchange *exchange);
/* For an exchange that is freed. */
void remote_names_release(struct exchange *exchange);

/* Would remote_name_resolve() still have the same result? */
bool remote_name_is_current(struct exchange *exchange);
/* Append the request's names that stand for other repositories, as name_resolution_pack() does. */
void remote_names_pack(const struct exchange *exchange, struct buffer *out);
/* A name in the request that stands for another repository than when it was resolved; empty:
 * none. */
struct bytes remote_name_moved(struct exchange *exchange);

/* Serve the route from another repository, from which the caller may pull. The name shown to the
 * client stays the same. */
void exchange_serve_from(struct exchange *exchange, struct bytes repository);

/* The route's repository as named by the client, for answers. */
struct bytes exchange_named(const struct exchange *exchange);
/* Append the parameter that a link to the same list needs: "&ns=docker.io", or nothing. */
void exchange_append_ns(const struct exchange *exchange, struct buffer *out);
/* Did the client request a mirror? It then counts as anonymous: any login that it sends is for
 * another registry. */
bool exchange_is_mirror(const struct exchange *exchange);

/* Which registry serves reads of the route's repository? */
enum remote_state exchange_remote(const struct exchange *exchange);
/* Does the request write to a remote's repository, where only the remote itself may write? True:
 * 403 was answered. */
bool exchange_writes_to_remote(struct exchange *exchange);
/* For another repository: false if it belongs to a remote whose images are only available by
 * promotion. */
bool remote_lets_pull(struct catalog_txn *txn, struct bytes repository);

#endif
