/* What keeps a manifest without a tag: settings, pulls, leases and undo periods. And its return
 * after a deletion. */

#include "base/pack.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/content/deleted.h"
#include "store/catalog/content/leases.h"
#include "store/catalog/content/pulls.h"
#include "store/catalog/content/retired.h"
#include "store/catalog/content/untagged.h"
#include "store/catalog/replay.h"
#include "store/catalog/untagged_lifetime.h"
#include "tests/lib/content_fixture.h"
#include "tests/lib/keep_fixture.h"
#include "tests/lib/remote_fixture.h"

#define APP "dev/app"
constexpr uint64_t DAY_MS = 24 * 3600 * 1000;
#define ENTRY(name) {REFERENCE_MANIFEST, name}

static struct catalog_fixture fixture;
static struct catalog_txn txn;

static void collect(void)
{
    fixture.time_ms += 2 * GRACE_DEFAULT_MS;
    MUST(command_collect, ADMIN, UINT64_MAX, COLLECT_MAX);
}

/* --- settings --------------------------------------------------------------------------------- */

static void test_lifetime__is_for_ever_or_between_a_second_and_ten_years(void **)
{
    static const struct {
        const char *name;
        uint64_t kept_ms;
        enum error error;
    } rows[] = {
        {"for ever", 0, OK},
        {"too short", LIFETIME_MIN_MS - 1, ERROR_INVALID},
        {"the shortest", LIFETIME_MIN_MS, OK},
        {"the longest", LIFETIME_MAX_MS, OK},
        {"too long", LIFETIME_MAX_MS + 1, ERROR_INVALID},
    };

    content_fixture_init(&fixture, LEVEL_10);
    for (size_t i = 0; i < COUNT(rows); i++) {
        EXPECT(rows[i].name, RUN(command_untagged_lifetime_put, ADMIN, BYTES_NONE, rows[i].kept_ms),
               rows[i].error);
    }
    fixture_end(&fixture);
}

static void test_lifetime__comes_from_the_first_of_the_longest_patterns(void **)
{
    const struct untagged_setting earlier = {text_of("*ev/*"), 9 * DAY_MS, false},
                                  later = {text_of("dev/*"), 9 * DAY_MS, false};
    struct digest tagged, untagged;

    content_fixture_init(&fixture, LEVEL_10);
    tagged = fixture_image(&fixture, APP, "tagged", "v1");
    untagged = fixture_image(&fixture, APP, "untagged", NULL);
    MUST(command_untagged_lifetime_put, ADMIN, BYTES_NONE, DAY_MS);
    MUST(command_untagged_lifetime_put, ADMIN, text_of("d*v/*"), 2 * DAY_MS);
    assert_int_equal(READ(untagged_period(&txn, text_of(APP), &untagged, NULL)), 2 * DAY_MS);
    assert_int_equal(READ(untagged_period(&txn, text_of(APP), &untagged, &earlier)), 9 * DAY_MS);
    assert_int_equal(READ(untagged_period(&txn, text_of(APP), &untagged, &later)), 2 * DAY_MS);
    assert_int_equal(READ(untagged_period(&txn, text_of(APP), &tagged, NULL)), 0);
    fixture_end(&fixture);
}

/* --- pulls and leases ------------------------------------------------------------------------- */

static void test_pull__that_is_reported_late_does_not_replace_a_newer_one(void **)
{
    struct content_name name = {.repository = text_of(APP)};
    uint64_t pulled_ms;

    content_fixture_init(&fixture, LEVEL_10);
    name.digest = fixture_image(&fixture, APP, "image", NULL);
    pull(&fixture, APP, &name.digest);
    pulled_ms = fixture.time_ms;
    MUST(command_remote_used, ADMIN, pulled_ms - 1, &name, 1);
    assert_int_equal(READ(catalog_last_pull(&txn, name.repository, &name.digest)), pulled_ms);
    fixture_end(&fixture);
}

