/* What becomes an event, and what a walk over the log yields. */

#include "base/json.h"
#include "node/events/event.h"
#include "store/catalog/cached/cache_commands.h"
#include "store/catalog/changes.h"
#include "store/catalog/content/renames.h"
#include "store/catalog/events/event_log.h"
#include "store/catalog/replay.h"
#include "tests/lib/mirror_fixture.h"
#include "tests/lib/prune_fixture.h"
#include "tests/lib/remote_fixture.h"

#define DEV        "dev/shop/web"
#define TEST_FLOOD ((enum command_kind)900)

static uint64_t last_event(struct catalog_fixture *fixture)
{
    struct catalog_txn txn;
    uint64_t last;

    catalog_read(fixture->catalog, &txn);
    last = event_log_last(&txn);
    catalog_read_end(&txn);
    return last;
}

/* NULL: none. */
static struct buffer packed_pattern(const char *pattern)
{
    struct buffer out = fixture_command();

    pack_array(&out, pattern != NULL);
    if (pattern != NULL) {
        pack_text(&out, pattern);
    }
    return out;
}

/* expected: "TYPE SUBJECT;" for each event, with the count in place of an empty subject. */
static void expect(struct catalog_fixture *fixture, uint64_t after, const char *type,
                   const char *repository, const char *expected)
{
    struct buffer types = packed_pattern(type), repositories = packed_pattern(repository);
    struct event_walk walk = {after, {buffer_view(&types), buffer_view(&repositories)}, SIZE_MAX};
    struct buffer text = fixture_command();
    struct catalog_txn txn;
    struct event event;

    catalog_read(fixture->catalog, &txn);
    while (event_walk_next(&txn, &walk, &event)) {
        assert_true(event_matches(&event, &walk.filter));
        buffer_print(&text, "%s %s", event.type, event.subject);
        if (event.subject[0] == '\0') {
            buffer_print(&text, "%d", (int)json_member_int(event.data, "count", 0));
        }
        buffer_append_string(&text, ";");
        event_release(&event);
    }
    assert_int_equal(walk.after, event_log_last(&txn));
    catalog_read_end(&txn);
    assert_string_equal(buffer_string(&text), expected);
    buffer_release(&text);
    buffer_release(&types);
    buffer_release(&repositories);
}

static void test_event__one_for_each_change_of_a_tag(void **state)
{
    struct catalog_fixture *fixture = *state;
    uint64_t start = last_event(fixture);
    struct digest digest;

    (void)fixture_image(fixture, DEV, "a", "1");
    (void)fixture_image(fixture, DEV, "a", "1");
    (void)fixture_image(fixture, DEV, "b", NULL);
    (void)fixture_image(fixture, DEV, "signature", "sha256-0123.sig");
    digest = fixture_image(fixture, DEV, "b", "1");
    assert_int_equal(fixture_delete_manifest(fixture, DEV, &digest), OK);
    expect(fixture, start, "image.*", NULL,
           "image.tagged " DEV ":1;image.tagged " DEV ":1;image.untagged " DEV ":1;");
    assert_int_equal(last_event(fixture), start + 4); /* And manifest.removed. */
    expect(fixture, start, NULL, "dev/*", "");
}

static void test_event__none_for_caches_and_remotes(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    struct digest digest;
    uint64_t start;

    command_cache_put(&command, &id, text_of("admin"), text_of("cache/**"), 1 << 30);
    assert_int_equal(fixture_apply(fixture, &command), OK);
    assert_int_equal(put_remote(fixture, "hub", HUB_SETTINGS), OK);
    start = last_event(fixture);
    digest = fixture_image(fixture, "cache/web", "a", "main");
    (void)cache_one(fixture, "hub/library/nginx", "nginx", "latest");
    assert_int_equal(last_event(fixture), start);
    assert_int_equal(fixture_delete_manifest(fixture, "cache/web", &digest), OK);
    expect(fixture, start, "image.*", NULL, "");
}

static void test_event__a_mirror_tells_of_its_tags(void **state)
{
    struct catalog_fixture *fixture = *state;
    const char *settings = "{\"remote\":\"hub\",\"repositories\":[\"library/nginx\"]}";
    uint64_t start;

    assert_int_equal(put_remote(fixture, "hub", HUB_SETTINGS), OK);
    assert_int_equal(put_mirror(fixture, "base", settings), OK);
    start = last_event(fixture);
    (void)cache_one(fixture, "hub/library/nginx", "nginx", "latest");
    (void)cache_one(fixture, "hub/library/ngin", "other", "latest");
    expect(fixture, start, NULL, NULL, "image.tagged hub/library/nginx:latest;");
}

static void test_event__a_renaming_matches_both_names(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    uint64_t start;

    (void)fixture_image(fixture, "old/web", "a", "1");
    start = last_event(fixture);
    command_repository_rename(&command, &id, text_of("admin"), text_of("old/web"),
                              text_of("new/web"), 0, &(struct digest){});
    assert_int_equal(fixture_apply(fixture, &command), OK);
    expect(fixture, start, NULL, "old/*", "repository.renamed old/web;");
    expect(fixture, start, NULL, "new/*", "repository.renamed old/web;");
}

static void test_event__a_promotion_matches_by_its_images(void **state)
{
    struct catalog_fixture *fixture = *state;
    char id[PROMOTION_ID_SIZE + 1], expected[200];
    uint64_t start;

    (void)fixture_image(fixture, DEV, "a", "1");
    start = last_event(fixture);
    assert_int_equal(shop_create(fixture, "P", "test", DEV, "1").error, OK);
    assert_int_equal(shop_commit(fixture, "P").status, OK);
    (void)shop_id("P", id);
    snprintf(expected, sizeof expected,
             "promotion.requested %s;image.tagged test/shop/web:1;promotion.committed %s;", id, id);
    expect(fixture, start, NULL, "test/**", expected);
    snprintf(expected, sizeof expected, "promotion.committed %s;", id);
    expect(fixture, start, "*.committed", DEV, expected);
    expect(fixture, start, NULL, "prod/**", "");
}

