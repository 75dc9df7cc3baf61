/* The shares of accounts in a pool. */

#include "base/shares.h"
#include "tests/lib/test.h"

/* The first two have one counter in common. */
static const uint64_t accounts[] = {0x100000001, 0x200000001, 0x300000003};

static size_t take_all(struct shares *shares, size_t capacity, uint64_t account, size_t amount)
{
    size_t taken = 0;

    while (shares_take(shares, capacity, account, amount)) {
        taken += amount;
    }
    return taken;
}

static void test_shares__each_account_leaves_an_eighth(void **)
{
    static const struct {
        size_t capacity, amount, taken[3];
    } cases[] = {
        {1, 1, {1, 0, 0}},
        {SHARES_CAPACITY(8), 1, {8, 1, 0}},
        {SHARES_CAPACITY(200), 1, {200, 25, 3}},
        {4096, 1, {3584, 448, 56}},
        {128 << 20, 4 << 20, {112 << 20, 12 << 20, 0}},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct shares shares = {};

        for (size_t k = 0; k < 3; k++) {
            assert_int_equal(take_all(&shares, cases[i].capacity, accounts[k], cases[i].amount),
                             cases[i].taken[k]);
        }
        for (size_t k = 0; k < 3; k++) {
            assert_int_equal(shares_held(&shares, accounts[k]), cases[i].taken[k]);
            shares_give_back(&shares, accounts[k], cases[i].taken[k]);
        }
        assert_int_equal(shares_largest(&shares), 0);
        assert_int_equal(take_all(&shares, cases[i].capacity, accounts[2], cases[i].amount),
                         cases[i].taken[0]);
    }
}

static void test_shares__the_capacity_for_an_amount_is_exact(void **)
{
    for (size_t n = 1; n <= 10000; n++) {
        assert_true(share_fits(SHARES_CAPACITY(n), 0, 0, n));
        assert_false(share_fits(SHARES_CAPACITY(n), 0, 0, n + 1));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_shares__each_account_leaves_an_eighth),
        cmocka_unit_test(test_shares__the_capacity_for_an_amount_is_exact),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
