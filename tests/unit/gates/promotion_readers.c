/* What the reader of each scanner keeps of a report. */

#include "base/json.h"
#include "promotion/evidence/report.h"
#include "promotion/reports/scan_builder.h"
#include "tests/lib/quoted_json.h"
#include "tests/lib/test.h"

#include <stdio.h>
#include <string.h>

#define VECTOR "CVSS:3.1/AV:N/AC:L/PR:N/UI:N/S:U/C:H/I:H/A:H" /* 9.8 */

/* A report with one finding. The argument has further members of it. */
#define TRIVY(more) "{'Results': [{'Vulnerabilities': [{'VulnerabilityID': 'CVE-1', " more "}]}]}"
#define GRYPE(more, match) "{'matches': [{'vulnerability': {'id': 'CVE-1', " more "}" match "}]}"
#define SNYK(manager, more)                                                                        \
    "{'packageManager': '" manager "', 'vulnerabilities': [{'id': 'SNYK-1', " more "}]}"
#define GITLAB(more)                                                                               \
    "{'scan': {'type': 'container_scanning'}, 'vulnerabilities': [{'identifiers': [{'type': "      \
    "'cwe', 'value': '79'}, {'value': 'CVE-1'}], " more "}]}"
#define SCOUT(more)                                                                                \
    "[{'purl': 'pkg:npm/a@1', 'vulnerabilities': [{'source_id': 'CVE-1', " more "}]}]"
#define CLAIR_IN(database, more)                                                                   \
    "{'manifest_hash': '', 'packages': {'1': {'name': 'a', 'version': '1'}}, 'environments': "     \
    "{'1': [{'package_db': '" database                                                             \
    "'}]}, 'distributions': {'5': {'did': 'rhel'}}, 'package_vulnerabilities': {'1': ['7']}, "     \
    "'vulnerabilities': {'7': {" more "}}}"
#define CLAIR(more) CLAIR_IN("", "'name': 'X-1', " more)
#define OSV_IN(package, more, group)                                                               \
    "{'results': [{'source': {'path': 'lock'}, 'packages': [{'package': {" package                 \
    "}, 'vulnerabilities': [{'id': 'X-1', " more "}], 'groups': [{'ids': ['X-1']" group "}]}]}]}"
#define OSV(ecosystem, more)                                                                       \
    OSV_IN("'name': 'a', 'version': '2.1-1', 'ecosystem': '" ecosystem "'", more, "")
#define AFFECTED(name, ecosystem, type, events)                                                    \
    "{'package': {'name': '" name "', 'ecosystem': '" ecosystem "'}, 'ranges': [{'type': '" type   \
    "', 'events': [{'introduced': '0'}, " events "]}]}"
#define FIXED_IN(ecosystem, version)                                                               \
    AFFECTED("a", ecosystem, "ECOSYSTEM", "{'fixed': '" version "'}")

#define UNFIXABLE "{'fixable': null, 'fixed': null}"

/* The summary with the tables of the blob, which the caller owns; NULL: the report is refused. */
static json_t *read_tree(const json_t *report, enum error *error)
{
    json_t *summary = json_object(), *tables;
    struct scan_builder builder;
    struct buffer blob;
    struct reason why;

    scan_builder_open(&builder);
    report_vulnerabilities(report, report, &builder, summary);
    *error = scan_builder_close(&builder, &blob, summary, &why);
    tables = *error == OK ? json_loadb((const char *)blob.data, blob.size, 0, NULL) : NULL;
    json_object_update(tables, summary);
    json_decref(summary);
    buffer_release(&blob);
    return tables;
}

static json_t *read_text(const char *quoted)
{
    json_t *report = quoted_json(quoted);
    enum error error;
    json_t *tables = read_tree(report, &error);

    assert_int_equal(error, tables != NULL ? OK : ERROR_INVALID);
    json_decref(report);
    return tables;
}

