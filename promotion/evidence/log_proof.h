#ifndef PROMOTION_EVIDENCE_LOG_PROOF_H
#define PROMOTION_EVIDENCE_LOG_PROOF_H

#include "base/bytes.h"
#include "base/digest.h"

#include <jansson.h>

/* Proofs that an entry is in a transparency log: a path to the root of the log's Merkle tree
 * (RFC 6962), and a checkpoint, in which the log signs that root (c2sp.org/tlog-checkpoint). */

struct public_key;

constexpr int TREE_HASH_SIZE = 32;

struct tree_head {
    uint64_t size; /* The number of entries. */
    uint8_t root[TREE_HASH_SIZE];
};

/* Borrows from the text that it was read from. */
struct checkpoint {
    struct tree_head head;
    struct bytes note;       /* The signed lines. */
    struct bytes signatures; /* The lines after them. */
};

/* Read a 64-bit number of a bundle, which writes it as a string and leaves a zero out. False if it
 * is not a number from 0 to INT64_MAX. */
bool bundle_number(const json_t *object, const char *key, uint64_t *out);
/* True if the "inclusionProof" of a bundle leads from the body to the tree that it names, which is
 * then in out. Only a checkpoint shows that this tree is the log's. */
bool log_proof_includes(const json_t *proof, struct bytes body, struct tree_head *out);
/* False if the text is not a checkpoint. No signature is verified. */
bool checkpoint_read(struct bytes text, struct checkpoint *out);
/* True if the key verifies the first signature that is marked with the start of this log id. The
 * others are those of witnesses. */
bool checkpoint_is_signed(const struct checkpoint *checkpoint, struct bytes log_id,
                          const struct public_key *key);

#endif
