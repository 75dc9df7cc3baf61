/* The budget of files that only pass through. The test plays the disk and the clock. */

#include "store/blobs/blob_store.h"
#include "store/blobs/transit.h"
#include "tests/lib/directory.h"

#include <sys/statvfs.h>
#include <time.h>

constexpr unsigned MARK = 4000;

static struct test_directory directory;
static struct blob_store *store;
static uint64_t free_bytes, now_ms = 86400000;

int fstatvfs(int fd, struct statvfs *out)
{
    (void)fd;
    *out = (struct statvfs){.f_frsize = 1, .f_bavail = free_bytes};
    return 0;
}

int clock_gettime(clockid_t id, struct timespec *out)
{
    (void)id;
    *out = (struct timespec){.tv_sec = (time_t)(now_ms / 1000),
                             .tv_nsec = (long)(now_ms % 1000) * 1000000};
    return 0;
}

static int store_setup(void **)
{
    free_bytes = MARK;
    test_directory_make(&directory);
    assert_int_equal(blob_store_open(directory.path, &store, NULL), OK);
    return 0;
}

static int store_teardown(void **)
{
    blob_store_close(store);
    test_directory_remove(&directory);
    return 0;
}

static void test_transit__budget_follows_the_free_space(void **)
{
    static const struct {
        uint64_t free_bytes, budget;
    } rows[] = {{0, 0}, {MARK - 1, 0}, {MARK, 1000}, {2 * MARK, 1000}, {2 * MARK + 800, 1100}};

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        free_bytes = rows[i].free_bytes;
        assert_int_equal(transit_budget(store, MARK), rows[i].budget);
    }
}

static void test_transit__files_share_the_budget(void **)
{
    struct transit first, second;

    assert_false(transit_begin(store, MARK, 1001, &first));
    assert_true(transit_begin(store, MARK, 990, &first));
    assert_false(transit_begin(store, MARK, 11, &second));
    assert_true(transit_begin(store, MARK, 10, &second));
    transit_end(store, &first);
    transit_end(store, &first);
    assert_int_equal(transit_reserved(store), 10);
    assert_true(transit_begin(store, MARK, 990, &first));
}

static void test_transit__only_a_quarter_of_the_mark_counts_as_free(void **)
{
    struct transit transit, none = {};

    free_bytes = 3 * MARK;
    assert_true(transit_begin(store, MARK, 1500, &transit));
    transit_grow(store, &none, 100);
    assert_int_equal(transit_borrowed(store), 0);
    transit_grow(store, &transit, 700);
    assert_int_equal(transit_borrowed(store), 700);
    transit_grow(store, &transit, 800);
    assert_int_equal(transit_borrowed(store), 1000);
}

/* The pool needs a moment to remove the file. */
static void test_transit__an_ended_file_counts_as_free_for_one_more_second(void **)
{
    struct transit first, second;

    assert_true(transit_begin(store, MARK, 500, &first));
    assert_true(transit_begin(store, MARK, 500, &second));
    transit_grow(store, &first, 300);
    transit_grow(store, &second, 200);
    transit_end(store, &first);
    now_ms += 999;
    assert_int_equal(transit_borrowed(store), 500);
    transit_end(store, &first); /* It must not extend the time. */
    now_ms += 1;
    assert_int_equal(transit_borrowed(store), 200);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, store_setup, store_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_transit__budget_follows_the_free_space),
        TEST(test_transit__files_share_the_budget),
        TEST(test_transit__only_a_quarter_of_the_mark_counts_as_free),
        TEST(test_transit__an_ended_file_counts_as_free_for_one_more_second),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
