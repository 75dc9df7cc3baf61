/* Every type of gate in its shortest form, with the worst images that its author expects it to
 * stop. Each case commits a real promotion (tests/lib/gate_trial.h), and a good image is the
 * control. The trial's pipeline has several keys, so a gate about evidence must name its own.
 *
 * For a new type of gate, choose the cases from its name and its YAML, before you read its code. */

#include "base/json.h"
#include "promotion/evaluation/evidence_record.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/facts.h"
#include "promotion/gates/gate_kinds.h"
#include "promotion/record/signed_results.h"
#include "store/catalog/content/artifact_kind.h"
#include "tests/lib/gate_query.h"
#include "tests/lib/gate_trial.h"
#include "tests/lib/site_fixture.h"

constexpr uint64_t DAY_MS = 24 * HOUR_MS;
constexpr int WORST_MAX = 4;
constexpr int THIRD_NODE = 3;

struct worst {
    const char *name, *layout, *code;
    struct trial_facts facts; /* The facts of "b" in the layout. */
};

struct row {
    const char *type;
    const char *settings; /* With ' in place of ". */
    struct trial_facts good;
    struct worst worst[WORST_MAX];
};

/* --- steps that rows take --------------------------------------------------------------------- */

static void wait_90_days(struct catalog_fixture *fixture, const struct trial_image *)
{
    fixture->time_ms += 90 * DAY_MS;
}

/* The clock begins on Thursday, 1 January 1970, and a trial commits two hours later. */
static void go_to_thursday_noon(struct catalog_fixture *fixture)
{
    fixture->time_ms += 10 * HOUR_MS;
}

static void go_to_saturday_noon(struct catalog_fixture *fixture)
{
    fixture->time_ms += 2 * DAY_MS + 10 * HOUR_MS;
}

static void go_to_april(struct catalog_fixture *fixture)
{
    fixture->time_ms += 90 * DAY_MS;
}

static void let_alice_promote(struct catalog_fixture *fixture)
{
    shop_user(fixture, "alice", "**", ACTION_PULL | ACTION_PROMOTE | ACTION_APPROVE);
}

static void reject(struct catalog_fixture *fixture, const struct trial_image *)
{
    assert_int_equal(shop_decide(fixture, "bob", TRIAL_PROMOTION, false).status, OK);
}

static void push_debian(struct catalog_fixture *fixture)
{
    (void)query_push(fixture,
                     (struct query_manifest){"debian", "base/debian", "12", .layers = "d"});
}

static void read_chart(struct catalog_fixture *fixture, const struct trial_image *image)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_subcharts_record(&command, &id, text_of("caisson"), text_of("shop"), &image->digest,
                             text_of("{\"subcharts\": []}"), EVIDENCE_VERIFIER_REVISION);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static void drill(struct catalog_fixture *fixture)
{
    shop_record_drill(fixture, "kill-leader", "pause", true);
}

static void drill_without_proof(struct catalog_fixture *fixture)
{
    shop_record_drill(fixture, "kill-leader", "pause", false);
}

static void add_node(struct catalog_fixture *fixture)
{
    site_join(fixture, THIRD_NODE, (struct label_change){.weight = 0});
}

static void copy_all(struct catalog_fixture *fixture, const struct trial_image *image)
{
    site_hold(fixture, THIRD_NODE, &image->digest, true);
    for (size_t i = 0; i < image->n_blobs; i++) {
        site_hold(fixture, THIRD_NODE, &image->blobs[i], true);
    }
}

static void copy_all_but_a_layer(struct catalog_fixture *fixture, const struct trial_image *image)
{
    copy_all(fixture, image);
    site_hold(fixture, THIRD_NODE, &image->blobs[image->n_blobs - 1], false);
}

static void release_version_2(struct catalog_fixture *fixture)
{
    (void)query_push(fixture, (struct query_manifest){"later", .tag = "2.0.0"});
    query_promote(fixture, (struct query){{QUERY_WEB ":2.0.0"}});
}

/* --- the table -------------------------------------------------------------------------------- */

/* clang-format off */
#define JSON(...) "{" #__VA_ARGS__ "}" /* The text of an object with these members. */

#define SLSA   "https://slsa.dev/provenance/v1"
#define SPDX   "https://spdx.dev/Document"
#define TESTS  PREDICATE_TEST_RESULT
#define REVIEW PREDICATE_HUMAN_REVIEW
#define VULNS  "https://in-toto.io/attestation/vulns/v0.2"

