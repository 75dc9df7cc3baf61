/* Tokens of issuers: what each kind of key verifies, what a token must be for, and which rules may
 * be written. */

#include "base/base64.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "node/access/issuers/issuer.h"
#include "node/access/issuers/jwk.h"
#include "node/access/issuers/jwt.h"
#include "node/access/issuers/preset.h"
#include "node/access/issuers/rules.h"
#include "store/catalog/access/trust.h"
#include "tests/lib/test.h"

#include <openssl/core_names.h>
#include <openssl/ecdsa.h>
#include <openssl/evp.h>
#include <openssl/rsa.h>
#include <string.h>

constexpr unsigned NOW_S = 1800000000;

/* --- an issuer -------------------------------------------------------------------------------- */

static void set_number(json_t *jwk, const char *name, EVP_PKEY *key, const char *parameter,
                       int size)
{
    BIGNUM *number = NULL;
    uint8_t raw[1024];
    struct buffer text;

    assert_int_equal(EVP_PKEY_get_bn_param(key, parameter, &number), 1);
    size = size > 0 ? size : BN_num_bytes(number);
    assert_int_equal(BN_bn2binpad(number, raw, size), size);
    buffer_init(&text, 2000);
    base64_encode_url(bytes_of(raw, (size_t)size), &text);
    json_object_set_new(jwk, name, json_stringn((const char *)text.data, text.size));
    buffer_release(&text);
    BN_free(number);
}

static json_t *jwk_of(EVP_PKEY *key, const char *id)
{
    json_t *jwk = json_pack("{s:s, s:s}", "kid", id, "use", "sig");
    struct buffer text;
    uint8_t raw[32];
    size_t size = sizeof raw;

    if (EVP_PKEY_get_base_id(key) == EVP_PKEY_RSA) {
        json_object_set_new(jwk, "kty", json_string("RSA"));
        set_number(jwk, "n", key, OSSL_PKEY_PARAM_RSA_N, 0);
        set_number(jwk, "e", key, OSSL_PKEY_PARAM_RSA_E, 0);
    } else if (EVP_PKEY_get_base_id(key) == EVP_PKEY_EC) {
        int bits = EVP_PKEY_get_bits(key);

        json_object_set_new(jwk, "kty", json_string("EC"));
        json_object_set_new(jwk, "crv", json_sprintf("P-%d", bits));
        set_number(jwk, "x", key, OSSL_PKEY_PARAM_EC_PUB_X, (bits + 7) / 8);
        set_number(jwk, "y", key, OSSL_PKEY_PARAM_EC_PUB_Y, 0); /* Without leading zeros. */
    } else {
        assert_int_equal(EVP_PKEY_get_raw_public_key(key, raw, &size), 1);
        buffer_init(&text, 100);
        base64_encode_url(bytes_of(raw, size), &text);
        json_object_set_new(jwk, "kty", json_string("OKP"));
        json_object_set_new(jwk, "crv", json_string("Ed25519"));
        json_object_set_new(jwk, "x", json_stringn((const char *)text.data, text.size));
        buffer_release(&text);
    }
    return jwk;
}

static void raw_ecdsa(uint8_t *signature, size_t *size, int half)
{
    const uint8_t *at = signature;
    ECDSA_SIG *pair = d2i_ECDSA_SIG(NULL, &at, (long)*size);

    assert_non_null(pair);
    assert_int_equal(BN_bn2binpad(ECDSA_SIG_get0_r(pair), signature, half), half);
    assert_int_equal(BN_bn2binpad(ECDSA_SIG_get0_s(pair), signature + half, half), half);
    *size = 2 * (size_t)half;
    ECDSA_SIG_free(pair);
}

