/* Cache repositories: one copy, an upper size, and what goes when it is reached. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/cached/cache_commands.h"
#include "store/catalog/cached/evictions.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/caches.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/quota.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/content/settings.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"
#include "tests/lib/catalog_fixture.h"
#include "tests/lib/remote_fixture.h"

#define LAYERS     "cache/layers"
#define TEST_RULES ((enum command_kind)900)

/* cache/shop/... becomes the first stage of a pipeline, or is none any more. */
static void rules_apply(const struct command_context *context, struct unpacker *body,
                        struct outcome *)
{
    const struct bytes pattern = text_of("cache/shop/*"), stage = text_of("dev");
    const enum write_mode mode = WRITE_OPEN;

    catalog_set_rules(context->txn, text_of("shop"), &pattern, &stage, &mode,
                      (size_t)unpack_uint(body));
}

static const struct command_row test_rows[] = {{TEST_RULES, "test.rules", rules_apply}};

static void start(struct catalog_fixture *fixture)
{
    fixture_init(fixture);
    fixture_add_rows(fixture, test_rows, 1);
    catalog_close(fixture->catalog);
    fixture_open(fixture);
    fixture_set_level(fixture, LEVEL_6);
}

static void set_rules(struct catalog_fixture *fixture, uint64_t n)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_begin(&command, TEST_RULES, &id, text_of("admin"));
    pack_uint(&command, n);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static enum error put_cache(struct catalog_fixture *fixture, const char *glob, uint64_t max_bytes)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_cache_put(&command, &id, text_of("admin"), text_of(glob), max_bytes);
    return fixture_apply(fixture, &command);
}

static enum error delete_cache(struct catalog_fixture *fixture, const char *glob)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_cache_delete(&command, &id, text_of("admin"), text_of(glob));
    return fixture_apply(fixture, &command);
}

static uint64_t used(struct catalog_fixture *fixture, const char *repository)
{
    struct catalog_txn txn;
    struct usage usage;

    catalog_read(fixture->catalog, &txn);
    catalog_usage(&txn, text_of(repository), &usage);
    catalog_read_end(&txn);
    return usage.bytes;
}

/* An image by the name "one" or "two" has 28 bytes: the name, "config of one", "layer of one". */

static void test_cache__what_was_not_used_for_longest_goes(void **)
{
    struct catalog_fixture fixture;
    struct digest one, two, six;

    start(&fixture);
    assert_int_equal(put_cache(&fixture, "cache/**", 60), OK);
    one = fixture_image(&fixture, LAYERS, "one", "a");
    two = fixture_image(&fixture, LAYERS, "two", "b");
    assert_int_equal(used(&fixture, LAYERS), 56);
    pull(&fixture, LAYERS, &one);
    six = fixture_image(&fixture, LAYERS, "six", "c");
    assert_int_equal(used(&fixture, LAYERS), 56);
    assert_int_equal(fixture_manifest(&fixture, LAYERS, &one), OK);
    assert_int_equal(fixture_manifest(&fixture, LAYERS, &two), ERROR_MANIFEST_UNKNOWN);
    assert_int_equal(fixture_manifest(&fixture, LAYERS, &six), OK);
    assert_false(has_link(&fixture, LAYERS, "layer of two"));
    fixture_end(&fixture);
}

/* Every build pushes under the same tag, and most of its layers are those of the last one. */
static void test_cache__ten_builds_fit_and_never_fail(void **)
{
    struct catalog_fixture fixture;
    char name[4] = "b_0";

    start(&fixture);
    assert_int_equal(put_cache(&fixture, "cache/**", 3 * 28), OK);
    for (int build = 0; build < 10; build++) {
        name[2] = (char)('0' + build);
        (void)fixture_image(&fixture, LAYERS, name, "main");
        assert_in_range(used(&fixture, LAYERS), 28, 3 * 28);
    }
    fixture_end(&fixture);
}

