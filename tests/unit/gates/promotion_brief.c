/* Gates in a few words, for lists: what changes only with the result, and names no repository. */

#include "promotion/gates/brief.h"

#include "base/bytes.h"
#include "base/error.h"
#include "promotion/evaluation/evaluate.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/promotion.h"
#include "promotion/views/view.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/table.h"
#include "tests/lib/promotion_fixture.h"

#include <jansson.h>
#include <string.h>

#define SHOP_TEST(name) cmocka_unit_test_setup_teardown(name, shop_setup, shop_teardown)

/* The gate of an open promotion to prod, as lists show it now. */
static json_t *ask(struct catalog_fixture *fixture, const char *promotion_name, const char *gate)
{
    struct promotion promotion = shop_load(fixture, promotion_name);
    struct pipeline *pipeline = NULL;
    struct evaluation evaluation;
    struct catalog_txn txn;
    json_t *gates, *found = NULL;

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(policy_load(&txn, text_of("shop"), &pipeline, NULL), OK);
    evaluate_stored(&txn, &promotion, fixture->time_ms, &evaluation);
    gates = view_gates(&evaluation);
    view_add_briefs(&txn, pipeline_stage(pipeline, text_of("prod")), &promotion, fixture->time_ms,
                    &evaluation, gates);
    catalog_read_end(&txn);
    for (size_t i = 0; i < json_array_size(gates); i++) {
        json_t *one = json_array_get(gates, i);
        const char *text = json_string_value(json_object_get(one, "short"));

        assert_non_null(text);
        assert_null(strstr(text, "shop/"));
        if (strcmp(json_string_value(json_object_get(one, "id")), gate) == 0) {
            found = json_incref(one);
        }
    }
    json_decref(gates);
    pipeline_release(pipeline);
    promotion_destroy(&promotion);
    assert_non_null(found);
    return found;
}

static void expect_short(struct catalog_fixture *fixture, const char *gate, const char *expected)
{
    json_t *found = ask(fixture, "B", gate);

    assert_string_equal(json_string_value(json_object_get(found, "short")), expected);
    json_decref(found);
}

static void open_promotion(struct catalog_fixture *fixture)
{
    fixture_image(fixture, "dev/shop/web", "web", "1.0");
    assert_int_equal(shop_create(fixture, "A", "test", "dev/shop/web", "1.0").status, OK);
    assert_int_equal(shop_commit(fixture, "A").status, OK);
    assert_int_equal(shop_create(fixture, "B", "prod", "test/shop/web", "1.0").status, OK);
}

static void test_brief__counts_approvals(void **state)
{
    struct catalog_fixture *fixture = *state;
    json_t *gate;

    open_promotion(fixture);
    gate = ask(fixture, "B", "4eyes");
    assert_string_equal(json_string_value(json_object_get(gate, "short")), "0 of 2 approvals");
    assert_int_equal(json_integer_value(json_object_get(gate, "have")), 0);
    assert_int_equal(json_integer_value(json_object_get(gate, "want")), 2);
    json_decref(gate);
    assert_int_equal(shop_decide(fixture, "alice", "B", true).status, OK);
    gate = ask(fixture, "B", "4eyes");
    assert_string_equal(json_string_value(json_object_get(gate, "short")), "1 of 2 approvals");
    json_decref(gate);
    assert_int_equal(shop_decide(fixture, "bob", "B", true).status, OK);
    gate = ask(fixture, "B", "4eyes");
    assert_string_equal(json_string_value(json_object_get(gate, "short")), "2 of 2 approvals");
    json_decref(gate);
}

static void test_brief__does_not_change_with_each_second(void **state)
{
    struct catalog_fixture *fixture = *state;

    open_promotion(fixture);
    expect_short(fixture, "soak", "not yet 1h in test");
    fixture->time_ms += HOUR_MS / 2;
    expect_short(fixture, "soak", "not yet 1h in test");
    fixture->time_ms += HOUR_MS;
    expect_short(fixture, "soak", "passes");
    expect_short(fixture, "tags", "passes");
}

/* The view of one of the checks that every promotion has. */
static json_t *brief_of(struct gate_outcome outcome)
{
    json_t *view = json_object();

    gate_brief(&(struct gate_input){.gate = NULL}, &outcome, view);
    return view;
}

static void test_brief__differs_with_the_result_and_the_code(void **)
{
    static const struct gate_outcome outcomes[] = {
        {.result = GATE_PASS, .code = ""},
        {.result = GATE_PASS, .code = "NOT_APPLICABLE"},
        {.result = GATE_OVERRIDDEN, .code = "IMAGE_GREW"},
        {.result = GATE_FAIL, .code = "IMAGE_GREW"},
        {.result = GATE_FAIL, .code = "TAG_MOVED"},
        /* A code without words of its own is spelled out. */
        {.result = GATE_FAIL, .code = "image grew"},
    };
    json_t *seen = json_object();

    for (size_t i = 0; i < sizeof outcomes / sizeof outcomes[0]; i++) {
        json_t *view = brief_of(outcomes[i]);

        json_object_set_new(seen, json_string_value(json_object_get(view, "short")), view);
        assert_int_equal(json_object_size(seen), i + 1);
    }
    json_decref(seen);
}

static void test_brief__has_the_findings_but_not_the_image(void **)
{
    struct gate_outcome outcome = {};
    json_t *view;
    const char *text;

    gate_fail(
        &outcome, "VULNERABILITY_DENIED",
        MESSAGE(SAY_FINDING, "dev/shop/web", MESSAGE(SAY_VULNERABILITY_DENIED, "CVE-2026-1111")),
        MESSAGE(FIX_VULNERABILITY_DENIED));
    view = brief_of(outcome);
    text = json_string_value(json_object_get(view, "short"));

    assert_non_null(strstr(text, "CVE-2026-1111"));
    assert_null(strstr(text, "shop/"));
    assert_null(json_object_get(view, "cause"));
    json_decref(view);
}

static void test_brief__has_the_cause_of_a_freeze_without_its_count(void **)
{
    struct gate_outcome outcome = {.result = GATE_FAIL, .code = "FROZEN"};
    json_t *view;

    gate_say(&outcome, MESSAGE(SAY_QUOTE, "an incident"));
    outcome.tally_at = strlen(outcome.text);
    gate_say_more(&outcome, MESSAGE(SAY_EXEMPTION_BEGUN, 1, 2));
    view = brief_of(outcome);

    assert_non_null(json_object_get(view, "cause"));
    assert_string_equal(json_string_value(json_object_get(view, "cause")), "an incident");
    json_decref(view);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SHOP_TEST(test_brief__counts_approvals),
        SHOP_TEST(test_brief__does_not_change_with_each_second),
        cmocka_unit_test(test_brief__differs_with_the_result_and_the_code),
        cmocka_unit_test(test_brief__has_the_findings_but_not_the_image),
        cmocka_unit_test(test_brief__has_the_cause_of_a_freeze_without_its_count),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
