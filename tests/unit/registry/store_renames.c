/* New names for repositories, and the old ones as aliases. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/deleted.h"
#include "store/catalog/content/history_move.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/leases.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/newest.h"
#include "store/catalog/content/pulls.h"
#include "store/catalog/content/quota.h"
#include "store/catalog/content/renames.h"
#include "store/catalog/content/settings.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/content/wanted_copies.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"
#include "tests/lib/catalog_fixture.h"
#include "tests/lib/remote_fixture.h"

#define OLD "dev/web"
#define NEW "team/site"

#define TEST_LEASE ((enum command_kind)900)
#define TEST_HOLD  ((enum command_kind)901)

/* An open promotion needs "one". */
static void lease_apply(const struct command_context *context, struct unpacker *body,
                        struct outcome *)
{
    const struct lease lease = {.repository = text_of(OLD),
                                .digest = digest_of_text("one"),
                                .holder = text_of(LEASE_PROMOTION "7"),
                                .time_ms = context->stamp_ms,
                                .actor = context->actor};

    (void)unpack_nil(body);
    catalog_lease_put(context->txn, &lease);
}

/* Something is frozen. */
static void hold_apply(const struct command_context *context, struct unpacker *body,
                       struct outcome *)
{
    (void)unpack_nil(body);
    table_put(context->txn, TABLE_HOLDS, text_of("7"), text_of("a freeze"));
}

static const struct command_row test_rows[] = {{TEST_LEASE, "test.pin", lease_apply},
                                               {TEST_HOLD, "test.hold", hold_apply}};

static void start(struct catalog_fixture *fixture)
{
    fixture_init(fixture);
    fixture_add_rows(fixture, test_rows, 2);
    catalog_close(fixture->catalog);
    fixture_open(fixture);
    fixture_set_level(fixture, LEVEL_6);
}

static enum error rename_unless(struct catalog_fixture *fixture, const char *from, const char *to,
                                uint64_t alias_ms, const struct digest *holds)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_repository_rename(&command, &id, text_of("admin"), text_of(from), text_of(to), alias_ms,
                              holds);
    return fixture_apply(fixture, &command);
}

static enum error rename_to(struct catalog_fixture *fixture, const char *from, const char *to,
                            uint64_t alias_ms)
{
    return rename_unless(fixture, from, to, alias_ms, NULL);
}

