#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/changes/import.h"
#include "promotion/evaluation/merge.h"
#include "promotion/holds/holds.h"
#include "promotion/holds/override.h"
#include "promotion/record/attachment.h"
#include "promotion/record/promotion.h"
#include "promotion/record/revisions.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"
#include "tests/lib/promotion_fixture.h"
#include "tests/lib/retention_fixture.h"

/* Filling a promotion-only repository with what it had in another registry. */

#define SHOP_TEST(name) cmocka_unit_test_setup_teardown(name, shop_setup, shop_teardown)

static enum error import(struct catalog_fixture *fixture, const char *name, const char *from,
                         const char *to)
{
    char memory[PROMOTION_ID_SIZE + 1];
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_stage_import(&command, &id, text_of("admin"), shop_id(name, memory),
                         &(struct import_request){text_of(from), text_of(to)});
    return fixture_apply(fixture, &command);
}

static enum error import_untagged(struct catalog_fixture *fixture, const char *name, const char *to,
                                  const struct digest *untagged)
{
    char memory[PROMOTION_ID_SIZE + 1];
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_stage_import(
        &command, &id, text_of("admin"), shop_id(name, memory),
        &(struct import_request){text_of("dev/old/web"), text_of(to), untagged, 1});
    return fixture_apply(fixture, &command);
}

static uint64_t prod_revision(struct catalog_fixture *fixture)
{
    struct catalog_txn txn;
    uint64_t revision;

    catalog_read(fixture->catalog, &txn);
    revision = promotion_stage_revision(&txn, text_of("shop"), text_of("prod"));
    catalog_read_end(&txn);
    return revision;
}

static void test_import__all_tags_as_one_revision(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest one = fixture_image(fixture, "dev/old/web", "one", "1.0");
    struct digest two = fixture_image(fixture, "dev/old/web", "two", "2.0");
    char memory[PROMOTION_ID_SIZE + 1];
    struct promotion promotion;
    struct catalog_txn txn;
    struct tag_interval tag;

    assert_int_equal(import(fixture, "a", "dev/old/web", "prod/shop/web"), OK);
    catalog_read(fixture->catalog, &txn);
    assert_int_equal(catalog_tag_interval(&txn, text_of("prod/shop/web"), text_of("1.0"), &tag),
                     OK);
    assert_true(digest_equal(&tag.digest, &one));
    assert_true(bytes_equal(tag.from_promotion, shop_id("a", memory)));
    assert_int_equal(catalog_tag_interval(&txn, text_of("prod/shop/web"), text_of("2.0"), &tag),
                     OK);
    assert_true(digest_equal(&tag.digest, &two));
    assert_int_equal(promotion_load(&txn, shop_id("a", memory), &promotion), OK);
    assert_int_equal(promotion.state, PROMOTION_COMMITTED);
    assert_true(promotion_is(&promotion, KIND_IMPORT));
    assert_int_equal(promotion.n_items, 2);
    assert_int_equal(promotion.stage_revision, 1);
    promotion_destroy(&promotion);
    catalog_read_end(&txn);

    /* Nothing is new, so there is no revision. */
    assert_int_equal(import(fixture, "b", "dev/old/web", "prod/shop/web"), OK);
    assert_int_equal(prod_revision(fixture), 1);
    assert_int_equal(import(fixture, "c", "dev/old/web", "prod/shop/api"), OK);
}

static void test_import__is_repeated_only_from_level_12_on(void **)
{
    for (unsigned level = LEVEL_11; level <= LEVEL_12; level++) {
        struct catalog_fixture fixture;
        struct digest untagged;

        shop_open_at(&fixture, level);
        untagged = fixture_image(&fixture, "dev/old/web", "one", "1.0");
        fixture_image(&fixture, "dev/old/web", "two", "1.0");
        assert_int_equal(import_untagged(&fixture, "a", "prod/shop/api", &untagged),
                         level == LEVEL_11 ? ERROR_INVALID : OK);
        assert_int_equal(shop_has_manifest(&fixture, "prod/shop/api", &untagged),
                         level == LEVEL_12);
        assert_int_equal(import(&fixture, "b", "dev/old/web", "prod/shop/web"), OK);
        assert_false(shop_has_manifest(&fixture, "prod/shop/web", &untagged));
        fixture_image(&fixture, "dev/old/web", "three", "3.0");
        assert_int_equal(import(&fixture, "c", "dev/old/web", "prod/shop/web"),
                         level == LEVEL_11 ? ERROR_EXISTS : OK);
        assert_int_equal(has_tag(&fixture, "prod/shop/web", "3.0"), level == LEVEL_12);
        fixture_release(&fixture);
    }
}

