#include "base/digest.h"
#include "base/error.h"
#include "promotion/evaluation/evaluate.h"
#include "promotion/lifecycle/watch.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/plans/plan.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/closure.h"
#include "promotion/record/image_walk.h"
#include "promotion/record/promotion.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/image_cursor.h"
#include "store/catalog/content/image_depth.h"
#include "store/catalog/content/walk_budget.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"
#include "tests/lib/gate_query.h"
#include "tests/lib/promotion_fixture.h"

/* The work of a request has a limit, however its images are nested. */

#define PUSH(...)       (void)query_push(fixture, (struct query_manifest){__VA_ARGS__})
#define SHOP_TEST(name) cmocka_unit_test_setup_teardown(name, shop_setup, shop_teardown)

#define AMD "linux/amd64"
#define ARM "linux/arm64"

static void count_manifest(void *data, const struct image_manifest *)
{
    ++*(unsigned *)data;
}

/* The number of manifests that gates see, or 0 if the walk stops short. */
static unsigned visits_of(struct catalog_txn *txn, const char *image)
{
    const struct digest root = digest_of_text(image);
    unsigned n = 0;

    return image_walk(txn, text_of(QUERY_WEB), &root, count_manifest, &n) ? n : 0;
}

/* An index with n entries, which all differ in their platform. */
static void push_wide(struct catalog_fixture *fixture, const char *name, size_t n)
{
    PUSH("image");
    PUSH(name, .tag = name, .entries = {{"image", AMD, n - 1, .varies = true}});
}

static void test_image_walk__skips_only_what_gates_have_judged(void **)
{
    static const struct {
        struct query_manifest root;
        unsigned before, now;
    } rows[] = {
        {{"repeated", .entries = {{"a", AMD, 9}}}, 11, 2},
        {{"two images", .entries = {{"a", AMD}, {"b", AMD}}}, 3, 3},
        {{"two platforms", .entries = {{"a", AMD}, {"a", ARM}}}, 3, 3},
        {{"two indexes", .entries = {{"inner"}, {"other"}}}, 7, 7},
        {{"one index twice", .entries = {{"inner", .repeats = 1}}}, 7, 4},
        {{"one index for two platforms", .entries = {{"inner", AMD}, {"inner", ARM}}}, 7, 5},
        {{"a repeat before another image", .entries = {{"a", AMD, 1}, {"b", AMD}}}, 4, 3},
    };

    for (unsigned level = LEVEL_10; level <= LEVEL_11; level++) {
        struct catalog_fixture shop, *fixture = &shop;

        shop_open_at(fixture, level);
        PUSH("a");
        PUSH("b");
        PUSH("inner", .entries = {{"a", AMD}, {"b", ARM}});
        PUSH("other", .entries = {{"a", AMD}, {"b", ARM}});
        for (size_t i = 0; i < COUNT(rows); i++) {
            struct catalog_txn txn;

            (void)query_push(fixture, rows[i].root);
            catalog_read(fixture->catalog, &txn);
            assert_row_equal(rows[i].root.name, visits_of(&txn, rows[i].root.name),
                             level == LEVEL_10 ? rows[i].before : rows[i].now);
            catalog_read_end(&txn);
        }
        fixture_release(fixture);
    }
}