static void set_quota(struct catalog_fixture *fixture, const char *glob, uint64_t max_bytes)
{
    const struct quota quota = {.max_bytes = max_bytes, .max_tags = QUOTA_NONE};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_quota_put(&command, &id, text_of("admin"), text_of(glob), &quota);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static uint64_t used_by(struct catalog_fixture *fixture, const char *glob)
{
    struct catalog_txn txn;
    struct usage usage;

    catalog_read(fixture->catalog, &txn);
    catalog_usage_of(&txn, text_of(glob), &usage);
    catalog_read_end(&txn);
    return usage.bytes;
}

/* A table that is new and has names of repositories in its keys belongs into the list of
 * store/catalog/content/renames.c. */
static void check_that_nothing_has_the_old_name(struct catalog_fixture *fixture)
{
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    for (int table = 0; table < TABLE_N; table++) {
        TABLE_FOR_EACH (row, &txn, (enum table)table) {
            if (memmem(row.key.data, row.key.size, OLD, strlen(OLD)) != NULL) {
                fail_msg("the table %s still has " OLD, table_name((enum table)table));
            }
        }
    }
    catalog_read_end(&txn);
}

static void test_rename__everything_comes_along(void **)
{
    static const struct newest_place first = {0, {NULL, 0}};
    const struct digest layer = digest_of_text("layer of one");
    struct newest_place place = first;
    struct bytes user = BYTES_NONE;
    struct tag_interval interval;
    struct catalog_fixture fixture;
    struct digest one, two, found;
    struct catalog_txn txn;
    uint64_t pulled_ms;
    size_t n = 0;

    start(&fixture);
    set_quota(&fixture, "dev/**", 1000);
    set_quota(&fixture, "team/**", 1000);
    one = fixture_image(&fixture, OLD, "one", "1.0");
    two = fixture_image(&fixture, OLD, "two", "1.0");
    pull(&fixture, OLD, &one);
    pulled_ms = fixture.time_ms;
    assert_int_equal(fixture_blob(&fixture, OLD, "of a push that is under way"), OK);
    assert_int_equal(rename_to(&fixture, OLD, NEW, 0), OK);
    check_that_nothing_has_the_old_name(&fixture);
    assert_int_equal(fixture_tag(&fixture, NEW, "1.0", &found), OK);
    assert_true(digest_equal(&found, &two));
    assert_int_equal(fixture_manifest(&fixture, NEW, &one), OK);
    assert_int_equal(fixture_manifest(&fixture, OLD, &one), ERROR_REPOSITORY_UNKNOWN);
    assert_true(has_link(&fixture, NEW, "of a push that is under way"));
    assert_int_equal(used_by(&fixture, "dev/**"), 0);
    assert_int_equal(used_by(&fixture, "team/**"), 2 * 28 + 27);
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(catalog_last_pull(&txn, text_of(NEW), &one), pulled_ms);
    INTERVAL_FOR_EACH (interval, &txn, text_of(NEW), text_of("1.0")) {
        n++;
    }
    assert_int_equal(n, 2);
    NEWEST_REPOSITORY_FOR_EACH (place, &txn, &first) {
        break;
    }
    assert_true(bytes_equal_string(place.name, NEW));
    CONTENT_USER_FOR_EACH (user, &txn, &layer) {
        assert_true(bytes_equal_string(user, NEW));
    }
    assert_true(user.size > 0);
    catalog_read_end(&txn);
    /* All counts are right: what no image needs any more can go. */
    assert_int_equal(fixture_delete_manifest(&fixture, NEW, &one), OK);
    assert_int_equal(fixture_delete_manifest(&fixture, NEW, &two), OK);
    assert_int_equal(fixture_unlink(&fixture, NEW, "config of one"), OK);
    fixture_end(&fixture);
}

static void set_copies(struct catalog_fixture *fixture, const char *glob, unsigned copies)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_settings_put(&command, &id, text_of("admin"), text_of(glob),
                         &(struct replication_setting){copies, 1, STORE_DISK});
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

/* 0: the cluster's number. */
static unsigned copies_of(struct catalog_fixture *fixture, const char *content)
{
    const struct digest digest = digest_of_text(content);
    struct blob_record blob;
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(catalog_blob(&txn, &digest, &blob), OK);
    catalog_read_end(&txn);
    return blob.copies;
}

/* Nodes of all versions must get the same numbers, also while a recount is due. */
static void test_rename__counts_the_wanted_copies_again(void **)
{
    struct catalog_fixture fixture;

    start(&fixture);
    (void)fixture_image(&fixture, OLD, "one", "1.0");
    assert_int_equal(fixture_blob(&fixture, "base/os", "layer of one"), OK);
    set_copies(&fixture, "base/**", 5);
    assert_int_equal(rename_to(&fixture, OLD, "dev/site", 0), OK);
    assert_int_equal(copies_of(&fixture, "config of one"), 0);
    assert_int_equal(copies_of(&fixture, "layer of one"), 5);
    set_copies(&fixture, "team/**", 4);
    assert_int_equal(rename_to(&fixture, "dev/site", NEW, 0), OK);
    assert_int_equal(copies_of(&fixture, "config of one"), 4);
    set_copies(&fixture, "team/**", 5);
    assert_int_equal(rename_to(&fixture, NEW, "team/next", 0), OK);
    assert_int_equal(copies_of(&fixture, "config of one"), 5);
    fixture_end(&fixture);
}

static enum error alias_of(struct catalog_fixture *fixture, const char *name, const char *expected)
{
    struct catalog_txn txn;
    struct alias alias;
    enum error error;

    catalog_read(fixture->catalog, &txn);
    error = catalog_alias(&txn, text_of(name), &alias);
    if (error == OK) {
        assert_true(bytes_equal_string(alias.repository, expected));
    }
    catalog_read_end(&txn);
    return error;
}

static void test_rename__the_old_name_answers_for_a_time(void **)
{
    struct catalog_fixture fixture;
    struct buffer command;
    struct command_id id;

    start(&fixture);
    (void)fixture_image(&fixture, OLD, "one", "1");
    assert_int_equal(rename_to(&fixture, OLD, NEW, 10000), OK);
    assert_int_equal(alias_of(&fixture, OLD, NEW), OK);
    /* The alias follows, and a name that is in use again is none. */
    assert_int_equal(rename_to(&fixture, NEW, "team/page", 20000), OK);
    assert_int_equal(alias_of(&fixture, OLD, "team/page"), OK);
    assert_int_equal(alias_of(&fixture, NEW, "team/page"), OK);
    assert_int_equal(rename_to(&fixture, "team/page", NEW, 0), OK);
    assert_int_equal(alias_of(&fixture, NEW, ""), ERROR_NOT_FOUND);
    assert_int_equal(alias_of(&fixture, OLD, NEW), OK);
    fixture.time_ms += 10000;
    (void)fixture_image(&fixture, "dev/other", "two", "1");
    assert_int_equal(alias_of(&fixture, OLD, ""), ERROR_NOT_FOUND);
    command = fixture_command();
    id = fixture_id(&fixture);
    command_alias_delete(&command, &id, text_of("admin"), text_of("dev/none"));
    assert_int_equal(fixture_apply(&fixture, &command), ERROR_NOT_FOUND);
    fixture_end(&fixture);
}

/* As an upload does that began before. */
static void test_rename__nobody_begins_a_repository_of_the_old_name(void **)
{
    struct catalog_fixture fixture;
    struct buffer command;
    struct command_id id;

    start(&fixture);
    (void)fixture_image(&fixture, OLD, "one", "1");
    assert_int_equal(rename_to(&fixture, OLD, NEW, 100000), OK);
    assert_int_equal(fixture_blob(&fixture, OLD, "layer"), ERROR_UNAVAILABLE);
    assert_int_equal(alias_of(&fixture, OLD, NEW), OK);
    /* Nor does another one get that name, before somebody ends the alias. */
    (void)fixture_image(&fixture, "dev/free", "two", "1");
    assert_int_equal(rename_to(&fixture, "dev/free", OLD, 0), ERROR_CONFLICT);
    assert_int_equal(alias_of(&fixture, OLD, NEW), OK);
    command = fixture_command();
    id = fixture_id(&fixture);
    command_alias_delete(&command, &id, text_of("admin"), text_of(OLD));
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    assert_int_equal(rename_to(&fixture, "dev/free", OLD, 0), OK);
    assert_int_equal(fixture_blob(&fixture, OLD, "layer"), OK);
    fixture_end(&fixture);
}

static void test_rename__refuses_what_would_do_harm(void **)
{
    struct catalog_fixture fixture;
    struct buffer command;
    struct command_id id;

    start(&fixture);
    assert_int_equal(put_remote(&fixture, "hub", HUB_SETTINGS), OK);
    (void)fixture_image(&fixture, OLD, "one", "1");
    (void)fixture_image(&fixture, "dev/other", "two", "1");
    assert_int_equal(rename_to(&fixture, "dev/none", NEW, 0), ERROR_REPOSITORY_UNKNOWN);
    assert_int_equal(rename_to(&fixture, OLD, "dev/other", 0), ERROR_CONFLICT);
    assert_int_equal(rename_to(&fixture, OLD, OLD, 0), ERROR_CONFLICT);
    assert_int_equal(rename_to(&fixture, OLD, "No/Name", 0), ERROR_INVALID);
    assert_int_equal(rename_to(&fixture, OLD, "hub/library/web", 0), ERROR_DENIED);
    assert_int_equal(rename_to(&fixture, OLD, NEW, ALIAS_MAX_MS + 1), ERROR_INVALID);
    set_quota(&fixture, "team/**", 20);
    assert_int_equal(rename_to(&fixture, OLD, NEW, 0), ERROR_DENIED);
    assert_int_equal(used_by(&fixture, OLD), 28); /* Nothing was done. */
    command = fixture_command();
    id = fixture_id(&fixture);
    command_begin(&command, TEST_LEASE, &id, text_of("manager"));
    pack_nil(&command);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    assert_int_equal(rename_to(&fixture, OLD, "dev/site", 0), ERROR_BUSY);
    fixture_end(&fixture);
}

/* Whoever proposed the new name has not seen it. */
static void test_rename__waits_for_a_freeze_that_just_began(void **)
{
    struct catalog_fixture fixture;
    struct catalog_txn txn;
    struct buffer command;
    struct command_id id;
    struct digest holds;

    start(&fixture);
    (void)fixture_image(&fixture, OLD, "one", "1");
    catalog_read(fixture.catalog, &txn);
    catalog_holds_mark(&txn, &holds);
    catalog_read_end(&txn);
    command = fixture_command();
    id = fixture_id(&fixture);
    command_begin(&command, TEST_HOLD, &id, text_of("manager"));
    pack_nil(&command);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    assert_int_equal(rename_unless(&fixture, OLD, NEW, 0, &holds), ERROR_BUSY);
    catalog_read(fixture.catalog, &txn);
    catalog_holds_mark(&txn, &holds);
    catalog_read_end(&txn);
    assert_int_equal(rename_unless(&fixture, OLD, NEW, 0, &holds), OK);
    fixture_end(&fixture);
}

static size_t n_intervals(struct catalog_fixture *fixture, const char *repository)
{
    struct catalog_txn txn;
    struct tag_interval interval;
    size_t n = 0;

    catalog_read(fixture->catalog, &txn);
    INTERVAL_FOR_EACH (interval, &txn, text_of(repository), BYTES_NONE) {
        n++;
    }
    catalog_read_end(&txn);
    return n;
}

constexpr unsigned MOVING_TAGS = 100;

/* OLD gets the tag "keep", a deleted image "two", and MOVING_TAGS ended intervals per round. */
static void make_history(struct catalog_fixture *fixture, size_t rounds)
{
    struct digest two = digest_of_text("two"), three = digest_of_text("three");
    struct bytes tags[MOVING_TAGS];
    char names[MOVING_TAGS][16];

    (void)fixture_image(fixture, OLD, "one", "keep");
    for (unsigned i = 0; i < MOVING_TAGS; i++) {
        snprintf(names[i], sizeof names[i], "t%u", i);
        tags[i] = text_of(names[i]);
    }
    for (size_t i = 0; i < rounds; i++) {
        struct manifest_put put = fixture_put_of(OLD, i % 2 == 0 ? "two" : "three");

        put.tags = tags;
        put.n_tags = MOVING_TAGS;
        assert_int_equal(fixture_put(fixture, &put), OK);
    }
    assert_int_equal(fixture_delete_manifest(fixture, OLD, &two), OK);
    assert_int_equal(fixture_delete_manifest(fixture, OLD, &three), OK);
}

/* False: none was due. */
static bool move_history(struct catalog_fixture *fixture)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    struct catalog_txn txn;
    bool is_due;

    catalog_read(fixture->catalog, &txn);
    is_due = catalog_history_is_due(&txn);
    catalog_read_end(&txn);
    command_history_move(&command, &id, text_of("caisson"));
    assert_int_equal(fixture_apply(fixture, &command), OK);
    return is_due;
}

