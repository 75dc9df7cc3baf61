#ifndef PROMOTION_EVIDENCE_TRUST_H
#define PROMOTION_EVIDENCE_TRUST_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/evidence/ci_run.h"

#include <jansson.h>

/* A trust lists the trusted signers: keys, and identities that a CA vouches for. It is a JSON
 * object (docs/decisions/0023-certificates.md):
 *
 *   {"keys": {"ci": {"pem": "-----BEGIN PUBLIC KEY-----...",   ECDSA P-256, P-384 or P-521, RSA of
 *                                                              2048 bits or more, or Ed25519
 *                    "hash": "sha256" | "sha384" | "sha512",   default sha256; not for Ed25519
 *                    "notAfter": "2099-01-01T00:00:00Z",       not believed from then on
 *                    "revoked": true,                          never believed again
 *                    "builders": ["https://..."],              whose provenance it may sign
 *                    "verifiers": ["https://..."],             whose summaries (VSA) it may sign
 *                    "scanners": ["https://..."]},             whose reports; left out: any
 *             "registry": {"scanner": "trivy"}},               a scanner of this registry: its
 *                                                              results, and nothing attached
 *    "identities": {"release": {"root": "acme",                whose certificates: an id below
 *                    "issuer": "https://login.acme.example",   the login that it names (OIDC, as
 *                                                              Fulcio writes it); left out: none
 *                    "subject": "build@acme.example",          its only URI or mail address; a glob
 *                                                              as of repositories
 *                    "x509Subject": {"O": "Acme", "CN": "ci"}, or these parts of its subject
 *                    "repository": "acme/shop", "ref": ...,    the CI run: see ci_run.h
 *                    notAfter, revoked, builders, verifiers, scanners: as of a key}},
 *    "roots": {"acme": {"pem": "-----BEGIN CERTIFICATE-----...",  a CA, and its intermediates when
 *                                                              signatures come without them
 *                       "crls": "-----BEGIN X509 CRL-----..."},   left out: nothing is looked up
 *              "sigstore": {"trustedRoot": {...}}},            Sigstore's trusted_root.json
 *    "timestamps": {"tsa": {"pem": "-----BEGIN CERTIFICATE-----..."}},  of RFC 3161: the CA, and
 *                                                              their own certificates, which not
 *                                                              every timestamp has in it
 *    "logs": {"rekor": {"pem": "-----BEGIN PUBLIC KEY-----..."}}}  transparency logs whose word
 *                                                              for the time counts
 *
 * A signature names its signer by the id of a key or an identity: no two have the same. Every
 * identity that fits a certificate applies, and a revoked one rejects it. */

struct refusal;

constexpr int TRUST_KEYS_MAX = 64;        /* The most keys, and the most identities. */
constexpr int TRUST_AUTHORITIES_MAX = 16; /* The most roots, timestamp authorities or logs. */
constexpr int TRUST_ID_MAX = 64;
constexpr int TRUST_ISSUER_MAX = 255;
constexpr int TRUST_IDENTITY_MAX = 511;

enum signer_kind { SIGNER_NONE, SIGNER_KEY, SIGNER_CERTIFICATE };

/* The members of a trust document, which a pipeline has too. Ends with NULL. */
extern const char *const trust_members[];

/* Check the shape of the document. Pure (it reads no PEM), so apply may call it. ERROR_INVALID with
 * a sentence that begins with place. */
enum error trust_check(const json_t *document, const char *place, struct reason *why);
/* True if a pipeline has any of the members. */
bool trust_is_in(const json_t *pipeline);
/* True if a root is a trustedRoot, which needs LEVEL_7. document may be NULL. */
bool trust_has_trusted_root(const json_t *document);
/* True if a key stands for a scanner, which needs LEVEL_7. document may be NULL. */
bool trust_has_scanner(const json_t *document);
/* True if an identity requires something of the CI run, which needs LEVEL_11. document may be NULL.
 */
bool trust_has_ci_run(const json_t *document);
/* The name of the scanner that the key with this id stands for, borrowed; NULL: none. */
const char *trust_scanner(const json_t *document, const char *id);
/* True if the document, which was checked, has a signer with this id. */
bool trust_has_signer(const json_t *document, const char *id);
/* True if that signer is marked as revoked. */
bool trust_has_revoked(const json_t *document, const char *id);

/* Certificates from the signer's to the root's; timestamps. */
constexpr int MATERIAL_MAX = 5;
constexpr int MATERIAL_SIZE_MAX = 16384;

/* What came with a signature, in DER. None of it is trusted itself. Certificates are input for
 * building a chain to a trusted root, the signer's first; timestamps are RFC 3161, a response or
 * its token. */
struct verification_material {
    struct buffer certificates[MATERIAL_MAX], timestamps[MATERIAL_MAX];
    size_t n_certificates, n_timestamps;
    bool needs_proofs; /* It is of a bundle whose version requires inclusion proofs. */
};

struct signature_claim {
    struct bytes message, signature;
    /* NULL for cosign's signatures: ECDSA in DER, RSA by PKCS#1 v1.5. For those of the Notary
     * Project, the JOSE name (RFC 7518, "PS256"), which must match the kind and size of the key. */
    const char *algorithm;
    const struct verification_material *verification; /* NULL: nothing came with it. */
    /* Other bytes that timestamps may cover instead of the signature; empty: none. */
    struct bytes stamped;
    const json_t *entries; /* Its entries in transparency logs, a list; NULL: none. */
    struct bytes logged;   /* The payload in those entries; empty: the message. */
};

struct signer_name {
    const char *id;
    const json_t *grant;
};

/* The trusted signer of a claim. */
struct signer {
    enum signer_kind kind;
    const char *id;           /* Id in the trust, borrowed from it. */
    const json_t *grant;      /* Its entry there, borrowed. */
    struct digest key;        /* SHA-256 of its SubjectPublicKeyInfo. */
    uint64_t valid_until_ms;  /* 0: until the trust changes. */
    bool has_unread_material; /* It came with a certificate or timestamp that was not needed. */
    char issuer[TRUST_ISSUER_MAX + 1]; /* Both of a certificate only: see struct evidence_fact. */
    char identity[TRUST_IDENTITY_MAX + 1];
    struct ci_run run;
    /* All identities that its certificate matches. A key has none, and only the id above. */
    struct signer_name names[TRUST_KEYS_MAX];
    size_t n_names;
};

/* The number of ids under which the signer counts, which is at least 1. */
size_t signer_count_names(const struct signer *signer);
/* Writes the signer as it counts under only one of them, with that one's grant and expiry. */
void signer_take_name(const struct signer *signer, size_t index, struct signer *out);

/* True if the signer's entry has text in its list under key. missing: the result if there is no
 * such list. */
bool signer_is_granted(const struct signer *signer, const char *key, const char *text,
                       bool missing);
/* Check the settings that keys and identities share. One revoked name refuses the signer. Names
 * whose notAfter has passed are dropped, which refuses it only if none is left. */
enum error signer_check_time(struct signer *signer, uint64_t now_ms, struct refusal *refusal);

#endif
