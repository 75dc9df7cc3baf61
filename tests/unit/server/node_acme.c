/* Orders of certificates: how requests are signed, and when the next order is due. */

#include "base/base64.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/password.h"
#include "base/tls/tls_clock.h"
#include "base/tls/tls_order.h"
#include "node/access/issuers/jwk.h"
#include "node/cluster/acme/acme.h"
#include "node/cluster/acme/jws.h"
#include "store/catalog/access/acme.h"
#include "tests/lib/certificates.h"
#include "tests/lib/test.h"

#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <string.h>

#define CLUSTER "0123456789abcdef0123456789abcdef"
#define URL     "https://ca.example/order"
constexpr uint64_t YEAR_MS = 366ull * 24 * 3600 * 1000;

static struct buffer new_key(void)
{
    struct buffer key;

    buffer_init(&key, 4096);
    assert_int_equal(tls_make_key(&key, NULL), OK);
    return key;
}

static json_t *parse(struct bytes text)
{
    struct reason why = {""};
    json_t *value = NULL;

    if (json_parse(text, 65536, &value, &why) != OK) {
        fail_msg("%s", why.text);
    }
    return value;
}

static json_t *decode(const json_t *jws, const char *part)
{
    struct buffer text;
    json_t *value;

    buffer_init(&text, 65536);
    assert_int_equal(base64_decode(json_member_bytes(jws, part), BASE64_URL, &text), OK);
    value = parse(buffer_view(&text));
    buffer_release(&text);
    return value;
}

/* By the code that checks the tokens of issuers. */
static void check_signature(const json_t *jws, const json_t *public_key)
{
    struct jwk_ready *ready = jwk_open(public_key);
    struct buffer message, signature;

    assert_non_null(ready);
    buffer_init(&message, 65536);
    buffer_init(&signature, 256);
    buffer_print(&message, "%s.%s", json_member_string(jws, "protected"),
                 json_member_string(jws, "payload"));
    assert_int_equal(base64_decode(json_member_bytes(jws, "signature"), BASE64_URL, &signature),
                     OK);
    assert_true(jwk_verifies(ready, "ES256", buffer_view(&message), buffer_view(&signature)));
    message.data[0] ^= 1;
    assert_false(jwk_verifies(ready, "ES256", buffer_view(&message), buffer_view(&signature)));
    buffer_release(&signature);
    buffer_release(&message);
    jwk_release(ready);
}

static void test_jws__is_signed_and_names_key_or_account(void **)
{
    struct jws_head head = {.url = URL, .nonce = "n1"};
    struct buffer key = new_key(), text;
    json_t *jws, *protected, *payload, *jwk;

    buffer_init(&text, 65536);
    assert_int_equal(jws_write(buffer_view(&key), &head, BYTES_LITERAL("{\"a\":1}"), &text, NULL),
                     OK);
    jws = parse(buffer_view(&text));
    protected = decode(jws, "protected");
    payload = decode(jws, "payload");
    assert_int_equal(json_member_int(payload, "a", 0), 1);
    assert_string_equal(json_member_string(protected, "alg"), "ES256");
    assert_string_equal(json_member_string(protected, "nonce"), "n1");
    assert_string_equal(json_member_string(protected, "url"), URL);
    assert_null(json_object_get(protected, "kid"));
    jwk = json_incref(json_object_get(protected, "jwk"));
    check_signature(jws, jwk);
    json_decref(payload);
    json_decref(protected);
    json_decref(jws);

    head.account = "https://ca.example/account/1";
    buffer_clear(&text);
    assert_int_equal(jws_write(buffer_view(&key), &head, BYTES_NONE, &text, NULL), OK);
    jws = parse(buffer_view(&text));
    protected = decode(jws, "protected");
    assert_string_equal(json_member_string(jws, "payload"), "");
    assert_string_equal(json_member_string(protected, "kid"), head.account);
    assert_null(json_object_get(protected, "jwk"));
    check_signature(jws, jwk);
    json_decref(protected);
    json_decref(jws);
    json_decref(jwk);
    buffer_release(&text);
    buffer_release(&key);
}

