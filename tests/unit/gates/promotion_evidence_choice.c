/* Which pieces of evidence count if an image has several: foreign, deleted, replaced and revoked
 * ones. Gates read evidence in the order of its digests, so each case runs with every piece first
 * and last. */

#include "promotion/changes/policy_delete.h"
#include "promotion/evidence/facts.h"
#include "promotion/gates/evidence.h"
#include "promotion/gates/fact_summary.h"
#include "promotion/record/findings.h"
#include "promotion/record/signed_results.h"
#include "store/catalog/replay.h"
#include "tests/lib/gate_query.h"

#define SHOP_TEST(name) cmocka_unit_test_setup_teardown(name, shop_setup, shop_teardown)
#define PUSH(...)       query_push(fixture, (struct query_manifest){__VA_ARGS__})

constexpr int PIECES_MAX = 4;
#define OLD_KEYS "'keys':{'ci':{'pem':'old'},'scan':{'pem':'y'}}"
#define SPDX     "https://spdx.dev/Document"
#define VULNS    "https://in-toto.io/attestation/vulns/v0.2"
/* A pipeline with the same keys and no gates, for the repositories dev/TEAM/NAME. */
#define PIPELINE_FOR(team)                                                                         \
    "{" KEYS ",'stages':[{'name':'dev','repos':'dev/" team "/*','write':'open'},"                  \
    "{'name':'prod','repos':'prod/" team "/*','write':'promotion-only','from':'dev'}]}"

enum fate {
    ATTACHED,
    DELETED,
    OF_OLD_KEY, /* Its signer has a new key now, which does not verify it. */
    ELSEWHERE,  /* Another team attached it to the same image, in its own pipeline. */
};

struct piece {
    const char *signer; /* "": nobody signed it. */
    const char *type, *details;
    enum fate fate;
    const char *statement; /* Pieces with the same one are envelopes of one statement. */
};

struct row {
    const char *name, *gate, *code;
    struct piece pieces[PIECES_MAX];
    const char *named; /* The outcome's text names this. */
};

static struct found found_of(const struct piece *piece)
{
    bool is_unsigned = piece->signer[0] == '\0';

    return (struct found){.signer = is_unsigned ? NULL : piece->signer,
                          .predicate_type = piece->type,
                          .details = piece->details,
                          .statement = piece->statement,
                          .is_unsigned = is_unsigned};
}

static void record_refusal(struct catalog_fixture *fixture, const struct digest *image,
                           const struct digest *evidence)
{
    const struct digest trust = evidence_trust(fixture);

    assert_int_equal(evidence_record(fixture, image, evidence, &trust,
                                     &(struct found){.predicate_type = "", .details = "{}"}),
                     OK);
}

/* Attaches the piece in a repository whose pipeline has the present keys of "shop". */
static struct digest attach_in(struct catalog_fixture *fixture, const char *pipeline,
                               const char *repository, const struct digest *trust,
                               const struct piece *piece)
{
    const struct digest image = PUSH("web", repository, "1.0");
    char *details = quoted_text(piece->details);
    struct found found = found_of(piece);
    struct digest evidence;

    found.details = details;
    found.pipeline = pipeline;
    assert_int_equal(shop_attach(fixture, repository, details, &image, &evidence), OK);
    assert_int_equal(evidence_record(fixture, &image, &evidence, trust, &found), OK);
    free(details);
    return evidence;
}

static struct digest add_piece(struct catalog_fixture *fixture, const struct digest *image,
                               const struct piece *piece, unsigned position)
{
    struct digest evidence, trust = evidence_trust(fixture);

    if (piece->fate == ELSEWHERE) {
        assert_int_equal(query_pipeline(fixture, "blog", PIPELINE_FOR("blog")), OK);
        return attach_in(fixture, "blog", "dev/blog/web", &trust, piece);
    }
    evidence = query_attach(fixture, position, image, found_of(piece));
    if (piece->fate == DELETED) {
        assert_int_equal(fixture_delete_manifest(fixture, QUERY_WEB, &evidence), OK);
    }
    return evidence;
}

static unsigned count_pieces(const struct row *row)
{
    unsigned n = 0;

    while (n < PIECES_MAX && row->pieces[n].signer != NULL) {
        n++;
    }
    return n;
}

