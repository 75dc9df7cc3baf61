#ifndef PROMOTION_RECORD_PROOF_H
#define PROMOTION_RECORD_PROOF_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/record/closure.h"
#include "store/catalog/table.h"

/* Proof of replication. A user asks for it (proof.ask): apply finds the closure of an image and
 * stores it with an unpredictable challenge. Every member then reads its copies of that closure
 * from disk, hashes each by digest and once more behind the challenge, and answers with a statement
 * (proof.answer), signed with the cluster's key (promotion/record/signing_key.h). For each copy
 * that a statement verifies, the blob's record notes the time of the member's proof. Gates read
 * these notes; a note is deleted when the member loses its copy.
 *
 * A statement is a JSON object in canonical form: proof, challenge, closure, node, name, time; in
 * "verified" a bit for each digest of the closure, in their order, eight to a byte, the highest
 * first, in hex; the numbers of blobs and bytes read; "root", a hash over the verified digests and
 * their hashes behind the challenge, which is the same at every member with the same copies;
 * "damaged", the digests whose copies were bad or missing. */

struct command_id;

constexpr int PROOF_CHALLENGE_SIZE = 32;
constexpr unsigned PROOF_STATEMENT_MAX = 32 * 1024;
constexpr int PROOF_DAMAGED_MAX = 50;
constexpr int PROOF_BITS_MAX = (CLOSURE_DIGESTS_MAX + 7) / 8;
constexpr unsigned PROOFS_KEPT = 100;
/* Members may answer for this long (log time). */
constexpr unsigned PROOF_OPEN_MS = 3600 * 1000;

struct proof {
    struct bytes id; /* A ULID. */
    struct bytes actor, repository, challenge;
    struct bytes request; /* The client's request id, for the logs of the answering members. */
    struct digest root, closure; /* The image, and the hash of its closure. */
    uint64_t time_ms, bytes;     /* bytes: of the closure. */
    size_t n;                    /* Number of digests in the closure. */
    struct bytes digests;        /* Packed; see proof_digests(). */
};

struct proof_statement {
    uint64_t member, time_ms;
    struct bytes document, signature;
};

/* Bytes are borrowed from the transaction. ERROR_NOT_FOUND. */
enum error proof_find(struct catalog_txn *txn, struct bytes id, struct proof *out);
/* Oldest first. */
#define PROOF_FOR_EACH(proof, txn)                                                                 \
    RECORD_FOR_EACH (proof, table_cursor_under(txn, TABLE_PROOFS, BYTES_LITERAL("a\0")), proof_next)
bool proof_next(struct table_cursor *cursor, struct proof *out);
/* The closure's digests, proof->n of them. */
void proof_digests(const struct proof *proof, struct digest *out);
/* The statements for the proof with this id, by member. Borrowed from the transaction. */
#define PROOF_STATEMENT_FOR_EACH(statement, txn, id)                                               \
    RECORD_FOR_EACH (statement, proof_statement_cursor(txn, id), proof_statement_next)
struct table_cursor proof_statement_cursor(struct catalog_txn *txn, struct bytes id);
bool proof_statement_next(struct table_cursor *cursor, struct proof_statement *out);
bool proof_is_answered(struct catalog_txn *txn, struct bytes id, uint64_t member);
/* The number of members that have proved their copy since since_ms: the lowest over all digests of
 * the closure. */
size_t proof_copies(struct catalog_txn *txn, const struct proof *proof, uint64_t since_ms);

/* ERROR_MANIFEST_UNKNOWN and the other errors of closure_find(); ERROR_EXISTS: the id was used. */
void command_proof_ask(struct buffer *out, const struct command_id *id, struct bytes actor,
                       struct bytes proof, struct bytes repository, const struct digest *root,
                       struct bytes challenge);
/* ERROR_INVALID: it does not answer the request; ERROR_DENIED: not from a member, or not signed
 * with the cluster's key; ERROR_EXISTS: this member has already answered. */
void command_proof_answer(struct buffer *out, const struct command_id *id, uint64_t member,
                          struct bytes proof, struct bytes document, struct bytes signature);

#endif
