/* How far a reported check reaches: from a platform to its index, and from one stage to others. */

#include "promotion/record/statuses.h"
#include "store/catalog/replay.h"
#include "tests/lib/gate_query.h"

constexpr unsigned REPORTS_MAX = 4;

/* BAD is one platform of the index and OTHER the other one. Each row runs with both orders. */
enum subject { INDEX, BAD, OTHER };

struct report {
    enum status_state state;
    const char *repository; /* "": it is about the digest alone. */
    enum subject subject;
    const char *reporter; /* NULL: eve. */
};

struct row {
    const char *code, *former_code; /* The latter is at LEVEL_11; NULL: it is not tried. */
    struct report reports[REPORTS_MAX];
};

#define DEV  QUERY_WEB
#define TEST "test/shop/web"
#define SMOKE(gate, context)                                                                       \
    "{'id':'g','type':'status'," gate                                                              \
    "'contexts':[{'name':'smoke','reporters':['eve','bob']" context "}]}"
#define STAGE(name, write, from, gates)                                                            \
    "{'name':'" name "','repos':'" name "/shop/*','write':'" write "','from':'" from               \
    "','gates':[" gates "]}"
#define FIRST "{'name':'dev','repos':'dev/shop/*','write':'open'}"
#define STAGES(of_test, of_prod)                                                                   \
    "{'stages':[" FIRST "," STAGE("test", "promotion-only", "dev", of_test) "," STAGE(             \
        "prod", "promotion-only", "test", of_prod) "]}"
#define OPEN  "{'stages':[" FIRST "," STAGE("test", "open", "dev", "") "]}"
#define ONCE  STAGES("", SMOKE("", ""))
#define TWICE STAGES(SMOKE("", ""), SMOKE("", ""))

static void report(struct catalog_fixture *fixture, const struct report *one,
                   const struct digest *digest)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    fixture->time_ms += 1000;
    command_status_put_in(&command, &id, text_of(one->reporter != NULL ? one->reporter : "eve"),
                          text_of(one->repository), digest, text_of("smoke"), one->state,
                          BYTES_NONE, text_of("no answer on port 80"), 0);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static struct gate_outcome decide(const char *pipeline, const char *to, const struct row *row,
                                  unsigned level, bool is_reversed)
{
    bool is_prod = strcmp(to, "prod") == 0;
    const char *source = is_prod ? TEST : DEV;
    struct catalog_fixture fixture;
    struct gate_outcome outcome;
    struct digest subjects[3];

    shop_open_at(&fixture, level);
    assert_int_equal(query_pipeline(&fixture, "shop", OPEN), OK);
    subjects[is_reversed ? OTHER : BAD] =
        query_push(&fixture, (struct query_manifest){"amd", source});
    subjects[is_reversed ? BAD : OTHER] =
        query_push(&fixture, (struct query_manifest){"arm", source});
    subjects[INDEX] = query_push(
        &fixture,
        (struct query_manifest){"index", source, "1.0",
                                .entries = {{"amd", "linux/amd64"}, {"arm", "linux/arm64"}}});
    assert_int_equal(query_pipeline(&fixture, "shop", pipeline), OK);
    for (unsigned i = 0; i < REPORTS_MAX && row->reports[i].state != 0; i++) {
        report(&fixture, &row->reports[i], &subjects[row->reports[i].subject]);
    }
    outcome =
        query_decide(&fixture, (struct query){{is_prod ? TEST ":1.0" : DEV ":1.0"}, .to = to});
    fixture_release(&fixture);
    return outcome;
}

static void expect(const char *name, struct gate_outcome outcome, const char *code)
{
    query_expect(name, outcome,
                 code[0] == '\0'                      ? GATE_PASS
                 : strcmp(code, "STATUS_FAILED") == 0 ? GATE_FAIL
                                                      : GATE_PENDING,
                 code);
}

static void expect_rows(const char *pipeline, const char *to, const struct row *rows, size_t n)
{
    for (size_t i = 0; i < 2 * n; i++) {
        const struct row *row = &rows[i / 2];
        char name[64];

        snprintf(name, sizeof name, "row %zu", i / 2);
        expect(name, decide(pipeline, to, row, LEVEL_12, i % 2 == 1), row->code);
        if (row->former_code != NULL) {
            snprintf(name, sizeof name, "row %zu at level 11", i / 2);
            expect(name, decide(pipeline, to, row, LEVEL_11, i % 2 == 1), row->former_code);
        }
    }
}

#define PASSES  STATUS_SUCCESS
#define FAILS   STATUS_FAILURE
#define RUNS    STATUS_PENDING
#define FAILED  "STATUS_FAILED"
#define MISSING "STATUS_MISSING"

