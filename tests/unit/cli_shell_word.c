#include "base/bytes.h"
#include "base/error.h"
#include "cli/drill/program.h"
#include "cli/shell_word.h"
#include "tests/lib/test.h"

#include <stdio.h>
#include <string.h>

static void check_round_trip(const char *text)
{
    char script[SHELL_WORD_MAX + 64];
    const char *const arguments[] = {"/bin/sh", "-c", script, NULL};
    struct buffer output;
    struct reason why;

    snprintf(script, sizeof script, "set -- %s; test $# = 1 && printf %%s \"$1\"", CLI_SHELL(text));
    buffer_init(&output, SHELL_WORD_MAX);
    assert_int_equal(drill_read_program(arguments, NULL, 60000, true, &output, &why), OK);
    assert_string_equal(buffer_string(&output), text);
    buffer_release(&output);
}

static void test_shell_word__every_byte_stays_text(void **state)
{
    (void)state;
    check_round_trip("");
    for (unsigned byte = 1; byte <= 0x80; byte++) {
        const char text[] = {(char)byte, '/', (char)byte, 'a', '\0'};

        check_round_trip(text);
    }
}

static void test_shell_word__the_longest_text_fits(void **state)
{
    char text[PATH_MAX] = "";

    (void)state;
    memset(text, '\'', sizeof text - 1);
    check_round_trip(text);
}

static void test_shell_word__quotes_only_if_needed(void **state)
{
    (void)state;
    assert_string_equal(CLI_SHELL("/var/lib/caisson-2"), "/var/lib/caisson-2");
    assert_string_equal(CLI_SHELL("10.0.0.1:5200"), "10.0.0.1:5200");
    assert_string_equal(CLI_SHELL("[::1]:5200"), "'[::1]:5200'");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_shell_word__every_byte_stays_text),
        cmocka_unit_test(test_shell_word__the_longest_text_fits),
        cmocka_unit_test(test_shell_word__quotes_only_if_needed),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
