#include "base/bytes.h"
#include "base/error.h"
#include "node/core/config.h"
#include "node/core/route.h"
#include "node/core/self.h"
#include "node/http/exchange.h"
#include "node/http/remote_name.h"
#include "node/http/response.h"
#include "node/http/virtual_name.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/machine/catalog.h"
#include "store/catalog/repositories/resolution.h"
#include "store/catalog/shared_view.h"
#include "tests/lib/http_server.h"
#include "tests/lib/virtual_fixture.h"

#include <pthread.h>

/* Which repository a request for a name of the virtual repository "all" gets. */

static struct catalog_fixture fixture;
static struct http_server server;
static struct buffer answer;
static const struct config config;
static const struct self self = {.config = &config};

/* "repository, as the client said it, state". */
static void say(struct exchange *exchange)
{
    static const char *const states[] = {"none", "settled", "open", "unsure", "taken", "closed"};
    struct buffer text;

    buffer_init(&text, 1024);
    buffer_print(&text, BYTES_FMT "," BYTES_FMT ",%s",
                 BYTES_ARG(exchange_parameter(exchange, "name")),
                 BYTES_ARG(exchange_named(exchange)), states[exchange_virtual(exchange)]);
    exchange_answer(exchange, 200, "text/plain", buffer_view(&text));
    buffer_release(&text);
}

static const struct route routes[] = {
    ROUTE(HTTP_GET_, "/v2/{name}/tags/list", ACCESS_PULL, say),
    ROUTE(HTTP_PUT_, "/v2/{name}/manifests/{reference}", ACCESS_PUSH, say),
    ROUTE(HTTP_DELETE_, "/v2/{name}/manifests/{reference}", ACCESS_DELETE, say),
    {},
};

/* The body, or the status of an error. */
static const char *ask(const char *method, const char *target)
{
    struct buffer request;
    const char *body;

    buffer_init(&request, 4096);
    buffer_print(&request, "%s %s HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n\r\n", method,
                 target);
    http_client_talk(&server, buffer_view(&request), &answer);
    buffer_release(&request);
    body = strstr(buffer_string(&answer), "\r\n\r\n");
    assert_non_null(body);
    return strncmp(buffer_string(&answer), "HTTP/1.1 200 ", 13) == 0 ? body + 4
                                                                     : buffer_string(&answer) + 9;
}

static void start(const char *members, const char *push)
{
    remote_fixture_init(&fixture);
    assert_int_equal(put_remote(&fixture, "quay", "{\"upstream\": \"https://quay.test\"}"), OK);
    assert_int_equal(fixture_blob(&fixture, "base/web", "1"), OK);
    assert_int_equal(fixture_blob(&fixture, "apps/shop", "1"), OK);
    assert_int_equal(put_virtual(&fixture, "all", members, NULL, push), OK);
    buffer_init(&answer, 1u << 20);
    server = (struct http_server){.worker = {.catalog = fixture.catalog, .self = &self}};
    http_server_start(&server, routes, NULL, true);
}

static void stop(void)
{
    http_server_stop(&server);
    buffer_release(&answer);
    fixture_release(&fixture);
}

static void test_virtual_name__pulls_reach_the_owner(void **)
{
    static const struct {
        const char *target, *expected;
    } cases[] = {
        {"/v2/all/web/tags/list", "base/web,all/web,settled"},
        {"/v2/all/shop/tags/list", "apps/shop,all/shop,settled"},
        {"/v2/all/nginx/tags/list", "hub/library/nginx,all/nginx,settled"},
        {"/v2/all/a/b/tags/list", "hub/a/b,all/a/b,settled"},
        {"/v2/apps/shop/tags/list", "apps/shop,apps/shop,none"},
        {"/v2/all/tags/list", "all,all,none"},
    };

    start("apps,base,hub", "apps");
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        assert_string_equal(ask("GET", cases[i].target), cases[i].expected);
    }
    stop();
}

static void test_virtual_name__what_two_remotes_may_have_is_open(void **)
{
    start("apps,hub,quay", NULL);
    assert_string_equal(ask("GET", "/v2/all/a/b/tags/list"), "hub/a/b,all/a/b,open");
    assert_int_equal(settle_name(&fixture, "a/b", "quay", true), OK);
    assert_string_equal(ask("GET", "/v2/all/a/b/tags/list"), "quay/a/b,all/a/b,settled");
    assert_int_equal(fixture_blob(&fixture, "apps/c", "1"), OK);
    assert_string_equal(ask("GET", "/v2/all/c/tags/list"), "apps/c,all/c,unsure");
    stop();
}

