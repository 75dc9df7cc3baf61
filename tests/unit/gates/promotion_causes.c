/* Which cause a gate names if several attachments do not count, on an index or on its images. */

#include "promotion/evidence/facts.h"
#include "promotion/evidence/refusal.h"
#include "promotion/record/signed_results.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"
#include "tests/lib/gate_query.h"

#define PUSH(...) query_push(fixture, (struct query_manifest){__VA_ARGS__})

#define SLSA  "https://slsa.dev/provenance/v1"
#define SPDX  "https://spdx.dev/Document"
#define VULNS "https://in-toto.io/attestation/vulns/v0.2"
#define BUILT "'type':'provenance'"

#define REJECTED(type)   .predicate_type = type, .claims_type = true
#define UNSIGNED(type)   .predicate_type = type, .is_unsigned = true
#define SIGNED(by, type) .signer = by, .predicate_type = type
#define REASON           "nobody knows the key"

enum place { NOWHERE, INDEX, FIRST, LAST };

struct row {
    const char *name, *gate, *code;
    const char *cause; /* The text names it, with the first piece; NULL: the gate passes. */
    struct piece {
        enum place place;
        struct found found;
    } pieces[3];
};

static struct gate_outcome decide(const struct row *row, unsigned level, bool is_reversed,
                                  struct digest *first)
{
    struct catalog_fixture catalog, *fixture = &catalog;
    struct digest places[LAST + 1];
    struct gate_outcome outcome;

    shop_open_at(fixture, level);
    fixture->time_ms = HOUR_MS;
    query_guard(fixture, row->gate);
    places[is_reversed ? LAST : FIRST] = PUSH("amd");
    places[is_reversed ? FIRST : LAST] = PUSH("arm");
    places[INDEX] =
        PUSH("web", .tag = "1.0", .entries = {{"amd", "linux/amd64"}, {"arm", "linux/arm64"}});
    /* The first piece is the newest. */
    for (unsigned i = 3; i-- > 0;) {
        struct found found = row->pieces[i].found;

        if (row->pieces[i].place == NOWHERE) {
            continue;
        }
        found.claims_type &= level >= LEVEL_11;
        *first =
            query_attach(fixture, is_reversed ? 3 - i : i, &places[row->pieces[i].place], found);
    }
    outcome = query_web(fixture);
    fixture_release(fixture);
    return outcome;
}

static void expect_rows(const struct row *rows, size_t n, unsigned level)
{
    for (size_t i = 0; i < 2 * n; i++) {
        const struct row *row = &rows[i / 2];
        struct digest first = {};
        struct gate_outcome outcome = decide(row, level, i % 2 == 1, &first);

        if (row->cause == NULL) {
            assert_int_equal(outcome.result, GATE_PASS);
            continue;
        }
        query_expect_code(row->name, outcome, row->code);
        query_expect_named(outcome.text, row->cause);
        query_expect_digest(outcome.text, &first);
    }
}

static void test_cause__a_rejection_comes_first_in_every_gate(void **)
{
    static const struct {
        const char *gate, *type, *code;
    } gates[] = {
        {BUILT, SLSA, "PROVENANCE_MISSING"},
        {"'type':'vsa'", EVIDENCE_VSA, "VSA_MISSING"},
        {"'type':'sbom','formats':['spdx']", SPDX, "SBOM_MISSING"},
        {"'type':'test-result'", PREDICATE_TEST_RESULT, "TEST_RESULT_MISSING"},
        {"'type':'human-review'", PREDICATE_HUMAN_REVIEW, "REVIEW_MISSING"},
        {"'type':'attestation','predicateType':'https://x/*'", "https://x/1",
         "ATTESTATION_MISSING"},
        {"'type':'vulnerabilities','max':{'high':0},'allPlatforms':false", VULNS, "SCAN_MISSING"},
    };

    for (size_t i = 0; i < sizeof gates / sizeof gates[0]; i++) {
        for (unsigned places = 0; places < 9; places++) {
            const struct row row = {gates[i].gate,
                                    gates[i].gate,
                                    gates[i].code,
                                    REASON,
                                    {{INDEX + places / 3, {REJECTED(gates[i].type)}},
                                     {INDEX + places % 3, {UNSIGNED(gates[i].type)}},
                                     {INDEX + places % 3, {REJECTED("https://other")}}}};

            expect_rows(&row, 1, LEVEL_11);
        }
    }
}

