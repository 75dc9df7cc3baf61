#ifndef NODE_S3_ROLE_URL_H
#define NODE_S3_ROLE_URL_H

#include "base/bytes.h"
#include "base/error.h"

/* Append the address of a role's service: what the environment names, or else the default of
 * Amazon's libraries. It is whole for the role container; the others add a path. region: the
 * bucket's. variable: returns "" for one that is not set. Pure: it sends nothing.
 * ERROR_INVALID: the environment gives no usable address, or forbids the service. */
enum error s3_role_url(const char *role, const char *region,
                       const char *(*variable)(const char *name), struct buffer *out,
                       struct reason *why);

#endif
