/* blob.commit, blob.mount, blob.holders, and who lacks what. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "store/catalog/access/joining.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/replication.h"
#include "store/catalog/content/settings.h"
#include "store/catalog/members.h"
#include "store/catalog/placement.h"
#include "store/catalog/repositories/blob_commands.h"
#include "store/catalog/table.h"
#include "tests/lib/catalog_fixture.h"

static enum error set_holders(struct catalog_fixture *fixture, uint64_t node,
                              const struct digest *digests, size_t n, bool present)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_blob_holders(&command, &id, node, digests, n, present, 0);
    return fixture_apply(fixture, &command);
}

static enum error add_member(struct catalog_fixture *fixture, uint64_t id, const char *name)
{
    struct member_record member = {.id = id,
                                   .name = text_of(name),
                                   .raft_address = text_of("127.0.0.1:1"),
                                   .data_address = text_of("127.0.0.1:2"),
                                   .client_address = text_of("127.0.0.1:3")};
    struct buffer command = fixture_command();
    struct command_id command_id = fixture_id(fixture);

    command_member_put(&command, &command_id, text_of("node/1"), &member, BYTES_LITERAL(""), NULL);
    return fixture_apply(fixture, &command);
}

static enum error set_copies(struct catalog_fixture *fixture, const char *glob,
                             const struct replication_setting *setting)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_settings_put(&command, &id, text_of("admin"), text_of(glob), setting);
    return fixture_apply(fixture, &command);
}

static enum error mount(struct catalog_fixture *fixture, const char *repository, const char *from,
                        const char *content)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    struct digest digest = digest_of_text(content);

    command_blob_mount(&command, &id, text_of("ci"), text_of(repository), text_of(from), &digest);
    return fixture_apply(fixture, &command);
}

static size_t lacking(struct catalog_fixture *fixture, unsigned copies)
{
    struct catalog_txn txn;
    struct digest digest;
    size_t n = 0;

    catalog_read(fixture->catalog, &txn);
    BLOB_LACKING_FOR_EACH (digest, &txn, copies) {
        n++;
    }
    catalog_read_end(&txn);
    return n;
}

/* Count the blobs that the node lacks, if every member should hold everything. */
static size_t missing(struct catalog_fixture *fixture, uint64_t node)
{
    struct table_key cursor = {.size = 0};
    struct catalog_txn txn;
    struct digest digest;
    size_t n = 0;

    catalog_read(fixture->catalog, &txn);
    BLOB_DUE_FOR_EACH (digest, &txn, node, DUTY_REPAIR, MEMBERS_MAX, &cursor) {
        n++;
    }
    catalog_read_end(&txn);
    return n;
}

static struct replication_count counts(struct catalog_fixture *fixture, unsigned copies)
{
    struct replication_count count;
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    catalog_count_replication(&txn, copies, &count);
    catalog_read_end(&txn);
    return count;
}

static void test_blob__mount_needs_a_source(void **)
{
    struct catalog_fixture fixture;
    struct digest digest = digest_of_text("x");
    struct catalog_txn txn;

    fixture_init(&fixture);
    assert_int_equal(fixture_blob(&fixture, "dev/a", "x"), OK);
    assert_int_equal(mount(&fixture, "dev/b", "dev/c", "x"), ERROR_BLOB_UNKNOWN);
    assert_int_equal(mount(&fixture, "dev/b", "dev/a", "y"), ERROR_BLOB_UNKNOWN);
    assert_int_equal(mount(&fixture, "dev/b", "", "y"), ERROR_BLOB_UNKNOWN);
    assert_int_equal(mount(&fixture, "Dev", "dev/a", "x"), ERROR_INVALID);
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(catalog_repository_exists(&txn, text_of("dev/b")), ERROR_REPOSITORY_UNKNOWN);
    catalog_read_end(&txn);
    assert_int_equal(mount(&fixture, "dev/b", "dev/a", "x"), OK);
    assert_int_equal(mount(&fixture, "dev/d", "", "x"), OK);
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(catalog_link(&txn, text_of("dev/b"), &digest), OK);
    assert_int_equal(catalog_link(&txn, text_of("dev/d"), &digest), OK);
    catalog_read_end(&txn);
    fixture_end(&fixture);
}

