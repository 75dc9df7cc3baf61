/* Commands about promotions that are repeated, malformed, or from an earlier level. */

#include "promotion/lifecycle/linked_decide.h"
#include "promotion/plans/candidate.h"
#include "store/catalog/replay.h"
#include "tests/lib/audit_fixture.h"
#include "tests/lib/old_commands.h"
#include "tests/lib/promotion_fixture.h"

#define WEB "dev/shop/web"

static int setup(void **state)
{
    shop_setup(state);
    (void)fixture_image(*state, WEB, "web", "1.0");
    assert_int_equal(shop_create(*state, "A", "test", WEB, "1.0").status, OK);
    return 0;
}

static void test_id__has_more_than_one_random_digit(void **)
{
    const size_t n_time = 10;
    char id[PROMOTION_ID_SIZE + 1], last[2] = "";

    promotion_id_make(1, id);
    last[0] = id[PROMOTION_ID_SIZE - 1];
    assert_memory_equal(id, "0000000001", n_time);
    assert_true(strspn(id + n_time, last) < PROMOTION_ID_SIZE - n_time);
}

static void test_request__records_its_candidate(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct promotion promotion = shop_load(fixture, "A");
    struct candidate candidate;
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(candidate_find(&txn, promotion.pipeline, &promotion.candidate, &candidate),
                     OK);
    assert_true(digest_equal(&candidate.items[0].digest, &promotion.items[0].root));
    candidate_release(&candidate);
    catalog_read_end(&txn);
    promotion_destroy(&promotion);
}

static void test_commit__of_a_closed_promotion_repeats_why_it_ended(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct shop_result result;

    (void)fixture_image(fixture, WEB, "later", "1.0");
    assert_int_equal(shop_create(fixture, "B", "test", WEB, "1.0").status, OK);
    assert_int_equal(shop_commit(fixture, "B").status, OK);
    assert_false(shop_commit(fixture, "A").is_repeat);
    result = shop_commit(fixture, "A");
    assert_int_equal(result.status, ERROR_CONFLICT);
    assert_string_equal(result.code, "OLDER_RELEASE");
    assert_true(result.is_repeat);
    assert_int_equal(audited_count(fixture, "promotion.superseded"), 1);
}

static void test_commit__stores_each_new_plan_even_for_the_same_reason(void **state)
{
    struct catalog_fixture *fixture = *state;
    const struct digest image = digest_of_text("web");
    struct digest attached;

    assert_int_equal(shop_attach(fixture, WEB, "sbom", &image, &attached), OK);
    assert_string_equal(shop_commit(fixture, "A").code, "CLOSURE_CHANGED");
    assert_int_equal(shop_attach(fixture, WEB, "signature", &image, &attached), OK);
    assert_string_equal(shop_commit(fixture, "A").code, "CLOSURE_CHANGED");
    assert_int_equal(shop_commit(fixture, "A").status, OK);
    assert_int_equal(audited_count(fixture, "promotion.replanned"), 2);
}

static void test_commit__has_the_form_that_the_cluster_knows(void **)
{
    const struct digest unchecked = {};

    for (unsigned level = LEVEL_7; level <= LEVEL_8; level++) {
        struct buffer command = fixture_command();
        char memory[PROMOTION_ID_SIZE + 1];
        struct catalog_fixture fixture;
        struct command_id id;

        shop_open_at(&fixture, level);
        (void)fixture_image(&fixture, WEB, "web", "1.0");
        assert_int_equal(shop_create(&fixture, "A", "test", WEB, "1.0").status, OK);
        id = fixture_id(&fixture);
        if (level == LEVEL_7) {
            command_promotion_commit(&command, &id, text_of("ci"), shop_id("A", memory));
        } else {
            command_promotion_commit_checked(&command, &id, text_of("ci"), shop_id("A", memory),
                                             &unchecked);
        }
        assert_int_equal(shop_result_of(&fixture, &command).status,
                         level == LEVEL_7 ? OK : ERROR_GATE);
        fixture_release(&fixture);
    }
}

