/* What the gate "status" tells and keeps beside its decision: its remaining steps, its hints, the
 * reports of a commit, and its warnings. promotion_two_of_each.c has the decisions. */

#include "promotion/evaluation/evaluate.h"
#include "promotion/gates/gate_kinds.h"
#include "promotion/record/kept_checks.h"
#include "promotion/views/shortfalls.h"
#include "store/catalog/content/artifact_kind.h"
#include "tests/lib/gate_fixture.h"
#include "tests/lib/registry_scan_fixture.h"

#define SHOP_TEST(name) cmocka_unit_test_setup_teardown(name, shop_setup, shop_teardown)

#define API "dev/shop/api"
#define WEB "dev/shop/web"

#define CONTEXT(name, reporters) "{\"name\":\"" name "\",\"reporters\":[" reporters "]}"
#define STATUS(id, contexts) "{\"id\":\"" id "\",\"type\":\"status\",\"contexts\":[" contexts "]}"
#define UNIT                 CONTEXT("unit", "\"eve\"")
#define E2E                  CONTEXT("e2e", "\"eve\"")
#define LOAD                 CONTEXT("load", "\"eve\"")

static void succeed(struct catalog_fixture *fixture, const struct digest *image, const char *check)
{
    shop_report_check(fixture, "eve", image, check, STATUS_SUCCESS);
}

/* Requests the promotion "A" of API:1.0 and WEB:1.0. */
static void request_both(struct catalog_fixture *fixture)
{
    struct promotion_request_item items[] = {{.source = text_of(API), .tag = text_of("1.0")},
                                             {.source = text_of(WEB), .tag = text_of("1.0")}};
    struct promotion_request request = {
        .pipeline = text_of("shop"), .to = text_of("prod"), .items = items, .n_items = 2};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    struct digest hash = digest_of_text("request");
    char memory[PROMOTION_ID_SIZE + 1];

    command_promotion_create(&command, &id, text_of("ci"), shop_id("A", memory), &request,
                             text_of(""), &hash);
    assert_int_equal(shop_result_of(fixture, &command).status, OK);
}

/* The remaining steps of the first gate for the promotion "A". The caller owns them. */
static json_t *list_steps(struct catalog_fixture *fixture)
{
    struct promotion promotion = shop_load(fixture, "A");
    const struct stage *stage;
    struct pipeline *pipeline;
    struct catalog_txn txn;
    json_t *steps;

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(policy_load(&txn, promotion.pipeline, &pipeline, NULL), OK);
    stage = pipeline_stage(pipeline, promotion.to);
    steps = gate_steps(&txn, stage, &stage->gates[0], &promotion, fixture->time_ms);
    pipeline_release(pipeline);
    catalog_read_end(&txn);
    promotion_destroy(&promotion);
    return steps;
}

static void expect_step(const json_t *steps, size_t i, const char *repository, const char *check)
{
    const char *step = json_string_value(json_array_get(steps, i));

    assert_non_null(step);
    assert_non_null(strstr(step, repository));
    assert_non_null(strstr(step, check));
}

static void test_steps__are_the_missing_checks_of_every_image(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest api = fixture_image(fixture, API, "api", "1.0");
    struct digest web = fixture_image(fixture, WEB, "web", "1.0");
    json_t *steps;

    guard(fixture, STATUS("g", UNIT "," E2E));
    succeed(fixture, &api, "unit");
    succeed(fixture, &web, "e2e");
    request_both(fixture);
    steps = list_steps(fixture);
    assert_int_equal(json_array_size(steps), 2);
    expect_step(steps, 0, API, "e2e");
    expect_step(steps, 1, WEB, "unit");
    json_decref(steps);
}

static void test_refusal__is_that_of_the_worst_check_of_any_image(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest web = fixture_image(fixture, WEB, "web", "1.0");
    struct shop_result result;

    (void)fixture_image(fixture, API, "api", "1.0");
    guard(fixture, STATUS("g", UNIT "," E2E "," LOAD));
    shop_report_check(fixture, "eve", &web, "e2e", STATUS_FAILURE);
    shop_report_check(fixture, "eve", &web, "load", STATUS_ERROR);
    request_both(fixture);
    result = shop_commit(fixture, "A");
    assert_string_equal(result.code, "STATUS_FAILED");
    assert_non_null(strstr(result.text, "check e2e of " WEB " 1.0"));
    assert_non_null(strstr(result.text, "check load of " WEB " 1.0"));
    assert_null(strstr(result.text, API));
}

static bool names_digest(const char *text, const struct digest *digest)
{
    char start[DIGEST_TEXT_MAX];

    digest_format(digest, start);
    start[19] = '\0';
    return strstr(text, start) != NULL;
}

