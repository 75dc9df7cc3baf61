/* The shape of a trust document, and the keys that are too weak or too large for it. */
#include "base/hex.h"
#include "promotion/evidence/trust.h"
#include "promotion/evidence/trust_verify.h"
#include "tests/lib/quoted_json.h"
#include "tests/lib/test.h"

#include <openssl/param_build.h>

#define KEY(more) "{'keys': {'a': {'pem': 'x'}, 'b': {'pem': 'x', " more "}}}"
#define IDENTITY(more)                                                                             \
    "{'roots': {'r': {'pem': 'x'}}, 'identities': {'a': {'root': 'r', " more "}}}"
#define ID_32 "abcdefghijklmnopqrstuvwxyz012345"

static void test_trust__every_entry_and_member_has_its_shape(void **)
{
    static const struct {
        const char *document;
        enum error error;
    } rows[] = {
        {KEY("'builders': ['a'], 'verifiers': ['a'], 'scanners': ['a']"), OK},
        {KEY("'builders': [7]"), ERROR_INVALID},
        {KEY("'verifiers': 'a'"), ERROR_INVALID},
        {KEY("'scanners': []"), ERROR_INVALID},
        {KEY("'revoked': 'yes'"), ERROR_INVALID},
        {KEY("'notAfter': 'soon'"), ERROR_INVALID},
        {KEY("'scanner': 'trivy'"), ERROR_INVALID},
        {"{'keys': {'a': {'scanner': 'trivy'}, 'b': {'scanner': 'grype'}}}", OK},
        {"{'keys': {'a': {'scanner': 'trivy'}, 'b': {'scanner': 'trivy'}}}", ERROR_INVALID},
        {"{'keys': {}}", ERROR_INVALID},
        {"{'keys': {'': {'pem': 'x'}}}", ERROR_INVALID},
        {"{'keys': {'" ID_32 ID_32 "': {'pem': 'x'}}}", OK},
        {"{'keys': {'" ID_32 ID_32 "6': {'pem': 'x'}}}", ERROR_INVALID},
        {IDENTITY("'x509Subject': {'C': 'DE', 'CN': 'ci'}"), OK},
        {IDENTITY("'x509Subject': {'C': 7, 'CN': 'ci'}"), ERROR_INVALID},
        {IDENTITY("'x509Subject': {'C': 'DE', 'CN': 7}"), ERROR_INVALID},
    };

    for (size_t i = 0; i < COUNT(rows); i++) {
        json_t *document = quoted_json(rows[i].document);
        struct reason why = {""};

        if (trust_check(document, "trust", &why) != rows[i].error) {
            fail_msg("%s: %s", rows[i].document, why.text);
        }
        json_decref(document);
    }
}

static void test_trust__a_log_has_one_key(void **)
{
    static const char pem[] = "-----BEGIN PUBLIC KEY-----\nAAAA\n-----END PUBLIC KEY-----\n";
    json_t *document = json_pack("{s:{s:{s:s}}}", "keys", "ci", "pem", pem);

    json_object_set_new(document, "logs", json_pack("{s:{s:s}}", "rekor", "pem", pem));
    assert_int_equal(trust_check_pems(document, NULL), OK);
    json_object_set_new(document, "logs", json_pack("{s:{s:s+}}", "rekor", "pem", pem, pem));
    assert_int_equal(trust_check_pems(document, NULL), ERROR_INVALID);
    json_decref(document);
}

static enum error open_key(EVP_PKEY *key)
{
    struct public_key opened;
    enum error error;

    assert_non_null(key);
    error = public_key_open(key, NULL, &opened, NULL);
    public_key_release(&opened);
    return error;
}

#define ZEROS "000000000000000000000000000000000000000000000000000000000000"
#define ONES  "ffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff"

/* Anybody can make a signature that such a key verifies. The prime of the field is p. */
static void test_key__ed25519_points_of_small_order_are_refused(void **)
{
    static const struct {
        const char *name, *hex;
        enum error error;
    } rows[] = {
        {"0", "00" ZEROS "00", ERROR_INVALID},
        {"1 with the sign bit", "01" ZEROS "80", ERROR_INVALID},
        {"p - 1", "ec" ONES "7f", ERROR_INVALID},
        {"p", "ed" ONES "7f", ERROR_INVALID},
        {"p + 1 with the sign bit", "ee" ONES "ff", ERROR_INVALID},
        {"order 8", "c7176a703d4dd84fba3c0b760d10670f2a2053fa2c39ccc64ec7fd7792ac037a",
         ERROR_INVALID},
        {"the other of order 8", "26e8958fc2b227b045c3f489f2ef98f0d5dfac05d3c63339b13802886d53fc05",
         ERROR_INVALID},
        {"only the first byte of 0", "00" ZEROS "01", OK},
        {"only the first byte of p", "ed" ZEROS "7f", OK},
    };
    uint8_t point[32];

    for (size_t i = 0; i < COUNT(rows); i++) {
        assert_true(hex_parse(bytes_of_string(rows[i].hex), point, sizeof point));
        if (open_key(EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, NULL, point, sizeof point)) !=
            rows[i].error) {
            fail_msg("%s", rows[i].name);
        }
    }
}

/* A public key whose numbers have these sizes. Nobody has its private key. */
static EVP_PKEY *rsa_key(int bits, int exponent_bits)
{
    EVP_PKEY_CTX *context = EVP_PKEY_CTX_new_from_name(NULL, "RSA", NULL);
    OSSL_PARAM_BLD *builder = OSSL_PARAM_BLD_new();
    BIGNUM *modulus = BN_new(), *exponent = BN_new();
    OSSL_PARAM *numbers;
    EVP_PKEY *key = NULL;

    assert_true(BN_set_bit(modulus, bits - 1) && BN_set_bit(modulus, 0));
    assert_true(BN_set_bit(exponent, exponent_bits - 1) && BN_set_bit(exponent, 0));
    assert_true(OSSL_PARAM_BLD_push_BN(builder, "n", modulus));
    assert_true(OSSL_PARAM_BLD_push_BN(builder, "e", exponent));
    numbers = OSSL_PARAM_BLD_to_param(builder);
    assert_int_equal(EVP_PKEY_fromdata_init(context), 1);
    assert_int_equal(EVP_PKEY_fromdata(context, &key, EVP_PKEY_PUBLIC_KEY, numbers), 1);
    OSSL_PARAM_free(numbers);
    OSSL_PARAM_BLD_free(builder);
    BN_free(modulus);
    BN_free(exponent);
    EVP_PKEY_CTX_free(context);
    return key;
}

static void test_key__rsa_has_2048_to_8192_bits_and_a_bounded_size(void **)
{
    assert_int_equal(open_key(rsa_key(2047, 17)), ERROR_INVALID);
    assert_int_equal(open_key(rsa_key(2048, 17)), OK);
    assert_int_equal(open_key(rsa_key(8192, 17)), OK);
    assert_int_equal(open_key(rsa_key(8193, 17)), ERROR_INVALID);
    assert_int_equal(open_key(rsa_key(2048, 8 * 4096)), ERROR_INVALID);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_trust__every_entry_and_member_has_its_shape),
        cmocka_unit_test(test_trust__a_log_has_one_key),
        cmocka_unit_test(test_key__ed25519_points_of_small_order_are_refused),
        cmocka_unit_test(test_key__rsa_has_2048_to_8192_bits_and_a_bounded_size),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
