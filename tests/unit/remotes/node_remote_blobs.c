/* Blobs of another registry through three nodes (tests/lib/remote_cluster.h): one download for all
 * clients, and what they get when the registry or a node fails. */

#include "base/bytes.h"
#include "base/digest.h"
#include "node/content/wanted_copies.h"
#include "store/catalog/placement.h"
#include "tests/lib/remote_cluster.h"

constexpr unsigned CLIENTS = 12; /* On each node. */

struct client {
    uv_thread_t thread;
    unsigned node;
    const char *target, *range;
    struct answer answer;
};

static void client_run(void *data)
{
    struct client *client = data;

    ask(client->node, "GET", client->target, client->range, BYTES_NONE, &client->answer);
}

static void client_start(struct client *client, unsigned node, const char *target)
{
    *client = (struct client){.node = node, .target = target};
    assert_int_equal(uv_thread_create(&client->thread, client_run, client), 0);
}

static void client_join(struct client *client)
{
    assert_int_equal(uv_thread_join(&client->thread), 0);
}

static void client_expect(struct client *client, struct bytes content)
{
    client_join(client);
    assert_int_equal(client->answer.code, CURLE_OK);
    assert_int_equal(client->answer.status, 200);
    assert_true(bytes_equal(buffer_view(&client->answer.body), content));
    buffer_release(&client->answer.body);
}

/* Wait until the registry has sent half of the layer. */
static void wait_for_half(void)
{
    for (int i = 0; i < POLLS_MAX && fake_sent() < LAYER_SIZE / 2; i++) {
        usleep(1000);
    }
}

static void test_blob__one_download_for_all_clients(void **)
{
    static struct client clients[CLIENTS * NODES];
    struct image image;

    image_put(&image, "1", LAYER_SIZE);
    expect_manifest(0, TAG_TARGET, &image);
    fake_stop_at(LAYER_SIZE / 2); /* So that all of them come while it is under way. */
    for (unsigned i = 0; i < CLIENTS * NODES; i++) {
        client_start(&clients[i], i % NODES, image.layer_target);
    }
    wait_for_half();
    usleep(50000);
    fake_stop_at(0);
    for (unsigned i = 0; i < CLIENTS * NODES; i++) {
        client_expect(&clients[i], image.layer);
    }
    assert_int_equal(fake_asked(UPSTREAM_BLOB), 1);
    assert_int_equal(fake_sent(), LAYER_SIZE);
    wait_for_holders(image.layer, 2);
    fake_set_mood(true, false, 0);
    for (unsigned i = 0; i < NODES; i++) {
        client_start(&clients[i], i, image.layer_target);
        client_expect(&clients[i], image.layer);
    }
    free(image.data);
}

/* Bytes that are here leave although the rest has not come. */
static void test_blob__ranges_of_what_is_here(void **)
{
    struct client client;
    struct answer answer;
    struct image image;

    image_put(&image, "1", LAYER_SIZE);
    expect_manifest(0, TAG_TARGET, &image);
    fake_stop_at(LAYER_SIZE / 2);
    client_start(&client, 1, image.layer_target);
    ask(2, "GET", image.layer_target, "Range: bytes=100-1000099", BYTES_NONE, &answer);
    assert_int_equal(answer.status, 206);
    assert_true(bytes_equal(buffer_view(&answer.body), bytes_slice(image.layer, 100, 1000000)));
    buffer_release(&answer.body);
    fake_stop_at(0);
    client_expect(&client, image.layer);
    assert_int_equal(fake_asked(UPSTREAM_BLOB), 1);
    free(image.data);
}

static void test_blob__wrong_content_is_never_complete(void **)
{
    struct client clients[NODES];
    struct image image;

    image_put(&image, "1", LAYER_SIZE);
    expect_manifest(0, TAG_TARGET, &image);
    fake_set_mood(false, false, 1);
    for (unsigned i = 0; i < NODES; i++) {
        client_start(&clients[i], i, image.layer_target);
    }
    for (unsigned i = 0; i < NODES; i++) {
        client_join(&clients[i]);
        /* A client that came late may already have the second try, which is right. */
        assert_true(clients[i].answer.code != CURLE_OK || clients[i].answer.status != 200 ||
                    bytes_equal(buffer_view(&clients[i].answer.body), image.layer));
        buffer_release(&clients[i].answer.body);
    }
    client_start(&clients[0], 0, image.layer_target);
    client_expect(&clients[0], image.layer); /* It came right the second time. */
    assert_int_equal(fake_asked(UPSTREAM_BLOB), 2);
    free(image.data);
}

