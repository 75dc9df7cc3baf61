/* What an authority may answer, and what becomes of the order. One that signs is in
 * tests/cluster/server/test_acme.py. */

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/tls/tls_order.h"
#include "node/cluster/acme/order.h"
#include "node/core/network.h"
#include "node/core/peers/outbound.h"
#include "tests/lib/small_server.h"
#include "tests/lib/test.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr int TEXT_MAX = 1024;
#define NONCE "\r\nReplay-Nonce: "

struct fixture {
    uv_loop_t loop;
    struct small_server server;
    struct network network;
    struct outbound *outbound;
    uv_timer_t timer;
    struct order order;
    struct buffer key;
    char directory[64], urls[TEXT_MAX], account[TEXT_MAX], placed[TEXT_MAX], parts[TEXT_MAX];
    const char *profile, *held_id, *secret_id;
    struct order_end end;
    char delay[TEXT_MAX];
    bool only_asks, is_done, is_closed;
};

static bool is_own(void *, const struct sockaddr *)
{
    return false;
}

static const struct small_reply nothing[] = {{}};

static int open_fixture(void **state)
{
    struct fixture *fixture = memory_zero(sizeof *fixture);
    struct outbound_rules rules = {.networks = &fixture->network,
                                   .n_networks = 1,
                                   .setting = "access_networks",
                                   .is_own = is_own};
    struct reason why;
    unsigned port;

    (void)signal(SIGPIPE, SIG_IGN); /* As the program does. */
    assert_int_equal(uv_loop_init(&fixture->loop), 0);
    assert_int_equal(network_parse("127.0.0.1", &fixture->network, &why), OK);
    small_server_open(&fixture->server, &fixture->loop, nothing);
    fixture->outbound = outbound_open(&fixture->loop, &rules);
    assert_int_equal(uv_timer_init(&fixture->loop, &fixture->timer), 0);
    buffer_init(&fixture->key, 4096);
    assert_int_equal(tls_make_key(&fixture->key, NULL), OK);
    port = fixture->server.port;
    snprintf(fixture->directory, sizeof fixture->directory, "http://127.0.0.1:%u/dir", port);
    snprintf(
        fixture->urls, TEXT_MAX,
        "{\"newNonce\":\"http://127.0.0.1:%u/nonce\",\"newAccount\":\"http://127.0.0.1:%u/"
        "account\",\"newOrder\":\"http://127.0.0.1:%u/order\","
        "\"renewalInfo\":\"http://127.0.0.1:%u/advice\",\"meta\":{\"profiles\":{\"short\":\"\"}}}",
        port, port, port, port);
    fixture->profile = fixture->held_id = fixture->secret_id = "";
    snprintf(fixture->account, TEXT_MAX,
             "201 Created" NONCE "two\r\nLocation: http://127.0.0.1:%u/account/1", port);
    snprintf(fixture->placed, TEXT_MAX,
             "201 Created" NONCE "three\r\nLocation: http://127.0.0.1:%u/order/1", port);
    snprintf(fixture->parts, TEXT_MAX,
             "{\"status\":\"pending\",\"finalize\":\"http://127.0.0.1:%u/finalize\","
             "\"authorizations\":[\"http://127.0.0.1:%u/name\"]}",
             port, port);
    *state = fixture;
    return 0;
}

static void closed_cb(void *data)
{
    ((struct fixture *)data)->is_closed = true;
}

static int close_fixture(void **state)
{
    struct fixture *fixture = *state;

    fixture->server.replies = nothing; /* The test's own replies no longer exist. */
    outbound_close(fixture->outbound, closed_cb, fixture);
    uv_close((uv_handle_t *)&fixture->timer, NULL);
    small_server_close(&fixture->server);
    assert_int_equal(uv_run(&fixture->loop, UV_RUN_DEFAULT), 0);
    assert_true(fixture->is_closed);
    assert_int_equal(uv_loop_close(&fixture->loop), 0);
    buffer_release(&fixture->key);
    free(fixture);
    return 0;
}

