/* Three nodes ask a directory about passwords at once. The directory is a counter that the nodes
 * share: it forgets wrong passwords with the next right one, as real ones do. */

#include "base/hex.h"
#include "node/access/lockout_guard.h"

#include "base/clock.h"
#include "node/access/directory_login.h"
#include "node/access/logins.h"
#include "tests/lib/blob_cluster.h"

constexpr unsigned AT_ONCE = 8; /* By each node. */
constexpr int RIGHT = 200;

static struct {
    pthread_mutex_t lock;
    unsigned n_asked, n_wrong, most_wrong;
} directory = {.lock = PTHREAD_MUTEX_INITIALIZER};

struct login {
    struct task task;
    struct test_node *node;
    unsigned lost; /* A bit for each node that this one does not reach. */
    struct guess_vote vote;
    uv_sem_t done;
};

static struct lockout_guard *guard_of(const struct test_node *node)
{
    return directory_logins_guard(logins_directory(access_logins(node->worker.access)));
}

static void judged_cb(struct guess_vote *vote)
{
    struct login *login = vote->data;
    bool is_right = vote->guess.password[0] == RIGHT;

    if (vote->decision == GUESS_NEW) {
        pthread_mutex_lock(&directory.lock);
        directory.n_asked++;
        directory.n_wrong = is_right ? 0 : directory.n_wrong + 1;
        if (directory.n_wrong > directory.most_wrong) {
            directory.most_wrong = directory.n_wrong;
        }
        pthread_mutex_unlock(&directory.lock);
        lockout_guard_settle(vote, is_right ? GOSSIP_GUESS_WORKED : GOSSIP_GUESS_WRONG);
    }
    uv_sem_post(&login->done);
}

static void ask_run(struct task *task)
{
    struct login *login = container_of(task, struct login, task);

    for (unsigned i = 0; login->lost != 0 && i < NODES; i++) {
        peers_mark(login->node->worker.peers, cluster.nodes[i].id, (login->lost >> i & 1) != 0);
    }
    lockout_guard_ask(guard_of(login->node), &login->node->worker, &login->vote, judged_cb);
}

static void prepare(struct login *login, unsigned node, uint8_t person, uint8_t password)
{
    *login = (struct login){.node = &cluster.nodes[node], .task = {.run = ask_run}};
    login->vote.data = login;
    login->vote.guess = (struct guess){.person = {person, 1}, .password = {password, 1}};
    login->vote.until_ms = clock_monotonic_ms() + 60000; /* Only stops what hangs. */
    assert_int_equal(uv_sem_init(&login->done, 0), 0);
}

static void start(struct login *login, unsigned node, uint8_t person, uint8_t password)
{
    prepare(login, node, person, password);
    mailbox_post(&login->node->worker.mailbox, &login->task);
}

static enum guess_decision end(struct login *login)
{
    uv_sem_wait(&login->done);
    uv_sem_destroy(&login->done);
    return login->vote.decision;
}

static enum guess_decision try(unsigned node, uint8_t person, uint8_t password)
{
    struct login login;

    start(&login, node, person, password);
    return end(&login);
}

/* A password that passes once every running member answers in time. */
static void pass(unsigned node, uint8_t person, uint8_t password)
{
    for (unsigned i = 0; try(node, person, password) != GUESS_NEW; i++) {
        assert_true(i < 600);
        uv_sleep(100);
    }
}

static void try_without(unsigned node, unsigned lost, uint8_t password)
{
    struct login login;

    prepare(&login, node, 1, password);
    login.lost = lost;
    login.vote.until_ms = 0;
    mailbox_post(&login.node->worker.mailbox, &login.task);
    (void)end(&login);
}

static int setup(void **state)
{
    directory.n_asked = directory.n_wrong = directory.most_wrong = 0;
    return cluster_setup(state);
}

