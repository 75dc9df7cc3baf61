/* Wrong passwords: who has to wait, for how long, and who does not. */

#include "base/bytes.h"
#include "base/hex.h"
#include "node/access/attempts.h"
#include "node/access/login_gossip.h"
#include "tests/lib/test.h"

static const uint8_t office[16] = {[10] = 0xff, 0xff, 10, 0, 0, 1};
static const uint8_t home[16] = {[10] = 0xff, 0xff, 10, 0, 0, 2};

static struct attempt_origin origin_of(const char *user, const uint8_t network[16])
{
    struct attempt_origin origin;

    attempt_origin_of(bytes_of_string(user), network, 7, &origin);
    return origin;
}

static bool guess(struct attempts *attempts, const struct attempt_origin *origin, unsigned password,
                  uint64_t now_ms)
{
    uint8_t mac[32] = {(uint8_t)password, (uint8_t)(password >> 8)};

    return attempts_begin(attempts, origin, mac, now_ms);
}

static void test_attempts__delay_doubles(void **)
{
    struct attempt_origin alice = origin_of("alice", office);
    struct attempts *attempts = attempts_open();
    uint64_t now_ms = 1000, expected = 1000;
    unsigned i;

    for (i = 1; i <= ATTEMPTS_FREE; i++) {
        assert_int_equal(attempts_wait_ms(attempts, alice.pair, now_ms), 0);
        assert_true(guess(attempts, &alice, i, now_ms));
    }
    for (; i < 40; i++) {
        assert_int_equal(attempts_wait_ms(attempts, alice.pair, now_ms), 0);
        assert_true(guess(attempts, &alice, i, now_ms));
        assert_int_equal(attempts_wait_ms(attempts, alice.pair, now_ms), expected);
        now_ms += expected;
        expected = expected * 2 < ATTEMPTS_DELAY_MAX_MS ? expected * 2 : ATTEMPTS_DELAY_MAX_MS;
    }
    attempts_close(attempts);
}

static void test_attempts__others_do_not_wait(void **)
{
    struct attempt_origin alice = origin_of("alice", office), away = origin_of("alice", home);
    struct attempt_origin bob = origin_of("bob", office), renewed;
    struct attempts *attempts = attempts_open();
    unsigned i;

    for (i = 0; i < 20; i++) {
        guess(attempts, &alice, i + 1, 1000);
    }
    attempt_origin_of(BYTES_LITERAL("alice"), office, 8, &renewed);
    assert_true(attempts_wait_ms(attempts, alice.pair, 1000) > 0);
    assert_int_equal(attempts_wait_ms(attempts, away.pair, 1000), 0);
    assert_int_equal(attempts_wait_ms(attempts, bob.pair, 1000), 0);
    assert_int_equal(attempts_wait_ms(attempts, renewed.pair, 1000), 0);
    /* Whoever shares less with the guesses is served first. */
    assert_true(attempts_load(attempts, &alice, 1000) > attempts_load(attempts, &bob, 1000));
    assert_true(attempts_load(attempts, &bob, 1000) > 0);
    assert_int_equal(attempts_load(attempts, &(struct attempt_origin){{}, 1, 2}, 1000), 0);
    attempts_worked(attempts, alice.pair, 2000);
    assert_int_equal(attempts_wait_ms(attempts, alice.pair, 2000), 0);
    assert_true(attempts_is_known(attempts, alice.pair, 3000));
    assert_false(attempts_is_known(attempts, bob.pair, 3000));
    attempts_close(attempts);
}

/* Machines that repeat old passwords for ever lock nobody out. */
static void test_attempts__the_same_passwords_count_once(void **)
{
    struct attempt_origin alice = origin_of("alice", office);
    struct attempts *attempts = attempts_open();
    unsigned i;

    for (i = 1; i <= ATTEMPTS_REMEMBERED; i++) {
        assert_true(guess(attempts, &alice, i, 1000));
    }
    for (i = 0; i < 100; i++) {
        assert_false(guess(attempts, &alice, 1 + i % ATTEMPTS_REMEMBERED, 1000 + i));
    }
    assert_int_equal(attempts_wait_ms(attempts, alice.pair, 1100), 0);
    /* One more takes the place of the oldest. */
    assert_true(guess(attempts, &alice, 100, 1100));
    assert_false(guess(attempts, &alice, 2, 1100));
    assert_true(guess(attempts, &alice, 1, 1100));
    attempts_close(attempts);
}

static void heard(void *data, const uint8_t pair[16], enum login_gossip_kind kind)
{
    if (kind == GOSSIP_WORKED) {
        attempts_worked(data, pair, 1000);
    } else {
        attempts_heard(data, pair, 1000);
    }
}

