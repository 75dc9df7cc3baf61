#ifndef NODE_ACCESS_JOB_KEY_H
#define NODE_ACCESS_JOB_KEY_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>
#include <stdint.h>

/* Keys of jobs: passwords that expire within hours, for the user of a trust rule
 * (store/catalog/access/trust.h). The cluster signs them like tokens (node/access/token.h), so that
 * each node accepts them without an entry in the log. A key expires early if its rule changes.
 *
 * A key contains the origin of the job, to be recorded with its pushes:
 *
 *   {"issuer": "github", "repository": "org/app", "repository_id", "run", "commit", "ref",
 *    "person": "alice", "starter_id": "583231"}      without the fields that the issuer did not
 * give */

struct catalog_txn;
struct signature_cache;
struct token_key;
struct trust_rule;

struct job_key {
    struct bytes user; /* Borrowed from claims. */
    uint64_t revision; /* The user's. */
    const json_t *job; /* As above; borrowed from claims. */
    json_t *claims;    /* The caller frees it (json_decref). */
};

/* The job described by a token's claims. The caller owns the result. */
json_t *job_of_claims(struct catalog_txn *txn, const struct trust_rule *rule, const json_t *claims);
/* ERROR_TOO_LARGE: job is too long. */
enum error job_key_write(const struct token_key *key, struct bytes user, uint64_t revision,
                         json_t *job, uint64_t now_s, uint64_t life_s, struct buffer *out);
/* known: node/access/signature_cache.h, or NULL. ERROR_UNAUTHORIZED: not a key of this cluster,
 * expired, or its rule changed. */
enum error job_key_read(struct catalog_txn *txn, struct signature_cache *known, struct bytes text,
                        uint64_t now_s, struct job_key *out);

#endif
