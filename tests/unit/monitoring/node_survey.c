/* Which member has the newest state, and which one can restart with it. */

#include "node/cluster/survey.h"

#include "base/durable.h"
#include "base/json.h"
#include "node/cluster/survey_disk.h"
#include "store/catalog/members.h"
#include "tests/lib/directory.h"
#include "tests/lib/seeds.h"

#include <string.h>

constexpr int N_LOGS = 5;
constexpr int LOG_MAX = 64;
constexpr int TERM_MAX = 12;

static uint64_t seed;

static uint64_t draw(uint64_t limit)
{
    seed = seed * 6364136223846793005u + 1442695040888963407u;
    return (seed >> 33) % limit;
}

/* --- generated histories ---------------------------------------------------------------------- */

/* An entry is known by its index and its term. terms[0] is 0. */
struct model_log {
    uint64_t terms[LOG_MAX + 1], n, committed;
};

struct history {
    struct model_log logs[N_LOGS]; /* The first three vote, and the others are a standby site. */
    struct model_log acknowledged;
    uint64_t
        committed_in[TERM_MAX + 1]; /* The last index that the leader of each term committed. */
};

static bool may_vote_for(const struct model_log *voter, const struct model_log *candidate)
{
    uint64_t own = voter->terms[voter->n], other = candidate->terms[candidate->n];

    return other > own || (other == own && candidate->n >= voter->n);
}

static uint64_t count_common(const struct model_log *a, const struct model_log *b)
{
    uint64_t n = 0;

    while (n < a->n && n < b->n && a->terms[n + 1] == b->terms[n + 1]) {
        n++;
    }
    return n;
}

/* The follower gets a part of the leader's log, and drops its own entries that contradict it. */
static void replicate(const struct model_log *leader, struct model_log *follower)
{
    uint64_t n = draw(2) == 0 ? leader->n : draw(leader->n + 1);
    uint64_t known = n < leader->committed ? n : leader->committed;

    if (n > count_common(leader, follower)) {
        memcpy(follower->terms, leader->terms, sizeof follower->terms);
        follower->n = n;
    }
    follower->committed = known > follower->committed ? known : follower->committed;
}

static void lead_one_term(struct history *history, size_t at, uint64_t term)
{
    struct model_log *leader = &history->logs[at];

    for (uint64_t round = draw(4); round > 0; round--) {
        unsigned n_stored = 0;

        leader->terms[++leader->n] = term;
        for (size_t i = 0; i < N_LOGS; i++) {
            if (i != at && draw(2) == 0) {
                replicate(leader, &history->logs[i]);
            }
            n_stored += i < 3 && count_common(leader, &history->logs[i]) == leader->n;
        }
        if (n_stored >= 2) {
            leader->committed = leader->n;
            history->acknowledged = *leader;
            history->committed_in[term] = leader->n;
        }
    }
}

static void make_history(struct history *history)
{
    *history = (struct history){};
    for (uint64_t term = 1, last = 1 + draw(TERM_MAX); term <= last; term++) {
        size_t at = draw(3);

        if (may_vote_for(&history->logs[(at + 1 + draw(2)) % 3], &history->logs[at])) {
            lead_one_term(history, at, term);
        }
    }
}

/* The last entry of the log that its own leader acknowledged, before the index unless that is 0.
 * The ends of two logs cannot show which of them has an entry that only a later leader committed.
 */
static uint64_t count_kept(const struct history *history, const struct model_log *log,
                           uint64_t before)
{
    uint64_t n = count_common(&history->acknowledged, log);

    n = before > 0 && n >= before ? before - 1 : n;
    while (n > history->committed_in[log->terms[n]]) {
        n--;
    }
    return n;
}

static void answer(struct member_call *call, const struct model_log *log)
{
    call->answer = json_pack("{s:I, s:I}", "last_term", (json_int_t)log->terms[log->n],
                             "last_index", (json_int_t)log->n);
}

