/* How far a rollback goes, what it restores and withdraws, and what forward_only allows it. The
 * steps are explained in release_story.h. */

#include "promotion/policy/pipeline.h"
#include "promotion/releases/migrations/rollback.h"
#include "promotion/releases/rollback_preview.h"
#include "store/catalog/replay.h"
#include "tests/lib/release_story.h"

#include <string.h>

#define AUTOMATIC ",\"auto\":\"newest\""

/* By default, a user who sees everything asks to undo the last change of web in the stage test. */
struct ask {
    const char *release; /* A tag, the start of a digest, or '@' and the name of an image. */
    const char *repository, *stage;
    uint64_t revision;
    bool deletes_tags, sees_only_web, is_of_other_pipeline;
};

struct asking {
    struct story_view view;
    struct rollback_wish wish;
    char digest[DIGEST_TEXT_MAX];
};

static bool sees_all(const struct access_view *, const struct promotion_item *)
{
    return true;
}

static bool sees_web(const struct access_view *, const struct promotion_item *item)
{
    return bytes_equal(item->target, release_repository("test"));
}

/* Call story_view_close() for out->view. */
static void begin_asking(struct story *story, const struct ask *ask, struct asking *out)
{
    static const struct pipeline other = {.name = "other"};
    const char *release = ask->release != NULL ? ask->release : "";

    if (release[0] == '@') {
        const struct digest digest = digest_of_text(release + 1);

        digest_format(&digest, out->digest);
        release = out->digest;
    }
    story_view_open(story, 0, &out->view);
    out->wish = (struct rollback_wish){
        .pipeline = ask->is_of_other_pipeline ? &other : out->view.pipeline,
        .stage = ask->stage != NULL ? pipeline_stage(out->view.pipeline, text_of(ask->stage))
                                    : out->view.part.stage,
        .repository = ask->repository != NULL ? text_of(ask->repository) : out->view.part.only,
        .release = text_of(release),
        .seen = ENVIRONMENT_NOW,
        .is_visible = ask->sees_only_web ? sees_web : sees_all,
        .revision = ask->revision,
        .deletes_tags = ask->deletes_tags};
}

/* --- how far it goes -------------------------------------------------------------------------- */

struct effects {
    const struct story *story;
    struct story_answer *answer;
};

static void say_effect(void *data, const struct digest *digest, bool is_restored)
{
    const struct effects *effects = data;

    story_say(effects->answer, "%c%s", is_restored ? '+' : '-', story_name(effects->story, digest));
}

/* Adds "+NAME" for each release that the preview restores in web, and "-NAME" if it withdraws. */
static void say_preview(const struct story *story, struct story_view *view,
                        const struct rollback_choice *choice, struct story_answer *answer)
{
    struct environment_part then = view->part;
    struct effects effects = {story, answer};
    enum error error;

    assert_int_equal(environment_of_revision(&view->txn, view->pipeline, then.stage,
                                             choice->revision, &then.instant, NULL),
                     OK);
    error = choice->digest.algorithm != 0
                ? rollback_find_replaced(&view->txn, then.stage, then.only, &then.instant,
                                         &choice->digest, choice->is_retag, say_effect, &effects,
                                         NULL)
                : rollback_find_releases(&view->txn, then.stage, then.only, &then.instant,
                                         say_effect, &effects, NULL);
    if (error != OK) {
        assert_int_equal(error, ERROR_MANIFEST_UNKNOWN);
        story_say(answer, "(nothing is left)");
    }
}

/* The revision and, below LEVEL_12, the preview; or else the outcome or the error. */
static struct story_answer choose(struct story *story, const struct ask *ask)
{
    static const char *const outcomes[] = {[ROLLBACK_FIRST] = "first",
                                           [ROLLBACK_ABSENT] = "absent",
                                           [ROLLBACK_WITHDRAWN] = "withdrawn",
                                           [ROLLBACK_REPLACED] = "replaced",
                                           [ROLLBACK_MOVING_TAG] = "moving tag"};
    struct story_answer answer = {""};
    struct rollback_choice choice;
    struct asking asking;
    enum error error;