/* Each row has a report, and members of the only entry of its table. NULL: members of the whole. */
static void expect_rows(const char *table, const char *const rows[][2], size_t n)
{
    for (size_t i = 0; i < n; i++) {
        json_t *tables = read_text(rows[i][0]);
        const json_t *entries = json_object_get(tables, table);

        if (tables == NULL || (table != NULL && json_array_size(entries) != 1)) {
            fail_msg("%s: %s", rows[i][0], tables != NULL ? json_dumps(tables, 0) : "refused");
        }
        assert_quoted_members(rows[i][0], table != NULL ? json_array_get(entries, 0) : tables,
                              rows[i][1]);
        json_decref(tables);
    }
}

static void test_readers__keep_the_package_as_reported(void **)
{
    static const char *const rows[][2] = {
        {TRIVY("'PkgName': 'a', 'InstalledVersion': '1:2-3', 'PkgPath': 'lib/a', 'PkgIdentifier': "
               "{'PURL': 'pkg:deb/debian/a@2-3?epoch=1'}"),
         "{'name': 'a', 'version': '1:2-3', 'paths': ['lib/a'], 'purls': "
         "['pkg:deb/debian/a@2-3?epoch=1']}"},
        {"{'Results': [{'Class': 'lang-pkgs', 'Target': 'bin/shop', 'Packages': [{'Relationship': "
         "'root', 'Identifier': {'PURL': 'pkg:golang/shop'}}], 'Vulnerabilities': "
         "[{'VulnerabilityID': 'CVE-1', 'PkgName': 'a'}]}]}",
         "{'paths': ['bin/shop'], 'modules': ['pkg:golang/shop']}"},
        {GRYPE(
             "'severity': 'Low'",
             ", 'artifact': {'name': 'a', 'version': 'v1', 'purl': 'pkg:golang/a@v1', 'locations': "
             "[{'path': '/y'}, {'path': '/x'}], 'metadata': {'mainModule': 'shop'}}"),
         "{'version': 'v1', 'purls': ['pkg:golang/a@v1'], 'paths': ['/x', '/y'], 'modules': "
         "['pkg:golang/shop']}"},
        {GITLAB("'location': {'operating_system': 'debian:12', 'dependency': {'package': {'name': "
                "'a'}, 'version': '1'}}"),
         "{'name': 'a', 'version': '1', 'purls': null}"},
        {SCOUT("'url': ''"), "{'name': 'a', 'version': '1', 'purls': ['pkg:npm/a@1']}"},
        {"[{'id': 'CVE-1', 'annotations': [{'purl': 'pkg:npm/a@1'}]}]",
         "{'name': 'a', 'version': '1', 'purls': ['pkg:npm/a@1']}"},
        {"[{'id': 'CVE-1', 'annotations': [{'package': 'pkg:npm/a@1'}]}]",
         "{'name': 'a', 'purls': ['pkg:npm/a@1']}"},
        {"[{'vulnerability': {'id': 'CVE-1', 'annotations': [{'PkgName': 'a'}, {'version': "
         "'1'}]}}]",
         "{'name': 'a', 'version': '1', 'purls': null}"}};

    expect_rows("packages", rows, COUNT(rows));
}

