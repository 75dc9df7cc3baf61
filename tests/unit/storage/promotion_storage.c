/* A promotion commits only if its layers are on disks, and reserves those that are cold. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/changes/import.h"
#include "promotion/evaluation/storage.h"
#include "promotion/lifecycle/commands.h"
#include "promotion/lifecycle/watch.h"
#include "promotion/plans/plan.h"
#include "promotion/record/promotion.h"
#include "store/catalog/bucket/bucket.h"
#include "store/catalog/bucket/objects.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/settings.h"
#include "store/catalog/replay.h"
#include "store/catalog/repositories/blob_commands.h"
#include "tests/lib/old_commands.h"
#include "tests/lib/set_fixture.h"
#include "tests/lib/site_fixture.h"

constexpr unsigned LARGE = OBJECT_SMALL_MAX + 1;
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

/* Push web:1.0, whose layer no disk has. With a bucket, the layer is an object there. */
static void push_cold(bool has_bucket)
{
    const struct bucket_record bucket = {text_of("images"), text_of("a"), text_of("http://[::1]:9"),
                                         text_of("eu"), .keep_deleted_ms = 24 * HOUR_MS};
    struct manifest_put put = fixture_put_of(WEB, "web-1");
    struct bytes tag = text_of("1.0");
    struct reference reference;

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
}

/* Promotion A of that image. */
static void begin(unsigned level, bool has_bucket)
{
    shop_open_at(&fixture, level);
    push_cold(has_bucket);
    assert_int_equal(shop_create(&fixture, "A", "test", WEB, "1.0").status, OK);
}

static void set_setting(const char *glob, struct replication_setting setting)
{
    MUST(command_settings_put, ADMIN, text_of(glob), &setting);
}

/* Promotion A of a set, in which that image comes after one that lives on two disks. */
static void begin_set(const char *gates)
{
    char document[512];

    shop_open(&fixture);
    snprintf(document, sizeof document,
             "{\"stages\":[{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"},"
             "{\"name\":\"test\",\"repos\":\"test/shop/*\",\"write\":\"promotion-only\","
             "\"from\":\"dev\",\"gates\":[%s]}]}",
             gates);
    assert_int_equal(shop_pipeline(&fixture, "shop", document), OK);
    push_cold(true);
    set_setting("dev/shop/api", (struct replication_setting){3, 2, STORE_DISK});
    (void)fixture_image(&fixture, "dev/shop/api", "api", "1.0");
    set_request(&fixture, "A", "dev", "test", "1.0");
}

static int teardown(void **)
{
    fixture_release(&fixture);
    return 0;
}

