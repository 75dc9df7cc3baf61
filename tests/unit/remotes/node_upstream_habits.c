/* Requests to registries: their ways to say "not there", to limit, to page and to challenge. */

#include "node/remotes/upstream/challenge.h"
#include "node/remotes/upstream/location.h"
#include "node/remotes/upstream/tag_page.h"
#include "tests/lib/upstream_fixture.h"

#define REPLIES(...) ((const struct small_reply[]){__VA_ARGS__, {}})
#define CODE(code)   "{\"errors\":[{\"code\":\"" code "\",\"message\":\"its reason\"}]}"
#define LOGIN        ",\"credentials\":\"login\""
#define TOKEN        "{\"token\":\"t\"}"

/* Copies the rows, of which there may be four. */
static void set_replies(struct fixture *fixture, struct small_server *server,
                        const struct small_reply *replies)
{
    struct small_reply *rows = fixture->rows[server == &fixture->other];
    size_t n = 0;

    do {
        rows[n] = replies[n];
    } while (replies[n++].request != NULL);
    server->replies = rows;
}

/* The status of a challenge that names the other server as the token service. */
static const char *challenge(struct fixture *fixture, size_t i, const char *more)
{
    snprintf(fixture->text[i], TEXT_MAX,
             "401 Unauthorized\r\nWWW-Authenticate: Bearer realm=\"http://127.0.0.1:%u/token\"%s",
             fixture->other.port, more);
    return fixture->text[i];
}

/* A new remote, whose token service may get the login. */
static void set_trusting_remote(struct fixture *fixture, const char *more)
{
    char settings[256];

    write_login(fixture, "me:secret", 0600);
    snprintf(settings, sizeof settings, ",\"auth_hosts\":[\"127.0.0.1:%u\"]%s", fixture->other.port,
             more);
    set_remote(fixture, settings);
}

/* Ask for the tags of "app"; returns their number, or -1 after an error. */
static int count_tags(struct fixture *fixture, struct asked *asked)
{
    int n;

    ask_all(fixture, asked, &(struct upstream_ask){.kind = UPSTREAM_TAGS, .repository = "app"});
    n = asked->error == OK ? (int)json_array_size(asked->list) : -1;
    forget(asked);
    return n;
}

/* --- not there -------------------------------------------------------------------------------- */

static void test_not_there__at_the_token_service(void **state)
{
    static const struct {
        const char *settings, *status, *body;
        enum error error;
    } rows[] = {
        {"", "403 Forbidden", CODE("DENIED"), ERROR_NOT_FOUND},
        {",\"preset\":\"ghcr\"", "401 Unauthorized", CODE("UNAUTHORIZED"), ERROR_NOT_FOUND},
        {LOGIN, "400 Bad Request", CODE("NAME_INVALID"), ERROR_NOT_FOUND},
        {LOGIN, "404 Not Found", CODE("NAME_UNKNOWN"), ERROR_NOT_FOUND},
        /* A private registry, a firewall, a wrong password, a wrong URL. */
        {"", "401 Unauthorized", CODE("UNAUTHORIZED"), ERROR_UNAUTHORIZED},
        {",\"preset\":\"ghcr\"", "403 Forbidden", "<html>Blocked</html>", ERROR_UNAUTHORIZED},
        {LOGIN ",\"preset\":\"ghcr\"", "403 Forbidden", CODE("DENIED"), ERROR_UNAUTHORIZED},
        {"", "404 Not Found", "404 page not found", ERROR_UNAVAILABLE},
    };
    struct fixture *fixture = *state;

    set_replies(fixture, &fixture->registry,
                REPLIES({"", NULL, challenge(fixture, 0, ""), NULL, 0}));
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        set_replies(fixture, &fixture->other, REPLIES({"", NULL, rows[i].status, rows[i].body, 0}));
        set_trusting_remote(fixture, rows[i].settings);
        assert_int_equal(ask_for(fixture, UPSTREAM_TAG, "1", ""), rows[i].error);
    }
}

