#include "promotion/evaluation/history_check.h"
#include "promotion/gates/gates.h"
#include "promotion/policy/pipeline.h"
#include "promotion/releases/change.h"
#include "store/catalog/replay.h"
#include "tests/lib/outcome_words.h"
#include "tests/lib/release_story.h"

#include <string.h>

/* With forward_only, the check "history" knows a build by its version or its commit ID. In the
 * stories, a letter before the '/' stands for a digest. */

#define CHANNEL  ",\"channel\":\"stable\""
#define A        "aaaaaa1"
#define B        "bbbbbb2"
#define C        "0ccccc3" /* It sorts before the earlier ones. */
#define D        "dddddd4"
#define TWO      "=forward, @a/" A ", @b/" B
#define REFUSED  ", and the pipeline is forward_only: "
#define NEW_ID   "release it under a new commit ID"
#define HIGHER   "release it under a new, higher version"
#define ANY_NAME "release it under " HISTORY_NEW_NAME ", and promote that tag too"
#define BACK_TO  ", or go back with caisson rollback test/shop/web --to-revision "

struct row {
    const char *steps, *request;
    const char *answer; /* "commits" or "refused", and the check's text without the first name. */
    const char *settings;
    const char
        *now; /* The answer from LEVEL_12 on, if more than the name of the setting is gone. */
};

static struct story_answer ask(struct story *story, const char *request)
{
    const struct release_result opened = story_request(story, request);
    struct gate_outcome outcome = {.text = "test/shop/web "};
    struct story_answer answer = {""};
    struct promotion promotion;
    struct story_view view;

    assert_int_equal(opened.last.error, OK);
    promotion = shop_load(&story->fixture, opened.name);
    story_view_open(story, 0, &view);
    (void)history_check(&view.txn, view.part.stage, &promotion, &outcome);
    outcome_to_words(&view.txn, &promotion, &outcome);
    story_view_close(&view);
    promotion_destroy(&promotion);
    story_say(&answer, "%s:%s",
              release_commit(&story->fixture, opened).is_committed ? "commits" : "refused",
              strchr(outcome.text, ' ')[1] != '\0' ? strchr(outcome.text, ' ') : "");
    return answer;
}

static unsigned check_row(const struct row *row, unsigned level, const char *wanted)
{
    const char *settings = row->settings != NULL ? row->settings : CHANNEL;
    struct story *story = level != 0 ? story_open(level, settings, "")
                                     : story_tell(settings, row->steps);
    unsigned n_wrong;

    story_play(story, level != 0 ? row->steps : "");
    n_wrong = story_compare(row->steps, ask(story, row->request), wanted);
    if (n_wrong != 0) {
        print_error("    the request was %s, at level %u\n", row->request, level);
    }
    story_end(story);
    return n_wrong;
}

static void check_rows(const struct row *rows, size_t n)
{
    unsigned n_wrong = 0;

    for (const struct row *row = rows; row < rows + n; row++) {
        const char *setting = strstr(row->answer, REFUSED);
        char now[STORY_TEXT_MAX];

        if (bytes_starts_with(text_of(row->steps), BYTES_LITERAL("level "))) {
            n_wrong += check_row(row, 0, row->answer);
            continue;
        }
        snprintf(now, sizeof now, "%.*s: %s", setting != NULL ? (int)(setting - row->answer) : 0,
                 row->answer, setting != NULL ? setting + strlen(REFUSED) : "");
        n_wrong += check_row(row, LEVEL_11, row->answer);
        n_wrong += check_row(row, LEVEL_12,
                             row->now != NULL  ? row->now
                             : setting != NULL ? now
                                               : row->answer);
    }
    assert_int_equal(n_wrong, 0);
}

