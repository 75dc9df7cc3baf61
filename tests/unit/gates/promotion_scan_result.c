/* What scan workers sign is read back as it was, and nothing else is. */

#include "base/json.h"
#include "base/memory.h"
#include "promotion/evidence/report.h"
#include "promotion/evidence/scan_result.h"
#include "promotion/reports/scan_builder.h"
#include "promotion/reports/scan_gaps.h"
#include "promotion/reports/scan_report.h"
#include "promotion/reports/severity.h"
#include "promotion/scans/migrations/former_result.h"
#include "tests/lib/catalog_fixture.h"
#include "tests/lib/quoted_json.h"

#include <string.h>

#define OF_TRIVY(list)                                                                             \
    "{\"SchemaVersion\":2,\"Results\":[{\"Class\":\"os-pkgs\",\"Vulnerabilities\":[" list "]}]}"
#define FOUND(id, severity, fix)                                                                   \
    "{\"VulnerabilityID\":\"" id "\",\"Severity\":\"" severity "\",\"FixedVersion\":\"" fix "\","  \
    "\"PkgName\":\"libssl3\",\"InstalledVersion\":\"3.0\",\"VendorIDs\":[\"DSA-1\"],"              \
    "\"PkgIdentifier\":{\"PURL\":\"pkg:deb/debian/libssl3@3.0?arch=arm64\"},"                      \
    "\"Description\":\"long\"}"
#define ONE FOUND("CVE-1", "HIGH", "3.1")
#define TWO FOUND("CVE-2", "HIGH", "3.2")

static const char of_grype[] =
    "{\"distro\":{\"name\":\"debian\"},\"matches\":[{\"relatedVulnerabilities\":[{\"id\":\"CVE-1\"}"
    "],\"vulnerability\":{\"id\":\"GHSA-1\",\"severity\":\"Low\",\"description\":\"long\","
    "\"advisories\":[{\"id\":\"DSA-1\"}],\"fix\":{\"state\":\"fixed\",\"versions\":[\"3.1\"]}},"
    "\"artifact\":{\"name\":\"libssl3\",\"version\":\"3.0\","
    "\"purl\":\"pkg:deb/debian/libssl3@3.0?arch=arm64\"}}]}";

static struct scan_run run_of(const char *tool)
{
    return (struct scan_run){.subject = digest_of_text("image"),
                             .tool = tool,
                             .tool_version = "0.70.0",
                             .finished_ms = 2000000,
                             .database_ms = 1000000,
                             .system = "debian 12.1",
                             .n_packages = 103,
                             .packages = digest_of_text("list")};
}

static json_t *statement_of(struct scan_run run, const char *text)
{
    json_t *report = json_loads(text, 0, NULL), *statement;

    assert_non_null(report);
    run.report = report;
    statement = scan_result_statement(&run);
    json_decref(report);
    return statement;
}

static enum error reduce(struct scan_run run, const char *report, struct scan_reduced *out)
{
    const struct digest image = digest_of_text("image");
    json_t *statement = statement_of(run, report);
    struct reason why;
    enum error error = scan_result_read(statement, &image, out, &why);

    json_decref(statement);
    return error;
}

/* The blob and the summary of a report as an attached one gets them. The caller owns both. */
static json_t *read_whole(const json_t *report, struct buffer *blob)
{
    json_t *summary = json_object();
    struct scan_builder builder;

    scan_builder_open(&builder);
    report_vulnerabilities(NULL, report, &builder, summary);
    assert_int_equal(scan_builder_close(&builder, blob, summary, NULL), OK);
    return summary;
}

/* A title ends between its characters of two and of four bytes. */
#define FORTY "0123456789 123456789 123456789 123456789"
#define LONG                                                                                       \
    FORTY FORTY FORTY "0123456789 123456789 123456789 1234567\xc3\xa4\xf0\x9f\x90\x9b" FORTY       \
                      "unread"

