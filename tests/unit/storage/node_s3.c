/* The client for buckets against a table of answers. The same server, on loopback, stands in for
 * the services of roles. */

#include "base/assert.h"
#include "base/clock.h"
#include "node/core/network.h"
#include "node/core/peers/outbound.h"
#include "node/s3/s3.h"
#include "tests/lib/small_server.h"

#include <sys/stat.h>
#include <unistd.h>

#define KEYS_JSON(id)                                                                              \
    "{\"AccessKeyId\":\"" id "\",\"SecretAccessKey\":\"s\",\"Token\":\"a-long-token\"}"
#define ROLES "GET /latest/meta-data/iam/security-credentials/"

static struct {
    uv_loop_t loop;
    struct small_server server;
    struct network loopback;
    struct s3_counts counts;
    struct s3 *s3;
    struct s3_request request;
    char url[40], file[40];
    struct buffer content;
    struct reason why;
} world;

static bool is_own(void *data, const struct sockaddr *address)
{
    (void)data, (void)address;
    return false;
}

static void write_file(const char *text, mode_t mode)
{
    FILE *file = fopen(world.file, "we");

    CHECK(file != NULL);
    CHECK(fputs(text, file) >= 0);
    fclose(file);
    CHECK(chmod(world.file, mode) == 0);
}