static void test_survey__no_acknowledged_entry_within_reach_is_given_up(void **)
{
    unsigned n_refused = 0, n_passed = 0;

    for (unsigned round = 0; round < SEEDS_OF(20000u); round++) {
        struct member_call calls[N_LOGS] = {};
        const struct member_call *newer;
        const struct model_log *own, *chosen;
        struct history history;
        struct log_end end;

        seed = round;
        make_history(&history);
        own = &history.logs[draw(N_LOGS)];
        end = (struct log_end){own->terms[own->n], own->n, own->committed};
        for (size_t i = 0; i < N_LOGS; i++) {
            if (draw(3) > 0) {
                answer(&calls[i], &history.logs[i]);
            }
        }
        newer = survey_find_newer(calls, N_LOGS, &end, 0);
        chosen = newer != NULL ? &history.logs[newer - calls] : own;
        for (size_t i = 0; i < N_LOGS; i++) {
            if (calls[i].answer != NULL &&
                count_kept(&history, &history.logs[i], 0) > count_kept(&history, chosen, 0)) {
                fail_msg("seed %u: log %zu has more than the chosen one", round, i);
            }
        }
        if (newer != NULL) {
            struct log_end advised = survey_log_end(newer);

            /* The advice names a member with something else, and is not refused in turn. */
            assert_true(count_common(chosen, own) < chosen->n);
            assert_null(survey_find_newer(calls, N_LOGS, &advised, 0));
            assert_false(survey_is_newer(&end, &advised, 0));
        }
        n_refused += newer != NULL;
        n_passed += newer == NULL;
        member_calls_release(calls, N_LOGS);
    }
    assert_true(n_refused > 1000 && n_passed > 1000);
}

static void test_survey__only_entries_before_the_index_count(void **)
{
    for (unsigned round = 0; round < SEEDS_OF(20000u); round++) {
        struct model_log own, other;
        struct log_end own_end, other_end;
        struct history history;
        uint64_t before;
        bool is_newer;

        seed = round;
        make_history(&history);
        own = history.logs[draw(N_LOGS)];
        other = history.logs[draw(N_LOGS)];
        before = 2 + draw(history.acknowledged.n + 1);
        own_end = (struct log_end){own.terms[own.n], own.n, own.committed};
        other_end = (struct log_end){other.terms[other.n], other.n, other.committed};
        is_newer = survey_is_newer(&other_end, &own_end, before);
        /* Two members never send the operator to each other. */
        assert_false(is_newer && survey_is_newer(&own_end, &other_end, before));
        if (own.committed >= before - 1) {
            assert_false(is_newer);
        } else if (count_kept(&history, &other, before) > count_kept(&history, &own, before)) {
            assert_true(is_newer);
        }
    }
}

/* --- single cases ----------------------------------------------------------------------------- */

static struct member_call member(const char *name, const char *text)
{
    struct member_call call = {.answer = json_loads(text, 0, NULL)};

    assert_non_null(call.answer);
    snprintf(call.name, sizeof call.name, "%s", name);
    return call;
}

static void test_survey__a_state_of_unknown_term_is_not_behind_its_own_entries(void **)
{
    const struct log_end own = {.index = 90, .committed = 90};

    assert_false(survey_is_newer(&(struct log_end){3, 90, 0}, &own, 0));
    assert_true(survey_is_newer(&(struct log_end){3, 91, 0}, &own, 0));
}

static void test_survey__the_refusal_has_a_command_that_can_be_pasted(void **)
{
    static const struct {
        const char *answer, *command;
        uint64_t before;
    } cases[] = {
        {"{\"directory\": \"/srv/c\"}", "`caisson cluster recover --data-dir /srv/c` there", 0},
        {"{\"directory\": \"/srv/c\"}", "--data-dir /srv/c --before 7` there", 7},
        {"{\"directory\": \"/srv/a b\"}", "--data-dir '/srv/a b'` there", 0},
        {"{}", "--data-dir DIR` there", 0},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct member_call newer = member("node-3", cases[i].answer);
        struct reason text, why;

        survey_describe_newer(&newer, "node-4", &(struct log_end){}, cases[i].before, &text);
        assert_int_equal(survey_refuse_newer(&text, &why), ERROR_CONFLICT);
        assert_non_null(strstr(why.text, cases[i].command));
        assert_non_null(strstr(why.text, "use --force"));
        member_calls_release(&newer, 1);
    }
}

static void test_survey__a_member_with_a_damaged_log_is_never_the_founder(void **)
{
    struct member_call calls[] = {member("a", "{\"last_index\": 9, \"has_damaged_log\": true}"),
                                  member("b", "{\"last_index\": 8}"),
                                  member("c", "{\"last_index\": 9}")};
    struct reason why;

    assert_ptr_equal(survey_find_newest(calls, 3), &calls[2]);
    assert_int_equal(survey_check_ready(&calls[0], &calls[2], &why), OK);
    assert_ptr_equal(survey_find_newest(calls, 2), &calls[0]);
    assert_int_equal(survey_check_ready(&calls[0], &calls[0], &why), ERROR_CONFLICT);
    member_calls_release(calls, 3);
}

#define READY(level, free, needed)                                                                 \
    "{\"level\": " #level ", \"cluster_level\": " #level ", \"free_bytes\": " #free                \
    ", \"needed_bytes\": " #needed "}"

