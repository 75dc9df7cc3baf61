/* Tags: lookups with any name, their history, their events, their rank and their expiry. */

#include "base/pack.h"
#include "store/catalog/cached/cache_commands.h"
#include "store/catalog/content/commits.h"
#include "store/catalog/content/deleted.h"
#include "store/catalog/content/evictable.h"
#include "store/catalog/content/newest.h"
#include "store/catalog/content/pulls.h"
#include "store/catalog/content/quota.h"
#include "store/catalog/content/renames.h"
#include "store/catalog/content/tag_expiries.h"
#include "store/catalog/events/event_log.h"
#include "store/catalog/keys.h"
#include "store/catalog/replay.h"
#include "store/catalog/untagged_lifetime.h"
#include "tests/lib/content_fixture.h"
#include "tests/lib/keep_fixture.h"

#define APP "dev/app"

static struct catalog_fixture fixture;
static struct catalog_txn txn;

static size_t count_rows(struct table_cursor cursor)
{
    size_t n = 0;

    ROW_FOR_EACH (row, cursor) {
        n++;
    }
    return n;
}

/* --- names from clients ----------------------------------------------------------------------- */

/* The number of lookups that find something for the tag of the image "one". */
static size_t count_tag_hits(struct bytes repository, struct bytes tag)
{
    struct tag_record record;

    return (size_t)(catalog_tag(&txn, repository, tag, &record) == OK) +
           (catalog_tag_expiry(&txn, repository, tag) != 0) +
           count_rows(tag_cursor_under(&txn, repository, tag)) +
           count_rows(tag_interval_cursor(&txn, repository, tag));
}

static size_t count_repository_hits(struct bytes repository)
{
    const struct digest one = digest_of_text("one"), gone = digest_of_text("gone");
    struct deleted_manifest deleted;
    struct tag_interval interval;
    size_t n = 0;

    LAST_INTERVAL_FOR_EACH_BACK (interval, &txn, repository, text_of("v10")) {
        n++;
    }
    return n + (catalog_deleted_manifest(&txn, repository, &gone, &deleted) == OK) +
           (catalog_last_pull(&txn, repository, &one) != 0) +
           count_rows(tag_cursor(&txn, repository, BYTES_NONE)) +
           count_rows(tag_of_cursor(&txn, repository, &one)) +
           count_rows(tag_interval_cursor_after(&txn, repository, text_of("v1")));
}

static void test_lookups__find_nothing_for_a_name_that_no_key_can_hold(void **)
{
    const struct bytes overlong = content_overlong_name();
    struct deleted_manifest deleted;
    struct newest_place place;
    struct digest one, gone;
    struct alias alias;
    struct usage usage;

    content_fixture_init(&fixture, LEVEL_10);
    one = fixture_image(&fixture, APP, "one", "v1");
    gone = fixture_image(&fixture, APP, "gone", "v2");
    assert_int_equal(fixture_delete_manifest(&fixture, APP, &gone), OK);
    assert_int_equal(expire_tag(&fixture, APP, "v1", NULL, 1000), OK);
    MUST(command_remote_used, ADMIN, UINT64_MAX, &(struct content_name){text_of(APP), one}, 1);
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(count_tag_hits(text_of(APP), text_of("v1")), 4);
    assert_int_equal(count_tag_hits(text_of(APP), overlong), 0);
    assert_int_equal(count_tag_hits(overlong, text_of("v1")), 0);
    assert_int_equal(count_repository_hits(text_of(APP)), 6);
    assert_int_equal(count_repository_hits(overlong), 0);
    assert_int_equal(catalog_deleted_manifest(&txn, text_of(APP), &(struct digest){}, &deleted),
                     ERROR_NOT_FOUND);
    assert_int_equal(catalog_alias(&txn, overlong, &alias), ERROR_NOT_FOUND);
    catalog_remote_usage(&txn, overlong, &usage);
    assert_int_equal(usage.bytes, 0);
    NEWEST_REPOSITORY_FOR_EACH (place, &txn, (&(struct newest_place){1, overlong})) {
        fail_msg("a repository follows an impossible name");
    }
    catalog_read_end(&txn);
    fixture_end(&fixture);
}

