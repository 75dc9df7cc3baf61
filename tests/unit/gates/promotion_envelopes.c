/* The layers around a predicate: manifests, blobs, bundles, envelopes and statements. One wrong
 * part refuses the evidence, and each signer of an envelope speaks only for itself. */
#include "base/json.h"
#include "base/pack.h"
#include "promotion/evidence/material.h"
#include "promotion/evidence/pem.h"
#include "promotion/evidence/private.h"
#include "promotion/evidence/refusal.h"
#include "promotion/evidence/statement.h"
#include "tests/lib/quoted_json.h"
#include "tests/lib/x509_fixture.h"

/* The SHA-256 of the fixture's subject, and of nothing. */
#define OWN   "bafebd36189ad3688b7b3915ea55d461e0bfcfbdde11e54b0a123999fb6be50f"
#define OTHER "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"

#define ANY_TYPE   "https://example.com/v1"
#define PROVENANCE "https://slsa.dev/provenance/v1"
#define SCAN       "https://cosign.sigstore.dev/attestation/vuln/v1"
#define TESTS      "https://in-toto.io/attestation/test-result/v0.1"
#define SPDX       "https://spdx.dev/Document"
#define PACKAGES   "{'spdxVersion': 'SPDX-2.3', 'packages': [{'name': 'bash'}]}"

/* The key "ci" may speak for builders and verifiers, and "qa" for none. */
struct scene {
    struct evidence_fixture fixture;
    EVP_PKEY *ci, *qa, *stranger;
};

static int setup(void **state)
{
    struct scene *scene = memory_zero(sizeof *scene);
    json_t *ci;

    evidence_setup(&scene->fixture);
    scene->ci = EVP_EC_gen("P-256");
    scene->qa = EVP_EC_gen("P-256");
    scene->stranger = EVP_EC_gen("P-256");
    ci = fixture_trust(&scene->fixture, "ci", scene->ci);
    json_object_set_new(ci, "builders", quoted_json("['first', 'last']"));
    json_object_set_new(ci, "verifiers", quoted_json("['first', 'last']"));
    json_object_set_new(ci, "scanners", quoted_json("['first', 'last', 'pkg:github/snyk/*']"));
    fixture_trust(&scene->fixture, "qa", scene->qa);
    assert_int_equal(trust_open(scene->fixture.document, 7, &scene->fixture.opened, NULL), OK);
    *state = scene;
    return 0;
}

static int teardown(void **state)
{
    struct scene *scene = *state;

    trust_free(scene->fixture.opened);
    evidence_teardown(&scene->fixture);
    EVP_PKEY_free(scene->ci);
    EVP_PKEY_free(scene->qa);
    EVP_PKEY_free(scene->stranger);
    free(scene);
    return 0;
}

/* predicate: in single quotes. The caller owns the envelope. */
static json_t *envelope_of(const char *type, const char *predicate, EVP_PKEY *const *keys, size_t n)
{
    char *text = quoted_text(predicate), *statement = statement_for(OWN, type, text);
    json_t *envelope = make_envelope(statement, keys, n);

    free(statement);
    free(text);
    return envelope;
}

static json_t *good_envelope(const struct scene *scene)
{
    return envelope_of(ANY_TYPE, "{}", &scene->ci, 1);
}

static void add_document(struct scene *scene, const char *media_type, const char *quoted)
{
    fixture_layer(&scene->fixture, media_type, quoted_json(quoted));
}

/* Verify the layers, and remove them for the next case. code: of the only refusal; "": none. */
static void expect(struct scene *scene, const char *row, size_t n_facts, const char *code)
{
    const struct evidence_facts *facts = &scene->fixture.facts;
    const char *actual;

    evidence_facts_release(&scene->fixture.facts);
    assert_int_equal(fixture_verify(&scene->fixture), OK);
    json_array_clear(scene->fixture.layers);
    actual = facts->n_refused > 0 ? facts->refused[0].refusal.code : "";
    if (facts->n_facts != n_facts || facts->n_refused > 1 || strcmp(actual, code) != 0) {
        fail_msg("%s: %zu facts and %zu refusals %s", row, facts->n_facts, facts->n_refused,
                 actual);
    }
}

/* There is one fact, or else one refusal with this code. */
static void expect_one(struct scene *scene, const char *row, const char *code)
{
    expect(scene, row, *code == '\0', code);
}

