/* remote.put, remote.delete, remote.freeze, and who may write to a remote's repositories. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "store/catalog/cached/blocked.h"
#include "store/catalog/cached/remote_commands.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/evictable.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/quota.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/content/settings.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/replay.h"
#include "store/catalog/repositories/blob_commands.h"
#include "store/catalog/table.h"
#include "tests/lib/catalog_fixture.h"
#include "tests/lib/remote_fixture.h"

#define PLAIN_SETTINGS "{\"upstream\": \"http://127.0.0.1:5000\"}"

static enum error delete_remote(struct catalog_fixture *fixture, const char *name)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_remote_delete(&command, &id, text_of("admin"), text_of(name));
    return fixture_apply(fixture, &command);
}

static enum error freeze(struct catalog_fixture *fixture, const char *name, bool is_frozen)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_remote_freeze(&command, &id, text_of("ann"), text_of(name), is_frozen,
                          text_of("in the news"));
    return fixture_apply(fixture, &command);
}

static void test_remote__owns_what_stands_under_its_name(void **)
{
    struct catalog_fixture fixture;
    struct remote_record remote;
    struct catalog_txn txn;

    remote_fixture_init(&fixture);
    catalog_read(fixture.catalog, &txn);
    assert_true(remote_of_repository(&txn, text_of("hub/library/nginx"), &remote));
    assert_true(bytes_equal_string(remote.name, "hub"));
    assert_true(bytes_equal_string(remote.settings, HUB_SETTINGS));
    assert_int_equal(remote.copies, 2);
    assert_false(remote_of_repository(&txn, text_of("hub"), NULL));
    assert_false(remote_of_repository(&txn, text_of("hubs/web"), NULL));
    assert_false(remote_of_repository(&txn, text_of("dev/hub"), NULL));
    assert_false(remote_of_repository(&txn, BYTES_NONE, NULL));
    catalog_read_end(&txn);
    fixture_end(&fixture);
}

static void test_remote__names_that_cannot_be(void **)
{
    static const char *const names[] = {"",
                                        "Hub",
                                        "a/b",
                                        "v2",
                                        "-a",
                                        "a-",
                                        ("0123456789012345678901234567890123456789"
                                         "012345678901234567890123")};
    struct catalog_fixture fixture;

    remote_fixture_init(&fixture);
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        assert_int_equal(put_remote(&fixture, names[i], PLAIN_SETTINGS), ERROR_INVALID);
    }
    assert_int_equal(put_remote(&fixture, "quay", "{}"), ERROR_INVALID);
    assert_int_equal(put_remote(&fixture, "quay", "no JSON"), ERROR_INVALID);
    fixture_end(&fixture);
}

static void test_remote__takes_no_name_with_repositories(void **)
{
    static const char *const names[] = {"old/a", "old/b", "old/c", "old/d", "old/e", "old/f"};
    struct catalog_fixture fixture;

    remote_fixture_init(&fixture);
    assert_int_equal(fixture_blob(&fixture, "old", "beside it"), OK);
    assert_int_equal(fixture_blob(&fixture, "older/a", "elsewhere"), OK);
    assert_int_equal(put_remote(&fixture, "old", PLAIN_SETTINGS), OK);
    assert_int_equal(delete_remote(&fixture, "old"), OK);
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        assert_int_equal(fixture_blob(&fixture, names[i], "pushed"), OK);
    }
    assert_int_equal(put_remote(&fixture, "old", PLAIN_SETTINGS), ERROR_CONFLICT);
    assert_non_null(strstr(fixture.result.why.text, "old/a, old/b"));
    assert_non_null(strstr(fixture.result.why.text, "old/e and more"));
    assert_null(strstr(fixture.result.why.text, "older/a"));
    fixture_end(&fixture);
}

static void test_remote__one_host_leads_to_one_remote(void **)
{
    struct catalog_fixture fixture;

    remote_fixture_init(&fixture);
    assert_int_equal(put_remote(&fixture, "hub2",
                                "{\"upstream\": \"https://other.test\", \"serves\": "
                                "[\"quay.io\", \"index.docker.io\"]}"),
                     ERROR_CONFLICT);
    assert_non_null(strstr(fixture.result.why.text, "remote hub already serves index.docker.io"));
    assert_int_equal(put_remote(&fixture, "hub", HUB_SETTINGS), OK); /* Its own. */
    fixture_end(&fixture);
}

