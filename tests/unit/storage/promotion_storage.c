/* A promotion commits only if its layers are on disks, and reserves those that are cold. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/changes/import.h"
#include "promotion/lifecycle/commands.h"
#include "promotion/plans/plan.h"
#include "promotion/record/promotion.h"
#include "store/catalog/bucket/bucket.h"
#include "store/catalog/bucket/objects.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/settings.h"
#include "store/catalog/repositories/blob_commands.h"
#include "tests/lib/promotion_fixture.h"

#define LARGE (OBJECT_SMALL_MAX + 1)
#define ADMIN text_of("admin")
#define WEB   "dev/shop/web"

static struct catalog_fixture fixture;
static struct digest layer;
static struct buffer command;
static struct command_id id;

/* Encode a command from the arguments after its id, and apply it. */
#define MUST(encode, ...)                                                                          \
    assert_int_equal((command = fixture_command(), id = fixture_id(&fixture),                      \
                      encode(&command, &id, __VA_ARGS__), fixture_apply(&fixture, &command)),      \
                     OK)

static struct blob_record record(void)
{
    struct blob_record blob;
    struct catalog_txn txn;

    catalog_read(fixture.catalog, &txn);
    assert_int_equal(catalog_blob(&txn, &layer, &blob), OK);
    catalog_read_end(&txn);
    return blob;
}

static void set_holder(uint64_t member, bool is_present)
{
    MUST(command_blob_holders, member, &layer, 1, is_present, fixture.time_ms);
}

/* Promotion A of an image whose layer no disk has. */
static void begin(unsigned level, bool has_bucket)
{
    const struct bucket_record bucket = {text_of("images"), text_of("a"), text_of("http://[::1]:9"),
                                         text_of("eu"), .keep_deleted_ms = 24 * HOUR_MS};
    struct manifest_put put = fixture_put_of(WEB, "web-1");
    struct bytes tag = text_of("1.0");
    struct reference reference;

    shop_open_at(&fixture, level);
    layer = digest_of_text("layer");
    if (has_bucket) {
        MUST(command_bucket_put, ADMIN, &bucket, false);
        MUST(command_settings_put, ADMIN, BYTES_NONE,
             &(struct replication_setting){3, 2, STORE_BUCKET});
    }
    MUST(command_blob_commit, ADMIN, text_of(WEB), &layer, LARGE, 7, (uint64_t[]){1, 2}, 2,
         fixture.time_ms);
    if (has_bucket) {
        MUST(command_bucket_begin, 1, &(struct object_name){layer, 10}, 1);
        MUST(command_bucket_stored, 1, &(struct object_name){layer, 10}, 1);
    }
    reference = (struct reference){REFERENCE_LAYER, layer, LARGE, false, "", 0, false};
    put.references = &reference;
    put.tags = &tag;
    put.n_references = put.n_tags = 1;
    assert_int_equal(fixture_put(&fixture, &put), OK);
    set_holder(1, false);
    set_holder(2, false);
    assert_int_equal(shop_create(&fixture, "A", "test", WEB, "1.0").status, OK);
}

static int teardown(void **state)
{
    (void)state;
    fixture_release(&fixture);
    return 0;
}

static void test_storage__a_cold_layer_is_reserved_until_the_commit(void **state)
{
    (void)state;
    begin(LEVEL_8, true);
    assert_int_equal(record().store, STORE_BUCKET);
    assert_string_equal(shop_commit(&fixture, "A").code, "LAYERS_FETCHING");
    set_holder(1, true);
    MUST(command_blob_mount, ADMIN, text_of("dev/shop/api"), text_of(WEB), &layer);
    MUST(command_blob_release, 1, &layer, 1);
    assert_int_equal(record().n_holders, 1);
    assert_string_equal(shop_commit(&fixture, "A").code, "LAYERS_FETCHING");
    set_holder(2, true);
    assert_int_equal(shop_commit(&fixture, "A").status, OK);
    assert_int_equal(record().store, STORE_BUCKET);
}

static void test_storage__a_blocked_promotion_reserves_nothing(void **state)
{
    (void)state;
    begin(LEVEL_8, true);
    assert_string_equal(shop_commit(&fixture, "A").code, "LAYERS_FETCHING");
    assert_int_equal(record().store, STORE_BOTH);
    MUST(command_bucket_lost, 1, &(struct object_name){layer, 10}, 1);
    assert_string_equal(shop_commit(&fixture, "A").code, "BLOB_LOST");
    assert_int_equal(record().store, STORE_BUCKET);
    assert_int_equal(shop_state(&fixture, "A"), PROMOTION_OPEN);
}

