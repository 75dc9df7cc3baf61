/* What channels serve after short histories with default settings. Each step is one of
 * tests/lib/release_story.h, and a '*' before it means that it must be refused. */

#include "base/memory.h"
#include "promotion/migrations/release_migration.h"
#include "promotion/releases/adopting.h"
#include "promotion/releases/lockfile.h"
#include "promotion/releases/rollback_preview.h"
#include "promotion/releases/survivors.h"
#include "store/catalog/content/unlisted_tags.h"
#include "store/catalog/replay.h"
#include "tests/lib/release_story.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define STABLE ",\"channel\":\"stable\""
#define A      "1a2b3c4"
#define B      "2b3c4d5"
#define C      "3c4d5e6"

struct row {
    /* The answer has the image that a lockfile pins, each tag without a digit or in `tags` as
     * TAG=IMAGE, and each unlisted tag as -TAG. */
    const char *steps, *answer, *tags;
};

static void play(struct story *story, const char *steps)
{
    char *copy = bytes_to_string(text_of(steps)), *rest = copy;

    for (const char *step; (step = strsep(&rest, ",")) != NULL;) {
        step += step[0] == ' ';
        if (strcmp(step, "=level12") == 0) {
            shop_announce(&story->fixture, 1, LEVEL_12);
            shop_announce(&story->fixture, 2, LEVEL_12);
        } else if (step[0] != '*') {
            story_play(story, step);
        } else if (release_commit(&story->fixture, story_request(story, step + 1)).is_committed) {
            fail_msg("%s: %s has committed", steps, step);
        }
    }
    free(copy);
}

static struct story_answer describe(struct story *story, const char *tags)
{
    struct story_answer answer = {""};
    struct lockfile_choice choice;
    struct tag_record record;
    struct story_view view;
    struct bytes tag;

    story_view_open(story, 0, &view);
    story_say(&answer, "%s",
              lockfile_choose(&view.txn, &view.part, &(struct lockfile_rules){}, &choice) ==
                      LOCKFILE_PINNED
                  ? story_name(story, &choice.digest)
                  : "nothing");
    TAG_RECORD_FOR_EACH (tag, record, &view.txn, view.part.only) {
        if (tag_is_unlisted(&view.txn, view.part.only, tag)) {
            story_say(&answer, "-" BYTES_FMT, BYTES_ARG(tag));
        } else if (tag_first_digit(tag) == tag.size ||
                   (tags != NULL && bytes_equal_string(tag, tags))) {
            story_say(&answer, BYTES_FMT "=%s", BYTES_ARG(tag), story_name(story, &record.digest));
        }
    }
    story_view_close(&view);
    return answer;
}

static void check(unsigned level, const char *settings, const struct row *rows, size_t n)
{
    unsigned n_wrong = 0;

    for (size_t i = 0; i < n; i++) {
        struct story *story = story_open(level, settings, "");

        play(story, rows[i].steps);
        n_wrong += story_compare(rows[i].steps, describe(story, rows[i].tags), rows[i].answer);
        story_end(story);
    }
    assert_int_equal(n_wrong, 0);
}

