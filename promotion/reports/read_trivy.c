#include "base/json.h"
#include "base/nearest.h"
#include "promotion/reports/read_support.h"
#include "promotion/reports/readers.h"
#include "promotion/reports/scan_builder.h"
#include "promotion/reports/scan_match.h"
#include "promotion/reports/severity.h"

/* The form is that of Trivy's pkg/types/report.go. "ExperimentalModifiedFindings" holds what Trivy
 * was told to suppress, and is not read. */

/* One of the "Results": an operating system, a file, or all packages of one language. */
struct target {
    const json_t *json;
    const char *module; /* The package URL of its only root package; NULL: it has none. */
    const json_t *path; /* NULL: it is not a file. */
};

static const char *purl_in(const json_t *object, const char *key)
{
    return json_member_string(json_object_get(object, key), "PURL");
}

static struct target target_of(const json_t *json)
{
    const json_t *packages = json_object_get(json, "Packages");
    const char *module = NULL;
    size_t n = 0;

    for (size_t i = 0; i < json_array_size(packages); i++) {
        if (read_is_text(json_array_get(packages, i), "Relationship", "root")) {
            module = purl_in(json_array_get(packages, i), "Identifier");
            n++;
        }
    }
    return (struct target){
        .json = json,
        .module = n == 1 ? module : NULL,
        .path = read_is_text(json, "Class", "lang-pkgs") ? json_object_get(json, "Target") : NULL};
}

/* The packages of a target such as "Java" have paths of their own. */
static const json_t *path_in(const struct target *target, const json_t *object, const char *key)
{
    return json_member_bytes(object, key).size > 0 ? json_object_get(object, key) : target->path;
}

/* Trivy also searches for other things. */
static bool is_about_packages(const json_t *target)
{
    static const char *const others[] = {"secret", "config", "license", "license-file", NULL};
    const char *class = json_member_string(target, "Class");

    return class == NULL || !name_is_listed(class, others);
}

/* --- findings --------------------------------------------------------------------------------- */

/* One of a source's scores, preferably that of CVSS 3, which most findings have; 0: none. */
static double score_of_source(const json_t *scores)
{
    static const char *const keys[] = {"V3Score",  "V40Score",  "V2Score",
                                       "V3Vector", "V40Vector", "V2Vector"};
    double score = 0;

    for (size_t i = 0; i < sizeof keys / sizeof keys[0] && score <= 0; i++) {
        score = severity_score(json_object_get(scores, keys[i]));
    }
    return score;
}

/* The score comes from the source of the severity if that has one, so that the two agree. */
static double score_of(const json_t *found)
{
    const char *const sources[] = {json_member_string(found, "SeveritySource"), "nvd", "ghsa",
                                   "redhat"};
    json_t *all = json_object_get(found, "CVSS");
    double score = 0;

    for (size_t i = 0; i < sizeof sources / sizeof sources[0] && score <= 0; i++) {
        score = score_of_source(json_object_get(all, sources[i]));
    }
    for (void *at = json_object_iter(all); at != NULL && score <= 0;
         at = json_object_iter_next(all, at)) {
        score = score_of_source(json_object_iter_value(at));
    }
    return score;
}

/* The worst in "VendorSeverity", which has the numbers 1 for low to 4 for critical. */
static size_t severity_of_vendors(const json_t *found)
{
    json_t *all = json_object_get(found, "VendorSeverity");
    json_int_t worst = 0;

    for (void *at = json_object_iter(all); at != NULL; at = json_object_iter_next(all, at)) {
        json_int_t number = json_integer_value(json_object_iter_value(at));

        worst = number > worst && number <= SEVERITY_UNKNOWN ? number : worst;
    }
    return (size_t)(SEVERITY_UNKNOWN - worst);
}

