#include "base/bytes.h"
#include "base/error.h"
#include "raft/disk/snapshot_file.h"
#include "raft/disk/snapshot_reader.h"
#include "raft/disk/storage.h"
#include "raft/disk/storage_snapshot.h"
#include "tests/lib/storage_fixture.h"

/* Snapshots, and how they and the log stand together over crashes. */

/* --- snapshots ------------------------------------------------------------------------------- */

struct content {
    size_t size;
    uint8_t seed;
    enum error error;
};

static uint8_t content_byte(const struct content *content, size_t at)
{
    return (uint8_t)(content->seed + at * 31 + at / 251);
}

static enum error content_write(void *view, enum error (*sink)(void *data, struct bytes piece),
                                void *sink_data, struct reason *why)
{
    const struct content *content = view;
    uint8_t piece[1000];

    for (size_t at = 0; at < content->size;) {
        size_t n = 0;
        enum error rv;

        while (n < 1 + at % 1000 && at < content->size) {
            piece[n++] = content_byte(content, at++);
        }
        rv = sink(sink_data, bytes_of(piece, n));
        if (rv != OK) {
            return rv;
        }
    }
    snprintf(why->text, sizeof why->text, "the view is gone");
    return content->error;
}

static void snapshot_done(struct storage_snapshot *request, enum error status, const char *why)
{
    struct fixture *f = request->data;

    snprintf(f->why.text, sizeof f->why.text, "%s", why);
    f->status = status;
    f->done++;
}

static enum error put(struct fixture *f, uint64_t index, uint64_t term, unsigned trailing,
                      struct content *content)
{
    struct storage_snapshot request = {.data = f};
    struct raft_snapshot snapshot = {.index = index, .term = term, .configuration_index = 1};
    unsigned before = f->done;

    fixture_configuration(&snapshot.configuration);
    storage_snapshot_put(f->storage, &request, trailing, &snapshot,
                         (struct snapshot_content){content_write, content}, snapshot_done);
    raft_configuration_close(&snapshot.configuration);
    assert_int_equal(f->done, before);
    fixture_wait(f, before + 1);
    return f->status;
}

static enum error check_content(struct fixture *f, uint64_t index, uint64_t term,
                                const struct content *content)
{
    struct snapshot_reader *reader;
    uint8_t piece[777];
    size_t at = 0, n;
    enum error rv = storage_snapshot_open(f->storage, index, term, &reader, &f->why);

    if (rv != OK) {
        return rv;
    }
    assert_int_equal(snapshot_reader_about(reader)->configuration_index, 1);
    while ((rv = snapshot_reader_read(reader, piece, sizeof piece, &n)) == OK && n > 0) {
        for (size_t i = 0; i < n; i++) {
            assert_int_equal(piece[i], content_byte(content, at + i));
        }
        at += n;
    }
    assert_true(rv != OK || at == content->size);
    snapshot_reader_close(reader);
    return rv;
}

static bool segment_exists(const struct fixture *f, unsigned number)
{
    char name[64];

    snprintf(name, sizeof name, "log/segment-%016x", number);
    return fixture_size(f, name) > 0;
}

static void wait_gone(struct fixture *f, unsigned number)
{
    for (int i = 0; i < 120000 && segment_exists(f, number); i++) {
        uv_run(&f->loop, UV_RUN_NOWAIT);
        usleep(1000);
    }
    assert_false(segment_exists(f, number));
}

