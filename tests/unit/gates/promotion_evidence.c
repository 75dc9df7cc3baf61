/* Evidence made by OpenSSL on the spot, good and bad: what is not right in every part is refused.
 */

#include "base/base64.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/pack.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/facts.h"
#include "promotion/evidence/refusal.h"
#include "promotion/evidence/trust.h"
#include "promotion/evidence/trust_verify.h"
#include "tests/lib/evidence_fixture.h"

static int setup(void **state)
{
    *state = memory_alloc(sizeof(struct evidence_fixture));
    evidence_setup(*state);
    return 0;
}

static int teardown(void **state)
{
    evidence_teardown(*state);
    free(*state);
    return 0;
}

/* Nothing was believed, for this reason. */
static void assert_refused(struct evidence_fixture *fixture, const char *code)
{
    assert_int_equal(fixture_verify(fixture), OK);
    assert_int_equal(fixture->facts.n_facts, 0);
    assert_true(fixture->facts.n_refused > 0);
    assert_string_equal(fixture->facts.refused[0].refusal.code, code);
}

static void test_evidence__each_kind_of_key_verifies_simple_signing(void **state)
{
    struct evidence_fixture *fixture = *state;
    char *payload = payload_for(fixture->subject_text);
    EVP_PKEY *keys[] = {EVP_EC_gen("P-256"), EVP_EC_gen("P-384"), EVP_RSA_gen(2048),
                        EVP_PKEY_Q_keygen(NULL, NULL, "ED25519")};
    const char *ids[] = {"p256", "p384", "rsa", "ed"};
    const struct evidence_filter all = {.predicate_type = "", .subject = &fixture->subject};

    for (size_t i = 0; i < 4; i++) {
        json_t *entry = fixture_trust(fixture, ids[i], keys[i]);

        if (i == 1) {
            json_object_set_new(entry, "hash", json_string("sha384"));
        }
        fixture_cosign(fixture, keys[i], i == 3 ? NULL : i == 1 ? "SHA384" : "SHA256", payload);
        /* Twice by the same key: counted once. */
        fixture_cosign(fixture, keys[i], i == 3 ? NULL : i == 1 ? "SHA384" : "SHA256", payload);
        EVP_PKEY_free(keys[i]);
    }
    free(payload);
    assert_int_equal(fixture_verify(fixture), OK);
    assert_int_equal(fixture->facts.n_refused, 0);
    assert_int_equal(fixture->facts.n_facts, 8);
    assert_true(bytes_equal_string(fixture->facts.facts[0].signer, "p256"));
    assert_true(bytes_equal_string(fixture->facts.facts[0].details,
                                   "{\"annotations\":{\"team\":\"red\"}}"));
    assert_int_equal(evidence_count_signers(fixture->facts.facts, 8, &all), 4);
}

/* cosign 3 takes SHA-384 for P-384; older versions take SHA-256. */
static void test_evidence__a_large_curve_goes_with_either_hash(void **state)
{
    struct evidence_fixture *fixture = *state;
    char *payload = payload_for(fixture->subject_text);
    EVP_PKEY *either = EVP_EC_gen("P-384"), *one = EVP_EC_gen("P-384");

    fixture_trust(fixture, "either", either);
    json_object_set_new(fixture_trust(fixture, "one", one), "hash", json_string("sha256"));
    fixture_cosign(fixture, either, "SHA256", payload);
    fixture_cosign(fixture, either, "SHA384", payload);
    fixture_cosign(fixture, one, "SHA256", payload);
    fixture_cosign(fixture, one, "SHA384", payload);
    free(payload);
    EVP_PKEY_free(either);
    EVP_PKEY_free(one);
    assert_int_equal(fixture_verify(fixture), OK);
    assert_int_equal(fixture->facts.n_facts, 3);
    assert_int_equal(fixture->facts.n_refused, 1);
}