static void assert_details(const char *row, const struct evidence_fact *fact, const char *members)
{
    json_t *details = json_loadb((const char *)fact->details.data, fact->details.size, 0, NULL);

    assert_quoted_members(row, details, members);
    json_decref(details);
}

/* --- manifests and blobs ---------------------------------------------------------------------- */

static void test_layer__a_bad_one_does_not_hide_a_good_one(void **state)
{
    static const char *const rows[][3] = {
        {"digest", "'sha256:" OTHER "'", "BLOB_UNKNOWN"},
        {"size", "1", "EVIDENCE_TOO_LARGE"},
        {"size", "-1", "EVIDENCE_TOO_LARGE"},
        {"annotations", "[]", "EVIDENCE_TOO_LARGE"},
    };
    struct scene *scene = *state;

    for (size_t i = 0; i < 2 * COUNT(rows); i++) {
        const char *const *row = rows[i / 2];

        fixture_layer(&scene->fixture, DSSE, good_envelope(scene));
        fixture_layer(&scene->fixture, DSSE, good_envelope(scene));
        json_object_set_new(json_array_get(scene->fixture.layers, i % 2), row[0],
                            quoted_json(row[1]));
        expect(scene, row[0], 1, row[2]);
    }
}

static enum error fetch_other_bytes(void *data, const struct digest *digest, size_t max,
                                    struct buffer *out, struct reason *why)
{
    enum error error = fixture_fetch(data, digest, max, out, why);

    buffer_append_byte(out, ' ');
    return error;
}

static enum error fetch_nothing(void *, const struct digest *, size_t max, struct buffer *,
                                struct reason *)
{
    (void)max;
    return ERROR_IO;
}

/* A failure to read is no verdict, so it must not become a refusal that is stored. */
static void test_manifest__must_refer_to_the_image_and_have_its_blobs(void **state)
{
    static const struct {
        const char *name, *subject;
        enum error (*fetch)(void *, const struct digest *, size_t, struct buffer *,
                            struct reason *);
        enum error error;
        size_t n_facts;
        const char *code;
    } rows[] = {
        {"a referrer", "sha256:" OWN, fixture_fetch, OK, 1, ""},
        {"of another image", "sha256:" OTHER, fixture_fetch, OK, 0, "SUBJECT_MISMATCH"},
        {"of no digest", OWN, fixture_fetch, OK, 0, "SUBJECT_MISMATCH"},
        {"a damaged blob", "sha256:" OWN, fetch_other_bytes, OK, 0, "BLOB_DAMAGED"},
        {"a failure to read", "sha256:" OWN, fetch_nothing, ERROR_IO, 0, ""},
    };
    struct scene *scene = *state;
    struct evidence_fixture *fixture = &scene->fixture;
    struct evidence_facts *facts = &fixture->facts;

    fixture_layer(fixture, DSSE, good_envelope(scene));
    for (size_t i = 0; i < COUNT(rows); i++) {
        json_t *manifest = json_pack("{s:O, s:{s:s}}", "layers", fixture->layers, "subject",
                                     "digest", rows[i].subject);
        char *text = json_dumps(manifest, 0);
        const struct evidence_source source = {.data = fixture,
                                               .fetch = rows[i].fetch,
                                               .subject = fixture->subject,
                                               .evidence = fixture->subject,
                                               .manifest = bytes_of_string(text),
                                               .now_ms = NOW_MS};

        evidence_facts_release(facts);
        if (evidence_verify(&source, fixture->opened, facts, NULL) != rows[i].error ||
            facts->n_facts != rows[i].n_facts ||
            strcmp(facts->n_refused > 0 ? facts->refused[0].refusal.code : "", rows[i].code) != 0) {
            fail_msg("%s", rows[i].name);
        }
        free(text);
        json_decref(manifest);
    }
}

static void repeat_layer(struct scene *scene, size_t n)
{
    while (json_array_size(scene->fixture.layers) < n) {
        json_array_append(scene->fixture.layers, json_array_get(scene->fixture.layers, 0));
    }
}

