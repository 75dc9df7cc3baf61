/* The cluster, its members and join tokens; users and what they may do. */

#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/access/joining.h"
#include "store/catalog/access/users.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/level.h"
#include "store/catalog/members.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"
#include "tests/lib/catalog_fixture.h"

static const uint8_t salt[16] = {1}, hash[32] = {2};
static const uint8_t token[32] = {3}, other_token[32] = {4};

static void bindings_init(struct buffer *out, const char *glob, unsigned actions)
{
    buffer_init(out, 256);
    pack_array(out, 1);
    pack_array(out, 2);
    pack_text(out, glob);
    pack_uint(out, actions);
}

static enum error put_account(struct catalog_fixture *fixture, const char *name, const char *glob,
                              unsigned actions, const char *person)
{
    struct user_record user = {.name = text_of(name),
                               .salt = bytes_of(salt, sizeof salt),
                               .hash = bytes_of(hash, sizeof hash),
                               .person = text_of(person)};
    struct buffer bindings;
    enum error error;

    bindings_init(&bindings, glob, actions);
    user.bindings = buffer_view(&bindings);
    error = fixture_put_user(fixture, &user);
    buffer_release(&bindings);
    return error;
}

static enum error put_user(struct catalog_fixture *fixture, const char *name, const char *glob,
                           unsigned actions)
{
    return put_account(fixture, name, glob, actions, "");
}

static enum error delete_user(struct catalog_fixture *fixture, const char *name)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_user_delete(&command, &id, text_of("admin"), text_of(name));
    return fixture_apply(fixture, &command);
}

static struct member_record member_of(uint64_t id, const char *name)
{
    return (struct member_record){.id = id,
                                  .name = text_of(name),
                                  .raft_address = text_of("127.0.0.1:1"),
                                  .data_address = text_of("127.0.0.1:2"),
                                  .client_address = text_of("127.0.0.1:3")};
}

static enum error join(struct catalog_fixture *fixture, uint64_t id, const char *name,
                       const uint8_t *secret)
{
    struct buffer command = fixture_command();
    struct command_id command_id = fixture_id(fixture);
    struct member_record member = member_of(id, name);

    command_member_put(&command, &command_id, text_of("joining"), &member,
                       bytes_of(secret, secret != NULL ? 32 : 0), NULL);
    return fixture_apply(fixture, &command);
}

static enum error remove_member(struct catalog_fixture *fixture, uint64_t member, uint64_t n_left)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_member_remove(&command, &id, text_of("admin"), member, n_left);
    return fixture_apply(fixture, &command);
}

static enum error put_token(struct catalog_fixture *fixture, const uint8_t *secret,
                            uint64_t expires_ms, uint64_t uses)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_join_token_put(&command, &id, text_of("admin"), bytes_of(secret, 32), expires_ms, uses);
    return fixture_apply(fixture, &command);
}

static enum error create(struct catalog_fixture *fixture)
{
    struct buffer command = fixture_command(), bindings;
    struct command_id id = fixture_id(fixture);
    struct cluster_record cluster = {text_of("0123456789abcdef0123456789abcdef"),
                                     text_of("certificate"), text_of("key")};
    struct member_record first = member_of(1, "node-1");
    struct user_record admin = {.name = text_of("admin"),
                                .salt = bytes_of(salt, sizeof salt),
                                .hash = bytes_of(hash, sizeof hash)};

    bindings_init(&bindings, "**", ACTION_ADMIN);
    admin.bindings = buffer_view(&bindings);
    command_cluster_create(&command, &id, &cluster, &first, &admin, LEVEL_FIRST);
    buffer_release(&bindings);
    return fixture_apply(fixture, &command);
}

static void assert_members(struct catalog_fixture *fixture, const char *expected)
{
    struct member_record member;
    struct catalog_txn txn;
    char text[128] = "";

    catalog_read(fixture->catalog, &txn);
    MEMBER_FOR_EACH (member, &txn) {
        size_t size = strlen(text);

        snprintf(text + size, sizeof text - size, "%llu:" BYTES_FMT " ",
                 (unsigned long long)member.id, BYTES_ARG(member.name));
    }
    catalog_read_end(&txn);
    assert_string_equal(text, expected);
}

