#include "promotion/evidence/scan_tools.h"

#include "base/json.h"
#include "base/text/package_url.h"
#include "promotion/evidence/scan_list.h"
#include "promotion/evidence/severity.h"

#include <string.h>
#include <strings.h>

static bool is_text(const json_t *object, const char *key, const char *wanted)
{
    const char *text = json_member_string(object, key);

    return text != NULL && strcasecmp(text, wanted) == 0;
}

/* The only version in a list. NULL if there are several, for different branches. */
static const char *only_version(const json_t *versions)
{
    return json_array_size(versions) == 1 ? json_string_value(json_array_get(versions, 0)) : NULL;
}

/* The first of two members that is a text and not empty; NULL: neither is. */
static const char *either_text(const json_t *object, const char *first, const char *second)
{
    return json_member_string(object, json_member_bytes(object, first).size > 0 ? first : second);
}

/* --- Trivy ------------------------------------------------------------------------------------ */

/* True if a part of the report is from the search for vulnerabilities. Trivy also reports
 * others. */
static bool is_about_packages(const json_t *target)
{
    static const char *const others[] = {"secret", "config", "license", "license-file", NULL};
    const char *class = json_member_string(target, "Class");
    size_t i = 0;

    while (others[i] != NULL && (class == NULL || strcmp(class, others[i]) != 0)) {
        i++;
    }
    return others[i] == NULL;
}

/* One of a source's scores, preferably that of CVSS 3, which most findings have; 0: none. */
static double score_of_source(const json_t *scores)
{
    static const char *const versions[] = {"V3Score", "V40Score", "V2Score"};
    double score = 0;

    for (size_t i = 0; i < sizeof versions / sizeof versions[0] && score <= 0; i++) {
        score = json_number_value(json_object_get(scores, versions[i]));
    }
    return score;
}

/* The score comes from the source of the severity if that has one, so that the two agree. */
static struct advisory advisory_of_trivy(const json_t *one)
{
    const char *const sources[] = {json_member_string(one, "SeveritySource"), "nvd", "ghsa",
                                   "redhat"};
    struct advisory advisory = {.title = either_text(one, "Title", "Description"),
                                .url = json_member_string(one, "PrimaryURL")};

    for (size_t i = 0; i < sizeof sources / sizeof sources[0] && advisory.score <= 0; i++) {
        advisory.score = score_of_source(json_object_get(json_object_get(one, "CVSS"), sources[i]));
    }
    return advisory;
}

/* Trivy leaves out "Results" if it found nothing that it can scan. */
void scan_read_trivy(struct scan_list *list, const json_t *result)
{
    const json_t *results = scan_list_member(list, result, "Results"), *target, *one;
    bool has_looked = results != NULL && json_array_size(results) == 0;
    size_t i, k;

    json_array_foreach(results, i, target)
    {
        const json_t *found = scan_list_member(list, target, "Vulnerabilities");

        has_looked = has_looked || is_about_packages(target);
        json_array_foreach(found, k, one)
        {
            scan_list_add(
                list,
                &(struct vulnerability){
                    .id = json_member_string(one, "VulnerabilityID"),
                    .package = json_member_string(one, "PkgName"),
                    .version = json_member_string(one, "InstalledVersion"),
                    .purl = json_member_string(json_object_get(one, "PkgIdentifier"), "PURL"),
                    .aliases = {json_object_get(one, "VendorIDs")},
                    .severity = severity_of(json_member_string(one, "Severity")),
                    .fixed_in = json_member_string(one, "FixedVersion"),
                    .is_fixable = json_string_length(json_object_get(one, "FixedVersion")) > 0,
                    .advisory = advisory_of_trivy(one)});
        }
    }
    if (!has_looked) {
        list->nothing = "Trivy found no packages that it knows";
    }
}

/* --- Grype ------------------------------------------------------------------------------------ */

