/* What a node has to read before gates can be decided, how it records what it found, and what the
 * gates say about an image that is in its stage already. */

#include "promotion/changes/policy_delete.h"
#include "promotion/evaluation/evidence_wanted.h"
#include "promotion/evaluation/keys_at_push.h"
#include "promotion/evaluation/regate.h"
#include "promotion/evidence/facts.h"
#include "promotion/record/findings.h"
#include "promotion/record/statuses.h"
#include "store/catalog/content/artifact_kind.h"
#include "store/catalog/replay.h"
#include "tests/lib/audit_fixture.h"
#include "tests/lib/registry_scan_fixture.h"
#include "tests/lib/set_fixture.h"

#define API "dev/shop/api"
#define WEB "dev/shop/web"

#define NAMED(id, type, members) "{\"id\":\"" id "\",\"type\":\"" type "\"" members "}"
#define ANY(parts)               NAMED("any", "any", ",\"gates\":[" parts "]")
#define PEOPLE                   NAMED("people", "approvals", ",\"rules\":[{\"min\":1}]")
#define SIGNED(id, key, more)    NAMED(id, "signature", ",\"keys\":[\"" key "\"]" more)
#define BY_CI                    SIGNED("ci", "ci", "")
#define CHARTS                   NAMED("charts", "chart-images", "")
#define SCANNED                                                                                    \
    NAMED("scanned", "vulnerabilities",                                                            \
          ",\"max\":{\"high\":0},\"ignore\":[{\"cve\":\"CVE-1\",\"reason\":\"unused\","            \
          "\"until\":\"2100-01-01T00:00:00Z\"}]")

/* --- tasks ------------------------------------------------------------------------------------ */

/* The tasks of promotion A. The caller releases them. */
static struct evidence_wanted tasks_of(struct catalog_fixture *fixture)
{
    struct promotion promotion = shop_load(fixture, "A");
    static struct evaluation evaluation;
    struct evidence_wanted wanted;
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    evaluate_stored(&txn, &promotion, fixture->time_ms, &evaluation);
    evidence_wanted_find(&txn, &promotion, &evaluation, fixture->time_ms, &wanted);
    catalog_read_end(&txn);
    promotion_destroy(&promotion);
    return wanted;
}

static size_t count_tasks(struct catalog_fixture *fixture)
{
    struct evidence_wanted wanted = tasks_of(fixture);
    size_t n = wanted.n;

    evidence_wanted_release(&wanted);
    return n;
}

/* subject and evidence: the contents of these manifests. */
static void assert_task(struct catalog_fixture *fixture, const char *repository,
                        const char *subject, const char *evidence)
{
    const struct digest about = digest_of_text(subject), read = digest_of_text(evidence);
    struct evidence_wanted wanted = tasks_of(fixture);
    size_t n = 0, n_there = 0;

    for (size_t i = 0; i < wanted.n; i++) {
        const struct evidence_task *task = &wanted.tasks[i];

        if (digest_equal(&task->subject, &about) && digest_equal(&task->evidence, &read)) {
            n++;
            n_there += strcmp(task->repository, repository) == 0;
        }
    }
    evidence_wanted_release(&wanted);
    if (n != 1 || n_there != 1) {
        fail_msg("%zu tasks read \"%s\" about \"%s\", and %zu of them in %s", n, evidence, subject,
                 n_there, repository);
    }
}

static void attach_unread(struct catalog_fixture *fixture, const char *repository,
                          const char *subject, const char *evidence)
{
    const struct digest about = digest_of_text(subject);
    struct digest attached;

    assert_int_equal(shop_attach(fixture, repository, evidence, &about, &attached), OK);
}

static void test_tasks__have_all_evidence_of_all_images(void **state)
{
    struct catalog_fixture *fixture = *state;

    guard(fixture, PEOPLE "," BY_CI);
    (void)fixture_image(fixture, API, "api", "1.0");
    (void)fixture_image(fixture, WEB, "web", "1.0");
    attach_unread(fixture, API, "api", "a");
    attach_unread(fixture, WEB, "web", "b");
    attach_unread(fixture, WEB, "web", "c");
    set_request(fixture, "A", "dev", "prod", "1.0");
    assert_task(fixture, API, "api", "a");
    assert_task(fixture, WEB, "web", "b");
    assert_task(fixture, WEB, "web", "c");
    guard(fixture, PEOPLE);
    assert_int_equal(count_tasks(fixture), 0);
}

