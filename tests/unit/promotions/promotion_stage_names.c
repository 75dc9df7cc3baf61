/* A promotion-only stage owns its names: no virtual repository, remote or alias answers for them.
 */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/policy_change.h"
#include "promotion/releases/environment.h"
#include "store/catalog/config/bundle.h"
#include "store/catalog/config/overlaps.h"
#include "store/catalog/content/renames.h"
#include "store/catalog/name.h"
#include "store/catalog/replay.h"
#include "store/catalog/virtuals/names.h"
#include "tests/lib/promotion_fixture.h"
#include "tests/lib/remote_fixture.h"
#include "tests/lib/virtual_fixture.h"

#define DOCUMENT_WITH(more, repos)                                                                 \
    "{" more "\"stages\":[{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"},"         \
    "{\"name\":\"live\",\"repos\":\"" repos "\",\"write\":\"promotion-only\",\"from\":\"dev\"}]}"
#define DOCUMENT(repos) DOCUMENT_WITH("", repos)
#define VOTED(repos)    DOCUMENT_WITH("\"changes\":{\"users\":[\"alice\"],\"min\":1},", repos)

static enum error rename_to(struct catalog_fixture *fixture, const char *from, const char *to)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_repository_rename(&command, &id, text_of("admin"), text_of(from), text_of(to), HOUR_MS,
                              NULL);
    return fixture_apply(fixture, &command);
}

/* Each of these answers for live/web. */
static void add_virtual(struct catalog_fixture *fixture)
{
    assert_int_equal(put_virtual(fixture, "live", "apps", NULL, NULL), OK);
}

static void add_remote(struct catalog_fixture *fixture)
{
    assert_int_equal(put_remote(fixture, "live", HUB_SETTINGS), OK);
}

static void add_alias(struct catalog_fixture *fixture)
{
    (void)fixture_image(fixture, "live/web", "old", "1");
    assert_int_equal(rename_to(fixture, "live/web", "apps/web"), OK);
}

static struct buffer remove_virtual(struct catalog_fixture *fixture)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_virtual_delete(&command, &id, text_of("admin"), text_of("live"));
    return command;
}

static struct buffer remove_remote(struct catalog_fixture *fixture)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_remote_delete(&command, &id, text_of("admin"), text_of("live"));
    return command;
}

static struct buffer remove_alias(struct catalog_fixture *fixture)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_alias_delete(&command, &id, text_of("admin"), text_of("live/web"));
    return command;
}

static const struct kind {
    void (*add)(struct catalog_fixture *fixture);
    struct buffer (*remove)(struct catalog_fixture *fixture);
    const char *remedy;
} kinds[] = {{add_virtual, remove_virtual, "`caisson virtual delete live`"},
             {add_remote, remove_remote, "`caisson remote delete live`"},
             {add_alias, remove_alias, "`caisson alias delete live/web`"}};
constexpr size_t KINDS_N = sizeof kinds / sizeof kinds[0];

static void take_away(struct catalog_fixture *fixture, const struct kind *kind)
{
    struct buffer command = kind->remove(fixture);

    assert_int_equal(fixture_apply(fixture, &command), OK);
}

/* Does anything but a repository of that name answer for it? */
static bool is_answered(struct catalog_fixture *fixture, const char *repository)
{
    struct bytes name = text_of(repository), rest;
    struct virtual_record virtual;
    struct remote_record remote;
    struct catalog_txn txn;
    struct alias alias;
    bool answers;

    catalog_read(fixture->catalog, &txn);
    answers = virtual_of_repository(&txn, name, &virtual, &rest) ||
              catalog_alias(&txn, name, &alias) == OK ||
              (remote_of_repository(&txn, name, &remote) && !remote.is_ending);
    catalog_read_end(&txn);
    return answers;
}

static bool count_visit(void *data, const struct overlap *overlap)
{
    assert_true(bytes_equal_string(overlap->rule.stage, "live"));
    ++*(size_t *)data;
    return true;
}

static size_t n_overlaps(struct catalog_fixture *fixture)
{
    struct catalog_txn txn;
    size_t n = 0;

    catalog_read(fixture->catalog, &txn);
    catalog_overlaps(&txn, count_visit, &n);
    catalog_read_end(&txn);
    return n;
}