static void test_manifest__facts_and_refusals_are_limited(void **state)
{
    struct scene *scene = *state;

    for (size_t n = EVIDENCE_SIGNATURES_MAX - 1; n <= EVIDENCE_SIGNATURES_MAX; n++) {
        add_document(scene, "application/spdx+json", PACKAGES);
        repeat_layer(scene, n);
        fixture_layer(&scene->fixture, DSSE, good_envelope(scene));
        expect(scene, "a signature after many SBOMs", EVIDENCE_SIGNATURES_MAX,
               n < EVIDENCE_SIGNATURES_MAX ? "" : "TOO_MANY_SIGNATURES");
    }
    add_document(scene, DSSE, "{}");
    repeat_layer(scene, EVIDENCE_SIGNATURES_MAX + 1);
    assert_int_equal(fixture_verify(&scene->fixture), OK);
    assert_int_equal(scene->fixture.facts.n_refused, EVIDENCE_SIGNATURES_MAX);
}

static void test_sbom__is_refused_if_its_type_promises_what_it_lacks(void **state)
{
    static const char *const rows[][2] = {{"application/spdx+json", "PREDICATE_INVALID"},
                                          {"text/spdx+json", "PREDICATE_INVALID"},
                                          {"application/vnd.cyclonedx+json", "PREDICATE_INVALID"},
                                          {"application/vnd.syft+json", ""}};

    for (size_t i = 0; i < COUNT(rows); i++) {
        add_document(*state, rows[i][0], "{}");
        expect_one(*state, rows[i][0], rows[i][1]);
    }
}

static void test_sbom__of_several_files_only_plain_ones_take_the_type_of_the_manifest(void **state)
{
    static const char *const types[] = {"application/vnd.oci.image.layer.v1.tar",
                                        "application/octet-stream", "application/json"};
    struct scene *scene = *state;

    scene->fixture.artifact_type = "application/spdx+json";
    for (size_t i = 0; i < COUNT(types); i++) {
        add_document(scene, "text/markdown", PACKAGES);
        add_document(scene, types[i], PACKAGES);
        expect_one(scene, types[i], "");
    }
}

/* --- bundles and envelopes -------------------------------------------------------------------- */

#define SIGNED(type, digest)                                                                       \
    "{'critical': {'type': '" type "', 'image': {'docker-manifest-digest': '" digest "'}}}"

static void test_cosign__its_payload_is_a_signature_of_the_image(void **state)
{
    static const char *const rows[][2] = {
        {SIGNED("cosign container image signature", "sha256:" OWN), ""},
        {SIGNED("atomic container signature", "sha256:" OWN), "PAYLOAD_INVALID"},
        {SIGNED("cosign container image signature", OWN), "PAYLOAD_INVALID"},
    };
    struct scene *scene = *state;

    for (size_t i = 0; i < COUNT(rows); i++) {
        char *payload = quoted_text(rows[i][0]);

        fixture_cosign(&scene->fixture, scene->ci, "SHA256", payload);
        expect_one(scene, payload, rows[i][1]);
        free(payload);
    }
}

static void test_bundle__has_a_known_version_and_one_content(void **state)
{
    static const char *const rows[][3] = {
        {"mediaType", "'application/vnd.dev.sigstore.bundle+json;version=0.1'", ""},
        {"mediaType", "'application/vnd.dev.sigstore.bundle+json;version=0.2'", ""},
        {"mediaType", "'application/vnd.dev.sigstore.bundle+json;version=0.3'", ""},
        {"mediaType", "'application/vnd.dev.sigstore.bundle.v0.4+json'", "FORMAT_UNSUPPORTED"},
        {"messageSignature", "{}", "PAYLOAD_INVALID"},
    };
    struct scene *scene = *state;

    for (size_t i = 0; i < COUNT(rows); i++) {
        json_t *bundle =
            json_pack("{s:s, s:o}", "mediaType", BUNDLE, "dsseEnvelope", good_envelope(scene));

        json_object_set_new(bundle, rows[i][0], quoted_json(rows[i][1]));
        fixture_layer(&scene->fixture, BUNDLE, bundle);
        expect_one(scene, rows[i][1], rows[i][2]);
    }
}