static void test_tasks__have_each_platform_once_and_no_attestation(void **state)
{
    struct catalog_fixture *fixture = *state;
    static const char *const repositories[] = {API, WEB};
    struct digest amd, arm;
    size_t n;

    guard(fixture, BY_CI);
    for (size_t i = 0; i < 2; i++) {
        (void)runnable_index(fixture, repositories[i], &amd, &arm);
        attach_unread(fixture, repositories[i], "amd", "a");
        attach_unread(fixture, repositories[i], "arm", "b");
        attach_unread(fixture, repositories[i], "arm", "c");
    }
    set_request(fixture, "A", "dev", "prod", "1.0");
    assert_task(fixture, API, "amd", "a");
    assert_task(fixture, API, "arm", "b");
    assert_task(fixture, API, "arm", "c");
    n = count_tasks(fixture);
    attach_unread(fixture, API, "kit", "d");
    assert_int_equal(count_tasks(fixture), n);
}

static void push_chart(struct catalog_fixture *fixture, const char *repository, const char *name)
{
    struct manifest_put put = fixture_put_of(repository, name);
    const struct reference archive = {REFERENCE_LAYER, digest_of_text("archive"), 7};
    const struct bytes tag = text_of("1.0");

    assert_int_equal(fixture_blob(fixture, repository, "archive"), OK);
    put.artifact_type = text_of(ARTIFACT_CHART);
    put.references = &archive;
    put.n_references = 1;
    put.tags = &tag;
    put.n_tags = 1;
    assert_int_equal(fixture_put(fixture, &put), OK);
}

static void test_tasks__have_each_chart_if_a_gate_may_judge_it(void **state)
{
    static const char *const gates[] = {PEOPLE "," CHARTS, ANY(PEOPLE "," CHARTS)};
    struct catalog_fixture *fixture = *state;

    guard(fixture, PEOPLE);
    push_chart(fixture, API, "api");
    push_chart(fixture, WEB, "web");
    set_request(fixture, "A", "dev", "prod", "1.0");
    assert_int_equal(count_tasks(fixture), 0);
    for (size_t i = 0; i < 2; i++) {
        guard(fixture, gates[i]);
        assert_task(fixture, API, "api", "api");
        assert_task(fixture, WEB, "web", "web");
    }
}

static void request_scanned(struct catalog_fixture *fixture, const char *gates)
{
    struct digest api, web;

    scanner_cover(fixture, "**");
    assert_int_equal(evidence_guard(fixture, SCANNER_KEYS, gates), OK);
    api = runnable_image(fixture, API, "api", "1.0");
    web = runnable_image(fixture, WEB, "web", "1.0");
    set_request(fixture, "A", "dev", "prod", "1.0");
    (void)scanner_hand_in_blob(fixture, &api, HIGH("\"CVE-1 libssl3\""));
    (void)scanner_hand_in_blob(fixture, &web, HIGH("\"CVE-1 libcrypto3\""));
}

static void test_tasks__have_the_excerpts_of_any_gate_or_part(void **state)
{
    request_scanned(*state, PEOPLE "," SCANNED);
    assert_int_equal(count_tasks(*state), 2);
    assert_int_equal(evidence_guard(*state, SCANNER_KEYS, ANY(PEOPLE "," SCANNED)), OK);
    assert_int_equal(count_tasks(*state), 2);
}

