/* What `caisson config diff` finds, and that it goes away when it is applied. */

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "node/api/config/config_plan.h"
#include "node/api/config/config_rights.h"
#include "store/catalog/access/external_identities.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/providers.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/config/bundle.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"
#include "tests/lib/catalog_fixture.h"

#include <jansson.h>
#include <string.h>

static void begin(struct catalog_fixture *fixture)
{
    const struct user_record admin = {.name = text_of("admin"), .bindings = text_of("\x90")};

    fixture_init(fixture);
    fixture_set_level(fixture, LEVEL_6);
    assert_int_equal(fixture_put_user(fixture, &admin), OK);
}

static json_t *export_all(struct catalog_fixture *fixture, uint64_t *seen)
{
    struct catalog_txn txn;
    struct config_rights rights;
    json_t *all;

    catalog_read(fixture->catalog, &txn);
    *seen = catalog_settings_index(&txn);
    config_rights_open(&rights, NULL, &txn);
    all = config_export(&rights);
    config_rights_close(&rights);
    catalog_read_end(&txn);
    return all;
}

static enum error make_plan(struct catalog_fixture *fixture, const json_t *settings, bool prune,
                            struct config_plan *plan, struct reason *why)
{
    struct catalog_txn txn;
    struct config_rights rights;
    enum error error;

    catalog_read(fixture->catalog, &txn);
    config_rights_open(&rights, NULL, &txn);
    error = config_plan_make(&rights, &(struct config_request){text_of("admin"), settings, prune},
                             plan, why);
    config_rights_close(&rights);
    catalog_read_end(&txn);
    return error;
}

static enum error plan_of(struct catalog_fixture *fixture, const char *wanted, bool prune,
                          struct config_plan *plan, struct reason *why)
{
    json_t *settings = json_loads(wanted, 0, NULL);
    enum error error;

    assert_non_null(settings);
    why->text[0] = '\0';
    error = make_plan(fixture, settings, prune, plan, why);
    json_decref(settings);
    return error;
}

/* Plan, compare with "add users ann, change quotas dev/ **", and apply. */
static void check_plan(struct catalog_fixture *fixture, const char *wanted, bool prune,
                       const char *expected)
{
    static const char *const actions[] = {
        [CONFIG_ADD] = "add", [CONFIG_CHANGE] = "change", [CONFIG_REMOVE] = "remove"};
    struct bytes commands[16];
    struct config_plan plan;
    struct buffer text, command = fixture_command();
    struct command_id id = fixture_id(fixture);
    struct reason why;

    buffer_init(&text, 4096);
    if (plan_of(fixture, wanted, prune, &plan, &why) != OK) {
        fail_msg("%s", why.text);
    }
    assert_true(plan.n <= 16);
    for (size_t i = 0; i < plan.n; i++) {
        const struct config_step *step = &plan.steps[i];
        struct reason name;

        config_plan_step_name(step, &name);
        buffer_print(&text, "%s%s %s", i > 0 ? ", " : "", actions[step->action], name.text);
        commands[i] = buffer_view(&step->command);
    }
    assert_string_equal(buffer_string(&text), expected);
    if (plan.n > 0) {
        command_bundle(&command, &id, text_of("admin"), plan.seen, commands, plan.n);
        if (fixture_apply(fixture, &command) != OK) {
            fail_msg("%s", fixture->result.why.text);
        }
    } else {
        buffer_release(&command);
    }
    config_plan_release(&plan);
    buffer_release(&text);
}

