#ifndef STORE_CATALOG_ACCESS_TOKEN_KEYS_H
#define STORE_CATALOG_ACCESS_TOKEN_KEYS_H

#include "base/bytes.h"
#include "base/error.h"

/* The keys that sign clients' tokens (node/access/token.h). They are in the replicated state, so
 * that each node can verify tokens that another one signed. A key signs for TOKEN_KEY_MS, or
 * until the cluster's keys are replaced (store/catalog/access/seal_secrets.h). Its signatures count
 * until TOKEN_KEY_LIFE_MS after its creation, when everything that it signed has expired. */

struct catalog_txn;
struct command_id;

constexpr int TOKEN_KEY_SIZE = 32; /* Ed25519, private and public. */
constexpr unsigned TOKEN_KEY_MS = 24 * 3600 * 1000;
constexpr uint64_t TOKEN_KEY_LIFE_MS = 2ull * TOKEN_KEY_MS;

struct token_key {
    uint64_t made_ms; /* Time of its command; identifies the key. */
    struct bytes private_key, public_key;
};

/* made_ms 0: the newest. Borrowed from the transaction. */
enum error catalog_token_key(struct catalog_txn *txn, uint64_t made_ms, struct token_key *out);

/* Does the cluster need a new key before it signs anything at this stamp? */
bool catalog_token_key_is_due(struct catalog_txn *txn, uint64_t stamp_ms);

/* Changes nothing unless a key is due, because two nodes may propose one at the same time. */
void command_token_key_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                           struct bytes private_key, struct bytes public_key);

/* For the catalog's own files: deletes the keys from before catalog_keys_forgotten(). */
void token_keys_forget(struct catalog_txn *txn);

#endif
