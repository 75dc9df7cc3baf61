#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/lifecycle/commands.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/plans/plan.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/attachment.h"
#include "promotion/record/promotion.h"
#include "promotion/releases/environment.h"
#include "promotion/releases/restored_tags.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/content/untagged.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"
#include "store/catalog/untagged_lifetime.h"
#include "tests/lib/deletion_fixture.h"
#include "tests/lib/old_commands.h"
#include "tests/lib/promotion_fixture.h"

/* Going back to what a stage had, and what it had when. */

#define SHOP_TEST(name) cmocka_unit_test_setup_teardown(name, shop_setup, shop_teardown)

#define SOAKED(rollback)                                                                           \
    "{\"stages\":[{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"},"                 \
    "{\"name\":\"prod\",\"repos\":\"prod/shop/*\",\"write\":\"promotion-only\",\"from\":\"dev\","  \
    "\"gates\":[{\"id\":\"soak\",\"type\":\"soak\",\"min\":\"1h\"},"                               \
    "{\"id\":\"size\",\"type\":\"size\",\"maxImage\":\"1MB\"}]" rollback "}]}"

static struct digest promote(struct catalog_fixture *fixture, const char *id, const char *name)
{
    struct digest digest = fixture_image(fixture, "dev/shop/web", name, "stable");

    assert_int_equal(shop_create(fixture, id, "prod", "dev/shop/web", "stable").status, OK);
    fixture->time_ms += HOUR_MS;
    assert_int_equal(shop_commit(fixture, id).status, OK);
    return digest;
}

static struct shop_result ask(struct catalog_fixture *fixture, const char *name,
                              const char *repository, const struct digest *digest)
{
    char memory[PROMOTION_ID_SIZE + 1];
    struct promotion_request_item item = {
        .source = text_of(repository), .root = *digest, .tags = {text_of("stable")}, .n_tags = 1};
    struct promotion_request request = {.pipeline = text_of("shop"),
                                        .to = text_of("prod"),
                                        .reason = text_of("1042"),
                                        .kind = KIND_ROLLBACK,
                                        .items = &item,
                                        .n_items = 1};
    struct digest hash = digest_of_text(name);
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_promotion_create(&command, &id, text_of("ci"), shop_id(name, memory), &request,
                             text_of(""), &hash);
    return shop_result_of(fixture, &command);
}

/* What prod had under its tag; algorithm 0: nothing. */
static struct digest prod_at(struct catalog_fixture *fixture, struct environment_instant moment)
{
    struct environment_part part = {.instant = moment};
    struct environment_tag tag;
    struct digest digest = {};
    struct pipeline *pipeline;
    struct catalog_txn txn;
    struct reason why;

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(policy_load(&txn, text_of("shop"), &pipeline, &why), OK);
    part.stage = pipeline_stage(pipeline, text_of("prod"));
    ENVIRONMENT_FOR_EACH (tag, &txn, &part) {
        assert_true(bytes_equal_string(tag.repository, "prod/shop/web"));
        assert_true(bytes_equal_string(tag.interval.tag, "stable"));
        assert_int_equal(digest.algorithm, 0);
        digest = tag.interval.digest;
    }
    pipeline_release(pipeline);
    catalog_read_end(&txn);
    return digest;
}

static enum error revision_moment(struct catalog_fixture *fixture, uint64_t revision,
                                  struct environment_instant *out)
{
    struct pipeline *pipeline;
    struct catalog_txn txn;
    struct reason why;
    enum error error;

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(policy_load(&txn, text_of("shop"), &pipeline, &why), OK);
    error = environment_of_revision(&txn, pipeline, pipeline_stage(pipeline, text_of("prod")),
                                    revision, out, &why);
    pipeline_release(pipeline);
    catalog_read_end(&txn);
    return error;
}

static void test_rollback__goes_back_at_once(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest one, two, now;
    struct promotion promotion;

    assert_int_equal(shop_pipeline(fixture, "shop", SOAKED("")), OK);
    one = promote(fixture, "A", "web-1");
    two = promote(fixture, "B", "web-2");
    assert_int_equal(shop_tag(fixture, "prod/shop/web", "stable", &now), OK);
    assert_true(digest_equal(&now, &two));
    assert_int_equal(ask(fixture, "R", "prod/shop/web", &one).status, OK);
    assert_int_equal(shop_commit(fixture, "R").status, OK);
    assert_int_equal(shop_tag(fixture, "prod/shop/web", "stable", &now), OK);
    assert_true(digest_equal(&now, &one));
    promotion = shop_load(fixture, "R");
    assert_true(promotion_is(&promotion, KIND_ROLLBACK));
    assert_int_equal(promotion.stage_revision, 3);
    promotion_destroy(&promotion);
}

static void test_environment__revisions_of_one_entry_differ(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct buffer commands[2] = {fixture_command(), fixture_command()};
    struct buffer results[2] = {fixture_command(), fixture_command()};
    struct bytes views[2];
    struct environment_instant first;
    struct digest one, then;
    char memory[PROMOTION_ID_SIZE + 1];

    assert_int_equal(shop_pipeline(fixture, "shop", SOAKED("")), OK);
    one = fixture_image(fixture, "dev/shop/web", "web-1", "stable");
    (void)fixture_image(fixture, "dev/shop/api", "api-1", "stable");
    assert_int_equal(shop_create(fixture, "A", "prod", "dev/shop/web", "stable").status, OK);
    assert_int_equal(shop_create(fixture, "B", "prod", "dev/shop/api", "stable").status, OK);
    for (size_t i = 0; i < 2; i++) {
        struct command_id id = fixture_id(fixture);

        command_promotion_commit(&commands[i], &id, text_of("ci"),
                                 shop_id(i == 0 ? "A" : "B", memory));
        views[i] = buffer_view(&commands[i]);
    }
    catalog_apply(fixture->catalog,
                  &(struct catalog_entry){.index = ++fixture->index,
                                          .term = 1,
                                          .time_ms = fixture->time_ms + 2 * HOUR_MS,
                                          .commands = views,
                                          .n = 2},
                  results);
    for (size_t i = 0; i < 2; i++) {
        buffer_release(&commands[i]);
        buffer_release(&results[i]);
    }
    assert_int_equal(shop_state(fixture, "B"), PROMOTION_COMMITTED);
    assert_int_equal(revision_moment(fixture, 1, &first), OK);
    then = prod_at(fixture, first); /* It fails if it meets prod/shop/api. */
    assert_true(digest_equal(&then, &one));
}

static void test_rollback__only_to_what_was_promoted_there(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest never, one;

    assert_int_equal(shop_pipeline(fixture, "shop", SOAKED("")), OK);
    one = promote(fixture, "A", "web-1");
    never = fixture_image(fixture, "dev/shop/web", "web-2", "new");
    assert_int_equal(ask(fixture, "R1", "prod/shop/web", &never).error, ERROR_INVALID);
    assert_int_equal(ask(fixture, "R2", "dev/shop/web", &one).error, ERROR_INVALID);
    assert_int_equal(ask(fixture, "R3", "prod/shop/api", &one).error, ERROR_INVALID);
}

/* A tag of the tag schemes may name any manifest, an image too. */
static void test_rollback__not_to_what_came_along(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest one, other;
    char tag[ATTACHMENT_TAG_SIZE];

    assert_int_equal(shop_pipeline(fixture, "shop", SOAKED("")), OK);
    one = fixture_image(fixture, "dev/shop/web", "web-1", "stable");
    attachment_tag(&one, 3, tag);
    other = fixture_image(fixture, "dev/shop/web", "other", tag);
    (void)promote(fixture, "A", "web-1");
    assert_int_equal(shop_tag(fixture, "prod/shop/web", tag, &one), OK);
    assert_true(digest_equal(&one, &other));
    assert_int_equal(ask(fixture, "R", "prod/shop/web", &other).error, ERROR_INVALID);
}

static void test_rollback__asks_the_gates_that_the_stage_lists(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest one;

    assert_int_equal(shop_pipeline(fixture, "shop", SOAKED(",\"rollback\":{\"gates\":[\"soak\"]}")),
                     OK);
    one = promote(fixture, "A", "web-1");
    (void)promote(fixture, "B", "web-2");
    assert_int_equal(ask(fixture, "R", "prod/shop/web", &one).status, OK);
    assert_string_equal(shop_commit(fixture, "R").code, "SOAK_NOT_CURRENT");
    assert_int_equal(shop_pipeline(fixture, "shop", SOAKED(",\"rollback\":{\"gates\":[\"x\"]}")),
                     ERROR_INVALID);
}

static void test_environment__knows_every_moment(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct environment_instant moment = {.is_now = true};
    struct digest one, two, found;
    uint64_t before = fixture->time_ms, between;

    assert_int_equal(shop_pipeline(fixture, "shop", SOAKED("")), OK);
    one = promote(fixture, "A", "web-1");
    between = fixture->time_ms;
    two = promote(fixture, "B", "web-2");

    found = prod_at(fixture, moment);
    assert_true(digest_equal(&found, &two));
    found = prod_at(fixture, (struct environment_instant){.time_ms = between});
    assert_true(digest_equal(&found, &one));
    found = prod_at(fixture, (struct environment_instant){.time_ms = before});
    assert_int_equal(found.algorithm, 0);
    assert_int_equal(revision_moment(fixture, 1, &moment), OK);
    found = prod_at(fixture, moment);
    assert_true(digest_equal(&found, &one));
    assert_int_equal(revision_moment(fixture, 2, &moment), OK);
    found = prod_at(fixture, moment);
    assert_true(digest_equal(&found, &two));
    assert_int_equal(revision_moment(fixture, 0, &moment), ERROR_NOT_FOUND);
    assert_int_equal(revision_moment(fixture, 3, &moment), ERROR_NOT_FOUND);
}

/* What a tag had last stays to go back to, and no more than the stage says. */
static void test_rollback__revisions_are_kept(void **state)
{
    static const char document[] =
        "{\"stages\":[{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"},"
        "{\"name\":\"prod\",\"repos\":\"prod/shop/*\",\"write\":\"promotion-only\","
        "\"from\":\"dev\",\"tags\":{\"keepRevisions\":1}}]}";
    struct catalog_fixture *fixture = *state;
    const struct bytes prod = text_of("prod/shop/web");
    struct digest first, second, third;
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    struct catalog_txn txn;

    assert_int_equal(shop_pipeline(fixture, "shop", document), OK);
    command_untagged_lifetime_put(&command, &id, text_of("admin"), text_of(""), LIFETIME_MIN_MS);
    assert_int_equal(fixture_apply(fixture, &command), OK);
    first = promote(fixture, "one", "first");
    second = promote(fixture, "two", "second");
    third = promote(fixture, "three", "third");
    catalog_read(fixture->catalog, &txn);
    assert_int_equal(untagged_reason(&txn, prod, &third, fixture->time_ms + HOUR_MS),
                     KEEP_REASON_TAG);
    assert_int_equal(untagged_reason(&txn, prod, &second, fixture->time_ms + HOUR_MS),
                     KEEP_REASON_REVISION);
    assert_int_equal(untagged_reason(&txn, prod, &first, fixture->time_ms + 2 * HOUR_MS),
                     KEEP_REASON_NONE);
    catalog_read_end(&txn);
}

