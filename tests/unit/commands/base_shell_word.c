#include "base/assert.h"
#include "base/text/shell_word.h"
#include "tests/lib/test.h"

#include <stdio.h>
#include <string.h>

static void check_round_trip(const char *text)
{
    char script[SHELL_WORD_MAX + 64], output[SHELL_WORD_MAX] = "";
    FILE *shell;

    snprintf(script, sizeof script, "set -- %s; test $# = 1 && printf %%s \"$1\"",
             SHELL_WORD(text));
    shell = popen(script, "r"); /* NOLINT(cert-env33-c): the shell is what is being asked. */
    CHECK(shell != NULL);
    assert_int_equal(fread(output, 1, sizeof output - 1, shell), strlen(text));
    assert_int_equal(pclose(shell), 0);
    assert_string_equal(output, text);
}

static void test_shell_word__every_byte_stays_text(void **)
{
    check_round_trip("");
    for (unsigned byte = 1; byte <= 0x80; byte++) {
        const char text[] = {(char)byte, '/', (char)byte, 'a', '\0'};

        check_round_trip(text);
    }
}

static void test_shell_word__a_long_text_is_never_cut(void **)
{
    char text[SHELL_WORD_MAX] = "";

    memset(text, ' ', SHELL_WORD_MAX - sizeof "''");
    check_round_trip(text);
    text[strlen(text)] = ' ';
    assert_string_equal(SHELL_WORD(text), "PATH");
}

static void test_shell_word__quotes_only_if_needed(void **)
{
    assert_string_equal(SHELL_WORD("/var/lib/caisson-2"), "/var/lib/caisson-2");
    assert_string_equal(SHELL_WORD("10.0.0.1:5200"), "10.0.0.1:5200");
    assert_string_equal(SHELL_WORD("[::1]:5200"), "'[::1]:5200'");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_shell_word__every_byte_stays_text),
        cmocka_unit_test(test_shell_word__a_long_text_is_never_cut),
        cmocka_unit_test(test_shell_word__quotes_only_if_needed),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