    begin_asking(story, ask, &asking);
    error = rollback_choose(&asking.view.txn, &asking.wish, &choice, NULL);
    if (error != OK) {
        assert_true(error == ERROR_INVALID || error == ERROR_NOT_FOUND);
        story_say(&answer, error == ERROR_INVALID ? "invalid" : "cut");
    } else if (choice.outcome != ROLLBACK_POSSIBLE) {
        story_say(&answer, "%s", outcomes[choice.outcome]);
    } else {
        story_say(&answer, "%u:", (unsigned)choice.revision);
        if (catalog_level(&asking.view.txn) < LEVEL_12) {
            say_preview(story, &asking.view, &choice, &answer);
        }
    }
    story_view_close(&asking.view);
    return answer;
}

struct choice_row {
    const char *steps;
    struct ask ask;
    const char *answer, *settings;
    const char *now; /* The outcome or revision from LEVEL_12 on, if that is another. */
};

static void check_choices(const struct choice_row *rows, size_t n)
{
    unsigned n_wrong = 0;

    for (size_t i = 0; i < 2 * n; i++) {
        const struct choice_row *row = &rows[i / 2];
        bool is_old = i % 2 == 1;
        struct story *story = story_open(is_old ? LEVEL_11 : SHOP_LEVEL_OWN,
                                         row->settings != NULL ? row->settings : "", "");
        char wanted[STORY_TEXT_MAX];

        snprintf(wanted, is_old ? sizeof wanted : strcspn(row->answer, ":") + sizeof ":", "%s",
                 row->answer);
        story_play(story, is_old ? "" : "=lenient");
        story_play(story, row->steps);
        n_wrong += story_compare(row->steps, choose(story, &row->ask),
                                 !is_old && row->now != NULL ? row->now : wanted);
        story_end(story);
    }
    assert_int_equal(n_wrong, 0);
}

static void test_choice__without_a_name_undoes_the_last_change(void **)
{
    static const struct choice_row rows[] = {
        {"1.0.0", {}, "first"},
        {"1.0.0, 1.1.0, 1.2.0", {}, "2: -1.2.0 +1.1.0"},
        {"1.0.0, 1.1.0, 1.2.0", {.revision = 1}, "1: -1.1.0 -1.2.0 +1.0.0"},
        {"1.0.0, 1.1.0, <1", {}, "2: -1.0.0 +1.1.0"},
        {"1.0.0, 1.1.0, 1.1.0+stable", {}, "2: +1.1.0"},
        {"1.0.0, 1.1.0, #1.0.0", {}, "1: -1.1.0 (nothing is left)", .now = "first"},
        {"1.0.0, 1.1.0, api:a, api:b, #1.0.0, #1.1.0, #api:a, =forget", {}, "cut"},
        /* Other services count only for the whole stage, and only if the user sees them. */
        {"1.0.0, 1.1.0, api:2.0.0", {}, "1: -1.1.0 +1.0.0"},
        {"1.0.0, 1.1.0, api:2.0.0", {.repository = ""}, "2:"},
        {"1.0.0, 1.1.0, api:2.0.0", {.repository = "", .sees_only_web = true}, "1: -1.1.0 +1.0.0"},
        /* A stage that accepts pushes stores no lists, so its promotions are read. */
        {"=open, 1.0.0, api:2.0.0&1.1.0, api:2.1.0", {}, "1: -1.1.0 +1.0.0"},
        {"=open, 1.0.0, 1.1.0, 1.1.0+stable", {}, "2: +1.1.0"},
        /* Further tags that an automatic stage takes belong to the change before. */
        {"!1.0.0-alpine, !1.0.0, =auto, !1.1.0, =auto, !1.1.0/stable, =auto",
         {},
         "2: -1.1.0 +1.0.0",
         AUTOMATIC},
        {"!1.0.0, =auto, !1.1.0, =auto, !1.1.0/1.2.0, =auto", {}, "2: +1.1.0", AUTOMATIC},
    };

    check_choices(rows, COUNT(rows));
}