static void test_blob__another_size_is_refused(void **)
{
    struct catalog_fixture fixture;
    struct buffer command = fixture_command();
    struct digest digest = digest_of_text("x");
    struct command_id id;

    fixture_init(&fixture);
    assert_int_equal(fixture_blob(&fixture, "dev/a", "x"), OK);
    id = fixture_id(&fixture);
    command_blob_commit(&command, &id, text_of("ci"), text_of("dev/b"), &digest, 2, 0, NULL, 0, 0);
    assert_int_equal(fixture_apply(&fixture, &command), ERROR_INVALID);
    fixture_end(&fixture);
}

static void test_mount__needs_copies_as_a_push_does(void **)
{
    struct catalog_fixture fixture;
    struct digest digest = digest_of_text("x");

    fixture_init(&fixture);
    assert_int_equal(fixture_blob(&fixture, "dev/a", "x"), OK);
    assert_int_equal(add_member(&fixture, 1, "node-1"), OK);
    assert_int_equal(add_member(&fixture, 2, "node-2"), OK);
    assert_int_equal(add_member(&fixture, 3, "node-3"), OK);
    assert_int_equal(mount(&fixture, "dev/b", "dev/a", "x"), OK);
    assert_int_equal(set_holders(&fixture, 2, &digest, 1, false), OK);
    assert_int_equal(mount(&fixture, "dev/c", "dev/a", "x"), ERROR_UNAVAILABLE);
    assert_int_equal(set_holders(&fixture, 3, &digest, 1, true), OK);
    assert_int_equal(mount(&fixture, "dev/c", "dev/a", "x"), OK);
    fixture_end(&fixture);
}

static void test_holders__merge_and_index(void **)
{
    struct catalog_fixture fixture;
    struct digest digests[] = {digest_of_text("x"), digest_of_text("y"), digest_of_text("none")};
    struct replication_count count;
    struct blob_record blob;
    struct catalog_txn txn;

    fixture_init(&fixture);
    assert_int_equal(add_member(&fixture, 1, "node-1"), OK);
    assert_int_equal(add_member(&fixture, 2, "node-2"), OK);
    assert_int_equal(add_member(&fixture, 3, "node-3"), OK);
    assert_int_equal(fixture_blob(&fixture, "dev/a", "x"), OK);
    assert_int_equal(fixture_blob(&fixture, "dev/a", "y"), OK);
    assert_int_equal(missing(&fixture, 1), 0);
    assert_int_equal(missing(&fixture, 3), 2);
    count = counts(&fixture, 3);
    assert_int_equal(count.blobs, 2);
    assert_int_equal(count.under_replicated, 2);
    assert_int_equal(count.lost, 0);
    assert_int_equal(counts(&fixture, 2).under_replicated, 0);
    assert_int_equal(lacking(&fixture, 3), 2);
    assert_int_equal(lacking(&fixture, 2), 0);

    assert_int_equal(set_holders(&fixture, 3, digests, 3, true), OK);
    assert_int_equal(set_holders(&fixture, 3, digests, 3, true), OK);
    assert_int_equal(missing(&fixture, 3), 0);
    assert_int_equal(counts(&fixture, 3).under_replicated, 0);
    assert_int_equal(set_holders(&fixture, 1, digests, 1, false), OK);
    assert_int_equal(set_holders(&fixture, 2, digests, 1, false), OK);
    assert_int_equal(set_holders(&fixture, 3, digests, 1, false), OK);
    count = counts(&fixture, 3);
    assert_int_equal(count.under_replicated, 1);
    assert_int_equal(count.lost, 1);
    assert_int_equal(lacking(&fixture, 3), 1);
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(catalog_blob(&txn, &digests[1], &blob), OK);
    assert_int_equal(blob.n_holders, 3);
    assert_int_equal(blob.holders[0], 1);
    assert_int_equal(blob.holders[2], 3);
    assert_int_equal(catalog_blob(&txn, &digests[2], &blob), ERROR_BLOB_UNKNOWN);
    catalog_read_end(&txn);
    fixture_end(&fixture);
}

/* Whoever made the copies may not have heard who is in the cluster, or who let a copy go. */
static void test_blob__a_push_needs_copies_of_members(void **)
{
    static const struct {
        uint64_t holders[2];
        size_t n;
        enum error error;
    } cases[] = {
        {{1}, 1, ERROR_UNAVAILABLE},
        {{1, 9}, 2, ERROR_UNAVAILABLE},
        {{1, 1}, 2, ERROR_UNAVAILABLE},
        {{1, 3}, 2, OK},
        {{1}, 1, OK}, /* The other copy is known. */
    };
    struct digest digest = digest_of_text("x");
    struct catalog_fixture fixture;

    fixture_init(&fixture);
    assert_int_equal(add_member(&fixture, 1, "node-1"), OK);
    assert_int_equal(add_member(&fixture, 2, "node-2"), OK);
    assert_int_equal(add_member(&fixture, 3, "node-3"), OK);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct buffer command = fixture_command();
        struct command_id id = fixture_id(&fixture);

        command_blob_commit(&command, &id, text_of("ci"), text_of("dev/a"), &digest, 1, 0,
                            cases[i].holders, cases[i].n, 0);
        if (fixture_apply(&fixture, &command) != cases[i].error) {
            fail_msg("case %zu", i);
        }
    }
    fixture_end(&fixture);
}

