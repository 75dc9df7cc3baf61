/* Imports and retention settings that wait for the people of a pipeline's "changes". */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/changes/earlier_proposals.h"
#include "promotion/changes/exception_commands.h"
#include "promotion/changes/import.h"
#include "promotion/changes/vote.h"
#include "promotion/holds/holds.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/policy_change.h"
#include "store/catalog/content/untagged.h"
#include "store/catalog/replay.h"
#include "store/catalog/retention/retention_rules.h"
#include "store/catalog/scans/exceptions.h"
#include "tests/lib/prune_fixture.h"

#include <stdio.h>

#define OLD  "old/web"
#define PROD "prod/shop/web"
#define TWO  "\"changes\":{\"users\":[\"alice\",\"bob\"],\"min\":2,\"expire\":\"72h\"},"

static const struct retention_rule newest = {.newest = 1};

static void put_pipeline(struct catalog_fixture *fixture, const char *name, const char *changes)
{
    char document[512];

    snprintf(document, sizeof document,
             "{%s\"stages\":[{\"name\":\"dev\",\"repos\":\"dev/%s/*\",\"write\":\"open\"},"
             "{\"name\":\"prod\",\"repos\":\"prod/%s/*\",\"write\":\"promotion-only\","
             "\"from\":\"dev\"}]}",
             changes, name, name);
    assert_int_equal(shop_pipeline(fixture, name, document), OK);
}

static bool waits(const struct catalog_fixture *fixture)
{
    struct policy_result result;

    return policy_result_waits(fixture->result.body, &result);
}

/* The revision of the last command, which must wait. */
static struct digest waiting(const struct catalog_fixture *fixture, enum error error)
{
    struct policy_result result;

    assert_int_equal(error, OK);
    assert_true(policy_result_waits(fixture->result.body, &result));
    return result.revision;
}

static enum error decide(struct catalog_fixture *fixture, const char *actor, const char *pipeline,
                         const struct digest *revision, bool is_approval)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_pipeline_decide(&command, &id, text_of(actor), text_of(pipeline), revision,
                            is_approval);
    return fixture_apply(fixture, &command);
}

static void both_agree(struct catalog_fixture *fixture, struct digest revision)
{
    (void)waiting(fixture, decide(fixture, "alice", "shop", &revision, true));
    assert_int_equal(decide(fixture, "bob", "shop", &revision, true), OK);
    assert_false(waits(fixture));
}

static enum error import(struct catalog_fixture *fixture, const char *name, const char *to)
{
    char memory[PROMOTION_ID_SIZE + 1];
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_stage_import(&command, &id, text_of("admin"), shop_id(name, memory),
                         &(struct import_request){text_of(OLD), text_of(to)});
    return fixture_apply(fixture, &command);
}

static enum error delete_rule(struct catalog_fixture *fixture, const char *name)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_retention_rule_delete(&command, &id, text_of("admin"), text_of(name));
    return fixture_apply(fixture, &command);
}

static bool has_rule(struct catalog_fixture *fixture, const char *name)
{
    struct catalog_txn txn;
    struct retention_rule rule;
    enum error error;

    catalog_read(fixture->catalog, &txn);
    error = catalog_retention_rule(&txn, text_of(name), &rule);
    catalog_read_end(&txn);
    return error == OK;
}

/* kept_ms UINT64_MAX: delete the setting. */
static enum error set_untagged(struct catalog_fixture *fixture, const char *glob, uint64_t kept_ms)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    if (kept_ms == UINT64_MAX) {
        command_untagged_lifetime_delete(&command, &id, text_of("admin"), text_of(glob));
    } else {
        command_untagged_lifetime_put(&command, &id, text_of("admin"), text_of(glob), kept_ms);
    }
    return fixture_apply(fixture, &command);
}

static bool has_untagged(struct catalog_fixture *fixture, const char *glob)
{
    struct catalog_txn txn;
    uint64_t kept_ms;
    bool is_there;

    catalog_read(fixture->catalog, &txn);
    is_there = catalog_untagged_lifetime(&txn, text_of(glob), &kept_ms);
    catalog_read_end(&txn);
    return is_there;
}

static int vote_setup(void **state)
{
    shop_setup(state);
    put_pipeline(*state, "shop", TWO);
    fixture_image(*state, OLD, "one", "1.0");
    return 0;
}