/* Every command with which people change repositories is refused. */
static void test_remote__only_the_remote_writes(void **)
{
    struct catalog_fixture fixture;
    struct write_rule rule;
    struct manifest_put put;
    struct catalog_txn txn;
    struct buffer command;
    struct command_id id;
    struct digest image;

    remote_fixture_init(&fixture);
    image = cache_one(&fixture, "hub/library/web", "web", "1");
    put = fixture_put_of("hub/library/web", "mine");
    assert_int_equal(fixture_put(&fixture, &put), ERROR_DENIED);
    assert_non_null(strstr(fixture.result.why.text, "remote"));
    assert_int_equal(fixture_blob(&fixture, "hub/library/web", "mine"), ERROR_DENIED);
    assert_int_equal(fixture_blob(&fixture, "hub/new", "mine"), ERROR_DENIED);
    assert_int_equal(fixture_unlink(&fixture, "hub/library/web", "layer of web"), ERROR_DENIED);
    assert_int_equal(fixture_delete_manifest(&fixture, "hub/library/web", &image), ERROR_DENIED);
    assert_int_equal(fixture_blob(&fixture, "dev/web", "mine"), OK);
    command = fixture_command();
    id = fixture_id(&fixture);
    command_blob_mount(&command, &id, text_of("ci"), text_of("hub/library/web"), text_of("dev/web"),
                       &put.digest);
    assert_int_equal(fixture_apply(&fixture, &command), ERROR_DENIED);
    command = fixture_command();
    id = fixture_id(&fixture);
    command_tag_delete(&command, &id, text_of("ci"), text_of("hub/library/web"), text_of("1"),
                       NULL);
    assert_int_equal(fixture_apply(&fixture, &command), ERROR_DENIED);
    catalog_read(fixture.catalog, &txn);
    catalog_write_rule(&txn, text_of("hub/library/web"), &rule);
    assert_int_equal(rule.mode, WRITE_REMOTE);
    assert_true(bytes_equal_string(rule.remote, "hub"));
    catalog_write_rule(&txn, text_of("dev/web"), &rule);
    assert_int_equal(rule.mode, WRITE_OPEN);
    catalog_read_end(&txn);
    fixture_end(&fixture);
}

static void test_remote__has_copies_of_its_own_and_waits_for_one(void **)
{
    struct replication_setting setting;
    struct catalog_fixture fixture;
    struct catalog_txn txn;

    remote_fixture_init(&fixture);
    assert_int_equal(
        put_remote(&fixture, "hub", "{\"upstream\": \"https://registry.test\", \"copies\": 1}"),
        OK);
    catalog_read(fixture.catalog, &txn);
    catalog_setting(&txn, text_of("hub/library/web"), &setting);
    assert_int_equal(setting.copies, 1);
    assert_int_equal(setting.write_quorum, 1);
    catalog_setting(&txn, text_of("dev/web"), &setting);
    assert_int_equal(setting.copies, COPIES_DEFAULT);
    assert_int_equal(setting.write_quorum, WRITE_QUORUM_DEFAULT);
    catalog_read_end(&txn);
    fixture_end(&fixture);
}

static void test_remote__is_frozen_and_stays_so(void **)
{
    struct catalog_fixture fixture;
    struct remote_record remote;
    struct catalog_txn txn;
    uint64_t since_ms;

    remote_fixture_init(&fixture);
    assert_int_equal(freeze(&fixture, "quay", true), ERROR_NOT_FOUND);
    assert_int_equal(freeze(&fixture, "hub", true), OK);
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(catalog_remote(&txn, text_of("hub"), &remote), OK);
    since_ms = remote.frozen_ms;
    assert_int_not_equal(since_ms, 0);
    catalog_read_end(&txn);
    assert_int_equal(freeze(&fixture, "hub", true), OK);
    assert_int_equal(put_remote(&fixture, "hub", PLAIN_SETTINGS), OK);
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(catalog_remote(&txn, text_of("hub"), &remote), OK);
    assert_int_equal(remote.frozen_ms, since_ms);
    assert_true(bytes_equal_string(remote.frozen_by, "ann"));
    assert_true(bytes_equal_string(remote.frozen_why, "in the news"));
    assert_true(bytes_equal_string(remote.settings, PLAIN_SETTINGS));
    catalog_read_end(&txn);
    assert_int_equal(freeze(&fixture, "hub", false), OK);
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(catalog_remote(&txn, text_of("hub"), &remote), OK);
    assert_int_equal(remote.frozen_ms, 0);
    assert_int_equal(remote.frozen_by.size, 0);
    catalog_read_end(&txn);
    fixture_end(&fixture);
}

