/* What scan workers sign is read back as it was, and nothing else is. */

#include "base/json.h"
#include "base/memory.h"
#include "promotion/evidence/advisories.h"
#include "promotion/evidence/refusal.h"
#include "promotion/evidence/report.h"
#include "promotion/evidence/scan_blobs.h"
#include "promotion/evidence/scan_gaps.h"
#include "promotion/evidence/scan_result.h"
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

static void test_scan_result__keeps_all_that_is_read_of_a_report(void **)
{
    static const char *const cases[][2] = {{"trivy", OF_TRIVY(ONE "," TWO)}, {"grype", of_grype}};

    for (size_t i = 0; i < 2; i++) {
        const struct scan_run run = run_of(cases[i][0]);
        json_t *report = json_loads(cases[i][1], 0, NULL), *whole = json_object();
        json_t *statement = statement_of(run, cases[i][1]);
        char *text = json_dumps(statement, 0);
        struct scan_reduced result;
        struct refusal refusal;

        assert_null(strstr(text, "long"));
        assert_int_equal(reduce(run, cases[i][1], &result), OK);
        assert_string_equal(result.tool, cases[i][0]);
        assert_string_equal(result.tool_version, "0.70.0");
        assert_string_equal(result.system, "debian 12.1");
        assert_true(result.database_ms == 1000000 && result.n_packages == 103);
        assert_true(digest_equal(&result.packages, &run.packages));
        assert_int_equal(report_vulnerabilities(NULL, report, whole, &refusal), OK);
        assert_int_equal(json_object_del(result.details, "time"), 0);
        assert_int_equal(json_object_del(result.details, "dbTime"), 0);
        assert_int_equal(json_object_del(result.details, "advisories"), 0);
        assert_true(json_equal(whole, result.details));
        free(text);
        json_decref(statement);
        json_decref(result.details);
        json_decref(whole);
        json_decref(report);
    }
}

static bool has_findings_of_one_and_two(struct scan_run run, const char *report)
{
    struct scan_reduced first, second;

    assert_int_equal(reduce(run_of("trivy"), OF_TRIVY(ONE "," TWO), &first), OK);
    assert_int_equal(reduce(run, report, &second), OK);
    json_decref(first.details);
    json_decref(second.details);
    return digest_equal(&first.findings, &second.findings);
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

static void test_scan_result__advisories_are_only_in_the_blob(void **)
{
    json_t *set = json_object();
    struct buffer findings, summary;
    struct scan_reduced result;
    struct digest without;

    assert_int_equal(reduce(run_of("trivy"), OF_TRIVY(ONE "," TWO), &result), OK);
    advisories_unpack(set, json_object_get(result.details, "advisories"));
    assert_quoted_members("set", set, "{'CVE-1': {'title': 'long'}, 'CVE-2': {'title': 'long'}}");
    buffer_init(&findings, SCAN_BLOB_MAX);
    buffer_init(&summary, SCAN_BLOB_MAX);
    scan_blobs_split(result.details, &findings, &summary);
    assert_non_null(strstr(buffer_string(&findings), "advisories"));
    assert_null(strstr(buffer_string(&summary), "advisories"));
    json_object_del(result.details, "advisories");
    scan_fingerprint(result.details, &without);
    assert_true(digest_equal(&without, &result.findings));
    buffer_release(&findings);
    buffer_release(&summary);
    json_decref(result.details);
    json_decref(set);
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
    assert_int_equal(scan_gaps_of(whole.details, true), 0);
    assert_int_equal(scan_gaps_of(incomplete.details, true), SCAN_GAP_BIT(SCAN_GAP_UNREAD_SYSTEM));
    assert_false(digest_equal(&whole.findings, &incomplete.findings));
    json_decref(whole.details);
    json_decref(incomplete.details);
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
        json_t *report = json_loads(reports[i], 0, NULL), *details = json_object();
        struct refusal refusal;

        assert_int_equal(report_vulnerabilities(NULL, report, details, &refusal), OK);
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
    assert_non_null(json_member_string(result.details, "nothing"));
    assert_string_equal(result.system, "evil?[2J");
    json_decref(result.details);
}

static void test_scan_result__packages_without_a_system_are_something(void **)
{
    struct scan_reduced result;

    assert_int_equal(
        reduce(run_of("grype"), "{\"distro\":{\"name\":\"\"},\"matches\":[]}", &result), OK);
    assert_null(json_object_get(result.details, "nothing"));
    json_decref(result.details);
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
    assert_null(result.details);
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
        json_decref(result.details);
        json_decref(statement);
    }
}

