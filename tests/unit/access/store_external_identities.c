/* External identities: their accounts, groups, and what ends both. */

#include "store/catalog/access/external_identities.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"

#include "base/pack.h"
#include "store/catalog/access/auth_context.h"
#include "store/catalog/access/confirmations.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/mappings.h"
#include "store/catalog/access/robots.h"
#include "store/catalog/access/users.h"
#include "store/catalog/name_set.h"
#include "store/catalog/scans/scanners.h"
#include "tests/lib/catalog_fixture.h"
#include "tests/lib/next_command.h"

static enum error put_provider(struct catalog_fixture *fixture, const char *name,
                               enum provider_kind kind)
{
    const struct identity_provider provider = {
        .name = text_of(name), .kind = kind, .settings = text_of("{}"), .secret = text_of("s")};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_provider_put(&command, &id, text_of("admin"), &provider);
    return fixture_apply(fixture, &command);
}

/* A group that may pull from dev/, and has the members of an outside group. */
static enum error map_group(struct catalog_fixture *fixture, const char *name, const char *value)
{
    const struct mapping mapping = {.provider = text_of("corp"), .value = text_of(value)};
    struct buffer command = fixture_command(), grants;
    struct command_id id = fixture_id(fixture);
    struct group_record group = {.name = text_of(name), .members = BYTES_LITERAL("\x90")};

    buffer_init(&grants, 256);
    pack_array(&grants, 1);
    pack_array(&grants, 2);
    pack_text(&grants, "dev/**");
    pack_uint(&grants, ACTION_PULL);
    group.grants = buffer_view(&grants);
    command_group_map(&command, &id, text_of("admin"), &group, &mapping, value[0] != '\0');
    buffer_release(&grants);
    return fixture_apply(fixture, &command);
}

/* Somebody logs in; group: the one outside group they are in, or "". */
static enum error log_in(struct catalog_fixture *fixture, const char *external_id, const char *user,
                         const char *group)
{
    struct external_identity person = {
        .provider = text_of("corp"), .id = text_of(external_id), .user = text_of(user)};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    uint8_t mapped[EXTERNAL_GROUP_SIZE];

    mapping_id(person.provider, text_of(group), mapped);
    person.groups = bytes_of(mapped, group[0] != '\0' ? sizeof mapped : 0);
    command_external_put(&command, &id, text_of("node/1"), &person);
    return fixture_apply(fixture, &command);
}

static enum error check(struct catalog_fixture *fixture, const char *external_id, bool is_gone)
{
    const struct external_identity person = {.id = text_of(external_id), .is_gone = is_gone};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_external_check(&command, &id, text_of("node/1"), text_of("corp"), &person, 1);
    return fixture_apply(fixture, &command);
}

static enum error link_user(struct catalog_fixture *fixture, const char *user,
                            const char *external_id)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_external_link(&command, &id, text_of("admin"), text_of(user), text_of("corp"),
                          text_of(external_id));
    return fixture_apply(fixture, &command);
}

/* has_password: else as somebody from outside. */
static enum error put_user(struct catalog_fixture *fixture, const char *name, unsigned actions,
                           bool has_password)
{
    static const uint8_t none[32];
    struct user_record user = {.name = text_of(name)};
    struct buffer grants;
    enum error error;

    buffer_init(&grants, 256);
    pack_array(&grants, 1);
    pack_array(&grants, 2);
    pack_text(&grants, "**");
    pack_uint(&grants, actions);
    user.bindings = buffer_view(&grants);
    if (!has_password) {
        user.salt = bytes_of(none, 16);
        user.hash = bytes_of(none, sizeof none);
    }
    error = fixture_put_user(fixture, &user);
    buffer_release(&grants);
    return error;
}

static bool may_pull(struct catalog_fixture *fixture, const char *user)
{
    struct catalog_txn txn;
    struct rights rights;

    catalog_read(fixture->catalog, &txn);
    rights = subject_rights(&txn, text_of(user), text_of("dev/web"));
    catalog_read_end(&txn);
    return rights.is_known && (rights_settle(&rights) & ACTION_PULL) != 0;
}

static uint64_t revision_of(struct catalog_fixture *fixture, const char *name)
{
    struct user_record user;
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(catalog_user(&txn, text_of(name), &user), OK);
    catalog_read_end(&txn);
    return user.revision;
}

static void start(struct catalog_fixture *fixture)
{
    fixture_init(fixture);
    fixture_set_level(fixture, LEVEL_4);
    assert_int_equal(put_provider(fixture, "corp", PROVIDER_DIRECTORY), OK);
    assert_int_equal(map_group(fixture, "developers", "CN=Developers"), OK);
}

