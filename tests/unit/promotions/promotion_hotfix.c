#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/holds/hold_check.h"
#include "promotion/holds/holds.h"
#include "promotion/holds/override.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/promotion.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/replay.h"
#include "tests/lib/gate_fixture.h"

/* Exemptions from freezes, and release lines. */

#define PROD(settings)                                                                             \
    "{\"groups\":{\"sre\":[\"alice\",\"bob\",\"carol\"]},\"stages\":["                             \
    "{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"},"                              \
    "{\"name\":\"prod\",\"repos\":\"prod/shop/*\",\"write\":\"promotion-only\","                   \
    "\"from\":\"dev\"," settings "}]}"
#define OVERRIDE(freezes) "\"override\":{\"group\":\"sre\",\"min\":2,\"freezes\":" freezes "}"
#define ALLOWED           OVERRIDE("true")
#define LINE(line)        "\"gates\":[{\"id\":\"later\",\"type\":\"version\",\"line\":" line "}]"

static void request(struct catalog_fixture *fixture, const char *name, const char *tag)
{
    (void)fixture_image(fixture, "dev/shop/web", tag, tag);
    assert_int_equal(shop_create(fixture, name, "prod", "dev/shop/web", tag).status, OK);
}

/* A freeze of everything, or the quarantine of the image with this tag. */
static void put_hold(struct catalog_fixture *fixture, const char *name, const char *tag)
{
    struct hold hold = {.kind = HOLD_FREEZE, .reason = text_of("holidays")};

    if (tag != NULL) {
        hold.kind = HOLD_QUARANTINE;
        assert_int_equal(shop_tag(fixture, "dev/shop/web", tag, &hold.digest), OK);
    }
    assert_int_equal(shop_put_hold(fixture, name, hold), OK);
}

/* The promotion "A" of 1.0, which the freeze "F" stops. */
static void open_frozen(struct catalog_fixture *fixture, const char *document)
{
    assert_int_equal(shop_pipeline(fixture, "shop", document), OK);
    request(fixture, "A", "1.0");
    put_hold(fixture, "F", NULL);
}

static struct shop_result give(struct catalog_fixture *fixture, const char *actor,
                               const char *gates, bool is_for_freezes)
{
    return (is_for_freezes ? shop_exempt : shop_override)(fixture, actor, "A", gates, 0);
}

static void exempt(struct catalog_fixture *fixture, const char *actor)
{
    struct shop_result result = give(fixture, actor, "", true);

    assert_int_equal(result.error, OK);
    assert_int_equal(result.status, OK);
}

static void test_exemption__takes_two_people_and_frees_one_promotion(void **state)
{
    struct catalog_fixture *fixture = *state;

    open_frozen(fixture, PROD(ALLOWED));
    request(fixture, "B", "2.0");
    shop_account(fixture, "bob", "prod/**", ACTION_PULL | ACTION_APPROVE, "alice");
    assert_int_equal(give(fixture, "dave", "", true).status, ERROR_NOT_ELIGIBLE);
    exempt(fixture, "bob");
    exempt(fixture, "alice"); /* The same person. */
    assert_string_equal(shop_commit(fixture, "A").code, "FROZEN");
    exempt(fixture, "carol");
    assert_int_equal(shop_commit(fixture, "A").status, OK);
    assert_int_equal(shop_state(fixture, "A"), PROMOTION_COMMITTED);
    assert_string_equal(shop_commit(fixture, "B").code, "FROZEN");
}

static void test_exemption__ends_with_a_new_freeze_its_time_and_the_plan(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = digest_of_text("1.0"), attached;

    open_frozen(fixture, PROD(ALLOWED));
    exempt(fixture, "alice");
    exempt(fixture, "bob");
    put_hold(fixture, "E", NULL);
    assert_string_equal(shop_commit(fixture, "A").code, "FROZEN");
    exempt(fixture, "alice");
    assert_string_equal(shop_commit(fixture, "A").code, "FROZEN");
    exempt(fixture, "bob");
    fixture->time_ms += HOUR_MS;
    assert_string_equal(shop_commit(fixture, "A").code, "FROZEN");
    exempt(fixture, "alice");
    exempt(fixture, "bob");
    assert_int_equal(shop_attach(fixture, "dev/shop/web", "late", &image, &attached), OK);
    assert_int_equal(shop_commit(fixture, "A").status, ERROR_CONFLICT);
    assert_string_equal(shop_commit(fixture, "A").code, "FROZEN");
    exempt(fixture, "alice");
    exempt(fixture, "bob");
    assert_int_equal(shop_commit(fixture, "A").status, OK);
}

static void test_exemption__passes_no_quarantine_behind_the_freeze(void **state)
{
    struct catalog_fixture *fixture = *state;

    open_frozen(fixture, PROD(ALLOWED));
    put_hold(fixture, "Q", "1.0");
    assert_string_equal(shop_commit(fixture, "A").code, "QUARANTINED");
    exempt(fixture, "alice");
    exempt(fixture, "bob");
    assert_string_equal(shop_commit(fixture, "A").code, "QUARANTINED");
}

/* Release two images as "latest", and roll the second back. */
static void roll_back(struct catalog_fixture *fixture)
{
    (void)fixture_image(fixture, "dev/shop/web", "good", "latest");
    assert_int_equal(shop_create(fixture, "G", "prod", "dev/shop/web", "latest").status, OK);
    assert_int_equal(shop_commit(fixture, "G").status, OK);
    (void)fixture_image(fixture, "dev/shop/web", "bad", "latest");
    assert_int_equal(shop_create(fixture, "B", "prod", "dev/shop/web", "latest").status, OK);
    assert_int_equal(shop_commit(fixture, "B").status, OK);
    shop_restore_latest(fixture, "ci", "R", "prod/shop/web", "good", ROLLBACK_HOLDS_STAGE);
}

static void test_exemption__passes_no_hold_after_a_rollback(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct pipeline *pipeline;
    struct promotion promotion;
    struct catalog_txn txn;
    struct hold hold;

    assert_int_equal(shop_pipeline(fixture, "shop", PROD(ALLOWED ",\"auto\":\"newest\"")), OK);
    roll_back(fixture);
    request(fixture, "A", "1.0");
    put_hold(fixture, "F", NULL);
    exempt(fixture, "alice");
    exempt(fixture, "bob");
    promotion = shop_load(fixture, "A");
    catalog_read(fixture->catalog, &txn);
    assert_int_equal(policy_load(&txn, promotion.pipeline, &pipeline, NULL), OK);
    assert_false(hold_find_blocking(&txn, &pipeline->stages[1], &promotion, fixture->time_ms,
                                    BYTES_NONE, &hold));
    promotion.kind = text_of(promotion_kind_name(KIND_AUTOMATIC));
    assert_true(hold_find_blocking(&txn, &pipeline->stages[1], &promotion, fixture->time_ms,
                                   BYTES_NONE, &hold));
    assert_int_equal(hold.kind, HOLD_AUTOMATIC);
    catalog_read_end(&txn);
    pipeline_release(pipeline);
    promotion_destroy(&promotion);
}

static void test_exemption__needs_the_setting_and_one_to_eight_freezes(void **state)
{
    struct catalog_fixture *fixture = *state;

    assert_int_equal(shop_pipeline(fixture, "shop", PROD(OVERRIDE("1"))), ERROR_INVALID);
    assert_int_equal(shop_pipeline(fixture, "shop", PROD(ALLOWED)), OK);
    request(fixture, "A", "1.0");
    assert_non_null(strstr(give(fixture, "alice", "", true).text, "no freeze stops"));
    for (char name[] = "F1"; name[1] <= '8'; name[1]++) {
        put_hold(fixture, name, NULL);
    }
    exempt(fixture, "alice");
    put_hold(fixture, "F9", NULL);
    assert_non_null(strstr(give(fixture, "bob", "", true).text, "at most 8"));
    assert_int_equal(shop_pipeline(fixture, "shop", PROD(OVERRIDE("false"))), OK);
    assert_non_null(strstr(give(fixture, "bob", "", true).text, "allows no exemptions"));
}

static void test_exemption__is_separate_from_a_gate_named_freeze(void **state)
{
    struct catalog_fixture *fixture = *state;
    char memory[PROMOTION_ID_SIZE + 1], forged[64];

    open_frozen(fixture,
                PROD(ALLOWED ",\"gates\":[{\"id\":\"freeze\",\"type\":\"soak\",\"min\":\"10h\"}]"));
    snprintf(forged, sizeof forged, "freeze:" BYTES_FMT, BYTES_ARG(shop_id("F", memory)));
    assert_int_equal(give(fixture, "alice", forged, false).status, ERROR_NOT_ELIGIBLE);
    assert_int_equal(give(fixture, "alice", "freeze", false).status, OK);
    assert_int_equal(give(fixture, "bob", "freeze", false).status, OK);
    assert_string_equal(shop_commit(fixture, "A").code, "FROZEN");
    fixture->time_ms += HOUR_MS;
    exempt(fixture, "alice");
    exempt(fixture, "bob");
    assert_string_equal(shop_commit(fixture, "A").code, "SOAK_TOO_SHORT");
    assert_int_equal(give(fixture, "alice", "freeze", false).status, OK);
    assert_int_equal(give(fixture, "carol", "freeze", true).status, OK);
    assert_int_equal(shop_commit(fixture, "A").status, OK);
}

/* Prod also requires that an image is in qa. */
#define AFTER_QA(settings)                                                                         \
    "{\"groups\":{\"sre\":[\"alice\",\"bob\",\"carol\"]},\"stages\":["                             \
    "{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"},"                              \
    "{\"name\":\"qa\",\"repos\":\"qa/shop/*\",\"write\":\"open\"},"                                \
    "{\"name\":\"prod\",\"repos\":\"prod/shop/*\",\"write\":\"promotion-only\","                   \
    "\"from\":[\"dev\",\"qa\"]," settings "}]}"

static void test_override__cannot_name_the_check_of_sources(void **state)
{
    struct catalog_fixture *fixture = *state;

    open_frozen(fixture, AFTER_QA(ALLOWED));
    assert_int_equal(give(fixture, "alice", "sources", false).status, ERROR_NOT_ELIGIBLE);
    assert_int_equal(give(fixture, "bob", "sources", true).status, ERROR_NOT_ELIGIBLE);
    exempt(fixture, "alice");
    exempt(fixture, "bob");
    assert_string_equal(shop_commit(fixture, "A").code, "STAGE_MISSING");
}

static void test_override__of_a_gate_named_sources_leaves_that_check(void **state)
{
    struct catalog_fixture *fixture = *state;

    open_frozen(
        fixture,
        AFTER_QA(ALLOWED ",\"gates\":[{\"id\":\"sources\",\"type\":\"soak\",\"min\":\"10h\"}]"));
    assert_int_equal(give(fixture, "alice", "sources", true).status, OK);
    assert_int_equal(give(fixture, "bob", "sources", true).status, OK);
    assert_string_equal(shop_commit(fixture, "A").code, "STAGE_MISSING");
    (void)fixture_image(fixture, "qa/shop/web", "1.0", "1.0");
    assert_int_equal(shop_commit(fixture, "A").status, OK);
    assert_int_equal(shop_state(fixture, "A"), PROMOTION_COMMITTED);
}

static void test_version__compares_within_a_release_line(void **state)
{
    static const struct {
        const char *document, *name, *tag, *code;
    } steps[] = {
        {PROD(LINE("\"minor\"")), "A", "1.1.0", ""},
        {NULL, "B", "1.0.2", ""},
        {NULL, "C", "1.0.1", "VERSION_NOT_LATER"},
        {NULL, "D", "2.0.0", ""},
        {PROD(LINE("\"major\"")), "E", "1.0.3", "VERSION_NOT_LATER"},
        {NULL, "F", "1.1.1", ""},
    };
    struct catalog_fixture *fixture = *state;

    assert_int_equal(shop_pipeline(fixture, "shop", PROD(LINE("\"patch\""))), ERROR_INVALID);
    for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++) {
        if (steps[i].document != NULL) {
            assert_int_equal(shop_pipeline(fixture, "shop", steps[i].document), OK);
        }
        request(fixture, steps[i].name, steps[i].tag);
        assert_string_equal(shop_commit(fixture, steps[i].name).code, steps[i].code);
    }
}

