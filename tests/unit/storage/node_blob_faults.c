/* A blob's way when nodes are down, frozen or not who they should be, and when there is no quorum.
 */

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/mailbox.h"
#include "node/content/content.h"
#include "node/content/copies.h"
#include "node/content/repair.h"
#include "node/content/replicate.h"
#include "node/core/peers/peers.h"
#include "raft/consensus.h"
#include "store/blobs/read.h"
#include "store/blobs/scan.h"
#include "store/catalog/access/joining.h"
#include "store/catalog/command.h"
#include "store/catalog/content/settings.h"
#include "store/catalog/members.h"
#include "store/catalog/repositories/blob_commands.h"
#include "tests/lib/blob_client.h"
#include "tests/lib/frozen_node.h"

constexpr int SMALL_PUSHES = 8;

/* --- nodes that are down ---------------------------------------------------------------------- */

static void test_down__two_of_three_take_a_push_and_the_third_catches_up(void **)
{
    uint8_t *data = random_content(BIG_SIZE);
    struct bytes content = bytes_of(data, BIG_SIZE);
    struct test_node *node = &cluster.nodes[2];
    char internal[64];

    memcpy(internal, node->internal, sizeof internal);
    node_stop(node);
    push_blob(0, "down", content);
    assert_int_equal(count_copies(content), 2);
    assert_int_equal(count_holders(content), 2);
    expect_content(1, "down", content);
    node_start(node, internal);
    expect_content(2, "down", content); /* Streamed from a holder, or fetched already. */
    wait_for_holders(content, 3);
    assert_int_equal(count_copies(content), 3);
    free(data);
}

static void test_down__one_of_three_refuses_and_the_same_put_works_later(void **)
{
    struct bytes content = BYTES_LITERAL("waits for company");
    char location[512], digest[DIGEST_TEXT_MAX], internal[64];

    memcpy(internal, cluster.nodes[1].internal, sizeof internal);
    digest_text(content, digest);
    open_session(0, "alone", location);
    node_stop(&cluster.nodes[1]);
    node_stop(&cluster.nodes[2]);
    assert_int_equal(put(0, location, digest, content), 503);
    assert_int_equal(count_holders(content), 0);
    node_start(&cluster.nodes[1], internal);
    assert_int_equal(put(0, location, digest, BYTES_NONE), 201);
    assert_int_equal(count_holders(content), 2);
}

static void test_down__frozen_node_does_not_hold_up_a_push(void **)
{
    uint8_t *data = random_content(BIG_SIZE);
    struct bytes content = bytes_of(data, BIG_SIZE);

    push_blob(0, "warm", BYTES_LITERAL("so that connections are open"));
    freeze(2);
    push_blob(0, "frozen", content);
    expect_content(1, "frozen", content);
    assert_int_equal(count_copies(content), 2);
    thaw();
    wait_for_holders(content, 3);
    free(data);
}

/* Small content is sent whole, from memory. A node that is silent must not hold it up until a probe
 * tells that it is dead. */
static void test_down__frozen_node_does_not_hold_up_small_pushes(void **)
{
    uint8_t *data = random_content(BLOB_TEST_SIZE / 2);
    struct bytes content = bytes_of(data, BLOB_TEST_SIZE / 2);
    uint64_t longest_ms = 0;

    push_blob(0, "warm", BYTES_LITERAL("so that connections are open"));
    freeze(2);
    for (unsigned i = 0; i < SMALL_PUSHES; i++) {
        uint64_t begun_ms = clock_monotonic_ms(), took_ms;

        data[0] = (uint8_t)i;
        push_blob(0, "small", content);
        took_ms = clock_monotonic_ms() - begun_ms;
        longest_ms = took_ms > longest_ms ? took_ms : longest_ms;
        assert_int_equal(count_copies(content), 2);
    }
    thaw();
    /* Whoever waits for the probe does so for the sum of both. */
    assert_in_range(longest_ms, 0, PEER_SILENT_MS + PEER_CONNECT_MS / 2);
    for (unsigned i = 0; i < SMALL_PUSHES; i++) {
        data[0] = (uint8_t)i;
        wait_for_holders(content, 3);
    }
    free(data);
}

