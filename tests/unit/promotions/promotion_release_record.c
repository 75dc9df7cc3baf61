/* What the record of a stage tells the checks of a promotion: whether an image is in the stage,
 * whether it would go back, and whether a later release has overtaken it. All of this runs in
 * apply, so the limits are part of the rules. The steps are explained in release_story.h. */

#include "promotion/policy/pipeline.h"
#include "promotion/releases/list_changes.h"
#include "promotion/releases/migrations/kept_tags.h"
#include "promotion/releases/migrations/level_8.h"
#include "promotion/releases/migrations/precedent.h"
#include "promotion/releases/migrations/succession.h"
#include "promotion/releases/objection.h"
#include "tests/lib/nested_fixture.h"
#include "tests/lib/release_story.h"

#include <string.h>

#define KEEP(n) ",\"tags\":{\"keepRevisions\":" #n "}"
#define STABLE  ",\"tags\":{\"channels\":[\"stable\"]}"

/* --- tags and lists --------------------------------------------------------------------------- */

static void test_tag__is_a_channel_unless_it_names_one_build(void **)
{
    static const struct {
        const char *tag;
        bool is_channel, is_channel_once_moved, is_exact;
    } rows[] = {
        {"stable", true, true, false},      {"eu-1", false, true, false},
        {"1.4", false, false, false},       {"1.4.2", false, false, true},
        {"9fc0a1b", false, false, true},    {"sha-9fc0a1b", false, false, true},
        {"abcdefa", false, false, true},    {"sha-9fc0a1", false, true, false},
        {"canary-west", true, true, false},
    };

    for (size_t i = 0; i < COUNT(rows); i++) {
        struct bytes tag = text_of(rows[i].tag);

        if (tag_is_channel(NULL, tag, false) != rows[i].is_channel ||
            tag_is_channel(NULL, tag, true) != rows[i].is_channel_once_moved ||
            tag_is_exact(tag) != rows[i].is_exact) {
            fail_msg("%s", rows[i].tag);
        }
    }
}

static void test_version__is_the_better_tag_in_either_order(void **)
{
    static const char *const rows[][2] = {{"1.4.2", "1.5"},
                                          {"1.5.0", "1.4.2"},
                                          {"1.4.2", "1.4.2-alpine"},
                                          {"1.4.2", "1.5.0-main"},
                                          {"1.4.2", "latest"}};

    for (size_t i = 0; i < 2 * COUNT(rows); i++) {
        const char *const *row = rows[i / 2];
        struct bytes first = release_version_choose(BYTES_NONE, text_of(row[i % 2]));

        if (!bytes_equal_string(release_version_choose(first, text_of(row[1 - i % 2])), row[0])) {
            fail_msg("%s, then %s", row[i % 2], row[1 - i % 2]);
        }
    }
}

static void test_list__forgets_its_oldest_channel_at_the_limit(void **)
{
    static struct release_list list;
    char tag[16];

    for (unsigned i = 0; i <= RELEASE_CHANNELS_MAX; i++) {
        struct digest image;

        assert_false(list.is_incomplete);
        snprintf(tag, sizeof tag, "eu-%u", i);
        image = digest_of_text(tag);
        release_list_set_channel(&list, text_of(tag), &image, TAG_CHANNEL);
        assert_string_equal(release_list_channel_of(&list, &image)->tag, tag);
    }
    assert_true(list.is_incomplete);
    assert_int_equal(list.n_channels, RELEASE_CHANNELS_MAX);
    assert_null(release_list_channel(&list, text_of("eu-0")));
}

/* A request without a version that has waited is replaced at once, unless it takes a tag. */
static void test_list__lets_an_earlier_request_lead_only_if_it_moves_a_tag(void **)
{
    const struct digest later = digest_of_text("later"), earlier = digest_of_text("earlier");

    for (size_t moving = 0; moving <= 2; moving++) {
        struct release_list list = {.releases = {{.digest = later, .requested_ms = 2}}, .n = 1};
        struct release_entry entry = {.digest = earlier,
                                      .tags = {{text_of("b1")}, {text_of("b2")}},
                                      .n_tags = 2,
                                      .requested_ms = 1,
                                      .time_ms = 3};

        entry.tags[moving].before = later;
        assert_true(release_list_enter(&list, &entry, 1));
        assert_true(
            digest_equal(&release_list_leader(&list)->digest, moving < 2 ? &earlier : &later));
    }
}

