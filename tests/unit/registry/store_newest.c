/* Tags and repositories, the newest first; and images by their commit. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/commits.h"
#include "store/catalog/content/migrations/tag_order.h"
#include "store/catalog/content/newest.h"
#include "store/catalog/replay.h"
#include "store/catalog/repositories/manifest_commands.h"
#include "store/catalog/table.h"
#include "tests/lib/catalog_fixture.h"

#include <stdio.h>
#include <string.h>

#define REPO "dev/a"

/* A walk, as "v3 v2 v1". */
struct listing {
    char text[400];
    size_t left;
    struct newest_place last;
};

/* False: this step has enough. */
static bool list_place(struct listing *listing, const struct newest_place *place)
{
    size_t used = strlen(listing->text);

    snprintf(listing->text + used, sizeof listing->text - used, "%s" BYTES_FMT, used > 0 ? " " : "",
             BYTES_ARG(place->name));
    listing->last = *place;
    return --listing->left > 0;
}

/* In steps of n, each from the last place of the one before. */
static void check_tags(struct catalog_fixture *fixture, size_t n, const char *expected)
{
    struct listing listing = {.left = n};
    struct catalog_txn txn;
    size_t before;

    catalog_read(fixture->catalog, &txn);
    do {
        struct newest_place place;

        before = strlen(listing.text);
        listing.left = n;
        NEWEST_TAG_FOR_EACH (place, &txn, text_of(REPO), &listing.last) {
            if (!list_place(&listing, &place)) {
                break;
            }
        }
    } while (strlen(listing.text) > before);
    catalog_read_end(&txn);
    assert_string_equal(listing.text, expected);
}

static void check_repositories(struct catalog_fixture *fixture, size_t n, const char *expected)
{
    struct listing listing = {.left = n};
    struct catalog_txn txn;
    size_t before;

    catalog_read(fixture->catalog, &txn);
    do {
        struct newest_place place;

        before = strlen(listing.text);
        listing.left = n;
        NEWEST_REPOSITORY_FOR_EACH (place, &txn, &listing.last) {
            if (!list_place(&listing, &place)) {
                break;
            }
        }
    } while (strlen(listing.text) > before);
    catalog_read_end(&txn);
    assert_string_equal(listing.text, expected);
}

static void tag_delete(struct catalog_fixture *fixture, const char *repository, const char *tag)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_tag_delete(&command, &id, text_of("ci"), text_of(repository), text_of(tag), NULL);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static void test_newest__tags_are_in_the_order_of_their_last_change(void **)
{
    struct catalog_fixture fixture;

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_6);
    fixture_image(&fixture, REPO, "one", "z");
    fixture_image(&fixture, REPO, "two", "a");
    fixture_image(&fixture, REPO, "three", "m");
    fixture_image(&fixture, "dev/b", "four", "other");
    check_tags(&fixture, 100, "m a z");
    check_tags(&fixture, 1, "m a z");
    fixture_image(&fixture, REPO, "two", "z"); /* Moves it. */
    fixture_image(&fixture, REPO, "two", "a"); /* Changes nothing. */
    check_tags(&fixture, 2, "z m a");
    tag_delete(&fixture, REPO, "m");
    check_tags(&fixture, 2, "z a");
    fixture_release(&fixture);
}

/* Those from before the order are all older than the others, and mix with them in no other way. */
static void test_newest__tags_from_before_the_order_come_after_it(void **)
{
    struct catalog_fixture fixture;

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_6 - 1);
    fixture_image(&fixture, REPO, "one", "b");
    fixture_image(&fixture, REPO, "two", "a");
    fixture_image(&fixture, REPO, "three", "c");
    check_tags(&fixture, 2, "c a b");
    fixture_set_level(&fixture, LEVEL_6);
    check_tags(&fixture, 1, "c a b");
    fixture_image(&fixture, REPO, "four", "new");
    fixture_image(&fixture, REPO, "four", "b");
    check_tags(&fixture, 100, "b new c a");
    check_tags(&fixture, 1, "b new c a");
    check_tags(&fixture, 3, "b new c a");
    tag_delete(&fixture, REPO, "c");
    check_tags(&fixture, 3, "b new a");
    fixture_release(&fixture);
}

/* As the leader does it after the level has risen. */
static unsigned bring_into_order(struct catalog_fixture *fixture)
{
    struct catalog_txn txn;
    unsigned steps = 0;
    bool is_due = true;

    while (is_due) {
        struct buffer command = fixture_command();
        struct command_id id = fixture_id(fixture);

        command_tag_order(&command, &id, text_of("caisson"));
        assert_int_equal(fixture_apply(fixture, &command), OK);
        catalog_read(fixture->catalog, &txn);
        is_due = catalog_order_is_due(&txn);
        catalog_read_end(&txn);
        steps++;
    }
    return steps;
}

static void test_newest__the_leader_brings_old_tags_into_the_order(void **)
{
    struct catalog_fixture fixture;
    struct catalog_txn txn;
    char tag[16];

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_6 - 1);
    for (unsigned i = 0; i < 300; i++) { /* More than one command takes. */
        snprintf(tag, sizeof tag, "t%u", i);
        fixture_image(&fixture, "dev/many", tag, tag);
    }
    fixture_image(&fixture, REPO, "one", "b");
    fixture_image(&fixture, REPO, "two", "a");
    fixture_set_level(&fixture, LEVEL_6);
    fixture_image(&fixture, REPO, "three", "new");
    check_repositories(&fixture, 1, "dev/a dev/many");
    assert_int_equal(bring_into_order(&fixture), 2);
    check_tags(&fixture, 1, "new a b");
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(table_count(&txn, TABLE_TAG_ORDER), 303);
    assert_int_equal(table_count(&txn, TABLE_REPOSITORY_ORDER), 2);
    catalog_read_end(&txn);
    fixture_image(&fixture, REPO, "four", "b");
    tag_delete(&fixture, REPO, "new");
    check_tags(&fixture, 1, "b a");
    tag_delete(&fixture, "dev/many", "t299");
    check_repositories(&fixture, 1, "dev/a dev/many");
    assert_int_equal(bring_into_order(&fixture), 1); /* Another leader asks once more. */
    fixture_release(&fixture);
}

