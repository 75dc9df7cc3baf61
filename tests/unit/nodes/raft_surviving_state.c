#include "raft/surviving_state.h"

#include "base/error.h"
#include "raft/consensus.h"
#include "raft/disk/commit_mark.h"
#include "raft/disk/segment.h"
#include "raft/disk/snapshot_list.h"
#include "raft/disk/storage.h"
#include "tests/lib/raft_ask.h"

#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>

/* What a member of a lost cluster still has, and a cluster of one that begins with it. */

constexpr unsigned ENTRIES = 100;

struct seen {
    uint64_t first, last, n;
};

static void uncommitted(void *data, const struct entry *entry, const struct buffer *results)
{
    struct seen *seen = data;

    assert_int_equal(results[0].size, sizeof(uint64_t));
    seen->first = seen->n == 0 ? entry->index : seen->first;
    seen->last = entry->index;
    seen->n += entry->n;
}

static struct machine machine_of(struct counter *counter)
{
    return (struct machine){.data = counter,
                            .applied_index = counter_applied_index,
                            .apply = counter_apply,
                            .snapshot_open = counter_snapshot_open,
                            .snapshot_write = counter_snapshot_write,
                            .snapshot_close = counter_snapshot_close,
                            .restore = counter_restore};
}

/* Three members that have numbers 1..ENTRIES and were stopped. */
static struct node *form(struct cluster *cluster, unsigned snapshot_threshold)
{
    struct node *node;

    cluster_open(cluster);
    cluster->snapshot_threshold = snapshot_threshold;
    cluster->snapshot_trailing = snapshot_threshold;
    cluster_form(cluster, 3);
    node = follower_of(cluster);
    for (unsigned i = 0; i < ENTRIES; i++) {
        struct ask ask;

        assert_int_equal(propose(leader_of(cluster), &ask, i + 1, WAIT_MS), OK);
    }
    assert_agreement(cluster, ENTRIES);
    for (size_t i = 0; i < 3; i++) {
        member_stop(&cluster->nodes[i]);
    }
    return node;
}

/* With the state that counter has already. */
static enum error read_further(const struct node *node, struct counter *counter,
                               struct surviving_state *surviving, struct seen *seen)
{
    const struct surviving_state_options options = {.directory = node->directory,
                                                    .cluster = CLUSTER_ID,
                                                    .id = node->id,
                                                    .machine = machine_of(counter),
                                                    .uncommitted = uncommitted,
                                                    .data = seen};

    *seen = (struct seen){};
    return surviving_state_apply(&options, surviving, NULL);
}

static enum error read_surviving_state(const struct node *node, struct counter *counter,
                                       struct surviving_state *surviving, struct seen *seen)
{
    memset(counter, 0, sizeof *counter);
    return read_further(node, counter, surviving, seen);
}

static void path_of(const struct node *node, const char *name, char out[256])
{
    snprintf(out, 256, "%s/%s", node->directory, name);
}

static void test_surviving_state__have_all_and_say_what_is_doubtful(void **)
{
    struct counter *counter = memory_zero(sizeof *counter);
    struct surviving_state surviving;
    struct cluster cluster;
    struct commit_mark mark;
    struct node *node;
    struct seen seen;
    char path[256];

    node = form(&cluster, 0);
    assert_int_equal(read_surviving_state(node, counter, &surviving, &seen), OK);
    assert_int_equal(counter->n, ENTRIES);
    assert_int_equal(surviving.voters, 3);
    assert_string_equal(surviving.damage.text, "");
    assert_int_equal(surviving.lost_index, 0);
    assert_true(surviving.last_ms > 0 && surviving.last_index >= ENTRIES);

    path_of(node, "log", path);
    mark = (struct commit_mark){surviving.last_index, surviving.last_term};
    assert_int_equal(commit_mark_write(path, &mark, NULL), OK);
    assert_int_equal(read_surviving_state(node, counter, &surviving, &seen), OK);
    assert_int_equal(surviving.committed, mark.index);
    assert_int_equal(seen.n, 0);

    /* One of a term in which this log has no such entry says nothing. */
    mark.term += 5;
    assert_int_equal(commit_mark_write(path, &mark, NULL), OK);
    assert_int_equal(read_surviving_state(node, counter, &surviving, &seen), OK);
    assert_int_equal(surviving.committed, 0);
    assert_true(seen.n >= ENTRIES);
    free(counter);
    cluster_close(&cluster);
}