static void test_pull__of_a_platform_counts_for_its_index_unless_others_keep_it(void **)
{
    static const struct {
        const char *name, *tag;
        bool is_shared, counts;
    } rows[] = {
        {"only in this index", NULL, false, true},
        {"with a tag", "amd64", false, false},
        {"in another index", NULL, true, false},
    };

    for (size_t i = 0; i < COUNT(rows); i++) {
        struct digest platform, index;

        content_fixture_init(&fixture, LEVEL_10);
        platform = fixture_image(&fixture, APP, "platform", rows[i].tag);
        index = content_push(&fixture, APP, &(struct content_shape){"index", {ENTRY("platform")}},
                             NULL);
        if (rows[i].is_shared) {
            (void)content_push(&fixture, APP, &(struct content_shape){"other", {ENTRY("platform")}},
                               NULL);
        }
        pull(&fixture, APP, &platform);
        EXPECT(rows[i].name, READ(image_last_pull(&txn, text_of(APP), &index)),
               rows[i].counts ? fixture.time_ms : 0);
        fixture_end(&fixture);
    }
}

static size_t count_leases_after(const struct lease *after)
{
    struct lease lease;
    size_t n = 0;

    LEASE_FOR_EACH_AFTER(lease, &txn, text_of(APP), after, fixture.time_ms)
    {
        n++;
    }
    return n;
}

static void test_leases__of_users_have_no_reserved_holder_and_are_listed_in_pages(void **)
{
    static const struct {
        const char *holder;
        enum error error;
    } rows[] = {
        {LEASE_PROMOTION "7", ERROR_INVALID},
        {LEASE_REVISION "v1", ERROR_INVALID},
        {"cluster/us", OK},
        {"cluster/eu", OK},
    };
    struct lease lease = {.repository = text_of(APP)};

    content_fixture_init(&fixture, LEVEL_10);
    lease.digest = fixture_image(&fixture, APP, "image", NULL);
    for (size_t i = 0; i < COUNT(rows); i++) {
        lease.holder = text_of(rows[i].holder);
        EXPECT(rows[i].holder, RUN(command_lease_put, ADMIN, &lease), rows[i].error);
    }
    assert_int_equal(READ(count_leases_after(&(struct lease){.until_ms = 0})), 2);
    assert_int_equal(READ(count_leases_after(&lease)), 1);
    fixture_end(&fixture);
}

/* --- undo periods ----------------------------------------------------------------------------- */

static void retire_tag(const struct command_context *context, const void *tag)
{
    assert_int_equal(tag_retire(context, text_of(APP), text_of(tag), 7 * DAY_MS), OK);
}

static void remove_manifest(const struct command_context *context, const void *digest)
{
    retired_remove(context, text_of(APP), digest);
}

static uint64_t retired_end_of(const struct digest *digest)
{
    return READ(retired_until(&txn, text_of(APP), digest));
}

static uint64_t one_day(void *, struct bytes repository, const struct digest *)
{
    (void)repository;
    return DAY_MS;
}

static void shorten_to_one_day(const struct command_context *context, const void *)
{
    undo_shorten(context->txn, one_day, NULL);
}

static void test_retired_index__takes_along_only_the_platforms_that_nothing_else_keeps(void **)
{
    static const struct content_shape shape = {"index",
                                               {ENTRY("tagged"), ENTRY("shared"), ENTRY("own")}};
    struct digest tagged, shared, own, index;

    content_fixture_init(&fixture, LEVEL_10);
    tagged = fixture_image(&fixture, APP, "tagged", "amd64");
    shared = fixture_image(&fixture, APP, "shared", NULL);
    own = fixture_image(&fixture, APP, "own", NULL);
    (void)content_push(&fixture, APP, &(struct content_shape){"other", {ENTRY("shared")}}, "v2");
    index = content_push(&fixture, APP, &shape, NULL);
    content_run(&fixture, remove_manifest, &index); /* It is not retired. */
    assert_int_equal(retired_end_of(&own), 0);
    (void)content_push(&fixture, APP, &shape, "v1");
    content_run(&fixture, retire_tag, "v1");
    content_run(&fixture, remove_manifest, &index);
    assert_int_equal(retired_end_of(&own), fixture.time_ms);
    assert_int_equal(retired_end_of(&shared), 0);
    assert_int_equal(retired_end_of(&tagged), 0);
    fixture_end(&fixture);
}

