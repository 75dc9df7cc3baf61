/* The budget of files that only pass through. The marks are derived from the free space of the real
 * disk, with margins for what other programs write meanwhile. */

#include "store/blobs/blob_store.h"
#include "store/blobs/transit.h"
#include "tests/lib/directory.h"

struct fixture {
    struct test_directory directory;
    struct blob_store *store;
    uint64_t free_bytes;
};

static int fixture_setup(void **state)
{
    struct fixture *fixture = calloc(1, sizeof *fixture);
    struct blob_store_space space;

    assert_non_null(fixture);
    test_directory_make(&fixture->directory);
    assert_int_equal(blob_store_open(fixture->directory.path, &fixture->store, NULL), OK);
    blob_store_space(fixture->store, &space);
    fixture->free_bytes = space.free_bytes;
    *state = fixture;
    return 0;
}

static int fixture_teardown(void **state)
{
    struct fixture *fixture = *state;

    blob_store_close(fixture->store);
    test_directory_remove(&fixture->directory);
    free(fixture);
    return 0;
}

static void test_transit__budget_follows_the_free_space(void **state)
{
    struct fixture *fixture = *state;
    uint64_t all = fixture->free_bytes, small = all / 100;

    assert_int_equal(transit_budget(fixture->store, 2 * all), 0);
    assert_int_equal(transit_budget(fixture->store, all / 3 * 2), all / 3 * 2 / 4);
    assert_in_range(transit_budget(fixture->store, small), all / 10, all / 6);
}

static void test_transit__files_share_the_budget(void **state)
{
    struct fixture *fixture = *state;
    uint64_t mark = fixture->free_bytes / 3 * 2, budget = mark / 4;
    struct transit first, second;

    assert_false(transit_begin(fixture->store, mark, budget + 1, &first));
    assert_true(transit_begin(fixture->store, mark, budget - 10, &first));
    assert_false(transit_begin(fixture->store, mark, 11, &second));
    assert_true(transit_begin(fixture->store, mark, 10, &second));
    transit_end(fixture->store, &first);
    transit_end(fixture->store, &first);
    assert_int_equal(transit_reserved(fixture->store), 10);
    assert_true(transit_begin(fixture->store, mark, budget - 10, &first));
}

static void test_transit__only_a_quarter_of_the_mark_counts_as_free(void **state)
{
    struct fixture *fixture = *state;
    struct transit transit, none = {0};

    assert_true(transit_begin(fixture->store, 4000, 1500, &transit));
    transit_grow(fixture->store, &none, 100);
    assert_int_equal(transit_borrowed(fixture->store), 0);
    transit_grow(fixture->store, &transit, 700);
    assert_int_equal(transit_borrowed(fixture->store), 700);
    transit_grow(fixture->store, &transit, 800);
    assert_int_equal(transit_borrowed(fixture->store), 1000);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, fixture_setup, fixture_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_transit__budget_follows_the_free_space),
        TEST(test_transit__files_share_the_budget),
        TEST(test_transit__only_a_quarter_of_the_mark_counts_as_free),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
