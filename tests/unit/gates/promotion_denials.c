#include "base/json.h"
#include "promotion/evidence/refusal.h"
#include "promotion/evidence/sbom.h"
#include "promotion/gates/scan_settings.h"
#include "store/catalog/replay.h"
#include "tests/lib/gate_query.h"

/* What the gates deny: every spelling is found, and what can never match is refused. */

#define SHOP_TEST(name) cmocka_unit_test_setup_teardown(name, shop_setup, shop_teardown)
#define SBOM            "'type':'sbom',"
#define PURL(purl)      SBOM "'denyPackages':[{'purl':'" purl "'}]"
#define VERSION(purl, version)                                                                     \
    SBOM "'denyPackages':[{'purl':'" purl "','versions':['0.0','" version "']}]"
#define LICENSE(name) SBOM "'denyLicenses':['" name "']"
#define ID(id)        "'type':'vulnerabilities','deny':['" id "']"
#define ZLIB          "pkg:deb/debian/zlib1g"

struct package {
    const char *purl, *version, *license;
};

/* Attach an SBOM with this package between two others, as the verifier reads it. */
static void attach_sbom(struct catalog_fixture *fixture, const struct digest *image,
                        struct package package)
{
    json_t *document = json_pack(
        "{s:s, s:[{s:s}, {s:s, s:s*, s:s*, s:[{s:s, s:s*}]}, {s:s}]}", "spdxVersion", "SPDX-2.3",
        "packages", "name", "first", "name", "it", "versionInfo", package.version,
        "licenseDeclared", package.license, "externalRefs", "referenceType",
        "http://spdx.org/rdf/references/purl", "referenceLocator", package.purl, "name", "last");
    json_t *details = json_object();
    struct refusal refusal;
    char name[32], *text;

    assert_int_equal(report_sbom(document, details, &refusal), OK);
    text = json_dumps(details, JSON_COMPACT);
    snprintf(name, sizeof name, "sbom %u", (unsigned)fixture->index);
    attach(fixture, name, image, "ci", "https://spdx.dev/Document", text);
    free(text);
    json_decref(details);
    json_decref(document);
}

static struct gate_outcome judge(struct catalog_fixture *fixture, const char *gate,
                                 struct package package)
{
    struct digest image;
    char name[32];

    snprintf(name, sizeof name, "image %u", (unsigned)fixture->index);
    query_guard(fixture, gate);
    image = query_push(fixture, (struct query_manifest){name, .tag = "1.0"});
    attach_sbom(fixture, &image, package);
    return query_web(fixture);
}

static void test_packages__are_denied_in_every_spelling(void **state)
{
    static const struct {
        const char *gate;
        struct package denied, other;
    } rows[] = {
        {PURL("pkg:pypi/Typing_Extensions"),
         {"pkg:pypi/typing-extensions@4"},
         {"pkg:pypi/typing@4"}},
        {PURL("pkg:pypi/zope-interface"),
         {"pkg:pypi/zope.interface@6"},
         {"pkg:npm/zope.interface"}},
        {PURL("pkg:*/ruamel_yaml*"), {"pkg:pypi/ruamel.yaml.clib"}, {"pkg:npm/ruamel.yaml"}},
        {PURL("pkg:npm/requests"), {"pkg:npm/requests@2"}, {"pkg:pypi/requests@2"}},
        {PURL(ZLIB "?arch=amd64"), {ZLIB "@1?arch=arm64"}, {ZLIB "-dev@1?arch=amd64"}},
        {PURL("pkg:deb/debian/g%2b%2b"), {"PKG://deb/debian/g%2B%2B@1"}, {"pkg:deb/debian/g@1"}},
        {PURL("pkg:npm/%40vue/cli"), {"pkg:npm/@vue/cli"}, {"pkg:npm/cli@5"}},
        {PURL("log4j-core"), {"pkg:maven/org.apache/log4j-core@2"}, {"pkg:maven/log4j-core/api@2"}},
        {VERSION(ZLIB, "1:1.2"), {ZLIB "@1.2?epoch=1"}, {ZLIB "@1.2?epoch=2"}},
        {VERSION(ZLIB, "1:1.2"), {ZLIB "@1.2", "1:1.2"}, {ZLIB "@1.3", "1:1.3"}},
        {VERSION(ZLIB, "1.*"), {ZLIB "@2%3A1.2"}, {ZLIB "@1%3A2.0"}},
        {VERSION(ZLIB, "0:1.2%2Bb1"), {ZLIB "@1.2+b1"}, {ZLIB "@1:1.2+b1"}},
        {VERSION("pkg:golang/stdlib", "1.21.*"),
         {"pkg:golang/stdlib@v1.21.3"},
         {"pkg:golang/stdlib@v1.22.0"}},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        query_expect_code(rows[i].gate, judge(*state, rows[i].gate, rows[i].denied),
                          "PACKAGE_DENIED");
        query_expect_code(rows[i].gate, judge(*state, rows[i].gate, rows[i].other), "");
    }
}

