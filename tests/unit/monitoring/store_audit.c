/* What the audit trail says of changes, and what it leaves out. */

#include "store/catalog/access/joining.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/cached/remote_commands.h"

#include "base/clock.h"
#include "base/log.h"
#include "base/pack.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/mappings.h"
#include "store/catalog/access/providers.h"
#include "store/catalog/access/token_keys.h"
#include "store/catalog/access/users.h"
#include "store/catalog/cached/evictions.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/content/leases.h"
#include "store/catalog/content/quota.h"
#include "store/catalog/content/settings.h"
#include "store/catalog/content/untagged.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/replay.h"
#include "tests/lib/catalog_fixture.h"
#include "tests/lib/remote_fixture.h"

#define SECRET "0123456789abcdef0123456789abcdef"

struct entry {
    uint64_t n; /* Records in all. */
    char text[4096];
};

/* The newest record: "kind object actor from before -> after". */
static struct entry newest(struct catalog_fixture *fixture)
{
    struct entry entry = {.n = 0};
    struct audit_record record;
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    AUDIT_FOR_EACH (record, &txn, 0) {
        entry.n = record.number;
        snprintf(entry.text, sizeof entry.text,
                 BYTES_FMT " " BYTES_FMT " " BYTES_FMT " " BYTES_FMT " " BYTES_FMT " -> " BYTES_FMT,
                 BYTES_ARG(record.kind), BYTES_ARG(record.object), BYTES_ARG(record.actor),
                 BYTES_ARG(record.from), BYTES_ARG(record.before), BYTES_ARG(record.after));
        assert_null(strstr(entry.text, "0123456789"));
    }
    catalog_read_end(&txn);
    return entry;
}

/* Apply a command as a client's at 192.0.2.7 causes it, and check the one record of it. */
static void expect(struct catalog_fixture *fixture, struct buffer *command, const char *text)
{
    struct log_origin client = log_origin_none;
    uint64_t before = newest(fixture).n;
    struct entry entry;

    assert_true(log_origin_read_address(text_of("192.0.2.7:4711"), &client));
    log_origin_set(&client);
    command_add_address(command);
    log_origin_set(&log_origin_none);
    assert_int_equal(fixture_apply(fixture, command), OK);
    entry = newest(fixture);
    assert_string_equal(entry.text, text);
    assert_int_equal(entry.n, before + 1);
}

static void begin(struct catalog_fixture *fixture, unsigned level)
{
    fixture_init(fixture);
    fixture_set_level(fixture, level);
}

static void end(struct catalog_fixture *fixture)
{
    char text[65];

    fixture_hash(fixture, text);
    fixture_release(fixture);
}

static struct buffer user_command(struct catalog_fixture *fixture, const char *name,
                                  const char *glob, unsigned actions, const char *hash)
{
    struct buffer command = fixture_command(), grants;
    struct command_id id = fixture_id(fixture);
    struct user_record user = {
        .name = text_of(name), .salt = bytes_of(SECRET, 16), .hash = bytes_of(hash, 32)};

    buffer_init(&grants, GRANTS_SIZE_MAX);
    pack_array(&grants, 1);
    pack_array(&grants, 2);
    pack_text(&grants, glob);
    pack_uint(&grants, actions);
    user.bindings = buffer_view(&grants);
    command_user_put(&command, &id, text_of("admin"), &user);
    buffer_release(&grants);
    return command;
}

/* n members, "u00000" and on; without leaves one out. */
static struct buffer group_command(struct catalog_fixture *fixture, unsigned n, unsigned without)
{
    struct buffer command = fixture_command(), members;
    struct command_id id = fixture_id(fixture);
    struct group_record group = {.name = text_of("web"), .grants = BYTES_LITERAL("\x90")};
    char name[16];

    buffer_init(&members, GROUP_MEMBERS_SIZE);
    pack_array(&members, without < n ? n - 1 : n);
    for (unsigned i = 0; i < n; i++) {
        if (i != without) {
            snprintf(name, sizeof name, "u%05u", i);
            pack_text(&members, name);
        }
    }
    group.members = buffer_view(&members);
    command_group_put(&command, &id, text_of("admin"), &group);
    buffer_release(&members);
    return command;
}

