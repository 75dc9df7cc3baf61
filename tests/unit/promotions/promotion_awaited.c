#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/lifecycle/awaited.h"
#include "promotion/lifecycle/watch.h"
#include "promotion/record/statuses.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/replay.h"
#include "tests/lib/promotion_fixture.h"

/* Approvers are told once for each plan, when nothing else is missing. */

#define MANAGERS "{\"id\":\"m\",\"type\":\"approvals\",\"rules\":[{\"group\":\"managers\"}]}"
#define CHECKED                                                                                    \
    "{\"id\":\"s\",\"type\":\"status\",\"contexts\":[{\"name\":\"e2e\",\"reporter\":\"bob\"}]}"

/* Promotion P1 of the image waits at these gates. */
static struct digest request(struct catalog_fixture *fixture, const char *gates)
{
    struct digest image = fixture_image(fixture, "dev/shop/web", "web", "1.0");
    char document[1024];

    snprintf(document, sizeof document,
             "{\"pipeline\":\"shop\",\"groups\":{\"managers\":[\"alice\",\"bob\"]},\"stages\":["
             "{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"},"
             "{\"name\":\"prod\",\"repos\":\"prod/shop/*\",\"write\":\"promotion-only\","
             "\"from\":\"dev\",\"gates\":[%s]}]}",
             gates);
    assert_int_equal(shop_pipeline(fixture, "shop", document), OK);
    assert_int_equal(shop_create(fixture, "P1", "prod", "dev/shop/web", "1.0").status, OK);
    return image;
}

static enum error await(struct catalog_fixture *fixture)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    char memory[PROMOTION_ID_SIZE + 1];

    command_promotion_await(&command, &id, text_of("caisson"), shop_id("P1", memory));
    return fixture_apply(fixture, &command);
}

/* How many promotions a new leader would announce. */
static size_t found(struct catalog_fixture *fixture)
{
    char due[2][PROMOTION_ID_SIZE + 1], unverified[2][PROMOTION_ID_SIZE + 1];
    char awaited[2][PROMOTION_ID_SIZE + 1];
    struct promotion_watch *watch = promotion_watch_open(fixture->catalog);
    struct watch_turn turn = {.now_ms = fixture->time_ms,
                              .evaluations_max = 2,
                              .due = due,
                              .due_max = 2,
                              .unverified = unverified,
                              .awaited = awaited,
                              .awaited_max = 2};
    size_t n = 0;

    for (int round = 0; round < 2; round++, turn.now_ms += WATCH_HEAD_START_MS) {
        promotion_watch_turn(watch, &turn);
        n += turn.n_awaited;
        if (turn.n_awaited > 0) { /* It looks again soon, because the proposal may be lost. */
            assert_int_equal(turn.next_ms, turn.now_ms + WATCH_WORK_MS);
        }
    }
    promotion_watch_close(watch);
    return n;
}

static void assert_silent(struct catalog_fixture *fixture)
{
    assert_int_equal(found(fixture), 0);
    assert_int_equal(await(fixture), ERROR_CONFLICT);
}

/* approvers: as JSON. */
static void assert_told_once(struct catalog_fixture *fixture, const char *approvers)
{
    json_t *expected = json_loads(approvers, 0, NULL), *details = NULL;
    struct audit_record record;
    struct catalog_txn txn;

    assert_int_equal(found(fixture), 1);
    assert_int_equal(await(fixture), OK);
    catalog_read(fixture->catalog, &txn);
    AUDIT_FOR_EACH_BACK (record, &txn, 0) {
        assert_true(bytes_equal_string(record.kind, "promotion.awaiting-approval"));
        details = json_loadb((const char *)record.details.data, record.details.size, 0, NULL);
        break;
    }
    catalog_read_end(&txn);
    assert_true(json_equal(json_object_get(details, "approvers"), expected));
    json_decref(details);
    json_decref(expected);
    assert_silent(fixture);
}

static uint64_t rows(struct catalog_fixture *fixture)
{
    struct catalog_txn txn;
    uint64_t n;

    catalog_read(fixture->catalog, &txn);
    n = table_count(&txn, TABLE_AWAITED);
    catalog_read_end(&txn);
    return n;
}