static void test_readers__make_a_package_url_only_from_what_is_stated(void **)
{
    static const char *const rows[][2] = {
        {OSV("Debian:12", "'summary': ''"),
         "{'purls': ['pkg:deb/debian/a@2.1-1'], 'paths': ['lock']}"},
        {OSV("crates.io", "'summary': ''"), "{'purls': ['pkg:cargo/a@2.1-1']}"},
        {OSV("Unheard", "'summary': ''"), "{'purls': null}"},
        {OSV("Maven", "'summary': ''"), "{'purls': null}"},
        {OSV_IN("'name': 'g:a', 'ecosystem': 'Maven'", "'summary': ''", ""),
         "{'name': 'g:a', 'purls': ['pkg:maven/g/a']}"},
        {OSV_IN("'name': 'a', 'ecosystem': 'npm', 'purl': 'pkg:npm/b'", "'summary': ''", ""),
         "{'purls': ['pkg:npm/b']}"},
        {SNYK("yarn", "'packageName': '@acme/a', 'version': '1'"),
         "{'name': '@acme/a', 'purls': ['pkg:npm/%40acme/a@1']}"},
        {SNYK("deb", "'packageName': 'zlib/zlib1g', 'packageManager': 'debian:12'"),
         "{'name': 'zlib1g', 'purls': ['pkg:deb/debian/zlib1g']}"},
        {SNYK("deb", "'packageName': 'a'"), "{'purls': null}"},
        {SNYK("unmanaged", "'packageName': 'a'"), "{'purls': null}"},
        {CLAIR_IN("python:usr/lib/rpm", "'name': 'X-1'"),
         "{'purls': ['pkg:pypi/a@1'], 'paths': ['usr/lib/rpm']}"},
        {CLAIR_IN("sqlite:var/lib/rpm", "'name': 'X-1'"),
         "{'purls': ['pkg:rpm/redhat/a@1'], 'paths': null}"},
        {CLAIR_IN("jar:a.jar", "'name': 'X-1'"), "{'purls': null}"},
        {CLAIR_IN("root/buildinfo", "'name': 'X-1'"), "{'purls': null}"},
        {"{'manifest_hash': '', 'vulnerabilities': {}, 'packages': {'1': {'name': 'a', 'arch': "
         "'i386'}}, 'distributions': {'4': {'did': 'alpine'}, '5': {'did': 'debian'}}, "
         "'environments': {'1': [{'package_db': 'var/lib/dpkg/status', 'distribution_id': '5'}]}}",
         "{'purls': ['pkg:deb/debian/a?arch=i386']}"}};

    expect_rows("packages", rows, COUNT(rows));
}

static void test_readers__list_packages_without_findings(void **)
{
#define LISTED                                                                                     \
    "{'Packages': [{'Name': 'a', 'Epoch': 1, 'Version': '2', 'Release': '3'}, {'Name': 'b', "      \
    "'Version': '4'}], 'Vulnerabilities': [{'VulnerabilityID': 'CVE-1', 'PkgName': 'a', "          \
    "'InstalledVersion': '1:2-3'}]}"
    static const char *const rows[][2] = {
        {"{'Results': [" LISTED ", {'Class': 'secret'}]}",
         "{'listsPackages': true, 'packages': [{'name': 'a', 'version': '1:2-3'}, {'name': 'b', "
         "'version': '4'}]}"},
        {"{'Results': [" LISTED ", {'Class': 'lang-pkgs'}]}", "{'listsPackages': null}"},
        /* The finding is not in the second place. */
        {"{'Results': [{'Packages': [{'Name': 'a', 'FilePath': 'x'}, {'Name': 'a', 'FilePath': "
         "'y'}], 'Vulnerabilities': [{'VulnerabilityID': 'CVE-1', 'PkgName': 'a', 'PkgPath': "
         "'x'}]}]}",
         "{'packages': [{'name': 'a', 'version': '', 'paths': ['x']}]}"},
        {"{'manifest_hash': '', 'vulnerabilities': {}, 'packages': {'1': {'name': 'a', 'version': "
         "'1'}}}",
         "{'listsPackages': true, 'nothing': null, 'packages': [{'name': 'a', 'version': '1'}]}"},
        {"{'results': [{'packages': [{'package': {'name': 'a', 'version': '1'}}]}]}",
         "{'listsPackages': null, 'packages': [{'name': 'a', 'version': '1'}]}"}};

    expect_rows(NULL, rows, COUNT(rows));
}