/* They have each member that the tools write for a finding. */
static const char full_of_trivy[] =
    "{'SchemaVersion': 2, 'ArtifactName': 'unread', 'Results': [{'Target': 'usr/bin/shop', "
    "'Class': 'lang-pkgs', 'Type': 'gobinary', 'Packages': [{'ID': 'unread', 'Name': "
    "'shop.example/web', "
    "'Version': 'v1.0.0', 'Relationship': 'root', 'DependsOn': ['unread'], "
    "'Identifier': {'PURL': 'pkg:golang/shop.example/web@v1.0.0', 'UID': 'unread'}}], "
    "'Vulnerabilities': [{'VulnerabilityID': 'CVE-1', 'VendorIDs': ['GHSA-1'], 'PkgName': "
    "'stdlib', "
    "'PkgIdentifier': {'PURL': 'pkg:golang/stdlib@v1.22.0'}, 'InstalledVersion': 'v1.22.0', "
    "'FixedVersion': '1.21.9, 1.22.2', 'Status': 'fixed', 'Layer': {'DiffID': 'unread'}, "
    "'SeveritySource': 'bitnami', 'PrimaryURL': 'https://a.example/1', 'Description': '" LONG "', "
    "'Severity': 'HIGH', 'CweIDs': ['unread'], 'VendorSeverity': {'nvd': 3}, 'References': "
    "['unread'], "
    "'CVSS': {'nvd': {'V2Score': 5}, 'bitnami': {'V3Score': 7.5}}}]}, "
    "{'Target': 'Java', 'Class': 'lang-pkgs', 'Type': 'jar', 'Packages': [{'Name': 'shop:cart', "
    "'Version': '1', 'FilePath': 'app/cart.jar', 'Identifier': {'PURL': "
    "'pkg:maven/shop/cart@1'}}], "
    "'Vulnerabilities': [{'VulnerabilityID': 'CVE-2', 'PkgName': 'org.yaml:snakeyaml', "
    "'PkgPath': 'app/yaml.jar', 'InstalledVersion': '1.30', 'Title': 'A flaw', 'Severity': "
    "'UNKNOWN', "
    "'VendorSeverity': {'ghsa': 2}, 'CVSS': {'ghsa': {'V3Vector': "
    "'CVSS:3.1/AV:N/AC:L/PR:N/UI:N/S:U/C:H/I:H/A:H'}}}, {'VulnerabilityID': 'CVE-3', "
    "'VendorSeverity': {'ghsa': 2}}]}, "
    "{'Target': 'web (redhat 9)', 'Class': 'os-pkgs', 'Type': 'redhat', 'Packages': [{'Name': "
    "'zlib', "
    "'Epoch': 1, 'Version': '1.2', 'Release': '3.el9'}]}]}";
static const char full_of_grype[] =
    "{'distro': {'name': 'debian', 'idLike': ['unread']}, 'source': {'type': 'unread'}, 'matches': "
    "["
    "{'vulnerability': {'id': 'GHSA-1', 'dataSource': 'https://a.example/1', 'severity': "
    "'Unknown', "
    "'urls': ['unread'], 'cvss': [], 'epss': [{'cve': 'unread'}], 'risk': 0.1, "
    "'fix': {'versions': ['1.21.9', '1.22.2'], 'state': 'fixed'}, "
    "'advisories': [{'id': 'DSA-1', 'link': 'unread'}]}, "
    "'relatedVulnerabilities': [{'id': 'CVE-1', 'severity': 'High', 'description': '" LONG "', "
    "'cvss': [{'version': '2.0', 'metrics': {'baseScore': 5}}, "
    "{'version': '3.1', 'metrics': {'baseScore': 7.5, 'impactScore': 3}}]}], "
    "'matchDetails': [{'type': 'unread'}], 'artifact': {'id': 'unread', 'name': 'stdlib', "
    "'version': 'go1.22.0', 'type': 'go-module', 'purl': 'pkg:golang/stdlib@1.22.0', 'cpes': "
    "['unread'], "
    "'locations': [{'path': '/usr/bin/shop', 'layerID': 'unread'}], "
    "'metadata': {'mainModule': 'shop.example/web', 'h1Digest': 'unread'}}}, "
    "{'vulnerability': {'id': 'CVE-2', 'severity': 'Low', 'description': 'A flaw', "
    "'cvss': [{'version': '3.1', 'metrics': {'baseScore': 2.5}}], 'fix': {'state': 'wont-fix'}}, "
    "'artifact': {'name': 'snakeyaml', 'version': '1.30', 'type': 'java-archive', 'locations': "
    "[{'path': '/app.jar', 'accessPath': '/app.jar'}], 'metadata': {'virtualPath': "
    "'/app.jar:yaml.jar'}}}]}";

