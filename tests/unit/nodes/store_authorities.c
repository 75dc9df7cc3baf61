#include "store/catalog/access/authorities.h"
#include "store/catalog/access/joining.h"
#include "store/catalog/access/seal_secrets.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/level.h"
#include "store/catalog/members.h"
#include "store/catalog/replay.h"
#include "tests/lib/catalog_fixture.h"
#include "tests/lib/next_command.h"

#define CLUSTER "0123456789abcdef0123456789abcdef"

static void create(struct catalog_fixture *fixture)
{
    struct buffer command = fixture_command();
    struct command_id id;
    const struct cluster_record cluster = {text_of(CLUSTER), text_of("ca 0"), text_of("key 0")};
    const struct member_record first = {
        .id = 1, .name = text_of("node-1"), .raft_address = text_of("127.0.0.1:1")};

    fixture_init(fixture);
    id = fixture_id(fixture);
    command_cluster_create(&command, &id, &cluster, &first, NULL, LEVEL_FIRST);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

/* Replace the CA called before. */
static enum error replace(struct catalog_fixture *fixture, const char *before, unsigned number)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    char certificate[16], key[16], bridge[16];
    uint8_t present[SHA256_SIZE];

    snprintf(certificate, sizeof certificate, "ca %u", number);
    snprintf(key, sizeof key, "key %u", number);
    snprintf(bridge, sizeof bridge, "bridge %u", number);
    ca_identify(text_of(before), present);
    command_ca_replace(&command, &id, text_of("ann"), present, text_of(certificate), text_of(key),
                       text_of(bridge));
    return fixture_apply(fixture, &command);
}

static enum error forget(struct catalog_fixture *fixture, bool is_forced)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_ca_forget(&command, &id, text_of("ann"), is_forced);
    return fixture_apply(fixture, &command);
}

/* The member has a certificate of this CA. */
static enum error tell(struct catalog_fixture *fixture, uint64_t member, const char *ca)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    struct member_certificates told = {.peers = {1000, 2000}, .clients = {1500, 1700}};

    ca_identify(text_of(ca), told.ca);
    command_member_certificates(&command, &id, text_of("node/x"), member, &told);
    return fixture_apply(fixture, &command);
}

/* "present,key;former,bridge;..." and the secret for sealed texts. */
static void assert_cas(struct catalog_fixture *fixture, const char *expected, const char *sealed)
{
    struct cluster_record cluster;
    struct bytes secret;
    struct former_ca ca;
    struct catalog_txn txn;
    struct buffer seen;
    char hash[65];

    buffer_init(&seen, 4096);
    catalog_read(fixture->catalog, &txn);
    assert_int_equal(catalog_cluster(&txn, &cluster), OK);
    assert_true(bytes_equal_string(cluster.id, CLUSTER));
    buffer_print(&seen, BYTES_FMT "," BYTES_FMT ";", BYTES_ARG(cluster.ca_certificate),
                 BYTES_ARG(cluster.ca_key));
    FORMER_CA_FOR_EACH_BACK (ca, &txn) {
        buffer_print(&seen, BYTES_FMT "," BYTES_FMT ";", BYTES_ARG(ca.certificate),
                     BYTES_ARG(ca.bridge));
    }
    assert_int_equal(catalog_seal_secret(&txn, &secret), OK);
    assert_true(bytes_equal_string(secret, sealed));
    catalog_read_end(&txn);
    assert_string_equal(buffer_string(&seen), expected);
    buffer_release(&seen);
    fixture_hash(fixture, hash);
}

static void test_ca_replace__keeps_the_former_ones(void **)
{
    struct catalog_fixture fixture;

    create(&fixture);
    assert_int_equal(replace(&fixture, "ca 0", 1), ERROR_UNSUPPORTED);
    fixture_set_level(&fixture, LEVEL_6);
    assert_cas(&fixture, "ca 0,key 0;", "key 0");
    assert_int_equal(replace(&fixture, "ca 0", 1), OK);
    assert_cas(&fixture, "ca 1,key 1;ca 0,bridge 1;", "key 0");
    /* A second node thought the same at the same time. */
    assert_int_equal(replace(&fixture, "ca 0", 2), ERROR_BUSY);
    assert_int_equal(replace(&fixture, "ca 1", 2), OK);
    assert_cas(&fixture, "ca 2,key 2;ca 1,bridge 2;ca 0,bridge 1;", "key 0");
    for (unsigned i = 3; i < 6; i++) {
        char before[16];

        snprintf(before, sizeof before, "ca %u", i - 1);
        assert_int_equal(replace(&fixture, before, i), OK);
    }
    assert_cas(&fixture, "ca 5,key 5;ca 4,bridge 5;ca 3,bridge 4;ca 2,bridge 3;ca 1,bridge 2;",
               "key 0");
    /* One more change would shut out a member with a certificate of the oldest. */
    assert_int_equal(tell(&fixture, 1, "ca 1"), OK);
    assert_int_equal(replace(&fixture, "ca 5", 6), ERROR_BUSY);
    assert_non_null(strstr(fixture.result.why.text, "node-1"));
    assert_int_equal(tell(&fixture, 1, "ca 2"), OK);
    assert_int_equal(replace(&fixture, "ca 5", 6), OK);
    fixture_release(&fixture);
}

