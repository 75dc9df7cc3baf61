#ifndef NODE_API_IMAGE_DIGEST_H
#define NODE_API_IMAGE_DIGEST_H

#include "base/bytes.h"
#include "base/error.h"

/* Requests about an image name the digest of its manifest. Container engines show another one
 * first: the image's id, which is the digest of its config. */

struct catalog_txn;
struct digest;
struct exchange;

/* ERROR_MANIFEST_UNKNOWN if the repository has the digest only as a config or layer. The sentence
 * names the image that was meant, if the caller may pull it and a limited search finds it. An empty
 * repository stands for all that the caller may pull from or push to. Unknown digests are OK. */
enum error image_digest_check(const struct exchange *exchange, struct catalog_txn *txn,
                              struct bytes repository, const struct digest *digest,
                              struct reason *why);
/* The digest that a name stands for: itself, or that of the repository's tag. */
enum error image_digest_find(struct catalog_txn *txn, struct bytes repository, struct bytes name,
                             struct digest *out);

#endif
