/* settings.bundle: several changes of settings at once, or none. */

#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/users.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/config/bundle.h"
#include "store/catalog/content/quota.h"
#include "store/catalog/content/settings.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"
#include "tests/lib/catalog_fixture.h"

static void begin(struct catalog_fixture *fixture)
{
    fixture_init(fixture);
    fixture_set_level(fixture, LEVEL_6);
}

static uint64_t seen_now(struct catalog_fixture *fixture)
{
    struct catalog_txn txn;
    uint64_t seen;

    catalog_read(fixture->catalog, &txn);
    seen = catalog_settings_index(&txn);
    catalog_read_end(&txn);
    return seen;
}

static struct buffer user_named(struct catalog_fixture *fixture, const char *name)
{
    const struct user_record user = {.name = text_of(name),
                                     .salt = text_of("0123456789abcdef"),
                                     .hash = text_of("0123456789abcdef0123456789abcdef"),
                                     .bindings = BYTES_LITERAL("\x90"),
                                     .revision = USER_NEW};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_user_put(&command, &id, text_of("somebody"), &user);
    return command;
}

/* A group with these members, a packed list. */
static struct buffer group_with(struct catalog_fixture *fixture, const char *name,
                                struct bytes members)
{
    const struct group_record group = {.name = text_of(name),
                                       .grants = BYTES_LITERAL("\x90"),
                                       .members = members,
                                       .revision = USER_NEW};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_group_put(&command, &id, text_of("somebody"), &group);
    return command;
}

/* A group with one member: [name]. */
static struct buffer group_of(struct catalog_fixture *fixture, const char *name, const char *member)
{
    struct buffer command, members;

    buffer_init(&members, 256);
    pack_array(&members, 1);
    pack_text(&members, member);
    command = group_with(fixture, name, buffer_view(&members));
    buffer_release(&members);
    return command;
}

static struct buffer quota_on(struct catalog_fixture *fixture, const char *glob)
{
    const struct quota quota = {.max_bytes = 1000, .max_tags = QUOTA_NONE};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_quota_put(&command, &id, text_of("somebody"), text_of(glob), &quota);
    return command;
}

/* Releases the commands. */
static enum error apply_bundle(struct catalog_fixture *fixture, uint64_t seen,
                               struct buffer *commands, size_t n)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    struct bytes views[8];
    enum error error;

    assert_true(n <= 8);
    for (size_t i = 0; i < n; i++) {
        views[i] = buffer_view(&commands[i]);
    }
    command_bundle(&command, &id, text_of("admin"), seen, views, n);
    error = fixture_apply(fixture, &command);
    for (size_t i = 0; i < n; i++) {
        buffer_release(&commands[i]);
    }
    return error;
}

static bool has_user(struct catalog_fixture *fixture, const char *name)
{
    struct user_record user;
    struct catalog_txn txn;
    bool is_there;

    catalog_read(fixture->catalog, &txn);
    is_there = catalog_user(&txn, text_of(name), &user) == OK;
    catalog_read_end(&txn);
    return is_there;
}

static void test_bundle__later_commands_see_earlier_ones(void **)
{
    struct catalog_fixture fixture;
    struct buffer commands[3];
    struct bytes bodies[3];

    begin(&fixture);
    commands[0] = user_named(&fixture, "ann");
    commands[1] = group_of(&fixture, "web", "ann");
    commands[2] = quota_on(&fixture, "dev/**");
    assert_int_equal(apply_bundle(&fixture, seen_now(&fixture), commands, 3), OK);
    assert_int_equal(bundle_bodies(fixture.result.body, bodies, 3), OK);
    assert_true(has_user(&fixture, "ann"));
    assert_int_equal(seen_now(&fixture), fixture.index);
    fixture_end(&fixture);
}

static struct buffer without_user(struct catalog_fixture *fixture, const char *name)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_user_delete(&command, &id, text_of("somebody"), text_of(name));
    return command;
}

static void expect_members(struct catalog_fixture *fixture, const char *name, struct bytes members)
{
    struct group_record group;
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(catalog_group(&txn, text_of(name), &group), OK);
    assert_true(bytes_equal(group.members, members));
    catalog_read_end(&txn);
}