static void test_channels__a_spent_name_does_not_return(void **)
{
    static const struct row rows[] = {
        {"@a/1.4.0, @b/1.5.0, <@1.5.0, !x/1.5.0, *x/stable, *x/1.5.0, *b/v1.5.0",
         "a -1.5.0 stable=a"},
        {"@a/" A ", @b/" B ", <@" B ", *@x/" B ", *x/latest, *x/stable, *@y/sha-" B "99",
         "a -" B " stable=a"},
        {"@a/" A "+1.0, @b/" B "+1.0, <@" B ", *@x/" B "+1.0, @c/" C "+1.0", "c -" B " stable=c"},
        {"@a/" A "+1.0, @b/" B "+1.0, *@x/" A "+1.0", "b stable=b"},
        {"@a/" A "+1.0.41, @b/" B "+1.0.42, <@" B ", *@x/" B "+1.0.43",
         "a -1.0.42 -" B " stable=a"},
        {"@a/build-14, @b/build-15, <@build-15, *@x/build-15", "a -build-15 stable=a"},
        {"@a/web-v1.4.0, @b/web-v1.5.0, <@web-v1.5.0, *@x/web-v1.5.0", "a stable=a -web-v1.5.0"},
        {"@a/1767225600-" A ", @b/1767225601-" B ", <@" B ", *@x/1767234600-" B,
         "a -1767225601-" B " stable=a"},
        {"@a/1.4.0, @b/1.5.0, *a/1.4.0, *a/1.4.0+stable", "b stable=b"},
        {"@a/41, @b/42, *@x/41, @y/42, *b/42", "y stable=y"},
        /* A late job, also if it runs again under a new time. */
        {"@a/" A ", !b/" B ", @c/" C ", *b/" B, "c stable=c"},
        {"@a/1767225600-" A ", !b/1767225601-" B ", @c/1767225602-" C ", *@x/1767225603-" B,
         "c stable=c"},
        /* A full version is one image, also under a channel. */
        {"@a/1.4.0, *@x/1.4.0, *x/stable, @x/1.4.0-r1", "x 1.4.0=a stable=x", "1.4.0"},
        {"@a/" A "+1.4.0, *@x/" A, "a stable=a"},
        /* The other kind of name does not renew a withdrawn image. */
        {"@a/" A ", @b/" B ", <@" B ", *@b/1.5.0, @b/1.5.0+" C, "b -" B " stable=b"},
        {"@a/1.4.0, @b/1.5.0, <@1.5.0, *@b/" B ", *@b/build-15", "a -1.5.0 stable=a"},
        /* A name that came in a second promotion is spent too. */
        {"@a/1.4.0, @b/1.5.0, @b/" B ", <@1.5.0, *@x/" B, "a -1.5.0 -" B " stable=a"},
        /* A revert has a new name. */
        {"@a/1.4.0, @b/1.5.0, @a/1.5.1", "a stable=a"},
        {"@a/20270104, @b/20270105, <@20270105, @b/20270106", "b -20270105 stable=b"},
    };

    check(SHOP_LEVEL_OWN, STABLE, rows, COUNT(rows));
}

