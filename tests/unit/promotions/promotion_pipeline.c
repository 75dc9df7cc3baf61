#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/text/duration.h"
#include "promotion/pipelines/pipeline_parse.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/repository_map.h"
#include "promotion/views/view.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"
#include "tests/lib/test.h"

#include <stdio.h>
#include <stdlib.h>

/* The policy document: what is understood, and a sentence for what is not. */

#define DEV  "{\"name\":\"dev\",\"repos\":\"dev/*\",\"write\":\"open\"}"
#define PROD "{\"name\":\"prod\",\"repos\":\"prod/*\",\"write\":\"promotion-only\",\"from\":\"dev\""

static void test_pipeline__refuses_with_the_place(void **)
{
    static const struct {
        const char *stages, *sentence;
    } cases[] = {
        {"", "stages must be a list"},
        {DEV ",{\"name\":\"x\"}", "stage x: repos is missing"},
        {DEV "," PROD ",\"tag\":{}}", "unknown field \"tag\"; allowed here: name, repos"},
        {DEV "," PROD ",\"gates\":[{\"id\":\"s\",\"type\":\"horoscope\"}]}",
         "unknown type \"horoscope\"; allowed here: age, annotations, any"},
        {DEV "," PROD ",\"gates\":[{\"id\":\"s\",\"type\":\"soak\"}]}", "min is missing"},
        {DEV "," PROD ",\"gates\":[{\"id\":\"s\",\"type\":\"soak\",\"min\":\"1 day\"}]}",
         "not a duration"},
        {DEV "," PROD ",\"gates\":[{\"id\":\"s\",\"type\":\"soak\",\"min\":24}]}",
         "must be a duration"},
        {DEV "," PROD
             ",\"gates\":[{\"id\":\"s\",\"type\":\"soak\",\"min\":\"1h\",\"mood\":\"x\"}]}",
         "unknown field \"mood\"; allowed here: id, type, mode, mandatory, appliesTo, min, basis"},
        {DEV "," PROD
             ",\"gates\":[{\"id\":\"s\",\"type\":\"soak\",\"min\":\"1h\",\"mode\":\"x\"}]}",
         "mode must be one of: enforce, warn, dry-run"},
        {DEV "," PROD ",\"gates\":[{\"id\":\"s\",\"type\":\"any\",\"gates\":[]}]}",
         "gates must be a list of 2 to"},
        {DEV "," PROD ",\"gates\":[{\"id\":\"s\",\"type\":\"any\",\"gates\":["
             "{\"id\":\"a\",\"type\":\"soak\",\"min\":\"1h\"},"
             "{\"id\":\"b\",\"type\":\"soak\",\"min\":\"1h\",\"mode\":\"warn\"}]}]}",
         "stage prod, gate s, gate b: a gate inside a gate of type any"},
        {DEV "," PROD ",\"gates\":[{\"id\":\"a\",\"type\":\"approvals\",\"rules\":[]}]}",
         "rules must be a list"},
        {DEV "," PROD ",\"gates\":[{\"id\":\"a\",\"type\":\"approvals\",\"rules\":[{\"min\":0}]}]}",
         "min must be a number"},
        {DEV "," PROD
             ",\"gates\":[{\"id\":\"a\",\"type\":\"approvals\",\"rules\":[{\"group\":\"g\"}]}]}",
         "group \"g\" is not defined"},
        {DEV "," PROD ",\"gates\":[{\"id\":\"a\",\"type\":\"approvals\",\"rules\":[{\"users\":"
             "[\"a\"],\"min\":2}]}]}",
         "requires 2 approvals, but lists only 1"},
        {DEV "," PROD ",\"gates\":[{\"id\":\"a\",\"type\":\"soak\",\"min\":\"1s\"},"
             "{\"id\":\"a\",\"type\":\"soak\",\"min\":\"1s\"}]}",
         "two gates with the id a"},
        {DEV "," DEV, "two stages with the name dev"},
        {DEV ",{\"name\":\"x\",\"repos\":\"dev/a\",\"write\":\"open\"}", "overlap"},
        {"{\"name\":\"x\",\"repos\":\"x/*\",\"write\":\"promotion-only\"}," DEV, "no source stage"},
        {"{\"name\":\"x\",\"repos\":\"x/"
         "*\",\"gates\":[{\"id\":\"s\",\"type\":\"soak\",\"min\":\"1s\"}]}",
         "it is the first stage, so a push would bypass them"},
        {DEV ",{\"name\":\"x\",\"repos\":\"x/*\",\"write\":null}",
         "open, promotion-only or remote"},
        {DEV ",{\"name\":\"x\",\"repos\":\"x/**\",\"write\":\"open\",\"from\":\"dev\"}",
         "the same wildcard"},
        {"{\"name\":\"up\",\"repos\":\"hub/library/*\",\"write\":\"remote\"},"
         "{\"name\":\"x\",\"repos\":\"x/**\",\"write\":\"promotion-only\",\"from\":\"up\"}",
         "the same wildcard"},
        {DEV ",{\"name\":\"x\",\"repos\":\"hub/*\",\"write\":\"remote\",\"from\":\"dev\"}",
         "it cannot have from or gates"},
        {DEV ",{\"name\":\"x\",\"repos\":\"x/*\",\"write\":\"closed\"}",
         "open, promotion-only or remote"},
        {DEV ",{\"name\":\"x\",\"repos\":\"x/*\",\"write\":\"open\",\"from\":\"nowhere\"}",
         "from must be one of the pipeline's stages: dev, x"},
        {DEV ",{\"name\":\"x\",\"repos\":\"x/*\",\"write\":\"open\",\"from\":\"dev\",\"gates\":"
             "[{\"id\":\"s\",\"type\":\"soak\",\"min\":\"1s\"}]}",
         "a push would bypass them"},
        {"{\"name\":\"a\",\"repos\":\"a/*\",\"write\":\"open\",\"from\":\"b\"},"
         "{\"name\":\"b\",\"repos\":\"b/*\",\"write\":\"open\",\"from\":\"a\"}",
         "is its own source"},
        {"{\"name\":\"a\",\"repos\":\"a/*/*\",\"write\":\"open\"}", "at most one"},
        {"{\"name\":\"a\",\"repos\":\"A/*\",\"write\":\"open\"}", "is not valid"},
    };
    size_t i;

    for (i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct pipeline *pipeline = NULL;
        struct reason why = {""};
        char text[4096];

        snprintf(text, sizeof text, "{\"pipeline\":\"shop\",\"stages\":[%s]}", cases[i].stages);
        assert_int_not_equal(pipeline_parse(bytes_of_string(text), BYTES_NONE, &pipeline, &why),
                             OK);
        if (strstr(why.text, cases[i].sentence) == NULL) {
            fail_msg("case %zu: \"%s\" lacks \"%s\"", i, why.text, cases[i].sentence);
        }
    }
}

