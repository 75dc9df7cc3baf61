/* The standby site in the log: its members, its copies, and the exchange of the roles. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/content/copy_rule.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/replication.h"
#include "store/catalog/content/site_content.h"
#include "store/catalog/machine/catalog.h"
#include "store/catalog/newcomers.h"
#include "store/catalog/placement.h"
#include "store/catalog/replay.h"
#include "tests/lib/site_fixture.h"

#include <string.h>

#define IN(name) ((struct label_change){.site = name})
#define TEXT     "a layer"

/* Members 1 to 3 are in the site main, and 4 to 6 in dr, which keeps two copies. */
static int form(void **state)
{
    static struct catalog_fixture fixture;

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_8);
    assert_int_equal(site_create(&fixture, "dr", 2), OK);
    for (uint64_t id = 2; id <= 6; id++) {
        site_join(&fixture, id, id <= 3 ? IN("") : IN("dr"));
    }
    *state = &fixture;
    return 0;
}

static int end(void **state)
{
    fixture_end(*state);
    return 0;
}

/* The number of members from first to last that have this duty for TEXT. */
static unsigned count_duty(struct catalog_fixture *fixture, uint64_t first, uint64_t last,
                           enum placement_duty duty)
{
    const struct digest digest = digest_of_text(TEXT);
    struct placement placement;
    struct blob_record blob;
    struct catalog_txn txn;
    unsigned n = 0;

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(catalog_blob(&txn, &digest, &blob), OK);
    for (uint64_t id = first; id <= last; id++) {
        catalog_placement_of(&txn, id, &placement);
        n += blob_duty(&placement, &blob, 3, id) == duty;
    }
    catalog_read_end(&txn);
    return n;
}

static struct site_content content_of(struct catalog_fixture *fixture, bool is_standby)
{
    struct site_content content;
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    catalog_site_content(&txn, is_standby, &content);
    catalog_read_end(&txn);
    return content;
}

static struct replication_count replication_of(struct catalog_fixture *fixture)
{
    struct replication_count count;
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    catalog_count_replication(&txn, 3, &count);
    catalog_read_end(&txn);
    return count;
}

static uint64_t first_voter(struct catalog_fixture *fixture)
{
    uint64_t voters[MEMBERS_MAX];
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(catalog_established_voters(&txn, voters), 3);
    assert_int_equal(catalog_established_members(&txn), 3);
    catalog_read_end(&txn);
    return voters[0];
}

static enum error delete_site(struct catalog_fixture *fixture, const char *name)
{
    struct command_id id = fixture_id(fixture);
    struct buffer command = fixture_command();

    command_site_delete(&command, &id, text_of("admin"), text_of(name));
    return fixture_apply(fixture, &command);
}

static void test_sites__each_keeps_its_own_copies(void **state)
{
    const struct digest digest = digest_of_text(TEXT);
    struct catalog_fixture *fixture = *state;

    assert_int_equal(site_push(fixture, TEXT, IDS(1, 4)), ERROR_UNAVAILABLE);
    assert_int_equal(site_push(fixture, TEXT, IDS(1, 2, 3)), OK);
    assert_int_equal(replication_of(fixture).under_replicated, 0);
    assert_int_equal(count_duty(fixture, 4, 6, DUTY_REPAIR), 2);
    for (uint64_t id = 4; id <= 6; id++) {
        site_hold(fixture, id, &digest, true);
    }
    assert_int_equal(count_duty(fixture, 4, 6, DUTY_RELEASE), 1);
    assert_int_equal(count_duty(fixture, 1, 3, DUTY_NONE), 3);
    assert_int_equal(replication_of(fixture).misplaced, 0);
}

static void test_sites__the_oldest_missing_blob_is_the_lag(void **state)
{
    const struct digest digest = digest_of_text(TEXT);
    struct catalog_fixture *fixture = *state;
    uint64_t first_ms;

    assert_int_equal(site_push(fixture, TEXT, IDS(1, 2)), OK);
    first_ms = content_of(fixture, true).oldest_missing_ms;
    fixture->time_ms += 5000;
    assert_int_equal(site_push(fixture, "newer", IDS(1, 3)), OK);
    assert_int_equal(content_of(fixture, true).missing.blobs, 2);
    assert_true(first_ms > 0 && content_of(fixture, true).oldest_missing_ms == first_ms);
    site_hold(fixture, 5, &digest, true);
    assert_int_equal(content_of(fixture, true).missing.bytes, sizeof "newer" - 1);
    assert_true(content_of(fixture, true).oldest_missing_ms >= first_ms + 5000);
    assert_int_equal(content_of(fixture, true).unsafe, 2);
    assert_int_equal(content_of(fixture, false).unsafe, 0);
}

