#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "promotion/gates/gates.h"
#include "promotion/record/findings.h"
#include "store/catalog/command.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/replay.h"
#include "store/catalog/repositories/manifest_commands.h"
#include "tests/lib/finding_fixture.h"
#include "tests/lib/report_fixture.h"

/* The gate "vulnerabilities": which reports count, what they name, and what excuses it. */

#define SHOP_TEST(name)   cmocka_unit_test_setup_teardown(name, shop_setup, shop_teardown)
#define FORMER_TEST(name) {#name " at level 11", name, level_11_setup, shop_teardown}
#define BOTH_LEVELS(name) SHOP_TEST(name), FORMER_TEST(name)
#define BAD(gate)         assert_int_equal(evidence_guard(fixture, KEYS, gate), ERROR_INVALID)

static int level_11_setup(void **state)
{
    *state = memory_zero(sizeof(struct catalog_fixture));
    shop_open_at(*state, LEVEL_11);
    return 0;
}

/* In the words of the fixture's level. Valid until the next call. */
static const char *over_limit(struct catalog_fixture *fixture, const char *found, const char *limit)
{
    static char text[100];

    snprintf(text, sizeof text, "%s, %s %s", found,
             has_report_blobs(fixture) ? "but the limit is" : "at most", limit);
    return text;
}

static struct digest push(struct catalog_fixture *fixture, const char *gate)
{
    assert_int_equal(evidence_guard(fixture, KEYS, gate), OK);
    return fixture_image(fixture, "dev/shop/web", "web", "1.0");
}

#define VULNS "https://in-toto.io/attestation/vulns/v0.2"
#define SCAN(time, scanner, critical_fixable, high_unfixable)                                      \
    "{\"time\":\"1970-01-01T" time "Z\",\"scanner\":\"" scanner "\",\"vulnerabilities\":{"         \
    "\"critical\":{\"fixable\":[" critical_fixable "]},\"high\":{\"unfixable\":[" high_unfixable   \
    "]}}}"

static void test_vulnerabilities__are_counted_and_named(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image =
        push(fixture, GATE("vulnerabilities", ",\"max\":{\"critical\":0,\"high\":1}"));
    struct gate_outcome outcome;

    ASSERT_GATE(fixture, GATE_FAIL, "SCAN_MISSING");
    attach(fixture, "bad", &image, "scan", VULNS,
           SCAN("00:00:01", "trivy@1", "\"CVE-1 openssl\"", ""));
    outcome = evidence_ask(fixture, "g");
    assert_string_equal(outcome.code, "VULNERABILITY_THRESHOLD");
    assert_non_null(strstr(outcome.text, over_limit(fixture, "1 critical", "0: CVE-1 openssl")));
    /* The newest of a scanner counts, whatever its version. */
    attach(fixture, "good", &image, "scan", VULNS, SCAN("00:00:02", "trivy@2", "", "\"CVE-2 a\""));
    ASSERT_GATE(fixture, GATE_PASS, "");
    /* In the same second, what was pushed last. */
    attach(fixture, "again", &image, "scan", VULNS,
           SCAN("00:00:02", "trivy@2", "\"CVE-1 openssl\"", ""));
    ASSERT_GATE(fixture, GATE_FAIL, "VULNERABILITY_THRESHOLD");
    attach(fixture, "last", &image, "scan", VULNS, SCAN("00:00:02", "trivy@2", "", "\"CVE-2 a\""));
    ASSERT_GATE(fixture, GATE_PASS, "");
    attach(fixture, "grype", &image, "ci", VULNS,
           SCAN("00:00:01", "grype@1", "", "\"CVE-2 a\",\"CVE-3 b\""));
    ASSERT_GATE(fixture, GATE_FAIL, "VULNERABILITY_THRESHOLD");
    assert_int_equal(
        evidence_guard(fixture, KEYS,
                       GATE("vulnerabilities", ",\"max\":{\"high\":1},\"scanners\":[\"trivy*\"]")),
        OK);
    ASSERT_GATE(fixture, GATE_PASS, "");
    assert_int_equal(
        evidence_guard(fixture, KEYS, GATE("vulnerabilities", ",\"maxFixable\":{\"high\":0}")), OK);
    ASSERT_GATE(fixture, GATE_PASS, "");
    assert_int_equal(
        evidence_guard(fixture, KEYS, GATE("vulnerabilities", ",\"deny\":[\"CVE-3\"]")), OK);
    ASSERT_GATE(fixture, GATE_FAIL, "VULNERABILITY_DENIED");
}