static void test_event__a_cut_trail_is_told(void **state)
{
    struct catalog_fixture *fixture = *state;
    uint64_t start = last_event(fixture);

    shop_user(fixture, "ann", "**", ACTION_PULL);
    shop_user(fixture, "ben", "**", ACTION_PULL);
    (void)fixture_image(fixture, DEV, "a", "1");
    fixture->time_ms += 3 * MONTH_MS;
    assert_int_equal(keep_history(fixture, MONTH_MS, HISTORY_UNCHANGED, HISTORY_UNCHANGED), OK);
    assert_true(prune_all(fixture) > 0);
    expect(fixture, start, NULL, "dev/**", "events.dropped 2;image.tagged " DEV ":1;");
    expect(fixture, start, "image.*", NULL, "image.tagged " DEV ":1;");
}

static void flood_apply(const struct command_context *context, struct unpacker *body,
                        struct outcome *)
{
    const struct digest digest = digest_of_text("a");

    for (uint64_t n = unpack_uint(body); n > 0; n--) {
        event_log_add_tag(context, text_of("flood"), text_of("1"), &digest, NULL);
    }
}

static void count_change(void *data, const struct change *change)
{
    *(size_t *)data += change->table == TABLE_EVENTS;
}

static void test_event__the_log_is_bounded(void **state)
{
    static const struct command_row row = {TEST_FLOOD, "test.flood", flood_apply};
    struct catalog_fixture *fixture = *state;
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    uint64_t start = last_event(fixture), cursor = 0;
    struct event_walk walk = {start + 3, {BYTES_LITERAL("\x91\xa1x")}, 10};
    struct catalog_txn txn;
    struct event event;
    size_t noted = 0;

    catalog_close(fixture->catalog);
    fixture_add_rows(fixture, &row, 1);
    fixture_open(fixture);
    (void)catalog_changes(fixture->catalog, &cursor, count_change, &noted);
    command_begin(&command, TEST_FLOOD, &id, text_of("ci"));
    pack_uint(&command, EVENTS_KEPT + 3);
    assert_int_equal(fixture_apply(fixture, &command), OK);
    assert_true(catalog_changes(fixture->catalog, &cursor, count_change, &noted));
    assert_int_equal(noted, 1);
    expect(fixture, start, "user.*", NULL, "events.dropped 3;");
    catalog_read(fixture->catalog, &txn);
    assert_int_equal(table_count(&txn, TABLE_EVENTS), EVENTS_KEPT);
    assert_false(event_walk_next(&txn, &walk, &event));
    assert_int_equal(walk.after, start + 13);
    catalog_read_end(&txn);
}

static void test_event__none_below_its_level(void **)
{
    struct catalog_fixture fixture;

    shop_open_at(&fixture, LEVEL_7 - 1);
    (void)fixture_image(&fixture, DEV, "a", "1");
    assert_int_equal(last_event(&fixture), 0);
    fixture_end(&fixture);
}

static void test_event__cursors(void **state)
{
    struct catalog_fixture *fixture = *state;
    char text[EVENT_CURSOR_SIZE];
    struct catalog_txn txn;
    uint64_t number;

    catalog_read(fixture->catalog, &txn);
    for (uint64_t n = INT64_MAX; n > 0; n /= 3) {
        event_cursor_format(&txn, n, text);
        assert_int_equal(event_cursor_parse(&txn, text_of(text), &number, NULL), OK);
        assert_int_equal(number, n);
    }
    for (size_t size = 0; size <= CLUSTER_ID_DIGITS + 1; size++) {
        assert_int_equal(event_cursor_parse(&txn, bytes_of(text, size), &number, NULL),
                         ERROR_INVALID);
    }
    text[0] = text[0] == '0' ? '1' : '0';
    assert_int_equal(event_cursor_parse(&txn, text_of(text), &number, NULL), ERROR_CONFLICT);
    event_cursor_format(&txn, UINT64_MAX, text);
    assert_int_equal(event_cursor_parse(&txn, text_of(text), &number, NULL), ERROR_INVALID);
    catalog_read_end(&txn);
}

static void test_event__patterns_of_no_type_are_refused(void **)
{
    struct reason why;

    assert_int_equal(event_pattern_check(text_of("promotion.*"), &why), OK);
    assert_int_equal(event_pattern_check(text_of("tag.removed"), &why), ERROR_INVALID);
    assert_int_equal(event_pattern_check(BYTES_NONE, &why), ERROR_INVALID);
    assert_int_equal(event_pattern_check(text_of("image.taged"), &why), ERROR_INVALID);
    assert_non_null(strstr(why.text, "did you mean image.tagged?"));
}

#define SHOP_TEST(name) cmocka_unit_test_setup_teardown(name, shop_setup, shop_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        SHOP_TEST(test_event__one_for_each_change_of_a_tag),
        SHOP_TEST(test_event__none_for_caches_and_remotes),
        SHOP_TEST(test_event__a_mirror_tells_of_its_tags),
        SHOP_TEST(test_event__a_renaming_matches_both_names),
        SHOP_TEST(test_event__a_promotion_matches_by_its_images),
        SHOP_TEST(test_event__a_cut_trail_is_told),
        SHOP_TEST(test_event__the_log_is_bounded),
        SHOP_TEST(test_event__cursors),
        cmocka_unit_test(test_event__none_below_its_level),
        cmocka_unit_test(test_event__patterns_of_no_type_are_refused),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