static void test_channels__a_rollback_goes_to_the_best_remaining_release(void **)
{
    static const struct row rows[] = {
        {"@a/1.4.0, @b/1.5.0, @c/1.5.1, <@1.5.0, <@1.5.1", "a -1.5.0 -1.5.1 stable=a"},
        {"@a/1.4.0, @b/1.5.0, <@1.5.0, @h/1.4.1", "h -1.5.0 stable=h"},
        {"@a/1.4.0, @b/1.5.0, @h/1.4.1, <@1.5.0", "h -1.5.0 stable=h"},
        {"@a/1.4.0, @b/1.5.0, ?<@1.5.0, ?@h/1.4.1, =commit", "h -1.5.0 stable=h"},
        {"@a/1.4.0, @b/1.5.0, @h/1.4.1, <@1.4.1", "b -1.4.1 stable=b"},
        {"@a/1.4.0, @d/1.4.0-debug, @b/1.5.0, @e/1.5.0-debug, <@1.5.0, *@x/1.5.0-debug, "
         "*@x/1.5.0-slim",
         "a -1.5.0 -1.5.0-debug stable=a"},
        {"@a/1.4.0, @b/1.5.0, @e/1.5.0-debug, <@1.5.0-debug", "b -1.5.0-debug stable=b"},
        {"@a/" A ", @b/" B ", @x/" B ", <@" B, "a -" B " stable=a"},
        {"@a/1.4.0, @b/1.5.0, @b/1.5.1, <@1.5.1", "b -1.5.1 stable=b"},
        {"@a/1.4.0, @b/1.5.0, @b/1.6.0, <@1.5.0, <@1.6.0", "a -1.5.0 -1.6.0 stable=a"},
        {"@a/1.4.0, @b/1.5.0, -b", "a -1.5.0 stable=a"},
        {"@a/1.4.0, *<@1.4.0, *-a", "a stable=a"},
        /* A name that the stage got from the source, or in a second promotion. */
        {"!a/1.4.0, a/stable, !b/1.5.0, b/stable, <@1.5.0", "a stable=a"},
        {"@a/1.4.0, @b/1.5.0, @b/" B ", <@" B, "a -1.5.0 -" B " stable=a"},
        /* Only a chosen revision undoes a rollback, and it keeps what came after its request. */
        {"@a/1.4.0, @b/1.5.0, <~1, *<~2, <2", "b stable=b"},
        {"@a/1.4.0, @b/1.5.0, <~1, <2, <~3", "a -1.5.0 stable=a"},
        {"@a/1.4.0, @b/1.5.0, @h/1.4.1, <1", "a -1.4.1 -1.5.0 stable=a"},
        {"@a/1.4.0, @b/1.5.0, ?<1, ?@c/1.5.1, =commit", "c -1.5.0 stable=c"},
        {"@a/" A ", @b/" B ", @x/" B ", <~2", "b " B "=b stable=b", B},
        /* A rebuild goes with the version of its commit, and a variant with its other builds. */
        {"@a/" A "+1.4, @b/" B "+1.5, @x/" B ", <@1.5", "a -1.5 -" B " stable=a"},
        {"@a/" A ", @d/" A "-debug, @e/" A "-debug, <@" A "-debug", "a -" A "-debug stable=a"},
        /* The head that its preview showed is withdrawn while it waits. */
        {"@a/1.4.0, @h/1.4.1, @b/1.5.0, ?<~2, ?<@1.4.1, =commit", "a -1.4.1 -1.5.0 stable=a"},
        /* A job that rolls back an image runs again after that has got a new release. */
        {"@a/1.4.0, @b/1.5.0+build-15, <@build-15, @b/1.5.1, *<@build-15",
         "b -1.5.0 -build-15 stable=b"},
    };

    check(SHOP_LEVEL_OWN, STABLE, rows, COUNT(rows));
}

static void test_channels__a_chosen_revision_restores_its_tags(void **)
{
    static const struct row rows[] = {
        {"@a/1.4.0, @l/1.3.0+lts, @b/1.5.0, @m/1.3.1+lts, ~lts, ~stable, <2",
         "a -1.3.1 -1.5.0 lts=l stable=a"},
        /* The tag named a withdrawn release then, which does not return. */
        {"@a/1.5.0, @l/1.3.0+lts, <@1.3.0, @m/1.3.1+lts, @b/1.6.0, <3",
         "a -1.3.0 -1.3.1 -1.6.0 -lts stable=a"},
        /* The tag did not name the latest build then. */
        {"=lenient, @a/" A ", @x/" B ", @b/" B ", x/" B ", @y/" B ", <4", "x " B "=x stable=x", B},
    };

    check(SHOP_LEVEL_OWN, STABLE, rows, COUNT(rows));
}

static void test_channels__a_short_tag_is_no_name(void **)
{
    static const struct row rows[] = {
        {"!a/1.2.4+1.2, a/1.2, !b/1.2.5+1.2, b/1.2, <@1.2.5", "a 1.2=a stable=a", "1.2"},
        {"@a/1.1, @b/1.2, @b/1.2.4, <@1.2.4", "a -1.2 -1.2.4 stable=a"},
        /* A full version is never short, so a build number in the source does not outrank it. */
        {"@a/1.4.0, !b/1.5.0+1.5.0.7, b/1.5.0, @c/1.5.0-r1", "c stable=c"},
    };

    check(SHOP_LEVEL_OWN, STABLE, rows, COUNT(rows));
}

