/* The keys that a team's lead receives, at their commands' places in the log. */

#include "base/pack.h"
#include "store/catalog/access/auth_context.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/key_holders.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/access/robots.h"
#include "store/catalog/access/token_keys.h"
#include "store/catalog/config/owners.h"
#include "store/catalog/name.h"
#include "store/catalog/origins.h"
#include "store/catalog/replay.h"
#include "tests/lib/catalog_fixture.h"
#include "tests/lib/next_command.h"

#include <string.h>

#define TEAM "*/shop/**"
#define DEV  "dev/shop/web"

constexpr uint64_t DAY_MS = 24 * 3600 * 1000;

static struct catalog_fixture fixture;

/* Keys are numbered from 1. */
static struct bytes hash_of(uint8_t key)
{
    static uint8_t hashes[32][KEY_HASH_SIZE];

    memset(hashes[key], key, KEY_HASH_SIZE);
    return bytes_of(hashes[key], KEY_HASH_SIZE);
}

static void put_user(const char *name, unsigned actions)
{
    struct buffer grants = fixture_command();

    pack_array(&grants, 1);
    pack_array(&grants, 2);
    pack_text(&grants, TEAM);
    pack_uint(&grants, actions);
    assert_int_equal(
        fixture_put_user(&fixture, &(struct user_record){.name = text_of(name),
                                                         .bindings = buffer_view(&grants)}),
        OK);
    buffer_release(&grants);
}

/* Apply next_command with an auth context. key: 0 for none. robot: one that is to have the owner
 * TEAM, or NULL. */
static enum error send(const char *user, uint8_t key, bool is_delegated, const char *robot)
{
    struct auth_context auth = {.user = text_of(user), .is_delegated = is_delegated};
    struct buffer owners = fixture_command(), rights = fixture_command();
    struct buffer packed = fixture_command();

    memset(auth.credential.key, key, sizeof auth.credential.key);
    if (robot != NULL) {
        owners_state(&owners, OWNED_ROBOT, text_of(robot), text_of(TEAM));
    }
    if (is_delegated) {
        auth_context_add_right(&rights, ACTION_ADMIN, text_of(TEAM));
    }
    auth.owners = buffer_view(&owners);
    auth.rights = buffer_view(&rights);
    auth_context_pack(&packed, &auth);
    command_add_auth_context(&next_command.bytes, buffer_view(&packed));
    buffer_release(&owners);
    buffer_release(&rights);
    buffer_release(&packed);
    return fixture_apply(&fixture, &next_command.bytes);
}

/* The robot belongs to carol. */
static enum error create(const char *lead, uint8_t presented, const char *robot, uint8_t key)
{
    const struct user_record user = {
        .name = text_of(robot), .bindings = NO_GRANTS, .person = text_of("carol")};

    ENCODE_COMMAND(&fixture, command_robot_put, text_of(lead), &user, hash_of(key), text_of("k"),
                   ROBOT_KEY_LIFE_DEFAULT);
    return send(lead, presented, true, robot);
}

static enum error rotate(const char *lead, uint8_t key, uint64_t life_ms)
{
    ENCODE_COMMAND(&fixture, command_robot_rotate, text_of(lead), text_of("ci"), hash_of(key),
                   text_of("k"), life_ms, DAY_MS);
    return send(lead, 0, true, NULL);
}

static enum error set_person(const char *lead, const char *person)
{
    struct user_record user = {
        .name = text_of("ci"), .bindings = NO_GRANTS, .person = text_of(person)};

    user_set_no_password(&user);
    ENCODE_COMMAND(&fixture, command_user_put, text_of(lead), &user);
    return send(lead, 0, true, NULL);
}

/* Its auth context relies on no right, like that of a report. */
static enum error write_with(const char *robot, uint8_t key)
{
    (void)fixture_image(&fixture, DEV, "web", "1");
    ENCODE_COMMAND(&fixture, command_tag_delete, text_of(robot), text_of(DEV), text_of("1"), NULL);
    return send(robot, key, false, NULL);
}

