/* Files that people save, as JSON. */

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "node/core/yaml_json.h"
#include "node/core/yaml_tree.h"
#include "tests/lib/test.h"

#include <stdio.h>
#include <string.h>

constexpr size_t TEXT_MAX = 1024 * 1024;

static void expect(const char *yaml, const char *json)
{
    struct reason why = {""};
    struct buffer out;
    json_t *value;

    buffer_init(&out, TEXT_MAX);
    if (yaml_to_json(bytes_of_string(yaml), &value, &why) != OK) {
        fail_msg("%s: %s", yaml, why.text);
    }
    json_write(&out, value);
    assert_string_equal(buffer_string(&out), json);
    buffer_release(&out);
    json_decref(value);
}

static void expect_refusal(struct bytes yaml, enum error error, const char *words)
{
    struct reason why = {""};
    json_t *value;

    if (yaml_to_json(yaml, &value, &why) != error || value != NULL) {
        fail_msg("no error for " BYTES_FMT, BYTES_ARG(yaml));
    }
    if (strstr(why.text, words) == NULL) {
        fail_msg("wanted '%s' in: %s", words, why.text);
    }
}

static void expect_error(struct bytes yaml, const char *words)
{
    expect_refusal(yaml, ERROR_INVALID, words);
}

static void test_yaml__types_are_those_of_the_core_schema(void **)
{
    static const char *const scalars[][2] = {
        {"0.75", "0.75"},
        {"-1", "-1"},
        {"+3", "3"},
        {"1e3", "1000.0"},
        {"-.5E-1", "-0.050000000000000003"},
        {"12.", "12.0"},
        {"0o17", "15"},
        {"0x1F", "31"},
        {"007", "7"},
        {"True", "true"},
        {"FALSE", "false"},
        {"Null", "null"},
        {"~", "null"},
        {"", "null"},
        {"20000000000000000000000", "2e22"},
        {"'0.8'", "\"0.8\""},
        {"\"true\"", "\"true\""},
        {"!!str 0.8", "\"0.8\""},
        {"! 12", "\"12\""},
        {"!!float 2", "2.0"},
        {"!!int '2'", "2"},
        {"yes", "\"yes\""},
        {"tRUE", "\"tRUE\""},
        {"1.2.3", "\"1.2.3\""},
        {"1e", "\"1e\""},
        {".", "\".\""},
        {"+-1", "\"+-1\""},
        {"0x", "\"0x\""},
        {"12:30", "\"12:30\""},
        {"|\n  two\n  lines", "\"two\\nlines\\n\""},
        {"[1, -0.5, {a: 1.5}]", "[1,-0.5,{\"a\":1.5}]"},
    };
    char yaml[128], json[128];

    for (size_t i = 0; i < sizeof scalars / sizeof scalars[0]; i++) {
        snprintf(yaml, sizeof yaml, "value: %s\n", scalars[i][0]);
        snprintf(json, sizeof json, "{\"value\":%s}", scalars[i][1]);
        expect(yaml, json);
    }
}

static void expect_written(const char *path, const char *text, const char *json)
{
    struct yaml_json file;
    json_t *wanted = json_loads(json, 0, NULL);

    assert_int_equal(yaml_json_read(path, bytes_of_string(text), YAML_READ_ONE, &file, NULL), OK);
    assert_true(json_equal(file.written, wanted));
    json_decref(wanted);
    yaml_json_release(&file);
}

static void test_yaml__versions_stay_texts(void **)
{
    expect_written("a.yaml", "[1.10, 007, True, no, 1e999, .inf, ~, {a: [0x1F]}]",
                   "[\"1.10\", \"007\", \"True\", \"no\", \"1e999\", \".inf\", null,"
                   " {\"a\": [\"0x1F\"]}]");
    expect("[1e999, .inf]", "[\"1e999\",\".inf\"]");
}

static void test_yaml__json_is_read_as_json(void **)
{
    expect_written("a.JSON", "{\"a\": \"\\ud83d\\ude80\", \"b\": [1.5, 20, true]}",
                   "{\"a\": \"\xf0\x9f\x9a\x80\", \"b\": [1.5, \"20\", \"true\"]}");
    expect("\xef\xbb\xbf\n{\n\t\"a\":\t\"b\\/c\"}\n", "{\"a\":\"b/c\"}");
    expect("{a: b}", "{\"a\":\"b\"}");
    expect("[a, 'b']", "[\"a\",\"b\"]");
    expect_error(BYTES_LITERAL("{\"a\": 1,\n \"b\": ]"), "line 2: ");
}

