/* Robots: a key is valid until its end, the next one overlaps, and a person stands behind. */

#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/access/robots.h"
#include "store/catalog/access/users.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"
#include "tests/lib/catalog_fixture.h"
#include "tests/lib/next_command.h"

constexpr uint64_t DAY = 24 * 3600 * 1000;

static const uint8_t none[] = {0x90};

static struct bytes key_of(uint8_t number, uint8_t key[32])
{
    memset(key, number, 32);
    return bytes_of(key, 32);
}

static enum error put_user(struct catalog_fixture *fixture, const char *name, const char *person)
{
    const struct user_record user = {
        .name = text_of(name), .bindings = bytes_of(none, sizeof none), .person = text_of(person)};

    return fixture_put_user(fixture, &user);
}

static enum error put_robot(struct catalog_fixture *fixture, const char *name, const char *person,
                            uint8_t key)
{
    struct user_record user = {
        .name = text_of(name), .bindings = bytes_of(none, sizeof none), .person = text_of(person)};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    uint8_t bytes[32];

    command_robot_put(&command, &id, text_of("admin"), &user, key_of(key, bytes),
                      text_of("cai_12345678"), DAY);
    return fixture_apply(fixture, &command);
}

static enum error rotate(struct catalog_fixture *fixture, const char *name, uint8_t key,
                         uint64_t overlap_ms)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    uint8_t bytes[32];

    command_robot_rotate(&command, &id, text_of("admin"), text_of(name), key_of(key, bytes),
                         text_of("cai_87654321"), 0, overlap_ms);
    return fixture_apply(fixture, &command);
}

static enum error delete_robot(struct catalog_fixture *fixture, const char *name)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_robot_delete(&command, &id, text_of("admin"), text_of(name));
    return fixture_apply(fixture, &command);
}

/* For how long the key is valid after it was made; 0: there is none. */
static uint64_t life_of(struct catalog_fixture *fixture, uint8_t number)
{
    struct catalog_txn txn;
    struct robot_key key;
    uint8_t bytes[32];
    uint64_t life = 0;

    catalog_read(fixture->catalog, &txn);
    if (catalog_robot_key(&txn, key_of(number, bytes), &key) == OK) {
        life = key.ends_ms - key.made_ms;
    }
    catalog_read_end(&txn);
    return life;
}

static void start(struct catalog_fixture *fixture)
{
    fixture_init(fixture);
    fixture_set_level(fixture, LEVEL_3);
    assert_int_equal(put_user(fixture, "ann", ""), OK);
}

static void end(struct catalog_fixture *fixture)
{
    char text[65];

    fixture_hash(fixture, text);
    fixture_release(fixture);
}

static void test_robot__takes_a_person_and_a_free_name(void **)
{
    struct catalog_fixture fixture;

    start(&fixture);
    assert_int_equal(put_robot(&fixture, "ci", "", 1), ERROR_INVALID);
    assert_int_equal(put_robot(&fixture, "ci", "nobody", 1), ERROR_INVALID);
    assert_int_equal(put_robot(&fixture, "ci", "ci", 1), ERROR_INVALID);
    assert_int_equal(put_robot(&fixture, "ann", "ann", 1), ERROR_CONFLICT);
    assert_int_equal(put_robot(&fixture, "ci", "ann", 1), OK);
    assert_int_equal(put_robot(&fixture, "ci", "ann", 2), ERROR_CONFLICT);
    assert_int_equal(put_robot(&fixture, "other", "ann", 1), ERROR_CONFLICT); /* Its key is ci's. */
    assert_int_equal(put_robot(&fixture, "other", "ci", 2), ERROR_INVALID);
    /* A password would be a second login that never ends. */
    assert_int_equal(put_user(&fixture, "ci", "ann"), ERROR_INVALID);
    end(&fixture);
}