/* Append a token with these claims. */
static void sign(EVP_PKEY *key, const char *algorithm, const char *id, const char *claims,
                 struct buffer *out)
{
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    EVP_PKEY_CTX *settings;
    uint8_t signature[1024];
    size_t size = sizeof signature;
    const char *hash = strstr(algorithm, "384") != NULL   ? "sha384"
                       : strstr(algorithm, "512") != NULL ? "sha512"
                                                          : "sha256";
    struct buffer header;

    buffer_init(&header, 200);
    buffer_print(&header, "{\"alg\":\"%s\",\"kid\":\"%s\"}", algorithm, id);
    base64_encode_url(buffer_view(&header), out);
    buffer_append_string(out, ".");
    base64_encode_url(bytes_of_string(claims), out);
    assert_int_equal(
        EVP_DigestSignInit_ex(context, &settings,
                              EVP_PKEY_get_base_id(key) == EVP_PKEY_ED25519 ? NULL : hash, NULL,
                              NULL, key, NULL),
        1);
    if (algorithm[0] == 'P') {
        assert_int_equal(EVP_PKEY_CTX_set_rsa_padding(settings, RSA_PKCS1_PSS_PADDING), 1);
        assert_int_equal(EVP_PKEY_CTX_set_rsa_pss_saltlen(settings, RSA_PSS_SALTLEN_DIGEST), 1);
    }
    assert_int_equal(EVP_DigestSign(context, signature, &size, out->data, out->size), 1);
    EVP_MD_CTX_free(context);
    if (EVP_PKEY_get_base_id(key) == EVP_PKEY_EC) {
        raw_ecdsa(signature, &size, (EVP_PKEY_get_bits(key) + 7) / 8);
    }
    buffer_append_string(out, ".");
    base64_encode_url(bytes_of(signature, size), out);
    buffer_release(&header);
}

static bool verifies(const json_t *set, struct bytes token)
{
    struct reason why;
    struct jwt jwt;
    const json_t *jwk;
    struct jwk_ready *key;
    bool is_right;

    if (jwt_read(token, &jwt, &why) != OK) {
        jwt_release(&jwt);
        return false;
    }
    jwk = jwk_set_find(set, jwt.key_id);
    key = jwk != NULL ? jwk_open(jwk) : NULL;
    is_right = key != NULL &&
               jwk_verifies(key, jwt.algorithm, jwt.message, buffer_view(&jwt.signature));
    jwk_release(key);
    jwt_release(&jwt);
    return is_right;
}

/* --- keys ------------------------------------------------------------------------------------- */

static json_t *read_set(json_t *keys_taken)
{
    json_t *document = json_pack("{s:o}", "keys", keys_taken), *set = NULL;
    struct buffer text;
    struct reason why;

    buffer_init(&text, JWK_SET_MAX);
    json_write(&text, document);
    if (jwk_set_read(buffer_view(&text), &set, &why) != OK) {
        set = NULL;
    }
    buffer_release(&text);
    json_decref(document);
    return set;
}

static void test_jwk__each_kind_verifies_its_own_and_nothing_else(void **)
{
    EVP_PKEY *keys[] = {EVP_RSA_gen(2048), EVP_EC_gen("P-256"),
                        EVP_PKEY_Q_keygen(NULL, NULL, "ED25519"), EVP_EC_gen("P-384"),
                        EVP_EC_gen("P-521")};
    static const struct {
        size_t key;
        const char *algorithm;
    } cases[] = {{0, "RS256"}, {0, "PS256"}, {1, "ES256"}, {2, "EdDSA"}, {0, "RS384"},
                 {0, "RS512"}, {0, "PS384"}, {0, "PS512"}, {3, "ES384"}, {4, "ES512"}};
    static const char *const names[] = {"rsa", "ec", "ed", "ec384", "ec521"};
    json_t *list = json_array(), *set;

    for (size_t i = 0; i < 5; i++) {
        json_array_append_new(list, jwk_of(keys[i], names[i]));
    }
    set = read_set(list);
    assert_int_equal(json_array_size(json_object_get(set, "keys")), 5);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct buffer token;

        buffer_init(&token, JWT_MAX);
        sign(keys[cases[i].key], cases[i].algorithm, names[cases[i].key], "{\"sub\":\"a\"}",
             &token);
        assert_true(verifies(set, buffer_view(&token)));
        /* Every character counts; the last one of a part may have unused bits. */
        for (size_t at = 0; at < token.size; at += 7) {
            uint8_t old = token.data[at];

            token.data[at] = old == 'A' ? 'B' : 'A';
            assert_false(verifies(set, buffer_view(&token)));
            token.data[at] = old;
        }
        buffer_clear(&token);
        sign(keys[cases[i].key], cases[i].algorithm, names[(cases[i].key + 1) % 5], "{}", &token);
        assert_false(verifies(set, buffer_view(&token)));
        buffer_clear(&token);
        sign(keys[cases[i].key], "none", names[cases[i].key], "{}", &token);
        assert_false(verifies(set, buffer_view(&token)));
        buffer_release(&token);
    }
    json_decref(set);
    for (size_t i = 0; i < 5; i++) {
        EVP_PKEY_free(keys[i]);
    }
}

