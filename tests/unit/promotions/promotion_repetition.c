/* Requests and decisions that are made again, as the log applies them. */

#include "promotion/evaluation/webhook.h"
#include "promotion/holds/holds.h"
#include "promotion/lifecycle/repetition.h"
#include "promotion/plans/linked.h"
#include "store/catalog/replay.h"
#include "tests/lib/release_fixture.h"

#define WEB "dev/shop/web"
#define API "dev/shop/api"

#define APPROVALS                                                                                  \
    ",\"gates\":[{\"id\":\"ok\",\"type\":\"approvals\",\"expire\":\"10h\",\"rules\":[{\"min\":1}]" \
    "}]"
#define CHANNEL ",\"tags\":{\"version\":\"semver\",\"channels\":[\"stable\"]}"
#define STAGE(name)                                                                                \
    "{\"name\":\"" name "\",\"repos\":\"prod/" name "/*\",\"write\":\"promotion-only\","           \
    "\"from\":\"dev\"%s}"

/* A pipeline from dev to eu and us. top and stage: more members, with their commas. */
static void put_regions(struct catalog_fixture *fixture, const char *top, const char *stage)
{
    char document[2048];

    snprintf(document, sizeof document,
             "{%s\"stages\":[{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"}," STAGE(
                 "eu") "," STAGE("us") "]}",
             top, stage, stage);
    assert_int_equal(shop_pipeline(fixture, "shop", document), OK);
}

static int setup(void **state)
{
    shop_setup(state);
    put_regions(*state, "", APPROVALS);
    (void)fixture_image(*state, WEB, "web", "1.0.0");
    (void)fixture_image(*state, API, "api", "1.0.0");
    return 0;
}

/* By default, "ci" asks for web:1.0.0 in eu. */
struct ask {
    const char *actor, *key, *reason, *tag;
    const char *us; /* The name of a linked promotion to us. */
    bool has_api, has_stable;
    const struct digest *expect; /* Under the last tag of web in eu. */
};

static struct bytes text_or(const char *text, const char *otherwise)
{
    return text_of(text != NULL ? text : otherwise);
}

static struct shop_result ask(struct catalog_fixture *fixture, const char *name, struct ask how)
{
    struct bytes tag = text_or(how.tag, "1.0.0");
    struct promotion_request_item items[] = {{.source = text_of(WEB),
                                              .tag = tag,
                                              .tags = {tag, text_of("stable")},
                                              .n_tags = 1 + how.has_stable},
                                             {.source = text_of(API), .tag = tag}};
    struct promotion_expect expect = {text_of("prod/eu/web"), items[0].tags[how.has_stable],
                                      how.expect != NULL ? *how.expect : (struct digest){}};
    struct promotion_request request = {.pipeline = text_of("shop"),
                                        .to = text_of("eu"),
                                        .reason = text_or(how.reason, ""),
                                        .items = items,
                                        .n_items = 1 + how.has_api,
                                        .expects = &expect,
                                        .n_expects = how.expect != NULL};
    struct linked_stages stages = {{text_of("eu"), text_of("us")}, 2};
    struct digest hash = digest_of_text("request");
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    char ids[2 * PROMOTION_ID_SIZE + 1];

    (void)shop_id(name, ids);
    if (how.us == NULL) {
        command_promotion_create(&command, &id, text_or(how.actor, "ci"), text_of(ids), &request,
                                 text_or(how.key, ""), &hash);
    } else {
        (void)shop_id(how.us, ids + PROMOTION_ID_SIZE);
        command_promotion_create_linked(&command, &id, text_or(how.actor, "ci"), text_of(ids),
                                        &request, &stages, text_or(how.key, ""), &hash);
    }
    return shop_result_of(fixture, &command);
}