static void test_refusal__names_the_platform_that_was_reported_in_place_of_its_index(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest api = fixture_image(fixture, API, "api", "1.0"), amd, arm;
    struct shop_result result;

    (void)runnable_index(fixture, WEB, &amd, &arm);

    guard(fixture, STATUS("g", E2E));
    succeed(fixture, &api, "e2e");
    succeed(fixture, &amd, "unit");
    succeed(fixture, &arm, "e2e");
    request_both(fixture);
    result = shop_commit(fixture, "A");
    assert_string_equal(result.code, "STATUS_MISSING");
    assert_true(strstr(result.text, WEB " 1.0") != NULL && names_digest(result.text, &arm));
    assert_false(names_digest(result.text, &amd));
}

static void test_pass__says_how_many_checks_it_required(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest web = fixture_image(fixture, WEB, "web", "1.0");

    guard(fixture, STATUS("g", UNIT "," E2E));
    succeed(fixture, &web, "unit");
    succeed(fixture, &web, "e2e");
    ASSERT_GATE(fixture, GATE_PASS, "");
    assert_non_null(strchr(evidence_ask(fixture, "g").text, '2'));
}

/* The checks that the commit of "A" has kept, as "api:unit web:unit ". */
static void read_kept_checks(struct catalog_fixture *fixture, struct buffer *out)
{
    struct kept_check *checks = memory_alloc(KEPT_CHECKS_MAX * sizeof *checks);
    const struct digest api = digest_of_text("api");
    char memory[PROMOTION_ID_SIZE + 1];
    struct catalog_txn txn;
    bool is_whole;
    size_t n;

    catalog_read(fixture->catalog, &txn);
    n = kept_checks_load(&txn, shop_id("A", memory), checks, &is_whole);
    for (size_t i = 0; i < n; i++) {
        buffer_print(out, "%s:" BYTES_FMT " ",
                     digest_equal(&checks[i].digest, &api) ? "api" : "web",
                     BYTES_ARG(checks[i].status.context));
    }
    catalog_read_end(&txn);
    free(checks);
}

/* api is an image and web is a chart. Both have passed the checks unit and e2e. */
static void test_commit__keeps_the_reports_that_its_gates_counted(void **)
{
    static const struct {
        const char *gates, *kept;
    } cases[] = {
        {STATUS("g", UNIT "," E2E), "api:unit api:e2e web:unit web:e2e "},
        {STATUS("a", UNIT) "," STATUS("b", E2E), "api:unit web:unit api:e2e web:e2e "},
        {"{\"id\":\"g\",\"type\":\"any\",\"gates\":[" STATUS("a", LOAD) "," STATUS("b", E2E) "]}",
         "api:e2e web:e2e "},
        {GATE("status", ",\"appliesTo\":[\"image\"],\"contexts\":[" E2E "]"), "api:e2e "},
        {GATE("status", ",\"appliesTo\":[\"chart\"],\"contexts\":[" E2E "]"), "web:e2e "},
    };

    for (size_t i = 0; i < COUNT(cases); i++) {
        struct manifest_put chart = fixture_put_of(WEB, "web");
        struct buffer kept = fixture_command();
        struct bytes tag = text_of("1.0");
        struct catalog_fixture fixture;
        struct digest api;

        shop_open(&fixture);
        guard(&fixture, cases[i].gates);
        api = runnable_image(&fixture, API, "api", "1.0");
        chart.artifact_type = text_of(ARTIFACT_CHART);
        chart.tags = &tag;
        chart.n_tags = 1;
        assert_int_equal(fixture_put(&fixture, &chart), OK);
        succeed(&fixture, &api, "unit");
        succeed(&fixture, &api, "e2e");
        succeed(&fixture, &chart.digest, "unit");
        succeed(&fixture, &chart.digest, "e2e");
        request_both(&fixture);
        assert_int_equal(shop_commit(&fixture, "A").status, OK);
        read_kept_checks(&fixture, &kept);
        assert_string_equal(buffer_string(&kept), cases[i].kept);
        buffer_release(&kept);
        fixture_release(&fixture);
    }
}

static void test_commit__keeps_the_failure_of_a_platform_for_its_index(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct kept_check *checks = memory_alloc(KEPT_CHECKS_MAX * sizeof *checks);
    struct digest amd, arm, index = runnable_index(fixture, WEB, &amd, &arm);
    char memory[PROMOTION_ID_SIZE + 1];
    struct catalog_txn txn;
    bool is_whole;

    guard(fixture, "{\"id\":\"g\",\"type\":\"status\",\"mode\":\"warn\",\"contexts\":[" E2E "]}");
    succeed(fixture, &index, "e2e");
    shop_report_check(fixture, "eve", &arm, "e2e", STATUS_FAILURE);
    assert_int_equal(shop_create(fixture, "A", "prod", WEB, "1.0").status, OK);
    assert_int_equal(shop_commit(fixture, "A").status, OK);
    catalog_read(fixture->catalog, &txn);
    assert_int_equal(kept_checks_load(&txn, shop_id("A", memory), checks, &is_whole), 1);
    assert_true(digest_equal(&checks[0].digest, &index));
    assert_int_equal(checks[0].status.state, STATUS_FAILURE);
    catalog_read_end(&txn);
    free(checks);
}

