/* Text from outside on its way to a terminal. */

#include "base/controls.h"
#include "cli/terminal.h"
#include "tests/lib/test.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/* CSI, a right-to-left override and its end, a lone byte, and the start of a character. */
#define HOSTILE "a\x1b[2J\r\n\tJ\u00f6rg\x7f \xc2\x9b \xe2\x80\xae \xe2\x80\xac \x9b \xe2\x80 "
/* Hebrew, and an emoji with a joiner. */
#define HARMLESS "\u05e9\u05dc\u05d5\u05dd \U0001f469\u200d\U0001f4bb"

static void test_controls_hide__hides_only_what_steers_a_terminal(void **)
{
    char text[] = HOSTILE HARMLESS;

    controls_hide(text);
    assert_string_equal(text, "a?[2J???J\u00f6rg? ? ? ? ? ?? " HARMLESS);
}

/* What arrives if text is written in pieces of this size. The caller frees it. */
static char *guarded(const char *text, size_t piece)
{
    struct terminal_guard guard;
    char *arrived;
    size_t size, all = strlen(text);
    FILE *to = open_memstream(&arrived, &size), *stream = terminal_guard(&guard, to, _IONBF);

    for (size_t i = 0; i < all; i += piece) {
        assert_int_equal(fwrite(text + i, all - i < piece ? all - i : piece, 1, stream), 1);
    }
    assert_int_equal(fclose(stream), 0);
    assert_int_equal(fclose(to), 0);
    return arrived;
}

static void test_terminal_guard__escapes_controls_however_the_text_is_cut(void **)
{
    for (size_t piece = 1; piece < sizeof HOSTILE HARMLESS; piece++) {
        char *arrived = guarded(HOSTILE HARMLESS, piece);

        assert_string_equal(arrived, "a\\u001b[2J\\u000d\n\tJ\u00f6rg\\u007f \\u009b \\u202e "
                                     "\\u202c \\ufffd \\ufffd\\ufffd " HARMLESS);
        free(arrived);
    }
}

static void test_terminal_guard__passes_long_text(void **)
{
    char text[3 * BUFSIZ + 1] = "", *arrived;

    for (size_t i = 0; i < BUFSIZ; i++) {
        memcpy(text + 3 * i, "\u20ac", sizeof "\u20ac");
    }
    arrived = guarded(text, sizeof text);
    assert_string_equal(arrived, text);
    free(arrived);
}

static void test_terminal_guard__tells_that_the_disk_is_full(void **)
{
    struct terminal_guard guard;
    FILE *to = fopen("/dev/full", "w"), *stream;

    assert_non_null(to);
    stream = terminal_guard(&guard, to, _IOFBF);
    fputs("a line\n", stream);
    assert_int_equal(fflush(stream), EOF);
    assert_int_not_equal(ferror(stream), 0);
    assert_int_equal(guard.errnum, ENOSPC);
    (void)fclose(stream);
    (void)fclose(to);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_controls_hide__hides_only_what_steers_a_terminal),
        cmocka_unit_test(test_terminal_guard__escapes_controls_however_the_text_is_cut),
        cmocka_unit_test(test_terminal_guard__passes_long_text),
        cmocka_unit_test(test_terminal_guard__tells_that_the_disk_is_full),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