static void add_finding(struct scan_builder *builder, const struct target *target,
                        const json_t *found, json_t *vulnerable)
{
    struct reported_package package = {.purl = purl_in(found, "PkgIdentifier"),
                                       .name = json_member_string(found, "PkgName"),
                                       .version = json_member_string(found, "InstalledVersion"),
                                       .paths = path_in(target, found, "PkgPath"),
                                       .module = target->module};
    double score = score_of(found);
    size_t severity = read_severity(json_object_get(found, "Severity"), score);
    json_t *key = scan_package_key(package.purl, package.name, package.version);

    json_object_set_new(vulnerable, json_string_value(key), json_null());
    json_decref(key);
    scan_builder_add(
        builder, &package,
        &(struct reported_finding){
            .id = json_member_string(found, "VulnerabilityID"),
            .aliases = json_object_get(found, "VendorIDs"),
            .severity = severity != SEVERITY_UNKNOWN ? severity : severity_of_vendors(found),
            /* It stays one text, since its commas may also join the bounds of one range. */
            .fixed = json_object_get(found, "FixedVersion"),
            .score = score,
            .title = read_either_text(found, "Title", "Description"),
            .url = json_member_string(found, "PrimaryURL")});
}

/* --- packages --------------------------------------------------------------------------------- */

/* As Trivy writes it in findings: "1:1.2.13-1". The caller owns the string. */
static json_t *version_of(const json_t *entry)
{
    const char *version = json_member_string(entry, "Version");
    const char *release = json_member_string(entry, "Release");
    bool has_release = release != NULL && release[0] != '\0';
    long long epoch = json_member_int(entry, "Epoch", 0);

    /* The precision leaves out an epoch of 0. */
    return json_sprintf("%.0lld%s%s%s%s", epoch, epoch != 0 ? ":" : "",
                        version != NULL ? version : "", has_release ? "-" : "",
                        has_release ? release : "");
}

static bool is_in(const json_t *set, const char *purl, const struct reported_package *package)
{
    json_t *key = scan_package_key(purl, package->name, package->version);
    bool is_member = json_object_get(set, json_string_value(key)) != NULL;

    json_decref(key);
    return is_member;
}

/* A vulnerable package keeps the paths and modules of its findings. Returns false if the target
 * does not list its packages. */
static bool add_sound_packages(struct scan_builder *builder, const struct target *target,
                               const json_t *vulnerable)
{
    const json_t *packages = json_object_get(target->json, "Packages");
    bool has_list = false;

    for (size_t i = 0; i < json_array_size(packages) && !scan_builder_has_failed(builder); i++) {
        const json_t *entry = json_array_get(packages, i);
        json_t *version = version_of(entry);
        struct reported_package package = {.purl = purl_in(entry, "Identifier"),
                                           .name = json_member_string(entry, "Name"),
                                           .version = json_string_value(version),
                                           .paths = path_in(target, entry, "FilePath"),
                                           .module = target->module};

        has_list = has_list || package.name != NULL;
        if (package.name != NULL && !is_in(vulnerable, package.purl, &package) &&
            !is_in(vulnerable, NULL, &package)) {
            scan_builder_add_package(builder, &package);
        }
        json_decref(version);
    }
    return has_list;
}

/* Trivy leaves out "Results" if it found nothing that it can scan. */
void scan_read_trivy(struct scan_builder *builder, const json_t *result)
{
    const json_t *results = scan_builder_list(builder, result, "Results");
    json_t *vulnerable = json_object();
    size_t n_scanned = 0, n_listed = 0;

    for (size_t i = 0; i < json_array_size(results); i++) {
        struct target target = target_of(json_array_get(results, i));
        const json_t *found = scan_builder_list(builder, target.json, "Vulnerabilities");

        if (!json_is_object(target.json)) {
            scan_builder_refuse(builder, "a result of Trivy's report is not an object");
        }
        for (size_t k = 0; k < json_array_size(found) && !scan_builder_has_failed(builder); k++) {
            add_finding(builder, &target, json_array_get(found, k), vulnerable);
        }
    }
    for (size_t i = 0; i < json_array_size(results); i++) {
        struct target target = target_of(json_array_get(results, i));

        if (is_about_packages(target.json)) {
            n_scanned++;
            n_listed += add_sound_packages(builder, &target, vulnerable);
        }
    }
    json_decref(vulnerable);
    builder->lists_packages = n_scanned > 0 && n_listed == n_scanned;
    if (n_scanned == 0 && (results == NULL || json_array_size(results) > 0)) {
        builder->nothing = "Trivy found no packages that it knows";
    }
}
