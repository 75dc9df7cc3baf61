#include "promotion/evidence/authority.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/text/letters.h"
#include "promotion/evidence/identity.h"
#include "promotion/evidence/pem.h"
#include "promotion/evidence/refusal.h"
#include "promotion/evidence/trust.h"
#include "promotion/evidence/trust_verify.h"

#include <openssl/err.h>
#include <stdio.h>

/* The system's certificates are never used: a trust lists all its authorities itself. */

constexpr int CERTIFICATES_MAX = 16;
constexpr int SECURITY_LEVEL = 2; /* 112 bits: no SHA-1, RSA from 2048 bits. */

uint64_t time_of_asn1(const ASN1_TIME *time)
{
    ASN1_TIME *epoch = ASN1_TIME_set(NULL, 0);
    int days = 0, seconds = 0;
    int64_t total;

    CHECK(epoch != NULL);
    if (time == NULL || ASN1_TIME_diff(&days, &seconds, epoch, time) != 1) {
        days = seconds = 0;
    }
    ASN1_TIME_free(epoch);
    total = (int64_t)days * 86400 + seconds;
    return total < 0 ? 0 : (uint64_t)total * 1000;
}

void name_for_people(const X509 *certificate, char *out, size_t size)
{
    char address[TRUST_IDENTITY_MAX + 1];

    if (X509_NAME_entry_count(X509_get_subject_name(certificate)) > 0) {
        X509_NAME_oneline(X509_get_subject_name(certificate), out, (int)size);
        return;
    }
    identity_address(certificate, address, sizeof address);
    letters_copy(out, size, address, strlen(address));
    if (address[0] == '\0') {
        snprintf(out, size, "a signer without a name");
    }
    letters_mark_cut(out, size);
}

enum error authority_add(struct authority *authority, struct bytes der, struct reason *why)
{
    const uint8_t *end = der.data;
    X509 *certificate = d2i_X509(NULL, &end, (long)der.size);
    char name[128];
    bool is_anchor;

    if (certificate == NULL || end != der.data + der.size ||
        sk_X509_num(authority->anchors) + sk_X509_num(authority->helpers) >= CERTIFICATES_MAX) {
        X509_free(certificate);
        return fail(why, ERROR_INVALID, "it must hold 1 to %d readable certificates",
                    CERTIFICATES_MAX);
    }
    is_anchor = X509_self_signed(certificate, 1) == 1;
    if (is_anchor && X509_check_ca(certificate) == 0) {
        name_for_people(certificate, name, sizeof name);
        X509_free(certificate);
        return fail(why, ERROR_INVALID,
                    "%s is not a CA; for a self-signed certificate, put its public key under keys "
                    "(openssl x509 -pubkey -noout)",
                    name);
    }
    CHECK(sk_X509_push(is_anchor ? authority->anchors : authority->helpers, certificate) > 0);
    return OK;
}

static enum error add_certificate(void *data, struct bytes der, struct reason *why)
{
    return authority_add(data, der, why);
}

void authority_end_chain(struct authority *authority)
{
    authority->is_chain = true;
    if (sk_X509_num(authority->anchors) == 0) {
        PRE(sk_X509_num(authority->helpers) > 0);
        CHECK(sk_X509_push(authority->anchors, sk_X509_pop(authority->helpers)) > 0);
    }
}

/* Refuse partial lists (by reason, by issuer, changes only): critical extensions mark them. */
static enum error add_crl(void *data, struct bytes der, struct reason *why)
{
    struct authority *authority = data;
    const uint8_t *end = der.data;
    X509_CRL *crl = d2i_X509_CRL(NULL, &end, (long)der.size);

    if (crl == NULL || end != der.data + der.size ||
        X509_CRL_get_ext_by_critical(crl, 1, -1) >= 0 || X509_CRL_get0_nextUpdate(crl) == NULL) {
        X509_CRL_free(crl);
        return fail(why, ERROR_INVALID,
                    "crls must contain complete revocation lists that state their next update");
    }
    CHECK(sk_X509_CRL_push(authority->crls, crl) > 0);
    return OK;
}

struct authority *authority_append(const char *id, struct authority **list, size_t *n)
{
    struct authority *out;

    *list = memory_resize_array(*list, *n + 1, sizeof **list);
    out = &(*list)[(*n)++];
    *out = (struct authority){.id = id,
                              .anchors = sk_X509_new_null(),
                              .helpers = sk_X509_new_null(),
                              .crls = sk_X509_CRL_new_null(),
                              .validity = VALIDITY_ALWAYS};
    CHECK(out->anchors != NULL && out->helpers != NULL && out->crls != NULL);
    return out;
}

enum error authority_read(struct authority *authority, const json_t *entry, struct reason *why)
{
    struct bytes crls = json_member_bytes(entry, "crls");
    enum error error =
        pem_each(json_member_bytes(entry, "pem"), "CERTIFICATE", add_certificate, authority, why);