static void test_material__is_limited_in_number_and_size(void **)
{
    struct x509_pair pair = x509_make(&(struct x509_spec){.name = "ci"}, NULL);
    char *pem = x509_pem(&(const struct x509_pair *){&pair}, 1);
    json_t *text = json_string("AAAA");
    struct verification_material material;
    struct refusal refusal;
    struct buffer large;

    material_init(&material);
    buffer_init(&large, 4 * MATERIAL_SIZE_MAX);
    buffer_append_string(&large, "-----BEGIN CERTIFICATE-----\n");
    for (size_t size = 0; size <= MATERIAL_SIZE_MAX; size += 48) {
        buffer_print(&large, "%064d\n", 0);
    }
    buffer_append_string(&large, "-----END CERTIFICATE-----\n");
    assert_int_equal(material_add_pem(&material, buffer_view(&large), &refusal), ERROR_DENIED);
    for (size_t i = 0; i <= MATERIAL_MAX; i++) {
        enum error expected = i < MATERIAL_MAX ? OK : ERROR_DENIED;

        assert_int_equal(material_add_pem(&material, bytes_of_string(pem), &refusal), expected);
        assert_int_equal(material_add_timestamp(&material, text, &refusal), expected);
    }
    assert_int_equal(material.n_certificates, MATERIAL_MAX);
    assert_int_equal(material.n_timestamps, MATERIAL_MAX);
    material_release(&material);
    buffer_release(&large);
    json_decref(text);
    free(pem);
    x509_release(&pair);
}

/* The signature covers the type, so a known but other type fails only there. */
static void test_envelope__needs_a_type_of_in_toto_and_a_signature(void **state)
{
    static const char *const rows[][3] = {
        {"payloadType", "'" IN_TOTO "'", ""},
        {"payloadType", "'application/vnd.in-toto.spdx+json'", "SIGNATURE_UNTRUSTED"},
        {"payloadType", "'application/json'", "FORMAT_UNSUPPORTED"},
        {"signatures", "[]", "PAYLOAD_INVALID"},
        {"signatures", "{}", "PAYLOAD_INVALID"},
    };
    struct scene *scene = *state;
    json_t *envelope;

    for (size_t i = 0; i < COUNT(rows); i++) {
        envelope = good_envelope(scene);
        json_object_set_new(envelope, rows[i][0], quoted_json(rows[i][1]));
        fixture_layer(&scene->fixture, DSSE, envelope);
        expect_one(scene, rows[i][1], rows[i][2]);
    }
    envelope = good_envelope(scene);
    json_object_set_new(envelope, "signatures",
                        json_pack("[{s:o}]", "sig", json_sprintf("%02000d", 0)));
    fixture_layer(&scene->fixture, DSSE, envelope);
    expect_one(scene, "a long signature", "EVIDENCE_TOO_LARGE");
}

static void test_envelope__has_at_most_16_signatures(void **state)
{
    struct scene *scene = *state;
    EVP_PKEY *keys[17];

    for (size_t i = 0; i < COUNT(keys); i++) {
        keys[i] = i == 15 ? scene->ci : scene->stranger;
    }
    fixture_layer(&scene->fixture, DSSE, envelope_of(ANY_TYPE, "{}", keys, 16));
    expect_one(scene, "16", "");
    fixture_layer(&scene->fixture, DSSE, envelope_of(ANY_TYPE, "{}", keys, 17));
    expect_one(scene, "17", "PAYLOAD_INVALID");
}

#define BUILT_BY(id) "{'runDetails': {'builder': {'id': '" id "'}}}"

static void test_envelope__each_signer_has_its_own_fact_and_its_own_rights(void **state)
{
    struct scene *scene = *state;
    const struct evidence_facts *facts = &scene->fixture.facts;
    EVP_PKEY *const keys[] = {scene->ci, scene->qa, scene->ci, scene->stranger, scene->ci};

    fixture_layer(&scene->fixture, DSSE, envelope_of(ANY_TYPE, "{}", keys, 2));
    expect(scene, "both", 2, "");
    assert_true(bytes_equal_string(facts->facts[0].signer, "ci"));
    assert_true(bytes_equal_string(facts->facts[1].signer, "qa"));
    for (size_t i = 0; i + 1 < COUNT(keys); i++) {
        fixture_layer(&scene->fixture, DSSE,
                      envelope_of(PROVENANCE, BUILT_BY("first"), keys + i, 2));
        expect_one(scene, "only one may speak for the builder", "");
        assert_true(bytes_equal_string(facts->facts[0].signer, "ci"));
    }
}

/* --- statements and predicates ---------------------------------------------------------------- */

