/* One request and one decision for several stages, as the log applies them. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/lifecycle/linked_decide.h"
#include "promotion/plans/linked.h"
#include "promotion/views/linked_view.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/replay.h"
#include "tests/lib/promotion_fixture.h"
#include "tests/lib/prune_fixture.h"

#define DEV "dev/shop/web"

#define STAGE(name, more)                                                                          \
    "{\"name\":\"" name "\",\"repos\":\"prod/" name "/*\",\"write\":\"promotion-only\","           \
    "\"from\":\"dev\"," more "\"gates\":[{\"id\":\"ok\",\"type\":\"approvals\",\"rules\":"         \
    "[{\"users\":[\"alice\",\"erik\"],\"min\":1}]}]}"
#define EU STAGE("eu", "\"supersede\":\"supersede-pending\",")
#define US STAGE("us", "\"supersede\":\"fail\",")
#define DOCUMENT                                                                                   \
    "{\"stages\":[{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"}," EU "," US "]}"

static int linked_setup(void **state)
{
    shop_setup(state);
    assert_int_equal(shop_pipeline(*state, "shop", DOCUMENT), OK);
    (void)fixture_image(*state, DEV, "one", "1.0");
    shop_user(*state, "erik", "prod/eu/**", ACTION_PULL | ACTION_APPROVE);
    return 0;
}

/* Request web:1.0 for eu and us, as promotions with these names. expect may be NULL. */
static struct shop_result ask(struct catalog_fixture *fixture, const char *eu, const char *us,
                              const char *key, struct promotion_expect *expect)
{
    struct promotion_request_item item = {.source = text_of(DEV), .tag = text_of("1.0")};
    struct promotion_request request = {.pipeline = text_of("shop"),
                                        .to = text_of("eu"),
                                        .items = &item,
                                        .n_items = 1,
                                        .expects = expect,
                                        .n_expects = expect != NULL};
    struct linked_stages stages = {{text_of("eu"), text_of("us")}, 2};
    struct digest hash = digest_of_text("request");
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    char ids[2 * PROMOTION_ID_SIZE + 1];

    (void)shop_id(eu, ids);
    (void)shop_id(us, ids + PROMOTION_ID_SIZE);
    command_promotion_create_linked(&command, &id, text_of("ci"), text_of(ids), &request, &stages,
                                    text_of(key), &hash);
    return shop_result_of(fixture, &command);
}

/* Returns the command's error, or else the status of its last result. */
static enum error decide(struct catalog_fixture *fixture, const char *actor, enum linked_verb verb,
                         const char *first, const char *second, bool has_other_plan)
{
    struct promotion promotions[2] = {shop_load(fixture, first), shop_load(fixture, second)};
    struct linked_decision decision = {
        .verb = verb,
        .comment = text_of(""),
        .ids = {promotions[0].id, promotions[1].id},
        .plan_hashes = {promotions[0].plan_hash, promotions[has_other_plan ? 0 : 1].plan_hash},
        .n = 2};
    struct promotion_result results[LINKED_MAX];
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    enum error error;
    size_t n;

    command_promotion_decide_linked(&command, &id, text_of(actor), &decision);
    promotion_destroy(&promotions[0]);
    promotion_destroy(&promotions[1]);
    error = fixture_apply(fixture, &command);
    if (error != OK) {
        return error;
    }
    assert_int_equal(linked_results_read(fixture->result.body, results, &n), OK);
    return results[n - 1].status;
}

static size_t approvals_of(struct catalog_fixture *fixture, const char *name)
{
    struct promotion promotion = shop_load(fixture, name);
    size_t n = promotion.n_approvals;

    promotion_destroy(&promotion);
    return n;
}

static void test_linked__a_refusal_in_one_stage_changes_no_stage(void **state)
{
    struct catalog_fixture *fixture = *state;

    assert_int_equal(shop_create(fixture, "A", "eu", DEV, "1.0").status, OK);
    assert_int_equal(shop_create(fixture, "B", "us", DEV, "1.0").status, OK);
    assert_int_equal(ask(fixture, "E", "U", "key", NULL).error, ERROR_CONFLICT);
    assert_int_equal(shop_state(fixture, "A"), PROMOTION_OPEN);
    assert_int_equal(shop_commit(fixture, "E").error, ERROR_NOT_FOUND);

    assert_int_equal(shop_decide(fixture, "alice", "B", false).status, OK);
    assert_int_equal(ask(fixture, "E", "E", "key", NULL).error, ERROR_EXISTS);
    assert_int_equal(ask(fixture, "E", "U", "key", NULL).status, OK);
    assert_int_equal(shop_state(fixture, "A"), PROMOTION_SUPERSEDED);
    assert_true(ask(fixture, "F", "V", "key", NULL).is_repeat);
    assert_int_equal(shop_commit(fixture, "V").error, ERROR_NOT_FOUND);
}

