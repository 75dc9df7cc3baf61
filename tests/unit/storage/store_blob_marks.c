/* Generations of files: a drop removes what is older than it, and nothing that was written or
 * claimed since. */

#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "store/blobs/blob_store.h"
#include "store/blobs/findings.h"
#include "store/blobs/marks.h"
#include "store/blobs/path.h"
#include "store/blobs/place.h"
#include "store/blobs/private.h"
#include "store/blobs/read.h"
#include "store/blobs/read_times.h"
#include "store/blobs/scan.h"
#include "store/blobs/staging.h"
#include "tests/lib/directory.h"

#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define CONTENT BYTES_LITERAL("a layer")

struct fixture {
    struct test_directory directory;
    struct blob_store *store;
    struct digest digest;
};

static int set_up(void **state)
{
    struct fixture *fixture = calloc(1, sizeof *fixture);

    test_directory_make(&fixture->directory);
    assert_int_equal(blob_store_open(fixture->directory.path, &fixture->store, NULL), OK);
    blob_store_set_start_time(fixture->store, 1000);
    digest_of(DIGEST_SHA256, CONTENT, &fixture->digest);
    *state = fixture;
    return 0;
}

static int tear_down(void **state)
{
    struct fixture *fixture = *state;

    blob_store_close(fixture->store);
    test_directory_remove(&fixture->directory);
    free(fixture);
    return 0;
}

static void save(struct fixture *fixture)
{
    assert_int_equal(blob_save(fixture->store, &fixture->digest, CONTENT, NULL), OK);
}

static enum error drop(struct fixture *fixture, uint64_t time_ms)
{
    uint64_t size = 0;

    return blob_collect(fixture->store, &fixture->digest, time_ms, &size, NULL);
}

static void test_marks__a_drop_removes_what_is_older(void **state)
{
    struct fixture *fixture = *state;

    blob_store_set_log_time(fixture->store, 5000);
    save(fixture);
    assert_int_equal(drop(fixture, 5000), ERROR_EXISTS);
    assert_true(blob_exists(fixture->store, &fixture->digest));
    assert_int_equal(drop(fixture, 5001), OK);
    assert_false(blob_exists(fixture->store, &fixture->digest));
    assert_int_equal(drop(fixture, 5001), ERROR_NOT_FOUND);
}

/* A push that finds the file makes it one of the next generation. */
static void test_marks__a_later_push_keeps_the_file(void **state)
{
    struct fixture *fixture = *state;

    blob_store_set_log_time(fixture->store, 5000);
    save(fixture);
    blob_store_set_log_time(fixture->store, 7000);
    blob_store_set_log_time(fixture->store, 6000); /* Never back. */
    save(fixture);
    assert_int_equal(drop(fixture, 6500), ERROR_EXISTS);
    assert_int_equal(drop(fixture, 7001), OK);
}

static void test_marks__a_claim_keeps_the_file(void **state)
{
    struct fixture *fixture = *state;

    save(fixture);
    blob_store_set_log_time(fixture->store, 7000);
    assert_int_equal(blob_claim(fixture->store, &fixture->digest, NULL), OK);
    assert_int_equal(drop(fixture, 7000), ERROR_EXISTS);
    assert_int_equal(drop(fixture, 7001), OK);
    assert_int_equal(blob_claim(fixture->store, &fixture->digest, NULL), ERROR_NOT_FOUND);
}

static void test_marks__are_unknown_after_a_restart_whatever_the_time_of_the_file(void **state)
{
    static const time_t file_times[] = {0, 5, 4000000000};
    struct fixture *fixture = *state;
    char path[BLOB_PATH_MAX];

    blob_path(&fixture->digest, path);
    for (size_t i = 0; i < sizeof file_times / sizeof file_times[0]; i++) {
        const struct timespec times[2] = {{.tv_sec = file_times[i]}, {.tv_sec = file_times[i]}};

        save(fixture);
        assert_int_equal(
            utimensat(blob_directory(fixture->store, &fixture->digest), path, times, 0), 0);
        blob_store_close(fixture->store);
        assert_int_equal(blob_store_open(fixture->directory.path, &fixture->store, NULL), OK);
        assert_int_equal(drop(fixture, 9000), ERROR_UNAVAILABLE);
        blob_store_set_start_time(fixture->store, 7000);
        blob_store_set_start_time(fixture->store, 8000); /* The first time is enough. */
        assert_int_equal(drop(fixture, 7000), ERROR_UNAVAILABLE);
        assert_int_equal(drop(fixture, 7001), OK);
    }
}