/* The first score of CVSS 3 or later in the list, or else one of CVSS 2; 0: none. */
static double score_of_grype(const json_t *ratings)
{
    const json_t *rating;
    double score = 0;
    size_t i;

    json_array_foreach(ratings, i, rating)
    {
        const json_t *base = json_object_get(json_object_get(rating, "metrics"), "baseScore");

        score = json_is_number(base) ? json_number_value(base) : score;
        if (json_is_number(base) && !is_text(rating, "version", "2.0")) {
            break;
        }
    }
    return score;
}

/* A distribution's record often lacks the description and the score, which the NVD's then has.
 * Several related records are about different vulnerabilities. */
static struct advisory advisory_of_grype(const json_t *match)
{
    const json_t *one = json_object_get(match, "vulnerability");
    const json_t *others = json_object_get(match, "relatedVulnerabilities");
    const json_t *related = json_array_size(others) == 1 ? json_array_get(others, 0) : NULL;
    bool has_title = json_member_bytes(one, "description").size > 0;
    double score = score_of_grype(json_object_get(one, "cvss"));

    return (struct advisory){.title = json_member_string(has_title ? one : related, "description"),
                             .url = json_member_string(one, "dataSource"),
                             .score = score > 0 ? score
                                                : score_of_grype(json_object_get(related, "cvss"))};
}

void scan_read_grype(struct scan_list *list, const json_t *result)
{
    const json_t *matches = scan_list_member(list, result, "matches"), *match;
    const char *system = json_member_string(json_object_get(result, "distro"), "name");
    size_t i;

    json_array_foreach(matches, i, match)
    {
        const json_t *one = json_object_get(match, "vulnerability");
        const json_t *package = json_object_get(match, "artifact");
        const json_t *fix = json_object_get(one, "fix");
        const char *state = json_member_string(fix, "state");

        scan_list_add(list, &(struct vulnerability){
                                .id = json_member_string(one, "id"),
                                .package = json_member_string(package, "name"),
                                .version = json_member_string(package, "version"),
                                .purl = json_member_string(package, "purl"),
                                .aliases = {json_object_get(match, "relatedVulnerabilities"),
                                            json_object_get(one, "advisories")},
                                .severity = severity_of(json_member_string(one, "severity")),
                                .fixed_in = only_version(json_object_get(fix, "versions")),
                                .is_fixable = state == NULL || strcmp(state, "fixed") == 0,
                                .advisory = advisory_of_grype(match)});
    }
    /* Grype does not list the packages that it scanned. */
    if (json_array_size(matches) == 0 && system != NULL && *system == '\0') {
        list->nothing = "Grype found no distribution, and may have found no packages";
    }
}

/* --- OSV-Scanner ------------------------------------------------------------------------------ */

/* The id that policies use: the group's CVE, or its first id if it has several or none. */
static const char *id_of_group(const json_t *group)
{
    const json_t *lists[] = {json_object_get(group, "ids"), json_object_get(group, "aliases")};
    const char *cve = NULL;
    const json_t *entry;
    size_t i, k;

    for (k = 0; k < 2; k++) {
        json_array_foreach(lists[k], i, entry)
        {
            const char *id = json_string_value(entry);

            if (id == NULL || strncmp(id, "CVE-", 4) != 0) {
                continue;
            }
            if (cve != NULL && strcmp(id, cve) != 0) {
                return json_string_value(json_array_get(lists[0], 0));
            }
            cve = id;
        }
    }
    return cve != NULL ? cve : json_string_value(json_array_get(lists[0], 0));
}

/* True if the vulnerability names a fixed version. */
static bool has_fix(const json_t *one)
{
    const json_t *affected, *range, *event;
    size_t j, k, m;

    json_array_foreach(json_object_get(one, "affected"), j, affected)
    {
        json_array_foreach(json_object_get(affected, "ranges"), k, range)
        {
            json_array_foreach(json_object_get(range, "events"), m, event)
            {
                if (json_object_get(event, "fixed") != NULL) {
                    return true;
                }
            }
        }
    }
    return false;
}

static bool is_fixed(const json_t *fixed, const json_t *ids)
{
    const json_t *id;
    size_t i;

    json_array_foreach(ids, i, id)
    {
        if (json_is_string(id) && json_object_get(fixed, json_string_value(id)) != NULL) {
            return true;
        }
    }
    return false;
}

