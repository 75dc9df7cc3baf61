/* The place where backups are: files appear whole, or not at all. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/digest_set.h"
#include "base/durable.h"
#include "base/error.h"
#include "cli/backup/backup_store.h"
#include "cli/backup/blob_list.h"
#include "cli/backup/choice.h"
#include "cli/backup/contents.h"
#include "cli/backup/restore_point.h"
#include "cli/parallel.h"
#include "tests/lib/test.h"

#include <fcntl.h>
#include <ftw.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>
#include <uv.h>

struct place {
    char root[40];
    char directory[60];
    struct reason why;
};

static int remove_entry(const char *path, const struct stat *, int flag, struct FTW *)
{
    (void)flag;
    return remove(path);
}

static int setup(void **state)
{
    struct place *place = calloc(1, sizeof *place);

    snprintf(place->root, sizeof place->root, "/tmp/cli_depot.XXXXXX");
    assert_non_null(mkdtemp(place->root));
    snprintf(place->directory, sizeof place->directory, "%s/backups", place->root);
    *state = place;
    return 0;
}

static int teardown(void **state)
{
    struct place *place = *state;

    nftw(place->root, remove_entry, 16, FTW_DEPTH | FTW_PHYS);
    free(place);
    return 0;
}

static struct backup_store *begin(struct place *place)
{
    struct backup_store *store = NULL;

    assert_int_equal(backup_store_begin(place->directory, &store, &place->why), OK);
    return store;
}

static void keep(struct place *place, struct backup_store *store, const char *path,
                 const char *text)
{
    struct backup_store_draft draft;

    assert_int_equal(backup_store_draft(store, &draft, &place->why), OK);
    assert_int_equal(durable_write_at(draft.fd, bytes_of_string(text), 0, &place->why), OK);
    assert_int_equal(backup_store_keep(store, &draft, path, &place->why), OK);
}

static void note(void *data, const char *path, uint64_t size)
{
    buffer_print(data, "%s %d\n", path, (int)size);
}

static void assert_listed(struct place *place, struct backup_store *store, const char *below,
                          const char *expected)
{
    struct buffer seen;

    buffer_init(&seen, 4096);
    assert_int_equal(backup_store_list(store, below, note, &seen, &place->why), OK);
    assert_string_equal(buffer_string(&seen), expected);
    buffer_release(&seen);
}

/* --- files ------------------------------------------------------------------------------------ */

static void test_backup_store__keeps_lends_and_removes_files(void **state)
{
    static const char paths[][BACKUP_STORE_PATH_MAX] = {"blobs/sha256/ab/abcd", "blobs/none"};
    struct place *place = *state;
    struct backup_store *store = begin(place);
    struct backup_store_draft draft;
    struct backup_store_batch batch;
    struct buffer text;

    assert_listed(place, store, "blobs", "");
    keep(place, store, paths[0], "hello");
    assert_int_equal(backup_store_draft(store, &draft, &place->why), OK);
    backup_store_drop(&draft);
    assert_int_equal(backup_store_settle(store, &place->why), OK);
    assert_listed(place, store, "blobs", "blobs/sha256/ab/abcd 5\n");
    backup_store_close(store);

    assert_int_equal(backup_store_open(place->directory, &store, &place->why), OK);
    assert_int_equal(backup_store_read_begin(store, paths, 2, ARCHIVED_FAILS, &batch, &place->why),
                     OK);
    assert_int_equal(durable_read(batch.directory, paths[0], 100, &text, &place->why), OK);
    assert_string_equal(buffer_string(&text), "hello");
    buffer_release(&text);
    backup_store_read_end(&batch);
    assert_int_equal(backup_store_set_aside(store, paths[0], &place->why), OK);
    assert_listed(place, store, "blobs", "");
    assert_listed(place, store, "damaged", "damaged/abcd 5\n");
    assert_int_equal(backup_store_remove(store, paths, 2, &place->why), OK);
    backup_store_close(store);
}

