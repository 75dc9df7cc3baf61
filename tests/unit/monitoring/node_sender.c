/* Requests with a streamed or large body (node/core/peers/sender.c), over plain HTTP, to a server
 * that answers in its own ways. */

#include "base/bytes.h"
#include "base/error.h"
#include "node/core/peers/body.h"
#include "node/core/peers/peers.h"
#include "node/core/peers/request.h"
#include "tests/lib/blob_client.h"

#include <arpa/inet.h>
#include <inttypes.h>
#include <stdatomic.h>
#include <sys/socket.h>

constexpr unsigned BODY_SIZE = 700 * 1024;

/* --- the other side --------------------------------------------------------------------------- */

/* Takes a connection, answers once it has read `after` bytes (0: the end of a chunked body), and
 * cuts the connection if it is told to. */
struct other_side {
    int listener;
    const char *answer;
    size_t after;
    unsigned requests; /* On one connection. */
    size_t received;
    bool takes_large; /* Its requests have a fixed body, not a stream. */
    bool hangs_up;    /* When the next request begins; it answers as many on another connection. */
    atomic_bool is_back;
    uv_thread_t thread;
};

static bool has_all(const struct other_side *side, const char *last, size_t n)
{
    return side->after > 0 ? side->received >= side->after
                           : n >= 5 && memcmp(last + n - 5, "0\r\n\r\n", 5) == 0;
}

static void answer_requests(struct other_side *side, int fd)
{
    static char bytes[65536];

    assert_true(fd >= 0);
    for (unsigned i = 0; i < side->requests; i++) {
        ssize_t n = 1;

        side->received = 0;
        while (n > 0 && (side->received == 0 || !has_all(side, bytes, (size_t)n))) {
            n = recv(fd, bytes, sizeof bytes, 0);
            side->received += n > 0 ? (size_t)n : 0;
        }
        assert_int_equal(send(fd, side->answer, strlen(side->answer), MSG_NOSIGNAL),
                         strlen(side->answer));
    }
}

static void other_side_run(void *data)
{
    struct other_side *side = data;
    int fd = accept(side->listener, NULL, NULL);
    char byte;

    answer_requests(side, fd);
    if (side->hangs_up) {
        assert_int_equal(recv(fd, &byte, 1, 0), 1);
        close(fd);
        fd = accept(side->listener, NULL, NULL);
        atomic_store(&side->is_back, true);
        answer_requests(side, fd);
    }
    usleep(100000);
    close(fd);
}

/* In the place of node 2. */
static void other_side_start(struct other_side *side)
{
    struct sockaddr_in address = {.sin_family = AF_INET};
    char host[64];
    int on = 1;
    char *colon;

    node_stop(&cluster.nodes[1]);
    snprintf(host, sizeof host, "%s", cluster.nodes[1].internal);
    colon = strchr(host, ':');
    *colon = '\0';
    address.sin_port = htons((uint16_t)strtoul(colon + 1, NULL, 10));
    assert_int_equal(inet_pton(AF_INET, host, &address.sin_addr), 1);
    side->listener = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(setsockopt(side->listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on), 0);
    assert_int_equal(bind(side->listener, (struct sockaddr *)&address, sizeof address), 0);
    assert_int_equal(listen(side->listener, 4), 0);
    assert_int_equal(uv_thread_create(&side->thread, other_side_run, side), 0);
}

/* --- this side -------------------------------------------------------------------------------- */

struct sent_body {
    struct peer_request request;
    enum error error;
    unsigned status;
    char note[32];
    struct buffer answer;
    bool is_done;
};

static void sending_piece(struct peer_request *request, struct bytes piece)
{
    buffer_append(&container_of(request, struct sent_body, request)->answer, piece);
}

static void sending_done(struct peer_request *request, enum error error, const struct reason *)
{
    struct sent_body *sending = container_of(request, struct sent_body, request);

    sending->error = error;
    sending->status = peer_status(request);
    snprintf(sending->note, sizeof sending->note, "%s", peer_answer_header(request, "x-note"));
    sending->is_done = true;
}

static void closed_cb(void *data)
{
    *(bool *)data = true;
}

/* Send so many requests, one after the other; the last one's outcome is in *out. side: if it hangs
 * up, the last body waits until it is back; may be NULL. */
