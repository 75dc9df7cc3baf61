/* A rollback that waits while other promotions change its repositories, and what a rollback or a
 * sync may claim. The steps are explained in release_story.h. */

#include "store/catalog/content/leases.h"
#include "store/catalog/replay.h"
#include "store/catalog/untagged_lifetime.h"
#include "tests/lib/release_story.h"

#include <stdio.h>
#include <string.h>

#define TWO      "1.4.0+stable, 1.5.0+stable"
#define PLAIN    "1.4.0, 1.5.0"
#define SETS     "api:a1/2.0.0+stable&1.4.0+stable, api:a2/2.1.0+stable&1.5.0+stable"
#define SETS_ZOO "zoo:a1/2.0.0+stable&1.4.0+stable, zoo:a2/2.1.0+stable&1.5.0+stable"

/* Adds the releases of a service that has any, and the image of its tag "stable". */
static void say_service(struct story *story, const char *service, struct story_answer *answer)
{
    const struct story_answer releases = story_releases(story, service, 0);
    char repository[64];
    struct digest stable;

    snprintf(repository, sizeof repository, "test/shop/%s", service);
    if (releases.text[0] != '\0') {
        story_say(answer, "| %s", releases.text);
    }
    if (shop_tag(&story->fixture, repository, "stable", &stable) == OK) {
        story_say(answer, "stable=%s", story_name(story, &stable));
    }
}

static void say_stage(struct story *story, struct story_answer *answer)
{
    say_service(story, "web", answer);
    say_service(story, "api", answer);
    say_service(story, "zoo", answer);
}

/* --- changes while it waits ------------------------------------------------------------------- */

/* The answer begins with "same" if it commits with the plan that was approved, "new" if it needs
 * another, and "closed" or "blocked" if it does not commit. */
struct waiting_row {
    const char *before, *rollback, *meanwhile, *answer;
    const char *text; /* A part of the reason why it does not commit, below LEVEL_12. */
    const char *now; /* The answer from LEVEL_12 on, if that is another. Empty: it cannot happen. */
};

#define REVIEW ",\"gates\":[{\"id\":\"ok\",\"type\":\"approvals\",\"rules\":[{\"min\":1}]}]"

static struct release_result approve(struct story *story, struct release_result open)
{
    assert_int_equal(shop_decide(&story->fixture, "ann", open.name, true).error, OK);
    open.last.error = OK;
    return release_commit(&story->fixture, open);
}

static void play_approved(struct story *story, const char *steps)
{
    char text[STORY_TEXT_MAX], *rest;

    snprintf(text, sizeof text, "%s", steps);
    story->reason = "another incident";
    for (char *step = strtok_r(text, ", ", &rest); step != NULL;
         step = strtok_r(NULL, ", ", &rest)) {
        if (strchr("=^", step[0]) != NULL) {
            story_play(story, step);
        } else if (!approve(story, story_request(story, step)).is_committed) {
            fail_msg("%s: the step %s did not commit", steps, step);
        }
    }
}

static bool has_lease(struct story *story, const struct promotion *promotion)
{
    struct catalog_txn txn;
    struct lease lease;
    bool is_found = false;

    catalog_read(story->fixture.catalog, &txn);
    for (size_t i = 0; i < promotion_size(promotion); i++) {
        LEASE_FOR_EACH (lease, &txn, promotion->items[i].source, NULL, 0) {
            is_found |= bytes_starts_with(lease.holder, BYTES_LITERAL(LEASE_PROMOTION));
        }
    }
    catalog_read_end(&txn);
    return is_found;
}

