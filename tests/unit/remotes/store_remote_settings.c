/* The settings of remotes, and what follows from them for names. */

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/remotes/known_settings.h"
#include "store/catalog/remotes/remote_settings.h"
#include "store/catalog/remotes/remotes.h"
#include "tests/lib/test.h"

#include <pthread.h>
#include <stdio.h>
#include <string.h>

#define URL "\"upstream\": \"https://registry.test\""

static struct remote_settings settings_of(const char *json)
{
    struct remote_settings settings;
    struct reason why = {""};

    if (remote_settings_read(bytes_of_string(json), &settings, &why) != OK) {
        fail_msg("%s: %s", json, why.text);
    }
    return settings;
}

static void test_settings__have_defaults(void **)
{
    struct remote_settings settings = settings_of("{" URL "}");

    assert_string_equal(settings.upstream, "https://registry.test");
    assert_string_equal(settings.preset, "generic");
    assert_string_equal(settings.credentials, "");
    assert_int_equal(settings.fresh_ms, 60000);
    assert_true(settings.unused_ms == REMOTE_FOR_EVER && settings.max_bytes == REMOTE_FOR_EVER &&
                settings.gone_ms == REMOTE_FOR_EVER);
    assert_int_equal(settings.copies, 2);
    assert_int_equal(settings.rate, 0);
    assert_true(settings.is_direct && !settings.is_offline);
    remote_settings_release(&settings);
}

static void test_settings__survive_writing(void **)
{
    static const char all[] =
        "{\"allow\":[\"library/**\"],\"auth_hosts\":[\"auth.test\"],\"copies\":1,\"credentials\":"
        "\"hub\",\"deny\":[\"library/bad\"],\"direct\":false,\"fixed\":[\"#.#.#\"],\"fresh_ms\":"
        "5000,\"keep\":{\"bytes\":1000,\"gone_ms\":0,\"unused_ms\":86400000},\"offline\":true,"
        "\"preset\":\"docker-hub\",\"rate\":1000000,\"serves\":[\"docker.io\"],\"upstream\":"
        "\"http://127.0.0.1:5000/v2x\"}";
    struct remote_settings settings = settings_of(all);
    struct buffer written;

    buffer_init(&written, 4096);
    remote_settings_write(&written, &settings);
    assert_string_equal(buffer_string(&written), all);
    remote_settings_release(&settings);
    buffer_release(&written);
}

static void test_settings__that_are_refused(void **)
{
    static const struct {
        const char *json, *why;
    } cases[] = {
        {"[]", "must be an object"},
        {"{}", "upstream must be a URL"},
        {"{\"upstream\": \"registry.test\"}", "upstream must be a URL"},
        {"{\"upstream\": \"ftp://registry.test\"}", "upstream must be a URL"},
        {"{\"upstream\": \"https://\"}", "upstream must be a URL"},
        {"{\"upstream\": \"https:///v2\"}", "upstream must be a URL"},
        {"{\"upstream\": \"https://ann:secret@registry.test\"}", "must not contain a login"},
        {"{\"upstream\": \"https://registry.test?a=b\"}", "must not contain a login"},
        {"{\"upstream\": \"https://registry.test/\"}", "must not end with"},
        {"{\"upstream\": \"https://a b\"}", "without spaces"},
        {"{\"upstream\": 5}", "without spaces"},
        {"{" URL ", \"upstrem\": 1}", "no setting \"upstrem\""},
        {"{" URL ", \"credentials\": \"../shadow\"}", "not a path"},
        {"{" URL ", \"credentials\": \".hidden\"}", "not a path"},
        {"{" URL ", \"serves\": \"docker.io\"}", "serves must be a list"},
        {"{" URL ", \"allow\": [1]}", "entries of allow must be strings"},
        {"{" URL ", \"fresh_ms\": 1}", "fresh_ms must be"},
        {"{" URL ", \"copies\": 0}", "copies must be"},
        {"{" URL ", \"copies\": 10}", "copies must be"},
        {"{" URL ", \"rate\": -1}", "rate must be"},
        {"{" URL ", \"direct\": \"yes\"}", "direct must be true or false"},
        {"{" URL ", \"keep\": 5}", "keep must be an object"},
        {"{" URL ", \"keep\": {\"unused\": 5}}", "keep has no setting \"unused\""},
        {"{" URL ", \"keep\": {\"bytes\": 0}}", "bytes must be"},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct remote_settings settings;
        struct reason why = {""};

        assert_int_equal(remote_settings_read(bytes_of_string(cases[i].json), &settings, &why),
                         ERROR_INVALID);
        if (strstr(why.text, cases[i].why) == NULL) {
            fail_msg("%s: %s", cases[i].json, why.text);
        }
    }
}

