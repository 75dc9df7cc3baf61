#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/evaluation/evaluate.h"
#include "promotion/evaluation/evidence_wanted.h"
#include "promotion/gates/gates.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/findings.h"
#include "promotion/record/promotion.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/grace.h"
#include "store/catalog/repositories/manifest_commands.h"
#include "store/catalog/scans/scan_blob.h"
#include "store/catalog/table.h"
#include "tests/lib/catalog_fuzz.h"
#include "tests/lib/finding_fixture.h"
#include "tests/lib/outcome_words.h"

/* Findings about evidence: what is recorded, what counts, and the gate that asks for signatures. */

#define SHOP_TEST(name) cmocka_unit_test_setup_teardown(name, shop_setup, shop_teardown)
#define SIGNED          "{\"id\":\"g\",\"type\":\"signature\",\"keys\":[\"ci\"]}"

static const struct found by_ci = {"ci", "", "{}", 0};
static const struct found by_scan = {"scan", "", "{}", 0};
static const struct found by_nobody = {NULL, "", "{}", 0};

static void test_signature__counts_keys_that_the_gate_names(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = fixture_image(fixture, "dev/shop/web", "web", "1.0"), evidence;
    struct gate_outcome outcome;

    assert_int_equal(evidence_guard(fixture, KEYS, SIGNED), OK);
    ASSERT_GATE(fixture, GATE_FAIL, "SIGNATURE_MISSING");
    evidence_attach(fixture, "one", &image, &by_nobody);
    outcome = evidence_ask(fixture, "g");
    assert_non_null(strstr(outcome.text, "nobody knows the key"));
    evidence_attach(fixture, "two", &image, &by_scan);
    ASSERT_GATE(fixture, GATE_FAIL, "SIGNATURE_MISSING");
    evidence = evidence_attach(fixture, "three", &image, &by_ci);
    outcome = evidence_ask(fixture, "g");
    assert_int_equal(outcome.result, GATE_PASS);
    assert_int_equal(outcome.n_evidence, 1);
    assert_true(digest_equal(&outcome.evidence[0], &evidence));
}

static void test_signature__counts_a_key_once(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = fixture_image(fixture, "dev/shop/web", "web", "1.0");

    assert_int_equal(
        evidence_guard(fixture, KEYS, "{\"id\":\"g\",\"type\":\"signature\",\"min\":2}"), OK);
    evidence_attach(fixture, "one", &image, &by_ci);
    evidence_attach(fixture, "two", &image, &by_ci);
    ASSERT_GATE(fixture, GATE_FAIL, "SIGNATURE_MISSING");
    evidence_attach(fixture, "three", &image, &by_scan);
    ASSERT_GATE(fixture, GATE_PASS, "");
}

static void test_signature__asks_for_annotations(void **state)
{
    static const struct found annotated = {"ci", "", "{\"annotations\":{\"env\":\"prod\"}}", 0};
    struct catalog_fixture *fixture = *state;
    struct digest image = fixture_image(fixture, "dev/shop/web", "web", "1.0");

    assert_int_equal(evidence_guard(fixture, KEYS,
                                    "{\"id\":\"g\",\"type\":\"signature\",\"annotations\":"
                                    "{\"env\":\"prod\"}}"),
                     OK);
    evidence_attach(fixture, "one", &image, &by_ci);
    ASSERT_GATE(fixture, GATE_FAIL, "SIGNATURE_MISSING");
    evidence_attach(fixture, "two", &image, &annotated);
    ASSERT_GATE(fixture, GATE_PASS, "");
}

static void test_findings__of_another_digest_do_not_count(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = fixture_image(fixture, "dev/shop/web", "web", "1.0"), evidence, trust;
    struct digest other = fixture_image(fixture, "dev/shop/web", "other", "2.0");

    assert_int_equal(evidence_guard(fixture, KEYS, SIGNED), OK);
    evidence = evidence_attach(fixture, "one", &other, &by_ci);
    ASSERT_GATE(fixture, GATE_FAIL, "SIGNATURE_MISSING");
    /* The same manifest, also attached to this image by a tag of the older scheme. */
    trust = evidence_trust(fixture);
    assert_int_equal(evidence_record(fixture, &image, &evidence, &trust, &by_nobody), OK);
    ASSERT_GATE(fixture, GATE_FAIL, "SIGNATURE_MISSING");
}