static unsigned check_at(unsigned level, const struct waiting_row *row, bool is_forward_only)
{
    bool has_level = bytes_starts_with(text_of(row->before), BYTES_LITERAL("level "));
    struct story *story = has_level ? story_tell(NULL, row->before) : story_open(level, "", "");
    struct story_answer answer = {""};
    struct promotion first, last;
    struct release_result open, end;
    char name[STORY_TEXT_MAX];

    story_play(story, has_level ? "" : row->before);
    shop_user(&story->fixture, "ann", "test/**", ACTION_APPROVE);
    story->settings = REVIEW;
    story->is_forward_only = is_forward_only;
    story_play(story, story->is_open ? "" : "=close");
    open = story_request(story, row->rollback);
    first = shop_load(&story->fixture, open.name);
    play_approved(story, row->meanwhile);
    end = release_commit(&story->fixture, open);
    if (shop_state(&story->fixture, open.name) == PROMOTION_OPEN) {
        end = approve(story, open);
    }
    last = shop_load(&story->fixture, open.name);
    if (last.state == PROMOTION_COMMITTED) {
        story_say(&answer, digest_equal(&first.plan_hash, &last.plan_hash) ? "same" : "new");
    } else {
        story_say(&answer, last.state == PROMOTION_OPEN ? "blocked" : "closed");
    }
    if (row->text != NULL && level < LEVEL_12 && strstr(end.last.text, row->text) == NULL) {
        story_say(&answer, "(%s)", end.last.text);
    }
    say_stage(story, &answer);
    assert_int_equal(last.candidate.algorithm != 0, last.n_items > 0);
    if (last.state != PROMOTION_OPEN && has_lease(story, &first)) {
        story_say(&answer, "(a lease is left)");
    }
    snprintf(name, sizeof name, "%s, ?%s, %s", row->before, row->rollback, row->meanwhile);
    promotion_destroy(&first);
    promotion_destroy(&last);
    story_end(story);
    return story_compare(name, answer,
                         level >= LEVEL_12 && row->now != NULL ? row->now : row->answer);
}

static unsigned check_waiting(const struct waiting_row *row, bool is_forward_only)
{
    bool happens_now = row->now == NULL || row->now[0] != '\0';

    return check_at(LEVEL_11, row, is_forward_only) +
           (happens_now && !is_forward_only ? check_at(LEVEL_12, row, false) : 0);
}

