/* Mirrors by schedule in the catalog: settings, how far they are, and what they keep. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "store/catalog/cached/evictions.h"
#include "store/catalog/cached/remote_commands.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/mirrors/mirrored.h"
#include "store/catalog/mirrors/mirrors.h"
#include "store/catalog/mirrors/receipts.h"
#include "store/catalog/remotes/mirror_settings.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"
#include "tests/lib/catalog_fixture.h"
#include "tests/lib/mirror_fixture.h"
#include "tests/lib/remote_fixture.h"

#include <stdio.h>
#include <string.h>

#define WEB              "hub/library/web"
#define NAMED            "{\"remote\":\"hub\",\"repositories\":[\"library/web\",\"library/db\"]}"
#define PATTERN_SETTINGS "{\"remote\":\"hub\",\"repositories\":[\"library/*\"]}"

/* --- settings --------------------------------------------------------------------------------- */

static void test_settings__survive_writing(void **)
{
    static const char all[] =
        "{\"budget\":50,\"every_ms\":3600000,\"follow\":true,\"platforms\":[\"linux/arm/v7\"],"
        "\"remote\":\"hub\",\"repositories\":[\"library/web\",\"team/**\"],\"tags\":{\"deny\":"
        "[\"*-rc*\"],\"match\":[\"v1.*\"],\"newest\":5}}";
    struct mirror_settings settings;
    struct buffer written;
    struct reason why = {""};

    assert_int_equal(mirror_settings_read(text_of(all), &settings, &why), OK);
    buffer_init(&written, 4096);
    mirror_settings_write(&written, &settings);
    assert_string_equal(buffer_string(&written), all);
    assert_true(mirror_has_patterns(&settings));
    assert_true(mirror_names(&settings, text_of("team/a/b")));
    assert_true(mirror_names(&settings, text_of("library/web")));
    assert_false(mirror_names(&settings, text_of("library/website")));
    mirror_settings_release(&settings);
    buffer_release(&written);
}

static void test_settings__that_are_refused(void **)
{
    static const char *const wrong[] = {
        "{}",
        "[]",
        "{\"remote\":\"hub\"}",
        "{\"remote\":\"hub\",\"repositories\":[]}",
        "{\"remote\":\"hub\",\"repositories\":[\"/web\"]}",
        "{\"remote\":\"hub\",\"repositories\":[\"Web\"]}",
        "{\"remote\":\"hub\",\"repositories\":[\"a//b\"]}",
        "{\"repositories\":[\"web\"]}",
        "{\"remote\":\"hub\",\"repositories\":[\"web\"],\"every\":\"1h\"}",
        "{\"remote\":\"hub\",\"repositories\":[\"web\"],\"every_ms\":1}",
        "{\"remote\":\"hub\",\"repositories\":[\"web\"],\"budget\":0}",
        "{\"remote\":\"hub\",\"repositories\":[\"web\"],\"follow\":\"yes\"}",
        "{\"remote\":\"hub\",\"repositories\":[\"web\"],\"platforms\":[\"amd64\"]}",
        "{\"remote\":\"hub\",\"repositories\":[\"web\"],\"platforms\":[\"linux/\"]}",
        "{\"remote\":\"hub\",\"repositories\":[\"web\"],\"tags\":[\"v1\"]}",
        "{\"remote\":\"hub\",\"repositories\":[\"web\"],\"tags\":{\"newest\":0}}",
        "{\"remote\":\"hub\",\"repositories\":[\"web\"],\"tags\":{\"latest\":5}}",
    };

    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        struct mirror_settings settings;
        struct reason why = {""};

        if (mirror_settings_read(text_of(wrong[i]), &settings, &why) != ERROR_INVALID) {
            fail_msg("%s is taken", wrong[i]);
        }
        assert_string_not_equal(why.text, "");
    }
}

/* --- mirror.put ------------------------------------------------------------------------------- */

/* What the mirrors look at. */
static void expect_repositories(struct catalog_fixture *fixture, const char *expected)
{
    struct mirrored record;
    struct catalog_txn txn;
    char text[512] = "";

    catalog_read(fixture->catalog, &txn);
    MIRRORED_FOR_EACH (record, &txn) {
        size_t used = strlen(text);

        snprintf(text + used, sizeof text - used, "%s" BYTES_FMT, used > 0 ? " " : "",
                 BYTES_ARG(record.repository));
    }
    catalog_read_end(&txn);
    assert_string_equal(text, expected);
}

