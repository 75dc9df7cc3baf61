/* The gates that wait for time to pass: soak with several sources, age, and window. A pending gate
 * must also know when it will pass, because the leader commits the promotion at that time. */

#include "base/clock.h"
#include "tests/lib/gate_query.h"

#define SHOP_TEST(name) cmocka_unit_test_setup_teardown(name, shop_setup, shop_teardown)
#define PUSH(...)       query_push(fixture, (struct query_manifest){__VA_ARGS__})
constexpr uint64_t DAY_MS = 24 * HOUR_MS;

/* --- soak ------------------------------------------------------------------------------------- */

static const struct query web_from_test = {{"test/shop/web:1.0"}};

/* Images soak for an hour in test, qa and perf before they enter prod. A stage stores its first
 * source apart from the others, so two of those take three sources. */
static void put_three_sources(struct catalog_fixture *fixture)
{
    assert_int_equal(
        query_pipeline(
            fixture, "shop",
            "{'stages':[{'name':'dev','repos':'dev/shop/*','write':'open'},"
            "{'name':'test','repos':'test/shop/*','write':'promotion-only','from':'dev'},"
            "{'name':'qa','repos':'qa/shop/*','write':'promotion-only','from':'dev'},"
            "{'name':'perf','repos':'perf/shop/*','write':'promotion-only','from':'dev'},"
            "{'name':'prod','repos':'prod/shop/*','write':'promotion-only',"
            "'from':['test','qa','perf'],'gates':[{'id':'g','type':'soak','min':'1h'}],"
            "'rollback':{'gates':['g']}}]}"),
        OK);
}

static void enter(struct catalog_fixture *fixture, const char *stage, const char *image)
{
    query_promote(fixture, (struct query){{image}, .to = stage});
}

/* One of two images enters one of the sources late. */
static void expect_soak_from_arrival(const char *late_stage, const char *late_service)
{
    static const char *const stages[] = {"test", "qa", "perf"}, *const services[] = {"api", "web"};
    const struct query both = {{"test/shop/api:1.0", "test/shop/web:1.0"}};
    struct catalog_fixture catalog, *fixture = &catalog;
    char image[64], late[64];
    struct gate_outcome outcome;

    shop_open(fixture);
    put_three_sources(fixture);
    (void)PUSH("api", "dev/shop/api", "1.0");
    (void)PUSH("web", "dev/shop/web", "1.0");
    for (size_t i = 0; i < 2 * COUNT(stages); i++) {
        snprintf(image, sizeof image, "dev/shop/%s:1.0", services[i % 2]);
        if (strcmp(stages[i / 2], late_stage) != 0 || strcmp(services[i % 2], late_service) != 0) {
            enter(fixture, stages[i / 2], image);
        }
    }
    fixture->time_ms += 2 * HOUR_MS;
    snprintf(image, sizeof image, "dev/shop/%s:1.0", late_service);
    snprintf(late, sizeof late, "%s in %s", late_service, late_stage);
    if (strcmp(late_stage, "test") != 0) {
        outcome = query_decide(fixture, both);
        query_expect(late, outcome, GATE_PENDING, "SOAK_TOO_SHORT");
        assert_int_equal(outcome.ready_ms, 0);
        assert_int_not_equal(outcome.awaited_repository, 0);
    }
    enter(fixture, late_stage, image);
    outcome = query_decide(fixture, both);
    query_expect(late, outcome, GATE_PENDING, "SOAK_TOO_SHORT");
    query_expect_named(outcome.text, late_service);
    query_expect_named(outcome.text, late_stage);
    assert_int_equal(outcome.ready_ms, fixture->time_ms + HOUR_MS);
    fixture->time_ms = outcome.ready_ms - 1;
    query_expect(late, query_decide(fixture, both), GATE_PENDING, "SOAK_TOO_SHORT");
    fixture->time_ms++;
    query_expect(late, query_decide(fixture, both), GATE_PASS, "");
    fixture_release(fixture);
}

static void test_soak__counts_from_the_last_arrival_in_any_source(void **)
{
    expect_soak_from_arrival("test", "api");
    expect_soak_from_arrival("test", "web");
    expect_soak_from_arrival("qa", "api");
    expect_soak_from_arrival("qa", "web");
    expect_soak_from_arrival("perf", "api");
    expect_soak_from_arrival("perf", "web");
}