static void test_cause__is_the_most_relevant(void **)
{
    static const struct row rows[] = {
        {"unsigned before unrelated",
         BUILT,
         "PROVENANCE_MISSING",
         "nobody signed it",
         {{FIRST, {UNSIGNED(SLSA)}}, {INDEX, {REJECTED(SPDX)}}, {FIRST, {REJECTED(SPDX)}}}},
        {"unreadable before unsigned",
         BUILT,
         "PROVENANCE_MISSING",
         REASON,
         {{INDEX, {.predicate_type = ""}}, {FIRST, {UNSIGNED(SLSA)}}}},
        {"another signer",
         BUILT ",'signers':['ci']",
         "PROVENANCE_MISSING",
         "does not list its signer",
         {{INDEX, {SIGNED("scan", SLSA)}}, {FIRST, {UNSIGNED(SLSA)}}}},
        {"too old",
         BUILT ",'maxAge':'1m'",
         "PROVENANCE_MISSING",
         "older than max_age",
         {{INDEX, {SIGNED("ci", SLSA), .details = "{'time':'1970-01-01T00:00:01Z'}"}},
          {FIRST, {UNSIGNED(SLSA)}}}},
        {"beside one that does not match",
         BUILT ",'ref':'main'",
         "SOURCE_REF_DENIED",
         REASON,
         {{INDEX, {REJECTED(SLSA)}}, {INDEX, {SIGNED("ci", SLSA)}}}},
        {"a signature",
         "'type':'signature','annotations':{'a':'b'}",
         "SIGNATURE_MISSING",
         REASON,
         {{INDEX, {REJECTED("")}}, {INDEX, {REJECTED(SLSA)}}, {INDEX, {SIGNED("ci", "")}}}},
        {"its annotations",
         "'type':'signature','annotations':{'a':'b'}",
         "SIGNATURE_MISSING",
         "or the annotations",
         {{INDEX, {SIGNED("ci", "")}}, {INDEX, {REJECTED(SPDX)}}}},
        {"provenance for a signature",
         "'type':'signature'",
         "SIGNATURE_MISSING",
         "use a gate of type provenance",
         {{INDEX, {SIGNED("ci", SLSA)}}, {INDEX, {REJECTED(SPDX)}}}},
        {"rejected provenance for a signature",
         "'type':'signature'",
         "SIGNATURE_MISSING",
         "use a gate of type provenance",
         {{INDEX, {REJECTED(SLSA)}}}},
    };

    expect_rows(rows, sizeof rows / sizeof rows[0], LEVEL_11);
}

#define LENIENT BUILT ",'onMissing':'pass'"

static void test_cause__never_makes_a_gate_more_lenient(void **)
{
    static const struct row rows[] = {
        {"a rejected index",
         LENIENT,
         "PROVENANCE_MISSING",
         REASON,
         {{INDEX, {REJECTED(SLSA)}}, {FIRST, {UNSIGNED(SLSA)}}}},
        {"a rejected image", LENIENT, "PROVENANCE_MISSING", REASON, {{LAST, {REJECTED(SLSA)}}}},
        {"an unrelated rejection of the index",
         LENIENT ",'signers':['ci']",
         "PROVENANCE_MISSING",
         REASON,
         {{INDEX, {REJECTED(SPDX)}}, {FIRST, {SIGNED("scan", SLSA)}}}},
        {"an unrelated rejection of an image",
         LENIENT ",'signers':['ci']",
         "PROVENANCE_MISSING",
         REASON,
         {{FIRST, {REJECTED(SPDX)}}, {FIRST, {UNSIGNED(SLSA)}}, {INDEX, {SIGNED("scan", SLSA)}}}},
        {"nothing is rejected", LENIENT, "", NULL, {{FIRST, {UNSIGNED(SLSA)}}}},
        {"all images have it",
         BUILT,
         "",
         NULL,
         {{INDEX, {REJECTED(SLSA)}}, {FIRST, {SIGNED("ci", SLSA)}}, {LAST, {SIGNED("ci", SLSA)}}}},
    };

    expect_rows(rows, sizeof rows / sizeof rows[0], LEVEL_11);
}

#define STALE(type) REJECTED(type), .refusal = "its CA " REFUSAL_STALE_ROOT
#define OUTDATED    "TRUSTED_ROOT_OUTDATED", REFUSAL_STALE_ROOT

