/* Which images wait for a scan, in which order, and what becomes of claims. */

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "node/scans/scheduler.h"
#include "promotion/scans/scan_wanted.h"
#include "store/catalog/content/content.h"
#include "store/catalog/content/leases.h"
#include "store/catalog/content/pulls.h"
#include "store/catalog/replay.h"
#include "store/catalog/scans/scan_commands.h"
#include "tests/lib/old_commands.h"
#include "tests/lib/registry_scan_fixture.h"

#define DEV   "dev/shop/web"
#define PROD  "prod/shop/web"
#define OTHER "other/web"

static struct catalog_fixture *fixture;
static struct catalog_txn txn;
static struct scheduler_view view;
static struct scan_scheduler *scheduler;
static struct buffer command;
static struct command_id id;
static struct scan_job jobs[SCAN_BATCH_MAX];
static uint64_t database_ms; /* When the worker's database was built. */
static const char *version;
static bool records_gaps;

#define APPLY(encoder, ...)                                                                        \
    (command = fixture_command(), id = fixture_id(fixture),                                        \
     encoder(&command, &id, text_of("ann"), __VA_ARGS__),                                          \
     assert_int_equal(fixture_apply(fixture, &command), OK))

/* --- helpers ---------------------------------------------------------------------------------- */

/* The scheduler with the catalog as it is now; valid until the next call. */
static const struct scheduler_view *now(void)
{
    if (view.txn != NULL) {
        catalog_read_end(&txn);
    }
    catalog_read(fixture->catalog, &txn);
    view = (struct scheduler_view){.txn = &txn, .now_ms = fixture->time_ms};
    assert_int_equal(catalog_scanner(&txn, text_of("trivy"), &view.scanner), OK);
    scheduler = scheduler != NULL ? scheduler : scan_scheduler_open(&view.scanner, view.now_ms);
    view.scheduler = scheduler;
    return &view;
}

/* Returns the number of steps. */
static size_t settle(void)
{
    size_t n = 0;

    for (now(); !scan_scheduler_is_settled(scheduler); n++) {
        scan_scheduler_survey(&view, 100);
    }
    return n;
}

static size_t take(const char *name)
{
    struct scan_greeting greeting = {text_of(name), text_of(version), BYTES_NONE, database_ms,
                                     .records_gaps = records_gaps};
    struct scan_worker *worker =
        scan_line_greet(&now()->scheduler->line, &greeting, fixture->time_ms);
    bool has_more;

    settle();
    return scan_scheduler_take(&view, worker, jobs, &has_more);
}

static void assert_next(const char *worker, const struct digest *digest)
{
    assert_int_equal(take(worker), 1);
    assert_true(digest_equal(jobs[0].image.digest, digest));
}

static const char *reason_of(const struct digest *digest)
{
    const struct line_entry *entry = scan_line_find(&scheduler->line, digest);

    return entry != NULL ? scan_reason_name(entry->reason) : "none";
}

static void hand_in(struct digest digest, bool is_former)
{
    static const uint64_t holders[] = {1, 2};
    const struct claim claim = {holders, 2, fixture->time_ms, BYTES_NONE};
    const struct scan_blob list = {digest_of_text("list"), 4, 0, claim};
    const struct scan_blob report = {digest_of_text("report"), 6, 0, claim};
    struct kept_result result = {.tool_version = text_of(version),
                                 .database_ms = database_ms,
                                 .fingerprint = text_of("clean"),
                                 .package_list = list.digest};
    char summary[100];

    snprintf(summary, sizeof summary, "{%s%s\"scanner\":\"trivy\"}",
             records_gaps ? "\"incomplete\":[]," : "", is_former ? "" : "\"report\":\"sha256:0\",");
    result.details = text_of(summary);
    now();
    APPLY(command_scan_list, &view.scanner, &digest, &list);
    APPLY(command_scan_stored, &view.scanner, &digest, &result, &report, BYTES_NONE);
    scan_scheduler_done(now(), &digest);
}

static void finish(struct digest digest)
{
    hand_in(digest, false);
}

static void lease(const char *repository, const struct digest *digest)
{
    APPLY(command_lease_put, &(struct lease){.repository = text_of(repository),
                                             .holder = text_of("eu"),
                                             .digest = *digest});
}