static const struct waiting_row waiting_rows[] = {
    /* Backports and other services. */
    {TWO, "<1", "1.4.1", "same | 1.4.0 *1.4.1 -1.5.0 stable=1.4.0",
     .now = "new | 1.4.0 *1.4.1 -1.5.0 stable=1.4.0"},
    {PLAIN, "<1", "1.4.1", "same | *1.4.1 -1.5.0", .now = "new | 1.4.0 *1.4.1 -1.5.0"},
    {TWO, "<<1", "1.4.1", "same | 1.4.0 *1.4.1 -1.5.0 stable=1.4.0",
     .now = "new | 1.4.0 *1.4.1 -1.5.0 stable=1.4.0"},
    {TWO, "<-1", "1.4.1", "same | *1.4.1 @1.4.0 -1.5.0 stable=1.4.0",
     .now = "new | 1.4.0 *1.4.1 -1.5.0 stable=1.4.0"},
    {TWO, "<*1", "api:3.0.0", "same | *1.4.0 -1.5.0 stable=1.4.0 | *3.0.0"},
    {"2.0.0, 1.9.1", "-1.9.1", "2.0.1", "same | *2.0.1 -1.9.1"},
    /* Fixes. */
    {TWO, "<1", "1.5.1+stable", "closed | *1.5.1 stable=1.5.1",
     "1.5.1 has replaced 1.5.0 in test/shop/web", .now = "new | @1.4.0 *1.5.1 -1.5.0 stable=1.5.1"},
    {TWO, "<<1", "1.5.1+stable", "closed | *1.5.1 stable=1.5.1", "1.5.1 has replaced 1.5.0",
     .now = "new | @1.4.0 *1.5.1 -1.5.0 stable=1.5.1"},
    {TWO, "<-1", "1.5.1+stable", "closed | *1.5.1 stable=1.5.1", "1.5.1 has replaced 1.5.0",
     .now = "new | *1.5.1 -1.5.0 stable=1.5.1"},
    {PLAIN, "<1", "1.5.1, 1.4.1", "closed | *1.5.1 @1.4.1", "1.5.1 has replaced 1.5.0",
     .now = "same | @1.4.0 *1.5.1 1.4.1 -1.5.0"},
    {"0aaaaaa, 1bbbbbb", "<1", "2cccccc", "closed | *2cccccc", "2cccccc has replaced 1bbbbbb",
     .now = "same | @0aaaaaa *2cccccc -1bbbbbb"},
    {TWO, "<1", "1.5.1", "same | 1.4.0 *1.5.1 -1.5.0 stable=1.4.0",
     .now = "same | @1.4.0 *1.5.1 -1.5.0 stable=1.4.0"},
    {"1.4.0+stable+edge, 1.5.0+stable+edge", "<1", "1.5.1+edge",
     "new | 1.4.0 *1.5.1 -1.5.0 stable=1.4.0", .now = "new | @1.4.0 *1.5.1 -1.5.0 stable=1.4.0"},
    {"1.4.0&1.4.0-alpine, 1.5.0&1.5.0-alpine", "<1", "1.5.1",
     "new | @1.4.0-alpine *1.5.1 -1.5.0 -1.5.0-alpine",
     .now = "same | 1.4.0-alpine @1.4.0 *1.5.1 -1.5.0 -1.5.0-alpine"},
    {"1.4.0&1.4.0-alpine, 1.5.0&1.5.0-alpine", "<1", "1.5.1-alpine",
     "new | @1.4.0 *1.5.1-alpine -1.5.0 -1.5.0-alpine",
     .now = "same | 1.4.0-alpine *1.4.0 1.5.1-alpine -1.5.0 -1.5.0-alpine"},
    {"2.0.0, 1.9.1", "-1.9.1", "1.9.2", "same | *2.0.0 @1.9.2 -1.9.1"},
    {"2.0.0, 1.9.1+old", "-1.9.1/1.9.1+old", "1.9.2+old", "new | *2.0.0 @1.9.2 -1.9.1"},
    /* Sets. */
    {SETS, "<*1", "api:a3/2.1.1+stable", "new | *1.4.0 -1.5.0 stable=1.4.0 | *a3 stable=a3",
     .now = "new | *1.4.0 -1.5.0 stable=1.4.0 | @a1 *a3 -a2 stable=a3"},
    {SETS_ZOO, "<*1", "zoo:a3/2.1.1+stable", "new | *1.4.0 -1.5.0 stable=1.4.0 | *a3 stable=a3",
     .now = "new | *1.4.0 -1.5.0 stable=1.4.0 | @a1 *a3 -a2 stable=a3"},
    {SETS, "<*1", "api:a3/2.1.1+stable, 1.5.1+stable",
     "closed | *1.5.1 stable=1.5.1 | *a3 stable=a3", "has replaced",
     .now = "new | @1.4.0 *1.5.1 -1.5.0 stable=1.5.1 | @a1 *a3 -a2 stable=a3"},
    {SETS, "<*1", "api:a3/2.1.1+stable&1.5.0/1.5.1+stable",
     "closed | *1.5.0 stable=1.5.0 | *a3 stable=a3", "2.1.1 has replaced",
     .now = "new | @1.4.0 *1.5.0 stable=1.5.0 | @a1 *a3 -a2 stable=a3"},
    {SETS_ZOO, "<*1", "zoo:a3/2.1.1+stable&1.5.0/1.5.1+stable",
     "closed | *1.5.0 stable=1.5.0 | *a3 stable=a3", "2.1.1 has replaced",
     .now = "new | @1.4.0 *1.5.0 stable=1.5.0 | @a1 *a3 -a2 stable=a3"},
    {SETS, "<*1", "1.5.0/1.5.1, api:a3/2.1.1+stable",
     "new | *1.4.0 -1.5.0 stable=1.4.0 | *a3 stable=a3",
     .now = "new | @1.4.0 *1.5.0 stable=1.4.0 | @a1 *a3 -a2 stable=a3"},
    {"1.4.0, api:a1/2.0.0&1.5.0", "<*1", "1.5.1", "new | *1.5.1 | -a1",
     .now = "same | @1.4.0 *1.5.1 -1.5.0 | -a1"},
    {"1.4.0, api:a1/2.0.0&1.5.0", "<*1", "api:a0/1.0.0", "same | *1.4.0 -1.5.0 | *a0 -a1",
     .now = "new | *1.4.0 -1.5.0 | *a0 -a1"},
    {"api:a1/2.0.0&1.4.0&1.4.0-slim, api:a2/2.1.0&1.5.0&1.5.0-slim", "<*1",
     "api:a3/2.1.1&1.5.0/1.5.1&1.5.0-slim/1.5.1-slim", "closed | *1.5.0 1.5.0-slim | *a3",
     .now = "new | 1.4.0-slim @1.4.0 *1.5.0 1.5.0-slim | @a1 *a3 -a2"},
    /* The bad image, or the good one, gets another tag. */
    {TWO, "<1", "1.5.0/1.5.1+stable", "new | *1.4.0 -1.5.0 stable=1.4.0",
     .now = "new | @1.4.0 *1.5.0 stable=1.5.0"},
    {"1.4.0+stable, 1.5.0", "<1", "1.5.0/stable", "new | *1.4.0 -1.5.0 stable=1.4.0"},
    {"1.3.0+stable, 1.4.0, 1.5.0", "<2", "1.5.0/stable", "new | 1.3.0 *1.4.0 -1.5.0 stable=1.3.0"},
    {"1.4.0, 1.3.0+stable, 1.5.0", "<2", "1.5.0/stable", "new | *1.4.0 1.3.0 -1.5.0 stable=1.3.0"},
    {PLAIN, "<1", "1.5.0/stable", "new | *1.4.0 -1.5.0 stable=1.5.0",
     .now = "new | *1.4.0 -1.5.0 stable=1.4.0"},
    {TWO, "<1", "1.4.0/1.6.0", "same | *1.4.0 -1.5.0 stable=1.4.0"},
    {PLAIN, "<1", "1.4.0/1.4.1", "new | *1.4.0 -1.5.0", .now = "same | *1.4.0 -1.5.0"},
    {"api:a1/2.0.0&1.4.0+stable, api:a2/2.1.0&1.5.0", "<*1", "1.5.0/stable",
     "new | *1.4.0 -1.5.0 stable=1.4.0 | *a1 -a2"},
    {"zoo:a1/2.0.0+stable&1.4.0+stable, zoo:a2/2.1.0&1.5.0", "<*1", "zoo:a2/stable&1.5.0/stable",
     "new | *1.4.0 -1.5.0 stable=1.4.0 | *a1 -a2 stable=a1"},
    /* The rollback of a retag. */
    {"1.0.0, 1.0.0/1.1.0", "<1", "0.9.1", "same | *1.0.0 0.9.1"},
    {"1.0.0, 1.0.0/1.1.0", "<1", "1.2.0", "closed | *1.2.0", "1.2.0 has replaced",
     .now = "same | @1.0.0 *1.2.0"},
    {"1.0.0, 1.0.0/1.1.0", "<<1", "1.0.0/1.2.0", "closed | *1.0.0", "changed or undone",
     .now = "same | *1.0.0"},
    {"api:a1/2.0.0&1.4.0, api:a1/2.1.0&1.5.0", "<*1", "1.4.1", "same | *1.4.1 -1.5.0 | *a1",
     .now = "new | 1.4.0 *1.4.1 -1.5.0 | *a1"},
    /* Other rollbacks and withdrawals. */
    {"2.0.0, " TWO, "<2", "-1.5.0", "new | *2.0.0 @1.4.0 -1.5.0 stable=1.4.0"},
    {TWO, "<<1", "<@1.5.0", "new | *1.4.0 -1.5.0 stable=1.4.0"},
    {PLAIN, "<1", "<@1.5.0", "closed | *1.4.0 -1.5.0", .now = "same | *1.4.0 -1.5.0"},
    {PLAIN ", 1.6.0", "<2", "<1", "closed | *1.4.0 -1.5.0 -1.6.0",
     .now = "blocked | *1.4.0 -1.5.0 -1.6.0"},
    {TWO, "<1", "<@1.5.0", "closed | *1.4.0 -1.5.0 stable=1.4.0", "has withdrawn 1.5.0",
     .now = "new | *1.4.0 -1.5.0 stable=1.4.0"},
    {"2.0.0, 1.9.1", "-1.9.1", "-1.9.1", "closed | *2.0.0 -1.9.1", "has withdrawn 1.9.1"},
    {TWO ", 1.6.0+stable", "<1", "<2", "new | *1.4.0 -1.5.0 -1.6.0 stable=1.4.0"},
    {TWO ", 1.6.0+stable", "<2", "<1", "closed | *1.4.0 -1.5.0 -1.6.0 stable=1.4.0",
     "has withdrawn 1.6.0", .now = "blocked | *1.4.0 -1.5.0 -1.6.0 stable=1.4.0"},
    {TWO, "<1", "-1.4.0", "blocked | *1.5.0 -1.4.0 stable=1.5.0",
     "has withdrawn since the request"},
    {PLAIN, "<1", "-1.4.0", "blocked | *1.5.0 -1.4.0", "has withdrawn since the request"},
    {SETS, "<*1", "-1.4.0", "blocked | *1.5.0 -1.4.0 stable=1.5.0 | *a2 stable=a2",
     "has withdrawn since the request"},
    {"api:1.4.0&1.4.0, api:1.5.0&1.5.0", "<*1", "api:1.5.1", "new | *1.4.0 -1.5.0 | *1.5.1",
     .now = "same | *1.4.0 -1.5.0 | @1.4.0 *1.5.1 -1.5.0"},
    {"2.0.0, 1.9.1", "-1.9.1", "-2.0.0", "blocked | *1.9.1 -2.0.0", "without a current release",
     ""},
    {"2.0.0, 1.9.1", "<1", "-2.0.0", "blocked | *1.9.1 -2.0.0", "without a current release", ""},
};