static void test_rename__history_does_not_count_as_size(void **)
{
    const size_t rounds = RENAME_RECORDS_MAX / MOVING_TAGS + 1;
    struct catalog_fixture fixture;
    size_t steps = 0;

    start(&fixture);
    make_history(&fixture, rounds);
    assert_int_equal(rename_to(&fixture, OLD, NEW, 0), ERROR_DENIED);
    fixture_set_level(&fixture, LEVEL_7);
    assert_int_equal(rename_to(&fixture, OLD, NEW, 0), OK);
    while (move_history(&fixture)) {
        steps++;
    }
    assert_int_equal(steps, RENAME_RECORDS_MAX / HISTORY_MOVE_MAX);
    assert_int_equal(n_intervals(&fixture, NEW), rounds * MOVING_TAGS + 1);
    check_that_nothing_has_the_old_name(&fixture);
    fixture_end(&fixture);
}

static void test_rename__both_names_work_while_the_history_moves(void **)
{
    const size_t rounds = HISTORY_MOVE_MAX / MOVING_TAGS + 1;
    struct digest two = digest_of_text("two"), other;
    struct catalog_fixture fixture;
    struct deleted_manifest deleted;
    struct catalog_txn txn;

    start(&fixture);
    fixture_set_level(&fixture, LEVEL_7);
    make_history(&fixture, rounds);
    (void)fixture_image(&fixture, OLD, "one", "zzz"); /* The last in the history's order. */
    assert_int_equal(rename_to(&fixture, OLD, NEW, 0), OK);
    assert_int_equal(rename_to(&fixture, NEW, "team/next", 0), ERROR_BUSY);
    (void)fixture_image(&fixture, NEW, "four", "zzz");
    other = fixture_image(&fixture, OLD, "of somebody else", "t99");
    assert_int_equal(fixture_delete_manifest(&fixture, OLD, &other), OK);
    assert_true(move_history(&fixture));
    assert_false(move_history(&fixture));
    assert_int_equal(n_intervals(&fixture, NEW), rounds * MOVING_TAGS + 3);
    assert_int_equal(n_intervals(&fixture, OLD), 1);
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(catalog_deleted_manifest(&txn, text_of(NEW), &two, &deleted), OK);
    assert_int_equal(catalog_deleted_manifest(&txn, text_of(OLD), &other, &deleted), OK);
    catalog_read_end(&txn);
    assert_int_equal(rename_to(&fixture, NEW, "team/next", 0), OK);
    fixture_end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_rename__everything_comes_along),
        cmocka_unit_test(test_rename__counts_the_wanted_copies_again),
        cmocka_unit_test(test_rename__the_old_name_answers_for_a_time),
        cmocka_unit_test(test_rename__nobody_begins_a_repository_of_the_old_name),
        cmocka_unit_test(test_rename__refuses_what_would_do_harm),
        cmocka_unit_test(test_rename__waits_for_a_freeze_that_just_began),
        cmocka_unit_test(test_rename__history_does_not_count_as_size),
        cmocka_unit_test(test_rename__both_names_work_while_the_history_moves),
    };

    return cmocka_run_group_tests_name("store/renames", tests, NULL, NULL);
}