static void say_entry(struct story_view *view, const struct story *story, const char *tags,
                      struct story_answer *answer)
{
    static const char *const marks[] = {[TAG_PLAIN] = "", [TAG_CHANNEL] = "~", [TAG_MAJOR] = "^"};
    struct release_entry entry = {.digest = story->digests[0]};
    struct promotion_request_item item = {.n_tags = 0};
    struct releases all;

    release_split_tags(tags, &item);
    for (; entry.n_tags < item.n_tags; entry.n_tags++) {
        entry.tags[entry.n_tags].name = item.tags[entry.n_tags];
    }
    releases_open_empty(&view->txn, view->part.stage, view->part.only, &ENVIRONMENT_NOW, &all);
    assert_true(releases_complete_entry(&all, &entry));
    story_say(answer, "%s:", entry.version);
    for (size_t i = 0; i < entry.n_tags; i++) {
        story_say(answer, "%s" BYTES_FMT, marks[entry.tags[i].role], BYTES_ARG(entry.tags[i].name));
    }
    releases_close(&all);
}

/* The answer has the version and the tags. A '~' marks a channel, and a '^' a major tag. */
static void test_entry__takes_its_version_and_major_tag_from_earlier_tags(void **)
{
    static const struct story_row rows[] = {
        {"a/0a1b2c3+1", "1.9.1", "1.9.1: 1.9.1 ^1"},
        {"a/0a1b2c3+1", "1.9.1+1", "1.9.1: 1.9.1 ^1"},
        {"a/1.9+1.9.1", "stable", "1.9.1: ~stable"},
    };

    story_check(rows, COUNT(rows), say_entry);
}

/* --- pushes, deletions and imports ------------------------------------------------------------ */

static void test_releases__follow_what_happens_outside_of_promotions(void **)
{
    static const struct story_row rows[] = {
        {"1.0.0+lts, 1.1.0+stable, 1.2.0, ~stable", "", "1.0.0 *1.2.0"},
        {"2.0.0, 1.9.1, ~1.9.1", "", "*2.0.0"},
        {"1.0.0, ^1.1.0", "", "*1.1.0"},
        {"=open, 1.0.0, 1.1.0, <1", "", "*1.0.0 -1.1.0"},
        {"=open, 1.0.0, 1.1.0, <1, ^1.1.0", "", "*1.1.0"},
        {"=open, 1.0.0, 1.1.0, ~1.0.0", "", "*1.0.0", .revision = 1},
        {"!1.0.0, !1.1.0, =import, ~1.1.0", "", ""},
        /* A rollback that names only tags withdraws nothing for an earlier rollback. */
        {"level 11: 1.0.0-alpine, 1.0.0+stable, 1.0.0-alpine/stable, 1.1.0+stable, <2, "
         "1.2.0+stable, <-5",
         "", "1.0.0-alpine *1.0.0 -1.1.0 -1.2.0"},
        /* Only the 1,000 newest tags and the channels count. */
        {"=open, ^2.0.0, ^new/b{999}", "", "2.0.0 *new"},
        {"=open, ^2.0.0, ^old/lts, ^new/b{1000}", "", "old *new"},
        {"=open, ^2.0.0, ^old/lts, ^new/b{999}, 9fc0a1b", "", "old *9fc0a1b", .revision = 1},
        {"level 8: a/stable, b/stable, <-1, ^a/b{999}", "", "*a -b"},
        {"level 8: a/stable, b/stable, <-1, ^a/b{1000}", "", "*a"},
    };
    unsigned n_wrong = 0;

    for (size_t i = 0; i < COUNT(rows); i++) {
        struct story *story = story_tell(NULL, rows[i].steps);

        n_wrong += story_compare(rows[i].steps, story_releases(story, "web", rows[i].revision),
                                 rows[i].answer);
        story_end(story);
    }
    assert_int_equal(n_wrong, 0);
}

