/* Content that comes with its command: what apply takes, who files it, and when its bytes leave the
 * catalog. Snapshots of it are in store_snapshot.c. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/replication.h"
#include "store/catalog/content/settings.h"
#include "store/catalog/content/unfiled.h"
#include "store/catalog/placement.h"
#include "store/catalog/replay.h"
#include "tests/lib/catalog_fixture.h"

#define TEXT "small content"
constexpr unsigned SLOT = 7;
constexpr uint64_t DAY_MS = 24 * 3600 * 1000;

/* Members 1 to n; the last n_witnesses of them are witnesses. */
static void form_with(struct catalog_fixture *fixture, unsigned level, unsigned n,
                      unsigned n_witnesses)
{
    fixture_init(fixture);
    fixture_set_level(fixture, level);
    for (unsigned i = 2; i <= n; i++) {
        struct buffer command = fixture_command();
        struct command_id id = fixture_id(fixture);
        struct member_record member = {.id = i,
                                       .raft_address = text_of("127.0.0.1:1"),
                                       .data_address = text_of("127.0.0.1:2"),
                                       .client_address = text_of("127.0.0.1:3"),
                                       .is_witness = i > n - n_witnesses};
        char name[16];

        snprintf(name, sizeof name, "node-%u", i);
        member.name = text_of(name);
        command_member_put(&command, &id, text_of("node/1"), &member, BYTES_NONE, NULL);
        assert_int_equal(fixture_apply(fixture, &command), OK);
    }
}

static void form(struct catalog_fixture *fixture, unsigned n)
{
    form_with(fixture, LEVEL_7, n, 0);
}

static void leave(struct catalog_fixture *fixture, uint64_t member)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_member_remove(&command, &id, text_of("admin"), member, UINT64_MAX);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static void set_copies(struct catalog_fixture *fixture, unsigned copies, unsigned write_quorum)
{
    const struct replication_setting setting = {copies, write_quorum, STORE_DISK};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_settings_put(&command, &id, text_of("admin"), BYTES_NONE, &setting);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static enum error push_as(struct catalog_fixture *fixture, struct digest digest,
                          struct bytes content)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_blob_commit_content(&command, &id, text_of("ci"), text_of("dev/a"), &digest, SLOT,
                                content);
    return fixture_apply(fixture, &command);
}

static enum error push_bytes(struct catalog_fixture *fixture, struct bytes content)
{
    struct digest digest;

    digest_of(DIGEST_SHA256, content, &digest);
    return push_as(fixture, digest, content);
}

static enum error push(struct catalog_fixture *fixture)
{
    return push_bytes(fixture, text_of(TEXT));
}

static struct manifest_put manifest(void)
{
    struct manifest_put put = fixture_put_of("dev/a", TEXT);

    put.content = text_of(TEXT);
    return put;
}

static void report_as(struct catalog_fixture *fixture, uint64_t member, bool present,
                      uint64_t as_of_ms)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    struct digest digest = digest_of_text(TEXT);

    command_blob_holders(&command, &id, member, &digest, 1, present, as_of_ms);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static void report(struct catalog_fixture *fixture, uint64_t member)
{
    report_as(fixture, member, true, fixture->time_ms);
}

/* The link goes after one grace period, the content after the next. */
static void collect_all(struct catalog_fixture *fixture)
{
    for (int i = 0; i < 2; i++) {
        struct buffer command = fixture_command();
        struct command_id id = fixture_id(fixture);

        fixture->time_ms += DAY_MS;
        command_collect(&command, &id, text_of("node/1"), fixture->time_ms, COLLECT_MAX);
        assert_int_equal(fixture_apply(fixture, &command), OK);
    }
}

/* What the catalog says about TEXT. */
struct seen {
    bool is_known, has_room, is_lost;
    struct blob_record blob;
    size_t n_copies;
    uint64_t n_unfiled;
    struct replication_count count;
    struct placement placement;
    uint64_t rank[MEMBERS_MAX];
    unsigned copies;
};

static struct seen look(struct catalog_fixture *fixture)
{
    struct digest digest = digest_of_text(TEXT);
    struct replication_setting setting;
    struct seen seen = {};
    struct catalog_txn txn;
    struct buffer content;