/* A node that comes back with an empty disk has a new id under its old name. */
static void test_holders__replaced_member_does_not_count(void **)
{
    struct catalog_fixture fixture;
    struct digest digest = digest_of_text("x");
    uint64_t live[HOLDERS_MAX];
    struct blob_record blob;
    struct catalog_txn txn;

    fixture_init(&fixture);
    assert_int_equal(add_member(&fixture, 1, "node-1"), OK);
    assert_int_equal(add_member(&fixture, 2, "node-2"), OK);
    assert_int_equal(fixture_blob(&fixture, "dev/a", "x"), OK);
    assert_int_equal(counts(&fixture, 2).under_replicated, 0);
    assert_int_equal(add_member(&fixture, 9, "node-2"), OK);
    assert_int_equal(counts(&fixture, 2).under_replicated, 1);
    assert_int_equal(missing(&fixture, 9), 1);
    assert_int_equal(add_member(&fixture, 2, "node-4"), ERROR_EXISTS);
    assert_int_equal(set_holders(&fixture, 2, &digest, 1, true), ERROR_DENIED);
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(catalog_blob(&txn, &digest, &blob), OK);
    assert_int_equal(blob.n_holders, 2);
    assert_int_equal(catalog_live_holders(&txn, &blob, live), 1);
    assert_int_equal(live[0], 1);
    assert_false(catalog_holder_is_live(&txn, 2));
    catalog_read_end(&txn);

    assert_int_equal(set_holders(&fixture, 9, &digest, 1, true), OK);
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(catalog_blob(&txn, &digest, &blob), OK);
    assert_int_equal(blob.n_holders, 2);
    assert_int_equal(blob.holders[1], 9);
    catalog_read_end(&txn);
    assert_int_equal(counts(&fixture, 3).under_replicated, 0);
    fixture_end(&fixture);
}

static void test_missing__goes_on_where_it_stopped(void **)
{
    struct catalog_fixture fixture;
    struct table_key cursor = {.size = 0};
    struct catalog_txn txn;
    size_t i, before, seen = 0;
    struct digest due;

    fixture_init(&fixture);
    for (i = 1; i <= 6; i++) {
        char name[16];

        snprintf(name, sizeof name, "node-%zu", i);
        assert_int_equal(add_member(&fixture, i, name), OK);
    }
    for (i = 0; i < 50; i++) {
        char content[16];
        struct digest digest;

        snprintf(content, sizeof content, "%zu", i);
        digest = digest_of_text(content);
        assert_int_equal(fixture_blob(&fixture, "dev/a", content), OK);
        assert_int_equal(set_holders(&fixture, 3 + i % 4, &digest, 1, true), OK);
    }
    assert_int_equal(missing(&fixture, 3), 37);
    catalog_read(fixture.catalog, &txn);
    do {
        before = seen;
        BLOB_DUE_FOR_EACH (due, &txn, 3, DUTY_REPAIR, MEMBERS_MAX, &cursor) {
            if (++seen == before + 5) {
                break;
            }
        }
    } while (seen > before);
    catalog_read_end(&txn);
    assert_int_equal(seen, 37);
    fixture_end(&fixture);
}

static struct member_share share_of(struct catalog_fixture *fixture, uint64_t node, unsigned copies)
{
    struct member_share share;
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    catalog_count_share(&txn, node, copies, &share);
    catalog_read_end(&txn);
    return share;
}

/* What a node lacks is counted in blobs and bytes, without a look at each of them; content that
 * nobody holds any more is lost, not lacking. */
