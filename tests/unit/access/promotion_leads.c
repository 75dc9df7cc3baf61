/* What a team's lead may change, and what becomes of owners. */

#include "base/json.h"
#include "promotion/policy/policy_change.h"
#include "store/catalog/access/external_identities.h"
#include "store/catalog/access/providers.h"
#include "store/catalog/access/robots.h"
#include "store/catalog/config/bundle.h"
#include "store/catalog/config/lead_shares.h"
#include "store/catalog/events/webhooks.h"
#include "store/catalog/replay.h"
#include "store/catalog/retention/retention_rules.h"
#include "tests/lib/audit_fixture.h"
#include "tests/lib/team_fixture.h"

#define WEB  "*/web/**"
#define PAY  "*/pay/**"
#define SOAK "'gates':[{'id':'soak','type':'soak','min':'1h'}]"
#define REPORTER(name)                                                                             \
    "'gates':[{'id':'e2e','type':'status','contexts':[{'name':'e2e','reporter':'" name "'}]}]"
#define HOOK(path, secret)                                                                         \
    "{'id':'ask','type':'webhook','url':'https://gate.example/" path "','secret':'" secret "'}"

/* Ann and Ben lead web, and Pat leads pay. Sam votes on both pipelines. */
static int teams_setup(void **state)
{
    shop_setup(state);
    shop_user(*state, "root", "**", ACTION_ADMIN);
    team_prepare(*state, "user ann;user ben;user sam;user pat admin:" PAY);
    team_prepare(*state, "group web-leads admin:" WEB " ann+ben;group security - sam");
    team_prepare(*state, "pipeline web group:security @" WEB ";pipeline pay sam @" PAY);
    team_prepare(*state, "group pay-devs push:" PAY " dave @" PAY ";robot pay-ci - @" PAY
                         ";webhook pay-hook " PAY " @" PAY ";retention pay-old dev/pay/** @" PAY);
    return 0;
}

static void expect(void **state, const char *actor, const char *lines, enum error wanted,
                   const char *words)
{
    struct catalog_fixture *fixture = *state;
    enum error error = team_apply(fixture, actor, lines);

    if (error != wanted || strstr(fixture->result.why.text, words) == NULL) {
        fail_msg("%s: %s: %s: %s", actor, lines, error_name(error), fixture->result.why.text);
    }
}

static void expect_vote(void **state, const char *actor, const char *lines, bool waits)
{
    struct catalog_fixture *fixture = *state;

    expect(state, actor, lines, OK, "");
    if (policy_result_waits(fixture->result.body, &(struct policy_result){}) != waits) {
        fail_msg("%s: %s: it %s", actor, lines, waits ? "does not wait" : "waits");
    }
}

#define DOES(actor, lines)             expect_vote(state, actor, lines, false)
#define PROPOSES(actor, lines)         expect_vote(state, actor, lines, true)
#define IS_DENIED(actor, lines, words) expect(state, actor, lines, ERROR_DENIED, words)
#define VOTES(voter, is_approval, error)                                                           \
    assert_int_equal(team_vote(*state, voter, "web", is_approval), error)

static void assert_owner(void **state, enum owned_kind kind, const char *name, const char *owner)
{
    struct catalog_fixture *fixture = *state;
    struct catalog_txn txn;
    bool is_right;

    catalog_read(fixture->catalog, &txn);
    is_right = bytes_equal_string(catalog_owner(&txn, kind, text_of(name)), owner);
    catalog_read_end(&txn);
    if (!is_right) {
        fail_msg("the owner of %s is not \"%s\"", name, owner);
    }
}

static void add_directory(struct catalog_fixture *fixture)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_provider_put(&command, &id, text_of("root"),
                         &(struct identity_provider){.name = text_of("corp"),
                                                     .kind = PROVIDER_DIRECTORY,
                                                     .settings = text_of("{}"),
                                                     .secret = text_of("s")});
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

/* --- the rule --------------------------------------------------------------------------------- */