static void test_readers__keep_all_ids(void **)
{
    static const char *const rows[][2] = {
        {TRIVY("'VendorIDs': ['DSA-1']"), "{'ids': ['CVE-1', 'DSA-1']}"},
        {GRYPE("'advisories': [{'id': 'RHSA-1'}]",
               ", 'relatedVulnerabilities': [{'id': 'GHSA-1'}]"),
         "{'ids': ['CVE-1', 'GHSA-1', 'RHSA-1']}"},
        {OSV("npm", "'aliases': ['GHSA-1'], 'upstream': ['CVE-1'], 'related': ['CVE-2']"),
         "{'ids': ['X-1', 'CVE-1', 'GHSA-1']}"},
        {OSV_IN("", "'summary': ''", ", 'aliases': ['CVE-1']"), "{'ids': ['CVE-1', 'X-1']}"},
        {OSV_IN("", "'upstream': ['CVE-2']", ", 'aliases': ['CVE-1']"),
         "{'ids': ['X-1', 'CVE-1', 'CVE-2']}"},
        {CLAIR_IN("", "'name': 'pyup.io-1 (CVE-2026-1)'"), "{'ids': ['pyup.io-1', 'CVE-2026-1']}"},
        {CLAIR_IN("", "'name': 'RHSA-2026:1: a update', 'links': 'https://a/CVE-2026-1-b CVE-2026- "
                      "CVE-2026-2'"),
         "{'ids': ['RHSA-2026:1', 'CVE-2026-1', 'CVE-2026-2']}"},
        {CLAIR("'Self': {'space': 'GO', 'name': '1'}, 'Aliases': [{'space': 'CVE', 'name': "
               "'2026-1'}, {'space': 'https://a/', 'name': '2'}, {'space': '', 'name': ''}]"),
         "{'ids': ['X-1', 'CVE-2026-1', 'GO-1']}"},
        {SNYK("npm", "'identifiers': {'CVE': ['CVE-1'], 'CWE': ['CWE-1'], 'GHSA': ['GHSA-1'], "
                     "'ALTERNATIVE': ['SNYK-2']}"),
         "{'ids': ['CVE-1', 'GHSA-1', 'SNYK-1', 'SNYK-2']}"},
        {SNYK("npm", "'identifiers': {'CVE': ['CVE-1', 'CVE-2']}"),
         "{'ids': ['SNYK-1', 'CVE-1', 'CVE-2']}"},
        {GITLAB("'id': '0a1b'"), "{'ids': ['CVE-1']}"},
        {"[{'id': 'CVE-2026-1: a flaw', 'aliases': ['A-1', {'id': 'B-1'}]}]",
         "{'ids': ['CVE-2026-1: a flaw', 'A-1', 'B-1', 'CVE-2026-1']}"}};

    expect_rows("findings", rows, COUNT(rows));
}

static void test_readers__count_each_cve_of_an_advisory(void **)
{
    json_t *tables = read_text(
        "{'manifest_hash': '', 'packages': {'1': {'name': 'a'}}, 'package_vulnerabilities': {'1': "
        "['7', '8', '9']}, 'vulnerabilities': {'7': {'name': 'RHSA-1', 'links': 'CVE-2026-1'}, "
        "'8': {'name': 'RHSA-1', 'links': 'CVE-2026-2'}, '9': {'name': 'CVE-2026-2'}}}");

    assert_int_equal(json_array_size(json_object_get(tables, "findings")), 2);
    json_decref(tables);
}

