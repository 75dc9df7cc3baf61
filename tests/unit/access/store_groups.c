/* Groups, narrower rights, and what refuses them. */

#include "store/catalog/access/groups.h"
#include "store/catalog/name_set.h"

#include "base/pack.h"
#include "store/catalog/access/deny_rules.h"
#include "store/catalog/access/users.h"
#include "store/catalog/name.h"
#include "store/catalog/replay.h"
#include "tests/lib/catalog_fixture.h"
#include "tests/lib/next_command.h"

struct test_grant {
    const char *glob;
    unsigned actions;
};

static struct buffer grants_of(const struct test_grant *grants, size_t n)
{
    struct buffer out;

    buffer_init(&out, GRANTS_SIZE_MAX);
    pack_array(&out, n);
    for (size_t i = 0; i < n; i++) {
        pack_array(&out, 2);
        pack_text(&out, grants[i].glob);
        pack_uint(&out, grants[i].actions);
    }
    return out;
}

static enum error put_user(struct catalog_fixture *fixture, const char *name,
                           const struct test_grant *grants, size_t n)
{
    struct buffer packed = grants_of(grants, n);
    const struct user_record user = {.name = text_of(name), .bindings = buffer_view(&packed)};
    enum error error = fixture_put_user(fixture, &user);

    buffer_release(&packed);
    return error;
}

/* members: names in order, ended by NULL. */
static enum error put_group(struct catalog_fixture *fixture, const char *name, const char *glob,
                            unsigned actions, const char *const *members)
{
    const struct test_grant grant = {glob, actions};
    struct buffer command = fixture_command(), grants = grants_of(&grant, 1), list;
    struct command_id id = fixture_id(fixture);
    struct group_record group = {.name = text_of(name)};
    size_t n = 0;

    while (members[n] != NULL) {
        n++;
    }
    buffer_init(&list, GROUP_MEMBERS_SIZE);
    pack_array(&list, n);
    for (size_t i = 0; i < n; i++) {
        pack_text(&list, members[i]);
    }
    group.grants = buffer_view(&grants);
    group.members = buffer_view(&list);
    command_group_put(&command, &id, text_of("admin"), &group);
    buffer_release(&grants);
    buffer_release(&list);
    return fixture_apply(fixture, &command);
}

static enum error drop(struct catalog_fixture *fixture, const char *name, bool is_group)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    if (is_group) {
        command_group_delete(&command, &id, text_of("admin"), text_of(name));
    } else {
        command_user_delete(&command, &id, text_of("admin"), text_of(name));
    }
    return fixture_apply(fixture, &command);
}

static unsigned may(struct catalog_fixture *fixture, const char *subject, const char *repository)
{
    struct rights rights;
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    rights = subject_rights(&txn, text_of(subject), text_of(repository));
    catalog_read_end(&txn);
    return rights_settle(&rights);
}

static void end(struct catalog_fixture *fixture)
{
    char text[65];

    fixture_hash(fixture, text);
    fixture_release(fixture);
}

#define MEMBERS(...) ((const char *const[]){__VA_ARGS__ __VA_OPT__(, ) NULL})
constexpr int PUSH = ACTION_PUSH | ACTIONS_PUSH | ACTION_LEASE;