static void test_findings__end_with_the_keys_the_time_and_the_attachment(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = fixture_image(fixture, "dev/shop/web", "web", "1.0"), evidence, before;
    struct found for_an_hour = by_ci;
    struct command_id id;
    struct buffer command;

    assert_int_equal(evidence_guard(fixture, KEYS, SIGNED), OK);
    for_an_hour.valid_until_ms = fixture->time_ms + HOUR_MS;
    evidence = evidence_attach(fixture, "one", &image, &for_an_hour);
    ASSERT_GATE(fixture, GATE_PASS, "");
    fixture->time_ms += HOUR_MS;
    ASSERT_GATE(fixture, GATE_FAIL, "SIGNATURE_MISSING");

    /* Revoked: nothing that was found by the keys before counts, and nothing can be recorded. */
    before = evidence_trust(fixture);
    assert_int_equal(
        evidence_guard(fixture, "\"keys\":{\"ci\":{\"pem\":\"x\",\"revoked\":true}}", SIGNED), OK);
    ASSERT_GATE(fixture, GATE_PENDING, "EVIDENCE_UNVERIFIED");
    assert_int_equal(evidence_record(fixture, &image, &evidence, &before, &by_ci), ERROR_CONFLICT);

    assert_int_equal(evidence_guard(fixture, KEYS, SIGNED), OK);
    assert_int_equal(evidence_record(fixture, &image, &evidence, &before, &by_ci), OK);
    ASSERT_GATE(fixture, GATE_PASS, "");
    command = fixture_command();
    id = fixture_id(fixture);
    command_manifest_delete(&command, &id, text_of("ci"), text_of("dev/shop/web"), &evidence);
    assert_int_equal(fixture_apply(fixture, &command), OK);
    ASSERT_GATE(fixture, GATE_FAIL, "SIGNATURE_MISSING");
}

static size_t count_wanted(struct catalog_fixture *fixture, const char *name)
{
    struct promotion promotion = shop_load(fixture, name);
    struct evidence_wanted wanted;
    struct evaluation evaluation;
    struct catalog_txn txn;
    size_t n;

    catalog_read(fixture->catalog, &txn);
    evaluate_stored(&txn, &promotion, fixture->time_ms, &evaluation);
    evaluation_to_words(&txn, &promotion, &evaluation);
    evidence_wanted_find(&txn, &promotion, &evaluation, fixture->time_ms, &wanted);
    n = wanted.n;
    evidence_wanted_release(&wanted);
    catalog_read_end(&txn);
    promotion_destroy(&promotion);
    return n;
}

static void test_findings__are_wanted_once_and_forgotten_after_a_month(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = fixture_image(fixture, "dev/shop/web", "web", "1.0"), evidence, trust;

    assert_int_equal(evidence_guard(fixture, KEYS, SIGNED), OK);
    trust = evidence_trust(fixture);
    assert_int_equal(shop_create(fixture, "A", "prod", "dev/shop/web", "1.0").status, OK);
    assert_int_equal(count_wanted(fixture, "A"), 0);
    assert_int_equal(shop_attach(fixture, "dev/shop/web", "one", &image, &evidence), OK);
    ASSERT_GATE(fixture, GATE_PENDING, "EVIDENCE_UNVERIFIED");
    assert_int_equal(count_wanted(fixture, "A"), 1);
    /* What was refused is not looked at again either. */
    assert_int_equal(evidence_record(fixture, &image, &evidence, &trust, &by_nobody), OK);
    assert_int_equal(count_wanted(fixture, "A"), 0);
    fixture->time_ms += FINDING_KEPT_MS;
    assert_int_equal(count_wanted(fixture, "A"), 1);
}

static bool is_due(struct catalog_fixture *fixture, const struct digest *digest, json_t *settled)
{
    const struct digest trust = evidence_trust(fixture);
    struct evidence_wanted wanted = {};
    struct catalog_txn txn;
    bool has_one;

    catalog_read(fixture->catalog, &txn);
    evidence_wanted_add_due(&txn, text_of("dev/shop/web"), digest, &trust, fixture->time_ms,
                            settled, &wanted);
    has_one = wanted.n > 0;
    evidence_wanted_release(&wanted);
    catalog_read_end(&txn);
    return has_one;
}

static void test_findings__of_a_stage_are_renewed_before_they_expire(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = fixture_image(fixture, "dev/shop/web", "web", "1.0"), evidence, trust;

    assert_int_equal(evidence_guard(fixture, KEYS, SIGNED), OK);
    trust = evidence_trust(fixture);
    evidence = evidence_attach(fixture, "one", &image, &by_ci);
    fixture->time_ms += FINDING_KEPT_MS - EVIDENCE_RENEWAL_MS - 60000;
    assert_false(is_due(fixture, &image, NULL));
    fixture->time_ms += 60000;
    assert_true(is_due(fixture, &image, NULL));
    ASSERT_GATE(fixture, GATE_PASS, "");
    assert_int_equal(evidence_record(fixture, &image, &evidence, &trust, &by_ci), OK);
    fixture->time_ms += EVIDENCE_RENEWAL_MS;
    assert_false(is_due(fixture, &image, NULL));
    ASSERT_GATE(fixture, GATE_PASS, "");
}

