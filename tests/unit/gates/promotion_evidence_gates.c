#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "promotion/evidence/facts.h"
#include "promotion/gates/gates.h"
#include "promotion/record/findings.h"
#include "store/catalog/command.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/replay.h"
#include "store/catalog/repositories/manifest_commands.h"
#include "tests/lib/finding_fixture.h"

/* Each gate about attested evidence: passes, refuses for its reason, misses what is not there. */

#define SHOP_TEST(name) cmocka_unit_test_setup_teardown(name, shop_setup, shop_teardown)
#define BAD(gate)       assert_int_equal(evidence_guard(fixture, KEYS, gate), ERROR_INVALID)

static struct digest push(struct catalog_fixture *fixture, const char *gate)
{
    assert_int_equal(evidence_guard(fixture, KEYS, gate), OK);
    return fixture_image(fixture, "dev/shop/web", "web", "1.0");
}

static void test_attestation__compares_type_and_conditions(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = push(
        fixture, GATE("attestation", ",\"predicateType\":\"https://x/cover/v1\",\"conditions\":["
                                     "{\"pointer\":\"/lines/0\",\"op\":\">=\",\"value\":80},"
                                     "{\"pointer\":\"/by\",\"value\":\"gcov\"}]"));

    ASSERT_GATE(fixture, GATE_FAIL, "ATTESTATION_MISSING");
    attach(fixture, "other", &image, "ci", "https://x/cover/v2",
           "{\"predicate\":{\"lines\":[90],\"by\":\"gcov\"}}");
    ASSERT_GATE(fixture, GATE_FAIL, "ATTESTATION_MISSING");
    attach(fixture, "low", &image, "ci", "https://x/cover/v1",
           "{\"predicate\":{\"lines\":[79.5],\"by\":\"gcov\"}}");
    assert_non_null(strstr(evidence_ask(fixture, "g").text, "79.5; wanted: >= 80"));
    ASSERT_GATE(fixture, GATE_FAIL, "ATTESTATION_DENIED");
    attach(fixture, "cut", &image, "ci", "https://x/cover/v1", "{\"truncated\":true}");
    ASSERT_GATE(fixture, GATE_FAIL, "ATTESTATION_DENIED");
    attach(fixture, "good", &image, "ci", "https://x/cover/v1",
           "{\"predicate\":{\"lines\":[80],\"by\":\"gcov\"}}");
    ASSERT_GATE(fixture, GATE_PASS, "");
    BAD(GATE("attestation", ""));
    BAD(GATE("attestation", ",\"predicateType\":\"x\",\"conditions\":[{\"pointer\":\"lines\"}]"));
    BAD(GATE("attestation", ",\"predicateType\":\"x\",\"conditions\":[{\"pointer\":\"/"
                            "a\",\"op\":\"in\",\"value\":1}]"));
}

static void test_attestation__what_is_not_known_is_not_absent(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image =
        push(fixture, GATE("attestation", ",\"predicateType\":\"x\",\"conditions\":[{\"pointer\":"
                                          "\"/bad\",\"op\":\"exists\",\"value\":false}]"));

    attach(fixture, "cut", &image, "ci", "x", "{\"truncated\":true}");
    ASSERT_GATE(fixture, GATE_FAIL, "ATTESTATION_DENIED");
    attach(fixture, "good", &image, "ci", "x", "{\"predicate\":{}}");
    ASSERT_GATE(fixture, GATE_PASS, "");
}

static void test_attestation__ends_with_its_age(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image =
        push(fixture, GATE("attestation", ",\"predicateType\":\"x\",\"maxAge\":\"1h\""));

    attach(fixture, "one", &image, "ci", "x", "{\"predicate\":{}}");
    ASSERT_GATE(fixture, GATE_PASS, "");
    fixture->time_ms += HOUR_MS + 1000;
    ASSERT_GATE(fixture, GATE_FAIL, "ATTESTATION_MISSING");
}