static void test_budget__stops_large_walks_and_never_ordinary_ones(void **state)
{
    struct catalog_fixture *fixture = *state;
    const struct digest large = digest_of_text("large"), ordinary = digest_of_text("ordinary");
    struct walk_budget outer, inner;
    struct reason why = {""};
    struct closure closure;
    struct catalog_txn txn;
    uint64_t steps;

    push_wide(fixture, "ordinary", 100);
    push_wide(fixture, "large", 2 * WALK_FREE_STEPS);
    catalog_read(fixture->catalog, &txn);
    assert_false(image_is_large(&txn, text_of(QUERY_WEB), &ordinary));
    assert_int_equal(visits_of(&txn, "ordinary"), 101);
    assert_int_equal(walk_steps_paid(&txn), 0);
    assert_int_equal(visits_of(&txn, "large"), 2 * WALK_FREE_STEPS + 1);
    steps = walk_steps_paid(&txn);

    /* The outer budget is just enough for two walks, and a larger one within it adds nothing. */
    outer = walk_budget_begin(&txn, 2 * steps);
    inner = walk_budget_begin(&txn, 10 * steps);
    assert_int_not_equal(visits_of(&txn, "large"), 0);
    assert_int_not_equal(visits_of(&txn, "large"), 0);
    assert_true(walk_budget_end(&txn, inner));
    inner = walk_budget_begin(&txn, 10 * steps);
    assert_int_equal(visits_of(&txn, "large"), 0);
    assert_int_equal(closure_find(&txn, text_of(QUERY_WEB), &large, &closure, &why),
                     ERROR_TOO_LARGE);
    query_expect_named(why.text, "ask for fewer images");
    why = (struct reason){""};
    assert_int_equal(image_check_depth(&txn, text_of(QUERY_WEB), &large, &why), ERROR_TOO_LARGE);
    query_expect_named(why.text, "ask for fewer images");
    assert_false(walk_budget_end(&txn, inner));

    inner = walk_budget_begin(&txn, steps);
    assert_int_equal(visits_of(&txn, "ordinary"), 101);
    assert_true(walk_budget_end(&txn, inner));
    assert_false(walk_budget_end(&txn, outer));

    assert_true(image_is_large(&txn, text_of(QUERY_WEB), &large));
    assert_int_not_equal(visits_of(&txn, "large"), 0);
    catalog_read_end(&txn);
}

/* A promotion of the image waits for an approval. */
static void request(struct catalog_fixture *fixture, const char *name, const char *tag)
{
    assert_int_equal(shop_create(fixture, name, "prod", QUERY_WEB, tag).error, OK);
}

static void test_evaluation__is_blocked_when_the_budget_is_spent(void **state)
{
    static const struct {
        const char *image, *id;
        uint64_t budget;
        enum evaluation_result result;
    } rows[] = {
        {"large", "A", WALK_BUDGET_STEPS, EVALUATION_READY},
        {"large", "A", 1, EVALUATION_BLOCKED},
        {"ordinary", "B", 1, EVALUATION_READY},
    };
    struct catalog_fixture *fixture = *state;

    query_guard(fixture, "'type':'soak','min':'1h'");
    push_wide(fixture, "large", 2 * WALK_FREE_STEPS);
    push_wide(fixture, "ordinary", 100);
    request(fixture, "A", "large");
    request(fixture, "B", "ordinary");
    for (size_t i = 0; i < COUNT(rows); i++) {
        char id[PROMOTION_ID_SIZE + 1];
        struct evaluation evaluation;
        struct promotion promotion;
        struct walk_budget outer;
        struct catalog_txn txn;

        catalog_read(fixture->catalog, &txn);
        assert_int_equal(promotion_load(&txn, shop_id(rows[i].id, id), &promotion), OK);
        outer = walk_budget_begin(&txn, rows[i].budget);
        evaluate_stored(&txn, &promotion, fixture->time_ms + 2 * HOUR_MS, &evaluation);
        (void)walk_budget_end(&txn, outer);
        assert_row_equal(rows[i].image, evaluation.result, rows[i].result);
        promotion_destroy(&promotion);
        catalog_read_end(&txn);
    }
}

