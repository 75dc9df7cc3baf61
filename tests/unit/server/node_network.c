#include "base/address.h"
#include "base/error.h"
#include "node/core/network.h"
#include "tests/lib/test.h"

static struct sockaddr_storage at(const char *text)
{
    struct sockaddr_storage out;
    struct reason why;

    assert_int_equal(address_parse(text, &out, &why), OK);
    return out;
}

/* Every way to write "this machine" or "this network" is found out. */
static void test_address_is_public__only_what_is_given_out(void **)
{
    static const char *const inside[] = {"0.0.0.0:80",
                                         "10.1.2.3:80",
                                         "100.64.0.1:80",
                                         "127.0.0.1:80",
                                         "127.255.0.1:80",
                                         "169.254.169.254:80",
                                         "172.16.0.1:80",
                                         "172.31.255.255:80",
                                         "192.168.1.1:80",
                                         "192.0.0.170:80",
                                         "198.18.0.1:80",
                                         "224.0.0.1:80",
                                         "255.255.255.255:80",
                                         "[::]:80",
                                         "[::1]:80",
                                         "[::ffff:127.0.0.1]:80",
                                         "[::ffff:10.0.0.1]:80",
                                         "[::127.0.0.1]:80",
                                         "[64:ff9b::7f00:1]:80",
                                         "[2002:7f00:1::]:80",
                                         "[2001:0:1::]:80",
                                         "[fe80::1]:80",
                                         "[fc00::1]:80",
                                         "[fd12::1]:80",
                                         "[ff02::1]:80",
                                         "[2001:db8::1]:80"};
    static const char *const outside[] = {"1.1.1.1:80", "172.32.0.1:80", "100.128.0.1:80",
                                          "[2606:4700::1]:80", "[::ffff:1.1.1.1]:80"};
    size_t i;

    for (i = 0; i < sizeof inside / sizeof inside[0]; i++) {
        struct sockaddr_storage address = at(inside[i]);

        if (address_is_public((const struct sockaddr *)&address)) {
            fail_msg("%s is no public address", inside[i]);
        }
    }
    for (i = 0; i < sizeof outside / sizeof outside[0]; i++) {
        struct sockaddr_storage address = at(outside[i]);

        if (!address_is_public((const struct sockaddr *)&address)) {
            fail_msg("%s is a public address", outside[i]);
        }
    }
}

static bool has(const char *network, const char *address)
{
    struct sockaddr_storage where = at(address);
    struct network parsed;
    struct reason why;

    assert_int_equal(network_parse(network, &parsed, &why), OK);
    return network_has(&parsed, (const struct sockaddr *)&where);
}

static void test_network__has_what_its_prefix_says(void **)
{
    static const char *const bad[] = {"",           "10.0.0.0/33", "10.0.0.0/", "10.0.0/8",
                                      "10.0.0.0/x", "10.0.0.0/-1", "::/129",    "example.org"};
    struct network parsed;
    struct reason why;
    size_t i;

    assert_true(has("10.0.0.0/8", "10.255.0.1:80"));
    assert_false(has("10.0.0.0/8", "11.0.0.1:80"));
    assert_true(has("172.16.0.0/12", "172.31.0.1:80"));
    assert_false(has("172.16.0.0/12", "172.32.0.1:80"));
    assert_true(has("127.0.0.1", "127.0.0.1:80"));
    assert_false(has("127.0.0.1", "127.0.0.2:80"));
    assert_true(has("10.0.0.0/8", "[::ffff:10.0.0.1]:80"));
    assert_true(has("fd00::/8", "[fd12::1]:80"));
    assert_true(has("0.0.0.0/0", "1.2.3.4:80"));
    assert_false(has("0.0.0.0/0", "[fd12::1]:80"));
    for (i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        assert_int_equal(network_parse(bad[i], &parsed, &why), ERROR_INVALID);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_address_is_public__only_what_is_given_out),
        cmocka_unit_test(test_network__has_what_its_prefix_says),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
