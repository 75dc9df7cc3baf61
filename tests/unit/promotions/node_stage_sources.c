#include "base/error.h"
#include "node/scans/need.h"
#include "promotion/lifecycle/watch.h"
#include "promotion/pipelines/pipeline_parse.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/stage_sources.h"
#include "store/catalog/replay.h"
#include "tests/lib/promotion_fixture.h"

/* The order of stages in pipelines that branch and join. */

#define SHOP_TEST(name) cmocka_unit_test_setup_teardown(name, shop_setup, shop_teardown)
#define STAGE(name, from)                                                                          \
    ",{\"name\":\"" name "\",\"repos\":\"" name "/*\",\"write\":\"promotion-only\","               \
    "\"from\":" from "}"
#define PIPELINE(stages)                                                                           \
    "{\"pipeline\":\"shop\",\"stages\":[{\"name\":\"dev\",\"repos\":\"dev/*\","                    \
    "\"write\":\"open\"}" stages "]}"
#define REGIONS STAGE("eu", "\"dev\"") STAGE("us", "\"dev\"")
#define JOINED  PIPELINE(REGIONS STAGE("all", "[\"eu\",\"us\"]"))
#define HUB     ",{\"name\":\"hub\",\"repos\":\"hub/*\",\"write\":\"remote\"}"
#define QA      ",{\"name\":\"qa\",\"repos\":\"qa/*\",\"write\":\"open\"}"
#define DEEP    ",{\"name\":\"deep\",\"repos\":\"deep/**\",\"write\":\"open\"}"

static void test_sources__invalid_lists_are_refused(void **)
{
    static const char *const cases[][2] = {
        {PIPELINE(STAGE("a", "[]")), "empty list"},
        {PIPELINE(STAGE("a", "[\"dev\",\"dev\"]")), "dev twice"},
        {PIPELINE(STAGE("a", "[\"dev\",\"d*\"]")), "one of the pipeline's stages"},
        {PIPELINE(STAGE("a", "[\"dev\",1]")), "one of the pipeline's stages"},
        {PIPELINE(STAGE("a", "[\"dev\",\"a\"]")), "cycle"},
        {PIPELINE(STAGE("c", "\"a\"") STAGE("a", "[\"dev\",\"b\"]") STAGE("b", "[\"dev\",\"a\"]")),
         "stage a is its own source"},
        {PIPELINE(DEEP STAGE("a", "[\"dev\",\"deep\"]")), "same wildcard"},
        {PIPELINE(HUB STAGE("a", "[\"dev\",\"hub\"]")), "only be the first"},
    };
    struct catalog_fixture older;
    struct pipeline *pipeline;
    struct reason why;

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        assert_int_equal(pipeline_parse(text_of(cases[i][0]), BYTES_NONE, &pipeline, &why),
                         ERROR_INVALID);
        assert_non_null(strstr(why.text, cases[i][1]));
    }
    shop_open_at(&older, LEVEL_7);
    assert_int_equal(shop_pipeline(&older, "shop", JOINED), ERROR_INVALID);
    assert_int_equal(shop_pipeline(&older, "shop", PIPELINE(REGIONS)), OK);
    fixture_release(&older);
}

static void test_sources__every_source_comes_before_the_stage(void **)
{
    const struct stage *earlier[STAGES_MAX], *dev, *eu, *us, *all;
    struct pipeline *pipeline;
    struct reason why;

    assert_int_equal(pipeline_parse(text_of(JOINED), BYTES_NONE, &pipeline, &why), OK);
    dev = &pipeline->stages[0];
    eu = &pipeline->stages[1];
    us = &pipeline->stages[2];
    all = &pipeline->stages[3];
    assert_int_equal(stage_list_earlier(all, earlier), 3);
    assert_true(stage_comes_after(all, us) && stage_comes_after(all, dev));
    assert_false(stage_comes_after(eu, us) || stage_comes_after(us, all));
    assert_true(stage_is_final(pipeline, all) && !stage_is_final(pipeline, us));
    assert_int_equal(stage_steps_to_end(pipeline, dev), 2);
    assert_int_equal(stage_steps_to_end(pipeline, us), 1);
    assert_int_equal(stage_steps_to_end(pipeline, all), 0);
    pipeline_release(pipeline);
}

static void test_sources__each_final_stage_is_production_for_rescans(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct catalog_txn txn;

    assert_int_equal(shop_pipeline(fixture, "shop", PIPELINE(REGIONS)), OK);
    catalog_read(fixture->catalog, &txn);
    assert_int_equal(scan_reason_of_tags(&txn, text_of("eu/web")), SCAN_REASON_PRODUCTION);
    assert_int_equal(scan_reason_of_tags(&txn, text_of("us/web")), SCAN_REASON_PRODUCTION);
    assert_int_equal(scan_reason_of_tags(&txn, text_of("dev/web")), SCAN_REASON_STAGE);
    assert_int_equal(scan_reason_of_tags(&txn, text_of("other/web")), SCAN_REASON_OLD);
    catalog_read_end(&txn);
}

/* Returns the number of promotions that the watch finds ready. */
static size_t count_due(struct catalog_fixture *fixture, struct promotion_watch *watch)
{
    char due[1][PROMOTION_ID_SIZE + 1], unverified[1][PROMOTION_ID_SIZE + 1];
    struct watch_turn turn = {.now_ms = fixture->time_ms,
                              .evaluations_max = SIZE_MAX,
                              .due = due,
                              .due_max = 1,
                              .unverified = unverified};

    promotion_watch_turn(watch, &turn);
    return turn.n_due;
}

static void test_sources__only_the_awaited_repository_wakes_the_promotion(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct promotion_watch *watch = promotion_watch_open(fixture->catalog);

    assert_int_equal(shop_pipeline(fixture, "shop", PIPELINE(QA STAGE("a", "[\"dev\",\"qa\"]"))),
                     OK);
    (void)fixture_image(fixture, "dev/web", "web", "1.0");
    (void)fixture_image(fixture, "qa/web", "web", NULL);
    (void)fixture_image(fixture, "qa/web", "another image", "1.0");
    assert_int_equal(shop_create(fixture, "A", "a", "dev/web", "1.0").status, OK);
    assert_string_equal(shop_commit(fixture, "A").code, "STAGE_MISSING");
    assert_int_equal(count_due(fixture, watch), 0);
    fixture->time_ms += WATCH_HEAD_START_MS;
    assert_int_equal(count_due(fixture, watch), 0);
    (void)fixture_image(fixture, "qa/api", "web", "1.0");
    assert_int_equal(count_due(fixture, watch), 0);
    assert_int_equal(promotion_watch_evaluations(watch), 1);
    (void)fixture_image(fixture, "qa/web", "web", "tested");
    assert_int_equal(count_due(fixture, watch), 1);
    promotion_watch_close(watch);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_sources__invalid_lists_are_refused),
        cmocka_unit_test(test_sources__every_source_comes_before_the_stage),
        SHOP_TEST(test_sources__each_final_stage_is_production_for_rescans),
        SHOP_TEST(test_sources__only_the_awaited_repository_wakes_the_promotion),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
