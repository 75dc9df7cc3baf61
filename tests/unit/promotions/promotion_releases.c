/* Which releases are current after a history of promotions, and what stops a withdrawn one. The
 * same histories must get the same answers from stored lists, from the replay of a mixed cluster,
 * and after the migration. promotion_releases_random.c has generated histories. */

#include "promotion/pipelines/policy_load.h"
#include "promotion/releases/list_changes.h"
#include "promotion/releases/lockfile.h"
#include "promotion/releases/migrations/kept_tags.h"
#include "promotion/retention/protection.h"
#include "store/catalog/replay.h"
#include "tests/lib/release_story.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SOAK ",\"gates\":[{\"id\":\"soak\",\"type\":\"soak\",\"min\":\"1h\"}]"

/* The steps and the answers are explained in release_story.h. */
static const struct history {
    const char *steps, *answer;
    bool needs_level_9; /* It cannot happen before, differed then, or it leaves no trace in the
                           tags. */
    const char
        *now; /* The answer from LEVEL_12 on, if that is another. Empty: a step is refused. */
} histories[] = {
    {"1.0.0, 1.1.0, 2.0.0", "*2.0.0"},
    {"2.0.0+stable, 1.9.1", "*2.0.0 @1.9.1"},
    {"2.0.0, 1.9.1, 1.9.2, 2.0.1", "1.9.2 *2.0.1"},
    {"2.0.0, 1.9.1, 2.1.0", "1.9.1 *2.1.0"},
    {"2.0.0, 1.9.1, 3.0.0", "*3.0.0"},
    {"1.2.1, 1.2.0", "*1.2.1 @1.2.0"},
    {"1.0.0+stable, 1.1.0+stable, 1.0.0/stable", "*1.0.0"},
    {"1.0.0+stable, 1.1.0", "1.0.0 *1.1.0"},
    {"1.2.3, 1.2.3-alpine", "*1.2.3 @1.2.3-alpine"},
    {"1.2.3, 1.2.3-alpine, 1.2.4-alpine", "1.2.3 *1.2.4-alpine", .now = "*1.2.3 @1.2.4-alpine"},
    {"1.2.3-alpine, 1.2.3, 1.2.4", "1.2.3-alpine *1.2.4"},
    {"1.4.2, 1.4.2-hotfix1, 1.4.2-hotfix2", "*1.4.2-hotfix2", true},
    {"1.4.2, 1.4.2-hotfix, 1.4.2-hotfix-2, 1.4.3", "*1.4.3", true},
    {"1.4.2-b99, 1.4.2-b105, 1.5.0-b106", "*1.5.0-b106", true},
    {"1.4.2, 1.4.2-hotfix-login", "*1.4.2 @1.4.2-hotfix-login"},
    {"1.2.3-alpine3.9, 1.2.3-alpine3.19, 1.2.4-alpine3.20", "*1.2.4-alpine3.20", true},
    {"1.2.3-jdk21, 1.2.3-jdk17", "1.2.3-jdk21 *1.2.3-jdk17", .now = "*1.2.3-jdk21 @1.2.3-jdk17"},
    {"1.8.0+1.8+1, 1.9.1+1.9+1, 2.0.0+2.0+2", "1.9.1 *2.0.0"},
    {"1.9.1/1, 1.9.1, 2.0.0", "1.9.1 *2.0.0"},
    {"1.9.0+stable, 2.0.0-rc.1+next, 2.0.0-rc.2+next", "1.9.0 *2.0.0-rc.2",
     .now = "*1.9.0 @2.0.0-rc.2"},
    {"1.9.0, 2.0.0-rc.1, 1.9.1", "2.0.0-rc.1 *1.9.1"},
    {"1.9.0, 2.0.0-rc.1, 2.0.0", "*2.0.0"},
    {"1.2.2, 1.2.3-rc.1, 1.2.3-rc.1/1.2.3", "*1.2.3-rc.1"},
    {"24.10.0, 24.11.0, 1.0.0", "*24.11.0 @1.0.0"},
    {"24.10.0+stable, 24.11.0+stable, 1.0.0+stable, 1.1.0+stable", "*1.1.0"},
    {"1.4.0, 15.0.0, 15.0.0/1.5.0, 1.6.0", "*1.6.0", .now = "*15.0.0 @1.6.0"},
    {"411, 412, 1.0.0", "412 *1.0.0"},
    {"2026.11.2, 2026.12.1, 1.0.0", "2026.12.1 *1.0.0"},
    {"9fc0a1b, 0a1b2c3, 1234567", "*1234567"},
    {"1.0.0, 9fc0a1b", "1.0.0 *9fc0a1b", .now = "*1.0.0 @9fc0a1b"},
    {"9fc0a1b, 1.0.0", "*1.0.0"},
    {"a/latest, b/latest, c/latest", "*c"},
    {"a/eu-1, b/eu-1, 9fc0a1b", "b *9fc0a1b"},
    {"abcdefa, 9fc0a1b", "*9fc0a1b"},
    {"1.0.0+stable, 1.1.0+stable, <-1", "*1.0.0 -1.1.0"},
    {"1.0.0+stable, 1.1.0+stable, 1.2.0+stable, <-1", "*1.0.0 -1.1.0 -1.2.0"},
    {"1.0.0+stable, 1.1.0+stable, <-1, <-2", "*1.1.0 -1.0.0", .now = "1.0.0 *1.1.0"},
    {"1.0.0+stable, 1.1.0+stable, <-1, 1.1.0/stable, 1.2.0+stable", "*1.2.0"},
    {"1.2.3+1.2, 1.2.4+1.2, <-1", "*1.2.3 -1.2.4"},
    {"1.0.0+stable, 1.1.0, 1.1.0/stable, <-2", "*1.0.0 -1.1.0"},
    {"1.0.0+stable, 1.1.0, 1.1.0/stable, <2", "*1.0.0 -1.1.0", true, .now = "@1.0.0 *1.1.0"},
    {"1.0.0+stable, 0.9.1, 1.1.0+next, 1.1.0/stable, <3", "0.9.1 *1.0.0 -1.1.0", true,
     .now = "@1.0.0 0.9.1 *1.1.0"},
    {"1.0.0+stable, 1.1.0, 1.1.0/stable, <2, <3", "*1.1.0 -1.0.0", true, .now = "*1.1.0"},
    {"1.2.3+1.2, 1.2.4, 1.2.4/1.2, <2", "*1.2.3 -1.2.4", true, .now = "*1.2.4"},
    {"1.0.0+stable, 1.1.0, -1.0.0, 1.1.0/stable, <3", "*1.1.0 -1.0.0", true, ""},
    {"9fc0a1b, 0a1b2c3, 9fc0a1b", "*9fc0a1b", true},
    {"9fc0a1b, 0a1b2c3, <1", "*9fc0a1b -0a1b2c3", true},
    {"9fc0a1b, 0a1b2c3, 9fc0a1b, <2", "*0a1b2c3 -9fc0a1b", true, .now = "*0a1b2c3 9fc0a1b"},
    {"1.0.0, 1.1.0, 1.2.0, 1.3.0, <1", "*1.0.0 -1.1.0 -1.2.0 -1.3.0", true},
    {"1.0.0, 1.1.0, <1, <2", "*1.1.0 -1.0.0", true, .now = "*1.1.0"},
    {"1.0.0, 1.1.0, <<1, <2", "*1.1.0 -1.0.0", true, .now = "*1.1.0"},
    {"1.0.0, 1.1.0, <1, 1.1.0", "*1.1.0", true},
    {"2.0.0, 1.9.1, 2.0.1, <2", "*2.0.0 1.9.1 -2.0.1", true},
    {"1.0.0, 9fc0a1b, 1.0.1, <2", "1.0.0 *9fc0a1b -1.0.1", true, .now = "*1.0.0 9fc0a1b -1.0.1"},
    {"1.0.0, 1.0.0/1.1.0, <1, 1.0.1", "*1.0.1", true},
    {"24.10.0, 24.11.0, 1.0.0, -24.11.0", "*1.0.0 -24.11.0", true,
     .now = "*24.10.0 1.0.0 -24.11.0"},
    {"2.0.0+stable, 1.9.1, -2.0.0, 1.9.2+stable, <3", "*1.9.1 -2.0.0 -1.9.2", true},
    {"2.0.0, 1.9.1, -2.0.0, <2", "*2.0.0 1.9.1", true},
    /* Several lines, variants and channels. */
    {"1.5.0, 1.4.2, 1.4.3", "*1.5.0 @1.4.3"},
    {"1.3.0-alpine, 1.2.0", "1.3.0-alpine *1.2.0", .now = "*1.3.0-alpine @1.2.0"},
    {"1.0.0, 9fc0a1b, 0a1b2c3", "1.0.0 *0a1b2c3", .now = "*1.0.0 @0a1b2c3"},
    {"1.0.0+lts, 1.1.0+stable, 1.2.0", "1.0.0 1.1.0 *1.2.0"},
    {"1.5.0+stable, 1.4.3+stable", "*1.4.3"},
    {"0.9.0+old, 1.5.0+stable+lts, 1.4.3+stable", "0.9.0 *1.5.0 @1.4.3",
     .now = "0.9.0 1.5.0 *1.4.3"},
    {"1.9.0+1, 2.5.0+stable+lts, 2.4.3+stable", "1.9.0 *2.5.0 @2.4.3", .now = "1.9.0 2.5.0 *2.4.3"},
    {"24.10.0+stable, 24.11.0+stable, 1.0.0+stable, 1.1.0", "1.0.0 *1.1.0"},
    {"a/stable, b/stable, <-1", "*a -b"},
    {"1.0.0+1.0+stable, 1.0.1+1.0+stable, <1, 1.1.0", "1.0.0 *1.1.0 -1.0.1", true},
    {"1.0.0+stable, 1.1.0+next, 1.1.0/stable, 1.2.0+next, <2", "1.0.0 *1.1.0 -1.2.0", true},
    /* Images that enter together. */
    {"1.4.0&1.5.0&1.3.0&1.2.0", "*1.5.0"},
    {"1.5.0&1.4.0", "*1.5.0"},
    {"1.1.0&1.0.0-alpine", "1.0.0-alpine *1.1.0"},
    {"2.0.0, 1.1.0-debug&1.0.0-alpine", "*2.0.0 1.0.0-alpine @1.1.0-debug"},
    /* Another service comes first in each promotion. */
    {"1.0.0, api:2.0.0&1.1.0", "*1.1.0"},
    {"api:2.0.0+stable&1.0.0+stable, api:2.1.0+stable&1.1.0+stable, <-*1", "*1.0.0 -1.1.0"},
    {"api:2.0.0&1.0.0, api:2.1.0&1.1.0, <*1", "*1.0.0 -1.1.0", true},
    {"api:0.9.0&1.0.0, api:1.0.0&1.0.0-alpine, <*1", "*1.0.0 -1.0.0-alpine", true},
    {"api:2.0.0&1.0.0+stable, 0.9.1, 1.1.0+next, api:2.1.0&1.1.0/stable, <*3",
     "0.9.1 *1.0.0 -1.1.0", true, .now = "@1.0.0 0.9.1 *1.1.0"},
};

