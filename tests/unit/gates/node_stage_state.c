/* The state of one image in a stage: exceptions, unreadable findings, and mixed gates. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "node/api/lists/stage_state_image.h"
#include "promotion/evaluation/regate.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/scans/image_scan.h"
#include "store/catalog/scans/exceptions.h"
#include "tests/lib/registry_scan_fixture.h"
#include "tests/lib/report_fixture.h"

#define PROD        "prod/shop/web"
#define LIMIT       GATE("vulnerabilities", ",\"max\":{\"high\":0}")
#define VULN        "https://cosign.sigstore.dev/attestation/vuln/v1"
#define TEST_EXCEPT ((enum command_kind)900)

static struct scan_report *report; /* The image's; NULL: it cannot be read. */

static const struct scan_report *give_report(struct scan_source *, const struct scan_stored *)
{
    return report;
}

static void except_apply(const struct command_context *context, struct unpacker *body,
                         struct outcome *)
{
    (void)unpack_nil(body);
    exception_save(context->txn, &(struct exception_record){.name = text_of("unused"),
                                                            .vulnerability = text_of("CVE-1"),
                                                            .repositories = text_of(PROD),
                                                            .reason = text_of("not reachable"),
                                                            .until_ms = context->stamp_ms + HOUR_MS,
                                                            .author = text_of("ann")});
}

