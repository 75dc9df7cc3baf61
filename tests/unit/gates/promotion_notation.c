/* Signatures of the Notary Project as JWS, good and bad. */

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "promotion/evidence/evidence.h"
#include "tests/lib/notation_fixture.h"

#define SCHEME  NOTATION_SCHEME
#define CRIT    NOTATION_CRIT
#define HEADERS NOTATION_HEADERS
#define ENDS(time)                                                                                 \
    HEADERS("ES256", "\"crit\":[" SCHEME ",\"io.cncf.notary.expiry\"],"                            \
                     "\"io.cncf.notary.expiry\":\"" time "\",")

/* How one is made; zeros: as notation does it. */
struct jws {
    const char *headers; /* NULL: those of ES256. */
    const char *target;  /* Its members; NULL: those of the subject. */
    const char *curve;   /* The curve of the signer's key, */
    unsigned rsa_bits;   /* or RSA. */
    const char *hash;    /* NULL: SHA256. */
    bool is_old_padding; /* PKCS#1 v1.5. */
    bool is_der;         /* ECDSA as everybody else writes it. */
    bool is_changed;     /* The payload, after it was signed. */
    bool is_general;     /* The other form of JSON. */
    bool is_key_alone;   /* The trust has the key and no CA. */
    bool is_old, is_stamped;
    const char *extended;  /* Key usage of the certificate; NULL: codeSigning. */
    const char *not_after; /* The end of the trust in the key. */
    const char *code;      /* NULL: believed. */
};

struct scene {
    struct evidence_fixture fixture;
    struct x509_pair root, tsa, signer;
};

static int setup(void **state)
{
    struct scene *scene = memory_zero(sizeof *scene);
    const struct x509_spec root = {
        .name = "root", .is_ca = true, .from_days = -900, .to_days = 900};

    const struct x509_spec tsa = {
        .name = "tsa", .extended = "critical,timeStamping", .from_days = -900, .to_days = 900};

    evidence_setup(&scene->fixture);
    scene->root = x509_make(&root, NULL);
    scene->tsa = x509_make(&tsa, &scene->root);
    *state = scene;
    return 0;
}

static int teardown(void **state)
{
    struct scene *scene = *state;

    x509_release(&scene->root);
    x509_release(&scene->tsa);
    x509_release(&scene->signer);
    evidence_teardown(&scene->fixture);
    free(scene);
    return 0;
}

static char *payload_of(const struct scene *scene, const char *target)
{
    char text[600];

    if (target != NULL) {
        snprintf(text, sizeof text, "{\"targetArtifact\":{%s}}", target);
    } else {
        snprintf(text, sizeof text,
                 "{\"targetArtifact\":{\"mediaType\":\"" MANIFEST "\",\"digest\":\"%s\","
                 "\"size\":%zu,\"annotations\":{\"team\":\"red\"}}}",
                 scene->fixture.subject_text, strlen(subject_manifest));
    }
    return memory_string(text);
}

static json_t *make_jws(const struct scene *scene, const struct jws *how)
{
    char *payload = payload_of(scene, how->target), *body;
    const struct jws_spec spec = {.headers = how->headers == NULL ? HEADERS("ES256", CRIT)
                                                                  : how->headers,
                                  .payload = payload,
                                  .hash = how->hash,
                                  .is_old_padding = how->is_old_padding,
                                  .is_der = how->is_der,
                                  .authority = how->is_stamped ? &scene->tsa : NULL};
    json_t *envelope = jws_make(&scene->signer, &spec);

    if (how->is_changed) {
        body = memory_string(json_member_string(envelope, "payload"));
        body[strlen(body) / 2] = body[strlen(body) / 2] == 'A' ? 'B' : 'A';
        json_object_set_new(envelope, "payload", json_string(body));
        free(body);
    }
    free(payload);
    return envelope;
}

static void make_trust(struct scene *scene, const struct jws *how)
{
    const struct x509_pair *root = &scene->root;
    char *pem = x509_pem(&root, 1);

    if (how->is_key_alone) {
        json_t *entry = fixture_trust(&scene->fixture, "release", scene->signer.key);

        if (how->not_after != NULL) {
            json_object_set_new(entry, "notAfter", json_string(how->not_after));
        }
    } else {
        json_decref(scene->fixture.document);
        scene->fixture.document = json_pack("{s:{s:{s:s,s:{s:s,s:s}}},s:{s:{s:s}},s:{s:{s:s}}}",
                                            "identities", "release", "root", "acme", "x509Subject",
                                            "O", "Acme", "CN", "ci", "roots", "acme", "pem", pem,
                                            "timestamps", "tsa", "pem", pem);
    }
    free(pem);
}

