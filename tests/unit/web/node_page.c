/* The web page at the root: who gets it, its policy, and what every answer forbids. */

#include "base/bytes.h"
#include "node/core/embedded.h"
#include "node/serve/page/page.h"
#include "tests/lib/http_answer.h"

#include <stdlib.h>
#include <string.h>

#define H "Host: localhost\r\nConnection: close\r\n"

static struct http_server server;

static int set_up(void **)
{
    buffer_init(&answer, 1u << 20);
    http_server_start(&server, routes_page, NULL, true);
    return 0;
}

static int tear_down(void **)
{
    http_server_stop(&server);
    buffer_release(&answer);
    return 0;
}

static void test_policy__allows_the_page_s_own_style_and_script_only(void **)
{
    static const char page[] = "<head><style>a{}</style></head>"
                               "<body><script type=\"module\">x()</script></body>";
    struct buffer policy;

    buffer_init(&policy, 1024);
    policy_write(BYTES_LITERAL(page), &policy);
    assert_string_equal(
        buffer_string(&policy),
        "default-src 'none'; "
        "script-src 'sha256-D6IGS8VMvCoyaR/l0h9tERrBTATY01CoPS7l6xDv0kI='; "
        "style-src 'sha256-X1RutGBrXCt9KkSaXMK7tHftWiRscFHOhxsS8tv8hBk='; "
        "connect-src 'self'; img-src data:; form-action 'none'; base-uri 'none'; "
        "frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'");
    buffer_release(&policy);
}

/* Within the limit that a slow line can take, and whole: nothing that it names is left outside. */
static void test_document__is_one_file(void **)
{
    struct bytes page = embedded_page;

    assert_in_range(embedded_page_gzip.size, 1000, 100000);
    assert_true(bytes_starts_with(page, BYTES_LITERAL("<!doctype html>")));
    assert_null(memmem(page.data, page.size, "<script src", 11));
    assert_null(memmem(page.data, page.size, "rel=\"stylesheet\"", 16));
}

static void test_root__is_the_page_for_browsers(void **)
{
    talk(&server, "GET / HTTP/1.1\r\n" H "Accept: text/html,*/*;q=0.8\r\n\r\n");
    assert_answer("HTTP/1.1 200 ");
    assert_answer("Content-Type: text/html; charset=utf-8\r\n");
    assert_answer("Content-Security-Policy: default-src 'none'; script-src 'sha256-");
    assert_answer("X-Content-Type-Options: nosniff\r\n");
    assert_answer("Vary: Accept, Accept-Encoding\r\n");
    assert_int_equal(occurrences("Content-Security-Policy: "), 1);
    assert_int_equal(occurrences("Content-Encoding: "), 0);
    assert_true(bytes_ends_with(buffer_view(&answer), embedded_page));

    talk(&server, "GET / HTTP/1.1\r\n" H "Accept: text/html\r\nAccept-Encoding: gzip, br\r\n\r\n");
    assert_answer("Content-Encoding: gzip\r\n");
    assert_true(bytes_ends_with(buffer_view(&answer), embedded_page_gzip));
}

static void test_root__need_not_be_sent_again(void **)
{
    char request[512], tag[128];
    const char *at;

    talk(&server, "HEAD / HTTP/1.1\r\n" H "Accept: text/html\r\n\r\n");
    assert_answer("HTTP/1.1 200 ");
    at = strstr(buffer_string(&answer), "ETag: ");
    assert_non_null(at);
    assert_int_equal(sscanf(at, "ETag: %127s", tag), 1);
    snprintf(request, sizeof request,
             "GET / HTTP/1.1\r\n" H "Accept: text/html\r\nIf-None-Match: %s\r\n\r\n", tag);
    talk(&server, request);
    assert_answer("HTTP/1.1 304 ");
    assert_answer("Content-Security-Policy: default-src 'none'; ");
}

static void test_answers__are_never_shown_in_a_frame(void **)
{
    static const char *const requests[] = {
        "GET /nowhere HTTP/1.1\r\n" H "\r\n", "DELETE / HTTP/1.1\r\n" H "\r\n",
        "POST / HTTP/1.1\r\n" H "Origin: https://evil.example\r\nContent-Length: 0\r\n\r\n",
        "GET / HTTP/1.1\r\nHost : broken\r\n\r\n"};

    for (size_t i = 0; i < sizeof requests / sizeof requests[0]; i++) {
        talk(&server, requests[i]);
        assert_answer("HTTP/1.1 40");
        assert_answer("Content-Security-Policy: frame-ancestors 'none'\r\n");
        assert_answer("X-Content-Type-Options: nosniff\r\n");
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_policy__allows_the_page_s_own_style_and_script_only),
        cmocka_unit_test(test_document__is_one_file),
        cmocka_unit_test(test_root__is_the_page_for_browsers),
        cmocka_unit_test(test_root__need_not_be_sent_again),
        cmocka_unit_test(test_answers__are_never_shown_in_a_frame),
    };

    return cmocka_run_group_tests(tests, set_up, tear_down);
}
