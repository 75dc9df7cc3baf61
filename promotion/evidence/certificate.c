#include "promotion/evidence/certificate.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "promotion/evidence/authority.h"
#include "promotion/evidence/identity.h"
#include "promotion/evidence/key.h"
#include "promotion/evidence/log.h"
#include "promotion/evidence/refusal.h"
#include "promotion/evidence/sct.h"
#include "promotion/evidence/timestamp.h"
#include "promotion/evidence/trust.h"
#include "promotion/evidence/trust_verify.h"

#include <openssl/err.h>
#include <stdio.h>

/* Signers that a CA vouches for: the certificate's key verifies the signature; its chain leads to a
 * root of the trust and was valid at the time of signing; it is for signing code and not revoked;
 * and it names an identity that the trust knows. */

/* A certificate that is valid for no longer than this is useless without a proven time. Fulcio's
 * are valid for ten minutes. */
constexpr uint64_t SHORT_LIVED_MS = 60 * 60 * 1000;

struct chain {
    X509 *certificates[MATERIAL_MAX]; /* In the order received, the signer's first. */
    size_t n;
    struct proven proven;
    uint64_t at_ms; /* The earliest proven time, or else now. */
    bool is_notation;
};

static enum error read_certificates(const struct verification_material *verification,
                                    struct chain *out, struct refusal *refusal)
{
    for (size_t i = 0; i < verification->n_certificates; i++) {
        struct bytes der = buffer_view(&verification->certificates[i]);
        const uint8_t *end = der.data;
        X509 *certificate = d2i_X509(NULL, &end, (long)der.size);

        if (certificate == NULL || end != der.data + der.size) {
            X509_free(certificate);
            return evidence_refuse(refusal, "CERTIFICATE_INVALID",
                                   "a certificate beside the signature cannot be read");
        }
        out->certificates[out->n++] = certificate;
    }
    return OK;
}

static enum error check_signature(X509 *certificate, const struct signature_claim *claim,
                                  struct signer *out, struct refusal *refusal)
{
    EVP_PKEY *raw = X509_get_pubkey(certificate);
    struct public_key key;
    struct reason why;
    bool is_valid;

    if (raw == NULL || public_key_open(raw, NULL, &key, &why) != OK) {
        return evidence_refuse(refusal, "CERTIFICATE_INVALID",
                               "the certificate beside the signature: %s",
                               raw == NULL ? "its key cannot be read" : why.text);
    }
    out->key = key.spki;
    is_valid = public_key_verifies_either(&key, claim);
    public_key_release(&key);
    return is_valid
               ? OK
               : evidence_refuse(refusal, "SIGNATURE_INVALID",
                                 "neither a trusted key nor the certificate beside it verifies the "
                                 "signature; was it changed?");
}

/* Compare only the public keys: the thief of a revoked key can choose another certificate, and
 * another hash than its entry names. */
static enum error check_key(const struct trust *trust, const X509 *certificate,
                            struct refusal *refusal)
{
    for (size_t i = 0; i < trust->n_keys; i++) {
        const struct trust_key *key = &trust->keys[i];

        if (json_is_true(json_object_get(key->entry, "revoked")) &&
            EVP_PKEY_eq(X509_get0_pubkey(certificate), key->key.key) == 1) {
            return evidence_refuse(
                refusal, "KEY_REVOKED",
                "it is signed by %s, which was revoked; sign again as somebody who is trusted",
                key->id);
        }
    }
    return OK;
}

/* True if it is for signing code. The Notary Project's specification makes the extended key usage
 * optional, but rules out certificates for other purposes. */
static bool is_for_code(X509 *leaf, bool is_notation)
{
    const uint32_t others = XKU_ANYEKU | XKU_SSL_SERVER | XKU_TIMESTAMP;
    uint32_t usage = X509_get_extended_key_usage(leaf);

    if ((X509_get_extension_flags(leaf) & EXFLAG_XKUSAGE) == 0) {
        return is_notation;
    }
    if ((usage & XKU_CODE_SIGN) != 0) {
        return (usage & others) == 0;
    }
    return is_notation && (usage & (others | XKU_SSL_CLIENT | XKU_SMIME | XKU_OCSP_SIGN)) == 0;
}

/* Check the key usage of the signer's certificate, and of the certificates above it if they have
 * one. OpenSSL 3.0 cannot check the usages digitalSignature and codeSigning, so Caisson does. */
static enum error check_usage(STACK_OF(X509) * chain, bool is_notation, struct refusal *refusal)
{
    X509 *leaf = sk_X509_value(chain, 0);
    uint32_t flags = X509_get_extension_flags(leaf);

