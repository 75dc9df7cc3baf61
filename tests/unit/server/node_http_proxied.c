/* The HTTP server behind proxies and balancers: what it makes of their requests and headers, and
 * what it tells clients who see it elsewhere; and pages of other web sites that may read. */

#include "base/bytes.h"
#include "node/core/route.h"
#include "node/http/exchange.h"
#include "node/http/response.h"
#include "tests/lib/http_answer.h"

#define H    "Host: registry.example\r\n"
#define LAST "Connection: close\r\n\r\n"

static struct http_server server;

static void ready(struct exchange *exchange)
{
    exchange_answer(exchange, 200, "text/plain", BYTES_LITERAL("ready\n"));
}

static void push(struct exchange *exchange)
{
    exchange_set_header(exchange, "Location", "%s", "/v2/a/blobs/uploads/1");
    exchange_set_header(exchange, "Link", "%s", "</v2/a/tags/list?last=b>; rel=\"next\"");
    exchange_set_header(exchange, "X-Target", BYTES_FMT, BYTES_ARG(exchange_target(exchange)));
    exchange_set_header(exchange, "X-Host", BYTES_FMT,
                        BYTES_ARG(exchange_header(exchange, "Host")));
    exchange_answer(exchange, 202, NULL, BYTES_NONE);
}

static void unauthorized(struct exchange *exchange)
{
    exchange_fail_as(exchange, 401, "UNAUTHORIZED", NULL, "log in");
}

static const struct route routes[] = {
    ROUTE(HTTP_GET_, "/", ACCESS_PUBLIC, ready),
    ROUTE(HTTP_GET_ | HTTP_POST_, "/v2/push", ACCESS_PUBLIC, push),
    ROUTE(HTTP_GET_, "/v2/", ACCESS_PUBLIC, unauthorized),
    ROUTE(HTTP_GET_, "/token", ACCESS_PUBLIC, ready),
    {},
};

static void test_balancers__each_health_check_gets_its_answer(void **)
{
    static const char *const checks[] = {
        "GET / HTTP/1.1\r\n" H LAST,  /* AWS, Google Cloud, Azure, nginx */
        "OPTIONS / HTTP/1.0\r\n\r\n", /* HAProxy */
        "OPTIONS * HTTP/1.0\r\n\r\n", /* Apache */
        "OPTIONS * HTTP/1.1\r\n" H LAST,
        "OPTIONS http://10.0.0.1:5000 HTTP/1.1\r\n" H LAST,
        "GET http://10.0.0.1:5000 HTTP/1.1\r\n" H LAST,
        "GET /registry HTTP/1.1\r\n" H LAST,
        "GET /registry/ HTTP/1.0\r\n\r\n",
    };

    for (size_t i = 0; i < sizeof checks / sizeof checks[0]; i++) {
        talk(&server, checks[i]);
        if (!bytes_starts_with(buffer_view(&answer), BYTES_LITERAL("HTTP/1.1 200 ")) ||
            !bytes_ends_with(buffer_view(&answer), BYTES_LITERAL("\r\n\r\nready\n"))) {
            fail_msg("%s: %s", checks[i], buffer_string(&answer));
        }
    }
    talk(&server, "HEAD / HTTP/1.1\r\n" H LAST);
    assert_answer("HTTP/1.1 200 ");
    assert_answer("Content-Length: 6\r\n");
}

static void test_prefix__is_before_every_address_and_may_be_in_the_path(void **)
{
    talk(&server, "POST /registry/v2/push?a=b HTTP/1.1\r\n" H "\r\n"
                  "POST /v2/push?a=b HTTP/1.1\r\n" H LAST);
    assert_int_equal(occurrences("\r\nLocation: /registry/v2/a/blobs/uploads/1\r\n"), 2);
    assert_int_equal(occurrences("\r\nLink: </registry/v2/a/tags/list?last=b>; rel=\"next\"\r\n"),
                     2);
    /* As it goes to another node. */
    assert_int_equal(occurrences("\r\nX-Target: /v2/push?a=b\r\n"), 2);
    /* Slashes of repository names may be escaped there, too. */
    talk(&server, "GET /registry/v2/pu%2Fsh HTTP/1.1\r\n" H "\r\n"
                  "GET /v2/pu%2Fsh HTTP/1.1\r\n" H LAST);
    assert_int_equal(occurrences("HTTP/1.1 404 "), 2);
    talk(&server,
         "POST /registryv2/push HTTP/1.1\r\n" H "\r\nPOST /other/v2/push HTTP/1.1\r\n" H LAST);
    assert_int_equal(occurrences("HTTP/1.1 404 "), 2);
}

static void test_target__its_host_counts_before_the_header(void **)
{
    talk(&server, "POST http://Other.example:443/registry/v2/push HTTP/1.1\r\n" H "\r\n"
                  "POST http://other.example/v2/push HTTP/1.0\r\n\r\n");
    assert_answer("X-Host: Other.example:443\r\n");
    assert_answer("X-Host: other.example\r\n");
    assert_int_equal(occurrences("X-Target: /v2/push\r\n"), 2);
}