/* One layer, spoiled: how is in the number. */
static void spoiled(void **state, int how, const char *code)
{
    struct evidence_fixture *fixture = *state;
    EVP_PKEY *key = EVP_EC_gen("P-256"), *other = EVP_EC_gen("P-256");
    json_t *entry = fixture_trust(fixture, "ci", key), *layer, *annotations;
    char *payload = payload_for(how == 0 ? "sha256:"
                                           "0000000000000000000000000000000000000000000000000000000"
                                           "000000000"
                                         : fixture->subject_text);
    char *big;

    layer = fixture_cosign(fixture, how == 1 ? other : key, "SHA256",
                           how == 2 ? "{\"critical\":{},\"critical\":{}}" : payload);
    annotations = json_object_get(layer, "annotations");
    if (how == 3) {
        json_object_set_new(entry, "revoked", json_true());
    } else if (how == 4) {
        json_object_set_new(entry, "notAfter", json_string("2020-01-01T00:00:00Z"));
    } else if (how == 5) {
        json_object_set_new(annotations, "dev.cosignproject.cosign/signature", json_string("MEU"));
    } else if (how == 6) {
        big = memory_alloc(EVIDENCE_ANNOTATIONS_MAX + 1);
        memset(big, 'a', EVIDENCE_ANNOTATIONS_MAX);
        big[EVIDENCE_ANNOTATIONS_MAX] = '\0';
        json_object_set_new(annotations, "x", json_string(big));
        free(big);
    } else if (how == 7) {
        json_object_set_new(layer, "size", json_integer(1LL << 40));
    } else if (how == 8) {
        json_object_set_new(layer, "digest", json_string(payload));
    }
    free(payload);
    EVP_PKEY_free(key);
    EVP_PKEY_free(other);
    assert_refused(fixture, code);
}

#define SPOILED(name, how, code)                                                                   \
    static void test_evidence__##name(void **state)                                                \
    {                                                                                              \
        spoiled(state, how, code);                                                                 \
    }

SPOILED(another_subject_is_refused, 0, "SUBJECT_MISMATCH")
SPOILED(a_stranger_is_refused, 1, "SIGNATURE_UNTRUSTED")
SPOILED(duplicate_members_are_refused, 2, "PAYLOAD_INVALID")
SPOILED(a_revoked_key_is_refused, 3, "KEY_REVOKED")
SPOILED(an_expired_key_is_refused, 4, "KEY_EXPIRED")
SPOILED(cut_base64_is_refused, 5, "PAYLOAD_INVALID")
SPOILED(huge_annotations_are_refused, 6, "EVIDENCE_TOO_LARGE")
SPOILED(a_huge_layer_is_refused_before_it_is_fetched, 7, "EVIDENCE_TOO_LARGE")
SPOILED(a_layer_without_a_digest_is_refused, 8, "PAYLOAD_INVALID")

static void test_evidence__a_hundred_signatures_and_no_more(void **state)
{
    struct evidence_fixture *fixture = *state;
    EVP_PKEY *key = EVP_EC_gen("P-256");
    char *payload = payload_for(fixture->subject_text);

    fixture_trust(fixture, "ci", key);
    for (int i = 0; i < 101; i++) {
        fixture_cosign(fixture, key, "SHA256", payload);
    }
    free(payload);
    EVP_PKEY_free(key);
    assert_int_equal(fixture_verify(fixture), OK);
    assert_int_equal(fixture->facts.n_facts, 100);
    assert_string_equal(fixture->facts.refused[0].refusal.code, "TOO_MANY_SIGNATURES");
}

/* One statement in a layer, by two keys; code NULL: believed. */
static void attested(void **state, bool is_bundle, const char *type, const char *predicate,
                     const char *grant, const char *code)
{
    struct evidence_fixture *fixture = *state;
    EVP_PKEY *keys[] = {EVP_EC_gen("P-256"), EVP_RSA_gen(2048)};
    char *text = statement_for(fixture->subject_text + 7, type, predicate);
    json_t *envelope = make_envelope(text, keys, 2);
    json_t *a = fixture_trust(fixture, "a", keys[0]), *b = fixture_trust(fixture, "b", keys[1]);

    if (grant != NULL) {
        bool is_pattern = strchr(grant, '*') != NULL;
        const char *name = is_pattern ? "builders" : grant;

        json_object_set_new(a, name, json_pack("[s]", is_pattern ? "https://x/*" : "https://x"));
        json_object_set_new(b, name, json_pack("[s]", is_pattern ? "https://x/*" : "https://x"));
    }
    if (is_bundle) {
        envelope = json_pack("{s:s,s:{s:{s:s}},s:o}", "mediaType", BUNDLE, "verificationMaterial",
                             "publicKey", "hint", "a", "dsseEnvelope", envelope);
    }
    fixture_layer(fixture, is_bundle ? BUNDLE : DSSE, envelope);
    free(text);
    EVP_PKEY_free(keys[0]);
    EVP_PKEY_free(keys[1]);
    if (code != NULL) {
        assert_refused(fixture, code);
        return;
    }
    assert_int_equal(fixture_verify(fixture), OK);
    assert_int_equal(fixture->facts.n_facts, 2);
    assert_true(bytes_equal_string(fixture->facts.facts[0].predicate_type, type));
    assert_false(fixture->facts.facts[0].has_unverified_extras);
    assert_int_equal(evidence_fact_is_failure(&fixture->facts.facts[0]),
                     strstr(predicate, "FAILED") != NULL);
}