static void test_missing__may_pass_or_warn_but_not_what_was_refused(void **state)
{
    static const struct found refused = {NULL, "", "{}", 0};
    struct catalog_fixture *fixture = *state;
    struct digest image =
        push(fixture, GATE("attestation", ",\"predicateType\":\"x\",\"onMissing\":\"warn\""));

    ASSERT_GATE(fixture, GATE_WARN, "ATTESTATION_MISSING");
    assert_int_equal(
        evidence_guard(fixture, KEYS,
                       GATE("attestation", ",\"predicateType\":\"x\",\"onMissing\":\"pass\"")),
        OK);
    assert_int_equal(evidence_ask(fixture, "g").result, GATE_PASS);
    evidence_attach(fixture, "bad", &image, &refused);
    ASSERT_GATE(fixture, GATE_FAIL, "ATTESTATION_MISSING");
}

#define SLSA "https://slsa.dev/provenance/v1"

static void test_provenance__asks_who_built_what_from_where(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image =
        push(fixture, GATE("provenance", ",\"builderIds\":[\"https://ci/runner/*\"],\"sourceUri\":"
                                         "\"https://git/shop/*\",\"ref\":\"refs/heads/main\""));

    ASSERT_GATE(fixture, GATE_FAIL, "PROVENANCE_MISSING");
    attach(fixture, "laptop", &image, "ci", SLSA,
           "{\"builder\":\"https://laptop\",\"sourceUri\":\"https://git/shop/web\"}");
    ASSERT_GATE(fixture, GATE_FAIL, "BUILDER_DENIED");
    attach(fixture, "good", &image, "ci", SLSA,
           "{\"builder\":\"https://ci/runner/2\",\"sourceUri\":\"https://git/shop/web\","
           "\"ref\":\"refs/heads/main\"}");
    ASSERT_GATE(fixture, GATE_PASS, "");
    assert_int_equal(evidence_guard(fixture, KEYS, GATE("provenance", ",\"ref\":\"refs/tags/*\"")),
                     OK);
    ASSERT_GATE(fixture, GATE_FAIL, "SOURCE_REF_DENIED");
}

#define BY_BUILDKIT "{\"buildType\":\"https://mobyproject.org/buildkit@v1\""

static void test_provenance__says_which_build_context_gives_a_source(void **)
{
    static const struct {
        unsigned level;
        const char *details, *text, *next;
    } cases[] = {
        {LEVEL_8, BY_BUILDKIT "}", "names no sourceUri", "a local directory has no source"},
        {LEVEL_8, BY_BUILDKIT ",\"sourceUri\":\"web\"}", "names no ref", "after #"},
        {LEVEL_8, BY_BUILDKIT ",\"sourceUri\":\"web\",\"ref\":\"main\"}", "ref is main", "after #"},
        {LEVEL_8, BY_BUILDKIT ",\"sourceUri\":\"web\",\"ref\":\"refs/heads/x\"}",
         "ref is refs/heads/x", "as the gate wants"},
        {LEVEL_8, "{\"buildType\":\"other\"}", "names no sourceUri", "as the gate wants"},
        {LEVEL_8 - 1, BY_BUILDKIT "}", "sourceUri is not said", "as the gate wants"},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct catalog_fixture fixture;
        struct digest image;

        shop_open_at(&fixture, cases[i].level);
        image = push(&fixture,
                     GATE("provenance", ",\"sourceUri\":\"web\",\"ref\":\"refs/heads/main\""));
        attach(&fixture, "one", &image, "ci", SLSA, cases[i].details);
        assert_non_null(strstr(evidence_ask(&fixture, "g").text, cases[i].text));
        assert_non_null(strstr(evidence_ask(&fixture, "g").next, cases[i].next));
        fixture_release(&fixture);
    }
}

static void test_vsa__asks_for_levels(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image =
        push(fixture, GATE("vsa", ",\"levels\":[\"SLSA_BUILD_LEVEL_2\"],\"resourceUri\":\"r/*\""));

    ASSERT_GATE(fixture, GATE_FAIL, "VSA_MISSING");
    attach(fixture, "low", &image, "ci", "https://slsa.dev/verification_summary/v1",
           "{\"resourceUri\":\"r/web\",\"verifiedLevels\":[\"SLSA_BUILD_LEVEL_1\"]}");
    ASSERT_GATE(fixture, GATE_FAIL, "LEVEL_MISSING");
    attach(fixture, "good", &image, "ci", "https://slsa.dev/verification_summary/v1",
           "{\"resourceUri\":\"r/web\",\"verifiedLevels\":[\"SLSA_BUILD_LEVEL_2\"]}");
    ASSERT_GATE(fixture, GATE_PASS, "");
}