static void test_storage__a_cold_layer_is_reserved_until_the_commit(void **)
{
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

static void test_storage__a_blocked_promotion_reserves_nothing(void **)
{
    begin(LEVEL_8, true);
    assert_string_equal(shop_commit(&fixture, "A").code, "LAYERS_FETCHING");
    assert_int_equal(record().store, STORE_BOTH);
    MUST(command_bucket_lost, 1, &(struct object_name){layer, 10}, 1);
    assert_string_equal(shop_commit(&fixture, "A").code, "BLOB_LOST");
    assert_int_equal(record().store, STORE_BUCKET);
    assert_int_equal(shop_state(&fixture, "A"), PROMOTION_OPEN);
}

static void test_storage__a_rollback_to_a_lost_blob_is_blocked_without_a_bucket(void **)
{
    char memory[PROMOTION_ID_SIZE + 1];
    struct promotion_request_item item = {
        .source = text_of("test/shop/web"), .tags = {text_of("stable")}, .n_tags = 1};
    struct promotion_request request = {.pipeline = text_of("shop"),
                                        .to = text_of("test"),
                                        .kind = KIND_ROLLBACK,
                                        .items = &item,
                                        .n_items = 1};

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
    command_promotion_commit_checked(&command, &id, ADMIN, shop_id("A", memory), checked);
    return shop_result_of(&fixture, &command);
}

static void test_storage__only_the_checked_plan_is_committed(void **)
{
    char memory[PROMOTION_ID_SIZE + 1];
    const struct digest none = {};
    struct promotion promotion;
    struct catalog_txn txn;
    struct digest plan;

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
    command_stage_import(&command, &id, ADMIN, shop_id("I", memory),
                         &(struct import_request){text_of(WEB), text_of("prod/shop/web")});
    return fixture_apply(&fixture, &command);
}

static void test_storage__the_one_import_is_not_spent_on_a_lost_blob(void **)
{
    begin(LEVEL_8, false);
    assert_int_equal(import(), ERROR_CONFLICT);
    set_holder(1, true);
    assert_int_equal(import(), OK);
}

static void test_storage__an_object_counts_below_its_level(void **)
{
    begin(LEVEL_7, true);
    assert_int_equal(shop_commit(&fixture, "A").status, OK);
}

static void test_storage__a_lost_blob_is_waited_for_below_its_level(void **)
{
    struct shop_result result;

    begin(LEVEL_7, false);
    result = shop_commit(&fixture, "A");
    assert_string_equal(result.code, "REPLICAS_MISSING");
    assert_non_null(strstr(result.text, "1 of 2 digests are on fewer than 2 nodes: sha256:"));
}

static void test_storage__the_target_decides_how_many_copies_are_enough(void **)
{
    static const struct {
        const char *name;
        bool has_bucket;
        unsigned write_quorum, needed;
    } rows[] = {
        {"a low quorum", false, 1, 2},
        {"a high quorum", false, 3, 2},
        {"a low quorum beside an object", true, 1, 1},
        {"a high quorum beside an object", true, 3, 3},
    };
    const struct digest manifest = digest_of_text("web-1");

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        unsigned copies = 0;

        begin(LEVEL_8, rows[i].has_bucket);
        site_join(&fixture, 3, (struct label_change){});
        site_hold(&fixture, 3, &manifest, true);
        set_setting("test/**", (struct replication_setting){3, rows[i].write_quorum, STORE_DISK});
        while (shop_commit(&fixture, "A").status != OK && copies < 3) {
            set_holder(++copies, true);
        }
        if (copies != rows[i].needed || shop_state(&fixture, "A") != PROMOTION_COMMITTED) {
            fail_msg("%s: it has %u copies", rows[i].name, copies);
        }
        fixture_release(&fixture);
    }
}

static void test_storage__a_high_quorum_does_not_count_below_its_level(void **)
{
    begin(LEVEL_7, true);
    site_join(&fixture, 3, (struct label_change){});
    set_setting("test/**", (struct replication_setting){3, 3, STORE_DISK});
    assert_int_equal(shop_commit(&fixture, "A").status, OK);
}

static void test_storage__a_refusal_names_the_digest_that_lacks_a_copy(void **)
{
    static const char *const contents[] = {"web-1", "layer"};

    begin(LEVEL_8, false);
    set_holder(1, true);
    set_holder(2, true);
    for (size_t i = 0; i < 2; i++) {
        const struct digest digest = digest_of_text(contents[i]);
        struct shop_result result;
        char name[DIGEST_TEXT_MAX];

        digest_format(&digest, name);
        name[strlen("sha256:") + 12] = '\0';
        site_hold(&fixture, 2, &digest, false);
        result = shop_commit(&fixture, "A");
        assert_string_equal(result.code, "REPLICAS_MISSING");
        assert_non_null(strstr(result.text, name));
        site_hold(&fixture, 2, &digest, true);
    }
}

#define PEOPLE "{\"id\":\"people\",\"type\":\"approvals\",\"rules\":[{\"min\":1}]}"

static void test_storage__the_last_image_of_a_set_is_fetched_too(void **)
{
    const struct evaluation *evaluation;

    begin_set("");
    evaluation = set_evaluate(&fixture, "A");
    assert_true(evaluation_is_due(evaluation) && !evaluation->awaits_bucket);
    assert_string_equal(shop_commit(&fixture, "A").code, "LAYERS_FETCHING");
    assert_int_equal(record().store, STORE_BOTH);
    evaluation = set_evaluate(&fixture, "A");
    assert_false(evaluation_is_due(evaluation));
    assert_true(evaluation->is_fetching && evaluation->awaits_bucket);
    set_holder(1, true);
    set_holder(2, true);
    assert_int_equal(shop_commit(&fixture, "A").status, OK);
}

static void test_storage__cached_layers_stay_while_people_decide(void **)
{
    begin_set(PEOPLE);
    assert_false(set_evaluate(&fixture, "A")->is_fetching);
    set_holder(1, true);
    set_holder(2, true);
    assert_int_equal(shop_commit(&fixture, "A").status, ERROR_GATE);
    assert_int_equal(record().store, STORE_BOTH);
    assert_false(evaluation_is_due(set_evaluate(&fixture, "A")));
}