static void test_findings__a_walk_reads_the_many_repositories_of_an_image_once(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = fixture_image(fixture, "dev/shop/web", "web", "1.0"), evidence, trust;
    json_t *settled = json_object();
    char name[32];

    assert_int_equal(evidence_guard(fixture, KEYS, SIGNED), OK);
    trust = evidence_trust(fixture);
    assert_false(is_due(fixture, &image, settled));
    assert_int_equal(json_object_size(settled), 0);
    for (int i = 0; i < 20; i++) {
        snprintf(name, sizeof name, "dev/shop/copy%d", i);
        (void)fixture_image(fixture, name, "web", "1.0");
    }
    assert_int_equal(shop_attach(fixture, name, "one", &image, &evidence), OK);
    assert_true(is_due(fixture, &image, settled));
    assert_int_equal(json_object_size(settled), 0);
    assert_int_equal(evidence_record(fixture, &image, &evidence, &trust, &by_ci), OK);
    assert_false(is_due(fixture, &image, settled));
    assert_int_equal(json_object_size(settled), 1);
    /* The repository's own attachments are still read. */
    assert_int_equal(shop_attach(fixture, "dev/shop/web", "two", &image, &evidence), OK);
    assert_true(is_due(fixture, &image, settled));
    json_decref(settled);
}

static void test_findings__that_are_old_go_with_new_ones(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = fixture_image(fixture, "dev/shop/web", "web", "1.0");
    struct catalog_txn txn;

    assert_int_equal(evidence_guard(fixture, KEYS, SIGNED), OK);
    evidence_attach(fixture, "one", &image, &by_ci);
    evidence_attach(fixture, "two", &image, &by_ci);
    fixture->time_ms += FINDING_KEPT_MS + 1000;
    evidence_attach(fixture, "three", &image, &by_ci);
    catalog_read(fixture->catalog, &txn);
    assert_int_equal(table_count(&txn, TABLE_EVIDENCE_AGES), 1);
    assert_int_equal(table_count(&txn, TABLE_EVIDENCE), 2); /* With the verifier's revision. */
    catalog_read_end(&txn);
}

/* Record a finding without facts that keeps the report with this content. */
static struct digest record_report(struct catalog_fixture *fixture, const struct digest *image,
                                   const struct digest *evidence, const char *content)
{
    static const uint64_t holders[] = {1, 2};
    const struct scan_blob blob = {.digest = digest_of_text(content),
                                   .size = strlen(content),
                                   .claim = {holders, 2, fixture->time_ms, BYTES_NONE}};
    struct command_id id = fixture_id(fixture);
    struct buffer command = fixture_command();

    command_evidence_record(&command, &id, text_of("caisson"),
                            &(struct finding_record){.pipeline = text_of("shop"),
                                                     .trust = evidence_trust(fixture),
                                                     .subject = *image,
                                                     .evidence = *evidence,
                                                     .found = &(struct evidence_facts){},
                                                     .reports = &blob,
                                                     .n_reports = 1});
    assert_int_equal(fixture_apply(fixture, &command), OK);
    return blob.digest;
}

static uint64_t count_uses(struct catalog_fixture *fixture, const struct digest *digest)
{
    struct catalog_txn txn;
    uint64_t n;

    catalog_read(fixture->catalog, &txn);
    n = catalog_lasting_uses(&txn, digest);
    catalog_read_end(&txn);
    return n;
}

static void test_findings__keep_their_reports_until_they_are_replaced_or_forgotten(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = fixture_image(fixture, "dev/shop/web", "web", "1.0");
    struct digest one, two, first, second;

    assert_int_equal(evidence_guard(fixture, KEYS, SIGNED), OK);
    assert_int_equal(shop_attach(fixture, "dev/shop/web", "one", &image, &one), OK);
    assert_int_equal(shop_attach(fixture, "dev/shop/web", "two", &image, &two), OK);
    first = record_report(fixture, &image, &one, "first");
    (void)record_report(fixture, &image, &one, "first");
    (void)record_report(fixture, &image, &two, "first");
    assert_int_equal(count_uses(fixture, &first), 2);
    second = record_report(fixture, &image, &two, "second");
    assert_int_equal(count_uses(fixture, &first), 1);
    fixture->time_ms += FINDING_KEPT_MS + 1000;
    (void)record_report(fixture, &image, &two, "second");
    assert_int_equal(count_uses(fixture, &first), 0);
    assert_int_equal(count_uses(fixture, &second), 1);
}