static void test_releases__of_an_invalid_name_are_none(void **)
{
    struct story *story = story_tell(NULL, "1.0.0");
    struct list_change change;
    struct story_view view;
    char name[2 * TABLE_KEY_MAX];

    memset(name, 'a', sizeof name);
    story_view_open(story, 0, &view);
    assert_false(
        list_change_find(&view.txn, bytes_of(name, sizeof name), &ENVIRONMENT_NOW, &change));
    assert_int_equal(withdrawal_find(&view.txn, bytes_of(name, sizeof name), story->digests).state,
                     WITHDRAWAL_NONE);
    story_view_close(&view);
    story_end(story);
}

/* --- withdrawals and presence ----------------------------------------------------------------- */

static void say_withdrawal(struct story_view *view, const struct story *, const char *image,
                           struct story_answer *answer)
{
    static const char *const states[] = {"none", "rollback", "name", "lifted", "unknown"};
    const struct digest digest = digest_of_text(image);
    const struct withdrawal found = withdrawal_find(&view->txn, view->part.only, &digest);

    story_say(answer, "%s%s", states[found.state],
              found.promotion[0] != '\0' ? " by promotion" : "");
}

static void test_withdrawal__is_the_last_event_of_the_image(void **)
{
    static const struct story_row rows[] = {
        {"^1.0.0", "1.0.0", "none"},
        {"1.0.0, 1.1.0, <1", "1.1.0", "rollback by promotion"},
        {"1.0.0, 1.1.0, <1, ^1.1.0/next", "1.1.0", "lifted"},
        {"=lenient, 1.0.0, 1.1.0, <1, 1.1.0, ^1.1.0/next", "1.1.0", "lifted by promotion"},
        {"2.0.0, 1.9.1, -1.9.1", "1.9.1", "name by promotion"},
    };

    story_check(rows, COUNT(rows), say_withdrawal);
}

/* The rollback reads the last 256 moves of a tag, and here the one that it restores is the first.
 */
static void test_withdrawal__by_a_tag_covers_only_the_moves_that_are_certain(void **)
{
    for (unsigned n_pushes = 253; n_pushes <= 254; n_pushes++) {
        struct story *story = story_tell(NULL, "level 11: =open, a/stable");

        for (unsigned i = 0; i < n_pushes; i++) {
            story_play(story, i % 2 == 0 ? "^x/stable" : "^y/stable");
        }
        story_play(story, "b/stable, <-1");
        assert_string_equal(story_releases(story, "web", 0).text,
                            n_pushes == 253 ? "*a -x -y -b" : "*a -b");
        story_end(story);
    }
}

static void say_presence(struct story_view *view, const struct story *, const char *image,
                         struct story_answer *answer)
{
    static const char *const names[] = {"in stage",  "no tag",    "rolled back",
                                        "withdrawn", "forgotten", "unread"};
    const struct digest digest = digest_of_text(image);
    size_t left = 100;

    story_say(answer, "%s",
              names[presence_find(&view->txn, view->part.stage, view->part.only, &digest, &left)]);
    if (left < 100) {
        story_say(answer, "%zu", 100 - left);
    }
}

#define CUT_SUCCESSOR "1.0.0+stable, b/stable, c/stable, d/stable, #b, #c"

/* Below level 9, the answer also has the reads, on which all members must agree. A tag and an
 * interval count as 1, and a promotion that took a tag from the image as 20. */
