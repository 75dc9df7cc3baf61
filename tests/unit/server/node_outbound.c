#include "base/address.h"
#include "base/error.h"
#include "node/core/network.h"
#include "node/core/peers/outbound.h"
#include "tests/lib/test.h"

#include <string.h>

static bool is_own(void *, const struct sockaddr *)
{
    return false;
}

static bool is_port_5000(void *, const struct sockaddr *address)
{
    struct sockaddr_storage own;

    assert_int_equal(address_parse("10.1.2.3:5000", &own, NULL), OK);
    return address_is_same((const struct sockaddr *)&own, address);
}

static enum error judge(const struct outbound_rules *rules, const char *text, struct reason *why)
{
    struct sockaddr_storage address;

    assert_int_equal(address_parse(text, &address, NULL), OK);
    *why = (struct reason){""};
    return outbound_judge(rules, (const struct sockaddr *)&address, why);
}

static void test_judge__private_addresses_need_the_setting(void **)
{
    struct network network;
    struct outbound_rules rules = {.setting = "access_networks", .is_own = is_own};
    struct reason why;

    assert_int_equal(judge(&rules, "8.8.8.8:443", &why), OK);
    assert_int_equal(judge(&rules, "10.1.2.3:636", &why), ERROR_DENIED);
    assert_non_null(strstr(why.text, "access_networks"));
    assert_int_equal(network_parse("10.1.0.0/16", &network, &why), OK);
    rules.networks = &network;
    rules.n_networks = 1;
    assert_int_equal(judge(&rules, "10.1.2.3:636", &why), OK);
    assert_int_equal(judge(&rules, "10.2.2.3:636", &why), ERROR_DENIED);
}

static void test_judge__own_ports_and_link_local_are_barred_in_any_network(void **)
{
    struct network networks[2];
    struct outbound_rules rules = {.setting = "access_networks",
                                   .networks = networks,
                                   .n_networks = 2,
                                   .is_own = is_port_5000};
    struct reason why;

    assert_int_equal(network_parse("0.0.0.0/0", &networks[0], &why), OK);
    assert_int_equal(network_parse("::/0", &networks[1], &why), OK);
    assert_int_equal(judge(&rules, "10.1.2.3:5000", &why), ERROR_DENIED);
    assert_non_null(strstr(why.text, "port of this cluster"));
    assert_int_equal(judge(&rules, "10.1.2.3:5001", &why), OK);
    assert_int_equal(judge(&rules, "169.254.1.1:80", &why), OK);
    rules.bars_link_local = true;
    assert_int_equal(judge(&rules, "169.254.1.1:80", &why), ERROR_DENIED);
    assert_int_equal(judge(&rules, "[::ffff:169.254.1.1]:80", &why), ERROR_DENIED);
    assert_int_equal(judge(&rules, "[fe80::1]:80", &why), ERROR_DENIED);
    assert_int_equal(judge(&rules, "169.253.1.1:80", &why), OK);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_judge__private_addresses_need_the_setting),
        cmocka_unit_test(test_judge__own_ports_and_link_local_are_barred_in_any_network),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
