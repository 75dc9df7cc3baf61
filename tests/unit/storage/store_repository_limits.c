/* Settings for patterns of repositories, when there are several of them or they reach their limits:
 * stages, caches, quotas, read-only mode, and renames between them. */

#include "base/pack.h"
#include "store/catalog/cached/cache_commands.h"
#include "store/catalog/cached/evictions.h"
#include "store/catalog/content/caches.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/content/pulls.h"
#include "store/catalog/content/quota.h"
#include "store/catalog/content/read_only.h"
#include "store/catalog/content/renames.h"
#include "store/catalog/content/repository_record.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/keys.h"
#include "store/catalog/migrations/releases_cursor.h"
#include "store/catalog/replay.h"
#include "tests/lib/content_fixture.h"

constexpr uint64_t DAY_MS = 24 * 3600 * 1000;
constexpr unsigned CACHE_SIZE = 1000000;
#define RULES(...) ((const struct content_rule[]){__VA_ARGS__, {NULL}})
#define NO_RULES   ((const struct content_rule[]){{NULL}})

static struct catalog_fixture fixture;
static struct catalog_txn txn;

/* --- stages ----------------------------------------------------------------------------------- */

static void test_rules__give_a_repository_to_the_first_strict_stage(void **)
{
    struct write_rule alone, listed;
    struct write_rules rules;

    content_fixture_init(&fixture, LEVEL_6);
    content_set_rules(&fixture, "shop",
                      RULES({"**", "open"}, {"prod/*", "first", WRITE_PROMOTION_ONLY},
                            {"prod/a*", "second", WRITE_PROMOTION_ONLY}));
    catalog_read(fixture.catalog, &txn);
    catalog_write_rule(&txn, text_of("prod/app"), &alone);
    rules = write_rules_of(&txn, text_of("prod/**"));
    write_rules_find(&rules, text_of("prod/app"), &listed);
    write_rules_release(&rules);
    assert_true(bytes_equal_string(alone.stage, "first"));
    assert_true(bytes_equal_string(listed.stage, "first"));
    catalog_read_end(&txn);
    fixture_end(&fixture);
}

/* Gates that wait count from this time, so content must not bring along its time elsewhere. */
static void test_repository__enters_a_stage_when_its_pipeline_or_stage_changes(void **)
{
    static const char long_pattern[] = "dev/a-repository-with-a-name-that-is-longer-than-the-first-"
                                       "rule-and-all-that-is-stored-with-that";
    const struct {
        const char *name, *pipeline;
        const struct content_rule *rules;
        bool enters;
    } rows[] = {
        {"the first rule", "shop", RULES({"dev/*", "dev"}), true},
        {"the same rule", "shop", RULES({"dev/*", "dev"}), false},
        {"another pattern of the stage", "shop", RULES({"d*/*", "dev"}, {long_pattern, "dev"}),
         false},
        {"another stage", "shop", RULES({"dev/*", "test"}), true},
        {"the second stage", "shop", RULES({"x/*", "test"}, {"dev/*", "staging"}), true},
        {"another pipeline", "other", RULES({"dev/*", "staging"}), true},
        {"an unchanged rule that gives way", "shop", RULES({"dev/*", "staging"}), false},
    };

    content_fixture_init(&fixture, LEVEL_7);
    (void)fixture_image(&fixture, "dev/app", "image", "v1");
    for (size_t i = 0; i < COUNT(rows); i++) {
        content_set_rules(&fixture, rows[i].pipeline, rows[i].rules);
        EXPECT(rows[i].name,
               READ(catalog_in_stage_since(&txn, text_of("dev/app"), 0)) == fixture.time_ms,
               rows[i].enters);
    }
    fixture_end(&fixture);
}

/* --- caches ----------------------------------------------------------------------------------- */

/* The number of the repository's manifests in the order of evictions. */
static size_t count_evictable(const char *repository)
{
    struct last_pull pull;
    size_t n = 0;

    catalog_read(fixture.catalog, &txn);
    CACHE_PULL_FOR_EACH (pull, &txn) {
        n += bytes_equal_string(pull.repository, repository);
    }
    catalog_read_end(&txn);
    return n;
}