static void test_choice__with_a_name_undoes_only_that_release(void **)
{
    static const struct choice_row rows[] = {
        {"1.0.0", {"1.0.0"}, "first"},
        {"1.0.0, 1.1.0", {"1.1.0"}, "1: +1.0.0 -1.1.0"},
        {"1.0.0, 1.1.0", {"1.0.0"}, "replaced", .now = "0:"},
        {"1.0.0, 1.1.0", {"1.2.0"}, "absent"},
        {"1.0.0, 1.1.0, ~1.0.0", {"1.0.0"}, "absent", .now = "0:"},
        {"1.0.0, 1.1.0, <1", {"1.1.0"}, "withdrawn"},
        {"1.0.0, 1.1.0, <<1, #1.1.0, =forget", {"1.1.0"}, "withdrawn"},
        {"1.0.0, 1.1.0, #1.0.0", {"1.1.0"}, "1: -1.1.0 (nothing is left)", .now = "first"},
        {"1.0.0-alpine, 1.0.0, 1.1.0, 1.1.0-alpine", {"1.1.0"}, "2: +1.0.0 -1.1.0"},
        {"1.0.0, 1.1.0, 1.1.0/1.1", {"1.1.0"}, "1: +1.0.0 -1.1.0"},
        {"1.0.0-alpine, 1.0.0, 1.1.0, 1.2.0, -1.1.0", {"1.2.0"}, "2: +1.0.0 -1.2.0", .now = "3:"},
        /* A tag returns to the release from which it was taken. */
        {"1.0.0-alpine+stable, 1.0.0, 1.1.0+stable", {"1.1.0"}, "2: +1.0.0-alpine +1.0.0 -1.1.0"},
        {"1.0.0, 1.1.0, 0.9.0+stable, 1.1.0/stable", {"1.1.0"}, "3: +0.9.0 -1.1.0", .now = "1:"},
        /* A new name of a current image is a release of its own. */
        {"0.9.0, 1.0.0, 1.0.0/1.1.0", {"1.1.0"}, "2: +1.0.0"},
        {"0.9.0, 1.0.0, 1.0.0/1.1.0", {"1.0.0"}, "replaced", .now = "1:"},
        {"0.9.0, 1.0.0, 1.0.0/1.1.0, <2", {"1.1.0"}, "withdrawn"},
        {"0.9.0, 1.0.0, 1.0.0/1.1.0, <2", {"1.0.0"}, "1: +0.9.0 -1.0.0"},
        {"0aaaaaa, 1bbbbbb, 1bbbbbb/2cccccc", {"2cccccc"}, "2: +1bbbbbb"},
        /* Channels and digests. */
        {"1.0.0+stable, 1.1.0+stable", {"stable"}, "1: +1.0.0 -1.1.0"},
        {"=forward, 1.0.0+stable, 1.1.0+stable", {"stable"}, "moving tag"},
        {"=forward, 1.0.0, 1.1.0+stable", {"stable"}, "moving tag"},
        {"=forward, 1.0.0+stable, 1.1.0+stable", {"1.1.0"}, "1: +1.0.0 -1.1.0"},
        {"=forward, 1.0.0+stable, 1.1.0+stable", {"@1.1.0"}, "1: +1.0.0 -1.1.0"},
        {"1.0.0, 1.1.0", {"sha256:"}, "invalid"},
        {"1.0.0, untagged/", {"@untagged"}, "invalid"},
        {"1.0.0", {"@other"}, "absent"},
    };

    check_choices(rows, COUNT(rows));
}