static void test_storage__a_rollback_to_a_lost_blob_is_blocked_without_a_bucket(void **state)
{
    char memory[PROMOTION_ID_SIZE + 1];
    struct promotion_request_item item = {
        .source = text_of("test/shop/web"), .tags = {text_of("stable")}, .n_tags = 1};
    struct promotion_request request = {.pipeline = text_of("shop"),
                                        .to = text_of("test"),
                                        .kind = KIND_ROLLBACK,
                                        .items = &item,
                                        .n_items = 1};

    (void)state;
    begin(LEVEL_8, false);
    set_holder(1, true);
    set_holder(2, true);
    assert_int_equal(shop_commit(&fixture, "A").status, OK);
    assert_int_equal(shop_tag(&fixture, "test/shop/web", "1.0", &item.root), OK);
    set_holder(1, false);
    set_holder(2, false);
    MUST(command_promotion_create, text_of("ci"), shop_id("B", memory), &request, text_of(""),
         &layer);
    assert_string_equal(shop_commit(&fixture, "B").code, "BLOB_LOST");
}

static struct shop_result commit_checked(const struct digest *checked)
{
    char memory[PROMOTION_ID_SIZE + 1];

    command = fixture_command();
    id = fixture_id(&fixture);
    command_promotion_commit_checked(&command, &id, ADMIN, shop_id("A", memory), checked, LEVEL_8);
    return shop_result_of(&fixture, &command);
}

static void test_storage__only_the_checked_plan_is_committed(void **state)
{
    char memory[PROMOTION_ID_SIZE + 1];
    const struct digest none = {0};
    struct promotion promotion;
    struct catalog_txn txn;
    struct digest plan;

    (void)state;
    begin(LEVEL_8, true);
    assert_string_equal(commit_checked(&none).code, "LAYERS_FETCHING");
    set_holder(1, true);
    set_holder(2, true);
    assert_string_equal(commit_checked(&none).code, "COPIES_UNCONFIRMED");
    assert_string_equal(commit_checked(&layer).code, "COPIES_UNCONFIRMED");
    MUST(command_promotion_note, ADMIN, shop_id("A", memory), "COPIES_UNCONFIRMED", text_of("why"));
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(promotion_load(&txn, shop_id("A", memory), &promotion), OK);
    assert_int_equal(promotion.state, PROMOTION_OPEN);
    assert_true(bytes_equal_string(promotion.text, "why"));
    plan = promotion.plan_hash;
    promotion_destroy(&promotion);
    catalog_read_end(&txn);
    assert_int_equal(commit_checked(&plan).status, OK);
    assert_int_equal(shop_state(&fixture, "A"), PROMOTION_COMMITTED);
}

static enum error import(void)
{
    char memory[PROMOTION_ID_SIZE + 1];

    command = fixture_command();
    id = fixture_id(&fixture);
    command_stage_import(&command, &id, ADMIN, shop_id("I", memory), text_of(WEB),
                         text_of("prod/shop/web"));
    return fixture_apply(&fixture, &command);
}

static void test_storage__the_one_import_is_not_spent_on_a_lost_blob(void **state)
{
    (void)state;
    begin(LEVEL_8, false);
    assert_int_equal(import(), ERROR_CONFLICT);
    set_holder(1, true);
    assert_int_equal(import(), OK);
}

static void test_storage__an_object_counts_below_its_level(void **state)
{
    (void)state;
    begin(LEVEL_7, true);
    assert_int_equal(shop_commit(&fixture, "A").status, OK);
}

static void test_storage__a_lost_blob_is_waited_for_below_its_level(void **state)
{
    struct shop_result result;

    (void)state;
    begin(LEVEL_7, false);
    result = shop_commit(&fixture, "A");
    assert_string_equal(result.code, "REPLICAS_MISSING");
    assert_non_null(strstr(result.text, "1 of 2 digests are on fewer than 2 nodes: sha256:"));
}

#define TEST(name) cmocka_unit_test_teardown(name, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_storage__a_cold_layer_is_reserved_until_the_commit),
        TEST(test_storage__a_blocked_promotion_reserves_nothing),
        TEST(test_storage__a_rollback_to_a_lost_blob_is_blocked_without_a_bucket),
        TEST(test_storage__only_the_checked_plan_is_committed),
        TEST(test_storage__the_one_import_is_not_spent_on_a_lost_blob),
        TEST(test_storage__an_object_counts_below_its_level),
        TEST(test_storage__a_lost_blob_is_waited_for_below_its_level),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
