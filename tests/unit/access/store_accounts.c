/* What ends a way in, and what must not: imported passwords, sessions, join tokens and members. */

#include "base/log.h"
#include "base/pack.h"
#include "store/catalog/access/auth_context.h"
#include "store/catalog/access/imported.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/access/sessions.h"
#include "store/catalog/replay.h"
#include "tests/lib/next_command.h"

#include <string.h>

#define BCRYPT       "$2y$10$01234567890123456789012345678901234567890123456789012"
#define OLD_PASSWORD "the hash of the first password.."
#define NEW_PASSWORD "the hash of the second password."
#define TOKEN        "the hash of a token for joining."
#define ADMINISTERS  BYTES_LITERAL("\x91\x92\xa2**\x08")

static struct catalog_fixture fixture;

#define APPLY(...) assert_int_equal(RUN_AS_ADMIN(&fixture, __VA_ARGS__), OK)

static void open_at(unsigned level)
{
    fixture_init(&fixture);
    fixture_set_level(&fixture, level);
}

/* hash is NULL for a user without a password. */
static struct user_record user_with(const char *name, const char *hash, struct bytes grants)
{
    struct user_record user = {.name = text_of(name), .bindings = grants};

    user_set_no_password(&user);
    if (hash != NULL) {
        user.salt = text_of("sixteen of salt.");
        user.hash = text_of(hash);
    }
    return user;
}

static void put_user(const char *name, const char *hash, struct bytes grants)
{
    const struct user_record user = user_with(name, hash, grants);

    APPLY(command_user_put, &user);
}

/* --- passwords -------------------------------------------------------------------------------- */

/* Returns the user's revision. */
static uint64_t import_user(const char *name, struct bytes grants)
{
    const struct user_record user = user_with(name, NULL, grants);

    APPLY(command_user_import, &user, text_of(BCRYPT));
    return fixture.time_ms;
}

static void rehash_ann(const char *hash, uint64_t revision)
{
    struct user_record user = user_with("ann", hash, BYTES_NONE);

    user.revision = revision;
    APPLY(command_user_rehash, &user);
}

/* Checks ann's hashes, and returns her revision. */
static uint64_t expect_ann(const char *hash, bool is_imported)
{
    struct user_record user;
    struct catalog_txn txn;
    struct bytes imported;

    catalog_read(fixture.catalog, &txn);
    assert_int_equal(catalog_user(&txn, text_of("ann"), &user), OK);
    assert_true(bytes_equal(user.hash, user_with("ann", hash, NO_GRANTS).hash));
    assert_int_equal(catalog_imported(&txn, text_of("ann"), &imported) == OK, is_imported);
    assert_true(!is_imported || bytes_equal_string(imported, BCRYPT));
    catalog_read_end(&txn);
    return user.revision;
}

static void test_imported__the_first_login_replaces_the_hash_once(void **)
{
    uint64_t revision;

    open_at(LEVEL_10);
    revision = import_user("ann", NO_GRANTS);
    rehash_ann(OLD_PASSWORD, revision - 1);
    assert_int_equal(expect_ann(NULL, true), revision);
    rehash_ann(OLD_PASSWORD, revision);
    assert_int_equal(expect_ann(OLD_PASSWORD, false), revision);
    rehash_ann(NEW_PASSWORD, revision);
    assert_int_equal(expect_ann(OLD_PASSWORD, false), revision);
    /* This change of her grants was made from the record before the login. */
    put_user("ann", NULL, ADMINISTERS);
    assert_true(expect_ann(OLD_PASSWORD, false) > revision);
    fixture_end(&fixture);
}

static void test_imported__ends_with_a_new_password_or_with_the_account(void **)
{
    uint64_t revision;

    open_at(LEVEL_10);
    (void)import_user("ann", NO_GRANTS);
    put_user("ann", NULL, NO_GRANTS);
    revision = expect_ann(NULL, true);
    put_user("ann", NEW_PASSWORD, NO_GRANTS);
    rehash_ann(OLD_PASSWORD, revision);
    (void)expect_ann(NEW_PASSWORD, false);
    APPLY(command_user_delete, text_of("ann"));
    (void)import_user("ann", NO_GRANTS);
    APPLY(command_user_delete, text_of("ann"));
    put_user("ann", NULL, NO_GRANTS);
    (void)expect_ann(NULL, false);
    fixture_end(&fixture);
}