static void test_jws__refuses_what_is_no_text(void **)
{
    const struct jws_head head = {.url = URL, .nonce = "\xff"};
    struct buffer key = new_key(), text;
    struct reason why = {""};

    buffer_init(&text, 65536);
    assert_int_equal(jws_write(buffer_view(&key), &head, BYTES_NONE, &text, &why), ERROR_INVALID);
    assert_int_equal(jws_write(BYTES_LITERAL("no key"),
                               &(struct jws_head){.url = URL, .nonce = "n"}, BYTES_NONE, &text,
                               &why),
                     ERROR_INVALID);
    buffer_release(&text);
    buffer_release(&key);
}

/* A key of 32 bytes as authorities give it, and what HMAC makes of it. */
static void test_jws__binds_an_account_to_a_customer(void **)
{
    static const char secret[] = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8";
    struct buffer key = new_key(), message, text;
    uint8_t raw[32], expected[32];
    json_t *bound = NULL, *protected, *jwk;

    for (size_t i = 0; i < sizeof raw; i++) {
        raw[i] = (uint8_t)i;
    }
    assert_int_equal(
        jws_bind(buffer_view(&key), URL, "customer 7", bytes_of_string(secret), &bound, NULL), OK);
    protected = decode(bound, "protected");
    jwk = decode(bound, "payload");
    assert_string_equal(json_member_string(protected, "kid"), "customer 7");
    assert_string_equal(json_member_string(protected, "alg"), "HS256");
    assert_string_equal(json_member_string(protected, "url"), URL);
    assert_string_equal(json_member_string(jwk, "crv"), "P-256");
    buffer_init(&message, 65536);
    buffer_init(&text, 256);
    buffer_print(&message, "%s.%s", json_member_string(bound, "protected"),
                 json_member_string(bound, "payload"));
    password_mac(bytes_of(raw, sizeof raw), buffer_view(&message), expected);
    jws_encode(bytes_of(expected, sizeof expected), &text);
    assert_string_equal(json_member_string(bound, "signature"), buffer_string(&text));
    json_decref(jwk);
    json_decref(protected);
    json_decref(bound);
    assert_int_equal(
        jws_bind(buffer_view(&key), URL, "customer 7", BYTES_LITERAL("no key!"), &bound, NULL),
        ERROR_INVALID);
    buffer_release(&text);
    buffer_release(&message);
    buffer_release(&key);
}

static void test_jws__tokens_are_base64url(void **)
{
    char thumbprint[JWS_THUMBPRINT_SIZE + 1], again[JWS_THUMBPRINT_SIZE + 1];
    struct buffer key = new_key();

    assert_int_equal(jws_thumbprint(buffer_view(&key), thumbprint, NULL), OK);
    assert_int_equal(jws_thumbprint(buffer_view(&key), again, NULL), OK);
    assert_string_equal(thumbprint, again);
    assert_true(jws_token_is_valid(bytes_of_string(thumbprint)));
    assert_true(jws_token_is_valid(BYTES_LITERAL("a-Z_09")));
    assert_false(jws_token_is_valid(BYTES_NONE));
    assert_false(jws_token_is_valid(BYTES_LITERAL("<script>")));
    assert_false(jws_token_is_valid(BYTES_LITERAL("a.b")));
    buffer_release(&key);
}

static void test_request__has_all_names(void **)
{
    struct buffer key, request;
    const uint8_t *der;
    X509_REQ *read;

    buffer_init(&key, 4096);
    buffer_init(&request, 65536);
    assert_int_equal(tls_request_names("one.example two.example", &key, &request, NULL), OK);
    der = request.data;
    read = d2i_X509_REQ(NULL, &der, (long)request.size);
    assert_non_null(read);
    assert_int_equal(X509_REQ_verify(read, X509_REQ_get0_pubkey(read)), 1);
    assert_non_null(memmem(request.data, request.size, "one.example", 11));
    assert_non_null(memmem(request.data, request.size, "two.example", 11));
    X509_REQ_free(read);
    buffer_clear(&key);
    buffer_clear(&request);
    assert_int_equal(tls_request_names("one.example,IP:127.0.0.1", &key, &request, NULL),
                     ERROR_INVALID);
    assert_int_equal(tls_request_names("", &key, &request, NULL), ERROR_INVALID);
    buffer_release(&request);
    buffer_release(&key);
}

