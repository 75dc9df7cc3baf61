/* Apply runs a client's command only while the login and the rights in its auth context count. */

#include "store/catalog/access/auth_context.h"

#include "store/catalog/access/keys.h"
#include "store/catalog/access/users.h"
#include "store/catalog/audit/transfers.h"
#include "store/catalog/replay.h"
#include "tests/lib/catalog_fixture.h"
#include "tests/lib/next_command.h"

static const uint8_t may_push[] = {0x91, 0x92, 0xa3, 'a', '/', '*', ACTION_PUSH};
static const uint8_t may_add[] = {0x91, 0x92, 0xa3, 'a', '/', '*', ACTION_ADD};

static void put_user(struct catalog_fixture *fixture, const char *name, uint8_t password,
                     const uint8_t grants[sizeof may_push])
{
    const uint8_t secret[32] = {password};
    const struct user_record user = {.name = text_of(name),
                                     .salt = bytes_of(secret, 16),
                                     .hash = bytes_of(secret, sizeof secret),
                                     .bindings = bytes_of(grants, sizeof may_push)};

    assert_int_equal(fixture_put_user(fixture, &user), OK);
}

/* Returns the auth context of ann's password; *revision: of her record. */
static struct auth_context start(struct catalog_fixture *fixture, uint64_t *revision)
{
    struct auth_context auth = {.user = text_of("ann")};
    struct user_record user;
    struct catalog_txn txn;

    fixture_init(fixture);
    fixture_set_level(fixture, LEVEL_7);
    put_user(fixture, "ann", 1, may_push);
    catalog_read(fixture->catalog, &txn);
    assert_int_equal(catalog_user(&txn, auth.user, &user), OK);
    user_mark(&user, auth.credential.mark);
    *revision = user.revision;
    catalog_read_end(&txn);
    return auth;
}

static uint64_t count_records(struct catalog_fixture *fixture)
{
    struct catalog_txn txn;
    uint64_t n;

    catalog_read(fixture->catalog, &txn);
    n = table_count(&txn, TABLE_AUDIT);
    catalog_read_end(&txn);
    return n;
}

/* Apply a command with a packed auth context: it leaves its record if and only if it succeeds. */
static enum error run_packed(struct catalog_fixture *fixture, struct bytes packed)
{
    const struct transfer_note note = {.kind = TRANSFER_IMPORT, .object = text_of("x")};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    uint64_t before = count_records(fixture);
    enum error error;

    command_transfer_note(&command, &id, text_of("ann"), &note);
    command_add_auth_context(&command, packed);
    error = fixture_apply(fixture, &command);
    assert_int_equal(count_records(fixture), before + (error == OK));
    return error;
}

static enum error run(struct catalog_fixture *fixture, const struct auth_context *auth)
{
    struct buffer packed;
    enum error error;

    buffer_init(&packed, AUTH_CONTEXT_SIZE_MAX);
    auth_context_pack(&packed, auth);
    error = run_packed(fixture, buffer_view(&packed));
    buffer_release(&packed);
    return error;
}

static void test_auth_context__a_password_outlasts_other_changes_and_a_token_does_not(void **)
{
    struct auth_context token = {.user = text_of("ann")};
    struct catalog_fixture fixture;
    const struct auth_context password = start(&fixture, &token.credential.revision);

    put_user(&fixture, "bob", 1, may_push);
    assert_int_equal(run(&fixture, &token), OK);
    put_user(&fixture, "ann", 1, may_add);
    assert_int_equal(run(&fixture, &token), ERROR_UNAUTHORIZED);
    assert_int_equal(run(&fixture, &password), OK);
    put_user(&fixture, "ann", 2, may_add);
    assert_int_equal(run(&fixture, &password), ERROR_UNAUTHORIZED);
    assert_int_equal(run(&fixture, &(struct auth_context){.user = text_of("carl")}),
                     ERROR_UNAUTHORIZED);
    fixture_release(&fixture);
}