#define PROVENANCE "https://slsa.dev/provenance/v1"
#define VSA        "https://slsa.dev/verification_summary/v1"
#define BUILT_BY_X "{\"runDetails\":{\"builder\":{\"id\":\"https://x\"}}}"
#define BUILT_BY_Y "{\"runDetails\":{\"builder\":{\"id\":\"https://y\"}}}"
#define SUMMARY(result)                                                                            \
    "{\"verifier\":{\"id\":\"https://x\"},\"verificationResult\":\"" result                        \
    "\",\"verifiedLevels\":[]}"

#define ATTESTED(name, bundle, type, predicate, grant, code)                                       \
    static void test_attestation__##name(void **state)                                             \
    {                                                                                              \
        attested(state, bundle, type, predicate, grant, code);                                     \
    }

ATTESTED(any_type_is_kept_as_signed, false, "https://example.com/v1", "{\"a\":1}", NULL, NULL)
ATTESTED(a_bundle_holds_the_same, true, "https://example.com/v1", "{\"a\":1}", NULL, NULL)
ATTESTED(provenance_by_its_builder, false, PROVENANCE, BUILT_BY_X, "builders", NULL)
ATTESTED(provenance_of_another_builder, false, PROVENANCE, BUILT_BY_Y, "builders",
         "BUILDER_UNTRUSTED")
ATTESTED(provenance_by_a_builder_of_a_pattern, false, PROVENANCE,
         "{\"runDetails\":{\"builder\":{\"id\":\"https://x/run/7\"}}}", "builders*", NULL)
ATTESTED(provenance_without_a_grant, true, PROVENANCE, BUILT_BY_X, NULL, "BUILDER_UNTRUSTED")
ATTESTED(provenance_that_is_malformed, false, PROVENANCE, "[]", "builders", "PREDICATE_INVALID")
ATTESTED(a_summary_that_passed, false, VSA, SUMMARY("PASSED"), "verifiers", NULL)
ATTESTED(a_summary_that_failed, false, VSA, SUMMARY("FAILED"), "verifiers", NULL)
ATTESTED(a_summary_by_another, false, VSA, SUMMARY("PASSED"), "builders", "VERIFIER_UNTRUSTED")

#define SCANNERS(second)                                                                           \
    "{\"scanners\":[{\"uri\":\"trivy\",\"result\":{\"SchemaVersion\":2}},"                         \
    "{\"uri\":\"grype\",\"result\":" second "}]}"

static void scanned(struct evidence_fixture *fixture, const char *predicate)
{
    EVP_PKEY *key = EVP_EC_gen("P-256");
    char *text = statement_for(fixture->subject_text + 7,
                               "https://cosign.sigstore.dev/attestation/vuln/v1", predicate);

    fixture_trust(fixture, "ci", key);
    fixture_layer(fixture, DSSE, make_envelope(text, &key, 1));
    free(text);
    EVP_PKEY_free(key);
}

/* The details of the only fact have this text. */
static void expect_details(struct evidence_fixture *fixture, const char *text)
{
    struct bytes details;

    assert_int_equal(fixture_verify(fixture), OK);
    assert_int_equal(fixture->facts.n_facts, 1);
    details = fixture->facts.facts[0].details;
    assert_non_null(memmem(details.data, details.size, text, strlen(text)));
}

static void test_attestation__a_level_includes_those_below_it(void **state)
{
    struct evidence_fixture *fixture = *state;
    EVP_PKEY *key = EVP_EC_gen("P-256");
    char *text = statement_for(fixture->subject_text + 7, VSA,
                               "{\"verifier\":{\"id\":\"https://x\"},\"verificationResult\":"
                               "\"PASSED\",\"verifiedLevels\":[\"SLSA_BUILD_LEVEL_3\",\"OURS\"]}");

    json_object_set_new(fixture_trust(fixture, "ci", key), "verifiers",
                        json_pack("[s]", "https://x"));
    fixture_layer(fixture, DSSE, make_envelope(text, &key, 1));
    free(text);
    EVP_PKEY_free(key);
    expect_details(fixture, "[\"SLSA_BUILD_LEVEL_3\",\"OURS\",\"SLSA_BUILD_LEVEL_2\","
                            "\"SLSA_BUILD_LEVEL_1\"]");
}

