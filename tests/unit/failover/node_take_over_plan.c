/* A member's pledge to a take-over: the first plan stays, and only that one can be decided. */

#include "node/cluster/take_over_plan.h"

#include "base/durable.h"
#include "base/json.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#define FROM  "0123456789abcdef0123456789abcdef"
#define OTHER "ffffffffffffffffffffffffffffffff"

static int set_up(void **state)
{
    static char directory[64];

    snprintf(directory, sizeof directory, "/tmp/caisson-plan.XXXXXX");
    *state = mkdtemp(directory);
    return *state == NULL;
}

static int tear_down(void **state)
{
    char path[128];

    snprintf(path, sizeof path, "%s/" TAKE_OVER_PLAN_FILE, (const char *)*state);
    return unlink(path) != 0 || rmdir(*state) != 0;
}

static json_t *make(const char *from)
{
    struct reason why;
    json_t *plan;

    assert_int_equal(take_over_plan_make(from, "node-4", "admin", &plan, &why), OK);
    return plan;
}

static const char *cluster_of(const json_t *plan)
{
    return json_member_string(plan, "cluster");
}

static void test_plan__the_first_one_stays(void **state)
{
    json_t *first = make(FROM), *second = make(FROM), *held;
    struct reason why;

    /* Only the member itself decides, whatever the offer says. */
    json_object_set_new(first, "is_decided", json_true());
    assert_int_equal(take_over_plan_pledge(*state, FROM, first, &held, &why), OK);
    json_decref(held);
    assert_int_equal(take_over_plan_pledge(*state, FROM, second, &held, &why), OK);
    assert_string_equal(cluster_of(held), cluster_of(first));
    assert_false(take_over_plan_is_decided(held));
    json_decref(held);
    assert_int_equal(take_over_plan_decide(*state, FROM, cluster_of(second), &why),
                     ERROR_NOT_FOUND);
    assert_int_equal(take_over_plan_decide(*state, FROM, cluster_of(first), &why), OK);
    assert_int_equal(take_over_plan_pledge(*state, FROM, first, &held, &why), OK);
    assert_true(take_over_plan_is_decided(held));
    json_decref(held);
    json_decref(first);
    json_decref(second);
}

static void test_plan__is_for_one_cluster(void **state)
{
    json_t *plan = make(FROM), *held;
    struct reason why;

    assert_int_equal(take_over_plan_pledge(*state, OTHER, plan, &held, &why), ERROR_INVALID);
    assert_int_equal(take_over_plan_pledge(*state, FROM, plan, &held, &why), OK);
    json_decref(held);
    assert_int_equal(take_over_plan_read(*state, OTHER, &held, &why), OK);
    assert_null(held);
    json_decref(plan);
}

static void test_plan__a_damaged_one_is_not_replaced(void **state)
{
    json_t *plan = make(FROM), *held;
    struct reason why;

    assert_int_equal(durable_write(*state, TAKE_OVER_PLAN_FILE, 0600, BYTES_LITERAL("{"), &why),
                     OK);
    assert_int_equal(take_over_plan_pledge(*state, FROM, plan, &held, &why), ERROR_CORRUPT);
    assert_null(held);
    json_decref(plan);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_plan__the_first_one_stays, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_plan__is_for_one_cluster, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_plan__a_damaged_one_is_not_replaced, set_up,
                                        tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
