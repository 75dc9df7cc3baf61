#include "base/bytes.h"
#include "base/error.h"
#include "node/core/config.h"
#include "node/core/route.h"
#include "node/core/self.h"
#include "node/http/exchange.h"
#include "node/http/remote_name.h"
#include "node/http/response.h"
#include "store/catalog/content/renames.h"
#include "store/catalog/machine/catalog.h"
#include "store/catalog/replay.h"
#include "tests/lib/http_server.h"
#include "tests/lib/remote_fixture.h"

/* What clients call the repositories of remotes, and what the routes get. The remote hub serves
 * docker.io. */

static struct catalog_fixture fixture;
static struct http_server server;
static struct buffer answer;
static const struct config config;
static const struct self self = {.config = &config};

/* "whole name, as the client said it, state, rest of a link". */
static void say(struct exchange *exchange)
{
    static const char *const states[] = {"none", "open", "closed"};
    struct buffer text;

    buffer_init(&text, 1024);
    buffer_print(&text, BYTES_FMT "," BYTES_FMT ",%s,",
                 BYTES_ARG(exchange_parameter(exchange, "name")),
                 BYTES_ARG(exchange_named(exchange)), states[exchange_remote(exchange)]);
    exchange_append_ns(exchange, &text);
    exchange_answer(exchange, 200, "text/plain", buffer_view(&text));
    buffer_release(&text);
}

static const struct route routes[] = {
    ROUTE(HTTP_GET_, "/v2/{name}/tags/list", ACCESS_PULL, say),
    ROUTE(HTTP_PUT_, "/v2/{name}/manifests/{reference}", ACCESS_PUSH, say),
    ROUTE(HTTP_GET_, "/mirror/v2/{name}/tags/list", ACCESS_PULL, say),
    ROUTE(HTTP_GET_, "/mirror/{remote}/v2/{name}/tags/list", ACCESS_PULL, say),
    {},
};

/* The body, or the status of an error. */
static const char *ask(const char *method, const char *target, const char *headers)
{
    struct buffer request;
    const char *body;

    buffer_init(&request, 4096);
    buffer_print(&request, "%s %s HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n%s\r\n",
                 method, target, headers);
    http_client_talk(&server, buffer_view(&request), &answer);
    buffer_release(&request);
    body = strstr(buffer_string(&answer), "\r\n\r\n");
    assert_non_null(body);
    return strncmp(buffer_string(&answer), "HTTP/1.1 200 ", 13) == 0 ? body + 4
                                                                     : buffer_string(&answer) + 9;
}

static void start(bool is_open)
{
    remote_fixture_init(&fixture);
    assert_int_equal(
        put_remote(&fixture, "shut", "{\"upstream\": \"https://shut.test\", \"direct\": false}"),
        OK);
    buffer_init(&answer, 1u << 20);
    server = (struct http_server){.worker = {.catalog = fixture.catalog, .self = &self}};
    http_server_start(&server, routes, NULL, is_open);
}

static void stop(void)
{
    http_server_stop(&server);
    buffer_release(&answer);
    fixture_release(&fixture);
}

static void test_remote_name__routes_get_the_whole_one(void **)
{
    static const struct {
        const char *target, *expected;
    } cases[] = {
        {"/v2/hub/library/nginx/tags/list", "hub/library/nginx,hub/library/nginx,open,"},
        {"/v2/hub/nginx/tags/list", "hub/library/nginx,hub/nginx,open,"},
        {"/v2/hub/nginx/tags/list?ns=quay.io", "hub/library/nginx,hub/nginx,open,"},
        {"/v2/hub/tags/list", "hub,hub,none,"},
        {"/v2/shut/nginx/tags/list", "shut/nginx,shut/nginx,closed,"},
        {"/v2/dev/nginx/tags/list", "dev/nginx,dev/nginx,none,"},
        {"/mirror/v2/library/nginx/tags/list?ns=docker.io",
         "hub/library/nginx,library/nginx,open,&ns=docker.io"},
        {"/mirror/v2/nginx/tags/list?ns=index.docker.io",
         "hub/library/nginx,nginx,open,&ns=index.docker.io"},
        {"/mirror/hub/v2/library/nginx/tags/list", "hub/library/nginx,library/nginx,open,"},
        {"/mirror/hub/v2/grafana/loki/tags/list?ns=quay.io", "hub/grafana/loki,grafana/loki,open,"},
    };

    start(true);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        assert_string_equal(ask("GET", cases[i].target, ""), cases[i].expected);
    }
    stop();
}

