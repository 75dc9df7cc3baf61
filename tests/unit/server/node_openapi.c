/* docs/openapi.yaml says what is served: every call of the API is in it, and nothing else. It names
 * the right that the router asks for. docs/reference/api.md repeats some of those rights, and has
 * those of the calls that the document does not describe. */

#include "node/api/openapi.h"
#include "node/core/route.h"
#include "node/serve/routes.h"
#include "tests/lib/test.h"

#include <ctype.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

static const struct {
    unsigned method;
    const char *name;
} methods[] = {
    {HTTP_GET_, "get"},     {HTTP_POST_, "post"},     {HTTP_PUT_, "put"},
    {HTTP_PATCH_, "patch"}, {HTTP_DELETE_, "delete"},
};

constexpr size_t METHODS_N = sizeof methods / sizeof methods[0];

/* The distribution API has a specification of its own. */
static bool is_described(const char *pattern)
{
    return strncmp(pattern, "/v2/", 4) != 0 && strncmp(pattern, "/mirror/", 8) != 0;
}

static unsigned served_methods(const char *pattern)
{
    unsigned served = 0;
    size_t i;

    for (i = 0; routes_of_clients[i] != NULL; i++) {
        const struct route *route;

        for (route = routes_of_clients[i]; route->pattern != NULL; route++) {
            served |= strcmp(route->pattern, pattern) == 0 ? route->methods : 0;
        }
    }
    return served;
}

static void test_openapi__describes_every_call_that_is_served(void **)
{
    json_t *document = openapi_document(), *paths = json_object_get(document, "paths");
    size_t i, k;

    for (i = 0; routes_of_clients[i] != NULL; i++) {
        const struct route *route;

        for (route = routes_of_clients[i]; route->pattern != NULL; route++) {
            const json_t *path = json_object_get(paths, route->pattern);

            for (k = 0; k < METHODS_N && is_described(route->pattern); k++) {
                if ((route->methods & methods[k].method) != 0 &&
                    json_object_get(path, methods[k].name) == NULL) {
                    fail_msg("docs/openapi.yaml lacks %s %s", methods[k].name, route->pattern);
                }
            }
        }
    }
    json_decref(document);
}

static void test_openapi__describes_nothing_else(void **)
{
    json_t *document = openapi_document(), *path;
    const char *pattern;
    size_t k;

    json_object_foreach(json_object_get(document, "paths"), pattern, path)
    {
        for (k = 0; k < METHODS_N; k++) {
            if (json_object_get(path, methods[k].name) != NULL &&
                (served_methods(pattern) & methods[k].method) == 0) {
                fail_msg("docs/openapi.yaml has %s %s, which is not served", methods[k].name,
                         pattern);
            }
        }
    }
    json_decref(document);
}

/* Each reference leads somewhere, each operation has a summary, a name of its own and answers. */
static void check_references(const json_t *document, json_t *value)
{
    const char *reference = json_string_value(json_object_get(value, "$ref"));
    const char *key;
    json_t *member;
    size_t i;

    if (reference != NULL) {
        char kind[32], name[64];

        assert_int_equal(sscanf(reference, "#/components/%31[^/]/%63s", kind, name), 2);
        assert_non_null(
            json_object_get(json_object_get(json_object_get(document, "components"), kind), name));
    }
    json_object_foreach(value, key, member)
    {
        check_references(document, member);
    }
    json_array_foreach(value, i, member)
    {
        check_references(document, member);
    }
}

static void test_openapi__is_valid(void **)
{
    json_t *document = openapi_document(), *path, *names = json_object();
    const char *pattern;
    size_t k;

    check_references(document, document);
    json_object_foreach(json_object_get(document, "paths"), pattern, path)
    {
        for (k = 0; k < METHODS_N; k++) {
            const json_t *operation = json_object_get(path, methods[k].name);
            const char *name = json_string_value(json_object_get(operation, "operationId"));

            if (operation == NULL) {
                continue;
            }
            assert_non_null(name);
            assert_null(json_object_get(names, name));
            json_object_set_new(names, name, json_true());
            assert_true(json_is_string(json_object_get(operation, "summary")));
            assert_true(json_object_size(json_object_get(operation, "responses")) > 0);
        }
    }
    json_decref(names);
    json_decref(document);
}

/* --- rights ----------------------------------------------------------------------------------- */