static void test_auth_context__logins_end_by_the_time_of_the_log(void **)
{
    struct auth_context key = {.user = text_of("ann"), .credential.key = {1}};
    const struct login_key made = {.hash = bytes_of(key.credential.key, KEY_HASH_SIZE),
                                   .owner = key.user};
    struct catalog_fixture fixture;
    uint64_t revision;
    struct auth_context session = start(&fixture, &revision);
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(&fixture);

    command_key_put(&command, &id, key.user, &made, text_of("k"), 60000);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    session.credential.ends_ms = fixture.time_ms + 60000;
    assert_int_equal(run(&fixture, &key), OK);
    assert_int_equal(run(&fixture, &session), OK);
    fixture.time_ms += 60000;
    assert_int_equal(run(&fixture, &key), ERROR_UNAUTHORIZED);
    assert_int_equal(run(&fixture, &session), ERROR_UNAUTHORIZED);
    fixture_release(&fixture);
}

static void test_auth_context__a_certificate_needs_its_issuer(void **)
{
    struct catalog_fixture fixture;
    uint64_t revision;
    struct auth_context auth = start(&fixture, &revision);

    memcpy(auth.credential.issuer, "gone", sizeof "gone");
    assert_int_equal(run(&fixture, &auth), ERROR_UNAUTHORIZED);
    fixture_release(&fixture);
}

static void test_auth_context__every_right_counts(void **)
{
    struct catalog_fixture fixture;
    struct buffer rights;
    uint64_t revision;
    struct auth_context auth = start(&fixture, &revision);

    buffer_init(&rights, AUTH_CONTEXT_RIGHTS_MAX);
    auth_context_add_right(&rights, ACTIONS_UPLOAD, text_of("a/b"));
    auth_context_add_right(&rights, ACTION_RETAG, text_of("a/b"));
    auth.rights = buffer_view(&rights);
    auth_context_add_right(&rights, ACTIONS_UPLOAD, text_of("a/b"));
    assert_int_equal(rights.size, auth.rights.size);
    assert_int_equal(run(&fixture, &auth), OK);
    assert_int_equal(run(&fixture, &(struct auth_context){.rights = auth.rights}),
                     ERROR_UNAUTHORIZED);
    put_user(&fixture, "ann", 1, may_add);
    assert_int_equal(run(&fixture, &auth), ERROR_DENIED);
    put_user(&fixture, "ann", 1, may_push);
    auth_context_add_right(&rights, ACTION_RETAG, text_of("other/b"));
    auth.rights = buffer_view(&rights);
    assert_int_equal(run(&fixture, &auth), ERROR_DENIED);
    buffer_release(&rights);
    fixture_release(&fixture);
}

static void test_auth_context__no_part_of_one_is_enough(void **)
{
    struct catalog_fixture fixture;
    struct buffer packed;
    uint64_t revision;
    struct auth_context auth = start(&fixture, &revision);

    buffer_init(&packed, AUTH_CONTEXT_SIZE_MAX);
    auth_context_pack(&packed, &auth);
    for (size_t size = 1; size < packed.size; size++) {
        assert_int_equal(run_packed(&fixture, bytes_of(packed.data, size)), ERROR_INVALID);
    }
    auth.rights = BYTES_LITERAL("\x92\xa1x");
    assert_int_equal(run(&fixture, &auth), ERROR_INVALID);
    buffer_release(&packed);
    fixture_release(&fixture);
}

static void test_auth_context__a_certificate_ends_with_a_change_of_its_issuer(void **)
{
    const struct identity_provider issuer = {.name = text_of("corp"), .kind = PROVIDER_ISSUER};
    struct catalog_fixture fixture;
    uint64_t revision;
    struct auth_context auth = start(&fixture, &revision);

    assert_int_equal(RUN_AS_ADMIN(&fixture, command_provider_put, &issuer), OK);
    memcpy(auth.credential.issuer, "corp", sizeof "corp");
    auth.credential.issuer_revision = fixture.time_ms;
    assert_int_equal(run(&fixture, &auth), OK);
    assert_int_equal(RUN_AS_ADMIN(&fixture, command_provider_put, &issuer), OK);
    assert_int_equal(run(&fixture, &auth), ERROR_UNAUTHORIZED);
    fixture_release(&fixture);
}