static void test_presence__needs_a_tag_and_no_withdrawal(void **)
{
    static const struct story_row rows[] = {
        {"1.0.0, 1.1.0", "1.0.0", "in stage"},
        {"a/stable, b/stable", "a", "no tag"},
        {"1.0.0, 1.1.0, <1", "1.1.0", "rolled back"},
        {"2.0.0, 1.9.1, -1.9.1", "1.9.1", "withdrawn"},
        {"level 8: 1.0.0+stable, 1.1.0+stable", "1.0.0", "in stage 25"},
        {"level 8: a/stable, b/stable", "a", "no tag"},
        {"level 8: 1.0.0+stable, 1.1.0+stable, <-1", "1.1.0", "rolled back 26"},
        {"level 8: 1.0.0+stable, 1.1.0+stable, <-1", "1.0.0", "in stage 7"},
        {"level 8: 1.0.0+stable, 1.1.0+stable, <-1, 1.1.0/next", "1.1.0", "in stage 8"},
        {"level 8: a/stable, b/stable, c/stable, d/stable, e/stable", "e", "in stage 4", STABLE},
        {"level 8: 1.0.0, ^1.0.0/b{48}", "1.0.0", "in stage 98"},
        {"level 8: 1.0.0, ^1.0.0/b{49}", "1.0.0", "unread 100"},
        {"level 8: " CUT_SUCCESSOR ", =forget", "1.0.0", "forgotten 24"},
        {"level 8: " CUT_SUCCESSOR ", =forget, =upgrade, =migrate", "1.0.0", "forgotten"},
    };

    story_check(rows, COUNT(rows), say_presence);
}

/* The index 2 lists the platforms 0 and 1, and the index 4 lists the platform 3. */
static void test_presence__of_a_platform_follows_its_index_unless_it_has_a_tag(void **)
{
    static const struct story_row rows[] = {
        {"", "0", "rolled back"}, {"", "1", "in stage"}, {"", "3", "no tag"}};
    struct story *story = story_tell(NULL, "!0/, !1/, !3/");
    struct story_view view;

    assert_int_equal(nested_put(&story->fixture, "dev/shop/web", 2, (unsigned[]){0, 1}, 2, NULL),
                     OK);
    assert_int_equal(nested_put(&story->fixture, "dev/shop/web", 4, (unsigned[]){3}, 1, NULL), OK);
    story_play(story, "4/1.0.0, 1/1.0.0-arm, 2/1.1.0, <2");
    story_view_open(story, 0, &view);
    for (size_t i = 0; i < COUNT(rows); i++) {
        struct story_answer answer = {""};

        say_presence(&view, story, rows[i].argument, &answer);
        assert_int_equal(story_compare(rows[i].argument, answer, rows[i].answer), 0);
    }
    story_view_close(&view);
    story_end(story);
}

static void say_undone(struct story_view *view, const struct story *story, const char *tag,
                       struct story_answer *answer)
{
    struct bytes name = text_of(tag), api = text_of("test/shop/api");
    uint64_t web_ms = kept_tag_undone_ms(&view->txn, view->part.only, name, story->digests);
    uint64_t api_ms = kept_tag_undone_ms(&view->txn, api, name, story->digests);

    assert_int_equal(api_ms, 0); /* No story rolls it back. */
    story_say(answer, web_ms != 0 ? "undone" : "valid");
}

static void test_kept_tag__is_undone_only_by_a_rollback_to_before_it(void **)
{
    static const struct story_row rows[] = {
        {"1.0.0, 1.0.0/1.1.0, <1", "1.1.0", "undone"},
        {"1.0.0, 1.0.0/1.1.0, =open, api:1.0.0/1.1.0, =close, <1", "1.1.0", "undone"},
        {"level 8: 1.0.0, 1.0.0/1.1.0", "1.1.0", "valid"},
        {"1.0.0, 1.0.0/1.1.0, <1", "1.0.0", "valid"},
        {"1.0.0, 1.0.0/1.1.0", "1.1.0", "valid"},
    };

    story_check(rows, COUNT(rows), say_undone);
}

static void say_kept_since(struct story_view *view, const struct story *, const char *unused,
                           struct story_answer *answer)
{
    uint64_t ms = level_8_revisions_since(&view->txn, view->part.stage, view->part.only);

    (void)unused;
    if (ms == 0 || ms == UINT64_MAX) {
        story_say(answer, ms == 0 ? "all" : "none");
    } else {
        story_say(answer, "from %u",
                  (unsigned)environment_revision(&view->txn, view->pipeline, view->part.stage,
                                                 &(struct environment_instant){.time_ms = ms}));
    }
}