/* As Grype reports what GitHub found first. */
static void test_vulnerabilities__ids_and_aliases_are_one(void **state)
{
    static const char scan[] =
        "{\"time\":\"1970-01-01T00:00:01Z\",\"scanner\":\"grype\",\"aliases\":{\"GHSA-1\":[\"CVE-"
        "7\"]},"
        "\"vulnerabilities\":{\"critical\":{\"fixable\":[\"GHSA-1 log4j\"]}}}";
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture, GATE("vulnerabilities", ",\"deny\":[\"CVE-7\"]"));

    attach(fixture, "scan", &image, "scan", VULNS, scan);
    ASSERT_GATE(fixture, GATE_FAIL, "VULNERABILITY_DENIED");
    assert_int_equal(
        evidence_guard(fixture, KEYS, GATE("vulnerabilities", ",\"deny\":[\"GHSA-1\"]")), OK);
    ASSERT_GATE(fixture, GATE_FAIL, "VULNERABILITY_DENIED");
    assert_int_equal(
        evidence_guard(fixture, KEYS, GATE("vulnerabilities", ",\"deny\":[\"CVE-8\"]")), OK);
    ASSERT_GATE(fixture, GATE_PASS, "");
    assert_int_equal(
        evidence_guard(
            fixture, KEYS,
            GATE("vulnerabilities",
                 ",\"max\":{\"critical\":0},\"ignore\":[{\"cve\":\"CVE-7\",\"reason\":\"no "
                 "lookups\",\"until\":\"1970-01-01T01:00:00Z\"}]")),
        OK);
    ASSERT_GATE(fixture, GATE_PASS, "");
}

static void test_vulnerabilities__an_advisory_is_not_ignored_for_one_of_its_cves(void **state)
{
    static const char scan[] =
        "{\"time\":\"1970-01-01T00:00:01Z\",\"scanner\":\"grype\",\"aliases\":{\"ALAS-1\":[\"CVE-"
        "7\",\"CVE-8\"]},\"vulnerabilities\":{\"critical\":{\"fixable\":[\"ALAS-1 kernel\"]}}}";
    struct catalog_fixture *fixture = *state;
    struct digest image = push(
        fixture, GATE("vulnerabilities",
                      ",\"max\":{\"critical\":0},\"ignore\":[{\"cve\":\"CVE-7\",\"reason\":\"no "
                      "lookups\",\"until\":\"1970-01-01T01:00:00Z\"}]"));

    attach(fixture, "scan", &image, "scan", VULNS, scan);
    ASSERT_GATE(fixture, GATE_FAIL, "VULNERABILITY_THRESHOLD");
}

static void test_vulnerabilities__a_long_report_counts_for_any_scanner(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = push(
        fixture, GATE("vulnerabilities", ",\"max\":{\"critical\":0},\"scanners\":[\"trivy*\"]"));

    attach(fixture, "good", &image, "scan", VULNS, SCAN("00:00:01", "trivy@1", "", ""));
    ASSERT_GATE(fixture, GATE_PASS, "");
    attach(fixture, "long", &image, "scan", VULNS, "{\"truncated\":true}");
    ASSERT_GATE(fixture, GATE_FAIL, "SCAN_TOO_LARGE");
}

static void test_vulnerabilities__exceptions_end(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = push(
        fixture, GATE("vulnerabilities",
                      ",\"max\":{\"critical\":0},\"ignore\":[{\"cve\":\"CVE-1\",\"reason\":\"not "
                      "reachable\",\"until\":\"1970-01-01T01:00:00Z\"}]"));

    attach(fixture, "one", &image, "scan", VULNS,
           SCAN("00:00:01", "trivy", "\"CVE-1 openssl\"", ""));
    ASSERT_GATE(fixture, GATE_PASS, "");
    fixture->time_ms = HOUR_MS;
    ASSERT_GATE(fixture, GATE_FAIL, "VULNERABILITY_THRESHOLD");
    BAD(GATE("vulnerabilities", ""));
    BAD(GATE("vulnerabilities", ",\"max\":{\"severe\":0}"));
    BAD(GATE("vulnerabilities", ",\"max\":{\"high\":0},\"ignore\":[{\"cve\":\"CVE-1\"}]"));
}

static void test_vulnerabilities__scans_and_databases_age(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = push(
        fixture, GATE("vulnerabilities", ",\"max\":{\"critical\":0},\"scannedWithin\":\"1h\""));

    attach(fixture, "one", &image, "scan", VULNS, SCAN("00:00:01", "trivy", "", ""));
    ASSERT_GATE(fixture, GATE_PASS, "");
    fixture->time_ms = HOUR_MS + 2000;
    ASSERT_GATE(fixture, GATE_FAIL, "SCAN_OUTDATED");
    attach(fixture, "long", &image, "scan", VULNS,
           "{\"truncated\":true,\"scanner\":\"grype\",\"time\":\"1970-01-01T00:00:01Z\","
           "\"vulnerabilities\":{\"low\":{\"fixable\":4000}}}");
    ASSERT_GATE(fixture, GATE_FAIL, "SCAN_OUTDATED");
    assert_int_equal(
        evidence_guard(fixture, KEYS,
                       GATE("vulnerabilities", ",\"max\":{\"critical\":0},\"dbMaxAge\":\"48h\"")),
        OK);
    ASSERT_GATE(fixture, GATE_FAIL, "SCAN_DATABASE_OLD");
}

