#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/record/promotion.h"
#include "store/catalog/access/users.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/repositories/manifest_commands.h"
#include "tests/lib/promotion_fixture.h"

/* Whose approvals let a promotion be committed, and for how long. */

static void test_commit__waits_for_soak_and_two_other_people(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct shop_result result;
    struct digest tagged;

    shop_promote_to_test(fixture, "A", "web-1", "1.0");
    assert_int_equal(
        shop_create_as(fixture, "alice", "B", "prod", "test/shop/web", "1.0", "").status, OK);
    result = shop_commit(fixture, "B");
    assert_int_equal(result.status, ERROR_GATE);
    assert_string_equal(result.code, "SOAK_TOO_SHORT");
    fixture->time_ms += HOUR_MS;
    result = shop_commit(fixture, "B");
    assert_string_equal(result.code, "APPROVALS_MISSING");
    assert_int_equal(shop_decide(fixture, "alice", "B", true).status, ERROR_NOT_ELIGIBLE);
    assert_int_equal(shop_decide(fixture, "dave", "B", true).status, ERROR_NOT_ELIGIBLE);
    assert_int_equal(shop_decide(fixture, "eve", "B", true).status, ERROR_NOT_ELIGIBLE);
    assert_int_equal(shop_decide(fixture, "anonymous", "B", true).status, ERROR_NOT_ELIGIBLE);
    assert_int_equal(shop_decide(fixture, "bob", "B", true).status, OK);
    assert_int_equal(shop_decide(fixture, "bob", "B", true).status, OK);
    result = shop_commit(fixture, "B");
    assert_string_equal(result.code, "APPROVALS_MISSING");
    assert_int_equal(shop_tag(fixture, "prod/shop/web", "1.0", &tagged), ERROR_REPOSITORY_UNKNOWN);
    assert_int_equal(shop_decide(fixture, "carol", "B", true).status, OK);
    result = shop_commit(fixture, "B");
    assert_string_equal(result.text, "");
    assert_int_equal(result.status, OK);
    assert_int_equal(shop_tag(fixture, "prod/shop/web", "1.0", &tagged), OK);
}

static void test_commit__two_accounts_are_one_person(void **state)
{
    struct catalog_fixture *fixture = *state;

    shop_account(fixture, "bob", "prod/**", ACTION_PULL | ACTION_APPROVE, "alice");
    shop_promote_to_test(fixture, "A", "web-1", "1.0");
    shop_promote_to_test(fixture, "B", "web-2", "2.0");
    fixture->time_ms += HOUR_MS;
    assert_int_equal(
        shop_create_as(fixture, "alice", "C", "prod", "test/shop/web", "1.0", "").status, OK);
    assert_int_equal(shop_decide(fixture, "bob", "C", true).status, ERROR_NOT_ELIGIBLE);
    assert_int_equal(shop_create(fixture, "D", "prod", "test/shop/web", "2.0").status, OK);
    assert_int_equal(shop_decide(fixture, "alice", "D", true).status, OK);
    assert_int_equal(shop_decide(fixture, "bob", "D", true).status, OK);
    assert_string_equal(shop_commit(fixture, "D").code, "APPROVALS_MISSING");
    assert_int_equal(shop_decide(fixture, "carol", "D", true).status, OK);
    assert_int_equal(shop_commit(fixture, "D").status, OK);
}

/* "ci" pushed and asks for nothing; dev's pusher is known in test, too. */
static void test_commit__who_pushed_does_not_approve(void **state)
{
    static const char *const allowed =
        "{\"stages\":[{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"},"
        "{\"name\":\"test\",\"repos\":\"test/shop/"
        "*\",\"write\":\"promotion-only\",\"from\":\"dev\"},"
        "{\"name\":\"prod\",\"repos\":\"prod/shop/"
        "*\",\"write\":\"promotion-only\",\"from\":\"test\","
        "\"gates\":[{\"id\":\"ok\",\"type\":\"approvals\",\"builderMayApprove\":true,"
        "\"rules\":[{\"min\":1}]}]}]}";
    struct catalog_fixture *fixture = *state;
    struct shop_result result;

    shop_account(fixture, "bob", "prod/**", ACTION_PULL | ACTION_APPROVE, "ci");
    shop_promote_to_test(fixture, "A", "web-1", "1.0");
    fixture->time_ms += HOUR_MS;
    assert_int_equal(
        shop_create_as(fixture, "dave", "B", "prod", "test/shop/web", "1.0", "").status, OK);
    result = shop_decide(fixture, "bob", "B", true);
    assert_int_equal(result.status, ERROR_NOT_ELIGIBLE);
    assert_non_null(strstr(result.text, "ci pushed"));
    assert_int_equal(shop_decide(fixture, "alice", "B", true).status, OK);
    assert_string_equal(shop_commit(fixture, "B").code, "APPROVALS_MISSING");
    /* Whose account it is may turn out later: what was said before does not count then. */
    assert_int_equal(shop_decide(fixture, "carol", "B", true).status, OK);
    shop_account(fixture, "carol", "prod/**", ACTION_PULL | ACTION_APPROVE, "ci");
    assert_string_equal(shop_commit(fixture, "B").code, "APPROVALS_MISSING");

    assert_int_equal(shop_pipeline(fixture, "shop", allowed), OK);
    assert_string_equal(shop_commit(fixture, "B").code, "POLICY_CHANGED");
    assert_int_equal(shop_decide(fixture, "bob", "B", true).status, OK);
    assert_int_equal(shop_commit(fixture, "B").status, OK);
}

