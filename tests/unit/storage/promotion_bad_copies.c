/* Bad copies in the audit trail: a record each, by the member that found them. */

#include "base/bytes.h"
#include "base/error.h"
#include "promotion/record/bad_copies.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/table.h"
#include "tests/lib/promotion_fixture.h"

struct seen {
    unsigned n;
    char kinds[4][32], details[4][256];
};

static enum error tell(struct catalog_fixture *fixture, uint64_t member,
                       const struct bad_copy *copies, size_t n)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_copies_bad(&command, &id, member, copies, n);
    return fixture_apply(fixture, &command);
}

static void test_bad_copies__leave_a_record_each(void **state)
{
    struct catalog_fixture *fixture = *state;
    const struct bad_copy copies[] = {{digest_of_text("one"), false},
                                      {digest_of_text("nobody has it"), false},
                                      {digest_of_text("two"), true}};
    struct audit_record record;
    struct catalog_txn txn;
    struct seen seen = {};

    assert_int_equal(fixture_blob(fixture, "dev/a", "one"), OK);
    assert_int_equal(fixture_blob(fixture, "dev/a", "two"), OK);
    assert_int_equal(tell(fixture, 1, copies, 3), OK);
    assert_int_equal(tell(fixture, 77, copies, 3), ERROR_DENIED);
    catalog_read(fixture->catalog, &txn);
    AUDIT_FOR_EACH (record, &txn, 0) {
        if (bytes_starts_with(record.kind, BYTES_LITERAL("copy."))) {
            assert_true(seen.n < 4);
            snprintf(seen.kinds[seen.n], sizeof seen.kinds[0], BYTES_FMT, BYTES_ARG(record.kind));
            snprintf(seen.details[seen.n], sizeof seen.details[0], BYTES_FMT,
                     BYTES_ARG(record.details));
            seen.n++;
        }
    }
    catalog_read_end(&txn);
    assert_int_equal(seen.n, 2);
    assert_string_equal(seen.kinds[0], "copy.damaged");
    assert_string_equal(seen.kinds[1], "copy.missing");
    assert_non_null(strstr(seen.details[0], "\"size\":3"));
    assert_non_null(strstr(seen.details[0], "\"node\":\"node-1\""));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_bad_copies__leave_a_record_each, shop_setup,
                                        shop_teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
