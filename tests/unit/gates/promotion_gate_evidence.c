/* Every type of gate with missing, stale, partial, truncated and unreadable evidence: none of these
 * lets a promotion through. Each row also passes with good evidence, so that no case is refused for
 * a mistake in its settings. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "promotion/gates/gate_kinds.h"
#include "store/catalog/content/artifact_kind.h"
#include "store/catalog/origins.h"
#include "tests/lib/gate_fixture.h"
#include "tests/lib/registry_scan_fixture.h"

#define WEB "dev/shop/web"

struct row;

/* One catalog, in which the promotion "A" of WEB:1.0 is requested and committed. */
struct trial {
    struct catalog_fixture fixture;
    const struct row *row;
    const char *answers, *tag; /* The request's answers (NULL: none) and tag (NULL: 1.0). */
    bool is_requested;
    enum error status; /* The result of the request. */
};

enum flaw { MISSING, STALE, PARTIAL, TRUNCATED, UNREADABLE, FLAWS };

struct cell {
    void (*arrange)(struct trial *trial); /* NULL: the flaw cannot occur, and code says why. */
    const char *code;
};

struct row {
    const char *type, *settings;
    void (*good)(struct trial *trial);
    struct cell cells[FLAWS];
    /* The predicate type of good signed evidence, and the members of its details. */
    const char *predicate_type, *members;
};

/* --- images and requests ---------------------------------------------------------------------- */

static void request(struct trial *trial)
{
    struct promotion_request_item item = {.source = text_of(WEB),
                                          .tag = text_of(trial->tag != NULL ? trial->tag : "1.0")};
    struct promotion_request asked = {.pipeline = text_of("shop"),
                                      .to = text_of("prod"),
                                      .answers = text_of(trial->answers ? trial->answers : ""),
                                      .items = &item,
                                      .n_items = 1};
    struct command_id id = fixture_id(&trial->fixture);
    struct buffer command = fixture_command();
    struct digest hash = digest_of_text("request");
    char memory[PROMOTION_ID_SIZE + 1];

    command_promotion_create(&command, &id, text_of("ci"), shop_id("A", memory), &asked,
                             text_of(""), &hash);
    trial->status = shop_result_of(&trial->fixture, &command).status;
    trial->is_requested = true;
}

static struct digest image(struct trial *trial)
{
    return runnable_image(&trial->fixture, WEB, "web", "1.0");
}

static void bare(struct trial *trial)
{
    (void)image(trial);
}

static void let_hours_pass(struct trial *trial)
{
    trial->fixture.time_ms += 2 * HOUR_MS;
}

/* The manifest of WEB:1.0, with what the caller has set in put. by_job: a job pushes it. */
static void push(struct trial *trial, struct manifest_put *put, bool by_job)
{
    json_t *claims = json_pack("{s:s}", "issuer", "github");
    struct buffer command = fixture_command(), origin = fixture_command();
    struct command_id id = fixture_id(&trial->fixture);
    struct bytes tag = text_of("1.0");

    put->tags = &tag;
    put->n_tags = 1;
    command_manifest_put(&command, &id, text_of("ci"), put);
    put->tags = NULL;
    if (by_job) {
        origin_pack(&origin, claims, text_of("web-ci"));
        command_add_origin(&command, buffer_view(&origin));
    }
    assert_int_equal(fixture_apply(&trial->fixture, &command), OK);
    buffer_release(&origin);
    json_decref(claims);
}

/* An index of the manifest "web" and one more. */
static void push_index(struct trial *trial, const char *other, bool by_job)
{
    struct reference children[] = {
        {REFERENCE_MANIFEST, digest_of_text("web"), 3, false, "linux/amd64"},
        {REFERENCE_MANIFEST, digest_of_text(other), strlen(other), false, "linux/arm64"}};
    struct manifest_put put = fixture_put_of(WEB, "index");

    put.media_type = text_of(INDEX_TYPE);
    put.references = children;
    put.n_references = 2;
    put.allow_missing = true;
    push(trial, &put, by_job);
}

/* What the row arranges for a pass, but only for one of two platforms. */
static void one_platform(struct trial *trial)
{
    trial->row->good(trial);
    (void)fixture_image(&trial->fixture, WEB, "arm", NULL);
    push_index(trial, "arm", true);
}