#define SAID(time, verifier)                                                                       \
    "\"time\":\"1970-01-01T00:00:" time "Z\",\"verifier\":\"" verifier "\"}"
#define PASSED(time, verifier) "{" SAID(time, verifier)
#define FAILED(time, verifier) "{\"failed\":true," SAID(time, verifier)

static struct digest summarize(struct catalog_fixture *fixture, const struct digest *image,
                               const char *signer, const char *details)
{
    const struct found found = {signer, EVIDENCE_VSA, details};

    return evidence_attach(fixture, details, image, &found);
}

static void test_vsa__a_later_failure_of_the_same_verifier_revokes_it(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image =
                      push(fixture, GATE("vsa", ",\"signers\":[\"ci\"],\"verifierIds\":[\"v\"]")),
                  failure;
    struct buffer command = fixture_command();
    struct command_id id;

    fixture->time_ms += HOUR_MS;
    (void)summarize(fixture, &image, "ci", PASSED("20", "v"));
    (void)summarize(fixture, &image, "ci", FAILED("10", "v"));
    (void)summarize(fixture, &image, "ci", FAILED("30", "other"));
    (void)summarize(fixture, &image, "scan", FAILED("31", "v"));
    ASSERT_GATE(fixture, GATE_PASS, "");
    failure = summarize(fixture, &image, "ci", FAILED("30", "v"));
    ASSERT_GATE(fixture, GATE_FAIL, "VSA_REVOKED");
    id = fixture_id(fixture);
    command_manifest_delete(&command, &id, text_of("ci"), text_of("dev/shop/web"), &failure);
    assert_int_equal(fixture_apply(fixture, &command), OK);
    ASSERT_GATE(fixture, GATE_FAIL, "VSA_REVOKED");
    (void)summarize(fixture, &image, "ci", PASSED("40", "v"));
    ASSERT_GATE(fixture, GATE_PASS, "");
}

static void test_vsa__each_verifier_counts_until_its_own_failure(void **)
{
    static const char *const signers[] = {"ci", "scan"};
    static const char *const failures[] = {FAILED("30", "v"), FAILED("30", "w")};

    for (size_t i = 0; i < 4; i++) {
        const unsigned level = i < 2 ? LEVEL_11 : LEVEL_12;
        const size_t bad = i % 2;
        struct catalog_fixture fixture;
        struct digest image;

        shop_open_at(&fixture, level);
        image = push(&fixture, GATE("vsa", ",\"min\":2"));
        fixture.time_ms += HOUR_MS;
        (void)summarize(&fixture, &image, signers[0], PASSED("20", "v"));
        (void)summarize(&fixture, &image, signers[1], PASSED("20", "w"));
        ASSERT_GATE(&fixture, GATE_PASS, "");
        (void)summarize(&fixture, &image, signers[bad], failures[bad]);
        ASSERT_GATE(&fixture, GATE_FAIL, "VSA_REVOKED");
        guard(&fixture, GATE("vsa", ""));
        if (level == LEVEL_11) {
            ASSERT_GATE(&fixture, GATE_PASS, "");
            assert_int_equal(strstr(evidence_ask(&fixture, "g").text, "scan") != NULL, bad == 0);
        } else { /* Another verifier no longer outweighs a failure. */
            ASSERT_GATE(&fixture, GATE_FAIL, "VSA_REVOKED");
        }
        fixture_release(&fixture);
    }
}