static void test_globs__that_reach_under_a_first_component(void **)
{
    static const char *const reach[] = {"live/*",  "live/a/b", "*/prod", "li*/x",  "**",
                                        "**-prod", "l**/x/y",  "live**", "live*/x"};
    static const char *const miss[] = {"live",     "*",        "live*",   "lives/*",
                                       "a/live/*", "*-live/x", "live-**", "x**"};

    for (size_t i = 0; i < sizeof reach / sizeof reach[0]; i++) {
        assert_true(repository_glob_reaches(text_of(reach[i]), text_of("live")));
    }
    for (size_t i = 0; i < sizeof miss / sizeof miss[0]; i++) {
        assert_false(repository_glob_reaches(text_of(miss[i]), text_of("live")));
    }
}

static void test_stage_first__nothing_comes_over_it(void **state)
{
    struct catalog_fixture *fixture = *state;

    assert_int_equal(put_virtual(fixture, "prod", "dev", NULL, "dev"), ERROR_CONFLICT);
    assert_non_null(strstr(fixture->result.why.text, "stage prod of pipeline shop (prod/shop/*)"));
    assert_int_equal(put_remote(fixture, "prod", HUB_SETTINGS), ERROR_CONFLICT);
    (void)fixture_image(fixture, "dev/shop/web", "one", "1");
    assert_int_equal(rename_to(fixture, "dev/shop/web", "prod/shop/web"), ERROR_PROMOTION_ONLY);
    assert_int_equal(shop_create(fixture, "A", "test", "dev/shop/web", "1").status, OK);
    assert_int_equal(shop_commit(fixture, "A").status, OK);
    assert_int_equal(rename_to(fixture, "test/shop/web", "apps/web"), ERROR_PROMOTION_ONLY);
    assert_false(is_answered(fixture, "prod/shop/web"));
    /* As a member, the stage itself answers. */
    assert_int_equal(put_virtual(fixture, "all", "prod,dev", NULL, "dev"), OK);
    assert_true(is_answered(fixture, "all/shop/web"));
}

static void test_stage_last__is_refused_until_the_name_is_free(void **)
{
    for (size_t i = 0; i < KINDS_N; i++) {
        struct catalog_fixture fixture;

        shop_open(&fixture);
        kinds[i].add(&fixture);
        assert_int_equal(shop_pipeline(&fixture, "shop", DOCUMENT("*/web")), ERROR_CONFLICT);
        assert_int_equal(shop_pipeline(&fixture, "shop", DOCUMENT("live/*")), ERROR_CONFLICT);
        assert_non_null(strstr(fixture.result.why.text, kinds[i].remedy));
        assert_true(is_answered(&fixture, "live/web"));
        take_away(&fixture, &kinds[i]);
        assert_int_equal(shop_pipeline(&fixture, "shop", DOCUMENT("live/*")), OK);
        fixture_end(&fixture);
    }
}

static void test_alias__that_has_ended_is_no_obstacle(void **state)
{
    struct catalog_fixture *fixture = *state;

    add_alias(fixture);
    fixture->time_ms += HOUR_MS;
    assert_int_equal(shop_pipeline(fixture, "shop", DOCUMENT("live/*")), OK);
}

static enum error approve(struct catalog_fixture *fixture, const struct digest *revision)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_pipeline_decide(&command, &id, text_of("alice"), text_of("shop"), revision, true);
    return fixture_apply(fixture, &command);
}

static void test_vote__is_judged_when_the_change_comes_into_force(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct policy_result waiting;

    assert_int_equal(shop_pipeline(fixture, "shop", VOTED("prod/*")), OK);
    assert_int_equal(shop_pipeline(fixture, "shop", VOTED("live/*")), OK);
    assert_int_equal(policy_result_read(fixture->result.body, &waiting), OK);
    assert_int_equal(waiting.wanted, 1);
    add_virtual(fixture);
    assert_int_equal(approve(fixture, &waiting.revision), ERROR_CONFLICT);
    /* The stage in force keeps its names while the change waits. */
    assert_int_equal(put_virtual(fixture, "prod", "apps", NULL, NULL), ERROR_CONFLICT);
    take_away(fixture, &kinds[0]);
    assert_int_equal(approve(fixture, &waiting.revision), OK);
}

