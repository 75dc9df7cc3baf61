/* The planner over a registry of 60 GB that was never written: members do what the log says that
 * they have to, a batch at a time, while others join and leave. After every command nothing is on
 * fewer members than it was allowed to be, and in the end each blob is where it belongs, with no
 * more bytes moved than there had to be. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "store/catalog/access/joining.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/replication.h"
#include "store/catalog/members.h"
#include "store/catalog/placement.h"
#include "store/catalog/repositories/blob_commands.h"
#include "store/catalog/table.h"
#include "tests/lib/catalog_fixture.h"
#include "tests/lib/old_commands.h"

constexpr unsigned BLOBS = 2000;
constexpr unsigned BLOB_SIZE = 30 * 1000 * 1000;
constexpr unsigned COPIES = 3;
constexpr unsigned BATCH = 200;

struct world {
    struct catalog_fixture fixture;
    uint64_t members[MEMBERS_MAX];
    size_t n_members;
    uint64_t moved; /* Bytes fetched. */
};

static void join(struct world *world, uint64_t id, const char *name)
{
    struct member_record member = {.id = id,
                                   .name = text_of(name),
                                   .raft_address = text_of("127.0.0.1:1"),
                                   .data_address = text_of("127.0.0.1:2"),
                                   .client_address = text_of("127.0.0.1:3")};
    struct buffer command = fixture_command();
    struct command_id command_id = fixture_id(&world->fixture);

    command_member_put(&command, &command_id, text_of("node/1"), &member, BYTES_LITERAL(""), NULL);
    assert_int_equal(fixture_apply(&world->fixture, &command), OK);
    world->members[world->n_members++] = id;
}

static void leave(struct world *world, uint64_t id)
{
    struct buffer command = fixture_command();
    struct command_id command_id = fixture_id(&world->fixture);
    size_t kept = 0;

    command_member_remove(&command, &command_id, text_of("admin"), id, UINT64_MAX);
    assert_int_equal(fixture_apply(&world->fixture, &command), OK);
    for (size_t i = 0; i < world->n_members; i++) {
        if (world->members[i] != id) {
            world->members[kept++] = world->members[i];
        }
    }
    world->n_members = kept;
}

static void push_all(struct world *world)
{
    for (unsigned i = 0; i < BLOBS; i++) {
        struct buffer command = fixture_command();
        struct command_id id = fixture_id(&world->fixture);
        struct digest digest;
        char text[16];

        snprintf(text, sizeof text, "%u", i);
        digest = digest_of_text(text);
        command_blob_commit(&command, &id, text_of("ci"), text_of("dev/a"), &digest, BLOB_SIZE,
                            placement_slot(text_of(text)), world->members, COPIES, 0);
        assert_int_equal(fixture_apply(&world->fixture, &command), OK);
    }
}

/* --- what is due ------------------------------------------------------------------------------ */

struct batch {
    struct digest digests[BATCH];
    size_t n;
};

static void due(struct world *world, uint64_t member, enum placement_duty duty, struct batch *out)
{
    struct table_key cursor = {.size = 0};
    struct catalog_txn txn;
    struct digest digest;

    out->n = 0;
    catalog_read(world->fixture.catalog, &txn);
    BLOB_DUE_FOR_EACH (digest, &txn, member, duty, COPIES, &cursor) {
        out->digests[out->n++] = digest;
        if (out->n == BATCH) {
            break;
        }
    }
    catalog_read_end(&txn);
}

static struct replication_count count(struct world *world)
{
    struct replication_count count;
    struct catalog_txn txn;

    catalog_read(world->fixture.catalog, &txn);
    catalog_count_replication(&txn, COPIES, &count);
    catalog_read_end(&txn);
    return count;
}

/* One batch of one member's duty. True: there was some. */
static bool step(struct world *world, uint64_t member, enum placement_duty duty)
{
    struct buffer command;
    struct command_id id;
    uint64_t before;
    struct batch batch;

    due(world, member, duty, &batch);
    if (batch.n == 0) {
        return false;
    }
    before = count(world).under_replicated;
    command = fixture_command();
    id = fixture_id(&world->fixture);
    if (duty == DUTY_RELEASE) {
        command_blob_release(&command, &id, member, batch.digests, batch.n);
    } else {
        command_blob_holders(&command, &id, member, batch.digests, batch.n, true,
                             world->fixture.time_ms);
        world->moved += batch.n * (uint64_t)BLOB_SIZE;
    }
    assert_int_equal(fixture_apply(&world->fixture, &command), OK);
    assert_true(count(world).under_replicated <= before);
    return true;
}

/* Everybody does a batch of each kind in turn, until nobody has anything to do. */
static void settle(struct world *world)
{
    static const enum placement_duty duties[] = {DUTY_REPAIR, DUTY_MOVE, DUTY_RELEASE};
    bool is_busy = true;

    while (is_busy) {
        is_busy = false;
        for (size_t i = 0; i < world->n_members; i++) {
            for (size_t k = 0; k < 3; k++) {
                is_busy |= step(world, world->members[i], duties[k]);
            }
        }
    }
}

