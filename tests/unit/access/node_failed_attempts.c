#include "node/access/failed_attempts.h"

#include "tests/lib/test.h"

static struct guess guess_of(uint8_t person, uint8_t password)
{
    return (struct guess){.person = {person, 1}, .password = {password, 1}};
}

static enum guess_decision judge(const struct failed_attempts *failed_attempts, uint8_t password,
                                 uint64_t now_ms)
{
    struct guess guess = guess_of(1, password);
    uint64_t retry_ms;

    return failed_attempts_judge(failed_attempts, &guess, FAILED_ATTEMPTS_MAX, now_ms, &retry_ms);
}

static void add(struct failed_attempts *failed_attempts, uint8_t password, bool is_wrong,
                uint64_t now_ms)
{
    struct guess guess = guess_of(1, password);

    failed_attempts_add(failed_attempts, &guess, 0, is_wrong, now_ms);
}

static void test_failed_attempts__no_more_than_a_few_reach_the_directory(void **)
{
    struct failed_attempts *failed_attempts = failed_attempts_open();
    struct guess other = guess_of(2, 9), fourth = guess_of(1, 4);
    uint64_t retry_ms;

    for (uint8_t i = 1; i <= FAILED_ATTEMPTS_MAX; i++) {
        assert_int_equal(judge(failed_attempts, i, 1000), GUESS_NEW);
        add(failed_attempts, i, false, 1000);
        add(failed_attempts, i, true, 1000); /* The same one: counts once. */
    }
    assert_int_equal(judge(failed_attempts, 1, 2000), GUESS_KNOWN);
    assert_int_equal(
        failed_attempts_judge(failed_attempts, &fourth, FAILED_ATTEMPTS_MAX, 2000, &retry_ms),
        GUESS_TOO_MANY);
    assert_int_equal(retry_ms, FAILED_ATTEMPTS_MS - 1000);
    assert_int_equal(
        failed_attempts_judge(failed_attempts, &other, FAILED_ATTEMPTS_MAX, 2000, &retry_ms),
        GUESS_NEW);
    assert_int_equal(judge(failed_attempts, 4, 1000 + FAILED_ATTEMPTS_MS), GUESS_NEW);
    failed_attempts_close(failed_attempts);
}

static void test_failed_attempts__the_answer_about_one_decides_about_others(void **)
{
    struct failed_attempts *failed_attempts = failed_attempts_open();
    struct guess first = guess_of(1, 1);

    add(failed_attempts, 1, false, 1000);
    assert_int_equal(judge(failed_attempts, 1, 1000), GUESS_WAIT); /* It may be right. */
    assert_int_equal(judge(failed_attempts, 2, 1000), GUESS_NEW);
    failed_attempts_remove(failed_attempts, &first, 0);
    assert_int_equal(judge(failed_attempts, 1, 1000), GUESS_NEW);
    add(failed_attempts, 2, true, 1000);
    add(failed_attempts, 3, true, 1000);
    add(failed_attempts, 4, false, 1000);
    assert_int_equal(judge(failed_attempts, 5, 1000), GUESS_WAIT);
    assert_int_equal(judge(failed_attempts, 2, 1000), GUESS_KNOWN);
    /* The directory did not say: it may have counted it. */
    assert_int_equal(judge(failed_attempts, 5, 1000 + GUESS_OPEN_MS), GUESS_TOO_MANY);
    add(failed_attempts, 4, true, 1000);
    assert_int_equal(judge(failed_attempts, 5, 1000), GUESS_TOO_MANY);
    failed_attempts_close(failed_attempts);
}

static void test_failed_attempts__news_of_one_vote_leaves_the_others(void **)
{
    struct failed_attempts *failed_attempts = failed_attempts_open();
    struct guess wrong = guess_of(1, 1), right = guess_of(1, 7);

    failed_attempts_add(failed_attempts, &wrong, 11, false, 1000);
    failed_attempts_remove(failed_attempts, &wrong, 12); /* Another node gave up the same one. */
    assert_int_equal(judge(failed_attempts, 1, 1000), GUESS_WAIT);
    failed_attempts_add(failed_attempts, &wrong, 11, true, 1000);
    failed_attempts_add(failed_attempts, &right, 13, false, 1000); /* A login's vote comes late. */
    failed_attempts_worked(failed_attempts, &right, 13);
    assert_int_equal(judge(failed_attempts, 1, 1000), GUESS_KNOWN);
    failed_attempts_worked(failed_attempts, &right, 11);
    assert_int_equal(judge(failed_attempts, 1, 1000), GUESS_NEW);
    failed_attempts_close(failed_attempts);
}