/* A small one is tried again before its client hears of it. */
static void test_blob__small_wrong_content_is_tried_again(void **)
{
    struct client client;
    struct image image;

    image_put(&image, "1", 5000);
    expect_manifest(0, TAG_TARGET, &image);
    fake_set_mood(false, false, 1);
    client_start(&client, 0, image.layer_target);
    client_expect(&client, image.layer);
    free(image.data);
}

/* A registry that sends more than the manifest says is left, whether it says so or not. */
static void test_blob__more_than_there_can_be(void **)
{
    char layer[DIGEST_TEXT_MAX];
    struct bytes content;
    struct client client;
    struct image image;

    image_put(&image, "1", LAYER_SIZE);
    expect_manifest(0, TAG_TARGET, &image);
    digest_text(image.layer, layer);
    content = bytes_of(memory_zero(4 * LAYER_SIZE), 4 * LAYER_SIZE);
    memcpy((uint8_t *)(uintptr_t)content.data, image.data, LAYER_SIZE);
    fake_put("library/web", layer, NULL, content);
    assert_int_equal(ask_status(0, "GET", image.layer_target, NULL, BYTES_NONE), 503);
    assert_int_equal(fake_sent(), 0);
    fake_hide_size();
    client_start(&client, 0, image.layer_target);
    client_expect(&client, image.layer); /* What comes after it does no harm. */
    assert_in_range(fake_sent(), LAYER_SIZE, LAYER_SIZE + 2 * FAKE_PIECE);
    free((uint8_t *)(uintptr_t)content.data);
    free(image.data);
}

/* The members in the order in which they should hold the content. */
static void members_of(struct bytes content, uint64_t ids[MEMBERS_MAX])
{
    struct digest digest;

    digest_of(DIGEST_SHA256, content, &digest);
    assert_int_equal(members_for(&cluster.nodes[0].worker, placement_slot_of_digest(&digest), ids),
                     NODES);
}

static unsigned node_of(uint64_t member)
{
    for (unsigned i = 0; i < NODES; i++) {
        if (cluster.nodes[i].id == member) {
            return i;
        }
    }
    fail_msg("no such node");
    return NODES;
}

static void test_blob__others_go_on_when_the_fetcher_dies(void **)
{
    struct client clients[2];
    uint64_t ids[MEMBERS_MAX];
    struct image image;
    unsigned fetcher;

    image_put(&image, "1", LAYER_SIZE);
    expect_manifest(0, TAG_TARGET, &image);
    members_of(image.layer, ids);
    fetcher = node_of(ids[0]);
    fake_stop_at(LAYER_SIZE / 2);
    for (unsigned i = 0; i < 2; i++) {
        client_start(&clients[i], node_of(ids[1 + i]), image.layer_target);
    }
    wait_for_half();
    usleep(100000); /* The others have about as much. */
    node_stop(&cluster.nodes[fetcher]);
    fake_stop_at(0);
    for (unsigned i = 0; i < 2; i++) {
        client_expect(&clients[i], image.layer);
    }
    assert_in_range(fake_asked(UPSTREAM_BLOB), 2, 3);
    assert_true(fake.resumed >= 1);
    free(image.data);
}

/* The fetcher dies before the log knows its copy, and no client asks again. */
static void test_blob__is_stored_by_a_member_that_has_the_only_copy(void **)
{
    uint64_t ids[MEMBERS_MAX];
    struct client client;
    struct image image;
    unsigned last;

    image_put(&image, "1", LAYER_SIZE);
    members_of(image.layer, ids);
    last = node_of(ids[NODES - 1]);
    client_start(&client, last, image.layer_target); /* Without a manifest, nobody stores it. */
    client_expect(&client, image.layer);
    node_stop(&cluster.nodes[node_of(ids[0])]);
    expect_manifest(last, TAG_TARGET, &image);
    fake_set_mood(true, false, 0);
    wait_for_holders(image.layer, 2); /* Repair makes the second copy. */
    free(image.data);
}

