/* The one form of scan reports: how it is built, read, compared, and converted to the former. */

#include "base/digest.h"
#include "base/json.h"
#include "base/memory.h"
#include "promotion/reports/migrations/former_report.h"
#include "promotion/reports/scan_builder.h"
#include "promotion/reports/scan_match.h"
#include "promotion/reports/scan_report.h"
#include "promotion/reports/severity.h"
#include "tests/lib/quoted_json.h"
#include "tests/lib/test.h"

#include <stdio.h>
#include <stdlib.h>

/* A row has the members of struct reported_package and of struct reported_finding. */
static void add_row(struct scan_builder *builder, const json_t *row)
{
    struct reported_package package = {
        json_member_string(row, "purl"), json_member_string(row, "name"),
        json_member_string(row, "version"), json_object_get(row, "paths"),
        json_member_string(row, "module")};

    if (json_object_get(row, "id") == NULL) {
        scan_builder_add_package(builder, &package);
        return;
    }
    scan_builder_add(
        builder, &package,
        &(struct reported_finding){.id = json_member_string(row, "id"),
                                   .aliases = json_object_get(row, "aliases"),
                                   .severity = severity_of(json_member_string(row, "severity")),
                                   .fixed = json_object_get(row, "fixed"),
                                   .score = json_number_value(json_object_get(row, "score")),
                                   .title = json_member_string(row, "title"),
                                   .url = json_member_string(row, "url")});
}

/* Takes the rows, and returns the summary. The caller releases it and the blob. */
static json_t *build(json_t *rows, struct buffer *blob)
{
    json_t *summary = json_object();
    struct scan_builder builder;

    scan_builder_open(&builder);
    for (size_t i = 0; i < json_array_size(rows); i++) {
        add_row(&builder, json_array_get(rows, i));
    }
    assert_int_equal(scan_builder_close(&builder, blob, summary, NULL), OK);
    json_decref(rows);
    return summary;
}

static struct scan_report *report_of(json_t *rows)
{
    struct scan_report *report;
    struct buffer blob;

    json_decref(build(rows, &blob));
    report = scan_report_open(buffer_view(&blob));
    buffer_release(&blob);
    assert_non_null(report);
    return report;
}

static struct scan_report *report_of_one(const char *quoted)
{
    json_t *row = quoted_json(quoted);

    json_object_update_missing_new(row, quoted_json("{'id': 'CVE-1'}"));
    return report_of(json_pack("[o]", row));
}

static struct scan_report *open_text(const char *quoted)
{
    char *text = quoted_text(quoted);
    struct scan_report *report = scan_report_open(bytes_of_string(text));

    free(text);
    return report;
}

static void expect_texts(struct scan_texts texts, const char *expected)
{
    json_t *joined = scan_texts_joined(texts);

    assert_string_equal(json_is_null(joined) ? "" : json_string_value(joined), expected);
    json_decref(joined);
}

/* --- building --------------------------------------------------------------------------------- */

/* The first three are one finding. */
static const char mixed[] =
    "[{'id': 'GHSA-1', 'aliases': ['CVE-2'], 'purl': 'pkg:pypi/A_b@1', 'name': 'A_b', 'version': "
    "'1', 'paths': 'y', 'severity': 'low', 'fixed': '3', 'title': 'U', 'score': 2},"
    "{'id': 'CVE-2', 'purl': 'pkg:pypi/a-b@1', 'name': 'a-b', 'version': '1', 'paths': ['x'], "
    "'module': 'pkg:golang/m', 'severity': 'high', 'title': 'T', 'score': 7.5, 'url': "
    "'https://a/'},"
    "{'id': 'PYSEC-1', 'aliases': 'CVE-2', 'purl': 'pkg:pypi/a-b@1', 'name': 'a-b', 'version': "
    "'1', 'fixed': ['2', '3']},"
    "{'id': 'CVE-1', 'name': 'c', 'version': '1:2', 'severity': 'low'}, {'name': 'sound'}]";