static void test_level_8__keeps_the_last_revisions_or_all_if_it_cannot_tell(void **)
{
    static const struct story_row rows[] = {
        {"level 8: 1.0.0, 1.1.0+1.1, 1.2.0+1.2", "", "from 2", KEEP(2)},
        {"level 8: 1.0.0, 1.1.0", "", "all", KEEP(3)},
        {"level 8: 1.0.0, 1.1.0", "", "none", KEEP(0)},
        {"level 8: =open, 1.0.0, 1.1.0", "", "none"},
        {"level 8: 1.0.0, ^b/b{10000}", "", "all", KEEP(1)},
        {"level 5: ^b/b{1000}, 1.0.0, =upgrade, 1.1.0", "", "all", KEEP(1)},
    };

    story_check(rows, COUNT(rows), say_kept_since);
}

/* --- precedents and succession ---------------------------------------------------------------- */

/* The argument is the image that would enter, as NAME/TAGS. */
static void say_precedent(struct story_view *view, const struct story *, const char *image,
                          struct story_answer *answer)
{
    static const char *const kinds[] = {"none",   "older",   "rejected", "rebuilt",
                                        "lowers", "returns", "replaced", "withdrawn"};
    struct promotion_item item = {.source = release_repository("dev"), .target = view->part.only};
    struct promotion_request_item tags = {.n_tags = 0};
    struct objection found;

    digest_of(DIGEST_SHA256, bytes_of(image, strcspn(image, "/")), &item.root);
    release_split_tags(strchr(image, '/') + 1, &tags);
    for (; item.n_tags < tags.n_tags; item.n_tags++) {
        item.tags[item.n_tags].name = tags.tags[item.n_tags];
    }
    precedent_find(&view->txn, view->part.stage, &item, &found);
    story_say(answer, "%s%s", kinds[found.kind], objection_goes_back(&found) ? "!" : "");
    if (found.tag[0] != '\0') {
        story_say(answer, "%s", found.tag);
    }
}

/* A '!' in the answer means that forward_only refuses the image. */
static void test_precedent__is_found_by_any_tag_and_any_trace(void **)
{
    static const struct story_row rows[] = {
        {"a/1.4.0, b/1.5.0", "a/1.4.0", "replaced!"},
        {"a/1.4.0, b/1.5.0", "a/", "none"},
        {"a/1.4.0, b/1.5.0, <1", "b/1.5.0", "withdrawn!"},
        {"=open, a/1.4.0, b/1.5.0", "a/1.4.0", "none"},
        {"=open, a/0aaaaaa+stable, b/1bbbbbb+stable", "a/0aaaaaa+stable", "returns! stable"},
        /* Only some traces of the image are left. */
        {"a/1.4.0, b/1.5.0, #a, =forward", "a/next+1.4.0", "replaced!"},
        {"a/1.4.0, b/1.5.0, #a, =forward", "a/1.4.0+next", "replaced!"},
        {"a/1.4.0, b/1.5.0, #a", "a/1.4.0", "replaced!"},
        {"level 10: a/1.4.0, b/1.5.0, #a", "a/1.4.0", "older"},
        {"a/0aaaaaa, b/1bbbbbb, ~0aaaaaa", "a/edge", "replaced!"},
        {"b/1.5.0, a/", "a/1.4.0", "older"},
        /* A rebuild has the commit ID of an earlier release. */
        {"a/0aaaaaa+edge, b/1bbbbbb+edge, !again/", "again/edge+0aaaaaa", "replaced!"},
        {"a/0aaaaaa+edge, b/1bbbbbb+edge, !again/", "again/edge+1bbbbbb", "none"},
        /* The order of arrival counts only if neither image has a version. */
        {"!a/, b/1bbbbbb+stable", "a/0aaaaaa+stable", "lowers! stable"},
        {"!a/, b/1.4.0+stable", "a/1.5.0+stable", "none"},
        {"!a/, b/1.4.0+stable", "a/0aaaaaa+stable", "none"},
        {"b/1.5.0+stable, !a/", "a/1.4.0+stable", "lowers! stable"},
    };

    story_check(rows, COUNT(rows), say_precedent);
}