static void notation(void **state, const struct jws *how)
{
    struct scene *scene = *state;
    const struct x509_spec spec = {.name = "ci",
                                   .curve = how->curve,
                                   .rsa_bits = how->rsa_bits,
                                   .extended = how->extended,
                                   .from_days = how->is_old ? -400 : 0,
                                   .to_days = how->is_old ? -300 : 0};
    const struct evidence_facts *facts = &scene->fixture.facts;
    json_t *envelope;

    scene->signer = x509_make(&spec, &scene->root);
    make_trust(scene, how);
    envelope = make_jws(scene, how);
    fixture_layer(&scene->fixture, JOSE,
                  how->is_general ? json_pack("{s:[o]}", "signatures", envelope) : envelope);
    assert_int_equal(fixture_verify(&scene->fixture), OK);
    if (how->code != NULL) {
        assert_int_equal(facts->n_facts, 0);
        assert_string_equal(facts->refused[0].refusal.code, how->code);
        return;
    }
    if (facts->n_refused > 0) {
        fail_msg("%s: %s", facts->refused[0].refusal.code, facts->refused[0].refusal.why.text);
    }
    assert_int_equal(facts->n_facts, 1);
    assert_int_equal(facts->facts[0].format, EVIDENCE_NOTATION);
    assert_true(bytes_equal_string(facts->facts[0].signer, "release"));
    assert_true(
        bytes_equal_string(facts->facts[0].details, "{\"annotations\":{\"team\":\"red\"}}"));
    assert_true(
        bytes_equal_string(facts->facts[0].identity, how->is_key_alone ? "" : "CN=ci,O=Acme"));
}

#define NOTATION(name, ...)                                                                        \
    static void test_notation__##name(void **state)                                                \
    {                                                                                              \
        notation(state, &(const struct jws){__VA_ARGS__});                                         \
    }

#define TARGET(type, digest, size)                                                                 \
    "\"mediaType\":\"" type "\",\"digest\":\"sha256:" digest "\",\"size\":" size
/* SHA-256 of the fixture's subject, and of nothing. */
#define SUBJECT "bafebd36189ad3688b7b3915ea55d461e0bfcfbdde11e54b0a123999fb6be50f"
#define EMPTY   "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"

NOTATION(by_p256, .code = NULL)
NOTATION(by_p384, .curve = "P-384", .hash = "SHA384", .headers = HEADERS("ES384", CRIT))
NOTATION(by_p521, .curve = "P-521", .hash = "SHA512", .headers = HEADERS("ES512", CRIT))
NOTATION(by_rsa_2048, .rsa_bits = 2048, .headers = HEADERS("PS256", CRIT))
NOTATION(by_rsa_3072, .rsa_bits = 3072, .hash = "SHA384", .headers = HEADERS("PS384", CRIT))
NOTATION(by_a_key_without_a_ca, .is_key_alone = true)
NOTATION(by_a_certificate_without_extended_usage, .extended = "")
NOTATION(by_a_certificate_for_clients, .extended = "clientAuth", .code = "CERTIFICATE_USAGE")
NOTATION(by_a_certificate_for_ocsp, .extended = "OCSPSigning", .code = "CERTIFICATE_USAGE")
NOTATION(with_a_timestamp_outlives_its_certificate, .is_old = true, .is_stamped = true)
NOTATION(by_a_certificate_that_ended, .is_old = true, .code = "CERTIFICATE_EXPIRED")
NOTATION(with_an_algorithm_that_the_key_has_not, .rsa_bits = 2048, .hash = "SHA512",
         .headers = HEADERS("PS512", CRIT), .code = "SIGNATURE_INVALID")
NOTATION(that_names_another_algorithm, .rsa_bits = 2048, .headers = HEADERS("PS512", CRIT),
         .code = "SIGNATURE_INVALID")
NOTATION(with_the_padding_of_another_algorithm, .rsa_bits = 2048, .is_old_padding = true,
         .headers = HEADERS("PS256", CRIT), .code = "SIGNATURE_INVALID")
NOTATION(with_an_algorithm_called_none, .headers = HEADERS("none", CRIT),
         .code = "SIGNATURE_INVALID")
NOTATION(in_der, .is_der = true, .code = "SIGNATURE_INVALID")
NOTATION(changed_afterwards, .is_changed = true, .code = "SIGNATURE_INVALID")
NOTATION(in_the_general_form, .is_general = true, .code = "FORMAT_UNSUPPORTED")
NOTATION(without_critical_headers, .headers = HEADERS("ES256", ""), .code = "PAYLOAD_INVALID")
NOTATION(with_a_critical_header_that_is_not_known,
         .headers = HEADERS("ES256", "\"crit\":[" SCHEME ",\"io.cncf.notary.verificationPlugin\"],"
                                     "\"io.cncf.notary.verificationPlugin\":\"x\","),
         .code = "FORMAT_UNSUPPORTED")