static void test_import__ends_with_the_first_promotion(void **state)
{
    struct catalog_fixture *fixture = *state;

    fixture_image(fixture, "dev/old/web", "one", "1.0");
    assert_int_equal(import(fixture, "a", "dev/old/web", "test/shop/web"), OK);
    shop_promote_to_test(fixture, "P", "two", "2.0");
    fixture_image(fixture, "dev/old/web", "three", "3.0");
    assert_int_equal(import(fixture, "b", "dev/old/web", "test/shop/web"), ERROR_EXISTS);
    assert_int_equal(import(fixture, "c", "dev/old/web", "test/shop/api"), OK);
}

/* Level 11 did not record the promotion. */
static void test_import__does_not_resume_after_an_upgrade(void **)
{
    struct catalog_fixture fixture;

    shop_open_at(&fixture, LEVEL_11);
    shop_promote_to_test(&fixture, "P", "one", "1.0");
    fixture.time_ms += DAY_MS;
    shop_announce(&fixture, 1, LEVEL_12);
    shop_announce(&fixture, 2, LEVEL_12);
    fixture_image(&fixture, "dev/old/web", "two", "2.0");
    assert_int_equal(import(&fixture, "a", "dev/old/web", "test/shop/web"), ERROR_EXISTS);
    fixture_release(&fixture);
}

static void test_import__refusals_change_nothing(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct catalog_txn txn;
    struct tag_record tag;

    fixture_image(fixture, "dev/old/web", "one", "1.0");
    assert_int_equal(import(fixture, "a", "dev/old/web", "dev/shop/web"), ERROR_INVALID);
    assert_int_equal(import(fixture, "a", "dev/old/web", "elsewhere"), ERROR_INVALID);
    assert_int_equal(import(fixture, "a", "dev/old/none", "prod/shop/web"), ERROR_NOT_FOUND);
    assert_int_equal(import(fixture, "a", "Dev", "prod/shop/web"), ERROR_INVALID);
    catalog_read(fixture->catalog, &txn);
    assert_int_not_equal(catalog_tag(&txn, text_of("prod/shop/web"), text_of("1.0"), &tag), OK);
    assert_int_equal(promotion_stage_revision(&txn, text_of("shop"), text_of("prod")), 0);
    catalog_read_end(&txn);
}

/* More images than a promotion lists: the tags have all of them. */
static void test_import__many_images(void **state)
{
    struct catalog_fixture *fixture = *state;
    char memory[PROMOTION_ID_SIZE + 1], name[32];
    struct promotion promotion;
    struct catalog_txn txn;
    struct tag_record tag;
    const size_t n = PROMOTION_ITEMS_MAX + 5;

    for (size_t i = 0; i < n; i++) {
        snprintf(name, sizeof name, "v%zu", i);
        fixture_image(fixture, "dev/old/web", name, name);
    }
    assert_int_equal(import(fixture, "a", "dev/old/web", "prod/shop/web"), OK);
    catalog_read(fixture->catalog, &txn);
    for (size_t i = 0; i < n; i++) {
        snprintf(name, sizeof name, "v%zu", i);
        assert_int_equal(catalog_tag(&txn, text_of("prod/shop/web"), text_of(name), &tag), OK);
    }
    assert_int_equal(promotion_load(&txn, shop_id("a", memory), &promotion), OK);
    assert_int_equal(promotion.n_items, PROMOTION_ITEMS_MAX);
    promotion_destroy(&promotion);
    catalog_read_end(&txn);
}

