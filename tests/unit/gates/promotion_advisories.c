/* The titles, scores and links in the reports of each scanner. */

#include "promotion/evidence/advisories.h"
#include "promotion/evidence/report.h"
#include "tests/lib/quoted_json.h"
#include "tests/lib/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define VECTOR "CVSS:3.1/AV:N/AC:L/PR:N/UI:N/S:U/C:H/I:H/A:H" /* 9.8 */
#define WHOLE  "{'CVE-1': {'title': 'T', 'score': 9.8, 'url': 'https://a/1'}}"

static void expect_set(const char *row, json_t *set_taken, const char *quoted)
{
    json_t *expected = quoted_json(quoted);

    if (!json_equal(set_taken, expected)) {
        fail_msg("%s: %s", row, json_dumps(set_taken, 0));
    }
    json_decref(expected);
    json_decref(set_taken);
}

static void test_advisories__are_read_from_each_format(void **)
{
    static const char *const rows[][3] = {
        {"Trivy",
         "{'Results': [{'Vulnerabilities': [{'VulnerabilityID': 'CVE-1', 'Title': 'T', "
         "'Description': 'D', 'PrimaryURL': 'https://a/1', 'SeveritySource': 'redhat', "
         "'CVSS': {'nvd': {'V3Score': 5}, 'redhat': {'V2Score': 4, 'V3Score': 9.8}}}]}]}",
         WHOLE},
        {"Trivy, with less",
         "{'Results': [{'Vulnerabilities': [{'VulnerabilityID': 'CVE-2'}, "
         "{'VulnerabilityID': 'CVE-1', 'Description': 'D', 'SeveritySource': 'debian', "
         "'CVSS': {'nvd': {'V2Score': 4.3}}}]}]}",
         "{'CVE-1': {'title': 'D', 'score': 4.3}}"},
        {"Grype",
         "{'matches': [{'vulnerability': {'id': 'CVE-1', 'description': 'T', "
         "'dataSource': 'https://a/1', 'cvss': [{'version': '2.0', 'metrics': {'baseScore': 5}}, "
         "{'version': '3.1', 'metrics': {'baseScore': 9.8}}]}, "
         "'relatedVulnerabilities': [{'description': 'D'}]}]}",
         WHOLE},
        {"Grype, for a distribution",
         "{'matches': [{'vulnerability': {'id': 'CVE-1', 'dataSource': 'https://a/1', 'cvss': []}, "
         "'relatedVulnerabilities': [{'description': 'T', 'dataSource': 'https://nvd/1', "
         "'cvss': [{'version': '3.1', 'metrics': {'baseScore': 9.8}}]}]}]}",
         WHOLE},
        {"OSV-Scanner",
         "{'results': [{'packages': [{'vulnerabilities': [{}, {'id': 'GO-2', 'summary': 'D'}, "
         "{'id': 'GO-1', 'summary': 'T', 'references': [{'url': 'https://a/1'}]}], "
         "'groups': [{'ids': ['GO-1'], 'aliases': ['CVE-1'], 'max_severity': '9.8'}, {}]}]}]}",
         WHOLE},
        {"Clair",
         "{'manifest_hash': '', 'package_vulnerabilities': {'1': ['7']}, 'vulnerabilities': "
         "{'7': {'name': 'CVE-1', 'description': 'T', 'links': 'https://a/1 https://a/2', "
         "'severity': '" VECTOR "'}}}",
         WHOLE},
        {"Snyk",
         "{'ok': false, 'vulnerabilities': [{'id': 'SNYK-1', 'identifiers': {'CVE': ['CVE-1']}, "
         "'title': 'T', 'cvssScore': 9.8, 'references': [{'url': 'https://a/1'}]}]}",
         WHOLE},
        {"Docker Scout",
         "{'scanner': {'result': [{'purl': 'pkg:deb/a@1', 'vulnerabilities': [{'source_id': "
         "'CVE-1', 'description': 'T', 'url': 'https://a/1', 'cvss': {'score': 9.8}}]}]}}",
         WHOLE},
        {"GitLab",
         "{'scan': {}, 'vulnerabilities': [{'name': 'T', 'cvss_vectors': [{'vector': '" VECTOR
         "'}], 'identifiers': [{'value': 'CVE-1', 'url': 'https://a/1'}]}]}",
         WHOLE},
        {"in-toto, with two scanners",
         "{'scanners': [{'result': [{'id': 'CVE-1', 'severity': [{'score': 'high'}, "
         "{'score': '7.5'}]}]}, {'result': [{'id': 'CVE-2', 'severity': [{'score': 2}]}]}]}",
         "{'CVE-1': {'score': 7.5}, 'CVE-2': {'score': 2.0}}"},
        {"a score that would be an estimate",
         "[{'id': 'CVE-1', 'severity': 'CVSS:4.0/AV:N/AC:L/AT:N/PR:N/UI:N/VC:H/VI:H/VA:H/SC:N/SI:N/"
         "SA:N'}]",
         "{}"},
        {"no report", "{'runs': []}", "{}"}};

    for (size_t i = 0; i < COUNT(rows); i++) {
        json_t *report = quoted_json(rows[i][1]);

        expect_set(rows[i][0], report_advisories(report), rows[i][2]);
        json_decref(report);
    }
}

static void test_advisories__keep_only_what_is_usable(void **)
{
    static const struct {
        struct advisory given;
        const char *kept;
    } rows[] = {{{.url = "http://a/"}, "{}"},
                {{.url = "javascript:alert(1)//https://"}, "{}"},
                {{.url = " https://a/"}, "{}"},
                {{.url = "https://"}, "{}"},
                {{.url = "https://a/\nb"}, "{}"},
                {{.url = "https://\u0430.example/"}, "{}"},
                {{.title = "", .score = 10.1}, "{}"},
                {{.score = -1}, "{}"},
                {{.title = "a\nb", .score = 9.75}, "{'X': {'title': 'a b', 'score': 9.8}}"}};

    for (size_t i = 0; i < COUNT(rows); i++) {
        json_t *set = json_object();

        advisories_add(set, "X", &rows[i].given);
        expect_set(rows[i].given.url != NULL ? rows[i].given.url : rows[i].kept, set, rows[i].kept);
    }
}

static void test_advisories__the_largest_set_survives_packing(void **)
{
    char title[2 * ADVISORY_TITLE_MAX] = "", url[ADVISORY_URL_MAX + 2] = "https://", id[65];
    json_t *set = json_object(), *again = json_object(), *packed;

    memset(title, '"', sizeof title - 1);
    memset(url + 8, '\\', sizeof url - 9);
    advisories_add(set, "X", &(struct advisory){.url = url});
    assert_int_equal(json_object_size(set), 0);
    url[ADVISORY_URL_MAX] = '\0';
    for (unsigned i = 0; i <= ADVISORIES_MAX; i++) {
        snprintf(id, sizeof id, "%064u", i);
        advisories_add(set, id, &(struct advisory){title, url, 9.8});
    }
    assert_int_equal(json_object_size(set), ADVISORIES_MAX);
    packed = advisories_pack(set);
    advisories_unpack(again, packed);
    assert_true(json_equal(set, again));
    json_object_clear(again);
    json_string_set(packed, "AAAA");
    advisories_unpack(again, packed);
    assert_int_equal(json_object_size(again), 0);
    json_decref(packed);
    json_decref(again);
    json_decref(set);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_advisories__are_read_from_each_format),
        cmocka_unit_test(test_advisories__keep_only_what_is_usable),
        cmocka_unit_test(test_advisories__the_largest_set_survives_packing),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
