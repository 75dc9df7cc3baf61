#include "base/bytes.h"
#include "base/json.h"
#include "node/api/lists/front_matter.h"
#include "node/api/lists/markdown.h"
#include "tests/lib/markdown_check.h"
#include "tests/lib/test.h"

/* As in "p(a:https://x(text))". */
static void write_tree(struct buffer *out, const json_t *tree)
{
    for (size_t i = 0; i < json_array_size(tree); i++) {
        const json_t *node = json_array_get(tree, i);
        const char *href = json_member_string(node, "href");

        if (json_is_string(node)) {
            buffer_append(out, json_bytes(node));
            continue;
        }
        buffer_print(out, "%s%s%s(", json_member_string(node, "element"), href != NULL ? ":" : "",
                     href != NULL ? href : "");
        write_tree(out, json_object_get(node, "children"));
        buffer_append_string(out, ")");
    }
}

static void test_markdown_json__keeps_text_and_safe_links(void **)
{
    static const char *const cases[][2] = {
        {"", ""},
        {"# A *b*\n\n- `c`\n", "heading(A em(b))ul(li(code(c)))"},
        {"|a|\n|---|\n|b|\n", "table(thead(tr(th(a)))tbody(tr(td(b))))"},
        {"```\n<b>&amp;\n```\n", "pre(<b>&amp;\n)"},
        {"[a](https://x.example/?b&amp;c) &lt;", "p(a:https://x.example/?b&c(a) <)"},
        {"[a](javascript:alert(1)) [b](data:x) [c](//x) [d](#/people) [e]()", "p(a b c d e)"},
        {"[![build](https://x.example/b.svg)](mailto:a@x.example)",
         "p(a:mailto:a@x.example(build))"},
        {"<p\nonclick=x>a</p>\n\nb<img src=x>c", "p( a \n)p(b c)"},
        {"a\xff", "p(a\xef\xbf\xbd)"},
    };

    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        json_t *document = markdown_json(bytes_of_string(cases[i][0]), false);
        struct buffer written;

        buffer_init(&written, 1000);
        write_tree(&written, json_object_get(document, "tree"));
        assert_string_equal(buffer_string(&written), cases[i][1]);
        assert_true(json_is_false(json_object_get(document, "is_cut")));
        buffer_release(&written);
        json_decref(document);
    }
}

static void test_markdown_json__is_bounded(void **)
{
    static const char *const repeated[] = {"> ", "- a\n", "[r] ", "\xff", "*a* ", "a  \n"};

    for (size_t i = 0; i < sizeof repeated / sizeof *repeated; i++) {
        struct buffer text;

        buffer_init(&text, 2 * MARKDOWN_TEXT_MAX);
        buffer_print(&text, "[r]: https://x.example/%01000d\n\n", 0);
        while (text.size <= MARKDOWN_TEXT_MAX) {
            buffer_append_string(&text, repeated[i]);
        }
        assert_true(markdown_check(buffer_view(&text)));
        buffer_release(&text);
    }
}

static void test_markdown_json__any_three_pieces_give_a_safe_tree(void **)
{
    static const char *const pieces[] = {
        "[a](", "![", "](", "javascript:x)", "http://x)", "<a ",        ">",
        "\n\n", "**", "`",  "\xc3",          "&#1;",      "|\n|---|\n", "1. "};
    const size_t n = sizeof pieces / sizeof *pieces;

    for (size_t i = 0; i < n * n * n; i++) {
        struct buffer text;

        buffer_init(&text, 100);
        buffer_print(&text, "%s%s%s", pieces[i % n], pieces[i / n % n], pieces[i / n / n]);
        assert_false(markdown_check(buffer_view(&text)));
        buffer_release(&text);
    }
}

static void test_front_matter__is_taken_with_its_licenses(void **)
{
    /* The file, what remains of it, and its last license. */
    static const char *const cases[][3] = {
        {"---\nlicense: mit\n---\n# A", "# A", "mit"},
        {"---\r\nname: x\r\nlicense:\r\n- a\r\n- 'b'\r\ntags: [\r\n---\r\nA", "A", "b"},
        {"---\nlicense_name: x\nlicense: [\n---", "", NULL},
        {"---\nA rule: not a key\n---\n", "---\nA rule: not a key\n---\n", NULL},
        {"---\nlicense: mit\n", "---\nlicense: mit\n", NULL},
    };

    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct bytes text = bytes_of_string(cases[i][0]);
        json_t *licenses = front_matter_licenses(front_matter_take(&text));

        assert_true(bytes_equal_string(text, cases[i][1]));
        assert_true((licenses == NULL) == (cases[i][2] == NULL));
        if (licenses != NULL) {
            assert_string_equal(
                json_string_value(json_array_get(licenses, json_array_size(licenses) - 1)),
                cases[i][2]);
        }
        json_decref(licenses);
    }
}

static void test_front_matter__any_five_pieces_lose_no_text(void **)
{
    static const char *const pieces[] = {"---", "\n", "\r\n", "license:", " a", "\n---\n", "- ["};
    const size_t n = sizeof pieces / sizeof *pieces;

    for (size_t i = 0; i < n * n * n * n * n; i++) {
        struct buffer text;

        buffer_init(&text, 100);
        for (size_t k = 0, rest = i; k < 5; k++, rest /= n) {
            buffer_append_string(&text, pieces[rest % n]);
        }
        front_matter_check(buffer_view(&text));
        buffer_release(&text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_markdown_json__keeps_text_and_safe_links),
        cmocka_unit_test(test_markdown_json__is_bounded),
        cmocka_unit_test(test_front_matter__is_taken_with_its_licenses),
        cmocka_unit_test(test_front_matter__any_five_pieces_lose_no_text),
        cmocka_unit_test(test_markdown_json__any_three_pieces_give_a_safe_tree),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