static void test_challenge__names_the_scheme_that_the_client_used(void **)
{
    static const struct {
        const char *headers, *scheme;
    } calls[] = {
        {"", "http"},
        {"X-Forwarded-Proto: https\r\n", "https"},
        {"X-Forwarded-Proto: HTTPS\r\n", "https"},
        {"X-Forwarded-Proto: https, http\r\n", "https"},
        {"X-Forwarded-Proto: https,http\r\n", "https"},
        {"X-Forwarded-Proto: http, https\r\n", "http"},
        {"Forwarded: for=192.0.2.43;proto=https, for=10.0.0.2;proto=http\r\n", "https"},
        {"Forwarded: for=\"[2001:db8::1]:4711\"; Proto=\"https\";by=10.0.0.1\r\n", "https"},
        {"Forwarded: for=\"a;proto=https,\\\";proto=https\";proto=http\r\n", "http"},
        {"Forwarded: for=192.0.2.43, for=10.0.0.2;proto=https\r\n", "https"},
        {"Forwarded: for=192.0.2.43\r\nForwarded: for=10.0.0.2;proto=https\r\n", "https"},
        {"Forwarded: for=192.0.2.43\r\nX-Forwarded-Proto: https\r\n", "https"},
        {"Forwarded: proto=http\r\nX-Forwarded-Proto: https\r\n", "https"},
        {"Forwarded: proto=\r\nX-Forwarded-Proto:\r\n", "http"},
        {"Forwarded: for=\"\\\r\n", "http"},
    };

    for (size_t i = 0; i < sizeof calls / sizeof calls[0]; i++) {
        char request[300], wanted[100];

        snprintf(request, sizeof request, "GET /v2/ HTTP/1.1\r\n" H "%s" LAST, calls[i].headers);
        snprintf(wanted, sizeof wanted, "realm=\"%s://registry.example/registry/token\"",
                 calls[i].scheme);
        talk(&server, request);
        if (occurrences(wanted) != 1) {
            fail_msg("%s: %s", calls[i].headers, buffer_string(&answer));
        }
    }
}

static void test_cors__listed_pages_may_read(void **)
{
    talk(&server, "OPTIONS /v2/push HTTP/1.1\r\n" H "Origin: https://ui.example\r\n"
                  "Sec-Fetch-Site: cross-site\r\nAccess-Control-Request-Method: GET\r\n"
                  "Access-Control-Request-Headers: authorization,accept\r\n" LAST);
    assert_answer("HTTP/1.1 204 ");
    assert_answer("\r\nAccess-Control-Allow-Origin: https://ui.example\r\n");
    assert_answer("\r\nAccess-Control-Allow-Methods: GET, HEAD\r\n");
    assert_answer("\r\nAccess-Control-Allow-Headers: authorization,accept\r\n");
    assert_answer("\r\nAccess-Control-Allow-Credentials: true\r\n");
    talk(&server, "GET /v2/ HTTP/1.1\r\n" H "Origin: https://ui.example\r\n" LAST);
    assert_answer("HTTP/1.1 401 ");
    assert_answer("\r\nAccess-Control-Allow-Origin: https://ui.example\r\n");
    assert_answer("\r\nVary: Origin\r\n");
    /* With a password that its user typed there, not with the one that the browser knows. */
    talk(&server, "GET /token HTTP/1.1\r\n" H "Origin: https://ui.example\r\n" LAST);
    assert_answer("\r\nAccess-Control-Allow-Origin: https://ui.example\r\n");
    assert_int_equal(occurrences("Access-Control-Allow-Credentials"), 0);
}

static void test_cors__others_may_not_and_nobody_may_change_anything(void **)
{
    static const char *const others[] = {"https://ui.example.evil.example",
                                         "https://ui.exampl",
                                         "http://ui.example",
                                         "https://ui.example:8443",
                                         "null",
                                         "",
                                         "https://ui.example https://two.example"};

    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
        char request[400];

        snprintf(request, sizeof request,
                 "GET /v2/ HTTP/1.1\r\n" H "Origin: %s\r\n\r\n"
                 "OPTIONS /v2/push HTTP/1.1\r\n" H
                 "Origin: %s\r\nAccess-Control-Request-Method: GET\r\n" LAST,
                 others[i], others[i]);
        talk(&server, request);
        assert_int_equal(occurrences("HTTP/1.1 "), 2);
        assert_int_equal(occurrences("\r\nVary: Origin\r\n"), 2);
        assert_int_equal(occurrences("Access-Control"), 0);
    }
    talk(&server, "POST /v2/push HTTP/1.1\r\n" H "Origin: https://ui.example\r\n\r\n"
                  "POST /v2/push HTTP/1.1\r\n" H
                  "Origin: https://ui.example\r\nSec-Fetch-Site: cross-site\r\n" LAST);
    assert_int_equal(occurrences("HTTP/1.1 403 "), 2);
    assert_int_equal(occurrences("\"code\":\"CROSS_SITE\""), 2);
    assert_int_equal(occurrences("\"reason\":\"CROSS_SITE\""), 2);
}

static int set_up(void **)
{
    const struct http_listener_options options = {
        .prefix = "/registry",
        .origins = "https://ui.example https://two.example",
        .has_token_login = true};

    buffer_init(&answer, 1u << 20);
    http_server_start(&server, routes, &options, true);
    return 0;
}

static int tear_down(void **)
{
    http_server_stop(&server);
    buffer_release(&answer);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_balancers__each_health_check_gets_its_answer),
        cmocka_unit_test(test_prefix__is_before_every_address_and_may_be_in_the_path),
        cmocka_unit_test(test_target__its_host_counts_before_the_header),
        cmocka_unit_test(test_challenge__names_the_scheme_that_the_client_used),
        cmocka_unit_test(test_cors__listed_pages_may_read),
        cmocka_unit_test(test_cors__others_may_not_and_nobody_may_change_anything),
    };

    return cmocka_run_group_tests(tests, set_up, tear_down);
}