static void test_builder__merges_equal_findings(void **)
{
    struct scan_report *report = report_of(quoted_json(mixed));
    const struct scan_finding *worst = &report->findings[0];

    assert_int_equal(report->n_findings, 2);
    assert_int_equal(report->n_packages, 3);
    assert_false(report->is_partial);
    expect_texts(worst->ids, "CVE-2, GHSA-1, PYSEC-1");
    expect_texts(worst->fixed, "2, 3");
    assert_true(worst->is_fixable);
    assert_string_equal(severity_names[worst->severity], "high");
    assert_float_equal(worst->score, 7.5, 0.01);
    assert_string_equal(worst->title, "T");
    assert_string_equal(worst->url, "https://a/");
    expect_texts(worst->package->purls, "pkg:pypi/A_b@1, pkg:pypi/a-b@1");
    expect_texts(worst->package->paths, "x, y");
    assert_string_equal(worst->package->modules.first, "");
    assert_false(report->findings[1].is_fixable);
    assert_string_equal(report->findings[1].package->version, "1:2");
    scan_report_close(report);
}

static void test_builder__puts_the_common_name_first_if_a_scanner_used_it(void **)
{
    struct scan_report *report =
        report_of(quoted_json("[{'id': 'ALAS-1', 'aliases': 'CVE-2'}, {'id': 'CVE-2'}]"));

    assert_int_equal(report->n_findings, 1);
    expect_texts(report->findings[0].ids, "CVE-2, ALAS-1");
    scan_report_close(report);
}

static void test_builder__gives_one_blob_for_every_order(void **)
{
    struct buffer first, blob;
    json_t *summary = build(quoted_json(mixed), &first);
    struct digest stated, digest;

    for (size_t order = 0; order < 120; order++) {
        json_t *left = quoted_json(mixed), *rows = json_array();

        for (size_t rest = order, n = json_array_size(left); n > 0; rest /= n--) {
            json_array_append(rows, json_array_get(left, rest % n));
            json_array_remove(left, rest % n);
        }
        json_decref(build(rows, &blob));
        assert_string_equal(buffer_string(&blob), buffer_string(&first));
        buffer_release(&blob);
        json_decref(left);
    }
    digest_of(DIGEST_SHA256, buffer_view(&first), &digest);
    assert_true(scan_summary_report(summary, &stated));
    assert_true(digest_equal(&stated, &digest));
    assert_int_equal(scan_summary_count(summary, severity_of("high"), true), 1);
    assert_int_equal(scan_summary_count(summary, severity_of("low"), false), 1);
    assert_int_equal(scan_summary_count(summary, severity_of("low"), true), 0);
    json_decref(summary);
    buffer_release(&first);
}

static void test_builder__keeps_only_usable_titles_scores_and_links(void **)
{
    static const char *const rows[] = {
        "{'url': 'http://a/'}",      "{'url': 'javascript:alert(1)//https://'}",
        "{'url': ' https://a/'}",    "{'url': 'https://'}",
        "{'url': 'https://a/\\nb'}", "{'url': 'https://\\u0430.example/'}",
        "{'score': 10.1}",           "{'score': -1}"};
    struct scan_report *report;
    char text[401] = "https://";

    for (size_t i = 0; i < COUNT(rows); i++) {
        report = report_of_one(rows[i]);
        assert_row_equal(
            rows[i], report->findings[0].url[0] != '\0' || report->findings[0].score != 0, false);
        scan_report_close(report);
    }
    memset(text + 8, 'a', sizeof text - 9);
    report = report_of(
        json_pack("[{s:s, s:s, s:s+}]", "id", "X", "url", text, "title", "a\n\u00e4", text));
    assert_string_equal(report->findings[0].url, "");
    assert_memory_equal(report->findings[0].title, "a \u00e4https", 9);
    assert_in_range(strlen(report->findings[0].title), 100, 160);
    assert_true(bytes_ends_with(bytes_of_string(report->findings[0].title), BYTES_LITERAL("...")));
    scan_report_close(report);
}