static void test_hotfix__is_refused_below_its_level(void **)
{
    struct catalog_fixture fixture;

    shop_open_at(&fixture, LEVEL_8 - 1);
    assert_int_equal(shop_pipeline(&fixture, "shop", PROD(ALLOWED)), ERROR_INVALID);
    assert_int_equal(shop_pipeline(&fixture, "shop", PROD(LINE("\"minor\""))), ERROR_INVALID);
    open_frozen(&fixture, PROD("\"override\":{\"group\":\"sre\",\"min\":2}"));
    assert_int_equal(give(&fixture, "alice", "", true).error, ERROR_INVALID);
    fixture_release(&fixture);
}

#define SHOP_TEST(name) cmocka_unit_test_setup_teardown(name, shop_setup, shop_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        SHOP_TEST(test_exemption__takes_two_people_and_frees_one_promotion),
        SHOP_TEST(test_exemption__ends_with_a_new_freeze_its_time_and_the_plan),
        SHOP_TEST(test_exemption__passes_no_quarantine_behind_the_freeze),
        SHOP_TEST(test_exemption__passes_no_hold_after_a_rollback),
        SHOP_TEST(test_exemption__needs_the_setting_and_one_to_eight_freezes),
        SHOP_TEST(test_exemption__is_separate_from_a_gate_named_freeze),
        SHOP_TEST(test_override__cannot_name_the_check_of_sources),
        SHOP_TEST(test_override__of_a_gate_named_sources_leaves_that_check),
        SHOP_TEST(test_version__compares_within_a_release_line),
        cmocka_unit_test(test_hotfix__is_refused_below_its_level),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
