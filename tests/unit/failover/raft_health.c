/* Whether a member makes progress: the decision, and what the others learn of it. */

#include "base/clock.h"
#include "raft/consensus.h"
#include "raft/core.h"
#include "raft/disk/storage.h"
#include "raft/health.h"
#include "tests/lib/raft_ask.h"
#include "tests/lib/test.h"

#include <signal.h>

#define FAST   {HEALTH_GOOD, 5, 1000, false}
#define SILENT {HEALTH_UNKNOWN, 0, 0, false}
#define HUNG   {HEALTH_DISK_HANGS, 9000, 500, false}
#define SLOW   {HEALTH_DISK_SLOW, 8000, 500, false}

static void test_decide__a_slow_disk_is_sick_only_beside_better_ones(void **)
{
    static const struct {
        uint64_t wait_ms, behind_ms;
        struct health_of_other others[2];
        enum member_health health;
        bool is_failing, is_dispensable;
    } cases[] = {
        {0, 0, {FAST, FAST}, HEALTH_GOOD, false, false},
        {2500, 0, {FAST, FAST}, HEALTH_DISK_HANGS, false, true},
        /* A stall of all disks, of which the others' last reports do not know yet. */
        {2500, 0, {{HEALTH_GOOD, 0, 1500, false}, FAST}, HEALTH_DISK_SLOW, false, false},
        {2500, 0, {{HEALTH_GOOD, 1000, 0, false}, FAST}, HEALTH_DISK_SLOW, false, false},
        {9000, 0, {SLOW, SLOW}, HEALTH_DISK_SLOW, false, false},
        {9000, 0, {HUNG, SLOW}, HEALTH_DISK_SLOW, false, false},
        /* The cluster needs this member, so it takes longer to call its disk hung. */
        {2500, 0, {SILENT, FAST}, HEALTH_DISK_SLOW, false, false},
        {7500, 0, {SILENT, FAST}, HEALTH_DISK_HANGS, false, false},
        {7500, 0, {SILENT, SILENT}, HEALTH_DISK_HANGS, false, false},
        {0, 0, {FAST, SLOW}, HEALTH_DISK_FAILS, true, true},
        {0, 0, {FAST, HUNG}, HEALTH_DISK_FAILS, true, false},
        {0, 4999, {FAST, FAST}, HEALTH_GOOD, false, false},
        {0, 5000, {FAST, FAST}, HEALTH_BEHIND, false, false},
        {6000, 12000, {SLOW, SLOW}, HEALTH_DISK_SLOW, false, false},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const struct health_evidence evidence = {.stall_ms = HEALTH_STALL_MS,
                                                 .disk_wait_ms = cases[i].wait_ms,
                                                 .behind_ms = cases[i].behind_ms,
                                                 .is_failing = cases[i].is_failing,
                                                 .n_voters = 3,
                                                 .others = {cases[i].others[0], cases[i].others[1]},
                                                 .n_others = 2};
        struct health health;

        health_decide(&evidence, &health);
        if (health.own != cases[i].health || health.is_dispensable != cases[i].is_dispensable) {
            fail_msg("case %zu: %s, %s", i, health_name(health.own),
                     health.is_dispensable ? "dispensable" : "needed");
        }
    }
}

static void test_decide__a_silent_worker_is_sick_only_beside_a_working_one(void **)
{
    static const struct {
        uint64_t silent_ms, wait_ms;
        size_t n_others;
        struct health_of_other other;
        enum member_health health;
    } cases[] = {
        {7499, 0, 1, {HEALTH_GOOD, 5, 500, true}, HEALTH_GOOD},
        {7500, 0, 1, {HEALTH_GOOD, 5, 500, true}, HEALTH_WORKER_HANGS},
        {60000, 0, 0, SILENT, HEALTH_GOOD},
        {60000, 0, 1, {HEALTH_GOOD, 5, 500, false}, HEALTH_GOOD}, /* It is just as busy. */
        {60000, 0, 1, {HEALTH_BEHIND, 5, 500, true}, HEALTH_GOOD},
        {9000, 8000, 1, {HEALTH_DISK_SLOW, 8000, 500, true}, HEALTH_DISK_SLOW},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const struct health_evidence evidence = {.stall_ms = HEALTH_STALL_MS,
                                                 .disk_wait_ms = cases[i].wait_ms,
                                                 .silent_ms = cases[i].silent_ms,
                                                 .n_voters = 1 + 2 * cases[i].n_others,
                                                 .others = {cases[i].other},
                                                 .n_others = cases[i].n_others};
        struct health health;

        health_decide(&evidence, &health);
        if (health.own != cases[i].health) {
            fail_msg("case %zu: %s", i, health_name(health.own));
        }
    }
}

