/* What views say about the releases of a stage: their names, what a promotion replaces, lockfiles
 * and the pages of the stage's content. The steps are explained in release_story.h. */

#include "promotion/policy/pipeline.h"
#include "promotion/releases/change.h"
#include "promotion/releases/difference.h"
#include "promotion/releases/lockfile.h"
#include "promotion/releases/release_tags.h"
#include "store/catalog/content/artifact_kind.h"
#include "tests/lib/release_story.h"

#include <stdlib.h>
#include <string.h>

/* --- names and tags --------------------------------------------------------------------------- */

static void say_name(struct story_view *view, const struct story *story, const char *given,
                     struct story_answer *answer)
{
    struct promotion_request_item item = {.n_tags = 0};
    struct releases all;

    release_split_tags(given, &item);
    releases_open_empty(&view->txn, view->part.stage, view->part.only, &view->part.instant, &all);
    story_say(answer, BYTES_FMT,
              BYTES_ARG(releases_name_of(&all, &story->digests[0], item.tags, item.n_tags)));
    releases_close(&all);
}

/* The argument has the tags with which a promotion names the story's first image. */
static void test_name__is_the_most_telling_tag(void **)
{
    static const struct story_row rows[] = {
        {"a/latest", "", ""},
        {"a/1.4+1.4.2+1.5", "", "1.4.2"},
        {"a/1.4.0", "latest+1.5.0", "1.5.0"},
        {"a/latest", "stable+9fc0a1b", "9fc0a1b"},
        {"=lenient, a/0-main+9fc0a1b, b/0-main, a/0-main", "", "9fc0a1b"},
        {"=lenient, a/3+9fc0a1b, b/3, a/3", "", "9fc0a1b"},
        {"=lenient, a/3+eu-1, b/3+eu-1, a/3+eu-1", "eu-1", "3"},
        {"=lenient, a/eu-1, b/eu-1, a/eu-1", "", "eu-1"},
        {"a/1.4.2, a/1.5.0, b/2.0.0", "", "1.4.2", .revision = 1},
        {"a/1.4.2, ^a/0x{31}", "", "1.4.2"},
        {"a/1.4.2, ^a/0x{32}", "", "0x0001"},
    };

    story_check(rows, COUNT(rows), say_name);
}

static void say_tags(struct story_view *view, const struct story *story, const char *max,
                     struct story_answer *answer)
{
    struct bytes channels[4];
    size_t n = release_channels_of(&view->txn, view->part.stage, view->part.only,
                                   &story->digests[0], channels, strtoul(max, NULL, 10));
    struct releases all;

    story_view_releases(view, &all);
    story_say(answer, BYTES_FMT ":", BYTES_ARG(release_tag_of(&all, &story->digests[0])));
    for (size_t i = 0; i < n; i++) {
        story_say(answer, BYTES_FMT, BYTES_ARG(channels[i]));
    }
    releases_close(&all);
}

/* The answer has the tag of the story's first image, and at most as many channels as the argument.
 */
static void test_tags__of_an_image_are_its_name_and_its_channels(void **)
{
    static const struct story_row rows[] = {
        {"1.4.2+1.4+1, 1.4.2/stable+lts", "4", "1.4.2: lts stable"},
        {"1.4.2+lts+stable", "1", "1.4.2: lts"},
        {"a/edge, a/stable, a/lts", "4", "lts: edge lts stable"},
        {"a/stable, b/stable", "4", ":"},
        {"^a/1.0.0+b{998}, ^a/stable", "4", "1.0.0: stable"},
        {"^a/1.0.0+b{999}, ^a/stable", "4", "1.0.0:"},
    };

    story_check(rows, COUNT(rows), say_tags);
}

static void say_highest(struct story_view *view, const struct story *story, const char *unused,
                        struct story_answer *answer)
{
    struct releases all;
    struct digest digest;

    (void)unused;
    story_view_releases(view, &all);
    story_say(answer, "%s",
              releases_find_highest(&all, &digest) ? story_name(story, &digest) : "no version");
    releases_close(&all);
}

static void test_highest__is_the_version_that_a_tool_would_select(void **)
{
    static const struct story_row rows[] = {
        {"9fc0a1b", "", "no version"},
        {"1.0.0, 1.1.0", "", "1.1.0"},
        {"1.0.0, 1.1.0, 9fc0a1b", "", "1.1.0"},
        {"=lenient, 1.5.0+stable, 1.4.3+stable", "", "1.5.0"},
        {"1.0.0, 1.1.0, <1", "", "1.0.0"},
        {"=lenient, 1.5.0+stable, 1.4.3+stable, ^1.4.3/b{997}", "", "1.5.0"},
        {"=lenient, 1.5.0+stable, 1.4.3+stable, ^1.4.3/b{998}", "", "1.4.3"},
    };

    story_check(rows, COUNT(rows), say_highest);
}

