/* What a worker's result says that the one before it did not. */

#include "base/json.h"
#include "promotion/evidence/report.h"
#include "promotion/reports/scan_builder.h"
#include "promotion/reports/scan_report.h"
#include "promotion/scans/scan_changes.h"
#include "tests/lib/catalog_fixture.h"
#include "tests/lib/quoted_json.h"

#define FOUND(id, type, name, version, more)                                                       \
    "{'VulnerabilityID': '" id "', 'PkgName': '" name "', 'InstalledVersion': '" version "', "     \
    "'PkgIdentifier': {'PURL': 'pkg:" type "/" name "@" version "'}, " more "}"
#define HIGH                   "'Severity': 'HIGH'"
#define NPM(id, name, version) FOUND(id, "npm", name, version, HIGH)
#define TRIVY(list)            "{'Results': [{'Vulnerabilities': [" list "]}]}"
#define FORMER(entries, more)  "{'vulnerabilities': {'high': {'unfixable': " entries "}}" more "}"

#define PSEUDO "v20.10.3-0.20221013203545-33ab36d6b304+incompatible"

/* value: a report of Trivy, or a former result. The caller closes it. */
static struct scan_report *report_of(const json_t *value)
{
    json_t *summary = json_object();
    struct scan_builder builder;
    struct scan_report *report;
    struct buffer blob;

    if (json_object_get(value, "Results") != NULL) {
        scan_builder_open(&builder);
        report_vulnerabilities(NULL, value, &builder, summary);
        assert_int_equal(scan_builder_close(&builder, &blob, summary, NULL), OK);
    } else {
        buffer_init(&blob, SCAN_REPORT_MAX);
        json_write(&blob, value);
    }
    report = scan_report_open(buffer_view(&blob));
    assert_non_null(report);
    buffer_release(&blob);
    json_decref(summary);
    return report;
}

/* Takes both values. */
static json_t *compare(json_t *before, json_t *now)
{
    struct scan_report *reports[] = {report_of(before), report_of(now)};
    json_t *changes = scan_changes(before, reports[0], reports[1]);

    scan_report_close(reports[0]);
    scan_report_close(reports[1]);
    json_decref(before);
    json_decref(now);
    return changes;
}

static void test_changes__are_only_what_was_not_known(void **)
{
    static const char *const cases[][3] = {
        {TRIVY(NPM("CVE-1", "a", "1")), TRIVY(NPM("CVE-1", "a", "1")), ""},
        {TRIVY(NPM("CVE-1", "a", "1")), TRIVY(NPM("CVE-1", "a", "1") "," NPM("CVE-1", "a", "2")),
         "new CVE-1 a 2, "},
        {TRIVY(FOUND("CVE-1", "deb/debian", "a", "1", HIGH)), TRIVY(NPM("CVE-1", "a", "1")),
         "new CVE-1 a 1, "},
        {TRIVY(""), TRIVY(NPM("CVE-1", "a", "1") "," NPM("CVE-1", "b", "1")), "new CVE-1 a 1, "},
        {TRIVY(NPM("GHSA-1", "a", "1")),
         TRIVY(FOUND("GHSA-1", "npm", "a", "1", HIGH ", 'VendorIDs': ['CVE-1']")), ""},
        {TRIVY(NPM("CVE-1", "a", "1")),
         TRIVY(FOUND("CVE-1", "npm", "a", "1", "'Severity': 'CRITICAL'")),
         "more_severe CVE-1 a 1, "},
        {TRIVY(NPM("CVE-1", "a", "1")),
         TRIVY(FOUND("CVE-1", "npm", "a", "1", "'Severity': 'LOW', 'FixedVersion': '2'")),
         "fixable CVE-1 a 1, "},
        /* Former results lack epochs, the first of two versions, and the ends of long ones. */
        {FORMER("['CVE-1 zlib']", ", 'versions': {'zlib': ['1.2-1']}"),
         TRIVY(FOUND("CVE-1", "deb/debian", "zlib", "1:1.2-1",
                     HIGH) "," FOUND("CVE-2", "deb/debian", "zlib", "1:1.2-1", HIGH)),
         "new CVE-2 zlib 1:1.2-1, "},
        {FORMER("['CVE-1 a', 'CVE-1 a@2']", ", 'versions': {'a': ['1', '2']}"),
         TRIVY(NPM("CVE-1", "a", "1") "," NPM("CVE-1", "a", "2") "," NPM("CVE-1", "b", "1")),
         "new CVE-1 b 1, "},
        {FORMER("['CVE-1 a']", ", 'versions': {'a': ['1']}"),
         TRIVY(NPM("CVE-1", "a", "1") "," NPM("CVE-1", "a", "2")), "new CVE-1 a 2, "},
        {FORMER("['CVE-1 a']", ", 'versions': {'a': ['20.10.3-0.20221013203545-33ab36d6b304+i']}"),
         TRIVY(FOUND("CVE-1", "golang", "a", PSEUDO, HIGH)), ""},
        {FORMER("['GHSA-1 a']", ", 'aliases': {'GHSA-1': ['CVE-1', 'CVE-2']}"),
         TRIVY(NPM("CVE-1", "a", "1") "," NPM("CVE-2", "a", "1")), ""},
        /* Long ones lack packages, or only count. */
        {FORMER("['CVE-1']", ""), TRIVY(NPM("CVE-1", "a", "1")), ""},
        {FORMER("4000", ""),
         TRIVY(NPM("CVE-1", "a", "1") "," FOUND("CVE-2", "npm", "a", "1", "'Severity': 'LOW'")),
         "new CVE-2 a 1, "},
        {FORMER("[]", ", 'nothing': 'no packages'"), TRIVY(NPM("CVE-1", "a", "1")), ""},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        json_t *changes = compare(quoted_json(cases[i][0]), quoted_json(cases[i][1])), *one;
        struct buffer text;
        size_t k;

        buffer_init(&text, 1000);
        json_array_foreach(changes, k, one)
        {
            buffer_print(&text, "%s %s %s %s, ", json_member_string(one, "change"),
                         json_member_string(one, "vulnerability"),
                         json_member_string(one, "package"), json_member_string(one, "version"));
        }
        if (strcmp(buffer_string(&text), cases[i][2]) != 0) {
            fail_msg("case %zu: %s", i, buffer_string(&text));
        }
        buffer_release(&text);
        json_decref(changes);
    }
}