    if ((flags & EXFLAG_CA) != 0 || (flags & EXFLAG_KUSAGE) == 0 ||
        (X509_get_key_usage(leaf) & KU_DIGITAL_SIGNATURE) == 0 || !is_for_code(leaf, is_notation)) {
        return evidence_refuse(refusal, "CERTIFICATE_USAGE",
                               "the certificate is not for signing code; it needs the key usage "
                               "digitalSignature and the extended key usage codeSigning");
    }
    for (int i = 1; i < sk_X509_num(chain); i++) {
        X509 *issuer = sk_X509_value(chain, i);

        if ((X509_get_extension_flags(issuer) & EXFLAG_XKUSAGE) != 0 &&
            (X509_get_extended_key_usage(issuer) & (XKU_CODE_SIGN | XKU_ANYEKU)) == 0) {
            return evidence_refuse(refusal, "CERTIFICATE_USAGE",
                                   "a CA above the certificate may not vouch for who signs code");
        }
    }
    return OK;
}

/* True if timestamps or log entries came with the signature, but none of them proves a time. */
static bool has_failed_to_prove(const struct proven *proven)
{
    return proven->n_times == 0 &&
           proven->n_entries + proven->n_unknown_entries + proven->n_unknown_timestamps > 0;
}

static enum error refuse_unknown(const struct authority *root, const char *code, const char *what,
                                 const char *member, struct refusal *refusal)
{
    if (root->is_chain) {
        return trusted_root_refuse(root->id, code, what, refusal);
    }
    return evidence_refuse(refusal, code,
                           "%s is unknown, so nothing proves when it was signed; if you trust it, "
                           "add it to %s",
                           what, member);
}

static enum error refuse_log(const struct authority *root, struct refusal *refusal)
{
    return refuse_unknown(root, "LOG_UNTRUSTED", "the signature's transparency log", "logs",
                          refusal);
}

/* An instance that has a transparency log publishes all its signatures. */
static bool lacks_entry(const struct trust *trust, const struct authority *root,
                        const struct proven *proven)
{
    return proven->n_entries == 0 && trusted_root_has_log(trust, root, "tlogs");
}

static enum error refuse_unlogged(const struct authority *root, const struct proven *proven,
                                  struct refusal *refusal)
{
    if (proven->n_unknown_entries > 0) {
        return refuse_log(root, refusal);
    }
    return evidence_refuse(refusal, "LOG_ENTRY_MISSING",
                           "it has no entry in a transparency log; sign again with one, or "
                           "remove tlogs from the trusted_root of %s",
                           root->id);
}

/* Say why has_failed_to_prove(). */
static enum error refuse_unproven(const struct authority *root, const struct proven *proven,
                                  struct refusal *refusal)
{
    if (proven->n_unknown_timestamps > 0) {
        return refuse_unknown(root, "TIMESTAMP_UNTRUSTED", "the signature's timestamp authority",
                              "timestamps", refusal);
    }
    if (proven->n_unknown_entries > 0) {
        return refuse_log(root, refusal);
    }
    return evidence_refuse(refusal, "TIMESTAMP_MISSING",
                           "its log entry has no signed time, so nothing proves when it was "
                           "signed; sign again with a timestamp");
}

static enum error refuse_expired(const struct chain *chain, X509 *certificate,
                                 struct refusal *refusal)
{
    char name[NAME_FOR_PEOPLE_SIZE], text[CLOCK_TEXT_MAX];
    const char *cause = "no timestamp came with it";

    if (chain->proven.n_times > 0) {
        cause = "it was signed later";
    } else if (has_failed_to_prove(&chain->proven)) {
        cause = "no trusted timestamp authority or transparency log confirms when this signature "
                "was created";
    }
    name_for_people(certificate, name, sizeof name);
    clock_format(time_of_asn1(X509_get0_notAfter(certificate)), text);
    return evidence_refuse(refusal, "CERTIFICATE_EXPIRED",
                           "the certificate of %s ended at %s, and %s; sign again, with a "
                           "timestamp if the signature must outlive the certificate",
                           name, text, cause);
}

static bool is_short_lived(const X509 *certificate)
{
    return time_of_asn1(X509_get0_notAfter(certificate)) <=
           time_of_asn1(X509_get0_notBefore(certificate)) + SHORT_LIVED_MS;
}

static enum error refuse_unknown_ca(const struct authority *root, const char *name,
                                    struct refusal *refusal)
{
    char what[NAME_FOR_PEOPLE_SIZE + 16];

    if (root->is_chain) {
        snprintf(what, sizeof what, "the CA of %s", name);
        return trusted_root_refuse(root->id, "CERTIFICATE_UNTRUSTED", what, refusal);
    }
    return evidence_refuse(refusal, "CERTIFICATE_UNTRUSTED",
                           "the certificate of %s does not chain to a trusted root; if you trust "
                           "its CA, add it to roots with the intermediate CAs",
                           name);
}