static void test_platform__blocks_its_index_until_it_has_a_newer_success(void **)
{
    static const struct row rows[] = {
        {FAILED, "", {{FAILS, TEST, BAD}, {PASSES, TEST}}},
        {FAILED, "", {{PASSES, TEST}, {STATUS_ERROR, "", BAD}, {PASSES, TEST, OTHER}}},
        {FAILED, MISSING, {{FAILS, TEST, BAD}}},
        {FAILED, "", {{PASSES, TEST}, {RUNS, TEST, OTHER}, {FAILS, TEST, BAD}}},
        {"STATUS_PENDING", "", {{PASSES, TEST}, {FAILS, TEST, BAD}, {RUNS, TEST, BAD}}},
        {"", "", {{PASSES, TEST}, {FAILS, TEST, BAD}, {PASSES, TEST, BAD, "bob"}}},
        {"", "", {{PASSES, TEST}, {FAILS, TEST, BAD, "alice"}}},
        {"", "", {{PASSES, TEST}, {FAILS, "dev/blog/web", BAD}}},
        {MISSING, MISSING, {{PASSES, TEST, BAD}, {PASSES, TEST, OTHER}}},
    };
    struct gate_outcome outcome = decide(ONCE, "prod", &rows[0], LEVEL_12, true);
    struct digest arm = digest_of_text("arm");
    char text[DIGEST_TEXT_MAX];

    expect_rows(ONCE, "prod", rows, COUNT(rows));
    digest_format(&arm, text);
    query_expect_named(outcome.text, "check smoke");
    query_expect_named(outcome.text,
                       "(linux/arm64) was reported as failure by eve: no answer on port 80");
    query_expect_named(outcome.next, text);
    query_expect_named(outcome.next, "fix what the check found");
}

static void test_check__of_several_stages_needs_a_report_in_each_source(void **)
{
    static const struct row to_prod[] = {
        {MISSING, "", {{PASSES, DEV}}},
        {MISSING, "", {{PASSES, ""}}},
        {"", "", {{PASSES, DEV}, {PASSES, TEST}}},
        {"", "", {{PASSES, TEST}, {PASSES, DEV}}},
        {FAILED, "", {{FAILS, TEST}, {PASSES, DEV}}},
        {FAILED, "", {{FAILS, TEST}, {PASSES, ""}}},
        {FAILED, "", {{PASSES, TEST}, {FAILS, TEST, BAD}, {PASSES, DEV, BAD}}},
        /* A newer failure from elsewhere still blocks, until either stage has a success. */
        {FAILED, FAILED, {{PASSES, TEST}, {FAILS, DEV}}},
        {FAILED, FAILED, {{PASSES, TEST}, {FAILS, ""}}},
        {"", "", {{FAILS, DEV}, {PASSES, TEST}}},
        {"", "", {{PASSES, TEST}, {FAILS, DEV}, {PASSES, DEV, INDEX, "bob"}}},
        {"", "", {{PASSES, TEST}, {FAILS, ""}, {PASSES, "", INDEX, "bob"}}},
        {FAILED, "", {{PASSES, TEST}, {FAILS, DEV}, {PASSES, "prod/shop/web"}}},
    };
    static const struct row to_test[] = {
        {"", "", {{PASSES, DEV}, {PASSES, TEST}}},
        {MISSING, "", {{PASSES, TEST}}},
    };
    struct gate_outcome outcome = decide(TWICE, "prod", &to_prod[0], LEVEL_12, false);

    expect_rows(TWICE, "prod", to_prod, COUNT(to_prod));
    expect_rows(TWICE, "test", to_test, COUNT(to_test));
    query_expect_named(outcome.text, "in stage test");
    query_expect_named(outcome.next, TEST "@sha256:");
}

static void test_check__of_one_stage_or_with_any_stage_counts_from_anywhere(void **)
{
    static const struct row rows[] = {{"", NULL, {{PASSES, DEV}}},
                                      {"", NULL, {{PASSES, ""}}},
                                      {"", NULL, {{FAILS, TEST}, {PASSES, DEV}}}};
    struct catalog_fixture fixture;

    expect_rows(ONCE, "prod", rows, COUNT(rows));
    expect_rows(STAGES(SMOKE("'mode':'dry-run',", ""), SMOKE("", "")), "prod", rows, COUNT(rows));
    expect_rows(STAGES(SMOKE("", ""), SMOKE("", ",'anyStage':true")), "prod", rows, COUNT(rows));
    shop_open_at(&fixture, LEVEL_11);
    assert_int_equal(query_pipeline(&fixture, "shop", STAGES("", SMOKE("", ",'anyStage':true"))),
                     ERROR_INVALID);
    fixture_release(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_platform__blocks_its_index_until_it_has_a_newer_success),
        cmocka_unit_test(test_check__of_several_stages_needs_a_report_in_each_source),
        cmocka_unit_test(test_check__of_one_stage_or_with_any_stage_counts_from_anywhere),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
