/* The vulnerabilities of an image, as people see them. */

#include "promotion/scans/image_scan.h"

#include "base/assert.h"
#include "base/json.h"
#include "tests/lib/finding_fixture.h"
#include "tests/lib/report_fixture.h"

#define SHOP_TEST(name) cmocka_unit_test_setup_teardown(name, shop_setup, shop_teardown)
#define VULNS           "https://in-toto.io/attestation/vulns/v0.2"
#define SCAN(second, scanner, critical)                                                            \
    "{\"time\":\"1970-01-01T00:00:0" second "Z\",\"scanner\":\"" scanner "\","                     \
    "\"vulnerabilities\":{\"critical\":{\"fixable\":" critical "}}}"

static struct digest push(struct catalog_fixture *fixture)
{
    guard(fixture, GATE("vulnerabilities", ",\"max\":{\"critical\":0}"));
    return fixture_image(fixture, "dev/shop/web", "web", "1.0");
}

struct test_source {
    struct scan_source source;
    struct scan_report *opened[8];
    size_t n;
};

static const struct scan_report *open_report(struct scan_source *source,
                                             const struct scan_stored *stored)
{
    struct test_source *own = container_of(source, struct test_source, source);

    assert_true(own->n < sizeof own->opened / sizeof own->opened[0]);
    return own->opened[own->n++] = scan_report_open(report_blob(&stored->digest));
}

static enum scan_presence find_in_report(struct scan_source *, const struct scan_stored *stored,
                                         const struct scan_query *query)
{
    struct scan_report *report = scan_report_open(report_blob(&stored->digest));
    struct scan_report *found = scan_query_select(query, report);
    enum scan_presence presence = found->n_findings > 0 ? SCAN_PRESENT : SCAN_ABSENT;

    scan_report_close(found);
    scan_report_close(report);
    return presence;
}

static void expect(struct catalog_fixture *fixture, const struct digest *image, const char *wanted)
{
    struct pipeline *pipeline = NULL;
    struct catalog_txn txn;
    struct test_source source = {.source.report = open_report};
    struct image_scan scan = {.txn = &txn,
                              .source = &source.source,
                              .repository = text_of("dev/shop/web"),
                              .now_ms = fixture->time_ms,
                              .has_list = true};
    json_t *found;
    char text[200];

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(policy_load(&txn, text_of("shop"), &pipeline, NULL), OK);
    scan.pipeline = pipeline;
    found = image_scan_json(&scan, image);
    snprintf(text, sizeof text, "%zu reports, %d critical, %zu named%s%s",
             json_array_size(json_object_get(found, "reports")),
             (int)json_member_int(json_object_get(found, "counts"), "critical", -1),
             json_array_size(json_object_get(found, "list")),
             json_member_int(found, "unverified", 0) > 0 ? ", unverified" : "",
             json_is_true(json_object_get(found, "is_cut")) ? ", cut" : "");
    json_decref(found);
    while (source.n > 0) {
        scan_report_close(source.opened[--source.n]);
    }
    pipeline_release(pipeline);
    catalog_read_end(&txn);
    assert_string_equal(text, wanted);
}

static void test_image_scan__the_newest_report_of_each_scanner_counts(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture);

    expect(fixture, &image, "0 reports, 0 critical, 0 named");
    attach(fixture, "a", &image, "scan", VULNS, SCAN("1", "trivy@1", "[\"CVE-1 a\",\"CVE-2 b\"]"));
    attach(fixture, "b", &image, "scan", VULNS, SCAN("1", "grype", "[\"CVE-2 b\",\"CVE-3 c\"]"));
    expect(fixture, &image, "2 reports, 3 critical, 3 named");
    attach(fixture, "c", &image, "scan", VULNS, SCAN("2", "trivy@2", "[]"));
    expect(fixture, &image, "2 reports, 2 critical, 2 named");
    attach(fixture, "d", &image, "scan", VULNS, SCAN("2", "grype", "4000"));
    expect(fixture, &image, "2 reports, 4000 critical, 4000 named");
}

static void test_image_scan__nobody_makes_an_image_look_clean(void **state)
{
    const struct found bad = {
        .signer = "scan", .predicate_type = VULNS, .details = SCAN("2", "trivy", "[\"CVE-1 a\"]")};
    const struct found forged = {
        .is_unsigned = true, .predicate_type = VULNS, .details = SCAN("3", "trivy", "[]")};
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture), report;

    attach(fixture, "old", &image, "scan", VULNS, SCAN("1", "trivy", "[]"));
    report = evidence_attach(fixture, "bad", &image, &bad);
    evidence_attach(fixture, "forged", &image, &forged);
    expect(fixture, &image, "1 reports, 1 critical, 1 named");
    assert_int_equal(fixture_delete_manifest(fixture, "dev/shop/web", &report), OK);
    expect(fixture, &image, "2 reports, 1 critical, 1 named");
}

static void test_image_scan__tells_what_it_could_not_read(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture), report;

    attach(fixture, "long", &image, "scan", VULNS, "{\"isTooLarge\":true,\"scanner\":\"trivy\"}");
    expect(fixture, &image, "1 reports, 0 critical, 0 named, cut");
    assert_int_equal(shop_attach(fixture, "dev/shop/web", "new", &image, &report), OK);
    expect(fixture, &image, "1 reports, 0 critical, 0 named, unverified, cut");
}

/* Is the image without CVE-1, for somebody who has seen it at second 2? */
static bool lacks(struct catalog_fixture *fixture, const struct digest *image, const char *signer,
                  const char *tool)
{
    const struct scan_witness witness = scan_witness_of(text_of(signer), text_of(tool), 2000);
    struct pipeline *pipeline = NULL;
    struct catalog_txn txn;
    struct image_scan scan = {.source = &(struct scan_source){.find = find_in_report},
                              .txn = &txn,
                              .repository = text_of("dev/shop/web"),
                              .now_ms = fixture->time_ms};
    bool is_free;

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(policy_load(&txn, text_of("shop"), &pipeline, NULL), OK);
    scan.pipeline = pipeline;
    is_free = image_scan_lacks(&scan, image, "cve-1", &witness);
    pipeline_release(pipeline);
    catalog_read_end(&txn);
    return is_free;
}

static void test_image_scan__only_who_knows_a_vulnerability_shows_its_absence(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture);

    assert_false(lacks(fixture, &image, "scan", "trivy"));
    attach(fixture, "a", &image, "scan", VULNS, SCAN("1", "trivy", "[]"));
    assert_false(lacks(fixture, &image, "scan", "trivy"));
    attach(fixture, "b", &image, "scan", VULNS, SCAN("2", "trivy", "[\"CVE-11 a\"]"));
    assert_true(lacks(fixture, &image, "scan", "trivy"));
    assert_false(lacks(fixture, &image, "ci", "trivy"));
    assert_true(lacks(fixture, &image, "scan", "trivy@2"));
    assert_false(lacks(fixture, &image, "scan", "grype"));
    attach(fixture, "d", &image, "ci", VULNS, SCAN("1", "grype", "[\"CVE-1 a\"]"));
    assert_false(lacks(fixture, &image, "scan", "trivy"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SHOP_TEST(test_image_scan__the_newest_report_of_each_scanner_counts),
        SHOP_TEST(test_image_scan__nobody_makes_an_image_look_clean),
        SHOP_TEST(test_image_scan__tells_what_it_could_not_read),
        SHOP_TEST(test_image_scan__only_who_knows_a_vulnerability_shows_its_absence),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