static void test_bundle__users_leave_their_groups_together(void **)
{
    const struct bytes all = BYTES_LITERAL("\x93\xa3"
                                           "ann\xa3"
                                           "bob\xa3"
                                           "eve");
    struct catalog_fixture fixture;
    struct buffer commands[5];

    begin(&fixture);
    commands[0] = user_named(&fixture, "ann");
    commands[1] = user_named(&fixture, "bob");
    commands[2] = user_named(&fixture, "eve");
    commands[3] = group_with(&fixture, "ops", all);
    commands[4] = group_with(&fixture, "web", all);
    assert_int_equal(apply_bundle(&fixture, seen_now(&fixture), commands, 5), OK);
    commands[0] = without_user(&fixture, "eve");
    commands[1] = without_user(&fixture, "ann");
    assert_int_equal(apply_bundle(&fixture, seen_now(&fixture), commands, 2), OK);
    expect_members(&fixture, "ops",
                   BYTES_LITERAL("\x91\xa3"
                                 "bob"));
    expect_members(&fixture, "web",
                   BYTES_LITERAL("\x91\xa3"
                                 "bob"));
    commands[0] = without_user(&fixture, "bob");
    commands[1] = user_named(&fixture, "bob"); /* Somebody else. */
    assert_int_equal(apply_bundle(&fixture, seen_now(&fixture), commands, 2), OK);
    expect_members(&fixture, "web", BYTES_LITERAL("\x90"));
    fixture_end(&fixture);
}

static void test_bundle__one_that_is_refused_undoes_all(void **)
{
    struct catalog_fixture fixture;
    struct buffer commands[3];
    const char *why;
    uint64_t seen;

    begin(&fixture);
    seen = seen_now(&fixture);
    commands[0] = user_named(&fixture, "ann");
    commands[1] = quota_on(&fixture, "dev/**");
    commands[2] = group_of(&fixture, "web", "nobody");
    assert_int_equal(apply_bundle(&fixture, seen, commands, 3), ERROR_NOT_FOUND);
    assert_int_equal(bundle_refused(&fixture.result, &why), 2);
    assert_non_null(strstr(why, "nobody"));
    assert_false(has_user(&fixture, "ann"));
    assert_int_equal(seen_now(&fixture), seen);
    fixture_end(&fixture);
}

static void test_bundle__an_earlier_view_is_refused(void **)
{
    struct catalog_fixture fixture;
    struct buffer command;
    const char *why;
    uint64_t seen;

    begin(&fixture);
    seen = seen_now(&fixture);
    command = quota_on(&fixture, "dev/**");
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    assert_int_not_equal(seen_now(&fixture), seen);
    command = user_named(&fixture, "ann");
    assert_int_equal(apply_bundle(&fixture, seen, &command, 1), ERROR_CONFLICT);
    assert_int_equal(bundle_refused(&fixture.result, &why), -1);
    assert_false(has_user(&fixture, "ann"));
    /* Pushes change no settings. */
    seen = seen_now(&fixture);
    assert_int_equal(fixture_blob(&fixture, "dev/web", "a layer"), OK);
    command = user_named(&fixture, "ann");
    assert_int_equal(apply_bundle(&fixture, seen, &command, 1), OK);
    fixture_end(&fixture);
}

static void test_bundle__carries_settings_only(void **)
{
    struct catalog_fixture fixture;
    struct command_id id;
    struct buffer command, inner;

    begin(&fixture);
    command = fixture_command();
    id = fixture_id(&fixture);
    command_member_announce(&command, &id, text_of("node/x"), 1, LEVEL_6, text_of("1.0"));
    assert_int_equal(apply_bundle(&fixture, seen_now(&fixture), &command, 1), ERROR_INVALID);
    inner = user_named(&fixture, "ann");
    command = fixture_command();
    id = fixture_id(&fixture);
    command_bundle(&command, &id, text_of("x"), 0, &(struct bytes){inner.data, inner.size}, 1);
    buffer_release(&inner);
    assert_int_equal(apply_bundle(&fixture, seen_now(&fixture), &command, 1), ERROR_INVALID);
    command = fixture_command();
    buffer_append_string(&command, "no command");
    assert_int_equal(apply_bundle(&fixture, seen_now(&fixture), &command, 1), ERROR_INVALID);
    fixture_end(&fixture);
}

struct told {
    size_t n_users, n_quotas;
    bool is_admin;
};

