/* A witness in the log: from its level on, and for as long as its name is a member's. */

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/access/joining.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/members.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"
#include "tests/lib/catalog_fixture.h"
#include "tests/lib/test.h"

static enum error put(struct catalog_fixture *fixture, uint64_t id, const char *name,
                      bool is_witness)
{
    struct buffer command = fixture_command();
    struct command_id command_id = fixture_id(fixture);
    const struct member_record member = {.id = id,
                                         .name = text_of(name),
                                         .raft_address = text_of("127.0.0.1:1"),
                                         .is_witness = is_witness};

    command_member_put(&command, &command_id, text_of("node/x"), &member, BYTES_NONE, NULL);
    return fixture_apply(fixture, &command);
}

static bool is_witness(struct catalog_fixture *fixture, uint64_t id)
{
    struct member_record member;
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(catalog_member(&txn, id, &member), OK);
    catalog_read_end(&txn);
    return member.is_witness;
}

static void test_witness__needs_its_level_and_stays_one(void **)
{
    struct catalog_fixture fixture;

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_7 - 1);
    assert_int_equal(put(&fixture, 3, "small", true), ERROR_INVALID);
    fixture_set_level(&fixture, LEVEL_7);
    assert_int_equal(put(&fixture, 2, "large", false), OK);
    assert_int_equal(put(&fixture, 3, "small", true), OK);
    /* Each announces a new address. */
    assert_int_equal(put(&fixture, 2, "large", true), OK);
    assert_int_equal(put(&fixture, 3, "small", false), OK);
    assert_false(is_witness(&fixture, 2));
    assert_true(is_witness(&fixture, 3));
    /* Each comes back with an empty disk. */
    assert_int_equal(put(&fixture, 4, "large", false), OK);
    assert_int_equal(put(&fixture, 5, "small", false), OK);
    assert_false(is_witness(&fixture, 4));
    assert_true(is_witness(&fixture, 5));
    fixture_end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_witness__needs_its_level_and_stays_one),
    };

    return cmocka_run_group_tests_name("store/witness", tests, NULL, NULL);
}