struct mark {
    struct task task;
    struct worker *worker;
    uint64_t member;
    uv_sem_t is_set;
};

static void mark_run(struct task *task)
{
    struct mark *mark = container_of(task, struct mark, task);

    peers_mark(mark->worker->peers, mark->member, true);
    uv_sem_post(&mark->is_set);
}

/* As after a connection that failed. */
static void mark_as_down(unsigned node, uint64_t member)
{
    struct mark mark = {
        .task.run = mark_run, .worker = &cluster.nodes[node].worker, .member = member};

    assert_int_equal(uv_sem_init(&mark.is_set, 0), 0);
    mailbox_post(&mark.worker->mailbox, &mark.task);
    uv_sem_wait(&mark.is_set);
    uv_sem_destroy(&mark.is_set);
}

/* Another one downloads what would be its part. */
static void test_blob__a_node_that_returns_asks_the_others_first(void **)
{
    struct remotes_status status = {.fetches = 0};
    struct client clients[2];
    uint64_t ids[MEMBERS_MAX];
    struct image image;

    image_put(&image, "1", LAYER_SIZE);
    expect_manifest(0, TAG_TARGET, &image);
    members_of(image.layer, ids);
    mark_as_down(node_of(ids[1]), ids[0]);
    fake_stop_at(LAYER_SIZE / 2);
    client_start(&clients[1], node_of(ids[1]), image.layer_target);
    wait_for_half();
    client_start(&clients[0], node_of(ids[0]), image.layer_target);
    for (int i = 0; i < POLLS_MAX && status.fetches == 0; i++) {
        usleep(1000);
        remotes_status(cluster.nodes[node_of(ids[0])].worker.remotes, &status);
    }
    assert_int_equal(status.fetches, 1);
    fake_stop_at(0);
    for (unsigned i = 0; i < 2; i++) {
        client_expect(&clients[i], image.layer);
    }
    assert_int_equal(fake_asked(UPSTREAM_BLOB), 1);
    free(image.data);
}

static void test_blob__passes_through_a_full_disk(void **)
{
    static const size_t size = 8u * 1024 * 1024; /* Several windows. */
    struct client client;
    struct answer answer;
    struct image image;

    image_put(&image, "1", size);
    expect_manifest(0, TAG_TARGET, &image);
    client_start(&client, 0, image.layer_target);
    client_expect(&client, image.layer);
    assert_int_equal(fake_asked(UPSTREAM_BLOB), 1);
    ask(1, "GET", image.layer_target, "Range: bytes=1000-1999", BYTES_NONE, &answer);
    assert_int_equal(answer.status, 206);
    assert_true(bytes_equal(buffer_view(&answer.body), bytes_slice(image.layer, 1000, 1000)));
    buffer_release(&answer.body);
    assert_int_equal(count_holders(image.layer), 0);
    assert_int_equal(count_copies(image.layer), 0);
    free(image.data);
}

/* Before the log knows, too. */
static void test_blob__is_fetched_again_when_all_copies_are_lost(void **)
{
    struct client clients[NODES];
    struct image image;

    image_put(&image, "1", LAYER_SIZE);
    expect_manifest(0, TAG_TARGET, &image);
    client_start(&clients[0], 0, image.layer_target);
    client_expect(&clients[0], image.layer);
    wait_for_holders(image.layer, 2);
    for (unsigned i = 0; i < NODES; i++) {
        remove_copy(i, image.layer);
    }
    for (unsigned i = 0; i < NODES; i++) {
        client_start(&clients[i], i, image.layer_target);
    }
    for (unsigned i = 0; i < NODES; i++) {
        client_expect(&clients[i], image.layer);
    }
    free(image.data);
}

