/* Which exceptions the API accepts during an upgrade. */

#include "node/api/operation.h"
#include "node/api/scans/exceptions.h"
#include "node/api/setting.h"
#include "promotion/changes/exception_commands.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"
#include "store/catalog/scans/exceptions.h"
#include "tests/lib/finding_fixture.h"

/* Requests and settings files share this handler. */
static enum error request(struct catalog_fixture *fixture, const char *package, struct reason *why)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    struct catalog_txn txn;
    json_t *body = json_pack("{s:s, s:s, s:s, s:s, s:s}", "vulnerability", "CVE-1", "repositories",
                             "other/**", "package", package, "reason", "unused", "until",
                             "2099-01-31");
    enum error error;

    catalog_read(fixture->catalog, &txn);
    error = exception_handler.put(&(struct api_call){.txn = &txn,
                                                     .actor = text_of("admin"),
                                                     .name = text_of("e"),
                                                     .body = body,
                                                     .command = &command,
                                                     .id = &id,
                                                     .why = why});
    catalog_read_end(&txn);
    json_decref(body);
    buffer_release(&command);
    return error;
}

/* As a node of the last release stores it. */
static void store(struct catalog_fixture *fixture, const char *package)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_exception_put(&command, &id, text_of("admin"),
                          &(struct exception_record){.name = text_of("e"),
                                                     .vulnerability = text_of("CVE-1"),
                                                     .repositories = text_of("other/**"),
                                                     .package = text_of(package),
                                                     .reason = text_of("unused"),
                                                     .until_ms = HOUR_MS});
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static void test_put__refuses_a_new_package_url_until_the_upgrade_is_finished(void **)
{
    struct catalog_fixture fixture;
    struct reason why;

    shop_open_at(&fixture, LEVEL_11);
    assert_int_equal(request(&fixture, "lodash", &why), OK);
    assert_int_equal(request(&fixture, "pkg:npm/lodash", &why), ERROR_UNSUPPORTED);
    assert_non_null(strstr(why.text, "finish the upgrade"));
    store(&fixture, "pkg:npm/lodash");
    assert_int_equal(request(&fixture, "pkg:npm/lodash", &why), OK);
    assert_int_equal(request(&fixture, "PKG:npm/other", &why), ERROR_UNSUPPORTED);
    shop_announce(&fixture, 1, LEVEL_12);
    shop_announce(&fixture, 2, LEVEL_12);
    assert_int_equal(request(&fixture, "pkg:npm/other", &why), OK);
    fixture_release(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_put__refuses_a_new_package_url_until_the_upgrade_is_finished),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