static void want(const struct digest *digest, uint64_t since_ms, uint64_t database_from_ms)
{
    scan_line_doubt(&now()->scheduler->line, SCAN_REASON_PROMOTION);
    if (digest != NULL) {
        scan_scheduler_want(&view, &(struct scan_wanted){.repository = text_of(DEV),
                                                         .digest = digest,
                                                         .platform = "",
                                                         .since_ms = since_ms,
                                                         .database_from_ms = database_from_ms});
    }
    scan_scheduler_end_unwanted(&view);
}

static int set_up_at(void **state, unsigned level)
{
    *state = fixture = memory_zero(sizeof *fixture);
    shop_open_at(fixture, level);
    scanner_cover(fixture, "**");
    database_ms = 1000;
    version = "1";
    records_gaps = false;
    return 0;
}

static int set_up(void **state)
{
    return set_up_at(state, SHOP_LEVEL_OWN);
}

static int set_up_before_upgrade(void **state)
{
    return set_up_at(state, LEVEL_11);
}

static int tear_down(void **state)
{
    now(); /* A test may have failed before its first. */
    catalog_read_end(&txn);
    view.txn = NULL;
    scan_scheduler_close(scheduler);
    scheduler = NULL;
    return shop_teardown(state);
}

/* --- tests ------------------------------------------------------------------------------------ */

/* While the pipeline has no such stage. */
static struct digest push_to_prod(void)
{
    assert_int_equal(shop_pipeline(fixture, "shop",
                                   "{\"pipeline\":\"shop\",\"stages\":[{\"name\":\"dev\","
                                   "\"repos\":\"dev/shop/*\",\"write\":\"open\"}]}"),
                     OK);
    return runnable_image(fixture, PROD, "prod", "1");
}

static void test_need__follows_use_and_only_use_brings_an_image_back(void **)
{
    struct digest prod = push_to_prod(), fresh;
    struct digest dev = runnable_image(fixture, DEV, "dev", "1");
    struct digest untagged = runnable_image(fixture, DEV, "untagged", NULL);
    struct digest leased = runnable_image(fixture, OTHER, "leased", NULL);
    struct digest pulled = runnable_image(fixture, OTHER, "pulled", "1");
    const struct digest *all[] = {&prod, &leased, &dev, &pulled, &untagged, &fresh};
    const char *first[] = {"production", "production", "stage", "pulled", "old", "new"};
    const char *again[] = {"production", "production", "stage", "pulled", "none", "none"};

    guard(fixture, "");
    fixture->time_ms += SCAN_NEW_MS;
    fresh = runnable_image(fixture, OTHER, "fresh", "2");
    lease(OTHER, &leased);
    APPLY(command_remote_used, fixture->time_ms, &(struct content_name){text_of(OTHER), pulled}, 1);
    assert_next("a", &fresh);
    for (size_t i = 0; i < 6; i++) {
        assert_string_equal(reason_of(all[i]), first[i]);
        finish(*all[i]);
    }
    assert_int_equal(take("a"), 0);
    database_ms++;
    assert_int_equal(take("a"), 2);
    for (size_t i = 0; i < 6; i++) {
        assert_string_equal(reason_of(all[i]), again[i]);
    }
    assert_int_not_equal(jobs[1].package_list.algorithm, 0);
    assert_true(bytes_equal_string(jobs[1].fingerprint, "clean"));
    version = "2";
    assert_int_equal(take("a"), 1);
    assert_int_equal(jobs[0].package_list.algorithm, 0);
    database_ms--;
    assert_int_equal(take("behind"), 0);
}

static void test_index__has_a_job_for_each_platform_that_runs(void **)
{
    struct digest amd, arm, index = runnable_index(fixture, OTHER, &amd, &arm);

    settle();
    assert_int_equal(scan_scheduler_totals(scheduler, fixture->time_ms).waiting, 2);
    assert_string_equal(scan_line_find(&scheduler->line, &arm)->platform, "linux/arm64");
    finish(amd);
    finish(arm);
    database_ms++;
    assert_int_equal(take("a"), 0);
    lease(OTHER, &index);
    scan_scheduler_review(now(), &index);
    assert_int_equal(take("a"), 2);
}

