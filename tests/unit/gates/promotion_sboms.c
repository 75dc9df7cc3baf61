#include "base/bytes.h"
#include "base/error.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/facts.h"
#include "promotion/evidence/license.h"
#include "promotion/evidence/refusal.h"
#include "promotion/evidence/sbom.h"
#include "promotion/evidence/trust.h"
#include "tests/lib/evidence_fixture.h"
#include "tests/lib/quoted_json.h"

/* SBOMs of both formats, the licences in them, and documents that nobody signed. */

static json_t *parse(const char *text)
{
    json_t *value = json_loads(text, 0, NULL);

    assert_non_null(value);
    return value;
}

/* An in-toto statement about the fixture's image; the caller's. */
static char *statement_about(const struct evidence_fixture *fixture, const char *type,
                             const char *predicate)
{
    char hex[65];

    snprintf(hex, sizeof hex, "%.64s", fixture->subject_text + 7);
    return statement_for(hex, type, predicate);
}

static void check_sbom(const char *text, const char *wanted)
{
    json_t *document = parse(text), *details = json_object();
    struct refusal refusal = {""};
    enum error error = report_sbom(document, details, &refusal);
    char *written = json_dumps(details, JSON_COMPACT | JSON_SORT_KEYS);

    if (wanted == NULL) {
        assert_int_equal(error, ERROR_DENIED);
        assert_string_equal(refusal.code, "PREDICATE_INVALID");
    } else {
        assert_int_equal(error, OK);
        assert_string_equal(written, wanted);
    }
    free(written);
    json_decref(details);
    json_decref(document);
}

static void test_sbom__of_both_formats(void **)
{
    check_sbom("{\"spdxVersion\":\"SPDX-2.3\",\"creationInfo\":{\"created\":"
               "\"2026-01-02T03:04:05Z\"},\"packages\":[{\"name\":\"bash\",\"versionInfo\":\"5.2\","
               "\"licenseConcluded\":\"NOASSERTION\",\"licenseDeclared\":"
               "\"(GPL-3.0-only OR MIT) AND Zlib\",\"externalRefs\":[{\"referenceType\":\"purl\","
               "\"referenceLocator\":\"pkg:deb/debian/bash@5.2?arch=amd64\"}]},"
               "{\"name\":\"own\",\"versionInfo\":\"1\"}]}",
               "{\"format\":\"spdx\",\"licenses\":{\"GPL\":\"bash\",\"GPL-*\":\"bash\",\"GPL-3.0\":"
               "\"bash\","
               "\"GPL-3.0-*\":\"bash\",\"GPL-3.0-only\":\"bash\",\"MIT\":\"bash\","
               "\"Zlib\":\"bash\"},\"packages\":[\"pkg:deb/debian/bash@5.2\",\"own@1\"],"
               "\"time\":\"2026-01-02T03:04:05.000Z\"}");
    check_sbom("{\"bomFormat\":\"CycloneDX\",\"components\":[{\"name\":\"a\",\"version\":\"1\","
               "\"licenses\":[{\"license\":{\"id\":\"MIT\"}}],\"components\":[{\"name\":\"b\","
               "\"licenses\":[{\"expression\":\"Apache-2.0 WITH LLVM-exception\"}]}]}]}",
               "{\"format\":\"cyclonedx\",\"licenses\":{\"Apache-*\":\"b\",\"Apache-2.0\":\"b\","
               "\"Apache-2.0 WITH LLVM-exception\":\"b\","
               "\"LLVM-*\":\"b\",\"LLVM-exception\":\"b\","
               "\"MIT\":\"a\"},\"packages\":[\"a@1\",\"b\"]}");
#define IN(text)  "{\"name\":\"a\",\"components\":[" text "]}"
#define IN3(text) IN(IN(IN(text)))
    check_sbom(
        "{\"bomFormat\":\"CycloneDX\",\"components\":[" IN3(IN3(IN3("{\"name\":\"z\"}"))) "]}",
        "{\"format\":\"cyclonedx\",\"licenses\":{},\"packages\":"
        "[\"a\",\"a\",\"a\",\"a\",\"a\",\"a\",\"a\",\"a\",\"a\",\"z\"]}");
}

