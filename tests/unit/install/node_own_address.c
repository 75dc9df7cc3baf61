#include "base/address.h"
#include "base/error.h"
#include "node/core/own_address.h"
#include "tests/lib/test.h"

static void test_own_address__takes_addresses_with_and_without_brackets(void **)
{
    static const char *const refused[] = {
        "",     "10.0.0.300", "10.0.0.1:5000", "0.0.0.0", "node-1:5000",
        "[::]", "::",         "[2001:db8::1",  "10.0.0.", "127.1"};
    char host[HOST_MAX], address[ADDRESS_MAX];
    struct reason why;

    assert_int_equal(own_address_parse("10.0.0.1", host, &why), OK);
    assert_string_equal(host, "10.0.0.1");
    assert_int_equal(own_address_parse("2001:db8::1", host, &why), OK);
    assert_string_equal(host, "[2001:db8::1]");
    assert_int_equal(own_address_parse("[2001:db8::1]", host, &why), OK);
    address_at(host, "127.0.0.1:5000", address);
    assert_string_equal(address, "[2001:db8::1]:5000");
    address_host(address, host);
    assert_string_equal(host, "[2001:db8::1]");
    /* No machine has an address that is reserved for documentation. */
    assert_string_equal(address_listen_host(host), "[::]");
    assert_string_equal(address_listen_host("192.0.2.1"), "[::]");
    assert_string_equal(address_listen_host("127.0.0.2"), "127.0.0.2");
    assert_int_equal(own_address_parse("node-1.example", host, &why), OK);
    assert_string_equal(host, "node-1.example");
    assert_string_equal(address_listen_host(host), "[::]");
    for (size_t i = 0; i < sizeof refused / sizeof refused[0]; i++) {
        if (own_address_parse(refused[i], host, &why) != ERROR_INVALID) {
            fail_msg("'%s' is taken for %s", refused[i], host);
        }
    }
}

static void test_own_address__knows_who_reaches_it(void **)
{
    assert_true(address_is_loopback("127.0.0.1:5000"));
    assert_true(address_is_loopback("127.8.9.1:0"));
    assert_true(address_is_loopback("[::1]:5000"));
    assert_false(address_is_loopback("10.0.0.1:5000"));
    assert_false(address_is_loopback("0.0.0.0:5000"));
    assert_false(address_is_loopback("[2001:db8::1]:5000"));
    assert_true(address_is_wildcard("0.0.0.0:5000"));
    assert_true(address_is_wildcard("[::]:5000"));
    assert_false(address_is_wildcard("[::1]:5000"));
    assert_false(address_is_wildcard("127.0.0.1:5000"));
}

/* Packets to this machine leave from the address that they go to. */
static void test_own_address__towards_a_peer(void **)
{
    char host[HOST_MAX];
    struct reason why;

    assert_int_equal(own_address_towards("127.0.0.1:9", host, &why), OK);
    assert_string_equal(host, "127.0.0.1");
    assert_int_equal(own_address_towards("nowhere", host, &why), ERROR_INVALID);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_own_address__takes_addresses_with_and_without_brackets),
        cmocka_unit_test(test_own_address__knows_who_reaches_it),
        cmocka_unit_test(test_own_address__towards_a_peer),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
