/* Generated histories of wrong clocks. The model knows the true time of each stamp. */

#include "store/catalog/catalog_read.h"
#include "store/catalog/replay.h"
#include "store/catalog/stamps.h"
#include "tests/lib/catalog_fixture.h"

#include <stdlib.h>

constexpr unsigned SEEDS = 60;
constexpr unsigned EPISODES = 12;
constexpr unsigned STAMPS_MAX = EPISODES * 8u;
constexpr int64_t MINUTE_MS = 60000;
constexpr int64_t DAY_MS = 1440 * MINUTE_MS;
constexpr int64_t START_MS = 1800000000000;
constexpr int SLACK_MS = 1000;

struct world {
    struct catalog_fixture fixture;
    unsigned seed;
    uint64_t random;
    int64_t true_ms, error_ms;
    struct {
        uint64_t stamp_ms;
        int64_t true_ms;
    } stamps[STAMPS_MAX];
    size_t n;
};

static unsigned pick(struct world *world, size_t n)
{
    world->random = world->random * 6364136223846793005u + 1442695040888963407u;
    return (unsigned)((world->random >> 33) % n);
}

static void write_after(struct world *world, int64_t pause_ms)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(&world->fixture);
    struct catalog_txn txn;

    world->true_ms += pause_ms;
    world->fixture.time_ms = (uint64_t)(world->true_ms + world->error_ms);
    command_clock_check(&command, &id);
    assert_int_equal(fixture_apply(&world->fixture, &command), OK);
    catalog_read(world->fixture.catalog, &txn);
    assert_true(world->n < STAMPS_MAX);
    world->stamps[world->n].stamp_ms = catalog_last_stamp(&txn);
    world->stamps[world->n].true_ms = world->true_ms;
    assert_true(world->n == 0 ||
                world->stamps[world->n].stamp_ms > world->stamps[world->n - 1].stamp_ms);
    world->n++;
    assert_false(stamps_need_check(&txn, world->fixture.time_ms));
    catalog_read_end(&txn);
}

/* Once the clocks are right, every stamp has its true time, also if it was given meanwhile. */
static void check_stamps(struct world *world)
{
    struct catalog_txn txn;

    catalog_read(world->fixture.catalog, &txn);
    for (size_t i = 0; i < world->n; i++) {
        uint64_t stamp_ms = world->stamps[i].stamp_ms, time_ms = stamp_time(&txn, stamp_ms);
        int64_t off_ms = (int64_t)time_ms - world->stamps[i].true_ms;

        if (llabs(off_ms) > SLACK_MS || stamp_at(&txn, time_ms) != stamp_ms) {
            fail_msg("seed %u: stamp %zu of %zu is off by %lld ms, and %lld ms on the way back",
                     world->seed, i, world->n, (long long)off_ms,
                     (long long)(stamp_at(&txn, time_ms) - stamp_ms));
        }
    }
    catalog_read_end(&txn);
}

static struct world *open_world(unsigned seed)
{
    struct world *world = calloc(1, sizeof *world);

    assert_non_null(world);
    world->random = world->seed = seed;
    fixture_init(&world->fixture);
    world->fixture.time_ms = (uint64_t)(world->true_ms = START_MS);
    fixture_set_level(&world->fixture, LEVEL_9);
    world->true_ms = (int64_t)world->fixture.time_ms;
    return world;
}

static void end_world(struct world *world)
{
    fixture_release(&world->fixture);
    free(world);
}

/* Apply learns of a change of the clocks only by the next command, so the commands around a change
 * follow each other closely here, as they do with the leader's clock.check. */
static void test_stamps__have_their_true_times_after_a_correction(void **)
{
    static const int64_t errors_ms[] = {10 * MINUTE_MS, 120 * MINUTE_MS, 3 * DAY_MS, 365 * DAY_MS,
                                        9000 * DAY_MS};

    for (unsigned seed = 1; seed <= SEEDS; seed++) {
        struct world *world = open_world(seed);

        for (unsigned episode = 0; episode < EPISODES; episode++) {
            /* The earlier episode is no longer taken for a part of this one. */
            write_after(world, 8 * DAY_MS + pick(world, 1000));
            for (unsigned i = 0; i < 3; i++) {
                write_after(world, 4 * MINUTE_MS);
            }
            world->error_ms = errors_ms[pick(world, COUNT(errors_ms))];

            if (pick(world, 2) == 0) {
                world->error_ms = -world->error_ms;
            }
            write_after(world, pick(world, 2) == 0 ? 20 : 3 * MINUTE_MS);
            write_after(world, 1 + pick(world, 5 * MINUTE_MS));
            world->error_ms = 0;
            write_after(world, 20);
            write_after(world, 1 + pick(world, MINUTE_MS));
            check_stamps(world);
        }
        end_world(world);
    }
}

/* However the clocks move, stamps rise, and the newest is the time of day. */
static void test_stamps__follow_any_clock(void **)
{
    static const int64_t steps_ms[] = {1, 5000, 2 * MINUTE_MS, 90 * MINUTE_MS, DAY_MS, 30 * DAY_MS};

    for (unsigned seed = 1; seed <= SEEDS; seed++) {
        struct world *world = open_world(seed);

        while (world->n < STAMPS_MAX) {
            int64_t step_ms = steps_ms[pick(world, COUNT(steps_ms))];
            struct catalog_txn txn;

            world->error_ms += pick(world, 3) > 0 ? -step_ms : step_ms;
            write_after(world, steps_ms[pick(world, 4)]);
            catalog_read(world->fixture.catalog, &txn);
            assert_in_range(stamp_time(&txn, catalog_last_stamp(&txn)), world->fixture.time_ms,
                            world->fixture.time_ms + MINUTE_MS);
            catalog_read_end(&txn);
        }
        end_world(world);
    }
}

static void test_stamps__return_to_the_time_of_day_after_a_quiet_time(void **)
{
    struct world *world = open_world(1);

    world->error_ms = 60 * MINUTE_MS;
    write_after(world, 1000);
    world->error_ms = 0;
    write_after(world, 20);
    assert_true(world->stamps[1].stamp_ms > world->fixture.time_ms + 59 * MINUTE_MS);
    write_after(world, 61 * MINUTE_MS);
    assert_int_equal(world->stamps[2].stamp_ms, world->fixture.time_ms);
    check_stamps(world);
    end_world(world);
}

static void test_stamps__keep_a_correction_through_an_idle_time(void **)
{
    struct world *world = open_world(1);
    unsigned n_checks = 0;

    world->true_ms -= 60 * MINUTE_MS; /* The cluster was first started an hour ahead. */
    write_after(world, 20);
    write_after(world, 1000);
    for (unsigned minutes = 0; minutes < 12 * 60; minutes++) {
        struct catalog_txn txn;
        bool is_due;

        world->true_ms += MINUTE_MS;
        catalog_read(world->fixture.catalog, &txn);
        is_due = stamps_need_check(&txn, (uint64_t)world->true_ms);
        catalog_read_end(&txn);
        if (is_due) {
            write_after(world, 0);
            n_checks++;
        }
    }
    write_after(world, 0);
    assert_in_range(n_checks, 1, 50);
    check_stamps(world);
    end_world(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_stamps__have_their_true_times_after_a_correction),
        cmocka_unit_test(test_stamps__follow_any_clock),
        cmocka_unit_test(test_stamps__keep_a_correction_through_an_idle_time),
        cmocka_unit_test(test_stamps__return_to_the_time_of_day_after_a_quiet_time),
    };

    return cmocka_run_group_tests_name("store/stamps", tests, NULL, NULL);
}
