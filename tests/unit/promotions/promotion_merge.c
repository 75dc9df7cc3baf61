/* A source and a target have different attachments under one tag, so a node merges them.
 *
 * The promotion P takes api and web from dev to test, and only one of them has the conflict. The
 * attachments are indexes of referrers: test has "theirs", and dev has "ours". */

#include "promotion/evaluation/merge.h"
#include "promotion/record/attachment.h"
#include "store/catalog/content/read_only.h"
#include "store/catalog/replay.h"
#include "tests/lib/remote_fixture.h"
#include "tests/lib/set_fixture.h"

static const struct service {
    const char *source, *target;
} services[] = {{"dev/shop/api", "test/shop/api"}, {"dev/shop/web", "test/shop/web"}};

struct conflict {
    struct catalog_fixture fixture;
    char id[PROMOTION_ID_SIZE + 1], tag[ATTACHMENT_TAG_SIZE];
    struct reference both[2];
    struct manifest_put put;
    struct attachment_merge merge; /* The correct one. */
};

static struct reference entry_of(const char *name)
{
    return (struct reference){
        .kind = REFERENCE_MANIFEST, .digest = digest_of_text(name), .size = strlen(name)};
}

/* Put an index with one new entry under the tag. */
static struct digest push_index(struct conflict *conflict, const char *repository, const char *name,
                                const char *entry)
{
    struct manifest_put put = fixture_put_of(repository, name);
    const struct reference reference = entry_of(entry);
    const struct bytes tag = text_of(conflict->tag);

    (void)fixture_image(&conflict->fixture, repository, entry, NULL);
    put.media_type = text_of(INDEX_TYPE);
    put.references = &reference;
    put.tags = &tag;
    put.n_references = put.n_tags = 1;
    assert_int_equal(fixture_put(&conflict->fixture, &put), OK);
    return put.digest;
}

static void conflict_open(struct conflict *out, const struct service *service)
{
    struct catalog_fixture *fixture = &out->fixture;
    const struct digest image = digest_of_text(service->source);

    shop_open(fixture);
    for (size_t i = 0; i < 2; i++) {
        (void)fixture_image(fixture, services[i].source, services[i].source, "1.0");
    }
    attachment_tag(&image, 0, out->tag);
    out->merge = (struct attachment_merge){.promotion = shop_id("P", out->id),
                                           .source = text_of(service->source),
                                           .target = text_of(service->target),
                                           .tag = text_of(out->tag),
                                           .put = &out->put};
    out->merge.theirs = push_index(out, service->source, "theirs", "old signature");
    assert_int_equal(shop_create(fixture, "A", "test", service->source, "1.0").status, OK);
    assert_int_equal(shop_commit(fixture, "A").status, OK);
    out->merge.ours = push_index(out, service->source, "ours", "new signature");
    out->both[0] = entry_of("old signature");
    out->both[1] = entry_of("new signature");
    assert_int_equal(fixture_delete_manifest(fixture, service->source, &out->merge.theirs), OK);
    assert_int_equal(fixture_delete_manifest(fixture, service->source, &out->both[0].digest), OK);
    assert_int_equal(fixture_unlink(fixture, service->source, "config of old signature"), OK);
    assert_int_equal(fixture_unlink(fixture, service->source, "layer of old signature"), OK);
    set_request(fixture, "P", "dev", "test", "1.0");
    out->put = fixture_put_of(service->source, "both");
    out->put.media_type = text_of(INDEX_TYPE);
    out->put.references = out->both;
    out->put.n_references = 2;
    out->put.as_of_ms = fixture->time_ms;
}

static enum error merge(struct conflict *conflict)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(&conflict->fixture);

    command_attachment_merge(&command, &id, text_of("node/1"), &conflict->merge);
    return fixture_apply(&conflict->fixture, &command);
}

static bool has_union(struct conflict *conflict, const char *repository)
{
    const struct digest both = digest_of_text("both");
    struct digest tagged;

    assert_int_equal(shop_tag(&conflict->fixture, repository, conflict->tag, &tagged), OK);
    return digest_equal(&tagged, &both);
}

static void test_merge__the_promotion_waits_and_both_stages_get_everything(void **)
{
    for (size_t i = 0; i < 2; i++) {
        struct conflict conflict;
        struct catalog_fixture *fixture = &conflict.fixture;

        conflict_open(&conflict, &services[i]);
        assert_string_equal(shop_commit(fixture, "P").code, "ATTACHMENT_CONFLICT");
        assert_int_equal(merge(&conflict), OK);
        assert_true(has_union(&conflict, services[i].source));
        assert_true(shop_has_manifest(fixture, services[i].source, &conflict.both[0].digest));
        assert_true(has_link(fixture, services[i].source, "config of old signature"));
        assert_true(has_link(fixture, services[i].source, "layer of old signature"));
        assert_false(shop_has_manifest(fixture, services[i].source, &conflict.merge.theirs));
        assert_string_equal(shop_commit(fixture, "P").code, "CLOSURE_CHANGED");
        /* Both copies of the new manifest count. */
        assert_int_equal(shop_commit(fixture, "P").status, OK);
        assert_true(has_union(&conflict, services[i].target));
        fixture_end(fixture);
    }
}