    buffer_init(&content, UNFILED_SIZE_MAX);
    catalog_read(fixture->catalog, &txn);
    seen.is_known = catalog_blob(&txn, &digest, &seen.blob) == OK;
    assert_int_equal(catalog_unfiled_read(&txn, &digest, &content), seen.blob.is_unfiled);
    assert_true(bytes_equal_string(buffer_view(&content), seen.blob.is_unfiled ? TEXT : ""));
    seen.n_copies = catalog_durable_copies(&txn, &seen.blob);
    seen.is_lost = catalog_blob_is_lost(&txn, &seen.blob);
    seen.has_room = catalog_unfiled_has_room(&txn);
    seen.n_unfiled = table_count(&txn, TABLE_UNFILED);
    catalog_setting(&txn, BYTES_NONE, &setting);
    seen.copies = setting.copies;
    catalog_count_replication(&txn, seen.copies, &seen.count);
    catalog_placement(&txn, &seen.placement);
    (void)placement_rank(&seen.placement, SLOT, seen.rank);
    catalog_read_end(&txn);
    buffer_release(&content);
    return seen;
}

static bool is_unfiled(struct catalog_fixture *fixture)
{
    struct seen seen = look(fixture);

    assert_true(seen.is_known);
    return seen.blob.is_unfiled;
}

/* expected has a letter for each member in the slot's order: x if it is due after so many waits. */
static void assert_due(struct catalog_fixture *fixture, unsigned n_waits, const char *expected)
{
    struct seen seen = look(fixture);
    uint64_t now_ms = seen.blob.created_ms + (uint64_t)n_waits * UNFILED_WAIT_MS;
    char due[MEMBERS_MAX + 1] = "";

    for (size_t i = 0; i < seen.placement.n; i++) {
        due[i] =
            blob_is_due_for_filing(&seen.placement, &seen.blob, seen.copies, seen.rank[i], now_ms)
                ? 'x'
                : '-';
        assert_int_equal(blob_duty(&seen.placement, &seen.blob, seen.copies, seen.rank[i]),
                         DUTY_NONE);
    }
    assert_string_equal(due, expected);
}

static void assert_nothing(struct catalog_fixture *fixture)
{
    struct seen seen = look(fixture);

    assert_false(seen.is_known);
    assert_int_equal(seen.n_unfiled, 0);
    assert_int_equal(seen.count.blobs, 0);
}

/* --- what apply takes ------------------------------------------------------------------------- */

static void test_unfiled__wrong_bytes_are_refused(void **)
{
    static const uint8_t zeros[UNFILED_SIZE_MAX + 1];
    struct catalog_fixture fixture;
    struct manifest_put put = manifest();

    form(&fixture, 3);
    assert_int_equal(push_as(&fixture, put.digest, text_of("other content")), ERROR_INVALID);
    assert_int_equal(push_as(&fixture, (struct digest){}, put.content), ERROR_INVALID);
    assert_int_equal(push_bytes(&fixture, text_of("")), ERROR_INVALID);
    assert_int_equal(push_bytes(&fixture, bytes_of(zeros, sizeof zeros)), ERROR_INVALID);
    put.size++;
    assert_int_equal(fixture_put(&fixture, &put), ERROR_INVALID);
    put = manifest();
    put.content = text_of("other content");
    assert_int_equal(fixture_put(&fixture, &put), ERROR_INVALID);
    assert_nothing(&fixture);
    assert_int_equal(push_bytes(&fixture, bytes_of(zeros, UNFILED_SIZE_MAX)), OK);
    fixture_end(&fixture);
}

static void test_unfiled__needs_its_level(void **)
{
    struct catalog_fixture fixture;
    struct manifest_put put = manifest();

    form_with(&fixture, LEVEL_6, 3, 0);
    assert_int_equal(push(&fixture), ERROR_INVALID);
    assert_int_equal(fixture_put(&fixture, &put), ERROR_INVALID);
    assert_nothing(&fixture);
    fixture_end(&fixture);
}

