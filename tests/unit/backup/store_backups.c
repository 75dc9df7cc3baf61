/* Backups hold up the collection, and their state can become that of another cluster. */

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/access/authorities.h"
#include "store/catalog/access/joining.h"
#include "store/catalog/access/seal_secrets.h"
#include "store/catalog/backup/backups.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/level.h"
#include "store/catalog/machine/catalog_snapshot.h"
#include "store/catalog/recovery/adoption.h"
#include "store/catalog/replay.h"
#include "store/catalog/stamps.h"
#include "tests/lib/catalog_fixture.h"

constexpr unsigned HOUR_MS = 3600 * 1000;
constexpr unsigned MINUTE_MS = 60 * 1000;

/* --- backup.put ------------------------------------------------------------------------------- */

static enum error put(struct catalog_fixture *fixture, const char *name, uint64_t for_ms)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_backup_put(&command, &id, text_of("ann"), text_of(name), for_ms, for_ms == 0);
    return fixture_apply(fixture, &command);
}

/* How many blobs went. */
static uint64_t collect(struct catalog_fixture *fixture)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    struct collect_result result;

    command_collect(&command, &id, text_of("caisson"), UINT64_MAX, 100);
    assert_int_equal(fixture_apply(fixture, &command), OK);
    assert_int_equal(collect_result_read(fixture->result.body, &result), OK);
    return result.blobs;
}

static uint64_t until(struct catalog_fixture *fixture)
{
    struct catalog_txn txn;
    uint64_t until_ms;

    catalog_read(fixture->catalog, &txn);
    until_ms = catalog_backups_until(&txn, stamp_now(&txn, fixture->time_ms));
    catalog_read_end(&txn);
    return until_ms;
}

static uint64_t last_backup(struct catalog_fixture *fixture)
{
    struct catalog_txn txn;
    uint64_t last_ms;

    catalog_read(fixture->catalog, &txn);
    last_ms = catalog_last_backup(&txn);
    catalog_read_end(&txn);
    return last_ms;
}

static void test_backup_put__holds_up_the_collection(void **)
{
    struct catalog_fixture fixture;

    fixture_init(&fixture);
    assert_int_equal(put(&fixture, "nightly", HOUR_MS), ERROR_UNSUPPORTED);
    fixture_set_level(&fixture, LEVEL_6);
    assert_int_equal(fixture_blob(&fixture, "dev/a", "nobody needs it"), OK);
    fixture.time_ms += 2 * HOUR_MS;
    assert_int_equal(put(&fixture, "nightly", HOUR_MS), OK);
    assert_true(until(&fixture) == fixture.time_ms + HOUR_MS);
    assert_int_equal(collect(&fixture), 0);
    /* It goes on, and a second one ends before it. */
    fixture.time_ms += 50 * MINUTE_MS;
    assert_int_equal(put(&fixture, "nightly", HOUR_MS), OK);
    assert_int_equal(put(&fixture, "second", MINUTE_MS), OK);
    assert_int_equal(put(&fixture, "second", 0), OK);
    fixture.time_ms += 50 * MINUTE_MS;
    assert_int_equal(collect(&fixture), 0);
    assert_int_equal(put(&fixture, "nightly", 0), OK);
    assert_true(last_backup(&fixture) == fixture.time_ms);
    assert_true(until(&fixture) == 0);
    assert_int_equal(collect(&fixture), 1);
    fixture_end(&fixture);
}

static void test_backup_put__one_that_was_broken_off_is_over_by_itself(void **)
{
    struct backup_record backup;
    struct catalog_fixture fixture;
    struct catalog_txn txn;

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_6);
    assert_int_equal(fixture_blob(&fixture, "dev/a", "nobody needs it"), OK);
    assert_int_equal(put(&fixture, "nightly", HOUR_MS), OK);
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(catalog_backup(&txn, text_of("nightly"), fixture.time_ms, &backup), OK);
    assert_true(bytes_equal_string(backup.actor, "ann"));
    assert_int_equal(catalog_backup(&txn, text_of("nightly"), fixture.time_ms + HOUR_MS, &backup),
                     ERROR_NOT_FOUND);
    assert_int_equal(catalog_backup(&txn, text_of("other"), fixture.time_ms, &backup),
                     ERROR_NOT_FOUND);
    catalog_read_end(&txn);
    fixture.time_ms += 2 * HOUR_MS;
    assert_int_equal(collect(&fixture), 1);
    fixture_end(&fixture);
}

