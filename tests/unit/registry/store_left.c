/* Uploads that one run of a node leaves for the next. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "store/blobs/blob_store.h"
#include "store/blobs/left.h"
#include "store/blobs/read.h"
#include "store/blobs/upload.h"
#include "tests/lib/directory.h"

#include <fcntl.h>
#include <unistd.h>

struct fixture {
    struct test_directory directory;
    struct blob_store *store;
    uv_loop_t loop;
    enum error status; /* The result of the last operation. */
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

static void next_run(struct fixture *fixture)
{
    blob_store_close(fixture->store);
    assert_int_equal(blob_store_open(fixture->directory.path, &fixture->store, NULL), OK);
}

static void done_cb(struct upload *, void *data, enum error status, const struct reason *)
{
    struct fixture *fixture = data;

    fixture->status = status;
    fixture->is_done = true;
}

static enum error finish(struct fixture *fixture)
{
    while (!fixture->is_done) {
        uv_run(&fixture->loop, UV_RUN_ONCE);
    }
    fixture->is_done = false;
    return fixture->status;
}

static size_t count_files(const struct fixture *fixture)
{
    return test_directory_count(fixture->directory.path, "uploads");
}

/* An upload with this text, and its list. */
static void leave(struct fixture *fixture, const char *text, char name[UPLOAD_LEFT_MAX])
{
    struct upload *upload = upload_create(fixture->store);

    assert_int_equal(upload_append_now(upload, bytes_of_string(text), NULL), OK);
    assert_int_equal(upload_leave(upload, name, NULL), OK);
    assert_true(left_has_name(name));
}

static void test_left__an_upload_goes_on_in_the_next_run(void **state)
{
    static const enum digest_algorithm algorithms[] = {DIGEST_SHA256, DIGEST_SHA512};
    struct fixture *fixture = *state;
    char name[UPLOAD_LEFT_MAX];
    struct buffer list, content;
    struct upload *upload;
    struct digest digest;

    for (size_t i = 0; i < sizeof algorithms / sizeof algorithms[0]; i++) {
        leave(fixture, "hello ", name);
        assert_int_equal(left_write(fixture->store, BYTES_LITERAL("a list"), NULL), OK);
        next_run(fixture);
        assert_int_equal(left_take(fixture->store, 100, &list, NULL), OK);
        assert_string_equal(buffer_string(&list), "a list");
        buffer_release(&list);
        assert_int_equal(upload_return(fixture->store, name, 6, &upload, NULL), OK);
        assert_int_equal(upload_size(upload), 6);
        left_drop(fixture->store);
        assert_int_equal(count_files(fixture), 1);

        digest_of(algorithms[i], BYTES_LITERAL("hello world"), &digest);
        upload_finish(upload, &fixture->loop, BYTES_LITERAL("world"), &digest, done_cb, fixture);
        assert_int_equal(finish(fixture), OK);
        upload_discard(upload, &fixture->loop);
        assert_int_equal(blob_load(fixture->store, &digest, 100, &content, NULL), OK);
        assert_string_equal(buffer_string(&content), "hello world");
        buffer_release(&content);
        assert_int_equal(count_files(fixture), 0);
    }
}

static void test_left__without_a_list_nothing_stays(void **state)
{
    struct fixture *fixture = *state;
    char name[UPLOAD_LEFT_MAX];
    struct buffer list;
    struct upload *upload;

    leave(fixture, "hello", name);
    next_run(fixture);
    assert_int_equal(count_files(fixture), 0);
    assert_int_equal(left_take(fixture->store, 100, &list, NULL), ERROR_NOT_FOUND);
    buffer_release(&list);
    assert_int_equal(upload_return(fixture->store, name, 5, &upload, NULL), ERROR_NOT_FOUND);
    assert_null(upload);
}

/* A list is for one run: what it names may have changed since. */
static void test_left__a_list_is_read_once(void **state)
{
    struct fixture *fixture = *state;
    char name[UPLOAD_LEFT_MAX];
    struct buffer list;

    leave(fixture, "hello", name);
    assert_int_equal(left_write(fixture->store, BYTES_LITERAL("longer than that"), NULL), OK);
    next_run(fixture);
    assert_int_equal(count_files(fixture), 2);
    assert_int_equal(left_take(fixture->store, 10, &list, NULL), ERROR_CORRUPT);
    buffer_release(&list);
    assert_false(left_is_there(fixture->store));
    assert_int_equal(count_files(fixture), 1);
    left_drop(fixture->store);
    assert_int_equal(count_files(fixture), 0);
}

