/* What was deleted can come back, to where it was, for as long as its content is there; and tags
 * that end by themselves. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/content/deleted.h"
#include "store/catalog/content/leases.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/renames.h"
#include "store/catalog/content/tag_expiries.h"
#include "store/catalog/replay.h"
#include "store/catalog/repositories/manifest_commands.h"
#include "store/catalog/table.h"
#include "tests/lib/catalog_fixture.h"
#include "tests/lib/keep_fixture.h"

#define WEB   "dev/web"
#define OTHER "dev/other"

static void begin(struct catalog_fixture *fixture)
{
    fixture_init(fixture);
    fixture_set_level(fixture, LEVEL_6);
}

static void collect(struct catalog_fixture *fixture)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_collect(&command, &id, text_of("caisson"), UINT64_MAX, COLLECT_MAX);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static size_t count_deleted(struct catalog_fixture *fixture)
{
    struct catalog_txn txn;
    size_t n;

    catalog_read(fixture->catalog, &txn);
    n = table_count(&txn, TABLE_DELETED);
    catalog_read_end(&txn);
    return n;
}

/* --- undeletion ------------------------------------------------------------------------------- */

static void test_undelete__a_tag(void **)
{
    struct catalog_fixture fixture;
    struct digest image, now;

    begin(&fixture);
    image = fixture_image(&fixture, WEB, "image", "1.0");
    assert_int_equal(delete_tag(&fixture, WEB, "1.0"), OK);
    assert_int_equal(undelete(&fixture, WEB, "1.0", &image), OK);
    assert_int_equal(fixture_tag(&fixture, WEB, "1.0", &now), OK);
    assert_true(digest_equal(&now, &image));
    /* Never over somebody else's push. */
    assert_int_equal(delete_tag(&fixture, WEB, "1.0"), OK);
    fixture_image(&fixture, WEB, "newer", "1.0");
    assert_int_equal(undelete(&fixture, WEB, "1.0", &image), ERROR_CONFLICT);
    fixture_end(&fixture);
}

static void test_undelete__an_image_with_its_tags(void **)
{
    struct catalog_fixture fixture;
    struct manifest_record back;
    struct catalog_txn txn;
    struct digest image, latest;

    begin(&fixture);
    image = fixture_image(&fixture, WEB, "image", "1.0");
    fixture_image(&fixture, WEB, "image", "latest");
    assert_int_equal(fixture_delete_manifest(&fixture, WEB, &image), OK);
    assert_int_equal(fixture_manifest(&fixture, WEB, &image), ERROR_MANIFEST_UNKNOWN);
    assert_int_equal(count_deleted(&fixture), 1);
    fixture_image(&fixture, WEB, "newer", "latest");
    assert_int_equal(undelete(&fixture, WEB, "", &image), OK);
    assert_true(has_tag(&fixture, WEB, "1.0"));
    assert_int_equal(fixture_tag(&fixture, WEB, "latest", &latest), OK);
    assert_false(digest_equal(&latest, &image));
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(catalog_manifest(&txn, text_of(WEB), &image, &back), OK);
    assert_true(bytes_equal_string(back.pusher, "ci")); /* Not who brought it back. */
    catalog_read_end(&txn);
    assert_int_equal(count_deleted(&fixture), 0);
    fixture_end(&fixture);
}

/* Also when the repository's links to its layers are gone: another one still has them. */
static void test_undelete__as_long_as_anybody_has_the_content(void **)
{
    struct catalog_fixture fixture;
    struct digest image;

    begin(&fixture);
    image = fixture_image(&fixture, WEB, "image", "1.0");
    fixture_image(&fixture, OTHER, "image", "1.0");
    assert_int_equal(fixture_delete_manifest(&fixture, WEB, &image), OK);
    fixture.time_ms += 3 * GRACE_DEFAULT_MS;
    collect(&fixture);
    assert_int_equal(undelete(&fixture, WEB, "", &image), OK);
    assert_int_equal(fixture_manifest(&fixture, WEB, &image), OK);
    /* When nobody has it any more, it is forgotten. */
    assert_int_equal(fixture_delete_manifest(&fixture, WEB, &image), OK);
    assert_int_equal(fixture_delete_manifest(&fixture, OTHER, &image), OK);
    assert_int_equal(count_deleted(&fixture), 2);
    fixture.time_ms += 3 * GRACE_DEFAULT_MS;
    collect(&fixture);
    fixture.time_ms += 3 * GRACE_DEFAULT_MS;
    collect(&fixture);
    assert_int_equal(count_deleted(&fixture), 0);
    assert_int_equal(undelete(&fixture, WEB, "", &image), ERROR_MANIFEST_UNKNOWN);
    fixture_end(&fixture);
}

