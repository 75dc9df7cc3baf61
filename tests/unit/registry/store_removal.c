/* repository.delete, and manifest.undelete of several. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/deleted.h"
#include "store/catalog/content/read_only.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"
#include "store/catalog/repositories/removal.h"
#include "tests/lib/catalog_fixture.h"

constexpr unsigned INDEXES = 300;

static enum error remove_part(struct catalog_fixture *fixture, struct removal_result *result)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    enum error error;

    command_repository_delete(&command, &id, text_of("ann"), text_of("dev/web"), &result->next);
    error = fixture_apply(fixture, &command);
    return error != OK ? error : removal_result_read(fixture->result.body, result);
}

static enum error restore(struct catalog_fixture *fixture, const struct undeletion *items, size_t n)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_undelete_all(&command, &id, text_of("ann"), text_of("dev/web"), items, n);
    return fixture_apply(fixture, &command);
}

struct image {
    char tag[16];
    struct digest index, part;
};

static void push_index(struct catalog_fixture *fixture, unsigned number, struct image *out)
{
    struct reference part = {.kind = REFERENCE_MANIFEST};
    struct manifest_put put;
    struct bytes tag;
    char name[32];

    snprintf(name, sizeof name, "part %u", number);
    snprintf(out->tag, sizeof out->tag, "v%u", number);
    part.digest = out->part = fixture_image(fixture, "dev/web", name, NULL);
    tag = text_of(out->tag);
    put = fixture_put_of("dev/web", out->tag);
    put.media_type = text_of(INDEX_TYPE);
    put.references = &part;
    put.n_references = put.n_tags = 1;
    put.tags = &tag;
    assert_int_equal(fixture_put(fixture, &put), OK);
    out->index = put.digest;
}

/* Returns how many tags are left, each of which must name a whole image. */
static unsigned count_whole(struct catalog_fixture *fixture, const struct image *images)
{
    struct digest found;
    unsigned n = 0;

    for (size_t i = 0; i < INDEXES; i++) {
        if (fixture_tag(fixture, "dev/web", images[i].tag, &found) == OK) {
            assert_int_equal(fixture_manifest(fixture, "dev/web", &images[i].part), OK);
            n++;
        }
    }
    return n;
}

static void test_removal__goes_in_parts_that_leave_images_whole_and_can_be_undone(void **)
{
    static struct image images[INDEXES];
    struct removal_result result = {.is_done = false};
    struct catalog_fixture fixture;
    struct digest other;
    unsigned left = INDEXES, n_commands = 0;

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_7);
    other = fixture_image(&fixture, "dev/web2", "part 0", "v0");
    for (unsigned i = 0; i < INDEXES; i++) {
        push_index(&fixture, i, &images[i]);
    }
    while (!result.is_done) {
        if (++n_commands == 2) { /* As after an interruption. */
            result.next = (struct digest){.algorithm = 0};
        }
        assert_int_equal(remove_part(&fixture, &result), OK);
        left -= (unsigned)result.tags;
        assert_int_equal(count_whole(&fixture, images), left);
        assert_true(n_commands > 1 || left > 0);
    }
    assert_int_equal(left, 0);
    assert_int_equal(remove_part(&fixture, &result), ERROR_REPOSITORY_UNKNOWN);
    assert_int_equal(fixture_manifest(&fixture, "dev/web2", &other), OK);
    for (size_t from = 0; from < INDEXES; from += UNDELETE_MAX) {
        struct undeletion items[UNDELETE_MAX];

        for (size_t i = 0; i < UNDELETE_MAX; i++) {
            items[i] = (struct undeletion){text_of(images[from + i].tag), images[from + i].index};
        }
        assert_int_equal(restore(&fixture, items, UNDELETE_MAX), OK);
    }
    assert_int_equal(count_whole(&fixture, images), INDEXES);
    fixture_end(&fixture);
}

static void remove_many_tags(unsigned level, unsigned n)
{
    static char names[REMOVAL_WORK_LEVEL_11_MAX][12];
    static struct bytes tags[REMOVAL_WORK_LEVEL_11_MAX];
    struct manifest_put put = fixture_put_of("dev/web", "one");
    struct removal_result result = {.is_done = false};
    struct catalog_fixture fixture;

    fixture_init(&fixture);
    fixture_set_level(&fixture, level);
    (void)fixture_image(&fixture, "dev/web", "one", "first");
    for (unsigned i = 0; i < n; i++) {
        snprintf(names[i], sizeof names[i], "%u", i);
        tags[i] = text_of(names[i]);
    }
    put.tags = tags;
    put.n_tags = n;
    assert_int_equal(fixture_put(&fixture, &put), OK);
    assert_int_equal(remove_part(&fixture, &result), OK);
    assert_true(result.tags == n && result.manifests == 0 && !result.is_done);
    assert_int_equal(remove_part(&fixture, &result), OK);
    assert_true(result.tags == 1 && result.manifests == 1 && result.is_done);
    fixture_end(&fixture);
}

static void test_removal__an_image_with_many_tags_takes_several_commands(void **)
{
    remove_many_tags(LEVEL_11, REMOVAL_WORK_LEVEL_11_MAX);
    remove_many_tags(LEVEL_12, REMOVAL_WORK_MAX);
}

static void test_removal__needs_its_level_and_a_repository_that_may_change(void **)
{
    struct removal_result result = {.is_done = false};
    struct catalog_fixture fixture;
    struct undeletion items[2];
    struct buffer command = fixture_command();
    struct command_id id;
    struct digest found;

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_6);
    items[0] = (struct undeletion){text_of("a"), fixture_image(&fixture, "dev/web", "one", "1")};
    items[1] = (struct undeletion){text_of("b"), digest_of_text("never pushed")};
    assert_int_equal(remove_part(&fixture, &result), ERROR_UNSUPPORTED);
    assert_int_equal(restore(&fixture, items, 2), ERROR_INVALID);
    fixture_set_level(&fixture, LEVEL_7);
    assert_int_equal(restore(&fixture, items, 2), ERROR_MANIFEST_UNKNOWN);
    assert_int_equal(fixture_tag(&fixture, "dev/web", "a", &found), ERROR_MANIFEST_UNKNOWN);
    id = fixture_id(&fixture);
    command_read_only_put(&command, &id, text_of("admin"), text_of("dev/**"), text_of(""));
    assert_int_equal(fixture_apply(&fixture, &command), OK);
    assert_int_equal(remove_part(&fixture, &result), ERROR_DENIED);
    assert_int_equal(fixture_tag(&fixture, "dev/web", "1", &found), OK);
    fixture_end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_removal__goes_in_parts_that_leave_images_whole_and_can_be_undone),
        cmocka_unit_test(test_removal__an_image_with_many_tags_takes_several_commands),
        cmocka_unit_test(test_removal__needs_its_level_and_a_repository_that_may_change),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
