/* Keys of people: they end by themselves, with their owner, and with the owner's password. */

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/access/keys.h"
#include "store/catalog/access/robots.h"
#include "store/catalog/access/users.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"
#include "tests/lib/catalog_fixture.h"

constexpr uint64_t HOUR = 3600 * 1000;

static const uint8_t none[] = {0x90}, salt[16] = {1};

static struct bytes hash_of(uint8_t number, uint8_t hash[32])
{
    memset(hash, number, 32);
    return bytes_of(hash, 32);
}

static enum error put_user(struct catalog_fixture *fixture, const char *name, uint8_t password)
{
    uint8_t hash[32];
    struct user_record user = {.name = text_of(name),
                               .salt = bytes_of(salt, sizeof salt),
                               .hash = hash_of(password, hash),
                               .bindings = bytes_of(none, sizeof none)};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_user_put(&command, &id, text_of("admin"), &user);
    return fixture_apply(fixture, &command);
}

static enum error put_key(struct catalog_fixture *fixture, const char *owner, const char *label,
                          uint8_t number, uint64_t life_ms)
{
    uint8_t hash[32];
    struct login_key key = {.owner = text_of(owner), .hash = hash_of(number, hash)};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_key_put(&command, &id, text_of(owner), &key, text_of(label), life_ms);
    return fixture_apply(fixture, &command);
}

static enum error delete_key(struct catalog_fixture *fixture, const char *name)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_key_delete(&command, &id, text_of("admin"), text_of(name));
    return fixture_apply(fixture, &command);
}

static bool is_there(struct catalog_fixture *fixture, uint8_t number)
{
    struct catalog_txn txn;
    struct login_key key;
    uint8_t hash[32];
    bool is;

    catalog_read(fixture->catalog, &txn);
    is = catalog_login_key(&txn, hash_of(number, hash), &key) == OK;
    catalog_read_end(&txn);
    return is;
}

static size_t keys_of(struct catalog_fixture *fixture, const char *owner)
{
    struct login_key key;
    struct catalog_txn txn;
    size_t n = 0;

    catalog_read(fixture->catalog, &txn);
    LOGIN_KEY_FOR_EACH (key, &txn, text_of(owner)) {
        n++;
    }
    catalog_read_end(&txn);
    return n;
}

static void start(struct catalog_fixture *fixture)
{
    fixture_init(fixture);
    fixture_set_level(fixture, LEVEL_4);
    assert_int_equal(put_user(fixture, "ann", 1), OK);
    assert_int_equal(put_user(fixture, "ann@b", 1), OK);
}

static void end(struct catalog_fixture *fixture)
{
    char text[65];

    fixture_hash(fixture, text);
    fixture_release(fixture);
}

static void test_key__has_an_owner_a_name_and_an_end(void **)
{
    struct catalog_fixture fixture;

    start(&fixture);
    assert_int_equal(put_key(&fixture, "bob", "laptop", 1, HOUR), ERROR_NOT_FOUND);
    assert_int_equal(put_key(&fixture, "ann", "", 1, HOUR), ERROR_INVALID);
    assert_int_equal(put_key(&fixture, "ann", "b@c", 1, HOUR), ERROR_INVALID);
    assert_int_equal(put_key(&fixture, "ann", "laptop", 1, 0), ERROR_INVALID);
    assert_int_equal(put_key(&fixture, "ann", "laptop", 1, KEY_LIFE_MAX + 1), ERROR_INVALID);
    assert_int_equal(put_key(&fixture, "ann", "laptop", 1, KEY_LIFE_MAX), OK);
    assert_int_equal(put_key(&fixture, "ann", "desk", 1, HOUR), ERROR_CONFLICT); /* The same key. */
    /* The next key of the same place replaces it. */
    assert_int_equal(put_key(&fixture, "ann", "laptop", 2, HOUR), OK);
    assert_true(!is_there(&fixture, 1) && is_there(&fixture, 2));
    assert_int_equal(delete_key(&fixture, "ann@desk"), ERROR_NOT_FOUND);
    assert_int_equal(delete_key(&fixture, "ann@laptop"), OK);
    assert_false(is_there(&fixture, 2));
    end(&fixture);
}