static void test_name__that_has_left_is_refused_with_any_digest(void **)
{
    static const struct row rows[] = {
        {TWO, "@a/" A, "refused: " A " was replaced by " B REFUSED NEW_ID BACK_TO "1"},
        {TWO, "@x/" A, "refused: " A " was replaced by " B REFUSED NEW_ID BACK_TO "1"},
        {TWO, "@x/" A "ffff", "refused: " A "ffff was replaced by " B REFUSED NEW_ID BACK_TO "1",
         .now = "refused: " A " was replaced by " B ": " NEW_ID BACK_TO "1"},
        {TWO ", <1", "@x/" B,
         "refused: " B " was rolled back in revision 3 by ci" REFUSED NEW_ID BACK_TO "2"},
        {TWO ", <<1", "@x/sha-" B,
         "refused: sha-" B " was rolled back in revision 3 by ci" REFUSED NEW_ID BACK_TO "2",
         .now = "refused: " B " was rolled back in revision 3 by ci: " NEW_ID BACK_TO "2"},
        {TWO, "@x/Edge+" A, "refused: " A " was replaced by " B REFUSED NEW_ID BACK_TO "1",
         .now = "commits:"},
        {"=forward, @a/" A "-1, @b/" B ", ^z/a{600}+c{600}, @b/" B "+again", "@x/" A "-2",
         "refused: " A "-2 was replaced by " B REFUSED NEW_ID BACK_TO "1",
         .now = "refused: " A "-1 was replaced by " B ": " NEW_ID BACK_TO "1"},
        /* The time is new at each run, and the earlier tag may sort before or after. */
        {"=forward, @a/main-" A "-1799020801, @b/main-" B "-1799020802", "@x/main-" A "-1799020803",
         "refused: main-" A "-1799020803 was replaced by main-" B
         "-1799020802" REFUSED NEW_ID BACK_TO "1",
         .now = "refused: main-" A "-1799020801 was replaced by main-" B
                "-1799020802: " NEW_ID BACK_TO "1"},
        {"=forward, @a/x-" A ", @b/x-" B, "@a/1799020803-" A,
         "refused: 1799020803-" A " was replaced by x-" B REFUSED NEW_ID BACK_TO "1",
         .now = "refused: x-" A " was replaced by x-" B ": " NEW_ID BACK_TO "1"},
        /* The image is current, but under a later name. */
        {TWO ", @a/" C, "@x/" A, "refused: " A " was replaced by " C REFUSED NEW_ID,
         .now = "refused: " A " was replaced by " C ": " NEW_ID BACK_TO "1"},
        {"=forward, @a/" A ", @a/" B, "@x/" A, "refused: " A " was replaced by " B REFUSED NEW_ID,
         .now = "refused: " A " was replaced by " B ": " NEW_ID BACK_TO "1"},
        {"=forward, @a/" A ", @a/" B ", <1", "@x/" B,
         "refused: " B " was rolled back" REFUSED NEW_ID,
         .now = "refused: " B " was rolled back in revision 3 by ci: " NEW_ID BACK_TO "2"},
        {"=forward, @a/1.4.0, @a/1.5.0", "@x/1.4.0",
         "refused: 1.4.0 was replaced by 1.5.0" REFUSED HIGHER,
         .now = "refused: 1.4.0 was replaced by 1.5.0: " HIGHER BACK_TO "1"},
        {"=forward, @a/1.4.0, @a/1.5.0, <<1", "@a/1.5.0+lts",
         "refused: 1.5.0 has lost the tag 1.5.0" REFUSED HIGHER BACK_TO "2",
         .now = "refused: 1.5.0 was rolled back in revision 3 by ci: " HIGHER BACK_TO "2"},
        {"=forward, @a/1.4.0, @a/1.5.0, <1", "@x/1.5.0",
         "refused: 1.5.0 was rolled back" REFUSED HIGHER,
         .now = "refused: 1.5.0 was rolled back in revision 3 by ci: " HIGHER BACK_TO "2"},
        /* The version is the name, even beside a new commit ID, and in any spelling. */
        {"=forward, @a/1.4.0, @b/1.5.0", "@x/1.4.0+" C,
         "refused: 1.4.0 was replaced by 1.5.0" REFUSED HIGHER BACK_TO "1"},
        {"=forward, @a/1.4.0, @b/1.5.0, <1", "@b/v1.5.0",
         "refused: v1.5.0 was rolled back in revision 3 by ci" REFUSED HIGHER BACK_TO "2",
         .now = "refused: 1.5.0 was rolled back in revision 3 by ci: " HIGHER BACK_TO "2"},
        {"=forward, @a/1.4.0, @b/1.5.0, <<1", "@x/v1.5.0",
         "refused: v1.5.0 was rolled back in revision 3 by ci" REFUSED HIGHER BACK_TO "2"},
        {"=forward, @a/v1.4.0, @b/v1.5.0", "@x/1.4.0",
         "refused: 1.4.0 was replaced by v1.5.0" REFUSED HIGHER,
         .now = "refused: v1.4.0 was replaced by v1.5.0: " HIGHER BACK_TO "1"},
        {"=forward, @a/1.4.0, !b/" B ", @b/1.5.0, <1", "b/" B,
         "refused: 1.5.0 was rolled back in revision 3 by ci" REFUSED NEW_ID BACK_TO "2",
         .now = "refused: 1.5.0 was rolled back in revision 3 by ci: " HIGHER BACK_TO "2"},
        /* No rollback brings back an image that is gone. */
        {TWO ", #a", "@x/" A, "refused: " A " was replaced by " B REFUSED NEW_ID},
        /* A stage that accepts pushes knows only withdrawals. */
        {"=forward, =open, @a/" A ", @b/" B, "@x/" A, "commits:"},
        {"=forward, =open, @a/" A "+s, @b/" B "+s, <1", "@x/" B,
         "refused: " B " was rolled back in revision 3 by ci" REFUSED NEW_ID BACK_TO "2"},
    };

    check_rows(rows, COUNT(rows));
}