static void test_not_there__only_with_a_login_that_is_good(void **state)
{
    static const char refused[] = "401 Unauthorized", good[] = "200 OK";
    static const struct {
        const char *settings, *more; /* more: of the challenge to the token. */
        const char *without, *with;  /* The answers for "/v2/". */
        enum error error;
    } rows[] = {
        {LOGIN, ",error=\"insufficient_scope\"", refused, refused, ERROR_NOT_FOUND},
        {LOGIN, "", refused, good, ERROR_NOT_FOUND},
        {LOGIN, "", refused, refused, ERROR_UNAUTHORIZED},
        {LOGIN, "", good, good, ERROR_UNAUTHORIZED},
        {LOGIN, "", refused, "502 Bad Gateway", ERROR_UNAUTHORIZED},
        {LOGIN, ",error=\"invalid_token\"", refused, good, ERROR_UNAUTHORIZED},
        {"", ",error=\"invalid_token\"", refused, good, ERROR_UNAUTHORIZED},
        {LOGIN ",\"preset\":\"acr\"", ",error=\"insufficient_scope\"", refused, good,
         ERROR_UNAUTHORIZED},
        {LOGIN, ",error=\"insufficient_scope\",scope=\"repository:app:metadata_read\"", refused,
         good, ERROR_UNAUTHORIZED},
    };
    struct fixture *fixture = *state;

    set_replies(fixture, &fixture->other, REPLIES({"", NULL, good, TOKEN, 0}));
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        set_replies(fixture, &fixture->registry,
                    REPLIES({"GET /v2/ ", "Bearer t", rows[i].with, NULL, 0},
                            {"GET /v2/ ", NULL, rows[i].without, NULL, 0},
                            {"", "Bearer t", challenge(fixture, 1, rows[i].more), NULL, 0},
                            {"", NULL, challenge(fixture, 0, ""), NULL, 0}));
        set_trusting_remote(fixture, rows[i].settings);
        assert_int_equal(ask_for(fixture, UPSTREAM_TAG, "1", ""), rows[i].error);
    }
}

static void test_token_service__redirects_take_the_login_only_to_named_hosts(void **state)
{
    struct fixture *fixture = *state;

    set_replies(fixture, &fixture->registry,
                REPLIES({"", "Bearer t", "200 OK", MANIFEST, 0},
                        {"", NULL, challenge(fixture, 0, ""), NULL, 0}));
    set_replies(
        fixture, &fixture->other,
        REPLIES({"GET /new", "Basic", "200 OK", TOKEN, 0}, {"", NULL, fixture->text[1], NULL, 0}));
    snprintf(fixture->text[1], TEXT_MAX, "308 Moved\r\nLocation: /new");
    set_trusting_remote(fixture, LOGIN);
    assert_int_equal(ask_for(fixture, UPSTREAM_MANIFEST, "1", MANIFEST), OK);

    snprintf(fixture->text[1], TEXT_MAX, "308 Moved\r\nLocation: /token");
    set_trusting_remote(fixture, LOGIN);
    assert_int_equal(ask_for(fixture, UPSTREAM_MANIFEST, "1", ""), ERROR_UNAVAILABLE);

    snprintf(fixture->text[1], TEXT_MAX, "308 Moved\r\nLocation: http://localhost:%u/new",
             fixture->other.port);
    set_trusting_remote(fixture, LOGIN);
    assert_int_equal(ask_for(fixture, UPSTREAM_MANIFEST, "1", ""), ERROR_DENIED);
    assert_int_equal(count(&fixture->other, "GET /new"), 1);
}

