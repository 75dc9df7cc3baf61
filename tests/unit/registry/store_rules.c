/* Write rules on every way in, and the ways that promotion/ has around them. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/machine/catalog.h"
#include "store/catalog/repositories/blob_commands.h"
#include "store/catalog/repositories/manifest_commands.h"
#include "store/catalog/table.h"
#include "tests/lib/content_fixture.h"

#define TEST_PROMOTE ((enum command_kind)901)

/* Takes "one" with its config and layer from dev/shop/web to prod/shop/web, tag v1. */
static void promote_apply(const struct command_context *context, struct unpacker *body,
                          struct outcome *)
{
    struct command_context promotion = *context;
    struct digest digest = digest_of_text("one"), config = digest_of_text("config of one"),
                  layer = digest_of_text("layer of one"), foreign = digest_of_text("foreign");

    unpack_skip(body);
    promotion.promotion = text_of("promotion-7");
    catalog_force_link(context->txn, text_of("prod/shop/web"), &config, context->stamp_ms);
    catalog_force_link(context->txn, text_of("prod/shop/web"), &layer, context->stamp_ms);
    catalog_force_link(context->txn, text_of("prod/shop/web"), &foreign, context->stamp_ms);
    catalog_force_manifest(context->txn, text_of("prod/shop/web"), &digest, &promotion,
                           text_of("dev/shop/web"));
    catalog_force_tag(context->txn, text_of("prod/shop/web"), text_of("v1"), &digest, &promotion);
}

static const struct command_row promote_row = {TEST_PROMOTE, "test.promote", promote_apply};

static const struct content_rule shop_rules[] = {
    {"dev/shop/*", "dev", WRITE_OPEN}, {"prod/shop/*", "prod", WRITE_PROMOTION_ONLY}, {NULL}};

static void start(struct catalog_fixture *fixture)
{
    content_fixture_init(fixture, 0);
    fixture_add_rows(fixture, &promote_row, 1);
    catalog_close(fixture->catalog);
    fixture_open(fixture);
}

static void promote(struct catalog_fixture *fixture)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_begin(&command, TEST_PROMOTE, &id, text_of("manager"));
    pack_nil(&command);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static enum write_mode mode_of(struct catalog_fixture *fixture, const char *repository)
{
    struct catalog_txn txn;
    struct write_rule rule;

    catalog_read(fixture->catalog, &txn);
    catalog_write_rule(&txn, text_of(repository), &rule);
    catalog_read_end(&txn);
    return rule.mode;
}

static void test_rules__most_strict_wins_and_replace(void **)
{
    static const struct content_rule wide[] = {{"**", "all", WRITE_OPEN}, {NULL}};
    struct catalog_fixture fixture;
    char hash[65];

    start(&fixture);
    assert_int_equal(mode_of(&fixture, "prod/shop/web"), WRITE_OPEN);
    content_set_rules(&fixture, "shop", shop_rules);
    content_set_rules(&fixture, "a-first-one", wide);
    assert_int_equal(mode_of(&fixture, "prod/shop/web"), WRITE_PROMOTION_ONLY);
    assert_int_equal(mode_of(&fixture, "prod/shop/web/sub"), WRITE_OPEN);
    assert_int_equal(mode_of(&fixture, "dev/shop/web"), WRITE_OPEN);
    content_set_rules(&fixture, "shop", (const struct content_rule[]){shop_rules[0], {NULL}});
    assert_int_equal(mode_of(&fixture, "prod/shop/web"), WRITE_OPEN);
    content_set_rules(&fixture, "shop", (const struct content_rule[]){{NULL}});
    fixture_hash(&fixture, hash);
    fixture_release(&fixture);
}