static void done(struct order *order, const struct order_end *end)
{
    struct fixture *fixture = container_of(order, struct fixture, order);

    assert_false(fixture->is_done);
    fixture->is_done = true;
    fixture->end = *end;
}

static void delayed(struct order *order, const char *why)
{
    snprintf(container_of(order, struct fixture, order)->delay, TEXT_MAX, "%s", why);
}

static void place(struct fixture *fixture, const struct small_reply *replies)
{
    fixture->server.replies = replies;
    fixture->is_done = false;
    fixture->order.done = done;
    fixture->order.delayed = delayed;
    fixture->order.options = (struct order_options){.outbound = fixture->outbound,
                                                    .timer = &fixture->timer,
                                                    .directory = fixture->directory,
                                                    .names = "one.example",
                                                    .email = "ops@corp.example",
                                                    .ca_file = "",
                                                    .secret_id = fixture->secret_id,
                                                    .secret_file = "/nonexistent/eab",
                                                    .profile = fixture->profile,
                                                    .held_id = fixture->held_id,
                                                    .only_asks = fixture->only_asks,
                                                    .account_key = buffer_view(&fixture->key)};
    order_begin(&fixture->order);
}

static void expect_end(struct fixture *fixture, const struct small_reply *replies, enum error error,
                       const char *words)
{
    place(fixture, replies);
    while (!fixture->is_done) {
        uv_run(&fixture->loop, UV_RUN_ONCE);
    }
    assert_int_equal(fixture->end.error, error);
    if (strstr(fixture->end.why.text, words) == NULL) {
        fail_msg("wanted '%s' in: %s", words, fixture->end.why.text);
    }
}

static void test_order__says_which_name_was_refused_and_why(void **state)
{
    struct fixture *fixture = *state;
    const struct small_reply replies[] = {
        {.request = "GET /dir ", .status = "200 OK", .body = fixture->urls},
        {.request = "GET /nonce ", .status = "204 No Content" NONCE "one"},
        {.request = "POST /account ", .status = fixture->account, .body = "{}"},
        {.request = "POST /order ", .status = fixture->placed, .body = fixture->parts},
        {.request = "POST /name ",
         .status = "200 OK" NONCE "four",
         .body = "{\"status\":\"invalid\",\"identifier\":{\"type\":\"dns\",\"value\":"
                 "\"one.example\"},\"challenges\":[{\"type\":\"dns-01\"},{\"type\":\"http-01\","
                 "\"error\":{\"detail\":\"nobody answers\"}}]}"},
        {}};

    expect_end(fixture, replies, ERROR_DENIED, "one.example: nobody answers");
    assert_string_equal(buffer_string(&fixture->server.log),
                        "GET /dir\nGET /nonce\nPOST /account\nPOST /order\nPOST /name\n");
}

static void test_order__takes_the_pause_that_the_authority_wants(void **state)
{
    struct fixture *fixture = *state;
    const struct small_reply replies[] = {
        {.request = "GET /dir ", .status = "200 OK", .body = fixture->urls},
        {.request = "GET /nonce ", .status = "204 No Content" NONCE "one"},
        {.request = "POST /account ", .status = fixture->account, .body = "{}"},
        {.request = "POST /order ",
         .status = "429 Too Many Requests\r\nRetry-After: 7200",
         .body = "{\"type\":\"urn:ietf:params:acme:error:rateLimited\",\"detail\":\"too many\"}"},
        {}};

    expect_end(fixture, replies, ERROR_DENIED, "too many");
    assert_int_equal(fixture->end.pause_ms, 7200 * 1000);
}

static void test_order__gives_up_where_each_nonce_is_refused(void **state)
{
    struct fixture *fixture = *state;
    const struct small_reply replies[] = {
        {.request = "GET /dir ", .status = "200 OK", .body = fixture->urls},
        {.request = "GET /nonce ", .status = "204 No Content" NONCE "one"},
        {.request = "POST /account ",
         .status = "400 Bad Request" NONCE "next",
         .body = "{\"type\":\"urn:ietf:params:acme:error:badNonce\",\"detail\":\"old nonce\"}"},
        {}};

    expect_end(fixture, replies, ERROR_DENIED, "old nonce");
}