static void test_backup_store__is_for_one_writer_and_its_own_files(void **state)
{
    struct place *place = *state;
    struct backup_store *store = begin(place), *other = NULL;
    char path[100];

    assert_int_equal(backup_store_begin(place->directory, &other, &place->why), ERROR_BUSY);
    backup_store_close(store);
    /* What was broken off goes with the next beginning. */
    snprintf(path, sizeof path, "%s/partial", place->directory);
    assert_int_equal(durable_write(path, "draft-abcdef", 0600, BYTES_LITERAL("x"), NULL), OK);
    backup_store_close(begin(place));
    snprintf(path, sizeof path, "%s/partial/draft-abcdef", place->directory);
    assert_int_equal(access(path, F_OK), -1);

    assert_int_equal(durable_write(place->root, "letter.txt", 0600, BYTES_LITERAL("x"), NULL), OK);
    assert_int_equal(backup_store_begin(place->root, &other, &place->why), ERROR_FOREIGN);
    assert_int_equal(backup_store_open("/tmp/there is no such place", &other, &place->why),
                     ERROR_NOT_FOUND);
    assert_int_equal(backup_store_begin("", &other, &place->why), ERROR_INVALID);
    assert_int_equal(backup_store_begin("rclone:--config=x:", &other, &place->why), ERROR_INVALID);
    assert_int_equal(backup_store_begin("rclone:bucket", &other, &place->why), ERROR_INVALID);
    assert_int_equal(backup_store_begin("s3://bucket/caisson", &other, &place->why), ERROR_INVALID);
    assert_int_equal(backup_store_open("offsite:caisson", &other, &place->why), ERROR_INVALID);
}

/* --- names ------------------------------------------------------------------------------------ */

static void test_content_path__goes_both_ways(void **)
{
    static const char *const others[] = {
        "blobs/sha256/ab/abcd", "moments/x", "blobs/",
        /* The digest of "x" below another's first letters. */
        "blobs/sha256/00/2d711642b726b04401627ca9fbac32f5c8530fb1903cc4db02258717921a4881"};
    struct digest digest, found;
    char path[BACKUP_STORE_PATH_MAX];

    for (int algorithm = DIGEST_SHA256; algorithm <= DIGEST_SHA512; algorithm++) {
        digest_of((enum digest_algorithm)algorithm, BYTES_LITERAL("x"), &digest);
        content_path(&digest, path);
        assert_true(content_path_digest(path, &found));
        assert_true(digest_equal(&digest, &found));
    }
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
        assert_false(content_path_digest(others[i], &found));
    }
}

static void test_restore_points__are_listed_newest_first_when_complete(void **state)
{
    struct place *place = *state;
    struct backup_store *store = begin(place);
    char name[RESTORE_POINT_NAME_MAX], path[BACKUP_STORE_PATH_MAX];

    assert_int_equal(choice_find(store, NULL, name, &place->why), ERROR_NOT_FOUND);
    for (uint64_t hour = 1; hour < 5; hour++) {
        restore_point_name(hour * 3600 * 1000 + 7, name);
        restore_point_path(name, hour == 4 ? ".state" : ".json", path);
        keep(place, store, path, "x");
    }
    assert_int_equal(choice_find(store, NULL, name, &place->why), OK);
    assert_string_equal(name, "19700101T030000007Z");
    assert_int_equal(choice_find(store, "19700101T010000007Z", name, &place->why), OK);
    assert_int_equal(choice_find(store, "19700101T040000007Z", name, &place->why), ERROR_NOT_FOUND);
    backup_store_close(store);
}

static void test_restore_points__are_lent_together(void **state)
{
    struct place *place = *state;
    struct backup_store *store = begin(place);
    struct restore_points points;
    struct backup_store_batch batch;
    json_t *about = NULL;

    keep(place, store, RESTORE_POINTS "1" RESTORE_POINT_ABOUT, "{\"version\": 1, \"blobs\": 7}");
    keep(place, store, RESTORE_POINTS "2" RESTORE_POINT_ABOUT, "{");
    assert_int_equal(restore_points_list(store, &points, &place->why), OK);
    assert_int_equal(points.n, 2);
    assert_int_equal(
        restore_points_read_begin(store, &points, 0, 2, RESTORE_POINT_ABOUT, &batch, &place->why),
        OK);
    assert_int_equal(restore_point_about_in(&batch, points.items[0].name, &about, &place->why),
                     ERROR_CORRUPT);
    assert_int_equal(restore_point_about_in(&batch, points.items[1].name, &about, &place->why), OK);
    assert_int_equal(json_integer_value(json_object_get(about, "blobs")), 7);
    json_decref(about);
    backup_store_read_end(&batch);
    restore_points_release(&points);
    backup_store_close(store);
}

