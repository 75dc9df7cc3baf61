#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/access/known_keys.h"
#include "store/catalog/replay.h"
#include "tests/lib/catalog_fixture.h"

static const uint8_t ours[KNOWN_KEY_SIZE] = {1}, theirs[KNOWN_KEY_SIZE] = {2};

static enum error put(struct catalog_fixture *fixture, const char *name, struct bytes key)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_known_key_put(&command, &id, text_of("ann"), text_of(name), key);
    return fixture_apply(fixture, &command);
}

static void assert_known(struct catalog_fixture *fixture, const char *expected)
{
    struct known_key key;
    struct catalog_txn txn;
    struct buffer seen;

    buffer_init(&seen, 4096);
    catalog_read(fixture->catalog, &txn);
    KNOWN_KEY_FOR_EACH (key, &txn) {
        buffer_print(&seen, BYTES_FMT " %u by " BYTES_FMT "\n", BYTES_ARG(key.name),
                     key.key.data[0], BYTES_ARG(key.actor));
    }
    catalog_read_end(&txn);
    assert_string_equal(buffer_string(&seen), expected);
    buffer_release(&seen);
}

static void test_known_key_put__adds_replaces_and_removes(void **)
{
    struct catalog_fixture fixture;

    fixture_init(&fixture);
    assert_int_equal(put(&fixture, "hq", bytes_of(ours, sizeof ours)), ERROR_UNSUPPORTED);
    fixture_set_level(&fixture, LEVEL_5);
    assert_int_equal(put(&fixture, "hq", bytes_of(ours, sizeof ours)), OK);
    assert_int_equal(put(&fixture, "branch", bytes_of(ours, sizeof ours)), OK);
    assert_int_equal(put(&fixture, "hq", bytes_of(theirs, sizeof theirs)), OK);
    assert_known(&fixture, "branch 1 by ann\nhq 2 by ann\n");
    assert_int_equal(put(&fixture, "branch", BYTES_NONE), OK);
    assert_int_equal(put(&fixture, "branch", BYTES_NONE), ERROR_NOT_FOUND);
    assert_int_equal(put(&fixture, "short", bytes_of(ours, 31)), ERROR_INVALID);
    assert_int_equal(put(&fixture, "", bytes_of(ours, sizeof ours)), ERROR_INVALID);
    assert_known(&fixture, "hq 2 by ann\n");
    fixture_release(&fixture);
}

static void test_known_key_put__has_a_limit(void **)
{
    struct catalog_fixture fixture;
    char name[16];

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_5);
    for (unsigned i = 0; i < KNOWN_KEYS_MAX; i++) {
        snprintf(name, sizeof name, "site-%u", i);
        assert_int_equal(put(&fixture, name, bytes_of(ours, sizeof ours)), OK);
    }
    assert_int_equal(put(&fixture, "more", bytes_of(ours, sizeof ours)), ERROR_DENIED);
    assert_int_equal(put(&fixture, "site-7", bytes_of(theirs, sizeof theirs)), OK);
    fixture_release(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_known_key_put__adds_replaces_and_removes),
        cmocka_unit_test(test_known_key_put__has_a_limit),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
