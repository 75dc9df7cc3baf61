#ifndef NODE_S3_ROLES_H
#define NODE_S3_ROLES_H

#include "base/error.h"

/* Fetches the credentials of a pod or machine, as the variables of Amazon's libraries say. The
 * address of the service comes from node/s3/role_url.h.
 *
 *   web-identity  AWS_ROLE_ARN, AWS_WEB_IDENTITY_TOKEN_FILE
 *   container     perhaps AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE or ..._TOKEN
 *   instance      only IMDSv2
 *
 * The first is bound by the bucket's rules. The others are local services: they are asked without
 * the proxy, and may have any address but this cluster's, also a link-local one. */

struct s3_keys;
struct s3_options;
struct s3_role;

/* ERROR_UNAVAILABLE, ERROR_TIMEOUT: the service failed. Others: it refuses, or is not allowed. */
typedef void (*s3_role_cb)(void *data, enum error error, const struct s3_keys *keys,
                           const struct reason *why);

/* options is borrowed. Sends nothing. */
struct s3_role *s3_role_open(const struct s3_options *options, s3_role_cb cb, void *data);
/* One at a time. OK: cb will run from the loop. Others: a variable or a file is missing or unfit.
 */
enum error s3_role_fetch(struct s3_role *role, struct reason *why);
/* cb is not called any more. Accepts NULL. */
void s3_role_close(struct s3_role *role);

#endif
