/* Members that are away for years, while CAs are replaced and forgotten: whenever two of them meet,
 * they know each other. Each has the TLS identity and the catalog of when it was there last. */

#include "node/cluster/tls_identity.h"
#include "store/catalog/access/joining.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/tls/tls.h"
#include "base/tls/tls_authority.h"
#include "base/tls/tls_clock.h"
#include "base/tls/tls_context.h"
#include "node/cluster/files.h"
#include "store/catalog/access/authorities.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"
#include "tests/lib/catalog_fixture.h"
#include "tests/lib/seeds.h"
#include "tests/lib/tls_pair.h"

#include <stdio.h>
#include <string.h>

#define CLUSTER "0123456789abcdef0123456789abcdef"
constexpr unsigned MEMBERS = 4;
#define SEEDS SEEDS_OF(12u)
constexpr unsigned STEPS = 60;
constexpr uint64_t DAY_MS = 24 * 3600 * 1000;

struct member {
    struct cluster_files files;
    struct cluster_cas cas; /* As it knows them. */
    unsigned seen;          /* How many changes of the CA. */
};

struct world {
    struct catalog_fixture catalog; /* What a member has that is up to date. */
    struct member members[MEMBERS];
    uint64_t seed, random, now_ms;
    unsigned step, changes;
};

static unsigned draw(struct world *world, unsigned n)
{
    world->random = world->random * 6364136223846793005u + 1442695040888963407u;
    return (unsigned)(world->random >> 33) % n;
}

/* --- the log ---------------------------------------------------------------------------------- */

static void create(struct world *world)
{
    struct buffer command = fixture_command(), certificate, key;
    struct command_id id = fixture_id(&world->catalog);
    struct cluster_record cluster = {.id = text_of(CLUSTER)};
    const struct member_record first = {
        .id = 1, .name = text_of("node-1"), .raft_address = text_of("127.0.0.1:1")};

    buffer_init(&certificate, 16384);
    buffer_init(&key, 16384);
    assert_int_equal(tls_make_ca(CLUSTER, &certificate, &key, NULL), OK);
    cluster.ca_certificate = buffer_view(&certificate);
    cluster.ca_key = buffer_view(&key);
    command_cluster_create(&command, &id, &cluster, &first, NULL, LEVEL_FIRST);
    assert_int_equal(fixture_apply(&world->catalog, &command), OK);
    buffer_release(&key);
    buffer_release(&certificate);
}

static void add_member(struct world *world, unsigned number)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(&world->catalog);
    char name[16] = "";
    const struct member_record member = {
        .id = number, .name = bytes_of(name, 6), .raft_address = text_of("127.0.0.1:1")};

    snprintf(name, sizeof name, "node-%u", number);
    command_member_put(&command, &id, text_of("node/x"), &member, BYTES_NONE, NULL);
    assert_int_equal(fixture_apply(&world->catalog, &command), OK);
    command = fixture_command();
    id = fixture_id(&world->catalog);
    command_member_announce(&command, &id, text_of("node/x"), number, LEVEL_6, text_of("1.0"));
    assert_int_equal(fixture_apply(&world->catalog, &command), OK);
}

static void read_cas(struct world *world, struct cluster_cas *cas)
{
    struct catalog_txn txn;

    catalog_read(world->catalog.catalog, &txn);
    assert_int_equal(cluster_cas_read(&txn, cas), OK);
    catalog_read_end(&txn);
}

static void replace_ca(struct world *world)
{
    struct buffer command = fixture_command(), certificate, key, bridge;
    struct command_id id = fixture_id(&world->catalog);
    uint8_t present[SHA256_SIZE];
    struct cluster_cas cas;

    read_cas(world, &cas);
    buffer_init(&certificate, 16384);
    buffer_init(&key, 16384);
    buffer_init(&bridge, 16384);
    assert_int_equal(tls_make_next_ca(buffer_view(&cas.certificate), buffer_view(&cas.key),
                                      &certificate, &key, &bridge, NULL),
                     OK);
    ca_identify(buffer_view(&cas.certificate), present);
    command_ca_replace(&command, &id, text_of("ann"), present, buffer_view(&certificate),
                       buffer_view(&key), buffer_view(&bridge));
    assert_int_equal(fixture_apply(&world->catalog, &command), OK);
    world->changes++;
    buffer_release(&bridge);
    buffer_release(&key);
    buffer_release(&certificate);
    cluster_cas_release(&cas);
}

/* It may be refused: then a member would be left out. */
static void forget_cas(struct world *world)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(&world->catalog);
    enum error error;

    command_ca_forget(&command, &id, text_of("ann"), false);
    error = fixture_apply(&world->catalog, &command);
    assert_true(error == OK || error == ERROR_BUSY || error == ERROR_NOT_FOUND);
}

/* --- members ---------------------------------------------------------------------------------- */