/* names: one letter for the promotion of each stage. repetitions: as in the result's code. */
#define assert_answer(call, names, repetitions)                                                    \
    do {                                                                                           \
        const struct shop_result answer = (call);                                                  \
        char letters[3] = {answer.ids[PROMOTION_ID_SIZE - 1],                                      \
                           answer.ids[2 * PROMOTION_ID_SIZE - 1]};                                 \
                                                                                                   \
        assert_int_equal(answer.status, OK);                                                       \
        assert_string_equal(letters, names);                                                       \
        assert_string_equal(answer.code, repetitions);                                             \
    } while (0)

static void finish(struct catalog_fixture *fixture, const char *name)
{
    assert_int_equal(shop_decide(fixture, "alice", name, true).status, OK);
    assert_int_equal(shop_commit(fixture, name).status, OK);
}

static void release(struct catalog_fixture *fixture, const char *name, struct ask how)
{
    assert_answer(ask(fixture, name, how), name, "n");
    finish(fixture, name);
}

static size_t count_linked(struct catalog_fixture *fixture, const char *name)
{
    struct promotion promotion = shop_load(fixture, name);
    size_t n = linked_count(promotion.linked);

    promotion_destroy(&promotion);
    return n;
}

static struct shop_result cancel(struct catalog_fixture *fixture, const char *actor,
                                 const char *name)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    char memory[PROMOTION_ID_SIZE + 1];

    command_promotion_cancel(&command, &id, text_of(actor), shop_id(name, memory), text_of(""));
    return shop_result_of(fixture, &command);
}

/* --- open promotions -------------------------------------------------------------------------- */

static void test_open__only_the_same_request_gets_it(void **state)
{
    struct catalog_fixture *fixture = *state;

    assert_answer(ask(fixture, "A", (struct ask){.key = "one"}), "A", "n");
    assert_answer(ask(fixture, "B", (struct ask){.key = "two"}), "A", "o");
    assert_true(ask(fixture, "B", (struct ask){}).is_repeat);
    assert_answer(ask(fixture, "C", (struct ask){.actor = "eve"}), "C", "n");
    assert_answer(ask(fixture, "D", (struct ask){.reason = "CHG-2"}), "D", "n");
    assert_answer(ask(fixture, "E", (struct ask){.has_stable = true}), "E", "n");
    assert_answer(ask(fixture, "F", (struct ask){.has_api = true}), "F", "n");
    assert_int_equal(cancel(fixture, "ci", "A").status, OK);
    assert_answer(ask(fixture, "G", (struct ask){.key = "two"}), "A", "");
    assert_answer(ask(fixture, "G", (struct ask){}), "G", "n");
}

/* The last letter of the oldest other open promotion that is identical, or '-' without one. */
static char identical_to(struct catalog_fixture *fixture, const char *name)
{
    struct promotion promotion = shop_load(fixture, name), other;
    struct catalog_txn txn;
    char letter = '-';

    catalog_read(fixture->catalog, &txn);
    if (repetition_load_identical(&txn, &promotion, &other)) {
        letter = (char)other.id.data[PROMOTION_ID_SIZE - 1];
        promotion_destroy(&other);
    }
    catalog_read_end(&txn);
    promotion_destroy(&promotion);
    return letter;
}

static void test_open__is_identical_to_the_same_images_of_another_requester(void **state)
{
    struct catalog_fixture *fixture = *state;

    assert_answer(ask(fixture, "A", (struct ask){}), "A", "n");
    assert_answer(ask(fixture, "B", (struct ask){.has_stable = true}), "B", "n");
    assert_int_equal(identical_to(fixture, "A"), '-');
    assert_answer(ask(fixture, "C", (struct ask){.actor = "eve"}), "C", "n");
    assert_int_equal(identical_to(fixture, "A"), 'C');
    assert_int_equal(identical_to(fixture, "C"), 'A');
}