static void test_put__begins_with_what_is_named(void **)
{
    struct catalog_fixture fixture;
    struct mirror_sync done = {.repository = text_of(WEB), .began_ms = 7};
    struct mirrored record;
    struct catalog_txn txn;

    mirror_fixture_init(&fixture);
    assert_int_equal(put_mirror(&fixture, "nightly", NAMED), OK);
    expect_repositories(&fixture, "hub/library/db hub/library/web");
    assert_int_equal(record_sync(&fixture, &done), OK);
    assert_int_equal(put_mirror(&fixture, "nightly", PATTERN_SETTINGS), OK);
    expect_repositories(&fixture, "/ hub/library/db hub/library/web"); /* The pattern names both. */
    assert_int_equal(
        put_mirror(&fixture, "nightly", "{\"remote\":\"hub\",\"repositories\":[\"library/web\"]}"),
        OK);
    expect_repositories(&fixture, WEB);
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(catalog_mirrored_one(&txn, text_of(WEB), text_of("nightly"), &record), OK);
    assert_int_equal(record.good_ms, 7); /* New settings forget nothing. */
    catalog_read_end(&txn);
    fixture_end(&fixture);
}

static void test_put__what_is_refused(void **)
{
    struct catalog_fixture fixture;

    remote_fixture_init(&fixture);
    assert_int_equal(put_mirror(&fixture, "nightly", NAMED), ERROR_UNSUPPORTED); /* Level 5. */
    fixture_set_level(&fixture, LEVEL_6);
    assert_int_equal(put_mirror(&fixture, "night/ly", NAMED), ERROR_INVALID);
    assert_int_equal(put_mirror(&fixture, "nightly", "{}"), ERROR_INVALID);
    assert_int_equal(
        put_mirror(&fixture, "nightly", "{\"remote\":\"none\",\"repositories\":[\"web\"]}"),
        ERROR_NOT_FOUND);
    assert_int_equal(put_remote(&fixture, "hub",
                                "{\"upstream\":\"https://registry.test\",\"allow\":[\"team/*\"]}"),
                     OK);
    assert_int_equal(put_mirror(&fixture, "nightly", NAMED), ERROR_INVALID);
    expect_repositories(&fixture, "");
    fixture_end(&fixture);
}

static void test_delete__forgets_all_but_the_images(void **)
{
    struct catalog_fixture fixture;
    struct buffer command;
    struct command_id id;
    struct digest web;

    mirror_fixture_init(&fixture);
    web = cache_one(&fixture, WEB, "one", "1");
    assert_int_equal(put_mirror(&fixture, "nightly", PATTERN_SETTINGS), OK);
    command = fixture_command();
    id = fixture_id(&fixture);
    command_remote_delete(&command, &id, text_of("ann"), text_of("hub"));
    assert_int_equal(fixture_apply(&fixture, &command), ERROR_CONFLICT);
    command = fixture_command();
    id = fixture_id(&fixture);
    command_mirror_delete(&command, &id, text_of("ann"), text_of("nightly"));
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    expect_repositories(&fixture, "");
    assert_int_equal(fixture_manifest(&fixture, WEB, &web), OK);
    command = fixture_command();
    id = fixture_id(&fixture);
    command_remote_delete(&command, &id, text_of("ann"), text_of("hub"));
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    fixture_end(&fixture);
}

/* --- mirror.looked ---------------------------------------------------------------------------- */

static struct mirror_progress progress_of(struct catalog_fixture *fixture)
{
    struct mirror_progress progress[2];
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(catalog_mirror_progress(&txn, progress, 2), 1);
    catalog_read_end(&txn);
    assert_string_equal(progress[0].name, "nightly");
    return progress[0];
}

