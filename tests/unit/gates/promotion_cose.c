/* CBOR, and notation's COSE signatures in it, good and bad. */

#include "base/bytes.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/text/cbor.h"
#include "promotion/evidence/facts.h"
#include "tests/lib/notation_fixture.h"

#define PREFIX "io.cncf.notary."

/* One thing that is not as notation writes it. */
enum fault {
    NONE,
    CHANGED_PAYLOAD,
    OTHER_ALGORITHM,
    UNKNOWN_CRITICAL,
    MISSING_CRITICAL,
    LABEL_TWICE,
    NAME_TWICE,
    ENDED,
    UNTAGGED,
    AND_MORE,
    OTHER_TAG,
    FIVE_PARTS,
    LABEL_TOO_HIGH,
    ENDS_AT_ZERO,
    ENDS_TOO_LATE,
    CERTIFICATE_AS_TEXT,
    SIX_CERTIFICATES,
    /* These are valid, too. */
    FIVE_CERTIFICATES,
    CERTIFICATE_WITHOUT_A_LIST,
};

struct scene {
    struct evidence_fixture fixture;
    struct x509_pair root, signer;
};

static int setup(void **state)
{
    const struct x509_spec root = {
        .name = "root", .is_ca = true, .from_days = -900, .to_days = 900};
    const struct x509_spec signer = {.name = "ci"};
    struct scene *scene = memory_zero(sizeof *scene);
    const struct x509_pair *anchor = &scene->root;
    char *pem;

    evidence_setup(&scene->fixture);
    scene->root = x509_make(&root, NULL);
    scene->signer = x509_make(&signer, &scene->root);
    pem = x509_pem(&anchor, 1);
    json_decref(scene->fixture.document);
    scene->fixture.document = json_pack("{s:{s:{s:s,s:{s:s}}},s:{s:{s:s}}}", "identities",
                                        "release", "root", "acme", "x509Subject", "CN", "ci",
                                        "roots", "acme", "pem", pem);
    free(pem);
    *state = scene;
    return 0;
}

static int teardown(void **state)
{
    struct scene *scene = *state;

    x509_release(&scene->root);
    x509_release(&scene->signer);
    evidence_teardown(&scene->fixture);
    free(scene);
    return 0;
}

static void put(struct buffer *out, enum cbor_type type, struct bytes bytes)
{
    cbor_append_head(out, type, bytes.size);
    buffer_append(out, bytes);
}

static void put_text(struct buffer *out, const char *text)
{
    put(out, CBOR_TEXT, bytes_of_string(text));
}

static uint64_t end_of(enum fault fault)
{
    return fault == ENDS_AT_ZERO    ? 0
           : fault == ENDS_TOO_LATE ? UINT32_MAX * 1000ULL + 1
                                    : NOW_MS / 1000 + (fault == ENDED ? 0 : 60);
}

static bool has_p384(const struct scene *scene)
{
    return EVP_PKEY_get_bits(scene->signer.key) == 384;
}

static void put_headers(const struct scene *scene, struct buffer *out, enum fault fault)
{
    bool is_longer = fault == LABEL_TWICE || fault == LABEL_TOO_HIGH || fault == NAME_TWICE;

    cbor_append_head(out, CBOR_MAP, 5 + is_longer);
    cbor_append_head(out, CBOR_NUMBER, 1);
    cbor_append_head(out, CBOR_NEGATIVE, fault == OTHER_ALGORITHM ? 36 : has_p384(scene) ? 34 : 6);
    cbor_append_head(out, CBOR_NUMBER, 2);
    cbor_append_head(out, CBOR_ARRAY, 1 + (fault == UNKNOWN_CRITICAL || fault == MISSING_CRITICAL));
    put_text(out, PREFIX "signingScheme");
    if (fault == UNKNOWN_CRITICAL || fault == MISSING_CRITICAL) {
        put_text(out, fault == UNKNOWN_CRITICAL ? PREFIX "verificationPlugin"
                                                : PREFIX "authenticSigningTime");
    }
    cbor_append_head(out, CBOR_NUMBER, 3);
    put_text(out, "application/vnd.cncf.notary.payload.v1+json");
    put_text(out, PREFIX "signingScheme");
    put_text(out, "notary.x509");
    put_text(out, PREFIX "expiry");
    cbor_append_head(out, CBOR_TAG, 1);
    cbor_append_head(out, CBOR_NUMBER, end_of(fault));
    if (fault == LABEL_TWICE || fault == LABEL_TOO_HIGH) {
        cbor_append_head(out, CBOR_NUMBER, fault == LABEL_TWICE ? 1 : 64);
        cbor_append_head(out, CBOR_NEGATIVE, 6);
    } else if (fault == NAME_TWICE) {
        put_text(out, PREFIX "signingScheme");
        put_text(out, "notary.x509");
    }
}

static void put_signature(const struct scene *scene, struct buffer *out, struct bytes headers,
                          struct bytes payload)
{
    const struct jws_spec spec = {.hash = has_p384(scene) ? "SHA384" : NULL};
    struct buffer message;
    uint8_t signature[1024];