#define STAGE(name, more) "{\"name\":\"" name "\",\"repos\":\"" name "/*\"" more "}"
#define WRITE(mode)       ",\"write\":\"" mode "\""
#define FROM(name)        ",\"from\":\"" name "\""

/* Describes each stage as the first letter of its "write" and the name of its source. */
static void describe_stages(unsigned level, const char *stages, char out[static 64])
{
    struct pipeline *pipeline = NULL;
    struct reason why = {""};
    char text[1024];

    snprintf(text, sizeof text, "{\"pipeline\":\"shop\",\"stages\":[%s]}", stages);
    if (pipeline_parse_at(level, bytes_of_string(text), BYTES_NONE, &pipeline, &why) != OK) {
        assert_non_null(strstr(why.text, "only after all nodes are upgraded"));
        snprintf(out, 64, "refused");
        return;
    }
    for (size_t i = 0; i < pipeline->n_stages; i++) {
        const struct stage *stage = &pipeline->stages[i];

        out += snprintf(out, 4, "%s%c%c", i > 0 ? " " : "",
                        stage->is_promotion_only ? 'p'
                        : stage->is_remote       ? 'r'
                                                 : 'o',
                        stage->from != NULL ? stage->from->name[0] : '-');
    }
    pipeline_release(pipeline);
}

static void test_pipeline__stages_in_a_row_need_no_write_or_from(void **)
{
    static const struct {
        const char *stages, *meaning;
        bool is_of_level_11;
    } cases[] = {
        {STAGE("a", "") "," STAGE("b", "") "," STAGE("c", ""), "o- pa pb"},
        {STAGE("a", "") "," STAGE("b", "") "," STAGE("c", FROM("a")), "o- pa pa"},
        {STAGE("a", WRITE("remote")) "," STAGE("b", ""), "r- pa"},
        {STAGE("a", WRITE("open")) "," STAGE("b", WRITE("promotion-only")), "o- pa"},
        {STAGE("a", FROM("b")) "," STAGE("b", WRITE("open")), "pb o-"},
        {STAGE("a", WRITE("open")) "," STAGE("b", WRITE("open")) "," STAGE("c", WRITE("remote")),
         "o- o- r-", true},
        {STAGE("a", WRITE("open")) "," STAGE("b", WRITE("open") FROM("a")), "o- oa", true},
    };
    char meaning[64];

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        describe_stages(LEVEL_12, cases[i].stages, meaning);
        assert_string_equal(meaning, cases[i].meaning);
        describe_stages(LEVEL_11, cases[i].stages, meaning);
        assert_string_equal(meaning, cases[i].is_of_level_11 ? cases[i].meaning : "refused");
    }
}