static void test_vote__an_import_enters_with_the_last_agreement(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest revision = waiting(fixture, import(fixture, "a", PROD));
    struct digest other = waiting(fixture, import(fixture, "b", "prod/shop/api"));
    struct promotion record;

    assert_int_equal(decide(fixture, "admin", "shop", &revision, true), ERROR_NOT_ELIGIBLE);
    (void)waiting(fixture, decide(fixture, "alice", "shop", &revision, true));
    (void)waiting(fixture, decide(fixture, "alice", "shop", &revision, true));
    (void)waiting(fixture, import(fixture, "c", PROD)); /* The same again keeps her agreement. */
    assert_false(has_tag(fixture, PROD, "1.0"));
    fixture->time_ms += HOUR_MS;
    assert_int_equal(decide(fixture, "bob", "shop", &revision, true), OK);
    assert_true(has_tag(fixture, PROD, "1.0"));
    record = shop_load(fixture, "c");
    assert_true(bytes_equal_string(record.requester, "admin"));
    assert_true(record.committed_ms >= fixture->time_ms);
    assert_int_equal(record.n_approvals, 2);
    promotion_destroy(&record);
    assert_int_equal(decide(fixture, "bob", "shop", &revision, true), ERROR_NOT_FOUND);
    assert_false(has_tag(fixture, "prod/shop/api", "1.0"));
    both_agree(fixture, other);
    assert_true(has_tag(fixture, "prod/shop/api", "1.0"));
}

static void test_vote__is_about_exactly_these_images(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest revision = waiting(fixture, import(fixture, "a", PROD));
    struct waiting_change pending;
    struct catalog_txn txn;
    json_t *view;

    (void)waiting(fixture, decide(fixture, "alice", "shop", &revision, true));
    fixture_image(fixture, OLD, "swapped", "1.0");
    assert_int_equal(decide(fixture, "bob", "shop", &revision, true), ERROR_CONFLICT);
    /* Nor are people shown other images than those that they would approve. */
    catalog_read(fixture->catalog, &txn);
    assert_true(pending_change_find(&txn, text_of("shop"), &revision, fixture->time_ms, &pending));
    view = import_view(&txn, pending.body, &revision);
    catalog_read_end(&txn);
    assert_true(json_is_null(json_object_get(view, "tags")));
    json_decref(view);
    revision = waiting(fixture, import(fixture, "b", PROD));
    (void)waiting(fixture, decide(fixture, "bob", "shop", &revision, true));
    assert_false(has_tag(fixture, PROD, "1.0"));
}

static void test_vote__is_about_the_attachments_too(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = fixture_put_of(OLD, "one").digest, sbom;
    struct digest revision = waiting(fixture, import(fixture, "a", PROD));

    (void)waiting(fixture, decide(fixture, "alice", "shop", &revision, true));
    assert_int_equal(shop_attach(fixture, OLD, "sbom", &image, &sbom), OK);
    assert_int_equal(decide(fixture, "bob", "shop", &revision, true), ERROR_CONFLICT);
    both_agree(fixture, waiting(fixture, import(fixture, "b", PROD)));
    assert_true(has_tag(fixture, PROD, "1.0"));
}

static void test_vote__passes_no_hold(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest revision = waiting(fixture, import(fixture, "a", PROD));

    (void)waiting(fixture, decide(fixture, "alice", "shop", &revision, true));
    put_hold(fixture, "F", (struct hold){.kind = HOLD_FREEZE});
    assert_int_equal(decide(fixture, "bob", "shop", &revision, true), ERROR_GATE);
    fixture->time_ms += 2 * DAY_MS;
    assert_int_equal(decide(fixture, "bob", "shop", &revision, true), OK);
    assert_true(has_tag(fixture, PROD, "1.0"));
}

