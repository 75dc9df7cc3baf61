#include "promotion/evaluation/evaluate.h"
#include "promotion/evaluation/history_check.h"
#include "promotion/holds/override.h"
#include "store/catalog/replay.h"
#include "tests/lib/outcome_words.h"
#include "tests/lib/release_fixture.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* What the check "history" says about a request for the stage test, and what forward_only does.
 *
 * A story is a list of steps, separated by commas. Its last step is a request.
 *
 *   IMAGE=TAG+TAG    promote the image with these tags; without "IMAGE=", the first tag names it
 *   !IMAGE=TAGS      only push it to dev
 *   <N, <<N          roll back to revision N; the same, and delete the newer tags
 *   -IMAGE           withdraw the image */

#define OVERRIDE ",\"override\":{\"users\":[\"alice\",\"bob\"],\"min\":2}"

static struct release_result take_step(struct catalog_fixture *fixture, char *step, bool is_last)
{
    char mark = strchr("!<-", step[0]) != NULL ? *step++ : '\0', name[64];
    const char *tags = strchr(step, '=') != NULL ? strchr(step, '=') + 1 : step;
    struct release_result result;
    struct digest image;

    if (mark == '<') {
        result = release_request_rollback(fixture, "test",
                                          strtoull(step + (*step == '<'), NULL, 10),
                                          *step == '<' ? ROLL_BACK_AND_DELETE_TAGS : ROLL_BACK);
    } else {
        snprintf(name, sizeof name, "%.*s", (int)strcspn(step, "=+"), step);
        image = release_push(fixture, name, mark == '-' ? "" : tags);
        if (mark == '!') {
            return (struct release_result){.is_committed = false};
        }
        result = mark == '-' ? release_request_withdrawal(fixture, "test", &image, "")
                             : release_request(fixture, "test", &image, tags);
    }
    if (result.last.error != OK) {
        fail_msg("%s: %s", step, result.last.text);
    }
    if (!is_last) {
        assert_true(release_commit(fixture, result).is_committed);
    }
    return result;
}

/* Returns the last request. */
static struct release_result tell(struct catalog_fixture *fixture, const char *story)
{
    struct release_result result = {.is_committed = false};
    char text[256], *rest = text;

    snprintf(text, sizeof text, "%s", story);
    while (rest != NULL) {
        char *step = strsep(&rest, ",");

        result = take_step(fixture, step, rest == NULL);
    }
    return result;
}

/* "CODE: TEXT", or "" if the evaluation has no such row. */
static void read_check(struct catalog_fixture *fixture, const char *name, char out[GATE_TEXT_SIZE])
{
    struct evaluation *evaluation = memory_alloc(sizeof *evaluation);
    struct promotion promotion = shop_load(fixture, name);
    struct catalog_txn txn;

    out[0] = '\0';
    catalog_read(fixture->catalog, &txn);
    evaluate_stored(&txn, &promotion, fixture->time_ms, evaluation);
    evaluation_to_words(&txn, &promotion, evaluation);
    catalog_read_end(&txn);
    for (size_t i = 0; i < evaluation->n_gates; i++) {
        const struct gate_outcome *gate = &evaluation->gates[i];

        if (strcmp(gate->id, HISTORY_CHECK) == 0) {
            snprintf(out, GATE_TEXT_SIZE, "%s: %.1000s", gate->code, gate->text);
        }
    }
    promotion_destroy(&promotion);
    free(evaluation);
}

static void open_shop(struct catalog_fixture *fixture, unsigned level, const char *settings,
                      bool is_forward_only)
{
    release_fixture_open(fixture, level, settings, "");
    shop_user(fixture, "alice", "**", ACTION_PULL | ACTION_APPROVE);
    shop_user(fixture, "bob", "**", ACTION_PULL | ACTION_APPROVE);
    shop_set_forward_only(fixture, is_forward_only);
}

