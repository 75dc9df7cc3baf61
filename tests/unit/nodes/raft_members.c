/* Members of the log that are replaced, hand over, move or leave. */

#include "base/error.h"
#include "raft/consensus.h"
#include "tests/lib/raft_ask.h"

#include <signal.h>

static void test_members__a_dead_member_is_replaced_under_a_new_id(void **)
{
    struct cluster cluster;
    struct node *dead, *fresh, *nodes[3];
    char address[sizeof dead->address];
    struct ask ask;

    cluster_open(&cluster);
    cluster_form(&cluster, 3);
    propose_many(leader_of(&cluster), 1, 40);
    dead = leader_of(&cluster);
    member_stop(dead);
    /* Its machine comes back with an empty disk: same address, new member. */
    memcpy(address, dead->address, sizeof address);
    fresh = cluster_add(&cluster, 77, address);
    member_start(fresh, false, false);
    nodes[0] = fresh;
    nodes[1] = &cluster.nodes[dead == &cluster.nodes[0] ? 1 : 0];
    nodes[2] = &cluster.nodes[dead == &cluster.nodes[2] ? 1 : 2];
    assert_true(cluster_want(&cluster, nodes, 3, WAIT_MS));
    assert_agreement(&cluster, 40);
    assert_int_equal(propose(fresh, &ask, 50, WAIT_MS), OK);
    /* It counts: without another one there is still a quorum. */
    member_stop(nodes[1]);
    assert_int_equal(propose(fresh, &ask, 51, WAIT_MS), OK);
    cluster_close(&cluster);
}

static void test_members__a_leader_that_is_not_wanted_hands_over(void **)
{
    struct cluster cluster;
    struct node *leader, *nodes[2];
    struct ask ask;

    cluster_open(&cluster);
    cluster_form(&cluster, 3);
    leader = leader_of(&cluster);
    nodes[0] = &cluster.nodes[leader == &cluster.nodes[0] ? 1 : 0];
    nodes[1] = &cluster.nodes[leader == &cluster.nodes[2] ? 1 : 2];
    assert_true(cluster_want(&cluster, nodes, 2, WAIT_MS));
    assert_ptr_not_equal(leader_of(&cluster), leader);
    member_stop(leader);
    assert_int_equal(propose(nodes[0], &ask, 1, WAIT_MS), OK);
    cluster_close(&cluster);
}

static bool address_is_known(void *data)
{
    const struct node *node = data;
    struct consensus_status status;

    for (size_t i = 0; i < node->cluster->n_nodes; i++) {
        consensus_status(node->cluster->nodes[i].consensus, &status);
        for (size_t k = 0; k < status.n_members; k++) {
            if (status.members[k].member.id == node->id &&
                strstr(status.members[k].member.address, node->address) == NULL) {
                return false;
            }
        }
    }
    return true;
}

/* The log of those who join begins with an address that nobody listens at any more. */
static void test_members__move(void **)
{
    struct cluster cluster;
    struct node *nodes[3], *moved;
    struct member before[3];
    unsigned n_refused = 0;
    enum error error;
    struct ask ask;

    cluster_open(&cluster);
    cluster_form(&cluster, 1);
    moved = nodes[0] = &cluster.nodes[0];
    propose_many(moved, 1, 40);
    member_stop(moved);
    free_address(moved->address);
    member_start(moved, false, true);
    for (size_t i = 1; i < 3; i++) {
        nodes[i] = cluster_add(&cluster, i + 1, NULL);
        member_start(nodes[i], false, false);
    }
    assert_true(cluster_want(&cluster, nodes, 3, WAIT_MS));
    assert_agreement(&cluster, 40);
    assert_true(cluster_wait(&cluster, address_is_known, moved, WAIT_MS));

    /* One of several: the others still look for it where it was. */
    moved = nodes[1];
    members_of(nodes, 3, before);
    member_stop(moved);
    free_address(moved->address);
    member_start(moved, false, false);
    consensus_want_members(moved->consensus, before, 3); /* As a node does from its catalog. */
    do { /* It says no soon while it reaches nobody. */
        error = propose(moved, &ask, 50, WAIT_MS);
    } while (error == ERROR_UNAVAILABLE && n_refused++ < 20);
    assert_int_equal(error, OK);
    /* After a crash only a snapshot tells where it is. */
    assert_true(cluster_want(&cluster, nodes, 3, WAIT_MS));
    assert_true(cluster_wait(&cluster, has_snapshot, leader_of(&cluster), WAIT_MS));
    member_stop(nodes[2]);
    assert_int_equal(propose(moved, &ask, 51, WAIT_MS), OK);
    cluster_close(&cluster);
}

struct leaving {
    const struct node *observer;
    uint64_t id;
    bool is_expected;
};

static bool is_seen_leaving(void *data)
{
    const struct leaving *leaving = data;
    struct consensus_status status;

    consensus_status(leaving->observer->consensus, &status);
    for (size_t i = 0; i < status.n_members; i++) {
        if (status.members[i].member.id == leaving->id) {
            return status.members[i].has_told &&
                   status.members[i].is_leaving == leaving->is_expected;
        }
    }
    return false;
}

static void test_members__others_see_who_leaves_until_it_is_back(void **)
{
    struct cluster cluster;
    struct leaving leaving;
    struct node *node;

    cluster_open(&cluster);
    cluster_form(&cluster, 3);
    node = &cluster.nodes[1];
    leaving = (struct leaving){&cluster.nodes[0], node->id, false};
    assert_true(cluster_wait(&cluster, is_seen_leaving, &leaving, WAIT_MS));
    consensus_say_leaving(node->consensus);
    leaving.is_expected = true;
    assert_true(cluster_wait(&cluster, is_seen_leaving, &leaving, WAIT_MS));
    member_stop(node);
    assert_true(is_seen_leaving(&leaving));
    member_start(node, false, false);
    leaving.is_expected = false;
    assert_true(cluster_wait(&cluster, is_seen_leaving, &leaving, WAIT_MS));
    cluster_close(&cluster);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_members__a_dead_member_is_replaced_under_a_new_id),
        cmocka_unit_test(test_members__a_leader_that_is_not_wanted_hands_over),
        cmocka_unit_test(test_members__move),
        cmocka_unit_test(test_members__others_see_who_leaves_until_it_is_back),
    };

    signal(SIGPIPE, SIG_IGN);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