static void test_name__of_a_current_release_may_be_rebuilt(void **)
{
    static const struct row rows[] = {
        {TWO, "@x/" B, "commits:"},
        {TWO, "@x/main-" B "-1799020803", "commits:"},
        {TWO ", @x/" B, "@y/" B, "commits:"},
        {TWO ", @x/" B ", <2", "@y/" B, "commits:"},
        {TWO ", @a/" C, "@x/" C, "commits:"},
        {"=forward, @a/" A ", @a/" B ", <1", "@x/" A, "commits:"},
        {"level 11: =forward, @a/1.4.0, @b/1.5.0", "@x/1.5.0", "commits:"},
        /* But an earlier build of it does not return. */
        {TWO ", @x/" B, "@b/" B,
         "refused: " B " was replaced by a rebuild" REFUSED NEW_ID BACK_TO "2"},
        {TWO ", !x/1-" B ", @y/2-" B, "x/1-" B,
         "refused: 1-" B " is older than 2-" B ", which has the tag stable" REFUSED NEW_ID,
         .now = "refused: " B " is older than 2-" B ", which has the tag stable: " NEW_ID},
    };

    check_rows(rows, COUNT(rows));
}

static void test_name__that_is_new_brings_an_image_back(void **)
{
    static const struct row rows[] = {
        {TWO, "@a/" C, "commits: " C " is an image that was replaced by " B, .now = "commits:"},
        {TWO, "a/" C, "commits: " C " is an image that was replaced by " B, .now = "commits:"},
        {TWO, "@b/" C, "commits:"},
        {TWO ", <1", "@b/" C,
         "commits: " C " is an image that was rolled back in revision 3 by ci"},
        {"=forward, @a/1.4.0, @b/15.0.0, <<1", "@b/1.5.0",
         "commits: 1.5.0 is an image that was rolled back in revision 3 by ci"},
        {"=forward, @a/1.4.0, @b/1.5.0", "@a/1.3.9",
         "commits: 1.3.9 is an image that was replaced by 1.5.0",
         .now = "commits: 1.3.9 is older than the head 1.5.0"},
        /* The channel may follow in a second step. */
        {"=forward, @a/" A "+s, @b/" B "+s, @a/" C, "a/s+" C, "commits:", ""},
        {"=forward, @a/" A ", @b/" B "+s, @a/" C, "a/s", "commits:", ""},
        {"=forward, @a/1.4.0+s, @b/1.5.0+s, @a/1.5.1", "a/1.5.1+s", "commits:", ""},
        {"=forward, @a/1.4.0+s, @b/1.5.0+s, @a/1.5.1", "a/s",
         "refused: 1.5.1 has lost the tag s to 1.5.0" REFUSED ANY_NAME BACK_TO "1", "",
         .now = "commits:"},
        {"=forward, @a/1.4.0+s+lts, @b/1.5.0+s", "a/1.4.0+s",
         "refused: 1.4.0 has lost the tag s to 1.5.0" REFUSED HIGHER BACK_TO "1", "",
         .now = "refused: 1.4.0 was replaced by 1.5.0: " HIGHER BACK_TO "1"},
        /* A date is no name, and neither is a commit from before the leader's. */
        {"=forward, @a/20270104, @b/20270105", "@a/20270106",
         "refused: 20270106 was replaced by 20270105" REFUSED ANY_NAME BACK_TO "1",
         .now = "commits:"},
        {"=forward, @a/20270104, @b/20270105", "@a/20270106+" C,
         "commits: " C " is an image that was replaced by 20270105", .now = "commits:"},
        {"=forward, @a/20270104, @b/20270105", "@x/20270104",
         "refused: 20270104 was replaced by 20270105" REFUSED ANY_NAME BACK_TO "1"},
        {"=forward, @a/" A ", !a/" C ", @b/" B, "a/" C,
         "refused: " C " was replaced by " B REFUSED NEW_ID, "",
         .now = "refused: " C " is older than " B ", which is the head: " NEW_ID},
        /* Version 0.10 went by the digest. */
        {"level 10: " TWO, "@a/" C,
         "refused: " C " was replaced by " B REFUSED
         "use caisson rollback, or promote under a new, higher version",
         ""},
        {"level 10: =forward, @a/1.4.0, @b/1.5.0", "@a/1.5.1",
         "commits: 1.5.1 is an image that was replaced by 1.5.0", ""},
        {"level 10: =forward, @a/1.4.0, @b/1.5.0", "@a/1.3.9",
         "refused: 1.3.9 was replaced by 1.5.0" REFUSED
         "use caisson rollback, or promote under a new, higher version",
         ""},
    };

    check_rows(rows, COUNT(rows));
}