static void test_backup_put__lasts_its_time_when_clocks_are_set_back(void **)
{
    struct catalog_fixture fixture;

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_9);
    fixture.time_ms += 1000 * HOUR_MS;
    assert_int_equal(fixture_blob(&fixture, "dev/a", "nobody needs it"), OK);
    fixture.time_ms += 2 * HOUR_MS;
    assert_int_equal(put(&fixture, "nightly", HOUR_MS), OK);
    fixture.time_ms -= 500 * HOUR_MS;
    assert_int_equal(collect(&fixture), 0);
    fixture.time_ms += 50 * MINUTE_MS;
    assert_true(until(&fixture) > 0);
    assert_int_equal(collect(&fixture), 0);
    fixture.time_ms += 20 * MINUTE_MS;
    assert_true(until(&fixture) == 0);
    assert_int_equal(collect(&fixture), 1);
    fixture_end(&fixture);
}

static void test_backup_put__has_limits(void **)
{
    struct catalog_fixture fixture;
    char name[BACKUP_NAME_MAX + 2];

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_6);
    memset(name, 'x', sizeof name - 1);
    name[sizeof name - 1] = '\0';
    assert_int_equal(put(&fixture, name, HOUR_MS), ERROR_INVALID);
    assert_int_equal(put(&fixture, "", HOUR_MS), ERROR_INVALID);
    assert_int_equal(put(&fixture, "a/b", HOUR_MS), ERROR_INVALID);
    assert_int_equal(put(&fixture, "long", BACKUP_FOR_MAX + 1), ERROR_INVALID);
    for (unsigned i = 0; i < BACKUPS_MAX; i++) {
        snprintf(name, sizeof name, "backup-%u", i);
        assert_int_equal(put(&fixture, name, HOUR_MS), OK);
    }
    assert_int_equal(put(&fixture, "more", HOUR_MS), ERROR_TOO_LARGE);
    assert_int_equal(put(&fixture, "backup-3", HOUR_MS), OK);
    /* Those that nobody goes on with make room. */
    fixture.time_ms += 2 * HOUR_MS;
    assert_int_equal(put(&fixture, "more", HOUR_MS), OK);
    fixture_end(&fixture);
}

/* --- another cluster takes the state over ----------------------------------------------------- */

static enum error create(struct catalog_fixture *fixture, const char *id_text, const char *key,
                         uint64_t member, const struct user_record *admin)
{
    const struct cluster_record cluster = {text_of(id_text), text_of("certificate"), text_of(key)};
    const struct member_record first = {.id = member,
                                        .name = text_of("node-1"),
                                        .raft_address = text_of("127.0.0.1:1"),
                                        .data_address = text_of("127.0.0.1:2"),
                                        .client_address = text_of("127.0.0.1:3")};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_cluster_create(&command, &id, &cluster, &first, admin, LEVEL_FIRST);
    return fixture_apply(fixture, &command);
}

static void use_adoption(struct catalog_fixture *fixture)
{
    for (size_t i = 0; i < fixture->n_rows; i++) {
        if (fixture->rows[i]->kind == adoption_row.kind) {
            fixture->rows[i] = &adoption_row;
        }
    }
}

static size_t live_holders(struct catalog_fixture *fixture, const struct digest *digest)
{
    struct blob_record blob;
    struct catalog_txn txn;
    uint64_t live[HOLDERS_MAX];
    size_t n;

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(catalog_blob(&txn, digest, &blob), OK);
    n = catalog_live_holders(&txn, &blob, live);
    assert_true(n == 0 || live[0] == 77);
    catalog_read_end(&txn);
    return n;
}

static void replace_ca(struct catalog_fixture *fixture)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    uint8_t present[SHA256_SIZE];
    struct cluster_record cluster;
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(catalog_cluster(&txn, &cluster), OK);
    ca_identify(cluster.ca_certificate, present);
    catalog_read_end(&txn);
    command_ca_replace(&command, &id, text_of("admin"), present, text_of("second CA"),
                       text_of("second key"), text_of("bridge"));
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static void check_adopted(struct catalog_fixture *fixture, const char *id, const char *secret)
{
    struct cluster_record cluster;
    struct member_record member;
    struct user_record user;
    struct catalog_txn txn;
    struct bytes sealed_with;

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(catalog_cluster(&txn, &cluster), OK);
    assert_true(bytes_equal_string(cluster.id, id));
    assert_int_equal(catalog_seal_secret(&txn, &sealed_with), OK);
    assert_true(bytes_equal_string(sealed_with, secret));
    assert_int_equal(catalog_member(&txn, 1, &member), ERROR_NOT_FOUND);
    assert_true(catalog_member_is_retired(&txn, 1));
    assert_int_equal(catalog_member(&txn, 77, &member), OK);
    assert_int_equal(table_count(&txn, TABLE_MEMBERS), 1);
    assert_int_equal(table_count(&txn, TABLE_BACKUPS), 0);
    assert_int_equal(table_count(&txn, TABLE_FORMER_CAS), 0); /* Nobody trusts them any more. */
    assert_int_equal(catalog_last_backup(&txn), 0);
    assert_int_equal(catalog_user(&txn, text_of("ann"), &user), OK);
    assert_int_equal(catalog_level(&txn), LEVEL_6);
    catalog_read_end(&txn);
}

