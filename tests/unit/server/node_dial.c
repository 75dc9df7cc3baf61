/* Connections to a name with addresses that drop all packets, by each kind of client. Every test
 * has a name and a port of its own, because the process remembers answers and dead addresses. */

#include "base/clock.h"
#include "base/dead_address.h"
#include "cli/failover.h"
#include "node/core/network.h"
#include "node/core/peers/blocking.h"
#include "node/core/peers/outbound.h"
#include "node/core/peers/socket.h"
#include "tests/lib/fake_resolver.h"

#include <poll.h>
#include <signal.h>

#define DEAD   "127.0.0.2"
#define LIVING "127.0.0.1"
/* Without the rule, the first address gets half of CONNECT_MS, or 2.5 s in a request of a node. */
constexpr int CONNECT_MS = 20000;
constexpr int DELAY_MS = 2000;

static struct {
    int deaf, filler, living;
    unsigned port;
    char name[32], url[64];
    pthread_t server;
    unsigned sleep_ms; /* Until the deaf listener begins to answer; 0: never. */
    atomic_uint n_requests;
    struct network network;
    struct outbound_rules rules;
} trial;

static int listen_at(const char *host, int backlog, struct sockaddr_in *address)
{
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    socklen_t size = sizeof *address;

    *address = (struct sockaddr_in){.sin_family = AF_INET, .sin_port = htons((uint16_t)trial.port)};
    assert_int_equal(inet_pton(AF_INET, host, &address->sin_addr), 1);
    assert_int_equal(bind(fd, (struct sockaddr *)address, size), 0);
    assert_int_equal(listen(fd, backlog), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)address, &size), 0);
    trial.port = ntohs(address->sin_port);
    return fd;
}

/* "/moved" redirects from the living address to the name. */
static void answer(int fd, const char *request)
{
    dprintf(fd, "HTTP/1.1 %s\r\nLocation: %s\r\nConnection: close\r\n\r\n",
            strstr(request, " /moved ") != NULL ? "307 Moved" : "204 No Content", trial.url);
}

static void *serve(void *)
{
    char request[1024];
    int fd;

    if (trial.sleep_ms > 0) {
        uv_sleep(trial.sleep_ms);
        close(accept(trial.deaf, NULL, NULL));
    }
    while ((fd = accept(trial.sleep_ms > 0 ? trial.deaf : trial.living, NULL, NULL)) >= 0) {
        ssize_t size = read(fd, request, sizeof request - 1);

        if (size > 0) {
            request[size] = '\0';
            trial.n_requests++;
            answer(fd, request);
        }
        close(fd);
    }
    return NULL;
}

static bool is_never_own(void *data, const struct sockaddr *address)
{
    (void)data, (void)address;
    return false;
}

/* The kernel drops new connections while the queue of a listener is full, so fill it. */
static void start(const char *second, unsigned sleep_ms)
{
    static unsigned n_trials;
    struct sockaddr_in address;

    trial.port = trial.n_requests = 0;
    trial.sleep_ms = sleep_ms;
    trial.living = listen_at(LIVING, 8, &address);
    trial.deaf = listen_at(DEAD, 0, &address);
    trial.filler = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(connect(trial.filler, (struct sockaddr *)&address, sizeof address), 0);
    assert_int_equal(poll(&(struct pollfd){.fd = trial.deaf, .events = POLLIN}, 1, 60000), 1);
    dead_address_note((struct sockaddr *)&address, false);
    fake_names_lead_to(DEAD, second);
    snprintf(trial.name, sizeof trial.name, "registry-%u.test", ++n_trials);
    snprintf(trial.url, sizeof trial.url, "http://%s:%u/", trial.name, trial.port);
    assert_int_equal(network_parse("127.0.0.0/8", &trial.network, NULL), OK);
    trial.rules = (struct outbound_rules){
        .networks = &trial.network, .n_networks = 1, .is_own = is_never_own};
    assert_int_equal(pthread_create(&trial.server, NULL, serve, NULL), 0);
}

