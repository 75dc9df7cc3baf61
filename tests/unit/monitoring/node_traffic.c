/* What the node counts, remembers and limits of its clients' requests. */

#include "base/bytes.h"
#include "base/log.h"
#include "node/core/config.h"
#include "node/core/route.h"
#include "node/core/traffic/counts.h"
#include "node/core/traffic/pace.h"
#include "node/core/traffic/recent.h"
#include "node/core/traffic/request.h"
#include "node/core/traffic/traffic.h"
#include "tests/lib/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static enum request_kind kind_of(const char *pattern, enum http_method method)
{
    const struct route route = {.pattern = pattern};

    return request_kind_of(&route, method);
}

static struct request_facts facts(const struct log_origin *origin, unsigned status)
{
    return (struct request_facts){.origin = origin,
                                  .kind = KIND_PULL_MANIFEST,
                                  .user = BYTES_LITERAL("alice"),
                                  .method = BYTES_LITERAL("GET"),
                                  .path = BYTES_LITERAL("/v2/dev/app/manifests/one"),
                                  .why = "",
                                  .status = status,
                                  .sent = 100,
                                  .ms = 30,
                                  .ended_ms = 1000000000000};
}

/* --- kinds ------------------------------------------------------------------------------------ */

static void test_kinds__what_clients_do_to_images(void **)
{
    assert_int_equal(kind_of("/v2/{name}/manifests/{reference}", HTTP_GET_), KIND_PULL_MANIFEST);
    assert_int_equal(kind_of("/mirror/{remote}/v2/{name}/manifests/{reference}", HTTP_GET_),
                     KIND_PULL_MANIFEST);
    assert_int_equal(kind_of("/v2/{name}/manifests/{reference}", HTTP_HEAD_), KIND_CHECK);
    assert_int_equal(kind_of("/v2/{name}/manifests/{reference}", HTTP_PUT_), KIND_PUSH_MANIFEST);
    assert_int_equal(kind_of("/v2/{name}/manifests/{reference}", HTTP_DELETE_), KIND_DELETE);
    assert_int_equal(kind_of("/v2/{name}/blobs/{digest}", HTTP_GET_), KIND_PULL_BLOB);
    assert_int_equal(kind_of("/v2/{name}/blobs/uploads/", HTTP_POST_), KIND_PUSH_BLOB);
    assert_int_equal(kind_of("/v2/{name}/blobs/uploads/{uuid}", HTTP_GET_), KIND_PUSH_BLOB);
    assert_int_equal(kind_of("/v2/{name}/tags/list", HTTP_GET_), KIND_LIST);
    assert_int_equal(kind_of("/v2/_catalog", HTTP_GET_), KIND_LIST);
}

static void test_kinds__everything_else(void **)
{
    assert_int_equal(kind_of("/v2/", HTTP_GET_), KIND_LOGIN);
    assert_int_equal(kind_of("/token", HTTP_POST_), KIND_LOGIN);
    assert_int_equal(kind_of("/api/v1/session", HTTP_GET_), KIND_LOGIN);
    assert_int_equal(kind_of("/api/v1/users", HTTP_GET_), KIND_API);
    assert_int_equal(kind_of("/", HTTP_GET_), KIND_HEALTH);
    assert_int_equal(kind_of("/metrics", HTTP_GET_), KIND_HEALTH);
    assert_int_equal(request_kind_of(NULL, HTTP_GET_), KIND_OTHER);
    for (int kind = 0; kind < REQUEST_KINDS; kind++) {
        assert_non_null(request_kind_name((enum request_kind)kind));
    }
}

/* --- counts ----------------------------------------------------------------------------------- */

static void expect(const struct buffer *text, const char *line)
{
    if (strstr(buffer_string(text), line) == NULL) {
        fail_msg("%s is missing in\n%s", line, buffer_string(text));
    }
}