static void test_groups__members_have_their_grants(void **)
{
    struct catalog_fixture fixture;

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_3);
    assert_int_equal(put_user(&fixture, "ann", &(struct test_grant){"dev/**", ACTION_PULL}, 1), OK);
    assert_int_equal(put_user(&fixture, "bob", NULL, 0), OK);
    assert_int_equal(put_group(&fixture, "web", "dev/web", ACTION_PUSH, MEMBERS("ann")), OK);
    assert_int_equal(put_group(&fixture, "all", "lib/*", ACTION_PULL, MEMBERS("bob", "group:web")),
                     OK);
    assert_int_equal(may(&fixture, "ann", "dev/web"), ACTION_PULL | PUSH);
    assert_int_equal(may(&fixture, "ann", "lib/a"), ACTION_PULL);
    assert_int_equal(may(&fixture, "bob", "dev/web"), 0);
    assert_int_equal(may(&fixture, "bob", "lib/a"), ACTION_PULL);
    /* Members change as a whole. */
    assert_int_equal(put_group(&fixture, "web", "dev/web", ACTION_PUSH, MEMBERS("bob")), OK);
    assert_int_equal(may(&fixture, "ann", "dev/web"), ACTION_PULL);
    assert_int_equal(may(&fixture, "ann", "lib/a"), 0);
    assert_int_equal(may(&fixture, "bob", "dev/web"), PUSH);
    assert_int_equal(drop(&fixture, "web", true), OK);
    assert_int_equal(drop(&fixture, "web", true), ERROR_NOT_FOUND);
    assert_int_equal(may(&fixture, "bob", "dev/web"), 0);
    assert_int_equal(put_group(&fixture, "x", "x", ACTION_PULL, MEMBERS("nobody")),
                     ERROR_NOT_FOUND);
    assert_int_equal(put_group(&fixture, "x", "x", ACTION_PULL, MEMBERS("bob", "ann")),
                     ERROR_INVALID); /* Not in order. */
    end(&fixture);
}

/* Somebody new with an old name is in none of its groups. */
static void test_groups__a_removed_user_leaves_them(void **)
{
    struct catalog_fixture fixture;

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_3);
    assert_int_equal(put_user(&fixture, "ann", NULL, 0), OK);
    assert_int_equal(put_group(&fixture, "a", "dev/a", ACTION_PULL, MEMBERS("ann")), OK);
    assert_int_equal(put_group(&fixture, "b", "dev/b", ACTION_PULL, MEMBERS("ann")), OK);
    assert_int_equal(drop(&fixture, "ann", false), OK);
    assert_int_equal(put_user(&fixture, "ann", NULL, 0), OK);
    assert_int_equal(may(&fixture, "ann", "dev/a"), 0);
    assert_int_equal(may(&fixture, "ann", "dev/b"), 0);
    end(&fixture);
}

static void test_groups__contain_neither_themselves_nor_too_many(void **)
{
    struct catalog_fixture fixture;
    char name[16], member[16];

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_3);
    assert_int_equal(put_user(&fixture, "ann", NULL, 0), OK);
    assert_int_equal(put_group(&fixture, "g1", "dev/1", ACTION_PULL, MEMBERS("ann")), OK);
    for (unsigned i = 2; i <= GROUP_DEPTH_MAX; i++) {
        snprintf(name, sizeof name, "g%u", i);
        snprintf(member, sizeof member, "group:g%u", i - 1);
        assert_int_equal(put_group(&fixture, name, "dev/x", ACTION_PUSH, MEMBERS(member)), OK);
    }
    assert_int_equal(may(&fixture, "ann", "dev/x"), PUSH);
    assert_int_equal(put_group(&fixture, "top", "x", ACTION_PULL, MEMBERS("group:g8")),
                     ERROR_INVALID);
    assert_int_equal(put_group(&fixture, "g1", "x", ACTION_PULL, MEMBERS("ann", "group:g3")),
                     ERROR_INVALID);
    assert_int_equal(put_group(&fixture, "g1", "x", ACTION_PULL, MEMBERS("group:g1")),
                     ERROR_INVALID);
    assert_int_equal(may(&fixture, "ann", "dev/1"), ACTION_PULL); /* Nothing has changed. */
    end(&fixture);
}

static void test_groups__one_member_is_not_in_too_many(void **)
{
    struct catalog_fixture fixture;
    char name[16];

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_3);
    assert_int_equal(put_user(&fixture, "ann", NULL, 0), OK);
    for (unsigned i = 0; i < GROUPS_OF_MAX; i++) {
        snprintf(name, sizeof name, "g%u", i);
        assert_int_equal(put_group(&fixture, name, "dev/x", ACTION_PULL, MEMBERS("ann")), OK);
    }
    assert_int_equal(put_group(&fixture, "x", "x", ACTION_PULL, MEMBERS("ann")), ERROR_TOO_LARGE);
    assert_int_equal(put_group(&fixture, "g0", "x", ACTION_PULL, MEMBERS()), OK);
    assert_int_equal(put_group(&fixture, "x", "x", ACTION_PULL, MEMBERS("ann")), OK);
    end(&fixture);
}