static void assert_answer(struct story *story, const char *steps, const char *answer,
                          const char *source)
{
    const struct story_answer found = story_releases(story, "web", 0);

    if (strcmp(found.text, answer) != 0) {
        fail_msg("%s: %s says %s instead of %s", steps, source, found.text, answer);
    }
}

/* If nothing has happened since, the last revision has the releases of today. */
static void assert_last_revision(struct story *story, const struct history *history)
{
    uint64_t last = release_revision(&story->fixture, "test");

    assert_int_equal(
        story_compare(history->steps, story_releases(story, "web", last), history->answer), 0);
}

/* Members of version 0.8 do not know these tables. */
static void assert_nothing_is_recorded(struct story *story)
{
    struct catalog_txn txn;

    catalog_read(story->fixture.catalog, &txn);
    assert_int_equal(table_count(&txn, TABLE_RELEASE_LISTS), 0);
    assert_int_equal(table_count(&txn, TABLE_WITHDRAWALS), 0);
    catalog_read_end(&txn);
}

static void test_releases__follow_the_rules(void **)
{
    for (size_t i = 0; i < 2 * COUNT(histories); i++) {
        bool is_old = i % 2 == 1;
        struct history history = histories[i / 2];
        struct story *story;

        if (!is_old && history.now != NULL && history.now[0] == '\0') {
            continue;
        }
        story = story_open(is_old ? LEVEL_11 : SHOP_LEVEL_OWN, "", "");
        if (!is_old) {
            story_play(story, "=lenient");
            history.answer = history.now != NULL ? history.now : history.answer;
        }
        story_play(story, history.steps);
        assert_answer(story, history.steps, history.answer, "the stored list");
        assert_last_revision(story, &history);
        story_end(story);
    }
}

