/* What node/api/forms/yaml_write.c writes is what yaml_to_json() reads. */

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "node/api/forms/yaml_write.h"
#include "node/core/yaml_json.h"
#include "tests/lib/test.h"

#include <string.h>

static struct buffer written(const char *json)
{
    json_t *value = json_loads(json, JSON_DECODE_ANY, NULL);
    struct buffer text;

    assert_non_null(value);
    buffer_init(&text, 64 * 1024);
    yaml_write(&text, value);
    assert_int_equal(buffer_status(&text), OK);
    json_decref(value);
    return text;
}

static void check_same(const char *json)
{
    json_t *value = json_loads(json, 0, NULL), *back = NULL;
    struct buffer text = written(json);
    struct reason why = {""};

    if (yaml_to_json(buffer_view(&text), &back, &why) != OK || !json_equal(value, back)) {
        fail_msg("%s became\n%s(%s)", json, buffer_string(&text), why.text);
    }
    buffer_release(&text);
    json_decref(value);
    json_decref(back);
}

static void test_yaml_write__is_read_as_it_was(void **)
{
    static const char *const values[] = {
        "{\"quotas\": []}",
        "{\"a\": {}, \"b\": [], \"c\": \"\", \"d\": null, \"e\": true, \"f\": -12}",
        "{\"words\": [\"yes\", \"No\", \"null\", \"~\", \"1.10\", \"0x1F\", \"1e3\", \"-\", \"a "
        "b\"]}",
        "{\"marks\": [\"a: b\", \"a #b\", \"*x\", \"&x\", \"!x\", \"[x]\", \"x:\", \"group:web\", "
        "\"'\"]}",
        "{\"texts\": [\" x\", \"x \", \"\\t\", \"\\u0001\", \"\\\"\", \"\\\\\", \"\\u00e4\"]}",
        "{\"ca\": \"-----BEGIN-----\\nabc\\n\\ndef\\n\", \"x\": \"a\\nb\", \"y\": \"a\\n\\n\", "
        "\"z\": \"\\na\"}",
        "{\"groups\": [{\"members\": [\"ann\"], \"name\": \"web\", \"bindings\": "
        "[{\"repositories\": "
        "\"dev/**\", \"actions\": [\"pull\", \"push\"]}]}, {\"name\": \"empty\"}]}",
        "{\"lists\": [[\"a\"], [[1, 2], []], {}]}",
        "{\"on\": 1, \"a key\": 2, \"3\": 3}",
        "{\"value\": 7.0}",
        "{\"a\": \"no\", \"b\": \"007\", \"c\": \"1.10\", \"d\": \"~\", \"\": \"\", \"<<\": 1}",
        "{\"a\": \" a\\nb\", \"b\": \"a \\nb \", \"c\": \"\\n\", \"d\": \"a\\n---\\n\", \"a\\nb\": "
        "1}",
        "{\"a\": \"\\ud83d\\ude00\", \"b\": \"a\\r\\nb\"}",
    };

    for (size_t i = 0; i < sizeof values / sizeof values[0]; i++) {
        check_same(values[i]);
    }
}

static void test_yaml_write__keeps_every_character(void **)
{
    for (unsigned start = 0; start <= 0xffff; start += 0x100) {
        struct buffer json;

        if (start >= 0xd800 && start < 0xe000) {
            continue; /* Surrogates are no characters. */
        }
        buffer_init(&json, 4096);
        buffer_append_string(&json, "{\"text\": \"");
        for (unsigned code = start == 0 ? 1 : start; code < start + 0x100; code++) {
            buffer_print(&json, "\\u%04x ", code);
        }
        buffer_append_string(&json, "\"}");
        check_same(buffer_string(&json));
        buffer_release(&json);
    }
}

static void test_yaml_write__is_for_people(void **)
{
    struct buffer text =
        written("{\"groups\": [{\"members\": [\"ann\", \"ci\"], \"name\": \"web\", "
                "\"bindings\": [{\"actions\": [\"pull\"], \"repositories\": "
                "\"dev/**\"}]}]}");

    assert_string_equal(buffer_string(&text), "groups:\n"
                                              "- name: web\n"
                                              "  members: [ann, ci]\n"
                                              "  bindings:\n"
                                              "  - repositories: dev/**\n"
                                              "    actions: [pull]\n");
    buffer_release(&text);
}

static void test_yaml_write__takes_any_value(void **)
{
    static const char *const pairs[][2] = {
        {"{}", "{}\n"},
        {"[]", "[]\n"},
        {"null", "null\n"},
        {"\"a\\nb\"", "|-\n  a\n  b\n"},
        {"[{\"a\": 1, \"b\": 2}, [3], \"x\"]", "- a: 1\n  b: 2\n- - 3\n- x\n"},
    };

    for (size_t i = 0; i < sizeof pairs / sizeof pairs[0]; i++) {
        struct buffer text = written(pairs[i][0]);

        assert_string_equal(buffer_string(&text), pairs[i][1]);
        buffer_release(&text);
    }
}

static void test_yaml_write__lets_no_text_steer_a_terminal(void **)
{
    struct buffer text = written("[\"\\u001b[2J\\n\\u009b \\u202e \\u00e4\"]");
    json_t *name = json_string_nocheck("f\xfcr");

    assert_string_equal(buffer_string(&text), "- \"\\e[2J\\n\\x9B \\u202e \u00e4\"\n");
    buffer_clear(&text);
    yaml_write(&text, name);
    assert_string_equal(buffer_string(&text), "\"f\ufffdr\"\n");
    json_decref(name);
    buffer_release(&text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_yaml_write__is_read_as_it_was),
        cmocka_unit_test(test_yaml_write__keeps_every_character),
        cmocka_unit_test(test_yaml_write__is_for_people),
        cmocka_unit_test(test_yaml_write__takes_any_value),
        cmocka_unit_test(test_yaml_write__lets_no_text_steer_a_terminal),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