static void test_survey__every_member_must_fit_the_state_of_the_founder(void **)
{
    static const struct {
        const char *member, *founder, *refusal;
    } cases[] = {
        {READY(9, 100, 100), READY(9, 0, 100), NULL},
        {READY(9, 99, 100), READY(9, 0, 10), "m needs 100 B"},
        {READY(9, 99, 10), READY(9, 0, 100), "m needs 100 B"},
        {READY(9, 100, 10), READY(10, 0, 10), "too old"},
        {"{\"level\": 9, \"obstacle\": \"write to log\"}", "{}", "write to log"},
        /* An answer without a level is from a version that is too old. */
        {"{}", READY(9, 0, 100), "too old"},
        {READY(9, 100, 100), "{}", NULL},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct member_call calls[] = {member("m", cases[i].member), member("f", cases[i].founder)};
        struct reason why = {""};

        assert_int_equal(survey_check_ready(&calls[0], &calls[1], &why),
                         cases[i].refusal != NULL ? ERROR_CONFLICT : OK);
        assert_true(cases[i].refusal == NULL || strstr(why.text, cases[i].refusal) != NULL);
        member_calls_release(calls, 2);
    }
}

static void put(const char *directory, const char *part, const char *name, const char *text)
{
    char path[160];

    snprintf(path, sizeof path, "%s/%s", directory, part);
    assert_int_equal(durable_make_directory(path, NULL), OK);
    assert_int_equal(durable_write(path, name, 0600, bytes_of_string(text), NULL), OK);
}

static void test_survey__needs_a_catalog_a_snapshot_and_two_segments(void **)
{
    struct test_directory directory;
    struct survey_space space;
    struct reason why;

    test_directory_make(&directory);
    put(directory.path, "log", "segment-1", "123");
    put(directory.path, "log", "segment-2", "123");
    put(directory.path, "log", "segment-3", "123");
    put(directory.path, "meta", "catalog", "1234567890");
    assert_int_equal(survey_disk_estimate(directory.path, &space, &why), OK);
    assert_int_equal(space.needed, 2 * 3 + 2 * 10);
    assert_true(space.available > 0);
    assert_int_equal(survey_disk_check_made(directory.path, &why), OK);
    put(directory.path, ".", "quarantine", "no directory");
    assert_int_not_equal(survey_disk_estimate(directory.path, &space, &why), OK);
    assert_int_not_equal(survey_disk_check_made(directory.path, &why), OK);
    assert_non_null(strstr(why.text, "quarantine"));
    test_directory_remove(&directory);
}

static void test_survey__the_last_change_by_a_client_decides_before_the_term(void **)
{
    /* This member's log ends with entry 50 of term 5. A change of 0 is unknown. */
    static const struct {
        uint64_t own_change, terms[2], changes[2];
        int newer; /* -1: none. */
    } cases[] = {
        {100, {9, 9}, {90, 90}, -1},   {100, {4, 9}, {110, 90}, 0},  {100, {9, 4}, {90, 110}, 1},
        {100, {9, 4}, {110, 120}, 1},  {100, {4, 9}, {120, 110}, 0}, {100, {4, 9}, {100, 100}, 1},
        {100, {4, 4}, {100, 100}, -1}, {100, {9, 9}, {90, 0}, 1},    {100, {4, 4}, {0, 0}, -1},
        {0, {4, 4}, {110, 120}, -1},   {0, {9, 4}, {110, 110}, 0},   {100, {6, 9}, {110, 110}, 1},
    };
    const struct log_end own = {.term = 5, .index = 50};

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct member_call calls[3] = {}; /* The third does not answer. */
        const struct member_call *found;

        for (size_t k = 0; k < 2; k++) {
            calls[k].answer = json_pack("{s:I, s:i, s:I}", "last_term",
                                        (json_int_t)cases[i].terms[k], "last_index", 40,
                                        "client_change_ms", (json_int_t)cases[i].changes[k]);
        }
        found = survey_find_newer_data(calls, 3, &own, cases[i].own_change);
        if ((found != NULL ? found - calls : -1) != cases[i].newer) {
            fail_msg("case %zu", i);
        }
        member_calls_release(calls, 3);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_survey__no_acknowledged_entry_within_reach_is_given_up),
        cmocka_unit_test(test_survey__only_entries_before_the_index_count),
        cmocka_unit_test(test_survey__the_last_change_by_a_client_decides_before_the_term),
        cmocka_unit_test(test_survey__a_state_of_unknown_term_is_not_behind_its_own_entries),
        cmocka_unit_test(test_survey__the_refusal_has_a_command_that_can_be_pasted),
        cmocka_unit_test(test_survey__a_member_with_a_damaged_log_is_never_the_founder),
        cmocka_unit_test(test_survey__every_member_must_fit_the_state_of_the_founder),
        cmocka_unit_test(test_survey__needs_a_catalog_a_snapshot_and_two_segments),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
