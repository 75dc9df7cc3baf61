/* A preview of many drafts gives each of them the result of its own preview. */

#include "base/bytes.h"
#include "base/pack.h"
#include "node/api/retention/preview.h"
#include "node/api/retention/preview_batch.h"
#include "store/catalog/replay.h"
#include "store/catalog/retention/retention_rules.h"
#include "tests/lib/catalog_fixture.h"
#include "tests/lib/keep_fixture.h"

#include <jansson.h>
#include <stdio.h>

constexpr uint64_t NOW_MS = (uint64_t)1 << 42; /* Long after all pushes. */

static const struct draft_case {
    const char *name, *repositories, *tags;
    uint64_t newest; /* 0: it keeps all. */
    uint64_t removed;
} cases[] = {
    {"new", "b/**", "*", 1, 15},    /* Between the repositories of stored rules. */
    {"first", "a/web", "t1", 0, 7}, /* It exempts a tag from a stored rule. */
    {"a", "d/web", "*", 2, 10},     /* It replaces a rule that has other repositories. */
    {"all", "**", "*", 1, 22},      /* Stored rules are more specific. */
    {"nowhere", "x/**", "*", 1, 8}, /* Only the stored rules remove tags. */
};
constexpr size_t CASES_N = sizeof cases / sizeof cases[0];

static void fill(struct catalog_fixture *fixture)
{
    static const char *const repositories[] = {"a/web", "b/web", "c/web", "d/web"};
    char tag[16];

    fixture_init(fixture);
    fixture_set_level(fixture, LEVEL_7);
    for (size_t i = 0; i < 4; i++) {
        for (unsigned k = 0; k < 8; k++) {
            snprintf(tag, sizeof tag, "t%u", k);
            (void)fixture_image(fixture, repositories[i], tag, tag);
        }
    }
    put_rule(fixture, "a", "a/**", "*", (struct retention_rule){.newest = 4});
    put_rule(fixture, "c", "c/**", "*", (struct retention_rule){.newest = 4});
}

static struct bytes list_of(const char *text, struct buffer *out)
{
    buffer_init(out, 256);
    pack_array(out, 1);
    pack_text(out, text);
    return buffer_view(out);
}

static void test_batch__agrees_with_single_previews(void **)
{
    const struct retention_rule *drafts[CASES_N + 1] = {NULL};
    struct buffer repositories[CASES_N], tags[CASES_N];
    struct retention_rule rules[CASES_N];
    struct catalog_fixture fixture;
    json_t *results;

    fill(&fixture);
    for (size_t i = 0; i < CASES_N; i++) {
        rules[i] = (struct retention_rule){
            .name = text_of(cases[i].name),
            .repositories = list_of(cases[i].repositories, &repositories[i]),
            .tags = list_of(cases[i].tags, &tags[i]),
            .newest = cases[i].newest,
            .keeps_all = cases[i].newest == 0};
        drafts[i + 1] = &rules[i];
    }
    results = preview_batch_run(fixture.catalog, NULL, drafts, CASES_N + 1, NOW_MS);
    assert_true(json_is_null(json_array_get(results, 0)));
    for (size_t i = 0; i < CASES_N; i++) {
        struct preview alone = {
            .now_ms = NOW_MS, .draft = &rules[i], .rows_max = PREVIEW_BATCH_ROWS};
        const json_t *result = json_array_get(results, i + 1);

        preview_run(fixture.catalog, &alone);
        assert_int_equal(alone.tags, cases[i].removed);
        assert_int_equal(json_integer_value(json_object_get(result, "tags")), alone.tags);
        assert_true(json_equal(json_object_get(result, "remove"), alone.rows));
        preview_release(&alone);
        buffer_release(&repositories[i]);
        buffer_release(&tags[i]);
    }
    json_decref(results);
    fixture_end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_batch__agrees_with_single_previews)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
