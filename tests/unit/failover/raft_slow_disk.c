/* A leader for whose disk the others wait hands over, but not as soon as it leads: where all disks
 * are slow now and then, leadership would never rest. One without room hands over, too. */

#include "base/error.h"
#include "raft/consensus.h"
#include "raft/core.h"
#include "raft/slow_disk.h"
#include "tests/lib/raft_ask.h"
#include "tests/lib/test.h"

#include <signal.h>

/* As many waits as make a leader hand over, after it has led for so long. */
static void wait_for_disk(struct consensus *consensus, uint64_t led_ms)
{
    uint64_t now = core_now(consensus);

    for (unsigned i = 0; i < SLOW_DISK_TIMES; i++) {
        consensus->slow_disk.led_ms = now - led_ms;
        consensus->slow_disk.index = 1;
        consensus->slow_disk.since_ms = now - SLOW_DISK_MS;
        slow_disk_tick(consensus);
    }
}

static void test_slow_disk__a_new_leader_stays(void **)
{
    struct consensus *leader;
    struct cluster cluster;
    struct ask ask = {};

    cluster_open(&cluster);
    cluster_form(&cluster, 3);
    assert_int_equal(read_at(leader_of(&cluster), &ask, WAIT_MS), OK);
    leader = leader_of(&cluster)->consensus;
    assert_true(core_leads(leader));
    wait_for_disk(leader, SLOW_DISK_LED - 1);
    assert_true(core_leads(leader));
    wait_for_disk(leader, SLOW_DISK_LED);
    assert_false(core_leads(leader));
    cluster_close(&cluster);
}

/* Five such waits would not fit into the time within which they count. */
static void test_slow_disk__two_long_waits_are_enough(void **)
{
    struct consensus *leader;
    struct cluster cluster;
    struct ask ask = {};

    cluster_open(&cluster);
    cluster_form(&cluster, 3);
    assert_int_equal(read_at(leader_of(&cluster), &ask, WAIT_MS), OK);
    leader = leader_of(&cluster)->consensus;
    for (unsigned i = 0; i < 2; i++) {
        assert_true(core_leads(leader));
        leader->slow_disk.led_ms = core_now(leader) - SLOW_DISK_LED;
        leader->slow_disk.index = 1;
        leader->slow_disk.since_ms = core_now(leader) - 2000;
        slow_disk_tick(leader);
    }
    assert_false(core_leads(leader));
    cluster_close(&cluster);
}

static void test_full_disk__a_leader_without_room_hands_over(void **)
{
    struct cluster cluster;
    struct node *leader;
    struct ask ask;

    cluster_open(&cluster);
    cluster_form(&cluster, 3);
    leader = leader_of(&cluster);
    consensus_machine_is_full(leader->consensus, true);
    assert_true(cluster_wait(&cluster, is_another_leading, leader, WAIT_MS));
    assert_int_equal(propose(leader, &ask, 1, WAIT_MS), OK);
    assert_int_equal(leader->counter->n, 0);
    consensus_machine_is_full(leader->consensus, false);
    assert_agreement(&cluster, 1);
    cluster_close(&cluster);
}

static void test_full_disk__a_lone_member_says_so(void **)
{
    struct cluster cluster;
    struct node *node;
    struct ask ask;

    cluster_open(&cluster);
    cluster_form(&cluster, 1);
    node = leader_of(&cluster);
    consensus_machine_is_full(node->consensus, true);
    assert_int_equal(propose(node, &ask, 1, WAIT_MS), ERROR_FULL);
    consensus_machine_is_full(node->consensus, false);
    assert_int_equal(propose(node, &ask, 1, WAIT_MS), OK);
    cluster_close(&cluster);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_slow_disk__a_new_leader_stays),
        cmocka_unit_test(test_slow_disk__two_long_waits_are_enough),
        cmocka_unit_test(test_full_disk__a_leader_without_room_hands_over),
        cmocka_unit_test(test_full_disk__a_lone_member_says_so),
    };

    signal(SIGPIPE, SIG_IGN);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
