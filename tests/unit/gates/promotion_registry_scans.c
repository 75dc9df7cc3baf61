#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "promotion/gates/gates.h"
#include "promotion/scans/scan_wanted.h"
#include "promotion/views/shortfalls.h"
#include "store/catalog/content/artifact_kind.h"
#include "store/catalog/replay.h"
#include "tests/lib/registry_scan_fixture.h"

/* The gate "vulnerabilities" with the results of the registry's own scanners. */

#define VULNS          "https://in-toto.io/attestation/vulns/v0.2"
#define LIMIT(members) GATE("vulnerabilities", ",\"max\":{\"high\":0}" members)
#define NOTHING                                                                                    \
    "{\"scanner\":\"trivy\",\"nothing\":\"no packages\",\"incomplete\":[],\"vulnerabilities\":{}}"
#define WITH_GAPS(gaps) "{\"scanner\":\"trivy\",\"vulnerabilities\":{},\"incomplete\":[" gaps "]}"
#define END_OF_LIFE     "{\"reason\":\"end_of_life\",\"text\":\"debian 10 has ended\"}"
#define ARCHIVES        "{\"reason\":\"unidentified_archives\"}"
#define OLD_WORKER      "{\"scanner\":\"trivy\",\"vulnerabilities\":{}}"
#define EXCUSING        ",\"onMissing\":\"pass\""
#define KEYS_AND_SCANNER                                                                           \
    "\"keys\":{\"ci\":{\"pem\":\"x\"},\"scan\":{\"pem\":\"y\"},\"registry\":{\"scanner\":"         \
    "\"trivy\"}}"
#define FOR_IMAGES ",\"appliesTo\":[\"image\"]"

#define ASSERT_SAYS(fixture, part) assert_non_null(strstr(evidence_ask(fixture, "g").text, part))

static void set_gate(struct catalog_fixture *fixture, const char *gate)
{
    assert_int_equal(evidence_guard(fixture, SCANNER_KEYS, gate), OK);
}

static struct digest push(struct catalog_fixture *fixture, const char *gate)
{
    scanner_cover(fixture, "**");
    set_gate(fixture, gate);
    return runnable_image(fixture, "dev/shop/web", "web", "1.0");
}

/* One with a layer of a type that no image has. may_run: it has an image's config. */
static struct digest push_artifact(struct catalog_fixture *fixture, const char *repository,
                                   const char *type, bool may_run)
{
    struct reference parts[] = {{REFERENCE_CONFIG, digest_of_text("c"), 1, .is_runnable = may_run},
                                {REFERENCE_LAYER, digest_of_text("c"), 1}};
    struct manifest_put put = fixture_put_of(repository, may_run ? "odd" : "data");
    struct bytes tag = text_of("1.0");

    assert_int_equal(fixture_blob(fixture, repository, "c"), OK);
    put.artifact_type = text_of(type);
    put.references = parts;
    put.n_references = 2;
    put.tags = &tag;
    put.n_tags = 1;
    assert_int_equal(fixture_put(fixture, &put), OK);
    return put.digest;
}

static void request(struct catalog_fixture *fixture)
{
    assert_int_equal(shop_create(fixture, "A", "prod", "dev/shop/web", "1.0").status, OK);
}

struct wishes {
    size_t n;
    struct digest digest; /* The digest in the last wish. */
    uint64_t database_from_ms;
};

static void note_wish(void *data, const struct scan_wanted *wanted)
{
    struct wishes *wishes = data;

    assert_true(bytes_equal_string(wanted->scanner, "trivy"));
    *wishes = (struct wishes){wishes->n + 1, *wanted->digest, wanted->database_from_ms};
}

static struct wishes wanted(struct catalog_fixture *fixture)
{
    struct wishes wishes = {.n = 0};
    struct promotion promotion;
    struct catalog_txn txn;
    struct bytes id;

    catalog_read(fixture->catalog, &txn);
    OPEN_PROMOTION_FOR_EACH (id, &txn) {
        assert_int_equal(promotion_load(&txn, id, &promotion), OK);
        scan_wanted_of(&txn, &promotion, fixture->time_ms, note_wish, &wishes);
        promotion_destroy(&promotion);
    }
    catalog_read_end(&txn);
    return wishes;
}