/* The orders from 0 to n - 1 rotate the pieces, and the next n also reverse them. A piece of an
 * old key has to be the first of its row. */
static struct gate_outcome decide_in_order(const struct row *row, unsigned order,
                                           struct digest evidence[PIECES_MAX])
{
    struct catalog_fixture catalog, *fixture = &catalog;
    const unsigned n = count_pieces(row);
    struct gate_outcome outcome;
    struct digest image;

    shop_open(fixture);
    fixture->time_ms = HOUR_MS;
    query_guard_with(fixture, row->pieces[0].fate == OF_OLD_KEY ? OLD_KEYS : KEYS, row->gate);
    image = PUSH("web", .tag = "1.0");
    for (unsigned i = 0; i < n; i++) {
        unsigned position = ((order < n ? i : n - 1 - i) + order) % n;

        evidence[i] = add_piece(fixture, &image, &row->pieces[i], position);
        if (row->pieces[i].fate == OF_OLD_KEY) {
            query_guard(fixture, row->gate);
            record_refusal(fixture, &image, &evidence[i]);
        }
    }
    outcome = query_web(fixture);
    fixture_release(fixture);
    return outcome;
}

static void expect_rows(const struct row *rows, size_t n)
{
    struct digest evidence[PIECES_MAX];

    for (const struct row *row = rows; row < rows + n; row++) {
        for (unsigned order = 0; order < 2 * count_pieces(row); order++) {
            struct gate_outcome outcome = decide_in_order(row, order, evidence);

            query_expect_code(row->name, outcome, row->code);
            if (row->named != NULL) {
                query_expect_named(outcome.text, row->named);
            }
        }
    }
}

/* --- results that replace or revoke others ---------------------------------------------------- */

#define AT(second)             "'time':'1970-01-01T00:00:0" #second "Z'"
#define PASSED(signer, second) signer, PREDICATE_TEST_RESULT, "{'result':'PASSED'," AT(second) "}"
#define FAILED(signer, second) signer, PREDICATE_TEST_RESULT, "{'result':'FAILED'," AT(second) "}"
#define TESTED                 "'type':'test-result'"

static void test_failure__ends_only_with_a_newer_result_of_its_signer(void **)
{
    static const struct row rows[] = {
        {"a deleted failure",
         TESTED,
         "TESTS_FAILED",
         {{FAILED("ci", 2), DELETED}, {PASSED("ci", 1)}, {PASSED("scan", 3)}}},
        {"a deleted failure and a newer pass",
         TESTED,
         "",
         {{FAILED("ci", 2), DELETED}, {PASSED("ci", 3)}, {PASSED("scan", 1)}}},
        {"a deleted failure of a signer who is not listed",
         TESTED ",'signers':['ci']",
         "",
         {{FAILED("scan", 2), DELETED}, {PASSED("ci", 1)}}},
        {"a deleted statement of another type",
         TESTED,
         "",
         {{"ci", SPDX, "{" AT(2) "}", DELETED}, {PASSED("ci", 1)}}},
        {"a failure in another pipeline",
         TESTED,
         "",
         {{FAILED("ci", 2), ELSEWHERE}, {PASSED("ci", 1)}}},
        {"two signed one failure, and only the other has withdrawn it",
         TESTED,
         "TESTS_FAILED",
         {{FAILED("ci", 2), DELETED, "failure"},
          {FAILED("scan", 2), ATTACHED, "failure"},
          {PASSED("ci", 1)},
          {PASSED("scan", 3)}}},
        {"a failure by an old key",
         TESTED,
         "TESTS_FAILED",
         {{FAILED("ci", 2), OF_OLD_KEY}, {PASSED("ci", 1)}, {PASSED("scan", 3)}}},
        {"a failure by an old key and a newer pass",
         TESTED,
         "",
         {{FAILED("ci", 2), OF_OLD_KEY}, {PASSED("ci", 3)}, {PASSED("scan", 1)}}},
    };

    expect_rows(rows, COUNT(rows));
}

#define SCAN(signer, second, entries)                                                              \
    signer, VULNS,                                                                                 \
        "{'scanner':'t'," AT(second) ",'vulnerabilities':{'high':{'fixable':[" entries "]}}}"
#define SCANNED "'type':'vulnerabilities','max':{'high':0}"

