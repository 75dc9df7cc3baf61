/* Uploads and the commit order. Every step's failure is tried (tests/lib/traced_calls.h): a commit
 * that reports success must have synced file and directory in the right order, one that reports
 * failure must not leave a blob behind. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "store/blobs/blob_store.h"
#include "store/blobs/marks.h"
#include "store/blobs/place.h"
#include "store/blobs/read.h"
#include "store/blobs/scan.h"
#include "store/blobs/upload.h"
#include "tests/lib/directory.h"
#include "tests/lib/traced_calls.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

/* --- the fixture ----------------------------------------------------------------------------- */

struct fixture {
    struct test_directory directory;
    struct blob_store *store;
    uv_loop_t loop;
    enum error status; /* The result of the last operation. */
    struct reason why;
    bool is_done;
};

static int fixture_setup(void **state)
{
    struct fixture *fixture = calloc(1, sizeof *fixture);

    test_directory_make(&fixture->directory);
    assert_int_equal(blob_store_open(fixture->directory.path, &fixture->store, NULL), OK);
    assert_int_equal(uv_loop_init(&fixture->loop), 0);
    *state = fixture;
    return 0;
}

static int fixture_teardown(void **state)
{
    struct fixture *fixture = *state;

    assert_int_equal(uv_run(&fixture->loop, UV_RUN_DEFAULT), 0);
    assert_int_equal(uv_loop_close(&fixture->loop), 0);
    blob_store_close(fixture->store);
    test_directory_remove(&fixture->directory);
    free(fixture);
    return 0;
}

static void done_cb(struct upload *, void *data, enum error status, const struct reason *why)
{
    struct fixture *fixture = data;

    fixture->status = status;
    fixture->why = *why;
    fixture->is_done = true;
}

static enum error finish(struct fixture *fixture)
{
    assert_false(fixture->is_done); /* Never inside the call. */
    while (!fixture->is_done) {
        uv_run(&fixture->loop, UV_RUN_ONCE);
    }
    fixture->is_done = false;
    return fixture->status;
}

static enum error append(struct fixture *fixture, struct upload *upload, const char *text)
{
    upload_append(upload, &fixture->loop, bytes_of_string(text), done_cb, fixture);
    return finish(fixture);
}

static enum error commit(struct fixture *fixture, struct upload *upload, struct digest *digest)
{
    upload_commit(upload, &fixture->loop, digest, done_cb, fixture);
    return finish(fixture);
}

static size_t count_files(const struct fixture *fixture, const char *name)
{
    return test_directory_count(fixture->directory.path, name);
}

static struct digest digest_of_text(enum digest_algorithm algorithm, const char *text)
{
    struct digest digest;

    digest_of(algorithm, bytes_of_string(text), &digest);
    return digest;
}

/* --- the tests ------------------------------------------------------------------------------- */

static void test_upload__commit_makes_a_blob(void **state)
{
    struct fixture *fixture = *state;
    struct upload *upload = upload_create(fixture->store);
    struct digest digest = digest_of_text(DIGEST_SHA256, "hello world");
    struct buffer content;
    uint64_t size;

    assert_int_equal(append(fixture, upload, "hello "), OK);
    assert_int_equal(append(fixture, upload, "world"), OK);
    assert_int_equal(upload_size(upload), 11);
    assert_false(blob_exists(fixture->store, &digest));
    assert_int_equal(commit(fixture, upload, &digest), OK);
    upload_discard(upload, &fixture->loop);
    assert_int_equal(blob_load(fixture->store, &digest, 100, &content, NULL), OK);
    assert_string_equal(buffer_string(&content), "hello world");
    buffer_release(&content);
    assert_int_equal(blob_load(fixture->store, &digest, 10, &content, NULL), ERROR_TOO_LARGE);
    buffer_release(&content);
    assert_int_equal(count_files(fixture, "uploads"), 0);
    assert_int_equal(blob_collect(fixture->store, &digest, UINT64_MAX, &size, NULL), OK);
    assert_int_equal(size, 11);
    assert_int_equal(blob_collect(fixture->store, &digest, UINT64_MAX, &size, NULL),
                     ERROR_NOT_FOUND);
}