/* expected: "RECEIVER: HOLDER HOLDER, DAYS". */
static void expect_key(uint8_t number, const char *expected)
{
    struct buffer text = fixture_command();
    struct catalog_txn txn;
    struct robot_key key;
    struct bytes holder;

    catalog_read(fixture.catalog, &txn);
    assert_int_equal(catalog_robot_key(&txn, hash_of(number), &key), OK);
    buffer_append(&text, key.receiver);
    buffer_append_byte(&text, ':');
    NAME_FOR_EACH (holder, key.holders) {
        buffer_print(&text, " " BYTES_FMT, BYTES_ARG(holder));
    }
    buffer_print(&text, ", %u", (unsigned)((key.ends_ms - key.made_ms) / DAY_MS));
    catalog_read_end(&txn);
    assert_string_equal(buffer_string(&text), expected);
    buffer_release(&text);
}

/* ann and bob lead the team. The key 1 of its robot ci is ann's. */
static int start(void **)
{
    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_12);
    put_user("ann", ACTION_ADMIN);
    put_user("bob", ACTION_ADMIN);
    put_user("carol", ACTION_PULL);
    assert_int_equal(create("ann", 0, "ci", 1), OK);
    return 0;
}

static int end(void **)
{
    fixture_end(&fixture);
    return 0;
}

static void test_key__of_a_lead_lasts_at_most_90_days(void **)
{
    expect_key(1, "ann: ann, 90");
    assert_int_equal(rotate("bob", 2, ROBOT_KEY_LIFE_DEFAULT + 1), ERROR_DENIED);
    assert_int_equal(RUN_AS_ADMIN(&fixture, command_robot_rotate, text_of("ci"), hash_of(2),
                                  text_of("k"), 365 * DAY_MS, DAY_MS),
                     OK);
    expect_key(1, "ann: ann, 1");
    expect_key(2, ":, 365");
    assert_int_equal(rotate("bob", 3, 0), OK);
    expect_key(3, "bob: bob, 90");
    assert_int_equal(rotate("bob", 4, 7 * DAY_MS), OK);
    assert_int_equal(rotate("ann", 5, 0), OK);
    expect_key(5, "ann: ann, 7");
}

static void test_key__writes_only_while_its_receiver_leads(void **)
{
    assert_int_equal(rotate("bob", 2, 0), OK);
    assert_int_equal(write_with("ci", 1), OK);
    put_user("ann", ACTION_PUSH);
    assert_int_equal(write_with("ci", 1), ERROR_DENIED);
    assert_int_equal(write_with("ci", 2), OK);
    ENCODE_COMMAND(&fixture, command_token_key_put, text_of("ci"), hash_of(9), hash_of(10));
    assert_int_equal(send("ci", 1, false, NULL), OK); /* A pull may need the first token. */
    put_user("ann", ACTION_ADMIN);
    assert_int_equal(write_with("ci", 1), OK);
}

static void test_key__does_not_pass_to_a_new_account_with_its_receivers_name(void **)
{
    assert_int_equal(RUN_AS_ADMIN(&fixture, command_user_delete, text_of("ann")), OK);
    assert_int_equal(write_with("ci", 1), ERROR_DENIED);
    put_user("ann", ACTION_ADMIN);
    assert_int_equal(write_with("ci", 1), ERROR_DENIED);
}

static void test_key__inherits_from_the_key_that_made_it(void **)
{
    static const uint8_t admin[] = {0x91, 0x92, 0xa9, '*', '/', 's',         'h',
                                    'o',  'p',  '/',  '*', '*', ACTION_ADMIN};
    const struct group_record leads = {text_of("leads"), bytes_of(admin, sizeof admin),
                                       text_of("\x91\xa2"
                                               "ci")};

    assert_int_equal(RUN_AS_ADMIN(&fixture, command_group_put, &leads), OK);
    assert_int_equal(create("ci", 1, "cd", 2), OK);
    expect_key(2, "ann: ann ci carol, 90");
    put_user("ann", ACTION_PULL);
    assert_int_equal(write_with("cd", 2), ERROR_DENIED);
    assert_int_equal(create("ci", 1, "other", 3), ERROR_DENIED);
}