static void test_users__before_and_after_without_secrets(void **)
{
    static const char other[] = "ABCDEFGH0123456789ABCDEFGH012345";
    struct catalog_fixture fixture;
    struct buffer command;
    struct command_id id;
    uint64_t n;

    begin(&fixture, LEVEL_3);
    command = user_command(&fixture, "root", "**", ACTION_ADMIN, SECRET);
    expect(&fixture, &command, "user.added root admin 192.0.2.7  -> {\"grants\":[\"admin:**\"]}");
    command = user_command(&fixture, "ann", "dev/web", ACTION_PULL | ACTION_PUSH, SECRET);
    expect(&fixture, &command,
           "user.added ann admin 192.0.2.7  -> {\"grants\":[\"pull,push:dev/web\"]}");
    command = user_command(&fixture, "ann", "dev/web", ACTION_PULL | GRANT_DENIES, SECRET);
    expect(&fixture, &command,
           "user.changed ann admin 192.0.2.7 {\"grants\":[\"pull,push:dev/web\"]} -> "
           "{\"grants\":[\"deny pull:dev/web\"]}");
    command = user_command(&fixture, "ann", "dev/web", ACTION_PULL | GRANT_DENIES, other);
    expect(&fixture, &command,
           "user.changed ann admin 192.0.2.7 {\"grants\":[\"deny pull:dev/web\"]} -> "
           "{\"grants\":[\"deny pull:dev/web\"],\"password\":\"changed\"}");
    n = newest(&fixture).n;
    command = user_command(&fixture, "ann", "dev/web", ACTION_PULL | GRANT_DENIES, other);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    command = fixture_command();
    id = fixture_id(&fixture);
    command_user_delete(&command, &id, text_of("admin"), text_of("root"));
    assert_int_equal(fixture_apply(&fixture, &command), ERROR_DENIED);
    assert_int_equal(newest(&fixture).n, n); /* Nothing changed. */
    command = fixture_command();
    id = fixture_id(&fixture);
    command_user_delete(&command, &id, text_of("admin"), text_of("ann"));
    expect(&fixture, &command,
           "user.removed ann admin 192.0.2.7 {\"grants\":[\"deny pull:dev/web\"]} -> ");
    end(&fixture);
}

static void test_groups__long_lists_show_what_differs(void **)
{
    struct catalog_fixture fixture;
    struct buffer command;
    struct command_id id;
    struct entry entry;
    char name[16];

    begin(&fixture, LEVEL_3);
    for (unsigned i = 0; i < 300; i++) {
        snprintf(name, sizeof name, "u%05u", i);
        command = user_command(&fixture, name, "x", ACTION_PULL, SECRET);
        assert_int_equal(fixture_apply(&fixture, &command), OK);
    }
    command = group_command(&fixture, 300, 300);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    entry = newest(&fixture);
    assert_non_null(strstr(entry.text, "\"u00099\",\"... and 200 more\"]"));
    command = group_command(&fixture, 300, 150);
    expect(&fixture, &command,
           "group.changed web admin 192.0.2.7 "
           "{\"grants\":[],\"members\":[\"u00150\",\"... and 299 more\"]} -> "
           "{\"grants\":[],\"members\":[\"... and 299 more\"]}");
    command = group_command(&fixture, 2, 2);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    /* A removed user leaves the group, which is a change of its own. */
    command = fixture_command();
    id = fixture_id(&fixture);
    command_user_delete(&command, &id, text_of("admin"), text_of("u00001"));
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    assert_string_equal(newest(&fixture).text,
                        "user.removed u00001 admin  {\"grants\":[\"pull:x\"]} -> ");
    command = fixture_command();
    id = fixture_id(&fixture);
    command_group_delete(&command, &id, text_of("admin"), text_of("web"));
    expect(&fixture, &command,
           "group.removed web admin 192.0.2.7 {\"grants\":[],\"members\":[\"u00000\"]} -> ");
    end(&fixture);
}

