/* Lists of repositories: the proof of the login, the APIs of products, and their pages. */

#include "base/json.h"
#include "node/remotes/upstream/api_page.h"
#include "tests/lib/upstream_fixture.h"

#define NAMES(list) "{\"repositories\":[" list "]}"
#define TOKEN       "{\"token\":\"t\"}"
#define BASIC       "401 Unauthorized\r\nWWW-Authenticate: Basic realm=\"x\""
#define OWN         "Authorization: Basic bWU6c2VjcmV0"
#define SERVE(...)                                                                                 \
    fixture->registry.replies = (const struct small_reply[])                                       \
    {                                                                                              \
        __VA_ARGS__,                                                                               \
        {                                                                                          \
        }                                                                                          \
    }

/* Gives the remote a login. Returns the status of a challenge that names this token service. */
static const char *log_in(struct fixture *fixture, const struct small_server *server,
                          const char *path, const char *service)
{
    write_login(fixture, "me:secret", 0600);
    set_remote(fixture, ",\"credentials\":\"login\"");
    snprintf(fixture->text[0], TEXT_MAX,
             "401 Unauthorized\r\nWWW-Authenticate: Bearer realm=\"http://127.0.0.1:%u%s\","
             "service=\"%s\"",
             server->port, path, service);
    return fixture->text[0];
}

/* wanted: the list as JSON; after an error, a part of the reason. */
static void check_list(struct fixture *fixture, const char *below, enum error error,
                       const char *wanted)
{
    const struct upstream_ask ask = {.kind = UPSTREAM_REPOSITORIES, .repository = below};
    struct asked asked;

    ask_all(fixture, &asked, &ask);
    json_write(&asked.content, asked.list);
    if (asked.error != error || (error != OK && strstr(asked.why.text, wanted) == NULL)) {
        fail_msg("%s: %s", error_name(asked.error), asked.why.text);
    }
    if (error == OK) {
        assert_string_equal(buffer_string(&asked.content), wanted);
    }
    forget(&asked);
}

/* --- the login -------------------------------------------------------------------------------- */

/* Like Quay. */
static void test_login__goes_to_a_catalog_that_does_not_ask_for_it(void **state)
{
    struct fixture *fixture = *state;
    const char *challenge = log_in(fixture, &fixture->registry, "/token", "quay");

    SERVE({"GET /token", "scope=", "400 Bad Request", NULL, 0},
          {"GET /token", OWN, "200 OK", TOKEN, 0},
          {"GET /v2/_catalog", "Bearer t", "200 OK", NAMES("\"private\",\"public\""), 0},
          {"GET /v2/_catalog", NULL, "200 OK", NAMES("\"public\""), 0},
          {"GET /v2/ ", "Bearer t", "200 OK", NULL, 0}, {"GET /v2/ ", NULL, challenge, NULL, 0});
    check_list(fixture, "", OK, "[\"private\",\"public\"]");
}

static void test_login__goes_to_a_registry_that_never_asks_for_it(void **state)
{
    struct fixture *fixture = *state;

    (void)log_in(fixture, &fixture->registry, "", "");
    SERVE({"GET /v2/_catalog", OWN, "200 OK", NAMES("\"private\""), 0},
          {"GET /v2/_catalog", NULL, "200 OK", NAMES("\"public\""), 0},
          {"GET /v2/ ", NULL, "200 OK", NULL, 0});
    check_list(fixture, "", OK, "[\"private\"]");
}

/* Harbor's API lists the public repositories for a login that it does not accept. */
static void test_login__a_refused_one_gets_no_public_list(void **state)
{
    static const struct {
        const char *token, *ping, *user, *why;
        enum error error;
    } rows[] = {
        {"401 Unauthorized", "200 OK", "200 OK", "token service refuses", ERROR_UNAUTHORIZED},
        {"200 OK", "401 Unauthorized", "200 OK", "refuses the remote's login", ERROR_UNSUPPORTED},
        {"200 OK", "200 OK", "401 Unauthorized", "only public", ERROR_UNAUTHORIZED},
        {"200 OK", "200 OK", "412 A Robot", "[\"a/b\"]", OK},
    };
    struct fixture *fixture = *state;

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const char *challenge = log_in(fixture, &fixture->registry, "/token", "harbor");

        SERVE({"GET /token", NULL, rows[i].token, TOKEN, 0},
              {"GET /v2/_catalog", NULL, BASIC, NULL, 0},
              {"GET /api/v2.0/repositories", NULL, "200 OK", "[{\"name\":\"a/b\"}]", 0},
              {"GET /api/v2.0/users/current", NULL, rows[i].user, NULL, 0},
              {"GET /v2/ ", "Authorization", rows[i].ping, NULL, 0},
              {"GET /v2/ ", NULL, challenge, NULL, 0});
        check_list(fixture, "", rows[i].error, rows[i].why);
    }
}

