#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/lifecycle/watch.h"
#include "promotion/record/promotion.h"
#include "promotion/record/scan_excerpts.h"
#include "promotion/record/statuses.h"
#include "store/catalog/access/users.h"
#include "store/catalog/changes.h"
#include "store/catalog/command.h"
#include "tests/lib/registry_scan_fixture.h"
#include "tests/lib/set_fixture.h"

/* Promotions are looked at when something that they depend on changed, and not else. */

constexpr int DUE_MAX = 256;

struct turned {
    size_t evaluations, due, unverified, work;
    char waits[128]; /* "GATE MS;" for each wait that was reported. */
    char first[PROMOTION_ID_SIZE + 1];
    uint64_t next_ms;
};

static void note_wait(void *data, const char *gate, uint64_t ms)
{
    struct turned *turned = data;
    size_t used = strlen(turned->waits);

    snprintf(turned->waits + used, sizeof turned->waits - used, "%s %u;", gate, (unsigned)ms);
}

/* One turn, at the time of the fixture's clock. */
static struct turned limited_turn(struct catalog_fixture *fixture, struct promotion_watch *watch,
                                  uint64_t spacing_ms, size_t evaluations_max)
{
    static char due[DUE_MAX][PROMOTION_ID_SIZE + 1], unverified[DUE_MAX][PROMOTION_ID_SIZE + 1];
    char work[1][PROMOTION_ID_SIZE + 1];
    struct turned out = {.waits = ""};
    struct watch_turn turn = {.now_ms = fixture->time_ms,
                              .evaluations_max = evaluations_max,
                              .spacing_ms = spacing_ms,
                              .due = due,
                              .due_max = DUE_MAX,
                              .unverified = unverified,
                              .work = work,
                              .work_max = 1,
                              .waited = note_wait,
                              .data = &out};
    uint64_t before = promotion_watch_evaluations(watch);

    promotion_watch_turn(watch, &turn);
    out.evaluations = promotion_watch_evaluations(watch) - before;
    out.due = turn.n_due;
    out.unverified = turn.n_unverified;
    out.work = turn.n_work;
    out.next_ms = turn.next_ms;
    if (turn.n_due > 0) {
        snprintf(out.first, sizeof out.first, "%s", due[0]);
    }
    return out;
}

static struct turned spaced_turn(struct catalog_fixture *fixture, struct promotion_watch *watch,
                                 uint64_t spacing_ms)
{
    return limited_turn(fixture, watch, spacing_ms, SIZE_MAX);
}

static struct turned turn(struct catalog_fixture *fixture, struct promotion_watch *watch)
{
    return spaced_turn(fixture, watch, 0);
}

static void report(struct catalog_fixture *fixture, const struct digest *digest)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_status_put_in(&command, &id, text_of("ci"), BYTES_NONE, digest, text_of("e2e"),
                          STATUS_SUCCESS, text_of(""), text_of(""), 0);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

/* 30 promotions of 30 repositories wait: for a soak of an hour, and for people. */
constexpr int WAITING = 30;

static void open_many(struct catalog_fixture *fixture, struct digest images[WAITING])
{
    int i;

    for (i = 0; i < WAITING; i++) {
        char repository[64], source[64], id[16], other[16];

        snprintf(repository, sizeof repository, "dev/shop/web-%d", i);
        snprintf(source, sizeof source, "test/shop/web-%d", i);
        snprintf(id, sizeof id, "T%02d", i);
        snprintf(other, sizeof other, "W%02d", i);
        images[i] = fixture_image(fixture, repository, source, "1.0");
        assert_int_equal(shop_create(fixture, id, "test", repository, "1.0").status, OK);
        assert_int_equal(shop_commit(fixture, id).status, OK);
        assert_int_equal(shop_create(fixture, other, "prod", source, "1.0").status, OK);
    }
}