/* promotion_build_names.c has the texts of LEVEL_12. */
static void test_history__tells_what_the_record_says(void **)
{
    static const struct {
        const char *story;
        bool goes_back;
        const char *text; /* Its beginning. */
    } cases[] = {
        {"1.4.0+stable,1.5.0+stable", false, ""},
        {"1.5.0,1.5.0+stable", false, ""},
        {"1.5.0+stable,1.6.0+next,1.5.0+lts", false, ""},
        {"1.5.0,1.5.0-alpine", false, ""},
        {"1.5.0+stable,1.4.3", false,
         "OLDER_RELEASE: test/shop/web 1.4.3 is older than the leading release 1.5.0"},
        {"!abc1234,def5678,abc1234", false,
         "OLDER_RELEASE: test/shop/web abc1234 is older than the leading release def5678"},
        {"1.5.0+stable,1.4.3+stable", true,
         "OLDER_RELEASE: test/shop/web 1.4.3 is older than 1.5.0, which has the tag stable"},
        {"1.2.4+1.2,1.2.3+1.2", true,
         "OLDER_RELEASE: test/shop/web 1.2.3 is older than 1.2.4, which has the tag 1.2"},
        {"!a=1.3.0,!b=1.4.0,b=stable,a=stable", true,
         "OLDER_RELEASE: test/shop/web 1.3.0 is older than 1.4.0, which has the tag stable"},
        {"1.4.0+stable,1.5.0+stable,1.4.0+stable", true,
         "WAS_REPLACED: test/shop/web 1.4.0 was replaced by 1.5.0"},
        {"1.4.0,1.5.0,1.4.0", true, "WAS_REPLACED: test/shop/web 1.4.0 was replaced by 1.5.0"},
        {"abc1234+stable,def5678+stable,abc1234+stable", true,
         "WAS_REPLACED: test/shop/web abc1234 was replaced by def5678"},
        {"abc1234+lts+stable,def5678+stable,abc1234+lts+stable", true,
         "WAS_REPLACED: test/shop/web abc1234 has lost the tag stable to def5678"},
        {"1.4.0+stable,1.5.0+stable,<1,1.5.0+stable", true,
         "WAS_WITHDRAWN: test/shop/web 1.5.0 was rolled back in revision 3 by ci"},
        {"1.4.0+stable,1.5.0+stable,<<1,1.5.0+stable", true,
         "WAS_WITHDRAWN: test/shop/web 1.5.0 was rolled back in revision 3 by ci"},
        {"1.4.0,1.4.0=1.5.0,<<1,1.4.0=1.5.0", true,
         "WAS_REPLACED: test/shop/web 1.5.0 has lost the tag 1.5.0"},
        {"2.0.0,1.9.0,-2.0.0,2.0.0", true,
         "WAS_WITHDRAWN: test/shop/web 2.0.0 was withdrawn in revision 3 by ci"},
        {"!abc1234,def5678+latest,abc1234+latest", true,
         "OLDER_RELEASE: test/shop/web abc1234 is older than def5678, which has the tag latest"},
        /* The job also builds again. */
        {"1.4.0+stable,again=1.4.0+stable", false, ""},
        {"1.2.3+1.2,1.3.0,1.2.4+1.2", false,
         "OLDER_RELEASE: test/shop/web 1.2.4 is older than the"},
        {"abc1234+latest,def5678+latest,again=abc1234+latest", true,
         "WAS_REPLACED: test/shop/web abc1234 was replaced by def5678"},
        {"1.4.0+stable,1.5.0+stable,<1,again=1.5.0+stable", true,
         "WAS_WITHDRAWN: test/shop/web 1.5.0 was rolled back in revision 3 by ci"},
        {"abc1234+latest,def5678+latest,<<1,again=def5678+latest", true,
         "WAS_WITHDRAWN: test/shop/web def5678 was rolled back in revision 3 by ci"},
        /* A new, higher version brings an image back, but lowers no tag. */
        {"1.4.0+stable,1.5.0+stable,1.4.0=1.5.1+stable", false,
         "WAS_REPLACED: test/shop/web 1.5.1 is an image that was replaced by 1.5.0"},
        {"1.4.0+stable,1.5.0+stable,<1,1.5.0=1.5.1+stable", false,
         "WAS_WITHDRAWN: test/shop/web 1.5.1 is an image that was rolled back in revision 3"},
        {"1.4.0+stable,1.5.0+stable,1.4.0=1.4.1+stable", true,
         "OLDER_RELEASE: test/shop/web 1.4.1 is older than 1.5.0, which has the tag stable"},
        /* A mistyped version gives up its channel once it is withdrawn. */
        {"1.4.0+lts,15.0.0+stable,-15.0.0,1.5.0+stable", false, ""},
    };

    for (size_t i = 0; i < 2 * COUNT(cases); i++) {
        const char *story = cases[i / 2].story, *wanted = cases[i / 2].text;
        bool is_forward_only = i % 2 == 1;
        struct catalog_fixture fixture;
        struct release_result last;
        char text[GATE_TEXT_SIZE];

        open_shop(&fixture, LEVEL_11, "", is_forward_only);
        last = tell(&fixture, story);
        read_check(&fixture, last.name, text);
        (void)release_commit(&fixture, last);
        if (strncmp(text, wanted, wanted[0] != '\0' ? strlen(wanted) : 1) != 0 ||
            shop_state(&fixture, last.name) != (is_forward_only && cases[i / 2].goes_back
                                                    ? PROMOTION_SUPERSEDED
                                                    : PROMOTION_COMMITTED)) {
            fail_msg("%s, forward_only %d: %s", story, is_forward_only, text);
        }
        fixture_end(&fixture);
    }
}

