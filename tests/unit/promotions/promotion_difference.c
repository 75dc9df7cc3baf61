#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/rejections.h"
#include "promotion/releases/difference.h"
#include "store/catalog/replay.h"
#include "tests/lib/release_story.h"

#include <string.h>

/* What `promote --all-from test` does with one service, after a history through the real apply. */

#define PIPELINE(prod) PIPELINE_WITH("\"forwardOnly\":false,", prod)
#define FORWARD_ONLY   PIPELINE_WITH("", "")
#define CHANNEL        PIPELINE(",\"channel\":\"stable\"")
#define PIPELINE_WITH(settings, prod)                                                              \
    "{\"pipeline\":\"shop\"," settings "\"stages\":["                                              \
    "{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"},"                              \
    "{\"name\":\"test\",\"repos\":\"test/shop/*\",\"write\":\"promotion-only\",\"from\":\"dev\"}," \
    "{\"name\":\"prod\",\"repos\":\"prod/shop/*\",\"write\":\"promotion-only\",\"from\":"          \
    "\"test\"" prod "}]}"

/* A step is a verb, a letter for the image, and its tags, as in "bA=1.0.0+stable". The verbs are
 * t, p and b: promote to test, to prod, or to both; T and P: withdraw from test or prod; and x:
 * request a promotion to prod, and reject it.
 *
 * The answer has the change, with "!" if it is blocked. Each offer follows with its tags, "-"
 * before a tag that is left out, "*" if it is another version, and the reason to pass it over. */
static const struct row {
    const char *steps, *answer, *pipeline;
} stories[] = {
    {"tA=1.0.0+stable", "new 1.0.0"},
    {"bA=1.0.0+stable", "none"},
    {"bA=1.0.0+stable tB=1.1.0+stable+main", "upgrade 1.1.0+stable"},
    {"bA=latest tB=latest", "upgrade latest"},
    {"bA=9fc0a1b tB=0a1b2c3", "upgrade 0a1b2c3"},
    {"bA=1.0 tB=1.0", "rebuilt 1.0"},
    {"bA=412 tB=1.0.0", "upgrade 1.0.0"},
    /* Going back. */
    {"bA=1.0.0+stable bB=1.1.0+stable tA=1.0.0+stable", "downgrade! 1.0.0+stable(downgrade)"},
    {"bA=1.0.0+stable bB=1.1.0+stable pA=1.0.0+stable", "upgrade! 1.1.0+stable(replaced)"},
    {"bA=1.0.0+stable bB=1.1.0+stable bA=1.0.0+stable", "none"},
    {"bA=9fc0a1b bB=0a1b2c3 pA=9fc0a1b", "upgrade! 0a1b2c3(replaced)"},
    {"tA=2.0.0 pA=stable tB=1.1.0 TA", "downgrade! 1.1.0(downgrade)"},
    {"tB=9fc0a1b bA=1.0.0 pB=9fc0a1b", "none"},
    {"tA=0.1.0 pA=2.0.0-rc.2+next bB=1.0.0 tC=2.0.0-rc.1+next",
     "downgrade! 2.0.0-rc.1+next(downgrade)"},
    /* A reproducible revert. */
    {"bA=1.0.0 bB=1.1.0 tA=1.1.1", "upgrade 1.1.1"},
    {"bA=0aaaaaa bB=1bbbbbb tA=2cccccc", "upgrade 2cccccc"},
    {"bA=latest bB=latest tA=latest", "upgrade latest"},
    /* A new version of the same image. */
    {"bA=1.0.0 tA=1.1.0", "upgrade 1.1.0"},
    {"bA=1.2.3-rc.1 tA=1.2.3", "upgrade 1.2.3"},
    {"bA=9fc0a1b tA=1.0.0", "upgrade 1.0.0"},
    {"tA=1.2.3-rc.1 pA=1.2.3", "none"},
    {"bA=1.0.0 tA=1.1.0 bB=0.9.0", "upgrade 1.1.0"},
    {"bA=1.0.0 pA=2026.1.1 tA=stable", "none"},
    {"tA=1.0.0 pA=stable", "none"},
    {"bA=1.0.0 tA=1.1.0 xA=1.1.0", "upgrade 1.1.0(rejected)"},
    /* Variants. */
    {"bA=1.2.3 bB=1.2.3-alpine tC=1.2.4 tD=1.2.4-alpine tE=1.2.4-debug",
     "upgrade 1.2.4 1.2.4-alpine 1.2.4-debug(unused_variant)"},
    {"bA=1.2.3 bB=1.2.3-alpine bC=1.2.4 tD=1.2.4-alpine", "none 1.2.4-alpine"},
    {"bA=1.2.3 bB=1.2.3-alpine tD=1.2.4-alpine tC=1.2.4 xC=1.2.4",
     "upgrade! 1.2.4(rejected) 1.2.4-alpine(leader_left_out)"},
    {"bA=1.2.3 bB=1.2.3-alpine PB", "none 1.2.3-alpine(withdrawn)"},
    {"bA=2.0.0 bB=1.8.0-alpine tC=2.0.0-alpine tD=1.9.0-alpine",
     "none 2.0.0-alpine 1.9.0-alpine(not_leading)"},
    {"bA=2.0.0 tB=1.1.0-alpine pB=1.3.0-alpine tC=1.2.0-alpine", "none 1.2.0-alpine(downgrade)"},
    /* Backports and pre-releases. */
    {"bA=2.0.0+stable tB=1.9.1", "none 1.9.1*(not_leading)"},
    {"bA=2.0.0 tB=1.9.1 tC=2.1.0", "upgrade 2.1.0 1.9.1(not_leading)"},
    {"bA=1.2.3 tB=1.2.4 tC=2.0.0-beta.1", "upgrade 1.2.4 2.0.0-beta.1*(not_leading)"},
    {"bA=1.2.3 tC=2.0.0-beta.1 tB=1.2.4", "upgrade 1.2.4 2.0.0-beta.1*(not_leading)"},
    {"bA=1.2.3 tC=2.0.0-beta.1", "upgrade 2.0.0-beta.1"},
    {"bA=1.2.3 tB=1.2.4 xB=1.2.4 tC=2.0.0-beta.1", "upgrade 2.0.0-beta.1 1.2.4(rejected)"},
    {"bA=1.2.3 bC=2.0.0-beta.1 tB=1.2.4", "upgrade 1.2.4"},
    {"bA=1.2.3 bC=2.0.0-beta.1+stable tB=1.2.4+stable", "upgrade 1.2.4+stable"},
    {"bA=1.2.3 tB=1.2.4 bC=2.0.0-beta.1", "upgrade 1.2.4"},
    {"bC=2.0.0-beta.1 tB=1.2.4", "new 1.2.4"},
    {"tA=1.2.3 bB=2.0.0-beta.1 tC=2.0.0-beta.2", "upgrade 2.0.0-beta.2 1.2.3(not_leading)"},
    {"tA=1.2.3 pA=1.3.0 bC=2.0.0-beta.1 tB=1.2.4", "downgrade! 1.2.4(downgrade)"},
    {"bA=1.2.3 tB=1.2.4 tC=pr-17", "upgrade 1.2.4 pr-17(not_leading)"},
    {"bA=1.6.0 tB=0.0.0-main", "none 0.0.0-main(not_leading)"},
    /* Short tags. */
    {"bA=1.2.3+1.2+1+latest tB=1.2.4+1.2+1+latest", "upgrade 1.2.4+latest+1+1.2"},
    {"bA=1.2.3+1.2 tB=1.3.0+1.3+1", "upgrade 1.3.0+1.3"},
    {"bB=1.2.3-alpine bA=1.2.3+1.2 tC=1.3.0+1.3", "upgrade 1.3.0+1.3"},
    {"bA=1.2.3 tB=1.2.4+1.2", "upgrade 1.2.4"},
    {"tA=1.3.0-rc.1 pA=1.3.0-rc.1+1 bB=1.2.3 tC=1.2.4+1", "upgrade 1.2.4-1"},
    {"bA=1.2.3+1.2 tB=1.2.4+1.2", "upgrade 1.2.4+1.2", PIPELINE(",\"tags\":{\"version\":\"any\"}")},
    {"bA=1.2 tB=1.2.4+1.2", "upgrade 1.2.4-1.2", PIPELINE(",\"tags\":{\"version\":\"any\"}")},
    /* Numbered suffixes. */
    {"bA=1.4.2 tB=1.4.2-hotfix1", "upgrade 1.4.2-hotfix1"},
    {"bA=1.2.3 bB=1.2.3-alpine3.18 tC=1.2.4-alpine3.19 tD=1.2.4", "upgrade 1.2.4 1.2.4-alpine3.19"},
    {"bA=1.2.3-jdk17 bB=1.2.3-jdk21 tC=1.2.4-jdk21 tD=1.2.4-jdk17",
     "upgrade 1.2.4-jdk21 1.2.4-jdk17*"},
    {"bA=1.2.3-jdk17 tB=1.2.4-jdk21 tC=1.2.4-jdk17", "upgrade 1.2.4-jdk21 1.2.4-jdk17*"},
    {"bA=1.2.3+mainline-alpine3.18 tB=1.2.4+mainline-alpine3.18+build-7",
     "upgrade 1.2.4+mainline-alpine3.18"},
    /* A change of scheme. */
    {"bA=24.11.0 tB=1.0.0", "none 1.0.0*(not_leading)"},
    {"bA=24.11.0 tB=1.0.0 TA", "downgrade! 1.0.0(downgrade)"},
    {"bA=24.11.0 bB=1.0.0 TA PA", "none"},
    /* Withdrawals and rejections. */
    {"bA=1.0.0 bB=2.0.0-rc.1 PB", "upgrade! 2.0.0-rc.1(withdrawn)"},
    {"bA=1.0.0 bB=2.0.0-rc.1 PB tB=2.0.0", "upgrade! 2.0.0(withdrawn)"},
    {"bA=1.0.0 tB=2.0.0-rc.1 TB", "none"},
    {"bA=1.0.0 bB=15.0.0-rc.1+next PB TB tC=1.1.0+next", "upgrade 1.1.0+next"},
    {"bA=1.0.0 tB=1.1.0 xB=1.1.0", "upgrade! 1.1.0(rejected)"},
    {"bA=1.0.0 tB=1.1.0 xB=1.1.0 tC=1.1.1", "upgrade 1.1.1"},
    {"tA=1.0.0 xA=1.0.0 pA=1.0.0 bB=1.1.0 tA=1.1.1", "upgrade 1.1.1"},
    /* With forward_only, a new name brings a withdrawn image back. */
    {"bA=1.0.0 bB=2.0.0-rc.1 PB tB=2.0.0", "upgrade 2.0.0", FORWARD_ONLY},
    {"bA=1.0.0 bB=2.0.0-rc.1 PB", "upgrade! 2.0.0-rc.1(withdrawn)", FORWARD_ONLY},
    /* The stage's channel. */
    {"bA=1.0.0 tB=1.1.0", "upgrade 1.1.0+stable", CHANNEL},
    {"bA=1.0.0 tB=1.1.0+stable", "upgrade 1.1.0+stable", CHANNEL},
    {"bA=1.0.0 tB=2.0.0-rc.1", "upgrade 2.0.0-rc.1", CHANNEL},
    {"bA=1.0.0 bB=1.0.0-alpine tC=1.1.0 tD=1.1.0-alpine", "upgrade 1.1.0+stable 1.1.0-alpine",
     CHANNEL},
    {"tA=main", "new! main(tag_refused)", PIPELINE(",\"tags\":{\"version\":\"semver\"}")},
};

static void request(struct catalog_fixture *fixture, const char *stage, char verb, char image,
                    const char *tags)
{
    bool leaves = verb == 'T' || verb == 'P', is_from_dev = strcmp(stage, "test") == 0 && !leaves;
    struct promotion_request_item item = {
        .source = text_of(is_from_dev   ? "dev/shop/web"
                          : verb == 'P' ? "prod/shop/web"
                                        : "test/shop/web"),
        .root = fixture_image(fixture, "dev/shop/web", (char[]){image, '\0'}, NULL)};
    const struct promotion_request body = {.pipeline = text_of("shop"),
                                           .to = text_of(stage),
                                           .kind = leaves ? KIND_ROLLBACK : KIND_PROMOTE,
                                           .items = &item,
                                           .n_items = !leaves,
                                           .n_leaving = leaves,
                                           .rollback.hold = leaves ? ROLLBACK_HOLDS_NONE : 0};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    char name[16], memory[PROMOTION_ID_SIZE + 1];
    const char *step = tags;
    struct shop_result result;

    while (*tags == '=' || *tags == '+') {
        item.tags[item.n_tags] = bytes_of(tags + 1, strcspn(tags + 1, "+ "));
        tags += item.tags[item.n_tags++].size + 1;
    }
    snprintf(name, sizeof name, "%06u", (unsigned)fixture->index);
    command_promotion_create(&command, &id, text_of("ci"), shop_id(name, memory), &body, BYTES_NONE,
                             &item.root);
    if (shop_result_of(fixture, &command).error != OK) {
        fail_msg("the step %c%c%s was refused: %s", verb, image, step, fixture->result.why.text);
    }
    result = verb == 'x' ? shop_decide(fixture, "alice", name, false) : shop_commit(fixture, name);
    assert_string_equal(result.text, "");
    assert_int_equal(shop_state(fixture, name),
                     verb == 'x' ? PROMOTION_REJECTED : PROMOTION_COMMITTED);
}

static void play(struct catalog_fixture *fixture, const char *steps, const char *pipeline)
{
    assert_int_equal(shop_pipeline(fixture, "shop", pipeline != NULL ? pipeline : FORWARD_ONLY),
                     OK);
    if (pipeline == NULL) {
        shop_set_forward_only(fixture, false);
    }
    for (; *steps != '\0'; steps += strcspn(steps, " "), steps += *steps == ' ') {
        if (strchr("tbT", steps[0]) != NULL) {
            request(fixture, "test", steps[0], steps[1], steps + 2);
        }
        if (strchr("pbPx", steps[0]) != NULL) {
            request(fixture, "prod", steps[0], steps[1], steps + 2);
        }
    }
}

static void print_offer(struct buffer *out, const struct release_offer *offer)
{
    for (size_t i = 0; i < offer->n_tags; i++) {
        buffer_print(out, "%c%s", i == 0 ? ' ' : '+', offer->tags[i]);
    }
    for (size_t i = 0; i < offer->n_left_out; i++) {
        buffer_print(out, "-%s", offer->left_out[i]);
    }
    buffer_append_string(out, offer->is_other_version ? "*" : "");
    if (offer->decision != OFFER_INCLUDED) {
        buffer_print(out, "(%s)", offer_decision_name(offer->decision));
    }
    assert_true((offer->decision == OFFER_INCLUDED) == (offer->why.text[0] == '\0'));
}

/* place: that of the source among the stages. The target is the next one. */
static void print_difference(struct catalog_fixture *fixture, size_t place, struct buffer *out)
{
    struct release_difference difference;
    struct releases source, target;
    const struct stage *from, *to;
    struct pipeline *pipeline;
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(policy_load(&txn, text_of("shop"), &pipeline, NULL), OK);
    from = &pipeline->stages[place];
    to = from + 1;
    releases_open(&txn, from, release_repository(from->name), &ENVIRONMENT_NOW, &source);
    releases_open(&txn, to, release_repository(to->name), &ENVIRONMENT_NOW, &target);
    release_difference_open(&source, &target, &difference);
    buffer_print(out, "%s%s", release_change_name(difference.change),
                 difference.is_blocked ? "!" : "");
    for (size_t i = 0; i < difference.n_offers; i++) {
        print_offer(out, &difference.offers[i]);
    }
    release_difference_close(&difference);
    releases_close(&source);
    releases_close(&target);
    pipeline_release(pipeline);
    catalog_read_end(&txn);
}

static void test_difference__stories(void **)
{
    size_t n_wrong = 0;

    for (size_t i = 0; i < sizeof stories / sizeof *stories; i++) {
        struct catalog_fixture fixture;
        struct buffer answer;

        shop_open(&fixture);
        play(&fixture, stories[i].steps, stories[i].pipeline);
        buffer_init(&answer, 1024);
        print_difference(&fixture, 1, &answer);
        if (strcmp(buffer_string(&answer), stories[i].answer) != 0) {
            print_error("%s: \"%s\", but expected \"%s\"\n", stories[i].steps,
                        buffer_string(&answer), stories[i].answer);
            n_wrong++;
        }
        buffer_release(&answer);
        fixture_end(&fixture);
    }
    assert_int_equal(n_wrong, 0);
}

static void test_difference__rejections_are_indexed_from_level_9_on(void **)
{
    for (unsigned level = LEVEL_9 - 1; level <= LEVEL_9; level++) {
        struct catalog_fixture fixture;
        struct promotion rejected;
        struct catalog_txn txn;
        struct digest image;
        enum error error;

        shop_open_at(&fixture, level);
        play(&fixture, "tA=1.0.0 xA=1.0.0", NULL);
        assert_int_equal(shop_tag(&fixture, "test/shop/web", "1.0.0", &image), OK);
        catalog_read(fixture.catalog, &txn);
        error = rejection_load(&txn, text_of("prod/shop/web"), &image, &rejected);
        catalog_read_end(&txn);
        assert_int_equal(error, level == LEVEL_9 ? OK : ERROR_NOT_FOUND);
        if (error == OK) {
            assert_true(bytes_equal_string(rejection_actor(&rejected), "alice"));
            promotion_destroy(&rejected);
        }
        fixture_end(&fixture);
    }
}

/* Compares dev with test. The steps are those of release_story.h. */
static void assert_difference(struct story *story, const char *steps, const char *expected)
{
    struct buffer answer;

    story_play(story, steps);
    buffer_init(&answer, 1024);
    print_difference(&story->fixture, 0, &answer);
    if (strcmp(buffer_string(&answer), expected) != 0) {
        fail_msg("%s: \"%s\", but expected \"%s\"", steps, buffer_string(&answer), expected);
    }
    buffer_release(&answer);
}

static void test_difference__a_rejected_set_counts_until_another_of_its_images_changes(void **)
{
    static const char *const rows[][2] = {{"!1.0.0, !api:2.0.0, ?1.0.0&api:2.0.0", "!api:2.1.0"},
                                          {"!1.0.0, !zoo:2.0.0, ?1.0.0&zoo:2.0.0", "!zoo:2.1.0"}};

    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct story *story = story_tell(NULL, rows[i][0]);

        shop_user(&story->fixture, "tina", "test/**", ACTION_PULL | ACTION_APPROVE);
        assert_int_equal(shop_decide(&story->fixture, "tina", story->last.name, false).status, OK);
        assert_difference(story, "", "new! 1.0.0(rejected)");
        assert_difference(story, rows[i][1], "new 1.0.0");
        story_end(story);
    }
}