struct pusher {
    uint8_t *data;
    atomic_uint pushed; /* Answered with 201. */
    atomic_bool is_enough, is_over;
    long status; /* The HTTP status of the last push. */
};

static void push_until_enough(void *data)
{
    struct pusher *pusher = data;
    struct bytes content = bytes_of(pusher->data, BLOB_TEST_SIZE / 2);

    do {
        char target[200], digest[DIGEST_TEXT_MAX];

        pusher->data[0] = (uint8_t)atomic_load(&pusher->pushed);
        digest_text(content, digest);
        snprintf(target, sizeof target, "/v2/dies/blobs/uploads/?digest=%s", digest);
        pusher->status = ask_status(0, "POST", target, NULL, content);
        atomic_fetch_add(&pusher->pushed, pusher->status == 201);
    } while (pusher->status == 201 && atomic_load(&pusher->pushed) < UINT8_MAX &&
             !atomic_load(&pusher->is_enough));
    atomic_store(&pusher->is_over, true);
}

static void wait_for_pushes(struct pusher *pusher, unsigned n)
{
    for (int i = 0;
         i < POLLS_MAX && atomic_load(&pusher->pushed) < n && !atomic_load(&pusher->is_over); i++) {
        usleep(10000);
    }
}

static void test_down__node_that_dies_costs_small_pushes_no_error(void **)
{
    struct pusher pusher = {.data = random_content(BLOB_TEST_SIZE / 2)};
    struct test_node *node = &cluster.nodes[2];
    char internal[64];
    uv_thread_t thread;

    memcpy(internal, node->internal, sizeof internal);
    assert_int_equal(uv_thread_create(&thread, push_until_enough, &pusher), 0);
    wait_for_pushes(&pusher, 3);
    node_stop(node);
    wait_for_pushes(&pusher, atomic_load(&pusher.pushed) + 3);
    atomic_store(&pusher.is_enough, true);
    assert_int_equal(uv_thread_join(&thread), 0);
    assert_int_equal(pusher.status, 201);
    node_start(node, internal);
    for (unsigned i = 0; i < atomic_load(&pusher.pushed); i++) {
        pusher.data[0] = (uint8_t)i;
        wait_for_holders(bytes_of(pusher.data, BLOB_TEST_SIZE / 2), 3);
    }
    free(pusher.data);
}

static void thaw_later(void *)
{
    usleep(6000000); /* After the first tries, which take four seconds, and before the end of the
                        second. */
    thaw();
}

/* As nodes of a busy machine may be: they seem dead, and are not. */
static void test_down__nodes_that_were_silent_are_asked_again(void **)
{
    struct bytes first = BYTES_LITERAL("so that connections are open");
    struct bytes content = BYTES_LITERAL("for nodes that are slow to answer");
    uv_thread_t thread;

    push_blob(0, "silent", first);
    wait_for_holders(first, 3); /* Without an open connection, a try fails sooner. */
    freeze(1);
    freeze(2);
    assert_int_equal(uv_thread_create(&thread, thaw_later, NULL), 0);
    push_blob(0, "silent", content);
    assert_int_equal(uv_thread_join(&thread), 0);
    wait_for_holders(content, 3);
}

static void set_replication(unsigned copies, unsigned write_quorum)
{
    const struct replication_setting setting = {copies, write_quorum};
    struct command_id id;
    struct buffer command;

    buffer_init(&command, COMMAND_SIZE_MAX);
    command_id_make(&id);
    command_settings_put(&command, &id, BYTES_LITERAL("admin"), BYTES_LITERAL(""), &setting);
    cluster_command(&command);
}

