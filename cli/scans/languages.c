#include "cli/scans/languages.h"

#include "base/json.h"

#include <string.h>

constexpr int SAMPLES_MAX = 4;

struct sample {
    const char *name, *version; /* As in a package URL. */
};

/* One finding is enough, so a withdrawn advisory does no harm. */
static const struct language {
    const char *name;
    const char *prefix; /* The prefix of its package URLs. */
    struct sample samples[SAMPLES_MAX];
} languages[LANGUAGES_N] = {
    {"Java",
     "pkg:maven/",
     {{"org.apache.logging.log4j/log4j-core", "2.14.1"},
      {"org.springframework/spring-beans", "5.3.17"},
      {"org.apache.tomcat.embed/tomcat-embed-core", "9.0.30"},
      {"log4j/log4j", "1.2.17"}}},
    {"Python", "pkg:pypi/", {{"urllib3", "1.26.4"}, {"requests", "2.19.0"}, {"django", "2.2.1"}}},
    {"JavaScript", "pkg:npm/", {{"minimist", "1.2.5"}, {"lodash", "4.17.15"}}},
    {"Go", "pkg:golang/", {{"golang.org/x/text", "v0.3.5"}, {"golang.org/x/net", "v0.1.0"}}},
    {"Ruby", "pkg:gem/", {{"rack", "2.0.1"}, {"nokogiri", "1.10.0"}}},
    {"Rust", "pkg:cargo/", {{"smallvec", "1.6.0"}, {"hyper", "0.14.9"}}},
    {".NET", "pkg:nuget/", {{"Newtonsoft.Json", "12.0.1"}, {"log4net", "2.0.8"}}},
    {"PHP", "pkg:composer/", {{"guzzlehttp/guzzle", "7.4.0"}, {"twig/twig", "3.3.0"}}},
};

const char *language_name(size_t language)
{
    return languages[language].name;
}

bool language_is_in(size_t language, const json_t *list)
{
    struct bytes prefix = bytes_of_string(languages[language].prefix);
    const json_t *component;
    size_t i;

    json_array_foreach(json_object_get(list, "components"), i, component)
    {
        if (bytes_starts_with(json_member_bytes(component, "purl"), prefix)) {
            return true;
        }
    }
    return false;
}

static json_t *component_of(const struct language *language, const struct sample *sample)
{
    json_t *component =
        json_pack("{ss ss ss ss so}", "bom-ref", sample->name, "type", "library", "name",
                  sample->name, "version", sample->version, "purl",
                  json_sprintf("%s%s@%s", language->prefix, sample->name, sample->version));

    /* Both tools list the group of a Maven package apart from its name. */
    if (strcmp(language->prefix, "pkg:maven/") == 0) {
        size_t n = strcspn(sample->name, "/");

        json_object_set_new(component, "group", json_stringn(sample->name, n));
        json_object_set_new(component, "name", json_string(sample->name + n + 1));
    }
    return component;
}

void language_probe(size_t language, struct buffer *out)
{
    const struct language *one = &languages[language];
    json_t *components = json_array(), *probe;

    for (size_t i = 0; i < SAMPLES_MAX && one->samples[i].name != NULL; i++) {
        json_array_append_new(components, component_of(one, &one->samples[i]));
    }
    probe = json_pack("{ss ss si so s[{ss ss}]}", "bomFormat", "CycloneDX", "specVersion", "1.6",
                      "version", 1, "components", components, "properties", "name",
                      LANGUAGE_PROPERTY, "value", one->name);
    json_write(out, probe);
    json_decref(probe);
}