static void test_scan_result__the_trimmed_report_has_the_findings_of_the_whole(void **)
{
    static const char *const cases[][2] = {{"trivy", full_of_trivy}, {"grype", full_of_grype}};

    for (size_t i = 0; i < 2; i++) {
        struct scan_run run = run_of(cases[i][0]);
        json_t *report = quoted_json(cases[i][1]), *statement;
        struct scan_reduced result;
        struct buffer whole;
        char *text;

        run.report = report;
        statement = scan_result_statement(&run);
        text = json_dumps(statement, 0);
        assert_null(strstr(text, "unread"));
        assert_int_equal(scan_result_read(statement, &run.subject, &result, NULL), OK);
        assert_string_equal(result.tool, cases[i][0]);
        assert_string_equal(result.tool_version, "0.70.0");
        assert_string_equal(result.system, "debian 12.1");
        assert_true(result.database_ms == 1000000 && result.n_packages == 103);
        assert_true(digest_equal(&result.packages, &run.packages));
        json_decref(read_whole(report, &whole));
        assert_string_equal(buffer_string(&result.report), buffer_string(&whole));
        for (const char *const *part =
                 (const char *const[]){"usr/bin/shop", "shop.example/web", FORTY, "7.5",
                                       "https://a.example/1", "1.21.9", "1.22.2", NULL};
             *part != NULL; part++) {
            assert_non_null(strstr(buffer_string(&whole), *part));
        }
        free(text);
        buffer_release(&whole);
        scan_reduced_release(&result);
        json_decref(statement);
        json_decref(report);
    }
}

static bool has_findings_of_one_and_two(struct scan_run run, const char *report)
{
    struct scan_reduced first, second;

    assert_int_equal(reduce(run_of("trivy"), OF_TRIVY(ONE "," TWO), &first), OK);
    assert_int_equal(reduce(run, report, &second), OK);
    scan_reduced_release(&first);
    scan_reduced_release(&second);
    return digest_equal(&first.fingerprint, &second.fingerprint);
}

static void test_scan_result__the_fingerprint_is_of_the_findings_alone(void **)
{
    struct scan_run later = run_of("trivy");

    later.database_ms += 5000;
    later.finished_ms += 5000;
    assert_true(has_findings_of_one_and_two(later, OF_TRIVY(TWO "," ONE)));
    assert_false(has_findings_of_one_and_two(later, OF_TRIVY(ONE)));
    assert_false(
        has_findings_of_one_and_two(later, OF_TRIVY(ONE "," FOUND("CVE-2", "LOW", "3.2"))));
    assert_false(has_findings_of_one_and_two(later, OF_TRIVY(ONE "," FOUND("CVE-2", "HIGH", "4"))));
    later.nothing = "the database does not know debian 13";
    assert_false(has_findings_of_one_and_two(later, OF_TRIVY(ONE "," TWO)));
}

static void test_scan_result__gaps_are_part_of_the_fingerprint(void **)
{
    json_t *gaps = json_array();
    struct scan_run run = run_of("trivy");
    struct scan_reduced whole, incomplete;

    run.gaps = gaps;
    assert_false(has_findings_of_one_and_two(run, OF_TRIVY(ONE "," TWO)));
    assert_int_equal(reduce(run, OF_TRIVY(ONE), &whole), OK);
    scan_gaps_add(gaps, SCAN_GAP_UNREAD_SYSTEM, "no packages");
    assert_int_equal(reduce(run, OF_TRIVY(ONE), &incomplete), OK);
    assert_int_equal(scan_gaps_of(whole.summary, true), 0);
    assert_int_equal(scan_gaps_of(incomplete.summary, true), SCAN_GAP_BIT(SCAN_GAP_UNREAD_SYSTEM));
    assert_false(digest_equal(&whole.fingerprint, &incomplete.fingerprint));
    scan_reduced_release(&whole);
    scan_reduced_release(&incomplete);
    json_array_append_new(gaps, json_pack("{s:s}", "reason", "of_a_later_version"));
    assert_int_equal(reduce(run, OF_TRIVY(ONE), &whole), ERROR_INVALID);
    json_decref(gaps);
}

