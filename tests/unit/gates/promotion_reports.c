#include "base/bytes.h"
#include "base/error.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/facts.h"
#include "promotion/evidence/refusal.h"
#include "promotion/evidence/source.h"
#include "promotion/evidence/trust.h"
#include "tests/lib/evidence_fixture.h"

/* SBOMs and provenance of several tools give one short form; what is not understood is refused. */

static json_t *parse(const char *text)
{
    json_t *value = json_loads(text, 0, NULL);

    assert_non_null(value);
    return value;
}

static void expect_source(const char *text, const char *uri, const char *ref)
{
    json_t *predicate = parse(text), *details = json_object();
    const json_t *build = json_object_get(predicate, "buildDefinition");
    const char *is_uri, *is_ref;

    if (build != NULL) {
        source_of_v1(details, build);
    } else {
        source_of_v02(details, predicate);
    }
    is_uri = json_string_value(json_object_get(details, "sourceUri"));
    is_ref = json_string_value(json_object_get(details, "ref"));
    assert_string_equal(is_uri != NULL ? is_uri : "", uri);
    assert_string_equal(is_ref != NULL ? is_ref : "", ref);
    json_decref(details);
    json_decref(predicate);
}

#define TEKTON(name)                                                                               \
    "{\"buildDefinition\":{\"buildType\":\"https://tekton.dev/chains/v2/"                          \
    "slsa\",\"externalParameters\":"                                                               \
    "{\"runSpec\":{}},\"resolvedDependencies\":[{\"name\":\"pipeline\",\"uri\":"                   \
    "\"git+https://git/acme/pipelines\"},{\"name\":\"" name                                        \
    "\",\"uri\":\"git+https://git/stranger/code.git\"}]}}"

static void test_provenance__the_source_is_what_the_build_type_says(void **)
{
    expect_source(
        "{\"buildDefinition\":{\"externalParameters\":{\"workflow\":{\"repository\":"
        "\"https://git/acme/web\",\"ref\":\"refs/heads/main\"}},\"resolvedDependencies\":["
        "{\"uri\":\"git+https://git/other@refs/heads/x\"}]}}",
        "https://git/acme/web", "refs/heads/main");
    expect_source("{\"buildDefinition\":{\"externalParameters\":{\"configSource\":{\"uri\":"
                  "\"https://git/acme/web.git#refs/heads/main:docker\"}},\"resolvedDependencies\":["
                  "{\"uri\":\"pkg:docker/alpine@3.17\"}]}}",
                  "https://git/acme/web.git", "refs/heads/main");
    expect_source("{\"buildDefinition\":{\"externalParameters\":{\"source\":"
                  "\"git+https://git/acme/web@refs/tags/v1\"}}}",
                  "https://git/acme/web", "refs/tags/v1");
    expect_source("{\"invocation\":{\"configSource\":{\"uri\":\"https://git/acme/web.git#main\"}}}",
                  "https://git/acme/web.git", "main");
    expect_source("{\"buildDefinition\":{\"externalParameters\":{\"sourceToBuild\":{\"repository\":"
                  "\"https://git/acme/web\"},\"buildConfigSource\":{\"repository\":"
                  "\"https://git/acme/builds\"}}}}",
                  "https://git/acme/web", "");
    expect_source(TEKTON("inputs/result"), "https://git/stranger/code.git", "");
}

static void test_provenance__a_source_that_is_not_told_is_none(void **)
{
    expect_source(TEKTON("pipelineTask"), "", "");
    /* BuildKit, of local files. */
    expect_source("{\"buildDefinition\":{\"externalParameters\":{\"configSource\":{}},"
                  "\"resolvedDependencies\":[{\"uri\":\"pkg:docker/alpine@3.17\"}]}}",
                  "", "");
    expect_source("{\"buildDefinition\":{\"resolvedDependencies\":[{\"uri\":\"git+https://git/a\"},"
                  "{\"uri\":\"git+https://git/b\"}]}}",
                  "", "");
    expect_source(
        "{\"buildDefinition\":{\"resolvedDependencies\":[{\"uri\":\"git+https://git/a\"}]}}",
        "https://git/a", "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_provenance__the_source_is_what_the_build_type_says),
        cmocka_unit_test(test_provenance__a_source_that_is_not_told_is_none),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