static void test_attestation__levels_do_not_multiply(void **state)
{
    struct evidence_fixture *fixture = *state;
    json_t *levels = json_array(), *predicate;
    EVP_PKEY *key = EVP_EC_gen("P-256");
    char *text, *written;

    for (int i = 0; i < 1000; i++) {
        json_array_append_new(levels, json_string("SLSA_A_LEVEL_9"));
    }
    predicate = json_pack("{s:{s:s},s:s,s:o}", "verifier", "id", "https://x", "verificationResult",
                          "PASSED", "verifiedLevels", levels);
    written = json_dumps(predicate, 0);
    text = statement_for(fixture->subject_text + 7, VSA, written);
    json_object_set_new(fixture_trust(fixture, "ci", key), "verifiers",
                        json_pack("[s]", "https://x"));
    fixture_layer(fixture, DSSE, make_envelope(text, &key, 1));
    free(text);
    free(written);
    json_decref(predicate);
    EVP_PKEY_free(key);
    expect_details(fixture, "SLSA_A_LEVEL_8");
    assert_true(fixture->facts.facts[0].details.size < 32 * 1024);
}

/* As cosign 3 writes `cosign sign -a team=red`. */
static void test_attestation__annotations_of_the_subject_are_kept(void **state)
{
    struct evidence_fixture *fixture = *state;
    EVP_PKEY *key = EVP_EC_gen("P-256");
    char text[600];

    snprintf(text, sizeof text,
             "{\"_type\":\"https://in-toto.io/Statement/v1\",\"subject\":[{\"digest\":{\"sha256\":"
             "\"%s\"},\"annotations\":{\"team\":\"red\"}}],\"predicateType\":"
             "\"https://sigstore.dev/cosign/sign/v1\",\"predicate\":{}}",
             fixture->subject_text + 7);
    fixture_trust(fixture, "ci", key);
    fixture_layer(fixture, DSSE, make_envelope(text, &key, 1));
    EVP_PKEY_free(key);
    expect_details(fixture, "\"annotations\":{\"team\":\"red\"}");
}

static void test_attestation__each_of_two_scanners_is_a_fact(void **state)
{
    struct evidence_fixture *fixture = *state;
    const struct evidence_fact *facts;

    scanned(fixture, SCANNERS("{\"matches\":[{\"vulnerability\":{\"id\":\"CVE-1\"}}]}"));
    assert_int_equal(fixture_verify(fixture), OK);
    assert_int_equal(fixture->facts.n_facts, 2);
    facts = fixture->facts.facts;
    assert_non_null(memmem(facts[0].details.data, facts[0].details.size, "trivy", 5));
    assert_non_null(memmem(facts[1].details.data, facts[1].details.size, "grype", 5));
    assert_int_equal(fixture->facts.n_reports, 2);
    for (size_t i = 0; i < 2; i++) {
        const struct evidence_report *report = &fixture->facts.reports[i];
        char digest[DIGEST_TEXT_MAX];

        digest_format(&report->digest, digest);
        assert_non_null(
            memmem(facts[i].details.data, facts[i].details.size, digest, strlen(digest)));
        assert_int_equal(memmem(report->blob.data, report->blob.size, "CVE-1", 5) != NULL, i == 1);
    }
    assert_false(digest_equal(&facts[0].statement, &facts[1].statement));
}

static void test_attestation__a_second_scanner_that_cannot_be_read_is_refused(void **state)
{
    scanned(*state, SCANNERS("{}"));
    assert_refused(*state, "PREDICATE_INVALID");
}

static void test_attestation__another_subject_is_refused(void **state)
{
    struct evidence_fixture *fixture = *state;
    EVP_PKEY *key = EVP_EC_gen("P-256");
    char zeros[65], *text;

    memset(zeros, '0', 64);
    zeros[64] = '\0';
    text = statement_for(zeros, "https://example.com/v1", "{}");
    fixture_trust(fixture, "ci", key);
    fixture_layer(fixture, DSSE, make_envelope(text, &key, 1));
    free(text);
    EVP_PKEY_free(key);
    assert_refused(fixture, "SUBJECT_MISMATCH");
}

