/* Unfinished uploads are limited by space and number, and abandoned ones make room. */

#include "base/bytes.h"
#include "base/digest.h"
#include "node/content/content.h"
#include "node/content/uploads.h"
#include "tests/lib/blob_client.h"

static void count_upload(void *data, const struct upload_view *upload)
{
    assert_true(upload->begun_ms > 0);
    ++*(int *)data;
}

static int count_open(const struct test_node *node)
{
    int n = 0;

    uploads_list(node->content.uploads, BYTES_NONE, count_upload, &n);
    return n;
}

/* Clients start anew after an error, and nobody comes back to finish or cancel what has failed. */
static void test_limits__failed_uploads_are_not_unfinished_ones(void **)
{
    struct test_node *node = &cluster.nodes[0];
    struct bytes content = BYTES_LITERAL("nobody comes back");
    char location[512], digest[DIGEST_TEXT_MAX];

    node_stop(node);
    node_start(node, "127.0.0.1:0");
    digest_text(content, digest);
    open_session(0, "failed", location);
    set_quorum(false);
    assert_int_equal(put(0, location, digest, content), 503);
    set_quorum(true);
    assert_int_equal(ask_status(0, "DELETE", location, NULL, BYTES_NONE), 204);
    open_session(0, "failed", location);
    set_quorum(false);
    assert_int_equal(put(0, location, digest, content), 503);
    set_quorum(true);
    assert_int_equal(count_open(node), 0);
    open_session(0, "failed", location);
    assert_int_equal(count_open(node), 1);
}

static void test_limits__full_disk(void **)
{
    struct test_node *node = &cluster.nodes[0];
    struct answer answer;

    node_stop(node);
    node->uploads.free_min = UINT64_MAX;
    node_start(node, "127.0.0.1:0");
    ask(0, "POST", "/v2/full/blobs/uploads/", NULL, BYTES_NONE, &answer);
    assert_int_equal(answer.status, 507);
    assert_non_null(
        strstr(buffer_string(&answer.body), "node-under-test is not accepting uploads"));
    buffer_release(&answer.body);
}

/* As many as one likes may be sent at once. What nobody continues makes room. */
static void test_limits__abandoned_uploads_make_room(void **)
{
    struct test_node *node = &cluster.nodes[0];
    char locations[4][512];

    node_stop(node);
    node->uploads.per_actor = 2;
    node_start(node, "127.0.0.1:0");
    for (unsigned i = 0; i < 4; i++) {
        open_session(0, "many", locations[i]);
    }
    assert_int_equal(count_open(node), 4);
    for (unsigned i = 0; i < 4; i++) {
        assert_int_equal(ask_status(0, "DELETE", locations[i], NULL, BYTES_NONE), 204);
    }
    node_stop(node);
    node->uploads.abandoned_ms = 50;
    node_start(node, "127.0.0.1:0");
    open_session(0, "many", locations[0]);
    open_session(0, "many", locations[1]);
    usleep(60000);
    assert_int_equal(ask_status(0, "GET", locations[0], NULL, BYTES_NONE), 204);
    open_session(0, "many", locations[2]); /* The second one was idle for longer. */
    assert_int_equal(ask_status(0, "GET", locations[1], NULL, BYTES_NONE), 404);
    assert_int_equal(ask_status(0, "GET", locations[0], NULL, BYTES_NONE), 204);
    assert_int_equal(ask_status(0, "GET", locations[2], NULL, BYTES_NONE), 204);
}

static void test_limits__a_full_table_costs_the_user_with_most_uploads(void **)
{
    struct test_node *node = &cluster.nodes[0];
    char first[512], second[512], third[512];

    node_stop(node);
    node->uploads.total = 2;
    node_start(node, "127.0.0.1:0");
    open_session(0, "many", first);
    usleep(2000);
    open_session(0, "many", second);
    open_session(0, "many", third);
    assert_int_equal(ask_status(0, "GET", first, NULL, BYTES_NONE), 404);
    assert_int_equal(ask_status(0, "GET", second, NULL, BYTES_NONE), 204);
    assert_int_equal(ask_status(0, "GET", third, NULL, BYTES_NONE), 204);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, cluster_setup, cluster_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_limits__failed_uploads_are_not_unfinished_ones),
        TEST(test_limits__full_disk),
        TEST(test_limits__abandoned_uploads_make_room),
        TEST(test_limits__a_full_table_costs_the_user_with_most_uploads),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
