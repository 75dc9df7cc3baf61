/* Which checks of passwords keep their places while more wait than can be looked at. No loop runs,
 * so none of them ends: the first LOGINS_HASHES_MAX are with their worker, the others wait. */

#include "node/access/logins.h"

#include "base/hex.h"
#include "base/memory.h"
#include "node/access/access.h"
#include "node/core/worker.h"
#include "tests/lib/catalog_fixture.h"

constexpr int WAITING = LOGINS_HASHES_MAX + LOGINS_QUEUE_MAX;

/* A node whose queue is full of checks from network 1. */
struct crowded_node {
    struct catalog_fixture fixture;
    struct worker worker;
    struct login_check crowd[WAITING];
    struct login_check *others; /* There is room for as many as the test asked for. */
    size_t n_others;
    char last_user[16];
};

/* Checks cannot be canceled, so each test's node stays until the process ends. */
static struct crowded_node nodes[4];
static size_t n_nodes;

static bool start_check(struct crowded_node *node, struct login_check *check, const char *user,
                        const char *password, uint8_t network)
{
    enum error error = OK;

    check->network[0] = network;
    assert_int_equal(credentials_set(text_of(user), text_of(password), &check->credentials), OK);
    if (!login_check_start(&node->worker, check, &error, NULL)) {
        return true;
    }
    assert_int_equal(error, ERROR_BUSY);
    return false;
}

static bool is_taken(struct crowded_node *node, const char *user, uint8_t network)
{
    return start_check(node, &node->others[node->n_others++], user, "secret", network);
}

static struct crowded_node *open_crowded(size_t n_others)
{
    struct crowded_node *node = &nodes[n_nodes++];

    assert_true(n_nodes <= sizeof nodes / sizeof nodes[0]);
    fixture_init(&node->fixture);
    worker_init(&node->worker, 0);
    node->worker.access = access_cache_open(OPEN_NOBODY);
    node->worker.catalog = node->fixture.catalog;
    node->others = memory_zero(n_others * sizeof *node->others);
    for (size_t i = 0; i < WAITING; i++) {
        snprintf(node->last_user, sizeof node->last_user, "user-%zu", i);
        assert_true(start_check(node, &node->crowd[i], node->last_user, "secret", 1));
    }
    return node;
}

/* Counts the checks that were answered that there is no place. */
static size_t count_dropped(const struct login_check *checks, size_t n)
{
    size_t n_dropped = 0;

    for (size_t i = 0; i < n; i++) {
        n_dropped += checks[i].answer == ERROR_BUSY;
    }
    return n_dropped;
}

/* Another node reports that the user logged in from network 1. */
static void hear_login(struct crowded_node *node, const char *user)
{
    const uint8_t network[16] = {1};
    struct attempt_origin origin;
    char text[33];

    attempt_origin_of(text_of(user), network, 0, &origin);
    hex_format(bytes_of(origin.pair, sizeof origin.pair), text);
    text[32] = '+';
    assert_true(logins_hear(access_logins(node->worker.access), bytes_of(text, sizeof text)));
}

static void test_logins__only_a_quieter_network_gets_a_place_in_a_full_queue(void **)
{
    static const char *const passwords[] = {"a", "b", "c", "d", "e"};
    struct crowded_node *node = open_crowded(5);

    /* Each attempt adds to ann's load, so that none of the crowd has more in the end. */
    for (uint8_t i = 0; i < 4; i++) {
        assert_true(start_check(node, &node->others[i], "ann", passwords[i], (uint8_t)(2 + i)));
        assert_int_equal(count_dropped(node->crowd, WAITING), i + 1);
    }
    assert_false(start_check(node, &node->others[4], "ann", passwords[4], 1));
    assert_int_equal(count_dropped(node->crowd, WAITING), 4);
    fixture_release(&node->fixture);
}

static void test_logins__a_repeated_password_keeps_its_place(void **)
{
    struct crowded_node *node = open_crowded(2 + LOGINS_QUEUE_MAX);
    char user[16];

    assert_true(is_taken(node, node->last_user, 1));
    assert_true(is_taken(node, "latest", 1)); /* The repeated one has moved to a better place. */
    /* People from quiet networks take the places of all others. */
    for (size_t i = 0; i < LOGINS_QUEUE_MAX; i++) {
        snprintf(user, sizeof user, "quiet-%zu", i);
        assert_true(is_taken(node, user, (uint8_t)(2 + i)));
        assert_int_equal(count_dropped(node->crowd, WAITING) + count_dropped(node->others, 2),
                         i + 1);
    }
    assert_int_equal(count_dropped(&node->crowd[WAITING - 1], 1), 0);
    assert_int_equal(count_dropped(node->others, 1), 0);
    fixture_release(&node->fixture);
}

static void test_logins__an_account_that_logged_in_recently_has_its_own_place(void **)
{
    struct crowded_node *node = open_crowded(1);

    hear_login(node, "ann");
    assert_true(is_taken(node, "ann", 1));
    assert_int_equal(count_dropped(node->crowd, WAITING), 0);
    fixture_release(&node->fixture);
}

static void test_logins__repeats_of_a_password_have_a_limit(void **)
{
    struct crowded_node *node = open_crowded(LOGINS_REPEATS_MAX + 1);

    for (size_t i = 0; i < LOGINS_REPEATS_MAX; i++) {
        assert_true(is_taken(node, "user-0", 1));
    }
    assert_false(is_taken(node, "user-0", 1));
    fixture_release(&node->fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_logins__only_a_quieter_network_gets_a_place_in_a_full_queue),
        cmocka_unit_test(test_logins__a_repeated_password_keeps_its_place),
        cmocka_unit_test(test_logins__an_account_that_logged_in_recently_has_its_own_place),
        cmocka_unit_test(test_logins__repeats_of_a_password_have_a_limit),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