static int stop(void **)
{
    shutdown(trial.living, SHUT_RDWR);
    shutdown(trial.deaf, SHUT_RDWR);
    pthread_join(trial.server, NULL);
    return close(trial.living) | close(trial.deaf) | close(trial.filler);
}

/* --- the clients ------------------------------------------------------------------------------ */

static bool send_blocking(const char *method, struct blocking_request request)
{
    struct blocking *http = blocking_new_sharing();
    struct buffer answer;
    bool is_answered;

    request.url = request.url != NULL ? request.url : trial.url;
    request.is_direct = true;
    buffer_init(&answer, 100);
    blocking_begin(http, &request);
    blocking_method(http, method, NULL);
    is_answered = blocking_run(http, &answer) && http->status == 204;
    buffer_release(&answer);
    blocking_free(http);
    return is_answered;
}

static bool ask_blocking_with(struct blocking_request request)
{
    return send_blocking("GET", request);
}

static bool send_redirected(const char *method, uint64_t connect_ms)
{
    char moved[64];

    snprintf(moved, sizeof moved, "http://" LIVING ":%u/moved", trial.port);
    return send_blocking(method, (struct blocking_request){.url = moved,
                                                           .redirects = REDIRECTS_ALL,
                                                           .connect_ms = connect_ms});
}

static bool ask_redirected(void)
{
    return send_redirected("GET", CONNECT_MS);
}

static bool ask_blocking(void)
{
    return ask_blocking_with((struct blocking_request){.connect_ms = CONNECT_MS});
}

static bool ask_with_alternative(void)
{
    return ask_blocking_with(
        (struct blocking_request){.connect_ms = CONNECT_MS, .has_alternative = true});
}

static void closed_cb(void *)
{
}

static void answered_cb(struct outbound_request *request, enum error error,
                        const struct reason *why)
{
    (void)error, (void)why;
    *(bool *)request->data = true;
}

static bool ask_on_loop(void)
{
    const struct outbound_message message = {
        .url = trial.url, .answer_max = 100, .timeout_ms = CONNECT_MS};
    bool is_done = false;
    struct outbound_request request = {.data = &is_done};
    struct outbound *outbound;
    uv_loop_t loop;

    assert_int_equal(uv_loop_init(&loop), 0);
    outbound = outbound_open(&loop, &trial.rules);
    outbound_send(outbound, &request, &message, answered_cb);
    while (!is_done) {
        uv_run(&loop, UV_RUN_ONCE);
    }
    outbound_close(outbound, closed_cb, NULL);
    uv_run(&loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&loop), 0);
    return request.status == 204;
}

/* LDAP does not use libcurl. */
static bool ask_directory(void)
{
    const struct deadline deadline = {.until_ms = clock_monotonic_ms() + CONNECT_MS};
    struct reason why;
    int fd;

    return socket_connect(trial.name, trial.port, &trial.rules, true, &deadline, &fd, &why) == OK &&
           close(fd) == 0;
}

/* --- the tests -------------------------------------------------------------------------------- */

static void note_address(int listener, bool is_dead)
{
    struct sockaddr_in address;
    socklen_t size = sizeof address;

    assert_int_equal(getsockname(listener, (struct sockaddr *)&address, &size), 0);
    dead_address_note((struct sockaddr *)&address, is_dead);
}

static void expect_delay(bool (*ask)(void), uint64_t least_ms, uint64_t most_ms)
{
    uint64_t began_ms = clock_monotonic_ms();

    assert_true(ask());
    assert_in_range(clock_monotonic_ms() - began_ms, least_ms, most_ms);
}

static void test_dial__a_dead_address_delays_only_the_first_connection(void **)
{
    bool (*const clients[])(void) = {ask_on_loop, ask_with_alternative, ask_redirected,
                                     ask_directory};

    start(LIVING, 0);
    for (size_t i = 0; i < sizeof clients / sizeof clients[0]; i++) {
        note_address(trial.deaf, false);
        expect_delay(clients[i], DEAD_ADDRESS_MS, DELAY_MS);
        expect_delay(clients[i], 0, DEAD_ADDRESS_MS - 1);
        expect_delay(ask_blocking, 0, DEAD_ADDRESS_MS - 1);
    }
}

