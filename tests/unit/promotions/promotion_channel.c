#include "promotion/pipelines/pipeline_parse.h"
#include "promotion/policy/pipeline.h"
#include "store/catalog/replay.h"
#include "tests/lib/release_story.h"

#include <stdio.h>
#include <string.h>

/* Which image has which tag in a stage that moves its channel by itself, or is automatic. */

#define CHANNEL   ",\"channel\":\"stable\""
#define AUTO      ",\"auto\":\"newest\""
#define DECLARED  CHANNEL ",\"tags\":{\"version\":\"any\",\"channels\":[\"stable\",\"canary\"]}"
#define WATCHED   "stable+latest+canary+1.4.1"
#define FIFTEEN   "1+2+3+4+5+6+7+8+9+10+11+12+13+14+15"
#define AUTOMATIC "=take, =commit"

struct row {
    const char *settings, *steps, *tags;
};

static void check_rows(const struct row *rows, size_t n)
{
    unsigned n_wrong = 0;

    for (const struct row *row = rows; row < rows + n; row++) {
        struct story *story = story_tell(row->settings, row->steps);

        n_wrong += story_compare(row->steps, story_tags(story, WATCHED), row->tags);
        story_end(story);
    }
    assert_int_equal(n_wrong, 0);
}

static void test_channel__follows_the_releases(void **)
{
    static const struct row rows[] = {
        {"", "1.4.0", ""},
        {CHANNEL, "1.4.0", "stable=1.4.0"},
        {CHANNEL, "1.4.0, 1.5.0", "stable=1.5.0"},
        {CHANNEL, "1.4, again/1.4", "stable=again"},
        {CHANNEL, "41, 42, 40", "stable=42"},
        {CHANNEL, "v1.4.0, v1.4.0-3-g1a2b3c4", "stable=v1.4.0-3-g1a2b3c4"},
        {CHANNEL, "1.4.0, 1.5.0, 1.4.1", "stable=1.5.0 1.4.1=1.4.1"},
        {CHANNEL, "1.4.0, 1.5.0, <1", "stable=1.4.0"},
        {CHANNEL, "1.4.0, 1.5.0, <1, 1.4.1", "stable=1.4.1 1.4.1=1.4.1"},
        {CHANNEL, "aaaaaa1, b/", "stable=aaaaaa1"},
        {CHANNEL, "api:p/9.0.0&1.5.0", "stable=1.5.0"},
        {CHANNEL, "a/" FIFTEEN, "stable=a"},
        {CHANNEL ",\"tags\":{\"version\":\"semver\"}", "1.4.0", "stable=1.4.0"},
        /* Pre-releases, variants and other formats. */
        {CHANNEL, "1.4.0, 1.5.0-rc.1", "stable=1.4.0"},
        {CHANNEL, "1.5.0-rc.1, 1.5.0-rc.2", "stable=1.5.0-rc.2"},
        {CHANNEL, "1.5.0-rc.1, 1.5.0", "stable=1.5.0"},
        {CHANNEL, "1.4.0, 1.5.0-alpine", "stable=1.4.0"},
        {CHANNEL, "1.5.0-alpine, 1.5.0", "stable=1.5.0"},
        {CHANNEL, "1.5.0-alpine, 1.4.0", "stable=1.5.0-alpine"},
        {CHANNEL, "1.5.0-alpine, 1.6.0-debian", "stable=1.5.0-alpine"},
        {CHANNEL, "1.5.0-alpine, 42", "stable=1.5.0-alpine"},
        {CHANNEL, "1.4.0, 2027.1.4", "stable=1.4.0"},
        /* Images without a version. */
        {CHANNEL, "aaaaaa1, bbbbbb2", "stable=bbbbbb2"},
        {CHANNEL, "aaaaaa1, 1.4.0", "stable=1.4.0"},
        {CHANNEL, "a/1.5.0-aaaaaa1, b/1.4.1-bbbbbb2", "stable=a"},
        {CHANNEL, "a/1.5.0-aaaaaa1, b/1.5.0-bbbbbb2", "stable=b"},
        {CHANNEL, "aaaaaa1, d/aaaaaa1-debug, e/bbbbbb2-1-debug", "stable=aaaaaa1"},
        {CHANNEL, "d/aaaaaa1-debug, e/bbbbbb2-debug", "stable=e"},
        {CHANNEL, "d/aaaaaa1-debug, aaaaaa1", "stable=aaaaaa1"},
        {CHANNEL, "aaaaaa1, b/bbbbbb2-20270104T1200Z", "stable=b"},
        {CHANNEL, "1.4.0, bbbbbb2", "stable=1.4.0"},
        {CHANNEL, "1.4.0+aaaaaa1, bbbbbb2", "stable=bbbbbb2"},
        {CHANNEL, "!a/aaaaaa1, @b/bbbbbb2, @a/1.4.0", "stable=b"},
        {CHANNEL, "@a/aaaaaa1, !b/bbbbbb2, @b/1.4.0", "stable=b"},
        {CHANNEL, "1.4.0+aaaaaa1, pr-17", "stable=1.4.0"},
        {CHANNEL, "!a/1.5.0, a/aaaaaa1, !b/1.4.0, b/bbbbbb2", "stable=b"},
        /* A release in another channel does not count. */
        {CHANNEL, "1.5.0+canary, 1.4.1", "stable=1.4.1 canary=1.5.0 1.4.1=1.4.1"},
        {CHANNEL, "1.5.0+canary, 1.6.0", "stable=1.6.0 canary=1.5.0"},
        {CHANNEL, "1.3.0, 1.4.0+canary, 15.0.0, -15.0.0, 1.5.0", "stable=1.5.0 canary=1.4.0"},
        {CHANNEL, "1.4.0, 2.0.0+canary, 1.4.1", "stable=1.4.1 canary=2.0.0 1.4.1=1.4.1"},
        /* The requester's own channels. */
        {DECLARED, "1.4.0, 1.5.0+canary", "stable=1.4.0 canary=1.5.0"},
        {DECLARED, "1.4.0, 1.5.0+canary, 1.5.0", "stable=1.5.0 canary=1.5.0"},
        {CHANNEL, "=lenient, 1.5.0, 1.4.1+stable", "stable=1.4.1 1.4.1=1.4.1"},
        {CHANNEL, "api:p/1.5.0+canary&1.5.0", "stable=1.5.0"},
        {CHANNEL, "api:p/1.5.0&1.5.0+canary", "canary=1.5.0"},
    };

    check_rows(rows, COUNT(rows));
}