/* Turn the error of X509_verify_cert() into a refusal. */
static enum error explain(const struct trust *trust, const struct chain *chain,
                          X509_STORE_CTX *context, const struct authority *root,
                          struct refusal *refusal)
{
    int error = X509_STORE_CTX_get_error(context);
    X509 *at = X509_STORE_CTX_get_current_cert(context);
    char name[NAME_FOR_PEOPLE_SIZE] = "the signer", text[CLOCK_TEXT_MAX];

    if (at != NULL) {
        name_for_people(at, name, sizeof name);
    }
    switch (error) {
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_CERT_SIGNATURE_FAILURE:
    case X509_V_ERR_CERT_UNTRUSTED:
        return refuse_unknown_ca(root, name, refusal);
    case X509_V_ERR_CERT_HAS_EXPIRED:
        if (has_failed_to_prove(&chain->proven) &&
            (root->is_chain || is_short_lived(chain->certificates[0]))) {
            return refuse_unproven(root, &chain->proven, refusal);
        }
        if (chain->proven.n_times == 0 && lacks_entry(trust, root, &chain->proven)) {
            return refuse_unlogged(root, &chain->proven, refusal);
        }
        return refuse_expired(chain, at, refusal);
    case X509_V_ERR_CERT_NOT_YET_VALID:
        clock_format(time_of_asn1(X509_get0_notBefore(at)), text);
        return evidence_refuse(refusal, "CERTIFICATE_NOT_YET_VALID",
                               "the certificate of %s begins at %s; are the clocks right?", name,
                               text);
    default:
        return evidence_refuse(refusal, "CERTIFICATE_INVALID",
                               "the certificate of %s and the root %s: %s", name, root->id,
                               X509_verify_cert_error_string(error));
    }
}

/* Without a timestamp the signature is valid until its root or a certificate ends. */
static uint64_t end_of(const struct authority *root, STACK_OF(X509) * chain)
{
    uint64_t end_ms = root->validity.until_ms;

    for (int i = 0; i < sk_X509_num(chain); i++) {
        uint64_t ms = time_of_asn1(X509_get0_notAfter(sk_X509_value(chain, i)));

        end_ms = ms < end_ms ? ms : end_ms;
    }
    return end_ms;
}

/* OpenSSL checked the certificates at the earliest proven time. All other times must fit, too. */
static enum error check_validity(const struct authority *root, const struct chain *chain,
                                 STACK_OF(X509) * built, struct refusal *refusal)
{
    uint64_t last_ms = chain->proven.n_times > 0 ? chain->proven.last_ms : chain->at_ms;

    for (int i = 0; i < sk_X509_num(built); i++) {
        if (last_ms > time_of_asn1(X509_get0_notAfter(sk_X509_value(built, i)))) {
            return refuse_expired(chain, sk_X509_value(built, i), refusal);
        }
    }
    if (!validity_has(root->validity, chain->at_ms) || !validity_has(root->validity, last_ms)) {
        return trusted_root_refuse(root->id, "AUTHORITY_NOT_VALID", "the signer's CA", refusal);
    }
    return OK;
}

static enum error check_logged(const struct trust *trust, const struct authority *root,
                               const struct chain *chain, struct refusal *refusal)
{
    const struct proven *proven = &chain->proven;

    if (lacks_entry(trust, root, proven)) {
        return refuse_unlogged(root, proven, refusal);
    }
    /* Otherwise it would pass for some minutes, and then fail. */
    if (has_failed_to_prove(proven) && is_short_lived(chain->certificates[0])) {
        return refuse_unproven(root, proven, refusal);
    }
    return OK;
}

static enum error check_chain(const struct trust *trust, const struct authority *root,
                              const struct chain *chain, STACK_OF(X509) * built, uint64_t now_ms,
                              struct signer *out, struct refusal *refusal)
{
    uint64_t until_ms, end_ms = chain->proven.n_times > 0 ? UINT64_MAX : end_of(root, built);
    enum error error = check_validity(root, chain, built, refusal);

    if (error == OK) {
        error = check_usage(built, chain->is_notation, refusal);
    }
    if (error == OK) {
        error = authority_check_revoked(root, built, now_ms, &until_ms, refusal);
    }
    if (error == OK) {
        error = identity_find(trust, root->id, chain->certificates[0], out, refusal);
    }
    if (error == OK) {
        error = signer_check_time(out, now_ms, refusal);
    }
    if (error == OK) {
        error = check_logged(trust, root, chain, refusal);
    }
    if (error == OK) {
        error = sct_verify(trust, root, built, refusal);
    }
    if (error == OK) {
        until_ms = end_ms < until_ms ? end_ms : until_ms;
        if (until_ms != UINT64_MAX &&
            (out->valid_until_ms == 0 || until_ms < out->valid_until_ms)) {
            out->valid_until_ms = until_ms;
        }
    }
    return error;
}