constexpr int NESTED = 20;

static void test_groups__contain_groups_only_so_often(void **)
{
    struct catalog_fixture fixture;
    char names[NESTED][24], name[16];
    const char *members[NESTED + 1] = {NULL};

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_3);
    for (unsigned i = 0; i < NESTED; i++) {
        snprintf(name, sizeof name, "in%02u", i);
        snprintf(names[i], sizeof names[i], "group:%s", name);
        members[i] = names[i];
        assert_int_equal(put_group(&fixture, name, "x", ACTION_PULL, MEMBERS()), OK);
    }
    for (unsigned i = 0; i < GROUPS_NESTED_MAX / NESTED; i++) {
        snprintf(name, sizeof name, "out%u", i);
        assert_int_equal(put_group(&fixture, name, "x", ACTION_PULL, members), OK);
    }
    assert_int_equal(put_group(&fixture, "more", "x", ACTION_PULL, MEMBERS("group:in00")),
                     ERROR_TOO_LARGE);
    /* What is there can change, and makes room. */
    assert_int_equal(put_group(&fixture, "out0", "y", ACTION_PULL, members), OK);
    assert_int_equal(put_group(&fixture, "out0", "y", ACTION_PULL, MEMBERS()), OK);
    assert_int_equal(put_group(&fixture, "more", "x", ACTION_PULL, MEMBERS("group:in00")), OK);
    end(&fixture);
}

static void test_rights__deny_takes_away_what_others_grant(void **)
{
    static const struct test_grant ann[] = {{"dev/**", ACTION_PULL | ACTION_PUSH},
                                            {"dev/secret/**", ACTION_PUSH | GRANT_DENIES},
                                            {"dev/once", ACTION_RETAG | GRANT_DENIES}};
    static const struct test_grant root[] = {{"**", ACTION_ADMIN},
                                             {"**", ACTION_PULL | GRANT_DENIES}};
    struct catalog_fixture fixture;

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_3);
    assert_int_equal(put_user(&fixture, "ann", ann, 3), OK);
    assert_int_equal(put_group(&fixture, "all", "**", ACTION_PUSH, MEMBERS("ann")), OK);
    assert_int_equal(may(&fixture, "ann", "dev/a"), ACTION_PULL | PUSH);
    assert_int_equal(may(&fixture, "ann", "dev/secret/a"), ACTION_PULL);
    assert_int_equal(may(&fixture, "ann", "dev/once"),
                     ACTION_PULL | (ACTIONS_PUSH & ~ACTION_RETAG));
    assert_int_equal(put_user(&fixture, "root", root, 2), OK);
    assert_int_equal(may(&fixture, "root", "dev/a"), ACTIONS_ALL);
    end(&fixture);
}

static void test_rights__anonymous_callers_only_pull_and_everybody_may(void **)
{
    struct catalog_fixture fixture;

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_3);
    assert_int_equal(put_user(&fixture, "ann", NULL, 0), OK);
    assert_int_equal(put_group(&fixture, "anonymous", "lib/**", ACTION_PUSH, MEMBERS()),
                     ERROR_INVALID);
    assert_int_equal(put_group(&fixture, "anonymous", "lib/**", ACTION_PULL, MEMBERS("ann")),
                     ERROR_INVALID);
    assert_int_equal(put_group(&fixture, "anonymous", "lib/**", ACTION_PULL, MEMBERS()), OK);
    assert_int_equal(may(&fixture, "anonymous", "lib/a"), ACTION_PULL);
    assert_int_equal(may(&fixture, "anonymous", "dev/a"), 0);
    assert_int_equal(may(&fixture, "ann", "lib/a"), ACTION_PULL);
    end(&fixture);
}