static void test_channels__a_declared_one_does_not_hide_the_version(void **)
{
    static const struct row row = {"!a/1.4.0+v2, a/stable, !b/1.5.0+v2, b/stable, <@1.5.0",
                                   "a stable=a"};

    check(SHOP_LEVEL_OWN, STABLE ",\"tags\":{\"channels\":[\"stable\",\"v2\"]}", &row, 1);
}

/* Its image has a withdrawn release too. */
static void test_channels__a_tag_in_use_is_listed(void **)
{
    static const struct row rows[] = {
        {"@b/1.5.0+1.5, @c/1.5.1+1.5, @b/1.5.2+1.5, <@1.5.0", "b 1.5=b -1.5.0 stable=b", "1.5"},
        {"@a/1.4.0, @b/1.5.1+1.5, <@1.5.1, @c/1.5.2+1.5, @b/1.5.3+1.5", "b 1.5=b -1.5.1 stable=b",
         "1.5"},
        {"@b/1.5.0, @b/1.5.1+1.5, <@1.5.1, @b/1.5.2+1.5", "b 1.5=b -1.5.1 stable=b", "1.5"},
        {"@b/1.5.0, @b/1.5.1, <@1.5.1, ^b/1.5.1, b/1.5.0+next", "b next=b stable=b"},
        /* Only the withdrawn release has it. */
        {"@b/1.5.0, @b/1.5.1+1.5, <@1.5.1, @b/1.5.2", "b -1.5 -1.5.1 stable=b"},
    };

    check(SHOP_LEVEL_OWN, STABLE, rows, COUNT(rows));
}

static void test_channels__each_has_its_own_list(void **)
{
    static const struct row rows[] = {
        {"@a/1.4.0, @b/1.5.0+next, @c/1.6.0+next, b/1.5.0+stable", "b next=c stable=b"},
        {"@a/1.4.0+next", "nothing next=a"},
        {"@a/1.4.0, @b/1.5.0+next, b/1.5.0+stable, <@1.5.0", "a -1.5.0 next=a stable=a"},
        {"@a/1.5.0, @l/1.3.0+lts, @b/1.5.1, @m/1.3.1+lts, <@1.5.1, <@1.3.1",
         "a -1.3.1 -1.5.1 lts=l stable=a"},
        {"@a/1.5.0, @l/1.3.0+lts, <@1.3.0", "a -1.3.0 -lts stable=a"},
        {"@a/1.2.4+1.2, @b/1.3.0+1.3, @h/1.2.5+1.2, <@1.2.5", "b 1.2=a -1.2.5 stable=b", "1.2"},
        {"@a/1.4.0, @b/1.5.0, *@h/1.4.1+stable", "b stable=b"},
        /* These join only channels that they ask for. */
        {"@a/1.4.0, @r/1.5.0-rc.1, @d/1.5.0-debug, @p/pr-17, @n/17", "a stable=a"},
        {"@a/" A ", @d/" A "-debug, @b/" B ", @e/" B "-debug", "b stable=b"},
        {"@d/1.5.0-alpine, @a/1.5.0", "a stable=a"},
        {"@a/" A ", @b/" B ", @a/1.0.0", "b stable=b"},
        {"@a/" A ", @a/1.0.0, @b/" B, "b stable=b"},
        /* A commit is not late because its branch was built before the merge. */
        {"@a/" A ", !p/feature-" B ", @c/" C ", @b/" B, "b stable=b"},
    };

    check(SHOP_LEVEL_OWN, STABLE, rows, COUNT(rows));
}