static void test_releases__are_the_same_before_and_after_an_upgrade(void **)
{
    for (size_t i = 0; i < COUNT(histories); i++) {
        const struct history *history = &histories[i];
        struct story *story;

        if (history->needs_level_9) {
            continue;
        }
        story = story_open(LEVEL_8, "", "");
        story_play(story, history->steps);
        assert_answer(story, history->steps, history->answer, "the replay");
        assert_last_revision(story, history);
        assert_nothing_is_recorded(story);
        release_upgrade(&story->fixture);
        assert_answer(story, history->steps, history->answer, "the waiting migration");
        assert_true(release_migrate(&story->fixture, 1) > 0);
        assert_answer(story, history->steps, history->answer, "the migration");
        story_end(story);
    }
}

static void test_releases__from_before_the_upgrade_can_be_restored(void **)
{
    for (unsigned is_migrated = 0; is_migrated < 2; is_migrated++) {
        struct story *story = story_open(LEVEL_8, "", "");

        story_play(story, "9fc0a1b, 0a1b2c3, 1b2c3d4");
        assert_int_equal(story_request(story, "<1").last.error, ERROR_UNSUPPORTED);
        release_upgrade(&story->fixture);
        if (is_migrated) {
            (void)release_migrate(&story->fixture, 1000);
        }
        story_play(story, "<1");
        (void)release_migrate(&story->fixture, 1000);
        assert_answer(story, "a rollback", "*9fc0a1b -0a1b2c3 -1b2c3d4", "the list");
        story_end(story);
    }
}

