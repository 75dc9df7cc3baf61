/* Unfinished uploads: small ones stay in memory, the bytes of others go to one more node, and that
 * node may be slow, silent or forgotten. */

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "node/content/content.h"
#include "node/content/uploads.h"
#include "store/blobs/read.h"
#include "tests/lib/blob_client.h"
#include "tests/lib/frozen_node.h"

/* --- in memory -------------------------------------------------------------------------------- */

static size_t count_all_uploads(void)
{
    return count_uploads(0) + count_uploads(1) + count_uploads(2);
}

static void test_memory__has_a_small_upload_until_it_is_complete(void **)
{
    uint8_t *data = random_content(UPLOAD_KEPT_MAX);
    struct bytes content = bytes_of(data, UPLOAD_KEPT_MAX);
    char location[512], digest[DIGEST_TEXT_MAX];

    digest_text(content, digest);
    open_session(0, "small", location);
    assert_int_equal(ask_status(0, "PATCH", location, "Transfer-Encoding: chunked",
                                bytes_slice(content, 0, 300000)),
                     202);
    assert_int_equal(ask_status(1, "PATCH", location, NULL, bytes_slice(content, 300000, 600000)),
                     202);
    assert_int_equal(count_all_uploads(), 0);
    assert_int_equal(put(0, location, digest, bytes_slice(content, 900000, content.size)), 201);
    assert_true(count_copies(content) >= 2);
    wait_for_holders(content, 3);
    expect_content(2, "small", content);
    free(data);
}

static void test_memory__gives_way_to_the_disk(void **)
{
    uint8_t *data = random_content(BIG_SIZE);
    struct bytes content = bytes_of(data, BIG_SIZE);
    char location[512], digest[DIGEST_TEXT_MAX];
    struct answer answer;

    digest_text(content, digest);
    open_session(0, "grows", location);
    assert_int_equal(ask_status(0, "PATCH", location, NULL, bytes_slice(content, 0, 400000)), 202);
    /* Too many bytes, and then it turns out that they are not what was announced. */
    ask(0, "PATCH", location, "Transfer-Encoding: chunked\r\nContent-Range: 400000-5000000",
        bytes_slice(content, 400000, 5000000), &answer);
    assert_int_equal(answer.status, 400);
    buffer_release(&answer.body);
    ask(0, "GET", location, NULL, BYTES_NONE, &answer);
    assert_string_equal(answer.range, "0-399999");
    buffer_release(&answer.body);
    assert_int_equal(ask_status(0, "PATCH", location, "Transfer-Encoding: chunked",
                                bytes_slice(content, 400000, 2600000)),
                     202);
    assert_int_equal(count_uploads(0), 1);
    assert_int_equal(put(0, location, digest, bytes_slice(content, 3000000, content.size)), 201);
    assert_true(count_copies(content) >= 2);
    wait_for_holders(content, 3);
    expect_content(2, "grows", content);
    free(data);
}

static void test_memory__of_all_uploads_is_bounded(void **)
{
    enum { FIT = UPLOADS_KEPT_MAX / UPLOAD_KEPT_MAX };
    struct uploads *uploads = cluster.nodes[0].content.uploads;
    struct session *sessions[FIT + 1];
    struct reason why;

    for (unsigned i = 0; i <= FIT; i++) {
        assert_int_equal(
            session_create_copy(uploads, BYTES_LITERAL("another node"), false, &sessions[i], &why),
            OK);
        assert_false(session_reserve(sessions[i], UPLOAD_KEPT_MAX + 1));
        assert_int_equal(session_reserve(sessions[i], UPLOAD_KEPT_MAX), i < FIT);
    }
    sessions[0]->state = SESSION_SPENT;
    session_checkin(sessions[0], NULL);
    assert_true(session_reserve(sessions[FIT], UPLOAD_KEPT_MAX));
    for (unsigned i = 1; i <= FIT; i++) {
        sessions[i]->state = SESSION_SPENT;
        session_checkin(sessions[i], NULL);
    }
}