/* Nexus locks an account after three. */
static void test_login__a_wrong_password_is_sent_once(void **state)
{
    struct fixture *fixture = *state;

    (void)log_in(fixture, &fixture->registry, "", "");
    SERVE({"GET /", NULL, BASIC, NULL, 0});
    check_list(fixture, "", ERROR_UNAUTHORIZED, "refuses the remote's login");
    assert_int_equal(count(&fixture->registry, " as "), 1);
}

static void test_login__a_token_for_everybody_proves_nothing(void **state)
{
    struct fixture *fixture = *state;
    const char *challenge = log_in(fixture, &fixture->other, "/jwt/auth", "");

    fixture->other.replies =
        (const struct small_reply[]){{"GET /jwt/auth", NULL, "200 OK", TOKEN, 0}, {}};
    SERVE({"GET /v2/", "Bearer t", "200 OK", NAMES("\"public\""), 0},
          {"GET /v2/", NULL, challenge, NULL, 0});
    check_list(fixture, "", ERROR_UNAUTHORIZED, "auth_hosts");
    assert_int_equal(count(&fixture->other, " as "), 0);
}

/* --- APIs ------------------------------------------------------------------------------------- */

static void test_catalog__of_the_size_that_the_registry_allows(void **state)
{
    struct fixture *fixture = *state;

    SERVE({"GET /v2/_catalog?n=1000", NULL, "400 Bad Request", NULL, 0},
          {"GET /v2/_catalog ", NULL, "200 OK", NAMES("\"a\",\"a/b\",\"ab\""), 0});
    check_list(fixture, "a", OK, "[\"a\",\"a/b\"]");
}

static void test_catalog__half_a_list_is_none(void **state)
{
    struct fixture *fixture = *state;

    SERVE({"GET /v2/_catalog?n", NULL, "200 OK\r\nLink: <?last=a>; rel=next", NAMES("\"a\""), 0},
          {"GET /api/v2.0/repositories", NULL, "200 OK", "[{\"name\":\"a\"}]", 0});
    check_list(fixture, "", ERROR_UNAVAILABLE, "404");
    SERVE({"GET /artifactory/api/repositories", NULL, "200 OK", "[{\"key\":\"a\"},{\"key\":\"b\"}]",
           0},
          {"GET /artifactory/api/docker/a/", NULL, "403 Forbidden", NULL, 0},
          {"GET /artifactory/api/docker/b/", NULL, "200 OK", NAMES("\"c\""), 0});
    check_list(fixture, "", ERROR_UNAUTHORIZED, "Artifactory");
    check_list(fixture, "b", OK, "[\"b/c\"]");
}

static void test_ghcr__only_the_part_of_one_owner(void **state)
{
    struct fixture *fixture = *state;
    const char *challenge = log_in(fixture, &fixture->registry, "/token", "ghcr.io");

    SERVE({"GET /token", NULL, "200 OK", TOKEN, 0},
          {"GET /v2/_catalog?n=1000&last=b%2F", NULL, "200 OK\r\nLink: <?last=c>; rel=next",
           NAMES("\"b/a\",\"bb/a\""), 0},
          {"GET /v2/_catalog?last=c", NULL, "200 OK\r\nLink: <?last=d>; rel=next", NAMES("\"c/a\""),
           0},
          {"GET /v2/ ", "Bearer t", "200 OK", NULL, 0}, {"GET /v2/ ", NULL, challenge, NULL, 0});
    check_list(fixture, "b", OK, "[\"b/a\"]");
    check_list(fixture, "", ERROR_UNSUPPORTED, "one owner");
    assert_int_equal(count(&fixture->registry, "_catalog"), 2);
}

static void test_gitlab__by_projects_of_which_some_have_no_registry(void **state)
{
    struct fixture *fixture = *state;
    const char *challenge = log_in(fixture, &fixture->registry, "/jwt/auth", "");

    SERVE({"GET /jwt/auth", NULL, "200 OK", TOKEN, 0},
          {"GET /api/v4/projects?", "Bearer secret", "200 OK",
           "[{\"path_with_namespace\":\"Me/A\"},{\"path_with_namespace\":\"Me/B\"},"
           "{\"path_with_namespace\":\"you/c\"}]",
           0},
          {"GET /api/v4/projects/Me%2FA/", "Bearer secret", "200 OK", "[{\"path\":\"me/a/x\"}]", 0},
          {"GET /api/v4/projects/Me%2FB/", NULL, "403 Forbidden", NULL, 0},
          {"GET /v2/ ", "Bearer t", "200 OK", NULL, 0}, {"GET /v2/", NULL, challenge, NULL, 0});
    check_list(fixture, "me", OK, "[\"me/a/x\"]");
    assert_int_equal(count(&fixture->registry, "you"), 0);
}