static void test_login__makes_an_account_with_the_groups_rights(void **)
{
    struct catalog_fixture fixture;
    uint64_t revision;

    start(&fixture);
    assert_int_equal(log_in(&fixture, "id-1", "alice", "CN=Developers"), OK);
    assert_int_equal(log_in(&fixture, "id-2", "bob", ""), OK);
    assert_true(may_pull(&fixture, "alice"));
    assert_false(may_pull(&fixture, "bob"));
    /* A new name there changes nothing here, and no token ends when groups change. */
    revision = revision_of(&fixture, "alice");
    assert_int_equal(log_in(&fixture, "id-1", "alice-married", ""), OK);
    assert_false(may_pull(&fixture, "alice"));
    assert_int_equal(log_in(&fixture, "id-1", "alice", "CN=Developers"), OK);
    assert_true(may_pull(&fixture, "alice"));
    assert_int_equal(revision_of(&fixture, "alice"), revision);
    /* Without the mapping the outside group counts no more. */
    assert_int_equal(map_group(&fixture, "developers", ""), OK);
    assert_false(may_pull(&fixture, "alice"));
    fixture_release(&fixture);
}

static void test_login__takes_no_name_that_somebody_has(void **)
{
    struct catalog_fixture fixture;

    start(&fixture);
    assert_int_equal(put_user(&fixture, "carol", ACTION_PULL, true), OK);
    assert_int_equal(log_in(&fixture, "id-3", "carol", ""), ERROR_CONFLICT);
    assert_int_equal(log_in(&fixture, "id-4", "anonymous", ""), ERROR_INVALID);
    assert_int_equal(link_user(&fixture, "carol", ""), OK);
    assert_int_equal(log_in(&fixture, "id-3", "carol", "CN=Developers"), OK);
    /* The link belongs to the first who used it. */
    assert_int_equal(log_in(&fixture, "id-5", "carol", ""), ERROR_CONFLICT);
    assert_int_equal(log_in(&fixture, "id-1", "alice", ""), OK);
    assert_int_equal(link_user(&fixture, "carol", "id-1"), ERROR_CONFLICT);
    fixture_release(&fixture);
}

static void test_login__gets_no_name_that_differs_only_in_case(void **)
{
    struct catalog_fixture fixture;

    start(&fixture);
    assert_int_equal(put_user(&fixture, "Ann", ACTION_PULL, true), OK);
    assert_int_equal(put_user(&fixture, "Carol", ACTION_PUSH, true), OK);
    assert_int_equal(log_in(&fixture, "id-1", "ann", ""), OK); /* As older members do. */
    fixture_set_level(&fixture, LEVEL_7);
    assert_int_equal(log_in(&fixture, "id-1", "ann", "CN=Developers"), OK);
    assert_true(may_pull(&fixture, "ann"));
    assert_int_equal(log_in(&fixture, "id-2", "carol", ""), ERROR_CONFLICT);
    assert_int_equal(link_user(&fixture, "Carol", ""), OK);
    assert_int_equal(log_in(&fixture, "id-2", "carol", "CN=Developers"), OK);
    assert_int_equal(link_user(&fixture, "Carol", "id-2"), OK);
    assert_false(may_pull(&fixture, "carol"));
    fixture_release(&fixture);
}

/* Somebody was removed from the directory, and made anew there under the same name. */
static void test_link__follows_a_person_to_a_new_id(void **)
{
    struct catalog_fixture fixture;

    start(&fixture);
    assert_int_equal(log_in(&fixture, "id-1", "alice", "CN=Developers"), OK);
    assert_int_equal(check(&fixture, "id-1", true), OK);
    assert_int_equal(log_in(&fixture, "id-9", "alice", "CN=Developers"), ERROR_CONFLICT);
    /* Members of the level before would keep the old id: so do all, until the last is upgraded. */
    assert_int_equal(link_user(&fixture, "alice", ""), OK);
    assert_int_equal(log_in(&fixture, "id-9", "alice", "CN=Developers"), ERROR_CONFLICT);
    fixture_set_level(&fixture, LEVEL_5);
    assert_int_equal(link_user(&fixture, "alice", ""), OK);
    assert_int_equal(log_in(&fixture, "id-9", "alice", "CN=Developers"), OK);
    assert_true(may_pull(&fixture, "alice"));
    assert_int_equal(log_in(&fixture, "id-1", "alice", "CN=Developers"), ERROR_CONFLICT);
    assert_int_equal(check(&fixture, "id-1", true), OK); /* Nobody. */
    assert_true(may_pull(&fixture, "alice"));
    fixture_release(&fixture);
}