static const char *rights_page(void)
{
    static char text[64 * 1024];
    FILE *file = fopen("docs/reference/api.md", "r");
    size_t size;

    if (file == NULL) {
        fail_msg("docs/reference/api.md is not there; run this from the root of the tree");
    }
    size = fread(text, 1, sizeof text - 1, file);
    assert_in_range(size, 1, sizeof text - 2);
    text[size] = '\0';
    fclose(file);
    assert_non_null(strstr(text, "\n## Rights\n"));
    return strstr(text, "\n## Rights\n");
}

/* The right in the heading above the call; "": the page lacks it. */
static void find_right(const char *page, const char *method, const char *pattern, char right[16])
{
    char call[256];
    const char *row;
    size_t i;

    right[0] = '\0';
    snprintf(call, sizeof call, "`%s %s`", method, pattern);
    for (i = 0; call[i] != ' '; i++) {
        call[i] = (char)toupper((unsigned char)call[i]);
    }
    row = strstr(page, call);
    while (row != NULL && row > page && strncmp(row, "\n### ", 5) != 0) {
        row--;
    }
    if (row != NULL) {
        assert_int_equal(sscanf(row, "\n### `%15[a-z]`", right), 1);
    }
}

/* Where the router asks for a login only, the handler may ask for more. */
static bool right_fits(enum access access, const char *right)
{
    static const struct {
        enum access access;
        const char *right;
    } fitting[] = {
        {ACCESS_PUBLIC, "none"},     {ACCESS_LOGIN, "login"},   {ACCESS_LOGIN, "pull"},
        {ACCESS_LOGIN, "push"},      {ACCESS_LOGIN, "promote"}, {ACCESS_LOGIN, "approve"},
        {ACCESS_PULL, "pull"},       {ACCESS_PUSH, "push"},     {ACCESS_DELETE, "delete"},
        {ACCESS_APPROVE, "approve"}, {ACCESS_ADMIN, "admin"},   {ACCESS_AUDIT, "audit"},
        {ACCESS_STATUS, "none"},     {ACCESS_STATUS, "login"},  {ACCESS_LOGIN, "lease"},
        {ACCESS_OWNER, "owner"},     {ACCESS_REVIEW, "review"},
    };
    size_t i;

    for (i = 0; i < sizeof fitting / sizeof fitting[0]; i++) {
        if (fitting[i].access == access && strcmp(fitting[i].right, right) == 0) {
            return true;
        }
    }
    return false;
}

/* Returns whether the page has the call. */
static bool check_right(const json_t *paths, const char *page, const struct route *route,
                        const char *method)
{
    const json_t *operation = json_object_get(json_object_get(paths, route->pattern), method);
    const char *described = json_string_value(json_object_get(operation, "x-caisson-right"));
    const char *right;
    char on_page[16];

    find_right(page, method, route->pattern, on_page);
    right = is_described(route->pattern) ? described : on_page;
    if (right == NULL || !right_fits(route->access, right)) {
        fail_msg("%s has the right '%s' for %s %s, which the router does not ask for",
                 right == on_page ? "docs/reference/api.md" : "docs/openapi.yaml",
                 right != NULL ? right : "", method, route->pattern);
    } else if (on_page[0] != '\0' && strcmp(on_page, right) != 0) {
        fail_msg("docs/reference/api.md: the right of %s %s is not '%s' as in docs/openapi.yaml",
                 method, route->pattern, right);
    }
    return on_page[0] != '\0';
}

static void test_rights__are_those_of_the_router(void **)
{
    json_t *document = openapi_document();
    const char *page = rights_page(), *call;
    size_t i, k, n_served = 0, n_stated = 0;

    for (i = 0; routes_of_clients[i] != NULL; i++) {
        const struct route *route;

        for (route = routes_of_clients[i]; route->pattern != NULL; route++) {
            for (k = 0; k < METHODS_N; k++) {
                if ((route->methods & methods[k].method) != 0) {
                    n_served += check_right(json_object_get(document, "paths"), page, route,
                                            methods[k].name);
                }
            }
        }
    }
    /* Only calls have a slash after a blank. */
    for (call = strstr(page, " /"); call != NULL; call = strstr(call + 1, " /")) {
        n_stated++;
    }
    assert_int_equal(n_stated, n_served);
    json_decref(document);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_openapi__describes_every_call_that_is_served),
        cmocka_unit_test(test_openapi__describes_nothing_else),
        cmocka_unit_test(test_openapi__is_valid),
        cmocka_unit_test(test_rights__are_those_of_the_router),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