static void test_commit__has_7_to_64_hexadecimal_digits(void **)
{
    static const struct {
        const char *commit;
        bool is_valid;
    } rows[] = {
        {"012345", false},
        {"09abcdf", true},
        {"g9abcdf", false},
        {"09abcdF", false},
        {"0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef", true},
        {"0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0", false},
    };

    for (size_t i = 0; i < COUNT(rows); i++) {
        EXPECT(rows[i].commit, commit_is_valid(text_of(rows[i].commit)), rows[i].is_valid);
    }
}

/* --- history ---------------------------------------------------------------------------------- */

static void test_history__of_a_tag_leaves_out_tags_that_begin_with_its_name(void **)
{
    const struct bytes app = text_of(APP), v1 = text_of("v1");
    struct digest one, two, other;
    struct tag_interval interval;
    uint64_t last_ms;

    content_fixture_init(&fixture, LEVEL_10);
    one = fixture_image(&fixture, APP, "one", "v1");
    two = fixture_image(&fixture, APP, "two", "v1");
    (void)fixture_image(&fixture, APP, "one", "v1");
    last_ms = fixture.time_ms;
    other = fixture_image(&fixture, APP, "other", "v10");
    assert_int_equal(READ(count_rows(tag_interval_cursor(&txn, app, v1))), 3);
    assert_false(READ(tag_last_named(&txn, app, v1, &other, &interval)));
    assert_true(READ(tag_last_named(&txn, app, v1, &two, &interval)));
    assert_int_equal(interval.to_ms, last_ms);
    assert_true(READ(tag_last_named(&txn, app, v1, &one, &interval)));
    assert_int_equal(interval.from_ms, last_ms);
    fixture_end(&fixture);
}

static void forget_two_intervals(const struct command_context *context, const void *is_last)
{
    struct table_key from = key_of_name(text_of("dev/"));

    assert_int_equal(tag_intervals_forget(context->txn, text_of("dev/"), UINT64_MAX, 2, &from),
                     *(const bool *)is_last);
}

static size_t history_length(const char *repository)
{
    return READ(count_rows(tag_interval_cursor(&txn, text_of(repository), BYTES_NONE)));
}

static void test_history__is_forgotten_in_steps_and_only_under_the_prefix(void **)
{
    static const char *const repositories[] = {APP, APP, APP, "prod/app"};

    content_fixture_init(&fixture, LEVEL_10);
    for (size_t i = 0; i < COUNT(repositories); i++) {
        const struct digest image = fixture_image(&fixture, repositories[i], "image", "v1");

        assert_int_equal(fixture_delete_manifest(&fixture, repositories[i], &image), OK);
    }
    content_run(&fixture, forget_two_intervals, &(bool){false});
    assert_int_equal(history_length(APP), 1);
    content_run(&fixture, forget_two_intervals, &(bool){true});
    assert_int_equal(history_length(APP), 0);
    assert_int_equal(history_length("prod/app"), 1);
    fixture_end(&fixture);
}

static void test_events__report_tags_except_those_of_attachments_and_caches(void **)
{
    static const struct {
        const char *repository, *tag;
        uint64_t events;
    } rows[] = {{APP, "v1", 1}, {APP, "sha256-0.sig", 0}, {"cache/app", "layers", 0}};

    content_fixture_init(&fixture, LEVEL_10);
    MUST(command_cache_put, ADMIN, text_of("cache/*"), 1000000);
    for (size_t i = 0; i < COUNT(rows); i++) {
        const uint64_t last = READ(event_log_last(&txn));
        struct event_record event;
        uint64_t n_set = 0, n_deleted = 0;

        (void)fixture_image(&fixture, rows[i].repository, "image", rows[i].tag);
        assert_int_equal(delete_tag(&fixture, rows[i].repository, rows[i].tag), OK);
        catalog_read(fixture.catalog, &txn);
        EVENT_FOR_EACH(event, &txn, last)
        {
            n_set += event.audit == 0 && event.has_digest;
            n_deleted += event.audit == 0 && !event.has_digest;
        }
        catalog_read_end(&txn);
        EXPECT(rows[i].tag, n_set, rows[i].events);
        EXPECT(rows[i].tag, n_deleted, rows[i].events);
    }
    fixture_end(&fixture);
}

static uint64_t earliest_rank(void)
{
    struct tag_record record;

    assert_int_equal(catalog_tag(&txn, text_of(APP), text_of("v1"), &record), OK);
    return catalog_tag_rank(&txn, text_of(APP), text_of("v1"), &record).earliest_ms;
}

