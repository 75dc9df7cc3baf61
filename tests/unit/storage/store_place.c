/* Many small blobs in one call: the order of the steps, and the failure of each
 * (tests/lib/traced_calls.h). */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "store/blobs/blob_store.h"
#include "store/blobs/place.h"
#include "store/blobs/scan.h"
#include "tests/lib/directory.h"
#include "tests/lib/traced_calls.h"

#include <errno.h>
#include <linux/magic.h>
#include <unistd.h>

struct fixture {
    struct test_directory directory;
    struct blob_store *store;
};

static int fixture_setup(void **state)
{
    struct fixture *fixture = calloc(1, sizeof *fixture);

    test_directory_make(&fixture->directory);
    assert_int_equal(blob_store_open(fixture->directory.path, &fixture->store, NULL), OK);
    *state = fixture;
    return 0;
}

static int fixture_teardown(void **state)
{
    struct fixture *fixture = *state;

    blob_store_close(fixture->store);
    test_directory_remove(&fixture->directory);
    free(fixture);
    return 0;
}

constexpr size_t MANY = (size_t)BLOBS_SYNCED_AT_ONCE;

struct many {
    char texts[MANY][32];
    struct small_blob blobs[MANY];
};

static void many_make(struct many *many, int round)
{
    for (size_t i = 0; i < MANY; i++) {
        snprintf(many->texts[i], sizeof many->texts[i], "%zu of %d", i, round);
        many->blobs[i] = (struct small_blob){.content = bytes_of_string(many->texts[i])};
        digest_of(DIGEST_SHA256, many->blobs[i].content, &many->blobs[i].digest);
    }
}

/* Save the first n, while call number `failing` fails. Returns how many are saved: exactly these
 * have a name, and no other file is left. */
static size_t many_save(struct fixture *fixture, struct many *many, size_t n, int failing)
{
    size_t n_saved = 0;
    enum error error;

    trace_start(failing, EIO);
    error = blob_save_many(fixture->store, many->blobs, n, NULL);
    trace_stop();
    assert_int_equal(error, failing > 0 ? ERROR_IO : OK);
    for (size_t i = 0; i < n; i++) {
        assert_int_equal(blob_verify(fixture->store, &many->blobs[i].digest, NULL),
                         many->blobs[i].is_saved ? OK : ERROR_NOT_FOUND);
        n_saved += many->blobs[i].is_saved;
    }
    assert_int_equal(test_directory_count(fixture->directory.path, "uploads"), 0);
    return n_saved;
}

static void test_many__are_synced_before_and_after_they_get_names(void **state)
{
    struct many many;

    many_make(&many, 0);
    assert_int_equal(many_save(*state, &many, MANY, 0), MANY);
    assert_string_equal(trace_text(), "wwwwwwwwwwwwwwwwsfrrrrrrrrrrrrrrrrsf");
    many_make(&many, 1);
    assert_int_equal(many_save(*state, &many, 2, 0), 2);
    assert_string_equal(trace_text(), "wdrfwdrf");
}

static void test_many__a_failing_rename_costs_one_and_any_other_step_all(void **state)
{
    struct many many;

    for (int failing = 1; failing <= 2 * (int)MANY + 4; failing++) {
        size_t n_saved;

        many_make(&many, failing);
        n_saved = many_save(*state, &many, MANY, failing);
        if (trace_text()[failing - 1] == 'r') {
            assert_int_equal(n_saved, MANY - 1);
            assert_string_equal(trace_text() + 2 * MANY + 2, "sf");
        } else {
            assert_int_equal(n_saved, 0);
            assert_int_equal(strlen(trace_text()), failing); /* No step follows. */
        }
    }
    many_make(&many, 0);
    assert_int_equal(many_save(*state, &many, 3, 6), 2); /* One by one: the second's sync. */
}

static void test_many__a_missing_directory_is_named_as_a_fault_of_the_disk(void **state)
{
    struct fixture *fixture = *state;
    char shard[32], path[128];
    struct reason why;
    struct many many;

    many_make(&many, 0);
    snprintf(shard, sizeof shard, "blobs/sha256/%02x", many.blobs[0].digest.raw[0]);
    snprintf(path, sizeof path, "%s/%s", fixture->directory.path, shard);
    assert_int_equal(rmdir(path), 0);
    assert_int_equal(blob_save_many(fixture->store, many.blobs, MANY, &why), ERROR_IO);
    assert_non_null(strstr(why.text, shard));
    assert_true(!many.blobs[0].is_saved && many.blobs[1].is_saved);
}

/* It may have been acknowledged to somebody else. */
static void test_many__a_failure_leaves_what_was_there(void **state)
{
    struct fixture *fixture = *state;
    struct many many;
    int last;

    for (int round = 0; round < 2; round++) {
        last = round == 0 ? 0 : (int)strlen(trace_text());
        many_make(&many, round);
        assert_int_equal(
            blob_save(fixture->store, &many.blobs[3].digest, many.blobs[3].content, NULL), OK);
        assert_int_equal(many_save(fixture, &many, MANY, last), round == 0 ? MANY : 1);
        assert_int_equal(trace_text()[strlen(trace_text()) - 2], 's');
    }
}

static void test_many__are_synced_one_by_one_where_syncfs_is_not_enough(void **state)
{
    static const struct {
        const char *kernel;
        unsigned file_system;
        bool is_enough;
    } cases[] = {{"4.18.0-553.el8", EXT4_SUPER_MAGIC, false}, {"5.4.0", EXT4_SUPER_MAGIC, false},
                 {"5.15.0", XFS_SUPER_MAGIC, false},          {"6.1.0", FUSE_SUPER_MAGIC, false},
                 {"5.17.0", XFS_SUPER_MAGIC, true},           {"6.1.0", EXT4_SUPER_MAGIC, true}};
    struct many many;

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        trace_pretend(cases[i].kernel, cases[i].file_system);
        many_make(&many, (int)i);
        assert_int_equal(many_save(*state, &many, MANY, 0), MANY);
        assert_int_equal(strchr(trace_text(), 's') != NULL, cases[i].is_enough);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, fixture_setup, fixture_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_many__are_synced_before_and_after_they_get_names),
        TEST(test_many__a_failing_rename_costs_one_and_any_other_step_all),
        TEST(test_many__a_missing_directory_is_named_as_a_fault_of_the_disk),
        TEST(test_many__a_failure_leaves_what_was_there),
        TEST(test_many__are_synced_one_by_one_where_syncfs_is_not_enough),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
