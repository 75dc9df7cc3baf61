/* A worker that stops: what is under way holds its drain, whether or not somebody still listens. */

#include "base/bytes.h"
#include "base/error.h"
#include "base/mailbox.h"
#include "base/memory.h"
#include "node/access/access.h"
#include "node/content/content.h"
#include "node/core/config.h"
#include "node/core/peers/peers.h"
#include "node/core/route.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/listener.h"
#include "node/http/response.h"
#include "node/serve/worker_life.h"
#include "tests/lib/test.h"

#include <arpa/inet.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* Longer than a loop needs to notice that its client is gone, shorter than the drain may last. */
constexpr int HOLD_MS = 300;

struct stopping {
    struct worker worker;
    struct config config;
    struct self self;
    struct content content;
    struct access_cache *access;
    struct task task;
    uv_sem_t step;
    atomic_bool has_begun, has_ended, ended_before_drained;
};

static struct stopping *stopping_of(struct worker *worker)
{
    return (struct stopping *)(void *)((char *)worker - offsetof(struct stopping, worker));
}

struct holding {
    uv_timer_t timer;
    struct exchange *exchange;
    struct worker *worker;
};

static void holding_closed_cb(uv_handle_t *handle)
{
    free(handle);
}

static void holding_over_cb(uv_timer_t *timer)
{
    struct holding *holding = (struct holding *)(void *)timer;
    struct stopping *stopping = stopping_of(holding->worker);

    stopping->has_ended = true;
    if (holding->exchange != NULL) {
        exchange_release(holding->exchange);
    } else {
        stopping->content.copies_pending--;
    }
    uv_close((uv_handle_t *)timer, holding_closed_cb);
}

static void hold(struct worker *worker, struct exchange *exchange)
{
    struct holding *holding = memory_zero(sizeof *holding);

    holding->worker = worker;
    holding->exchange = exchange;
    (void)uv_timer_init(&worker->loop, &holding->timer);
    (void)uv_timer_start(&holding->timer, holding_over_cb, HOLD_MS, 0);
    stopping_of(worker)->has_begun = true;
}

static void get_slow(struct exchange *exchange)
{
    exchange_hold(exchange);
    hold(exchange_worker(exchange), exchange);
}

static void copy_run(struct task *task)
{
    struct stopping *stopping =
        (struct stopping *)(void *)((char *)task - offsetof(struct stopping, task));

    stopping->content.copies_pending++;
    hold(&stopping->worker, NULL);
}

static void get_now(struct exchange *exchange)
{
    exchange_answer(exchange, 200, NULL, BYTES_NONE);
}

static const struct route routes[] = {
    {HTTP_GET_, "/slow", ACCESS_PUBLIC, get_slow}, {HTTP_GET_, "/now", ACCESS_PUBLIC, get_now}, {}};
static const struct route *const tables[] = {routes, NULL};

static void step_done_cb(struct worker *worker)
{
    struct stopping *stopping = stopping_of(worker);

    uv_sem_post(&stopping->step);
}

static void drain_done_cb(struct worker *worker)
{
    struct stopping *stopping = stopping_of(worker);

    stopping->ended_before_drained = stopping->has_ended;
    uv_sem_post(&stopping->step);
}

static struct stopping *stopping_open(void)
{
    struct stopping *stopping = memory_zero(sizeof *stopping);
    const struct peers_options peers = {.cluster = "00000000000000000000000000000000", .self = 1};
    struct http_listener_options clients = {.address = "127.0.0.1:0", .routes = tables};
    struct http_listener_options internal = clients;
    struct reason why = {""};

    assert_int_equal(uv_sem_init(&stopping->step, 0), 0);
    stopping->access = stopping->worker.access = access_cache_open(true);
    stopping->self.config = &stopping->config;
    worker_init(&stopping->worker, 0);
    stopping->worker.self = &stopping->self;
    stopping->worker.drain_ms = 8000;
    stopping->worker.content = &stopping->content;
    content_open(&stopping->content, &stopping->worker.loop, 0);
    assert_int_equal(worker_open(&stopping->worker, &peers, &clients, &internal, &why), OK);
    return stopping;
}