static void test_import__meets_freezes_and_quarantines(void **state)
{
    struct catalog_fixture *fixture = *state;

    fixture_image(fixture, "dev/old/web", "one", "1.0");
    fixture_image(fixture, "dev/old/web", "two", "2.0");
    put_hold(
        fixture, "F",
        (struct hold){.kind = HOLD_FREEZE, .pipeline = text_of("shop"), .stage = text_of("prod")});
    assert_int_equal(import(fixture, "a", "dev/old/web", "prod/shop/web"), ERROR_GATE);
    assert_int_equal(import(fixture, "b", "dev/old/web", "test/shop/web"), OK);
    fixture->time_ms += 2 * DAY_MS;
    put_hold(fixture, "Q",
             (struct hold){.kind = HOLD_QUARANTINE, .digest = digest_of_text("layer of two")});
    assert_int_equal(import(fixture, "a", "dev/old/web", "prod/shop/web"), ERROR_GATE);
    assert_false(has_tag(fixture, "prod/shop/web", "1.0"));
    fixture->time_ms += 2 * DAY_MS;
    assert_int_equal(import(fixture, "a", "dev/old/web", "prod/shop/web"), OK);
}

#define TAKES_VERSIONS                                                                             \
    "{\"stages\":[{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"},"                 \
    "{\"name\":\"prod\",\"repos\":\"prod/shop/*\",\"write\":\"promotion-only\",\"from\":\"dev\","  \
    "\"tags\":{\"version\":\"numbers\"}}]}"

/* Entries of earlier levels keep their result. */
static void test_import__meets_the_rules_for_tags(void **)
{
    for (unsigned level = LEVEL_6; level <= LEVEL_7; level++) {
        struct catalog_fixture fixture;

        shop_open_at(&fixture, level);
        assert_int_equal(shop_pipeline(&fixture, "shop", TAKES_VERSIONS), OK);
        fixture_image(&fixture, "dev/old/web", "one", "1.0");
        assert_int_equal(import(&fixture, "a", "dev/old/web", "prod/shop/web"), OK);
        fixture_image(&fixture, "dev/old/web", "one", "latest");
        assert_int_equal(import(&fixture, "b", "dev/old/web", "prod/shop/api"),
                         level == LEVEL_7 ? ERROR_INVALID : OK);
        fixture_release(&fixture);
    }
}

static struct reference reference_of(enum reference_kind kind, const char *text, bool is_runnable)
{
    return (struct reference){.kind = kind,
                              .digest = digest_of_text(text),
                              .size = strlen(text),
                              .is_runnable = is_runnable};
}

/* No record of the import would show it. */
static void test_import__brings_no_image_as_an_attachment(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image = fixture_image(fixture, "dev/old/web", "one", "1.0");
    const struct reference references[] = {reference_of(REFERENCE_CONFIG, "config of one", true),
                                           reference_of(REFERENCE_LAYER, "layer of one", true)};
    struct manifest_put put = fixture_put_of("dev/old/web", "hidden");

    put.subject = image;
    put.references = references;
    put.n_references = 2;
    assert_int_equal(fixture_put(fixture, &put), OK);
    assert_int_equal(import(fixture, "a", "dev/old/web", "prod/shop/web"), ERROR_INVALID);
}

/* Test and prod get different signatures under one tag, and the promotion P waits for the merge. */
static void diverge(struct catalog_fixture *fixture)
{
    struct digest image = fixture_image(fixture, "dev/a", "one", "1.0");
    char tag[ATTACHMENT_TAG_SIZE];

    attachment_tag(&image, 3, tag);
    fixture_image(fixture, "dev/a", "a", tag);
    fixture_image(fixture, "dev/b", "one", "0.9");
    fixture_image(fixture, "dev/b", "b", tag);
    assert_int_equal(import(fixture, "a", "dev/a", "test/shop/web"), OK);
    assert_int_equal(import(fixture, "b", "dev/b", "prod/shop/web"), OK);
    assert_int_equal(shop_create(fixture, "P", "prod", "test/shop/web", "1.0").status, OK);
}

/* It brings prod's signature into test. */
static enum error merge_both(struct catalog_fixture *fixture)
{
    struct digest image = fixture_put_of("dev/a", "one").digest;
    const struct reference references[] = {reference_of(REFERENCE_CONFIG, "config of a", false),
                                           reference_of(REFERENCE_LAYER, "layer of a", false),
                                           reference_of(REFERENCE_LAYER, "layer of b", false)};
    struct manifest_put put = fixture_put_of("test/shop/web", "both");
    char memory[PROMOTION_ID_SIZE + 1], tag[ATTACHMENT_TAG_SIZE];
    struct attachment_merge merge = {.promotion = shop_id("P", memory),
                                     .source = text_of("test/shop/web"),
                                     .target = text_of("prod/shop/web"),
                                     .put = &put};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    attachment_tag(&image, 3, tag);
    put.references = references;
    put.n_references = 3;
    merge.tag = text_of(tag);
    merge.ours = fixture_put_of("dev/a", "a").digest;
    merge.theirs = fixture_put_of("dev/b", "b").digest;
    put.as_of_ms = fixture->time_ms;
    command_attachment_merge(&command, &id, text_of("node/1"), &merge);
    return fixture_apply(fixture, &command);
}

static void test_import__a_merge_of_attachments_meets_holds_too(void **state)
{
    struct catalog_fixture *fixture = *state;

    diverge(fixture);
    put_hold(
        fixture, "F",
        (struct hold){.kind = HOLD_FREEZE, .pipeline = text_of("shop"), .stage = text_of("test")});
    assert_int_equal(merge_both(fixture), ERROR_CONFLICT);
    fixture->time_ms += 2 * DAY_MS;
    assert_int_equal(merge_both(fixture), OK);
}

#define EXEMPTIONS "\"override\":{\"users\":[\"alice\",\"bob\"],\"min\":2,\"freezes\":true}"
#define ALLOWS_EXEMPTIONS                                                                          \
    "{\"stages\":[{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"},"                 \
    "{\"name\":\"test\",\"repos\":\"test/shop/*\",\"write\":\"promotion-only\","                   \
    "\"from\":\"dev\"," EXEMPTIONS "},"                                                            \
    "{\"name\":\"prod\",\"repos\":\"prod/shop/*\",\"write\":\"promotion-only\","                   \
    "\"from\":\"test\"," EXEMPTIONS "}]}"

static void exempt(struct catalog_fixture *fixture, const char *name)
{
    static const char *const people[] = {"alice", "bob"};
    struct promotion promotion = shop_load(fixture, name);

    for (size_t i = 0; i < 2; i++) {
        struct buffer command = fixture_command();
        struct command_id id = fixture_id(fixture);
        struct shop_result result;

        command_promotion_exempt(&command, &id, text_of(people[i]), promotion.id, text_of(""),
                                 text_of("INC-7"), 0, &promotion.plan_hash);
        result = shop_result_of(fixture, &command);
        assert_int_equal(result.error, OK);
        assert_int_equal(result.status, OK);
    }
    promotion_destroy(&promotion);
}

/* The freeze covers both stages, but the exemption is only for what enters prod. */
static void test_import__a_merge_is_not_exempt_with_its_promotion(void **state)
{
    struct catalog_fixture *fixture = *state;

    assert_int_equal(shop_pipeline(fixture, "shop", ALLOWS_EXEMPTIONS), OK);
    diverge(fixture);
    put_hold(fixture, "F", (struct hold){.kind = HOLD_FREEZE, .pipeline = text_of("shop")});
    exempt(fixture, "P");
    assert_int_equal(merge_both(fixture), ERROR_CONFLICT);
    fixture->time_ms += 2 * DAY_MS;
    assert_int_equal(merge_both(fixture), OK);
}

static void test_import__is_not_exempt_with_a_promotion_of_the_same_image(void **state)
{
    struct catalog_fixture *fixture = *state;

    assert_int_equal(shop_pipeline(fixture, "shop", ALLOWS_EXEMPTIONS), OK);
    shop_user(fixture, "alice", "test/**", ACTION_PULL | ACTION_APPROVE);
    shop_user(fixture, "bob", "test/**", ACTION_PULL | ACTION_APPROVE);
    fixture_image(fixture, "dev/shop/web", "one", "1.0");
    assert_int_equal(shop_create(fixture, "P", "test", "dev/shop/web", "1.0").status, OK);
    put_hold(fixture, "F", (struct hold){.kind = HOLD_FREEZE, .pipeline = text_of("shop")});
    exempt(fixture, "P");
    assert_int_equal(import(fixture, "a", "dev/shop/web", "test/shop/web"), ERROR_GATE);
    assert_false(has_tag(fixture, "test/shop/web", "1.0"));
    assert_int_equal(shop_commit(fixture, "P").status, OK);
    assert_true(has_tag(fixture, "test/shop/web", "1.0"));
}

#define PROD_IS_OPEN                                                                               \
    "{\"stages\":[{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"},"                 \
    "{\"name\":\"test\",\"repos\":\"test/shop/*\",\"write\":\"promotion-only\",\"from\":\"dev\"}," \
    "{\"name\":\"prod\",\"repos\":\"prod/shop/*\",\"write\":\"open\",\"from\":\"test\"}]}"

/* Whoever may push to the later stage could bring any image into the earlier one. */
static void test_import__a_merge_takes_nothing_from_an_open_stage(void **state)
{
    struct catalog_fixture *fixture = *state;

    diverge(fixture);
    assert_int_equal(shop_pipeline(fixture, "shop", PROD_IS_OPEN), OK);
    assert_int_equal(merge_both(fixture), ERROR_CONFLICT);
}

/* May two attachments, each with one reference, be merged for a promotion from test to prod? */
static enum error admit(struct catalog_fixture *fixture, struct reference ours,
                        struct reference theirs)
{
    const struct promotion promotion = {
        .pipeline = text_of("shop"), .from = text_of("test"), .to = text_of("prod")};
    struct attachment_merge merge = {.source = text_of("dev/a"), .target = text_of("dev/b")};
    struct manifest_put put = fixture_put_of("dev/a", "ours");
    struct catalog_txn txn;
    enum error error;

    put.references = &ours;
    put.n_references = 1;
    merge.ours = put.digest;
    assert_int_equal(fixture_put(fixture, &put), OK);
    put = fixture_put_of("dev/b", "theirs");
    put.references = &theirs;
    put.n_references = 1;
    merge.theirs = put.digest;
    assert_int_equal(fixture_put(fixture, &put), OK);
    catalog_read(fixture->catalog, &txn);
    error = merge_admit(&txn, &promotion, &merge, fixture->time_ms, NULL);
    catalog_read_end(&txn);
    return error;
}

/* It has passed the gates of prod, but not those of test. */
static void test_import__a_merge_brings_no_image(void **state)
{
    const struct reference parts[] = {reference_of(REFERENCE_CONFIG, "config of b", true),
                                      reference_of(REFERENCE_LAYER, "layer of b", true)};
    struct manifest_put put = fixture_put_of("dev/b", "image");

    fixture_image(*state, "dev/a", "a", "1.0");
    fixture_image(*state, "dev/b", "b", "1.0");
    put.references = parts;
    put.n_references = 2;
    assert_int_equal(fixture_put(*state, &put), OK);
    assert_int_equal(admit(*state, reference_of(REFERENCE_MANIFEST, "a", false),
                           reference_of(REFERENCE_MANIFEST, "image", false)),
                     ERROR_INVALID);
}

/* Neither is runnable by itself. */
static void test_import__a_merge_makes_no_image(void **state)
{
    fixture_image(*state, "dev/a", "a", "1.0");
    fixture_image(*state, "dev/b", "b", "1.0");
    assert_int_equal(admit(*state, reference_of(REFERENCE_CONFIG, "config of a", true),
                           reference_of(REFERENCE_LAYER, "layer of b", true)),
                     ERROR_INVALID);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SHOP_TEST(test_import__all_tags_as_one_revision),
        cmocka_unit_test(test_import__is_repeated_only_from_level_12_on),
        SHOP_TEST(test_import__ends_with_the_first_promotion),
        cmocka_unit_test(test_import__does_not_resume_after_an_upgrade),
        SHOP_TEST(test_import__refusals_change_nothing),
        SHOP_TEST(test_import__many_images),
        SHOP_TEST(test_import__meets_freezes_and_quarantines),
        cmocka_unit_test(test_import__meets_the_rules_for_tags),
        SHOP_TEST(test_import__brings_no_image_as_an_attachment),
        SHOP_TEST(test_import__a_merge_of_attachments_meets_holds_too),
        SHOP_TEST(test_import__a_merge_is_not_exempt_with_its_promotion),
        SHOP_TEST(test_import__is_not_exempt_with_a_promotion_of_the_same_image),
        SHOP_TEST(test_import__a_merge_takes_nothing_from_an_open_stage),
        SHOP_TEST(test_import__a_merge_brings_no_image),
        SHOP_TEST(test_import__a_merge_makes_no_image),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