static void test_failed_attempts__news_of_a_refusal_after_the_login_counts_nothing(void **)
{
    struct failed_attempts *failed_attempts = failed_attempts_open();
    struct guess wrong = guess_of(1, 1), right = guess_of(1, 9);

    failed_attempts_add(failed_attempts, &wrong, 71, false, 1000);
    failed_attempts_worked(failed_attempts, &right, 71);
    for (uint8_t i = 2; i <= FAILED_ATTEMPTS_MAX + 1; i++) {
        add(failed_attempts, i, true, 1000);
    }
    failed_attempts_add(failed_attempts, &wrong, 71, true, 1000);
    assert_int_equal(judge(failed_attempts, 9, 2000), GUESS_NEW);
    failed_attempts_close(failed_attempts);
}

static void test_failed_attempts__one_without_an_answer_may_have_arrived_late(void **)
{
    struct failed_attempts *failed_attempts = failed_attempts_open();

    for (uint8_t i = 1; i <= FAILED_ATTEMPTS_MAX; i++) {
        add(failed_attempts, i, false, 1000);
    }
    assert_int_equal(judge(failed_attempts, 9, 1000 + FAILED_ATTEMPTS_MS), GUESS_TOO_MANY);
    assert_int_equal(judge(failed_attempts, 9, 1000 + GUESS_OPEN_MS + FAILED_ATTEMPTS_MS),
                     GUESS_NEW);
    failed_attempts_close(failed_attempts);
}

static void test_failed_attempts__slow_ones_count_together(void **)
{
    struct failed_attempts *failed_attempts = failed_attempts_open();
    uint64_t now_ms = 1000;

    for (uint8_t i = 1; i <= FAILED_ATTEMPTS_MAX; i++) {
        now_ms += FAILED_ATTEMPTS_MS - 1;
        assert_int_equal(judge(failed_attempts, i, now_ms), GUESS_NEW);
        add(failed_attempts, i, true, now_ms);
    }
    assert_int_equal(judge(failed_attempts, 9, now_ms + FAILED_ATTEMPTS_MS - 1), GUESS_TOO_MANY);
    now_ms += FAILED_ATTEMPTS_MS;
    assert_int_equal(judge(failed_attempts, 9, now_ms), GUESS_NEW);
    add(failed_attempts, 9, true, now_ms);
    assert_int_equal(judge(failed_attempts, 8, now_ms), GUESS_NEW); /* It is the first one again. */
    failed_attempts_close(failed_attempts);
}

static void test_failed_attempts__strangers_do_not_lock_anybody_out(void **)
{
    struct failed_attempts *failed_attempts = failed_attempts_open();
    struct guess right = guess_of(1, 7);

    failed_attempts_worked(failed_attempts, &right, 0);
    failed_attempts_worked(failed_attempts, &right, 0);
    for (uint8_t i = 1; i <= FAILED_ATTEMPTS_MAX; i++) {
        add(failed_attempts, i, true, 1000);
    }
    assert_int_equal(judge(failed_attempts, 8, 1000), GUESS_TOO_MANY);
    assert_int_equal(judge(failed_attempts, 7, 1000), GUESS_NEW);
    add(failed_attempts, 7, false, 1000);
    assert_int_equal(judge(failed_attempts, 7, 1000),
                     GUESS_WAIT);        /* Or several nodes would ask too often. */
    add(failed_attempts, 7, true, 1000); /* It is right no more. */
    assert_int_equal(judge(failed_attempts, 7, 1000), GUESS_KNOWN);
    failed_attempts_close(failed_attempts);
}

static void test_failed_attempts__an_older_password_is_not_one_more(void **)
{
    struct failed_attempts *failed_attempts = failed_attempts_open();
    struct guess older = guess_of(1, 6), right = guess_of(1, 7);

    failed_attempts_worked(failed_attempts, &older, 0);
    failed_attempts_worked(failed_attempts, &right, 0);
    for (uint8_t i = 1; i <= FAILED_ATTEMPTS_MAX; i++) {
        add(failed_attempts, i, true, 1000);
    }
    add(failed_attempts, 6, true, 1000);
    assert_int_equal(judge(failed_attempts, 7, 1000), GUESS_TOO_MANY);
    failed_attempts_close(failed_attempts);
}

static void test_failed_attempts__people_are_remembered_while_there_is_room(void **)
{
    struct failed_attempts *failed_attempts = failed_attempts_open();
    uint64_t retry_ms;

    for (uint8_t i = 0; i < 8; i++) { /* Their records would have the same place. */
        failed_attempts_worked(failed_attempts,
                               &(struct guess){.person = {1, 1, i}, .password = {7}}, 0);
    }
    for (uint8_t i = 0; i < 8; i++) {
        struct guess guess = {.person = {1, 1, i}};

        for (uint8_t wrong = 1; wrong <= FAILED_ATTEMPTS_MAX; wrong++) {
            guess.password[0] = wrong;
            failed_attempts_add(failed_attempts, &guess, 0, true, 1000);
        }
        guess.password[0] = 7;
        assert_int_equal(
            failed_attempts_judge(failed_attempts, &guess, FAILED_ATTEMPTS_MAX, 1000, &retry_ms),
            GUESS_NEW);
    }
    failed_attempts_close(failed_attempts);
}