#define ONLY_DEV  "{\"stages\":[{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"}]}"
#define TAG_RULES ",\"tags\":{\"version\":\"numbers\",\"channels\":[\"stable\"]}"

static void test_rollback__undoes_promotions_only(void **state)
{
    enum { CURRENT, KEPT, GONE, PUSHED };
    static const struct {
        const char *tag; /* "stable" exists now. */
        const char *set_by, *moved_by, *actor;
        int image;
        enum rollback_effect effect;
    } cases[] = {
        {"stable", "A", "B", "ci", CURRENT, ROLLBACK_SAME},
        {"stable", "A", "B", "ci", KEPT, ROLLBACK_RESTORES},
        {"stable", "A", "B", "ci", GONE, ROLLBACK_FAILS},
        {"stable", "A", "", "retention/old", KEPT, ROLLBACK_RESTORES},
        {"stable", "A", "", "retention/old", GONE, ROLLBACK_LEAVES},
        {"stable", "", "", "ci", KEPT, ROLLBACK_LEAVES},
        {"stable", "", "B", "ci", KEPT, ROLLBACK_RESTORES},
        {"stable", "", "B", "ci", PUSHED, ROLLBACK_UNGATED},
        {"latest", "A", "B", "ci", KEPT, ROLLBACK_BARRED},
        {"1.0", "A", "", "retention/old", KEPT, ROLLBACK_LEAVES},
        {"1.0", "A", "", "retention", KEPT, ROLLBACK_LEAVES},
        {"1.0", "A", "", "alice", KEPT, ROLLBACK_RESTORES},
        {"1.0", "A", "B", "ci", KEPT, ROLLBACK_RESTORES},
        {"1.0", "A", "B", "ci", GONE, ROLLBACK_LEAVES},
    };
    struct catalog_fixture *fixture = *state;
    struct digest images[4];
    struct pipeline *pipeline;
    struct catalog_txn txn;
    struct reason why;

    assert_int_equal(shop_pipeline(fixture, "shop", ONLY_DEV), OK);
    images[PUSHED] = fixture_image(fixture, "prod/shop/web", "web-0", "stable");
    assert_int_equal(shop_pipeline(fixture, "shop", SOAKED(TAG_RULES)), OK);
    images[KEPT] = promote(fixture, "A", "web-1");
    images[CURRENT] = promote(fixture, "B", "web-2");
    images[GONE] = digest_of_text("gone");
    catalog_read(fixture->catalog, &txn);
    assert_int_equal(policy_load(&txn, text_of("shop"), &pipeline, &why), OK);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const struct tag_interval then = {.digest = images[cases[i].image],
                                          .from_promotion = text_of(cases[i].set_by),
                                          .to_index = 1,
                                          .to_actor = text_of(cases[i].actor),
                                          .to_promotion = text_of(cases[i].moved_by)};

        assert_int_equal(rollback_effect_of(&txn, pipeline_stage(pipeline, text_of("prod")),
                                            text_of("prod/shop/web"), text_of(cases[i].tag), &then),
                         cases[i].effect);
    }
    pipeline_release(pipeline);
    catalog_read_end(&txn);
}

