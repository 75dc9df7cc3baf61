#include "base/address.h"
#include "base/error.h"
#include "base/resolver.h"
#include "tests/lib/fake_resolver.h"

constexpr int WAIT_MS = 60000; /* Only stops what hangs. */

static void expect(const char *address, const char *wanted)
{
    char out[RESOLVED_MAX] = "";
    struct reason why = {""};

    if (resolver_wait(address, out, &why) != OK || strcmp(out, wanted) != 0) {
        fail_msg("%s gives '%s', not '%s': %s", address, out, wanted, why.text);
    }
}

/* Until the background has a newer answer. */
static void expect_soon(const char *address, const char *wanted)
{
    char out[RESOLVED_MAX] = "";

    for (int i = 0; i < WAIT_MS && strcmp(out, wanted) != 0; i++) {
        assert_int_equal(resolver_get(address, out, NULL), OK);
        usleep(1000);
    }
    assert_string_equal(out, wanted);
}

static void test_address_check__names_and_literals(void **)
{
    static const char *const good[] = {"node-1:5100",   "node_1.Example.:1", "a.b2.c3d:65535",
                                       "10.0.0.1:5100", "[::1]:5100",        "127.0.0.1:0"};
    static const char *const bad[] = {
        "",     "node-1", "node-1:", "node-1:0",      "node-1:65536", ":5100",      "a..b:1",
        ".a:1", "-a:1",   "a-:1",    "10.0.0.300:1",  "10.0.0:1",     "a b:1",      "a/b:1",
        "..:1", "a.:b",   "[a]:1",   "node-1:5100\n", "n@m:1",        "h\xc3\xb6:1"};
    struct reason why;

    for (size_t i = 0; i < sizeof good / sizeof good[0]; i++) {
        if (address_check(good[i], &why) != OK) {
            fail_msg("%s", why.text);
        }
        assert_int_equal(address_is_name(good[i]), i < 3);
    }
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        if (address_check(bad[i], &why) != ERROR_INVALID || address_is_name(bad[i])) {
            fail_msg("'%s' counts as an address", bad[i]);
        }
    }
}

static void test_resolver__addresses_need_no_lookup(void **)
{
    char out[RESOLVED_MAX];
    struct reason why;

    assert_int_equal(resolver_get("10.0.0.1:5100", out, &why), OK);
    assert_string_equal(out, "10.0.0.1:5100");
    assert_int_equal(resolver_get("[2001:db8::1]:5100", out, &why), OK);
    assert_string_equal(out, "[2001:db8::1]:5100");
    assert_int_equal(resolver_get("nonsense", out, &why), ERROR_INVALID);
    assert_int_equal(fake_times_asked(), 0);
}

static void test_resolver__a_lookup_makes_nobody_wait(void **)
{
    char out[RESOLVED_MAX];
    struct reason why;

    fake_names_lead_to("10.0.0.1", "");
    fake_set_hanging(true);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(resolver_get("slow.test:5100", out, &why), ERROR_BUSY);
    }
    assert_int_equal(resolver_find("slow.test", 1, &(struct resolved){}, &why), ERROR_BUSY);
    assert_true(fake_times_asked() <= 1); /* One thread, however often it is asked for. */
    fake_set_hanging(false);
    expect("slow.test:5100", "10.0.0.1:5100");
    expect("slow.test:5200", "10.0.0.1:5200");
}

static void test_resolver__a_name_that_leads_nowhere(void **)
{
    char out[RESOLVED_MAX];
    struct reason why;

    fake_names_lead_to("", "");
    assert_int_equal(resolver_wait("gone.test:1", out, &why), ERROR_UNAVAILABLE);
    assert_non_null(strstr(why.text, "gone.test"));
    fake_names_lead_to("10.0.0.9", "");
    for (int i = 0; i < WAIT_MS && resolver_get("gone.test:1", out, &why) != OK; i++) {
        usleep(1000);
    }
    assert_string_equal(out, "10.0.0.9:1");
}

/* The host moves; and the name server dies. */
static void test_resolver__the_newest_answer_counts_and_the_last_one_stays(void **)
{
    fake_names_lead_to("10.0.0.1", "");
    expect("moves.test:1", "10.0.0.1:1");
    fake_names_lead_to("10.0.0.2", "");
    resolver_expire("moves.test:1");
    expect_soon("moves.test:1", "10.0.0.2:1");
    fake_names_lead_to("", "");
    resolver_expire("moves.test:1");
    for (unsigned asked = fake_times_asked(); fake_times_asked() == asked;) {
        expect("moves.test:1", "10.0.0.2:1");
        usleep(1000);
    }
    expect("moves.test:1", "10.0.0.2:1");
}