/* The one node that has the bytes of some uploads is removed between PATCH and PUT. */
static void test_down__the_only_copy_of_an_upload_leaves_the_cluster(void **)
{
    char locations[24][512], digest[DIGEST_TEXT_MAX], text[24];
    struct command_id id;
    struct buffer command;

    set_replication(1, 1);
    for (unsigned i = 0; i < 24; i++) {
        snprintf(text, sizeof text, "upload %u", i);
        open_session(0, "leaves", locations[i]);
        assert_int_equal(ask_status(0, "PATCH", locations[i], NULL, bytes_of_string(text)), 202);
    }
    buffer_init(&command, COMMAND_SIZE_MAX);
    command_id_make(&id);
    command_member_remove(&command, &id, BYTES_LITERAL("admin"), cluster.nodes[2].id, UINT64_MAX);
    cluster_command(&command);
    for (unsigned i = 0; i < 24; i++) {
        snprintf(text, sizeof text, "upload %u", i);
        digest_text(bytes_of_string(text), digest);
        assert_int_equal(put(0, locations[i], digest, BYTES_NONE), 201);
        assert_int_equal(count_holders(bytes_of_string(text)), 1);
    }
}

struct look {
    struct task task;
    struct worker *worker;
    unsigned copies;
    uv_sem_t done;
};

static void look_run(struct task *task)
{
    struct look *look = container_of(task, struct look, task);

    look->copies = look->worker->content->copies_pending;
    uv_sem_post(&look->done);
}

/* Copies that this node has under way. */
static unsigned copies_under_way(unsigned node)
{
    struct look look = {.task.run = look_run, .worker = &cluster.nodes[node].worker};

    assert_int_equal(uv_sem_init(&look.done, 0), 0);
    mailbox_post(&look.worker->mailbox, &look.task);
    uv_sem_wait(&look.done);
    uv_sem_destroy(&look.done);
    return look.copies;
}

/* One copy is wanted, and one node has it: the third one, which would not answer, is not asked. */
static void test_push__known_content_goes_to_nobody_else(void **)
{
    struct bytes content = BYTES_LITERAL("one copy will do");
    unsigned holder = 0, copies;
    struct digest digest;

    set_replication(1, 1);
    push_blob(0, "known", content);
    digest_of(DIGEST_SHA256, content, &digest);
    while (!blob_exists(cluster.nodes[holder].content.blobs, &digest)) {
        holder++;
    }
    freeze((holder + 2) % NODES);
    push_blob((holder + 1) % NODES, "known", content);
    copies = copies_under_way((holder + 1) % NODES);
    thaw();
    assert_int_equal(copies, 0);
}

/* --- manifests -------------------------------------------------------------------------------- */

struct keep {
    struct task task;
    struct worker *worker;
    struct bytes content;
    struct digest digest;
    struct replicate replicate;
    enum error status;
    uv_sem_t done;
};

static void keep_cb(struct replicate *request, enum error status, const struct reason *)
{
    struct keep *keep = container_of(request, struct keep, replicate);

    keep->status = status;
    uv_sem_post(&keep->done);
}

static void keep_run(struct task *task)
{
    struct keep *keep = container_of(task, struct keep, task);

    replicate_start(keep->worker, &keep->replicate, BYTES_LITERAL("kept"), &keep->digest,
                    keep->content, keep_cb);
}

/* As a push of a manifest does: onto the disks, and into the log. Was it known to be on enough
 * others, so that the log need not wait for the disks? */
static bool keep_content(unsigned node, struct bytes content)
{
    struct keep keep = {
        .task.run = keep_run, .worker = &cluster.nodes[node].worker, .content = content};
    struct command_id id;
    struct buffer command;

    digest_of(DIGEST_SHA256, content, &keep.digest);
    assert_int_equal(uv_sem_init(&keep.done, 0), 0);
    mailbox_post(&keep.worker->mailbox, &keep.task);
    uv_sem_wait(&keep.done);
    uv_sem_destroy(&keep.done);
    assert_int_equal(keep.status, OK);
    buffer_init(&command, COMMAND_SIZE_MAX);
    command_id_make(&id);
    command_blob_commit(&command, &id, BYTES_LITERAL("admin"), BYTES_LITERAL("kept"), &keep.digest,
                        content.size, 0, keep.replicate.holders, keep.replicate.n_holders,
                        keep.replicate.as_of_ms);
    cluster_command(&command);
    return keep.replicate.is_known;
}

