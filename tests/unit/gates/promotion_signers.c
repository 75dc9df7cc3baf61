/* How gates count and replace the evidence of certificates, which can match several identities. */

#include "base/memory.h"
#include "promotion/evidence/facts.h"
#include "promotion/record/findings.h"
#include "promotion/record/signed_results.h"
#include "store/catalog/replay.h"
#include "tests/lib/gate_query.h"
#include "tests/lib/quoted_json.h"

#include <stdlib.h>
#include <string.h>

constexpr int NAMES_MAX = 3;
constexpr int PIECES_MAX = 3;
#define THREE_KEYS(pem) "'keys':{'a':{'pem':'" pem "'},'b':{'pem':'y'},'c':{'pem':'z'}}"

/* One signature, by a certificate that was made for it. */
struct piece {
    const char *subject;
    const char *names;   /* One letter for each identity that it matches. */
    const char *details; /* NULL: it is a plain signature, and otherwise a test result. */
    bool is_deleted;
};

struct row {
    const char *gate, *code;
    struct piece pieces[PIECES_MAX];
    unsigned level;
};

static struct evidence_fact fact_of(struct catalog_fixture *fixture, const struct digest *image,
                                    const struct digest *evidence, const char *type)
{
    const struct digest trust = evidence_trust(fixture);

    return (struct evidence_fact){.subject = *image,
                                  .evidence = *evidence,
                                  .blob = *evidence,
                                  .statement = *evidence,
                                  .format = EVIDENCE_BUNDLE_DSSE,
                                  .signer_kind = SIGNER_CERTIFICATE,
                                  .signer = text_of("a"),
                                  .key = *evidence,
                                  .predicate_type = text_of(type),
                                  .trust_revision = finding_trust_number(&trust),
                                  .verifier_revision = EVIDENCE_VERIFIER_REVISION};
}