static void test_cluster__is_created_once(void **)
{
    struct catalog_fixture fixture;
    struct cluster_record cluster;
    struct user_record admin;
    struct catalog_txn txn;

    fixture_init(&fixture);
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(catalog_cluster(&txn, &cluster), ERROR_NOT_FOUND);
    catalog_read_end(&txn);
    assert_int_equal(create(&fixture), OK);
    assert_int_equal(create(&fixture), ERROR_EXISTS);
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(catalog_cluster(&txn, &cluster), OK);
    assert_true(bytes_equal_string(cluster.ca_key, "key"));
    assert_int_equal(catalog_user(&txn, text_of("admin"), &admin), OK);
    assert_int_equal(user_actions(&admin, text_of("any/thing")), ACTIONS_ALL);
    catalog_read_end(&txn);
    assert_members(&fixture, "1:node-1 ");
    fixture_end(&fixture);
}

static bool is_good(struct catalog_fixture *fixture, const uint8_t *secret)
{
    struct catalog_txn txn;
    bool good;

    catalog_read(fixture->catalog, &txn);
    good = catalog_join_token_is_good(&txn, secret, fixture->time_ms + 500);
    catalog_read_end(&txn);
    return good;
}

static void test_member__joins_with_a_token(void **)
{
    struct catalog_fixture fixture;

    fixture_init(&fixture);
    assert_int_equal(create(&fixture), OK);
    assert_int_equal(join(&fixture, 7, "node-2", NULL), ERROR_DENIED);
    assert_int_equal(join(&fixture, 7, "node-2", token), ERROR_DENIED);
    assert_int_equal(put_token(&fixture, token, fixture.time_ms + 1000, 2), OK);
    assert_int_equal(put_token(&fixture, other_token, fixture.time_ms + 15, 9), OK);
    assert_true(is_good(&fixture, token));
    assert_false(is_good(&fixture, other_token)); /* Expired. */
    assert_int_equal(join(&fixture, 7, "node-2", other_token), ERROR_DENIED);
    assert_int_equal(join(&fixture, 7, "node-2", token), OK);
    assert_int_equal(join(&fixture, 5, "node-3", token), OK);
    assert_false(is_good(&fixture, token)); /* Used up. */
    assert_int_equal(join(&fixture, 8, "node-4", token), ERROR_DENIED);
    assert_members(&fixture, "1:node-1 7:node-2 5:node-3 ");
    fixture_end(&fixture);
}

static void test_member__comes_back_under_a_new_id(void **)
{
    struct catalog_fixture fixture;

    fixture_init(&fixture);
    assert_int_equal(create(&fixture), OK);
    assert_int_equal(put_token(&fixture, token, fixture.time_ms + 1000, 9), OK);
    assert_int_equal(join(&fixture, 2, "node-2", token), OK);
    assert_int_equal(join(&fixture, 3, "node-2", token), OK);
    assert_members(&fixture, "1:node-1 3:node-2 ");
    assert_int_equal(join(&fixture, 2, "node-2", token), ERROR_EXISTS);

    assert_int_equal(remove_member(&fixture, 1, 1), OK);
    assert_int_equal(remove_member(&fixture, 3, 2), ERROR_DENIED);
    assert_members(&fixture, "3:node-2 ");
    fixture_end(&fixture);
}

/* Who asked for the second removal had looked before the first one: either could go, but both? */
static void test_member__is_not_removed_when_another_left_meanwhile(void **)
{
    struct catalog_fixture fixture;

    fixture_init(&fixture);
    assert_int_equal(create(&fixture), OK);
    assert_int_equal(put_token(&fixture, token, fixture.time_ms + 1000, 9), OK);
    assert_int_equal(join(&fixture, 2, "node-2", token), OK);
    assert_int_equal(join(&fixture, 3, "node-3", token), OK);
    assert_int_equal(remove_member(&fixture, 2, 0), OK);
    assert_int_equal(remove_member(&fixture, 3, 0), ERROR_BUSY);
    assert_members(&fixture, "1:node-1 3:node-3 ");
    /* One that was replaced took its copies along as well. */
    assert_int_equal(join(&fixture, 4, "node-3", token), OK);
    assert_int_equal(remove_member(&fixture, 4, 1), ERROR_BUSY);
    assert_int_equal(remove_member(&fixture, 4, 2), OK);
    assert_members(&fixture, "1:node-1 ");
    fixture_end(&fixture);
}