static void test_sites__the_active_one_repairs_from_the_standby_but_never_relies_on_it(void **state)
{
    const struct digest digest = digest_of_text(TEXT);
    struct catalog_fixture *fixture = *state;
    struct catalog_txn txn;

    assert_int_equal(site_push(fixture, TEXT, IDS(1, 2)), OK);
    site_hold(fixture, 4, &digest, true);
    site_hold(fixture, 5, &digest, true);
    site_hold(fixture, 2, &digest, false);
    catalog_read(fixture->catalog, &txn);
    assert_int_equal(catalog_count_depending(&txn, 1, 1), 1);
    assert_int_equal(catalog_count_depending(&txn, 4, 2), 0);
    catalog_read_end(&txn);
    site_hold(fixture, 1, &digest, false);
    assert_int_equal(replication_of(fixture).lost, 0);
    assert_int_equal(count_duty(fixture, 1, 3, DUTY_REPAIR), 3);
}

static void test_sites__a_switch_over_exchanges_the_roles(void **state)
{
    struct catalog_fixture *fixture = *state;

    assert_int_equal(site_push(fixture, TEXT, IDS(1, 2)), OK);
    assert_int_equal(first_voter(fixture), 1);
    for (int again = 0; again < 2; again++) {
        assert_int_equal(site_switch_to(fixture, "dr"), OK);
        assert_int_equal(first_voter(fixture), 4);
    }
    /* Its limit of two copies is only for the standby role. */
    assert_int_equal(count_duty(fixture, 4, 6, DUTY_REPAIR), 3);
    assert_int_equal(content_of(fixture, false).unsafe, 1);
    assert_int_equal(site_push(fixture, "begun before", IDS(2, 3)), OK);
    assert_int_equal(site_push(fixture, "one in each", IDS(3, 4)), ERROR_UNAVAILABLE);
    assert_int_equal(site_switch_to(fixture, "main"), OK);
    assert_int_equal(first_voter(fixture), 1);
    assert_int_equal(site_switch_to(fixture, "mars"), ERROR_NOT_FOUND);
}

static void test_sites__a_join_names_its_site_once_main_is_the_standby(void **state)
{
    struct catalog_fixture *fixture = *state;

    for (uint64_t member = 1; member <= 6; member++) {
        struct buffer command = fixture_command();
        struct command_id id = fixture_id(fixture);

        command_member_announce(&command, &id, text_of("node/x"), member, LEVEL_9, text_of("1.0"));
        assert_int_equal(fixture_apply(fixture, &command), OK);
    }
    site_join(fixture, 7, IN(""));
    assert_int_equal(site_switch_to(fixture, "dr"), OK);
    assert_int_equal(site_join_only(fixture, 8, IN("")), ERROR_INVALID);
    site_join(fixture, 8, IN("dr"));
    site_join(fixture, 102, IN("")); /* It replaces a member, whose site is known. */
}

static void test_sites__members_decide_what_may_happen_to_them(void **state)
{
    struct catalog_fixture *fixture = *state;

    assert_int_equal(site_create(fixture, "third", 0), ERROR_TOO_LARGE);
    assert_int_equal(site_join_only(fixture, 7, IN("mars")), ERROR_INVALID);
    assert_int_equal(site_update_member(fixture, 3, IN("dr")), ERROR_DENIED);
    assert_int_equal(delete_site(fixture, "main"), ERROR_BUSY);
    site_join(fixture, 104, IN("")); /* It replaces a standby member, and gets no vote. */
    assert_int_equal(first_voter(fixture), 1);
    assert_int_equal(site_remove_member(fixture, 104), OK);
    assert_int_equal(site_remove_member(fixture, 5), OK);
    assert_int_equal(delete_site(fixture, "dr"), ERROR_BUSY);
    assert_int_equal(site_remove_member(fixture, 6), OK);
    assert_int_equal(site_switch_to(fixture, "dr"), ERROR_BUSY);
    assert_int_equal(first_voter(fixture), 1);
    assert_int_equal(delete_site(fixture, "dr"), OK);
    assert_int_equal(delete_site(fixture, "dr"), ERROR_NOT_FOUND);
}