static void test_linked__an_expectation_guards_its_own_stage(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct promotion_expect expect = {text_of("prod/asia/web"), text_of("1.0"),
                                      digest_of_text("another")};

    assert_int_equal(ask(fixture, "E", "U", "", &expect).error, ERROR_INVALID);
    expect.target = text_of("prod/us/web");
    assert_int_equal(ask(fixture, "E", "U", "", &expect).status, OK);
    assert_int_equal(decide(fixture, "alice", LINKED_APPROVE, "E", "U", false), OK);
    assert_int_equal(shop_commit(fixture, "E").status, OK);
    assert_string_equal(shop_commit(fixture, "U").code, "TAG_MOVED");
}

static void test_linked__each_promotion_has_its_own_approvers_and_plan(void **state)
{
    struct catalog_fixture *fixture = *state;

    assert_int_equal(ask(fixture, "E", "U", "", NULL).status, OK);
    assert_int_equal(decide(fixture, "erik", LINKED_APPROVE, "U", "E", false), ERROR_NOT_ELIGIBLE);
    assert_int_equal(approvals_of(fixture, "E"), 0);
    assert_int_equal(decide(fixture, "erik", LINKED_APPROVE, "E", "U", false), ERROR_NOT_ELIGIBLE);
    assert_int_equal(decide(fixture, "alice", LINKED_APPROVE, "E", "U", true), ERROR_CONFLICT);
    assert_int_equal(approvals_of(fixture, "E"), 2);
    assert_int_equal(approvals_of(fixture, "U"), 0);
    assert_int_equal(decide(fixture, "erik", LINKED_CANCEL, "E", "U", false), ERROR_NOT_ELIGIBLE);
    assert_int_equal(shop_state(fixture, "E"), PROMOTION_CANCELLED);
    assert_int_equal(decide(fixture, "alice", LINKED_REJECT, "U", "E", false), ERROR_CONFLICT);
    assert_int_equal(shop_state(fixture, "U"), PROMOTION_REJECTED);
}

static void test_linked__only_linked_promotions_are_decided_together(void **state)
{
    struct catalog_fixture *fixture = *state;

    assert_int_equal(ask(fixture, "E", "U", "", NULL).status, OK);
    assert_int_equal(shop_create(fixture, "A", "eu", DEV, "1.0").status, OK);
    assert_int_equal(shop_state(fixture, "E"), PROMOTION_SUPERSEDED);
    assert_int_equal(decide(fixture, "alice", LINKED_APPROVE, "U", "A", false), ERROR_INVALID);
    assert_int_equal(decide(fixture, "alice", LINKED_APPROVE, "U", "U", false), ERROR_INVALID);
    assert_int_equal(approvals_of(fixture, "U"), 0);
    assert_int_equal(decide(fixture, "alice", LINKED_APPROVE, "U", "E", false), ERROR_CONFLICT);
    assert_int_equal(shop_commit(fixture, "U").status, OK);
}

static void check_key_is_spent(struct catalog_fixture *fixture)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    struct digest image;

    assert_int_equal(keep_history(fixture, 0, 0, MONTH_MS), OK);
    assert_int_equal(ask(fixture, "E", "U", "key", NULL).status, OK);
    assert_int_equal(shop_decide(fixture, "alice", "U", false).status, OK);
    fixture->time_ms += 2 * MONTH_MS;
    assert_int_equal(shop_decide(fixture, "alice", "E", false).status, OK);
    assert_int_equal(shop_tag(fixture, DEV, "1.0", &image), OK);
    assert_int_equal(fixture_delete_manifest(fixture, DEV, &image), OK);
    fixture->time_ms += MONTH_MS - HOUR_MS;
    command_collect(&command, &id, text_of("caisson"), UINT64_MAX, COLLECT_MAX);
    assert_int_equal(fixture_apply(fixture, &command), OK);
    assert_true(prune_all(fixture) > 0);
    assert_int_equal(shop_state(fixture, "E"), PROMOTION_REJECTED);
    assert_int_equal(ask(fixture, "F", "V", "key", NULL).error, ERROR_IDEMPOTENCY);
}

