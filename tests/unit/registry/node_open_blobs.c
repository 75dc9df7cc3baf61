/* Open blobs that readers share: one descriptor for all of them, checks that count for a moment,
 * and never for a file that was touched. */

#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "node/content/open_blobs.h"
#include "store/blobs/blob_store.h"
#include "store/blobs/place.h"
#include "tests/lib/directory.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

constexpr unsigned SIZE = 1024 * 1024 + 1; /* Two chunks. */

struct fixture {
    struct test_directory directory;
    struct blob_store *store;
    uv_loop_t loop;
    struct open_blobs *blobs;
    struct digest digests[2];
};

static int fixture_setup(void **state)
{
    struct fixture *fixture = calloc(1, sizeof *fixture);
    uint8_t *content = calloc(1, SIZE);

    assert_non_null(fixture);
    assert_non_null(content);
    test_directory_make(&fixture->directory);
    assert_int_equal(blob_store_open(fixture->directory.path, &fixture->store, NULL), OK);
    for (uint8_t i = 0; i < 2; i++) {
        content[0] = i;
        digest_of(DIGEST_SHA256, bytes_of(content, SIZE), &fixture->digests[i]);
        assert_int_equal(
            blob_save(fixture->store, &fixture->digests[i], bytes_of(content, SIZE), NULL), OK);
    }
    assert_int_equal(uv_loop_init(&fixture->loop), 0);
    fixture->blobs = open_blobs_open(&fixture->loop, 1);
    free(content);
    *state = fixture;
    return 0;
}

static int fixture_teardown(void **state)
{
    struct fixture *fixture = *state;

    open_blobs_close(fixture->blobs);
    assert_int_equal(uv_run(&fixture->loop, UV_RUN_DEFAULT), 0);
    assert_int_equal(uv_loop_close(&fixture->loop), 0);
    blob_store_close(fixture->store);
    test_directory_remove(&fixture->directory);
    free(fixture);
    return 0;
}

/* As a request that finds none does it. */
static struct open_blob *open_one(struct fixture *fixture, const struct digest *digest)
{
    struct open_blob *made;

    assert_true(open_blobs_reserve(fixture->blobs, 0));
    assert_int_equal(open_blob_make(fixture->store, digest, SIZE, &made, NULL), OK);
    return open_blobs_share(fixture->blobs, made);
}

/* Until the file's time shows it: it moves in steps of some milliseconds. */
static void damage(const struct fixture *fixture)
{
    char hex[DIGEST_HEX_MAX], path[300];
    struct stat before, after;
    int fd;

    digest_format_hex(&fixture->digests[0], hex);
    snprintf(path, sizeof path, "%s/blobs/sha256/%.2s/%s", fixture->directory.path, hex, hex);
    fd = open(path, O_WRONLY);
    assert_true(fd >= 0);
    assert_int_equal(fstat(fd, &before), 0);
    do {
        assert_int_equal(pwrite(fd, "x", 1, 5), 1);
        assert_int_equal(fstat(fd, &after), 0);
    } while (after.st_ctim.tv_sec == before.st_ctim.tv_sec &&
             after.st_ctim.tv_nsec == before.st_ctim.tv_nsec);
    assert_int_equal(close(fd), 0);
}

/* Check length bytes; so many count as checked then, for a moment. Where this is held up for longer
 * than that nothing is seen of it, and they are checked anew. */
static void check(struct open_blob *blob, uint64_t length, uint64_t counting)
{
    uint64_t began_ms;
    bool counts;

    do {
        began_ms = clock_monotonic_ms();
        assert_int_equal(open_blob_check(blob, 0, length, NULL), OK);
        counts = open_blob_is_checked(blob, 0, counting);
    } while (!counts && clock_monotonic_ms() - began_ms >= OPEN_BLOB_TRUST_MS);
    assert_true(counts);
}

static void test_open_blobs__readers_share_a_file_and_its_checks(void **state)
{
    struct fixture *fixture = *state;
    struct open_blob *blob = open_one(fixture, &fixture->digests[0]);

    assert_false(open_blob_is_checked(blob, 0, 1));
    check(blob, 1, SIZE - 1);
    assert_ptr_equal(open_blobs_find(fixture->blobs, &fixture->digests[0]), blob);
    assert_false(open_blob_is_checked(blob, 0, SIZE)); /* The second chunk was not read. */
    assert_null(open_blobs_find(fixture->blobs, &fixture->digests[1]));
    open_blob_release(blob);
    open_blob_release(blob);
}

static void test_open_blobs__no_more_files_than_allowed(void **state)
{
    struct fixture *fixture = *state;
    struct open_blob *blob = open_one(fixture, &fixture->digests[0]);

    assert_false(open_blobs_reserve(fixture->blobs, 0));
    open_blob_release(blob);
    blob = open_one(fixture, &fixture->digests[1]); /* The idle one goes for it. */
    assert_null(open_blobs_find(fixture->blobs, &fixture->digests[0]));
    open_blob_release(blob);
    assert_true(open_blobs_reserve(fixture->blobs, 0));
    assert_null(open_blobs_share(fixture->blobs, NULL));
    assert_true(open_blobs_reserve(fixture->blobs, 0));
    assert_null(open_blobs_share(fixture->blobs, NULL));
}

static void test_open_blobs__idle_ones_are_closed(void **state)
{
    struct fixture *fixture = *state;

    open_blob_release(open_one(fixture, &fixture->digests[0]));
    assert_int_equal(uv_run(&fixture->loop, UV_RUN_DEFAULT), 0); /* Until its timer stops. */
    assert_null(open_blobs_find(fixture->blobs, &fixture->digests[0]));
}

static void test_open_blobs__a_file_that_was_touched_is_not_trusted(void **state)
{
    struct fixture *fixture = *state;
    struct open_blob *blob = open_one(fixture, &fixture->digests[0]);

    check(blob, SIZE, SIZE);
    damage(fixture);
    assert_false(open_blob_is_checked(blob, 0, SIZE));
    assert_null(open_blobs_find(fixture->blobs, &fixture->digests[0]));
    assert_int_equal(open_blob_check(blob, 0, SIZE, NULL), ERROR_CORRUPT);
    open_blob_release(blob);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_open_blobs__readers_share_a_file_and_its_checks,
                                        fixture_setup, fixture_teardown),
        cmocka_unit_test_setup_teardown(test_open_blobs__no_more_files_than_allowed, fixture_setup,
                                        fixture_teardown),
        cmocka_unit_test_setup_teardown(test_open_blobs__idle_ones_are_closed, fixture_setup,
                                        fixture_teardown),
        cmocka_unit_test_setup_teardown(test_open_blobs__a_file_that_was_touched_is_not_trusted,
                                        fixture_setup, fixture_teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
