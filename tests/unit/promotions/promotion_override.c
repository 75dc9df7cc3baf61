#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/holds/holds.h"
#include "promotion/holds/override.h"
#include "promotion/record/promotion.h"
#include "store/catalog/access/users.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"
#include "tests/lib/gate_fixture.h"

/* Break-glass: two people, for the gates that they name, for a while, for one plan. */

#define GLASS(override)                                                                            \
    "{\"groups\":{\"sre\":[\"alice\",\"bob\",\"carol\"]},\"stages\":["                             \
    "{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"},"                              \
    "{\"name\":\"prod\",\"repos\":\"prod/shop/*\",\"write\":\"promotion-only\",\"from\":\"dev\","  \
    "\"gates\":[{\"id\":\"soak\",\"type\":\"soak\",\"min\":\"10h\"},"                              \
    "{\"id\":\"size\",\"type\":\"size\",\"maxImage\":\"1B\"},"                                     \
    "{\"id\":\"e2e\",\"type\":\"status\",\"mandatory\":true,\"contexts\":[{\"name\":\"e2e\","      \
    "\"reporter\":\"ci\"}],\"mode\":\"warn\"}]" override "}]}"
#define BY_TWO ",\"override\":{\"group\":\"sre\",\"min\":2,\"ttl\":\"2h\"}"

static void open_one(struct catalog_fixture *fixture, const char *name, const char *override)
{
    char document[2048];

    snprintf(document, sizeof document, GLASS("%s"), override);
    assert_int_equal(shop_pipeline(fixture, "shop", document), OK);
    (void)fixture_image(fixture, "dev/shop/web", "web-1", "1.0");
    assert_int_equal(shop_create(fixture, name, "prod", "dev/shop/web", "1.0").status, OK);
}

static void check_audit(struct catalog_fixture *fixture, size_t given, size_t refused, size_t used)
{
    size_t counts[3] = {};
    struct audit_record record;
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    AUDIT_FOR_EACH (record, &txn, 0) {
        counts[0] += bytes_equal_string(record.kind, "override.given");
        counts[1] += bytes_equal_string(record.kind, "override.refused");
        counts[2] += bytes_equal_string(record.kind, "override.used");
    }
    catalog_read_end(&txn);
    assert_int_equal(counts[0], given);
    assert_int_equal(counts[1], refused);
    assert_int_equal(counts[2], used);
}

static void test_override__two_people_pass_the_gates_that_they_name(void **state)
{
    struct catalog_fixture *fixture = *state;
    char *gates;
    struct promotion promotion;

    open_one(fixture, "A", BY_TWO);
    assert_string_equal(shop_commit(fixture, "A").code, "IMAGE_TOO_LARGE");
    assert_int_equal(shop_override(fixture, "alice", "A", "soak,size", 0).status, OK);
    assert_int_equal(shop_override(fixture, "alice", "A", "soak,size", 0).status, OK);
    assert_string_equal(shop_commit(fixture, "A").code, "IMAGE_TOO_LARGE");
    assert_int_equal(shop_override(fixture, "bob", "A", "size", 0).status, OK);
    assert_string_equal(shop_commit(fixture, "A").code, "SOAK_TOO_SHORT");
    assert_int_equal(shop_override(fixture, "carol", "A", "soak", 0).status, OK);
    assert_int_equal(shop_commit(fixture, "A").status, OK);
    promotion = shop_load(fixture, "A");
    assert_int_equal(promotion.state, PROMOTION_COMMITTED);
    assert_int_equal(promotion.n_overrides, 3);
    gates = bytes_to_string(promotion.gates);
    assert_non_null(strstr(gates, "[\"SAY_OVERRIDDEN\",\"alice, carol\""));
    free(gates);
    promotion_destroy(&promotion);
    check_audit(fixture, 4, 0, 2);
}

static void test_override__is_not_used_for_a_gate_that_passes(void **state)
{
    struct catalog_fixture *fixture = *state;

    open_one(fixture, "A", BY_TWO);
    fixture->time_ms += 9 * HOUR_MS;
    assert_int_equal(shop_override(fixture, "alice", "A", "soak,size", 0).status, OK);
    assert_int_equal(shop_override(fixture, "bob", "A", "soak,size", 0).status, OK);
    fixture->time_ms += HOUR_MS;
    assert_int_equal(shop_commit(fixture, "A").status, OK);
    check_audit(fixture, 2, 0, 1);
}

static void test_override__two_accounts_are_one_person(void **state)
{
    struct catalog_fixture *fixture = *state;

    open_one(fixture, "A", BY_TWO);
    shop_account(fixture, "bob", "prod/**", ACTION_PULL | ACTION_APPROVE, "alice");
    assert_int_equal(shop_override(fixture, "alice", "A", "soak,size", 0).status, OK);
    assert_int_equal(shop_override(fixture, "bob", "A", "soak,size", 0).status, OK);
    assert_string_equal(shop_commit(fixture, "A").code, "IMAGE_TOO_LARGE");
    assert_int_equal(shop_override(fixture, "carol", "A", "soak,size", 0).status, OK);
    assert_int_equal(shop_commit(fixture, "A").status, OK);
}

static void test_override__is_for_those_who_may_only(void **state)
{
    struct catalog_fixture *fixture = *state;

    open_one(fixture, "A", BY_TWO);
    assert_int_equal(shop_override(fixture, "dave", "A", "soak", 0).status, ERROR_NOT_ELIGIBLE);
    assert_int_equal(shop_override(fixture, "eve", "A", "soak", 0).status, ERROR_NOT_ELIGIBLE);
    assert_int_equal(shop_override(fixture, "alice", "A", "e2e", 0).status, ERROR_NOT_ELIGIBLE);
    assert_int_equal(shop_override(fixture, "alice", "A", "replicated", 0).status,
                     ERROR_NOT_ELIGIBLE);
    assert_int_equal(shop_override(fixture, "alice", "A", "tags", 0).status, ERROR_NOT_ELIGIBLE);
    assert_int_equal(shop_override(fixture, "alice", "A", "", 0).error, ERROR_INVALID);
    check_audit(fixture, 0, 5, 0);
    /* Who lost the right since does not count. */
    assert_int_equal(shop_override(fixture, "alice", "A", "soak,size", 0).status, OK);
    assert_int_equal(shop_override(fixture, "bob", "A", "soak,size", 0).status, OK);
    shop_user(fixture, "bob", "prod/**", ACTION_PULL);
    assert_string_equal(shop_commit(fixture, "A").code, "IMAGE_TOO_LARGE");
}

static size_t count_refusals(struct catalog_fixture *fixture)
{
    struct audit_record record;
    struct catalog_txn txn;
    size_t n = 0;

    catalog_read(fixture->catalog, &txn);
    AUDIT_FOR_EACH (record, &txn, 0) {
        n += bytes_equal_string(record.kind, "override.refused") ||
             bytes_equal_string(record.kind, "promotion.decision-refused");
    }
    catalog_read_end(&txn);
    return n;
}

static void test_refusal__is_recorded_once_until_something_changes(void **state)
{
    static const struct {
        const char *actor, *id;
        const char *gates; /* NULL: an approval. */
        bool is_recorded;
    } steps[] = {
        {"eve", "A", NULL, true},      {"eve", "A", NULL, false},    {"eve", "A", "soak", true},
        {"eve", "A", "size", false}, /* The reason is the same. */
        {"eve", "B", NULL, true},      {"dave", "A", "soak", true},  {"eve", "A", NULL, false},
        {"alice", "A", "e2e", true},   {"alice", "A", "tags", true}, {"alice", "A", "e2e", false},
        {"alice", "A", "soak", false}, /* This override is given. */
        {"eve", "A", NULL, true},      {"eve", "A", NULL, false},    {"eve", "B", NULL, false},
    };
    struct catalog_fixture *fixture = *state;
    size_t n = 0;

    open_one(fixture, "A", BY_TWO);
    (void)fixture_image(fixture, "dev/shop/api", "api-1", "1.0");
    assert_int_equal(shop_create(fixture, "B", "prod", "dev/shop/api", "1.0").status, OK);
    for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++) {
        if (steps[i].gates != NULL) {
            (void)shop_override(fixture, steps[i].actor, steps[i].id, steps[i].gates, 0);
        } else {
            assert_int_equal(shop_decide(fixture, steps[i].actor, steps[i].id, true).status,
                             ERROR_NOT_ELIGIBLE);
        }
        n += steps[i].is_recorded;
        assert_int_equal(count_refusals(fixture), n);
    }
}