    buffer_init(&message, 4096);
    cbor_append_head(&message, CBOR_ARRAY, 4);
    put_text(&message, "Signature1");
    put(&message, CBOR_BYTES, headers);
    put(&message, CBOR_BYTES, BYTES_NONE);
    put(&message, CBOR_BYTES, payload);
    put(out, CBOR_BYTES, jws_sign(scene->signer.key, &spec, buffer_view(&message), signature));
    buffer_release(&message);
}

static void put_chain(struct buffer *out, enum fault fault, struct bytes certificate)
{
    size_t n = fault == SIX_CERTIFICATES ? 6 : fault == FIVE_CERTIFICATES ? 5 : 1;

    if (fault != CERTIFICATE_WITHOUT_A_LIST) {
        cbor_append_head(out, CBOR_ARRAY, n);
    }
    for (size_t i = 0; i < n; i++) {
        put(out, fault == CERTIFICATE_AS_TEXT ? CBOR_TEXT : CBOR_BYTES, certificate);
    }
}

static void make_cose(const struct scene *scene, enum fault fault, struct buffer *out)
{
    uint8_t *der = NULL;
    int size = i2d_X509(scene->signer.certificate, &der);
    struct buffer headers;
    char payload[400];

    buffer_init(&headers, 4096);
    put_headers(scene, &headers, fault);
    snprintf(payload, sizeof payload,
             "{\"targetArtifact\":{\"mediaType\":\"" MANIFEST "\",\"digest\":\"%s\",\"size\":%zu}}",
             scene->fixture.subject_text, strlen(subject_manifest));
    if (fault != UNTAGGED) {
        cbor_append_head(out, CBOR_TAG, fault == OTHER_TAG ? 17 : 18);
    }
    cbor_append_head(out, CBOR_ARRAY, fault == FIVE_PARTS ? 5 : 4);
    put(out, CBOR_BYTES, buffer_view(&headers));
    cbor_append_head(out, CBOR_MAP, 2);
    put_text(out, PREFIX "signingAgent");
    put_text(out, "test");
    cbor_append_head(out, CBOR_NUMBER, 33);
    put_chain(out, fault, bytes_of(der, (size_t)size));
    put(out, CBOR_BYTES, bytes_of_string(payload));
    if (fault == CHANGED_PAYLOAD) {
        payload[2] = 'T';
    }
    put_signature(scene, out, buffer_view(&headers), bytes_of_string(payload));
    if (fault == AND_MORE) {
        buffer_append_byte(out, 0);
    }
    buffer_release(&headers);
    OPENSSL_free(der);
}

/* code: that of the refusal; "": the signature is believed. */
static void expect_answer(struct scene *scene, enum fault fault, const char *code)
{
    const struct evidence_facts *facts = &scene->fixture.facts;
    struct buffer envelope;

    buffer_init(&envelope, 65536);
    make_cose(scene, fault, &envelope);
    json_array_clear(scene->fixture.layers);
    json_array_append_new(scene->fixture.layers, evidence_blob(&scene->fixture, "application/cose",
                                                               buffer_view(&envelope)));
    buffer_release(&envelope);
    evidence_facts_release(&scene->fixture.facts);
    assert_int_equal(fixture_verify(&scene->fixture), OK);
    assert_int_equal(facts->n_facts + facts->n_refused, 1);
    if (strcmp(facts->n_refused > 0 ? facts->refused[0].refusal.code : "", code) != 0) {
        fail_msg("fault %d does not give \"%s\"", (int)fault, code);
    }
    if (facts->n_facts > 0) {
        assert_int_equal(facts->facts[0].valid_until_ms, NOW_MS + 60000);
    }
}

static void test_cose__is_believed_or_refused_for_its_fault(void **state)
{
    static const struct {
        enum fault fault;
        const char *code;
    } cases[] = {{CHANGED_PAYLOAD, "SIGNATURE_INVALID"},
                 {OTHER_ALGORITHM, "SIGNATURE_INVALID"},
                 {UNKNOWN_CRITICAL, "FORMAT_UNSUPPORTED"},
                 {MISSING_CRITICAL, "PAYLOAD_INVALID"},
                 {LABEL_TWICE, "PAYLOAD_INVALID"},
                 {NAME_TWICE, "PAYLOAD_INVALID"},
                 {ENDED, "SIGNATURE_EXPIRED"},
                 {UNTAGGED, "FORMAT_UNSUPPORTED"},
                 {AND_MORE, "PAYLOAD_INVALID"},
                 {OTHER_TAG, "FORMAT_UNSUPPORTED"},
                 {FIVE_PARTS, "FORMAT_UNSUPPORTED"},
                 {LABEL_TOO_HIGH, "PAYLOAD_INVALID"},
                 {ENDS_AT_ZERO, "PAYLOAD_INVALID"},
                 {ENDS_TOO_LATE, "PAYLOAD_INVALID"},
                 {CERTIFICATE_AS_TEXT, "PAYLOAD_INVALID"},
                 {SIX_CERTIFICATES, "PAYLOAD_INVALID"},
                 {FIVE_CERTIFICATES, ""},
                 {CERTIFICATE_WITHOUT_A_LIST, ""},
                 {NONE, ""}};

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        expect_answer(*state, cases[i].fault, cases[i].code);
    }
}