static void test_leads__manage_the_settings_of_their_team(void **state)
{
    DOES("ann", "group devs pull:" WEB "+push:dev/web/**+audit:" WEB " dave+group:web-leads");
    DOES("ann", "robot ci push:dev/web/*;webhook chat dev/web/a+" WEB ";retention old dev/web/**");
    assert_owner(state, OWNED_GROUP, "devs", WEB);
    assert_owner(state, OWNED_ROBOT, "ci", WEB);
    assert_owner(state, OWNED_WEBHOOK, "chat", WEB);
    assert_owner(state, OWNED_RETENTION, "old", WEB);
    DOES("ben", "group devs - ci @" WEB ";regrant ci pull:" WEB);
    DOES("ben", "rotate ci");
    DOES("ben", "resend chat");
    DOES("pat", "group pay-devs - ci");
    DOES("ben", "delete robot ci");
    DOES("ben", "delete group devs;delete webhook chat;delete retention old");
    assert_owner(state, OWNED_GROUP, "devs", "");
    assert_owner(state, OWNED_ROBOT, "ci", "");
    assert_owner(state, OWNED_WEBHOOK, "chat", "");
    assert_owner(state, OWNED_RETENTION, "old", "");
    expect(state, "ben", "delete retention old", ERROR_NOT_FOUND, "");
}

static void test_leads__change_nothing_of_others(void **state)
{
    static const char *const changes[] = {"group pay-devs - ann",
                                          "group pay-devs - - @" WEB,
                                          "group pay-devs admin:" PAY " ann",
                                          "group security - ann+sam",
                                          "group web-leads admin:" WEB " ann+ben",
                                          "group anonymous pull:" WEB,
                                          "regrant pay-ci pull:" WEB,
                                          "rotate pay-ci",
                                          "rotate deployer",
                                          "webhook pay-hook " WEB,
                                          "resend pay-hook",
                                          "retention pay-old dev/web/**",
                                          "exception pay-cve prod/web/a",
                                          "exception pay-cve dev/pay/a",
                                          "pipeline pay sam",
                                          "delete group pay-devs",
                                          "delete robot pay-ci",
                                          "delete webhook pay-hook",
                                          "delete retention pay-old",
                                          "delete exception pay-cve",
                                          "delete pipeline web",
                                          "delete user dave",
                                          "user twin",
                                          "user dave pull:" WEB,
                                          "quota " WEB,
                                          "own group security @" WEB,
                                          "own group pay-devs @"};
    char bundle[256];

    team_prepare(*state, "robot deployer pull:" WEB ";exception pay-cve dev/pay/a @" PAY);
    assert_int_equal(team_vote(*state, "sam", "pay", true), OK);
    for (size_t i = 0; i < sizeof changes / sizeof changes[0]; i++) {
        IS_DENIED("ann", changes[i], "administrator");
        snprintf(bundle, sizeof bundle, "group first;%s;group last", changes[i]);
        assert_int_not_equal(team_apply(*state, "ann", bundle), OK);
    }
    IS_DENIED("ann", "group first;quota " WEB, "change 1: ");
    assert_owner(state, OWNED_GROUP, "first", "");
}

static void test_leads__stay_within_the_owner(void **state)
{
    IS_DENIED("ann", "group g pull:**/web/**", "**/web/** is not within the owner " WEB);
    IS_DENIED("ann", "group g pull:" WEB "+pull:*/web*/**", "not within");
    IS_DENIED("ann", "group g audit:", "not within");
    IS_DENIED("ann", "group g admin:" WEB, "admin or approve");
    IS_DENIED("ann", "robot r approve:" WEB, "admin or approve");
    IS_DENIED("ann", "group g !pull:" WEB, "deny rule");
    IS_DENIED("ann", "robot r pull:" PAY, "not within");
    IS_DENIED("ann", "webhook w", "no repositories");
    IS_DENIED("ann", "webhook w " WEB "+" PAY, "not within");
    IS_DENIED("ann", "webhook w " WEB " secret", "secret");
    IS_DENIED("ann", "webhook w " WEB " url", "secret");
    IS_DENIED("ann", "retention r dev/web/**+dev/**", "not within");
    IS_DENIED("ann", "exception e prod/pay/a", "not within");
    IS_DENIED("ann", "group g pull:" WEB " - @dev/web/**", "not within");
    IS_DENIED("ann", "group g;group g admin:** ann;group g", "change 1: ");
}

