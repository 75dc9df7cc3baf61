#include "cli/difference.h"
#include "tests/lib/test.h"

#include <stdlib.h>

/* before and after: JSON. expected: the lines below the heading. */
static void check(const char *before, const char *after, const char *expected, bool removes)
{
    json_t *changes = json_pack("[{s:s, s:s, s:s, s:o, s:o}]", "kind", "group", "name", "web",
                                "action", "change", "before", json_loads(before, 0, NULL), "after",
                                json_loads(after, 0, NULL));
    char *text = NULL;
    size_t size = 0;
    FILE *to = open_memstream(&text, &size);

    assert_non_null(changes);
    assert_non_null(to);
    cli_difference_print(to, changes);
    assert_int_equal(fclose(to), 0);
    assert_memory_equal(text, "~ group web\n", 12);
    assert_string_equal(text + 12, expected);
    assert_int_equal(cli_difference_removes(changes), removes);
    free(text);
    json_decref(changes);
}

static void test_difference__lists_show_only_the_items_that_differ(void **)
{
    check("{\"members\":[\"a\",\"b\"]}", "{\"members\":[\"b\",\"c\"]}",
          "    - members: a\n    + members: c\n", true);
    check("{\"members\":[]}", "{\"members\":[\"c\"]}", "    + members: c\n", false);
    check("{\"members\":[\"a\"]}", "{}", "    - members: a\n", true);
}

static void test_difference__named_items_are_compared_inside(void **)
{
    check("{\"gates\":[{\"id\":\"a\",\"min\":2},{\"id\":\"b\"}]}",
          "{\"gates\":[{\"id\":\"a\",\"min\":1}]}",
          "    - gates: b\n    - gates[a].min: 2\n    + gates[a].min: 1\n", true);
    check("{}", "{\"gates\":[{\"id\":\"a\",\"min\":1,\"text\":\"\"}]}",
          "    + gates: a\n    + gates[a].min: 1\n", false);
}

/* People approve changes by this text. */
static void test_difference__nothing_that_may_matter_is_left_out(void **)
{
    check("{\"x\":[\"a\",\"b\"]}", "{\"x\":[\"b\",\"a\"]}",
          "    - x: [\"a\", \"b\"]\n    + x: [\"b\", \"a\"]\n", false);
    check("{}", "{\"allow\":[]}", "    + allow: []\n", false);
    check("{}", "{\"gates\":[{\"id\":\"a\"}]}", "    + gates: a\n", false);
    check("{}", "{\"text\":\"a\\n    + b\"}", "    + text: a?    + b\n", false);
    check("{}", "{\"key\":\"-----BEGIN K-----\\nAA\\n-----END K-----\\n\"}",
          "    + key: -----BEGIN K----- AA -----END K-----\n", false);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_difference__lists_show_only_the_items_that_differ),
        cmocka_unit_test(test_difference__named_items_are_compared_inside),
        cmocka_unit_test(test_difference__nothing_that_may_matter_is_left_out),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