/* --- bundles ---------------------------------------------------------------------------------- */

static struct buffer pipeline_of(struct catalog_fixture *fixture, const char *document)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_pipeline_put(&command, &id, text_of("admin"), text_of("shop"), text_of(document),
                         &(struct digest){});
    return command;
}

static struct buffer virtual_of(struct catalog_fixture *fixture, const char *name)
{
    const struct virtual_record record = {
        .name = text_of(name), .n_members = 1, .members = {{.name = text_of("apps")}}};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_virtual_put(&command, &id, text_of("admin"), &record);
    return command;
}

/* Releases both commands; first: the place of a in the bundle. */
static enum error apply_both(struct catalog_fixture *fixture, size_t first, struct buffer a,
                             struct buffer b)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    struct catalog_txn txn;
    struct bytes views[2];

    views[first] = buffer_view(&a);
    views[1 - first] = buffer_view(&b);
    catalog_read(fixture->catalog, &txn);
    command_bundle(&command, &id, text_of("admin"), catalog_settings_index(&txn), views, 2);
    catalog_read_end(&txn);
    buffer_release(&a);
    buffer_release(&b);
    return fixture_apply(fixture, &command);
}

static void test_bundle__is_judged_by_its_end(void **)
{
    for (size_t first = 0; first < 2; first++) {
        struct catalog_fixture fixture, *f = &fixture;

        shop_open(f);
        assert_int_equal(
            apply_both(f, first, pipeline_of(f, DOCUMENT("live/*")), virtual_of(f, "live")),
            ERROR_CONFLICT);
        /* The stage leaves a name, and the virtual takes it. */
        assert_int_equal(
            apply_both(f, first, pipeline_of(f, DOCUMENT("other/*")), virtual_of(f, "prod")), OK);
        /* The remote has too much to be gone at once. */
        add_remote(f);
        for (char name[] = "a"; name[0] < 'k'; name[0]++) {
            (void)cache_one(f, "live/web", name, name);
        }
        assert_int_equal(apply_both(f, first, pipeline_of(f, DOCUMENT("live/*")), remove_remote(f)),
                         OK);
        assert_false(is_answered(f, "live/web"));
        fixture_end(f);
    }
}

/* --- overlaps of an earlier level ------------------------------------------------------------- */

static void open_overlapping(struct catalog_fixture *fixture, const struct kind *kind)
{
    shop_open_at(fixture, LEVEL_6);
    kind->add(fixture);
    assert_int_equal(shop_pipeline(fixture, "shop", DOCUMENT("live/*")), OK);
    (void)fixture_image(fixture, "dev/shop/web", "one", "1");
}

static void upgrade(struct catalog_fixture *fixture)
{
    shop_announce(fixture, 1, LEVEL_7);
    shop_announce(fixture, 2, LEVEL_7);
}

static void test_stored__the_stage_wins_and_its_pipeline_can_change(void **)
{
    for (size_t i = 0; i < KINDS_N; i++) {
        struct catalog_fixture fixture;

        open_overlapping(&fixture, &kinds[i]);
        assert_false(is_answered(&fixture, "live/web"));
        upgrade(&fixture);
        assert_false(is_answered(&fixture, "live/web"));
        assert_int_equal(is_answered(&fixture, "live/other/web"), kinds[i].add != add_alias);
        assert_int_equal(n_overlaps(&fixture), 1);
        assert_int_equal(shop_pipeline(&fixture, "shop", DOCUMENT("live/w*")), ERROR_CONFLICT);
        assert_int_equal(shop_pipeline(&fixture, "shop", VOTED("live/*")), OK);
        assert_false(is_answered(&fixture, "live/web"));
        take_away(&fixture, &kinds[i]);
        assert_int_equal(n_overlaps(&fixture), 0);
        assert_int_equal(shop_create(&fixture, "A", "live", "dev/shop/web", "1").status, OK);
        fixture_end(&fixture);
    }
}