/* "*" matches the cluster's empty name: so it was, and stays for those who had it. */
static void test_rights__lease_waits_for_its_level(void **)
{
    static const struct test_grant lease = {"prod/**", ACTION_LEASE};
    static const char *const nobody[] = {NULL};
    struct catalog_fixture fixture;

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_6);
    assert_int_equal(put_user(&fixture, "job", &lease, 1), ERROR_INVALID);
    assert_int_equal(put_group(&fixture, "jobs", "**", ACTION_LEASE, nobody), ERROR_INVALID);
    fixture_set_level(&fixture, LEVEL_7);
    assert_int_equal(put_user(&fixture, "job", &lease, 1), OK);
    assert_int_equal(put_group(&fixture, "jobs", "**", ACTION_LEASE, nobody), OK);
    fixture_release(&fixture);
}

static void test_rights__a_new_admin_of_one_level_is_none_of_the_cluster(void **)
{
    static const struct test_grant star = {"*", ACTION_ADMIN};
    static const struct test_grant both[] = {{"*", ACTION_ADMIN}, {"dev/a", ACTION_PULL}};
    struct catalog_fixture fixture;

    fixture_init(&fixture);
    assert_int_equal(put_user(&fixture, "old", &star, 1), OK);
    assert_int_equal(put_user(&fixture, "new", &(struct test_grant){"dev/a", ACTION_ADD}, 1),
                     ERROR_INVALID); /* Not before every member knows it. */
    assert_int_equal(put_group(&fixture, "g", "a", ACTION_PULL, MEMBERS()), ERROR_UNSUPPORTED);
    fixture_set_level(&fixture, LEVEL_3);
    assert_int_equal(put_user(&fixture, "new", &star, 1), OK);
    assert_int_equal(may(&fixture, "old", ""), ACTIONS_ALL);
    assert_int_equal(may(&fixture, "new", ""), 0);
    assert_int_equal(may(&fixture, "new", "web"), ACTIONS_ALL);
    assert_int_equal(put_user(&fixture, "old", both, 2), OK);
    assert_int_equal(may(&fixture, "old", ""), ACTIONS_ALL);
    assert_int_equal(put_group(&fixture, "g", "*", ACTION_ADMIN | ACTION_AUDIT, MEMBERS("new")),
                     OK);
    assert_int_equal(may(&fixture, "new", ""), 0);
    assert_int_equal(put_user(&fixture, "root", &(struct test_grant){"**", ACTION_ADMIN}, 1), OK);
    assert_int_equal(put_user(&fixture, "old", &both[1], 1), OK);
    assert_int_equal(put_user(&fixture, "old", both, 2), OK);
    assert_int_equal(may(&fixture, "old", ""), 0);
    end(&fixture);
}

static void test_rights__a_list_is_valid_only_as_a_whole(void **)
{
    assert_true(rights_are_valid(BYTES_LITERAL("\x90")));
    assert_true(rights_are_valid(BYTES_LITERAL("\x91\x92\xa1x\x01")));
    assert_false(rights_are_valid(BYTES_NONE));
    assert_false(rights_are_valid(BYTES_LITERAL("\x92\x92\xa1x\x01"))); /* One is missing. */
    assert_false(rights_are_valid(BYTES_LITERAL("\x90\x92\xa1x\x01"))); /* One too many. */
    assert_false(rights_are_valid(BYTES_LITERAL("\x91\x92\xa1x\xcd\x20\x01"))); /* Unknown bit. */
}

static void test_names__many_stay_distinct_and_in_order(void **)
{
    static char texts[1100][8];
    struct names names = {.n = 0};

    for (size_t i = 0; i < 1100; i++) {
        snprintf(texts[i], sizeof texts[i], "g%zu", i);
        names_add(&names, bytes_of_string(texts[i]));
        names_add(&names, bytes_of_string(texts[i / 2]));
    }
    assert_int_equal(names.n, 1100);
    for (size_t i = 0; i < 1100; i++) {
        assert_true(bytes_equal_string(names_at(&names, i), texts[i]));
    }
    free(names.more);
}