static void test_counts__requests_show_by_kind_status_and_time(void **)
{
    struct traffic_counts *counts = traffic_counts_open();
    struct request_facts quick = facts(&log_origin_none, 200), slow = facts(&log_origin_none, 503);
    struct buffer text;

    slow.ms = 3600000;
    traffic_counts_request(counts, &quick);
    traffic_counts_request(counts, &quick);
    traffic_counts_request(counts, &slow);
    traffic_counts_login(counts, LOGIN_WRONG);
    traffic_counts_copy(counts, true);
    buffer_init(&text, 1u << 20);
    traffic_counts_print(counts, &text);
    expect(&text, "\ncaisson_http_requests_total{kind=\"pull_manifest\",code=\"200\"} 2\n");
    expect(&text, "\ncaisson_http_requests_total{kind=\"pull_manifest\",code=\"503\"} 1\n");
    expect(&text, "_bucket{kind=\"pull_manifest\",le=\"0.025\"} 0\n");
    expect(&text, "_bucket{kind=\"pull_manifest\",le=\"0.1\"} 2\n");
    expect(&text, "_bucket{kind=\"pull_manifest\",le=\"60\"} 2\n");
    expect(&text, "_bucket{kind=\"pull_manifest\",le=\"+Inf\"} 3\n");
    expect(&text, "_seconds_sum{kind=\"pull_manifest\"} 3600.060\n");
    expect(&text, "\ncaisson_http_response_bytes_total{kind=\"pull_manifest\"} 300\n");
    expect(&text, "\ncaisson_logins_total{result=\"wrong\"} 1\n");
    expect(&text, "\ncaisson_copies_total{result=\"made\"} 1\n");
    buffer_release(&text);
    traffic_counts_close(counts);
}

/* --- the last requests ------------------------------------------------------------------------ */

static json_t *find(struct recent *recent, const char *id)
{
    json_t *found = json_array();

    recent_find(recent, bytes_of_string(id), "node-1", found);
    return found;
}

static void test_recent__one_id_has_all_its_requests_in_order(void **)
{
    const struct log_origin one = {.id = "one"}, two = {.id = "two"};
    struct request_facts first = facts(&one, 202), second = facts(&one, 503),
                         other = facts(&two, 200);
    struct recent *recent = recent_open();
    json_t *found;

    second.ended_ms += 500;
    second.why = "no quorum";
    second.is_cut = true;
    recent_add(recent, &second);
    recent_add(recent, &other);
    recent_add(recent, &first);
    found = find(recent, "one");
    assert_int_equal(json_array_size(found), 2);
    assert_int_equal(json_integer_value(json_object_get(json_array_get(found, 0), "status")), 202);
    assert_null(json_object_get(json_array_get(found, 0), "because"));
    assert_string_equal(json_string_value(json_object_get(json_array_get(found, 1), "because")),
                        "no quorum");
    assert_string_equal(json_string_value(json_object_get(json_array_get(found, 1), "user")),
                        "alice");
    assert_true(json_is_true(json_object_get(json_array_get(found, 1), "cut")));
    json_decref(found);
    found = find(recent, "three");
    assert_int_equal(json_array_size(found), 0);
    json_decref(found);
    recent_close(recent);
}

static void test_recent__good_ones_do_not_push_out_failures(void **)
{
    const struct log_origin bad = {.id = "bad"}, good = {.id = "good"}, last = {.id = "last"};
    struct request_facts failed = facts(&bad, 500), fine = facts(&good, 200),
                         newest = facts(&last, 200);
    struct recent *recent = recent_open();
    json_t *found;

    recent_add(recent, &failed);
    recent_add(recent, &fine);
    for (unsigned i = 0; i < RECENT_MAX; i++) {
        recent_add(recent, &newest);
    }
    found = find(recent, "bad");
    assert_int_equal(json_array_size(found), 1);
    json_decref(found);
    found = find(recent, "good");
    assert_int_equal(json_array_size(found), 0);
    json_decref(found);
    found = find(recent, "last");
    assert_int_equal(json_array_size(found), RECENT_ANSWER_MAX);
    json_decref(found);
    recent_close(recent);
}

