/* A leader that is killed is replaced before any election time-out is over; a leader that lives is
 * not, though a link to it breaks. */

#include "base/assert.h"
#include "base/error.h"
#include "raft/consensus.h"
#include "raft/core.h"
#include "raft/leader_lost.h"
#include "raft/links/link.h"
#include "raft/links/transport.h"
#include "raft/links/transport_peers.h"
#include "raft/links/transport_state.h"
#include "tests/lib/raft_cluster.h"
#include "tests/lib/test.h"

#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

constexpr unsigned HEARTBEAT_MS = 80;
constexpr unsigned ELECTION_TIMEOUT_MS = 4000;

struct wish {
    uv_timer_t timer;
    struct consensus *consensus;
    struct member members[3];
};

/* Again and again, as node/core/control/control.c does: a leader heeds no list of before its term.
 */
static void wish_cb(uv_timer_t *timer)
{
    struct wish *wish = container_of(timer, struct wish, timer);

    consensus_want_members(wish->consensus, wish->members, 3);
}

/* Node 1 in a process of its own, so that it can be killed; it makes the cluster. */
static pid_t start_leader(struct cluster *cluster)
{
    struct wish wish = {.consensus = NULL};
    pid_t parent = getpid(), pid = fork();

    assert_true(pid >= 0);
    if (pid > 0) {
        return pid;
    }
    /* It goes with the test, however that ends. */
    CHECK(prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && getppid() == parent);
    CHECK(uv_loop_fork(&cluster->loop) == 0);
    member_start(&cluster->nodes[0], true, false);
    wish.consensus = cluster->nodes[0].consensus;
    for (size_t i = 0; i < 3; i++) {
        wish.members[i].id = cluster->nodes[i].id;
        snprintf(wish.members[i].address, sizeof wish.members[i].address, "%s",
                 cluster->nodes[i].address);
    }
    CHECK(uv_timer_init(&cluster->loop, &wish.timer) == 0);
    CHECK(uv_timer_start(&wish.timer, wish_cb, 0, HEARTBEAT_MS) == 0);
    uv_run(&cluster->loop, UV_RUN_DEFAULT);
    _exit(1);
}

static bool follows_with_three_voters(const struct node *node)
{
    struct consensus_status status;
    size_t n_voters = 0;

    consensus_status(node->consensus, &status);
    for (size_t i = 0; i < status.n_members; i++) {
        n_voters += status.members[i].role == MEMBER_VOTER;
    }
    return status.leader == 1 && n_voters == 3;
}

static bool both_follow(void *data)
{
    struct cluster *cluster = data;

    return follows_with_three_voters(&cluster->nodes[1]) &&
           follows_with_three_voters(&cluster->nodes[2]);
}

static void test_leader_lost__a_killed_leader_is_replaced_at_once(void **)
{
    struct cluster cluster;
    pid_t leader;

    cluster_open(&cluster);
    cluster.heartbeat_ms = HEARTBEAT_MS;
    cluster.election_timeout_ms = ELECTION_TIMEOUT_MS;
    for (uint64_t id = 1; id <= 3; id++) {
        cluster_add(&cluster, id, NULL);
    }
    leader = start_leader(&cluster);
    member_start(&cluster.nodes[1], false, false);
    member_start(&cluster.nodes[2], false, false);
    assert_true(cluster_wait(&cluster, both_follow, &cluster, WAIT_MS));
    cluster_slow_down(&cluster);
    assert_int_equal(kill(leader, SIGKILL), 0);
    assert_int_equal(waitpid(leader, NULL, 0), leader);
    assert_true(cluster_wait(&cluster, has_leader, &cluster, WAIT_MS));
    cluster_close(&cluster);
}

/* A follower and the leader that it should go on to follow. */
struct pair {
    struct node *follower;
    const struct node *leader;
    uint64_t until_ms;
};

static bool is_cut_off(void *data)
{
    const struct pair *pair = data;
    struct transport_peer peer;

    return transport_peer(pair->follower->consensus->io.transport, pair->leader->id, &peer) &&
           !peer.up;
}

static bool follows_again(void *data)
{
    const struct pair *pair = data;
    const struct raft *raft = &pair->follower->consensus->raft;

    return !is_cut_off(data) && raft->state == RAFT_FOLLOWER &&
           raft->follower_state.current_leader.id == pair->leader->id;
}

