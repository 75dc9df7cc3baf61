/* read-only.put, read-only.delete, and which commands they stop. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/deleted.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/read_only.h"
#include "store/catalog/content/renames.h"
#include "store/catalog/content/tag_expiries.h"
#include "store/catalog/replay.h"
#include "store/catalog/repositories/manifest_commands.h"
#include "store/catalog/table.h"
#include "tests/lib/catalog_fixture.h"

static void begin(struct catalog_fixture *fixture)
{
    fixture_init(fixture);
    fixture_set_level(fixture, LEVEL_6);
}

static enum error set(struct catalog_fixture *fixture, const char *glob, const char *text)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_read_only_put(&command, &id, text_of("admin"), text_of(glob), text_of(text));
    return fixture_apply(fixture, &command);
}

static enum error lift(struct catalog_fixture *fixture, const char *glob)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_read_only_delete(&command, &id, text_of("admin"), text_of(glob));
    return fixture_apply(fixture, &command);
}

static enum error delete_tag(struct catalog_fixture *fixture, const char *repository,
                             const char *tag)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_tag_delete(&command, &id, text_of("ci"), text_of(repository), text_of(tag), NULL);
    return fixture_apply(fixture, &command);
}

static enum error expire_tag(struct catalog_fixture *fixture, const char *repository,
                             const char *tag)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    const struct bytes tags[] = {text_of(tag)};

    command_tag_expire(&command, &id, text_of("ci"), text_of(repository), tags, 1, NULL, 60000);
    return fixture_apply(fixture, &command);
}

static void test_read_only__clients_change_nothing_and_read_the_text(void **)
{
    struct catalog_fixture fixture;
    struct digest image, found;

    begin(&fixture);
    image = fixture_image(&fixture, "dev/web", "one", "1.0");
    assert_int_equal(set(&fixture, "dev/**", "we move, back at 9"), OK);
    assert_int_equal(fixture_blob(&fixture, "dev/web", "a new layer"), ERROR_DENIED);
    assert_non_null(strstr(fixture.result.why.text, "dev/web is read-only: we move, back at 9"));
    assert_int_equal(delete_tag(&fixture, "dev/web", "1.0"), ERROR_DENIED);
    assert_int_equal(expire_tag(&fixture, "dev/web", "1.0"), ERROR_DENIED);
    assert_int_equal(fixture_delete_manifest(&fixture, "dev/web", &image), ERROR_DENIED);
    assert_int_equal(fixture_tag(&fixture, "dev/web", "1.0", &found), OK);
    assert_true(digest_equal(&found, &image));
    assert_int_equal(fixture_blob(&fixture, "other/web", "a new layer"), OK);
    assert_int_equal(lift(&fixture, "dev/**"), OK);
    assert_int_equal(fixture_blob(&fixture, "dev/web", "a new layer"), OK);
    assert_int_equal(delete_tag(&fixture, "dev/web", "1.0"), OK);
    fixture_end(&fixture);
}

static enum error rename_to(struct catalog_fixture *fixture, const char *from, const char *to)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_repository_rename(&command, &id, text_of("admin"), text_of(from), text_of(to), 0, NULL);
    return fixture_apply(fixture, &command);
}

static void test_read_only__nothing_comes_back_or_gets_another_name(void **)
{
    struct catalog_fixture fixture;
    struct buffer command;
    struct command_id id;
    struct digest image;

    begin(&fixture);
    image = fixture_image(&fixture, "dev/web", "one", "1.0");
    (void)fixture_image(&fixture, "dev/web", "two", "2.0");
    assert_int_equal(fixture_delete_manifest(&fixture, "dev/web", &image), OK);
    assert_int_equal(set(&fixture, "dev/**", ""), OK);
    command = fixture_command();
    id = fixture_id(&fixture);
    command_undelete(&command, &id, text_of("ci"), text_of("dev/web"), text_of(""), &image);
    assert_int_equal(fixture_apply(&fixture, &command), ERROR_DENIED);
    assert_int_equal(rename_to(&fixture, "dev/web", "team/site"), ERROR_DENIED);
    assert_int_equal(lift(&fixture, "dev/**"), OK);
    assert_int_equal(rename_to(&fixture, "dev/web", "team/site"), OK);
    fixture_end(&fixture);
}

static void test_read_only__of_several_patterns_the_one_with_a_text_speaks(void **)
{
    struct catalog_fixture fixture;
    struct read_only found;
    struct catalog_txn txn;

    begin(&fixture);
    assert_int_equal(set(&fixture, READ_ONLY_ALL, ""), OK);
    assert_int_equal(set(&fixture, "dev/*", "moved to the new site"), OK);
    catalog_read(fixture.catalog, &txn);
    assert_true(catalog_is_read_only(&txn, text_of("dev/web"), &found));
    assert_true(bytes_equal_string(found.text, "moved to the new site"));
    assert_true(bytes_equal_string(found.actor, "admin"));
    assert_true(catalog_is_read_only(&txn, text_of("prod/shop/web"), &found));
    assert_true(bytes_equal_string(found.glob, READ_ONLY_ALL));
    catalog_read_end(&txn);
    assert_int_equal(fixture_blob(&fixture, "prod/shop/web", "x"), ERROR_DENIED);
    assert_non_null(strstr(fixture.result.why.text, "admin has switched off"));
    fixture_end(&fixture);
}

static void test_read_only__what_is_set_is_checked(void **)
{
    struct catalog_fixture fixture;
    char name[32];

    begin(&fixture);
    assert_int_equal(set(&fixture, "", "all"), ERROR_INVALID);
    assert_int_equal(lift(&fixture, "dev/**"), ERROR_NOT_FOUND);
    for (unsigned i = 0; i < READ_ONLY_MAX; i++) {
        snprintf(name, sizeof name, "team%u/**", i);
        assert_int_equal(set(&fixture, name, ""), OK);
    }
    assert_int_equal(set(&fixture, "one/more", ""), ERROR_DENIED);
    assert_int_equal(set(&fixture, "team1/**", "another text"), OK);
    fixture_end(&fixture);
}

static void test_read_only__needs_its_level(void **)
{
    struct catalog_fixture fixture;

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_5);
    assert_int_equal(set(&fixture, "dev/**", ""), ERROR_UNSUPPORTED);
    assert_int_equal(fixture_blob(&fixture, "dev/web", "a layer"), OK);
    fixture_end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_read_only__clients_change_nothing_and_read_the_text),
        cmocka_unit_test(test_read_only__nothing_comes_back_or_gets_another_name),
        cmocka_unit_test(test_read_only__of_several_patterns_the_one_with_a_text_speaks),
        cmocka_unit_test(test_read_only__what_is_set_is_checked),
        cmocka_unit_test(test_read_only__needs_its_level),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
