/* The list of browsers that BROWSER holds. */

#include "base/bytes.h"
#include "base/memory.h"
#include "cli/login/browser.h"
#include "tests/lib/test.h"

#include <stdlib.h>
#include <string.h>

#define URL "http://127.0.0.1:5000/start?a=b&c=%20d"

/* Append the commands of a list, as "[word][word];". */
static void read_list(const char *list, struct buffer *out)
{
    struct browser_command *command = memory_zero(sizeof *command);

    buffer_init(out, 65536);
    while (browser_next(&list, URL, command)) {
        for (size_t i = 0; command->words[i] != NULL; i++) {
            buffer_print(out, "[%s]", command->words[i]);
        }
        buffer_append_string(out, ";");
    }
    free(command);
}

static void test_browser__reads_a_list_of_commands(void **)
{
    static const struct {
        const char *list, *commands;
    } cases[] = {
        {"firefox", "[firefox][" URL "];"},
        {"firefox:chromium", "[firefox][" URL "];[chromium][" URL "];"},
        {":: firefox  --new-tab : ", "[firefox][--new-tab][" URL "];"},
        {"w3m %s -o x=1", "[w3m][" URL "][-o][x=1];"},
        {"open --url=%s", "[open][--url=" URL "];"},
        {"a%cb 100%% %x %", "[a:b][100%][%x][%][" URL "];"},
        {"a;b $(c) 'd", "[a;b][$(c)]['d][" URL "];"},
        {"", ""},
        {" : ", ""},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct buffer read;

        read_list(cases[i].list, &read);
        assert_string_equal(buffer_string(&read), cases[i].commands);
        buffer_release(&read);
    }
}

static void test_browser__leaves_out_what_is_too_long(void **)
{
    char *list = memory_zero(3 * BROWSER_COMMAND_MAX);
    struct buffer read;

    memset(list, 'x', BROWSER_COMMAND_MAX);
    memcpy(list + BROWSER_COMMAND_MAX, ":a 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15:b", 41);
    read_list(list, &read);
    assert_string_equal(buffer_string(&read), "[b][" URL "];");
    buffer_release(&read);
    free(list);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_browser__reads_a_list_of_commands),
        cmocka_unit_test(test_browser__leaves_out_what_is_too_long),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