static void absent_platform(struct trial *trial)
{
    trial->row->good(trial);
    push_index(trial, "absent", true);
}

static void attestation_alone(struct trial *trial)
{
    struct reference child = {REFERENCE_MANIFEST, fixture_image(&trial->fixture, WEB, "kit", NULL),
                              3, false, "unknown/unknown"};
    struct manifest_put put = fixture_put_of(WEB, "index");

    put.media_type = text_of(INDEX_TYPE);
    put.references = &child;
    put.n_references = 1;
    push(trial, &put, false);
}

static void aged(struct trial *trial)
{
    trial->row->good(trial);
    let_hours_pass(trial);
}

/* --- signed evidence -------------------------------------------------------------------------- */

/* Its signer's clock is far ahead, which must not keep it fresh. */
static void attested(struct trial *trial)
{
    struct digest subject = image(trial);
    char details[512];

    snprintf(details, sizeof details, "{\"time\":\"2100-01-01T00:00:00Z\",%s}",
             trial->row->members);
    attach(&trial->fixture, "evidence", &subject, "ci", trial->row->predicate_type, details);
}

static void cut(struct trial *trial)
{
    struct digest subject = image(trial);

    attach(&trial->fixture, "evidence", &subject, "ci", trial->row->predicate_type,
           "{\"truncated\":true}");
}

static void refused(struct trial *trial)
{
    struct digest subject = image(trial);

    attach(&trial->fixture, "evidence", &subject, NULL, trial->row->predicate_type, "{}");
}

/* --- the registry's scanner ------------------------------------------------------------------- */

static void scanned_as(struct trial *trial, const char *details)
{
    struct digest subject = image(trial);

    request(trial);
    scanner_find(&trial->fixture, &subject, details);
}

static void scanned(struct trial *trial)
{
    scanned_as(trial, HIGH(""));
}

static void scanned_days_ago(struct trial *trial)
{
    scanned(trial);
    trial->fixture.time_ms += 100 * HOUR_MS;
}

static void scanned_in_part(struct trial *trial)
{
    scanned_as(trial, "{\"scanner\":\"trivy\",\"vulnerabilities\":{},"
                      "\"incomplete\":[{\"reason\":\"unidentified_archives\"}]}");
}

static void scan_cut(struct trial *trial)
{
    scanned_as(trial, "{\"scanner\":\"trivy\",\"incomplete\":[],\"truncated\":true}");
}

static void scan_failed(struct trial *trial)
{
    struct digest subject = image(trial);

    request(trial);
    scanner_give_up(&trial->fixture, &subject, "a layer is no archive");
}

/* --- people and other systems ----------------------------------------------------------------- */

static void approved_by_one(struct trial *trial)
{
    bare(trial);
    request(trial);
    assert_int_equal(shop_decide(&trial->fixture, "alice", "A", true).status, OK);
}

static void approved(struct trial *trial)
{
    approved_by_one(trial);
    assert_int_equal(shop_decide(&trial->fixture, "bob", "A", true).status, OK);
}

static void answered_as(struct trial *trial, const char *answers)
{
    bare(trial);
    trial->answers = answers;
}

static void answered(struct trial *trial)
{
    answered_as(trial, "{\"a\":\"CHG-1\",\"b\":\"yes\"}");
}

static void answered_in_part(struct trial *trial)
{
    answered_as(trial, "{\"a\":\"CHG-1\"}");
}

static void answer_cut(struct trial *trial)
{
    answered_as(trial, "{\"a\":\"CHG-\",\"b\":\"yes\"}");
}

static void answers_unreadable(struct trial *trial)
{
    answered_as(trial, "{\"a\":1,\"b\":true}");
}

static void report_check(struct trial *trial, const char *context)
{
    struct digest subject = image(trial);

    shop_report_check(&trial->fixture, "eve", &subject, context, STATUS_SUCCESS);
}

static void checked_in_part(struct trial *trial)
{
    report_check(trial, "a");
}

static void checked(struct trial *trial)
{
    report_check(trial, "a");
    report_check(trial, "b");
}

static void hook_answers(struct trial *trial, enum webhook_answer_state state)
{
    bare(trial);
    request(trial);
    shop_answer_webhook(&trial->fixture, "A", "g", state);
}

