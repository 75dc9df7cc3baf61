/* accounts.used and logins.note. */

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "store/catalog/access/keys.h"
#include "store/catalog/access/last_uses.h"
#include "store/catalog/access/login_trail.h"
#include "store/catalog/access/robots.h"
#include "store/catalog/access/users.h"
#include "store/catalog/audit/client_change.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/level.h"
#include "store/catalog/table.h"
#include "tests/lib/catalog_fixture.h"

constexpr uint64_t HOUR = 3600 * 1000;

static struct catalog_fixture fixture;
static const uint8_t hashes[3][KEY_HASH_SIZE] = {{1}, {2}, {3}};

#define HASH(i) bytes_of(hashes[i], KEY_HASH_SIZE)
/* Applies the command that a function writes. */
#define APPLY(write, ...)                                                                          \
    (command = fixture_command(), id = fixture_id(&fixture), write(&command, &id, __VA_ARGS__),    \
     fixture_apply(&fixture, &command))

static struct buffer command;
static struct command_id id;

static void put_user(const char *name)
{
    const struct user_record user = {.name = text_of(name), .bindings = NO_GRANTS};

    assert_int_equal(fixture_put_user(&fixture, &user), OK);
}

static void start(unsigned level)
{
    fixture_init(&fixture);
    fixture.time_ms += 1000 * HOUR;
    fixture_set_level(&fixture, level);
    put_user("ann");
}

static enum error use(enum used_kind kind, struct bytes name, uint64_t time_ms)
{
    return APPLY(command_accounts_used, (&(struct last_use){kind, name, time_ms}), 1);
}

static uint64_t last_use(enum used_kind kind, struct bytes name)
{
    struct catalog_txn txn;
    uint64_t time_ms;

    catalog_read(fixture.catalog, &txn);
    time_ms = catalog_last_use(&txn, kind, name);
    catalog_read_end(&txn);
    return time_ms;
}

static bool is_news(const char *account, uint64_t time_ms)
{
    struct catalog_txn txn;
    bool is;

    catalog_read(fixture.catalog, &txn);
    is = last_use_is_news(&txn, &(struct last_use){USED_ACCOUNT, text_of(account), time_ms});
    catalog_read_end(&txn);
    return is;
}

static uint64_t count(enum table table)
{
    struct catalog_txn txn;
    uint64_t n;

    catalog_read(fixture.catalog, &txn);
    n = table_count(&txn, table);
    catalog_read_end(&txn);
    return n;
}

/* body: names a kind that does not exist. */
static void expect_malformed(enum command_kind kind, struct bytes body)
{
    command = fixture_command();
    id = fixture_id(&fixture);
    command_begin(&command, kind, &id, text_of("caisson"));
    buffer_append(&command, body);
    assert_int_equal(fixture_apply(&fixture, &command), ERROR_INVALID);
}

/* --- uses ------------------------------------------------------------------------------------- */

static void test_use__keeps_the_latest_time_that_has_passed(void **)
{
    struct bytes ann = text_of("ann");
    uint64_t first;

    start(LEVEL_12);
    first = fixture.time_ms;
    assert_true(is_news("ann", first));
    assert_false(is_news("nobody", first));
    assert_int_equal(use(USED_ACCOUNT, ann, first), OK);
    assert_int_equal(use(USED_ACCOUNT, ann, first - 5), OK);
    assert_int_equal(last_use(USED_ACCOUNT, ann), first);
    assert_false(is_news("ann", first + 12 * HOUR));
    assert_true(is_news("ann", first + 12 * HOUR + 1));
    assert_int_equal(use(USED_ACCOUNT, ann, UINT64_MAX), OK);
    assert_int_equal(last_use(USED_ACCOUNT, ann), fixture.time_ms);

    assert_int_equal(use(USED_ACCOUNT, text_of("nobody"), first), OK);
    assert_int_equal(use(USED_KEY, HASH(0), first), OK);
    assert_int_equal(use(USED_KEY, ann, first), OK);
    expect_malformed(COMMAND_ACCOUNTS_USED, BYTES_LITERAL("\x91\x93w\xc4\003ann\x01"));
    assert_int_equal(count(TABLE_LAST_USES), 1);
    fixture_end(&fixture);
}