static void test_override__nobody_may_where_the_pipeline_does_not_say_who(void **state)
{
    struct catalog_fixture *fixture = *state;

    open_one(fixture, "A", "");
    assert_int_equal(shop_override(fixture, "alice", "A", "soak", 0).status, ERROR_NOT_ELIGIBLE);
}

static void test_override__ends_with_its_time_and_with_the_plan(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = digest_of_text("web-1"), attached;

    open_one(fixture, "A", BY_TWO);
    assert_int_equal(shop_override(fixture, "alice", "A", "soak,size", HOUR_MS / 2).status, OK);
    /* More than the stage allows is what it allows. */
    assert_int_equal(shop_override(fixture, "bob", "A", "soak,size", 9 * HOUR_MS).status, OK);
    fixture->time_ms += HOUR_MS / 2;
    assert_string_equal(shop_commit(fixture, "A").code, "IMAGE_TOO_LARGE");
    assert_int_equal(shop_override(fixture, "alice", "A", "soak,size", 0).status, OK);
    fixture->time_ms += 3 * HOUR_MS / 2;
    assert_string_equal(shop_commit(fixture, "A").code, "IMAGE_TOO_LARGE");
    assert_int_equal(shop_override(fixture, "bob", "A", "soak,size", 0).status, OK);
    assert_int_equal(shop_attach(fixture, "dev/shop/web", "late", &image, &attached), OK);
    assert_string_equal(shop_commit(fixture, "A").code, "CLOSURE_CHANGED");
    assert_string_equal(shop_commit(fixture, "A").code, "IMAGE_TOO_LARGE");
}

