/* Which scan reports name a vulnerability or a package. */

#include "base/json.h"
#include "promotion/record/scan_search.h"

#include "base/bytes.h"
#include "promotion/evidence/refusal.h"
#include "promotion/evidence/report.h"
#include "promotion/evidence/scan_list.h"
#include "tests/lib/test.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const char report[] =
    "{\"vulnerabilities\":{"
    "\"critical\":{\"fixable\":[\"CVE-2026-1111 openssl\"],\"unfixable\":[]},"
    "\"high\":{\"fixable\":[],\"unfixable\":[\"GHSA-abcd-efgh-ijkl "
    "@angular/core@1.2\",\"CVE-2026-2 "
    "openssl\"]},"
    "\"low\":{\"fixable\":3,\"unfixable\":[]}},"
    "\"versions\":{\"openssl\":[\"3.0.1\"]},"
    "\"aliases\":{\"GHSA-abcd-efgh-ijkl\":[\"CVE-2025-77\"]},"
    "\"truncated\":true,\"unnamed\":{\"CVE-2024-\":\"11 222 \"}}";

/* The number of entries; the first one in words. */
static size_t search(const char *id, const char *package, char text[200])
{
    json_t *details = json_loads(report, 0, NULL), *list = json_array();
    const json_t *first;
    struct scan_query query;
    size_t n;

    assert_non_null(details);
    assert_int_equal(scan_query_read(bytes_of_string(id), bytes_of_string(package), &query, NULL),
                     OK);
    scan_query_match(&query, details, list);
    scan_query_match(&query, details, list); /* Another signer's equal report adds no entry. */
    n = json_array_size(list);
    assert_true(n == 0 || scan_query_may_match(&query, bytes_of_string(report)));
    first = json_array_get(list, 0);
    if (first != NULL) {
        const char *of = json_string_value(json_object_get(first, "package"));
        const char *version = json_string_value(json_object_get(first, "version"));

        snprintf(text, 200, "%s %s %s %s%s",
                 json_string_value(json_object_get(first, "vulnerability")), of != NULL ? of : "-",
                 version != NULL ? version : "-",
                 json_string_value(json_object_get(first, "severity")),
                 json_is_true(json_object_get(first, "is_fixable")) ? " fixable" : "");
    }
    json_decref(list);
    json_decref(details);
    return n;
}

static void test_scan_search__finds_a_vulnerability_by_any_of_its_names(void **)
{
    char text[200];

    assert_int_equal(search("cve-2026-1111", "", text), 1);
    assert_string_equal(text, "CVE-2026-1111 openssl 3.0.1 critical fixable");
    assert_int_equal(search("GHSA-ABCD-efgh-ijkl", "", text), 1);
    assert_string_equal(text, "GHSA-abcd-efgh-ijkl @angular/core 1.2 high");
    assert_int_equal(search("CVE-2025-77", "", text), 1);
    assert_string_equal(text, "GHSA-abcd-efgh-ijkl @angular/core 1.2 high");
    assert_int_equal(search("CVE-2026-111", "", text), 0);
}

static void test_scan_search__finds_what_a_long_report_keeps_in_short(void **)
{
    char text[200];

    assert_int_equal(search("CVE-2024-11", "", text), 1);
    assert_string_equal(text, "CVE-2024-11 - - unknown");
    assert_int_equal(search("CVE-2024-222", "", text), 1);
    assert_int_equal(search("CVE-2024-1", "", text), 0);
    assert_int_equal(search("CVE-2024-22", "", text), 0);
}

static void test_scan_search__finds_a_package(void **)
{
    char text[200];

    assert_int_equal(search("", "openssl", text), 2);
    assert_int_equal(search("", "@angular/core", text), 1);
    assert_int_equal(search("CVE-2026-2", "openssl", text), 1);
    assert_int_equal(search("CVE-2026-2", "curl", text), 0);
    assert_int_equal(search("", "open", text), 0);
}

static void test_scan_search__looks_quickly_first(void **)
{
    struct scan_query query;
    char longer[SCAN_QUERY_MAX + 2];

    assert_int_equal(scan_query_read(BYTES_LITERAL("CVE-2026-9999"), BYTES_NONE, &query, NULL), OK);
    assert_false(scan_query_may_match(&query, bytes_of_string(report)));
    assert_int_equal(scan_query_read(BYTES_NONE, BYTES_LITERAL("busybox"), &query, NULL), OK);
    assert_false(scan_query_may_match(&query, bytes_of_string(report)));
    assert_int_equal(
        scan_query_read(BYTES_LITERAL("GHSA-7rjr-3q55-vv33"), BYTES_NONE, &query, NULL), OK);
    assert_true(scan_query_may_match(&query, BYTES_LITERAL("\"GHSA-7rjr-3q55-vv33 log4j\"")));
    assert_int_equal(scan_query_read(BYTES_NONE, BYTES_NONE, &query, NULL), ERROR_INVALID);
    memset(longer, 'x', sizeof longer);
    assert_int_equal(scan_query_read(bytes_of(longer, sizeof longer), BYTES_NONE, &query, NULL),
                     ERROR_INVALID);
}