static void test_gate__waits_for_the_result_and_judges_it(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture, LIMIT(",\"onMissing\":\"pass\""));

    ASSERT_GATE(fixture, GATE_PENDING, "SCAN_WAITING");
    assert_int_equal(wanted(fixture).n, 0);
    request(fixture);
    assert_int_equal(wanted(fixture).n, 1);
    scanner_find(fixture, &image, HIGH("\"CVE-1 libssl3\""));
    assert_int_equal(wanted(fixture).n, 0);
    ASSERT_GATE(fixture, GATE_FAIL, "VULNERABILITY_THRESHOLD");
    ASSERT_SAYS(fixture, "scanned by trivy: 1 high, but the limit is 0: CVE-1 libssl3");
    scanner_find(fixture, &image, HIGH(""));
    assert_int_equal(shop_commit(fixture, "A").status, OK);
}

static void test_gate__no_report_of_ci_hides_or_overtakes_the_result(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture, LIMIT(""));

    attach(fixture, "clean", &image, "ci", VULNS, HIGH(""));
    ASSERT_GATE(fixture, GATE_PENDING, "SCAN_WAITING");
    scanner_find(fixture, &image, HIGH("\"CVE-1 a\""));
    attach(fixture, "later", &image, "ci", VULNS, HIGH(""));
    ASSERT_GATE(fixture, GATE_FAIL, "VULNERABILITY_THRESHOLD");
    set_gate(fixture, LIMIT(",\"ignore\":[{\"cve\":\"CVE-1\",\"reason\":\"unused\","
                            "\"until\":\"2100-01-01T00:00:00Z\"}]"));
    ASSERT_SAYS(fixture, "no vulnerabilities over the limits in 2 reports");
    set_gate(fixture, LIMIT(",\"signers\":[\"ci\"]"));
    ASSERT_GATE(fixture, GATE_PASS, "");
}

static void test_gate__the_result_is_one_signer_and_hides_no_report(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture, LIMIT(",\"min\":2"));

    scanner_find(fixture, &image, HIGH(""));
    ASSERT_GATE(fixture, GATE_FAIL, "SCAN_MISSING");
    ASSERT_SAYS(fixture, "1 of 2 required signers");
    attach(fixture, "clean", &image, "ci", VULNS, HIGH(""));
    ASSERT_GATE(fixture, GATE_PASS, "");
    attach(fixture, "bad", &image, "ci", VULNS, HIGH("\"CVE-2 b\""));
    ASSERT_GATE(fixture, GATE_FAIL, "VULNERABILITY_THRESHOLD");
}

static void test_gate__an_old_result_is_waited_for_until_the_deadline(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture, LIMIT(",\"dbMaxAge\":\"5h\",\"deadline\":\"2h\""));

    scanner_find(fixture, &image, HIGH(""));
    request(fixture);
    fixture->time_ms += 6 * HOUR_MS; /* The deadline runs from the end of the result. */
    assert_string_equal(shop_commit(fixture, "A").code, "SCAN_WAITING");
    assert_int_equal(wanted(fixture).database_from_ms, fixture->time_ms - 5 * HOUR_MS);
    fixture->time_ms += 2 * HOUR_MS;
    assert_string_equal(shop_commit(fixture, "A").code, "SCAN_OVERDUE");
    assert_int_equal(wanted(fixture).n, 1);
    scanner_find(fixture, &image, HIGH(""));
    assert_int_equal(shop_commit(fixture, "A").status, OK);

    set_gate(fixture, LIMIT(",\"scannedWithin\":\"1h\""));
    ASSERT_GATE(fixture, GATE_PASS, "");
    fixture->time_ms += 2 * HOUR_MS;
    ASSERT_GATE(fixture, GATE_PENDING, "SCAN_WAITING");
}

static void test_gate__a_failure_names_its_cause_and_a_request_tries_again(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture, LIMIT(",\"onMissing\":\"pass\""));

    scanner_give_up(fixture, &image, "out of time");
    request(fixture);
    assert_string_equal(shop_commit(fixture, "A").code, "SCAN_WAITING");
    scanner_give_up(fixture, &image, "disk full");
    assert_string_equal(shop_commit(fixture, "A").code, "SCAN_FAILED");
    ASSERT_SAYS(fixture, "trivy could not scan it: disk full");
    assert_int_equal(wanted(fixture).n, 0);
    scanner_find(fixture, &image, HIGH(""));
    scanner_give_up(fixture, &image, "a later try");
    ASSERT_GATE(fixture, GATE_PASS, "");
}

