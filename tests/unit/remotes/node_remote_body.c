#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "node/api/remotes/settings.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/table.h"
#include "tests/lib/remote_fixture.h"

/* The settings of remotes as people write them. The fixture's remote hub serves docker.io. */

static enum error read_body(struct catalog_fixture *fixture, const char *name, const char *text,
                            struct buffer *out, struct reason *why)
{
    struct catalog_txn txn;
    json_t *body = NULL;
    enum error error;

    buffer_init(out, REMOTE_SETTINGS_SIZE_MAX);
    assert_int_equal(json_parse(bytes_of_string(text), 8192, &body, why), OK);
    catalog_read(fixture->catalog, &txn);
    error = remote_body_read(&txn, bytes_of_string(name), body, out, why);
    catalog_read_end(&txn);
    json_decref(body);
    return error;
}

static void test_remote_body__understands_people(void **)
{
    static const struct {
        const char *name, *body, *stored; /* A part of what is kept. */
    } cases[] = {
        {"x", "{\"upstream\": \"https://ghcr.io/\"}", "\"upstream\":\"https://ghcr.io\""},
        {"x", "{\"upstream\": \"https://ghcr.io\"}", "\"preset\":\"ghcr\""},
        {"x", "{\"upstream\": \"https://ghcr.io\"}", "\"serves\":[\"ghcr.io\"]"},
        {"x", "{\"upstream\": \"https://a.example:5000\"}", "\"serves\":[\"a.example:5000\"]"},
        {"x", "{\"upstream\": \"https://a.example\", \"serves\": []}", "\"serves\":[]"},
        {"quay", "{}", "\"upstream\":\"https://quay.io\""},
        {"x", "{\"preset\": \"k8s\"}", "\"upstream\":\"https://registry.k8s.io\""},
        /* Another remote serves docker.io already. */
        {"x", "{\"preset\": \"docker-hub\"}", "\"serves\":[]"},
        {"hub", "{\"preset\": \"docker-hub\"}", "\"serves\":[\"docker.io\"]"},
        {"x", "{\"preset\": \"quay\", \"fresh\": \"1h30m\"}", "\"fresh_ms\":5400000"},
        {"x", "{\"preset\": \"quay\", \"keep\": {\"bytes\": \"200GiB\"}}",
         "\"bytes\":214748364800"},
        {"x", "{\"preset\": \"quay\", \"keep\": {\"gone\": 0}}", "\"gone_ms\":0"},
        {"x", "{\"preset\": \"quay\", \"keep\": {\"gone\": \"0s\"}}", "\"gone_ms\":0"},
        {"x", "{\"preset\": \"quay\", \"rate\": \"50MB\"}", "\"rate\":50000000"},
        {"x", "{\"remote\": \"x\", \"name\": \"x\", \"state\": {}, \"preset\": \"quay\"}",
         "quay.io"},
    };
    struct catalog_fixture fixture;

    remote_fixture_init(&fixture);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct reason why = {""};
        struct buffer stored;

        if (read_body(&fixture, cases[i].name, cases[i].body, &stored, &why) != OK ||
            strstr(buffer_string(&stored), cases[i].stored) == NULL) {
            fail_msg("%s: %s %s", cases[i].body, buffer_string(&stored), why.text);
        }
        buffer_release(&stored);
    }
    fixture_release(&fixture);
}