static void test_attempts__count_over_all_nodes(void **)
{
    struct attempt_origin alice = origin_of("alice", office);
    struct attempts *attempts = attempts_open();
    char text[34 * 2] = "";
    unsigned i;

    hex_format(bytes_of(alice.pair, 16), text);
    text[32] = '-';
    for (i = 0; i <= ATTEMPTS_FREE; i++) {
        assert_true(login_gossip_read(bytes_of(text, 33), heard, attempts));
    }
    assert_true(attempts_wait_ms(attempts, alice.pair, 1000) > 0);
    assert_false(login_gossip_read(bytes_of(text, 32), heard, attempts));
    text[32] = '#';
    assert_false(login_gossip_read(bytes_of(text, 33), heard, attempts));
    text[32] = '+';
    assert_true(login_gossip_read(bytes_of(text, 33), heard, attempts));
    assert_int_equal(attempts_wait_ms(attempts, alice.pair, 1000), 0);
    text[3] = 'G';
    assert_false(login_gossip_read(bytes_of(text, 33), heard, attempts));
    attempts_close(attempts);
}

static void test_attempts__are_forgotten_after_a_pause(void **)
{
    struct attempt_origin alice = origin_of("alice", office);
    struct attempts *attempts = attempts_open();
    uint64_t now_ms = 1000;

    for (unsigned i = 1; i <= ATTEMPTS_FREE; i++) {
        assert_true(guess(attempts, &alice, i, now_ms));
    }
    now_ms += ATTEMPTS_FORGOTTEN_MS;
    assert_true(guess(attempts, &alice, 100, now_ms));
    assert_true(attempts_wait_ms(attempts, alice.pair, now_ms) > 0);
    now_ms += ATTEMPTS_FORGOTTEN_MS + 1;
    assert_true(guess(attempts, &alice, 100, now_ms)); /* It is no repetition any more. */
    assert_int_equal(attempts_wait_ms(attempts, alice.pair, now_ms), 0);
    attempts_close(attempts);
}

static void test_attempts__the_load_of_account_and_network_fades(void **)
{
    struct attempt_origin alice = origin_of("alice", office);
    struct attempts *attempts = attempts_open();

    for (unsigned i = 1; i <= 10; i++) {
        guess(attempts, &alice, i, 1000);
    }
    assert_true(attempts_load(attempts, &alice, 1000) > 0);
    assert_int_equal(attempts_load(attempts, &alice, 61000), 0);
    attempts_close(attempts);
}

constexpr int RIVALS = 4; /* This many pairs with the same first bytes have room. */

static struct attempt_origin rival(size_t number)
{
    return (struct attempt_origin){.pair = {1, 1, (uint8_t)number}};
}

static void guess_until_delayed(struct attempts *attempts, size_t number, uint64_t now_ms)
{
    const struct attempt_origin origin = rival(number);

    for (unsigned i = 1; i <= ATTEMPTS_FREE + 1; i++) {
        guess(attempts, &origin, i, now_ms);
    }
}

static bool is_delayed(const struct attempts *attempts, size_t number)
{
    const struct attempt_origin origin = rival(number);

    return attempts_wait_ms(attempts, origin.pair, 1100) > 0;
}

/* The pair that logged in is the oldest of all. It and the oldest other one take every position. */
static void test_attempts__a_new_pair_replaces_the_oldest_that_never_logged_in(void **)
{
    for (size_t i = 0; i < RIVALS * RIVALS; i++) {
        size_t known = i / RIVALS, oldest = i % RIVALS;
        const struct attempt_origin logged_in = rival(known);
        struct attempts *attempts;

        if (known == oldest) {
            continue;
        }
        attempts = attempts_open();
        for (size_t k = 0; k < RIVALS; k++) {
            guess_until_delayed(attempts, k, k == known ? 1000 : k == oldest ? 1010 : 1020);
        }
        attempts_worked(attempts, logged_in.pair, 1000);
        guess_until_delayed(attempts, RIVALS, 1030);
        assert_true(attempts_is_known(attempts, logged_in.pair, 1100));
        for (size_t k = 0; k <= RIVALS; k++) {
            if (is_delayed(attempts, k) != (k != known && k != oldest)) {
                fail_msg("pair %zu, if %zu logged in and %zu is the oldest", k, known, oldest);
            }
        }
        attempts_close(attempts);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_attempts__delay_doubles),
        cmocka_unit_test(test_attempts__others_do_not_wait),
        cmocka_unit_test(test_attempts__the_same_passwords_count_once),
        cmocka_unit_test(test_attempts__count_over_all_nodes),
        cmocka_unit_test(test_attempts__are_forgotten_after_a_pause),
        cmocka_unit_test(test_attempts__the_load_of_account_and_network_fades),
        cmocka_unit_test(test_attempts__a_new_pair_replaces_the_oldest_that_never_logged_in),
    };

    return cmocka_run_group_tests_name("node/attempts", tests, NULL, NULL);
}