static struct member_status first_as_seen_by(const struct node *node)
{
    struct consensus_status status;

    consensus_status(node->consensus, &status);
    return status.members[0];
}

static bool has_full_report(void *data)
{
    const struct member_status first = first_as_seen_by(data);

    return first.has_report && first.hears == 7;
}

static void test_report__reaches_the_others(void **)
{
    struct member_report report = {.troubles = 6, .n_reached = 1, .fault = {7, 2, "refused"}};
    struct consensus_status status;
    struct member_status first;
    struct cluster cluster;

    cluster_open(&cluster);
    cluster_form(&cluster, 3);
    assert_false(first_as_seen_by(&cluster.nodes[1]).has_report);
    consensus_status(cluster.nodes[0].consensus, &status);
    assert_int_equal(status.members[0].member.id, cluster.nodes[0].id);
    report.reached[0] = status.members[2].member.id;
    consensus_report(cluster.nodes[0].consensus, &report);
    assert_true(cluster_wait(&cluster, has_full_report, &cluster.nodes[1], WAIT_MS));
    first = first_as_seen_by(&cluster.nodes[1]);
    assert_int_equal(first.health, HEALTH_GOOD);
    assert_int_equal(first.troubles, 6);
    assert_int_equal(first.reaches, 1 | 4);
    assert_true(first.fault.member == 7 && first.fault.port == 2);
    assert_string_equal(first.fault.error, "refused");
    assert_false(consensus_avoids(cluster.nodes[1].consensus, cluster.nodes[0].id));
    cluster_close(&cluster);
}

static void test_status__an_old_one_proves_nothing(void **)
{
    struct consensus_status status;
    struct consensus *leader;
    struct cluster cluster;

    cluster_open(&cluster);
    cluster_form(&cluster, 3);
    leader = leader_of(&cluster)->consensus;
    leader->status_ms = clock_monotonic_ms() - GOSSIP_MS - health_stall_ms(leader) - 1;
    consensus_status(leader, &status);
    assert_int_equal(status.health, HEALTH_STUCK);
    assert_false(status.has_quorum);
    for (size_t i = 0; i < status.n_members; i++) {
        assert_int_equal(status.members[i].health,
                         status.members[i].member.id == status.id ? HEALTH_STUCK : HEALTH_UNKNOWN);
    }
    cluster_close(&cluster);
}

/* After a restore of all machines, the newest one reports its commit index, and then stops. */
static void test_behind__an_entry_that_nobody_has_is_not_awaited(void **)
{
    struct consensus *leader;
    struct cluster cluster;

    cluster_open(&cluster);
    cluster_form(&cluster, 3);
    leader = leader_of(&cluster)->consensus;
    leader->health.due_index = leader->raft.commit_index + 100;
    health_tick(leader);
    assert_true(leader->health.due_index <= leader->raft.commit_index);
    cluster_close(&cluster);
}

static bool is_vote_durable(void *data)
{
    return storage_vote_is_durable(data);
}

static void test_vote__is_told_only_once_it_is_durable(void **)
{
    struct raft_message answer = {.type = RAFT_IO_REQUEST_VOTE_RESULT};
    struct raft_io_send request;
    struct consensus *voter;
    struct cluster cluster;
    struct raft_io *io;

    cluster_open(&cluster);
    cluster_form(&cluster, 3);
    voter = follower_of(&cluster)->consensus;
    io = &voter->io.raft_io;
    answer.server_id = leader_of(&cluster)->id;
    answer.server_address = leader_of(&cluster)->address;
    assert_int_equal(io->set_vote(io, voter->raft.voted_for), 0);
    assert_int_equal(io->send(io, &request, &answer, NULL), 0);
    assert_false(list_is_empty(&voter->io.held));
    assert_true(cluster_wait(&cluster, is_vote_durable, voter->io.storage, WAIT_MS));
    assert_true(list_is_empty(&voter->io.held));
    cluster_close(&cluster);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_decide__a_slow_disk_is_sick_only_beside_better_ones),
        cmocka_unit_test(test_decide__a_silent_worker_is_sick_only_beside_a_working_one),
        cmocka_unit_test(test_report__reaches_the_others),
        cmocka_unit_test(test_status__an_old_one_proves_nothing),
        cmocka_unit_test(test_behind__an_entry_that_nobody_has_is_not_awaited),
        cmocka_unit_test(test_vote__is_told_only_once_it_is_durable),
    };

    signal(SIGPIPE, SIG_IGN);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