static void test_releases__follow_a_rollback(void **)
{
    static const char *const rows[][2] = {
        /* A hotfix has replaced 1.4.0 meanwhile. */
        {"2.0.0, 1.4.0, 1.5.0, 1.4.1, <@1.5.0", "*2.0.0 @1.4.1 -1.5.0"},
        /* It is no longer withdrawn, although its only tag was pushed and does not return. */
        {"b/1.5.0, h/1.4.1, ^h/build-15, ~1.4.1, api:1.0.0, -h, ~build-15, <3", "*b"},
    };

    for (size_t i = 0; i < COUNT(rows); i++) {
        struct story *story = story_tell(NULL, rows[i][0]);

        assert_answer(story, rows[i][0], rows[i][1], "the list");
        story_end(story);
    }
}

static void test_releases__beyond_the_limits_are_reported(void **)
{
    struct story *story = story_open(SHOP_LEVEL_OWN, "", "");
    static struct release_list list;
    char tag[32];

    story_play(story, "8.0.0+lts, 9.0.0"); /* Only its channel keeps the first one current. */
    for (unsigned i = 1; i <= RELEASE_LINES_MAX; i++) {
        release_read_list(&story->fixture, "test", 0, &list);
        assert_int_equal(list.n, i + 1);
        assert_false(list.is_incomplete);
        snprintf(tag, sizeof tag, "1.0.0-os%c%c", 'a' + i / 26, 'a' + i % 26);
        story_play(story, tag);
    }
    release_read_list(&story->fixture, "test", 0, &list);
    assert_int_equal(list.n, RELEASE_LINES_MAX + 1);
    assert_true(list.is_incomplete);
    assert_string_equal(release_list_leader(&list)->version, "9.0.0");
    story_end(story);
}

