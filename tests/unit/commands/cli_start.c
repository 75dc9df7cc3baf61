/* The start of a command, and tables from their description. */

#include "cli/cli.h"
#include "cli/client.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/table.h"
#include "tests/lib/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr int RAN = 100; /* No exit code of the start itself. */

static struct options {
    const char *text;
    struct cli_list list;
    bool flag;
} given;

static const struct cli_option options[] = {
    CLI_OPTION("--text", given.text),
    CLI_OPTION("--list", given.list),
    CLI_OPTION("--flag", given.flag),
    {},
};

static struct cli_args seen;

static int run(const struct cli_args *args)
{
    seen = *args;
    return RAN;
}

/* line: the arguments, with spaces between them. */
static int start(const struct cli_action *action, const char *line)
{
    static char text[200], *argv[20];
    char *rest = text;
    int argc = 0;

    snprintf(text, sizeof text, "command%s%s", line[0] != '\0' ? " " : "", line);
    while (rest != NULL) {
        argv[argc++] = strsep(&rest, " ");
    }
    given = (struct options){};
    return cli_start(&(struct cli_command){.name = "command", .action = action}, argc, argv);
}

static void test_cli_start__sets_options_and_passes_the_rest(void **)
{
    const struct cli_action action = {run, {0, CLI_ANY, "anything"}, options};

    assert_int_equal(start(&action, "a --list 1 --flag --text=x --list 2 -o json -- --b"), RAN);
    assert_true(given.flag);
    assert_string_equal(given.text, "x");
    assert_int_equal(given.list.n, 2);
    assert_int_equal(seen.n, 2);
    assert_string_equal(seen.items[1], "--b");
    assert_true(cli_wants_data());
    assert_non_null(seen.client->server);
}

static void test_cli_start__runs_nothing_after_wrong_usage(void **)
{
    static const char *const lines[] = {
        "", "a b", "a/b", "a --other", "a --text", "a --text x --text y", "a --flag=1", "a -o xml"};
    const struct cli_action action = {run, CLI_ONE_NAME("user"), options};

    assert_int_equal(start(&action, "a"), RAN);
    assert_int_equal(start(CLI_ACTION(run), "a"), CLI_USAGE);
    for (size_t i = 0; i < sizeof lines / sizeof lines[0]; i++) {
        assert_int_equal(start(&action, lines[i]), CLI_USAGE);
    }
}

static void test_cli_start__gives_a_standalone_action_no_client(void **)
{
    const struct cli_action action = {run, .is_standalone = true};

    assert_int_equal(start(&action, ""), RAN);
    assert_null(seen.client);
    assert_int_equal(start(&action, "--server x"), CLI_USAGE);
}

static void test_cli_table_list__shows_missing_and_empty_values_as_described(void **)
{
    static const struct cli_column columns[] = {
        {"NAME", "name", .absent = "?"},
        {"N", "n", cli_cell_number, .in = "state", .absent = "-"},
        {"TAGS", "tags", cli_cell_list, .blank = "none"},
        {},
    };
    json_t *list = json_pack("[{s:s, s:{s:i}, s:[s, s]}, {s:s, s:{s:n}}, {}]", "name", "a\x1b",
                             "state", "n", 12, "tags", "x", "y", "name", "", "state", "n");
    FILE *real = stdout;
    char *text;
    size_t size;

    stdout = open_memstream(&text, &size);
    cli_table_list(columns, list);
    (void)fclose(stdout);
    stdout = real;
    assert_string_equal(text, "NAME  N   TAGS\n"
                              "a?    12  x, y\n"
                              "      -   none\n"
                              "?     -   none\n");
    free(text);
    json_decref(list);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_cli_start__sets_options_and_passes_the_rest),
        cmocka_unit_test(test_cli_start__gives_a_standalone_action_no_client),
        cmocka_unit_test(test_cli_start__runs_nothing_after_wrong_usage),
        cmocka_unit_test(test_cli_table_list__shows_missing_and_empty_values_as_described),
    };

    (void)clearenv(); /* The client reads CAISSON_URL and others. */
    return cmocka_run_group_tests(tests, NULL, NULL);
}
