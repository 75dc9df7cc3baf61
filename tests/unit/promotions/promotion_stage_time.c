/* The time of an image in a stage begins when it enters, whichever way it comes. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "store/catalog/content/deleted.h"
#include "store/catalog/content/renames.h"
#include "store/catalog/replay.h"
#include "tests/lib/promotion_fixture.h"

#include <stdio.h>

static const char *const waiting[] = {"\"type\":\"soak\",\"min\":\"1h\"",
                                      "\"type\":\"age\",\"minAge\":\"1h\""};
constexpr size_t WAITING_N = sizeof waiting / sizeof waiting[0];

static void put_pipeline(struct catalog_fixture *fixture, const char *repos, const char *gate)
{
    char document[512];

    snprintf(document, sizeof document,
             "{\"stages\":[{\"name\":\"dev\",\"repos\":\"%s\",\"write\":\"open\"},"
             "{\"name\":\"prod\",\"repos\":\"prod/*\",\"write\":\"promotion-only\","
             "\"from\":\"dev\",\"gates\":[{\"id\":\"g\",%s}]}]}",
             repos, gate);
    assert_int_equal(shop_pipeline(fixture, "shop", document), OK);
}

/* The stage dev is dev/..., and the image is two hours old. */
static struct digest begin(struct catalog_fixture *fixture, unsigned level, const char *gate,
                           const char *repository)
{
    struct digest image;

    shop_open_at(fixture, level);
    put_pipeline(fixture, "dev/*", gate);
    image = fixture_image(fixture, repository, "one", "1");
    fixture->time_ms += 2 * HOUR_MS;
    return image;
}

static void rename_to(struct catalog_fixture *fixture, const char *from, const char *to)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_repository_rename(&command, &id, text_of("admin"), text_of(from), text_of(to), 0, NULL);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static bool passes(struct catalog_fixture *fixture, const char *repository)
{
    assert_int_equal(shop_create(fixture, "A", "prod", repository, "1").error, OK);
    return shop_commit(fixture, "A").status == OK;
}

static void end_after_an_hour(struct catalog_fixture *fixture, const char *repository)
{
    assert_false(passes(fixture, repository));
    fixture->time_ms += HOUR_MS - 1000;
    assert_int_not_equal(shop_commit(fixture, "A").status, OK);
    fixture->time_ms += 1000;
    assert_int_equal(shop_commit(fixture, "A").status, OK);
    fixture_end(fixture);
}

static void test_rename__brings_no_time_along(void **)
{
    for (size_t i = 0; i < WAITING_N; i++) {
        struct catalog_fixture fixture;

        (void)begin(&fixture, SHOP_LEVEL_OWN, waiting[i], "scratch/web");
        rename_to(&fixture, "scratch/web", "dev/site");
        rename_to(&fixture, "dev/site", "dev/web");
        end_after_an_hour(&fixture, "dev/web");

        (void)begin(&fixture, SHOP_LEVEL_OWN, waiting[i], "dev/web");
        rename_to(&fixture, "dev/web", "scratch/web");
        rename_to(&fixture, "scratch/web", "dev/web");
        end_after_an_hour(&fixture, "dev/web");
    }
}

static void test_pipeline__over_old_repositories_begins_their_time(void **)
{
    for (size_t i = 0; i < WAITING_N; i++) {
        struct catalog_fixture fixture;

        (void)begin(&fixture, SHOP_LEVEL_OWN, waiting[i], "scratch/web");
        put_pipeline(&fixture, "scratch/*", waiting[i]);
        end_after_an_hour(&fixture, "scratch/web");
    }
}

static void test_undelete__begins_the_time_again(void **)
{
    for (size_t i = 0; i < WAITING_N; i++) {
        struct catalog_fixture fixture;
        struct digest image = begin(&fixture, SHOP_LEVEL_OWN, waiting[i], "dev/web");
        struct buffer command = fixture_command();
        struct command_id id = fixture_id(&fixture);

        assert_int_equal(fixture_delete_manifest(&fixture, "dev/web", &image), OK);
        command_undelete(&command, &id, text_of("ci"), text_of("dev/web"), text_of("1"), &image);
        assert_int_equal(fixture_apply(&fixture, &command), OK);
        end_after_an_hour(&fixture, "dev/web");
    }
}

static void test_same_stage__keeps_the_time(void **)
{
    for (size_t i = 0; i < WAITING_N; i++) {
        struct catalog_fixture fixture;

        (void)begin(&fixture, SHOP_LEVEL_OWN, waiting[i], "dev/site");
        rename_to(&fixture, "dev/site", "dev/web");
        put_pipeline(&fixture, "dev/w*", waiting[i]);
        assert_true(passes(&fixture, "dev/web"));
        fixture_end(&fixture);
    }
}

static void test_rename__makes_no_image_fresh(void **)
{
    struct catalog_fixture fixture;

    (void)begin(&fixture, SHOP_LEVEL_OWN, "\"type\":\"age\",\"maxAge\":\"1h\"", "scratch/web");
    rename_to(&fixture, "scratch/web", "dev/web");
    assert_false(passes(&fixture, "dev/web"));
    fixture_end(&fixture);
}

static void test_earlier_level__decides_as_its_release_did(void **)
{
    struct catalog_fixture fixture;

    (void)begin(&fixture, LEVEL_6, waiting[0], "scratch/web");
    rename_to(&fixture, "scratch/web", "dev/web");
    assert_true(passes(&fixture, "dev/web"));
    fixture_end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_rename__brings_no_time_along),
        cmocka_unit_test(test_pipeline__over_old_repositories_begins_their_time),
        cmocka_unit_test(test_undelete__begins_the_time_again),
        cmocka_unit_test(test_same_stage__keeps_the_time),
        cmocka_unit_test(test_rename__makes_no_image_fresh),
        cmocka_unit_test(test_earlier_level__decides_as_its_release_did),
    };

    return cmocka_run_group_tests_name("promotion/stage_time", tests, NULL, NULL);
}