static void test_resolver__a_newer_answer_is_worth_a_moment(void **)
{
    fake_names_lead_to("10.0.0.1", "");
    expect("asks.test:1", "10.0.0.1:1");
    assert_false(resolver_is_asking("asks.test:1"));
    assert_false(resolver_is_asking("10.0.0.1:1"));
    fake_set_hanging(true);
    do { /* A name is not looked up all the time. */
        usleep(1000);
        resolver_expire("asks.test:1");
    } while (!resolver_is_asking("asks.test:1"));
    while (resolver_is_asking("asks.test:1")) {
        usleep(1000);
    }
    expect("asks.test:1", "10.0.0.1:1");
    fake_set_hanging(false);
}

static void test_resolver__a_name_with_two_addresses(void **)
{
    fake_names_lead_to("10.0.0.1", "10.0.0.2");
    expect("two.test:1", "10.0.0.1:1");
    resolver_expire("two.test:1");
    expect("two.test:1", "10.0.0.2:1");
    resolver_expire("two.test:1");
    expect("two.test:1", "10.0.0.1:1");
}

/* Members keep the address of a name that was deleted, because Kubernetes deletes that of a pod. */
static void test_resolver__others_get_all_addresses_while_the_name_exists(void **)
{
    struct resolved found;
    struct reason why;

    fake_names_lead_to("10.0.0.1", "10.0.0.2");
    assert_int_equal(resolver_find_waiting("all.test", 443, &found, &why), OK);
    assert_int_equal(found.n, 2);
    assert_int_equal(ntohs(found.all[1].four.sin_port), 443);
    assert_int_equal(resolver_find("[fd00::1]", 80, &found, &why), OK);
    assert_int_equal(ntohs(found.all[0].six.sin6_port), 80);
    fake_names_lead_to("", "");
    for (int i = 0; i < WAIT_MS && resolver_find_waiting("all.test", 1, &found, &why) == OK; i++) {
        resolver_expire("all.test:1");
        usleep(1000);
    }
    assert_non_null(strstr(why.text, "all.test cannot be looked up"));
    assert_int_equal(resolver_get("all.test:1", (char[RESOLVED_MAX]){""}, &why), OK);
}

static bool may_be(const char *address, const char *literal)
{
    struct sockaddr_storage wanted;

    assert_int_equal(address_parse(literal, &wanted, NULL), OK);
    return resolver_may_be(address, (const struct sockaddr *)&wanted);
}

static void test_resolver__a_name_is_looked_up_before_a_guard_asks(void **)
{
    unsigned n_before = fake_times_asked();

    fake_names_lead_to("10.0.0.1", "10.0.0.2");
    resolver_prepare("prepared.test:5000");
    for (int i = 0; fake_times_asked() == n_before; i++) {
        assert_true(i < WAIT_MS);
        usleep(1000);
    }
    expect("prepared.test:5000", "10.0.0.1:5000");
    assert_false(may_be("prepared.test:5000", "10.0.0.7:5000"));
}

static void test_resolver__guards_know_what_is_behind_a_name(void **)
{
    fake_names_lead_to("10.0.0.1", "10.0.0.2");
    fake_set_hanging(true);
    assert_true(may_be("guard.test:5100", "10.0.0.7:5100")); /* Nobody knows yet. */
    assert_false(may_be("guard.test:5100", "10.0.0.7:5101"));
    fake_set_hanging(false);
    expect("guard.test:5100", "10.0.0.1:5100");
    assert_false(may_be("guard.test:5100", "10.0.0.7:5100"));
    assert_true(may_be("guard.test:5100", "10.0.0.1:5100"));
    assert_true(may_be("guard.test:5100", "10.0.0.2:5100"));
    assert_true(may_be("guard.test:5100", "[::ffff:10.0.0.2]:5100"));
    assert_false(may_be("guard.test:5100", "10.0.0.2:443"));
    assert_false(may_be("10.0.0.1:5100", "10.0.0.1:5100")); /* No name. */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_address_check__names_and_literals),
        cmocka_unit_test(test_resolver__addresses_need_no_lookup),
        cmocka_unit_test(test_resolver__a_lookup_makes_nobody_wait),
        cmocka_unit_test(test_resolver__a_name_that_leads_nowhere),
        cmocka_unit_test(test_resolver__the_newest_answer_counts_and_the_last_one_stays),
        cmocka_unit_test(test_resolver__a_newer_answer_is_worth_a_moment),
        cmocka_unit_test(test_resolver__a_name_with_two_addresses),
        cmocka_unit_test(test_resolver__others_get_all_addresses_while_the_name_exists),
        cmocka_unit_test(test_resolver__a_name_is_looked_up_before_a_guard_asks),
        cmocka_unit_test(test_resolver__guards_know_what_is_behind_a_name),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