static void test_waiting__stays_open_while_a_bad_release_is_current(void **)
{
    unsigned n_wrong = 0;

    for (size_t i = 0; i < COUNT(waiting_rows); i++) {
        n_wrong += check_waiting(&waiting_rows[i], false) + check_waiting(&waiting_rows[i], true);
    }
    assert_int_equal(n_wrong, 0);
}

static void test_waiting__follows_pushes_and_upgrades(void **)
{
    static const struct waiting_row rows[] = {
        {"=open, " TWO, "<1", "^1.4.1", "same | *1.4.1 @1.4.0 -1.5.0 stable=1.4.0",
         .now = "new | *1.4.1 @1.4.0 -1.5.0 stable=1.4.0"},
        {"=open, " TWO, "<1", "^1.5.1+stable", "closed | *1.5.1 stable=1.5.1",
         "1.5.1 has replaced 1.5.0", .now = "new | *1.5.1 -1.5.0 stable=1.5.1"},
        {"level 10: " TWO, "<1", "1.4.1", "closed | *1.5.0 @1.4.1 stable=1.5.0",
         "after this was planned", ""},
        {"level 10: " TWO, "<1", "1.4.1, =level11", "same | 1.4.0 *1.4.1 -1.5.0 stable=1.4.0"},
        {TWO ", <1", "<2", "=forward, 1.3.1", "blocked | *1.4.0 @1.3.1 -1.5.0 stable=1.4.0",
         "forward_only", .now = "new | *1.5.0 1.3.1 stable=1.5.0"},
    };
    unsigned n_wrong = 0;

    for (size_t i = 0; i < COUNT(rows); i++) {
        n_wrong += check_waiting(&rows[i], false);
    }
    assert_int_equal(n_wrong, 0);
}