/* After a clean stop. What says which node has most must not depend on that. */
static void test_surviving_state__tell_the_same_of_a_machine_that_has_all(void **)
{
    const unsigned thresholds[] = {0, 16};
    struct counter *counter = memory_zero(sizeof *counter);
    struct surviving_state first, again;
    struct cluster cluster;
    struct node *node;
    struct seen seen;

    for (size_t i = 0; i < 2; i++) {
        node = form(&cluster, thresholds[i]);
        assert_int_equal(read_surviving_state(node, counter, &first, &seen), OK);
        assert_true(first.last_term > 0);
        counter->applied_index =
            first.last_index; /* Behind the last command there may be others. */
        assert_int_equal(read_further(node, counter, &again, &seen), OK);
        assert_int_equal(counter->n, ENTRIES);
        assert_int_equal(seen.n, 0);
        assert_int_equal(again.last_index, first.last_index);
        assert_int_equal(again.last_term, first.last_term);
        assert_int_equal(again.last_ms, first.last_ms);
        assert_int_equal(again.voters, 3);
        assert_true(again.is_voter);
        assert_int_equal(again.segment_size, first.segment_size);
        cluster_close(&cluster);
    }
    free(counter);
}

static void test_surviving_state__begin_with_the_snapshot(void **)
{
    struct counter *counter = memory_zero(sizeof *counter);
    struct surviving_state surviving;
    struct cluster cluster;
    struct node *node;
    struct seen seen;

    node = form(&cluster, 16);
    assert_int_equal(read_surviving_state(node, counter, &surviving, &seen), OK);
    assert_int_equal(counter->n, ENTRIES);
    assert_int_equal(counter->n_restores, 1);
    assert_true(surviving.committed > 0 && seen.n < ENTRIES);
    free(counter);
    cluster_close(&cluster);
}

static void test_surviving_state__damage_is_told_and_what_is_before_it_kept(void **)
{
    struct counter *counter = memory_zero(sizeof *counter);
    struct segment_header header = {};
    uint8_t zeros[64] = {};
    struct commit_mark mark;
    struct surviving_state surviving;
    struct cluster cluster;
    struct node *node;
    struct seen seen;
    char path[256];
    int fd;

    node = form(&cluster, 0);
    assert_int_equal(read_surviving_state(node, counter, &surviving, &seen), OK);
    path_of(node, "log", path);
    mark = (struct commit_mark){surviving.last_index, surviving.last_term};
    assert_int_equal(commit_mark_write(path, &mark, NULL), OK);
    segment_layout(STORAGE_ENTRY_MAX, CLUSTER_SEGMENT_SIZE, &header);
    path_of(node, "log/segment-0000000000000001", path);
    fd = open(path, O_WRONLY | O_CLOEXEC);
    assert_true(fd >= 0);
    assert_int_equal(pwrite(fd, zeros, sizeof zeros, (off_t)segment_body_offset(&header) + 4000),
                     64);
    close(fd);
    assert_int_equal(read_surviving_state(node, counter, &surviving, &seen), OK);
    assert_in_range(counter->n, 1, ENTRIES - 1);
    assert_non_null(strstr(surviving.damage.text, "segment-0000000000000001"));
    assert_null(strstr(surviving.damage.text, "wipe")); /* That would be the end of it. */
    assert_int_equal(surviving.lost_index, mark.index);
    free(counter);
    cluster_close(&cluster);
}

