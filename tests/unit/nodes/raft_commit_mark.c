#include "base/bytes.h"
#include "base/durable.h"
#include "base/error.h"
#include "raft/disk/commit_mark.h"
#include "tests/lib/directory.h"

/* log/committed: what it says, or nothing. */

static void assert_mark(const char *directory, uint64_t index, uint64_t term)
{
    struct commit_mark mark = {1, 1};

    commit_mark_read(directory, &mark);
    assert_int_equal(mark.index, index);
    assert_int_equal(mark.term, term);
}

static void test_mark__is_read_as_it_was_written(void **)
{
    struct test_directory directory;

    test_directory_make(&directory);
    assert_mark(directory.path, 0, 0);
    assert_int_equal(commit_mark_write(directory.path, &(struct commit_mark){7, 2}, NULL), OK);
    assert_mark(directory.path, 7, 2);
    assert_int_equal(commit_mark_write(directory.path, &(struct commit_mark){1ull << 40, 3}, NULL),
                     OK);
    assert_mark(directory.path, 1ull << 40, 3);
    test_directory_remove(&directory);
}

static void test_mark__a_damaged_one_says_nothing(void **)
{
    struct test_directory directory;
    struct buffer text;

    test_directory_make(&directory);
    assert_int_equal(commit_mark_write(directory.path, &(struct commit_mark){7, 2}, NULL), OK);
    assert_int_equal(durable_read(directory.path, "committed", 100, &text, NULL), OK);
    for (size_t i = 0; i < text.size; i++) {
        text.data[i] ^= 0x10;
        assert_int_equal(durable_write(directory.path, "committed", 0600, buffer_view(&text), NULL),
                         OK);
        assert_mark(directory.path, 0, 0);
        text.data[i] ^= 0x10;
    }
    assert_int_equal(durable_write(directory.path, "committed", 0600,
                                   bytes_slice(buffer_view(&text), 0, text.size - 1), NULL),
                     OK);
    assert_mark(directory.path, 0, 0);
    buffer_release(&text);
    test_directory_remove(&directory);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_mark__is_read_as_it_was_written),
        cmocka_unit_test(test_mark__a_damaged_one_says_nothing),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
