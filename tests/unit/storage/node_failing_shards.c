/* Which blobs the flusher writes while some of its directories fail. */

#include "base/digest.h"
#include "node/content/failing_shards.h"
#include "store/blobs/place.h"
#include "tests/lib/test.h"

constexpr unsigned N_BLOBS = 100;

/* All blobs but the last are in one directory. */
struct world {
    struct failing_shards shards;
    bool is_bad[N_BLOBS], is_filed[N_BLOBS];
    bool is_failing;
};

/* Returns how many blobs the round tried. */
static size_t round_at(struct world *world, uint64_t now_ms)
{
    struct small_blob blobs[N_BLOBS];
    size_t n = 0;

    failing_shards_begin(&world->shards, now_ms);
    for (size_t i = 0; i < N_BLOBS; i++) {
        struct digest digest = {.algorithm = DIGEST_SHA256, .raw = {i == N_BLOBS - 1}};

        if (!world->is_filed[i] && failing_shards_admit(&world->shards, &digest)) {
            world->is_filed[i] = !world->is_bad[i];
            blobs[n++] = (struct small_blob){.digest = digest, .is_saved = world->is_filed[i]};
        }
    }
    world->is_failing = failing_shards_end(&world->shards, blobs, n, now_ms);
    return n;
}

static void test_shards__one_that_fails_costs_a_file_now_and_then(void **)
{
    struct world world = {.is_failing = false};

    for (size_t i = 0; i < N_BLOBS - 1; i++) {
        world.is_bad[i] = true;
    }
    assert_int_equal(round_at(&world, 0), N_BLOBS);
    world.is_filed[N_BLOBS - 1] = false;
    assert_int_equal(round_at(&world, 1), 1);
    assert_true(world.is_filed[N_BLOBS - 1] && world.is_failing);
    assert_int_equal(round_at(&world, FAILING_RETRY_MS), 1);
    assert_int_equal(round_at(&world, FAILING_RETRY_MS + 1), 0);

    for (size_t i = 0; i < N_BLOBS; i++) {
        world.is_bad[i] = false;
    }
    assert_int_equal(round_at(&world, 2 * (uint64_t)FAILING_RETRY_MS), 1);
    assert_false(world.is_failing);
    assert_int_equal(round_at(&world, 2 * (uint64_t)FAILING_RETRY_MS + 1), N_BLOBS - 2);
}

static void test_shards__a_bad_name_does_not_keep_its_neighbours_waiting(void **)
{
    struct world world = {.is_bad = {true}};

    assert_int_equal(round_at(&world, 0), N_BLOBS);
    world.is_filed[1] = world.is_filed[2] = false;
    for (uint64_t i = 1; i <= 4; i++) {
        (void)round_at(&world, i * FAILING_RETRY_MS);
    }
    assert_true(world.is_filed[1] && world.is_filed[2] && world.is_failing);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_shards__one_that_fails_costs_a_file_now_and_then),
        cmocka_unit_test(test_shards__a_bad_name_does_not_keep_its_neighbours_waiting),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
