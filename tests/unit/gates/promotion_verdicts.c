/* Signed statements that say no: the worst images that the shortest form of each gate must stop,
 * and what the same gates did below LEVEL_12. */

#include "promotion/evidence/facts.h"
#include "promotion/record/signed_results.h"
#include "store/catalog/replay.h"
#include "tests/lib/gate_query.h"

constexpr unsigned PIECES_MAX = 4;

/* BAD is one platform of the index and OTHER the other one. Each row runs with both orders. */
enum subject { INDEX, BAD, OTHER };

struct piece {
    enum subject subject;
    const char *signer, *type, *details;
    bool is_deleted;
};

struct row {
    const char *gate, *code;
    const char *former_code; /* At LEVEL_11; NULL: it is not tried. */
    struct piece pieces[PIECES_MAX];
};

static struct gate_outcome decide(const struct row *row, unsigned level, bool is_reversed)
{
    struct catalog_fixture fixture;
    struct gate_outcome outcome;
    struct digest subjects[3];

    shop_open_at(&fixture, level);
    fixture.time_ms = HOUR_MS;
    query_guard(&fixture, row->gate);
    subjects[is_reversed ? OTHER : BAD] = query_push(&fixture, (struct query_manifest){"amd"});
    subjects[is_reversed ? BAD : OTHER] = query_push(&fixture, (struct query_manifest){"arm"});
    subjects[INDEX] = query_push(
        &fixture,
        (struct query_manifest){"index", .tag = "1.0",
                                .entries = {{"amd", "linux/amd64"}, {"arm", "linux/arm64"}}});
    for (unsigned i = 0; i < PIECES_MAX && row->pieces[i].signer != NULL; i++) {
        const struct piece *piece = &row->pieces[i];
        struct digest evidence =
            query_attach(&fixture, is_reversed ? PIECES_MAX - i : i, &subjects[piece->subject],
                         (struct found){piece->signer, piece->type, piece->details});

        if (piece->is_deleted) {
            assert_int_equal(fixture_delete_manifest(&fixture, QUERY_WEB, &evidence), OK);
        }
        fixture.time_ms += 1000;
    }
    outcome = query_web(&fixture);
    fixture_release(&fixture);
    return outcome;
}

static void expect_rows(const struct row *rows, size_t n)
{
    for (size_t i = 0; i < 2 * n; i++) {
        const struct row *row = &rows[i / 2];
        char name[64];

        snprintf(name, sizeof name, "row %zu", i / 2);
        query_expect_code(name, decide(row, LEVEL_12, i % 2 == 1), row->code);
        if (row->former_code != NULL) {
            snprintf(name, sizeof name, "row %zu at level 11", i / 2);
            query_expect_code(name, decide(row, LEVEL_11, i % 2 == 1), row->former_code);
        }
    }
}

/* It is now one o'clock, so RECENT accepts the minutes from 31 on. */
#define AT(minute) "'time':'1970-01-01T00:" #minute ":00Z'"
#define UNREADABLE "'time':'unreadable'"
#define RECENT     ",'maxAge':'30m'"

#define TESTED                   "'type':'test-result'"
#define TEST(signer, result, at) signer, PREDICATE_TEST_RESULT, "{'result':'" result "'," at "}"
#define PASSED(signer, minute)   TEST(signer, "PASSED", AT(minute))
#define FAILED(signer, minute)   TEST(signer, "FAILED", AT(minute))

static void test_test_result__a_failure_stays_until_it_is_replaced(void **)
{
    static const struct row rows[] = {
        {TESTED, "TESTS_FAILED", "", {{INDEX, TEST("ci", "WARNED", AT(40))}}},
        {TESTED ",'allowWarnings':true", "", "", {{INDEX, TEST("ci", "WARNED", AT(40))}}},
        {TESTED,
         "TESTS_FAILED",
         "TESTS_FAILED",
         {{BAD, FAILED("ci", 40)}, {INDEX, PASSED("ci", 50)}}},
        {TESTED ",'min':2",
         "TESTS_FAILED",
         "",
         {{BAD, FAILED("ci", 40)}, {INDEX, PASSED("ci", 50)}, {INDEX, PASSED("scan", 50)}}},
        {TESTED ",'min':2",
         "",
         "",
         {{BAD, PASSED("ci", 40)}, {INDEX, PASSED("ci", 50)}, {INDEX, PASSED("scan", 50)}}},
        {TESTED RECENT, "TESTS_FAILED", "", {{BAD, FAILED("ci", 10)}, {INDEX, PASSED("ci", 50)}}},
        {TESTED RECENT,
         "TESTS_FAILED",
         "",
         {{BAD, FAILED("ci", 10), true}, {INDEX, PASSED("ci", 50)}}},
        {TESTED RECENT,
         "",
         "",
         {{BAD, FAILED("ci", 10)}, {BAD, PASSED("ci", 20)}, {INDEX, PASSED("ci", 50)}}},
        {TESTED RECENT,
         "",
         "",
         {{BAD, FAILED("ci", 10), true}, {BAD, PASSED("ci", 20)}, {INDEX, PASSED("ci", 50)}}},
        {TESTED RECENT, "TEST_RESULT_MISSING", "TEST_RESULT_MISSING", {{INDEX, PASSED("ci", 20)}}},
        {TESTED RECENT ",'onMissing':'pass'", "TESTS_FAILED", NULL, {{INDEX, FAILED("ci", 10)}}},
    };

    expect_rows(rows, COUNT(rows));
}