static void test_cose__a_larger_key_has_its_own_algorithm(void **state)
{
    struct scene *scene = *state;

    x509_release(&scene->signer);
    scene->signer = x509_make(&(struct x509_spec){.name = "ci", .curve = "P-384"}, &scene->root);
    expect_answer(scene, NONE, "");
    expect_answer(scene, OTHER_ALGORITHM, "SIGNATURE_INVALID");
}

/* Cut anywhere, it is refused and nothing is read beyond its end (the sanitizers look). */
static void test_cose__cut_short_is_refused(void **state)
{
    struct scene *scene = *state;
    struct buffer envelope;

    buffer_init(&envelope, 65536);
    make_cose(scene, NONE, &envelope);
    for (size_t size = 1; size < envelope.size; size += 7) {
        json_array_clear(scene->fixture.layers);
        scene->fixture.n_blobs = 1;
        json_array_append_new(
            scene->fixture.layers,
            evidence_blob(&scene->fixture, "application/cose", bytes_of(envelope.data, size)));
        evidence_facts_release(&scene->fixture.facts);
        assert_int_equal(fixture_verify(&scene->fixture), OK);
        assert_int_equal(scene->fixture.facts.n_facts, 0);
        free((void *)(uintptr_t)scene->fixture.blobs[1].data);
        scene->fixture.n_blobs = 1;
    }
    buffer_release(&envelope);
}

/* RFC 8949, appendix A, and what deterministic encoding forbids. */
static void test_cbor__numbers_have_one_form(void **)
{
    static const struct {
        const char *bytes;
        size_t size;
        uint64_t value;
    } good[] = {{"\x17", 1, 23},
                {"\x18\x18", 2, 24},
                {"\x19\x03\xe8", 3, 1000},
                {"\x1a\x00\x0f\x42\x40", 5, 1000000},
                {"\x1b\x00\x00\x00\xe8\xd4\xa5\x10\x00", 9, 1000000000000}};
    static const char *const bad[] = {"\x18\x17", "\x19\x00\xff", "\x1a\x00\x00\xff\xff",
                                      "\x1c",     "\x5f",         "\x9f",
                                      "\x62\x61", "\x19"};
    static const size_t bad_sizes[] = {2, 3, 5, 1, 1, 1, 2, 1};
    struct cbor_reader in;
    struct buffer out;

    for (size_t i = 0; i < sizeof good / sizeof good[0]; i++) {
        in = (struct cbor_reader){.rest = bytes_of(good[i].bytes, good[i].size)};
        assert_int_equal(cbor_expect(&in, CBOR_NUMBER).value, good[i].value);
        assert_true(cbor_is_done(&in));
        buffer_init(&out, 16);
        cbor_append_head(&out, CBOR_NUMBER, good[i].value);
        assert_true(bytes_equal(buffer_view(&out), bytes_of(good[i].bytes, good[i].size)));
        buffer_release(&out);
    }
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        in = (struct cbor_reader){.rest = bytes_of(bad[i], bad_sizes[i])};
        cbor_next(&in);
        assert_true(in.is_bad);
    }
}

static void test_cbor__passes_over_anything_but_not_for_ever(void **)
{
    /* {1: [2, "a"], 3: 1.5, 4: 18(h'00')}, then 7. */
    static const uint8_t nested[] = {0xa3, 1,    0x82, 2,    0x61, 'a',  3,   0xf9,
                                     0x3e, 0x00, 4,    0xd2, 0x41, 0x00, 0x07};
    uint8_t deep[20000];
    struct cbor_reader in = {.rest = bytes_of(nested, sizeof nested)};

    cbor_skip(&in);
    assert_int_equal(cbor_expect(&in, CBOR_NUMBER).value, 7);
    assert_true(cbor_is_done(&in));
    memset(deep, 0x81, sizeof deep);
    in = (struct cbor_reader){.rest = bytes_of(deep, sizeof deep)};
    cbor_skip(&in);
    assert_true(in.is_bad);
    /* A map that says it has 2^63 pairs. */
    in = (struct cbor_reader){.rest = BYTES_LITERAL("\xbb\x80\0\0\0\0\0\0\0\0")};
    cbor_skip(&in);
    assert_true(in.is_bad);
}

#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(test_cose__is_believed_or_refused_for_its_fault),
        T(test_cose__cut_short_is_refused),
        cmocka_unit_test(test_cbor__numbers_have_one_form),
        cmocka_unit_test(test_cbor__passes_over_anything_but_not_for_ever),
        T(test_cose__a_larger_key_has_its_own_algorithm),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