/* Unlike test results, reports have no record besides their findings. */
static void test_report__that_is_deleted_ends_only_with_a_newer_one_of_its_signer(void **)
{
    static const struct row rows[] = {
        {"two signed one report, and only the other has replaced it",
         SCANNED,
         "VULNERABILITY_THRESHOLD",
         {{SCAN("ci", 2, "'CVE-1 a'"), DELETED, "report"},
          {SCAN("scan", 2, "'CVE-1 a'"), ATTACHED, "report"},
          {SCAN("ci", 1, "")},
          {SCAN("scan", 3, "")}}},
        {"both have replaced it",
         SCANNED,
         "",
         {{SCAN("ci", 2, "'CVE-1 a'"), DELETED, "report"},
          {SCAN("scan", 2, "'CVE-1 a'"), ATTACHED, "report"},
          {SCAN("ci", 3, "")},
          {SCAN("scan", 3, "")}}},
    };

    expect_rows(rows, COUNT(rows));
}

#define VERIFIED(signer, verifier, second)                                                         \
    signer, EVIDENCE_VSA, "{" AT(second) ",'verifier':'" verifier "'}"
#define REVOKED(signer, verifier, second)                                                          \
    signer, EVIDENCE_VSA, "{'failed':true," AT(second) ",'verifier':'" verifier "'}"
#define VSA "'type':'vsa'"

static void test_vsa__a_failure_of_an_accepted_verifier_blocks(void **)
{
    static const struct row rows[] = {
        {"one of two verifiers revokes",
         VSA,
         "VSA_REVOKED",
         {{VERIFIED("ci", "u", 1)}, {VERIFIED("scan", "v", 1)}, {REVOKED("ci", "u", 2)}}},
        {"a verifier who is not listed revokes",
         VSA ",'verifierIds':['v']",
         "",
         {{VERIFIED("ci", "u", 1)}, {VERIFIED("scan", "v", 1)}, {REVOKED("ci", "u", 2)}},
         "scan"},
        {"one of two required verifiers revokes",
         VSA ",'min':2",
         "VSA_REVOKED",
         {{VERIFIED("ci", "u", 1)}, {VERIFIED("scan", "v", 1)}, {REVOKED("ci", "u", 2)}}},
        {"both verifiers revoke",
         VSA,
         "VSA_REVOKED",
         {{VERIFIED("ci", "u", 1)},
          {VERIFIED("ci", "v", 1)},
          {REVOKED("ci", "u", 2)},
          {REVOKED("ci", "v", 2)}}},
        {"a signer who is not listed revokes",
         VSA ",'signers':['ci']",
         "",
         {{VERIFIED("ci", "u", 1)}, {REVOKED("scan", "u", 2)}}},
        {"another pipeline has the failure",
         VSA,
         "",
         {{VERIFIED("ci", "u", 1)}, {REVOKED("ci", "u", 2), ELSEWHERE}}},
    };

    expect_rows(rows, COUNT(rows));
}

static void delete_pipeline(struct catalog_fixture *fixture, const char *name)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_pipeline_delete(&command, &id, text_of("admin"), text_of(name));
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static void test_failure__outlives_its_pipeline_and_its_key(void **state)
{
    struct catalog_fixture *fixture = *state;
    const struct digest image = digest_of_text("web");
    struct digest trust, failure;

    fixture->time_ms = HOUR_MS;
    query_guard(fixture, TESTED);
    trust = evidence_trust(fixture);
    delete_pipeline(fixture, "shop");
    assert_int_equal(query_pipeline(fixture, "former", PIPELINE_FOR("shop")), OK);
    failure = attach_in(fixture, "former", QUERY_WEB, &trust, &(struct piece){FAILED("ci", 2)});
    delete_pipeline(fixture, "former");
    query_guard_with(fixture, "'keys':{'ci':{'pem':'new'}}", TESTED);
    record_refusal(fixture, &image, &failure);
    (void)add_piece(fixture, &image, &(struct piece){PASSED("ci", 1)}, 0);
    query_expect_code("an older pass", query_web(fixture), "TESTS_FAILED");
    (void)add_piece(fixture, &image, &(struct piece){PASSED("ci", 3)}, 0);
    query_expect_code("a newer pass", query_web(fixture), "");
}