static void test_admin__may_go_only_if_another_one_can_log_in(void **)
{
    open_at(LEVEL_10);
    put_user("root", OLD_PASSWORD, ADMINISTERS);
    put_user("without-password", NULL, ADMINISTERS);
    assert_int_equal(RUN_AS_ADMIN(&fixture, command_user_delete, text_of("root")), ERROR_DENIED);
    (void)import_user("ann", ADMINISTERS);
    APPLY(command_user_delete, text_of("root"));
    fixture_end(&fixture);
}

/* --- sessions --------------------------------------------------------------------------------- */

/* The id of a session that begins now. */
static struct credential begin_session(void)
{
    struct credential credential = {.ends_ms = 0};

    fixture.time_ms++;
    for (size_t i = 0; i < 8; i++) {
        credential.session[7 - i] = (uint8_t)(fixture.time_ms >> 8 * i);
    }
    return credential;
}

static void end_session(struct credential credential)
{
    APPLY(command_session_end, bytes_of(credential.session, SESSION_ID_SIZE));
}

static bool session_counts(struct credential credential)
{
    const struct auth_context auth = {.user = text_of("ann"), .credential = credential};
    struct catalog_txn txn;
    enum error error;

    catalog_read(fixture.catalog, &txn);
    error = auth_context_check(&txn, &auth, fixture.time_ms, NULL);
    catalog_read_end(&txn);
    assert_true(error == OK || error == ERROR_UNAUTHORIZED);
    return error == OK;
}

static uint64_t count_ended_sessions(void)
{
    struct catalog_txn txn;
    uint64_t n;

    catalog_read(fixture.catalog, &txn);
    n = table_count(&txn, TABLE_ENDED_SESSIONS);
    catalog_read_end(&txn);
    return n;
}

static void test_session__stays_ended_when_others_end_and_when_it_is_forgotten(void **)
{
    struct credential first, second, third;

    open_at(LEVEL_10);
    put_user("ann", OLD_PASSWORD, NO_GRANTS);
    first = begin_session();
    second = begin_session();
    end_session(first);
    assert_true(!session_counts(first) && session_counts(second));
    end_session(second);
    assert_true(!session_counts(first) && !session_counts(second));
    fixture.time_ms += SESSION_MOST_MS;
    third = begin_session();
    end_session(third);
    assert_int_equal(count_ended_sessions(), 1);
    assert_true(!session_counts(first) && !session_counts(second) && !session_counts(third));
    fixture_end(&fixture);
}

/* --- join tokens ------------------------------------------------------------------------------ */

enum client { NO_CLIENT, CLIENT_WITH_ADDRESS, CLIENT_WITH_RIGHTS };

static void put_token_of_ann(enum client client, uint64_t uses)
{
    struct buffer rights = fixture_command(), auth = fixture_command();

    ENCODE_COMMAND(&fixture, command_join_token_put, text_of("ann"), text_of(TOKEN), UINT64_MAX / 2,
                   uses);
    if (client == CLIENT_WITH_ADDRESS) {
        log_origin_set(&(struct log_origin){.address = "192.0.2.7"});
        command_add_address(&next_command.bytes);
        log_origin_set(&log_origin_none);
    } else if (client == CLIENT_WITH_RIGHTS) {
        auth_context_add_right(&rights, ACTION_ADMIN, text_of(""));
        auth_context_pack(
            &auth, &(struct auth_context){.user = text_of("ann"), .rights = buffer_view(&rights)});
        command_add_auth_context(&next_command.bytes, buffer_view(&auth));
    }
    assert_int_equal(fixture_apply(&fixture, &next_command.bytes), OK);
    buffer_release(&rights);
    buffer_release(&auth);
}

/* The quick check and apply must agree. */
static bool can_join(void)
{
    const struct member_record member = {2, text_of("node-2"), text_of("b:1")};
    struct catalog_txn txn;
    bool is_good;

    catalog_read(fixture.catalog, &txn);
    is_good = catalog_join_token_is_good(&txn, text_of(TOKEN).data, fixture.time_ms);
    catalog_read_end(&txn);
    assert_int_equal(RUN_AS_ADMIN(&fixture, command_member_put, &member, text_of(TOKEN), NULL),
                     is_good ? OK : ERROR_DENIED);
    return is_good;
}