static void test_stale_root__blocks_what_its_statements_may_replace(void **)
{
    static const struct row rows[] = {
        {"beside it", BUILT, OUTDATED, {{INDEX, {STALE(SLSA)}}, {INDEX, {SIGNED("ci", SLSA)}}}},
        {"among rejections",
         BUILT,
         OUTDATED,
         {{INDEX, {STALE(SPDX)}}, {INDEX, {REJECTED(SLSA)}}, {INDEX, {SIGNED("ci", SLSA)}}}},
        {"of an image",
         "'type':'sbom'",
         "SBOM_MISSING",
         REFUSAL_STALE_ROOT,
         {{LAST, {STALE(SPDX)}},
          {INDEX, {SIGNED("ci", SPDX), .details = "{'format':'spdx','packages':['a']}"}}}},
        {"of the index", BUILT, OUTDATED, {{INDEX, {STALE(SPDX)}}, {INDEX, {REJECTED(SLSA)}}}},
        {"of the index, while all images have it",
         BUILT,
         "PROVENANCE_MISSING",
         REFUSAL_STALE_ROOT,
         {{INDEX, {STALE(SLSA)}}, {FIRST, {SIGNED("ci", SLSA)}}, {LAST, {SIGNED("ci", SLSA)}}}},
        {"an earlier one",
         BUILT,
         "",
         NULL,
         {{INDEX, {SIGNED("ci", SLSA)}}, {INDEX, {STALE(SLSA)}}}},
        {"a plain signature",
         BUILT,
         "",
         NULL,
         {{INDEX, {STALE("")}}, {INDEX, {SIGNED("ci", SLSA)}}}},
        {"a gate of signatures",
         "'type':'signature'",
         "",
         NULL,
         {{INDEX, {STALE(SLSA)}}, {INDEX, {SIGNED("ci", "")}}}},
    };
    struct row below = rows[0];
    struct digest first = {};

    expect_rows(rows, sizeof rows / sizeof rows[0], LEVEL_11);
    query_expect_named(decide(&rows[2], LEVEL_11, false, &first).next, "update trusted_root_file");
    below.cause = NULL;
    expect_rows(&below, 1, LEVEL_10);
}

static void test_stale_root__the_report_of_an_index_does_not_answer_for_it(void **)
{
#define ONE_REPORT "'type':'vulnerabilities','max':{'high':0},'allPlatforms':false,'signers':['ci']"
#define CLEAN      SIGNED("ci", VULNS), .details = "{'scanner':'trivy','vulnerabilities':{}}"
    static const struct row rows[] = {
        {"of an image",
         ONE_REPORT,
         "SCAN_MISSING",
         REFUSAL_STALE_ROOT,
         {{LAST, {STALE(VULNS)}}, {INDEX, {CLEAN}}}},
        {"without it", ONE_REPORT, "", NULL, {{INDEX, {CLEAN}}}},
    };

    expect_rows(rows, sizeof rows / sizeof rows[0], LEVEL_12);
}

static void test_cause__does_not_hide_evidence_against_an_image(void **)
{
    static const struct row row = {"a denied image",
                                   BUILT ",'ref':'main','onMissing':'pass'",
                                   "",
                                   "",
                                   {{FIRST, {SIGNED("ci", SLSA)}}, {INDEX, {REJECTED(SLSA)}}}};
    struct digest first = {};

    for (int i = 0; i < 2; i++) {
        query_expect_code(row.name, decide(&row, LEVEL_11, i == 1, &first), "SOURCE_REF_DENIED");
    }
}

static void test_cause__is_that_of_earlier_versions_below_level_11(void **)
{
    static const struct row rows[] = {
        {"on an image",
         BUILT,
         "PROVENANCE_MISSING",
         "nobody signed it",
         {{FIRST, {UNSIGNED(SLSA)}}, {INDEX, {REJECTED(SLSA)}}}},
        {"on the index",
         BUILT,
         "PROVENANCE_MISSING",
         "nobody signed it",
         {{INDEX, {UNSIGNED(SLSA)}}, {INDEX, {REJECTED(SLSA)}}}},
    };
    struct digest first = {};

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        query_expect_named(decide(&rows[i], LEVEL_10, false, &first).text, rows[i].cause);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_cause__a_rejection_comes_first_in_every_gate),
        cmocka_unit_test(test_cause__is_the_most_relevant),
        cmocka_unit_test(test_cause__never_makes_a_gate_more_lenient),
        cmocka_unit_test(test_stale_root__blocks_what_its_statements_may_replace),
        cmocka_unit_test(test_stale_root__the_report_of_an_index_does_not_answer_for_it),
        cmocka_unit_test(test_cause__does_not_hide_evidence_against_an_image),
        cmocka_unit_test(test_cause__is_that_of_earlier_versions_below_level_11),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