static void test_manifest__copies_for_a_slow_node_are_bounded(void **)
{
    const unsigned fit = COPIES_LATE_MAX / REPLICATE_SIZE_MAX;
    uint8_t *data = random_content(REPLICATE_SIZE_MAX);
    struct bytes content = bytes_of(data, REPLICATE_SIZE_MAX);
    unsigned copies;

    freeze(2);
    for (unsigned i = 0; i < fit + 4; i++) {
        data[0] = (uint8_t)i;
        keep_content(0, content);
    }
    keep_content(0, BYTES_LITERAL("by now the last one was dropped"));
    copies = copies_under_way(0);
    thaw();
    assert_in_range(copies, 0, fit);
    wait_for_holders(content, 3);
    free(data);
}

/* Else the tag could have moved when the push fails for want of copies. */
static void test_manifest__goes_ahead_to_the_log_when_others_suffice(void **)
{
    struct bytes content = BYTES_LITERAL("pushed again and again");
    struct test_node *node = &cluster.nodes[0];
    char internal[64], first[64];

    memcpy(internal, cluster.nodes[2].internal, sizeof internal);
    memcpy(first, node->internal, sizeof first);
    node_stop(&cluster.nodes[2]);
    assert_false(keep_content(0, content));
    assert_false(keep_content(0, content));
    node_start(&cluster.nodes[2], internal);
    wait_for_holders(content, 3);
    assert_true(keep_content(0, content));
    /* The copy here is bad, and there is no room for a push to make it anew: repair does. */
    node_stop(node);
    node->uploads.free_min = UINT64_MAX;
    node_start(node, first);
    damage_copy(0, content);
    assert_true(keep_content(0, content));
    wait_for_copies(content, 3);
}

static void keep_three_run(struct task *task)
{
    struct keep *keeps = container_of(task, struct keep, task);

    for (size_t i = 0; i < 3; i++) {
        keep_run(&keeps[i].task);
    }
}

/* The second and the third push wait for the same job. */
static void test_manifest__only_pushes_of_the_same_content_share_a_check(void **)
{
    struct bytes good = BYTES_LITERAL("stays good"), bad = BYTES_LITERAL("gets damaged");
    struct test_node *node = &cluster.nodes[0];
    struct keep keeps[3] = {{.content = good}, {.content = good}, {.content = bad}};

    keep_content(0, good);
    keep_content(0, bad);
    wait_for_holders(good, 3);
    wait_for_holders(bad, 3);
    damage_copy(0, bad);
    for (size_t i = 0; i < 3; i++) {
        keeps[i].worker = &node->worker;
        digest_of(DIGEST_SHA256, keeps[i].content, &keeps[i].digest);
        assert_int_equal(uv_sem_init(&keeps[i].done, 0), 0);
    }
    keeps[0].task.run = keep_three_run;
    mailbox_post(&node->worker.mailbox, &keeps[0].task);
    for (size_t i = 0; i < 3; i++) {
        uv_sem_wait(&keeps[i].done);
        uv_sem_destroy(&keeps[i].done);
        assert_int_equal(keeps[i].status, OK);
    }
    assert_int_equal(blob_verify(node->content.blobs, &keeps[2].digest, NULL), OK);
}

/* --- owners and the log ----------------------------------------------------------------------- */

static void test_down__owner_gone_is_an_unknown_upload(void **)
{
    char location[512];

    open_session(0, "gone", location);
    assert_int_equal(ask_status(0, "PATCH", location, NULL, BYTES_LITERAL("x")), 202);
    node_stop(&cluster.nodes[0]);
    assert_int_equal(ask_status(1, "PATCH", location, "Content-Range: 1-1", BYTES_LITERAL("y")),
                     404);
}

static void test_down__no_quorum_is_503_and_keeps_the_session(void **)
{
    struct bytes content = BYTES_LITERAL("log without quorum");
    char location[512], digest[DIGEST_TEXT_MAX], target[512];

    digest_text(content, digest);
    open_session(0, "frozen", location);
    set_quorum(false);
    assert_int_equal(put(0, location, digest, content), 503);
    blob_target("frozen", content, target);
    assert_int_equal(ask_status(1, "GET", target, NULL, BYTES_NONE), 503);
    set_quorum(true);
    assert_int_equal(put(0, location, digest, BYTES_NONE), 201);
    expect_content(1, "frozen", content);
}