static void test_config_plan__what_is_there_is_no_difference(void **)
{
    struct catalog_fixture fixture;
    struct config_plan plan;
    struct reason why = {""};
    uint64_t seen;
    json_t *all;

    begin(&fixture);
    check_plan(
        &fixture,
        "{\"quotas\": [{\"repositories\": \"dev/**\", \"max_tags\": 9}], \"copies\": "
        "[{\"copies\": 2, \"write_quorum\": 1}], \"untagged\": [{\"kept\": \"90061s\"}]}",
        false,
        "change the number of copies of the cluster, add the quota dev/**, change the time for "
        "untagged images of the cluster");
    all = export_all(&fixture, &seen);
    assert_int_equal(make_plan(&fixture, all, true, &plan, &why), OK);
    assert_int_equal(plan.n, 0);
    assert_int_equal(plan.seen, seen);
    config_plan_release(&plan);
    json_decref(all);
    fixture_end(&fixture);
}

/* The size of a cache is a quota, which belongs to it alone; a mirror needs its remote. */
static void test_config_plan__what_comes_and_goes_by_itself(void **)
{
    static const char wanted[] =
        "{\"quotas\": [], \"caches\": [{\"repositories\": \"cache/**\", \"max_bytes\": 1000000}], "
        "\"remotes\": [{\"name\": \"hub\", \"upstream\": \"http://127.0.0.1:9\", \"serves\": []}], "
        "\"mirrors\": "
        "[{\"name\": \"nightly\", \"remote\": \"hub\", \"repositories\": [\"acme/app\"]}], "
        "\"retention\": [{\"retention\": \"builds\", \"repositories\": [\"dev/**\"], \"keep\": "
        "{\"newest\": 5, \"within\": \"90061s\"}}]}";
    struct catalog_fixture fixture;
    struct config_plan plan;
    struct reason why = {""};
    uint64_t seen;
    json_t *all;

    begin(&fixture);
    check_plan(&fixture, wanted, false,
               "add the remote hub, add the cache cache/**, add the mirror nightly, add the "
               "retention rule builds");
    all = export_all(&fixture, &seen);
    assert_int_equal(json_array_size(json_object_get(all, "quotas")), 0);
    assert_int_equal(make_plan(&fixture, all, true, &plan, &why), OK);
    assert_int_equal(plan.n, 0);
    config_plan_release(&plan);
    json_decref(all);
    check_plan(
        &fixture,
        "{\"quotas\": [], \"caches\": [], \"remotes\": [], \"mirrors\": [], \"retention\": []}",
        true,
        "remove the retention rule builds, remove the mirror nightly, remove the cache "
        "cache/**, remove the remote hub");
    fixture_end(&fixture);
}

/* "nginx" is "library/nginx" there, as the files say which registry it is. */
static void test_config_plan__a_short_name_of_a_new_remote(void **)
{
    static const char wanted[] =
        "{\"remotes\": [{\"name\": \"hub\", \"preset\": \"docker-hub\", \"serves\": []}], "
        "\"mirrors\": "
        "[{\"name\": \"nightly\", \"remote\": \"hub\", \"repositories\": [\"nginx\"]}]}";
    struct catalog_fixture fixture;

    begin(&fixture);
    check_plan(&fixture, wanted, false, "add the remote hub, add the mirror nightly");
    check_plan(&fixture, wanted, false, "");
    fixture_end(&fixture);
}

/* Both say how much there may be. */
static void test_config_plan__a_cache_with_a_quota_has_one_size(void **)
{
    static const char both[] =
        "{\"quotas\": [{\"repositories\": \"cache/**\", \"max_tags\": 9}], \"caches\": "
        "[{\"repositories\": \"cache/**\", \"max_bytes\": 1000000}]}";
    static const char different[] =
        "{\"quotas\": [{\"repositories\": \"cache/**\", \"max_bytes\": 2000000}], \"caches\": "
        "[{\"repositories\": \"cache/**\", \"max_bytes\": 1000000}]}";
    struct catalog_fixture fixture;
    struct config_plan plan;
    struct reason why;

    begin(&fixture);
    check_plan(&fixture, both, false, "add the quota cache/**, add the cache cache/**");
    check_plan(&fixture, both, true, "");
    assert_int_equal(plan_of(&fixture, different, false, &plan, &why), ERROR_INVALID);
    assert_non_null(strstr(why.text, "one limit"));
    config_plan_release(&plan);
    fixture_end(&fixture);
}