/* An index of two platforms, and BuildKit's attestations as a third. */
static void test_vulnerabilities__of_every_platform(void **state)
{
    static const struct found provenance = {
        .predicate_type = "x", .details = "{}", .is_unsigned = 1};
    struct catalog_fixture *fixture = *state;
    struct digest index = push(fixture, GATE("vulnerabilities", ",\"max\":{\"critical\":0}"));
    struct digest amd = fixture_image(fixture, "dev/shop/web", "amd", "amd");
    struct digest arm = fixture_image(fixture, "dev/shop/web", "arm", "arm");
    struct digest kit = fixture_image(fixture, "dev/shop/web", "kit", "kit");
    struct reference children[] = {{REFERENCE_MANIFEST, amd, 5, false, "linux/amd64"},
                                   {REFERENCE_MANIFEST, arm, 5, false, "linux/arm64"},
                                   {REFERENCE_MANIFEST, kit, 5, false, "unknown/unknown"}};
    struct manifest_put put = fixture_put_of("dev/shop/web", "index");
    struct bytes tag = text_of("1.0");
    struct digest trust;

    put.media_type = text_of(INDEX_TYPE);
    put.references = children;
    put.n_references = 3;
    put.tags = &tag;
    put.n_tags = 1;
    index = put.digest;
    assert_int_equal(fixture_put(fixture, &put), OK);
    trust = evidence_trust(fixture);
    assert_int_equal(evidence_record(fixture, &amd, &kit, &trust, &provenance), OK);
    assert_int_equal(evidence_record(fixture, &arm, &kit, &trust, &provenance), OK);
    attach(fixture, "whole", &index, "scan", VULNS, SCAN("00:00:01", "trivy", "", ""));
    attach(fixture, "one", &amd, "scan", VULNS, SCAN("00:00:01", "trivy", "", ""));
    assert_non_null(strstr(evidence_ask(fixture, "g").text, "linux/arm64"));
    ASSERT_GATE(fixture, GATE_FAIL, "SCAN_MISSING");
    attach(fixture, "two", &arm, "scan", VULNS, SCAN("00:00:01", "trivy", "", ""));
    ASSERT_GATE(fixture, GATE_PASS, "");
    assert_int_equal(
        evidence_guard(fixture, KEYS,
                       GATE("vulnerabilities", ",\"max\":{\"critical\":0},\"allPlatforms\":false")),
        OK);
    ASSERT_GATE(fixture, GATE_PASS, "");
}

/* --- which reports count ---------------------------------------------------------------------- */

/* CI may filter its report; what the other scanner found stays. */
static void test_vulnerabilities__by_another_signer_are_not_taken_back(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture, GATE("vulnerabilities", ",\"max\":{\"critical\":0}"));

    attach(fixture, "bad", &image, "scan", VULNS, SCAN("00:00:01", "trivy", "\"CVE-1 a\"", ""));
    attach(fixture, "filtered", &image, "ci", VULNS, SCAN("00:00:02", "trivy", "", ""));
    ASSERT_GATE(fixture, GATE_FAIL, "VULNERABILITY_THRESHOLD");
    attach(fixture, "good", &image, "scan", VULNS, SCAN("00:00:03", "trivy", "", ""));
    ASSERT_GATE(fixture, GATE_PASS, "");
}

static void test_vulnerabilities__a_scan_of_nothing_says_nothing(void **state)
{
    static const char nothing[] =
        "{\"time\":\"1970-01-01T00:00:05Z\",\"scanner\":\"trivy\",\"nothing\":\"Trivy found no "
        "packages that it knows\",\"vulnerabilities\":{}}";
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture, GATE("vulnerabilities", ",\"max\":{\"critical\":0}"));

    attach(fixture, "nothing", &image, "scan", VULNS, nothing);
    assert_non_null(strstr(evidence_ask(fixture, "g").text, "Trivy found no packages"));
    ASSERT_GATE(fixture, GATE_FAIL, "SCAN_EMPTY");
    assert_int_equal(
        evidence_guard(fixture, KEYS,
                       GATE("vulnerabilities", ",\"max\":{\"critical\":0},\"onMissing\":\"warn\"")),
        OK);
    ASSERT_GATE(fixture, GATE_WARN, "SCAN_EMPTY");
    /* It takes no other's place, and another one does. */
    attach(fixture, "bad", &image, "scan", VULNS, SCAN("00:00:01", "trivy", "\"CVE-1 a\"", ""));
    ASSERT_GATE(fixture, GATE_FAIL, "VULNERABILITY_THRESHOLD");
    attach(fixture, "good", &image, "scan", VULNS, SCAN("00:00:02", "trivy", "", ""));
    ASSERT_GATE(fixture, GATE_PASS, "");
}