static void test_commits__are_in_the_order_of_their_tags(void **)
{
    static const struct row rows[] = {
        /* The job of an earlier commit builds again, and so has the newest digest. */
        {"=forward, !a/" A ", @b/" B, "@x/" A,
         "refused: " A " is older than " B ", which has the tag stable" REFUSED NEW_ID},
        {"=forward, !a/1-" A ", @b/2-" B, "@x/3-" A,
         "refused: 3-" A " is older than 2-" B ", which has the tag stable" REFUSED NEW_ID,
         .now = "refused: " A " is older than 2-" B ", which has the tag stable: " NEW_ID},
        {"=forward, !a/" A ", @b/" B "+stable", "a/" A "+stable",
         "refused: " A " is older than " B ", which has the tag stable" REFUSED
         "leave out that tag, or " NEW_ID,
         ""},
        {"=forward, !a/" A ", @b/1.5.0+" B, "a/" A,
         "refused: " A " is older than 1.5.0, which has the tag stable" REFUSED NEW_ID},
        /* A revert is the newest commit, although it has the oldest digest. */
        {TWO ", !d/" D ", @a/" C, "d/" D,
         "refused: " D " is older than " C ", which has the tag stable" REFUSED NEW_ID},
        {"=forward, !a/" A ", @b/" B, "@a/" C, "commits:"},
        /* Without both tags in the source, the digests decide. */
        {"=forward, !a/, @b/" B, "a/" A,
         "refused: " A " is older than " B ", which has the tag stable" REFUSED NEW_ID,
         .now = "commits:"},
        {"=forward, @b/" B, "a/" A, "commits:"},
        {"=forward, @b/1.5.0", "@a/1.4.0+stable",
         "refused: 1.4.0 is older than 1.5.0, which has the tag stable" REFUSED
         "leave out that tag, or " HIGHER},
    };

    check_rows(rows, COUNT(rows));
}

/* At this level, the stage test has no channel, so it only warns of the job that was overtaken. */
static void test_commits__keep_their_order_in_a_later_stage(void **)
{
    struct story *story = story_open(LEVEL_11, "", CHANNEL);
    struct catalog_fixture *fixture = &story->fixture;

    story_play(story, "=forward, !a/" A ", @b/" B ", a/" A ", @c/" C);
    assert_true(release_promote(fixture, "prod", story_image(story, "b"), B).is_committed);
    assert_string_equal(release_promote(fixture, "prod", story_image(story, "a"), A).last.code,
                        "OLDER_RELEASE");
    assert_true(release_promote(fixture, "prod", story_image(story, "c"), C).is_committed);
    story_end(story);
}