/* In prod, the last set brings a new api, and only a further tag of the web from the set before. */
static void test_choice__for_a_set_goes_before_its_earliest_change(void **)
{
    static const char *const last_sets[] = {"api:2.1.0&1.1.0/stable, =auto",
                                            "1.1.0/stable&zoo:2.1.0, =auto"};

    for (size_t i = 0; i < COUNT(last_sets); i++) {
        struct story *story = story_open(SHOP_LEVEL_OWN, "", AUTOMATIC);
        struct rollback_choice choice;
        struct asking asking;

        story_play(story, "1.0.0, =auto, 1.1.0, =auto");
        story_play(story, last_sets[i]);
        assert_int_equal(release_revision(&story->fixture, "prod"), 3);
        begin_asking(story, &(struct ask){.repository = "", .stage = "prod"}, &asking);
        assert_int_equal(rollback_choose(&asking.view.txn, &asking.wish, &choice, NULL), OK);
        assert_int_equal(choice.revision, 1);
        story_view_close(&asking.view);
        story_end(story);
    }
}

/* --- a wish and the last promotion of the story ----------------------------------------------- */

struct match_row {
    const char *name, *steps;
    struct ask ask;
    bool matches;
};

static void check_matches(const struct match_row *rows, size_t n,
                          bool (*match)(struct catalog_txn *txn, const struct rollback_wish *wish,
                                        const struct promotion *promotion))
{
    for (size_t i = 0; i < n; i++) {
        struct story *story = story_tell(NULL, rows[i].steps);
        struct promotion last = shop_load(&story->fixture, story->last.name);
        struct asking asking;

        begin_asking(story, &rows[i].ask, &asking);
        if (match(&asking.view.txn, &asking.wish, &last) != rows[i].matches) {
            fail_msg("%s", rows[i].name);
        }
        story_view_close(&asking.view);
        promotion_destroy(&last);
        story_end(story);
    }
}

static void test_wish__awaits_a_promotion_that_brings_its_release(void **)
{
    static const struct match_row rows[] = {
        {"its tag", "?1.1.0", {"1.1.0"}, true},
        {"its digest", "?1.1.0", {"@1.1.0"}, true},
        {"its tag in the source", "!1.1.0, ?1.1.0/stable", {"1.1.0"}, true},
        {"the second image of a set", "?api:2.0.0&1.1.0", {"1.1.0"}, true},
        {"another release", "!1.2.0, ?1.1.0", {"1.2.0"}, false},
        {"another service", "?api:1.1.0", {"1.1.0"}, false},
        {"an image without tags", "?1.1.0/", {"@1.1.0"}, false},
        {"a rollback", "1.0.0+stable, 1.1.0+stable, ?<1", {"@1.0.0"}, false},
    };

    check_matches(rows, COUNT(rows), rollback_wish_awaits);
}

#define TWO "1.0.0+stable, 1.1.0+stable, "

static void test_wish__led_only_to_a_rollback_with_the_same_terms(void **)
{
    static const struct match_row rows[] = {
        {"the same wish", TWO "<~1", {}, true},
        {"a promotion", TWO "1.2.0", {.repository = ""}, false},
        {"another pipeline", TWO "<~1", {.is_of_other_pipeline = true}, false},
        {"another stage", TWO "<~1", {.stage = "prod"}, false},
        {"another service", TWO "<~1", {.repository = "test/shop/api"}, false},
        {"the same revision", TWO "<1", {.revision = 1}, true},
        {"another revision", TWO "<1", {.revision = 2}, false},
        {"a revision that the user chose", TWO "=forward, <1", {}, false},
        {"the whole stage twice", TWO "<~*1", {.repository = ""}, true},
        {"the whole stage, then a service", TWO "<~*1", {}, false},
        {"a service, then the whole stage", TWO "<~1", {.repository = ""}, false},
        {"the withdrawn release", TWO "<~1", {"1.1.0"}, true},
        {"the restored release", TWO "<~1", {"1.0.0"}, false},
        {"a new name of the same image", "1.0.0, 1.0.0/1.1.0, <~1", {"1.1.0"}, true},
        {"a withdrawal of the named release", "2.0.0, 1.9.1, -1.9.1", {"1.9.1"}, true},
        {"a withdrawal, and no name", "2.0.0, 1.9.1, -1.9.1", {}, false},
        {"both delete tags", TWO "<~<1", {.deletes_tags = true}, true},
        {"only the rollback deleted tags", TWO "<~<1", {}, false},
        {"only the wish deletes tags", TWO "<~1", {.deletes_tags = true}, false},
        {"there was no tag to delete", "a/stable, b/stable, <~1", {.deletes_tags = true}, true},
    };

    check_matches(rows, COUNT(rows), rollback_wish_led_to);
}