static void test_leads__cannot_touch_what_an_administrator_has_widened(void **state)
{
    struct catalog_fixture *fixture = *state;

    add_directory(fixture);
    team_prepare(fixture, "group g pull:** @" WEB ";robot r pull:** @" WEB ";webhook w " WEB
                          " secret @" WEB ";map staff;own group staff @" WEB);
    IS_DENIED("ann", "group g", "not within");
    IS_DENIED("ann", "delete group g", "not within");
    IS_DENIED("ann", "rotate r", "not within");
    IS_DENIED("ann", "regrant r", "not within");
    IS_DENIED("ann", "webhook w " WEB, "secret");
    IS_DENIED("ann", "resend w", "secret");
    team_prepare(fixture, "retention old ** @" WEB ";exception e base/** @" WEB);
    IS_DENIED("ann", "delete retention old", "not within");
    IS_DENIED("ann", "retention old dev/web/a", "not within");
    IS_DENIED("ann", "delete exception e", "not within");
    IS_DENIED("ann", "exception e prod/web/a", "not within");
    team_prepare(fixture, "group barred !pull:dev/web/secret @" WEB);
    IS_DENIED("ann", "group barred pull:" WEB, "it has a deny rule");
    IS_DENIED("ann", "delete group barred", "it has a deny rule");
    IS_DENIED("ann", "group staff pull:" WEB, "directory");
    IS_DENIED("ann", "map other", "directory");
    IS_DENIED("ann", "delete group staff", "group-mappings");
}

static void test_leads__are_limited_by_deny_rules_and_keys(void **state)
{
    DOES("ann", "group devs");
    team_prepare(*state, "group anonymous !pull:dev/web/secret;user ben !pull:dev/web/secret");
    IS_DENIED("ben", "group devs", "deny rule");
    IS_DENIED("ben", "group other", "you lead no team");
    IS_DENIED("ben", "group other - - @" WEB, "do not lead");
    DOES("ben", "group other - - @prod/web/**");
    team_prepare(*state, "key ann admin:dev/web/**+push:" WEB);
    IS_DENIED("ann@key", "group devs", "narrower key");
    DOES("ann@key", "group narrow");
    assert_owner(state, OWNED_GROUP, "narrow", "dev/web/**");
    DOES("ann", "group devs");
}

static void test_leads__get_the_one_owner_that_fits(void **state)
{
    team_prepare(*state, "user ann admin:" PAY "+admin:" WEB);
    expect(state, "ann", "group g", ERROR_INVALID, "--owner");
    DOES("ann", "group g pull:dev/pay/a;group h pull:dev/web/a;group i - - @" PAY);
    assert_owner(state, OWNED_GROUP, "g", PAY);
    assert_owner(state, OWNED_GROUP, "h", WEB);
    assert_owner(state, OWNED_GROUP, "i", PAY);
    IS_DENIED("ann", "group i - - @" WEB, "another owner");
    IS_DENIED("ann", "group j - - @", "do not lead");
    IS_DENIED("ann", "group j pull:" WEB "+pull:" PAY, "not within");
}

/* --- accounts --------------------------------------------------------------------------------- */

static void test_leads__take_no_name_that_others_trust(void **state)
{
    team_prepare(*state, "pipeline qa group:voters " REPORTER("tester"));
    IS_DENIED("ann", "robot tester", "a pipeline lists this name");
    IS_DENIED("ann", "group voters", "a pipeline lists this name");
    DOES("ann", "robot voters;group tester;robot trivy");
    team_prepare(*state, "scanner trivy dev/web/db:1");
    IS_DENIED("ann", "rotate trivy", "scanner");
    IS_DENIED("ann", "robot r push:dev/web/db", "database");
    DOES("ann", "robot r push:dev/web/d*");
    IS_DENIED("ann", "group anonymous", "reserved");
    IS_DENIED("ann", "robot anonymous", "reserved");
}

static void test_leads__take_no_name_that_deny_rules_wait_for(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    add_directory(fixture);
    command_external_put(&command, &id, text_of("node/1"),
                         &(struct external_identity){.provider = text_of("corp"),
                                                     .id = text_of("1"),
                                                     .user = text_of("zoe")});
    assert_int_equal(fixture_apply(fixture, &command), OK);
    team_prepare(fixture, "user zoe !pull:**;delete user zoe");
    IS_DENIED("ann", "robot zoe", "reserved");
}

static void test_leads__use_what_other_groups_lend(void **state)
{
    DOES("ann", "group devs;robot ci");
    team_prepare(*state, "group base pull:base/** ci+group:devs;user ben !pull:base/secret");
    DOES("ann", "group devs - dave");
    DOES("ann", "rotate ci");
    IS_DENIED("ben", "group devs - dave+eve", "refuses you");
    IS_DENIED("ben", "rotate ci", "refuses you");
    DOES("ann", "delete group devs");
    DOES("ann", "delete robot ci");
}