static void test_vulnerabilities__what_is_there_instead_is_named(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture, GATE("vulnerabilities", ",\"max\":{\"critical\":0}"));

    attach(fixture, "sarif", &image, "ci", "https://docs.oasis-open.org/sarif/v2.1.0",
           "{\"found\":\"SARIF by Trivy\",\"predicate\":{}}");
    assert_non_null(strstr(evidence_ask(fixture, "g").text,
                           "SARIF by Trivy is not accepted as a statement of type https://docs"));
    ASSERT_GATE(fixture, GATE_FAIL, "SCAN_MISSING");
}

/* As `oras attach` leaves it. */
static void test_vulnerabilities__an_unsigned_report_is_named(void **state)
{
    static const struct found found = {.predicate_type = "x", .details = "{}", .is_unsigned = 1};
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture, GATE("vulnerabilities", ",\"max\":{\"critical\":0}"));
    struct digest trust = evidence_trust(fixture);
    struct manifest_put put = fixture_put_of("dev/shop/web", "sarif");

    put.artifact_type = text_of("application/sarif+json");
    put.subject = image;
    assert_int_equal(fixture_put(fixture, &put), OK);
    assert_int_equal(evidence_record(fixture, &image, &put.digest, &trust, &found), OK);
    assert_non_null(
        strstr(evidence_ask(fixture, "g").text,
               "the attached application/sarif+json is not accepted, because it is not signed"));
}

/* For some vulnerabilities, only their number was kept. */
static void test_vulnerabilities__without_names_count(void **state)
{
    static const char scan[] =
        "{\"time\":\"1970-01-01T00:00:01Z\",\"scanner\":\"trivy\","
        "\"truncated\":true,\"vulnerabilities\":{\"low\":{\"fixable\":4000,"
        "\"unfixable\":[\"CVE-1 a\"]},\"high\":{\"fixable\":[\"CVE-2 b\"]}}}";
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture, GATE("vulnerabilities", ",\"max\":{\"high\":1}"));

    attach(fixture, "long", &image, "scan", VULNS, scan);
    ASSERT_GATE(fixture, GATE_PASS, "");
    assert_int_equal(evidence_guard(fixture, KEYS,
                                    GATE("vulnerabilities", ",\"max\":{\"high\":1,\"low\":4000}")),
                     OK);
    assert_non_null(strstr(evidence_ask(fixture, "g").text, "4001 low, at most 4000"));
    assert_int_equal(
        evidence_guard(fixture, KEYS, GATE("vulnerabilities", ",\"deny\":[\"CVE-9\"]")), OK);
    ASSERT_GATE(fixture, GATE_FAIL, "SCAN_TOO_LARGE");
    attach(fixture, "ids", &image, "scan", VULNS,
           "{\"time\":\"1970-01-01T00:00:02Z\",\"scanner\":\"trivy\",\"truncated\":true,"
           "\"unnamed\":{\"CVE-2026-\":\"19 9 \"},\"vulnerabilities\":{\"low\":{\"fixable\":2}}}");
    ASSERT_GATE(fixture, GATE_PASS, "");
    assert_int_equal(
        evidence_guard(fixture, KEYS, GATE("vulnerabilities", ",\"deny\":[\"cve-2026-9\"]")), OK);
    ASSERT_GATE(fixture, GATE_FAIL, "VULNERABILITY_DENIED");
    /* A newer one of the same scanner takes its place. */
    attach(fixture, "short", &image, "scan", VULNS, SCAN("00:00:03", "trivy", "", ""));
    ASSERT_GATE(fixture, GATE_PASS, "");
}

/* --- OpenVEX ---------------------------------------------------------------------------------- */

#define VEX "https://openvex.dev/ns/v0.2.0"
#define SAYS(time, status, more)                                                                   \
    "{\"vex\":{\"id\":\"\",\"version\":1,\"statements\":[{\"ids\":[\"CVE-7\"],\"time\":"           \
    "\"1970-01-01T" time "Z\",\"status\":\"" status "\"" more "}]}}"
#define GUARD_VEX                                                                                  \
    GATE("vulnerabilities", ",\"max\":{\"critical\":0},\"vex\":[\"ci\"],\"signers\":[\"scan\"]")

