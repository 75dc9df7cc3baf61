/* Which part of a blob a request asks for, and whether the client has it already. */

#include "base/bytes.h"
#include "base/error.h"
#include "node/content/blob_range.h"
#include "tests/lib/test.h"

constexpr unsigned SIZE = 1000;
#define DIGEST "sha256:e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"

static struct blob_range read_ok(const char *header, uint64_t size)
{
    struct blob_range range;

    if (blob_range_read(bytes_of_string(header), size, &range) != OK) {
        fail_msg("'%s' is refused", header);
    }
    return range;
}

static void assert_part(const char *header, uint64_t first, uint64_t length)
{
    struct blob_range range = read_ok(header, SIZE);

    if (!range.is_partial || range.first != first || range.length != length) {
        fail_msg("'%s' is %lu bytes from %lu", header, (unsigned long)range.length,
                 (unsigned long)range.first);
    }
}

static void test_range__one_part(void **)
{
    assert_part("bytes=0-0", 0, 1);
    assert_part("bytes=0-999", 0, SIZE);
    assert_part("Bytes=500-", 500, 500); /* RFC 9110, 14.1. */
    assert_part("bytes=500-", 500, 500);
    assert_part("bytes=999-", 999, 1);
    assert_part("bytes=-1", 999, 1);
    assert_part("bytes=-5000", 0, SIZE);
    /* A client that goes on after a break asks for one more than there is. */
    assert_part("bytes=400-1000", 400, 600);
    assert_part("bytes=400-18446744073709551615", 400, 600);
}

static void test_range__what_cannot_be_had(void **)
{
    static const char *const headers[] = {"bytes=1000-", "bytes=5000-10000", "bytes=500-0",
                                          "bytes=-0"};
    struct blob_range range;

    for (size_t i = 0; i < sizeof headers / sizeof headers[0]; i++) {
        assert_int_equal(blob_range_read(bytes_of_string(headers[i]), SIZE, &range), ERROR_RANGE);
    }
    /* An empty blob is answered whole. */
    assert_int_equal(blob_range_read(BYTES_LITERAL("bytes=0-"), 0, &range), OK);
    assert_false(range.is_partial);
    assert_int_equal(blob_range_read(BYTES_LITERAL("bytes=-1"), 0, &range), OK);
    assert_false(range.is_partial);
}

static void test_range__what_is_no_range_gives_all(void **)
{
    static const char *const headers[] = {
        "",
        "bytes=",
        "bytes",
        "bytes=9",
        "bytes=x-9",
        "bytes=0-x",
        "bytes=--1",
        "lines=0-9",
        "bytes=+1-+5",
        "bytes=0-99,200-",
        "bytes=-",
        "0-9",
        "bytes=99999999999999999999-",
    };

    for (size_t i = 0; i < sizeof headers / sizeof headers[0]; i++) {
        struct blob_range range = read_ok(headers[i], SIZE);

        assert_false(range.is_partial);
        assert_int_equal(range.first, 0);
        assert_int_equal(range.length, SIZE);
    }
}

/* Each as "first+length", with spaces between; "" when all is answered. */
static void assert_ranges(const char *header, const char *wanted)
{
    struct blob_range ranges[4];
    struct buffer text;
    size_t n;

    if (blob_ranges_read(bytes_of_string(header), SIZE, ranges, 4, &n) != OK) {
        fail_msg("'%s' is refused", header);
    }
    buffer_init(&text, 1024);
    for (size_t i = 0; i < n; i++) {
        assert_true(ranges[i].is_partial);
        buffer_print(&text, "%s%lu+%lu", i > 0 ? " " : "", (unsigned long)ranges[i].first,
                     (unsigned long)ranges[i].length);
    }
    assert_string_equal(buffer_string(&text), wanted);
    buffer_release(&text);
}

static void test_ranges__several(void **)
{
    struct blob_range ranges[4];
    size_t n;

    assert_ranges("bytes=0-0,2-2", "0+1 2+1");
    assert_ranges("Bytes=900- ,\t-5,, 0-99,", "900+100 995+5 0+100");
    assert_ranges("bytes=5-9,1000-,9-5", "5+5"); /* What cannot be had is left out. */
    assert_ranges("bytes=0-499,500-999", "0+500 500+500");
    /* The whole costs less. */
    assert_ranges("bytes=0-499,499-", "");
    assert_ranges("bytes=0-,0-,0-", "");
    assert_ranges("bytes=0-0,1-1,2-2,3-3", "0+1 1+1 2+1 3+1");
    assert_ranges("bytes=0-0,1-1,2-2,3-3,4-4", "");
    /* One that is no range makes the header none. */
    assert_ranges("bytes=0-0,x", "");
    assert_ranges("bytes=0-0,1-1 2-2", "");
    assert_ranges("lines=0-0,1-1", "");
    assert_ranges("bytes=,", "");
    assert_int_equal(blob_ranges_read(BYTES_LITERAL("bytes=1000-,9-5"), SIZE, ranges, 4, &n),
                     ERROR_RANGE);
    assert_int_equal(blob_ranges_read(BYTES_LITERAL("bytes=0-1,2-3"), 0, ranges, 4, &n), OK);
    assert_int_equal(n, 0);
}

static void test_etag__if_none_match_names_it_in_any_form(void **)
{
    static const char *const named[] = {("\"" DIGEST "\""),        DIGEST,
                                        ("W/\"" DIGEST "\""),      "*",
                                        ("\"x\", \"" DIGEST "\""), (" \"" DIGEST "\" ,\"x\"")};
    static const char *const others[] = {"",           "\"x\"", ("\"" DIGEST "x\""),
                                         ("x" DIGEST), ",",     "\"\""};

    for (size_t i = 0; i < sizeof named / sizeof named[0]; i++) {
        assert_true(etag_list_names(bytes_of_string(named[i]), DIGEST));
    }
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
        assert_false(etag_list_names(bytes_of_string(others[i]), DIGEST));
    }
}

/* RFC 9110, 13.1.5: parts of two contents must never be put together. */
static void test_etag__if_range_is_one_strong_tag(void **)
{
    static const char *const others[] = {
        "",
        "*",
        "\"*\"",
        DIGEST,
        ("W/\"" DIGEST "\""),
        ("w/\"" DIGEST "\""),
        ("\"" DIGEST "\", \"x\""),
        ("\"x\", \"" DIGEST "\""),
        ("\"" DIGEST "\",\"" DIGEST "\""),
        ("\"" DIGEST),
        "\"",
        "\"\"",
        "Tue, 24 Nov 2026 00:00:00 GMT",
    };

    assert_true(etag_is_exactly(BYTES_LITERAL("\"" DIGEST "\""), DIGEST));
    assert_true(etag_is_exactly(BYTES_LITERAL(" \"" DIGEST "\"\t"), DIGEST));
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
        assert_false(etag_is_exactly(bytes_of_string(others[i]), DIGEST));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_range__one_part),
        cmocka_unit_test(test_range__what_cannot_be_had),
        cmocka_unit_test(test_range__what_is_no_range_gives_all),
        cmocka_unit_test(test_ranges__several),
        cmocka_unit_test(test_etag__if_none_match_names_it_in_any_form),
        cmocka_unit_test(test_etag__if_range_is_one_strong_tag),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
