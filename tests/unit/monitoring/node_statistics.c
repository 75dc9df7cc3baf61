/* Statistics: their way from a worker's tally into the catalog, and what bounds them there. */

#include "base/bytes.h"
#include "node/core/traffic/tally.h"
#include "store/catalog/content/renames.h"
#include "store/catalog/replay.h"
#include "store/catalog/statistics/statistics.h"
#include "tests/lib/catalog_fixture.h"

#include <stdatomic.h>
#include <uv.h>

static enum error add(struct catalog_fixture *fixture, enum statistic statistic,
                      const char *subject, uint64_t value)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_statistics_add(&command, &id, &(struct figure){statistic, text_of(subject), value}, 1);
    return fixture_apply(fixture, &command);
}

static uint64_t pulls_of(struct catalog_fixture *fixture, const char *repository)
{
    struct catalog_txn txn;
    uint64_t n;

    catalog_read(fixture->catalog, &txn);
    n = catalog_repository_pulls(&txn, text_of(repository)).count;
    catalog_read_end(&txn);
    return n;
}

static void test_pulls__follow_their_repository(void **)
{
    struct catalog_fixture fixture = {};
    struct buffer command = fixture_command();
    struct command_id id;

    fixture_init(&fixture);
    assert_int_equal(fixture_blob(&fixture, "old", "a"), OK);
    assert_int_equal(add(&fixture, STATISTIC_PULLS, "old", 1), ERROR_UNSUPPORTED);
    fixture_set_level(&fixture, LEVEL_7);
    assert_int_equal(add(&fixture, STATISTIC_N, "", 1), ERROR_INVALID);
    assert_int_equal(add(&fixture, STATISTIC_PULLS, "old", 2), OK);
    assert_int_equal(add(&fixture, STATISTIC_PULLS, "old", 3), OK);
    assert_int_equal(add(&fixture, STATISTIC_PULLS, "none", 3), OK);
    assert_int_equal(pulls_of(&fixture, "none"), 0);
    id = fixture_id(&fixture);
    command_repository_rename(&command, &id, text_of("admin"), text_of("old"), text_of("new"), 0,
                              NULL);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    assert_int_equal(pulls_of(&fixture, "old"), 0);
    assert_int_equal(pulls_of(&fixture, "new"), 5);
    assert_int_equal(fixture_unlink(&fixture, "new", "a"), OK);
    assert_int_equal(pulls_of(&fixture, "new"), 0);
    fixture_end(&fixture);
}

static void test_periods__old_ones_go_and_a_level_lasts(void **)
{
    struct catalog_fixture fixture = {};
    struct catalog_txn txn;
    uint64_t bytes = 0, hour;

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_7);
    for (unsigned day = 0; day < 450; day++) {
        fixture.time_ms = (fixture.time_ms / statistics_days.ms + 1) * statistics_days.ms;
        assert_int_equal(add(&fixture, STATISTIC_HITS, "hub", 2), OK);
        if (day == 100) {
            assert_int_equal(add(&fixture, STATISTIC_STORED, "", 9), OK);
            assert_int_equal(add(&fixture, STATISTIC_STORED, "", 7), OK);
        }
    }
    assert_int_equal(add(&fixture, STATISTIC_HITS, "hub", 3), OK);
    hour = fixture.time_ms / statistics_hours.ms;
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(table_count(&txn, TABLE_STATISTICS), 400 + 8 + 1);
    assert_int_equal(statistics_sum(&txn, &statistics_hours, hour, STATISTIC_HITS, text_of("hub")),
                     5);
    assert_true(statistics_stored_by(&txn, &statistics_hours, hour, &bytes));
    assert_int_equal(bytes, 7);
    catalog_read_end(&txn);
    fixture_end(&fixture);
}

/* --- the tally -------------------------------------------------------------------------------- */

constexpr size_t NAMES = (size_t)2 * TALLY_SLOTS;

struct race {
    struct tally *tally;
    uint64_t added[NAMES];
    atomic_bool is_done;
};

static void add_many(void *data)
{
    struct race *race = data;
    char name[24];

    for (size_t i = 0; i < 10 * NAMES; i++) {
        snprintf(name, sizeof name, "%zu", i % NAMES);
        race->added[i % NAMES] +=
            tally_add(race->tally, &(struct figure){STATISTIC_PULLS, text_of(name), 1});
    }
    atomic_store(&race->is_done, true);
}

static void test_tally__each_count_is_taken_once_under_its_name(void **)
{
    static struct race race;
    static uint64_t taken[NAMES];
    struct tally_sum sum;
    uv_thread_t thread;
    uint64_t name;

    race.tally = tally_open();
    assert_int_equal(uv_thread_create(&thread, add_many, &race), 0);
    for (bool is_done = false; !is_done;) {
        is_done = atomic_load(&race.is_done);
        while (tally_take(race.tally, &sum, 1) == 1) {
            assert_int_equal(bytes_to_uint(sum.figure.subject, &name), OK);
            taken[name] += sum.figure.value;
        }
    }
    assert_int_equal(uv_thread_join(&thread), 0);
    assert_memory_equal(taken, race.added, sizeof taken);
    add_many(&race); /* Nobody takes: it is full. */
    assert_false(tally_add(race.tally, &(struct figure){STATISTIC_PULLS, text_of("more"), 1}));
    assert_true(tally_add(race.tally, &(struct figure){STATISTIC_PULLS, BYTES_NONE, 1}));
    tally_close(race.tally);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_pulls__follow_their_repository),
        cmocka_unit_test(test_periods__old_ones_go_and_a_level_lasts),
        cmocka_unit_test(test_tally__each_count_is_taken_once_under_its_name),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