static bool allows(const struct remote_settings *settings, const char *name)
{
    return remote_settings_allow(settings, bytes_of_string(name));
}

static void test_settings__deny_wins_over_allow(void **)
{
    struct remote_settings lists = settings_of("{" URL ", \"allow\": [\"library/**\", \"a/*\"], "
                                               "\"deny\": [\"library/old*\"]}");
    struct remote_settings open = settings_of("{" URL ", \"deny\": [\"bad/**\"]}");

    assert_true(allows(&lists, "library/nginx") && allows(&lists, "a/b"));
    assert_false(allows(&lists, "a/b/c") || allows(&lists, "other/x") ||
                 allows(&lists, "library/oldest"));
    assert_true(allows(&open, "any/thing"));
    assert_false(allows(&open, "bad/thing"));
    remote_settings_release(&lists);
    remote_settings_release(&open);
}

static bool serves(const struct remote_settings *settings, const char *host)
{
    return remote_settings_serve(settings, bytes_of_string(host));
}

static void test_settings__docker_hub_has_three_names(void **)
{
    struct remote_settings settings = settings_of("{" URL ", \"serves\": [\"index.docker.io\"]}");

    assert_true(serves(&settings, "docker.io") && serves(&settings, "registry-1.docker.io") &&
                serves(&settings, "index.docker.io"));
    assert_false(serves(&settings, "quay.io") || serves(&settings, ""));
    remote_settings_release(&settings);
}

static void assert_whole(const struct remote_settings *settings, const char *repository,
                         const char *whole)
{
    struct buffer out;

    buffer_init(&out, 256);
    remote_repository_whole(settings, bytes_of_string(repository), &out);
    assert_string_equal(buffer_string(&out), whole);
    buffer_release(&out);
}

static void test_settings__docker_hub_has_a_library(void **)
{
    struct remote_settings hub = settings_of("{" URL ", \"preset\": \"docker-hub\"}");
    struct remote_settings other = settings_of("{" URL "}");

    assert_whole(&hub, "hub/nginx", "hub/library/nginx");
    assert_whole(&hub, "hub/library/nginx", "hub/library/nginx");
    assert_whole(&hub, "hub/grafana/loki", "hub/grafana/loki");
    assert_whole(&hub, "hub", "hub");
    assert_whole(&other, "quay/nginx", "quay/nginx");
    assert_true(bytes_equal_string(remote_upstream_name(bytes_of_string("hub/a/b")), "a/b"));
    assert_int_equal(remote_upstream_name(bytes_of_string("hub")).size, 0);
    remote_settings_release(&hub);
    remote_settings_release(&other);
}

static void *ask_elsewhere(void *data)
{
    return (void *)(uintptr_t)known_settings(*(struct bytes *)data, NULL);
}

static void test_known_settings__are_read_once_by_each_thread(void **)
{
    struct bytes first = BYTES_LITERAL("{" URL ", \"rate\": 1}");
    struct bytes second = BYTES_LITERAL("{" URL ", \"rate\": 2}");
    const struct remote_settings *known = known_settings(first, NULL);
    struct reason why = {""};
    void *elsewhere;
    pthread_t thread;
    char text[100];

    assert_int_equal(known->rate, 1);
    assert_int_equal(known_settings(second, NULL)->rate, 2);
    assert_ptr_equal(known_settings(first, NULL), known);
    assert_int_equal(pthread_create(&thread, NULL, ask_elsewhere, &first), 0);
    assert_int_equal(pthread_join(thread, &elsewhere), 0);
    assert_true(elsewhere != NULL && elsewhere != known);
    for (unsigned rate = 3; rate < 3 + 2 * REMOTES_MAX; rate++) { /* More than are remembered. */
        snprintf(text, sizeof text, "{" URL ", \"rate\": %u}", rate);
        assert_int_equal(known_settings(bytes_of_string(text), NULL)->rate, rate);
    }
    assert_int_equal(known_settings(first, NULL)->rate, 1);
    assert_null(known_settings(BYTES_LITERAL("{\"from\": \"later\"}"), &why));
    assert_non_null(strstr(why.text, "from"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_settings__have_defaults),
        cmocka_unit_test(test_settings__survive_writing),
        cmocka_unit_test(test_settings__that_are_refused),
        cmocka_unit_test(test_settings__deny_wins_over_allow),
        cmocka_unit_test(test_settings__docker_hub_has_three_names),
        cmocka_unit_test(test_settings__docker_hub_has_a_library),
        cmocka_unit_test(test_known_settings__are_read_once_by_each_thread),
    };

    return cmocka_run_group_tests_name("store/remote_settings", tests, NULL, NULL);
}