/* A client that found a layer does not push it, so the image that has it has to wait. */
static void test_cache__a_push_may_build_on_the_newest_image(void **)
{
    struct reference references[] = {
        {.kind = REFERENCE_CONFIG, .digest = digest_of_text("config of two"), .size = 13},
        {.kind = REFERENCE_LAYER, .digest = digest_of_text("layer of one"), .size = 12}};
    struct manifest_put put = fixture_put_of(LAYERS, "two");
    struct catalog_fixture fixture;
    struct digest one;

    start(&fixture);
    assert_int_equal(put_cache(&fixture, "cache/**", 30), OK);
    one = fixture_image(&fixture, LAYERS, "one", "main");
    assert_int_equal(fixture_blob(&fixture, LAYERS, "config of two"), OK);
    assert_int_equal(fixture_manifest(&fixture, LAYERS, &one), OK);
    put.references = references;
    put.n_references = 2;
    assert_int_equal(fixture_put(&fixture, &put), OK);
    assert_int_equal(fixture_manifest(&fixture, LAYERS, &one), ERROR_MANIFEST_UNKNOWN);
    assert_int_equal(used(&fixture, LAYERS), 28);
    fixture_end(&fixture);
}

static void test_cache__what_is_larger_than_all_of_it_is_refused(void **)
{
    const struct reference layer = {.kind = REFERENCE_LAYER,
                                    .digest = digest_of_text("more than there is room for"),
                                    .size = 27};
    struct manifest_put put = fixture_put_of(LAYERS, "large");
    struct catalog_fixture fixture;

    start(&fixture);
    assert_int_equal(put_cache(&fixture, "cache/**", 30), OK);
    assert_int_equal(fixture_blob(&fixture, LAYERS, "more than there is room for"), OK);
    put.references = &layer;
    put.n_references = 1;
    assert_int_equal(fixture_put(&fixture, &put), ERROR_DENIED);
    fixture_end(&fixture);
}

static void test_cache__has_one_copy_that_may_be_lost(void **)
{
    const struct digest own = digest_of_text("layer of one"), shared = digest_of_text("base");
    struct replication_setting setting;
    struct catalog_fixture fixture;
    struct blob_record blob;
    struct catalog_txn txn;

    start(&fixture);
    assert_int_equal(put_cache(&fixture, "cache/**", 1000), OK);
    (void)fixture_image(&fixture, LAYERS, "one", "main");
    assert_int_equal(fixture_blob(&fixture, LAYERS, "base"), OK);
    assert_int_equal(fixture_blob(&fixture, "dev/web", "base"), OK);
    catalog_read(fixture.catalog, &txn);
    catalog_setting(&txn, text_of(LAYERS), &setting);
    assert_int_equal(setting.copies, 1);
    assert_int_equal(setting.write_quorum, 1);
    catalog_setting(&txn, text_of("dev/web"), &setting);
    assert_int_equal(setting.copies, COPIES_DEFAULT);
    assert_int_equal(catalog_blob(&txn, &own, &blob), OK);
    assert_int_equal(blob.copies, 1);
    assert_true(blob.is_replaceable);
    assert_int_equal(catalog_blob(&txn, &shared, &blob), OK);
    assert_int_equal(blob.copies, 0); /* The cluster's number. */
    assert_false(blob.is_replaceable);
    catalog_read_end(&txn);
    fixture_end(&fixture);
}

/* What is there when the cache begins counts, too, and goes first. */
static void test_cache__begins_with_what_is_there(void **)
{
    struct catalog_fixture fixture;
    struct digest one, two, mine;

    start(&fixture);
    one = fixture_image(&fixture, LAYERS, "one", "a");
    two = fixture_image(&fixture, LAYERS, "two", "b");
    mine = fixture_image(&fixture, "dev/web", "six", "1");
    assert_int_equal(put_cache(&fixture, "cache/**", 30), OK);
    assert_int_equal(fixture_manifest(&fixture, LAYERS, &one), ERROR_MANIFEST_UNKNOWN);
    assert_int_equal(fixture_manifest(&fixture, LAYERS, &two), OK);
    assert_int_equal(fixture_manifest(&fixture, "dev/web", &mine), OK);
    fixture_end(&fixture);
}

/* What nodes propose when a disk is full. */
static void test_cache__makes_room_on_full_disks(void **)
{
    const struct eviction_goal goal = {.bytes = 1, .now_ms = 1};
    struct catalog_fixture fixture;
    struct eviction chosen[4];
    struct catalog_txn txn;
    struct buffer command;
    struct command_id id;
    struct digest mine, one;

    start(&fixture);
    mine = fixture_image(&fixture, "dev/web", "six", "1");
    pull(&fixture, "dev/web", &mine);
    assert_int_equal(put_cache(&fixture, "cache/**", 1000), OK);
    one = fixture_image(&fixture, LAYERS, "one", "a");
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(catalog_evictions(&txn, BYTES_NONE, &goal, chosen, 4), 1);
    catalog_read_end(&txn);
    assert_true(digest_equal(&chosen[0].digest, &one));
    command = fixture_command();
    id = fixture_id(&fixture);
    command_remote_evict(&command, &id, text_of("node/1"), chosen, 1);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    assert_int_equal(used(&fixture, LAYERS), 0);
    assert_int_equal(fixture_manifest(&fixture, "dev/web", &mine), OK);
    fixture_end(&fixture);
}