static void test_use__goes_with_its_account_or_key(void **)
{
    const struct user_record robot = {
        .name = text_of("ci"), .bindings = NO_GRANTS, .person = text_of("ann")};
    const struct login_key key = {.owner = text_of("ann"), .hash = HASH(0)};
    struct bytes admin = text_of("admin");
    uint64_t before;

    start(LEVEL_12);
    assert_int_equal(APPLY(command_key_put, admin, &key, text_of("desk"), HOUR), OK);
    assert_int_equal(APPLY(command_robot_put, admin, &robot, HASH(1), text_of("one"), HOUR), OK);
    before = fixture.time_ms;
    assert_int_equal(use(USED_KEY, HASH(0), before), OK);
    assert_int_equal(use(USED_KEY, HASH(1), before), OK);
    assert_int_equal(use(USED_ACCOUNT, robot.name, before), OK);
    assert_int_equal(count(TABLE_LAST_USES), 3);

    assert_int_equal(APPLY(command_key_delete, admin, text_of("ann@desk")), OK);
    assert_int_equal(APPLY(command_robot_rotate, admin, robot.name, HASH(2), text_of("two"), 0, 0),
                     OK);
    assert_int_equal(count(TABLE_LAST_USES), 1);
    assert_int_equal(use(USED_KEY, HASH(2), before), OK);
    assert_int_equal(count(TABLE_LAST_USES), 2);
    assert_int_equal(APPLY(command_robot_delete, admin, robot.name), OK);
    assert_int_equal(count(TABLE_LAST_USES), 0);

    /* A node that was cut off reports the former account's use. */
    fixture.time_ms += HOUR;
    put_user("ci");
    assert_int_equal(use(USED_ACCOUNT, robot.name, before), OK);
    assert_int_equal(last_use(USED_ACCOUNT, robot.name), 0);
    fixture_end(&fixture);
}

static void expect_shown(const char *account, bool has_last_used, bool has_unused_since)
{
    json_t *object = json_object();
    struct catalog_txn txn;

    catalog_read(fixture.catalog, &txn);
    last_use_show(object, &txn, USED_ACCOUNT, text_of(account));
    catalog_read_end(&txn);
    assert_int_equal(json_object_get(object, "last_used") != NULL, has_last_used);
    assert_int_equal(json_is_string(json_object_get(object, "unused_since")), has_unused_since);
    json_decref(object);
}

static void test_use__is_unknown_for_the_time_before_the_upgrade(void **)
{
    start(LEVEL_FLOOR);
    assert_int_not_equal(use(USED_ACCOUNT, text_of("ann"), fixture.time_ms), OK);
    expect_shown("ann", false, false);
    fixture_set_level(&fixture, LEVEL_12);
    put_user("bob");
    expect_shown("ann", true, true);
    expect_shown("bob", true, false);
    assert_int_equal(use(USED_ACCOUNT, text_of("ann"), fixture.time_ms), OK);
    expect_shown("ann", true, false);
    fixture_end(&fixture);
}

/* --- logins ----------------------------------------------------------------------------------- */

static enum error note(enum login_event event, const char *account, const char *address, uint32_t n)
{
    const struct login_note one = {event, text_of(account), text_of(address), fixture.time_ms, n};

    return APPLY(command_logins_note, &one, 1);
}

static void expect_newest(const char *kind, const char *actor, const char *from, const char *after)
{
    struct audit_record record = {};
    struct catalog_txn txn;

    catalog_read(fixture.catalog, &txn);
    AUDIT_FOR_EACH_BACK (record, &txn, 0) {
        break;
    }
    assert_true(bytes_equal_string(record.kind, kind) && bytes_equal_string(record.object, "ann"));
    assert_true(bytes_equal_string(record.actor, actor) && bytes_equal_string(record.from, from));
    assert_non_null(memmem(record.after.data, record.after.size, after, strlen(after)));
    catalog_read_end(&txn);
}