static void test_jwk__what_is_weak_or_for_something_else_is_left_out(void **)
{
    EVP_PKEY *small = EVP_RSA_gen(1024), *good = EVP_RSA_gen(2048);
    json_t *list = json_array(), *jwk = jwk_of(good, "encrypts"), *set;
    struct buffer token;

    json_object_set_new(jwk, "use", json_string("enc"));
    json_array_append_new(list, jwk);
    json_array_append_new(list, jwk_of(small, "small"));
    jwk = jwk_of(good, "trivial");
    json_object_set_new(jwk, "e", json_string("AQ")); /* 1: whoever sends the hash has signed. */
    json_array_append_new(list, jwk);
    jwk = jwk_of(good, "of-another-kind");
    json_object_set_new(jwk, "alg", json_string("ES256"));
    json_array_append_new(list, jwk);
    assert_null(read_set(json_incref(list)));
    jwk = jwk_of(good, "only-ps");
    json_object_set_new(jwk, "alg", json_string("PS256"));
    json_array_append_new(list, jwk);
    set = read_set(list);
    assert_int_equal(json_array_size(json_object_get(set, "keys")), 1);
    buffer_init(&token, JWT_MAX);
    sign(good, "RS256", "only-ps", "{}", &token);
    assert_false(verifies(set, buffer_view(&token)));
    buffer_clear(&token);
    sign(good, "PS256", "only-ps", "{}", &token);
    assert_true(verifies(set, buffer_view(&token)));
    buffer_release(&token);
    json_decref(set);
    EVP_PKEY_free(small);
    EVP_PKEY_free(good);
}

static void test_jwk__a_token_without_an_id_needs_a_set_of_one_key(void **)
{
    EVP_PKEY *key = EVP_EC_gen("P-256");
    json_t *one = read_set(json_pack("[o]", jwk_of(key, "a")));
    json_t *two = read_set(json_pack("[o, o]", jwk_of(key, ""), jwk_of(key, "b")));

    assert_non_null(jwk_set_find(one, BYTES_NONE));
    assert_null(jwk_set_find(two, BYTES_NONE));
    assert_non_null(jwk_set_find(two, BYTES_LITERAL("b")));
    json_decref(one);
    json_decref(two);
    EVP_PKEY_free(key);
}

static void test_jwk__the_cache_gives_each_label_its_own_key(void **)
{
    static const char *const labels[] = {"ci 1 abc", "ci 1 x", "ci 2 abc"};
    EVP_PKEY *key = EVP_EC_gen("P-256");
    json_t *jwk = jwk_of(key, "a");
    struct jwk_cache *cache = jwk_cache_open();
    struct jwk_ready *kept[3];

    for (size_t i = 0; i < 3; i++) {
        kept[i] = jwk_open(jwk);
        jwk_cache_keep(cache, bytes_of_string(labels[i]), kept[i]);
    }
    assert_null(jwk_cache_find(cache, BYTES_LITERAL("ci 1 a")));
    for (size_t i = 0; i < 3; i++) {
        struct jwk_ready *found = jwk_cache_find(cache, bytes_of_string(labels[i]));

        assert_ptr_equal(found, kept[i]);
        jwk_release(found);
        jwk_release(kept[i]);
    }
    jwk_cache_close(cache);
    json_decref(jwk);
    EVP_PKEY_free(key);
}