static void test_refusal__head_has_no_reason_and_get_has(void **state)
{
    struct fixture *fixture = *state;
    struct asked asked;

    set_replies(fixture, &fixture->registry,
                REPLIES({"", NULL, "412 Precondition Failed", CODE("POLICY"), 0}));
    ask_all(fixture, &asked, &(struct upstream_ask){UPSTREAM_TAG, "app", "1", 0, 0, false});
    assert_int_equal(asked.error, ERROR_DENIED);
    assert_string_equal(asked.why.text, "hub: the upstream refuses it (412): POLICY: its reason");
    forget(&asked);
    set_replies(fixture, &fixture->registry,
                REPLIES({"", NULL, "400 Bad Request", CODE("NAME_INVALID"), 0}));
    assert_int_equal(ask_for(fixture, UPSTREAM_TAG, "1", ""), ERROR_NOT_FOUND);
}

static void test_referrers__one_digest_says_nothing_about_others(void **state)
{
    static const struct small_reply rows[] = {
        {"", NULL, "400 Bad Request", CODE("MANIFEST_INVALID"), 0},
        {"", NULL, "404 Not Found", CODE("NOT_FOUND"), 0},
        {"", NULL, "404 Not Found", NULL, 0},
        {"", NULL, "200 OK", "{\"manifests\":[]}", 0},
        {"", NULL, "404 Not Found", "404 page not found", 0}, /* Now the API is known. */
        {"", NULL, "200 OK", "{\"manifests\":[]}", 0}};
    struct fixture *fixture = *state;
    char digest[DIGEST_TEXT_MAX];

    format_digest_of(MANIFEST, digest);
    for (unsigned i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        set_replies(fixture, &fixture->registry,
                    REPLIES({"GET /v2/app/referrers/", NULL, rows[i].status, rows[i].body, 0}));
        assert_int_equal(ask_for(fixture, UPSTREAM_REFERRERS, digest, ""), OK);
        assert_int_equal(count(&fixture->registry, "/referrers/"), i + 1);
    }
}

/* --- scopes and limits ------------------------------------------------------------------------ */

static void test_scope__what_the_challenge_names_is_added(void **state)
{
    struct fixture *fixture = *state;
    struct asked asked;

    set_replies(fixture, &fixture->other,
                REPLIES({"", "metadata_read", "200 OK", "{\"token\":\"wide\"}", 0},
                        {"", NULL, "200 OK", TOKEN, 0}));
    set_replies(fixture, &fixture->registry,
                REPLIES({"GET /v2/app/tags", "Bearer wide", "200 OK", "{\"tags\":[\"a\"]}", 0},
                        {"GET /v2/app/tags", NULL,
                         challenge(fixture, 1, ",scope=\"repository:app:metadata_read\""), NULL, 0},
                        {"", "Bearer ", "200 OK", MANIFEST, 0},
                        {"", NULL, challenge(fixture, 0, ""), NULL, 0}));
    assert_int_equal(ask_for(fixture, UPSTREAM_MANIFEST, "1", MANIFEST), OK);
    assert_int_equal(count_tags(fixture, &asked), 1);
    assert_int_equal(ask_for(fixture, UPSTREAM_MANIFEST, "1", MANIFEST), OK);
    check_log(&fixture->other, "GET /token?scope=repository%3aapp%3apull\n"
                               "GET /token?scope=repository%3aapp%3apull%2cmetadata_read\n");
}

static void test_scope__never_one_that_writes(void **)
{
    static const char *const rows[][2] = {
        {"Bearer scope=\"repository:a/b:push,pull,*,delete\"", "repository:a/b:pull"},
        {"Bearer scope=\"registry:catalog:* repository:a:metadata_write,metadata_read\"",
         "repository:a:pull,metadata_read"},
        {"Bearer scope=\"repository:a\"", ""},
        {"Basic scope=\"repository:a:pull\"", ""}};

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct challenge found = {};

        challenge_read(bytes_of_string(rows[i][0]), &found);
        assert_string_equal(found.scope, rows[i][1]);
    }
}

/* Run until the registry has had a request with this text. */
static void run_until_asked(struct fixture *fixture, struct asked *asked, const char *text)
{
    while (!asked->is_done && count(&fixture->registry, text) == 0) {
        (void)uv_run(&fixture->worker.loop, UV_RUN_ONCE);
    }
}