static void test_join_token__counts_only_while_its_creator_administers(void **)
{
    enum change { STAYS, LOSES_THE_RIGHT, IS_DELETED, IS_REPLACED };
    static const struct {
        const char *name;
        unsigned level;
        enum client client;
        enum change change;
        bool can_join;
    } cases[] = {
        {"she stays", LEVEL_9, CLIENT_WITH_RIGHTS, STAYS, true},
        {"she loses the right", LEVEL_9, CLIENT_WITH_RIGHTS, LOSES_THE_RIGHT, false},
        {"she is deleted", LEVEL_9, CLIENT_WITH_RIGHTS, IS_DELETED, false},
        {"another administrator gets her name", LEVEL_9, CLIENT_WITH_RIGHTS, IS_REPLACED, false},
        {"her request needed no rights", LEVEL_9, CLIENT_WITH_ADDRESS, IS_DELETED, false},
        {"no client asked for it", LEVEL_9, NO_CLIENT, IS_DELETED, true},
        {"an older level records no creator", LEVEL_8, CLIENT_WITH_RIGHTS, IS_DELETED, true},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        open_at(cases[i].level);
        put_user("root", OLD_PASSWORD, ADMINISTERS);
        put_user("ann", OLD_PASSWORD, ADMINISTERS);
        put_token_of_ann(cases[i].client, 1);
        if (cases[i].change == LOSES_THE_RIGHT) {
            put_user("ann", OLD_PASSWORD, NO_GRANTS);
        } else if (cases[i].change != STAYS) {
            APPLY(command_user_delete, text_of("ann"));
        }
        if (cases[i].change == IS_REPLACED) {
            put_user("ann", NEW_PASSWORD, ADMINISTERS);
        }
        if (can_join() != cases[i].can_join) {
            fail_msg("%s", cases[i].name);
        }
        fixture_end(&fixture);
    }
}

static void test_join_token__is_removed_with_its_last_use(void **)
{
    for (uint64_t uses = 1; uses <= 2; uses++) {
        open_at(LEVEL_10);
        put_token_of_ann(NO_CLIENT, uses);
        assert_true(can_join());
        assert_int_equal(RUN_AS_ADMIN(&fixture, command_join_token_delete, text_of(TOKEN)),
                         uses > 1 ? OK : ERROR_NOT_FOUND);
        fixture_end(&fixture);
    }
}

/* --- members ---------------------------------------------------------------------------------- */

static void join(uint64_t id, const char *name, bool is_witness)
{
    const struct member_record member = {id, text_of(name), text_of("b:1"),
                                         .is_witness = is_witness};

    ENCODE_COMMAND(&fixture, command_member_put, text_of("node/1"), &member, BYTES_NONE, NULL);
    assert_int_equal(fixture_apply(&fixture, &next_command.bytes), OK);
}

static void test_witness__cannot_lose_its_vote(void **)
{
    const struct label_change no_vote = {.votes = VOTES_NO};

    open_at(LEVEL_10);
    join(2, "storing", false);
    join(3, "witness", true);
    APPLY(command_member_update, 2, &no_vote);
    assert_int_equal(RUN_AS_ADMIN(&fixture, command_member_update, 3, &no_vote), ERROR_DENIED);
    fixture_end(&fixture);
}

/* Below LEVEL_6 it did, and logs of that time must be replayed with the same result. */
static void test_member__that_is_replaced_does_not_let_the_level_rise(void **)
{
    for (unsigned level = LEVEL_5; level <= LEVEL_6; level++) {
        struct catalog_txn txn;

        open_at(level);
        join(2, "older", false);
        APPLY(command_member_announce, 2, level, text_of("1.0"));
        APPLY(command_member_announce, 1, LEVEL_7, text_of("2.0"));
        join(3, "older", false);
        catalog_read(fixture.catalog, &txn);
        assert_int_equal(catalog_level(&txn), level < LEVEL_6 ? LEVEL_7 : level);
        catalog_read_end(&txn);
        fixture_end(&fixture);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_imported__the_first_login_replaces_the_hash_once),
        cmocka_unit_test(test_imported__ends_with_a_new_password_or_with_the_account),
        cmocka_unit_test(test_admin__may_go_only_if_another_one_can_log_in),
        cmocka_unit_test(test_session__stays_ended_when_others_end_and_when_it_is_forgotten),
        cmocka_unit_test(test_join_token__counts_only_while_its_creator_administers),
        cmocka_unit_test(test_join_token__is_removed_with_its_last_use),
        cmocka_unit_test(test_witness__cannot_lose_its_vote),
        cmocka_unit_test(test_member__that_is_replaced_does_not_let_the_level_rise),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