/* --- claims ----------------------------------------------------------------------------------- */

static enum error check(const char *claims, bool is_login, const char *nonce)
{
    const struct jwt_purpose purpose = {
        .audience = "us", .nonce = nonce, .is_login = is_login, .now_s = NOW_S};
    json_t *object = json_loads(claims, 0, NULL);
    struct reason why = {""};
    enum error error;

    assert_non_null(object);
    error = jwt_check(object, &purpose, &why);
    assert_int_equal(error != OK, why.text[0] != '\0');
    json_decref(object);
    return error;
}

#define TIMES "\"iat\":1799999990,\"exp\":1800000300"

static void test_jwt__is_for_us_now(void **)
{
    static const char *const bad[] = {
        "{" TIMES "}",
        "{\"aud\":\"them\"," TIMES "}",
        "{\"aud\":[\"us\",\"them\"]," TIMES "}",
        "{\"aud\":[]," TIMES "}",
        "{\"aud\":\"us\",\"iat\":1799999990}",
        "{\"aud\":\"us\",\"exp\":1800000300}",
        "{\"aud\":\"us\",\"iat\":1799999990,\"exp\":1799999940}",
        "{\"aud\":\"us\",\"iat\":1799999990,\"exp\":\"1800000300\"}",
        "{\"aud\":\"us\",\"iat\":1800000061,\"exp\":1800000300}",
        "{\"aud\":\"us\",\"nbf\":1800000061," TIMES "}",
        "{\"aud\":\"us\",\"iat\":1799999990,\"exp\":1e12}",
        "{\"aud\":\"us\",\"iat\":-1,\"exp\":1800000300}",
    };

    assert_int_equal(check("{\"aud\":\"us\"," TIMES "}", false, NULL), OK);
    assert_int_equal(check("{\"aud\":[\"us\"]," TIMES "}", false, NULL), OK);
    assert_int_equal(check("{\"aud\":\"us\",\"iat\":1800000060,\"exp\":1799999941}", false, NULL),
                     OK);
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        if (check(bad[i], false, NULL) != ERROR_UNAUTHORIZED) {
            fail_msg("taken: %s", bad[i]);
        }
    }
    assert_int_equal(check("{\"aud\":[\"us\",\"them\"],\"azp\":\"us\"," TIMES "}", true, NULL), OK);
    assert_int_equal(check("{\"aud\":[\"us\",\"them\"]," TIMES "}", true, NULL),
                     ERROR_UNAUTHORIZED);
    assert_int_equal(check("{\"aud\":\"us\",\"azp\":\"them\"," TIMES "}", true, NULL),
                     ERROR_UNAUTHORIZED);
    assert_int_equal(check("{\"aud\":\"us\",\"nonce\":\"n\"," TIMES "}", true, "n"), OK);
    assert_int_equal(check("{\"aud\":\"us\",\"nonce\":\"m\"," TIMES "}", true, "n"),
                     ERROR_UNAUTHORIZED);
    assert_int_equal(check("{\"aud\":\"us\"," TIMES "}", true, "n"), ERROR_UNAUTHORIZED);
}

static enum error read_token(struct bytes text)
{
    struct reason why;
    struct jwt jwt;
    enum error error = jwt_read(text, &jwt, &why);

    jwt_release(&jwt);
    return error;
}

#define HEADER "eyJhbGciOiJ4In0" /* {"alg":"x"} */