static void test_upload__finish_appends_and_commits(void **state)
{
    struct fixture *fixture = *state;
    struct digest digest = digest_of_text(DIGEST_SHA256, "hello world");
    struct upload *upload = upload_create(fixture->store);

    assert_int_equal(append(fixture, upload, "hello "), OK);
    upload_finish(upload, &fixture->loop, BYTES_LITERAL("there"), &digest, done_cb, fixture);
    assert_int_equal(finish(fixture), ERROR_DIGEST);
    assert_non_null(strstr(fixture->why.text, "the 11 uploaded bytes have digest sha256:"));
    upload_discard(upload, &fixture->loop);
    assert_false(blob_exists(fixture->store, &digest));

    upload = upload_create(fixture->store);
    assert_int_equal(append(fixture, upload, "hello "), OK);
    upload_finish(upload, &fixture->loop, BYTES_LITERAL("world"), &digest, done_cb, fixture);
    assert_int_equal(finish(fixture), OK);
    upload_discard(upload, &fixture->loop);
    assert_int_equal(blob_verify(fixture->store, &digest, NULL), OK);
}

static void test_upload__empty_and_sha512(void **state)
{
    struct fixture *fixture = *state;
    struct upload *upload = upload_create(fixture->store);
    struct digest empty = digest_of_text(DIGEST_SHA256, "");
    struct digest other = digest_of_text(DIGEST_SHA512, "five hundred and twelve");

    assert_int_equal(commit(fixture, upload, &empty), OK);
    upload_discard(upload, NULL);
    assert_int_equal(blob_verify(fixture->store, &empty, NULL), OK);
    upload = upload_create(fixture->store);
    assert_int_equal(append(fixture, upload, "five hundred and twelve"), OK);
    assert_int_equal(commit(fixture, upload, &other), OK);
    upload_discard(upload, NULL);
    assert_int_equal(blob_verify(fixture->store, &other, NULL), OK);
}

static void test_upload__wrong_digest_leaves_nothing(void **state)
{
    struct fixture *fixture = *state;
    struct upload *upload = upload_create(fixture->store);
    struct digest digest = digest_of_text(DIGEST_SHA256, "something else");

    assert_int_equal(append(fixture, upload, "something"), OK);
    assert_int_equal(commit(fixture, upload, &digest), ERROR_DIGEST);
    assert_non_null(strstr(fixture->why.text, "9 uploaded bytes"));
    upload_discard(upload, &fixture->loop);
    uv_run(&fixture->loop, UV_RUN_DEFAULT);
    assert_false(blob_exists(fixture->store, &digest));
    assert_int_equal(count_files(fixture, "uploads"), 0);
}

static void test_upload__rewind_takes_bytes_back(void **state)
{
    struct fixture *fixture = *state;
    struct upload *upload = upload_create(fixture->store);
    struct digest digest = digest_of_text(DIGEST_SHA256, "abcdef");

    assert_int_equal(append(fixture, upload, "abc"), OK);
    upload_checkpoint(upload);
    assert_int_equal(append(fixture, upload, "XXXXXXXX"), OK);
    upload_rewind(upload, &fixture->loop, done_cb, fixture);
    assert_int_equal(finish(fixture), OK);
    assert_int_equal(upload_size(upload), 3);
    assert_int_equal(append(fixture, upload, "def"), OK);
    assert_int_equal(commit(fixture, upload, &digest), OK);
    upload_discard(upload, NULL);
    assert_int_equal(blob_verify(fixture->store, &digest, NULL), OK);
}

static void damage(struct fixture *fixture, const struct digest *digest)
{
    char path[300], hex[DIGEST_HEX_MAX];
    int fd;

    digest_format_hex(digest, hex);
    snprintf(path, sizeof path, "%s/blobs/sha256/%.2s/%s", fixture->directory.path, hex, hex);
    fd = open(path, O_WRONLY);
    assert_true(fd >= 0);
    assert_int_equal(write(fd, "x", 1), 1);
    close(fd);
}