/* After worker_drain(). */
static void stopping_close(struct stopping *stopping)
{
    uv_sem_wait(&stopping->step);
    worker_settle(&stopping->worker, drain_done_cb);
    uv_sem_wait(&stopping->step);
    worker_close(&stopping->worker, step_done_cb);
    uv_sem_wait(&stopping->step);
    worker_join(&stopping->worker);
    access_cache_close(stopping->access);
    uv_sem_destroy(&stopping->step);
}

static void stopping_end(struct stopping *stopping)
{
    worker_drain(&stopping->worker, step_done_cb);
    stopping_close(stopping);
}

static void wait_begun(const struct stopping *stopping)
{
    while (!stopping->has_begun) {
        usleep(1000);
    }
}

static struct sockaddr_in address_of(const struct stopping *stopping)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    char text[64];

    http_listener_address(stopping->worker.clients, text);
    address.sin_port = htons((uint16_t)atoi(strrchr(text, ':') + 1));
    return address;
}

/* -1: refused. */
static int connect_to(const struct sockaddr_in *address)
{
    int fd = socket(AF_INET, SOCK_STREAM, 0);

    if (connect(fd, (const struct sockaddr *)address, sizeof *address) != 0) {
        close(fd);
        return -1;
    }
    return fd;
}

static void ask(int fd, const char *path)
{
    char request[80];
    int size = snprintf(request, sizeof request, "GET %s HTTP/1.1\r\nHost: a\r\n\r\n", path);

    assert_int_equal(send(fd, request, (size_t)size, 0), size);
}

static void expect_answer(int fd, const char *header)
{
    char answer[2000];
    ssize_t size = recv(fd, answer, sizeof answer - 1, 0); /* Sent in one piece. */

    assert_true(size > 0);
    answer[size] = '\0';
    assert_ptr_equal(strstr(answer, "HTTP/1.1 200 "), answer);
    assert_non_null(strstr(answer, header));
}

/* A connection that was made just before the port closed is served, one that waits is closed. */
static void test_worker__who_has_just_connected_gets_an_answer(void **)
{
    struct stopping *stopping = stopping_open();
    struct sockaddr_in address = address_of(stopping);
    int new, used, late;
    char end;

    worker_start(&stopping->worker);
    new = connect_to(&address);
    used = connect_to(&address); /* Accepted after the other one. */
    assert_true(new >= 0 && used >= 0);
    ask(used, "/now");
    expect_answer(used, "\r\n\r\n");
    worker_drain(&stopping->worker, step_done_cb);
    while ((late = connect_to(&address)) >= 0) {
        close(late);
    }
    ask(new, "/now");
    expect_answer(new, "Connection: close\r\n");
    assert_int_equal(recv(used, &end, 1, 0), 0);
    close(new);
    close(used);
    stopping_close(stopping);
    free(stopping);
}

static void test_worker__a_handler_without_a_client_holds_the_drain(void **)
{
    struct stopping *stopping = stopping_open();
    struct sockaddr_in address = address_of(stopping);
    struct linger reset = {.l_onoff = 1, .l_linger = 0};
    int fd;

    worker_start(&stopping->worker);
    fd = connect_to(&address);
    assert_true(fd >= 0);
    ask(fd, "/slow");
    wait_begun(stopping);
    assert_int_equal(setsockopt(fd, SOL_SOCKET, SO_LINGER, &reset, sizeof reset), 0);
    close(fd);
    stopping_end(stopping);
    assert_true(stopping->ended_before_drained);
    free(stopping);
}

static void test_worker__a_copy_after_the_answer_holds_the_drain(void **)
{
    struct stopping *stopping = stopping_open();

    worker_start(&stopping->worker);
    stopping->task.run = copy_run;
    mailbox_post(&stopping->worker.mailbox, &stopping->task);
    wait_begun(stopping);
    stopping_end(stopping);
    assert_true(stopping->ended_before_drained);
    free(stopping);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_worker__who_has_just_connected_gets_an_answer),
        cmocka_unit_test(test_worker__a_handler_without_a_client_holds_the_drain),
        cmocka_unit_test(test_worker__a_copy_after_the_answer_holds_the_drain),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