static void test_gate__a_result_about_nothing_never_passes(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture, LIMIT(",\"onMissing\":\"pass\""));

    scanner_find(fixture, &image, NOTHING);
    ASSERT_GATE(fixture, GATE_FAIL, "SCAN_EMPTY");
    attach(fixture, "of the sources", &image, "ci", VULNS, HIGH(""));
    ASSERT_SAYS(fixture, "in 1 report");

    (void)push_artifact(fixture, "dev/shop/web", ARTIFACT_CHART, false);
    ASSERT_GATE(fixture, GATE_PASS, "SCAN_EMPTY");
    set_gate(fixture, LIMIT(""));
    ASSERT_GATE(fixture, GATE_FAIL, "SCAN_EMPTY");
}

static void test_gate__each_platform_counts_even_beside_a_report_on_the_index(void **state)
{
    static const struct found provenance = {
        .predicate_type = "x", .details = "{}", .is_unsigned = true};
    struct catalog_fixture *fixture = *state;
    struct digest amd, arm, kit = digest_of_text("kit"), index, trust;
    struct wishes wishes;

    (void)push(fixture, LIMIT(""));
    index = runnable_index(fixture, "dev/shop/web", &amd, &arm);
    trust = evidence_trust(fixture);
    assert_int_equal(evidence_record(fixture, &amd, &kit, &trust, &provenance), OK);
    assert_int_equal(evidence_record(fixture, &arm, &kit, &trust, &provenance), OK);
    request(fixture);
    assert_int_equal(wanted(fixture).n, 2);
    scanner_find(fixture, &amd, HIGH(""));
    wishes = wanted(fixture);
    assert_true(wishes.n == 1 && digest_equal(&wishes.digest, &arm));

    set_gate(fixture, LIMIT(",\"allPlatforms\":false,\"onMissing\":\"pass\""));
    scanner_find(fixture, &arm, NOTHING);
    ASSERT_GATE(fixture, GATE_FAIL, "SCAN_EMPTY");
    attach(fixture, "whole", &index, "ci", VULNS, HIGH(""));
    scanner_find(fixture, &arm, HIGH("\"CVE-1 a\""));
    ASSERT_GATE(fixture, GATE_FAIL, "VULNERABILITY_THRESHOLD");
    ASSERT_SAYS(fixture, "(linux/arm64)");
}

static void test_gate__a_scanner_must_exist_and_need_not_cover_everything(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = runnable_image(fixture, "dev/shop/web", "web", "1.0");

    set_gate(fixture, LIMIT(""));
    attach(fixture, "clean", &image, "ci", VULNS, HIGH(""));
    ASSERT_GATE(fixture, GATE_FAIL, "SCAN_MISSING");
    scanner_cover(fixture, "hub/**");
    ASSERT_GATE(fixture, GATE_PASS, "");
    set_gate(fixture, LIMIT(",\"signers\":[\"registry\"]"));
    ASSERT_GATE(fixture, GATE_FAIL, "SCAN_MISSING");
    ASSERT_SAYS(fixture, "the scanner trivy does not cover its repository");
}

static void test_gate__an_incomplete_result_needs_each_reason_allowed(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture, LIMIT(EXCUSING));

    scanner_find(fixture, &image, WITH_GAPS(ARCHIVES "," END_OF_LIFE));
    ASSERT_GATE(fixture, GATE_FAIL, "SCAN_INCOMPLETE");
    set_gate(fixture, LIMIT(",\"allowIncomplete\":[\"unidentified_archives\"]"));
    attach(fixture, "clean", &image, "ci", VULNS, HIGH(""));
    ASSERT_SAYS(fixture, "by trivy is incomplete (end_of_life): debian 10 has ended");
    set_gate(fixture, LIMIT(",\"allowIncomplete\":[\"end_of_life\",\"unidentified_archives\"]"));
    ASSERT_GATE(fixture, GATE_PASS, "");

    set_gate(fixture, LIMIT(",\"signers\":[\"ci\"]"));
    attach(fixture, "later", &image, "ci", VULNS, WITH_GAPS(END_OF_LIFE));
    ASSERT_GATE(fixture, GATE_FAIL, "SCAN_INCOMPLETE");
}