static void test_readers__keep_all_fixes(void **)
{
    static const char *const rows[][2] = {
        {TRIVY("'FixedVersion': '>= 2.1, < 3'"), "{'fixable': true, 'fixed': ['>= 2.1, < 3']}"},
        {TRIVY("'FixedVersion': ''"), UNFIXABLE},
        {GRYPE("'fix': {'state': 'fixed', 'versions': ['1.9', '2.1']}", ""),
         "{'fixed': ['1.9', '2.1']}"},
        {GRYPE("'fix': {'state': 'wont-fix', 'versions': ['2']}", ""), UNFIXABLE},
        {GRYPE("'fix': {'state': ''}", ""), UNFIXABLE},
        {CLAIR("'fixed_in_version': '0:1.2-3'"), "{'fixed': ['0:1.2-3']}"},
        {CLAIR("'fixed_in_version': 'fixed=2.1%2Bb&introduced=1'"), "{'fixed': ['2.1+b']}"},
        {CLAIR("'fixed_in_version': 'introduced=1&fixed=2'"), "{'fixed': ['2']}"},
        {CLAIR("'fixed_in_version': 'introduced=1&lastAffected=2'"), UNFIXABLE},
        {CLAIR("'fixed_in_version': 'introduced=1'"), UNFIXABLE},
        {CLAIR("'fixed_in_version': '0:0'"), UNFIXABLE},
        {CLAIR("'fixed_in_version': '0'"), UNFIXABLE},
        {SNYK("npm", "'fixedIn': ['1.9', '2.1'], 'nearestFixedInVersion': '2.0'"),
         "{'fixed': ['1.9', '2.0', '2.1']}"},
        {SNYK("npm", "'isUpgradable': true"), "{'fixable': true, 'fixed': null}"},
        {SNYK("npm", "'fixedIn': []"), UNFIXABLE},
        {GITLAB("'solution': 'Upgrade a to 1.9, 2.1'"), "{'fixed': ['1.9, 2.1']}"},
        {GITLAB("'solution': 'Upgrade a from 1 to 2.1.'"), "{'fixed': ['2.1']}"},
        {GITLAB("'solution': 'Upgrade to new versions.'"), "{'fixable': true, 'fixed': null}"},
        {GITLAB("'solution': 'Update libxml2'"), "{'fixable': true, 'fixed': null}"},
        {GITLAB("'solution': 'Upgrade a to '"), UNFIXABLE},
        {GITLAB("'solution': 'Unfortunately, there is no solution yet.'"), UNFIXABLE},
        {SCOUT("'fixed_by': '2'"), "{'fixed': ['2']}"},
        {SCOUT("'fixed_by': 'not fixed'"), UNFIXABLE},
        {"[{'id': 'CVE-1', 'annotations': [{'FixedVersion': '2'}]}]", "{'fixed': ['2']}"},
        {"[{'id': 'CVE-1', 'annotations': [{'fixed_version': ''}]}]", UNFIXABLE},
        {"[{'id': 'CVE-1'}]", "{'fixable': true}"}};

    expect_rows("findings", rows, COUNT(rows));
}

static void test_osv__counts_a_fix_only_for_the_package_in_its_release(void **)
{
    static const char *const rows[][2] = {
        {OSV("Debian:12",
             "'affected': [" FIXED_IN("Debian:12", "2.1-2") ", " FIXED_IN("Debian:13", "3") "]"),
         "{'fixed': ['2.1-2']}"},
        {OSV("Debian:1", "'affected': [" FIXED_IN("Debian:13", "3") "]"), UNFIXABLE},
        {OSV("Debian", "'affected': [" FIXED_IN("Debian:13", "3") "]"), "{'fixed': ['3']}"},
        {OSV("npm", "'affected': [" FIXED_IN("PyPI", "3") "]"), UNFIXABLE},
        {OSV("Ubuntu:22.04", "'affected': [" FIXED_IN("Ubuntu:Pro:22.04:LTS", "3") ", " FIXED_IN(
                                 "Ubuntu:Pro:FIPS:22.04:LTS", "4") "]"),
         "{'fixed': ['3']}"},
        {OSV("npm", "'affected': [" AFFECTED("b", "npm", "SEMVER", "{'fixed': '3'}") "]"),
         UNFIXABLE},
        {OSV("npm", "'affected': [" AFFECTED("a", "npm", "GIT", "{'fixed': '3f0c'}") "]"),
         UNFIXABLE},
        {OSV("npm", "'affected': [" AFFECTED("a", "npm", "SEMVER", "{'last_affected': '3'}") "]"),
         UNFIXABLE},
        {OSV_IN("'name': 'A_b', 'ecosystem': 'PyPI'",
                "'affected': [" AFFECTED("a-b", "PyPI", "ECOSYSTEM", "{'fixed': '3'}") "]", ""),
         "{'fixed': ['3']}"},
        /* The installed version is 2.1-1. */
        {OSV("npm", "'affected': [" FIXED_IN("npm", "2.0.9") "]"), UNFIXABLE},
        {OSV("npm", "'affected': [" FIXED_IN("npm", "1.9") ", " FIXED_IN("npm", "10.0") "]"),
         "{'fixed': ['1.9', '10.0']}"},
        {OSV("Debian:12", "'affected': [" FIXED_IN("Debian:12", "1:1.0") "]"),
         "{'fixed': ['1:1.0']}"}};

    expect_rows("findings", rows, COUNT(rows));
}