static void test_failure__gets_the_advice_that_fits_its_fate(void **)
{
    static const struct row rows[] = {
        {"attached", TESTED, "TESTS_FAILED", {{FAILED("ci", 1)}}},
        {"deleted", TESTED, "TESTS_FAILED", {{FAILED("ci", 1), DELETED}}},
        {"of an old key", TESTED, "TESTS_FAILED", {{FAILED("ci", 1), OF_OLD_KEY}}},
        {"in a new envelope",
         TESTED,
         "TESTS_FAILED",
         {{FAILED("ci", 1), DELETED, "failure"}, {FAILED("ci", 1), ATTACHED, "failure"}}},
    };
    struct gate_outcome outcomes[COUNT(rows)];
    struct digest evidence[PIECES_MAX];

    for (size_t i = 0; i < COUNT(rows); i++) {
        outcomes[i] = decide_in_order(&rows[i], 0, evidence);
        query_expect_code(rows[i].name, outcomes[i], rows[i].code);
    }
    assert_string_not_equal(outcomes[0].next, outcomes[1].next);
    assert_string_not_equal(outcomes[1].next, outcomes[2].next);
    assert_string_equal(outcomes[3].next, outcomes[0].next);
}

/* --- one piece among others ------------------------------------------------------------------- */

#define SIGNATURE(signer)     signer, "", "{}"
#define SBOM(signer, package) signer, SPDX, "{'format':'spdx','packages':['" package "']}"
#define NO_LEFT_PAD           "'type':'sbom','denyPackages':[{'purl':'pkg:npm/left-pad'}]"
#define EMPTY_SCAN(signer)    signer, VULNS, "{'scanner':'t','nothing':'it found no packages'}"

static void test_gates__find_the_deciding_piece_among_others(void **)
{
    static const struct row rows[] = {
        {"on_missing excuses no second signer",
         "'type':'signature','min':2,'onMissing':'pass'",
         "SIGNATURE_MISSING",
         {{SIGNATURE("ci")}, {SBOM("scan", "a")}}},
        {"both signers signed",
         "'type':'signature','min':2,'onMissing':'pass'",
         "",
         {{SIGNATURE("ci")}, {SIGNATURE("scan")}}},
        {"the signers are named",
         "'type':'signature','keys':['ci','scan']",
         "SIGNATURE_MISSING",
         {{SBOM("ci", "a")}},
         "scan"},
        {"cosign signed, and the gate wants Notation",
         "'type':'signature','format':'notation'",
         "SIGNATURE_MISSING",
         {{SIGNATURE("ci")}}},
        {"cosign signed, as the gate wants",
         "'type':'signature','format':'cosign'",
         "",
         {{SIGNATURE("ci")}}},
        {"one of two SBOMs has a denied package",
         NO_LEFT_PAD,
         "PACKAGE_DENIED",
         {{SBOM("ci", "pkg:npm/a@1")}, {SBOM("ci", "pkg:npm/left-pad@1")}}},
        {"the SBOM that has it is not signed",
         NO_LEFT_PAD,
         "",
         {{SBOM("ci", "pkg:npm/a@1")}, {SBOM("", "pkg:npm/left-pad@1")}}},
        {"the condition that is not met is named",
         "'type':'attestation','predicateType':'t',"
         "'conditions':[{'pointer':'/met','value':1},{'pointer':'/unmet','value':1}]",
         "ATTESTATION_DENIED",
         {{"ci", "t", "{'predicate':{'met':1,'unmet':2}}"}},
         "/unmet"},
        {"a scan found nothing", SCANNED, "SCAN_EMPTY", {{SIGNATURE("ci")}, {EMPTY_SCAN("ci")}}},
        {"a scan of a signer who is not listed found nothing",
         SCANNED ",'signers':['ci']",
         "SCAN_MISSING",
         {{SIGNATURE("ci")}, {EMPTY_SCAN("scan")}}},
    };

    expect_rows(rows, COUNT(rows));
}

#define RESULT(members)  "ci", PREDICATE_TEST_RESULT, "{" members "}"
#define BUILT(members)   "ci", "https://slsa.dev/provenance/v0.2", "{" members "}"
#define FROM_MAIN        "'type':'provenance','sourceUri':'git/shop/*','ref':['main','stable']"
#define NO_FIRST_VERSION "'type':'sbom','denyPackages':[{'purl':'pkg:npm/a','versions':['1.*']}]"