/* --- forward_only ----------------------------------------------------------------------------- */

/* In revision 5, a rollback has taken "stable" from 1.1.0, which stayed because it got "next". */
#define LOST_STABLE "1.0.0+stable, 1.1.0+next, 1.1.0/stable+edge, 1.2.0+next, <2, 1.3.0+edge, "

static const struct forward_row {
    const char *name, *steps, *rollback;
    bool is_refused;
    const char *reason;
} forward_rows[] = {
    {"a withdrawn release returns", "1.0.0, 1.1.0, <1, =forward", "<~2", true},
    {"its user chose the revision", "1.0.0, 1.1.0, <1, =forward", "<2", false},
    {"the pipeline allows it", "=lenient, 1.0.0, 1.1.0, <1", "<~2", false},
    {"it returns in the first service", "zoo:2.0.0, 1.0.0, 1.1.0, <2, zoo:2.1.0, =forward", "<*~3",
     true},
    {"it returns in the last service", "api:2.0.0, 1.0.0, 1.1.0, <2, api:2.1.0, =forward", "<*~3",
     true},
    {"it returns in no service", "api:2.0.0, 1.0.0, 1.1.0, <2, api:2.1.0, =forward", "<*~4", false},
    {"the second tag returns", "level 11: " LOST_STABLE "=forward", "<-3", true},
    {"only a promotion has moved the tag", LOST_STABLE "=forward", "<-5", false},
    {"an undone name returns", "1.0.0, 1.0.0/1.1.0, <1, =forward", "<~2", true},
    {"a restored release is restored again", TWO "<1, 1.2.0, =forward", "<~1", false},
    /* Repetitions. */
    {"the same revision", "=forward, 1.0.0, 1.1.0, <1, 1.2.0", "<1", true},
    {"the same revision, for another reason", "=forward, 1.0.0, 1.1.0, <1, 1.2.0", "<1", false,
     "incident 2"},
    {"another revision", "=forward, 1.0.0, 1.1.0, <1, 1.2.0", "<3", false},
    {"the same revision of the last service",
     "=forward, api:2.0.0, 1.0.0, 1.1.0, <2, 1.2.0, api:2.1.0", "<*2", true},
    {"the same image", "=forward, api:2.0.0&1.0.0, api:2.1.0&1.1.0, <*~1, 1.1.0/1.1.1", "<~3",
     true},
    {"the same image, for another reason", "=forward, 1.0.0, 1.1.0, <~1, 1.1.0/1.1.1", "<~3", false,
     "incident 2"},
};

static void test_forward_only__neither_undoes_nor_repeats_a_rollback(void **)
{
    for (const struct forward_row *row = forward_rows; row < forward_rows + COUNT(forward_rows);
         row++) {
        struct story *story = story_tell(NULL, row->steps);
        struct release_result result;

        story->reason = row->reason != NULL ? row->reason : "";
        result = release_commit(&story->fixture, story_request(story, row->rollback));
        if (row->is_refused ? result.last.error != ERROR_CONFLICT : !result.is_committed) {
            fail_msg("%s: error %d, \"%s\"", row->name, result.last.error, result.last.text);
        }
        story_end(story);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_choice__without_a_name_undoes_the_last_change),
        cmocka_unit_test(test_choice__with_a_name_undoes_only_that_release),
        cmocka_unit_test(test_choice__for_a_set_goes_before_its_earliest_change),
        cmocka_unit_test(test_wish__awaits_a_promotion_that_brings_its_release),
        cmocka_unit_test(test_wish__led_only_to_a_rollback_with_the_same_terms),
        cmocka_unit_test(test_forward_only__neither_undoes_nor_repeats_a_rollback),
    };

    return cmocka_run_group_tests_name("promotion/rollback_choice", tests, NULL, NULL);
}