static void test_key__keeps_each_person_that_a_lead_replaces_up_to_a_limit(void **)
{
    char name[] = "a";

    assert_int_equal(set_person("bob", "carol"), OK);
    expect_key(1, "ann: ann, 90");
    for (unsigned n = 2; n <= KEY_HOLDERS_MAX; n++, name[0]++) {
        put_user(name, ACTION_PULL);
        assert_int_equal(set_person("bob", name), OK);
    }
    expect_key(1, "ann: ann carol a b c d e f, 90");
    assert_int_equal(set_person("bob", "carol"), ERROR_DENIED);
}

static void test_key__ends_when_its_robot_leaves_the_team(void **)
{
    struct user_record user = {
        .name = text_of("ci"), .bindings = NO_GRANTS, .person = text_of("carol")};
    struct buffer owners = fixture_command(), packed = fixture_command();

    user_set_no_password(&user);
    owners_state(&owners, OWNED_ROBOT, user.name, BYTES_NONE);
    auth_context_pack(&packed, &(struct auth_context){.owners = buffer_view(&owners)});
    ENCODE_COMMAND(&fixture, command_user_put, text_of("admin"), &user);
    command_add_auth_context(&next_command.bytes, buffer_view(&packed));
    assert_int_equal(fixture_apply(&fixture, &next_command.bytes), OK);
    buffer_release(&owners);
    buffer_release(&packed);
    assert_int_equal(write_with("ci", 1), ERROR_UNAUTHORIZED);
    assert_int_equal(
        RUN_AS_ADMIN(&fixture, command_robot_rotate, text_of("ci"), hash_of(2), text_of("k"), 0, 0),
        OK);
    expect_key(2, ":, 90");
}

static void test_account__cannot_delete_itself_or_its_person_from_level_12_on(void **)
{
    const struct user_record robot = {
        .name = text_of("ci"), .bindings = NO_GRANTS, .person = text_of("carol")};

    for (unsigned level = LEVEL_11; level <= LEVEL_12; level++) {
        enum error expected = level < LEVEL_12 ? OK : ERROR_CONFLICT;

        fixture_init(&fixture);
        fixture_set_level(&fixture, level);
        put_user("carol", ACTION_PULL);
        assert_int_equal(
            RUN_AS_ADMIN(&fixture, command_robot_put, &robot, hash_of(1), text_of("k"), DAY_MS),
            OK);
        ENCODE_COMMAND(&fixture, command_user_delete, robot.name, robot.person);
        assert_int_equal(fixture_apply(&fixture, &next_command.bytes), expected);
        ENCODE_COMMAND(&fixture, command_robot_delete, robot.name, robot.name);
        assert_int_equal(fixture_apply(&fixture, &next_command.bytes), expected);
        fixture_end(&fixture);
    }
}

#define TEAM_TEST(name) cmocka_unit_test_setup_teardown(name, start, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEAM_TEST(test_key__of_a_lead_lasts_at_most_90_days),
        TEAM_TEST(test_key__writes_only_while_its_receiver_leads),
        TEAM_TEST(test_key__does_not_pass_to_a_new_account_with_its_receivers_name),
        TEAM_TEST(test_key__inherits_from_the_key_that_made_it),
        TEAM_TEST(test_key__keeps_each_person_that_a_lead_replaces_up_to_a_limit),
        TEAM_TEST(test_key__ends_when_its_robot_leaves_the_team),
        cmocka_unit_test(test_account__cannot_delete_itself_or_its_person_from_level_12_on),
    };

    return cmocka_run_group_tests_name("store/key_holders", tests, NULL, NULL);
}
