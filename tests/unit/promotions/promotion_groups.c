/* Pipelines that name groups of the cluster: who is in them decides, when it is decided. */

#include "store/catalog/access/groups.h"
#include "store/catalog/replay.h"
#include "tests/lib/promotion_fixture.h"

#define NAMED(people)                                                                              \
    "{\"pipeline\":\"shop\",\"groups\":{\"managers\":[" people "]},\"stages\":["                   \
    "{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"},"                              \
    "{\"name\":\"prod\",\"repos\":\"prod/shop/*\",\"write\":\"promotion-only\",\"from\":\"dev\","  \
    "\"gates\":[{\"id\":\"4eyes\",\"type\":\"approvals\",\"rules\":[{\"group\":\"managers\","      \
    "\"min\":2}]}]}]}"

/* members: packed. */
static void put_group(struct catalog_fixture *fixture, const char *name, struct bytes members)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    const struct group_record group = {
        .name = text_of(name), .grants = BYTES_LITERAL("\x90"), .members = members};

    command_group_put(&command, &id, text_of("admin"), &group);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static void test_groups__who_is_in_them_may_approve(void **state)
{
    struct catalog_fixture *fixture = *state;

    put_group(fixture, "leads",
              BYTES_LITERAL("\x91\xa3"
                            "bob"));
    put_group(fixture, "release",
              BYTES_LITERAL("\x92\xa5"
                            "alice\xab"
                            "group:leads"));
    assert_int_equal(shop_pipeline(fixture, "shop", NAMED("\"group:release\"")), OK);
    (void)fixture_image(fixture, "dev/shop/web", "web-1", "1.0");
    assert_int_equal(shop_create(fixture, "A", "prod", "dev/shop/web", "1.0").status, OK);
    assert_int_equal(shop_decide(fixture, "carol", "A", true).status, ERROR_NOT_ELIGIBLE);
    assert_int_equal(shop_decide(fixture, "alice", "A", true).status, OK);
    assert_int_equal(shop_commit(fixture, "A").status, ERROR_GATE);
    assert_int_equal(shop_decide(fixture, "bob", "A", true).status, OK);
    /* Bob leaves the group, and comes back. */
    put_group(fixture, "leads", BYTES_LITERAL("\x90"));
    assert_int_equal(shop_commit(fixture, "A").status, ERROR_GATE);
    put_group(fixture, "leads",
              BYTES_LITERAL("\x91\xa3"
                            "bob"));
    assert_int_equal(shop_commit(fixture, "A").status, OK);
}

/* Older members know such a name as that of a user, and count it as one. */
static void test_groups__are_refused_as_older_members_do(void **)
{
    struct catalog_fixture fixture;

    shop_open_at(&fixture, 2);
    assert_int_equal(shop_pipeline(&fixture, "shop", NAMED("\"group:release\"")), ERROR_INVALID);
    assert_int_equal(shop_pipeline(&fixture, "shop", NAMED("\"group:release\",\"bob\"")), OK);
    fixture_release(&fixture);
}

#define TWO_OF_A_GROUP "{\"users\":[\"group:release\"],\"min\":2}"
#define WITH(in_pipeline, in_stage)                                                                \
    "{" in_pipeline "\"stages\":[{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"},"  \
    "{\"name\":\"prod\",\"repos\":\"prod/shop/*\",\"write\":\"promotion-only\"," in_stage          \
    "\"from\":\"dev\"}]}"

static void test_groups__decide_changes_and_overrides_only_after_an_upgrade(void **)
{
    static const char *const documents[] = {WITH("\"changes\":" TWO_OF_A_GROUP ",", ""),
                                            WITH("", "\"override\":" TWO_OF_A_GROUP ",")};

    for (size_t i = 0; i < sizeof documents / sizeof documents[0]; i++) {
        struct catalog_fixture fixture;

        shop_open_at(&fixture, LEVEL_3 - 1);
        assert_int_equal(shop_pipeline(&fixture, "shop", documents[i]), ERROR_INVALID);
        assert_non_null(strstr(fixture.result.why.text, "cluster groups require a newer"));
        shop_announce(&fixture, 1, LEVEL_3);
        shop_announce(&fixture, 2, LEVEL_3);
        assert_int_equal(shop_pipeline(&fixture, "shop", documents[i]), OK);
        fixture_end(&fixture);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_groups__who_is_in_them_may_approve, shop_setup,
                                        shop_teardown),
        cmocka_unit_test(test_groups__are_refused_as_older_members_do),
        cmocka_unit_test(test_groups__decide_changes_and_overrides_only_after_an_upgrade),
    };

    return cmocka_run_group_tests_name("promotion/groups", tests, NULL, NULL);
}