static void test_leads__decide_no_power_through_nested_groups(void **state)
{
    static const char *const grants[] = {"admin:" WEB, "approve:" WEB, "!pull:prod/**"};

    DOES("ann", "group devs - dave;group all - group:devs;robot ci");
    for (size_t i = 0; i < 3; i++) {
        team_prepare(*state, "group outer %s ci+group:all", grants[i]);
        IS_DENIED("ann", "group devs - dave+eve", "is in a group");
        IS_DENIED("ann", "group devs", "is in a group");
        IS_DENIED("ann", "delete group devs", "is in a group");
        IS_DENIED("ann", "group first;delete group all", "is in a group");
        DOES("ann", "group devs pull:" WEB " dave");
        expect(state, "ann", "rotate ci", i < 2 ? ERROR_DENIED : OK, "");
        expect(state, "ann", "delete robot ci", i < 2 ? ERROR_DENIED : OK, "");
    }
    team_prepare(*state, "delete group outer;group voters - group:all;pipeline qa group:voters");
    IS_DENIED("ann", "group devs - dave+eve", "pipeline of somebody else");
}

static void test_leads__give_themselves_no_vote(void **state)
{
    DOES("ann", "group voters - sam");
    team_prepare(*state, "user ann2 - ann;pipeline web group:voters");
    VOTES("sam", true, OK);
    IS_DENIED("ann", "group voters - ann+sam", "own account");
    IS_DENIED("ann", "group voters - ann2+sam", "own account");
    IS_DENIED("ann", "group voters - group:web-leads+sam", "or a group");
    IS_DENIED("ann", "group voters - ann;pipeline web sam;group voters - sam", "change 0: ");
    DOES("ben", "group voters - ann");
    DOES("ann", "group voters - ann+dave");
}

/* --- owners ----------------------------------------------------------------------------------- */

static bool has_valid_key(struct catalog_fixture *fixture, const char *robot)
{
    struct robot_key keys[ROBOT_KEYS_MAX];
    struct catalog_txn txn;
    bool is_valid;

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(catalog_robot_keys(&txn, text_of(robot), keys), 1);
    is_valid = keys[0].ends_ms > fixture->time_ms + HOUR_MS;
    catalog_read_end(&txn);
    return is_valid;
}

static void test_owners__change_alone_and_are_audited(void **state)
{
    struct catalog_fixture *fixture = *state;
    size_t revisions = audited_count(fixture, "policy.changed");
    size_t added = audited_count(fixture, "owner.added");
    struct catalog_txn txn;

    team_prepare(fixture, "own pipeline web @" PAY);
    assert_owner(state, OWNED_PIPELINE, "web", PAY);
    catalog_read(fixture->catalog, &txn);
    assert_int_equal(catalog_settings_index(&txn), fixture->index);
    catalog_read_end(&txn);
    DOES("root", "pipeline web group:security @");
    assert_owner(state, OWNED_PIPELINE, "web", "");
    team_prepare(fixture, "group pay-devs;own group missing @" WEB);
    assert_owner(state, OWNED_GROUP, "pay-devs", PAY);
    assert_owner(state, OWNED_GROUP, "missing", "");
    assert_int_equal(audited_count(fixture, "policy.changed"), revisions);
    assert_int_equal(audited_count(fixture, "owner.added"), added);
    assert_int_equal(audited_count(fixture, "owner.changed"), 1);
    assert_int_equal(audited_count(fixture, "owner.removed"), 1);
    expect(state, "root", "own group pay-devs @Pay/", ERROR_INVALID, "pattern");
    expect(state, "root", "exception e prod/pay/a @pay/", ERROR_INVALID, "pattern");
    expect(state, "root", "group anonymous - - @" WEB, ERROR_INVALID, "cannot have an owner");
}

static void test_owners__go_with_their_settings(void **state)
{
    team_prepare(*state, "delete user pay-ci");
    assert_owner(state, OWNED_ROBOT, "pay-ci", "");
    PROPOSES("root", "delete pipeline web");
    VOTES("sam", true, OK);
    assert_owner(state, OWNED_PIPELINE, "web", "");
}

static void test_owners__take_the_keys_of_a_robot_along(void **state)
{
    team_prepare(*state, "robot deployer;own robot pay-ci @" PAY);
    team_prepare(*state, "own robot deployer @" WEB);
    assert_true(has_valid_key(*state, "deployer") && has_valid_key(*state, "pay-ci"));
    team_prepare(*state, "own robot deployer @" PAY ";own robot pay-ci @");
    assert_false(has_valid_key(*state, "deployer") || has_valid_key(*state, "pay-ci"));
}