/* What a member does when it starts, and all the time, with what it knows. */
static void renew(struct world *world, struct member *member)
{
    struct tls_identity tls_identity;

    if (!tls_identity_is_due(&member->files, &member->cas, world->now_ms)) {
        return;
    }
    tls_identity_init(&tls_identity);
    assert_int_equal(
        tls_identity_make(&member->files, &member->cas, world->now_ms, &tls_identity, NULL), OK);
    buffer_release(&member->files.key);
    buffer_release(&member->files.certificate);
    buffer_release(&member->files.ca);
    member->files.key = tls_identity.key;
    member->files.certificate = tls_identity.certificate;
    member->files.ca = tls_identity.ca;
    assert_false(tls_identity_is_due(&member->files, &member->cas, world->now_ms));
}

static void catch_up(struct world *world, struct member *member)
{
    struct member_certificates told = {.peers = {1, 2}};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(&world->catalog);

    if (member->cas.certificate.data != NULL) {
        cluster_cas_release(&member->cas);
    }
    read_cas(world, &member->cas);
    member->seen = world->changes;
    renew(world, member);
    ca_identify(buffer_view(&member->cas.certificate), told.ca);
    command_member_certificates(&command, &id, text_of("node/x"), member->files.identity.member,
                                &told);
    assert_int_equal(fixture_apply(&world->catalog, &command), OK);
}

static struct tls_context *open_context(const struct member *member)
{
    const struct tls_options options = {.role = TLS_PEER,
                                        .certificate = buffer_view(&member->files.certificate),
                                        .key = buffer_view(&member->files.key),
                                        .ca = buffer_view(&member->files.ca),
                                        .cluster = CLUSTER};
    struct tls_context *context = NULL;

    assert_int_equal(tls_context_open(&options, &context, NULL), OK);
    return context;
}

static void meet(struct world *world, unsigned one, unsigned other)
{
    struct member *client = &world->members[one], *server = &world->members[other];
    struct tls_context *from, *to;
    struct pair pair;

    renew(world, client);
    renew(world, server);
    from = open_context(client);
    to = open_context(server);
    pair_open(&pair, from, to);
    if (!pair.client.established || !pair.server.established) {
        fail_msg("seed %u, step %u: node-%u (%u of %u changes) and node-%u (%u): %s; %s",
                 (unsigned)world->seed, world->step, one + 1, client->seen, world->changes,
                 other + 1, server->seen, pair.client.why.text, pair.server.why.text);
    }
    pair_close(&pair);
    tls_context_release(to);
    tls_context_release(from);
}

/* --- a run ------------------------------------------------------------------------------------ */

static struct member *longest_away(struct world *world)
{
    struct member *longest = &world->members[0];

    for (unsigned i = 1; i < MEMBERS; i++) {
        longest = world->members[i].seen < longest->seen ? &world->members[i] : longest;
    }
    return longest;
}

static void step(struct world *world)
{
    switch (draw(world, 6)) {
    case 0:
        while (world->changes - longest_away(world)->seen >= FORMER_CAS_MAX) {
            catch_up(world, longest_away(world)); /* One more change, and it would be left out. */
        }
        replace_ca(world);
        break;
    case 1:
        forget_cas(world);
        break;
    case 2:
        world->now_ms += draw(world, 900) * DAY_MS;
        tls_clock_set(world->now_ms);
        break;
    case 3:
        catch_up(world, &world->members[draw(world, MEMBERS)]);
        break;
    default: {
        unsigned one = draw(world, MEMBERS);

        meet(world, one, (one + 1 + draw(world, MEMBERS - 1)) % MEMBERS);
    }
    }
}

static void run(uint64_t seed)
{
    struct world world = {.seed = seed, .random = seed, .now_ms = clock_wall_ms()};

    tls_clock_set(world.now_ms);
    fixture_init(&world.catalog);
    create(&world);
    for (unsigned i = 0; i < MEMBERS; i++) {
        struct cluster_files *files = &world.members[i].files;

        add_member(&world, i + 1);
        cluster_files_init(files);
        files->identity.member = i + 1;
        snprintf(files->identity.cluster, sizeof files->identity.cluster, CLUSTER);
    }
    for (unsigned i = 0; i < MEMBERS; i++) {
        catch_up(&world, &world.members[i]);
    }
    for (world.step = 0; world.step < STEPS; world.step++) {
        step(&world);
    }
    for (unsigned i = 0; i < MEMBERS; i++) {
        meet(&world, i, (i + 1) % MEMBERS);
    }
    for (unsigned i = 0; i < MEMBERS; i++) {
        cluster_cas_release(&world.members[i].cas);
        cluster_files_release(&world.members[i].files);
    }
    fixture_release(&world.catalog);
    tls_clock_set(0);
}

static void test_members__always_know_each_other(void **)
{
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        run(seed);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_members__always_know_each_other),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
