#include "base/bytes.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/vex.h"
#include "tests/lib/quoted_json.h"
#include "tests/lib/test.h"

#include <jansson.h>
#include <stdio.h>

/* What an OpenVEX document says about one image. */

#define HEX    "1b2e3a4f5c6d7e8f901122334455667788990011223344556677889900aabbcc"
#define OTHERS "2b2e3a4f5c6d7e8f901122334455667788990011223344556677889900aabbcc"

constexpr unsigned FORMER_REVISION = EVIDENCE_LEVEL_12_VERIFIER - 1;

/* The statements of a document with one, as text of the form below LEVEL_12; or why it does not
 * count. */
static char *read_one(const char *statement)
{
    char text[2000];
    json_t *subject = json_pack("{s:s, s:{s:s}}", "name", "registry.example:5000/dev/shop/web",
                                "digest", "sha256", HEX);
    json_t *document, *details = json_object(), *vex;
    char *written;

    snprintf(
        text, sizeof text,
        "{\"@context\":\"https://openvex.dev/ns/v0.2.0\",\"@id\":\"https://x/1\",\"version\":1,"
        "\"timestamp\":\"2026-01-08T18:02:03.647787998-06:00\",\"statements\":[{%s}]}",
        statement);
    document = json_loads(text, 0, NULL);
    assert_non_null(document);
    vex_read(document, subject, FORMER_REVISION, details);
    vex = json_object_get(details, "vex");
    written = json_dumps(json_object_get(vex, "why") != NULL ? json_object_get(vex, "why")
                                                             : json_object_get(vex, "statements"),
                         JSON_COMPACT | JSON_SORT_KEYS | JSON_ENCODE_ANY);
    assert_non_null(written);
    json_decref(subject);
    json_decref(document);
    json_decref(details);
    return written;
}

static void expect(const char *statement, const char *part)
{
    char *written = read_one(statement);

    if (strstr(written, part) == NULL) {
        fail_msg("%s is not in %s", part, written);
    }
    free(written);
}

/* Is a statement about this product one about the whole image? */
static void expect_image(const char *product)
{
    char text[600];

    snprintf(text, sizeof text,
             "\"vulnerability\":{\"name\":\"CVE-1\"},\"status\":\"fixed\",\"products\":[%s]",
             product);
    expect(text,
           "[{\"ids\":[\"CVE-1\"],\"status\":\"fixed\",\"time\":\"2026-01-09T00:02:03.647Z\"}]");
}

static void expect_packages(const char *products, const char *packages)
{
    char text[600];

    snprintf(text, sizeof text, "\"vulnerability\":{\"name\":\"CVE-1\"},\"status\":\"fixed\",%s",
             products);
    expect(text, packages);
}

static void test_vex__the_image_is_known_by_digest_and_name(void **)
{
    expect("\"vulnerability\":{\"name\":\"CVE-1\",\"aliases\":[\"GHSA-1\",\"CVE-1\"]},\"status\":"
           "\"affected\",\"timestamp\":\"2026-02-01T00:00:00Z\"",
           "[{\"ids\":[\"CVE-1\",\"GHSA-1\"],\"status\":\"affected\",\"time\":"
           "\"2026-02-01T00:00:00.000Z\"}]");
    expect_image("{\"@id\":\"pkg:oci/web@sha256%3A" HEX "?repository_url=x/web\"}");
    expect_image("{\"@id\":\"pkg:oci/web@sha256:" HEX "\"}");
    expect_image("{\"@id\":\"https://x\",\"hashes\":{\"sha-256\":\"" HEX "\"}}");
    expect_image("{\"@id\":\"registry.example:5000/dev/shop/web\"}");
    expect_image("{\"identifiers\":{\"purl\":\"pkg:oci/web\"}}");
    expect_image(
        "{\"@id\":\"pkg:oci/web?repository_url=registry.example:5000%2Fdev%2Fshop%2Fweb\"}");
    expect_image("{\"@id\":\"pkg:oci/web?repository_url=registry.example:5000%2Fdev%2Fshop\"}");
    expect_image("{\"@id\":\"pkg:docker/shop/web\"}");
    /* As the first version of the format has it. */
    expect_image("\"pkg:oci/web\"");
}