static enum error verify_by(const struct trust *trust, const struct authority *root,
                            const struct chain *chain, uint64_t now_ms, struct signer *out,
                            struct refusal *refusal)
{
    X509_STORE *store = authority_store(root, chain->at_ms);
    STACK_OF(X509) *helpers = authority_helpers(root, chain->certificates + 1, chain->n - 1);
    X509_STORE_CTX *context = X509_STORE_CTX_new();
    enum error error;

    CHECK(context != NULL);
    CHECK(X509_STORE_CTX_init(context, store, chain->certificates[0], helpers) == 1);
    error = X509_verify_cert(context) == 1
                ? check_chain(trust, root, chain, X509_STORE_CTX_get0_chain(context), now_ms, out,
                              refusal)
                : explain(trust, chain, context, root, refusal);
    X509_STORE_CTX_free(context);
    sk_X509_free(helpers);
    X509_STORE_free(store);
    ERR_clear_error();
    return error;
}

/* How likely it is that an unknown CA belongs to this root, which the refusal then names. An
 * instance of Sigstore keeps the name of its CA when it replaces it. */
static int rank_of(const struct authority *root, const X509 *leaf)
{
    const X509 *ca =
        sk_X509_value(sk_X509_num(root->helpers) > 0 ? root->helpers : root->anchors, 0);

    if (X509_NAME_cmp(X509_get_subject_name(ca), X509_get_issuer_name(leaf)) == 0) {
        return 2;
    }
    return root->is_chain == is_short_lived(leaf) ? 1 : 0;
}

/* The chain leads to at most one root, whose answer counts. A trustedRoot may list it for several
 * times. */
static enum error verify_by_any(const struct trust *trust, const struct chain *chain,
                                uint64_t now_ms, struct signer *out, struct refusal *refusal)
{
    enum error error = ERROR_DENIED;
    bool has_answer = false;
    int best = 0;

    for (size_t i = 0; i < trust->n_roots; i++) {
        struct refusal own = {.code = ""};
        int rank = rank_of(&trust->roots[i], chain->certificates[0]);
        bool is_other;

        error = verify_by(trust, &trust->roots[i], chain, now_ms, out, &own);
        if (error == OK) {
            break;
        }
        is_other = strcmp(own.code, "CERTIFICATE_UNTRUSTED") == 0;
        if (!is_other || (!has_answer && (i == 0 || rank > best))) {
            has_answer = !is_other;
            best = rank;
            *refusal = own;
        }
        if (!is_other && strcmp(own.code, "AUTHORITY_NOT_VALID") != 0) {
            break;
        }
    }
    return error;
}

/* A newer trusted root helps only a signer who matches an identity. Gates wait for such signers, so
 * all others get the refusal of their identity. */
static void check_stale_signer(const struct trust *trust, X509 *certificate, uint64_t now_ms,
                               struct refusal *refusal)
{
    struct refusal own = *refusal;
    struct signer signer = {.kind = SIGNER_CERTIFICATE};

    for (size_t i = 0; i < trust->n_roots; i++) {
        if (trust->roots[i].is_chain &&
            identity_find(trust, trust->roots[i].id, certificate, &signer, &own) == OK &&
            signer_check_time(&signer, now_ms, &own) == OK) {
            return;
        }
    }
    *refusal = own;
}

enum error certificate_verify(const struct trust *trust, const struct signature_claim *claim,
                              uint64_t now_ms, struct signer *out, struct refusal *refusal)
{
    struct chain chain = {.at_ms = now_ms, .is_notation = claim->algorithm != NULL};
    enum error error = read_certificates(claim->verification, &chain, refusal);

    out->kind = SIGNER_CERTIFICATE;
    if (error == OK) {
        error = check_signature(chain.certificates[0], claim, out, refusal);
    }
    if (error == OK) {
        error = check_key(trust, chain.certificates[0], refusal);
    }
    if (error == OK) {
        error = timestamp_verify(trust, claim, now_ms, &chain.proven, refusal);
    }
    if (error == OK) {
        error = log_verify(trust, claim, buffer_view(&claim->verification->certificates[0]), now_ms,
                           &chain.proven, refusal);
    }
    if (error == OK) {
        chain.at_ms = chain.proven.n_times > 0 ? chain.proven.first_ms : now_ms;
        out->has_unread_material =
            chain.proven.n_unknown_entries + chain.proven.n_unknown_timestamps > 0;
        error = verify_by_any(trust, &chain, now_ms, out, refusal);
        if (error != OK && refusal_is_of_stale_root(bytes_of_string(refusal->why.text))) {
            check_stale_signer(trust, chain.certificates[0], now_ms, refusal);
        }
    }
    for (size_t i = 0; i < chain.n; i++) {
        X509_free(chain.certificates[i]);
    }
    ERR_clear_error();
    return error;
}
