/* Members that do not vote: how they lose and get their votes, and what they can do without. */

#include "base/error.h"
#include "raft/consensus.h"
#include "raft/core.h"
#include "tests/lib/raft_ask.h"

#include <signal.h>

/* Nodes 0 to n-1, of which those in the set `voters` (a bit for each) are to vote. */
static bool want_voters(struct cluster *cluster, unsigned voters, uint64_t timeout_ms)
{
    struct node *nodes[NODES_MAX];

    for (size_t i = 0; i < cluster->n_nodes; i++) {
        nodes[i] = &cluster->nodes[i];
        nodes[i]->is_nonvoting = (voters & 1u << i) == 0;
    }
    return cluster_want(cluster, nodes, cluster->n_nodes, timeout_ms);
}

static void form(struct cluster *cluster, size_t n, unsigned voters)
{
    cluster_open(cluster);
    for (size_t i = 0; i < n; i++) {
        member_start(cluster_add(cluster, i + 1, NULL), i == 0, false);
    }
    assert_true(want_voters(cluster, voters, WAIT_MS));
}

static bool is_learner_with_leader(void *data)
{
    struct consensus_status status;

    consensus_status(((struct node *)data)->consensus, &status);
    return status.role == ROLE_LEARNER && status.has_quorum && status.n_members > 0;
}

static void test_nonvoting__all_votes_move_and_the_learners_still_serve(void **)
{
    struct cluster cluster;
    struct node *learner = &cluster.nodes[0];
    struct consensus_status status;
    struct ask ask;

    form(&cluster, 6, 007);
    propose_many(learner, 1, 10);
    assert_true(want_voters(&cluster, 070, WAIT_MS));
    assert_true(leader_of(&cluster)->id > 3);
    assert_true(cluster_wait(&cluster, is_learner_with_leader, learner, WAIT_MS));
    consensus_status(learner->consensus, &status);
    for (size_t i = 0; i < status.n_members; i++) {
        assert_int_equal(status.members[i].member.is_nonvoting, status.members[i].member.id <= 3);
    }
    assert_int_equal(propose(learner, &ask, 11, WAIT_MS), OK);
    assert_int_equal(propose(leader_of(&cluster), &ask, 12, WAIT_MS), OK);
    assert_int_equal(read_at(learner, &ask, WAIT_MS), OK);
    assert_int_equal(learner->counter->n, 12);

    /* Two of six members are enough, if they are voters. */
    for (size_t i = 0; i < 4; i++) {
        member_stop(&cluster.nodes[i]);
    }
    assert_int_equal(propose(leader_of(&cluster), &ask, 13, WAIT_MS), OK);
    cluster_close(&cluster);
}

static void test_nonvoting__learners_are_no_quorum(void **)
{
    struct cluster cluster;
    struct node *leader;
    struct ask ask;

    form(&cluster, 4, 017);
    assert_true(want_voters(&cluster, 003, WAIT_MS));
    leader = leader_of(&cluster);
    member_stop(&cluster.nodes[leader == &cluster.nodes[0] ? 1 : 0]);
    assert_int_equal(read_at(&cluster.nodes[2], &ask, 500), ERROR_UNAVAILABLE);
    assert_int_equal(propose(leader, &ask, 1, 500), ERROR_UNAVAILABLE);
    assert_int_equal(cluster.nodes[2].counter->n, 0);
    cluster_close(&cluster);
}

static void test_nonvoting__votes_stay_while_their_heirs_are_away(void **)
{
    struct cluster cluster;
    uint64_t patience_ms;

    form(&cluster, 4, 007);
    patience_ms = 16 * (uint64_t)cluster.election_timeout_ms;
    member_stop(&cluster.nodes[3]);
    (void)cluster_wait(&cluster, never_holds, NULL, 1600); /* Until it counts as unreachable. */
    assert_false(want_voters(&cluster, 010, patience_ms + 500));
    assert_int_equal(core_voters(leader_of(&cluster)->consensus), 3);

    /* Two of three wanted voters can do without the third, but wait for it first. */
    assert_false(want_voters(&cluster, 013, 500));
    assert_int_equal(core_voters(leader_of(&cluster)->consensus), 3);
    for (uint64_t waited = 0; core_voters(leader_of(&cluster)->consensus) == 3; waited += 100) {
        assert_true(waited < WAIT_MS);
        assert_false(want_voters(&cluster, 013, 100));
    }
    assert_false(core_is_voter(leader_of(&cluster)->consensus, 3));
    member_start(&cluster.nodes[3], false, true);
    assert_true(want_voters(&cluster, 013, WAIT_MS));
    cluster_close(&cluster);
}

static void test_nonvoting__a_read_does_not_wait_for_a_former_voter(void **)
{
    struct cluster cluster;
    struct node *leader;
    struct ask ask = {};

    form(&cluster, 2, 003);
    leader = leader_of(&cluster);
    assert_int_equal(propose(leader, &ask, 1, WAIT_MS), OK);
    cluster_slow_down(&cluster);
    member_stop(follower_of(&cluster));
    ask = (struct ask){};
    consensus_read_index(leader->consensus, &ask.read, WAIT_MS / 4, read_done);
    assert_false(cluster_wait(&cluster, ask_is_done, &ask, 50));
    assert_true(want_voters(&cluster, 1u << (leader->id - 1), WAIT_MS));
    assert_int_equal(core_voters(leader->consensus), 1);
    assert_true(cluster_wait(&cluster, ask_is_done, &ask, WAIT_MS));
    assert_int_equal(ask.status, OK);
    cluster_close(&cluster);
}

static bool has_counted_five(void *data)
{
    return ((struct node *)data)->counter->n == 5;
}

static void test_nonvoting__the_learner_of_a_single_voter_replays_its_log_alone(void **)
{
    struct cluster cluster;
    struct node *learner = &cluster.nodes[1];

    form(&cluster, 2, 001);
    propose_many(learner, 1, 5);
    assert_agreement(&cluster, 5);
    (void)cluster_wait(&cluster, never_holds, NULL, 1200); /* Until it has noted the commit. */
    member_stop(&cluster.nodes[0]);
    member_stop(learner);
    member_start(learner, false, false);
    assert_true(cluster_wait(&cluster, has_counted_five, learner, WAIT_MS / 4));
    cluster_close(&cluster);
}

/* Its learners may have entries of the old term that it has lost. */
static void test_nonvoting__a_single_voter_begins_a_new_term_when_it_starts(void **)
{
    struct cluster cluster;
    struct node *voter = &cluster.nodes[0];
    uint64_t term;

    form(&cluster, 2, 001);
    term = voter->consensus->raft.current_term;
    member_stop(voter);
    member_start(voter, false, false);
    assert_int_equal(voter->consensus->raft.current_term, term + 1);
    propose_many(&cluster.nodes[1], 1, 5);
    assert_agreement(&cluster, 5);
    cluster_close(&cluster);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_nonvoting__all_votes_move_and_the_learners_still_serve),
        cmocka_unit_test(test_nonvoting__learners_are_no_quorum),
        cmocka_unit_test(test_nonvoting__votes_stay_while_their_heirs_are_away),
        cmocka_unit_test(test_nonvoting__a_read_does_not_wait_for_a_former_voter),
        cmocka_unit_test(test_nonvoting__the_learner_of_a_single_voter_replays_its_log_alone),
        cmocka_unit_test(test_nonvoting__a_single_voter_begins_a_new_term_when_it_starts),
    };

    signal(SIGPIPE, SIG_IGN);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