static void test_report__keeps_the_end_of_life_that_it_admits(void **)
{
    static const char *const reports[] = {
        "{\"SchemaVersion\":2,\"Metadata\":{\"OS\":{\"Family\":\"debian\",\"EOSL\":true}}}",
        "{\"matches\":[],\"alertsByPackage\":[{\"alerts\":[{\"type\":\"distro-eol\"}]}]}",
        OF_TRIVY(ONE)};

    for (size_t i = 0; i < 3; i++) {
        json_t *report = json_loads(reports[i], 0, NULL), *details;
        struct buffer blob;

        details = read_whole(report, &blob);
        buffer_release(&blob);
        assert_int_equal(scan_gaps_of(details, false),
                         i < 2 ? SCAN_GAP_BIT(SCAN_GAP_END_OF_LIFE) : 0);
        json_decref(details);
        json_decref(report);
    }
}

static void test_scan_result__without_packages_it_is_about_nothing(void **)
{
    struct scan_run run = run_of("trivy");
    struct scan_reduced result;

    run.n_packages = 0;
    run.system = "evil\x1b[2J";
    assert_int_equal(reduce(run, OF_TRIVY(""), &result), OK);
    assert_non_null(json_member_string(result.summary, "nothing"));
    assert_string_equal(result.system, "evil?[2J");
    scan_reduced_release(&result);
}

static void test_scan_result__packages_without_a_system_are_something(void **)
{
    struct scan_reduced result;

    assert_int_equal(
        reduce(run_of("grype"), "{\"distro\":{\"name\":\"\"},\"matches\":[]}", &result), OK);
    assert_null(json_object_get(result.summary, "nothing"));
    scan_reduced_release(&result);
}

static void test_scan_result__other_images_and_reports_are_refused(void **)
{
    struct scan_run run = run_of("trivy");
    struct scan_reduced result;

    assert_int_equal(reduce(run, "{}", &result), ERROR_INVALID);
    assert_int_equal(reduce(run, "[]", &result), ERROR_INVALID);
    assert_int_equal(reduce(run, of_grype, &result), ERROR_INVALID);
    assert_int_equal(reduce(run, OF_TRIVY("{}"), &result), ERROR_INVALID);
    run.subject = digest_of_text("another");
    assert_int_equal(reduce(run, OF_TRIVY(ONE), &result), ERROR_DENIED);
    assert_null(result.summary);
}

static void test_scan_result__every_changed_byte_of_an_envelope_is_refused(void **)
{
    struct scan_unchanged image = {digest_of_text("image"), digest_of_text("findings")};
    struct scan_unchanged_list same = {"0.70.0", 1000000, &image, 1};
    json_t *statement = scan_same_statement(&same), *read;
    uint8_t private_key[SIGNATURE_KEY_SIZE], public_key[SIGNATURE_KEY_SIZE];
    const struct bytes key = bytes_of(public_key, sizeof public_key);
    struct buffer text;
    struct reason why;

    signature_make_key(private_key, public_key);
    buffer_init(&text, SCAN_ENVELOPE_MAX);
    assert_int_equal(scan_envelope_sign(statement, private_key, &text, &why), OK);
    assert_int_equal(scan_envelope_open(buffer_view(&text), key, &read, &why), OK);
    assert_int_equal(scan_same_read(read, &same, &why), OK);
    assert_true(same.n_images == 1 && same.database_ms == 1000000);
    assert_true(digest_equal(&same.images[0].subject, &image.subject));
    assert_true(digest_equal(&same.images[0].findings, &image.findings));
    free(same.images);
    json_decref(read);
    for (size_t i = 0; i < text.size; i++) {
        text.data[i] ^= 1;
        assert_int_not_equal(scan_envelope_open(buffer_view(&text), key, &read, &why), OK);
        text.data[i] ^= 1;
    }
    signature_make_key(private_key, public_key);
    assert_int_equal(scan_envelope_open(buffer_view(&text), key, &read, &why), ERROR_DENIED);
    buffer_release(&text);
    json_decref(statement);
}