static void test_releases__of_a_revived_request_do_not_replace_later_ones(void **)
{
    struct story *story = story_open(LEVEL_11, "", "");
    struct release_result old = story_request(story, "9fc0a1b");

    story_play(story, "0a1b2c3");
    assert_true(release_commit(&story->fixture, old).is_committed);
    assert_answer(story, "a revived request", "*0a1b2c3", "the list");
    story_end(story);
}

static void test_releases__with_numbered_suffixes_are_variants_at_level_9(void **)
{
    struct story *story = story_open(LEVEL_9, "", "");

    story_play(story, "1.0.0-os1, 1.0.1-os2, 1.4.2, 1.4.2-hotfix1");
    assert_answer(story, "suffixes", "1.0.0-os1 1.0.1-os2 *1.4.2 @1.4.2-hotfix1", "level 9");
    story_end(story);
}

/* --- tag rules and the version gate ----------------------------------------------------------- */

#define TAGS(version) ",\"tags\":{\"version\":\"" version "\",\"channels\":[\"stable\"]}"
#define LATER         ",\"gates\":[{\"id\":\"later\",\"type\":\"version\"}]"

static void test_tags__short_ones_move_and_old_versions_stay_out(void **)
{
    static const struct {
        const char *stage, *steps, *last;
        bool commits, commits_at_level_9;
    } rows[] = {
        {TAGS("semver"), "1.2.0", "1.2.1+1.2+1", true},
        {TAGS("v#.#.#"), "v1.2.0", "v1.2.1+v1.2", true},
        {TAGS("any"), "1.2.0+1.2+1", "1.2.1+1.2+1", true},
        {TAGS("any"), "1.2.0-alpine+1.2-alpine", "1.2.1-alpine+1.2-alpine", true},
        {TAGS("numbers"), "1.2.0+1.2, 1.2.1", "1.2.1/1.2", true},
        {TAGS("any"), "1.1.0, v1.2.0+1.2, <<1", "1.2.1+1.2", true},
        {TAGS("semver"), "1.2.0", "1.2.1+1.3"},
        {TAGS("semver"), "1.2.0", "1.2.1+1.2-debug"},
        {TAGS("any"), "1.2.0+1.2", "other/1.2"},
        {TAGS("any"), "1.2.0+1.2", "other/1.2.0+1.2"},
        /* It was a real version. */
        {TAGS("any"), "1.2", "1.2.1+1.2"},
        {TAGS("any"), "1.2, 1.2/1.2.0", "1.2.1+1.2"},
        {TAGS("any"), "1.1, 1.2, <<1", "1.2.1+1.2"},
        /* A job runs again. */
        {LATER, "1.4.0+stable", "1.4.0+stable", true, true},
        {LATER, "1.4.0+stable, 1.5.0+stable", "1.4.0+stable", false, true},
        {LATER, "1.4.0+stable, 1.5.0+stable, <1", "1.5.0+stable", false, true},
        {LATER, "1.4.0+stable, 1.5.0+stable, <1", "1.4.0+stable", true, true},
        {LATER, "1.4.0+stable, 1.5.0+stable", "1.4.0/1.5.1+stable", true, true},
    };

    for (size_t i = 0; i < 2 * COUNT(rows); i++) {
        bool is_old = i % 2 == 1;
        struct story *story = story_open(is_old ? LEVEL_9 : SHOP_LEVEL_OWN, rows[i / 2].stage, "");
        struct release_result result;

        story_play(story, rows[i / 2].steps);
        result = release_commit(&story->fixture, story_request(story, rows[i / 2].last));
        if ((result.is_committed || result.last.is_repeat) !=
            (is_old ? rows[i / 2].commits_at_level_9 : rows[i / 2].commits)) {
            fail_msg("%s, %s%s: \"%s\"", rows[i / 2].steps, rows[i / 2].last,
                     is_old ? " at level 9" : "", result.last.text);
        }
        story_end(story);
    }
}

