/* Tags that were copied or restored keep their place among the newest. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "store/catalog/content/newest.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/replay.h"
#include "store/catalog/repositories/manifest_commands.h"
#include "tests/lib/retention_fixture.h"

#include <stdio.h>
#include <string.h>

static enum error put_dated(struct catalog_fixture *fixture, const char *image, const char *tag,
                            uint64_t date_ms)
{
    struct manifest_put put = fixture_put_of(WEB, image);
    const struct bytes name = text_of(tag);

    put.tags = &name;
    put.n_tags = 1;
    put.date.ms = date_ms;
    return fixture_put(fixture, &put);
}

static void copy(struct catalog_fixture *fixture, const char *tag, uint64_t date_ms)
{
    assert_int_equal(put_dated(fixture, tag, tag, date_ms), OK);
}

/* expected: the tags of WEB as lists show them, each followed by a space. */
static void expect_order(struct catalog_fixture *fixture, const char *expected)
{
    const struct newest_place start = {.since_ms = 0};
    struct newest_place place;
    struct catalog_txn txn;
    struct buffer names;

    buffer_init(&names, 1024);
    catalog_read(fixture->catalog, &txn);
    NEWEST_TAG_FOR_EACH (place, &txn, text_of(WEB), &start) {
        buffer_print(&names, BYTES_FMT " ", BYTES_ARG(place.name));
    }
    catalog_read_end(&txn);
    assert_string_equal(buffer_string(&names), expected);
    buffer_release(&names);
}

static struct catalog_fixture *begin(void **state, struct retention_rule keep)
{
    struct catalog_fixture *fixture = *state;

    fixture->time_ms += DAY_MS; /* All dates are in the past. */
    put_rule(fixture, "builds", "dev/**", "*", keep);
    return fixture;
}

static void test_dates__decide_what_is_newest(void **state)
{
    struct catalog_fixture *fixture = begin(state, (struct retention_rule){.newest = 2});

    copy(fixture, "d", 4000);
    copy(fixture, "b", 3000);
    copy(fixture, "c", 3000);
    copy(fixture, "a", 1000);
    expect_order(fixture, "d c b a ");
    assert_int_equal(retention_run(fixture), 1); /* No tag that ties for a kept place is deleted. */
    expect_order(fixture, "d c b ");
}

static void test_dates__an_unknown_one_displaces_nothing_and_is_not_old(void **state)
{
    struct catalog_fixture *fixture = begin(state, (struct retention_rule){.newest = 2});

    copy(fixture, "c", 3000);
    copy(fixture, "b", 2000);
    copy(fixture, "a", 1000);
    copy(fixture, "x", TAG_DATE_UNKNOWN);
    copy(fixture, "y", TAG_DATE_UNKNOWN);
    assert_int_equal(retention_run(fixture), 1);
    expect_order(fixture, "c b y x ");
    push_many(fixture, 2);
    assert_int_equal(retention_run(fixture), 4);
}

static void test_dates__make_no_existing_tag_go(void **state)
{
    struct catalog_fixture *fixture = begin(state, (struct retention_rule){.newest = 2});

    copy(fixture, "moved", 1000);
    copy(fixture, "old", 2000);
    copy(fixture, "same", 3000);
    copy(fixture, "kept", 4000);
    copy(fixture, "same", 10);
    copy(fixture, "old", 5000); /* Nor does a copy make it new. */
    assert_int_equal(put_dated(fixture, "another image", "moved", 10), OK);
    assert_int_equal(retention_run(fixture), 1);
    expect_order(fixture, "kept same moved ");
    copy(fixture, "future", UINT64_MAX);
    push(fixture, "pushed");
    expect_order(fixture, "pushed future kept same moved ");
}

static void test_dates__are_no_ages(void **state)
{
    struct catalog_fixture *fixture = begin(state, (struct retention_rule){.within_ms = DAY_MS});
    struct tag_interval interval;
    struct catalog_txn txn;

    copy(fixture, "a", 1000);
    catalog_read(fixture->catalog, &txn);
    assert_int_equal(catalog_tag_interval(&txn, text_of(WEB), text_of("a"), &interval), OK);
    assert_int_equal(interval.from_ms, fixture->time_ms);
    catalog_read_end(&txn);
    assert_int_equal(retention_run(fixture), 0);
    put_rule(fixture, "builds", "dev/**", "*", (struct retention_rule){.pulled_ms = DAY_MS});
    assert_int_equal(retention_run(fixture), 0);
    fixture->time_ms += 2 * DAY_MS;
    assert_int_equal(retention_run(fixture), 1);
}

static void test_dates__a_restored_tag_stays_and_displaces_nothing(void **state)
{
    struct catalog_fixture *fixture = begin(state, (struct retention_rule){.newest = 1});
    struct digest a = digest_of_text("a"), b = digest_of_text("b"), c;

    copy(fixture, "b", 2000);
    copy(fixture, "a", 1000);
    c = push(fixture, "c");
    push(fixture, "d");
    assert_int_equal(retention_run(fixture), 3);
    assert_int_equal(undelete(fixture, WEB, "c", &c), OK);
    assert_int_equal(undelete(fixture, WEB, "", &b), OK);
    assert_int_equal(undelete(fixture, WEB, "a", &a), OK);
    assert_int_equal(retention_run(fixture), 0);
    expect_order(fixture, "d c b a ");
}

static void test_dates__a_later_rule_sees_restored_tags_as_they_were(void **state)
{
    static const char *const tags[] = {"c", "a", "d", "b"};
    struct catalog_fixture *fixture = *state;
    struct digest digests[4];

    for (size_t i = 0; i < 4; i++) {
        digests[i] = push(fixture, tags[i]);
    }
    push(fixture, "c");
    for (size_t i = 4; i-- > 0;) {
        assert_int_equal(delete_tag(fixture, WEB, tags[i]), OK);
        assert_int_equal(undelete(fixture, WEB, tags[i], &digests[i]), OK);
    }
    put_rule(fixture, "builds", "dev/**", "*", (struct retention_rule){.newest = 2});
    assert_int_equal(retention_run(fixture), 2);
    expect_order(fixture, "c b ");
}

static void test_dates__are_refused_while_an_older_member_would(void **)
{
    struct catalog_fixture fixture;

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_6);
    assert_int_equal(put_dated(&fixture, "a", "a", 1000), ERROR_INVALID);
    assert_int_equal(put_dated(&fixture, "a", "a", 0), OK);
    fixture_end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        RETENTION_TEST(test_dates__decide_what_is_newest),
        RETENTION_TEST(test_dates__an_unknown_one_displaces_nothing_and_is_not_old),
        RETENTION_TEST(test_dates__make_no_existing_tag_go),
        RETENTION_TEST(test_dates__are_no_ages),
        RETENTION_TEST(test_dates__a_restored_tag_stays_and_displaces_nothing),
        RETENTION_TEST(test_dates__a_later_rule_sees_restored_tags_as_they_were),
        cmocka_unit_test(test_dates__are_refused_while_an_older_member_would),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
