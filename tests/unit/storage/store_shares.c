/* What repositories hold alone, and what they share. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/replay.h"
#include "store/catalog/repositories/shares.h"
#include "store/catalog/table.h"
#include "tests/lib/catalog_fixture.h"
#include "tests/lib/remote_fixture.h"

/* Count with so many records in each call. */
static struct share count(struct catalog_fixture *fixture, const char *repository, const char *glob,
                          size_t at_a_time, size_t *n_calls)
{
    struct share_place place = {.part = 0};
    struct share share = {.alone = 0};
    struct catalog_txn txn;
    bool is_whole = false;

    *n_calls = 0;
    catalog_read(fixture->catalog, &txn);
    while (!is_whole) {
        size_t left = at_a_time;

        is_whole = share_count(&txn, text_of(repository), text_of(glob), &place, &share, &left);
        assert_true(++*n_calls < 100);
    }
    catalog_read_end(&txn);
    return share;
}

static void test_share__tells_alone_from_shared(void **)
{
    struct catalog_fixture fixture;
    struct share share;
    struct digest one;
    uint64_t pushed_ms;
    size_t n;

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_6);
    one = fixture_image(&fixture, "dev/a", "one", "1"); /* 13 + 12 + 3 bytes. */
    pushed_ms = fixture.time_ms;
    assert_int_equal(fixture_blob(&fixture, "dev/a", "base"), OK);
    assert_int_equal(fixture_blob(&fixture, "dev/b", "base"), OK);
    assert_int_equal(fixture_blob(&fixture, "dev/a", "everywhere"), OK);
    assert_int_equal(fixture_blob(&fixture, "team/c", "everywhere"), OK);
    share = count(&fixture, "dev/a", "dev/**", 1000, &n);
    assert_int_equal(n, 1);
    assert_int_equal(share.alone, 28);
    assert_int_equal(share.together, 28 + 4); /* The first of both has it. */
    assert_int_equal(share.pushed_ms, pushed_ms);
    assert_int_equal(share.pulled_ms, 0);
    share = count(&fixture, "dev/b", "dev/**", 1000, &n);
    assert_int_equal(share.alone + share.together, 0);
    pull(&fixture, "dev/a", &one);
    share = count(&fixture, "dev/a", "dev/a", 1000, &n);
    assert_int_equal(share.together, 28);
    assert_int_equal(share.pulled_ms, fixture.time_ms);
    fixture_end(&fixture);
}

static void test_share__goes_on_where_it_ended(void **)
{
    struct catalog_fixture fixture;
    struct share whole, parts;
    size_t n;

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_6);
    (void)fixture_image(&fixture, "dev/a", "one", "1");
    (void)fixture_image(&fixture, "dev/a", "two", "2");
    (void)fixture_image(&fixture, "dev/b", "two", "2");
    whole = count(&fixture, "dev/a", "**", 1000, &n);
    parts = count(&fixture, "dev/a", "**", 1, &n);
    assert_true(n >= 6); /* Four blobs and two manifests. */
    assert_int_equal(whole.alone, 28);
    assert_int_equal(whole.together, 56);
    assert_memory_equal(&whole, &parts, sizeof whole);
    fixture_end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_share__tells_alone_from_shared),
        cmocka_unit_test(test_share__goes_on_where_it_ended),
    };

    return cmocka_run_group_tests_name("store/shares", tests, NULL, NULL);
}
