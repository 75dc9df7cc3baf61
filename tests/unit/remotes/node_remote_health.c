/* Whether the registries behind remotes answer, as several nodes know it. */

#include "base/bytes.h"
#include "node/api/remotes/health.h"
#include "tests/lib/test.h"

#include <jansson.h>

constexpr uint64_t NOW_MS = 1800000000000; /* 2027-01-15T08:00:00Z */

/* The state of the remote "hub", as the API shows it, after this node knows a and hears b. */
static json_t *merged(const char *a, const char *b)
{
    json_t *health = json_object(), *ours = json_loads(a, 0, NULL),
           *theirs = json_loads(b, 0, NULL);
    json_t *state = json_object();

    assert_non_null(ours);
    assert_non_null(theirs);
    health_merge(health, "a", ours);
    health_merge(health, "b", theirs);
    json_decref(ours);
    json_decref(theirs);
    health_show(health, BYTES_LITERAL("hub"), NOW_MS, state);
    json_decref(health);
    return state;
}

static void check(const char *a, const char *b, const char *expected)
{
    json_t *state = merged(a, b), *wanted = json_loads(expected, 0, NULL);

    assert_non_null(wanted);
    if (!json_equal(state, wanted)) {
        char *text = json_dumps(state, JSON_SORT_KEYS);

        fail_msg("%s instead of %s", text, expected);
    }
    json_decref(wanted);
    json_decref(state);
}

#define REFUSED "{\"hub\": {\"up\": false, \"trouble\": \"401 for the login\", \"age_ms\": 2000}}"

static void test_health__trouble_of_any_node_shows(void **)
{
    check("{}", REFUSED, "{\"up\": false, \"trouble\": \"401 for the login\"}");
    check(REFUSED, "{}", "{\"up\": false, \"trouble\": \"401 for the login\"}");
    check(REFUSED, "{\"ghcr\": {\"up\": true, \"trouble\": \"\", \"age_ms\": 1}}",
          "{\"up\": false, \"trouble\": \"401 for the login\"}");
    check("{\"ghcr\": {\"up\": true, \"trouble\": \"\", \"age_ms\": 1}}", "{}", "{}");
}

/* Whichever node had the success, and whichever is asked. */
static void test_health__a_later_success_ends_it(void **)
{
    static const char later[] =
        "{\"hub\": {\"up\": true, \"trouble\": \"\", \"age_ms\": 1000, \"good_age_ms\": 1000, "
        "\"limit_remaining\": 7}}";
    static const char earlier[] =
        "{\"hub\": {\"up\": true, \"trouble\": \"\", \"age_ms\": 3000, \"good_age_ms\": 3000}}";
    static const char good[] =
        "{\"up\": true, \"answered\": \"2027-01-15T07:59:59.000Z\", \"limit_remaining\": 7}";
    static const char bad[] = "{\"up\": false, \"trouble\": \"401 for the login\", "
                              "\"answered\": \"2027-01-15T07:59:57.000Z\"}";

    check(REFUSED, later, good);
    check(later, REFUSED, good);
    check(REFUSED, earlier, bad);
    check(earlier, REFUSED, bad);
}

#define CUT_OFF(age)                                                                               \
    "{\"hub\": {\"up\": false, \"trouble\": \"no route\", \"local\": true, \"age_ms\": " age "}}"
#define WELL(age) "{\"hub\": {\"up\": true, \"trouble\": \"\", \"age_ms\": " age "}}"
#define NAMED(node)                                                                                \
    "{\"up\": true, \"failing_nodes\": [{\"node\": \"" node                                        \
    "\", \"ok\": false, \"trouble\": \"no route\"}]}"
#define DOWN "{\"up\": false, \"trouble\": \"no route\"}"

static void test_health__one_nodes_trouble_is_not_the_upstreams(void **)
{
    static const char *const rows[][3] = {
        {CUT_OFF("2000"), WELL("1000"), NAMED("a")},
        {WELL("9000"), CUT_OFF("2000"), NAMED("b")},
        {CUT_OFF("900000"), WELL("1000"), "{\"up\": true}"},
        {CUT_OFF("2000"), WELL("90000"), DOWN},
        {CUT_OFF("2000"), CUT_OFF("1000"), DOWN},
        {CUT_OFF("2000"), "{}", DOWN},
        {CUT_OFF("3000"), REFUSED, "{\"up\": false, \"trouble\": \"401 for the login\"}"},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        check(rows[i][0], rows[i][1], rows[i][2]);
    }
}

/* A member of another version may send such reports. */
static void test_health__what_makes_no_sense_is_nothing(void **)
{
    static const char *const odd[] = {"[1, 2]", "{\"hub\": 7}", "{\"hub\": {}}",
                                      "{\"hub\": {\"age_ms\": \"soon\", \"good_age_ms\": null}}"};

    for (size_t i = 0; i < sizeof odd / sizeof odd[0]; i++) {
        check("{}", odd[i], "{}");
        check(REFUSED, odd[i], "{\"up\": false, \"trouble\": \"401 for the login\"}");
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_health__trouble_of_any_node_shows),
        cmocka_unit_test(test_health__a_later_success_ends_it),
        cmocka_unit_test(test_health__one_nodes_trouble_is_not_the_upstreams),
        cmocka_unit_test(test_health__what_makes_no_sense_is_nothing),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