static void test_history__names_a_rejection(void **)
{
    struct catalog_fixture fixture;
    struct release_result first;
    char text[GATE_TEXT_SIZE];

    open_shop(
        &fixture, SHOP_LEVEL_OWN,
        ",\"gates\":[{\"id\":\"r\",\"type\":\"approvals\",\"rules\":[{\"users\":[\"bob\"]}]}]",
        true);
    first = tell(&fixture, "1.5.0");
    assert_int_equal(shop_decide(&fixture, "bob", first.name, false).status, OK);
    read_check(&fixture, tell(&fixture, "1.5.0+stable").name, text);
    assert_non_null(strstr(text, "WAS_REJECTED: test/shop/web 1.5.0 was rejected in promotion "));
    assert_non_null(strstr(text, " by bob"));
    fixture_end(&fixture);
}

static void override_history(struct catalog_fixture *fixture, const char *actor, const char *name)
{
    char memory[PROMOTION_ID_SIZE + 1];
    struct promotion promotion = shop_load(fixture, name);
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_promotion_override(&command, &id, text_of(actor), shop_id(name, memory),
                               text_of(HISTORY_CHECK), text_of("INC-7"), 0, &promotion.plan_hash);
    promotion_destroy(&promotion);
    assert_int_equal(shop_result_of(fixture, &command).status, OK);
}

static void test_forward_only__can_be_overridden(void **)
{
    struct catalog_fixture fixture;
    struct release_result last;

    open_shop(&fixture, SHOP_LEVEL_OWN, OVERRIDE, true);
    last = tell(&fixture, "1.4.0+stable,1.5.0+stable,1.4.0+stable");
    override_history(&fixture, "alice", last.name);
    assert_string_equal(shop_commit(&fixture, last.name).code, "WAS_REPLACED");
    override_history(&fixture, "bob", last.name);
    assert_int_equal(shop_commit(&fixture, last.name).status, OK);
    fixture_end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_history__tells_what_the_record_says),
        cmocka_unit_test(test_history__names_a_rejection),
        cmocka_unit_test(test_forward_only__can_be_overridden),
    };

    return cmocka_run_group_tests_name("promotion/history", tests, NULL, NULL);
}