static void test_robot__keys_overlap(void **)
{
    struct catalog_fixture fixture;
    uint8_t i;

    start(&fixture);
    assert_int_equal(put_robot(&fixture, "ci", "ann", 1), OK);
    assert_true(life_of(&fixture, 1) == DAY);
    assert_int_equal(rotate(&fixture, "ann", 2, 1000), ERROR_NOT_FOUND);
    assert_int_equal(rotate(&fixture, "ci", 2, 1000), OK);
    assert_true(life_of(&fixture, 1) >= 1000 && life_of(&fixture, 1) < DAY / 2);
    assert_true(life_of(&fixture, 2) == DAY); /* Renewed with a new end. */
    /* The one that ended makes room; a valid one does not. */
    assert_int_equal(rotate(&fixture, "ci", 3, 0), OK);
    for (i = 4; i <= ROBOT_KEYS_MAX + 2; i++) {
        assert_int_equal(rotate(&fixture, "ci", i, DAY), OK);
    }
    assert_true(life_of(&fixture, 2) == 0 && life_of(&fixture, 3) > 0);
    assert_int_equal(rotate(&fixture, "ci", i, DAY), ERROR_CONFLICT);
    end(&fixture);
}

static void test_robot__keys_go_with_it(void **)
{
    struct catalog_fixture fixture;
    struct catalog_txn txn;

    start(&fixture);
    assert_int_equal(put_robot(&fixture, "ci", "ann", 1), OK);
    assert_int_equal(rotate(&fixture, "ci", 2, DAY), OK);
    assert_int_equal(delete_robot(&fixture, "ann"), ERROR_NOT_FOUND); /* She is none. */
    assert_int_equal(delete_robot(&fixture, "ci"), OK);
    assert_true(life_of(&fixture, 1) == 0 && life_of(&fixture, 2) == 0);
    catalog_read(fixture.catalog, &txn);
    assert_false(catalog_is_robot(&txn, text_of("ci")));
    assert_int_equal(table_count(&txn, TABLE_ROBOTS) + table_count(&txn, TABLE_ROBOT_KEYS), 0);
    assert_true(bytes_equal_string(catalog_person(&txn, text_of("ci")), "ann"));
    catalog_read_end(&txn);
    end(&fixture);
}

static void test_robot__needs_its_level(void **)
{
    struct catalog_fixture fixture;

    fixture_init(&fixture);
    assert_int_equal(put_user(&fixture, "ann", ""), OK);
    assert_int_equal(put_robot(&fixture, "ci", "ann", 1), ERROR_UNSUPPORTED);
    end(&fixture);
}

static void rotate_with_life(struct catalog_fixture *fixture, uint8_t key, uint64_t life_ms,
                             uint64_t overlap_ms)
{
    uint8_t bytes[32];

    assert_int_equal(RUN_AS_ADMIN(fixture, command_robot_rotate, text_of("ci"), key_of(key, bytes),
                                  text_of("cai_87654321"), life_ms, overlap_ms),
                     OK);
}

static void test_robot__an_overlap_shortens_each_key_and_prolongs_none(void **)
{
    struct catalog_fixture fixture;

    start(&fixture);
    assert_int_equal(put_robot(&fixture, "ci", "ann", 1), OK);
    rotate_with_life(&fixture, 2, 9 * DAY, 9 * DAY);
    rotate_with_life(&fixture, 3, DAY, 2 * DAY);
    assert_int_equal(life_of(&fixture, 1), DAY);
    assert_in_range(life_of(&fixture, 2), 2 * DAY, 2 * DAY + 1000);
    end(&fixture);
}

static void test_robot__the_key_that_ended_first_makes_room(void **)
{
    struct catalog_fixture fixture;

    start(&fixture);
    assert_int_equal(put_robot(&fixture, "ci", "ann", 1), OK);
    for (uint8_t key = 2; key <= ROBOT_KEYS_MAX; key++) {
        rotate_with_life(&fixture, key, key == 5 ? 1 : DAY, DAY);
    }
    rotate_with_life(&fixture, ROBOT_KEYS_MAX + 1, DAY, DAY);
    for (uint8_t key = 1; key <= ROBOT_KEYS_MAX + 1; key++) {
        assert_int_equal(life_of(&fixture, key), key == 5 ? 0 : DAY);
    }
    end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_robot__takes_a_person_and_a_free_name),
        cmocka_unit_test(test_robot__keys_overlap),
        cmocka_unit_test(test_robot__keys_go_with_it),
        cmocka_unit_test(test_robot__needs_its_level),
        cmocka_unit_test(test_robot__an_overlap_shortens_each_key_and_prolongs_none),
        cmocka_unit_test(test_robot__the_key_that_ended_first_makes_room),
    };

    return cmocka_run_group_tests_name("store/robots", tests, NULL, NULL);
}