static void test_removal__retires_a_limited_number_of_referrers(void **)
{
    struct digest image;

    content_fixture_init(&fixture, LEVEL_8);
    image = fixture_image(&fixture, APP, "image", NULL);
    content_fill(&fixture, APP, 2 * REFERENCES_MAX + 2, &image);
    content_run(&fixture, remove_manifest, &image);
    assert_int_equal(READ(table_count(&txn, TABLE_RETIRED)), 2 * REFERENCES_MAX);
    fixture_release(&fixture);
}

/* A restore by digest removes the record of the lost tags, from whose time the period counts. */
static void test_undo_period__is_shortened_only_if_its_beginning_is_known(void **)
{
    struct digest retired, restored;
    uint64_t retired_ms, restored_end_ms;

    content_fixture_init(&fixture, LEVEL_10);
    retired = fixture_image(&fixture, APP, "retired", "v1");
    content_run(&fixture, retire_tag, "v1");
    retired_ms = fixture.time_ms;
    (void)fixture_image(&fixture, APP, "restored", "v2");
    restored = fixture_image(&fixture, APP, "restored", "latest");
    content_run(&fixture, retire_tag, "v2");
    restored_end_ms = fixture.time_ms + 7 * DAY_MS;
    assert_int_equal(undelete(&fixture, APP, "", &restored), OK);
    content_run(&fixture, shorten_to_one_day, NULL);
    assert_int_equal(retired_end_of(&retired), retired_ms + DAY_MS);
    assert_int_equal(READ(undo_of_tags_until(&txn, text_of(APP), &restored)), restored_end_ms);
    fixture_end(&fixture);
}

/* --- restoring -------------------------------------------------------------------------------- */

static size_t count_restores_in_trail(void)
{
    struct audit_record record;
    size_t n = 0;

    AUDIT_FOR_EACH (record, &txn, 0) {
        n += bytes_equal_string(record.kind, "manifest.restored");
    }
    return n;
}

static void test_restore__is_audited_and_restarts_the_lifetime_from_their_levels_on(void **)
{
    static const struct {
        const char *name;
        unsigned level;
        bool is_audited, restarts;
    } rows[] = {
        {"level 6", LEVEL_6, false, false},
        {"level 7", LEVEL_7, true, false},
        {"level 8", LEVEL_8, true, false},
        {"level 9", LEVEL_9, true, true},
    };

    for (size_t i = 0; i < COUNT(rows); i++) {
        struct digest image;

        content_fixture_init(&fixture, rows[i].level);
        image = fixture_image(&fixture, APP, "image", NULL);
        assert_int_equal(undelete(&fixture, APP, "", &image), OK);
        EXPECT(rows[i].name, READ(count_restores_in_trail()), rows[i].is_audited);
        EXPECT(rows[i].name, READ(untagged_since(&txn, text_of(APP), &image)) == fixture.time_ms,
               rows[i].restarts);
        fixture_end(&fixture);
    }
}

static void encode_restore_of_nothing(struct buffer *out, const struct command_id *id,
                                      const char *repository)
{
    command_begin(out, COMMAND_UNDELETE, id, ADMIN);
    pack_array(out, 1);
    pack_text(out, repository);
}

static void test_restore__needs_an_image_and_a_valid_tag_but_no_foreign_layer(void **)
{
    static const struct content_shape shape = {
        "image", {{REFERENCE_LAYER, "foreign", .is_external = true}, {REFERENCE_LAYER, "own"}}};
    struct digest image;

    content_fixture_init(&fixture, LEVEL_10);
    image = content_push(&fixture, APP, &shape, "v1");
    assert_int_equal(fixture_delete_manifest(&fixture, APP, &image), OK);
    assert_int_equal(RUN(encode_restore_of_nothing, APP), ERROR_INVALID);
    assert_int_equal(undelete(&fixture, APP, "v1", &(struct digest){}), ERROR_INVALID);
    assert_int_equal(undelete(&fixture, APP, "v/1", &image), ERROR_INVALID);
    assert_int_equal(undelete(&fixture, APP, "v1", &image), OK);
    assert_true(has_tag(&fixture, APP, "v1"));
    fixture_end(&fixture);
}

