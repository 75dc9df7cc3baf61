/* Who should hold what: shares, movement, and what each member has to do. */

#include "base/bytes.h"
#include "store/catalog/members.h"
#include "store/catalog/placement.h"
#include "tests/lib/test.h"

#include <stdio.h>

/* Member i is called node-i, and has the id 100 + i. */
static struct member_record member_of(size_t i)
{
    static char names[MEMBERS_MAX + 1][16];

    snprintf(names[i], sizeof names[i], "node-%zu", i);
    return (struct member_record){.id = 100 + i, .name = bytes_of_string(names[i])};
}

static struct placement members_and(size_t n, const struct member_record *last)
{
    struct member_record records[MEMBERS_MAX];
    struct placement placement;

    for (size_t i = 0; i < n; i++) {
        records[i] = member_of(i + 1);
    }
    if (last != NULL) {
        records[n++] = *last;
    }
    placement_make(records, n, NULL, 0, &placement);
    return placement;
}

static struct placement members(size_t n)
{
    return members_and(n, NULL);
}

static bool holds(const struct placement *placement, unsigned slot, unsigned copies,
                  uint64_t member)
{
    uint64_t rank[MEMBERS_MAX];
    size_t n = placement_rank(placement, slot, rank);

    for (size_t i = 0; i < copies && i < n; i++) {
        if (rank[i] == member) {
            return true;
        }
    }
    return false;
}

/* In clusters of every size each member holds its share of the slots, within some per cent. */
static void test_placement__shares_are_even(void **)
{
    for (size_t n = 1; n <= MEMBERS_MAX; n++) {
        struct placement placement = members(n);

        for (unsigned copies = 1; copies <= 3; copies++) {
            double share = PLACEMENT_SLOTS * (copies < n ? (double)copies / (double)n : 1.0);

            for (size_t i = 0; i < n; i++) {
                double held = 0;

                for (unsigned slot = 0; slot < PLACEMENT_SLOTS; slot++) {
                    held += holds(&placement, slot, copies, placement.ids[i]);
                }
                assert_true(held > share * 0.87 && held < share * 1.13);
                if (n <= 5 && copies == 3) {
                    assert_true(held > share * 0.97 && held < share * 1.03);
                }
            }
        }
    }
}

/* A member more or less moves its own share and nothing else: nobody gets a slot from anybody but
 * the one that left, nobody gives one to anybody but the one that joined. */
static void test_placement__only_one_share_moves(void **)
{
    struct placement five = members(5), six = members(6);
    unsigned moved = 0;

    for (unsigned slot = 0; slot < PLACEMENT_SLOTS; slot++) {
        bool is_new = holds(&six, slot, 3, six.ids[5]);
        unsigned gave = 0;

        for (size_t i = 0; i < five.n; i++) {
            bool before = holds(&five, slot, 3, five.ids[i]);
            bool after = holds(&six, slot, 3, five.ids[i]);

            assert_true(before || !after);
            gave += before && !after;
        }
        assert_int_equal(gave, is_new);
        moved += is_new;
    }
    assert_true(moved > PLACEMENT_SLOTS * 45 / 100 && moved < PLACEMENT_SLOTS * 55 / 100);
}

/* The order in which members joined does not matter, and a node that lost its disk, with a new id,
 * has its old place. */
static void test_placement__place_goes_with_the_name(void **)
{
    struct placement before = members(5), after;
    struct member_record records[5];

    for (size_t i = 0; i < 5; i++) {
        records[i] = member_of(5 - i);
    }
    records[3].id = 999;
    placement_make(records, 5, NULL, 0, &after);
    for (unsigned slot = 0; slot < PLACEMENT_SLOTS; slot++) {
        uint64_t old[MEMBERS_MAX], new[MEMBERS_MAX];

        assert_int_equal(placement_rank(&before, slot, old), placement_rank(&after, slot, new));
        for (size_t i = 0; i < 5; i++) {
            assert_int_equal(new[i], old[i] == 102 ? 999 : old[i]);
        }
    }
}

static void test_placement__uploads_spread_over_the_slots(void **)
{
    unsigned count[16] = {};

    for (unsigned i = 0; i < 16000; i++) {
        char id[32];

        snprintf(id, sizeof id, "0000000000000001-%08x", i);
        count[placement_slot(bytes_of_string(id)) * 16 / PLACEMENT_SLOTS]++;
    }
    for (unsigned i = 0; i < 16; i++) {
        assert_true(count[i] > 850 && count[i] < 1150);
    }
}

