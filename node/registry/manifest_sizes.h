#ifndef NODE_REGISTRY_MANIFEST_SIZES_H
#define NODE_REGISTRY_MANIFEST_SIZES_H

#include "base/bytes.h"
#include "base/error.h"

/* Clients compare pulled content with the size in its descriptor, so a push does, too. */

struct catalog_txn;
struct manifest;

/* ERROR_MANIFEST_INVALID: the repository has some content with another size.
 * ERROR_MANIFEST_BLOB_UNKNOWN, without a reason: it lacks some. The log judges that, since the
 * content may be newer than this node's catalog. */
enum error manifest_check_sizes(const struct manifest *manifest, struct catalog_txn *txn,
                                struct bytes name, struct reason *why);

#endif
