#include "promotion/evidence/scan_trim.h"

#include "base/json.h"
#include "base/text/letters.h"
#include "promotion/reports/scan_builder.h"

#include <string.h>

/* A member that is kept. What it says of an object holds for each item of a list. */
struct member {
    const char *key;            /* "*": any. NULL ends a list of members. */
    const struct member *parts; /* NULL: it is kept whole. */
    bool is_title;              /* Only its start is kept. */
    const char *unless;         /* It is not read if this member of the same object is stated. */
};

#define WHOLE(name)      {.key = (name)}
#define TITLE(name)      {.key = (name), .is_title = true}
#define LIST(...)        ((const struct member[]){__VA_ARGS__, {}})
#define PARTS(name, ...) {.key = (name), .parts = LIST(__VA_ARGS__)}

#define TRIVY_CVSS                                                                                 \
    PARTS("CVSS", PARTS("*", WHOLE("V2Score"), WHOLE("V3Score"), WHOLE("V40Score"),                \
                        {"V2Vector", .unless = "V2Score"}, {"V3Vector", .unless = "V3Score"},      \
                        {"V40Vector", .unless = "V40Score"}))

static const struct member of_trivy[] = {
    WHOLE("SchemaVersion"),
    PARTS("Results", WHOLE("Class"), WHOLE("Target"),
          PARTS("Packages", WHOLE("Name"), WHOLE("Version"), WHOLE("Release"), WHOLE("Epoch"),
                WHOLE("FilePath"), WHOLE("Relationship"), PARTS("Identifier", WHOLE("PURL"))),
          PARTS("Vulnerabilities", WHOLE("VulnerabilityID"), WHOLE("VendorIDs"), WHOLE("PkgName"),
                WHOLE("PkgPath"), PARTS("PkgIdentifier", WHOLE("PURL")), WHOLE("InstalledVersion"),
                WHOLE("FixedVersion"), WHOLE("Severity"), WHOLE("SeveritySource"),
                WHOLE("VendorSeverity"), WHOLE("PrimaryURL"), TITLE("Title"),
                {"Description", .is_title = true, .unless = "Title"}, TRIVY_CVSS)),
    {},
};

#define GRYPE_CVSS                                                                                 \
    PARTS("cvss", WHOLE("version"), WHOLE("vector"), PARTS("metrics", WHOLE("baseScore")))

static const struct member of_grype[] = {
    PARTS("distro", WHOLE("name")),
    PARTS("matches",
          PARTS("vulnerability", WHOLE("id"), WHOLE("severity"), WHOLE("dataSource"),
                TITLE("description"), GRYPE_CVSS, PARTS("fix", WHOLE("state"), WHOLE("versions")),
                PARTS("advisories", WHOLE("id"))),
          PARTS("relatedVulnerabilities", WHOLE("id"), TITLE("description"), GRYPE_CVSS),
          PARTS("artifact", WHOLE("name"), WHOLE("version"), WHOLE("purl"),
                PARTS("locations", WHOLE("path")), PARTS("metadata", WHOLE("mainModule")))),
    {},
};

static bool is_stated(const json_t *value)
{
    return json_string_length(value) > 0 || json_number_value(value) > 0;
}

static json_t *trim(const json_t *value, const struct member *member);

static json_t *trim_object(json_t *object, const struct member *members)
{
    json_t *copy = json_object(), *value;
    const char *key;

    json_object_foreach(object, key, value)
    {
        const struct member *member = members;

        while (member->key != NULL && strcmp(member->key, key) != 0 &&
               strcmp(member->key, "*") != 0) {
            member++;
        }
        if (member->key != NULL && !is_stated(json_object_get(object, member->unless))) {
            json_object_set_new(copy, key, trim(value, member));
        }
    }
    return copy;
}

static json_t *trim(const json_t *value, const struct member *member)
{
    json_t *source = (json_t *)(uintptr_t)value, *copy;

    if (member->is_title && json_is_string(value)) {
        /* With one more character of up to four bytes, the builder sees that the text goes on. */
        return json_of_text(letters_start(json_bytes(value), SCAN_TITLE_MAX + 4));
    }
    if (member->parts == NULL || !(json_is_array(value) || json_is_object(value))) {
        return json_incref(source);
    }
    if (json_is_object(value)) {
        return trim_object(source, member->parts);
    }
    copy = json_array();
    for (size_t i = 0; i < json_array_size(value); i++) {
        json_array_append_new(copy, trim(json_array_get(value, i), member));
    }
    return copy;
}

json_t *scan_trim_trivy(const json_t *report)
{
    return trim(report, &(struct member){.parts = of_trivy});
}

json_t *scan_trim_grype(const json_t *report)
{
    return trim(report, &(struct member){.parts = of_grype});
}
