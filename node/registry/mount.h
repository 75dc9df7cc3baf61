#ifndef NODE_REGISTRY_MOUNT_H
#define NODE_REGISTRY_MOUNT_H

#include "base/bytes.h"

/* Cross-repository mount (OCI distribution specification, "Mounting a blob from another
 * repository"): link a blob from another repository that the caller may pull from. from empty:
 * search the first MOUNT_SEARCH_MAX repositories. After any failure, mounted is NULL, and the
 * caller opens an upload session: the answer must not reveal the content of other repositories. */

struct digest;
struct exchange;

constexpr int MOUNT_SEARCH_MAX = 1000;

typedef void (*upload_mount_cb)(struct exchange *exchange, const struct digest *mounted);

void upload_mount(struct exchange *exchange, const struct digest *digest, struct bytes from,
                  upload_mount_cb cb);

#endif