/* Below LEVEL_10, a key records only the first promotion. */
static void test_linked__a_key_is_spent_once_the_history_lacks_a_part(void **)
{
    for (unsigned level = LEVEL_9; level <= LEVEL_10; level++) {
        struct catalog_fixture fixture;

        shop_open_at(&fixture, level);
        assert_int_equal(shop_pipeline(&fixture, "shop", DOCUMENT), OK);
        (void)fixture_image(&fixture, DEV, "one", "1.0");
        check_key_is_spent(&fixture);
        fixture_release(&fixture);
    }
}

/* Push 1.0 as an index whose images have a little more than n references in all. */
static void push_large_index(struct catalog_fixture *fixture, size_t n)
{
    enum { IMAGES = 50 };
    struct reference *layers = memory_zero(n / IMAGES * sizeof *layers), images[IMAGES];
    const struct bytes tag = text_of("1.0");
    struct manifest_put put;
    char name[16];

    for (size_t i = 0; i < n / IMAGES; i++) {
        layers[i] = (struct reference){.kind = REFERENCE_LAYER,
                                       .digest = digest_of_text("layer of one"),
                                       .size = strlen("layer of one")};
    }
    for (size_t i = 0; i < IMAGES; i++) {
        snprintf(name, sizeof name, "image %zu", i);
        put = fixture_put_of(DEV, name);
        put.references = layers;
        put.n_references = n / IMAGES;
        assert_int_equal(fixture_put(fixture, &put), OK);
        images[i] = (struct reference){REFERENCE_MANIFEST, put.digest, put.size};
    }
    put = fixture_put_of(DEV, "index");
    put.media_type = text_of(INDEX_TYPE);
    put.references = images;
    put.n_references = IMAGES;
    put.tags = &tag;
    put.n_tags = 1;
    assert_int_equal(fixture_put(fixture, &put), OK);
    free(layers);
}

static void test_linked__all_stages_share_the_size_limit_of_one_promotion(void **state)
{
    push_large_index(*state, CLOSURE_EDGES_MAX / 2);
    assert_int_equal(ask(*state, "E", "U", "", NULL).error, ERROR_TOO_LARGE);
    assert_int_equal(shop_create(*state, "A", "eu", DEV, "1.0").status, OK);
}

static void test_linked__both_commands_require_their_level(void **)
{
    struct catalog_fixture fixture;

    shop_open_at(&fixture, LEVEL_8 - 1);
    (void)fixture_image(&fixture, DEV, "one", "1.0");
    assert_int_equal(shop_pipeline(&fixture, "shop", DOCUMENT), OK);
    assert_int_equal(ask(&fixture, "E", "U", "", NULL).error, ERROR_UNSUPPORTED);
    assert_int_equal(shop_create(&fixture, "A", "eu", DEV, "1.0").status, OK);
    assert_int_equal(decide(&fixture, "alice", LINKED_APPROVE, "A", "A", false), ERROR_UNSUPPORTED);
    fixture_release(&fixture);
}

static void test_linked__a_request_has_the_worst_state(void **)
{
    static const char *const cases[][3] = {{"committed", "committed", "committed"},
                                           {"committed", "ready", "ready"},
                                           {"rejected", "evaluating", "rejected"},
                                           {"committed", "new", "new"}};

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        json_t *list = json_pack("[{s:s, s:s}, {s:s, s:s}]", "to", "eu", "state", cases[i][0], "to",
                                 "us", "state", cases[i][1]);
        json_t *view = linked_view(list);

        assert_string_equal(json_string_value(json_object_get(view, "state")), cases[i][2]);
        json_decref(view);
        json_decref(list);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, linked_setup, shop_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_linked__a_refusal_in_one_stage_changes_no_stage),
        TEST(test_linked__an_expectation_guards_its_own_stage),
        TEST(test_linked__each_promotion_has_its_own_approvers_and_plan),
        TEST(test_linked__only_linked_promotions_are_decided_together),
        cmocka_unit_test(test_linked__a_key_is_spent_once_the_history_lacks_a_part),
        TEST(test_linked__all_stages_share_the_size_limit_of_one_promotion),
        cmocka_unit_test(test_linked__both_commands_require_their_level),
        cmocka_unit_test(test_linked__a_request_has_the_worst_state),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