/* Otherwise a retention rule would take a tag that was just pushed for an old one. */
static void test_rank__of_an_imported_tag_is_its_date_until_it_is_pushed_again(void **)
{
    struct manifest_put put = fixture_put_of(APP, "image");
    const struct bytes tag = text_of("v1");

    content_fixture_init(&fixture, LEVEL_10);
    put.tags = &tag;
    put.n_tags = 1;
    put.date.ms = 500;
    assert_int_equal(fixture_put(&fixture, &put), OK);
    assert_int_equal(READ(earliest_rank()), 500);
    put.date = TAG_DATE_NONE;
    assert_int_equal(fixture_put(&fixture, &put), OK);
    assert_int_equal(READ(earliest_rank()), fixture.time_ms);
    fixture_end(&fixture);
}

/* --- expiry ----------------------------------------------------------------------------------- */

static size_t count_expiries(void)
{
    struct tag_expiry end;
    size_t n = 0;

    TAG_EXPIRY_FOR_EACH (end, &txn, NULL) {
        assert_int_equal(end.until_ms, catalog_tag_expiry(&txn, end.repository, end.tag));
        assert_true(++n <= 2);
    }
    return n;
}

static void test_expiry__is_set_for_each_listed_tag_of_the_image(void **)
{
    const struct bytes tags[] = {text_of("other"), text_of("a"), text_of("b")};
    struct digest image;

    content_fixture_init(&fixture, LEVEL_10);
    (void)fixture_image(&fixture, APP, "another image", "other");
    (void)fixture_image(&fixture, APP, "image", "a");
    (void)fixture_image(&fixture, APP, "image", "b");
    image = fixture_image(&fixture, APP, "image", "unlisted");
    MUST(command_tag_expire, ADMIN, text_of(APP), tags, 3, &image, 5000);
    assert_int_equal(end_of(&fixture, APP, "a"), fixture.time_ms + 5000);
    assert_int_equal(end_of(&fixture, APP, "b"), fixture.time_ms + 5000);
    assert_int_equal(READ(count_expiries()), 2);
    fixture_end(&fixture);
}

/* The encoder of tag.expire cannot write these malformed bodies. in_ms 0 stands for a text. */
static void encode_expiry(struct buffer *out, const struct command_id *id, const char *tag,
                          size_t n_tags, uint64_t in_ms)
{
    command_begin(out, COMMAND_TAG_EXPIRE, id, ADMIN);
    pack_array(out, 4);
    pack_text(out, APP);
    pack_array(out, n_tags);
    for (size_t i = 0; i < n_tags; i++) {
        pack_text(out, tag);
    }
    pack_nil(out);
    if (in_ms > 0) {
        pack_uint(out, in_ms);
    } else {
        pack_text(out, "soon");
    }
}

static void test_expiry__keeps_its_limits(void **)
{
    content_fixture_init(&fixture, LEVEL_10);
    (void)fixture_image(&fixture, APP, "image", "v1");
    MUST(encode_expiry, "v1", TAG_EXPIRE_MAX, LIFETIME_MAX_MS);
    assert_int_equal(RUN(encode_expiry, "v1", TAG_EXPIRE_MAX + 1, 1), ERROR_INVALID);
    assert_int_equal(RUN(encode_expiry, "v1", 1, LIFETIME_MAX_MS + 1), ERROR_INVALID);
    assert_int_equal(RUN(encode_expiry, "v2", 1, 1), ERROR_MANIFEST_UNKNOWN);
    assert_int_equal(RUN(encode_expiry, "v2", 1, 0), ERROR_INVALID);
    fixture_end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_lookups__find_nothing_for_a_name_that_no_key_can_hold),
        cmocka_unit_test(test_commit__has_7_to_64_hexadecimal_digits),
        cmocka_unit_test(test_history__of_a_tag_leaves_out_tags_that_begin_with_its_name),
        cmocka_unit_test(test_history__is_forgotten_in_steps_and_only_under_the_prefix),
        cmocka_unit_test(test_events__report_tags_except_those_of_attachments_and_caches),
        cmocka_unit_test(test_rank__of_an_imported_tag_is_its_date_until_it_is_pushed_again),
        cmocka_unit_test(test_expiry__is_set_for_each_listed_tag_of_the_image),
        cmocka_unit_test(test_expiry__keeps_its_limits),
    };

    return cmocka_run_group_tests_name("store/tags", tests, NULL, NULL);
}