/* Every command of store/ that writes content, on a promotion-only repository. */
static void make_write(struct buffer *command, const struct command_id *id, size_t which)
{
    struct bytes prod = text_of("prod/shop/web"), dev = text_of("dev/shop/web");
    struct manifest_put put = fixture_put_of("prod/shop/web", "one");
    struct digest one = digest_of_text("one"), layer = digest_of_text("layer of one");
    struct bytes tag = text_of("v1");
    uint64_t holder = 1;

    switch (which) {
    case 0:
        command_manifest_put(command, id, text_of("ci"), &put);
        return;
    case 1:
        put.tags = &tag;
        put.n_tags = 1;
        put.allow_missing = true;
        command_manifest_put(command, id, text_of("ci"), &put);
        return;
    case 2:
        command_manifest_delete(command, id, text_of("ci"), prod, &one);
        return;
    case 3:
        command_tag_delete(command, id, text_of("ci"), prod, tag, NULL);
        return;
    case 4:
        command_blob_commit(command, id, text_of("ci"), prod, &layer, 12, 0, &holder, 1, 0);
        return;
    case 5:
        command_blob_mount(command, id, text_of("ci"), prod, dev, &layer);
        return;
    default:
        command_blob_unlink(command, id, text_of("ci"), prod, &layer);
        return;
    }
}

static void test_rules__no_way_into_a_promotion_only_repository(void **)
{
    struct catalog_fixture fixture;
    struct catalog_txn txn;
    char hash[65];
    size_t which;

    start(&fixture);
    (void)fixture_image(&fixture, "dev/shop/web", "one", "v1");
    content_set_rules(&fixture, "shop", shop_rules);
    promote(&fixture);
    for (which = 0; which < 7; which++) {
        struct buffer command = fixture_command();
        struct command_id id = fixture_id(&fixture);

        make_write(&command, &id, which);
        assert_int_equal(fixture_apply(&fixture, &command), ERROR_PROMOTION_ONLY);
        assert_string_equal(fixture.result.why.text,
                            "repository prod/shop/web accepts only promotions of pipeline shop "
                            "(stage prod): use 'caisson promote ... --to prod'");
    }
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(table_count(&txn, TABLE_TAGS), 2);
    catalog_read_end(&txn);
    fixture_hash(&fixture, hash);
    fixture_release(&fixture);
}

static void test_force__promotes_and_is_idempotent(void **)
{
    struct bytes prod = text_of("prod/shop/web");
    struct digest one = digest_of_text("one"), layer = digest_of_text("layer of one"),
                  foreign = digest_of_text("foreign");
    struct catalog_fixture fixture;
    struct manifest_record manifest;
    struct tag_record tag;
    struct catalog_txn txn;
    struct tag_interval interval;
    struct reference reference;
    size_t intervals = 0, references = 0;
    char hash[65];

    start(&fixture);
    (void)fixture_image(&fixture, "dev/shop/web", "one", "v1");
    content_set_rules(&fixture, "shop", shop_rules);
    promote(&fixture);
    promote(&fixture);
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(catalog_tag(&txn, prod, text_of("v1"), &tag), OK);
    assert_true(digest_equal(&tag.digest, &one));
    assert_int_equal(tag.index, 5);
    assert_int_equal(catalog_manifest(&txn, prod, &one, &manifest), OK);
    assert_int_equal(references_check(manifest.references), OK);
    REFERENCE_FOR_EACH (reference, &manifest) {
        references++;
    }
    assert_int_equal(references, 2);
    assert_int_equal(catalog_link(&txn, prod, &layer), OK);
    assert_int_equal(catalog_link(&txn, prod, &foreign), ERROR_BLOB_UNKNOWN);
    INTERVAL_FOR_EACH (interval, &txn, prod, BYTES_NONE) {
        assert_true(bytes_equal_string(interval.tag, "v1"));
        assert_true(bytes_equal_string(interval.from_promotion, "promotion-7"));
        assert_true(bytes_equal_string(interval.from_actor, "manager"));
        intervals++;
    }
    assert_int_equal(intervals, 1);
    catalog_read_end(&txn);
    fixture_hash(&fixture, hash);
    fixture_release(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_rules__most_strict_wins_and_replace),
        cmocka_unit_test(test_rules__no_way_into_a_promotion_only_repository),
        cmocka_unit_test(test_force__promotes_and_is_idempotent),
    };

    return cmocka_run_group_tests_name("store/rules", tests, NULL, NULL);
}