static void test_settings__pushes_are_no_changes_of_quotas(void **)
{
    const struct quota quota = {.max_bytes = 1000, .max_tags = QUOTA_NONE};
    const struct replication_setting copies = {2, 1};
    const struct collection_setting lease = {10000};
    struct catalog_fixture fixture;
    struct buffer command;
    struct command_id id;
    uint64_t n;

    begin(&fixture, LEVEL_3);
    command = fixture_command();
    id = fixture_id(&fixture);
    command_quota_put(&command, &id, text_of("admin"), text_of("dev/*"), &quota);
    expect(&fixture, &command,
           "quota.added dev/* admin 192.0.2.7  -> {\"max_bytes\":1000,\"max_tags\":null}");
    n = newest(&fixture).n;
    (void)fixture_image(&fixture, "dev/web", "image", "1.0");
    assert_int_equal(newest(&fixture).n, n);
    command = fixture_command();
    id = fixture_id(&fixture);
    command_quota_delete(&command, &id, text_of("admin"), text_of("dev/*"));
    expect(&fixture, &command,
           "quota.removed dev/* admin 192.0.2.7 {\"max_bytes\":1000,\"max_tags\":null} -> ");
    command = fixture_command();
    id = fixture_id(&fixture);
    command_settings_put(&command, &id, text_of("admin"), text_of("dev/*"), &copies);
    expect(&fixture, &command,
           "setting.added copies dev/* admin 192.0.2.7  -> {\"copies\":2,\"write_quorum\":1}");
    command = fixture_command();
    id = fixture_id(&fixture);
    command_collection_put(&command, &id, text_of("admin"), &lease);
    expect(&fixture, &command, "setting.added lease admin 192.0.2.7  -> {\"milliseconds\":10000}");
    command = fixture_command();
    id = fixture_id(&fixture);
    command_untagged_lifetime_put(&command, &id, text_of("admin"), text_of("dev/*"), 5000);
    expect(&fixture, &command,
           "setting.added untagged dev/* admin 192.0.2.7  -> {\"milliseconds\":5000}");
    end(&fixture);
}

static void test_members__tokens_and_keys_have_no_secrets(void **)
{
    struct member_record member = {.id = 7,
                                   .name = text_of("node-7"),
                                   .raft_address = text_of("a:1"),
                                   .data_address = text_of("a:2"),
                                   .client_address = text_of("a:3")};
    struct catalog_fixture fixture;
    struct buffer command;
    struct command_id id;
    uint64_t n;

    begin(&fixture, LEVEL_3);
    command = fixture_command();
    id = fixture_id(&fixture);
    command_join_token_put(&command, &id, text_of("admin"), bytes_of(SECRET, 32), 3600000, 2);
    expect(&fixture, &command,
           "join-token.added join-token admin 192.0.2.7  -> "
           "{\"expires\":\"1970-01-01T01:00:00.000Z\",\"uses\":2}");
    command = fixture_command();
    id = fixture_id(&fixture);
    command_member_put(&command, &id, text_of("join"), &member, bytes_of(SECRET, 32), NULL);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    n = newest(&fixture).n;
    command = fixture_command();
    id = fixture_id(&fixture);
    command_member_put(&command, &id, text_of("node/7"), &member, BYTES_NONE, NULL);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    assert_int_equal(newest(&fixture).n, n); /* It started again. */
    command = fixture_command();
    id = fixture_id(&fixture);
    command_member_remove(&command, &id, text_of("admin"), 7, 0);
    expect(&fixture, &command,
           "member.removed node-7 admin 192.0.2.7 "
           "{\"client\":\"a:3\",\"data\":\"a:2\",\"raft\":\"a:1\"} -> ");
    command = fixture_command();
    id = fixture_id(&fixture);
    command_token_key_put(&command, &id, text_of("node/1"), bytes_of(SECRET, 32),
                          bytes_of(SECRET, 32));
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    assert_non_null(strstr(newest(&fixture).text, "token-key.added token-key node/1"));
    end(&fixture);
}