/* first: the record of the group's first id; may be NULL. */
static struct advisory advisory_of_osv(const json_t *group, const json_t *first)
{
    const json_t *reference = json_array_get(json_object_get(first, "references"), 0);

    return (struct advisory){.title = either_text(first, "summary", "details"),
                             .url = json_member_string(reference, "url"),
                             .score = severity_score(json_object_get(group, "max_severity"))};
}

/* Each group is one vulnerability with all its names. */
static void read_osv_package(struct scan_list *list, const json_t *entry)
{
    const json_t *package = json_object_get(entry, "package"), *group, *one;
    const json_t *all = scan_list_member(list, entry, "vulnerabilities");
    const json_t *groups = scan_list_member(list, entry, "groups");
    json_t *fixed = json_object(); /* By id; each is checked once, however many entries name it. */
    json_t *records = json_object(); /* By id. */
    size_t i;

    if (json_array_size(all) > 0 && json_array_size(groups) == 0) {
        scan_list_refuse(list, "a package of OSV-Scanner's report has no groups");
    }
    json_array_foreach(all, i, one)
    {
        json_object_set(records, json_member_string(one, "id"), (json_t *)(uintptr_t)one);
        if (json_member_string(one, "id") != NULL && has_fix(one)) {
            json_object_set_new(fixed, json_member_string(one, "id"), json_true());
        }
    }
    json_array_foreach(groups, i, group)
    {
        const json_t *ids = json_object_get(group, "ids");
        const json_t *first = json_object_get(records, json_string_value(json_array_get(ids, 0)));

        scan_list_add(list, &(struct vulnerability){
                                .id = id_of_group(group),
                                .package = json_member_string(package, "name"),
                                .version = json_member_string(package, "version"),
                                .aliases = {ids, json_object_get(group, "aliases")},
                                .severity = severity_of(json_member_string(group, "max_severity")),
                                .is_fixable = is_fixed(fixed, ids),
                                .advisory = advisory_of_osv(group, first)});
    }
    json_decref(records);
    json_decref(fixed);
}

void scan_read_osv(struct scan_list *list, const json_t *result)
{
    const json_t *source, *entry;
    size_t i, k;

    json_array_foreach(json_object_get(result, "results"), i, source)
    {
        const json_t *packages = scan_list_member(list, source, "packages");

        json_array_foreach(packages, k, entry)
        {
            read_osv_package(list, entry);
        }
    }
}

/* --- Clair ------------------------------------------------------------------------------------ */

/* The CVEs in a text: Red Hat's advisories name them only in links. */
static json_t *cves_in(const char *text)
{
    json_t *ids = json_array();

    while (text != NULL && (text = strstr(text, "CVE-")) != NULL) {
        size_t n = 4 + strspn(text + 4, "0123456789-");

        json_array_append_new(ids, json_stringn(text, n));
        text += n;
    }
    return ids;
}

static void add_of_clair(struct scan_list *list, const json_t *package, const json_t *one,
                         const json_t *cves)
{
    const char *severity = json_member_string(one, "normalized_severity");

    scan_list_add(
        list, &(struct vulnerability){
                  .id = json_member_string(one, "name"),
                  .package = json_member_string(package, "name"),
                  .version = json_member_string(package, "version"),
                  .aliases = {cves},
                  .severity = severity_of(severity != NULL ? severity
                                                           : json_member_string(one, "severity")),
                  .fixed_in = json_member_string(one, "fixed_in_version"),
                  .is_fixable = json_string_length(json_object_get(one, "fixed_in_version")) > 0,
                  .advisory = {.title = json_member_string(one, "description"),
                               .url = json_member_string(one, "links"),
                               .score = severity_score(json_object_get(one, "severity"))}});
}