/* Two packages with one vulnerability, which the scanner knows by another name. */
static const char vulnerable[] =
    "{\"time\":\"1970-01-01T00:00:01Z\",\"scanner\":\"grype\",\"arch\":\"amd64\",\"aliases\":{"
    "\"GHSA-1\":[\"CVE-7\"]},\"versions\":{\"openssl\":[\"3.0.1\"],\"git\":[\"2\"]},"
    "\"vulnerabilities\":{\"critical\":{\"fixable\":[\"GHSA-1 openssl\",\"GHSA-1 git\"]}}}";

static void test_vex__the_newest_statement_of_those_who_may_counts(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture, GUARD_VEX);

    attach(fixture, "scan", &image, "scan", VULNS, vulnerable);
    attach(fixture, "stranger", &image, "scan", VEX, SAYS("00:00:01", "not_affected", ""));
    ASSERT_GATE(fixture, GATE_FAIL, "VULNERABILITY_THRESHOLD");
    attach(fixture, "asked", &image, "ci", VEX, SAYS("00:00:02", "under_investigation", ""));
    ASSERT_GATE(fixture, GATE_FAIL, "VULNERABILITY_THRESHOLD");
    attach(fixture, "fixed", &image, "ci", VEX, SAYS("00:00:03", "fixed", ""));
    ASSERT_GATE(fixture, GATE_PASS, "");
    attach(fixture, "old", &image, "ci", VEX, SAYS("00:00:02", "affected", ""));
    ASSERT_GATE(fixture, GATE_PASS, "");
    attach(fixture, "same", &image, "ci", VEX, SAYS("00:00:03", "affected", ""));
    ASSERT_GATE(fixture, GATE_FAIL, "VULNERABILITY_THRESHOLD");
    attach(fixture, "new", &image, "ci", VEX, SAYS("00:00:04", "not_affected", ""));
    ASSERT_GATE(fixture, GATE_PASS, "");
}

static void test_vex__a_statement_about_packages_excuses_these(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture, GUARD_VEX);

    attach(fixture, "scan", &image, "scan", VULNS, vulnerable);
    attach(fixture, "one", &image, "ci", VEX,
           SAYS("00:00:02", "fixed", ",\"packages\":{\"debian/openssl\":[\"3.0.1\"]}"));
    assert_non_null(strstr(evidence_ask(fixture, "g").text,
                           over_limit(fixture, "1 critical", "0: GHSA-1 git")));
    attach(fixture, "version", &image, "ci", VEX,
           SAYS("00:00:02", "fixed", ",\"packages\":{\"debian/git\":[\"3\"]}"));
    attach(fixture, "arch", &image, "ci", VEX,
           SAYS("00:00:02", "fixed", ",\"packages\":{\"debian/git?arm64\":[\"2\"]}"));
    ASSERT_GATE(fixture, GATE_FAIL, "VULNERABILITY_THRESHOLD");
    attach(fixture, "right", &image, "ci", VEX,
           SAYS("00:00:02", "fixed", ",\"packages\":{\"debian/git?amd64\":[]}"));
    ASSERT_GATE(fixture, GATE_PASS, "");
}

#define TEN   "0123456789"
#define FIFTY TEN TEN TEN TEN TEN

/* It is cut within its last character. */
static void test_vex__an_id_may_be_long(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture, GUARD_VEX);

    attach(fixture, "scan", &image, "scan", VULNS, vulnerable);
    attach(fixture, "long", &image, "ci", VEX,
           "{\"vex\":{\"id\":\"\",\"version\":1,\"statements\":[{\"ids\":[\"" FIFTY FIFTY FIFTY
           "01234567\xc3\xa4\",\"CVE-7\"],\"time\":\"1970-01-01T00:00:02Z\",\"status\":"
           "\"fixed\"}]}}");
    ASSERT_GATE(fixture, GATE_PASS, "");
}

/* "amd64" is the image of an index "1.0" that the scanner looked at; "arm64" is the other one. */
static struct digest push_index(struct catalog_fixture *fixture, struct digest *amd,
                                struct digest *arm)
{
    struct manifest_put put = fixture_put_of("dev/shop/web", "index");
    struct bytes tag = text_of("1.0");
    struct reference children[2];

    *amd = fixture_image(fixture, "dev/shop/web", "amd", "amd");
    *arm = fixture_image(fixture, "dev/shop/web", "arm", "arm");
    children[0] = (struct reference){REFERENCE_MANIFEST, *amd, 5, false, "linux/amd64"};
    children[1] = (struct reference){REFERENCE_MANIFEST, *arm, 5, false, "linux/arm64/v8"};
    put.media_type = text_of(INDEX_TYPE);
    put.references = children;
    put.n_references = 2;
    put.tags = &tag;
    put.n_tags = 1;
    assert_int_equal(fixture_put(fixture, &put), OK);
    return put.digest;
}