static void test_tasks__have_no_excerpts_for_a_gate_that_a_rollback_skips(void **state)
{
    struct catalog_fixture *fixture = *state;
    const struct promotion_request rollback = {
        .kind = KIND_ROLLBACK,
        .items = &(struct promotion_request_item){.source = text_of("prod/shop/web"),
                                                  .tag = text_of("1.0")},
        .n_items = 1};
    const struct digest image = runnable_image(fixture, WEB, "web", "1.0");

    scanner_cover(fixture, "**");
    guard(fixture, "");
    assert_int_equal(shop_create(fixture, "P", "prod", WEB, "1.0").status, OK);
    assert_int_equal(shop_commit(fixture, "P").status, OK);
    (void)scanner_hand_in_blob(fixture, &image, HIGH("\"CVE-1 libssl3\""));
    assert_int_equal(evidence_guard(fixture, SCANNER_KEYS, BY_CI "," SCANNED), OK);
    assert_int_equal(set_send(fixture, "A", "prod", rollback).status, OK);
    assert_int_equal(count_tasks(fixture), 0);
}

static void test_tasks__end_at_their_limit(void **state)
{
    request_scanned(*state, SCANNED);
    for (unsigned i = 0; i <= EVIDENCE_TASKS_MAX; i++) {
        char name[16];

        snprintf(name, sizeof name, "%u", i);
        attach_unread(*state, API, "api", name);
    }
    assert_int_equal(count_tasks(*state), EVIDENCE_TASKS_MAX);
}

/* Otherwise a new name and new keys would get rid of a failure that nobody has read yet. */
static void test_keys__of_a_push_are_found_after_the_pipeline_is_renamed(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct evidence_task task = {.subject = fixture_image(fixture, WEB, "web", "1.0")};
    const struct digest layer = digest_of_text("statement");
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    struct pipeline *then;
    struct catalog_txn txn;
    uint64_t pushed_ms;

    guard(fixture, BY_CI);
    assert_int_equal(fixture_blob(fixture, WEB, "statement"), OK);
    assert_int_equal(shop_attach(fixture, WEB, "result", &task.subject, &task.evidence), OK);
    command_pipeline_delete(&command, &id, text_of("admin"), text_of("shop"));
    assert_int_equal(fixture_apply(fixture, &command), OK);
    assert_int_equal(
        shop_pipeline(fixture, "store",
                      "{\"keys\":{\"new\":{\"pem\":\"z\"}},\"stages\":["
                      "{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"},"
                      "{\"name\":\"prod\",\"repos\":\"prod/shop/*\",\"write\":\"promotion-only\","
                      "\"from\":\"dev\"}]}"),
        OK);
    catalog_read(fixture->catalog, &txn);
    then = keys_at_push(&txn, "store", &task, &layer, &pushed_ms);
    catalog_read_end(&txn);
    assert_true(then != NULL && trust_has_signer(then->trust, "ci"));
    pipeline_release(then);
}

/* --- records ---------------------------------------------------------------------------------- */

/* Record what a node found in one attachment of an image, and fill in what all its facts share. A
 * fact keeps its subject if it has one. */
static enum error record(struct catalog_fixture *fixture, struct evidence_facts *found)
{
    struct finding_record finding = {.pipeline = text_of("shop"), .found = found};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    guard(fixture, BY_CI);
    finding.trust = evidence_trust(fixture);
    finding.subject = fixture_image(fixture, WEB, "web", "1.0");
    assert_int_equal(shop_attach(fixture, WEB, "a", &finding.subject, &finding.evidence), OK);
    for (size_t i = 0; i < found->n_facts; i++) {
        struct evidence_fact *fact = &found->facts[i];

        fact->subject = fact->subject.algorithm != 0 ? fact->subject : finding.subject;
        fact->evidence = fact->blob = finding.evidence;
        fact->format = EVIDENCE_UNSIGNED;
        fact->trust_revision = finding_trust_number(&finding.trust);
        fact->verifier_revision = EVIDENCE_VERIFIER_REVISION;
    }
    command_evidence_record(&command, &id, text_of("caisson"), &finding);
    return fixture_apply(fixture, &command);
}

/* Begins the transaction. The caller releases the findings, and ends it. */
static void load(struct catalog_fixture *fixture, struct catalog_txn *txn, struct findings *out)
{
    const struct digest image = digest_of_text("web"), trust = evidence_trust(fixture);

    catalog_read(fixture->catalog, txn);
    findings_load(txn, text_of(WEB), &image, NULL, &trust, fixture->time_ms, out);
}

