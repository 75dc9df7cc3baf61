#ifndef NODE_REGISTRY_STORED_H
#define NODE_REGISTRY_STORED_H

#include "base/bytes.h"
#include "base/digest.h"

/* Reads of manifests and blobs with ?stored=true, by which an import learns what is left to copy.
 * Only the repository's own content answers them: no remote, whose cache may lose it, and no other
 * member of a virtual repository. They do not count as pulls, and the HEAD of a manifest gets 206
 * if some part of the image is missing. */

struct catalog_txn;
struct exchange;

bool exchange_wants_stored(const struct exchange *exchange);
/* True: such a read was for a remote's repository, and 404 was answered. */
bool stored_refuses_remote(struct exchange *exchange);
/* Does the repository have the manifest and all that it refers to, foreign layers too, each on some
 * member? Also false for an image that is too large to tell quickly. */
bool stored_is_whole(struct catalog_txn *txn, struct bytes repository, const struct digest *digest);

#endif
