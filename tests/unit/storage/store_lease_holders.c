/* Synced leases: what ends them, and what does not. */

#include "store/catalog/content/lease_holders.h"
#include "store/catalog/content/leases.h"
#include "store/catalog/content/renames.h"
#include "store/catalog/replay.h"
#include "tests/lib/content_fixture.h"

constexpr uint64_t HOUR_MS = 3600 * 1000;
constexpr uint64_t DAY_MS = 24 * HOUR_MS;
constexpr uint64_t FOR_MS = 3 * DAY_MS;
#define HOLDER "cluster/eu"

enum { A = 1, B = 2, C = 4 }; /* Images, as bits of a set. */

static struct catalog_fixture fixture;
static struct digest images[3];
static const char *repository;

static int setup(void **)
{
    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_9);
    repository = "dev/a";
    images[0] = fixture_image(&fixture, repository, "a", "a");
    images[1] = fixture_image(&fixture, repository, "b", "b");
    images[2] = fixture_image(&fixture, repository, "c", "c");
    return 0;
}

static int teardown(void **)
{
    fixture_end(&fixture);
    return 0;
}

static struct lease lease_of(size_t image, uint64_t until_ms)
{
    return (struct lease){.repository = text_of(repository),
                          .holder = text_of(HOLDER),
                          .digest = images[image],
                          .until_ms = until_ms};
}

static void take(const char *account, unsigned set, bool will_finish)
{
    for (size_t i = 0; i < 3; i++) {
        if ((set >> i & 1) != 0) {
            struct lease lease = lease_of(i, fixture.time_ms + FOR_MS);
            struct buffer command = fixture_command();
            struct command_id id = fixture_id(&fixture);

            command_lease_sync(&command, &id, text_of(account),
                               &(struct lease_sync){&lease, FOR_MS, will_finish});
            assert_int_equal(fixture_apply(&fixture, &command), OK);
        }
    }
}

static enum error finish(const char *account, const char *holder, uint64_t started_ms)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(&fixture);

    command_lease_sync_finish(&command, &id, text_of(account), text_of(holder), started_ms);
    return fixture_apply(&fixture, &command);
}

static void sync_all(const char *account, unsigned set)
{
    uint64_t started_ms = fixture.time_ms;

    take(account, set, true);
    assert_int_equal(finish(account, HOLDER, started_ms), OK);
}

static void put_by_hand(size_t image, uint64_t until_ms)
{
    struct lease lease = lease_of(image, until_ms);
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(&fixture);

    command_lease_put(&command, &id, text_of("person"), &lease);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
}

static enum error forget(const char *account)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(&fixture);

    command_lease_holder_forget(&command, &id, text_of("admin"), text_of(account), text_of(HOLDER));
    return fixture_apply(&fixture, &command);
}

static unsigned live(void)
{
    struct catalog_txn txn;
    struct lease lease;
    unsigned set = 0;

    catalog_read(fixture.catalog, &txn);
    for (size_t i = 0; i < 3; i++) {
        LEASE_FOR_EACH (lease, &txn, text_of(repository), &images[i], fixture.time_ms) {
            assert_true(lease.until_ms == 0 || lease.until_ms > fixture.time_ms);
            set |= 1u << i;
        }
    }
    catalog_read_end(&txn);
    return set;
}

static size_t silent(void)
{
    struct lease_holder holder;
    struct catalog_txn txn;
    size_t n = 0;

    catalog_read(fixture.catalog, &txn);
    LEASE_HOLDER_FOR_EACH (holder, &txn) {
        n += lease_holder_is_silent(&txn, &holder, fixture.time_ms);
    }
    catalog_read_end(&txn);
    return n;
}

static void test_sync__only_a_complete_one_ends_a_lease(void **)
{
    sync_all("job", A | B);
    put_by_hand(2, fixture.time_ms + 7 * DAY_MS);
    fixture.time_ms += 2 * DAY_MS;
    assert_int_equal(silent(), 0);
    fixture.time_ms += 400 * DAY_MS;
    assert_int_equal(live(), A | B);
    assert_int_equal(fixture_delete_manifest(&fixture, repository, &images[1]), ERROR_DENIED);
    for (int day = 0; day < 10; day++) {
        fixture.time_ms += DAY_MS;
        take("job", A, true);
    }
    assert_int_equal(live(), A | B);
    assert_int_equal(silent(), 1);
    sync_all("job", A);
    assert_int_equal(live(), A);
    assert_int_equal(silent(), 0);
}

static void test_sync__ends_nothing_before_its_time(void **)
{
    uint64_t started_ms;

    sync_all("job", A | B);
    fixture.time_ms += FOR_MS - HOUR_MS;
    assert_int_equal(finish("job", HOLDER, UINT64_MAX), OK);
    assert_int_equal(live(), A | B);

    /* The clocks jump during a sync. */
    started_ms = fixture.time_ms;
    fixture.time_ms += 365 * DAY_MS;
    assert_int_equal(finish("job", HOLDER, started_ms), OK);
    assert_int_equal(live(), A | B);
}

static void test_sync__counts_from_a_corrected_clock(void **)
{
    sync_all("job", A);
    fixture.time_ms += 365 * DAY_MS;
    sync_all("job", A);
    fixture.time_ms -= 365 * DAY_MS;
    take("job", B, true);
    assert_int_equal(silent(), 0);
    fixture.time_ms += 4 * DAY_MS;
    assert_int_equal(silent(), 1);
    assert_int_equal(live(), A | B);
}