static void test_builder__adds_an_installed_package_only_if_it_is_new(void **)
{
    json_t *summary = json_object();
    struct scan_builder builder;
    struct scan_report *report;
    struct buffer blob;

    scan_builder_open(&builder);
    builder.nothing = "no packages";
    scan_builder_add(&builder, &(struct reported_package){"pkg:deb/debian/a@2", "a", "1:2"},
                     &(struct reported_finding){.id = "CVE-1"});
    scan_builder_add_installed(&builder, "a", "2");
    scan_builder_add_installed(&builder, "a", "3");
    assert_int_equal(scan_builder_close(&builder, &blob, summary, NULL), OK);
    assert_quoted_members("summary", summary, "{'nothing': null}");
    report = scan_report_open(buffer_view(&blob));
    assert_int_equal(report->n_packages, 2);
    scan_report_close(report);
    buffer_release(&blob);
    json_decref(summary);
}

/* Add n packages whose names have a MiB each. */
static enum error build_large(size_t n, bool are_equal)
{
    constexpr size_t size = 1024 * 1024;
    char *name = memory_zero(size + 1);
    json_t *summary = json_object();
    struct scan_builder builder;
    struct buffer blob;
    enum error error;

    scan_builder_open(&builder);
    memset(name, 'a', size);
    for (size_t i = 0; i < n; i++) {
        name[i] = are_equal ? 'a' : 'b';
        scan_builder_add_package(&builder, &(struct reported_package){.name = name});
    }
    error = scan_builder_close(&builder, &blob, summary, NULL);
    assert_int_equal(json_object_size(summary) > 0, error == OK);
    buffer_release(&blob);
    json_decref(summary);
    free(name);
    return error;
}

static void test_builder__refuses_a_large_report_whole(void **)
{
    assert_int_equal(build_large((SCAN_REPORT_MAX >> 20) - 1, false), OK);
    assert_int_equal(build_large(SCAN_REPORT_MAX >> 20, false), ERROR_TOO_LARGE);
    assert_int_equal(build_large(2 * SCAN_REPORT_MAX >> 20, true), ERROR_TOO_LARGE);
}

static void test_builder__refuses_too_many_findings_at_once(void **)
{
    struct scan_builder builder;
    struct buffer blob;
    char id[24];

    scan_builder_open(&builder);
    for (size_t i = 0; i <= SCAN_FINDINGS_MAX; i++) {
        assert_false(scan_builder_has_failed(&builder));
        snprintf(id, sizeof id, "%zu", i);
        scan_builder_add(&builder, &(struct reported_package){},
                         &(struct reported_finding){.id = id});
    }
    assert_true(scan_builder_has_failed(&builder));
    assert_int_equal(scan_builder_close(&builder, &blob, NULL, NULL), ERROR_TOO_LARGE);
    buffer_release(&blob);
}