static void test_watch__looks_only_at_what_a_change_concerns(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct promotion_watch *watch = promotion_watch_open(fixture->catalog);
    struct digest images[WAITING], attached;

    open_many(fixture, images);
    assert_int_equal(turn(fixture, watch).evaluations, WAITING);
    assert_int_equal(turn(fixture, watch).evaluations, 0);
    (void)fixture_image(fixture, "dev/shop/other", "other", "1.0");
    (void)fixture_image(fixture, "elsewhere/web", "elsewhere", "1.0");
    assert_int_equal(turn(fixture, watch).evaluations, 0);
    fixture->time_ms += 10;
    (void)fixture_image(fixture, "elsewhere/web", "elsewhere", "1.0"); /* The same push again. */
    assert_int_equal(turn(fixture, watch).evaluations, 0);
    report(fixture, &images[7]);
    assert_int_equal(turn(fixture, watch).evaluations, 1);
    assert_int_equal(shop_attach(fixture, "dev/shop/web-7", "sbom", &images[7], &attached), OK);
    assert_int_equal(turn(fixture, watch).evaluations, 0);
    assert_int_equal(shop_pipeline(fixture, "shop", SHOP), OK);
    assert_int_equal(turn(fixture, watch).evaluations, 0);
    shop_user(fixture, "frank", "prod/**", ACTION_APPROVE);
    assert_int_equal(turn(fixture, watch).evaluations, WAITING);
    promotion_watch_close(watch);
}

static void test_watch__spaces_out_what_concerns_all_promotions(void **state)
{
    const uint64_t spacing_ms = 1000; /* Commands move the fixture's clock, too. */
    struct catalog_fixture *fixture = *state;
    struct promotion_watch *watch = promotion_watch_open(fixture->catalog);
    struct digest images[WAITING];
    struct turned turned;

    open_many(fixture, images);
    assert_int_equal(turn(fixture, watch).evaluations, WAITING);
    shop_user(fixture, "frank", "prod/**", ACTION_APPROVE);
    turned = spaced_turn(fixture, watch, spacing_ms);
    assert_int_equal(turned.evaluations, 1);
    assert_int_equal(turned.next_ms, fixture->time_ms + spacing_ms);
    /* A change of one promotion does not wait for its place. */
    report(fixture, &images[WAITING - 1]);
    assert_int_equal(spaced_turn(fixture, watch, spacing_ms).evaluations, 1);
    /* Another general change keeps the places, and adds the two that were evaluated already. */
    shop_user(fixture, "grace", "prod/**", ACTION_APPROVE);
    turned = spaced_turn(fixture, watch, spacing_ms);
    assert_int_equal(turned.evaluations, 0);
    for (size_t i = 0; i < WAITING; i++) {
        assert_true(turned.next_ms <= fixture->time_ms + 2 * spacing_ms);
        fixture->time_ms = turned.next_ms;
        turned = spaced_turn(fixture, watch, spacing_ms);
        assert_int_equal(turned.evaluations, 1);
    }
    promotion_watch_close(watch);
}

static void test_watch__reaches_the_last_promotion_while_the_first_ones_keep_changing(void **state)
{
    const size_t per_turn = WAITING / 3;
    struct catalog_fixture *fixture = *state;
    struct promotion_watch *watch = promotion_watch_open(fixture->catalog);
    struct digest images[WAITING];

    open_many(fixture, images);
    for (int round = 0; round < 3; round++) {
        assert_int_equal(limited_turn(fixture, watch, 0, per_turn).evaluations, per_turn);
        for (size_t i = 0; i < per_turn; i++) {
            report(fixture, &images[i]);
        }
    }
    assert_int_equal(turn(fixture, watch).evaluations, per_turn); /* Only the changed ones. */
    promotion_watch_close(watch);
}

/* Gates say when they will pass; what says nothing is looked at once in a while all the same. */
static void test_watch__wakes_up_when_a_gate_said_so(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct promotion_watch *watch = promotion_watch_open(fixture->catalog);
    struct digest images[WAITING];
    struct turned turned;

    open_many(fixture, images);
    turned = turn(fixture, watch);
    assert_int_equal(turned.next_ms, fixture->time_ms + WATCH_PERIOD_MS);
    fixture->time_ms += WATCH_PERIOD_MS - 1;
    assert_int_equal(turn(fixture, watch).evaluations, 0);
    fixture->time_ms++;
    assert_int_equal(turn(fixture, watch).evaluations, WAITING);
    /* The soak of the first is over before the minute is. */
    fixture->time_ms += HOUR_MS - 2 * WATCH_PERIOD_MS;
    turned = turn(fixture, watch);
    assert_true(turned.next_ms < fixture->time_ms + WATCH_PERIOD_MS);
    fixture->time_ms = turned.next_ms;
    turned = turn(fixture, watch);
    assert_int_equal(turned.evaluations, 1);
    assert_int_equal(turned.due, 0); /* People are missing yet. */
    promotion_watch_close(watch);
}