static void test_readers__take_a_severity_from_anywhere_in_the_record(void **)
{
    static const char *const rows[][2] = {
        {TRIVY("'Severity': 'LOW', 'CVSS': {'nvd': {'V3Score': 9.8}}"), "{'severity': 'low'}"},
        {TRIVY("'Severity': 'UNKNOWN', 'CVSS': {'other': {'V3Vector': '" VECTOR "'}}"),
         "{'severity': 'critical'}"},
        {TRIVY("'Severity': 'UNKNOWN', 'VendorSeverity': {'a': 1, 'b': 3, 'c': 9}"),
         "{'severity': 'high'}"},
        {TRIVY("'Severity': 'UNKNOWN'"), "{'severity': 'unknown'}"},
        {TRIVY("'Severity': 'AWFUL'"), "{'severity': 'critical'}"},
        {GRYPE("'severity': 'Unknown', 'cvss': [{'metrics': {'baseScore': 7}}]", ""),
         "{'severity': 'high'}"},
        {GRYPE("'severity': 'Unknown'", ", 'relatedVulnerabilities': [{'severity': 'High'}]"),
         "{'severity': 'unknown'}"},
        {OSV_IN("", "'database_specific': {'severity': 'HIGH'}", ", 'max_severity': '3.1'"),
         "{'severity': 'low'}"},
        {OSV_IN("", "'database_specific': {'severity': 'MODERATE'}", ", 'max_severity': ''"),
         "{'severity': 'medium'}"},
        {OSV("npm", "'severity': [{'type': 'CVSS_V3', 'score': '" VECTOR "'}]"),
         "{'severity': 'critical', 'score': '9.8'}"},
        {OSV("Ubuntu", "'severity': [{'type': 'Ubuntu', 'score': 'high'}]"),
         "{'severity': 'high', 'score': null}"},
        {OSV("Debian:12", "'affected': [{'package': {'name': 'a', 'ecosystem': 'Debian:12'}, "
                          "'ecosystem_specific': {'urgency': 'low**'}}, {'package': {'name': 'a', "
                          "'ecosystem': 'Debian:13'}, 'ecosystem_specific': {'urgency': 'high'}}]"),
         "{'severity': 'low'}"},
        {OSV("npm",
             "'affected': [{'package': {'name': 'a'}, 'severity': [{'score': '" VECTOR "'}]}]"),
         "{'severity': 'critical'}"},
        {OSV_IN("", "'summary': ''", ", 'experimental_analysis': {'X-1': {'called': false}}"),
         "{'severity': 'unknown'}"},
        {CLAIR("'normalized_severity': 'Low', 'severity': 'Important'"), "{'severity': 'low'}"},
        {CLAIR("'normalized_severity': 'Unknown', 'severity': 'Important'"),
         "{'severity': 'high'}"},
        {SNYK("npm", "'CVSSv3': '" VECTOR "'"), "{'severity': 'critical'}"},
        {GITLAB("'severity': 'Unknown', 'cvss_vectors': [{'vector': '" VECTOR "'}]"),
         "{'severity': 'critical'}"},
        {SCOUT("'cvss': {'severity': 'UNSPECIFIED', 'score': 5}"), "{'severity': 'medium'}"}};

    expect_rows("findings", rows, COUNT(rows));
}

