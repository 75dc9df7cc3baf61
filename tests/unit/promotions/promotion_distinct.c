/* Approvals by different people: "distinct", and the matching behind it. */

#include "promotion/gates/seats.h"
#include "store/catalog/replay.h"
#include "tests/lib/promotion_fixture.h"

#define SHOP_TEST(name) cmocka_unit_test_setup_teardown(name, shop_setup, shop_teardown)

#define TWO_RULES                                                                                  \
    "\"type\":\"approvals\",\"rules\":[{\"users\":[\"alice\",\"bob\",\"carol\"]},"                 \
    "{\"users\":[\"alice\",\"dave\"]}]"

static void request(struct catalog_fixture *fixture, const char *gate)
{
    assert_int_equal(shop_gate(fixture, gate), OK);
    (void)fixture_image(fixture, "dev/shop/web", "web-1", "1.0");
    assert_int_equal(shop_create(fixture, "A", "prod", "dev/shop/web", "1.0").status, OK);
}

/* Approve, and try to commit. */
static struct shop_result approve(struct catalog_fixture *fixture, const char *user)
{
    assert_int_equal(shop_decide(fixture, user, "A", true).status, OK);
    return shop_commit(fixture, "A");
}

static void test_distinct__false_lets_one_person_count_twice(void **state)
{
    request(*state, TWO_RULES ",\"distinct\":false");
    assert_int_equal(approve(*state, "alice").status, OK);
}

/* Alice came first and fits the first rule, but has to count for the second. */
static void test_distinct__wants_a_second_person_of_either_rule(void **state)
{
    struct shop_result result;

    request(*state, TWO_RULES);
    result = approve(*state, "alice");
    assert_string_equal(result.code, "APPROVALS_MISSING");
    assert_string_equal(result.text,
                        "1 of 2 approvals; 1 more required from different people (alice, bob, "
                        "carol; alice, dave); the requester ci cannot approve");
    assert_int_equal(approve(*state, "bob").status, OK);
}

static void test_distinct__two_people_of_one_rule_are_not_enough(void **state)
{
    struct shop_result result;

    request(*state, TWO_RULES ",\"distinct\":true");
    assert_int_equal(approve(*state, "bob").status, ERROR_GATE);
    result = approve(*state, "carol");
    assert_string_equal(
        result.text,
        "1 of 2 approvals; 1 more required from alice, dave; the requester ci cannot approve");
    assert_int_equal(approve(*state, "dave").status, OK);
}

static void test_distinct__progress_counts_all_rules(void **state)
{
    request(*state, "\"type\":\"approvals\",\"distinct\":true,\"rules\":[{\"users\":[\"alice\"]},"
                    "{\"users\":[\"alice\",\"bob\"]},{\"users\":[\"bob\",\"carol\"]}]");
    assert_non_null(
        strstr(approve(*state, "alice").text, "1 of 3 approvals; 2 more required from "));
    assert_non_null(
        strstr(approve(*state, "carol").text, "2 of 3 approvals; 1 more required from "));
    assert_int_equal(approve(*state, "bob").status, OK);
}

static void test_distinct__accounts_of_one_person_count_once(void **state)
{
    shop_account(*state, "bob-admin", "prod/**", ACTION_PULL | ACTION_APPROVE, "bob");
    request(*state, "\"type\":\"approvals\",\"distinct\":true,\"rules\":[{\"users\":[\"bob\"]},{"
                    "\"users\":[\"bob-admin\",\"dave\"]}]");
    assert_int_equal(approve(*state, "bob").status, ERROR_GATE);
    assert_int_equal(approve(*state, "bob-admin").status, ERROR_GATE);
    assert_int_equal(approve(*state, "dave").status, OK);
}

static void test_distinct__is_refused_where_it_cannot_work(void **state)
{
    struct catalog_fixture older;

    assert_int_equal(shop_gate(*state,
                               "\"type\":\"approvals\",\"distinct\":true,\"rules\":[{\"users\":["
                               "\"alice\",\"bob\"],\"min\":2},{\"users\":[\"bob\"]}]"),
                     ERROR_INVALID);
    shop_open_at(&older, LEVEL_7 - 1);
    assert_int_equal(shop_gate(&older, TWO_RULES ",\"distinct\":true"), ERROR_INVALID);
    assert_int_equal(shop_gate(&older, TWO_RULES ",\"distinct\":false"), ERROR_INVALID);
    fixture_release(&older);
}

/* --- the matching, against trying every way to seat people ------------------------------------ */

constexpr unsigned RULES = 3;
constexpr unsigned PEOPLE = 4;

/* The most seats that the people from first on can fill. */
static unsigned most_filled(const unsigned *fits, size_t first, size_t n, unsigned *left)
{
    unsigned most = first < n ? most_filled(fits, first + 1, n, left) : 0;

    for (unsigned rule = 0; first < n && rule < RULES; rule++) {
        if ((fits[first] >> rule & 1) != 0 && left[rule] > 0) {
            unsigned filled;

            left[rule]--;
            filled = 1 + most_filled(fits, first + 1, n, left);
            left[rule]++;
            most = filled > most ? filled : most;
        }
    }
    return most;
}

static void test_seats__as_few_stay_empty_as_in_the_best_seating(void **)
{
    unsigned wanted[RULES] = {1, 2, 1}, fits[PEOPLE + 1];

    for (unsigned all = 0; all < 1u << (RULES * PEOPLE); all++) {
        struct seats seats = {.wanted = {1, 2, 1}};
        rule_set lacking;
        unsigned filled;

        for (unsigned i = 0; i < PEOPLE; i++) {
            fits[i] = all >> (RULES * i) & ((1u << RULES) - 1);
            seats_add(&seats, bytes_of(&"abcd"[i], 1), fits[i]);
        }
        filled = most_filled(fits, 0, PEOPLE, wanted);
        assert_int_equal(seats_empty(&seats, ALL_RULES, &lacking), 4 - filled);
        for (unsigned rule = 0; rule < RULES; rule++) {
            fits[PEOPLE] = 1u << rule;
            assert_int_equal(most_filled(fits, 0, PEOPLE + 1, wanted) - filled,
                             lacking >> rule & 1);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SHOP_TEST(test_distinct__false_lets_one_person_count_twice),
        SHOP_TEST(test_distinct__wants_a_second_person_of_either_rule),
        SHOP_TEST(test_distinct__two_people_of_one_rule_are_not_enough),
        SHOP_TEST(test_distinct__progress_counts_all_rules),
        SHOP_TEST(test_distinct__accounts_of_one_person_count_once),
        SHOP_TEST(test_distinct__is_refused_where_it_cannot_work),
        cmocka_unit_test(test_seats__as_few_stay_empty_as_in_the_best_seating),
    };

    return cmocka_run_group_tests_name("promotion/distinct", tests, NULL, NULL);
}