/* Whose a robot was does not end with it: not for what it pushed, nor for what it asked for. */
static void test_commit__who_pushed_by_an_account_that_is_gone_does_not_approve(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct shop_result result;

    shop_account(fixture, "ci", "dev/**", ACTION_PULL | ACTION_PUSH, "bob");
    shop_promote_to_test(fixture, "A", "web-1", "1.0");
    fixture->time_ms += HOUR_MS;
    assert_int_equal(shop_create_as(fixture, "eve", "B", "prod", "test/shop/web", "1.0", "").status,
                     OK);
    shop_remove_user(fixture, "ci");
    result = shop_decide(fixture, "bob", "B", true);
    assert_int_equal(result.status, ERROR_NOT_ELIGIBLE);
    assert_non_null(strstr(result.text, "bob pushed"));
    assert_int_equal(shop_create(fixture, "C", "prod", "test/shop/web", "1.0").status, OK);
    assert_int_equal(shop_decide(fixture, "bob", "C", true).status, ERROR_NOT_ELIGIBLE);
    /* A new user of that name is somebody else, but the push has recorded whose the robot was. */
    shop_user(fixture, "ci", "dev/**", ACTION_PULL);
    assert_int_equal(shop_decide(fixture, "bob", "B", true).status, ERROR_NOT_ELIGIBLE);
}

/* An index that somebody else put together is still made of what "ci" pushed. */
static void test_commit__who_pushed_a_part_does_not_approve(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct reference child = {.kind = REFERENCE_MANIFEST, .size = 5};
    struct manifest_put put = fixture_put_of("dev/shop/web", "index");
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    struct bytes tag = text_of("1.0");

    shop_account(fixture, "bob", "prod/**", ACTION_PULL | ACTION_APPROVE, "ci");
    child.digest = fixture_image(fixture, "dev/shop/web", "arm", NULL);
    put.media_type = text_of(INDEX_TYPE);
    put.references = &child;
    put.n_references = 1;
    put.tags = &tag;
    put.n_tags = 1;
    command_manifest_put(&command, &id, text_of("eve"), &put);
    assert_int_equal(fixture_apply(fixture, &command), OK);
    assert_int_equal(shop_create(fixture, "A", "test", "dev/shop/web", "1.0").status, OK);
    assert_int_equal(shop_commit(fixture, "A").status, OK);
    assert_int_equal(shop_create_as(fixture, "eve", "B", "prod", "test/shop/web", "1.0", "").status,
                     OK);
    assert_int_equal(shop_decide(fixture, "bob", "B", true).status, ERROR_NOT_ELIGIBLE);
    assert_int_equal(shop_decide(fixture, "alice", "B", true).status, OK);
}

static void test_commit__a_new_user_inherits_no_approval(void **state)
{
    struct catalog_fixture *fixture = *state;

    shop_promote_to_test(fixture, "A", "web-1", "1.0");
    assert_int_equal(shop_create_as(fixture, "eve", "B", "prod", "test/shop/web", "1.0", "").status,
                     OK);
    assert_int_equal(shop_decide(fixture, "bob", "B", true).status, OK);
    fixture->time_ms += HOUR_MS;
    shop_remove_user(fixture, "bob");
    shop_user(fixture, "bob", "prod/**", ACTION_PULL | ACTION_APPROVE);
    assert_int_equal(shop_reinstate(fixture, "bob"), OK);
    assert_int_equal(shop_decide(fixture, "alice", "B", true).status, OK);
    assert_string_equal(shop_commit(fixture, "B").code, "APPROVALS_MISSING");
    assert_int_equal(shop_decide(fixture, "bob", "B", true).status, OK);
    assert_int_equal(shop_commit(fixture, "B").status, OK);
}

