/* Members whose address is a name. */

#include "base/error.h"
#include "base/log.h"
#include "raft/links/transport.h"
#include "raft/links/transport_peers.h"
#include "tests/lib/fake_resolver.h"
#include "tests/lib/transports.h"

/* Two addresses that are this process's own. */
static void own_hosts(char here[16], char there[16])
{
    unsigned number[4];

    loopback_host(here);
    assert_int_equal(sscanf(here, "%u.%u.%u.%u", &number[0], &number[1], &number[2], &number[3]),
                     4);
    snprintf(there, 16, "127.%u.%u.%u", (number[1] + 128) & 255, number[2] & 255, number[3] & 255);
}

/* Start the second node anew, at this host, under its name. */
static void move_to(struct world *world, const char *host, const char *port)
{
    char address[40];

    if (world->two.transport != NULL) {
        node_stop_transport(&world->two);
    }
    fake_names_lead_to(host, "");
    snprintf(address, sizeof address, "%s:%s", host, port);
    node_listen(&world->two, address);
}

static void test_names__a_member_is_found_where_its_name_leads(void **state)
{
    struct world *world = *state;
    struct raft_message message = vote_for(&world->two);
    char here[16], there[16], name[40], port[8];

    own_hosts(here, there);
    snprintf(port, sizeof port, "%.7s", strrchr(world->two.address, ':') + 1);
    snprintf(name, sizeof name, "two.test:%s", port);
    world->two.name = name;
    move_to(world, here, port);
    assert_string_equal(transport_address(world->two.transport), name);
    transport_connect(world->one.transport, 2, name);
    RUN_UNTIL(&world->loop, peer_of(&world->one, &world->two).up);

    for (unsigned i = 1; i <= 2; i++) { /* There and back. */
        move_to(world, i == 1 ? there : here, port);
        RUN_UNTIL(&world->loop, transport_send(world->one.transport, &message));
        RUN_UNTIL(&world->loop, world->two.messages == i);
    }
}

/* The loop goes on while the resolver does not answer, and so does the end. */
static void test_names__a_resolver_that_hangs_holds_up_nobody(void **state)
{
    struct world *world = *state;
    struct node *slow = &(struct node){.id = 3};

    fake_set_hanging(true);
    transport_connect(world->one.transport, 3, "slow.test:1");
    link_both(&world->one, &world->two);
    run_for(&world->loop, 200);
    assert_false(peer_of(&world->one, slow).up);
    assert_string_equal(peer_of(&world->one, slow).error, "");
    assert_int_equal(world->one.downs, 0);
    node_stop_transport(&world->one);
    fake_set_hanging(false);
}

static void test_names__one_that_leads_nowhere_is_named(void **state)
{
    struct world *world = *state;
    struct node *gone = &(struct node){.id = 3};

    fake_names_lead_to("", "");
    transport_connect(world->one.transport, 3, "gone.test:1");
    RUN_UNTIL(&world->loop, strstr(peer_of(&world->one, gone).error, "gone.test") != NULL);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_names__a_member_is_found_where_its_name_leads),
        TEST(test_names__a_resolver_that_hangs_holds_up_nobody),
        TEST(test_names__one_that_leads_nowhere_is_named),
    };

    (void)signal(SIGPIPE, SIG_IGN);
    log_setup(LOG_LEVEL_ERROR, "test");
    return cmocka_run_group_tests(tests, NULL, NULL);
}