static void hook_approved(struct trial *trial)
{
    hook_answers(trial, WEBHOOK_APPROVED);
}

static void hook_asked(struct trial *trial)
{
    hook_answers(trial, WEBHOOK_ASKED);
}

static void hook_failed(struct trial *trial)
{
    hook_answers(trial, WEBHOOK_FAILED);
}

/* --- the image, and the cluster --------------------------------------------------------------- */

static void annotated_as(struct trial *trial, const char *annotations, bool by_job)
{
    struct manifest_put put = fixture_put_of(WEB, "web");

    put.annotations = text_of(annotations);
    push(trial, &put, by_job);
}

static void annotated(struct trial *trial)
{
    annotated_as(trial, "{\"team\":\"shop\"}", false);
}

static void annotations_cut(struct trial *trial)
{
    annotated_as(trial, ANNOTATIONS_LEFT_OUT, false);
}

static void annotations_unreadable(struct trial *trial)
{
    annotated_as(trial, "{\"debug\":", false);
}

static void pushed_by_job(struct trial *trial)
{
    annotated_as(trial, "", true);
}

static void chart_as(struct trial *trial, const char *annotations)
{
    struct manifest_put put = fixture_put_of(WEB, "web");

    put.artifact_type = text_of(ARTIFACT_CHART);
    put.annotations = text_of(annotations);
    push(trial, &put, false);
}

/* The promotion has only one artifact, so the chart declares itself. */
static void chart_complete(struct trial *trial)
{
    chart_as(trial, "{\"images\":\"- image: " WEB ":1.0\"}");
}

static void chart_in_part(struct trial *trial)
{
    chart_as(trial, "{\"images\":\"- image: " WEB ":1.0\\n- image: " WEB ":2.0\"}");
}

static void chart_bare(struct trial *trial)
{
    chart_as(trial, "");
}

static void chart_cut(struct trial *trial)
{
    chart_as(trial, ANNOTATIONS_LEFT_OUT);
}

static void chart_unreadable(struct trial *trial)
{
    chart_as(trial, "{\"images\":\"- image: " WEB ":1.0\\n- name: api\"}");
}

static void based(struct trial *trial)
{
    (void)runnable_image(&trial->fixture, "base/debian", "debian", "12");
    bare(trial);
}

static void base_replaced(struct trial *trial)
{
    based(trial);
    (void)fixture_image(&trial->fixture, "base/debian", "newer", "12");
    let_hours_pass(trial);
}

static void soaked(struct trial *trial)
{
    bare(trial);
    let_hours_pass(trial);
}

static void soaked_with_a_break(struct trial *trial)
{
    soaked(trial);
    (void)fixture_image(&trial->fixture, WEB, "other", "1.0");
    bare(trial);
}

static void replaced_after_soaking(struct trial *trial)
{
    soaked(trial);
    request(trial);
    (void)fixture_image(&trial->fixture, WEB, "other", "1.0");
}

static void tagged(struct trial *trial, const char *tag)
{
    (void)runnable_image(&trial->fixture, WEB, tag, tag);
    trial->tag = tag;
}

static void versioned(struct trial *trial)
{
    tagged(trial, "1.2.3");
}

static void unversioned(struct trial *trial)
{
    tagged(trial, "latest");
}

static void version_unreadable(struct trial *trial)
{
    tagged(trial, "1.2.x");
}

static void version_passed(struct trial *trial)
{
    tagged(trial, "2.0.0");
    assert_int_equal(shop_create(&trial->fixture, "B", "prod", WEB, "2.0.0").status, OK);
    assert_int_equal(shop_commit(&trial->fixture, "B").status, OK);
    versioned(trial);
}

static void guard_with(struct trial *trial, const char *settings)
{
    char gate[1024];

    snprintf(gate, sizeof gate, "{\"id\":\"g\",\"type\":\"%s\",%s}", trial->row->type, settings);
    assert_int_equal(evidence_guard(&trial->fixture, SCANNER_KEYS, gate), OK);
}

static void never_rehashed(struct trial *trial)
{
    bare(trial);
    guard_with(trial, "\"nodes\":2,\"verify\":\"rehash\"");
}