static void test_dial__a_slow_single_address_gets_a_second_try(void **)
{
    start("", DEAD_ADDRESS_MS + 300);
    assert_true(ask_blocking_with(
        (struct blocking_request){.connect_ms = CONNECT_MS, .patience_ms = CONNECT_MS}));
    assert_true(ask_with_alternative());
}

static void test_dial__a_single_dead_address_keeps_the_limits(void **)
{
    uint64_t began_ms = clock_monotonic_ms();

    start("", 0);
    for (int i = 0; i < 2; i++) {
        assert_false(ask_with_alternative());
    }
    assert_false(ask_blocking_with((struct blocking_request){.timeout_ms = 100}));
    assert_false(
        ask_blocking_with((struct blocking_request){.connect_ms = CONNECT_MS, .patience_ms = 100}));
    assert_in_range(clock_monotonic_ms() - began_ms, DEAD_ADDRESS_MS + 200,
                    2 * DEAD_ADDRESS_MS - 1);
}

static void test_dial__a_redirect_repeats_no_request(void **)
{
    start("", 0);
    note_address(trial.deaf, true);
    assert_false(send_redirected("DELETE", 200));
    assert_int_equal(trial.n_requests, 1);
    assert_false(send_redirected("GET", 200));
    assert_int_equal(trial.n_requests, 2);
}

static void test_dial__a_single_address_that_is_back_is_used(void **)
{
    struct sockaddr_in address;
    socklen_t size = sizeof address;

    start("", 0);
    fake_names_lead_to(LIVING, "");
    assert_int_equal(getsockname(trial.living, (struct sockaddr *)&address, &size), 0);
    dead_address_note((struct sockaddr *)&address, true);
    assert_true(ask_on_loop());
    assert_false(dead_address_is_known((struct sockaddr *)&address));
}

/* Responds to every other request, and closes the connection at the rest. */
static void *serve_once(void *)
{
    char request[1024];
    int fd;

    while ((fd = accept(trial.deaf, NULL, NULL)) >= 0) {
        while (read(fd, request, sizeof request) > 0 && ++trial.n_requests % 2 == 1) {
            dprintf(fd, "HTTP/1.1 204 No Content\r\n%s\r\n",
                    trial.n_requests == 5 ? "Connection: close\r\n" : "");
        }
        close(fd);
    }
    return NULL;
}

static void test_dial__a_change_is_not_sent_again_after_a_kept_connection_closes(void **)
{
    const struct blocking_request once = {.timeout_ms = CONNECT_MS, .sends_once = true};
    pthread_t thread;

    start("", 0);
    assert_int_equal(listen(trial.deaf, 8) | shutdown(trial.filler, SHUT_RDWR), 0);
    assert_int_equal(pthread_create(&thread, NULL, serve_once, NULL), 0);
    assert_true(ask_blocking());
    assert_false(send_blocking("POST", once));
    assert_int_equal(trial.n_requests, 2);
    assert_true(ask_blocking() && ask_blocking());
    assert_int_equal(trial.n_requests, 5); /* A read is repeated. */
    shutdown(trial.deaf, SHUT_RDWR);
    pthread_join(thread, NULL);
}

/* A node at DEAD that accepts connections. */
struct unwell {
    const char *status; /* NULL: it never answers. */
    atomic_uint n_requests;
};