static enum error plan_twice(struct catalog_fixture *fixture, const struct digest *digest,
                             const char *second_tag)
{
    const struct bytes web = text_of("prod/shop/web");
    struct promotion_request_item items[] = {
        {.source = web, .root = *digest, .tags = {text_of("stable")}, .n_tags = 1},
        {.source = web, .root = *digest, .tags = {text_of(second_tag)}, .n_tags = 1}};
    const struct promotion_request request = {
        .to = text_of("prod"), .kind = KIND_ROLLBACK, .items = items, .n_items = 2};
    struct promotion promotion;
    struct pipeline *pipeline;
    struct catalog_txn txn;
    struct reason why;
    enum error error;

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(policy_load(&txn, text_of("shop"), &pipeline, &why), OK);
    promotion_init(&promotion, 2);
    error = plan_make(&txn, pipeline, &request, &promotion, &why);
    promotion_destroy(&promotion);
    pipeline_release(pipeline);
    catalog_read_end(&txn);
    return error;
}

static void test_rollback__names_an_image_twice_from_its_level_on(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest one;

    fixture_release(fixture);
    shop_open_at(fixture, LEVEL_7 - 1);
    assert_int_equal(shop_pipeline(fixture, "shop", SOAKED("")), OK);
    one = promote(fixture, "A", "web-1");
    assert_int_equal(plan_twice(fixture, &one, "canary"), ERROR_INVALID);
    for (uint64_t member = 1; member <= 2; member++) {
        shop_announce(fixture, member, LEVEL_7);
    }
    assert_int_equal(plan_twice(fixture, &one, "canary"), OK);
    assert_int_equal(plan_twice(fixture, &one, "stable"), ERROR_INVALID);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SHOP_TEST(test_rollback__goes_back_at_once),
        SHOP_TEST(test_rollback__only_to_what_was_promoted_there),
        SHOP_TEST(test_rollback__not_to_what_came_along),
        SHOP_TEST(test_rollback__asks_the_gates_that_the_stage_lists),
        SHOP_TEST(test_rollback__revisions_are_kept),
        SHOP_TEST(test_rollback__undoes_promotions_only),
        SHOP_TEST(test_rollback__names_an_image_twice_from_its_level_on),
        SHOP_TEST(test_environment__knows_every_moment),
        SHOP_TEST(test_environment__revisions_of_one_entry_differ),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
