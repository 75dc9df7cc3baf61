/* What a scrub says of files that are not there. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/mailbox.h"
#include "node/content/upkeep/scrub.h"
#include "store/catalog/command.h"
#include "store/catalog/repositories/blob_commands.h"
#include "tests/lib/blob_client.h"

constexpr int SCRUBBED = 2; /* The node that scrubs. */

/* A scrub is opened and closed on the loop of its worker. */
struct scrubber {
    struct task task;
    struct scrub *scrub;
    uv_sem_t done;
};

static void open_run(struct task *task)
{
    struct scrubber *scrubber = container_of(task, struct scrubber, task);
    struct test_node *node = &cluster.nodes[SCRUBBED];
    const struct scrub_options options = {.worker = &node->worker,
                                          .repair = node->content.repair,
                                          .directory = node->directory,
                                          .interval_ms = UINT64_MAX};

    scrub_open(&options, &scrubber->scrub);
    uv_sem_post(&scrubber->done);
}

static void closed_cb(void *data)
{
    struct scrubber *scrubber = data;

    uv_sem_post(&scrubber->done);
}

static void close_run(struct task *task)
{
    struct scrubber *scrubber = container_of(task, struct scrubber, task);

    scrub_close(scrubber->scrub, closed_cb, scrubber);
}

static void run_on_worker(struct scrubber *scrubber, void (*run)(struct task *task))
{
    scrubber->task.run = run;
    mailbox_post(&cluster.nodes[SCRUBBED].worker.mailbox, &scrubber->task);
    uv_sem_wait(&scrubber->done);
}

static void scrub_begin(struct scrubber *scrubber)
{
    assert_int_equal(uv_sem_init(&scrubber->done, 0), 0);
    run_on_worker(scrubber, open_run);
    scrub_start(scrubber->scrub, 0);
}

/* Until the pass has read n blobs, or is over. */
static struct scrub_pass scrub_wait_for(struct scrubber *scrubber, uint64_t n)
{
    struct scrub_status status = {};

    for (int i = 0; i < POLLS_MAX; i++) {
        scrub_status(scrubber->scrub, &status);
        if (status.pass.finished_ms > 0 || status.pass.blobs >= n) {
            return status.pass;
        }
        usleep(10000);
    }
    fail_msg("the scrub hangs");
    return status.pass;
}

/* Before anything is asserted: the worker's loop ends only without a scrub. */
static void scrub_end(struct scrubber *scrubber)
{
    run_on_worker(scrubber, close_run);
    uv_sem_destroy(&scrubber->done);
}

/* Push content that the log, but not the disk, has on the scrubbing node. That node is down
 * meanwhile: a file that is removed instead may come back with a copy that was still on its way. */
static void push_but_lose(struct bytes content, struct digest *digest)
{
    struct test_node *node = &cluster.nodes[SCRUBBED];
    struct buffer command;
    struct command_id id;

    node_stop(node);
    push_blob(0, "lost", content);
    wait_for_holders(content, 2);
    digest_of(DIGEST_SHA256, content, digest);
    command_id_make(&id);
    buffer_init(&command, COMMAND_SIZE_MAX);
    command_blob_holders(&command, &id, node->id, digest, 1, true, 0);
    cluster_command(&command);
    assert_int_equal(count_holders(content), 3);
    node_start(node, "127.0.0.1:0");
}

/* As on a node whose catalog is rebuilt: the entry that took the copy away comes later. */
static void test_missing__a_copy_that_was_taken_away_is_none(void **)
{
    struct bytes content = BYTES_LITERAL("held by others");
    struct scrubber scrubber;
    struct scrub_pass pass;
    struct command_id id;
    struct digest digest;

    push_but_lose(content, &digest);
    command_id_make(&id);
    buffer_init(&cluster.late, COMMAND_SIZE_MAX);
    command_blob_holders(&cluster.late, &id, cluster.nodes[SCRUBBED].id, &digest, 1, false, 0);
    scrub_begin(&scrubber);
    pass = scrub_wait_for(&scrubber, UINT64_MAX);
    scrub_end(&scrubber);
    assert_int_equal(pass.blobs, 1);
    assert_int_equal(pass.missing, 0);
}

static void test_missing__a_lost_copy_is_told_with_a_quorum(void **)
{
    struct bytes content = BYTES_LITERAL("lost by the disk");
    struct scrubber scrubber;
    struct scrub_pass before, after;
    struct digest digest;

    push_but_lose(content, &digest);
    set_quorum(false);
    scrub_begin(&scrubber);
    before = scrub_wait_for(&scrubber, 1);
    set_quorum(true);
    after = scrub_wait_for(&scrubber, UINT64_MAX);
    scrub_end(&scrubber);
    assert_int_equal(before.missing, 0);
    assert_int_equal(before.finished_ms, 0);
    assert_int_equal(after.missing, 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, cluster_setup, cluster_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_missing__a_copy_that_was_taken_away_is_none),
        TEST(test_missing__a_lost_copy_is_told_with_a_quorum),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