static void test_gate__the_result_of_an_old_worker_is_made_again_once(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = push(fixture, LIMIT(""));

    scanner_find(fixture, &image, OLD_WORKER);
    request(fixture);
    assert_string_equal(shop_commit(fixture, "A").code, "SCAN_WAITING");
    assert_int_equal(wanted(fixture).n, 1);
    scanner_find(fixture, &image, OLD_WORKER);
    assert_string_equal(shop_commit(fixture, "A").code, "SCAN_INCOMPLETE");
    assert_int_equal(wanted(fixture).n, 0);
    set_gate(fixture, LIMIT(",\"allowIncomplete\":[\"old_worker\"]"));
    ASSERT_GATE(fixture, GATE_PASS, "");
}

static void test_gate__reports_on_an_index_do_not_overtake_the_scanner(void **state)
{
    static const struct found provenance = {
        .predicate_type = "x", .details = "{}", .is_unsigned = true};
    struct catalog_fixture *fixture = *state;
    struct digest amd, arm, kit = digest_of_text("kit"), index, trust;

    scanner_cover(fixture, "**");
    assert_int_equal(
        evidence_guard(fixture, KEYS_AND_SCANNER, LIMIT(",\"allPlatforms\":false,\"min\":2")), OK);
    index = runnable_index(fixture, "dev/shop/web", &amd, &arm);
    trust = evidence_trust(fixture);
    assert_int_equal(evidence_record(fixture, &amd, &kit, &trust, &provenance), OK);
    assert_int_equal(evidence_record(fixture, &arm, &kit, &trust, &provenance), OK);
    attach(fixture, "one", &index, "ci", VULNS, HIGH(""));
    attach(fixture, "two", &index, "scan", VULNS, HIGH(""));
    scanner_find(fixture, &amd, HIGH(""));
    ASSERT_GATE(fixture, GATE_PENDING, "SCAN_WAITING");
    scanner_find(fixture, &arm, WITH_GAPS(END_OF_LIFE));
    ASSERT_GATE(fixture, GATE_FAIL, "SCAN_INCOMPLETE");
    scanner_find(fixture, &arm, HIGH(""));
    ASSERT_GATE(fixture, GATE_PASS, "");
}

static void test_gate__on_missing_excuses_nothing_that_runs(void **state)
{
    static const struct found provenance = {
        .predicate_type = "x", .details = "{}", .is_unsigned = true};
    struct catalog_fixture *fixture = *state;
    struct digest amd, arm, kit = digest_of_text("kit"), trust, odd;

    (void)push(fixture, LIMIT(EXCUSING FOR_IMAGES));
    odd = push_artifact(fixture, "dev/shop/web", ARTIFACT_CHART, true);
    ASSERT_GATE(fixture, GATE_FAIL, "SCAN_EMPTY");
    attach(fixture, "clean", &odd, "ci", VULNS, HIGH(""));
    ASSERT_GATE(fixture, GATE_FAIL, "SCAN_INCOMPLETE");

    scanner_cover(fixture, "prod/**");
    (void)runnable_image(fixture, "dev/shop/web", "web", "1.0");
    ASSERT_GATE(fixture, GATE_FAIL, "SCAN_MISSING");
    set_gate(fixture, LIMIT(EXCUSING ",\"allPlatforms\":false"));
    (void)runnable_index(fixture, "dev/shop/web", &amd, &arm);
    trust = evidence_trust(fixture);
    assert_int_equal(evidence_record(fixture, &amd, &kit, &trust, &provenance), OK);
    assert_int_equal(evidence_record(fixture, &arm, &kit, &trust, &provenance), OK);
    ASSERT_GATE(fixture, GATE_FAIL, "SCAN_MISSING");
}