/* If the first row never answers, the client has little patience. */
static void start(const char *role, const struct small_reply *replies)
{
    memset(&world, 0, sizeof world);
    assert_int_equal(uv_loop_init(&world.loop), 0);
    assert_int_equal(network_parse("127.0.0.1", &world.loopback, NULL), OK);
    small_server_open(&world.server, &world.loop, replies);
    snprintf(world.url, sizeof world.url, "http://127.0.0.1:%u", world.server.port);
    snprintf(world.file, sizeof world.file, "/tmp/caisson-s3-XXXXXX");
    assert_int_equal(close(mkstemp(world.file)), 0);
    write_file("first:secret\n", 0600);
    buffer_init(&world.content, 100);
    assert_int_equal(clearenv(), 0); /* The machine's own role is none of this test's business. */
    /* Without these, a role would ask its standard address. */
    assert_int_equal(setenv("AWS_ENDPOINT_URL_STS", world.url, 1), 0);
    assert_int_equal(setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", world.url, 1), 0);
    assert_int_equal(setenv("AWS_EC2_METADATA_SERVICE_ENDPOINT", world.url, 1), 0);
    world.s3 = s3_open(&(struct s3_options){
        .loop = &world.loop,
        .rules = &(struct outbound_rules){.networks = &world.loopback,
                                          .n_networks = 1,
                                          .setting = "bucket_networks",
                                          .is_own = is_own},
        .place = {.endpoint = world.url, .region = "r", .name = "b", .is_path_style = true},
        .credentials = role[0] == '\0' ? world.file : "",
        .role = role,
        .counts = &world.counts,
        .idle_ms = replies[0].request != NULL && replies[0].status == NULL ? 200 : 0,
        .again_ms = 1});
}

static int stop(void **)
{
    s3_close(world.s3, NULL, NULL);
    do {
        uv_run(&world.loop, UV_RUN_NOWAIT);
    } while (world.server.n_open > 0);
    small_server_close(&world.server);
    uv_run(&world.loop, UV_RUN_DEFAULT);
    buffer_release(&world.content);
    return unlink(world.file) | uv_loop_close(&world.loop);
}

static void piece_cb(struct s3_request *, struct bytes piece)
{
    buffer_append(&world.content, piece);
}

static void done_cb(struct s3_request *request, enum error error, const struct reason *why)
{
    CHECK((error == OK) == (request->result == S3_OK));
    world.why = *why;
}

static void send_get(const char *key, uint64_t offset, uint64_t size)
{
    static const struct s3_events events = {.piece = piece_cb, .done = done_cb};

    buffer_clear(&world.content);
    s3_send(world.s3, &world.request,
            &(struct s3_ask){.operation = S3_GET, .key = key, .offset = offset, .size = size},
            &events);
}

static enum s3_result get(const char *key, uint64_t offset, uint64_t size)
{
    send_get(key, offset, size);
    while (world.request.call != NULL) {
        uv_run(&world.loop, UV_RUN_ONCE);
    }
    return world.request.result;
}

static unsigned asked(const char *start)
{
    unsigned n = 0;

    for (const char *at = buffer_string(&world.server.log); (at = strstr(at, start)) != NULL;
         at++) {
        n++;
    }
    return n;
}

static void test_get__goes_on_where_it_was_cut_but_only_in_the_same_object(void **)
{
    static const struct small_reply replies[] = {
        {"GET /b/same", "range: bytes=4-9", "206 Part\r\nETag: a\r\nContent-Range: bytes 4-9/10",
         "456789", 0},
        {"GET /b/new", "range: bytes=4-9", "206 Part\r\nETag: b\r\nContent-Range: bytes 4-9/10",
         "abcdef", 0},
        {"GET /b/", NULL, "200 OK\r\nETag: a", "0123456789", 4},
        {}};

    start("", replies);
    assert_int_equal(get("same", 0, 0), S3_OK);
    assert_string_equal(buffer_string(&world.content), "0123456789");
    assert_int_equal(get("new", 0, 0), S3_UNAVAILABLE);
    assert_string_equal(buffer_string(&world.content), "0123");
}

static void test_get__passes_on_no_byte_outside_of_its_range(void **)
{
    static const struct small_reply replies[] = {{"GET /b/k", NULL, "200 OK", "0123456789", 0}, {}};

    start("", replies);
    assert_int_equal(get("k", 0, 3), S3_OK);
    assert_string_equal(buffer_string(&world.content), "012");
    assert_int_equal(world.request.size, 10);
    assert_int_equal(get("k", 2, 3), S3_UNAVAILABLE);
    assert_int_equal(world.content.size, 0);
}

static void test_send__repeats_only_what_may_pass(void **)
{
    static const struct small_reply replies[] = {
        {"GET /b/busy", NULL, "503 Busy", "<Error><Code>SlowDown</Code></Error>", 0},
        {"GET /b/closed", NULL, "403 No", NULL, 0},
        {"GET /b/silent", NULL, NULL, NULL, 0},
        {}};

    start("", replies);
    assert_int_equal(get("busy", 0, 0), S3_UNAVAILABLE);
    assert_string_equal(world.why.text, "it responded with status 503 SlowDown");
    assert_int_equal(world.counts.requests[S3_GET][S3_UNAVAILABLE], 3);
    assert_int_equal(get("closed", 0, 0), S3_REFUSED);
    assert_int_equal(get("none", 0, 0), S3_BARE_404);
    assert_int_equal(asked("GET"), 5);
    send_get("silent", 0, 0);
    while (asked("silent") == 0) {
        uv_run(&world.loop, UV_RUN_ONCE);
    }
    s3_fail_all(world.s3);
    assert_int_equal(world.request.result, S3_UNAVAILABLE);
}

static void run(const struct s3_ask *ask, const struct s3_events *events)
{
    s3_send(world.s3, &world.request, ask, events);
    while (world.request.call != NULL) {
        uv_run(&world.loop, UV_RUN_ONCE);
    }
}

static void test_send__an_urgent_request_ignores_a_long_retry_after(void **)
{
    uint64_t begun_ms = clock_monotonic_ms();

    start("",
          (const struct small_reply[]){{"GET", NULL, "503 No\r\nRetry-After: 60", NULL, 0}, {}});
    run(&(struct s3_ask){.operation = S3_GET, .key = "k", .tries = 2, .is_urgent = true},
        &(struct s3_events){.done = done_cb});
    assert_int_equal(asked("GET"), 2);
    assert_in_range(clock_monotonic_ms() - begun_ms, 0, 10000);
}

static void archived_cb(struct s3_request *request, enum error error, const struct reason *why)
{
    (void)error, (void)why;
    for (size_t i = 0; i < request->n_entries; i++) {
        buffer_append_byte(&world.content, request->entries[i].is_archived ? 'A' : '-');
    }
}

#define ENTRY(class, more)                                                                         \
    "<Contents><Key>k</Key><Size>1</Size><StorageClass>" class "</StorageClass>" more "</"         \
    "Contents>"
#define LIST(restore)                                                                              \
    "<ListBucketResult>" ENTRY("DEEP_ARCHIVE", "") ENTRY("GLACIER", restore)                       \
        ENTRY("GLACIER_IR", "") "</ListBucketResult>"

static void test_list__tells_archived_objects_from_restored_ones(void **)
{
    static const struct small_reply replies[] = {
        {"GET", "x-amz-optional-object-attributes: RestoreStatus", "200 OK",
         LIST("<RestoreStatus><RestoreExpiryDate>2030</RestoreExpiryDate></RestoreStatus>"), 0},
        {"GET", NULL, "200 OK", LIST(""), 0},
        {}};

    start("", replies);
    run(&(struct s3_ask){.operation = S3_LIST, .key = ""},
        &(struct s3_events){.done = archived_cb});
    assert_string_equal(buffer_string(&world.content), "A--");
    assert_int_equal(asked("GET"), 2);
}

static void test_get__gives_up_after_two_silences(void **)
{
    start("", (const struct small_reply[]){{"GET /b/", NULL, NULL, NULL, 0}, {}});
    assert_int_equal(get("k", 0, 0), S3_UNAVAILABLE);
    assert_true(world.request.is_silent);
    assert_int_equal(world.counts.requests[S3_GET][S3_UNAVAILABLE], 2);
}

static void test_credentials__of_a_file_count_from_the_next_request_on(void **)
{
    static const struct small_reply replies[] = {
        {"GET /b/k", "=second/", "200 OK", "x", 0}, {"GET", NULL, "403 No", NULL, 0}, {}};

    start("", replies);
    write_file("no-colon-but-secret", 0600);
    assert_int_equal(get("k", 0, 0), S3_REFUSED);
    assert_non_null(strstr(world.why.text, "bucket_credentials: it must hold one line KEY:SECRET"));
    write_file("first:secret", 0600);
    assert_int_equal(get("k", 0, 0), S3_REFUSED);
    write_file("second:secret", 0600);
    assert_int_equal(get("k", 0, 0), S3_OK);
}

static bool link_has(const char *text)
{
    struct buffer link;
    bool has_text;

    buffer_init(&link, 4096);
    assert_int_equal(s3_presign(world.s3, NULL, "k", 300, &link, &world.why), OK);
    has_text = strstr(buffer_string(&link), text) != NULL;
    buffer_release(&link);
    return has_text;
}

/* A change that showed before the loop has run would have been read on the loop. */
static void test_credentials__of_a_file_are_read_in_the_background(void **)
{
    start("", (const struct small_reply[]){{"GET /b/k", NULL, "200 OK", "x", 0}, {}});
    assert_int_equal(get("k", 0, 0), S3_OK);
    write_file("second:secret", 0600);
    assert_true(link_has("=first"));
    for (unsigned i = 0; i < 3000 && !link_has("=second"); i++) {
        uv_sleep(10);
        uv_run(&world.loop, UV_RUN_NOWAIT);
    }
    assert_true(link_has("=second"));
}

static void test_credentials__of_a_program_are_kept_until_they_are_refused(void **)
{
    static const struct small_reply replies[] = {
        {"GET /b/new", "=second/", "200 OK", "x", 0},
        {"GET /b/old", "=first/", "200 OK", "x", 0},
        {"GET", NULL, "400 No",
         "<Error><Code>ExpiredToken</Code><Message>a-long-token</Message></Error>", 0},
        {}};

    start("", replies);
    write_file("#!/bin/sh\necho '" KEYS_JSON("first") "'", 0700);
    assert_int_equal(get("old", 0, 0), S3_OK);
    write_file("#!/bin/sh\necho '" KEYS_JSON("second") "'", 0700);
    assert_int_equal(get("old", 0, 0), S3_OK);
    assert_int_equal(get("new", 0, 0), S3_OK);
    assert_int_equal(get("old", 0, 0), S3_REFUSED);
    assert_string_equal(world.why.text,
                        "it responded with status 400 ExpiredToken, with the message: ...");
}

static void test_credentials__that_have_expired_are_not_sent(void **)
{
    start("", (const struct small_reply[]){{}});
    write_file("#!/bin/sh\necho "
               "'{\"AccessKeyId\":\"a\",\"SecretAccessKey\":\"s\",\"Expiration\":\"2001-01-01T00:"
               "00:00Z\"}'",
               0700);
    assert_int_equal(get("k", 0, 0), S3_REFUSED);
    assert_non_null(strstr(world.why.text, "have expired"));
    assert_int_equal(asked("GET"), 0);
}

static void test_role__of_an_instance_takes_a_session(void **)
{
    static const struct small_reply replies[] = {
        {"PUT /latest/api/token ", "token-ttl-seconds: ", "200 OK", "session", 0},
        {ROLES " ", "metadata-token: session\r", "200 OK", "registry\n", 0},
        {ROLES "registry ", "metadata-token: session\r", "200 OK", KEYS_JSON("first"), 0},
        {"GET /b/k", "x-amz-security-token: a-long-token\r", "200 OK", "x", 0},
        {}};

    start("instance", replies);
    assert_int_equal(get("k", 0, 0), S3_OK);
    assert_int_equal(get("k", 0, 0), S3_OK);
    assert_int_equal(asked("/latest/"), 3);
}

static void test_role__of_an_instance_is_used_after_its_end(void **)
{
    static const struct small_reply replies[] = {
        {"PUT /latest/api/token ", NULL, "200 OK", "session", 0},
        {ROLES " ", NULL, "200 OK", "registry\n", 0},
        {ROLES "registry ", NULL, "200 OK",
         "{\"AccessKeyId\":\"a\",\"SecretAccessKey\":\"s\",\"Expiration\":\"2001-01-01T00:00:"
         "00Z\"}",
         0},
        {"GET /b/k", "=a/", "200 OK", "x", 0},
        {}};

    start("instance", replies);
    assert_int_equal(get("k", 0, 0), S3_OK);
    assert_non_null(strstr(s3_renewal_failure(world.s3)->text, "have expired"));
    /* A client could not recover from a link that is refused. */
    assert_int_equal(s3_presign(world.s3, NULL, "k", 300, &world.content, &world.why),
                     ERROR_DENIED);
}

static void test_role__of_a_container_is_renewed(void **)
{
    static char keys[200];
    static const struct small_reply replies[] = {
        {"GET /v2/keys ", "Authorization: first:secret\r", "200 OK", keys, 0},
        {"GET /b/k", "=first/", "200 OK", "x", 0},
        {}};
    char end[CLOCK_TEXT_MAX];

    start("container", replies);
    assert_int_equal(setenv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "/v2/keys", 1), 0);
    assert_int_equal(setenv("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", world.file, 1), 0);
    while (asked("/v2/keys") < 2) {
        clock_format(clock_wall_ms() + 5000, end);
        snprintf(keys, sizeof keys,
                 "{\"AccessKeyId\":\"first\",\"SecretAccessKey\":\"s\",\"Expiration\":\"%s\"}",
                 end);
        assert_int_equal(get("k", 0, 0), S3_OK);
        uv_sleep(250);
    }
}