static void test_vote__ends_by_a_no_by_time_and_with_the_changes(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest revision = waiting(fixture, import(fixture, "a", PROD));

    assert_int_equal(decide(fixture, "dave", "shop", &revision, false), ERROR_NOT_ELIGIBLE);
    assert_int_equal(decide(fixture, "bob", "shop", &revision, false), OK);
    assert_int_equal(decide(fixture, "alice", "shop", &revision, true), ERROR_NOT_FOUND);
    (void)waiting(fixture, import(fixture, "a", PROD));
    (void)waiting(fixture, decide(fixture, "alice", "shop", &revision, true));
    fixture->time_ms += 3 * DAY_MS;
    assert_int_equal(decide(fixture, "bob", "shop", &revision, true), ERROR_NOT_FOUND);
    (void)waiting(fixture, import(fixture, "a", PROD));
    (void)waiting(fixture, decide(fixture, "bob", "shop", &revision, true));
    /* Without "changes", everybody would have a say. */
    put_pipeline(fixture, "shop", "");
    both_agree(fixture, waiting(fixture, OK));
    assert_int_equal(decide(fixture, "dave", "shop", &revision, true), ERROR_NOT_FOUND);
    assert_false(has_tag(fixture, PROD, "1.0"));
}

static void test_vote__rules_that_reach_a_stage(void **state)
{
    static const struct {
        const char *repositories, *stage;
        bool waits;
    } rules[] = {{"**", "prod", true},        {"*/*/w*b", "prod", true}, {PROD, "prod", true},
                 {"**", NULL, false},         {"**", "dev", false},      {"prod/*", "prod", false},
                 {"prod/x/**", "prod", false}};
    struct catalog_fixture *fixture = *state;

    for (size_t i = 0; i < sizeof rules / sizeof rules[0]; i++) {
        assert_int_equal(
            put_rule_of(fixture, "r", rules[i].repositories, "*", rules[i].stage, &newest), OK);
        assert_int_equal(waits(fixture), rules[i].waits);
        assert_int_equal(delete_rule(fixture, "r"), rules[i].waits ? ERROR_NOT_FOUND : OK);
    }
    assert_int_equal(
        put_rule_of(fixture, "r", "**", "*", "prod", &(struct retention_rule){.newest = 0}),
        ERROR_INVALID);
}

/* An exception ends as well when it is changed to other repositories, or deleted. */
static void test_vote__changes_and_deletions_of_rules(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest moved;

    both_agree(fixture, waiting(fixture, put_rule_of(fixture, "r", PROD, "*", "prod", &newest)));
    assert_true(has_rule(fixture, "r"));
    moved = waiting(fixture, put_rule_of(fixture, "r", "other/**", "*", NULL, &newest));
    both_agree(fixture, waiting(fixture, delete_rule(fixture, "r")));
    assert_false(has_rule(fixture, "r"));
    assert_int_equal(decide(fixture, "alice", "shop", &moved, true), ERROR_NOT_FOUND);
    /* A rule that keeps everything also protects the stages that it does not name. */
    put_rule(fixture, "all", PROD, "v*", (struct retention_rule){.keeps_all = true});
    assert_true(has_rule(fixture, "all"));
    both_agree(fixture, waiting(fixture, delete_rule(fixture, "all")));
    assert_false(has_rule(fixture, "all"));
}

static void test_vote__times_for_untagged_images(void **state)
{
    static const char *const globs[] = {"", "**", "prod/**"};
    struct catalog_fixture *fixture = *state;

    for (size_t i = 0; i < sizeof globs / sizeof globs[0]; i++) {
        struct digest revision = waiting(fixture, set_untagged(fixture, globs[i], DAY_MS));

        assert_int_equal(set_untagged(fixture, globs[i], UINT64_MAX), ERROR_NOT_FOUND);
        both_agree(fixture, revision);
        revision = waiting(fixture, set_untagged(fixture, globs[i], UINT64_MAX));
        assert_true(has_untagged(fixture, globs[i]));
        both_agree(fixture, revision);
        assert_false(has_untagged(fixture, globs[i]));
    }
    assert_int_equal(set_untagged(fixture, "dev/**", DAY_MS), OK);
    assert_true(has_untagged(fixture, "dev/**"));
}

static void test_vote__every_pipeline_that_is_concerned(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest revision;

    put_pipeline(fixture, "bank", "\"changes\":{\"users\":[\"dave\"],\"min\":1},");
    revision = waiting(fixture, put_rule_of(fixture, "r", "**", "*", "prod", &newest));
    (void)waiting(fixture, decide(fixture, "alice", "shop", &revision, true));
    (void)waiting(fixture, decide(fixture, "bob", "shop", &revision, true));
    assert_int_equal(decide(fixture, "bob", "bank", &revision, true), ERROR_NOT_ELIGIBLE);
    assert_false(has_rule(fixture, "r"));
    assert_int_equal(decide(fixture, "dave", "bank", &revision, true), OK);
    assert_true(has_rule(fixture, "r"));
}