static void test_vsa__a_failure_passes_no_gate_and_is_read_again_after_an_upgrade(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture, GATE("vsa", ",\"onMissing\":\"pass\""));
    struct found found = {"ci", EVIDENCE_VSA, FAILED("10", "v")};
    /* Below level 8, the failure was recorded as a refusal. */
    struct digest failure =
        evidence_attach(fixture, "failure", &image,
                        &(struct found){NULL, EVIDENCE_VSA, "", .code = EVIDENCE_FAILED_CODE});
    struct digest trust = evidence_trust(fixture);

    ASSERT_GATE(fixture, GATE_PENDING, "EVIDENCE_UNVERIFIED");
    assert_int_equal(evidence_record(fixture, &image, &failure, &trust, &found), OK);
    ASSERT_GATE(fixture, GATE_FAIL, "VSA_REVOKED");
    guard(fixture, GATE("attestation", ",\"predicateType\":\"" EVIDENCE_VSA "\""));
    ASSERT_GATE(fixture, GATE_FAIL, "ATTESTATION_MISSING");
}

#define VULNS "https://in-toto.io/attestation/vulns/v0.2"
#define SCAN(time, scanner, critical_fixable, high_unfixable)                                      \
    "{\"time\":\"1970-01-01T" time "Z\",\"scanner\":\"" scanner "\",\"vulnerabilities\":{"         \
    "\"critical\":{\"fixable\":[" critical_fixable "]},\"high\":{\"unfixable\":[" high_unfixable   \
    "]}}}"

#define SBOM                                                                                       \
    "{\"format\":\"spdx\",\"packages\":[\"pkg:npm/event-stream@3.3.6\"],\"licenses\":"             \
    "{\"AGPL-3.0-only\":\"mongo\"}}"

static void test_sbom__denies_licences_and_packages(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture, GATE("sbom", ",\"formats\":[\"spdx\"]"));

    ASSERT_GATE(fixture, GATE_FAIL, "SBOM_MISSING");
    attach(fixture, "one", &image, "ci", "https://spdx.dev/Document/v2.3", SBOM);
    ASSERT_GATE(fixture, GATE_PASS, "");
    assert_int_equal(
        evidence_guard(fixture, KEYS, GATE("sbom", ",\"denyLicenses\":[\"AGPL-3.0-only\"]")), OK);
    ASSERT_GATE(fixture, GATE_FAIL, "LICENSE_DENIED");
    assert_int_equal(evidence_guard(fixture, KEYS,
                                    GATE("sbom", ",\"denyPackages\":[{\"purl\":\"pkg:npm/"
                                                 "event-stream\",\"versions\":[\"3.3.*\"]}]")),
                     OK);
    ASSERT_GATE(fixture, GATE_FAIL, "PACKAGE_DENIED");
    assert_int_equal(evidence_guard(fixture, KEYS,
                                    GATE("sbom", ",\"denyPackages\":[{\"purl\":\"pkg:npm/"
                                                 "event-stream\",\"versions\":[\"4.*\"]}]")),
                     OK);
    ASSERT_GATE(fixture, GATE_PASS, "");
    assert_int_equal(evidence_guard(fixture, KEYS, GATE("sbom", ",\"formats\":[\"cyclonedx\"]")),
                     OK);
    ASSERT_GATE(fixture, GATE_FAIL, "SBOM_MISSING");
    BAD(GATE("sbom", ",\"formats\":[\"word\"]"));
    BAD(GATE("sbom", ",\"signed\":false,\"signers\":[\"ci\"]"));
}

#define TESTS "https://in-toto.io/attestation/test-result/v0.1"

static void test_test_result__a_later_failure_counts(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image =
        push(fixture, GATE("test-result", ",\"signers\":[\"ci\"],\"allowWarnings\":true"));

    ASSERT_GATE(fixture, GATE_FAIL, "TEST_RESULT_MISSING");
    attach(fixture, "good", &image, "ci", TESTS, "{\"result\":\"WARNED\",\"failedTests\":[]}");
    ASSERT_GATE(fixture, GATE_PASS, "");
    assert_int_equal(evidence_guard(fixture, KEYS, GATE("test-result", ",\"allowWarnings\":false")),
                     OK);
    ASSERT_GATE(fixture, GATE_FAIL, "TESTS_FAILED");
    assert_int_equal(evidence_guard(fixture, KEYS, GATE("test-result", "")), OK);
    attach(fixture, "bad", &image, "ci", TESTS,
           "{\"result\":\"FAILED\",\"failedTests\":[\"login\"]}");
    assert_non_null(strstr(evidence_ask(fixture, "g").text, "login"));
    ASSERT_GATE(fixture, GATE_FAIL, "TESTS_FAILED");
    attach(fixture, "again", &image, "ci", TESTS, "{\"result\":\"PASSED\"}");
    ASSERT_GATE(fixture, GATE_PASS, "");
}