constexpr unsigned MEMBERS = 7;
constexpr unsigned VOTES = 10;

struct model_vote {
    struct guess guess;
    unsigned reached; /* A bit for each member. */
    unsigned at;      /* The next member; above the last one: the vote has ended. */
    struct guess_tally tally;
};

static unsigned draw(uint64_t *seed, unsigned n)
{
    *seed = *seed * 6364136223846793005u + 1442695040888963407u;
    return (unsigned)(*seed >> 33) % n;
}

/* Ask the next member, or conclude. Returns whether the password goes to the directory. */
static bool step(struct failed_attempts **members, unsigned n, struct model_vote *vote, uint64_t id,
                 uint64_t now_ms)
{
    unsigned at = vote->at++;
    uint64_t retry_ms;

    if (at < n && (vote->reached >> at & 1) == 0) {
        return false;
    }
    if (at < n) {
        failed_attempts_tally(members[at], &vote->guess, now_ms, &vote->tally);
        if (failed_attempts_judge(members[at], &vote->guess, FAILED_ATTEMPTS_MAX + 1, now_ms,
                                  &retry_ms) == GUESS_NEW) {
            failed_attempts_add(members[at], &vote->guess, id, false, now_ms);
            return false;
        }
    } else if (guess_tally_judge(&vote->tally, (size_t)__builtin_popcount(vote->reached), n, true,
                                 &retry_ms) == GUESS_NEW) {
        return true;
    }
    vote->at = n + 1;
    for (unsigned i = 0; i < n; i++) {
        failed_attempts_remove(members[i], &vote->guess, id);
    }
    return false;
}

/* Votes overlap, each reaches any members, and no answer of the directory is reported. Password 1
 * worked before, and is wrong now like all others. */
static void test_failed_attempts__the_limit_holds_however_members_lose_each_other(void **)
{
    struct failed_attempts *members[MEMBERS];
    const struct guess old = guess_of(1, 1);
    unsigned most = 0, most_new = 0;

    for (unsigned i = 0; i < MEMBERS; i++) {
        members[i] = failed_attempts_open();
        failed_attempts_worked(members[i], &old, 0);
    }
    for (uint64_t run = 1; run <= 30000; run++) {
        uint64_t seed = run, now_ms = run * 2 * FAILED_ATTEMPTS_MS;
        unsigned n = 1 + draw(&seed, MEMBERS), width = 1 + draw(&seed, 4), n_all = 0, n_new = 0;
        struct model_vote votes[VOTES];

        for (unsigned i = 0; i < VOTES; i++) {
            votes[i] = (struct model_vote){.guess = guess_of(1, (uint8_t)(1 + draw(&seed, 6)))};
            votes[i].reached = 1 + draw(&seed, (1u << n) - 1);
        }
        for (unsigned first = 0; first<VOTES; first += votes[first].at> n) {
            unsigned i = first + draw(&seed, width);

            if (i < VOTES && votes[i].at <= n && step(members, n, &votes[i], i + 1, now_ms)) {
                n_all++;
                n_new += votes[i].guess.password[0] != old.password[0];
            }
        }
        most = n_all > most ? n_all : most;
        most_new = n_new > most_new ? n_new : most_new;
    }
    assert_int_equal(most_new, FAILED_ATTEMPTS_MAX);
    assert_int_equal(most, FAILED_ATTEMPTS_MAX + 1);
    for (unsigned i = 0; i < MEMBERS; i++) {
        failed_attempts_close(members[i]);
    }
}

static void test_failed_attempts__the_last_two_right_passwords_pass(void **)
{
    struct failed_attempts *failed_attempts = failed_attempts_open();

    for (uint8_t password = 6; password <= 8; password++) {
        struct guess right = guess_of(1, password);

        failed_attempts_worked(failed_attempts, &right, 0);
    }
    add(failed_attempts, 1, true, 1000);
    add(failed_attempts, 2, true, 1000);
    add(failed_attempts, 3, true, 1000);
    assert_int_equal(judge(failed_attempts, 6, 1000), GUESS_TOO_MANY);
    assert_int_equal(judge(failed_attempts, 7, 1000), GUESS_NEW);
    assert_int_equal(judge(failed_attempts, 8, 1000), GUESS_NEW);
    add(failed_attempts, 7, true, 1000);
    assert_int_equal(judge(failed_attempts, 7, 1000), GUESS_KNOWN);
    failed_attempts_close(failed_attempts);
}