static void test_storage__snapshot_and_trim(void **)
{
    struct content content = {.size = 700000, .seed = 3}, empty = {.size = 0};
    struct storage_status status;
    uint64_t index, term;
    struct fixture f;

    storage_fixture_init(&f);
    assert_int_equal(storage_fixture_open(&f), OK);
    storage_set_term(f.storage, 2);
    for (index = 1; index < 1000; index += 50) {
        fixture_append(&f, index, 50, 2);
    }
    assert_int_equal(put(&f, 300, 2, 10, &empty), OK);
    assert_int_equal(check_content(&f, 300, 2, &empty), OK);
    wait_gone(&f, 1);
    assert_int_equal(put(&f, 900, 2, 10, &content), OK);
    assert_int_equal(check_content(&f, 900, 2, &content), OK);
    /* The log still leads on from the one before. */
    assert_int_equal(check_content(&f, 300, 2, &empty), OK);
    storage_status(f.storage, &status);
    assert_int_equal(status.snapshot_index, 900);
    assert_true(status.snapshot_bytes > 700000);
    assert_int_equal(put(&f, 950, 2, 10, &content), OK);
    assert_int_equal(check_content(&f, 300, 2, &empty), ERROR_NOT_FOUND);
    wait_gone(&f, 3);
    fixture_fill(&f, 1001, 3, 2);
    fixture_close(&f);
    assert_int_equal(storage_fixture_open(&f), OK);
    assert_int_equal(f.snapshot->index, 950);
    assert_int_equal(f.snapshot->term, 2);
    assert_int_equal(f.snapshot->configuration.n, 2);
    assert_int_equal(snapshot_token_parse(&f.snapshot->bufs[0], &index, &term), OK);
    assert_int_equal(index, 950);
    assert_true(f.start > 1 && f.start <= 901);
    fixture_check(&f, f.start, 1003, f.start, 2);
    assert_int_equal(check_content(&f, 950, 2, &content), OK);
    storage_fixture_end(&f);
}

static void test_storage__snapshot_that_fails_is_not_there(void **)
{
    struct content content = {.size = 5000, .error = ERROR_INVALID};
    struct fixture f;

    storage_fixture_init(&f);
    assert_int_equal(storage_fixture_open(&f), OK);
    fixture_fill(&f, 1, 20, 1);
    assert_int_equal(put(&f, 10, 1, 5, &content), ERROR_INVALID);
    assert_string_equal(f.why.text, "the view is gone");
    assert_int_equal(check_content(&f, 10, 1, &content), ERROR_NOT_FOUND);
    fixture_close(&f);
    assert_int_equal(storage_fixture_open(&f), OK);
    assert_null(f.snapshot);
    fixture_check(&f, 1, 20, 1, 1);
    storage_fixture_end(&f);
}

#define SNAPSHOT_20 "snapshots/snapshot-0000000000000014-0000000000000001"

/* Damage of the newest snapshot: the one before and the log make up for it, or it is refused. */
static void test_storage__damaged_snapshot(void **)
{
    struct content content = {.size = 600, .seed = 1};
    uint64_t size;
    struct fixture f;

    storage_fixture_init(&f);
    assert_int_equal(storage_fixture_open(&f), OK);
    fixture_fill(&f, 1, 30, 1);
    assert_int_equal(put(&f, 10, 1, 5, &content), OK);
    assert_int_equal(put(&f, 20, 1, 5, &content), OK);
    fixture_close(&f);
    fixture_keep(&f, "whole");
    size = fixture_size(&f, SNAPSHOT_20);
    assert_true(size > 600);
    for (uint64_t offset = 0; offset < size; offset += 5) {
        char path[256];

        fixture_path(&f, SNAPSHOT_20, path);
        if (offset % 2 == 0) {
            fixture_xor(&f, SNAPSHOT_20, offset, 0x10);
        } else {
            assert_int_equal(truncate(path, (off_t)offset), 0);
        }
        assert_int_equal(storage_fixture_open(&f), OK);
        assert_int_equal(f.snapshot->index, 10);
        fixture_check(&f, 1, 30, 1, 1);
        fixture_close(&f);
        fixture_restore(&f, "whole");
    }
    storage_fixture_end(&f);
}

/* The log begins behind what is left of the snapshots: a hole. */
static void test_storage__no_snapshot_for_a_trimmed_log(void **)
{
    struct content content = {.size = 600, .seed = 1};
    struct fixture f;
    char path[256];

    storage_fixture_init(&f);
    assert_int_equal(storage_fixture_open(&f), OK);
    storage_set_term(f.storage, 1);
    for (uint64_t index = 1; index < 500; index += 50) {
        fixture_append(&f, index, 50, 1);
    }
    assert_int_equal(put(&f, 400, 1, 5, &content), OK);
    wait_gone(&f, 1);
    fixture_close(&f);
    fixture_path(&f, "snapshots/snapshot-0000000000000190-0000000000000001", path);
    fixture_xor(&f, "snapshots/snapshot-0000000000000190-0000000000000001", 300, 1);
    assert_int_equal(storage_fixture_open(&f), ERROR_CORRUPT);
    assert_non_null(strstr(f.why.text, "offset"));
    assert_int_equal(unlink(path), 0);
    assert_int_equal(storage_fixture_open(&f), ERROR_CORRUPT);
    assert_non_null(strstr(f.why.text, "must not vote"));
    storage_fixture_end(&f);
}