/* The user is still there, and must see the new preview. */
static void test_request__with_an_outdated_preview_is_superseded(void **)
{
    static const char *const after_request[] = {"", "api:a3/2.1.1"};

    for (size_t i = 0; i < COUNT(after_request); i++) {
        struct story *story = story_tell(NULL, SETS);
        struct promotion_request_item items[] = {
            {.source = text_of("test/shop/api"), .root = *story_image(story, "a1")},
            {.source = release_repository("test"), .root = *story_image(story, "1.4.0")}};
        struct promotion_request request = {
            .kind = KIND_ROLLBACK, .items = items, .n_items = 2, .rollback.revision = 1};
        struct release_result open;
        struct promotion closed;

        request.rollback.preview_index = story->fixture.index;
        story_play(story, "1.3.1");
        open = release_send(&story->fixture, "test", &request);
        story_play(story, after_request[i]);
        assert_string_equal(release_commit(&story->fixture, open).last.code, "RELEASE_CHANGED");
        closed = shop_load(&story->fixture, open.name);
        assert_int_equal(closed.state, PROMOTION_SUPERSEDED);
        assert_int_equal(closed.n_items, 4); /* The plan has added those that get "stable". */
        assert_false(has_lease(story, &closed));
        promotion_destroy(&closed);
        story_end(story);
    }
}