/* --- changes ---------------------------------------------------------------------------------- */

static struct release_image image_of(const char *image, const char *name)
{
    struct release_image result = {.entered_ms = 0};

    if (image != NULL) {
        result.digest = digest_of_text(image);
        tag_copy(result.name, text_of(name));
    }
    return result;
}

static void test_change__goes_by_versions_and_then_by_arrival(void **)
{
    static const struct {
        const char *before, *before_name, *after, *after_name;
        enum release_change change;
    } rows[] = {
        {NULL, "", "old", "1.0.0", CHANGE_NEW},
        {"old", "1.0.0", NULL, "", CHANGE_ONLY_IN_TARGET},
        {"old", "1.0.0", "old", "1.0.0", CHANGE_NONE},
        {"old", "1.0.0", "old", "1.1.0", CHANGE_UPGRADE},
        {"old", "1.1.0", "old", "1.0.0", CHANGE_NONE},
        {"new", "1.0.0", "old", "1.1.0", CHANGE_UPGRADE},
        {"old", "1.1.0", "new", "1.0.0", CHANGE_DOWNGRADE},
        {"old", "1.0.0", "new", "1.0.0", CHANGE_REBUILT},
        {"new", "1.0.0", "old", "1.0.0", CHANGE_DOWNGRADE},
        {"old", "v1.0.0", "new", "1.0.0", CHANGE_UPGRADE},
        {"old", "9fc0a1b", "new", "0a1b2c3", CHANGE_UPGRADE},
        {"elsewhere", "9fc0a1b", "new", "0a1b2c3", CHANGE_DIFFERENT},
    };
    struct story *story = story_tell(NULL, "!old, !new");
    struct story_view view;

    story_view_open(story, 0, &view);
    for (size_t i = 0; i < COUNT(rows); i++) {
        const struct release_image before = image_of(rows[i].before, rows[i].before_name);
        const struct release_image after = image_of(rows[i].after, rows[i].after_name);
        enum release_change change =
            release_change_of(&view.txn, NULL, release_repository("dev"), &before, &after);

        if (change != rows[i].change) {
            fail_msg("row %zu: %s", i, release_change_name(change));
        }
    }
    story_view_close(&view);
    story_end(story);
}

/* What the image replaces in the story's last promotion, and which release leads afterwards. */
static struct story_answer read_replaced(struct story *story, const char *image, bool is_sync)
{
    struct promotion promotion = shop_load(&story->fixture, story->last.name);
    const struct promotion_item *item = promotion.items;
    struct release_image replaced, leader;
    struct story_answer answer = {""};
    struct story_view view;
    struct releases before;

    while (strcmp(story_name(story, &item->root), image) != 0) {
        assert_true(++item < promotion.items + promotion.n_items);
    }
    promotion.kind = is_sync ? text_of(promotion_kind_name(KIND_SYNC)) : promotion.kind;
    story_view_open(story, 0, &view);
    assert_true(
        releases_open_before(&view.txn, view.part.stage, item->target, &promotion, &before));
    replaced = release_replaced_by(&before, &promotion, item);
    leader = release_leading_after(&before, &promotion);
    story_say(&answer, "%s *%s", story_name(story, &replaced.digest),
              story_name(story, &leader.digest));
    releases_close(&before);
    story_view_close(&view);
    promotion_destroy(&promotion);
    return answer;
}

static void test_replaced__is_the_same_before_and_after_the_commit(void **)
{
    static const struct {
        const char *steps, *image, *answer;
        bool is_sync;
    } rows[] = {
        {"?1.0.0", "1.0.0", "none *1.0.0"},
        {"1.0.0-alpine, 1.0.0, ?1.1.0", "1.1.0", "1.0.0 *1.1.0"},
        {"2.0.0, ?1.9.1", "1.9.1", "none *2.0.0"},
        {"2.0.0, 1.9.1, ?1.9.2", "1.9.2", "1.9.1 *2.0.0"},
        {"2.0.0, 1.9.1, ?3.0.0", "3.0.0", "2.0.0 *3.0.0"},
        {"1.0.0, ?9fc0a1b", "9fc0a1b", "none *1.0.0"},
        {"2.0.0, 1.9.1, ?1.9.1/lts", "1.9.1", "1.9.1 *2.0.0"},
        {"1.0.0+stable, 2.0.0, ?2.1.0+stable", "2.1.0", "1.0.0 *2.1.0"},
        {"1.0.0+lts, 2.0.0+stable, ?2.1.0+lts+stable", "2.1.0", "2.0.0 *2.1.0"},
        {"1.0.0+stable, 2.0.0+lts, ?2.1.0+lts+stable", "2.1.0", "2.0.0 *2.1.0"},
        {"1.0.0, ?1.1.0&0.9.0", "0.9.0", "none *1.1.0"},
        {"1.0.0, 1.1.0, ?<1", "1.0.0", "1.1.0 *1.0.0"},
        {"1.0.0, ?untagged/", "untagged", "1.0.0 *1.0.0"},
        {"1.0.0, ?untagged/", "untagged", "untagged *1.0.0", true},
    };
    unsigned n_wrong = 0;

    for (size_t i = 0; i < COUNT(rows); i++) {
        struct story *story = story_tell(NULL, rows[i].steps);

        n_wrong += story_compare(
            rows[i].steps, read_replaced(story, rows[i].image, rows[i].is_sync), rows[i].answer);
        assert_true(release_commit(&story->fixture, story->last).is_committed);
        n_wrong += story_compare(
            rows[i].steps, read_replaced(story, rows[i].image, rows[i].is_sync), rows[i].answer);
        story_end(story);
    }
    assert_int_equal(n_wrong, 0);
}