/* Copy the directory after n_copied entries, and again, without deleting anything, after the node
 * has trimmed the segments of the first copy. */
static void copy_twice(struct fixture *f, uint64_t n_copied, unsigned *n_old)
{
    struct content content = {.size = 600, .seed = 1};
    char first[256];

    storage_fixture_init(f);
    assert_int_equal(storage_fixture_open(f), OK);
    storage_set_term(f->storage, 1);
    for (uint64_t index = 1; index < 1000; index += 50) {
        fixture_append(f, index, 50, 1);
        if (index + 49 == n_copied) {
            fixture_close(f);
            fixture_keep(f, "first");
            assert_int_equal(storage_fixture_open(f), OK);
            for (*n_old = 1; segment_exists(f, *n_old + 1);) {
                ++*n_old;
            }
        }
    }
    assert_int_equal(put(f, 900, 1, 5, &content), OK);
    wait_gone(f, *n_old);
    fixture_close(f);
    for (unsigned number = 1; number <= *n_old; number++) {
        char name[64], to[256];

        snprintf(name, sizeof name, "log/segment-%016x", number);
        snprintf(first, sizeof first, "%s/first/%s", f->root, name);
        fixture_path(f, name, to);
        assert_int_equal(rename(first, to), 0);
    }
}

/* The old segments end with a gap, or directly before the others but too early. */
static void test_storage__segments_of_an_earlier_copy_are_dropped(void **)
{
    for (uint64_t n_copied = 50; n_copied <= 650; n_copied += 200) {
        char snapshot[256];
        struct fixture f;
        unsigned n_old = 0;

        copy_twice(&f, n_copied, &n_old);
        fixture_keep(&f, "mixed");
        assert_int_equal(storage_fixture_open(&f), OK);
        assert_true(f.start <= 900);
        fixture_check(&f, f.start, 1000, f.start, 1);
        assert_false(segment_exists(&f, 1) || segment_exists(&f, n_old));
        fixture_close(&f);

        /* Without the snapshot, entries are really missing. */
        fixture_restore(&f, "mixed");
        fixture_path(&f, "snapshots/snapshot-0000000000000384-0000000000000001", snapshot);
        assert_int_equal(truncate(snapshot, 100), 0);
        assert_int_equal(storage_fixture_open(&f), ERROR_CORRUPT);
        assert_true(segment_exists(&f, 1));
        storage_fixture_end(&f);
    }
}

/* A gap that the snapshot does not reach over is damage. */
static void test_storage__a_gap_after_the_snapshot_is_refused(void **)
{
    struct content content = {.size = 600, .seed = 1};
    struct fixture f;
    char path[256];

    storage_fixture_init(&f);
    assert_int_equal(storage_fixture_open(&f), OK);
    storage_set_term(f.storage, 1);
    for (uint64_t index = 1; index < 1000; index += 50) {
        fixture_append(&f, index, 50, 1);
    }
    assert_int_equal(put(&f, 300, 1, 300, &content), OK);
    fixture_close(&f);
    assert_true(segment_exists(&f, 1) && segment_exists(&f, 4));
    fixture_path(&f, "log/segment-0000000000000003", path);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(storage_fixture_open(&f), ERROR_CORRUPT);
    assert_non_null(strstr(f.why.text, "0000000000000003 of the log is missing"));
    assert_true(segment_exists(&f, 1));
    storage_fixture_end(&f);
}

/* --- from a peer ----------------------------------------------------------------------------- */