static void test_order__promotions_first_and_nothing_starves(void **)
{
    struct digest old = runnable_image(fixture, OTHER, "old", NULL), fresh[5];

    fixture->time_ms += SCAN_NEW_MS;
    settle();
    for (size_t i = 0; i < 5; i++) {
        fresh[i] = runnable_image(fixture, DEV, (char[]){(char)('a' + i), 0}, NULL);
        scan_scheduler_review(now(), &fresh[i]);
    }
    assert_true(scan_scheduler_request(now(), &(struct scan_image){text_of(DEV), &fresh[2], ""}));
    assert_next("a", &fresh[2]);
    assert_next("b", &fresh[0]);
    assert_next("c", &fresh[1]);
    want(&fresh[4], 0, 0);
    assert_next("d", &fresh[4]);
    assert_next("e", &old);
    want(&fresh[3], 0, 0);
    want(NULL, 0, 0);
    assert_string_equal(reason_of(&fresh[3]), "new");
}

static void test_promotion__gets_no_scan_that_cannot_help(void **)
{
    struct digest image = runnable_image(fixture, DEV, "web", NULL);

    assert_next("a", &image);
    finish(image);
    want(&image, 0, database_ms + 1);
    assert_int_equal(take("a"), 0);
    scanner_give_up(fixture, &image, "it hangs");
    want(&image, 0, 0);
    assert_int_equal(take("a"), 0);
    want(&image, fixture->time_ms + 1, 0);
    assert_next("a", &image);
}

/* A new leader does not know yet that the database is too old for the first of them. */
static void test_promotion__does_not_wait_for_the_database_of_another(void **)
{
    struct digest image = runnable_image(fixture, DEV, "web", NULL);

    want(&image, 0, database_ms + 1);
    assert_int_equal(take("a"), 0);
    want(&image, 0, 0);
    assert_next("a", &image);
}

static void test_request__is_not_lost_to_a_promotion(void **)
{
    struct digest image = runnable_image(fixture, DEV, "web", NULL);

    finish(image);
    assert_true(scan_scheduler_request(now(), &(struct scan_image){text_of(DEV), &image, ""}));
    want(&image, 0, 0);
    want(NULL, 0, 0);
    assert_string_equal(reason_of(&image), "request");
}

static void test_request__reads_the_layers_even_if_the_list_is_being_matched(void **)
{
    struct digest image = runnable_image(fixture, DEV, "web", NULL);

    lease(DEV, &image);
    finish(image);
    database_ms++;
    assert_next("a", &image);
    assert_int_not_equal(jobs[0].package_list.algorithm, 0);
    assert_true(scan_scheduler_request(now(), &(struct scan_image){text_of(DEV), &image, ""}));
    finish(image);
    assert_next("a", &image);
    assert_int_equal(jobs[0].package_list.algorithm, 0);
    finish(image);
    assert_int_equal(take("a"), 0);
}

static void test_old_result__is_read_again_once_and_only_by_a_new_worker(void **)
{
    struct digest image = runnable_image(fixture, DEV, "web", NULL);

    lease(DEV, &image);
    finish(image);
    assert_int_equal(take("old"), 0);
    assert_int_equal(scan_scheduler_totals(scheduler, fixture->time_ms).waiting, 0);
    records_gaps = true;
    assert_next("new", &image);
    assert_int_equal(jobs[0].package_list.algorithm, 0);
    scan_line_dismiss(&scheduler->line, text_of("new"));
    records_gaps = false;
    assert_int_equal(take("old"), 0);
    records_gaps = true;
    assert_next("new", &image);
    finish(image);
    assert_int_equal(take("new"), 0);
}

/* As the route for jobs does. Returns the scanner's newest database afterwards. */
static uint64_t report_database(uint64_t built_ms)
{
    struct scanner_loaded loaded = {.built_ms[SCANNER_LOAD_DATABASE] = built_ms};

    if (scan_scheduler_is_newest_abandoned(now(), built_ms)) {
        loaded.abandoned_ms = view.scanner.newest_database_ms;
    }
    APPLY(command_scanner_loaded, &view.scanner, &loaded);
    return now()->scanner.newest_database_ms;
}