static void test_gates__read_each_detail_of_a_statement(void **)
{
    static const struct row rows[] = {
        {"warnings fail by default", TESTED, "TESTS_FAILED", {{RESULT("'result':'WARNED'")}}},
        {"warnings are allowed",
         TESTED ",'allowWarnings':true",
         "",
         {{RESULT("'result':'WARNED'")}}},
        {"warnings are not allowed",
         TESTED ",'allowWarnings':false",
         "TESTS_FAILED",
         {{RESULT("'result':'WARNED'")}}},
        {"a pass names a failed test",
         TESTED,
         "TESTS_FAILED",
         {{RESULT("'result':'PASSED','failedTests':['login']")}},
         "login"},
        {"there is no result", TESTED, "TESTS_FAILED", {{RESULT("")}}},
        {"source and ref are right",
         FROM_MAIN,
         "",
         {{BUILT("'sourceUri':'git/shop/web','ref':'stable'")}}},
        {"another source",
         FROM_MAIN,
         "SOURCE_DENIED",
         {{BUILT("'sourceUri':'git/fork/web','ref':'main'")}}},
        {"another ref",
         FROM_MAIN,
         "SOURCE_REF_DENIED",
         {{BUILT("'sourceUri':'git/shop/web','ref':'next'")}}},
        {"no ref", FROM_MAIN, "SOURCE_REF_DENIED", {{BUILT("'sourceUri':'git/shop/web'")}}},
        {"one signer signed twice",
         FROM_MAIN ",'min':2",
         "PROVENANCE_MISSING",
         {{BUILT("'sourceUri':'git/shop/web','ref':'main'")},
          {BUILT("'sourceUri':'git/shop/api','ref':'main'")}}},
        {"a denied package in capitals",
         NO_FIRST_VERSION,
         "PACKAGE_DENIED",
         {{SBOM("ci", "pkg:npm/A@1.2")}}},
        {"another version of it", NO_FIRST_VERSION, "", {{SBOM("ci", "pkg:npm/a@2.1")}}},
        {"a longer name", NO_FIRST_VERSION, "", {{SBOM("ci", "pkg:npm/ab@1.2")}}},
        {"an unsigned SBOM is enough", "'type':'sbom','signed':false", "", {{SBOM("", "a")}}},
        {"an unsigned SBOM is searched",
         NO_FIRST_VERSION ",'signed':false",
         "PACKAGE_DENIED",
         {{SBOM("ci", "pkg:npm/b@1.2")}, {SBOM("", "pkg:npm/a@1.2")}}},
    };

    expect_rows(rows, COUNT(rows));
}

static void test_refusal__names_the_piece_that_nearly_counts(void **)
{
    static const struct row rows[] = {
        {"it is not signed", "'type':'sbom'", "SBOM_MISSING", {{SBOM("", "a")}, {SIGNATURE("ci")}}},
        {"it has another format",
         "'type':'sbom','formats':['cyclonedx']",
         "SBOM_MISSING",
         {{SBOM("ci", "a")}, {SIGNATURE("ci")}}},
    };
    struct digest evidence[PIECES_MAX];

    for (size_t i = 0; i < 2 * COUNT(rows); i++) {
        struct gate_outcome outcome = decide_in_order(&rows[i / 2], i % 2, evidence);

        query_expect_code(rows[i / 2].name, outcome, rows[i / 2].code);
        query_expect_digest(outcome.text, &evidence[0]);
    }
}

static void test_pass__cites_the_evidence_that_counted(void **)
{
    static const struct row row = {
        .gate = "'type':'signature'",
        .pieces = {{SIGNATURE("ci")}, {SBOM("ci", "a")}, {SIGNATURE("scan")}}};
    struct digest evidence[PIECES_MAX];
    const struct gate_outcome outcome = decide_in_order(&row, 0, evidence);

    assert_int_equal(outcome.n_evidence, 2);
    assert_true(digest_equal(&outcome.evidence[0], &evidence[0]));
    assert_true(digest_equal(&outcome.evidence[1], &evidence[2]));
}