/* The mirror is as old as the oldest of its repositories. */
static void test_synced__says_how_far_the_mirror_is(void **)
{
    const struct mirrored_tag tags[] = {{text_of("1"), digest_of_text("one")},
                                        {.name = text_of("2")}};
    struct mirror_sync web = {.repository = text_of(WEB), .tags = tags, .n_tags = 2};
    struct mirror_sync db = {.repository = text_of("hub/library/db"),
                             .trouble = text_of("the registry is down")};
    struct catalog_fixture fixture;
    struct mirror_progress progress;
    uint64_t good_ms;

    mirror_fixture_init(&fixture);
    assert_int_equal(put_mirror(&fixture, "nightly", NAMED), OK);
    db.began_ms = good_ms = fixture.time_ms + 400;
    web.began_ms = good_ms + 100;
    assert_int_equal(record_sync(&fixture, &web), OK);
    assert_int_equal(record_sync(&fixture, &db), OK);
    progress = progress_of(&fixture);
    assert_true(progress.repositories == 2 && progress.tags == 2 && progress.failed == 1);
    assert_int_equal(progress.good_ms, 0);
    db.trouble = text_of("");
    assert_int_equal(record_sync(&fixture, &db), OK);
    progress = progress_of(&fixture);
    assert_true(progress.failed == 0 && progress.good_ms == good_ms);
    /* A failure takes nothing back. */
    db.began_ms += 500;
    db.trouble = text_of("the registry is down");
    assert_int_equal(record_sync(&fixture, &db), OK);
    assert_int_equal(progress_of(&fixture).good_ms, good_ms);
    /* Without any image, it is not complete. */
    db.trouble = text_of("");
    web.n_tags = 0;
    assert_int_equal(record_sync(&fixture, &db), OK);
    assert_int_equal(record_sync(&fixture, &web), OK);
    progress = progress_of(&fixture);
    assert_true(progress.is_empty && progress.failed == 2 && progress.good_ms == 0);
    fixture_end(&fixture);
}

static struct mirror_state state_of(struct catalog_fixture *fixture)
{
    struct mirror_state mirror;
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    catalog_mirror_state(&txn, text_of("nightly"), &mirror);
    catalog_read_end(&txn);
    return mirror;
}

/* What failed is left for the next sync, which need not ask for all attachments again. */
static void test_synced__at_all_attachments_with_trouble(void **)
{
    struct mirror_sync web = {.repository = text_of(WEB),
                              .began_ms = 500,
                              .is_whole = true,
                              .trouble = text_of("one of three is broken")};
    struct catalog_fixture fixture;
    struct mirrored record;
    struct catalog_txn txn;

    mirror_fixture_init(&fixture);
    assert_int_equal(put_mirror(&fixture, "nightly", NAMED), OK);
    assert_int_equal(record_sync(&fixture, &web), OK);
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(catalog_mirrored_one(&txn, text_of(WEB), text_of("nightly"), &record), OK);
    assert_true(record.whole_ms == 500 && record.good_ms == 0);
    catalog_read_end(&txn);
    fixture_end(&fixture);
}

static void test_synced__by_old_settings_only_pulls_count(void **)
{
    struct mirror_sync web = {.repository = text_of(WEB), .pulls = 3, .trouble = text_of("down")};
    struct mirror_sync other = {.repository = text_of("hub/library/other")};
    struct catalog_fixture fixture;

    mirror_fixture_init(&fixture);
    assert_int_equal(put_mirror(&fixture, "nightly", NAMED), OK);
    web.revision = mirror_revision(&fixture, "nightly");
    assert_int_equal(record_sync(&fixture, &other), ERROR_NOT_FOUND);
    assert_int_equal(put_mirror(&fixture, "nightly", NAMED), OK);
    assert_int_equal(record_sync(&fixture, &web), OK);
    assert_int_equal(progress_of(&fixture).failed, 0);
    assert_int_equal(state_of(&fixture).pulls, 3);
    fixture_end(&fixture);
}

static void test_synced__a_list_adds_repositories(void **)
{
    const struct bytes names[] = {text_of(WEB), text_of("hub/library/db")};
    const struct bytes foreign = text_of("hub/team/web");
    struct mirror_sync list = {
        .repository = text_of(MIRROR_LIST), .repositories = names, .n_repositories = 2};
    struct catalog_fixture fixture;

    mirror_fixture_init(&fixture);
    assert_int_equal(put_mirror(&fixture, "nightly", PATTERN_SETTINGS), OK);
    expect_repositories(&fixture, "/");
    assert_int_equal(record_sync(&fixture, &list), OK);
    expect_repositories(&fixture, "/ hub/library/db hub/library/web");
    list.n_repositories = 1; /* What the registry has no more stays. */
    assert_int_equal(record_sync(&fixture, &list), OK);
    expect_repositories(&fixture, "/ hub/library/db hub/library/web");
    list.repositories = &foreign;
    assert_int_equal(record_sync(&fixture, &list), ERROR_INVALID);
    fixture_end(&fixture);
}