#define ABOUT(hex) "{'digest': {'sha256': '" hex "'}}"

/* Replace a member of a good statement, and read it. Returns the code of the refusal, or "". */
static const char *read_with(const struct scene *scene, const char *member, json_t *value)
{
    json_t *document = quoted_json("{'_type': 'https://in-toto.io/Statement/v1', 'subject': "
                                   "[" ABOUT(OWN) "], 'predicateType': '" ANY_TYPE "'}");
    struct refusal refusal;
    struct statement statement;
    enum error error;

    json_object_set_new(document, member, value);
    error = statement_read(document, &scene->fixture.subject, &statement, &refusal);
    json_decref(document);
    return error == OK ? "" : refusal.code;
}

static void test_statement__has_a_known_type_and_names_the_image(void **state)
{
    static const char *const rows[][3] = {
        {"_type", "'https://in-toto.io/Statement/v0.1'", ""},
        {"_type", "'https://in-toto.io/Statement/v2'", "STATEMENT_INVALID"},
        {"subject", "[" ABOUT(OWN) "," ABOUT(OTHER) "]", ""},
        {"subject", "[" ABOUT(OTHER) "," ABOUT(OWN) "]", ""},
        {"subject", "[{}, " ABOUT(OWN) "]", ""},
        {"subject", "[" ABOUT(OTHER) ", {}]", "SUBJECT_MISMATCH"},
        {"subject", "[" ABOUT(OWN OWN OWN) "]", "SUBJECT_MISMATCH"},
        {"subject", "[{'digest': {'sha512': '" OWN "'}}]", "SUBJECT_MISMATCH"},
        {"subject", "[]", "STATEMENT_INVALID"},
        {"predicateType", "''", "STATEMENT_INVALID"},
        {"predicateType", "7", "STATEMENT_INVALID"},
    };

    for (size_t i = 0; i < COUNT(rows); i++) {
        const char *code = read_with(*state, rows[i][0], quoted_json(rows[i][1]));

        if (strcmp(code, rows[i][2]) != 0) {
            fail_msg("%s %s: \"%s\"", rows[i][0], rows[i][1], code);
        }
    }
}

/* SHA-512 fills the text of a digest, so nothing may be cut from its end. */
static void test_statement__a_digest_with_more_digits_is_another(void **state)
{
    struct scene *scene = *state;
    char hex[DIGEST_HEX_MAX];

    digest_of(DIGEST_SHA512, BYTES_LITERAL("image"), &scene->fixture.subject);
    digest_format_hex(&scene->fixture.subject, hex);
    assert_string_equal(
        read_with(scene, "subject", json_pack("[{s:{s:s}}]", "digest", "sha512", hex)), "");
    assert_string_equal(
        read_with(scene, "subject", json_pack("[{s:{s:s+}}]", "digest", "sha512", hex, "0")),
        "SUBJECT_MISMATCH");
}

/* A list of n copies of a value in single quotes. The caller owns it. */
static json_t *copies_of(const char *quoted, size_t n)
{
    json_t *list = json_array();

    while (json_array_size(list) < n) {
        json_array_append_new(list, quoted_json(quoted));
    }
    return list;
}

static void test_statement__its_subjects_and_its_type_are_limited(void **state)
{
    for (int more = 0; more <= 1; more++) {
        const char *code = more ? "STATEMENT_INVALID" : "";
        json_t *type = json_sprintf("%0*d", EVIDENCE_PREDICATE_MAX + more, 0);

        assert_string_equal(read_with(*state, "predicateType", type), code);
        assert_string_equal(
            read_with(*state, "subject", copies_of(ABOUT(OWN), 1000 + (size_t)more)), code);
    }
}

#define SUMMARY(id, more) "{'verifier': {'id': '" id "'}, 'verificationResult': 'PASSED'" more "}"
#define SCANNED_BY(uri)   "{'uri': '" uri "', 'result': []}"
#define SARIF             "{'runs': [{'tool': {'driver': {'name': 'Trivy'}}}]}"

struct predicate_row {
    const char *name, *type, *predicate;
    const char *result; /* Members of the details, or the code of the refusal. */
};

