/* Blocking HTTP requests, against a server on the loop of this thread. */

#include "base/assert.h"
#include "base/pool.h"
#include "node/core/peers/blocking.h"
#include "node/core/peers/environment_proxy.h"
#include "tests/lib/small_server.h"
#include "tests/lib/test.h"

#include <stdio.h>
#include <stdlib.h>

static const struct small_reply replies[] = {
    {"GET /moved ", NULL, "302 Found\r\nLocation: /text", NULL, 0},
    {"GET /text ", "X-Mark: 7", "200 OK", "marked", 0},
    {"GET /text ", NULL, "200 OK\r\nA: one\r\nA: two", "0123456789", 0},
    {"DELETE /text ", NULL, "202 Accepted", NULL, 0},
    {},
};

struct fixture {
    uv_loop_t loop;
    struct small_server server;
    struct blocking *http;
    struct pool_work work;
    struct buffer answer;
    bool is_done;
};

static int setup(void **state)
{
    static struct fixture fixture;

    fixture = (struct fixture){.http = blocking_new()};
    assert_int_equal(uv_loop_init(&fixture.loop), 0);
    small_server_open(&fixture.server, &fixture.loop, replies);
    *state = &fixture;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *fixture = *state;

    blocking_free(fixture->http);
    buffer_release(&fixture->answer);
    while (fixture->server.n_open > 0) {
        uv_run(&fixture->loop, UV_RUN_ONCE);
    }
    small_server_close(&fixture->server);
    uv_run(&fixture->loop, UV_RUN_DEFAULT);
    return uv_loop_close(&fixture->loop);
}

static void begin(struct fixture *fixture, const char *path, struct blocking_request request)
{
    char url[64];

    snprintf(url, sizeof url, "http://127.0.0.1:%u%s", fixture->server.port, path);
    request.url = url;
    blocking_begin(fixture->http, &request);
}

static void run_work(struct pool_work *work)
{
    struct fixture *fixture = container_of(work, struct fixture, work);

    (void)blocking_run(fixture->http, &fixture->answer);
}

static void run_done(struct pool_work *work)
{
    container_of(work, struct fixture, work)->is_done = true;
}

/* Returns the status; 0 if there was no complete answer. */
static long run(struct fixture *fixture, size_t limit)
{
    buffer_release(&fixture->answer);
    buffer_init(&fixture->answer, limit);
    fixture->is_done = false;
    pool_start(&fixture->loop, &fixture->work, run_work, run_done);
    while (!fixture->is_done) {
        uv_run(&fixture->loop, UV_RUN_ONCE);
    }
    return fixture->http->code == CURLE_OK ? fixture->http->status : 0;
}

static void test_blocking__keeps_the_connection_and_forgets_the_request(void **state)
{
    struct fixture *fixture = *state;

    begin(fixture, "/text", (struct blocking_request){.user = "x", .password = "y"});
    blocking_method(fixture->http, "DELETE", NULL);
    blocking_header(fixture->http, "X-Mark: %d", 7);
    assert_int_equal(run(fixture, 100), 202);
    begin(fixture, "/text", (struct blocking_request){});
    assert_int_equal(run(fixture, 100), 200);
    assert_string_equal(buffer_string(&fixture->answer), "0123456789");
    assert_string_equal(blocking_answer_header(fixture->http, "A", 1), "two");
    assert_string_equal(blocking_answer_header(fixture->http, "A", 2), "");
    assert_string_equal(buffer_string(&fixture->server.log),
                        "DELETE /text as Basic eDp5\nGET /text\n");
    assert_int_equal(fixture->server.n_connections, 1);
}

static void test_blocking__fails_on_a_body_over_the_limit(void **state)
{
    struct fixture *fixture = *state;

    begin(fixture, "/text", (struct blocking_request){});
    assert_int_equal(run(fixture, 5), 0);
    assert_int_equal(buffer_status(&fixture->answer), ERROR_TOO_LARGE);
}

static void test_blocking__follows_only_the_redirects_that_are_allowed(void **state)
{
    static const long statuses[] = {
        [REDIRECTS_NONE] = 302, [REDIRECTS_TO_HTTPS] = 302, [REDIRECTS_ALL] = 200};

    for (enum blocking_redirects kind = REDIRECTS_NONE; kind <= REDIRECTS_ALL; kind++) {
        begin(*state, "/moved", (struct blocking_request){.redirects = kind});
        assert_int_equal(run(*state, 100), statuses[kind]);
    }
}

/* The server is named as its own proxy, and would not know the request line of a proxy. */
static void test_blocking__uses_no_proxy_for_this_machine(void **state)
{
    struct fixture *fixture = *state;
    char proxy[64];

    snprintf(proxy, sizeof proxy, "http://127.0.0.1:%u", fixture->server.port);
    assert_int_equal(setenv("http_proxy", proxy, 1), 0);
    assert_int_equal(setenv("no_proxy", "example.org", 1), 0);
    begin(fixture, "/text", (struct blocking_request){});
    assert_int_equal(run(fixture, 100), 200);
    assert_true(url_is_local("https://localhost:5000/v2/"));
    assert_false(url_is_local("https://localhost.example.com/"));
}

/* The rows follow httpproxy of golang.org/x/net, and CURLOPT_NOPROXY where that accepts more. */
static void test_no_proxy__accepts_the_forms_of_go_and_curl(void **)
{
    static const struct {
        const char *list, *url;
        bool is_listed;
    } rows[] = {
        {"*", "https://a.example", true},
        {"b.example, *", "https://a.example", true},
        {"corp.example", "https://A.Corp.Example.", true},
        {"corp.example", "https://corp.example", true},
        {"corp.example", "https://acorp.example", false},
        {".corp.example", "https://corp.example", true},
        {"*.corp.example", "https://a.b.corp.example", true},
        {"*.corp.example", "https://corp.example", false},
        {"a.example:5000", "https://a.example:5000/v2/", true},
        {"a.example:5000", "https://a.example", false},
        {"*.example:443", "https://a.example", true},
        {"x,,y a.example:80", "http://a.example", true},
        {"10.0.0.0/8", "http://10.1.2.3:5000", true},
        {"10.0.0.0/8", "http://11.1.2.3", false},
        {"::/0", "http://a.example", false},
        {"10.1.2.3:5000", "http://10.1.2.3:5000", true},
        {"2.3", "http://10.1.2.3", false},
        {"fd00::1", "http://[fd00:0::1]:5000", true},
        {"[fd00::1]:5000", "http://[fd00::1]:5000", true},
        {"[fd00::1]:5000", "http://[fd00::1]", false},
        {"fd00::/8", "http://[fd00::1]", true},
        {". *. :5000 [ /", "http://a.example:5000", false},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct url_place server;

        assert_true(url_place_read(rows[i].url, &server));
        if (no_proxy_lists(rows[i].list, &server) != rows[i].is_listed) {
            fail_msg("\"%s\" is wrong about %s", rows[i].list, rows[i].url);
        }
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_blocking__keeps_the_connection_and_forgets_the_request),
        TEST(test_blocking__fails_on_a_body_over_the_limit),
        TEST(test_blocking__follows_only_the_redirects_that_are_allowed),
        TEST(test_blocking__uses_no_proxy_for_this_machine),
        cmocka_unit_test(test_no_proxy__accepts_the_forms_of_go_and_curl),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