#define REVIEWED           "'type':'human-review'"
#define REVIEW(result, at) "ci", PREDICATE_HUMAN_REVIEW, "{'result':'" result "'," at "}"

static void test_review__of_an_unreadable_time_is_never_fresh_but_may_reject(void **)
{
    static const struct row rows[] = {
        {REVIEWED, "", "", {{INDEX, REVIEW("pass", UNREADABLE)}}},
        {REVIEWED RECENT, "REVIEW_MISSING", "", {{INDEX, REVIEW("pass", UNREADABLE)}}},
        {REVIEWED,
         "REVIEW_REJECTED",
         "",
         {{INDEX, REVIEW("fail", AT(40))}, {INDEX, REVIEW("pass", UNREADABLE)}}},
        {REVIEWED RECENT,
         "REVIEW_REJECTED",
         "REVIEW_REJECTED",
         {{INDEX, REVIEW("pass", AT(40))}, {INDEX, REVIEW("fail", UNREADABLE)}}},
        {REVIEWED RECENT,
         "REVIEW_REJECTED",
         "",
         {{BAD, REVIEW("fail", AT(10))}, {INDEX, REVIEW("pass", AT(40))}}},
    };

    expect_rows(rows, COUNT(rows));
}

#define VSA                   "'type':'vsa'"
#define SUMMARY(verifier, at) "ci", EVIDENCE_VSA, "{" at ",'verifier':'" verifier "'}"
#define REFUSAL(verifier, at) "ci", EVIDENCE_VSA, "{'failed':true," at ",'verifier':'" verifier "'}"

static void test_vsa__a_failure_of_any_part_blocks_the_index(void **)
{
    static const struct row rows[] = {
        {VSA, "VSA_REVOKED", "", {{BAD, REFUSAL("u", AT(10))}, {INDEX, SUMMARY("u", AT(40))}}},
        {VSA,
         "VSA_REVOKED",
         "",
         {{BAD, REFUSAL("u", AT(10)), true}, {INDEX, SUMMARY("u", AT(40))}}},
        {VSA,
         "VSA_REVOKED",
         "",
         {{INDEX, REFUSAL("u", AT(10))},
          {BAD, SUMMARY("u", AT(40))},
          {OTHER, SUMMARY("u", AT(40))}}},
        {VSA RECENT,
         "",
         "",
         {{BAD, REFUSAL("u", AT(10))}, {BAD, SUMMARY("u", AT(20))}, {INDEX, SUMMARY("u", AT(40))}}},
        {VSA, "VSA_REVOKED", "", {{INDEX, REFUSAL("u", AT(10))}, {INDEX, SUMMARY("v", AT(40))}}},
        {VSA,
         "VSA_REVOKED",
         "",
         {{INDEX, REFUSAL("u", AT(10))}, {INDEX, SUMMARY("u", UNREADABLE)}}},
        {VSA RECENT,
         "VSA_REVOKED",
         NULL,
         {{INDEX, SUMMARY("u", AT(40))}, {INDEX, REFUSAL("u", UNREADABLE)}}},
        {VSA RECENT, "VSA_MISSING", "", {{INDEX, SUMMARY("u", UNREADABLE)}}},
        /* What a verifier who is not listed says about a platform is no failure. */
        {VSA ",'verifierIds':['u']",
         "",
         "",
         {{BAD, REFUSAL("v", AT(10))},
          {OTHER, SUMMARY("v", AT(10))},
          {INDEX, SUMMARY("u", AT(40))}}},
    };

    expect_rows(rows, COUNT(rows));
}

#define COVERED                                                                                    \
    "'type':'attestation','predicateType':'x*','conditions':[{'pointer':'/"                        \
    "lines','op':'>=','value':80}]"
#define LINES(signer, type, n) signer, type, "{'predicate':{'lines':" #n "}}"
#define DENIED                 "ATTESTATION_DENIED"