static void test_adoption__replaces_the_cluster_and_keeps_the_rest(void **)
{
    static const char old_id[] = "00000000000000000000000000000001";
    static const char new_id[] = "00000000000000000000000000000002";
    static const char last_id[] = "00000000000000000000000000000003";
    const struct user_record ann = {.name = text_of("ann"), .bindings = BYTES_LITERAL("\x90")};
    struct catalog_fixture fixture;
    struct buffer command;
    struct command_id id;
    struct digest image, found;
    struct catalog_txn txn;
    struct seal_secret secret = {};

    fixture_init(&fixture);
    assert_int_equal(create(&fixture, old_id, "old key", 1, NULL), OK);
    fixture_set_level(&fixture, LEVEL_6);
    assert_int_equal(fixture_put_user(&fixture, &ann), OK);
    replace_ca(&fixture);
    image = fixture_image(&fixture, "dev/a", "an image", "1.0");
    assert_int_equal(put(&fixture, "last", 0), OK);
    assert_int_equal(put(&fixture, "nightly", HOUR_MS), OK);
    assert_int_equal(create(&fixture, new_id, "new key", 77, NULL), ERROR_EXISTS);

    use_adoption(&fixture);
    assert_int_equal(create(&fixture, new_id, "new key", 77, NULL), OK);
    check_adopted(&fixture, new_id, "new key");
    assert_int_equal(fixture_tag(&fixture, "dev/a", "1.0", &found), OK);
    assert_true(digest_equal(&found, &image));
    assert_int_equal(live_holders(&fixture, &image), 0);
    command = fixture_command();
    id = fixture_id(&fixture);
    command_blob_holders(&command, &id, 77, &image, 1, true, fixture.time_ms);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    assert_int_equal(live_holders(&fixture, &image), 1);
    assert_true(catalog_last_term(fixture.catalog) == 1);

    /* A backup of what was restored: the first key stays for what it has sealed. */
    assert_int_equal(create(&fixture, last_id, "last key", 78, NULL), OK);
    catalog_read(fixture.catalog, &txn);
    for (size_t i = 0; i < 3; i++) {
        assert_true(seal_secret_next(&txn, &secret));
        assert_true(
            bytes_equal_string(secret.text, (const char *[]){"last key", "new key", "old key"}[i]));
    }
    catalog_read_end(&txn);
    fixture_end(&fixture);
}

static void test_adoption__wants_the_state_of_a_cluster(void **)
{
    struct catalog_fixture fixture;

    fixture_init(&fixture);
    use_adoption(&fixture);
    assert_int_equal(create(&fixture, "00000000000000000000000000000001", "key", 1, NULL),
                     ERROR_NOT_FOUND);
    fixture_end(&fixture);
}

/* --- the index of a snapshot ------------------------------------------------------------------ */

static enum error keep_first(void *data, struct bytes piece)
{
    struct buffer *first = data;

    if (first->size < SNAPSHOT_HEAD_MAX) {
        buffer_append(first, piece);
    }
    return OK;
}

static void test_snapshot_index__is_in_its_first_bytes(void **)
{
    struct catalog_fixture fixture;
    struct catalog_view *view;
    struct buffer first;
    struct reason why;
    uint64_t index, found = 0;

    fixture_init(&fixture);
    fixture.index = 70000; /* More than a byte or two. */
    assert_int_equal(fixture_blob(&fixture, "dev/a", "x"), OK);
    buffer_init(&first, (size_t)1 << 20);
    view = catalog_view_open(fixture.catalog, &index);
    assert_int_equal(catalog_view_write(view, keep_first, &first, &why), OK);
    catalog_view_close(view);
    assert_int_equal(
        catalog_snapshot_index(bytes_slice(buffer_view(&first), 0, SNAPSHOT_HEAD_MAX), &found), OK);
    assert_true(found == index && index == 70001);
    assert_int_equal(catalog_snapshot_index(text_of("something else, which is longer"), &found),
                     ERROR_CORRUPT);
    assert_int_equal(catalog_snapshot_index(BYTES_NONE, &found), ERROR_CORRUPT);
    buffer_release(&first);
    fixture_end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_backup_put__holds_up_the_collection),
        cmocka_unit_test(test_backup_put__one_that_was_broken_off_is_over_by_itself),
        cmocka_unit_test(test_backup_put__lasts_its_time_when_clocks_are_set_back),
        cmocka_unit_test(test_backup_put__has_limits),
        cmocka_unit_test(test_adoption__replaces_the_cluster_and_keeps_the_rest),
        cmocka_unit_test(test_adoption__wants_the_state_of_a_cluster),
        cmocka_unit_test(test_snapshot_index__is_in_its_first_bytes),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