static void test_gates__apply_only_to_their_kinds(void **state)
{
    struct catalog_fixture *fixture = *state;

    (void)push(fixture, LIMIT(",\"appliesTo\":[\"chart\"]"));
    ASSERT_GATE(fixture, GATE_PASS, "NOT_APPLICABLE");
    request(fixture);
    assert_int_equal(wanted(fixture).n, 0);
    (void)push_artifact(fixture, "dev/shop/web", ARTIFACT_CHART, false);
    ASSERT_GATE(fixture, GATE_FAIL, "SCAN_EMPTY");
    /* As from an earlier version, its config has no note, so it may be of any type. */
    set_gate(fixture, GATE("signature", ",\"appliesTo\":[\"application/other\"]"));
    ASSERT_GATE(fixture, GATE_FAIL, "SIGNATURE_MISSING");
    set_gate(fixture, LIMIT(FOR_IMAGES));
    ASSERT_GATE(fixture, GATE_PASS, "NOT_APPLICABLE");
    set_gate(fixture, GATE("shape", ",\"artifactTypes\":[\"" ARTIFACT_CHART "\"]"));
    ASSERT_GATE(fixture, GATE_PASS, "");
    (void)push_artifact(fixture, "dev/shop/web", ARTIFACT_CHART, true);
    ASSERT_GATE(fixture, GATE_FAIL, "ARTIFACT_TYPE_DENIED");

    (void)fixture_image(fixture, "dev/shop/web", "of no known kind", "1.0");
    set_gate(fixture, GATE("signature", FOR_IMAGES));
    ASSERT_GATE(fixture, GATE_FAIL, "SIGNATURE_MISSING");
}

static size_t count_outdated(struct catalog_fixture *fixture)
{
    struct catalog_txn txn;
    json_t *list;
    size_t n;

    catalog_read(fixture->catalog, &txn);
    list = shortfalls_find_outdated(&txn, fixture->time_ms);
    catalog_read_end(&txn);
    n = json_array_size(list);
    json_decref(list);
    return n;
}

static void test_upgrade__keeps_stored_settings_and_ends_their_loopholes(void **)
{
    static const char *const stored = LIMIT(EXCUSING ",\"scanners\":[\"grype\"]");
    struct catalog_fixture older, *fixture = &older;
    struct digest image;

    shop_open_at(fixture, LEVEL_8 - 1);
    assert_int_equal(evidence_guard(fixture, SCANNER_KEYS, LIMIT(FOR_IMAGES)), ERROR_INVALID);
    assert_int_equal(
        evidence_guard(fixture, SCANNER_KEYS, LIMIT(",\"allowIncomplete\":[\"old_worker\"]")),
        ERROR_INVALID);
    image = push(fixture, LIMIT(""));
    scanner_find(fixture, &image, OLD_WORKER);
    fixture->time_ms += 1000 * HOUR_MS;
    ASSERT_GATE(fixture, GATE_PASS, "");
    assert_int_equal(count_outdated(fixture), 0);
    set_gate(fixture, stored);
    scanner_find(fixture, &image, HIGH("\"CVE-1 a\""));
    ASSERT_GATE(fixture, GATE_PASS, "SCAN_MISSING");
    assert_int_equal(count_outdated(fixture), 2);

    shop_announce(fixture, 1, LEVEL_8);
    shop_announce(fixture, 2, LEVEL_8);
    ASSERT_GATE(fixture, GATE_FAIL, "SCAN_MISSING");
    set_gate(fixture, LIMIT(",\"scanners\":[\"grype\"]"));
    assert_int_equal(count_outdated(fixture), 1);
    set_gate(fixture, LIMIT(",\"scanners\":[\"*/trivy\"]"));
    assert_int_equal(count_outdated(fixture), 0);
    assert_int_equal(evidence_guard(fixture, SCANNER_KEYS, LIMIT(",\"scanners\":[\"*/grype\"]")),
                     ERROR_INVALID);
    fixture_release(fixture);
}

#define DENY(entries) GATE("vulnerabilities", ",\"deny\":[" entries "]")

static void test_upgrade__keeps_stored_entries_of_deny_and_ignores_their_spaces(void **)
{
    struct catalog_fixture older, *fixture = &older;
    struct digest image;

    shop_open_at(fixture, LEVEL_8 - 1);
    image = push(fixture, DENY("\"CVE-*\",\" CVE-1 \""));
    scanner_find(fixture, &image, HIGH("\"CVE-1 a\""));
    ASSERT_GATE(fixture, GATE_PASS, "");
    assert_int_equal(count_outdated(fixture), 2);

    shop_announce(fixture, 1, LEVEL_8);
    shop_announce(fixture, 2, LEVEL_8);
    ASSERT_GATE(fixture, GATE_FAIL, "VULNERABILITY_DENIED");
    set_gate(fixture, DENY("\"CVE-*\",\"CVE-1\""));
    assert_int_equal(count_outdated(fixture), 1);
    assert_int_equal(evidence_guard(fixture, SCANNER_KEYS, DENY("\"CVE-*\",\"GHSA-*\"")),
                     ERROR_INVALID);
    fixture_release(fixture);
}