static uint64_t audit_lifetime(struct catalog_fixture *fixture)
{
    struct catalog_txn txn;
    uint64_t ms;

    catalog_read(fixture->catalog, &txn);
    ms = catalog_history_lifetimes(&txn).ms[HISTORY_AUDIT];
    catalog_read_end(&txn);
    return ms;
}

static void test_vote__shorter_times_for_the_history(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest revision = waiting(fixture, keep_history(fixture, 2 * MONTH_MS, 0, 0));

    assert_int_equal(audit_lifetime(fixture), 0);
    both_agree(fixture, revision);
    assert_int_equal(audit_lifetime(fixture), 2 * MONTH_MS);
    (void)waiting(fixture, keep_history(fixture, MONTH_MS, 0, 0));
    (void)waiting(fixture, keep_history(fixture, 0, HISTORY_UNCHANGED, MONTH_MS));
    assert_int_equal(audit_lifetime(fixture), 2 * MONTH_MS);
    assert_int_equal(keep_history(fixture, 3 * MONTH_MS, 0, 0), OK); /* Longer: at once. */
    assert_int_equal(audit_lifetime(fixture), 3 * MONTH_MS);
}

static void test_vote__only_so_many_wait(void **state)
{
    struct catalog_fixture *fixture = *state;
    char glob[32];

    for (unsigned i = 0; i < PENDING_CHANGES_MAX; i++) {
        snprintf(glob, sizeof glob, "prod/shop/%u", i);
        (void)waiting(fixture, set_untagged(fixture, glob, DAY_MS));
    }
    (void)waiting(fixture, set_untagged(fixture, glob, 2 * DAY_MS));
    assert_int_equal(import(fixture, "a", PROD), ERROR_TOO_LARGE);
    fixture->time_ms += 4 * DAY_MS;
    (void)waiting(fixture, import(fixture, "a", PROD));
}

static void test_vote__not_below_its_level(void **)
{
    struct catalog_fixture fixture;

    shop_open_at(&fixture, LEVEL_6);
    put_pipeline(&fixture, "shop", TWO);
    fixture_image(&fixture, OLD, "one", "1.0");
    assert_int_equal(import(&fixture, "a", PROD), OK);
    assert_true(has_tag(&fixture, PROD, "1.0"));
    assert_int_equal(put_rule_of(&fixture, "r", "**", "*", "prod", &newest), OK);
    assert_true(has_rule(&fixture, "r"));
    assert_int_equal(keep_history(&fixture, MONTH_MS, 0, 0), ERROR_UNSUPPORTED);
    fixture_release(&fixture);
}

static enum error put_exception(struct catalog_fixture *fixture, const char *name, const char *glob,
                                const char *reason)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_exception_put(&command, &id, text_of("admin"),
                          &(struct exception_record){.name = text_of(name),
                                                     .vulnerability = text_of("CVE-1"),
                                                     .repositories = text_of(glob),
                                                     .package = text_of(""),
                                                     .reason = text_of(reason),
                                                     .until_ms = 4000000000000});
    return fixture_apply(fixture, &command);
}

static void test_vote__a_new_reason_for_an_exception(void **)
{
    static const struct {
        unsigned level;
        const char *glob, *reason;
        bool waits;
    } cases[] = {
        {SHOP_LEVEL_OWN, "prod/**", "new", true},
        {SHOP_LEVEL_OWN, PROD, "new", true},
        {SHOP_LEVEL_OWN, PROD, "old", false},
        {SHOP_LEVEL_OWN, "prod/unguarded/web", "new", false},
        {LEVEL_8, "prod/**", "new", false},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct catalog_fixture fixture;
        struct exception_record stored;
        struct catalog_txn txn;

        shop_open_at(&fixture, cases[i].level);
        put_pipeline(&fixture, "shop", TWO);
        both_agree(&fixture, waiting(&fixture, put_exception(&fixture, "x", "prod/**", "old")));
        assert_int_equal(put_exception(&fixture, "x", cases[i].glob, cases[i].reason), OK);
        assert_int_equal(waits(&fixture), cases[i].waits);
        if (cases[i].waits) {
            both_agree(&fixture, waiting(&fixture, OK));
        }
        catalog_read(fixture.catalog, &txn);
        assert_int_equal(catalog_exception(&txn, text_of("x"), &stored), OK);
        assert_true(bytes_equal_string(stored.reason, cases[i].reason));
        catalog_read_end(&txn);
        fixture_release(&fixture);
    }
}