static void test_rollback__keeps_only_the_reports_of_the_gates_that_apply_to_it(void **state)
{
    static const char pipeline[] =
        "{\"stages\":[{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"},"
        "{\"name\":\"prod\",\"repos\":\"prod/shop/*\",\"write\":\"promotion-only\","
        "\"from\":\"dev\",\"rollback\":{\"gates\":[\"b\"]},"
        "\"gates\":[" STATUS("a", UNIT) "," STATUS("b", E2E) "]}]}";
    struct catalog_fixture *fixture = *state;
    struct buffer kept = fixture_command();

    assert_int_equal(shop_pipeline(fixture, "shop", pipeline), OK);
    for (char name[] = "B"; name[0] <= 'C'; name[0]++) {
        struct digest image = fixture_image(fixture, WEB, name, "latest");

        succeed(fixture, &image, "unit");
        succeed(fixture, &image, "e2e");
        assert_int_equal(shop_create(fixture, name, "prod", WEB, "latest").status, OK);
        assert_int_equal(shop_commit(fixture, name).status, OK);
    }
    shop_restore_latest(fixture, "ci", "A", "prod/shop/web", "B", ROLLBACK_HOLDS_STAGE);
    read_kept_checks(fixture, &kept);
    assert_string_equal(buffer_string(&kept), "web:e2e ");
    buffer_release(&kept);
}

static void test_shortfalls__name_a_check_that_no_account_can_report(void **state)
{
    static const struct {
        const char *gate, *lacking; /* The name of the check; NULL: none. */
    } cases[] = {
        {STATUS("g", UNIT "," E2E), NULL},
        {STATUS("g", CONTEXT("load", "\"nobody\"") "," E2E), "load"},
        {STATUS("g", E2E "," CONTEXT("load", "\"nobody\"")), "load"},
        {STATUS("g", CONTEXT("load", "\"eve\",\"nobody\"")), NULL},
        {STATUS("g", CONTEXT("load", "\"nobody\",\"eve\"")), NULL},
        {STATUS("g", CONTEXT("load", "\"anonymous\"")), NULL},
    };
    struct catalog_fixture *fixture = *state;

    for (size_t i = 0; i < COUNT(cases); i++) {
        struct catalog_txn txn;
        const char *because;
        json_t *shortfalls;

        guard(fixture, cases[i].gate);
        catalog_read(fixture->catalog, &txn);
        shortfalls = shortfalls_find(&txn);
        catalog_read_end(&txn);
        because = json_member_string(json_array_get(shortfalls, 0), "because");
        if (cases[i].lacking == NULL
                ? because != NULL
                : because == NULL || strstr(because, cases[i].lacking) == NULL) {
            fail_msg("%s: %s", cases[i].gate, because != NULL ? because : "no shortfall");
        }
        json_decref(shortfalls);
    }
}

static enum error guard_with_contexts(struct catalog_fixture *fixture, unsigned n)
{
    struct buffer gate = fixture_command();
    enum error error;

    buffer_append_string(&gate, "{\"id\":\"g\",\"type\":\"status\",\"contexts\":[");
    for (unsigned i = 0; i < n; i++) {
        buffer_print(&gate, "%s" CONTEXT("check-%u", "\"eve\""), i > 0 ? "," : "", i);
    }
    buffer_append_string(&gate, "]}");
    error = evidence_guard(fixture, KEYS, buffer_string(&gate));
    buffer_release(&gate);
    return error;
}

/* A gate without checks would let everything pass. */
static void test_settings__have_one_to_sixteen_checks(void **state)
{
    assert_int_equal(guard_with_contexts(*state, 0), ERROR_INVALID);
    assert_int_equal(guard_with_contexts(*state, 1), OK);
    assert_int_equal(guard_with_contexts(*state, 16), OK);
    assert_int_equal(guard_with_contexts(*state, 17), ERROR_INVALID);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SHOP_TEST(test_steps__are_the_missing_checks_of_every_image),
        SHOP_TEST(test_refusal__names_the_platform_that_was_reported_in_place_of_its_index),
        SHOP_TEST(test_pass__says_how_many_checks_it_required),
        cmocka_unit_test(test_commit__keeps_the_reports_that_its_gates_counted),
        SHOP_TEST(test_commit__keeps_the_failure_of_a_platform_for_its_index),
        SHOP_TEST(test_refusal__is_that_of_the_worst_check_of_any_image),
        SHOP_TEST(test_rollback__keeps_only_the_reports_of_the_gates_that_apply_to_it),
        SHOP_TEST(test_shortfalls__name_a_check_that_no_account_can_report),
        SHOP_TEST(test_settings__have_one_to_sixteen_checks),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