static void test_pipeline__refuses_what_cannot_work(void **state)
{
    static const struct {
        const char *keys, *gate;
    } bad[] = {
        {"\"keys\":{\"a\":{\"scanner\":\"trivy\",\"revoked\":true}}", LIMIT("")},
        {"\"keys\":{\"a\":{\"scanner\":\"a b\"}}", LIMIT("")},
        {"\"keys\":{\"a\":{\"scanner\":1}}", LIMIT("")},
        {"\"keys\":{\"a\":{\"scanner\":\"trivy\"},\"b\":{\"scanner\":\"trivy\"}}", LIMIT("")},
        {SCANNER_KEYS, GATE("signature", ",\"keys\":[\"registry\"]")},
        {SCANNER_KEYS, LIMIT(",\"vex\":[\"registry\"]")},
        {SCANNER_KEYS, LIMIT(",\"signers\":[\"ci\"],\"deadline\":\"1h\"")},
        {SCANNER_KEYS, LIMIT(",\"scanners\":[\"trivy\"]")},
        {SCANNER_KEYS, LIMIT(",\"allowIncomplete\":[\"all\"]")},
        {SCANNER_KEYS, DENY("\"CVE-1 \"")},
        {SCANNER_KEYS, DENY("\"CVE-1,CVE-2\"")},
        {"\"keys\":{\"ci\":{\"pem\":\"x\"}}", DENY("\"CVE-2026-*\"")},
        {SCANNER_KEYS, LIMIT(",\"appliesTo\":[]")},
        {SCANNER_KEYS, LIMIT(",\"appliesTo\":[\"images\"]")},
        {SCANNER_KEYS, LIMIT(",\"appliesTo\":[\"" ARTIFACT_OCI_IMAGE "\"]")},
        {SCANNER_KEYS, GATE("any", ",\"gates\":[" LIMIT("") "," GATE("signature", FOR_IMAGES) "]")},
    };
    struct catalog_fixture older;

    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        assert_int_equal(evidence_guard(*state, bad[i].keys, bad[i].gate), ERROR_INVALID);
    }
    shop_open_at(&older, LEVEL_7 - 1);
    assert_int_equal(evidence_guard(&older, SCANNER_KEYS, LIMIT("")), ERROR_INVALID);
    fixture_release(&older);
}

#define SHOP_TEST(name) cmocka_unit_test_setup_teardown(name, shop_setup, shop_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        SHOP_TEST(test_gate__waits_for_the_result_and_judges_it),
        SHOP_TEST(test_gate__no_report_of_ci_hides_or_overtakes_the_result),
        SHOP_TEST(test_gate__the_result_is_one_signer_and_hides_no_report),
        SHOP_TEST(test_gate__an_old_result_is_waited_for_until_the_deadline),
        SHOP_TEST(test_gate__a_failure_names_its_cause_and_a_request_tries_again),
        SHOP_TEST(test_gate__a_result_about_nothing_never_passes),
        SHOP_TEST(test_gate__each_platform_counts_even_beside_a_report_on_the_index),
        SHOP_TEST(test_gate__a_scanner_must_exist_and_need_not_cover_everything),
        SHOP_TEST(test_gate__an_incomplete_result_needs_each_reason_allowed),
        SHOP_TEST(test_gate__the_result_of_an_old_worker_is_made_again_once),
        SHOP_TEST(test_gate__reports_on_an_index_do_not_overtake_the_scanner),
        SHOP_TEST(test_gate__on_missing_excuses_nothing_that_runs),
        SHOP_TEST(test_gates__apply_only_to_their_kinds),
        cmocka_unit_test(test_upgrade__keeps_stored_settings_and_ends_their_loopholes),
        cmocka_unit_test(test_upgrade__keeps_stored_entries_of_deny_and_ignores_their_spaces),
        SHOP_TEST(test_pipeline__refuses_what_cannot_work),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