/* A freeze is not a gate. */
static void test_override__passes_no_freeze(void **state)
{
    struct catalog_fixture *fixture = *state;
    const struct hold hold = {.kind = HOLD_FREEZE, .pipeline = text_of("shop")};

    open_one(fixture, "A", BY_TWO);
    assert_int_equal(shop_put_hold(fixture, "H", hold), OK);
    assert_int_equal(shop_override(fixture, "alice", "A", "soak,size", 0).status, OK);
    assert_int_equal(shop_override(fixture, "bob", "A", "soak,size", 0).status, OK);
    assert_string_equal(shop_commit(fixture, "A").code, "FROZEN");
}

static void test_override__a_document_that_lets_one_person_is_refused(void **state)
{
    static const char *const bad[] = {
        ",\"override\":{\"group\":\"sre\",\"min\":1}",
        ",\"override\":{\"min\":2}",
        ",\"override\":{\"group\":\"sre\"}",
        ",\"override\":{\"group\":\"nobody\"}",
        ",\"override\":{\"group\":\"sre\",\"min\":4}",
        ",\"override\":[]",
        ",\"override\":{\"group\":\"sre\",\"min\":2,\"ttl\":\"25h\"}",
        ",\"override\":{\"group\":\"sre\",\"min\":2,\"for\":\"1h\"}",
    };
    struct catalog_fixture *fixture = *state;
    char document[2048];
    size_t i;

    for (i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        snprintf(document, sizeof document, GLASS("%s"), bad[i]);
        assert_int_equal(shop_pipeline(fixture, "shop", document), ERROR_INVALID);
    }
}