static void test_lockout_guard__all_nodes_at_once_let_no_more_through(void **)
{
    struct login logins[NODES][AT_ONCE];
    unsigned n[GUESS_TOO_MANY + 1] = {};
    uint64_t begun_ms = clock_monotonic_ms();
    bool has_heard_all;

    for (unsigned i = 0; i < AT_ONCE; i++) {
        for (unsigned node = 0; node < NODES; node++) {
            start(&logins[node][i], node, 1, (uint8_t)(1 + node * AT_ONCE + i));
        }
    }
    for (unsigned node = 0; node < NODES; node++) {
        for (unsigned i = 0; i < AT_ONCE; i++) {
            n[end(&logins[node][i])]++;
        }
    }
    /* A member that is slow to answer counts as absent, and then fewer pass. */
    has_heard_all = clock_monotonic_ms() - begun_ms < PEER_CONNECT_MS;
    assert_in_range(directory.n_asked, has_heard_all ? FAILED_ATTEMPTS_MAX : 0,
                    FAILED_ATTEMPTS_MAX);
    assert_int_equal(n[GUESS_NEW], directory.n_asked);
    assert_int_equal(n[GUESS_TOO_MANY], NODES * AT_ONCE - directory.n_asked);
}

static void test_lockout_guard__one_wrong_password_counts_once(void **)
{
    struct login logins[NODES];
    unsigned n_known = 0;

    for (unsigned node = 0; node < NODES; node++) {
        start(&logins[node], node, 1, 1);
    }
    for (unsigned node = 0; node < NODES; node++) {
        n_known += end(&logins[node]) == GUESS_KNOWN;
    }
    assert_int_equal(directory.n_asked, 1);
    assert_int_equal(n_known, NODES - 1);
}

static void test_lockout_guard__people_come_in_while_strangers_try(void **)
{
    struct login strangers[NODES][AT_ONCE], people[NODES];

    for (unsigned node = 0; node < NODES; node++) { /* News of a login may come late. */
        pass(node, 1, RIGHT);
    }
    for (unsigned i = 0; i < AT_ONCE; i++) {
        for (unsigned node = 0; node < NODES; node++) {
            start(&strangers[node][i], node, 1, (uint8_t)(1 + node * AT_ONCE + i));
            if (i == AT_ONCE / 2) {
                start(&people[node], node, 1, RIGHT);
            }
        }
    }
    for (unsigned node = 0; node < NODES; node++) {
        assert_int_equal(end(&people[node]), GUESS_NEW);
        for (unsigned i = 0; i < AT_ONCE; i++) {
            (void)end(&strangers[node][i]);
        }
    }
    assert_true(directory.most_wrong <= FAILED_ATTEMPTS_MAX + 1);
}

static void test_lockout_guard__a_node_that_starts_anew_adds_none(void **)
{
    struct test_node *first = &cluster.nodes[0];
    char internal[64];

    snprintf(internal, sizeof internal, "%s", first->internal);
    for (uint8_t i = 1; i <= FAILED_ATTEMPTS_MAX; i++) {
        pass(i % NODES, 1, i);
    }
    node_stop(first);
    node_start(first, internal);
    for (unsigned node = 0; node < NODES; node++) {
        assert_int_equal(try(node, 1, (uint8_t)(10 + node)), GUESS_TOO_MANY);
    }
    assert_int_equal(directory.n_asked, FAILED_ATTEMPTS_MAX);
}

static void test_lockout_guard__a_node_that_is_left_alone_lets_people_in(void **)
{
    assert_int_equal(try(1, 1, RIGHT), GUESS_NEW);
    node_stop(&cluster.nodes[0]);
    assert_int_equal(try(1, 2, 1), GUESS_NEW);
    pass(2, 2, 2);
    assert_int_equal(try(2, 2, 3), GUESS_TOO_MANY); /* The third is the absent node's. */
    node_stop(&cluster.nodes[1]);
    assert_int_equal(try(2, 3, RIGHT), GUESS_NEW);
    assert_int_equal(try(2, 4, 1), GUESS_NEW);
    assert_int_equal(try(2, 4, 2), GUESS_TOO_MANY);
    assert_int_equal(try(2, 1, 1), GUESS_NEW);
    assert_int_equal(try(2, 1, 2), GUESS_TOO_MANY);
    assert_int_equal(try(2, 1, RIGHT), GUESS_NEW); /* It worked at another node. */
}

static void test_lockout_guard__a_login_ends_the_wrong_ones_at_all_nodes(void **)
{
    pass(0, 1, RIGHT);
    for (uint8_t i = 1; i <= FAILED_ATTEMPTS_MAX; i++) {
        pass(0, 1, i);
    }
    pass(0, 1, RIGHT);
    for (uint8_t i = 1; i <= FAILED_ATTEMPTS_MAX; i++) {
        pass(i % NODES, 1, 10 + i);
    }
    assert_int_equal(try(1, 1, 20), GUESS_TOO_MANY);
    assert_int_equal(directory.most_wrong, FAILED_ATTEMPTS_MAX);
}