static void test_limit__a_list_goes_on_at_its_page(void **state)
{
    struct fixture *fixture = *state;
    struct asked asked;

    set_replies(
        fixture, &fixture->registry,
        REPLIES({"", "last=a", "429 Too Many Requests", NULL, 0},
                {"", NULL, "200 OK\r\nLink: <?last=a>; rel=next", "{\"tags\":[\"a\"]}", 0}));
    start_ask(fixture, &asked, &(struct upstream_ask){.kind = UPSTREAM_TAGS, .repository = "app"});
    run_until_asked(fixture, &asked, "last=a");
    set_replies(fixture, &fixture->registry,
                REPLIES({"", "last=a", "200 OK", "{\"tags\":[\"b\"]}", 0}));
    run(fixture, &asked.is_done, WAIT_MS);
    assert_int_equal(asked.error, OK);
    assert_int_equal(json_array_size(asked.list), 2);
    forget(&asked);
}

static void test_limit__short_pauses_then_a_long_one(void **state)
{
    struct fixture *fixture = *state;
    struct asked asked;

    set_replies(fixture, &fixture->registry, REPLIES({"", NULL, "429 Too Many Requests", NULL, 0}));
    do { /* A slow machine may use up the patience of a request before that. */
        assert_int_equal(count_tags(fixture, &asked), -1);
        assert_int_equal(asked.error, ERROR_BUSY);
    } while (asked.request.answer.retry_ms < 1000);
    assert_int_equal(asked.request.answer.retry_ms, 60000);
    assert_int_equal(count(&fixture->registry, "GET "), 4);
}

/* --- pages ------------------------------------------------------------------------------------ */

/* {"tags":["0","1",...]} */
static void write_tags(struct buffer *out, unsigned n)
{
    buffer_init(out, (size_t)16 * 1024 * 1024);
    for (unsigned i = 0; i < n; i++) {
        buffer_print(out, "%s\"%u\"", i == 0 ? "{\"tags\":[" : ",", i);
    }
    buffer_append_string(out, "]}");
}

static void test_pages__a_missing_one_is_no_unknown_repository(void **state)
{
    struct fixture *fixture = *state;
    struct asked asked;

    set_replies(
        fixture, &fixture->registry,
        REPLIES({"", "n=1000", "200 OK\r\nLink: <?last=a>; rel=next", "{\"tags\":[\"a\"]}", 0}));
    assert_int_equal(count_tags(fixture, &asked), -1);
    assert_int_equal(asked.error, ERROR_UNAVAILABLE);
    assert_int_equal(count(&fixture->registry, "n=1000"), 5);
}

static void test_pages__of_the_size_that_the_registry_allows(void **state)
{
    struct fixture *fixture = *state;
    struct asked asked;

    set_replies(fixture, &fixture->registry,
                REPLIES({"", "n=1000", "400 Bad Request", CODE("PAGINATION_NUMBER_INVALID"), 0},
                        {"", NULL, "200 OK", "{\"tags\":[\"a\"]}", 0}));
    assert_int_equal(count_tags(fixture, &asked), 1);
}

static void test_pages__a_full_one_without_a_link(void **state)
{
    struct fixture *fixture = *state;
    struct buffer page;
    struct asked asked;

    write_tags(&page, 1000);
    set_replies(fixture, &fixture->registry,
                REPLIES({"", "last=999", "200 OK", "{\"tags\":[\"a\"]}", 0},
                        {"", NULL, "200 OK", buffer_string(&page), 0}));
    assert_int_equal(count_tags(fixture, &asked), 1001);
    set_replies(fixture, &fixture->registry,
                REPLIES({"", "last=", "405 Method Not Allowed", NULL, 0},
                        {"", NULL, "200 OK", buffer_string(&page), 0}));
    assert_int_equal(count_tags(fixture, &asked), 1000);
    buffer_release(&page);
}