static void test_unfiled__a_refused_command_leaves_nothing(void **)
{
    const struct reference layer = {
        .kind = REFERENCE_LAYER, .digest = digest_of_text("gone"), .size = 4};
    struct catalog_fixture fixture;
    struct manifest_put put = manifest();

    form(&fixture, 3);
    put.references = &layer;
    put.n_references = 1;
    assert_int_equal(fixture_put(&fixture, &put), ERROR_MANIFEST_BLOB_UNKNOWN);
    assert_nothing(&fixture);

    set_copies(&fixture, 3, 3); /* The log makes only two copies. */
    put = manifest();
    assert_int_equal(fixture_put(&fixture, &put), ERROR_UNAVAILABLE);
    assert_int_equal(push(&fixture), ERROR_UNAVAILABLE);
    assert_nothing(&fixture);
    fixture_end(&fixture);
}

static void test_unfiled__a_dated_manifest_carries_it_too(void **)
{
    struct catalog_fixture fixture;
    struct manifest_put put = manifest();

    form(&fixture, 3);
    put.date.ms = 500;
    assert_int_equal(fixture_put(&fixture, &put), OK);
    assert_int_equal(fixture_manifest(&fixture, "dev/a", &put.digest), OK);
    assert_true(is_unfiled(&fixture));
    assert_int_equal(look(&fixture).blob.n_holders, 0);
    fixture_end(&fixture);
}

static void test_unfiled__its_room_ends_and_comes_back(void **)
{
    static uint8_t content[UNFILED_SIZE_MAX];
    struct catalog_fixture fixture;
    uint64_t n = 0;

    form(&fixture, 3);
    for (; look(&fixture).has_room; n++) {
        assert_true(n < 256); /* 16 MiB. */
        memcpy(content, &n, sizeof n);
        assert_int_equal(push_bytes(&fixture, bytes_of(content, sizeof content)), OK);
        assert_int_equal(push_bytes(&fixture, bytes_of(content, sizeof content)),
                         OK); /* No more. */
    }
    assert_true(n > 240);
    assert_int_equal(push(&fixture), OK); /* It was on its way already. */
    for (int i = 0; i < 4; i++) {
        collect_all(&fixture);
    }
    assert_nothing(&fixture);
    assert_true(look(&fixture).has_room);
    fixture_end(&fixture);
}

/* --- filing ----------------------------------------------------------------------------------- */

static void test_unfiled__counts_as_two_copies_until_all_have_filed_it(void **)
{
    struct catalog_fixture fixture;
    struct seen seen;

    form(&fixture, 3);
    assert_int_equal(push(&fixture), OK);
    for (uint64_t member = 1; member <= 3; member++) {
        seen = look(&fixture);
        assert_true(seen.blob.is_unfiled && !seen.is_lost);
        assert_int_equal(seen.n_copies, 2);
        assert_int_equal(seen.count.blobs, 1);
        assert_int_equal(seen.count.lost + seen.count.single, 0);
        report(&fixture, member);
    }
    seen = look(&fixture);
    assert_int_equal(seen.n_unfiled, 0);
    assert_int_equal(seen.n_copies, 3);
    assert_int_equal(seen.count.under_replicated, 0);

    assert_int_equal(push(&fixture), OK); /* From a node that lags. */
    assert_false(is_unfiled(&fixture));
    fixture_end(&fixture);
}

static void test_unfiled__two_holders_wait_for_the_third_only_once(void **)
{
    struct catalog_fixture fixture;
    struct seen seen;

    form(&fixture, 3);
    assert_int_equal(push(&fixture), OK);
    seen = look(&fixture);
    assert_due(&fixture, 0, "xxx");
    report(&fixture, seen.rank[0]);
    report(&fixture, seen.rank[1]);
    assert_due(&fixture, 0, "--x");
    assert_due(&fixture, 1, "xxx");
    fixture.time_ms += UNFILED_WAIT_MS;
    report(&fixture, seen.rank[0]);
    seen = look(&fixture);
    assert_false(seen.blob.is_unfiled);
    assert_int_equal(blob_duty(&seen.placement, &seen.blob, 3, seen.rank[2]), DUTY_REPAIR);
    fixture_end(&fixture);
}