/* Otherwise the directory's ann would be a stranger to the user ann, who has no password. */
static void test_config_plan__people_of_a_directory_keep_their_login(void **)
{
    static const char wanted[] = "{\"users\": [{\"name\": \"ann\", \"bindings\": "
                                 "[{\"repositories\": \"dev/**\", \"actions\": "
                                 "[\"pull\"]}]}], \"links\": [{\"link\": \"corp:ann\"}]}";
    const struct identity_provider corp = {.name = text_of("corp"),
                                           .kind = PROVIDER_DIRECTORY,
                                           .settings = text_of("{}"),
                                           .secret = text_of("s")};
    const struct external_identity ann = {
        .user = text_of("ann"), .provider = corp.name, .id = text_of("id of ann")};
    struct catalog_fixture fixture;
    struct buffer command = fixture_command();
    struct command_id id;

    begin(&fixture);
    id = fixture_id(&fixture);
    command_provider_put(&command, &id, text_of("admin"), &corp);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    check_plan(&fixture, wanted, false, "add the user ann, add the link corp:ann");
    command = fixture_command();
    id = fixture_id(&fixture);
    command_external_put(&command, &id, text_of("node/1"), &ann);
    assert_int_equal(fixture_apply(&fixture, &command), OK); /* She logs in. */
    check_plan(&fixture, wanted, false, "");
    fixture_end(&fixture);
}

static void test_config_plan__keys_of_jobs_end_to_the_second(void **)
{
    static const char wanted[] = "{\"trust\": [{\"name\": \"web\", \"issuer\": \"ci\", \"claims\": "
                                 "{\"repository_id\": \"1\"}, \"expires\": \"90s\"}]}";
    const struct identity_provider ci = {.name = text_of("ci"),
                                         .kind = PROVIDER_ISSUER,
                                         .settings = text_of("{\"url\": \"https://ci.example\"}")};
    struct catalog_fixture fixture;
    struct buffer command = fixture_command();
    struct command_id id;

    begin(&fixture);
    id = fixture_id(&fixture);
    command_provider_put(&command, &id, text_of("admin"), &ci);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    check_plan(&fixture, wanted, false, "add the trust rule web");
    check_plan(&fixture, wanted, false, "");
    fixture_end(&fixture);
}

static void test_config_plan__inner_groups_come_first(void **)
{
    static const char wanted[] =
        "{\"groups\": [{\"name\": \"a\", \"members\": [\"group:b\", \"ann\"]}, {\"name\": \"b\", "
        "\"members\": [\"group:c\"]}, {\"name\": \"c\"}], \"users\": [{\"name\": \"ann\"}]}";
    struct catalog_fixture fixture;
    struct group_record group;
    struct catalog_txn txn;

    begin(&fixture);
    check_plan(&fixture, wanted, false,
               "add the user ann, add the group c, add the group b, add the group a");
    check_plan(&fixture, wanted, false, "");
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(catalog_group(&txn, text_of("a"), &group), OK);
    catalog_read_end(&txn);
    fixture_end(&fixture);
}

static void test_config_plan__removes_only_what_its_kinds_lack(void **)
{
    struct catalog_fixture fixture;
    struct config_plan plan;
    struct reason why;

    begin(&fixture);
    check_plan(&fixture,
               "{\"users\": [{\"name\": \"ann\"}], \"groups\": [{\"name\": \"web\", \"members\": "
               "[\"ann\"]}]}",
               false, "add the user ann, add the group web");
    check_plan(&fixture, "{\"groups\": []}", false, "");
    check_plan(&fixture, "{\"groups\": []}", true, "remove the group web");
    check_plan(&fixture, "{\"users\": [{\"name\": \"admin\"}]}", true, "remove the user ann");
    assert_int_equal(plan_of(&fixture, "{\"users\": []}", true, &plan, &why), ERROR_CONFLICT);
    assert_non_null(strstr(why.text, "your own account"));
    config_plan_release(&plan);
    fixture_end(&fixture);
}

