/* The table of the kinds of settings agrees with their handlers, their routes and
 * docs/openapi.yaml, and it decides which members they accept. */

#include "base/json.h"
#include "base/nearest.h"
#include "node/api/config/kinds.h"
#include "node/api/openapi.h"
#include "node/core/route.h"
#include "node/serve/routes.h"
#include "tests/lib/test.h"

#include <string.h>

/* The route whose PUT takes each kind. No route takes one of the others as it is. */
static const char *const paths[KINDS] = {
    [KIND_DIRECTORY] = "/api/v1/directories/{directory}",
    [KIND_ISSUER] = "/api/v1/issuers/{issuer}",
    [KIND_USER] = "/api/v1/users/{user}",
    [KIND_LINK] = "/api/v1/users/{user}/sources/{source}",
    [KIND_ROBOT] = "/api/v1/robots/{robot}",
    [KIND_TRUST] = "/api/v1/trust/{rule}",
    [KIND_GROUP] = "/api/v1/groups/{group}",
    [KIND_REMOTE] = "/api/v1/remotes/{remote}",
    [KIND_VIRTUAL] = "/api/v1/virtuals/{virtual}",
    [KIND_SITE] = "/api/v1/sites/{site}",
    [KIND_BUCKET] = "/api/v1/bucket",
    [KIND_COPIES] = "/api/v1/settings",
    [KIND_QUOTA] = "/api/v1/quotas",
    [KIND_CACHE] = "/api/v1/caches",
    [KIND_MIRROR] = "/api/v1/mirrors/{mirror}",
    [KIND_RETENTION] = "/api/v1/retention/{retention}",
    [KIND_SCANNER] = "/api/v1/scanners/{account}",
    [KIND_EXCEPTION] = "/api/v1/exceptions/{exception}",
    [KIND_SIGNING_KEY] = "/api/v1/signing-keys/{cluster}",
    [KIND_WEBHOOK] = "/api/v1/webhooks/{webhook}",
};

static void test_kinds__each_row_has_its_handler(void **)
{
    for (size_t i = 0; i < KINDS; i++) {
        const struct form_kind *kind = &form_kinds[i];

        assert_non_null(setting_handlers[i]);
        assert_ptr_equal(setting_handlers[i]->kind, kind);
        assert_ptr_equal(form_kind_find(kind->list), kind);
        assert_true(paths[i] != NULL || kind->part != NULL || kind->is_verbatim ||
                    i == KIND_EVERYBODY);
        for (const struct form_field *field = kind->fields; field->name != NULL; field++) {
            const char *suffix = strrchr(field->name, '_');

            assert_int_equal(field->reach == FORM_REACH_LOCAL,
                             suffix != NULL && strcmp(suffix, "_file") == 0);
            assert_true(!field->is_reset || field->usual != NULL);
        }
    }
}

/* The steps of the PUT at this path; NULL: the route has a handler of its own. */
static const struct api_operation *operation_at(const char *path)
{
    for (size_t i = 0; routes_of_clients[i] != NULL; i++) {
        for (const struct route *route = routes_of_clients[i]; route->pattern != NULL; route++) {
            if (route->methods == HTTP_PUT_ && strcmp(route->pattern, path) == 0) {
                return route->operation;
            }
        }
    }
    fail_msg("no route serves PUT %s", path);
    return NULL;
}

/* Otherwise a request would avoid the checks that the same setting gets in a file. */
static void test_kinds__a_route_with_patterns_or_restrictions_names_its_handler(void **)
{
    for (size_t i = 0; i < KINDS; i++) {
        const struct api_operation *operation = paths[i] != NULL ? operation_at(paths[i]) : NULL;

        for (const struct form_field *field = form_kinds[i].fields; field->name != NULL; field++) {
            if (operation != NULL &&
                (field->patterns.what != NULL || field->absent == FORM_ABSENT_ALL)) {
                assert_ptr_equal(operation->setting, setting_handlers[i]);
            }
        }
    }
}

static json_t *properties_of(json_t *document, json_t *schema)
{
    const char *reference = json_member_string(schema, "$ref");
    json_t *schemas = json_object_get(json_object_get(document, "components"), "schemas");

    if (reference != NULL) {
        schema = json_object_get(schemas, strrchr(reference, '/') + 1);
    }
    return json_object_get(schema, "properties");
}

/* The name may be in the path instead. */
static void compare(json_t *document, json_t *schema, const struct form_kind *kind,
                    const struct form_field *fields)
{
    json_t *properties = properties_of(document, schema), *property;
    const char *key;

    for (const struct form_field *field = fields; field->name != NULL; field++) {
        if (field != kind->fields && field->type != FORM_SHOWN && field->reach == FORM_REACH_ALL &&
            json_object_get(properties, form_api_name(field)) == NULL) {
            fail_msg("docs/openapi.yaml lacks %s of %s", form_api_name(field), kind->noun);
        }
    }
    json_object_foreach(properties, key, property)
    {
        const struct form_field *field = form_field_find(fields, key);

        if (field != NULL ? field->reach != FORM_REACH_ALL || strcmp(key, form_api_name(field)) != 0
                          : !name_is_listed(key, kind->in_requests)) {
            fail_msg("docs/openapi.yaml has %s of %s, which the route refuses", key, kind->noun);
        } else if (field != NULL && field->type == FORM_OBJECT) {
            compare(document, property, kind, field->fields);
        }
    }
}

static void test_kinds__the_openapi_document_has_the_same_members(void **)
{
    json_t *document = openapi_document();

    for (size_t i = 0; i < KINDS; i++) {
        json_t *schema = NULL;

        if (paths[i] != NULL) {
            assert_int_equal(json_unpack(document, "{s:{s:{s:{s:{s:{s:{s:o}}}}}}}", "paths",
                                         paths[i], "put", "requestBody", "content",
                                         "application/json", "schema", &schema),
                             0);
            compare(document, schema, &form_kinds[i], form_kinds[i].fields);
        }
    }
    json_decref(document);
}

static void test_kinds__routes_and_files_accept_their_own_members(void **)
{
    static const struct {
        enum kind_id id;
        const char *key;
        bool in_request, in_file;
    } cases[] = {
        {KIND_USER, "bindings", true, true},
        {KIND_USER, "grants", false, false},
        {KIND_USER, "password", true, false},
        {KIND_ROBOT, "deny", false, true},
        {KIND_DIRECTORY, "password", true, true},
        {KIND_DIRECTORY, "password_file", false, false},
        {KIND_WEBHOOK, "state", true, true},
        {KIND_GC_GRACE, "lease", true, true},
        {KIND_GC_GRACE, "repositories", false, false},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct reason why;
        struct api_call file = {.body = json_pack("{s:n}", cases[i].key), .why = &why};

        assert_int_equal(setting_check_members(cases[i].id, file.body, "it", &why),
                         cases[i].in_request ? OK : ERROR_INVALID);
        assert_int_equal(setting_check_call(cases[i].id, &file, "it"),
                         cases[i].in_file ? OK : ERROR_INVALID);
        json_decref(file.body);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_kinds__each_row_has_its_handler),
        cmocka_unit_test(test_kinds__a_route_with_patterns_or_restrictions_names_its_handler),
        cmocka_unit_test(test_kinds__the_openapi_document_has_the_same_members),
        cmocka_unit_test(test_kinds__routes_and_files_accept_their_own_members),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