static void test_attestation__the_newest_statement_of_each_signer_decides(void **)
{
    static const struct row rows[] = {
        {COVERED, DENIED, "", {{INDEX, LINES("ci", "x", 90)}, {INDEX, LINES("ci", "x", 50)}}},
        {COVERED, DENIED, "", {{INDEX, LINES("ci", "x", 90)}, {INDEX, LINES("ci", "x", 50), true}}},
        {COVERED, "", "", {{INDEX, LINES("ci", "x", 50)}, {INDEX, LINES("ci", "x", 90)}}},
        {COVERED, DENIED, "", {{INDEX, LINES("scan", "x", 50)}, {INDEX, LINES("ci", "x", 90)}}},
        {COVERED, DENIED, "", {{INDEX, LINES("ci", "xy", 50)}, {INDEX, LINES("ci", "x", 90)}}},
        {COVERED, DENIED, "", {{BAD, LINES("ci", "x", 50)}, {INDEX, LINES("ci", "x", 90)}}},
        {COVERED ",'signers':['ci']",
         "",
         "",
         {{INDEX, LINES("ci", "x", 90)}, {INDEX, LINES("scan", "x", 50)}}},
        {COVERED ",'statements':'any'",
         "",
         NULL,
         {{INDEX, LINES("ci", "x", 90)}, {INDEX, LINES("ci", "x", 50)}}},
    };

    expect_rows(rows, COUNT(rows));
}

#define LISTED   "'type':'sbom','denyPackages':[{'purl':'pkg:npm/x'}]"
#define OF_INDEX ",'perPlatform':false"
#define SBOM(signer, name, at)                                                                     \
    signer, "https://spdx.dev/Document", "{'packages':['pkg:npm/" name "@1']," at "}"

static void test_sbom__a_denial_counts_at_any_age_and_from_one_signer(void **)
{
    static const struct row rows[] = {
        {LISTED RECENT,
         "PACKAGE_DENIED",
         "",
         {{BAD, SBOM("ci", "x", AT(10))},
          {BAD, SBOM("ci", "y", AT(40))},
          {OTHER, SBOM("ci", "y", AT(40))}}},
        {LISTED RECENT OF_INDEX,
         "PACKAGE_DENIED",
         "PACKAGE_DENIED",
         {{INDEX, SBOM("ci", "x", UNREADABLE)}, {INDEX, SBOM("ci", "y", AT(40))}}},
        {LISTED RECENT ",'onMissing':'pass'",
         "PACKAGE_DENIED",
         NULL,
         {{INDEX, SBOM("ci", "x", AT(10))}}},
        {LISTED OF_INDEX ",'min':2",
         "PACKAGE_DENIED",
         "",
         {{BAD, SBOM("ci", "x", AT(40))},
          {INDEX, SBOM("ci", "y", AT(40))},
          {INDEX, SBOM("scan", "y", AT(40))}}},
        {LISTED RECENT OF_INDEX,
         "",
         "",
         {{BAD, SBOM("ci", "y", AT(10))}, {INDEX, SBOM("ci", "y", AT(40))}}},
        {LISTED RECENT, "SBOM_MISSING", "SBOM_MISSING", {{INDEX, SBOM("ci", "y", AT(10))}}},
    };

    expect_rows(rows, COUNT(rows));
}

#define SCANNED "'type':'vulnerabilities','max':{'high':0},'allPlatforms':false"
#define VULNS   "https://in-toto.io/attestation/vulns/v0.2"
#define SCAN(signer, high)                                                                         \
    signer, VULNS, "{'scanner':'trivy','vulnerabilities':{'high':{'fixable':[" high "]}}}"

static void test_scan__a_finding_in_a_platform_blocks_the_index(void **)
{
    static const struct row rows[] = {
        {SCANNED,
         "VULNERABILITY_THRESHOLD",
         "",
         {{BAD, SCAN("ci", "'CVE-2026-1111 a'")}, {INDEX, SCAN("ci", "")}}},
        {SCANNED ",'scannedWithin':'30m'",
         "",
         "",
         {{BAD, "ci", VULNS, "{'vulnerabilities':{}," AT(10) "}"}, {INDEX, SCAN("ci", "")}}},
        {SCANNED ",'min':2",
         "VULNERABILITY_THRESHOLD",
         "",
         {{BAD, SCAN("ci", "'CVE-2026-1111 a'")},
          {INDEX, SCAN("ci", "")},
          {INDEX, SCAN("scan", "")}}},
        {SCANNED ",'min':2",
         "",
         "",
         {{BAD, SCAN("ci", "")}, {INDEX, SCAN("ci", "")}, {INDEX, SCAN("scan", "")}}},
    };

    expect_rows(rows, COUNT(rows));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_test_result__a_failure_stays_until_it_is_replaced),
        cmocka_unit_test(test_review__of_an_unreadable_time_is_never_fresh_but_may_reject),
        cmocka_unit_test(test_vsa__a_failure_of_any_part_blocks_the_index),
        cmocka_unit_test(test_attestation__the_newest_statement_of_each_signer_decides),
        cmocka_unit_test(test_sbom__a_denial_counts_at_any_age_and_from_one_signer),
        cmocka_unit_test(test_scan__a_finding_in_a_platform_blocks_the_index),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
