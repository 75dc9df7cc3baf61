#ifndef PROMOTION_RECORD_SIGNING_KEY_H
#define PROMOTION_RECORD_SIGNING_KEY_H

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/table.h"

/* The cluster's signing key, for receipts, stage reports, exports, proofs and drills. The first
 * node that needs it creates it. From LEVEL_9 on, an administrator can replace it:
 *
 *   prepare --> next --rotate--> current --rotate--> former --forget--> gone
 *
 * Only the current key signs. Of a former key, only the public half is kept. Every key is random,
 * so no earlier state of the cluster reveals a later key. All bytes that the functions below return
 * are borrowed from the transaction. */

constexpr unsigned FORMER_SIGNING_KEYS_MAX = 100;

struct command_id;

struct signing_key {
    struct bytes private_key, public_key;
};

struct former_signing_key {
    struct bytes public_key;
    uint64_t replaced_ms; /* A stamp. */
};

/* Finds the current key. Returns ERROR_NOT_FOUND if there is none yet. */
enum error signing_key_find(struct catalog_txn *txn, struct signing_key *out);
/* Returns the public key that the next rotation will use, or nothing if none is prepared. */
struct bytes signing_key_next(struct catalog_txn *txn);
/* Returns the stamp of the last rotation, or 0 if the cluster still has its first key. */
uint64_t signing_key_rotated(struct catalog_txn *txn);

/* The former keys that are not forgotten, newest first. */
#define FORMER_SIGNING_KEY_FOR_EACH(key, txn)                                                      \
    RECORD_FOR_EACH (key, former_signing_key_cursor(txn), former_signing_key_next)
struct table_cursor former_signing_key_cursor(struct catalog_txn *txn);
bool former_signing_key_next(struct table_cursor *cursor, struct former_signing_key *out);

/* Returns the current or former public key that made this signature, or nothing if none did. */
struct bytes signing_key_signer(struct catalog_txn *txn, struct bytes document,
                                struct bytes signature);

/* Stores this key unless there is one already. */
void command_signing_key_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                             struct bytes private_key, struct bytes public_key);
/* Stores this key as the next one. It replaces a key that was prepared before, because that one may
 * be in a lost backup. */
void command_signing_key_prepare(struct buffer *out, const struct command_id *id,
                                 struct bytes actor, struct bytes private_key,
                                 struct bytes public_key);
/* Makes the prepared key the current one, or this key if none is prepared. Fails with
 * ERROR_CONFLICT if there is no key to replace, if there are too many former keys, or if a stage
 * has receipts and no key is prepared. */
void command_signing_key_rotate(struct buffer *out, const struct command_id *id, struct bytes actor,
                                struct bytes private_key, struct bytes public_key);
/* Deletes all former keys. Fails with ERROR_NOT_FOUND if there are none. */
void command_signing_key_forget(struct buffer *out, const struct command_id *id,
                                struct bytes actor);

#endif