static void test_builder__cuts_none_of_20000_findings(void **)
{
    json_t *rows = json_array();
    struct scan_report *report;

    for (int i = 0; i < 20'000; i++) {
        json_array_append_new(rows,
                              json_pack("{s:o, s:o, s:s, s:s}", "id", json_sprintf("CVE-%d", i),
                                        "name", json_sprintf("p%d", i / 10), "severity",
                                        i == 12'345 ? "critical" : "low", "fixed", "2"));
    }
    report = report_of(rows);
    assert_int_equal(report->n_findings, 20'000);
    assert_string_equal(report->findings[0].package->name, "p1234");
    expect_texts(report->findings[19'999].fixed, "2");
    scan_report_close(report);
}

static void test_report__refuses_a_malformed_blob(void **)
{
#define WITH(finding) "{'findings':[" finding "],'packages':[{'name':'','version':''}]}"
    static const char *const texts[] = {"",
                                        "[]",
                                        "{}",
                                        "{'findings':[",
                                        "{'findings':[],'packages':[{}]}",
                                        WITH("7"),
                                        WITH("{'package':0}"),
                                        WITH("{'ids':[''],'package':0}"),
                                        WITH("{'ids':['X']}"),
                                        WITH("{'ids':['X'],'package':1}"),
                                        WITH("{'ids':['X'],'package':-1}"),
                                        WITH("{'ids':['X'],'package':null}"),
                                        "{'vulnerabilities':[{'id':'X'}]}",
                                        "{'vulnerabilities':{'low':{'fixable':[7]}}}"};
    struct scan_report *report = open_text(WITH("{'ids':['X'],'package':0}"));

    assert_non_null(report);
    scan_report_close(report);
    for (size_t i = 0; i < COUNT(texts); i++) {
        assert_row_equal(texts[i], open_text(texts[i]) == NULL, true);
    }
}

/* --- matching --------------------------------------------------------------------------------- */

static bool is_same(const char *a, const char *b, enum scan_likeness likeness)
{
    struct scan_report *first = report_of_one(a), *second = report_of_one(b);
    json_t *set = json_object();
    bool is_found;

    scan_set_put(set, first->findings, likeness, json_true());
    is_found = scan_set_find(set, second->findings, likeness) != NULL;
    json_decref(set);
    scan_report_close(second);
    scan_report_close(first);
    return is_found;
}

static void test_match__tells_which_findings_are_the_same(void **)
{
    static const struct {
        const char *a, *b;
        bool by_version, by_package;
    } rows[] = {{"{'purl': 'pkg:npm/a@1', 'name': 'a'}",
                 "{'purl': 'pkg:deb/debian/a@1', 'name': 'a'}", false, false},
                {"{'purl': 'pkg:npm/a@1'}", "{'purl': 'pkg:npm/a@2'}", false, true},
                {"{'purl': 'pkg:golang/A/b@v1'}", "{'purl': 'pkg:golang/a/b@1'}", true, true},
                {"{'purl': 'pkg:rpm/x/a@2?epoch=1'}", "{'purl': 'pkg:rpm/x/a@1%3A2?arch=i686'}",
                 true, true},
                {"{'purl': 'pkg:rpm/x/a@2?epoch=1'}", "{'purl': 'pkg:rpm/x/a@2'}", false, true},
                {"{'purl': 'pkg:rpm/x/a@1:2', 'name': 'a', 'version': '1:2'}",
                 "{'name': 'a', 'version': '2'}", true, true},
                {"{'name': 'a'}", "{'name': 'b'}", false, false},
                {"{'id': 'GHSA-1', 'aliases': 'cve-1'}", "{}", true, true},
                {"{'id': 'RHSA-1', 'aliases': 'CVE-1'}", "{'id': 'RHSA-1', 'aliases': 'CVE-2'}",
                 false, false},
                {"{'id': 'RHSA-1', 'aliases': ['CVE-1', 'CVE-2']}", "{}", false, false}};

    for (size_t i = 0; i < COUNT(rows); i++) {
        assert_row_equal(rows[i].a, is_same(rows[i].a, rows[i].b, SAME_VERSION),
                         rows[i].by_version);
        assert_row_equal(rows[i].a, is_same(rows[i].b, rows[i].a, SAME_VERSION),
                         rows[i].by_version);
        assert_row_equal(rows[i].a, is_same(rows[i].a, rows[i].b, SAME_PACKAGE),
                         rows[i].by_package);
    }
}

static void test_match__tells_which_packages_a_statement_is_about(void **)
{
    static const struct {
        const char *package, *wanted;
        bool is_sure, is_possible;
    } rows[] = {{"{'purl': 'pkg:npm/a@1', 'name': 'a'}", "a", true, true},
                {"{'purl': 'pkg:npm/a@1', 'name': 'a'}", "pkg:npm/a", true, true},
                {"{'purl': 'pkg:npm/a@1', 'name': 'a'}", "pkg:npm/a@2", false, false},
                {"{'purl': 'pkg:npm/a@1', 'name': 'a'}", "pkg:deb/debian/a", false, false},
                {"{'purl': 'pkg:npm/a@1', 'name': 'a'}", "pkg:npm/%40acme/a", false, false},
                {"{'purl': 'pkg:npm/a'}", "pkg:npm/a@1", false, true},
                {"{'purl': 'pkg:pypi/a_b@1'}", "pkg:pypi/A-b@1", true, true},
                {"{'purl': 'pkg:deb/d/a@2?epoch=1'}", "pkg:deb/d/a@1:2", true, true},
                {"{'purl': 'pkg:deb/d/a@2?epoch=1'}", "pkg:deb/d/a@3:2", false, false},
                {"{'purl': 'pkg:deb/d/a@2', 'version': '1:2'}", "pkg:deb/d/a@1:2", true, true},
                {"{'purl': 'pkg:deb/d/a@2', 'version': '1:2'}", "pkg:deb/d/a@3:2", false, false},
                {"{'purl': 'pkg:deb/d/a?arch=i386'}", "pkg:deb/d/a?arch=amd64", false, false},
                {"{'purl': 'pkg:deb/d/a'}", "pkg:deb/d/a?arch=amd64", false, true},
                {"{'purl': 'pkg:deb/d/a?distro=d-12.5'}", "pkg:deb/d/a?distro=d-12", true, true},
                {"{'purl': 'pkg:deb/d/a?distro=d-12'}", "pkg:deb/d/a?distro=d-1", false, false},
                {"{'name': 'a', 'version': '1:2'}", "pkg:deb/debian/a@2", true, true},
                {"{'name': 'g:a'}", "pkg:maven/g/a", true, true},
                {"{'name': 'a'}", "pkg:npm/%40acme/a", false, true},
                {"{}", "pkg:npm/a", false, true},
                {"{'name': 'a'}", "pkg:", false, false},
                {"{'name': 'a', 'version': '1:2'}", "a@1:2", true, true},
                {"{'name': 'a', 'version': '1:2'}", "a@2", true, true},
                {"{'name': 'a', 'version': '1:2'}", "a@3:2", false, false},
                {"{'name': 'a', 'version': '2.1'}", "a@2", false, false},
                {"{'name': 'a', 'version': '2'}", "ab@2", false, false},
                {"{'name': 'a', 'version': '2'}", "a@", false, false},
                {"{'name': 'a'}", "a@2", false, true},
                {"{'name': '@scope/x', 'version': '2'}", "@scope/x", true, true},
                {"{'name': '@scope/x', 'version': '2'}", "@scope/x@2", true, true},
                {"{'name': 'openssl@3', 'version': '3.1'}", "openssl@3", true, true},
                {"{}", "@scope/x", false, false}};

    for (size_t i = 0; i < COUNT(rows); i++) {
        struct scan_report *report = report_of_one(rows[i].package);

        assert_row_equal(rows[i].wanted,
                         scan_package_matches(report->packages, rows[i].wanted, DOUBT_EXCLUDES),
                         rows[i].is_sure);
        assert_row_equal(rows[i].wanted,
                         scan_package_matches(report->packages, rows[i].wanted, DOUBT_INCLUDES),
                         rows[i].is_possible);
        scan_report_close(report);
    }
}

static void test_match__exempts_a_package_only_for_all_its_architectures(void **)
{
    struct scan_report *report = report_of(
        quoted_json("[{'purl': 'pkg:deb/d/a?arch=i386'}, {'purl': 'pkg:deb/d/a?arch=amd64'}]"));

    assert_int_equal(report->n_packages, 1);
    assert_false(scan_package_matches(report->packages, "pkg:deb/d/a?arch=amd64", DOUBT_EXCLUDES));
    assert_true(scan_package_matches(report->packages, "pkg:deb/d/a?arch=amd64", DOUBT_INCLUDES));
    assert_true(scan_package_matches(report->packages, "pkg:deb/d/a", DOUBT_EXCLUDES));
    scan_report_close(report);
}

/* data: an object that says for some IDs whether they are exempt. */
static enum scan_verdict ask(void *data, struct scan_texts ids, const struct scan_package *)
{
    SCAN_TEXT_FOR_EACH (id, ids) {
        if (json_object_get(data, id) != NULL) {
            return json_is_true(json_object_get(data, id)) ? VERDICT_EXEMPT : VERDICT_AFFECTED;
        }
    }
    return VERDICT_SILENT;
}

static void test_match__exempts_an_advisory_only_for_all_its_cves(void **)
{
    static const char one[] = "{'id': 'DSA-1', 'aliases': 'CVE-1'}";
    static const char two[] = "{'id': 'DSA-1', 'aliases': ['CVE-1', 'CVE-2']}";
    static const struct {
        const char *finding, *statements;
        bool is_exempt;
    } rows[] = {{one, "{}", false},
                {one, "{'CVE-1': true}", true},
                {two, "{'CVE-1': true}", false},
                {two, "{'CVE-1': true, 'CVE-2': true}", true},
                {two, "{'DSA-1': true}", true},
                {two, "{'DSA-1': false, 'CVE-1': true, 'CVE-2': true}", false}};

    for (size_t i = 0; i < COUNT(rows); i++) {
        struct scan_report *report = report_of_one(rows[i].finding);
        json_t *statements = quoted_json(rows[i].statements);

        assert_row_equal(rows[i].statements,
                         scan_finding_is_exempt(report->findings, ask, statements),
                         rows[i].is_exempt);
        assert_true(scan_finding_has_id(report->findings, "cve-1"));
        assert_false(scan_finding_has_id(report->findings, "CVE-3"));
        json_decref(statements);
        scan_report_close(report);
    }
}

/* --- the former form -------------------------------------------------------------------------- */

static void test_former__is_read_as_tables(void **)
{
    struct scan_report *report =
        open_text("{'vulnerabilities': {'high': {'fixable': ['GHSA-1 @acme/a'], 'unfixable': "
                  "['CVE-2 b']}, 'medium': {'unfixable': ['CVE-2 b@2']}, 'low': {'fixable': 4012, "
                  "'unfixable': ['CVE-3']}}, 'aliases': {'GHSA-1': ['CVE-1']}, 'fixes': {'high': "
                  "['1.1']}, 'versions': {'@acme/a': ['1'], 'b': ['1', '2']}}");
    const struct scan_finding *findings = report->findings;

    assert_true(report->is_partial);
    assert_int_equal(report->n_findings, 4);
    expect_texts(findings[0].ids, "GHSA-1, CVE-1");
    expect_texts(findings[0].fixed, "1.1");
    assert_string_equal(findings[0].package->name, "@acme/a");
    assert_string_equal(findings[0].package->version, "1");
    assert_string_equal(findings[1].package->version, "");
    assert_string_equal(findings[2].package->version, "2");
    assert_string_equal(findings[3].package->name, "");
    scan_report_close(report);
}

static const char for_former[] =
    "[{'id': 'GHSA-1', 'aliases': 'CVE-1', 'name': 'a', 'version': '1', 'severity': 'low', "
    "'fixed': ['2', '3'], 'purl': 'pkg:deb/d/a@1?arch=i386', 'module': 'pkg:golang/m'},"
    "{'id': 'CVE-2', 'name': 'b', 'version': '1', 'severity': 'low', 'module': 'pkg:golang/m'},"
    "{'id': 'CVE-2', 'name': 'b', 'version': '2', 'severity': 'low'}, {'name': 'c', 'version': "
    "'1'}]";

static void test_former__is_written_and_read_again(void **)
{
    struct buffer blob;
    json_t *details = build(quoted_json(for_former), &blob);
    struct scan_report *report;

    former_report_write(buffer_view(&blob), 1000, details);
    assert_quoted_members("details", details,
                          "{'report': null, 'truncated': null, 'aliases': {'GHSA-1': ['CVE-1']}, "
                          "'fixes': {'low': ['2, 3']}, 'versions': {'a': ['1'], 'b': ['1', '2']}, "
                          "'modules': {'a': ['pkg:golang/m']}, 'arch': 'i386'}");
    assert_quoted_members("lists", json_object_get(details, "vulnerabilities"),
                          "{'high': {'fixable': [], 'unfixable': []}, 'low': {'fixable': ['GHSA-1 "
                          "a'], 'unfixable': ['CVE-2 b@1', 'CVE-2 b@2']}}");
    assert_int_equal(scan_summary_count(details, severity_of("low"), false), 2);
    buffer_clear(&blob);
    json_write(&blob, details);
    report = scan_report_open(buffer_view(&blob));
    assert_false(report->is_partial);
    assert_int_equal(report->n_findings, 3);
    assert_string_equal(report->findings[2].package->version, "2");
    scan_report_close(report);
    json_decref(details);
    buffer_release(&blob);
}

static void test_former__keeps_only_the_counts_of_a_long_report(void **)
{
    struct buffer blob;
    json_t *details = build(quoted_json(for_former), &blob);
    struct digest digest;

    former_report_write(buffer_view(&blob), 100, details);
    assert_false(scan_summary_report(details, &digest));
    assert_true(json_is_true(json_object_get(details, "truncated")));
    assert_quoted_members("lists", json_object_get(details, "vulnerabilities"),
                          "{'low': {'fixable': 1, 'unfixable': 2}}");
    json_decref(details);
    buffer_release(&blob);
}

static void test_former__names_the_modules_of_a_package_once(void **)
{
    json_t *rows = json_array(), *details;
    struct buffer blob;

    for (int i = 0; i < 100; i++) {
        json_array_append_new(rows,
                              json_pack("{s:o, s:s, s:o}", "id", json_sprintf("CVE-%d", i), "name",
                                        "stdlib", "module", json_sprintf("pkg:golang/m%d", i)));
    }
    details = build(rows, &blob);
    former_report_write(buffer_view(&blob), SCAN_REPORT_MAX, details);
    assert_int_equal(
        json_array_size(json_object_get(json_object_get(details, "modules"), "stdlib")), 100);
    json_decref(details);
    buffer_release(&blob);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_builder__merges_equal_findings),
        cmocka_unit_test(test_builder__puts_the_common_name_first_if_a_scanner_used_it),
        cmocka_unit_test(test_builder__gives_one_blob_for_every_order),
        cmocka_unit_test(test_builder__keeps_only_usable_titles_scores_and_links),
        cmocka_unit_test(test_builder__adds_an_installed_package_only_if_it_is_new),
        cmocka_unit_test(test_builder__refuses_a_large_report_whole),
        cmocka_unit_test(test_builder__refuses_too_many_findings_at_once),
        cmocka_unit_test(test_builder__cuts_none_of_20000_findings),
        cmocka_unit_test(test_report__refuses_a_malformed_blob),
        cmocka_unit_test(test_match__tells_which_findings_are_the_same),
        cmocka_unit_test(test_match__tells_which_packages_a_statement_is_about),
        cmocka_unit_test(test_match__exempts_a_package_only_for_all_its_architectures),
        cmocka_unit_test(test_match__exempts_an_advisory_only_for_all_its_cves),
        cmocka_unit_test(test_former__is_read_as_tables),
        cmocka_unit_test(test_former__is_written_and_read_again),
        cmocka_unit_test(test_former__keeps_only_the_counts_of_a_long_report),
        cmocka_unit_test(test_former__names_the_modules_of_a_package_once),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