static void test_open__is_found_before_supersede_and_with_a_new_plan(void **state)
{
    static const char *const rules[] = {",\"supersede\":\"fail\"" APPROVALS,
                                        ",\"supersede\":\"supersede-pending\"" APPROVALS};
    struct catalog_fixture *fixture = *state;

    assert_answer(ask(fixture, "A", (struct ask){}), "A", "n");
    for (size_t i = 0; i < 2; i++) {
        put_regions(fixture, "", rules[i]);
        assert_answer(ask(fixture, "B", (struct ask){}), "A", "o");
        assert_string_equal(shop_commit(fixture, "A").code, "POLICY_CHANGED");
        assert_answer(ask(fixture, "B", (struct ask){}), "A", "o");
    }
}

static void test_open__one_that_cannot_commit_is_not_reused(void **state)
{
    struct catalog_fixture *fixture = *state;

    shop_set_forward_only(fixture, false);
    assert_answer(ask(fixture, "A", (struct ask){.has_stable = true}), "A", "n");
    (void)fixture_image(fixture, WEB, "old", "0.9.0");
    release(fixture, "B", (struct ask){.tag = "0.9.0", .has_stable = true});
    assert_answer(ask(fixture, "C", (struct ask){.has_stable = true}), "C", "n");
}

static void test_open__a_webhook_that_refused_is_asked_again(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    struct promotion open;

    put_regions(
        fixture, "",
        ",\"gates\":[{\"id\":\"size\",\"type\":\"size\",\"maxImage\":\"1B\"},{\"id\":\"hook\","
        "\"type\":\"webhook\",\"url\":\"https://gates.example/\",\"secret\":\"s\"}]");
    assert_answer(ask(fixture, "A", (struct ask){}), "A", "n");
    assert_answer(ask(fixture, "B", (struct ask){}), "A", "o"); /* Its size would block both. */
    open = shop_load(fixture, "A");
    command_webhook_answer(&command, &id, text_of("caisson"), open.id, text_of("hook"),
                           &open.plan_hash, WEBHOOK_REJECTED, text_of("no"));
    promotion_destroy(&open);
    assert_int_equal(shop_result_of(fixture, &command).status, OK);
    assert_answer(ask(fixture, "B", (struct ask){}), "B", "n");
    assert_answer(ask(fixture, "C", (struct ask){}), "B", "o");
}

/* --- achieved states -------------------------------------------------------------------------- */

static void test_achieved__needs_all_tags_and_attachments(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image, signature, other = digest_of_text("other");

    release(fixture, "A", (struct ask){});
    assert_answer(ask(fixture, "B", (struct ask){.actor = "eve", .reason = "again"}), "A", "a");
    assert_answer(ask(fixture, "B", (struct ask){.expect = &(struct digest){}}), "A", "a");
    assert_int_equal(shop_commit(fixture, "B").error, ERROR_NOT_FOUND);
    assert_answer(ask(fixture, "B", (struct ask){.expect = &other}), "B", "n");
    release(fixture, "C", (struct ask){.has_stable = true});
    assert_answer(ask(fixture, "D", (struct ask){.has_stable = true}), "C", "a");
    assert_int_equal(shop_tag(fixture, WEB, "1.0.0", &image), OK);
    assert_int_equal(shop_attach(fixture, WEB, "signature", &image, &signature), OK);
    assert_answer(ask(fixture, "D", (struct ask){}), "D", "n");
}

static void test_achieved__a_set_gets_the_last_of_its_promotions(void **state)
{
    struct catalog_fixture *fixture = *state;

    assert_int_equal(shop_create(fixture, "A", "eu", API, "1.0.0").status, OK);
    finish(fixture, "A");
    assert_answer(ask(fixture, "B", (struct ask){.has_api = true}), "B", "n");
    release(fixture, "C", (struct ask){});
    assert_answer(ask(fixture, "D", (struct ask){.has_api = true}), "C", "a");
}

static void test_achieved__needs_every_tag_of_every_image(void **state)
{
    struct catalog_fixture *fixture = *state;
    const struct ask both = {.has_api = true, .has_stable = true, .expect = &(struct digest){}};

    put_regions(fixture, "", CHANNEL APPROVALS);
    release(fixture, "A", both);
    assert_answer(ask(fixture, "B", both), "A", "a");
    (void)fixture_image(fixture, WEB, "next", "2.0.0-rc.1");
    release(fixture, "C", (struct ask){.tag = "2.0.0-rc.1", .has_stable = true});
    assert_answer(ask(fixture, "D", (struct ask){.has_api = true}), "A", "a");
    assert_answer(ask(fixture, "D", both), "D", "n");
}

