/* A checkpoint removes the beginning of the log from a member's disk, and loses nothing. */

#include "raft/checkpoint.h"

#include "raft/disk/snapshot_list.h"
#include "raft/disk/storage_private.h"
#include "tests/lib/raft_ask.h"

#include <signal.h>
#include <stdatomic.h>

static _Atomic unsigned n_refusals; /* So many further snapshots have a wrong content. */

static enum error check(uint64_t, enum error (*)(void *, void *, size_t, size_t *), void *,
                        struct reason *why)
{
    if (n_refusals == 0) {
        return OK;
    }
    n_refusals--;
    return (fail)(why, ERROR_CORRUPT, "its hash is wrong");
}

static void adapt(struct machine *machine)
{
    machine->snapshot_check = check;
}

static uint64_t first_on_disk(const struct node *node)
{
    return node->consensus->io.storage->first_index;
}

static bool is_done(void *data)
{
    const struct node *node = data;

    return first_on_disk(node) > node->consensus->checkpoint.wanted;
}

static enum checkpoint_phase awaited_phase;

static bool is_in_awaited_phase(void *data)
{
    return ((struct node *)data)->consensus->checkpoint.phase == awaited_phase;
}

/* Returns the index of the last entry. */
static uint64_t open_with_entries(struct cluster *cluster, size_t n_nodes)
{
    struct ask ask;

    cluster_open(cluster);
    cluster->adapt = adapt;
    cluster_form(cluster, n_nodes);
    for (uint64_t number = 1; number <= 10; number++) {
        assert_int_equal(propose(leader_of(cluster), &ask, number, WAIT_MS), OK);
    }
    assert_agreement(cluster, 10);
    return ask.index;
}

static void checkpoint(struct node *node, uint64_t index)
{
    consensus_want_checkpoint(node->consensus, index);
    assert_true(cluster_wait(node->cluster, is_done, node, WAIT_MS));
}

/* Starts the member with an empty machine, and checks that only snapshots have the old entries. */
static void assert_replays_nothing(struct node *node, uint64_t index)
{
    member_stop(node);
    member_start(node, false, false);
    assert_true(first_on_disk(node) > index);
    assert_agreement(node->cluster, 10);
    assert_int_equal(node->counter->n_restores, 1);
}

static void test_checkpoint__each_member_drops_its_old_entries(void **)
{
    struct cluster cluster;
    uint64_t index = open_with_entries(&cluster, 3);

    for (size_t i = 0; i < 3; i++) {
        assert_int_equal(first_on_disk(&cluster.nodes[i]), 1);
        checkpoint(&cluster.nodes[i], index);
        assert_replays_nothing(&cluster.nodes[i], index);
    }
    cluster_close(&cluster);
}

static void test_checkpoint__is_taken_only_once(void **)
{
    struct cluster cluster;
    uint64_t index = open_with_entries(&cluster, 1), snapshot;
    struct node *node = &cluster.nodes[0];

    checkpoint(node, index);
    assert_replays_nothing(node, index);
    snapshot = node->consensus->io.storage->newest.index;
    consensus_want_checkpoint(node->consensus, index);
    (void)cluster_wait(&cluster, never_holds, NULL, 300);
    assert_int_equal(node->consensus->io.storage->newest.index, snapshot);
    cluster_close(&cluster);
}

static void test_checkpoint__survives_the_loss_of_the_newest_snapshot(void **)
{
    struct cluster cluster;
    uint64_t index = open_with_entries(&cluster, 1);
    struct node *node = &cluster.nodes[0];
    const struct storage *storage = node->consensus->io.storage;
    char path[PATH_MAX];

    checkpoint(node, index);
    snapshot_path(storage->snapshot_directory, "snapshot", storage->newest.index,
                  storage->newest.term, path);
    member_stop(node);
    assert_int_equal(truncate(path, 10), 0);
    assert_replays_nothing(node, index);
    cluster_close(&cluster);
}

static void test_checkpoint__does_not_rely_on_a_wrong_snapshot(void **)
{
    struct cluster cluster;
    uint64_t index = open_with_entries(&cluster, 1);
    struct node *node = &cluster.nodes[0];

    n_refusals = 1;
    checkpoint(node, index);
    assert_int_equal(n_refusals, 0);
    assert_int_equal(node->counter->n_snapshots, 3);
    assert_replays_nothing(node, index);
    cluster_close(&cluster);
}

static void test_checkpoint__begins_again_after_a_stop(void **)
{
    for (awaited_phase = CHECKPOINT_FIRST; awaited_phase <= CHECKPOINT_SECOND; awaited_phase++) {
        struct cluster cluster;
        uint64_t index = open_with_entries(&cluster, 1);
        struct node *node = &cluster.nodes[0];

        consensus_want_checkpoint(node->consensus, index);
        assert_true(cluster_wait(&cluster, is_in_awaited_phase, node, WAIT_MS));
        member_stop(node);
        member_start(node, false, false);
        assert_int_equal(first_on_disk(node), 1);
        assert_agreement(&cluster, 10);
        checkpoint(node, index);
        assert_replays_nothing(node, index);
        cluster_close(&cluster);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_checkpoint__each_member_drops_its_old_entries),
        cmocka_unit_test(test_checkpoint__is_taken_only_once),
        cmocka_unit_test(test_checkpoint__survives_the_loss_of_the_newest_snapshot),
        cmocka_unit_test(test_checkpoint__does_not_rely_on_a_wrong_snapshot),
        cmocka_unit_test(test_checkpoint__begins_again_after_a_stop),
    };

    signal(SIGPIPE, SIG_IGN);
    return cmocka_run_group_tests_name("raft/checkpoint", tests, NULL, NULL);
}