static void test_override__a_second_one_adds_to_the_first(void **)
{
    static const struct {
        unsigned level;
        const char *first, *second;
        uint64_t first_ms, second_ms;
        const char *code; /* The code with which the commit ends an hour later. */
    } cases[] = {
        {SHOP_LEVEL_OWN, "size", "soak", 0, 0, ""},
        {LEVEL_8, "size", "soak", 0, 0, "IMAGE_TOO_LARGE"},
        {SHOP_LEVEL_OWN, "size,soak", "soak", 0, 0, ""},
        {SHOP_LEVEL_OWN, "size", "soak", HOUR_MS, 0, "IMAGE_TOO_LARGE"},
        {SHOP_LEVEL_OWN, "size", "soak", 0, HOUR_MS, "SOAK_TOO_SHORT"},
        {SHOP_LEVEL_OWN, "size,soak", "soak,size", 0, HOUR_MS, "IMAGE_TOO_LARGE"},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct catalog_fixture fixture;

        shop_open_at(&fixture, cases[i].level);
        open_one(&fixture, "A", BY_TWO);
        assert_int_equal(shop_override(&fixture, "bob", "A", "soak,size", 0).status, OK);
        assert_int_equal(
            shop_override(&fixture, "alice", "A", cases[i].first, cases[i].first_ms).status, OK);
        assert_int_equal(
            shop_override(&fixture, "alice", "A", cases[i].second, cases[i].second_ms).status, OK);
        fixture.time_ms += HOUR_MS;
        assert_string_equal(shop_commit(&fixture, "A").code, cases[i].code);
        fixture_release(&fixture);
    }
}

#define REVIEW "\"type\":\"approvals\",\"rules\":[{\"users\":[\"dave\"]}]"
#define SOAK   "\"type\":\"soak\",\"min\":\"10h\""

/* The fixture pushes as ci, and bob's account belongs to ci. alice is the requester. */
static void test_override__of_approvals_needs_somebody_who_took_no_part(void **)
{
    static const struct {
        unsigned level;
        const char *gate, *people[3];
        bool passes;
    } cases[] = {
        {SHOP_LEVEL_OWN, REVIEW, {"alice", "bob"}, false},
        {LEVEL_8, REVIEW, {"alice", "bob"}, true},
        {SHOP_LEVEL_OWN, REVIEW, {"alice", "carol"}, true},
        {SHOP_LEVEL_OWN, REVIEW, {"alice", "bob", "carol"}, true},
        {SHOP_LEVEL_OWN, REVIEW, {"carol"}, false},
        {SHOP_LEVEL_OWN, REVIEW ",\"builderMayApprove\":true", {"alice", "bob"}, true},
        {SHOP_LEVEL_OWN, SOAK, {"alice", "bob"}, true},
        {SHOP_LEVEL_OWN,
         "\"type\":\"any\",\"gates\":[{\"id\":\"a\"," SOAK "},{\"id\":\"b\"," REVIEW "}]",
         {"alice", "bob"},
         false},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct catalog_fixture fixture;
        char document[1024];

        shop_open_at(&fixture, cases[i].level);
        shop_account(&fixture, "bob", "prod/**", ACTION_PULL | ACTION_APPROVE, "ci");
        snprintf(document, sizeof document,
                 "{\"groups\":{\"sre\":[\"alice\",\"bob\",\"carol\"]},\"stages\":["
                 "{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"},"
                 "{\"name\":\"prod\",\"repos\":\"prod/shop/*\",\"write\":\"promotion-only\","
                 "\"from\":\"dev\",\"gates\":[{\"id\":\"g\",%s}]" BY_TWO "}]}",
                 cases[i].gate);
        assert_int_equal(shop_pipeline(&fixture, "shop", document), OK);
        (void)fixture_image(&fixture, "dev/shop/web", "web-1", "1.0");
        assert_int_equal(
            shop_create_as(&fixture, "alice", "A", "prod", "dev/shop/web", "1.0", "").status, OK);
        for (size_t k = 0; k < 3 && cases[i].people[k] != NULL; k++) {
            assert_int_equal(shop_override(&fixture, cases[i].people[k], "A", "g", 0).status, OK);
        }
        assert_int_equal(shop_commit(&fixture, "A").status == OK, cases[i].passes);
        fixture_release(&fixture);
    }
}