/* Save other content whose mark needs the same slot. */
static void save_rival(struct fixture *fixture)
{
    static unsigned number;
    struct digest digest;
    char text[16];

    do {
        snprintf(text, sizeof text, "%u", number++);
        digest_of(DIGEST_SHA256, bytes_of_string(text), &digest);
    } while (mark_slot_of(fixture->store, &digest) !=
             mark_slot_of(fixture->store, &fixture->digest));
    assert_int_equal(blob_save(fixture->store, &digest, bytes_of_string(text), NULL), OK);
}

static void test_marks__a_forgotten_one_still_keeps_the_file(void **state)
{
    struct fixture *fixture = *state;

    blob_store_set_log_time(fixture->store, 5000);
    save(fixture);
    blob_store_set_log_time(fixture->store, 6000);
    save_rival(fixture);
    assert_int_equal(drop(fixture, 5000), ERROR_UNAVAILABLE);
    blob_store_set_log_time(fixture->store, 7000);
    save_rival(fixture);
    assert_int_equal(drop(fixture, 5000), ERROR_UNAVAILABLE);
    assert_int_equal(drop(fixture, 6001), OK);
}

static void test_marks__a_file_that_replaces_another_is_kept(void **state)
{
    struct fixture *fixture = *state;
    char name[STAGING_NAME_MAX];
    int fd;

    save(fixture);
    blob_store_set_log_time(fixture->store, 5000);
    assert_int_equal(staging_create(fixture->store, name, &fd, NULL), OK);
    close(fd);
    assert_int_equal(blob_exchange(fixture->store, name, &fixture->digest, NULL), OK);
    assert_int_equal(drop(fixture, 5000), ERROR_EXISTS);
}

static void test_marks__a_drop_needs_no_trash(void **state)
{
    struct fixture *fixture = *state;

    save(fixture);
    assert_int_equal(unlinkat(fixture->store->root, "trash", AT_REMOVEDIR), 0);
    assert_int_equal(drop(fixture, 5000), OK);
    assert_false(blob_exists(fixture->store, &fixture->digest));
}

/* The log's time may be an old one: the file is new all the same. */
static void test_marks__a_new_file_shows_behind_an_old_mark(void **state)
{
    struct fixture *fixture = *state;
    uint64_t mark_ms, touched_ms;

    assert_false(blob_mark(fixture->store, &fixture->digest, &mark_ms, &touched_ms));
    blob_store_set_log_time(fixture->store, 5000);
    save(fixture);
    assert_true(blob_mark(fixture->store, &fixture->digest, &mark_ms, &touched_ms));
    assert_int_equal(mark_ms, 5000);
    assert_true(touched_ms > mark_ms);
}

static void count_visit(void *data, const struct digest *digest)
{
    struct fixture *fixture = data;

    assert_true(digest_equal(digest, &fixture->digest));
    fixture->digest.algorithm = 0; /* Once. */
}

static void test_marks__the_walk_finds_each_file_once(void **state)
{
    struct fixture *fixture = *state;

    save(fixture);
    for (unsigned shard = 0; shard < BLOB_SHARDS; shard++) {
        assert_int_equal(blob_shard_visit(fixture->store, shard, count_visit, fixture, NULL), OK);
    }
    assert_int_equal(fixture->digest.algorithm, 0);
}

/* A copy that is damaged, and found. */
static void quarantine(struct fixture *fixture)
{
    char hex[DIGEST_HEX_MAX], path[256];
    FILE *file;

    save(fixture);
    digest_format_hex(&fixture->digest, hex);
    snprintf(path, sizeof path, "%s/blobs/sha256/%.2s/%s", fixture->directory.path, hex, hex);
    file = fopen(path, "w");
    assert_non_null(file);
    fclose(file);
    assert_int_equal(blob_verify(fixture->store, &fixture->digest, NULL), ERROR_CORRUPT);
}

static bool is_this(void *data, const struct digest *digest)
{
    return digest_equal(data, digest);
}