static void test_channels__the_main_one_needs_no_tag(void **)
{
    static const struct row rows[] = {
        {"@a/1.4.2, @b/1.5.0, @h/1.4.3", "b"},
        {"@a/1.4.2, @b/1.5.0, @h/1.4.3, <@1.5.0", "h -1.5.0"},
        {"@a/" A ", !b/" B ", @c/" C ", *b/" B ", @d/" C "-debug", "c"},
        {"@a/1.4.0+stable, @b/1.5.0, @c/1.6.0, b/stable", "c stable=b"},
        {"@a/1.4.0+stable, @b/2.0.0, @h/1.4.1+stable, b/stable, <@2.0.0", "h -2.0.0 stable=h"},
        {"@a/1.4.0, @b/1.5.0, <~1, <2", "b"},
        {"@a/1.4.0, @n/2027.1.4", "n"},
        /* A set deploys a current release again, and moves none of its tags. */
        {"=lenient, a/412, b/1.0.0, a/412&api:1.0.0", "a"},
        /* An import lists the final versions. */
        {"!a/1.0.0, !b/1.1.0+latest, !p/pr-17, =import", "b latest=b"},
        {"!p/pr-17, !b/1.1.0+latest, !a/1.0.0, =import, <@1.1.0", "a -1.1.0 latest=a"},
    };

    check(SHOP_LEVEL_OWN, "", rows, COUNT(rows));
}

static void test_channels__an_imported_tag_decides_its_head(void **)
{
    static const struct row rows[] = {
        {"!a/1.0.0, !b/1.1.0+stable, !c/2.0.0, =import", "b stable=b"},
        {"!a/1.0.0, !b/1.1.0+stable, !c/2.0.0, =import, <@1.1.0", "a -1.1.0 stable=a"},
        {"!a/1.0.0, !b/1.1.0+stable, !c/2.0.0, =import, c/2.0.0", "c stable=c"},
    };

    check(SHOP_LEVEL_OWN, STABLE, rows, COUNT(rows));
}

/* Each story runs with the migration, and also before it has reached the repository. */
static void test_channels__the_upgrade_moves_no_tag_and_keeps_the_history(void **)
{
    static const struct row rows[] = {
        {"@a/1.4.2, @b/1.5.0, @h/1.4.3, =level12, %s", "b stable=b"},
        {"@a/1.4.2, @b/1.5.0, @h/1.4.3, =level12, %s, <@1.5.0", "h -1.5.0 stable=h"},
        {"@a/" A ", @b/" B ", <1, =level12, %s, *@x/" B, "a stable=a"},
        {"@a/" A ", @b/" B ", =level12, %s, *@x/" A, "b stable=b"},
        {"@a/1.4.0, @b/1.5.0, a/1.4.0+stable, =level12, %s", "a stable=a"},
        {"@a/1.4.0, @b/1.5.0, @a/1.5.1, =level12, %s, <@1.5.1", "b -1.5.1 stable=b"},
        {"@a/build-14, @b/build-15+run-7, =level12, %s, <@run-7, *@x/build-15, *@y/run-7",
         "a -build-15 -run-7 stable=a"},
        /* Only the history of tags tells that the name is not new. */
        {"@a/1.4.0, @b/1.5.0, <<1, =level12, %s, *b/1.5.0, *b/v1.5.0, *@x/1.5.0", "a stable=a"},
        /* An earlier withdrawal stays listed until it is repeated. */
        {"@a/1.4.0, @b/1.5.0, <1, =level12, %s, <@1.5.0", "a -1.5.0 stable=a"},
        {"@a/2.0.0, @b/1.5.0+stable, @h/1.4.1, -b, =level12, %s, <@1.5.0", "a -1.5.0 stable=a"},
        /* What was waiting commits. */
        {"@a/1.4.0, ?@b/1.5.0, =level12, %s, =commit", "b stable=b"},
        {"@a/1.4.0, @b/1.5.0, ?<1, =level12, %s, =commit", "a -1.5.0 stable=a"},
    };

    for (size_t i = 0; i < 2 * COUNT(rows); i++) {
        struct row row = rows[i / 2];
        const char *at = strstr(row.steps, "%s");
        char steps[STORY_TEXT_MAX];

        snprintf(steps, sizeof steps, "%.*s%s%s", (int)(at - row.steps), row.steps,
                 i % 2 == 0 ? "=migrate" : "=level12", at + 2);
        row.steps = steps;
        check(LEVEL_11, STABLE, &row, 1);
    }
}