static void test_auth_context__must_state_its_number_of_fields(void **)
{
    for (uint64_t settings_seen = 0; settings_seen <= 1; settings_seen++) {
        struct auth_context auth = {.user = text_of("ann"), .settings_seen = settings_seen};
        struct buffer packed = fixture_command();

        auth_context_pack(&packed, &auth);
        assert_int_equal(auth_context_unpack(buffer_view(&packed), &auth), OK);
        packed.data[0] = settings_seen == 0 ? 0x99 : 0x9c; /* Nine fields, or twelve. */
        assert_int_equal(auth_context_unpack(buffer_view(&packed), &auth), ERROR_INVALID);
        buffer_release(&packed);
    }
}

static void test_auth_context__a_key_counts_only_for_its_owner_and_until_it_is_revoked(void **)
{
    struct auth_context auth = {.user = text_of("bob"), .credential.key = {1}};
    const struct login_key key = {.hash = bytes_of(auth.credential.key, KEY_HASH_SIZE),
                                  .owner = text_of("ann")};
    struct catalog_fixture fixture;
    uint64_t revision;

    (void)start(&fixture, &revision);
    put_user(&fixture, "bob", 1, may_push);
    assert_int_equal(RUN_AS_ADMIN(&fixture, command_key_put, &key, text_of("k"), 60000), OK);
    assert_int_equal(run(&fixture, &auth), ERROR_UNAUTHORIZED);
    auth.user = key.owner;
    assert_int_equal(run(&fixture, &auth), OK);
    assert_int_equal(RUN_AS_ADMIN(&fixture, command_key_delete, text_of("ann@k")), OK);
    assert_int_equal(run(&fixture, &auth), ERROR_UNAUTHORIZED);
    fixture_release(&fixture);
}

static bool may_still_retag(struct catalog_fixture *fixture, uint64_t then_ms)
{
    struct buffer rights = fixture_command();
    struct catalog_txn txn;
    bool may;

    auth_context_add_right(&rights, ACTION_RETAG, text_of("a/b"));
    catalog_read(fixture->catalog, &txn);
    may = auth_context_rights_last(&txn, text_of("ann"), then_ms, buffer_view(&rights));
    catalog_read_end(&txn);
    buffer_release(&rights);
    return may;
}

static void test_auth_context__does_not_pass_to_a_new_account_of_the_same_name(void **)
{
    struct catalog_fixture fixture;
    uint64_t then_ms;
    const struct auth_context password = start(&fixture, &then_ms);

    assert_true(may_still_retag(&fixture, then_ms));
    put_user(&fixture, "ann", 1, may_add);
    assert_false(may_still_retag(&fixture, then_ms));
    assert_int_equal(RUN_AS_ADMIN(&fixture, command_user_delete, password.user), OK);
    put_user(&fixture, "ann", 1, may_push);
    assert_int_equal(run(&fixture, &password), ERROR_UNAUTHORIZED);
    assert_false(may_still_retag(&fixture, then_ms));
    assert_true(may_still_retag(&fixture, fixture.time_ms));
    fixture_release(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_auth_context__a_password_outlasts_other_changes_and_a_token_does_not),
        cmocka_unit_test(test_auth_context__logins_end_by_the_time_of_the_log),
        cmocka_unit_test(test_auth_context__a_certificate_needs_its_issuer),
        cmocka_unit_test(test_auth_context__every_right_counts),
        cmocka_unit_test(test_auth_context__no_part_of_one_is_enough),
        cmocka_unit_test(test_auth_context__a_certificate_ends_with_a_change_of_its_issuer),
        cmocka_unit_test(test_auth_context__must_state_its_number_of_fields),
        cmocka_unit_test(
            test_auth_context__a_key_counts_only_for_its_owner_and_until_it_is_revoked),
        cmocka_unit_test(test_auth_context__does_not_pass_to_a_new_account_of_the_same_name),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