/* --- lists of content ------------------------------------------------------------------------- */

static void test_blob_list__tells_damage(void **state)
{
    struct place *place = *state;
    struct content_item items[2] = {{.size = 1}, {.size = 2}};
    const struct contents contents = {.items = items, .n = 2};
    struct digest_set needed = {.n = 0};
    char path[80];
    int fd;

    digest_of(DIGEST_SHA256, BYTES_LITERAL("x"), &items[0].digest);
    digest_of(DIGEST_SHA512, BYTES_LITERAL("y"), &items[1].digest);
    snprintf(path, sizeof path, "%s/list", place->root);
    fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    assert_true(fd >= 0);
    assert_int_equal(blob_list_read(fd, &needed, &place->why), ERROR_CORRUPT);
    assert_int_equal(blob_list_write(&contents, fd, &place->why), OK);
    assert_int_equal(ftruncate(fd, 33 + 65 + 31), 0);
    assert_int_equal(blob_list_read(fd, &needed, &place->why), ERROR_CORRUPT);
    assert_int_equal(blob_list_write(&contents, fd, &place->why), OK);
    assert_false(digest_set_has(&needed, &items[0].digest));
    assert_int_equal(blob_list_read(fd, &needed, &place->why), OK);
    assert_true(digest_set_has(&needed, &items[0].digest));
    assert_true(digest_set_has(&needed, &items[1].digest));
    assert_int_equal(durable_write_at(fd, BYTES_LITERAL("\1?"), 0, &place->why), OK);
    assert_int_equal(blob_list_read(fd, &needed, &place->why), ERROR_CORRUPT);
    digest_set_release(&needed);
    close(fd);
}

/* --- threads ---------------------------------------------------------------------------------- */

static atomic_size_t n_done;

static enum error work(void *data, size_t i, struct reason *why)
{
    const size_t *bad = data;

    if (i == *bad) {
        uv_sleep(20); /* Lets a later item fail first. */
    }
    if (i >= *bad) {
        snprintf(why->text, sizeof why->text, "%zu is bad", i);
        return ERROR_IO;
    }
    atomic_fetch_add(&n_done, 1);
    return OK;
}

static void test_parallel__does_all_or_says_what_failed(void **)
{
    struct reason why = {""};
    size_t none = 1000, bad = 10;

    atomic_store(&n_done, 0);
    assert_int_equal(parallel_run(0, work, &none, &why), OK);
    assert_int_equal(parallel_run(100, work, &none, &why), OK);
    assert_int_equal(atomic_load(&n_done), 100);
    assert_int_equal(parallel_run(100, work, &bad, &why), ERROR_IO);
    assert_string_equal(why.text, "10 is bad");
}

static enum error work_in_turn(void *data, size_t i, struct reason *)
{
    const size_t *bad = data;
    enum error error;

    uv_sleep(i % 10 == 0 ? 2 : 0);
    error = i == *bad ? ERROR_IO : parallel_await_turn();
    return error == OK && atomic_fetch_add(&n_done, 1) != i ? ERROR_RANGE : error;
}

static void test_parallel__turns_are_in_order_and_end_at_a_failure(void **)
{
    struct reason why = {""};
    size_t bad = 50;

    atomic_store(&n_done, 0);
    assert_int_equal(parallel_run(100, work_in_turn, &bad, &why), ERROR_IO);
    assert_int_equal(atomic_load(&n_done), 50);
    assert_int_equal(parallel_await_turn(), OK);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_backup_store__keeps_lends_and_removes_files, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(test_backup_store__is_for_one_writer_and_its_own_files,
                                        setup, teardown),
        cmocka_unit_test(test_content_path__goes_both_ways),
        cmocka_unit_test_setup_teardown(test_restore_points__are_listed_newest_first_when_complete,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(test_restore_points__are_lent_together, setup, teardown),
        cmocka_unit_test_setup_teardown(test_blob_list__tells_damage, setup, teardown),
        cmocka_unit_test(test_parallel__does_all_or_says_what_failed),
        cmocka_unit_test(test_parallel__turns_are_in_order_and_end_at_a_failure),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
