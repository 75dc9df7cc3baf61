/* The copies that content should have, as its users and their settings change. */

#include "store/catalog/bucket/bucket.h"
#include "store/catalog/cached/cache_commands.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/object_names.h"
#include "store/catalog/content/renames.h"
#include "store/catalog/content/replication.h"
#include "store/catalog/content/settings.h"
#include "store/catalog/content/wanted_copies.h"
#include "store/catalog/replay.h"
#include "tests/lib/content_fixture.h"
#include "tests/lib/remote_fixture.h"

/* More users than apply checks for one blob. */
constexpr unsigned MANY_USERS = 1001;

static struct catalog_fixture fixture;
static struct catalog_txn txn;

static struct blob_record record_of(const char *content)
{
    const struct digest digest = digest_of_text(content);
    struct blob_record blob;

    assert_int_equal(READ(catalog_blob(&txn, &digest, &blob)), OK);
    return blob;
}

static unsigned copies_of(const char *content)
{
    const struct blob_record blob = record_of(content);

    return blob_copies(&blob, COPIES_DEFAULT);
}

static enum error set_copies(const char *glob, unsigned copies, enum content_store store)
{
    return RUN(command_settings_put, ADMIN, text_of(glob),
               &(struct replication_setting){copies, 1, store});
}

/* Returns the number of commands that the recount took. */
static unsigned recount(void)
{
    unsigned n = 0;

    for (; n < 100 && READ(catalog_copies_are_due(&txn)); n++) {
        MUST(command_blob_copies, ADMIN);
    }
    return n;
}

/* Link "layer" into MANY_USERS repositories whose names begin with the prefix. */
static void add_many_users(const struct command_context *context, const void *prefix)
{
    const struct digest layer = digest_of_text("layer");

    for (unsigned i = 0; i < MANY_USERS; i++) {
        char name[32];

        snprintf(name, sizeof name, "%s%u", (const char *)prefix, i);
        catalog_force_link(context->txn, text_of(name), &layer, context->stamp_ms);
    }
}

/* The one user that wants five copies comes last by name, so no walk over the users reaches it. */
static void test_copies__do_not_fall_while_some_users_are_unchecked(void **)
{
    static const unsigned levels[] = {LEVEL_4, LEVEL_10};

    for (size_t i = 0; i < COUNT(levels); i++) {
        const char *row = levels[i] == LEVEL_4 ? "level 4" : "level 10";

        content_fixture_init(&fixture, levels[i]);
        assert_int_equal(fixture_blob(&fixture, "dev/a", "layer"), OK);
        content_run(&fixture, add_many_users, "dev/");
        assert_int_equal(set_copies("prod/*", 5, STORE_DISK), OK);
        assert_int_equal(fixture_blob(&fixture, "prod/a", "layer"), OK);
        EXPECT(row, copies_of("layer"), 5);
        assert_int_equal(fixture_blob(&fixture, "prod/b", "layer"), OK);
        assert_int_equal(fixture_unlink(&fixture, "prod/b", "layer"), OK);
        EXPECT(row, copies_of("layer"), 5);
        EXPECT(row, recount(), 1);
        EXPECT(row, copies_of("layer"), 5);
        assert_int_equal(set_copies("prod/*", 4, STORE_DISK), OK);
        EXPECT(row, recount(), 1);
        EXPECT(row, copies_of("layer"), 5);
        fixture_end(&fixture);
    }
}

static void remove_link(const struct command_context *context, const void *repository)
{
    const struct digest layer = digest_of_text("layer");

    assert_false(link_remove(context->txn, text_of(repository), &layer));
}