/* Or it would be a way to read what one may not. */
static void test_undelete__only_where_it_was(void **)
{
    struct catalog_fixture fixture;
    struct digest image;

    begin(&fixture);
    image = fixture_image(&fixture, WEB, "image", "1.0");
    fixture_image(&fixture, OTHER, "another", "1.0");
    assert_int_equal(undelete(&fixture, OTHER, "2.0", &image), ERROR_MANIFEST_UNKNOWN);
    assert_int_equal(fixture_delete_manifest(&fixture, WEB, &image), OK);
    assert_int_equal(undelete(&fixture, OTHER, "2.0", &image), ERROR_MANIFEST_UNKNOWN);
    assert_false(has_tag(&fixture, OTHER, "2.0"));
    fixture_end(&fixture);
}

static void test_undelete__an_index_with_its_platforms(void **)
{
    struct catalog_fixture fixture;
    struct reference child;
    struct bytes tag = text_of("all");
    struct manifest_put put;
    struct digest image;

    begin(&fixture);
    image = fixture_image(&fixture, WEB, "image", NULL);
    child = (struct reference){
        REFERENCE_MANIFEST, image, strlen("image"), false, "linux/amd64", 0, false};
    put = fixture_put_of(WEB, "index");
    put.media_type = text_of(INDEX_TYPE);
    put.references = &child;
    put.n_references = 1;
    put.tags = &tag;
    put.n_tags = 1;
    assert_int_equal(fixture_put(&fixture, &put), OK);
    assert_int_equal(fixture_delete_manifest(&fixture, WEB, &put.digest), OK);
    assert_int_equal(fixture_delete_manifest(&fixture, WEB, &image), OK);
    assert_int_equal(undelete(&fixture, WEB, "", &put.digest), OK);
    assert_int_equal(fixture_manifest(&fixture, WEB, &image), OK);
    assert_true(has_tag(&fixture, WEB, "all"));
    fixture_end(&fixture);
}

/* It comes back as it was: what the repository never had, it does not get in this way. */
static void test_undelete__a_sparse_index(void **)
{
    struct bytes tag = text_of("all");
    struct reference references[2];
    struct catalog_fixture fixture;
    struct catalog_txn txn;
    struct manifest_put put;
    struct digest image;

    begin(&fixture);
    image = fixture_image(&fixture, WEB, "image", NULL);
    assert_int_equal(fixture_blob(&fixture, OTHER, "somebody else's"), OK);
    references[0] = (struct reference){
        REFERENCE_MANIFEST, digest_of_text("missing"), 7, false, "linux/arm64", 0, false};
    references[1] = (struct reference){
        REFERENCE_MANIFEST, image, strlen("image"), false, "linux/amd64", 0, false};
    put = fixture_put_of(WEB, "index");
    put.media_type = text_of(INDEX_TYPE);
    put.references = references;
    put.n_references = 2;
    put.tags = &tag;
    put.n_tags = 1;
    put.allow_missing = true;
    assert_int_equal(fixture_put(&fixture, &put), OK);
    assert_int_equal(fixture_delete_manifest(&fixture, WEB, &put.digest), OK);
    assert_int_equal(fixture_delete_manifest(&fixture, WEB, &image), OK);
    assert_int_equal(undelete(&fixture, WEB, "", &put.digest), OK);
    assert_int_equal(fixture_manifest(&fixture, WEB, &image), OK);
    assert_true(has_tag(&fixture, WEB, "all"));
    /* The same with a layer that another repository has. */
    references[0] = (struct reference){.kind = REFERENCE_LAYER,
                                       .digest = digest_of_text("somebody else's"),
                                       .size = strlen("somebody else's")};
    put.digest = digest_of_text("sparse");
    put.size = strlen("sparse");
    put.n_references = 1;
    put.n_tags = 0;
    assert_int_equal(fixture_put(&fixture, &put), OK);
    assert_int_equal(fixture_delete_manifest(&fixture, WEB, &put.digest), OK);
    assert_int_equal(undelete(&fixture, WEB, "", &put.digest), OK);
    catalog_read(fixture.catalog, &txn);
    assert_int_not_equal(catalog_link(&txn, text_of(WEB), &references[0].digest), OK);
    catalog_read_end(&txn);
    fixture_end(&fixture);
}

/* --- ends of tags ----------------------------------------------------------------------------- */

static void test_end__belongs_to_the_tag_and_its_image(void **)
{
    struct digest nothing = digest_of_text("nothing"), image;
    struct catalog_fixture fixture;

    begin(&fixture);
    image = fixture_image(&fixture, WEB, "image", "pr-1");
    assert_int_equal(expire_tag(&fixture, WEB, "pr-2", NULL, 1000), ERROR_MANIFEST_UNKNOWN);
    assert_int_equal(expire_tag(&fixture, WEB, "pr-1", &nothing, 1000), ERROR_MANIFEST_UNKNOWN);
    assert_int_equal(expire_tag(&fixture, WEB, "pr-1", &image, 1000), OK);
    assert_int_equal(end_of(&fixture, WEB, "pr-1"), fixture.time_ms + 1000);
    assert_int_equal(expire_tag(&fixture, WEB, "pr-1", NULL, 5000), OK);
    assert_int_equal(end_of(&fixture, WEB, "pr-1"), fixture.time_ms + 5000);
    assert_int_equal(expire_tag(&fixture, WEB, "pr-1", NULL, 0), OK);
    assert_int_equal(end_of(&fixture, WEB, "pr-1"), 0);
    assert_int_equal(expire_tag(&fixture, WEB, "pr-1", NULL, 5000), OK);
    fixture_image(&fixture, WEB, "newer", "pr-1");
    assert_int_equal(end_of(&fixture, WEB, "pr-1"), 0);
    fixture_end(&fixture);
}