/* Clair lists packages and vulnerabilities by number, and a third table joins them. */
void scan_read_clair(struct scan_list *list, const json_t *result)
{
    const json_t *packages = json_object_get(result, "packages");
    const json_t *all = json_object_get(result, "vulnerabilities");
    const json_t *joined = json_object_get(result, "package_vulnerabilities"), *ids, *id;
    json_t *aliased = json_object(); /* Vulnerabilities that were already searched for aliases. */
    const char *number;
    size_t i;

    if (json_object_size(all) > 0 && json_object_size(joined) == 0) {
        scan_list_refuse(list, "Clair's report does not say which packages are vulnerable");
    }
    json_object_foreach((json_t *)(uintptr_t)joined, number, ids)
    {
        json_array_foreach(ids, i, id)
        {
            const char *key = json_is_string(id) ? json_string_value(id) : "";
            const json_t *one = json_object_get(all, key);
            json_t *cves = json_object_get(aliased, key) != NULL
                               ? NULL
                               : cves_in(json_member_string(one, "links"));

            add_of_clair(list, json_object_get(packages, number), one, cves);
            json_object_set_new(aliased, key, json_true());
            json_decref(cves);
        }
    }
    json_decref(aliased);
    if (json_object_size(packages) == 0) {
        list->nothing = "Clair found no packages that it knows";
    }
}

/* --- Snyk ------------------------------------------------------------------------------------- */

constexpr int APPLICATIONS_DEPTH = 2;

/* Snyk calls packages of a distribution "zlib/zlib1g", by source and package name. */
static const char *package_of_snyk(const json_t *project, const json_t *one)
{
    const char *name = json_member_string(one, "packageName"), *slash;

    name = name != NULL ? name : json_member_string(one, "name");
    slash = name != NULL && (is_text(project, "packageManager", "deb") ||
                             is_text(project, "packageManager", "apk") ||
                             is_text(project, "packageManager", "rpm"))
                ? strrchr(name, '/')
                : NULL;
    return slash != NULL ? slash + 1 : name;
}

static void add_of_snyk(struct scan_list *list, const json_t *project, const json_t *one)
{
    const json_t *names = json_object_get(one, "identifiers");
    const json_t *cves = json_object_get(names, "CVE"), *fixed = json_object_get(one, "fixedIn");
    const char *id = json_member_string(one, "id");
    const char *nearest = json_member_string(one, "nearestFixedInVersion");
    /* People know the CVE. Several CVEs are not aliases of each other. */
    const char *cve = json_array_size(cves) == 1 ? json_string_value(json_array_get(cves, 0))
                                                 : NULL;
    const json_t *reference = json_array_get(json_object_get(one, "references"), 0);

    scan_list_add(
        list,
        &(struct vulnerability){
            .id = cve != NULL ? cve : id,
            .other_id = id,
            .package = package_of_snyk(project, one),
            .version = json_member_string(one, "version"),
            .aliases = {cves, json_object_get(names, "GHSA")},
            .severity = severity_of(json_member_string(one, "severity")),
            .fixed_in = nearest != NULL ? nearest : only_version(fixed),
            .is_fixable = json_array_size(fixed) > 0 ||
                          json_is_true(json_object_get(one, "isUpgradable")) ||
                          json_string_length(json_object_get(one, "nearestFixedInVersion")) > 0,
            .advisory = {.title = json_member_string(one, "title"),
                         .url = json_member_string(reference, "url"),
                         .score = severity_score(json_object_get(one, "cvssScore"))}});
}

/* Applications in an image are separate projects. Returns true if one of them has packages. */
static bool read_project(struct scan_list *list, const json_t *project, int depth)
{
    const json_t *found = scan_list_member(list, project, "vulnerabilities"), *one;
    const json_t *applications = scan_list_member(list, project, "applications");
    const json_t *n = json_object_get(project, "dependencyCount");
    bool has_packages = !json_is_integer(n) || json_integer_value(n) > 0;
    size_t i;

    if (found == NULL || depth > APPLICATIONS_DEPTH) {
        scan_list_refuse(list, "a project of Snyk's report has no list of vulnerabilities");
    }
    json_array_foreach(found, i, one)
    {
        if (!is_text(one, "type", "license")) {
            add_of_snyk(list, project, one);
        }
    }
    json_array_foreach(applications, i, one)
    {
        has_packages = read_project(list, one, depth + 1) || has_packages;
    }
    return has_packages;
}