/* With a remote, every link and unlink counts the copies, and a base layer has many users. */
static void test_one_user__comes_and_goes_without_a_walk_over_all_others(void **)
{
    static const struct {
        const char *name, *others, *user;
    } rows[] = {
        {"an ordinary user among ordinary ones", "dev/", "dev/x"},
        {"an ordinary user among those of a remote", "hub/", "dev/x"},
        {"a user of a cache among others of it", "cache/", "cache/x"},
    };

    for (size_t i = 0; i < COUNT(rows); i++) {
        unsigned work = 0;

        content_fixture_init(&fixture, LEVEL_10);
        assert_int_equal(put_remote(&fixture, "hub", HUB_SETTINGS), OK);
        MUST(command_cache_put, ADMIN, text_of("cache/*"), 1000000);
        assert_int_equal(fixture_blob(&fixture, "prod/a", "layer"), OK);
        content_run(&fixture, add_many_users, rows[i].others);
        content_count_work(&fixture, &work);
        assert_int_equal(fixture_blob(&fixture, rows[i].user, "layer"), OK);
        content_run(&fixture, remove_link, rows[i].user);
        content_count_work(&fixture, NULL);
        if (work > 3) {
            fail_msg("%s: %u units of work", rows[i].name, work);
        }
        EXPECT(rows[i].name, copies_of("layer"), COPIES_DEFAULT);
        EXPECT(rows[i].name, record_of("layer").is_replaceable, false);
        fixture_end(&fixture);
    }
}

static void test_push__protects_a_leftover_of_the_last_cache_before_the_recount(void **)
{
    content_fixture_init(&fixture, LEVEL_10);
    MUST(command_cache_put, ADMIN, text_of("cache/*"), 1000000);
    assert_int_equal(fixture_blob(&fixture, "cache/a", "layer"), OK);
    assert_true(record_of("layer").is_replaceable);
    MUST(command_cache_delete, ADMIN, text_of("cache/*"));
    assert_int_equal(fixture_blob(&fixture, "dev/a", "layer"), OK);
    assert_false(record_of("layer").is_replaceable);
    assert_int_equal(copies_of("layer"), COPIES_DEFAULT);
    fixture_end(&fixture);
}

static void test_stage__takes_its_content_out_of_a_cache(void **)
{
    content_fixture_init(&fixture, LEVEL_6);
    MUST(command_cache_put, ADMIN, text_of("cache/*"), 1000000);
    assert_int_equal(fixture_blob(&fixture, "cache/a", "layer"), OK);
    assert_int_equal(recount(), 1);
    assert_int_equal(copies_of("layer"), 1);
    content_set_rules(&fixture, "shop", (const struct content_rule[]){{"cache/a", "dev"}, {NULL}});
    assert_int_equal(recount(), 1);
    assert_int_equal(copies_of("layer"), COPIES_DEFAULT);
    assert_false(record_of("layer").is_replaceable);
    fixture_end(&fixture);
}

static void create_bucket(void)
{
    const struct bucket_record bucket = {text_of("images"), text_of("a"), text_of("http://[::1]:9"),
                                         text_of("eu")};

    MUST(command_bucket_put, ADMIN, &bucket, false);
}

static void test_rename__takes_the_store_of_the_new_name_before_the_recount(void **)
{
    const struct digest layer = digest_of_text("layer");

    content_fixture_init(&fixture, LEVEL_10);
    create_bucket();
    assert_int_equal(set_copies("dev/*", COPIES_DEFAULT, STORE_BUCKET), OK);
    MUST(command_blob_commit, ADMIN, text_of("dev/a"), &layer, OBJECT_SMALL_MAX + 1, 0,
         (uint64_t[]){1}, 1, fixture.time_ms);
    assert_int_equal(record_of("layer").store, STORE_BUCKET);
    assert_int_equal(set_copies("dev/*", COPIES_DEFAULT, STORE_DISK), OK);
    MUST(command_repository_rename, ADMIN, text_of("dev/a"), text_of("dev/b"), 0, NULL);
    assert_int_equal(record_of("layer").store, STORE_DISK);
    fixture_end(&fixture);
}

static size_t count_blobs_with(unsigned copies)
{
    struct blob_record blob;
    struct digest digest;
    size_t n = 0;

    BLOB_FOR_EACH (digest, blob, &txn, &(struct digest){}) {
        n += blob.copies == copies;
    }
    return n;
}