/* --- the other node --------------------------------------------------------------------------- */

/* Begin an upload at node 0, and return the one other node that gets its bytes. */
static unsigned begin_upload(const char *repository, struct bytes content, char location[512])
{
    open_session(0, repository, location);
    assert_int_equal(ask_status(0, "PATCH", location, NULL, content), 202);
    assert_int_equal(count_uploads(1) + count_uploads(2), 1);
    return count_uploads(1) == 1 ? 1 : 2;
}

static void test_down__a_node_that_was_left_out_keeps_nothing_of_the_upload(void **)
{
    uint8_t *data = random_content(BIG_SIZE);
    struct bytes content = bytes_of(data, BIG_SIZE);
    char location[512], digest[DIGEST_TEXT_MAX];
    unsigned target;

    digest_text(content, digest);
    target = begin_upload("left-out", bytes_slice(content, 0, 2 * BLOB_TEST_SIZE), location);
    freeze(target);
    assert_int_equal(
        put(0, location, digest, bytes_slice(content, 2 * BLOB_TEST_SIZE, content.size)), 201);
    assert_int_equal(count_copies(content), 2); /* The third node took its place. */
    usleep(6000000);                            /* No request to it lives for so long. */
    thaw();
    wait_for_holders(content, 3);
    for (int i = 0; i < POLLS_MAX && count_uploads(target) > 0; i++) {
        usleep(10000);
    }
    assert_int_equal(count_uploads(target), 0);
    free(data);
}

static void thaw_soon(void *)
{
    usleep(1000000);
    thaw();
}

static void test_down__a_slow_node_stays_in_the_upload(void **)
{
    uint8_t *data = random_content(BIG_SIZE);
    struct bytes content = bytes_of(data, BIG_SIZE);
    char location[512], digest[DIGEST_TEXT_MAX];
    struct digest id;
    uv_thread_t thread;
    unsigned target;

    digest_text(content, digest);
    digest_of(DIGEST_SHA256, content, &id);
    target = begin_upload("slow", bytes_slice(content, 0, 2 * BLOB_TEST_SIZE), location);
    freeze(target);
    assert_int_equal(uv_thread_create(&thread, thaw_soon, NULL), 0);
    assert_int_equal(
        put(0, location, digest, bytes_slice(content, 2 * BLOB_TEST_SIZE, content.size)), 201);
    assert_true(blob_exists(cluster.nodes[target].content.blobs, &id));
    assert_int_equal(uv_thread_join(&thread), 0);
    wait_for_holders(content, 3);
    free(data);
}

/* Requests of one upload come on several connections, in any order. */
static void test_down__an_upload_that_was_given_up_does_not_begin_again(void **)
{
    static const char uuid[] = "00000000000000aa-0123456789abcdef0123456789abcdef";
    struct bytes id = BYTES_LITERAL(uuid), node = BYTES_LITERAL("another node");
    struct bytes user = BYTES_LITERAL("user"), repository = BYTES_LITERAL("app");
    struct uploads *uploads = cluster.nodes[0].content.uploads;
    struct session *session;
    struct reason why;

    assert_int_equal(session_adopt(uploads, id, node, user, repository, &session, &why), OK);
    session_checkin(session, NULL);
    session_cancel(uploads, id, node, NULL);
    assert_int_equal(session_adopt(uploads, id, node, user, repository, &session, &why),
                     ERROR_UPLOAD_UNKNOWN);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, cluster_setup, cluster_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_memory__has_a_small_upload_until_it_is_complete),
        TEST(test_memory__gives_way_to_the_disk),
        TEST(test_memory__of_all_uploads_is_bounded),
        TEST(test_down__a_node_that_was_left_out_keeps_nothing_of_the_upload),
        TEST(test_down__a_slow_node_stays_in_the_upload),
        TEST(test_down__an_upload_that_was_given_up_does_not_begin_again),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