/* Is the licence of a package found under another name, too? */
static void expect_license(const char *written, const char *denied)
{
    json_t *licenses = json_object();

    license_add_name(licenses, written, "bash");
    if (license_find(licenses, denied) == NULL) {
        fail_msg("%s is not found as %s", written, denied);
    }
    json_decref(licenses);
}

static void test_sbom__licenses_are_found_under_all_their_names(void **)
{
    static const char name[] = "GNU General Public License, version 2 with the Classpath Exception";

    expect_license("GPL-3.0-only", "GPL-*");
    expect_license("GPL-3.0-only", "GPL-3.0");
    expect_license("gpl-3.0-only", "GPL-3.0-only");
    expect_license("GPL-3.0", "GPL-3.0-only");
    expect_license("(mit or AGPL-3.0+)", "AGPL-3.0-or-later");
    expect_license("LGPL-2.1-or-later", "LGPL-2.1+");
    expect_license("mit", "MIT");
    expect_license("CC-BY-NC-4.0", "CC-BY-NC-*");
    expect_license(name, name);
    expect_license(name, "GPL-*");
    expect_license(name, "GPL-2.0-only");
    expect_license("GPL-2.0-or-later", "GPL-2.0");
    expect_license("GPL-2.0-with-classpath-exception", "GPL-2.0-only");
    expect_license("GPL-2.0-only WITH Classpath-exception-2.0", "*with classpath*");
    expect_license("LicenseRef-GPLv2", "GPL-2.0*");
    expect_license("DocumentRef-a:LicenseRef-Ours", "LicenseRef-Ours");
    expect_license("GPL-2+", "GPL-2.0-or-later");
    expect_license("GNU Lesser General Public License v2.1 or later", "LGPL-2.1+");
    expect_license("GPL version 3", "gpl-3.0-only");
    expect_license("MIT/AGPL-3.0", "AGPL-*");
    expect_license("MIT, AGPL-3.0", "AGPL-*");
    expect_license("MPL-1.1+", "MPL-1.1");
    expect_license("Apache License, Version 2.0", "Apache-2.0");
    expect_license("CC-BY-NC-SA-4.0", "*-NC-*");
    expect_license("GPL2", "GPL-2.0-only");
    expect_license("GPL_2.0", "GPL-2.0-only");
    expect_license("GNU GPL 3 or later", "GPL-3.0-or-later");
    expect_license("GPL", "GPL-*");
    expect_license("GPL-3.0-only", "GPL");
}

static void test_sbom__a_license_is_not_taken_for_another(void **)
{
    static const char *const pairs[][2] = {
        {"LGPL-2.1-only", "GPL-*"},  {"MIT", "MIT-*"},
        {"GPL-3.0-only", "GPL-2.0"}, {"GPL-3.0-only", "GPL-3.0-or-later"},
        {"NOASSERTION", "*"},        {"The license of GPLish things", "GPL-*"}};

    for (size_t i = 0; i < sizeof pairs / sizeof pairs[0]; i++) {
        json_t *licenses = json_object();

        license_add_name(licenses, i == 4 ? NULL : pairs[i][0], "bash");
        license_add_expression(licenses, i == 4 ? pairs[i][0] : NULL, "bash");
        if (license_find(licenses, pairs[i][1]) != NULL) {
            fail_msg("%s is found as %s", pairs[i][0], pairs[i][1]);
        }
        json_decref(licenses);
    }
}