static void test_remote_body__says_what_is_wrong(void **)
{
    static const struct {
        const char *body, *sentence;
    } cases[] = {
        {"{}", "needs an upstream"},
        {"{\"preset\": \"acr\"}", "needs an upstream"},
        {"{\"preset\": \"dockerhub\"}", "is not one of docker-hub, ghcr"},
        {"{\"upstream\": \"hub\"}", "upstream must be a URL"},
        {"{\"upstream\": \"http://a.example:/\"}", "not http://a.example:"},
        {"{\"upstream\": \"http://a.example:/team\"}", "not http://a.example:/team"},
        {"{\"upstream\": \"http://a.example:five\"}", "not http://a.example:five"},
        {"{\"preset\": \"quay\", \"speed\": 1}", "speed"},
        {"{\"preset\": \"quay\", \"fresh\": 60}", "fresh must be a duration"},
        {"{\"preset\": \"quay\", \"fresh\": \"soon\"}", "fresh"},
        {"{\"preset\": \"quay\", \"fresh\": \"0s\"}", "fresh"},
        {"{\"preset\": \"quay\", \"rate\": \"fast\"}", "rate"},
        {"{\"preset\": \"quay\", \"keep\": {\"days\": 3}}", "days"},
        {"{\"preset\": \"quay\", \"allow\": \"library/**\"}", "allow must be a list"},
        {"{\"preset\": \"quay\", \"credentials\": \"../etc/passwd\"}", "not a path"},
        {"{\"preset\": \"quay\", \"remote\": \"y\"}", "is called x here"},
        {"{\"preset\": \"quay\", \"name\": \"y\"}", "names cannot be changed"},
    };
    struct catalog_fixture fixture;

    remote_fixture_init(&fixture);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct reason why = {""};
        struct buffer stored;

        if (read_body(&fixture, "x", cases[i].body, &stored, &why) == OK ||
            strstr(why.text, cases[i].sentence) == NULL) {
            fail_msg("%s: %s %s", cases[i].body, buffer_string(&stored), why.text);
        }
        buffer_release(&stored);
    }
    fixture_release(&fixture);
}

/* What is shown can be put back, and then is the same. */
static void test_remote_body__comes_back_as_it_went(void **)
{
    static const char body[] =
        "{\"upstream\": \"https://a.example\", \"fresh\": \"90s\", \"credentials\": \"a\", "
        "\"fixed\": [\"#.#\"], \"allow\": [\"b/**\"], \"copies\": 3, \"direct\": false, "
        "\"offline\": true, \"keep\": {\"unused\": \"30d\", \"bytes\": 5000, \"gone\": \"0s\"}}";
    struct catalog_fixture fixture;
    struct reason why = {""};
    struct buffer stored, shown, again;
    struct remote_record remote = {.name = BYTES_LITERAL("x")};
    json_t *object;

    remote_fixture_init(&fixture);
    assert_int_equal(read_body(&fixture, "x", body, &stored, &why), OK);
    remote.settings = buffer_view(&stored);
    object = remote_body_write(&remote);
    buffer_init(&shown, REMOTE_SETTINGS_SIZE_MAX);
    json_write(&shown, object);
    json_decref(object);
    assert_non_null(strstr(buffer_string(&shown), "\"fresh\":\"90s\""));
    assert_non_null(strstr(buffer_string(&shown), "\"unused\":\"30d\""));
    assert_int_equal(read_body(&fixture, "x", buffer_string(&shown), &again, &why), OK);
    assert_string_equal(buffer_string(&again), buffer_string(&stored));
    buffer_release(&stored);
    buffer_release(&shown);
    buffer_release(&again);
    fixture_release(&fixture);
}

/* Whoever sets another upstream says which login it gets. */
static void test_remote_body__a_login_stays_with_its_registry(void **)
{
    static const struct {
        const char *body;
        enum error error;
    } cases[] = {
        {"{\"upstream\": \"https://a.example/images\", \"credentials\": \"a\"}", OK},
        {"{\"upstream\": \"https://b.example\", \"credentials\": \"a\"}", ERROR_INVALID},
        {"{\"upstream\": \"http://a.example\", \"credentials\": \"a\"}", ERROR_INVALID},
        {"{\"upstream\": \"https://b.example\", \"credentials\": \"b\"}", OK},
        {"{\"upstream\": \"https://b.example\"}", OK},
    };
    struct catalog_fixture fixture;

    remote_fixture_init(&fixture);
    assert_int_equal(
        put_remote(&fixture, "x", "{\"upstream\": \"https://a.example\", \"credentials\": \"a\"}"),
        OK);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct reason why = {""};
        struct buffer stored;

        if (read_body(&fixture, "x", cases[i].body, &stored, &why) != cases[i].error) {
            fail_msg("%s: %s", cases[i].body, why.text);
        }
        buffer_release(&stored);
    }
    fixture_release(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_remote_body__understands_people),
        cmocka_unit_test(test_remote_body__says_what_is_wrong),
        cmocka_unit_test(test_remote_body__comes_back_as_it_went),
        cmocka_unit_test(test_remote_body__a_login_stays_with_its_registry),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