/* --- retention and names ---------------------------------------------------------------------- */

static void test_retention__keeps_patches_only_while_a_rollback_needs_them(void **)
{
    static const struct {
        const char *steps, *kept, *kept_at_level_9;
    } rows[] = {
        {"1.0.0+1.0, 1.0.1+1.0, 1.0.2+1.0", "yyy", "yyy"},
        {"1.0.0+1.0, 1.0.1+1.0, 1.0.2+1.0, 1.1.0+1.1", "-yyy", "yyyy"},
        {"1.0.0+1.0, 1.0.1+1.0, 1.0.2+1.0, 1.1.0+1.1, 1.2.0+1.2", "--yyy", "yy-yy"},
        {"1.0.0+lts, 1.0.1+lts, 1.1.0, 1.2.0, 1.3.0", "yyyyy", "yy-yy"},
        {"1.0.0, 1.1.0, 1.2.0, <1, <3", "y-y", "y-y"},
    };

    for (size_t i = 0; i < 2 * COUNT(rows); i++) {
        struct story *story = story_open(i % 2 == 1 ? LEVEL_9 : SHOP_LEVEL_OWN,
                                         ",\"tags\":{\"keepRevisions\":2}", "");
        struct protection protection;
        struct catalog_txn txn;
        struct reason why;
        char kept[8] = "";

        story_play(story, rows[i / 2].steps);
        catalog_read(story->fixture.catalog, &txn);
        protection_open(&txn, release_repository("test"), story->fixture.time_ms, &protection);
        for (size_t k = 0; k < story->n; k++) {
            kept[k] = protection_find(&protection, text_of(story->names[k]), &story->digests[k],
                                      &why) != KEEP_REASON_NONE
                          ? 'y'
                          : '-';
        }
        protection_close(&protection);
        catalog_read_end(&txn);
        assert_string_equal(kept, i % 2 == 1 ? rows[i / 2].kept_at_level_9 : rows[i / 2].kept);
        story_end(story);
    }
}

static void test_names__are_the_same_in_lists_and_lockfiles(void **)
{
    static const char *const rows[][2] = {
        {"a/1.4+sha-1a2b3c4, b/1.4+sha-5d6e7f8", "1.4"},
        {"a/1.4.2+1.5.0-main", "1.4.2"},
        {"1.4.2, 1.4.2/1+latest", "1.4.2"},
        {"1.0.0, 1.0.0/1.1.0, <1", "1.0.0"},
        {"15.0.0, 15.0.0/1.5.0", "1.5.0"},
        {"9fc0a1b, 9fc0a1b/latest", "9fc0a1b"},
    };

    for (size_t i = 0; i < COUNT(rows); i++) {
        struct story *story = story_open(SHOP_LEVEL_OWN, "", "");
        struct environment_part part = {.instant = ENVIRONMENT_NOW};
        struct pipeline *pipeline = NULL;
        struct lockfile_choice choice;
        struct catalog_txn txn;
        struct releases stored;

        story_play(story, rows[i][0]);
        catalog_read(story->fixture.catalog, &txn);
        part.only = release_repository("test");
        part.stage = repository_stage(&txn, part.only, &pipeline);
        assert_int_equal(
            lockfile_choose(&txn, &part, &(struct lockfile_rules){.tag = BYTES_NONE}, &choice),
            LOCKFILE_PINNED);
        releases_open_stored(&txn, part.stage, part.only, &stored);
        assert_true(
            bytes_equal_string(releases_name_of(&stored, &choice.digest, NULL, 0), rows[i][1]));
        assert_true(bytes_equal_string(choice.tag, rows[i][1]));
        releases_close(&stored);
        pipeline_release(pipeline);
        catalog_read_end(&txn);
        story_end(story);
    }
}

/* --- what a withdrawal stops ------------------------------------------------------------------ */