static void test_unfiled__one_holder_is_never_enough(void **)
{
    struct catalog_fixture fixture;

    form(&fixture, 4);
    assert_int_equal(push(&fixture), OK);
    report(&fixture, 2);
    report_as(&fixture, 2, false, 0); /* Its file was damaged. */
    report(&fixture, 3);
    leave(&fixture, 3);
    fixture.time_ms += DAY_MS;
    report(&fixture, 1);
    assert_true(is_unfiled(&fixture));
    report(&fixture, 9); /* No member: the record has two holders, but only one counts. */
    assert_true(is_unfiled(&fixture));
    report(&fixture, 4);
    assert_false(is_unfiled(&fixture));
    fixture_end(&fixture);
}

static void test_unfiled__others_step_in_one_by_one(void **)
{
    struct catalog_fixture fixture;
    struct seen seen;

    form(&fixture, 5);
    set_copies(&fixture, 2, 2);
    assert_int_equal(push(&fixture), OK);
    seen = look(&fixture);
    assert_due(&fixture, 0, "xx---");
    report(&fixture, seen.rank[1]);
    assert_due(&fixture, 0, "x----");
    assert_due(&fixture, 1, "x-x--");
    assert_due(&fixture, 2, "x-xx-");
    assert_due(&fixture, 1000, "x-xxx");
    report(&fixture, seen.rank[3]);
    assert_false(is_unfiled(&fixture));
    fixture_end(&fixture);
}

static void test_unfiled__a_witness_files_only_in_place_of_another(void **)
{
    struct catalog_fixture fixture;

    form_with(&fixture, LEVEL_7, 3, 1);
    assert_int_equal(push(&fixture), OK);
    assert_due(&fixture, 0, "xx-");
    assert_due(&fixture, 1, "xxx");
    report(&fixture, 1);
    leave(&fixture, 2);
    assert_due(&fixture, 0, "-x");
    report(&fixture, 3);
    assert_false(is_unfiled(&fixture));
    fixture_end(&fixture);
}

static void test_unfiled__the_last_member_files_it_alone(void **)
{
    struct catalog_fixture fixture;

    form(&fixture, 2);
    assert_int_equal(push(&fixture), OK);
    report(&fixture, 1);
    assert_due(&fixture, 1000, look(&fixture).rank[0] == 1 ? "-x" : "x-");
    leave(&fixture, 2);
    assert_int_equal(look(&fixture).n_copies, 1);
    assert_due(&fixture, 0, "x");
    report(&fixture, 1);
    assert_false(is_unfiled(&fixture));
    fixture_end(&fixture);
}

/* The files of a report from before the drop may be removed for that drop. */
static void test_unfiled__a_drop_takes_the_bytes_and_voids_reports(void **)
{
    struct catalog_fixture fixture;
    uint64_t before_ms;

    form(&fixture, 3);
    assert_int_equal(push(&fixture), OK);
    report(&fixture, 1);
    before_ms = fixture.time_ms;
    collect_all(&fixture);
    assert_nothing(&fixture);
    report_as(&fixture, 2, true, before_ms);
    assert_nothing(&fixture);

    assert_int_equal(push(&fixture), OK);
    for (uint64_t member = 1; member <= 3; member++) {
        report_as(&fixture, member, true, before_ms);
    }
    assert_due(&fixture, 0, "xxx");
    assert_true(is_unfiled(&fixture));
    fixture_end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_unfiled__wrong_bytes_are_refused),
        cmocka_unit_test(test_unfiled__needs_its_level),
        cmocka_unit_test(test_unfiled__a_refused_command_leaves_nothing),
        cmocka_unit_test(test_unfiled__a_dated_manifest_carries_it_too),
        cmocka_unit_test(test_unfiled__its_room_ends_and_comes_back),
        cmocka_unit_test(test_unfiled__counts_as_two_copies_until_all_have_filed_it),
        cmocka_unit_test(test_unfiled__two_holders_wait_for_the_third_only_once),
        cmocka_unit_test(test_unfiled__one_holder_is_never_enough),
        cmocka_unit_test(test_unfiled__others_step_in_one_by_one),
        cmocka_unit_test(test_unfiled__a_witness_files_only_in_place_of_another),
        cmocka_unit_test(test_unfiled__the_last_member_files_it_alone),
        cmocka_unit_test(test_unfiled__a_drop_takes_the_bytes_and_voids_reports),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