static void test_readers__keep_the_title_the_score_and_the_link(void **)
{
#define WHOLE "{'title': 'T', 'score': '9.8', 'url': 'https://a/1'}"
    static const char *const rows[][2] = {
        {TRIVY(
             "'Title': 'T', 'Description': 'D', 'PrimaryURL': 'https://a/1', 'SeveritySource': "
             "'redhat', 'CVSS': {'nvd': {'V3Score': 5}, 'redhat': {'V2Score': 4, 'V3Score': 9.8}}"),
         WHOLE},
        {TRIVY("'Description': 'D', 'SeveritySource': 'debian', 'CVSS': {'nvd': {'V2Score': 4.3}}"),
         "{'title': 'D', 'score': '4.3'}"},
        {GRYPE("'description': 'T', 'dataSource': 'https://a/1', 'cvss': [{'version': '2.0', "
               "'metrics': {'baseScore': 5}}, {'version': '3.1', 'metrics': {'baseScore': 9.8}}]",
               ", 'relatedVulnerabilities': [{'description': 'D'}]"),
         WHOLE},
        {GRYPE("'dataSource': 'https://a/1'",
               ", 'relatedVulnerabilities': [{'description': 'T', 'dataSource': 'https://nvd/1', "
               "'cvss': [{'metrics': {'baseScore': 9.8}}]}]"),
         WHOLE},
        {OSV_IN("", "'summary': 'T', 'references': [{'url': 'https://a/1'}]",
                ", 'max_severity': '9.8'"),
         WHOLE},
        {CLAIR("'description': 'T', 'links': 'https://a/1 https://a/2', 'severity': '" VECTOR "'"),
         WHOLE},
        {SNYK("npm", "'title': 'T', 'cvssScore': 9.8, 'references': [{'url': 'https://a/1'}]"),
         WHOLE},
        {SCOUT("'description': 'T', 'url': 'https://a/1', 'cvss': {'score': 9.8}"), WHOLE},
        {"{'scan': {'type': 'container_scanning'}, 'vulnerabilities': [{'name': 'T', "
         "'cvss_vectors': [{'vector': '" VECTOR
         "'}], 'identifiers': [{'value': 'CVE-1', 'url': 'https://a/1'}]}]}",
         WHOLE},
        {"[{'id': 'CVE-1', 'severity': [{'score': 'high'}, {'score': '7.5'}]}]",
         "{'score': '7.5'}"},
        /* This score would be an estimate. */
        {"[{'id': 'CVE-1', 'severity': "
         "'CVSS:4.0/AV:N/AC:L/AT:N/PR:N/UI:N/VC:H/VI:H/VA:H/SC:N/SI:N/SA:N'}]",
         "{'score': null}"}};

    expect_rows("findings", rows, COUNT(rows));
}

static void test_readers__skip_what_the_tool_has_suppressed(void **)
{
    static const char *const rows[][2] = {
        {"{'Results': [{'ExperimentalModifiedFindings': [{'Finding': {'VulnerabilityID': "
         "'CVE-1'}}]}]}",
         "{'findings': []}"},
        {"{'matches': [], 'ignoredMatches': [{'vulnerability': {'id': 'CVE-1'}}]}",
         "{'findings': []}"},
        {"{'ok': true, 'vulnerabilities': [{'id': 'L', 'type': 'license'}], 'filtered': {'ignore': "
         "[{'id': 'SNYK-1'}]}}",
         "{'findings': []}"}};

    expect_rows(NULL, rows, COUNT(rows));
}

