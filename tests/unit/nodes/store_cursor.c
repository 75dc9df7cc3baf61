/* Cursors and the loops over them, on the table of repositories, whose keys are plain names. */

#include "base/bytes.h"
#include "base/digest.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/keys.h"
#include "store/catalog/repositories/digests.h"
#include "store/catalog/table.h"
#include "tests/lib/catalog_fixture.h"

static struct catalog_fixture fixture;
static struct catalog_txn txn;

static int set_up(void **)
{
    static const char *const names[] = {"b/2", "a", "c", "b0", "b/1", "b"};

    fixture_init(&fixture);
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        (void)fixture_image(&fixture, names[i], "one", "v1");
    }
    catalog_read(fixture.catalog, &txn);
    return 0;
}

static int tear_down(void **)
{
    catalog_read_end(&txn);
    fixture_end(&fixture);
    return 0;
}

/* The cursor's keys, each with a space after it. */
static const char *keys_of(struct table_cursor cursor)
{
    static char text[100];
    size_t size = 0;

    text[0] = '\0';
    ROW_FOR_EACH (row, cursor) {
        size +=
            (size_t)snprintf(text + size, sizeof text - size, BYTES_FMT " ", BYTES_ARG(row.key));
    }
    return text;
}

#define KEYS(open, ...) keys_of(open(&txn, TABLE_REPOSITORIES, __VA_ARGS__))

static void test_cursor__begins_at_a_key_or_after_it(void **)
{
    assert_string_equal(KEYS(table_cursor, BYTES_NONE, 0), "a b b/1 b/2 b0 c ");
    assert_string_equal(KEYS(table_cursor, text_of("b0"), 0), "b0 c ");
    assert_string_equal(KEYS(table_cursor, text_of("d"), 0), "");
    assert_string_equal(KEYS(table_cursor_after, BYTES_NONE, 0), "a b b/1 b/2 b0 c ");
    assert_string_equal(KEYS(table_cursor_after, text_of("b"), 0), "b/1 b/2 b0 c ");
    assert_string_equal(KEYS(table_cursor_after, text_of("b/11"), 0), "b/2 b0 c ");
    assert_string_equal(KEYS(table_cursor_after, text_of("c"), 0), "");
}

static void test_cursor__ends_with_its_prefix(void **)
{
    assert_string_equal(KEYS(table_cursor_under, text_of("b")), "b b/1 b/2 b0 ");
    assert_string_equal(KEYS(table_cursor_under, text_of("b/")), "b/1 b/2 ");
    assert_string_equal(KEYS(table_cursor_under, text_of("a/")), "");
    assert_string_equal(KEYS(table_cursor, text_of("b/2"), 2), "b/2 ");
    assert_string_equal(KEYS(table_cursor_after, text_of("b/2"), 1), "b0 ");
}

static void test_cursor__a_page_may_follow_any_key(void **)
{
    assert_string_equal(KEYS(table_cursor_page, text_of("b/"), BYTES_NONE), "b/1 b/2 ");
    assert_string_equal(KEYS(table_cursor_page, text_of("b/"), text_of("a")), "b/1 b/2 ");
    assert_string_equal(KEYS(table_cursor_page, text_of("b/"), text_of("b/1")), "b/2 ");
    assert_string_equal(KEYS(table_cursor_page, text_of("b/"), text_of("b0")), "");
}

static void test_cursor__goes_backwards(void **)
{
    assert_string_equal(KEYS(table_cursor_back, text_of("b/2"), 0), "b/1 b a ");
    assert_string_equal(KEYS(table_cursor_back, text_of("b/3"), 2), "b/2 b/1 ");
    assert_string_equal(KEYS(table_cursor_back, text_of("a"), 0), "");
    assert_string_equal(KEYS(table_cursor_back, text_of("d"), 0), "c b0 b/2 b/1 b a ");
    assert_string_equal(KEYS(table_cursor_back_under, BYTES_NONE), "c b0 b/2 b/1 b a ");
    assert_string_equal(KEYS(table_cursor_back_under, text_of("b")), "b0 b/2 b/1 b ");
    assert_string_equal(KEYS(table_cursor_back_under, text_of("a/")), "");
}

