/* Where a node listens for the others, and where they are told to reach it. */

#include "base/error.h"
#include "node/cluster/files.h"
#include "node/core/config.h"
#include "node/serve/addresses.h"
#include "tests/lib/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* A node that was made with these; the configuration's listeners are "" unless it is started with
 * others. */
struct fixture {
    struct config config;
    struct node_identity identity;
};

static void made(struct fixture *fixture, const char *address, const char *raft, const char *data)
{
    struct reason why;

    config_init(&fixture->config);
    memset(&fixture->identity, 0, sizeof fixture->identity);
    snprintf(fixture->config.address, sizeof fixture->config.address, "%s", address);
    snprintf(fixture->config.raft_listen, sizeof fixture->config.raft_listen, "%s", raft);
    snprintf(fixture->config.data_listen, sizeof fixture->config.data_listen, "%s", data);
    assert_int_equal(config_check(&fixture->config, &why), OK);
    addresses_first(&fixture->config, &fixture->identity);
}

/* Start it with another configuration. */
static bool starts(struct fixture *fixture, const char *address, const char *raft, const char *data)
{
    snprintf(fixture->config.address, sizeof fixture->config.address, "%s", address);
    snprintf(fixture->config.raft_listen, sizeof fixture->config.raft_listen, "%s", raft);
    snprintf(fixture->config.data_listen, sizeof fixture->config.data_listen, "%s", data);
    return addresses_settle(&fixture->config, &fixture->identity);
}

static void expect(const struct fixture *fixture, const char *raft, const char *data,
                   const char *raft_listen, const char *data_listen)
{
    assert_string_equal(fixture->identity.raft_address, raft);
    assert_string_equal(fixture->identity.data_address, data);
    assert_string_equal(fixture->identity.raft_listen, raft_listen);
    assert_string_equal(fixture->identity.data_listen, data_listen);
}

static void test_addresses__of_a_new_node(void **)
{
    struct fixture fixture;

    made(&fixture, "", "", "");
    expect(&fixture, "127.0.0.1:5100", "127.0.0.1:5200", "127.0.0.1:5100", "127.0.0.1:5200");
    assert_string_equal(fixture.identity.client_address, "127.0.0.1:5000");
    made(&fixture, "node-1.example", "0.0.0.0:7100", "[::]:7200");
    expect(&fixture, "node-1.example:7100", "node-1.example:7200", "0.0.0.0:7100", "[::]:7200");
    assert_string_equal(fixture.identity.client_address, "node-1.example:5000");
}

static void test_addresses__a_listener_that_changed_is_a_move(void **)
{
    struct fixture fixture;

    made(&fixture, "", "10.0.0.3:5100", "10.0.0.3:5200");
    assert_false(starts(&fixture, "", "", ""));
    assert_false(starts(&fixture, "", "10.0.0.3:5100", "10.0.0.3:5200"));
    assert_true(starts(&fixture, "", "10.0.0.33:5100", "10.0.0.33:5200"));
    expect(&fixture, "10.0.0.33:5100", "10.0.0.33:5200", "10.0.0.33:5100", "10.0.0.33:5200");
    assert_false(starts(&fixture, "", "", "")); /* It stays where it is. */

    /* Nobody reaches these: something in front of the node forwards to them. */
    assert_true(starts(&fixture, "", "0.0.0.0:5100", "127.0.0.1:5200"));
    expect(&fixture, "10.0.0.33:5100", "10.0.0.33:5200", "0.0.0.0:5100", "127.0.0.1:5200");
}

static void test_addresses__the_name_wins_over_the_listener(void **)
{
    struct fixture fixture;

    made(&fixture, "", "10.0.0.3:5100", "10.0.0.3:5200");
    assert_true(starts(&fixture, "node-3", "0.0.0.0:5100", "0.0.0.0:5200"));
    expect(&fixture, "node-3:5100", "node-3:5200", "0.0.0.0:5100", "0.0.0.0:5200");
    assert_false(starts(&fixture, "node-3", "0.0.0.0:5100", "0.0.0.0:5200"));
    assert_true(starts(&fixture, "[2001:db8::3]", "", ""));
    expect(&fixture, "[2001:db8::3]:5100", "[2001:db8::3]:5200", "0.0.0.0:5100", "0.0.0.0:5200");
}

static void test_addresses__listeners_follow_a_new_address(void **)
{
    struct fixture fixture;

    made(&fixture, "", "10.0.0.3:7100", "10.0.0.3:7200");
    assert_false(starts(&fixture, "10.0.0.3", "", ""));
    assert_true(starts(&fixture, "node-3", "", "10.0.0.3:7200"));
    expect(&fixture, "node-3:7100", "node-3:7200", "[::]:7100", "10.0.0.3:7200");
    assert_false(starts(&fixture, "node-3", "", ""));

    /* A node that is closed to other machines stays so. */
    made(&fixture, "", "", "");
    assert_true(starts(&fixture, "node-3", "", ""));
    expect(&fixture, "node-3:5100", "node-3:5200", "127.0.0.1:5100", "127.0.0.1:5200");
}