static void test_watch__leaves_a_decision_to_who_made_it_for_a_moment(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct promotion_watch *watch = promotion_watch_open(fixture->catalog);
    struct digest images[WAITING];
    struct turned turned;

    open_many(fixture, images);
    fixture->time_ms += HOUR_MS;
    (void)turn(fixture, watch);
    assert_int_equal(shop_decide(fixture, "bob", "W03", true).status, OK);
    assert_int_equal(shop_decide(fixture, "carol", "W03", true).status, OK);
    turned = turn(fixture, watch);
    assert_int_equal(turned.evaluations, 0);
    assert_int_equal(turned.next_ms, fixture->time_ms + WATCH_HEAD_START_MS);
    fixture->time_ms = turned.next_ms;
    turned = turn(fixture, watch);
    assert_int_equal(turned.evaluations, 1);
    assert_int_equal(turned.due, 1);
    assert_string_equal(turned.first + PROMOTION_ID_SIZE - 3, "W03");
    /* Tried without success: not at once again, but again. */
    assert_int_equal(turn(fixture, watch).due, 0);
    fixture->time_ms += WATCH_TRY_AGAIN_MS;
    assert_int_equal(turn(fixture, watch).due, 1);
    assert_int_equal(shop_commit(fixture, "W03").status, OK);
    fixture->time_ms += WATCH_TRY_AGAIN_MS;
    assert_int_equal(turn(fixture, watch).due, 0);
    promotion_watch_close(watch);
}

/* What was attached late makes it be planned again; a target's tag that moves ends it. */
static void test_watch__finds_what_changed_in_its_repositories(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct promotion_watch *watch = promotion_watch_open(fixture->catalog);
    struct digest images[WAITING], attached;
    struct turned turned;

    open_many(fixture, images);
    (void)turn(fixture, watch);
    assert_int_equal(shop_attach(fixture, "dev/shop/web-5", "sbom", &images[5], &attached), OK);
    assert_int_equal(shop_create(fixture, "X", "test", "dev/shop/web-5", "1.0").status, OK);
    assert_int_equal(shop_commit(fixture, "X").status, OK);
    turned = turn(fixture, watch);
    assert_int_equal(turned.evaluations, 1);
    assert_int_equal(turned.due, 1);
    assert_string_equal(turned.first + PROMOTION_ID_SIZE - 3, "W05");
    promotion_watch_close(watch);
}

#define PEOPLE "{\"id\":\"people\",\"type\":\"approvals\",\"rules\":[{\"min\":1}]}"
#define SOAK   "{\"id\":\"soak\",\"type\":\"soak\",\"min\":\"1h\"}"

/* Promotion A waits at these gates, with an image of api and an index of web. The watch has
 * evaluated it once. */
static struct promotion_watch *watch_set(struct catalog_fixture *fixture, const char *gates)
{
    struct promotion_watch *watch = promotion_watch_open(fixture->catalog);
    struct digest amd, arm;

    guard(fixture, gates);
    (void)fixture_image(fixture, "dev/shop/api", "api", "1.0");
    (void)runnable_index(fixture, "dev/shop/web", &amd, &arm);
    set_request(fixture, "A", "dev", "prod", "1.0");
    assert_int_equal(turn(fixture, watch).evaluations, 1);
    return watch;
}

static void test_watch__wakes_up_for_each_image_and_platform_of_a_set(void **state)
{
    struct catalog_fixture *fixture = *state;
    const struct digest index = digest_of_text("index"), arm = digest_of_text("arm"),
                        other = runnable_image(fixture, "dev/shop/other", "other", "1.0");
    struct promotion_watch *watch;

    scanner_cover(fixture, "**");
    watch = watch_set(fixture, PEOPLE);
    report(fixture, &index);
    assert_int_equal(turn(fixture, watch).evaluations, 1);
    scanner_find(fixture, &other, HIGH(""));
    assert_int_equal(turn(fixture, watch).evaluations, 0);
    scanner_find(fixture, &arm, HIGH(""));
    assert_int_equal(turn(fixture, watch).evaluations, 1);
    promotion_watch_close(watch);
}

