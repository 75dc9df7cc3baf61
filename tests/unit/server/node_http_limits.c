/* What the HTTP server takes at most: of one request, of one client's time, of clients at once. */

#include "base/bytes.h"
#include "base/clock.h"
#include "base/memory.h"
#include "node/core/config.h"
#include "node/core/route.h"
#include "node/core/traffic/pace.h"
#include "node/core/traffic/traffic.h"
#include "node/http/exchange.h"
#include "node/http/response.h"
#include "tests/lib/http_answer.h"
#include "tests/lib/http_corpus.h"

#include <netinet/tcp.h>

static struct http_server server;

static void hello(struct exchange *exchange)
{
    exchange_answer(exchange, 200, "text/plain", BYTES_LITERAL("hello"));
}

static void echo_body(struct exchange *exchange, struct bytes body)
{
    exchange_answer(exchange, 200, "text/plain", body);
}

static void echo(struct exchange *exchange)
{
    exchange_read_body(exchange, 65536, echo_body);
}

constexpr unsigned LARGE = 14 << 20;

static void large(struct exchange *exchange)
{
    uint8_t *body = memory_zero(LARGE);

    exchange_answer(exchange, 200, "text/plain", bytes_of(body, LARGE));
    free(body);
}

static const struct route routes[] = {
    ROUTE(HTTP_GET_, "/large", ACCESS_PUBLIC, large),
    ROUTE(HTTP_GET_, "/hello", ACCESS_PUBLIC, hello),
    ROUTE(HTTP_GET_, "/limited", ACCESS_LOGIN, hello),
    ROUTE(HTTP_PUT_, "/echo", ACCESS_PUBLIC, echo),
    {},
};

static void test_parser__limits(void **)
{
    struct buffer request;

    buffer_init(&request, 1u << 20);
    buffer_append_string(&request, "GET /hello?");
    append_repeated(&request, "a", HTTP_TARGET_MAX);
    buffer_append_string(&request, " HTTP/1.1\r\n" H "\r\n");
    http_client_talk(&server, buffer_view(&request), &answer);
    assert_answer("HTTP/1.1 414 ");

    buffer_clear(&request);
    buffer_append_string(&request, "GET /hello?");
    append_repeated(&request, "a", HTTP_TARGET_MAX - 8);
    buffer_append_string(&request, " HTTP/1.1\r\nConnection: close\r\n" H "\r\n");
    http_client_talk(&server, buffer_view(&request), &answer);
    assert_answer("HTTP/1.1 200 ");

    buffer_clear(&request);
    buffer_append_string(&request, "GET /hello HTTP/1.1\r\n" H "X: ");
    append_repeated(&request, "a", HTTP_HEADERS_MAX);
    buffer_append_string(&request, "\r\n\r\n");
    http_client_talk(&server, buffer_view(&request), &answer);
    assert_answer("HTTP/1.1 431 ");

    buffer_clear(&request);
    buffer_append_string(&request, "GET /hello HTTP/1.1\r\n" H);
    append_repeated(&request, "X: a\r\n", HTTP_HEADER_COUNT_MAX);
    buffer_append_string(&request, "\r\n");
    http_client_talk(&server, buffer_view(&request), &answer);
    assert_answer("HTTP/1.1 431 ");

    /* A token with many groups may be longer than all other headers, but not endless. */
    for (size_t times = 10; times <= 12; times += 2) {
        buffer_clear(&request);
        buffer_append_string(&request,
                             "GET /hello HTTP/1.1\r\nConnection: close\r\n" H "authorization: ");
        append_repeated(&request, "a", times * HTTP_HEADERS_MAX);
        buffer_append_string(&request, "\r\n\r\n");
        http_client_talk(&server, buffer_view(&request), &answer);
        assert_answer(times == 10 ? "HTTP/1.1 200 " : "HTTP/1.1 431 ");
    }

    /* Without an end in sight: refused as soon as it is certain. */
    buffer_clear(&request);
    buffer_append_string(&request, "GET /hello HTTP/1.1\r\n" H "X: ");
    append_repeated(&request, "a", HTTP_HEADERS_MAX + 100);
    http_client_talk(&server, buffer_view(&request), &answer);
    assert_answer("HTTP/1.1 431 ");

    buffer_clear(&request);
    buffer_append_string(&request, "PUT /echo HTTP/1.1\r\n" H "Transfer-Encoding: chunked\r\n\r\n");
    append_repeated(&request, "8000\r\n", 1);
    append_repeated(&request, "a", 0x8000);
    append_repeated(&request, "\r\n8001\r\n", 1);
    append_repeated(&request, "a", 0x8001);
    buffer_append_string(&request,
                         "\r\n0\r\n\r\nGET /hello HTTP/1.1\r\nConnection: close\r\n" H "\r\n");
    http_client_talk(&server, buffer_view(&request), &answer);
    assert_answer("HTTP/1.1 413 ");
    assert_answer("hello");
    buffer_release(&request);
}