static void test_left__a_file_that_lost_bytes_is_refused(void **state)
{
    struct fixture *fixture = *state;
    char name[UPLOAD_LEFT_MAX], path[160];
    struct upload *upload;

    leave(fixture, "hello", name);
    snprintf(path, sizeof path, "%s/uploads/%s", fixture->directory.path, name);
    assert_int_equal(truncate(path, 4), 0);
    assert_int_equal(upload_return(fixture->store, name, 5, &upload, NULL), ERROR_CORRUPT);
    assert_null(upload);
    assert_int_equal(count_files(fixture), 0);
}

/* More bytes than the upload had were never acknowledged. */
static void test_left__a_file_with_more_bytes_is_cut(void **state)
{
    struct fixture *fixture = *state;
    char name[UPLOAD_LEFT_MAX];
    struct upload *upload;
    struct digest digest;

    leave(fixture, "hello", name);
    assert_int_equal(upload_return(fixture->store, name, 4, &upload, NULL), OK);
    digest_of(DIGEST_SHA256, BYTES_LITERAL("hell"), &digest);
    upload_commit(upload, &fixture->loop, &digest, done_cb, fixture);
    assert_int_equal(finish(fixture), OK);
    upload_discard(upload, &fixture->loop);
}

static void test_left__a_saved_hash_does_not_hide_damage(void **state)
{
    enum { SIZE = 17 * 1024 * 1024 + 5 };
    static const struct {
        off_t damaged; /* -1: no byte is. */
        size_t rest;   /* These bytes arrive after the restart. */
    } rows[] = {{-1, 0}, {-1, 3}, {0, 0}, {0, 3}, {SIZE - 1, 0}, {SIZE - 4, 3}};
    struct fixture *fixture = *state;
    uint8_t *zeros = calloc(1, SIZE);
    struct digest digest;

    digest_of(DIGEST_SHA256, bytes_of(zeros, SIZE), &digest);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct upload *upload = upload_create(fixture->store);
        size_t size = SIZE - rows[i].rest;
        char name[UPLOAD_LEFT_MAX], path[256];
        int fd;

        assert_int_equal(upload_append_now(upload, bytes_of(zeros, size), NULL), OK);
        assert_int_equal(upload_leave(upload, name, NULL), OK);
        snprintf(path, sizeof path, "%s/uploads/%s", fixture->directory.path, name);
        fd = open(path, O_WRONLY | O_CLOEXEC);
        assert_true(rows[i].damaged < 0 || pwrite(fd, "x", 1, rows[i].damaged) == 1);
        close(fd);
        assert_int_equal(upload_return(fixture->store, name, size, &upload, NULL), OK);
        upload_finish(upload, &fixture->loop, bytes_of(zeros, rows[i].rest), &digest, done_cb,
                      fixture);
        assert_int_equal(finish(fixture), rows[i].damaged < 0 ? OK : ERROR_DIGEST);
        upload_discard(upload, NULL);
    }
    free(zeros);
}

static void test_left__other_names_are_refused(void **state)
{
    static const char *const names[] = {
        "",
        "left",
        "left-",
        "left-0123456789abcdef0123456789abcde",
        "left-0123456789abcdef0123456789abcdeg",
        "left-../../../../../../../../../node",
        "0123456789abcdef0123456789abcdef01234",
    };
    struct fixture *fixture = *state;
    struct upload *upload;

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        assert_int_equal(upload_return(fixture->store, names[i], 0, &upload, NULL), ERROR_CORRUPT);
        assert_null(upload);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, fixture_setup, fixture_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_left__an_upload_goes_on_in_the_next_run),
        TEST(test_left__without_a_list_nothing_stays),
        TEST(test_left__a_list_is_read_once),
        TEST(test_left__a_file_that_lost_bytes_is_refused),
        TEST(test_left__a_file_with_more_bytes_is_cut),
        TEST(test_left__a_saved_hash_does_not_hide_damage),
        TEST(test_left__other_names_are_refused),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