static void test_lockout_guard__gossip_needs_one_vote_for_each_event(void **)
{
    struct lockout_guard *guard = lockout_guard_open();
    struct bytes wrong = BYTES_LITERAL("01010000000000000101000000000000~");
    struct bytes other = BYTES_LITERAL("01010000000000000101000000000000-");
    struct bytes votes = BYTES_LITERAL("00000000000000010000000000000002");

    for (size_t size = 0; size <= votes.size; size++) {
        assert_int_equal(lockout_guard_hear_votes(guard, wrong, bytes_slice(votes, 0, size)),
                         size == 16);
        assert_false(lockout_guard_hear_votes(guard, other, bytes_slice(votes, 0, size)));
    }
    lockout_guard_close(guard);
}

/* As on a busy machine: for each password, another member seems absent. */
static void test_lockout_guard__changing_majorities_let_no_more_through(void **)
{
    for (uint8_t i = 0; i < 2 * NODES; i++) {
        try_without(i % NODES, 1u << (i + 2) % NODES, i + 1);
    }
    assert_in_range(directory.n_asked, 0, FAILED_ATTEMPTS_MAX);
}

static void test_lockout_guard__both_sides_of_a_split_let_no_more_through(void **)
{
    for (uint8_t i = 1; i <= FAILED_ATTEMPTS_MAX; i++) {
        try_without(0, 4, i);
        try_without(2, 1 | 2, 10 + i);
    }
    assert_in_range(directory.n_asked, 1, FAILED_ATTEMPTS_MAX);
}

static void test_lockout_guard__a_member_counts_each_guess_that_it_agrees_to(void **)
{
    static const struct {
        const char *guess, *vote;
        unsigned status;
    } rows[] = {
        {"01010000000000000101000000000000", "0000000000000001", 204},
        {"01010000000000000101000000000000", "0000000000000002", 409},
        {"01010000000000000201000000000000", "0000000000000003", 204},
        {"01010000000000000301000000000000", "0000000000000004", 204},
        {"01010000000000000401000000000000", "0000000000000005", 204},
        {"01010000000000000501000000000000", "0000000000000006", 409},
        {"02010000000000000101000000000000", "", 0},
        {"02010000000000000101000000000000", "0000000000000000", 0},
        {"02010000000000000101000000000000", "not hex", 0},
        {"0201", "0000000000000004", 0},
    };
    struct lockout_guard *guard = lockout_guard_open();

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct guess_tally tally = {};
        uint64_t retry_ms;

        if (lockout_guard_answer(guard, bytes_of_string(rows[i].guess),
                                 bytes_of_string(rows[i].vote), &tally,
                                 &retry_ms) != rows[i].status) {
            fail_msg("%s in vote '%s'", rows[i].guess, rows[i].vote);
        }
    }
    lockout_guard_close(guard);
}

static void decided_cb(struct guess_vote *vote)
{
    *(enum guess_decision *)vote->data = vote->decision;
}

/* A node without peers decides at once. With is_answered, the directory refuses the password. */
static enum guess_decision try_alone(struct lockout_guard *guard, uint8_t password,
                                     bool is_answered)
{
    static struct worker worker;
    enum guess_decision decision = GUESS_NEW;
    struct guess_vote vote = {.data = &decision,
                              .guess = {.person = {1, 1}, .password = {password, 1}}};

    lockout_guard_ask(guard, &worker, &vote, decided_cb);
    if (decision == GUESS_NEW && is_answered) {
        lockout_guard_settle(&vote, GOSSIP_GUESS_WRONG);
    }
    return decision;
}

static void test_lockout_guard__a_single_node_sends_each_password_once(void **)
{
    struct lockout_guard *guard = lockout_guard_open();

    assert_int_equal(try_alone(guard, 1, false), GUESS_NEW);
    assert_int_equal(try_alone(guard, 1, false), GUESS_WAIT);
    assert_int_equal(try_alone(guard, 2, true), GUESS_NEW);
    assert_int_equal(try_alone(guard, 3, true), GUESS_NEW);
    assert_int_equal(try_alone(guard, 3, true), GUESS_KNOWN);
    assert_int_equal(try_alone(guard, 4, true), GUESS_WAIT);
    lockout_guard_close(guard);
}