/* The argument has the offer's version, and the tags that it has in the source. */
static void say_final(struct story_view *view, const struct story *story, const char *tags,
                      struct story_answer *answer)
{
    struct release_offer offer = {.image.digest = digest_of_text("offer")};
    struct promotion_request_item item = {.n_tags = 0};
    struct release_image holder;
    struct releases target;

    release_split_tags(tags, &item);
    tag_copy(offer.image.name, item.tags[0]);
    for (; offer.n_tags < item.n_tags; offer.n_tags++) {
        tag_copy(offer.tags[offer.n_tags], item.tags[offer.n_tags]);
    }
    story_view_releases(view, &target);
    story_say(answer, "%s",
              release_tag_is_final(&target, text_of("stable"), &offer, &holder)
                  ? story_name(story, &holder.digest)
                  : "may move");
    releases_close(&target);
}

static void test_channel__leaves_a_final_release_only_as_the_source_says(void **)
{
    static const struct story_row rows[] = {
        {"1.0.0+stable", "2.0.0-rc.1", "1.0.0"},
        {"1.0.0+stable", "2.0.0-rc.1+stable", "may move"},
        {"1.0.0+stable", "2.0.0", "may move"},
        {"1.0.0", "2.0.0-rc.1", "may move"},
        {"1.0.0-rc.1+stable", "2.0.0-rc.1", "may move"},
        {"0.9.0, 1.0.0+stable, <1", "2.0.0-rc.1", "0.9.0"},
    };

    story_check(rows, COUNT(rows), say_final);
}

/* --- lockfiles -------------------------------------------------------------------------------- */

static void say_lockfile(struct story_view *view, const struct story *story, const char *wanted,
                         struct story_answer *answer)
{
    static const char *const failures[] = {[LOCKFILE_OMITTED] = "omitted",
                                           [LOCKFILE_NO_TAG] = "no tag",
                                           [LOCKFILE_WITHDRAWN] = "withdrawn"};
    struct lockfile_choice choice;
    enum lockfile_outcome outcome = lockfile_choose(
        &view->txn, &view->part, &(struct lockfile_rules){.tag = text_of(wanted)}, &choice);

    if (outcome != LOCKFILE_PINNED) {
        story_say(answer, "%s", failures[outcome]);
        return;
    }
    story_say(answer, "%s/" BYTES_FMT, story_name(story, &choice.digest), BYTES_ARG(choice.tag));
}

/* The argument is a tag, or empty for the main channel. */
static void test_lockfile__pins_the_release_that_its_rules_select(void **)
{
    static const struct story_row rows[] = {
        {"a/2.0.0, b/1.9.1+lts", "", "a/2.0.0"},
        {"a/2.0.0, b/1.9.1+lts", "lts", "b/lts"},
        {"a/1.0.0+stable, b/1.1.0+next", "stable", "a/stable"},
        {"a/1.0.0+stable, b/1.1.0+next", "lts", "no tag"},
        {"a/1.0.0+stable, b/1.1.0+stable", "stable", "a/stable", .revision = 1},
        {"a/1.0.0, b/1.1.0+next, <1", "", "a/1.0.0"},
        {"a/1.0.0, b/1.1.0+next, <1", "next", "a/next"},
        {"a/1.0.0+0a1b2c3, b/1.1.0, <@1.1.0", "", "a/1.0.0"},
        {"a/1.0.0, b/1.1.0, <1", "1.1.0", "withdrawn"},
        /* The head has lost its tag. */
        {"a/1.0.0, b/1.1.0, ~1.1.0", "", "withdrawn"},
        {"a/1.0.0, b/1.1.0, <1, ~1.0.0", "", "withdrawn"},
        {"a/1.0.0, ~1.0.0", "", "omitted"},
        {"a/2.0.0, b/1.9.1, ~1.9.1, api:1.0.0", "", "a/2.0.0", .revision = 3},
    };

    story_check(rows, COUNT(rows), say_lockfile);
}