static void test_order__ends_with_what_is_no_authority(void **state)
{
    struct fixture *fixture = *state;
    const struct small_reply page[] = {
        {.request = "GET /dir ", .status = "200 OK", .body = "<html>"}, {}};

    expect_end(fixture, nothing, ERROR_DENIED, "status 404");
    expect_end(fixture, page, ERROR_PEER, "acme.directory");
}

/* Runs until the server has got these requests, and returns the payload of the last. */
static const char *payload_after(struct fixture *fixture, const char *requests)
{
    while (!fixture->is_done && strcmp(buffer_string(&fixture->server.log), requests) != 0) {
        uv_run(&fixture->loop, UV_RUN_ONCE);
    }
    assert_false(fixture->is_done);
    return buffer_string(&fixture->order.payload);
}

#define UP_TO_ORDER "GET /dir\nGET /nonce\nPOST /account\nPOST /order\n"

static void test_order__is_placed_plainly_if_it_cannot_replace(void **state)
{
    struct fixture *fixture = *state;
    const struct small_reply replies[] = {
        {.request = "GET /dir ", .status = "200 OK", .body = fixture->urls},
        {.request = "GET /nonce ", .status = "204 No Content" NONCE "one"},
        {.request = "POST /account ", .status = fixture->account, .body = "{}"},
        {.request = "POST /order ",
         .status = "409 Conflict" NONCE "next",
         .body = "{\"type\":\"urn:ietf:params:acme:error:alreadyReplaced\"}"},
        {}};
    const char *payload;

    fixture->held_id = "a.b";
    fixture->profile = "short";
    place(fixture, replies);
    assert_non_null(strstr(payload_after(fixture, UP_TO_ORDER), "\"replaces\":\"a.b\""));
    payload = payload_after(fixture, UP_TO_ORDER "POST /order\n");
    assert_null(strstr(payload, "replaces"));
    assert_non_null(strstr(payload, "\"profile\":\"short\""));
    order_cancel(&fixture->order);
    expect_end(fixture, replies, ERROR_DENIED, "status 409");
    fixture->profile = "long";
    expect_end(fixture, replies, ERROR_INVALID, "no profile 'long'");
}

/* The authorization follows storeError() in acme/challenge.go of smallstep/certificates. */
static void test_order__repeats_a_challenge_that_failed_but_is_pending(void **state)
{
    struct fixture *fixture = *state;
    char pending[TEXT_MAX];
    const struct small_reply replies[] = {
        {.request = "GET /dir ", .status = "200 OK", .body = fixture->urls},
        {.request = "GET /nonce ", .status = "204 No Content" NONCE "one"},
        {.request = "POST /account ", .status = fixture->account, .body = "{}"},
        {.request = "POST /order ", .status = fixture->placed, .body = fixture->parts},
        {.request = "POST /", .status = "200 OK\r\nRetry-After: 1" NONCE "next", .body = pending},
        {}};

    snprintf(pending, sizeof pending,
             "{\"status\":\"pending\",\"identifier\":{\"value\":\"one.example\"},\"challenges\":[{"
             "\"type\":\"http-01\",\"status\":\"pending\",\"url\":\"http://127.0.0.1:%u/try\","
             "\"error\":{\"detail\":\"port closed\"}}]}",
             fixture->server.port);
    place(fixture, replies);
    while (!fixture->is_done && fixture->delay[0] == '\0') {
        uv_run(&fixture->loop, UV_RUN_ONCE);
    }
    assert_string_equal(fixture->delay, "it could not validate one.example: port closed");
    assert_string_equal(
        payload_after(fixture, UP_TO_ORDER "POST /name\nPOST /try\nPOST /name\nPOST /try\n"), "{}");
    fixture->order.deadline_ms = 0;
    while (!fixture->is_done) {
        uv_run(&fixture->loop, UV_RUN_ONCE);
    }
    assert_string_equal(fixture->end.why.text, fixture->delay);
}