static size_t count_due(void)
{
    struct login_note notes[LOGIN_NOTES_MAX];
    struct catalog_txn txn;
    size_t n;

    catalog_read(fixture.catalog, &txn);
    n = wrong_passwords_due(&txn, fixture.time_ms, notes);
    assert_true(n == 0 || (bytes_equal_string(notes[0].account, "ann") && notes[0].n == 0));
    catalog_read_end(&txn);
    return n;
}

static void test_login__has_a_record_but_is_no_change(void **)
{
    struct login_note late = {LOGIN_BY_PASSWORD, text_of("ann"), text_of("::1")};
    struct client_change change;
    struct catalog_txn txn;
    uint64_t n_events;

    start(LEVEL_12);
    n_events = count(TABLE_EVENTS);
    assert_int_equal(note(LOGIN_BY_SIGN_ON, "ann", "127.0.0.2", 1), OK);
    expect_newest("login.accepted", "ann", "127.0.0.2", "{\"method\":\"sso\"}");
    late.time_ms = fixture.time_ms - HOUR;
    assert_int_equal(APPLY(command_logins_note, &late, 1), OK);
    expect_newest("login.accepted", "ann", "::1", "\"time\":");
    expect_malformed(COMMAND_LOGINS_NOTE, BYTES_LITERAL("\x91\x95\x03\243ann\xa0\x01\x01"));
    assert_int_equal(note(LOGIN_BY_PASSWORD, "", "", 1), ERROR_INVALID);

    assert_int_equal(count(TABLE_EVENTS), n_events);
    catalog_read(fixture.catalog, &txn);
    assert_false(catalog_last_client_change(&txn, &change));
    catalog_read_end(&txn);
    fixture_end(&fixture);
}

static void test_wrong_passwords__have_one_record_an_hour(void **)
{
    uint64_t n_records;

    start(LEVEL_12);
    n_records = count(TABLE_AUDIT);
    assert_int_equal(note(LOGIN_WRONG_PASSWORD, "nobody", "127.0.0.2", 3), OK);
    assert_int_equal(note(LOGIN_WRONG_PASSWORD, "ann", "127.0.0.2", 3), OK);
    expect_newest("login.refused", "anonymous", "127.0.0.2", "\"wrong_passwords\":3");
    assert_int_equal(note(LOGIN_WRONG_PASSWORD, "ann", "127.0.0.3", 4), OK);
    fixture.time_ms += HOUR - 1000;
    assert_int_equal(note(LOGIN_WRONG_PASSWORD, "ann", "127.0.0.4", 5), OK);
    assert_int_equal(count_due(), 0);
    assert_int_equal(count(TABLE_AUDIT), n_records + 1);

    fixture.time_ms += 1000;
    assert_int_equal(count_due(), 1);
    assert_int_equal(note(LOGIN_WRONG_PASSWORD, "ann", "", 0), OK);
    expect_newest("login.refused", "anonymous", "127.0.0.4", "\"wrong_passwords\":9");
    fixture.time_ms += HOUR;
    assert_int_equal(count_due(), 0);
    assert_int_equal(note(LOGIN_WRONG_PASSWORD, "ann", "", 0), OK);
    assert_int_equal(count(TABLE_AUDIT), n_records + 2);

    assert_int_equal(note(LOGIN_WRONG_PASSWORD, "ann", "", 1), OK);
    assert_int_equal(note(LOGIN_WRONG_PASSWORD, "ann", "", 1), OK);
    assert_int_equal(count(TABLE_LAST_USES), 2);
    assert_int_equal(APPLY(command_user_delete, text_of("admin"), text_of("ann")), OK);
    assert_int_equal(count(TABLE_LAST_USES), 0);
    fixture_end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_use__keeps_the_latest_time_that_has_passed),
        cmocka_unit_test(test_use__goes_with_its_account_or_key),
        cmocka_unit_test(test_use__is_unknown_for_the_time_before_the_upgrade),
        cmocka_unit_test(test_login__has_a_record_but_is_no_change),
        cmocka_unit_test(test_wrong_passwords__have_one_record_an_hour),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