/* --- what follows from it --------------------------------------------------------------------- */

static size_t evictable(struct catalog_fixture *fixture)
{
    const struct eviction_goal all = {.before_ms = UINT64_MAX, .now_ms = 1};
    struct eviction images[4];
    struct catalog_txn txn;
    size_t n;

    catalog_read(fixture->catalog, &txn);
    n = catalog_evictions(&txn, text_of("hub"), &all, images, 4);
    catalog_read_end(&txn);
    return n;
}

static void test_evict__not_what_a_mirror_names(void **)
{
    const struct mirrored_tag tag = {text_of("2"), digest_of_text("two")};
    struct mirror_sync web = {.repository = text_of(WEB), .tags = &tag, .n_tags = 1};
    struct catalog_fixture fixture;

    mirror_fixture_init(&fixture);
    (void)cache_one(&fixture, WEB, "one", "1");
    (void)cache_one(&fixture, WEB, "two", "2");
    assert_int_equal(put_mirror(&fixture, "nightly", NAMED), OK);
    assert_int_equal(evictable(&fixture), 2);
    assert_int_equal(record_sync(&fixture, &web), OK);
    assert_int_equal(evictable(&fixture), 1);
    (void)cache_one(&fixture, WEB, "three", "2"); /* The tag moves: the older image may go. */
    assert_int_equal(evictable(&fixture), 2);
    assert_int_equal(
        put_mirror(&fixture, "nightly", "{\"remote\":\"hub\",\"repositories\":[\"library/db\"]}"),
        OK);
    assert_int_equal(evictable(&fixture), 3); /* The mirror has let the repository go. */
    fixture_end(&fixture);
}

static void test_budget__is_for_a_window(void **)
{
    const struct mirror_settings settings = {.budget = 10}, boundless = {.budget = 0};
    struct mirror_sync web = {.repository = text_of(WEB), .pulls = 4};
    struct catalog_fixture fixture;
    struct mirror_state pulls;

    mirror_fixture_init(&fixture);
    fixture.time_ms = 10 * MIRROR_WINDOW_MS;
    assert_int_equal(put_mirror(&fixture, "nightly", NAMED), OK);
    assert_int_equal(record_sync(&fixture, &web), OK);
    assert_int_equal(record_sync(&fixture, &web), OK);
    pulls = state_of(&fixture);
    assert_int_equal(mirror_pulls_left(&pulls, &settings, fixture.time_ms), 2);
    assert_int_equal(mirror_pulls_left(&pulls, &settings, fixture.time_ms + MIRROR_WINDOW_MS), 10);
    assert_true(mirror_pulls_left(&pulls, &boundless, fixture.time_ms) == UINT64_MAX);
    pulls.pulls = 11;
    assert_int_equal(mirror_pulls_left(&pulls, &settings, fixture.time_ms), 0);
    fixture_end(&fixture);
}

/* --- receipts --------------------------------------------------------------------------------- */

static enum error put_receipt(struct catalog_fixture *fixture, const struct receipt *receipt)
{
    const struct digest images[] = {digest_of_text("one"), digest_of_text("two")};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_mirror_receipt(&command, &id, text_of("node/1"), receipt, images, 2);
    return fixture_apply(fixture, &command);
}

static bool has_receipt(struct catalog_fixture *fixture, const char *id)
{
    struct receipt receipt;
    struct catalog_txn txn;
    enum error error;

    catalog_read(fixture->catalog, &txn);
    error = catalog_receipt(&txn, text_of(id), &receipt);
    catalog_read_end(&txn);
    return error == OK;
}