static void test_holders__lacking_blobs_and_bytes(void **)
{
    struct catalog_fixture fixture;
    struct digest digests[2];

    fixture_init(&fixture);
    assert_int_equal(add_member(&fixture, 1, "node-1"), OK);
    assert_int_equal(add_member(&fixture, 2, "node-2"), OK);
    assert_int_equal(add_member(&fixture, 3, "node-3"), OK);
    assert_int_equal(fixture_blob(&fixture, "dev/a", "12345"), OK);
    assert_int_equal(fixture_blob(&fixture, "dev/a", "1234567"), OK);
    digests[0] = digest_of_text("12345");
    digests[1] = digest_of_text("1234567");
    assert_int_equal(share_of(&fixture, 3, 3).missing.blobs, 2);
    assert_int_equal(share_of(&fixture, 3, 3).missing.bytes, 12);
    assert_int_equal(share_of(&fixture, 3, 2).missing.blobs, 0);
    assert_int_equal(share_of(&fixture, 1, 3).missing.blobs, 0);
    assert_int_equal(share_of(&fixture, 1, 3).held.bytes, 12);
    assert_int_equal(set_holders(&fixture, 3, digests, 1, true), OK);
    assert_int_equal(set_holders(&fixture, 1, digests, 2, false), OK);
    assert_int_equal(set_holders(&fixture, 2, digests, 2, false), OK);
    assert_int_equal(share_of(&fixture, 1, 3).missing.blobs, 1);
    assert_int_equal(share_of(&fixture, 1, 3).missing.bytes, 5);
    assert_int_equal(counts(&fixture, 2).lost, 1);
    assert_int_equal(counts(&fixture, 2).bytes, 12);
    fixture_end(&fixture);
}

/* How many blobs a member's removal would leave with too few copies. */
static void test_holders__who_depends_on_a_member(void **)
{
    struct catalog_fixture fixture;
    struct digest digest = digest_of_text("x");
    struct catalog_txn txn;

    fixture_init(&fixture);
    assert_int_equal(add_member(&fixture, 1, "node-1"), OK);
    assert_int_equal(add_member(&fixture, 2, "node-2"), OK);
    assert_int_equal(fixture_blob(&fixture, "dev/a", "x"), OK);
    assert_int_equal(fixture_blob(&fixture, "dev/a", "y"), OK);
    assert_int_equal(set_holders(&fixture, 2, &digest, 1, false), OK);
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(catalog_count_depending(&txn, 1, 1), 1);
    assert_int_equal(catalog_count_depending(&txn, 1, 2), 2);
    assert_int_equal(catalog_count_depending(&txn, 2, 1), 0);
    assert_int_equal(catalog_count_depending(&txn, 2, 2), 1);
    catalog_read_end(&txn);
    fixture_end(&fixture);
}

/* Content that is to have two copies never has two others: that keeps nobody here for ever. */
static void test_holders__few_copies_depend_on_fewer_others(void **)
{
    static const struct replication_setting two = {2, 2}, one = {1, 1};
    struct digest digest = digest_of_text("two");
    struct catalog_fixture fixture;
    struct catalog_txn txn;

    fixture_init(&fixture);
    for (uint64_t id = 1; id <= 4; id++) {
        char name[16];

        snprintf(name, sizeof name, "node-%u", (unsigned)id);
        assert_int_equal(add_member(&fixture, id, name), OK);
    }
    assert_int_equal(set_copies(&fixture, "two/**", &two), OK);
    assert_int_equal(set_copies(&fixture, "one/**", &one), OK);
    assert_int_equal(fixture_blob(&fixture, "two/a", "two"), OK); /* On 1 and 2. */
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(catalog_count_depending(&txn, 1, 2), 0);
    catalog_read_end(&txn);
    assert_int_equal(set_holders(&fixture, 2, &digest, 1, false), OK);
    assert_int_equal(fixture_blob(&fixture, "one/a", "one"), OK);
    digest = digest_of_text("one");
    assert_int_equal(set_holders(&fixture, 2, &digest, 1, false), OK);
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(catalog_count_depending(&txn, 1, 2), 2); /* Nobody else has them. */
    catalog_read_end(&txn);
    fixture_end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_blob__mount_needs_a_source),
        cmocka_unit_test(test_blob__another_size_is_refused),
        cmocka_unit_test(test_blob__a_push_needs_copies_of_members),
        cmocka_unit_test(test_mount__needs_copies_as_a_push_does),
        cmocka_unit_test(test_holders__merge_and_index),
        cmocka_unit_test(test_holders__replaced_member_does_not_count),
        cmocka_unit_test(test_missing__goes_on_where_it_stopped),
        cmocka_unit_test(test_holders__lacking_blobs_and_bytes),
        cmocka_unit_test(test_holders__who_depends_on_a_member),
        cmocka_unit_test(test_holders__few_copies_depend_on_fewer_others),
    };

    return cmocka_run_group_tests_name("store/holders", tests, NULL, NULL);
}
