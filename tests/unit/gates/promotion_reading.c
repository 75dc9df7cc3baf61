/* Attachments as people read them, and the parts of a large SBOM that are skipped before it is
 * parsed. Skipping must never lose a package or a licence. */
#include "promotion/evidence/payload.h"
#include "promotion/evidence/reading.h"
#include "promotion/reports/scan_report.h"
#include "tests/lib/evidence_fixture.h"
#include "tests/lib/quoted_json.h"

/* The SHA-256 of the text "image". */
#define IMAGE "6105d6cc76af400325e94d588ce511be5bfdbb73b437dc51eca43917d7a43e3d"
#define STATEMENT(hex, type, predicate)                                                            \
    "{'_type': 'https://in-toto.io/Statement/v1', 'subject': [{'digest': {'sha256': '" hex         \
    "'}}], 'predicateType': '" type "', 'predicate': " predicate "}"

static void test_reading__a_type_announces_its_kind(void **)
{
    static const char *const rows[][2] = {{DSSE, "envelope"},
                                          {BUNDLE, "envelope"},
                                          {IN_TOTO, "envelope"},
                                          {SIMPLE, "signature"},
                                          {"application/cose", "signature"},
                                          {"https://slsa.dev/provenance/v1", "provenance"},
                                          {"https://in-toto.io/attestation/vulns/v0.2", "scan"},
                                          {"application/spdx+json", "sbom"},
                                          {"text/plain", "other"}};

    for (size_t i = 0; i < COUNT(rows); i++) {
        const char *kind = reading_kind(rows[i][0]);

        if (strcmp(kind != NULL ? kind : "envelope", rows[i][1]) != 0) {
            fail_msg("%s is no %s", rows[i][0], rows[i][1]);
        }
    }
}

/* The reading of a document about the image, which the caller owns; NULL: it is refused. */
static json_t *read_document(const char *quoted)
{
    char *text = quoted_text(quoted);
    struct digest subject;
    json_t *reading;
    enum error error;

    digest_of(DIGEST_SHA256, BYTES_LITERAL("image"), &subject);
    error = reading_make(bytes_of_string(text), &subject, NULL, &reading, NULL);
    assert_int_equal(error, reading != NULL ? OK : ERROR_INVALID);
    free(text);
    return reading;
}

static void test_reading__has_the_facts_and_items_of_each_format(void **)
{
    static const char *const rows[][3] = {
        {"SPDX",
         "{'spdxVersion': 'SPDX-2.3', 'creationInfo': {'creators': ['Tool: syft', 'Person: Ann']}, "
         "'packages': [{'versionInfo': '1'}, {'name': 'bash', 'versionInfo': '5', "
         "'licenseDeclared': 'MIT', 'licenseConcluded': 'NOASSERTION', 'externalRefs': "
         "[{'referenceType': 'cpe'}, {'referenceType': 'purl', 'referenceLocator': "
         "'pkg:deb/b'}]}]}",
         "{'kind': 'sbom', 'is_cut': false, 'facts': {'format': 'SPDX-2.3', 'tool': 'syft'}, "
         "'items': [{'name': 'bash', 'version': '5', 'license': 'MIT', 'purl': 'pkg:deb/b', "
         "'type': 'deb'}]}"},
        {"CycloneDX",
         "{'bomFormat': 'CycloneDX', 'components': [{'type': 'file', 'name': '/bin'}, {'name': "
         "'a', "
         "'licenses': [{'license': {'id': 'MIT'}}, {}, {'expression': 'Zlib'}], "
         "'components': [{'name': 'b'}]}]}",
         "{'kind': 'sbom', 'items': [{'name': 'a', 'license': 'MIT, Zlib'}, {'name': 'b'}]}"},
        {"provenance",
         STATEMENT(IMAGE, "https://slsa.dev/provenance/v0.2",
                   "{'builder': {'id': 'ci'}, 'buildType': 'make', "
                   "'materials': [{'uri': 'base', 'digest': {'sha256': 'ab'}}]}"),
         "{'kind': 'provenance', 'facts': {'builder': 'ci', 'build_type': 'make'}, "
         "'items': [{'name': 'base', 'digest': 'ab'}]}"},
        {"a signed manifest", "{'messageSignature': {}}", "{'kind': 'signature', 'items': []}"},
    };

    for (size_t i = 0; i < COUNT(rows); i++) {
        json_t *reading = read_document(rows[i][1]);

        assert_quoted_members(rows[i][0], reading, rows[i][2]);
        json_decref(reading);
    }
    assert_null(read_document(STATEMENT("00", "https://slsa.dev/provenance/v0.2", "{}")));
    assert_null(read_document("{'bomFormat': 'other'}"));
}

static void test_reading__says_if_it_lacks_packages(void **)
{
    static const char purl[] = "pkg:npm/b@2";
    struct scan_report report = {.packages = test_calloc(100001, sizeof *report.packages)};
    json_t *reading;

    for (size_t i = 0; i <= 100000; i++) {
        report.packages[i] = (struct scan_package){.name = "a", .version = "1"};
    }
    report.packages[1] = (struct scan_package){"b", "2", {purl, purl + sizeof purl}};
    report.n_packages = 2;
    reading = reading_of_packages(&report, NULL);
    assert_quoted_members("whole", reading,
                          "{'is_cut': false, 'items': [{'name': 'a', 'version': '1'}, "
                          "{'name': 'b', 'version': '2', 'purl': 'pkg:npm/b@2', 'type': 'npm'}]}");
    json_decref(reading);

    report.n_packages = 100001;
    reading = reading_of_packages(&report, NULL);
    assert_quoted_members("too many", reading, "{'is_cut': true}");
    assert_int_equal(json_array_size(json_object_get(reading, "items")), 100000);
    json_decref(reading);
    test_free(report.packages);
}

