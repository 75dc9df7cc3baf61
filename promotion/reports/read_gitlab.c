#include "base/json.h"
#include "promotion/reports/read_support.h"
#include "promotion/reports/readers.h"
#include "promotion/reports/scan_builder.h"
#include "promotion/reports/severity.h"

#include <string.h>
#include <strings.h>

/* The form is GitLab's container-scanning-report-format.json. Its packages get no package URL: it
 * names the operating system for those of languages too. */

/* The values of "identifiers": [{"type": "cve", "value": "CVE-2026-1111"}, ..]. A CWE is a class of
 * vulnerabilities. The caller owns the list. */
static json_t *ids_of(const json_t *identifiers)
{
    json_t *ids = json_array();

    for (size_t i = 0; i < json_array_size(identifiers); i++) {
        const json_t *entry = json_array_get(identifiers, i);

        if (json_member_string(entry, "value") != NULL && !read_is_text(entry, "type", "cwe")) {
            json_array_append(ids, json_object_get(entry, "value"));
        }
    }
    return ids;
}

/* "solution" is free text, which may also say that there is none, or describe a workaround. This
 * returns what follows "to" in "Upgrade apt from 1.4.8 to 1.4.9", or all that follows the verb if
 * there is no "to". "": it names no upgrade. */
static const char *upgrade_in(const char *solution)
{
    const char *goal;

    if (solution == NULL ||
        (strncasecmp(solution, "Upgrade ", 8) != 0 && strncasecmp(solution, "Update ", 7) != 0)) {
        return "";
    }
    goal = strstr(solution, " to ");
    return goal != NULL ? goal + 4 : strchr(solution, ' ');
}

/* The versions in the goal of an upgrade, without a full stop. The caller owns the string. NULL: it
 * names none, as in "the latest version". */
static json_t *versions_in(const char *goal)
{
    size_t size = strcspn(goal, "\n");

    if (goal[0] == ' ' || strcspn(goal, "0123456789") >= size) {
        return NULL;
    }
    return json_stringn(goal, size - (goal[size - 1] == '.'));
}

static void add_finding(struct scan_builder *builder, const json_t *found)
{
    const json_t *dependency = json_object_get(json_object_get(found, "location"), "dependency");
    const json_t *identifiers = json_object_get(found, "identifiers");
    const char *goal = upgrade_in(json_member_string(found, "solution"));
    json_t *ids = ids_of(identifiers), *fixed = versions_in(goal), *vectors = json_array();
    size_t severity = severity_worst(json_object_get(found, "severity"));

    read_collect(json_object_get(found, "cvss_vectors"), "vector", vectors);
    scan_builder_add(
        builder,
        &(struct reported_package){
            .name = json_member_string(json_object_get(dependency, "package"), "name"),
            .version = json_member_string(dependency, "version")},
        &(struct reported_finding){
            .id = json_string_value(json_array_get(ids, 0)),
            .aliases = ids,
            .severity = severity != SEVERITY_UNKNOWN ? severity : severity_worst(vectors),
            .fixed = fixed,
            .is_fixable = goal[0] != '\0',
            .score = severity_score(json_array_get(vectors, 0)),
            .title = read_either_text(found, "name", "description"),
            .url = json_member_string(json_array_get(identifiers, 0), "url")});
    json_decref(vectors);
    json_decref(fixed);
    json_decref(ids);
}

void scan_read_gitlab(struct scan_builder *builder, const json_t *result)
{
    const json_t *found = scan_builder_list(builder, result, "vulnerabilities");
    const json_t *scan = json_object_get(result, "scan");

    if (!read_is_text(scan, "type", "container_scanning") ||
        read_is_text(scan, "status", "failure")) {
        scan_builder_refuse(builder,
                            "GitLab's report is not about a container scan that succeeded");
    }
    for (size_t i = 0; i < json_array_size(found) && !scan_builder_has_failed(builder); i++) {
        add_finding(builder, json_array_get(found, i));
    }
}
