/* Trust rules: the rule is a user that logs in by no password, and holds its issuer. */

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/access/providers.h"
#include "store/catalog/access/robots.h"
#include "store/catalog/access/trust.h"
#include "store/catalog/access/users.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"
#include "tests/lib/catalog_fixture.h"

static const uint8_t none[] = {0x90}, salt[16] = {1}, hash[32] = {2};

static enum error put_user(struct catalog_fixture *fixture, const char *name)
{
    struct user_record user = {.name = text_of(name),
                               .salt = bytes_of(salt, sizeof salt),
                               .hash = bytes_of(hash, sizeof hash),
                               .bindings = bytes_of(none, sizeof none)};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_user_put(&command, &id, text_of("admin"), &user);
    return fixture_apply(fixture, &command);
}

static enum error put_provider(struct catalog_fixture *fixture, const char *name,
                               enum provider_kind kind)
{
    const struct identity_provider provider = {
        .name = text_of(name), .kind = kind, .settings = text_of("{}")};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_provider_put(&command, &id, text_of("admin"), &provider);
    return fixture_apply(fixture, &command);
}

static enum error put_rule(struct catalog_fixture *fixture, const char *name, const char *issuer,
                           const char *claims)
{
    const struct trust_rule rule = {.name = text_of(name),
                                    .issuer = text_of(issuer),
                                    .claims = text_of(claims),
                                    .life_ms = 3600000};
    const struct user_record user = {.bindings = bytes_of(none, sizeof none)};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_trust_put(&command, &id, text_of("admin"), &rule, &user);
    return fixture_apply(fixture, &command);
}

static enum error delete_named(struct catalog_fixture *fixture, const char *name,
                               void (*encode)(struct buffer *, const struct command_id *,
                                              struct bytes, struct bytes))
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    encode(&command, &id, text_of("admin"), text_of(name));
    return fixture_apply(fixture, &command);
}

static bool has_rule(struct catalog_fixture *fixture, const char *name, const char *claims)
{
    struct catalog_txn txn;
    struct trust_rule rule;
    bool has;

    catalog_read(fixture->catalog, &txn);
    has = catalog_trust_rule(&txn, text_of(name), &rule) == OK &&
          bytes_equal_string(rule.claims, claims) && catalog_is_robot(&txn, text_of(name)) &&
          !catalog_account_stands(&txn, text_of(name), UINT64_MAX);
    catalog_read_end(&txn);
    return has;
}

static void start(struct catalog_fixture *fixture)
{
    fixture_init(fixture);
    fixture_set_level(fixture, LEVEL_4);
    assert_int_equal(put_user(fixture, "ann"), OK);
    assert_int_equal(put_provider(fixture, "github", PROVIDER_ISSUER), OK);
    assert_int_equal(put_provider(fixture, "corp", PROVIDER_DIRECTORY), OK);
}

static void test_trust__takes_a_free_name_and_an_issuer(void **)
{
    struct catalog_fixture fixture;

    start(&fixture);
    assert_int_equal(put_rule(&fixture, "ci", "gitlab", "{1}"), ERROR_NOT_FOUND);
    assert_int_equal(put_rule(&fixture, "ci", "corp", "{1}"), ERROR_NOT_FOUND);
    assert_int_equal(put_rule(&fixture, "ann", "github", "{1}"), ERROR_CONFLICT);
    assert_int_equal(put_rule(&fixture, "ci", "github", ""), ERROR_INVALID);
    assert_int_equal(put_rule(&fixture, "ci", "github", "{1}"), OK);
    assert_int_equal(put_rule(&fixture, "ci", "github", "{2}"), OK);
    assert_true(has_rule(&fixture, "ci", "{2}"));
    /* A password would be a login without a token. */
    assert_int_equal(put_user(&fixture, "ci"), ERROR_INVALID);
    fixture_release(&fixture);
}

static void test_trust__ends_with_its_user_and_holds_its_issuer(void **)
{
    struct catalog_fixture fixture;

    start(&fixture);
    assert_int_equal(put_rule(&fixture, "ci", "github", "{1}"), OK);
    assert_int_equal(put_rule(&fixture, "cd", "github", "{1}"), OK);
    assert_int_equal(delete_named(&fixture, "github", command_provider_delete), ERROR_CONFLICT);
    assert_int_equal(delete_named(&fixture, "ann", command_trust_delete), ERROR_NOT_FOUND);
    assert_int_equal(delete_named(&fixture, "ci", command_robot_delete), ERROR_NOT_FOUND);
    assert_int_equal(delete_named(&fixture, "ci", command_trust_delete), OK);
    assert_int_equal(delete_named(&fixture, "cd", command_user_delete), OK);
    assert_false(has_rule(&fixture, "ci", "{1}") || has_rule(&fixture, "cd", "{1}"));
    assert_int_equal(delete_named(&fixture, "github", command_provider_delete), OK);
    assert_int_equal(put_user(&fixture, "ci"), OK);
    fixture_release(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_trust__takes_a_free_name_and_an_issuer),
        cmocka_unit_test(test_trust__ends_with_its_user_and_holds_its_issuer),
    };

    return cmocka_run_group_tests_name("store/trust", tests, NULL, NULL);
}