static void test_overtaker__is_a_later_release_of_the_same_line(void **)
{
    static const char *const rows[][3] = {
        {"?1.4.3", "1.4.4", "1.4.4"},
        {"?1.4.3", "1.4.2", "none"},
        {"?1.4.3/", "1.4.4", "none"},
        {"3.0.0, 1.5.0, ?1.4.3", "1.4.4", "1.4.4"},
        {"3.0.0, 1.5.0, ?1.4.3", "1.6.0", "none"},
    };

    for (size_t i = 0; i < COUNT(rows); i++) {
        struct story *story = story_tell(NULL, rows[i][0]);
        struct promotion waiting = shop_load(&story->fixture, story->last.name);
        struct release later = {.entered_ms = 0};
        struct story_view view;
        bool is_found;

        story_play(story, rows[i][1]);
        story_view_open(story, 0, &view);
        is_found =
            succession_find_overtaker(&view.txn, view.part.stage, &waiting, waiting.items, &later);
        if (strcmp(is_found ? later.version : "none", rows[i][2]) != 0) {
            fail_msg("%s, %s: \"%s\"", rows[i][0], rows[i][1], later.version);
        }
        story_view_close(&view);
        promotion_destroy(&waiting);
        story_end(story);
    }
}

static void test_succession__goes_by_versions_and_then_by_requests(void **)
{
    static const struct {
        const char *steps;
        bool last_follows;
    } rows[] = {{"?1.4.0, ?1.5.0", true},
                {"?1.5.0, ?1.4.0", false},
                {"?1.5.0, ?again/1.5.0", true},
                {"?1.5.0+eu, ?1.5.0+us", true},
                {"?9fc0a1b, ?0a1b2c3", true}};

    for (size_t i = 0; i < COUNT(rows); i++) {
        struct story *story = story_tell(NULL, rows[i].steps);
        struct promotion first = shop_load(&story->fixture, story->previous.name);
        struct promotion last = shop_load(&story->fixture, story->last.name);
        struct story_view view;

        story_view_open(story, 0, &view);
        if (item_follows(&view.txn, view.part.stage, &last, last.items, &first, first.items) !=
                rows[i].last_follows ||
            item_follows(&view.txn, view.part.stage, &first, first.items, &last, last.items) ==
                rows[i].last_follows) {
            fail_msg("%s", rows[i].steps);
        }
        story_view_close(&view);
        promotion_destroy(&first);
        promotion_destroy(&last);
        story_end(story);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_tag__is_a_channel_unless_it_names_one_build),
        cmocka_unit_test(test_version__is_the_better_tag_in_either_order),
        cmocka_unit_test(test_list__forgets_its_oldest_channel_at_the_limit),
        cmocka_unit_test(test_list__lets_an_earlier_request_lead_only_if_it_moves_a_tag),
        cmocka_unit_test(test_entry__takes_its_version_and_major_tag_from_earlier_tags),
        cmocka_unit_test(test_releases__follow_what_happens_outside_of_promotions),
        cmocka_unit_test(test_releases__of_an_invalid_name_are_none),
        cmocka_unit_test(test_withdrawal__is_the_last_event_of_the_image),
        cmocka_unit_test(test_withdrawal__by_a_tag_covers_only_the_moves_that_are_certain),
        cmocka_unit_test(test_presence__needs_a_tag_and_no_withdrawal),
        cmocka_unit_test(test_presence__of_a_platform_follows_its_index_unless_it_has_a_tag),
        cmocka_unit_test(test_kept_tag__is_undone_only_by_a_rollback_to_before_it),
        cmocka_unit_test(test_level_8__keeps_the_last_revisions_or_all_if_it_cannot_tell),
        cmocka_unit_test(test_precedent__is_found_by_any_tag_and_any_trace),
        cmocka_unit_test(test_overtaker__is_a_later_release_of_the_same_line),
        cmocka_unit_test(test_succession__goes_by_versions_and_then_by_requests),
    };

    return cmocka_run_group_tests_name("promotion/release_record", tests, NULL, NULL);
}