static void record_found(struct catalog_fixture *fixture, const struct digest *image,
                         const struct digest *evidence, struct evidence_facts *found)
{
    const struct digest trust = evidence_trust(fixture);
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_evidence_record(
        &command, &id, text_of("caisson"),
        &(struct finding_record){text_of("shop"), trust, *image, *evidence, found});
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static void record(struct catalog_fixture *fixture, const struct digest *image,
                   const struct digest *evidence, const struct piece *piece, const char *type)
{
    char *details = quoted_text(piece->details != NULL ? piece->details : "{}");
    struct evidence_fact facts[NAMES_MAX];
    struct evidence_facts found = {.facts = facts, .n_facts = strlen(piece->names)};

    for (size_t i = 0; i < found.n_facts; i++) {
        facts[i] = fact_of(fixture, image, evidence, type);
        facts[i].signer = bytes_of(piece->names + i, 1);
        facts[i].identity = text_of(piece->subject);
        facts[i].details = text_of(details);
    }
    record_found(fixture, image, evidence, &found);
    free(details);
}

static struct digest add_piece(struct catalog_fixture *fixture, const struct digest *image,
                               const struct piece *piece, unsigned position)
{
    const struct digest evidence = query_attach(
        fixture, position, image, (struct found){.predicate_type = "", .details = "{}"});

    record(fixture, image, &evidence, piece, piece->details != NULL ? PREDICATE_TEST_RESULT : "");
    if (piece->is_deleted) {
        assert_int_equal(fixture_delete_manifest(fixture, QUERY_WEB, &evidence), OK);
    }
    return evidence;
}

static struct digest open_shop(struct catalog_fixture *fixture, unsigned level, const char *gate)
{
    shop_open_at(fixture, level);
    fixture->time_ms = HOUR_MS;
    query_guard_with(fixture, THREE_KEYS("x"), gate);
    return query_push(fixture, (struct query_manifest){"web", .tag = "1.0"});
}

/* Each row runs with its pieces in both orders. */
static void expect_rows(const struct row *rows, size_t n)
{
    for (size_t i = 0; i < 2 * n; i++) {
        const struct row *row = &rows[i / 2];
        struct catalog_fixture fixture;
        const struct digest image = open_shop(&fixture, row->level, row->gate);
        char name[32];

        for (unsigned k = 0; k < PIECES_MAX && row->pieces[k].subject != NULL; k++) {
            (void)add_piece(&fixture, &image, &row->pieces[k], i % 2 == 0 ? k : PIECES_MAX - k);
        }
        snprintf(name, sizeof name, "row %zu", i / 2);
        query_expect_code(name, query_web(&fixture), row->code);
        fixture_release(&fixture);
    }
}

#define SIGNED(min) "'type':'signature','min':" #min
#define TOO_FEW     "SIGNATURE_MISSING"

static void test_signers__are_names_and_a_signature_counts_once(void **)
{
    static const struct row rows[] = {
        {SIGNED(2), "", {{"main", "a"}, {"audit", "b"}}},
        {SIGNED(2), TOO_FEW, {{"main", "a"}, {"tag", "a"}}},
        {SIGNED(2), "", {{"main", "a"}, {"tag", "a"}}, LEVEL_10},
        {SIGNED(2), TOO_FEW, {{"main", "ab"}}},
        {SIGNED(2), TOO_FEW, {{"main", "ab"}, {"main", "ab"}}},
        /* Two workflows match the same two identities. */
        {SIGNED(2), TOO_FEW, {{"main", "ab"}, {"lint", "ab"}}},
        {SIGNED(2), "", {{"main", "ab"}, {"lint", "ab"}}, LEVEL_11},
        {SIGNED(2) ",'keys':['a','b']", TOO_FEW, {{"main", "abc"}, {"lint", "ab"}}},
        {SIGNED(2), "", {{"main", "ab"}, {"lint", "ab"}, {"audit", "c"}}},
        {SIGNED(3), TOO_FEW, {{"main", "ab"}, {"lint", "ab"}, {"audit", "c"}}},
        {SIGNED(1) ",'keys':['b']", "", {{"main", "ab"}}},
        {SIGNED(2) ",'keys':['a','b']", TOO_FEW, {{"main", "a"}, {"audit", "c"}}},
        /* Two repositories call one workflow. */
        {SIGNED(2), "", {{"shared", "a"}, {"shared", "b"}}},
        /* A certificate with two names takes the one that nobody else has. */
        {SIGNED(2), "", {{"main", "ab"}, {"tag", "a"}}},
        {SIGNED(3), "", {{"main", "ab"}, {"audit", "bc"}, {"tag", "a"}}},
        {SIGNED(3), TOO_FEW, {{"main", "abc"}, {"audit", "a"}, {"tag", "a"}}},
    };

    expect_rows(rows, COUNT(rows));
}

#define AT(second)     "'time':'1970-01-01T00:00:0" #second "Z'"
#define PASSED(second) "{'result':'PASSED'," AT(second) "}"
#define FAILED(second) "{'result':'FAILED'," AT(second) "}"
#define TESTED         "'type':'test-result'"
#define FAILS          "TESTS_FAILED"

static void test_result__is_replaced_under_each_of_its_names(void **)
{
    static const struct row rows[] = {
        {TESTED, "", {{"tag", "a", FAILED(1)}, {"main", "a", PASSED(2)}}},
        {TESTED, FAILS, {{"tag", "a", FAILED(1)}, {"main", "a", PASSED(2)}}, LEVEL_10},
        {TESTED, FAILS, {{"tag", "a", FAILED(2)}, {"main", "a", PASSED(1)}}},
        {TESTED, FAILS, {{"shared", "a", FAILED(1)}, {"shared", "b", PASSED(2)}}},
        {TESTED, FAILS, {{"main", "ab", FAILED(1)}, {"tag", "a", PASSED(2)}}},
        {TESTED ",'signers':['a']", "", {{"main", "ab", FAILED(1)}, {"tag", "a", PASSED(2)}}},
        {TESTED, "", {{"main", "ab", FAILED(1), true}, {"main", "ab", PASSED(2)}}},
        {TESTED,
         FAILS,
         {{"main", "ab", FAILED(2), true}, {"tag", "a", PASSED(3), true}, {"tag", "c", PASSED(1)}}},
        {TESTED,
         FAILS,
         {{"tag", "b", FAILED(1), true}, {"main", "ab", FAILED(2), true}, {"tag", "a", PASSED(3)}}},
        {TESTED,
         FAILS,
         {{"tag", "a", FAILED(1), true}, {"main", "ab", FAILED(2), true}, {"tag", "b", PASSED(3)}}},
    };

    expect_rows(rows, COUNT(rows));
}

/* After a change of the trust, the certificate of the failure matches only its other identity. */
static void test_failure__outlasts_the_match_of_its_name(void **)
{
    static const char *const orders[] = {"ab", "ba"};
    static const char gate[] = TESTED ",'signers':['a','c']";

    for (size_t i = 0; i < COUNT(orders); i++) {
        struct catalog_fixture fixture;
        const struct digest image = open_shop(&fixture, SHOP_LEVEL_OWN, gate);
        const struct digest failure =
            add_piece(&fixture, &image, &(struct piece){"main", orders[i], FAILED(1)}, 0);

        query_guard_with(&fixture, THREE_KEYS("new"), gate);
        record(&fixture, &image, &failure, &(struct piece){"main", "b", FAILED(1)},
               PREDICATE_TEST_RESULT);
        (void)add_piece(&fixture, &image, &(struct piece){"audit", "c", PASSED(2)}, 1);
        query_expect_code(orders[i], query_web(&fixture), FAILS);
        fixture_release(&fixture);
    }
}

static void test_sbom__too_long_to_store_twice_counts_under_both_names(void **)
{
    const size_t padding = FINDING_SIZE_MAX / 2;
    char *details = memory_alloc(padding + 64);
    struct catalog_fixture fixture;
    const struct digest image = open_shop(&fixture, SHOP_LEVEL_OWN, SIGNED(1));
    const struct digest evidence =
        query_attach(&fixture, 0, &image, (struct found){.predicate_type = "", .details = "{}"});
    const struct digest trust = evidence_trust(&fixture);
    struct findings findings;
    struct catalog_txn txn;

    snprintf(details, padding + 64, "{'packages':['%0*d']}", (int)padding, 0);
    record(&fixture, &image, &evidence, &(struct piece){"main", "ab", details},
           "https://spdx.dev/Document");
    catalog_read(fixture.catalog, &txn);
    findings_load(&txn, text_of(QUERY_WEB), &image, NULL, &trust, fixture.time_ms, &findings);
    assert_int_equal(findings.n_facts, 2);
    assert_true(findings.facts[0].details.size > padding &&
                findings.facts[1].details.size > padding);
    findings_release(&findings);
    catalog_read_end(&txn);
    fixture_release(&fixture);
    free(details);
}

/* One manifest may hold many statements, each with several signatures. */
static void test_details__are_shared_only_within_one_signature(void **)
{
    static const struct {
        const char *statement, *key, *details, *loaded;
    } rows[] = {{"1", "x", "{}", "{\"a\":1}"},
                {"2", "y", "{}", "{\"b\":22}"},
                {"2", "x", "{}", "{}"},
                {"1", "y", "{}", "{}"},
                {"3", "z", "{\"c\":333}", "{\"c\":333}"},
                {"3", "z", "{\"c\":444}", "{\"c\":444}"},
                {"1", "x", "{\"a\":1}", "{\"a\":1}"},
                {"2", "y", "{\"b\":22}", "{\"b\":22}"},
                {NULL, "x", "{}", "{}"},
                {NULL, "x", "{\"d\":5}", "{\"d\":5}"}};
    struct catalog_fixture fixture;
    const struct digest image = open_shop(&fixture, SHOP_LEVEL_OWN, SIGNED(1));
    const struct digest evidence =
        query_attach(&fixture, 0, &image, (struct found){.predicate_type = "", .details = "{}"});
    const struct digest trust = evidence_trust(&fixture);
    struct evidence_fact facts[COUNT(rows)];
    struct findings findings;
    struct catalog_txn txn;

    for (size_t i = 0; i < COUNT(rows); i++) {
        facts[i] = fact_of(&fixture, &image, &evidence, PREDICATE_TEST_RESULT);
        facts[i].statement = rows[i].statement != NULL ? digest_of_text(rows[i].statement)
                                                       : (struct digest){};
        facts[i].key = digest_of_text(rows[i].key);
        facts[i].details = text_of(rows[i].details);
    }
    record_found(&fixture, &image, &evidence,
                 &(struct evidence_facts){.facts = facts, .n_facts = COUNT(rows)});
    catalog_read(fixture.catalog, &txn);
    findings_load(&txn, text_of(QUERY_WEB), &image, NULL, &trust, fixture.time_ms, &findings);
    assert_int_equal(findings.n_facts, COUNT(rows));
    for (size_t i = 0; i < COUNT(rows); i++) {
        assert_true(bytes_equal_string(findings.facts[i].details, rows[i].loaded));
    }
    findings_release(&findings);
    catalog_read_end(&txn);
    fixture_release(&fixture);
}

/* A signature that was not read may be a newer failure. */
static void test_signatures__that_were_not_all_read_never_pass(void **)
{
    struct catalog_fixture fixture;
    const struct digest image = open_shop(&fixture, SHOP_LEVEL_OWN, SIGNED(1));
    const struct digest other =
        query_attach(&fixture, 1, &image, (struct found){.predicate_type = "", .details = "{}"});
    struct evidence_refused refused = {other, {"TOO_MANY_SIGNATURES", {"there are too many"}}};

    (void)add_piece(&fixture, &image, &(struct piece){"main", "a"}, 0);
    query_expect_code("before", query_web(&fixture), "");
    record_found(&fixture, &image, &other,
                 &(struct evidence_facts){.refused = &refused, .n_refused = 1});
    query_expect_code("after", query_web(&fixture), "EVIDENCE_TOO_MUCH");
    fixture_release(&fixture);
}

/* A node of 0.10 could not read the pipeline. */
static void test_ci_run__needs_level_11(void **)
{
    char *trust = quoted_text("'roots':{'ca':{'pem':'x'}},'identities':{"
                              "'a':{'root':'ca','subject':'s'},'b':{'root':'ca','owner':'acme'}}");
    struct catalog_fixture fixture;

    shop_open_at(&fixture, LEVEL_10);
    assert_int_equal(evidence_guard(&fixture, trust, "{\"id\":\"g\",\"type\":\"signature\"}"),
                     ERROR_INVALID);
    assert_non_null(strstr(fixture.result.why.text, "a newer version on all nodes"));
    fixture_release(&fixture);
    free(trust);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_signers__are_names_and_a_signature_counts_once),
        cmocka_unit_test(test_result__is_replaced_under_each_of_its_names),
        cmocka_unit_test(test_failure__outlasts_the_match_of_its_name),
        cmocka_unit_test(test_sbom__too_long_to_store_twice_counts_under_both_names),
        cmocka_unit_test(test_details__are_shared_only_within_one_signature),
        cmocka_unit_test(test_signatures__that_were_not_all_read_never_pass),
        cmocka_unit_test(test_ci_run__needs_level_11),
    };

    return cmocka_run_group_tests_name("promotion/signers", tests, NULL, NULL);
}