static void test_config_plan__nobody_takes_the_own_right_to_administer(void **)
{
    static const char right[] = "{\"users\": [{\"name\": \"admin\", \"bindings\": "
                                "[{\"repositories\": \"**\", \"actions\": [\"admin\"]}]}]}";
    struct catalog_fixture fixture;
    struct config_plan plan;
    struct reason why;

    begin(&fixture);
    check_plan(&fixture, right, false, "change the user admin");
    check_plan(&fixture, right, false, "");
    assert_int_equal(plan_of(&fixture, "{\"users\": [{\"name\": \"admin\"}]}", false, &plan, &why),
                     ERROR_CONFLICT);
    assert_non_null(strstr(why.text, "your admin permission"));
    config_plan_release(&plan);
    fixture_end(&fixture);
}

#define HEX_16 "0123456789abcdef"

static void test_config_plan__keys_of_other_clusters(void **)
{
    static const char wanted[] =
        "{\"signing-keys\": [{\"name\": \"hq\", \"key\": \"" HEX_16 HEX_16 HEX_16 HEX_16 "\"}]}";
    struct catalog_fixture fixture;

    begin(&fixture);
    check_plan(&fixture, wanted, false, "add the signing key hq");
    check_plan(&fixture, wanted, true, "");
    check_plan(&fixture, "{\"signing-keys\": []}", true, "remove the signing key hq");
    check_plan(&fixture, "{\"signing-keys\": []}", true, "");
    fixture_end(&fixture);
}

static void test_config_plan__names_what_is_wrong(void **)
{
    static const struct {
        const char *wanted, *text;
    } cases[] = {
        {"{\"group\": []}", "did you mean groups?"},
        {"{\"groups\": [{\"name\": \"web\", \"member\": []}]}", "the group web: "},
        {"{\"users\": [{\"name\": \"ann\"}, {\"name\": \"ann\"}]}", "ann appears twice"},
        {"{\"users\": [{\"name\": 7}]}", "users, entry 1"},
        {"{\"untagged\": [{}]}", "30d"},
        {"{\"leases\": [{\"lease\": \"1s\"}]}", "a push that pauses"},
        {"{\"quotas\": [{\"repositories\": \"a\", \"max_bytes\": 500}]}", "no image fits"},
        {"{\"signing-keys\": [{\"name\": \"hq\", \"key\": \"12\"}]}", "64 hex digits"},
    };
    struct catalog_fixture fixture;
    struct config_plan plan;
    struct reason why;

    begin(&fixture);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        assert_int_equal(plan_of(&fixture, cases[i].wanted, false, &plan, &why), ERROR_INVALID);
        if (strstr(why.text, cases[i].text) == NULL) {
            fail_msg("%s: %s", cases[i].wanted, why.text);
        }
        config_plan_release(&plan);
    }
    fixture_end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_config_plan__what_is_there_is_no_difference),
        cmocka_unit_test(test_config_plan__what_comes_and_goes_by_itself),
        cmocka_unit_test(test_config_plan__a_short_name_of_a_new_remote),
        cmocka_unit_test(test_config_plan__a_cache_with_a_quota_has_one_size),
        cmocka_unit_test(test_config_plan__people_of_a_directory_keep_their_login),
        cmocka_unit_test(test_config_plan__keys_of_jobs_end_to_the_second),
        cmocka_unit_test(test_config_plan__inner_groups_come_first),
        cmocka_unit_test(test_config_plan__removes_only_what_its_kinds_lack),
        cmocka_unit_test(test_config_plan__nobody_takes_the_own_right_to_administer),
        cmocka_unit_test(test_config_plan__keys_of_other_clusters),
        cmocka_unit_test(test_config_plan__names_what_is_wrong),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
