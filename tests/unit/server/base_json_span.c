/* JSON that is read in place must mean what its tree means, and the size of a tree must not be
 * underestimated. */
#include "base/json.h"
#include "base/json_span.h"
#include "tests/lib/test.h"

#include <malloc.h>

static void test_json_span__accepts_what_the_parser_accepts(void **)
{
#define DEEP(inner) "[[[[[[[[[[[[[[[[" inner "]]]]]]]]]]]]]]]]"
    static const char *const rows[] = {"{}",
                                       " [ ] ",
                                       "\xef\xbb\xbf[1]",
                                       "[0,-1.5e+3,true,false,null,\"\\u00e4\\n\"]",
                                       "{\"a\" : {\"b\":[]} }",
                                       DEEP(DEEP("")),
                                       DEEP(DEEP("[]")),
                                       "",
                                       "1",
                                       "\"a\"",
                                       "[",
                                       "[1,]",
                                       "[,]",
                                       "[1 2]",
                                       "{\"a\"}",
                                       "{\"a\":}",
                                       "{1:2}",
                                       "{\"a\":1,}",
                                       "[}",
                                       "[]x",
                                       "[01]",
                                       "[-]",
                                       "[1.]",
                                       "[1e]",
                                       "[tru]",
                                       "[\"a]",
                                       "[\"\\x\"]",
                                       "[\"\\u12\"]",
                                       "[\"\n\"]",
                                       "[\"\\"};

    for (size_t i = 0; i < COUNT(rows); i++) {
        struct bytes text = bytes_of_string(rows[i]), span;
        json_t *tree;

        if (json_span_check(text, &span, NULL) != json_parse(text, text.size, &tree, NULL)) {
            fail_msg("%s", rows[i]);
        }
        json_decref(tree);
    }
}

static void test_json_span__finds_members_and_items(void **)
{
    static const char *const rows[][2] = {{"a", "\"}\\\\\""}, {"b.c", "[ 1 , {\"d\":\"]\"},[] ]"},
                                          {"e", "null"},      {"d", ""},
                                          {"a.a", ""},        {"b.c.d", ""},
                                          {"f.g", ""}};
    static const char *const items[] = {"1", "{\"d\":\"]\"}", "[]"};
    struct bytes root, item = BYTES_NONE;

    assert_int_equal(
        json_span_check(BYTES_LITERAL(" { \"a\" : \"}\\\\\" ,\"b\":{\"c\":[ 1 , {\"d\":\"]\"},[] "
                                      "]},\"f\":{ },\"\\u0065\":null\n}"),
                        &root, NULL),
        OK);
    for (size_t i = 0; i < COUNT(rows); i++) {
        if (!bytes_equal_string(json_span_at(root, rows[i][0]), rows[i][1])) {
            fail_msg("%s", rows[i][0]);
        }
    }
    for (size_t i = 0; json_span_next(json_span_at(root, "b.c"), &item) || i < COUNT(items); i++) {
        assert_true(i < COUNT(items) && bytes_equal_string(item, items[i]));
    }
    assert_false(json_span_next(root, &item));
}

static void test_json_span__decodes_strings_in_place_like_the_parser(void **)
{
    static const char *const rows[] = {"[\"\"]", "[\"a\\\"\\\\\\/\\b\\f\\n\\r\\tz\"]",
                                       "[\"\\u0041\\u00E4\\u20ac\\ud83d\\ude00\"]",
                                       "[\"\\u0000\\u0000\\ud83d \\ude00\\ud83d\\u0041\"]"};

    for (size_t i = 0; i < COUNT(rows); i++) {
        struct bytes text = bytes_of_string(rows[i]);
        char memory[64];
        json_t *tree;

        assert_int_equal(json_parse(text, text.size, &tree, NULL), OK);
        memcpy(memory, rows[i] + 1, text.size - 2);
        assert_true(
            bytes_equal(json_span_text(bytes_of(memory, text.size - 2), memory, sizeof memory),
                        json_bytes(json_array_get(tree, 0))));
        json_decref(tree);
    }
    assert_int_equal(json_span_text(BYTES_LITERAL("\"a\\u20ac\""), (char[2]){}, 2).size, 2);
}

static size_t allocated;

static void *counted_alloc(size_t size)
{
    void *memory = malloc(size);

    allocated += malloc_usable_size(memory);
    return memory;
}

static void counted_free(void *memory)
{
    allocated -= malloc_usable_size(memory);
    free(memory);
}

static void test_json_tree_size__is_an_upper_bound(void **)
{
    static const struct {
        const char *item;
        size_t n_values;
    } rows[] = {{"{}", 2},
                {"[]", 2},
                {"\"\"", 1},
                {"0", 1},
                {"[[[\"a\"]]]", 4},
                {"{\"\":{\"\":{\"\":{}}}}", 8},
                {"{\"name\": \"a\", \"version\": \"1\"}", 5}};

    json_set_alloc_funcs(counted_alloc, counted_free);
    for (size_t i = 0; i < COUNT(rows); i++) {
        struct buffer text;
        json_t *tree;

        buffer_init(&text, 1 << 20);
        for (size_t k = 0; k < 1025; k++) {
            buffer_print(&text, "%c%s", k == 0 ? '[' : ',', rows[i].item);
        }
        buffer_append_byte(&text, ']');
        assert_int_equal(json_parse(buffer_view(&text), text.size, &tree, NULL), OK);
        assert_in_range(json_tree_size(buffer_view(&text)), allocated, 4 * allocated);
        assert_true(json_tree_size_max(text.size, 1025 * rows[i].n_values) >= allocated);
        json_decref(tree);
        buffer_release(&text);
    }
    json_set_alloc_funcs(malloc, free);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_json_span__accepts_what_the_parser_accepts),
        cmocka_unit_test(test_json_span__finds_members_and_items),
        cmocka_unit_test(test_json_span__decodes_strings_in_place_like_the_parser),
        cmocka_unit_test(test_json_tree_size__is_an_upper_bound),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