/* The gate wants a signature of the index, and only one of its images has one. */
static void test_refusal__has_a_hint_if_one_of_sixteen_images_has_the_evidence(void **state)
{
    static const struct {
        struct query_entry before;
        bool has_hint;
    } rows[] = {
        {{"other", .repeats = 14}, true},
        {{"other", .repeats = 15}, false},
        {{"cache", .repeats = 15, .is_blob = true}, true},
    };
    struct catalog_fixture *fixture = *state;
    const struct digest image = PUSH("signed");
    size_t plain_size;

    (void)PUSH("other");
    query_guard(fixture, "'type':'signature'");
    (void)add_piece(fixture, &image, &(struct piece){SBOM("", "a")}, 0);
    (void)add_piece(fixture, &image, &(struct piece){SIGNATURE("ci")}, 1);
    (void)PUSH("index", .tag = "1.0", .entries = {{"other"}});
    plain_size = strlen(query_web(fixture).text);
    for (size_t i = 0; i < COUNT(rows); i++) {
        const char name[] = {(char)('a' + i), '\0'};
        struct gate_outcome outcome;

        (void)PUSH(name, .tag = "1.0", .entries = {rows[i].before, {"signed"}});
        outcome = query_web(fixture);
        query_expect_code(name, outcome, "SIGNATURE_MISSING");
        if ((strlen(outcome.text) > plain_size) != rows[i].has_hint) {
            fail_msg("row %zu: %s", i, outcome.text);
        }
    }
}

/* --- limits ----------------------------------------------------------------------------------- */

/* What a gate cannot read may be a failure, so it does not pass with the rest. */
static void test_evidence__passes_up_to_its_limit_of_pieces(void **state)
{
    struct catalog_fixture *fixture = *state;
    const struct digest image = PUSH("web", .tag = "1.0");
    char name[32];

    query_guard(fixture, "'type':'signature'");
    for (unsigned i = 0; i < FINDINGS_MAX; i++) {
        snprintf(name, sizeof name, "signature %u", i);
        attach(fixture, name, &image, "ci", "", "{}");
    }
    query_expect_code("at the limit", query_web(fixture), "");
    attach(fixture, "one more", &image, "ci", "", "{}");
    query_expect_code("past the limit", query_web(fixture), "EVIDENCE_TOO_MUCH");
}

/* Attaches and deletes a piece with n reports, each of which has details of this size.
 * statement: as in struct piece. */
static void delete_reports(struct catalog_fixture *fixture, size_t n, size_t size,
                           const char *statement)
{
    struct evidence_facts facts = {.facts = memory_zero(n * sizeof *facts.facts), .n_facts = n};
    struct finding_record record = {.pipeline = text_of("shop"),
                                    .trust = evidence_trust(fixture),
                                    .subject = digest_of_text("web"),
                                    .found = &facts};
    char name[32], *details = memory_alloc(size + 1);
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    snprintf(details, size + 1, "%-*s", (int)size,
             "{\"scanner\":\"t\",\"vulnerabilities\":{},\"report\":\"sha256:"
             "0000000000000000000000000000000000000000000000000000000000000000\"}");
    snprintf(name, sizeof name, "reports %u", (unsigned)fixture->index);
    assert_int_equal(shop_attach(fixture, QUERY_WEB, name, &record.subject, &record.evidence), OK);
    for (size_t i = 0; i < n; i++) {
        facts.facts[i] =
            (struct evidence_fact){.subject = record.subject,
                                   .evidence = record.evidence,
                                   .blob = record.evidence,
                                   .format = EVIDENCE_DSSE,
                                   .signer_kind = SIGNER_KEY,
                                   .signer = text_of("ci"),
                                   .key = digest_of_text("ci"),
                                   .predicate_type = text_of(VULNS),
                                   .trust_revision = finding_trust_number(&record.trust),
                                   .verifier_revision = EVIDENCE_VERIFIER_REVISION,
                                   .details = text_of(details)};
        if (statement != NULL) {
            facts.facts[i].statement = digest_of_text(statement);
        }
    }
    command_evidence_record(&command, &id, text_of("caisson"), &record);
    free(details);
    free(facts.facts);
    assert_int_equal(fixture_apply(fixture, &command), OK);
    assert_int_equal(fixture_delete_manifest(fixture, QUERY_WEB, &record.evidence), OK);
}