static void test_set__is_refused_for_any_of_its_images(void **)
{
    static const struct row rows[] = {
        {"=forward, api:p/" A "&a/" A ", api:q/" B "&b/" B ", <*1", "api:q/" C "&c/" C,
         "commits: " C " is an image that was rolled back in revision 3 by ci"},
        {"=forward, api:p/" A "&a/" A ", api:q/" B "&b/" B, "api:q/" C "&x/" A,
         "refused: " A " was replaced by " B REFUSED NEW_ID BACK_TO "1"},
        {"=forward, api:p/" A "&a/" A ", api:q/" B "&b/" B, "api:p/" A "&a/" C,
         "refused: " A " was replaced by " B "; test/shop/web " C
         " is an image that was replaced by " B REFUSED NEW_ID
         ", or go back with caisson rollback test/shop/api --to-revision 1",
         .now = "refused: " A " was replaced by " B ": " NEW_ID
                ", or go back with caisson rollback test/shop/api --to-revision 1"},
        {"=forward, api:p/" A ", a/" A ", api:q/" B "&b/" B, "api:p/" A "&a/" A,
         "refused: " A " was replaced by " B "; test/shop/web " A
         " was replaced by " B REFUSED NEW_ID
         ", or go back with caisson rollback test/shop/api --to-revision 1 and caisson "
         "rollback test/shop/web --to-revision 2"},
    };

    check_rows(rows, COUNT(rows));
}

static void test_rollback__of_a_name_undoes_all_its_builds(void **)
{
    static const char *const rows[][2] = {
        {TWO ", @x/" B ", <@" B, "*a -b -x"},
        {TWO ", @x/" B ", @y/" B ", <@" B, "*a -b -x -y"},
        {TWO ", @x/" B ", <2, <@" B, "*a -b -x"},
        {TWO ", @x/" B ", <2, @y/" B ", <@" B, "*a -b -x -y"},
        {TWO ", @x/2-" B ", <@2-" B, "*a -b -x"},
        {TWO ", @x/2-" B ", <@" B, "*a -b -x"},
        {TWO ", @b/2-" B ", <@2-" B, "*a -b"},
        {TWO ", @x/" C ", <@" C, "*b -x"},
        {"=forward, @a/" A ", @a/" B ", @x/" B ", <@" B, "*a -x"},
        {"=forward, @a/41, @b/42, @x/42, <@42", "*a -b -x"},
        {"=forward, @a/" A ", @b/main-" B "-2, <@" B, "*a -b"},
        {"=forward, @a/1.4.0, @b/1.5.0, <@v1.5.0", "*a -b"},
        {"=forward, @l/1.0+lts, @a/2.0, @b/2.1, @x/2.1, <@2.1", "l *a -b -x"},
        {"level 11: @a/41, @b/42, @x/42, <@42", "*b -x"},
    };
    unsigned n_wrong = 0;

    for (size_t i = 0; i < COUNT(rows); i++) {
        struct story *story = story_tell(CHANNEL, rows[i][0]);

        n_wrong += story_compare(rows[i][0], story_releases(story, "web", 0), rows[i][1]);
        story_end(story);
    }
    assert_int_equal(n_wrong, 0);
}

static void test_rebuild__does_not_close_a_waiting_rollback(void **)
{
    static const struct {
        const char *request;
        bool commits;
    } rows[] = {
        {"x/" B, false}, {"x/2-" B, false},  {"api:p/" C "&x/" B, false},
        {"x/" C, true},  {"api:p/" B, true},
    };

    for (size_t i = 0; i < COUNT(rows); i++) {
        struct story *story = story_tell(CHANNEL, "level 11: " TWO);
        const struct release_result rollback = story_request(story, "<1");
        struct release_result result;

        /* A rollback that is ready would go first anyway. */
        story->settings = CHANNEL ",\"gates\":[{\"id\":\"ok\",\"type\":\"approvals\",\"rules\":[{"
                                  "\"min\":1}]}]";
        story_play(story, "=close");
        shop_user(&story->fixture, "ann", "test/**", ACTION_APPROVE);
        result = story_request(story, rows[i].request);
        assert_int_equal(shop_decide(&story->fixture, "ann", result.name, true).error, OK);
        if (release_commit(&story->fixture, result).is_committed != rows[i].commits) {
            fail_msg("%s", rows[i].request);
        }
        assert_int_equal(shop_state(&story->fixture, rollback.name), PROMOTION_OPEN);
        story_end(story);
    }
}

