/* Changes of scanners that wait for the people of a pipeline's "changes". */

#include "base/digest.h"
#include "base/error.h"
#include "promotion/changes/scanner_vote.h"
#include "promotion/lifecycle/commands.h"
#include "promotion/policy/policy_change.h"
#include "store/catalog/replay.h"
#include "store/catalog/scans/scanners.h"
#include "store/catalog/scans/scans.h"
#include "tests/lib/promotion_fixture.h"
#include "tests/lib/registry_scan_fixture.h"

#include <stdio.h>

#define GUARDED(name, keys)                                                                        \
    "{\"changes\":{\"users\":[\"alice\",\"bob\"],\"min\":2}," keys                                 \
    "\"stages\":[{\"name\":\"dev\",\"repos\":\"" name "/*\",\"write\":\"open\"}]}"

static bool waits(const struct catalog_fixture *fixture)
{
    struct policy_result result;

    return policy_result_waits(fixture->result.body, &result);
}

/* The change that the last command left waiting. */
static void approve(struct catalog_fixture *fixture, const char *actor)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    struct policy_result result;

    assert_true(policy_result_waits(fixture->result.body, &result));
    assert_string_equal(result.pipeline, "shop");
    command_pipeline_decide(&command, &id, text_of(actor), text_of("shop"), &result.revision, true);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static void delete_scanner(struct catalog_fixture *fixture)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_scanner_set(&command, &id, text_of("admin"), text_of("trivy"), false);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static void assert_half_deleted(struct catalog_fixture *fixture, bool is_expected)
{
    struct catalog_txn txn;
    struct bytes name;

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(scanner_find_half_deleted(&txn, &name), is_expected);
    assert_int_equal(catalog_is_scanner(&txn, text_of("trivy")), is_expected);
    catalog_read_end(&txn);
}

static void test_scanner_vote__one_is_enough_to_delete_many_results(void **state)
{
    struct catalog_fixture *fixture = *state;
    char name[16];

    assert_int_equal(shop_pipeline(fixture, "other", GUARDED("other", "")), OK);
    assert_int_equal(shop_pipeline(fixture, "shop", GUARDED("shop", SCANNER_KEYS ",")), OK);
    scanner_cover(fixture, "**");
    approve(fixture, "alice");
    approve(fixture, "bob");
    assert_false(waits(fixture));
    for (unsigned i = 0; i <= SCAN_ENDS_MAX; i++) {
        struct digest image;

        snprintf(name, sizeof name, "image %u", i);
        image = runnable_image(fixture, "shop/web", name, NULL);
        scanner_give_up(fixture, &image, "it is broken");
    }
    delete_scanner(fixture);
    approve(fixture, "alice");
    approve(fixture, "bob");
    assert_half_deleted(fixture, true);
    delete_scanner(fixture);
    assert_half_deleted(fixture, false);
}

static void test_scanner_vote__not_below_its_level(void **)
{
    struct catalog_fixture fixture;

    shop_open_at(&fixture, LEVEL_7);
    assert_int_equal(shop_pipeline(&fixture, "shop", GUARDED("shop", SCANNER_KEYS ",")), OK);
    scanner_cover(&fixture, "**");
    assert_false(waits(&fixture));
    fixture_end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_scanner_vote__one_is_enough_to_delete_many_results,
                                        shop_setup, shop_teardown),
        cmocka_unit_test(test_scanner_vote__not_below_its_level),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