static void test_lists__have_each_cache_and_quota_that_was_accepted_once(void **)
{
    struct quota quota;
    struct bytes glob;
    uint64_t since_ms;
    size_t n = 0;

    content_fixture_init(&fixture, LEVEL_10);
    assert_int_equal(RUN(command_quota_put, ADMIN, BYTES_NONE, &(struct quota){}), ERROR_INVALID);
    MUST(command_cache_put, ADMIN, text_of("cache/*"), CACHE_SIZE);
    catalog_read(fixture.catalog, &txn);
    CACHE_FOR_EACH (glob, since_ms, &txn) {
        assert_int_equal(since_ms, fixture.time_ms);
        assert_int_equal(++n, 1);
    }
    QUOTA_FOR_EACH (glob, quota, &txn) {
        assert_int_equal(quota.max_bytes, CACHE_SIZE);
        assert_int_equal(++n, 2);
    }
    catalog_read_end(&txn);
    assert_int_equal(n, 2);
    fixture_end(&fixture);
}

static void test_cache__takes_every_repository_that_a_pipeline_releases(void **)
{
    content_fixture_init(&fixture, LEVEL_6);
    content_set_rules(&fixture, "shop", RULES({"ci/*", "dev"}));
    content_fill(&fixture, "ci/a", 1, NULL);
    content_fill(&fixture, "ci/b", 1, NULL);
    content_fill(&fixture, "ci/stays", 1, NULL);
    MUST(command_cache_put, ADMIN, text_of("ci/*"), CACHE_SIZE);
    content_set_rules(&fixture, "shop", RULES({"x/*", "dev"}, {"ci/stays", "dev"}));
    assert_int_equal(count_evictable("ci/a"), 1);
    assert_int_equal(count_evictable("ci/b"), 1);
    assert_int_equal(count_evictable("ci/stays"), 0);
    fixture_end(&fixture);
}

static void test_cache__takes_a_limited_number_of_images_in_the_order_of_names(void **)
{
    const struct digest small = digest_of_text("ci/a 0");

    content_fixture_init(&fixture, LEVEL_6);
    content_fill(&fixture, "ci/a", 1, NULL);
    content_fill(&fixture, "ci/b", CACHE_BEGIN_MAX, NULL);
    assert_int_equal(RUN(command_cache_put, ADMIN, text_of("ci/*"), CACHE_SIZE), ERROR_DENIED);
    content_set_rules(&fixture, "shop", RULES({"ci/b", "first"}, {"ci/a", "second"}));
    MUST(command_cache_put, ADMIN, text_of("ci/*"), CACHE_SIZE);
    content_set_rules(&fixture, "shop", NO_RULES);
    assert_int_equal(count_evictable("ci/a"), 1);
    assert_int_equal(count_evictable("ci/b"), CACHE_BEGIN_MAX - 1);
    /* The search for a repository's newest image ends after PULLS_CHECKED_MAX others. */
    assert_true(READ(pull_is_newest(&txn, text_of("ci/a"), &small)));
    (void)fixture_image(&fixture, "ci/c", "image", NULL);
    assert_false(READ(pull_is_newest(&txn, text_of("ci/a"), &small)));
    fixture_release(&fixture);
}

static void add_many_repositories(const struct command_context *context, const void *)
{
    for (unsigned i = 0; i < 1000; i++) {
        char name[16];

        snprintf(name, sizeof name, "ci/%u", i);
        repository_make(context->txn, text_of(name), context->stamp_ms);
    }
}

static unsigned work_of_setting(const struct content_rule *rules)
{
    unsigned work = 0;

    content_count_work(&fixture, &work);
    content_set_rules(&fixture, "shop", rules);
    content_count_work(&fixture, NULL);
    return work;
}

static void test_pipeline__changes_without_a_walk_over_repositories_that_no_cache_gets(void **)
{
    const struct content_rule *rules = RULES({"x/*", "first"}, {"ci/*", "second"});

    content_fixture_init(&fixture, LEVEL_6);
    content_set_rules(&fixture, "shop", rules);
    content_run(&fixture, add_many_repositories, NULL);
    assert_in_range(work_of_setting(NO_RULES), 0, 1);
    content_set_rules(&fixture, "shop", rules);
    MUST(command_cache_put, ADMIN, text_of("ci/*"), CACHE_SIZE);
    assert_in_range(work_of_setting(rules), 0, 1);
    fixture_end(&fixture);
}

/* --- quotas ----------------------------------------------------------------------------------- */

static enum error set_quota(const char *glob, uint64_t max_bytes, uint64_t max_tags)
{
    return RUN(command_quota_put, ADMIN, text_of(glob), &(struct quota){max_bytes, max_tags, {}});
}