static void test_lockout_guard__members_that_are_down_have_no_share(void **)
{
    try_without(0, 2 | 4, 1);
    try_without(0, 2 | 4, 2);
    assert_int_equal(directory.n_asked, 1);
}

/* Another node reports an answer of the directory. sign: as in login_gossip.c. Each password has a
 * vote of its own. */
static void hear(struct lockout_guard *guard, const struct guess *guess, char sign)
{
    char item[2 * sizeof *guess + 2] = {}, vote[17];

    hex_format(bytes_of(guess, sizeof *guess), item);
    item[2 * sizeof *guess] = sign;
    hex_format(bytes_of(guess->password, 8), vote);
    assert_true(lockout_guard_hear_votes(guard, bytes_of_string(item), bytes_of_string(vote)));
}

static void test_lockout_guard__a_refusal_that_only_other_members_know_counts(void **)
{
    const struct guess guess = {.person = {1, 1}, .password = {1, 1}};
    uint64_t begun_ms;

    for (unsigned node = 1; node < NODES; node++) {
        hear(guard_of(&cluster.nodes[node]), &guess, '~');
    }
    /* If both are too slow to answer, they count as absent. */
    begun_ms = clock_monotonic_ms();
    assert_true(try(0, 1, 1) == GUESS_KNOWN || clock_monotonic_ms() - begun_ms >= PEER_CONNECT_MS);
}

/* The tally of a round may be out of date, because the person has logged in meanwhile. */
static void test_lockout_guard__a_password_that_worked_gets_another_round(void **)
{
    static struct worker worker;
    struct lockout_guard *guard = lockout_guard_open();
    enum guess_decision decision = GUESS_WAIT;
    struct guess_vote vote = {.data = &decision,
                              .guess = {.person = {1, 1}, .password = {RIGHT, 1}},
                              .until_ms = UINT64_MAX};
    struct guess wrong = vote.guess;

    assert_int_equal(uv_loop_init(&worker.loop), 0);
    hear(guard, &vote.guess, '.');
    for (uint8_t i = 1; i <= FAILED_ATTEMPTS_MAX + 1; i++) {
        wrong.password[0] = i;
        hear(guard, &wrong, '~');
    }
    lockout_guard_ask(guard, &worker, &vote, decided_cb);
    hear(guard, &wrong, '.');
    assert_int_equal(uv_run(&worker.loop, UV_RUN_DEFAULT), 0);
    assert_int_equal(decision, GUESS_NEW);
    assert_int_equal(uv_loop_close(&worker.loop), 0);
    lockout_guard_close(guard);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_lockout_guard__all_nodes_at_once_let_no_more_through,
                                        setup, cluster_teardown),
        cmocka_unit_test_setup_teardown(test_lockout_guard__one_wrong_password_counts_once, setup,
                                        cluster_teardown),
        cmocka_unit_test_setup_teardown(test_lockout_guard__people_come_in_while_strangers_try,
                                        setup, cluster_teardown),
        cmocka_unit_test_setup_teardown(test_lockout_guard__a_node_that_starts_anew_adds_none,
                                        setup, cluster_teardown),
        cmocka_unit_test_setup_teardown(
            test_lockout_guard__a_node_that_is_left_alone_lets_people_in, setup, cluster_teardown),
        cmocka_unit_test_setup_teardown(test_lockout_guard__changing_majorities_let_no_more_through,
                                        setup, cluster_teardown),
        cmocka_unit_test_setup_teardown(
            test_lockout_guard__both_sides_of_a_split_let_no_more_through, setup, cluster_teardown),
        cmocka_unit_test_setup_teardown(
            test_lockout_guard__a_login_ends_the_wrong_ones_at_all_nodes, setup, cluster_teardown),
        cmocka_unit_test_setup_teardown(test_lockout_guard__members_that_are_down_have_no_share,
                                        setup, cluster_teardown),
        cmocka_unit_test_setup_teardown(
            test_lockout_guard__a_refusal_that_only_other_members_know_counts, setup,
            cluster_teardown),
        cmocka_unit_test(test_lockout_guard__gossip_needs_one_vote_for_each_event),
        cmocka_unit_test(test_lockout_guard__a_member_counts_each_guess_that_it_agrees_to),
        cmocka_unit_test(test_lockout_guard__a_single_node_sends_each_password_once),
        cmocka_unit_test(test_lockout_guard__a_password_that_worked_gets_another_round),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
