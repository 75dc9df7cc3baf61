/* A member that needs long to restore a snapshot, while the leader takes writes and new snapshots.
 * It runs in a thread with its own loop, because a restore blocks the loop. Also, a leader that
 * returns after another one was elected. */

#include "base/error.h"
#include "raft/consensus.h"
#include "raft/core.h"
#include "tests/lib/raft_ask.h"

#include <signal.h>
#include <stdatomic.h>

constexpr unsigned COMMAND_BYTES = 64 * 1024;

static struct {
    struct cluster cluster;
    struct node *node;
    uv_thread_t thread;
    uv_sem_t may_restore;
    atomic_uint n_restores;
    atomic_bool is_over;
} slow;

static enum error restore_slowly(void *data, uint64_t index,
                                 enum error (*source)(void *, void *, size_t, size_t *),
                                 void *source_data, struct reason *why)
{
    if (atomic_fetch_add(&slow.n_restores, 1) == 0) {
        uv_sem_wait(&slow.may_restore);
    }
    return counter_restore(data, index, source, source_data, why);
}

static void adapt_slow(struct machine *machine)
{
    machine->restore = restore_slowly;
}

static bool is_over(void *)
{
    return atomic_load(&slow.is_over);
}

static void run_slow(void *)
{
    member_start(slow.node, false, false);
    (void)cluster_wait(&slow.cluster, is_over, NULL, 5 * (uint64_t)WAIT_MS);
    member_stop(slow.node);
}

static bool is_restoring(void *)
{
    return atomic_load(&slow.n_restores) > 0;
}

/* The numbers first to first+n-1, each as an entry of this many bytes. */
static void write_entries(struct node *leader, uint64_t first, size_t n, size_t size)
{
    uint64_t *command = memory_zero(size);

    for (command[0] = first; command[0] < first + n; command[0]++) {
        struct ask ask = {};

        consensus_propose(leader->consensus, &ask.proposal, bytes_of(command, size), WAIT_MS,
                          proposed);
        assert_true(cluster_wait(leader->cluster, ask_is_done, &ask, WAIT_MS));
        assert_int_equal(ask.status, OK);
    }
    free(command);
}

/* Returns the leader and only voter, once the slow member has begun to restore its snapshot. */
static struct node *begin(struct cluster *cluster)
{
    struct node *nodes[2];

    memset(&slow, 0, sizeof slow);
    cluster_open(cluster);
    cluster->snapshot_threshold = 16;
    cluster->snapshot_trailing = 4;
    cluster_form(cluster, 1);
    nodes[0] = &cluster->nodes[0];
    write_entries(nodes[0], 1, 40, 8);
    assert_true(cluster_wait(cluster, has_snapshot, nodes[0], WAIT_MS));

    cluster_open(&slow.cluster);
    buffer_clear(&slow.cluster.ca);
    buffer_clear(&slow.cluster.ca_key);
    buffer_append(&slow.cluster.ca, buffer_view(&cluster->ca));
    buffer_append(&slow.cluster.ca_key, buffer_view(&cluster->ca_key));
    slow.cluster.adapt = adapt_slow;
    nodes[1] = slow.node = cluster_add(&slow.cluster, 2, NULL);
    slow.node->is_nonvoting = true;
    assert_true(cluster_want(cluster, nodes, 2, WAIT_MS));
    assert_int_equal(uv_sem_init(&slow.may_restore, 0), 0);
    assert_int_equal(uv_thread_create(&slow.thread, run_slow, NULL), 0);
    assert_true(cluster_wait(cluster, is_restoring, NULL, WAIT_MS));
    return nodes[0];
}

static bool has_everything(void *data)
{
    struct consensus_status status;

    consensus_status(((struct node *)data)->consensus, &status);
    return status.members[1].progress.applied_index >= status.progress.last_index &&
           status.progress.last_index == raft_last_index(&((struct node *)data)->consensus->raft);
}