static void test_vex__a_statement_about_an_index_is_about_its_images(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest index, amd, arm, unread;

    assert_int_equal(evidence_guard(fixture, KEYS, GUARD_VEX), OK);
    index = push_index(fixture, &amd, &arm);
    attach(fixture, "amd scan", &amd, "scan", VULNS, vulnerable);
    attach(fixture, "arm scan", &arm, "scan", VULNS, vulnerable);
    ASSERT_GATE(fixture, GATE_FAIL, "VULNERABILITY_THRESHOLD");
    attach(fixture, "amd only", &index, "ci", VEX,
           SAYS("00:00:02", "not_affected", ",\"arch\":\"amd64\""));
    assert_non_null(strstr(evidence_ask(fixture, "g").text, "linux/arm64"));
    attach(fixture, "arm too", &index, "ci", VEX,
           SAYS("00:00:02", "not_affected", ",\"arch\":\"arm64\""));
    ASSERT_GATE(fixture, GATE_PASS, "");
    /* What is said about one of them counts too. */
    attach(fixture, "one", &arm, "ci", VEX, SAYS("00:00:03", "affected", ""));
    assert_non_null(strstr(evidence_ask(fixture, "g").text, "linux/arm64"));
    attach(fixture, "all", &index, "ci", VEX, SAYS("00:00:04", "fixed", ""));
    ASSERT_GATE(fixture, GATE_PASS, "");
    attach(fixture, "stranger", &index, "scan", VEX, SAYS("00:00:05", "affected", ""));
    ASSERT_GATE(fixture, GATE_PASS, "");
    /* It could say that they are affected. */
    assert_int_equal(shop_attach(fixture, "dev/shop/web", "unread", &index, &unread), OK);
    ASSERT_GATE(fixture, GATE_PENDING, "EVIDENCE_UNVERIFIED");
}

/* Without allPlatforms, a report about one image stands for the whole index. */
static void test_vex__an_excuse_for_one_image_is_for_the_scanned_one(void **state)
{
    static const char red_hat[] =
        "{\"time\":\"1970-01-01T00:00:02Z\",\"scanner\":\"grype\",\"arch\":\"x86_64\","
        "\"vulnerabilities\":{\"critical\":{\"fixable\":[\"CVE-7 git\"]}}}";
    struct catalog_fixture *fixture = *state;
    struct digest index, amd, arm;

    assert_int_equal(
        evidence_guard(fixture, KEYS,
                       GATE("vulnerabilities", ",\"max\":{\"critical\":0},\"vex\":[\"ci\"],"
                                               "\"signers\":[\"scan\"],\"allPlatforms\":false")),
        OK);
    index = push_index(fixture, &amd, &arm);
    attach(fixture, "scan", &index, "scan", VULNS, vulnerable);
    attach(fixture, "arm only", &index, "ci", VEX,
           SAYS("00:00:02", "not_affected", ",\"arch\":\"arm64\""));
    ASSERT_GATE(fixture, GATE_FAIL, "VULNERABILITY_THRESHOLD");
    attach(fixture, "amd too", &index, "ci", VEX,
           SAYS("00:00:02", "not_affected", ",\"arch\":\"amd64\""));
    ASSERT_GATE(fixture, GATE_PASS, "");
    attach(fixture, "red hat", &index, "scan", VULNS, red_hat);
    ASSERT_GATE(fixture, GATE_PASS, "");
    attach(fixture, "untold", &index, "scan", VULNS,
           SCAN("00:00:03", "grype", "\"CVE-7 git\"", ""));
    ASSERT_GATE(fixture, GATE_FAIL, "VULNERABILITY_THRESHOLD");
}

/* Some scanners do not tell for which architecture a package is. */
static void test_vex__an_excuse_for_one_architecture_needs_to_know_it(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture, GUARD_VEX);

    attach(fixture, "scan", &image, "scan", VULNS, SCAN("00:00:01", "grype", "\"CVE-7 git\"", ""));
    attach(fixture, "one", &image, "ci", VEX,
           SAYS("00:00:02", "fixed", ",\"packages\":{\"debian/git?arm64\":[]}"));
    ASSERT_GATE(fixture, GATE_FAIL, "VULNERABILITY_THRESHOLD");
    attach(fixture, "any", &image, "ci", VEX,
           SAYS("00:00:03", "fixed", ",\"packages\":{\"debian/git\":[]}"));
    ASSERT_GATE(fixture, GATE_PASS, "");
    attach(fixture, "bad", &image, "ci", VEX,
           SAYS("00:00:04", "affected", ",\"packages\":{\"debian/git?arm64\":[]}"));
    ASSERT_GATE(fixture, GATE_FAIL, "VULNERABILITY_THRESHOLD");
}