static void test_withdrawal__restarts_the_soak_time(void **)
{
    struct story *story = story_open(SHOP_LEVEL_OWN, "", SOAK);
    struct catalog_fixture *fixture = &story->fixture;
    struct release_result open;

    story_play(story, "=lenient, 1.0.0, 1.1.0");
    open = release_request(fixture, "prod", story_image(story, "1.1.0"), "1.1.0");
    story_play(story, "<1");
    fixture->time_ms += 2 * HOUR_MS;
    assert_string_equal(release_commit(fixture, open).last.code, "SOAK_NOT_CURRENT");
    story_play(story, "1.1.0");
    assert_string_equal(release_commit(fixture, open).last.code, "SOAK_TOO_SHORT");
    fixture->time_ms += HOUR_MS;
    assert_true(release_commit(fixture, open).is_committed);
    story_end(story);
}

static void test_withdrawal__supersedes_what_its_user_has_not_seen(void **)
{
    struct story *story = story_open(SHOP_LEVEL_OWN, "", "");
    struct release_result open;

    story_play(story, "1.0.0, 1.1.0");
    open = story_request(story, "1.1.0/next");
    story_play(story, "<1");
    assert_string_equal(release_commit(&story->fixture, open).last.code, "RELEASE_CHANGED");
    assert_int_equal(shop_state(&story->fixture, open.name), PROMOTION_SUPERSEDED);
    story_end(story);
}

static void test_rollback__of_a_retag_keeps_the_tag_out_of_the_next_stage(void **)
{
    struct story *story = story_open(SHOP_LEVEL_OWN, "", "");
    struct catalog_fixture *fixture = &story->fixture;
    const struct digest *image = story_image(story, "1.0.0");
    struct release_result old, retagged;

    story_play(story, "1.0.0+stable, 1.0.1+stable, <1, 1.0.0/1.1.0");
    old = release_request(fixture, "prod", image, "1.0.0+stable");
    retagged = release_request(fixture, "prod", image, "1.1.0");
    story_play(story, "<3");
    assert_string_equal(release_commit(fixture, retagged).last.code, "STAGE_MISSING");
    assert_true(release_commit(fixture, old).is_committed);
    assert_false(release_promote(fixture, "prod", image, "1.1.0").is_committed);
    story_end(story);
}

static void add_kept_tag(void *data, struct bytes repository, struct bytes tag, bool is_channel)
{
    (void)repository;
    buffer_print(data, "%s" BYTES_FMT " ", is_channel ? "~" : "", BYTES_ARG(tag));
}

static void assert_kept_tags(struct story *story, const char *name, const char *tags)
{
    struct promotion rollback = shop_load(&story->fixture, name);
    struct pipeline *pipeline = NULL;
    struct catalog_txn txn;
    struct buffer found;

    buffer_init(&found, 1024);
    catalog_read(story->fixture.catalog, &txn);
    kept_tags_find(&txn, repository_stage(&txn, release_repository("test"), &pipeline),
                   release_repository("test"), &rollback, add_kept_tag, &found);
    catalog_read_end(&txn);
    assert_string_equal(buffer_string(&found), tags);
    buffer_release(&found);
    pipeline_release(pipeline);
    promotion_destroy(&rollback);
}

static void test_rollback__names_the_tags_that_stay_on_withdrawn_releases(void **)
{
    static const char *const cases[][3] = {
        {"1.0.0+stable, 1.1.0+stable", "<1", "1.1.0 "},
        {"1.0.0+stable, 1.1.0+stable", "<<1", ""},
        {"1.0.0, 1.1.0+stable", "<1", "1.1.0 ~stable "},
        {"9fc0a1b, 0a1b2c3", "<1", ""},
        {"2.0.0, 1.9.1", "-1.9.1", "1.9.1 "},
        {"1.0.0, 1.1.0, <1, 1.2.0", "<<3", "1.1.0 "},
        {"1.0.0, 1.1.0, <1, 1.2.0, 1.3.0", "<<4", ""},
        {"1.0.0+stable, 1.1.0, 1.1.0/stable", "<<2", "1.1.0 "},
        {"1.0.0, 1.1.0, <1", "<2", "1.0.0 "},
        {"api:2.0.0+stable&1.0.0, api:2.1.0+stable&1.1.0+stable", "<*1", "1.1.0 ~stable "},
    };

    for (size_t i = 0; i < COUNT(cases); i++) {
        struct story *story = story_open(LEVEL_11, "", "");
        struct release_result open;

        story_play(story, cases[i][0]);
        open = story_request(story, cases[i][1]);
        assert_kept_tags(story, open.name, cases[i][2]);
        assert_true(release_commit(&story->fixture, open).is_committed);
        assert_kept_tags(story, open.name, cases[i][2]);
        story_end(story);
    }
}