static void test_scan_result__the_lists_of_packages_are_optional_and_limited(void **)
{
    char *names = memory_zero(SCAN_INSTALLED_MAX + 2);
    struct scan_run run = run_of("trivy");
    struct scan_reduced result;

    run.packages = (struct digest){};
    assert_int_equal(reduce(run, OF_TRIVY(ONE), &result), OK);
    assert_int_equal(result.packages.algorithm, 0);
    assert_true(bytes_equal_string(result.installed, SCAN_INSTALLED_CUT));
    json_decref(result.details);

    run.installed = memset(names, 'a', SCAN_INSTALLED_MAX);
    assert_int_equal(reduce(run, OF_TRIVY(ONE), &result), OK);
    assert_int_equal(result.installed.size, SCAN_INSTALLED_MAX);
    json_decref(result.details);
    names[SCAN_INSTALLED_MAX] = 'a';
    assert_int_equal(reduce(run, OF_TRIVY(ONE), &result), ERROR_INVALID);
    free(names);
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

static void test_scan_result__its_summary_has_only_numbers(void **)
{
    struct buffer findings, summary;
    struct scan_reduced result;
    json_t *read;

    buffer_init(&findings, SCAN_BLOB_MAX);
    buffer_init(&summary, SCAN_BLOB_MAX);
    assert_int_equal(reduce(run_of("trivy"), OF_TRIVY(ONE "," TWO), &result), OK);
    scan_blobs_split(result.details, &findings, &summary);
    assert_int_equal(scan_findings_parse(buffer_view(&findings), &read), OK);
    assert_quoted_members("findings", read,
                          "{'time': null, 'dbTime': null, 'arch': 'arm64', "
                          "'versions': {'libssl3': ['3.0']}, 'fixes': {'high': ['3.1', '3.2']}}");
    json_decref(read);
    assert_int_equal(scan_findings_parse(buffer_view(&summary), &read), OK);
    assert_quoted_members("summary", read,
                          "{'aliases': null, 'versions': null, 'fixes': null, 'arch': null}");
    assert_quoted_members("counts", json_object_get(read, "vulnerabilities"),
                          "{'high': {'fixable': 2, 'unfixable': 0}}");
    json_decref(read);
    json_decref(result.details);
    buffer_release(&findings);
    buffer_release(&summary);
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
        cmocka_unit_test(test_scan_result__keeps_all_that_is_read_of_a_report),
        cmocka_unit_test(test_scan_result__the_fingerprint_is_of_the_findings_alone),
        cmocka_unit_test(test_scan_result__advisories_are_only_in_the_blob),
        cmocka_unit_test(test_scan_result__gaps_are_part_of_the_fingerprint),
        cmocka_unit_test(test_report__keeps_the_end_of_life_that_it_admits),
        cmocka_unit_test(test_scan_result__without_packages_it_is_about_nothing),
        cmocka_unit_test(test_scan_result__packages_without_a_system_are_something),
        cmocka_unit_test(test_scan_result__other_images_and_reports_are_refused),
        cmocka_unit_test(test_scan_result__every_changed_byte_of_an_envelope_is_refused),
        cmocka_unit_test(test_scan_result__each_member_is_checked),
        cmocka_unit_test(test_scan_result__the_lists_of_packages_are_optional_and_limited),
        cmocka_unit_test(test_same__each_image_has_its_own_findings),
        cmocka_unit_test(test_same__the_number_of_images_is_limited),
        cmocka_unit_test(test_gaps__are_listed_once_and_in_plain_text),
        cmocka_unit_test(test_scan_result__its_summary_has_only_numbers),
        cmocka_unit_test(test_signature__needs_a_whole_key_and_a_whole_signature),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