/* --- skipping --------------------------------------------------------------------------------- */

/* Lists are skipped only in SBOMs, because a gate may have a condition on another predicate's. */
static void test_payload__only_its_own_type_makes_a_statement_an_sbom(void **)
{
#define SBOM_TYPE "'predicateType': 'https://spdx.dev/Document'"
    static const struct {
        const char *statement;
        bool is_sbom;
    } rows[] = {
        {"{" SBOM_TYPE "}", true},
        {"{'predicateType'\t:\n'https://cyclonedx.org/bom'}", true},
        {"{'subject': [{'name': '\\'['}], " SBOM_TYPE "}", true},
        {"{'predicate': {" SBOM_TYPE "}, 'predicateType': 'other'}", false},
        {"{'subject': [[], {" SBOM_TYPE "}], 'predicateType': 'other'}", false},
        {"{'subject': ['predicateType'], " SBOM_TYPE "}", true},
    };

    for (size_t i = 0; i < COUNT(rows); i++) {
        char *text = quoted_text(rows[i].statement);

        if (payload_is_sbom(bytes_of_string(text)) != rows[i].is_sbom) {
            fail_msg("%s", text);
        }
        free(text);
    }
}

/* Skip the lists of the document, followed by as many of one character as it may have values, and
 * check the members that remain. */
static void expect_skipped(const char *quoted, char filler, const char *members)
{
    char *document = quoted_text(quoted);
    size_t size = strlen(document);
    json_t *rest;

    document = memory_resize(document, size + EVIDENCE_VALUES_MAX + 1);
    memset(document + size, filler, EVIDENCE_VALUES_MAX);
    payload_skip_lists(bytes_of(document, size + EVIDENCE_VALUES_MAX));
    rest = json_loadb(document, size, 0, NULL);
    assert_non_null(rest);
    assert_quoted_members(quoted, rest, members);
    json_decref(rest);
    free(document);
}

static void test_payload__lists_of_files_are_emptied_and_nothing_else(void **)
{
    expect_skipped("{'files'\n:\t[{'a': [1]}, ']\\'}'], 'packages': [1], 'dependencies': [[2]]}",
                   ' ', "{'files': [], 'packages': [1], 'dependencies': []}");
    expect_skipped("{'names': ['files', [1]], 'files': {'a': [1]}}", ' ',
                   "{'names': ['files', [1]], 'files': {'a': [1]}}");
}

#define PLAIN_FILE       "{'name': 'f', 'hashes': [{'alg': 'MD5'}], 'type': 'file'}"
#define LIBRARY          "{'type': 'library', 'name': 'a'}"
#define COMPONENTS(list) "{'components': [" list "]}"

static void test_payload__plain_files_leave_a_document_with_too_many_values(void **)
{
    static const char *const rows[][2] = {
        {COMPONENTS(PLAIN_FILE ", " LIBRARY), COMPONENTS("{'type': 'file'}, " LIBRARY)},
        {COMPONENTS(LIBRARY ", " PLAIN_FILE ", " PLAIN_FILE),
         COMPONENTS(LIBRARY ", {'type': 'file'}")},
        {COMPONENTS(PLAIN_FILE ", " PLAIN_FILE ", " PLAIN_FILE), COMPONENTS("{'type': 'file'}")},
        {"\n" COMPONENTS(" " PLAIN_FILE " "), COMPONENTS("{'type': 'file'}")},
    };
    static const char signs[COUNT(rows) + 1] = "{[,:"; /* Each counts as a value. */
    static const char kept[] = COMPONENTS(
        "{'type': 'file', 'purl': 'pkg:generic/a'}, {'type': 'file', 'version': '1'}, "
        "{'type': 'file', 'licenses': []}, {'type': 'file', 'components': [" LIBRARY "]}, "
        "{'type': 'file', 'p\\u0075rl': 'pkg:generic/a'}, "
        "{'data': {'type': 'file'}, 'type': 'library'}, "
        "{'data': [{'type': 'file'}], 'type': 'library'}");

    for (size_t i = 0; i < COUNT(rows); i++) {
        expect_skipped(rows[i][0], signs[i], rows[i][1]);
    }
    expect_skipped(kept, ',', kept);
    expect_skipped(rows[0][0], ' ', rows[0][0]);
}

/* The text has no end, so nothing after it may be read or written. */
static void test_payload__a_list_that_is_cut_short_stays_as_it_is(void **)
{
    static const char start[] = "\"components\": [{\"type\": \"file\"";
    size_t size = EVIDENCE_VALUES_MAX + sizeof start - 1;
    char *text = memory_alloc(size);

    memset(text, ',', EVIDENCE_VALUES_MAX);
    memcpy(text + EVIDENCE_VALUES_MAX, start, sizeof start - 1);
    payload_skip_lists(bytes_of(text, size));
    assert_memory_equal(text + EVIDENCE_VALUES_MAX, start, sizeof start - 1);
    free(text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_reading__a_type_announces_its_kind),
        cmocka_unit_test(test_reading__has_the_facts_and_items_of_each_format),
        cmocka_unit_test(test_reading__says_if_it_lacks_packages),
        cmocka_unit_test(test_payload__only_its_own_type_makes_a_statement_an_sbom),
        cmocka_unit_test(test_payload__lists_of_files_are_emptied_and_nothing_else),
        cmocka_unit_test(test_payload__plain_files_leave_a_document_with_too_many_values),
        cmocka_unit_test(test_payload__a_list_that_is_cut_short_stays_as_it_is),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