/* Trivy names an image of an index so, by the digest of the index; Docker Scout by the platform. */
static void test_vex__an_image_is_named_with_its_architecture(void **)
{
    expect("\"vulnerability\":{\"name\":\"CVE-1\"},\"status\":\"fixed\",\"products\":["
           "{\"@id\":\"pkg:oci/web@sha256:" HEX "?arch=amd64\",\"subcomponents\":[{\"@id\":"
           "\"pkg:npm/a\"}]},{\"@id\":\"pkg:docker/web?digest=sha256:" HEX
           "&platform=linux%2Farm64%2Fv8\"}]",
           "[{\"arch\":\"amd64\",\"ids\":[\"CVE-1\"],\"packages\":{\"a\":[]},\"status\":\"fixed\","
           "\"time\":\"2026-01-09T00:02:03.647Z\"},{\"arch\":\"arm64\",\"ids\":[\"CVE-1\"],"
           "\"status\":\"fixed\",\"time\":\"2026-01-09T00:02:03.647Z\"}]");
}

static void test_vex__other_images_are_others(void **)
{
    static const char *const others[] = {
        ("pkg:oci/web@sha256%3A" OTHERS),
        "pkg:oci/api",
        "pkg:oci/eb",
        "pkg:docker/other/web",
        "pkg:docker/shop/web@1.0",
        "pkg:oci/web?repository_url=registry.example:5000%2Fprod%2Fweb",
        "https://x/web"};
    char text[400];

    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
        snprintf(
            text, sizeof text,
            "\"vulnerability\":{\"name\":\"CVE-1\"},\"status\":\"fixed\",\"products\":[{\"@id\":"
            "\"%s\"}]",
            others[i]);
        expect(text, "none of its statements is about this image, but about");
        expect(text, others[i]);
    }
}

static void test_vex__packages_have_versions_and_architectures(void **)
{
    expect_packages("\"products\":[{\"@id\":\"pkg:oci/web\",\"subcomponents\":[{\"@id\":"
                    "\"pkg:deb/debian/zlib1g@1%3A1.2.13?arch=amd64\"},{\"@id\":"
                    "\"pkg:golang/github.com/docker/docker@v28.0.0\"}]}]",
                    "\"packages\":{\"debian/zlib1g?amd64\":[\"1.2.13\"],"
                    "\"github.com/docker/docker\":[\"28.0.0\"]}");
    expect_packages("\"products\":[{\"@id\":\"pkg:npm/%40angular/core@12\"},{\"@id\":"
                    "\"pkg:npm/@angular/core@13\"},{\"@id\":\"pkg:deb/debian/x?arch=all\"}]",
                    "\"packages\":{\"@angular/core\":[\"12\",\"13\"],\"debian/x\":[]}");
    /* Decoded, these would be no text. */
    expect_packages("\"products\":[{\"@id\":\"pkg:npm/a%FF@%FE\"}]",
                    "\"packages\":{\"a%FF\":[\"%FE\"]}");
    expect_packages("\"products\":[{\"@id\":\"pkg:oci/web?arch=%FF\"}]", "[{\"arch\":\"%FF\",");
}

static void test_vex__invalid_documents_say_why(void **)
{
    expect("\"vulnerability\":{\"name\":\"CVE-1\"},\"status\":\"not_affected\"",
           "CVE-1 says not_affected without a justification");
    expect("\"vulnerability\":{\"name\":\"CVE-1\"},\"status\":\"not_affected\",\"justification\":"
           "\"we like it\"",
           "has no justification of OpenVEX");
    expect("\"vulnerability\":{\"name\":\"CVE-1\"},\"status\":\"harmless\"", "has no status");
    expect("\"status\":\"fixed\"", "names no vulnerability");
    expect("\"vulnerability\":{\"name\":\"CVE-1\"},\"status\":\"not_affected\",\"justification\":"
           "\"component_not_present\"",
           "\"status\":\"not_affected\"");
    expect(
        "\"vulnerability\":\"CVE-1\",\"status\":\"not_affected\",\"impact_statement\":\"patched\"",
        "\"ids\":[\"CVE-1\"]");
}