static void test_cancel__ends_the_request_for_a_page(void **state)
{
    struct fixture *fixture = *state;
    struct asked asked;

    SERVE({"GET /v2/_catalog", NULL, NULL, NULL, 0});
    start_ask(fixture, &asked,
              &(struct upstream_ask){.kind = UPSTREAM_REPOSITORIES, .repository = ""});
    while (count(&fixture->registry, "_catalog") == 0) {
        run(fixture, &asked.is_done, 1);
        assert_false(asked.is_done);
    }
    upstream_cancel(&asked.request);
    forget(&asked);
}

/* --- pages ------------------------------------------------------------------------------------ */

static void test_page__all_forms(void **)
{
    static const struct {
        struct page_form form;
        const char *query, *link, *body;
        int n; /* -1: it has another form. */
        const char *next;
    } rows[] = {
        {{.member = "m"}, "", "", "{\"m\":[1,2]}", 2, ""},
        {{.member = "m"}, "", "", "{\"m\":null}", 0, ""},
        {{.member = "m"}, "", "", "{\"errors\":[]}", -1, ""},
        {{.member = "m"}, "", "", "<html>", -1, ""},
        {{.member = "m"}, "?a", "http://other/l?b", "{\"m\":[1]}", 1, "http://h/l?b"},
        {{.member = "m"}, "?a", "/l?a", "{\"m\":[1]}", -1, ""},
        {{.member = "m", .cursor = "c"},
         "?c=1&d",
         "",
         "{\"m\":[],\"c\":\"=&\"}",
         0,
         "http://h/l?d&c=%3D%26"},
        {{.full = 2}, "", "", "null\n", 0, ""},
        {{.full = 2}, "", "", "", -1, ""},
        {{.full = 2}, "", "", "[1]", 1, ""},
        {{.full = 2}, "?page_size=2", "", "[1,2]", 2, "http://h/l?page_size=2&page=2"},
        {{.is_single = true}, "", "/l?b", "{}", 1, ""},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct buffer next;
        json_t *items;
        char url[64];
        enum error error;

        snprintf(url, sizeof url, "http://h/l%s", rows[i].query);
        buffer_init(&next, 256);
        error = api_page_read(&rows[i].form, url, bytes_of_string(rows[i].link),
                              bytes_of_string(rows[i].body), &items, &next);
        assert_int_equal(error == OK ? (int)json_array_size(items) : -1, rows[i].n);
        assert_string_equal(buffer_string(&next), rows[i].next);
        json_decref(items);
        buffer_release(&next);
    }
}

/* Wherever the number stands, it counts up, and the other parameters stay. */
static void test_page__numbers_count_up(void **)
{
    char url[64] = "http://h/l?a=page&page=1&xpage=7", wanted[64];

    for (unsigned n = 2; n < 1200; n++) {
        struct buffer next;
        json_t *items;

        buffer_init(&next, sizeof url - 1);
        assert_int_equal(api_page_read(&(struct page_form){.full = 1}, url, BYTES_NONE,
                                       BYTES_LITERAL("[0]"), &items, &next),
                         OK);
        snprintf(wanted, sizeof wanted, "http://h/l?a=page&xpage=7&page=%u", n);
        assert_string_equal(buffer_string(&next), wanted);
        memcpy(url, wanted, sizeof url);
        json_decref(items);
        buffer_release(&next);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(test_login__goes_to_a_catalog_that_does_not_ask_for_it),
        CASE(test_login__goes_to_a_registry_that_never_asks_for_it),
        CASE(test_login__a_refused_one_gets_no_public_list),
        CASE(test_login__a_wrong_password_is_sent_once),
        CASE(test_login__a_token_for_everybody_proves_nothing),
        CASE(test_catalog__of_the_size_that_the_registry_allows),
        CASE(test_catalog__half_a_list_is_none),
        CASE(test_ghcr__only_the_part_of_one_owner),
        CASE(test_gitlab__by_projects_of_which_some_have_no_registry),
        CASE(test_cancel__ends_the_request_for_a_page),
        cmocka_unit_test(test_page__all_forms),
        cmocka_unit_test(test_page__numbers_count_up),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
