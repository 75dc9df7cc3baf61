#include "base/bytes.h"
#include "base/error.h"
#include "base/plain_text.h"
#include "tests/lib/test.h"

static void assert_line(struct bytes text, const char *line)
{
    assert_int_equal(plain_text_line(&text, NULL), OK);
    assert_true(bytes_equal_string(text, line));
}

static void test_plain_text_line__however_it_was_saved(void **)
{
    assert_line(BYTES_LITERAL("s3cret"), "s3cret");
    assert_line(BYTES_LITERAL("s3cret\n"), "s3cret");
    assert_line(BYTES_LITERAL("s3cret\r\n"), "s3cret");
    assert_line(BYTES_LITERAL("s3cret\r"), "s3cret");
    assert_line(BYTES_LITERAL("s3cret\rmore\r"), "s3cret");
    assert_line(BYTES_LITERAL("\xef\xbb\xbfs3cret\r\nmore\r\n"), "s3cret");
    assert_line(BYTES_LITERAL(" with blanks \n"), " with blanks ");
    assert_line(BYTES_LITERAL("caf\xc3\xa9\n"), "caf\xc3\xa9");
    assert_line(BYTES_LITERAL(""), "");
    assert_line(BYTES_LITERAL("\xef\xbb\xbf"), "");
}

static void test_plain_text__names_what_is_no_utf8(void **)
{
    struct bytes texts[] = {
        BYTES_LITERAL("\xff\xfes\0e\0"), /* As PowerShell redirects. */
        BYTES_LITERAL("\xfe\xff\0s\0e"),
        BYTES_LITERAL("s\0e\0c\0"),
        BYTES_LITERAL("\0\0\xfe\xff\0\0\0s"),
    };

    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        struct reason why = {""};

        assert_int_equal(plain_text(&texts[i], &why), ERROR_INVALID);
        assert_non_null(strstr(why.text, "UTF-16"));
    }
}

static void assert_decoded(struct bytes saved, struct bytes wanted)
{
    struct buffer text;

    buffer_init(&text, 256);
    buffer_append(&text, saved);
    plain_text_decode(&text);
    assert_true(bytes_equal(buffer_view(&text), wanted));
    assert_int_equal(buffer_string(&text)[text.size], '\0');
    buffer_release(&text);
}

static void test_plain_text_decode__marks_go_and_the_rest_stays(void **)
{
    const struct bytes same[] = {
        BYTES_LITERAL(""),
        BYTES_LITERAL("caf\xe9"),
        BYTES_LITERAL("a\ufeffb"),
        BYTES_LITERAL("\xff\xfes\0e"),        /* Cut off. */
        BYTES_LITERAL("\xff\xfes\0\x3d\xd8"), /* Half a pair. */
        BYTES_LITERAL("s\0e\0c\0"),           /* No mark. */
        BYTES_LITERAL("\x30\x82\x01\0"),
    };

    assert_decoded(BYTES_LITERAL("\ufeffa\r\n\ufeffb\n"), BYTES_LITERAL("a\r\nb\n"));
    for (size_t i = 0; i < sizeof same / sizeof same[0]; i++) {
        assert_decoded(same[i], same[i]);
    }
}

/* Every pair of characters, in both orders of bytes. */
static void test_plain_text_decode__gives_the_text_that_was_saved(void **)
{
    static const struct {
        const char *utf8;
        uint16_t units[2];
    } letters[] = {
        {"a", {'a'}}, {"\u00f6", {0xf6}}, {"\u4e0a", {0x4e0a}}, {"\U0001f600", {0xd83d, 0xde00}}};

    for (unsigned round = 0; round < 32; round++) {
        const unsigned chosen[] = {round & 3, round >> 2 & 3};
        uint16_t units[8] = {0xfeff};
        size_t n = 1, size = 0;
        uint8_t saved[16];
        struct buffer wanted;

        buffer_init(&wanted, 64);
        for (size_t i = 0; i < sizeof chosen / sizeof chosen[0]; i++) {
            buffer_append_string(&wanted, letters[chosen[i]].utf8);
            units[n++] = letters[chosen[i]].units[0];
            if (letters[chosen[i]].units[1] != 0) {
                units[n++] = letters[chosen[i]].units[1];
            }
        }
        for (; size < 2 * n; size++) {
            saved[size] = (uint8_t)(units[size / 2] >> 8 * (round & 16 ? 1 - size % 2 : size % 2));
        }
        assert_decoded(bytes_of(saved, size), buffer_view(&wanted));
        buffer_release(&wanted);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_plain_text_line__however_it_was_saved),
        cmocka_unit_test(test_plain_text__names_what_is_no_utf8),
        cmocka_unit_test(test_plain_text_decode__marks_go_and_the_rest_stays),
        cmocka_unit_test(test_plain_text_decode__gives_the_text_that_was_saved),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