static void test_cache__a_stage_is_none(void **)
{
    struct catalog_fixture fixture;
    struct catalog_txn txn;
    struct digest one, two;

    start(&fixture);
    set_rules(&fixture, 1);
    one = fixture_image(&fixture, "cache/shop/web", "one", "1");
    assert_int_equal(put_cache(&fixture, "cache/**", 60), OK);
    two = fixture_image(&fixture, LAYERS, "two", "1");
    (void)fixture_image(&fixture, LAYERS, "six", "1");
    assert_int_equal(fixture_manifest(&fixture, "cache/shop/web", &one), OK);
    assert_int_equal(fixture_manifest(&fixture, LAYERS, &two), ERROR_MANIFEST_UNKNOWN);
    catalog_read(fixture.catalog, &txn);
    assert_false(catalog_is_cache(&txn, text_of("cache/shop/web")));
    assert_true(catalog_is_cache(&txn, text_of(LAYERS)));
    assert_false(catalog_is_cache(&txn, text_of("dev/web")));
    catalog_read_end(&txn);
    fixture_end(&fixture);
}

/* What came while it was a stage makes room like the rest. */
static void test_cache__begins_when_a_pipeline_lets_go(void **)
{
    struct catalog_fixture fixture;
    struct digest one, two;

    start(&fixture);
    set_rules(&fixture, 1);
    assert_int_equal(put_cache(&fixture, "cache/**", 30), OK);
    one = fixture_image(&fixture, "cache/shop/web", "one", "1");
    set_rules(&fixture, 0);
    two = fixture_image(&fixture, LAYERS, "two", "1");
    assert_int_equal(fixture_manifest(&fixture, LAYERS, &two), OK);
    assert_int_not_equal(fixture_manifest(&fixture, "cache/shop/web", &one), OK);
    fixture_end(&fixture);
}

static void test_cache__needs_a_size_as_long_as_it_is_one(void **)
{
    const struct quota tags = {.max_bytes = QUOTA_NONE, .max_tags = 5};
    struct catalog_fixture fixture;
    struct buffer command;
    struct command_id id;
    struct digest one;

    start(&fixture);
    assert_int_equal(put_cache(&fixture, "", 100), ERROR_INVALID);
    assert_int_equal(put_cache(&fixture, "cache/**", 0), ERROR_INVALID);
    assert_int_equal(put_cache(&fixture, "cache/**", 30), OK);
    command = fixture_command();
    id = fixture_id(&fixture);
    command_quota_delete(&command, &id, text_of("admin"), text_of("cache/**"));
    assert_int_equal(fixture_apply(&fixture, &command), ERROR_BUSY);
    command = fixture_command();
    id = fixture_id(&fixture);
    command_quota_put(&command, &id, text_of("admin"), text_of("cache/**"), &tags);
    assert_int_equal(fixture_apply(&fixture, &command), ERROR_BUSY);
    one = fixture_image(&fixture, LAYERS, "one", "1");
    assert_int_equal(delete_cache(&fixture, "cache/**"), OK);
    assert_int_equal(delete_cache(&fixture, "cache/**"), ERROR_NOT_FOUND);
    (void)fixture_image(&fixture, LAYERS, "two", "2");
    assert_int_equal(fixture_manifest(&fixture, LAYERS, &one), OK);
    fixture_end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_cache__what_was_not_used_for_longest_goes),
        cmocka_unit_test(test_cache__ten_builds_fit_and_never_fail),
        cmocka_unit_test(test_cache__a_push_may_build_on_the_newest_image),
        cmocka_unit_test(test_cache__what_is_larger_than_all_of_it_is_refused),
        cmocka_unit_test(test_cache__has_one_copy_that_may_be_lost),
        cmocka_unit_test(test_cache__begins_with_what_is_there),
        cmocka_unit_test(test_cache__makes_room_on_full_disks),
        cmocka_unit_test(test_cache__a_stage_is_none),
        cmocka_unit_test(test_cache__begins_when_a_pipeline_lets_go),
        cmocka_unit_test(test_cache__needs_a_size_as_long_as_it_is_one),
    };

    return cmocka_run_group_tests_name("store/caches", tests, NULL, NULL);
}