/* Plans sort their items by digest, so each pair is tried with both orders of the digests. */
static void test_channel__goes_to_one_image_of_a_set(void **)
{
    static const char *const rows[][2] = {
        {"1.5.0", "1.4.1"},     {"1.5.0", "1.5.0-alpine"},    {"1.5.0", "2.0.0-rc.1"},
        {"bbbbbb2", "aaaaaa1"}, {"aaaaaa1", "aaaaaa1-debug"},
    };
    unsigned n_wrong = 0;

    for (size_t i = 0; i < 2 * COUNT(rows); i++) {
        const char *winner = i % 2 == 0 ? "a" : "b", *loser = i % 2 == 0 ? "b" : "a";
        const char *const *row = rows[i / 2];
        char steps[STORY_TEXT_MAX], wanted[16];
        struct story *story;

        snprintf(steps, sizeof steps, "!%s/%s, !%s/%s, %s/%s&%s/%s", loser, row[1], winner, row[0],
                 loser, row[1], winner, row[0]);
        snprintf(wanted, sizeof wanted, "stable=%s", winner);
        story = story_tell(CHANNEL, steps);
        n_wrong += story_compare(steps, story_tags(story, "stable"), wanted);
        story_end(story);
    }
    assert_int_equal(n_wrong, 0);
}

static void test_channel__needs_room_among_the_tags(void **)
{
    struct story *story = story_tell(CHANNEL, "");

    assert_int_equal(story_request(story, "a/" FIFTEEN "+16").last.error, ERROR_INVALID);
    story_end(story);
}