#define STS_ERROR(code, message)                                                                   \
    "<ErrorResponse><Error><Code>" code "</Code><Message>" message                                 \
    "</Message></Error></ErrorResponse>"

/* The responses follow "Common Errors" in the API reference of STS, and
 * pkg/handlers/eks_credential_handler.go of aws/eks-pod-identity-agent. */
static void test_role__tells_why_its_service_refuses(void **state)
{
    static const struct {
        const char *role, *status, *body, *end;
    } rows[] = {
        {"web-identity", "403 No", STS_ERROR("AccessDenied", "Not authorized"),
         "STS responded with status 403 AccessDenied: Not authorized"},
        {"web-identity", "400 No", STS_ERROR("Bad", "first:secret is bad"), "status 400 Bad"},
        {"container", "404 No", "no association\nfor the pod\n", "404: no association for the pod"},
        {"container", "400 No", "first:secret is bad", "status 400"},
        {"container", "203 Odd", "secret keys", "status 203"},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct small_reply replies[] = {{"", NULL, rows[i].status, rows[i].body, 0}, {}};

        start(rows[i].role, replies);
        assert_int_equal(setenv("AWS_ROLE_ARN", "arn:a/b", 1), 0);
        assert_int_equal(setenv("AWS_WEB_IDENTITY_TOKEN_FILE", world.file, 1), 0);
        assert_int_equal(setenv("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", world.file, 1), 0);
        assert_int_equal(get("k", 0, 0), S3_REFUSED);
        if (!bytes_ends_with(bytes_of_string(world.why.text), bytes_of_string(rows[i].end))) {
            fail_msg("wanted '%s' at the end of: %s", rows[i].end, world.why.text);
        }
        assert_int_equal(stop(state), 0);
    }
}