static void test_label__warns_of_a_commit_that_was_withdrawn(void **)
{
    static const struct {
        const char *good, *bad, *again, *steps, *answer;
    } rows[] = {
        {A, B "00", B, "<1",
         "commits: 1.42.2 is built from the same commit as 1.42.1, which was rolled back in "
         "revision 3 by ci"},
        {A, B "00", B "01", "<1", "commits:"},
        {A, B, B, "", "commits:"},
        {B, B, B, "<1", "commits:"}, /* All images inherit the label. */
    };
    unsigned n_wrong = 0;

    for (size_t i = 0; i < COUNT(rows); i++) {
        struct story *story = story_tell(CHANNEL, "level 11: =forward, @a/1.41.1, @b/1.42.1");

        story_label(story, "a", rows[i].good);
        story_label(story, "b", rows[i].bad);
        story_label(story, "x", rows[i].again);
        story_play(story, rows[i].steps);
        n_wrong += story_compare(rows[i].again, ask(story, "@x/1.42.2"), rows[i].answer);
        story_end(story);
    }
    assert_int_equal(n_wrong, 0);
}

/* The argument is the tag of a planned image "a". */
static void say_change(struct story_view *view, const struct story *, const char *tag,
                       struct story_answer *answer)
{
    struct release_image after = {.digest = digest_of_text("a")}, before;
    struct releases releases;

    tag_copy(after.name, text_of(tag));
    story_view_releases(view, &releases);
    before = release_image_of_leader(&releases);
    story_say(answer, "%s %s", before.name,
              release_change_name(release_change_of(&view->txn, view->part.stage->from,
                                                    release_repository("dev"), &before, &after)));
    releases_close(&releases);
}

static void test_tag__of_a_version_or_an_attachment_has_no_commit_id(void **)
{
    assert_true(bytes_equal_string(tag_commit_id(text_of("1.5.0-" A)), A));
    assert_int_equal(tag_commit_id(text_of("1.5.0-3-g" A)).size, 0);
    assert_int_equal(tag_commit_id(text_of("sha256-" A A A A A A A A A "0.sig")).size, 0);
}

static void test_views__name_and_order_commits(void **)
{
    static const struct story_row rows[] = {
        {TWO ", !a/" C, C, B " upgrade"},
        {TWO, A, B " downgrade"},
        {TWO ", @b/" D, A, D " downgrade"},
        {TWO ", @b/" C ", @b/" D, A, C " downgrade", .revision = 3},
        {TWO ", @b/" C ", <2", A, B " downgrade"},
    };

    story_check(rows, COUNT(rows), say_change);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_name__that_has_left_is_refused_with_any_digest),
        cmocka_unit_test(test_name__of_a_current_release_may_be_rebuilt),
        cmocka_unit_test(test_name__that_is_new_brings_an_image_back),
        cmocka_unit_test(test_commits__are_in_the_order_of_their_tags),
        cmocka_unit_test(test_commits__keep_their_order_in_a_later_stage),
        cmocka_unit_test(test_set__is_refused_for_any_of_its_images),
        cmocka_unit_test(test_rollback__of_a_name_undoes_all_its_builds),
        cmocka_unit_test(test_rebuild__does_not_close_a_waiting_rollback),
        cmocka_unit_test(test_label__warns_of_a_commit_that_was_withdrawn),
        cmocka_unit_test(test_tag__of_a_version_or_an_attachment_has_no_commit_id),
        cmocka_unit_test(test_views__name_and_order_commits),
    };

    return cmocka_run_group_tests_name("promotion/build_names", tests, NULL, NULL);
}
