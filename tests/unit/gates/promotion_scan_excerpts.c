/* The gate "vulnerabilities" with results whose findings are blobs, which apply cannot read. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "promotion/evaluation/evaluate.h"
#include "promotion/evaluation/evidence_wanted.h"
#include "promotion/gates/gates.h"
#include "promotion/gates/scan_judge.h"
#include "promotion/record/kept_scans.h"
#include "promotion/record/promotion.h"
#include "promotion/record/scan_excerpts.h"
#include "promotion/reports/scan_report.h"
#include "store/catalog/content/grace.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"
#include "store/catalog/scans/scan_commands.h"
#include "store/catalog/scans/scanners.h"
#include "store/catalog/scans/scans.h"
#include "tests/lib/outcome_words.h"
#include "tests/lib/registry_scan_fixture.h"
#include "tests/lib/report_fixture.h"

#include <stdlib.h>

#define LIMIT(members) GATE("vulnerabilities", ",\"max\":{\"high\":0}" members)
#define IGNORE(until)                                                                              \
    ",\"ignore\":[{\"cve\":\"CVE-1\",\"reason\":\"unused\",\"until\":\"" until "\"}]"
#define ONE   HIGH("\"CVE-1 libssl3\"")
#define OTHER HIGH("\"CVE-2 libssl3\"")
constexpr uint64_t DAY_MS = 24 * 3600 * 1000;
#define OPENVEX "https://openvex.dev/ns/v0.2.0"
#define STATEMENT(status, time)                                                                    \
    "{\"vex\":{\"statements\":[{\"ids\":[\"CVE-1\"],\"status\":\"" status "\",\"time\":\"" time    \
    "\"}]}}"

#define ASSERT_UNREAD(fixture) ASSERT_GATE(fixture, GATE_PENDING, "EVIDENCE_UNVERIFIED")

static void set_gate(struct catalog_fixture *fixture, const char *gate)
{
    assert_int_equal(evidence_guard(fixture, SCANNER_KEYS, gate), OK);
}

static struct digest request(struct catalog_fixture *fixture, const char *gate, const char *details)
{
    struct digest image;

    scanner_cover(fixture, "**");
    set_gate(fixture, gate);
    image = runnable_image(fixture, "dev/shop/web", "web", "1.0");
    assert_int_equal(shop_create(fixture, "A", "prod", "dev/shop/web", "1.0").status, OK);
    (void)scanner_hand_in_blob(fixture, &image, details);
    return image;
}

/* The command of a node that has read these findings; NULL: it has written nonsense. */
static struct buffer excerpt_of(struct catalog_fixture *fixture, const char *details)
{
    struct buffer command = fixture_command(), answer = fixture_command();
    struct command_id id = fixture_id(fixture);
    struct evidence_wanted wanted;
    struct scanner_record scanner;
    struct evaluation evaluation;
    struct promotion promotion;
    struct catalog_txn txn;
    const struct evidence_task *task;
    struct bytes open;

    catalog_read(fixture->catalog, &txn);
    OPEN_PROMOTION_FOR_EACH (open, &txn) {
        assert_int_equal(promotion_load(&txn, open, &promotion), OK);
        break;
    }
    evaluate_stored(&txn, &promotion, fixture->time_ms, &evaluation);
    evaluation_to_words(&txn, &promotion, &evaluation);
    evidence_wanted_find_excerpts(&txn, &promotion, &evaluation, fixture->time_ms, &wanted);
    assert_int_equal(wanted.n, 1);
    task = &wanted.tasks[0];
    if (details != NULL) {
        struct scan_report *report = report_open(fixture, details);

        scan_judge_answer(task->question, report, &answer);
        scan_report_close(report);
    }
    if (catalog_level(&txn) >= LEVEL_12) {
        command_excerpt_record(&command, &id, text_of("caisson"), &task->evidence,
                               &task->question_digest, buffer_view(&answer));
    } else {
        assert_int_equal(catalog_scanner(&txn, text_of("trivy"), &scanner), OK);
        command_scan_excerpt(&command, &id, text_of("caisson"), &scanner, &task->subject,
                             &task->evidence,
                             &(struct scan_excerpt){.question = task->question_digest,
                                                    .answer = buffer_view(&answer)});
    }
    buffer_release(&answer);
    evidence_wanted_release(&wanted);
    promotion_destroy(&promotion);
    catalog_read_end(&txn);
    return command;
}

