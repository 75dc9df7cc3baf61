#include "base/json.h"
#include "promotion/reports/read_support.h"
#include "promotion/reports/readers.h"
#include "promotion/reports/scan_builder.h"
#include "promotion/reports/severity.h"

#include <strings.h>

/* in-toto's vulns defines only the ID and the ratings of a finding. Scanners put the rest into
 * "annotations", a list of objects, under names of their own. */

/* The first annotation with one of the names, in any letter case. The names end with NULL. */
static const json_t *annotation_of(const json_t *found, const char *const *names)
{
    const json_t *annotations = json_object_get(found, "annotations");

    for (size_t i = 0; i < json_array_size(annotations); i++) {
        json_t *entry = json_array_get(annotations, i);

        for (size_t k = 0; names[k] != NULL; k++) {
            for (void *at = json_object_iter(entry); at != NULL;
                 at = json_object_iter_next(entry, at)) {
                if (strcasecmp(json_object_iter_key(at), names[k]) == 0) {
                    return json_object_iter_value(at);
                }
            }
        }
    }
    return NULL;
}

/* The result borrows from url. */
static struct reported_package package_of(const json_t *found, struct package_url *url)
{
    static const char *const purls[] = {"purl", NULL};
    static const char *const names[] = {"package", "pkgName", "component", NULL};
    static const char *const versions[] = {"version", "installedVersion", "packageVersion", NULL};
    struct reported_package package = {
        .purl = json_string_value(annotation_of(found, purls)),
        .name = json_string_value(annotation_of(found, names)),
        .version = json_string_value(annotation_of(found, versions))};

    if (package.purl == NULL && package_url_read(package.name, url)) {
        package.purl = package.name;
        package.name = NULL;
    }
    if (package_url_read(package.purl, url)) {
        package.name = package.name != NULL ? package.name : url->name;
        package.version = package.version != NULL ? package.version : url->version;
    }
    return package;
}

static void add_finding(struct scan_builder *builder, const json_t *found)
{
    static const char *const fixes[] = {"fixedVersion", "fixed_version", NULL};
    const json_t *fixed = annotation_of(found, fixes),
                 *ratings = json_object_get(found, "severity");
    json_t *aliases = json_pack("[O*]", json_object_get(found, "aliases"));
    struct package_url url;
    struct reported_package package = package_of(found, &url);

    read_cves(json_member_string(found, "id"), aliases); /* Some IDs are sentences. */
    read_collect(json_object_get(found, "aliases"), "id", aliases);
    scan_builder_add(builder, &package,
                     &(struct reported_finding){.id = json_member_string(found, "id"),
                                                .aliases = aliases,
                                                .severity = severity_worst(ratings),
                                                .fixed = fixed,
                                                /* If nothing is said, a fix is assumed to exist,
                                                   which most gates judge more strictly. */
                                                .is_fixable = fixed == NULL,
                                                .score = severity_score(ratings)});
    json_decref(aliases);
}

void scan_read_in_toto(struct scan_builder *builder, const json_t *result)
{
    for (size_t i = 0; i < json_array_size(result) && !scan_builder_has_failed(builder); i++) {
        const json_t *entry = json_array_get(result, i);
        /* The text of v0.1 wraps each entry in an object, but its example does not. */
        const json_t *wrapped = json_object_get(entry, "vulnerability");

        add_finding(builder, wrapped != NULL ? wrapped : entry);
    }
}