/* Opening a ledger reads only the newest tags. */
static void test_channels__the_migration_finds_an_old_withdrawn_name(void **)
{
    struct story *story = story_open(LEVEL_11, "", "");
    char tag[16];

    play(story, "@a/build-1, @b/build-2, <1");
    for (int i = 3; i < 120; i++) {
        snprintf(tag, sizeof tag, "build-%d", i);
        assert_true(
            release_promote(&story->fixture, "test", story_image(story, "c"), tag).is_committed);
    }
    play(story, "=level12, *@x/build-2");
    assert_true(release_migrate(&story->fixture, 300) > 3);
    play(story, "*@x/build-2, @y/build-200");
    story_end(story);
}

/* The jobs promote only "latest", so each stage learns the names from the one before. */
static void test_channels__names_travel_through_all_stages(void **)
{
    static const char *const names[][2] = {
        {"1.4.0", "1.5.0"}, {A, "sha-" B}, {"build-10", "build-11"}};
    static const char *const images[] = {"a", "b", "x"};

    for (size_t i = 0; i < COUNT(names); i++) {
        struct story *story = story_tell("", "");
        struct catalog_fixture *fixture = &story->fixture;

        for (size_t k = 0; k < COUNT(images); k++) {
            const struct digest image = release_push(fixture, images[k], names[i][k > 0]);

            assert_true(release_promote(fixture, "test", &image, "latest").is_committed);
            assert_int_equal(release_promote(fixture, "prod", &image, "latest").is_committed,
                             k < 2);
            if (k == 1) {
                const struct release_wish wish = {
                    .reason = "", .is_implicit = true, .release = names[i][1]};

                assert_true(release_commit(fixture, release_request_wish(fixture, "prod", &wish))
                                .is_committed);
            }
        }
        story_end(story);
    }
}

static void test_channels__a_label_spends_a_withdrawn_commit(void **)
{
    static const struct {
        const char *good, *bad, *again;
        bool commits;
    } rows[] = {
        {A, B "00", B, false},
        {A, B "00", B "01", true},
        {B, B, B, true}, /* All images inherit the label. */
    };

    for (size_t i = 0; i < COUNT(rows); i++) {
        struct story *story = story_tell(STABLE, "");
        struct release_result result;

        story_label(story, "a", rows[i].good);
        story_label(story, "b", rows[i].bad);
        story_label(story, "x", rows[i].again);
        play(story, "@a/1.41.1, @b/1.42.1, <@1.42.1");
        result = release_commit(&story->fixture, story_request(story, "@x/1.42.2"));
        assert_int_equal(result.is_committed, rows[i].commits);
        assert_int_equal(strstr(result.last.text,
                                "--tag 1.42.2 --tag stable --answer revision-label=inherited") ==
                             NULL,
                         rows[i].commits);
        story_end(story);
    }
}

static void test_channels__a_rollback_finds_a_commit_by_its_label(void **)
{
    struct story *story = story_tell(STABLE, "");

    story_label(story, "b", B);
    play(story, "@a/1.4.0, @b/1.5.0, <@" B);
    assert_string_equal(describe(story, NULL).text, "a -1.5.0 stable=a");
    story_end(story);
}

static void say_survivor(void *data, const struct survivor *survivor)
{
    story_say(data, BYTES_FMT "=" BYTES_FMT, BYTES_ARG(survivor->channel),
              BYTES_ARG(survivor->release));
}

static void say_survivors(struct story_view *view, const struct story *, const char *name,
                          struct story_answer *answer)
{
    survivors_find(&view->txn, view->part.stage, view->part.only, text_of(name), say_survivor,
                   answer);
}

