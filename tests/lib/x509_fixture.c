#include "tests/lib/x509_fixture.h"

static void x509_extend(X509 *certificate, X509 *issuer, const char *name, const char *value)
{
    X509V3_CTX context;
    X509_EXTENSION *extension;

    X509V3_set_ctx(&context, issuer, certificate, NULL, NULL, 0);
    extension = X509V3_EXT_nconf(NULL, &context, name, value);
    CHECK(extension != NULL);
    CHECK(X509_add_ext(certificate, extension, -1) == 1);
    X509_EXTENSION_free(extension);
}

/* Add one of Fulcio's extensions, as a DER string or as plain bytes. */
static void x509_claim(X509 *certificate, unsigned number, bool is_der, struct bytes text)
{
    ASN1_UTF8STRING *string = ASN1_UTF8STRING_new();
    ASN1_OCTET_STRING *value = ASN1_OCTET_STRING_new();
    X509_EXTENSION *extension;
    ASN1_OBJECT *object;
    uint8_t *der = NULL;
    char oid[32];
    int size;

    snprintf(oid, sizeof oid, "1.3.6.1.4.1.57264.1.%u", number);
    object = OBJ_txt2obj(oid, 1);
    CHECK(ASN1_STRING_set(string, text.data, (int)text.size) == 1);
    size = i2d_ASN1_UTF8STRING(string, &der);
    CHECK(ASN1_STRING_set(value, is_der ? der : text.data, is_der ? size : (int)text.size) == 1);
    extension = X509_EXTENSION_create_by_OBJ(NULL, object, 0, value);
    CHECK(X509_add_ext(certificate, extension, -1) == 1);
    X509_EXTENSION_free(extension);
    ASN1_OBJECT_free(object);
    OPENSSL_free(der);
    ASN1_OCTET_STRING_free(value);
    ASN1_UTF8STRING_free(string);
}

static void x509_extend_all(X509 *certificate, X509 *issuer, const struct x509_spec *spec)
{
    const char *usage = spec->is_ca ? "critical,keyCertSign,cRLSign" : "critical,digitalSignature";
    const char *extended = spec->is_ca ? "" : "codeSigning";

    usage = spec->usage != NULL ? spec->usage : usage;
    extended = spec->extended != NULL ? spec->extended : extended;
    x509_extend(certificate, issuer, "basicConstraints",
                spec->is_ca ? "critical,CA:TRUE" : "critical,CA:FALSE");
    if (usage[0] != '\0') {
        x509_extend(certificate, issuer, "keyUsage", usage);
    }
    if (extended[0] != '\0') {
        x509_extend(certificate, issuer, "extendedKeyUsage", extended);
    }
    if (spec->san != NULL) {
        x509_extend(certificate, issuer, "subjectAltName", spec->san);
    }
    if (spec->login != NULL) {
        x509_claim(certificate, 8, true, bytes_of_string(spec->login));
    }
    if (spec->old_login != NULL) {
        x509_claim(certificate, 1, false, bytes_of_string(spec->old_login));
    }
    for (const char *at = spec->claims; at != NULL && *at != '\0'; at += *at == ' ') {
        char *mark;
        unsigned number = (unsigned)strtoul(at, &mark, 10);
        struct bytes text = bytes_of(mark + 1, strcspn(mark + 1, " "));

        x509_claim(certificate, number, (number >= 8) == (*mark == '='), text);
        at = mark + 1 + text.size;
    }
}

struct x509_pair x509_make(const struct x509_spec *spec, const struct x509_pair *issuer)
{
    static long serial = 1;
    struct x509_pair made = {
        X509_new(), spec->rsa_bits != 0 ? EVP_RSA_gen(spec->rsa_bits)
                                        : EVP_EC_gen(spec->curve == NULL ? "P-256" : spec->curve)};
    const struct x509_pair *by = issuer == NULL ? &made : issuer;
    X509_NAME *name = X509_get_subject_name(made.certificate);
    int from = spec->from_days == 0 && spec->to_days == 0 ? -10 : spec->from_days;
    int to = spec->from_days == 0 && spec->to_days == 0 ? 10 : spec->to_days;
    time_t now = NOW_MS / 1000;

    CHECK(made.certificate != NULL && made.key != NULL);
    CHECK(X509_set_version(made.certificate, 2) == 1);
    ASN1_INTEGER_set(X509_get_serialNumber(made.certificate), serial++);
    if (spec->name != NULL) { /* Otherwise without a subject, as Fulcio makes them. */
        X509_NAME_add_entry_by_txt(name, "O", MBSTRING_UTF8, (const uint8_t *)"Acme", -1, -1, 0);
        X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_UTF8, (const uint8_t *)spec->name, -1, -1,
                                   0);
    }
    if (spec->second_name != NULL) {
        X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_UTF8, (const uint8_t *)spec->second_name,
                                   -1, -1, 0);
    }
    X509_set_issuer_name(made.certificate, X509_get_subject_name(by->certificate));
    CHECK(X509_time_adj_ex(X509_getm_notBefore(made.certificate), from, 0, &now) != NULL);
    CHECK(X509_time_adj_ex(X509_getm_notAfter(made.certificate), to, 0, &now) != NULL);
    CHECK(X509_set_pubkey(made.certificate, made.key) == 1);
    x509_extend_all(made.certificate, by->certificate, spec);
    CHECK(X509_sign(made.certificate, by->key, EVP_sha256()) > 0);
    return made;
}

void x509_release(struct x509_pair *pair)
{
    X509_free(pair->certificate);
    EVP_PKEY_free(pair->key);
}