static void test_storage__a_ready_promotion_needs_no_reservation(void **)
{
    begin_set("");
    set_holder(1, true);
    set_holder(2, true);
    assert_int_equal(shop_commit(&fixture, "A").status, OK);
}

/* Its source wants one copy, so no repair would make a second. */
static void test_storage__a_missing_copy_is_reserved_only_in_a_cluster_with_a_bucket(void **)
{
    for (int has_bucket = 0; has_bucket < 2; has_bucket++) {
        struct digest image;

        shop_open(&fixture);
        push_cold(has_bucket);
        set_setting("dev/shop/api", (struct replication_setting){1, 1, STORE_DISK});
        image = fixture_image(&fixture, "dev/shop/api", "api", "1.0");
        site_hold(&fixture, 2, &image, false);
        assert_int_equal(shop_create(&fixture, "A", "test", "dev/shop/api", "1.0").status, OK);
        assert_int_equal(evaluation_is_due(set_evaluate(&fixture, "A")), has_bucket);
        assert_string_equal(shop_commit(&fixture, "A").code, "REPLICAS_MISSING");
        assert_false(evaluation_is_due(set_evaluate(&fixture, "A")));
        assert_int_equal(set_evaluate(&fixture, "A")->is_fetching, has_bucket);
        fixture_release(&fixture);
    }
}

static void note(const char *code, const char *text)
{
    char memory[PROMOTION_ID_SIZE + 1];

    MUST(command_promotion_note, ADMIN, shop_id("A", memory), code, text_of(text));
}

static bool check_says(const char *text)
{
    return strstr(set_outcome(set_evaluate(&fixture, "A"), "replicated")->text, text) != NULL;
}

static void test_storage__a_note_is_shown_until_it_is_removed(void **)
{
    begin(LEVEL_8, true);
    note(STORAGE_CODE_DELAYED, "it answers with 503");
    assert_true(check_says("it answers with 503"));
    note(STORAGE_CODE_UNCONFIRMED, "");
    assert_true(check_says("it answers with 503"));
    note(STORAGE_CODE_DELAYED, "");
    assert_false(check_says("it answers with 503"));
    set_holder(1, true);
    set_holder(2, true);
    note(STORAGE_CODE_UNCONFIRMED, "node-2 is silent");
    assert_true(check_says("node-2 is silent"));
    assert_true(evaluation_is_due(set_evaluate(&fixture, "A")));
}

static void test_storage__the_leader_checks_a_fetch_at_intervals(void **)
{
    char due[1][PROMOTION_ID_SIZE + 1], unverified[1][PROMOTION_ID_SIZE + 1];
    struct watch_turn turn = {
        .evaluations_max = 1, .due = due, .due_max = 1, .unverified = unverified};
    struct promotion_watch *watch;
    uint64_t began_ms;

    begin(LEVEL_8, true);
    assert_string_equal(shop_commit(&fixture, "A").code, "LAYERS_FETCHING");
    watch = promotion_watch_open(fixture.catalog);
    turn.now_ms = began_ms = fixture.time_ms;
    for (uint64_t n_checks = 0; n_checks < 2; turn.now_ms = turn.next_ms) {
        promotion_watch_turn(watch, &turn);
        n_checks += turn.n_due;
        assert_int_equal(n_checks, (turn.now_ms - began_ms) / WATCH_CHECK_AGAIN_MS);
    }
    promotion_watch_close(watch);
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
        cmocka_unit_test(test_storage__the_target_decides_how_many_copies_are_enough),
        TEST(test_storage__a_high_quorum_does_not_count_below_its_level),
        TEST(test_storage__a_refusal_names_the_digest_that_lacks_a_copy),
        TEST(test_storage__the_last_image_of_a_set_is_fetched_too),
        TEST(test_storage__cached_layers_stay_while_people_decide),
        TEST(test_storage__a_ready_promotion_needs_no_reservation),
        cmocka_unit_test(test_storage__a_missing_copy_is_reserved_only_in_a_cluster_with_a_bucket),
        TEST(test_storage__a_note_is_shown_until_it_is_removed),
        TEST(test_storage__the_leader_checks_a_fetch_at_intervals),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