static void test_owners__keep_other_teams_out_of_a_pipeline(void **state)
{
    IS_DENIED("root", "pipeline qa group:pay-devs", "another owner");
    IS_DENIED("root", "pipeline qa sam " REPORTER("pay-ci") " @" WEB, "another owner");
    IS_DENIED("root", "pipeline web group:pay-devs", "another owner");
    IS_DENIED("ann", "pipeline web sam " REPORTER("pay-ci"), "another owner");
    IS_DENIED("ann", "group inner - group:pay-devs", "you may not read");
    DOES("root", "group inner - group:pay-devs @" WEB);
    DOES("ann", "group outer - group:inner");
    IS_DENIED("ann", "pipeline web group:outer", "contains such a group");
    IS_DENIED("root", "own group security @" PAY, "another owner");
    DOES("root", "pipeline qa group:pay-devs " REPORTER("pay-ci") " @" PAY);
    IS_DENIED("root", "own pipeline qa @", "another owner");
    IS_DENIED("root", "own robot pay-ci @" WEB, "another owner");
    DOES("root", "own pipeline qa @" WEB ";own robot pay-ci @" WEB ";own group pay-devs @");
    PROPOSES("ann", "pipeline web group:pay-devs");
    team_prepare(*state, "own pipeline qa @;own robot pay-ci @;pipeline qa group:pay-devs");
    team_prepare(*state, "own pipeline qa @" PAY ";own group pay-devs @" PAY);
    VOTES("sam", true, ERROR_DENIED);
}

static void test_owners__need_the_newest_level(void **)
{
    struct catalog_fixture fixture;

    shop_open_at(&fixture, LEVEL_11);
    shop_user(&fixture, "root", "**", ACTION_ADMIN);
    assert_int_equal(team_apply(&fixture, "root", "group g - - @" WEB), ERROR_INVALID);
    assert_int_equal(team_apply(&fixture, "alice", "group g"), ERROR_INVALID);
    team_prepare(&fixture, "user ann admin:" WEB ";pipeline qa group:voters");
    shop_announce(&fixture, 1, LEVEL_12);
    shop_announce(&fixture, 2, LEVEL_12);
    assert_int_equal(team_apply(&fixture, "ann", "group g"), OK);
    assert_int_equal(team_apply(&fixture, "ann", "group voters"), ERROR_DENIED);
    fixture_end(&fixture);
}

static void inspect_nothing(struct catalog_txn *, json_t *)
{
}

static void test_owners__show_in_a_dry_run(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct buffer command, result = fixture_command();
    json_t *difference, *change;
    size_t i;

    DOES("ann", "robot ci");
    DOES("pat", "group pay-devs - ci");
    command = team_command(fixture, "ann", "delete robot ci;group devs");
    difference = catalog_try(fixture->catalog, buffer_view(&command), fixture->time_ms + 1,
                             inspect_nothing, &result);
    json_array_foreach(json_object_get(difference, "changes"), i, change)
    {
        const char *name = json_member_string(change, "name");
        const json_t *side = json_object_get(change, strcmp(name, "ci") == 0 ? "before" : "after");
        bool is_own = strcmp(name, "pay-devs") != 0;

        assert_int_equal(json_is_true(json_object_get(change, "is_own")), is_own);
        assert_true(bytes_equal_string(json_member_bytes(side, "owner"), is_own ? WEB : ""));
    }
    assert_int_equal(i, 3);
    assert_owner(state, OWNED_GROUP, "devs", "");
    json_decref(difference);
    buffer_release(&command);
    buffer_release(&result);
}

/* --- votes ------------------------------------------------------------------------------------ */

static void test_votes__bring_the_owner_with_the_setting(void **state)
{
    PROPOSES("ann", "exception e prod/web/a");
    assert_owner(state, OWNED_EXCEPTION, "e", "");
    VOTES("sam", false, OK);
    assert_owner(state, OWNED_EXCEPTION, "e", "");
    PROPOSES("ann", "exception e prod/web/*");
    VOTES("sam", true, OK);
    assert_owner(state, OWNED_EXCEPTION, "e", WEB);
    DOES("ben", "exception e prod/web/a 5");
    PROPOSES("ben", "exception e prod/web/a 6");
    DOES("ben", "delete exception e");
    assert_owner(state, OWNED_EXCEPTION, "e", "");
    VOTES("sam", true, ERROR_NOT_FOUND);

    PROPOSES("root", "retention r prod/web/** prod @" WEB);
    VOTES("sam", true, OK);
    assert_owner(state, OWNED_RETENTION, "r", WEB);
    PROPOSES("ann", "retention r dev/web/**");
    PROPOSES("ann", "delete retention r");
    VOTES("sam", true, OK);
    assert_owner(state, OWNED_RETENTION, "r", "");
    PROPOSES("ann", "retention r " WEB " all");
    VOTES("sam", true, OK);
    assert_owner(state, OWNED_RETENTION, "r", WEB);
}