static void test_member__at_most_sixteen_and_failure_gives_the_token_back(void **)
{
    struct catalog_fixture fixture;
    struct catalog_txn txn;
    struct unpacker in;
    struct bytes value;
    uint64_t i;

    fixture_init(&fixture);
    assert_int_equal(put_token(&fixture, token, fixture.time_ms + 10000, 17), OK);
    for (i = 1; i <= MEMBERS_MAX; i++) {
        char name[16];

        snprintf(name, sizeof name, "n%llu", (unsigned long long)i);
        assert_int_equal(join(&fixture, i, name, token), OK);
    }
    assert_int_equal(join(&fixture, 99, "n99", token), ERROR_TOO_LARGE);
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(table_get(&txn, TABLE_JOIN_TOKENS, bytes_of(token, 32), &value), OK);
    unpack_start(&in, value);
    unpack_array_of(&in, 2);
    unpack_skip(&in);
    assert_int_equal(unpack_uint(&in), 1);
    catalog_read_end(&txn);
    fixture_end(&fixture);
}

static void test_user__last_admin_stays(void **)
{
    struct catalog_fixture fixture;

    fixture_init(&fixture);
    assert_int_equal(create(&fixture), OK);
    assert_int_equal(delete_user(&fixture, "admin"), ERROR_DENIED);
    assert_int_equal(put_user(&fixture, "admin", "**", ACTION_PULL), ERROR_DENIED);
    /* Admin of a part is not admin of the cluster. */
    assert_int_equal(put_user(&fixture, "team", "team/*", ACTION_ADMIN), OK);
    assert_int_equal(delete_user(&fixture, "admin"), ERROR_DENIED);
    assert_int_equal(put_user(&fixture, "second", "**", ACTION_ADMIN), OK);
    assert_int_equal(delete_user(&fixture, "admin"), OK);
    assert_int_equal(delete_user(&fixture, "admin"), ERROR_NOT_FOUND);
    assert_int_equal(delete_user(&fixture, "second"), ERROR_DENIED);
    assert_int_equal(put_user(&fixture, "no:good", "**", ACTION_PULL), ERROR_INVALID);
    assert_int_equal(put_user(&fixture, "node/1", "**", ACTION_PULL), ERROR_INVALID);
    assert_int_equal(put_user(&fixture, "ci", "**", 16), ERROR_INVALID);
    fixture_end(&fixture);
}

static void test_user__an_admin_without_a_password_does_not_count(void **)
{
    struct user_record user = {.name = text_of("second")};
    struct catalog_fixture fixture;
    struct buffer bindings;

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_6);
    assert_int_equal(put_user(&fixture, "admin", "**", ACTION_ADMIN), OK);
    bindings_init(&bindings, "**", ACTION_ADMIN);
    user.bindings = buffer_view(&bindings);
    user_set_no_password(&user);
    assert_int_equal(fixture_put_user(&fixture, &user), OK);
    buffer_release(&bindings);
    assert_int_equal(delete_user(&fixture, "admin"), ERROR_DENIED);
    assert_int_equal(put_user(&fixture, "second", "**", ACTION_ADMIN), OK); /* With one. */
    assert_int_equal(delete_user(&fixture, "admin"), OK);
    fixture_end(&fixture);
}