/* Whoever may push can write a new envelope around what was signed once. */
static void test_test_result__an_old_one_in_a_new_envelope_is_old(void **state)
{
    static const struct found good = {"ci", TESTS, "{\"result\":\"PASSED\"}", 0, "passed"},
                              bad = {"ci", TESTS, "{\"result\":\"FAILED\"}", 0, "failed"},
                              better = {"ci", TESTS, "{\"result\":\"PASSED\"}", 0, "passed again"};
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture, GATE("test-result", ""));

    evidence_attach(fixture, "good", &image, &good);
    ASSERT_GATE(fixture, GATE_PASS, "");
    evidence_attach(fixture, "bad", &image, &bad);
    ASSERT_GATE(fixture, GATE_FAIL, "TESTS_FAILED");
    evidence_attach(fixture, "good with a space", &image, &good);
    ASSERT_GATE(fixture, GATE_FAIL, "TESTS_FAILED");
    evidence_attach(fixture, "better", &image, &better);
    ASSERT_GATE(fixture, GATE_PASS, "");
}

static void test_signature__an_old_one_in_a_new_envelope_is_old(void **state)
{
    static const struct found old = {"ci", "", "{}", 0, "signed"},
                              new = {"ci", "", "{}", 0, "again"};
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture, GATE("signature", ",\"maxAge\":\"1h\""));

    evidence_attach(fixture, "one", &image, &old);
    ASSERT_GATE(fixture, GATE_PASS, "");
    fixture->time_ms += HOUR_MS + 1000;
    evidence_attach(fixture, "one and a line", &image, &old);
    ASSERT_GATE(fixture, GATE_FAIL, "SIGNATURE_MISSING");
    evidence_attach(fixture, "two", &image, &new);
    ASSERT_GATE(fixture, GATE_PASS, "");
}

static void delete_from_dev(struct catalog_fixture *fixture, const struct digest *digest)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_manifest_delete(&command, &id, text_of("eve"), text_of("dev/shop/web"), digest);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

/* Whoever may push there may delete there, too. */
static void test_test_result__a_failure_that_is_deleted_still_counts(void **state)
{
    static const struct found good = {"ci", TESTS, "{\"result\":\"PASSED\"}", 0, "passed"},
                              bad = {"ci", TESTS, "{\"result\":\"FAILED\"}", 0, "failed"},
                              better = {"ci", TESTS, "{\"result\":\"PASSED\"}", 0, "passed again"};
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture, GATE("test-result", ",\"onMissing\":\"pass\"")), last,
                  first;

    first = evidence_attach(fixture, "good", &image, &good);
    last = evidence_attach(fixture, "bad", &image, &bad);
    delete_from_dev(fixture, &last);
    ASSERT_GATE(fixture, GATE_FAIL, "TESTS_FAILED");
    assert_non_null(strstr(evidence_ask(fixture, "g").next, "newer"));
    delete_from_dev(fixture, &first);
    ASSERT_GATE(fixture, GATE_FAIL, "TESTS_FAILED");
    last = evidence_attach(fixture, "better", &image, &better);
    ASSERT_GATE(fixture, GATE_PASS, "");
    /* What was good and is gone stands in nobody's way. */
    delete_from_dev(fixture, &last);
    assert_int_equal(evidence_ask(fixture, "g").result, GATE_PASS);
}