static void test_attestation__deep_json_is_refused(void **state)
{
    struct evidence_fixture *fixture = *state;
    EVP_PKEY *key = EVP_EC_gen("P-256");
    char deep[101] = "", *text;

    memset(deep, '[', 50);
    memset(deep + 50, ']', 50);
    text = statement_for(fixture->subject_text + 7, "https://example.com/v1", deep);
    fixture_trust(fixture, "ci", key);
    fixture_layer(fixture, DSSE, make_envelope(text, &key, 1));
    free(text);
    EVP_PKEY_free(key);
    assert_refused(fixture, "PAYLOAD_INVALID");
}

static void test_bundle__the_manifest_itself_is_signed(void **state)
{
    struct evidence_fixture *fixture = *state;
    EVP_PKEY *key = EVP_EC_gen("P-256");
    char *signature = sign_base64(key, "SHA256", bytes_of_string(subject_manifest));

    fixture_trust(fixture, "ci", key);
    fixture_layer(fixture, BUNDLE,
                  json_pack("{s:s,s:{s:s}}", "mediaType", BUNDLE, "messageSignature", "signature",
                            signature));
    free(signature);
    EVP_PKEY_free(key);
    assert_int_equal(fixture_verify(fixture), OK);
    assert_int_equal(fixture->facts.n_facts, 1);
    assert_false(fixture->facts.facts[0].has_unverified_extras);
}

static void test_fact__survives_packing_and_is_checked_in_apply(void **state)
{
    struct evidence_fixture *fixture = *state;
    EVP_PKEY *key = EVP_EC_gen("P-256");
    char *payload = payload_for(fixture->subject_text);
    struct evidence_fact fact;
    struct digest other;
    struct buffer packed;
    struct unpacker in;

    json_object_set_new(fixture_trust(fixture, "ci", key), "notAfter",
                        json_string("2030-01-01T00:00:00Z"));
    fixture_cosign(fixture, key, "SHA256", payload);
    free(payload);
    EVP_PKEY_free(key);
    assert_int_equal(fixture_verify(fixture), OK);
    assert_int_equal(fixture->facts.n_facts, 1);
    buffer_init(&packed, EVIDENCE_FACT_MAX);
    evidence_fact_pack(&packed, &fixture->facts.facts[0]);
    unpack_start(&in, buffer_view(&packed));
    evidence_fact_unpack(&in, &fact);
    assert_int_equal(unpack_end(&in), OK);
    digest_of(DIGEST_SHA256, BYTES_LITERAL("x"), &other);
    assert_true(evidence_fact_holds(&fact, &fixture->subject, 7, NOW_MS));
    assert_false(evidence_fact_holds(&fact, &other, 7, NOW_MS));
    assert_false(evidence_fact_holds(&fact, &fixture->subject, 8, NOW_MS));
    assert_false(evidence_fact_holds(&fact, &fixture->subject, 7, fact.valid_until_ms));
    for (size_t n = 0; n < packed.size; n++) {
        unpack_start(&in, bytes_of(packed.data, n));
        evidence_fact_unpack(&in, &fact);
        assert_int_not_equal(unpack_end(&in), OK);
    }
    buffer_release(&packed);
}

static enum error open_error(struct evidence_fixture *fixture)
{
    struct trust *trust;
    enum error error = trust_open(fixture->document, 1, &trust, &fixture->why);

    trust_free(trust);
    return error;
}

static void test_trust__weak_and_unknown_keys_are_refused(void **state)
{
    struct evidence_fixture *fixture = *state;
    uint8_t low[32] = {1};
    EVP_PKEY *keys[] = {EVP_RSA_gen(1024), EVP_EC_gen("P-224"), EVP_EC_gen("secp256k1"),
                        EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, NULL, low, sizeof low),
                        EVP_PKEY_Q_keygen(NULL, NULL, "X25519")};
    EVP_PKEY *good = EVP_EC_gen("P-256");

    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
        fixture_trust(fixture, "ci", keys[i]);
        assert_int_equal(open_error(fixture), ERROR_INVALID);
        EVP_PKEY_free(keys[i]);
    }
    fixture_trust(fixture, "ci", good);
    assert_int_equal(open_error(fixture), OK);
    fixture_trust(fixture, "again", good);
    assert_int_equal(open_error(fixture), ERROR_INVALID);
    EVP_PKEY_free(good);
}

/* The test vector of the DSSE specification (protocol.md): a payload that is no in-toto statement,
 * signed as r and s side by side. */