static void test_marks__quarantine_loses_only_what_is_old_and_spare(void **state)
{
    struct fixture *fixture = *state;
    uint64_t then_ms = clock_wall_ms() - 60000, soon_ms = clock_wall_ms() + 60000;
    struct digest digest;
    char path[256];
    FILE *file;

    quarantine(fixture);
    digest = fixture->digest;
    /* What somebody else keeps there is not touched. */
    snprintf(path, sizeof path, "%s/quarantine/member", fixture->directory.path);
    file = fopen(path, "w");
    assert_non_null(file);
    fclose(file);
    assert_int_equal(blob_store_forget_quarantined(fixture->store, then_ms, is_this, &digest), 0);
    digest.raw[0] ^= 1;
    assert_int_equal(blob_store_forget_quarantined(fixture->store, soon_ms, is_this, &digest), 0);
    digest.raw[0] ^= 1;
    assert_int_equal(blob_store_forget_quarantined(fixture->store, soon_ms, is_this, &digest), 1);
    assert_int_equal(access(path, F_OK), 0);
}

#define MARKS_TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

/* Set the file's access time, note a read, and return the time by which eviction then goes. */
static uint64_t read_again(struct fixture *fixture, uint64_t last_read_ms)
{
    const struct timespec times[2] = {{.tv_sec = (time_t)(last_read_ms / 1000)},
                                      {.tv_nsec = UTIME_OMIT}};
    char path[BLOB_PATH_MAX];
    int fd;

    blob_path(&fixture->digest, path);
    fd = openat(blob_directory(fixture->store, &fixture->digest), path, O_RDONLY | O_CLOEXEC);
    assert_int_equal(futimens(fd, times), 0);
    blob_note_read(fixture->store, fd);
    close(fd);
    return blob_read_ms(fixture->store, &fixture->digest);
}

static void test_read_time__is_set_once_an_hour_and_keeps_the_mark(void **state)
{
    struct fixture *fixture = *state;
    uint64_t minute_ago_ms = (clock_wall_ms() / 1000 - 60) * 1000;
    uint64_t hours_ago_ms = minute_ago_ms - UINT64_C(2) * 3600 * 1000;

    blob_store_set_log_time(fixture->store, 5000);
    save(fixture);
    assert_int_equal(read_again(fixture, hours_ago_ms), hours_ago_ms);
    blob_store_keep_read_times(fixture->store, true);
    assert_int_equal(read_again(fixture, minute_ago_ms), minute_ago_ms);
    assert_true(read_again(fixture, hours_ago_ms) > minute_ago_ms);
    assert_int_equal(drop(fixture, 5000), ERROR_EXISTS);
    assert_int_equal(drop(fixture, 5001), OK);
    assert_int_equal(blob_read_ms(fixture->store, &fixture->digest), 0);
}

/* Event loops report and collect findings. A rename on a hung disk keeps the store's lock. */
static void test_findings__do_not_wait_for_a_rename(void **state)
{
    struct fixture *fixture = *state;
    struct blob_finding findings[BLOB_FINDINGS_MAX];

    alarm(10); /* Ends the program if a call waits for the lock. */
    uv_mutex_lock(&fixture->store->lock);
    blob_store_note_missing(fixture->store, &fixture->digest);
    assert_int_equal(blob_store_findings(fixture->store, findings), 1);
    uv_mutex_unlock(&fixture->store->lock);
    alarm(0);
    assert_true(findings[0].is_missing);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        MARKS_TEST(test_marks__a_drop_removes_what_is_older),
        MARKS_TEST(test_marks__a_later_push_keeps_the_file),
        MARKS_TEST(test_marks__a_claim_keeps_the_file),
        MARKS_TEST(test_marks__are_unknown_after_a_restart_whatever_the_time_of_the_file),
        MARKS_TEST(test_marks__a_forgotten_one_still_keeps_the_file),
        MARKS_TEST(test_marks__a_file_that_replaces_another_is_kept),
        MARKS_TEST(test_marks__a_drop_needs_no_trash),
        MARKS_TEST(test_marks__a_new_file_shows_behind_an_old_mark),
        MARKS_TEST(test_marks__the_walk_finds_each_file_once),
        MARKS_TEST(test_marks__quarantine_loses_only_what_is_old_and_spare),
        MARKS_TEST(test_findings__do_not_wait_for_a_rename),
        cmocka_unit_test_setup_teardown(test_read_time__is_set_once_an_hour_and_keeps_the_mark,
                                        set_up, tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