NOTATION(with_a_critical_header_that_is_missing,
         .headers = HEADERS("ES256", "\"crit\":[" SCHEME ",\"io.cncf.notary.expiry\"],"),
         .code = "PAYLOAD_INVALID")
NOTATION(of_another_content_type,
         .headers = "{\"alg\":\"ES256\",\"cty\":\"text/plain\"," CRIT SCHEME ":\"notary.x509\"}",
         .code = "FORMAT_UNSUPPORTED")
NOTATION(
    of_another_scheme,
    .headers =
        "{\"alg\":\"ES256\",\"cty\":\"application/vnd.cncf.notary.payload.v1+json\"," CRIT SCHEME
        ":\"other\"}",
    .code = "FORMAT_UNSUPPORTED")
NOTATION(that_ended, .headers = ENDS("2026-12-31T00:00:00Z"), .code = "SIGNATURE_EXPIRED")
/* NOW_MS is 2027-01-15T08:00:00Z. */
NOTATION(that_ended_by_its_own_time_zone, .headers = ENDS("2027-01-15T09:00:00+01:00"),
         .code = "SIGNATURE_EXPIRED")
NOTATION(that_ends_by_its_own_time_zone, .headers = ENDS("2027-01-15T07:00:01-01:00"))
NOTATION(that_ended_at_the_epoch, .headers = ENDS("1970-01-01T00:00:00Z"),
         .code = "PAYLOAD_INVALID")
NOTATION(that_ends_at_no_time, .headers = ENDS("soon"), .code = "PAYLOAD_INVALID")
NOTATION(about_another_digest, .target = TARGET(MANIFEST, EMPTY, "19"), .code = "SUBJECT_MISMATCH")
NOTATION(about_another_media_type, .target = TARGET("text/plain", SUBJECT, "19"),
         .code = "SUBJECT_MISMATCH")
NOTATION(about_another_size, .target = TARGET(MANIFEST, SUBJECT, "20"), .code = "SUBJECT_MISMATCH")
NOTATION(about_nothing, .target = "\"size\":19", .code = "PAYLOAD_INVALID")

static void test_notation__counts_until_its_own_end(void **state)
{
    const struct jws how = {.headers = ENDS("2027-01-16T08:00:00Z")};

    notation(state, &how);
    assert_int_equal(((struct scene *)*state)->fixture.facts.facts[0].valid_until_ms,
                     NOW_MS + 86400000);
}

static void test_notation__counts_no_longer_than_its_key(void **state)
{
    const struct jws how = {.headers = ENDS("2027-01-20T08:00:00Z"),
                            .is_key_alone = true,
                            .not_after = "2027-01-16T08:00:00Z"};

    notation(state, &how);
    assert_int_equal(((struct scene *)*state)->fixture.facts.facts[0].valid_until_ms,
                     NOW_MS + 86400000);
}

#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(test_notation__counts_until_its_own_end),
        T(test_notation__by_p256),
        T(test_notation__by_p384),
        T(test_notation__by_p521),
        T(test_notation__by_rsa_2048),
        T(test_notation__by_rsa_3072),
        T(test_notation__by_a_key_without_a_ca),
        T(test_notation__by_a_certificate_without_extended_usage),
        T(test_notation__by_a_certificate_for_clients),
        T(test_notation__by_a_certificate_for_ocsp),
        T(test_notation__with_a_timestamp_outlives_its_certificate),
        T(test_notation__by_a_certificate_that_ended),
        T(test_notation__with_an_algorithm_that_the_key_has_not),
        T(test_notation__that_names_another_algorithm),
        T(test_notation__with_the_padding_of_another_algorithm),
        T(test_notation__with_an_algorithm_called_none),
        T(test_notation__in_der),
        T(test_notation__changed_afterwards),
        T(test_notation__in_the_general_form),
        T(test_notation__without_critical_headers),
        T(test_notation__with_a_critical_header_that_is_not_known),
        T(test_notation__with_a_critical_header_that_is_missing),
        T(test_notation__of_another_content_type),
        T(test_notation__that_ended),
        T(test_notation__that_ended_by_its_own_time_zone),
        T(test_notation__that_ends_by_its_own_time_zone),
        T(test_notation__that_ends_at_no_time),
        T(test_notation__about_another_digest),
        T(test_notation__about_another_media_type),
        T(test_notation__about_another_size),
        T(test_notation__about_nothing),
        T(test_notation__counts_no_longer_than_its_key),
        T(test_notation__of_another_scheme),
        T(test_notation__that_ended_at_the_epoch),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