static void test_changes__describe_the_finding(void **)
{
    json_t *changes = compare(
        quoted_json(TRIVY(FOUND("CVE-1", "npm", "a", "1", "'Severity': 'LOW'"))),
        quoted_json(TRIVY(FOUND(
            "GHSA-1", "npm", "a", "1",
            HIGH ", 'VendorIDs': ['CVE-1'], 'FixedVersion': '1.1, 2.1', 'PkgPath': 'app/a'"))));

    assert_quoted_members(
        "change", json_array_get(changes, 0),
        "{'vulnerability': 'CVE-1', 'aliases': ['GHSA-1'], 'package': 'a', 'version': '1', "
        "'purl': 'pkg:npm/a@1', 'paths': ['app/a'], 'severity': 'high', 'is_fixable': true, "
        "'fixed_in': '1.1, 2.1', 'change': 'more_severe', 'previous_severity': 'low'}");
    json_decref(changes);
}

static void test_changes__fit_into_a_command_however_long_their_texts_are(void **)
{
    for (int size = 2; size <= 20000; size *= 10) {
        json_t *found = json_array(), *changes, *last;

        for (int i = 0; i < 220; i++) {
            json_array_append_new(found, json_pack("{s:o, s:o, s:o, s:o}", "VulnerabilityID",
                                                   json_sprintf("CVE-%d", i), "PkgName",
                                                   json_sprintf("%0*d", size, i), "PkgPath",
                                                   json_sprintf("%0*d", size, i), "FixedVersion",
                                                   json_sprintf("%0*d", size / 10, i)));
        }
        changes = compare(quoted_json(TRIVY("")),
                          json_pack("{s:[{s:o}]}", "Results", "Vulnerabilities", found));
        last = json_array_get(changes, json_array_size(changes) - 1);
        assert_in_range(json_dumpb(changes, NULL, 0, JSON_COMPACT), 1, SCAN_CHANGES_MAX - 1);
        assert_int_equal(json_array_size(changes) - 1 + (size_t)json_member_int(last, "count", 0),
                         220);
        json_decref(changes);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_changes__are_only_what_was_not_known),
        cmocka_unit_test(test_changes__describe_the_finding),
        cmocka_unit_test(test_changes__fit_into_a_command_however_long_their_texts_are),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