/* The log goes on to name this node, so that nothing else would find that the copy is missing. */
static void test_repair__goes_on_while_pushes_keep_a_node_busy(void **)
{
    struct bytes content = BYTES_LITERAL("missed"), pushed = BYTES_LITERAL("pushed meanwhile");
    struct digest digest;
    char internal[64];

    push_blob(1, "busy", pushed);
    wait_for_holders(pushed, 3);
    digest_of(DIGEST_SHA256, pushed, &digest);
    memcpy(internal, cluster.nodes[0].internal, sizeof internal);
    node_stop(&cluster.nodes[0]);
    push_blob(1, "busy", content);
    node_start(&cluster.nodes[0], internal);
    for (int i = 0; i < POLLS_MAX && count_holders(content) < 3; i++) {
        /* As after each push whose last copy ends after the answer. */
        repair_note_holder(cluster.nodes[0].content.repair, cluster.nodes[1].id, &digest, 0);
        usleep(2000);
    }
    assert_int_equal(count_holders(content), 3);
}

static void test_repair__a_lost_copy_is_told_when_there_is_a_quorum_again(void **)
{
    struct bytes content = BYTES_LITERAL("lost while the node was alone");
    struct repair_status before, now;
    char internal[NODES][64];
    struct digest digest;

    push_blob(0, "alone", content);
    wait_for_holders(content, 3);
    repair_status(cluster.nodes[0].content.repair, &before);
    set_quorum(false);
    for (unsigned i = 1; i < NODES; i++) {
        memcpy(internal[i], cluster.nodes[i].internal, sizeof internal[i]);
        node_stop(&cluster.nodes[i]);
    }
    remove_copy(0, content);
    digest_of(DIGEST_SHA256, content, &digest);
    repair_request(cluster.nodes[0].content.repair, &digest);
    do {
        usleep(10000);
        repair_status(cluster.nodes[0].content.repair, &now);
    } while (now.failed == before.failed);
    for (unsigned i = 1; i < NODES; i++) {
        node_start(&cluster.nodes[i], internal[i]);
    }
    set_quorum(true);
    wait_for_copies(content, 3);
}

/* A certificate of another node is not the one that was asked for. */
static void test_peers__another_nodes_certificate_is_refused(void **)
{
    struct bytes content = BYTES_LITERAL("not to an impostor");
    char first[64], second[64], location[512], digest[DIGEST_TEXT_MAX];
    uint64_t id = cluster.nodes[1].id;

    memcpy(first, cluster.nodes[1].internal, sizeof first);
    memcpy(second, cluster.nodes[2].internal, sizeof second);
    digest_text(content, digest);
    open_session(0, "impostor", location);
    node_stop(&cluster.nodes[1]);
    node_stop(&cluster.nodes[2]);
    /* Node 3, with its own certificate, at node 2's address. */
    node_start(&cluster.nodes[2], first);
    assert_int_equal(put(0, location, digest, content), 503);
    assert_int_equal(count_copies(content), 1);
    assert_int_equal(cluster.nodes[1].id, id);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, cluster_setup, cluster_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_down__two_of_three_take_a_push_and_the_third_catches_up),
        TEST(test_down__one_of_three_refuses_and_the_same_put_works_later),
        TEST(test_down__frozen_node_does_not_hold_up_a_push),
        TEST(test_down__frozen_node_does_not_hold_up_small_pushes),
        TEST(test_down__node_that_dies_costs_small_pushes_no_error),
        TEST(test_down__nodes_that_were_silent_are_asked_again),
        TEST(test_down__the_only_copy_of_an_upload_leaves_the_cluster),
        TEST(test_push__known_content_goes_to_nobody_else),
        TEST(test_manifest__copies_for_a_slow_node_are_bounded),
        TEST(test_manifest__goes_ahead_to_the_log_when_others_suffice),
        TEST(test_manifest__only_pushes_of_the_same_content_share_a_check),
        TEST(test_down__owner_gone_is_an_unknown_upload),
        TEST(test_down__no_quorum_is_503_and_keeps_the_session),
        TEST(test_repair__goes_on_while_pushes_keep_a_node_busy),
        TEST(test_repair__a_lost_copy_is_told_when_there_is_a_quorum_again),
        TEST(test_peers__another_nodes_certificate_is_refused),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