static void test_votes__need_a_pipeline_of_the_team_with_voters(void **state)
{
    static const char *const changes[] = {"exception e prod/web/a", "retention r */web/** prod",
                                          "retention r */web/** all",
                                          "pipeline web - 'supersede':'fail'"};

    IS_DENIED("ann", "exception e prod/web/**", "within one stage");
    IS_DENIED("ann", "exception e later/web/a", "within one stage");
    IS_DENIED("ann", "retention r later/web/** prod", "in a stage prod");
    team_prepare(*state, "own pipeline web @");
    for (size_t i = 0; i < 4; i++) {
        IS_DENIED("ann", changes[i], i < 3 ? "does not have the same owner" : "has no owner");
    }
    PROPOSES("root", "pipeline web - @" WEB);
    VOTES("sam", true, OK);
    for (size_t i = 0; i < 4; i++) {
        IS_DENIED("ann", changes[i], "no vote");
    }
    DOES("ann", "pipeline web");
    DOES("ann", "retention r " WEB);
}

static void test_votes__can_be_left_to_the_leads(void **state)
{
    PROPOSES("ann", "pipeline web group:web-leads");
    VOTES("ann", true, ERROR_NOT_ELIGIBLE);
    VOTES("sam", true, OK);
    (void)fixture_image(*state, "lab/web/a", "one", "1");
    DOES("ann", "exception e prod/web/a");
    assert_owner(state, OWNED_EXCEPTION, "e", WEB);
    DOES("ann", "pipeline web group:web-leads 'receipts':'log/web/prod','auto':'newest'},"
                "{'name':'lab','repos':'lab/web/*','write':'open'");
}

static void test_votes__cannot_widen_a_pipeline(void **state)
{
    IS_DENIED("ann", "pipeline new sam @" WEB, "does not exist");
    IS_DENIED("ann", "pipeline web sam 'receipts':'log/pay/prod'", "not within");
    IS_DENIED("ann", "pipeline web sam " SOAK "},{'name':'x','repos':'x/*','write':'open'",
              "not within");
    IS_DENIED("ann", "pipeline web sam " SOAK "},{'name':'x','repos':'x/web/*','write':'remote'",
              "remote");
    IS_DENIED("ann", "pipeline web sam - 'keys':{'k':{'scanner':'trivy'}}", "scanner");
    IS_DENIED("ann", "pipeline web sam 'gates':[" HOOK("a", "ours") "]", "webhook");
    PROPOSES("root", "pipeline web sam 'gates':[" HOOK("a", "ours") "]");
    VOTES("sam", true, OK);
    IS_DENIED("ann", "pipeline web sam 'gates':[" HOOK("b", "ours") "]", "webhook");
    IS_DENIED("ann",
              "pipeline web sam 'gates':[{'id':'any','type':'any','gates':[{'id':'old','type':"
              "'soak','min':'1h'}," HOOK("a", "theirs") "]}]",
              "webhook");
    PROPOSES("ann", "pipeline web dave 'gates':[" HOOK("a", "ours") "]");
    PROPOSES("root", "pipeline web sam 'receipts':'log/all'");
    VOTES("sam", true, OK);
    IS_DENIED("ann", "pipeline web sam", "log/all is not within");
    team_prepare(*state, "own pipeline web @prod/web/**");
    IS_DENIED("ann", "pipeline web sam", "dev/web/* is not within");
}

static void test_votes__of_others_are_not_replaced(void **state)
{
    PROPOSES("ann", "exception e prod/web/a");
    VOTES("sam", true, OK);
    PROPOSES("root", "exception e prod/web/a 20");
    PROPOSES("root", "pipeline web dave");
    PROPOSES("pat", "exception f prod/pay/a");
    PROPOSES("pat", "retention r prod/pay/a prod");
    expect(state, "ann", "exception e prod/web/a 30", ERROR_CONFLICT, "somebody else");
    expect(state, "ann", "exception e prod/web/a 2", ERROR_CONFLICT, "somebody else");
    expect(state, "ann", "delete exception e", ERROR_CONFLICT, "somebody else");
    expect(state, "ann", "exception f prod/web/a", ERROR_CONFLICT, "somebody else");
    expect(state, "ann", "retention r dev/web/a", ERROR_CONFLICT, "somebody else");
    expect(state, "ann", "pipeline web eve", ERROR_CONFLICT, "somebody else");
    PROPOSES("ann", "exception e prod/web/a 20");
    PROPOSES("ann", "pipeline web dave");
    PROPOSES("root", "exception f prod/web/a");
}