static void test_ca_forget__waits_for_every_member(void **)
{
    const struct member_record second = {
        .id = 2, .name = text_of("node-2"), .raft_address = text_of("127.0.0.1:7")};
    struct catalog_fixture fixture;
    struct buffer command;
    struct command_id id;

    create(&fixture);
    fixture_set_level(&fixture, LEVEL_6);
    assert_int_equal(forget(&fixture, false), ERROR_NOT_FOUND);
    assert_int_equal(replace(&fixture, "ca 0", 1), OK);
    command = fixture_command();
    id = fixture_id(&fixture);
    command_member_put(&command, &id, text_of("node/x"), &second, BYTES_NONE, NULL);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    assert_int_equal(forget(&fixture, false), ERROR_BUSY);
    assert_non_null(strstr(fixture.result.why.text, "node-1, node-2."));
    assert_int_equal(tell(&fixture, 1, "ca 1"), OK);
    assert_int_equal(tell(&fixture, 2, "ca 0"), OK);
    assert_int_equal(forget(&fixture, false), ERROR_BUSY);
    assert_non_null(strstr(fixture.result.why.text, "node-2"));
    assert_int_equal(tell(&fixture, 2, "ca 1"), OK);
    assert_int_equal(forget(&fixture, false), OK);
    assert_cas(&fixture, "ca 1,key 1;", "key 0");
    assert_int_equal(replace(&fixture, "ca 1", 2), OK);
    assert_int_equal(forget(&fixture, false), ERROR_BUSY);
    assert_int_equal(forget(&fixture, true), OK);
    assert_cas(&fixture, "ca 2,key 2;", "key 0");
    fixture_release(&fixture);
}

static void test_member_certificates__go_with_the_member(void **)
{
    struct member_certificates told;
    struct catalog_fixture fixture;
    struct member_record again = {
        .id = 3, .name = text_of("node-1"), .raft_address = text_of("127.0.0.1:1")};
    struct catalog_txn txn;
    struct buffer command;
    struct command_id id;

    create(&fixture);
    fixture_set_level(&fixture, LEVEL_6);
    assert_int_equal(tell(&fixture, 7, "ca 0"), ERROR_NOT_FOUND);
    assert_int_equal(tell(&fixture, 1, "ca 0"), OK);
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(catalog_member_certificates(&txn, 1, &told), OK);
    assert_true(told.peers.ends_s == 2000 && told.clients.begins_s == 1500);
    assert_int_equal(catalog_member_certificates(&txn, 7, &told), ERROR_NOT_FOUND);
    catalog_read_end(&txn);
    /* The node comes back with an empty disk. */
    command = fixture_command();
    id = fixture_id(&fixture);
    command_member_put(&command, &id, text_of("node/x"), &again, BYTES_NONE, NULL);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(catalog_member_certificates(&txn, 1, &told), ERROR_NOT_FOUND);
    assert_int_equal(table_count(&txn, TABLE_MEMBER_CERTIFICATES), 0);
    catalog_read_end(&txn);
    fixture_release(&fixture);
}

static void apply_clear(const struct command_context *context, struct unpacker *body,
                        struct outcome *)
{
    assert_true(unpack_nil(body));
    certificates_clear(context->txn);
}

static void test_certificates_clear__leaves_the_present_ca(void **)
{
    static const struct command_row row = {(enum command_kind)99, "clear", apply_clear, 0, NULL};
    struct catalog_fixture fixture;
    struct buffer command;
    struct command_id id;
    struct catalog_txn txn;

    create(&fixture);
    fixture_set_level(&fixture, LEVEL_6);
    assert_int_equal(replace(&fixture, "ca 0", 1), OK);
    assert_int_equal(tell(&fixture, 1, "ca 1"), OK);
    catalog_close(fixture.catalog);
    fixture_add_rows(&fixture, &row, 1);
    fixture_open(&fixture);
    command = fixture_command();
    id = fixture_id(&fixture);
    command_begin(&command, row.kind, &id, text_of("ann"));
    pack_nil(&command);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    assert_cas(&fixture, "ca 1,key 1;", "key 0");
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(table_count(&txn, TABLE_MEMBER_CERTIFICATES), 0);
    catalog_read_end(&txn);
    fixture_release(&fixture);
}

/* An id of zeros says that the member's certificate is from some former CA. */
static void test_ca_replace__waits_for_an_unknown_ca_only_if_one_must_go(void **)
{
    const struct member_certificates unknown = {.peers = {1000, 2000}};
    struct catalog_fixture fixture;

    create(&fixture);
    fixture_set_level(&fixture, LEVEL_6);
    assert_int_equal(RUN_AS_ADMIN(&fixture, command_member_certificates, 1, &unknown), OK);
    for (unsigned i = 0; i <= FORMER_CAS_MAX; i++) {
        char before[16];

        snprintf(before, sizeof before, "ca %u", i);
        assert_int_equal(replace(&fixture, before, i + 1), i < FORMER_CAS_MAX ? OK : ERROR_BUSY);
    }
    fixture_release(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_ca_replace__keeps_the_former_ones),
        cmocka_unit_test(test_ca_forget__waits_for_every_member),
        cmocka_unit_test(test_member_certificates__go_with_the_member),
        cmocka_unit_test(test_certificates_clear__leaves_the_present_ca),
        cmocka_unit_test(test_ca_replace__waits_for_an_unknown_ca_only_if_one_must_go),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