static size_t count_overrides(struct catalog_fixture *fixture, const char *name)
{
    struct promotion promotion = shop_load(fixture, name);
    size_t n = promotion.n_overrides;

    promotion_destroy(&promotion);
    return n;
}

static void test_override__needs_the_permission_to_approve(void **state)
{
    struct catalog_fixture *fixture = *state;

    open_one(fixture, "A", BY_TWO);
    shop_user(fixture, "alice", "prod/**", ACTION_PULL | ACTION_PUSH);
    shop_user(fixture, "bob", "dev/**", ACTION_PULL | ACTION_APPROVE);
    assert_int_equal(shop_override(fixture, "alice", "A", "size", 0).status, ERROR_NOT_ELIGIBLE);
    assert_int_equal(shop_override(fixture, "bob", "A", "size", 0).status, ERROR_NOT_ELIGIBLE);
    assert_int_equal(count_overrides(fixture, "A"), 0);
    assert_int_equal(shop_override(fixture, "carol", "A", "size", 0).status, OK);
    assert_int_equal(count_overrides(fixture, "A"), 1);
    check_audit(fixture, 1, 2, 0);
}

static void test_override__is_refused_whole_if_any_gate_cannot_be_overridden(void **state)
{
    static const char *const lists[] = {"e2e,size",  "size,e2e",    "tags,size",
                                        "size,tags", "size,freeze", "size,history"};
    struct catalog_fixture *fixture = *state;

    open_one(fixture, "A", BY_TWO);
    shop_set_forward_only(fixture, false); /* The check "history" then only warns. */
    for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
        if (shop_override(fixture, "alice", "A", lists[i], 0).status != ERROR_NOT_ELIGIBLE) {
            fail_msg("%s was not refused", lists[i]);
        }
    }
    assert_int_equal(count_overrides(fixture, "A"), 0);
}

/* Such a stage requires no people for an override, which must not mean that none are enough. */
static void test_override__a_stage_without_the_setting_keeps_its_gates_at_every_level(void **)
{
    static const unsigned levels[] = {LEVEL_FIRST, LEVEL_8, SHOP_LEVEL_OWN};

    for (size_t i = 0; i < sizeof levels / sizeof levels[0]; i++) {
        struct catalog_fixture fixture;

        shop_open_at(&fixture, levels[i]);
        open_one(&fixture, "A", "");
        assert_string_equal(shop_commit(&fixture, "A").code, "IMAGE_TOO_LARGE");
        assert_int_equal(shop_state(&fixture, "A"), PROMOTION_OPEN);
        fixture_release(&fixture);
    }
}

static void test_override__a_refusal_names_who_has_given_one_so_far(void **state)
{
    struct catalog_fixture *fixture = *state;

    open_one(fixture, "A", BY_TWO);
    assert_int_equal(shop_override(fixture, "alice", "A", "size", 0).status, OK);
    assert_int_equal(shop_override(fixture, "bob", "A", "soak", 0).status, OK);
    assert_non_null(strstr(shop_commit(fixture, "A").text, "alice"));
    assert_null(strstr(shop_commit(fixture, "A").text, "bob"));
}