static void test_hotfix__waits_beside_a_higher_version(void **)
{
    static const struct row rows[] = {
        {CHANNEL, "1.4.0, ?1.5.0, ?1.4.1, =commit", "stable=1.5.0 1.4.1=1.4.1"},
        {CHANNEL, "=forward, 1.4.0, ?1.5.0, ?1.4.1, =commit", "stable=1.5.0 1.4.1=1.4.1"},
        {CHANNEL ",\"supersede\":\"supersede-pending\"", "1.4.0, ?1.5.0, ?1.4.1, =commit",
         "stable=1.5.0 1.4.1=1.4.1"},
        {CHANNEL, "1.4.0, ?api:p/2.0.0&1.5.0, ?api:q/1.9.1&1.4.1, =commit",
         "stable=1.5.0 1.4.1=1.4.1"},
        {CHANNEL, "1.4.0, ?api:p/2.0.0&1.5.0, ?1.4.1, =commit", "stable=1.5.0 1.4.1=1.4.1"},
        {CHANNEL AUTO, "!1.5.0, !1.4.1, " AUTOMATIC, "stable=1.5.0 1.4.1=1.4.1"},
        {AUTO, "=forward, !1.5.0+latest, =take, !1.4.1+latest, " AUTOMATIC,
         "latest=1.5.0 1.4.1=1.4.1"},
        {CHANNEL, "1.4.0, ?1.4.1, ?1.5.0, =commit", "stable=1.5.0 1.4.1=1.4.1"},
        {CHANNEL, "level 11: =forward, 1.4.0, ?1.4.1, ?1.5.0, =commit", "stable=1.5.0"},
        /* A requester's own tag is not dropped. */
        {"", "=forward, ?1.5.0+latest, ?1.4.1+latest, =commit", "latest=1.5.0"},
        /* The later commit wins, even if the job of the earlier one asks last. */
        {CHANNEL, "=forward, !a/aaaaaa1, ?@b/bbbbbb2, ?a/aaaaaa1, =commit", "stable=b"},
        {"", "level 10: =forward, !b/, !a/aaaaaa1, ?@b/bbbbbb2+latest, ?a/aaaaaa1+latest, =commit",
         "latest=a"},
    };

    check_rows(rows, COUNT(rows));
}

static void test_automatic__leaves_out_what_would_go_back(void **)
{
    static const struct row rows[] = {
        {AUTO, "=forward, !1.5.0+latest, " AUTOMATIC ", !1.4.1+latest, " AUTOMATIC,
         "latest=1.5.0 1.4.1=1.4.1"},
        {AUTO, "=forward, !1.5.0+latest, " AUTOMATIC ", !1.4.1/latest+1.4.1, " AUTOMATIC,
         "latest=1.5.0 1.4.1=1.4.1"},
        {AUTO, "level 10: =forward, !1.5.0+latest, " AUTOMATIC ", !1.4.1+latest, " AUTOMATIC,
         "latest=1.5.0"},
        {AUTO, "=forward, 1.5.0+latest, %1.4.1+latest, " AUTOMATIC, "latest=1.5.0 1.4.1=1.4.1"},
        {AUTO CHANNEL, "1.5.0, %1.4.1+stable, " AUTOMATIC, "stable=1.5.0 1.4.1=1.4.1"},
        /* The job of a replaced release is refused with all its tags. */
        {AUTO, "=forward, a/1.4.1, 1.5.0+latest, %x/1.4.1+latest, " AUTOMATIC,
         "latest=1.5.0 1.4.1=a"},
        /* Without forward_only, only the stage's channel is protected. */
        {AUTO CHANNEL, "=lenient, !1.5.0+latest, " AUTOMATIC ", !1.4.1+latest+stable, " AUTOMATIC,
         "stable=1.5.0 latest=1.4.1 1.4.1=1.4.1"},
        /* An earlier commit is no hotfix. */
        {AUTO CHANNEL,
         "=forward, !a/aaaaaa1, !b/bbbbbb2, " AUTOMATIC ", !x/aaaaaa1+latest, " AUTOMATIC,
         "stable=b"},
        /* The source's "latest" never left the image that gets a new name. */
        {AUTO,
         "=forward, a/aaaaaa1, b/bbbbbb2+latest, !a/latest, " AUTOMATIC ", !a/ccccccc, " AUTOMATIC,
         "latest=a"},
        {AUTO,
         "=forward, a/aaaaaa1, b/bbbbbb2+latest, !a/latest+canary, " AUTOMATIC
         ", !a/ccccccc, " AUTOMATIC,
         "latest=a"},
        {AUTO, "=forward, a/1.4.0, b/1.5.0+latest, !a/latest, " AUTOMATIC ", !a/1.4.1, " AUTOMATIC,
         "latest=b 1.4.1=a"},
        /* A revert gets "latest" after it has entered. */
        {AUTO, "=forward, @a/aaaaaa1+latest, @b/bbbbbb2+latest, @a/ccccccc, !a/latest, " AUTOMATIC,
         "latest=a"},
        /* A version that comes after the request joins it, and brings the channel. */
        {AUTO CHANNEL, "1.4.0, !a/latest, =take, !a/1.5.0, " AUTOMATIC, "stable=a latest=a"},
    };

    check_rows(rows, COUNT(rows));
}