#define BY(signer, type, ...) {signer, type, JSON(__VA_ARGS__)}
#define SIGNED(...) {.evidence = {BY(__VA_ARGS__)}}
#define SBOM(signer, package) BY(signer, SPDX, "format": "spdx", "packages": [package], "licenses": {})
#define SCAN(...) BY("ci", VULNS, "scanner": "trivy", "vulnerabilities": {__VA_ARGS__})
#define CRITICAL SCAN("critical": {"unfixable": ["CVE-2026-1111 a"]})
#define PASSED_VSA BY("ci", EVIDENCE_VSA, "verifier": "v")
#define FAILED_VSA {"ci", EVIDENCE_VSA, "{\"failed\":true,\"verifier\":\"v\"}"}
#define CHART(text) {.artifact_type = ARTIFACT_CHART, .before_request = read_chart, .annotations = text}
#define E2E(reporter, state) {reporter, "e2e", state}

static const struct row rows[] = {
    {"age", "'maxAge':'30d'", {}, {
        {"it was pushed months ago", "b", "IMAGE_TOO_OLD", {.before_request = wait_90_days}}}},
    {"age", "'minAge':'1h'", {.is_old = true}, {
        {"it was just pushed", "b", "IMAGE_TOO_YOUNG"}}},
    {"annotations", "'require':{'team':'*'}", {.annotations = JSON("team": "shop")}, {
        {"it has only another one", "b", "ANNOTATION_MISSING", {.annotations = JSON("teams": "shop")}},
        {"its value is empty", "b", "ANNOTATION_MISSING", {.annotations = JSON("team": "")}},
        {"only one platform has it", "-(gb)", "ANNOTATION_MISSING"}}},
    {"any", "'gates':[{'id':'a','type':'signature','keys':['ci']},{'id':'b','type':'size','maxImage':'2kB'}]", {}, {
        {"it passes neither", "b", "SIGNATURE_MISSING", {.is_large = true}}}},
    {"approvals", "'rules':[{}]", {.approvers = {"alice"}}, {
        {"the requester approves", "b", "APPROVALS_MISSING",
         {.prepare = let_alice_promote, .requester = "alice", .approvers = {"alice"}}},
        {"the builder approves", "b", "APPROVALS_MISSING", {.pusher = "alice", .approvers = {"alice"}}},
        {"one approves and one rejects", "b", "REJECTED", {.approvers = {"alice"}, .before_commit = reject}}}},
    {"attestation", "'signers':['ci'],'predicateType':'t'", SIGNED("ci", "t", "predicate": {}), {
        {"it is of another type", "b", "ATTESTATION_MISSING", SIGNED("ci", "t2", "predicate": {})},
        {"a stranger signed it", "b", "ATTESTATION_MISSING", SIGNED("guest", "t", "predicate": {})}}},
    {"base-image", "'bases':['base/debian']", {.prepare = push_debian, .base = "d"}, {
        {"it only claims the base", "b", "BASE_UNKNOWN",
         {.prepare = push_debian, .base = "u", .annotations = JSON("org.opencontainers.image.base.name": "base/debian:12")}},
        {"one platform has another base", "g(gb)", "BASE_UNKNOWN", {.prepare = push_debian, .base = "u"}}}},
    {"chart-images", "", CHART(JSON("images": "- image: dev/shop/web:1.0.0")), {
        {"its image is not in the stage", "b", "CHART_IMAGE_MISSING", CHART(JSON("images": "- image: dev/shop/api:1.0.0"))},
        {"its image is from outside", "b", "CHART_IMAGE_FOREIGN", CHART(JSON("images": "- image: redis"))},
        {"it declares no images", "b", "CHART_IMAGES_UNDECLARED", CHART(NULL)}}},
    {"checklist", "'questions':[{'id':'why'},{'id':'ticket'}]", {.answers = JSON("why": "a fix", "ticket": "7")}, {
        {"nothing is answered", "b", "ANSWER_MISSING"},
        {"one answer is missing", "b", "ANSWER_MISSING", {.answers = JSON("why": "a fix")}},
        {"one answer is blank", "b", "ANSWER_DENIED", {.answers = JSON("why": "a fix", "ticket": " ")}}}},
    {"drill", "'kinds':['kill-leader'],'maxAge':'7d'", {.prepare = drill}, {
        {"there was none", "b", "DRILL_MISSING"},
        {"it proved nothing", "b", "DRILL_UNPROVEN", {.prepare = drill_without_proof}},
        {"it was months ago", "b", "DRILL_TOO_OLD", {.prepare = drill, .before_request = wait_90_days}}}},
    {"human-review", "'signers':['ci','qa']", SIGNED("qa", REVIEW, "result": "pass"), {
        {"it was rejected", "b", "REVIEW_REJECTED", SIGNED("qa", REVIEW, "result": "fail")},
        {"one rejects, and then another accepts", "b", "REVIEW_REJECTED",
         {.evidence = {BY("qa", REVIEW, "result": "fail"), BY("ci", REVIEW, "result": "pass")}}}}},
    {"origin", "'issuer':'github'", {.job = JSON("issuer": "github")}, {
        {"a person pushed it", "b", "ORIGIN_MISSING", {.pusher = "eve"}},
        {"a person pushed one platform", "g(gb)", "ORIGIN_MISSING", {.pusher = "eve"}},
        {"a job of another system pushed it", "b", "ORIGIN_DENIED", {.job = JSON("issuer": "gitlab")}}}},
    {"provenance", "'signers':['ci']", SIGNED("ci", SLSA, "builder": "runner"), {
        {"it has only a signature", "b", "PROVENANCE_MISSING", {.evidence = {{"ci", "", "{}"}}}},
        {"a stranger signed it", "b", "PROVENANCE_MISSING", SIGNED("guest", SLSA, "builder": "runner")}}},
    {"replicated", "'nodes':3", {.prepare = add_node, .before_request = copy_all}, {
        {"one layer of one platform lacks a copy", "g(gb)", "REPLICAS_MISSING",
         {.prepare = add_node, .before_request = copy_all_but_a_layer}}}},
    {"sbom", "'signers':['ci']", {.evidence = {SBOM("ci", "a")}}, {
        {"it has none", "b", "SBOM_MISSING"},
        {"only one platform has one", "-(gb)", "SBOM_MISSING"}}},
    {"sbom", "'signers':['ci'],'denyPackages':[{'purl':'pkg:npm/x'}]", {.evidence = {SBOM("ci", "a")}}, {
        {"a second SBOM leaves the package out", "b", "PACKAGE_DENIED",
         {.evidence = {SBOM("ci", "pkg:npm/x@1"), SBOM("ci", "a")}}},
        {"one platform has the package", "g(gb)", "PACKAGE_DENIED", {.evidence = {SBOM("ci", "pkg:npm/x@1")}}}}},
    {"shape", "'platforms':{'require':['linux/amd64','linux/arm64']}", {}, {
        {"one platform is missing", "g(gb)", "PLATFORM_MISSING", {.platform = "linux/arm/v7"}},
        {"it is a single image", "b", "PLATFORM_MISSING"}}},
    {"signature", "'keys':['ci']", {.evidence = {{"ci", "", "{}"}}}, {
        {"it is unsigned", "b", "SIGNATURE_MISSING"},
        {"a stranger signed it", "b", "SIGNATURE_MISSING", {.evidence = {{"guest", "", "{}"}}}},
        {"only another image is signed", "g b", "SIGNATURE_MISSING"},
        {"only one platform is signed", "-(gb)", "SIGNATURE_MISSING"}}},
    {"size", "'maxImage':'2kB'", {}, {
        {"one platform is huge", "g(gb)", "IMAGE_TOO_LARGE", {.is_large = true}}}},
    {"soak", "'min':'1h'", {.is_old = true}, {
        {"it has just arrived", "b", "SOAK_TOO_SHORT"},
        {"only its platforms have soaked", "b(gg)", "SOAK_TOO_SHORT"}}},
    {"status", "'contexts':[{'name':'e2e','reporter':'ci'}]", {.checks = {E2E("ci", STATUS_SUCCESS)}}, {
        {"one platform failed", "g(gb)", "STATUS_FAILED", {.checks = {E2E("ci", STATUS_FAILURE)}}},
        {"it passed, and then failed", "b", "STATUS_FAILED", {.checks = {E2E("ci", STATUS_SUCCESS), E2E("ci", STATUS_FAILURE)}}},
        {"only another check passed", "b", "STATUS_MISSING", {.checks = {{"ci", "lint", STATUS_SUCCESS}}}}}},
    {"test-result", "'signers':['ci']", SIGNED("ci", TESTS, "result": "PASSED"), {
        {"it failed", "b", "TESTS_FAILED", SIGNED("ci", TESTS, "result": "FAILED")},
        {"it passed with a failed test", "b", "TESTS_FAILED", SIGNED("ci", TESTS, "result": "PASSED", "failedTests": ["login"])},
        {"one platform failed", "g(gb)", "TESTS_FAILED", SIGNED("ci", TESTS, "result": "FAILED")}}},
    {"version", "", {.prepare = release_version_2, .tag = "2.0.1"}, {
        {"it is a downgrade", "b", "VERSION_NOT_LATER", {.prepare = release_version_2, .tag = "1.9.9"}},
        {"it is a candidate for the released version", "b", "VERSION_NOT_LATER", {.prepare = release_version_2, .tag = "2.0.0-rc.1"}},
        {"it has no version", "b", "VERSION_MISSING", {.tag = "nightly"}}}},
    {"vsa", "'signers':['ci']", {.evidence = {PASSED_VSA}}, {
        {"one platform failed", "g(gb)", "VSA_REVOKED", {.evidence = {FAILED_VSA}}},
        {"it passed, and then failed", "b", "VSA_REVOKED", {.evidence = {PASSED_VSA, FAILED_VSA}}},
        {"a stranger signed it", "b", "VSA_MISSING", SIGNED("guest", EVIDENCE_VSA, "verifier": "v")}}},
    {"vulnerabilities", "'signers':['ci'],'max':{'high':0}", {.evidence = {SCAN()}}, {
        {"it has a critical one", "b", "VULNERABILITY_THRESHOLD", {.evidence = {CRITICAL}}},
        {"one platform has a critical one", "g(gb)", "VULNERABILITY_THRESHOLD", {.evidence = {CRITICAL}}},
        {"one platform was not scanned", "g(gb)", "SCAN_MISSING"},
        {"it was scanned months ago", "b", "SCAN_OUTDATED",
         {.prepare = go_to_april, .evidence = {BY("ci", VULNS, "scanner": "trivy", "time": "1970-01-01T00:00:01Z", "vulnerabilities": {})}}}}},
    {"webhook", "'url':'https://gates.example','secret':'s'", {.webhook = WEBHOOK_APPROVED}, {
        {"the service rejects", "b", "WEBHOOK_REJECTED", {.webhook = WEBHOOK_REJECTED}},
        {"the service never answers", "b", "WEBHOOK_WAITING"},
        {"the service is broken", "b", "WEBHOOK_FAILED", {.webhook = WEBHOOK_FAILED}}}},
    {"window", "'offset':'+00:00','allow':[{'days':['mon','tue','wed','thu','fri'],'from':'09:00','to':'17:00'}]",
     {.prepare = go_to_thursday_noon}, {
        {"it is night", "b", "WINDOW_CLOSED"},
        {"it is the weekend", "b", "WINDOW_CLOSED", {.prepare = go_to_saturday_noon}}}},
};
/* clang-format on */

