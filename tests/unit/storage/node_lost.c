#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "node/cluster/uncommitted.h"
#include "node/http/handler/lost.h"
#include "store/catalog/access/joining.h"
#include "store/catalog/repositories/blob_commands.h"
#include "tests/lib/catalog_fixture.h"
#include "tests/lib/nested_fixture.h"

/* What people are told of a recovery: images that lack content, and changes that may be too much.
 */

static void forget_copy(struct catalog_fixture *fixture, const char *content)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    struct digest digest = digest_of_text(content);

    command_blob_holders(&command, &id, 1, &digest, 1, false, 0);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static void find(struct catalog_fixture *fixture, uint64_t left, struct lost_images *out)
{
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    lost_images_find(&txn, left, SIZE_MAX, out);
    catalog_read_end(&txn);
}

static void assert_image(const struct lost_images *lost, size_t i, const char *repository,
                         const char *tag, const char *content)
{
    const json_t *image = json_array_get(lost->images, i);
    const json_t *missing = json_object_get(image, "missing");
    struct digest digest = digest_of_text(content);
    char text[DIGEST_TEXT_MAX];

    digest_format(&digest, text);
    assert_string_equal(json_member_string(image, "repository"), repository);
    assert_string_equal(json_string_value(json_array_get(json_object_get(image, "tags"), 0)), tag);
    assert_int_equal(json_array_size(missing), 1);
    assert_string_equal(json_string_value(json_array_get(missing, 0)), text);
}

static void test_lost__images_are_named_with_what_they_lack(void **)
{
    struct catalog_fixture fixture;
    struct lost_images lost;

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_FIRST);
    fixture_image(&fixture, "dev/api", "api", "2.0");
    fixture_image(&fixture, "dev/web", "web", "1.0");
    fixture_image(&fixture, "dev/web", "whole", "1.1");
    find(&fixture, 1000, &lost);
    assert_int_equal(lost.blobs, 0);
    assert_int_equal(json_array_size(lost.images), 0);
    json_decref(lost.images);

    forget_copy(&fixture, "layer of web");
    forget_copy(&fixture, "api"); /* The manifest itself. */
    find(&fixture, 1000, &lost);
    assert_int_equal(lost.blobs, 2);
    assert_int_equal(json_array_size(lost.images), 2);
    assert_true(lost.is_complete);
    assert_image(&lost, 0, "dev/api", "2.0", "api");
    assert_image(&lost, 1, "dev/web", "1.0", "layer of web");
    json_decref(lost.images);

    find(&fixture, 1, &lost);
    assert_int_equal(lost.blobs, 2);
    assert_false(lost.is_complete);
    json_decref(lost.images);
    fixture_end(&fixture);
}

static void test_lost__a_platform_is_named_by_the_tag_of_its_index(void **)
{
    struct catalog_fixture fixture;
    struct lost_images lost;

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_FIRST);
    fixture_image(&fixture, "dev/web", "0", NULL);
    assert_int_equal(nested_put(&fixture, "dev/web", 1, (unsigned[]){0}, 1, "1.0"), OK);
    forget_copy(&fixture, "layer of 0");
    find(&fixture, 1000, &lost);
    assert_int_equal(json_array_size(lost.images), 1);
    assert_int_equal(json_array_size(json_object_get(json_array_get(lost.images, 0), "tags")), 1);
    assert_image(&lost, 0, "dev/web", "1.0", "layer of 0");
    json_decref(lost.images);
    fixture_end(&fixture);
}

/* Add a command to the list, with a result. */
static void add(json_t *list, struct buffer *command, enum error error)
{
    struct bytes view = buffer_view(command);
    const struct entry entry = {.index = 7, .term = 1, .time_ms = 1000, .commands = &view, .n = 1};
    struct buffer result;

    assert_int_equal(buffer_status(command), OK);
    buffer_init(&result, 1000);
    command_result_write(&result, error, "", 7, BYTES_NONE);
    uncommitted_add(list, &entry, &result);
    buffer_release(&result);
    buffer_release(command);
}

static void assert_change(const json_t *list, size_t i, const char *command, const char *object)
{
    const json_t *change = json_array_get(list, i);
    const char *named = json_member_string(change, "object");

    assert_int_equal(json_member_int(change, "index", 0), 7);
    assert_string_equal(json_member_string(change, "actor"), "ann");
    assert_string_equal(json_member_string(change, "command"), command);
    if (object == NULL) {
        assert_null(named);
    } else {
        assert_non_null(named);
        assert_string_equal(named, object);
    }
}

static void test_doubtful__changes_are_told_by_name(void **)
{
    struct manifest_put put = fixture_put_of("dev/web", "image");
    struct command_id id = {{1}};
    struct bytes tag = text_of("1.0");
    struct buffer command;
    json_t *list = json_array();

    put.tags = &tag;
    put.n_tags = 1;
    command = fixture_command();
    command_manifest_put(&command, &id, text_of("ann"), &put);
    add(list, &command, OK);
    put.n_tags = 0;
    command = fixture_command();
    command_manifest_put(&command, &id, text_of("ann"), &put);
    add(list, &command, OK);
    command = fixture_command();
    command_user_put(&command, &id, text_of("ann"),
                     &(struct user_record){.name = text_of("ben"),
                                           .salt = text_of("0123456789abcdef"),
                                           .hash = text_of("0123456789abcdef0123456789abcdef")});
    add(list, &command, OK);
    command = fixture_command();
    command_join_token_put(&command, &id, text_of("ann"), text_of("secret"), 1, 1);
    add(list, &command, OK);
    command = fixture_command();
    command_blob_holders(&command, &id, 1, &put.digest, 1, true, 0); /* Nobody has to know. */
    add(list, &command, OK);
    command = fixture_command();
    command_user_delete(&command, &id, text_of("ann"), text_of("ben"));
    add(list, &command, ERROR_NOT_FOUND); /* It changed nothing. */

    assert_int_equal(json_array_size(list), 4);
    assert_change(list, 0, "manifest.put", "dev/web:1.0");
    assert_change(list, 1, "manifest.put", "dev/web");
    assert_change(list, 2, "user.put", "ben");
    assert_change(list, 3, "join-token.put", NULL);
    json_decref(list);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_lost__images_are_named_with_what_they_lack),
        cmocka_unit_test(test_lost__a_platform_is_named_by_the_tag_of_its_index),
        cmocka_unit_test(test_doubtful__changes_are_told_by_name),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
