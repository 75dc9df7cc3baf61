#ifndef NODE_CORE_CLUSTER_SEAL_H
#define NODE_CORE_CLUSTER_SEAL_H

#include "base/bytes.h"
#include "base/error.h"

/* Texts that only members of this cluster can read (base/tls/seal.h): secrets in the replicated
 * state, and notes that clients carry between nodes. The key is derived from the cluster's present
 * secret (store/catalog/access/seal_secrets.h). Anybody who can read a member's disk has it, too
 * (docs/decisions/0006-ca-key-in-the-replicated-state.md); the seal keeps secrets out of answers,
 * logs and audit trails. Thread-safe. */

struct catalog;
struct catalog_txn;

/* The key for a purpose, of SEAL_KEY_SIZE bytes, for callers with an open transaction, who must
 * wipe it. ERROR_UNAVAILABLE: the node does not know its cluster yet. */
enum error cluster_seal_key(struct catalog_txn *txn, const char *purpose, uint8_t *key);
/* Append the sealed text to out. purpose: the use of the text, "directory". ERROR_UNAVAILABLE: the
 * node does not know its cluster yet. */
enum error cluster_seal(struct catalog *catalog, const char *purpose, struct bytes plain,
                        struct buffer *out);
/* The same for callers with an open transaction. */
enum error cluster_seal_in(struct catalog_txn *txn, const char *purpose, struct bytes plain,
                           struct buffer *out);
/* Append the plain text to out. This also opens texts of forgotten keys, so use it only for texts
 * from the catalog. ERROR_INVALID: not sealed by this cluster for this purpose. */
enum error cluster_unseal(struct catalog *catalog, const char *purpose, struct bytes sealed,
                          struct buffer *out);
/* The same for callers with an open transaction. */
enum error cluster_unseal_in(struct catalog_txn *txn, const char *purpose, struct bytes sealed,
                             struct buffer *out);

/* The same for a text that a client presents: forgotten keys do not open it. replaced_ms, which may
 * be NULL, receives the stamp at which its key was replaced, or UINT64_MAX for the present key. */
enum error cluster_unseal_presented(struct catalog_txn *txn, const char *purpose,
                                    struct bytes sealed, struct buffer *out, uint64_t *replaced_ms);

#endif