/* What a server answers that loses patience with a client which sends this and waits. */
static void talk_to_impatient(const struct http_listener_options *limits, const char *request)
{
    static struct http_server impatient;

    memset(&impatient, 0, sizeof impatient);
    http_server_start(&impatient, routes, limits, true);
    talk(&impatient, request);
    http_server_stop(&impatient);
}

/* One short limit at a time: where the machine is slow, another one would strike first. */
static void test_server__slow_clients_are_let_go(void **)
{
    const struct http_listener_options header = {.header_ms = 200};
    /* Counts from the connection on, before the client has sent anything. */
    const struct http_listener_options body = {.body_ms = 200}, idle = {.idle_ms = 2000};

    talk_to_impatient(&header, "GET /hello HTTP/1.1\r\nX: ");
    assert_answer("HTTP/1.1 408 ");
    talk_to_impatient(&body, "PUT /echo HTTP/1.1\r\n" H "Content-Length: 9\r\n\r\nabc");
    assert_answer("HTTP/1.1 408 ");
    talk_to_impatient(&idle, "GET /hello HTTP/1.1\r\n" H "\r\n");
    assert_answer("hello");
}

static struct http_server ending;

static void end_with_patience(struct task *)
{
    http_listener_close(ending.listener, 60000, http_server_closed_cb, &ending);
}

/* Pools of clients keep connections that they do not look at. */
static void test_server__who_keeps_an_idle_connection_does_not_hold_up_the_end(void **)
{
    uint64_t begun_ms;
    int fd;

    http_server_start(&ending, routes, &(struct http_listener_options){.idle_ms = 60000}, true);
    fd = http_client_open(&ending);
    http_client_send(fd, BYTES_LITERAL("GET /hello HTTP/1.1\r\n" H "\r\n"));
    buffer_clear(&answer);
    assert_true(http_client_read(fd, &answer, "hello"));
    begun_ms = clock_monotonic_ms();
    ending.stop.run = end_with_patience;
    http_server_stop(&ending);
    assert_in_range(clock_monotonic_ms() - begun_ms, 0, 4500); /* Others linger for 5 s. */
    close(fd);
}

static uv_sem_t may_end;

static void end_when_told(struct task *task)
{
    uv_sem_wait(&may_end);
    end_with_patience(task);
}

/* Returns a connected socket, or -1 if the connection was refused. With is_distant, Linux delays
 * the last packet of the handshake until the client sends data, for up to 200 ms. */
static int connect_to_ending(bool is_distant)
{
    const struct sockaddr_in address = {.sin_family = AF_INET,
                                        .sin_port = htons(ending.port),
                                        .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, SOCK_STREAM, 0), is_quick = !is_distant;

    assert_int_equal(setsockopt(fd, IPPROTO_TCP, TCP_QUICKACK, &is_quick, sizeof is_quick), 0);
    if (connect(fd, (const struct sockaddr *)&address, sizeof address) == 0) {
        return fd;
    }
    assert_int_equal(errno, ECONNREFUSED);
    close(fd);
    return -1;
}