char *x509_pem(const struct x509_pair *const *pairs, size_t n)
{
    BIO *out = BIO_new(BIO_s_mem());
    char *data, *text;
    long size;

    for (size_t i = 0; i < n; i++) {
        CHECK(PEM_write_bio_X509(out, pairs[i]->certificate) == 1);
    }
    size = BIO_get_mem_data(out, &data);
    text = bytes_to_string(bytes_of(data, (size_t)size));
    BIO_free(out);
    return text;
}

char *x509_base64(const struct x509_pair *pair)
{
    uint8_t *der = NULL;
    int size = i2d_X509(pair->certificate, &der);
    char *text;

    CHECK(size > 0);
    text = base64_of(bytes_of(der, (size_t)size));
    OPENSSL_free(der);
    return text;
}

char *x509_crl(const struct x509_pair *issuer, const struct x509_pair *revoked, int next_days)
{
    X509_CRL *crl = X509_CRL_new();
    X509_REVOKED *entry;
    ASN1_TIME *time = ASN1_TIME_set(NULL, NOW_MS / 1000 - 86400L * 5);
    BIO *out = BIO_new(BIO_s_mem());
    char *data, *text;
    long size;

    CHECK(crl != NULL && time != NULL && X509_CRL_set_version(crl, 1) == 1);
    X509_CRL_set_issuer_name(crl, X509_get_subject_name(issuer->certificate));
    X509_CRL_set1_lastUpdate(crl, time);
    if (revoked != NULL) {
        entry = X509_REVOKED_new();
        X509_REVOKED_set_serialNumber(entry, X509_get_serialNumber(revoked->certificate));
        X509_REVOKED_set_revocationDate(entry, time);
        X509_CRL_add0_revoked(crl, entry);
    }
    ASN1_TIME_set(time, NOW_MS / 1000 + 86400L * next_days);
    X509_CRL_set1_nextUpdate(crl, time);
    CHECK(X509_CRL_sign(crl, issuer->key, EVP_sha256()) > 0);
    CHECK(PEM_write_bio_X509_CRL(out, crl) == 1);
    size = BIO_get_mem_data(out, &data);
    text = bytes_to_string(bytes_of(data, (size_t)size));
    BIO_free(out);
    ASN1_TIME_free(time);
    X509_CRL_free(crl);
    return text;
}

static int stamp_time(TS_RESP_CTX *context, void *days, long *seconds, long *fraction)
{
    (void)context;
    *seconds = (long)(NOW_MS / 1000) + 86400L * *(int *)days;
    *fraction = 0;
    return 1;
}

static ASN1_INTEGER *stamp_serial(TS_RESP_CTX *context, void *)
{
    ASN1_INTEGER *serial = ASN1_INTEGER_new();

    (void)context;
    ASN1_INTEGER_set(serial, 7);
    return serial;
}

static BIO *stamp_request(const EVP_MD *hash, struct bytes stamped)
{
    TS_REQ *request = TS_REQ_new();
    TS_MSG_IMPRINT *imprint = TS_MSG_IMPRINT_new();
    X509_ALGOR *algorithm = X509_ALGOR_new();
    uint8_t digest[EVP_MAX_MD_SIZE];
    unsigned size;
    BIO *out = BIO_new(BIO_s_mem());

    CHECK(EVP_Digest(stamped.data, stamped.size, digest, &size, hash, NULL) == 1);
    X509_ALGOR_set_md(algorithm, hash);
    CHECK(TS_MSG_IMPRINT_set_algo(imprint, algorithm) == 1);
    CHECK(TS_MSG_IMPRINT_set_msg(imprint, digest, (int)size) == 1);
    CHECK(TS_REQ_set_version(request, 1) == 1 && TS_REQ_set_msg_imprint(request, imprint) == 1);
    CHECK(TS_REQ_set_cert_req(request, 1) == 1);
    CHECK(i2d_TS_REQ_bio(out, request) == 1);
    X509_ALGOR_free(algorithm);
    TS_MSG_IMPRINT_free(imprint);
    TS_REQ_free(request);
    return out;
}

char *x509_stamp(const struct x509_pair *authority, const EVP_MD *hash, struct bytes stamped,
                 int days, bool is_token)
{
    TS_RESP_CTX *context = TS_RESP_CTX_new();
    ASN1_OBJECT *policy = OBJ_txt2obj("1.2.3.4", 1);
    BIO *request = stamp_request(hash, stamped);
    TS_RESP *response;
    uint8_t *der = NULL;
    char *text;
    int size;

    CHECK(TS_RESP_CTX_set_signer_cert(context, authority->certificate) == 1);
    CHECK(TS_RESP_CTX_set_signer_key(context, authority->key) == 1);
    CHECK(TS_RESP_CTX_set_signer_digest(context, EVP_sha256()) == 1);
    CHECK(TS_RESP_CTX_set_def_policy(context, policy) == 1);
    CHECK(TS_RESP_CTX_add_md(context, hash) == 1);
    TS_RESP_CTX_set_time_cb(context, stamp_time, &days);
    TS_RESP_CTX_set_serial_cb(context, stamp_serial, NULL);
    response = TS_RESP_create_response(context, request);
    CHECK(response != NULL && TS_RESP_get_token(response) != NULL);
    size = is_token ? i2d_PKCS7(TS_RESP_get_token(response), &der) : i2d_TS_RESP(response, &der);
    CHECK(size > 0);
    text = base64_of(bytes_of(der, (size_t)size));
    OPENSSL_free(der);
    TS_RESP_free(response);
    BIO_free(request);
    ASN1_OBJECT_free(policy);
    TS_RESP_CTX_free(context);
    return text;
}