static void test_withdrawal__passes_only_the_gates_that_are_not_about_content(void **)
{
    struct story *story = story_open(SHOP_LEVEL_OWN, "", "");
    struct catalog_fixture *fixture = &story->fixture;
    struct release_result open;

    story_play(story, "2.0.0, 1.9.1");
    assert_int_equal(
        shop_pipeline(fixture, "shop",
                      "{\"pipeline\":\"shop\",\"stages\":["
                      "{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"},"
                      "{\"name\":\"test\",\"repos\":\"test/shop/*\",\"write\":\"promotion-only\","
                      "\"from\":\"dev\",\"gates\":["
                      "{\"id\":\"e2e\",\"type\":\"status\",\"contexts\":[{\"name\":\"e2e\","
                      "\"reporter\":\"ci\"}]},"
                      "{\"id\":\"review\",\"type\":\"approvals\",\"appliesTo\":[\"chart\"],"
                      "\"rules\":[{\"min\":1}]}]}]}"),
        OK);
    shop_user(fixture, "tina", "test/**", ACTION_PULL | ACTION_APPROVE);
    open = story_request(story, "-1.9.1");
    assert_string_equal(release_commit(fixture, open).last.code, "APPROVALS_MISSING");
    assert_int_equal(shop_decide(fixture, "alice", open.name, true).status, ERROR_NOT_ELIGIBLE);
    assert_int_equal(shop_decide(fixture, "tina", open.name, true).status, OK);
    assert_true(release_commit(fixture, open).is_committed);
    assert_int_equal(story_request(story, "-2.0.0").last.error, ERROR_CONFLICT); /* The only one. */
    story_end(story);
}

static void test_withdrawal__frees_short_tags_but_not_versions(void **)
{
    struct story *story = story_open(SHOP_LEVEL_OWN, "", "");

    story_play(story, "=lenient, 1.0.0, 1.1.0+1.1+next, <<1");
    assert_int_equal(story_request(story, "other/1.1.0").last.error, ERROR_CONFLICT);
    story_play(story, "1.1.1+1.1+next, 1.1.0");
    story_end(story);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_releases__follow_the_rules),
        cmocka_unit_test(test_releases__with_numbered_suffixes_are_variants_at_level_9),
        cmocka_unit_test(test_tags__short_ones_move_and_old_versions_stay_out),
        cmocka_unit_test(test_retention__keeps_patches_only_while_a_rollback_needs_them),
        cmocka_unit_test(test_names__are_the_same_in_lists_and_lockfiles),
        cmocka_unit_test(test_releases__are_the_same_before_and_after_an_upgrade),
        cmocka_unit_test(test_releases__from_before_the_upgrade_can_be_restored),
        cmocka_unit_test(test_releases__follow_a_rollback),
        cmocka_unit_test(test_releases__beyond_the_limits_are_reported),
        cmocka_unit_test(test_releases__of_a_revived_request_do_not_replace_later_ones),
        cmocka_unit_test(test_withdrawal__restarts_the_soak_time),
        cmocka_unit_test(test_withdrawal__supersedes_what_its_user_has_not_seen),
        cmocka_unit_test(test_rollback__of_a_retag_keeps_the_tag_out_of_the_next_stage),
        cmocka_unit_test(test_rollback__names_the_tags_that_stay_on_withdrawn_releases),
        cmocka_unit_test(test_withdrawal__passes_only_the_gates_that_are_not_about_content),
        cmocka_unit_test(test_withdrawal__frees_short_tags_but_not_versions),
    };

    return cmocka_run_group_tests_name("promotion/releases", tests, NULL, NULL);
}