static void test_check__bars_who_is_gone_and_lets_them_return(void **)
{
    struct catalog_fixture fixture;
    uint64_t revision;

    start(&fixture);
    assert_int_equal(log_in(&fixture, "id-1", "alice", "CN=Developers"), OK);
    revision = revision_of(&fixture, "alice");
    assert_int_equal(check(&fixture, "id-1", true), OK);
    assert_false(may_pull(&fixture, "alice"));
    assert_true(revision_of(&fixture, "alice") > revision); /* Tokens end. */
    assert_int_equal(check(&fixture, "nobody", true), OK);
    assert_int_equal(log_in(&fixture, "id-1", "alice", "CN=Developers"), OK);
    assert_true(may_pull(&fixture, "alice"));
    fixture_release(&fixture);
}

static void test_provider__counts_no_more_when_it_is_lost(void **)
{
    struct catalog_fixture fixture;
    struct buffer command = fixture_command();
    struct command_id id;

    start(&fixture);
    id = fixture_id(&fixture);
    assert_int_equal(log_in(&fixture, "id-1", "alice", "CN=Developers"), OK);
    command_provider_state(&command, &id, text_of("node/1"), text_of("corp"), PROVIDER_LOST);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    assert_false(may_pull(&fixture, "alice"));
    fixture_release(&fixture);
}

static void test_provider__stays_while_a_group_needs_it(void **)
{
    struct catalog_fixture fixture;
    enum error expected[] = {ERROR_CONFLICT, OK};

    start(&fixture);
    assert_int_equal(put_provider(&fixture, "corp", PROVIDER_ISSUER), ERROR_CONFLICT);
    for (size_t i = 0; i < 2; i++) {
        struct buffer command = fixture_command();
        struct command_id id = fixture_id(&fixture);

        command_provider_delete(&command, &id, text_of("admin"), text_of("corp"));
        assert_int_equal(fixture_apply(&fixture, &command), expected[i]);
        if (i == 0) {
            assert_int_equal(map_group(&fixture, "developers", ""), OK);
        }
    }
    fixture_release(&fixture);
}

static void test_admin__of_external_is_not_the_last(void **)
{
    struct catalog_fixture fixture;
    struct buffer command = fixture_command();
    struct command_id id;

    start(&fixture);
    assert_int_equal(put_user(&fixture, "root", ACTION_ADMIN, true), OK);
    assert_int_equal(log_in(&fixture, "id-1", "alice", ""), OK);
    /* Alice administers the cluster, too, but only while the directory answers. */
    assert_int_equal(put_user(&fixture, "alice", ACTION_ADMIN, false), OK);
    id = fixture_id(&fixture);
    command_user_delete(&command, &id, text_of("alice"), text_of("root"));
    assert_int_equal(fixture_apply(&fixture, &command), ERROR_DENIED);
    fixture_release(&fixture);
}

static enum error confirm(struct catalog_fixture *fixture, enum confirmation_event event,
                          uint64_t revision, const char *token)
{
    const struct confirmation_news news = {.event = event,
                                           .provider = text_of("corp"),
                                           .id = text_of("id-1"),
                                           .revision = revision,
                                           .token = text_of(token)};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_confirmation(&command, &id, text_of("caisson"), &news);
    return fixture_apply(fixture, &command);
}

/* Check the token of alice's confirmation, and return the confirmation. */
static struct confirmation confirmation_with(struct catalog_fixture *fixture, const char *token)
{
    const struct external_identity alice = {.user = text_of("alice"), .provider = text_of("corp")};
    struct confirmation confirmation;
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    (void)!catalog_confirmation(&txn, &alice, &confirmation);
    assert_true(bytes_equal_string(confirmation.token, token));
    catalog_read_end(&txn);
    return confirmation;
}

static void test_confirmation__an_old_refusal_does_not_undo_a_login(void **)
{
    struct catalog_fixture fixture;
    uint64_t old;

    start(&fixture);
    fixture_set_level(&fixture, LEVEL_7);
    assert_int_equal(log_in(&fixture, "id-1", "alice", "CN=Developers"), OK);
    assert_int_equal(confirm(&fixture, CONFIRMATION_RENEWED, CONFIRMATION_ANY, "first"), OK);
    old = confirmation_with(&fixture, "first").revision;
    assert_int_equal(confirm(&fixture, CONFIRMATION_ASKING, old, ""), OK);
    assert_int_equal(confirm(&fixture, CONFIRMATION_RENEWED, CONFIRMATION_ANY, ""), OK);
    assert_true(confirmation_with(&fixture, "first").is_in_doubt);
    assert_int_equal(confirm(&fixture, CONFIRMATION_RENEWED, CONFIRMATION_ANY, "second"), OK);
    assert_false(confirmation_with(&fixture, "second").is_in_doubt);
    assert_int_equal(confirm(&fixture, CONFIRMATION_REFUSED, old, ""), ERROR_CONFLICT);
    assert_true(may_pull(&fixture, "alice"));
    /* The token does not outlive the link, nor pass to the next person of this name. */
    assert_int_equal(link_user(&fixture, "alice", "id-2"), OK);
    assert_int_equal(confirmation_with(&fixture, "").revision, 0);
    fixture_release(&fixture);
}