static void break_link(struct cluster *cluster, struct pair pair)
{
    struct peer *peer = transport_find(pair.follower->consensus->io.transport, pair.leader->id);

    assert_non_null(peer);
    assert_non_null(peer->link);
    link_close(peer->link, ERROR_CANCELED, "broken by the test");
    assert_true(cluster_wait(cluster, is_cut_off, &pair, WAIT_MS));
    assert_true(cluster_wait(cluster, follows_again, &pair, WAIT_MS));
}

static void test_leader_lost__a_broken_link_does_not_unseat_a_leader(void **)
{
    struct cluster cluster;
    const struct raft *raft;
    struct node *leader;
    raft_term term;

    cluster_open(&cluster);
    cluster.heartbeat_ms = HEARTBEAT_MS;
    cluster.election_timeout_ms = ELECTION_TIMEOUT_MS;
    cluster_form(&cluster, 3);
    leader = cluster_leader(&cluster);
    CHECK(leader != NULL); /* The compiler knows that this does not return. */
    raft = &leader->consensus->raft;
    term = raft->current_term;
    for (size_t i = 0; i < 3; i++) {
        if (&cluster.nodes[i] != leader) {
            break_link(&cluster, (struct pair){&cluster.nodes[i], leader, 0});
        }
    }
    assert_int_equal(raft->state, RAFT_LEADER);
    assert_int_equal(raft->current_term, term);
    cluster_close(&cluster);
}

static bool has_heard_much(void *data)
{
    const struct pair *pair = data;
    struct transport_peer peer;

    /* The links are two: the leader's still brings its heartbeats. */
    return transport_peer(pair->leader->consensus->io.transport, pair->follower->id, &peer) &&
           peer.up && uv_now(&pair->leader->cluster->loop) > pair->until_ms;
}

static void test_leader_lost__what_a_lost_leader_sent_before_does_not_bring_it_back(void **)
{
    struct cluster cluster;
    struct pair pair;
    struct peer *peer;

    cluster_open(&cluster);
    cluster.heartbeat_ms = HEARTBEAT_MS;
    cluster.election_timeout_ms = ELECTION_TIMEOUT_MS;
    cluster_form(&cluster, 3);
    pair.leader = cluster_leader(&cluster);
    CHECK(pair.leader != NULL);
    pair.follower = &cluster.nodes[pair.leader == &cluster.nodes[0] ? 1 : 0];
    peer = transport_find(pair.follower->consensus->io.transport, pair.leader->id);
    assert_non_null(peer);
    assert_non_null(peer->link);
    link_close(peer->link, ERROR_CANCELED, "broken by the test");
    assert_true(cluster_wait(&cluster, is_cut_off, &pair, WAIT_MS));
    peer->retry_ms = UINT64_MAX;
    pair.until_ms = uv_now(&cluster.loop) + 10 * HEARTBEAT_MS;
    assert_true(cluster_wait(&cluster, has_heard_much, &pair, WAIT_MS));
    assert_int_equal(core_leader(pair.follower->consensus), 0);
    peer->retry_ms = 0;
    assert_true(cluster_wait(&cluster, follows_again, &pair, WAIT_MS));
    cluster_close(&cluster);
}

static void test_leader_lost__a_refused_pre_vote_is_asked_for_again_soon(void **)
{
    struct consensus consensus = {.heartbeat_ms = HEARTBEAT_MS};
    struct raft *raft = &consensus.raft;

    raft_configuration_init(&raft->configuration);
    for (raft_id id = 1; id <= 3; id++) {
        const char address[] = {(char)('0' + id), 0};

        assert_int_equal(raft_configuration_add(&raft->configuration, id, address, RAFT_VOTER), 0);
    }
    raft->state = RAFT_CANDIDATE;
    raft->candidate_state.randomized_election_timeout = ELECTION_TIMEOUT_MS;
    election_check_pre_vote(&consensus); /* A vote binds: others need the time to answer. */
    assert_int_equal(raft->candidate_state.randomized_election_timeout, ELECTION_TIMEOUT_MS);
    raft->candidate_state.in_pre_vote = true;
    election_check_pre_vote(&consensus);
    assert_in_range(raft->candidate_state.randomized_election_timeout, 1, 8 * HEARTBEAT_MS);
    raft_configuration_close(&raft->configuration);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_leader_lost__a_killed_leader_is_replaced_at_once),
        cmocka_unit_test(test_leader_lost__a_broken_link_does_not_unseat_a_leader),
        cmocka_unit_test(test_leader_lost__what_a_lost_leader_sent_before_does_not_bring_it_back),
        cmocka_unit_test(test_leader_lost__a_refused_pre_vote_is_asked_for_again_soon),
    };

    signal(SIGPIPE, SIG_IGN);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