static void test_pipeline__revision_is_of_the_meaning(void **)
{
    static const char *const a = "{\"pipeline\":\"shop\",\"stages\":[" DEV "]}";
    static const char *const b =
        " { \"stages\": [ {\"write\":\"open\", \"repos\":\"dev/*\",\"name\":\"dev\"} ] }";
    struct pipeline *first, *second;

    assert_int_equal(pipeline_parse(bytes_of_string(a), BYTES_NONE, &first, NULL), OK);
    assert_int_equal(pipeline_parse(bytes_of_string(b), BYTES_LITERAL("shop"), &second, NULL), OK);
    assert_true(digest_equal(&first->revision, &second->revision));
    pipeline_release(second);
    assert_int_equal(pipeline_parse(bytes_of_string(a), BYTES_LITERAL("other"), &second, NULL),
                     ERROR_INVALID);
    pipeline_release(first);
}

static void test_any__is_mandatory_when_a_part_is(void **)
{
    static const char *const parts[] = {"", ",\"mandatory\":true"};
    struct pipeline *pipeline;
    char text[1024];
    size_t i;

    for (i = 0; i < 2; i++) {
        snprintf(text, sizeof text,
                 "{\"pipeline\":\"shop\",\"stages\":[" DEV "," PROD
                 ",\"gates\":[{\"id\":\"s\",\"type\":\"any\",\"gates\":["
                 "{\"id\":\"a\",\"type\":\"soak\",\"min\":\"1h\"%s},"
                 "{\"id\":\"b\",\"type\":\"soak\",\"min\":\"2h\"}]}]}]}",
                 parts[i]);
        assert_int_equal(pipeline_parse(bytes_of_string(text), BYTES_NONE, &pipeline, NULL), OK);
        assert_int_equal(pipeline->stages[1].gates[0].is_mandatory, i == 1);
        pipeline_release(pipeline);
    }
}

/* A document of this size without its name, which is added: 18 bytes. */
static enum error parse_sized(size_t size, struct pipeline **out)
{
    static const char head[] = "{\"groups\":{\"a\":[\"", tail[] = "\"]},\"stages\":[" DEV "]}";
    char *text = memory_alloc(size);
    enum error error;

    memset(text, 'x', size);
    memcpy(text, head, sizeof head - 1);
    memcpy(text + size - (sizeof tail - 1), tail, sizeof tail - 1);
    error = pipeline_parse(bytes_of(text, size), BYTES_LITERAL("shop"), out, NULL);
    free(text);
    return error;
}

static void test_pipeline__what_is_kept_can_be_read_again(void **)
{
    struct pipeline *pipeline, *again;
    struct buffer kept;

    assert_int_equal(parse_sized(PIPELINE_SIZE_MAX - 18, &pipeline), OK);
    buffer_init(&kept, PIPELINE_SIZE_MAX);
    pipeline_write(pipeline, &kept);
    assert_int_equal(kept.size, PIPELINE_SIZE_MAX);
    assert_int_equal(pipeline_parse(buffer_view(&kept), BYTES_NONE, &again, NULL), OK);
    buffer_release(&kept);
    pipeline_release(again);
    pipeline_release(pipeline);
    assert_int_equal(parse_sized(PIPELINE_SIZE_MAX - 17, &pipeline), ERROR_TOO_LARGE);
}

static void check_view(const char *document, bool is_whole, const char *wanted)
{
    json_t *value = view_document(bytes_of_string(document), is_whole);
    struct buffer out;

    buffer_init(&out, 1024);
    json_write(&out, value);
    assert_string_equal(buffer_string(&out), wanted);
    buffer_release(&out);
    json_decref(value);
}