/* The number of entries in the report and among the installed packages. */
static size_t search_installed(const char *package, const char *installed, bool is_cut)
{
    json_t *details = json_loads(report, 0, NULL), *list = json_array();
    struct scan_query query;
    size_t n;

    assert_int_equal(scan_query_read(BYTES_NONE, bytes_of_string(package), &query, NULL), OK);
    query.is_for_installed = true;
    scan_query_match(&query, details, list);
    scan_query_match_installed(&query, bytes_of_string(installed), list);
    /* Another scanner's equal list adds no entry. */
    scan_query_match_installed(&query, bytes_of_string(installed), list);
    n = json_array_size(list);
    assert_int_equal(json_is_true(json_object_get(json_array_get(list, n - 1), "is_cut")), is_cut);
    json_decref(list);
    json_decref(details);
    return n;
}

static void test_scan_search__finds_installed_packages(void **)
{
    struct buffer many;

    assert_int_equal(search_installed("openssl", "openssl\t3.0.1\n", false), 2);
    assert_int_equal(search_installed("org:openssl", "openssl\t3.0.1\nopenssl\t1.1\n", false), 3);
    assert_int_equal(search_installed("log4j", "a:log4j\t2\nlog4j-api\t3\nb\tlog4j\n", false), 1);
    assert_int_equal(search_installed("b:log4j", "a:log4j\t2\n", false), 0);
    assert_int_equal(search_installed("a", "\n\t\t\na\t\n", false), 1);
    assert_int_equal(search_installed("a", "a", false), 1);
    assert_int_equal(search_installed("a", "b\t1\n\t\n", true), 1);
    assert_int_equal(search_installed("a", "\t\n", true), 1);
    buffer_init(&many, 4096);
    for (int i = 0; i < 100; i++) {
        buffer_print(&many, "a\t%d\n", i);
    }
    assert_int_equal(search_installed("a", buffer_string(&many), true), 51);
    buffer_release(&many);
}

static void note_fix(void *data, const struct scan_entry *entry)
{
    json_object_set_new(data, entry->id,
                        json_string(entry->fixed_in != NULL ? entry->fixed_in : ""));
}

static json_t *trivy_entry(unsigned number, const char *severity, const char *fix)
{
    return json_pack("{s:o, s:s, s:s, s:s}", "VulnerabilityID", json_sprintf("CVE-%u", number),
                     "PkgName", "openssl", "Severity", severity, "FixedVersion", fix);
}

static void test_scan_each__has_the_fixed_versions_of_the_most_severe(void **)
{
    json_t *found = json_array(), *details = json_object(), *fixes = json_object();
    json_t *trivy = json_pack("{s:[{s:o}]}", "Results", "Vulnerabilities", found);
    struct refusal refusal = {""};

    for (unsigned i = 100; i < 2100; i++) {
        json_array_append_new(found, trivy_entry(i, "LOW", "1:3.0.12-1~deb12u1"));
    }
    json_array_append_new(found, trivy_entry(1, "HIGH", "3.0.1"));
    json_array_append_new(found, trivy_entry(1, "HIGH", "3.0.1"));
    json_array_append_new(found, trivy_entry(2, "HIGH", ""));
    json_array_append_new(found, trivy_entry(3, "HIGH", "\"3\""));
    json_array_append_new(found, trivy_entry(4, "HIGH", "3.0.4, 3.1.2"));
    assert_int_equal(report_vulnerabilities(trivy, trivy, details, &refusal), OK);
    scan_list_fit(details);
    scan_each(details, note_fix, fixes);
    assert_int_equal(json_object_size(fixes), 2004);
    assert_string_equal(json_member_string(fixes, "CVE-1"), "3.0.1");
    assert_string_equal(json_member_string(fixes, "CVE-2"), "");
    assert_string_equal(json_member_string(fixes, "CVE-3"), "");
    assert_string_equal(json_member_string(fixes, "CVE-4"), "3.0.4, 3.1.2");
    assert_string_equal(json_member_string(fixes, "CVE-100"), "1:3.0.12-1~deb12u1");
    assert_string_equal(json_member_string(fixes, "CVE-2099"), "");
    json_decref(fixes);
    json_decref(details);
    json_decref(trivy);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_scan_search__finds_a_vulnerability_by_any_of_its_names),
        cmocka_unit_test(test_scan_search__finds_what_a_long_report_keeps_in_short),
        cmocka_unit_test(test_scan_search__finds_a_package),
        cmocka_unit_test(test_scan_search__finds_installed_packages),
        cmocka_unit_test(test_scan_search__looks_quickly_first),
        cmocka_unit_test(test_scan_each__has_the_fixed_versions_of_the_most_severe),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
