#include "base/error.h"
#include "cli/place.h"
#include "node/cluster/files.h"
#include "node/core/own_address.h"
#include "tests/lib/test.h"

/* Only a literal loopback address counts as local, so this name stands for another machine. */
#define REMOTE_PEER "localhost:5200"

static void test_place__a_joining_node_gets_an_address_unless_it_has_one(void **)
{
    for (unsigned options = 0; options < 64; options++) {
        const struct cli_place given = {
            .address = (options & 1) != 0 ? "192.0.2.1" : NULL,
            .listen = (options & 2) != 0 ? "192.0.2.2:5000" : NULL,
            .advertise = (options & 4) != 0 ? "registry.example:443" : NULL,
            .raft_listen = (options & 8) != 0 ? "192.0.2.3:5100" : NULL,
            .data_listen = (options & 16) != 0 ? "192.0.2.3:5200" : NULL,
        };
        bool is_local = (options & 32) != 0;
        bool needs_address = !is_local && given.address == NULL &&
                             (given.raft_listen == NULL || given.data_listen == NULL);
        struct cli_place place = given;
        char host[HOST_MAX];
        struct reason why;

        assert_int_equal(
            cli_place_towards(&place, is_local ? "127.0.0.1:5200" : REMOTE_PEER, host, &why), OK);
        assert_ptr_equal(place.address, needs_address ? host : given.address);
        assert_ptr_equal(place.advertise,
                         needs_address && given.advertise == NULL ? given.listen : given.advertise);
    }
}

static void test_place__a_wildcard_is_not_an_address(void **)
{
    struct cli_place place = {
        .listen = "0.0.0.0:6000", .raft_listen = "0.0.0.0:6100", .data_listen = "[::]:6200"};
    char host[HOST_MAX];
    struct reason why;

    assert_int_equal(cli_place_towards(&place, REMOTE_PEER, host, &why), OK);
    assert_ptr_equal(place.address, host);
    assert_null(place.advertise);
}

static void test_place__the_cluster_ports_cover_the_address(void **)
{
    static const struct {
        const char *address, *listen, *raft_listen;
    } cases[] = {
        {"192.0.2.1", "0.0.0.0:6000", "0.0.0.0:5100"},
        {"192.0.2.1", "[::]:6000", "[::]:5100"},
        {"127.0.0.2", "127.0.0.1:6000", "127.0.0.2:5100"},
        {"192.0.2.1", "127.0.0.1:6000", "[::]:5100"}, /* Behind NAT. */
        {"[2001:db8::1]", "[::]:6000", "[::]:5100"},
        {"[2001:db8::1]", "0.0.0.0:6000", "[::]:5100"},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const struct cli_place place = {.data_dir = "data",
                                        .name = "n",
                                        .address = cases[i].address,
                                        .listen = cases[i].listen};
        struct cluster_files files;
        struct reason why;

        assert_int_equal(cli_place_files(&place, &files, &why), OK);
        assert_string_equal(files.identity.raft_listen, cases[i].raft_listen);
        cluster_files_release(&files);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_place__a_joining_node_gets_an_address_unless_it_has_one),
        cmocka_unit_test(test_place__a_wildcard_is_not_an_address),
        cmocka_unit_test(test_place__the_cluster_ports_cover_the_address),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