static void restart_with_mark(struct test_node *node, uint64_t mark)
{
    char internal[sizeof node->internal];

    memcpy(internal, node->internal, sizeof internal);
    node_stop(node);
    node->repair_free_min = mark;
    node_start(node, internal);
}

static void test_blob__repair_leaves_room_for_uploads(void **)
{
    struct blob_store_space space;
    struct test_node *node = cluster.nodes;
    struct client client;
    struct digest digest;
    struct image image;

    image_put(&image, "1", LAYER_SIZE);
    digest_of(DIGEST_SHA256, image.layer, &digest);
    expect_manifest(0, TAG_TARGET, &image);
    client_start(&client, 0, image.layer_target);
    client_expect(&client, image.layer);
    wait_for_holders(image.layer, 2);
    while (!blob_exists(node->content.blobs, &digest)) {
        node++;
    }
    blob_store_space(node->content.blobs, &space);
    restart_with_mark(node, space.free_bytes / 20 * 19); /* The layer fits above the mark. */
    remove_copy((unsigned)(node - cluster.nodes), image.layer);
    repair_request(node->content.repair, &digest);
    usleep(10 * TEST_REPAIR_MS * 1000);
    assert_int_equal(count_copies(image.layer), 1);
    restart_with_mark(node, 0);
    repair_request(node->content.repair, &digest);
    wait_for_copies(image.layer, 2);
    free(image.data);
}

/* A client may have the manifest from elsewhere: the registry says how large the blob is. */
static void test_blob__without_its_manifest(void **)
{
    struct client client;
    struct image image;

    image_put(&image, "1", LAYER_SIZE);
    for (unsigned i = 0; i < 2; i++) {
        client_start(&client, i, image.layer_target);
        client_expect(&client, image.layer);
    }
    assert_in_range(fake_sent(), LAYER_SIZE + 1, LAYER_SIZE + NODES);
    assert_int_equal(count_holders(image.layer), 0); /* No image here needs it. */
    expect_manifest(0, TAG_TARGET, &image);
    for (unsigned i = 0; i < 2; i++) {
        client_start(&client, i, image.layer_target);
        client_expect(&client, image.layer);
    }
    wait_for_holders(image.layer, 2); /* One does by now. */
    free(image.data);
}

/* What others pushed is not for whoever can name its digest. */
static void test_blob__a_digest_is_no_right(void **)
{
    char layer[DIGEST_TEXT_MAX];
    struct client client;
    struct image image;

    image_put(&image, "1", 5000);
    push_blob(0, "private/shop", image.layer);
    digest_text(image.layer, layer);
    fake_remove("library/web", layer);
    expect_manifest(0, TAG_TARGET, &image);
    assert_int_equal(ask_status(0, "GET", image.layer_target, NULL, BYTES_NONE), 404);
    fake_put("library/web", layer, NULL, image.layer);
    client_start(&client, 0, image.layer_target);
    client_expect(&client, image.layer);
    assert_int_equal(fake_sent(), 5000);
    assert_int_equal(ask_status(0, "GET",
                                "/cached/" WEB "/blobs/sha256:"
                                "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef",
                                NULL, BYTES_NONE),
                     404);
    free(image.data);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, remotes_setup, cluster_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_blob__one_download_for_all_clients),
        TEST(test_blob__ranges_of_what_is_here),
        TEST(test_blob__wrong_content_is_never_complete),
        TEST(test_blob__small_wrong_content_is_tried_again),
        TEST(test_blob__more_than_there_can_be),
        TEST(test_blob__others_go_on_when_the_fetcher_dies),
        TEST(test_blob__is_stored_by_a_member_that_has_the_only_copy),
        TEST(test_blob__a_node_that_returns_asks_the_others_first),
        cmocka_unit_test_setup_teardown(test_blob__passes_through_a_full_disk, remotes_setup_full,
                                        cluster_teardown),
        TEST(test_blob__is_fetched_again_when_all_copies_are_lost),
        TEST(test_blob__repair_leaves_room_for_uploads),
        TEST(test_blob__without_its_manifest),
        TEST(test_blob__a_digest_is_no_right),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