/* Push a manifest of five bytes that names a layer of ten, with a tag unless that is NULL. */
static enum error push_with_layer(const char *tag)
{
    const struct reference layer = {REFERENCE_LAYER, digest_of_text("0123456789"), 10};
    const struct bytes name = tag != NULL ? text_of(tag) : BYTES_NONE;
    struct manifest_put put = fixture_put_of("dev/app", "image");

    put.references = &layer;
    put.n_references = 1;
    put.tags = &name;
    put.n_tags = tag != NULL;
    return fixture_put(&fixture, &put);
}

/* The command raises the usage by ten bytes or tags, and then takes that back. */
static void add_and_take_usage(const struct command_context *context, const void *is_of_tags)
{
    const int64_t tags = *(const bool *)is_of_tags ? 10 : 0, bytes = 10 - tags;

    usage_add(context->txn, text_of("dev/app"), bytes, tags);
    usage_add(context->txn, text_of("dev/app"), -bytes, -tags);
}

/* Old logs must be applied as they were. The repository has 15 bytes and one tag. */
static void test_quota__checks_all_its_limits_after_a_passing_excess_at_old_levels(void **)
{
    static const struct {
        const char *name;
        bool is_of_tags;
        uint64_t max_bytes, max_tags;
        enum error at_old_level;
    } rows[] = {
        {"more tags, within both limits in the end", true, 15, 1, OK},
        {"more tags, and too many bytes before", true, 14, 1, ERROR_DENIED},
        {"more bytes, within both limits in the end", false, 15, 1, OK},
        {"more bytes, and too many tags before", false, 15, 0, ERROR_DENIED},
    };

    for (unsigned level = QUOTA_NAMED_LEVEL - 1; level <= QUOTA_NAMED_LEVEL; level++) {
        content_fixture_init(&fixture, level);
        assert_int_equal(fixture_blob(&fixture, "dev/app", "0123456789"), OK);
        assert_int_equal(push_with_layer("v1"), OK);
        for (size_t i = 0; i < COUNT(rows); i++) {
            assert_int_equal(set_quota("dev/*", rows[i].max_bytes, rows[i].max_tags), OK);
            EXPECT(rows[i].name, content_try(&fixture, add_and_take_usage, &rows[i].is_of_tags),
                   level < QUOTA_NAMED_LEVEL ? rows[i].at_old_level : OK);
        }
        fixture_end(&fixture);
    }
}

/* Both quotas need more evictions than one command makes. */
static void test_quota__makes_room_for_the_first_exceeded_pattern_at_level_6(void **)
{
    content_fixture_init(&fixture, LEVEL_6);
    content_fill(&fixture, "dev/old", 3 * EVICT_IMAGES_MAX, NULL);
    MUST(command_cache_put, ADMIN, text_of("dev/*"), CACHE_SIZE);
    assert_int_equal(fixture_blob(&fixture, "dev/app", "0123456789"), OK);
    assert_int_equal(set_quota("dev/*", 20, QUOTA_NONE), OK);
    assert_int_equal(set_quota("dev/**", 20, QUOTA_NONE), OK);
    assert_int_equal(push_with_layer(NULL), ERROR_CANCELED);
    assert_null(strstr(fixture.result.why.text, "dev/**"));
    assert_non_null(strstr(fixture.result.why.text, "dev/*"));
    fixture_end(&fixture);
}

/* The manifest's bytes are in the repository already, so only its layer makes the usage grow. */
static void test_quota__counts_a_layer_as_growth_when_a_manifest_names_it(void **)
{
    struct manifest_put without_layer = fixture_put_of("dev/app", "image");

    content_fixture_init(&fixture, LEVEL_10);
    without_layer.media_type = text_of("another/type");
    assert_int_equal(fixture_put(&fixture, &without_layer), OK);
    assert_int_equal(fixture_blob(&fixture, "dev/app", "0123456789"), OK);
    assert_int_equal(set_quota("dev/*", 14, QUOTA_NONE), OK);
    assert_int_equal(push_with_layer(NULL), ERROR_DENIED);
    assert_int_equal(set_quota("dev/*", 15, QUOTA_NONE), OK);
    assert_int_equal(push_with_layer(NULL), OK);
    fixture_end(&fixture);
}

