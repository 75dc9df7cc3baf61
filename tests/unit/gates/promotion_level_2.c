#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/gates/gates.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/level.h"
#include "store/catalog/repositories/manifest_commands.h"
#include "tests/lib/finding_fixture.h"

/* Gates in a cluster of feature level 2, where members of that release apply the same log: all have
 * to come to the same answer. The answers and texts here are those of that release. */

constexpr unsigned LEVEL_2 = 2;

#define VULNS            "https://in-toto.io/attestation/vulns/v0.2"
#define SCAN(time, more) "{\"time\":\"1970-01-01T" time "Z\",\"scanner\":\"grype\"," more "}"
#define CRITICAL(names)  "\"vulnerabilities\":{\"critical\":{\"fixable\":[" names "]}}"
#define ALIASES          "\"aliases\":{\"GHSA-1\":[\"CVE-7\"]},"
#define IGNORE(id)                                                                                 \
    ",\"ignore\":[{\"cve\":\"" id "\",\"reason\":\"x\",\"until\":\"2026-12-31T00:00:00Z\"}]"

static int setup(void **state)
{
    *state = memory_zero(sizeof(struct catalog_fixture));
    shop_open_at(*state, LEVEL_2);
    return 0;
}

static void expect_text(struct catalog_fixture *fixture, const char *text)
{
    struct gate_outcome outcome = evidence_ask(fixture, "g");

    if (strstr(outcome.text, text) == NULL) {
        fail_msg("\"%s\" is not in \"%s\"", text, outcome.text);
    }
}

static void test_level_2__aliases_count_in_their_letter_case(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image;

    guard(fixture, GATE("vulnerabilities", ",\"max\":{\"critical\":0}" IGNORE("CVE-7")));
    image = fixture_image(fixture, "dev/shop/web", "web", "1.0");
    ASSERT_GATE(fixture, GATE_FAIL, "SCAN_MISSING");
    expect_text(fixture, "there is not a scan report by a key of the pipeline");
    attach(fixture, "scan", &image, "scan", VULNS,
           SCAN("00:00:01", ALIASES CRITICAL("\"GHSA-1 git\"")));
    ASSERT_GATE(fixture, GATE_PASS, "");
    expect_text(fixture, "nothing over the limits, by 1 reports");
    guard(fixture, GATE("vulnerabilities", ",\"max\":{\"critical\":0}" IGNORE("cve-7")));
    ASSERT_GATE(fixture, GATE_FAIL, "VULNERABILITY_THRESHOLD");
    guard(fixture, GATE("vulnerabilities", ",\"deny\":[\"CVE-7\"]"));
    ASSERT_GATE(fixture, GATE_FAIL, "VULNERABILITY_DENIED");
    guard(fixture, GATE("vulnerabilities", ",\"deny\":[\"cve-7\"]"));
    ASSERT_GATE(fixture, GATE_PASS, "");
}

static void test_level_2__the_newest_report_of_a_scanner_counts(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image;

    guard(fixture, GATE("vulnerabilities", ",\"max\":{\"critical\":0}"));
    image = fixture_image(fixture, "dev/shop/web", "web", "1.0");
    attach(fixture, "bad", &image, "scan", VULNS, SCAN("00:00:01", CRITICAL("\"CVE-1 a\"")));
    ASSERT_GATE(fixture, GATE_FAIL, "VULNERABILITY_THRESHOLD");
    /* Whoever signed it, and if it is about nothing. */
    attach(fixture, "other", &image, "ci", VULNS,
           SCAN("00:00:02", "\"nothing\":\"Grype found no packages\"," CRITICAL("")));
    ASSERT_GATE(fixture, GATE_PASS, "");
    attach(fixture, "long", &image, "ci", VULNS,
           SCAN("00:00:03", "\"truncated\":true," CRITICAL("")));
    ASSERT_GATE(fixture, GATE_FAIL, "SCAN_TOO_LARGE");
}

static void test_level_2__openvex_waits_for_every_member(void **state)
{
    struct catalog_fixture *fixture = *state;

    assert_int_equal(
        evidence_guard(fixture, KEYS,
                       GATE("vulnerabilities", ",\"max\":{\"critical\":0},\"vex\":[\"ci\"]")),
        ERROR_INVALID);
}

static void test_level_2__evidence_about_images_is_not_about_their_index(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = fixture_image(fixture, "dev/shop/web", "amd", "amd");
    struct reference child = {REFERENCE_MANIFEST, image, 5, false, "linux/amd64"};
    struct manifest_put put = fixture_put_of("dev/shop/web", "index");
    struct bytes tag = text_of("1.0");

    guard(fixture, GATE("attestation", ",\"predicateType\":\"https://x/v1\""));
    put.media_type = text_of(INDEX_TYPE);
    put.references = &child;
    put.n_references = 1;
    put.tags = &tag;
    put.n_tags = 1;
    assert_int_equal(fixture_put(fixture, &put), OK);
    attach(fixture, "one", &image, "ci", "https://x/v1", "{\"predicate\":{}}");
    ASSERT_GATE(fixture, GATE_FAIL, "ATTESTATION_MISSING");
    attach(fixture, "all", &put.digest, "ci", "https://x/v1", "{\"predicate\":{}}");
    ASSERT_GATE(fixture, GATE_PASS, "");
    /* '*' is a character like others. */
    guard(fixture, GATE("attestation", ",\"predicateType\":\"https://x/*\""));
    ASSERT_GATE(fixture, GATE_FAIL, "ATTESTATION_MISSING");
}

#define LEVEL_TEST(name) cmocka_unit_test_setup_teardown(name, setup, shop_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        LEVEL_TEST(test_level_2__aliases_count_in_their_letter_case),
        LEVEL_TEST(test_level_2__the_newest_report_of_a_scanner_counts),
        LEVEL_TEST(test_level_2__openvex_waits_for_every_member),
        LEVEL_TEST(test_level_2__evidence_about_images_is_not_about_their_index),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