static void test_pages__too_many_tags_in_one_are_a_cut_list(void **state)
{
    struct fixture *fixture = *state;
    struct buffer page;
    struct asked asked;

    write_tags(&page, UPSTREAM_TAGS_MAX + 1);
    set_replies(fixture, &fixture->registry,
                REPLIES({"", NULL, "200 OK", buffer_string(&page), 0}));
    assert_int_equal(count_tags(fixture, &asked), UPSTREAM_TAGS_MAX);
    assert_true(asked.request.answer.is_cut);
    buffer_release(&page);
}

static void join_tag(void *data, struct bytes tag)
{
    buffer_print(data, BYTES_FMT " ", BYTES_ARG(tag));
}

static void test_tag_page__the_same_in_pieces_of_any_size(void **)
{
    static const struct {
        const char *page, *tags; /* tags NULL: it is no page. */
    } rows[] = {
        {"\xef\xbb\xbf{ \"tags\" : [\"a\", \"no tag\", 7, [\"b\"], \"v\\u0031\"] }\n", "a v1 "},
        {"{\"manifest\":{\"x\":{\"tags\":[\"a\"]}},\"tags\":[\"b\"],\"child\":[\"c\"]}", "b "},
        {"{\"name\":\"\\\"tags\\\":[\\\\\",\"tags\":null}", ""},
        {"{\"name\":\"tags\",\"other\":[\"a\"]}", NULL},
        {"{\"tags\":\"a\"}", NULL},
        {"{\"detail\":{\"tags\":[]}}", NULL},
        {"{\"tags\":[\"a\"]", NULL},
        {"{\"tags\":[]}{}", NULL},
        {"<html>{\"tags\":[]}", NULL},
        {"", NULL}};

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct bytes text = bytes_of_string(rows[i].page);

        for (size_t size = 1; size <= text.size + 1; size++) {
            struct tag_page page = {};
            struct buffer tags;

            buffer_init(&tags, TEXT_MAX);
            for (size_t at = 0; at < text.size; at += size) {
                tag_page_read(&page, bytes_slice(text, at, size), join_tag, &tags);
            }
            assert_int_equal(tag_page_is_whole(&page), rows[i].tags != NULL);
            if (rows[i].tags != NULL) {
                assert_string_equal(buffer_string(&tags), rows[i].tags);
            }
            buffer_release(&tags);
        }
    }
}

/* --- URLs ------------------------------------------------------------------------------------- */

static void test_location__the_api_below_a_path(void **)
{
    static const char *const rows[][3] = {
        {"http://h:1", "http://h:1", ""},
        {"http://h/team/app/", "http://h", "team/app"},
        {"http://h/artifactory/api/docker/key/team", "http://h/artifactory/api/docker/key", "team"},
        {"http://h/repository/docker", "http://h/repository/docker", ""},
        {"http://h/repository", "http://h", "repository"},
        {"http://h/any/path/v2/", "http://h/any/path", ""},
        {"http://h/v2", "http://h", ""}};

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct location_parts parts = location_split(rows[i][0]);

        assert_true(bytes_equal_string(parts.root, rows[i][1]));
        assert_true(bytes_equal_string(parts.below, rows[i][2]));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(test_not_there__at_the_token_service),
        CASE(test_not_there__only_with_a_login_that_is_good),
        CASE(test_token_service__redirects_take_the_login_only_to_named_hosts),
        CASE(test_refusal__head_has_no_reason_and_get_has),
        CASE(test_referrers__one_digest_says_nothing_about_others),
        CASE(test_scope__what_the_challenge_names_is_added),
        cmocka_unit_test(test_scope__never_one_that_writes),
        CASE(test_limit__a_list_goes_on_at_its_page),
        CASE(test_limit__short_pauses_then_a_long_one),
        CASE(test_pages__a_missing_one_is_no_unknown_repository),
        CASE(test_pages__of_the_size_that_the_registry_allows),
        CASE(test_pages__a_full_one_without_a_link),
        CASE(test_pages__too_many_tags_in_one_are_a_cut_list),
        cmocka_unit_test(test_tag_page__the_same_in_pieces_of_any_size),
        cmocka_unit_test(test_location__the_api_below_a_path),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
