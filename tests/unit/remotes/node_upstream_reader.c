/* The reader of commands, against a server whose loop has a thread of its own. */

#include "base/json.h"
#include "node/remotes/upstream/reader.h"
#include "node/remotes/upstream/reader_blob.h"
#include "tests/lib/small_server.h"

#include <signal.h>

constexpr size_t LARGE = 3 * 1024 * 1024; /* Several times what a blob holds in memory. */

static struct {
    uv_loop_t loop;
    uv_async_t stop;
    uv_thread_t thread;
    struct small_server server;
    struct reader *reader;
    char away[128], challenge[128]; /* Answers that have the server's port. */
} the;

[[gnu::format(printf, 1, 2)]]
static void note(const char *format, ...);
static void note(const char *format, ...)
{
    (void)format;
}

static void stop_cb(uv_async_t *stop)
{
    small_server_close(&the.server);
    uv_close((uv_handle_t *)stop, NULL);
}

static void serve(void *data)
{
    (void)uv_run(data, UV_RUN_DEFAULT);
}

static void start(const struct small_reply *replies, const char *user)
{
    char url[64];

    assert_int_equal(uv_loop_init(&the.loop), 0);
    assert_int_equal(uv_async_init(&the.loop, &the.stop, stop_cb), 0);
    small_server_open(&the.server, &the.loop, replies);
    snprintf(url, sizeof url, "http://127.0.0.1:%u/team/", the.server.port);
    snprintf(the.away, sizeof the.away, "302 Found\r\nLocation: http://localhost:%u/away",
             the.server.port);
    snprintf(the.challenge, sizeof the.challenge,
             "401 Unauthorized\r\nWWW-Authenticate: Bearer realm=\"http://127.0.0.1:%u/token\"",
             the.server.port);
    assert_int_equal(uv_thread_create(&the.thread, serve, &the.loop), 0);
    assert_int_equal(reader_open(&(struct reader_options){.url = url,
                                                          .user = user,
                                                          .password = "secret",
                                                          .who = "the source",
                                                          .hint = "--login",
                                                          .note = note},
                                 &the.reader, NULL),
                     OK);
    assert_string_equal(reader_below(the.reader), "team");
}

static void stop(void)
{
    reader_close(the.reader);
    assert_int_equal(uv_async_send(&the.stop), 0);
    assert_int_equal(uv_thread_join(&the.thread), 0);
    assert_int_equal(uv_loop_close(&the.loop), 0);
}

static void test_ask__a_refusal_is_neither_absence_nor_an_outage(void **)
{
    static const struct small_reply replies[] = {
        {"GET /v2/shut/", NULL, "401 Unauthorized", NULL, 0},
        {"GET /v2/denied/", NULL, "403 Forbidden", NULL, 0},
        {"GET /v2/page/", NULL, "200 OK", "<html>", 0},
        {"GET /v2/limit/", NULL, "429 Too Many Requests\r\nRetry-After: 3600", NULL, 0},
        {}};
    static const struct {
        const char *repository, *why;
        enum error error;
    } rows[] = {{"shut", "; give --login", ERROR_UNAUTHORIZED},
                {"denied", "the source refuses", ERROR_DENIED},
                {"page", "a response that is not a list", ERROR_INVALID},
                {"none", "404", ERROR_NOT_FOUND},
                {"a/../shut", "cannot be a name", ERROR_INVALID},
                {"a?b", "cannot be a name", ERROR_INVALID},
                {"limit", "429", ERROR_UNAVAILABLE}};

    start(replies, NULL);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct upstream_ask ask = {.kind = UPSTREAM_TAGS, .repository = rows[i].repository};
        struct reader_answer answer;
        struct reason why;

        assert_int_equal(reader_ask(the.reader, &ask, &answer, &why), rows[i].error);
        assert_non_null(strstr(why.text, rows[i].why));
        reader_answer_release(&answer);
    }
    stop();
}