/* They are newer than the attached report, so the gate has to read all of them. */
static void test_deleted_reports__pass_up_to_their_limits(void **)
{
    static const struct {
        size_t pieces, reports_in_each, size;
    } limits[] = {{FINDINGS_DETAILS_MAX / EVIDENCE_DETAILS_MAX - 1, 1, EVIDENCE_DETAILS_MAX},
                  {FINDINGS_FACTS_MAX / EVIDENCE_SIGNATURES_MAX, EVIDENCE_SIGNATURES_MAX, 128}};

    for (size_t i = 0; i < COUNT(limits); i++) {
        struct catalog_fixture catalog, *fixture = &catalog;
        struct digest image;

        shop_open(fixture);
        query_guard(fixture, SCANNED);
        image = PUSH("web", .tag = "1.0");
        (void)add_piece(fixture, &image, &(struct piece){SCAN("ci", 1, "")}, 0);
        for (size_t k = 0; k < limits[i].pieces; k++) {
            delete_reports(fixture, limits[i].reports_in_each, limits[i].size, NULL);
        }
        query_expect_code("at the limit", query_web(fixture), "");
        delete_reports(fixture, 1, limits[i].size, NULL);
        query_expect_code("past the limit", query_web(fixture), "EVIDENCE_TOO_MUCH");
        fixture_release(fixture);
    }
}

/* With each attestation, cosign replaces its manifest by one that repeats all earlier ones. */
static void test_deleted_reports__count_once_if_they_repeat_a_statement(void **state)
{
    struct catalog_fixture *fixture = *state;
    const struct digest image = PUSH("web", .tag = "1.0");

    query_guard(fixture, SCANNED);
    (void)add_piece(fixture, &image, &(struct piece){SCAN("ci", 1, "")}, 0);
    for (size_t i = 0; i <= FINDINGS_DETAILS_MAX / EVIDENCE_DETAILS_MAX; i++) {
        delete_reports(fixture, 1, EVIDENCE_DETAILS_MAX, "report");
    }
    query_expect_code("one statement", query_web(fixture), "");
}

/* --- facts ------------------------------------------------------------------------------------ */

static void test_details__are_parsed_once_and_released_with_their_case(void **)
{
    const struct evidence_fact facts[] = {{.details = text_of("{\"n\":0}")},
                                          {.details = text_of("{\"n\":1}")}};
    struct parsed_facts parsed = {.n = 0};
    const struct evidence_case one = {.parsed = &parsed};
    json_t *details[COUNT(facts)];

    for (size_t i = 0; i < COUNT(facts); i++) {
        json_t *again;

        details[i] = fact_details(&one, &facts[i]);
        again = fact_details(&one, &facts[i]);
        assert_ptr_equal(again, details[i]);
        assert_int_equal(json_integer_value(json_object_get(again, "n")), i);
        json_decref(again);
    }
    parsed_facts_release(&parsed);
    for (size_t i = COUNT(facts); i-- > 0;) {
        assert_int_equal(details[i]->refcount, 1);
        json_decref(details[i]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_failure__ends_only_with_a_newer_result_of_its_signer),
        cmocka_unit_test(test_report__that_is_deleted_ends_only_with_a_newer_one_of_its_signer),
        cmocka_unit_test(test_vsa__a_failure_of_an_accepted_verifier_blocks),
        SHOP_TEST(test_failure__outlives_its_pipeline_and_its_key),
        cmocka_unit_test(test_failure__gets_the_advice_that_fits_its_fate),
        cmocka_unit_test(test_gates__find_the_deciding_piece_among_others),
        cmocka_unit_test(test_gates__read_each_detail_of_a_statement),
        cmocka_unit_test(test_refusal__names_the_piece_that_nearly_counts),
        cmocka_unit_test(test_pass__cites_the_evidence_that_counted),
        SHOP_TEST(test_refusal__has_a_hint_if_one_of_sixteen_images_has_the_evidence),
        SHOP_TEST(test_evidence__passes_up_to_its_limit_of_pieces),
        cmocka_unit_test(test_deleted_reports__pass_up_to_their_limits),
        SHOP_TEST(test_deleted_reports__count_once_if_they_repeat_a_statement),
        cmocka_unit_test(test_details__are_parsed_once_and_released_with_their_case),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