static enum error create_key(struct catalog_fixture *fixture, uint8_t number)
{
    uint8_t hash[32];
    struct login_key key = {.owner = text_of("ann"), .hash = hash_of(number, hash)};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_key_create(&command, &id, key.owner, &key, text_of("laptop"), HOUR);
    return fixture_apply(fixture, &command);
}

static void test_key__a_creation_replaces_only_an_ended_key(void **)
{
    struct catalog_fixture fixture;

    start(&fixture);
    assert_int_equal(create_key(&fixture, 1), ERROR_INVALID);
    fixture_set_level(&fixture, LEVEL_12);
    assert_int_equal(create_key(&fixture, 1), OK);
    assert_int_equal(create_key(&fixture, 2), ERROR_CONFLICT);
    assert_true(is_there(&fixture, 1) && !is_there(&fixture, 2));
    fixture.time_ms += HOUR;
    assert_int_equal(create_key(&fixture, 2), OK);
    end(&fixture);
}

static void test_key__is_not_another_owners(void **)
{
    struct catalog_fixture fixture;

    start(&fixture);
    assert_int_equal(put_key(&fixture, "ann@b", "x", 1, HOUR), OK);
    assert_int_equal(put_key(&fixture, "ann", "x", 2, HOUR), OK);
    assert_int_equal(put_key(&fixture, "ann", "a", 3, HOUR), OK);
    assert_true(keys_of(&fixture, "ann") == 2 && keys_of(&fixture, "ann@b") == 1);
    assert_true(keys_of(&fixture, "an") == 0 && keys_of(&fixture, "") == 3);
    assert_int_equal(put_user(&fixture, "ann", 2), OK);
    assert_true(keys_of(&fixture, "ann") == 0 && keys_of(&fixture, "ann@b") == 1);
    end(&fixture);
}

static void test_key__ends_with_password_and_account(void **)
{
    struct catalog_fixture fixture;
    struct buffer command;
    struct command_id id;

    start(&fixture);
    assert_int_equal(put_key(&fixture, "ann", "laptop", 1, HOUR), OK);
    assert_int_equal(put_user(&fixture, "ann", 1), OK); /* Other grants, the same password. */
    assert_true(is_there(&fixture, 1));
    assert_int_equal(put_user(&fixture, "ann", 2), OK);
    assert_false(is_there(&fixture, 1));
    assert_int_equal(put_key(&fixture, "ann", "laptop", 1, HOUR), OK);
    command = fixture_command();
    id = fixture_id(&fixture);
    command_user_delete(&command, &id, text_of("admin"), text_of("ann"));
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    assert_false(is_there(&fixture, 1));
    assert_int_equal(put_user(&fixture, "ann", 2), OK);
    assert_true(keys_of(&fixture, "ann") == 0);
    end(&fixture);
}

static void expect_room_after(unsigned level, uint64_t pause_ms)
{
    struct catalog_fixture fixture;
    char label[8];
    unsigned i;

    start(&fixture);
    fixture_set_level(&fixture, level);
    for (i = 0; i < KEYS_MAX; i++) {
        snprintf(label, sizeof label, "k%u", i);
        assert_int_equal(put_key(&fixture, "ann", label, (uint8_t)(i + 1), HOUR), OK);
    }
    assert_int_equal(put_key(&fixture, "ann", "more", 99, HOUR), ERROR_DENIED);
    assert_int_equal(put_key(&fixture, "ann", "k3", 99, HOUR), OK); /* In the place of another. */
    fixture.time_ms += pause_ms;
    assert_int_equal(put_key(&fixture, "ann", "more", 100, HOUR), OK);
    assert_true(keys_of(&fixture, "ann") == 1);
    end(&fixture);
}

static void test_key__ended_ones_make_room(void **)
{
    expect_room_after(LEVEL_4, 2 * HOUR);
    /* After such a jump of the clocks, expired keys are kept unless their room is needed. */
    expect_room_after(LEVEL_9, 48 * HOUR);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_key__has_an_owner_a_name_and_an_end),
        cmocka_unit_test(test_key__a_creation_replaces_only_an_ended_key),
        cmocka_unit_test(test_key__is_not_another_owners),
        cmocka_unit_test(test_key__ends_with_password_and_account),
        cmocka_unit_test(test_key__ended_ones_make_room),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