/* The withdrawn release keeps its version tag, so its time would otherwise go on. */
static void expect_withdrawal_to_restart_soak(const char *stage)
{
    struct catalog_fixture catalog, *fixture = &catalog;
    struct digest image;

    shop_open(fixture);
    put_three_sources(fixture);
    shop_set_forward_only(fixture, false);
    image = PUSH("web", .tag = "1.0");
    enter(fixture, "test", QUERY_WEB ":1.0");
    enter(fixture, "qa", QUERY_WEB ":1.0");
    enter(fixture, "perf", QUERY_WEB ":1.0");
    query_withdraw(fixture, stage, &image);
    query_expect(stage, query_decide(fixture, web_from_test), GATE_FAIL, "SOAK_NOT_CURRENT");
    fixture->time_ms += 2 * HOUR_MS;
    query_expect(stage, query_decide(fixture, web_from_test), GATE_FAIL, "SOAK_NOT_CURRENT");
    enter(fixture, stage, QUERY_WEB ":1.0");
    query_expect(stage, query_decide(fixture, web_from_test), GATE_PENDING, "SOAK_TOO_SHORT");
    fixture->time_ms += HOUR_MS;
    query_expect(stage, query_decide(fixture, web_from_test), GATE_PASS, "");
    fixture_release(fixture);
}

static void test_soak__restarts_after_a_withdrawal_in_any_source(void **)
{
    expect_withdrawal_to_restart_soak("test");
    expect_withdrawal_to_restart_soak("qa");
}

static void test_soak__lets_a_rollback_restore_a_withdrawn_release(void **state)
{
    struct catalog_fixture *fixture = *state;
    const struct digest image = PUSH("web", .tag = "1.0");

    query_guard(fixture, "'type':'soak','min':'1h'");
    shop_set_forward_only(fixture, false);
    fixture->time_ms += HOUR_MS;
    enter(fixture, "prod", QUERY_WEB ":1.0");
    query_withdraw(fixture, "prod", &image);
    fixture->time_ms += HOUR_MS;
    query_expect_code("a rollback",
                      query_decide(fixture, (struct query){{"prod/shop/web:1.0"}, KIND_ROLLBACK}),
                      "");
}

/* --- age -------------------------------------------------------------------------------------- */

static void test_age__is_right_from_the_youngest_minimum_to_the_oldest_maximum(void **state)
{
    static const struct query orders[] = {{{"dev/shop/api:1.0", "dev/shop/web:1.0"}},
                                          {{"dev/shop/web:1.0", "dev/shop/api:1.0"}}};
    struct catalog_fixture *fixture = *state;
    uint64_t ready_ms, end_ms;

    query_guard(fixture, "'type':'age','minAge':'1h','maxAge':'1d'");
    (void)PUSH("api", "dev/shop/api", "1.0");
    end_ms = fixture->time_ms + DAY_MS;
    (void)PUSH("web", "dev/shop/web", "1.0");
    ready_ms = fixture->time_ms + HOUR_MS;
    for (size_t i = 0; i < COUNT(orders); i++) {
        const char *row = orders[i].images[0];

        fixture->time_ms = ready_ms - HOUR_MS;
        assert_int_equal(query_decide(fixture, orders[i]).ready_ms, ready_ms);
        fixture->time_ms = ready_ms - 1;
        query_expect(row, query_decide(fixture, orders[i]), GATE_PENDING, "IMAGE_TOO_YOUNG");
        fixture->time_ms = ready_ms;
        query_expect(row, query_decide(fixture, orders[i]), GATE_PASS, "");
        fixture->time_ms = end_ms;
        query_expect(row, query_decide(fixture, orders[i]), GATE_PASS, "");
        fixture->time_ms = end_ms + 1;
        query_expect(row, query_decide(fixture, orders[i]), GATE_FAIL, "IMAGE_TOO_OLD");
    }
}

/* --- window ----------------------------------------------------------------------------------- */

/* The clock begins on Thursday, 1 January 1970. */
#define MORNING        "{'days':['fri'],'from':'08:00','to':'10:00'}"
#define NIGHT          "{'days':['sat'],'from':'22:00','to':'03:00'}"
#define ONCE(from, to) "{'since':'1970-01-" from ":00:00Z','until':'1970-01-" to ":00:00Z'}"
#define AT(day, hour)  (((day) - 1) * 24 + (hour))
#define LAST_HOUR      AT(8, 0)

struct window_row {
    const char *list, *first, *second;
    unsigned periods[2][2]; /* The hours that the two periods cover: from and until. */
    bool repeats;           /* The window opens again after LAST_HOUR. */
};

