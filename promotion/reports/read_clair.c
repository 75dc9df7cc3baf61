#include "base/json.h"
#include "promotion/reports/read_support.h"
#include "promotion/reports/readers.h"
#include "promotion/reports/scan_builder.h"
#include "promotion/reports/severity.h"

#include <string.h>

/* The form is claircore's VulnerabilityReport. It lists packages and vulnerabilities by key, and a
 * third table joins them. "enrichments" is not read: it has the scores of every CVE that a
 * description mentions, which need not be those of the finding. */

/* --- vulnerabilities -------------------------------------------------------------------------- */

/* {"space": "CVE", "name": "2026-1111"}. A space that is a URI gives no ID that people use. */
static void add_alias(const json_t *alias, json_t *ids)
{
    const char *space = json_member_string(alias, "space"),
               *name = json_member_string(alias, "name");

    if (space != NULL && space[0] != '\0' && strstr(space, "://") == NULL && name != NULL &&
        name[0] != '\0') {
        json_array_append_new(ids, json_sprintf("%s-%s", space, name));
    }
}

/* The first is the first word of a name such as "RHSA-2026:1001: curl security update" or
 * "pyup.io-10001 (CVE-2026-1111)". The caller owns the list. */
static json_t *ids_of(const json_t *record)
{
    const char *name = json_member_string(record, "name");
    const json_t *aliases = json_object_get(record, "Aliases");
    size_t size = name != NULL ? strcspn(name, " ") : 0;
    json_t *ids = json_array();

    size -= size > 0 && name[size - 1] == ':';
    json_array_append_new(ids, json_stringn(name != NULL ? name : "", size));
    read_cves(name, ids);
    read_cves(json_member_string(record, "links"), ids);
    add_alias(json_object_get(record, "Self"), ids);
    for (size_t i = 0; i < json_array_size(aliases); i++) {
        add_alias(json_array_get(aliases, i), ids);
    }
    return ids;
}

/* The version with the fix in a query such as "fixed=2.0.1&introduced=1.0"; NULL: none. */
static json_t *fix_in_query(const char *query)
{
    const char *at = strncmp(query, "fixed=", 6) == 0 ? query : strstr(query, "&fixed=");
    char decoded[PACKAGE_URL_MAX];
    json_t *version;

    if (at == NULL) {
        return NULL;
    }
    at = strchr(at, '=') + 1;
    version = json_stringn(at, strcspn(at, "&"));
    if (package_url_decode(json_string_value(version), decoded)) {
        json_string_set(version, decoded);
    }
    return version;
}

/* Records from OSV have a query in place of the version, and some distributions write the version
 * zero for no fix. The caller owns the result; NULL: there is no fix. */
static json_t *fix_of(const json_t *record)
{
    const char *text = json_member_string(record, "fixed_in_version");

    if (text == NULL || strcmp(text, "0") == 0 || strcmp(text, "0:0") == 0) {
        return NULL;
    }
    return strstr(text, "fixed=") != NULL || strstr(text, "introduced=") != NULL ||
                   strstr(text, "lastAffected=") != NULL
               ? fix_in_query(text)
               : json_string(text);
}

/* parsed: the IDs and the fix of each record by its key, because many packages may share one. */
static void add_finding(struct scan_builder *builder, const struct reported_package *package,
                        const json_t *records, const char *key, json_t *parsed)
{
    const json_t *record = json_object_get(records, key), *ids;
    const json_t *raw = json_object_get(record, "severity");
    size_t severity = severity_worst(json_object_get(record, "normalized_severity"));

    if (record == NULL) {
        scan_builder_refuse(builder, "Clair's report refers to a vulnerability that it lacks");
        return;
    }
    if (json_object_get(parsed, key) == NULL) {
        json_object_set_new(
            parsed, key, json_pack("{s:o, s:o*}", "ids", ids_of(record), "fixed", fix_of(record)));
    }
    ids = json_object_get(json_object_get(parsed, key), "ids");
    scan_builder_add(
        builder, package,
        &(struct reported_finding){.id = json_string_value(json_array_get(ids, 0)),
                                   .aliases = ids,
                                   .severity = severity != SEVERITY_UNKNOWN
                                                   ? severity
                                                   : severity_of(json_string_value(raw)),
                                   .fixed = json_object_get(json_object_get(parsed, key), "fixed"),
                                   .score = json_is_string(raw) ? severity_score(raw) : 0,
                                   .title = json_member_string(record, "description"),
                                   .url = json_member_string(record, "links")});
}

/* --- packages --------------------------------------------------------------------------------- */