    if (error == OK && sk_X509_num(authority->anchors) == 0) {
        error = fail(why, ERROR_INVALID, "pem must hold the certificate of a root CA");
    }
    if (error == OK && crls.size > 0) {
        error = pem_each(crls, "X509 CRL", add_crl, authority, why);
    }
    ERR_clear_error();
    if (error != OK) {
        reason_prefix(why, "authority %s", authority->id);
    }
    return error;
}

void authority_release(struct authority *authority)
{
    sk_X509_pop_free(authority->anchors, X509_free);
    sk_X509_pop_free(authority->helpers, X509_free);
    sk_X509_CRL_pop_free(authority->crls, X509_CRL_free);
}

X509_STORE *authority_store(const struct authority *authority, uint64_t at_ms)
{
    X509_STORE *store = X509_STORE_new();
    X509_VERIFY_PARAM *settings;

    CHECK(store != NULL);
    settings = X509_STORE_get0_param(store);
    X509_VERIFY_PARAM_set_time(settings, (time_t)(at_ms / 1000));
    X509_VERIFY_PARAM_set_depth(settings, MATERIAL_MAX - 2); /* Without the first and the last. */
    X509_VERIFY_PARAM_set_auth_level(settings, SECURITY_LEVEL);
    if (authority->is_chain) {
        X509_VERIFY_PARAM_set_flags(settings, X509_V_FLAG_PARTIAL_CHAIN);
    }
    for (int i = 0; i < sk_X509_num(authority->anchors); i++) {
        CHECK(X509_STORE_add_cert(store, sk_X509_value(authority->anchors, i)) == 1);
    }
    return store;
}

STACK_OF(X509) * authority_helpers(const struct authority *authority, X509 *const *more, size_t n)
{
    STACK_OF(X509) *helpers = sk_X509_dup(authority->helpers);

    CHECK(helpers != NULL);
    /* For a chain of a trusted_root.json, ignore the signature's other certificates. A retired
     * chain and a current chain often have the same root CA, but different intermediate CAs.
     * Suppose that the retired intermediate CA issued a signer's certificate, and the signature
     * includes that CA's certificate. These certificates lead to the shared root, so the signer
     * would seem to belong to the current chain. */
    for (size_t i = 0; i < n && !authority->is_chain; i++) {
        CHECK(sk_X509_push(helpers, more[i]) > 0);
    }
    return helpers;
}

/* The newest list of this issuer. */
static X509_CRL *find_crl(const struct authority *authority, X509 *issuer)
{
    X509_CRL *newest = NULL;

    for (int i = 0; i < sk_X509_CRL_num(authority->crls); i++) {
        X509_CRL *crl = sk_X509_CRL_value(authority->crls, i);

        if (X509_NAME_cmp(X509_CRL_get_issuer(crl), X509_get_subject_name(issuer)) == 0 &&
            (X509_get_key_usage(issuer) & KU_CRL_SIGN) != 0 &&
            X509_CRL_verify(crl, X509_get0_pubkey(issuer)) == 1 &&
            (newest == NULL || time_of_asn1(X509_CRL_get0_lastUpdate(crl)) >
                                   time_of_asn1(X509_CRL_get0_lastUpdate(newest)))) {
            newest = crl;
        }
    }
    return newest;
}

enum error authority_check_revoked(const struct authority *authority, STACK_OF(X509) * chain,
                                   uint64_t now_ms, uint64_t *until_ms, struct refusal *refusal)
{
    char name[NAME_FOR_PEOPLE_SIZE];

    *until_ms = UINT64_MAX;
    for (int i = 0; sk_X509_CRL_num(authority->crls) > 0 && i + 1 < sk_X509_num(chain); i++) {
        X509 *certificate = sk_X509_value(chain, i);
        X509_CRL *crl = find_crl(authority, sk_X509_value(chain, i + 1));
        X509_REVOKED *entry;
        uint64_t next_ms;

        name_for_people(sk_X509_value(chain, i + 1), name, sizeof name);
        if (crl == NULL) {
            return evidence_refuse(
                refusal, "REVOCATION_UNKNOWN",
                "the root %s has revocation lists, but none of %s; add it to crls", authority->id,
                name);
        }
        next_ms = time_of_asn1(X509_CRL_get0_nextUpdate(crl));
        if (now_ms >= next_ms) {
            return evidence_refuse(
                refusal, "REVOCATION_LIST_EXPIRED",
                "the revocation list of %s is too old; put a new one into crls of the root %s",
                name, authority->id);
        }
        if (X509_CRL_get0_by_cert(crl, &entry, certificate) != 0) {
            name_for_people(certificate, name, sizeof name);
            return evidence_refuse(refusal, "CERTIFICATE_REVOKED",
                                   "the certificate of %s was revoked; sign again with a new one",
                                   name);
        }
        *until_ms = next_ms < *until_ms ? next_ms : *until_ms;
    }
    ERR_clear_error();
    return OK;
}