static void test_scan_result__each_member_is_checked(void **)
{
    static const struct {
        const char *part, *member, *value;
        enum error error;
    } rows[] = {
        {NULL, "predicateType", "'" SCAN_RESULT_TYPE "'", OK},
        {NULL, "predicateType", "'" SCAN_SAME_TYPE "'", ERROR_INVALID},
        {"scanner", "version", "''", ERROR_INVALID},
        {"scanner", "db", "{}", ERROR_INVALID},
        {"scanner", "uri", "'pkg:github/anchore/grype'", ERROR_INVALID},
        {"metadata", "scanFinishedOn", "'today'", ERROR_INVALID},
        {"metadata", "packages", "0", OK},
        {"metadata", "packages", "-1", ERROR_INVALID},
        {"metadata", "packageList", "'sha256:0'", ERROR_INVALID},
        {"metadata", "incomplete", "[{'reason': 'end_of_life'}]", OK},
        {"metadata", "incomplete", "[{'reason': 'end_of_life'}, {'reason': 'old_worker'}]",
         ERROR_INVALID},
        {"metadata", "incomplete", "'end_of_life'", ERROR_INVALID},
    };
    const struct scan_run run = run_of("trivy");

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        json_t *statement = statement_of(run, OF_TRIVY(ONE));
        json_t *predicate = json_object_get(statement, "predicate");
        struct scan_reduced result;
        struct reason why;

        json_object_set_new(rows[i].part != NULL ? json_object_get(predicate, rows[i].part)
                                                 : statement,
                            rows[i].member, quoted_json(rows[i].value));
        if (scan_result_read(statement, &run.subject, &result, &why) != rows[i].error) {
            fail_msg("%s: %s", rows[i].member, rows[i].value);
        }
        scan_reduced_release(&result);
        json_decref(statement);
    }
}

/* Appends "NAME VERSION, " for each package of the result. Returns whether the list is whole. */
static bool list_packages(const char *tool, const char *report, const char *installed,
                          struct buffer *out)
{
    struct scan_run run = run_of(tool);
    struct scan_reduced result;
    struct scan_report *read;
    bool is_whole;

    run.installed = installed;
    assert_int_equal(reduce(run, report, &result), OK);
    read = scan_report_open(buffer_view(&result.report));
    buffer_clear(out);
    for (size_t i = 0; i < read->n_packages; i++) {
        buffer_print(out, "%s %s, ", read->packages[i].name, read->packages[i].version);
    }
    is_whole = json_is_true(json_object_get(result.summary, "listsPackages"));
    scan_report_close(read);
    scan_reduced_release(&result);
    return is_whole;
}

static void test_scan_result__installed_packages_are_spelled_as_in_findings(void **)
{
    struct buffer list;

    buffer_init(&list, 1000);
    assert_true(list_packages("trivy", OF_TRIVY(ONE), "libssl3\t1:3.0\nshop:cart\t1\n", &list));
    assert_string_equal(buffer_string(&list), "shop:cart 1, libssl3 3.0, ");
    assert_true(
        list_packages("grype", of_grype, "libssl3\t3.0\nlibssl3\t3.1\nshop:cart\t1\n", &list));
    assert_string_equal(buffer_string(&list), "cart 1, libssl3 3.1, libssl3 3.0, ");
    /* A worker of 0.11 has cut its list, and an earlier one sends none. */
    assert_false(list_packages("trivy", OF_TRIVY(""), "zlib\t1\n\t\n", &list));
    assert_string_equal(buffer_string(&list), "zlib 1, ");
    assert_false(list_packages("trivy", OF_TRIVY(""), NULL, &list));
    buffer_release(&list);
}

/* A report with n copies of the first match of Grype, whose reports are the longer ones, each about
 * a package of its own. */
static json_t *multiplied(size_t n)
{
    json_t *report = quoted_json(full_of_grype), *matches = json_object_get(report, "matches");
    json_t *model = json_incref(json_array_get(matches, 0));

    json_object_set_new(json_object_get(model, "vulnerability"), "description", json_string(LONG));
    json_object_set_new(json_object_get(model, "vulnerability"), "severity", json_string("High"));
    json_array_clear(matches);
    for (size_t i = 0; i < n; i++) {
        json_t *copy = json_deep_copy(model);

        json_object_set_new(json_object_get(copy, "artifact"), "purl",
                            json_sprintf("pkg:golang/%0150zu@1.22.0", i));
        json_array_append_new(matches, copy);
    }
    json_decref(model);
    return report;
}