/* The type of the packages in a database such as "python:usr/lib/python3" or "var/lib/dpkg/status";
 * NULL: unknown. The place of a language's package is appended to paths. */
static const char *type_of(const char *database, json_t *paths)
{
    static const struct kind {
        const char *mark, *type;
    } languages[] = {{"python:", "pypi"}, {"nodejs:", "npm"}, {"ruby:", "gem"},  {"go:", "golang"},
                     {"maven:", "maven"}, {"jar:", "maven"},  {"file:", "maven"}},
      systems[] = {
          {"lib/dpkg/", "deb"}, {"lib/apk/db", "apk"}, {"lib/rpm", "rpm"}, {"sysimage/rpm", "rpm"}};

    for (size_t i = 0; i < sizeof languages / sizeof languages[0]; i++) {
        if (strncmp(database, languages[i].mark, strlen(languages[i].mark)) == 0) {
            json_array_append_new(paths, json_string(database + strlen(languages[i].mark)));
            return languages[i].type;
        }
    }
    for (size_t i = 0; i < sizeof systems / sizeof systems[0]; i++) {
        if (strstr(database, systems[i].mark) != NULL) {
            return systems[i].type;
        }
    }
    return NULL;
}

/* Red Hat's packages name no distribution, but an image has only one. */
static const char *distribution_of(const json_t *result, const json_t *environment)
{
    json_t *all = json_object_get(result, "distributions");

    return json_member_string(
        json_object_size(all) == 1
            ? json_object_iter_value(json_object_iter(all))
            : json_object_get(all, json_member_string(environment, "distribution_id")),
        "did");
}

static struct package_origin origin_of(const json_t *result, const char *key, json_t *paths)
{
    const json_t *environments = json_object_get(json_object_get(result, "environments"), key);
    struct package_origin origin = {
        .distribution = distribution_of(result, json_array_get(environments, 0))};

    for (size_t i = 0; i < json_array_size(environments); i++) {
        const char *database = json_member_string(json_array_get(environments, i), "package_db");
        const char *type = database != NULL ? type_of(database, paths) : NULL;

        origin.type = origin.type != NULL ? origin.type : type;
    }
    return origin;
}

static void add_package(struct scan_builder *builder, const json_t *result, const char *key,
                        json_t *parsed)
{
    const json_t *json = json_object_get(json_object_get(result, "packages"), key);
    const json_t *found = json_object_get(json_object_get(result, "package_vulnerabilities"), key);
    json_t *paths = json_array();
    struct package_origin origin = origin_of(result, key, paths);
    struct reported_package package = {.name = json_member_string(json, "name"),
                                       .version = json_member_string(json, "version"),
                                       .paths = paths};
    char purl[READ_URL_MAX];

    if (found != NULL && !json_is_array(found) && !json_is_null(found)) {
        scan_builder_refuse(builder,
                            "the vulnerabilities of a package in Clair's report must be a list");
    }
    origin.arch = json_member_string(json, "arch");
    package.purl = read_package_url(&origin, &package, purl);
    scan_builder_add_package(builder, &package);
    package.paths = NULL; /* They need not be added again with each finding. */
    for (size_t i = 0; i < json_array_size(found) && !scan_builder_has_failed(builder); i++) {
        add_finding(builder, &package, json_object_get(result, "vulnerabilities"),
                    json_string_value(json_array_get(found, i)), parsed);
    }
    json_decref(paths);
}

void scan_read_clair(struct scan_builder *builder, const json_t *result)
{
    json_t *packages = json_object_get(result, "packages");
    json_t *joined = json_object_get(result, "package_vulnerabilities");
    const json_t *records = json_object_get(result, "vulnerabilities");
    json_t *parsed = json_object();
    size_t n_joined = 0;

    if (!(json_is_object(records) || json_is_null(records)) ||
        (json_object_size(records) > 0 && json_object_size(joined) == 0)) {
        scan_builder_refuse(builder, "Clair's report does not say which packages are vulnerable");
    }
    for (void *at = json_object_iter(packages); at != NULL && !scan_builder_has_failed(builder);
         at = json_object_iter_next(packages, at)) {
        n_joined += json_object_get(joined, json_object_iter_key(at)) != NULL;
        add_package(builder, result, json_object_iter_key(at), parsed);
    }
    json_decref(parsed);
    if (n_joined < json_object_size(joined)) {
        scan_builder_refuse(builder, "Clair's report refers to a package that it lacks");
    }
    builder->lists_packages = json_object_size(packages) > 0;
    if (json_object_size(packages) == 0) {
        builder->nothing = "Clair found no packages that it knows";
    }
}