static void test_user__actions_and_revision(void **)
{
    struct catalog_fixture fixture;
    struct user_record user;
    struct catalog_txn txn;
    uint64_t revision;

    fixture_init(&fixture);
    assert_int_equal(put_user(&fixture, "ci", "dev/**", ACTION_PULL | ACTION_PUSH), OK);
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(catalog_user(&txn, text_of("ci"), &user), OK);
    assert_int_equal(user_actions(&user, text_of("dev/a/b")),
                     ACTION_PULL | ACTION_PUSH | ACTIONS_PUSH | ACTION_LEASE);
    assert_int_equal(user_actions(&user, text_of("prod/a")), 0);
    assert_int_equal(user_actions(&user, BYTES_NONE), 0);
    revision = user.revision;
    assert_int_equal(catalog_user(&txn, text_of("nobody"), &user), ERROR_NOT_FOUND);
    assert_int_equal(catalog_user(&txn, BYTES_NONE, &user), ERROR_NOT_FOUND);
    catalog_read_end(&txn);
    assert_int_equal(delete_user(&fixture, "ci"), OK);
    assert_int_equal(put_user(&fixture, "ci", "dev/**", ACTION_PULL), OK);
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(catalog_user(&txn, text_of("ci"), &user), OK);
    assert_true(user.revision > revision);
    catalog_read_end(&txn);
    user.bindings = text_of("\x91\x92\xa2**\xff");
    assert_int_equal(user_actions(&user, text_of("dev/a")), 0); /* What does not decode: nothing. */
    fixture_end(&fixture);
}

static void check_person(struct catalog_fixture *fixture, const char *name, const char *person)
{
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    assert_true(bytes_equal_string(catalog_person(&txn, text_of(name)), person));
    catalog_read_end(&txn);
}

/* Somebody changes his password while an admin takes his rights away, or removes him. */
static void test_user__change_does_not_undo_another(void **)
{
    static const uint8_t none[] = {0x90};
    struct user_record user = {.name = text_of("ann"),
                               .salt = bytes_of(salt, sizeof salt),
                               .hash = bytes_of(hash, sizeof hash),
                               .bindings = bytes_of(none, sizeof none),
                               .revision = USER_NEW};
    struct catalog_fixture fixture;
    struct catalog_txn txn;

    fixture_init(&fixture);
    assert_int_equal(create(&fixture), OK);
    assert_int_equal(fixture_put_user(&fixture, &user), OK);
    assert_int_equal(fixture_put_user(&fixture, &user), ERROR_CONFLICT); /* Not new any more. */
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(catalog_user(&txn, text_of("ann"), &user), OK);
    user.salt = bytes_of(salt, sizeof salt); /* The rest would be gone with txn. */
    user.hash = bytes_of(hash, sizeof hash);
    user.name = text_of("ann");
    user.bindings = bytes_of(none, sizeof none);
    user.person = BYTES_NONE;
    catalog_read_end(&txn);
    assert_int_equal(put_user(&fixture, "ann", "**", ACTION_PULL), OK);
    assert_int_equal(fixture_put_user(&fixture, &user), ERROR_CONFLICT);
    assert_int_equal(delete_user(&fixture, "ann"), OK);
    assert_int_equal(fixture_put_user(&fixture, &user), ERROR_CONFLICT);
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(catalog_user(&txn, text_of("ann"), &user), ERROR_NOT_FOUND);
    catalog_read_end(&txn);
    fixture_end(&fixture);
}

static void test_user__accounts_of_a_person_have_none_themselves(void **)
{
    struct catalog_fixture fixture;

    fixture_init(&fixture);
    assert_int_equal(put_user(&fixture, "ann", "**", ACTION_PULL), OK);
    assert_int_equal(put_account(&fixture, "ann-ci", "**", ACTION_PULL, "ann"), OK);
    assert_int_equal(put_account(&fixture, "bot", "**", ACTION_PULL, "ann-ci"), ERROR_INVALID);
    assert_int_equal(put_account(&fixture, "ann", "**", ACTION_PULL, "bob"), ERROR_INVALID);
    assert_int_equal(put_account(&fixture, "bot", "**", ACTION_PULL, "a b"), ERROR_INVALID);
    assert_int_equal(put_account(&fixture, "ann", "**", ACTION_PULL, "ann"), OK);
    check_person(&fixture, "ann", "ann");
    check_person(&fixture, "ann-ci", "ann");
    check_person(&fixture, "nobody", "nobody");
    assert_int_equal(put_user(&fixture, "ann-ci", "**", ACTION_PULL), OK);
    check_person(&fixture, "ann-ci", "ann-ci");
    fixture_end(&fixture);
}

static uint64_t accounts_in_index(struct catalog_fixture *fixture)
{
    struct catalog_txn txn;
    uint64_t n;

    catalog_read(fixture->catalog, &txn);
    n = table_count(&txn, TABLE_ACCOUNTS);
    catalog_read_end(&txn);
    return n;
}