static void test_vulnerabilities__a_report_that_is_deleted_still_counts(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture, GATE("vulnerabilities", ",\"max\":{\"critical\":0}")), bad;
    static const struct found found = {"scan", VULNS, SCAN("00:00:02", "grype", "\"CVE-1 a\"", ""),
                                       0, "bad"};

    attach(fixture, "good", &image, "scan", VULNS, SCAN("00:00:01", "trivy", "", ""));
    bad = evidence_attach(fixture, "bad", &image, &found);
    ASSERT_GATE(fixture, GATE_FAIL, "VULNERABILITY_THRESHOLD");
    delete_from_dev(fixture, &bad);
    ASSERT_GATE(fixture, GATE_FAIL, "VULNERABILITY_THRESHOLD");
    /* Attached again, it is nothing that was deleted. */
    (void)evidence_attach(fixture, "bad again", &image, &found);
    assert_null(strstr(evidence_ask(fixture, "g").next, "deleted"));
    attach(fixture, "fixed", &image, "scan", VULNS, SCAN("00:00:03", "grype", "", ""));
    ASSERT_GATE(fixture, GATE_PASS, "");
}

static void test_vulnerabilities__an_older_report_does_not_replace_a_deleted_one(void **state)
{
    static const struct found found = {"scan", VULNS, SCAN("00:00:02", "trivy", "\"CVE-1 a\"", ""),
                                       0, "bad"};
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture, GATE("vulnerabilities", ",\"max\":{\"critical\":0}"));
    struct digest bad = evidence_attach(fixture, "bad", &image, &found);

    delete_from_dev(fixture, &bad);
    attach(fixture, "old", &image, "scan", VULNS, SCAN("00:00:01", "trivy", "", ""));
    ASSERT_GATE(fixture, GATE_FAIL, "VULNERABILITY_THRESHOLD");
    attach(fixture, "new", &image, "scan", VULNS, SCAN("00:00:03", "trivy", "", ""));
    ASSERT_GATE(fixture, GATE_PASS, "");
}

/* Who is told that too much is attached deletes old reports, and that has to help. */
static void test_vulnerabilities__deleted_reports_take_no_room(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture, GATE("vulnerabilities", ",\"max\":{\"critical\":0}"));
    size_t size = 60000, n = FINDINGS_DETAILS_MAX / size + 1, i;
    char *details = memory_alloc(size + 1), name[24];
    struct found found = {"scan", VULNS, details, 0, name};

    snprintf(details, size + 1, "{\"scanner\":\"trivy\",\"vulnerabilities\":{},\"text\":\"%0*d\"}",
             (int)size - 52, 0);
    for (i = 0; i < n; i++) {
        struct digest report;

        snprintf(name, sizeof name, "%zu", i);
        report = evidence_attach(fixture, name, &image, &found);
        delete_from_dev(fixture, &report);
    }
    attach(fixture, "new", &image, "scan", VULNS, SCAN("01:00:00", "trivy", "", ""));
    ASSERT_GATE(fixture, GATE_PASS, "");
    free(details);
}

/* One that was too long to be kept does not say by which scanner it is. */
static void test_vulnerabilities__a_shorter_report_replaces_a_long_one(void **state)
{
    static const struct found found = {"scan", VULNS, "{\"truncated\":true}", 0, "long"};
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture, GATE("vulnerabilities", ",\"max\":{\"critical\":0}"));
    struct digest report = evidence_attach(fixture, "long", &image, &found);

    delete_from_dev(fixture, &report);
    attach(fixture, "other", &image, "ci", VULNS, SCAN("01:00:00", "trivy", "", ""));
    ASSERT_GATE(fixture, GATE_FAIL, "SCAN_TOO_LARGE");
    attach(fixture, "short", &image, "scan", VULNS, SCAN("01:00:00", "grype", "", ""));
    ASSERT_GATE(fixture, GATE_PASS, "");
}

#define REVIEW "https://in-toto.io/attestation/human-review/v0.1"

static void test_human_review__one_no_is_enough(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture, GATE("human-review", ",\"min\":2"));

    attach(fixture, "one", &image, "ci", REVIEW, "{\"result\":\"pass\"}");
    ASSERT_GATE(fixture, GATE_FAIL, "REVIEW_MISSING");
    attach(fixture, "two", &image, "scan", REVIEW, "{\"result\":\"pass\"}");
    ASSERT_GATE(fixture, GATE_PASS, "");
    attach(fixture, "three", &image, "scan", REVIEW, "{\"result\":\"fail\"}");
    ASSERT_GATE(fixture, GATE_FAIL, "REVIEW_REJECTED");
}