static void test_accounts__do_not_end_each_others_leases(void **)
{
    sync_all("shop", A | B);
    assert_int_equal(finish("sho", HOLDER, UINT64_MAX), ERROR_NOT_FOUND);
    sync_all("sho", B | C);
    put_by_hand(0, fixture.time_ms + 4 * DAY_MS);
    fixture.time_ms += 10 * DAY_MS;
    sync_all("sho", C);
    assert_int_equal(live(), A | B | C);
    sync_all("shop", A | C);
    assert_int_equal(live(), A | C);
    assert_int_equal(forget("shop"), OK);
    assert_int_equal(live(), C);
    assert_int_equal(forget("shop"), ERROR_NOT_FOUND);
}

static void test_leases_by_hand__keep_their_end_until_they_are_synced(void **)
{
    put_by_hand(0, 0);
    put_by_hand(1, fixture.time_ms + 7 * DAY_MS);
    put_by_hand(2, fixture.time_ms + 7 * DAY_MS);
    sync_all("job", A | B);
    fixture.time_ms += 8 * DAY_MS;
    assert_int_equal(live(), A | B);
    assert_int_equal(forget("job"), OK);
    assert_int_equal(live(), A);
    assert_int_equal(silent(), 0);
}

static void run_old_job(unsigned set, unsigned hours)
{
    for (unsigned hour = 0; hour < hours; hour++) {
        fixture.time_ms += HOUR_MS;
        take("job", set, false);
        assert_int_equal(live() & set, set);
        assert_int_equal(silent(), 0);
    }
}

static void test_old_job__ends_leases_only_while_it_runs(void **)
{
    run_old_job(A | B | C, 1);
    run_old_job(A | B, 71);
    assert_int_equal(live(), A | B | C);
    run_old_job(A | B, 38);
    assert_int_equal(live(), A | B);

    /* Single runs that fail half way, with silence between them. */
    for (int i = 0; i < 3; i++) {
        fixture.time_ms += 10 * DAY_MS;
        assert_int_equal(silent(), 1);
        take("job", A, false);
        assert_int_equal(live(), A | B);
    }
}

static void test_rename__takes_synced_leases_along(void **)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(&fixture);

    sync_all("job", A | B);
    command_repository_rename(&command, &id, text_of("admin"), text_of(repository),
                              text_of("dev/b"), 0, NULL);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    repository = "dev/b";
    fixture.time_ms += 10 * DAY_MS;
    assert_int_equal(live(), A | B);
    sync_all("job", B);
    assert_int_equal(live(), B);
}

static void test_holders__are_limited_for_each_account(void **)
{
    char name[16];

    for (unsigned i = 0; i <= LEASE_HOLDERS_MAX; i++) {
        struct lease lease = lease_of(0, fixture.time_ms + FOR_MS);
        struct buffer command = fixture_command();
        struct command_id id = fixture_id(&fixture);

        snprintf(name, sizeof name, "%u", i);
        lease.holder = text_of(name);
        command_lease_sync(&command, &id, text_of("job"),
                           &(struct lease_sync){&lease, FOR_MS, true});
        assert_int_equal(fixture_apply(&fixture, &command), OK);
    }
    assert_int_equal(finish("job", name, fixture.time_ms), ERROR_NOT_FOUND);
    sync_all("other", B);
    fixture.time_ms += 4 * DAY_MS;
    assert_int_equal(silent(), LEASE_HOLDERS_MAX + 1);
}

static bool is_news(const char *account, size_t image, uint64_t for_ms, bool will_finish)
{
    const struct lease lease = lease_of(image, fixture.time_ms + for_ms);
    struct catalog_txn txn;

    return READ(lease_sync_is_news(&txn, text_of(account),
                                   &(struct lease_sync){&lease, for_ms, will_finish},
                                   fixture.time_ms));
}

/* A sync that is no news is not written, so its lease must be safe without it. */
static void test_sync__is_news_unless_the_catalog_has_all_that_it_says(void **)
{
    sync_all("job", A);
    put_by_hand(1, fixture.time_ms + 7 * DAY_MS);
    assert_false(is_news("job", 0, FOR_MS, true));
    assert_false(is_news("job", 0, FOR_MS, false));
    assert_true(is_news("other", 0, FOR_MS, true));
    assert_true(is_news("job", 1, FOR_MS, true));
    assert_true(is_news("job", 0, FOR_MS + 1, true));
    fixture.time_ms += FOR_MS / 4;
    assert_false(is_news("job", 0, FOR_MS, true));
    assert_true(is_news("job", 0, FOR_MS, false));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_sync__only_a_complete_one_ends_a_lease),
        TEST(test_sync__ends_nothing_before_its_time),
        TEST(test_sync__counts_from_a_corrected_clock),
        TEST(test_accounts__do_not_end_each_others_leases),
        TEST(test_leases_by_hand__keep_their_end_until_they_are_synced),
        TEST(test_old_job__ends_leases_only_while_it_runs),
        TEST(test_rename__takes_synced_leases_along),
        TEST(test_holders__are_limited_for_each_account),
        TEST(test_sync__is_news_unless_the_catalog_has_all_that_it_says),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