static void finish(struct cluster *cluster, struct node *leader)
{
    uv_sem_post(&slow.may_restore);
    assert_true(cluster_wait(cluster, has_everything, leader, WAIT_MS));
    atomic_store(&slow.is_over, true);
    assert_int_equal(uv_thread_join(&slow.thread), 0);
    assert_int_equal(slow.node->counter->n, leader->counter->n);
    assert_int_equal(slow.node->counter->hash, leader->counter->hash);
    uv_sem_destroy(&slow.may_restore);
    cluster_close(&slow.cluster);
    cluster_close(cluster);
}

static bool is_link_down(void *data)
{
    struct consensus_status status;

    consensus_status(((struct node *)data)->consensus, &status);
    return !consensus_is_connected(&status, 2);
}

static void test_catch_up__one_snapshot_is_enough_however_long_its_restore_takes(void **)
{
    struct cluster cluster;
    struct node *leader = begin(&cluster);
    uint64_t n_snapshots = leader->counter->n_snapshots;

    write_entries(leader, 100, 100, COMMAND_BYTES);
    assert_true(cluster_wait(&cluster, is_link_down, leader, WAIT_MS));
    write_entries(leader, 200, 100, COMMAND_BYTES);
    assert_true(leader->counter->n_snapshots >= n_snapshots + 2);
    finish(&cluster, leader);
    assert_int_equal(atomic_load(&slow.n_restores), 1);
}

static void test_catch_up__the_leader_keeps_no_more_entries_than_its_limit(void **)
{
    struct cluster cluster;
    struct node *leader = begin(&cluster);
    uint64_t before = raft_last_index(&leader->consensus->raft), number = 100;

    leader->consensus->catch_up.kept_bytes_max = 20 * COMMAND_BYTES;
    while (leader->consensus->raft.log.offset <= before) {
        assert_true(number < 1000);
        write_entries(leader, number++, 1, COMMAND_BYTES);
    }
    assert_true(number >= 100 + 19);
    finish(&cluster, leader);
    assert_true(atomic_load(&slow.n_restores) >= 2);
}

struct saved {
    struct node *node;
    uint64_t index;
};

static bool has_newer_snapshot(void *data)
{
    const struct saved *saved = data;

    return saved->node->consensus->raft.log.snapshot.last_index > saved->index;
}

/* A member ignores a snapshot that its own log covers, so the leader takes a newer one. */
static void test_catch_up__a_former_leader_gets_a_snapshot_only_if_the_log_is_gone(void **)
{
    static const struct {
        size_t n_missed, size;
        bool needs_snapshot;
    } cases[] = {{1, 8, false}, {8, 4 * COMMAND_BYTES, false}, {80, 8, true}};
    struct cluster cluster;
    uint64_t n = 40;

    cluster_open(&cluster);
    cluster.snapshot_trailing = 30;
    cluster_form(&cluster, 3);
    write_entries(leader_of(&cluster), 1, n, 8);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct node *former = leader_of(&cluster);
        struct saved saved;
        uint64_t n_restores;

        assert_agreement(&cluster, n);
        member_stop(former);
        saved.node = leader_of(&cluster);
        saved.index = raft_last_index(&saved.node->consensus->raft);
        write_entries(saved.node, n + 1, cases[i].n_missed, cases[i].size);
        assert_int_equal(consensus_snapshot(saved.node->consensus), OK);
        assert_true(cluster_wait(&cluster, has_newer_snapshot, &saved, WAIT_MS));
        n += cases[i].n_missed;
        (void)cluster_wait(&cluster, never_holds, NULL, 2 * cluster.heartbeat_ms);
        member_start(former, false, true);
        n_restores = former->counter->n_restores; /* The start may restore its own snapshot. */
        assert_agreement(&cluster, n);
        assert_int_equal(former->counter->n_restores > n_restores, cases[i].needs_snapshot);
    }
    cluster_close(&cluster);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_catch_up__one_snapshot_is_enough_however_long_its_restore_takes),
        cmocka_unit_test(test_catch_up__the_leader_keeps_no_more_entries_than_its_limit),
        cmocka_unit_test(test_catch_up__a_former_leader_gets_a_snapshot_only_if_the_log_is_gone),
    };

    signal(SIGPIPE, SIG_IGN);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