static bool is_open_at(const struct window_row *row, unsigned hour)
{
    bool is_covered = false;

    for (size_t i = 0; i < 2; i++) {
        is_covered = is_covered || (hour >= row->periods[i][0] && hour < row->periods[i][1]);
    }
    return is_covered == (strcmp(row->list, "allow") == 0);
}

static void expect_window_at(struct catalog_fixture *fixture, const struct window_row *row,
                             const char *gate, unsigned hour)
{
    struct gate_outcome outcome;
    char name[512], when[CLOCK_TEXT_MAX];
    unsigned opening = hour;

    while (opening < LAST_HOUR && !is_open_at(row, opening)) {
        opening++;
    }
    snprintf(name, sizeof name, "%s in hour %u", gate, hour);
    fixture->time_ms = hour * HOUR_MS;
    outcome = query_web(fixture);
    if (opening == hour) {
        query_expect(name, outcome, GATE_PASS, "");
    } else if (opening == LAST_HOUR) {
        query_expect(name, outcome, row->repeats ? GATE_PENDING : GATE_FAIL, "WINDOW_CLOSED");
    } else {
        query_expect(name, outcome, GATE_PENDING, "WINDOW_CLOSED");
        assert_int_equal(outcome.ready_ms, opening * HOUR_MS);
        clock_format(outcome.ready_ms, when);
        query_expect_named(outcome.text, when);
    }
}

static void test_window__follows_both_periods_of_a_list_through_a_week(void **)
{
    static const struct window_row rows[] = {
        {"allow", MORNING, NIGHT, {{AT(2, 8), AT(2, 10)}, {AT(3, 22), AT(4, 3)}}, true},
        {"deny", MORNING, NIGHT, {{AT(2, 8), AT(2, 10)}, {AT(3, 22), AT(4, 3)}}},
        {"allow",
         MORNING,
         ONCE("05T06", "05T07"),
         {{AT(2, 8), AT(2, 10)}, {AT(5, 6), AT(5, 7)}},
         true},
        {"deny", MORNING, ONCE("02T09", "03T07"), {{AT(2, 8), AT(2, 10)}, {AT(2, 9), AT(3, 7)}}},
        {"allow",
         ONCE("02T01", "02T05"),
         ONCE("05T06", "05T07"),
         {{AT(2, 1), AT(2, 5)}, {AT(5, 6), AT(5, 7)}}},
    };

    for (size_t i = 0; i < 2 * COUNT(rows); i++) {
        const struct window_row *row = &rows[i / 2];
        struct catalog_fixture catalog, *fixture = &catalog;
        bool is_reversed = i % 2 == 1;
        char gate[256];

        snprintf(gate, sizeof gate, "'type':'window','%s':[%s,%s]", row->list,
                 is_reversed ? row->second : row->first, is_reversed ? row->first : row->second);
        shop_open(fixture);
        query_guard(fixture, gate);
        (void)PUSH("web", .tag = "1.0");
        for (unsigned hour = 1; hour < LAST_HOUR; hour++) {
            expect_window_at(fixture, row, gate, hour);
        }
        fixture_release(fixture);
    }
}

static void test_window__follows_the_exceptions_of_its_zone(void **)
{
    /* Friday morning is two hours later than by the rule. Saturday night is not. */
    static const struct window_row row = {
        "allow", MORNING, NIGHT, {{AT(2, 9), AT(2, 11)}, {AT(3, 21), AT(4, 2)}}, true};
    static const char gate[] =
        "'type':'window','allow':[" MORNING "," NIGHT
        "],'tz':'Made/Up','tzRule':'ABC-1','tzExceptions':"
        "[{'since':'1970-01-02T07:00:00Z','until':'1970-01-03T00:00:00Z','offset':'-01:00'}]";
    struct catalog_fixture catalog, *fixture = &catalog;

    shop_open(fixture);
    query_guard(fixture, gate);
    (void)PUSH("web", .tag = "1.0");
    for (unsigned hour = 1; hour < LAST_HOUR; hour++) {
        expect_window_at(fixture, &row, gate, hour);
    }
    fixture_release(fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_soak__counts_from_the_last_arrival_in_any_source),
        cmocka_unit_test(test_soak__restarts_after_a_withdrawal_in_any_source),
        SHOP_TEST(test_soak__lets_a_rollback_restore_a_withdrawn_release),
        SHOP_TEST(test_age__is_right_from_the_youngest_minimum_to_the_oldest_maximum),
        cmocka_unit_test(test_window__follows_both_periods_of_a_list_through_a_week),
        cmocka_unit_test(test_window__follows_the_exceptions_of_its_zone),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
