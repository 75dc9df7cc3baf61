#include "base/bytes.h"
#include "base/escape.h"
#include "tests/lib/test.h"

#include <string.h>

static void test_escape__keeps_slashes_except_in_forms(void **)
{
    struct buffer out;

    buffer_init(&out, 100);
    escape_append(&out, BYTES_LITERAL("/a b//\0~+\xff/"));
    escape_form(&out, BYTES_NONE);
    escape_form(&out, bytes_of("x", 0));
    escape_form(&out, BYTES_LITERAL("&a/-._"));
    assert_string_equal(buffer_string(&out), "/a%20b//%00~%2B%FF/%26a%2F-._");
    buffer_release(&out);
}

static void test_escape_undo__decodes_once(void **)
{
    char text[] = "a+%2b%2520%00%zz%4", empty[] = "";

    assert_int_equal(escape_undo(text, strlen(text)), 12);
    assert_memory_equal(text, "a +%20\0%zz%4", 13);
    assert_int_equal(escape_undo(empty, 0), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_escape__keeps_slashes_except_in_forms),
        cmocka_unit_test(test_escape_undo__decodes_once),
    };

    return cmocka_run_group_tests_name("base/escape", tests, NULL, NULL);
}