static void on_two_of_three(struct trial *trial)
{
    bare(trial);
    guard_with(trial, "\"nodes\":3");
}

static void drilled_as(struct trial *trial, const char *kind, const char *other, bool is_proven)
{
    shop_record_drill(&trial->fixture, kind, other, is_proven);
    bare(trial);
}

static void drilled(struct trial *trial)
{
    drilled_as(trial, "pause", "handover", true);
}

static void drilled_in_part(struct trial *trial)
{
    drilled_as(trial, "pause", "pause", true);
}

static void drilled_without_proof(struct trial *trial)
{
    drilled_as(trial, "pause", "handover", false);
}

/* --- the table -------------------------------------------------------------------------------- */

#define NOT_PLANNED "the request is refused"
#define HOUR        "\"maxAge\":\"1h\""
#define VULNS       "https://in-toto.io/attestation/vulns/v0.2"

/* clang-format off */
#define WHOLE     {NULL, "a command stores it whole, or is refused"}
#define COMPUTED  {NULL, "it is computed from the catalog at the commit"}
#define IMMUTABLE {NULL, "it is a fact about a digest, which does not age"}
#define SIGNED(missing, stale, truncated) attested, {{bare, missing}, {aged, stale}, \
    {one_platform, missing}, {cut, truncated}, {refused, missing}}