static void test_cursor__finds_nothing_in_an_empty_table(void **)
{
    struct table_key key;

    assert_string_equal(keys_of(table_cursor_under(&txn, TABLE_CACHES, BYTES_NONE)), "");
    assert_string_equal(keys_of(table_cursor_back_under(&txn, TABLE_CACHES, BYTES_NONE)), "");
    assert_string_equal(keys_of(table_cursor_none()), "");
    assert_false(table_first_key(table_cursor_under(&txn, TABLE_CACHES, BYTES_NONE), &key));
}

/* Walks that merge two cursors ask the first one again and again. */
static void test_cursor__stays_at_its_end(void **)
{
    SCOPED_CURSOR(cursor) = table_cursor_back(&txn, TABLE_REPOSITORIES, text_of("b"), 0);
    struct bytes rest;

    assert_true(table_cursor_next_rest(&cursor, &rest) && bytes_equal_string(rest, "a"));
    assert_false(table_cursor_next(&cursor));
    table_cursor_close(&cursor);
    assert_false(table_cursor_next(&cursor));
}

static struct bytes first_under(const char *prefix)
{
    struct bytes name;

    REPOSITORY_FOR_EACH_UNDER (name, &txn, text_of(prefix)) {
        return name;
    }
    return BYTES_NONE;
}

/* The leak sanitizer reports a cursor that one of these loops leaves open. */
static void test_loop__may_break_continue_and_return(void **)
{
    struct bytes outer, inner;
    size_t n = 0;

    REPOSITORY_FOR_EACH (outer, &txn, BYTES_NONE) {
        if (outer.size > 1) {
            continue;
        }
        REPOSITORY_FOR_EACH (inner, &txn, outer) {
            n++;
            break;
        }
    }
    assert_int_equal(n, 2); /* After "a" and after "b". */
    assert_true(bytes_equal_string(first_under("b/"), "b/1"));
    assert_int_equal(first_under("d").size, 0);
}

static void test_key__comes_apart_despite_nuls_in_its_parts(void **)
{
    static const struct digest zeros[] = {{.algorithm = DIGEST_SHA256, .size = 32},
                                          {.algorithm = DIGEST_SHA512, .size = 64}};
    struct table_key key = {.size = 0};
    struct digest digest;
    struct bytes rest;

    table_key_add_uint(&key, 256);
    table_key_add(&key, BYTES_NONE);
    table_key_add_digest(&key, &zeros[0]);
    table_key_add_digest(&key, &zeros[1]);
    table_key_add(&key, text_of("last"));
    rest = table_key_view(&key);
    assert_int_equal(key_take_number(&rest), 256);
    assert_int_equal(key_take_name(&rest).size, 0);
    for (size_t i = 0; i < 2; i++) {
        key_take_digest(&rest, &digest);
        assert_true(digest_equal(&digest, &zeros[i]));
    }
    assert_true(bytes_equal_string(rest, "last"));
}

static size_t count_digests(const char *digits, size_t n_digits)
{
    struct digest digest;
    size_t n = 0;

    MANIFEST_DIGEST_FOR_EACH (digest, &txn, bytes_of(digits, n_digits)) {
        n++;
    }
    return n;
}

static void test_digits__the_last_one_may_be_half_a_byte(void **)
{
    struct digest one = digest_of_text("one");
    char text[DIGEST_TEXT_MAX], *digits = text + strlen("sha256:");

    digest_format(&one, text);
    assert_int_equal(count_digests(digits, 7), 1);
    assert_int_equal(count_digests(digits, 64), 1);
    assert_int_not_equal(digits[6], '0');
    digits[6] = '0';
    assert_int_equal(count_digests(digits, 6), 1);
    assert_int_equal(count_digests(digits, 7), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_cursor__begins_at_a_key_or_after_it),
        cmocka_unit_test(test_cursor__ends_with_its_prefix),
        cmocka_unit_test(test_cursor__a_page_may_follow_any_key),
        cmocka_unit_test(test_cursor__goes_backwards),
        cmocka_unit_test(test_cursor__finds_nothing_in_an_empty_table),
        cmocka_unit_test(test_cursor__stays_at_its_end),
        cmocka_unit_test(test_loop__may_break_continue_and_return),
        cmocka_unit_test(test_key__comes_apart_despite_nuls_in_its_parts),
        cmocka_unit_test(test_digits__the_last_one_may_be_half_a_byte),
    };

    return cmocka_run_group_tests_name("store/cursor", tests, set_up, tear_down);
}
