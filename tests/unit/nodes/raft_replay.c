/* What a member has to apply after a restart does not keep its loop from everything else. */

#include "base/assert.h"
#include "raft/consensus.h"
#include "raft/core.h"
#include "raft/disk/commit_mark.h"
#include "raft/replay.h"
#include "tests/lib/raft_ask.h"

#include <signal.h>
#include <stdio.h>
#include <unistd.h>

constexpr unsigned ENTRIES = 100;
constexpr unsigned APPLY_US = 4000; /* So that all of them take many turns. */

static bool is_slow;

static void slow_apply(void *data, const struct entry *entry, struct buffer *results)
{
    if (is_slow) {
        usleep(APPLY_US);
    }
    counter_apply(data, entry, results);
}

static void form(struct cluster *cluster)
{
    is_slow = false;
    cluster_open(cluster);
    cluster->apply = slow_apply;
    cluster_form(cluster, 3);
    for (unsigned i = 0; i < ENTRIES; i++) {
        struct ask ask;

        ask_start(leader_of(cluster), &ask, i + 1, WAIT_MS);
        assert_true(cluster_wait(cluster, ask_is_done, &ask, WAIT_MS));
        assert_int_equal(ask.status, OK);
    }
    is_slow = true;
}

struct watch {
    struct cluster *cluster;
    uint64_t last[3];
    unsigned steps[3]; /* How often the loop ran between the first command and the last. */
};

static bool all_have_applied(void *data)
{
    struct watch *watch = data;
    bool have_all = true;

    for (size_t i = 0; i < 3; i++) {
        uint64_t n = watch->cluster->nodes[i].counter->n;

        watch->steps[i] += n != watch->last[i] && n < ENTRIES;
        watch->last[i] = n;
        have_all = have_all && n >= ENTRIES;
    }
    return have_all;
}

static void test_replay__a_follower_goes_on_meanwhile(void **)
{
    struct cluster cluster;
    struct watch watch = {&cluster, {}, {}};
    struct node *follower;

    form(&cluster);
    follower = follower_of(&cluster);
    member_stop(follower);
    member_start(follower, false, false);
    assert_true(cluster_wait(&cluster, all_have_applied, &watch, WAIT_MS));
    assert_true(watch.steps[follower - cluster.nodes] >= 3);
    is_slow = false;
    cluster_close(&cluster);
}

/* Nobody knows what is committed, and whoever leads has to apply it all. */
static void test_replay__a_leader_goes_on_meanwhile(void **)
{
    struct cluster cluster;
    struct watch watch = {&cluster, {}, {}};
    struct ask ask;

    form(&cluster);
    for (size_t i = 0; i < 3; i++) {
        member_stop(&cluster.nodes[i]);
    }
    for (size_t i = 0; i < 3; i++) {
        member_start(&cluster.nodes[i], false, false);
    }
    assert_true(cluster_wait(&cluster, all_have_applied, &watch, WAIT_MS));
    for (size_t i = 0; i < 3; i++) {
        assert_true(watch.steps[i] >= 3);
    }
    is_slow = false;
    ask_start(leader_of(&cluster), &ask, ENTRIES + 1, WAIT_MS);
    assert_true(cluster_wait(&cluster, ask_is_done, &ask, WAIT_MS));
    assert_int_equal(ask.status, OK);
    assert_int_equal(ask.place, ENTRIES + 1);
    cluster_close(&cluster);
}

struct mark_watch {
    const struct node *node;
    uint64_t index;
};

static bool is_marked(void *data)
{
    const struct mark_watch *watch = data;
    struct commit_mark mark;
    char path[192];

    snprintf(path, sizeof path, "%s/log", watch->node->directory);
    commit_mark_read(path, &mark);
    return mark.index >= watch->index;
}

static bool has_applied_all(void *data)
{
    return ((struct node *)data)->counter->n >= ENTRIES;
}

/* Nobody else comes back, and nobody can be elected. */
static void test_replay__a_lone_member_shows_what_was_committed(void **)
{
    struct consensus_status status;
    struct mark_watch watch;
    struct cluster cluster;
    struct node *node;

    form(&cluster);
    node = follower_of(&cluster);
    /* Not from the status, which is published later and may lack the last command. */
    watch = (struct mark_watch){node, leader_of(&cluster)->consensus->raft.commit_index};
    assert_true(cluster_wait(&cluster, is_marked, &watch, WAIT_MS));
    for (size_t i = 0; i < 3; i++) {
        member_stop(&cluster.nodes[i]);
    }
    member_start(node, false, false);
    assert_int_equal(node->counter->n, 0);
    assert_true(cluster_wait(&cluster, has_applied_all, node, WAIT_MS));
    consensus_status(node->consensus, &status);
    assert_int_equal(status.leader, 0);
    assert_false(status.has_quorum);
    is_slow = false;
    cluster_close(&cluster);
}

/* The log is empty then until the snapshot is on the disk. */
static void test_replay__the_leaders_snapshot_ends_it(void **)
{
    struct consensus consensus = {.life = LIFE_RUNNING};

    consensus.replay.committed = 5;
    consensus.raft.state = RAFT_FOLLOWER;
    consensus.raft.follower_state.current_leader.id = 2;
    consensus.raft.commit_index = 3;
    consensus.raft.log.offset = 9;
    consensus.raft.log.snapshot.last_index = 9;
    replay_turn(&consensus);
    assert_int_equal(consensus.replay.committed, 0);
    assert_int_equal(consensus.raft.commit_index, 3);
}

static void test_replay__entries_that_wait_cannot_be_replaced(void **)
{
    struct raft_entry own[] = {{.term = 1}, {.term = 1}, {.term = 1}, {.term = 1}, {}};
    struct raft_entry sent[] = {{.term = 1}, {.term = 2}};
    struct raft_append_entries request = {
        .term = 2, .prev_log_index = 1, .prev_log_term = 1, .entries = sent, .n_entries = 2};
    struct consensus consensus = {.replay.committed = 3};

    consensus.raft.log = (struct raft_log){.entries = own, .size = 5, .back = 4};
    consensus.raft.commit_index = 1;
    consensus.raft.current_term = 2;
    assert_true(replay_is_contradicted(&consensus, &request));
    request.prev_log_index = 2; /* Entry 4 is not committed. */
    assert_false(replay_is_contradicted(&consensus, &request));
    request.prev_log_term = 2;
    assert_true(replay_is_contradicted(&consensus, &request));
    consensus.raft.current_term = 3;
    assert_false(replay_is_contradicted(&consensus, &request));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_replay__a_follower_goes_on_meanwhile),
        cmocka_unit_test(test_replay__a_leader_goes_on_meanwhile),
        cmocka_unit_test(test_replay__a_lone_member_shows_what_was_committed),
        cmocka_unit_test(test_replay__the_leaders_snapshot_ends_it),
        cmocka_unit_test(test_replay__entries_that_wait_cannot_be_replaced),
    };

    signal(SIGPIPE, SIG_IGN);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