static void test_order__is_due_with_a_third_of_the_time_left(void **)
{
    uint64_t now_ms = tls_clock_ms();
    struct test_identity identity; /* For localhost, for five years. */
    struct acme_record held;
    struct test_ca ca;

    test_ca_make(&ca, CLUSTER);
    test_identity_make(&identity, &ca, CLUSTER, 1);
    held = (struct acme_record){.text = buffer_view(&identity.certificate),
                                .source = BYTES_LITERAL(URL)};
    assert_true(acme_is_due(NULL, NULL, URL, "localhost", now_ms));
    assert_false(acme_is_due(&held, NULL, URL, "localhost", now_ms));
    assert_false(acme_is_due(&held, NULL, URL, "localhost", now_ms + 3 * YEAR_MS));
    assert_true(acme_is_due(&held, NULL, URL, "localhost", now_ms + 4 * YEAR_MS));
    /* The settings have changed. */
    assert_true(acme_is_due(&held, NULL, URL, "localhost two.example", now_ms));
    assert_true(acme_is_due(&held, NULL, "https://other.example", "localhost", now_ms));
    buffer_release(&identity.certificate);
    buffer_release(&identity.key);
    test_ca_release(&ca);
}

/* The example of RFC 9773, 4.1: DER begins its serial number with a zero. */
static void test_id__is_the_key_of_the_authority_and_the_serial_number(void **)
{
    static const uint8_t key_id[] = {0x69, 0x88, 0x5b, 0x6b, 0x87, 0x46, 0x40, 0x41, 0xe1, 0xb3,
                                     0x7b, 0x84, 0x7b, 0xa0, 0xae, 0x2c, 0xde, 0x01, 0xc8, 0xd4};
    AUTHORITY_KEYID *authority = AUTHORITY_KEYID_new();
    EVP_PKEY *key = EVP_EC_gen("P-256");
    BIO *pem = BIO_new(BIO_s_mem());
    X509 *leaf = X509_new();
    char id[JWS_ID_MAX], *text = NULL;
    long size;

    authority->keyid = ASN1_OCTET_STRING_new();
    assert_true(ASN1_OCTET_STRING_set(authority->keyid, key_id, sizeof key_id) &&
                X509_set_version(leaf, X509_VERSION_3) && X509_set_pubkey(leaf, key) &&
                X509_gmtime_adj(X509_getm_notBefore(leaf), 0) &&
                X509_gmtime_adj(X509_getm_notAfter(leaf), 60) &&
                ASN1_INTEGER_set_uint64(X509_get_serialNumber(leaf), 0x87654321) &&
                X509_add1_ext_i2d(leaf, NID_authority_key_identifier, authority, 0, 0) &&
                X509_sign(leaf, key, EVP_sha256()) && PEM_write_bio_X509(pem, leaf));
    size = BIO_get_mem_data(pem, &text);
    jws_certificate_id(bytes_of(text, (size_t)size), id);
    assert_string_equal(id, "aYhba4dGQEHhs3uEe6CuLN4ByNQ.AIdlQyE");
    jws_certificate_id(BYTES_LITERAL("no certificate"), id);
    assert_string_equal(id, "");
    X509_free(leaf);
    BIO_free(pem);
    EVP_PKEY_free(key);
    AUTHORITY_KEYID_free(authority);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_jws__is_signed_and_names_key_or_account),
        cmocka_unit_test(test_jws__refuses_what_is_no_text),
        cmocka_unit_test(test_jws__binds_an_account_to_a_customer),
        cmocka_unit_test(test_jws__tokens_are_base64url),
        cmocka_unit_test(test_request__has_all_names),
        cmocka_unit_test(test_order__is_due_with_a_third_of_the_time_left),
        cmocka_unit_test(test_id__is_the_key_of_the_authority_and_the_serial_number),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
