#include "base/json.h"
#include "promotion/reports/read_support.h"
#include "promotion/reports/readers.h"
#include "promotion/reports/scan_builder.h"
#include "promotion/reports/severity.h"

#include <stdio.h>
#include <string.h>

/* Snyk has no schema: the form is that of the types in its src/lib/snyk-test/legacy.ts. "filtered"
 * holds what a policy of Snyk suppresses, and is not read. */

constexpr int APPLICATIONS_DEPTH = 2;

/* The type of the package URLs in a project; NULL: unknown. */
static const char *type_of(const json_t *project)
{
    static const struct {
        const char *manager, *type;
    } known[] = {
        {"apk", "apk"},           {"cocoapods", "cocoapods"},
        {"composer", "composer"}, {"deb", "deb"},
        {"golangdep", "golang"},  {"gomodules", "golang"},
        {"govendor", "golang"},   {"gradle", "maven"},
        {"hex", "hex"},           {"maven", "maven"},
        {"npm", "npm"},           {"nuget", "nuget"},
        {"paket", "nuget"},       {"pip", "pypi"},
        {"pnpm", "npm"},          {"poetry", "pypi"},
        {"rpm", "rpm"},           {"rubygems", "gem"},
        {"sbt", "maven"},         {"yarn", "npm"},
    };

    for (size_t i = 0; i < sizeof known / sizeof known[0]; i++) {
        if (read_is_text(project, "packageManager", known[i].manager)) {
            return known[i].type;
        }
    }
    return NULL;
}

/* Snyk calls packages of a distribution "zlib/zlib1g", by source and package name. A finding in one
 * names the distribution in place of the package manager: "debian:12". */
static struct reported_package package_of(const json_t *project, const json_t *found,
                                          char purl[READ_URL_MAX])
{
    const char *manager = json_member_string(found, "packageManager");
    char distribution[40] = "";
    struct package_origin origin = {.type = type_of(project), .distribution = distribution};
    struct reported_package package = {.name = read_either_text(found, "packageName", "name"),
                                       .version = json_member_string(found, "version"),
                                       .paths = json_object_get(project, "targetFile")};

    if (origin.type != NULL && package_url_is_of_system(origin.type) && package.name != NULL &&
        strchr(package.name, '/') != NULL) {
        package.name = strrchr(package.name, '/') + 1;
    }
    if (manager != NULL && manager[strcspn(manager, ":")] == ':' &&
        strcspn(manager, ":") < sizeof distribution) {
        snprintf(distribution, sizeof distribution, "%.*s", (int)strcspn(manager, ":"), manager);
    }
    package.purl = read_package_url(&origin, &package, purl);
    return package;
}

static void add_finding(struct scan_builder *builder, const json_t *project, const json_t *found)
{
    const json_t *names = json_object_get(found, "identifiers");
    const json_t *reference = json_array_get(json_object_get(found, "references"), 0);
    const char *cve = read_only_cve(json_object_get(names, "CVE"));
    json_t *ids = json_pack("[O*, O*, O*, O*]", json_object_get(found, "id"),
                            json_object_get(names, "CVE"), json_object_get(names, "GHSA"),
                            json_object_get(names, "ALTERNATIVE"));
    json_t *fixed = json_pack("[O*, O*]", json_object_get(found, "nearestFixedInVersion"),
                              json_object_get(found, "fixedIn"));
    double score = severity_score(json_object_get(found, "cvssScore"));
    char purl[READ_URL_MAX];
    struct reported_package package = package_of(project, found, purl);

    score = score > 0 ? score : severity_score(json_object_get(found, "CVSSv3"));
    scan_builder_add(builder, &package,
                     &(struct reported_finding){
                         /* People know the CVE, but one of several cannot stand for the others. */
                         .id = cve != NULL ? cve : json_member_string(found, "id"),
                         .aliases = ids,
                         .severity = read_severity(json_object_get(found, "severity"), score),
                         .fixed = fixed,
                         .is_fixable = json_is_true(json_object_get(found, "isUpgradable")),
                         .score = score,
                         .title = json_member_string(found, "title"),
                         .url = json_member_string(reference, "url")});
    json_decref(fixed);
    json_decref(ids);
}

/* Applications in an image are separate projects. Returns true if one of them has packages. */
static bool read_project(struct scan_builder *builder, const json_t *project, int depth)
{
    const json_t *found = scan_builder_list(builder, project, "vulnerabilities");
    const json_t *applications = scan_builder_list(builder, project, "applications");
    bool has_packages = json_member_int(project, "dependencyCount", 1) > 0;

    if (found == NULL || depth > APPLICATIONS_DEPTH) {
        scan_builder_refuse(builder, "a project of Snyk's report has no list of vulnerabilities");
    }
    for (size_t i = 0; i < json_array_size(found) && !scan_builder_has_failed(builder); i++) {
        if (!read_is_text(json_array_get(found, i), "type", "license")) {
            add_finding(builder, project, json_array_get(found, i));
        }
    }
    for (size_t i = 0; i < json_array_size(applications); i++) {
        has_packages = read_project(builder, json_array_get(applications, i), depth + 1) ||
                       has_packages;
    }
    return has_packages;
}

void scan_read_snyk(struct scan_builder *builder, const json_t *result)
{
    bool has_packages = json_is_object(result) && read_project(builder, result, 0);

    for (size_t i = 0; i < json_array_size(result); i++) {
        has_packages = read_project(builder, json_array_get(result, i), 0) || has_packages;
    }
    if (!has_packages) {
        builder->nothing = "Snyk found no packages that it knows";
    }
}
