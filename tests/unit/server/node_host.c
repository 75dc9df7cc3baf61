#include "base/bytes.h"
#include "node/core/host.h"
#include "tests/lib/test.h"

#include <string.h>

static void test_host_read__names_addresses_and_ports(void **)
{
    static const struct {
        const char *text;
        unsigned port;
        bool is_address, is_loopback;
    } hosts[] = {
        {"registry.example", 0, false, false},
        {"registry.example.:443", 443, false, false},
        {"node_1:5000", 5000, false, false},
        {"10.0.0.1:", 0, true, false},
        {"10.0.0.1:0", 0, true, false},
        {"128.0.0.1", 0, true, false},
        {"[2001:db8::1]:5000", 5000, true, false},
        {"[::127.0.0.1]", 0, true, false},
        {"127.0.0.1:5000", 5000, true, true},
        {"127.255.255.254", 0, true, true},
        {"127.1:5000", 5000, true, true},
        {"0x7f000001", 0, true, true},
        {"[::1]", 0, true, true},
        {"[0:0:0:0:0:0:0:1]:65535", 65535, true, true},
        {"[::ffff:127.0.0.1]", 0, true, true},
        {"localhost:5000", 5000, false, true},
        {"LocalHost.", 0, false, true},
        {"registry.LOCALHOST", 0, false, true},
        {"notlocalhost", 0, false, false},
        {"localhost.example", 0, false, false},
        {"127.0.0.1.example", 0, false, false},
    };
    struct host host;
    size_t i;

    for (i = 0; i < sizeof hosts / sizeof hosts[0]; i++) {
        if (!host_read(bytes_of_string(hosts[i].text), &host) || host.port != hosts[i].port ||
            host_is_address(&host) != hosts[i].is_address ||
            host_is_loopback(&host) != hosts[i].is_loopback) {
            fail_msg("%s", hosts[i].text);
        }
    }
}

static void test_host_read__everything_else_is_refused(void **)
{
    static const char *const bad[] = {
        "",          ".",        ":5000",     "a b",      "a/b",
        "user@a",    "a:b",      "a:65536",   "a:5000:1", "a:+1",
        "::1",       "[::1",     "[::1]5000", "[]",       "[a]",
        "[1.2.3.4]", "[::1%lo]", "[::1]:x",   "[[::1]]",  "]",
        "(gone)",    "a,b",      "a\x80",     "http://a", "a:99999999999999999999999"};
    struct bytes hidden = BYTES_LITERAL("[::1\0]");
    char text[300];
    struct host host;
    size_t i;

    for (i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        if (host_read(bytes_of_string(bad[i]), &host)) {
            fail_msg("'%s' was taken", bad[i]);
        }
    }
    assert_false(host_read(hidden, &host));
    memset(text, 'a', sizeof text);
    assert_true(host_read(bytes_of(text, 253), &host));
    assert_false(host_read(bytes_of(text, 254), &host));
}

static void test_host_has_origin__the_same_host_and_port(void **)
{
    static const char *const same[][2] = {
        {"registry.example", "https://registry.example"},
        {"registry.example", "http://registry.example"},
        {"registry.example:443", "https://registry.example"},
        {"registry.example", "https://registry.example:443"},
        {"registry.example:80", "http://registry.example"},
        {"Registry.Example:5000", "http://registry.example:5000"},
        {"registry.example.", "HTTPS://REGISTRY.example"},
        {"10.0.0.1:5000", "http://10.0.0.1:5000"},
        {"[2001:DB8:0::1]:5000", "http://[2001:db8::1]:5000"},
        {"[::1]", "http://[::1]:80"},
    };
    size_t i;

    for (i = 0; i < sizeof same / sizeof same[0]; i++) {
        if (!host_has_origin(bytes_of_string(same[i][0]), bytes_of_string(same[i][1]))) {
            fail_msg("%s and %s", same[i][0], same[i][1]);
        }
    }
}

static void test_host_has_origin__strangers(void **)
{
    static const char *const others[][2] = {
        {"registry.example", "null"},
        {"null", "null"},
        {"registry.example", ""},
        {"registry.example", "https://"},
        {"registry.example", "registry.example"},
        {"registry.example", "https://registry.example/"},
        {"registry.example", "https://registry.example https://evil.example"},
        {"registry.example", "https://evil.example"},
        {"registry.example", "https://registry.example.evil.example"},
        {"registry.example", "https://evil.example@registry.example"},
        {"registry.example", "chrome-extension://registry.example"},
        {"registry.example", "https://registry.example:5000"},
        {"registry.example:80", "https://registry.example"},
        {"registry.example:5000", "https://registry.example"},
        {"localhost:5000", "http://127.0.0.1:5000"},
        {"[::1]:5000", "http://127.0.0.1:5000"},
        {"127.0.0.1:5000", "http://127.0.0.1:5001"},
        {"", "http://"},
        {"", "http://registry.example"},
    };
    size_t i;

    for (i = 0; i < sizeof others / sizeof others[0]; i++) {
        if (host_has_origin(bytes_of_string(others[i][0]), bytes_of_string(others[i][1]))) {
            fail_msg("%s and %s", others[i][0], others[i][1]);
        }
    }
}

static void test_host_is_listed__names_of_etc_hosts(void **)
{
    static const char hosts[] = "127.0.0.1\tlocalhost\n"
                                "127.0.1.1 node-1.example  Node-1 # registry.example\n"
                                "# 127.0.0.1 old.example\n"
                                "\n"
                                "10.0.0.7\r\n"
                                "10.0.0.8 last.example";
    static const struct {
        const char *name;
        bool is_listed;
    } names[] = {{"localhost", true},
                 {"NODE-1.example:5000", true},
                 {"node-1", true},
                 {"last.example.", true},
                 {"registry.example", false},
                 {"old.example", false},
                 {"127.0.1.1", false},
                 {"example", false},
                 {"10.0.0.7", false},
                 {"node-1.example.x", false},
                 {"node", false}};
    struct host host;
    size_t i;

    for (i = 0; i < sizeof names / sizeof names[0]; i++) {
        assert_true(host_read(bytes_of_string(names[i].name), &host));
        if (host_is_listed(&host, bytes_of_string(hosts)) != names[i].is_listed) {
            fail_msg("%s", names[i].name);
        }
        assert_false(host_is_listed(&host, BYTES_NONE));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_host_read__names_addresses_and_ports),
        cmocka_unit_test(test_host_read__everything_else_is_refused),
        cmocka_unit_test(test_host_has_origin__the_same_host_and_port),
        cmocka_unit_test(test_host_has_origin__strangers),
        cmocka_unit_test(test_host_is_listed__names_of_etc_hosts),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