static void test_remote__is_deleted_with_all_that_it_has(void **)
{
    struct catalog_fixture fixture;
    struct remote_drop drop = {text_of("hub"), digest_of_text("bad"), false, text_of("")};
    struct buffer command;
    struct command_id id;
    struct usage usage;
    struct catalog_txn txn;

    remote_fixture_init(&fixture);
    (void)cache_one(&fixture, "hub/library/a", "a", "1");
    (void)cache_one(&fixture, "hub/library/b", "b", "1");
    command = fixture_command();
    id = fixture_id(&fixture);
    command_remote_drop(&command, &id, text_of("ann"), &drop);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    assert_int_equal(fixture_blob(&fixture, "hubs/a", "layer of a"), OK);
    catalog_read(fixture.catalog, &txn);
    catalog_remote_usage(&txn, text_of("hub"), &usage);
    assert_int_equal(usage.tags, 2);
    assert_int_equal(usage.bytes, 2 * strlen("a") + 2 * strlen("layer of a"));
    catalog_read_end(&txn);
    assert_int_equal(delete_remote(&fixture, "hub"), OK);
    assert_false(remote_delete_has_more(&fixture.result));
    assert_int_equal(delete_remote(&fixture, "hub"), ERROR_NOT_FOUND);
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(catalog_repository_exists(&txn, text_of("hub/library/a")),
                     ERROR_REPOSITORY_UNKNOWN);
    assert_int_equal(table_count(&txn, TABLE_REMOTES) + table_count(&txn, TABLE_BLOCKED) +
                         table_count(&txn, TABLE_PULLS) + table_count(&txn, TABLE_PULL_ORDER) +
                         table_count(&txn, TABLE_TAG_INTERVALS),
                     0);
    catalog_read_end(&txn);
    assert_true(has_link(&fixture, "hubs/a", "layer of a"));
    assert_int_equal(fixture_blob(&fixture, "hub/library/a", "mine"), OK);
    fixture_end(&fixture);
}

/* It takes several commands; meanwhile nothing comes in. */
static void test_remote__is_deleted_in_steps(void **)
{
    struct catalog_fixture fixture;
    struct cached_parts parts = {.manifest = "late"};
    char name[32];
    int n = 0;

    remote_fixture_init(&fixture);
    for (unsigned i = 0; i < REMOTE_DELETE_MAX / 3 + 2; i++) {
        snprintf(name, sizeof name, "image %u", i);
        (void)cache_one(&fixture, "hub/many", name, NULL);
    }
    assert_int_equal(delete_remote(&fixture, "hub"), OK);
    assert_true(remote_delete_has_more(&fixture.result));
    assert_int_equal(cache_parts(&fixture, "hub/many", &parts), ERROR_NOT_FOUND);
    assert_int_equal(put_remote(&fixture, "hub", PLAIN_SETTINGS), ERROR_BUSY);
    do {
        assert_int_equal(delete_remote(&fixture, "hub"), OK);
        assert_in_range(++n, 1, 3);
    } while (remote_delete_has_more(&fixture.result));
    assert_int_equal(put_remote(&fixture, "hub", PLAIN_SETTINGS), OK);
    fixture_end(&fixture);
}

static void assert_copies(struct catalog_fixture *fixture, const char *content, unsigned copies,
                          bool is_replaceable)
{
    const struct digest digest = digest_of_text(content);
    struct blob_record blob;
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(catalog_blob(&txn, &digest, &blob), OK);
    assert_int_equal(blob.copies, copies);
    assert_true(blob.is_replaceable == is_replaceable);
    catalog_read_end(&txn);
}

/* Content has as many copies as people want for theirs, for as long as they have it. */
static void test_remote__shares_content_with_people(void **)
{
    static const char layer[] = "layer of a";
    const struct cached_parts parts = {.manifest = "b", .layers = {layer}, .here = {layer}};
    struct catalog_fixture fixture;

    remote_fixture_init(&fixture);
    (void)cache_one(&fixture, "hub/library/a", "a", NULL);
    assert_copies(&fixture, layer, 2, true);
    assert_int_equal(cache_parts(&fixture, "hub/library/b", &parts), OK);
    assert_copies(&fixture, layer, 2, true);
    assert_int_equal(fixture_blob(&fixture, "dev/a", layer), OK);
    assert_int_equal(fixture_blob(&fixture, "prod/a", layer), OK);
    assert_copies(&fixture, layer, 0, false); /* The cluster's number. */
    assert_int_equal(fixture_unlink(&fixture, "dev/a", layer), OK);
    assert_copies(&fixture, layer, 0, false);
    assert_int_equal(fixture_unlink(&fixture, "prod/a", layer), OK);
    assert_copies(&fixture, layer, 2, true);
    fixture_end(&fixture);
}

static void test_remote__needs_its_level(void **)
{
    struct catalog_fixture fixture;

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_4);
    assert_int_equal(put_remote(&fixture, "hub", HUB_SETTINGS), ERROR_UNSUPPORTED);
    fixture_end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_remote__owns_what_stands_under_its_name),
        cmocka_unit_test(test_remote__names_that_cannot_be),
        cmocka_unit_test(test_remote__takes_no_name_with_repositories),
        cmocka_unit_test(test_remote__one_host_leads_to_one_remote),
        cmocka_unit_test(test_remote__only_the_remote_writes),
        cmocka_unit_test(test_remote__has_copies_of_its_own_and_waits_for_one),
        cmocka_unit_test(test_remote__is_frozen_and_stays_so),
        cmocka_unit_test(test_remote__is_deleted_with_all_that_it_has),
        cmocka_unit_test(test_remote__is_deleted_in_steps),
        cmocka_unit_test(test_remote__shares_content_with_people),
        cmocka_unit_test(test_remote__needs_its_level),
    };

    return cmocka_run_group_tests_name("store/remotes", tests, NULL, NULL);
}