static void test_jwt__has_two_objects_and_a_signature(void **)
{
    static const struct {
        const char *name, *text;
        bool is_one;
        enum error error;
    } rows[] = {
        {"a token", HEADER ".e30.c2ln", true, OK},
        {"claims that are a list", HEADER ".W10.c2ln", true, ERROR_INVALID},
        {"no algorithm", "eyJhIjoxfQ.e30.c2ln", true, ERROR_INVALID},
        {"a critical extension", "eyJhbGciOiJ4IiwiY3JpdCI6W119.e30.c2ln", true, ERROR_INVALID},
        {"no claims", HEADER "..c2ln", false, ERROR_INVALID},
        {"no signature", HEADER ".e30.", false, ERROR_INVALID},
        {"one part", HEADER, false, ERROR_INVALID},
        {"four parts", HEADER ".e30.c2ln.c2ln", false, ERROR_INVALID},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct bytes text = bytes_of_string(rows[i].text);

        if (jwt_is_one(text) != rows[i].is_one || read_token(text) != rows[i].error) {
            fail_msg("%s", rows[i].name);
        }
    }
}

static void test_jwt__has_a_greatest_size(void **)
{
    struct buffer token;

    buffer_init(&token, 2 * JWT_MAX);
    buffer_append_string(&token, HEADER ".e30g"); /* The claims are {} and then only spaces. */
    while (token.size < JWT_MAX - strlen(".c2l")) {
        buffer_append_string(&token, "ICAg");
    }
    buffer_append_string(&token, ".c2k");
    assert_int_equal(token.size, JWT_MAX);
    assert_int_equal(read_token(buffer_view(&token)), OK);
    buffer_append_string(&token, "n");
    assert_int_equal(read_token(buffer_view(&token)), ERROR_INVALID);
    buffer_release(&token);
}

/* --- rules ------------------------------------------------------------------------------------ */

static enum error write_rule(const char *preset, const char *claims)
{
    json_t *object = json_loads(claims, 0, NULL);
    struct reason why;
    enum error error = rule_claims_check(object, issuer_preset(bytes_of_string(preset)), &why);

    json_decref(object);
    return error;
}

static void test_rules__strangers_never_fit(void **)
{
    assert_int_equal(write_rule("github", "{\"repository_owner_id\":\"12\",\"ref\":\"refs/*\"}"),
                     OK);
    assert_int_equal(write_rule("github", "{\"repository\":\"org/app\"}"), ERROR_INVALID);
    assert_int_equal(write_rule("github", "{\"repository_owner_id\":\"12\",\"sub\":\"repo:o/*\"}"),
                     ERROR_INVALID);
    assert_int_equal(write_rule("github", "{\"repository_owner_id\":12}"), ERROR_INVALID);
    assert_int_equal(write_rule("gitlab", "{\"ref\":\"main\"}"), ERROR_INVALID);
    assert_int_equal(write_rule("gitlab", "{\"project_id\":\"7\"}"), OK);
    assert_int_equal(write_rule("keycloak", "{\"azp\":\"ci\"}"), OK);
    assert_int_equal(write_rule("none", "{}"), ERROR_INVALID);
}

static void test_rules__a_value_must_be_short_enough_to_match(void **)
{
    char claims[CLAIM_TEXT_MAX + 16];

    snprintf(claims, sizeof claims, "{\"id\":\"%0*d\"}", CLAIM_TEXT_MAX - 1, 7);
    assert_int_equal(write_rule("none", claims), OK);
    snprintf(claims, sizeof claims, "{\"id\":\"%0*d\"}", CLAIM_TEXT_MAX, 7);
    assert_int_equal(write_rule("none", claims), ERROR_INVALID);
}

static bool fits(const char *rule, const char *claims)
{
    const struct trust_rule written = {.claims = bytes_of_string(rule)};
    json_t *object = json_loads(claims, 0, NULL);
    struct reason why;
    bool does = rule_fits(&written, NULL, object, &why);

    json_decref(object);
    return does;
}

