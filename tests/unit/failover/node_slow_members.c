/* Which members held up uploads lately. */

#include "node/content/slow_members.h"
#include "tests/lib/test.h"

static void test_slow__is_known_for_a_while(void **)
{
    struct slow_members slow = {};

    assert_true(slow_members_rate(&slow, 7, 1000) == UINT64_MAX);
    slow_members_note(&slow, 7, 500, 1000);
    slow_members_note(&slow, 8, 0, 1000);
    assert_int_equal(slow_members_rate(&slow, 7, 2000), 500);
    slow_members_note(&slow, 7, 900, 2000); /* The last word counts. */
    assert_int_equal(slow_members_rate(&slow, 7, 2000), 900);
    assert_int_equal(slow_members_rate(&slow, 8, 2000), 0);
    assert_true(slow_members_rate(&slow, 8, 1000 + SLOW_MEMBER_MS) == UINT64_MAX);
    assert_int_equal(slow_members_rate(&slow, 7, 1000 + SLOW_MEMBER_MS), 900);
}

static void test_slow__the_oldest_makes_room(void **)
{
    struct slow_members slow = {};

    for (uint64_t member = 1; member <= MEMBERS_MAX + 1; member++) {
        slow_members_note(&slow, member, member, 1000 + member);
    }
    assert_true(slow_members_rate(&slow, 1, 2000) == UINT64_MAX);
    assert_int_equal(slow_members_rate(&slow, 2, 2000), 2);
    assert_int_equal(slow_members_rate(&slow, MEMBERS_MAX + 1, 2000), MEMBERS_MAX + 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_slow__is_known_for_a_while),
        cmocka_unit_test(test_slow__the_oldest_makes_room),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