static const struct row rows[] = {
    {"age", HOUR, bare, {COMPUTED, {aged, "IMAGE_TOO_OLD"}, {absent_platform, NOT_PLANNED}, WHOLE, WHOLE}},
    {"annotations", "\"require\":{\"team\":\"*\"}", annotated,
     {{bare, "ANNOTATION_MISSING"}, IMMUTABLE, {one_platform, "ANNOTATION_MISSING"},
      {annotations_cut, "ANNOTATION_MISSING"}, {annotations_unreadable, "ANNOTATION_MISSING"}}},
    {"annotations", "\"deny\":{\"debug\":\"*\"}", annotated,
     {{NULL, "no annotation is what it wants"}, IMMUTABLE, {absent_platform, NOT_PLANNED},
      {annotations_cut, "ANNOTATION_DENIED"}, {annotations_unreadable, "ANNOTATION_DENIED"}}},
    {"any", "\"gates\":[{\"id\":\"a\",\"type\":\"attestation\",\"predicateType\":\"t\"," HOUR
     ",\"conditions\":[{\"pointer\":\"/n\",\"op\":\"!=\",\"value\":0}]},{\"id\":\"b\",\"type\":\"signature\"}]",
     SIGNED("ATTESTATION_MISSING", "ATTESTATION_MISSING", "ATTESTATION_DENIED"), "t", "\"predicate\":{\"n\":1}"},
    {"approvals", "\"rules\":[{\"min\":2}],\"expire\":\"1h\"", approved,
     {{bare, "APPROVALS_MISSING"}, {aged, "APPROVALS_MISSING"}, {approved_by_one, "APPROVALS_MISSING"}, WHOLE, WHOLE}},
    {"attestation", HOUR ",\"predicateType\":\"t\",\"conditions\":[{\"pointer\":\"/n\",\"op\":\"exists\",\"value\":false}]",
     SIGNED("ATTESTATION_MISSING", "ATTESTATION_MISSING", "ATTESTATION_DENIED"), "t", "\"predicate\":{}"},
    {"base-image", HOUR ",\"bases\":[\"base/debian\"]", based,
     {{attestation_alone, "BASE_UNKNOWN"}, {base_replaced, "BASE_OUTDATED"}, {one_platform, "BASE_UNKNOWN"}, WHOLE, WHOLE}},
    {"chart-images", "\"allowEmpty\":true", chart_complete,
     {{chart_bare, "CHART_IMAGES_UNDECLARED"}, COMPUTED, {chart_in_part, "CHART_IMAGE_MISSING"},
      {chart_cut, "CHART_IMAGES_UNREADABLE"}, {chart_unreadable, "CHART_IMAGES_UNREADABLE"}}},
    {"checklist", "\"questions\":[{\"id\":\"a\",\"text\":\"?\",\"answer\":\"CHG-#\"},{\"id\":\"b\",\"text\":\"?\"}]", answered,
     {{bare, "ANSWER_MISSING"}, {NULL, "answers belong to one request"}, {answered_in_part, "ANSWER_MISSING"},
      {answer_cut, "ANSWER_DENIED"}, {answers_unreadable, "ANSWER_MISSING"}}},
    {"drill", HOUR ",\"kinds\":[\"pause\",\"handover\"]", drilled,
     {{bare, "DRILL_MISSING"}, {aged, "DRILL_TOO_OLD"}, {drilled_in_part, "DRILL_MISSING"},
      {drilled_without_proof, "DRILL_UNPROVEN"}, WHOLE}},
    {"human-review", HOUR, SIGNED("REVIEW_MISSING", "REVIEW_MISSING", "REVIEW_REJECTED"),
     "https://in-toto.io/attestation/human-review/v0.1", "\"result\":\"pass\""},
    {"origin", "\"issuer\":\"github\"", pushed_by_job,
     {{bare, "ORIGIN_MISSING"}, IMMUTABLE, {one_platform, "ORIGIN_MISSING"}, WHOLE, WHOLE}},
    {"provenance", HOUR, SIGNED("PROVENANCE_MISSING", "PROVENANCE_MISSING", "STATEMENT_TOO_LARGE"),
     "https://slsa.dev/provenance/v1", "\"builder\":\"b\""},
    {"replicated", "\"nodes\":2", bare,
     {{never_rehashed, "REPLICAS_UNPROVEN"}, COMPUTED, {on_two_of_three, "REPLICAS_MISSING"}, WHOLE, WHOLE}},
    {"sbom", HOUR ",\"denyLicenses\":[\"AGPL-*\"]", SIGNED("SBOM_MISSING", "SBOM_MISSING", "SBOM_TOO_LARGE"),
     "https://spdx.dev/Document", "\"format\":\"spdx\",\"packages\":[\"a\"],\"licenses\":{}"},
    {"sbom", HOUR ",\"formats\":[\"spdx\"]", SIGNED("SBOM_MISSING", "SBOM_MISSING", "SBOM_MISSING"),
     "https://cyclonedx.org/bom", "\"format\":\"spdx\""},
    {"shape", "\"maxLayers\":3", bare,
     {{attestation_alone, "IMAGE_INCOMPLETE"}, IMMUTABLE, {absent_platform, NOT_PLANNED}, WHOLE, WHOLE}},
    {"signature", HOUR ",\"annotations\":{\"team\":\"*\"}", SIGNED("SIGNATURE_MISSING", "SIGNATURE_MISSING", "SIGNATURE_MISSING"),
     "", "\"annotations\":{\"team\":\"shop\"}"},
    {"size", "\"maxImage\":\"1MB\"", bare, {COMPUTED, IMMUTABLE, {absent_platform, NOT_PLANNED}, WHOLE, WHOLE}},
    {"soak", "\"min\":\"1h\"", soaked,
     {{bare, "SOAK_TOO_SHORT"}, {replaced_after_soaking, "SOAK_NOT_CURRENT"}, {soaked_with_a_break, "SOAK_TOO_SHORT"}, WHOLE, WHOLE}},
    {"status", "\"contexts\":[{\"name\":\"a\",\"reporter\":\"eve\"," HOUR "},{\"name\":\"b\",\"reporter\":\"eve\"}]", checked,
     {{bare, "STATUS_MISSING"}, {aged, "STATUS_OUTDATED"}, {checked_in_part, "STATUS_MISSING"}, WHOLE, WHOLE}},
    {"test-result", HOUR, SIGNED("TEST_RESULT_MISSING", "TEST_RESULT_MISSING", "TESTS_FAILED"),
     "https://in-toto.io/attestation/test-result/v0.1", "\"result\":\"PASSED\""},
    {"version", "\"scheme\":\"semver\"", versioned,
     {{unversioned, "VERSION_MISSING"}, {version_passed, "VERSION_NOT_LATER"}, {bare, "VERSION_MISSING"}, WHOLE,
      {version_unreadable, "VERSION_MISSING"}}},
    {"vsa", HOUR, SIGNED("VSA_MISSING", "VSA_MISSING", "STATEMENT_TOO_LARGE"),
     "https://slsa.dev/verification_summary/v1", "\"verifier\":\"v\""},
    {"vulnerabilities", "\"max\":{\"high\":0},\"signers\":[\"ci\"],\"scannedWithin\":\"1h\"",
     SIGNED("SCAN_MISSING", "SCAN_OUTDATED", "SCAN_TOO_LARGE"), VULNS, "\"scanner\":\"t\",\"vulnerabilities\":{}"},
    {"vulnerabilities", "\"max\":{\"high\":0},\"signers\":[\"ci\"],\"dbMaxAge\":\"1h\"",
     SIGNED("SCAN_MISSING", "SCAN_DATABASE_OLD", "SCAN_TOO_LARGE"), VULNS,
     "\"scanner\":\"t\",\"dbTime\":\"2100-01-01T00:00:00Z\",\"vulnerabilities\":{}"},
    {"vulnerabilities", "\"max\":{\"high\":0},\"signers\":[\"registry\"]", scanned,
     {{bare, "SCAN_WAITING"}, {scanned_days_ago, "SCAN_OVERDUE"}, {scanned_in_part, "SCAN_INCOMPLETE"},
      {scan_cut, "SCAN_WAITING"}, {scan_failed, "SCAN_FAILED"}}},
    {"webhook", "\"url\":\"https://gates.example\",\"secret\":\"s\",\"cacheFor\":\"1h\",\"answer\":\"callback\"", hook_approved,
     {{bare, "WEBHOOK_WAITING"}, {aged, "WEBHOOK_WAITING"}, {hook_asked, "WEBHOOK_ASKED"}, WHOLE, {hook_failed, "WEBHOOK_FAILED"}}},
    {"window", "\"allow\":[{\"since\":\"1970-01-01T00:00:01Z\",\"until\":\"1970-01-01T01:00:00Z\"}]", bare,
     {COMPUTED, {aged, "WINDOW_CLOSED"}, COMPUTED, COMPUTED, COMPUTED}},
};
/* clang-format on */