static void recover_cb(uv_check_t *check)
{
    if (world.server.log.size > 0) {
        world.server.replies = check->data;
        uv_close((uv_handle_t *)check, NULL);
    }
}

static void test_role__asks_again_after_a_passing_failure(void **state)
{
    static struct small_reply good[] = {{"GET /b/k", "=first/", "200 OK", "x", 0},
                                        {"GET / ", NULL, "200 OK", KEYS_JSON("first"), 0},
                                        {}};
    static const char *const failures[] = {"503 Busy", "429 Slow", ""};

    for (size_t i = 0; i < sizeof failures / sizeof failures[0]; i++) {
        const struct small_reply bad[] = {{"GET / ", NULL, failures[i], NULL, 0}, {}};
        uv_check_t check = {.data = good};

        start("container", bad);
        assert_int_equal(uv_check_init(&world.loop, &check), 0);
        assert_int_equal(uv_check_start(&check, recover_cb), 0);
        assert_int_equal(get("k", 0, 0), S3_OK);
        assert_int_equal(stop(state), 0);
    }
}

static void test_role__without_its_variables_asks_nobody(void **)
{
    start("web-identity", (const struct small_reply[]){{}});
    assert_int_equal(get("k", 0, 0), S3_REFUSED);
    assert_string_equal(world.why.text,
                        "bucket_role web-identity: set AWS_ROLE_ARN in the node's environment");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(test_get__goes_on_where_it_was_cut_but_only_in_the_same_object,
                                  stop),
        cmocka_unit_test_teardown(test_get__passes_on_no_byte_outside_of_its_range, stop),
        cmocka_unit_test_teardown(test_get__gives_up_after_two_silences, stop),
        cmocka_unit_test_teardown(test_send__repeats_only_what_may_pass, stop),
        cmocka_unit_test_teardown(test_send__an_urgent_request_ignores_a_long_retry_after, stop),
        cmocka_unit_test_teardown(test_list__tells_archived_objects_from_restored_ones, stop),
        cmocka_unit_test_teardown(test_credentials__of_a_file_count_from_the_next_request_on, stop),
        cmocka_unit_test_teardown(test_credentials__of_a_file_are_read_in_the_background, stop),
        cmocka_unit_test_teardown(test_credentials__of_a_program_are_kept_until_they_are_refused,
                                  stop),
        cmocka_unit_test_teardown(test_credentials__that_have_expired_are_not_sent, stop),
        cmocka_unit_test_teardown(test_role__of_an_instance_takes_a_session, stop),
        cmocka_unit_test_teardown(test_role__of_an_instance_is_used_after_its_end, stop),
        cmocka_unit_test_teardown(test_role__of_a_container_is_renewed, stop),
        cmocka_unit_test(test_role__tells_why_its_service_refuses),
        cmocka_unit_test(test_role__asks_again_after_a_passing_failure),
        cmocka_unit_test_teardown(test_role__without_its_variables_asks_nobody, stop),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