/* It keeps its connections open, so a client could use them again. */
static void *serve_unwell(void *data)
{
    struct pollfd all[8] = {{.fd = trial.deaf, .events = POLLIN}};
    struct unwell *node = data;
    char request[1024];
    size_t n = 1;

    while (poll(all, n, -1) > 0 && !(all[0].revents & POLLHUP)) {
        for (size_t i = 1; i < n; i++) {
            if (all[i].revents != 0 && read(all[i].fd, request, sizeof request) <= 0) {
                close(all[i].fd);
                all[i].fd = -1;
            } else if (all[i].revents != 0) {
                node->n_requests++;
                if (node->status != NULL) {
                    dprintf(all[i].fd, "HTTP/1.1 %s\r\nContent-Length: 0\r\n\r\n", node->status);
                }
            }
        }
        if (all[0].revents != 0 && n < 8) {
            all[n++] = (struct pollfd){.fd = accept(trial.deaf, NULL, NULL), .events = POLLIN};
        }
    }
    while (--n > 0) {
        close(all[n].fd);
    }
    return NULL;
}

static void test_dial__a_command_uses_an_address_that_is_ready(void **state)
{
    static const struct {
        const char *status, *second;
        unsigned n_first, n_second; /* The requests that they get, including one of the command. */
    } rows[] = {
        {"503 Unavailable", LIVING, 1, 2},      {NULL, LIVING, 1, 2}, {"200 OK", LIVING, 2, 0},
        {"503 Unavailable", "127.0.0.3", 2, 0}, /* Nothing listens there, so none is ready. */
        {"503 Unavailable", "", 1, 0},
    };

    assert_int_equal(setenv("no_proxy", "*", 1), 0);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct unwell node = {.status = rows[i].status};
        pthread_t thread;

        assert_true(i == 0 || stop(state) == 0);
        start(rows[i].second, 0);
        assert_int_equal(listen(trial.deaf, 8), 0);
        assert_int_equal(shutdown(trial.filler, SHUT_RDWR), 0);
        assert_int_equal(pthread_create(&thread, NULL, serve_unwell, &node), 0);
        cli_failover_address(trial.url, NULL);
        cli_failover_address(trial.url, NULL);
        (void)ask_blocking_with((struct blocking_request){.timeout_ms = CONNECT_MS});
        shutdown(trial.deaf, SHUT_RDWR);
        pthread_join(thread, NULL);
        assert_int_equal(node.n_requests, rows[i].n_first);
        assert_int_equal(trial.n_requests, rows[i].n_second);
    }
}

/* The first address stays dead, and the second one accepts only after it seemed dead, too. */
static void test_dial__a_command_uses_a_slow_address_if_there_is_no_other(void **)
{
    struct sockaddr_in address;
    int dead, filler = socket(AF_INET, SOCK_STREAM, 0);

    assert_int_equal(setenv("no_proxy", "*", 1) | unsetenv("http_proxy"), 0);
    start("", DEAD_ADDRESS_MS + 300);
    dead = listen_at("127.0.0.3", 0, &address);
    assert_int_equal(connect(filler, (struct sockaddr *)&address, sizeof address), 0);
    assert_int_equal(poll(&(struct pollfd){.fd = dead, .events = POLLIN}, 1, 60000), 1);
    fake_names_lead_to("127.0.0.3", DEAD);
    cli_failover_address(trial.url, NULL);
    assert_int_equal(trial.n_requests, 1);
    assert_int_equal(cli_failover_patience_ms(trial.url), 0);
    assert_true(ask_with_alternative());
    dial_note_slowness(0);
    assert_int_equal(close(dead) | close(filler), 0);
}

#define TEST(name) cmocka_unit_test_teardown(name, stop)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_dial__a_dead_address_delays_only_the_first_connection),
        TEST(test_dial__a_slow_single_address_gets_a_second_try),
        TEST(test_dial__a_single_dead_address_keeps_the_limits),
        TEST(test_dial__a_redirect_repeats_no_request),
        TEST(test_dial__a_single_address_that_is_back_is_used),
        TEST(test_dial__a_change_is_not_sent_again_after_a_kept_connection_closes),
        TEST(test_dial__a_command_uses_an_address_that_is_ready),
        TEST(test_dial__a_command_uses_a_slow_address_if_there_is_no_other),
    };

    signal(SIGPIPE, SIG_IGN);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