static void test_watch__wakes_up_for_excerpts_only_while_one_is_awaited(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct promotion_watch *watch = promotion_watch_open(fixture->catalog);
    struct digest image = runnable_image(fixture, "dev/shop/web", "web", "1.0");
    struct buffer command = fixture_command();
    struct command_id id;

    scanner_cover(fixture, "**");
    assert_int_equal(
        evidence_guard(fixture, SCANNER_KEYS, GATE("vulnerabilities", ",\"max\":{\"high\":0}")),
        OK);
    assert_int_equal(shop_create(fixture, "A", "prod", "dev/shop/web", "1.0").status, OK);
    scanner_find(fixture, &image, HIGH("\"CVE-1 a\""));
    assert_int_equal(turn(fixture, watch).evaluations, 1);
    ASSERT_GATE(fixture, GATE_FAIL, "VULNERABILITY_THRESHOLD"); /* This records the excerpt. */
    assert_int_equal(turn(fixture, watch).evaluations, 1);
    id = fixture_id(fixture);
    command_excerpt_record(&command, &id, text_of("caisson"), &image, &image, text_of("other"));
    assert_int_equal(fixture_apply(fixture, &command), OK);
    assert_int_equal(turn(fixture, watch).evaluations, 0);
    promotion_watch_close(watch);
}

static void test_watch__has_room_for_all_platforms_of_the_last_image(void **state)
{
    enum { PLATFORMS = 64 };
    struct catalog_fixture *fixture = *state;
    struct promotion_watch *watch = promotion_watch_open(fixture->catalog);
    struct manifest_put put = fixture_put_of("dev/shop/web", "index");
    struct reference platforms[PLATFORMS];
    const struct bytes tag = text_of("1.0");

    scanner_cover(fixture, "**");
    guard(fixture, PEOPLE);
    for (size_t i = 0; i < PLATFORMS; i++) {
        char name[16];

        snprintf(name, sizeof name, "%zu", i);
        platforms[i] = (struct reference){
            REFERENCE_MANIFEST, runnable_image(fixture, "dev/shop/web", name, NULL), strlen(name)};
    }
    put.media_type = text_of(INDEX_TYPE);
    put.references = platforms;
    put.n_references = PLATFORMS;
    put.tags = &tag;
    put.n_tags = 1;
    assert_int_equal(fixture_put(fixture, &put), OK);
    (void)fixture_image(fixture, "dev/shop/api", "api", "1.0");
    set_request(fixture, "A", "dev", "prod", "1.0");
    assert_int_equal(turn(fixture, watch).evaluations, 1);
    for (size_t i = 0; i < PLATFORMS; i++) {
        scanner_find(fixture, &platforms[i].digest, HIGH(""));
        assert_int_equal(turn(fixture, watch).evaluations, 1);
    }
    promotion_watch_close(watch);
}

