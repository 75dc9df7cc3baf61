/* What `caisson image import` calls repositories, and how it translates Harbor's rights. */

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "cli/cli.h"
#include "cli/transfer/harbor.h"
#include "cli/transfer/names.h"
#include "cli/transfer/plan.h"
#include "cli/transfer/source.h"
#include "tests/lib/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* --- names ------------------------------------------------------------------------------------ */

static void test_names__map_only_and_into(void **)
{
    static const struct {
        const char *map, *only, *into, *source, *name; /* name: NULL if it is left out. */
    } rows[] = {
        {NULL, NULL, NULL, "library/app", "library/app"},
        {NULL, NULL, "dev", "library/app", "dev/library/app"},
        {NULL, NULL, "dev/old/", "app", "dev/old/app"},
        {"library/*=base/*", NULL, NULL, "library/app", "base/app"},
        {"library/*=base/*", NULL, "x", "library/app", "x/base/app"},
        {"library/*=base/*", NULL, NULL, "library/deep/app", "library/deep/app"},
        {"library/**=base/**", NULL, NULL, "library/deep/app", "base/deep/app"},
        {"**=old/**", NULL, NULL, "a/b", "old/a/b"},
        {"team-*=teams/*", NULL, NULL, "team-shop", "teams/shop"},
        {"a/b=c", NULL, NULL, "a/b", "c"},
        {"a/*=c", NULL, NULL, "a/b", "c"},
        {"=dev/app", NULL, NULL, "", "dev/app"},
        {NULL, NULL, "dev/app", "", "dev/app"},
        {NULL, "shop/**", NULL, "shop/a/b", "shop/a/b"},
        {NULL, "shop/**", NULL, "other", NULL},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct cli_list map = {{rows[i].map}, rows[i].map != NULL};
        const struct cli_list only = {{rows[i].only}, rows[i].only != NULL};
        char name[NAME_MAX_SIZE + 1] = "";
        struct names names;
        struct reason why;

        assert_int_equal(names_read(&map, &only, rows[i].into, &names, &why), OK);
        assert_int_equal(names_find(&names, rows[i].source, name, &why),
                         rows[i].name != NULL ? OK : ERROR_NOT_FOUND);
        assert_string_equal(name, rows[i].name != NULL ? rows[i].name : "");
    }
}

static void test_names__what_is_no_rule_or_no_name(void **)
{
    static const char *const rules[] = {"a",     "a/*",   "a=b/*",     "=b/*",      "a/*/*=b/*",
                                        "A/*=b", "a=B",   "a=../b",    "a/*=/b/*",  "a/**/b/*=c",
                                        "a=",    "a=b=c", "a/*=b c/*", "a/*=b/**/*"};
    static const char *const sources[] = {"", "Team/App", "a/../b", "/a", "a//b", "a b"};
    const struct cli_list none = {};
    char name[NAME_MAX_SIZE + 1], longest[NAME_MAX_SIZE + 2];
    struct names names;
    struct reason why;

    for (size_t i = 0; i < sizeof rules / sizeof rules[0]; i++) {
        const struct cli_list map = {{rules[i]}, 1};

        assert_int_equal(names_read(&map, &none, NULL, &names, &why), ERROR_INVALID);
    }
    assert_int_equal(names_read(&none, &none, "Dev", &names, &why), ERROR_INVALID);
    assert_int_equal(names_read(&none, &none, NULL, &names, &why), OK);
    for (size_t i = 0; i < sizeof sources / sizeof sources[0]; i++) {
        assert_int_equal(names_find(&names, sources[i], name, &why), ERROR_INVALID);
    }
    memset(longest, 'a', sizeof longest - 1);
    longest[sizeof longest - 1] = '\0';
    assert_int_equal(names_find(&names, longest, name, &why), ERROR_INVALID);
    longest[sizeof longest - 2] = '\0';
    assert_int_equal(names_find(&names, longest, name, &why), OK);
    assert_string_equal(name, longest);
}