/* --- refusals --------------------------------------------------------------------------------- */

static void outdate_ours(struct conflict *conflict)
{
    (void)push_index(conflict, "dev/shop/web", "later", "third signature");
}

static void mistake_theirs(struct conflict *conflict)
{
    conflict->merge.theirs = conflict->both[0].digest;
}

static void leave_out_ours(struct conflict *conflict)
{
    conflict->put.n_references = 1;
}

static void name_another_promotion(struct conflict *conflict)
{
    assert_int_equal(shop_create(&conflict->fixture, "Q", "test", "dev/shop/api", "1.0").status,
                     OK);
    conflict->merge.promotion = shop_id("Q", conflict->id);
}

static void name_an_ended_promotion(struct conflict *conflict)
{
    conflict->merge.promotion = shop_id("A", conflict->id);
}

static void name_an_ordinary_tag(struct conflict *conflict)
{
    conflict->merge.tag = text_of("1.0");
}

static void leave_out_the_digest(struct conflict *conflict)
{
    conflict->put.digest = (struct digest){};
}

static void leave_out_the_copies(struct conflict *conflict)
{
    conflict->put.n_holders = 0;
}

static void close_the_source(struct conflict *conflict)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(&conflict->fixture);

    command_read_only_put(&command, &id, text_of("admin"), text_of("dev/**"), text_of("repair"));
    assert_int_equal(fixture_apply(&conflict->fixture, &command), OK);
}

static void test_merge__a_wrong_one_changes_nothing(void **)
{
    static const struct {
        const char *name;
        void (*spoil)(struct conflict *conflict);
        enum error error;
    } rows[] = {
        {"the source's tag has moved", outdate_ours, ERROR_CONFLICT},
        {"the target's tag names something else", mistake_theirs, ERROR_CONFLICT},
        {"an attachment is missing", leave_out_ours, ERROR_INVALID},
        {"the promotion is about other repositories", name_another_promotion, ERROR_INVALID},
        {"the promotion has ended", name_an_ended_promotion, ERROR_CONFLICT},
        {"the tag is not one of attachments", name_an_ordinary_tag, ERROR_INVALID},
        {"the manifest has no digest", leave_out_the_digest, ERROR_INVALID},
        {"no node has the manifest", leave_out_the_copies, ERROR_INVALID},
        {"the source is read-only", close_the_source, ERROR_DENIED},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct conflict conflict;
        enum error error;

        conflict_open(&conflict, &services[1]);
        rows[i].spoil(&conflict);
        error = merge(&conflict);
        if (error != rows[i].error || has_union(&conflict, "dev/shop/web") ||
            has_link(&conflict.fixture, "dev/shop/web", "layer of old signature")) {
            fail_msg("%s: error %d", rows[i].name, (int)error);
        }
        fixture_end(&conflict.fixture);
    }
}

/* Logs from below LEVEL_7 have merges from an open stage into a closed one. */
static void test_merge__is_checked_like_a_promotion_only_from_its_level_on(void **)
{
    const struct promotion promotion = {
        .pipeline = text_of("shop"), .from = text_of("test"), .to = text_of("prod")};
    const struct attachment_merge back = {.source = text_of("test/a"), .target = text_of("prod/a")};

    for (unsigned level = LEVEL_6; level <= LEVEL_7; level++) {
        struct catalog_fixture fixture;
        struct catalog_txn txn;

        shop_open_at(&fixture, level);
        assert_int_equal(
            shop_pipeline(
                &fixture, "shop",
                "{\"stages\":[{\"name\":\"dev\",\"repos\":\"dev/*\",\"write\":\"open\"},"
                "{\"name\":\"test\",\"repos\":\"test/*\",\"write\":\"promotion-only\","
                "\"from\":\"dev\"},"
                "{\"name\":\"prod\",\"repos\":\"prod/*\",\"write\":\"open\",\"from\":\"test\"}]}"),
            OK);
        catalog_read(fixture.catalog, &txn);
        assert_int_equal(merge_admit(&txn, &promotion, &back, fixture.time_ms, NULL),
                         level == LEVEL_6 ? OK : ERROR_GATE);
        catalog_read_end(&txn);
        fixture_release(&fixture);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_merge__the_promotion_waits_and_both_stages_get_everything),
        cmocka_unit_test(test_merge__a_wrong_one_changes_nothing),
        cmocka_unit_test(test_merge__is_checked_like_a_promotion_only_from_its_level_on),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
