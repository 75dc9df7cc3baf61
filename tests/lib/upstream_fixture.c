#include "tests/lib/upstream_fixture.h"

/* --- the fixture ------------------------------------------------------------------------------ */

static bool is_own(void *data, const struct sockaddr *address)
{
    const struct fixture *fixture = data;

    return ntohs(((const struct sockaddr_in *)(const void *)address)->sin_port) ==
           fixture->own_port;
}

const struct small_reply nothing[] = {{}};

void set_remote(struct fixture *fixture, const char *more)
{
    snprintf(fixture->settings, sizeof fixture->settings,
             "{\"upstream\":\"http://127.0.0.1:%u\"%s}", fixture->registry.port, more);
    fixture->remote.name = BYTES_LITERAL("hub");
    fixture->remote.settings = bytes_of_string(fixture->settings);
    fixture->remote.revision++;
}

int open_fixture(void **state)
{
    struct fixture *fixture = memory_zero(sizeof *fixture);
    struct reason why;

    (void)signal(SIGPIPE, SIG_IGN); /* Like the program. */
    assert_int_equal(uv_loop_init(&fixture->worker.loop), 0);
    assert_int_equal(network_parse("127.0.0.1", &fixture->network, &why), OK);
    fixture->rules = (struct outbound_rules){.networks = &fixture->network,
                                             .n_networks = 1,
                                             .setting = "remote_networks",
                                             .bars_link_local = true,
                                             .is_own = is_own,
                                             .data = fixture};
    small_server_open(&fixture->registry, &fixture->worker.loop, nothing);
    small_server_open(&fixture->other, &fixture->worker.loop, nothing);
    snprintf(fixture->directory, sizeof fixture->directory, "/tmp/upstream-test.XXXXXX");
    assert_non_null(mkdtemp(fixture->directory));
    fixture->worker.upstream = upstream_open(
        &(struct upstream_options){.loop = &fixture->worker.loop,
                                   .rules = &fixture->rules,
                                   .credentials = fixture->directory,
                                   .times = {.down_ms = 2000, .limit_ms = 60000, .again_ms = 1}});
    set_remote(fixture, "");
    *state = fixture;
    return 0;
}

static void closed_cb(void *data)
{
    ((struct fixture *)data)->is_closed = true;
}

int close_fixture(void **state)
{
    struct fixture *fixture = *state;
    char path[TEXT_MAX];

    fixture->registry.replies = fixture->other.replies = nothing; /* The test's replies are gone. */
    upstream_close(fixture->worker.upstream, closed_cb, fixture);
    small_server_close(&fixture->registry);
    small_server_close(&fixture->other);
    assert_int_equal(uv_run(&fixture->worker.loop, UV_RUN_DEFAULT), 0);
    assert_true(fixture->is_closed);
    assert_int_equal(uv_loop_close(&fixture->worker.loop), 0);
    snprintf(path, sizeof path, "%s/login", fixture->directory);
    (void)unlink(path);
    assert_int_equal(rmdir(fixture->directory), 0);
    free(fixture);
    return 0;
}

/* --- requests --------------------------------------------------------------------------------- */

static void header_cb(struct upstream_request *request)
{
    struct asked *asked = request->data;

    asked->n_headers++;
}

static void piece_cb(struct upstream_request *request, struct bytes piece)
{
    struct asked *asked = request->data;

    buffer_append(&asked->content, piece);
    if (asked->pauses) {
        upstream_pause(request);
    }
    if (asked->cancels) {
        upstream_cancel(request);
    }
}

static void done_cb(struct upstream_request *request, enum error error, const struct reason *why)
{
    struct asked *asked = request->data;

    assert_false(asked->is_done);
    asked->is_done = true;
    asked->error = error;
    asked->why = *why;
    asked->list = json_incref(request->answer.list);
    if (request->answer.body.size > 0) {
        buffer_append(&asked->content, request->answer.body);
    }
}

static const struct upstream_events blob_events = {
    .header = header_cb, .piece = piece_cb, .done = done_cb};
static const struct upstream_events events = {.done = done_cb};

void start_ask(struct fixture *fixture, struct asked *asked, const struct upstream_ask *ask)
{
    *asked = (struct asked){.request.data = asked};
    buffer_init(&asked->content, 100000);
    upstream_start(&fixture->worker, &fixture->remote, &asked->request, ask,
                   ask->kind == UPSTREAM_BLOB ? &blob_events : &events);
    assert_false(asked->is_done);
}

void run(struct fixture *fixture, const bool *until, uint64_t most_ms)
{
    uint64_t end = clock_monotonic_ms() + most_ms;

    while (!*until && clock_monotonic_ms() < end) {
        (void)uv_run(&fixture->worker.loop, UV_RUN_NOWAIT);
        usleep(500);
    }
}

void forget(struct asked *asked)
{
    buffer_release(&asked->content);
    json_decref(asked->list);
}

void ask_all(struct fixture *fixture, struct asked *asked, const struct upstream_ask *ask)
{
    start_ask(fixture, asked, ask);
    run(fixture, &asked->is_done, WAIT_MS);
    assert_true(asked->is_done);
}

enum error ask_for(struct fixture *fixture, enum upstream_kind kind, const char *reference,
                   const char *content)
{
    const struct upstream_ask ask = {.kind = kind, .repository = "app", .reference = reference};
    struct asked asked;

    ask_all(fixture, &asked, &ask);
    assert_string_equal(buffer_string(&asked.content), content);
    forget(&asked);
    return asked.error;
}

void format_digest_of(const char *content, char out[DIGEST_TEXT_MAX])
{
    struct digest digest;

    digest_of(DIGEST_SHA256, bytes_of_string(content), &digest);
    digest_format(&digest, out);
}

void check_log(struct small_server *server, const char *log)
{
    /* libcurl's releases write "%3a" or "%3A". */
    if (strcasecmp(buffer_string(&server->log), log) != 0) {
        assert_string_equal(buffer_string(&server->log), log);
    }
    buffer_clear(&server->log);
}

unsigned count(const struct small_server *server, const char *text)
{
    const char *at = strstr(buffer_string(&server->log), text);
    unsigned n = 0;

    for (; at != NULL; at = strstr(at + 1, text)) {
        n++;
    }
    return n;
}

void write_login(const struct fixture *fixture, const char *content, mode_t mode)
{
    char path[TEXT_MAX];
    FILE *file;

    snprintf(path, sizeof path, "%s/login", fixture->directory);
    file = fopen(path, "we");
    assert_non_null(file);
    assert_true(fputs(content, file) >= 0);
    assert_int_equal(fclose(file), 0);
    assert_int_equal(chmod(path, mode), 0);
}