static void test_upload__damaged_copy_is_replaced(void **state)
{
    struct fixture *fixture = *state;
    struct digest digest = digest_of_text(DIGEST_SHA256, "content");
    struct upload *upload;
    struct buffer content;

    assert_int_equal(blob_save(fixture->store, &digest, BYTES_LITERAL("content"), NULL), OK);
    assert_int_equal(blob_save(fixture->store, &digest, BYTES_LITERAL("content"), NULL), OK);
    damage(fixture, &digest);
    upload = upload_create(fixture->store);
    assert_int_equal(append(fixture, upload, "content"), OK);
    assert_int_equal(commit(fixture, upload, &digest), OK);
    upload_discard(upload, NULL);
    assert_int_equal(count_files(fixture, "quarantine"), 1);
    assert_int_equal(blob_verify(fixture->store, &digest, NULL), OK);
    damage(fixture, &digest);
    assert_int_equal(blob_load(fixture->store, &digest, 100, &content, NULL), ERROR_CORRUPT);
    buffer_release(&content);
    assert_int_equal(blob_load(fixture->store, &digest, 100, &content, NULL), ERROR_NOT_FOUND);
    buffer_release(&content);
    assert_int_equal(count_files(fixture, "quarantine"), 2);
}

static void test_upload__commit_order(void **state)
{
    struct fixture *fixture = *state;
    struct upload *upload = upload_create(fixture->store);
    struct digest digest = digest_of_text(DIGEST_SHA256, "ordered");

    trace_start(0, 0);
    assert_int_equal(append(fixture, upload, "ordered"), OK);
    assert_int_equal(commit(fixture, upload, &digest), OK);
    trace_stop();
    assert_string_equal(trace_text(),
                        "wdrf"); /* Write, sync the file, rename, sync the directory. */
    upload_discard(upload, NULL);
    /* The second one finds it there: verified, and the directory is synced all the same. */
    trace_start(0, 0);
    assert_int_equal(blob_save(fixture->store, &digest, BYTES_LITERAL("ordered"), NULL), OK);
    trace_stop();
    assert_string_equal(trace_text(), "wdrf");
}

static void test_upload__each_failing_step_fails_the_commit(void **state)
{
    static const int errors[] = {EIO, ENOSPC};
    struct fixture *fixture = *state;
    struct digest digest = digest_of_text(DIGEST_SHA256, "doomed");

    for (int n = 1; n <= 4; n++) {
        for (size_t i = 0; i < 2; i++) {
            struct upload *upload = upload_create(fixture->store);
            enum error rv;

            trace_start(n, errors[i]);
            rv = append(fixture, upload, "doomed");
            if (rv == OK) {
                rv = commit(fixture, upload, &digest);
            }
            trace_stop();
            assert_int_not_equal(rv, OK);
            assert_int_equal(strlen(trace_text()),
                             n); /* No second sync of the same file, no step after. */
            assert_false(blob_exists(fixture->store, &digest));
            upload_discard(upload, NULL);
            assert_int_equal(count_files(fixture, "uploads"), 0);
        }
    }
}

static void test_upload__full_disk_says_so(void **state)
{
    struct fixture *fixture = *state;
    struct upload *upload = upload_create(fixture->store);

    trace_start(1, ENOSPC);
    assert_int_equal(append(fixture, upload, "too much"), ERROR_FULL);
    trace_stop();
    assert_non_null(strstr(fixture->why.text, "No space left"));
    upload_discard(upload, NULL);
}

static void expect_at(int fd, off_t offset, const char *text)
{
    char read[64] = {};

    assert_int_equal(pread(fd, read, strlen(text), offset), strlen(text));
    assert_string_equal(read, text);
}