static void test_sbom__spdx_names_licenses_of_its_own_and_of_files(void **)
{
    check_sbom(
        "{\"spdxVersion\":\"SPDX-2.3\",\"packages\":[{\"name\":\"a\",\"licenseDeclared\":"
        "\"LicenseRef\",\"licenseInfoFromFiles\":[\"MIT\",\"NOASSERTION\"]}],"
        "\"hasExtractedLicensingInfos\":[{\"licenseId\":\"LicenseRef\",\"name\":\"Ours\"},"
        "{\"licenseId\":\"unused\",\"name\":\"Theirs\"}]}",
        "{\"format\":\"spdx\",\"licenses\":{\"LicenseRef\":\"a\",\"MIT\":\"a\",\"Ours\":\"a\"},"
        "\"packages\":[\"a\"]}");
}

static void test_sbom__package_urls_are_decoded(void **)
{
    check_sbom(
        "{\"bomFormat\":\"CycloneDX\",\"metadata\":{\"component\":{\"name\":\"web\"}},"
        "\"components\":[{\"purl\":\"pkg:deb/debian/libssl1.1@1.1.1n-0%2Bdeb11u4?arch=amd64\"},"
        "{\"purl\":\"pkg:npm/%40angular/core@12%\"},{\"purl\":\"pkg:npm/@vue/cli@5\"}]}",
        "{\"format\":\"cyclonedx\",\"licenses\":{},\"packages\":["
        "\"pkg:deb/debian/libssl1.1@1.1.1n-0%2Bdeb11u4\","
        "\"pkg:deb/debian/libssl1.1@1.1.1n-0+deb11u4\",\"pkg:npm/%40angular/core@12%\",\"pkg:npm/"
        "%40angular/core@12%25\",\"pkg:npm/"
        "@vue/cli@5\","
        "\"pkg:npm/%40vue/cli@5\",\"web\"]}");
}

static void test_sbom__licenses_are_kept_under_their_usual_names_and_no_others(void **)
{
    static const char *const rows[][2] = {
        {"apache-2.0", "{'Apache-2.0': 'bash', 'Apache-*': 'bash'}"},
        {"MIT OR Zlib", "{'MIT': 'bash', 'Zlib': 'bash', 'OR': null}"},
        {"LicenseRef-", "{'LicenseRef-': 'bash', '': null}"},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        json_t *licenses = json_object();

        license_add_expression(licenses, rows[i][0], "bash");
        assert_quoted_members(rows[i][0], licenses, rows[i][1]);
        json_decref(licenses);
    }
}

/* The limit of 255 bytes falls into the last character of the name. */
static void test_sbom__a_name_that_cannot_be_cut_is_kept_whole(void **)
{
    char text[400], wanted[400];

    snprintf(text, sizeof text,
             "{\"bomFormat\":\"CycloneDX\",\"components\":[{\"name\":\"%0254d\xc3\xa4\"}]}", 0);
    snprintf(wanted, sizeof wanted,
             "{\"format\":\"cyclonedx\",\"licenses\":{},\"packages\":[\"%0254d\xc3\xa4\"]}", 0);
    check_sbom(text, wanted);
}

static void test_sbom__that_says_nothing_is_refused(void **)
{
    check_sbom("{}", NULL);
    check_sbom("{\"spdxVersion\":\"SPDX-2.3\",\"packages\":[]}", NULL);
    check_sbom("{\"bomFormat\":\"CycloneDX\"}", NULL);
    check_sbom("{\"bomFormat\":\"CycloneDX\",\"metadata\":{\"component\":{\"name\":\"a\"}}}", NULL);
    check_sbom("{\"bomFormat\":\"other\",\"components\":[{\"name\":\"a\"}]}", NULL);
}

static void test_sbom__that_nobody_signed_has_no_signer(void **)
{
    static const char text[] = "{\"spdxVersion\":\"SPDX-2.3\",\"packages\":[{\"name\":\"bash\"}]}";
    struct evidence_filter by_anybody = {.signers = (const char *const[]){"ci", NULL}};
    struct evidence_fixture fixture;
    EVP_PKEY *key = EVP_EC_gen("P-256");

    evidence_setup(&fixture);
    fixture_trust(&fixture, "ci", key);
    json_array_append_new(fixture.layers,
                          evidence_blob(&fixture, "application/spdx+json", bytes_of_string(text)));
    assert_int_equal(fixture_verify(&fixture), OK);
    assert_int_equal(fixture.facts.n_facts, 1);
    assert_int_equal(fixture.facts.facts[0].signer_kind, SIGNER_NONE);
    assert_false(evidence_fact_matches(&fixture.facts.facts[0], &by_anybody));
    assert_int_equal(evidence_count_signers(fixture.facts.facts, 1, &(struct evidence_filter){}),
                     0);
    evidence_teardown(&fixture);
    EVP_PKEY_free(key);
}