/* What somebody else says later is not the reviewer's word. */
static void test_human_review__a_no_that_is_deleted_still_counts(void **state)
{
    static const struct found no = {"ci", REVIEW, "{\"result\":\"fail\"}", 0, "no"};
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture, GATE("human-review", "")), rejection;

    rejection = evidence_attach(fixture, "no", &image, &no);
    attach(fixture, "yes", &image, "scan", REVIEW, "{\"result\":\"pass\"}");
    ASSERT_GATE(fixture, GATE_FAIL, "REVIEW_REJECTED");
    delete_from_dev(fixture, &rejection);
    ASSERT_GATE(fixture, GATE_FAIL, "REVIEW_REJECTED");
    attach(fixture, "after all", &image, "ci", REVIEW, "{\"result\":\"pass\"}");
    ASSERT_GATE(fixture, GATE_PASS, "");
}

static void test_any__takes_this_evidence_or_that(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture, GATE("any", ",\"gates\":[{\"id\":\"a\",\"type\":"
                                                    "\"signature\"},{\"id\":\"b\",\"type\":"
                                                    "\"test-result\"}]"));

    ASSERT_GATE(fixture, GATE_FAIL, "SIGNATURE_MISSING");
    attach(fixture, "one", &image, "ci", TESTS, "{\"result\":\"PASSED\"}");
    assert_int_equal(evidence_ask(fixture, "g").n_evidence, 1);
    ASSERT_GATE(fixture, GATE_PASS, "");
}

/* Older members refuse the member as unknown. */
static void test_pipeline__a_trusted_root_waits_for_all_members(void **)
{
    static const char document[] =
        "{\"identities\":{\"ci\":{\"root\":\"a\",\"subject\":\"x\"}},\"roots\":{\"a\":{"
        "\"trustedRoot\":{}}},"
        "\"stages\":[{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"}]}";
    struct catalog_fixture fixture;

    shop_open_at(&fixture, LEVEL_7 - 1);
    assert_int_equal(shop_pipeline(&fixture, "shop", document), ERROR_INVALID);
    shop_announce(&fixture, 1, LEVEL_7);
    shop_announce(&fixture, 2, LEVEL_7);
    assert_int_equal(shop_pipeline(&fixture, "shop", document), OK);
    fixture_release(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_pipeline__a_trusted_root_waits_for_all_members),
        SHOP_TEST(test_attestation__compares_type_and_conditions),
        SHOP_TEST(test_attestation__what_is_not_known_is_not_absent),
        SHOP_TEST(test_attestation__ends_with_its_age),
        SHOP_TEST(test_missing__may_pass_or_warn_but_not_what_was_refused),
        SHOP_TEST(test_provenance__asks_who_built_what_from_where),
        cmocka_unit_test(test_provenance__says_which_build_context_gives_a_source),
        SHOP_TEST(test_vsa__asks_for_levels),
        SHOP_TEST(test_vsa__a_later_failure_of_the_same_verifier_revokes_it),
        cmocka_unit_test(test_vsa__each_verifier_counts_until_its_own_failure),
        SHOP_TEST(test_vsa__a_failure_passes_no_gate_and_is_read_again_after_an_upgrade),
        SHOP_TEST(test_sbom__denies_licences_and_packages),
        SHOP_TEST(test_test_result__a_later_failure_counts),
        SHOP_TEST(test_test_result__an_old_one_in_a_new_envelope_is_old),
        SHOP_TEST(test_signature__an_old_one_in_a_new_envelope_is_old),
        SHOP_TEST(test_test_result__a_failure_that_is_deleted_still_counts),
        SHOP_TEST(test_human_review__one_no_is_enough),
        SHOP_TEST(test_human_review__a_no_that_is_deleted_still_counts),
        SHOP_TEST(test_any__takes_this_evidence_or_that),
        SHOP_TEST(test_vulnerabilities__a_report_that_is_deleted_still_counts),
        SHOP_TEST(test_vulnerabilities__an_older_report_does_not_replace_a_deleted_one),
        SHOP_TEST(test_vulnerabilities__deleted_reports_take_no_room),
        SHOP_TEST(test_vulnerabilities__a_shorter_report_replaces_a_long_one),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