static void test_lockfile__omits_a_chart_only_on_request(void **)
{
    struct story *story = story_tell(NULL, "=open");
    struct manifest_put chart = fixture_put_of("test/shop/web", "chart");
    struct lockfile_choice choice;
    struct story_view view;

    chart.artifact_type = text_of(ARTIFACT_CHART);
    assert_int_equal(fixture_put(&story->fixture, &chart), OK);
    story_play(story, "^chart/0.1.1{1}");
    story_view_open(story, 0, &view);
    for (unsigned omits = 0; omits < 2; omits++) {
        const struct lockfile_rules rules = {.omits_charts = omits};

        assert_int_equal(lockfile_choose(&view.txn, &view.part, &rules, &choice),
                         omits ? LOCKFILE_OMITTED : LOCKFILE_PINNED);
    }
    story_view_close(&view);
    story_end(story);
}

/* --- the content of a stage ------------------------------------------------------------------- */

static void test_content__has_only_the_tags_of_its_part(void **)
{
    static const struct {
        const char *name, *only, *after_repository, *after_tag, *tags;
    } rows[] = {
        {"the stage", "", "", "", "a1 a2 w1 w2"},
        {"one repository", "test/shop/web", "", "", "w1 w2"},
        {"a repository of another stage", "dev/shop/web", "", "", ""},
        {"the next page", "", "test/shop/api", "a1", "a2 w1 w2"},
        {"the next page of one repository", "test/shop/web", "test/shop/web", "w1", "w2"},
        {"a page after the repository", "test/shop/api", "test/shop/web", "w1", ""},
        {"a place in another stage", "", "dev/shop/web", "d1", "a1 a2 w1 w2"},
    };
    struct story *story = story_tell(NULL, "!d1+d2, api:a1+a2, w1+w2, $w1");
    unsigned n_wrong = 0;
    struct story_view view;

    story_view_open(story, 0, &view);
    for (size_t i = 0; i < COUNT(rows); i++) {
        struct story_answer answer = {""};
        struct environment_tag tag;

        view.part.only = text_of(rows[i].only);
        view.part.after_repository = text_of(rows[i].after_repository);
        view.part.after_tag = text_of(rows[i].after_tag);
        ENVIRONMENT_FOR_EACH (tag, &view.txn, &view.part) {
            story_say(&answer, BYTES_FMT, BYTES_ARG(tag.interval.tag));
        }
        n_wrong += story_compare(rows[i].name, answer, rows[i].tags);
    }
    story_view_close(&view);
    story_end(story);
    assert_int_equal(n_wrong, 0);
}

static void test_content__of_a_cut_revision_is_refused_by_its_number(void **)
{
    struct story *story = story_tell(NULL, "a, b, c, d, e, #b, #c, #d, =forget");
    struct environment_instant instant;
    struct story_view view;
    struct reason why;

    story_view_open(story, 0, &view);
    for (unsigned revision = 0; revision <= 6; revision++) {
        bool is_cut = revision == 2 || revision == 3;
        bool is_kept = revision == 1 || revision == 4 || revision == 5;

        assert_int_equal(environment_of_revision(&view.txn, view.pipeline, view.part.stage,
                                                 revision, &instant, &why),
                         is_kept ? OK : ERROR_NOT_FOUND);
        assert_true(!is_cut || strchr(why.text, (int)('0' + revision)) != NULL);
    }
    story_view_close(&view);
    story_end(story);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_name__is_the_most_telling_tag),
        cmocka_unit_test(test_tags__of_an_image_are_its_name_and_its_channels),
        cmocka_unit_test(test_highest__is_the_version_that_a_tool_would_select),
        cmocka_unit_test(test_change__goes_by_versions_and_then_by_arrival),
        cmocka_unit_test(test_replaced__is_the_same_before_and_after_the_commit),
        cmocka_unit_test(test_channel__leaves_a_final_release_only_as_the_source_says),
        cmocka_unit_test(test_lockfile__pins_the_release_that_its_rules_select),
        cmocka_unit_test(test_lockfile__omits_a_chart_only_on_request),
        cmocka_unit_test(test_content__has_only_the_tags_of_its_part),
        cmocka_unit_test(test_content__of_a_cut_revision_is_refused_by_its_number),
    };

    return cmocka_run_group_tests_name("promotion/release_views", tests, NULL, NULL);
}
