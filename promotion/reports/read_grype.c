#include "base/json.h"
#include "promotion/reports/read_support.h"
#include "promotion/reports/readers.h"
#include "promotion/reports/scan_builder.h"
#include "promotion/reports/severity.h"

/* The form is that of Grype's presenter/models. "ignoredMatches" holds what Grype was told to
 * suppress, and is not read. */

/* The record's first score of CVSS 3 or later, or else one of CVSS 2; 0: none. */
static double score_of(const json_t *record)
{
    const json_t *ratings = json_object_get(record, "cvss");
    double score = 0;

    for (size_t i = 0; i < json_array_size(ratings); i++) {
        const json_t *rating = json_array_get(ratings, i);
        double base =
            severity_score(json_object_get(json_object_get(rating, "metrics"), "baseScore"));

        base = base > 0 ? base : severity_score(json_object_get(rating, "vector"));
        if (base > 0 && !read_is_text(rating, "version", "2.0")) {
            return base;
        }
        score = base > 0 ? base : score;
    }
    return score;
}

static struct reported_finding finding_of(const json_t *match, json_t *aliases)
{
    const json_t *record = json_object_get(match, "vulnerability");
    const json_t *others = json_object_get(match, "relatedVulnerabilities");
    /* A distribution's record often lacks the description and the score, which the NVD's then has.
     * Several related records are about different vulnerabilities. */
    const json_t *related = json_array_size(others) == 1 ? json_array_get(others, 0) : NULL;
    bool has_title = json_member_bytes(record, "description").size > 0;
    const json_t *fix = json_object_get(record, "fix");
    /* Without a state, a fix is assumed to exist, which most gates judge more strictly. */
    bool is_fixable = json_member_string(fix, "state") == NULL ||
                      read_is_text(fix, "state", "fixed");
    double score = score_of(record);

    read_collect(others, "id", aliases);
    read_collect(json_object_get(record, "advisories"), "id", aliases);
    return (struct reported_finding){
        .id = json_member_string(record, "id"),
        .aliases = aliases,
        .severity = read_severity(json_object_get(record, "severity"), score),
        .fixed = is_fixable ? json_object_get(fix, "versions") : NULL,
        .is_fixable = is_fixable,
        .score = score > 0 ? score : score_of(related),
        .title = json_member_string(has_title ? record : related, "description"),
        .url = json_member_string(record, "dataSource")};
}

static void add_match(struct scan_builder *builder, const json_t *match)
{
    const json_t *artifact = json_object_get(match, "artifact");
    /* Grype names the main module of a Go program, but not its version. */
    const char *program = json_member_string(json_object_get(artifact, "metadata"), "mainModule");
    json_t *module = program != NULL && program[0] != '\0' ? json_sprintf("pkg:golang/%s", program)
                                                           : NULL;
    json_t *aliases = json_array(), *paths = json_array();
    struct reported_finding finding = finding_of(match, aliases);

    read_collect(json_object_get(artifact, "locations"), "path", paths);
    scan_builder_add(builder,
                     &(struct reported_package){.purl = json_member_string(artifact, "purl"),
                                                .name = json_member_string(artifact, "name"),
                                                .version = json_member_string(artifact, "version"),
                                                .paths = paths,
                                                .module = json_string_value(module)},
                     &finding);
    json_decref(paths);
    json_decref(aliases);
    json_decref(module);
}

void scan_read_grype(struct scan_builder *builder, const json_t *result)
{
    const json_t *matches = scan_builder_list(builder, result, "matches");

    for (size_t i = 0; i < json_array_size(matches) && !scan_builder_has_failed(builder); i++) {
        add_match(builder, json_array_get(matches, i));
    }
    /* Grype does not list the packages that it scanned. */
    if (read_is_text(json_object_get(result, "distro"), "name", "")) {
        builder->nothing = "Grype found no distribution, and may have found no packages";
    }
}