static void test_yaml__errors_name_the_line(void **)
{
    expect_error(BYTES_NONE, "the file is empty");
    expect_error(BYTES_LITERAL("# nothing\n"), "the file is empty");
    expect_error(BYTES_LITERAL("a: 1\nb: 2\na: 3\n"), "line 3: the key \"a\" appears twice");
    expect_error(BYTES_LITERAL("a: 1\n---\nb: 2\n"), "line 3: a second document");
    expect_error(BYTES_LITERAL("a: 1\n---\n]\n"), "line 3: ");
    expect_error(BYTES_LITERAL("a:\n\t- b\n"), "line 2: ");
    expect_error(BYTES_LITERAL("a: b\nc: \xe4\n"), "line 2, column 4 has a byte that is not UTF-8");
    expect_error(BYTES_LITERAL("a: 1\nb: \"\\0\"\n"), "line 2: a string must not contain");
    expect_error(BYTES_LITERAL("a: !secret x\n"), "line 1: this tag");
    expect_error(BYTES_LITERAL("a: !!int x\n"), "line 1: this tag");
    expect_error(BYTES_LITERAL("? [a]\n: b\n"), "line 1: a key must be a plain string");
    expect("--- \na: 1\n...\n---\n", "{\"a\":1}");
}

static void test_yaml__aliases_stand_for_what_they_name(void **)
{
    char text[2048] = "a0: &a0 [x, x, x, x, x, x, x, x, x]\n";

    expect("a: &x {b: 1}\nc: [*x, *x]\n", "{\"a\":{\"b\":1},\"c\":[{\"b\":1},{\"b\":1}]}");
    expect("a: &x 1\nb: *x\nc: &x 2\nd: *x\n", "{\"a\":1,\"b\":1,\"c\":2,\"d\":2}");
    expect_error(BYTES_LITERAL("a: &x [*x]\n"), "line 1: this alias");
    expect_error(BYTES_LITERAL("a: *x\n"), "line 1: this alias");
    for (int i = 1; i < 9; i++) { /* 9 to the power of 9 values. */
        snprintf(text + strlen(text), sizeof text - strlen(text),
                 "a%d: &a%d [*a%d, *a%d, *a%d, *a%d, *a%d, *a%d, *a%d, *a%d, *a%d]\n", i, i, i - 1,
                 i - 1, i - 1, i - 1, i - 1, i - 1, i - 1, i - 1, i - 1);
    }
    expect_refusal(bytes_of_string(text), ERROR_TOO_LARGE, "line 6: too many values");
}

/* `caisson config export` writes such files for many thousand users. */
static void test_yaml__merge_keys_add_what_a_map_lacks(void **)
{
    expect("- &a {x: 1, y: 2}\n- {y: 3, <<: *a}\n- {<<: *a, x: 4}",
           "[{\"x\":1,\"y\":2},{\"x\":1,\"y\":3},{\"x\":4,\"y\":2}]");
    expect("- &a {x: 1}\n- &b {<<: *a, y: 2}\n- <<: [{y: 3}, *b]",
           "[{\"x\":1},{\"x\":1,\"y\":2},{\"x\":1,\"y\":3}]");
    expect("{'<<': {x: 1}, y: <<}", "{\"<<\":{\"x\":1},\"y\":\"<<\"}");
    expect_error(BYTES_LITERAL("x: 1\n<<: base\ny: 2\n"), "line 2: a merge key");
    expect_error(BYTES_LITERAL("<<: [{x: 1}, 2]"), "a merge key");
    expect_error(BYTES_LITERAL("<<: {x: 1}\n<<: {y: 1}"),
                 "line 2: the merge key (<<) appears twice");
    expect_error(BYTES_LITERAL("<<: {x: 1}\nx: 2\nx: 3"), "appears twice");
}

static void test_yaml__a_long_text_may_have_more_values(void **)
{
    const size_t n = YAML_VALUES_MAX + 1;
    struct reason why = {""};
    struct buffer text;
    json_t *value;

    buffer_init(&text, n * 8);
    for (size_t i = 0; i < n; i++) {
        buffer_append_string(&text, "- pull\n");
    }
    assert_int_equal(yaml_to_json(buffer_view(&text), &value, &why), OK);
    assert_int_equal(json_array_size(value), n);
    json_decref(value);
    buffer_release(&text);
}

static void test_yaml__aliases_count_as_the_text_that_they_repeat(void **)
{
    struct buffer text;
    json_t *value;

    buffer_init(&text, TEXT_MAX);
    buffer_print(&text, "a: &a x%0*d\nb: &b [*a, *a]\nc:\n", 64 * 1024, 0);
    for (int i = 0; i < 126; i++) {
        buffer_append_string(&text, "- *b\n");
    }
    assert_int_equal(yaml_to_json(buffer_view(&text), &value, NULL), OK);
    json_decref(value);
    buffer_append_string(&text, "- {*a : 1}\n");
    expect_refusal(buffer_view(&text), ERROR_TOO_LARGE,
                   "line 130: too much text, more than 16 MiB: each alias");
    buffer_release(&text);
}

