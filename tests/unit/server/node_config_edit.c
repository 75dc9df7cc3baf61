#include "base/bytes.h"
#include "base/error.h"
#include "node/core/config_edit.h"
#include "tests/lib/test.h"

#include <string.h>

constexpr int TEXT_MAX = 4096;

static void expect(const char *before, const char *key, const char *value, const char *after)
{
    struct reason why = {""};
    struct buffer text;

    buffer_init(&text, TEXT_MAX);
    buffer_append_string(&text, before);
    if (config_edit_set(&text, key, value, &why) != OK) {
        fail_msg("%s", why.text);
    }
    assert_string_equal(buffer_string(&text), after);
    /* Once more changes nothing. */
    assert_int_equal(config_edit_set(&text, key, value, &why), OK);
    assert_string_equal(buffer_string(&text), after);
    buffer_release(&text);
}

static void test_config_edit__only_the_value_changes(void **)
{
    expect("# Ours\nlisten: 127.0.0.1:5000 # inside\n\nname: a\n", "listen", "0.0.0.0:5000",
           "# Ours\nlisten: 0.0.0.0:5000 # inside\n\nname: a\n");
    expect("listen:   '127.0.0.1:5000'", "listen", "10.0.0.1:5000", "listen:   10.0.0.1:5000");
    expect("\"listen\" :\n    127.0.0.1:5000\nname: a", "listen", "[::]:5000",
           "\"listen\" :\n    \"[::]:5000\"\nname: a");
    expect("{listen: 127.0.0.1:5000, name: a}\n", "listen", "10.0.0.1:5000",
           "{listen: 10.0.0.1:5000, name: a}\n");
    /* A comment or a section with the same word is not the key. */
    expect("# listen: x\ntls:\n  listen: y\nlisten: z\n", "listen", "1.2.3.4:5",
           "# listen: x\ntls:\n  listen: y\nlisten: 1.2.3.4:5\n");
}

static void test_config_edit__files_as_editors_save_them(void **)
{
    expect("\xef\xbb\xbf# M\xc3\xbcnchen\r\nlisten: 127.0.0.1:5000\r\nname: a\r\n", "listen",
           "10.0.0.1:5000", "\xef\xbb\xbf# M\xc3\xbcnchen\r\nlisten: 10.0.0.1:5000\r\nname: a\r\n");
    expect("\xef\xbb\xbfname: a\r\n# Ende", "advertise", "10.0.0.1:5000",
           "\xef\xbb\xbfname: a\r\nadvertise: 10.0.0.1:5000\r\n# Ende");
    expect("\xef\xbb\xbf", "name", "a", "\xef\xbb\xbfname: a\n");
    expect("name: a", "advertise", "10.0.0.1:5000", "name: a\nadvertise: 10.0.0.1:5000");
}

static void test_config_edit__a_new_key_gets_a_line(void **)
{
    expect("", "name", "a", "name: a\n");
    expect("# Only a comment", "name", "a", "# Only a comment\nname: a");
    expect("name: a # ours\ntls:\n  key: k\n  certificate: c\n", "advertise", "1.2.3.4:5",
           "name: a # ours\nadvertise: 1.2.3.4:5\ntls:\n  key: k\n  certificate: c\n");
    expect("---\n# TLS\ntls:\n  key: k\n", "name", "a", "---\n# TLS\nname: a\ntls:\n  key: k\n");
    expect("  listen: x\n  name: b\n...\n", "advertise", "y",
           "  listen: x\n  name: b\n  advertise: y\n...\n");
}

static void test_config_edit__refusals_change_nothing(void **)
{
    static const char *const texts[] = {"{name: a}\n",
                                        "- a\n",
                                        "listen: [\n",
                                        "name: \"a\n",
                                        "advertise: &a y\nlisten: *a\n",
                                        "listen: &a y\nadvertise: *a\n"};

    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        struct reason why = {""};
        struct buffer text;

        buffer_init(&text, TEXT_MAX);
        buffer_append_string(&text, texts[i]);
        assert_int_equal(config_edit_set(&text, "advertise", "x", &why), ERROR_INVALID);
        assert_true(why.text[0] != '\0');
        assert_string_equal(buffer_string(&text), texts[i]);
        buffer_release(&text);
    }
}

static void test_config_edit__a_list_leaves_the_rest_of_its_section(void **)
{
    static const char *const cases[][2] = {
        {"name: a\n", "name: a\njoin: {peers: [n]}\n"},
        {"join: {}\n", "join: {peers: [n]}\n"},
        {"join: {token: t} # ours\n", "join: {peers: [n], token: t} # ours\n"},
        {"join: {token: t, peers: [a, b]}\n", "join: {token: t, peers: [n]}\n"},
        {"join: {peers: a}\n", "join: {peers: [n]}\n"},
        {"join:\r\n  token: t\r\n", "join:\r\n  peers: [n]\r\n  token: t\r\n"},
        {"join:\n  peers:\n  - a\n  - b\n\n  # ours\n  token: t\n",
         "join:\n  peers: [n]\n\n  # ours\n  token: t\n"},
        {"join: {token: t}\njoin: {peers: [a]}\n", "join: {token: t}\njoin: {peers: [n]}\n"},
        {"join: {peers: [a]}\njoin: {token: t}\n", "join: {peers: [n]}\njoin: {token: t}\n"},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct reason why;
        struct buffer text;

        buffer_init(&text, TEXT_MAX);
        buffer_append_string(&text, cases[i][0]);
        for (unsigned round = 0; round < 2; round++) {
            assert_int_equal(config_edit_set_list(&text, "join", "peers", "[n]", &why), OK);
            assert_string_equal(buffer_string(&text), cases[i][1]);
        }
        buffer_release(&text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_config_edit__only_the_value_changes),
        cmocka_unit_test(test_config_edit__files_as_editors_save_them),
        cmocka_unit_test(test_config_edit__a_new_key_gets_a_line),
        cmocka_unit_test(test_config_edit__a_list_leaves_the_rest_of_its_section),
        cmocka_unit_test(test_config_edit__refusals_change_nothing),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