/* A report need not name packages. */
static void test_vex__a_package_that_is_not_named_may_be_the_affected_one(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture, GUARD_VEX);

    attach(fixture, "scan", &image, "scan", VULNS,
           "{\"time\":\"1970-01-01T00:00:01Z\",\"scanner\":\"grype\",\"vulnerabilities\":{"
           "\"critical\":{\"fixable\":[\"CVE-7\"]}}}");
    attach(fixture, "all", &image, "ci", VEX, SAYS("00:00:02", "not_affected", ""));
    ASSERT_GATE(fixture, GATE_PASS, "");
    attach(fixture, "git", &image, "ci", VEX,
           SAYS("00:00:03", "affected", ",\"packages\":{\"debian/git\":[\"2\"]}"));
    ASSERT_GATE(fixture, GATE_FAIL, "VULNERABILITY_THRESHOLD");
}

/* Each version of a document takes the place of those before. */
static void test_vex__a_document_has_versions(void **state)
{
    static const char *const versions[] = {
        "{\"vex\":{\"id\":\"x\",\"version\":1,\"statements\":[{\"ids\":[\"CVE-7\"],\"time\":"
        "\"1970-01-01T00:00:02Z\",\"status\":\"fixed\"}]}}",
        "{\"vex\":{\"id\":\"x\",\"version\":2,\"statements\":[]}}"};
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture, GUARD_VEX);

    attach(fixture, "scan", &image, "scan", VULNS, vulnerable);
    attach(fixture, "v1", &image, "ci", VEX, versions[0]);
    ASSERT_GATE(fixture, GATE_PASS, "");
    attach(fixture, "v2", &image, "ci", VEX, versions[1]);
    ASSERT_GATE(fixture, GATE_FAIL, "VULNERABILITY_THRESHOLD");
}

static void test_vex__a_version_for_one_image_takes_the_place_of_that_for_all(void **state)
{
    static const char *const versions[] = {
        "{\"vex\":{\"id\":\"x\",\"version\":1,\"statements\":[{\"ids\":[\"CVE-7\"],\"time\":"
        "\"1970-01-01T00:00:02Z\",\"status\":\"fixed\"}]}}",
        "{\"vex\":{\"id\":\"x\",\"version\":2,\"statements\":[]}}"};
    struct catalog_fixture *fixture = *state;
    struct digest index, amd, arm;

    assert_int_equal(evidence_guard(fixture, KEYS, GUARD_VEX), OK);
    index = push_index(fixture, &amd, &arm);
    attach(fixture, "amd scan", &amd, "scan", VULNS, vulnerable);
    attach(fixture, "arm scan", &arm, "scan", VULNS, vulnerable);
    attach(fixture, "v1", &index, "ci", VEX, versions[0]);
    ASSERT_GATE(fixture, GATE_PASS, "");
    attach(fixture, "v2", &arm, "ci", VEX, versions[1]);
    assert_non_null(strstr(evidence_ask(fixture, "g").text, "linux/arm64"));
    ASSERT_GATE(fixture, GATE_FAIL, "VULNERABILITY_THRESHOLD");
}

static void test_vex__what_does_not_count_is_named(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture, GUARD_VEX);

    attach(fixture, "scan", &image, "scan", VULNS, vulnerable);
    attach(fixture, "other", &image, "ci", VEX,
           "{\"vex\":{\"why\":\"none of its statements is about this image\"}}");
    assert_non_null(strstr(
        evidence_ask(fixture, "g").next,
        "the OpenVEX document of ci is not accepted: none of its statements is about this image"));
    BAD(GATE("vulnerabilities", ",\"max\":{\"critical\":0},\"vex\":[\"nobody\"]"));
}

/* An advisory about several vulnerabilities is excused when all of them are. */
static void test_vex__each_vulnerability_of_an_advisory_needs_a_statement(void **state)
{
    static const char scan[] =
        "{\"time\":\"1970-01-01T00:00:01Z\",\"scanner\":\"grype\",\"aliases\":{\"ALAS-1\":[\"CVE-"
        "7\",\"CVE-8\"]},\"vulnerabilities\":{\"critical\":{\"fixable\":[\"ALAS-1 kernel\"]}}}";
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture, GUARD_VEX);

    attach(fixture, "scan", &image, "scan", VULNS, scan);
    attach(fixture, "one", &image, "ci", VEX, SAYS("00:00:02", "fixed", ""));
    ASSERT_GATE(fixture, GATE_FAIL, "VULNERABILITY_THRESHOLD");
    attach(fixture, "other", &image, "ci", VEX,
           "{\"vex\":{\"id\":\"\",\"version\":1,\"statements\":[{\"ids\":[\"cve-8\"],\"time\":"
           "\"1970-01-01T00:00:02Z\",\"status\":\"not_affected\"}]}}");
    ASSERT_GATE(fixture, GATE_PASS, "");
}

