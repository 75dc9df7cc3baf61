#include "base/json.h"
#include "promotion/evidence/refusal.h"
#include "promotion/evidence/report.h"
#include "promotion/evidence/scan_text.h"
#include "promotion/reports/scan_builder.h"
#include "tests/lib/test.h"

/* Long reports lose the members that no reader uses before they are parsed. */

/* The texts have ' in place of ". The caller releases the buffer. */
static struct buffer quoted(const char *text)
{
    struct buffer out;

    buffer_init(&out, SCAN_TEXT_LONG);
    for (; *text != '\0'; text++) {
        buffer_append_byte(&out, *text == '\'' ? '"' : (uint8_t)*text);
    }
    return out;
}

static struct buffer shortened(struct bytes text)
{
    struct buffer out;

    buffer_init(&out, text.size + 1);
    scan_text_shorten(text, &out);
    assert_int_equal(buffer_status(&out), OK);
    return out;
}

static void expect_shortened(const char *text, const char *expected)
{
    struct buffer whole = quoted(text), wanted = quoted(expected);
    struct buffer rest = shortened(buffer_view(&whole));

    if (!bytes_equal(buffer_view(&rest), buffer_view(&wanted))) {
        fail_msg("%s became " BYTES_FMT, text, BYTES_ARG(buffer_view(&rest)));
    }
    buffer_release(&rest);
    buffer_release(&wanted);
    buffer_release(&whole);
}

static void test_members__go_from_any_place_in_their_object(void **)
{
    expect_shortened("{'artifact': {'cpes': ['a]'], 'name': 'x', 'id': 7, 'type': 'b\\''}}",
                     "{'artifact':{'name':'x'}}");
    expect_shortened("{'cvss': [{'type': {'a': 1}}, {'a': {}, 'source': null }, {'b': 1}]}",
                     "{'cvss':[{},{'a':{}},{'b':1}]}");
}

static void test_members__stay_under_other_parents(void **)
{
    expect_shortened("{'artifact':{'x':{'id':1},'id':2},'id':3,'y':[{'cpes':'id'}]}",
                     "{'artifact':{'x':{'id':1}},'id':3,'y':[{'cpes':'id'}]}");
}

static void test_texts__that_are_cut_or_broken_stay_invalid(void **)
{
    struct buffer whole = quoted("{'artifact': {'id': [1, 'a'], 'name': 'x', 'type': true}}");
    struct buffer broken = quoted("{'a': 1 2}");
    struct refusal refusal;
    json_t *tree;

    for (size_t size = 0; size <= whole.size; size++) {
        struct buffer rest = shortened(size < whole.size ? bytes_slice(buffer_view(&whole), 0, size)
                                                         : buffer_view(&broken));

        assert_int_equal(scan_text_parse(buffer_view(&rest), &tree, &refusal), ERROR_DENIED);
        buffer_release(&rest);
    }
    buffer_release(&broken);
    buffer_release(&whole);
}

/* The caller owns the summary, which has the digest of the whole table. */
static json_t *summary_of(struct bytes text)
{
    json_t *tree, *summary = json_object();
    struct scan_builder builder;
    struct refusal refusal;
    struct buffer blob;

    assert_int_equal(scan_text_parse(text, &tree, &refusal), OK);
    scan_builder_open(&builder);
    report_vulnerabilities(tree, tree, &builder, summary);
    assert_int_equal(scan_builder_close(&builder, &blob, summary, NULL), OK);
    buffer_release(&blob);
    json_decref(tree);
    return summary;
}

/* These have every member that is left out, and lack those that readers would prefer to them. */
static const char *const reports[] = {
    "{'SchemaVersion': 2, 'Results': [{'Class': 'lang-pkgs', 'Target': 'app', 'Packages': [{'Name':"
    " 'b', 'Version': '2', 'InstalledFiles': ['/b'], 'DependsOn': ['a@1'], 'Licenses': ['MIT'],"
    " 'Layer': {'DiffID': 'x'}, 'Locations': [{'StartLine': 1}], 'Maintainer': 'm', 'Digest': "
    "'d'}],"
    " 'Vulnerabilities': [{'VulnerabilityID': 'CVE-2026-1', 'PkgID': 'a@1', 'PkgName': 'a',"
    " 'PkgIdentifier': {'UID': '1'}, 'Status': 'fixed', 'VendorSeverity': {'nvd': 3}, 'References':"
    " ['https://example.com/CVE-2026-2'], 'DataSource': {'URL': 'https://example.com'}, 'Layer':"
    " {'DiffID': 'x'}, 'CweIDs': ['CWE-1'], 'Fingerprint': 'f', 'PublishedDate': '2026',"
    " 'LastModifiedDate': '2026'}]}]}",
    "{'matches': [{'vulnerability': {'id': 'GHSA-1', 'urls': ['https://example.com'], 'namespace':"
    " 'n', 'epss': [{'cve': 'CVE-2026-2'}], 'cwes': [{}], 'knownExploited': [{}], 'risk': 9,"
    " 'advisories': [{'id': 'DSA-1', 'link': 'https://example.com'}], 'fix': {'available':"
    " [{'version': '2'}]}}, 'relatedVulnerabilities': [{'id': 'CVE-2026-1', 'severity': 'High',"
    " 'dataSource': 'https://example.com', 'urls': ['https://example.com'], 'description': 'd',"
    " 'cvss': [{'source': 's', 'type': 't', 'vendorMetadata': {'base_severity': 'Low'}, 'metrics':"
    " {'baseScore': 7.5, 'impactScore': 3, 'exploitabilityScore': 2}}]}], 'matchDetails': [{'fix':"
    " {'suggestedVersion': '2'}}], 'artifact': {'id': '1', 'name': 'a', 'version': '1', 'type':"
    " 'deb', 'language': 'go', 'cpes': ['c'], 'upstreams': [{'name': 'u'}], 'licenses': ['MIT'],"
    " 'metadataType': 'm', 'metadata': {'mainModule': 'm', 'files': [{}], 'goBuildSettings': []},"
    " 'locations': [{'path': '/a', 'accessPath': '/b', 'layerID': 'l', 'annotations': {}}]}}]}"};

static void test_readers__use_no_member_that_is_left_out(void **)
{
    for (size_t i = 0; i < sizeof reports / sizeof reports[0]; i++) {
        struct buffer whole = quoted(reports[i]), rest = shortened(buffer_view(&whole));
        json_t *of_whole = summary_of(buffer_view(&whole));
        json_t *of_rest = summary_of(buffer_view(&rest));

        assert_true(rest.size < whole.size / 2);
        assert_true(json_equal(of_whole, of_rest));
        json_decref(of_rest);
        json_decref(of_whole);
        buffer_release(&rest);
        buffer_release(&whole);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_members__go_from_any_place_in_their_object),
        cmocka_unit_test(test_members__stay_under_other_parents),
        cmocka_unit_test(test_texts__that_are_cut_or_broken_stay_invalid),
        cmocka_unit_test(test_readers__use_no_member_that_is_left_out),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