static void test_recent__long_and_broken_texts_are_cut(void **)
{
    const struct log_origin origin = {.id = "long"};
    struct request_facts request = facts(&origin, 200);
    struct recent *recent = recent_open();
    char path[400];
    json_t *found;
    const char *kept;

    for (size_t i = 0; i < sizeof path; i += 2) { /* An e with an accent is two bytes. */
        memcpy(path + i, "\xc3\xa9", 2);
    }
    request.path = bytes_of(path, sizeof path);
    request.user = BYTES_LITERAL("\xff");
    recent_add(recent, &request);
    found = find(recent, "long");
    kept = json_string_value(json_object_get(json_array_get(found, 0), "path"));
    assert_non_null(kept);
    assert_true(strlen(kept) > 100 && strlen(kept) < sizeof path && strlen(kept) % 2 == 0);
    assert_string_equal(json_string_value(json_object_get(json_array_get(found, 0), "user")), "?");
    json_decref(found);
    recent_close(recent);
}

/* --- limits ----------------------------------------------------------------------------------- */

static void test_pace__a_burst_then_the_rate(void **)
{
    struct pace *pace = calloc(1, sizeof *pace);
    unsigned taken = 0;

    assert_non_null(pace);
    while (pace_take(pace, 7, 5, 1000) == 0) {
        taken++;
    }
    assert_int_equal(taken, 5 * PACE_BURST_S);
    assert_int_equal(pace_take(pace, 7, 5, 1000), 1);
    assert_int_equal(pace_take(pace, 8, 5, 1000), 0); /* Somebody else. */
    assert_int_equal(pace_take(pace, 7, 5, 1200), 0); /* A fifth of a second later: one more. */
    assert_int_equal(pace_take(pace, 7, 5, 1200), 1);
    free(pace);
}

static void test_pace__more_clients_than_places(void **)
{
    struct pace *pace = calloc(1, sizeof *pace);

    assert_non_null(pace);
    while (pace_take(pace, 1, 1, 1000) == 0) {
    }
    for (uint64_t key = 2; key < 100000; key++) {
        assert_int_equal(pace_take(pace, key, 1, 1000), 0);
    }
    assert_int_not_equal(pace_take(pace, 1, 1, 1000), 0); /* Whoever sends most is remembered. */
    free(pace);
}

static void test_limit__users_and_networks_are_counted_apart(void **)
{
    static const uint8_t here[16] = {1}, there[16] = {2};
    struct traffic *traffic = traffic_open("node-1");
    struct config config;
    struct reason why;
    bool is_user;

    config_init(&config);
    assert_int_equal(traffic_use(traffic, &config, &why), OK);
    for (int i = 0; i < 1000; i++) {
        assert_int_equal(traffic_limit(traffic, BYTES_LITERAL("alice"), here, &is_user), 0);
    }
    config.requests_per_user = 1;
    config.requests_per_network = 2;
    assert_int_equal(traffic_use(traffic, &config, &why), OK);
    while (traffic_limit(traffic, BYTES_LITERAL("alice"), here, &is_user) == 0) {
    }
    assert_true(is_user);
    assert_int_equal(traffic_limit(traffic, BYTES_LITERAL("bob"), here, &is_user), 0);
    while (traffic_limit(traffic, BYTES_NONE, here, &is_user) == 0) {
    }
    assert_false(is_user);
    assert_int_equal(traffic_limit(traffic, BYTES_NONE, there, &is_user), 0);
    traffic_close(traffic);
    assert_int_equal(traffic_limit(NULL, BYTES_NONE, here, &is_user), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_kinds__what_clients_do_to_images),
        cmocka_unit_test(test_kinds__everything_else),
        cmocka_unit_test(test_counts__requests_show_by_kind_status_and_time),
        cmocka_unit_test(test_recent__one_id_has_all_its_requests_in_order),
        cmocka_unit_test(test_recent__good_ones_do_not_push_out_failures),
        cmocka_unit_test(test_recent__long_and_broken_texts_are_cut),
        cmocka_unit_test(test_pace__a_burst_then_the_rate),
        cmocka_unit_test(test_pace__more_clients_than_places),
        cmocka_unit_test(test_limit__users_and_networks_are_counted_apart),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