/* Or an import would leave them out without a word. */
static void test_ask__lists_have_names_that_are_not_valid_here(void **)
{
    static const struct small_reply replies[] = {
        {"GET /v2/_catalog", NULL, "200 OK", "{\"repositories\":[\"team/App\",\"other\"]}", 0},
        {"GET /v2/team/tags", NULL, "200 OK", "{\"tags\":[\"1+b\"]}", 0},
        {}};
    static const struct {
        enum upstream_kind kind;
        const char *name;
    } rows[] = {{UPSTREAM_REPOSITORIES, "team/App"}, {UPSTREAM_TAGS, "1+b"}};

    start(replies, NULL);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct upstream_ask ask = {.kind = rows[i].kind, .repository = "team"};
        struct reader_answer answer;

        assert_int_equal(reader_ask(the.reader, &ask, &answer, NULL), OK);
        assert_int_equal(json_array_size(answer.is.list), 1);
        assert_string_equal(json_string_value(json_array_get(answer.is.list, 0)), rows[i].name);
        reader_answer_release(&answer);
    }
    stop();
}

static bool count_item(void *data, json_t *item)
{
    (void)item;
    ++*(unsigned *)data;
    return true;
}

/* The same server stands for another host, by another name. */
static void test_login__does_not_follow_a_page_or_a_token_to_another_host(void **)
{
    static const struct small_reply replies[] = {
        {"GET /list?page=2", "Host: 127.0.0.1", "200 OK", "[2]", 0},
        {"GET /list ", NULL, the.away, NULL, 0},
        {"GET /away", NULL, "200 OK\r\nLink: </list?page=2>; rel=\"next\"", "[1]", 0},
        {"GET /token", NULL, the.away, NULL, 0},
        {"GET /v2/", NULL, the.challenge, NULL, 0},
        {}};
    const struct api_ask list = {.path = "/list", .form = &(struct page_form){}};
    const struct upstream_ask tags = {.kind = UPSTREAM_TAGS, .repository = "a"};
    struct reader_answer answer;
    unsigned n = 0;

    start(replies, "me");
    assert_int_equal(reader_pages(the.reader, &list, count_item, &n, NULL), OK);
    assert_int_equal(n, 2);
    assert_int_equal(reader_ask(the.reader, &tags, &answer, NULL), ERROR_DENIED);
    reader_answer_release(&answer);
    stop();
}

static void test_blob__in_order_from_any_offset(void **)
{
    char *content = memory_zero(LARGE + 1), piece[1000];
    const struct small_reply replies[] = {{"GET /v2/a/blobs/", NULL, "200 OK", content, 0}, {}};
    struct reader_blob_ask ask = {.repository = "a", .digest = "d", .offset = 7, .size = LARGE};
    struct reader_blob *blob;
    size_t at = ask.offset, n;

    for (size_t i = 0; i < LARGE; i++) {
        content[i] = (char)('!' + i % 89);
    }
    start(replies, NULL);
    assert_int_equal(reader_blob_open(the.reader, &ask, &blob, NULL), OK);
    do {
        assert_int_equal(reader_blob_read(blob, piece, sizeof piece, &n, NULL), OK);
        assert_true(at + n <= LARGE && memcmp(piece, content + at, n) == 0);
        at += n;
    } while (n > 0);
    assert_int_equal(at, LARGE);
    reader_blob_close(blob);

    assert_int_equal(reader_blob_open(the.reader, &ask, &blob, NULL), OK);
    reader_blob_close(blob); /* While it arrives. */
    ask.size++;
    assert_int_equal(reader_blob_open(the.reader, &ask, &blob, NULL), ERROR_CORRUPT);
    stop();
    free(content);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_ask__a_refusal_is_neither_absence_nor_an_outage),
        cmocka_unit_test(test_ask__lists_have_names_that_are_not_valid_here),
        cmocka_unit_test(test_login__does_not_follow_a_page_or_a_token_to_another_host),
        cmocka_unit_test(test_blob__in_order_from_any_offset),
    };

    (void)signal(SIGPIPE, SIG_IGN); /* Like the program. */
    return cmocka_run_group_tests(tests, NULL, NULL);
}