static void set_copy(struct catalog_fixture *fixture, const char *content, bool is_present)
{
    const struct digest digest = digest_of_text(content);
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_blob_holders(&command, &id, 2, &digest, 1, is_present, fixture->time_ms);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static void test_watch__wakes_up_for_copies_only_while_it_waits_for_them(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct promotion_watch *watch = watch_set(fixture, PEOPLE);

    set_copy(fixture, "layer", false);
    assert_int_equal(turn(fixture, watch).evaluations, 0);
    fixture->time_ms += WATCH_PERIOD_MS;
    assert_int_equal(turn(fixture, watch).evaluations, 1);
    set_copy(fixture, "layer", true);
    assert_int_equal(turn(fixture, watch).evaluations, 1);
    promotion_watch_close(watch);
}

static void test_watch__reports_the_time_at_each_gate_that_does_not_pass(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct promotion_watch *watch = watch_set(fixture, SOAK "," PEOPLE);
    struct turned turned;

    fixture->time_ms += WATCH_PERIOD_MS;
    turned = turn(fixture, watch);
    assert_string_equal(turned.waits, "shop/prod/soak 60000;shop/prod/people 60000;");
    /* Another leader has reported so long a pause. */
    fixture->time_ms += 2 * WATCH_PERIOD_MS + 1;
    turned = turn(fixture, watch);
    assert_string_equal(turned.waits, "");
    promotion_watch_close(watch);
}

static void test_watch__names_a_webhook_to_call_once_the_plan_is_stored(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct promotion_watch *watch =
        watch_set(fixture, GATE("webhook", ",\"url\":\"https://gates.example/\",\"secret\":\"s\""));
    const struct digest image = digest_of_text("api");
    struct digest attached;
    struct turned turned;

    fixture->time_ms += WATCH_WORK_MS;
    assert_int_equal(turn(fixture, watch).work, 1);
    assert_int_equal(shop_attach(fixture, "dev/shop/api", "sbom", &image, &attached), OK);
    turned = turn(fixture, watch);
    assert_int_equal(turned.due, 1);
    assert_int_equal(turned.work, 0);
    promotion_watch_close(watch);
}

static void test_watch__does_not_wait_for_a_clock_that_was_set_back(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct promotion_watch *watch;

    fixture->time_ms += 2 * HOUR_MS;
    watch = watch_set(fixture, PEOPLE);
    shop_user(fixture, "frank", "prod/**", ACTION_APPROVE);
    fixture->time_ms -= WATCH_PERIOD_MS / 2;
    assert_int_equal(turn(fixture, watch).evaluations, 1);
    fixture->time_ms -= HOUR_MS;
    assert_int_equal(turn(fixture, watch).evaluations, 1);
    promotion_watch_close(watch);
}

static void test_watch__leaves_the_only_request_to_its_requester_for_a_moment(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct promotion_watch *watch = promotion_watch_open(fixture->catalog);

    (void)turn(fixture, watch);
    (void)fixture_image(fixture, "dev/shop/web", "web", "1.0");
    assert_int_equal(shop_create(fixture, "A", "test", "dev/shop/web", "1.0").status, OK);
    shop_user(fixture, "frank", "prod/**", ACTION_APPROVE); /* It concerns all promotions. */
    assert_int_equal(turn(fixture, watch).due, 0);
    fixture->time_ms += WATCH_HEAD_START_MS;
    assert_int_equal(turn(fixture, watch).due, 1);
    promotion_watch_close(watch);
}

static void count_change(void *data, const struct change *)
{
    (*(size_t *)data)++;
}

static void test_changes__are_told_or_said_to_be_lost(void **state)
{
    struct catalog_fixture *fixture = *state;
    uint64_t cursor = 0, late, users, groups;
    size_t n = 0;
    int i;

    users = catalog_last_change(fixture->catalog, TABLE_USERS);
    groups = catalog_last_change(fixture->catalog, TABLE_GROUPS);
    assert_false(catalog_changes(fixture->catalog, &cursor, count_change, &n));
    assert_int_equal(n, 0);
    assert_true(catalog_changes(fixture->catalog, &cursor, count_change, &n));
    assert_int_equal(n, 0);
    late = cursor;
    shop_user(fixture, "frank", "prod/**", ACTION_APPROVE);
    assert_true(catalog_changes(fixture->catalog, &cursor, count_change, &n));
    assert_true(n > 0);
    assert_true(catalog_last_change(fixture->catalog, TABLE_USERS) > users);
    assert_int_equal(catalog_last_change(fixture->catalog, TABLE_GROUPS), groups);
    n = 0;
    for (i = 0; i < (int)CHANGES_KEPT + 1; i++) {
        shop_user(fixture, "frank", "prod/**", ACTION_APPROVE);
    }
    assert_false(catalog_changes(fixture->catalog, &late, count_change, &n));
    assert_int_equal(n, 0);
    assert_true(catalog_changes(fixture->catalog, &late, count_change, &n));
}

#define SHOP_TEST(name) cmocka_unit_test_setup_teardown(name, shop_setup, shop_teardown)

/* Evidence that arrives is named until somebody verified it; what was found wakes the promotion. */
static bool count_down(void *data)
{
    unsigned *left = data;

    return (*left)-- > 0;
}

static void test_watch__leaves_the_rest_to_the_next_turn_when_its_time_is_over(void **state)
{
    static char due[DUE_MAX][PROMOTION_ID_SIZE + 1], unverified[DUE_MAX][PROMOTION_ID_SIZE + 1];
    struct catalog_fixture *fixture = *state;
    struct promotion_watch *watch = promotion_watch_open(fixture->catalog);
    struct digest images[WAITING];
    uint64_t expected = 0;

    open_many(fixture, images);
    for (unsigned allowed = 0; allowed < 4; allowed++) {
        unsigned left = allowed;
        struct watch_turn timed = {.now_ms = fixture->time_ms,
                                   .evaluations_max = SIZE_MAX,
                                   .due = due,
                                   .due_max = DUE_MAX,
                                   .unverified = unverified,
                                   .has_time = count_down,
                                   .data = &left};

        promotion_watch_turn(watch, &timed);
        expected += 1 + allowed;
        assert_int_equal(promotion_watch_evaluations(watch), expected);
        assert_int_equal(timed.next_ms, timed.now_ms);
    }
    assert_int_equal(turn(fixture, watch).evaluations, WAITING - expected);
    promotion_watch_close(watch);
}

static void test_watch__names_evidence_that_nobody_verified(void **state)
{
    static const struct found signature = {"ci", "", "{}", 0};
    struct catalog_fixture *fixture = *state;
    struct promotion_watch *watch = promotion_watch_open(fixture->catalog);
    struct digest image = fixture_image(fixture, "dev/shop/web", "web", "1.0"), evidence, trust;

    assert_int_equal(evidence_guard(fixture, KEYS, "{\"id\":\"g\",\"type\":\"signature\"}"), OK);
    trust = evidence_trust(fixture);
    assert_int_equal(shop_create(fixture, "A", "prod", "dev/shop/web", "1.0").status, OK);
    assert_int_equal(turn(fixture, watch).unverified, 0);
    assert_int_equal(shop_attach(fixture, "dev/shop/web", "one", &image, &evidence), OK);
    assert_int_equal(turn(fixture, watch).unverified, 1);
    /* Not again at once, if it could not be read. */
    assert_int_equal(turn(fixture, watch).evaluations, 0);
    fixture->time_ms += WATCH_VERIFY_AGAIN_MS;
    assert_int_equal(turn(fixture, watch).unverified, 1);
    assert_int_equal(evidence_record(fixture, &image, &evidence, &trust, &signature), OK);
    assert_int_equal(turn(fixture, watch).evaluations, 1);
    assert_int_equal(turn(fixture, watch).unverified, 0);
    promotion_watch_close(watch);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SHOP_TEST(test_watch__looks_only_at_what_a_change_concerns),
        SHOP_TEST(test_watch__spaces_out_what_concerns_all_promotions),
        SHOP_TEST(test_watch__reaches_the_last_promotion_while_the_first_ones_keep_changing),
        SHOP_TEST(test_watch__wakes_up_when_a_gate_said_so),
        SHOP_TEST(test_watch__leaves_a_decision_to_who_made_it_for_a_moment),
        SHOP_TEST(test_watch__finds_what_changed_in_its_repositories),
        SHOP_TEST(test_watch__wakes_up_for_each_image_and_platform_of_a_set),
        SHOP_TEST(test_watch__wakes_up_for_excerpts_only_while_one_is_awaited),
        SHOP_TEST(test_watch__has_room_for_all_platforms_of_the_last_image),
        SHOP_TEST(test_watch__wakes_up_for_copies_only_while_it_waits_for_them),
        SHOP_TEST(test_watch__reports_the_time_at_each_gate_that_does_not_pass),
        SHOP_TEST(test_watch__names_a_webhook_to_call_once_the_plan_is_stored),
        SHOP_TEST(test_watch__does_not_wait_for_a_clock_that_was_set_back),
        SHOP_TEST(test_watch__leaves_the_only_request_to_its_requester_for_a_moment),
        SHOP_TEST(test_changes__are_told_or_said_to_be_lost),
        SHOP_TEST(test_watch__leaves_the_rest_to_the_next_turn_when_its_time_is_over),
        SHOP_TEST(test_watch__names_evidence_that_nobody_verified),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
