#ifndef PROMOTION_EVIDENCE_TRUST_VERIFY_H
#define PROMOTION_EVIDENCE_TRUST_VERIFY_H

#include "base/error.h"
#include "promotion/evidence/key.h"

#include <jansson.h>
#include <openssl/x509v3.h>

/* An opened trust, and verifying signatures with it. It never changes, so threads can share it. */

struct refusal;
struct signature_claim;
struct signer;

/* The times of signing that an authority or a log vouches for, both included. */
struct validity {
    uint64_t from_ms, until_ms;
};

#define VALIDITY_ALWAYS ((struct validity){0, UINT64_MAX})

static inline bool validity_has(struct validity validity, uint64_t at_ms)
{
    return validity.from_ms <= at_ms && at_ms <= validity.until_ms;
}

struct trust_key {
    const char *id;
    const json_t *entry;
    struct public_key key;
    struct validity validity; /* The period in which a log's key is valid. */
};

/* A CA for signers, or for timestamps. */
struct authority {
    const char *id;
    STACK_OF(X509) * anchors; /* Self-signed, or the end of a chain. */
    STACK_OF(X509) * helpers; /* The other certificates in its PEM: input for chains. */
    STACK_OF(X509_CRL) * crls;
    struct validity validity;
    /* It is one chain of a trustedRoot, where several share an id and perhaps an anchor. */
    bool is_chain;
    const json_t *entry; /* That chain's entry there, borrowed; otherwise NULL. */
};

struct trust {
    json_t *document;
    const json_t *identities; /* Borrowed from document; NULL: none. */
    uint64_t revision;
    /* The verifier whose rules apply. It starts as EVIDENCE_VERIFIER_REVISION, and may be lowered
     * while no thread verifies. */
    uint64_t verifier_revision;
    struct trust_key *keys, *logs;
    struct trust_key *ct_logs; /* A log that cannot be read has no key. */
    struct authority *roots, *timestamps;
    size_t n_keys, n_logs, n_ct_logs, n_roots, n_timestamps;
};

/* A store with only its anchors, for one chain of at most MATERIAL_MAX certificates that must
 * be valid at this time. The caller owns it (X509_STORE_free). */
X509_STORE *authority_store(const struct authority *authority, uint64_t at_ms);
/* Its helpers and, unless it is a chain, n more certificates, for building chains. The caller owns
 * the list (sk_X509_free). */
STACK_OF(X509) * authority_helpers(const struct authority *authority, X509 *const *more, size_t n);

/* Open a trust: read its keys and certificates. For the node that verifies, never in apply.
 * revision: the number that facts carry, which changes with the document. ERROR_INVALID with a
 * sentence: wrong shape, an unreadable PEM, a weak or unknown kind of key. The caller owns *out
 * (trust_free). A NULL document trusts nobody. */
enum error trust_open(const json_t *document, uint64_t revision, struct trust **out,
                      struct reason *why);
void trust_free(struct trust *trust);
/* For new documents: check that each pem holds one key, and that each validFor has a start.
 * Documents stored by old versions may break this, so trust_open() takes the first of several keys,
 * and a period without a start as empty. ERROR_INVALID with a sentence. */
enum error trust_check_pems(const json_t *document, struct reason *why);
uint64_t trust_revision(const struct trust *trust);
/* True if the CA's instance of Sigstore has a log in this list of its trustedRoot: "tlogs" or
 * "ctlogs". One trustedRoot may join several instances, such as the public one and GitHub's, which
 * has no logs. So a log does not count if its address has the domain of other CAs only. */
bool trusted_root_has_log(const struct trust *trust, const struct authority *ca, const char *list);
/* Refuse a signature because the trustedRoot of this root does not list `what`, and advise an
 * update. Returns ERROR_DENIED. */
enum error trusted_root_refuse(const char *root, const char *code, const char *what,
                               struct refusal *refusal);

/* Find the trusted signer whose key verifies the claim at this time. ERROR_DENIED with the
 * refusal. */
enum error trust_verify(const struct trust *trust, const struct signature_claim *claim,
                        uint64_t now_ms, struct signer *out, struct refusal *refusal);

#endif
