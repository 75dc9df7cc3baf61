/* Tags in the order of their versions. */

#include "base/bytes.h"
#include "node/api/lists/versions.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/newest.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"
#include "tests/lib/catalog_fixture.h"

struct names {
    char text[256];
    size_t n, max;
};

static void add_names(struct names *names, const struct versions *versions, const char *after)
{
    struct bytes tag;

    VERSION_FOR_EACH (tag, versions, text_of(after)) {
        size_t used = strlen(names->text);

        snprintf(names->text + used, sizeof names->text - used, "%s" BYTES_FMT, used > 0 ? " " : "",
                 BYTES_ARG(tag));
        if (++names->n >= names->max) {
            return;
        }
    }
}

static void check(struct catalog_fixture *fixture, const char *after, size_t max,
                  const char *expected)
{
    struct names names = {.max = max};
    struct versions *versions;
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    versions = versions_open(&txn, text_of("dev/web"));
    add_names(&names, versions, after);
    versions_close(versions);
    catalog_read_end(&txn);
    assert_string_equal(names.text, expected);
}

static void test_versions__the_highest_comes_first(void **)
{
    static const char *const tags[] = {"1.9.0",       "main",        "1.10.0",
                                       "v2.0.0-rc.1", "2026.12.24",  "1.9",
                                       "dev-build",   "1.10.0-rc.2", "1.10.0-rc.10"};
    struct catalog_fixture fixture;

    fixture_init(&fixture);
    check(&fixture, "", 100, "");
    for (size_t i = 0; i < sizeof tags / sizeof tags[0]; i++) {
        (void)fixture_image(&fixture, "dev/web", "one", tags[i]);
    }
    check(&fixture, "", 100,
          "2026.12.24 v2.0.0-rc.1 1.10.0 1.10.0-rc.10 1.10.0-rc.2 1.9 1.9.0 dev-build main");
    check(&fixture, "1.10.0", 2, "1.10.0-rc.10 1.10.0-rc.2");
    check(&fixture, "1.9.5", 2, "1.9 1.9.0"); /* It was deleted between two pages. */
    check(&fixture, "main", 2, "");
    fixture_end(&fixture);
}

static void test_versions__many_come_in_pages(void **)
{
    struct catalog_fixture fixture;
    char tag[16], expected[64];

    fixture_init(&fixture);
    for (unsigned i = 0; i < 40; i++) {
        snprintf(tag, sizeof tag, "1.%u", i * 7 % 40);
        (void)fixture_image(&fixture, "dev/web", "one", tag);
    }
    check(&fixture, "", 4, "1.39 1.38 1.37 1.36");
    for (unsigned i = 39; i >= 4; i--) {
        snprintf(tag, sizeof tag, "1.%u", i);
        snprintf(expected, sizeof expected, "1.%u 1.%u 1.%u 1.%u", i - 1, i - 2, i - 3, i - 4);
        check(&fixture, tag, 4, expected);
    }
    check(&fixture, "1.2", 4, "1.1 1.0");
    fixture_end(&fixture);
}

/* Check a page as it is selected in repositories that are too large to be sorted whole. */
static void check_page(struct catalog_fixture *fixture, const char *part, const char *after,
                       size_t n, const char *expected)
{
    struct names names = {.max = 100};
    struct versions *versions;
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    versions = versions_select(&txn, text_of("dev/web"), text_of(part), text_of(after), n);
    add_names(&names, versions, after);
    versions_close(versions);
    catalog_read_end(&txn);
    assert_string_equal(names.text, expected);
}

static void test_versions__a_page_is_selected_alone(void **)
{
    struct catalog_fixture fixture;
    char tag[80], expected[64];

    fixture_init(&fixture);
    check_page(&fixture, "", "", 3, "");
    for (unsigned i = 0; i < 40; i++) {
        snprintf(tag, sizeof tag, "1.%u", i * 7 % 40);
        (void)fixture_image(&fixture, "dev/web", "one", tag);
    }
    snprintf(tag, sizeof tag, "sha256-%064u.sig", 1u);
    (void)fixture_image(&fixture, "dev/web", "one", tag);
    check_page(&fixture, "", "", 3, "1.39 1.38 1.37");
    for (unsigned i = 39; i >= 3; i--) {
        snprintf(tag, sizeof tag, "1.%u", i);
        snprintf(expected, sizeof expected, "1.%u 1.%u 1.%u", i - 1, i - 2, i - 3);
        check_page(&fixture, "", tag, 3, expected);
    }
    check_page(&fixture, "", "1.2", 3, "1.1 1.0");
    check_page(&fixture, "", "1.0", 3, "");
    check_page(&fixture, "5", "1.35", 2, "1.25 1.15");
    check_page(&fixture, "", "1.3", 1, "1.2");
    check(&fixture, "1.1", 9, "1.0"); /* Signatures are left out there, too. */
    fixture_end(&fixture);
}

static void delete_tag(struct catalog_fixture *fixture, const char *tag)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_tag_delete(&command, &id, text_of("admin"), text_of("dev/web"), text_of(tag), NULL);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static struct versions *open_web(struct catalog_fixture *fixture)
{
    struct versions *versions;
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    versions = versions_open(&txn, text_of("dev/web"));
    catalog_read_end(&txn);
    return versions;
}

/* Pages share what was sorted once, until a tag comes or goes. */
static void test_versions__pages_follow_changes(void **)
{
    struct catalog_fixture fixture;
    static const char *const tags[] = {"1", "2", "3", "4"};
    struct versions *first, *second;

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_6);
    for (size_t i = 0; i < sizeof tags / sizeof tags[0]; i++) {
        (void)fixture_image(&fixture, "dev/web", "one", tags[i]);
    }
    first = open_web(&fixture);
    (void)fixture_image(&fixture, "dev/api", "other", "1");
    second = open_web(&fixture);
    assert_ptr_equal(first, second);
    check(&fixture, "", 9, "4 3 2 1");
    delete_tag(&fixture, "2");
    check(&fixture, "", 9, "4 3 1");
    (void)fixture_image(&fixture, "dev/web", "one", "5");
    check(&fixture, "", 9, "5 4 3 1"); /* As many as at first. */
    delete_tag(&fixture, "5");
    check(&fixture, "", 9, "4 3 1");
    versions_close(first);
    versions_close(second);
    fixture_end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_versions__the_highest_comes_first),
        cmocka_unit_test(test_versions__many_come_in_pages),
        cmocka_unit_test(test_versions__a_page_is_selected_alone),
        cmocka_unit_test(test_versions__pages_follow_changes),
    };

    return cmocka_run_group_tests_name("node/versions", tests, NULL, NULL);
}