/* Members must come to the same state and the same answer, whatever a record holds. */
static void test_findings__apply_is_the_same_everywhere(void **state)
{
    static const struct found found = {"ci", "https://example.com/v1", "{\"a\":[1,2]}", 5000};
    struct catalog_fixture *one = *state, other;
    struct fuzz fuzz = {.seed = 22};
    char hashes[2][65];
    struct digest image, evidence, trust;

    shop_open(&other);
    for (struct catalog_fixture *each = one;; each = &other) {
        image = fixture_image(each, "dev/shop/web", "web", "1.0");
        assert_int_equal(evidence_guard(each, KEYS, SIGNED), OK);
        assert_int_equal(shop_attach(each, "dev/shop/web", "one", &image, &evidence), OK);
        if (each == &other) {
            break;
        }
    }
    trust = evidence_trust(one);
    for (int i = 0; i < 2000; i++) {
        struct buffer command = evidence_command(one, &image, &evidence, &trust, &found), copy;
        enum error error;

        for (uint64_t n = fuzz_number(&fuzz, 4); n > 0; n--) {
            fuzz_damage(&fuzz, &command);
        }
        copy = fixture_command();
        buffer_append(&copy, buffer_view(&command));
        error = fixture_apply(one, &command);
        assert_int_equal(fixture_apply(&other, &copy), error);
    }
    for (int i = 0; i < 2; i++) {
        struct catalog_txn txn;

        catalog_read(i == 0 ? one->catalog : other.catalog, &txn);
        catalog_txn_hash(&txn, hashes[i]);
        catalog_read_end(&txn);
    }
    assert_string_equal(hashes[0], hashes[1]);
    /* Whatever was taken can be read. */
    (void)evidence_ask(one, "g");
    fixture_release(&other);
}

static void test_pipeline__refuses_gates_whose_signers_it_does_not_know(void **state)
{
    static const char *const gates[] = {
        "{\"id\":\"g\",\"type\":\"signature\",\"keys\":[\"other\"]}",
        "{\"id\":\"g\",\"type\":\"signature\",\"keys\":[\"ci\"],\"min\":2}",
        "{\"id\":\"g\",\"type\":\"signature\",\"signers\":[\"ci\"]}",
        "{\"id\":\"g\",\"type\":\"signature\",\"onMissing\":\"ignore\"}",
        "{\"id\":\"g\",\"type\":\"signature\",\"annotations\":{\"a\":1}}",
    };
    struct catalog_fixture *fixture = *state;

    for (size_t i = 0; i < sizeof gates / sizeof gates[0]; i++) {
        assert_int_equal(evidence_guard(fixture, KEYS, gates[i]), ERROR_INVALID);
    }
    assert_int_equal(evidence_guard(fixture, "\"groups\":{}", SIGNED), ERROR_INVALID);
    assert_int_equal(evidence_guard(fixture, "\"keys\":{\"ci\":{}}", SIGNED), ERROR_INVALID);
}

static void count_record(void *data, const struct finding_place *, struct bytes facts)
{
    assert_true(facts.size > 0);
    ++*(size_t *)data;
}

static void test_findings__are_visited_by_subject(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image, other;
    struct catalog_txn txn;
    size_t n = 0;

    assert_int_equal(evidence_guard(fixture, KEYS, SIGNED), OK);
    image = fixture_image(fixture, "dev/shop/web", "web", "1.0");
    evidence_attach(fixture, "one", &image, &by_ci);
    evidence_attach(fixture, "two", &image, &by_scan);
    other = fixture_image(fixture, "dev/shop/web", "other", "2.0");
    evidence_attach(fixture, "three", &other, &by_nobody);
    catalog_read(fixture->catalog, &txn);
    finding_visit(&txn, &image, fixture->time_ms, count_record, &n);
    assert_int_equal(n, 2);
    finding_visit(&txn, &other, fixture->time_ms, count_record, &n);
    assert_int_equal(n, 3);
    catalog_read_end(&txn);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SHOP_TEST(test_findings__are_visited_by_subject),
        SHOP_TEST(test_signature__counts_keys_that_the_gate_names),
        SHOP_TEST(test_signature__counts_a_key_once),
        SHOP_TEST(test_signature__asks_for_annotations),
        SHOP_TEST(test_findings__of_another_digest_do_not_count),
        SHOP_TEST(test_findings__end_with_the_keys_the_time_and_the_attachment),
        SHOP_TEST(test_findings__are_wanted_once_and_forgotten_after_a_month),
        SHOP_TEST(test_findings__of_a_stage_are_renewed_before_they_expire),
        SHOP_TEST(test_findings__a_walk_reads_the_many_repositories_of_an_image_once),
        SHOP_TEST(test_findings__that_are_old_go_with_new_ones),
        SHOP_TEST(test_findings__keep_their_reports_until_they_are_replaced_or_forgotten),
        SHOP_TEST(test_findings__apply_is_the_same_everywhere),
        SHOP_TEST(test_pipeline__refuses_gates_whose_signers_it_does_not_know),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