/* Make a snapshot at one node and send its bytes to another. */
static enum error send_snapshot(struct fixture *from, struct fixture *to, uint64_t index,
                                uint64_t term, size_t damage_at)
{
    struct storage_snapshot request = {.data = to};
    struct snapshot_reader *reader;
    uint8_t piece[999];
    uint64_t offset = 0;
    unsigned before = to->done;
    size_t n;

    assert_int_equal(storage_snapshot_open(from->storage, index, term, &reader, &from->why), OK);
    assert_int_equal(storage_incoming_begin(to->storage, index, term, &to->why), OK);
    for (;;) {
        assert_int_equal(snapshot_reader_raw(reader, offset, piece, sizeof piece, &n, &from->why),
                         OK);
        if (n == 0) {
            break;
        }
        if (damage_at >= offset && damage_at < offset + n) {
            piece[damage_at - offset] ^= 4;
        }
        assert_int_equal(storage_incoming_write(to->storage, bytes_of(piece, n), &to->why), OK);
        offset += n;
    }
    assert_int_equal(offset, snapshot_reader_about(reader)->file_size);
    snapshot_reader_close(reader);
    storage_incoming_finish(to->storage, &request, snapshot_done);
    fixture_wait(to, before + 1);
    return to->status;
}

static void start_install(struct fixture *f, struct storage_snapshot *request, uint64_t index,
                          uint64_t term)
{
    struct raft_snapshot snapshot = {.index = index, .term = term};

    *request = (struct storage_snapshot){.data = f};
    storage_snapshot_install(f->storage, request, &snapshot, snapshot_done);
}

static enum error install(struct fixture *f, uint64_t index, uint64_t term)
{
    struct storage_snapshot request;
    unsigned before = f->done;

    start_install(f, &request, index, term);
    fixture_wait(f, before + 1);
    return f->status;
}

static void leader_with_snapshot(struct fixture *leader, struct content *content)
{
    storage_fixture_init(leader);
    assert_int_equal(storage_fixture_open(leader), OK);
    fixture_fill(leader, 1, 100, 2);
    assert_int_equal(put(leader, 90, 2, 5, content), OK);
}

static void test_storage__install_from_a_peer(void **)
{
    struct content content = {.size = 300000, .seed = 9};
    struct fixture leader, f;

    leader_with_snapshot(&leader, &content);
    storage_fixture_init(&f);
    assert_int_equal(storage_fixture_open(&f), OK);
    fixture_fill(&f, 1, 30, 1);
    storage_set_term(f.storage, 2);
    assert_int_equal(install(&f, 90, 2), ERROR_NOT_FOUND);
    assert_int_equal(send_snapshot(&leader, &f, 90, 2, 1234), ERROR_CORRUPT);
    assert_int_equal(install(&f, 90, 2), ERROR_NOT_FOUND);
    assert_int_equal(send_snapshot(&leader, &f, 90, 2, SIZE_MAX), OK);
    assert_int_equal(install(&f, 90, 2), OK);
    assert_int_equal(check_content(&f, 90, 2, &content), OK);
    fixture_fill(&f, 91, 10, 2);
    fixture_close(&f);
    assert_int_equal(storage_fixture_open(&f), OK);
    assert_int_equal(f.snapshot->index, 90);
    fixture_check(&f, 91, 100, 91, 2);
    storage_fixture_end(&f);
    storage_fixture_end(&leader);
}

/* After a crash between the two, the member would have a snapshot of a term that it does not know.
 */
static void test_storage__an_install_waits_for_its_term(void **)
{
    struct content content = {.size = 3000, .seed = 9};
    struct storage_snapshot request;
    struct fixture leader, f;
    unsigned before;

    leader_with_snapshot(&leader, &content);
    storage_fixture_init(&f);
    assert_int_equal(storage_fixture_open(&f), OK);
    assert_int_equal(send_snapshot(&leader, &f, 90, 2, SIZE_MAX), OK);
    storage_set_term(f.storage, 2);
    before = f.done;
    start_install(&f, &request, 90, 2);
    uv_sleep(200); /* Without a turn of the loop, the term is not known to be durable. */
    assert_int_equal(fixture_size(&f, "snapshots/snapshot-000000000000005a-0000000000000002"), 0);
    fixture_wait(&f, before + 1);
    assert_int_equal(f.status, OK);
    assert_true(fixture_size(&f, "snapshots/snapshot-000000000000005a-0000000000000002") > 0);
    storage_fixture_end(&f);
    storage_fixture_end(&leader);
}

