/* Searching reports, their index of words, and lists of several reports. */

#include "promotion/record/scan_search.h"

#include "base/json.h"
#include "node/api/lists/scan_index.h"
#include "promotion/reports/scan_builder.h"
#include "promotion/scans/finding_list.h"
#include "tests/lib/quoted_json.h"
#include "tests/lib/test.h"

/* A finding, or a package if it has no ID. */
struct row {
    const char *id, *alias, *purl, *name, *version, *fixed;
    size_t severity;
};

#define REPORT(...) report_of((const struct row[]){__VA_ARGS__, {}})

static void write_blob(const struct row *rows, struct buffer *out)
{
    json_t *summary = json_object();
    struct scan_builder builder;

    scan_builder_open(&builder);
    for (const struct row *row = rows; row->name != NULL; row++) {
        const struct reported_package package = {row->purl, row->name, row->version};
        json_t *alias = json_pack("[s*]", row->alias), *fixed = json_pack("[s*]", row->fixed);

        if (row->id == NULL) {
            scan_builder_add_package(&builder, &package);
        } else {
            scan_builder_add(&builder, &package,
                             &(struct reported_finding){row->id, alias, row->severity, fixed,
                                                        .score = 7.5,
                                                        .title = "\"Fix\" for CVE-2020-9\\"});
        }
        json_decref(alias);
        json_decref(fixed);
    }
    assert_int_equal(scan_builder_close(&builder, out, summary, NULL), OK);
    json_decref(summary);
}

static struct scan_report *report_of(const struct row *rows)
{
    struct scan_report *report;
    struct buffer blob;

    write_blob(rows, &blob);
    report = scan_report_open(buffer_view(&blob));
    assert_non_null(report);
    buffer_release(&blob);
    return report;
}

static const struct row sample[] = {
    {"CVE-2026-1111", NULL, "pkg:deb/debian/sqlite3@3.4?epoch=1", "sqlite3", "1:3.4", "1:3.5"},
    {"CVE-2026-1111", NULL, "pkg:npm/sqlite3@5.0", "sqlite3", "5.0"},
    {"GHSA-abcd-efgh-ijkl", "CVE-2025-77", "pkg:npm/%40angular/core@1.2", "@angular/core", "1.2"},
    {"SUSE-SU-2026:1001-1", NULL, NULL, "Jupyter_Core", "4"},
    {"TEMP-1", NULL, NULL, ""},
    {"CVE-2026-3", NULL, "pkg:pypi/zope-interface@7", "Zope.Interface", "7"},
    {"CVE-2026-4", NULL, "pkg:apk/alpine/musl@1", "C library", "1"},
    {NULL, NULL, "pkg:npm/sqlite3@6.0", "sqlite3", "6.0"},
    {NULL, NULL, "pkg:maven/org.apache/log4j-core@2", "org.apache:log4j-core", "2"},
    {},
};

static void test_scan_search__selects_what_the_index_promises(void **)
{
    enum { EXACT, INSTALLED, PART };
    static const struct {
        const char *id, *package;
        int mode;
        size_t n_findings, n_packages;
    } cases[] = {
        {"cve-2026-1111", "", EXACT, 2, 2},
        {"CVE-2026-111", "", EXACT, 0, 0},
        {"GHSA-ABCD-efgh-ijkl", "", EXACT, 1, 1},
        {"CVE-2025-77", "", EXACT, 1, 1},
        {"suse-su-2026:1001-1", "", EXACT, 1, 1},
        {"CVE-2020-9", "", EXACT, 0, 0}, /* Only titles have it. */
        {"CVE-2026-1111", "pkg:npm/sqlite3", EXACT, 1, 1},
        {"CVE-2026-1111", "curl", EXACT, 0, 0},
        {"", "sqlite3", EXACT, 2, 2},
        {"", "sqlite", EXACT, 0, 0},
        {"", "sqlite3", INSTALLED, 2, 3},
        {"", "pkg:npm/sqlite3@6.0", INSTALLED, 0, 1},
        {"", "pkg:deb/debian/sqlite3@1:3.4?arch=amd64", INSTALLED, 1, 1},
        {"", "pkg:npm/@angular/core", EXACT, 1, 1},
        {"", "pkg:pypi/jupyter-core", EXACT, 1, 1},
        {"", "pkg:npm/left-pad", INSTALLED, 0, 0},
        {"", "zope-interface", EXACT, 1, 1},
        {"", "Zope_Interface", EXACT, 1, 1},
        {"", "zope-interface", PART, 1, 1},
        {"", "musl", EXACT, 1, 1},
        {"", "sqlite3@5.0", EXACT, 1, 1},
        {"", "@angular/core@1.2", EXACT, 1, 1},
        {"", "log4j-core", INSTALLED, 0, 1},
        {"", "org:sqlite3", INSTALLED, 2, 3},
        {"", "E:LOG4", PART, 0, 1},
        {"", "npm", PART, 0, 0},
    };
    struct scan_report *report = report_of(sample);
    struct digest digest;

    digest_of(DIGEST_SHA256, BYTES_LITERAL("sample"), &digest);
    scan_index_add(&digest, report);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct scan_report *found;
        struct scan_query query;

        assert_int_equal(scan_query_read(bytes_of_string(cases[i].id),
                                         bytes_of_string(cases[i].package), &query, NULL),
                         OK);
        query.is_for_installed = cases[i].mode != EXACT;
        query.is_part = cases[i].mode == PART;
        found = scan_query_select(&query, report);
        if (found->n_findings != cases[i].n_findings || found->n_packages != cases[i].n_packages ||
            scan_index_find(&digest, &query) !=
                (found->n_packages > 0 ? SCAN_PRESENT : SCAN_ABSENT)) {
            fail_msg("%s %s: %zu findings in %zu packages", cases[i].id, cases[i].package,
                     found->n_findings, found->n_packages);
        }
        scan_report_close(found);
    }
    scan_report_close(report);
}

