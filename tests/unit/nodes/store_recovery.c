/* The state of a lost cluster becomes a new one's: one member, a new CA, and what it knows. */

#include "store/catalog/access/joining.h"
#include "store/catalog/level.h"
#include "store/catalog/recovery/recovery.h"
#include "store/catalog/replay.h"

#include "base/bytes.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/access/authorities.h"
#include "store/catalog/access/seal_secrets.h"
#include "store/catalog/access/users.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/content/replication.h"
#include "store/catalog/members.h"
#include "store/catalog/recovery/catalog_copy.h"
#include "store/catalog/recovery/fence.h"
#include "store/catalog/table_file.h"
#include "tests/lib/catalog_fixture.h"

static const uint8_t old_token[32] = {3}, new_token[32] = {4};

static struct member_record member_of(uint64_t id, const char *name, const char *address)
{
    return (struct member_record){.id = id,
                                  .name = text_of(name),
                                  .raft_address = text_of(address),
                                  .data_address = text_of("127.0.0.1:2"),
                                  .client_address = text_of("127.0.0.1:3")};
}

static void join(struct catalog_fixture *fixture, uint64_t id, const char *name)
{
    struct buffer command = fixture_command();
    struct command_id command_id = fixture_id(fixture);
    struct member_record member = member_of(id, name, "127.0.0.1:1");

    command_member_put(&command, &command_id, text_of("joining"), &member, bytes_of(old_token, 32),
                       NULL);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

/* Three members, a join token, and content that members 1 and 2 hold. */
static void form(struct catalog_fixture *fixture)
{
    struct cluster_record cluster = {text_of("0123456789abcdef0123456789abcdef"),
                                     text_of("certificate"), text_of("key")};
    struct member_record first = member_of(1, "node-1", "127.0.0.1:1");
    struct buffer command = fixture_command();
    struct command_id id;

    fixture_init(fixture);
    fixture_add_rows(fixture, &recovery_command, 1);
    catalog_close(fixture->catalog);
    fixture_open(fixture);
    id = fixture_id(fixture);
    command_cluster_create(&command, &id, &cluster, &first, NULL, LEVEL_FIRST);
    assert_int_equal(fixture_apply(fixture, &command), OK);
    command = fixture_command();
    id = fixture_id(fixture);
    command_join_token_put(&command, &id, text_of("admin"), bytes_of(old_token, 32), UINT32_MAX, 9);
    assert_int_equal(fixture_apply(fixture, &command), OK);
    join(fixture, 2, "node-2");
    join(fixture, 3, "node-3");
    assert_int_equal(fixture_blob(fixture, "dev/web", "layer"), OK);
}

static enum error recover_as(struct catalog_fixture *fixture, uint64_t member, const char *name)
{
    const struct recovery recovery = {
        .cluster = {text_of("ffffffffffffffffffffffffffffffff"), text_of("other"), text_of("new")},
        .first = member_of(member, name, "10.0.0.9:1"),
        .token_sha256 = bytes_of(new_token, 32),
        .token_expires_ms = UINT32_MAX,
        .committed = 5};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_cluster_recover(&command, &id, &recovery);
    return fixture_apply(fixture, &command);
}

static void test_recovery__one_member_stays_and_keeps_its_content(void **)
{
    unsigned n_members = 0, n_records = 0;
    struct replication_count count;
    struct catalog_fixture fixture;
    struct cluster_record cluster;
    struct member_record member;
    struct audit_record record;
    struct catalog_txn txn;
    struct bytes secret;

    form(&fixture);
    assert_int_equal(recover_as(&fixture, 2, "node-2"), OK);
    catalog_read(fixture.catalog, &txn);
    MEMBER_FOR_EACH (member, &txn) {
        n_members++;
    }
    assert_int_equal(n_members, 1);
    assert_int_equal(catalog_member(&txn, 2, &member), OK);
    assert_true(bytes_equal_string(member.raft_address, "10.0.0.9:1"));
    assert_true(catalog_member_is_retired(&txn, 1) && catalog_member_is_retired(&txn, 3));
    assert_int_equal(catalog_cluster(&txn, &cluster), OK);
    assert_true(bytes_equal_string(cluster.id, "ffffffffffffffffffffffffffffffff"));
    assert_true(bytes_equal_string(cluster.ca_key, "new"));
    assert_int_equal(catalog_seal_secret(&txn, &secret), OK);
    assert_true(bytes_equal_string(secret, "key"));
    assert_false(catalog_join_token_is_good(&txn, old_token, fixture.time_ms));
    assert_true(catalog_join_token_is_good(&txn, new_token, fixture.time_ms));
    catalog_count_replication(&txn, 1, &count);
    assert_int_equal(count.lost, 0);
    AUDIT_FOR_EACH (record, &txn, 0) {
        char *text = bytes_to_string(record.details);

        if (bytes_equal_string(record.kind, "cluster.recovered")) {
            assert_non_null(strstr(text, "0123456789abcdef0123456789abcdef"));
            assert_non_null(strstr(text, "node-3"));
            n_records++;
        }
        free(text);
    }
    assert_int_equal(n_records, 1);
    catalog_read_end(&txn);
    fixture_end(&fixture);
}

static enum error end_fence(struct catalog_fixture *fixture, uint64_t target)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_fence_end(&command, &id, text_of("admin"), target, true);
    return fixture_apply(fixture, &command);
}