/* --- the order -------------------------------------------------------------------------------- */

static void test_order__a_ready_rollback_goes_first(void **)
{
    /* The history, two requests, and what the commits of the first and the second answer. */
    static const char *const rows[][4] = {
        {TWO, "1.6.0+stable", "<1", "NOT_FIRST ok"},
        {TWO, "1.4.1", "<1", "NOT_FIRST ok"},
        {PLAIN, "api:2.0.0&1.6.0", "<1", "NOT_FIRST ok"},
        {PLAIN, "1.6.0&zoo:2.0.0", "<1", "NOT_FIRST ok"},
        {"2.0.0, 1.9.1", "2.0.1", "-1.9.1", "NOT_FIRST ok"},
        {SETS_ZOO, "zoo:a3/2.2.0", "<*1", "NOT_FIRST ok"},
        {PLAIN, "api:2.0.0", "<1", "ok ok"},
        {"3.0.0, 2.0.0, 1.9.1", "-2.0.0", "-1.9.1", "ok ok"},
        {"level 10: " TWO, "1.4.1", "<1", "ok RELEASE_CHANGED"},
    };
    /* The same, but the second is tried first. */
    static const char *const reversed[][4] = {
        {PLAIN, "<1", "1.6.0", "NOT_FIRST ok"},
        {"2.0.0, 1.9.1", "-1.9.1", "2.0.1", "NOT_FIRST ok"},
        {"3.0.0, 2.0.0, 1.9.1", "-2.0.0", "-1.9.1", "NOT_FIRST ok"},
    };
    unsigned n_wrong = 0;

    for (size_t i = 0; i < COUNT(rows) + COUNT(reversed); i++) {
        bool is_reversed = i >= COUNT(rows);
        const char *const *row = is_reversed ? reversed[i - COUNT(rows)] : rows[i];
        struct story *story = story_tell(NULL, row[0]);
        struct story_answer answer = {""};
        struct release_result open[2];

        open[is_reversed] = story_request(story, row[1]);
        open[!is_reversed] = story_request(story, row[2]);
        for (size_t k = 0; k < 2; k++) {
            const struct release_result end = release_commit(&story->fixture, open[k]);

            story_say(&answer, "%s", end.is_committed ? "ok" : end.last.code);
        }
        n_wrong += story_compare(row[1], answer, row[3]);
        story_end(story);
    }
    assert_int_equal(n_wrong, 0);
}

/* --- claims ----------------------------------------------------------------------------------- */

#define CANARY TWO ", 1.6.0+canary"