static void test_scan_search__refuses_what_can_match_nothing(void **)
{
    static const char *const packages[] = {"", "log4j*", "a?", "pkg:npm", "pkg:npm/*"};
    char longer[SCAN_QUERY_MAX + 1];
    struct scan_query query;

    for (size_t i = 0; i < sizeof packages / sizeof packages[0]; i++) {
        assert_int_equal(scan_query_read(BYTES_NONE, bytes_of_string(packages[i]), &query, NULL),
                         ERROR_INVALID);
    }
    memset(longer, 'x', sizeof longer);
    assert_int_equal(scan_query_read(bytes_of(longer, sizeof longer), BYTES_NONE, &query, NULL),
                     ERROR_INVALID);
}

static void test_scan_report__opens_only_a_whole_blob(void **)
{
    struct scan_report *report;
    struct buffer blob;

    write_blob(sample, &blob);
    for (size_t size = 0; size < blob.size; size++) {
        assert_null(scan_report_open(bytes_of(blob.data, size)));
    }
    report = scan_report_open(buffer_view(&blob));
    assert_string_equal(report->findings[0].title, "\"Fix\" for CVE-2020-9\\");
    assert_true(report->findings[0].score > 7.49 && report->findings[0].score < 7.51);
    scan_report_close(report);
    for (size_t i = 0; i < blob.size;
         i++) { /* A damaged one may open, but only within its bounds. */
        uint8_t kept = blob.data[i];

        for (const char *c = "\"\\9[,"; *c != '\0'; c++) {
            blob.data[i] = (uint8_t)*c;
            report = scan_report_open(buffer_view(&blob));
            for (size_t k = 0; report != NULL && k < report->n_findings; k++) {
                assert_true(report->findings[k].package < report->packages + report->n_packages);
            }
            scan_report_close(report);
        }
        blob.data[i] = kept;
    }
    buffer_release(&blob);
}

static void test_finding_list__merges_the_same_finding(void **)
{
    struct scan_report *first = REPORT({"CVE-1", NULL, NULL, "sqlite3", "5", "5.1", 2},
                                       {"CVE-2", NULL, "pkg:npm/a@1", "a", "1", NULL, 1});
    struct scan_report *second =
        REPORT({"GHSA-x", "CVE-1", "pkg:deb/debian/sqlite3@5", "sqlite3", "5", "6", 0},
               {"CVE-1", NULL, "pkg:npm/sqlite3@5", "sqlite3", "5", NULL, 3},
               {"CVE-2", NULL, "pkg:npm/a@2", "a", "2", NULL, 1});
    struct finding_list list = {};
    size_t counts[SEVERITIES];
    json_t *row;

    assert_int_equal(finding_list_add(&list, first, "linux/amd64"), 0);
    assert_int_equal(finding_list_add(&list, second, "linux/arm64"), 1);
    assert_int_equal(finding_list_add(&list, first, "linux/386"), 0);
    finding_list_count(&list, counts);
    finding_list_sort(&list);
    assert_int_equal(list.n, 4);
    assert_memory_equal(counts, ((size_t[SEVERITIES]){1, 1, 0, 1}), sizeof counts);
    row = finding_list_json(&list, 0);
    json_object_set_new(row, "platforms", finding_list_platforms(&list, 0));
    assert_quoted_members(
        "merged", row,
        "{'vulnerability': 'CVE-1', 'aliases': ['GHSA-x'], 'severity': 'critical', "
        "'purl': 'pkg:deb/debian/sqlite3@5', 'fixed_in': '5.1, 6', "
        "'platforms': ['linux/amd64', 'linux/386', 'linux/arm64']}");
    json_decref(row);
    row = finding_list_json(&list, 3);
    assert_quoted_members("namesake", row, "{'purl': 'pkg:npm/sqlite3@5', 'is_fixable': false}");
    json_decref(row);
    finding_list_release(&list);
    scan_report_close(first);
    scan_report_close(second);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_scan_search__selects_what_the_index_promises),
        cmocka_unit_test(test_scan_search__refuses_what_can_match_nothing),
        cmocka_unit_test(test_scan_report__opens_only_a_whole_blob),
        cmocka_unit_test(test_finding_list__merges_the_same_finding),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