static void test_achieved__is_found_in_a_stage_with_two_sources(void **state)
{
    struct catalog_fixture *fixture = *state;

    assert_int_equal(
        shop_pipeline(fixture, "shop",
                      "{\"stages\":[{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"},"
                      "{\"name\":\"qa\",\"repos\":\"qa/*\",\"write\":\"open\"},"
                      "{\"name\":\"eu\",\"repos\":\"prod/eu/*\",\"write\":\"promotion-only\","
                      "\"from\":[\"dev\",\"qa\"]" APPROVALS "}]}"),
        OK);
    (void)fixture_image(fixture, "qa/web", "web", "1.0.0");
    release(fixture, "A", (struct ask){});
    assert_answer(ask(fixture, "B", (struct ask){}), "A", "a");
    (void)fixture_image(fixture, "qa/web", "another image", "1.0.0");
    assert_answer(ask(fixture, "B", (struct ask){}), "B", "n");
}

static void test_achieved__a_release_with_a_successor_needs_forward_only(void **state)
{
    struct catalog_fixture *fixture = *state;

    put_regions(fixture, "\"forwardOnly\":false,", CHANNEL APPROVALS);
    release(fixture, "A", (struct ask){.has_stable = true});
    (void)fixture_image(fixture, WEB, "next", "1.0.1");
    release(fixture, "B", (struct ask){.tag = "1.0.1"});
    assert_answer(ask(fixture, "C", (struct ask){.has_stable = true}), "C", "n");
    put_regions(fixture, "", CHANNEL APPROVALS);
    assert_answer(ask(fixture, "D", (struct ask){.has_stable = true}), "A", "a");
    release(fixture, "E", (struct ask){.tag = "1.0.1", .has_stable = true});
    assert_answer(ask(fixture, "F", (struct ask){}), "F", "n");
}

static void hold(struct catalog_fixture *fixture, const char *name, struct hold what)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    char memory[PROMOTION_ID_SIZE + 1];

    what.id = shop_id(name, memory);
    what.reason = text_of("incident 7");
    command_hold_put(&command, &id, text_of("admin"), &what);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static void test_achieved__a_quarantine_counts_but_a_freeze_does_not(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image;

    release(fixture, "A", (struct ask){});
    hold(fixture, "H", (struct hold){.kind = HOLD_FREEZE});
    assert_answer(ask(fixture, "B", (struct ask){}), "A", "a");
    assert_int_equal(shop_tag(fixture, WEB, "1.0.0", &image), OK);
    hold(fixture, "Q", (struct hold){.kind = HOLD_QUARANTINE, .digest = image});
    assert_answer(ask(fixture, "B", (struct ask){}), "B", "n");
}

static void test_achieved__a_pushed_image_or_one_without_receipts_passes_the_gates(void **state)
{
    struct catalog_fixture *fixture = *state;

    (void)fixture_image(fixture, "other/web", "web", "1.0.0");
    assert_int_equal(
        shop_pipeline(
            fixture, "shop",
            "{\"stages\":[{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"},"
            "{\"name\":\"eu\",\"repos\":\"other/*\",\"write\":\"open\",\"from\":\"dev\"}]}"),
        OK);
    assert_answer(ask(fixture, "A", (struct ask){}), "A", "n");

    put_regions(fixture, "", APPROVALS);
    release(fixture, "B", (struct ask){.reason = "first"});
    assert_int_equal(
        shop_pipeline(fixture, "shop",
                      "{\"stages\":[{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"},"
                      "{\"name\":\"eu\",\"repos\":\"prod/eu/"
                      "*\",\"write\":\"promotion-only\",\"from\":\"dev\","
                      "\"receipts\":\"receipts/eu\"" APPROVALS "}]}"),
        OK);
    release(fixture, "C", (struct ask){.reason = "for the receipts"});
    assert_true(ask(fixture, "D", (struct ask){}).is_repeat);
}