static unsigned receipts_of(struct catalog_fixture *fixture, const char *image)
{
    const struct digest digest = digest_of_text(image);
    struct receipt receipt;
    struct catalog_txn txn;
    unsigned n = 0;

    catalog_read(fixture->catalog, &txn);
    RECEIPT_FOR_EACH (receipt, &txn, &digest) {
        n++;
    }
    catalog_read_end(&txn);
    return n;
}

static void test_receipts__the_oldest_make_room_and_all_end_with_the_remote(void **)
{
    static char text[RECEIPT_SIZE_MAX];
    const unsigned most = RECEIPTS_QUOTA / RECEIPT_SIZE_MAX;
    struct receipt receipt = {.remote = text_of("hub"), .envelope = bytes_of(text, sizeof text)};
    struct catalog_fixture fixture;
    char id[16];

    mirror_fixture_init(&fixture);
    memset(text, 'x', sizeof text);
    for (unsigned i = 0; i < most + 2; i++) {
        snprintf(id, sizeof id, "01A%03u", i);
        receipt.id = text_of(id);
        assert_int_equal(put_receipt(&fixture, &receipt), OK);
    }
    assert_true(has_receipt(&fixture, id) && !has_receipt(&fixture, "01A000"));
    assert_in_range(receipts_of(&fixture, "two"), most - 1, most);
    receipt.id = text_of("01A000");
    assert_int_equal(put_receipt(&fixture, &receipt), OK); /* It would be the next to go. */
    assert_false(has_receipt(&fixture, "01A000"));
    for (enum error error = OK; error == OK;) {
        struct buffer command = fixture_command();
        struct command_id command_id = fixture_id(&fixture);

        command_remote_delete(&command, &command_id, text_of("ann"), text_of("hub"));
        error = fixture_apply(&fixture, &command);
        assert_true(error == OK || error == ERROR_NOT_FOUND);
    }
    assert_false(has_receipt(&fixture, id));
    assert_int_equal(receipts_of(&fixture, "two"), 0);
    fixture_end(&fixture);
}

static void test_receipts__are_found_by_their_images(void **)
{
    const struct digest image = digest_of_text("two"), other = digest_of_text("three");
    struct receipt receipt = {
        .id = text_of("01ABC"), .remote = text_of("hub"), .envelope = text_of("{}")};
    struct catalog_fixture fixture;
    struct catalog_txn txn;
    char text[64] = "";

    mirror_fixture_init(&fixture);
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(put_receipt(&fixture, &receipt), OK);
        receipt.envelope = text_of("{\"another\": 1}"); /* The first one stays. */
    }
    catalog_read(fixture.catalog, &txn);
    RECEIPT_FOR_EACH (receipt, &txn, &other) {
        snprintf(text, sizeof text, BYTES_FMT " " BYTES_FMT, BYTES_ARG(receipt.id),
                 BYTES_ARG(receipt.envelope));
    }
    assert_string_equal(text, "");
    RECEIPT_FOR_EACH (receipt, &txn, &image) {
        snprintf(text, sizeof text, BYTES_FMT " " BYTES_FMT, BYTES_ARG(receipt.id),
                 BYTES_ARG(receipt.envelope));
    }
    assert_string_equal(text, "01ABC {}");
    assert_int_equal(catalog_receipt(&txn, text_of("01ABD"), &receipt), ERROR_NOT_FOUND);
    catalog_read_end(&txn);
    fixture_end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_settings__survive_writing),
        cmocka_unit_test(test_settings__that_are_refused),
        cmocka_unit_test(test_put__begins_with_what_is_named),
        cmocka_unit_test(test_put__what_is_refused),
        cmocka_unit_test(test_delete__forgets_all_but_the_images),
        cmocka_unit_test(test_synced__says_how_far_the_mirror_is),
        cmocka_unit_test(test_synced__at_all_attachments_with_trouble),
        cmocka_unit_test(test_synced__by_old_settings_only_pulls_count),
        cmocka_unit_test(test_synced__a_list_adds_repositories),
        cmocka_unit_test(test_evict__not_what_a_mirror_names),
        cmocka_unit_test(test_budget__is_for_a_window),
        cmocka_unit_test(test_receipts__are_found_by_their_images),
        cmocka_unit_test(test_receipts__the_oldest_make_room_and_all_end_with_the_remote),
    };

    return cmocka_run_group_tests_name("store/mirrors", tests, NULL, NULL);
}