static void test_awaited__once_for_each_plan(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = request(fixture, MANAGERS), attached;

    assert_told_once(fixture, "[\"managers\"]");
    assert_int_equal(shop_attach(fixture, "dev/shop/web", "sbom", &image, &attached), OK);
    assert_silent(fixture); /* Nobody can approve the new plan before it is stored. */
    assert_int_not_equal(shop_commit(fixture, "P1").status, OK);
    assert_told_once(fixture, "[\"managers\"]");
    assert_int_equal(rows(fixture), 1);
    assert_int_equal(shop_decide(fixture, "alice", "P1", true).status, OK);
    assert_int_equal(shop_commit(fixture, "P1").status, OK);
    assert_int_equal(rows(fixture), 0);
    assert_silent(fixture);
}

static void test_awaited__not_about_an_unknown_promotion(void **state)
{
    assert_int_equal(await(*state), ERROR_NOT_FOUND);
}

static void test_awaited__not_while_a_check_or_time_is_missing(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image =
        request(fixture, MANAGERS "," CHECKED ",{\"id\":\"t\",\"type\":\"soak\",\"min\":\"1h\"}");
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    assert_silent(fixture);
    command_status_put_in(&command, &id, text_of("bob"), BYTES_NONE, &image, text_of("e2e"),
                          STATUS_SUCCESS, text_of(""), text_of(""), 0);
    assert_int_equal(fixture_apply(fixture, &command), OK);
    assert_silent(fixture);
    fixture->time_ms += HOUR_MS;
    assert_told_once(fixture, "[\"managers\"]");
    assert_int_equal(shop_decide(fixture, "alice", "P1", false).status, OK);
    assert_int_equal(rows(fixture), 0);
}

static void test_awaited__names_all_who_are_missing(void **state)
{
    struct catalog_fixture *fixture = *state;

    (void)request(fixture, MANAGERS
                  ",{\"id\":\"done\",\"type\":\"approvals\",\"rules\":[{\"users\":[\"carol\"]}]},"
                  "{\"id\":\"more\",\"type\":\"approvals\",\"rules\":[{\"group\":\"managers\"},"
                  "{\"users\":[\"bob\",\"group:qa\"]},{\"min\":2},"
                  "{\"users\":[\"alice\",\"bob\",\"carol\"],\"min\":2}],\"distinct\":false}");
    assert_int_equal(shop_decide(fixture, "carol", "P1", true).status, OK);
    assert_told_once(fixture, "[\"managers\",\"bob or qa\",\"2 of alice, bob, carol\"]");
    assert_int_equal(shop_decide(fixture, "alice", "P1", true).status, OK);
    assert_silent(fixture);
}

static void test_awaited__as_one_of_several_ways(void **state)
{
    struct catalog_fixture *fixture = *state;

    (void)request(fixture,
                  "{\"id\":\"either\",\"type\":\"any\",\"gates\":[" MANAGERS "," CHECKED "]}");
    assert_told_once(fixture, "[\"managers\"]");
}

static void test_awaited__before_a_window_opens(void **state)
{
    struct catalog_fixture *fixture = *state;
    char since[CLOCK_TEXT_MAX], until[CLOCK_TEXT_MAX], gates[512];

    clock_format(fixture->time_ms + HOUR_MS, since);
    clock_format(fixture->time_ms + 2 * HOUR_MS, until);
    snprintf(gates, sizeof gates,
             MANAGERS ",{\"id\":\"w\",\"type\":\"window\",\"allow\":[{\"since\":\"%.19sZ\","
                      "\"until\":\"%.19sZ\"}]}",
             since, until);
    (void)request(fixture, gates);
    assert_told_once(fixture, "[\"managers\"]");
}

static void test_awaited__neither_with_older_members_nor_because_of_their_upgrade(void **)
{
    struct catalog_fixture fixture = {};

    shop_open_at(&fixture, LEVEL_7 - 1);
    (void)request(&fixture, MANAGERS);
    assert_int_equal(found(&fixture), 0);
    shop_announce(&fixture, 1, LEVEL_7);
    shop_announce(&fixture, 2, LEVEL_7);
    assert_silent(&fixture);
    fixture_release(&fixture);
}

#define SHOP_TEST(name) cmocka_unit_test_setup_teardown(name, shop_setup, shop_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        SHOP_TEST(test_awaited__once_for_each_plan),
        SHOP_TEST(test_awaited__not_about_an_unknown_promotion),
        SHOP_TEST(test_awaited__not_while_a_check_or_time_is_missing),
        SHOP_TEST(test_awaited__names_all_who_are_missing),
        SHOP_TEST(test_awaited__as_one_of_several_ways),
        SHOP_TEST(test_awaited__before_a_window_opens),
        cmocka_unit_test(test_awaited__neither_with_older_members_nor_because_of_their_upgrade),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
