/* A snapshot that is damaged or wrong from the start is replaced, and is never installed.
 */

#include "raft/snapshot_watch.h"

#include "raft/disk/snapshot_list.h"
#include "raft/disk/storage_private.h"
#include "raft/disk/storage_snapshot.h"
#include "tests/lib/raft_ask.h"

#include <fcntl.h>
#include <glob.h>
#include <signal.h>
#include <stdatomic.h>

/* The snapshot of this index has the right checksums, but its content is refused. */
static _Atomic uint64_t wrong_index;

static enum error check(uint64_t index, enum error (*source)(void *, void *, size_t, size_t *),
                        void *, struct reason *why)
{
    (void)source;
    return index == wrong_index ? (fail)(why, ERROR_CORRUPT, "its hash is wrong") : OK;
}

static enum error restore(void *data, uint64_t index,
                          enum error (*source)(void *, void *, size_t, size_t *), void *source_data,
                          struct reason *why)
{
    CHECK(index != wrong_index);
    return counter_restore(data, index, source, source_data, why);
}

static void adapt(struct machine *machine)
{
    machine->snapshot_check = check;
    machine->restore = restore;
}

static const struct snapshot_about *newest(const struct node *node)
{
    return &node->consensus->io.storage->newest;
}

static const char *newest_path(const struct node *node)
{
    static char path[PATH_MAX];

    snapshot_path(node->consensus->io.storage->snapshot_directory, "snapshot", newest(node)->index,
                  newest(node)->term, path);
    return path;
}

static void flip_a_bit(struct node *node)
{
    int fd = open(newest_path(node), O_RDWR);
    uint8_t byte;

    assert_int_equal(pread(fd, &byte, 1, 5000), 1);
    byte ^= 1;
    assert_int_equal(pwrite(fd, &byte, 1, 5000), 1);
    close(fd);
}

static void truncate_it(struct node *node)
{
    assert_int_equal(truncate(newest_path(node), 10), 0);
}

static void spoil_the_content(struct node *node)
{
    wrong_index = newest(node)->index;
}

static bool has_no_snapshot_under_way(void *data)
{
    const struct consensus *consensus = ((struct node *)data)->consensus;

    return !consensus->wants_snapshot && consensus->view == NULL && consensus->io.put == NULL;
}

static void take_snapshot(struct cluster *cluster, struct node *node)
{
    assert_int_equal(consensus_snapshot(node->consensus), OK);
    assert_true(cluster_wait(cluster, has_no_snapshot_under_way, node, WAIT_MS));
}

static void test_watch__a_member_that_is_behind_gets_a_new_snapshot(void **)
{
    static void (*const damages[])(struct node *) = {flip_a_bit, truncate_it, spoil_the_content};
    struct cluster cluster;

    cluster_open(&cluster);
    cluster.snapshot_trailing = 2;
    /* Another leader would send its own intact log, and the damage would not be noticed. */
    cluster.election_timeout_ms = WAIT_MS;
    cluster.adapt = adapt;
    cluster_form(&cluster, 3);
    for (size_t i = 0; i < sizeof damages / sizeof damages[0]; i++) {
        struct node *behind = follower_of(&cluster), *leader;
        uint64_t damaged;

        member_stop(behind);
        leader = leader_of(&cluster);
        for (uint64_t k = 1; k <= 10; k++) {
            struct ask ask;

            assert_int_equal(propose(leader, &ask, 10 * i + k, WAIT_MS), OK);
        }
        take_snapshot(&cluster, leader);
        damaged = newest(leader)->index;
        damages[i](leader);
        member_start(behind, false, true);
        assert_agreement(&cluster, 10 * i + 10);
        assert_true(newest(leader)->index > damaged);
    }
    wrong_index = 0;
    cluster_close(&cluster);
}

static bool is_damaged(void *data)
{
    struct consensus_status status;

    consensus_status(((struct node *)data)->consensus, &status);
    return status.has_damaged_snapshot;
}

static bool is_healed(void *data)
{
    return !is_damaged(data);
}