static void test_scan_result__20000_findings_fit_and_too_many_are_refused_whole(void **)
{
    uint8_t private_key[SIGNATURE_KEY_SIZE], public_key[SIGNATURE_KEY_SIZE];
    struct scan_run run = run_of("grype");
    json_t *report = multiplied(20000), *statement, *read, *matches;
    struct scan_reduced result;
    struct buffer envelope;
    struct reason why;

    signature_make_key(private_key, public_key);
    run.report = report;
    statement = scan_result_statement(&run);
    buffer_init(&envelope, SCAN_ENVELOPE_MAX);
    assert_int_equal(scan_envelope_sign(statement, private_key, &envelope, &why), OK);
    assert_int_equal(scan_envelope_open(buffer_view(&envelope),
                                        bytes_of(public_key, sizeof public_key), &read, &why),
                     OK);
    assert_int_equal(scan_result_read(read, &run.subject, &result, &why), OK);
    assert_int_equal(scan_summary_count(result.summary, severity_of("high"), true), 20000);
    scan_reduced_release(&result);
    json_decref(statement);

    matches = json_object_get(report, "matches");
    for (size_t i = 0; i < 50000; i++) {
        json_array_append(matches, json_array_get(matches, i));
    }
    statement = scan_result_statement(&run);
    buffer_clear(&envelope);
    assert_int_equal(scan_envelope_sign(statement, private_key, &envelope, &why), ERROR_TOO_LARGE);
    assert_non_null(strstr(why.text, "more than 48 MiB"));
    buffer_release(&envelope);
    json_decref(statement);
    json_decref(read);
    json_decref(report);
}

/* Frees the statement. */
static enum error read_same(json_t *statement, struct scan_unchanged_list *out)
{
    struct reason why;
    enum error error = scan_same_read(statement, out, &why);

    json_decref(statement);
    return error;
}

static void test_same__each_image_has_its_own_findings(void **)
{
    struct scan_unchanged images[] = {{digest_of_text("one"), digest_of_text("clean")},
                                      {digest_of_text("two"), digest_of_text("bad")}};
    const struct scan_unchanged_list same = {"0.70.0", 1000000, images, 2};
    struct scan_unchanged_list read;

    assert_int_equal(read_same(scan_same_statement(&same), &read), OK);
    assert_int_equal(read.n_images, 2);
    for (size_t i = 0; i < 2; i++) {
        assert_true(digest_equal(&read.images[i].subject, &images[i].subject));
        assert_true(digest_equal(&read.images[i].findings, &images[i].findings));
    }
    free(read.images);
    for (size_t i = 0; i < 2; i++) {
        json_t *statement = scan_same_statement(&same);

        json_object_del(json_array_get(json_object_get(statement, "subject"), i), "annotations");
        assert_int_equal(read_same(statement, &read), ERROR_INVALID);
    }
}

static void test_same__the_number_of_images_is_limited(void **)
{
    struct scan_unchanged *images = memory_zero((SCAN_UNCHANGED_MAX + 1) * sizeof *images);
    struct scan_unchanged_list same = {"0.70.0", 1000000, images, 0}, read;

    for (size_t i = 0; i <= SCAN_UNCHANGED_MAX; i++) {
        images[i] = (struct scan_unchanged){digest_of_text("image"), digest_of_text("findings")};
    }
    assert_int_equal(read_same(scan_same_statement(&same), &read), ERROR_INVALID);
    same.n_images = SCAN_UNCHANGED_MAX;
    assert_int_equal(read_same(scan_same_statement(&same), &read), OK);
    free(read.images);
    same.n_images++;
    assert_int_equal(read_same(scan_same_statement(&same), &read), ERROR_INVALID);
    free(images);
}