/* Returns false, and says why, if the promotion does not end with the code; "": it commits. */
static bool ends_as_expected(const struct row *row, const struct worst *one)
{
    struct trial_result result;
    char text[512];
    json_t *stage;
    bool is_right;

    snprintf(text, sizeof text, "{'gates':[{'id':'g','type':'%s'%s%s}]}", row->type,
             row->settings[0] != '\0' ? "," : "", row->settings);
    stage = quoted_json(text);
    result = gate_trial(stage, false, one->layout, &row->good, &one->facts);
    json_decref(stage);
    is_right = strcmp(result.code, one->code) == 0 &&
               (one->code[0] == '\0' ? result.is_committed && result.has_everything
                                     : !result.is_committed && result.is_unchanged);
    if (!is_right) {
        print_error("%s, if %s: \"%s\" instead of \"%s\": %s\n", row->type, one->name, result.code,
                    one->code, result.text);
    }
    return is_right;
}

static void test_shortest_form__passes_a_good_image(void **)
{
    size_t n_wrong = 0;

    for (const struct row *row = rows; row < rows + COUNT(rows); row++) {
        n_wrong += !ends_as_expected(row, &(struct worst){"all is well", "g(gg)", ""});
    }
    assert_int_equal(n_wrong, 0);
}

static void test_shortest_form__stops_the_worst_images(void **)
{
    size_t n_wrong = 0;

    for (const struct row *row = rows; row < rows + COUNT(rows); row++) {
        assert_non_null(row->worst[0].name);
        for (size_t i = 0; i < WORST_MAX && row->worst[i].name != NULL; i++) {
            assert_string_not_equal(row->worst[i].code, "");
            n_wrong += !ends_as_expected(row, &row->worst[i]);
        }
    }
    assert_int_equal(n_wrong, 0);
}

static void test_table__has_every_type_of_gate(void **)
{
    const char *const *members;
    const char *type;

    for (size_t i = 0; (type = gate_type_at(i, &members)) != NULL; i++) {
        size_t k = 0;

        while (k < COUNT(rows) && strcmp(rows[k].type, type) != 0) {
            k++;
        }
        if (k == COUNT(rows)) {
            fail_msg("the gate type %s has no row", type);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_table__has_every_type_of_gate),
        cmocka_unit_test(test_shortest_form__passes_a_good_image),
        cmocka_unit_test(test_shortest_form__stops_the_worst_images),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