/* Is a document with n short statements kept whole? Otherwise it must be marked, and have none. */
static bool is_kept(size_t n, uint64_t revision)
{
    json_t *statements = json_array(), *details = json_object(), *vex;
    json_t *document =
        json_pack("{s:s, s:o}", "timestamp", "2026-01-08T18:02:03Z", "statements", statements);
    bool is_cut;

    for (size_t i = 0; i < n; i++) {
        json_array_append_new(statements, json_pack("{s:{s:s}, s:s}", "vulnerability", "name",
                                                    "CVE-2026-12345", "status", "fixed"));
    }
    vex_read(document, NULL, revision, details);
    vex = json_object_get(details, "vex");
    is_cut = json_is_true(json_object_get(vex, "cut"));
    assert_int_equal(json_array_size(json_object_get(vex, "statements")), is_cut ? 0 : n);
    json_decref(document);
    json_decref(details);
    return !is_cut;
}

/* Part of it could say that the image is affected. */
static void test_vex__a_long_document_is_not_kept_in_part(void **)
{
    assert_true(is_kept(3000, EVIDENCE_VERIFIER_REVISION));
    assert_false(is_kept(4000, EVIDENCE_VERIFIER_REVISION));
    assert_true(is_kept(700, FORMER_REVISION));
    assert_false(is_kept(1000, FORMER_REVISION));
}

/* What is kept of a document with these statements. The caller owns the details. */
static json_t *read_document(const char *statements, uint64_t revision)
{
    json_t *subject = quoted_json("{'name': 'dev/shop/web', 'digest': {'sha256': '" HEX "'}}");
    json_t *document = quoted_json("{'timestamp': '2026-01-08T18:02:03Z'}");
    json_t *details = json_object();

    json_object_set_new(document, "statements", quoted_json(statements));
    vex_read(document, subject, revision, details);
    json_decref(document);
    json_decref(subject);
    return details;
}

#define PARTS(list) "{'@id': 'pkg:oci/web', 'subcomponents': [" list "]}"
#define WHOLE       "{'packages': null}"

static void test_vex__a_statement_covers_all_of_its_products_and_no_more(void **)
{
    static const struct {
        const char *name, *status, *products, *kept;
    } rows[] = {
        {"the image first", "fixed", "'pkg:oci/web', " PARTS("'pkg:npm/a'"), WHOLE},
        {"the image last", "fixed", PARTS("'pkg:npm/a'") ", 'pkg:oci/web'", WHOLE},
        {"another image beside a package", "fixed", "'pkg:oci/api', 'pkg:npm/a'",
         "{'packages': {'a': []}}"},
        {"any version first", "fixed", "'pkg:npm/a', 'pkg:npm/a@1'", "{'packages': {'a': []}}"},
        {"any version last", "fixed", "'pkg:npm/a@1', 'pkg:npm/a'", "{'packages': {'a': []}}"},
        {"an unknown part is fixed", "fixed", PARTS("'a file', 'pkg:npm/a'"),
         "{'packages': {'a': []}}"},
        {"an unknown first part is affected", "affected", PARTS("'a file', 'pkg:npm/a'"), WHOLE},
        {"an unknown last part is affected", "affected", PARTS("'pkg:npm/a', 'a file'"), WHOLE},
        {"the architecture of a package", "fixed", "'pkg:deb/a?arch=arm64'",
         "{'arch': null, 'packages': {'a?arm64': []}}"},
    };
    char text[400];

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        json_t *details, *kept;

        snprintf(text, sizeof text,
                 "[{'vulnerability': 'CVE-1', 'status': '%s', 'products': [%s]}]", rows[i].status,
                 rows[i].products);
        details = read_document(text, FORMER_REVISION);
        kept = json_object_get(json_object_get(details, "vex"), "statements");
        assert_int_equal(json_array_size(kept), 1);
        assert_quoted_members(rows[i].name, json_array_get(kept, 0), rows[i].kept);
        json_decref(details);
    }
}

#define IN_SHOP "{'@id': 'pkg:golang/shop', 'subcomponents': ['pkg:golang/net@v1']}"