/* Another repository keeps the manifest alone, so its two layers are collected. */
static void test_restore__names_the_first_layer_that_is_gone(void **)
{
    struct content_shape shape = {"image", {{REFERENCE_LAYER, "first"}, {REFERENCE_LAYER, "last"}}};
    const struct digest first = digest_of_text("first");
    char text[DIGEST_TEXT_MAX];
    struct digest image;

    content_fixture_init(&fixture, LEVEL_10);
    image = content_push(&fixture, APP, &shape, "v1");
    shape.parts[0].is_external = shape.parts[1].is_external = true;
    (void)content_push(&fixture, "other/app", &shape, "v1");
    assert_int_equal(fixture_delete_manifest(&fixture, APP, &image), OK);
    collect();
    assert_int_equal(undelete(&fixture, APP, "", &image), ERROR_MANIFEST_BLOB_UNKNOWN);
    digest_format(&first, text);
    assert_non_null(strstr(fixture.result.why.text, text));
    fixture_end(&fixture);
}

static void rename_two_records(const struct command_context *context, const void *is_last)
{
    assert_int_equal(deleted_rename(context->txn, text_of(APP), text_of("new/app"), UINT64_MAX, 2),
                     *(const bool *)is_last);
}

static void test_deleted_manifests__follow_a_rename_in_steps(void **)
{
    static const char *const names[] = {"a", "b", "c"};
    struct digest images[COUNT(names)];

    content_fixture_init(&fixture, LEVEL_10);
    for (size_t i = 0; i < COUNT(names); i++) {
        images[i] = fixture_image(&fixture, APP, names[i], NULL);
        assert_int_equal(fixture_delete_manifest(&fixture, APP, &images[i]), OK);
    }
    content_run(&fixture, rename_two_records, &(bool){false});
    content_run(&fixture, rename_two_records, &(bool){true});
    for (size_t i = 0; i < COUNT(names); i++) {
        EXPECT(names[i], undelete(&fixture, "new/app", "", &images[i]), OK);
    }
    fixture_end(&fixture);
}

/* The files that the node had found were deleted with the collection. */
static void test_fetched_manifest__is_refused_if_it_was_collected_meanwhile(void **)
{
    static const struct cached_parts parts = {.manifest = "image"};
    struct buffer references;
    struct made_manifest made = made_of(&parts, &references);
    struct cached_image image = {
        .repository = text_of("hub/app"), .manifests = &made, .n_manifests = 1};

    remote_fixture_init(&fixture);
    (void)fixture_image(&fixture, APP, "image", NULL);
    made.as_of_ms = image.as_of_ms = fixture.time_ms;
    assert_int_equal(fixture_delete_manifest(&fixture, APP, &made.digest), OK);
    collect();
    assert_int_equal(cache_image(&fixture, &image), ERROR_UNAVAILABLE);
    assert_int_not_equal(fixture_manifest(&fixture, "hub/app", &made.digest), OK);
    made.as_of_ms = image.as_of_ms = fixture.time_ms;
    assert_int_equal(cache_image(&fixture, &image), OK);
    buffer_release(&references);
    fixture_end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_lifetime__is_for_ever_or_between_a_second_and_ten_years),
        cmocka_unit_test(test_lifetime__comes_from_the_first_of_the_longest_patterns),
        cmocka_unit_test(test_pull__that_is_reported_late_does_not_replace_a_newer_one),
        cmocka_unit_test(test_pull__of_a_platform_counts_for_its_index_unless_others_keep_it),
        cmocka_unit_test(test_leases__of_users_have_no_reserved_holder_and_are_listed_in_pages),
        cmocka_unit_test(
            test_retired_index__takes_along_only_the_platforms_that_nothing_else_keeps),
        cmocka_unit_test(test_removal__retires_a_limited_number_of_referrers),
        cmocka_unit_test(test_undo_period__is_shortened_only_if_its_beginning_is_known),
        cmocka_unit_test(test_restore__is_audited_and_restarts_the_lifetime_from_their_levels_on),
        cmocka_unit_test(test_restore__needs_an_image_and_a_valid_tag_but_no_foreign_layer),
        cmocka_unit_test(test_restore__names_the_first_layer_that_is_gone),
        cmocka_unit_test(test_deleted_manifests__follow_a_rename_in_steps),
        cmocka_unit_test(test_fetched_manifest__is_refused_if_it_was_collected_meanwhile),
    };

    return cmocka_run_group_tests_name("store/untagged", tests, NULL, NULL);
}