static void test_usage__that_comes_and_goes_in_one_command_leaves_no_record(void **)
{
    content_fixture_init(&fixture, LEVEL_10);
    content_run(&fixture, add_and_take_usage, &(bool){false});
    assert_int_equal(READ(table_count(&txn, TABLE_USAGE)), 0);
    fixture_end(&fixture);
}

/* --- read-only mode --------------------------------------------------------------------------- */

static void test_read_only__stops_the_deletion_of_an_untagged_image_but_no_collection(void **)
{
    const struct digest leftover = digest_of_text("leftover");
    struct digest bare;

    content_fixture_init(&fixture, LEVEL_10);
    bare = content_push(&fixture, "dev/app", &(struct content_shape){.content = "bare"}, NULL);
    assert_int_equal(fixture_blob(&fixture, "dev/app", "leftover"), OK);
    MUST(command_read_only_put, ADMIN, text_of("dev/*"), BYTES_NONE);
    assert_int_equal(fixture_delete_manifest(&fixture, "dev/app", &bare), ERROR_DENIED);
    fixture.time_ms += DAY_MS;
    MUST(command_collect, ADMIN, UINT64_MAX, COLLECT_MAX);
    assert_int_equal(READ(catalog_link(&txn, text_of("dev/app"), &leftover)), ERROR_BLOB_UNKNOWN);
    MUST(command_read_only_delete, ADMIN, text_of("dev/*"));
    assert_int_equal(fixture_delete_manifest(&fixture, "dev/app", &bare), OK);
    fixture_end(&fixture);
}

static void test_read_only__reports_the_first_pattern_with_a_text(void **)
{
    struct read_only found;

    content_fixture_init(&fixture, LEVEL_10);
    MUST(command_read_only_put, ADMIN, text_of("**"), BYTES_NONE);
    MUST(command_read_only_put, ADMIN, text_of("dev/*"), text_of("first"));
    MUST(command_read_only_put, ADMIN, text_of("dev/app"), text_of("second"));
    catalog_read(fixture.catalog, &txn);
    assert_true(catalog_is_read_only(&txn, text_of("dev/app"), &found));
    assert_true(bytes_equal_string(found.glob, "dev/*"));
    catalog_read_end(&txn);
    fixture_end(&fixture);
}

/* --- renames ---------------------------------------------------------------------------------- */

static enum error rename_to(const char *from, const char *to, uint64_t alias_ms)
{
    return RUN(command_repository_rename, ADMIN, text_of(from), text_of(to), alias_ms, NULL);
}

static void test_rename__crosses_no_border_of_a_cache_or_a_protected_stage(void **)
{
    static const struct {
        const char *from, *to;
        enum error error;
    } rows[] = {
        {"dev/app", "cache/new", ERROR_CONFLICT},
        {"cache/app", "dev/new", ERROR_CONFLICT},
        {"dev/app", "prod/new", ERROR_PROMOTION_ONLY},
        {"dev/app", "prod/app", ERROR_PROMOTION_ONLY},
        {"prod/app", "dev/new", ERROR_PROMOTION_ONLY},
        {"cache/app", "cache/new", OK},
        {"dev/app", "dev/new", OK},
    };

    content_fixture_init(&fixture, LEVEL_10);
    (void)fixture_image(&fixture, "dev/app", "image", "v1");
    (void)fixture_image(&fixture, "cache/app", "image", "v1");
    (void)fixture_image(&fixture, "prod/app", "image", "v1");
    MUST(command_cache_put, ADMIN, text_of("cache/*"), CACHE_SIZE);
    content_set_rules(&fixture, "shop", RULES({"prod/*", "prod", WRITE_PROMOTION_ONLY}));
    for (size_t i = 0; i < COUNT(rows); i++) {
        char row[64];

        snprintf(row, sizeof row, "%s to %s", rows[i].from, rows[i].to);
        EXPECT(row, rename_to(rows[i].from, rows[i].to, 0), rows[i].error);
    }
    fixture_end(&fixture);
}

static void begin_migration_of_releases(const struct command_context *context, const void *)
{
    table_put(context->txn, TABLE_META, RELEASES_MIGRATION_KEY, BYTES_NONE);
}

static void test_rename__waits_for_the_migration_of_releases(void **)
{
    content_fixture_init(&fixture, LEVEL_10);
    (void)fixture_image(&fixture, "dev/a", "image", "v1");
    assert_int_equal(rename_to("dev/a", "dev/b", 0), OK);
    content_run(&fixture, begin_migration_of_releases, NULL);
    assert_int_equal(rename_to("dev/b", "dev/c", 0), ERROR_BUSY);
    fixture_end(&fixture);
}