/* A client tries the next node after a refused connection, but fails after a reset. */
static void test_server__a_closing_port_answers_everyone_who_has_connected(void **)
{
    assert_int_equal(uv_sem_init(&may_end, 0), 0);
    for (int is_distant = 0; is_distant <= 1; is_distant++) {
        int fds[20], late;

        ending = (struct http_server){.port = 0};
        http_server_start(&ending, routes,
                          &(struct http_listener_options){.connect_ms = is_distant ? 1000 : 0},
                          true);
        ending.stop.run = end_when_told;
        mailbox_post(&ending.worker.mailbox, &ending.stop);
        for (size_t i = 0; i < sizeof fds / sizeof fds[0]; i++) {
            fds[i] = connect_to_ending(is_distant);
            assert_true(fds[i] >= 0);
        }
        uv_sem_post(&may_end);
        while ((late = connect_to_ending(false)) >= 0) {
            close(late);
        }
        for (size_t i = 0; i < sizeof fds / sizeof fds[0]; i++) {
            buffer_clear(&answer);
            http_client_send(fds[i], BYTES_LITERAL("GET /hello HTTP/1.1\r\n" H "\r\n"));
            assert_true(http_client_read(fds[i], &answer, NULL));
            assert_answer("hello");
            close(fds[i]);
        }
        http_server_join(&ending);
    }
    uv_sem_destroy(&may_end);
}

/* What the server does when an exchange is over, closing or waiting for the next, does not cut what
 * the client still takes: longer than the server lingers, and than a connection may be idle. */
static void test_server__who_takes_an_answer_slowly_gets_all_of_it(void **)
{
    static const char *const requests[] = {
        "GET /large HTTP/1.1\r\nConnection: close\r\n" H "\r\n",
        "GET /large HTTP/1.1\r\n" H "\r\n",
    };
    const struct http_listener_options limits = {.idle_ms = 2000};
    static struct http_server patient;
    int fds[2], size = 65536;
    constexpr size_t piece = 4096;

    memset(&patient, 0, sizeof patient);
    http_server_start(&patient, routes, &limits, true);
    for (int i = 0; i < 2; i++) {
        fds[i] = http_client_open(&patient);
        assert_int_equal(setsockopt(fds[i], SOL_SOCKET, SO_RCVBUF, &size, sizeof size), 0);
        http_client_send(fds[i], bytes_of_string(requests[i]));
    }
    for (int k = 0; k < 7; k++) {
        sleep(1);
        for (int i = 0; i < 2; i++) {
            http_client_skip(fds[i], piece);
        }
    }
    for (int i = 0; i < 2; i++) {
        buffer_clear(&answer);
        assert_true(http_client_read(fds[i], &answer, NULL));
        assert_true(answer.size + 7 * piece > LARGE);
        close(fds[i]);
    }
    http_server_stop(&patient);
}

static void test_server__over_the_limit_the_oldest_that_waits_goes(void **)
{
    const struct http_listener_options limits = {.connections_max = 2};
    static struct http_server small;
    int fds[3];

    memset(&small, 0, sizeof small);
    http_server_start(&small, routes, &limits, true);
    fds[0] = http_client_open(&small);
    fds[1] = http_client_open(&small);
    buffer_clear(&answer);
    http_client_send(fds[1], BYTES_LITERAL("GET /hello HTTP/1.1\r\n" H "\r\n"));
    assert_true(http_client_read(fds[1], &answer, "hello"));
    fds[2] = http_client_open(&small);
    buffer_clear(&answer);
    http_client_send(fds[2], BYTES_LITERAL("GET /hello HTTP/1.1\r\n" H "\r\n"));
    assert_true(http_client_read(fds[2], &answer, "hello"));
    buffer_clear(&answer);
    (void)http_client_read(fds[0], &answer, NULL); /* Its end: it has said nothing all the time. */
    assert_int_equal(answer.size, 0);
    buffer_clear(&answer);
    http_client_send(fds[1], BYTES_LITERAL("GET /hello HTTP/1.1\r\n" H "\r\n"));
    assert_true(http_client_read(fds[1], &answer, "hello"));
    close(fds[0]);
    close(fds[1]);
    close(fds[2]);
    http_server_stop(&small);
}