static void test_groups__who_leaves_one_stays_in_the_others(void **)
{
    static const char *const groups[] = {"first", "last"};

    for (size_t left = 0; left < 2; left++) {
        struct catalog_fixture fixture;
        struct catalog_txn txn;

        fixture_init(&fixture);
        fixture_set_level(&fixture, LEVEL_3);
        assert_int_equal(put_user(&fixture, "ann", &(struct test_grant){"**", ACTION_PULL}, 1), OK);
        for (size_t i = 0; i < 2; i++) {
            assert_int_equal(put_group(&fixture, groups[i], groups[i], ACTION_PULL | GRANT_DENIES,
                                       MEMBERS("ann")),
                             OK);
        }
        assert_int_equal(drop(&fixture, groups[left], true), OK);
        assert_int_equal(may(&fixture, "ann", groups[left]), ACTION_PULL);
        assert_int_equal(may(&fixture, "ann", groups[1 - left]), 0);
        assert_int_equal(drop(&fixture, groups[1 - left], true), OK);
        catalog_read(fixture.catalog, &txn);
        assert_int_equal(table_count(&txn, TABLE_MEMBERSHIPS), 0);
        catalog_read_end(&txn);
        end(&fixture);
    }
}

static void test_groups__have_their_own_rights_and_those_of_outer_groups(void **)
{
    struct catalog_fixture fixture;

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_3);
    assert_int_equal(put_group(&fixture, "web", "dev/web", ACTION_PULL, MEMBERS()), OK);
    assert_int_equal(put_group(&fixture, "all", "lib/*", ACTION_PULL, MEMBERS("group:web")), OK);
    assert_int_equal(may(&fixture, "group:web", "dev/web"), ACTION_PULL);
    assert_int_equal(may(&fixture, "group:web", "lib/a"), ACTION_PULL);
    assert_int_equal(may(&fixture, "group:all", "dev/web"), 0);
    assert_int_equal(may(&fixture, "web", "dev/web"), 0);
    end(&fixture);
}

static void inspect_nothing(struct catalog_txn *, json_t *difference)
{
    (void)difference;
}

/* Tries next_command. It must cause one warning, which names this pattern, or none for NULL. */
static void expect_warning(struct catalog_fixture *fixture, const char *glob)
{
    struct buffer result = fixture_command();
    json_t *warnings = json_array(),
           *difference = catalog_try(fixture->catalog, buffer_view(&next_command.bytes),
                                     fixture->time_ms + 10, inspect_nothing, &result);
    struct catalog_txn txn;

    assert_non_null(difference);
    catalog_read(fixture->catalog, &txn);
    deny_rules_warn(&txn, difference, warnings);
    catalog_read_end(&txn);
    assert_int_equal(json_array_size(warnings), glob != NULL);
    assert_true(glob == NULL || strstr(json_string_value(json_array_get(warnings, 0)), glob));
    json_decref(warnings);
    json_decref(difference);
    buffer_release(&result);
    buffer_release(&next_command.bytes);
}

