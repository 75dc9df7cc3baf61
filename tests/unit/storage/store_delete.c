/* manifest.delete, tag.delete and blob.unlink. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/pack.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/content/untagged.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"
#include "store/catalog/repositories/blob_commands.h"
#include "store/catalog/repositories/manifest_commands.h"
#include "store/catalog/table.h"
#include "tests/lib/catalog_fixture.h"

#define REPOSITORY "dev/shop/web"

static void test_delete__of_a_tag_on_condition(void **)
{
    const struct digest other = digest_of_text("other");
    struct digest one, seen;
    const struct digest *const expected[] = {&other, &one, &one};
    const enum error wanted[] = {ERROR_CONFLICT, OK, ERROR_MANIFEST_UNKNOWN};
    struct catalog_fixture fixture;

    fixture_init(&fixture);
    one = fixture_image(&fixture, REPOSITORY, "one", "v1");
    for (size_t i = 0; i < 3; i++) {
        struct buffer command = fixture_command();
        struct command_id id = fixture_id(&fixture);

        command_tag_delete(&command, &id, text_of("cleaner"), text_of(REPOSITORY), text_of("v1"),
                           expected[i]);
        assert_int_equal(fixture_apply(&fixture, &command), wanted[i]);
        assert_int_equal(fixture_tag(&fixture, REPOSITORY, "v1", &seen) == OK, i == 0);
    }
    fixture_end(&fixture);
}

static void test_delete__manifest_goes_with_all_its_tags(void **)
{
    struct catalog_fixture fixture;
    struct manifest_put put = fixture_put_of(REPOSITORY, "one");
    struct bytes tags[] = {text_of("v1"), text_of("v2"), text_of("v3")};
    struct digest digest, at;

    fixture_init(&fixture);
    put.tags = tags;
    put.n_tags = 3;
    assert_int_equal(fixture_put(&fixture, &put), OK);
    (void)fixture_image(&fixture, REPOSITORY, "two", "v2");
    (void)fixture_image(&fixture, "dev/copy", "one", "v1");
    digest = put.digest;
    assert_int_equal(fixture_delete_manifest(&fixture, REPOSITORY, &digest), OK);
    assert_int_equal(fixture_tag(&fixture, REPOSITORY, "v1", &at), ERROR_MANIFEST_UNKNOWN);
    assert_int_equal(fixture_tag(&fixture, REPOSITORY, "v2", &at), OK);
    assert_int_equal(fixture_tag(&fixture, REPOSITORY, "v3", &at), ERROR_MANIFEST_UNKNOWN);
    assert_int_equal(fixture_manifest(&fixture, REPOSITORY, &digest), ERROR_MANIFEST_UNKNOWN);
    assert_int_equal(fixture_manifest(&fixture, "dev/copy", &digest), OK);
    assert_int_equal(fixture_delete_manifest(&fixture, REPOSITORY, &digest),
                     ERROR_MANIFEST_UNKNOWN);
    assert_int_equal(fixture_delete_manifest(&fixture, "dev/never", &digest),
                     ERROR_REPOSITORY_UNKNOWN);
    fixture_end(&fixture);
}

static size_t tags_there(struct catalog_fixture *fixture)
{
    struct catalog_txn txn;
    size_t n;

    catalog_read(fixture->catalog, &txn);
    n = table_count(&txn, TABLE_TAGS);
    catalog_read_end(&txn);
    return n;
}

static void test_delete__very_many_tags_take_several_commands(void **)
{
    struct catalog_fixture fixture;
    struct manifest_put put = fixture_put_of(REPOSITORY, "one");
    char names[MANIFEST_DELETE_TAGS][48];
    struct bytes tags[MANIFEST_DELETE_TAGS];
    size_t n, i;

    fixture_init(&fixture);
    put.tags = tags;
    for (n = 0; n < 3; n++) {
        put.n_tags = n < 2 ? MANIFEST_DELETE_TAGS : 1;
        for (i = 0; i < put.n_tags; i++) {
            snprintf(names[i], sizeof names[i], "v%zu.%zu", n, i);
            tags[i] = text_of(names[i]);
        }
        assert_int_equal(fixture_put(&fixture, &put), OK);
    }
    for (n = 2; n > 0; n--) {
        assert_int_equal(fixture_delete_manifest(&fixture, REPOSITORY, &put.digest), OK);
        assert_true(manifest_delete_has_more(&fixture.result));
        assert_int_equal(tags_there(&fixture), (n - 1) * MANIFEST_DELETE_TAGS + 1);
        assert_int_equal(fixture_manifest(&fixture, REPOSITORY, &put.digest), OK);
    }
    assert_int_equal(fixture_delete_manifest(&fixture, REPOSITORY, &put.digest), OK);
    assert_false(manifest_delete_has_more(&fixture.result));
    assert_int_equal(tags_there(&fixture), 0);
    assert_int_equal(fixture_manifest(&fixture, REPOSITORY, &put.digest), ERROR_MANIFEST_UNKNOWN);
    fixture_end(&fixture);
}

static enum error delete_untagged(struct catalog_fixture *fixture, const struct digest *digest,
                                  uint64_t since_ms)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_manifest_delete_untagged(&command, &id, text_of("ci"), text_of(REPOSITORY), digest,
                                     since_ms);
    return fixture_apply(fixture, &command);
}

static uint64_t untagged_ms(struct catalog_fixture *fixture, const struct digest *digest)
{
    struct catalog_txn txn;
    uint64_t since_ms;

    catalog_read(fixture->catalog, &txn);
    since_ms = untagged_since(&txn, text_of(REPOSITORY), digest);
    catalog_read_end(&txn);
    return since_ms;
}

static void test_delete__of_an_untagged_image_fails_once_it_has_a_tag(void **)
{
    struct catalog_fixture fixture;
    struct digest one, two;
    uint64_t since_ms;

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_9);
    one = fixture_image(&fixture, REPOSITORY, "one", NULL);
    two = fixture_image(&fixture, REPOSITORY, "two", NULL);
    since_ms = untagged_ms(&fixture, &one);
    assert_int_equal(delete_untagged(&fixture, &one, since_ms), ERROR_INVALID);
    fixture_set_level(&fixture, LEVEL_10);
    (void)fixture_image(&fixture, REPOSITORY, "one", "v1");
    assert_int_equal(delete_untagged(&fixture, &one, since_ms), ERROR_CONFLICT);
    assert_int_equal(delete_untagged(&fixture, &two, untagged_ms(&fixture, &two)), OK);
    fixture_end(&fixture);
}

static void test_delete__weighs_what_the_manifest_did(void **)
{
    struct catalog_fixture fixture;
    struct manifest_put put = fixture_put_of(REPOSITORY, "one");
    struct buffer puts = fixture_command(), deletes = fixture_command();
    struct reference *references = memory_zero(REFERENCES_MAX * sizeof *references);
    struct command_id id;
    size_t i;

    fixture_init(&fixture);
    for (i = 0; i < REFERENCES_MAX; i++) {
        references[i] = (struct reference){
            .kind = REFERENCE_LAYER, .digest = digest_of_text("foreign"), .external = true};
    }
    put.references = references;
    put.n_references = REFERENCES_MAX;
    id = fixture_id(&fixture);
    command_manifest_put(&puts, &id, text_of("ci"), &put);
    command_manifest_delete(&deletes, &id, text_of("ci"), text_of(REPOSITORY), &put.digest);
    assert_int_equal(command_cost(fixture.catalog, buffer_view(&puts)), puts.size);
    assert_int_equal(command_cost(fixture.catalog, buffer_view(&deletes)), deletes.size);
    assert_int_equal(fixture_put(&fixture, &put), OK);
    assert_in_range(command_cost(fixture.catalog, buffer_view(&deletes)), puts.size - 1000,
                    puts.size + 1000);
    buffer_release(&puts);
    buffer_release(&deletes);
    free(references);
    fixture_end(&fixture);
}

static void test_delete__blob_of_a_live_manifest_stays(void **)
{
    struct catalog_fixture fixture;
    struct digest one, layer = digest_of_text("layer of one");
    struct catalog_txn txn;

    fixture_init(&fixture);
    one = fixture_image(&fixture, REPOSITORY, "one", NULL);
    assert_int_equal(fixture_unlink(&fixture, REPOSITORY, "layer of one"), ERROR_DENIED);
    assert_int_equal(fixture_unlink(&fixture, REPOSITORY, "never"), ERROR_BLOB_UNKNOWN);
    assert_int_equal(fixture_unlink(&fixture, "dev/never", "never"), ERROR_REPOSITORY_UNKNOWN);
    assert_int_equal(fixture_delete_manifest(&fixture, REPOSITORY, &one), OK);
    assert_int_equal(fixture_unlink(&fixture, REPOSITORY, "layer of one"), OK);
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(catalog_link(&txn, text_of(REPOSITORY), &layer), ERROR_BLOB_UNKNOWN);
    assert_int_equal(table_count(&txn, TABLE_REFERENCE_COUNTS), 0);
    assert_int_equal(catalog_repository_exists(&txn, text_of(REPOSITORY)), OK);
    catalog_read_end(&txn);
    fixture_end(&fixture);
}

static enum error exists(struct catalog_fixture *fixture, const char *repository)
{
    struct catalog_txn txn;
    enum error error;

    catalog_read(fixture->catalog, &txn);
    error = catalog_repository_exists(&txn, text_of(repository));
    catalog_read_end(&txn);
    return error;
}

/* Members of older levels delete the image of an index, and keep an empty repository: results
 * are part of the state, so that this one must do the same with them. */
