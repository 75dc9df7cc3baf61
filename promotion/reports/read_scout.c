#include "base/json.h"
#include "promotion/reports/read_support.h"
#include "promotion/reports/readers.h"
#include "promotion/reports/scan_builder.h"
#include "promotion/reports/severity.h"

/* Docker Scout names a package only by its package URL. */

static void add_finding(struct scan_builder *builder, const struct reported_package *package,
                        const json_t *found)
{
    const json_t *rating = json_object_get(found, "cvss");
    size_t severity = severity_worst(json_object_get(rating, "severity"));

    scan_builder_add(builder, package,
                     &(struct reported_finding){
                         .id = json_member_string(found, "source_id"),
                         .severity = severity != SEVERITY_UNKNOWN
                                         ? severity
                                         : severity_worst(json_object_get(rating, "score")),
                         .fixed = read_is_text(found, "fixed_by", "not fixed")
                                      ? NULL
                                      : json_object_get(found, "fixed_by"),
                         .score = severity_score(rating),
                         .title = json_member_string(found, "description"),
                         .url = json_member_string(found, "url")});
}

void scan_read_scout(struct scan_builder *builder, const json_t *result)
{
    for (size_t i = 0; i < json_array_size(result) && !scan_builder_has_failed(builder); i++) {
        const json_t *entry = json_array_get(result, i);
        const json_t *found = scan_builder_list(builder, entry, "vulnerabilities");
        struct package_url url;
        struct reported_package package = {
            .purl = json_member_string(entry, "purl"), .name = url.name, .version = url.version};

        if (found == NULL || !package_url_read(package.purl, &url)) {
            scan_builder_refuse(builder,
                                "a package of Docker Scout's report lacks its purl or its list");
            return;
        }
        scan_builder_add_package(builder, &package);
        for (size_t k = 0; k < json_array_size(found) && !scan_builder_has_failed(builder); k++) {
            add_finding(builder, &package, json_array_get(found, k));
        }
    }
}