static void test_gaps__are_listed_once_and_in_plain_text(void **)
{
    json_t *gaps = json_array(), *details = json_pack("{s:o}", "incomplete", gaps), *shown;

    scan_gaps_add(gaps, SCAN_GAP_UNKNOWN_LAYERS, "a\x1b\x7f ~");
    scan_gaps_add(gaps, SCAN_GAP_UNREAD_SYSTEM, "first");
    scan_gaps_add(gaps, SCAN_GAP_UNREAD_SYSTEM, "second");
    assert_int_equal(json_array_size(gaps), 2);
    shown = scan_gaps_json(details, true);
    assert_int_equal(json_array_size(shown), 2);
    assert_quoted_members("system", json_array_get(shown, 0),
                          "{'reason': 'unread_system', 'text': 'first'}");
    assert_quoted_members("layers", json_array_get(shown, 1),
                          "{'reason': 'unknown_layers', 'text': 'a?? ~'}");
    json_decref(shown);

    json_object_clear(details);
    assert_int_equal(scan_gaps_of(details, true), SCAN_GAP_BIT(SCAN_GAP_OLD_WORKER));
    assert_int_equal(scan_gaps_of(details, false), 0);
    json_decref(details);
}

static void test_former_result__has_the_form_of_the_last_release(void **)
{
    struct scan_reduced result;
    struct digest digest;
    json_t *read;

    assert_int_equal(reduce(run_of("trivy"), OF_TRIVY(ONE "," TWO), &result), OK);
    former_result_make(&result);
    digest_of(DIGEST_SHA256, buffer_view(&result.report), &digest);
    assert_true(digest_equal(&digest, &result.digest));
    read = json_loads(buffer_string(&result.report), 0, NULL);
    assert_quoted_members("findings", read,
                          "{'time': null, 'dbTime': null, 'report': null, 'arch': 'arm64', "
                          "'versions': {'libssl3': ['3.0']}, 'fixes': {'high': ['3.1', '3.2']}}");
    assert_quoted_members("summary", result.summary,
                          "{'report': null, 'aliases': null, 'versions': null, 'fixes': null}");
    assert_quoted_members("counts", json_object_get(result.summary, "vulnerabilities"),
                          "{'high': {'fixable': 2, 'unfixable': 0}}");
    json_decref(read);
    scan_reduced_release(&result);
}

static void test_signature__needs_a_whole_key_and_a_whole_signature(void **)
{
    const struct bytes message = BYTES_LITERAL("message");
    uint8_t private_key[SIGNATURE_KEY_SIZE], public_key[SIGNATURE_KEY_SIZE];
    uint8_t read[SIGNATURE_KEY_SIZE] = {}, raw[SIGNATURE_SIZE];
    const struct bytes key = bytes_of(read, sizeof read), signature = bytes_of(raw, sizeof raw);
    struct buffer pem;

    signature_make_key(private_key, public_key);
    signature_sign(private_key, message, raw);
    buffer_init(&pem, 1024);
    signature_key_pem(bytes_of(public_key, sizeof public_key), &pem);
    assert_true(signature_key_of_pem(buffer_view(&pem), read));
    assert_true(signature_is_valid(key, message, signature));
    assert_false(signature_is_valid(bytes_slice(key, 0, key.size - 1), message, signature));
    assert_false(signature_is_valid(key, message, bytes_slice(signature, 0, signature.size - 1)));
    buffer_release(&pem);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_scan_result__the_trimmed_report_has_the_findings_of_the_whole),
        cmocka_unit_test(test_scan_result__the_fingerprint_is_of_the_findings_alone),
        cmocka_unit_test(test_scan_result__20000_findings_fit_and_too_many_are_refused_whole),
        cmocka_unit_test(test_scan_result__gaps_are_part_of_the_fingerprint),
        cmocka_unit_test(test_report__keeps_the_end_of_life_that_it_admits),
        cmocka_unit_test(test_scan_result__without_packages_it_is_about_nothing),
        cmocka_unit_test(test_scan_result__packages_without_a_system_are_something),
        cmocka_unit_test(test_scan_result__other_images_and_reports_are_refused),
        cmocka_unit_test(test_scan_result__every_changed_byte_of_an_envelope_is_refused),
        cmocka_unit_test(test_scan_result__each_member_is_checked),
        cmocka_unit_test(test_scan_result__installed_packages_are_spelled_as_in_findings),
        cmocka_unit_test(test_same__each_image_has_its_own_findings),
        cmocka_unit_test(test_same__the_number_of_images_is_limited),
        cmocka_unit_test(test_gaps__are_listed_once_and_in_plain_text),
        cmocka_unit_test(test_former_result__has_the_form_of_the_last_release),
        cmocka_unit_test(test_signature__needs_a_whole_key_and_a_whole_signature),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