static void test_bundle__the_trail_has_each_change_once(void **)
{
    struct catalog_fixture fixture;
    struct told told = {};
    struct buffer commands[2];
    struct audit_record record;
    struct catalog_txn txn;

    begin(&fixture);
    commands[0] = user_named(&fixture, "ann");
    commands[1] = quota_on(&fixture, "dev/**");
    assert_int_equal(apply_bundle(&fixture, seen_now(&fixture), commands, 2), OK);
    catalog_read(fixture.catalog, &txn);
    AUDIT_FOR_EACH (record, &txn, 0) {
        told.n_users += bytes_equal_string(record.kind, "user.added");
        told.n_quotas += bytes_equal_string(record.kind, "quota.added");
        told.is_admin = bytes_equal_string(record.actor, "admin");
    }
    catalog_read_end(&txn);
    assert_int_equal(told.n_users, 1);
    assert_int_equal(told.n_quotas, 1);
    assert_true(told.is_admin); /* Not "somebody", whom the command inside names. */
    fixture_end(&fixture);
}

static void test_bundle__users_leave_a_group_in_any_order(void **)
{
    struct catalog_fixture fixture;
    struct buffer commands[4];

    begin(&fixture);
    commands[0] = user_named(&fixture, "x");
    commands[1] = user_named(&fixture, "y");
    commands[2] = user_named(&fixture, "z");
    commands[3] = group_with(&fixture, "ops", BYTES_LITERAL("\x93\xa1x\xa1y\xa1z"));
    assert_int_equal(apply_bundle(&fixture, seen_now(&fixture), commands, 4), OK);
    commands[0] = without_user(&fixture, "z");
    commands[1] = without_user(&fixture, "x");
    assert_int_equal(apply_bundle(&fixture, seen_now(&fixture), commands, 2), OK);
    expect_members(&fixture, "ops", BYTES_LITERAL("\x91\xa1y"));
    fixture_end(&fixture);
}

static enum error apply_narrow(struct catalog_fixture *fixture, uint64_t seen, struct buffer one)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    const struct bytes views[] = {BYTES_LITERAL(""), buffer_view(&one)};

    command_narrow_bundle(&command, &id, text_of("admin"), seen, views, 2);
    buffer_release(&one);
    return fixture_apply(fixture, &command);
}

static void test_bundle__a_narrow_one_is_refused_only_for_its_own_settings(void **)
{
    struct catalog_fixture fixture;
    struct buffer command;
    uint64_t seen;

    begin(&fixture);
    assert_int_equal(apply_narrow(&fixture, 0, quota_on(&fixture, "a/**")), ERROR_INVALID);
    fixture_set_level(&fixture, LEVEL_12);
    seen = seen_now(&fixture);
    command = user_named(&fixture, "ann");
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    assert_int_equal(apply_narrow(&fixture, seen, quota_on(&fixture, "a/**")), OK);
    assert_int_equal(apply_narrow(&fixture, seen, quota_on(&fixture, "b/**")), OK);
    assert_int_equal(apply_narrow(&fixture, seen, user_named(&fixture, "bob")), OK);

    /* The first was changed by a bundle, and the second by a command of its own. */
    assert_int_equal(apply_narrow(&fixture, seen, quota_on(&fixture, "a/**")), ERROR_CONFLICT);
    assert_true(bundle_is_outdated(&fixture.result));
    assert_int_equal(apply_narrow(&fixture, seen, without_user(&fixture, "ann")), ERROR_CONFLICT);
    assert_true(bundle_is_outdated(&fixture.result) && has_user(&fixture, "ann"));
    assert_int_equal(apply_narrow(&fixture, seen_now(&fixture), without_user(&fixture, "ann")), OK);

    /* The mark outlasts the setting. */
    assert_int_equal(apply_narrow(&fixture, seen, user_named(&fixture, "ann")), ERROR_CONFLICT);
    fixture_end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_bundle__later_commands_see_earlier_ones),
        cmocka_unit_test(test_bundle__users_leave_their_groups_together),
        cmocka_unit_test(test_bundle__one_that_is_refused_undoes_all),
        cmocka_unit_test(test_bundle__an_earlier_view_is_refused),
        cmocka_unit_test(test_bundle__a_narrow_one_is_refused_only_for_its_own_settings),
        cmocka_unit_test(test_bundle__carries_settings_only),
        cmocka_unit_test(test_bundle__the_trail_has_each_change_once),
        cmocka_unit_test(test_bundle__users_leave_a_group_in_any_order),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
