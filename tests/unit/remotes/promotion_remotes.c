/* A remote as the first stage of a pipeline: images leave it by promotion, and none comes in. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "promotion/changes/import.h"
#include "promotion/record/promotion.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/replay.h"
#include "tests/lib/promotion_fixture.h"
#include "tests/lib/remote_fixture.h"
#include "tests/lib/virtual_fixture.h"

#define STAGES                                                                                     \
    "{\"stages\":[{\"name\":\"upstream\",\"repos\":\"hub/library/*\",\"write\":\"open\"},"         \
    "{\"name\":\"base\",\"repos\":\"base/*\",\"write\":\"promotion-only\",\"from\":\"upstream\"}," \
    "{\"name\":\"back\",\"repos\":\"hub/back/*\",\"write\":\"promotion-only\",\"from\":"           \
    "\"base\"}]}"

static void begin(struct catalog_fixture *fixture)
{
    assert_int_equal(put_remote(fixture, "hub", HUB_SETTINGS), OK);
    assert_int_equal(shop_pipeline(fixture, "shop", STAGES), OK);
}

/* The remote stays the author, so that everybody may approve; the content needs no copy, and stays
 * when the remote goes. */
static void test_remote__images_leave_by_promotion(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct manifest_record manifest;
    struct shop_result result;
    struct catalog_txn txn;
    struct digest image;

    begin(fixture);
    image = cache_one(fixture, "hub/library/web", "web", "1.0");
    result = shop_create(fixture, "A", "base", "hub/library/web", "1.0");
    assert_string_equal(result.text, "");
    assert_int_equal(result.status, OK);
    result = shop_commit(fixture, "A");
    assert_string_equal(result.text, "");
    assert_int_equal(result.status, OK);
    catalog_read(fixture->catalog, &txn);
    assert_int_equal(catalog_manifest(&txn, text_of("base/web"), &image, &manifest), OK);
    assert_true(bytes_equal_string(manifest.pusher, "remote/hub"));
    catalog_read_end(&txn);
    assert_true(has_link(fixture, "base/web", "layer of web"));
}

static void test_remote__takes_no_promotions(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct shop_result result;

    begin(fixture);
    (void)cache_one(fixture, "hub/library/web", "web", "1.0");
    assert_int_equal(shop_create(fixture, "A", "base", "hub/library/web", "1.0").status, OK);
    assert_int_equal(shop_commit(fixture, "A").status, OK);
    result = shop_create(fixture, "B", "back", "base/web", "1.0");
    assert_int_equal(result.status, ERROR_INVALID);
    assert_non_null(strstr(result.text, "belongs to the remote hub"));
}

/* Nobody could pull what stands below a virtual's name. */
static void test_virtual__takes_no_promotions(void **state)
{
    struct catalog_fixture *fixture = *state;
    char memory[PROMOTION_ID_SIZE + 1];
    struct shop_result result;
    struct buffer command;
    struct command_id id;

    begin(fixture);
    (void)cache_one(fixture, "hub/library/web", "web", "1.0");
    assert_int_equal(put_virtual(fixture, "base", "apps", NULL, NULL), OK);
    result = shop_create(fixture, "A", "base", "hub/library/web", "1.0");
    assert_int_equal(result.status, ERROR_INVALID);
    assert_non_null(strstr(result.text, "the virtual repository base"));
    command = fixture_command();
    id = fixture_id(fixture);
    command_stage_import(&command, &id, text_of("admin"), shop_id("B", memory),
                         &(struct import_request){text_of("hub/library/web"), text_of("base/web")});
    assert_int_equal(fixture_apply(fixture, &command), ERROR_INVALID);
    assert_non_null(strstr(fixture->result.why.text, "the virtual repository base"));
}

/* Later levels do not let a stage overlap a remote or a virtual repository. */
static int old_setup(void **state)
{
    *state = memory_zero(sizeof(struct catalog_fixture));
    shop_open_at(*state, LEVEL_6);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_remote__images_leave_by_promotion, old_setup,
                                        shop_teardown),
        cmocka_unit_test_setup_teardown(test_remote__takes_no_promotions, old_setup, shop_teardown),
        cmocka_unit_test_setup_teardown(test_virtual__takes_no_promotions, old_setup,
                                        shop_teardown),
    };

    return cmocka_run_group_tests_name("promotion/remotes", tests, NULL, NULL);
}