/* The type of the only fact that an attachment gives; "": there is none. */
static const char *type_of_document(const char *media_type, const char *text)
{
    static char type[128];
    EVP_PKEY *key = EVP_EC_gen("P-256");
    struct evidence_fixture fixture;

    evidence_setup(&fixture);
    fixture_trust(&fixture, "ci", key);
    EVP_PKEY_free(key);
    json_array_append_new(fixture.layers,
                          evidence_blob(&fixture, media_type, bytes_of_string(text)));
    (void)!fixture_verify(&fixture);
    assert_int_equal(fixture.facts.n_refused, 0);
    assert_true(fixture.facts.n_facts <= 1);
    snprintf(type, sizeof type, "%.*s",
             fixture.facts.n_facts == 0 ? 0 : (int)fixture.facts.facts[0].predicate_type.size,
             fixture.facts.n_facts == 0 ? ""
                                        : (const char *)fixture.facts.facts[0].predicate_type.data);
    evidence_teardown(&fixture);
    return type;
}

static void test_sbom__of_a_type_that_says_little_is_known_by_its_content(void **)
{
    static const char cyclonedx[] =
        "{\"bomFormat\":\"CycloneDX\",\"components\":[{\"name\":\"a\"}]}";

    assert_string_equal(type_of_document("sbom/example", cyclonedx),
                        "application/vnd.cyclonedx+json");
    assert_string_equal(type_of_document("text/spdx", "SPDXVersion: SPDX-2.3"), "text/spdx");
    assert_string_equal(type_of_document("application/vnd.syft+json", "{\"artifacts\":[]}"),
                        "application/vnd.syft+json");
}

/* As BuildKit writes them into the index. */
static void test_statement__that_nobody_signed_is_seen(void **)
{
    static const char spdx[] = "{\"spdxVersion\":\"SPDX-2.3\",\"packages\":[{\"name\":\"bash\"}]}";
    struct evidence_fixture fixture;
    char *sbom, *build, *other;

    evidence_setup(&fixture);
    sbom = statement_about(&fixture, "https://spdx.dev/Document", spdx);
    build = statement_about(&fixture, "https://slsa.dev/provenance/v1", "{}");
    other = statement_for("00", "https://spdx.dev/Document", spdx);
    evidence_teardown(&fixture);
    assert_string_equal(type_of_document(IN_TOTO, sbom), "https://spdx.dev/Document");
    assert_string_equal(type_of_document(IN_TOTO, build), "https://slsa.dev/provenance/v1");
    assert_string_equal(type_of_document(IN_TOTO, other), "");
    assert_string_equal(type_of_document(IN_TOTO, "no JSON"), "");
    free(sbom);
    free(build);
    free(other);
}

/* How many facts the document gives as the only layer of this type in a manifest of that one. */
static size_t count_documents(const char *artifact_type, const char *media_type)
{
    static const char text[] = "{\"bomFormat\":\"CycloneDX\",\"components\":[{\"name\":\"a\"}]}";
    EVP_PKEY *key = EVP_EC_gen("P-256");
    struct evidence_fixture fixture;
    size_t n;

    evidence_setup(&fixture);
    fixture_trust(&fixture, "ci", key);
    EVP_PKEY_free(key);
    fixture.artifact_type = artifact_type;
    json_array_append_new(fixture.layers,
                          evidence_blob(&fixture, media_type, bytes_of_string(text)));
    (void)!fixture_verify(&fixture);
    n = fixture.facts.n_facts;
    evidence_teardown(&fixture);
    return n;
}