static void test_newest_database__falls_only_when_its_workers_are_gone(void **)
{
    assert_int_equal(report_database(2000), 2000);
    fixture->time_ms += SCAN_ABSENT_MS / 2;
    assert_int_equal(report_database(1000), 2000);
    assert_int_equal(report_database(2000), 2000);
    fixture->time_ms += SCAN_ABSENT_MS * 3 / 4;
    assert_int_equal(report_database(1000), 2000);
    fixture->time_ms += SCAN_ABSENT_MS / 2;
    assert_int_equal(report_database(0), 2000);
    assert_int_equal(report_database(1000), 1000);
}

static void test_failure__goes_alone_and_last_and_ends_with_the_layers(void **)
{
    struct digest bad = runnable_image(fixture, DEV, "bad", NULL);
    struct digest good = runnable_image(fixture, DEV, "good", NULL);
    struct line_entry *entry;

    lease(DEV, &bad);
    lease(DEV, &good);
    finish(bad);
    finish(good);
    database_ms++;
    assert_int_equal(take("a"), 2);
    entry = scan_line_find(&scheduler->line, &bad);
    assert_int_equal(scan_line_fail(&scheduler->line, entry), 1);
    assert_next("a", &bad); /* Which gives up the other. */
    assert_int_equal(scan_line_fail(&scheduler->line, entry), 2);
    assert_next("a", &good);
    finish(good);
    assert_next("a", &bad);
    assert_int_equal(jobs[0].package_list.algorithm, 0);
    assert_int_equal(scan_line_fail(&scheduler->line, entry), SCAN_TRIES);
    scanner_give_up(fixture, &bad, "it hangs");
    scan_scheduler_done(now(), &bad);
    assert_int_equal(take("a"), 0);
    assert_int_equal(scan_scheduler_totals(scheduler, fixture->time_ms).failed, 1);
    database_ms = fixture->time_ms + 1;
    assert_int_equal(take("a"), 2);
}

static void test_claim__ends_with_its_time_and_counts_as_a_try(void **)
{
    struct digest image = runnable_image(fixture, DEV, "web", NULL);

    for (unsigned i = 0; i < SCAN_TRIES; i++) {
        assert_next((char[]){(char)('a' + i), 0}, &image);
        scan_line_expire(&scheduler->line, fixture->time_ms + SCAN_CLAIM_MS - 1);
        assert_int_equal(take("other"), 0);
        assert_true(list_is_empty(&scheduler->line.lost));
        fixture->time_ms += SCAN_CLAIM_MS;
        scan_line_expire(&scheduler->line, fixture->time_ms);
    }
    assert_int_not_equal(scan_scheduler_totals(scheduler, fixture->time_ms).absent_since_ms, 0);
    assert_int_equal(take("other"), 0);
    assert_true(scan_line_find(&scheduler->line, &image)->is_lost);
}

static void test_job__is_checked_against_the_catalog(void **)
{
    struct digest moved = runnable_image(fixture, DEV, "moved", NULL);
    struct digest gone = runnable_image(fixture, DEV, "gone", NULL);

    settle();
    runnable_image(fixture, OTHER, "moved", NULL);
    assert_int_equal(fixture_delete_manifest(fixture, DEV, &moved), OK);
    assert_int_equal(fixture_delete_manifest(fixture, DEV, &gone), OK);
    assert_next("a", &moved);
    assert_true(bytes_equal_string(jobs[0].image.repository, OTHER));
    assert_int_equal(take("b"), 0);
    scanner_cover(fixture, "dev/**");
    assert_int_equal(take("a"), 0);
}

/* The platforms of an index have no use of their own. */
static void test_database__that_comes_during_a_scan_is_not_missed(void **)
{
    struct digest amd, arm, index = runnable_index(fixture, OTHER, &amd, &arm);

    lease(OTHER, &index);
    finish(arm);
    assert_next("slow", &amd);
    database_ms++;
    assert_next("quick", &arm);
    finish(arm);
    database_ms--;
    finish(amd);
    database_ms++;
    assert_next("quick", &amd);
}