static void fill(struct catalog_fixture *fixture, const char *report,
                 char out[EVIDENCE_DETAILS_MAX])
{
    char *details = report_details(fixture, report, &(struct scan_blob){});

    snprintf(out, EVIDENCE_DETAILS_MAX, "%-*s", (int)EVIDENCE_DETAILS_MAX - 1, details);
    free(details);
}

/* One finding has no room for the details of many large reports. Those that lose them must not
 * count as clean, but a newer report of their scanner must still replace them. */
static void test_vulnerabilities__a_report_without_details_blocks_until_a_newer_one(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture, GATE("vulnerabilities", ",\"max\":{\"critical\":0}"));
    struct digest trust = evidence_trust(fixture);
    struct evidence_fact facts[FINDING_SIZE_MAX / EVIDENCE_DETAILS_MAX];
    const struct evidence_facts found = {.facts = facts, .n_facts = sizeof facts / sizeof facts[0]};
    struct finding_record record = {text_of("shop"), trust, image, .found = &found};
    static char bad[EVIDENCE_DETAILS_MAX], clean[EVIDENCE_DETAILS_MAX];
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    fill(fixture, SCAN("00:00:02", "trivy@1", "\"CVE-1 openssl\"", ""), bad);
    fill(fixture, SCAN("00:00:02", "grype@1", "", ""), clean);
    assert_int_equal(shop_attach(fixture, "dev/shop/web", "reports", &image, &record.evidence), OK);
    for (size_t i = 0; i < found.n_facts; i++) {
        facts[i] = (struct evidence_fact){.subject = image,
                                          .evidence = record.evidence,
                                          .blob = record.evidence,
                                          .format = EVIDENCE_DSSE,
                                          .signer_kind = SIGNER_KEY,
                                          .signer = text_of("scan"),
                                          .key = digest_of_text("scan"),
                                          .predicate_type = text_of(VULNS),
                                          .verified_at_ms = fixture->time_ms,
                                          .trust_revision = finding_trust_number(&trust),
                                          .verifier_revision = EVIDENCE_VERIFIER_REVISION,
                                          .details = text_of(i == 0 ? bad : clean)};
    }
    command_evidence_record(&command, &id, text_of("caisson"), &record);
    assert_int_equal(fixture_apply(fixture, &command), OK);
    ASSERT_GATE(fixture, GATE_FAIL, "SCAN_TOO_LARGE");
    attach(fixture, "older", &image, "scan", VULNS, SCAN("00:00:01", "trivy@1", "", ""));
    ASSERT_GATE(fixture, GATE_FAIL, "SCAN_TOO_LARGE");
    attach(fixture, "newer", &image, "scan", VULNS, SCAN("00:00:03", "trivy@1", "", ""));
    ASSERT_GATE(fixture, GATE_PASS, "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        BOTH_LEVELS(test_vulnerabilities__are_counted_and_named),
        BOTH_LEVELS(test_vulnerabilities__ids_and_aliases_are_one),
        BOTH_LEVELS(test_vulnerabilities__an_advisory_is_not_ignored_for_one_of_its_cves),
        BOTH_LEVELS(test_vulnerabilities__a_long_report_counts_for_any_scanner),
        BOTH_LEVELS(test_vulnerabilities__exceptions_end),
        BOTH_LEVELS(test_vulnerabilities__scans_and_databases_age),
        BOTH_LEVELS(test_vulnerabilities__of_every_platform),
        BOTH_LEVELS(test_vulnerabilities__by_another_signer_are_not_taken_back),
        BOTH_LEVELS(test_vulnerabilities__a_scan_of_nothing_says_nothing),
        SHOP_TEST(test_vulnerabilities__what_is_there_instead_is_named),
        SHOP_TEST(test_vulnerabilities__an_unsigned_report_is_named),
        FORMER_TEST(test_vulnerabilities__without_names_count),
        BOTH_LEVELS(test_vex__the_newest_statement_of_those_who_may_counts),
        BOTH_LEVELS(test_vex__a_statement_about_packages_excuses_these),
        BOTH_LEVELS(test_vex__an_id_may_be_long),
        BOTH_LEVELS(test_vex__a_statement_about_an_index_is_about_its_images),
        BOTH_LEVELS(test_vex__an_excuse_for_one_image_is_for_the_scanned_one),
        BOTH_LEVELS(test_vex__an_excuse_for_one_architecture_needs_to_know_it),
        BOTH_LEVELS(test_vex__a_package_that_is_not_named_may_be_the_affected_one),
        BOTH_LEVELS(test_vex__a_document_has_versions),
        BOTH_LEVELS(test_vex__a_version_for_one_image_takes_the_place_of_that_for_all),
        SHOP_TEST(test_vex__what_does_not_count_is_named),
        BOTH_LEVELS(test_vex__each_vulnerability_of_an_advisory_needs_a_statement),
        BOTH_LEVELS(test_vulnerabilities__a_report_without_details_blocks_until_a_newer_one),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