static void test_name__that_cannot_be_decoded_is_not_cut_short(void **state)
{
    query_expect_code("whole", judge(*state, PURL("zlib1%67"), (struct package){ZLIB}),
                      "PACKAGE_DENIED");
    query_expect_code("cut", judge(*state, PURL("zlib1g%00-dev"), (struct package){ZLIB}), "");
}

static void test_licenses__are_denied_by_any_of_their_names(void **state)
{
    static const char *const rows[][3] = {
        {LICENSE("GPLv3"), "GPL-3.0-or-later", "LGPL-3.0-only"},
        {LICENSE("GPL v2 or later"), "GPL-2.0+", "GPL-2.0-only"},
        {LICENSE("GPL-2-only"), "GPL-2.0-only", "GPL-2.0-or-later"},
        {LICENSE("Mozilla Public License 2.0"), "MPL-2.0", "MPL-1.1"},
        {LICENSE("GPL-2.0-only WITH A-exception"), "GPL-2.0-only WITH A-exception", "GPL-2.0-only"},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        query_expect_code(rows[i][0],
                          judge(*state, rows[i][0], (struct package){.license = rows[i][1]}),
                          "LICENSE_DENIED");
        query_expect_code(rows[i][0],
                          judge(*state, rows[i][0], (struct package){.license = rows[i][2]}), "");
    }
}

/* Pushes an index of two images, and returns the three digests with that of the index last. */
static void push_index(struct catalog_fixture *fixture, const char *const names[3],
                       struct digest out[3])
{
    out[0] = query_push(fixture, (struct query_manifest){names[0]});
    out[1] = query_push(fixture, (struct query_manifest){names[1]});
    out[2] = query_push(fixture, (struct query_manifest){names[2], .tag = "1.0",
                                                         .entries = {{names[0], "linux/amd64"},
                                                                     {names[1], "linux/arm64"}}});
}

static void test_index__needs_an_sbom_for_each_platform_if_something_is_denied(void **state)
{
    static const char *const names[3][3] = {{"a", "b", "c"}, {"d", "e", "f"}, {"g", "h", "i"}};
    struct catalog_fixture *fixture = *state;
    struct digest digests[3];

    for (size_t bad = 0; bad < 3; bad++) {
        query_guard(fixture, "'type':'sbom'");
        push_index(fixture, names[bad], digests);
        attach_sbom(fixture, &digests[2], (struct package){});
        query_expect_code("no denials", query_web(fixture), "");
        query_guard(fixture, PURL(ZLIB) ",'perPlatform':false");
        query_expect_code("stated", query_web(fixture), "");
        query_guard(fixture, PURL(ZLIB));
        for (size_t i = 0; i < 2; i++) {
            query_expect_code("omitted", query_web(fixture), "SBOM_MISSING");
            attach_sbom(fixture, &digests[(bad + i) % 2], (struct package){});
        }
        query_expect_code("all have one", query_web(fixture), "");
        attach_sbom(fixture, &digests[bad], (struct package){ZLIB});
        query_expect_code("one has the package", query_web(fixture), "PACKAGE_DENIED");
    }
}

static enum error apply(struct catalog_fixture *fixture, const char *members)
{
    char gate[400];

    snprintf(gate, sizeof gate, "{'id':'g',%s}", members);
    for (char *c = strchr(gate, '\''); c != NULL; c = strchr(c, '\'')) {
        *c = '"';
    }
    return evidence_guard(fixture, KEYS, gate);
}

static const char *const futile[] = {PURL("pkg:npm"),
                                     PURL("npm/left-pad"),
                                     PURL("pkg:deb/zlib1g"),
                                     PURL("pkg:pip/requests"),
                                     PURL("pkg:pypi/psf/requests"),
                                     PURL("pkg:maven/org.apache:log4j-core"),
                                     PURL("pkg:npm/vue/cli"),
                                     PURL("pkg:npm/a, pkg:npm/b"),
                                     PURL("pkg:pypi/requests==2.19.0"),
                                     VERSION(ZLIB, "<2.17"),
                                     VERSION(ZLIB, "^1.2"),
                                     VERSION(ZLIB, "1.x"),
                                     VERSION(ZLIB, "1.2, 1.3"),
                                     LICENSE("GPL-2.0 OR MIT"),
                                     LICENSE("GPL-2.0 or MIT"),
                                     LICENSE("GPL-3.0, AGPL-3.0"),
                                     LICENSE("noassertion"),
                                     LICENSE("MIT "),
                                     LICENSE("GPL-[23].0"),
                                     ID("CVE-2021"),
                                     ID("CVE-44228"),
                                     ID("2021-44228"),
                                     ID("CVE_2021_44228"),
                                     ID("log4shell"),
                                     ID("https://nvd.nist.gov/CVE-2021-44228")};