static void test_content__each_deletion_is_told(void **)
{
    const struct collection_setting lease = {1000};
    struct catalog_fixture fixture;
    char text[DIGEST_TEXT_MAX], expected[512];
    struct buffer command;
    struct command_id id;
    struct digest digest;
    uint64_t n;

    begin(&fixture, LEVEL_3);
    command = fixture_command();
    id = fixture_id(&fixture);
    command_collection_put(&command, &id, text_of("admin"), &lease);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    digest = fixture_image(&fixture, "dev/web", "image", "1.0");
    digest_format(&digest, text);
    command = fixture_command();
    id = fixture_id(&fixture);
    command_tag_delete(&command, &id, text_of("ann"), text_of("dev/web"), text_of("1.0"), NULL);
    snprintf(expected, sizeof expected,
             "tag.removed dev/web:1.0 ann 192.0.2.7 {\"digest\":\"%s\"} -> ", text);
    expect(&fixture, &command, expected);
    command = fixture_command();
    id = fixture_id(&fixture);
    command_manifest_delete(&command, &id, text_of("ann"), text_of("dev/web"), &digest);
    snprintf(expected, sizeof expected,
             "manifest.removed dev/web@%s ann 192.0.2.7 {\"media_type\":\"" IMAGE_TYPE "\"} -> ",
             text);
    expect(&fixture, &command, expected);
    n = newest(&fixture).n;
    fixture.time_ms += 3600000;
    command = fixture_command();
    id = fixture_id(&fixture);
    command_collect(&command, &id, text_of("node/1"), UINT64_MAX, COLLECT_MAX);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    /* Two blobs in one record, and the repository that is empty without them. */
    assert_int_equal(newest(&fixture).n, n + 2);
    assert_string_equal(newest(&fixture).text, "repository.removed dev/web node/1  {} -> ");
    end(&fixture);
}

/* The command writes all mappings of the group anew. */
static void test_groups__only_new_mappings_are_told(void **)
{
    const struct identity_provider source = {
        .name = text_of("corp"), .kind = PROVIDER_DIRECTORY, .settings = text_of("{}")};
    const struct mapping mappings[] = {{.provider = text_of("corp"), .value = text_of("a")},
                                       {.provider = text_of("corp"), .value = text_of("b")}};
    const struct group_record group = {
        .name = text_of("web"), .grants = BYTES_LITERAL("\x90"), .members = BYTES_LITERAL("\x90")};
    struct catalog_fixture fixture;
    struct buffer command;
    struct command_id id;

    begin(&fixture, LEVEL_4);
    command = fixture_command();
    id = fixture_id(&fixture);
    command_provider_put(&command, &id, text_of("admin"), &source);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    command = fixture_command();
    id = fixture_id(&fixture);
    command_group_map(&command, &id, text_of("admin"), &group, mappings, 1);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    command = fixture_command();
    id = fixture_id(&fixture);
    command_group_map(&command, &id, text_of("admin"), &group, mappings, 2);
    expect(&fixture, &command,
           "group-mapping.added web admin 192.0.2.7  -> {\"source\":\"corp\",\"value\":\"b\"}");
    end(&fixture);
}

static struct buffer lease_command(struct catalog_fixture *fixture, const struct digest *digest,
                                   uint64_t until_ms, bool is_end)
{
    const struct lease lease = {.repository = text_of("dev/web"),
                                .holder = text_of("cluster/eu"),
                                .digest = *digest,
                                .until_ms = until_ms};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    (is_end ? command_lease_delete : command_lease_put)(&command, &id, text_of("ann"), &lease);
    return command;
}

static void test_leases__only_what_ends_them_is_told(void **)
{
    struct catalog_fixture fixture;
    char text[DIGEST_TEXT_MAX], expected[512], until[CLOCK_TEXT_MAX];
    struct buffer command;
    struct digest digest;
    uint64_t soon_ms, n;

    begin(&fixture, LEVEL_4);
    digest = fixture_image(&fixture, "dev/web", "image", "1.0");
    digest_format(&digest, text);
    soon_ms = fixture.time_ms + 3600000;
    clock_format(soon_ms, until);
    n = newest(&fixture).n;
    command = lease_command(&fixture, &digest, soon_ms, false);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    command = lease_command(&fixture, &digest, 0, false); /* Without an end: later. */
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    assert_int_equal(newest(&fixture).n, n);
    command = lease_command(&fixture, &digest, soon_ms, false);
    snprintf(expected, sizeof expected,
             "lease.changed dev/web@%s ann 192.0.2.7 {\"holder\":\"cluster/eu\",\"until\":null} -> "
             "{\"holder\":\"cluster/eu\",\"until\":\"%s\"}",
             text, until);
    expect(&fixture, &command, expected);
    command = lease_command(&fixture, &digest, 0, true);
    snprintf(expected, sizeof expected,
             "lease.removed dev/web@%s ann 192.0.2.7 {\"holder\":\"cluster/eu\",\"until\":\"%s\"} "
             "-> ",
             text, until);
    expect(&fixture, &command, expected);
    end(&fixture);
}