static void test_channels__a_rollback_knows_when_the_bad_image_stays(void **)
{
    static const struct story_row rows[] = {
        {"@a/1.4.0, @b/1.5.0, <@1.5.0", "1.5.0", "", STABLE},
        {"@a/1.4.0, @b/1.5.0, @b/1.6.0, <@1.5.0", "1.5.0", "stable=1.6.0", STABLE},
        {"@a/1.4.0, @b/1.5.0, @b/1.6.0, <@1.5.0", "1.5.0", "=1.6.0"},
        {"@a/1.4.0, @b/1.5.0, @b/1.6.0, <@1.6.0", "1.6.0", "", STABLE},
        {"@a/1.4.0, !b/1.5.0+" B ", b/1.5.0", B, "stable=1.5.0", STABLE},
        {"@a/1.4.0, !a/" B, B, "", STABLE}, /* The job failed before its promotion. */
        {"@a/1.5.0, @l/1.3.0+lts, <@1.3.0", "1.3.0", "lts=", STABLE},
        {"@a/2.0.0, @h/1.4.1+stable-1.4+build-15, <@1.4.1", "1.4.1", "stable-1.4=", STABLE},
        {"@a/1.4.0, @b/1.5.0_b5", "1.5.0", "stable=1.5.0_b5", STABLE},
        {"@a/1.4.0, @b/1.50.0", "1.5", "", STABLE},
        {"@a/1.5.0+1, @b/2.0.0+2, <@2.0.0", "2.0.0", "", STABLE},
    };

    story_check(rows, COUNT(rows), say_survivors);
}

static void test_channels__a_rollback_knows_when_a_rebuild_stays(void **)
{
    for (unsigned is_inherited = 0; is_inherited < 2; is_inherited++) {
        struct story *story = story_tell(STABLE, "");
        struct story_answer answer = {""};
        struct story_view view;

        story_label(story, "a", is_inherited ? B : A);
        story_label(story, "b", B);
        story_label(story, "x", B);
        play(story, "@a/1.4.0, @b/1.5.0, @x/1.5.0-r1, <@1.5.0");
        story_view_open(story, 0, &view);
        say_survivors(&view, story, "1.5.0", &answer);
        assert_string_equal(answer.text, is_inherited ? "" : "stable=1.5.0-r1");
        story_view_close(&view);
        story_end(story);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_channels__a_spent_name_does_not_return),
        cmocka_unit_test(test_channels__a_rollback_goes_to_the_best_remaining_release),
        cmocka_unit_test(test_channels__a_label_spends_a_withdrawn_commit),
        cmocka_unit_test(test_channels__a_rollback_finds_a_commit_by_its_label),
        cmocka_unit_test(test_channels__a_chosen_revision_restores_its_tags),
        cmocka_unit_test(test_channels__a_short_tag_is_no_name),
        cmocka_unit_test(test_channels__a_declared_one_does_not_hide_the_version),
        cmocka_unit_test(test_channels__a_tag_in_use_is_listed),
        cmocka_unit_test(test_channels__names_travel_through_all_stages),
        cmocka_unit_test(test_channels__a_rollback_knows_when_a_rebuild_stays),
        cmocka_unit_test(test_channels__each_has_its_own_list),
        cmocka_unit_test(test_channels__the_main_one_needs_no_tag),
        cmocka_unit_test(test_channels__an_imported_tag_decides_its_head),
        cmocka_unit_test(test_channels__the_upgrade_moves_no_tag_and_keeps_the_history),
        cmocka_unit_test(test_channels__the_migration_finds_an_old_withdrawn_name),
        cmocka_unit_test(test_channels__a_rollback_knows_when_the_bad_image_stays),
    };

    return cmocka_run_group_tests_name("promotion/channel_stories", tests, NULL, NULL);
}