static void test_trust__two_keys_in_one_pem_are_refused(void **state)
{
    struct evidence_fixture *fixture = *state;
    EVP_PKEY *one = EVP_EC_gen("P-256"), *two = EVP_EC_gen("P-256");
    json_t *first = fixture_trust(fixture, "one", one),
           *second = fixture_trust(fixture, "two", two);

    assert_int_equal(trust_check_pems(fixture->document, &fixture->why), OK);
    json_object_set_new(first, "pem",
                        json_sprintf("%s%s", json_string_value(json_object_get(first, "pem")),
                                     json_string_value(json_object_get(second, "pem"))));
    assert_int_equal(trust_check_pems(fixture->document, &fixture->why), ERROR_INVALID);
    EVP_PKEY_free(one);
    EVP_PKEY_free(two);
}

static void test_dsse__the_vector_of_the_specification(void **state)
{
    static const char pem[] = "-----BEGIN PUBLIC KEY-----\n"
                              "MFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEZ805D3eqNZywjCI19lInBJOp7YMr\n"
                              "CrzAH3CVTAOQ0jgMeCvVTiaRJaRPRDOv8UMs6U4SvKc6pnrIDOoSYI3fdA==\n"
                              "-----END PUBLIC KEY-----\n";
    static const char signature[] =
        "A3JqsQGtVsJ2O2xqrI5IcnXip5GToJ3F+FnZ+O88SjtR6rDAajabZKciJTfUiHqJ"
        "PcIAriEGAHTVeCUjW2JIZA==";
    struct evidence_fixture *fixture = *state;
    struct signature_claim claim = {
        .message = BYTES_LITERAL("DSSEv1 29 http://example.com/HelloWorld 11 hello world")};
    struct refusal refusal;
    struct signer signer;
    struct trust *trust;
    struct buffer raw;

    json_object_set_new(json_object_get(fixture->document, "keys"), "spec",
                        json_pack("{s:s}", "pem", pem));
    assert_int_equal(trust_open(fixture->document, 1, &trust, &fixture->why), OK);
    buffer_init(&raw, 64);
    assert_int_equal(base64_decode(bytes_of_string(signature), BASE64_STANDARD, &raw), OK);
    claim.signature = buffer_view(&raw);
    assert_int_equal(trust_verify(trust, &claim, NOW_MS, &signer, &refusal), OK);
    assert_string_equal(signer.id, "spec");
    claim.message.size--;
    assert_int_equal(trust_verify(trust, &claim, NOW_MS, &signer, &refusal), ERROR_DENIED);
    buffer_release(&raw);
    trust_free(trust);
}

#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(test_evidence__each_kind_of_key_verifies_simple_signing),
        T(test_evidence__a_large_curve_goes_with_either_hash),
        T(test_evidence__another_subject_is_refused),
        T(test_evidence__a_stranger_is_refused),
        T(test_evidence__duplicate_members_are_refused),
        T(test_evidence__a_revoked_key_is_refused),
        T(test_evidence__an_expired_key_is_refused),
        T(test_evidence__cut_base64_is_refused),
        T(test_evidence__huge_annotations_are_refused),
        T(test_evidence__a_huge_layer_is_refused_before_it_is_fetched),
        T(test_evidence__a_layer_without_a_digest_is_refused),
        T(test_evidence__a_hundred_signatures_and_no_more),
        T(test_attestation__any_type_is_kept_as_signed),
        T(test_attestation__a_bundle_holds_the_same),
        T(test_attestation__provenance_by_its_builder),
        T(test_attestation__provenance_of_another_builder),
        T(test_attestation__provenance_by_a_builder_of_a_pattern),
        T(test_attestation__provenance_without_a_grant),
        T(test_attestation__provenance_that_is_malformed),
        T(test_attestation__a_summary_that_passed),
        T(test_attestation__a_summary_that_failed),
        T(test_attestation__a_summary_by_another),
        T(test_attestation__a_level_includes_those_below_it),
        T(test_attestation__levels_do_not_multiply),
        T(test_attestation__annotations_of_the_subject_are_kept),
        T(test_attestation__each_of_two_scanners_is_a_fact),
        T(test_attestation__a_second_scanner_that_cannot_be_read_is_refused),
        T(test_attestation__another_subject_is_refused),
        T(test_attestation__deep_json_is_refused),
        T(test_bundle__the_manifest_itself_is_signed),
        T(test_fact__survives_packing_and_is_checked_in_apply),
        T(test_trust__weak_and_unknown_keys_are_refused),
        T(test_trust__two_keys_in_one_pem_are_refused),
        T(test_dsse__the_vector_of_the_specification),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