/* A step is a proposal of a subject (x and y are exceptions, d is the document) in a variant, or
 * for the last proposal: "+" approve it, "-" reject it, "~" let it expire. */
static void take_step(struct catalog_fixture *fixture, const char *step, struct digest *last)
{
    char text[200];

    if (step[0] == '+') {
        both_agree(fixture, *last);
    } else if (step[0] == '-') {
        assert_int_equal(decide(fixture, "alice", "shop", last, false), OK);
    } else if (step[0] == '~') {
        fixture->time_ms += 72 * HOUR_MS;
    } else if (step[0] == 'd') {
        snprintf(text, sizeof text, TWO "\"groups\":{\"g%c\":[\"alice\"]},", step[1]);
        put_pipeline(fixture, "shop", text);
        *last = waiting(fixture, OK);
    } else {
        snprintf(text, sizeof text, "prod/shop/web%c", step[1]);
        *last = waiting(fixture, put_exception(fixture, step[0] == 'x' ? "x" : "y", text, "r"));
    }
}

static void test_vote__tells_whether_a_change_replaced_another(void **)
{
    static const struct {
        const char *steps[6];
        bool replaces;
    } cases[] = {
        {{"x1"}, false},
        {{"x1", "x1"}, false},
        {{"x1", "x2"}, true},
        {{"x1", "x2", "x1"}, true},
        {{"d1"}, false},
        {{"d1", "d2"}, true},
        {{"x1", "y1"}, false},
        {{"d1", "x1"}, false},
        {{"x1", "x2", "d1"}, false},
        {{"x1", "-", "x2"}, true},
        {{"x1", "-", "d1"}, true},
        {{"x1", "-", "x1"}, false},
        {{"x1", "~", "x2"}, false},
        {{"x1", "x2", "+", "x3"}, false},
        {{"d1", "d2", "+", "d3"}, false},
        {{"x1", "y1", "+", "x2"}, true},
        {{"x1", "-", "y1", "+", "d1"}, false},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct catalog_fixture fixture;
        struct waiting_change pending;
        struct pipeline *pipeline;
        struct catalog_txn txn;
        struct digest last;

        shop_open(&fixture);
        put_pipeline(&fixture, "shop", TWO);
        for (const char *const *step = cases[i].steps; *step != NULL; step++) {
            take_step(&fixture, *step, &last);
        }
        catalog_read(fixture.catalog, &txn);
        assert_int_equal(policy_load(&txn, text_of("shop"), &pipeline, NULL), OK);
        assert_true(pending_change_find(&txn, text_of("shop"), &last, fixture.time_ms, &pending) ||
                    policy_change_find(&txn, text_of("shop"), fixture.time_ms, &pending.change) ==
                        OK);
        if (change_find_replacement(&txn, pipeline, &pending.change, fixture.time_ms) !=
            (cases[i].replaces ? REPLACES_EARLIER : REPLACES_NOTHING)) {
            fail_msg("case %zu", i);
        }
        pipeline_release(pipeline);
        catalog_read_end(&txn);
        fixture_release(&fixture);
    }
}

#define VOTE_TEST(name) cmocka_unit_test_setup_teardown(name, vote_setup, shop_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        VOTE_TEST(test_vote__an_import_enters_with_the_last_agreement),
        VOTE_TEST(test_vote__is_about_exactly_these_images),
        VOTE_TEST(test_vote__is_about_the_attachments_too),
        VOTE_TEST(test_vote__passes_no_hold),
        VOTE_TEST(test_vote__ends_by_a_no_by_time_and_with_the_changes),
        VOTE_TEST(test_vote__rules_that_reach_a_stage),
        VOTE_TEST(test_vote__changes_and_deletions_of_rules),
        VOTE_TEST(test_vote__times_for_untagged_images),
        VOTE_TEST(test_vote__every_pipeline_that_is_concerned),
        VOTE_TEST(test_vote__shorter_times_for_the_history),
        VOTE_TEST(test_vote__only_so_many_wait),
        cmocka_unit_test(test_vote__not_below_its_level),
        cmocka_unit_test(test_vote__a_new_reason_for_an_exception),
        cmocka_unit_test(test_vote__tells_whether_a_change_replaced_another),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