void scan_read_snyk(struct scan_list *list, const json_t *result)
{
    bool has_packages = json_is_object(result) && read_project(list, result, 0);
    const json_t *project;
    size_t i;

    json_array_foreach(result, i, project)
    {
        has_packages = read_project(list, project, 0) || has_packages;
    }
    if (!has_packages) {
        list->nothing = "Snyk found no packages that it knows";
    }
}

/* --- Docker Scout ----------------------------------------------------------------------------- */

void scan_read_scout(struct scan_list *list, const json_t *result)
{
    const json_t *entry, *one;
    size_t i, k;

    json_array_foreach(result, i, entry)
    {
        const json_t *found = scan_list_member(list, entry, "vulnerabilities");
        const char *name = json_member_string(entry, "purl");
        struct package_url url;

        if (found == NULL || !package_url_read(name, &url)) {
            scan_list_refuse(list, "a package of Docker Scout's report lacks its purl or its list");
            return;
        }
        json_array_foreach(found, k, one)
        {
            const json_t *rating = json_object_get(one, "cvss");
            const char *severity = json_member_string(rating, "severity");

            scan_list_add(
                list,
                &(struct vulnerability){
                    .id = json_member_string(one, "source_id"),
                    .package = url.name,
                    .version = url.version,
                    .severity = severity != NULL ? severity_of(severity)
                                                 : severity_worst(json_object_get(rating, "score")),
                    .fixed_in = json_member_string(one, "fixed_by"),
                    .is_fixable = json_string_length(json_object_get(one, "fixed_by")) > 0,
                    .advisory = {.title = json_member_string(one, "description"),
                                 .url = json_member_string(one, "url"),
                                 .score = severity_score(rating)}});
        }
    }
}

/* --- GitLab ----------------------------------------------------------------------------------- */

/* The values of "identifiers": [{"type": "cve", "value": "CVE-2026-1111"}, ..]. */
static json_t *ids_of_gitlab(const json_t *one)
{
    json_t *ids = json_array();
    const json_t *entry;
    size_t i;

    json_array_foreach(json_object_get(one, "identifiers"), i, entry)
    {
        if (json_member_string(entry, "value") != NULL && !is_text(entry, "type", "cwe")) {
            json_array_append(ids, json_object_get(entry, "value"));
        }
    }
    return ids;
}

static struct advisory advisory_of_gitlab(const json_t *one)
{
    const json_t *identifier = json_array_get(json_object_get(one, "identifiers"), 0);
    const json_t *rating = json_array_get(json_object_get(one, "cvss_vectors"), 0);

    return (struct advisory){.title = either_text(one, "name", "description"),
                             .url = json_member_string(identifier, "url"),
                             .score = severity_score(json_object_get(rating, "vector"))};
}

void scan_read_gitlab(struct scan_list *list, const json_t *result)
{
    const json_t *found = scan_list_member(list, result, "vulnerabilities"), *one;
    const json_t *scan = json_object_get(result, "scan");
    size_t i;

    if (!is_text(scan, "type", "container_scanning") || is_text(scan, "status", "failure")) {
        scan_list_refuse(list, "GitLab's report is not about a container scan that succeeded");
    }
    json_array_foreach(found, i, one)
    {
        const json_t *place = json_object_get(json_object_get(one, "location"), "dependency");
        const char *solution = json_member_string(one, "solution");
        json_t *ids = ids_of_gitlab(one);

        scan_list_add(
            list,
            &(struct vulnerability){
                .id = json_string_value(json_array_get(ids, 0)),
                .package = json_member_string(json_object_get(place, "package"), "name"),
                .version = json_member_string(place, "version"),
                .aliases = {ids},
                .severity = severity_of(json_member_string(one, "severity")),
                .is_fixable = solution != NULL && strncasecmp(solution, "no solution", 11) != 0,
                .advisory = advisory_of_gitlab(one)});
        json_decref(ids);
    }
}