/* Crash points of an installation: the file not renamed yet; renamed, with the log still as it was
 * (behind the snapshot, beyond it with another term, beyond it with the same); restarted. */
static void test_storage__install_crash_at_each_step(void **)
{
    struct content content = {.size = 3000, .seed = 9};
    struct fixture leader, f;
    char from[256], to[256];

    leader_with_snapshot(&leader, &content);
    for (unsigned n = 30; n <= 130; n += 100) {
        for (uint64_t term = 1; term <= 2; term++) {
            storage_fixture_init(&f);
            assert_int_equal(storage_fixture_open(&f), OK);
            fixture_fill(&f, 1, n, term);
            storage_set_term(f.storage, 2);
            fixture_store_vote(&f);
            assert_int_equal(send_snapshot(&leader, &f, 90, 2, SIZE_MAX), OK);
            fixture_keep(&f, "received");
            assert_int_equal(install(&f, 90, 2), OK);
            fixture_close(&f);
            assert_int_equal(storage_fixture_open(&f), OK);
            fixture_check(&f, 91, 90, 91, 2);
            fixture_close(&f);
            /* Before the rename: as if it had never come. */
            fixture_restore(&f, "received");
            assert_int_equal(storage_fixture_open(&f), OK);
            assert_null(f.snapshot);
            fixture_check(&f, 1, n, 1, term);
            fixture_close(&f);
            /* Renamed; the log knows nothing of it. */
            fixture_restore(&f, "received");
            fixture_path(&f, "snapshots/incoming-000000000000005a-0000000000000002", from);
            fixture_path(&f, "snapshots/snapshot-000000000000005a-0000000000000002", to);
            assert_int_equal(rename(from, to), 0);
            for (int i = 0; i < 2; i++) {
                assert_int_equal(storage_fixture_open(&f), OK);
                assert_int_equal(f.snapshot->index, 90);
                if (n == 130 && term == 2) {
                    fixture_check(&f, 1, 130, 1, 2);
                } else {
                    fixture_check(&f, 91, 90, 91, 2);
                }
                fixture_close(&f);
            }
            assert_int_equal(storage_fixture_open(&f), OK);
            fixture_fill(&f, f.start + f.n, 2, 2);
            fixture_close(&f);
            assert_int_equal(storage_fixture_open(&f), OK);
            assert_int_equal(f.start + f.n, n == 130 && term == 2 ? 133 : 93);
            storage_fixture_end(&f);
        }
    }
    storage_fixture_end(&leader);
}

static void test_storage__appends_before_an_install_are_called_back_first(void **)
{
    struct content content = {.size = 300, .seed = 9};
    struct storage_snapshot request;
    struct fixture leader, f;

    leader_with_snapshot(&leader, &content);
    storage_fixture_init(&f);
    assert_int_equal(storage_fixture_open(&f), OK);
    storage_set_term(f.storage, 2);
    assert_int_equal(send_snapshot(&leader, &f, 90, 2, SIZE_MAX), OK);
    f.done = 0;
    for (unsigned i = 0; i < 20; i++) {
        fixture_start_append(&f, 1 + i, 1, 1);
    }
    start_install(&f, &request, 90, 2);
    fixture_wait(&f, 21);
    assert_int_equal(f.status, OK);
    fixture_close(&f);
    assert_int_equal(storage_fixture_open(&f), OK);
    fixture_check(&f, 91, 90, 91, 2);
    storage_fixture_end(&f);
    storage_fixture_end(&leader);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_storage__snapshot_and_trim),
        cmocka_unit_test(test_storage__snapshot_that_fails_is_not_there),
        cmocka_unit_test(test_storage__damaged_snapshot),
        cmocka_unit_test(test_storage__no_snapshot_for_a_trimmed_log),
        cmocka_unit_test(test_storage__segments_of_an_earlier_copy_are_dropped),
        cmocka_unit_test(test_storage__a_gap_after_the_snapshot_is_refused),
        cmocka_unit_test(test_storage__install_from_a_peer),
        cmocka_unit_test(test_storage__an_install_waits_for_its_term),
        cmocka_unit_test(test_storage__install_crash_at_each_step),
        cmocka_unit_test(test_storage__appends_before_an_install_are_called_back_first),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