/* The member was sent a snapshot, and stopped before its log began anew after it. */
static void test_surviving_state__entries_that_a_snapshot_has_overtaken_are_left_out(void **)
{
    struct surviving_state_founder founder = {.cluster = CLUSTER_ID, .id = 9, .term = 99};
    struct counter *counter = memory_zero(sizeof *counter);
    char from[PATH_MAX], to[PATH_MAX], directory[256];
    struct surviving_state surviving;
    struct cluster cluster;
    struct node *node;
    struct seen seen;

    node = form(&cluster, 0);
    assert_int_equal(read_surviving_state(node, counter, &surviving, &seen), OK);
    assert_true(surviving.last_index > 50);
    counter->applied_index = 50;
    counter->n = 7;
    founder.directory = cluster_add(&cluster, 9, NULL)->directory;
    founder.address = node->address;
    founder.machine = machine_of(counter);
    assert_int_equal(surviving_state_bootstrap(&founder, NULL), OK);
    snprintf(directory, sizeof directory, "%s/snapshots", founder.directory);
    snapshot_path(directory, "snapshot", 50, 99, from);
    path_of(node, "snapshots", directory);
    snapshot_path(directory, "snapshot", 50, 99, to);
    assert_int_equal(rename(from, to), 0);

    assert_int_equal(read_surviving_state(node, counter, &surviving, &seen), OK);
    assert_int_equal(surviving.last_index, 50);
    assert_int_equal(surviving.last_term, 99);
    assert_int_equal(counter->n, 7);
    assert_int_equal(seen.n, 0);
    free(counter);
    cluster_close(&cluster);
}

struct stop {
    uint64_t before, last, n; /* The last entry and the number of commands that were given up. */
};

static void given_up(void *data, const struct entry *entry)
{
    struct stop *stop = data;

    assert_true(entry->index >= stop->before && entry->index > stop->last);
    stop->last = entry->index;
    stop->n += entry->n;
}

static enum error read_before(const struct node *node, struct counter *counter, struct stop *stop,
                              struct surviving_state *surviving)
{
    const struct surviving_state_options options = {.directory = node->directory,
                                                    .cluster = CLUSTER_ID,
                                                    .id = node->id,
                                                    .machine = machine_of(counter),
                                                    .before = stop->before,
                                                    .given_up = given_up,
                                                    .data = stop};

    memset(counter, 0, sizeof *counter);
    return surviving_state_apply(&options, surviving, NULL);
}

/* For every entry, with and without snapshots: each command is either applied or listed. */
static void test_surviving_state__stop_before_any_entry(void **)
{
    struct counter *counter = memory_zero(sizeof *counter);
    struct surviving_state all, surviving;
    struct cluster cluster;
    struct seen seen;

    for (unsigned threshold = 0; threshold <= 16; threshold += 16) {
        struct node *node = form(&cluster, threshold);

        assert_int_equal(read_surviving_state(node, counter, &all, &seen), OK);
        for (uint64_t before = 2; before <= all.last_index + 2; before++) {
            struct stop stop = {.before = before};
            bool is_beyond = before > all.last_index;

            assert_int_equal(read_before(node, counter, &stop, &surviving), OK);
            assert_int_equal(surviving.last_index, is_beyond ? all.last_index : before - 1);
            assert_int_equal(surviving.given_up_index, is_beyond ? 0 : all.last_index);
            assert_true(counter->applied_index < before && surviving.committed < before);
            assert_int_equal(counter->n + stop.n, ENTRIES);
            assert_string_equal(surviving.damage.text, "");
            assert_int_equal(surviving.lost_index, 0);
        }
        cluster_close(&cluster);
    }
    free(counter);
}

static void rename_part(const struct node *node, const char *from, const char *to)
{
    char source[256], target[256];

    path_of(node, from, source);
    path_of(node, to, target);
    assert_int_equal(rename(source, target), 0);
}

