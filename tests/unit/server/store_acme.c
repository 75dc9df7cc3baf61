/* acme.put: an account with an authority, and the certificate that it gave. */

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/access/acme.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"
#include "tests/lib/catalog_fixture.h"

static enum error put(struct catalog_fixture *fixture, enum acme_part part, const char *text,
                      const char *key)
{
    const struct acme_record record = {text_of(text), text_of(key), text_of("https://ca.example")};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_acme_put(&command, &id, text_of("caisson"), part, &record);
    return fixture_apply(fixture, &command);
}

static void expect(struct catalog_fixture *fixture, enum acme_part part, const char *text,
                   const char *key)
{
    struct acme_record record;
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(catalog_acme(&txn, part, &record), OK);
    assert_true(bytes_equal_string(record.text, text));
    assert_true(bytes_equal_string(record.key, key));
    assert_true(bytes_equal_string(record.source, "https://ca.example"));
    catalog_read_end(&txn);
}

static void test_acme_put__the_account_stays_and_certificates_change(void **)
{
    struct catalog_fixture fixture;
    struct acme_record record;
    struct catalog_txn txn;

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_6);
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(catalog_acme(&txn, ACME_ACCOUNT, &record), ERROR_NOT_FOUND);
    catalog_read_end(&txn);
    assert_int_equal(put(&fixture, ACME_ACCOUNT, "thumb", "one"), OK);
    assert_int_equal(put(&fixture, ACME_ACCOUNT, "other", "two"), ERROR_EXISTS);
    assert_int_equal(put(&fixture, ACME_CERTIFICATE, "first", "three"), OK);
    assert_int_equal(put(&fixture, ACME_CERTIFICATE, "second", "four"), OK);
    assert_int_equal(put(&fixture, ACME_CERTIFICATE, "", "five"), ERROR_INVALID);
    expect(&fixture, ACME_ACCOUNT, "thumb", "one");
    expect(&fixture, ACME_CERTIFICATE, "second", "four");
    fixture_end(&fixture);
}

static void test_acme_put__needs_its_level(void **)
{
    struct catalog_fixture fixture;

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_5);
    assert_int_equal(put(&fixture, ACME_ACCOUNT, "thumb", "one"), ERROR_UNSUPPORTED);
    fixture_end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_acme_put__the_account_stays_and_certificates_change),
        cmocka_unit_test(test_acme_put__needs_its_level),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