static void add_too_many_records(const struct command_context *context, const void *)
{
    for (uint64_t i = 0; i < RENAME_RECORDS_MAX; i++) {
        struct table_key key = key_of_name(text_of("dev/a"));

        table_key_add_uint(&key, i);
        table_put(context->txn, TABLE_DELETED_VERSIONS, table_key_view(&key), BYTES_NONE);
    }
}

static void test_rename__counts_the_records_of_all_tables_for_its_limit(void **)
{
    content_fixture_init(&fixture, LEVEL_10);
    assert_int_equal(fixture_blob(&fixture, "dev/a", "layer"), OK);
    content_run(&fixture, add_too_many_records, NULL);
    assert_int_equal(rename_to("dev/a", "dev/b", 0), ERROR_DENIED);
    fixture_release(&fixture);
}

/* Add one alias less than the limit. They last for a day. */
static void add_many_aliases(const struct command_context *context, const void *)
{
    struct buffer value = fixture_command();

    pack_array(&value, 2);
    pack_text(&value, "other/app");
    pack_uint(&value, context->now_ms + DAY_MS);
    for (unsigned i = 1; i < ALIASES_MAX; i++) {
        char name[16];

        snprintf(name, sizeof name, "old/%u", i);
        table_put(context->txn, TABLE_ALIASES, text_of(name), buffer_view(&value));
    }
    buffer_release(&value);
}

static size_t count_aliases(void)
{
    struct alias alias;
    size_t n = 0;

    ALIAS_FOR_EACH (alias, &txn) {
        n++;
    }
    return n;
}

static void test_aliases__are_limited_until_some_have_ended(void **)
{
    content_fixture_init(&fixture, LEVEL_10);
    (void)fixture_image(&fixture, "dev/a", "image", "v1");
    content_run(&fixture, add_many_aliases, NULL);
    assert_int_equal(rename_to("dev/a", "dev/b", 100 * DAY_MS), OK);
    assert_int_equal(READ(count_aliases()), ALIASES_MAX);
    assert_int_equal(rename_to("dev/b", "dev/c", DAY_MS), ERROR_DENIED);
    assert_int_equal(rename_to("dev/b", "dev/c", 0), OK);
    for (int day = 0; day < 3; day++) { /* A jump of the clocks is believed only a day later. */
        fixture.time_ms += DAY_MS;
        assert_int_equal(fixture_blob(&fixture, "dev/c", "layer"), OK);
    }
    assert_int_equal(READ(count_aliases()), 1);
    assert_int_equal(rename_to("dev/c", "dev/d", DAY_MS), OK);
    fixture_end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_rules__give_a_repository_to_the_first_strict_stage),
        cmocka_unit_test(test_repository__enters_a_stage_when_its_pipeline_or_stage_changes),
        cmocka_unit_test(test_lists__have_each_cache_and_quota_that_was_accepted_once),
        cmocka_unit_test(test_cache__takes_every_repository_that_a_pipeline_releases),
        cmocka_unit_test(test_cache__takes_a_limited_number_of_images_in_the_order_of_names),
        cmocka_unit_test(
            test_pipeline__changes_without_a_walk_over_repositories_that_no_cache_gets),
        cmocka_unit_test(test_quota__checks_all_its_limits_after_a_passing_excess_at_old_levels),
        cmocka_unit_test(test_quota__makes_room_for_the_first_exceeded_pattern_at_level_6),
        cmocka_unit_test(test_quota__counts_a_layer_as_growth_when_a_manifest_names_it),
        cmocka_unit_test(test_usage__that_comes_and_goes_in_one_command_leaves_no_record),
        cmocka_unit_test(test_read_only__stops_the_deletion_of_an_untagged_image_but_no_collection),
        cmocka_unit_test(test_read_only__reports_the_first_pattern_with_a_text),
        cmocka_unit_test(test_rename__crosses_no_border_of_a_cache_or_a_protected_stage),
        cmocka_unit_test(test_rename__waits_for_the_migration_of_releases),
        cmocka_unit_test(test_rename__counts_the_records_of_all_tables_for_its_limit),
        cmocka_unit_test(test_aliases__are_limited_until_some_have_ended),
    };

    return cmocka_run_group_tests_name("store/repository_limits", tests, NULL, NULL);
}