/* Returns the number of targets, or -1 if the cluster has no fence. */
static int count_targets(struct catalog_fixture *fixture)
{
    struct fence_record fence;
    struct catalog_txn txn;
    int n;

    catalog_read(fixture->catalog, &txn);
    n = catalog_fence(&txn, &fence) ? (int)fence.n_targets : -1;
    catalog_read_end(&txn);
    return n;
}

static void test_recovery__a_take_over_keeps_the_site_and_only_its_own_cluster_fences(void **)
{
    const struct recovery recovery = {
        .cluster = {text_of("eeeeeeeeeeeeeeeeeeeeeeeeeeeeeeee"), text_of("other"), text_of("new")},
        .first = member_of(2, "node-2", "127.0.0.1:1"),
        .is_take_over = true,
        .notice = text_of("notice")};
    struct catalog_fixture fixture;
    struct buffer command = fixture_command();
    struct catalog_txn txn;
    struct command_id id;

    form(&fixture);
    for (uint64_t member = 1; member <= 3; member++) {
        id = fixture_id(&fixture);
        command_member_announce(&command, &id, text_of("node/x"), member, LEVEL_8, text_of("1.0"));
        assert_int_equal(fixture_apply(&fixture, &command), OK);
        command = fixture_command();
    }
    assert_int_equal(count_targets(&fixture), -1);
    id = fixture_id(&fixture);
    command_cluster_recover(&command, &id, &recovery);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(member_walk(&txn).n, 3);
    catalog_read_end(&txn);
    assert_int_equal(count_targets(&fixture), 2);
    assert_int_equal(end_fence(&fixture, 2), ERROR_NOT_FOUND);
    assert_int_equal(end_fence(&fixture, 1), OK);
    assert_int_equal(end_fence(&fixture, 1), ERROR_NOT_FOUND);
    assert_int_equal(count_targets(&fixture), 1);
    assert_int_equal(recover_as(&fixture, 2, "node-2"), OK);
    assert_int_equal(count_targets(&fixture), -1);
    fixture_end(&fixture);
}

static void test_recovery__its_token_admits_only_as_many_new_nodes_as_were_lost(void **)
{
    struct join_token_record token;
    struct catalog_fixture fixture;
    struct catalog_txn txn;
    struct bytes value;

    form(&fixture);
    join(&fixture, 4, "node-4");
    for (uint64_t member = 1; member <= 4; member++) {
        struct buffer command = fixture_command();
        struct command_id id = fixture_id(&fixture);

        command_member_announce(&command, &id, text_of("node/x"), member, LEVEL_12, text_of("1.0"));
        assert_int_equal(fixture_apply(&fixture, &command), OK);
    }
    assert_int_equal(recover_as(&fixture, 2, "node-2"), OK);
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(table_get(&txn, TABLE_JOIN_TOKENS, bytes_of(new_token, 32), &value), OK);
    join_token_record_unpack(value, &token);
    assert_true(token.is_limited);
    assert_int_equal(token.uses, 3);
    catalog_read_end(&txn);
    fixture_end(&fixture);
}

static void test_recovery__no_former_ca_is_trusted(void **)
{
    struct catalog_fixture fixture;
    struct buffer command;
    struct command_id id;
    struct former_ca ca;
    struct catalog_txn txn;
    struct bytes secret;
    uint8_t present[SHA256_SIZE];
    unsigned n = 0;

    form(&fixture);
    fixture_set_level(&fixture, LEVEL_6);
    for (uint64_t member = 2; member <= 3; member++) {
        command = fixture_command();
        id = fixture_id(&fixture);
        command_member_announce(&command, &id, text_of("node/x"), member, LEVEL_6, text_of("1.0"));
        assert_int_equal(fixture_apply(&fixture, &command), OK);
    }
    command = fixture_command();
    id = fixture_id(&fixture);
    ca_identify(text_of("certificate"), present);
    command_ca_replace(&command, &id, text_of("admin"), present, text_of("certificate 2"),
                       text_of("key 2"), text_of("bridge"));
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    assert_int_equal(recover_as(&fixture, 2, "node-2"), OK);
    catalog_read(fixture.catalog, &txn);
    FORMER_CA_FOR_EACH_BACK (ca, &txn) {
        n++;
    }
    assert_int_equal(n, 0);
    assert_int_equal(catalog_seal_secret(&txn, &secret), OK);
    assert_true(bytes_equal_string(secret, "key"));
    catalog_read_end(&txn);
    fixture_end(&fixture);
}