static void test_record__keeps_each_fact_and_each_refusal(void **state)
{
    struct evidence_fact facts[] = {
        {.predicate_type = text_of("first"), .details = text_of("{}")},
        {.predicate_type = text_of("second"), .details = text_of("{}")}};
    struct evidence_refused refused[] = {{.refusal = {"FIRST", {"one"}}},
                                         {.refusal = {"SECOND", {"two"}}}};
    struct evidence_facts found = {
        .facts = facts, .n_facts = 2, .refused = refused, .n_refused = 2};
    struct findings findings;
    struct catalog_txn txn;

    assert_int_equal(record(*state, &found), OK);
    load(*state, &txn, &findings);
    assert_int_equal(findings.n_facts, 2);
    assert_int_equal(findings.n_refusals, 2);
    for (size_t i = 0; i < 2; i++) {
        assert_true(bytes_equal(findings.facts[i].predicate_type, facts[i].predicate_type));
        assert_true(bytes_equal_string(findings.refusals[i].code, refused[i].refusal.code));
        assert_true(bytes_equal_string(findings.refusals[i].text, refused[i].refusal.why.text));
    }
    findings_release(&findings);
    catalog_read_end(&txn);
}

static void test_record__is_refused_if_any_fact_is_about_another_image(void **state)
{
    for (size_t wrong = 0; wrong < 2; wrong++) {
        struct evidence_fact facts[] = {{.details = text_of("{}")}, {.details = text_of("{}")}};
        struct evidence_facts found = {.facts = facts, .n_facts = 2};

        facts[1 - wrong].subject = digest_of_text("web");
        facts[wrong].subject = digest_of_text("another image");
        assert_int_equal(record(*state, &found), ERROR_INVALID);
        facts[wrong].subject = digest_of_text("web");
        assert_int_equal(record(*state, &found), OK);
    }
}

static void test_record__of_a_check_must_be_well_formed(void **state)
{
    static const struct {
        const char *name, *repository, *context;
        unsigned state;
        uint64_t ttl_ms;
        enum error error;
        bool lacks_digest;
    } rows[] = {
        {"no digest", WEB, "e2e", STATUS_SUCCESS, 0, ERROR_INVALID, true},
        {"an invalid repository", "dev/Shop", "e2e", STATUS_SUCCESS, 0, ERROR_INVALID},
        {"an invalid context", WEB, "e2e!", STATUS_SUCCESS, 0, ERROR_INVALID},
        {"no state", WEB, "e2e", STATUS_PENDING - 1, 0, ERROR_INVALID},
        {"an unknown state", WEB, "e2e", STATUS_ERROR + 1, 0, ERROR_INVALID},
        {"too long a lifetime", WEB, "e2e", STATUS_SUCCESS, UINT64_MAX / 2 + 1, ERROR_INVALID},
        {"the first state", WEB, "e2e", STATUS_PENDING, 0, OK},
        {"the last state and the longest lifetime", WEB, "e2e", STATUS_ERROR, UINT64_MAX / 2, OK},
    };
    const struct digest image = fixture_image(*state, WEB, "web", "1.0"), none = {};
    json_t *details;

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct buffer command = fixture_command();
        struct command_id id = fixture_id(*state);

        command_status_put_in(&command, &id, text_of("ci"), text_of(rows[i].repository),
                              rows[i].lacks_digest ? &none : &image, text_of(rows[i].context),
                              (enum status_state)rows[i].state, text_of(""), text_of(""),
                              rows[i].ttl_ms);
        if (fixture_apply(*state, &command) != rows[i].error) {
            fail_msg("%s", rows[i].name);
        }
    }
    assert_int_equal(audited_count(*state, "status.reported"), 2);
    details = audited_details(*state, "status.reported");
    assert_true(json_is_string(json_object_get(details, "repository")));
    assert_string_equal(json_string_value(json_object_get(details, "repository")), WEB);
    json_decref(details);
}

/* --- images in a stage ------------------------------------------------------------------------ */

#define BY_SCAN SIGNED("scan", "scan", "")