static void replace_without_a_quorum(bool has_later_entry)
{
    struct snapshot_names names;
    struct cluster cluster;
    struct node *node;
    uint64_t intact, applied;
    struct ask ask;

    cluster_open(&cluster);
    cluster_form(&cluster, 3);
    node = leader_of(&cluster);
    take_snapshot(&cluster, node);
    intact = newest(node)->index;
    take_snapshot(&cluster, node);
    assert_true(!has_later_entry || propose(node, &ask, 1, WAIT_MS) == OK);
    for (size_t i = 0; i < 3; i++) {
        if (&cluster.nodes[i] != node) {
            member_stop(&cluster.nodes[i]);
        }
    }
    flip_a_bit(node);
    node->consensus->snapshot_watch.due_ms = 1;
    assert_true(cluster_wait(&cluster, is_damaged, node, WAIT_MS));
    assert_true(cluster_wait(&cluster, is_healed, node, WAIT_MS));
    /* Even without our entry, the leader may have added a barrier after the damaged snapshot. */
    applied = raft_last_applied(&node->consensus->raft);
    member_stop(node);
    member_start(node, false, false);
    assert_int_equal(newest(node)->index, applied);
    assert_int_equal(
        snapshot_names_read(node->consensus->io.storage->snapshot_directory, &names, NULL), OK);
    assert_int_equal(names.n, 2);
    assert_int_equal(names.items[1].index, intact);
    snapshot_names_release(&names);
    cluster_close(&cluster);
}

static void test_watch__a_member_without_a_quorum_replaces_it_and_keeps_the_one_before(void **)
{
    replace_without_a_quorum(false);
    replace_without_a_quorum(true);
}

static bool has_new_snapshot(void *data)
{
    return access(newest_path(data), F_OK) == 0 && has_no_snapshot_under_way(data);
}

static struct machine original;
static const char *_Atomic doomed;

static enum error delete_and_write(void *view, enum error (*sink)(void *, struct bytes),
                                   void *sink_data, struct reason *why)
{
    const char *directory = atomic_exchange(&doomed, NULL);

    if (directory != NULL) {
        char pattern[PATH_MAX];
        glob_t found;

        snprintf(pattern, sizeof pattern, "%s/writing-*", directory);
        CHECK(glob(pattern, 0, NULL, &found) == 0 && unlink(found.gl_pathv[0]) == 0);
        globfree(&found);
    }
    return original.snapshot_write(view, sink, sink_data, why);
}

static void adapt_to_delete(struct machine *machine)
{
    original = *machine;
    machine->snapshot_write = delete_and_write;
}

static void test_put__a_member_survives_the_deletion_of_a_snapshot_that_it_writes(void **)
{
    struct cluster cluster;
    struct node *node;

    cluster_open(&cluster);
    cluster.adapt = adapt_to_delete;
    cluster_form(&cluster, 1);
    node = leader_of(&cluster);
    doomed = node->consensus->io.storage->snapshot_directory;
    take_snapshot(&cluster, node);
    assert_null(doomed);
    assert_false(has_new_snapshot(node));
    take_snapshot(&cluster, node);
    assert_true(has_new_snapshot(node));
    cluster_close(&cluster);
}

static void test_reject__the_next_start_uses_the_snapshot_before(void **)
{
    struct cluster cluster;
    struct node *node;
    uint64_t intact;

    cluster_open(&cluster);
    cluster.adapt = adapt;
    cluster_form(&cluster, 1);
    node = leader_of(&cluster);
    take_snapshot(&cluster, node);
    intact = newest(node)->index;
    /* A second reading finds nothing wrong with this one. */
    storage_snapshot_reject(node->consensus->io.storage, intact, newest(node)->term);
    take_snapshot(&cluster, node);
    spoil_the_content(node);
    storage_snapshot_reject(node->consensus->io.storage, wrong_index, newest(node)->term);
    member_stop(node);
    member_start(node, false, false);
    assert_int_equal(newest(node)->index, intact);
    wrong_index = 0;
    cluster_close(&cluster);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_watch__a_member_that_is_behind_gets_a_new_snapshot),
        cmocka_unit_test(
            test_watch__a_member_without_a_quorum_replaces_it_and_keeps_the_one_before),
        cmocka_unit_test(test_put__a_member_survives_the_deletion_of_a_snapshot_that_it_writes),
        cmocka_unit_test(test_reject__the_next_start_uses_the_snapshot_before),
    };

    signal(SIGPIPE, SIG_IGN);
    return cmocka_run_group_tests_name("raft/snapshot_watch", tests, NULL, NULL);
}
