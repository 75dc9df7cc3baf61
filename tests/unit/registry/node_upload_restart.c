/* Uploads whose node is restarted: they go on where they were, and requests for them wait. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "node/content/uploads.h"
#include "node/http/handler/restart_wait.h"
#include "store/blobs/left.h"
#include "tests/lib/blob_client.h"
#include "tests/lib/frozen_node.h"

static void restart(unsigned node)
{
    char internal[64];

    memcpy(internal, cluster.nodes[node].internal, sizeof internal);
    node_stop(&cluster.nodes[node]);
    node_start(&cluster.nodes[node], internal);
}

static void expect_range(unsigned node, const char *location, const char *range)
{
    struct answer answer;

    ask(node, "GET", location, NULL, BYTES_NONE, &answer);
    assert_int_equal(answer.status, 204);
    assert_string_equal(answer.range, range);
    buffer_release(&answer.body);
}

/* Two requests before the restart, the rest after it; by way of another node. */
static void push_over_a_restart(const char *repository, struct bytes content, size_t first,
                                size_t second, const char *range)
{
    char location[512], digest[DIGEST_TEXT_MAX];

    digest_text(content, digest);
    open_session(0, repository, location);
    assert_int_equal(ask_status(0, "PATCH", location, NULL, bytes_slice(content, 0, first)), 202);
    assert_int_equal(ask_status(0, "PATCH", location, NULL, bytes_slice(content, first, second)),
                     202);
    restart(0);
    expect_range(1, location, range);
    assert_int_equal(put(1, location, digest, bytes_slice(content, first + second, content.size)),
                     201);
    assert_true(count_copies(content) >= 2);
    wait_for_holders(content, 3);
    expect_content(2, repository, content);
    /* The client may not have heard of it. */
    restart(0);
    assert_int_equal(put(0, location, digest, BYTES_NONE), 201);
}

static void test_restart__an_upload_on_the_disk_goes_on(void **)
{
    uint8_t *data = random_content(BIG_SIZE);

    push_over_a_restart("on-disk", bytes_of(data, BIG_SIZE), 2u << 20, 3u << 20, "0-5242879");
    free(data);
}

static void test_restart__an_upload_in_memory_goes_on(void **)
{
    uint8_t *data = random_content(900000);

    push_over_a_restart("in-memory", bytes_of(data, 900000), 300000, 200000, "0-499999");
    free(data);
}

static void test_restart__one_without_bytes_goes_on(void **)
{
    struct bytes content = BYTES_LITERAL("all at once");
    char location[512], digest[DIGEST_TEXT_MAX];

    digest_text(content, digest);
    open_session(0, "empty", location);
    restart(0);
    assert_int_equal(put(0, location, digest, content), 201);
    expect_content(1, "empty", content);
}

static void test_restart__a_canceled_upload_stays_away(void **)
{
    char location[512];

    open_session(0, "canceled", location);
    assert_int_equal(ask_status(0, "PATCH", location, NULL, BYTES_LITERAL("some")), 202);
    assert_int_equal(ask_status(0, "DELETE", location, NULL, BYTES_NONE), 204);
    restart(0);
    assert_int_equal(ask_status(0, "PATCH", location, NULL, BYTES_LITERAL("more")), 404);
    assert_int_equal(count_uploads(0), 0);
}

static void write_list(const char *path, struct bytes list)
{
    FILE *file = fopen(path, "w");

    assert_non_null(file);
    assert_int_equal(fwrite(list.data, 1, list.size, file), list.size);
    assert_int_equal(fclose(file), 0);
}

/* A crash leaves no list. Neither does a damaged one, or that of another member, bring anything
 * back. */
static void test_restart__after_a_crash_uploads_are_unknown(void **)
{
    const struct bytes lists[] = {BYTES_NONE, BYTES_LITERAL(""), BYTES_LITERAL("rubbish"),
                                  BYTES_LITERAL("\x93\x01\x00\x90")};
    struct test_node *node = &cluster.nodes[0];
    uint8_t *data = random_content(2 * UPLOAD_KEPT_MAX);
    char location[512], internal[64], path[128];

    snprintf(path, sizeof path, "%s/uploads/" LEFT_LIST, node->directory);
    for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
        open_session(0, "lost", location);
        assert_int_equal(
            ask_status(0, "PATCH", location, NULL, bytes_of(data, 2 * UPLOAD_KEPT_MAX)), 202);
        memcpy(internal, node->internal, sizeof internal);
        node_stop(node);
        assert_int_equal(unlink(path), 0);
        if (lists[i].data != NULL) {
            write_list(path, lists[i]);
        }
        node_start(node, internal);
        assert_int_equal(ask_status(0, "PATCH", location, NULL, BYTES_LITERAL("more")), 404);
        assert_int_equal(count_uploads(0), 0);
    }
    free(data);
}

/* --- while it is away ------------------------------------------------------------------------- */

static void say_leaving(unsigned node, bool is_leaving, uint64_t told_ms_ago)
{
    pthread_mutex_lock(&cluster.lock);
    cluster.status.n_members = 1;
    cluster.status.members[0] = (struct member_status){.member.id = cluster.nodes[node].id,
                                                       .connected = !is_leaving,
                                                       .left_ms_ago = told_ms_ago,
                                                       .is_leaving = is_leaving,
                                                       .told_ms_ago = told_ms_ago};
    pthread_mutex_unlock(&cluster.lock);
}

struct late {
    const char *location;
    long status;
};

static void patch_late(void *data)
{
    struct late *late = data;
    struct answer answer;

    ask(1, "PATCH", late->location, NULL, BYTES_LITERAL("more"), &answer);
    late->status = answer.status;
    buffer_release(&answer.body);
}

static void test_away__requests_wait_for_a_node_that_is_restarted(void **)
{
    struct test_node *node = &cluster.nodes[0];
    char location[512], internal[64];
    struct late late = {.location = location};
    uv_thread_t thread;

    open_session(0, "away", location);
    assert_int_equal(ask_status(0, "PATCH", location, NULL, BYTES_LITERAL("some")), 202);
    memcpy(internal, node->internal, sizeof internal);
    say_leaving(0, true, 0);
    node_stop(node);
    assert_int_equal(uv_thread_create(&thread, patch_late, &late), 0);
    usleep(250000);
    /* It reports on the log's link before requests reach it. */
    say_leaving(0, false, 0);
    usleep(250000);
    node_start(node, internal);
    assert_int_equal(uv_thread_join(&thread), 0);
    assert_int_equal(late.status, 202);
    expect_range(1, location, "0-7");
}

static void test_away__nobody_waits_for_one_that_stays_away(void **)
{
    char location[512];

    open_session(0, "gone", location);
    assert_int_equal(ask_status(0, "PATCH", location, NULL, BYTES_LITERAL("some")), 202);
    say_leaving(0, true, RESTART_WAIT_MS);
    node_stop(&cluster.nodes[0]);
    assert_int_equal(ask_status(1, "PATCH", location, "Content-Range: 4-7", BYTES_LITERAL("more")),
                     404);
    say_leaving(0, false, 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, cluster_setup, cluster_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_restart__an_upload_on_the_disk_goes_on),
        TEST(test_restart__an_upload_in_memory_goes_on),
        TEST(test_restart__one_without_bytes_goes_on),
        TEST(test_restart__a_canceled_upload_stays_away),
        TEST(test_restart__after_a_crash_uploads_are_unknown),
        TEST(test_away__requests_wait_for_a_node_that_is_restarted),
        TEST(test_away__nobody_waits_for_one_that_stays_away),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
