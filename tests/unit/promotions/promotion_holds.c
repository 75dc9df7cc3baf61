/* Setting holds, their limits, the holds that a rollback leaves, and what a promotion is told about
 * them. promotion_two_of_each.c has the holds that stop a release. */

#include "base/clock.h"
#include "promotion/gates/gates.h"
#include "promotion/holds/hold_check.h"
#include "promotion/holds/override.h"
#include "promotion/pipelines/policy_load.h"
#include "store/catalog/audit/trail.h"
#include "tests/lib/gate_fixture.h"
#include "tests/lib/outcome_words.h"
#include "tests/lib/release_fixture.h"

#define SHOP_TEST(name) cmocka_unit_test_setup_teardown(name, shop_setup, shop_teardown)

#define PROD(settings)                                                                             \
    "{\"stages\":[{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"},"                 \
    "{\"name\":\"prod\",\"repos\":\"prod/shop/*\",\"write\":\"promotion-only\","                   \
    "\"from\":\"dev\"" settings "}]}"
#define EXEMPTIONS                                                                                 \
    ",\"override\":{\"users\":[\"alice\",\"bob\",\"carol\"],\"min\":2,\"freezes\":true}"

/* Sets a freeze of everything. Its name is F and the number. */
static enum error put_freeze(struct catalog_fixture *fixture, unsigned number, uint64_t until_ms)
{
    char name[16], reason[32];

    snprintf(name, sizeof name, "F%04u", number);
    snprintf(reason, sizeof reason, "incident-%u", number);
    return shop_put_hold(
        fixture, name,
        (struct hold){.kind = HOLD_FREEZE, .reason = text_of(reason), .until_ms = until_ms});
}

/* It also counts those that have ended. */
static uint64_t count_stored_holds(struct catalog_fixture *fixture)
{
    struct catalog_txn txn;
    uint64_t n;

    catalog_read(fixture->catalog, &txn);
    n = table_count(&txn, TABLE_HOLDS);
    catalog_read_end(&txn);
    return n;
}

/* --- setting holds ---------------------------------------------------------------------------- */

static void test_hold__is_refused_unless_its_pipeline_and_stage_exist(void **state)
{
    static const struct {
        const char *name, *pipeline, *stage;
        enum error error;
    } cases[] = {
        {"A", "shop", "prod", OK},
        {"B", "shop", "", OK},
        {"C", "shop", "prud", ERROR_INVALID},
        {"D", "shoe", "prod", ERROR_INVALID},
        {"E", "shoe", "", ERROR_INVALID},
    };
    struct catalog_fixture *fixture = *state;

    for (size_t i = 0; i < COUNT(cases); i++) {
        const struct hold hold = {.kind = HOLD_FREEZE,
                                  .pipeline = text_of(cases[i].pipeline),
                                  .stage = text_of(cases[i].stage)};

        if (shop_put_hold(fixture, cases[i].name, hold) != cases[i].error) {
            fail_msg("pipeline \"%s\", stage \"%s\"", cases[i].pipeline, cases[i].stage);
        }
    }
    assert_int_equal(count_stored_holds(fixture), 2);
}

/* A quarantine without a digest would stop nothing, and only a rollback sets the third kind. */
static void test_hold__is_refused_unless_it_fits_its_kind(void **state)
{
    const struct digest digest = digest_of_text("image");
    const struct hold holds[] = {{.kind = HOLD_QUARANTINE},
                                 {.kind = HOLD_FREEZE, .digest = digest},
                                 {.kind = HOLD_FREEZE, .blocks_pull = true},
                                 {.kind = HOLD_AUTOMATIC}};

    for (size_t i = 0; i < COUNT(holds); i++) {
        assert_int_equal(shop_put_hold(*state, "H", holds[i]), ERROR_INVALID);
    }
    assert_int_equal(
        shop_put_hold(*state, "H", (struct hold){.kind = HOLD_QUARANTINE, .digest = digest}), OK);
}

static void test_holds__are_limited_and_make_room_when_they_end(void **state)
{
    struct catalog_fixture *fixture = *state;
    const uint64_t end_ms = fixture->time_ms + HOUR_MS;

    for (unsigned i = 0; i < HOLDS_MAX; i++) {
        assert_int_equal(put_freeze(fixture, i, i % 2 == 0 ? 0 : end_ms), OK);
    }
    assert_int_equal(put_freeze(fixture, HOLDS_MAX, 0), ERROR_TOO_LARGE);
    fixture->time_ms = end_ms;
    assert_int_equal(put_freeze(fixture, HOLDS_MAX, 0), OK);
    /* One command deletes at most 16 holds that have ended. */
    assert_int_equal(count_stored_holds(fixture), HOLDS_MAX - 16 + 1);
}

static void test_quarantine__is_recorded_with_its_digest(void **state)
{
    const struct hold hold = {.kind = HOLD_QUARANTINE, .digest = digest_of_text("image")};
    struct catalog_fixture *fixture = *state;
    char digest[DIGEST_TEXT_MAX];
    struct audit_record record;
    struct catalog_txn txn;
    size_t n = 0;

    digest_format(&hold.digest, digest);
    assert_int_equal(shop_put_hold(fixture, "Q", hold), OK);
    catalog_read(fixture->catalog, &txn);
    AUDIT_FOR_EACH (record, &txn, 0) {
        n += bytes_equal_string(record.kind, "quarantine.set") &&
             memmem(record.details.data, record.details.size, digest, strlen(digest)) != NULL;
    }
    catalog_read_end(&txn);
    assert_int_equal(n, 1);
}

/* --- after a rollback ------------------------------------------------------------------------- */

struct rollback {
    const char *requester, *service; /* The requester is "root", an administrator, or "lead". */
    enum rollback_hold hold;
};

/* Releases two new images of the service, and returns to the first. */
static void release_and_roll_back(struct catalog_fixture *fixture, const struct rollback *rollback)
{
    char source[32], target[32], names[3][16];

    snprintf(source, sizeof source, "dev/shop/%s", rollback->service);
    snprintf(target, sizeof target, "prod/shop/%s", rollback->service);
    for (unsigned i = 0; i < 3; i++) {
        snprintf(names[i], sizeof names[i], "%u", (unsigned)fixture->index + i);
    }
    for (size_t i = 0; i < 2; i++) {
        (void)fixture_image(fixture, source, names[i], "latest");
        assert_int_equal(shop_create(fixture, names[i], "prod", source, "latest").status, OK);
        assert_int_equal(shop_commit(fixture, names[i]).status, OK);
    }
    shop_restore_latest(fixture, rollback->requester, names[2], target, names[0], rollback->hold);
}

/* "prod/shop/web by a team; all; ", oldest first. */
static void describe_holds(struct catalog_fixture *fixture, struct buffer *out)
{
    struct catalog_txn txn;
    struct hold hold;

    catalog_read(fixture->catalog, &txn);
    HOLD_FOR_EACH (hold, &txn, fixture->time_ms) {
        struct bytes scope = hold.repositories.size > 0 ? hold.repositories : text_of("all");

        assert_int_equal(hold.kind, HOLD_AUTOMATIC);
        assert_true(bytes_equal_string(hold.stage, "prod"));
        buffer_print(out, BYTES_FMT "%s; ", BYTES_ARG(scope), hold.is_of_team ? " by a team" : "");
    }
    catalog_read_end(&txn);
}

/* A team can lift its own hold, so that hold does not stand in for an administrator's. */
static void test_rollback__adds_a_hold_unless_an_equally_strong_one_covers_it(void **)
{
    const enum rollback_hold one = ROLLBACK_HOLDS_REPOSITORY, all = ROLLBACK_HOLDS_STAGE;
    const struct {
        struct rollback first, second;
        const char *holds;
    } cases[] = {
        {{"root", "web", one}, {"root", "web", one}, "prod/shop/web; "},
        {{"root", "web", one}, {"root", "api", one}, "prod/shop/web; prod/shop/api; "},
        {{"root", "web", one}, {"root", "web", all}, "prod/shop/web; all; "},
        {{"root", "web", all}, {"lead", "api", one}, "all; "},
        {{"lead", "web", one}, {"lead", "web", one}, "prod/shop/web by a team; "},
        {{"lead", "web", one}, {"root", "web", one}, "prod/shop/web by a team; prod/shop/web; "},
    };

    for (size_t i = 0; i < COUNT(cases); i++) {
        struct buffer holds = fixture_command();
        struct catalog_fixture fixture;

        shop_open(&fixture);
        shop_user(&fixture, "root", "**", ACTION_ADMIN);
        shop_user(&fixture, "lead", "prod/shop/**", ACTION_ADMIN);
        assert_int_equal(shop_pipeline(&fixture, "shop", PROD(",\"auto\":\"newest\"")), OK);
        release_and_roll_back(&fixture, &cases[i].first);
        release_and_roll_back(&fixture, &cases[i].second);
        describe_holds(&fixture, &holds);
        assert_string_equal(buffer_string(&holds), cases[i].holds);
        buffer_release(&holds);
        fixture_release(&fixture);
    }
}

static void test_withdrawal__holds_no_automatic_promotion(void **)
{
    struct catalog_fixture fixture;
    struct release_result withdrawal;
    struct digest first, second;

    release_fixture_open(&fixture, SHOP_LEVEL_OWN, ",\"auto\":\"newest\"", "");
    first = release_push(&fixture, "old", "1.0.0");
    second = release_push(&fixture, "new", "2.0.0");
    assert_true(release_promote(&fixture, "test", &first, "1.0.0").is_committed);
    assert_true(release_promote(&fixture, "test", &second, "2.0.0").is_committed);
    withdrawal = release_request_withdrawal(&fixture, "test", &first, "");
    assert_true(release_commit(&fixture, withdrawal).is_committed);
    assert_int_equal(count_stored_holds(&fixture), 0);
    fixture_release(&fixture);
}

/* --- what a promotion is told ----------------------------------------------------------------- */

static void request(struct catalog_fixture *fixture, const char *pipeline)
{
    assert_int_equal(shop_pipeline(fixture, "shop", pipeline), OK);
    (void)fixture_image(fixture, "dev/shop/web", "web", "1.0");
    assert_int_equal(shop_create(fixture, "A", "prod", "dev/shop/web", "1.0").status, OK);
}

struct finding {
    bool has_outcome;
    struct gate_outcome outcome;
    char blocking[PROMOTION_ID_SIZE + 1]; /* The id of the first hold that stops it, or "". */
};

/* lifted: the ids of holds to leave out of the search for the blocking one. */
static struct finding check_holds(struct catalog_fixture *fixture, const char *lifted)
{
    struct promotion promotion = shop_load(fixture, "A");
    struct finding out = {.has_outcome = false};
    const struct stage *stage;
    struct pipeline *pipeline;
    struct catalog_txn txn;
    struct hold hold;

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(policy_load(&txn, promotion.pipeline, &pipeline, NULL), OK);
    stage = pipeline_stage(pipeline, promotion.to);
    out.has_outcome = hold_check(&txn, stage, &promotion, fixture->time_ms, &out.outcome);
    outcome_to_words(&txn, &promotion, &out.outcome);
    if (hold_find_blocking(&txn, stage, &promotion, fixture->time_ms, text_of(lifted), &hold)) {
        snprintf(out.blocking, sizeof out.blocking, BYTES_FMT, BYTES_ARG(hold.id));
    }
    pipeline_release(pipeline);
    catalog_read_end(&txn);
    promotion_destroy(&promotion);
    return out;
}

static size_t count_in(const char *text, const char *word)
{
    size_t n = 0;

    for (; (text = strstr(text, word)) != NULL; text++) {
        n++;
    }
    return n;
}

static void test_search__passes_over_the_holds_that_are_about_to_be_lifted(void **state)
{
    char first[PROMOTION_ID_SIZE + 1], last[PROMOTION_ID_SIZE + 1], both[2 * PROMOTION_ID_SIZE + 1];
    struct catalog_fixture *fixture = *state;

    request(fixture, PROD(""));
    assert_int_equal(put_freeze(fixture, 1, 0), OK);
    assert_int_equal(put_freeze(fixture, 2, 0), OK);
    (void)shop_id("F0001", first);
    (void)shop_id("F0002", last);
    snprintf(both, sizeof both, "%s%s", first, last);
    assert_string_equal(check_holds(fixture, "").blocking, first);
    assert_string_equal(check_holds(fixture, first).blocking, last);
    assert_string_equal(check_holds(fixture, last).blocking, first);
    assert_string_equal(check_holds(fixture, both).blocking, "");
}

static void test_outcome__is_that_of_a_hold_by_its_type_and_not_by_its_id(void **)
{
    for (enum hold_kind kind = HOLD_FREEZE; kind <= HOLD_AUTOMATIC; kind++) {
        assert_true(hold_is_outcome(&(struct gate_outcome){.type = hold_kind_name(kind)}));
    }
    assert_false(hold_is_outcome(&(struct gate_outcome){.id = "freeze", .type = "window"}));
}

/* The text is stored, so members of the first release must agree with it. They name no time. */
static void test_refusal__says_when_the_hold_ends(void **)
{
    static const unsigned levels[] = {LEVEL_FIRST, SHOP_LEVEL_OWN};
    char end[CLOCK_TEXT_MAX];

    clock_format(HOUR_MS, end);
    for (size_t i = 0; i < COUNT(levels); i++) {
        struct catalog_fixture fixture;
        struct finding found;

        shop_open_at(&fixture, levels[i]);
        request(&fixture, PROD(""));
        assert_int_equal(put_freeze(&fixture, 1, HOUR_MS), OK);
        found = check_holds(&fixture, "");
        assert_int_equal(found.outcome.ready_ms, HOUR_MS);
        assert_int_equal(count_in(found.outcome.next, end), levels[i] != LEVEL_FIRST);
        assert_int_equal(count_in(found.outcome.next, found.blocking), 1);
        assert_int_equal(count_in(found.outcome.next, "--freeze"), 0);
        fixture_release(&fixture);
    }
}

static void test_refusal__offers_an_exemption_and_shows_every_freeze_that_it_covers(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct gate_outcome outcome;
    char name[16], reason[32];

    request(fixture, PROD(EXEMPTIONS));
    assert_false(check_holds(fixture, "").has_outcome);
    for (unsigned i = 1; i <= EXEMPTION_FREEZES_MAX; i++) {
        assert_int_equal(put_freeze(fixture, i, 0), OK);
    }
    outcome = check_holds(fixture, "").outcome;
    assert_int_equal(count_in(outcome.next, "--freeze"), 1);
    for (unsigned i = 1; i <= EXEMPTION_FREEZES_MAX; i++) {
        snprintf(name, sizeof name, "F%04u", i);
        snprintf(reason, sizeof reason, "incident-%u", i);
        assert_int_equal(count_in(outcome.text, name), i > 1); /* The advice has the first. */
        assert_int_equal(count_in(outcome.text, reason), 1);
    }
    assert_int_equal(outcome.tally_at, 0);
    assert_int_equal(shop_exempt(fixture, "alice", "A", "", 0).status, OK);
    assert_int_not_equal(check_holds(fixture, "").outcome.tally_at, 0);
    /* No exemption can cover one freeze more. */
    assert_int_equal(put_freeze(fixture, EXEMPTION_FREEZES_MAX + 1, 0), OK);
    assert_int_equal(count_in(check_holds(fixture, "").outcome.next, "--freeze"), 0);
}

static void exempt_because(struct catalog_fixture *fixture, const char *actor, const char *reason)
{
    struct promotion promotion = shop_load(fixture, "A");
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_promotion_exempt(&command, &id, text_of(actor), promotion.id, BYTES_NONE,
                             text_of(reason), 0, &promotion.plan_hash);
    promotion_destroy(&promotion);
    assert_int_equal(shop_result_of(fixture, &command).status, OK);
}

/* Freezes are listed by their ids. carol agreed before the first of them was set. */
static void test_exemption__is_recorded_with_every_freeze_and_every_person(void **state)
{
    static const char *const words[] = {"F0001", "incident-1", "F0002", "incident-2",
                                        "alice", "ticket-a",   "bob",   "ticket-b",
                                        "carol", "ticket-c"};
    struct catalog_fixture *fixture = *state;
    struct gate_outcome outcome;

    request(fixture, PROD(EXEMPTIONS));
    assert_int_equal(put_freeze(fixture, 2, 0), OK);
    exempt_because(fixture, "carol", "ticket-c");
    assert_int_equal(put_freeze(fixture, 1, 0), OK);
    exempt_because(fixture, "alice", "ticket-a");
    assert_int_equal(check_holds(fixture, "").outcome.result, GATE_FAIL);
    exempt_because(fixture, "bob", "ticket-b");
    outcome = check_holds(fixture, "").outcome;
    assert_int_equal(outcome.result, GATE_OVERRIDDEN);
    for (size_t i = 0; i < COUNT(words); i++) {
        if (count_in(outcome.text, words[i]) != 1) {
            fail_msg("%s must occur once in: %s", words[i], outcome.text);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SHOP_TEST(test_hold__is_refused_unless_its_pipeline_and_stage_exist),
        SHOP_TEST(test_hold__is_refused_unless_it_fits_its_kind),
        SHOP_TEST(test_holds__are_limited_and_make_room_when_they_end),
        SHOP_TEST(test_quarantine__is_recorded_with_its_digest),
        cmocka_unit_test(test_rollback__adds_a_hold_unless_an_equally_strong_one_covers_it),
        cmocka_unit_test(test_withdrawal__holds_no_automatic_promotion),
        SHOP_TEST(test_search__passes_over_the_holds_that_are_about_to_be_lifted),
        cmocka_unit_test(test_outcome__is_that_of_a_hold_by_its_type_and_not_by_its_id),
        cmocka_unit_test(test_refusal__says_when_the_hold_ends),
        SHOP_TEST(test_refusal__offers_an_exemption_and_shows_every_freeze_that_it_covers),
        SHOP_TEST(test_exemption__is_recorded_with_every_freeze_and_every_person),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