static void test_readers__refuse_what_they_do_not_understand(void **)
{
#define CLAIR_WITH(joined, records)                                                                \
    "{'manifest_hash': '', 'packages': {'1': {}}, 'package_vulnerabilities': " joined              \
    ", 'vulnerabilities': " records "}"
    static const char *const reports[] = {
        "{}",
        "{'runs': []}",
        "[{'severity': 'low'}]",
        "{'Results': ['CVE-1']}",
        "{'Results': [{'Vulnerabilities': {}}]}",
        "{'Results': [{'Vulnerabilities': [{}]}]}",
        "{'matches': [7]}",
        "{'results': [{'packages': []}, {}]}",
        "{'results': [{'packages': [7]}]}",
        "{'results': [{'packages': [{'package': {}, 'groups': [{}]}]}]}",
        OSV("npm", "'summary': ''}, {'id': 'X-2'"),
        CLAIR_WITH("{}", "'none'"),
        CLAIR_WITH("{}", "{'7': {'name': 'X'}}"),
        CLAIR_WITH("{'1': '7'}", "{'7': {'name': 'X'}}"),
        CLAIR_WITH("{'1': ['8']}", "{'7': {'name': 'X'}}"),
        CLAIR_WITH("{'1': [7]}", "{'7': {'name': 'X'}}"),
        CLAIR_WITH("{'2': ['7']}", "{'7': {'name': 'X'}}"),
        CLAIR_WITH("{'1': ['7']}", "{'7': {}}"),
        "{'ok': false, 'vulnerabilities': [], 'applications': [{'error': 'no token'}]}",
        "{'scan': {'type': 'sast'}, 'vulnerabilities': []}",
        "{'scan': {'type': 'container_scanning', 'status': 'failure'}, 'vulnerabilities': []}",
        "[{'purl': 'a', 'vulnerabilities': []}]"};

    for (size_t i = 0; i < COUNT(reports); i++) {
        if (read_text(reports[i]) != NULL) {
            fail_msg("%s is accepted", reports[i]);
        }
    }
}

/* Clair's third table can join each package with each vulnerability. */
static void test_clair__refuses_a_short_report_with_too_many_findings(void **)
{
    json_t *report =
        quoted_json("{'manifest_hash': '', 'packages': {}, 'package_vulnerabilities': {}}");
    json_t *keys = json_array();
    char name[40'000] = "";
    enum error error;

    memset(name, 'X', sizeof name - 1);
    json_object_set_new(report, "vulnerabilities", json_pack("{s:{s:s}}", "7", "name", name));
    for (int i = 0; i < 10'000; i++) {
        snprintf(name, sizeof name, "%d", i);
        json_array_append_new(keys, json_string("7"));
        json_object_set_new(json_object_get(report, "packages"), name,
                            json_pack("{s:s}", "name", name));
        json_object_set(json_object_get(report, "package_vulnerabilities"), name, keys);
    }
    assert_null(read_tree(report, &error));
    assert_int_equal(error, ERROR_TOO_LARGE);
    json_decref(keys);
    json_decref(report);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_readers__keep_the_package_as_reported),
        cmocka_unit_test(test_readers__make_a_package_url_only_from_what_is_stated),
        cmocka_unit_test(test_readers__list_packages_without_findings),
        cmocka_unit_test(test_readers__keep_all_ids),
        cmocka_unit_test(test_readers__count_each_cve_of_an_advisory),
        cmocka_unit_test(test_readers__keep_all_fixes),
        cmocka_unit_test(test_osv__counts_a_fix_only_for_the_package_in_its_release),
        cmocka_unit_test(test_readers__take_a_severity_from_anywhere_in_the_record),
        cmocka_unit_test(test_readers__keep_the_title_the_score_and_the_link),
        cmocka_unit_test(test_readers__skip_what_the_tool_has_suppressed),
        cmocka_unit_test(test_readers__refuse_what_they_do_not_understand),
        cmocka_unit_test(test_clair__refuses_a_short_report_with_too_many_findings),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