static void test_survey__has_small_steps_bounded_memory_and_goes_round(void **)
{
    struct digest last = runnable_image(fixture, "walked/last", "last", NULL);
    const struct reference parts[] = {
        {REFERENCE_CONFIG, digest_of_text("config"), 6, .is_runnable = true},
        {REFERENCE_LAYER, digest_of_text("layer"), 5, .is_runnable = true}};
    struct list *waiting;

    runnable_image(fixture, DEV, "first", NULL);
    for (unsigned i = 1; i < SCAN_LINE_MAX; i++) {
        char name[16];
        struct manifest_put put;

        snprintf(name, sizeof name, "%u", i);
        put = fixture_put_of(DEV, name);
        put.references = parts;
        put.n_references = 2;
        fixture->is_followed = i + 1 < SCAN_LINE_MAX;
        assert_int_equal(fixture_put(fixture, &put), OK);
    }
    assert_true(settle() >= SCAN_LINE_MAX / 100);
    assert_int_equal(scan_scheduler_totals(scheduler, fixture->time_ms).waiting, SCAN_LINE_MAX + 1);
    assert_string_equal(reason_of(&last), "none");
    assert_int_equal(settle(), 0);
    /* These are needed again, as after the next database. */
    waiting = &scheduler->line.waiting[SCAN_REASON_NEW];
    while (scheduler->line.n_waiting[SCAN_REASON_NEW] >= SCAN_LINE_MAX / 2) {
        scan_line_drop(&scheduler->line, container_of(waiting->next, struct line_entry, link));
    }
    settle();
    assert_string_equal(reason_of(&last), "new");
    assert_int_equal(scheduler->line.n_waiting[SCAN_REASON_NEW], SCAN_LINE_MAX);
    /* A promotion goes first, however full the line is. */
    assert_int_equal(take("a"), 1);
    last = runnable_image(fixture, DEV, "promoted", NULL);
    want(&last, 0, 0);
    assert_next("a", &last);
}

static uint64_t upgrades(void)
{
    scan_scheduler_survey(now(), 100);
    settle();
    return scan_scheduler_totals(scheduler, fixture->time_ms).upgrades;
}

static void test_upgrade__matches_every_former_result_again_those_in_use_first(void **)
{
    struct digest unused = runnable_image(fixture, OTHER, "unused", NULL);
    struct digest leased = runnable_image(fixture, OTHER, "leased", NULL);
    struct digest broken = runnable_image(fixture, OTHER, "broken", NULL);
    const struct scan_failure failure = {.cause = text_of("no room"), .database_ms = database_ms};

    lease(OTHER, &leased);
    hand_in(unused, true);
    hand_in(leased, true);
    hand_in(broken, true);
    APPLY(command_scan_failure, &now()->scanner, &broken, &failure);
    assert_int_equal(take("a"), 0);
    assert_int_equal(upgrades(), 0);

    shop_announce(fixture, 1, LEVEL_12);
    shop_announce(fixture, 2, LEVEL_12);
    assert_int_equal(upgrades(), 3);
    assert_string_equal(reason_of(&unused), "old");
    assert_next("a", &leased);
    assert_int_equal(jobs[0].fingerprint.size, 0);
    assert_int_not_equal(jobs[0].package_list.algorithm, 0);
    finish(leased);
    assert_int_equal(upgrades(), 2);
    assert_int_equal(take("a"), 2);
    finish(unused);
    APPLY(command_scan_failure, &now()->scanner, &broken, &failure);
    scan_scheduler_done(now(), &broken);
    assert_int_equal(take("a"), 0);
    assert_int_equal(upgrades(), 0);
    assert_string_equal(reason_of(&broken), "failed");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_need__follows_use_and_only_use_brings_an_image_back),
        TEST(test_index__has_a_job_for_each_platform_that_runs),
        TEST(test_order__promotions_first_and_nothing_starves),
        TEST(test_promotion__gets_no_scan_that_cannot_help),
        TEST(test_promotion__does_not_wait_for_the_database_of_another),
        TEST(test_request__is_not_lost_to_a_promotion),
        TEST(test_request__reads_the_layers_even_if_the_list_is_being_matched),
        TEST(test_old_result__is_read_again_once_and_only_by_a_new_worker),
        TEST(test_newest_database__falls_only_when_its_workers_are_gone),
        TEST(test_failure__goes_alone_and_last_and_ends_with_the_layers),
        TEST(test_claim__ends_with_its_time_and_counts_as_a_try),
        TEST(test_job__is_checked_against_the_catalog),
        TEST(test_database__that_comes_during_a_scan_is_not_missed),
        TEST(test_survey__has_small_steps_bounded_memory_and_goes_round),
        cmocka_unit_test_setup_teardown(
            test_upgrade__matches_every_former_result_again_those_in_use_first,
            set_up_before_upgrade, tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