/* Whoever has that account is given every image. */
static void test_login__gets_no_name_of_a_scanner_with_a_tool(void **)
{
    struct buffer command = fixture_command(), patterns = fixture_command();
    struct catalog_fixture fixture;
    struct command_id id;

    start(&fixture);
    fixture_set_level(&fixture, LEVEL_7);
    id = fixture_id(&fixture);
    pack_array(&patterns, 1);
    pack_text(&patterns, "**");
    command_scanner_put(&command, &id, text_of("admin"),
                        &(struct scanner_record){.name = text_of("trivy"),
                                                 .tool = SCANNER_TRIVY,
                                                 .key = text_of("a key"),
                                                 .repositories = buffer_view(&patterns),
                                                 .database = text_of("db:2"),
                                                 .database_max_age_ms = 1000});
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    assert_int_equal(log_in(&fixture, "id-1", "trivy", ""), ERROR_CONFLICT);
    command = fixture_command();
    id = fixture_id(&fixture);
    command_scanner_set(&command, &id, text_of("admin"), text_of("alice"), true);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    assert_int_equal(log_in(&fixture, "id-2", "alice", ""), OK);
    buffer_release(&patterns);
    fixture_release(&fixture);
}

static void report_event(struct catalog_fixture *fixture, const char *provider,
                         const char *external_id, enum confirmation_event event)
{
    const struct confirmation_news news = {.event = event,
                                           .provider = text_of(provider),
                                           .id = text_of(external_id),
                                           .revision = CONFIRMATION_ANY};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_confirmation(&command, &id, text_of("node/1"), &news);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static bool needs_confirmation(struct catalog_fixture *fixture, const char *external_id)
{
    struct external_identity person;
    struct catalog_txn txn;
    bool is_needed;

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(catalog_external_by_id(&txn, text_of("corp"), text_of(external_id), &person),
                     OK);
    is_needed = confirmation_is_needed(&txn, &person);
    catalog_read_end(&txn);
    return is_needed;
}

static void start_with_issuer(struct catalog_fixture *fixture)
{
    fixture_init(fixture);
    fixture_set_level(fixture, LEVEL_7);
    assert_int_equal(put_provider(fixture, "corp", PROVIDER_ISSUER), OK);
    assert_int_equal(map_group(fixture, "developers", "developers"), OK);
}

static void test_lapse__ends_an_account_that_has_no_other_login(void **)
{
    static const struct {
        enum provider_kind other; /* The kind of a second provider that knows the person. */
        bool is_confirmed_there, has_password, stays;
    } cases[] = {
        {PROVIDER_ISSUER, .stays = false},
        {PROVIDER_ISSUER, .has_password = true, .stays = true},
        {PROVIDER_ISSUER, .is_confirmed_there = true, .stays = true},
        {PROVIDER_DIRECTORY, .stays = true},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct buffer command = fixture_command();
        struct catalog_fixture fixture;
        struct command_id id;

        start_with_issuer(&fixture);
        assert_int_equal(put_provider(&fixture, "other", cases[i].other), OK);
        assert_int_equal(put_user(&fixture, "alice", ACTION_PULL, cases[i].has_password), OK);
        assert_int_equal(link_user(&fixture, "alice", "id-1"), OK);
        id = fixture_id(&fixture);
        command_external_link(&command, &id, text_of("admin"), text_of("alice"), text_of("other"),
                              text_of("id-2"));
        assert_int_equal(fixture_apply(&fixture, &command), OK);
        if (cases[i].is_confirmed_there) {
            report_event(&fixture, "other", "id-2", CONFIRMATION_RENEWED);
        }
        assert_true(may_pull(&fixture, "alice"));
        assert_int_equal(needs_confirmation(&fixture, "id-1"), !cases[i].stays);
        report_event(&fixture, "corp", "id-1", CONFIRMATION_LAPSED);
        assert_int_equal(may_pull(&fixture, "alice"), cases[i].stays);
        assert_false(needs_confirmation(&fixture, "id-1"));
        fixture_end(&fixture);
    }
}

static void test_lapse__takes_the_groups_from_an_account_that_stays(void **)
{
    struct catalog_fixture fixture;

    start_with_issuer(&fixture);
    assert_int_equal(
        fixture_put_user(&fixture, &(struct user_record){.name = text_of("alice"),
                                                         .bindings = BYTES_LITERAL("\x90")}),
        OK);
    assert_int_equal(link_user(&fixture, "alice", "id-1"), OK);
    assert_int_equal(log_in(&fixture, "id-1", "alice", "developers"), OK);
    assert_true(may_pull(&fixture, "alice"));
    assert_true(needs_confirmation(&fixture, "id-1"));
    report_event(&fixture, "corp", "id-1", CONFIRMATION_LAPSED);
    assert_false(may_pull(&fixture, "alice"));
    assert_false(needs_confirmation(&fixture, "id-1"));
    fixture_end(&fixture);
}

static bool has_lapsed(struct catalog_fixture *fixture)
{
    struct catalog_txn txn;
    bool has;

    catalog_read(fixture->catalog, &txn);
    has = catalog_external_has_lapsed(&txn, text_of("alice"), UINT64_MAX);
    catalog_read_end(&txn);
    return has;
}

static void test_lapse__ends_only_by_a_confirmation_and_hides_no_leaver(void **)
{
    struct external_identity said = {.id = text_of("id-1"), .is_hidden = true};
    struct catalog_fixture fixture;
    struct confirmation before;

    start(&fixture);
    fixture_set_level(&fixture, LEVEL_12);
    assert_int_equal(log_in(&fixture, "id-1", "alice", "CN=Developers"), OK);
    before = confirmation_with(&fixture, "");
    fixture.time_ms += 1000;
    assert_int_equal(RUN_AS_ADMIN(&fixture, command_external_check, text_of("corp"), &said, 1), OK);
    assert_int_equal(confirmation_with(&fixture, "").confirmed_ms, before.confirmed_ms);
    assert_int_equal(check(&fixture, "id-1", false), OK);
    assert_true(confirmation_with(&fixture, "").confirmed_ms > before.confirmed_ms);

    assert_int_equal(put_provider(&fixture, "other", PROVIDER_DIRECTORY), OK);
    assert_int_equal(
        RUN_AS_ADMIN(&fixture, command_external_link, text_of("alice"), text_of("other"), said.id),
        OK);
    report_event(&fixture, "corp", "id-1", CONFIRMATION_LAPSED);
    assert_true(has_lapsed(&fixture));
    said = (struct external_identity){.id = said.id, .is_gone = true};
    assert_int_equal(RUN_AS_ADMIN(&fixture, command_external_check, text_of("other"), &said, 1),
                     OK);
    assert_false(has_lapsed(&fixture));
    fixture_end(&fixture);
}

static void test_delete__keeps_deny_rules_for_the_next_login(void **)
{
    struct catalog_fixture fixture;

    start(&fixture);
    fixture_set_level(&fixture, LEVEL_9);
    assert_int_equal(log_in(&fixture, "id-1", "alice", "CN=Developers"), OK);
    for (int is_denied = 1; is_denied >= 0; is_denied--) {
        struct buffer command = fixture_command();
        struct command_id id = fixture_id(&fixture);

        assert_int_equal(
            put_user(&fixture, "alice", is_denied ? ACTION_PULL | GRANT_DENIES : ACTION_ADD, false),
            OK);
        command_user_delete(&command, &id, text_of("admin"), text_of("alice"));
        assert_int_equal(fixture_apply(&fixture, &command), OK);
        assert_int_equal(log_in(&fixture, "id-1", "alice", "CN=Developers"), OK);
        assert_int_equal(may_pull(&fixture, "alice"), !is_denied);
    }
    fixture_end(&fixture);
}

/* Is alice refused a pull from this repository, whatever her groups allow? */
static bool is_refused(struct catalog_fixture *fixture, const char *repository)
{
    struct catalog_txn txn;
    struct rights rights;

    catalog_read(fixture->catalog, &txn);
    rights = subject_rights(&txn, text_of("alice"), text_of(repository));
    catalog_read_end(&txn);
    return (rights_refused(&rights) & ACTION_PULL) != 0;
}

/* The group "barred", whose n rules deny alice to delete in team/0, and to pull from team/1 on. */
static void bar_alice(struct catalog_fixture *fixture, unsigned n)
{
    struct group_record group = {.name = text_of("barred"),
                                 .members = BYTES_LITERAL("\x91\xa5"
                                                          "alice")};
    struct buffer rules = fixture_command();

    pack_array(&rules, n);
    for (unsigned i = 0; i < n; i++) {
        char glob[24];

        snprintf(glob, sizeof glob, "team/%u", i);
        pack_array(&rules, 2);
        pack_text(&rules, glob);
        pack_uint(&rules, GRANT_DENIES | (i == 0 ? ACTION_DELETE : ACTION_PULL));
    }
    group.grants = buffer_view(&rules);
    assert_int_equal(RUN_AS_ADMIN(fixture, command_group_put, &group), OK);
    buffer_release(&rules);
}

static void test_delete__keeps_each_deny_rule_or_else_denies_everything(void **)
{
    static const struct {
        const char *name;
        unsigned level, n_rules;
        bool is_local, keeps_rules, denies_all;
    } cases[] = {
        {"two rules", LEVEL_9, 2, .keeps_rules = true},
        {"as many as can be kept", LEVEL_9, 128, .keeps_rules = true},
        {"one more", LEVEL_9, 129, .keeps_rules = true, .denies_all = true},
        {"an older level", LEVEL_8, 2, .keeps_rules = false},
        {"a user without a provider", LEVEL_9, 2, .is_local = true},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct catalog_fixture fixture;
        char last[24];

        start(&fixture);
        fixture_set_level(&fixture, cases[i].level);
        assert_int_equal(cases[i].is_local ? put_user(&fixture, "alice", ACTION_PULL, true)
                                           : log_in(&fixture, "id-1", "alice", ""),
                         OK);
        bar_alice(&fixture, cases[i].n_rules);
        assert_int_equal(RUN_AS_ADMIN(&fixture, command_user_delete, text_of("alice")), OK);
        assert_int_equal(log_in(&fixture, "id-1", "alice", "CN=Developers"), OK);
        snprintf(last, sizeof last, "team/%u", cases[i].n_rules - 1);
        if (is_refused(&fixture, last) != cases[i].keeps_rules ||
            is_refused(&fixture, "team/0") != cases[i].denies_all ||
            may_pull(&fixture, "alice") == cases[i].denies_all) {
            fail_msg("%s", cases[i].name);
        }
        fixture_end(&fixture);
    }
}

static void test_check__changes_each_person_of_its_list(void **)
{
    uint8_t developers[EXTERNAL_GROUP_SIZE];
    const struct bytes groups = bytes_of(developers, sizeof developers);
    const struct external_identity people[] = {
        {.id = text_of("id-1"), .groups = groups},
        {.id = text_of("id-2")},
        {.id = text_of("id-3"), .groups = groups, .is_gone = true},
    };
    struct catalog_fixture fixture;

    start(&fixture);
    mapping_id(text_of("corp"), text_of("CN=Developers"), developers);
    assert_int_equal(log_in(&fixture, "id-1", "joins", ""), OK);
    assert_int_equal(log_in(&fixture, "id-2", "leaves", "CN=Developers"), OK);
    assert_int_equal(log_in(&fixture, "id-3", "gone", "CN=Developers"), OK);
    assert_int_equal(RUN_AS_ADMIN(&fixture, command_external_check, text_of("corp"), people, 3),
                     OK);
    assert_true(may_pull(&fixture, "joins"));
    assert_false(may_pull(&fixture, "leaves"));
    assert_false(may_pull(&fixture, "gone"));
    fixture_end(&fixture);
}

static void test_confirmation__each_event_has_its_effect(void **)
{
    /* Alice is a developer with a token that is not in doubt. The news has no groups. */
    static const struct {
        enum confirmation_event event;
        const char *token;
        bool is_renewed, is_in_doubt, may_pull;
    } cases[] = {
        {CONFIRMATION_GIVEN, "token", .is_renewed = true},
        {CONFIRMATION_RENEWED, "token", .is_renewed = true, .may_pull = true},
        {CONFIRMATION_ASKING, "token", .is_in_doubt = true, .may_pull = true},
        {CONFIRMATION_WITHHELD, "token", .may_pull = true},
        {CONFIRMATION_LOST, "", .is_in_doubt = true, .may_pull = true},
        {CONFIRMATION_REFUSED, "", .may_pull = false},
        {CONFIRMATION_LAPSED, "", .may_pull = false},
    };

    assert_int_equal(sizeof cases / sizeof cases[0], CONFIRMATION_EVENTS);
    for (size_t i = 0; i < CONFIRMATION_EVENTS; i++) {
        struct confirmation before, after;
        struct catalog_fixture fixture;

        start_with_issuer(&fixture);
        assert_int_equal(log_in(&fixture, "id-1", "alice", "developers"), OK);
        assert_int_equal(confirm(&fixture, CONFIRMATION_RENEWED, CONFIRMATION_ANY, "token"), OK);
        before = confirmation_with(&fixture, "token");
        assert_int_equal(confirm(&fixture, cases[i].event, before.revision, ""), OK);
        after = confirmation_with(&fixture, cases[i].token);
        if ((after.confirmed_ms > before.confirmed_ms) != cases[i].is_renewed ||
            after.is_in_doubt != cases[i].is_in_doubt ||
            may_pull(&fixture, "alice") != cases[i].may_pull) {
            fail_msg("event %d", (int)cases[i].event);
        }
        fixture_end(&fixture);
    }
}

static void test_confirmation__gives_the_groups_that_the_issuer_names(void **)
{
    uint8_t developers[EXTERNAL_GROUP_SIZE];
    const struct confirmation_news news = {.event = CONFIRMATION_GIVEN,
                                           .provider = text_of("corp"),
                                           .id = text_of("id-1"),
                                           .groups = bytes_of(developers, sizeof developers)};
    struct catalog_fixture fixture;

    start_with_issuer(&fixture);
    mapping_id(news.provider, text_of("developers"), developers);
    assert_int_equal(log_in(&fixture, "id-1", "alice", ""), OK);
    assert_int_equal(RUN_AS_ADMIN(&fixture, command_confirmation, &news), OK);
    assert_true(may_pull(&fixture, "alice"));
    fixture_end(&fixture);
}

static bool has_people(struct catalog_fixture *fixture, const char *provider, bool or_linked)
{
    struct catalog_txn txn;
    bool has;

    catalog_read(fixture->catalog, &txn);
    has = catalog_provider_has_people(&txn, text_of(provider), or_linked);
    catalog_read_end(&txn);
    return has;
}

/* A new provider of the same name may give the same ids to other people. */
static void test_provider__takes_its_links_along_and_no_others(void **)
{
    const struct bytes bob = text_of("bob"), other = text_of("other");
    struct catalog_fixture fixture;

    start(&fixture);
    assert_int_equal(put_provider(&fixture, "other", PROVIDER_ISSUER), OK);
    assert_int_equal(log_in(&fixture, "id-1", "alice", ""), OK);
    assert_int_equal(log_in(&fixture, "id-2", "bob", ""), OK);
    assert_false(has_people(&fixture, "other", true));
    assert_int_equal(RUN_AS_ADMIN(&fixture, command_external_link, bob, other, BYTES_NONE), OK);
    assert_true(has_people(&fixture, "corp", false) && !has_people(&fixture, "other", false));
    assert_int_equal(map_group(&fixture, "developers", ""), OK);
    assert_int_equal(RUN_AS_ADMIN(&fixture, command_provider_delete, text_of("corp")), OK);
    assert_true(!has_people(&fixture, "corp", true) && has_people(&fixture, "other", true));
    assert_int_equal(put_provider(&fixture, "corp", PROVIDER_DIRECTORY), OK);
    assert_int_equal(log_in(&fixture, "id-1", "alice", ""), ERROR_CONFLICT);
    assert_int_equal(log_in(&fixture, "id-2", "bob", ""), ERROR_CONFLICT);
    fixture_end(&fixture);
}

/* Checks the keys of the provider "corp", and returns its revision. */
static uint64_t expect_keys(struct catalog_fixture *fixture, const char *keys)
{
    struct identity_provider provider;
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(catalog_provider(&txn, text_of("corp"), &provider), OK);
    assert_true(bytes_equal_string(provider.keys, keys));
    catalog_read_end(&txn);
    return provider.revision;
}

static void store_keys(struct catalog_fixture *fixture, uint64_t revision, const char *keys)
{
    assert_int_equal(
        RUN_AS_ADMIN(fixture, command_provider_keys, text_of("corp"), revision, text_of(keys)), OK);
}

static void test_provider__takes_only_keys_that_were_fetched_with_its_settings(void **)
{
    struct catalog_fixture fixture;
    uint64_t old;

    start_with_issuer(&fixture);
    old = expect_keys(&fixture, "");
    store_keys(&fixture, old, "first");
    assert_int_equal(expect_keys(&fixture, "first"), old);
    assert_int_equal(put_provider(&fixture, "corp", PROVIDER_ISSUER), OK);
    store_keys(&fixture, old, "stale");
    store_keys(&fixture, expect_keys(&fixture, "first"), "second");
    (void)expect_keys(&fixture, "second");
    fixture_end(&fixture);

    start(&fixture); /* A directory has no keys. */
    store_keys(&fixture, expect_keys(&fixture, ""), "first");
    (void)expect_keys(&fixture, "");
    fixture_end(&fixture);
}

/* Every way in must agree on whether alice, who has a key with this hash, is blocked. */
static void expect_blocked(struct catalog_fixture *fixture, struct bytes key_hash, bool is_blocked)
{
    const struct auth_context auth = {.user = text_of("alice")};
    struct names groups = {.n = 0};
    struct user_record robot;
    struct catalog_txn txn;
    struct login_key key;

    assert_int_equal(may_pull(fixture, "alice"), !is_blocked);
    catalog_read(fixture->catalog, &txn);
    assert_int_equal(auth_context_check(&txn, &auth, fixture->time_ms, NULL) != OK, is_blocked);
    assert_int_equal(catalog_login_key(&txn, key_hash, &key) != OK, is_blocked);
    assert_int_equal(catalog_account_stands(&txn, auth.user, fixture->time_ms), !is_blocked);
    subject_groups(&txn, auth.user, &groups);
    assert_int_equal(groups.n, !is_blocked);
    assert_int_equal(catalog_user(&txn, text_of("her-robot"), &robot), OK);
    assert_int_equal(account_lacks_person(&txn, &robot), is_blocked);
    robot.name = text_of("her-second-account");
    assert_int_equal(account_lacks_person(&txn, &robot), is_blocked);
    catalog_read_end(&txn);
    free(groups.more);
}

static void test_check__who_is_gone_at_one_of_two_providers_has_no_way_in(void **)
{
    static const char *const providers[] = {"corp", "other"};
    const struct login_key key = {.owner = text_of("alice"),
                                  .hash = text_of("the hash of the key of a person.")};
    const struct user_record robot = {
        .name = text_of("her-robot"), .bindings = NO_GRANTS, .person = key.owner};
    uint8_t developers[EXTERNAL_GROUP_SIZE];
    struct external_identity person = {.id = text_of("id-1"),
                                       .groups = bytes_of(developers, sizeof developers)};
    struct catalog_fixture fixture;

    start(&fixture);
    mapping_id(text_of("corp"), text_of("CN=Developers"), developers);
    assert_int_equal(put_provider(&fixture, "other", PROVIDER_DIRECTORY), OK);
    assert_int_equal(log_in(&fixture, "id-1", "alice", "CN=Developers"), OK);
    assert_int_equal(
        RUN_AS_ADMIN(&fixture, command_external_link, key.owner, text_of("other"), person.id), OK);
    assert_int_equal(RUN_AS_ADMIN(&fixture, command_key_put, &key, text_of("k"), 60000), OK);
    assert_int_equal(RUN_AS_ADMIN(&fixture, command_robot_put, &robot,
                                  text_of("the hash of the key of a robot.."), text_of("k"), 60000),
                     OK);
    for (size_t i = 0; i < 4; i++) {
        person.is_gone = i % 2 == 0;
        assert_int_equal(
            RUN_AS_ADMIN(&fixture, command_external_check, text_of(providers[i / 2]), &person, 1),
            OK);
        expect_blocked(&fixture, key.hash, person.is_gone);
    }
    fixture_end(&fixture);
}

static void test_mapping__does_not_pass_to_a_new_group_of_the_same_name(void **)
{
    const struct group_record successor = {.name = text_of("developers"),
                                           .grants = BYTES_LITERAL("\x91\x92\xa2**\x01"),
                                           .members = BYTES_LITERAL("\x90")};
    struct catalog_fixture fixture;

    start(&fixture);
    assert_int_equal(log_in(&fixture, "id-1", "alice", "CN=Developers"), OK);
    assert_int_equal(RUN_AS_ADMIN(&fixture, command_group_put, &successor), OK);
    assert_true(may_pull(&fixture, "alice"));
    assert_int_equal(RUN_AS_ADMIN(&fixture, command_group_delete, successor.name), OK);
    assert_int_equal(RUN_AS_ADMIN(&fixture, command_group_put, &successor), OK);
    assert_false(may_pull(&fixture, "alice"));
    fixture_end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_login__makes_an_account_with_the_groups_rights),
        cmocka_unit_test(test_login__takes_no_name_that_somebody_has),
        cmocka_unit_test(test_login__gets_no_name_that_differs_only_in_case),
        cmocka_unit_test(test_login__gets_no_name_of_a_scanner_with_a_tool),
        cmocka_unit_test(test_lapse__ends_only_by_a_confirmation_and_hides_no_leaver),
        cmocka_unit_test(test_delete__keeps_deny_rules_for_the_next_login),
        cmocka_unit_test(test_link__follows_a_person_to_a_new_id),
        cmocka_unit_test(test_check__bars_who_is_gone_and_lets_them_return),
        cmocka_unit_test(test_provider__counts_no_more_when_it_is_lost),
        cmocka_unit_test(test_provider__stays_while_a_group_needs_it),
        cmocka_unit_test(test_admin__of_external_is_not_the_last),
        cmocka_unit_test(test_confirmation__an_old_refusal_does_not_undo_a_login),
        cmocka_unit_test(test_lapse__ends_an_account_that_has_no_other_login),
        cmocka_unit_test(test_lapse__takes_the_groups_from_an_account_that_stays),
        cmocka_unit_test(test_delete__keeps_each_deny_rule_or_else_denies_everything),
        cmocka_unit_test(test_check__changes_each_person_of_its_list),
        cmocka_unit_test(test_confirmation__each_event_has_its_effect),
        cmocka_unit_test(test_confirmation__gives_the_groups_that_the_issuer_names),
        cmocka_unit_test(test_provider__takes_its_links_along_and_no_others),
        cmocka_unit_test(test_provider__takes_only_keys_that_were_fetched_with_its_settings),
        cmocka_unit_test(test_check__who_is_gone_at_one_of_two_providers_has_no_way_in),
        cmocka_unit_test(test_mapping__does_not_pass_to_a_new_group_of_the_same_name),
    };

    return cmocka_run_group_tests_name("store/outside", tests, NULL, NULL);
}