static void test_groups__a_dry_run_warns_if_somebody_escapes_a_deny_rule(void **)
{
    const struct test_grant rule = {"secret/*", ACTION_PULL | GRANT_DENIES};
    const struct bytes admin = text_of("admin");
    struct buffer grants = grants_of(&rule, 1);
    struct group_record group = {.name = text_of("barred"), .grants = buffer_view(&grants)};
    struct catalog_fixture fixture;

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_9);
    assert_true(put_user(&fixture, "x", NULL, 0) == OK && put_user(&fixture, "y", NULL, 0) == OK &&
                put_user(&fixture, "z", NULL, 0) == OK);
    assert_int_equal(put_group(&fixture, "barred", rule.glob, rule.actions, MEMBERS("x", "y")), OK);
    assert_int_equal(put_group(&fixture, "web", "dev/web", ACTION_PULL, MEMBERS("x")), OK);
    group.members = BYTES_LITERAL("\x91\xa1x");
    ENCODE_COMMAND(&fixture, command_group_put, admin, &group);
    expect_warning(&fixture, rule.glob);
    group.members = BYTES_LITERAL("\x93\xa1x\xa1y\xa1z");
    ENCODE_COMMAND(&fixture, command_group_put, admin, &group);
    expect_warning(&fixture, NULL);
    ENCODE_COMMAND(&fixture, command_group_delete, admin, group.name);
    expect_warning(&fixture, rule.glob);
    ENCODE_COMMAND(&fixture, command_group_delete, admin, text_of("web"));
    expect_warning(&fixture, NULL);
    ENCODE_COMMAND(&fixture, command_user_delete, admin, text_of("x"));
    expect_warning(&fixture, NULL);
    buffer_release(&grants);
    end(&fixture);
}

/* The sizes and actions are those at which the encoding changes. */
static void test_rights__only_a_whole_grant_is_read(void **)
{
    static const size_t sizes[] = {2, 31, 32, NAME_MAX_SIZE, NAME_MAX_SIZE + 1};
    static const unsigned actions[] = {ACTION_DELETE, ACTION_ATTACH, ACTION_PROMOTE | ACTION_PULL};

    for (size_t i = 0; i < 5 * 3; i++) {
        char glob[NAME_MAX_SIZE + 2] = "";
        const struct test_grant two[] = {{glob, actions[i % 3]}, {"dev/web", ACTION_PULL}};
        struct buffer packed;
        struct unpacker in;
        struct grant grant;
        size_t first_size;

        memset(glob, 'a', sizes[i / 3]);
        packed = grants_of(two, 1);
        first_size = packed.size - 1;
        buffer_release(&packed);
        packed = grants_of(two, 2);
        for (size_t size = 0; size < packed.size; size++) {
            const bool is_whole = size >= first_size && strlen(glob) <= NAME_MAX_SIZE;

            unpack_start(&in, bytes_slice(buffer_view(&packed), 1, size));
            if (grant_next(&in, &grant) != is_whole ||
                (is_whole && (!bytes_equal_string(grant.glob, glob) ||
                              grant.bits != two[0].actions || in.rest.size != size - first_size))) {
                fail_msg("%zu bytes of a grant of %u with a pattern of %zu", size, two[0].actions,
                         strlen(glob));
            }
        }
        packed.data[1]++; /* The first grant claims to have three fields. */
        assert_false(rights_are_valid(buffer_view(&packed)));
        buffer_release(&packed);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_names__many_stay_distinct_and_in_order),
        cmocka_unit_test(test_groups__members_have_their_grants),
        cmocka_unit_test(test_groups__a_removed_user_leaves_them),
        cmocka_unit_test(test_groups__contain_neither_themselves_nor_too_many),
        cmocka_unit_test(test_groups__one_member_is_not_in_too_many),
        cmocka_unit_test(test_groups__contain_groups_only_so_often),
        cmocka_unit_test(test_rights__a_list_is_valid_only_as_a_whole),
        cmocka_unit_test(test_rights__deny_takes_away_what_others_grant),
        cmocka_unit_test(test_rights__anonymous_callers_only_pull_and_everybody_may),
        cmocka_unit_test(test_rights__lease_waits_for_its_level),
        cmocka_unit_test(test_rights__a_new_admin_of_one_level_is_none_of_the_cluster),
        cmocka_unit_test(test_groups__who_leaves_one_stays_in_the_others),
        cmocka_unit_test(test_groups__have_their_own_rights_and_those_of_outer_groups),
        cmocka_unit_test(test_groups__a_dry_run_warns_if_somebody_escapes_a_deny_rule),
        cmocka_unit_test(test_rights__only_a_whole_grant_is_read),
    };

    return cmocka_run_group_tests_name("store/groups", tests, NULL, NULL);
}