static void test_yaml__each_of_many_aliases_finds_its_anchor(void **)
{
    const size_t n = 30000;
    struct buffer text;
    json_t *value;

    buffer_init(&text, TEXT_MAX);
    for (size_t i = 0; i < n; i++) {
        buffer_print(&text, "- &a%zu %zu\n- *a%zu\n", i, i, i / 2);
    }
    assert_int_equal(yaml_to_json(buffer_view(&text), &value, NULL), OK);
    for (size_t i = 0; i < n; i++) {
        assert_int_equal(json_integer_value(json_array_get(value, 2 * i + 1)), i / 2);
    }
    json_decref(value);
    buffer_release(&text);
}

/* --- what is written reads the same ----------------------------------------------------------- */

static uint64_t seed;

static unsigned chance(unsigned below)
{
    seed = seed * 6364136223846793005u + 1442695040888963407u;
    return (unsigned)(seed >> 33) % below;
}

static json_t *random_text(void)
{
    static const char *const pieces[] = {"a",
                                         "B",
                                         "1",
                                         " ",
                                         ".",
                                         ":",
                                         "#",
                                         "-",
                                         "\n",
                                         "\t",
                                         "\"",
                                         "\\",
                                         "'",
                                         "{",
                                         "\r",
                                         "~",
                                         "%",
                                         "&",
                                         "*",
                                         "\x1b",
                                         "\xc3\xa9",
                                         "\xf0\x9f\x98\x80",
                                         "\xef\xbf\xbd",
                                         "true"};
    char text[128] = "";

    for (unsigned n = chance(12); n > 0; n--) {
        strcat(text, pieces[chance(sizeof pieces / sizeof pieces[0])]);
    }
    return json_string(text);
}

static json_t *random_value(unsigned depth)
{
    unsigned kind = chance(depth > 5 ? 6 : 8);
    json_t *value, *key;

    if (kind < 6) {
        return kind == 0   ? json_null()
               : kind == 1 ? json_boolean(chance(2))
               : kind == 2 ? json_integer((json_int_t)chance(1000) - 500)
               : kind == 3 ? json_integer((json_int_t)((uint64_t)chance(1u << 31) << 32) - 77)
               : kind == 4 ? json_real(((double)chance(1u << 31) - 1e9) / (1 + chance(100000)))
                           : random_text();
    }
    value = kind == 6 ? json_array() : json_object();
    for (unsigned n = chance(5); n > 0; n--) {
        if (kind == 6) {
            json_array_append_new(value, random_value(depth + 1));
        } else {
            key = random_text();
            json_object_set_new(value, json_string_value(key), random_value(depth + 1));
            json_decref(key);
        }
    }
    return value;
}

static void write_json(struct buffer *out, const json_t *value)
{
    buffer_append_byte(out, ' ');
    json_write(out, value);
    buffer_append_byte(out, '\n');
}

/* In lines, as people write YAML. */
static void write_yaml(struct buffer *out, const json_t *value, unsigned indent)
{
    const json_t *item;
    const char *key;
    size_t i;

    if (json_array_size(value) + json_object_size(value) == 0) {
        write_json(out, value);
        return;
    }
    buffer_append_byte(out, '\n');
    json_array_foreach(value, i, item)
    {
        buffer_print(out, "%*s-", (int)indent, "");
        write_yaml(out, item, indent + 2);
    }
    json_object_foreach((json_t *)(uintptr_t)value, key, item)
    {
        buffer_print(out, "%*s? ", (int)indent, "");
        json_escape(out, bytes_of_string(key));
        buffer_print(out, "\n%*s:", (int)indent, "");
        write_yaml(out, item, indent + 2);
    }
}

static void expect_same(const struct buffer *text, const json_t *wanted,
                        enum error (*read)(struct bytes text, json_t **out, struct reason *why))
{
    struct reason why = {""};
    json_t *found = NULL;

    if (read(buffer_view(text), &found, &why) != OK || !json_equal(found, wanted)) {
        fail_msg("seed %llu: %s\n%s", (unsigned long long)seed, why.text, buffer_string(text));
    }
    json_decref(found);
}

static enum error read_json(struct bytes text, json_t **out, struct reason *why)
{
    return json_parse(text, TEXT_MAX, out, why);
}

static void test_readers__what_is_written_reads_the_same(void **)
{
    struct buffer text;

    buffer_init(&text, TEXT_MAX);
    for (unsigned i = 0; i < 3000; i++) {
        json_t *value = json_object();

        seed = i;
        json_object_set_new(value, "value", random_value(0));
        buffer_clear(&text);
        json_write(&text, value);
        expect_same(&text, value, read_json);
        expect_same(&text, value, yaml_to_json);
        buffer_clear(&text);
        write_yaml(&text, value, 0);
        expect_same(&text, value, yaml_to_json);
        json_decref(value);
    }
    buffer_release(&text);
}