static void test_sbom__is_known_by_the_layer_or_the_manifest(void **)
{
    static const char type[] = "application/vnd.cyclonedx+json";
    static const char archive[] = "application/vnd.oci.image.layer.v1.tar";

    assert_int_equal(count_documents(NULL, type), 1);
    assert_int_equal(count_documents(NULL, "application/vnd.cyclonedx+json; version=1.6"), 1);
    assert_int_equal(count_documents(type, archive), 1);
    assert_int_equal(count_documents(NULL, archive), 0);
    assert_int_equal(count_documents("application/jose+json", archive), 0);
}

/* Files and their relationships are most of a large SBOM. */
static void test_sbom__of_a_large_image_is_read(void **)
{
    enum { FILES = 400000, PACKAGES = 4000 };
    EVP_PKEY *key = EVP_EC_gen("P-256");
    struct evidence_fixture fixture;
    struct buffer text;
    char *statement;

    buffer_init(&text, EVIDENCE_PAYLOAD_MAX);
    buffer_append_string(&text, "{\"spdxVersion\":\"SPDX-2.3\",\"files\" : [{\"a\":\"]\\\"}\"}");
    for (int i = 0; i < FILES; i++) {
        buffer_append_string(&text, ",{\"a\":[]}");
    }
    buffer_append_string(&text, "],\"packages\":[{\"name\":\"first\"}");
    for (int i = 0; i < PACKAGES; i++) {
        buffer_print(&text, ",{\"name\":\"a-package-%d\",\"versionInfo\":\"1.2.3\"}", i);
    }
    buffer_append_string(&text, "]}");
    assert_int_equal(buffer_status(&text), OK);
    evidence_setup(&fixture);
    fixture_trust(&fixture, "ci", key);
    EVP_PKEY_free(key);
    statement =
        statement_about(&fixture, "https://spdx.dev/Document/v2.3", (const char *)text.data);
    json_array_append_new(fixture.layers,
                          evidence_blob(&fixture, "application/spdx+json", buffer_view(&text)));
    json_array_append_new(fixture.layers,
                          evidence_blob(&fixture, IN_TOTO, bytes_of_string(statement)));
    assert_int_equal(fixture_verify(&fixture), OK);
    if (fixture.facts.n_refused > 0)
        print_error("%s\n", fixture.facts.refused[0].refusal.why.text);
    assert_int_equal(fixture.facts.n_facts, 2);
    for (size_t i = 0; i < 2; i++) {
        struct bytes details = fixture.facts.facts[i].details;

        assert_true(details.size > EVIDENCE_DETAILS_MAX);
        assert_non_null(memmem(details.data, details.size, "a-package-3999@1.2.3", 20));
    }
    evidence_teardown(&fixture);
    buffer_release(&text);
    free(statement);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_sbom__of_both_formats),
        cmocka_unit_test(test_sbom__licenses_are_found_under_all_their_names),
        cmocka_unit_test(test_sbom__a_license_is_not_taken_for_another),
        cmocka_unit_test(test_sbom__spdx_names_licenses_of_its_own_and_of_files),
        cmocka_unit_test(test_sbom__package_urls_are_decoded),
        cmocka_unit_test(test_sbom__that_says_nothing_is_refused),
        cmocka_unit_test(test_sbom__of_a_large_image_is_read),
        cmocka_unit_test(test_sbom__that_nobody_signed_has_no_signer),
        cmocka_unit_test(test_sbom__is_known_by_the_layer_or_the_manifest),
        cmocka_unit_test(test_sbom__of_a_type_that_says_little_is_known_by_its_content),
        cmocka_unit_test(test_statement__that_nobody_signed_is_seen),
        cmocka_unit_test(test_sbom__licenses_are_kept_under_their_usual_names_and_no_others),
        cmocka_unit_test(test_sbom__a_name_that_cannot_be_cut_is_kept_whole),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