/* What was there before the index is in it, and what changes afterwards. */
static void test_user__accounts_have_an_index_from_their_level_on(void **)
{
    struct catalog_fixture fixture;

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_3);
    assert_int_equal(put_user(&fixture, "ann", "**", ACTION_PULL), OK);
    assert_int_equal(put_account(&fixture, "ann-ci", "**", ACTION_PULL, "ann"), OK);
    assert_int_equal(accounts_in_index(&fixture), 0);
    fixture_set_level(&fixture, LEVEL_4);
    assert_int_equal(put_account(&fixture, "ann", "**", ACTION_PULL, "bob"), ERROR_INVALID);
    assert_int_equal(put_account(&fixture, "an", "**", ACTION_PULL, "bob"), OK);
    assert_int_equal(accounts_in_index(&fixture), 2);
    assert_int_equal(put_account(&fixture, "ann", "**", ACTION_PULL, "bob"), ERROR_INVALID);
    assert_int_equal(put_account(&fixture, "ann-ci", "**", ACTION_PULL, "bob"), OK);
    assert_int_equal(put_account(&fixture, "ann", "**", ACTION_PULL, "bob"), OK);
    assert_int_equal(accounts_in_index(&fixture), 3);
    assert_int_equal(delete_user(&fixture, "an"), OK);
    assert_int_equal(put_user(&fixture, "ann", "**", ACTION_PULL), OK);
    assert_int_equal(accounts_in_index(&fixture), 1);
    assert_int_equal(put_account(&fixture, "bob", "**", ACTION_PULL, "eve"), ERROR_INVALID);
    assert_int_equal(delete_user(&fixture, "ann-ci"), OK);
    assert_int_equal(put_account(&fixture, "bob", "**", ACTION_PULL, "eve"), OK);
    fixture_end(&fixture);
}

static void test_user__whose_a_removed_account_was_is_remembered(void **)
{
    struct catalog_fixture fixture;

    fixture_init(&fixture);
    assert_int_equal(put_user(&fixture, "ann", "**", ACTION_PULL), OK);
    assert_int_equal(put_account(&fixture, "ann-ci", "**", ACTION_PULL, "ann"), OK);
    assert_int_equal(delete_user(&fixture, "ann-ci"), OK);
    assert_int_equal(delete_user(&fixture, "ann-ci"), ERROR_NOT_FOUND);
    check_person(&fixture, "ann-ci", "ann");
    assert_int_equal(put_account(&fixture, "ann", "**", ACTION_PULL, "ann-ci"), ERROR_INVALID);
    /* Ann turns out to be Bob: so does what was hers. */
    assert_int_equal(put_account(&fixture, "ann", "**", ACTION_PULL, "bob"), OK);
    check_person(&fixture, "ann-ci", "bob");
    assert_int_equal(delete_user(&fixture, "ann"), OK);
    check_person(&fixture, "ann-ci", "bob");
    assert_int_equal(put_account(&fixture, "bob", "**", ACTION_PULL, "ann-ci"), ERROR_INVALID);
    assert_int_equal(put_user(&fixture, "ann-ci", "**", ACTION_PULL), OK);
    check_person(&fixture, "ann-ci", "ann-ci");
    fixture_end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_cluster__is_created_once),
        cmocka_unit_test(test_member__joins_with_a_token),
        cmocka_unit_test(test_member__comes_back_under_a_new_id),
        cmocka_unit_test(test_member__is_not_removed_when_another_left_meanwhile),
        cmocka_unit_test(test_member__at_most_sixteen_and_failure_gives_the_token_back),
        cmocka_unit_test(test_user__last_admin_stays),
        cmocka_unit_test(test_user__an_admin_without_a_password_does_not_count),
        cmocka_unit_test(test_user__actions_and_revision),
        cmocka_unit_test(test_user__change_does_not_undo_another),
        cmocka_unit_test(test_user__accounts_of_a_person_have_none_themselves),
        cmocka_unit_test(test_user__accounts_have_an_index_from_their_level_on),
        cmocka_unit_test(test_user__whose_a_removed_account_was_is_remembered),
    };

    return cmocka_run_group_tests_name("store/member", tests, NULL, NULL);
}