/* Whatever is cut or exchanged, it ends with a value or a sentence. */
static void test_readers__damaged_texts_are_refused_with_a_sentence(void **)
{
    enum error (*const readers[])(struct bytes, json_t **, struct reason *) = {read_json,
                                                                               yaml_to_json};
    struct buffer text;

    buffer_init(&text, TEXT_MAX);
    for (unsigned i = 0; i < 2000; i++) {
        json_t *value = json_object(), *found;

        seed = i;
        json_object_set_new(value, "value", random_value(0));
        buffer_clear(&text);
        (i % 2 == 0 ? json_write(&text, value) : write_yaml(&text, value, 0));
        text.data[chance((unsigned)text.size)] = (uint8_t)chance(256);
        for (size_t k = 0; k < 2; k++) {
            struct reason why = {""};
            enum error error =
                readers[k](bytes_slice(buffer_view(&text), 0, text.size - chance(3)), &found, &why);

            assert_true((error == OK) == (found != NULL));
            assert_true((error == OK) == (why.text[0] == '\0'));
            json_decref(found);
        }
        json_decref(value);
    }
    buffer_release(&text);
}

static void test_yaml__characters_that_nobody_sees_are_named(void **)
{
    static const char *const cases[][2] = {
        {"a:\n\tb: 1\n", "line 2: column 1 has a tab"},
        {"a:\r\n  b: 1\r\n  \tc: 2\r\n", "line 3: column 3 has a tab"},
        {"a:\u00a0b\nc: d\n", "line 1, column 3 has an invisible character (U+00A0)"},
        {"a: b\nc:\u00a0d\ne: f\n", "line 2, column 3 has an invisible character (U+00A0)"},
        {"a:\n\u00a0\u00a0b: 1\n", "line 2, column 1 has an invisible character (U+00A0)"},
        {"a: b\u00a0\n", "line 1, column 5 has an invisible character (U+00A0)"},
        {"a: \"b\"\u00a0\n", "line 1, column 7 has an invisible character (U+00A0)"},
        {"\u00e4: ['dev/**\u200b']\n", "line 1, column 12 has an invisible character (U+200B)"},
        {"a: \u201cdev/**\u201d\n", "line 1, column 4 has a typographic quote"},
        {"a: \u201ctwo words\u201d\n", "line 1, column 4 has a typographic quote"},
        {"a:\n\u2013 b: c\n", "line 2, column 1 has a typographic dash"},
        {"{\"a\":\u00a01}", "line 1, column 6 has an invisible character (U+00A0)"},
        {"# \u00a0\na: \x1b\n", "line 2, column 4 has an invisible character (U+001B)"},
        {"```yaml\na: b\n```\n", "line 1: ``` belongs to Markdown"},
        {"# f\xfcr\n", "line 1, column 4 has a byte that is not UTF-8"},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        expect_error(bytes_of_string(cases[i][0]), cases[i][1]);
    }
    expect("a: O\u2019Neil # \u00a0\u201c", "{\"a\":\"O\u2019Neil\"}");
    expect("a: up to 5\u00a0GB \u2013 no more", "{\"a\":\"up to 5\u00a0GB \u2013 no more\"}");
    expect("a: Team\u00a0A", "{\"a\":\"Team\u00a0A\"}");
    expect("description: \u201cNote:\u00a0old\u201d",
           "{\"description\":\"\u201cNote:\u00a0old\u201d\"}");
    expect("a: \"\u00a0\"", "{\"a\":\"\u00a0\"}");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_yaml__types_are_those_of_the_core_schema),
        cmocka_unit_test(test_yaml__versions_stay_texts),
        cmocka_unit_test(test_yaml__json_is_read_as_json),
        cmocka_unit_test(test_yaml__errors_name_the_line),
        cmocka_unit_test(test_yaml__characters_that_nobody_sees_are_named),
        cmocka_unit_test(test_yaml__aliases_stand_for_what_they_name),
        cmocka_unit_test(test_yaml__merge_keys_add_what_a_map_lacks),
        cmocka_unit_test(test_yaml__a_long_text_may_have_more_values),
        cmocka_unit_test(test_yaml__aliases_count_as_the_text_that_they_repeat),
        cmocka_unit_test(test_yaml__each_of_many_aliases_finds_its_anchor),
        cmocka_unit_test(test_readers__what_is_written_reads_the_same),
        cmocka_unit_test(test_readers__damaged_texts_are_refused_with_a_sentence),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