/* --- plans ------------------------------------------------------------------------------------ */

static enum error list_some(struct source *, source_visit visit, void *data, struct reason *)
{
    static const char *const names[] = {"b/app", "a/app", "b/app", "c"};

    for (size_t i = 0; i < sizeof names / sizeof names[0] && visit(data, names[i]); i++) {
    }
    return OK;
}

static void test_plan__refuses_two_names_that_become_one(void **)
{
    static const struct source_kind kind = {.repositories = list_some};
    struct source source = {.kind = &kind};
    const struct cli_list none = {}, map = {{"a/*=x/*", "b/*=x/*"}, 2};
    struct names names;
    struct reason why;
    struct plan plan;

    assert_int_equal(names_read(&none, &none, NULL, &names, &why), OK);
    assert_int_equal(plan_imports(&source, &names, &plan, &why), OK);
    assert_int_equal(plan.n, 3); /* b/app came twice. */
    assert_string_equal(plan_find(&plan, "b/app")->target, "b/app");
    assert_null(plan_find(&plan, "b"));
    plan_release(&plan);
    assert_int_equal(names_read(&map, &none, NULL, &names, &why), OK);
    assert_int_equal(plan_imports(&source, &names, &plan, &why), ERROR_CONFLICT);
    assert_non_null(strstr(why.text, "x/app"));
}

static enum error list_without_end(struct source *, const char *repository, source_visit visit,
                                   void *data, struct reason *)
{
    char name[32];
    unsigned n = 0;

    (void)repository;
    do {
        snprintf(name, sizeof name, "v%u", n++);
    } while (visit(data, name));
    return OK;
}

static void test_plan__a_list_of_tags_without_end(void **)
{
    static const struct source_kind kind = {.tags = list_without_end};
    struct source source = {.kind = &kind};
    struct plan_repository repository = {.n_tags = 0};
    struct reason why;

    assert_int_equal(plan_list_tags(&source, &repository, &why), ERROR_TOO_LARGE);
    assert_int_equal(repository.n_tags, 0);
    free(repository.tags);
}

/* --- Harbor ----------------------------------------------------------------------------------- */

static void test_harbor__roles_and_robots(void **)
{
    static const struct {
        const char *access, *actions;
    } rows[] = {
        {"[{\"resource\":\"repository\",\"action\":\"pull\"}]", "pull"},
        {"[{\"resource\":\"repository\",\"action\":\"push\"}]", "pull,add,retag,attach"},
        {"[{\"resource\":\"*\",\"action\":\"*\"}]", "pull,add,retag,attach,delete"},
        {"[{\"resource\":\"artifact\",\"action\":\"delete\"}]", "delete"},
        {"[{\"resource\":\"repository\",\"action\":\"push\",\"effect\":\"deny\"}]", ""},
        {"[{\"resource\":\"scan\",\"action\":\"create\"}]", ""},
        {"[{},7]", ""},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct buffer actions;
        json_t *access;

        buffer_init(&actions, 256);
        assert_int_equal(json_parse(bytes_of_string(rows[i].access), 1024, &access, NULL), OK);
        harbor_robot_actions(access, &actions);
        assert_string_equal(buffer_string(&actions), rows[i].actions);
        buffer_release(&actions);
        json_decref(access);
    }
    assert_string_equal(harbor_role_actions(1), "pull,push");
    assert_string_equal(harbor_role_actions(3), "pull");
    assert_null(harbor_role_actions(0));
    assert_null(harbor_role_actions(6));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_names__map_only_and_into),
        cmocka_unit_test(test_names__what_is_no_rule_or_no_name),
        cmocka_unit_test(test_plan__refuses_two_names_that_become_one),
        cmocka_unit_test(test_plan__a_list_of_tags_without_end),
        cmocka_unit_test(test_harbor__roles_and_robots),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
