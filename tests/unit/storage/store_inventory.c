/* The inventory of a state: a program reads all of it, or refuses it. */

#include "base/digest.h"
#include "store/catalog/machine/inventory.h"
#include "tests/lib/catalog_fixture.h"

#define HEX    "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
#define DIGEST "sha256:" HEX
#define HEAD(version, more)                                                                        \
    "{\"version\": " version ", \"cluster\": \"c\", \"level\": 12, \"state\": \"" DIGEST "\", "    \
    "\"time\": \"2027-01-01T00:00:00Z\"" more "}\n"

static void keep_item(void *data, const struct inventory_item *item)
{
    *(struct inventory_item *)data = *item;
}

static void seal(struct buffer *text, const char *lines)
{
    char sum_text[DIGEST_TEXT_MAX];
    struct digest sum;

    digest_of(DIGEST_SHA256, bytes_of_string(lines), &sum);
    digest_format(&sum, sum_text);
    buffer_init(text, 4096);
    buffer_print(text, "%s%s\n", lines, sum_text);
}

/* These texts stand for what released nodes send, so they must not change with the writer. */
static void test_inventory__is_understood_completely_or_refused(void **)
{
    static const struct {
        const char *lines;
        enum error error;
        bool is_replaceable, is_in_bucket;
    } cases[] = {
        {HEAD("1", "") DIGEST " 7 -\n", OK},
        {HEAD("1", "") DIGEST " 7 r\n", OK, true, false},
        {HEAD("1", "") DIGEST " 7 b\n", OK, false, true},
        {HEAD("1", ", \"later\": []") DIGEST " 7 rb\n", OK, true, true},
        {HEAD("2", "") DIGEST " 7 -\n", ERROR_UNSUPPORTED},
        {HEAD("1", "") DIGEST " 7 x\n", ERROR_UNSUPPORTED},
        {HEAD("1", "") DIGEST " 7 - elsewhere\n", ERROR_UNSUPPORTED},
        {HEAD("1", "") "blake3:" HEX " 7 -\n" DIGEST " 7 -\n", ERROR_UNSUPPORTED},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct inventory_item item = {.size = 0};
        struct inventory_head head;
        struct buffer text;
        struct reason why;

        seal(&text, cases[i].lines);
        assert_int_equal(inventory_read(buffer_view(&text), &head, keep_item, &item, &why),
                         cases[i].error);
        if (cases[i].error == OK) {
            assert_int_equal(head.level, 12);
            assert_int_equal(item.size, 7);
            assert_int_equal(item.is_replaceable, cases[i].is_replaceable);
            assert_int_equal(item.is_in_bucket, cases[i].is_in_bucket);
        }
        buffer_release(&text);
    }
}

static void test_inventory__is_refused_if_cut_or_changed(void **)
{
    struct inventory_item item;
    struct inventory_head head;
    struct buffer text;
    struct reason why;

    seal(&text, HEAD("1", "") DIGEST " 7 -\n" DIGEST " 8 -\n");
    for (size_t i = 0; i + 1 < text.size; i++) {
        assert_int_equal(inventory_read(bytes_of(text.data, i), &head, keep_item, &item, &why),
                         ERROR_CORRUPT);
        text.data[i] ^= 1;
        assert_int_equal(inventory_read(buffer_view(&text), &head, keep_item, &item, &why),
                         ERROR_CORRUPT);
        text.data[i] ^= 1;
    }
    buffer_release(&text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_inventory__is_understood_completely_or_refused),
        cmocka_unit_test(test_inventory__is_refused_if_cut_or_changed),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