static void read_findings(struct catalog_fixture *fixture, const char *details)
{
    struct buffer command = excerpt_of(fixture, details);

    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static size_t n_excerpts(struct catalog_fixture *fixture, const struct digest *image)
{
    struct scan_record row;
    struct catalog_txn txn;
    struct unpacker in;
    size_t n;

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(catalog_scan(&txn, image, text_of("trivy"), &row), OK);
    unpack_start(&in, row.result.excerpts);
    n = unpack_array(&in);
    catalog_read_end(&txn);
    return n;
}

static void test_excerpt__is_needed_only_for_names(void **state)
{
    struct catalog_fixture *fixture = *state;

    (void)request(fixture, GATE("vulnerabilities", ",\"max\":{\"high\":1}"), ONE);
    ASSERT_GATE(fixture, GATE_PASS, "");
    set_gate(fixture, GATE("vulnerabilities", ",\"deny\":[\"cve-1\"]"));
    ASSERT_UNREAD(fixture);
    read_findings(fixture, NULL);
    ASSERT_UNREAD(fixture);
    read_findings(fixture, ONE);
    ASSERT_GATE(fixture, GATE_FAIL, "VULNERABILITY_DENIED");
    set_gate(fixture, LIMIT(""));
    read_findings(fixture, ONE);
    assert_non_null(strstr(evidence_ask(fixture, "g").text,
                           has_report_blobs(fixture)
                               ? "scanned by trivy: 1 high, but the limit is 0: CVE-1 libssl3"
                               : "scanned by trivy: 1 high, at most 0: CVE-1 libssl3"));
}

static void test_excerpt__of_a_row_ends_with_its_findings_and_its_exceptions(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = request(fixture, LIMIT(IGNORE("1970-01-02T00:00:00Z")), ONE);
    struct buffer late = excerpt_of(fixture, ONE);

    read_findings(fixture, ONE);
    ASSERT_GATE(fixture, GATE_PASS, "");
    (void)scanner_hand_in_blob(fixture, &image, ONE);
    ASSERT_GATE(fixture, GATE_PASS, "");
    (void)scanner_hand_in_blob(fixture, &image, OTHER);
    assert_int_equal(fixture_apply(fixture, &late), ERROR_CONFLICT);
    ASSERT_UNREAD(fixture);
    assert_int_not_equal(shop_commit(fixture, "A").status, OK);
    (void)scanner_hand_in_blob(fixture, &image, ONE);
    read_findings(fixture, ONE);
    fixture->time_ms = DAY_MS; /* The end of the exception. */
    ASSERT_UNREAD(fixture);
}

static void test_excerpt__ends_with_a_new_statement(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = request(fixture, LIMIT(",\"vex\":[\"ci\"]"), ONE);

    attach(fixture, "excuse", &image, "ci", OPENVEX, STATEMENT("not_affected", "2026-01-01"));
    read_findings(fixture, ONE);
    ASSERT_GATE(fixture, GATE_PASS, "");
    attach(fixture, "after all", &image, "ci", OPENVEX, STATEMENT("affected", "2026-01-02"));
    ASSERT_UNREAD(fixture);
    read_findings(fixture, ONE);
    ASSERT_GATE(fixture, GATE_FAIL, "VULNERABILITY_THRESHOLD");
}

static void test_excerpts__of_a_row_do_not_pile_up(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = request(fixture, LIMIT(""), ONE);
    char gate[200];

    for (unsigned i = 0; i <= SCAN_EXCERPTS_MAX; i++) {
        snprintf(gate, sizeof gate, GATE("vulnerabilities", ",\"deny\":[\"CVE-%u\"]"), i);
        set_gate(fixture, gate);
        read_findings(fixture, ONE);
    }
    assert_int_equal(n_excerpts(fixture, &image), SCAN_EXCERPTS_MAX);
    fixture->time_ms += DAY_MS;
    set_gate(fixture, LIMIT(""));
    read_findings(fixture, ONE);
    assert_int_equal(n_excerpts(fixture, &image), 1);
}

static void test_excerpt__belongs_to_its_report_and_its_exceptions(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = request(fixture, LIMIT(IGNORE("1970-01-02T00:00:00Z")), ONE);
    struct buffer late = excerpt_of(fixture, ONE);

    (void)scanner_hand_in_blob(fixture, &image, OTHER);
    assert_int_equal(fixture_apply(fixture, &late), OK);
    ASSERT_UNREAD(fixture);
    assert_int_not_equal(shop_commit(fixture, "A").status, OK);
    (void)scanner_hand_in_blob(fixture, &image, ONE);
    ASSERT_GATE(fixture, GATE_PASS, "");
    fixture->time_ms = DAY_MS; /* The end of the exception. */
    ASSERT_UNREAD(fixture);
}

static enum error record(struct catalog_fixture *fixture, unsigned number)
{
    struct digest report = digest_of_text("report"), question = digest_of_text("question");
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    memcpy(question.raw, &number, sizeof number);
    command_excerpt_record(&command, &id, text_of("caisson"), &report, &question,
                           text_of("answer"));
    return fixture_apply(fixture, &command);
}

/* Each has two records. */
static uint64_t n_stored(struct catalog_fixture *fixture)
{
    struct catalog_txn txn;
    uint64_t n;

    catalog_read(fixture->catalog, &txn);
    n = table_count(&txn, TABLE_EXCERPTS);
    catalog_read_end(&txn);
    assert_int_equal(n % 2, 0);
    return n / 2;
}

static void test_excerpts__of_one_report_all_stay_until_new_ones_find_them_old(void **state)
{
    struct catalog_fixture *fixture = *state;

    for (unsigned i = 0; i < 200; i++) {
        assert_int_equal(record(fixture, i), OK);
    }
    fixture->time_ms += 6 * DAY_MS;
    assert_int_equal(record(fixture, 0), OK);
    assert_int_equal(n_stored(fixture), 200);
    fixture->time_ms += DAY_MS;
    for (unsigned i = 0; i < 50; i++) {
        assert_int_equal(record(fixture, 1000 + i), OK);
    }
    assert_int_equal(n_stored(fixture), 1 + 50);
}

static void test_result__from_before_level_12_is_awaited_again(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = request(fixture, LIMIT(",\"deadline\":\"1h\""), HIGH(""));

    fixture->time_ms += 2 * HOUR_MS;
    ASSERT_GATE(fixture, GATE_PASS, "");
    shop_announce(fixture, 1, LEVEL_12);
    shop_announce(fixture, 2, LEVEL_12);
    ASSERT_GATE(fixture, GATE_PENDING, "SCAN_WAITING");
    assert_non_null(strstr(evidence_ask(fixture, "g").text, "stored before the upgrade"));
    assert_int_not_equal(shop_commit(fixture, "A").status, OK);
    (void)scanner_hand_in_blob(fixture, &image, HIGH(""));
    ASSERT_GATE(fixture, GATE_PASS, "");
}

/* Members of the last release look for an excerpt under the same digest. */
static void test_question__of_a_row_keeps_its_digest(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image =
        request(fixture, LIMIT(",\"vex\":[\"ci\"]" IGNORE("2100-01-01T00:00:00Z")), OTHER);
    char digest[DIGEST_TEXT_MAX];
    struct digest question;
    struct catalog_txn txn;
    struct scan_record row;
    struct unpacker in;

    attach(fixture, "excuse", &image, "ci", OPENVEX, STATEMENT("not_affected", "2026-01-01"));
    read_findings(fixture, OTHER);
    catalog_read(fixture->catalog, &txn);
    assert_int_equal(catalog_scan(&txn, &image, text_of("trivy"), &row), OK);
    unpack_start(&in, row.result.excerpts);
    unpack_array_of(&in, 1);
    unpack_array_of(&in, 3);
    unpack_digest(&in, &question);
    catalog_read_end(&txn);
    digest_format(&question, digest);
    assert_string_equal(digest,
                        "sha256:8c3e3f0cc2dfa515654b6bcd310b105053bd0d884dc48cbf0659ff6854940bbf");
}

/* Commit, and return the only entry of the evidence as text, which the caller frees. */
static char *commit_and_show(struct catalog_fixture *fixture)
{
    struct catalog_txn txn;
    struct bytes id;
    json_t *kept = NULL;
    char *text;

    assert_int_equal(shop_commit(fixture, "A").status, OK);
    catalog_read(fixture->catalog, &txn);
    PROMOTION_FOR_EACH (id, &txn, &(struct promotion_range){.is_newest_first = true}) {
        kept = kept_scans_load(&txn, id);
        break;
    }
    catalog_read_end(&txn);
    assert_int_equal(json_array_size(json_object_get(kept, "scans")), 1);
    text = json_dumps(json_array_get(json_object_get(kept, "scans"), 0), JSON_COMPACT);
    json_decref(kept);
    return text;
}

static void test_evidence__names_the_statement_and_keeps_the_findings(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = request(fixture, LIMIT(",\"vex\":[\"ci\"]"), ONE);
    struct blob_record blob;
    struct catalog_txn txn;
    struct scan_record row;
    char *text;

    attach(fixture, "excuse", &image, "ci", OPENVEX, STATEMENT("not_affected", "2026-01-01"));
    read_findings(fixture, ONE);
    assert_non_null(strstr(evidence_ask(fixture, "g").text, "for 1 of 1 image: CVE-1 (vex)"));
    (void)shop_commit(fixture, "A"); /* The attachment has changed the plan. */
    text = commit_and_show(fixture);
    assert_non_null(strstr(text, "\"signer\":\"ci\",\"status\":\"not_affected\""));
    free(text);
    catalog_read(fixture->catalog, &txn);
    assert_int_equal(catalog_scan(&txn, &image, text_of("trivy"), &row), OK);
    assert_int_equal(catalog_blob(&txn, &row.result.findings, &blob), OK);
    assert_false(blob.is_replaceable);
    assert_int_equal(catalog_uses(&txn, &row.result.findings), 2);
    catalog_read_end(&txn);
}

static void test_evidence__counts_what_it_leaves_out(void **state)
{
    struct catalog_fixture *fixture = *state;
    char entries[2000] = "", details[3000];
    json_t *entry, *kept, *shown = json_object();
    char *text;

    for (unsigned i = 0; i < 60; i++) {
        snprintf(entries + strlen(entries), sizeof entries - strlen(entries), "%s\"A-%u a%u\"",
                 i > 0 ? "," : "", i, i);
    }
    snprintf(details, sizeof details, HIGH("%s"), entries);
    *strrchr(details, '}') = '\0';
    for (unsigned i = 0; i < 60; i++) {
        snprintf(details + strlen(details), sizeof details - strlen(details),
                 "%s\"A-%u\":[\"CVE-1\"]%s", i > 0 ? "," : ",\"aliases\":{", i,
                 i == 59 ? "}}" : "");
    }
    (void)request(fixture, LIMIT(IGNORE("2100-01-01T00:00:00Z")), details);
    read_findings(fixture, details);
    text = commit_and_show(fixture);
    entry = json_loads(text, 0, NULL);
    assert_int_equal(json_array_size(json_object_get(entry, "exceptions")), 40);
    assert_int_equal(json_member_int(entry, "exceptions_omitted", 0), 20);

    kept = json_pack("{s:[O, o], s:i}", "scans", entry, entry, "scans_omitted", 3);
    kept_scans_show(kept, NULL, strlen(text) + 1, shown);
    assert_int_equal(json_array_size(json_object_get(shown, "scans")), 1);
    assert_int_equal(json_member_int(shown, "scans_omitted", 0), 4);
    json_decref(shown);
    json_decref(kept);
    free(text);
}

static void test_evidence__names_the_signer_of_a_report_and_missing_reports(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image;
    char *text;

    set_gate(fixture,
             LIMIT(",\"signers\":[\"ci\"],\"onMissing\":\"pass\"" IGNORE("2100-01-01T00:00:00Z")));
    image = runnable_image(fixture, "dev/shop/web", "web", "1.0");
    assert_int_equal(shop_create(fixture, "A", "prod", "dev/shop/web", "1.0").status, OK);
    assert_non_null(strstr(evidence_ask(fixture, "g").text, "for 1 of 1 image: on_missing"));
    attach(fixture, "report", &image, "ci", "https://cosign.sigstore.dev/attestation/vuln/v1", ONE);
    ASSERT_GATE(fixture, GATE_PASS, "");
    (void)shop_commit(fixture, "A"); /* The attachment has changed the plan. */
    text = commit_and_show(fixture);
    assert_non_null(strstr(text, "\"signer\":\"ci\""));
    assert_non_null(strstr(text, "\"reason\":\"unused\""));
    assert_null(strstr(text, "on_missing"));
    free(text);
}

static int level_11_setup(void **state)
{
    *state = memory_zero(sizeof(struct catalog_fixture));
    shop_open_at(*state, LEVEL_11);
    return 0;
}

#define SHOP_TEST(name)   cmocka_unit_test_setup_teardown(name, shop_setup, shop_teardown)
#define FORMER_TEST(name) {#name " at level 11", name, level_11_setup, shop_teardown}
#define BOTH_LEVELS(name) SHOP_TEST(name), FORMER_TEST(name)

int main(void)
{
    const struct CMUnitTest tests[] = {
        BOTH_LEVELS(test_excerpt__is_needed_only_for_names),
        FORMER_TEST(test_excerpt__of_a_row_ends_with_its_findings_and_its_exceptions),
        BOTH_LEVELS(test_excerpt__ends_with_a_new_statement),
        FORMER_TEST(test_excerpts__of_a_row_do_not_pile_up),
        SHOP_TEST(test_excerpt__belongs_to_its_report_and_its_exceptions),
        SHOP_TEST(test_excerpts__of_one_report_all_stay_until_new_ones_find_them_old),
        FORMER_TEST(test_result__from_before_level_12_is_awaited_again),
        FORMER_TEST(test_question__of_a_row_keeps_its_digest),
        BOTH_LEVELS(test_evidence__names_the_statement_and_keeps_the_findings),
        BOTH_LEVELS(test_evidence__counts_what_it_leaves_out),
        BOTH_LEVELS(test_evidence__names_the_signer_of_a_report_and_missing_reports),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
