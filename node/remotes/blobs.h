#ifndef NODE_REMOTES_BLOBS_H
#define NODE_REMOTES_BLOBS_H

#include "base/bytes.h"

#include <stdint.h>

/* Blobs of remote repositories. */

struct digest;
struct exchange;

/* Answer GET or HEAD of a blob of a remote repository: from a copy in the cluster, or while it is
 * downloaded. repository: the full name, perhaps not the route's. The caller's right to pull must
 * have been checked. Uses the exchange's data: exchange_set_data(). */
void remote_blob_serve(struct exchange *exchange, struct bytes repository,
                       const struct digest *digest);

/* For another member that considers this one the blob's fetch owner, and sends its size. only_held:
 * see struct follower_options (node/download/downloads.h). must_store: refuse with 507 if this node
 * has no room for the blob. */
void remote_blob_serve_peer(struct exchange *exchange, struct bytes repository,
                            const struct digest *digest, uint64_t size, bool only_held,
                            bool must_store);

#endif