static void check_whole(struct world *world)
{
    struct replication_count whole = count(world);
    struct blob_record blob;
    struct catalog_txn txn;
    struct digest digest;

    assert_int_equal(whole.blobs, BLOBS);
    assert_int_equal(whole.under_replicated + whole.misplaced + whole.lost, 0);
    catalog_read(world->fixture.catalog, &txn);
    BLOB_FOR_EACH (digest, blob, &txn, &(struct digest){}) {
        assert_int_equal(blob.n_holders, COPIES);
    }
    for (size_t i = 0; i < world->n_members; i++) {
        double mean = (double)COPIES * BLOBS / (double)world->n_members;
        struct member_share share;

        catalog_count_share(&txn, world->members[i], COPIES, &share);
        assert_true((double)share.held.blobs > 0.93 * mean &&
                    (double)share.held.blobs < 1.07 * mean);
    }
    catalog_read_end(&txn);
}

static void test_rebalance__sixty_gigabytes_from_three_to_five_and_back(void **)
{
    struct world world = {.n_members = 0};
    char hash[65];

    fixture_init(&world.fixture);
    join(&world, 11, "node-1");
    join(&world, 12, "node-2");
    join(&world, 13, "node-3");
    push_all(&world);
    assert_int_equal(count(&world).bytes, (uint64_t)BLOBS * BLOB_SIZE);
    check_whole(&world);
    join(&world, 14, "node-4");
    join(&world, 15, "node-5");
    settle(&world);
    check_whole(&world);
    /* Two of five members are new: six fifths of a copy of everything, and no byte twice. */
    assert_true(world.moved < (uint64_t)BLOBS * BLOB_SIZE * 5 / 4);
    world.moved = 0;
    leave(&world, 11);
    assert_int_equal(count(&world).lost, 0);
    settle(&world);
    check_whole(&world);
    leave(&world, 14);
    settle(&world);
    check_whole(&world);
    assert_true(world.moved < (uint64_t)BLOBS * BLOB_SIZE * 3 / 2);
    fixture_hash(&world.fixture, hash);
    fixture_release(&world.fixture);
}

/* Two members have one copy too many each, and both offer it: one goes, the other stays. And what a
 * member said before it let go does not make it a holder again. */
static void test_release__never_one_too_few(void **)
{
    struct world world = {.n_members = 0};
    struct digest digest = digest_of_text("0");
    uint64_t rank[MEMBERS_MAX];
    struct placement placement;
    struct blob_record blob;
    struct catalog_txn txn;
    uint64_t before_ms;

    fixture_init(&world.fixture);
    for (uint64_t i = 1; i <= 5; i++) {
        char name[16];

        snprintf(name, sizeof name, "node-%u", (unsigned)i);
        join(&world, i, name);
    }
    catalog_read(world.fixture.catalog, &txn);
    catalog_placement(&txn, &placement);
    catalog_read_end(&txn);
    (void)placement_rank(&placement, 0, rank);
    for (int right = 2; right <= 3; right++) {
        /* On the last two, and on two or three of those that should have it. */
        const uint64_t holders[] = {rank[3], rank[4], rank[0], rank[1], rank[2]};
        struct buffer command = fixture_command();
        struct command_id id = fixture_id(&world.fixture);

        command_blob_commit(&command, &id, text_of("ci"), text_of("dev/a"), &digest, 5, 0, holders,
                            2 + (size_t)right, world.fixture.time_ms);
        assert_int_equal(fixture_apply(&world.fixture, &command), OK);
        before_ms = world.fixture.time_ms;
        for (size_t i = 0; i < 5; i++) {
            command = fixture_command();
            id = fixture_id(&world.fixture);
            command_blob_release(&command, &id, rank[i], &digest, 1);
            assert_int_equal(fixture_apply(&world.fixture, &command), OK);
        }
        catalog_read(world.fixture.catalog, &txn);
        assert_int_equal(catalog_blob(&txn, &digest, &blob), OK);
        catalog_read_end(&txn);
        assert_int_equal(blob.n_holders, right == 2 ? 4 : 3);
    }
    for (int later = 0; later <= 1; later++) {
        struct buffer command = fixture_command();
        struct command_id id = fixture_id(&world.fixture);

        command_blob_holders(&command, &id, rank[4], &digest, 1, true,
                             later == 0 ? before_ms : world.fixture.time_ms);
        assert_int_equal(fixture_apply(&world.fixture, &command), OK);
        catalog_read(world.fixture.catalog, &txn);
        assert_int_equal(catalog_blob(&txn, &digest, &blob), OK);
        catalog_read_end(&txn);
        assert_int_equal(blob.n_holders, 3 + later);
    }
    fixture_release(&world.fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_rebalance__sixty_gigabytes_from_three_to_five_and_back),
        cmocka_unit_test(test_release__never_one_too_few),
    };

    return cmocka_run_group_tests_name("store/rebalance", tests, NULL, NULL);
}
