#ifndef NODE_CLUSTER_MEMBER_PROOF_H
#define NODE_CLUSTER_MEMBER_PROOF_H

#include "base/bytes.h"

#include <jansson.h>

/* How a node proves to the holder of a person's key that it is a member of the cluster that made
 * the key, before the key is sent to it. Pure.
 *
 *   GET /api/v1/cluster/proof?key=HEX&nonce=HEX
 *   200 {"address": where clients reach this member, "members": [the same of all], "proof",
 *        "cluster": the cluster's id, "cluster_proof"}
 *
 * The shared secret is the key's SHA-256, which the catalog has. `key` is only its first bytes. The
 * proof is an HMAC of the nonce and the addresses. A member answers after a read-index round, which
 * a removed one cannot finish. A host that relays the question gets a proof for the member's
 * address, not for its own.
 *
 * A cluster that was restored from a backup has the same keys, but another id. "cluster_proof" is a
 * second HMAC that also covers the id, and is the one that the command checks. */

#define MEMBER_PROOF_PATH "/api/v1/cluster/proof"
constexpr int MEMBER_PROOF_KEY_SIZE = 8;    /* Bytes of the key's SHA-256 in the question. */
constexpr int MEMBER_PROOF_NONCE_SIZE = 32; /* Bytes. */

/* Add both proofs to an answer that has the other fields. nonce: in hex. False: they are
 * malformed. */
bool member_proof_add(json_t *answer, struct bytes key_sha256, struct bytes nonce);
/* Does the answer, which may be any JSON or NULL, have the right "cluster_proof"? */
bool member_proof_is_right(const json_t *answer, struct bytes key_sha256, struct bytes nonce);

#endif