/* Nobody has to do anything in a cluster that was made with this level. */
static void test_newest__an_empty_catalog_is_in_order(void **)
{
    struct catalog_fixture fixture;
    struct catalog_txn txn;

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_6);
    fixture_image(&fixture, REPO, "one", "a");
    catalog_read(fixture.catalog, &txn);
    assert_false(catalog_order_is_due(&txn));
    catalog_read_end(&txn);
    check_tags(&fixture, 1, "a");
    fixture_release(&fixture);
}

static void test_newest__repositories_are_in_the_order_of_their_newest_tag(void **)
{
    struct catalog_fixture fixture;

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_6 - 1);
    fixture_image(&fixture, "old/b", "one", "1");
    fixture_image(&fixture, "old/a", "two", "1");
    fixture_set_level(&fixture, LEVEL_6);
    fixture_image(&fixture, "dev/z", "three", "1");
    fixture_image(&fixture, "dev/a", "four", "1");
    check_repositories(&fixture, 100, "dev/a dev/z old/a old/b");
    check_repositories(&fixture, 1, "dev/a dev/z old/a old/b");
    fixture_image(&fixture, "dev/z", "five", "2");
    fixture_image(&fixture, "old/b", "five", "2");
    check_repositories(&fixture, 3, "old/b dev/z dev/a old/a");
    /* Its newest tag is older then. */
    tag_delete(&fixture, "dev/z", "2");
    check_repositories(&fixture, 1, "old/b dev/a dev/z old/a");
    fixture_release(&fixture);
}

/* --- commits ---------------------------------------------------------------------------------- */

#define COMMIT "8c3f1d2e4b5a69788c3f1d2e4b5a69788c3f1d2e"

static enum error note(struct catalog_fixture *fixture, const struct digest *digest,
                       const char *commit)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_image_commit(&command, &id, text_of("caisson"), digest, text_of(commit));
    return fixture_apply(fixture, &command);
}

static size_t count(struct catalog_fixture *fixture, const char *prefix)
{
    struct catalog_txn txn;
    struct digest digest;
    struct bytes commit;
    size_t n = 0;

    catalog_read(fixture->catalog, &txn);
    COMMIT_FOR_EACH (commit, digest, &txn, text_of(prefix)) {
        n++;
    }
    catalog_read_end(&txn);
    return n;
}

static void test_commits__images_are_found_by_the_beginning_of_one(void **)
{
    struct catalog_fixture fixture;
    struct digest one, two;
    struct catalog_txn txn;
    struct bytes commit;

    fixture_init(&fixture);
    one = fixture_image(&fixture, REPO, "one", "1");
    two = fixture_image(&fixture, REPO, "two", "2");
    assert_int_equal(note(&fixture, &one, COMMIT), ERROR_UNSUPPORTED);
    fixture_set_level(&fixture, LEVEL_6);
    assert_int_equal(note(&fixture, &one, COMMIT), OK);
    assert_int_equal(note(&fixture, &two, COMMIT), OK);
    assert_int_equal(count(&fixture, "8c3f1d2"), 2);
    assert_int_equal(count(&fixture, COMMIT), 2);
    assert_int_equal(count(&fixture, "8c3f1d3"), 0);
    /* The first that was noted stays. */
    assert_int_equal(note(&fixture, &one, "0123456789"), OK);
    assert_int_equal(count(&fixture, "0123"), 0);
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(catalog_commit_of(&txn, &one, &commit), OK);
    assert_true(bytes_equal_string(commit, COMMIT));
    catalog_read_end(&txn);
    fixture_release(&fixture);
}

static void test_commits__refuses_what_is_none(void **)
{
    static const char too_long[] =
        "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0";
    static const char *const wrong[] = {"",           "abc123",           "main",
                                        "ABCDEF0123", "v1.0-12-gabcdef0", too_long};
    struct catalog_fixture fixture;
    struct digest image, unknown = digest_of_text("nothing");

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_6);
    image = fixture_image(&fixture, REPO, "one", "1");
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        assert_int_equal(note(&fixture, &image, wrong[i]), ERROR_INVALID);
    }
    assert_int_equal(note(&fixture, &unknown, COMMIT), ERROR_MANIFEST_UNKNOWN);
    assert_int_equal(count(&fixture, ""), 0);
    fixture_release(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_newest__tags_are_in_the_order_of_their_last_change),
        cmocka_unit_test(test_newest__tags_from_before_the_order_come_after_it),
        cmocka_unit_test(test_newest__the_leader_brings_old_tags_into_the_order),
        cmocka_unit_test(test_newest__an_empty_catalog_is_in_order),
        cmocka_unit_test(test_newest__repositories_are_in_the_order_of_their_newest_tag),
        cmocka_unit_test(test_commits__images_are_found_by_the_beginning_of_one),
        cmocka_unit_test(test_commits__refuses_what_is_none),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