static void test_view__hides_the_path_of_webhooks(void **)
{
#define HOOK(url)                                                                                  \
    "{\"stages\":[{\"gates\":[{\"gates\":[{\"type\":\"webhook\",\"url\":\"" url                    \
    "\"}]}]}],\"url\":\"a//b/c\"}"
    check_view(HOOK("https://h.example:1/s?k=1"), true, HOOK("https://h.example:1/s?k=1"));
    check_view(HOOK("https://h.example:1/s?k=1"), false, HOOK("https://h.example:1/ (hidden)"));
    check_view(HOOK("https://u:pass/word@h.example/"), false, HOOK("https:/// (hidden)"));
    check_view(HOOK("https://h.example?k=1"), false, HOOK("https://h.example/ (hidden)"));
    check_view(HOOK("https://h.example"), false, HOOK("https://h.example"));
#undef HOOK
}

static void test_duration__units_and_limits(void **)
{
    static const struct {
        const char *text;
        uint64_t ms;
    } good[] = {{"24h", 86400000}, {"90s", 90000}, {"1h30m", 5400000},
                {"7d", 604800000}, {"250ms", 250}, {"1d1h1m1s1ms", 90061001}};
    static const char *const bad[] = {"",     "0s",   "h",         "1",    "1 h",   "-1h",
                                      "1m1h", "1h1h", "99999999d", "1e3s", "4000d", "1hour"};
    char text[DURATION_TEXT_MAX];
    uint64_t ms;
    size_t i;

    for (i = 0; i < sizeof good / sizeof good[0]; i++) {
        assert_int_equal(duration_parse(bytes_of_string(good[i].text), &ms, NULL), OK);
        assert_int_equal(ms, good[i].ms);
    }
    for (i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        assert_int_not_equal(duration_parse(bytes_of_string(bad[i]), &ms, NULL), OK);
    }
    duration_format(31 * 3600000 + 12 * 60000, text);
    assert_string_equal(text, "1d7h");
    duration_format(4000, text);
    assert_string_equal(text, "4s");
    duration_format(0, text);
    assert_string_equal(text, "0s");
}

static void test_pattern__overlap_is_exact(void **)
{
    static const struct {
        const char *a, *b;
        bool overlap;
    } cases[] = {{"dev/*", "dev/web", true},     {"dev/*", "dev/shop/*", false},
                 {"dev/**", "dev/shop/*", true}, {"dev/*-a", "dev/b-*", true},
                 {"dev/*a", "dev/*b", false},    {"a/*", "b/*", false},
                 {"a/**/z", "a/b/*", true},      {"a/web", "a/web", true},
                 {"*/shop", "dev/*", true}};
    struct repository_pattern a, b;
    size_t i;

    for (i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        assert_int_equal(repository_pattern_parse(bytes_of_string(cases[i].a), &a, NULL), OK);
        assert_int_equal(repository_pattern_parse(bytes_of_string(cases[i].b), &b, NULL), OK);
        assert_int_equal(repository_pattern_overlap(&a, &b), cases[i].overlap);
        assert_int_equal(repository_pattern_overlap(&b, &a), cases[i].overlap);
    }
}

static void test_pattern__maps_what_the_wildcard_stands_for(void **)
{
    struct repository_pattern from, to;
    struct buffer out;

    buffer_init(&out, 200);
    assert_int_equal(repository_pattern_parse(BYTES_LITERAL("dev/shop/**"), &from, NULL), OK);
    assert_int_equal(repository_pattern_parse(BYTES_LITERAL("prod/**-live"), &to, NULL), OK);
    assert_int_equal(repository_pattern_map(&from, &to, BYTES_LITERAL("dev/shop/a/b"), &out, NULL),
                     OK);
    assert_string_equal(buffer_string(&out), "prod/a/b-live");
    buffer_clear(&out);
    assert_int_equal(repository_pattern_map(&from, &to, BYTES_LITERAL("dev/shop/"), &out, NULL),
                     ERROR_NOT_FOUND);
    buffer_release(&out);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_pipeline__refuses_with_the_place),
        cmocka_unit_test(test_pipeline__stages_in_a_row_need_no_write_or_from),
        cmocka_unit_test(test_pipeline__revision_is_of_the_meaning),
        cmocka_unit_test(test_any__is_mandatory_when_a_part_is),
        cmocka_unit_test(test_pipeline__what_is_kept_can_be_read_again),
        cmocka_unit_test(test_view__hides_the_path_of_webhooks),
        cmocka_unit_test(test_duration__units_and_limits),
        cmocka_unit_test(test_pattern__overlap_is_exact),
        cmocka_unit_test(test_pattern__maps_what_the_wildcard_stands_for),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
