#include "promotion/reports/read_support.h"

#include "base/json.h"
#include "promotion/reports/scan_builder.h"
#include "promotion/reports/scan_match.h"
#include "promotion/reports/severity.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

constexpr size_t ARCH_MAX = 20;

bool read_is_text(const json_t *object, const char *key, const char *wanted)
{
    const char *text = json_member_string(object, key);

    return text != NULL && strcasecmp(text, wanted) == 0;
}

const char *read_either_text(const json_t *object, const char *first, const char *second)
{
    return json_member_string(object, json_member_bytes(object, first).size > 0 ? first : second);
}

void read_collect(const json_t *list, const char *key, json_t *out)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        json_array_append(out, json_object_get(json_array_get(list, i), key));
    }
}

void read_cves(const char *text, json_t *ids)
{
    static const char digits[] = "0123456789";

    while (text != NULL && (text = strstr(text, "CVE-")) != NULL) {
        size_t year = strspn(text + 4, digits);
        size_t number = year > 0 && text[4 + year] == '-' ? strspn(text + 5 + year, digits) : 0;

        if (number > 0) {
            json_array_append_new(ids, json_stringn(text, 5 + year + number));
        }
        text += 4;
    }
}

const char *read_only_cve(const json_t *ids)
{
    struct cve_count count = {};

    for (size_t i = 0; i < json_array_size(ids); i++) {
        if (json_is_string(json_array_get(ids, i))) {
            cve_count_add(&count, json_string_value(json_array_get(ids, i)));
        }
    }
    return cve_count_name(count, NULL);
}

size_t read_severity(const json_t *rating, double score)
{
    size_t severity = severity_worst(rating);

    return severity == SEVERITY_UNKNOWN && score > 0 ? severity_of_score(score) : severity;
}

/* --- package URLs ----------------------------------------------------------------------------- */

static bool fits(const char *text, size_t max)
{
    return text != NULL && text[0] != '\0' && strnlen(text, max) < max;
}

/* The name with its namespace. */
static bool write_name(const struct package_origin *origin, const char *name,
                       char out[PACKAGE_URL_MAX])
{
    if (package_url_is_of_system(origin->type)) {
        return fits(origin->distribution, PACKAGE_URL_MAX) &&
               snprintf(out, PACKAGE_URL_MAX, "%s/%s",
                        strcmp(origin->distribution, "rhel") == 0 ? "redhat" : origin->distribution,
                        name) < PACKAGE_URL_MAX;
    }
    snprintf(out, PACKAGE_URL_MAX, "%s", name);
    if (strcmp(origin->type, "maven") == 0 && strchr(out, ':') != NULL) {
        *strchr(out, ':') = '/';
    }
    return package_url_namespace(origin->type) != NAMESPACE_REQUIRED || strchr(out, '/') != NULL;
}

const char *read_package_url(const struct package_origin *origin,
                             const struct reported_package *package, char out[READ_URL_MAX])
{
    const char *version = package->version != NULL ? package->version : "";
    struct package_url url;

    if (origin->type == NULL || !fits(package->name, PACKAGE_URL_MAX) ||
        strnlen(version, sizeof url.version) == sizeof url.version ||
        !write_name(origin, package->name, url.name)) {
        return NULL;
    }
    snprintf(url.type, sizeof url.type, "%s", origin->type);
    snprintf(url.version, sizeof url.version, "%s", version);
    package_url_write(&url, out);
    if (fits(origin->arch, ARCH_MAX) && strpbrk(origin->arch, "%&# ") == NULL) {
        snprintf(out + strlen(out), READ_URL_MAX - strlen(out), "?arch=%s", origin->arch);
    }
    return out;
}
