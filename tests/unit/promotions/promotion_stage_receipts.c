#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/changes/policy_delete.h"
#include "promotion/holds/holds.h"
#include "promotion/receipts/stage_receipt_command.h"
#include "promotion/receipts/stage_receipts.h"
#include "promotion/record/attachment.h"
#include "promotion/record/receipted.h"
#include "promotion/retention/expire.h"
#include "store/catalog/cached/cache_commands.h"
#include "store/catalog/content/caches.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/content/content.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/untagged.h"
#include "store/catalog/replay.h"
#include "store/catalog/repositories/removal.h"
#include "tests/lib/keep_fixture.h"
#include "tests/lib/nested_fixture.h"
#include "tests/lib/promotion_fixture.h"
#include "tests/lib/retention_fixture.h"
#include "tests/lib/signing_key_fixture.h"
#include "tests/lib/virtual_fixture.h"

/* Which images have the receipts of a stage. The tests play the leader. */

#define SHOP_TEST(name) cmocka_unit_test_setup_teardown(name, shop_setup, shop_teardown)

#define RECEIPTS "receipts/prod"
#define PROD     "prod/shop/web"
#define WITH(prod)                                                                                 \
    "{\"stages\":[{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"},"                 \
    "{\"name\":\"prod\",\"repos\":\"prod/shop/*\",\"write\":\"promotion-only\",\"from\":\"dev\","  \
    "\"tags\":{\"keepRevisions\":0}" prod "}]}"
#define IN(repository) WITH(",\"receipts\":\"" repository "\"")

static struct digest promote_tag(struct catalog_fixture *fixture, const char *id, const char *tag)
{
    struct digest digest;

    assert_int_equal(shop_create_anew(fixture, id, "prod", "dev/shop/web", tag).status, OK);
    assert_int_equal(shop_commit(fixture, id).status, OK);
    assert_int_equal(shop_tag(fixture, PROD, tag, &digest), OK);
    return digest;
}

/* The id is also the image's name and tag. */
static struct digest promote(struct catalog_fixture *fixture, const char *id)
{
    (void)fixture_image(fixture, "dev/shop/web", id, id);
    return promote_tag(fixture, id, id);
}

static struct digest promote_index(struct catalog_fixture *fixture, const char *id,
                                   const char *first, const char *second)
{
    const struct reference parts[] = {
        {REFERENCE_MANIFEST, fixture_image(fixture, "dev/shop/web", first, NULL), strlen(first)},
        {REFERENCE_MANIFEST, fixture_image(fixture, "dev/shop/web", second, NULL), strlen(second)}};
    struct manifest_put put = fixture_put_of("dev/shop/web", id);
    const struct bytes tag = text_of(id);

    put.media_type = text_of(INDEX_TYPE);
    put.references = parts;
    put.n_references = 2;
    put.tags = &tag;
    put.n_tags = 1;
    assert_int_equal(fixture_put(fixture, &put), OK);
    return promote_tag(fixture, id, id);
}

static enum error store(struct catalog_fixture *fixture, const struct stage_receipt_wanted *wanted,
                        size_t n_holders)
{
    struct buffer command = fixture_command(), references = fixture_command();
    struct made_manifest pieces[RECEIPT_PIECES];
    struct command_id id = fixture_id(fixture);

    for (size_t i = 0; i < RECEIPT_PIECES; i++) {
        pieces[i] = (struct made_manifest){.digest = wanted->subject,
                                           .facts.size = 2,
                                           .holders = {1, 2},
                                           .n_holders = n_holders,
                                           .as_of_ms = fixture->time_ms};
        pieces[i].digest.raw[9] ^= (uint8_t)(i + 1);
        for (size_t k = 0; k < sizeof wanted->rotated_ms;
             k++) { /* Another key signs other bytes. */
            pieces[i].digest.raw[10 + k] ^= (uint8_t)(wanted->rotated_ms >> 8 * k);
        }
    }
    references_pack(&references, NULL, 0);
    pieces[RECEIPT_MANIFEST].facts.media_type = text_of(IMAGE_TYPE);
    pieces[RECEIPT_MANIFEST].facts.references = buffer_view(&references);
    command_stage_receipt_store(&command, &id, wanted, pieces);
    buffer_release(&references);
    return fixture_apply(fixture, &command);
}

/* last: of the review; returns whether that is over. */
static bool find(struct catalog_fixture *fixture, struct digest *last,
                 struct stage_receipts_work *work)
{
    struct table_key place = {.size = 0};
    struct catalog_txn txn;
    bool is_over;

    catalog_read(fixture->catalog, &txn);
    stage_receipts_find(&txn, fixture->time_ms, &place, work);
    is_over = stage_receipts_review(&txn, fixture->time_ms, last, work);
    catalog_read_end(&txn);
    for (size_t i = 0; i < work->n_wanted; i++) {
        assert_non_null(work->wanted[i].statement);
        json_decref(work->wanted[i].statement);
    }
    return is_over;
}

/* Do all work; returns the number of steps that had some. */
static size_t lead(struct catalog_fixture *fixture)
{
    struct digest last = {.algorithm = 0};
    struct stage_receipts_work work;

    for (size_t n = 0; n < 100;) {
        bool is_over = find(fixture, &last, &work);
        struct command_id id = fixture_id(fixture);
        struct buffer command;

        if (work.n_wanted == 0 && work.n_unsettled == 0 && !work.has_unsearched) {
            if (is_over) {
                return n;
            }
            continue;
        }
        for (size_t i = 0; i < work.n_wanted; i++) {
            assert_int_equal(store(fixture, &work.wanted[i], 2), OK);
        }
        command = fixture_command();
        command_stage_receipts_settle(&command, &id, &work);
        assert_int_equal(fixture_apply(fixture, &command), OK);
        n++;
    }
    fail_msg("the work does not end");
    return 0;
}

static bool has_in(struct catalog_fixture *fixture, const char *receipts, const char *image)
{
    struct digest digest = digest_of_text(image);
    char tag[ATTACHMENT_TAG_SIZE];

    attachment_tag(&digest, ATTACHMENT_TAG_ATT, tag);
    return shop_tag(fixture, receipts, tag, &digest) == OK;
}

static bool has(struct catalog_fixture *fixture, const char *image)
{
    return has_in(fixture, RECEIPTS, image);
}

static bool is_pending(struct catalog_fixture *fixture, const char *name, uint64_t n_images)
{
    char memory[PROMOTION_ID_SIZE + 1];
    struct catalog_txn txn;
    bool is_pending;

    catalog_read(fixture->catalog, &txn);
    is_pending = stage_receipts_are_pending(&txn, shop_id(name, memory));
    assert_int_equal(receipted_count_waiting(&txn), n_images);
    catalog_read_end(&txn);
    return is_pending;
}

static uint64_t count_records(struct catalog_fixture *fixture)
{
    struct catalog_txn txn;
    uint64_t n;

    catalog_read(fixture->catalog, &txn);
    n = table_count(&txn, TABLE_STAGE_RECEIPTS);
    catalog_read_end(&txn);
    return n;
}

static void quarantine(struct catalog_fixture *fixture, const char *name, struct hold hold)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    char memory[PROMOTION_ID_SIZE + 1];

    hold.id = shop_id(name, memory);
    hold.kind = HOLD_QUARANTINE;
    hold.reason = text_of("incident 7");
    command_hold_put(&command, &id, text_of("admin"), &hold);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static void lift(struct catalog_fixture *fixture, const char *name)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    char memory[PROMOTION_ID_SIZE + 1];

    command_hold_lift(&command, &id, text_of("admin"), shop_id(name, memory), text_of("over"));
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static void test_receipts__follow_the_commit_for_each_platform(void **state)
{
    struct catalog_fixture *fixture = *state;

    assert_int_equal(shop_pipeline(fixture, "shop", IN(RECEIPTS)), OK);
    (void)promote_index(fixture, "A", "amd", "arm");
    assert_true(is_pending(fixture, "A", 1));
    assert_false(is_pending(fixture, "B", 1));
    (void)promote_tag(fixture, "C", "A");
    assert_true(is_pending(fixture, "C", 1));
    assert_int_equal(lead(fixture), 1);
    assert_true(has(fixture, "A") && has(fixture, "amd") && has(fixture, "arm"));
    assert_false(is_pending(fixture, "A", 0));
    (void)promote_tag(fixture, "B", "A");
    assert_int_equal(lead(fixture), 0);
}

static void test_receipts__are_filled_in_by_steps(void **state)
{
    struct catalog_fixture *fixture = *state;
    char name[8];

    assert_int_equal(shop_pipeline(fixture, "shop", WITH("")), OK);
    for (unsigned i = 100; i < 170; i++) {
        snprintf(name, sizeof name, "%u", i);
        (void)promote(fixture, name);
    }
    assert_int_equal(count_records(fixture), 0);
    assert_int_equal(shop_pipeline(fixture, "shop", IN(RECEIPTS)), OK);
    assert_true(lead(fixture) > 70 / STAGE_RECEIPTS_STEP);
    for (unsigned i = 100; i < 170; i++) {
        snprintf(name, sizeof name, "%u", i);
        assert_true(has(fixture, name));
    }
}

static void test_receipts__go_with_the_entry_of_a_quarantine(void **state)
{
    struct catalog_fixture *fixture = *state;
    const struct digest arm = digest_of_text("arm");

    assert_int_equal(shop_pipeline(fixture, "shop", IN(RECEIPTS)), OK);
    (void)promote_index(fixture, "A", "amd", "arm");
    (void)promote_index(fixture, "B", "amd", "riscv");
    (void)lead(fixture);
    quarantine(fixture, "H1", (struct hold){.digest = arm});
    quarantine(
        fixture, "H2",
        (struct hold){.digest = arm, .blocks_pull = true, .repositories = text_of("dev/**")});
    assert_int_equal(lead(fixture), 0);
    assert_true(has(fixture, "arm"));
    quarantine(fixture, "H3", (struct hold){.digest = arm, .blocks_pull = true});
    assert_false(has(fixture, "A") || has(fixture, "arm"));
    assert_true(has(fixture, "B") && has(fixture, "amd"));
    assert_int_equal(lead(fixture), 0);
    lift(fixture, "H3");
    (void)lead(fixture);
    assert_true(has(fixture, "A") && has(fixture, "arm"));
}

static void test_receipts__return_when_the_quarantine_of_a_layer_ends(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct hold hold = {.blocks_pull = true, .until_ms = fixture->time_ms + HOUR_MS};
    const struct digest amd = digest_of_text("amd");
    struct manifest_record manifest;
    struct reference reference;
    struct catalog_txn txn;

    assert_int_equal(shop_pipeline(fixture, "shop", IN(RECEIPTS)), OK);
    (void)promote_index(fixture, "A", "amd", "arm");
    (void)lead(fixture);
    catalog_read(fixture->catalog, &txn);
    assert_int_equal(catalog_manifest(&txn, text_of(PROD), &amd, &manifest), OK);
    REFERENCE_FOR_EACH (reference, &manifest) {
        hold.digest = reference.digest;
    }
    catalog_read_end(&txn);
    quarantine(fixture, "H1", hold);
    (void)lead(fixture);
    assert_false(has(fixture, "A") || has(fixture, "amd") || has(fixture, "arm"));
    catalog_read(fixture->catalog, &txn);
    assert_int_equal(stage_receipts_review_due(&txn, fixture->time_ms), hold.until_ms);
    catalog_read_end(&txn);
    fixture->time_ms = hold.until_ms;
    (void)lead(fixture);
    assert_true(has(fixture, "A") && has(fixture, "amd") && has(fixture, "arm"));
}

static void test_receipts__are_judged_again_by_apply(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct stage_receipt_wanted other;
    struct stage_receipts_work work;
    struct digest image;

    assert_int_equal(shop_pipeline(fixture, "shop", IN(RECEIPTS)), OK);
    image = promote(fixture, "A");
    (void)find(fixture, &(struct digest){.algorithm = 0}, &work);
    assert_int_equal(work.n_wanted, 1);
    assert_int_equal(store(fixture, &work.wanted[0], 0), ERROR_UNAVAILABLE);
    other = work.wanted[0];
    other.subject = fixture_image(fixture, "dev/shop/web", "B", "B");
    assert_int_equal(store(fixture, &other, 2), OK);
    quarantine(fixture, "H1", (struct hold){.digest = image, .blocks_pull = true});
    assert_int_equal(store(fixture, &work.wanted[0], 2), OK);
    assert_false(has(fixture, "A") || has(fixture, "B") || is_pending(fixture, "A", 0));
}

static void rotate(struct catalog_fixture *fixture)
{
    uint8_t key[SIGNATURE_KEY_SIZE];

    assert_int_equal(fixture_signing_key(fixture, command_signing_key_put, key), OK);
    assert_int_equal(fixture_signing_key(fixture, command_signing_key_rotate, key), ERROR_CONFLICT);
    assert_int_equal(fixture_signing_key(fixture, command_signing_key_prepare, key), OK);
    assert_int_equal(fixture_signing_key(fixture, command_signing_key_rotate, key), OK);
}

/* Each receipt must be one manifest, so that no replaced one can be pulled by its digest. */
static void check_receipts(struct catalog_fixture *fixture, uint64_t n_outdated, size_t n_all)
{
    struct catalog_txn txn;
    size_t n = 0;

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(stage_receipts_count_outdated(&txn), n_outdated);
    ROW_FOR_EACH (row, manifest_cursor(&txn, text_of(RECEIPTS), &(struct digest){.algorithm = 0})) {
        n++;
    }
    catalog_read_end(&txn);
    assert_int_equal(n, n_all);
}

static void test_receipts__are_signed_again_after_a_rotation(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest held;

    assert_int_equal(shop_pipeline(fixture, "shop", IN(RECEIPTS)), OK);
    (void)promote_index(fixture, "A", "amd", "arm");
    (void)promote_index(fixture, "B", "amd", "riscv");
    held = promote(fixture, "C");
    (void)lead(fixture);
    check_receipts(fixture, 0, 6);
    rotate(fixture);
    check_receipts(fixture, 6, 6);
    quarantine(fixture, "H1", (struct hold){.digest = held, .blocks_pull = true});
    check_receipts(fixture, 5, 5);
    (void)lead(fixture);
    check_receipts(fixture, 0, 5);
    assert_false(has(fixture, "C") || is_pending(fixture, "A", 0));
    lift(fixture, "H1");
    (void)lead(fixture);
    check_receipts(fixture, 0, 6);
}

static void test_receipts__of_a_replaced_key_are_not_stored(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct stage_receipts_work work;

    assert_int_equal(shop_pipeline(fixture, "shop", IN(RECEIPTS)), OK);
    (void)promote(fixture, "A");
    for (unsigned i = 0; i < 2; i++) { /* The first key, and then a later one. */
        (void)find(fixture, &(struct digest){.algorithm = 0}, &work);
        rotate(fixture);
        assert_int_equal(store(fixture, &work.wanted[0], 2), OK);
        assert_false(has(fixture, "A"));
    }
    assert_int_equal(lead(fixture), 1);
    check_receipts(fixture, 0, 1);
}

static void test_receipts__go_when_the_image_is_collected(void **state)
{
    struct catalog_fixture *fixture = *state;
    const struct content_name name = {text_of(PROD), digest_of_text("A")};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_untagged_lifetime_put(&command, &id, text_of("admin"), text_of(""), HOUR_MS);
    assert_int_equal(fixture_apply(fixture, &command), OK);
    assert_int_equal(shop_pipeline(fixture, "shop", IN(RECEIPTS)), OK);
    (void)fixture_image(fixture, "dev/shop/web", "A", "stable");
    (void)promote_tag(fixture, "A", "stable");
    (void)fixture_image(fixture, "dev/shop/web", "B", "stable");
    (void)promote_tag(fixture, "B", "stable");
    (void)lead(fixture);
    assert_true(has(fixture, "A"));
    fixture->time_ms += 1000 * HOUR_MS;
    command = fixture_command();
    id = fixture_id(fixture);
    command_manifest_expire(&command, &id, text_of("caisson"), UINT64_MAX, &name, 1);
    assert_int_equal(fixture_apply(fixture, &command), OK);
    assert_false(shop_has_manifest(fixture, PROD, &name.digest) || has(fixture, "A"));
    assert_true(has(fixture, "B"));
}

static void test_receipts__follow_the_setting(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    assert_int_equal(shop_pipeline(fixture, "shop", IN(RECEIPTS)), OK);
    (void)promote(fixture, "A");
    (void)lead(fixture);
    assert_int_equal(shop_pipeline(fixture, "shop", IN(RECEIPTS "\",\"auto\":\"newest")), OK);
    assert_int_equal(lead(fixture), 0);
    assert_int_equal(shop_pipeline(fixture, "shop", IN("other")), OK);
    assert_int_equal(shop_pipeline(fixture, "shop", IN(RECEIPTS)), ERROR_INVALID);
    (void)lead(fixture);
    assert_true(!has(fixture, "A") && has_in(fixture, "other", "A"));
    assert_int_equal(shop_pipeline(fixture, "shop", WITH("")), OK);
    (void)lead(fixture);
    assert_false(has_in(fixture, "other", "A"));
    assert_int_equal(shop_pipeline(fixture, "shop", IN(RECEIPTS)), OK);
    (void)lead(fixture);
    assert_true(has(fixture, "A"));
    command_pipeline_delete(&command, &id, text_of("admin"), text_of("shop"));
    assert_int_equal(fixture_apply(fixture, &command), OK);
    (void)lead(fixture);
    assert_false(has(fixture, "A"));
    assert_int_equal(count_records(fixture), 0);
    assert_int_equal(fixture_blob(fixture, RECEIPTS, "open again"), OK);
}

#define OTHER(repos, more)                                                                         \
    "{\"stages\":[{\"name\":\"a\",\"repos\":\"" repos "\",\"write\":\"open\"},"                    \
    "{\"name\":\"b\",\"repos\":\"b/*\",\"write\":\"promotion-only\",\"from\":\"a\"" more "}]}"

static void test_receipts__have_a_repository_of_their_own(void **state)
{
    static const char *const refused[] = {
        IN("receipts/*"),
        IN(""),
        IN("dev/shop/receipts"),
        IN("prod/shop/receipts"),
        IN("used"),
        WITH(",\"receipts\":1"),
        "{\"stages\":[{\"name\":\"a\",\"repos\":\"a\",\"write\":\"open\",\"receipts\":\"r\"}]}",
        IN("r\"},{\"name\":\"b\",\"repos\":\"b/*\",\"write\":\"promotion-only\",\"from\":\"dev\","
           "\"receipts\":\"r")};
    struct catalog_fixture *fixture = *state;

    (void)fixture_image(fixture, "used", "image", "1.0");
    for (size_t i = 0; i < sizeof refused / sizeof refused[0]; i++) {
        assert_int_equal(shop_pipeline(fixture, "shop", refused[i]), ERROR_INVALID);
    }
    assert_int_equal(shop_pipeline(fixture, "shop", IN(RECEIPTS)), OK);
    assert_int_equal(fixture_blob(fixture, RECEIPTS, "pushed"), ERROR_DENIED);
    assert_int_equal(shop_pipeline(fixture, "other", OTHER("receipts/*", "")), ERROR_INVALID);
    assert_int_equal(
        shop_pipeline(fixture, "other", OTHER("a/*", ",\"receipts\":\"" RECEIPTS "\"")),
        ERROR_INVALID);
    assert_int_equal(shop_pipeline(fixture, "other", OTHER("a/*", ",\"receipts\":\"" PROD "\"")),
                     ERROR_INVALID);
    assert_int_equal(shop_pipeline(fixture, "other", OTHER("a/*", ",\"receipts\":\"r\"")), OK);
}

/* Promote "A" to a stage with receipts; returns the manifest of its receipt. */
static struct digest make_receipt(struct catalog_fixture *fixture, char tag[ATTACHMENT_TAG_SIZE])
{
    struct digest digest;

    assert_int_equal(shop_pipeline(fixture, "shop", IN(RECEIPTS)), OK);
    digest = promote(fixture, "A");
    (void)lead(fixture);
    attachment_tag(&digest, ATTACHMENT_TAG_ATT, tag);
    assert_int_equal(shop_tag(fixture, RECEIPTS, tag, &digest), OK);
    return digest;
}

static void test_receipts__are_changed_by_nobody_else(void **state)
{
    struct catalog_fixture *fixture = *state;
    char tag[ATTACHMENT_TAG_SIZE];
    const struct digest receipt = make_receipt(fixture, tag);
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_repository_delete(&command, &id, text_of("admin"), text_of(RECEIPTS),
                              &(struct digest){.algorithm = 0});
    assert_int_equal(fixture_apply(fixture, &command), ERROR_DENIED);
    assert_int_equal(delete_tag(fixture, RECEIPTS, tag), ERROR_DENIED);
    assert_int_equal(expire_tag(fixture, RECEIPTS, tag, &receipt, HOUR_MS), ERROR_DENIED);
    assert_int_equal(put_virtual(fixture, "receipts", "apps,base", NULL, NULL), ERROR_CONFLICT);
    assert_true(has(fixture, "A"));
    quarantine(fixture, "H1", (struct hold){.digest = digest_of_text("A"), .blocks_pull = true});
    assert_int_equal(undelete(fixture, RECEIPTS, tag, &receipt), ERROR_DENIED);
    assert_false(shop_has_manifest(fixture, RECEIPTS, &receipt));
}

static void test_receipts__outlast_retention_and_caches(void **state)
{
    struct catalog_fixture *fixture = *state;
    char tag[ATTACHMENT_TAG_SIZE];
    const struct content_name name = {text_of(RECEIPTS), make_receipt(fixture, tag)};
    const struct retention_rule strict = {.newest = 1};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    struct catalog_txn txn;

    command_cache_put(&command, &id, text_of("admin"), text_of("receipts/**"), 1u << 30);
    assert_int_equal(fixture_apply(fixture, &command), OK);
    catalog_read(fixture->catalog, &txn);
    assert_true(catalog_is_cache(&txn, text_of("receipts/other")));
    assert_false(catalog_is_cache(&txn, text_of(RECEIPTS)));
    catalog_read_end(&txn);
    fixture->time_ms += HOUR_MS;
    (void)promote(fixture, "B");
    (void)lead(fixture);
    assert_int_equal(put_rule_of(fixture, "all", "receipts/**", "*", NULL, &strict), OK);
    assert_int_equal(put_rule_of(fixture, "prod", "receipts/**", "*", "prod", &strict), OK);
    fixture->time_ms += 1000 * HOUR_MS;
    assert_int_equal(retention_run(fixture), 0);
    command = fixture_command();
    id = fixture_id(fixture);
    command_manifest_expire(&command, &id, text_of("caisson"), UINT64_MAX, &name, 1);
    assert_int_equal(fixture_apply(fixture, &command), OK);
    assert_true(has(fixture, "A") && has(fixture, "B"));
}

static void test_receipts__need_their_level(void **)
{
    struct catalog_fixture fixture;

    shop_open_at(&fixture, LEVEL_7 - 1);
    assert_int_equal(shop_pipeline(&fixture, "shop", IN(RECEIPTS)), ERROR_INVALID);
    assert_int_equal(shop_pipeline(&fixture, "shop", WITH("")), OK);
    (void)promote(&fixture, "A");
    assert_int_equal(count_records(&fixture), 0);
    fixture_end(&fixture);
}

static void test_receipts__a_quarantine_may_cover_an_unread_part(void **)
{
    struct catalog_fixture fixture;

    shop_open_at(&fixture, LEVEL_7);
    assert_int_equal(shop_pipeline(&fixture, "shop", IN(RECEIPTS)), OK);
    nested_beyond_limit(&fixture, "dev/shop/web");
    (void)promote_tag(&fixture, "A", "deep");
    (void)promote(&fixture, "B");
    shop_announce(&fixture, 1, LEVEL_8);
    shop_announce(&fixture, 2, LEVEL_8);
    (void)lead(&fixture);
    assert_true(has(&fixture, "9") && has(&fixture, "B"));
    quarantine(&fixture, "H1",
               (struct hold){.digest = digest_of_text("another image"), .blocks_pull = true});
    (void)lead(&fixture);
    assert_false(has(&fixture, "9"));
    assert_true(has(&fixture, "B"));
    fixture_end(&fixture);
}

/* Push an index of the image "amd" and of the attestation "kit". */
static struct digest push_build(struct catalog_fixture *fixture, const char *name)
{
    const struct reference parts[] = {
        {REFERENCE_MANIFEST, fixture_image(fixture, "dev/shop/web", "amd", "alone"), 3, false,
         "linux/amd64"},
        {REFERENCE_MANIFEST, fixture_image(fixture, "dev/shop/web", "kit", NULL), 3, false,
         "unknown/unknown"}};
    struct manifest_put put = fixture_put_of("dev/shop/web", name);

    put.media_type = text_of(INDEX_TYPE);
    put.references = parts;
    put.n_references = 2;
    assert_int_equal(fixture_put(fixture, &put), OK);
    return put.digest;
}

static bool is_served(struct catalog_fixture *fixture, const char *content)
{
    const struct digest digest = digest_of_text(content);
    struct catalog_txn txn;
    struct hold hold;
    bool is_allowed;

    catalog_read(fixture->catalog, &txn);
    is_allowed = hold_allows_pull(&txn, text_of(PROD), &digest, NULL, fixture->time_ms, &hold);
    catalog_read_end(&txn);
    return is_allowed;
}

static uint64_t measure_platforms(struct catalog_fixture *fixture)
{
    struct catalog_txn txn;
    uint64_t size;

    catalog_read(fixture->catalog, &txn);
    size = holds_measure_platforms(&txn, fixture->time_ms);
    catalog_read_end(&txn);
    return size;
}

static void test_receipts__go_with_the_quarantine_of_an_index_that_shares_a_platform(void **state)
{
    struct catalog_fixture *fixture = *state;
    const struct digest first = push_build(fixture, "first"),
                        second = push_build(fixture, "second");

    assert_int_equal(shop_pipeline(fixture, "shop", IN(RECEIPTS)), OK);
    (void)promote_tag(fixture, "A", "alone");
    (void)lead(fixture);
    quarantine(fixture, "H1", (struct hold){.digest = first, .blocks_pull = true});
    assert_false(has(fixture, "amd") || is_served(fixture, "amd"));
    assert_true(is_served(fixture, "kit") && is_served(fixture, "layer of amd"));
    quarantine(fixture, "H2", (struct hold){.digest = second, .blocks_pull = true});
    lift(fixture, "H1");
    (void)lead(fixture);
    assert_true(is_served(fixture, "first") && !has(fixture, "amd"));
    lift(fixture, "H2");
    (void)lead(fixture);
    assert_true(has(fixture, "amd"));
}

static void delete_and_collect(struct catalog_fixture *fixture, const char *repository,
                               const struct digest *digest)
{
    struct blob_record blob;
    struct catalog_txn txn;

    assert_int_equal(fixture_delete_manifest(fixture, repository, digest), OK);
    for (unsigned i = 0; i < 3; i++) {
        struct buffer command = fixture_command();
        struct command_id id;

        fixture->time_ms += 1000 * HOUR_MS;
        id = fixture_id(fixture);
        command_collect(&command, &id, text_of("caisson"), fixture->time_ms, COLLECT_MAX);
        assert_int_equal(fixture_apply(fixture, &command), OK);
    }
    catalog_read(fixture->catalog, &txn);
    assert_int_not_equal(catalog_blob(&txn, digest, &blob), OK);
    catalog_read_end(&txn);
}

static void test_receipts__an_old_quarantine_covers_deep_platforms_and_outlasts_them(void **)
{
    const struct digest top = nested_digest(12);
    struct catalog_fixture fixture;

    shop_open_at(&fixture, LEVEL_7);
    assert_int_equal(shop_pipeline(&fixture, "shop", IN(RECEIPTS)), OK);
    (void)push_build(&fixture, "0");
    (void)promote_tag(&fixture, "A", "alone");
    for (unsigned child = 0; child < 12; child++) {
        assert_int_equal(nested_put(&fixture, "dev/shop/web", child + 1, &child, 1, NULL), OK);
    }
    quarantine(&fixture, "H1", (struct hold){.digest = top, .blocks_pull = true});
    (void)lead(&fixture);
    assert_true(has(&fixture, "amd") && is_served(&fixture, "amd"));
    assert_int_equal(measure_platforms(&fixture), 0);
    shop_announce(&fixture, 1, LEVEL_8);
    shop_announce(&fixture, 2, LEVEL_8);
    assert_true(measure_platforms(&fixture) > 0);
    (void)lead(&fixture);
    assert_false(has(&fixture, "amd") || is_served(&fixture, "amd"));
    delete_and_collect(&fixture, "dev/shop/web", &top);
    assert_false(is_served(&fixture, "amd"));
    fixture_end(&fixture);
}

static void test_receipts__a_quarantine_may_come_before_its_index(void **state)
{
    struct catalog_fixture *fixture = *state;
    const struct digest index = digest_of_text("index");

    quarantine(fixture, "H1", (struct hold){.digest = index, .blocks_pull = true});
    assert_true(is_served(fixture, "amd"));
    (void)push_build(fixture, "index");
    assert_false(is_served(fixture, "amd"));
    delete_and_collect(fixture, "dev/shop/web", &index);
    assert_false(is_served(fixture, "amd"));
}

/* Each tag gets another manifest with the same config and layer. */
static struct digest push_same_content(struct catalog_fixture *fixture, const char *name)
{
    struct reference parts[] = {{REFERENCE_CONFIG, digest_of_text("c"), 1, .is_runnable = true},
                                {REFERENCE_LAYER, digest_of_text("l"), 1, .is_runnable = true}};
    struct manifest_put put = fixture_put_of("dev/shop/web", name);
    struct bytes tag = text_of(name);

    assert_int_equal(fixture_blob(fixture, "dev/shop/web", "c"), OK);
    assert_int_equal(fixture_blob(fixture, "dev/shop/web", "l"), OK);
    put.references = parts;
    put.n_references = 2;
    put.tags = &tag;
    put.n_tags = 1;
    assert_int_equal(fixture_put(fixture, &put), OK);
    return put.digest;
}

static void test_quarantine__stops_the_same_content_from_its_level_on_and_outlasts_it(void **)
{
    struct catalog_fixture fixture;
    struct digest held;

    shop_open_at(&fixture, LEVEL_7);
    assert_int_equal(shop_pipeline(&fixture, "shop", IN(RECEIPTS)), OK);
    held = push_same_content(&fixture, "1");
    (void)push_same_content(&fixture, "2");
    (void)push_same_content(&fixture, "3");
    quarantine(&fixture, "H1", (struct hold){.digest = held});
    (void)promote_tag(&fixture, "A", "2");
    assert_int_equal(shop_create(&fixture, "B", "prod", "dev/shop/web", "3").status, OK);
    shop_announce(&fixture, 1, LEVEL_8);
    shop_announce(&fixture, 2, LEVEL_8);
    assert_string_equal(shop_commit(&fixture, "B").code, "QUARANTINED");
    delete_and_collect(&fixture, "dev/shop/web", &held);
    assert_int_equal(shop_create(&fixture, "C", "prod", "dev/shop/web", "3").status, OK);
    assert_string_equal(shop_commit(&fixture, "C").code, "QUARANTINED");
    fixture_end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SHOP_TEST(test_receipts__follow_the_commit_for_each_platform),
        SHOP_TEST(test_receipts__are_filled_in_by_steps),
        SHOP_TEST(test_receipts__go_with_the_entry_of_a_quarantine),
        SHOP_TEST(test_receipts__return_when_the_quarantine_of_a_layer_ends),
        SHOP_TEST(test_receipts__are_judged_again_by_apply),
        SHOP_TEST(test_receipts__are_signed_again_after_a_rotation),
        SHOP_TEST(test_receipts__of_a_replaced_key_are_not_stored),
        SHOP_TEST(test_receipts__go_when_the_image_is_collected),
        SHOP_TEST(test_receipts__follow_the_setting),
        SHOP_TEST(test_receipts__have_a_repository_of_their_own),
        SHOP_TEST(test_receipts__are_changed_by_nobody_else),
        SHOP_TEST(test_receipts__outlast_retention_and_caches),
        SHOP_TEST(test_receipts__go_with_the_quarantine_of_an_index_that_shares_a_platform),
        SHOP_TEST(test_receipts__a_quarantine_may_come_before_its_index),
        cmocka_unit_test(test_receipts__an_old_quarantine_covers_deep_platforms_and_outlasts_them),
        cmocka_unit_test(test_quarantine__stops_the_same_content_from_its_level_on_and_outlasts_it),
        cmocka_unit_test(test_receipts__need_their_level),
        cmocka_unit_test(test_receipts__a_quarantine_may_cover_an_unread_part),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