static void test_end__is_lifted_by_a_lease(void **)
{
    struct lease lease = {.repository = text_of(WEB), .holder = text_of("cluster/eu")};
    struct catalog_fixture fixture;
    struct buffer command;
    struct command_id id;

    begin(&fixture);
    lease.digest = fixture_image(&fixture, WEB, "image", "pr-1");
    fixture_image(&fixture, WEB, "other", "pr-2");
    assert_int_equal(expire_tag(&fixture, WEB, "pr-1", NULL, 5000), OK);
    assert_int_equal(expire_tag(&fixture, WEB, "pr-2", NULL, 5000), OK);
    command = fixture_command();
    id = fixture_id(&fixture);
    command_lease_put(&command, &id, text_of("cd"), &lease);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    assert_int_equal(end_of(&fixture, WEB, "pr-1"), 0);
    assert_int_not_equal(end_of(&fixture, WEB, "pr-2"), 0);
    fixture_end(&fixture);
}

/* --- renaming --------------------------------------------------------------------------------- */

static void test_rename__what_was_deleted_and_what_ends_come_along(void **)
{
    struct catalog_fixture fixture;
    struct buffer command;
    struct command_id id;
    struct digest image;
    uint64_t until_ms;

    begin(&fixture);
    image = fixture_image(&fixture, WEB, "image", "1.0");
    fixture_image(&fixture, WEB, "preview", "pr-1");
    assert_int_equal(fixture_delete_manifest(&fixture, WEB, &image), OK);
    assert_int_equal(expire_tag(&fixture, WEB, "pr-1", NULL, 1000000), OK);
    until_ms = end_of(&fixture, WEB, "pr-1");
    assert_true(until_ms > 0);
    command = fixture_command();
    id = fixture_id(&fixture);
    command_repository_rename(&command, &id, text_of("admin"), text_of(WEB), text_of(OTHER), 0,
                              NULL);
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    assert_int_equal(end_of(&fixture, OTHER, "pr-1"), until_ms);
    assert_int_equal(end_of(&fixture, WEB, "pr-1"), 0);
    assert_int_equal(undelete(&fixture, WEB, "", &image), ERROR_MANIFEST_UNKNOWN);
    assert_int_equal(undelete(&fixture, OTHER, "", &image), OK);
    assert_true(has_tag(&fixture, OTHER, "1.0"));
    fixture_end(&fixture);
}

/* Each digest is in two repositories, so the place to resume needs both parts. */
static void test_deleted__a_list_resumes_after_any_entry(void **)
{
    struct deleted_manifest all[4], deleted;
    struct catalog_fixture fixture;
    struct catalog_txn txn;
    size_t n = 0;

    begin(&fixture);
    for (size_t i = 0; i < 4; i++) {
        const char *repository = i % 2 == 0 ? WEB : OTHER;
        struct digest image = fixture_image(&fixture, repository, i < 2 ? "one" : "two", NULL);

        assert_int_equal(fixture_delete_manifest(&fixture, repository, &image), OK);
    }
    catalog_read(fixture.catalog, &txn);
    DELETED_FOR_EACH (deleted, &txn) {
        assert_true(n < 4);
        all[n++] = deleted;
    }
    assert_int_equal(n, 4);
    for (size_t i = 0; i < n; i++) {
        size_t next = i + 1;

        DELETED_FOR_EACH_AFTER (deleted, &txn, all[i].repository, &all[i].digest) {
            assert_true(next < n && bytes_equal(deleted.repository, all[next].repository) &&
                        digest_equal(&deleted.digest, &all[next].digest));
            next++;
        }
        assert_int_equal(next, n);
    }
    catalog_read_end(&txn);
    fixture_end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_undelete__a_tag),
        cmocka_unit_test(test_undelete__an_image_with_its_tags),
        cmocka_unit_test(test_undelete__as_long_as_anybody_has_the_content),
        cmocka_unit_test(test_undelete__only_where_it_was),
        cmocka_unit_test(test_undelete__an_index_with_its_platforms),
        cmocka_unit_test(test_undelete__a_sparse_index),
        cmocka_unit_test(test_end__belongs_to_the_tag_and_its_image),
        cmocka_unit_test(test_end__is_lifted_by_a_lease),
        cmocka_unit_test(test_rename__what_was_deleted_and_what_ends_come_along),
        cmocka_unit_test(test_deleted__a_list_resumes_after_any_entry),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