constexpr size_t ROWS_N = sizeof rows / sizeof rows[0];

/* Returns false, and says why, if the promotion does not end with the code; "": it commits. */
static bool ends_with(const struct row *row, const char *flaw, const struct cell *cell)
{
    struct trial trial = {.row = row};
    struct shop_result result = {.code = NOT_PLANNED};
    bool is_right;

    shop_open(&trial.fixture);
    scanner_cover(&trial.fixture, "**");
    guard_with(&trial, row->settings);
    cell->arrange(&trial);
    if (!trial.is_requested) {
        request(&trial);
    }
    if (trial.status == OK) {
        result = shop_commit(&trial.fixture, "A");
    }
    is_right = strcmp(result.code, cell->code) == 0 &&
               (trial.status == OK && shop_state(&trial.fixture, "A") == PROMOTION_COMMITTED) ==
                   (cell->code[0] == '\0');
    if (!is_right) {
        print_error("%s {%s} with %s evidence: \"%s\" instead of \"%s\": %s\n", row->type,
                    row->settings, flaw, result.code, cell->code, result.text);
    }
    fixture_release(&trial.fixture);
    return is_right;
}

static void test_gates__pass_only_on_good_evidence(void **)
{
    static const char *const names[FLAWS] = {"missing", "stale", "partial", "truncated",
                                             "unreadable"};
    size_t n_wrong = 0;

    for (const struct row *row = rows; row < rows + ROWS_N; row++) {
        n_wrong += !ends_with(row, "good", &(struct cell){row->good, ""});
        for (enum flaw flaw = 0; flaw < FLAWS; flaw++) {
            const struct cell *cell = &row->cells[flaw];

            assert_true(cell->code != NULL && cell->code[0] != '\0');
            n_wrong += cell->arrange != NULL && !ends_with(row, names[flaw], cell);
        }
    }
    assert_int_equal(n_wrong, 0);
}

static void test_gates__each_type_has_a_row(void **)
{
    const char *const *members;
    const char *type;

    for (size_t i = 0; (type = gate_type_at(i, &members)) != NULL; i++) {
        size_t k = 0;

        while (k < ROWS_N && strcmp(rows[k].type, type) != 0) {
            k++;
        }
        if (k == ROWS_N) {
            fail_msg("the gate type %s has no row", type);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_gates__each_type_has_a_row),
        cmocka_unit_test(test_gates__pass_only_on_good_evidence),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