static void test_failed_attempts__a_login_ends_several_votes_for_good(void **)
{
    struct failed_attempts *failed_attempts = failed_attempts_open();
    struct guess wrong[] = {guess_of(1, 1), guess_of(1, 2)}, right = guess_of(1, 9);

    for (size_t i = 0; i < 2; i++) {
        failed_attempts_add(failed_attempts, &wrong[i], 71 + i, false, 1000);
    }
    for (size_t i = 0; i < 2; i++) {
        failed_attempts_worked(failed_attempts, &right, 71 + i);
    }
    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(judge(failed_attempts, wrong[i].password[0], 1000), GUESS_NEW);
        failed_attempts_add(failed_attempts, &wrong[i], 71 + i, true, 1000);
        assert_int_equal(judge(failed_attempts, wrong[i].password[0], 1000), GUESS_NEW);
    }
    failed_attempts_close(failed_attempts);
}

/* states has a letter for each vote from 1 on: 'o' is open, 'u' unanswered, and 'r' refused. */
static struct guess_tally tally_of(const char *states, uint64_t left_ms)
{
    struct guess_tally tally = {};

    for (size_t i = 0; states[i] != '\0'; i++) {
        enum attempt_state state = states[i] == 'o'   ? ATTEMPT_OPEN
                                   : states[i] == 'u' ? ATTEMPT_UNANSWERED
                                                      : ATTEMPT_REFUSED;

        guess_tally_add(&tally, i + 1, state, left_ms);
    }
    return tally;
}

static void test_guess_tally__decides_by_the_share_of_the_members_that_are_there(void **)
{
    static const struct {
        const char *states;
        size_t n_there;
        bool has_worked, may_be_old;
        enum guess_decision decision;
    } rows[] = {
        {"rr", 3, false, false, GUESS_NEW},      {"rur", 3, false, false, GUESS_TOO_MANY},
        {"rro", 3, false, false, GUESS_WAIT},    {"orrr", 3, false, false, GUESS_TOO_MANY},
        {"rr", 2, false, false, GUESS_TOO_MANY}, {"rrr", 1, true, false, GUESS_NEW},
        {"rr", 2, true, true, GUESS_NEW},        {"r", 1, true, true, GUESS_TOO_MANY},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct guess_tally tally = tally_of(rows[i].states, 4500);
        uint64_t retry_ms;

        tally.has_worked = rows[i].has_worked;
        if (guess_tally_judge(&tally, rows[i].n_there, 3, rows[i].may_be_old, &retry_ms) !=
                rows[i].decision ||
            retry_ms != (rows[i].decision == GUESS_TOO_MANY ? 5000 : 0)) {
            fail_msg("%s with %zu of 3 members", rows[i].states, rows[i].n_there);
        }
    }
}

static void test_guess_tally__merges_to_the_later_state_of_each_vote(void **)
{
    const struct guess_tally other = tally_of("oru", 1000), expected = tally_of("uru", 9000);
    struct guess_tally tally = tally_of("uo", 9000), empty = {};

    guess_tally_merge(&tally, &other);
    assert_memory_equal(&tally, &expected, sizeof tally);
    assert_int_equal(guess_tally_refused(&tally, 0), 0);
    assert_int_equal(guess_tally_refused(&tally, 1), 2);
    guess_tally_merge(&empty, &tally);
    assert_memory_equal(&empty, &expected, sizeof empty);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_failed_attempts__no_more_than_a_few_reach_the_directory),
        cmocka_unit_test(test_failed_attempts__the_answer_about_one_decides_about_others),
        cmocka_unit_test(test_failed_attempts__news_of_one_vote_leaves_the_others),
        cmocka_unit_test(test_failed_attempts__news_of_a_refusal_after_the_login_counts_nothing),
        cmocka_unit_test(test_failed_attempts__one_without_an_answer_may_have_arrived_late),
        cmocka_unit_test(test_failed_attempts__slow_ones_count_together),
        cmocka_unit_test(test_failed_attempts__strangers_do_not_lock_anybody_out),
        cmocka_unit_test(test_failed_attempts__an_older_password_is_not_one_more),
        cmocka_unit_test(test_failed_attempts__people_are_remembered_while_there_is_room),
        cmocka_unit_test(test_failed_attempts__the_limit_holds_however_members_lose_each_other),
        cmocka_unit_test(test_failed_attempts__the_last_two_right_passwords_pass),
        cmocka_unit_test(test_failed_attempts__a_login_ends_several_votes_for_good),
        cmocka_unit_test(test_guess_tally__decides_by_the_share_of_the_members_that_are_there),
        cmocka_unit_test(test_guess_tally__merges_to_the_later_state_of_each_vote),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
