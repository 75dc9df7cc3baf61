#include "promotion/evidence/timestamp.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "promotion/evidence/authority.h"
#include "promotion/evidence/key.h"
#include "promotion/evidence/refusal.h"
#include "promotion/evidence/trust.h"
#include "promotion/evidence/trust_verify.h"

#include <openssl/err.h>
#include <openssl/ts.h>

/* Timestamps of RFC 3161, and entries of transparency logs: nothing else proves when a signature
 * was made. */

/* OpenSSL 3.4 renamed these functions to show who owns the argument. */
#if OPENSSL_VERSION_NUMBER < 0x30400000L
#define TS_VERIFY_CTX_set0_data  TS_VERIFY_CTX_set_data
#define TS_VERIFY_CTX_set0_store TS_VERIFY_CTX_set_store
#define TS_VERIFY_CTX_set0_certs TS_VERIFY_CTX_set_certs
#endif

#define CLOCK_SKEW_MS (5 * 60 * 1000ULL)

/* cosign keeps the whole response, notation the token in it. */
static PKCS7 *read_token(struct bytes der)
{
    const uint8_t *end = der.data;
    TS_RESP *response = d2i_TS_RESP(NULL, &end, (long)der.size);
    PKCS7 *token = NULL;

    if (response != NULL && end == der.data + der.size && TS_RESP_get_token(response) != NULL) {
        token = PKCS7_dup(TS_RESP_get_token(response));
    } else if (response == NULL) {
        end = der.data;
        token = d2i_PKCS7(NULL, &end, (long)der.size);
    }
    TS_RESP_free(response);
    return token;
}

static bool is_strong(TS_TST_INFO *info)
{
    const ASN1_OBJECT *hash;

    X509_ALGOR_get0(&hash, NULL, NULL, TS_MSG_IMPRINT_get_algo(TS_TST_INFO_get_msg_imprint(info)));
    switch (OBJ_obj2nid(hash)) {
    case NID_sha256:
    case NID_sha384:
    case NID_sha512:
        return true;
    default:
        return false;
    }
}

/* True if this authority signed the token over these bytes with certificates that were valid
 * then. */
static bool verifies(const struct authority *authority, PKCS7 *token, struct bytes stamped,
                     uint64_t at_ms)
{
    TS_VERIFY_CTX *context = TS_VERIFY_CTX_new();
    BIO *data = BIO_new_mem_buf(stamped.data, (int)stamped.size);
    bool is_valid;

    CHECK(context != NULL && data != NULL);
    TS_VERIFY_CTX_set_flags(context, TS_VFY_VERSION | TS_VFY_SIGNATURE | TS_VFY_DATA);
    /* The context now owns all three. */
    TS_VERIFY_CTX_set0_data(context, data);
    TS_VERIFY_CTX_set0_store(context, authority_store(authority, at_ms));
    TS_VERIFY_CTX_set0_certs(context, X509_chain_up_ref(authority->helpers));
    is_valid = TS_RESP_verify_token(context, token) == 1;
    TS_VERIFY_CTX_free(context);
    return is_valid;
}

/* The chains of a trustedRoot share their CAs, and a token may bring its own certificate. So if a
 * chain begins with the authority's certificate, only that one may sign. */
static bool is_by_listed_signer(const struct authority *authority, PKCS7 *token)
{
    X509 *first = sk_X509_value(authority->helpers, 0);
    STACK_OF(X509) * signers;
    bool is_listed;

    if (!authority->is_chain || first == NULL || X509_check_ca(first) != 0) {
        return true;
    }
    signers = PKCS7_get0_signers(token, authority->helpers, PKCS7_NOINTERN);
    is_listed = sk_X509_num(signers) == 1 && X509_cmp(sk_X509_value(signers, 0), first) == 0;
    sk_X509_free(signers);
    return is_listed;
}

static bool read_timestamp(const struct trust *trust, struct bytes der, struct bytes stamped,
                           uint64_t now_ms, uint64_t *at_ms)
{
    PKCS7 *token = read_token(der);
    TS_TST_INFO *info = token == NULL ? NULL : PKCS7_to_TS_TST_INFO(token);
    bool is_valid = false;

    if (info != NULL && is_strong(info)) {
        *at_ms = time_of_asn1(TS_TST_INFO_get_time(info));
        for (size_t i = 0; i < trust->n_timestamps && !is_valid; i++) {
            is_valid = *at_ms != 0 && *at_ms <= now_ms + CLOCK_SKEW_MS &&
                       validity_has(trust->timestamps[i].validity, *at_ms) &&
                       is_by_listed_signer(&trust->timestamps[i], token) &&
                       verifies(&trust->timestamps[i], token, stamped, *at_ms);
        }
    }
    TS_TST_INFO_free(info);
    PKCS7_free(token);
    ERR_clear_error();
    return is_valid;
}

static bool is_logged(const struct trust *trust, const struct paper_entry *entry, uint64_t now_ms)
{
    const struct signature_claim claim = {.message = buffer_view(&entry->text),
                                          .signature = buffer_view(&entry->signature)};

    for (size_t i = 0; i < trust->n_logs && entry->at_ms <= now_ms + CLOCK_SKEW_MS; i++) {
        if (validity_has(trust->logs[i].validity, entry->at_ms) &&
            public_key_verifies(&trust->logs[i].key, &claim)) {
            return true;
        }
    }
    return false;
}

enum error timestamp_verify(const struct trust *trust, const struct signature_claim *claim,
                            uint64_t now_ms, uint64_t *at_ms, struct refusal *refusal)
{
    const struct verification_material *verification = claim->verification;

    for (size_t i = 0; i < verification->n_timestamps; i++) {
        struct bytes der = buffer_view(&verification->timestamps[i]);

        /* Version 2 of cosign timestamps the whole envelope, and version 3 only the signature. */
        if (read_timestamp(trust, der, claim->signature, now_ms, at_ms) ||
            (claim->stamped.size > 0 &&
             read_timestamp(trust, der, claim->stamped, now_ms, at_ms))) {
            return OK;
        }
    }
    for (size_t i = 0; i < verification->n_entries; i++) {
        if (is_logged(trust, &verification->entries[i], now_ms)) {
            *at_ms = verification->entries[i].at_ms;
            return OK;
        }
    }
    return verification->n_timestamps + verification->n_entries + verification->n_entries_left == 0
               ? evidence_refuse(refusal, "TIMESTAMP_MISSING", "no timestamp came with it")
               : evidence_refuse(
                     refusal, "TIMESTAMP_UNTRUSTED",
                     "no trusted authority or log says when this very signature was made");
}