/* Writes the result, the ids of the evidence gates, and those that do not pass. */
static void describe_regate(struct catalog_fixture *fixture, struct buffer *out)
{
    static const char *const results[] = {"unchecked", "pass", "unknown", "fail"};
    const struct digest digest = digest_of_text("web");
    struct catalog_txn txn;
    struct regate image = {
        .txn = &txn, .repository = text_of(WEB), .digest = &digest, .now_ms = fixture->time_ms};
    json_t *refusals = json_array(), *ids;
    struct pipeline *pipeline;

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(policy_load(&txn, text_of("shop"), &pipeline, NULL), OK);
    image.stage = pipeline_stage(pipeline, text_of("prod"));
    ids = regate_ids_json(image.stage);
    assert_int_equal(regate_has_gates(image.stage), json_array_size(ids) > 0);
    buffer_append_string(out, results[regate_decide(&image, refusals)]);
    for (size_t i = 0; i < json_array_size(ids); i++) {
        buffer_print(out, " %s", json_string_value(json_array_get(ids, i)));
    }
    for (size_t i = 0; i < json_array_size(refusals); i++) {
        const char *id, *result;

        assert_int_equal(
            json_unpack(json_array_get(refusals, i), "{s:s, s:s}", "id", &id, "result", &result),
            0);
        buffer_print(out, ", %s: %s", id, result);
    }
    json_decref(ids);
    json_decref(refusals);
    pipeline_release(pipeline);
    catalog_read_end(&txn);
}

static void test_regate__has_the_worst_result_of_the_evidence_gates(void **state)
{
    static const struct {
        const char *gates, *answer;
    } rows[] = {
        {PEOPLE, "unchecked"},
        {PEOPLE "," BY_CI, "pass ci"},
        {BY_CI "," PEOPLE, "pass ci"},
        {BY_CI "," BY_SCAN, "fail ci scan, scan: fail"},
        {BY_SCAN "," BY_CI, "fail scan ci, scan: fail"},
        {SIGNED("scan", "scan", ",\"mode\":\"warn\""), "pass scan, scan: warn"},
        {ANY(PEOPLE "," BY_CI), "pass any"},
        {ANY(BY_SCAN "," BY_CI), "pass any"},
        {ANY(BY_SCAN "," SIGNED("again", "scan", "")), "fail any, any: fail"},
        /* People might still let the image through. */
        {ANY(BY_SCAN "," PEOPLE), "unknown any, any: unknown"},
    };
    struct catalog_fixture *fixture = *state;
    const struct digest image = fixture_image(fixture, WEB, "web", "1.0");

    guard(fixture, BY_CI);
    attach(fixture, "signature", &image, "ci", "", "{}");
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct buffer answer;

        buffer_init(&answer, 256);
        guard(fixture, rows[i].gates);
        describe_regate(fixture, &answer);
        if (strcmp(buffer_string(&answer), rows[i].answer) != 0) {
            fail_msg("%s gives \"%s\"", rows[i].gates, buffer_string(&answer));
        }
        buffer_release(&answer);
    }
}

#define SHOP_TEST(name) cmocka_unit_test_setup_teardown(name, shop_setup, shop_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        SHOP_TEST(test_tasks__have_all_evidence_of_all_images),
        SHOP_TEST(test_tasks__have_each_platform_once_and_no_attestation),
        SHOP_TEST(test_tasks__have_each_chart_if_a_gate_may_judge_it),
        SHOP_TEST(test_tasks__have_the_excerpts_of_any_gate_or_part),
        SHOP_TEST(test_tasks__have_no_excerpts_for_a_gate_that_a_rollback_skips),
        SHOP_TEST(test_tasks__end_at_their_limit),
        SHOP_TEST(test_keys__of_a_push_are_found_after_the_pipeline_is_renamed),
        SHOP_TEST(test_record__keeps_each_fact_and_each_refusal),
        SHOP_TEST(test_record__is_refused_if_any_fact_is_about_another_image),
        SHOP_TEST(test_record__of_a_check_must_be_well_formed),
        SHOP_TEST(test_regate__has_the_worst_result_of_the_evidence_gates),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