static void test_votes__lapse_with_the_lead_or_the_owner(void **state)
{
    static const char *const changes[] = {"pipeline web group:security " SOAK,
                                          "exception e prod/web/a 20"};

    PROPOSES("ann", "exception e prod/web/a");
    VOTES("sam", true, OK);
    for (size_t i = 0; i < 2; i++) {
        PROPOSES("ann", changes[i]);
        team_prepare(*state, "group web-leads admin:" WEB " ben");
        VOTES("sam", true, ERROR_CONFLICT);
        PROPOSES("ben", changes[i]);
        team_prepare(*state, "own pipeline web @" PAY);
        VOTES("sam", true, i == 0 ? ERROR_CONFLICT : ERROR_DENIED);
        team_prepare(*state, "own pipeline web @" WEB ";own exception e @");
        VOTES("sam", true, i == 0 ? OK : ERROR_CONFLICT);
        team_prepare(*state, "group web-leads admin:" WEB " ann+ben;own exception e @" WEB);
    }
}

/* --- shares and limits ------------------------------------------------------------------------ */

/* Apply the line n times, with a number from 0 in place of each '#'. */
static void repeat(void **state, const char *actor, unsigned n, const char *line)
{
    for (unsigned i = 0; i < n; i++) {
        struct buffer text;

        buffer_init(&text, 1024);
        for (const char *c = line; *c != '\0'; c++) {
            if (*c == '#') {
                buffer_print(&text, "%u", i);
            } else {
                buffer_append_byte(&text, (uint8_t)*c);
            }
        }
        buffer_append_byte(&text, 0);
        expect(state, actor, (const char *)text.data, OK, "");
        buffer_release(&text);
    }
}

static void test_shares__bind_the_leads_of_one_team(void **state)
{
    repeat(state, "ann", TEAM_WEBHOOKS_MAX, "webhook w# dev/web/# @dev/web/#");
    IS_DENIED("ben", "webhook more " WEB, "the team " WEB " has 10 webhooks");
    IS_DENIED("ben", "webhook more dev/web/x @dev/web/x", "delete one, or ask an administrator");
    DOES("pat", "webhook pay-more " PAY);
    DOES("ben", "delete webhook w0;webhook more " WEB);
    DOES("root", "webhook gift " WEB " @" WEB);
    DOES("ben", "webhook gift dev/web/a");
    DOES("ben", "delete webhook gift");

    repeat(state, "ann", TEAM_RETENTION_RULES_MAX - 1, "retention r# dev/web/#");
    IS_DENIED("ann", "retention a dev/web/a;retention b dev/web/b", "20 retention rules");
    DOES("ann", "retention a dev/web/a");
}

static void test_shares__follow_the_narrowest_grant(void **state)
{
    team_prepare(*state, "user joe admin:dev/**+admin:dev/web/**+admin:dev/toy/**");
    repeat(state, "joe", TEAM_WEBHOOKS_MAX, "webhook w# dev/web/a @dev/web/**");
    DOES("joe", "webhook toy dev/toy/a @dev/toy/**");
    IS_DENIED("joe", "webhook more dev/web/a @dev/web/a", "the team dev/web/** has 10");
    IS_DENIED("joe", "webhook more dev/new/a @dev/new/**", "the team dev/** has 11");
    IS_DENIED("ann", "webhook more " WEB, "the team " WEB " has 10");
    team_prepare(*state, "user boss admin:**");
    team_prepare(*state, "key boss admin:" WEB "+admin:" PAY);
    IS_DENIED("boss@key", "webhook more dev/web/x @dev/web/x", "the team " WEB " has 10");
    DOES("boss@key", "webhook more " PAY);
}

static void test_shares__hold_for_changes_that_wait(void **state)
{
    repeat(state, "ann", TEAM_PENDING_CHANGES_MAX, "exception e# prod/web/a");
    IS_DENIED("ben", "exception more prod/web/a", "caisson pipeline show web --pending");
    PROPOSES("ann", "exception e0 prod/web/b");
    PROPOSES("pat", "exception pay prod/pay/a");
    VOTES("sam", true, OK);
    PROPOSES("ben", "exception more prod/web/a");
    for (unsigned i = 1; i < TEAM_EXCEPTIONS_MAX; i++) {
        VOTES("sam", true, OK);
    }
    VOTES("sam", true, ERROR_DENIED);
    IS_DENIED("ben", "exception other prod/web/a", "delete expired ones");
    DOES("ben", "delete exception e0");
    VOTES("sam", true, OK);
}