static void test_order__repeats_a_step_after_a_passing_failure(void **state)
{
    struct fixture *fixture = *state;
    struct small_reply replies[] = {
        {.request = "GET /dir ", .status = "", .body = fixture->urls},
        {.request = "GET /nonce ", .status = "204 No Content" NONCE "one"},
        {.request = "POST /account ", .status = "502 Bad Gateway", .body = "<title>No route"},
        {}};

    place(fixture, replies);
    (void)payload_after(fixture, "GET /dir\n");
    replies[0].status = "200 OK";
    (void)payload_after(
        fixture, "GET /dir\nGET /dir\nGET /nonce\nPOST /account\nGET /nonce\nPOST /account\n");
    fixture->order.retry.end_ms = 0;
    while (!fixture->is_done) {
        uv_run(&fixture->loop, UV_RUN_ONCE);
    }
    assert_string_equal(fixture->end.why.text, "it responded with status 502: No route");
}

/* RFC 8555, 7.3.1. */
static void test_order__needs_the_secret_only_for_a_new_account(void **state)
{
    struct fixture *fixture = *state;
    struct small_reply replies[] = {
        {.request = "GET /dir ", .status = "200 OK", .body = fixture->urls},
        {.request = "GET /nonce ", .status = "204 No Content" NONCE "one"},
        {.request = "POST /account ", .status = fixture->account, .body = "{}"},
        {}};

    fixture->secret_id = "id";
    place(fixture, replies);
    assert_non_null(strstr(payload_after(fixture, "GET /dir\nGET /nonce\nPOST /account\n"),
                           "\"onlyReturnExisting\":true"));
    (void)payload_after(fixture, UP_TO_ORDER);
    order_cancel(&fixture->order);
    replies[2].status = "400 Bad Request";
    expect_end(fixture, replies, ERROR_DENIED, "a new account needs acme.eab_key_file");
}

static void test_order__asks_for_advice_where_there_is_any(void **state)
{
    struct fixture *fixture = *state;
    struct small_reply replies[] = {
        {.request = "GET /dir ", .status = "200 OK", .body = fixture->urls},
        {.request = "GET /advice/a.b ", .status = "200 OK\r\nRetry-After: 600", .body = "{}"},
        {.request = "GET /advice/a.page ", .status = "200 OK", .body = "<html>"},
        {}};

    fixture->only_asks = true;
    fixture->held_id = "a.b";
    expect_end(fixture, replies, OK, "");
    assert_non_null(fixture->end.advice);
    assert_int_equal(fixture->end.pause_ms, 600 * 1000);
    fixture->held_id = "a.page";
    expect_end(fixture, replies, ERROR_PEER, "without advice");
    fixture->held_id = "a.unknown";
    expect_end(fixture, replies, ERROR_DENIED, "status 404");
    replies[0].body = "{\"newNonce\":\"n\",\"newAccount\":\"a\",\"newOrder\":\"o\"}";
    expect_end(fixture, replies, OK, "");
    assert_null(fixture->end.advice);
}

static void test_order__can_be_cancelled(void **state)
{
    struct fixture *fixture = *state;
    const struct small_reply silent[] = {{.request = "GET /dir "}, {}};

    place(fixture, silent);
    while (fixture->server.log.size == 0) {
        uv_run(&fixture->loop, UV_RUN_ONCE);
    }
    order_cancel(&fixture->order);
    assert_false(fixture->is_done);
}

#define TEST(function) cmocka_unit_test_setup_teardown(function, open_fixture, close_fixture)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_order__says_which_name_was_refused_and_why),
        TEST(test_order__takes_the_pause_that_the_authority_wants),
        TEST(test_order__gives_up_where_each_nonce_is_refused),
        TEST(test_order__ends_with_what_is_no_authority),
        TEST(test_order__is_placed_plainly_if_it_cannot_replace),
        TEST(test_order__asks_for_advice_where_there_is_any),
        TEST(test_order__repeats_a_challenge_that_failed_but_is_pending),
        TEST(test_order__repeats_a_step_after_a_passing_failure),
        TEST(test_order__needs_the_secret_only_for_a_new_account),
        TEST(test_order__can_be_cancelled),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