static void test_virtual_name__pushes_reach_one_member(void **)
{
    start("apps,base,hub", "apps");
    assert_string_equal(ask("PUT", "/v2/all/new/manifests/1"), "apps/new,all/new,settled");
    assert_string_equal(ask("PUT", "/v2/all/shop/manifests/1"), "apps/shop,all/shop,settled");
    assert_int_equal(strncmp(ask("PUT", "/v2/all/web/manifests/1"), "403 ", 4), 0);
    assert_non_null(strstr(buffer_string(&answer), "base/web"));
    assert_string_equal(ask("DELETE", "/v2/all/shop/manifests/1"), "apps/shop,all/shop,settled");
    assert_int_equal(strncmp(ask("DELETE", "/v2/all/web/manifests/1"), "403 ", 4), 0);
    assert_non_null(strstr(buffer_string(&answer), "base/web"));
    assert_int_equal(put_virtual(&fixture, "all", "apps,base,hub", NULL, NULL), OK);
    assert_int_equal(strncmp(ask("PUT", "/v2/all/new/manifests/1"), "403 ", 4), 0);
    stop();
}

static void keep_name(void *data, struct bytes name)
{
    buffer_print(data, BYTES_FMT ",", BYTES_ARG(name));
}

/* A token that is made before the first push has to do for all of it. */
static void test_virtual_name__tokens_name_all_that_may_answer(void **)
{
    static const struct {
        const char *name, *expected;
    } cases[] = {
        {"all/web", "base/web,"},
        {"all/new", "apps/new,hub/library/new,"},
        {"hub/new", "hub/library/new,"},
        {"dev/new", "dev/new,"},
    };
    struct catalog_txn txn;
    struct buffer names;

    start("apps,base,hub", "apps");
    buffer_init(&names, 1024);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        buffer_clear(&names);
        catalog_read(fixture.catalog, &txn);
        name_resolve_each(&txn, text_of(cases[i].name), keep_name, &names);
        catalog_read_end(&txn);
        assert_string_equal(buffer_string(&names), cases[i].expected);
    }
    buffer_release(&names);
    stop();
}

static enum error check_meanings(const struct buffer *list)
{
    struct catalog_txn txn;
    struct reason why;
    enum error error;

    catalog_read(fixture.catalog, &txn);
    error = name_resolutions_check(&txn, buffer_view(list), &why);
    catalog_read_end(&txn);
    return error;
}

static void test_virtual_name__a_write_needs_the_meaning_that_it_began_with(void **)
{
    struct name_resolution resolution = {.repository = "apps/new"};
    struct buffer list;

    start("apps,base", "apps");
    buffer_init(&list, 1024);
    name_resolution_pack(&list, text_of("all/new"), true, &resolution);
    assert_int_equal(check_meanings(&list), OK);
    assert_int_equal(put_virtual(&fixture, "all", "apps,base", NULL, "base"), OK);
    assert_int_equal(check_meanings(&list), ERROR_UNAVAILABLE);
    assert_int_equal(put_virtual(&fixture, "all", "apps,base", NULL, NULL), OK);
    assert_int_equal(check_meanings(&list), ERROR_UNAVAILABLE); /* It takes no pushes. */
    while (--list.size > 0) {
        assert_int_equal(check_meanings(&list), ERROR_INVALID);
    }
    buffer_release(&list);
    stop();
}

static bool has_repository(const char *name)
{
    struct catalog_txn txn;
    bool has;

    catalog_read(fixture.catalog, &txn);
    has = catalog_repository_exists(&txn, text_of(name)) == OK;
    catalog_read_end(&txn);
    return has;
}

static void *push_later(void *data)
{
    *(enum error *)data = fixture_blob(&fixture, "apps/later", "1");
    return NULL;
}

static void test_virtual_name__a_shared_view_does_not_change(void **)
{
    enum error error = ERROR_INVALID;
    pthread_t writer;

    start("apps,base", "apps");
    shared_view_begin(fixture.catalog);
    assert_int_equal(pthread_create(&writer, NULL, push_later, &error), 0);
    assert_int_equal(pthread_join(writer, NULL), 0);
    assert_int_equal(error, OK);
    shared_view_begin(fixture.catalog);
    assert_false(has_repository("apps/later"));
    shared_view_end();
    assert_false(has_repository("apps/later"));
    shared_view_end();
    assert_true(has_repository("apps/later"));
    stop();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_virtual_name__pulls_reach_the_owner),
        cmocka_unit_test(test_virtual_name__a_write_needs_the_meaning_that_it_began_with),
        cmocka_unit_test(test_virtual_name__a_shared_view_does_not_change),
        cmocka_unit_test(test_virtual_name__what_two_remotes_may_have_is_open),
        cmocka_unit_test(test_virtual_name__pushes_reach_one_member),
        cmocka_unit_test(test_virtual_name__tokens_name_all_that_may_answer),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