/* Checks the newest records of the audit trail, given as "kind object;" with the newest first. */
static void check_trail(struct catalog_fixture *fixture, const char *wanted)
{
    struct audit_record record;
    struct catalog_txn txn;
    struct buffer found;

    buffer_init(&found, 1024);
    catalog_read(fixture->catalog, &txn);
    AUDIT_FOR_EACH_BACK (record, &txn, 0) {
        if (found.size < strlen(wanted)) {
            buffer_print(&found, BYTES_FMT " " BYTES_FMT ";", BYTES_ARG(record.kind),
                         BYTES_ARG(record.object));
        }
    }
    catalog_read_end(&txn);
    assert_string_equal(buffer_string(&found), wanted);
    buffer_release(&found);
}

static void test_sites__only_the_standby_site_is_added_or_removed_in_the_trail(void **state)
{
    struct catalog_fixture *fixture = *state;

    assert_int_equal(site_create(fixture, "main", 1), OK);
    assert_int_equal(site_create(fixture, "main", 0), OK);
    check_trail(fixture, "site.changed main;site.changed main;");
    assert_int_equal(site_switch_to(fixture, "dr"), OK);
    assert_int_equal(site_switch_to(fixture, "main"), OK);
    check_trail(fixture, "site.changed main;site.changed dr;site.changed dr;site.changed main;");
    for (uint64_t id = 4; id <= 6; id++) {
        assert_int_equal(site_remove_member(fixture, id), OK);
    }
    assert_int_equal(delete_site(fixture, "dr"), OK);
    assert_int_equal(site_create(fixture, "far", 0), OK);
    check_trail(fixture, "site.added far;site.removed dr;");
}

static void inspect_nothing(struct catalog_txn *, json_t *difference)
{
    (void)difference;
}

static size_t count_records(struct catalog_fixture *fixture)
{
    struct catalog_txn txn;
    size_t n;

    catalog_read(fixture->catalog, &txn);
    n = table_count(&txn, TABLE_SITES);
    catalog_read_end(&txn);
    return n;
}

/* Tries the settings, and then applies them. Returns the number of sites that have a record. */
static size_t change_main(struct catalog_fixture *fixture, unsigned copies)
{
    struct buffer command = fixture_command(), result = fixture_command();
    struct command_id id = fixture_id(fixture);
    json_t *difference, *changes;

    command_site_put(&command, &id, text_of("admin"),
                     &(struct site_record){.name = text_of("main"), .copies = copies});
    difference = catalog_try(fixture->catalog, buffer_view(&command), fixture->time_ms,
                             inspect_nothing, &result);
    changes = json_object_get(difference, "changes");
    assert_int_equal(json_array_size(changes), 1);
    assert_string_equal(json_member_string(json_array_get(changes, 0), "action"), "change");
    json_decref(difference);
    buffer_release(&result);

    assert_int_equal(fixture_apply(fixture, &command), OK);
    check_trail(fixture, "site.changed main;");
    return count_records(fixture);
}

static void test_sites__the_active_one_keeps_its_record_from_level_9_on(void **)
{
    for (unsigned level = LEVEL_8; level <= LEVEL_9; level++) {
        struct catalog_fixture fixture;

        fixture_init(&fixture);
        fixture_set_level(&fixture, level);
        assert_int_equal(change_main(&fixture, 2), 1);
        assert_int_equal(site_update_member(&fixture, 1, IN("west")), ERROR_DENIED);
        assert_int_equal(change_main(&fixture, 0), level == LEVEL_9 ? 1 : 0);
        /* A record without settings does not keep a single node from renaming its site. */
        assert_int_equal(site_update_member(&fixture, 1, IN("west")), OK);
        assert_int_equal(count_records(&fixture), 0);
        fixture_end(&fixture);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, form, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_sites__each_keeps_its_own_copies),
        TEST(test_sites__the_oldest_missing_blob_is_the_lag),
        TEST(test_sites__the_active_one_repairs_from_the_standby_but_never_relies_on_it),
        TEST(test_sites__a_switch_over_exchanges_the_roles),
        TEST(test_sites__a_join_names_its_site_once_main_is_the_standby),
        TEST(test_sites__members_decide_what_may_happen_to_them),
        TEST(test_sites__only_the_standby_site_is_added_or_removed_in_the_trail),
        cmocka_unit_test(test_sites__the_active_one_keeps_its_record_from_level_9_on),
    };

    return cmocka_run_group_tests_name("store/sites", tests, NULL, NULL);
}