static void test_claim__only_restores(void **)
{
    static const struct claim {
        const char *steps, *image, *tags;
        uint64_t revision;
        bool is_accepted;
        enum promotion_kind kind;
        bool is_conflict; /* Other refusals are ERROR_INVALID. */
    } rows[] = {
        {CANARY, "1.4.0", "stable", 0, true, KIND_ROLLBACK},
        {CANARY, "1.4.0", "stable", 1, true, KIND_ROLLBACK},
        {CANARY, "1.4.0", "", 1, true, KIND_ROLLBACK},
        {CANARY, "1.4.0", "stable", 2, false, KIND_ROLLBACK},
        {CANARY, "1.4.0", "9.9.9+stable", 0, false, KIND_ROLLBACK},
        {CANARY, "1.4.0", "stable+zulu", 0, false, KIND_ROLLBACK},
        {CANARY, "1.6.0", "stable", 0, false, KIND_ROLLBACK},
        {CANARY, "1.6.0", "", 1, false, KIND_ROLLBACK, true},
        {CANARY, "1.4.0", "", 0, false, KIND_ROLLBACK},
        {"!1.4.0+stable, =import, 1.5.0+stable", "1.4.0", "stable", 1, true, KIND_ROLLBACK},
        {"1.4.0, ^1.4.0/stable, 1.5.0+stable", "1.4.0", "stable", 0, true, KIND_ROLLBACK},
        {"^1.4.0+stable, 1.5.0+stable", "1.4.0", "stable", 0, false, KIND_ROLLBACK},
        {"=open, " PLAIN, "1.4.0", "", 1, true, KIND_ROLLBACK},
        {"level 10: " CANARY, "1.4.0", "9.9.9", 0, true, KIND_ROLLBACK},
        {TWO, "1.4.0", "", 0, true, KIND_SYNC},
        {TWO, "1.4.0", "stable", 0, false, KIND_SYNC},
        {TWO, "1.6.0", "", 0, false, KIND_SYNC},
    };

    for (const struct claim *row = rows; row < rows + COUNT(rows); row++) {
        struct story *story = story_tell(NULL, row->steps);
        struct promotion_request_item item = {
            .source = release_repository(row->kind == KIND_SYNC ? "dev" : "test"),
            .root = *story_image(story, row->image)};
        struct promotion_request request = {
            .kind = row->kind, .items = &item, .n_items = 1, .rollback.revision = row->revision};
        struct release_result result;

        release_split_tags(row->tags, &item);
        result = release_commit(&story->fixture, release_send(&story->fixture, "test", &request));
        if (row->is_accepted
                ? !result.is_committed
                : result.last.error != (row->is_conflict ? ERROR_CONFLICT : ERROR_INVALID)) {
            fail_msg("row %td: error %d, \"%s\"", row - rows, result.last.error, result.last.text);
        }
        story_end(story);
    }
}

static void test_sync__does_not_bring_back_a_withdrawn_release(void **)
{
    struct story *story = story_tell(NULL, TWO ", <1");
    struct promotion_request_item item = {.source = release_repository("dev"),
                                          .root = *story_image(story, "1.5.0")};
    struct promotion_request sync = {.kind = KIND_SYNC, .items = &item, .n_items = 1};
    struct story_answer answer = {""};

    assert_true(
        release_commit(&story->fixture, release_send(&story->fixture, "test", &sync)).is_committed);
    say_stage(story, &answer);
    assert_string_equal(answer.text, "| *1.4.0 -1.5.0 stable=1.4.0");
    story_end(story);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_waiting__stays_open_while_a_bad_release_is_current),
        cmocka_unit_test(test_waiting__follows_pushes_and_upgrades),
        cmocka_unit_test(test_request__with_an_outdated_preview_is_superseded),
        cmocka_unit_test(test_order__a_ready_rollback_goes_first),
        cmocka_unit_test(test_claim__only_restores),
        cmocka_unit_test(test_sync__does_not_bring_back_a_withdrawn_release),
    };

    return cmocka_run_group_tests_name("promotion/rollback_waiting", tests, NULL, NULL);
}