static void test_vex__package_urls_are_kept_whole_and_once(void **)
{
    static const struct {
        const char *status, *products, *purls, *kept;
    } rows[] = {
        {"fixed", PARTS("'pkg:deb/debian/a@1%3A2?arch=amd64', 'pkg:npm/a'") ", 'pkg:npm/a'",
         "['pkg:deb/debian/a@1%3A2?arch=amd64', 'pkg:npm/a']",
         "{'packages': [0, 1], 'products': [1]}"},
        {"fixed", "'pkg:oci/web'", "null", "{'packages': null, 'products': null}"},
        {"affected", PARTS("'pkg:npm/a', 'a file'"), "['pkg:npm/a']",
         "{'packages': null, 'products': null}"},
        {"fixed", IN_SHOP, "['pkg:golang/net@v1']",
         "{'module': 'pkg:golang/shop', 'packages': [0]}"},
        {"affected", IN_SHOP, "['pkg:golang/net@v1']", "{'module': null, 'packages': [0]}"},
    };
    char text[400];

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        json_t *details, *vex;

        snprintf(text, sizeof text,
                 "[{'vulnerability': 'CVE-1', 'status': '%s', 'products': [%s]}]", rows[i].status,
                 rows[i].products);
        details = read_document(text, EVIDENCE_VERIFIER_REVISION);
        vex = json_object_get(details, "vex");
        snprintf(text, sizeof text, "{'purls': %s, 'inModules': null}", rows[i].purls);
        assert_quoted_members(rows[i].products, vex, text);
        assert_int_equal(json_array_size(json_object_get(vex, "statements")), 1);
        assert_quoted_members(rows[i].products,
                              json_array_get(json_object_get(vex, "statements"), 0), rows[i].kept);
        json_decref(details);
    }
}

static void test_vex__the_last_release_gets_statements_about_modules_apart(void **)
{
    json_t *details =
        read_document("[{'vulnerability': 'CVE-1', 'status': 'fixed', 'products': [" IN_SHOP "]}]",
                      FORMER_REVISION);
    json_t *vex = json_object_get(details, "vex");

    assert_quoted_members("the document", vex, "{'statements': [], 'purls': null}");
    assert_quoted_members("the statement", json_array_get(json_object_get(vex, "inModules"), 0),
                          "{'module': 'pkg:golang/shop', 'packages': {'net': ['1']}}");
    json_decref(details);
}

#define VALID   "{'vulnerability': 'CVE-1', 'status': 'fixed'}"
#define INVALID "{'vulnerability': 'CVE-2', 'status': 'not_affected'}"

static void test_vex__one_invalid_statement_voids_the_document(void **)
{
    static const struct {
        const char *statements;
        size_t n_kept;
    } rows[] = {{"[" VALID "," VALID "]", 2},
                {"[" INVALID "," VALID "]", 0},
                {"[" VALID "," INVALID "]", 0},
                {VALID, 0}};

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        json_t *details = read_document(rows[i].statements, EVIDENCE_VERIFIER_REVISION),
               *vex = json_object_get(details, "vex");

        if (json_array_size(json_object_get(vex, "statements")) != rows[i].n_kept ||
            (json_object_get(vex, "why") == NULL) != (rows[i].n_kept > 0)) {
            fail_msg("%s", rows[i].statements);
        }
        json_decref(details);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_vex__the_image_is_known_by_digest_and_name),
        cmocka_unit_test(test_vex__an_image_is_named_with_its_architecture),
        cmocka_unit_test(test_vex__other_images_are_others),
        cmocka_unit_test(test_vex__packages_have_versions_and_architectures),
        cmocka_unit_test(test_vex__invalid_documents_say_why),
        cmocka_unit_test(test_vex__a_long_document_is_not_kept_in_part),
        cmocka_unit_test(test_vex__a_statement_covers_all_of_its_products_and_no_more),
        cmocka_unit_test(test_vex__package_urls_are_kept_whole_and_once),
        cmocka_unit_test(test_vex__the_last_release_gets_statements_about_modules_apart),
        cmocka_unit_test(test_vex__one_invalid_statement_voids_the_document),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