static void test_rules__a_missing_or_too_long_claim_matches_no_pattern(void **)
{
    char claims[CLAIM_TEXT_MAX + 16];

    snprintf(claims, sizeof claims, "{\"ref\":\"%0*d\"}", CLAIM_TEXT_MAX - 1, 7);
    assert_true(fits("{\"ref\":\"**\"}", claims));
    snprintf(claims, sizeof claims, "{\"ref\":\"%0*d\"}", CLAIM_TEXT_MAX, 7);
    assert_false(fits("{\"ref\":\"**\"}", claims));
    assert_false(fits("{\"ref\":\"**\"}", "{}"));
}

static void test_rules__claims_compare_whole(void **)
{
    assert_true(fits("{\"id\":\"12\"}", "{\"id\":\"12\",\"x\":1}"));
    assert_true(fits("{\"id\":\"12\"}", "{\"id\":12}"));
    assert_false(fits("{\"id\":\"12\"}", "{\"id\":\"123\"}"));
    assert_false(fits("{\"id\":\"12\"}", "{\"id\":\"12\\u0000\"}"));
    assert_false(fits("{\"id\":\"12\"}", "{\"id\":[\"12\"]}"));
    assert_false(fits("{\"id\":\"12\",\"on\":\"true\"}", "{\"id\":\"12\"}"));
    assert_true(fits("{\"on\":\"true\"}", "{\"on\":true}"));
    assert_true(fits("{\"ref\":\"refs/tags/*\"}", "{\"ref\":\"refs/tags/v1\"}"));
    assert_false(fits("{\"ref\":\"refs/tags/*\"}", "{\"ref\":\"refs/heads/v1\"}"));
    assert_true(fits("{\"kubernetes.io.serviceaccount.uid\":\"u\"}",
                     "{\"kubernetes.io\":{\"serviceaccount\":{\"uid\":\"u\"}}}"));
}

/* --- settings --------------------------------------------------------------------------------- */

static void test_issuer__needs_a_url_and_a_name_for_us(void **)
{
    static const struct {
        const char *name, *body;
        enum error error;
    } cases[] = {
        {"github", "{\"client_id\":\"us\"}", OK},
        {"github", "{}", ERROR_INVALID},
        {"corp", "{\"client_id\":\"us\"}", ERROR_INVALID},
        {"corp", "{\"client_id\":\"us\",\"url\":\"https://login.example/a\"}", OK},
        {"corp", "{\"client_id\":\"us\",\"url\":\"http://login.example\"}", ERROR_INVALID},
        {"corp", "{\"audience\":\"us\",\"url\":\"http://127.0.0.1:8080\"}", OK},
        {"corp", "{\"client_id\":\"us\",\"url\":\"https://a.example\",\"ca\":\"junk\"}",
         ERROR_INVALID},
        {"corp", "{\"client_id\":\"us\",\"url\":\"ftp://login.example\"}", ERROR_INVALID},
        {"corp", "{\"client_id\":\"us\",\"preset\":\"gitea\",\"url\":\"https://a.example\"}",
         ERROR_INVALID},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        json_t *body = json_loads(cases[i].body, 0, NULL);
        struct buffer settings;
        struct reason why;

        buffer_init(&settings, 1000);
        if (issuer_settings(body, bytes_of_string(cases[i].name), &settings, &why) !=
            cases[i].error) {
            fail_msg("%s", cases[i].body);
        }
        buffer_release(&settings);
        json_decref(body);
    }
}

static void test_issuer__strangers_are_known_by_the_url(void **)
{
    json_t *body = json_pack("{s:s, s:s}", "audience", "us", "url",
                             "https://token.actions.githubusercontent.com");
    struct buffer settings;
    struct reason why;

    buffer_init(&settings, 1000);
    assert_int_equal(issuer_settings(body, BYTES_LITERAL("ci"), &settings, &why), OK);
    assert_non_null(strstr(buffer_string(&settings), "\"github\""));
    buffer_release(&settings);
    json_decref(body);
}