static void test_upload__readers_follow_it(void **state)
{
    struct fixture *fixture = *state;
    struct upload *upload = upload_create(fixture->store);
    struct digest half = digest_of_text(DIGEST_SHA256, "hello ");
    struct digest whole = digest_of_text(DIGEST_SHA256, "hello world");
    struct digest other = digest_of_text(DIGEST_SHA512, "hello world");
    int fd;

    assert_int_equal(upload_share(upload), -1); /* Nothing to read yet. */
    assert_int_equal(append(fixture, upload, "hello "), OK);
    assert_true(upload_is(upload, &half));
    assert_false(upload_is(upload, &whole));
    fd = upload_share(upload);
    assert_true(fd >= 0);
    expect_at(fd, 0, "hello ");
    assert_int_equal(append(fixture, upload, "world"), OK);
    assert_true(upload_is(upload, &whole));
    assert_false(upload_is(upload, &other)); /* Only the file could tell. */
    expect_at(fd, 6, "world");
    assert_int_equal(commit(fixture, upload, &whole), OK);
    upload_discard(upload, &fixture->loop);
    expect_at(fd, 0, "hello world");
    close(fd);
}

static void test_upload__forgets_its_beginning(void **state)
{
    struct fixture *fixture = *state;
    struct upload *upload = upload_create_in_memory(0);
    uint8_t *content = calloc(1, 1024 * 1024);
    struct digest digest;
    struct stat before, after;
    int fd;

    memset(content, 'x', 1024 * 1024);
    digest_of(DIGEST_SHA256, bytes_of(content, 1024 * 1024), &digest);
    upload_append(upload, &fixture->loop, bytes_of(content, 1024 * 1024), done_cb, fixture);
    assert_int_equal(finish(fixture), OK);
    fd = upload_share(upload);
    assert_int_equal(fstat(fd, &before), 0);
    upload_forget_before(upload, 512 * 1024);
    assert_int_equal(fstat(fd, &after), 0);
    assert_int_equal(after.st_size, 1024 * 1024);
    assert_true(after.st_blocks < before.st_blocks);
    expect_at(fd, 512 * 1024, "xxx");
    assert_true(upload_is(upload, &digest)); /* It was hashed on the way. */
    close(fd);
    upload_discard(upload, NULL);
    free(content);
}

static void test_store__uploads_of_an_earlier_run_are_swept(void **state)
{
    struct fixture *fixture = *state;
    struct upload *upload = upload_create(fixture->store);
    struct blob_store *again;

    assert_int_equal(append(fixture, upload, "left behind"), OK);
    assert_int_equal(count_files(fixture, "uploads"), 1);
    assert_int_equal(blob_store_open(fixture->directory.path, &again, NULL), OK);
    assert_int_equal(count_files(fixture, "uploads"), 0);
    blob_store_close(again);
    upload_discard(upload, NULL);
}

/* What a later run goes on with is on the disk, or nothing is left for it. */
static void test_upload__what_is_left_is_synced(void **state)
{
    struct fixture *fixture = *state;
    struct upload *upload = upload_create(fixture->store);
    char name[UPLOAD_LEFT_MAX];

    assert_int_equal(append(fixture, upload, "abc"), OK);
    trace_start(0, 0);
    assert_int_equal(upload_leave(upload, name, NULL), OK);
    trace_stop();
    assert_string_equal(trace_text(), "d");
    assert_int_equal(count_files(fixture, "uploads"), 1);

    upload = upload_create(fixture->store);
    assert_int_equal(append(fixture, upload, "abc"), OK);
    trace_start(1, EIO);
    assert_int_equal(upload_leave(upload, name, NULL), ERROR_IO);
    trace_stop();
    assert_int_equal(count_files(fixture, "uploads"), 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, fixture_setup, fixture_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_upload__commit_makes_a_blob),
        TEST(test_upload__finish_appends_and_commits),
        TEST(test_upload__empty_and_sha512),
        TEST(test_upload__wrong_digest_leaves_nothing),
        TEST(test_upload__rewind_takes_bytes_back),
        TEST(test_upload__damaged_copy_is_replaced),
        TEST(test_upload__commit_order),
        TEST(test_upload__each_failing_step_fails_the_commit),
        TEST(test_upload__full_disk_says_so),
        TEST(test_upload__readers_follow_it),
        TEST(test_upload__forgets_its_beginning),
        TEST(test_upload__what_is_left_is_synced),
        TEST(test_store__uploads_of_an_earlier_run_are_swept),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