static void test_achieved__follows_rollbacks_in_both_stages(void **)
{
    struct catalog_fixture fixture;
    struct release_result first, rollback;
    struct digest good, bad;

    release_fixture_open(&fixture, SHOP_LEVEL_OWN, "", "");
    good = release_push(&fixture, "good", "1.0.0");
    bad = release_push(&fixture, "bad", "1.0.1");
    first = release_promote(&fixture, "test", &good, "stable");
    assert_true(release_promote(&fixture, "test", &bad, "stable").is_committed);
    assert_true(release_promote(&fixture, "prod", &bad, "stable").is_committed);
    assert_true(release_request(&fixture, "prod", &bad, "stable").last.is_repeat);
    rollback = release_request_rollback(&fixture, "test", 1, ROLL_BACK);
    assert_string_equal(release_request_rollback(&fixture, "test", 1, ROLL_BACK).last.ids,
                        rollback.last.ids);
    assert_true(release_commit(&fixture, rollback).is_committed);
    assert_string_equal(release_request(&fixture, "test", &good, "stable").last.ids,
                        first.last.ids);
    assert_false(release_request(&fixture, "test", &bad, "stable").last.is_repeat);
    assert_false(release_request(&fixture, "prod", &bad, "stable").last.is_repeat);
    fixture_release(&fixture);
}

/* --- linked requests -------------------------------------------------------------------------- */

static void test_linked__each_stage_repeats_by_itself(void **state)
{
    struct catalog_fixture *fixture = *state;

    assert_answer(ask(fixture, "A", (struct ask){}), "A", "n");
    assert_answer(ask(fixture, "B", (struct ask){.us = "U", .key = "one"}), "AU", "on");
    assert_int_equal(count_linked(fixture, "A") + count_linked(fixture, "U"), 4);
    assert_answer(ask(fixture, "C", (struct ask){.us = "V"}), "AU", "oo");
    finish(fixture, "A");
    assert_answer(ask(fixture, "C", (struct ask){.us = "V"}), "AU", "ao");
    assert_int_equal(cancel(fixture, "ci", "U").status, OK);
    assert_answer(ask(fixture, "C", (struct ask){.us = "V", .key = "two"}), "AV", "an");
    assert_int_equal(count_linked(fixture, "V"), 0);
    assert_answer(ask(fixture, "D", (struct ask){.us = "W", .key = "one"}), "AU", "");
    assert_answer(ask(fixture, "D", (struct ask){.us = "W", .key = "two"}), "AV", "");
}

/* --- decisions -------------------------------------------------------------------------------- */

static void test_reject__ends_identical_promotions(void **state)
{
    struct catalog_fixture *fixture = *state;

    assert_answer(ask(fixture, "A", (struct ask){.us = "U"}), "AU", "nn");
    assert_answer(ask(fixture, "B", (struct ask){.actor = "eve", .reason = "mine"}), "B", "n");
    assert_answer(ask(fixture, "C", (struct ask){.has_stable = true}), "C", "n");
    assert_answer(ask(fixture, "D", (struct ask){.has_api = true}), "D", "n");
    assert_int_equal(shop_decide(fixture, "alice", "A", true).status, OK);
    assert_false(shop_decide(fixture, "bob", "B", false).is_repeat);
    assert_int_equal(shop_state(fixture, "A"), PROMOTION_REJECTED);
    assert_int_equal(shop_state(fixture, "U"), PROMOTION_OPEN);
    assert_int_equal(shop_state(fixture, "C"), PROMOTION_OPEN);
    assert_int_equal(shop_state(fixture, "D"), PROMOTION_OPEN);
    assert_true(shop_decide(fixture, "bob", "A", false).is_repeat);
    assert_true(shop_decide(fixture, "bob", "B", false).is_repeat);
    assert_int_equal(shop_decide(fixture, "alice", "A", true).error, ERROR_CONFLICT);
    assert_int_equal(shop_decide(fixture, "alice", "A", false).error, ERROR_CONFLICT);
}

