/* In a busy log, followers hold entries back and the leader puts announcements off, but nobody who
 * waits for an entry misses it. */

#include "base/assert.h"
#include "base/error.h"
#include "raft/consensus.h"
#include "raft/core.h"
#include "raft/pace.h"
#include "tests/lib/raft_ask.h"

#include <signal.h>

constexpr unsigned WRITES = 20;

static struct cluster cluster;

/* What the readers of a member's machine would see. */
static struct readers {
    uint64_t index;
    unsigned n_held;
} readers[NODES_MAX];

static struct readers *readers_of(const struct counter *counter)
{
    size_t i = 0;

    while (cluster.nodes[i].counter != counter) {
        i++;
    }
    return &readers[i];
}

static void publish(void *data)
{
    readers_of(data)->index = counter_applied_index(data);
}

static void apply(void *data, const struct entry *entry, struct buffer *results)
{
    counter_apply(data, entry, results);
    if (entry->is_followed) {
        readers_of(data)->n_held++;
    } else {
        publish(data);
    }
}

static void *snapshot_open(void *data, uint64_t *index)
{
    assert_int_equal(readers_of(data)->index, counter_applied_index(data));
    return counter_snapshot_open(data, index);
}

/* Three members, without heartbeats to help them. */
static int set_up(void **)
{
    memset(readers, 0, sizeof readers);
    cluster_open(&cluster);
    cluster.apply = apply;
    cluster_form(&cluster, 3);
    cluster_slow_down(&cluster);
    for (size_t i = 0; i < cluster.n_nodes; i++) {
        struct consensus *consensus = cluster.nodes[i].consensus;

        consensus->machine.publish = publish;
        consensus->machine.snapshot_open = snapshot_open;
    }
    return 0;
}

static int tear_down(void **)
{
    cluster_close(&cluster);
    return 0;
}

/* For cluster_wait(); also undoes what a tick has concluded from so few entries. */
static bool is_done_in_a_busy_log(void *data)
{
    for (size_t i = 0; i < cluster.n_nodes; i++) {
        cluster.nodes[i].consensus->pace.is_busy = true;
    }
    return ask_is_done(data);
}

static uint64_t write_number(uint64_t number)
{
    struct ask ask;

    ask_start(leader_of(&cluster), &ask, number, WAIT_MS);
    assert_true(cluster_wait(&cluster, is_done_in_a_busy_log, &ask, WAIT_MS));
    assert_int_equal(ask.status, OK);
    return ask.index;
}

static bool is_published_everywhere(void *data)
{
    const uint64_t *index = data;

    return readers[0].index >= *index && readers[1].index >= *index && readers[2].index >= *index;
}

static void test_pace__what_was_put_off_is_done_soon(void **)
{
    const struct readers *leader = readers_of(leader_of(&cluster)->counter);
    uint64_t index = 0;

    for (uint64_t n = 1; n <= WRITES; n++) {
        index = write_number(n);
        assert_int_equal(leader->index, index);
    }
    for (size_t i = 0; i < cluster.n_nodes; i++) { /* A tick would publish, too. */
        uv_timer_stop(&cluster.nodes[i].consensus->timer);
    }
    assert_true(cluster_wait(&cluster, is_published_everywhere, &index, WAIT_MS));
    assert_true(readers_of(follower_of(&cluster)->counter)->n_held > 0);
}

static void seen_cb(struct read_index *read, enum error status, uint64_t index)
{
    assert_true(readers_of(read->data)->index >= index);
    read_done(read, status, index);
}

static void test_pace__a_read_sees_all_that_was_acknowledged(void **)
{
    struct node *follower = follower_of(&cluster);

    for (uint64_t n = 1; n <= WRITES; n++) {
        uint64_t index = write_number(n);
        struct ask ask = {.read.data = follower->counter};

        consensus_read_index(follower->consensus, &ask.read, WAIT_MS, seen_cb);
        assert_true(cluster_wait(&cluster, is_done_in_a_busy_log, &ask, WAIT_MS));
        assert_int_equal(ask.status, OK);
        assert_true(ask.index >= index);
    }
}

static void announced_cb(struct proposal *proposal, enum error status, uint64_t index,
                         struct bytes result)
{
    const struct consensus *leader = proposal->data;
    bool is_told = false;

    for (unsigned i = 0; i < leader->raft.configuration.n; i++) {
        is_told |= leader->announced[i].id != leader->id && leader->announced[i].index >= index;
    }
    proposed(proposal, is_told ? status : ERROR_UNAVAILABLE, index, result);
}

static void test_pace__an_announced_commit_is_sent_before_its_result(void **)
{
    struct consensus *leader = leader_of(&cluster)->consensus;

    for (uint64_t n = 1; n <= WRITES; n++) {
        struct ask ask = {.proposal.data = leader};

        consensus_propose_announced(leader, &ask.proposal, bytes_of(&n, sizeof n), WAIT_MS,
                                    announced_cb);
        assert_true(cluster_wait(&cluster, is_done_in_a_busy_log, &ask, WAIT_MS));
        assert_int_equal(ask.status, OK);
    }
}

static void test_pace__a_snapshot_has_the_held_entries(void **)
{
    struct node *follower = follower_of(&cluster);
    uint64_t n_snapshots = follower->counter->n_snapshots;

    assert_int_equal(consensus_snapshot(follower->consensus), OK);
    for (uint64_t n = 1; follower->counter->n_snapshots == n_snapshots; n++) {
        (void)write_number(n);
    }
}

static void test_pace__only_many_entries_make_a_log_busy(void **)
{
    struct consensus *consensus = follower_of(&cluster)->consensus;

    consensus->pace.n_entries = PACE_ENTRIES * consensus->heartbeat_ms;
    pace_tick(consensus);
    assert_true(consensus->pace.is_busy);
    consensus->pace.n_entries = 1;
    pace_tick(consensus);
    assert_false(consensus->pace.is_busy);
}

#define PACE_TEST(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        PACE_TEST(test_pace__what_was_put_off_is_done_soon),
        PACE_TEST(test_pace__a_read_sees_all_that_was_acknowledged),
        PACE_TEST(test_pace__an_announced_commit_is_sent_before_its_result),
        PACE_TEST(test_pace__a_snapshot_has_the_held_entries),
        PACE_TEST(test_pace__only_many_entries_make_a_log_busy),
    };

    signal(SIGPIPE, SIG_IGN);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
