/* Promotions into a stage that is read-only wait for its end. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/record/promotion.h"
#include "store/catalog/changes.h"
#include "store/catalog/command.h"
#include "store/catalog/content/read_only.h"
#include "store/catalog/table.h"
#include "tests/lib/promotion_fixture.h"

static void switch_mode(struct catalog_fixture *fixture, bool is_on)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    if (is_on) {
        command_read_only_put(&command, &id, text_of("admin"), text_of("test/**"),
                              text_of("back at 9"));
    } else {
        command_read_only_delete(&command, &id, text_of("admin"), text_of("test/**"));
    }
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static void test_read_only__a_promotion_waits_for_its_end(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct shop_result result;
    struct digest tagged;
    uint64_t before;

    (void)fixture_image(fixture, "dev/shop/web", "web-1", "1.0");
    assert_int_equal(shop_create(fixture, "A", "test", "dev/shop/web", "1.0").status, OK);
    switch_mode(fixture, true);
    before = catalog_last_change(fixture->catalog, TABLE_TAGS);
    result = shop_commit(fixture, "A");
    assert_int_equal(result.error, ERROR_DENIED);
    assert_non_null(strstr(result.text, "back at 9"));
    assert_int_equal(shop_state(fixture, "A"), PROMOTION_OPEN);
    /* Not even changes that were undone: they would wake the promoter. */
    assert_int_equal(catalog_last_change(fixture->catalog, TABLE_TAGS), before);
    switch_mode(fixture, false);
    assert_int_equal(shop_commit(fixture, "A").status, OK);
    assert_int_equal(shop_tag(fixture, "test/shop/web", "1.0", &tagged), OK);
}

#define SHOP_TEST(name) cmocka_unit_test_setup_teardown(name, shop_setup, shop_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        SHOP_TEST(test_read_only__a_promotion_waits_for_its_end),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