/* Begin an upload with a long token, and read the answer up to `until`. Returns the socket. */
static int send_long_token(const char *until)
{
    int fd = http_client_open(&server);
    struct buffer request;

    buffer_init(&request, 1u << 20);
    buffer_append_string(&request, "PUT /echo HTTP/1.1\r\n" H "Content-Length: 3\r\n"
                                   "Expect: 100-continue\r\nAuthorization: ");
    append_repeated(&request, "a", (size_t)2 * HTTP_HEADERS_MAX);
    buffer_append_string(&request, "\r\n\r\n");
    http_client_send(fd, buffer_view(&request));
    buffer_release(&request);
    buffer_clear(&answer);
    assert_true(http_client_read(fd, &answer, until));
    return fd;
}

static void test_server__few_long_tokens_are_held_at_once(void **)
{
    int fds[100];

    for (size_t i = 0; i < 100; i++) {
        fds[i] = send_long_token("100 Continue\r\n\r\n");
    }
    close(send_long_token("}"));
    assert_answer("HTTP/1.1 429 ");
    talk(&server, "GET /hello HTTP/1.1\r\nConnection: close\r\n" H "\r\n");
    assert_answer("hello");
    http_client_send(fds[0], BYTES_LITERAL("xyz"));
    assert_true(http_client_read(fds[0], &answer, "xyz"));
    close(send_long_token("100 Continue\r\n\r\n"));
    assert_answer("100 Continue");
    for (size_t i = 0; i < 100; i++) {
        close(fds[i]);
    }
}

static int set_up(void **)
{
    buffer_init(&answer, 64u << 20);
    http_server_start(&server, routes, NULL, true);
    return 0;
}

static int tear_down(void **)
{
    http_server_stop(&server);
    buffer_release(&answer);
    return 0;
}

static void test_server__who_sends_too_many_requests_waits(void **)
{
    static struct http_server limited;
    struct buffer request, text;
    struct config config;
    struct reason why;

    config_init(&config);
    config.requests_per_network = 1;
    limited.worker.traffic = traffic_open("node-1");
    assert_int_equal(traffic_use(limited.worker.traffic, &config, &why), OK);
    http_server_start(&limited, routes, NULL, true);
    buffer_init(&request, 65536);
    /* Without a login, only this host may ask. */
    append_repeated(&request, "GET /limited HTTP/1.1\r\nHost: localhost\r\n\r\n", 3 * PACE_BURST_S);
    buffer_append_string(&request, "GET /hello HTTP/1.1\r\nConnection: close\r\n" H "\r\n");
    http_client_talk(&limited, buffer_view(&request), &answer);
    buffer_release(&request);
    http_server_stop(&limited);
    /* On a slow machine a second passes meanwhile, and lets one more through. */
    assert_true(occurrences("HTTP/1.1 200 ") > PACE_BURST_S);
    assert_true(occurrences("HTTP/1.1 429 ") > 0);
    assert_answer("hello"); /* Public routes have no limit. */
    assert_answer("Retry-After: 1\r\n");
    buffer_init(&text, 1u << 20);
    traffic_print(limited.worker.traffic, &text);
    assert_null(strstr(buffer_string(&text), "requests_total{by=\"network\"} 0\n"));
    assert_non_null(strstr(buffer_string(&text), "{kind=\"other\",code=\"429\"} "));
    buffer_release(&text);
    traffic_close(limited.worker.traffic);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_parser__limits),
        cmocka_unit_test(test_server__slow_clients_are_let_go),
        cmocka_unit_test(test_server__who_keeps_an_idle_connection_does_not_hold_up_the_end),
        cmocka_unit_test(test_server__a_closing_port_answers_everyone_who_has_connected),
        cmocka_unit_test(test_server__who_takes_an_answer_slowly_gets_all_of_it),
        cmocka_unit_test(test_server__over_the_limit_the_oldest_that_waits_goes),
        cmocka_unit_test(test_server__who_sends_too_many_requests_waits),
        cmocka_unit_test(test_server__few_long_tokens_are_held_at_once),
    };

    return cmocka_run_group_tests(tests, set_up, tear_down);
}