static void test_commit__approvals_expire(void **state)
{
    struct catalog_fixture *fixture = *state;

    shop_promote_to_test(fixture, "A", "web-1", "1.0");
    fixture->time_ms += HOUR_MS;
    assert_int_equal(shop_create(fixture, "B", "prod", "test/shop/web", "1.0").status, OK);
    assert_int_equal(shop_decide(fixture, "bob", "B", true).status, OK);
    fixture->time_ms += 47 * HOUR_MS;
    assert_int_equal(shop_decide(fixture, "carol", "B", true).status, OK);
    fixture->time_ms += HOUR_MS;
    assert_string_equal(shop_commit(fixture, "B").code, "APPROVALS_MISSING");
    assert_int_equal(shop_decide(fixture, "bob", "B", true).status, OK);
    assert_int_equal(shop_commit(fixture, "B").status, OK);
}

static void test_commit__an_approver_who_lost_the_right_does_not_count(void **state)
{
    struct catalog_fixture *fixture = *state;

    shop_promote_to_test(fixture, "A", "web-1", "1.0");
    fixture->time_ms += HOUR_MS;
    assert_int_equal(shop_create(fixture, "B", "prod", "test/shop/web", "1.0").status, OK);
    assert_int_equal(shop_decide(fixture, "bob", "B", true).status, OK);
    assert_int_equal(shop_decide(fixture, "carol", "B", true).status, OK);
    shop_user(fixture, "carol", "prod/**", ACTION_PULL);
    assert_string_equal(shop_commit(fixture, "B").code, "APPROVALS_MISSING");
}

static void test_commit__a_rejection_ends_it(void **state)
{
    struct catalog_fixture *fixture = *state;

    shop_promote_to_test(fixture, "A", "web-1", "1.0");
    fixture->time_ms += HOUR_MS;
    assert_int_equal(shop_create(fixture, "B", "prod", "test/shop/web", "1.0").status, OK);
    assert_int_equal(shop_decide(fixture, "eve", "B", false).status, ERROR_NOT_ELIGIBLE);
    assert_int_equal(shop_decide(fixture, "bob", "B", false).status, OK);
    assert_int_equal(shop_state(fixture, "B"), PROMOTION_REJECTED);
    assert_int_equal(shop_commit(fixture, "B").status, ERROR_CONFLICT);
    assert_int_equal(shop_decide(fixture, "carol", "B", true).error, ERROR_CONFLICT);
}

static void test_commit__approvals_are_void_when_the_plan_changes(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image, signature;

    shop_promote_to_test(fixture, "A", "web-1", "1.0");
    fixture->time_ms += HOUR_MS;
    assert_int_equal(shop_create(fixture, "B", "prod", "test/shop/web", "1.0").status, OK);
    assert_int_equal(shop_decide(fixture, "alice", "B", true).status, OK);
    assert_int_equal(shop_decide(fixture, "bob", "B", true).status, OK);
    /* What is attached in dev afterwards comes by a promotion of its own. */
    assert_int_equal(shop_tag(fixture, "test/shop/web", "1.0", &image), OK);
    assert_int_equal(shop_attach(fixture, "dev/shop/web", "late", &image, &signature), OK);
    fixture->time_ms += 1;
    assert_int_equal(shop_create(fixture, "C", "test", "dev/shop/web", "1.0").status, OK);
    assert_int_equal(shop_commit(fixture, "C").status, OK);
    assert_string_equal(shop_commit(fixture, "B").code, "CLOSURE_CHANGED");
    assert_string_equal(shop_commit(fixture, "B").code, "APPROVALS_MISSING");
    assert_int_equal(shop_decide(fixture, "alice", "B", true).status, OK);
    assert_int_equal(shop_decide(fixture, "bob", "B", true).status, OK);
    assert_int_equal(shop_commit(fixture, "B").status, OK);
    assert_true(shop_has_manifest(fixture, "prod/shop/web", &signature));
}

#define SHOP_TEST(name) cmocka_unit_test_setup_teardown(name, shop_setup, shop_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        SHOP_TEST(test_commit__waits_for_soak_and_two_other_people),
        SHOP_TEST(test_commit__two_accounts_are_one_person),
        SHOP_TEST(test_commit__who_pushed_does_not_approve),
        SHOP_TEST(test_commit__who_pushed_by_an_account_that_is_gone_does_not_approve),
        SHOP_TEST(test_commit__who_pushed_a_part_does_not_approve),
        SHOP_TEST(test_commit__a_new_user_inherits_no_approval),
        SHOP_TEST(test_commit__approvals_expire),
        SHOP_TEST(test_commit__an_approver_who_lost_the_right_does_not_count),
        SHOP_TEST(test_commit__a_rejection_ends_it),
        SHOP_TEST(test_commit__approvals_are_void_when_the_plan_changes),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