/* Members of LEVEL_3 write no record of a lease: a newer one must not, either. */
static void test_leases__not_below_their_level(void **)
{
    struct catalog_fixture fixture;
    struct buffer command;
    struct digest digest;
    uint64_t n;

    begin(&fixture, LEVEL_3);
    digest = fixture_image(&fixture, "dev/web", "image", "1.0");
    command = lease_command(&fixture, &digest, 0, false);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    n = newest(&fixture).n;
    command = lease_command(&fixture, &digest, 0, true);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    assert_int_equal(newest(&fixture).n, n);
    end(&fixture);
}

static void test_audit__below_the_level_nothing_is_new(void **)
{
    struct catalog_fixture fixture;
    struct buffer command;

    begin(&fixture, LEVEL_3 - 1);
    command = user_command(&fixture, "ann", "dev/web", ACTION_PULL, SECRET);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    assert_int_equal(newest(&fixture).n, 0);
    end(&fixture);
}

static void test_audit__records_are_found_by_time(void **)
{
    struct catalog_fixture fixture;
    struct catalog_txn txn;
    uint64_t first_ms;

    begin(&fixture, LEVEL_3);
    first_ms = fixture.time_ms + 10;
    for (unsigned i = 0; i < 10; i++) { /* Ten milliseconds apart. */
        struct buffer command = user_command(&fixture, "ann", "x", 1u << i, SECRET);

        assert_int_equal(fixture_apply(&fixture, &command), OK);
    }
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(audit_last_before(&txn, 0), 0);
    assert_int_equal(audit_last_before(&txn, first_ms), 0);
    assert_int_equal(audit_last_before(&txn, first_ms + 1), 1);
    assert_int_equal(audit_last_before(&txn, first_ms + 45), 5);
    assert_int_equal(audit_last_before(&txn, UINT64_MAX), 10);
    catalog_read_end(&txn);
    end(&fixture);
}

/* What people decide about remotes is told, and what goes to make room in one record. */
static void test_remotes__content_comes_and_goes_in_silence(void **)
{
    struct eviction image = {.name_size = strlen("hub/web"), .pulled_ms = UINT64_MAX};
    struct catalog_fixture fixture;
    struct buffer command;
    struct command_id id;
    uint64_t n;

    begin(&fixture, LEVEL_5);
    command = fixture_command();
    id = fixture_id(&fixture);
    command_remote_put(&command, &id, text_of("ann"), text_of("hub"),
                       text_of("{\"upstream\":\"https://a\"}"));
    expect(&fixture, &command,
           "remote.added hub ann 192.0.2.7  -> {\"ending\":false,\"frozen\":false,\"settings\":"
           "{\"upstream\":\"https://a\"},\"why\":\"\"}");
    n = newest(&fixture).n;
    memcpy(image.name, "hub/web", image.name_size);
    image.digest = cache_one(&fixture, "hub/web", "web", "1.0");
    assert_int_equal(newest(&fixture).n, n);
    command = fixture_command();
    id = fixture_id(&fixture);
    command_remote_evict(&command, &id, text_of("node/1"), &image, 1);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    assert_int_equal(newest(&fixture).n, n + 1);
    assert_string_equal(newest(&fixture).text,
                        "images.evicted remotes node/1  "
                        "{\"blobs\":1,\"bytes\":15,\"images\":1,\"manifests\":1} -> ");
    end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_users__before_and_after_without_secrets),
        cmocka_unit_test(test_groups__long_lists_show_what_differs),
        cmocka_unit_test(test_settings__pushes_are_no_changes_of_quotas),
        cmocka_unit_test(test_members__tokens_and_keys_have_no_secrets),
        cmocka_unit_test(test_content__each_deletion_is_told),
        cmocka_unit_test(test_groups__only_new_mappings_are_told),
        cmocka_unit_test(test_leases__only_what_ends_them_is_told),
        cmocka_unit_test(test_leases__not_below_their_level),
        cmocka_unit_test(test_audit__below_the_level_nothing_is_new),
        cmocka_unit_test(test_audit__records_are_found_by_time),
        cmocka_unit_test(test_remotes__content_comes_and_goes_in_silence),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
