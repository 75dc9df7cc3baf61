#include "promotion/evidence/source.h"

#include "base/json.h"

#include <string.h>

/* Reads both forms of a ref: "git+https://git.example/shop/web@refs/heads/main", and BuildKit's
 * "https://git.example/shop/web.git#refs/heads/main:directory". ref: the separate member with it,
 * if any. */
static void set_source(json_t *details, const char *uri, const json_t *ref)
{
    const char *at, *hash;
    size_t size;

    if (uri == NULL || *uri == '\0') {
        return;
    }
    uri += strncmp(uri, "git+", 4) == 0 ? 4 : 0;
    at = strstr(uri, "@refs/");
    hash = strchr(uri, '#');
    size = at != NULL ? (size_t)(at - uri) : strcspn(uri, "#");
    json_object_set_new(details, "sourceUri", json_stringn(uri, size));
    if (at != NULL) {
        json_object_set_new(details, "ref", json_string(at + 1));
    } else if (hash != NULL && hash[1] != '\0' && hash[1] != ':') {
        json_object_set_new(details, "ref", json_stringn(hash + 1, strcspn(hash + 1, ":")));
    }
    if (json_is_string(ref)) {
        json_object_set(details, "ref", (json_t *)(uintptr_t)ref);
    }
}

/* The only dependency, or the only one with the wanted name; NULL if there are none or several. */
static const char *only_dependency(const json_t *dependencies, const char *wanted)
{
    const json_t *dependency;
    const char *uri = NULL;
    size_t n = 0, i;

    json_array_foreach(dependencies, i, dependency)
    {
        const char *name = json_member_string(dependency, "name");

        if (wanted == NULL || (name != NULL && strcmp(name, wanted) == 0)) {
            uri = json_member_string(dependency, "uri");
            n++;
        }
    }
    return n == 1 ? uri : NULL;
}

/* True for Tekton Chains, and for Google's builder, which writes the same: configSource is the
 * repository of the pipeline definition, so the source is found among the dependencies. */
static bool is_of_tekton(const json_t *type)
{
    const char *text = json_string_value(type);

    return text != NULL && (strstr(text, "tekton.dev/") != NULL ||
                            strstr(text, "/gcb-buildtypes/google-builder/") != NULL);
}

void source_of_v1(json_t *details, const json_t *build)
{
    /* GitHub's workflows and Google Cloud Build: {"repository", "ref"}. */
    static const char *const places[] = {"workflow", "sourceToBuild", "buildConfigSource"};
    const json_t *parameters = json_object_get(build, "externalParameters");
    const json_t *dependencies = json_object_get(build, "resolvedDependencies");
    const json_t *source = json_object_get(parameters, "source");

    if (is_of_tekton(json_object_get(build, "buildType"))) {
        set_source(details, only_dependency(dependencies, "inputs/result"), NULL);
        return;
    }
    for (size_t i = 0; i < sizeof places / sizeof places[0]; i++) {
        const json_t *place = json_object_get(parameters, places[i]);

        if (json_member_string(place, "repository") != NULL) {
            set_source(details, json_member_string(place, "repository"),
                       json_object_get(place, "ref"));
            return;
        }
    }
    /* BuildKit writes configSource, but builds of local files have no source. For a local
     * directory, buildx records the Git remote only as a hint. The files may differ from what was
     * committed, so the gate does not accept the hint. */
    if (json_object_get(parameters, "configSource") != NULL) {
        source = json_object_get(parameters, "configSource");
    } else if (source == NULL) {
        set_source(details, only_dependency(dependencies, NULL), NULL);
        return;
    }
    set_source(details,
               json_is_string(source) ? json_string_value(source)
                                      : json_member_string(source, "uri"),
               NULL);
}

void source_of_v02(json_t *details, const json_t *predicate)
{
    const json_t *source =
        json_object_get(json_object_get(predicate, "invocation"), "configSource");

    /* Tekton's materials have no names. */
    if (is_of_tekton(json_object_get(predicate, "buildType"))) {
        set_source(details, only_dependency(json_object_get(predicate, "materials"), NULL), NULL);
    } else {
        set_source(details, json_member_string(source, "uri"), NULL);
    }
}