static void test_recovery__content_of_others_is_lost(void **)
{
    struct replication_count count;
    struct catalog_fixture fixture;
    struct digest lost, expected = digest_of_text("layer");
    struct catalog_txn txn;
    unsigned n = 0;

    form(&fixture);
    assert_int_equal(recover_as(&fixture, 3, "node-3"), OK);
    catalog_read(fixture.catalog, &txn);
    catalog_count_replication(&txn, 1, &count);
    assert_int_equal(count.lost, 1);
    BLOB_LOST_FOR_EACH (lost, &txn) {
        assert_true(digest_equal(&lost, &expected));
        n++;
    }
    assert_int_equal(n, 1);
    catalog_read_end(&txn);
    fixture_end(&fixture);
}

static void test_recovery__is_refused_without_a_cluster_and_to_former_members(void **)
{
    struct catalog_fixture fixture;
    struct buffer command;
    struct command_id id;

    form(&fixture);
    command = fixture_command();
    id = fixture_id(&fixture);
    command_member_remove(&command, &id, text_of("admin"), 3, 0);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    assert_int_equal(recover_as(&fixture, 3, "node-3"), ERROR_DENIED);
    fixture_end(&fixture);

    fixture_init(&fixture);
    fixture_add_rows(&fixture, &recovery_command, 1);
    catalog_close(fixture.catalog);
    fixture_open(&fixture);
    assert_int_equal(recover_as(&fixture, 3, "node-3"), ERROR_NOT_FOUND);
    fixture_end(&fixture);
}

static uint64_t copy_and_open(const struct catalog_fixture *fixture, char hash[65])
{
    char directory[] = "/tmp/caisson-copy-XXXXXX";
    struct catalog_fixture copy = {};
    uint64_t index;

    assert_non_null(mkdtemp(directory));
    snprintf(copy.directory, sizeof copy.directory, "%s", directory);
    assert_int_equal(catalog_open_copy(fixture->directory, directory, fixture->rows,
                                       fixture->n_rows, &copy.catalog, NULL),
                     OK);
    index = catalog_applied_index(copy.catalog);
    fixture_hash(&copy, hash);
    fixture_release(&copy);
    return index;
}

static void test_copy__has_the_state_of_a_clean_stop_or_none(void **)
{
    struct catalog_fixture fixture;
    char before[65], after[65];

    form(&fixture);
    assert_int_equal(copy_and_open(&fixture, after), 0); /* It runs. */
    fixture_hash(&fixture, before);
    catalog_close(fixture.catalog);
    assert_int_equal(copy_and_open(&fixture, after), fixture.index);
    assert_string_equal(before, after);
    fixture_open(&fixture); /* It is as it was, too. */
    assert_int_equal(catalog_applied_index(fixture.catalog), fixture.index);
    fixture_end(&fixture);
}

/* Writes the marker as earlier versions did, which did not verify the records. */
static void mark_clean(const struct catalog_fixture *fixture, const char *hash)
{
    char text[256];
    uint32_t sum;

    assert_int_equal(table_file_sum(fixture->directory, "catalog-0.mdb", &sum, NULL), OK);
    snprintf(text, sizeof text, "caisson catalog 2 catalog-0.mdb %llu %s %08x\n",
             (unsigned long long)fixture->index, hash, sum);
    assert_int_equal(durable_write(fixture->directory, "clean", 0600, text_of(text), NULL), OK);
}

static void test_copy__leaves_out_a_catalog_that_was_damaged_before_its_clean_stop(void **)
{
    struct catalog_fixture fixture;
    struct catalog_txn txn;
    char hash[65];

    form(&fixture);
    catalog_read(fixture.catalog, &txn);
    TABLE_FOR_EACH (row, &txn, TABLE_MEMBERS) {
        fixture_flip_bit(row.value.data + row.value.size - 1, 0);
    }
    catalog_txn_hash(&txn, hash);
    catalog_read_end(&txn);
    catalog_close(fixture.catalog);
    mark_clean(&fixture, hash);
    assert_int_equal(copy_and_open(&fixture, hash), 0);
    fixture_open(&fixture);
    assert_int_equal(catalog_applied_index(fixture.catalog),
                     fixture.index); /* The marker is valid. */
    fixture_release(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_recovery__one_member_stays_and_keeps_its_content),
        cmocka_unit_test(test_recovery__a_take_over_keeps_the_site_and_only_its_own_cluster_fences),
        cmocka_unit_test(test_recovery__its_token_admits_only_as_many_new_nodes_as_were_lost),
        cmocka_unit_test(test_recovery__no_former_ca_is_trusted),
        cmocka_unit_test(test_recovery__content_of_others_is_lost),
        cmocka_unit_test(test_recovery__is_refused_without_a_cluster_and_to_former_members),
        cmocka_unit_test(test_copy__has_the_state_of_a_clean_stop_or_none),
        cmocka_unit_test(test_copy__leaves_out_a_catalog_that_was_damaged_before_its_clean_stop),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