static void test_placement__duties(void **)
{
    struct placement placement = members(5);
    uint64_t rank[MEMBERS_MAX];

    assert_int_equal(placement_rank(&placement, 7, rank), 5);
    {
        const uint64_t right[] = {rank[0], rank[1], rank[2]};
        const uint64_t one[] = {rank[3], 77}; /* 77 left the cluster. */
        const uint64_t wrong[] = {rank[3], rank[0], rank[4]};
        const uint64_t four[] = {rank[0], rank[4], rank[2], rank[1]};
        const struct {
            const uint64_t *holders;
            size_t n;
            enum placement_duty duties[5]; /* In the order of rank. */
        } cases[] = {
            {right, 3, {DUTY_NONE, DUTY_NONE, DUTY_NONE, DUTY_NONE, DUTY_NONE}},
            {one, 2, {DUTY_REPAIR, DUTY_REPAIR, DUTY_REPAIR, DUTY_NONE, DUTY_NONE}},
            {one + 1, 1, {DUTY_NONE, DUTY_NONE, DUTY_NONE, DUTY_NONE, DUTY_NONE}},
            {wrong, 3, {DUTY_NONE, DUTY_MOVE, DUTY_MOVE, DUTY_NONE, DUTY_NONE}},
            {four, 4, {DUTY_NONE, DUTY_NONE, DUTY_NONE, DUTY_NONE, DUTY_RELEASE}},
            {four, 3, {DUTY_NONE, DUTY_MOVE, DUTY_NONE, DUTY_NONE, DUTY_NONE}},
        };

        for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
            for (size_t k = 0; k < 5; k++) {
                assert_int_equal(
                    placement_duty(&placement, 7, 3, cases[i].holders, cases[i].n, rank[k]),
                    cases[i].duties[k]);
            }
        }
    }
}

/* With as many members as copies all hold everything. */
static void test_placement__small_clusters_hold_all(void **)
{
    struct placement placement = members(3);

    for (unsigned slot = 0; slot < PLACEMENT_SLOTS; slot++) {
        for (size_t i = 0; i < 3; i++) {
            const uint64_t other = placement.ids[(i + 1) % 3];

            assert_int_equal(placement_duty(&placement, slot, 3, &other, 1, placement.ids[i]),
                             DUTY_REPAIR);
            assert_int_equal(placement_duty(&placement, slot, 3, placement.ids, 3, other),
                             DUTY_NONE);
        }
    }
}

static struct placement with_witness(size_t n_others)
{
    const struct member_record witness = {
        .id = 7, .name = BYTES_LITERAL("small"), .is_witness = true};

    return members_and(n_others, &witness);
}

static void test_placement__a_witness_only_stands_in(void **)
{
    const struct placement two = members(2), three = with_witness(2);
    const uint64_t all[] = {7, 101, 102};

    for (unsigned slot = 0; slot < PLACEMENT_SLOTS; slot++) {
        uint64_t before[MEMBERS_MAX], rank[MEMBERS_MAX];

        assert_int_equal(placement_rank(&two, slot, before), 2);
        assert_int_equal(placement_rank(&three, slot, rank), 3);
        assert_memory_equal(rank, before, 2 * sizeof rank[0]);
        assert_int_equal(rank[2], 7);
        assert_int_equal(placement_duty(&three, slot, 3, all + 1, 1, 7), DUTY_NONE);
        assert_int_equal(placement_duty(&three, slot, 3, all, 1, 101), DUTY_REPAIR);
        assert_int_equal(placement_duty(&three, slot, 3, all, 2, 102), DUTY_MOVE);
        assert_int_equal(placement_duty(&three, slot, 3, all, 2, 7), DUTY_NONE);
        assert_int_equal(placement_duty(&three, slot, 3, all, 3, 7), DUTY_RELEASE);
    }
}

static void test_placement__a_witness_keeps_the_second_copy(void **)
{
    const struct placement two = with_witness(1), alone = with_witness(0);
    const uint64_t both[] = {7, 101};

    assert_int_equal(placement_duty(&two, 0, 3, both, 2, 7), DUTY_NONE);
    assert_int_equal(placement_duty(&two, 0, 1, both, 2, 7), DUTY_RELEASE);
    assert_int_equal(placement_wanted(&alone, 3), 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_placement__shares_are_even),
        cmocka_unit_test(test_placement__only_one_share_moves),
        cmocka_unit_test(test_placement__place_goes_with_the_name),
        cmocka_unit_test(test_placement__uploads_spread_over_the_slots),
        cmocka_unit_test(test_placement__duties),
        cmocka_unit_test(test_placement__small_clusters_hold_all),
        cmocka_unit_test(test_placement__a_witness_only_stands_in),
        cmocka_unit_test(test_placement__a_witness_keeps_the_second_copy),
    };

    return cmocka_run_group_tests_name("store/placement", tests, NULL, NULL);
}