static void test_shares__leave_room_in_the_groups_of_others(void **state)
{
    repeat(state, "ann", TEAM_GROUPS_OF_MAX, "group g# - pat");
    IS_DENIED("ann", "group more - pat", "put pat in up to 16 groups of the team " WEB);
    DOES("pat", "group pay-devs - pat");
    DOES("root", "group more - pat @" WEB);
    DOES("ann", "group more - dave+pat");

    repeat(state, "ann", TEAM_GROUPS_NESTED_MAX, "group inner#;group outer# - group:inner#");
    IS_DENIED("ann", "group last - group:g0", "add users directly");
    DOES("ann", "group outer0 - dave+group:inner0");
    DOES("pat", "group pay-all - group:pay-devs");
}

static void test_limits__rise_with_the_newest_level(void **)
{
    struct catalog_fixture fixture;
    void *shop = &fixture, **state = &shop;

    shop_open_at(&fixture, LEVEL_11);
    shop_user(&fixture, "root", "**", ACTION_ADMIN);
    repeat(state, "root", WEBHOOKS_11_MAX, "webhook n# dev/#");
    repeat(state, "root", RETENTION_RULES_11_MAX, "retention n# dev/#");
    IS_DENIED("root", "webhook more dev/a", "at most 50 webhooks");
    IS_DENIED("root", "retention more dev/a", "limit of 100 retention rules");
    shop_announce(&fixture, 1, LEVEL_12);
    shop_announce(&fixture, 2, LEVEL_12);
    repeat(state, "root", WEBHOOKS_MAX, "webhook n# dev/#");
    repeat(state, "root", RETENTION_RULES_MAX, "retention n# dev/#");
    IS_DENIED("root", "webhook more dev/a", "at most 500 webhooks");
    IS_DENIED("root", "retention more dev/a", "limit of 500 retention rules");
    fixture_end(&fixture);
}

#define TEAM_TEST(test) cmocka_unit_test_setup_teardown(test, teams_setup, shop_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEAM_TEST(test_leads__manage_the_settings_of_their_team),
        TEAM_TEST(test_leads__change_nothing_of_others),
        TEAM_TEST(test_leads__stay_within_the_owner),
        TEAM_TEST(test_leads__cannot_touch_what_an_administrator_has_widened),
        TEAM_TEST(test_leads__are_limited_by_deny_rules_and_keys),
        TEAM_TEST(test_leads__get_the_one_owner_that_fits),
        TEAM_TEST(test_leads__take_no_name_that_others_trust),
        TEAM_TEST(test_leads__take_no_name_that_deny_rules_wait_for),
        TEAM_TEST(test_leads__use_what_other_groups_lend),
        TEAM_TEST(test_leads__decide_no_power_through_nested_groups),
        TEAM_TEST(test_leads__give_themselves_no_vote),
        TEAM_TEST(test_owners__change_alone_and_are_audited),
        TEAM_TEST(test_owners__go_with_their_settings),
        TEAM_TEST(test_owners__take_the_keys_of_a_robot_along),
        TEAM_TEST(test_owners__keep_other_teams_out_of_a_pipeline),
        cmocka_unit_test(test_owners__need_the_newest_level),
        TEAM_TEST(test_owners__show_in_a_dry_run),
        TEAM_TEST(test_votes__bring_the_owner_with_the_setting),
        TEAM_TEST(test_votes__need_a_pipeline_of_the_team_with_voters),
        TEAM_TEST(test_votes__can_be_left_to_the_leads),
        TEAM_TEST(test_votes__cannot_widen_a_pipeline),
        TEAM_TEST(test_votes__of_others_are_not_replaced),
        TEAM_TEST(test_votes__lapse_with_the_lead_or_the_owner),
        TEAM_TEST(test_shares__bind_the_leads_of_one_team),
        TEAM_TEST(test_shares__follow_the_narrowest_grant),
        TEAM_TEST(test_shares__hold_for_changes_that_wait),
        TEAM_TEST(test_shares__leave_room_in_the_groups_of_others),
        TEAM_TEST(test_limits__rise_with_the_newest_level),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