static bool name_visit(void *data, struct bytes name, struct bytes repository)
{
    (void)repository;
    buffer_append(data, name);
    return true;
}

static void test_stored__promotions_pass_a_virtual_from_the_new_level_on(void **)
{
    struct catalog_fixture fixture;
    struct virtual_record record;
    struct catalog_txn txn;
    struct buffer names;

    open_overlapping(&fixture, &kinds[0]);
    assert_int_equal(shop_create(&fixture, "A", "live", "dev/shop/web", "1").status, ERROR_INVALID);
    upgrade(&fixture);
    assert_int_equal(shop_create(&fixture, "B", "live", "dev/shop/web", "1").status, OK);
    assert_int_equal(shop_commit(&fixture, "B").status, OK);

    (void)fixture_image(&fixture, "apps/web", "two", "1");
    (void)fixture_image(&fixture, "apps/other/web", "two", "1");
    buffer_init(&names, 100);
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(catalog_virtual(&txn, text_of("live"), &record), OK);
    virtual_names(&txn, &record, BYTES_NONE, name_visit, &names);
    catalog_read_end(&txn);
    assert_string_equal(buffer_string(&names), "other/web");
    buffer_release(&names);
    fixture_end(&fixture);
}

static void test_stored__a_remote_brings_nothing_from_the_new_level_on(void **)
{
    struct catalog_fixture fixture;
    struct buffer command = fixture_command();
    struct command_id id;
    struct cached_tag_update news = {.repository = text_of("live/web"), .tag = text_of("2")};

    open_overlapping(&fixture, &kinds[1]);
    news.digest = cache_one(&fixture, "live/web", "web", "1");
    upgrade(&fixture);
    id = fixture_id(&fixture);
    command_remote_tag(&command, &id, text_of("node/1"), &news);
    assert_int_equal(fixture_apply(&fixture, &command), ERROR_NOT_FOUND);
    fixture_end(&fixture);
}

static void test_stored__what_a_remote_left_in_a_stage_goes_no_further(void **)
{
    struct catalog_fixture fixture;
    struct shop_result result;
    struct pipeline *pipeline;
    struct catalog_txn txn;
    struct reason why;
    struct environment_part part = {.instant.is_now = true};
    struct environment_tag tag;
    bool is_listed = false;

    shop_open_at(&fixture, LEVEL_6);
    assert_int_equal(put_remote(&fixture, "test", HUB_SETTINGS), OK);
    (void)cache_one(&fixture, "test/shop/web", "web", "1");
    upgrade(&fixture);
    result = shop_create(&fixture, "A", "prod", "test/shop/web", "1");
    assert_int_equal(result.status, ERROR_INVALID);
    assert_non_null(strstr(result.text, "came from a remote"));
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(policy_load(&txn, text_of("shop"), &pipeline, &why), OK);
    part.stage = pipeline_stage(pipeline, text_of("test"));
    ENVIRONMENT_FOR_EACH (tag, &txn, &part) {
        is_listed = true;
    }
    assert_false(is_listed);
    pipeline_release(pipeline);
    catalog_read_end(&txn);
    fixture_end(&fixture);
}

#define IN_SHOP(test) cmocka_unit_test_setup_teardown(test, shop_setup, shop_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_globs__that_reach_under_a_first_component),
        IN_SHOP(test_stage_first__nothing_comes_over_it),
        cmocka_unit_test(test_stage_last__is_refused_until_the_name_is_free),
        IN_SHOP(test_alias__that_has_ended_is_no_obstacle),
        IN_SHOP(test_vote__is_judged_when_the_change_comes_into_force),
        cmocka_unit_test(test_bundle__is_judged_by_its_end),
        cmocka_unit_test(test_stored__the_stage_wins_and_its_pipeline_can_change),
        cmocka_unit_test(test_stored__promotions_pass_a_virtual_from_the_new_level_on),
        cmocka_unit_test(test_stored__a_remote_brings_nothing_from_the_new_level_on),
        cmocka_unit_test(test_stored__what_a_remote_left_in_a_stage_goes_no_further),
    };

    return cmocka_run_group_tests_name("promotion/stage_names", tests, NULL, NULL);
}