/* Each combination of the machine's own state, the snapshots and the log. */
static void test_surviving_state__the_newest_source_is_enough(void **)
{
    struct counter *full = memory_zero(sizeof *full), *counter = memory_zero(sizeof *counter);
    struct surviving_state all, surviving;
    struct snapshot_names names;
    struct cluster cluster;
    struct node *node;
    struct seen seen;
    char path[256];

    node = form(&cluster, 16);
    assert_int_equal(read_surviving_state(node, full, &all, &seen), OK);
    path_of(node, "snapshots", path);
    assert_int_equal(snapshot_names_read(path, &names, NULL), OK);
    for (unsigned has = 0; has < 8; has++) {
        bool has_machine = (has & 1) != 0, has_snapshots = (has & 2) != 0, has_log = (has & 4) != 0;
        uint64_t newest = has_snapshots ? names.items[0].index : 0;

        newest = has_machine && full->applied_index > newest ? full->applied_index : newest;
        newest = has_log ? all.last_index : newest;
        rename_part(node, "snapshots", has_snapshots ? "snapshots" : "no-snapshots");
        rename_part(node, "log", has_log ? "log" : "no-log");
        memset(counter, 0, sizeof *counter);
        if (has_machine) {
            *counter = *full;
        }
        assert_int_equal(read_further(node, counter, &surviving, &seen),
                         newest == 0 ? ERROR_NOT_FOUND : OK);
        assert_int_equal(surviving.last_index, newest);
        assert_true(has_log || newest == 0 || surviving.damage.text[0] != '\0');
        if (has == 2) { /* The only state has the entry already. */
            struct stop stop = {.before = names.items[names.n - 1].index};

            assert_int_equal(read_before(node, counter, &stop, &surviving), ERROR_NOT_FOUND);
        }
        rename_part(node, has_snapshots ? "snapshots" : "no-snapshots", "snapshots");
        rename_part(node, has_log ? "log" : "no-log", "log");
    }
    snapshot_names_release(&names);
    free(full);
    free(counter);
    cluster_close(&cluster);
}

static bool leads(void *data)
{
    const struct node *node = data;
    struct consensus_status status;

    consensus_status(node->consensus, &status);
    return status.role == ROLE_LEADER && status.has_quorum;
}

static void test_surviving_state__a_new_log_begins_with_them(void **)
{
    struct surviving_state_founder founder = {.cluster = CLUSTER_ID, .id = 9};
    struct counter *counter = memory_zero(sizeof *counter);
    struct consensus_status status;
    struct surviving_state surviving;
    struct cluster cluster;
    struct node *node, *new, *joining, *both[2];
    struct seen seen;
    struct ask ask;

    node = form(&cluster, 0);
    assert_int_equal(read_surviving_state(node, counter, &surviving, &seen), OK);
    new = cluster_add(&cluster, 9, NULL);
    founder.directory = new->directory;
    founder.address = new->address;
    founder.machine = machine_of(counter);
    founder.term = surviving.last_term + 1;
    assert_int_equal(surviving_state_bootstrap(&founder, NULL), OK);

    for (int i = 0; i < 2; i++) {
        member_start(new, false, false);
        assert_in_range(new->counter->n, ENTRIES, ENTRIES + i);
        assert_true(cluster_wait(&cluster, leads, new, WAIT_MS));
        consensus_status(new->consensus, &status);
        assert_int_equal(status.n_members, 1);
        assert_int_equal(propose(new, &ask, ENTRIES + 1 + i, WAIT_MS), OK);
        assert_int_equal(ask.place, ENTRIES + 1 + i);
        assert_true(ask.index > counter->applied_index);
        if (i == 0) {
            member_stop(new);
        }
    }
    joining = cluster_add(&cluster, 10, NULL);
    member_start(joining, false, false);
    both[0] = new;
    both[1] = joining;
    assert_true(cluster_want(&cluster, both, 2, WAIT_MS));
    assert_agreement(&cluster, ENTRIES + 2);
    free(counter);
    cluster_close(&cluster);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_surviving_state__have_all_and_say_what_is_doubtful),
        cmocka_unit_test(test_surviving_state__tell_the_same_of_a_machine_that_has_all),
        cmocka_unit_test(test_surviving_state__begin_with_the_snapshot),
        cmocka_unit_test(test_surviving_state__damage_is_told_and_what_is_before_it_kept),
        cmocka_unit_test(test_surviving_state__entries_that_a_snapshot_has_overtaken_are_left_out),
        cmocka_unit_test(test_surviving_state__stop_before_any_entry),
        cmocka_unit_test(test_surviving_state__the_newest_source_is_enough),
        cmocka_unit_test(test_surviving_state__a_new_log_begins_with_them),
    };

    signal(SIGPIPE, SIG_IGN);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