static void test_issuer__each_shared_url_has_its_own_preset(void **)
{
    assert_string_equal(issuer_preset_at("https://gitlab.com")->name, "gitlab");
    assert_string_equal(issuer_preset_at("https://agent.buildkite.com")->name, "buildkite");
    assert_string_equal(issuer_preset_at("https://accounts.google.com")->name, "google");
    assert_null(issuer_preset_at("https://gitlab.example"));
}

static void test_issuer__a_url_has_only_printable_ascii_and_no_fragment(void **)
{
    static const char *const refused[] = {"https://a.example/a b",  "https://a.example/\r\n",
                                          "https://a.example/\x7f", "https://a.example/\303\244",
                                          "https://a.example/#a",   "https:///a"};
    struct reason why;

    assert_int_equal(issuer_url_check("https://a.example/!~?a=b", "it", &why), OK);
    for (size_t i = 0; i < sizeof refused / sizeof refused[0]; i++) {
        if (issuer_url_check(refused[i], "it", &why) != ERROR_INVALID) {
            fail_msg("%s", refused[i]);
        }
    }
}

static void test_issuer__settings_for_people_are_short_words_beside_a_client(void **)
{
    static const struct {
        const char *purpose, *key, *value;
        int width; /* The value is padded to this size. */
        enum error error;
    } rows[] = {
        {"client_id", "client_auth", "post", 0, OK},
        {"client_id", "client_auth", "auto", 0, OK},
        {"client_id", "client_auth", "none", 0, ERROR_INVALID},
        {"client_id", "name_claim", "", 0, ERROR_INVALID},
        {"client_id", "name_claim", "upn", 255, OK},
        {"client_id", "name_claim", "upn", 256, ERROR_INVALID},
        {"audience", "name_claim", "upn", 0, ERROR_INVALID},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        json_t *body = json_pack("{s:s, s:s, s:o}", "url", "https://a.example", rows[i].purpose,
                                 "us", rows[i].key,
                                 json_sprintf("%*s", rows[i].width, rows[i].value));
        struct buffer settings;
        struct reason why;

        buffer_init(&settings, 1000);
        if (issuer_settings(body, BYTES_LITERAL("corp"), &settings, &why) != rows[i].error) {
            fail_msg("%s is '%s' of width %d", rows[i].key, rows[i].value, rows[i].width);
        }
        buffer_release(&settings);
        json_decref(body);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_jwk__each_kind_verifies_its_own_and_nothing_else),
        cmocka_unit_test(test_jwk__what_is_weak_or_for_something_else_is_left_out),
        cmocka_unit_test(test_jwt__is_for_us_now),
        cmocka_unit_test(test_rules__strangers_never_fit),
        cmocka_unit_test(test_rules__claims_compare_whole),
        cmocka_unit_test(test_issuer__needs_a_url_and_a_name_for_us),
        cmocka_unit_test(test_issuer__strangers_are_known_by_the_url),
        cmocka_unit_test(test_jwk__a_token_without_an_id_needs_a_set_of_one_key),
        cmocka_unit_test(test_jwt__has_two_objects_and_a_signature),
        cmocka_unit_test(test_jwt__has_a_greatest_size),
        cmocka_unit_test(test_rules__a_value_must_be_short_enough_to_match),
        cmocka_unit_test(test_rules__a_missing_or_too_long_claim_matches_no_pattern),
        cmocka_unit_test(test_issuer__each_shared_url_has_its_own_preset),
        cmocka_unit_test(test_issuer__a_url_has_only_printable_ascii_and_no_fragment),
        cmocka_unit_test(test_issuer__settings_for_people_are_short_words_beside_a_client),
        cmocka_unit_test(test_jwk__the_cache_gives_each_label_its_own_key),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