static void expect_predicates(struct scene *scene, const struct predicate_row *rows, size_t n)
{
    for (const struct predicate_row *row = rows; row < rows + n; row++) {
        bool is_accepted = row->result[0] == '{';

        fixture_layer(&scene->fixture, DSSE, envelope_of(row->type, row->predicate, &scene->ci, 1));
        expect_one(scene, row->name, is_accepted ? "" : row->result);
        if (is_accepted) {
            assert_details(row->name, &scene->fixture.facts.facts[0], row->result);
        }
    }
}

static void test_predicate__a_signer_speaks_for_each_name_in_its_lists_and_no_other(void **state)
{
    static const struct predicate_row rows[] = {
        {"the first builder", PROVENANCE, BUILT_BY("first"), "{'builder': 'first'}"},
        {"the last builder", PROVENANCE, BUILT_BY("last"), "{'builder': 'last'}"},
        {"another builder", PROVENANCE, BUILT_BY("other"), "BUILDER_UNTRUSTED"},
        {"no builder", PROVENANCE, BUILT_BY(""), "PREDICATE_INVALID"},
        {"a builder in v0.2", "https://slsa.dev/provenance/v0.2", "{'builder': {'id': 'last'}}",
         "{'builder': 'last'}"},
        {"another builder in v0.2", "https://slsa.dev/provenance/v0.2", "{'builder': {'id': 'x'}}",
         "BUILDER_UNTRUSTED"},
        {"the last verifier", EVIDENCE_VSA, SUMMARY("last", ", 'verifiedLevels': []"),
         "{'verifier': 'last', 'failed': null}"},
        {"another verifier", EVIDENCE_VSA, SUMMARY("other", ", 'verifiedLevels': []"),
         "VERIFIER_UNTRUSTED"},
        {"the last scanner", SCAN, "{'scanner': " SCANNED_BY("last") "}", "{'scanner': 'last'}"},
        {"another scanner", SCAN, "{'scanner': " SCANNED_BY("x") "}", "SCANNER_UNTRUSTED"},
        {"another scanner first", SCAN,
         "{'scanners': [" SCANNED_BY("x") "," SCANNED_BY("last") "]}", "SCANNER_UNTRUSTED"},
        {"another scanner last", SCAN, "{'scanners': [" SCANNED_BY("last") "," SCANNED_BY("x") "]}",
         "SCANNER_UNTRUSTED"},
    };

    expect_predicates(*state, rows, COUNT(rows));
}

static void test_predicate__keeps_what_gates_judge_or_is_refused(void **state)
{
    static const struct predicate_row rows[] = {
        {"the parameters of a build", PROVENANCE,
         "{'runDetails': {'builder': {'id': 'last'}}, 'buildDefinition': {'buildType': 'make', "
         "'externalParameters': {'debug': true}}}",
         "{'buildType': 'make', 'externalParameters': {'debug': true}}"},
        {"a summary without levels", EVIDENCE_VSA, SUMMARY("last", ""), "PREDICATE_INVALID"},
        {"a summary without a result", EVIDENCE_VSA, "{'verifier': {'id': 'last'}}",
         "{'failed': true}"},
        {"the lists of a test", TESTS,
         "{'result': 'WARNED', 'configuration': [1], 'failedTests': [2], 'warnedTests': [3]}",
         "{'result': 'WARNED', 'configuration': [1], 'failedTests': [2], 'warnedTests': [3]}"},
        {"failed tests that are no list", TESTS, "{'result': 'PASSED', 'failedTests': 'all'}",
         "PREDICATE_INVALID"},
        {"an unknown result", TESTS, "{'result': 'FINE'}", "PREDICATE_INVALID"},
        {"a report that is a list", SCAN, "[{'ok': true, 'vulnerabilities': []}]",
         "{'scanner': 'pkg:github/snyk/cli'}"},
        {"a report that is a text", SCAN, "'clean'", "PREDICATE_INVALID"},
        {"an SBOM", SPDX, PACKAGES, "{'packages': ['bash']}"},
        {"an SBOM in a text", SPDX,
         "'{\\'spdxVersion\\': \\'SPDX-2.3\\', \\'packages\\': [{\\'name\\': \\'bash\\'}]}'",
         "{'packages': ['bash']}"},
        {"OpenVEX", "https://openvex.dev/ns/v0.2.0",
         "{'@id': 'a', 'version': 2, 'timestamp': '2026-01-01T00:00:00Z', "
         "'statements': [{'vulnerability': 'CVE-1', 'status': 'fixed'}]}",
         "{'vex': {'id': 'a', 'version': 2, 'statements': [{'ids': ['CVE-1'], 'status': 'fixed', "
         "'time': '2026-01-01T00:00:00.000Z'}]}}"},
        {"an unknown type", ANY_TYPE, "{'files': [1]}",
         "{'predicate': {'files': [1]}, 'found': null, 'vex': null}"},
        {"SARIF as a report", ANY_TYPE, "{'report': " SARIF "}", "{'found': 'SARIF by Trivy'}"},
        {"SARIF as content", ANY_TYPE, "{'content': " SARIF "}", "{'found': 'SARIF by Trivy'}"},
    };

    expect_predicates(*state, rows, COUNT(rows));
}