static void test_recount__goes_on_until_it_has_seen_every_blob(void **)
{
    content_fixture_init(&fixture, LEVEL_10);
    for (unsigned i = 0; i <= COPIES_RECOUNT_MAX; i++) {
        char content[16];

        snprintf(content, sizeof content, "%u", i);
        assert_int_equal(fixture_blob(&fixture, "prod/a", content), OK);
    }
    assert_int_equal(set_copies("prod/*", 5, STORE_DISK), OK);
    MUST(command_blob_copies, ADMIN);
    assert_int_equal(READ(count_blobs_with(5)), COPIES_RECOUNT_MAX);
    assert_int_equal(recount(), 1);
    assert_int_equal(READ(count_blobs_with(5)), COPIES_RECOUNT_MAX + 1);
    fixture_end(&fixture);
}

/* Thirteen blobs with 850 users each are more than one command checks. */
static void share_thirteen_blobs(const struct command_context *context, const void *)
{
    for (unsigned i = 0; i < 13 * 850; i++) {
        char content[16], name[32];
        struct digest digest;

        snprintf(content, sizeof content, "%u", i % 13);
        snprintf(name, sizeof name, "prod/%u", i / 13);
        digest = digest_of_text(content);
        copies_user_add(context->txn, text_of(name), &digest);
    }
}

static void test_recount__goes_on_after_it_has_stopped_for_too_many_users(void **)
{
    content_fixture_init(&fixture, LEVEL_4);
    for (unsigned i = 0; i < 13; i++) {
        char content[16];

        snprintf(content, sizeof content, "%u", i);
        assert_int_equal(fixture_blob(&fixture, "prod/a", content), OK);
    }
    content_run(&fixture, share_thirteen_blobs, NULL);
    assert_int_equal(set_copies("prod/*", 5, STORE_DISK), OK);
    assert_int_equal(recount(), 2);
    assert_int_equal(READ(count_blobs_with(5)), 13);
    fixture_end(&fixture);
}

static void test_setting__of_the_cluster_is_not_that_of_a_pattern_for_all_names(void **)
{
    struct replication_setting of_cluster, of_repository;

    content_fixture_init(&fixture, LEVEL_10);
    assert_int_equal(set_copies("**", 1, STORE_DISK), OK);
    catalog_read(fixture.catalog, &txn);
    catalog_setting(&txn, BYTES_NONE, &of_cluster);
    catalog_setting(&txn, text_of("dev/a"), &of_repository);
    catalog_read_end(&txn);
    assert_int_equal(of_cluster.copies, COPIES_DEFAULT);
    assert_int_equal(of_repository.copies, 1);
    fixture_end(&fixture);
}

static void test_store__is_one_of_three(void **)
{
    static const char *const names[] = {
        [STORE_DISK] = "disk", [STORE_BOTH] = "both", [STORE_BUCKET] = "bucket"};
    enum content_store store;

    content_fixture_init(&fixture, LEVEL_10);
    create_bucket();
    for (size_t i = 0; i < COUNT(names); i++) {
        EXPECT(names[i], content_store_parse(text_of(names[i]), &store), true);
        EXPECT(names[i], store, i);
        EXPECT(names[i], set_copies("", 3, store), OK);
    }
    assert_false(content_store_parse(text_of("tape"), &store));
    assert_int_equal(set_copies("", 3, (enum content_store)(STORE_BUCKET + 1)), ERROR_INVALID);
    fixture_end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_copies__do_not_fall_while_some_users_are_unchecked),
        cmocka_unit_test(test_one_user__comes_and_goes_without_a_walk_over_all_others),
        cmocka_unit_test(test_push__protects_a_leftover_of_the_last_cache_before_the_recount),
        cmocka_unit_test(test_stage__takes_its_content_out_of_a_cache),
        cmocka_unit_test(test_rename__takes_the_store_of_the_new_name_before_the_recount),
        cmocka_unit_test(test_recount__goes_on_until_it_has_seen_every_blob),
        cmocka_unit_test(test_recount__goes_on_after_it_has_stopped_for_too_many_users),
        cmocka_unit_test(test_setting__of_the_cluster_is_not_that_of_a_pattern_for_all_names),
        cmocka_unit_test(test_store__is_one_of_three),
    };

    return cmocka_run_group_tests_name("store/wanted_copies", tests, NULL, NULL);
}
