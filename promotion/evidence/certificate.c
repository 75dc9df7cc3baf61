#include "promotion/evidence/certificate.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "promotion/evidence/authority.h"
#include "promotion/evidence/identity.h"
#include "promotion/evidence/key.h"
#include "promotion/evidence/refusal.h"
#include "promotion/evidence/timestamp.h"
#include "promotion/evidence/trust.h"
#include "promotion/evidence/trust_verify.h"

#include <openssl/err.h>

/* Signers that a CA vouches for: the certificate's key verifies the signature; its chain leads to a
 * root of the trust and was valid at the time of signing; it is for signing code and not revoked;
 * and it names an identity that the trust knows. */

struct chain {
    X509 *certificates[MATERIAL_MAX]; /* In the order received, the signer's first. */
    size_t n;
    uint64_t at_ms;  /* The time at which all of them must be valid. */
    bool is_stamped; /* at_ms is from a timestamp; otherwise it is now. */
    bool is_notation;
    struct refusal late; /* Why there is no timestamp. */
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

/* Turn the error of X509_verify_cert() into a refusal. */
static enum error explain(const struct chain *chain, X509_STORE_CTX *context, const char *root,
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
        return evidence_refuse(refusal, "CERTIFICATE_UNTRUSTED",
                               "the certificate of %s leads to no root of the trust; add its CA to "
                               "roots, with the intermediate CAs, if it is yours",
                               name);
    case X509_V_ERR_CERT_HAS_EXPIRED:
        clock_format(time_of_asn1(X509_get0_notAfter(at)), text);
        return evidence_refuse(
            refusal, "CERTIFICATE_EXPIRED",
            "the certificate of %s ended at %s, and %s; sign again, with a timestamp if "
            "the signature must outlive the certificate",
            name, text, chain->is_stamped ? "it was signed later" : chain->late.why.text);
    case X509_V_ERR_CERT_NOT_YET_VALID:
        clock_format(time_of_asn1(X509_get0_notBefore(at)), text);
        return evidence_refuse(refusal, "CERTIFICATE_NOT_YET_VALID",
                               "the certificate of %s begins at %s; are the clocks right?", name,
                               text);
    default:
        return evidence_refuse(refusal, "CERTIFICATE_INVALID",
                               "the certificate of %s and the root %s: %s", name, root,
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

static enum error check_validity(const struct authority *root, const struct chain *chain,
                                 struct refusal *refusal)
{
    char text[CLOCK_TEXT_MAX];

    if (validity_has(root->validity, chain->at_ms)) {
        return OK;
    }
    clock_format(chain->at_ms, text);
    return evidence_refuse(refusal, "AUTHORITY_NOT_VALID",
                           "the trustedRoot of %s does not list the signer's CA for %s; update it "
                           "if it is old, or sign again",
                           root->id, text);
}

static enum error check_chain(const struct trust *trust, const struct authority *root,
                              const struct chain *chain, STACK_OF(X509) * built, uint64_t now_ms,
                              struct signer *out, struct refusal *refusal)
{
    uint64_t until_ms, end_ms = chain->is_stamped ? UINT64_MAX : end_of(root, built);
    enum error error = check_validity(root, chain, refusal);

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
                : explain(chain, context, root->id, refusal);
    X509_STORE_CTX_free(context);
    sk_X509_free(helpers);
    X509_STORE_free(store);
    ERR_clear_error();
    return error;
}

/* The chain leads to at most one root, whose answer counts. A trustedRoot may list it for several
 * times. */
static enum error verify_by_any(const struct trust *trust, const struct chain *chain,
                                uint64_t now_ms, struct signer *out, struct refusal *refusal)
{
    enum error error = ERROR_DENIED;

    for (size_t i = 0; i < trust->n_roots; i++) {
        struct refusal own = {.code = ""};
        bool is_other;

        error = verify_by(trust, &trust->roots[i], chain, now_ms, out, &own);
        if (error == OK) {
            break;
        }
        is_other = strcmp(own.code, "CERTIFICATE_UNTRUSTED") == 0;
        if (i == 0 || !is_other) {
            *refusal = own;
        }
        if (!is_other && strcmp(own.code, "AUTHORITY_NOT_VALID") != 0) {
            break;
        }
    }
    return error;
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
        chain.is_stamped = timestamp_verify(trust, claim, now_ms, &chain.at_ms, &chain.late) == OK;
        chain.at_ms = chain.is_stamped ? chain.at_ms : now_ms;
        out->has_unread_material =
            claim->verification->n_entries_left > 0 ||
            (!chain.is_stamped &&
             claim->verification->n_timestamps + claim->verification->n_entries > 0);
        error = verify_by_any(trust, &chain, now_ms, out, refusal);
    }
    for (size_t i = 0; i < chain.n; i++) {
        X509_free(chain.certificates[i]);
    }
    ERR_clear_error();
    return error;
}
