#ifndef NODE_ACCESS_IMAGE_KEY_H
#define NODE_ACCESS_IMAGE_KEY_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>
#include <stdint.h>

/* The key of a scan job: a token (node/access/token.h) of the scanner's account that opens one
 * manifest of one repository by its digest, and the blobs that it names. The account needs no right
 * for that, and the repository may belong to a closed remote. The key opens nothing else, lasts
 * TOKEN_LIFE_S, and ends with its scanner.
 *
 *   "access": [{"type": "image", "name": "a/b", "digest": "sha256:..", "actions": ["pull"]}] */

struct catalog_txn;
struct digest;

/* Write the key into out, which is empty. now_s: seconds since 1970. ERROR_NOT_FOUND: there is no
 * such account, or no key for tokens (call cluster_token_key_ensure() first). */
enum error image_key_write(struct catalog_txn *txn, struct bytes scanner, struct bytes repository,
                           const struct digest *digest, uint64_t now_s, struct buffer *out);

/* Is this the access of such a key? NULL is allowed: false. */
bool image_key_is(const json_t *access);

/* Does the scanner's key open this manifest, or blob, of the repository? */
bool image_key_opens(struct catalog_txn *txn, const json_t *access, struct bytes scanner,
                     struct bytes repository, bool is_manifest, const struct digest *wanted);

#endif