static void test_remote_name__unknown_mirrors_are_not_found(void **)
{
    static const char *const targets[] = {
        "/mirror/v2/library/nginx/tags/list",
        "/mirror/v2/library/nginx/tags/list?ns=",
        "/mirror/v2/library/nginx/tags/list?ns=quay.io",
        "/mirror/nobody/v2/library/nginx/tags/list?ns=docker.io",
        "/mirror/v2/library/nginx/tags?ns=docker.io",
    };

    start(true);
    for (size_t i = 0; i < sizeof targets / sizeof targets[0]; i++) {
        assert_int_equal(strncmp(ask("GET", targets[i], ""), "404 ", 4), 0);
    }
    stop();
}

static void test_remote_name__settings_count_at_once(void **)
{
    start(true);
    assert_string_equal(ask("GET", "/mirror/v2/a/b/tags/list?ns=docker.io", ""),
                        "hub/a/b,a/b,open,&ns=docker.io");
    assert_int_equal(put_remote(&fixture, "hub",
                                "{\"upstream\": \"https://registry.test\", \"serves\": "
                                "[\"quay.io\"], \"direct\": false}"),
                     OK);
    assert_int_equal(strncmp(ask("GET", "/mirror/v2/a/b/tags/list?ns=docker.io", ""), "404 ", 4),
                     0);
    assert_string_equal(ask("GET", "/mirror/v2/a/tags/list?ns=quay.io", ""),
                        "hub/a,a,closed,&ns=quay.io");
    stop();
}

static void test_remote_name__nobody_writes(void **)
{
    start(true);
    assert_int_equal(strncmp(ask("PUT", "/v2/hub/nginx/manifests/1", ""), "403 ", 4), 0);
    assert_non_null(strstr(buffer_string(&answer), "remote hub"));
    assert_string_equal(ask("PUT", "/v2/dev/nginx/manifests/1", ""), "dev/nginx,dev/nginx,none,");
    assert_int_equal(strncmp(ask("PUT", "/mirror/hub/v2/nginx/manifests/1", ""), "404 ", 4), 0);
    stop();
}

static void test_remote_name__an_old_name_leads_to_the_new_one(void **)
{
    struct buffer command;
    struct command_id id;

    start(true);
    fixture_set_level(&fixture, LEVEL_6);
    (void)fixture_image(&fixture, "dev/old", "one", "1");
    command = fixture_command();
    id = fixture_id(&fixture);
    command_repository_rename(&command, &id, text_of("admin"), text_of("dev/old"),
                              text_of("dev/new"), 3600000, NULL);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    assert_string_equal(ask("GET", "/v2/dev/old/tags/list", ""), "dev/new,dev/old,none,");
    assert_non_null(strstr(buffer_string(&answer), "Warning: 299 - \"dev/old has a new name: use "
                                                   "dev/new"));
    assert_string_equal(ask("PUT", "/v2/dev/old/manifests/1", ""), "dev/new,dev/old,none,");
    assert_string_equal(ask("GET", "/v2/dev/new/tags/list", ""), "dev/new,dev/new,none,");
    assert_null(strstr(buffer_string(&answer), "Warning"));
    stop();
}

/* Docker would answer a challenge with its login at Docker Hub. */
static void test_remote_name__a_mirror_asks_for_no_login(void **)
{
    static const char *const logins[] = {"", "Authorization: Basic c29tZTpib2R5\r\n",
                                         "Authorization: Bearer abc\r\n"};

    start(false);
    for (size_t i = 0; i < sizeof logins / sizeof logins[0]; i++) {
        assert_int_equal(
            strncmp(ask("GET", "/mirror/v2/a/b/tags/list?ns=docker.io", logins[i]), "403 ", 4), 0);
        assert_null(strstr(buffer_string(&answer), "WWW-Authenticate"));
        assert_non_null(strstr(buffer_string(&answer), "pull:hub/**"));
    }
    assert_int_equal(strncmp(ask("GET", "/v2/hub/a/b/tags/list", ""), "401 ", 4), 0);
    stop();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_remote_name__routes_get_the_whole_one),
        cmocka_unit_test(test_remote_name__unknown_mirrors_are_not_found),
        cmocka_unit_test(test_remote_name__settings_count_at_once),
        cmocka_unit_test(test_remote_name__nobody_writes),
        cmocka_unit_test(test_remote_name__an_old_name_leads_to_the_new_one),
        cmocka_unit_test(test_remote_name__a_mirror_asks_for_no_login),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