/* Its file does not say where it listened: a listener with an address of its own may always have
 * been so. */
static void test_addresses__of_a_node_from_an_earlier_version(void **)
{
    struct fixture fixture;

    made(&fixture, "", "192.0.2.1:5100", "192.0.2.1:5200");
    fixture.identity.raft_listen[0] = fixture.identity.data_listen[0] = '\0';
    assert_true(starts(&fixture, "", "10.88.0.2:5100", "10.88.0.2:5200"));
    expect(&fixture, "192.0.2.1:5100", "192.0.2.1:5200", "10.88.0.2:5100", "10.88.0.2:5200");
    assert_false(starts(&fixture, "", "10.88.0.2:5100", "10.88.0.2:5200"));
    assert_true(starts(&fixture, "", "10.88.0.3:5100", "10.88.0.3:5200"));
    expect(&fixture, "10.88.0.3:5100", "10.88.0.3:5200", "10.88.0.3:5100", "10.88.0.3:5200");
}

#define REMEMBERS  ", \"listen\": \"0.0.0.0:6000\""
#define OLD_MARKER ", \"listens_at_address\": true"
#define LOOPBACK   "127.0.0.1:5000"

static void test_addresses__the_listener_for_clients_is_recalled(void **)
{
    static const struct {
        const char *stored, *file, *key, *value, *listen, *advertise;
    } cases[] = {
        {REMEMBERS, "", "name", "a", "0.0.0.0:6000", "a.example:6000"},
        {REMEMBERS, "a.yaml", "address", "b.example", "0.0.0.0:6000", "b.example:6000"},
        {REMEMBERS, "a.yaml", "listen", LOOPBACK, LOOPBACK, LOOPBACK},
        {REMEMBERS, "a.yaml", "open", "true", LOOPBACK, LOOPBACK},
        {REMEMBERS, "a.yaml", "open", "loopback", LOOPBACK, LOOPBACK},
        /* Nodes of earlier versions listen where they did. */
        {"", "", "name", "a", LOOPBACK, LOOPBACK},
        {OLD_MARKER, "", "name", "a", "0.0.0.0:6000", "a.example:6000"},
        {OLD_MARKER, "a.yaml", "name", "a", LOOPBACK, LOOPBACK},
        {OLD_MARKER, "", "address", "b.example", LOOPBACK, "b.example:5000"},
    };
    char directory[] = "/tmp/caisson-addresses.XXXXXX", path[64];
    struct config config;

    assert_non_null(mkdtemp(directory));
    snprintf(path, sizeof path, "%s/" IDENTITY_FILE, directory);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        FILE *file = fopen(path, "we");

        assert_non_null(file);
        fprintf(file,
                "{\"version\": 1, \"cluster\": \"%032d\", \"member\": \"%016d\", \"name\": \"a\", "
                "\"raft_address\": \"a.example:5100\", \"data_address\": \"a.example:5200\", "
                "\"client_address\": \"a.example:6000\", \"created\": \"now\"%s}",
                1, 1, cases[i].stored);
        assert_int_equal(fclose(file), 0);
        config_init(&config);
        snprintf(config.file, sizeof config.file, "%s", cases[i].file);
        assert_int_equal(config_set(&config, "data_dir", directory, NULL), OK);
        assert_int_equal(config_set(&config, cases[i].key, cases[i].value, NULL), OK);
        addresses_recall(&config);
        assert_int_equal(config_check(&config, NULL), OK);
        assert_string_equal(config.listen, cases[i].listen);
        assert_string_equal(config.advertise, cases[i].advertise);
    }
    assert_int_equal(unlink(path) | rmdir(directory), 0);
}

static void test_addresses__only_a_named_listener_is_remembered(void **)
{
    struct fixture fixture;

    made(&fixture, "", "", "");
    assert_string_equal(fixture.identity.listen, "");
    assert_int_equal(config_set(&fixture.config, "listen", "0.0.0.0:6000", NULL), OK);
    assert_true(starts(&fixture, "", "", ""));
    config_init(&fixture.config);
    assert_false(starts(&fixture, "", "", ""));
    assert_string_equal(fixture.identity.listen, "0.0.0.0:6000");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_addresses__of_a_new_node),
        cmocka_unit_test(test_addresses__the_listener_for_clients_is_recalled),
        cmocka_unit_test(test_addresses__only_a_named_listener_is_remembered),
        cmocka_unit_test(test_addresses__a_listener_that_changed_is_a_move),
        cmocka_unit_test(test_addresses__the_name_wins_over_the_listener),
        cmocka_unit_test(test_addresses__listeners_follow_a_new_address),
        cmocka_unit_test(test_addresses__of_a_node_from_an_earlier_version),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
