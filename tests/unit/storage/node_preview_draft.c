/* The preview of a draft covers its repositories, and those of the rule that it replaces. */

#include "base/bytes.h"
#include "base/pack.h"
#include "node/api/retention/preview.h"
#include "store/catalog/replay.h"
#include "store/catalog/retention/retention_rules.h"
#include "tests/lib/catalog_fixture.h"
#include "tests/lib/keep_fixture.h"

#include <stdio.h>

constexpr uint64_t NOW_MS = (uint64_t)1 << 42; /* Long after all pushes. */

static const struct draft_case {
    const char *name, *repositories, *tags;
    uint64_t newest; /* 0: it keeps all. */
    uint64_t removed;
} cases[] = {
    {"new", "b/**", "*", 1, 7},     /* Between the repositories of stored rules. */
    {"first", "a/web", "t1", 0, 3}, /* It exempts a tag from a stored rule. */
    {"a", "d/web", "*", 2, 6},      /* It replaces a rule that has other repositories. */
    {"kept", "d/web", "*", 0, 4},   /* It no longer exempts a tag of c/web. */
    {"all", "**", "*", 1, 21},      /* Stored rules are more specific. */
    {"ends", "*/api", "*", 1, 0},   {"nowhere", "x/**", "*", 1, 0},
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
    put_rule(fixture, "kept", "c/web", "t1", (struct retention_rule){.keeps_all = true});
}

static struct bytes list_of(const char *text, struct buffer *out)
{
    buffer_init(out, 256);
    pack_array(out, 1);
    pack_text(out, text);
    return buffer_view(out);
}

static void test_draft__covers_the_repositories_that_it_changes(void **)
{
    struct catalog_fixture fixture;

    fill(&fixture);
    for (size_t i = 0; i < CASES_N; i++) {
        struct buffer repositories, tags;
        const struct retention_rule draft = {
            .name = text_of(cases[i].name),
            .repositories = list_of(cases[i].repositories, &repositories),
            .tags = list_of(cases[i].tags, &tags),
            .newest = cases[i].newest,
            .keeps_all = cases[i].newest == 0};
        struct preview preview = {.now_ms = NOW_MS, .draft = &draft, .rows_max = 10};

        preview_run(fixture.catalog, &preview);
        assert_int_equal(preview.tags, cases[i].removed);
        preview_release(&preview);
        buffer_release(&repositories);
        buffer_release(&tags);
    }
    fixture_end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_draft__covers_the_repositories_that_it_changes)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