/* --- malformed commands ----------------------------------------------------------------------- */

static void test_request__needs_a_whole_id_and_a_key_that_is_a_text(void **state)
{
    static const struct {
        const char *name, *id, *key;
        size_t key_size;
        enum error error;
    } rows[] = {
        {"a short id", "01J", "key", 3, ERROR_INVALID},
        {"a NUL in the key", "01J0000000000000000000000B", "k\0y", 3, ERROR_INVALID},
        {"a valid command", "01J0000000000000000000000B", "key", 3, OK},
    };
    struct promotion_request_item item = {.source = text_of(WEB), .tag = text_of("1.0")};
    const struct promotion_request request = {
        .pipeline = text_of("shop"), .to = text_of("test"), .items = &item, .n_items = 1};
    const struct digest hash = digest_of_text("request");

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct buffer command = fixture_command();
        struct command_id id = fixture_id(*state);

        command_promotion_create(&command, &id, text_of("ci"), text_of(rows[i].id), &request,
                                 bytes_of(rows[i].key, rows[i].key_size), &hash);
        if (fixture_apply(*state, &command) != rows[i].error) {
            fail_msg("%s", rows[i].name);
        }
    }
}

static void test_request__is_automatic_only_for_a_remote(void **state)
{
    static const struct {
        const char *actor;
        enum error error;
    } rows[] = {{"ci", ERROR_INVALID}, {"remote", ERROR_INVALID}, {"remote/hub", OK}};
    struct promotion_request_item item = {.source = text_of(WEB),
                                          .root = digest_of_text("web"),
                                          .tags = {text_of("1.0")},
                                          .n_tags = 1};
    const struct promotion_request request = {.kind = KIND_AUTOMATIC,
                                              .pipeline = text_of("shop"),
                                              .to = text_of("test"),
                                              .items = &item,
                                              .n_items = 1};
    char memory[PROMOTION_ID_SIZE + 1];

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct buffer command = fixture_command();
        struct command_id id = fixture_id(*state);

        command_promotion_create(&command, &id, text_of(rows[i].actor), shop_id("B", memory),
                                 &request, text_of(""), &item.root);
        if (fixture_apply(*state, &command) != rows[i].error) {
            fail_msg("%s", rows[i].actor);
        }
    }
}

static enum error decide_linked(struct catalog_fixture *fixture, unsigned verb, size_t n)
{
    char memory[PROMOTION_ID_SIZE + 1];
    const struct linked_decision decision = {.verb = (enum linked_verb)verb,
                                             .comment = text_of(""),
                                             .ids = {shop_id("A", memory)},
                                             .n = n};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_promotion_decide_linked(&command, &id, text_of("ci"), &decision);
    return fixture_apply(fixture, &command);
}

static void test_decision__needs_a_known_verb_and_a_promotion(void **state)
{
    assert_int_equal(decide_linked(*state, LINKED_CANCEL + 1, 1), ERROR_INVALID);
    assert_int_equal(decide_linked(*state, LINKED_CANCEL, 0), ERROR_INVALID);
    assert_int_equal(decide_linked(*state, LINKED_CANCEL, 1), OK);
    assert_int_equal(shop_state(*state, "A"), PROMOTION_CANCELLED);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, shop_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_id__has_more_than_one_random_digit),
        TEST(test_request__records_its_candidate),
        TEST(test_commit__of_a_closed_promotion_repeats_why_it_ended),
        TEST(test_commit__stores_each_new_plan_even_for_the_same_reason),
        cmocka_unit_test(test_commit__has_the_form_that_the_cluster_knows),
        TEST(test_request__needs_a_whole_id_and_a_key_that_is_a_text),
        TEST(test_request__is_automatic_only_for_a_remote),
        TEST(test_decision__needs_a_known_verb_and_a_promotion),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