static void send_all(unsigned n, struct other_side *side, struct sent_body *out)
{
    static const struct peer_events events = {.piece = sending_piece, .done = sending_done};
    uint8_t *data = random_content(BODY_SIZE);
    bool is_large = side != NULL && side->takes_large, is_closed = false;
    struct peers *peers;
    uv_loop_t loop;

    assert_int_equal(uv_loop_init(&loop), 0);
    peers = peers_open(&(struct peers_options){
        .loop = &loop, .catalog = cluster.catalog, .cluster = TEST_CLUSTER, .self = 1});
    for (unsigned i = 0; i < n; i++) {
        if (i > 0) {
            buffer_release(&out->answer);
        }
        *out = (struct sent_body){.error = OK};
        buffer_init(&out->answer, 1000);
        peer_request_init(&out->request, cluster.nodes[1].id, "PUT", "/some/where", &events);
        if (is_large) {
            peer_request_large_body(&out->request, bytes_of(data, BODY_SIZE));
        } else {
            peer_request_stream(&out->request, -1);
        }
        peer_request_start(peers, &out->request);
        while (side != NULL && side->hangs_up && i + 1 == n && !out->is_done &&
               !atomic_load(&side->is_back)) {
            uv_run(&loop, UV_RUN_NOWAIT);
            usleep(1000);
        }
        assert_false(out->is_done);
        if (!is_large) {
            peer_write(&out->request, bytes_of(data, BODY_SIZE));
            peer_end(&out->request);
        }
        while (!out->is_done) {
            uv_run(&loop, UV_RUN_ONCE);
        }
    }
    peers_close(peers, closed_cb, &is_closed);
    while (!is_closed) {
        uv_run(&loop, UV_RUN_ONCE);
    }
    uv_run(&loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&loop), 0);
    free(data);
}

static void exchange_with(struct other_side *side, struct sent_body *out)
{
    other_side_start(side);
    send_all(side->hangs_up ? 2 * side->requests : side->requests, side, out);
    assert_int_equal(uv_thread_join(&side->thread), 0);
    close(side->listener);
}

static void test_sender__uses_a_connection_again(void **)
{
    struct other_side side = {
        .answer = "HTTP/1.1 201 Created\r\nX-Note: kept\r\nContent-Length: 5\r\n\r\nthere",
        .requests = 3};
    struct sent_body sending;

    exchange_with(&side, &sending);
    assert_int_equal(sending.error, OK);
    assert_int_equal(sending.status, 201);
    assert_string_equal(sending.note, "kept");
    assert_true(bytes_equal_string(buffer_view(&sending.answer), "there"));
    assert_in_range(side.received, BODY_SIZE, BODY_SIZE + 1000);
    buffer_release(&sending.answer);
}

static void test_sender__begins_again_when_an_idle_connection_ends(void **)
{
    struct other_side side = {.answer = "HTTP/1.1 201 Created\r\nContent-Length: 0\r\n\r\n",
                              .requests = 1,
                              .hangs_up = true};
    struct sent_body sending;

    exchange_with(&side, &sending);
    assert_int_equal(sending.error, OK);
    assert_int_equal(sending.status, 201);
    assert_in_range(side.received, BODY_SIZE, BODY_SIZE + 1000);
    buffer_release(&sending.answer);
}

static void test_sender__sends_a_large_body_again_from_its_beginning(void **)
{
    struct other_side side = {.answer = "HTTP/1.1 201 Created\r\nContent-Length: 0\r\n\r\n",
                              .requests = 1,
                              .takes_large = true,
                              .hangs_up = true};
    struct sent_body sending;
    int head = snprintf(NULL, 0,
                        "PUT /some/where HTTP/1.1\r\nHost: node-%016" PRIx64
                        ".invalid\r\nContent-Length: %u\r\n\r\n",
                        cluster.nodes[1].id, BODY_SIZE);

    side.after = (size_t)head + BODY_SIZE;
    exchange_with(&side, &sending);
    assert_int_equal(sending.error, OK);
    assert_int_equal(sending.status, 201);
    assert_int_equal(side.received, side.after);
    buffer_release(&sending.answer);
}

static void test_sender__takes_an_answer_that_comes_early(void **)
{
    struct other_side side = {
        .answer = "HTTP/1.1 507 Full\r\nContent-Length: 0\r\n\r\n", .after = 1, .requests = 1};
    struct sent_body sending;

    exchange_with(&side, &sending);
    assert_int_equal(sending.error, OK);
    assert_int_equal(sending.status, 507);
    buffer_release(&sending.answer);
}

static void test_sender__fails_when_the_answer_is_cut_or_strange(void **)
{
    static const char *const answers[] = {
        "",
        "HTTP/1.1 201",
        "HTTP/1.1 201 Created\r\nContent-Length: 5\r\n\r\nth",
        "SSH-2.0\r\n\r\n",
        "HTTP/1.1 201 Created\r\nContent-Length: -1\r\n\r\n",
        "HTTP/1.1 201 Created\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n"};

    for (size_t i = 0; i < sizeof answers / sizeof answers[0]; i++) {
        struct other_side side = {.answer = answers[i], .requests = 1};
        struct sent_body sending;

        exchange_with(&side, &sending);
        assert_int_equal(sending.error, ERROR_PEER);
        buffer_release(&sending.answer);
    }
}

static void test_sender__says_that_nobody_is_there(void **)
{
    struct sent_body sending;

    node_stop(&cluster.nodes[1]);
    send_all(2, NULL, &sending);
    assert_int_equal(sending.error, ERROR_UNAVAILABLE);
    buffer_release(&sending.answer);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, cluster_setup, cluster_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_sender__uses_a_connection_again),
        TEST(test_sender__begins_again_when_an_idle_connection_ends),
        TEST(test_sender__sends_a_large_body_again_from_its_beginning),
        TEST(test_sender__takes_an_answer_that_comes_early),
        TEST(test_sender__fails_when_the_answer_is_cut_or_strange),
        TEST(test_sender__says_that_nobody_is_there),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