static void test_entries__that_can_never_match_are_refused(void **state)
{
    static const char *const good[] = {PURL("pkg:*"),
                                       PURL("pkg:deb/*"),
                                       PURL("pkg:maven/*/log4j-core"),
                                       PURL("pkg:golang/stdlib"),
                                       PURL("pkg:wordpress-plugin/akismet"),
                                       PURL("*log4j*"),
                                       PURL("golang.org/x/net"),
                                       VERSION(ZLIB, "1:1.2~rc1+b1"),
                                       LICENSE("GNU General Public License, version 2"),
                                       LICENSE("GPL v2 or later"),
                                       LICENSE("https://example.com/license?id=1"),
                                       ID("cve-2021-44228"),
                                       ID("GHSA-jfh8-c2jp-5v3q"),
                                       ID("RHSA-2024:1234"),
                                       ID("1004946")};

    for (size_t i = 0; i < sizeof futile / sizeof futile[0]; i++) {
        if (apply(*state, futile[i]) != ERROR_INVALID) {
            fail_msg("%s is accepted", futile[i]);
        }
    }
    for (size_t i = 0; i < sizeof good / sizeof good[0]; i++) {
        query_guard(*state, good[i]);
    }
    assert_int_equal(apply(*state, "'type':'any','gates':[{'id':'a','type':'sbom'},{'id':'b'," PURL(
                                       "pkg:npm") "}]"),
                     ERROR_INVALID);
}

static void test_licenses__are_denied_by_a_pattern_in_any_case_below_level_12(void **)
{
    const struct package package = {.license = "GPL-3.0-only"};
    struct catalog_fixture fixture;

    shop_open_at(&fixture, LEVEL_11);
    query_expect_code("pattern", judge(&fixture, LICENSE("gpl-3*"), package), "LICENSE_DENIED");
    query_expect_code("other spelling", judge(&fixture, LICENSE("GPLv3"), package), "");
    fixture_release(&fixture);
}

static void test_upgrade__keeps_stored_entries_and_reports_them(void **)
{
    const struct package python = {"pkg:pypi/typing-extensions@4"};
    struct catalog_fixture fixture;
    json_t *list = json_array();
    struct query_plan plan;

    shop_open_at(&fixture, LEVEL_11);
    query_expect_code("level 11", judge(&fixture, PURL("pkg:pypi/typing_extensions"), python), "");
    for (size_t i = 0; i < sizeof futile / sizeof futile[0]; i++) {
        query_guard(&fixture, futile[i]);
    }
    query_guard(&fixture, PURL("pkg:deb/zlib1g"));
    shop_announce(&fixture, 1, LEVEL_12);
    shop_announce(&fixture, 2, LEVEL_12);
    query_guard(&fixture, PURL("pkg:deb/zlib1g") ",'signed':false");
    assert_int_equal(apply(&fixture, PURL("pkg:deb/bash")), ERROR_INVALID);
    query_open(&fixture, (struct query){}, &plan);
    scan_settings_list_outdated(&plan.txn, plan.pipeline, fixture.time_ms, list);
    query_close(&plan);
    assert_int_equal(json_array_size(list), 1);
    query_expect_named(json_member_string(json_array_get(list, 0), "because"), "pkg:deb/zlib1g");
    json_decref(list);
    fixture_release(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SHOP_TEST(test_packages__are_denied_in_every_spelling),
        SHOP_TEST(test_name__that_cannot_be_decoded_is_not_cut_short),
        SHOP_TEST(test_licenses__are_denied_by_any_of_their_names),
        SHOP_TEST(test_index__needs_an_sbom_for_each_platform_if_something_is_denied),
        SHOP_TEST(test_entries__that_can_never_match_are_refused),
        cmocka_unit_test(test_licenses__are_denied_by_a_pattern_in_any_case_below_level_12),
        cmocka_unit_test(test_upgrade__keeps_stored_entries_and_reports_them),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