static void test_difference__reads_only_the_first_32_tags_of_an_image(void **)
{
    static const char *const rows[][2] = {
        {"1.2.3+1.2, !1.2.4, !1.2.4/0x{31}+1.2", "upgrade 1.2.4+1.2"},
        {"1.2.3+1.2, !1.2.4, !1.2.4/0x{32}+1.2", "upgrade 1.2.4"},
        {"1.2.3+1.2, ^1.2.3/0x{31}, !1.3.0+1.3", "upgrade 1.3.0+1.3"},
        {"1.2.3+1.2, ^1.2.3/0x{32}, !1.3.0+1.3", "upgrade 1.3.0"},
        {"a/0aaaaaa, b/1bbbbbb, !a/0x{31}+2cccccc", "upgrade 2cccccc"},
        {"a/0aaaaaa, b/1bbbbbb, !a/0x{32}+2cccccc", "upgrade 0x0001"},
    };

    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct story *story = story_tell(NULL, "");

        assert_difference(story, rows[i][0], rows[i][1]);
        story_end(story);
    }
}

/* The offer must agree with the promotion, which follows the rules of the cluster's level. */
static void test_difference__offers_the_channel_as_the_level_does(void **)
{
    for (unsigned level = LEVEL_11; level <= LEVEL_12; level++) {
        struct story *story = story_open(level, ",\"channel\":\"stable\"", "");

        assert_difference(story, "a/1.4.0-alpine, !b/1.5",
                          level == LEVEL_11 ? "upgrade 1.5" : "upgrade 1.5+stable");
        story_play(story, "b/1.5");
        assert_string_equal(story_tags(story, "stable").text,
                            level == LEVEL_11 ? "stable=a" : "stable=b");
        story_end(story);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_difference__stories),
        cmocka_unit_test(test_difference__offers_the_channel_as_the_level_does),
        cmocka_unit_test(test_difference__rejections_are_indexed_from_level_9_on),
        cmocka_unit_test(
            test_difference__a_rejected_set_counts_until_another_of_its_images_changes),
        cmocka_unit_test(test_difference__reads_only_the_first_32_tags_of_an_image),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
