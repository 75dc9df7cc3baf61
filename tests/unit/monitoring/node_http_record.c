/* What stays of a request once it is over. */

#include "base/bytes.h"
#include "node/core/route.h"
#include "node/core/traffic/traffic.h"
#include "node/http/exchange.h"
#include "node/http/response.h"
#include "tests/lib/http_answer.h"

#include <jansson.h>

#define CLOSE "Host: a\r\nConnection: close\r\n"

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

static void refuse(struct exchange *exchange)
{
    exchange_fail_as(exchange, 409, "BUSY", NULL, "somebody else has it");
}

static void short_of(struct exchange *exchange)
{
    exchange_start(exchange, 200, "text/plain", 10);
    exchange_write(exchange, BYTES_LITERAL("one "));
    exchange_end(exchange);
}

static const struct route routes[] = {
    ROUTE(HTTP_GET_ | HTTP_HEAD_, "/hello", ACCESS_PUBLIC, hello),
    ROUTE(HTTP_PUT_, "/echo", ACCESS_PUBLIC, echo),
    ROUTE(HTTP_GET_, "/refuse", ACCESS_PUBLIC, refuse),
    ROUTE(HTTP_GET_, "/short", ACCESS_PUBLIC, short_of),
    {},
};

/* The only request with this id. The server runs on: it may note it a moment after the answer. */
static json_t *remembered(const char *id)
{
    json_t *found = json_array(), *only;

    for (int i = 0; i < 2000 && json_array_size(found) == 0; i++) {
        traffic_find(server.worker.traffic, bytes_of_string(id), found);
        usleep(1000);
    }
    assert_int_equal(json_array_size(found), 1);
    only = json_incref(json_array_get(found, 0));
    json_decref(found);
    return only;
}

static void expect_text(const json_t *item, const char *key, const char *text)
{
    const char *value = json_string_value(json_object_get(item, key));

    assert_non_null(value);
    assert_string_equal(value, text);
}

static void expect_number(const json_t *item, const char *key, int64_t number)
{
    assert_int_equal(json_integer_value(json_object_get(item, key)), number);
}

static void test_record__the_query_is_left_out(void **)
{
    json_t *item;

    talk(&server, "GET /hello?token=secret HTTP/1.1\r\nX-Request-Id: query\r\n" CLOSE "\r\n");
    item = remembered("query");
    expect_text(item, "path", "/hello");
    expect_text(item, "method", "GET");
    expect_text(item, "user", "anonymous");
    expect_number(item, "status", 200);
    expect_number(item, "sent", 5);
    assert_null(json_object_get(item, "because"));
    assert_null(json_object_get(item, "cut"));
    json_decref(item);
}

static void test_record__bodies_are_counted(void **)
{
    json_t *item;

    talk(&server, "PUT /echo HTTP/1.1\r\nX-Request-Id: body\r\nTransfer-Encoding: chunked\r\n" CLOSE
                  "\r\n3\r\nabc\r\n4\r\ndefg\r\n0\r\n\r\n");
    item = remembered("body");
    expect_number(item, "received", 7);
    expect_number(item, "sent", 7);
    json_decref(item);
    talk(&server, "HEAD /hello HTTP/1.1\r\nX-Request-Id: head\r\n" CLOSE "\r\n");
    item = remembered("head");
    expect_number(item, "sent", 0);
    json_decref(item);
}

static void test_record__failures_say_why(void **)
{
    json_t *item;

    talk(&server, "GET /refuse HTTP/1.1\r\nX-Request-Id: refused\r\n" CLOSE "\r\n");
    item = remembered("refused");
    expect_number(item, "status", 409);
    expect_text(item, "because", "somebody else has it");
    json_decref(item);
    talk(&server, "GET /short HTTP/1.1\r\nX-Request-Id: short\r\n" CLOSE "\r\n");
    item = remembered("short");
    expect_number(item, "status", 200);
    assert_true(json_is_true(json_object_get(item, "cut")));
    json_decref(item);
}

/* It announces a body, is asked for it, and goes away. */
static void test_record__a_client_that_leaves(void **)
{
    const struct linger at_once = {.l_onoff = 1};
    int fd = http_client_open(&server);
    json_t *item;

    buffer_clear(&answer);
    http_client_send(fd, BYTES_LITERAL("PUT /echo HTTP/1.1\r\nX-Request-Id: gone\r\nHost: a\r\n"
                                       "Expect: 100-continue\r\nContent-Length: 9\r\n\r\n"));
    assert_true(http_client_read(fd, &answer, "\r\n\r\n"));
    assert_answer("100 Continue");
    assert_int_equal(setsockopt(fd, SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once), 0);
    close(fd);
    item = remembered("gone");
    expect_number(item, "status", 499);
    json_decref(item);
}

static int set_up(void **)
{
    buffer_init(&answer, 1u << 20);
    server.worker.traffic = traffic_open("node-1");
    http_server_start(&server, routes, NULL, true);
    return 0;
}

static int tear_down(void **)
{
    http_server_stop(&server);
    traffic_close(server.worker.traffic);
    buffer_release(&answer);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_record__the_query_is_left_out),
        cmocka_unit_test(test_record__bodies_are_counted),
        cmocka_unit_test(test_record__failures_say_why),
        cmocka_unit_test(test_record__a_client_that_leaves),
    };

    return cmocka_run_group_tests(tests, set_up, tear_down);
}