static void plan_two_wide_images(struct catalog_fixture *fixture)
{
    static const struct {
        size_t n_second;
        enum error error;
    } rows[] = {{CLOSURE_VISITS_MAX / 2 - 1, OK}, {CLOSURE_VISITS_MAX / 2, ERROR_TOO_LARGE}};

    query_guard(fixture, "'type':'soak','min':'1h'");
    push_wide(fixture, "first", CLOSURE_VISITS_MAX / 2 - 1);
    for (size_t i = 0; i < COUNT(rows); i++) {
        const char *second = i == 0 ? "fits" : "exceeds";
        struct promotion_request_item items[] = {
            {.source = text_of(QUERY_WEB), .tag = text_of("first")},
            {.source = text_of(QUERY_WEB), .tag = text_of(second)}};
        const struct promotion_request request = {
            .pipeline = text_of("shop"), .to = text_of("prod"), .items = items, .n_items = 2};
        struct promotion promotion;
        struct pipeline *pipeline;
        struct catalog_txn txn;

        push_wide(fixture, second, rows[i].n_second);
        catalog_read(fixture->catalog, &txn);
        assert_int_equal(policy_load(&txn, request.pipeline, &pipeline, NULL), OK);
        promotion_init(&promotion, request.n_items);
        assert_row_equal(second, plan_make(&txn, pipeline, &request, &promotion, NULL),
                         rows[i].error);
        promotion_destroy(&promotion);
        pipeline_release(pipeline);
        catalog_read_end(&txn);
    }
}

/* Below LEVEL_11, apply accepts what an older node has accepted, but requests are refused. */
static void test_plan__images_share_the_manifests_that_gates_check(void **)
{
    for (unsigned level = LEVEL_10; level <= LEVEL_11; level++) {
        struct catalog_fixture fixture;

        shop_open_at(&fixture, level);
        plan_two_wide_images(&fixture);
        fixture_release(&fixture);
    }
}

static void test_watch__leaves_large_promotions_to_another_thread_by_turns(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct promotion_watch *watch = promotion_watch_open(fixture->catalog);
    char due[3][PROMOTION_ID_SIZE + 1], first[PROMOTION_ID_SIZE + 1], id[PROMOTION_ID_SIZE + 1];
    struct watch_turn turn = {
        .now_ms = fixture->time_ms, .evaluations_max = 3, .due = due, .due_max = 3, .large_ms = 1};

    query_guard(fixture, "'type':'soak','min':'1h'");
    push_wide(fixture, "one", 1000);
    push_wide(fixture, "two", 1001);
    push_wide(fixture, "ordinary", 900);
    request(fixture, "A", "one");
    request(fixture, "B", "two");
    request(fixture, "C", "ordinary");
    promotion_watch_turn(watch, &turn);
    turn.now_ms += WATCH_HEAD_START_MS;
    turn.large_ms = turn.now_ms + 1;
    promotion_watch_turn(watch, &turn);
    assert_false(turn.has_large);

    turn.now_ms += 2 * HOUR_MS;
    turn.large_ms = turn.now_ms + 1;
    promotion_watch_turn(watch, &turn);
    assert_int_equal(turn.n_due, 1);
    assert_true(bytes_equal_string(shop_id("C", id), due[0]));
    assert_false(turn.has_large);
    assert_int_equal(turn.next_ms, turn.large_ms);

    turn.now_ms++;
    for (unsigned i = 0; i < 2; i++) {
        promotion_watch_turn(watch, &turn);
        assert_true(turn.has_large && turn.n_due == 0);
        promotion_watch_finish(watch, &turn);
        assert_int_equal(turn.n_due, 1);
        assert_true(i == 0 || strcmp(first, due[0]) != 0);
        memcpy(first, due[0], sizeof first);
    }
    promotion_watch_turn(watch, &turn);
    assert_false(turn.has_large);
    promotion_watch_close(watch);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_image_walk__skips_only_what_gates_have_judged),
        SHOP_TEST(test_budget__stops_large_walks_and_never_ordinary_ones),
        SHOP_TEST(test_evaluation__is_blocked_when_the_budget_is_spent),
        cmocka_unit_test(test_plan__images_share_the_manifests_that_gates_check),
        SHOP_TEST(test_watch__leaves_large_promotions_to_another_thread_by_turns),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