static void test_predicate__has_at_most_16_scanners(void **state)
{
    struct scene *scene = *state;

    for (size_t n = 16; n <= 17; n++) {
        json_t *predicate = json_pack("{s:o}", "scanners", copies_of(SCANNED_BY("last"), n));
        char *text = json_dumps(predicate, 0);

        fixture_layer(&scene->fixture, DSSE, envelope_of(SCAN, text, &scene->ci, 1));
        expect(scene, "scanners", n == 16 ? n : 0, n == 16 ? "" : "PREDICATE_INVALID");
        free(text);
        json_decref(predicate);
    }
}

/* The list of files alone has more values than a document may have. */
static void test_predicate__the_files_of_a_signed_sbom_do_not_count_against_its_size(void **state)
{
    struct scene *scene = *state;
    struct buffer text;

    buffer_init(&text, EVIDENCE_PAYLOAD_MAX);
    buffer_append_string(&text, "{'spdxVersion': 'SPDX-2.3', 'files': [0");
    for (size_t i = 0; i < EVIDENCE_VALUES_MAX / 8; i++) {
        buffer_append_string(&text, ",0,0,0,0,0,0,0,0");
    }
    buffer_append_string(&text, "], 'packages': [{'name': 'bash'}]}");
    expect_predicates(
        scene,
        &(struct predicate_row){"SBOM", SPDX, buffer_string(&text), "{'packages': ['bash']}"}, 1);
    buffer_release(&text);
}

/* --- facts ------------------------------------------------------------------------------------ */

/* key: any text that stands for it. */
static struct evidence_fact fact_of(const char *signer, const char *key, const char *type)
{
    struct evidence_fact fact = {.format = EVIDENCE_DSSE,
                                 .signer_kind = SIGNER_KEY,
                                 .signer = bytes_of_string(signer),
                                 .predicate_type = bytes_of_string(type)};

    digest_of(DIGEST_SHA256, BYTES_LITERAL("image"), &fact.subject);
    digest_of(DIGEST_SHA256, BYTES_LITERAL("manifest"), &fact.evidence);
    digest_of(DIGEST_SHA256, bytes_of_string(key), &fact.key);
    return fact;
}

static void test_fact__must_match_every_part_of_a_filter(void **)
{
    const struct evidence_fact fact = fact_of("qa", "key", "https://sigstore.dev/cosign/sign/v1");
    const struct {
        const char *name;
        struct evidence_filter filter;
        bool matches;
    } rows[] = {
        {"its subject", {.subject = &fact.subject}, true},
        {"another subject", {.subject = &fact.evidence}, false},
        {"its format", {.format = EVIDENCE_DSSE}, true},
        {"another format", {.format = EVIDENCE_NOTATION}, false},
        {"any signature", {.predicate_type = ""}, true},
        {"another type", {.predicate_type = ANY_TYPE}, false},
        {"the first signer", {.signers = (const char *const[]){"qa", "ci", NULL}}, true},
        {"the last signer", {.signers = (const char *const[]){"ci", "qa", NULL}}, true},
        {"other signers", {.signers = (const char *const[]){"ci", "q", NULL}}, false},
    };

    for (size_t i = 0; i < COUNT(rows); i++) {
        if (evidence_fact_matches(&fact, &rows[i].filter) != rows[i].matches) {
            fail_msg("%s", rows[i].name);
        }
    }
}