static void add_exception(struct catalog_fixture *fixture)
{
    static const struct command_row row = {TEST_EXCEPT, "test.except", except_apply};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    catalog_close(fixture->catalog);
    fixture_add_rows(fixture, &row, 1);
    fixture_open(fixture);
    command_begin(&command, TEST_EXCEPT, &id, text_of("ann"));
    pack_nil(&command);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

/* Puts an image into prod, and then adds the gate and a result. */
static struct digest release(struct catalog_fixture *fixture, const char *gate, const char *details)
{
    struct digest image;

    scanner_cover(fixture, "**");
    assert_int_equal(evidence_guard(fixture, SCANNER_KEYS, ""), OK);
    image = runnable_image(fixture, "dev/shop/web", "web", "1.0");
    assert_int_equal(shop_create(fixture, "A", "prod", "dev/shop/web", "1.0").status, OK);
    assert_int_equal(shop_commit(fixture, "A").status, OK);
    assert_int_equal(evidence_guard(fixture, SCANNER_KEYS, gate), OK);
    (void)scanner_hand_in_blob(fixture, &image, details);
    return image;
}

/* details NULL: the blob cannot be read. */
static struct image_state state_of(struct catalog_fixture *fixture, const struct digest *image,
                                   const char *details, uint64_t later_ms)
{
    struct scan_source source = {.report = give_report};
    struct pipeline *pipeline = NULL;
    struct image_state state;
    struct catalog_txn txn;

    report = details != NULL ? report_open(fixture, details) : NULL;
    catalog_read(fixture->catalog, &txn);
    assert_int_equal(policy_load(&txn, text_of("shop"), &pipeline, NULL), OK);
    image_state_find(&(struct image_question){{&txn, pipeline_stage(pipeline, text_of("prod")),
                                               text_of(PROD), image, fixture->time_ms + later_ms},
                                              pipeline,
                                              &source,
                                              2},
                     &state);
    pipeline_release(pipeline);
    catalog_read_end(&txn);
    scan_report_close(report);
    return state;
}

/* reason: of the exception that marks the only finding; "": none. Releases the state. */
static void assert_state(struct image_state state, enum regate_result result, const char *reason)
{
    const json_t *exception = json_object_get(json_array_get(state.findings, 0), "exception");

    assert_int_equal(state.result, result);
    assert_int_equal(image_state_count(&state, SEVERITIES), 1);
    assert_int_equal(json_array_size(state.findings), 1);
    assert_true(bytes_equal_string(json_member_bytes(exception, "reason"), reason));
    image_state_release(&state);
}

static void test_exception__is_marked_and_passes_until_it_expires(void **state)
{
    static const char details[] = HIGH("\"CVE-1 libssl3\"");
    struct catalog_fixture *fixture = *state;
    struct digest image = release(fixture, LIMIT, details);

    assert_state(state_of(fixture, &image, details, 0), REGATE_FAIL, "");
    add_exception(fixture);
    assert_state(state_of(fixture, &image, details, 0), REGATE_PASS, "not reachable");
    /* From the cache. */
    assert_state(state_of(fixture, &image, NULL, 0), REGATE_PASS, "not reachable");
    assert_state(state_of(fixture, &image, details, 2 * HOUR_MS), REGATE_FAIL, "");
}

static void test_unreadable_findings__are_unknown_and_not_cached(void **state)
{
    static const char details[] = HIGH("\"CVE-2 libssl3\"");
    struct catalog_fixture *fixture = *state;
    struct digest image = release(fixture, LIMIT, details);
    struct image_state found = state_of(fixture, &image, NULL, 0);

    assert_string_equal(found.unknown, "unreadable");
    assert_int_equal(found.result, REGATE_UNKNOWN);
    assert_true(found.is_cut);
    image_state_release(&found);
    assert_state(state_of(fixture, &image, details, 0), REGATE_FAIL, "");
}

static void test_attached_report__is_listed_and_judged_like_a_result(void **state)
{
    static const char details[] = HIGH("\"CVE-1 libssl1\"");
    struct catalog_fixture *fixture = *state;
    struct digest image;
    struct image_state found;

    guard(fixture, "");
    image = runnable_image(fixture, "dev/shop/web", "web", "1.0");
    attach(fixture, "report", &image, "ci", VULN, details);
    assert_int_equal(shop_create(fixture, "A", "prod", "dev/shop/web", "1.0").status, OK);
    assert_int_equal(shop_commit(fixture, "A").status, OK);
    guard(fixture, LIMIT);
    found = state_of(fixture, &image, NULL, 0);
    assert_string_equal(found.unknown, "unreadable");
    assert_int_equal(found.result, REGATE_UNKNOWN);
    image_state_release(&found);
    assert_state(state_of(fixture, &image, details, 0), REGATE_FAIL, "");
    add_exception(fixture);
    assert_state(state_of(fixture, &image, details, 0), REGATE_PASS, "not reachable");
}

static void test_any__is_unknown_if_approvals_could_pass_it(void **state)
{
    static const char details[] = HIGH("\"CVE-3 libssl3\"");
    struct catalog_fixture *fixture = *state;
    struct digest image = release(fixture,
                                  "{\"id\":\"either\",\"type\":\"any\",\"gates\":[" LIMIT
                                  ",{\"id\":\"review\",\"type\":\"approvals\","
                                  "\"rules\":[{\"users\":[\"alice\"],\"min\":1}]}]}",
                                  details);
    struct image_state found = state_of(fixture, &image, details, 0);

    assert_string_equal(found.unknown, "undecided");
    assert_state(found, REGATE_UNKNOWN, "");
}

static void test_result__is_unknown_when_its_database_is_old(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = release(fixture, "", HIGH(""));
    struct image_state found = state_of(fixture, &image, NULL, 0);

    assert_null(found.unknown);
    assert_int_equal(found.result, REGATE_UNCHECKED);
    image_state_release(&found);
    found = state_of(fixture, &image, NULL, HOUR_MS * 24 * 365);
    assert_non_null(found.unknown);
    assert_string_equal(found.unknown, "outdated");
    image_state_release(&found);
}

#define SHOP_TEST(test) cmocka_unit_test_setup_teardown(test, shop_setup, shop_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        SHOP_TEST(test_exception__is_marked_and_passes_until_it_expires),
        SHOP_TEST(test_unreadable_findings__are_unknown_and_not_cached),
        SHOP_TEST(test_attached_report__is_listed_and_judged_like_a_result),
        SHOP_TEST(test_any__is_unknown_if_approvals_could_pass_it),
        SHOP_TEST(test_result__is_unknown_when_its_database_is_old),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