/* `image withdraw` sets no hold, which would keep every automatic promotion waiting. */
static void test_automatic__brings_back_a_withdrawn_image_under_a_new_name(void **)
{
#define OLD_LINE "b/2.0.0, a/1.4.0+canary, -b, "
    static const struct row rows[] = {
        {AUTO, "=forward, " OLD_LINE "!b/2.0.1+latest, " AUTOMATIC, "latest=b canary=a"},
        {AUTO, "=forward, " OLD_LINE "!c/3.0.0, =take, !b/latest, " AUTOMATIC, "canary=a"},
        {AUTO, "=forward, " OLD_LINE "!b/2.0.0+latest, " AUTOMATIC, "canary=a"},
        {AUTO, "=forward, " OLD_LINE "!b/latest, " AUTOMATIC, "canary=a"},
        {AUTO, "=lenient, " OLD_LINE "!b/2.0.1+latest, " AUTOMATIC, "canary=a"},
        {AUTO, "level 10: =forward, " OLD_LINE "!b/2.0.1+latest, " AUTOMATIC, "canary=a"},
        /* A request from before the withdrawal does not. */
        {AUTO, "=forward, b/2.0.0, a/1.4.0+canary, !b/2.0.1+latest, =take, -b, =commit",
         "canary=a"},
    };

    check_rows(rows, COUNT(rows));
}

static void test_setting__is_one_tag_that_the_stage_accepts(void **)
{
    static const struct {
        unsigned level;
        const char *first, *second, *error;
    } rows[] = {
        {LEVEL_11, "", DECLARED, ""},
        {LEVEL_10, "", CHANNEL, "only after all nodes are upgraded"},
        {LEVEL_11, CHANNEL, "", "has channel, but no source stage"},
        {LEVEL_11, "", ",\"channel\":[\"stable\"]", "must be one tag"},
        {LEVEL_11, "", ",\"channel\":\"1.2\"", "must be one tag"},
        {LEVEL_11, "", ",\"channel\":\"sha-1a2b3c4\"", "must be one tag"},
        {LEVEL_11, "", CHANNEL ",\"tags\":{\"channels\":[\"next\"]}", "add it there"},
    };

    for (size_t i = 0; i < COUNT(rows); i++) {
        struct pipeline *pipeline = NULL;
        struct reason why = {""};
        char document[512];
        enum error error;

        snprintf(document, sizeof document,
                 "{\"pipeline\":\"p\",\"stages\":[{\"name\":\"a\",\"repos\":\"a/*\",\"write\":"
                 "\"open\"%s},{\"name\":\"b\",\"repos\":\"b/*\",\"write\":\"promotion-only\","
                 "\"from\":\"a\"%s}]}",
                 rows[i].first, rows[i].second);
        error = pipeline_parse_at(rows[i].level, text_of(document), BYTES_NONE, &pipeline, &why);
        if ((error == OK) != (rows[i].error[0] == '\0') ||
            strstr(why.text, rows[i].error) == NULL) {
            fail_msg("%s: %s", document, why.text);
        }
        pipeline_release(pipeline);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_channel__follows_the_releases),
        cmocka_unit_test(test_channel__goes_to_one_image_of_a_set),
        cmocka_unit_test(test_channel__needs_room_among_the_tags),
        cmocka_unit_test(test_hotfix__waits_beside_a_higher_version),
        cmocka_unit_test(test_automatic__leaves_out_what_would_go_back),
        cmocka_unit_test(test_automatic__brings_back_a_withdrawn_image_under_a_new_name),
        cmocka_unit_test(test_setting__is_one_tag_that_the_stage_accepts),
    };

    return cmocka_run_group_tests_name("promotion/channel", tests, NULL, NULL);
}