/* Each attachment makes a new plan, and the overrides of earlier plans stay on record. */
static void test_override__a_promotion_keeps_a_limited_number(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = digest_of_text("web-1"), attached;
    char name[16];

    open_one(fixture, "A", BY_TWO);
    for (unsigned i = 0; i < OVERRIDES_MAX; i++) {
        snprintf(name, sizeof name, "%u", i);
        assert_int_equal(shop_attach(fixture, "dev/shop/web", name, &image, &attached), OK);
        assert_string_equal(shop_commit(fixture, "A").code, "CLOSURE_CHANGED");
        assert_int_equal(shop_override(fixture, "alice", "A", "size", 0).status, OK);
    }
    assert_int_equal(shop_override(fixture, "bob", "A", "size", 0).error, ERROR_TOO_LARGE);
    /* One that replaces another needs no room. */
    assert_int_equal(shop_override(fixture, "alice", "A", "size,soak", 0).status, OK);
    assert_int_equal(count_overrides(fixture, "A"), OVERRIDES_MAX);
    check_audit(fixture, OVERRIDES_MAX + 1, 0, 0);
}

static void guard_with_soak(struct catalog_fixture *fixture, const char *is_mandatory)
{
    char document[1024];

    snprintf(document, sizeof document,
             "{\"groups\":{\"sre\":[\"alice\",\"bob\"]},\"stages\":["
             "{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"},"
             "{\"name\":\"prod\",\"repos\":\"prod/shop/*\",\"write\":\"promotion-only\","
             "\"from\":\"dev\",\"gates\":[{\"id\":\"g\"," SOAK ",\"mandatory\":%s}]" BY_TWO "}]}",
             is_mandatory);
    assert_int_equal(shop_pipeline(fixture, "shop", document), OK);
}

/* The pipeline changes and changes back, so the plan of the overrides is the current one. */
static void test_override__passes_no_gate_that_is_mandatory_at_the_commit(void **state)
{
    struct catalog_fixture *fixture = *state;

    guard_with_soak(fixture, "true");
    (void)fixture_image(fixture, "dev/shop/web", "web-1", "1.0");
    assert_int_equal(shop_create(fixture, "A", "prod", "dev/shop/web", "1.0").status, OK);
    guard_with_soak(fixture, "false");
    assert_int_equal(shop_override(fixture, "alice", "A", "g", 0).status, OK);
    assert_int_equal(shop_override(fixture, "bob", "A", "g", 0).status, OK);
    guard_with_soak(fixture, "true");
    assert_string_equal(shop_commit(fixture, "A").code, "SOAK_TOO_SHORT");
    assert_int_equal(shop_state(fixture, "A"), PROMOTION_OPEN);
}

#define SHOP_TEST(name) cmocka_unit_test_setup_teardown(name, shop_setup, shop_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        SHOP_TEST(test_override__two_people_pass_the_gates_that_they_name),
        SHOP_TEST(test_override__is_not_used_for_a_gate_that_passes),
        SHOP_TEST(test_override__two_accounts_are_one_person),
        SHOP_TEST(test_override__is_for_those_who_may_only),
        SHOP_TEST(test_refusal__is_recorded_once_until_something_changes),
        SHOP_TEST(test_override__nobody_may_where_the_pipeline_does_not_say_who),
        SHOP_TEST(test_override__ends_with_its_time_and_with_the_plan),
        SHOP_TEST(test_override__passes_no_freeze),
        SHOP_TEST(test_override__a_document_that_lets_one_person_is_refused),
        cmocka_unit_test(test_override__a_second_one_adds_to_the_first),
        cmocka_unit_test(test_override__of_approvals_needs_somebody_who_took_no_part),
        SHOP_TEST(test_override__needs_the_permission_to_approve),
        SHOP_TEST(test_override__is_refused_whole_if_any_gate_cannot_be_overridden),
        cmocka_unit_test(test_override__a_stage_without_the_setting_keeps_its_gates_at_every_level),
        SHOP_TEST(test_override__a_refusal_names_who_has_given_one_so_far),
        SHOP_TEST(test_override__a_promotion_keeps_a_limited_number),
        SHOP_TEST(test_override__passes_no_gate_that_is_mandatory_at_the_commit),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
