/* A node tells other members to forget an upload until they have heard it. The node is member 1,
 * and the test plays the others. */

#include "node/content/forget.h"

#include "node/content/uploads.h"
#include "tests/lib/scripted_log.h"

#include <string.h>

constexpr unsigned TICK_MS = 1000;
constexpr unsigned WAITING_MAX = 1000;

static int setup(void **)
{
    scripted_log_open("---");
    scripted.content.forgets = forgets_open(&scripted.worker.loop);
    return 0;
}

static int teardown(void **)
{
    forgets_close(scripted.content.forgets);
    scripted_close();
    return 0;
}

static void forget_in_vain(uint64_t member, const char *uuid)
{
    forget_upload_at(&scripted.worker, member, uuid);
    scripted_answer(member, NO_CONNECTION);
}

static void test_forget__is_repeated_until_the_member_answers(void **)
{
    static const unsigned answers[] = {NO_CONNECTION, CUT, TIMED_OUT, 500, 404};

    forget_upload_at(&scripted.worker, 2, "a");
    for (size_t i = 0; i < sizeof answers / sizeof answers[0]; i++) {
        assert_string_equal(scripted_call(2)->line, "DELETE /internal/v1/uploads/a");
        scripted_answer(2, answers[i]);
        scripted_pass(TICK_MS);
    }
    assert_string_equal(scripted_awaited().text, "");
}

static void test_forget__tries_each_member_once_and_sends_the_rest_when_it_is_back(void **)
{
    for (size_t i = 0; i < 3; i++) {
        forget_in_vain(2, "a");
        forget_in_vain(3, "b");
    }
    scripted_pass(TICK_MS);
    assert_string_equal(scripted_awaited().text, "23");
    scripted_answer(2, NO_CONNECTION);
    scripted_answer(3, 204);
    assert_string_equal(scripted_awaited().text, "33");
    scripted_answer(3, 204);
    scripted_answer(3, 204);
}

static void test_forget__waits_while_the_member_is_down_or_the_node_stops(void **)
{
    forget_in_vain(2, "a");
    scripted.down = "2";
    scripted_pass(TICK_MS);
    scripted.down = NULL;
    scripted.is_closing = true;
    scripted_pass(TICK_MS);
    assert_int_equal(scripted.n_calls, 1);
    scripted.is_closing = false;
    scripted_pass(TICK_MS);
    scripted_answer(2, 204);
}

static void test_forget__ends_when_the_member_has_dropped_the_upload_by_itself(void **)
{
    forget_upload_at(&scripted.worker, 2, "a");
    scripted_pass((uint64_t)UPLOADS_IDLE_MS);
    scripted_answer(2, TIMED_OUT);
    scripted_pass(TICK_MS);
    scripted_answer(2, TIMED_OUT);
    scripted_pass(TICK_MS);
    assert_int_equal(scripted.n_calls, 2);
}

static void test_forget__drops_the_oldest_beyond_the_limit(void **)
{
    forget_in_vain(3, "oldest");
    for (size_t i = 0; i < WAITING_MAX; i++) {
        forget_in_vain(2, "a");
    }
    scripted_pass(TICK_MS);
    assert_string_equal(scripted_awaited().text, "2");
    scripted_answer(2, NO_CONNECTION);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_forget__is_repeated_until_the_member_answers, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(
            test_forget__tries_each_member_once_and_sends_the_rest_when_it_is_back, setup,
            teardown),
        cmocka_unit_test_setup_teardown(
            test_forget__waits_while_the_member_is_down_or_the_node_stops, setup, teardown),
        cmocka_unit_test_setup_teardown(
            test_forget__ends_when_the_member_has_dropped_the_upload_by_itself, setup, teardown),
        cmocka_unit_test_setup_teardown(test_forget__drops_the_oldest_beyond_the_limit, setup,
                                        teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