static void test_fact__signers_count_once_and_only_with_a_matching_fact(void **)
{
    const struct evidence_fact ci = fact_of("ci", "1", ""), qa = fact_of("qa", "2", "");
    const struct evidence_fact attested = fact_of("security", "3", ANY_TYPE);
    const struct evidence_fact renamed = fact_of("again", "2", "");
    const struct evidence_fact nobody = {.format = EVIDENCE_UNSIGNED};
    const struct {
        const char *name;
        struct evidence_fact facts[3];
        size_t n_signers;
    } rows[] = {
        {"an attestation first", {attested, ci, qa}, 2},
        {"an attestation last", {ci, qa, attested}, 2},
        {"an unsigned fact first", {nobody, ci, qa}, 2},
        {"an unsigned fact last", {ci, qa, nobody}, 2},
        {"the first signer again", {ci, qa, ci}, 2},
        {"the second signer again", {ci, qa, qa}, 2},
        {"one key under two names", {qa, renamed, qa}, 1},
    };

    for (size_t i = 0; i < COUNT(rows); i++) {
        size_t n = evidence_count_signers(rows[i].facts, 3,
                                          &(struct evidence_filter){.predicate_type = ""});

        if (n != rows[i].n_signers) {
            fail_msg("%s: %zu signers", rows[i].name, n);
        }
    }
}

static void test_fact__only_known_and_coherent_ones_are_unpacked(void **)
{
    static const struct {
        const char *name;
        int format, signer_kind;
        enum error error;
    } rows[] = {
        {"the first format", EVIDENCE_COSIGN, SIGNER_KEY, OK},
        {"the last kind of signer", EVIDENCE_NOTATION, SIGNER_CERTIFICATE, OK},
        {"no format", 0, SIGNER_KEY, ERROR_INVALID},
        {"an unknown format", EVIDENCE_UNSIGNED + 1, SIGNER_KEY, ERROR_INVALID},
        {"an unknown kind of signer", EVIDENCE_COSIGN, SIGNER_CERTIFICATE + 1, ERROR_INVALID},
        {"unsigned, but with a signer", EVIDENCE_UNSIGNED, SIGNER_KEY, ERROR_INVALID},
    };

    for (size_t i = 0; i < COUNT(rows); i++) {
        struct evidence_fact fact = fact_of("ci", "key", "");
        struct buffer packed;
        struct unpacker in;

        fact.format = (enum evidence_format)rows[i].format;
        fact.signer_kind = (enum signer_kind)rows[i].signer_kind;
        buffer_init(&packed, EVIDENCE_FACT_MAX);
        evidence_fact_pack(&packed, &fact);
        unpack_start(&in, buffer_view(&packed));
        evidence_fact_unpack(&in, &fact);
        if (unpack_end(&in) != rows[i].error) {
            fail_msg("%s", rows[i].name);
        }
        buffer_release(&packed);
    }
}

#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(test_layer__a_bad_one_does_not_hide_a_good_one),
        T(test_manifest__must_refer_to_the_image_and_have_its_blobs),
        T(test_manifest__facts_and_refusals_are_limited),
        T(test_sbom__is_refused_if_its_type_promises_what_it_lacks),
        T(test_sbom__of_several_files_only_plain_ones_take_the_type_of_the_manifest),
        T(test_bundle__has_a_known_version_and_one_content),
        cmocka_unit_test(test_material__is_limited_in_number_and_size),
        T(test_envelope__needs_a_type_of_in_toto_and_a_signature),
        T(test_envelope__has_at_most_16_signatures),
        T(test_envelope__each_signer_has_its_own_fact_and_its_own_rights),
        T(test_statement__has_a_known_type_and_names_the_image),
        T(test_statement__its_subjects_and_its_type_are_limited),
        T(test_predicate__a_signer_speaks_for_each_name_in_its_lists_and_no_other),
        T(test_predicate__keeps_what_gates_judge_or_is_refused),
        T(test_predicate__has_at_most_16_scanners),
        T(test_predicate__the_files_of_a_signed_sbom_do_not_count_against_its_size),
        cmocka_unit_test(test_fact__must_match_every_part_of_a_filter),
        cmocka_unit_test(test_fact__signers_count_once_and_only_with_a_matching_fact),
        cmocka_unit_test(test_fact__only_known_and_coherent_ones_are_unpacked),
        T(test_statement__a_digest_with_more_digits_is_another),
        T(test_cosign__its_payload_is_a_signature_of_the_image),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