static void test_delete__by_level(void **)
{
    struct catalog_fixture fixture;
    struct reference child = {.kind = REFERENCE_MANIFEST};
    struct manifest_put index = fixture_put_of(REPOSITORY, "index");
    unsigned level;

    for (level = LEVEL_FIRST; level <= LEVEL_3; level++) {
        bool is_old = level < LEVEL_3;

        fixture_init(&fixture);
        child.digest = fixture_image(&fixture, REPOSITORY, "one", NULL);
        index.references = &child;
        index.n_references = 1;
        assert_int_equal(fixture_put(&fixture, &index), OK);
        fixture_set_level(&fixture, level);
        assert_int_equal(fixture_delete_manifest(&fixture, REPOSITORY, &child.digest),
                         is_old ? OK : ERROR_BUSY);
        assert_int_equal(fixture_delete_manifest(&fixture, REPOSITORY, &index.digest), OK);
        assert_int_equal(fixture_delete_manifest(&fixture, REPOSITORY, &child.digest),
                         is_old ? ERROR_MANIFEST_UNKNOWN : OK);
        assert_int_equal(fixture_unlink(&fixture, REPOSITORY, "layer of one"), OK);
        assert_int_equal(exists(&fixture, REPOSITORY), OK);
        assert_int_equal(fixture_unlink(&fixture, REPOSITORY, "config of one"), OK);
        assert_int_equal(exists(&fixture, REPOSITORY), is_old ? OK : ERROR_REPOSITORY_UNKNOWN);
        fixture_end(&fixture);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_delete__of_a_tag_on_condition),
        cmocka_unit_test(test_delete__manifest_goes_with_all_its_tags),
        cmocka_unit_test(test_delete__very_many_tags_take_several_commands),
        cmocka_unit_test(test_delete__of_an_untagged_image_fails_once_it_has_a_tag),
        cmocka_unit_test(test_delete__weighs_what_the_manifest_did),
        cmocka_unit_test(test_delete__blob_of_a_live_manifest_stays),
        cmocka_unit_test(test_delete__by_level),
    };

    return cmocka_run_group_tests_name("store/delete", tests, NULL, NULL);
}