static void test_approve__again_only_renews_an_old_approval(void **state)
{
    struct catalog_fixture *fixture = *state;

    assert_answer(ask(fixture, "A", (struct ask){}), "A", "n");
    assert_false(shop_decide(fixture, "alice", "A", true).is_repeat);
    assert_true(shop_decide(fixture, "alice", "A", true).is_repeat);
    fixture->time_ms += 6 * HOUR_MS;
    assert_false(shop_decide(fixture, "alice", "A", true).is_repeat);
    fixture->time_ms += 6 * HOUR_MS;
    assert_int_equal(shop_commit(fixture, "A").status, OK);
    assert_true(shop_decide(fixture, "alice", "A", true).is_repeat);
    assert_int_equal(shop_decide(fixture, "bob", "A", true).error, ERROR_CONFLICT);
    assert_int_equal(shop_decide(fixture, "alice", "A", false).error, ERROR_CONFLICT);
    assert_int_equal(cancel(fixture, "ci", "A").error, ERROR_CONFLICT);
}

static void test_cancel__again_needs_the_same_permission(void **state)
{
    struct catalog_fixture *fixture = *state;

    assert_answer(ask(fixture, "A", (struct ask){}), "A", "n");
    assert_false(cancel(fixture, "ci", "A").is_repeat);
    assert_true(cancel(fixture, "ci", "A").is_repeat);
    assert_int_equal(cancel(fixture, "eve", "A").error, ERROR_NOT_ELIGIBLE);
}

static void test_level__earlier_logs_know_no_repetition(void **)
{
    struct catalog_fixture fixture;

    shop_open_at(&fixture, LEVEL_10 - 1);
    put_regions(&fixture, "", APPROVALS);
    (void)fixture_image(&fixture, WEB, "web", "1.0.0");
    assert_answer(ask(&fixture, "A", (struct ask){.us = "U"}), "A", "");
    assert_answer(ask(&fixture, "B", (struct ask){}), "B", "");
    assert_int_equal(shop_decide(&fixture, "bob", "B", false).status, OK);
    assert_int_equal(shop_decide(&fixture, "bob", "B", false).error, ERROR_CONFLICT);
    finish(&fixture, "A");
    assert_answer(ask(&fixture, "C", (struct ask){}), "C", "");
    assert_int_equal(cancel(&fixture, "ci", "C").status, OK);
    assert_int_equal(cancel(&fixture, "ci", "C").error, ERROR_CONFLICT);
    fixture_release(&fixture);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, shop_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_open__only_the_same_request_gets_it),
        TEST(test_open__is_identical_to_the_same_images_of_another_requester),
        TEST(test_open__is_found_before_supersede_and_with_a_new_plan),
        TEST(test_open__one_that_cannot_commit_is_not_reused),
        TEST(test_open__a_webhook_that_refused_is_asked_again),
        TEST(test_achieved__needs_all_tags_and_attachments),
        TEST(test_achieved__a_set_gets_the_last_of_its_promotions),
        TEST(test_achieved__needs_every_tag_of_every_image),
        TEST(test_achieved__is_found_in_a_stage_with_two_sources),
        TEST(test_achieved__a_release_with_a_successor_needs_forward_only),
        TEST(test_achieved__a_quarantine_counts_but_a_freeze_does_not),
        TEST(test_achieved__a_pushed_image_or_one_without_receipts_passes_the_gates),
        cmocka_unit_test(test_achieved__follows_rollbacks_in_both_stages),
        TEST(test_linked__each_stage_repeats_by_itself),
        TEST(test_reject__ends_identical_promotions),
        TEST(test_approve__again_only_renews_an_old_approval),
        TEST(test_cancel__again_needs_the_same_permission),
        cmocka_unit_test(test_level__earlier_logs_know_no_repetition),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
